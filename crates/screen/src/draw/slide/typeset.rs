//! Typesets the blocks of a slide into rows of a given width.

use raft_play_files::teaching::slides::{
    CHOICE_GAP, ChoiceVerdict, ColumnAlignment, ListItem, QuestionChoice, RichText, TextBlock, TextSpan,
};

use super::lines::{ColourRole, SlideTextRow, wrap_spans};
use crate::draw::text::{split_at_width, width};
use crate::draw::theme::glyph;

/// Columns between two cells of a table.
const CELL_GAP: u16 = 3;
/// A table's column is never narrowed below this width.
const MIN_CELL_WIDTH: u16 = 6;

/// The blank rows between the blocks of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BlockSpacing {
    /// No blank rows, and choices share a row if they can. The text is bold, to be read from afar.
    Caption,
    /// No blank rows.
    Tight,
    /// A blank row between two blocks.
    Usual,
    /// A blank row between two blocks, and between the items of a list.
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
    /// Becomes `TypesetText::is_squeezed`.
    is_squeezed: bool,
}

/// Typesets `blocks` into rows of up to `max_width` columns.
pub(super) fn typeset_text(blocks: &[TextBlock], spacing: BlockSpacing, max_width: u16) -> TypesetText {
    let mut typesetter = Typesetter {
        spacing,
        is_squeezed: false,
    };
    let rows = typesetter.typeset_blocks(blocks, max_width, 0);
    TypesetText {
        rows,
        is_squeezed: typesetter.is_squeezed,
    }
}

impl Typesetter {
    /// Typesets blocks below each other. `list_depth` is the number of lists around them.
    fn typeset_blocks(
        &mut self,
        blocks: &[TextBlock],
        max_width: u16,
        list_depth: usize,
    ) -> Vec<SlideTextRow> {
        let has_gaps = list_depth == 0 && matches!(self.spacing, BlockSpacing::Usual | BlockSpacing::Airy);
        let block_rows = blocks
            .iter()
            .map(|block| self.typeset_block(block, max_width, list_depth));
        stack_row_groups(block_rows, has_gaps)
    }

    fn typeset_block(&mut self, block: &TextBlock, max_width: u16, list_depth: usize) -> Vec<SlideTextRow> {
        match block {
            TextBlock::Heading(text) => wrap_spans(text, ColourRole::Accent, max_width),
            TextBlock::Paragraph(text) if self.spacing == BlockSpacing::Caption => {
                wrap_spans(text, ColourRole::Strong, max_width)
            }
            TextBlock::Paragraph(text) => wrap_spans(text, ColourRole::Text, max_width),
            TextBlock::List { start, items } => self.typeset_list(*start, items, max_width, list_depth),
            TextBlock::Table { columns, rows } => self.typeset_table(columns, rows, max_width),
            TextBlock::Code(lines) => self.typeset_code(lines, max_width),
            TextBlock::Quotation(blocks) => {
                let bar = SlideTextRow::from_text("▌ ", ColourRole::Faint);
                let rows = self.typeset_blocks(blocks, max_width.saturating_sub(2), list_depth);
                prefix_rows(&rows, &bar, &bar)
            }
            TextBlock::Choices(choices) => self.typeset_choices(choices, max_width),
        }
    }

    /// Typesets a numbered list, or a list with bullets if `first_number` is `None`.
    fn typeset_list(
        &mut self,
        first_number: Option<u64>,
        items: &[ListItem],
        max_width: u16,
        list_depth: usize,
    ) -> Vec<SlideTextRow> {
        // Numbers are right-aligned to the width of the last one.
        let last_number = first_number.map(|first| first.saturating_add(items.len() as u64 - 1));
        let number_width = last_number.map_or(0, |number| number.to_string().len());

        let mut item_rows = Vec::new();
        for (index, item) in (0..).zip(items) {
            let mut marker = match first_number {
                Some(first) => format!("{:>number_width$}. ", first.saturating_add(index)),
                None if list_depth.is_multiple_of(2) => "• ".to_owned(),
                None => "– ".to_owned(),
            };
            if let Some(is_checked) = item.is_checked {
                marker.push_str(if is_checked { "[x] " } else { "[ ] " });
            }

            let text_width = max_width.saturating_sub(width(&marker));
            let rows = self.typeset_blocks(&item.blocks, text_width, list_depth + 1);
            item_rows.push(add_hanging_marker(
                rows,
                &SlideTextRow::from_text(&marker, ColourRole::Accent),
            ));
        }

        let has_gaps = list_depth == 0 && self.spacing == BlockSpacing::Airy;
        stack_row_groups(item_rows.into_iter(), has_gaps)
    }

