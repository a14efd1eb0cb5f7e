//! Tokenizes arguments: splits them into words, recognizes servers, and drops filler words.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{NodeView, Place, RoleView};

use crate::language::arguments::{LEADER, ParseContext, parse_node_id, parse_server_word};
use crate::language::command_kind::CommandKind;

/// Punctuation that forms a separate word. Longer symbols come first, so the longest one matches.
const SYMBOLS: [&str; 19] = [
    "<->", "<>", "->", "=>", "--", "↔", "→", ">", ",", "|", "/", ";", "&", "{", "}", "[", "]", "(", ")",
];
/// Words that can precede a server, as in `node 2`.
const SERVER_NOUNS: &str =
    "node nodes server servers member members peer peers replica replicas follower learner number";
/// Words that never change the meaning of a command.
const FILLERS: &str = "the link links between current message messages leadership now please";

/// A word in the arguments of a command.
#[derive(Clone, Debug)]
pub(super) struct ArgumentWord {
    /// A server in the canonical syntax, or any other word in lowercase.
    pub(super) text: String,
    pub(super) is_server: bool,
    /// True for the number of `node 3` or `n3`, which must not become a time or a count.
    had_noun: bool,
}

impl ArgumentWord {
    /// Creates a word that is not a server.
    fn new_plain(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            is_server: false,
            had_noun: false,
        }
    }

    fn new_server(text: String) -> Self {
        Self {
            text,
            is_server: true,
            had_noun: false,
        }
    }

    /// Turns `3` into `S3` if the user wrote e.g. `node 3`, so that it can't be read as an amount.
    pub(super) fn with_server_prefix(mut self) -> Self {
        if self.had_noun {
            self.text.insert(0, 'S');
        }
        self
    }

    /// Returns the first of `words` with this text, or else a new word that is not a server.
    pub(super) fn find_or_plain(text: &str, words: &[Self]) -> Self {
        match words.iter().find(|word| word.text == text) {
            Some(word) => word.clone(),
            None => Self::new_plain(text),
        }
    }

    /// True if the word is among the space-separated `keywords`. A server never matches, even if
    /// its custom name is a keyword.
    pub(super) fn is_one_of(&self, keywords: &str) -> bool {
        !self.is_server && keywords.split(' ').any(|keyword| keyword == self.text)
    }
}

/// Splits arguments into words, without filler words and server nouns. For example,
/// `the node 1 -> node 2` becomes `1`, `>` and `2`.
pub(super) fn tokenize_arguments(
    text: &str,
    command_kind: CommandKind,
    context: &ParseContext<'_>,
) -> Result<Vec<ArgumentWord>, String> {
    let mut words = Vec::new();
    for chunk in text.split_whitespace() {
        for token in split_at_symbols(chunk, context) {
            words.push(classify_token(token, context)?);
        }
    }
    words.retain(|word| !word.is_one_of(FILLERS));

    // These commands act on stopped servers, which have no role.
    let may_name_followers = !matches!(command_kind, CommandKind::Restart | CommandKind::Thaw);
    resolve_server_nouns(&words, may_name_followers, context)
}

/// Replaces phrases such as `node 2` and `two followers` with the servers that they mean.
fn resolve_server_nouns(
    words: &[ArgumentWord],
    may_name_followers: bool,
    context: &ParseContext<'_>,
) -> Result<Vec<ArgumentWord>, String> {
    let mut resolved: Vec<ArgumentWord> = Vec::new();
    let mut remaining = words.iter().peekable();
    while let Some(word) = remaining.next() {
        let is_noun = word.is_one_of(SERVER_NOUNS);
        if is_noun && let Some(&next) = remaining.peek() {
            // `node 2` becomes one word.
            if next.is_server {
                resolved.push(resolve_server_after_noun(next, context)?);
                remaining.next();
                continue;
            }
            // The noun is redundant in `nodes (1, 2)` and `nodes 1-3`.
            if next.is_one_of("(") || next.text.contains('-') {
                continue;
            }
        }

        if may_name_followers && word.is_one_of("follower followers") {
            push_followers(&mut resolved, word, context)?;
            continue;
        }

        // The noun is also redundant in `all nodes` and `leader node`. It stays in `2 nodes`, where
        // the number is a count.
        let is_redundant_noun = is_noun
            && resolved
                .last()
                .is_some_and(|previous| previous.is_one_of("all") || previous.text == LEADER);
        if !is_redundant_noun {
            resolved.push(word.clone());
        }
    }
    Ok(resolved)
}

