//! The comparison of two branches: all servers with their logs, and the stories. Differences are
//! marked.

use std::collections::BTreeSet;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Modifier;

use super::label;
use super::pane;
use super::text::{Pen, fit, width};
use crate::cluster::compare::{Comparison, Side};
use crate::describe::content;
use crate::describe::server::Standing;
use crate::draw::theme::{Theme, glyph};
use crate::playground::{Condition, NodeView, StoryLine};
use crate::types::{LogIndex, NodeId};

/// Width of the gap between the branches.
const GUTTER: u16 = 3;
/// Minimum height of the stories.
const STORY_ROWS: u16 = 4;
/// Maximum width of an entry's value.
const VALUE: u16 = 8;

pub fn draw(comparison: &Comparison, theme: &Theme, screen: Rect, buffer: &mut Buffer) {
    let area = Rect {
        height: screen.height.saturating_sub(1),
        ..screen
    };
    let name = match comparison.parted_at() {
        Some(at) => format!("Comparison · equal until {at} s · {} differs", glyph::CONFLICT),
        None => "Comparison · no difference so far".to_owned(),
    };
    let inner = pane::draw_box(&name, "Esc closes", theme, area, buffer);
    let columns = Columns::of(inner);
    titles(comparison, theme, &columns, buffer);
    let ids: BTreeSet<NodeId> = comparison
        .sides
        .iter()
        .flat_map(|side| side.snapshot.nodes.iter().map(|node| node.id))
        .collect();
    let nodes = u16::try_from(ids.len()).unwrap_or(u16::MAX);
    let room = inner.height.saturating_sub(1 + STORY_ROWS);
    let rows = if nodes.saturating_mul(2) <= room { 2 } else { 1 };
    let mut row = 1;
    for id in ids.into_iter().take(usize::from(room / rows)) {
        node(comparison, id, rows == 2, theme, &columns, row, buffer);
        row += rows;
    }
    stories(comparison, theme, &columns, row, inner.height, buffer);
}

/// The columns of the two branches, and the gap between them.
struct Columns {
    sides: [Rect; 2],
    gutter: Rect,
}

impl Columns {
    fn of(inner: Rect) -> Self {
        let column = inner.width.saturating_sub(GUTTER) / 2;
        let at = |x: u16, width: u16| Rect { x, width, ..inner };
        Self {
            sides: [
                at(inner.x, column),
                at(
                    inner.x + column + GUTTER,
                    inner.width.saturating_sub(column + GUTTER),
                ),
            ],
            gutter: at(inner.x + column, GUTTER.min(inner.width.saturating_sub(column))),
        }
    }

    fn mark(&self, differs: bool, theme: &Theme, row: u16, buffer: &mut Buffer) {
        let (sign, style) = if differs {
            (glyph::CONFLICT, theme.warn)
        } else {
            ('│', theme.faint)
        };
        Pen::new(buffer, self.gutter, row).skip(1).put(sign, style);
    }
}

fn titles(comparison: &Comparison, theme: &Theme, columns: &Columns, buffer: &mut Buffer) {
    for (side, area) in comparison.sides.iter().zip(columns.sides) {
        let leaders = side.snapshot.leaders();
        let leads: Vec<String> = leaders
            .iter()
            .map(|leader| format!("{} {} t{}", glyph::LEADER, leader.id, leader.term))
            .collect();
        let leads = if leads.is_empty() {
            "no leader".to_owned()
        } else {
            leads.join(" ")
        };
        Pen::new(buffer, area, 0)
            .write(
                &side.branch.to_string(),
                theme.accent.add_modifier(Modifier::BOLD),
            )
            .write(&format!("  {} s  {leads}", side.snapshot.now), theme.strong);
    }
    columns.mark(false, theme, 0, buffer);
}

/// Draws a server in both branches: its role and commit index, and the end of its log if there is
/// room.
fn node(
    comparison: &Comparison,
    id: NodeId,
    has_log: bool,
    theme: &Theme,
    columns: &Columns,
    row: u16,
    buffer: &mut Buffer,
) {
    let [one, other] = comparison.sides.each_ref().map(|side| side.snapshot.node(id));
    let [left, right] = comparison.sides.each_ref().map(|side| headline(side, id));
    for ((side, text), area) in comparison.sides.iter().zip([&left, &right]).zip(columns.sides) {
        let style = side.snapshot.node(id).map_or(theme.faint, |node| {
            label::style(Standing::of(node, &side.snapshot), node.term, theme)
        });
        Pen::new(buffer, area, row)
            .write(&text.0, style)
            .write(&text.1, theme.base);
    }
    columns.mark(left != right, theme, row, buffer);
    if !has_log {
        return;
    }
    let mut differs = false;
    for (own, others, area) in [(one, other, columns.sides[0]), (other, one, columns.sides[1])] {
        if let Some(own) = own {
            differs |= log(own, others, theme, &mut Pen::new(buffer, area, row + 1));
        }
    }
    columns.mark(differs, theme, row + 1, buffer);
}

/// Formats the first row of a server: `★ S3 t4 leader`, and ` · 5 of 6 committed`. A server that is
/// down has lost its commit index, so its last saved entry is shown.
fn headline(side: &Side, id: NodeId) -> (String, String) {
    let Some(node) = side.snapshot.node(id) else {
        return (format!("  {id}"), " does not exist".to_owned());
    };
    let standing = Standing::of(node, &side.snapshot);
    let name = format!(
        "{} {id} t{} {}",
        label::symbol(standing),
        node.term,
        standing.words()[0]
    );
    let progress = if node.condition == Condition::Down {
        format!(" · saved up to {}", node.durable)
    } else {
        format!(" · {} of {} committed", node.commit, node.log.last_index())
    };
    (name, progress)
}

