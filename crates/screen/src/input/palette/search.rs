//! The search. It adds the keys and the commands that work here to the texts that teach.

use std::sync::LazyLock;

use raft_play_files::__private::search::{Answer, Article, Place, best, material};
use raft_simulator::__private::Played;

use super::lookup::vocabulary;
use super::scope::Scope;
use super::words::{TOPICS, Word};
use super::{everything, fixed_part, split, usage};
use crate::input::keymap::{self, KeyGroup, KeyHint};
use crate::state::search::{Link, SearchResult};
use crate::state::servers::Servers;

/// The search that lists all commands.
pub(super) const ALL_COMMANDS: &str = "commands";
/// The number of results that are worth reading.
const RESULTS: usize = 12;

static COMMANDS: LazyLock<Vec<(&Word, Article)>> = LazyLock::new(|| {
    let vocabulary = vocabulary(Played::key_value());
    let mut commands = Vec::new();
    for (topic, words) in TOPICS.iter() {
        for word in words {
            let mut article = Article::control(word.name, word.what);
            article.mention(&format!("{topic}, {}", word.syntax));
            for name in word
                .aliases
                .iter()
                .copied()
                .chain(vocabulary.synonyms_of(word.name))
            {
                article.add_name(name);
            }
            commands.push((word, article));
        }
    }
    commands
});

/// Returns the results for a question, the best first. `keys` are the keys of the host.
pub(crate) fn found(question: &str, keys: &[KeyHint], scope: &Scope<'_>) -> Vec<SearchResult> {
    let question = question.trim();
    let is_its_key = |hint: &&KeyHint| {
        let mut names = hint.keys.split(' ');
        names.any(|key| key == question || key.len() > 1 && key.eq_ignore_ascii_case(question))
    };
    let mut results: Vec<SearchResult> = keys.iter().filter(is_its_key).map(of_key).collect();

    let offered = offered(scope);
    let command_called = |name: &str| {
        let (_, word) = offered.iter().find(|(_, word)| word.name == name)?;
        Some(of_command(word, scope))
    };
    if question.chars().count() < 2 {
        // The prompt has no keys, so it gets the key's command instead.
        if keys.is_empty() {
            results.extend(keymap::command_for(question).and_then(command_called));
        }
        return results;
    }

    let line = question.trim_start_matches(':').to_lowercase();
    results.extend(command_named_by(&line, scope).and_then(command_called));

    for result in ranked(question, &offered, keys, scope) {
        if !results.contains(&result) {
            results.push(result);
        }
    }

    // `split vote` is a way to type `tie-timers`, but the user more likely means the subject of that name.
    if vocabulary(scope.played).called(&line).is_none()
        && let Some(subject) = results
            .iter()
            .position(|result| result.title.eq_ignore_ascii_case(question))
    {
        results[..=subject].rotate_right(1);
    }
    if results.is_empty() {
        results.extend(vocabulary(scope.played).nearest(&line).and_then(command_called));
    }
    results
}

/// Returns the command that a whole search names. A question can merely begin with one, such as `why`.
fn command_named_by(line: &str, scope: &Scope<'_>) -> Option<&'static str> {
    let vocabulary = vocabulary(scope.played);
    if let Some(headword) = vocabulary.called(line) {
        return Some(headword.name);
    }

    match vocabulary.read(line) {
        Ok(read) if read.arguments.is_empty() => Some(read.name),
        Ok(_) | Err(_) => vocabulary.meant_by(line).first().copied(),
    }
}

fn ranked(
    question: &str,
    offered: &[(&str, &Word)],
    keys: &[KeyHint],
    scope: &Scope<'_>,
) -> Vec<SearchResult> {
    let commands: Vec<&(&Word, Article)> = COMMANDS
        .iter()
        .filter(|(word, _)| offered.iter().any(|(_, other)| other.name == word.name))
        .collect();
    let of_keys: Vec<Article> = keys.iter().map(|hint| Article::control("", &hint.what)).collect();
    let articles: Vec<&Article> = commands
        .iter()
        .map(|(_, article)| article)
        .chain(&of_keys)
        .chain(material())
        .collect();

    let result = |answer: Answer<'_>| {
        let index = answer.article;
        if let Some((word, _)) = commands.get(index) {
            of_command(word, scope)
        } else if let Some(hint) = keys.get(index - commands.len()) {
            of_key(hint)
        } else {
            of_answer(articles[index], answer, scope)
        }
    };
    best(question, &articles).take(RESULTS).map(result).collect()
}

