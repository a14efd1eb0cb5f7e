//! The disk tab: what is synced, what is being written, what a power failure would lose, and all
//! records.

mod records;

use std::cmp::Ordering;
use std::path::Path;

use raft_consensus::Rule;
use raft_consensus::types::LogIndex;
use raft_play_files::save::scalar::neutralised;
use raft_simulator::playground::{ClusterView, Condition, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::super::text::{Pen, width};
use super::node::format_duration;
use crate::describe::command_prefix::CommandPrefix;
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;

/// Width of the column with the questions.
const QUESTION_WIDTH: u16 = 34;
/// Width from which the records are next to the answers.
const SIDE_BY_SIDE_MIN_WIDTH: u16 = 150;
/// Width of the answers if the records are next to them.
const ANSWERS_WIDTH: u16 = 92;
/// Width of the gap between the answers and the records next to them.
const GAP_WIDTH: u16 = 2;
/// Minimum height of the records below the answers: the header, a few records and the sync mark.
const MIN_RECORDS_HEIGHT: u16 = 5;

/// The areas of the answers and the records.
struct DiskTabAreas {
    answers: Rect,
    records: Rect,
}

impl DiskTabAreas {
    /// Splits the tab's area. Each answer takes a row, and the essential ones always get theirs.
    fn split(inner: Rect, node: &NodeView, input: &FrameInput<'_>) -> Self {
        let mut answers = inner;
        let mut records = inner;
        if inner.width >= SIDE_BY_SIDE_MIN_WIDTH {
            answers.width = ANSWERS_WIDTH;
            records.x += ANSWERS_WIDTH + GAP_WIDTH;
            records.width -= ANSWERS_WIDTH + GAP_WIDTH;
            return Self { answers, records };
        }

        // The records go below the answers, after an empty row if there is room for one.
        let answer_count = answer_disk_questions(node, input, CommandPrefix::Colon).len();
        let answer_count = u16::try_from(answer_count).unwrap_or(u16::MAX);
        let available_rows = inner.height.saturating_sub(MIN_RECORDS_HEIGHT);
        let rows_above_records = if available_rows > answer_count {
            answer_count + 1
        } else {
            available_rows.max(count_essential_answers(node, input))
        };
        answers.height = rows_above_records.min(answer_count).min(inner.height);
        records.y += rows_above_records.min(inner.height);
        records.height = inner.height.saturating_sub(rows_above_records);
        Self { answers, records }
    }
}

/// Returns questions about a server's disk with their answers, the most important first.
pub(in crate::draw) fn answer_disk_questions(
    node: &NodeView,
    input: &FrameInput<'_>,
    colon: CommandPrefix,
) -> Vec<(&'static str, String)> {
    let mut answers = vec![
        ("What would a power failure lose?", describe_unsynced_data(node)),
        (
            "What is being written?",
            describe_pending_writes(node, input.cluster),
        ),
        ("What is on the disk?", describe_disk_contents(node)),
    ];

    // A stopped server writes nothing, and the user may change its files. So they take that place.
    if let Some(folder) = find_folder(node, input) {
        let answer = ("Where are its files?", neutralised(&folder.display().to_string()));
        if node.condition == Condition::Down {
            answers[1] = answer;
        } else {
            answers.push(answer);
        }
    }

    // A small pane shows only the first answers, so a fault moves up to second place.
    let health_index = if has_disk_fault(node) { 1 } else { answers.len() };
    answers.insert(
        health_index,
        ("Is the disk healthy?", describe_disk_health(node, colon)),
    );
    answers
}

/// Returns the folder with a server's real files, if it has any.
fn find_folder<'a>(node: &NodeView, input: &FrameInput<'a>) -> Option<&'a Path> {
    let records = input.disk.filter(|records| records.node == node.id)?;
    records.folder.as_deref()
}

/// Draws the answers, and the records next to them or below.
pub fn draw(input: &FrameInput<'_>, node: &NodeView, theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    let areas = DiskTabAreas::split(inner, node, input);

    let answers = answer_disk_questions(node, input, CommandPrefix::Colon);
    for (row, (question, answer)) in (0..areas.answers.height).zip(&answers) {
        let mut pen = Pen::new(buffer, areas.answers, row);
        pen.skip(1).write(question, theme.accent);
        let gap = QUESTION_WIDTH.saturating_sub(width(question)).max(1);
        pen.skip(gap).prose(answer, theme.base, theme);
    }

    if let Some(disk_records) = input.disk
        && disk_records.node == node.id
    {
        records::draw(input, disk_records, theme, areas.records, buffer);
    }
}

/// Returns the first and the last visible write, counted from the start of the disk's log.
pub fn visible_write_range(input: &FrameInput<'_>, inner: Rect) -> Option<(u64, u64)> {
    let disk_records = input.disk?;
    let node = input.cluster.node(disk_records.node)?;
    let areas = DiskTabAreas::split(inner, node, input);
    records::visible_write_range(disk_records, input.view.disk_scroll, areas.records)
}

