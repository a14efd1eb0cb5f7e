//! Explains why a follower was behind, and how its leader has repaired its log.

use raft_consensus::types::NodeId;
use raft_simulator::explain::story::{LogRepairSummary, StoryRow};
use raft_simulator::explain::{LabelledEntryRange, StoryEvent};
use raft_simulator::playground::Made;

use super::chain::CauseChain;
use super::entries::find_commit_of_entry;
use super::premises::BrokenPremises;
use super::{join_sentences, subject};

/// Adds the steps in which a leader brings a follower's log up to date, and their causes. Returns
/// a verdict if the follower has deleted a committed entry.
pub(super) fn add_log_repair_steps_and_get_verdict(
    chain: &mut CauseChain<'_>,
    row: &StoryRow,
    repair: &LogRepairSummary,
    passed_lines: usize,
) -> Option<String> {
    let story = chain.story;
    let deciding_line = row.deciding_line_index(passed_lines);

    // This comes first, so that the broken rule or the lost disk gets the blame.
    let verdict = explain_deletion_of_committed_entry(chain, &repair.deleted, deciding_line);
    chain.add_causes_of_line(row.first_line_index);

    let has_deleted_entries = !repair.deleted.labelled_entries.is_empty();
    if has_deleted_entries
        && let Some((_, win_line)) = subject::election_wins_before(story, row.first_line_index + 1).next()
    {
        chain.add_step_with_root_cause(win_line);
    }

    chain.add_step_with_causes(row.first_line_index);
    chain.add_step_with_causes(deciding_line);

    // Without a deletion or a snapshot, the first step says what the follower lacks.
    if !has_deleted_entries {
        chain.set_deciding_step(row.first_line_index);
    }
    add_snapshot_steps(chain, row, repair.follower, passed_lines);
    verdict
}

/// If a leader had committed one of the `deleted` entries, adds that commit and whatever has undone
/// it. Returns e.g. `No server should delete x=2, because it was committed.`
fn explain_deletion_of_committed_entry(
    chain: &mut CauseChain<'_>,
    deleted: &LabelledEntryRange,
    deletion_line: usize,
) -> Option<String> {
    // A user cares more about a client's command than about a no-op.
    let story = chain.story;
    let (entry, commit_line) = deleted
        .labelled_entries
        .iter()
        .filter_map(|entry| {
            Some((
                entry,
                find_commit_of_entry(story, entry.position, 0..deletion_line)?,
            ))
        })
        .min_by_key(|(entry, _)| entry.is_noop)?;

    let premises = BrokenPremises::find(chain, deletion_line, |_| true);
    premises.add_steps(chain, Some(entry.position), None);
    chain.mark_step_essential(commit_line);

    let harm = format!(
        "No server should delete {}, because it was committed.",
        entry.name
    );
    join_sentences([Some(harm), premises.describe_lost_disks(story, deletion_line)])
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
