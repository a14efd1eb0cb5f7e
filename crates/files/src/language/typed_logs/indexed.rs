//! Detects entries that have their index next to their term, such as `[2:t3]`, and removes the
//! indices.

use super::indices::LogTableIndexHeader;
use super::label::{ServerAttributeToken, split_label};
use super::row::LogRowParseError;
use super::{ENTRIES_MAX, LogNotationAmbiguity, TypedLogsError, pieces};
use crate::notation::scalar::brief;

const INDEX_LABELS: [&str; 5] = ["", "#", "i", "idx", "index"];
const TERM_LABELS: [&str; 2] = ["t", "term"];

/// An entry with its index.
struct IndexedEntryToken<'a> {
    /// The entry as it was typed.
    word: &'a str,
    index: u64,
    term: u64,
    /// Empty if the entry has no command.
    command: &'a str,
    ambiguity: EntryTokenAmbiguity,
}

/// Other meanings of a word that looks like an indexed entry.
#[derive(Clone, Copy, PartialEq, Eq)]
enum EntryTokenAmbiguity {
    /// `2:t3` has no other meaning.
    Certain,
    /// On its own, `2(t3)` can be a log with one entry, and the server's current term.
    CurrentTerm,
    /// `2:T3` can be a term and a command that is named like a transaction.
    Command,
}

enum LogRowToken<'a> {
    Entry(IndexedEntryToken<'a>),
    Other(&'a str),
}

/// A row, split into its label and the tokens of its log.
struct TokenizedLogRow<'a> {
    label: &'a str,
    tokens: Vec<LogRowToken<'a>>,
}

/// A number with an optional label, such as `3`, `t3` or `term: 3`.
struct NumberField<'a> {
    label: &'a str,
    number: u64,
    /// The text after the number.
    rest: &'a str,
}

/// Rewrites rows of indexed entries as rows of terms: `[4:t1] [5:t3]` becomes `1 3`. Other rows are
/// unchanged.
///
/// `header` describes the table's row of indices. Returns it with what the entries' indices add.
pub(super) fn remove_entry_indices(
    rows: &mut [String],
    header: LogTableIndexHeader,
) -> Result<LogTableIndexHeader, TypedLogsError> {
    let tokenized_rows: Vec<TokenizedLogRow<'_>> =
        rows.iter().map(|row| TokenizedLogRow::tokenize(row)).collect();
    let entries: Vec<&IndexedEntryToken<'_>> =
        tokenized_rows.iter().flat_map(TokenizedLogRow::entries).collect();
    let Some(first_entry) = entries.first() else {
        return Ok(header);
    };

    // In `1(t2) / [1 t3]`, each row is a log with one entry, and a current term.
    let has_at_most_one_per_row = tokenized_rows.iter().all(|row| row.entries().count() <= 1);
    let can_be_current_terms = entries
        .iter()
        .all(|entry| entry.ambiguity == EntryTokenAmbiguity::CurrentTerm);
    if has_at_most_one_per_row && can_be_current_terms {
        return Ok(header);
    }

    let first_index = if header.unwritten_count > 0 {
        header.unwritten_count + 1
    } else {
        first_entry.index
    };
    let rewritten_rows = format_rows_without_indices(&tokenized_rows, rows, first_index);

    // `T1` and `T2` are commands if the numbers before them aren't valid indices, as in
    // `1:T1 1:T2`, or only repeat the terms, as in `1:T1 2:T2`.
    let can_be_commands = entries
        .iter()
        .all(|entry| entry.ambiguity == EntryTokenAmbiguity::Command);
    let do_indices_equal_terms = entries.iter().all(|entry| entry.index == entry.term);
    if can_be_commands && (rewritten_rows.is_err() || do_indices_equal_terms) {
        return Ok(header);
    }

    if !(1..=ENTRIES_MAX).contains(&first_index) {
        return Err(TypedLogsError::FirstIndex(first_index));
    }
    rows.clone_from_slice(&rewritten_rows?);

    let ambiguity = if can_be_commands {
        Some(LogNotationAmbiguity::ReadAsIndexAndTerm)
    } else {
        header.ambiguity
    };
    Ok(LogTableIndexHeader {
        unwritten_count: first_index - 1,
        ambiguity,
    })
}

