//! Which entries the logs show, and their labels.

use raft_consensus::types::{Entry, LogIndex, Payload};
use raft_simulator::playground::{Condition, NodeView};

use super::EntryNotation;
use crate::describe::content;
use crate::state::frame::FrameInput;

impl FrameInput<'_> {
    /// Returns the commit index of a server. Returns `None` if the server is down, or if its commit
    /// index is unknown or must be hidden.
    pub(crate) fn visible_commit_index(&self, node: &NodeView) -> Option<LogIndex> {
        if !self.view.shown().commits || node.condition == Condition::Down || node.unknown.commit {
            return None;
        }
        Some(node.commit)
    }

    /// True if logs are drawn as on a blackboard, where an entry without a command shows only its
    /// term. That applies to typed logs and to plain Figure 2.
    pub(crate) fn uses_blackboard_notation(&self) -> bool {
        self.story.labels().is_some()
            || self.is_about_logs()
            || self.cluster.settings.rules.is_plain_figure_2()
    }

    /// Returns the last index of the initial logs if an author has typed them, or else 0.
    pub(crate) fn last_typed_log_index(&self) -> u64 {
        if self.view.shown().notation == EntryNotation::Simple {
            return 0;
        }
        self.story.initial_facts.map_or(0, |start| start.last_typed_index)
    }

    /// True if the run began with typed logs, which makes them the subject of the picture. That
    /// never changes during a run.
    pub(crate) fn is_about_logs(&self) -> bool {
        self.last_typed_log_index() > 0
    }

    /// Returns how many entries at the start of the logs are not drawn. Typed logs can begin at a
    /// later index, and the entries before their first column are left out.
    pub(crate) fn hidden_leading_entry_count(&self) -> u64 {
        let mut hidden_count = self.story.labels().map_or(0, |labels| labels.unwritten);
        if hidden_count == 0 {
            return 0;
        }

        // An entry is drawn if a decision or the user's cursor points at it.
        let decision = self.decision_annotations().unwrap_or_default();
        let cursor_index = self.view.log_cursor().flatten();
        for index in decision.annotated_indices().chain(cursor_index) {
            hidden_count = hidden_count.min(index.number().saturating_sub(1));
        }

        // Never hide more entries than the shortest log has.
        for node in &self.cluster.nodes {
            hidden_count = hidden_count.min(node.log.last_index().number());
        }
        hidden_count
    }

    /// Formats the payload of an entry, e.g. `x=1` or `add S6`.
    pub(crate) fn format_entry(&self, node: &NodeView, index: LogIndex, entry: &Entry) -> String {
        if let Some(vocabulary) = self.view.course_vocabulary() {
            vocabulary.describe_entry(&entry.payload)
        } else if self.uses_blackboard_notation() && entry.payload == Payload::Noop {
            // On a board, an entry without a command shows only its term.
            String::new()
        } else {
            content::format_entry_in_log(&node.log, index, entry, self.story)
        }
    }
}
