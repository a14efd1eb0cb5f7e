//! The names of the rules that can be broken.

use raft_consensus::Rule;
use raft_play_syntax::nearest::nearest;
use raft_play_syntax::spelling::is_same_name;

use crate::notation::scalar::brief;

/// Other names for a rule, or for the mistake of breaking it, from the paper and from courses.
/// The names of one rule are separated by spaces.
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

/// Parses the name of a whole rule, as in commands (`one-vote-per-term`) or in files
/// (`OneVotePerTerm`).
///
/// # Errors
///
/// Fails if the name is unknown, or if it names only a part of a rule.
pub fn parse_whole_rule(text: &str) -> Result<Rule, String> {
    let rule = parse_rule(text)?;
    if rule.part_of().is_some() {
        return Err(format!(
            "`{rule}` can be off only from the start of a run, with --break. To see the harm, type: without {rule}"
        ));
    }
    Ok(rule)
}

/// Like [`parse_whole_rule`], but also accepts a part of a rule.
///
/// # Errors
///
/// Fails if the name is unknown. The message suggests a similar name, or says where to find all rules.
pub fn parse_rule(text: &str) -> Result<Rule, String> {
    if let Some(rule) = Rule::ALL
        .iter()
        .copied()
        .find(|rule| rule.word() == text || rule.name() == text)
    {
        return Ok(rule);
    }
    if let Some(rule) = find_rule_by_synonym(text) {
        return Ok(rule);
    }
    Err(format_unknown_rule_error(text))
}

/// Returns the rule for a name in [`SYNONYMS`], e.g. `figure-8` or `Figure 8`.
fn find_rule_by_synonym(text: &str) -> Option<Rule> {
    let typed_name = text.replace(' ', "");
    for (rule, synonyms) in SYNONYMS {
        if synonyms
            .split(' ')
            .any(|synonym| is_same_name(synonym, &typed_name))
        {
            return Some(rule);
        }
    }
    None
}

/// Returns e.g. ``There is no rule `one-vote-per`. Did you mean `one-vote-per-term`?``
fn format_unknown_rule_error(text: &str) -> String {
    let rule_names: Vec<&str> = Rule::ALL.iter().copied().map(Rule::word).collect();
    let suggestion = find_rule_among_words(text)
        .map(Rule::word)
        .or_else(|| find_only_name_containing(text, &rule_names))
        .or_else(|| nearest(text, rule_names.iter().copied()))
        .or_else(|| find_name_with_most_shared_words(text, &rule_names));

    match suggestion {
        Some(name) => format!("There is no rule `{}`. Did you mean `{name}`?", brief(text)),
        None => format!(
            "There is no rule `{}`. Try `{}` or `{}`. In the playground, `break` lists all rules",
            brief(text),
            Rule::UpToDateCheck.word(),
            Rule::OneVotePerTerm.word()
        ),
    }
}

/// Returns the rule whose name or synonym is the longest run of words in `text`, e.g. `majority` for
/// `the majority rule`.
fn find_rule_among_words(text: &str) -> Option<Rule> {
    const WORDS_MAX: usize = 12;

    let words: Vec<&str> = text.split(['-', '_', ' ']).take(WORDS_MAX).collect();
    let mut runs = (1..=words.len()).rev().flat_map(|length| words.windows(length));
    runs.find_map(|run| {
        let name = run.concat();
        let mut rules = Rule::ALL.iter().copied();
        rules
            .find(|rule| is_same_name(rule.word(), &name))
            .or_else(|| find_rule_by_synonym(&name))
    })
}

/// Returns the name that contains `text`, ignoring case and separators, if exactly one name does.
fn find_only_name_containing<'a>(text: &str, names: &[&'a str]) -> Option<&'a str> {
    let normalize = |name: &str| name.to_lowercase().replace(['-', '_', ' '], "");
    let fragment = normalize(text);

    let names = names.iter().copied();
    let matching_names: Vec<&str> = names.filter(|name| normalize(name).contains(&fragment)).collect();
    match matching_names[..] {
        [name] => Some(name),
        _ => None,
    }
}

/// Returns the first name that shares the most words with `text`. It must share at least two.
fn find_name_with_most_shared_words<'a>(text: &str, names: &[&'a str]) -> Option<&'a str> {
    let typed_words: Vec<&str> = text.split(['-', '_', ' ']).collect();
    let count_shared_words = |name: &str| name.split('-').filter(|word| typed_words.contains(word)).count();

    // On a tie, `min_by_key` returns the first name, whereas `max_by_key` would return the last.
    names
        .iter()
        .copied()
        .filter(|name| count_shared_words(name) >= 2)
        .min_by_key(|name| std::cmp::Reverse(count_shared_words(name)))
}
