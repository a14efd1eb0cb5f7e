//! The disk tab: what is synced, what is being written, what a power failure would lose, and all
//! records.

mod records;

use std::cmp::Ordering;

use raft_consensus::Rule;
use raft_consensus::types::LogIndex;
use raft_simulator::playground::{ClusterView, Condition, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::super::text::{Pen, width};
use super::node::short;
use crate::draw::theme::Theme;
use crate::state::view::PaneInput;

/// Width of the questions.
const QUESTION: u16 = 34;
/// Width from which the records are next to the answers.
const BESIDE_FROM: u16 = 150;
/// Width of the answers if the records are next to them.
const ANSWERS: u16 = 92;
/// Minimum height of the records below the answers: the header, a few records and the mark.
const ROWS_FOR_RECORDS: u16 = 5;

/// The areas of the answers and the records.
struct DiskTabAreas {
    answers: Rect,
    records: Rect,
}

impl DiskTabAreas {
    /// Divides the area. `needed` rows are always reserved for answers.
    fn of(inner: Rect, needed: u16) -> Self {
        let mut answers = inner;
        let mut records = inner;
        if inner.width >= BESIDE_FROM {
            answers.width = ANSWERS;
            records.x += ANSWERS + 2;
            records.width -= ANSWERS + 2;
        } else {
            let room = inner.height.saturating_sub(ROWS_FOR_RECORDS);
            // Leave an empty row between the two if there is room.
            let rows = if room > 4 { 5 } else { room.max(needed) };
            answers.height = rows.min(4).min(inner.height);
            records.y += rows.min(inner.height);
            records.height = inner.height.saturating_sub(rows);
        }
        Self { answers, records }
    }
}

/// Returns questions about a disk, with their answers.
pub(in crate::draw) fn answers(node: &NodeView, cluster: &ClusterView) -> Vec<(&'static str, String)> {
    let mut answers = vec![
        ("What would a power failure lose?", at_risk(node)),
        ("What is being written?", under_way(node, cluster)),
        ("What is on the disk?", contents(node)),
    ];
    // If there is not enough room for all answers, errors are more important.
    let place = if is_ill(node) { 1 } else { answers.len() };
    answers.insert(place, ("Is the disk healthy?", health(node)));
    answers
}

/// Draws the answers, and the records next to them or below.
pub fn draw(input: &PaneInput<'_>, node: &NodeView, theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    let areas = DiskTabAreas::of(inner, needed_answers(node));

    let answers = answers(node, input.snapshot);
    for (row, (question, answer)) in (0..areas.answers.height).zip(&answers) {
        let mut pen = Pen::new(buffer, areas.answers, row);
        pen.skip(1).write(question, theme.accent);
        let gap = QUESTION.saturating_sub(width(question)).max(1);
        pen.skip(gap).prose(answer, theme.base, theme);
    }
    if let Some(found) = input.disk.filter(|found| found.node == node.id) {
        records::draw(input, found, theme, areas.records, buffer);
    }
}

/// Returns the first and the last visible disk record.
pub fn writes_in_view(input: &PaneInput<'_>, inner: Rect) -> Option<(u64, u64)> {
    let found = input.disk?;
    let node = input.snapshot.node(found.node)?;
    let areas = DiskTabAreas::of(inner, needed_answers(node));
    records::writes_in_view(found, input.view.disk_scroll, areas.records)
}

fn is_ill(node: &NodeView) -> bool {
    node.disk.syncs_fail || node.disk.room.is_some()
}

/// Returns the number of answers that must be visible: what a power failure would lose, and errors
/// if there are any.
fn needed_answers(node: &NodeView) -> u16 {
    if is_ill(node) { 2 } else { 1 }
}

fn at_risk(node: &NodeView) -> String {
    let (last, safe) = (node.log.last_index(), node.durable);
    let bytes = node.disk.unsynced;
    let entries = match last.since(safe) {
        0 => None,
        1 => Some(format!("entry {last}")),
        _ => Some(format!("entries {} to {last}", safe.next())),
    };
    match (entries, bytes) {
        (Some(entries), bytes) => format!("{entries}: not synced yet ({bytes} bytes written)"),
        (None, 0) if last == LogIndex::GENESIS => "nothing: the log is empty".to_owned(),
        (None, 0) => format!("nothing: all entries up to {safe} are synced"),
        (None, bytes) => format!("no entry, but {bytes} bytes (term, vote or snapshot)"),
    }
}

fn under_way(node: &NodeView, cluster: &ClusterView) -> String {
    if node.condition == Condition::Down {
        return "nothing: the server is down".to_owned();
    }
    let writes = node.writes.iter().map(|(sequence, done)| {
        let left = short(done.since(cluster.now));
        format!("write {} ends in {left}", sequence.number())
    });
    let writes: Vec<String> = writes.collect();
    let rules = cluster.settings.rules;
    let waits = [
        Rule::PersistVoteBeforeAnswering,
        Rule::PersistEntriesBeforeAcknowledging,
    ];
    if let Some(broken) = waits.into_iter().find(|rule| !rules.keeps(*rule))
        && !writes.is_empty()
    {
        return format!(
            "{}. Answers do not wait for it, because a rule is broken: {}",
            writes.join(", "),
            broken.word()
        );
    }
    match writes.as_slice() {
        [] => "nothing: every write is synced".to_owned(),
        [write] => format!("{write}. Answers wait for it"),
        writes => format!("{}. Answers wait for them", writes.join(", ")),
    }
}

fn contents(node: &NodeView) -> String {
    let snapshot = node.snapshot.map_or_else(String::new, |snapshot| {
        format!(
            "a snapshot up to entry {} ({} bytes), ",
            snapshot.last.index, snapshot.bytes
        )
    });
    let (first, safe) = (node.log.first_index(), node.durable);
    let entries = match safe.cmp(&first) {
        Ordering::Less => "no entry".to_owned(),
        Ordering::Equal => format!("entry {first}"),
        Ordering::Greater => format!("entries {first} to {safe}"),
    };
    format!("{snapshot}{entries}, {} bytes in all", node.disk.used)
}

fn health(node: &NodeView) -> String {
    let mut parts = Vec::new();
    if node.disk.syncs_fail {
        parts.push("syncs fail: the next write stops the server".to_owned());
    }
    match node.disk.room {
        Some(0) => parts.push("the disk is full: the next write stops the server".to_owned()),
        Some(room) => parts.push(format!("{room} bytes free")),
        None => {}
    }
    let number = node.id.number();
    if parts.is_empty() {
        format!("yes. Try :disk {number} fails, or :disk {number} full")
    } else {
        format!("no, {}. :disk {number} repaired repairs it", parts.join(", "))
    }
}
