//! The palette: the typed line and the matching commands.

use raft_simulator::playground::MachineVtable;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::layout::{take_bottom, take_top};
use super::text::{Pen, fit, width, wrap};
use super::{Hit, pane, prompt};
use crate::draw::theme::Theme;
use crate::input::palette::format_highlighted_usage;
use crate::state::view::{Palette, PaletteRow};

const MAX_VISIBLE_COMMANDS: usize = 14;
/// The rows of the frame and of the typed line.
const FRAME_AND_INPUT_ROWS: u16 = 3;
/// Height of the details below the list, with their divider.
const DETAILS_ROWS: u16 = 3;
/// Rows of the screen above the palette.
const TOP_MARGIN: u16 = 2;
pub(super) const MAX_WIDTH: u16 = 112;
const MIN_EXPLANATION_WIDTH: u16 = 24;

/// The areas of the palette. It has either an error or details, and the other area is empty.
struct PaletteLayout {
    window: Rect,
    list: Rect,
    /// The error, above the list.
    error: Rect,
    /// Below the list: the syntax of the selected command, and its explanation if that is too long
    /// for its row.
    details: Rect,
    /// Width of the column of commands.
    command_width: u16,
}

impl PaletteLayout {
    fn new(palette: &Palette, screen: Rect) -> Self {
        let list_rows = u16::try_from(palette.candidates.len().clamp(1, MAX_VISIBLE_COMMANDS)).unwrap_or(1);
        let place_window = |extra_rows: u16| {
            let height = (list_rows + FRAME_AND_INPUT_ROWS).saturating_add(extra_rows);
            pane::center_horizontally(screen, MAX_WIDTH, height, TOP_MARGIN)
        };
        let inner_width = pane::area_below_input(place_window(0)).width;

        // The commands leave room for the explanations, but may always take half of the width.
        let widest_command = palette.candidates.iter().map(|row| width(&row.words)).max();
        let max_command_width = inner_width
            .saturating_sub(MIN_EXPLANATION_WIDTH)
            .max(inner_width / 2);
        let command_width = widest_command.unwrap_or(0).min(max_command_width);

        if let Some(message) = &palette.error {
            let error_rows = u16::try_from(wrap(message, inner_width).len()).unwrap_or(u16::MAX);
            let window = place_window(error_rows);
            let mut list = pane::area_below_input(window);
            let error = take_top(&mut list, error_rows);
            return Self {
                window,
                list,
                error,
                details: Rect::ZERO,
                command_width,
            };
        }

        // The list keeps at least one row.
        let window = place_window(DETAILS_ROWS);
        let mut list = pane::area_below_input(window);
        let details_rows = DETAILS_ROWS.min(list.height.saturating_sub(1));
        let details = take_bottom(&mut list, details_rows);
        Self {
            window,
            list,
            error: Rect::ZERO,
            details,
            command_width,
        }
    }

    /// Returns the columns that are left for a row's explanation, between its command and its key.
    fn explanation_width(&self, row: &PaletteRow) -> u16 {
        let command_width = self.command_width.max(width(&row.words)) + 2;
        let key_width = width(row.key.as_deref().unwrap_or_default()) + 1;
        self.list.width.saturating_sub(command_width + key_width)
    }
}

/// Draws the palette. Returns the position of the text cursor.
pub fn draw(
    palette: &Palette,
    vtable: &'static MachineVtable,
    theme: &Theme,
    screen: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    let layout = PaletteLayout::new(palette, screen);
    let list = layout.list;
    let highlighted = palette.highlighted();
    let visible_commands =
        pane::visible_row_range(palette.candidates.len(), highlighted.unwrap_or(0), list.height);

    let title = pane::format_list_title("Commands", &visible_commands, palette.candidates.len());
    let hint = "↓ select · ↑ history · Tab complete · Enter run · Esc";
    let inner = pane::draw_window(&title, hint, theme, layout.window, buffer);
    let cursor = prompt::draw_input_line(": ", &palette.input, theme, inner, buffer);

    if let Some(error) = &palette.error {
        for (row, line) in (0..layout.error.height).zip(wrap(error, layout.error.width)) {
            Pen::new(buffer, layout.error, row).write(&line, theme.bad);
        }
    } else if palette.candidates.is_empty() {
        Pen::new(buffer, list, 0).write("No matching command", theme.faint);
    }

    for (row, index) in (0..list.height).zip(visible_commands) {
        draw_command(
            &palette.candidates[index],
            &layout,
            theme,
            &mut Pen::new(buffer, list, row),
        );
        if Some(index) == highlighted {
            highlight_row(list, row, theme, buffer);
        }
    }

    draw_selected_command_details(palette, vtable, &layout, theme, buffer);
    cursor
}

/// Draws a row of the list: the command, its explanation, and its key on the right.
fn draw_command(command: &PaletteRow, layout: &PaletteLayout, theme: &Theme, pen: &mut Pen<'_>) {
    let padding = (layout.command_width + 2)
        .saturating_sub(width(&command.words))
        .max(1);
    let explanation = fit(&command.explanation, layout.explanation_width(command));
    let key = theme.spelled(command.key.as_deref().unwrap_or_default());

    pen.write(&command.words, theme.strong).skip(padding);
    pen.write(&explanation, theme.base);
    pen.align_right(width(&key)).write(&key, theme.accent);
}

/// Draws the text below the list: the selected command's explanation if its row truncates it, and
/// the command's syntax.
fn draw_selected_command_details(
    palette: &Palette,
    vtable: &'static MachineVtable,
    layout: &PaletteLayout,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let area = layout.details;
    if area.is_empty() {
        return;
    }

    let mut lines = Vec::new();
    let selected = palette
        .highlighted()
        .and_then(|index| palette.candidates.get(index));
    if let Some(command) = selected
        && width(&command.explanation) > layout.explanation_width(command)
    {
        lines.extend(wrap(&command.explanation, area.width));
    }
    if let Some(syntax) = format_highlighted_usage(palette, vtable) {
        lines.extend(wrap(&syntax, area.width));
    }

    Pen::new(buffer, area, 0).write(&"─".repeat(area.width.into()), theme.faint);
    for (row, line) in (1..area.height).zip(lines) {
        Pen::new(buffer, area, row).prose(&line, theme.accent, theme);
    }
}

/// Highlights a row of a list, counted from the top of `list_area`.
pub fn highlight_row(list_area: Rect, row: u16, theme: &Theme, buffer: &mut Buffer) {
    let row_area = Rect {
        y: list_area.y + row,
        height: 1,
        ..list_area
    };
    buffer.set_style(row_area, theme.chosen);
}

/// Returns the row of the command at `position`.
pub fn hit_test(palette: &Palette, screen: Rect, position: Position) -> Hit {
    let list_area = PaletteLayout::new(palette, screen).list;
    let selected = palette.highlighted().unwrap_or(0);
    hit_test_list(list_area, palette.candidates.len(), selected, position)
}

/// Returns the row at `position` in a list that has scrolled to its `selected` row.
pub fn hit_test_list(list_area: Rect, row_count: usize, selected: usize, position: Position) -> Hit {
    if !list_area.contains(position) {
        return Hit::Nothing;
    }

    let mut visible_rows = pane::visible_row_range(row_count, selected, list_area.height);
    let offset = usize::from(position.y - list_area.y);
    visible_rows.nth(offset).map_or(Hit::Nothing, Hit::Row)
}
