//! Looks up the history of a log entry in the Story.

use std::collections::BTreeSet;
use std::ops::Range;

use raft_consensus::types::{LogPosition, NodeId};
use raft_simulator::explain::{AppendPurpose, LabelledLogEntry, StoryEvent};
use raft_simulator::playground::{Command, Mark};

use crate::cluster::story::Story;

/// Returns the line before `end_line` at which a leader has appended an entry, with the entry and its purpose.
pub(super) fn find_append_of_entry(
    story: &Story,
    position: LogPosition,
    end_line: usize,
) -> Option<(usize, &LabelledLogEntry, AppendPurpose)> {
    (0..end_line)
        .rev()
        .find_map(|line| match &story.line_facts(line).event {
            StoryEvent::Appended { entry, purpose, .. } if entry.position == position => {
                Some((line, entry, *purpose))
            }
            _ => None,
        })
}

/// Returns the first of `lines` at which a leader commits an entry.
pub(super) fn find_commit_of_entry(
    story: &Story,
    position: LogPosition,
    mut lines: Range<usize>,
) -> Option<usize> {
    lines.find(|line| {
        story[*line].mark == Some(Mark::Commit) && story.line_facts(*line).event.concerns_entry(position)
    })
}

/// Returns the servers that have an entry on disk after `lines`, and the last line that has changed
/// them. `lines` begins with the line that has appended the entry.
pub(super) fn find_holders_and_last_change(
    story: &Story,
    entry: &LabelledLogEntry,
    lines: Range<usize>,
) -> (BTreeSet<NodeId>, usize) {
    let mut holders = BTreeSet::new();
    let mut last_change_line = lines.start;

    for line in lines {
        let has_changed = match (&story.line_facts(line).event, story[line].node) {
            (
                StoryEvent::Saved { entries, .. }
                | StoryEvent::Started {
                    unsynced: entries, ..
                },
                Some(server),
            ) => entries.contains(entry.position) && holders.insert(server),
            (StoryEvent::Deleted(entries), Some(server)) => {
                entries.contains(entry.position) && holders.remove(&server)
            }
            (StoryEvent::Action(Command::ReplaceDisk { node, .. }), _) => holders.remove(node),
            _ => false,
        };
        if has_changed {
            last_change_line = line;
        }
    }
    (holders, last_change_line)
}
