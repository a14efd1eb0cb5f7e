//! Detects the row of indices in a table. Its numbers count up by one, but so does the log `1 2 3`,
//! so its title and the other rows decide.

use super::label::{self, LogRowLabel};
use super::names::parse_number_in_name;
use super::pieces::is_number;
use super::row::{LogRowLimits, TypedLogRow};
use super::{ENTRIES_MAX, LogNotationAmbiguity, TypedLogsError};

/// A log with at least this many entries rarely counts up by chance.
const SUSPICIOUS_LENGTH: usize = 3;

/// The facts about the logs that follow from a table's indices.
#[derive(Default)]
pub(super) struct LogTableIndexHeader {
    /// The number of entries before the first column.
    pub(super) unwritten_count: u64,
    pub(super) ambiguity: Option<LogNotationAmbiguity>,
}

/// A row whose numbers count up by one. It can be the indices or a log.
struct CountingRow {
    first_number: u64,
    length: usize,
    title: IndexRowTitle,
}

/// The words around the numbers of a [`CountingRow`].
#[derive(Clone, Copy, PartialEq, Eq)]
enum IndexRowTitle {
    None,
    /// `index:`, `#`, or a remark such as `<- entry number`.
    OfIndices,
    /// `slot:` or `Alice:`.
    Word,
    /// `i:` or `A:`.
    Letter,
}

/// The interpretation of a [`CountingRow`]. The user is warned about the two uncertain readings.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IndexRowInterpretation {
    Indices,
    ProbablyIndices,
    ProbablyLog,
    Log,
}

/// Removes any row of indices above or below the logs, e.g. `index: 4 5 6`.
pub(super) fn remove_index_row(
    rows: &mut Vec<String>,
    is_pasted: bool,
) -> Result<LogTableIndexHeader, TypedLogsError> {
    let mut header = LogTableIndexHeader::default();
    if rows.len() < 2 {
        return Ok(header);
    }

    for position in [0, rows.len() - 1] {
        let Some(counting_row) = CountingRow::parse(&rows[position]) else {
            continue;
        };
        // Below the logs, the indices need an explicit title.
        let is_below_logs = position > 0;
        if is_below_logs && counting_row.title != IndexRowTitle::OfIndices {
            continue;
        }

        let other_rows = parse_rows_except(rows, position);
        let heading = counting_row
            .can_be_heading(&rows[position], &other_rows)
            .then(|| rows[position].trim().to_owned());
        let ambiguity = match counting_row.classify_as_indices_or_log(&other_rows, is_pasted)? {
            IndexRowInterpretation::Log => continue,
            IndexRowInterpretation::ProbablyLog => {
                header.ambiguity = Some(LogNotationAmbiguity::ReadAsLog);
                continue;
            }
            IndexRowInterpretation::ProbablyIndices | IndexRowInterpretation::Indices
                if heading.is_some() =>
            {
                heading.map(LogNotationAmbiguity::HeadingReadAsIndices)
            }
            IndexRowInterpretation::ProbablyIndices => Some(LogNotationAmbiguity::ReadAsIndices),
            IndexRowInterpretation::Indices => None,
        };

        rows.remove(position);
        let Some(unwritten_count) = counting_row.count_unwritten_entries() else {
            return Err(TypedLogsError::FirstIndex(counting_row.first_number));
        };
        return Ok(LogTableIndexHeader {
            unwritten_count,
            ambiguity,
        });
    }
    Ok(header)
}

/// Parses all rows but one as logs. Invalid rows are skipped, because they are reported later.
fn parse_rows_except(rows: &[String], excluded_position: usize) -> Vec<TypedLogRow> {
    rows.iter()
        .enumerate()
        .filter(|(position, _)| *position != excluded_position)
        .filter_map(|(_, text)| TypedLogRow::parse(text, LogRowLimits::NONE).ok())
        .collect()
}

/// Returns the number of entries before a row of indices, e.g. 9 for `10 11 12`.
pub(super) fn count_entries_before(index_row: &str) -> Option<u64> {
    CountingRow::parse(index_row)?.count_unwritten_entries()
}

