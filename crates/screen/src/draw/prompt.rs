//! Prompts. They replace the timeline and the key bar, so that they cover nothing that the user
//! needs.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_server::machine::plain;
use raft_simulator::playground::{MachineVtable, ServerName, ServerNames};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::widgets::{Clear, Widget};
use tui_input::Input;
use unicode_ellipsis::truncate_str_leading;

use super::label;
use super::text::{Pen, fit, width};
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;
use crate::state::servers::Servers;
use crate::state::view::{PartitionDraft, SaveDialog};

const SAVE_LABEL: &str = " Save as: ";
/// The number of examples to request from a custom state machine. Duplicates are dropped.
const CUSTOM_EXAMPLE_COUNT: u64 = 8;

/// Clears the area and fills it with the background of prompts.
fn draw_background(theme: &Theme, area: Rect, buffer: &mut Buffer) {
    Clear.render(area, buffer);
    buffer.set_style(area, theme.bar);
}

/// Draws a label and the typed text, which scrolls to keep the text cursor visible. Returns the
/// position of the cursor, or `None` if there is no room for text.
pub fn draw_input_line(
    label: &str,
    field: &Input,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    if area.is_empty() {
        return None;
    }

    let mut pen = Pen::new(buffer, area, 0);
    pen.write(label, theme.accent);
    if pen.left() < 2 {
        return None;
    }

    // The last column stays free for the cursor.
    let max_cursor_column = pen.left() - 1;
    let scroll = field.visual_scroll(usize::from(max_cursor_column));
    pen.write(skip_columns(field.value(), scroll), theme.strong);

    let cursor_column = u16::try_from(field.visual_cursor().saturating_sub(scroll)).unwrap_or(u16::MAX);
    let x = area.x + width(label) + cursor_column.min(max_cursor_column);
    Some(Position::new(x, area.y))
}

/// Returns `text` without the characters that start in its first `columns` columns.
fn skip_columns(text: &str, columns: usize) -> &str {
    let mut skipped_columns = 0;
    for (offset, character) in text.char_indices() {
        if skipped_columns >= columns {
            return &text[offset..];
        }
        skipped_columns += usize::from(width(character.encode_utf8(&mut [0; 4])));
    }
    ""
}

/// Draws the prompt for a value to propose. Returns the position of the text cursor.
pub fn draw_propose_prompt(
    input: &FrameInput<'_>,
    field: &Input,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    draw_background(theme, area, buffer);

    let vtable = input.story.machine_vtable();
    let examples = if vtable.is_custom_machine() {
        &format_custom_examples(vtable)
    } else {
        match input.view.servers {
            Servers::Simulated => "x=7 · set x 7 · get x · delete x · cas x 7 8 · append x 1",
            Servers::Live | Servers::Recorded => "x=7 · get x · delete x",
        }
    };
    draw_hint_row(examples, "Enter · Esc", theme, area, buffer);

    let label = match input.view.proposal_goal(input.cluster) {
        Some(receiver) => format!(" Propose at {}: ", input.story.names().of(receiver)),
        None => " Propose: ".to_owned(),
    };
    draw_input_line(&label, field, theme, area, buffer)
}

/// Joins the first example commands of a custom state machine with ` · `, without duplicates.
fn format_custom_examples(vtable: &MachineVtable) -> String {
    let mut examples: Vec<String> = Vec::new();
    for number in 1..=CUSTOM_EXAMPLE_COUNT {
        let example = plain(&(vtable.example)(number));
        if !examples.contains(&example) {
            examples.push(example);
        }
    }
    examples.join(" · ")
}

/// Draws the prompt for a story filter. Returns the position of the text cursor.
pub fn draw_filter_prompt(
    field: &Input,
    names: &ServerNames,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    draw_background(theme, area, buffer);

    // The example is the third server's name, or the last name if there are fewer.
    let example_server = names.all().take(3).last().map_or("S3", |(_, name)| name);
    let examples =
        format!("{example_server} · election leader commit cut crash · any text; all words must fit");
    draw_hint_row(&examples, "Enter · Esc all", theme, area, buffer);

    draw_input_line(" Show only: ", field, theme, area, buffer)
}

