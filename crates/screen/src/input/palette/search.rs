//! The search in the help. It covers the available keys and commands, and the teaching material.

use std::sync::LazyLock;

use raft_play_files::save::shipped_names;
use raft_play_files::teaching::search::{
    SearchArticle, SearchHit, SearchTarget, format_spelling_notice, search_articles, teaching_articles,
};
use raft_simulator::playground::MachineVtable;

use super::commands::{COMMON_COMMANDS, PaletteCommand, SPECIALIST_COMMANDS, TOPICS};
use super::lookup::build_vocabulary;
use super::scope::CommandScope;
use super::{command_name, list_command_rows, strip_placeholders, usage_row};
use crate::input::keymap::{self, KeyGroup, KeyHint};
use crate::state::search::{SearchResult, SearchResultAction};
use crate::state::servers::Servers;

/// The query that lists all commands.
pub(super) const ALL_COMMANDS_QUERY: &str = "commands";
/// The maximum number of full-text results.
const MAX_TEXT_RESULTS: usize = 12;
/// The minimum length of a query for the full-text search. A shorter one can only name a key.
const MIN_QUERY_CHARS: usize = 2;
/// The share of the best command's score above which another command is just as likely meant.
const RIVAL_SCORE_SHARE: f64 = 0.8;

/// A command, and the text in which the full-text search looks for it.
struct IndexedCommand {
    command: &'static PaletteCommand,
    article: SearchArticle,
}

/// A command that works with the current cluster and host.
struct AvailableCommand {
    topic: &'static str,
    command: &'static PaletteCommand,
}

static COMMAND_INDEX: LazyLock<Vec<IndexedCommand>> = LazyLock::new(|| {
    let vocabulary = build_vocabulary(MachineVtable::key_value());
    let mut index = Vec::new();
    for (topic, commands) in TOPICS.iter() {
        for command in commands {
            let mut article = SearchArticle::for_key_or_command(command.name, command.description);
            article.add_hidden_text(&format!("{topic}, {}", command.syntax));

            let aliases = command.aliases.iter().copied();
            for name in aliases.chain(vocabulary.list_synonym_keywords(command.name)) {
                article.add_name(name);
            }
            index.push(IndexedCommand { command, article });
        }
    }
    index
});

/// Searches the keys, the commands and the teaching material. Returns the best result first.
///
/// `keys` are the keys of the host. The prompt has none.
pub(crate) fn search_help(query: &str, keys: &[KeyHint], scope: &CommandScope<'_>) -> Vec<SearchResult> {
    let query = query.trim();
    let available_commands = list_available_commands(scope);
    let result_for_command = |name: &str| {
        let available = available_commands
            .iter()
            .find(|available| available.command.name == name)?;
        Some(command_to_result(available.command, scope))
    };

    // Keys that the query names come first.
    let mut results = find_keys_named(query, keys);
    if query.chars().count() < MIN_QUERY_CHARS {
        // The prompt has no keys, so it gets the key's command instead.
        if keys.is_empty()
            && let Some(result) = keymap::find_command_for_key(query).and_then(result_for_command)
        {
            results.push(result);
        }
        return results;
    }

    // Then comes the command that the query names, unless a scene has that name.
    let line = query.trim_start_matches(':').to_lowercase();
    let is_scene_name = shipped_names().any(|name| name == line);
    if !is_scene_name && let Some(result) = find_command_named_by(&line, scope).and_then(result_for_command) {
        results.push(result);
    }

    for result in search_full_text(query, &available_commands, keys, scope) {
        if !results.contains(&result) {
            results.push(result);
        }
    }
    promote_exact_matches(&mut results, query, &line, scope);

    // As a last resort, offer a command with a similar name.
    if results.is_empty() {
        let similar_name = build_vocabulary(scope.machine_vtable).suggest_command(&line);
        if let Some(result) = similar_name.and_then(result_for_command) {
            results.push(result);
        }
    }
    results
}

