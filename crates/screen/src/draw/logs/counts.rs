//! The rows that count the copies of the selected server's entries. Joint consensus has two, because it needs
//! two majorities (§6).

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::__private::explain::list_of;
use raft_simulator::playground::{Condition, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::table::LogTableLayout;
use super::{area_of, centre};
use crate::describe::prediction::{Count, QuorumCount, copies};
use crate::draw::text::{Pen, longest};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// Returns the server whose entries are counted.
fn owner<'a>(input: &PaneInput<'a>) -> Option<&'a NodeView> {
    let selected = input.snapshot.node(input.view.selected(input.snapshot)?)?;
    (selected.condition != Condition::Down).then_some(selected)
}

/// Returns the old and the new voters, if both count the last entry of the selected server.
pub(super) fn both_voters<'a>(input: &PaneInput<'a>) -> Option<[&'a BTreeSet<NodeId>; 2]> {
    let node = owner(input)?;
    if input.view.course.is_some() || !node.log.configuration().is_joint() {
        return None;
    }

    let (_, counter) = input.outlook().copies(node, node.log.last_index());
    let members = counter.log.configuration();
    Some([members.outgoing.as_ref()?, &members.voters])
}

pub(super) fn draw(
    input: &PaneInput<'_>,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let Some(node) = owner(input) else { return };
    let is_asked = input.view.notes.ask();
    // During a question, the row must not give away whether an entry is open.
    if !(node.log.last_index() > node.commit || is_asked || input.inspected().is_some()) {
        return;
    }

    let indices = table
        .columns
        .iter()
        .map(|column| (column, LogIndex::new(column.span.last)));
    let counts: Vec<_> = indices
        .filter(|(_, index)| node.log.entry(*index).is_some())
        .map(|(column, index)| (column, index, copies(node, index, input.snapshot)))
        .collect();
    let Some(&(_, _, last)) = counts.last() else {
        return;
    };

    let style = |is_enough| match is_enough {
        _ if is_asked => theme.base,
        true => theme.good,
        false => theme.warn,
    };
    let room = table.heading.width().saturating_sub(2);

    let Some(both) = both_voters(input).filter(|_| area.height > 1 && !is_asked) else {
        // The count is about the selected server's entries, which can differ from the leader's.
        let name = format!("{}'s copies", table.heading.name_of(node.id, input));
        let names = [format!("{name} ({})", last.goal()), name];
        Pen::new(buffer, area, 0)
            .skip(1)
            .write(&longest(&names[is_asked.into()..], room), theme.faint);

        for (column, index, count) in counts {
            let all = || input.outlook().copies(node, index).0.len();
            let number = if count.is_joint() { all() } else { count.has() };
            centre(
                &number.to_string(),
                style(count.is_enough()),
                area_of(column, area),
                buffer,
            );
        }
        return;
    };

    let quorum_counts = |count: Count| [count.outgoing.unwrap_or(count.voters), count.voters];
    for (side, (which, row)) in ["old", "new"].into_iter().zip(area.rows()).enumerate() {
        let QuorumCount { needs, of, .. } = quorum_counts(last)[side];
        let labels = [
            format!(
                "{which}: {}, needs {needs}",
                list_of(input.story.names(), both[side])
            ),
            format!("{which} voters: needs {needs} of {of}"),
            format!("{which}: needs {needs}"),
        ];

        // A committed entry may have had other voters, so its column is free for the label.
        let mut open = counts
            .iter()
            .filter(|(_, index, _)| *index > node.commit)
            .peekable();
        let room = open
            .peek()
            .map_or(room, |(column, ..)| column.offset.saturating_sub(2));
        Pen::new(buffer, row, 0)
            .skip(1)
            .write(&longest(&labels, room), theme.base);

        for (column, _, count) in open {
            let quorum_count = quorum_counts(*count)[side];
            let check = if quorum_count.is_enough() {
                glyph::CHECK
            } else {
                ' '
            };
            let forms = [
                format!("has {} {check}", quorum_count.has),
                format!("{}{check}", quorum_count.has),
            ];
            let cell = area_of(column, row);
            centre(
                &longest(&forms, cell.width),
                style(quorum_count.is_enough()),
                cell,
                buffer,
            );
        }
    }
}
