//! Sets the blocks of a slide into rows of a given width.

use raft_play_files::__private::slides::{
    CHOICE_GAP, ChoiceVerdict, ColumnAlignment, ListItem, QuestionChoice, RichText, TextBlock, TextSpan,
};

use super::lines::{ColourRole, SlideTextRow, wrap};
use crate::draw::text::{pieces_of, width};
use crate::draw::theme::glyph;

/// Columns between two cells of a table.
const GUTTER: u16 = 3;
/// The least width of a table's column that is narrowed.
const CELL_MIN: u16 = 6;

/// The room between the blocks of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BlockSpacing {
    /// For a caption: none, and the choices share a row if they can. The text is bold, to be read from afar.
    Caption,
    /// None.
    Tight,
    /// An empty row between two blocks.
    Usual,
    /// Also between the items of a list.
    Airy,
}

/// A text in rows.
#[derive(Debug, Default)]
pub(super) struct TypesetText {
    pub(super) rows: Vec<SlideTextRow>,
    /// True if code or a table has wrapped, which makes it harder to read.
    pub(super) is_squeezed: bool,
}

struct Typesetter {
    spacing: BlockSpacing,
    is_squeezed: bool,
}

pub(super) fn typeset(blocks: &[TextBlock], spacing: BlockSpacing, room: u16) -> TypesetText {
    let mut typesetter = Typesetter {
        spacing,
        is_squeezed: false,
    };
    TypesetText {
        rows: typesetter.blocks(blocks, room, 0),
        is_squeezed: typesetter.is_squeezed,
    }
}

impl Typesetter {
    /// `depth` is the number of lists around the blocks.
    fn blocks(&mut self, blocks: &[TextBlock], room: u16, depth: usize) -> Vec<SlideTextRow> {
        let has_gaps = depth == 0 && matches!(self.spacing, BlockSpacing::Usual | BlockSpacing::Airy);
        stacked(
            blocks.iter().map(|block| self.block(block, room, depth)),
            has_gaps,
        )
    }

    fn block(&mut self, block: &TextBlock, room: u16, depth: usize) -> Vec<SlideTextRow> {
        match block {
            TextBlock::Heading(text) => wrap(text, ColourRole::Accent, room),
            TextBlock::Paragraph(text) if self.spacing == BlockSpacing::Caption => {
                wrap(text, ColourRole::Strong, room)
            }
            TextBlock::Paragraph(text) => wrap(text, ColourRole::Text, room),
            TextBlock::List { start, items } => self.list(*start, items, room, depth),
            TextBlock::Table { columns, rows } => self.table(columns, rows, room),
            TextBlock::Code(lines) => self.code(lines, room),
            TextBlock::Quotation(blocks) => {
                let bar = SlideTextRow::of("▌ ", ColourRole::Faint);
                indented(self.blocks(blocks, room.saturating_sub(2), depth), &bar, &bar)
            }
            TextBlock::Choices(choices) => self.choices(choices, room),
        }
    }

    fn list(&mut self, start: Option<u64>, items: &[ListItem], room: u16, depth: usize) -> Vec<SlideTextRow> {
        let digits = start.map_or(0, |start| {
            start.saturating_add(items.len() as u64 - 1).to_string().len()
        });
        let has_gaps = depth == 0 && self.spacing == BlockSpacing::Airy;

        let item = |(item, place): (&ListItem, u64)| {
            let mut marker = match start {
                Some(start) => format!("{:>digits$}. ", start.saturating_add(place)),
                None if depth.is_multiple_of(2) => "• ".to_owned(),
                None => "– ".to_owned(),
            };
            marker.extend(
                item.is_crossed
                    .map(|is_crossed| if is_crossed { "[x] " } else { "[ ] " }),
            );

            let mut rows = self.blocks(&item.blocks, room.saturating_sub(width(&marker)), depth + 1);
            rows.resize_with(rows.len().max(1), SlideTextRow::default);
            hanging(rows, &SlideTextRow::of(&marker, ColourRole::Accent))
        };
        stacked(items.iter().zip(0..).map(item), has_gaps)
    }

