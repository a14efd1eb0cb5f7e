//! Splits arguments into words, finds the servers among them, and drops the words that say nothing.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{NodeView, Place, RoleView};

use crate::language::arguments::{LEADER, ParseContext, number_of_node, server_number};
use crate::language::command_kind::CommandKind;

/// Signs that are words of their own, the longest first.
const SIGNS: [&str; 19] = [
    "<->", "<>", "->", "=>", "--", "↔", "→", ">", ",", "|", "/", ";", "&", "{", "}", "[", "]", "(", ")",
];
/// Words that can stand before a server.
const NOUNS: &str =
    "node nodes server servers member members peer peers replica replicas follower learner number";
/// Words that never change a meaning.
const FILLERS: &str = "the link links between current message messages leadership now please";

/// A word of the arguments.
#[derive(Clone, Debug)]
pub(super) struct ArgumentWord {
    /// A server as our parser reads it, or any other word in small letters.
    pub(super) text: String,
    pub(super) is_server: bool,
    /// True for the number of `node 3` or `n3`, which must not become a time or a count.
    had_noun: bool,
}

impl ArgumentWord {
    fn other(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            is_server: false,
            had_noun: false,
        }
    }

    fn server(text: String) -> Self {
        Self {
            text,
            is_server: true,
            had_noun: false,
        }
    }

    /// Returns a word that can't be taken for a number, if the user has called it a server.
    pub(super) fn unmistakable(mut self) -> Self {
        if self.had_noun {
            self.text.insert(0, 'S');
        }
        self
    }

    /// Returns the word with this text among `words`, or else one that is no server.
    pub(super) fn of(text: &str, words: &[Self]) -> Self {
        let found = words.iter().find(|word| word.text == text);
        found.cloned().unwrap_or_else(|| Self::other(text))
    }

    /// True if it is in a list of words with spaces between them. A server's own name never is.
    pub(super) fn is(&self, list: &str) -> bool {
        !self.is_server && list.split(' ').any(|own| own == self.text)
    }
}

/// Returns the words of a text. All brackets become round ones, and all arrows `>` or `-`.
pub(super) fn words_of(
    text: &str,
    kind: CommandKind,
    context: &ParseContext<'_>,
) -> Result<Vec<ArgumentWord>, String> {
    let pieces = text
        .split_whitespace()
        .flat_map(|chunk| pieces_of(chunk, context));
    let mut all = Vec::new();
    for piece in pieces {
        all.push(word_for(piece, context)?);
    }
    all.retain(|word| !word.is(FILLERS));

    // A stopped server has no role.
    let may_name_followers = !matches!(kind, CommandKind::Restart | CommandKind::Thaw);
    let mut words: Vec<ArgumentWord> = Vec::new();
    let mut rest = &all[..];
    while let [word, later @ ..] = rest {
        rest = later;
        match later.first() {
            Some(next) if word.is(NOUNS) && next.is_server => {
                words.push(numbered(next, context)?);
                rest = &later[1..];
            }
            Some(next) if word.is(NOUNS) && (next.is("(") || next.text.contains('-')) => {}
            _ if word.is("follower followers") && may_name_followers => {
                add_followers(&mut words, word, context)?;
            }
            // In `2 nodes`, the number is a count.
            _ if word.is(NOUNS)
                && words
                    .last()
                    .is_some_and(|last| last.is("all") || last.text == LEADER) => {}
            _ => words.push(word.clone()),
        }
    }
    Ok(words)
}

/// Splits a text without spaces at its signs.
fn pieces_of<'t>(mut chunk: &'t str, context: &ParseContext<'_>) -> Vec<&'t str> {
    let mut pieces = Vec::new();
    while !chunk.is_empty() {
        let sign_at = |place: usize| SIGNS.into_iter().find(|sign| chunk[place..].starts_with(sign));
        let next_sign = chunk
            .char_indices()
            .map(|(place, _)| place)
            .find(|place| sign_at(*place).is_some());
        // The brackets of a name such as `(a)` belong to it.
        let name = chunk.find(')').map(|end| &chunk[..=end]);
        let name = name.filter(|name| name.starts_with('(') && context.node_called(name).is_some());

        let length = name.or_else(|| sign_at(0)).map(str::len).or(next_sign);
        let (piece, rest) = chunk.split_at(length.unwrap_or(chunk.len()));
        pieces.push(piece);
        chunk = rest;
    }
    pieces
}

