//! The stories of all rules, also of those that the released `Rule` lacks.

use super::Story;
use crate::consensus::__private::AnyRule;
use crate::playground::Command;
use crate::save::scalar::brief;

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
        let has_lease = story
            .setup
            .iter()
            .any(|command| matches!(command, Command::Lease(_)));
        let is_basic = section == "Figure 2" || section.starts_with("§5");
        (has_lease, !is_basic)
    });
    stories
}

/// Like [`rule_named`](super::rule_named).
///
/// # Errors
///
/// Lists the rules.
pub fn any_rule_named(text: &str) -> Result<AnyRule, String> {
    let found = AnyRule::all().find(|rule| rule.word() == text || rule.name() == text);
    found.ok_or_else(|| {
        let words: Vec<_> = AnyRule::all().map(AnyRule::word).collect();
        let squeezed = |name: &str| name.to_lowercase().replace(['-', '_', ' '], "");
        let like: Vec<_> = words
            .iter()
            .copied()
            .filter(|word| squeezed(word).contains(&squeezed(text)))
            .collect();
        if let [only] = like[..] {
            return format!("There is no rule `{}`. Did you mean `{only}`?", brief(text));
        }
        format!(
            "There is no rule `{}`. The rules are {}",
            brief(text),
            words.join(", ")
        )
    })
}
