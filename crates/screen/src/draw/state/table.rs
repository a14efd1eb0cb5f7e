//! The names and values of a state, as a table. If room is short, the differences keep theirs.

use raft_server::machine::plain;
use ratatui::buffer::Buffer;
use ratatui::layout::{Rect, Size};
use ratatui::style::{Modifier, Style};

use super::rows::{DiffTextRole, ShownDiffSides, StateDiffSpans};
use crate::describe::values::ValueDiff;
use crate::draw::text::{Pen, fit, width};
use crate::draw::theme::{Theme, glyph};

/// The columns for the sign before a name.
const GUTTER: u16 = 3;
/// The columns between a name and its value, and after a value.
const GAP: u16 = 2;
/// One long name must not take the room of all values.
const NAME_MAX: u16 = 28;

pub(super) struct StateDiffTable {
    name_width: u16,
    /// The width of each column of values.
    value_width: u16,
    lines: Vec<StateDiffLine>,
}

/// One row of a value, in one state or in both.
struct StateDiffLine {
    /// The name, in the first line of a value.
    name: Option<String>,
    sign: Option<(char, DiffTextRole)>,
    cells: Vec<StateDiffSpans>,
    priority: StateDiffLinePriority,
}

/// The lines get their rows in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum StateDiffLinePriority {
    /// It belongs to a value with a difference.
    Difference,
    /// It belongs to a field. There are few, and a growing map must not push them out.
    Field,
    /// It belongs to an entry of a map.
    Entry,
}

