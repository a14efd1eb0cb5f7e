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
}

impl StartStateLabels {
    /// Returns the labels in the start's `labels` field, or else those in its typed logs.
    pub fn of(start: &Template) -> Self {
        let labels = start.file.labels.clone().or_else(|| start.file.nodes.labels());
        Self {
            labels: labels.unwrap_or_default(),
        }
    }

    /// Returns the server names that commands and conditions may use.
    ///
    /// In released tasks and experiments, `S1` and `1` always mean the first server. So the
    /// author's names are ignored if any of them looks like a default name.
    pub fn names(&self) -> &ServerNames {
        if self.labels.shadows_usual_names() {
            ServerNames::usual()
        } else {
            &self.labels.names
        }
    }

    /// Returns the server names to display to the user.
    pub fn shown_names(&self) -> ServerNames {
        ServerNameResolver::new(self.names()).display_names()
    }

    /// Returns the labels to store with a run, or `None` if they are the defaults.
    pub fn to_run_labels(&self) -> Option<LogTableLabels> {
        let labels = LogTableLabels {
            names: self.names().clone(),
            unwritten: self.labels.unwritten,
        };
        (labels != LogTableLabels::default()).then_some(labels)
    }

    /// Returns a warning if the server names in the start are ignored.
    pub fn warn_about_ignored_names(&self) -> Option<&'static str> {
        // Rows called `1`, `2` and `3` are shown with their usual names anyway.
        let has_custom_names = self.labels.display_names().custom_names().next().is_some();
        let are_names_ignored = has_custom_names && self.labels.shadows_usual_names();
        are_names_ignored.then_some(
            "The names in `start` are not used, because `S1` and `1` mean its first server here. Use names \
             such as Ann and Bob",
        )
    }
}

/// A condition in a file with a start. It can use the names of that start.
#[derive(Clone, Debug, Deserialize)]
#[serde(transparent)]
pub struct ConditionWithServerNames(WrittenCondition);

impl ConditionWithServerNames {
    /// Resolves the server names in the condition, using the labels of a start.
    pub fn resolve_server_names(&self, labels: &StartStateLabels) -> Result<Condition, ConditionError> {
        self.0.resolve_with_names(ServerNameResolver::new(labels.names()))
    }

    /// True if the condition can't be resolved with the default server names alone.
    pub(crate) fn needs_custom_names(&self) -> bool {
        self.0.resolve_with_usual_names().is_none()
    }
}