    /// Typesets the choices of a question below each other. In a caption, they share rows instead.
    fn typeset_choices(&self, choices: &[QuestionChoice], max_width: u16) -> Vec<SlideTextRow> {
        let choice_rows = choices
            .iter()
            .map(|choice| self.typeset_choice(choice, max_width));
        if self.spacing != BlockSpacing::Caption {
            return stack_row_groups(choice_rows, self.spacing == BlockSpacing::Airy);
        }

        let mut rows: Vec<SlideTextRow> = Vec::new();
        for row in choice_rows.flatten() {
            if let Some(last_row) = rows.last_mut()
                && last_row.width() + width(CHOICE_GAP) + row.width() <= max_width
            {
                last_row.push_text(CHOICE_GAP, ColourRole::Text.into());
                last_row.append_row(&row);
            } else {
                rows.push(row);
            }
        }
        rows
    }

    /// Typesets one choice, with `✓` or `✗` before it once the question is answered.
    fn typeset_choice(&self, choice: &QuestionChoice, max_width: u16) -> Vec<SlideTextRow> {
        let (mark, role) = match choice.verdict {
            Some(ChoiceVerdict::Right) => (format!("{} ", glyph::CHECK), ColourRole::Right),
            Some(ChoiceVerdict::Wrong) => (format!("{} ", glyph::DOWN), ColourRole::Wrong),
            None if self.spacing == BlockSpacing::Caption => (String::new(), ColourRole::Strong),
            // Keep the mark's columns free, so that the choices stay still when it appears.
            None => ("  ".to_owned(), ColourRole::Strong),
        };

        // Indent the rows after the first one past the choice's letter.
        let indent = SlideTextRow::from_text("   ", ColourRole::Text);
        let text_width = max_width.saturating_sub(width(&mark) + indent.width());
        let rows = wrap_spans(&choice.text, role, text_width);
        let rows = prefix_rows(&rows, &SlideTextRow::default(), &indent);
        add_hanging_marker(rows, &SlideTextRow::from_text(&mark, role))
    }

    /// Typesets a code listing as a rectangle. Each line begins with `│`. If it is too long, it
    /// continues in rows that begin with `›`.
    fn typeset_code(&mut self, lines: &[String], max_width: u16) -> Vec<SlideTextRow> {
        // The left edge and a space on each side take three columns.
        let widest_line = lines.iter().map(|line| width(line)).max().unwrap_or(0);
        let code_width = widest_line.min(max_width.saturating_sub(3)).max(1);
        if widest_line > code_width {
            self.is_squeezed = true;
        }

        let build_row = |edge: char, code: &str| {
            let mut row = SlideTextRow::from_text(&edge.to_string(), ColourRole::Faint);
            row.push_text(&format!(" {code}"), ColourRole::Code.into());
            row.push_spaces(code_width.saturating_sub(width(code)) + 1, ColourRole::Code);
            row
        };

        let mut rows = Vec::new();
        for line in lines {
            // An empty line has no pieces, but still gets a row.
            let mut pieces = split_at_width(line, code_width);
            rows.push(build_row(glyph::DIVIDER, pieces.next().unwrap_or_default()));
            for piece in pieces {
                rows.push(build_row(glyph::MORE_RIGHT, piece));
            }
        }
        rows
    }

    /// Typesets a table whose first row is the header. Cells wrap if the table is too wide.
    fn typeset_table(
        &mut self,
        alignments: &[ColumnAlignment],
        table_rows: &[Vec<RichText>],
        max_width: u16,
    ) -> Vec<SlideTextRow> {
        // Measure each column's widest line, and its widest word.
        let mut natural_widths = Vec::new();
        let mut word_widths = Vec::new();
        for column in 0..alignments.len() {
            let cells = table_rows.iter().map(|row| &row[column]);
            let lines = cells
                .clone()
                .flat_map(|cell| wrap_spans(cell, ColourRole::Text, max_width.saturating_mul(2)));
            natural_widths.push(lines.map(|line| line.width()).max().unwrap_or(0));
            word_widths.push(cells.map(|cell| measure_widest_word(cell)).max().unwrap_or(0));
        }

        // Break words only if the table doesn't fit otherwise.
        let widths = fit_column_widths(&natural_widths, &word_widths, max_width)
            .or_else(|| fit_column_widths(&natural_widths, &vec![0; alignments.len()], max_width));
        let is_squeezed = widths.as_ref() != Some(&natural_widths);
        self.is_squeezed |= is_squeezed;

        let Some(widths) = widths else {
            // There are too many columns to fit side by side, so each row becomes a paragraph.
            let paragraphs = table_rows
                .iter()
                .map(|cells| wrap_spans(&cells.join(&TextSpan::plain(" | ")), ColourRole::Text, max_width));
            return stack_row_groups(paragraphs, true);
        };

        let table_width = widths.iter().map(|width| width + CELL_GAP).sum::<u16>() - CELL_GAP;
        let divider = SlideTextRow::from_text(&"─".repeat(table_width.into()), ColourRole::Faint);
        // Without dividers, the rows of cells that wrap would run into each other.
        let divides_all_rows = is_squeezed && self.spacing != BlockSpacing::Tight;

        let mut rows = Vec::new();
        for (index, cells) in table_rows.iter().enumerate() {
            if index == 1 || (index > 1 && divides_all_rows) {
                rows.push(divider.clone());
            }
            let role = if index == 0 {
                ColourRole::Strong
            } else {
                ColourRole::Text
            };
            rows.extend(typeset_table_row(cells, role, alignments, &widths));
        }
        rows
    }
}

