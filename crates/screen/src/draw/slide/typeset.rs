//! Sets the blocks of a slide into rows of a given width.

use raft_play_files::__private::lessons::{Alignment, Block, CHOICE_GAP, Choice, Item, Span, Text, Verdict};

use super::lines::{Role, Row, wrap};
use crate::draw::text::{pieces_of, width};
use crate::draw::theme::glyph;

/// Columns between two cells of a table.
const GUTTER: u16 = 3;
/// The least width of a table's column that is narrowed.
const CELL_MIN: u16 = 6;

/// The room between the blocks of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spacing {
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
pub(super) struct Galley {
    pub(super) rows: Vec<Row>,
    /// True if code or a table has wrapped, which makes it harder to read.
    pub(super) is_squeezed: bool,
}

struct Setter {
    spacing: Spacing,
    is_squeezed: bool,
}

pub(super) fn typeset(blocks: &[Block], spacing: Spacing, room: u16) -> Galley {
    let mut setter = Setter {
        spacing,
        is_squeezed: false,
    };
    Galley {
        rows: setter.blocks(blocks, room, 0),
        is_squeezed: setter.is_squeezed,
    }
}

impl Setter {
    /// `depth` is the number of lists around the blocks.
    fn blocks(&mut self, blocks: &[Block], room: u16, depth: usize) -> Vec<Row> {
        let has_gaps = depth == 0 && matches!(self.spacing, Spacing::Usual | Spacing::Airy);
        stacked(
            blocks.iter().map(|block| self.block(block, room, depth)),
            has_gaps,
        )
    }

    fn block(&mut self, block: &Block, room: u16, depth: usize) -> Vec<Row> {
        match block {
            Block::Heading(text) => wrap(text, Role::Accent, room),
            Block::Paragraph(text) if self.spacing == Spacing::Caption => wrap(text, Role::Strong, room),
            Block::Paragraph(text) => wrap(text, Role::Text, room),
            Block::List { start, items } => self.list(*start, items, room, depth),
            Block::Table { columns, rows } => self.table(columns, rows, room),
            Block::Code(lines) => self.code(lines, room),
            Block::Quotation(blocks) => {
                let bar = Row::of("▌ ", Role::Faint);
                indented(self.blocks(blocks, room.saturating_sub(2), depth), &bar, &bar)
            }
            Block::Choices(choices) => self.choices(choices, room),
        }
    }

    fn list(&mut self, start: Option<u64>, items: &[Item], room: u16, depth: usize) -> Vec<Row> {
        let digits = start.map_or(0, |start| {
            start.saturating_add(items.len() as u64 - 1).to_string().len()
        });
        let has_gaps = depth == 0 && self.spacing == Spacing::Airy;

        let item = |(item, place): (&Item, u64)| {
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
            rows.resize_with(rows.len().max(1), Row::default);
            hanging(rows, &Row::of(&marker, Role::Accent))
        };
        stacked(items.iter().zip(0..).map(item), has_gaps)
    }

    /// A mark takes two columns. They are kept free, so that the choices stay still when it appears.
    fn choices(&self, choices: &[Choice], room: u16) -> Vec<Row> {
        let has_marks = self.spacing != Spacing::Caption;
        let set = |choice: &Choice, room: u16| {
            let (mark, role) = match choice.verdict {
                Some(Verdict::Right) => (format!("{} ", glyph::CHECK), Role::Right),
                Some(Verdict::Wrong) => (format!("{} ", glyph::DOWN), Role::Wrong),
                None => ("  ".repeat(has_marks.into()), Role::Strong),
            };
            let rows = wrap(&choice.text, role, room.saturating_sub(width(&mark) + 3));
            let mut rows = indented(rows, &Row::default(), &Row::of("   ", Role::Text));
            rows.resize_with(rows.len().max(1), Row::default);
            hanging(rows, &Row::of(&mark, role))
        };
        if has_marks {
            return stacked(
                choices.iter().map(|choice| set(choice, room)),
                self.spacing == Spacing::Airy,
            );
        }

        let mut rows: Vec<Row> = Vec::new();
        for row in choices.iter().flat_map(|choice| set(choice, room)) {
            match rows.last_mut() {
                Some(last) if last.width() + width(CHOICE_GAP) + row.width() <= room => {
                    last.push(CHOICE_GAP, Role::Text.into());
                    last.append(&row);
                }
                Some(_) | None => rows.push(row),
            }
        }
        rows
    }

