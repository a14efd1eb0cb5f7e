//! The comparison of two branches: the picture of each one, and the events in which they differ.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Modifier;

use super::cluster::{self, Seating};
use super::layout::take_top;
use super::logs::table::{self, Table};
use super::text::Pen;
use super::{logs, pane, status};
use crate::cluster::compare::Comparison;
use crate::cluster::position::PRESENT;
use crate::cluster::story::Story;
use crate::describe::server::Standing;
use crate::draw::theme::{Theme, glyph};
use crate::playground::{ClientBar, NodeView, Snapshot, StoryLine};
use crate::state::view::{Scene, View};

/// Width of the gap between the branches.
const GUTTER: u16 = 3;
/// Minimum height of the stories.
const STORY_ROWS: u16 = 4;
/// Maximum height of the cards.
const CARD_ROWS: u16 = 13;

pub fn draw(
    scene: &Scene<'_>,
    comparison: &Comparison,
    requests: [&[ClientBar]; 2],
    theme: &Theme,
    screen: Rect,
    buffer: &mut Buffer,
) {
    let area = Rect {
        height: screen.height.saturating_sub(1),
        ..screen
    };
    let name = match comparison.parted_at() {
        Some(at) => format!("Comparison · equal until {at} s · {} differs", glyph::CONFLICT),
        None => "Comparison · no difference so far".to_owned(),
    };
    let mut rest = pane::draw_box(&name, "Esc closes", theme, area, buffer);

    let story = Story::new();
    let views = requests.map(|requests| View {
        host: scene.view.host,
        requests: requests.to_vec(),
        ..View::default()
    });
    let scenes = [0, 1].map(|side| Scene {
        snapshot: &comparison.sides[side].snapshot,
        story: &story,
        journey: &PRESENT,
        view: &views[side],
        clients: None,
        disk: None,
    });

    // The logs get their rows first. The last row of a table counts copies, which is left out.
    let most = |rows: &dyn Fn(&Scene<'_>) -> u16| scenes.iter().map(rows).max().unwrap_or(0);
    let client_rows = most(&|scene| {
        if scene.view.requests.is_empty() {
            0
        } else {
            status::ROWS
        }
    });
    let room = rest.height.saturating_sub(1 + client_rows + STORY_ROWS);
    let log_rows = most(&|scene| table::rows(scene, 1) - 1).min(room);

    titles(comparison, theme, &Columns::of(take_top(&mut rest, 1)), buffer);
    draw_cards(
        &scenes,
        (room - log_rows).min(CARD_ROWS),
        &mut rest,
        theme,
        buffer,
    );
    draw_logs(
        &scenes,
        &Columns::of(take_top(&mut rest, log_rows)),
        theme,
        buffer,
    );

    let clients = Columns::of(take_top(&mut rest, client_rows));
    for (scene, area) in scenes.iter().zip(clients.sides) {
        status::draw_requests(scene, theme, area, buffer);
    }
    clients.divide(theme, buffer);
    stories(comparison, theme, &Columns::of(rest), buffer);
}

/// Draws the cards of both branches in rows that it takes from `rest`, if they fit.
fn draw_cards(scenes: &[Scene<'_>; 2], height: u16, rest: &mut Rect, theme: &Theme, buffer: &mut Buffer) {
    let columns = Columns::of(Rect { height, ..*rest });
    let seatings = [0, 1].map(|side| {
        let scene = &scenes[side];
        Seating::of(scene.snapshot, scene.groups(), columns.sides[side]).filter(Seating::has_frames)
    });
    let [Some(one), Some(other)] = seatings else {
        return;
    };

    take_top(rest, height);
    for (scene, seating) in scenes.iter().zip([one, other]) {
        cluster::draw_seating(scene, &seating, &[], theme, buffer);
    }
    columns.divide(theme, buffer);
}

fn draw_logs(scenes: &[Scene<'_>; 2], columns: &Columns, theme: &Theme, buffer: &mut Buffer) {
    let tables = [0, 1].map(|side| Table::of(&scenes[side], columns.sides[side], false));
    for (scene, table) in scenes.iter().zip(&tables) {
        logs::draw(scene, table, theme, buffer);
    }

    // The mark is in the row that the server has on the left.
    let [own, other] = scenes.each_ref().map(|scene| scene.snapshot);
    let state = |node: &NodeView, snapshot: &Snapshot| {
        (
            Standing::of(node, snapshot),
            node.term,
            node.commit,
            node.log.last_position(),
        )
    };
    for row in 0..columns.gutter.height {
        let mut lanes = tables[0]
            .lanes
            .iter()
            .filter(|lane| lane.area.y == columns.gutter.y + row);
        let differs = lanes.any(|lane| {
            other.node(lane.node.id).map(|node| state(node, other)) != Some(state(lane.node, own))
        });
        columns.mark(differs, theme, row, buffer);
    }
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

    fn divide(&self, theme: &Theme, buffer: &mut Buffer) {
        for row in 0..self.gutter.height {
            self.mark(false, theme, row, buffer);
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

fn stories(comparison: &Comparison, theme: &Theme, columns: &Columns, buffer: &mut Buffer) {
    let height = columns.gutter.height;
    let room = usize::from(height.saturating_sub(1));
    let told = [comparison.told(0), comparison.told(1)];
    for (lines, area) in told.iter().zip(columns.sides) {
        Pen::new(buffer, area, 0).write("Story", theme.faint);
        for (row, line) in (1..height).zip(shown(lines, room)) {
            let mut pen = Pen::new(buffer, area, row);
            match line {
                Some((line, is_shared)) => story_line(line, *is_shared, theme, &mut pen),
                None => {
                    pen.skip(7).put(glyph::ELLIPSIS, theme.faint);
                }
            }
        }
    }
    columns.divide(theme, buffer);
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
