//! The name, the symbol and the colour of a server.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::__private::ServerNames;
use ratatui::style::{Modifier, Style};

use crate::describe::server::ServerStatus;
use crate::draw::text::{digits, fit, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// Width of a name for which every place makes room. A longer one can be cut.
pub(super) const ORDINARY_NAME: u16 = 8;

/// Returns names of up to this width.
pub(super) fn cut(names: &ServerNames, columns: u16) -> ServerNames {
    names
        .all()
        .map(|(id, _)| Some(cut_name(names, id, columns)))
        .collect()
}

/// Cuts a name with `…`. If another name begins in the same way, its last character stays: `Frankf…2`.
fn cut_name(names: &ServerNames, id: NodeId, columns: u16) -> String {
    let name = names.of(id).to_string();
    let cut = fit(&name, columns);
    let has_twin = names
        .all()
        .any(|(other, own)| other != id && fit(own, columns) == cut);

    match name.char_indices().next_back() {
        Some((at, last)) if has_twin && columns > 3 => {
            let room = columns - width(&name[at..]);
            format!("{}{last}", fit(&name, room))
        }
        _ => cut.into_owned(),
    }
}

/// True if the names do not show the numbers by which keys pick their servers. `P1` does, but `Bob` and
/// `S0` do not.
pub(super) fn hide_numbers(names: &ServerNames) -> bool {
    names.custom_names().any(|(id, name)| {
        name.trim_start_matches(|sign: char| !sign.is_ascii_digit()) != id.number().to_string()
    })
}

/// The widths of a column in which each server has its number and its name: `2 Bob`.
#[derive(Clone, Copy)]
pub(super) struct NameColumnWidths {
    /// The number and the space after it. 0 without numbers.
    pub(super) number: u16,
    pub(super) name: u16,
}

impl NameColumnWidths {
    /// Makes room for names of up to `most` cells, and for the numbers if the names hide them.
    pub(super) fn of(input: &PaneInput<'_>, most: u16) -> Self {
        let names = input.story.names();
        let ids = || input.snapshot.nodes.iter().map(|node| node.id);
        let widest = ids().map(|id| width(&names.of(id).to_string())).max();
        let highest = ids().map(NodeId::number).max().unwrap_or(0);
        Self {
            number: if hide_numbers(names) {
                digits(highest) + 1
            } else {
                0
            },
            name: widest.unwrap_or(0).min(most),
        }
    }

    pub(super) const fn width(self) -> u16 {
        self.number + self.name
    }

    /// Makes the column as narrow as `room`. The numbers give way before a name is cut.
    pub(super) fn within(self, room: u16) -> Self {
        Self {
            number: if self.width() <= room { self.number } else { 0 },
            name: self.name.min(room),
        }
    }

    /// Returns the number of a server with its space. It is empty without numbers.
    pub(super) fn number_of(self, id: NodeId) -> String {
        match usize::from(self.number).checked_sub(1) {
            Some(columns) => format!("{:>columns$} ", id.number()),
            None => String::new(),
        }
    }

    /// Returns the name of a server, cut to the column.
    pub(super) fn name_of(self, id: NodeId, names: &ServerNames) -> String {
        cut_name(names, id, self.name)
    }
}

/// Returns the symbol of a role or a condition.
pub(super) const fn symbol(status: ServerStatus) -> char {
    match status {
        ServerStatus::Leader | ServerStatus::StaleLeader => glyph::LEADER,
        ServerStatus::Candidate => glyph::CANDIDATE,
        ServerStatus::PreCandidate => glyph::PRE_CANDIDATE,
        ServerStatus::Follower => glyph::FOLLOWER,
        ServerStatus::Learner | ServerStatus::Outsider => glyph::LEARNER,
        ServerStatus::Down => glyph::DOWN,
        ServerStatus::Frozen => glyph::FROZEN,
        ServerStatus::Unreachable | ServerStatus::Unknown => glyph::UNKNOWN,
    }
}

/// Returns the style of the symbol and the word of a role.
pub(super) fn style(status: ServerStatus, term: Term, theme: &Theme) -> Style {
    match status {
        ServerStatus::Down => theme.bad,
        ServerStatus::Frozen | ServerStatus::Unreachable => theme.warn,
        _ if status.is_active() => theme.term(term).add_modifier(Modifier::BOLD),
        _ => theme.term(term),
    }
}