/// Returns the name of the command that `query` describes: its description and its other names
/// contain every word, and no other such command ranks nearly as high.
pub(super) fn find_best_command(query: &str) -> Option<&'static str> {
    let articles = list_command_and_teaching_articles();
    let mut commands = search_articles(query, &articles)
        .filter(|hit| hit.has_all_words)
        .filter_map(|hit| Some((COMMAND_INDEX.get(hit.article_index)?.command.name, hit.score)));

    let (name, score) = commands.next()?;
    let has_rival = commands.any(|(_, other_score)| other_score > RIVAL_SCORE_SHARE * score);
    (!has_rival).then_some(name)
}

/// The kind of the first result of a search.
pub(super) enum BestSearchResult {
    /// An entry of the glossary that the query names, and that has all its other words too.
    Definition,
    Other,
}

/// Returns the kind of the best result for `query`, or `None` if the search finds nothing.
pub(super) fn find_best_result(query: &str) -> Option<BestSearchResult> {
    let articles = list_command_and_teaching_articles();
    let hit = search_articles(query, &articles).next()?;

    if hit.has_all_words && hit.is_named && articles[hit.article_index].is_definition() {
        Some(BestSearchResult::Definition)
    } else {
        Some(BestSearchResult::Other)
    }
}

/// Returns the articles of [`COMMAND_INDEX`] in its order, followed by the teaching material.
fn list_command_and_teaching_articles() -> Vec<&'static SearchArticle> {
    let command_articles = COMMAND_INDEX.iter().map(|indexed| &indexed.article);
    command_articles.chain(teaching_articles()).collect()
}

/// Returns a result for each hint that has a key called `name`, e.g. `c` or `space`.
fn find_keys_named(name: &str, keys: &[KeyHint]) -> Vec<SearchResult> {
    // Case matters only for single characters, because `c` and `C` are different keys.
    let is_match = |label: &str| label == name || (label.len() > 1 && label.eq_ignore_ascii_case(name));

    keys.iter()
        .filter(|hint| hint.keys.split(' ').any(is_match))
        .map(key_to_result)
        .collect()
}

/// Moves the scene that the query names to the front, and then the result with the query as its
/// title. `line` is the query in lower case, without a leading `:`.
fn promote_exact_matches(results: &mut [SearchResult], query: &str, line: &str, scope: &CommandScope<'_>) {
    // Words with a hyphen can be the beginning of a name, such as `one-vote-per-term`.
    if line.contains('-') {
        move_first_match_to_front(results, |result| result.title.starts_with(line));
    }

    let scene_link = Some(SearchResultAction::Opens(format!("open {line}")));
    move_first_match_to_front(results, |result| result.link == scene_link);

    // A title beats a synonym, but not a command's name. `split vote` is a synonym of `tie-timers`,
    // but the user more likely means the article with that title.
    let is_command_name = build_vocabulary(scope.machine_vtable)
        .find_by_name(line)
        .is_some();
    if !is_command_name {
        move_first_match_to_front(results, |result| result.title.eq_ignore_ascii_case(query));
    }
}

fn move_first_match_to_front(results: &mut [SearchResult], is_match: impl Fn(&SearchResult) -> bool) {
    if let Some(index) = results.iter().position(is_match) {
        results[..=index].rotate_right(1);
    }
}

/// Returns a notice that says which words of a query were corrected, and which are unknown.
pub(crate) fn describe_misspelled_query_words(query: &str, keys: &[KeyHint]) -> Option<String> {
    let query = query.trim();
    if query.chars().count() < MIN_QUERY_CHARS {
        return None;
    }

    // The name of a key, such as `PgDn`, is not a misspelling.
    let mut key_labels = keys.iter().flat_map(|hint| hint.keys.split(' '));
    if key_labels.any(|label| label.eq_ignore_ascii_case(query)) {
        return None;
    }

    let key_articles = keys_to_articles(keys);
    let mut articles = list_command_and_teaching_articles();
    articles.extend(&key_articles);
    format_spelling_notice(query, &articles)
}

