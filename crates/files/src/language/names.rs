//! Resolves the custom names that a lecturer can give to servers.
//!
//! A custom name has three forms: as typed (`0`, `Alice`), as displayed (`S0`, `Alice`) and
//! shortened (`S0`, `Al`). The parser resolves a name only where it expects a server, so keys and
//! values are never rewritten.

#[cfg(test)]
mod tests;

use raft_consensus::types::NodeId;
use raft_simulator::playground::ServerNames;

use super::arguments::{LEADER, parse_node_id};
use super::reading::LineReading;
use crate::language::typed_logs::to_display_names;

/// Keywords of the command language. A keyword refers to a server only if the server's name matches
/// it in case too, so a server named `To` does not capture `to`.
const KEYWORDS: [&str; 8] = [LEADER, "all", "at", "by", "force", "of", "to", "via"];

/// Maps custom names to servers.
///
/// Suppose that the servers are named `0` to `4`. The second server is shown as `S1`, so `S1` means
/// it, and `1` counts from the first server. In the [former](LineReading::Former) reading, it is
/// the reverse.
#[derive(Clone, Copy, Debug)]
pub struct ServerNameResolver<'a> {
    names: &'a ServerNames,
    pub(super) reading: LineReading,
}

impl<'a> ServerNameResolver<'a> {
    /// Creates a resolver for servers without custom names.
    pub fn without_custom_names() -> Self {
        Self::new(ServerNames::usual())
    }

    /// Creates a resolver. `names` may be in their typed or their displayed form.
    pub const fn new(names: &'a ServerNames) -> Self {
        let reading = LineReading::Current;
        Self { names, reading }
    }

    /// Sets the reading. For the former one, the names must be in their typed form.
    pub(crate) const fn with_reading(self, reading: LineReading) -> Self {
        Self { reading, ..self }
    }

    /// Returns the names in their displayed form, for messages to the user.
    pub fn display_names(self) -> ServerNames {
        to_display_names(self.names)
    }

    /// True if the default name `word` would pick a server, `id`, that the screen shows under
    /// another number. Among `S0` to `S4`, for example, `S5` would pick the server shown as `S4`.
    pub(super) fn is_misleading_default_name(self, word: &str, id: NodeId) -> bool {
        if self.reading == LineReading::Former || !word.starts_with(['S', 's']) {
            return false;
        }

        let displayed_name = self.display_names().of(id).to_string();
        parse_node_id(&displayed_name).is_some_and(|displayed_id| displayed_id != id)
    }

    /// Returns the server among `ids` that joined after the custom names were assigned, and that
    /// the screen shows as `word`.
    pub(super) fn find_joined_server(self, word: &str, ids: impl Iterator<Item = NodeId>) -> Option<NodeId> {
        if self.names.is_empty() || self.reading == LineReading::Former {
            return None;
        }

        let displayed_names = self.display_names();
        let named_server_count = displayed_names.all().count() as u64;
        let mut joined_ids = ids.filter(|id| id.number() > named_server_count);
        joined_ids.find(|id| displayed_names.of(*id).to_string().eq_ignore_ascii_case(word))
    }

    /// Returns the server whose custom name, in any of its forms, is `word`.
    ///
    /// `is_default_name` says that `word` also refers to a server without custom names, as `3`,
    /// `S3` and `leader` do.
    pub(super) fn find_by_custom_name(self, word: &str, is_default_name: bool) -> Option<NodeId> {
        if self.names.is_empty() {
            return None;
        }

        // List the forms to search, by priority. Only some forms may override a default name.
        let typed = self.names;
        let displayed = self.display_names();
        let short = displayed.shortened();
        let forms: &[&ServerNames] = match self.reading {
            LineReading::Former if is_default_name => &[typed],
            LineReading::Former => &[typed, &displayed, &short],
            LineReading::Current if is_default_name => &[&short, &displayed],
            LineReading::Current => &[&short, &displayed, typed],
        };
        let candidates = || forms.iter().flat_map(|names| names.all());

        // Prefer an exact match. For a keyword, no other match counts.
        if let Some((id, _)) = candidates().find(|(_, name)| *name == word) {
            return Some(id);
        }
        if KEYWORDS.contains(&word) {
            return None;
        }

        // Then ignore case.
        let lowercase_word = word.to_lowercase();
        if let Some((id, _)) = candidates().find(|(_, name)| name.to_lowercase() == lowercase_word) {
            return Some(id);
        }

        // Finally ignore parentheses, so that `a` means `(a)`. But `1` remains the first server,
        // even if another server is named `(1)`.
        if is_default_name {
            return None;
        }
        typed.find(word)
    }
}
