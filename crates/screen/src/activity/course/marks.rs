//! The entries at which a step of a lesson points.

use raft_consensus::types::{LogIndex, NodeId};
use raft_play_files::__private::{Focus, marks_decision};
use raft_simulator::playground::{RoleView, Snapshot};

use super::{Learning, Phase};
use crate::cluster::story::Story;
use crate::describe::deciding::{Deciding, Mark, Pointer};

impl Learning {
    /// Returns the entries that the text is about, or at the end of the step those that have decided.
    pub(super) fn marks(&self, snapshot: &Snapshot, story: &Story) -> Option<Deciding> {
        let focus = Focus::of(self.step());
        let entries = match self.phase() {
            Phase::Done => {
                let mut lines = (0..story.len()).rev().filter(|_| marks_decision(self.step()));
                return lines.find_map(|line| Deciding::at(line, snapshot, story));
            }
            // A step can replace the marked entries.
            Phase::Playing => &[][..],
            Phase::Reading | Phase::Predicting | Phase::Acting(..) | Phase::Starting => &focus.entries,
        };

        let marks: Vec<Mark> = entries
            .iter()
            .map(|&(server, index)| Mark { server, index })
            .collect();
        let pointer = focus.next_index.and_then(|follower| {
            let index = next_index(follower, snapshot)?;
            Some(Pointer::at_next_index(story.names().of(follower), index))
        });

        // No log is dimmed, because the learner must count the copies in all of them.
        (!marks.is_empty() || pointer.is_some()).then(|| Deciding {
            servers: snapshot.nodes.iter().map(|node| node.id).collect(),
            marks,
            pointer,
            ..Deciding::default()
        })
    }
}

fn next_index(follower: NodeId, snapshot: &Snapshot) -> Option<LogIndex> {
    let RoleView::Leader { peers, .. } = &snapshot.current_leader()?.role else {
        return None;
    };
    peers.get(&follower).map(|peer| peer.next)
}