impl CountingRow {
    /// Parses a row such as `1 2 3`, `index: 4 5 6` or `4 5 6 <- entry number`. Returns `None` if
    /// the numbers don't count up, or if the words around them describe a server.
    fn parse(row: &str) -> Option<Self> {
        let (label, rest) = row.split_once([':', '=']).unwrap_or(("", row));
        let (body, remark) = split_off_remark(rest);

        // The title needs no colon, so it includes all words before the first number.
        let mut title_words = split_lowercase_words(label);
        let mut numbers = split_lowercase_words(body);
        let first_number_position = numbers.iter().position(|word| is_number(word))?;
        title_words.extend(numbers.drain(..first_number_position));

        let first_number = u64::from(numbers[0].parse::<u32>().ok()?);
        let counts_up = numbers
            .iter()
            .zip(first_number..)
            .all(|(word, expected)| word.parse() == Ok(expected));
        if !counts_up {
            return None;
        }

        // Only a server has a number in its name, a role or a current term.
        let remark_words = split_lowercase_words(remark);
        let describes_server = |word: &String| has_digit(word) || label::is_attribute(word);
        if title_words.iter().chain(&remark_words).any(describes_server) {
            return None;
        }

        let has_name = LogRowLabel::parse(label).is_some_and(|label| label.name.is_some());
        let has_remark = !remark_words.is_empty();
        Some(Self {
            first_number,
            length: numbers.len(),
            title: classify_title(&title_words, has_name, has_remark)?,
        })
    }

    /// Returns the number of entries before the first index, or `None` if it is out of range.
    fn count_unwritten_entries(&self) -> Option<u64> {
        if !(1..=ENTRIES_MAX).contains(&self.first_number) {
            return None;
        }
        Some(self.first_number - 1)
    }

    /// True if this row, whose text is `row`, has the shape of `Question 3`, `# Exercise 3` or `3.`.
    fn can_be_heading(&self, row: &str, logs: &[TypedLogRow]) -> bool {
        let words = split_lowercase_words(row);
        if self.length > 1 || words.iter().any(|word| is_index_word(word)) {
            return false;
        }

        // A lone number is a plausible index only above logs with a single entry.
        row.contains(char::is_alphabetic) || !self.spans_all_logs(logs)
    }

    /// Decides whether this row is the indices or a log, by comparing it with the other rows.
    fn classify_as_indices_or_log(
        &self,
        other_rows: &[TypedLogRow],
        is_pasted: bool,
    ) -> Result<IndexRowInterpretation, TypedLogsError> {
        Ok(match self.title {
            IndexRowTitle::OfIndices => IndexRowInterpretation::Indices,
            IndexRowTitle::Word => {
                // `slot:` stands out among `S1:` and `S2:`, but not among `Ada:` and `Bob:`.
                let is_only_word_title = !row_names(other_rows).any(is_word_name);
                let looks_like_indices =
                    (self.spans_all_logs(other_rows) && self.length > 1) || self.first_number > 1;
                if is_only_word_title && looks_like_indices {
                    IndexRowInterpretation::ProbablyIndices
                } else {
                    self.interpret_as_log(other_rows, 2)
                }
            }
            // Likewise, `i:` stands out among `S1:` and `S2:`, but not among `A:` and `B:`.
            IndexRowTitle::Letter if are_all_names_numbered(other_rows) => {
                self.interpret_as_log(other_rows, 2)
            }
            IndexRowTitle::Letter => IndexRowInterpretation::Log,
            IndexRowTitle::None => self.interpret_untitled(other_rows, is_pasted)?,
        })
    }

    /// Decides whether a row without a title is the indices or a log. Fails if both are plausible.
    fn interpret_untitled(
        &self,
        other_rows: &[TypedLogRow],
        is_pasted: bool,
    ) -> Result<IndexRowInterpretation, TypedLogsError> {
        let are_others_named = other_rows.iter().all(|row| row.name.is_some() || row.is_leader);
        if are_others_named
            && let Some(interpretation) = self.interpret_above_named_rows(other_rows, is_pasted)
        {
            return Ok(interpretation);
        }

        if is_pasted && self.first_number == 1 && self.length > SUSPICIOUS_LENGTH {
            return Err(TypedLogsError::TwoReadings);
        }
        Ok(self.interpret_as_log(other_rows, 1))
    }

    /// Interprets the only row without a name. Returns `None` if the names give no evidence.
    fn interpret_above_named_rows(
        &self,
        named_rows: &[TypedLogRow],
        is_pasted: bool,
    ) -> Option<IndexRowInterpretation> {
        // If the names begin at `S2`, this row is the log of S1.
        let is_first_server_missing = row_names(named_rows).all(|name| parse_number_in_name(name) > Some(1));
        if is_first_server_missing {
            return Some(IndexRowInterpretation::Log);
        }

        let spans_all_logs = self.spans_all_logs(named_rows);
        let is_pasted_header = is_pasted && (spans_all_logs || self.first_number == 1);
        let is_above_numbered_servers =
            are_all_names_numbered(named_rows) && (spans_all_logs || self.first_number > 1);
        if is_pasted_header || is_above_numbered_servers {
            return Some(IndexRowInterpretation::Indices);
        }
        if !spans_all_logs {
            return None;
        }

        // Figure 7 has a log without a name above the logs (a) to (f).
        if self.starts_like_any_log(named_rows, 2) {
            Some(IndexRowInterpretation::ProbablyLog)
        } else {
            Some(IndexRowInterpretation::ProbablyIndices)
        }
    }