fn keys_to_articles(keys: &[KeyHint]) -> Vec<SearchArticle> {
    keys.iter()
        .map(|hint| SearchArticle::for_key(&hint.what))
        .collect()
}

/// Returns the name of the command that the whole query stands for, e.g. `crash` for `kill`.
///
/// A command with arguments does not count, because a question can start with one, such as `why`.
fn find_command_named_by(query: &str, scope: &CommandScope<'_>) -> Option<&'static str> {
    let vocabulary = build_vocabulary(scope.machine_vtable);
    if let Some(lookup_entry) = vocabulary.find_by_name(query) {
        return Some(lookup_entry.name);
    }

    // An abbreviation, or a complete synonym.
    if let Ok(canonical_line) = vocabulary.resolve_line(query)
        && canonical_line.arguments.is_empty()
    {
        return Some(canonical_line.name);
    }

    // One word of a synonym.
    vocabulary.find_commands_by_keyword(query).first().copied()
}

/// Returns the best matches in the texts of the commands, the keys and the teaching material.
fn search_full_text(
    query: &str,
    available_commands: &[AvailableCommand],
    keys: &[KeyHint],
    scope: &CommandScope<'_>,
) -> Vec<SearchResult> {
    let is_available = |name: &str| {
        available_commands
            .iter()
            .any(|available| available.command.name == name)
    };
    let commands: Vec<&IndexedCommand> = COMMAND_INDEX
        .iter()
        .filter(|indexed| is_available(indexed.command.name))
        .collect();

    // The order is commands, keys, teaching material. So an article's index tells its kind.
    let key_articles = keys_to_articles(keys);
    let articles: Vec<&SearchArticle> = commands
        .iter()
        .map(|indexed| &indexed.article)
        .chain(&key_articles)
        .chain(teaching_articles())
        .collect();

    let hit_to_result = |hit: SearchHit<'_>| {
        let index = hit.article_index;
        if let Some(indexed) = commands.get(index) {
            command_to_result(indexed.command, scope)
        } else if let Some(hint) = keys.get(index - commands.len()) {
            key_to_result(hint)
        } else {
            material_hit_to_result(articles[index], hit, scope)
        }
    };
    search_articles(query, &articles)
        .take(MAX_TEXT_RESULTS)
        .map(hit_to_result)
        .collect()
}

/// Converts a hit in the teaching material to a result that links to the slide, lesson or scene.
fn material_hit_to_result(
    article: &SearchArticle,
    hit: SearchHit<'_>,
    scope: &CommandScope<'_>,
) -> SearchResult {
    let (source, open_command) = match hit.target {
        None => ("glossary".to_owned(), None),
        Some(SearchTarget::Slide {
            lecture,
            numbers: (part, slide),
            ..
        }) => (
            format!("{lecture} {part}.{slide}"),
            Some(format!("lecture {lecture} --from {part}.{slide}")),
        ),
        Some(SearchTarget::Course(step)) => ("course".to_owned(), Some(format!("learn {step}"))),
        Some(SearchTarget::Scene(name)) => ("scene".to_owned(), Some(format!("open {name}"))),
        Some(SearchTarget::Without(rule)) => ("rule".to_owned(), Some(format!("without {rule}"))),
    };

    // The material runs only on simulated servers with the key-value store.
    let can_open = scope.servers == Servers::Simulated && !scope.machine_vtable.is_custom_machine();
    let link = if can_open {
        open_command.map(SearchResultAction::Opens)
    } else {
        None
    };

    SearchResult {
        title: article.title.clone(),
        source,
        text: hit.text,
        details: Vec::new(),
        is_only_text: matches!(hit.target, Some(SearchTarget::Slide { has_run: false, .. })),
        link,
    }
}

/// Returns a result that documents a command. Its link types the command into the palette.
fn command_to_result(command: &PaletteCommand, scope: &CommandScope<'_>) -> SearchResult {
    let source = match keymap::key_for(command.name) {
        Some(key) => format!("command, key {key}"),
        None => "command".to_owned(),
    };

    SearchResult {
        title: format!(":{}", command.syntax),
        source,
        text: usage_row(command, scope.machine_vtable).explanation,
        details: list_command_details(command, scope),
        is_only_text: false,
        link: Some(SearchResultAction::Types(
            strip_placeholders(command.usage).to_owned(),
        )),
    }
}

