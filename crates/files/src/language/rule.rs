//! The names of the rules that can be broken.

use raft_consensus::__private::AnyRule;
use raft_consensus::Rule;
use raft_play_syntax::__private::is_same_name;
use raft_play_syntax::nearest::nearest;

use crate::notation::scalar::brief;

/// The names that the paper and courses have for a rule, or for the mistake of breaking it.
const SYNONYMS: [(Rule, &str); 4] = [
    (Rule::UpToDateCheck, "election-restriction up-to-date"),
    (
        Rule::CommitOwnTermOnly,
        "figure-8 commit-old-terms commit-previous-terms commit-rule",
    ),
    (
        Rule::OneVotePerTerm,
        "double-vote double-voting vote-twice one-vote",
    ),
    (Rule::CheckPreviousEntry, "consistency-check log-matching"),
];

/// Returns the rule with this name, as the palette or as files write it.
///
/// # Errors
///
/// Lists the rules.
pub fn rule_named(text: &str) -> Result<Rule, String> {
    match any_rule_named(text)? {
        AnyRule::Whole(rule) => Ok(rule),
        part @ AnyRule::Part(_) => Err(format!(
            "`{part}` can be off only from the start of a run, with --break. To see the harm, type: without {part}"
        )),
    }
}

/// Like [`rule_named`], also for a part of a rule.
///
/// # Errors
///
/// Lists the rules.
pub fn any_rule_named(text: &str) -> Result<AnyRule, String> {
    let found = AnyRule::all().find(|rule| rule.word() == text || rule.name() == text);
    let by_synonym = || {
        let is_called = |names: &str| {
            names
                .split(' ')
                .any(|name| is_same_name(name, &text.replace(' ', "")))
        };
        let (rule, _) = SYNONYMS.iter().find(|(_, names)| is_called(names))?;
        Some(AnyRule::Whole(*rule))
    };

    found.or_else(by_synonym).ok_or_else(|| {
        let words: Vec<_> = AnyRule::all().map(AnyRule::word).collect();
        let squeezed = |name: &str| name.to_lowercase().replace(['-', '_', ' '], "");
        let like: Vec<_> = words
            .iter()
            .copied()
            .filter(|word| squeezed(word).contains(&squeezed(text)))
            .collect();
        let only = (like.len() == 1).then(|| like[0]);
        if let Some(near) = only
            .or_else(|| nearest(text, words.iter().copied()))
            .or_else(|| with_same_words(text))
        {
            return format!("There is no rule `{}`. Did you mean `{near}`?", brief(text));
        }
        format!(
            "There is no rule `{}`. The rules are {}",
            brief(text),
            words.join(", ")
        )
    })
}

/// Returns the first rule whose name shares the most words with a text, if these are at least two.
fn with_same_words(text: &str) -> Option<&'static str> {
    let shared = |name: &&str| {
        let is_typed = |word: &&str| text.split(['-', '_', ' ']).any(|typed| typed == *word);
        name.split('-').filter(is_typed).count()
    };
    let names = AnyRule::all().map(AnyRule::word).filter(|name| shared(name) >= 2);
    names.min_by_key(|name| std::cmp::Reverse(shared(name)))
}