    /// Takes this row for a log, and decides whether the user needs a warning. A log would probably
    /// start like another one that has at least `min_log_length` entries.
    fn interpret_as_log(&self, other_rows: &[TypedLogRow], min_log_length: usize) -> IndexRowInterpretation {
        let looks_like_indices = self.spans_all_logs(other_rows) && self.length >= SUSPICIOUS_LENGTH;
        if looks_like_indices && !self.starts_like_any_log(other_rows, min_log_length) {
            IndexRowInterpretation::ProbablyLog
        } else {
            IndexRowInterpretation::Log
        }
    }

    /// True if this row is at least as long as each log, as a row of indices would be.
    fn spans_all_logs(&self, logs: &[TypedLogRow]) -> bool {
        logs.iter().all(|log| log.entries.len() <= self.length)
    }

    /// True if a log with at least `min_log_length` entries starts with this row's numbers. Only
    /// the first two terms are compared.
    fn starts_like_any_log(&self, logs: &[TypedLogRow], min_log_length: usize) -> bool {
        logs.iter().any(|log| {
            let first_terms = log.entries.iter().map(|entry| entry.term).take(2);
            log.entries.len() >= min_log_length
                && first_terms
                    .zip(self.first_number..)
                    .all(|(term, number)| term == number)
        })
    }
}

/// Splits `4 5 6 <- entry number` before the remark. A remark must follow a number, so the `#` in
/// `# 1 2 3` doesn't start one.
fn split_off_remark(text: &str) -> (&str, &str) {
    match text.find(['<', '←', '#', '(']) {
        Some(offset) if has_digit(&text[..offset]) => text.split_at(offset),
        Some(_) | None => (text, ""),
    }
}

/// Returns the words of a text in lowercase, without any punctuation except `#`.
fn split_lowercase_words(text: &str) -> Vec<String> {
    text.split(|character: char| !character.is_alphanumeric() && character != '#')
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}

/// Classifies the words before the numbers of a row. Returns `None` if the row must be a log,
/// because it has both a name and a remark.
fn classify_title(title_words: &[String], has_name: bool, has_remark: bool) -> Option<IndexRowTitle> {
    let title = title_words.concat();
    if is_index_word(&title) || title.contains('#') || (has_remark && !has_name) {
        return Some(IndexRowTitle::OfIndices);
    }
    if has_remark {
        return None;
    }

    Some(match title_words.last() {
        None => IndexRowTitle::None,
        Some(word) if word.chars().count() == 1 => IndexRowTitle::Letter,
        Some(_) => IndexRowTitle::Word,
    })
}

fn is_index_word(word: &str) -> bool {
    ["index", "indices", "indexes", "idx", "logindex"].contains(&word)
}

/// Returns a warning if the first rows look like headings, but are read as logs. They begin with a
/// word and have no colon, while all later rows have names such as `S1`.
pub(super) fn find_heading_among_logs(
    row_texts: &[String],
    rows: &[TypedLogRow],
) -> Option<LogNotationAmbiguity> {
    let looks_like_heading = |text: &&String| {
        text.split_whitespace().next().is_some_and(is_word_name) && !text.contains([':', '='])
    };
    let heading_count = row_texts.iter().take_while(looks_like_heading).count();

    let logs = &rows[heading_count..];
    let are_logs_numbered = logs.iter().all(|row| row.name.is_some()) && are_all_names_numbered(logs);
    if heading_count == 0 || logs.is_empty() || !are_logs_numbered {
        return None;
    }
    Some(LogNotationAmbiguity::HeadingReadAsLog(
        row_texts[0].trim().to_owned(),
    ))
}

fn row_names(rows: &[TypedLogRow]) -> impl Iterator<Item = &str> {
    rows.iter().filter_map(|row| row.name.as_deref())
}

/// True if each name is like `S2` or `node2`. Rows without a name are ignored.
fn are_all_names_numbered(rows: &[TypedLogRow]) -> bool {
    row_names(rows).all(|name| parse_number_in_name(name).is_some())
}

/// True for a name such as `Ada`, but not for `S1`, `(a)` or `Leader`.
fn is_word_name(name: &str) -> bool {
    let has_several_letters = name.trim_matches(['(', ')']).chars().count() > 1;
    has_several_letters && !has_digit(name) && !label::is_leader(name)
}

fn has_digit(text: &str) -> bool {
    text.contains(|character: char| character.is_ascii_digit())
}