fn measure_widest_word(spans: &[TextSpan]) -> u16 {
    let widest_in_span = |span: &TextSpan| match span {
        TextSpan::Words(words, _) => words.split(' ').map(width).max(),
        TextSpan::Break | TextSpan::Picture(_) => None,
    };
    spans.iter().filter_map(widest_in_span).max().unwrap_or(0)
}

/// Returns column widths for a table of up to `max_width` columns, or `None` if it can't fit. The
/// widest columns shrink first, but not below their `min_widths`.
fn fit_column_widths(natural_widths: &[u16], min_widths: &[u16], max_width: u16) -> Option<Vec<u16>> {
    // Lower a limit for all columns until the table fits.
    for limit in (MIN_CELL_WIDTH..=max_width).rev() {
        let widths = natural_widths
            .iter()
            .zip(min_widths)
            .map(|(&natural_width, &min_width)| limit.max(min_width).min(natural_width));

        // The sum includes a gap after the last column, which needs no room.
        let gap = u64::from(CELL_GAP);
        let total_width: u64 = widths.clone().map(|width| u64::from(width) + gap).sum();
        if total_width <= u64::from(max_width) + gap {
            return Some(widths.collect());
        }
    }
    None
}

/// Wraps the cells of one table row, and aligns their lines side by side.
fn typeset_table_row(
    cells: &[RichText],
    role: ColourRole,
    alignments: &[ColumnAlignment],
    column_widths: &[u16],
) -> Vec<SlideTextRow> {
    let wrapped_cells: Vec<Vec<SlideTextRow>> = cells
        .iter()
        .zip(column_widths)
        .map(|(cell, column_width)| wrap_spans(cell, role, *column_width))
        .collect();
    let height = wrapped_cells.iter().map(Vec::len).max().unwrap_or(0);

    let mut rows = Vec::new();
    for line_index in 0..height {
        let mut row = SlideTextRow {
            starts_block: line_index == 0,
            ..SlideTextRow::default()
        };

        // A cell's right padding is written with the next cell, so the last cell has none.
        let mut pending_spaces = 0;
        for ((cell, alignment), column_width) in wrapped_cells.iter().zip(alignments).zip(column_widths) {
            let cell_line = cell.get(line_index).cloned().unwrap_or_default();
            let padding = column_width.saturating_sub(cell_line.width());
            let left_padding = match alignment {
                ColumnAlignment::Left => 0,
                ColumnAlignment::Centre => padding / 2,
                ColumnAlignment::Right => padding,
            };
            row.push_spaces(pending_spaces + left_padding, ColourRole::Text);
            row.append_row(&cell_line);
            pending_spaces = padding - left_padding + CELL_GAP;
        }
        rows.push(row);
    }
    rows
}

/// Puts groups of rows below each other, with a blank row between them if `has_gaps`. Marks the
/// first row of each group as the start of a block.
fn stack_row_groups(groups: impl Iterator<Item = Vec<SlideTextRow>>, has_gaps: bool) -> Vec<SlideTextRow> {
    let mut rows = Vec::new();
    for mut group in groups.filter(|group| !group.is_empty()) {
        if has_gaps && !rows.is_empty() {
            rows.push(SlideTextRow::default());
        }
        group[0].starts_block = true;
        rows.append(&mut group);
    }
    rows
}

/// Puts a marker before the first row, and indents the others by its width. Without any rows, the
/// marker stands alone.
fn add_hanging_marker(mut rows: Vec<SlideTextRow>, marker: &SlideTextRow) -> Vec<SlideTextRow> {
    if rows.is_empty() {
        rows.push(SlideTextRow::default());
    }

    let mut indent = SlideTextRow::default();
    indent.push_spaces(marker.width(), ColourRole::Text);
    prefix_rows(&rows, marker, &indent)
}

/// Puts `first_prefix` before the first row, and `later_prefix` before each of the others.
fn prefix_rows(
    rows: &[SlideTextRow],
    first_prefix: &SlideTextRow,
    later_prefix: &SlideTextRow,
) -> Vec<SlideTextRow> {
    let mut prefixed_rows = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        let prefix = if index == 0 { first_prefix } else { later_prefix };
        let mut prefixed_row = prefix.clone();
        prefixed_row.append_row(row);
        prefixed_row.starts_block = row.starts_block;
        prefixed_rows.push(prefixed_row);
    }
    prefixed_rows
}
