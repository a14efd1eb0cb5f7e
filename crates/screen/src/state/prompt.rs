//! State changes of the prompts and dialogs.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;
use raft_simulator::__private::explain::list_of;
use raft_simulator::playground::{ClusterView, Command};
use tui_input::Input;

use super::view::{OpenDialog, OpenRow, PartitionDraft};
use crate::cluster::story::Step;
#[expect(deprecated, reason = "released paths stay")]
pub use crate::released::words::{link, no_such_node};

/// Returns a partition draft that isolates `selected` from all other servers.
pub fn partition_draft(cluster: &ClusterView, selected: NodeId) -> PartitionDraft {
    let others = cluster
        .nodes
        .iter()
        .map(|node| node.id)
        .filter(|&id| id != selected);
    PartitionDraft {
        groups: vec![BTreeSet::from([selected]), others.collect()],
        target: 0,
    }
}

/// Moves a server into the target group. If it is there already, moves it into the next group.
pub fn move_node(draft: &mut PartitionDraft, node: NodeId) {
    let Some(home) = draft.groups.iter().position(|group| group.contains(&node)) else {
        return;
    };
    let goal = if home == draft.target {
        (home + 1) % draft.groups.len()
    } else {
        draft.target
    };
    draft.groups[home].remove(&node);
    draft.groups[goal].insert(node);
}

/// Makes another group the target. Adds a group only if no group is empty.
pub fn new_group(draft: &mut PartitionDraft) {
    if let Some(empty) = draft.groups.iter().position(BTreeSet::is_empty) {
        draft.target = empty;
        return;
    }
    draft.groups.push(BTreeSet::new());
    draft.target = draft.groups.len() - 1;
}

/// Returns the command for a partition draft.
///
/// # Errors
///
/// Returns a message for the user if all servers are in one group.
pub fn partition(draft: &PartitionDraft) -> Result<Command, String> {
    let filled = draft.groups.iter().filter(|group| !group.is_empty());
    let groups: Vec<Vec<NodeId>> = filled.map(|group| group.iter().copied().collect()).collect();
    if groups.len() < 2 {
        return Err("All servers are in one group. Move one to another group".to_owned());
    }
    Ok(Command::Partition(groups))
}

/// Returns the command that toggles a link: cuts it, or restores it if it is cut.
///
/// # Errors
///
/// Returns a message for the user if there is no such link, or if a partition separates the
/// servers.
pub(crate) fn toggle_link(
    cluster: &ClusterView,
    names: &ServerNames,
    from: NodeId,
    to: NodeId,
    one_way: bool,
) -> Result<Command, String> {
    if cluster.node(to).is_none() {
        return Err(missing_server(cluster, names, to));
    }
    if from == to {
        return Err(format!("{} has no link to itself", names.of(from)));
    }
    if are_parted(cluster, from, to) {
        return Err(format!(
            "{} and {} are already partitioned. h heals",
            names.of(from),
            names.of(to)
        ));
    }
    let is_cut = |from, to| cluster.cut.contains(&(from, to));
    Ok(match (one_way, is_cut(from, to), is_cut(to, from)) {
        (true, false, _) => Command::CutOneWay { from, to },
        (true, true, _) => Command::MendOneWay { from, to },
        (false, true, true) => Command::Mend { from, to },
        (false, false, _) | (false, _, false) => Command::Cut { from, to },
    })
}

/// Returns true if the partition separates two servers.
fn are_parted(cluster: &ClusterView, from: NodeId, to: NodeId) -> bool {
    let partition = &cluster.partition;
    !partition.is_empty()
        && !partition
            .iter()
            .any(|group| group.contains(&from) && group.contains(&to))
}

/// Returns the message for a server that doesn't exist.
pub(crate) fn missing_server(cluster: &ClusterView, names: &ServerNames, id: NodeId) -> String {
    // Own names have no range. One of them can also be the usual name of the server that is missing.
    if !names.is_empty() {
        let servers = list_of(names, cluster.nodes.iter().map(|node| &node.id));
        return format!("There is no server {}. The servers are {servers}", id.number());
    }

    match (cluster.nodes.first(), cluster.nodes.last()) {
        (Some(first), Some(last)) if first.id != last.id => {
            format!("There is no {id}. The servers are {} to {}", first.id, last.id)
        }
        (Some(only), _) => format!("There is no {id}. The only server is {}", only.id),
        (None, _) => format!("There is no {id}, because there are no servers"),
    }
}