/// Formats each row without its indices. `row_texts` provide the server's name for an error.
fn format_rows_without_indices(
    rows: &[TokenizedLogRow<'_>],
    row_texts: &[String],
    first_index: u64,
) -> Result<Vec<String>, TypedLogsError> {
    let mut formatted_rows = Vec::new();
    for ((row, text), row_number) in rows.iter().zip(row_texts).zip(1..) {
        let formatted = row
            .format_without_indices(first_index)
            .map_err(|problem| TypedLogsError::in_row(text, row_number, problem))?;
        formatted_rows.push(formatted);
    }
    Ok(formatted_rows)
}

/// True for a word such as `2:t3` or `[idx=2 term=3]`.
pub(super) fn is_indexed_entry(word: &str) -> bool {
    IndexedEntryToken::parse(word).is_some()
}

/// True for `[1:t1] [2:t1]`. Its indices rise, so its brackets enclose entries and not logs.
pub(super) fn is_single_indexed_log(text: &str) -> bool {
    let indices: Vec<u64> = TokenizedLogRow::tokenize(text)
        .entries()
        .map(|entry| entry.index)
        .collect();
    matches!(indices[..], [first, second, ..] if first < second)
}

impl<'a> TokenizedLogRow<'a> {
    /// Splits a row such as `S1: [1:t1] [2:t3] leader` into its label, entries and other words.
    fn tokenize(row: &'a str) -> Self {
        // If the row starts with an entry such as `i1:t1`, its colon doesn't end a label.
        let row = row.trim();
        let starts_with_entry = pieces::split_words(row)
            .first()
            .is_some_and(|word| is_indexed_entry(word));
        let log = match split_label(row) {
            Ok((_, log)) if !starts_with_entry => log,
            Ok(_) | Err(_) => row,
        };
        let label = &row[..row.len() - log.len()];

        let mut tokens = Vec::new();
        for word in pieces::split_words(log) {
            match split_entry_list(word) {
                Some(items) => tokens.extend(items.into_iter().map(LogRowToken::from_word)),
                None => tokens.push(LogRowToken::from_word(word)),
            }
        }
        Self { label, tokens }
    }

    fn entries(&self) -> impl Iterator<Item = &IndexedEntryToken<'a>> {
        self.tokens.iter().filter_map(|token| match token {
            LogRowToken::Entry(entry) => Some(entry),
            LogRowToken::Other(_) => None,
        })
    }

    /// Formats the row with plain terms: `S1: 1:t1 2:t3:add` becomes `S1: 1 (3, "add")`.
    ///
    /// Fails unless all entries have indices that count up from `first_index`.
    fn format_without_indices(&self, first_index: u64) -> Result<String, LogRowParseError> {
        let mut words = vec![self.label.to_owned()];
        let mut expected_index = first_index;
        let mut expects_number = false;

        for token in &self.tokens {
            match token {
                LogRowToken::Entry(entry) => {
                    if entry.index != expected_index {
                        return Err(LogRowParseError::MisplacedIndex(brief(entry.word)));
                    }
                    expected_index = expected_index.saturating_add(1);
                    words.push(entry.format_without_index());
                }
                LogRowToken::Other(word) => {
                    // A number is an entry without an index, unless it belongs to e.g. `term 4`.
                    let unbracketed = word.trim_start_matches(['(', '[', '{']);
                    let starts_with_digit = unbracketed.starts_with(|first: char| first.is_ascii_digit());
                    if starts_with_digit && !expects_number {
                        return Err(LogRowParseError::MissingIndex(brief(word)));
                    }

                    let attribute = ServerAttributeToken::parse(word);
                    expects_number =
                        *word == "=" || attribute.is_some_and(ServerAttributeToken::expects_number);
                    words.push((*word).to_owned());
                }
            }
        }
        Ok(words.join(" "))
    }
}

/// Splits a whole log in one pair of brackets, e.g. `[1:t1, 2:t3]`, into its words. Returns `None`
/// for any other word, including a single entry in brackets.
fn split_entry_list(word: &str) -> Option<Vec<&str>> {
    let items = pieces::split_words(pieces::strip_brackets(word)?);
    let is_entry_list = match items[..] {
        [] => false,
        [item] => is_indexed_entry(item) && !is_indexed_entry(word),
        [first, second, ..] => is_indexed_entry(first) && is_indexed_entry(second),
    };
    is_entry_list.then_some(items)
}