fn of_answer(article: &Article, answer: Answer<'_>, scope: &Scope<'_>) -> SearchResult {
    let (source, line) = match answer.place {
        None => ("glossary".to_owned(), None),
        Some(Place::Slide(name, (part, slide))) => (
            format!("{name} {part}.{slide}"),
            Some(format!("lecture {name} --from {part}.{slide}")),
        ),
        Some(Place::Course(step)) => ("course".to_owned(), Some(format!("learn {step}"))),
        Some(Place::Scene(name)) => ("scene".to_owned(), Some(format!("open {name}"))),
        Some(Place::Without(rule)) => ("rule".to_owned(), Some(format!("without {rule}"))),
    };

    let can_open = scope.servers == Servers::Simulated && !scope.played.is_own();
    SearchResult {
        title: article.title.clone(),
        source,
        text: answer.text,
        details: Vec::new(),
        link: if can_open { line.map(Link::Opens) } else { None },
    }
}

fn of_command(word: &Word, scope: &Scope<'_>) -> SearchResult {
    let mut details = Vec::new();

    // The examples are about servers without own names.
    if scope.names.is_empty() {
        details.extend(
            word.example_for(scope.played)
                .map(|example| format!("example: {example}")),
        );
    }
    if word.syntax.split([' ', '[', ']']).any(|part| part == "N") {
        details.push("N is a server's number or name, or leader".to_owned());
    }
    if word.syntax.contains("NODES") {
        details.push("NODES is one server or several, such as leader or 2,3".to_owned());
    }
    if !word.aliases.is_empty() {
        details.push(format!("other names: {}", word.aliases.join(", ")));
    }

    SearchResult {
        title: format!(":{}", word.syntax),
        source: keymap::key_for(word.name).map_or("command".to_owned(), |key| format!("command, key {key}")),
        text: usage(word, scope.played).explanation,
        details,
        link: Some(Link::Types(fixed_part(word.usage).to_owned())),
    }
}

fn of_key(hint: &KeyHint) -> SearchResult {
    SearchResult {
        title: hint.keys.clone(),
        source: "key".to_owned(),
        text: hint.what.clone(),
        ..SearchResult::default()
    }
}

/// Returns the commands that work here, each after its topic.
fn offered(scope: &Scope<'_>) -> Vec<(&'static str, &'static Word)> {
    let rows = everything(scope);
    let is_offered = |word: &Word| rows.iter().any(|row| split(&row.words).0 == word.name);

    let all = TOPICS
        .iter()
        .flat_map(|(topic, words)| words.iter().map(|word| (*topic, word)));
    all.filter(|(_, word)| is_offered(word)).collect()
}

/// True if a search asks for [`all_commands`].
pub(crate) fn asks_for_commands(question: &str) -> bool {
    question
        .trim()
        .trim_start_matches(':')
        .eq_ignore_ascii_case(ALL_COMMANDS)
}

/// Returns all commands below the names of their topics. Those have no explanation.
pub(crate) fn all_commands(scope: &Scope<'_>) -> Vec<KeyHint> {
    let hint = |keys, what| KeyHint {
        keys,
        what,
        group: KeyGroup::Rest,
    };

    let mut rows = Vec::new();
    for words in offered(scope).chunk_by(|one, next| one.0 == next.0) {
        rows.push(hint(words[0].0.to_owned(), String::new()));
        for (_, word) in words {
            let row = usage(word, scope.played);
            rows.push(hint(format!(":{}", row.words), row.explanation));
        }
    }
    rows
}
