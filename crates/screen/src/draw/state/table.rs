//! A table with the names and values of a state. If room is short, differences have priority.

use raft_server::machine::plain;
use ratatui::buffer::Buffer;
use ratatui::layout::{Rect, Size};
use ratatui::style::{Modifier, Style};

use super::rows::{DiffTextRole, ShownDiffSides, StateDiffSpans};
use crate::describe::values::ValueDiff;
use crate::draw::text::{Pen, fit, width};
use crate::draw::theme::{Theme, glyph};

/// Width of the sign before a name, with a space on each side.
const GUTTER: u16 = 3;
/// The gap between a name and its value, and after a value.
const GAP: u16 = 2;
/// Maximum width of a name. One long name must not take the room of all values.
const MAX_NAME_WIDTH: u16 = 28;

/// The rendered lines of one state, or of two states side by side.
pub(super) struct StateDiffTable {
    name_width: u16,
    /// The width of each column of values.
    value_width: u16,
    lines: Vec<StateDiffLine>,
}

/// One row of a value, in one state or in both.
struct StateDiffLine {
    /// The value's name. Only the first line of a value has it.
    name: Option<String>,
    /// The symbol that marks a difference, in the first line of a value.
    sign: Option<(char, DiffTextRole)>,
    /// One cell for each state that is shown.
    cells: Vec<StateDiffSpans>,
    priority: StateDiffLinePriority,
}

/// If not all lines fit, they are kept in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum StateDiffLinePriority {
    /// A line of a value that differs between the states.
    Difference,
    /// A line of a field. There are few fields, and a growing map must not push them out.
    Field,
    /// A line of a map entry.
    Entry,
}

impl StateDiffTable {
    /// Renders the values with one column for each of `sides`, and expands them as far as
    /// `max_size` allows.
    pub(super) fn new(diffs: &[ValueDiff<'_>], sides: &[ShownDiffSides], max_size: Size) -> Self {
        let widest_name = diffs.iter().map(|diff| width(diff.label)).max().unwrap_or(0);
        let name_width = widest_name.min(MAX_NAME_WIDTH).min(max_size.width / 3);

        let side_count = u16::try_from(sides.len()).unwrap_or(1);
        let width_after_names = max_size.width.saturating_sub(GUTTER + name_width + GAP);
        let value_width = (width_after_names / side_count).saturating_sub(GAP);

        Self {
            name_width,
            value_width,
            lines: render_values_expanding_to_fit(diffs, sides, value_width, max_size.height),
        }
    }

    pub(super) fn line_count(&self) -> usize {
        self.lines.len()
    }

    /// Splits an area into as many columns as fit, each wide enough for the widest line.
    pub(super) fn split_area_into_columns(&self, area: Rect) -> Vec<Rect> {
        let cells = self.lines.iter().flat_map(|line| &line.cells);
        let widest_value = cells.map(StateDiffSpans::width).max().unwrap_or(0);
        let column_width = GUTTER + self.name_width + GAP + widest_value + GAP;
        let column_count = (area.width / column_width).max(1);

        let column_area = |index: u16| Rect {
            x: area.x + index * column_width,
            width: column_width.min(area.width),
            ..area
        };
        (0..column_count).map(column_area).collect()
    }

    /// Writes a title above each column of values.
    pub(super) fn draw_titles<'a>(
        &self,
        titles: impl Iterator<Item = &'a str>,
        theme: &Theme,
        pen: &mut Pen<'_>,
    ) {
        pen.skip(GUTTER + self.name_width + GAP);
        for title in titles {
            let title = fit(title, self.value_width);
            pen.write(&title, theme.accent)
                .skip(self.value_width - width(&title) + GAP);
        }
    }

    /// Draws the lines, filling one column after the other. Returns the number of lines that didn't
    /// fit.
    pub(super) fn draw_lines(&self, columns: &[Rect], theme: &Theme, buffer: &mut Buffer) -> usize {
        let screen_rows = columns
            .iter()
            .flat_map(|area| (0..area.height).map(|row| (*area, row)));
        let visible_indices = self.choose_visible_lines(screen_rows.clone().count());

        for (&index, (area, row)) in visible_indices.iter().zip(screen_rows) {
            // A line without a name continues the value of the line before it.
            let next_index = index + 1;
            let value_continues = self.lines.get(next_index).is_some_and(|line| line.name.is_none());
            let is_cut_off = value_continues && visible_indices.binary_search(&next_index).is_err();

            let mut pen = Pen::new(buffer, area, row);
            self.draw_line(&self.lines[index], is_cut_off, theme, &mut pen);
        }
        self.line_count() - visible_indices.len()
    }

    /// Returns the indices of up to `max_count` lines with the highest priority, in ascending
    /// order.
    fn choose_visible_lines(&self, max_count: usize) -> Vec<usize> {
        let mut indices: Vec<usize> = (0..self.line_count()).collect();
        indices.sort_by_key(|index| self.lines[*index].priority);
        indices.truncate(max_count);
        indices.sort_unstable();
        indices
    }