    fn code(&mut self, lines: &[String], room: u16) -> Vec<Row> {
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
                let mut row = Row::of(&edge.to_string(), Role::Faint);
                row.push(&format!(" {piece}"), Role::Code.into());
                row.pad(inner.saturating_sub(width(piece)) + 1, Role::Code);
                rows.push(row);
            }
        }
        rows
    }

    fn table(&mut self, alignments: &[Alignment], cells: &[Vec<Text>], room: u16) -> Vec<Row> {
        let natural = |column: usize| {
            let rows = cells
                .iter()
                .flat_map(|row| wrap(&row[column], Role::Text, room.saturating_mul(2)));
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
            let row = |cells: &Vec<Text>| wrap(&cells.join(&Span::plain(" | ")), Role::Text, room);
            return stacked(cells.iter().map(row), true);
        };

        let columns = widths.iter().map(|width| width + GUTTER).sum::<u16>() - GUTTER;
        let divider = Row::of(&"─".repeat(columns.into()), Role::Faint);
        let mut rows = Vec::new();
        for (place, cells) in cells.iter().enumerate() {
            // Without lines, the rows of cells that wrap would run into each other.
            if place == 1 || (place > 1 && is_squeezed && self.spacing != Spacing::Tight) {
                rows.push(divider.clone());
            }
            let role = if place == 0 { Role::Strong } else { Role::Text };
            rows.extend(side_by_side(cells, role, alignments, &widths));
        }
        rows
    }
}

fn widest_word(text: &[Span]) -> u16 {
    let of_span = |span: &Span| match span {
        Span::Words(words, _) => words.split(' ').map(width).max(),
        Span::Break | Span::Picture(_) => None,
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
fn side_by_side(cells: &[Text], role: Role, alignments: &[Alignment], widths: &[u16]) -> Vec<Row> {
    let cells: Vec<Vec<Row>> = cells
        .iter()
        .zip(widths)
        .map(|(cell, room)| wrap(cell, role, *room))
        .collect();
    let height = cells.iter().map(Vec::len).max().unwrap_or(0);

    let row_at = |line: usize| {
        let mut row = Row {
            is_start: line == 0,
            ..Row::default()
        };
        let mut pending = 0;
        for ((cell, alignment), room) in cells.iter().zip(alignments).zip(widths) {
            let own = cell.get(line).cloned().unwrap_or_default();
            let spare = room.saturating_sub(own.width());
            let before = match alignment {
                Alignment::Left => 0,
                Alignment::Centre => spare / 2,
                Alignment::Right => spare,
            };
            row.pad(pending + before, Role::Text);
            row.append(&own);
            pending = spare - before + GUTTER;
        }
        row
    };
    (0..height).map(row_at).collect()
}

/// Puts groups of rows below each other.
fn stacked(groups: impl Iterator<Item = Vec<Row>>, has_gaps: bool) -> Vec<Row> {
    let mut rows = Vec::new();
    for mut group in groups.filter(|group| !group.is_empty()) {
        if has_gaps && !rows.is_empty() {
            rows.push(Row::default());
        }
        group[0].is_start = true;
        rows.append(&mut group);
    }
    rows
}

/// Puts a marker before the first row, and as many spaces before the others.
fn hanging(rows: Vec<Row>, marker: &Row) -> Vec<Row> {
    let mut spaces = Row::default();
    spaces.pad(marker.width(), Role::Text);
    indented(rows, marker, &spaces)
}

fn indented(rows: Vec<Row>, first: &Row, others: &Row) -> Vec<Row> {
    let indent = |(place, row): (usize, Row)| {
        let mut whole = if place == 0 { first.clone() } else { others.clone() };
        whole.append(&row);
        whole.is_start = row.is_start;
        whole
    };
    rows.into_iter().enumerate().map(indent).collect()
}
