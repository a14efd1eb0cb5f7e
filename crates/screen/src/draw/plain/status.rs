//! The whole cluster as plain text: a row for each server, and the faults that are on.

use std::ops::RangeInclusive;

use raft_consensus::__private::AnyRule;
use raft_consensus::types::{LogIndex, Payload};
use raft_play_files::__private::Labels;
use raft_server::machine::Inspect;
use raft_simulator::__private::explain::list_of;
use raft_simulator::__private::{own_disks, played_in};
use raft_simulator::playground::{NodeView, World};

use super::{GAP, Printout};
use crate::cluster::position::PRESENT;
use crate::cluster::story::Story;
use crate::describe::content;
use crate::describe::server::Standing;
use crate::draw::text::{fit, width};
use crate::state::frame::Frame;
use crate::state::view::{Scene, View};

/// The room for the logs in a line of 80 columns.
const LOG_COLUMNS: u16 = 54;
/// Maximum width of a command.
const COMMAND_COLUMNS: u16 = 20;

/// Returns the answer to `status` for a cluster without a screen.
pub fn status_of<M: Inspect + Default>(world: &mut World<M>, labels: Option<&Labels>) -> Printout {
    let scene = Scene {
        snapshot: &world.snapshot(),
        story: &Story::of(played_in(world), labels),
        journey: &PRESENT,
        view: &View::default(),
        clients: None,
        disk: None,
    };
    let frame = Frame {
        disks: &own_disks(world),
        ..Frame::plain(scene)
    };

    let mut out = Printout::default();
    out.timed(scene.snapshot.now, "status:");
    print(&frame, &mut out);
    out
}

pub(crate) fn print(frame: &Frame<'_>, out: &mut Printout) {
    let scene = &frame.scene;
    let nodes = &scene.snapshot.nodes;
    let names = scene.story.names();
    let indices = newest_indices(scene);

    let mut heading = ["id", "role", "term", "commit"].map(str::to_owned).to_vec();
    heading.extend(indices.clone().map(|index| format!("#{index}")));
    let row = |node: &NodeView| {
        let mut cells = vec![
            names.of(node.id).to_string(),
            Standing::own(node, scene.snapshot).words()[0].to_owned(),
            node.term.to_string(),
            scene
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
                    .map(|index| cell(scene, node, LogIndex::new(index))),
            );
        }
        cells
    };
    out.table([heading].into_iter().chain(nodes.iter().map(row)));

    if !indices.is_empty() {
        let bare = if scene.is_board() { "a term, or " } else { "" };
        let mut legend = format!("Each entry is {bare}term:command.");
        if !scene.view.shows_values() {
            legend += " The note hides what is committed.";
        }
        if nodes
            .iter()
            .any(|node| is_open(scene, node, node.log.last_index()))
        {
            legend += " * means not known to be committed.";
        }
        out.item(&legend);
    }
    faults(frame, out);
}

/// Returns as many of the last indices as fit into a line.
fn newest_indices(scene: &Scene<'_>) -> RangeInclusive<u64> {
    let nodes = &scene.snapshot.nodes;
    let last = nodes
        .iter()
        .map(|node| node.log.last_index().number())
        .max()
        .unwrap_or(0);

    let mut first = last + 1;
    let mut used = 0;
    while first > 1 {
        let index = LogIndex::new(first - 1);
        let cells = nodes.iter().map(|node| width(&cell(scene, node, index)));
        used += cells.fold(width(&format!("#{index}")), u16::max) + width(GAP);
        if used > LOG_COLUMNS {
            break;
        }
        first -= 1;
    }
    first..=last
}

fn is_open(scene: &Scene<'_>, node: &NodeView, index: LogIndex) -> bool {
    match scene.commit(node) {
        Some(commit) => index > commit,
        // A server that is down has no commit index, but an entry without a mark would look committed.
        None => {
            scene.view.shows_values()
                && node.log.entry(index).is_some()
                && !scene.snapshot.is_committed(node, index)
        }
    }
}

fn cell(scene: &Scene<'_>, node: &NodeView, index: LogIndex) -> String {
    let Some(entry) = node.log.entry(index) else {
        let is_compacted = index < node.log.first_index();
        return if is_compacted { "snapshot" } else { "" }.to_owned();
    };

    let mark = if is_open(scene, node, index) { "*" } else { "" };
    if entry.payload == Payload::Noop && scene.is_board() {
        return format!("{}{mark}", entry.term);
    }
    let command = content::in_log(&node.log, index, entry, scene.story);
    format!("{}:{}{mark}", entry.term, fit(&command, COMMAND_COLUMNS))
}

fn faults(frame: &Frame<'_>, out: &mut Printout) {
    let scene = &frame.scene;
    let snapshot = scene.snapshot;
    let names = scene.story.names();
    let mut list = |title: &str, items: Vec<String>, gap: &str| {
        if !items.is_empty() {
            out.item(&format!("{title}: {}", items.join(gap)));
        }
    };

    let groups = snapshot.partition.iter().map(|group| list_of(names, group));
    list("Partition", groups.collect(), " | ");

    let cuts = scene.cut_links().into_iter().map(|cut| {
        let sign = if cut.is_both_ways { '-' } else { '→' };
        format!("{}{sign}{}", names.of(cut.from), names.of(cut.to))
    });
    list("Cut links", cuts.collect(), ", ");

    let faults = frame.faults().into_iter().map(|fault| fault.with_site(names));
    list("Faults", faults.collect(), ", ");

    let rules = AnyRule::broken_in(snapshot.settings.rules).map(|rule| rule.word().to_owned());
    list("Rules that are off", rules.collect(), ", ");
    list(
        "Violated",
        snapshot.broken.iter().map(ToString::to_string).collect(),
        ", ",
    );
}