/// Applies the dialog's filter to `shelf`, the list of all saves.
pub fn filter(dialog: &mut OpenDialog, shelf: &[OpenRow]) {
    let needle = dialog.filter.value().trim().to_lowercase();
    let left = shelf.iter().filter(|row| {
        let about = row
            .about()
            .map(|about| format!("{} {}", about.topic, about.shows));
        let text = format!("{} {} {}", row.name, row.title, about.unwrap_or_default()).to_lowercase();
        // `snapshots` also finds `snapshot`.
        let has = |word: &str| {
            text.contains(
                word.strip_suffix('s')
                    .filter(|stem| stem.len() > 3)
                    .unwrap_or(word),
            )
        };
        needle.split_whitespace().all(has)
    });
    dialog.rows = left.cloned().collect();
    let exact = dialog
        .rows
        .iter()
        .position(|row| row.name.to_lowercase() == needle);
    dialog.chosen = exact.unwrap_or(0);
}

/// The input history of a prompt, for `↑` and `↓`.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// The lines, oldest first. The same line is never stored twice in a row.
    lines: Vec<String>,
    /// The line that is shown, by index. `None` if the user types a new one.
    shown: Option<usize>,
    /// The unfinished new line, stored while earlier ones are shown.
    draft: String,
}

impl History {
    /// The maximum number of stored lines.
    const LIMIT: usize = 200;

    /// Stores a line that the user has entered.
    pub fn remember(&mut self, line: &str) {
        self.shown = None;
        if line.trim().is_empty() || self.lines.last().is_some_and(|last| last == line) {
            return;
        }
        if self.lines.len() == Self::LIMIT {
            self.lines.remove(0);
        }
        self.lines.push(line.to_owned());
    }

    /// Resets the position, so that `↑` starts at the newest line. Called when the user types or
    /// the prompt opens.
    pub fn restart(&mut self) {
        self.shown = None;
    }

    /// Puts the line before or after the shown one into the prompt. Returns false if no such line
    /// exists.
    pub fn walk(&mut self, step: Step, input: &mut Input) -> bool {
        let goal = match (self.shown, step) {
            (None, Step::Back) => self.lines.len().checked_sub(1),
            (Some(shown), Step::Back) => shown.checked_sub(1),
            (None, Step::Forward) => return false,
            (Some(shown), Step::Forward) => Some(shown + 1),
        };
        let Some(goal) = goal else { return false };
        if self.shown.is_none() {
            input.value().clone_into(&mut self.draft);
        }
        let line = self.lines.get(goal);
        self.shown = line.map(|_| goal);
        *input = Input::new(line.unwrap_or(&self.draft).clone());
        true
    }
}

/// Moves the selection in a list of `count` rows. It stops at both ends.
pub fn choose(chosen: &mut usize, count: usize, step: Step) {
    *chosen = match step {
        Step::Back => chosen.saturating_sub(1),
        Step::Forward => (*chosen + 1).min(count.saturating_sub(1)),
    };
}

/// Inserts pasted text at the cursor, with `↵` between its lines. Inserts nothing if it is too long.
pub fn paste(input: &mut Input, text: &str) {
    if !has_room(input, text) {
        return;
    }

    let lines = text.trim_matches(['\r', '\n']).replace("\r\n", "\n");
    let letters = lines.chars().filter_map(|letter| match letter {
        '\r' | '\n' | '\u{b}' | '\u{2028}' | '\u{2029}' => Some(LINE_END),
        '\t' => Some(' '),
        _ => (!letter.is_control()).then_some(letter),
    });

    let mut value: String = input
        .value()
        .chars()
        .take(input.cursor())
        .chain(letters)
        .collect();
    let cursor = value.chars().count();
    value.extend(input.value().chars().skip(input.cursor()));
    *input = Input::new(value).with_cursor(cursor);
}

/// True if a line has room for this text.
pub(crate) fn has_room(input: &Input, text: &str) -> bool {
    input
        .value()
        .chars()
        .chain(text.chars())
        .nth(PASTE_LIMIT)
        .is_none()
}

/// Stands for the end of a pasted line, because a prompt has only one.
pub(crate) const LINE_END: char = '↵';
/// The error for such a line in a place that takes only one.
pub(crate) const SEVERAL_LINES: &str = "This takes one line, but the pasted text has several. Delete each ↵.";

/// The maximum length of a line after a paste, in characters. It is enough for the longest typed logs.
pub(crate) const PASTE_LIMIT: usize = 25_000;
