//! Looks up the stories of all rules, including those that the released `Rule` enum lacks.

use raft_consensus::AnyRule;

use super::Story;
use crate::save::Save;

/// Returns the rule, or the part of a rule, that `story` switches off.
pub fn rule_of(story: &Story) -> AnyRule {
    match story.part {
        Some(part) => AnyRule::Part(part),
        None => AnyRule::Whole(story.rule),
    }
}

/// Returns the story that shows what goes wrong without `rule`.
pub fn story_of(rule: AnyRule) -> Story {
    let story = Story::all_in_file_order()
        .iter()
        .find(|story| rule_of(story) == rule);
    story.expect("a test finds a story for each rule").clone()
}

/// Returns all stories, including those about parts of rules. The basic rules (Figure 2 and §5)
/// come first, and the stories with leases last.
pub fn all_stories() -> Vec<Story> {
    let mut stories = Story::all_in_file_order().to_vec();
    stories.sort_by_key(|story| {
        let section = story.rule.section();
        let is_basic = section == "Figure 2" || section.starts_with("§5");
        (story.has_lease(), !is_basic)
    });
    stories
}

/// If `save` is exactly the scene of a story, returns that story's rule. After any edit, a save
/// counts as its author's own scene.
pub fn identify_story_rule(save: &Save) -> Option<AnyRule> {
    for story in Story::all_in_file_order() {
        // Compare the notes first, because building a scene plays the whole story.
        let story_notes = story.notes();
        let saved_notes = save.notes.iter().map(|note| &note.text);
        let has_same_notes = saved_notes.take(story_notes.len()).eq(&story_notes);

        if has_same_notes && story.scene().is_ok_and(|scene| scene.save == *save) {
            return Some(rule_of(story));
        }
    }
    None
}
