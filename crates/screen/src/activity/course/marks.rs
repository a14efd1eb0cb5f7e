//! The entries at which a step of a lesson points.

use raft_consensus::types::{LogIndex, NodeId};
use raft_play_files::__private::{LogFocus, marks_decision};
use raft_simulator::playground::{ClusterView, RoleView};

use super::{CourseActivity, CourseStepPhase};
use crate::cluster::story::Story;
use crate::describe::decision::{DecisionAnnotations, LogColumnCaption, LogMark};

impl CourseActivity {
    /// Returns the entries that the text is about, or at the end of the step those that have decided.
    pub(super) fn marks(&self, cluster: &ClusterView, story: &Story) -> Option<DecisionAnnotations> {
        let focus = LogFocus::of(self.step());
        let entries = match self.phase() {
            CourseStepPhase::Done => {
                let mut lines = (0..story.len()).rev().filter(|_| marks_decision(self.step()));
                return lines.find_map(|line| DecisionAnnotations::at(line, cluster, story));
            }
            // A step can replace the marked entries.
            CourseStepPhase::Playing => &[][..],
            CourseStepPhase::Reading
            | CourseStepPhase::Predicting
            | CourseStepPhase::Acting(..)
            | CourseStepPhase::Starting => &focus.entries,
        };

        let marks: Vec<LogMark> = entries
            .iter()
            .map(|&(server, index)| LogMark { server, index })
            .collect();
        let pointer = focus.next_index.and_then(|follower| {
            let index = next_index(follower, cluster)?;
            Some(LogColumnCaption::at_next_index(story.names().of(follower), index))
        });

        // No log is dimmed, because the learner must count the copies in all of them.
        (!marks.is_empty() || pointer.is_some()).then(|| DecisionAnnotations {
            servers: cluster.nodes.iter().map(|node| node.id).collect(),
            marks,
            pointer,
            ..DecisionAnnotations::default()
        })
    }
}

fn next_index(follower: NodeId, cluster: &ClusterView) -> Option<LogIndex> {
    let RoleView::Leader { peers, .. } = &cluster.current_leader()?.role else {
        return None;
    };
    peers.get(&follower).map(|peer| peer.next)
}
