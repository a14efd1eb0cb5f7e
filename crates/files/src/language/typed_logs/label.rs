//! Parses the words of a row that describe its server: a name before the log, and attributes on
//! either side of it.

use raft_simulator::playground::is_name;

use super::pieces::{self, is_number};
use super::row::LogRowParseError;
use crate::notation::scalar::brief;

/// Words that a label can contain besides the name, as in `Server 1:` and `Leader's log:`.
const LABEL_NOUNS: [&str; 5] = ["server", "node", "follower", "peer", "log"];

/// A word that describes the server rather than an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ServerAttributeToken<'a> {
    /// `-` or `empty`: no more entries follow.
    EndOfLog,
    Down,
    Leader,
    Follower,
    /// A word that only joins others, such as the `for` in `leader for term 8`.
    Filler,
    /// The digits of the current term. They are empty if the number is the next word.
    Term(&'a str),
    /// The digits of the commit index. They are empty if the number is the next word.
    Commit(&'a str),
}

impl<'a> ServerAttributeToken<'a> {
    /// Parses a word such as `leader`, `down`, `t4`, `term` or `commitIndex=2`, in any case.
    pub(super) fn parse(word: &'a str) -> Option<Self> {
        let prefix = word.trim_end_matches(|character: char| character.is_ascii_digit());
        let digits = &word[prefix.len()..];
        let keyword = prefix.trim_end_matches([':', '=']).to_lowercase();

        // `t` and `c` only count directly before digits: `t4` does, but `t=4` doesn't.
        let has_adjacent_digits = !digits.is_empty() && keyword.len() == prefix.len();
        Some(match (keyword.as_str(), digits) {
            ("-" | "–" | "—" | "empty", "") => Self::EndOfLog,
            ("down" | "crashed", "") => Self::Down,
            ("leader", "") => Self::Leader,
            ("follower", "") => Self::Follower,
            ("for" | "of" | "in" | "<-" | "←", "") => Self::Filler,
            ("t", _) if has_adjacent_digits => Self::Term(digits),
            ("c", _) if has_adjacent_digits => Self::Commit(digits),
            ("term" | "currentterm", _) => Self::Term(digits),
            ("commit" | "commitindex", _) => Self::Commit(digits),
            _ => return None,
        })
    }

    /// True if the attribute's number is the next word, as in `term 8`.
    pub(super) fn expects_number(self) -> bool {
        matches!(self, Self::Term("") | Self::Commit(""))
    }
}

/// True for a word such as `leader` or `t4`. A filler such as `for` doesn't count.
pub(super) fn is_attribute(word: &str) -> bool {
    ServerAttributeToken::parse(word).is_some_and(|attribute| attribute != ServerAttributeToken::Filler)
}

/// True for `C1` or `T1`. Directly after a term and a colon, such a word is a command.
pub(super) fn is_letter_and_number(word: &str) -> bool {
    word.strip_prefix(char::is_alphabetic).is_some_and(is_number)
}

pub(super) fn is_leader(word: &str) -> bool {
    ServerAttributeToken::parse(word) == Some(ServerAttributeToken::Leader)
}

/// The text before a log.
#[derive(Default)]
pub(super) struct LogRowLabel {
    pub(super) name: Option<String>,
    /// Words about the server, as in `S3 (leader, term 6):`.
    pub(super) attributes: Vec<String>,
}

impl LogRowLabel {
    /// Parses a label without its colon, e.g. `A`, `Server 1` or `S3 (leader, term 6)`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        // A single word is always a name, even `Leader`.
        let text = text.trim();
        if is_name(text) {
            return Some(Self {
                name: Some(text.to_owned()),
                attributes: Vec::new(),
            });
        }

        let mut label = Self::default();
        let mut has_noun = false;
        let mut expects_number = false;
        for group in pieces::split_words(text) {
            let group = if is_letter_in_brackets(group) {
                group.to_owned()
            } else {
                pieces::replace_brackets_with_spaces(group)
            };

            for word in pieces::split_words(&group) {
                let word = word.trim_end_matches("'s").trim_end_matches("’s");
                let attribute = ServerAttributeToken::parse(word);
                // A number is only a name after a noun: `Server 1` means `S1`.
                let can_be_name = is_name(word) && (has_noun || !is_number(word));

                if LABEL_NOUNS.contains(&word.to_lowercase().as_str()) {
                    has_noun = true;
                } else if attribute.is_some() || (expects_number && is_number(word)) {
                    label.attributes.push(word.to_owned());
                } else if can_be_name && label.name.is_none() {
                    let prefix = if is_number(word) { "S" } else { "" };
                    label.name = Some(format!("{prefix}{word}"));
                } else {
                    return None;
                }
                expects_number = attribute.is_some_and(ServerAttributeToken::expects_number);
            }
        }

        // In `leader term: 3`, the colon belongs to the attribute and doesn't end a label.
        if expects_number {
            return None;
        }
        Some(label)
    }
}