impl<'a> LogRowToken<'a> {
    fn from_word(word: &'a str) -> Self {
        match IndexedEntryToken::parse(word) {
            Some(entry) => Self::Entry(entry),
            None => Self::Other(word),
        }
    }
}

impl<'a> IndexedEntryToken<'a> {
    /// Parses an index and a term in either order, and an optional command. Examples: `2:t3`,
    /// `2(t3)`, `[2:t3 x=1]`, `(term 3, index 2)`.
    fn parse(word: &'a str) -> Option<Self> {
        let contents = pieces::strip_brackets(word).unwrap_or(word);
        let first = NumberField::parse(contents)?;
        if let Some(entry) = Self::parse_with_command_in_middle(word, &first) {
            return Some(entry);
        }

        // The second number follows a separator, or is in brackets.
        let second_text = first.rest.trim_start_matches([':', '@', ',', ' ']);
        let separator = first.rest[..first.rest.len() - second_text.len()].trim();
        let second = NumberField::parse(pieces::strip_brackets(second_text).unwrap_or(second_text))?;

        // Only a command can follow, after a separator or in brackets.
        if !second.rest.is_empty() && !second.rest.starts_with([':', ',', ' ', '(']) {
            return None;
        }
        let command = second.rest.trim_matches([':', ',', ' ']);
        let command = pieces::strip_brackets(command).unwrap_or(command);

        // The labels say which number is the term.
        let is_term_first = first.has_label_in(&TERM_LABELS);
        let (index, term) = if is_term_first {
            (second, first)
        } else {
            (first, second)
        };
        if !index.has_label_in(&INDEX_LABELS) || !term.has_label_in(&TERM_LABELS) {
            return None;
        }

        let ambiguity = match (index.label, separator, term.label) {
            // `2:T3`
            ("", ":", "T") => EntryTokenAmbiguity::Command,
            // `2(t3)` or `[2 t3]`
            ("", "", _) => EntryTokenAmbiguity::CurrentTerm,
            // `[2, t3]`, but not the tuple `(2, t3)`
            ("", ",", _) if !word.starts_with('(') => EntryTokenAmbiguity::CurrentTerm,
            _ => EntryTokenAmbiguity::Certain,
        };
        Some(Self {
            word,
            index: index.number,
            term: term.number,
            command,
            ambiguity,
        })
    }

    /// Parses the form `2:x=1:t3`, given the number that starts `word`.
    fn parse_with_command_in_middle(word: &'a str, index: &NumberField<'a>) -> Option<Self> {
        let (command, term_text) = index.rest.strip_prefix(':')?.rsplit_once(':')?;
        let term = NumberField::parse(term_text)?;
        if !index.label.is_empty() || term.label != "t" || !term.rest.is_empty() {
            return None;
        }

        // In `2:t3:t4`, the term comes first, and the command is `t4`.
        let is_term_in_middle = NumberField::parse(command).is_some_and(|field| field.label == "t");
        if is_term_in_middle {
            return None;
        }
        Some(Self {
            word,
            index: index.number,
            term: term.number,
            command,
            ambiguity: EntryTokenAmbiguity::Certain,
        })
    }

    /// Returns e.g. `3` for `2:t3`, and `(3, "add")` for `2:t3:add`.
    fn format_without_index(&self) -> String {
        if self.command.is_empty() {
            self.term.to_string()
        } else {
            format!("({}, \"{}\")", self.term, self.command)
        }
    }
}

impl<'a> NumberField<'a> {
    /// Parses `3`, `t3` or `term: 3` at the start of a text.
    fn parse(text: &'a str) -> Option<Self> {
        let text = text.trim_start();
        let label_len = text.find(|character: char| !character.is_ascii_alphabetic() && character != '#')?;
        let (label, after_label) = text.split_at(label_len);

        let (digits, rest) = pieces::split_leading_digits(after_label.trim_start_matches([':', '=', ' ']));
        let number = digits.parse().ok()?;
        Some(Self { label, number, rest })
    }

    /// True if the field's label is one of `labels`, ignoring case.
    fn has_label_in(&self, labels: &[&str]) -> bool {
        labels.contains(&self.label.to_lowercase().as_str())
    }
}
