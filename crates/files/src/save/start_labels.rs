//! The names of the servers and the first index in the start of a task or an experiment.

use raft_simulator::playground::ServerNames;
use serde::Deserialize;

use super::Template;
use crate::language::ServerNameResolver;
use crate::language::condition::{Condition, ConditionError, WrittenCondition};
use crate::language::typed_logs::LogTableLabels;

/// The labels of a start, as its author wrote them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartStateLabels {
    labels: LogTableLabels,
    /// True if the servers are `S1`, `S2` and so on, although the author has numbered them differently.
    has_former_numbering: bool,
}

impl StartStateLabels {
    /// Returns the labels in the start's `labels` field, or else those in its typed logs.
    pub fn of(start: &Template) -> Self {
        let labels = start.file.labels.clone().or_else(|| start.file.nodes.labels());
        let mut labels = labels.unwrap_or_default();

        // Rows called `1` or `Leader` are shown with their usual names, and must not capture those words.
        let has_custom_names = labels.display_names().custom_names().next().is_some();
        if !has_custom_names && labels.shadows_usual_names() {
            labels.names = ServerNames::default();
        }
        Self {
            labels,
            has_former_numbering: false,
        }
    }

    /// Returns the labels as releases up to 0.2.0 read them, or `None` if that makes no difference.
    /// They ignored all names if one looked like a usual name, so `S0` was `S1`.
    pub(crate) fn with_former_numbering(&self) -> Option<Self> {
        self.renumbers_servers().then(|| Self {
            labels: LogTableLabels {
                names: ServerNames::default(),
                unwritten: self.labels.unwritten,
            },
            has_former_numbering: true,
        })
    }

    /// True if the author's names are ignored, as in releases up to 0.2.0.
    pub const fn has_former_numbering(&self) -> bool {
        self.has_former_numbering
    }

    /// True if a name such as `S1` can mean another server than usual.
    pub(crate) fn renumbers_servers(&self) -> bool {
        self.labels.shadows_usual_names()
    }

    /// Returns the text that the hashes of a start get for its numbering, e.g. `\nS0\nS1\nS2`. It is
    /// empty for the usual numbering. So a solution's hash tells which numbering its student had.
    pub(crate) fn format_numbering_for_hash(&self) -> String {
        let mut text = String::new();
        if self.renumbers_servers() {
            for (_, name) in self.labels.names.all() {
                text.extend(["\n", name]);
            }
        }
        text
    }

    /// Returns the server names that commands and conditions may use.
    pub const fn names(&self) -> &ServerNames {
        &self.labels.names
    }

    /// Returns the server names to display to the user.
    pub fn shown_names(&self) -> ServerNames {
        ServerNameResolver::new(self.names()).display_names()
    }

    /// Returns the labels to store with a run, or `None` if they are the defaults.
    pub fn to_run_labels(&self) -> Option<LogTableLabels> {
        (self.labels != LogTableLabels::default()).then(|| self.labels.clone())
    }
}

/// A condition in a file with a start. It can use the names of that start.
#[derive(Clone, Debug, Deserialize)]
#[serde(transparent)]
pub struct ConditionWithServerNames(WrittenCondition);

impl ConditionWithServerNames {
    /// Resolves the server names in the condition, using the labels of a start.
    pub fn resolve_server_names(&self, labels: &StartStateLabels) -> Result<Condition, ConditionError> {
        let names = ServerNameResolver::new(labels.names());
        self.0.reject_misleading_names(names)?;
        self.0.resolve_with_names(names)
    }

    /// True if the condition can't be resolved with the default server names alone.
    pub(crate) fn needs_custom_names(&self) -> bool {
        self.0.resolve_with_usual_names().is_none()
    }
}
