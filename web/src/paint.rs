//! The text screen as data for the page: only what changed since the last call.

use std::collections::BTreeMap;

use raft_play_screen::export::picture::{self, Ink};
use ratatui::buffer::Buffer;
use serde::Serialize;

/// Changes that the page has to paint.
#[derive(Debug, Default, Serialize)]
pub struct PaintChanges {
    /// Looks that occur for the first time, as CSS declarations. They are numbered in this order,
    /// over all calls.
    looks: Vec<String>,
    /// The changed rows: the number of the row, then its runs.
    rows: Vec<(usize, Vec<StyledCellRun>)>,
    /// The cell of the cursor (column, row), if text is being typed.
    pub cursor: Option<(u16, u16)>,
    /// The latest line of the story, for screen readers.
    pub news: String,
}

/// Cells with the same look: the number of the look, the number of columns, and the text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct StyledCellRun(usize, u32, String);

/// Remembers what the page shows.
#[derive(Debug, Default)]
pub struct PagePainter {
    looks: BTreeMap<String, usize>,
    rows: Vec<Vec<StyledCellRun>>,
}

impl PagePainter {
    /// Forgets the rows: the page is empty.
    pub fn clear(&mut self) {
        self.rows.clear();
    }

    /// Returns what differs from the last call.
    pub fn changes(&mut self, buffer: &Buffer, ink: Ink<'_>) -> PaintChanges {
        let mut changes = PaintChanges::default();
        for (number, row) in picture::styled(buffer, ink).into_iter().enumerate() {
            let runs: Vec<StyledCellRun> = row
                .into_iter()
                .map(|run| StyledCellRun(self.look(run.css, &mut changes.looks), run.columns, run.text))
                .collect();
            if self.rows.get(number) == Some(&runs) {
                continue;
            }
            changes.rows.push((number, runs.clone()));
            self.rows.resize_with(self.rows.len().max(number + 1), Vec::new);
            self.rows[number] = runs;
        }
        changes
    }

    fn look(&mut self, css: String, new: &mut Vec<String>) -> usize {
        let next = self.looks.len();
        *self.looks.entry(css).or_insert_with_key(|css| {
            new.push(css.clone());
            next
        })
    }
}

#[cfg(test)]
mod tests {
    use ratatui::layout::Rect;
    use ratatui::style::{Modifier, Style};

    use super::*;

    #[test]
    fn only_new_looks_and_changed_rows_are_told() {
        let ink = Ink {
            ground: "#000",
            text: "#fff",
        };
        let mut buffer = Buffer::empty(Rect::new(0, 0, 4, 2));
        buffer.set_string(0, 0, "ab", Modifier::BOLD);
        let mut painter = PagePainter::default();
        let first = painter.changes(&buffer, ink);
        assert_eq!((first.looks.len(), first.rows.len()), (2, 2));
        assert_eq!(first.rows[0].1[0], StyledCellRun(0, 2, "ab".to_owned()));
        assert!(painter.changes(&buffer, ink).rows.is_empty());
        buffer.set_string(0, 1, "new", Style::new());
        let second = painter.changes(&buffer, ink);
        assert_eq!((second.looks.len(), second.rows.len()), (0, 1));
        assert_eq!(second.rows[0].0, 1);
    }
}
