//! Prompts. They replace the timeline and the key bar, so that they cover nothing that the user
//! needs.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_server::machine::plain;
use raft_simulator::__private::explain::list_of;
use raft_simulator::__private::{MachineVtable, ServerName, ServerNames};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::widgets::{Clear, Widget};
use tui_input::Input;

use super::label;
use super::text::{Pen, fit, width};
use crate::draw::theme::Theme;
use crate::state::servers::Servers;
use crate::state::view::{PaneInput, PartitionDraft, SaveDialog};

/// Clears the area and fills it with the background of prompts.
fn strip(theme: &Theme, area: Rect, buffer: &mut Buffer) {
    Clear.render(area, buffer);
    buffer.set_style(area, theme.bar);
}

/// Draws a label and the typed text. If the text is too long, shows the part around the text
/// cursor. Returns the position of the text cursor.
pub fn input(label: &str, input: &Input, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Option<Position> {
    if area.is_empty() {
        return None;
    }
    let mut pen = Pen::new(buffer, area, 0);
    pen.write(label, theme.accent);
    let room = pen.left();
    if room < 2 {
        return None;
    }
    let scroll = input.visual_scroll(usize::from(room - 1));
    let mut skipped = 0;
    let shown: String = input
        .value()
        .chars()
        .skip_while(|character| {
            let is_before = skipped < scroll;
            skipped += usize::from(width(character.encode_utf8(&mut [0; 4])));
            is_before
        })
        .collect();
    pen.write(&shown, theme.strong);
    let cursor = u16::try_from(input.visual_cursor().saturating_sub(scroll)).unwrap_or(u16::MAX);
    let x = area.x + width(label) + cursor.min(room - 1);
    Some(Position::new(x, area.y))
}

/// Draws the prompt for a value to propose.
pub fn propose(
    pane_input: &PaneInput<'_>,
    typed: &Input,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    strip(theme, area, buffer);
    let to = pane_input
        .view
        .proposal_goal(pane_input.snapshot)
        .map(|id| pane_input.story.names().of(id));
    let label = to.map_or_else(|| " Propose: ".to_owned(), |to| format!(" Propose at {to}: "));
    let vtable = pane_input.story.machine_vtable();
    let own = vtable.is_custom_machine().then(|| own_examples(vtable));
    let examples = match pane_input.view.servers {
        Servers::Simulated => "x=7 · set x 7 · get x · delete x · cas x 7 8 · append x 1",
        Servers::Live | Servers::Recorded => "x=7 · get x · delete x",
    };
    hint(
        own.as_deref().unwrap_or(examples),
        "Enter · Esc",
        theme,
        area,
        buffer,
    );
    input(&label, typed, theme, area, buffer)
}

/// Lists the first examples of a user's state machine.
fn own_examples(vtable: &MachineVtable) -> String {
    let mut examples: Vec<String> = Vec::new();
    for example in (1..=8).map(vtable.example).map(|line| plain(&line)) {
        if !examples.contains(&example) {
            examples.push(example);
        }
    }
    examples.join(" · ")
}

/// Draws the prompt for a story filter.
pub fn filter(
    typed: &Input,
    names: &ServerNames,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    strip(theme, area, buffer);
    let server = names.all().take(3).last().map_or("S3", |(_, name)| name);
    hint(
        &format!("{server} · election leader commit cut crash · any text; all words must fit"),
        "Enter · Esc all",
        theme,
        area,
        buffer,
    );
    input(" Show only: ", typed, theme, area, buffer)
}

const SAVE_AS: &str = " Save as: ";

/// Draws the prompt for the name of a save.
pub fn save(dialog: &SaveDialog, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Option<Position> {
    strip(theme, area, buffer);
    match &dialog.overwrite {
        Some(file) => {
            let row = Rect { height: 1, ..area };
            let row = Rect {
                y: area.bottom().saturating_sub(1),
                ..row
            };
            let text = format!(" {file} exists. Enter overwrites it · Esc keeps it ");
            Pen::new(buffer, row, 0).write(&text, theme.alarm);
        }
        None => hint("a name, or a path", "Enter · Esc", theme, area, buffer),
    }
    input(SAVE_AS, &dialog.name, theme, area, buffer)
}

/// Like [`save`], while it offers the earlier name. That looks selected, because typing replaces it.
pub(super) fn save_again(
    dialog: &SaveDialog,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    strip(theme, area, buffer);
    hint(
        "save again under this name, or type another",
        "Enter · Esc",
        theme,
        area,
        buffer,
    );
    let cursor = input(SAVE_AS, &dialog.name, theme, area, buffer)?;

    let left = area.x + width(SAVE_AS);
    buffer.set_style(
        Rect::new(left, cursor.y, cursor.x.saturating_sub(left), 1),
        theme.chosen,
    );
    Some(cursor)
}

/// Draws the dialog for a partition.
pub fn partition(
    draft: &PartitionDraft,
    names: &ServerNames,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    strip(theme, area, buffer);
    let mut pen = Pen::new(buffer, area, 0);
    pen.write(" Partition ", theme.accent);
    for (place, group) in groups_in_words(draft, names, pen.left()).iter().enumerate() {
        if place > 0 {
            pen.write(&format!(" {} ", '|'), theme.wall);
        }
        let style = if place == draft.target {
            theme.chosen
        } else {
            theme.strong
        };
        pen.write(group, style);
    }
    let nodes: usize = draft.groups.iter().map(BTreeSet::len).sum();
    let how = if nodes > 9 {
        "type a server's whole number to move it · | new group"
    } else {
        "digits move a server into the marked group · | new group"
    };
    hint(how, "Enter · Esc", theme, area, buffer);
}

/// Lists the servers of each group. Digits move them, so a name gives way to its number if room is short.
fn groups_in_words(draft: &PartitionDraft, names: &ServerNames, room: u16) -> Vec<String> {
    let listed = |server: &dyn Fn(NodeId) -> String, gap: &str| -> Vec<String> {
        let of_group = |group: &BTreeSet<NodeId>| {
            let servers: Vec<String> = group.iter().map(|id| server(*id)).collect();
            format!("{{{}}}", servers.join(gap))
        };
        draft.groups.iter().map(of_group).collect()
    };

    let brief = label::cut(names, label::ORDINARY_NAME);
    let groups = if label::hide_numbers(names) {
        listed(&|id| format!("{} {}", id.number(), brief.of(id)), ", ")
    } else {
        let of_group = |group| format!("{{{}}}", list_of(&brief, group));
        draft.groups.iter().map(of_group).collect()
    };
    if names.is_empty() || width(&groups.join(" | ")) <= room {
        return groups;
    }
    listed(&|id| id.number().to_string(), " ")
}

/// Draws the prompt for the other end of a link.
pub fn link(from: ServerName<'_>, one_way: bool, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    strip(theme, area, buffer);
    let (what, explanation) = if one_way {
        (
            format!(" Cut or restore {from} → "),
            "Digit: the receiver. The opposite direction keeps working",
        )
    } else {
        (
            format!(" Cut or restore {from} ─ "),
            "Digit: the other server. Both directions are cut",
        )
    };
    Pen::new(buffer, area, 0)
        .write(&what, theme.accent)
        .write("?", theme.chosen);
    hint(explanation, "Esc", theme, area, buffer);
}

/// Draws the second row of a prompt: examples, and the keys that close it.
fn hint(text: &str, keys: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let mut pen = Pen::new(buffer, area, area.height.saturating_sub(1));
    let room = area.width.saturating_sub(width(keys) + 4);
    pen.skip(1).write(&fit(text, room), theme.bar);
    pen.align_right(width(keys) + 1).write(keys, theme.accent);
}
