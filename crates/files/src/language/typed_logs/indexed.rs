//! Finds entries that have their index beside their term, such as `[2:t3]`, and takes the indices away.

use super::indices::LogTableIndexHeader;
use super::label::{ServerAttributeToken, labelled};
use super::pieces;
use super::row::LogRowParseError;
use super::{ENTRIES_MAX, LogNotationAmbiguity, TypedLogsError};
use crate::notation::scalar::brief;

const INDEX_LABELS: [&str; 5] = ["", "#", "i", "idx", "index"];
const TERM_LABELS: [&str; 2] = ["t", "term"];

/// An entry with its index.
struct IndexedEntryToken<'a> {
    word: &'a str,
    index: u64,
    term: u64,
    command: &'a str,
    ambiguity: EntryTokenAmbiguity,
}

/// The other possible meaning of an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
enum EntryTokenAmbiguity {
    /// `2:t3`: nothing.
    Certain,
    /// `2(t3)`: if it stands alone, a log of one entry and the server's current term.
    CurrentTerm,
    /// `2:T3`: a term and a command, which is named like a transaction.
    Command,
}

enum LogRowToken<'a> {
    Entry(IndexedEntryToken<'a>),
    Other(&'a str),
}

/// A row, divided into its label and the pieces of its log.
struct TokenizedLogRow<'a> {
    label: &'a str,
    tokens: Vec<LogRowToken<'a>>,
}

/// Removes the indices from all entries, if the entries have any.
pub(super) fn take(
    rows: &mut [String],
    header: LogTableIndexHeader,
) -> Result<LogTableIndexHeader, TypedLogsError> {
    let tokenized_log_rows: Vec<TokenizedLogRow<'_>> =
        rows.iter().map(|row| TokenizedLogRow::of(row)).collect();
    let entries = || tokenized_log_rows.iter().flat_map(TokenizedLogRow::entries);
    let has_several = tokenized_log_rows
        .iter()
        .any(|tokenized_log_row| tokenized_log_row.entries().count() > 1);
    let is_telling =
        |entry: &IndexedEntryToken<'_>| has_several || entry.ambiguity != EntryTokenAmbiguity::CurrentTerm;
    let first = match entries().next() {
        Some(entry) if entries().any(is_telling) => entry.index,
        Some(_) | None => return Ok(header),
    };

    let first = if header.unwritten > 0 {
        header.unwritten + 1
    } else {
        first
    };
    let write = |((tokenized_log_row, row), id): ((&TokenizedLogRow<'_>, &String), u64)| {
        tokenized_log_row
            .without_indices(first)
            .map_err(|problem| TypedLogsError::in_row(row, id, problem))
    };
    let written: Result<Vec<String>, _> = tokenized_log_rows
        .iter()
        .zip(&*rows)
        .zip(1..)
        .map(write)
        .collect();

    let can_be_commands = entries().all(|entry| entry.ambiguity == EntryTokenAmbiguity::Command);
    if can_be_commands && (written.is_err() || entries().all(|entry| entry.index == entry.term)) {
        return Ok(header);
    }
    if !(1..=ENTRIES_MAX).contains(&first) {
        return Err(TypedLogsError::FirstIndex(first));
    }

    rows.clone_from_slice(&written?);
    Ok(LogTableIndexHeader {
        unwritten: first - 1,
        ambiguity: can_be_commands
            .then_some(LogNotationAmbiguity::ReadAsIndexAndTerm)
            .or(header.ambiguity),
    })
}

pub(super) fn is_entry(word: &str) -> bool {
    IndexedEntryToken::of(word).is_some()
}

/// True for `[1:t1] [2:t1]`, whose brackets are around entries and not around logs.
pub(super) fn is_one_log(text: &str) -> bool {
    let indices: Vec<u64> = TokenizedLogRow::of(text)
        .entries()
        .map(|entry| entry.index)
        .collect();
    matches!(indices[..], [first, second, ..] if first < second)
}

impl<'a> TokenizedLogRow<'a> {
    fn of(row: &'a str) -> Self {
        let row = row.trim();
        let begins_with_entry = pieces::words(row).first().is_some_and(|word| is_entry(word));
        let log = match labelled(row) {
            Ok((_, log)) if !begins_with_entry => log,
            Ok(_) | Err(_) => row,
        };

        let mut tokens = Vec::new();
        for word in pieces::words(log) {
            // One pair of brackets can be around the whole log.
            let inner = pieces::inside(word).map(pieces::words);
            let inner = inner.filter(|inner| inner.iter().take(2).all(|word| is_entry(word)));
            let words = inner.filter(|inner| inner.len() > 1 || !inner.is_empty() && !is_entry(word));
            for word in words.unwrap_or_else(|| vec![word]) {
                tokens.push(IndexedEntryToken::of(word).map_or(LogRowToken::Other(word), LogRowToken::Entry));
            }
        }
        Self {
            label: &row[..row.len() - log.len()],
            tokens,
        }
    }

    fn entries(&self) -> impl Iterator<Item = &IndexedEntryToken<'a>> {
        self.tokens.iter().filter_map(|token| match token {
            LogRowToken::Entry(entry) => Some(entry),
            LogRowToken::Other(_) => None,
        })
    }

    fn without_indices(&self, first: u64) -> Result<String, LogRowParseError> {
        let mut words = vec![self.label.to_owned()];
        let (mut next, mut wants_number) = (first, false);
        for token in &self.tokens {
            match token {
                LogRowToken::Entry(entry) if entry.index != next => {
                    return Err(LogRowParseError::MisplacedIndex(brief(entry.word)));
                }
                LogRowToken::Entry(IndexedEntryToken { term, command, .. }) => {
                    next = next.saturating_add(1);
                    words.push(match *command {
                        "" => term.to_string(),
                        command => format!("({term}, \"{command}\")"),
                    });
                }
                LogRowToken::Other(word) => {
                    let plain = word.trim_start_matches(['(', '[', '{']);
                    if plain.starts_with(|first: char| first.is_ascii_digit()) && !wants_number {
                        return Err(LogRowParseError::MissingIndex(brief(word)));
                    }
                    wants_number = *word == "="
                        || matches!(
                            ServerAttributeToken::of(word),
                            Some(ServerAttributeToken::Term("") | ServerAttributeToken::Commit(""))
                        );
                    words.push((*word).to_owned());
                }
            }
        }
        Ok(words.join(" "))
    }
}