    /// A mark takes two columns. They are kept free, so that the choices stay still when it appears.
    fn choices(&self, choices: &[QuestionChoice], room: u16) -> Vec<SlideTextRow> {
        let has_marks = self.spacing != BlockSpacing::Caption;
        let set = |choice: &QuestionChoice, room: u16| {
            let (mark, role) = match choice.verdict {
                Some(ChoiceVerdict::Right) => (format!("{} ", glyph::CHECK), ColourRole::Right),
                Some(ChoiceVerdict::Wrong) => (format!("{} ", glyph::DOWN), ColourRole::Wrong),
                None => ("  ".repeat(has_marks.into()), ColourRole::Strong),
            };
            let rows = wrap(&choice.text, role, room.saturating_sub(width(&mark) + 3));
            let mut rows = indented(
                rows,
                &SlideTextRow::default(),
                &SlideTextRow::of("   ", ColourRole::Text),
            );
            rows.resize_with(rows.len().max(1), SlideTextRow::default);
            hanging(rows, &SlideTextRow::of(&mark, role))
        };
        if has_marks {
            return stacked(
                choices.iter().map(|choice| set(choice, room)),
                self.spacing == BlockSpacing::Airy,
            );
        }

        let mut rows: Vec<SlideTextRow> = Vec::new();
        for row in choices.iter().flat_map(|choice| set(choice, room)) {
            match rows.last_mut() {
                Some(last) if last.width() + width(CHOICE_GAP) + row.width() <= room => {
                    last.push(CHOICE_GAP, ColourRole::Text.into());
                    last.append(&row);
                }
                Some(_) | None => rows.push(row),
            }
        }
        rows
    }

    fn code(&mut self, lines: &[String], room: u16) -> Vec<SlideTextRow> {
        let longest = lines.iter().map(|line| width(line)).max().unwrap_or(0);
        let inner = longest.min(room.saturating_sub(3)).max(1);
        self.is_squeezed |= longest > inner;

        let mut rows = Vec::new();
        for line in lines {
            let mut pieces = pieces_of(line, inner);
            let first = pieces.next().unwrap_or_default();
            for (place, piece) in [first].into_iter().chain(pieces).enumerate() {
                let edge = if place == 0 {
                    glyph::DIVIDER
                } else {
                    glyph::MORE_RIGHT
                };
                let mut row = SlideTextRow::of(&edge.to_string(), ColourRole::Faint);
                row.push(&format!(" {piece}"), ColourRole::Code.into());
                row.pad(inner.saturating_sub(width(piece)) + 1, ColourRole::Code);
                rows.push(row);
            }
        }
        rows
    }

    fn table(
        &mut self,
        alignments: &[ColumnAlignment],
        cells: &[Vec<RichText>],
        room: u16,
    ) -> Vec<SlideTextRow> {
        let natural = |column: usize| {
            let rows = cells
                .iter()
                .flat_map(|row| wrap(&row[column], ColourRole::Text, room.saturating_mul(2)));
            rows.map(|row| row.width()).max().unwrap_or(0)
        };
        let natural: Vec<u16> = (0..alignments.len()).map(natural).collect();
        let longest_word = |column: usize| {
            cells
                .iter()
                .map(|row| widest_word(&row[column]))
                .max()
                .unwrap_or(0)
        };
        let words: Vec<u16> = (0..alignments.len()).map(longest_word).collect();
        let widths =
            narrowed(&natural, &words, room).or_else(|| narrowed(&natural, &vec![0; words.len()], room));
        let is_squeezed = widths.as_ref() != Some(&natural);
        self.is_squeezed |= is_squeezed;

        let Some(widths) = widths else {
            // So many columns have no room side by side. Each row becomes a paragraph.
            let row =
                |cells: &Vec<RichText>| wrap(&cells.join(&TextSpan::plain(" | ")), ColourRole::Text, room);
            return stacked(cells.iter().map(row), true);
        };

        let columns = widths.iter().map(|width| width + GUTTER).sum::<u16>() - GUTTER;
        let divider = SlideTextRow::of(&"─".repeat(columns.into()), ColourRole::Faint);
        let mut rows = Vec::new();
        for (place, cells) in cells.iter().enumerate() {
            // Without lines, the rows of cells that wrap would run into each other.
            if place == 1 || (place > 1 && is_squeezed && self.spacing != BlockSpacing::Tight) {
                rows.push(divider.clone());
            }
            let role = if place == 0 {
                ColourRole::Strong
            } else {
                ColourRole::Text
            };
            rows.extend(side_by_side(cells, role, alignments, &widths));
        }
        rows
    }
}

