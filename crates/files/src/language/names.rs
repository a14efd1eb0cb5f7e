//! Finds the server that a lecturer's own name means.
//!
//! A server can have a typed name (`0`, `Alice`), a shown name (`S0`, `Alice`) and a short one (`S0`, `Al`).
//! The parser asks only where it expects a server, so keys and values are never rewritten.

#[cfg(test)]
mod tests;

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;

use super::arguments::{LEADER, number_of_node};
use crate::language::typed_logs::shown_names;

/// Words of the language. Only a name with the same capitals means a server, so `To` does not capture `to`.
const KEYWORDS: [&str; 8] = [LEADER, "all", "at", "by", "force", "of", "to", "via"];

/// The names of the servers, and where a command was typed.
#[derive(Clone, Copy, Debug)]
pub struct ServerNameResolver<'a> {
    names: &'a ServerNames,
    source: CommandSource,
}

/// Decides which names hide the usual ones. For rows from `0` to `4`, released files mean the second server
/// by `1` and the first by `S1`. On the screen it is the reverse, because the second one is shown as `S1`.
#[derive(Clone, Copy, Debug)]
enum CommandSource {
    Written,
    Screen,
}

impl<'a> ServerNameResolver<'a> {
    /// For servers without own names.
    pub fn usual() -> Self {
        Self::on_screen(ServerNames::usual())
    }

    /// For commands that a user types on the screen. `names` are the typed or the shown ones.
    pub const fn on_screen(names: &'a ServerNames) -> Self {
        let source = CommandSource::Screen;
        Self { names, source }
    }

    /// For commands in a file. `names` are the typed ones.
    pub(crate) const fn in_file(names: &'a ServerNames) -> Self {
        let source = CommandSource::Written;
        Self { names, source }
    }

    /// Returns the names for sentences.
    pub fn shown(self) -> ServerNames {
        shown_names(self.names)
    }

    /// Returns the names that always read back as their servers.
    pub(super) fn spelled(self) -> ServerNames {
        match self.source {
            CommandSource::Written => self.names.clone(),
            CommandSource::Screen => self.shown(),
        }
    }

    /// True if a usual name would pick a server that the screen shows under another number, as `S5` would among
    /// `S0` to `S4`. A released file can rely on that, so only the screen refuses it.
    pub(super) fn is_misleading(self, word: &str, id: NodeId) -> bool {
        let shown = self.shown().of(id).to_string();
        let has_other_number = number_of_node(&shown).is_some_and(|number| number != id);
        matches!(self.source, CommandSource::Screen) && word.starts_with(['S', 's']) && has_other_number
    }

    /// Returns the server that has joined later, and that the screen shows under this name.
    pub(super) fn find_joined(self, word: &str, ids: impl Iterator<Item = NodeId>) -> Option<NodeId> {
        if self.names.is_empty() || matches!(self.source, CommandSource::Written) {
            return None;
        }

        let shown = self.shown();
        let mut joined = ids.filter(|id| id.number() > shown.all().count() as u64);
        joined.find(|id| shown.of(*id).to_string().eq_ignore_ascii_case(word))
    }

    /// Returns the server to which a lecturer has given this name. `is_usual` says that the word is also valid
    /// without such names, as `3`, `S3` and `leader` are.
    pub(super) fn find(self, word: &str, is_usual: bool) -> Option<NodeId> {
        if self.names.is_empty() {
            return None;
        }

        let shown = self.shown();
        let short = shown.shortened();
        let (forms, hiding) = match self.source {
            CommandSource::Written => ([self.names, &shown, &short], 1),
            CommandSource::Screen => ([&short, &shown, self.names], 2),
        };
        let forms = if is_usual { &forms[..hiding] } else { &forms[..] };

        let all = || forms.iter().flat_map(|names| names.all());
        let exact = all().find(|(_, name)| *name == word);
        if exact.is_some() || KEYWORDS.contains(&word) {
            return exact.map(|(id, _)| id);
        }

        let lower = word.to_lowercase();
        let in_other_capitals = all().find(|(_, name)| name.to_lowercase() == lower);

        // `a` means `(a)`. But `1` stays the first server, whichever one is called `(1)`.
        let without_brackets = || self.names.find(word).filter(|_| !is_usual);
        in_other_capitals.map(|(id, _)| id).or_else(without_brackets)
    }
}