/// Draws the prompt for the name of a save. Returns the position of the text cursor.
pub fn draw_save_prompt(
    dialog: &SaveDialog,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    draw_background(theme, area, buffer);

    if let Some(existing_file) = &dialog.overwrite {
        // A long path must not push the question off the screen.
        let question = " exists. Enter overwrites it · Esc keeps it ";
        let path_width = area.width.saturating_sub(width(question) + 1);
        let warning = format!(
            " {}{question}",
            truncate_str_leading(existing_file, path_width.into())
        );
        draw_warning_row(&warning, theme, area, buffer);
    } else {
        draw_hint_row("a name, or a path", "Enter · Esc", theme, area, buffer);
    }

    draw_input_line(SAVE_LABEL, &dialog.name, theme, area, buffer)
}

/// Draws a warning in the place of a prompt's hint.
fn draw_warning_row(warning: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let last_row = Rect {
        y: area.bottom().saturating_sub(1),
        height: 1,
        ..area
    };
    Pen::new(buffer, last_row, 0).write(warning, theme.alarm);
}

/// Like [`draw_save_prompt`], while the prompt offers the previous name.
pub(super) fn draw_save_prompt_with_previous_name(
    dialog: &SaveDialog,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    draw_background(theme, area, buffer);
    let hint = "save again under this name, or type another";
    draw_hint_row(hint, "Enter · Esc", theme, area, buffer);
    let cursor = draw_input_line(SAVE_LABEL, &dialog.name, theme, area, buffer)?;

    // The name looks selected, because typing replaces it.
    let name_x = area.x + width(SAVE_LABEL);
    let name_area = Rect::new(name_x, cursor.y, cursor.x.saturating_sub(name_x), 1);
    buffer.set_style(name_area, theme.chosen);
    Some(cursor)
}

/// Draws the prompt for a partition, and highlights the group into which digits move servers.
pub fn draw_partition_prompt(
    draft: &PartitionDraft,
    names: &ServerNames,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    draw_background(theme, area, buffer);

    let mut pen = Pen::new(buffer, area, 0);
    pen.write(" Partition ", theme.accent);
    for (index, group) in format_partition_groups(draft, names, pen.left())
        .iter()
        .enumerate()
    {
        if index > 0 {
            pen.write(" | ", theme.wall);
        }
        let style = if index == draft.target {
            theme.chosen
        } else {
            theme.strong
        };
        pen.write(group, style);
    }

    let server_count: usize = draft.groups.iter().map(BTreeSet::len).sum();
    let hint = if server_count > 9 {
        "type a server's whole number to move it · | new group"
    } else {
        "digits move a server into the marked group · | new group"
    };
    draw_hint_row(hint, "Enter · Esc", theme, area, buffer);
}

/// Lists the servers of each group in braces, e.g. `{1 Alice, 2 Bob}`.
///
/// Digits move the servers, so their numbers are always shown. If custom names don't fit into
/// `max_width`, only the numbers remain: `{1 2}`.
fn format_partition_groups(draft: &PartitionDraft, names: &ServerNames, max_width: u16) -> Vec<String> {
    let format_groups = |format_server: &dyn Fn(NodeId) -> String, separator: &str| {
        let mut groups = Vec::new();
        for group in &draft.groups {
            let servers: Vec<String> = group.iter().map(|id| format_server(*id)).collect();
            groups.push(format!("{{{}}}", servers.join(separator)));
        }
        groups
    };

    let short_names = label::truncate_names(names, label::ORDINARY_NAME_WIDTH);
    let named_groups = if label::has_name_without_number(names) {
        format_groups(&|id| format!("{} {}", id.number(), short_names.of(id)), ", ")
    } else {
        let format_group = |group| format!("{{{}}}", short_names.format_list(group));
        draft.groups.iter().map(format_group).collect()
    };
    if names.is_empty() || width(&named_groups.join(" | ")) <= max_width {
        return named_groups;
    }

    format_groups(&|id| id.number().to_string(), " ")
}

/// Draws the prompt for the other end of a link to cut or restore.
pub fn draw_cut_or_restore_link_prompt(
    from: ServerName<'_>,
    is_one_way: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    draw_background(theme, area, buffer);

    let (label, hint) = if is_one_way {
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
        .write(&label, theme.accent)
        .write("?", theme.chosen);
    draw_hint_row(hint, "Esc", theme, area, buffer);
}

/// Draws the second row of a prompt: a hint on the left, and the keys that close it on the right.
fn draw_hint_row(hint: &str, closing_keys: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let hint_width = area.width.saturating_sub(width(closing_keys) + 4);
    let mut pen = Pen::new(buffer, area, area.height.saturating_sub(1));
    pen.skip(1).write(&fit(hint, hint_width), theme.bar);
    pen.align_right(width(closing_keys) + 1)
        .write(closing_keys, theme.accent);
}
