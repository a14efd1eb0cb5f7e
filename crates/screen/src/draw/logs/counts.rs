//! Draws the footer of the logs, which counts the replicas of the selected server's entries. During
//! joint consensus it has two rows, because an entry needs two majorities (§6).

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::playground::{Condition, NodeView, RoleView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::columns::LogColumn;
use super::table::LogTableLayout;
use super::{cell_area, write_centred};
use crate::describe::prediction::{Count, QuorumCount, count_copies_on_disk};
use crate::draw::text::{Pen, choose_longest_fitting};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::shown::CopyCounts;

/// The replica count of the last entry in a column.
struct ColumnCount<'t> {
    column: &'t LogColumn,
    index: LogIndex,
    count: Count,
}

/// The replica counts of one server's visible entries.
struct ReplicaCounts<'t> {
    node: &'t NodeView,
    columns: Vec<ColumnCount<'t>>,
    /// The count of the newest visible entry. The label shows the majority that this entry needs.
    newest_count: Count,
    /// The room for the label, below the headings of the lanes.
    label_width: u16,
}

/// One of the two sets of voters in a joint configuration.
#[derive(Clone, Copy)]
enum VoterSet {
    Old,
    New,
}

impl VoterSet {
    const fn name(self) -> &'static str {
        match self {
            Self::Old => "old",
            Self::New => "new",
        }
    }

    /// Returns this set's part of a count. A count that isn't joint applies to both sets.
    fn select_count(self, count: Count) -> QuorumCount {
        match self {
            Self::Old => count.outgoing.unwrap_or(count.voters),
            Self::New => count.voters,
        }
    }
}

/// Returns the selected server, unless it is down. The footer counts this server's entries.
fn find_counted_server<'a>(input: &FrameInput<'a>) -> Option<&'a NodeView> {
    let selected_id = input.view.selected(input.cluster)?;
    let node = input.cluster.node(selected_id)?;
    if node.condition == Condition::Down {
        None
    } else {
        Some(node)
    }
}

/// Returns the old and the new voters, if the selected server's last entry needs a majority of
/// both.
pub(super) fn find_joint_voters<'a>(input: &FrameInput<'a>) -> Option<[&'a BTreeSet<NodeId>; 2]> {
    let node = find_counted_server(input)?;
    if !input.view.shown().tallies || !node.log.configuration().is_joint() {
        return None;
    }

    // The server that counts the replicas decides by its configuration which voters matter.
    let (_, counting_server) = input
        .outlook()
        .find_holders_and_counting_server(node, node.log.last_index());
    let configuration = counting_server.log.configuration();
    let old_voters = configuration.outgoing.as_ref()?;
    Some([old_voters, &configuration.voters])
}

/// Draws below each column how many servers have the selected server's entry on disk.
pub(super) fn draw_replica_counts(
    input: &FrameInput<'_>,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let Some(node) = find_counted_server(input) else {
        return;
    };

    let has_uncommitted_entries = node.log.last_index() > node.commit;
    let is_wanted = has_uncommitted_entries || input.explicitly_selected_server().is_some();
    if !is_wanted || table.shown.copy_counts == CopyCounts::None {
        return;
    }

    let Some(counts) = ReplicaCounts::new(input, table, node) else {
        return;
    };

    if let Some([old_voters, new_voters]) = find_joint_voters(input)
        && area.height > 1
        && table.shown.majority_of_voters
    {
        let voter_sets = [(VoterSet::Old, old_voters), (VoterSet::New, new_voters)];
        for ((voter_set, voters), row) in voter_sets.into_iter().zip(area.rows()) {
            counts.draw_voter_set_row(input, voter_set, voters, theme, row, buffer);
        }
    } else {
        counts.draw_single_row(input, table, theme, area, buffer);
    }
}

