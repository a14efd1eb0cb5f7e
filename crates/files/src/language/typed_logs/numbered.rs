//! Notices pasted rows that begin with the numbers of their servers. Those look like terms.
//!
//! The logs of a cluster nearly always begin with the same term, and the numbers of its servers never do.

use std::collections::BTreeSet;

use raft_simulator::playground::NODES_MAX;

use super::label::{self, ServerAttributeToken, is_attribute};
use super::{LogNotationAmbiguity, TypedLogsError, rows};

/// The numbers in a line that has no name.
struct UnnamedLogRowNumbers {
    /// At least one.
    all: Vec<u64>,
    /// True for a row of indices, and for one that begins with `leader`. Neither needs a server's number.
    may_be_header: bool,
    /// True if bars or tabs separate its words, as in a table.
    has_cells: bool,
}

/// Refuses a first column that probably has the servers, and doubts one that may have them.
pub(super) fn check(text: &str) -> Result<Option<LogNotationAmbiguity>, TypedLogsError> {
    // Within several lines, `;` can be the separator of a spreadsheet.
    let separators: &[char] = if rows::is_pasted(text) { &[] } else { &['/', ';'] };
    let lines = rows::lines(text).flat_map(|line| line.split(separators));
    let lines: Vec<UnnamedLogRowNumbers> = lines.filter_map(UnnamedLogRowNumbers::of).collect();

    let rows = match &lines[..] {
        [first, rest @ ..] if first.may_be_header && rest.len() > 1 && !counts_servers(&lines) => rest,
        all => all,
    };
    let has_logs = rows.iter().any(|row| row.all.len() > 1);
    if !has_logs || !(2..=NODES_MAX).contains(&(rows.len() as u64)) || first_column(rows).len() < rows.len() {
        return Ok(None);
    }

    // Two logs that can't occur together are a common exercise, so they need more evidence.
    let is_table = rows.iter().all(|row| row.has_cells);
    let has_falling_term = rows.iter().any(|row| !row.all.is_sorted());
    let are_servers = match (counts_servers(rows), rows.len()) {
        (true, 2) => is_table || has_falling_term,
        (true, _) => is_table || has_falling_term || breaks_log_matching(rows),
        (false, 2) => is_table && has_falling_term,
        (false, _) => has_falling_term,
    };

    // One line is our own notation, in which people also ask about logs that can't occur.
    if !rows::is_pasted(text) && !is_table {
        let is_doubtful = counts_servers(rows) && rows.len() > 2 && has_falling_term;
        return Ok(is_doubtful.then_some(LogNotationAmbiguity::ReadAsTerms));
    }
    if are_servers {
        return Err(TypedLogsError::NumberedRows);
    }
    Ok(counts_servers(rows).then_some(LogNotationAmbiguity::ReadAsTerms))
}

fn first_column(rows: &[UnnamedLogRowNumbers]) -> BTreeSet<u64> {
    rows.iter().map(|row| row.all[0]).collect()
}

/// True if the rows begin with 1, 2, 3 and so on, in any order.
fn counts_servers(rows: &[UnnamedLogRowNumbers]) -> bool {
    first_column(rows).into_iter().eq(1..=rows.len() as u64)
}

/// Logs that begin differently never have the same term at the same index (§5.3).
fn breaks_log_matching(rows: &[UnnamedLogRowNumbers]) -> bool {
    let entries = || rows.iter().flat_map(|row| row.all.iter().enumerate());
    entries().collect::<BTreeSet<_>>().len() < entries().count()
}

impl UnnamedLogRowNumbers {
    fn of(line: &str) -> Option<Self> {
        if label::name_in(line).is_some() {
            return None;
        }

        let is_gap = |sign: char| sign.is_whitespace() || "|,;()[]{}.*".contains(sign);
        let words: Vec<&str> = line.split(is_gap).filter(|word| !word.is_empty()).collect();
        let first = words.iter().position(|word| !is_attribute(word))?;

        // An entry can have a command, as in `1:add`. A word such as `commit` ends the log.
        let log = words[first + 1..]
            .iter()
            .take_while(|word| !is_attribute(word) || is_role(word));
        let mut all: Vec<u64> = vec![words[first].parse().ok()?];
        all.extend(log.filter_map(|word| word.split(':').next()?.parse::<u64>().ok()));

        let counts_up = all.windows(2).all(|pair| pair[0].checked_add(1) == Some(pair[1]));
        Some(Self {
            all,
            may_be_header: counts_up || label::is_leader(words[0]),
            has_cells: line.contains(['|', '\t']),
        })
    }
}

fn is_role(word: &str) -> bool {
    matches!(
        ServerAttributeToken::of(word),
        Some(ServerAttributeToken::Leader | ServerAttributeToken::Follower | ServerAttributeToken::Down)
    )
}
