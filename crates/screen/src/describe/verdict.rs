//! Remarks on facts that the user can see, but the server or client concerned does not know. A card
//! only says what its owner knows, so these remarks appear outside the cards, in parentheses.

use raft_simulator::explain::story::RequestStatus;
use raft_simulator::playground::{
    AnswerVerdict, BarEnd, ClientBar, ClusterView, Condition, NodeView, Place, RoleView, ServerName,
};
use serde::Serialize;

use super::request;
use super::server::is_stale;

/// A fact that its subject does not know, in three lengths: `(S1 is stale)`, `(S1: stale)`,
/// `(stale)`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(crate) struct HiddenFactRemark([String; 3]);

impl HiddenFactRemark {
    /// Builds the three forms from e.g. the subject `S1`, the predicate `is stale` and the label
    /// `stale`.
    fn new(subject: impl std::fmt::Display, predicate: &str, label: &str) -> Self {
        Self([
            format!("({subject} {predicate})"),
            format!("({subject}: {label})"),
            format!("({label})"),
        ])
    }

    /// Returns all forms, longest first. Only the last one lacks the subject.
    pub(crate) fn forms(&self) -> &[String] {
        &self.0
    }

    /// Returns the form to show right beside the subject, e.g. `(stale)`.
    pub(crate) fn without_subject(&self) -> &str {
        let [_, _, without_subject] = &self.0;
        without_subject
    }

    /// Returns e.g. `(S1 is stale)` for a leader whose term is over.
    pub(crate) fn for_stale_leader(
        node: &NodeView,
        cluster: &ClusterView,
        name: ServerName<'_>,
    ) -> Option<Self> {
        let is_leader = matches!(node.role, RoleView::Leader { .. }) && node.unreachable.is_none();
        (is_leader && is_stale(node, cluster)).then(|| Self::new(name, "is stale", "stale"))
    }

    /// Returns e.g. `(S4 was removed)` if a server has not learned that it was added or removed.
    pub(crate) fn for_unnoticed_membership_change(
        node: &NodeView,
        cluster: &ClusterView,
        name: ServerName<'_>,
    ) -> Option<Self> {
        if cluster.is_observed || node.condition == Condition::Down {
            return None;
        }

        let is_member = cluster.place(node.id) != Place::Outsider;
        let believes_it_is_member = cluster.place_in(node.id, node) != Place::Outsider;
        if is_member == believes_it_is_member {
            return None;
        }

        // The two can also differ because of an uncommitted change, which may still be undone. So
        // only committed configurations count.
        let was_member = node.log.configurations().iter().any(|(index, configuration)| {
            configuration.is_member(node.id) && cluster.is_committed(node, *index)
        });
        let reference_node = cluster.reference()?;
        let mut configurations = reference_node.log.configurations().iter();
        let (_, committed_configuration) =
            configurations.rfind(|(index, _)| cluster.is_committed(reference_node, *index))?;
        let is_committed_member = committed_configuration.is_member(node.id);

        if !was_member && is_member && is_committed_member {
            Some(Self::new(name, "was added", "added"))
        } else if was_member && !is_member && !is_committed_member {
            Some(Self::new(name, "was removed", "removed"))
        } else {
            None
        }
    }

    /// Returns e.g. `(S2 has 3 waiting)` for a frozen server with three unprocessed events.
    pub(crate) fn for_frozen_backlog(node: &NodeView, name: ServerName<'_>) -> Option<Self> {
        if node.condition != Condition::Frozen || node.backlog == 0 {
            return None;
        }

        let label = format!("{} waiting", node.backlog);
        Some(Self::new(name, &format!("has {label}"), &label))
    }

    /// Returns e.g. `(S1 has a slow clock)`. The server can't notice that, as it has no other
    /// clock.
    pub(crate) fn for_clock_drift(node: &NodeView, name: ServerName<'_>) -> Option<Self> {
        let label = match node.clock.drift_ppm {
            0 => return None,
            ..0 => "slow clock",
            1.. => "fast clock",
        };
        Some(Self::new(name, &format!("has a {label}"), label))
    }

    /// Returns e.g. `(x=1 has 3 copies on disk)`, for an entry whose leader knows of another
    /// number.
    pub(crate) fn for_copies_on_disk(entry_name: &str, copies: &str) -> Self {
        Self::new(
            entry_name,
            &format!("has {copies} on disk"),
            &format!("{copies} on disk"),
        )
    }

    /// Returns e.g. `(x=1 is committed)` if the client was not told what has become of its write.
    pub(crate) fn for_unreported_write_status(write: &ClientBar, status: RequestStatus) -> Option<Self> {
        let is_unknown_to_client = match status {
            RequestStatus::Doomed | RequestStatus::Lost => true,
            RequestStatus::Committed => matches!(write.end, BarEnd::Waiting | BarEnd::Unknown(_)),
            RequestStatus::Pending => matches!(write.end, BarEnd::Unknown(_)),
            RequestStatus::Unanswered | RequestStatus::Refused | RequestStatus::Done => false,
        };
        if !is_unknown_to_client {
            return None;
        }

        let singular_predicate = status.styled_label_with_verb(1).text;
        Some(Self::new(
            &write.words,
            &singular_predicate,
            &status.styled_label().text,
        ))
    }

    /// Returns e.g. `(“x is 1” is wrong: old)`, or `(“x is 1” is wrong)` if no more is known.
    pub(crate) fn for_wrong_answer(bar: &ClientBar, mistake: &str) -> Self {
        let answer = format!("“{}”", request::describe_outcome(bar));
        if AnswerVerdict::Wrong.name_mistake() == Some(mistake) {
            return Self::new(answer, &format!("is {mistake}"), mistake);
        }
        Self([
            format!("({answer} is wrong: {mistake})"),
            format!("({answer}: {mistake})"),
            format!("(wrong: {mistake})"),
        ])
    }
}