impl<'t> ReplicaCounts<'t> {
    /// Counts the replicas of each visible entry of `node`. Returns `None` if it has no such entry.
    fn new(input: &FrameInput<'_>, table: &'t LogTableLayout<'_>, node: &'t NodeView) -> Option<Self> {
        let mut columns = Vec::new();
        for column in &table.columns {
            let index = LogIndex::new(column.span.last);
            if node.log.entry(index).is_some() {
                let count = count_copies_on_disk(node, index, input.cluster);
                columns.push(ColumnCount { column, index, count });
            }
        }

        let newest_count = columns.last()?.count;
        Some(Self {
            node,
            columns,
            newest_count,
            label_width: table.heading.width().saturating_sub(2),
        })
    }

    /// Draws a label such as `S1's copies (needs 3)`, and one number for each entry.
    fn draw_single_row(
        &self,
        input: &FrameInput<'_>,
        table: &LogTableLayout<'_>,
        theme: &Theme,
        row: Rect,
        buffer: &mut Buffer,
    ) {
        // The label names the server, because its entries can differ from the leader's.
        let short_label = format!("{}'s copies", table.heading.format_name(self.node.id, input));
        // A follower needs no copies, because its leader tells it what is committed.
        let is_leader = matches!(self.node.role, RoleView::Leader { .. });
        let shows_majority = table.shown.majority_of_servers && is_leader;
        let mut labels = vec![short_label.clone()];
        if shows_majority {
            let needed_majority = self.newest_count.format_needed_majority();
            labels.insert(0, format!("{short_label} ({needed_majority})"));
        }
        let label = choose_longest_fitting(&labels, self.label_width);
        Pen::new(buffer, row, 0).skip(1).write(&label, theme.faint);

        for &ColumnCount { column, index, count } in &self.columns {
            // A joint count has two numbers, so show the total of all servers with the entry.
            let replica_count = if count.is_joint() {
                let (holders, _) = input.outlook().find_holders_and_counting_server(self.node, index);
                holders.len()
            } else {
                count.has()
            };
            let style = if shows_majority {
                majority_style(count.is_enough(), theme)
            } else {
                theme.base
            };
            write_centred(&replica_count.to_string(), style, cell_area(column, row), buffer);
        }
    }

    /// Draws the counts among the old or the new voters: a label such as `old: needs 2`, and e.g.
    /// `has 1` for each uncommitted entry.
    fn draw_voter_set_row(
        &self,
        input: &FrameInput<'_>,
        voter_set: VoterSet,
        voters: &BTreeSet<NodeId>,
        theme: &Theme,
        row: Rect,
        buffer: &mut Buffer,
    ) {
        let set_name = voter_set.name();
        let QuorumCount {
            needs: majority,
            of: voter_count,
            ..
        } = voter_set.select_count(self.newest_count);
        let labels = [
            format!(
                "{set_name}: {}, needs {majority}",
                input.story.names().format_list(voters)
            ),
            format!("{set_name} voters: needs {majority} of {voter_count}"),
            format!("{set_name}: needs {majority}"),
        ];

        // A committed entry may have had other voters, so it gets no count, and the label may use
        // its column.
        let uncommitted_columns = || self.columns.iter().filter(|entry| entry.index > self.node.commit);
        let label_width = match uncommitted_columns().next() {
            Some(first_uncommitted) => first_uncommitted.column.offset.saturating_sub(2),
            None => self.label_width,
        };
        Pen::new(buffer, row, 0)
            .skip(1)
            .write(&choose_longest_fitting(&labels, label_width), theme.base);

        for &ColumnCount { column, count, .. } in uncommitted_columns() {
            let quorum_count = voter_set.select_count(count);
            let is_majority = quorum_count.is_enough();
            let check = if is_majority { glyph::CHECK } else { ' ' };
            let wordings = [
                format!("has {} {check}", quorum_count.has),
                format!("{}{check}", quorum_count.has),
            ];

            let area = cell_area(column, row);
            let text = choose_longest_fitting(&wordings, area.width);
            write_centred(&text, majority_style(is_majority, theme), area, buffer);
        }
    }
}

const fn majority_style(is_majority: bool, theme: &Theme) -> Style {
    if is_majority { theme.good } else { theme.warn }
}
