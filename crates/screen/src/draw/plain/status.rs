//! The whole cluster as plain text: a row for each server, and the faults that are on.

use std::ops::RangeInclusive;

use raft_consensus::__private::AnyRule;
use raft_consensus::types::{LogIndex, Payload};
use raft_play_files::__private::LogTableLabels;
use raft_server::machine::Inspect;
use raft_simulator::__private::explain::list_of;
use raft_simulator::__private::{own_disks, played_in};
use raft_simulator::playground::{NodeView, World};

use super::{GAP, PlainPrintout};
use crate::cluster::position::PRESENT;
use crate::cluster::story::Story;
use crate::describe::content;
use crate::describe::server::ServerStatus;
use crate::draw::text::{fit, width};
use crate::state::frame::FrameInput;
use crate::state::view::{PaneInput, View};

/// The room for the logs in a line of 80 columns.
const LOG_COLUMNS: u16 = 54;
/// Maximum width of a command.
const COMMAND_COLUMNS: u16 = 20;

/// Returns the answer to `status` for a cluster without a screen.
pub fn status_of<M: Inspect + Default>(
    world: &mut World<M>,
    labels: Option<&LogTableLabels>,
) -> PlainPrintout {
    let input = PaneInput {
        snapshot: &world.snapshot(),
        story: &Story::of(played_in(world), labels),
        journey: &PRESENT,
        view: &View::default(),
        clients: None,
        disk: None,
    };
    let frame = FrameInput {
        disks: &own_disks(world),
        ..FrameInput::plain(input)
    };

    let mut out = PlainPrintout::default();
    out.timed(input.snapshot.now, "status:");
    print(&frame, &mut out);
    out
}

pub(crate) fn print(frame: &FrameInput<'_>, out: &mut PlainPrintout) {
    let input = &frame.pane_input;
    let nodes = &input.snapshot.nodes;
    let names = input.story.names();
    let indices = newest_indices(input);

    let mut heading = ["id", "role", "term", "commit"].map(str::to_owned).to_vec();
    heading.extend(indices.clone().map(|index| format!("#{index}")));
    let row = |node: &NodeView| {
        let mut cells = vec![
            names.of(node.id).to_string(),
            ServerStatus::own(node, input.snapshot).words()[0].to_owned(),
            node.term.to_string(),
            input
                .commit(node)
                .map_or_else(|| "-".to_owned(), |commit| commit.to_string()),
        ];
        let last = node.log.last_index().number();
        if last > 0 && last < *indices.start() {
            cells.push(format!("(its log ends at #{last})"));
        } else {
            cells.extend(
                indices
                    .clone()
                    .map(|index| cell(input, node, LogIndex::new(index))),
            );
        }
        cells
    };
    out.table([heading].into_iter().chain(nodes.iter().map(row)));

    if !indices.is_empty() {
        let bare = if input.is_board() { "a term, or " } else { "" };
        let mut legend = format!("Each entry is {bare}term:command.");
        if !input.view.shows_values() {
            legend += " The note hides what is committed.";
        }
        if nodes
            .iter()
            .any(|node| is_open(input, node, node.log.last_index()))
        {
            legend += " * means not known to be committed.";
        }
        out.item(&legend);
    }
    faults(frame, out);
}

/// Returns as many of the last indices as fit into a line.
fn newest_indices(input: &PaneInput<'_>) -> RangeInclusive<u64> {
    let nodes = &input.snapshot.nodes;
    let last = nodes
        .iter()
        .map(|node| node.log.last_index().number())
        .max()
        .unwrap_or(0);

    let mut first = last + 1;
    let mut used = 0;
    while first > 1 {
        let index = LogIndex::new(first - 1);
        let cells = nodes.iter().map(|node| width(&cell(input, node, index)));
        used += cells.fold(width(&format!("#{index}")), u16::max) + width(GAP);
        if used > LOG_COLUMNS {
            break;
        }
        first -= 1;
    }
    first..=last
}

fn is_open(input: &PaneInput<'_>, node: &NodeView, index: LogIndex) -> bool {
    match input.commit(node) {
        Some(commit) => index > commit,
        // A server that is down has no commit index, but an entry without a mark would look committed.
        None => {
            input.view.shows_values()
                && node.log.entry(index).is_some()
                && !input.snapshot.is_committed(node, index)
        }
    }
}

fn cell(input: &PaneInput<'_>, node: &NodeView, index: LogIndex) -> String {
    let Some(entry) = node.log.entry(index) else {
        let is_compacted = index < node.log.first_index();
        return if is_compacted { "snapshot" } else { "" }.to_owned();
    };

    let mark = if is_open(input, node, index) { "*" } else { "" };
    if entry.payload == Payload::Noop && input.is_board() {
        return format!("{}{mark}", entry.term);
    }
    let command = content::in_log(&node.log, index, entry, input.story);
    format!("{}:{}{mark}", entry.term, fit(&command, COMMAND_COLUMNS))
}

fn faults(frame: &FrameInput<'_>, out: &mut PlainPrintout) {
    let input = &frame.pane_input;
    let cluster = input.snapshot;
    let names = input.story.names();
    let mut list = |title: &str, items: Vec<String>, gap: &str| {
        if !items.is_empty() {
            out.item(&format!("{title}: {}", items.join(gap)));
        }
    };

    let groups = cluster.partition.iter().map(|group| list_of(names, group));
    list("Partition", groups.collect(), " | ");

    let cuts = input.cut_links().into_iter().map(|cut| {
        let sign = if cut.is_both_ways { '-' } else { '→' };
        format!("{}{sign}{}", names.of(cut.from), names.of(cut.to))
    });
    list("Cut links", cuts.collect(), ", ");

    let faults = frame.faults().into_iter().map(|fault| fault.with_site(names));
    list("Faults", faults.collect(), ", ");

    let rules = AnyRule::broken_in(cluster.settings.rules).map(|rule| rule.word().to_owned());
    list("Rules that are off", rules.collect(), ", ");
    list(
        "Violated",
        cluster.broken.iter().map(ToString::to_string).collect(),
        ", ",
    );
}
