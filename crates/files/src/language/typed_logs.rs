//! Parses logs as people write them on a board: `1 1 2 / 1 / 1 3`, or a table from a slide.
//!
//! This is the only parser for such logs. It splits a text into `rows`, removes the row of
//! `indices` and the indices of `indexed` entries, and parses each remaining `row` as a
//! server. The notation is inferred from the shape of the text. If a text is ambiguous, the result
//! says which reading was chosen.

mod assignments;
mod indexed;
mod indices;
mod label;
mod names;
mod numbered;
mod pieces;
mod row;
mod rows;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use raft_simulator::playground::{NODES_MAX, ServerNames};
use serde::{Deserialize, Serialize};

pub(crate) use self::names::{parse_number_in_name, to_display_names};
pub(crate) use self::row::{LogRowParseError, TypedLogEntry, TypedLogRow};
use super::reading::LineReading;
use crate::notation::scalar::brief;

/// Maximum number of entries in a typed log.
pub const ENTRIES_MAX: u64 = 200;
/// Highest term in typed logs. A run reaches a term with one timeout for each earlier one.
pub const TERM_MAX: u64 = 200;
/// The keyword that selects plain Raft, as in Figure 2 of the paper.
pub(crate) const FIGURE_2: &str = "figure-2";
const EXAMPLE: &str = "Example: 1 1 2 / 1 / 1 3. `-` is an empty log, `?` an unknown one, t4 a current term, c2 a commit index, \
                       and `down` or `leader` the server's state";

/// The logs of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TypedLogs {
    /// The servers in the order of their IDs. Their logs begin at index 1, and each leader has a term.
    pub(crate) rows: Vec<TypedLogRow>,
    pub(crate) labels: LogTableLabels,
    /// True if the text contains the keyword [`FIGURE_2`].
    pub(crate) is_figure_2: bool,
    pub(crate) ambiguities: Vec<LogNotationAmbiguity>,
}

/// How a lecturer has labelled the rows and the columns. It has no effect on a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[serde(rename = "Labels")]
pub struct LogTableLabels {
    /// The names of the servers.
    #[serde(skip_serializing_if = "ServerNames::is_empty")]
    pub names: ServerNames,
    /// The number of entries before the first column. They have term 1 in all logs.
    pub unwritten: u64,
}

/// A reading that the user may not have meant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LogNotationAmbiguity {
    ReadAsIndices,
    /// The row may be a heading with a number, such as `Question 3`.
    HeadingReadAsIndices(String),
    /// Likewise for `Question 1`, which is read as the log of a server called `Question`.
    HeadingReadAsLog(String),
    ReadAsLog,
    ReadAsIndexAndTerm,
    ReadAsTerms,
    LeaderIsOnlyAName,
}

impl fmt::Display for LogNotationAmbiguity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sentence = match self {
            Self::ReadAsIndices => {
                "The row that counts up is read as the indices. If it is a log, name it like the others."
            }
            Self::HeadingReadAsIndices(row) => &format!(
                "`{}` is read as the index of the first entry. If it is a heading, delete it.",
                brief(row)
            ),
            Self::HeadingReadAsLog(row) => &format!(
                "`{}` is read as the log of a server. If it is a heading, delete it.",
                brief(row)
            ),
            Self::ReadAsLog => {
                "The first row is read as a log. Write `index:` before it if it has the indices, or else add the row `index: 1`."
            }
            Self::ReadAsIndexAndTerm => {
                "Entries such as 2:T3 are read as an index and a term. To be sure, write 2:t3 for that, or 2:\"T3\" for a term and a command."
            }
            Self::ReadAsTerms => {
                "The first number of each row is read as a term. If it is the server's number, write `1:`, `2:` and so on."
            }
            Self::LeaderIsOnlyAName => {
                "`Leader:` is only a name. To make it lead, write `leader` after its log."
            }
        };
        formatter.write_str(sentence)
    }
}

