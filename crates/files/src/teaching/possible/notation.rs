//! Parses a state from typed logs, and formats it in the same notation.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use raft_consensus::types::NodeId;

use super::log::Entry;
use super::repair;
use super::state::{KnownServerDetail, Server, State};
use crate::language::LineReading;
use crate::language::typed_logs::{FIGURE_2, TypedLogRow, TypedLogs};

impl FromStr for State {
    type Err = String;

    /// Parses logs such as `1 1 2 / - / 1 3 t4 c1`. Missing current terms are chosen so that the
    /// state is possible.
    fn from_str(text: &str) -> Result<Self, String> {
        Self::parse(text, LineReading::Current)
    }
}

impl State {
    /// Like `from_str`, in either reading.
    pub(crate) fn parse(text: &str, reading: LineReading) -> Result<Self, String> {
        let logs = TypedLogs::parse(text, reading).map_err(|error| error.to_string())?;
        Ok(Self::from_typed_logs(logs))
    }

    pub(super) fn from_typed_logs(logs: TypedLogs) -> Self {
        let is_term_open: Vec<bool> = logs.rows.iter().map(|row| row.term.is_none()).collect();
        let servers = logs
            .rows
            .iter()
            .zip(1..)
            .map(|(row, number)| row_to_server(row, NodeId::new(number)))
            .collect();

        let mut state = Self {
            servers,
            stays_down: false,
            labels: logs.labels,
            is_figure_2: logs.is_figure_2,
            ambiguities: logs.ambiguities,
            saves_implied_votes: false,
        };
        if !state.has_unknown_log() {
            return repair::choose_unspecified_terms(&state, &is_term_open);
        }

        // The terms depend on the unknown logs, so only mark them as missing for now.
        for (server, is_open) in state.servers.iter_mut().zip(is_term_open) {
            if is_open && server.given == KnownServerDetail::All {
                server.given = KnownServerDetail::Log;
            }
        }
        state
    }
}

/// Converts a parsed row. If it has no current term, the server gets the term of its last entry.
fn row_to_server(row: &TypedLogRow, id: NodeId) -> Server {
    let mut commands = BTreeMap::new();
    for (entry, index) in row.entries.iter().zip(1..) {
        if let Some(command) = &entry.command {
            commands.insert(
                Entry {
                    term: entry.term,
                    index,
                },
                command.clone(),
            );
        }
    }

    let log = row.entries.iter().map(|entry| entry.term).collect();
    let follower = Server::new(id, log);
    Server {
        term: row.term.unwrap_or(follower.term),
        commit: row.commit.unwrap_or(0),
        leads: row.is_leader,
        is_down: row.is_down,
        commands: Arc::new(commands),
        given: if row.is_unknown {
            KnownServerDetail::Nothing
        } else {
            KnownServerDetail::All
        },
        ..follower
    }
}

impl fmt::Display for State {
    /// Writes the text that `from_str` parses, e.g. `1 1 t1 / - t1 / 1 t2 c1`. With `{:#}`, the
    /// text also has the servers' names and the commands.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let omitted_entries = self.omitted_entry_count();
        if self.is_figure_2 {
            write!(formatter, "{FIGURE_2} / ")?;
        }
        if omitted_entries > 0 {
            write!(formatter, "index: {} / ", omitted_entries + 1)?;
        }

        let shows_commands = formatter.alternate();
        let shows_names = formatter.alternate() && !self.labels.names.is_empty();
        for (position, server) in self.servers.iter().enumerate() {
            if position > 0 {
                formatter.write_str(" / ")?;
            }
            if shows_names {
                write!(formatter, "{}: ", self.named(&server.id.to_string()))?;
            }
            formatter.write_str(&format_server_row(server, omitted_entries, shows_commands))?;
        }
        Ok(())
    }
}

/// Returns e.g. `1 (2,x=1) t2 c1 leader`. The first `omitted_entries` entries are left out.
fn format_server_row(server: &Server, omitted_entries: u64, shows_commands: bool) -> String {
    if server.given == KnownServerDetail::Nothing {
        return "?".to_owned();
    }

    let mut words = Vec::new();
    let entries = server.log.terms().zip(1..);
    for (term, index) in entries.filter(|(_, index)| *index > omitted_entries) {
        if shows_commands
            && let Some(command) = server.commands.get(&Entry { term, index })
            && let Some(typed_command) = quote_command_if_needed(command)
        {
            words.push(format!("({term},{typed_command})"));
        } else {
            words.push(term.to_string());
        }
    }
    if words.is_empty() {
        words.push("-".to_owned());
    }

    if server.given == KnownServerDetail::All {
        words.push(format!("t{}", server.term));
    }
    if server.commit > 0 {
        words.push(format!("c{}", server.commit));
    }
    if server.is_down {
        words.push("down".to_owned());
    } else if server.leads {
        words.push("leader".to_owned());
    }
    words.join(" ")
}

/// Returns `command`, plain or in quotes, so that the parser of typed logs reads it back unchanged.
/// Returns `None` if neither form works, e.g. for a command from a run that contains `/`.
fn quote_command_if_needed(command: &str) -> Option<String> {
    let parses_back = |spelling: &str| {
        let Ok(logs) = format!("(1,{spelling}) t1 / -").parse::<TypedLogs>() else {
            return false;
        };
        let entries = logs.rows.iter().flat_map(|row| &row.entries);
        entries.map(|entry| entry.command.as_deref()).eq([Some(command)])
    };

    let spellings = [command.to_owned(), format!("\"{command}\"")];
    spellings.into_iter().find(|spelling| parses_back(spelling))
}
