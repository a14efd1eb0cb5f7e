//! Short hashes that tell whether a repeated run has reached the same state.

use std::fmt::Write as _;

use raft_simulator::playground::{ClusterView, Condition, RoleView};
use serde::{Deserialize, Serialize};

use crate::digest::number_below;

/// A hash of 32 bits. It is stored in files, so its input must be the same in every version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Fingerprint(u64);

impl Fingerprint {
    pub(crate) fn of_text(text: &str) -> Self {
        Self(number_below(1 << 32, text))
    }

    pub(crate) const fn number(self) -> u64 {
        self.0
    }

    /// Returns the fingerprint of the visible state: the time, and each server's role, term, vote,
    /// commit index and log. Unlike the hash of the trace, most changes of the simulator keep it.
    #[doc(hidden)]
    pub fn of(cluster: &ClusterView) -> Self {
        let mut text = cluster.now.nanos().to_string();
        for node in &cluster.nodes {
            let condition = match node.condition {
                Condition::Up => "up",
                Condition::Frozen => "frozen",
                Condition::Down => "down",
            };
            let role = match node.role {
                RoleView::Follower { .. } => "follower",
                RoleView::PreCandidate { .. } => "pre-candidate",
                RoleView::Candidate { .. } => "candidate",
                RoleView::Leader { .. } => "leader",
            };
            let (term, commit) = (node.term.number(), node.commit.number());
            let vote = node.vote.map_or(0, raft_consensus::types::NodeId::number);
            // Writing to a string can't fail.
            let _ = write!(text, "\n{condition} {role} {term} {vote} {commit}");
            for voter in &node.log.configuration().voters {
                let _ = write!(text, " {}", voter.number());
            }
            for (index, entry) in node.log.iter() {
                let command = entry
                    .payload
                    .command()
                    .map_or(&[][..], |command| command.as_ref());
                let _ = write!(
                    text,
                    "\t{} {} {}",
                    index.number(),
                    entry.term.number(),
                    command.escape_ascii()
                );
            }
        }
        Self::of_text(&text)
    }
}
