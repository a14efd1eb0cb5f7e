//! Explains why a follower was behind, and how its leader has repaired its log.

use raft_consensus::types::NodeId;
use raft_simulator::explain::StoryEvent;
use raft_simulator::explain::story::{LogRepairSummary, StoryRow};
use raft_simulator::playground::Made;

use super::chain::CauseChain;
use super::subject;

/// Adds the steps in which a leader brings a follower's log up to date, and their causes.
pub(super) fn add_log_repair_steps(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
    repair: &LogRepairSummary,
    passed_lines: usize,
) {
    let story = chain.story;
    chain.add_causes_of_line(row.first_line_index);

    let has_deleted_entries = !repair.deleted.labelled_entries.is_empty();
    if has_deleted_entries
        && let Some((_, win_line)) = subject::election_wins_before(story, row.first_line_index + 1).next()
    {
        chain.add_step_with_root_cause(win_line);
    }

    chain.add_step_with_causes(row.first_line_index);
    chain.add_step_with_causes(row.deciding_line_index(passed_lines));

    // Without a deletion or a snapshot, the first step says what the follower lacks.
    if !has_deleted_entries {
        chain.set_deciding_step(row.first_line_index);
    }
    add_snapshot_steps(chain, row, repair.follower, passed_lines);
}

/// If a repair has used a snapshot, adds its steps: the leader takes the snapshot and sends it, and
/// the follower installs it.
fn add_snapshot_steps(chain: &mut CauseChain<'_>, row: &StoryRow, follower: NodeId, passed_lines: usize) {
    let story = chain.story;
    let mut row_lines = row
        .line_indices
        .iter()
        .copied()
        .filter(|line| *line < passed_lines);
    let Some(send_line) = row_lines.find(|line| story[*line].made == Some(Made::Sending { follower })) else {
        return;
    };

    let leader = story[send_line].node;
    let snapshot_line = (0..send_line)
        .rfind(|line| story[*line].node == leader && story.line_facts(*line).event == StoryEvent::Snapshot);
    // The search continues after `send_line`.
    let install_line =
        row_lines.find(|line| matches!(story.line_facts(*line).event, StoryEvent::Installed { .. }));

    // The line names the entries of the last snapshot, but an earlier one can have discarded those
    // that the follower needs.
    if let (Some(line), Some(leader)) = (snapshot_line, leader) {
        let leader = story.names().of(leader);
        chain.add_step_with_text(
            line,
            format!("{leader} takes a snapshot, which replaces its old entries"),
        );
    }
    chain.set_deciding_step(send_line);
    if let Some(line) = install_line {
        chain.add_step(line);
    }
}