impl<'a> IndexedEntryToken<'a> {
    fn of(word: &'a str) -> Option<Self> {
        let inner = pieces::inside(word).unwrap_or(word);
        let (one_label, one, rest) = field(inner)?;

        // The command can stand between the two, as in `2:x=1:t3`.
        if let Some((command, last)) = rest.strip_prefix(':').and_then(|rest| rest.rsplit_once(':'))
            && let ("", Some(("t", term, ""))) = (one_label, field(last))
            && !matches!(field(command), Some(("t", ..)))
        {
            return Some(Self {
                word,
                index: one,
                term,
                command,
                ambiguity: EntryTokenAmbiguity::Certain,
            });
        }

        let joined = rest.trim_start_matches([':', '@', ',', ' ']);
        let joint = rest[..rest.len() - joined.len()].trim();
        let (other_label, other, rest) = field(pieces::inside(joined).unwrap_or(joined))?;
        if rest.starts_with(|next| !":, (".contains(next)) {
            return None;
        }

        let is_among = |labels: &[&str], label: &str| labels.contains(&&*label.to_lowercase());
        let ((index_label, index), (term_label, term)) = if is_among(&TERM_LABELS, one_label) {
            ((other_label, other), (one_label, one))
        } else {
            ((one_label, one), (other_label, other))
        };
        if !is_among(&INDEX_LABELS, index_label) || !is_among(&TERM_LABELS, term_label) {
            return None;
        }

        let ambiguity = match (index_label, joint, term_label) {
            ("", ":", "T") => EntryTokenAmbiguity::Command,
            ("", "", _) => EntryTokenAmbiguity::CurrentTerm,
            ("", ",", _) if !word.starts_with('(') => EntryTokenAmbiguity::CurrentTerm,
            _ => EntryTokenAmbiguity::Certain,
        };
        let command = rest.trim_matches([':', ',', ' ']);
        let command = pieces::inside(command).unwrap_or(command);
        Some(Self {
            word,
            index,
            term,
            command,
            ambiguity,
        })
    }
}

/// Reads `3`, `t3` or `term: 3` at the beginning of a text. Returns the label, the number and the rest.
fn field(text: &str) -> Option<(&str, u64, &str)> {
    let text = text.trim_start();
    let (label, rest) = text.split_at(text.find(|sign: char| !sign.is_ascii_alphabetic() && sign != '#')?);
    let rest = rest.trim_start_matches([':', '=', ' ']);
    let after = rest.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let number = rest[..rest.len() - after.len()].parse().ok()?;
    Some((label, number, after))
}
