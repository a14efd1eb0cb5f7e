//! Converts the names of rows into the names that their servers have in a run.

use raft_consensus::types::NodeId;
use raft_simulator::playground::ServerNames;

use super::LogTableLabels;
use super::label::is_attribute;
use super::pieces::is_number;
use crate::language::{LEADER, parse_node_id};

impl LogTableLabels {
    /// True if a custom name, such as `S1`, `1` or `leader`, is also a usual way to name a server.
    pub(crate) fn shadows_usual_names(&self) -> bool {
        let mut custom_names = self.names.custom_names();
        custom_names.any(|(_, name)| name == LEADER || parse_node_id(name).is_some())
    }

    /// Returns the server names to display in the texts and pictures of a run.
    pub fn display_names(&self) -> ServerNames {
        to_display_names(&self.names)
    }
}

/// Converts the names that a user typed into names that are unambiguous in the texts of a run.
pub(crate) fn to_display_names(typed_names: &ServerNames) -> ServerNames {
    let display_names: Vec<String> = typed_names
        .all()
        .map(|(id, name)| to_display_name(id, name))
        .collect();

    // If two names have become equal, all names stay as they were typed.
    ServerNames::try_from(display_names).unwrap_or_else(|_| typed_names.clone())
}

/// Returns e.g. `S7` for the typed name `7`, and `(a)` for `a`.
fn to_display_name(id: NodeId, typed_name: &str) -> String {
    if is_number(typed_name) {
        // A number would read as an index or a term.
        format!("S{typed_name}")
    } else if matches!(typed_name.as_bytes(), [b'a'..=b'z']) {
        // A letter would read as a word. Figure 7 of the paper also puts its letters in brackets.
        format!("({typed_name})")
    } else if is_attribute(typed_name) && typed_name.len() > 2 {
        // A server named `Leader` may not lead for long, so it gets its usual name. Short names
        // such as `C1` stay.
        id.to_string()
    } else {
        typed_name.to_owned()
    }
}

/// Parses the number in a server name: 2 for `S2`, `node2` and `2`.
pub(crate) fn parse_number_in_name(name: &str) -> Option<u64> {
    name.trim_start_matches(char::is_alphabetic).parse().ok()
}
