//! State changes of the prompts and dialogs.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{ClusterView, Command, ServerNames};
use tui_input::Input;

use super::view::{OpenDialog, OpenRow, PartitionDraft};
use crate::cluster::story::TimeDirection;

/// Returns a partition draft that cuts `selected` off. The other servers keep their groups.
pub fn partition_draft(cluster: &ClusterView, selected: NodeId) -> PartitionDraft {
    let mut groups = cluster.partition.clone();
    if groups.is_empty() {
        groups.push(cluster.nodes.iter().map(|node| node.id).collect());
    }

    for group in &mut groups {
        group.remove(&selected);
    }
    groups.retain(|group| !group.is_empty());
    groups.insert(0, BTreeSet::from([selected]));
    PartitionDraft { groups, target: 0 }
}

/// Returns the current partition as a draft whose target is the group of `selected`. Without a
/// partition, the draft cuts that server off.
pub(crate) fn draft_current_partition(cluster: &ClusterView, selected: NodeId) -> PartitionDraft {
    match cluster
        .partition
        .iter()
        .position(|group| group.contains(&selected))
    {
        Some(target) => PartitionDraft {
            groups: cluster.partition.clone(),
            target,
        },
        None => partition_draft(cluster, selected),
    }
}

/// Moves a server into the target group. If it is there already, moves it into the next group.
pub fn move_node(draft: &mut PartitionDraft, node: NodeId) {
    let Some(old_group) = draft.groups.iter().position(|group| group.contains(&node)) else {
        return;
    };
    let new_group = if old_group == draft.target {
        (old_group + 1) % draft.groups.len()
    } else {
        draft.target
    };

    draft.groups[old_group].remove(&node);
    draft.groups[new_group].insert(node);
}

/// Makes an empty group the target. Adds a group if none is empty.
pub fn new_group(draft: &mut PartitionDraft) {
    if let Some(empty_group) = draft.groups.iter().position(BTreeSet::is_empty) {
        draft.target = empty_group;
        return;
    }

    draft.groups.push(BTreeSet::new());
    draft.target = draft.groups.len() - 1;
}