/// True for the names of Figure 7, such as `(a)`.
fn is_letter_in_brackets(word: &str) -> bool {
    matches!(word.as_bytes(), [b'(', letter, b')'] if letter.is_ascii_alphabetic())
}

/// Splits a row such as `S1: 1 1 2` or `(a) 1 1 2` into its label and the text of its log. A row
/// without a label gets an empty one.
pub(super) fn split_label(row: &str) -> Result<(LogRowLabel, &str), LogRowParseError> {
    let row = row.trim();
    if let Some((label, log)) = split_label_at_separator(row)? {
        return Ok((label, log));
    }
    if let Some((name, log)) = split_name_without_separator(row) {
        return Ok((LogRowLabel::parse(name).unwrap_or_default(), log));
    }
    Ok((LogRowLabel::default(), row))
}

/// Splits `S1: 1 2` or `S1 = 1 2` into the label and the text of the log.
///
/// Returns `None` if there is no `:` or `=`, or if it is part of an entry, as in `1:add` and
/// `1 x=3`. Fails if the text before it can be neither a label nor entries.
fn split_label_at_separator(row: &str) -> Result<Option<(LogRowLabel, &str)>, LogRowParseError> {
    let separator = pieces::chars_outside_brackets(row).find(|(_, character)| ":=".contains(*character));
    let Some((offset, _)) = separator else {
        return Ok(None);
    };
    let before = &row[..offset];
    let after = &row[offset + 1..];

    let Some(label) = LogRowLabel::parse(before).or_else(|| parse_numbered_leader(before, after)) else {
        let has_entries = pieces::split_words(before)
            .into_iter()
            .any(pieces::starts_with_digit_or_bracket);
        if has_entries {
            return Ok(None);
        }
        return Err(LogRowParseError::Name(brief(before.trim())));
    };

    // A number is a valid name, but in `1:add` and `1:C1` it is a term with a command.
    let next_word = after.split_whitespace().next().unwrap_or_default();
    let has_command =
        starts_like_command(after) && (!is_attribute(next_word) || is_letter_and_number(next_word));
    if is_number(before) && has_command {
        return Ok(None);
    }
    Ok(Some((label, after)))
}

/// Splits `1) 1 2`, `(a) 1 2`, `b) 1 2` or `P2 1 2` into the name and the text of the log. These
/// names need no colon, because they can't be anything else.
fn split_name_without_separator(row: &str) -> Option<(&str, &str)> {
    if let Some((number, log)) = row.split_once(')')
        && is_number(number)
    {
        return Some((number, log));
    }

    // A short name such as `(a)` or `b)` ends at its bracket, and any other name at whitespace.
    let is_letters = |text: &str| text.trim_start_matches('(').chars().all(char::is_alphabetic);
    let name_end = match row.find(')') {
        Some(bracket @ 1..=2) if is_letters(&row[..bracket]) => bracket + 1,
        _ => row.find(char::is_whitespace)?,
    };
    let (name, log) = row.split_at(name_end);

    let starts_with_letter = name.trim_start_matches('(').starts_with(char::is_alphabetic);
    if !starts_with_letter || !is_name(name) {
        return None;
    }
    // `leader` and `(t4)` are attributes, not names.
    let bare_name = pieces::replace_brackets_with_spaces(name).replace(' ', "");
    if ServerAttributeToken::parse(&bare_name).is_some() {
        return None;
    }

    // The brackets are part of the name in `(a)`, but not in `b)`.
    let name = if name.starts_with('(') {
        name
    } else {
        name.trim_end_matches(')')
    };
    Some((name, log))
}

/// Parses the label of `Leader 1: 1 2`. `before` and `after` are the texts around the colon.
///
/// If a command follows the colon, as in `leader 1:add`, the number is a term instead.
fn parse_numbered_leader(before: &str, after: &str) -> Option<LogRowLabel> {
    let [role, number] = pieces::split_words(before)[..] else {
        return None;
    };
    let is_followed_by_log = after.starts_with(' ') && !starts_like_command(after.trim_start());
    if !is_leader(role) || !is_number(number) || !is_followed_by_log {
        return None;
    }

    Some(LogRowLabel {
        name: Some(format!("S{number}")),
        attributes: vec![role.to_owned()],
    })
}

/// True if a text starts with a letter or a quote, as the commands `add` and `"7"` do.
fn starts_like_command(text: &str) -> bool {
    text.starts_with(|first: char| first.is_alphabetic() || first == '"')
}

/// Returns the name in a row's label, e.g. `A` for `A: 1 1 2`, even if the log is invalid.
pub(super) fn parse_row_name(row: &str) -> Option<String> {
    let (label, _log) = split_label(row).ok()?;
    label.name
}