/// Returns the lines below a command's description, e.g. `other names: pick, select`.
fn list_command_details(command: &PaletteCommand, scope: &CommandScope<'_>) -> Vec<String> {
    let mut details = Vec::new();

    // The examples assume that the servers have no custom names.
    if scope.names.is_empty()
        && let Some(example) = command.example_for(scope.machine_vtable)
    {
        details.push(format!("example: {example}"));
    }

    // Explain the placeholders for servers.
    if command.syntax.split([' ', '[', ']']).any(|part| part == "N") {
        details.push("N is a server's number or name, or leader".to_owned());
    }
    if command.syntax.contains("SERVERS") {
        details.push("SERVERS is one server or several, such as leader or 2,3".to_owned());
    }

    if !command.aliases.is_empty() {
        details.push(format!("other names: {}", command.aliases.join(", ")));
    }
    details
}

fn key_to_result(hint: &KeyHint) -> SearchResult {
    SearchResult {
        title: hint.keys.clone(),
        source: "key".to_owned(),
        text: hint.what.clone(),
        ..SearchResult::default()
    }
}

/// Returns the commands that the palette offers in this scope, ordered by topic.
fn list_available_commands(scope: &CommandScope<'_>) -> Vec<AvailableCommand> {
    let palette_rows = list_command_rows(scope);

    let mut available_commands = Vec::new();
    for (topic, commands) in TOPICS.iter() {
        for command in commands {
            if palette_rows
                .iter()
                .any(|row| command_name(&row.words) == command.name)
            {
                available_commands.push(AvailableCommand { topic, command });
            }
        }
    }
    available_commands
}

/// True if the query is `commands`, which asks for the list of all commands.
pub(crate) fn is_command_list_query(query: &str) -> bool {
    query
        .trim()
        .trim_start_matches(':')
        .eq_ignore_ascii_case(ALL_COMMANDS_QUERY)
}

/// Returns all available commands as rows of the help: the common ones, the others by topic, and
/// the names of the specialist ones. Each group starts with a heading, which is a row without an
/// explanation.
pub(crate) fn list_commands_by_topic(scope: &CommandScope<'_>) -> Vec<KeyHint> {
    let new_hint = |label, explanation| KeyHint {
        keys: label,
        what: explanation,
        group: KeyGroup::Rest,
    };

    let (specialist_commands, mut commands): (Vec<_>, Vec<_>) =
        list_available_commands(scope).into_iter().partition(|available| {
            SPECIALIST_COMMANDS
                .split(' ')
                .any(|name| name == available.command.name)
        });
    let rank = |available: &AvailableCommand| {
        COMMON_COMMANDS
            .iter()
            .position(|name| *name == available.command.name)
    };
    for available in commands.iter_mut().filter(|available| rank(available).is_some()) {
        available.topic = "Begin with these";
    }
    commands.sort_by_key(|available| rank(available).unwrap_or(usize::MAX));

    let mut hints = Vec::new();
    for same_topic in commands.chunk_by(|left, right| left.topic == right.topic) {
        let heading = same_topic[0].topic;
        hints.push(new_hint(heading.to_owned(), String::new()));

        for available in same_topic {
            let row = usage_row(available.command, scope.machine_vtable);
            hints.push(new_hint(format!(":{}", row.words), row.explanation));
        }
    }

    if !specialist_commands.is_empty() {
        hints.push(new_hint("For specialists".to_owned(), String::new()));
    }
    for (index, row) in specialist_commands.chunks(3).enumerate() {
        let names: Vec<&str> = row.iter().map(|available| available.command.name).collect();
        let label = if index == 0 { ":help NAME" } else { "" };
        hints.push(new_hint(label.to_owned(), names.join(", ")));
    }
    hints
}