/// Converts a partition draft to the command that partitions the network. Skips empty groups.
///
/// # Errors
///
/// Returns a message for the user if all servers are in one group.
pub fn partition(draft: &PartitionDraft) -> Result<Command, String> {
    let groups: Vec<Vec<NodeId>> = draft
        .groups
        .iter()
        .filter(|group| !group.is_empty())
        .map(|group| group.iter().copied().collect())
        .collect();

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
pub(crate) fn toggle_link_command(
    cluster: &ClusterView,
    names: &ServerNames,
    from: NodeId,
    to: NodeId,
    one_way: bool,
) -> Result<Command, String> {
    if cluster.node(to).is_none() {
        return Err(format_missing_server_error(cluster, names, to));
    }
    if from == to {
        return Err(format!("{} has no link to itself", names.of(from)));
    }
    if are_partitioned(cluster, from, to) {
        return Err(format!(
            "{} and {} are already partitioned. h heals",
            names.of(from),
            names.of(to)
        ));
    }

    let is_cut = cluster.cut.contains(&(from, to));
    let is_cut_both_ways = is_cut && cluster.cut.contains(&(to, from));
    Ok(if one_way && is_cut {
        Command::MendOneWay { from, to }
    } else if one_way {
        Command::CutOneWay { from, to }
    } else if is_cut_both_ways {
        Command::Mend { from, to }
    } else {
        Command::Cut { from, to }
    })
}

/// Returns true if a partition separates the two servers.
fn are_partitioned(cluster: &ClusterView, from: NodeId, to: NodeId) -> bool {
    let groups = &cluster.partition;
    let are_in_same_group = groups
        .iter()
        .any(|group| group.contains(&from) && group.contains(&to));
    !groups.is_empty() && !are_in_same_group
}

/// Returns the error for a server that doesn't exist, e.g.
/// `There is no S7. The servers are S1 to S5`.
pub(crate) fn format_missing_server_error(cluster: &ClusterView, names: &ServerNames, id: NodeId) -> String {
    // Custom names don't form a range, so they are listed. The missing server is given by its
    // number, because its default name could be the custom name of another server.
    if !names.is_empty() {
        let servers = names.format_list(cluster.nodes.iter().map(|node| &node.id));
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

/// Fills the dialog with the saves that match its typed filter. Selects the save with exactly that
/// name, or else the first one.
pub fn filter(dialog: &mut OpenDialog) {
    let query = dialog.filter.value().trim().to_lowercase();
    dialog.rows = dialog
        .all_rows
        .iter()
        .filter(|save| matches_query(save, &query))
        .cloned()
        .collect();

    let exact_match = dialog
        .rows
        .iter()
        .position(|save| save.name.to_lowercase() == query);
    dialog.chosen = exact_match.unwrap_or(0);
}

/// True if each word of the lowercase `query` occurs in the save's name, title or description.
fn matches_query(save: &OpenRow, query: &str) -> bool {
    let description = match save.included_scene_description() {
        Some(about) => format!("{} {}", about.topic, about.shows),
        None => String::new(),
    };
    let searched_text = format!("{} {} {description}", save.name, save.title).to_lowercase();

    query
        .split_whitespace()
        .all(|word| searched_text.contains(strip_plural_suffix(word)))
}

/// Removes a final `s`, so that `snapshots` also finds `snapshot`. Short words stay unchanged.
fn strip_plural_suffix(word: &str) -> &str {
    match word.strip_suffix('s') {
        Some(stem) if stem.len() > 3 => stem,
        Some(_) | None => word,
    }
}

/// The input history of a prompt, for `↑` and `↓`.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// The lines, oldest first. The same line is never stored twice in a row.
    lines: Vec<String>,
    /// The line that is shown, by index. `None` if the user types a new one.
    shown_index: Option<usize>,
    /// The unfinished new line, stored while earlier ones are shown.
    draft: String,
}

impl History {
    /// The maximum number of stored lines.
    const LIMIT: usize = 200;

    /// Appends a line that the user has entered, unless it is blank or repeats the previous line.
    pub fn remember(&mut self, line: &str) {
        self.shown_index = None;

        let is_repeated = self.lines.last().is_some_and(|last| last == line);
        if line.trim().is_empty() || is_repeated {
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
        self.shown_index = None;
    }

    /// Replaces `input` with the previous or the next line of the history. Returns false if no such
    /// line exists.
    pub fn walk(&mut self, direction: TimeDirection, input: &mut Input) -> bool {
        let new_index = match (self.shown_index, direction) {
            (None, TimeDirection::Back) => self.lines.len().checked_sub(1),
            (Some(index), TimeDirection::Back) => index.checked_sub(1),
            (None, TimeDirection::Forward) => None,
            (Some(index), TimeDirection::Forward) => Some(index + 1),
        };
        let Some(new_index) = new_index else {
            return false;
        };

        // Keep the unfinished line when the user starts to browse.
        if self.shown_index.is_none() {
            input.value().clone_into(&mut self.draft);
        }

        if let Some(line) = self.lines.get(new_index) {
            self.shown_index = Some(new_index);
            *input = Input::new(line.clone());
        } else {
            // The unfinished line comes after the newest one.
            self.shown_index = None;
            *input = Input::new(self.draft.clone());
        }
        true
    }
}

/// Moves the selection in a list one row up or down. It stops at both ends.
pub fn choose(selected_row: &mut usize, row_count: usize, direction: TimeDirection) {
    let last_row = row_count.saturating_sub(1);
    *selected_row = match direction {
        TimeDirection::Back => selected_row.saturating_sub(1),
        TimeDirection::Forward => (*selected_row + 1).min(last_row),
    };
}

/// Inserts pasted text at the cursor, with `↵` between its lines. Inserts nothing if the result
/// would be too long.
pub fn paste(input: &mut Input, text: &str) {
    if !has_room_for_paste(input, text) {
        return;
    }

    let mut new_value: String = input.value().chars().take(input.cursor()).collect();
    new_value.push_str(&to_single_line(text));
    let new_cursor = new_value.chars().count();
    new_value.extend(input.value().chars().skip(input.cursor()));

    *input = Input::new(new_value).with_cursor(new_cursor);
}

/// Replaces inner line breaks with `↵` and tabs with spaces, and drops other control characters.
/// For example, `"a\r\nb\n"` becomes `"a↵b"`.
fn to_single_line(text: &str) -> String {
    let text = text.trim_matches(['\r', '\n']).replace("\r\n", "\n");

    let mut line = String::new();
    for character in text.chars() {
        match character {
            // The last three are the vertical tab, and Unicode's line and paragraph separators.
            '\r' | '\n' | '\u{b}' | '\u{2028}' | '\u{2029}' => line.push(LINE_BREAK_MARK),
            '\t' => line.push(' '),
            _ if character.is_control() => {}
            _ => line.push(character),
        }
    }
    line
}

/// True if `input` and `text` together have at most [`PASTE_LIMIT`] characters.
pub(crate) fn has_room_for_paste(input: &Input, text: &str) -> bool {
    let mut characters = input.value().chars().chain(text.chars());
    let first_excess_character = characters.nth(PASTE_LIMIT);
    first_excess_character.is_none()
}

/// Marks a line break in pasted text, because a prompt has only one line.
pub(crate) const LINE_BREAK_MARK: char = '↵';
/// The error for pasted text with line breaks, if the prompt or the command takes only one line.
pub(crate) const SEVERAL_LINES_ERROR: &str =
    "This takes one line, but the pasted text has several. Delete each ↵.";

/// The maximum length of a line after a paste, in characters. It is enough for the longest typed logs.
pub(crate) const PASTE_LIMIT: usize = 25_000;
