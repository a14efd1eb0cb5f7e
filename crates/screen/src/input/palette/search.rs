//! The search in the help. It finds keys, commands and rules, by their words, synonyms and topics.

use super::lookup::vocabulary;
use super::scope::Scope;
use super::words::{TOPICS, Word};
use super::{everything, split, usage};
use crate::consensus::__private::AnyRule;
use crate::input::keymap::{self, KeyGroup, KeyHint};
use crate::language::{name_begins_with, plain};

/// The search that lists all commands.
pub(super) const ALL_COMMANDS: &str = "commands";

/// Words of a question that say nothing about its subject.
const FILLERS: &str = "a an can do does how i is me my of the to what with";

/// Subjects that the explanations of their commands do not name.
const SUBJECTS: [(&str, &str); 8] = [
    (
        "election vote candidate",
        "elect tie-timers election-timeout prevote transfer",
    ),
    (
        "membership configuration",
        "join promote demote remove reconfigure",
    ),
    ("network", "partition isolate cut heal loss latency shape"),
    (
        "fault failure",
        "crash cut-power freeze partition loss disk drift heal",
    ),
    ("log replication commit", "propose logs point compact"),
    ("compaction", "snapshot compact chunk"),
    ("homework exercise", "grade answer student hand-in"),
    ("colour color", "theme"),
];

/// Returns the rows of the help for a search, the best first. `keys` are all keys.
pub(crate) fn found(search: &str, keys: &[KeyHint], scope: &Scope<'_>) -> Vec<KeyHint> {
    let search = search.trim();
    let is_its_key = |hint: &&KeyHint| {
        let mut names = hint.keys.split(' ');
        names.any(|key| key == search || key.len() > 1 && key.eq_ignore_ascii_case(search))
    };
    let mut rows: Vec<KeyHint> = keys.iter().filter(is_its_key).cloned().collect();
    if search.chars().count() < 2 {
        return if search.is_empty() { keys.to_vec() } else { rows };
    }

    let offered = offered(scope);
    let search = search.trim_start_matches(':').to_lowercase();
    if search == ALL_COMMANDS {
        return by_topic(&offered, scope);
    }

    // The command that the user has named comes first, and in full.
    let vocabulary = vocabulary(scope.played);
    let called = |name: &str| offered.iter().copied().find(|word| word.name == name);
    let exact = vocabulary.called(&search).map(|headword| headword.name);
    let exact = exact.or_else(|| Some(vocabulary.read(&search).ok()?.name));
    let exact = exact.or_else(|| vocabulary.meant_by(&search).first().copied());
    rows.extend(
        exact
            .and_then(called)
            .into_iter()
            .flat_map(|word| in_full(word, keys, scope)),
    );

    let terms = terms_of(&search);
    let is_found = |text: &str| !terms.is_empty() && terms.iter().all(|term| mentions(text, term));
    let mut names: Vec<&str> = terms.iter().flat_map(|term| vocabulary.meant_by(term)).collect();
    let subjects = SUBJECTS.iter().filter(|(subject, _)| is_found(subject));
    names.extend(subjects.flat_map(|(_, commands)| commands.split(' ')));
    let is_described =
        |word: &&&Word| is_found(&format!("{} {} {}", word.name, word.aliases.join(" "), word.what));
    names.extend(offered.iter().filter(is_described).map(|word| word.name));
    let topics = TOPICS
        .iter()
        .filter(|(topic, _)| exact.is_none() && is_found(topic));
    names.extend(topics.flat_map(|(_, words)| words).map(|word| word.name));

    rows.extend(
        names
            .into_iter()
            .filter_map(called)
            .map(|word| command(word, scope)),
    );
    rows.extend(keys.iter().filter(|hint| is_found(&hint.what)).cloned());
    let rules =
        AnyRule::all().filter(|rule| called("without").is_some() && exact.is_none() && is_found(rule.word()));
    rows.extend(rules.map(|rule| hint(format!(":without {rule}"), rule.sentence().to_owned())));
    if rows.is_empty() {
        rows.extend(
            vocabulary
                .nearest(&search)
                .and_then(called)
                .map(|word| command(word, scope)),
        );
    }

    let mut unique = Vec::new();
    for row in rows {
        if !unique.contains(&row) {
            unique.push(row);
        }
    }
    unique
}

/// Returns the commands that work here.
fn offered(scope: &Scope<'_>) -> Vec<&'static Word> {
    let rows = everything(scope);
    let is_offered = |word: &&Word| rows.iter().any(|row| split(&row.words).0 == word.name);
    super::words().filter(is_offered).collect()
}

/// Returns the words of a search that count. `snapshots` also finds `snapshot`.
fn terms_of(search: &str) -> Vec<&str> {
    let words = search.split([' ', '?']).filter(|word| !word.is_empty());
    let words = words.filter(|word| !FILLERS.split(' ').any(|filler| filler == *word));
    words
        .map(|word| {
            word.strip_suffix('s')
                .filter(|stem| stem.len() > 3)
                .unwrap_or(word)
        })
        .collect()
}

/// True if a word of a text begins with a term. So `log` does not find `dialog`.
fn mentions(text: &str, term: &str) -> bool {
    let mut words = text
        .split(' ')
        .chain(text.split(|it: char| !it.is_alphanumeric()));
    !plain(term).is_empty() && words.any(|word| name_begins_with(word, term))
}

/// Returns all commands below the names of their topics.
fn by_topic(offered: &[&Word], scope: &Scope<'_>) -> Vec<KeyHint> {
    let mut rows = Vec::new();
    for (topic, words) in TOPICS.iter() {
        let is_offered = |word: &&Word| offered.iter().any(|other| other.name == word.name);
        let mut words = words.iter().filter(is_offered).peekable();
        if words.peek().is_some() {
            rows.push(hint((*topic).to_owned(), String::new()));
            rows.extend(words.map(|word| command(word, scope)));
        }
    }
    rows
}

/// Returns a command with an example, its other names and its key.
fn in_full(word: &Word, keys: &[KeyHint], scope: &Scope<'_>) -> Vec<KeyHint> {
    let detail = |text: String| hint(String::new(), text);
    let mut rows = vec![command(word, scope)];

    // The usual examples are about the key-value store, and about servers without own names.
    let is_usual = !scope.played.is_own() && scope.names.is_empty();
    let example = word.example().filter(|example| is_usual && *example != word.name);
    rows.extend(example.map(|example| detail(format!("example: :{example}"))));
    if let Some(server) = word.usage.split(' ').find(|part| ["N", "NODE"].contains(part))
        && word.name != "answer"
    {
        rows.push(detail(format!(
            "{server} is a server's number or name, or leader"
        )));
    }
    if !word.aliases.is_empty() {
        rows.push(detail(format!("other names: {}", word.aliases.join(", "))));
    }

    let key = keymap::key_for(word.name);
    let is_its_key = |hint: &&KeyHint| hint.keys.split(' ').next() == key.as_deref();
    rows.extend(keys.iter().filter(is_its_key).cloned());
    rows
}

fn command(word: &Word, scope: &Scope<'_>) -> KeyHint {
    let row = usage(word, scope.played);
    hint(format!(":{}", row.words), row.explanation)
}

fn hint(keys: String, what: String) -> KeyHint {
    KeyHint {
        keys,
        what,
        group: KeyGroup::Rest,
    }
}