/// Draws the end of a log, as far as it fits. Returns true if an entry is missing in the other
/// branch or differs from it.
fn log(node: &NodeView, other: Option<&NodeView>, theme: &Theme, pen: &mut Pen<'_>) -> bool {
    let differs = |index: LogIndex| {
        let others = other.map(|other| other.log.term_at(index));
        others != Some(node.log.term_at(index))
    };
    let (base, last) = (node.log.base().index, node.log.last_index());
    let indices = || (base.number() + 1..=last.number()).map(LogIndex::new);
    let cells: Vec<String> = indices().map(|index| cell(node, index, differs(index))).collect();
    let room = pen.left().saturating_sub(4);
    let mut columns = 0;
    let fits = cells.iter().rev().take_while(|cell| {
        columns += width(cell);
        columns <= room
    });
    let hidden = cells.len() - fits.count();
    let start = match (hidden, base.number()) {
        (0, 0) => "  ".to_owned(),
        (0, _) => format!("  {}", glyph::SNAPSHOT),
        (1.., _) => format!("  {}", glyph::MORE_LEFT),
    };
    pen.write(&start, theme.faint);
    for (index, cell) in indices().zip(&cells).skip(hidden) {
        let style = match node.log.term_at(index) {
            Some(term) if index <= node.commit => theme.committed(term),
            Some(term) => theme.term(term),
            None => theme.faint,
        };
        let style = if differs(index) {
            style.add_modifier(Modifier::BOLD | Modifier::UNDERLINED)
        } else {
            style
        };
        pen.write(cell, style);
    }
    let last_known = other.map(|other| other.log.last_index());
    indices().any(differs) || last_known.is_some_and(|others| others > last)
}

/// Formats an entry: ` 3 x=2`. Starts with `≠` if the other branch has a different entry, and ends
/// with `┃` at the commit index.
fn cell(node: &NodeView, index: LogIndex, differs: bool) -> String {
    let sign = if differs { glyph::CONFLICT } else { ' ' };
    let mark = if index == node.commit { glyph::COMMIT } else { ' ' };
    node.log.entry(index).map_or_else(String::new, |entry| {
        let value = content::entry(entry);
        format!("{sign}{} {}{mark}", entry.term, fit(&value, VALUE))
    })
}

fn stories(
    comparison: &Comparison,
    theme: &Theme,
    columns: &Columns,
    from: u16,
    height: u16,
    buffer: &mut Buffer,
) {
    let room = usize::from(height.saturating_sub(from + 1));
    let told = [comparison.told(0), comparison.told(1)];
    for (lines, area) in told.iter().zip(columns.sides) {
        Pen::new(buffer, area, from).write("Story", theme.faint);
        for (row, line) in (from + 1..height).zip(shown(lines, room)) {
            let mut pen = Pen::new(buffer, area, row);
            match line {
                Some((line, is_shared)) => story_line(line, *is_shared, theme, &mut pen),
                None => {
                    pen.skip(7).put(glyph::ELLIPSIS, theme.faint);
                }
            }
        }
    }
    for row in from..height {
        columns.mark(false, theme, row, buffer);
    }
}

/// Returns the lines that are shown if there is room for this number. They are the latest lines and
/// the first line that only this branch has, because it is the cause of the differences. `None` stands
/// for the lines between them.
fn shown<'a>(
    lines: &'a [(&'a StoryLine, bool)],
    room: usize,
) -> impl Iterator<Item = Option<&'a (&'a StoryLine, bool)>> {
    let hidden = lines.len().saturating_sub(room);
    let cause = lines.iter().position(|(_, is_shared)| !is_shared);
    let cause = cause.filter(|cause| *cause < hidden && room > 2);
    let latest = if cause.is_some() { hidden + 2 } else { hidden };
    cause
        .into_iter()
        .flat_map(|cause| [Some(&lines[cause]), None])
        .chain(lines[latest..].iter().map(Some))
}

fn story_line(line: &StoryLine, is_shared: bool, theme: &Theme, pen: &mut Pen<'_>) {
    let (sign, style) = if is_shared {
        (' ', theme.faint)
    } else {
        (glyph::CONFLICT, theme.base)
    };
    pen.write(&format!("{:>7}", line.at), theme.faint)
        .put(sign, theme.warn)
        .prose(&line.short, style, theme);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fixture::story_line;
    use crate::types::VirtualTime;

    #[test]
    fn the_first_own_line_is_always_shown() {
        let lines: Vec<StoryLine> = (0..9).map(|at| story_line(at, &at.to_string())).collect();
        let told: Vec<_> = lines
            .iter()
            .map(|line| (line, line.at < VirtualTime::from_nanos(2)))
            .collect();
        let text =
            |line: Option<&(&StoryLine, _)>| line.map_or("…".to_owned(), |(line, _)| line.long.clone());
        let texts = |room| -> Vec<String> { shown(&told, room).map(text).collect() };
        assert_eq!(texts(9), ["0", "1", "2", "3", "4", "5", "6", "7", "8"]);
        assert_eq!(texts(7), ["2", "3", "4", "5", "6", "7", "8"]);
        assert_eq!(texts(6), ["2", "…", "5", "6", "7", "8"]);
        assert_eq!(texts(2), ["7", "8"]);
        assert_eq!(texts(1), ["8"]);
        assert!(texts(0).is_empty());
    }
}
