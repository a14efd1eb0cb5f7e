//! Short hashes that tell whether a repeated run has reached the same state.

use std::fmt::Write as _;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{ClusterView, Condition, RoleView};
use serde::{Deserialize, Serialize};

use crate::digest::number_below;

/// A 32-bit hash. It is stored in files, so the hashed text must be the same in every release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Fingerprint(u64);

impl Fingerprint {
    pub(crate) fn from_text(text: &str) -> Self {
        Self(number_below(1 << 32, text))
    }

    pub(crate) const fn number(self) -> u64 {
        self.0
    }

    /// Hashes the visible state: the time, and each server's condition, role, term, vote, commit
    /// index, voters and log. Unlike the trace hash, it survives most changes to the simulator.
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
            let term = node.term.number();
            let vote = node.vote.map_or(0, NodeId::number);
            let commit = node.commit.number();

            // One line per server. Writing to a string can't fail.
            let _ = write!(text, "\n{condition} {role} {term} {vote} {commit}");
            for voter in &node.log.configuration().voters {
                let _ = write!(text, " {}", voter.number());
            }

            for (index, entry) in node.log.iter() {
                let command: &[u8] = match entry.payload.command() {
                    Some(command) => command.as_ref(),
                    None => &[],
                };
                let _ = write!(
                    text,
                    "\t{} {} {}",
                    index.number(),
                    entry.term.number(),
                    command.escape_ascii()
                );
            }
        }

        Self::from_text(&text)
    }
}