/// Splits a text without spaces before and after each symbol: `1->2` becomes `1`, `->` and `2`.
fn split_at_symbols<'t>(mut text: &'t str, context: &ParseContext<'_>) -> Vec<&'t str> {
    let mut tokens = Vec::new();
    while !text.is_empty() {
        let (token, rest) = text.split_at(first_token_len(text, context));
        tokens.push(token);
        text = rest;
    }
    tokens
}

/// Returns the length in bytes of the name, symbol or word at the start of a non-empty text.
fn first_token_len(text: &str, context: &ParseContext<'_>) -> usize {
    // The brackets of a custom name such as `(a)` are part of the name.
    if text.starts_with('(')
        && let Some(closing) = text.find(')')
        && context.find_node_by_custom_name(&text[..=closing]).is_some()
    {
        return closing + 1;
    }

    let symbol_at = |offset: usize| {
        SYMBOLS
            .into_iter()
            .find(|symbol| text[offset..].starts_with(symbol))
    };
    if let Some(symbol) = symbol_at(0) {
        return symbol.len();
    }

    // A word extends to the next symbol.
    let mut offsets = text.char_indices().map(|(offset, _)| offset);
    offsets
        .find(|offset| symbol_at(*offset).is_some())
        .unwrap_or(text.len())
}

/// Decides whether a token is a server, and replaces synonyms. All brackets become round ones, and
/// all arrows `>` or `-`.
fn classify_token(token: &str, context: &ParseContext<'_>) -> Result<ArgumentWord, String> {
    let token = token.trim_matches(['"', '\'']);
    if context.is_node_name(token) {
        return Ok(ArgumentWord::new_server(token.to_owned()));
    }

    // `n2`, `node2` or `#2`.
    if let Some(id) = parse_server_word(token) {
        let mut word = resolve_server_number(id.number(), context)?;
        // `#17` can also be a message, so it must not become `S17`.
        if token.starts_with('#') {
            word.had_noun = false;
        }
        return Ok(word);
    }

    // `n1-n2` is a link or a range. `1-2` and `S1-S2` need no rewriting.
    let has_canonical_start = token.starts_with(|first: char| first.is_ascii_digit() || "Ss".contains(first));
    if !has_canonical_start
        && let Some((from, to)) = token.split_once('-')
        && let Some(from) = parse_server_word(from)
        && let Some(to) = parse_server_word(to)
    {
        let from = resolve_server_number(from.number(), context)?;
        let to = resolve_server_number(to.number(), context)?;
        return Ok(ArgumentWord::new_plain(&format!("{}-{}", from.text, to.text)));
    }

    Ok(match token.to_lowercase().as_str() {
        LEADER | "primary" | "master" => ArgumentWord::new_server(LEADER.to_owned()),
        "everyone" | "everybody" | "everything" | "*" => ArgumentWord::new_plain("all"),
        "{" | "[" => ArgumentWord::new_plain("("),
        "}" | "]" => ArgumentWord::new_plain(")"),
        "->" | "=>" | "→" => ArgumentWord::new_plain(">"),
        "<->" | "<>" | "↔" | "--" => ArgumentWord::new_plain("-"),
        // A link such as `Ann-Bob` can contain custom names, so its case is preserved.
        _ if token.contains('-') && !context.names.display_names().is_empty() => {
            ArgumentWord::new_plain(token)
        }
        lowercase => ArgumentWord::new_plain(lowercase),
    })
}

/// Resolves the word after a noun, e.g. the `2` of `node 2`. A name is returned unchanged.
fn resolve_server_after_noun(
    word: &ArgumentWord,
    context: &ParseContext<'_>,
) -> Result<ArgumentWord, String> {
    match word.text.parse() {
        Ok(number) => resolve_server_number(number, context),
        Err(_) => Ok(word.clone()),
    }
}

