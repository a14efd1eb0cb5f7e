//! A state from typed logs, and as typed logs.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use raft_consensus::types::NodeId;

use super::log::Entry;
use super::repair;
use super::state::{KnownServerDetail, Server, State};
use crate::language::typed_logs::{FIGURE_2, TypedLogEntry, TypedLogRow, TypedLogs};

impl FromStr for State {
    type Err = String;

    /// Reads logs such as `1 1 2 / - / 1 3 t4 c1`. Missing terms are chosen so that the state is possible.
    fn from_str(text: &str) -> Result<Self, String> {
        let logs = text.parse::<TypedLogs>().map_err(|error| error.to_string())?;
        let is_open: Vec<bool> = logs.rows.iter().map(|row| row.term.is_none()).collect();
        let mut state = Self {
            servers: logs.rows.iter().zip(1..).map(server_of).collect(),
            stays_down: false,
            labels: logs.labels,
            is_figure_2: logs.is_figure_2,
            ambiguities: logs.ambiguities,
        };
        if !state.has_unknown_log() {
            return Ok(repair::with_fitting_terms(&state, &is_open));
        }

        for (server, is_open) in state.servers.iter_mut().zip(is_open) {
            if is_open && server.given == KnownServerDetail::All {
                server.given = KnownServerDetail::Log;
            }
        }
        Ok(state)
    }
}

fn server_of((row, id): (&TypedLogRow, u64)) -> Server {
    let command = |(entry, index): (&TypedLogEntry, u64)| {
        let place = Entry {
            term: entry.term,
            index,
        };
        Some((place, entry.command.clone()?))
    };

    let server = Server::new(
        NodeId::new(id),
        row.entries.iter().map(|entry| entry.term).collect(),
    );
    Server {
        term: row.term.unwrap_or(server.term),
        commit: row.commit.unwrap_or(0),
        leads: row.leads,
        is_down: row.is_down,
        commands: Arc::new(row.entries.iter().zip(1..).filter_map(command).collect()),
        given: if row.is_unknown {
            KnownServerDetail::Nothing
        } else {
            KnownServerDetail::All
        },
        ..server
    }
}

impl fmt::Display for State {
    /// Writes the text that `from_str` reads. With `{:#}`, it also has names and commands.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unwritten = self.unwritten();
        if self.is_figure_2 {
            write!(formatter, "{FIGURE_2} / ")?;
        }
        if unwritten > 0 {
            write!(formatter, "index: {} / ", unwritten + 1)?;
        }

        let has_names = formatter.alternate() && !self.labels.names.is_empty();
        for (place, server) in self.servers.iter().enumerate() {
            formatter.write_str(if place == 0 { "" } else { " / " })?;
            if has_names {
                write!(formatter, "{}: ", self.named(&server.id.to_string()))?;
            }
            formatter.write_str(&row_of(server, unwritten, formatter.alternate()))?;
        }
        Ok(())
    }
}

fn row_of(server: &Server, unwritten: u64, has_commands: bool) -> String {
    if server.given == KnownServerDetail::Nothing {
        return "?".to_owned();
    }

    let entry = |(term, index): (u64, u64)| {
        let command = server
            .commands
            .get(&Entry { term, index })
            .filter(|_| has_commands);
        match command.and_then(|command| as_typed(command)) {
            Some(command) => format!("({term},{command})"),
            None => term.to_string(),
        }
    };
    let written = server
        .log
        .terms()
        .zip(1..)
        .filter(|(_, index)| *index > unwritten);
    let mut words: Vec<String> = written.map(entry).collect();
    if words.is_empty() {
        words.push("-".to_owned());
    }

    words.extend((server.given == KnownServerDetail::All).then(|| format!("t{}", server.term)));
    words.extend((server.commit > 0).then(|| format!("c{}", server.commit)));
    match (server.is_down, server.leads) {
        (true, _) => words.push("down".to_owned()),
        (false, true) => words.push("leader".to_owned()),
        (false, false) => {}
    }
    words.join(" ")
}

/// Returns a command as the reader gives it back. That is impossible for some commands from a run, such as
/// one with a `/`.
fn as_typed(command: &str) -> Option<String> {
    [command.to_owned(), format!("\"{command}\"")]
        .into_iter()
        .find(|typed| {
            let logs = format!("(1,{typed}) t1 / -").parse::<TypedLogs>();
            logs.is_ok_and(|logs| {
                let commands = logs.rows.iter().flat_map(|row| &row.entries);
                commands.map(|entry| entry.command.as_deref()).eq([Some(command)])
            })
        })
}
