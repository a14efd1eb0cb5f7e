//! The name, the symbol and the colour of a server.

use raft_consensus::types::{NodeId, Term};
use raft_simulator::playground::ServerNames;
use ratatui::style::{Modifier, Style};

use crate::describe::server::ServerStatus;
use crate::draw::text::{count_digits, fit, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

/// Every part of the screen has room for a name of this width. A longer name may be truncated.
pub(super) const ORDINARY_NAME_WIDTH: u16 = 8;

/// Returns the names of all servers, each truncated to `max_width`.
pub(super) fn truncate_names(names: &ServerNames, max_width: u16) -> ServerNames {
    names
        .all()
        .map(|(id, _)| Some(truncate_name(names, id, max_width)))
        .collect()
}

/// Truncates a server's name with `…`, e.g. `Frankfu…`. If another name would then look the same,
/// keeps the last character too, e.g. `Frankf…2`.
fn truncate_name(names: &ServerNames, id: NodeId, max_width: u16) -> String {
    let name = names.of(id).to_string();
    let truncated = fit(&name, max_width);
    let is_ambiguous = names
        .all()
        .any(|(other_id, other_name)| other_id != id && fit(other_name, max_width) == truncated);

    if is_ambiguous
        && max_width > 3
        && let Some((last_offset, last_character)) = name.char_indices().next_back()
    {
        let prefix_width = max_width - width(&name[last_offset..]);
        return format!("{}{last_character}", fit(&name, prefix_width));
    }
    truncated.into_owned()
}

/// True if any custom name doesn't show its server's number, which is the key that selects the
/// server. For server 1, `P1` shows the number, but `Bob` and `S0` don't.
pub(super) fn has_name_without_number(names: &ServerNames) -> bool {
    names.custom_names().any(|(id, name)| {
        let from_first_digit = name.trim_start_matches(|character: char| !character.is_ascii_digit());
        from_first_digit != id.number().to_string()
    })
}

/// The widths of a column in which each server has its number and its name, e.g. `2 Bob`.
#[derive(Clone, Copy)]
pub(super) struct NameColumnWidths {
    /// Width of the number and the space after it. 0 if numbers aren't shown.
    pub(super) number: u16,
    pub(super) name: u16,
}

impl NameColumnWidths {
    /// Makes room for the widest name, up to `max_name_width`, and for the servers' numbers if the
    /// names don't show them.
    pub(super) fn measure(input: &FrameInput<'_>, max_name_width: u16) -> Self {
        let names = input.story.names();
        let ids = || input.cluster.nodes.iter().map(|node| node.id);
        let name_widths = ids().map(|id| width(&names.of(id).to_string()));
        let name_width = name_widths.max().unwrap_or(0).min(max_name_width);

        let highest_number = ids().map(NodeId::number).max().unwrap_or(0);
        let number_width = if has_name_without_number(names) {
            count_digits(highest_number) + 1
        } else {
            0
        };

        Self {
            number: number_width,
            name: name_width,
        }
    }

    pub(super) const fn width(self) -> u16 {
        self.number + self.name
    }

    /// Narrows the column to `max_width`. Drops the numbers before it truncates the names.
    pub(super) fn shrink_to(self, max_width: u16) -> Self {
        Self {
            number: if self.width() <= max_width { self.number } else { 0 },
            name: self.name.min(max_width),
        }
    }

    /// Returns a server's number, right-aligned and followed by a space. Returns an empty string if
    /// numbers aren't shown.
    pub(super) fn format_number(self, id: NodeId) -> String {
        if self.number == 0 {
            return String::new();
        }

        let digit_count = usize::from(self.number - 1);
        format!("{:>digit_count$} ", id.number())
    }

    /// Returns a server's name, truncated to the column's width.
    pub(super) fn format_name(self, id: NodeId, names: &ServerNames) -> String {
        truncate_name(names, id, self.name)
    }
}

/// Returns the symbol for a server's role, or for a condition such as being down.
pub(super) const fn status_symbol(status: ServerStatus) -> char {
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

/// Returns the style for the symbol and the name of a server's role or condition.
pub(super) fn status_style(status: ServerStatus, term: Term, theme: &Theme) -> Style {
    match status {
        ServerStatus::Down => theme.bad,
        ServerStatus::Frozen | ServerStatus::Unreachable => theme.warn,
        _ if status.is_leader_or_candidate() => theme.term(term).add_modifier(Modifier::BOLD),
        _ => theme.term(term),
    }
}