/// Returns the server that the user sees with this number. If the servers are called `S0` to `S4`,
/// `node 2` is the third one.
fn resolve_server_number(number: u64, context: &ParseContext<'_>) -> Result<ArgumentWord, String> {
    let number_in_name = |name: &str| {
        let digits = name.trim_start_matches(|character: char| !character.is_ascii_digit());
        parse_node_id(digits)
    };

    // Unless custom names contain numbers, the number is the server's ID.
    let names = context.names.display_names();
    let has_numbered_names = names
        .custom_names()
        .any(|(_, name)| number_in_name(name).is_some());
    if !has_numbered_names {
        return Ok(ArgumentWord {
            had_noun: true,
            ..ArgumentWord::new_server(number.to_string())
        });
    }

    let ids = context.cluster.nodes.iter().map(|node| node.id);
    let matching_ids: Vec<NodeId> = ids
        .filter(|id| number_in_name(&context.display_name(*id)) == Some(NodeId::new(number)))
        .collect();
    match matching_ids[..] {
        [id] => Ok(ArgumentWord::new_server(context.format_node_argument(id))),
        _ => Err(format!(
            "Name server {number} as {}",
            context.format_node_name_examples()
        )),
    }
}

/// The number of followers that a phrase such as `two followers` asks for.
#[derive(Clone, Copy)]
enum FollowerQuantity {
    Exactly(usize),
    All,
}

/// Parses the word before `follower` or `followers`, e.g. `a`, `two`, `3` or `all`.
fn parse_follower_quantity(word: &str, is_plural: bool) -> Option<FollowerQuantity> {
    match word {
        // `a` is an article here, even if a server has this name.
        "a" | "any" | "one" | "some" | "another" | "random" if !is_plural => {
            Some(FollowerQuantity::Exactly(1))
        }
        "two" | "both" => Some(FollowerQuantity::Exactly(2)),
        "three" => Some(FollowerQuantity::Exactly(3)),
        "all" | "every" | "each" => Some(FollowerQuantity::All),
        _ if is_plural => word.parse().ok().map(FollowerQuantity::Exactly),
        _ => None,
    }
}

/// Appends the servers that `a follower`, `two followers` or `all followers` means, lowest IDs first.
///
/// `words` are the words before `noun`. If they end with a quantity, the servers replace it.
fn push_followers(
    words: &mut Vec<ArgumentWord>,
    noun: &ArgumentWord,
    context: &ParseContext<'_>,
) -> Result<(), String> {
    let is_plural = noun.is_one_of("followers");
    let stated_quantity = words
        .last()
        .and_then(|word| parse_follower_quantity(&word.text, is_plural));
    let quantity = match stated_quantity {
        Some(quantity) => quantity,
        None if is_plural => FollowerQuantity::All,
        None => FollowerQuantity::Exactly(1),
    };

    // Skip the followers that are already listed. But the `2` of `2 followers` looks like a server,
    // and must not exclude S2.
    let mut followers = find_running_followers(context);
    let quantity_looks_like_server =
        stated_quantity.is_some() && words.last().is_some_and(|word| word.is_server);
    if !quantity_looks_like_server {
        let is_listed = |id| {
            words
                .iter()
                .any(|word| word.is_server && context.parse_node(&word.text) == Ok(id))
        };
        followers.retain(|id| !is_listed(*id));
    }

    let count = match quantity {
        FollowerQuantity::Exactly(count) => count,
        FollowerQuantity::All => followers.len(),
    };
    if followers.is_empty() || followers.len() < count {
        return Err(format!(
            "Too few followers are running. Name a server: {}",
            context.format_node_name_examples()
        ));
    }

    // Remove the quantity, including the article of `a random follower`.
    if stated_quantity.is_some() {
        words.pop();
        words.pop_if(|word| word.is_one_of("a"));
    }
    for id in &followers[..count] {
        words.push(ArgumentWord::new_server(context.format_node_argument(*id)));
    }
    Ok(())
}

/// Returns the followers that are up and are voters.
fn find_running_followers(context: &ParseContext<'_>) -> Vec<NodeId> {
    let is_running_follower = |node: &&NodeView| {
        let is_voter = context.cluster.place(node.id) == Place::Voter;
        node.is_up() && is_voter && matches!(node.role, RoleView::Follower { .. })
    };
    context
        .cluster
        .nodes
        .iter()
        .filter(is_running_follower)
        .map(|node| node.id)
        .collect()
}
