//! Facts that only the user sees. A card says what its owner knows, so they stand outside the cards,
//! always in parentheses.

use raft_simulator::__private::ServerName;
use raft_simulator::__private::story::RequestStatus;
use raft_simulator::playground::{BarEnd, ClientBar, ClusterView, Condition, NodeView, Place, RoleView};
use serde::Serialize;

use super::request;
use super::server::is_stale;

/// A fact that its subject does not know, in three lengths: `(S1 is stale)`, `(S1: stale)`, `(stale)`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(crate) struct HiddenFactRemark([String; 3]);

impl HiddenFactRemark {
    fn new(subject: impl std::fmt::Display, predicate: &str, word: &str) -> Self {
        Self([
            format!("({subject} {predicate})"),
            format!("({subject}: {word})"),
            format!("({word})"),
        ])
    }

    /// Returns all lengths, longest first. Only the last one lacks the subject.
    pub(crate) fn forms(&self) -> &[String] {
        &self.0
    }

    /// Returns the form for a place right beside the subject.
    pub(crate) fn brief(&self) -> &str {
        &self.0[2]
    }

    /// Says that a leader's term is over.
    pub(crate) fn of_leader(node: &NodeView, cluster: &ClusterView, name: ServerName<'_>) -> Option<Self> {
        let leads = matches!(node.role, RoleView::Leader { .. }) && node.unreachable.is_none();
        (leads && is_stale(node, cluster)).then(|| Self::new(name, "is stale", "stale"))
    }

    /// Says that a change of the members has not reached the server that it concerns.
    pub(crate) fn of_member(node: &NodeView, cluster: &ClusterView, name: ServerName<'_>) -> Option<Self> {
        if cluster.is_observed || node.condition == Condition::Down {
            return None;
        }

        let is_member = cluster.place(node.id) != Place::Outsider;
        if is_member == (cluster.place_in(node.id, node) != Place::Outsider) {
            return None;
        }

        // The two can also differ by a change that is not committed, and may still be undone.
        let mut own_changes = node.log.configurations().iter();
        let was_member =
            own_changes.any(|(index, own)| own.is_member(node.id) && cluster.is_committed(node, *index));
        let reference = cluster.reference()?;
        let mut changes = reference.log.configurations().iter();
        let (_, settled) = changes.rfind(|(index, _)| cluster.is_committed(reference, *index))?;
        match (was_member, settled.is_member(node.id)) {
            (false, true) if is_member => Some(Self::new(name, "was added", "added")),
            (true, false) if !is_member => Some(Self::new(name, "was removed", "removed")),
            _ => None,
        }
    }

    /// Counts the events that a frozen server has not seen.
    pub(crate) fn of_backlog(node: &NodeView, name: ServerName<'_>) -> Option<Self> {
        (node.condition == Condition::Frozen && node.backlog > 0).then(|| {
            let waiting = format!("{} waiting", node.backlog);
            Self::new(name, &format!("has {waiting}"), &waiting)
        })
    }

    /// Says that a clock drifts. Its server has no other clock to compare it with.
    pub(crate) fn of_clock(node: &NodeView, name: ServerName<'_>) -> Option<Self> {
        let clock = match node.clock.drift_ppm {
            0 => return None,
            ..0 => "slow clock",
            1.. => "fast clock",
        };
        Some(Self::new(name, &format!("has a {clock}"), clock))
    }

    /// Says how many copies an entry has, if its leader knows of another number.
    pub(crate) fn of_copies(entry: &str, copies: &str) -> Self {
        Self::new(
            entry,
            &format!("has {copies} on disk"),
            &format!("{copies} on disk"),
        )
    }

    /// Says what has become of a write, if its client was not told that.
    pub(crate) fn of_write(bar: &ClientBar, status: RequestStatus) -> Option<Self> {
        let is_unknown = match status {
            RequestStatus::Doomed | RequestStatus::Lost => true,
            RequestStatus::Committed => matches!(bar.end, BarEnd::Waiting | BarEnd::Unknown(_)),
            RequestStatus::Waits => matches!(bar.end, BarEnd::Unknown(_)),
            RequestStatus::Unanswered | RequestStatus::Refused | RequestStatus::Done => false,
        };
        is_unknown.then(|| Self::new(&bar.words, &status.predicate(1).text, &status.word().text))
    }

    /// Says what is wrong with an answer.
    pub(crate) fn of_answer(bar: &ClientBar, mistake: &str) -> Self {
        let answer = format!("“{}”", request::outcome(bar));
        Self([
            format!("({answer} is wrong: {mistake})"),
            format!("({answer}: {mistake})"),
            format!("(wrong: {mistake})"),
        ])
    }
}
