//! Detects pasted rows that begin with server numbers, which would be misread as terms.
//!
//! The logs of a cluster nearly always begin with the same term, but server numbers all differ.

use std::collections::BTreeSet;

use raft_simulator::playground::NODES_MAX;

use super::label::{self, ServerAttributeToken, is_attribute};
use super::{LogNotationAmbiguity, TypedLogsError, rows};

/// The numbers in a row that has no name.
struct UnnamedRow {
    /// Never empty.
    numbers: Vec<u64>,
    /// True for a row of indices, and for a row that begins with `leader`. Neither needs a server
    /// number.
    may_be_header: bool,
    /// True if bars or tabs separate the words, as in a table.
    has_cells: bool,
}

/// Checks whether the first column holds server numbers instead of terms.
///
/// Returns an error if it probably does, and an ambiguity to warn about if it might.
pub(super) fn check_first_column_is_terms(
    text: &str,
) -> Result<Option<LogNotationAmbiguity>, TypedLogsError> {
    let is_pasted = rows::is_pasted(text);
    let unnamed_rows = parse_unnamed_rows(text, is_pasted);
    let rows = skip_header(&unnamed_rows);

    // Server numbers are all different, and at least one has a log after it.
    let has_logs = rows.iter().any(|row| row.numbers.len() > 1);
    let is_cluster_size = (2..=NODES_MAX).contains(&(rows.len() as u64));
    let are_first_numbers_distinct = distinct_first_numbers(rows).len() == rows.len();
    if !has_logs || !is_cluster_size || !are_first_numbers_distinct {
        return Ok(None);
    }

    let is_numbered = are_numbered_from_one(rows);
    let is_table = rows.iter().all(|row| row.has_cells);
    let has_falling_term = rows.iter().any(|row| !row.numbers.is_sorted());

    // A single line is our native notation, in which users also ask about impossible logs. So it is
    // never rejected.
    if !is_pasted && !is_table {
        let is_doubtful = is_numbered && rows.len() > 2 && has_falling_term;
        return Ok(is_doubtful.then_some(LogNotationAmbiguity::ReadAsTerms));
    }

    // Two logs that can't occur together are a common exercise, so two rows need more evidence.
    let are_server_numbers = match rows.len() {
        2 if is_numbered => is_table || has_falling_term,
        2 => is_table && has_falling_term,
        _ if is_numbered => is_table || has_falling_term || breaks_log_matching(rows),
        _ => has_falling_term,
    };
    if are_server_numbers {
        return Err(TypedLogsError::NumberedRows);
    }
    Ok(is_numbered.then_some(LogNotationAmbiguity::ReadAsTerms))
}

/// Returns the rows of a text that begin with a number and have no name.
fn parse_unnamed_rows(text: &str, is_pasted: bool) -> Vec<UnnamedRow> {
    // In pasted lines, `;` can separate the cells of a spreadsheet, so it doesn't end a row.
    let row_separators: &[char] = if is_pasted { &[] } else { &['/', ';'] };
    let row_texts = rows::content_lines(text).flat_map(|line| line.split(row_separators));
    row_texts.filter_map(UnnamedRow::parse).collect()
}

/// Drops the first row if it may be a header, unless it fits into the numbering of the other rows.
fn skip_header(rows: &[UnnamedRow]) -> &[UnnamedRow] {
    match rows {
        [first, rest @ ..] if first.may_be_header && rest.len() > 1 && !are_numbered_from_one(rows) => rest,
        _ => rows,
    }
}

fn distinct_first_numbers(rows: &[UnnamedRow]) -> BTreeSet<u64> {
    rows.iter().map(|row| row.numbers[0]).collect()
}

/// True if the rows begin with 1, 2, 3 and so on, in any order.
fn are_numbered_from_one(rows: &[UnnamedRow]) -> bool {
    distinct_first_numbers(rows).into_iter().eq(1..=rows.len() as u64)
}

/// True if two rows have the same term at the same index. The rows must all begin with different
/// numbers, so as logs they would violate Log Matching (§5.3).
fn breaks_log_matching(rows: &[UnnamedRow]) -> bool {
    let entries: Vec<(usize, &u64)> = rows
        .iter()
        .flat_map(|row| row.numbers.iter().enumerate())
        .collect();
    let distinct_entries: BTreeSet<_> = entries.iter().collect();
    distinct_entries.len() < entries.len()
}

impl UnnamedRow {
    /// Parses a row such as `| 2 | 1 | 1 |`. Returns `None` if it has a name, or if its first word
    /// after any attributes is not a number.
    fn parse(line: &str) -> Option<Self> {
        if label::parse_row_name(line).is_some() {
            return None;
        }

        let is_separator = |character: char| character.is_whitespace() || "|,;()[]{}.*".contains(character);
        let words: Vec<&str> = line.split(is_separator).filter(|word| !word.is_empty()).collect();
        let first_position = words.iter().position(|word| !is_attribute(word))?;
        let mut numbers: Vec<u64> = vec![words[first_position].parse().ok()?];

        for &word in &words[first_position + 1..] {
            // A word such as `commit` ends the log.
            if is_attribute(word) && !is_role(word) {
                break;
            }
            // An entry can have a command, as in `1:add`.
            let term = word.split_once(':').map_or(word, |(term, _command)| term);
            if let Ok(term) = term.parse() {
                numbers.push(term);
            }
        }

        let counts_up = numbers
            .windows(2)
            .all(|pair| pair[0].checked_add(1) == Some(pair[1]));
        Some(Self {
            numbers,
            may_be_header: counts_up || label::is_leader(words[0]),
            has_cells: line.contains(['|', '\t']),
        })
    }
}

/// True for `leader`, `follower`, `down` and `crashed`.
fn is_role(word: &str) -> bool {
    matches!(
        ServerAttributeToken::parse(word),
        Some(ServerAttributeToken::Leader | ServerAttributeToken::Follower | ServerAttributeToken::Down)
    )
}
