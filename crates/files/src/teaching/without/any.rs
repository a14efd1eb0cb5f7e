//! The stories of all rules, also of those that the released `Rule` lacks.

use raft_consensus::__private::AnyRule;

use super::Story;
use crate::save::Save;

/// Returns the rule that a story breaks.
pub fn rule_of(story: &Story) -> AnyRule {
    story.part.map_or(AnyRule::Whole(story.rule), AnyRule::Part)
}

/// Returns the story of a rule.
pub fn story_of(rule: AnyRule) -> Story {
    let story = Story::for_quiz()
        .iter()
        .find(|story| rule_of(story) == rule)
        .cloned();
    story.expect("a test finds a story for each rule")
}

/// Like [`Story::all`].
pub fn all_stories() -> Vec<Story> {
    let mut stories = Story::for_quiz().to_vec();
    stories.sort_by_key(|story| {
        let section = story.rule.section();
        let is_basic = section == "Figure 2" || section.starts_with("§5");
        (story.has_lease(), !is_basic)
    });
    stories
}

/// Returns the rule whose story a save is. After any edit, a save is its author's own scene.
pub fn story_in(save: &Save) -> Option<AnyRule> {
    let is_scene_of = |story: &&Story| {
        // The comparison of the notes spares playing the other stories.
        let notes = story.notes();
        let texts = save.notes.iter().map(|note| &note.text).take(notes.len());
        texts.eq(&notes) && story.scene().is_ok_and(|scene| scene.save == *save)
    };
    Story::for_quiz().iter().find(is_scene_of).map(rule_of)
}