fn widest_word(text: &[TextSpan]) -> u16 {
    let of_span = |span: &TextSpan| match span {
        TextSpan::Words(words, _) => words.split(' ').map(width).max(),
        TextSpan::Break | TextSpan::Picture(_) => None,
    };
    text.iter().filter_map(of_span).max().unwrap_or(0)
}

/// Returns the widths of a table's columns. The widest ones give way first, but not below `least`. Returns
/// `None` if nothing fits.
fn narrowed(natural: &[u16], least: &[u16], room: u16) -> Option<Vec<u16>> {
    let up_to = |most: u16| {
        natural
            .iter()
            .zip(least)
            .map(move |(own, least)| most.max(*least).min(*own))
    };
    let fits = |most: &u16| {
        let columns = up_to(*most).map(|width| u64::from(width) + u64::from(GUTTER));
        columns.sum::<u64>() <= u64::from(room) + u64::from(GUTTER)
    };
    Some(up_to((CELL_MIN..=room).rfind(fits)?).collect())
}

/// Sets one row of a table.
fn side_by_side(
    cells: &[RichText],
    role: ColourRole,
    alignments: &[ColumnAlignment],
    widths: &[u16],
) -> Vec<SlideTextRow> {
    let cells: Vec<Vec<SlideTextRow>> = cells
        .iter()
        .zip(widths)
        .map(|(cell, room)| wrap(cell, role, *room))
        .collect();
    let height = cells.iter().map(Vec::len).max().unwrap_or(0);

    let row_at = |line: usize| {
        let mut row = SlideTextRow {
            is_start: line == 0,
            ..SlideTextRow::default()
        };
        let mut pending = 0;
        for ((cell, alignment), room) in cells.iter().zip(alignments).zip(widths) {
            let own = cell.get(line).cloned().unwrap_or_default();
            let spare = room.saturating_sub(own.width());
            let before = match alignment {
                ColumnAlignment::Left => 0,
                ColumnAlignment::Centre => spare / 2,
                ColumnAlignment::Right => spare,
            };
            row.pad(pending + before, ColourRole::Text);
            row.append(&own);
            pending = spare - before + GUTTER;
        }
        row
    };
    (0..height).map(row_at).collect()
}

/// Puts groups of rows below each other.
fn stacked(groups: impl Iterator<Item = Vec<SlideTextRow>>, has_gaps: bool) -> Vec<SlideTextRow> {
    let mut rows = Vec::new();
    for mut group in groups.filter(|group| !group.is_empty()) {
        if has_gaps && !rows.is_empty() {
            rows.push(SlideTextRow::default());
        }
        group[0].is_start = true;
        rows.append(&mut group);
    }
    rows
}

/// Puts a marker before the first row, and as many spaces before the others.
fn hanging(rows: Vec<SlideTextRow>, marker: &SlideTextRow) -> Vec<SlideTextRow> {
    let mut spaces = SlideTextRow::default();
    spaces.pad(marker.width(), ColourRole::Text);
    indented(rows, marker, &spaces)
}

fn indented(rows: Vec<SlideTextRow>, first: &SlideTextRow, others: &SlideTextRow) -> Vec<SlideTextRow> {
    let indent = |(place, row): (usize, SlideTextRow)| {
        let mut whole = if place == 0 { first.clone() } else { others.clone() };
        whole.append(&row);
        whole.is_start = row.is_start;
        whole
    };
    rows.into_iter().enumerate().map(indent).collect()
}
