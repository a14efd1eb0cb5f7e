//! Marks the log entries that a step of a lesson points at.

use raft_consensus::types::{LogIndex, NodeId};
use raft_play_files::teaching::course::lesson::LogFocus;
use raft_simulator::playground::{ClusterView, RoleView};

use super::{CourseActivity, CourseStepPhase};
use crate::cluster::story::Story;
use crate::describe::decision::{DecisionAnnotations, LogColumnCaption, LogMark};

impl CourseActivity {
    /// Marks the entries that the step's text is about. At the end of the step, marks the entries
    /// behind the last decision instead, if the step asks for that.
    pub(super) fn build_log_annotations(
        &self,
        cluster: &ClusterView,
        story: &Story,
    ) -> Option<DecisionAnnotations> {
        let step = self.current_step();
        let focus = LogFocus::from_step(step);
        let marked_entries = match self.step_phase() {
            CourseStepPhase::Done if step.should_highlight_decision() => {
                let mut newest_lines_first = (0..story.len()).rev();
                return newest_lines_first
                    .find_map(|line| DecisionAnnotations::from_story_line(line, cluster, story));
            }
            CourseStepPhase::Done => return None,
            // The step can replace the marked entries while it plays.
            CourseStepPhase::Playing => &[][..],
            CourseStepPhase::Reading
            | CourseStepPhase::Predicting
            | CourseStepPhase::Acting(..)
            | CourseStepPhase::Starting => &focus.entries,
        };

        let marks: Vec<LogMark> = marked_entries
            .iter()
            .map(|&(server, index)| LogMark { server, index })
            .collect();
        let pointer = focus.next_index.and_then(|follower| {
            let index = leader_next_index_for(follower, cluster)?;
            Some(LogColumnCaption::at_next_index(story.names().of(follower), index))
        });
        if marks.is_empty() && pointer.is_none() {
            return None;
        }

        Some(DecisionAnnotations {
            // No log is dimmed, because the learner must count the copies in all of them.
            servers: cluster.nodes.iter().map(|node| node.id).collect(),
            marks,
            pointer,
            ..DecisionAnnotations::default()
        })
    }
}

/// Returns the current leader's `nextIndex` for a follower.
fn leader_next_index_for(follower: NodeId, cluster: &ClusterView) -> Option<LogIndex> {
    let RoleView::Leader { peers, .. } = &cluster.current_leader()?.role else {
        return None;
    };
    peers.get(&follower).map(|peer| peer.next)
}