    /// Draws the sign, the name and the cells of a line. If `is_cut_off`, each cell ends with `…`.
    fn draw_line(&self, line: &StateDiffLine, is_cut_off: bool, theme: &Theme, pen: &mut Pen<'_>) {
        let (sign, sign_role) = line.sign.unwrap_or((' ', DiffTextRole::Plain));
        let sign_style = diff_text_style(sign_role, theme);
        let name = fit(line.name.as_deref().unwrap_or_default(), self.name_width);
        pen.skip(1)
            .put(sign, sign_style.remove_modifier(Modifier::CROSSED_OUT))
            .skip(1)
            .write(&name, theme.strong.patch(sign_style))
            .skip(self.name_width - width(&name) + GAP);

        let end_marker = if is_cut_off { glyph::ELLIPSIS } else { ' ' };
        for cell in &line.cells {
            for (text, role) in &cell.spans {
                pen.write(text, diff_text_style(*role, theme));
            }

            // The end marker takes one column of the gap.
            let padding = self.value_width.saturating_sub(cell.width()) + GAP - 1;
            pen.put(end_marker, theme.faint).skip(padding);
        }
    }
}

/// Renders all values. Each starts collapsed, and is expanded if `max_height` leaves room for it.
fn render_values_expanding_to_fit(
    diffs: &[ValueDiff<'_>],
    sides: &[ShownDiffSides],
    value_width: u16,
    max_height: u16,
) -> Vec<StateDiffLine> {
    let mut lines_by_value: Vec<Vec<StateDiffLine>> = diffs
        .iter()
        .map(|diff| render_collapsed_value(diff, sides, value_width))
        .collect();
    let collapsed_height: usize = lines_by_value.iter().map(Vec::len).sum();
    let is_overflowing = collapsed_height > usize::from(max_height);
    let mut spare_rows = usize::from(max_height).saturating_sub(collapsed_height);

    // Expand the values that differ first.
    let mut expansion_order: Vec<usize> = (0..diffs.len()).collect();
    expansion_order.sort_by_key(|index| !diffs[*index].differs());

    for index in expansion_order {
        let diff = &diffs[index];
        if is_overflowing && !diff.differs() {
            break;
        }

        // Expand a value only if all its rows fit. Otherwise a part could seem to belong to the row
        // above it.
        let expanded_lines =
            render_sides_into_lines(diff, sides, |side| side.render_all_rows(diff, value_width));
        let available_rows = spare_rows + lines_by_value[index].len();
        if expanded_lines.len() <= available_rows {
            if !is_overflowing {
                spare_rows = available_rows - expanded_lines.len();
            }
            lines_by_value[index] = expanded_lines;
        }
    }

    lines_by_value.into_iter().flatten().collect()
}

/// Renders one truncated line for a value, and one line for each of its parts that differs.
fn render_collapsed_value(
    diff: &ValueDiff<'_>,
    sides: &[ShownDiffSides],
    max_width: u16,
) -> Vec<StateDiffLine> {
    // An empty path means that the value differs as a whole, which the first line already shows.
    let mut differing_parts = diff.find_innermost_differences();
    let is_replaced_entirely = differing_parts.first().is_some_and(|(path, _)| path.is_empty());
    if is_replaced_entirely {
        differing_parts.clear();
    }

    render_sides_into_lines(diff, sides, |side| {
        // If the rows below show the old parts, the first row needs only the new value.
        let first_row_side = if side == ShownDiffSides::Change && !differing_parts.is_empty() {
            ShownDiffSides::New
        } else {
            side
        };

        let mut rows = vec![first_row_side.render_truncated_row(diff, max_width)];
        for (path, part) in &differing_parts {
            rows.push(side.render_difference_row(path, part, max_width));
        }
        rows
    })
}

/// Renders a value once for each of `sides`, and puts the resulting rows side by side. Returns at
/// least one line.
fn render_sides_into_lines(
    diff: &ValueDiff<'_>,
    sides: &[ShownDiffSides],
    render_side: impl Fn(ShownDiffSides) -> Vec<StateDiffSpans>,
) -> Vec<StateDiffLine> {
    let rows_by_side: Vec<Vec<StateDiffSpans>> = sides.iter().copied().map(render_side).collect();
    let line_count = rows_by_side.iter().map(Vec::len).max().unwrap_or(1);
    let priority = choose_line_priority(diff);

    let mut lines = Vec::new();
    for index in 0..line_count {
        // A side with fewer rows gets empty cells.
        let cells = rows_by_side
            .iter()
            .map(|rows| rows.get(index).cloned().unwrap_or_default())
            .collect();
        lines.push(StateDiffLine {
            name: None,
            sign: None,
            cells,
            priority,
        });
    }

    if let Some(first_line) = lines.first_mut() {
        first_line.name = Some(plain(diff.label));
        first_line.sign = choose_difference_sign(diff, sides[0]);
    }
    lines
}

fn choose_line_priority(diff: &ValueDiff<'_>) -> StateDiffLinePriority {
    // The name of a map entry looks like `locks[9]`.
    let is_map_entry = diff.label.ends_with(']');

    if diff.differs() {
        StateDiffLinePriority::Difference
    } else if is_map_entry {
        StateDiffLinePriority::Entry
    } else {
        StateDiffLinePriority::Field
    }
}

/// Returns the symbol before the name of a value that differs, e.g. `+` for an added value. If two
/// states are side by side, it is always `≠`.
fn choose_difference_sign(diff: &ValueDiff<'_>, side: ShownDiffSides) -> Option<(char, DiffTextRole)> {
    if !diff.differs() {
        return None;
    }
    if side != ShownDiffSides::Change {
        return Some((glyph::CONFLICT, DiffTextRole::Changed));
    }

    match (diff.old, diff.new) {
        (None, _) => Some(('+', DiffTextRole::Added)),
        (_, None) => Some(('−', DiffTextRole::Removed)),
        (Some(_), Some(_)) => Some((glyph::HERE, DiffTextRole::Changed)),
    }
}

fn diff_text_style(role: DiffTextRole, theme: &Theme) -> Style {
    match role {
        DiffTextRole::Plain => Style::new(),
        DiffTextRole::Faint | DiffTextRole::Replaced => theme.faint,
        DiffTextRole::Added => theme.good.add_modifier(Modifier::BOLD),
        DiffTextRole::Removed => theme.bad.add_modifier(Modifier::CROSSED_OUT),
        DiffTextRole::Changed => theme.warn.add_modifier(Modifier::BOLD),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::describe::values::diff_states;
    use crate::state::view::ThemeName;

    fn state_with_ten_locks(last_token: u64) -> Vec<(String, String)> {
        let lock = |number: u64| {
            let token = if number == 9 { last_token } else { number };
            let lease =
                format!("Lock {{ waiters: [\"ann\", \"bob\"], queue: [1, 2, 3, 4], token: {token} }}");
            (format!("locks[{number}]"), lease)
        };
        (0..10)
            .map(lock)
            .chain([("grants".to_owned(), "7".to_owned())])
            .collect()
    }

    /// Draws a change of one lock. Returns the rows of `area`, and the number of lines that didn't
    /// fit.
    fn draw_lock_change(sides: &[ShownDiffSides], area: Rect) -> (Vec<String>, usize) {
        let old = state_with_ten_locks(9);
        let new = state_with_ten_locks(12);
        let table = StateDiffTable::new(&diff_states(&old, &new), sides, area.as_size());
        let mut buffer = Buffer::empty(area);
        let hidden_count = table.draw_lines(&[area], &Theme::named(ThemeName::Dark), &mut buffer);

        let read_row = |y| {
            (0..area.width)
                .map(|x| buffer[(x, y)].symbol())
                .collect::<String>()
        };
        let rows = (0..area.height)
            .map(|y| read_row(y).trim_end().to_owned())
            .collect();
        (rows, hidden_count)
    }

    #[test]
    fn prefers_changes_and_fields_over_other_map_entries() {
        let (rows, hidden_count) = draw_lock_change(&[ShownDiffSides::Change], Rect::new(0, 0, 56, 4));
        let expected = [
            r#"   locks[0]  Lock { waiters: ["ann", "bob"], queue: […"#,
            r#" ▸ locks[9]  Lock { waiters: ["ann", "bob"],"#,
            r"               queue: [1, 2, 3, 4], token: 9 → 12 }",
            r"   grants    7",
        ];
        assert_eq!(rows, expected);
        assert_eq!(hidden_count, 8);
    }

    #[test]
    fn collapsed_value_lists_its_differences_by_path() {
        let queue = |value: &str| [("mail".to_owned(), value.to_owned())];
        let old = queue(
            "Queue { ready: [Job(1), Job(2), Job(3), Job(4), Job(5)], leased: {}, last: Some((1, 2)) }",
        );
        let new = queue(
            "Queue { ready: [Job(1), Job(3), Job(4), Job(5)], leased: {7: Job(2)}, last: Some((1, 3)) }",
        );

        let text = |line: &StateDiffLine| {
            line.cells[0]
                .spans
                .iter()
                .map(|(text, _)| &text[..])
                .collect::<String>()
        };
        let table = StateDiffTable::new(
            &diff_states(&old, &new),
            &[ShownDiffSides::Change],
            Size::new(36, 4),
        );
        let expected = [
            "Queue { ready: [Job(1), …",
            "− .ready[1]: Job(2)",
            "+ .leased[7]: Job(2)",
            ".last.1: 2 → 3",
        ];
        assert_eq!(table.lines.iter().map(text).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn draws_table_at_any_width() {
        for sides in [
            &[ShownDiffSides::Change][..],
            &[ShownDiffSides::Old, ShownDiffSides::New],
        ] {
            for width in 1..60 {
                let (rows, hidden_count) = draw_lock_change(sides, Rect::new(0, 0, width, 3));
                assert!(hidden_count >= 8, "{rows:?}");
            }
        }
    }
}
