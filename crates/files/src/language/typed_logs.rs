//! Logs as people write them on a board: `1 1 2 / 1 / 1 3`, or a table from a slide.
//!
//! This is the only reader of such logs. It finds the [`rows`] of a text, takes away a row of
//! [`indices`] and those of [`indexed`] entries, and reads each other [`row`] as a server. It decides by the
//! shape of the text. If a text has two readings, it says which one it took.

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

use raft_simulator::__private::ServerNames;
use raft_simulator::playground::NODES_MAX;
use serde::{Deserialize, Serialize};

pub(crate) use self::names::{number_in, shown_names};
pub(crate) use self::row::{LogRowParseError, TypedLogEntry, TypedLogRow};

/// Maximum number of entries in a typed log.
pub const ENTRIES_MAX: u64 = 200;
/// Highest term in typed logs. A run reaches a term with one timeout for each earlier one.
pub const TERM_MAX: u64 = 200;
/// The word that asks for plain Figure 2.
pub(crate) const FIGURE_2: &str = "figure-2";
const EXAMPLE: &str = "Example: 1 1 2 / 1 / 1 3. `-` is an empty log, `?` an unknown one, t4 a current term, c2 a commit index, \
                       and `down` or `leader` the server's state";

/// The logs of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TypedLogs {
    /// The servers in the order of their IDs. Their logs begin at index 1, and each leader has a term.
    pub(crate) rows: Vec<TypedLogRow>,
    pub(crate) labels: LogTableLabels,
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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogNotationAmbiguity {
    ReadAsIndices,
    ReadAsLog,
    ReadAsIndexAndTerm,
    ReadAsTerms,
    LeaderIsOnlyAName,
}

impl fmt::Display for LogNotationAmbiguity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::ReadAsIndices => {
                "The row that counts up is read as the indices. If it is a log, name it like the others."
            }
            Self::ReadAsLog => {
                "The first row is read as a log. Write `index:` before it if it has the indices, or else add the row `index: 1`."
            }
            Self::ReadAsIndexAndTerm => {
                "Entries such as 2:T3 are read as an index and a term. To be sure, write 2:t3 for that, or 2:\"T3\" for a term and a command."
            }
            Self::ReadAsTerms => {
                "The first number of each row is read as a term. If it is the server's number, write `1:`, `2:` and so on."
            }
            Self::LeaderIsOnlyAName => "`Leader:` is only a name. To make it lead, write `leader` after its log.",
        })
    }
}

/// Why a text describes no logs.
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
    fn in_row(text: &str, id: u64, problem: LogRowParseError) -> Self {
        let server = label::name_in(text).unwrap_or_else(|| format!("S{id}"));
        Self::Row { server, problem }
    }
}

impl FromStr for TypedLogs {
    type Err = TypedLogsError;

    fn from_str(text: &str) -> Result<Self, TypedLogsError> {
        let (text, is_figure_2) = rows::without_word(text, FIGURE_2);
        let first_column = numbered::check(&text)?;
        let mut texts = rows::of(&text);
        let header = indices::take(&mut texts, rows::is_pasted(&text))?;
        if texts.len() as u64 > NODES_MAX {
            return Err(TypedLogsError::TooManyLogs(texts.len()));
        }
        let header = indexed::take(&mut texts, header)?;

        let limits = row::LogRowLimits {
            term: TERM_MAX,
            entries: ENTRIES_MAX - header.unwritten,
        };
        let read = |(text, id): (&String, u64)| {
            TypedLogRow::read(text, limits).map_err(|problem| TypedLogsError::in_row(text, id, problem))
        };
        let mut rows = texts.iter().zip(1..).map(read).collect::<Result<Vec<_>, _>>()?;
        check_commands(&rows)?;
        if header.unwritten == 0 && lacks_spaces(&rows) {
            return Err(TypedLogsError::NoSpaces);
        }

        let is_named_leader =
            |row: &TypedLogRow| row.name.as_ref().is_some_and(|name| label::is_leader(name));
        let has_no_leader = !rows.iter().any(|row| row.leads);
        let only_a_name = (has_no_leader && rows.iter().any(is_named_leader))
            .then_some(LogNotationAmbiguity::LeaderIsOnlyAName);

        name_unnamed_rows(&mut rows)?;
        let names = settle_names(&mut rows)?;
        for row in &mut rows {
            row.entries.splice(..0, unwritten_entries(header.unwritten));
        }
        settle_leaders(&mut rows);
        share_commands(&mut rows);

        Ok(Self {
            rows,
            labels: LogTableLabels {
                names,
                unwritten: header.unwritten,
            },
            is_figure_2,
            ambiguities: [header.ambiguity, first_column, only_a_name]
                .into_iter()
                .flatten()
                .collect(),
        })
    }
}

/// True if a text is refused because its rows seem to begin with the numbers of their servers.
pub fn has_numbered_rows(text: &str) -> bool {
    numbered::check(text).is_err()
}

/// True if each row of a text is a valid log, but two of them have the same name.
pub fn has_clashing_names(text: &str) -> bool {
    matches!(
        text.parse::<TypedLogs>(),
        Err(TypedLogsError::SameName(_) | TypedLogsError::SameNumber(_) | TypedLogsError::TakenPosition(_))
    )
}

