//! The words in a row that are about its server: a name before the log, and attributes on either side.

use raft_simulator::__private::is_name;

use super::pieces::{self, is_number};
use super::row::LogRowParseError;
use crate::notation::scalar::brief;

/// A word that says something about the server.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ServerAttributeToken<'a> {
    End,
    Down,
    Leader,
    Follower,
    /// It only joins other words, as in `leader for term 8`.
    Filler,
    /// The digits are empty if they are the next word.
    Term(&'a str),
    Commit(&'a str),
}

impl<'a> ServerAttributeToken<'a> {
    pub(super) fn of(word: &'a str) -> Option<Self> {
        let (name, digits) = word.split_at(word.trim_end_matches(|sign: char| sign.is_ascii_digit()).len());
        let name = name.trim_end_matches([':', '=']).to_lowercase();
        let is_letter = name.len() + digits.len() == word.len() && !digits.is_empty();
        Some(match (&*name, digits) {
            ("-" | "–" | "—" | "empty", "") => Self::End,
            ("down" | "crashed", "") => Self::Down,
            ("leader", "") => Self::Leader,
            ("follower", "") => Self::Follower,
            ("for" | "of" | "in" | "<-" | "←", "") => Self::Filler,
            ("t", _) if is_letter => Self::Term(digits),
            ("c", _) if is_letter => Self::Commit(digits),
            ("term" | "currentterm", _) => Self::Term(digits),
            ("commit" | "commitindex", _) => Self::Commit(digits),
            _ => return None,
        })
    }
}

pub(super) fn is_attribute(word: &str) -> bool {
    ServerAttributeToken::of(word).is_some_and(|attribute| attribute != ServerAttributeToken::Filler)
}

/// True for `C1` or `T1`. Directly after a term and a colon, that is a command.
pub(super) fn is_numbered_letter(word: &str) -> bool {
    word.strip_prefix(char::is_alphabetic).is_some_and(is_number)
}

pub(super) fn is_leader(word: &str) -> bool {
    ServerAttributeToken::of(word) == Some(ServerAttributeToken::Leader)
}

/// The text before a log.
#[derive(Default)]
pub(super) struct LogRowLabel {
    pub(super) name: Option<String>,
    /// Words about the server, as in `S3 (leader, term 6):`.
    pub(super) attributes: Vec<String>,
}

impl LogRowLabel {
    /// Returns `None` if the text is no label.
    pub(super) fn of(text: &str) -> Option<Self> {
        let text = text.trim();
        if text.is_empty() {
            return Some(Self::default());
        }
        if is_name(text) {
            return Some(Self {
                name: Some(text.to_owned()),
                attributes: Vec::new(),
            });
        }

        let mut label = Self::default();
        let (mut has_kind, mut wants_number) = (false, false);
        for word in pieces::words(text) {
            let plain = if is_letter_in_brackets(word) {
                word.to_owned()
            } else {
                pieces::without_brackets(word)
            };
            for word in pieces::words(&plain) {
                let word = word.trim_end_matches("'s").trim_end_matches("’s");
                let attribute = ServerAttributeToken::of(word);
                let is_kind = ["server", "node", "follower", "peer", "log"].contains(&&*word.to_lowercase());
                if is_kind {
                    has_kind = true;
                } else if attribute.is_some() || (wants_number && is_number(word)) {
                    label.attributes.push(word.to_owned());
                } else if label.name.is_none() && is_name(word) && (has_kind || !is_number(word)) {
                    let prefix = if is_number(word) { "S" } else { "" };
                    label.name = Some(format!("{prefix}{word}"));
                } else {
                    return None;
                }
                wants_number = matches!(
                    attribute,
                    Some(ServerAttributeToken::Term("") | ServerAttributeToken::Commit(""))
                );
            }
        }
        (!wants_number).then_some(label)
    }
}

/// True for the names of Figure 7, such as `(a)`.
fn is_letter_in_brackets(word: &str) -> bool {
    matches!(word.as_bytes(), [b'(', letter, b')'] if letter.is_ascii_alphabetic())
}

/// Separates the label of a row from its log.
pub(super) fn labelled(text: &str) -> Result<(LogRowLabel, &str), LogRowParseError> {
    let text = text.trim();
    if let Some((at, _)) = pieces::outside_brackets(text).find(|(_, sign)| ":=".contains(*sign)) {
        let (before, after) = (&text[..at], &text[at + 1..]);

        // The sign can also be a part of an entry, as in `1:add` and `1 x=3`.
        let word = after.split_whitespace().next().unwrap_or_default();
        let is_command = after.starts_with(|first: char| first.is_alphabetic() || first == '"');
        let is_entry = is_number(before) && is_command && (!is_attribute(word) || is_numbered_letter(word));
        let has_entries = pieces::words(before)
            .into_iter()
            .any(|word| word.starts_with(|first: char| first.is_ascii_digit() || "([{".contains(first)));
        match LogRowLabel::of(before).or_else(|| parse_numbered_leader(before, after)) {
            Some(label) if !is_entry => return Ok((label, after)),
            None if !has_entries => return Err(LogRowParseError::Name(brief(before.trim()))),
            Some(_) | None => {}
        }
    }

    // A name needs no colon if it can't be anything else.
    let numbered = text.split_once(')').filter(|(number, _)| is_number(number));
    if let Some((number, rest)) = numbered {
        return Ok((LogRowLabel::of(number).unwrap_or_default(), rest));
    }
    let end = match text.find(')') {
        Some(at @ 1..=2)
            if text[..at]
                .trim_start_matches('(')
                .chars()
                .all(char::is_alphabetic) =>
        {
            at + 1
        }
        _ => text.find(char::is_whitespace).unwrap_or(0),
    };
    let (first, rest) = text.split_at(end);
    let begins_with_letter = first.trim_start_matches('(').starts_with(char::is_alphabetic);
    if begins_with_letter
        && is_name(first)
        && ServerAttributeToken::of(&pieces::without_brackets(first).replace(' ', "")).is_none()
    {
        let name = if first.starts_with('(') {
            first
        } else {
            first.trim_end_matches(')')
        };
        return Ok((LogRowLabel::of(name).unwrap_or_default(), rest));
    }
    Ok((LogRowLabel::default(), text))
}

/// Reads the label of `Leader 1: 1 2`. `before` and `after` are the texts around the colon.
///
/// If a command follows the colon, as in `leader 1:add`, the number is a term instead.
fn parse_numbered_leader(before: &str, after: &str) -> Option<LogRowLabel> {
    let [word, number] = pieces::words(before)[..] else {
        return None;
    };
    let begins_log = after.starts_with(' ')
        && !after
            .trim_start()
            .starts_with(|first: char| first.is_alphabetic() || first == '"');

    (is_leader(word) && is_number(number) && begins_log).then(|| LogRowLabel {
        name: Some(format!("S{number}")),
        attributes: vec![word.to_owned()],
    })
}

/// Returns the name of a row, also if its log is wrong.
pub(super) fn name_in(text: &str) -> Option<String> {
    labelled(text).ok()?.0.name
}