/// Why a text can't be parsed as logs.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TypedLogsError {
    #[error("These are {0} logs, but a cluster has up to {NODES_MAX} servers")]
    TooManyLogs(usize),
    #[error("{server}: {problem}. {EXAMPLE}")]
    Row {
        server: String,
        problem: LogRowParseError,
    },
    #[error("The first row can be the indices or a log. Write `index:` or `S1:` before it")]
    TwoReadings,
    #[error(
        "The first number of each row can be a server or a term. Begin each row with a name, as in `S1: 1 1 2`"
    )]
    NumberedRows,
    #[error("The index begins at {0}. It must begin at 1 to {ENTRIES_MAX}, as in Figure 2")]
    FirstIndex(u64),
    #[error(
        "Write spaces between the terms: 1 1 2. If a log has only one entry, of a high term, add the server's current term: 12 t12"
    )]
    NoSpaces,
    #[error(
        "Both the commas and the spaces can separate these logs. Separate them with /, as in 1 1 1 / 1 1 / 1"
    )]
    TwoSeparators,
    #[error("Two logs have the name `{0}`. Write each log once, with a name of its own, as in `S1: 1 1 2`")]
    SameName(String),
    #[error(
        "Two logs have the name `S{0}`. The labels `Node {0}` and `Follower {0}` mean S{0}, too. Give each log its own number"
    )]
    SameNumber(u64),
    #[error(
        "Log {0} has no name, so it would be S{0}, but the label of another log means S{0}. Name each log, as in `A: 1 1 2`"
    )]
    TakenPosition(u64),
}

impl TypedLogsError {
    /// Creates the error for an invalid row. It names the server by the row's label, or else by
    /// `row_number`.
    fn in_row(row_text: &str, row_number: u64, problem: LogRowParseError) -> Self {
        let server = label::parse_row_name(row_text).unwrap_or_else(|| format!("S{row_number}"));
        Self::Row { server, problem }
    }
}

impl FromStr for TypedLogs {
    type Err = TypedLogsError;

    /// Parses logs such as `1 1 2 / 1 / 1 3` or `index: 4 5 / S1: 3 / S2: 3 3 leader`.
    fn from_str(text: &str) -> Result<Self, TypedLogsError> {
        Self::parse(text, LineReading::Current)
    }
}

impl TypedLogs {
    /// Parses logs. In the former reading, `1:x = 3` is an entry `x` and one of term 3.
    pub(crate) fn parse(text: &str, reading: LineReading) -> Result<Self, TypedLogsError> {
        if reading == LineReading::Former
            && let Ok(logs) = Self::parse_compacted(text)
        {
            return Ok(logs);
        }
        if rows::has_two_kinds_of_separators(text) {
            return Err(TypedLogsError::TwoSeparators);
        }
        Self::parse_compacted(&assignments::compact_assignments(text))
    }

    /// Parses logs in which white space always ends a command.
    fn parse_compacted(text: &str) -> Result<Self, TypedLogsError> {
        let (text, is_figure_2) = rows::remove_keyword(text, FIGURE_2);
        let first_column_ambiguity = numbered::check_first_column_is_terms(&text)?;

        // Split the text into one row for each server, and remove all indices.
        let mut row_texts = rows::split_into_rows(&text);
        let header = indices::remove_index_row(&mut row_texts, rows::is_pasted(&text))?;
        if row_texts.len() as u64 > NODES_MAX {
            return Err(TypedLogsError::TooManyLogs(row_texts.len()));
        }
        let header = indexed::remove_entry_indices(&mut row_texts, header)?;

        // Parse the rows, and reject likely typos.
        let mut rows = parse_rows(&row_texts, header.unwritten_count)?;
        reject_likely_typo_commands(&rows)?;
        if header.unwritten_count == 0 && lacks_spaces_between_terms(&rows) {
            return Err(TypedLogsError::NoSpaces);
        }

        let ambiguities = [
            header
                .ambiguity
                .or_else(|| indices::find_heading_among_logs(&row_texts, &rows)),
            first_column_ambiguity,
            find_leader_name_ambiguity(&rows),
        ];

        // Fill in what the user has left out.
        resolve_default_name_clashes(&mut rows)?;
        check_unique_names(&rows)?;
        sort_and_unname_numbered_rows(&mut rows);
        for row in &mut rows {
            row.entries.splice(..0, unwritten_entries(header.unwritten_count));
        }
        fill_in_leader_terms(&mut rows);
        fill_in_missing_commands(&mut rows);

        let labels = LogTableLabels {
            names: rows.iter().map(|row| row.name.clone()).collect(),
            unwritten: header.unwritten_count,
        };
        Ok(Self {
            rows,
            labels,
            is_figure_2,
            ambiguities: ambiguities.into_iter().flatten().collect(),
        })
    }
}

