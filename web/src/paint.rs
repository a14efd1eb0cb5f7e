//! The text screen as data for the page: only what changed since the last call.

use std::collections::BTreeMap;

use raft_play_screen::export::picture::{self, Ink};
use ratatui::buffer::Buffer;
use serde::Serialize;

/// Changes that the page has to paint.
#[derive(Debug, Default, Serialize)]
pub struct PaintChanges {
    /// Styles that occur for the first time, as CSS declarations. Their IDs count up in this order,
    /// across all calls.
    looks: Vec<String>,
    /// The changed rows: the number of the row, then its runs.
    rows: Vec<(usize, Vec<StyledCellRun>)>,
    /// The cell of the cursor (column, row), if text is being typed.
    pub cursor: Option<(u16, u16)>,
    /// The latest line of the story, for screen readers.
    pub news: String,
}

/// Adjacent cells with the same style: the style's ID, the number of columns, and the text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct StyledCellRun(usize, u32, String);

/// Remembers what the page shows.
#[derive(Debug, Default)]
pub struct PagePainter {
    /// The ID of each style that the page has received, by its CSS declarations.
    style_ids: BTreeMap<String, usize>,
    rows: Vec<Vec<StyledCellRun>>,
}

impl PagePainter {
    /// Forgets what the page shows, so that all rows count as changed.
    pub fn forget_rows(&mut self) {
        self.rows.clear();
    }

    /// Returns the rows and styles that differ from the last call, and remembers them.
    pub fn collect_changes(&mut self, buffer: &Buffer, ink: Ink<'_>) -> PaintChanges {
        let mut changes = PaintChanges::default();
        for (row_index, row) in picture::styled(buffer, ink).into_iter().enumerate() {
            let runs = row.into_iter().map(|run| {
                let style_id = self.intern_style(run.css, &mut changes.looks);
                StyledCellRun(style_id, run.columns, run.text)
            });
            let runs: Vec<StyledCellRun> = runs.collect();
            if self.rows.get(row_index) == Some(&runs) {
                continue;
            }

            changes.rows.push((row_index, runs.clone()));
            if self.rows.len() <= row_index {
                self.rows.resize_with(row_index + 1, Vec::new);
            }
            self.rows[row_index] = runs;
        }
        changes
    }

    /// Returns the ID of a style. A new style gets the next ID, and is added to `new_styles`.
    fn intern_style(&mut self, css: String, new_styles: &mut Vec<String>) -> usize {
        if let Some(&id) = self.style_ids.get(&css) {
            return id;
        }

        let id = self.style_ids.len();
        new_styles.push(css.clone());
        self.style_ids.insert(css, id);
        id
    }
}

#[cfg(test)]
mod tests {
    use ratatui::layout::Rect;
    use ratatui::style::{Modifier, Style};

    use super::*;

    #[test]
    fn reports_only_new_styles_and_changed_rows() {
        let ink = Ink {
            ground: "#000",
            text: "#fff",
        };
        let mut buffer = Buffer::empty(Rect::new(0, 0, 4, 2));
        buffer.set_string(0, 0, "ab", Modifier::BOLD);
        let mut painter = PagePainter::default();
        let first = painter.collect_changes(&buffer, ink);
        assert_eq!((first.looks.len(), first.rows.len()), (2, 2));
        assert_eq!(first.rows[0].1[0], StyledCellRun(0, 2, "ab".to_owned()));
        assert!(painter.collect_changes(&buffer, ink).rows.is_empty());

        buffer.set_string(0, 1, "new", Style::new());
        let second = painter.collect_changes(&buffer, ink);
        assert_eq!((second.looks.len(), second.rows.len()), (0, 1));
        assert_eq!(second.rows[0].0, 1);
    }
}
