//! The names of rows, and the names that their servers get in a run.

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;

use super::LogTableLabels;
use super::label::is_attribute;
use super::pieces::is_number;
use crate::language::{LEADER, number_of_node};

impl LogTableLabels {
    /// True if a name also means a server without own names, as `S1`, `1` and `leader` do.
    pub(crate) fn hide_usual_names(&self) -> bool {
        let mut own = self.names.custom_names();
        own.any(|(_, name)| name == LEADER || number_of_node(name).is_some())
    }

    /// Returns the names for the sentences and the pictures of a run.
    pub fn shown_names(&self) -> ServerNames {
        shown_names(&self.names)
    }
}

/// Returns typed names as a run shows them.
///
/// A number would read as an index or a term, so `7` becomes `S7`. `a` would read as a word, so it becomes
/// `(a)`, as in Figure 7 of the paper. A row named `Leader` may not lead for long, so it gets its usual name.
pub(crate) fn shown_names(typed: &ServerNames) -> ServerNames {
    let shown = |(id, name): (NodeId, &str)| match name {
        _ if is_number(name) => format!("S{name}"),
        _ if matches!(name.as_bytes(), [b'a'..=b'z']) => format!("({name})"),
        _ if is_attribute(name) && name.len() > 2 => id.to_string(),
        _ => name.to_owned(),
    };

    // If two names have become equal, all stay as they were typed.
    let names: Vec<String> = typed.all().map(shown).collect();
    ServerNames::try_from(names).unwrap_or_else(|_| typed.clone())
}

/// Returns the 2 of `S2`, `node2` and `2`.
pub(crate) fn number_in(name: &str) -> Option<u64> {
    name.trim_start_matches(char::is_alphabetic).parse().ok()
}
