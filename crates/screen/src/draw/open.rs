//! The dialog that opens a save.

use std::path::Path;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::layout::take_bottom;
use super::text::{Pen, fit, width, wrap};
use super::{Hit, palette, pane, prompt};
use crate::draw::theme::Theme;
use crate::state::view::OpenDialog;

const MAX_VISIBLE_SAVES: usize = 16;
const MAX_WIDTH: u16 = 92;
/// The rows of the frame and of the search field.
const FRAME_AND_INPUT_ROWS: u16 = 3;
const PREVIEW_ROWS: u16 = 4;
const MIN_HEIGHT_FOR_PREVIEW: u16 = 20;

/// The areas of the dialog.
struct OpenDialogLayout {
    window: Rect,
    list: Rect,
    /// Has no rows if there is no preview.
    preview: Rect,
}

impl OpenDialogLayout {
    fn new(dialog: &OpenDialog, screen: Rect) -> Self {
        let has_preview = screen.height >= MIN_HEIGHT_FOR_PREVIEW && !dialog.preview.is_empty();
        let preview_rows = if has_preview { PREVIEW_ROWS } else { 0 };
        let list_rows = u16::try_from(dialog.rows.len().clamp(1, MAX_VISIBLE_SAVES)).unwrap_or(1);

        let height = list_rows + preview_rows + FRAME_AND_INPUT_ROWS;
        let top_margin = if screen.height < 24 { 1 } else { 2 };
        let window = pane::center_horizontally(screen, MAX_WIDTH, height, top_margin);

        // The list keeps at least one row.
        let mut list = pane::area_below_input(window);
        let max_preview_rows = list.height.saturating_sub(1);
        let preview = take_bottom(&mut list, preview_rows.min(max_preview_rows));
        Self {
            window,
            list,
            preview,
        }
    }
}

/// Draws the dialog. Returns the position of the text cursor.
pub fn draw(dialog: &OpenDialog, theme: &Theme, screen: Rect, buffer: &mut Buffer) -> Option<Position> {
    let OpenDialogLayout {
        window,
        list,
        preview,
    } = OpenDialogLayout::new(dialog, screen);
    let visible_saves = pane::visible_row_range(dialog.rows.len(), dialog.chosen, list.height);

    let title = pane::format_list_title("Open", &visible_saves, dialog.rows.len());
    let inner = pane::draw_window(&title, "↑ ↓ choose · Enter open · Esc", theme, window, buffer);
    let cursor = prompt::draw_input_line("Search: ", &dialog.filter, theme, inner, buffer);
    if dialog.rows.is_empty() {
        Pen::new(buffer, list, 0).write("Enter opens the file with this path", theme.faint);
    }

    let widest_name = dialog
        .rows
        .iter()
        .map(|save| width(&shorten_path(&save.name)))
        .max();
    let name_width = widest_name.unwrap_or(0).min(list.width / 3);

    // The preview repeats the selected save's description and name if the list shortens them.
    let mut preview_texts: Vec<&str> = dialog.preview.iter().map(String::as_str).collect();
    for (row, index) in (0..list.height).zip(visible_saves) {
        let save = &dialog.rows[index];
        let name = fit(&shorten_path(&save.name), name_width).into_owned();
        let (description, category) = match save.included_scene_description() {
            Some(about) => (about.shows, about.topic),
            None => (save.title.as_str(), save.origin_label()),
        };

        let mut pen = Pen::new(buffer, list, row);
        pen.write(&name, theme.strong).skip(name_width + 2 - width(&name));
        let description_width = pen.left().saturating_sub(width(category) + 2);
        pen.write(&fit(description, description_width), theme.base);
        pen.align_right(width(category)).write(category, theme.faint);

        if index == dialog.chosen {
            palette::highlight_row(list, row, theme, buffer);
            if width(description) > description_width {
                preview_texts.insert(0, description);
            }
            if name != save.name {
                preview_texts.push(&save.name);
            }
        }
    }

    draw_preview(&preview_texts, theme, preview, buffer);
    cursor
}

/// Shortens an absolute path to its last folder and its file stem, e.g. `/home/ada/saves/split.ron`
/// to `saves/split`. Returns other names unchanged.
fn shorten_path(name: &str) -> String {
    let path = Path::new(name);
    match (path.parent().and_then(Path::file_name), path.file_stem()) {
        (Some(folder), Some(file)) if path.is_absolute() => {
            Path::new(folder).join(file).display().to_string()
        }
        _ => name.to_owned(),
    }
}

/// Draws a divider, and as many wrapped lines of `texts` as fit below it. The first line is bold.
fn draw_preview(texts: &[&str], theme: &Theme, area: Rect, buffer: &mut Buffer) {
    if area.height == 0 {
        return;
    }

    let divider = "─".repeat(usize::from(area.width));
    Pen::new(buffer, area, 0).write(&divider, theme.faint);

    let lines = texts.iter().flat_map(|text| wrap(text, area.width));
    for (row, line) in (1..area.height).zip(lines) {
        let style = if row == 1 { theme.strong } else { theme.base };
        Pen::new(buffer, area, row).write(&fit(&line, area.width), style);
    }
}

/// Returns the row of the save at `position`.
pub fn hit_test(dialog: &OpenDialog, screen: Rect, position: Position) -> Hit {
    let list = OpenDialogLayout::new(dialog, screen).list;
    palette::hit_test_list(list, dialog.rows.len(), dialog.chosen, position)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::view::{OpenRow, ThemeName};

    #[test]
    fn previews_selected_save_below_list_on_tall_screens() {
        let row = |name: &str| OpenRow {
            name: name.to_owned(),
            title: String::new(),
            origin: "here".to_owned(),
        };
        let dialog = OpenDialog {
            rows: (0..30).map(|number| row(&format!("save-{number}"))).collect(),
            chosen: 20,
            preview: vec!["5 nodes · term 4".to_owned(), "Who wins? Predict.".to_owned()],
            ..OpenDialog::default()
        };

        for (width, height) in [(80, 24), (120, 15), (120, 34), (40, 12)] {
            let screen = Rect::new(0, 0, width, height);
            let mut buffer = Buffer::empty(screen);
            draw(&dialog, &Theme::named(ThemeName::Dark), screen, &mut buffer);
            let rows: Vec<String> = (0..height)
                .map(|y| (0..width).map(|x| buffer[(x, y)].symbol()).collect())
                .collect();

            let find_row = |text: &str| rows.iter().position(|row: &String| row.contains(text));
            assert!(
                find_row("save-20").is_some(),
                "{width}x{height}: the chosen one is in view"
            );
            assert_eq!(
                find_row("5 nodes · term 4").is_some(),
                height >= MIN_HEIGHT_FOR_PREVIEW,
                "{width}x{height}"
            );

            if let (Some(list), Some(facts), Some(note)) =
                (find_row("save-20"), find_row("5 nodes"), find_row("Who wins?"))
            {
                assert!(list < facts && facts < note);
                let position = Position::new(screen.width / 2, u16::try_from(facts).unwrap());
                assert_eq!(
                    hit_test(&dialog, screen, position),
                    Hit::Nothing,
                    "it is no row of the list"
                );
                let position = Position::new(screen.width / 2, u16::try_from(list).unwrap());
                assert_eq!(hit_test(&dialog, screen, position), Hit::Row(20));
            }
        }
    }
}