fn word_for(piece: &str, context: &ParseContext<'_>) -> Result<ArgumentWord, String> {
    let piece = piece.trim_matches(['"', '\'']);
    if context.names_node(piece) {
        return Ok(ArgumentWord::server(piece.to_owned()));
    }
    if let Some(id) = server_number(piece) {
        // `#17` can also be a message.
        let word = with_number(id.number(), context)?;
        let had_noun = word.had_noun && !piece.starts_with('#');
        return Ok(ArgumentWord { had_noun, ..word });
    }

    // `n1-n2` is a link or a range.
    let ends = piece.split_once('-');
    if let Some((Some(from), Some(to))) = ends.map(|(from, to)| (server_number(from), server_number(to)))
        && !piece.starts_with(|first: char| first.is_ascii_digit() || "Ss".contains(first))
    {
        let (from, to) = (
            with_number(from.number(), context)?,
            with_number(to.number(), context)?,
        );
        return Ok(ArgumentWord::other(&format!("{}-{}", from.text, to.text)));
    }

    Ok(match piece.to_lowercase().as_str() {
        LEADER | "primary" | "master" => ArgumentWord::server(LEADER.to_owned()),
        "everyone" | "everybody" | "everything" | "*" => ArgumentWord::other("all"),
        "{" | "[" => ArgumentWord::other("("),
        "}" | "]" => ArgumentWord::other(")"),
        "->" | "=>" | "→" => ArgumentWord::other(">"),
        "<->" | "<>" | "↔" | "--" => ArgumentWord::other("-"),
        // It can contain own names.
        _ if piece.contains('-') && !context.names.shown().is_empty() => ArgumentWord::other(piece),
        other => ArgumentWord::other(other),
    })
}

/// Returns the server after a noun, as in `node 2`.
fn numbered(word: &ArgumentWord, context: &ParseContext<'_>) -> Result<ArgumentWord, String> {
    match word.text.parse() {
        Ok(number) => with_number(number, context),
        Err(_) => Ok(word.clone()),
    }
}

/// Returns the server that a user sees with this number. Among `S0` to `S4`, `node 2` is the third one.
fn with_number(number: u64, context: &ParseContext<'_>) -> Result<ArgumentWord, String> {
    let names = context.names.shown();
    let number_in = |name: &str| number_of_node(name.trim_start_matches(|it: char| !it.is_ascii_digit()));
    let has_numbers = names.custom_names().any(|(_, name)| number_in(name).is_some());
    if !has_numbers {
        return Ok(ArgumentWord {
            had_noun: true,
            ..ArgumentWord::server(number.to_string())
        });
    }

    let ids = context.cluster.nodes.iter().map(|node| node.id);
    let shown_so: Vec<NodeId> = ids
        .filter(|id| number_in(&context.name(*id)) == Some(NodeId::new(number)))
        .collect();
    match shown_so[..] {
        [only] => Ok(ArgumentWord::server(context.argument(only))),
        _ => Err(format!("Name server {number} as {}", context.examples())),
    }
}

/// Replaces `a follower`, `two followers` and `all followers`. The followers with the lowest numbers are
/// meant.
fn add_followers(
    words: &mut Vec<ArgumentWord>,
    noun: &ArgumentWord,
    context: &ParseContext<'_>,
) -> Result<(), String> {
    let follows = |node: &&NodeView| {
        let is_voter = context.cluster.place(node.id) == Place::Voter;
        node.is_up() && is_voter && matches!(node.role, RoleView::Follower { .. })
    };
    let is_named = |id| {
        words
            .iter()
            .any(|word| word.is_server && context.node(&word.text) == Ok(id))
    };
    let is_count = |word: &ArgumentWord| noun.is("followers") && word.text.parse::<usize>().is_ok();

    // `a` is an article here, even if a server has this name.
    let quantity = words.last().and_then(|word| match word.text.as_str() {
        "a" | "any" | "one" | "some" | "another" | "random" if noun.is("follower") => Some(Some(1)),
        "two" | "both" => Some(Some(2)),
        "three" => Some(Some(3)),
        "all" | "every" | "each" => Some(None),
        count if is_count(word) => Some(count.parse().ok()),
        _ => None,
    });
    let wanted = quantity.unwrap_or_else(|| noun.is("follower").then_some(1));

    let followers = context.cluster.nodes.iter().filter(follows).map(|node| node.id);
    let mut followers: Vec<NodeId> = followers.collect();
    if quantity.is_none() || words.last().is_some_and(|word| !word.is_server) {
        followers.retain(|id| !is_named(*id));
    }
    if followers.len() < wanted.unwrap_or(1).max(1) {
        return Err(format!(
            "Too few followers are running. Name a server: {}",
            context.examples()
        ));
    }

    if quantity.is_some() {
        words.pop();
        words.pop_if(|word| word.is("a"));
    }
    followers.truncate(wanted.unwrap_or(usize::MAX));
    words.extend(
        followers
            .into_iter()
            .map(|id| ArgumentWord::server(context.argument(id))),
    );
    Ok(())
}