impl StateDiffTable {
    pub(super) fn of(pairs: &[ValueDiff<'_>], columns: &[ShownDiffSides], room: Size) -> Self {
        let longest = pairs.iter().map(|pair| width(pair.label)).max();
        let name_width = longest.unwrap_or(0).min(NAME_MAX).min(room.width / 3);
        let count = u16::try_from(columns.len()).unwrap_or(1);
        let value_width = (room.width.saturating_sub(GUTTER + name_width + GAP) / count).saturating_sub(GAP);

        // A value opens only if all of its rows fit. Otherwise a part could seem to belong to the row above
        // it.
        let mut values: Vec<Vec<StateDiffLine>> = pairs
            .iter()
            .map(|pair| summary(pair, columns, value_width))
            .collect();
        let mut spare = usize::from(room.height).checked_sub(values.iter().map(Vec::len).sum());

        let mut places: Vec<usize> = (0..pairs.len()).collect();
        places.sort_by_key(|place| !pairs[*place].differs());
        for place in places {
            let pair = &pairs[place];
            if spare.is_none() && !pair.differs() {
                break;
            }

            let opened = lines_of(pair, columns, |shown| shown.rows(pair, value_width));
            let available = spare.unwrap_or(0) + values[place].len();
            if opened.len() <= available {
                spare = spare.map(|_| available - opened.len());
                values[place] = opened;
            }
        }

        let lines = values.into_iter().flatten().collect();
        Self {
            name_width,
            value_width,
            lines,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.lines.len()
    }

    /// Divides an area into as many columns as the widest line allows.
    pub(super) fn columns(&self, area: Rect) -> Vec<Rect> {
        let cells = self.lines.iter().flat_map(|line| &line.cells);
        let widest = cells.map(StateDiffSpans::width).max().unwrap_or(0);
        let pitch = GUTTER + self.name_width + GAP + widest + GAP;

        let column = |place: u16| Rect {
            x: area.x + place * pitch,
            width: pitch.min(area.width),
            ..area
        };
        (0..(area.width / pitch).max(1)).map(column).collect()
    }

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

    /// Draws the lines into one column after the other. Returns the number of those that are left out.
    pub(super) fn draw(&self, columns: &[Rect], theme: &Theme, buffer: &mut Buffer) -> usize {
        let rows = columns
            .iter()
            .flat_map(|area| (0..area.height).map(|row| (*area, row)));
        let mut visible: Vec<usize> = (0..self.len()).collect();
        visible.sort_by_key(|place| self.lines[*place].priority);
        visible.truncate(rows.clone().count());
        visible.sort_unstable();

        for (&place, (area, row)) in visible.iter().zip(rows) {
            let continues = self.lines.get(place + 1).is_some_and(|next| next.name.is_none());
            let is_cut = continues && visible.binary_search(&(place + 1)).is_err();
            self.draw_line(
                &self.lines[place],
                is_cut,
                theme,
                &mut Pen::new(buffer, area, row),
            );
        }
        self.len() - visible.len()
    }

    fn draw_line(&self, line: &StateDiffLine, is_cut: bool, theme: &Theme, pen: &mut Pen<'_>) {
        let (sign, tone) = line.sign.unwrap_or((' ', DiffTextRole::Plain));
        let name = fit(line.name.as_deref().unwrap_or_default(), self.name_width);
        pen.skip(1)
            .put(sign, style_of(tone, theme).remove_modifier(Modifier::CROSSED_OUT))
            .skip(1)
            .write(&name, theme.strong.patch(style_of(tone, theme)))
            .skip(self.name_width - width(&name) + GAP);

        for cell in &line.cells {
            for (text, tone) in &cell.0 {
                pen.write(text, style_of(*tone, theme));
            }
            let end = if is_cut { glyph::ELLIPSIS } else { ' ' };
            pen.put(end, theme.faint)
                .skip(self.value_width.saturating_sub(cell.width()) + GAP - 1);
        }
    }
}

/// Returns one line for a value, and one for each of its parts that differ.
fn summary(pair: &ValueDiff<'_>, columns: &[ShownDiffSides], room: u16) -> Vec<StateDiffLine> {
    let mut differences = pair.differences();
    let is_replaced = differences.first().is_some_and(|(path, _)| path.is_empty());
    if is_replaced {
        differences.clear();
    }

    lines_of(pair, columns, |shown| {
        // The rows below show the old parts.
        let shows_first = if shown == ShownDiffSides::Change && !differences.is_empty() {
            ShownDiffSides::New
        } else {
            shown
        };
        let parts = differences
            .iter()
            .map(|(path, part)| shown.difference(path, part, room));
        [shows_first.one_row(pair, room)]
            .into_iter()
            .chain(parts)
            .collect()
    })
}

/// Puts the rows of a value in each column side by side. Returns at least one line.
fn lines_of(
    pair: &ValueDiff<'_>,
    columns: &[ShownDiffSides],
    rows_in: impl Fn(ShownDiffSides) -> Vec<StateDiffSpans>,
) -> Vec<StateDiffLine> {
    let rows: Vec<Vec<StateDiffSpans>> = columns.iter().copied().map(rows_in).collect();
    let line = |place: usize| {
        let cells: Vec<StateDiffSpans> = rows
            .iter()
            .map(|own| own.get(place).cloned().unwrap_or_default())
            .collect();
        let is_first = place == 0;
        let priority = if pair.differs() {
            StateDiffLinePriority::Difference
        } else if pair.label.ends_with(']') {
            StateDiffLinePriority::Entry
        } else {
            StateDiffLinePriority::Field
        };
        StateDiffLine {
            name: is_first.then(|| plain(pair.label)),
            sign: sign_of(pair, columns[0]).filter(|_| is_first),
            cells,
            priority,
        }
    };
    (0..rows.iter().map(Vec::len).max().unwrap_or(1))
        .map(line)
        .collect()
}

fn sign_of(pair: &ValueDiff<'_>, shown: ShownDiffSides) -> Option<(char, DiffTextRole)> {
    match (pair.old, pair.new) {
        _ if !pair.differs() => None,
        _ if shown != ShownDiffSides::Change => Some((glyph::CONFLICT, DiffTextRole::Changed)),
        (None, _) => Some(('+', DiffTextRole::Added)),
        (_, None) => Some(('−', DiffTextRole::Removed)),
        (Some(_), Some(_)) => Some((glyph::HERE, DiffTextRole::Changed)),
    }
}

fn style_of(tone: DiffTextRole, theme: &Theme) -> Style {
    match tone {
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
    use crate::describe::values::pairs_of;
    use crate::state::view::ThemeName;

    fn state(last_token: u64) -> Vec<(String, String)> {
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

    fn drawn(columns: &[ShownDiffSides], area: Rect) -> (Vec<String>, usize) {
        let [old, new] = [state(9), state(12)];
        let table = StateDiffTable::of(&pairs_of(&old, &new), columns, area.as_size());
        let mut buffer = Buffer::empty(area);
        let left_out = table.draw(&[area], &Theme::named(ThemeName::Dark), &mut buffer);

        let row = |y| {
            (0..area.width)
                .map(|x| buffer[(x, y)].symbol())
                .collect::<String>()
        };
        (
            (0..area.height).map(|y| row(y).trim_end().to_owned()).collect(),
            left_out,
        )
    }

    #[test]
    fn a_change_and_the_fields_come_before_the_rest_of_a_map() {
        let (rows, left_out) = drawn(&[ShownDiffSides::Change], Rect::new(0, 0, 56, 4));
        let expected = [
            r#"   locks[0]  Lock { waiters: ["ann", "bob"], queue: […"#,
            r#" ▸ locks[9]  Lock { waiters: ["ann", "bob"],"#,
            r"               queue: [1, 2, 3, 4], token: 9 → 12 }",
            r"   grants    7",
        ];
        assert_eq!(rows, expected);
        assert_eq!(left_out, 8);
    }

    #[test]
    fn a_value_without_room_lists_its_differences_by_their_paths() {
        let queue = |value: &str| [("mail".to_owned(), value.to_owned())];
        let old = queue(
            "Queue { ready: [Job(1), Job(2), Job(3), Job(4), Job(5)], leased: {}, last: Some((1, 2)) }",
        );
        let new = queue(
            "Queue { ready: [Job(1), Job(3), Job(4), Job(5)], leased: {7: Job(2)}, last: Some((1, 3)) }",
        );

        let text = |line: &StateDiffLine| {
            line.cells[0]
                .0
                .iter()
                .map(|(text, _)| &text[..])
                .collect::<String>()
        };
        let table = StateDiffTable::of(&pairs_of(&old, &new), &[ShownDiffSides::Change], Size::new(36, 4));
        let expected = [
            "Queue { ready: [Job(1), …",
            "− .ready[1]: Job(2)",
            "+ .leased[7]: Job(2)",
            ".last.1: 2 → 3",
        ];
        assert_eq!(table.lines.iter().map(text).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_table_can_be_drawn_into_any_room() {
        for columns in [
            &[ShownDiffSides::Change][..],
            &[ShownDiffSides::Old, ShownDiffSides::New],
        ] {
            for width in 1..60 {
                let (rows, left_out) = drawn(columns, Rect::new(0, 0, width, 3));
                assert!(left_out >= 8, "{rows:?}");
            }
        }
    }
}