/// True if the disk's syncs fail, its space is limited, or its files may be damaged.
fn has_disk_fault(node: &NodeView) -> bool {
    node.disk.syncs_fail || node.disk.room.is_some() || node.failure.is_some()
}

/// Returns the number of answers that must be visible: what a power failure would lose, the disk's
/// fault if it has one, and the folder of a stopped server.
fn count_essential_answers(node: &NodeView, input: &FrameInput<'_>) -> u16 {
    let has_editable_files = node.condition == Condition::Down && find_folder(node, input).is_some();
    1 + u16::from(has_disk_fault(node)) + u16::from(has_editable_files)
}

/// Returns e.g. `entries 4 to 5: not synced yet (128 bytes written)`.
fn describe_unsynced_data(node: &NodeView) -> String {
    let last_index = node.log.last_index();
    let last_synced = node.durable;
    let unsynced_entries = match last_index.since(last_synced) {
        0 => None,
        1 => Some(format!("entry {last_index}")),
        _ => Some(format!("entries {} to {last_index}", last_synced.next())),
    };

    match (unsynced_entries, node.disk.unsynced) {
        (Some(entries), bytes) => format!("{entries}: not synced yet ({bytes} bytes written)"),
        (None, 0) if node.has_unreadable_disk() => "nothing: the disk has no readable entry".to_owned(),
        (None, 0) if last_index == LogIndex::GENESIS => "nothing: the log is empty".to_owned(),
        (None, 0) => format!("nothing: all entries up to {last_synced} are synced"),
        (None, bytes) => format!("no entry, but {bytes} bytes (term, vote or snapshot)"),
    }
}

/// Returns e.g. `write 3 ends in 1.2 ms. Answers wait for it`.
fn describe_pending_writes(node: &NodeView, cluster: &ClusterView) -> String {
    if node.condition == Condition::Down {
        return "nothing: the server is down".to_owned();
    }
    if node.writes.is_empty() {
        return "nothing: every write is synced".to_owned();
    }

    let mut descriptions = Vec::new();
    for (sequence, end_time) in &node.writes {
        let time_left = format_duration(end_time.since(cluster.now));
        descriptions.push(format!("write {} ends in {time_left}", sequence.number()));
    }
    let writes = descriptions.join(", ");

    // These rules make a server hold back its responses until the write is synced.
    let persistence_rules = [
        Rule::PersistVoteBeforeAnswering,
        Rule::PersistEntriesBeforeAcknowledging,
    ];
    let broken_rule = persistence_rules
        .into_iter()
        .find(|rule| !cluster.settings.rules.keeps(*rule));
    match broken_rule {
        Some(rule) => format!(
            "{writes}. Answers do not wait for it, because a rule is broken: {}",
            rule.word()
        ),
        None if node.writes.len() == 1 => format!("{writes}. Answers wait for it"),
        None => format!("{writes}. Answers wait for them"),
    }
}

/// Returns e.g. `entries 1 to 5, 836 bytes in all`. Only synced entries are named.
fn describe_disk_contents(node: &NodeView) -> String {
    let snapshot_prefix = match node.snapshot {
        Some(snapshot) => format!(
            "a snapshot up to entry {} ({} bytes), ",
            snapshot.last.index, snapshot.bytes
        ),
        None => String::new(),
    };

    let first_index = node.log.first_index();
    let last_synced = node.durable;
    let entries = match last_synced.cmp(&first_index) {
        Ordering::Less if node.has_unreadable_disk() => "no readable entry".to_owned(),
        Ordering::Less => "no entry".to_owned(),
        Ordering::Equal => format!("entry {first_index}"),
        Ordering::Greater => format!("entries {first_index} to {last_synced}"),
    };
    format!("{snapshot_prefix}{entries}, {} bytes in all", node.disk.used)
}

/// Answers whether the disk is healthy, e.g. `no, 200 bytes free. :disk 2 repaired repairs it`.
fn describe_disk_health(node: &NodeView, colon: CommandPrefix) -> String {
    let mut faults = Vec::new();
    if node.disk.syncs_fail {
        faults.push("syncs fail: the next write stops the server".to_owned());
    }
    match node.disk.room {
        Some(0) => faults.push("the disk is full: the next write stops the server".to_owned()),
        Some(free_bytes) => faults.push(format!("{free_bytes} bytes free")),
        None => {}
    }

    let number = node.id.number();
    if !faults.is_empty() {
        let faults = faults.join(", ");
        return format!("no, {faults}. {colon}disk {number} repaired repairs it");
    }

    match &node.failure {
        Some(reason) => format!("it can write, but the server failed: {reason}"),
        None => format!("yes. Try {colon}disk {number} fails, or {colon}disk {number} full"),
    }
}