/// Reads the terms of a single log, which can follow its indices: `10 11 12 / 3 3 4`. Returns `None` if the
/// text says anything else.
pub(crate) fn terms_of_log(text: &str) -> Option<Vec<u64>> {
    let (unwritten, text) = match text.split_once('/') {
        Some((header, log)) => (indices::unwritten_before(header)?, log),
        None => (0, text),
    };
    let mut texts = [text.to_owned()];
    let header = indices::LogTableIndexHeader {
        unwritten,
        ambiguity: None,
    };
    let unwritten = indexed::take(&mut texts, header).ok()?.unwritten;

    let row = TypedLogRow::read(&texts[0], row::LogRowLimits::NONE)
        .ok()
        .filter(TypedLogRow::is_only_a_log)?;
    let entries = unwritten_entries(unwritten).chain(row.entries);
    Some(entries.map(|entry| entry.term).collect())
}

/// Returns the entries before the first column. With the lowest term, they fit before any log.
fn unwritten_entries(count: u64) -> impl Iterator<Item = TypedLogEntry> {
    (0..count).map(|_| TypedLogEntry {
        term: 1,
        command: None,
    })
}

/// Refuses a word after a term, unless all entries have one. It is more likely a typo than a command.
fn check_commands(rows: &[TypedLogRow]) -> Result<(), TypedLogsError> {
    let mut entries = rows.iter().flat_map(|row| &row.entries);
    if entries.all(|entry| entry.command.is_some()) {
        return Ok(());
    }

    for (row, id) in rows.iter().zip(1..) {
        if let Some(word) = &row.bare_command {
            return Err(TypedLogsError::Row {
                server: row.name.clone().unwrap_or_else(|| format!("S{id}")),
                problem: LogRowParseError::LoneCommand(word.clone()),
            });
        }
    }
    Ok(())
}

/// True for `112 / 11 / 1`.
fn lacks_spaces(rows: &[TypedLogRow]) -> bool {
    let is_one_number = |row: &TypedLogRow| row.entries.len() <= 1 && row.term.is_none();
    rows.iter().all(is_one_number) && rows.iter().any(|row| row.last().0 > 9)
}

/// Handles a row without a name whose position is the number in another row's label.
///
/// In `Leader Log: 1 2 / Follower 1: 1`, both rows would be S1. The first one is then called `Leader`.
fn name_unnamed_rows(rows: &mut [TypedLogRow]) -> Result<(), TypedLogsError> {
    let has_one_leader = rows.iter().filter(|row| row.leads).count() == 1;
    let taken: BTreeSet<String> = rows
        .iter()
        .filter_map(|row| row.name.as_deref())
        .map(str::to_lowercase)
        .collect();

    for (row, position) in rows.iter_mut().zip(1..) {
        if row.name.is_some() || !taken.contains(&format!("s{position}")) {
            continue;
        }
        if !row.leads || !has_one_leader || taken.contains("leader") {
            return Err(TypedLogsError::TakenPosition(position));
        }
        row.name = Some("Leader".to_owned());
    }
    Ok(())
}

/// Sorts servers that are numbered from 1, and returns the names that differ from the usual ones.
fn settle_names(rows: &mut Vec<TypedLogRow>) -> Result<ServerNames, TypedLogsError> {
    let name_of = |(row, id): (&TypedLogRow, u64)| row.name.clone().unwrap_or_else(|| format!("S{id}"));
    let all: Vec<String> = rows.iter().zip(1..).map(name_of).collect();
    let mut seen = BTreeSet::new();
    for name in &all {
        if !seen.insert(name.to_lowercase()) {
            return Err(match number_in(name) {
                Some(number) if *name == format!("S{number}") => TypedLogsError::SameNumber(number),
                Some(_) | None => TypedLogsError::SameName(name.clone()),
            });
        }
    }

    let numbers: Vec<Option<u64>> = all.iter().map(|name| number_in(name)).collect();
    let is_numbered = (1..=rows.len() as u64).all(|id| numbers.contains(&Some(id)));
    if is_numbered {
        let mut numbered: Vec<_> = numbers.into_iter().zip(rows.drain(..)).collect();
        numbered.sort_by_key(|(number, _)| *number);
        rows.extend(numbered.into_iter().map(|(_, row)| row));

        let is_usual =
            |name: &mut String| name.starts_with(|first: char| "Ss".contains(first) || first.is_numeric());
        for row in rows.iter_mut() {
            row.name.take_if(is_usual);
        }
    }
    Ok(rows.iter().map(|row| row.name.clone()).collect())
}

/// Gives each leader a term.
fn settle_leaders(rows: &mut [TypedLogRow]) {
    let newest = rows.iter().map(TypedLogRow::last).max().unwrap_or_default();
    let has_one_leader = rows.iter().filter(|row| row.leads).count() == 1;

    for leader in rows.iter_mut().filter(|row| row.leads && row.term.is_none()) {
        // A leader that lacks the newest entry has just won a later term.
        let is_new = has_one_leader && leader.last() != newest;
        leader.term = Some(if is_new {
            newest.0 + 1
        } else {
            leader.last().0.max(1)
        });
    }
}

/// Gives an entry without a command the one that another log has at the same index and term (§5.3).
fn share_commands(rows: &mut [TypedLogRow]) {
    let mut known = BTreeMap::new();
    for (place, entry) in rows.iter().flat_map(|row| row.entries.iter().enumerate()) {
        if let Some(command) = &entry.command {
            known
                .entry((place, entry.term))
                .or_insert_with(|| command.clone());
        }
    }

    for (place, entry) in rows.iter_mut().flat_map(|row| row.entries.iter_mut().enumerate()) {
        if entry.command.is_none() {
            entry.command = known.get(&(place, entry.term)).cloned();
        }
    }
}