/// True if a text is rejected because its rows seem to begin with server numbers.
pub fn has_numbered_rows(text: &str) -> bool {
    numbered::check_first_column_is_terms(text).is_err()
}

/// True if each row of a text is a valid log, but two of them have the same name.
pub fn has_clashing_names(text: &str) -> bool {
    matches!(
        text.parse::<TypedLogs>(),
        Err(TypedLogsError::SameName(_) | TypedLogsError::SameNumber(_) | TypedLogsError::TakenPosition(_))
    )
}

/// Parses a single log, which can follow its indices: `1 1 2` or `10 11 12 / 3 3 4`.
///
/// Returns the terms from index 1, or `None` if the text contains anything else.
pub(crate) fn parse_log_terms(text: &str) -> Option<Vec<u64>> {
    let (unwritten_count, log) = match text.split_once('/') {
        Some((index_row, log)) => (indices::count_entries_before(index_row)?, log),
        None => (0, text),
    };

    // The entries can also have their indices next to them: `[1:t1] [2:t3]`.
    let mut row_texts = [log.to_owned()];
    let header = indices::LogTableIndexHeader {
        unwritten_count,
        ambiguity: None,
    };
    let header = indexed::remove_entry_indices(&mut row_texts, header).ok()?;

    let row = TypedLogRow::parse(&row_texts[0], row::LogRowLimits::NONE).ok()?;
    if !row.has_only_entries() {
        return None;
    }
    let entries = unwritten_entries(header.unwritten_count).chain(row.entries);
    Some(entries.map(|entry| entry.term).collect())
}

/// Parses each text as a row. The unwritten entries count towards the maximum length of a log.
fn parse_rows(row_texts: &[String], unwritten_count: u64) -> Result<Vec<TypedLogRow>, TypedLogsError> {
    let limits = row::LogRowLimits {
        max_term: TERM_MAX,
        max_entries: ENTRIES_MAX - unwritten_count,
    };

    let mut rows = Vec::new();
    for (text, row_number) in row_texts.iter().zip(1..) {
        let row = TypedLogRow::parse(text, limits)
            .map_err(|problem| TypedLogsError::in_row(text, row_number, problem))?;
        rows.push(row);
    }
    Ok(rows)
}

/// Creates the entries before the first column. They have term 1, so they fit before any log.
fn unwritten_entries(count: u64) -> impl Iterator<Item = TypedLogEntry> {
    (0..count).map(|_| TypedLogEntry {
        term: 1,
        command: None,
    })
}

/// Returns the name in the row's label, or else e.g. `S2` for the second row.
fn row_name_or_default(row: &TypedLogRow, row_number: u64) -> String {
    row.name.clone().unwrap_or_else(|| format!("S{row_number}"))
}

/// Rejects a word after a term, as in `1 2 lader`, unless every entry has a command. Such a word is
/// more likely a typo than a command.
fn reject_likely_typo_commands(rows: &[TypedLogRow]) -> Result<(), TypedLogsError> {
    let mut entries = rows.iter().flat_map(|row| &row.entries);
    if entries.all(|entry| entry.command.is_some()) {
        return Ok(());
    }

    for (row, row_number) in rows.iter().zip(1..) {
        if let Some(word) = &row.bare_command {
            return Err(TypedLogsError::Row {
                server: row_name_or_default(row, row_number),
                problem: LogRowParseError::LoneCommand(word.clone()),
            });
        }
    }
    Ok(())
}

/// True for `112 / 11 / 1`, where the user probably meant `1 1 2 / 1 1 / 1`.
fn lacks_spaces_between_terms(rows: &[TypedLogRow]) -> bool {
    let has_at_most_one_number = |row: &TypedLogRow| row.entries.len() <= 1 && row.term.is_none();
    let has_several_digits = |row: &TypedLogRow| row.last_term() > 9;
    rows.iter().all(has_at_most_one_number) && rows.iter().any(has_several_digits)
}

/// Returns a warning if a row is named `Leader`, but no row is marked as a leader.
fn find_leader_name_ambiguity(rows: &[TypedLogRow]) -> Option<LogNotationAmbiguity> {
    let has_leader = rows.iter().any(|row| row.is_leader);
    let has_row_named_leader = rows
        .iter()
        .any(|row| row.name.as_deref().is_some_and(label::is_leader));
    (has_row_named_leader && !has_leader).then_some(LogNotationAmbiguity::LeaderIsOnlyAName)
}

/// Handles an unnamed row whose default name is already taken by the label of another row.
///
/// In `Leader Log: 1 2 / Follower 1: 1`, both rows would be S1, so the first is named `Leader`. If
/// the unnamed row is not the only leader, the clash is an error.
fn resolve_default_name_clashes(rows: &mut [TypedLogRow]) -> Result<(), TypedLogsError> {
    let has_one_leader = rows.iter().filter(|row| row.is_leader).count() == 1;
    let taken_names: BTreeSet<String> = rows
        .iter()
        .filter_map(|row| row.name.as_deref())
        .map(str::to_lowercase)
        .collect();

    for (row, row_number) in rows.iter_mut().zip(1..) {
        let has_clash = row.name.is_none() && taken_names.contains(&format!("s{row_number}"));
        if !has_clash {
            continue;
        }

        let can_be_named_leader = row.is_leader && has_one_leader && !taken_names.contains("leader");
        if !can_be_named_leader {
            return Err(TypedLogsError::TakenPosition(row_number));
        }
        row.name = Some("Leader".to_owned());
    }
    Ok(())
}

/// Fails if two rows have the same name, ignoring case.
fn check_unique_names(rows: &[TypedLogRow]) -> Result<(), TypedLogsError> {
    let mut lowercase_names = BTreeSet::new();
    for (row, row_number) in rows.iter().zip(1..) {
        let name = row_name_or_default(row, row_number);
        let is_new = lowercase_names.insert(name.to_lowercase());
        if is_new {
            continue;
        }

        // The user may have typed `Node 2` and not `S2`, so this case has a separate explanation.
        return Err(match parse_number_in_name(&name) {
            Some(number) if name == format!("S{number}") => TypedLogsError::SameNumber(number),
            Some(_) | None => TypedLogsError::SameName(name),
        });
    }
    Ok(())
}

/// If the names of the rows contain the numbers 1 to N, sorts the rows by these numbers. Names such
/// as `S2` and `2` then only repeat the server's ID, and are removed.
fn sort_and_unname_numbered_rows(rows: &mut Vec<TypedLogRow>) {
    let numbers: Vec<Option<u64>> = rows
        .iter()
        .zip(1..)
        .map(|(row, row_number)| parse_number_in_name(&row_name_or_default(row, row_number)))
        .collect();
    let is_numbered_from_one = (1..=rows.len() as u64).all(|id| numbers.contains(&Some(id)));
    if !is_numbered_from_one {
        return;
    }

    let mut numbered_rows: Vec<_> = numbers.into_iter().zip(rows.drain(..)).collect();
    numbered_rows.sort_by_key(|(number, _)| *number);

    let is_usual_name =
        |name: &str| name.starts_with(|first: char| "Ss".contains(first) || first.is_numeric());
    for (_, mut row) in numbered_rows {
        if row.name.as_deref().is_some_and(is_usual_name) {
            row.name = None;
        }
        rows.push(row);
    }
}

/// Infers the current term of each leader for which the user gave none.
fn fill_in_leader_terms(rows: &mut [TypedLogRow]) {
    let newest_entry = rows
        .iter()
        .map(TypedLogRow::last_term_and_index)
        .max()
        .unwrap_or_default();
    let (newest_term, _) = newest_entry;
    let has_one_leader = rows.iter().filter(|row| row.is_leader).count() == 1;

    for leader in rows.iter_mut().filter(|row| row.is_leader && row.term.is_none()) {
        // A sole leader that lacks the newest entry must have just won a later term.
        let is_newly_elected = has_one_leader && leader.last_term_and_index() != newest_entry;
        leader.term = Some(if is_newly_elected {
            newest_term + 1
        } else {
            leader.last_term().max(1)
        });
    }
}

/// Copies commands between logs, because entries with the same index and term store the same
/// command (§5.3). An entry that already has a command keeps it.
fn fill_in_missing_commands(rows: &mut [TypedLogRow]) {
    let mut commands = BTreeMap::new();
    for row in rows.iter() {
        for (position, entry) in row.entries.iter().enumerate() {
            if let Some(command) = &entry.command {
                commands
                    .entry((position, entry.term))
                    .or_insert_with(|| command.clone());
            }
        }
    }

    for row in rows {
        for (position, entry) in row.entries.iter_mut().enumerate() {
            if entry.command.is_none() {
                entry.command = commands.get(&(position, entry.term)).cloned();
            }
        }
    }
}
