//! The Story while a row is open: its chain stands beneath it, and its neighbours get the room that is left.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::{Item, Lifelines, draw_line, parts};
use crate::describe::signs::Signs;
use crate::describe::why::Explanation;
use crate::draw::text::Pen;
use crate::draw::theme::Theme;
use crate::draw::why::sheet::{self, Line};
use crate::draw::{pane, why};
use crate::state::view::Scene;

/// Height that the rows above leave to the open one. They are the same for each step, so nothing jumps.
const OPEN_ROWS: usize = 16;

/// A line of the pane.
enum Part {
    Row(usize),
    /// A line of the open row. The first one has its signs.
    Title(Line, bool),
    Chain(Line),
}

fn parts_of(scene: &Scene<'_>, explanation: &Explanation, area: Rect) -> Vec<Part> {
    let (lifelines, list) = parts(scene, area);
    let room = usize::from(list.height);
    let open = explanation.row;

    let mut shown: Vec<Part> = (open.saturating_sub(room.saturating_sub(OPEN_ROWS))..open)
        .map(Part::Row)
        .collect();
    let title = why::title(
        explanation,
        list.width - lifelines.as_ref().map_or(0, Lifelines::width),
    );
    shown.extend(
        title
            .into_iter()
            .enumerate()
            .map(|(place, line)| Part::Title(line, place == 0)),
    );

    let chain = sheet::of_chain(
        scene,
        explanation,
        why::columns(area.width),
        room.saturating_sub(shown.len()),
    );
    shown.extend(chain.into_iter().map(Part::Chain));

    let later = (open + 1..scene.story.rows().all().len()).map(Part::Row);
    shown.into_iter().chain(later).take(room).collect()
}

pub(in crate::draw) fn draw(
    scene: &Scene<'_>,
    explanation: &Explanation,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let inner = pane::draw("Story", "", theme, area, buffer);
    pane::foot("↑↓ step · Esc back", theme, area, buffer);

    let (lifelines, list) = parts(scene, area);
    if let Some(lifelines) = &lifelines {
        lifelines.draw_numbers(theme, &mut Pen::new(buffer, inner, 0));
    }

    let chronicle = scene.story.chronicle();
    let servers = chronicle.lifelines(explanation.row, explanation.passed);
    for (y, part) in (0..).zip(parts_of(scene, explanation, area)) {
        let pen = &mut Pen::new(buffer, list, y);
        match part {
            Part::Row(row) => draw_line(scene, &Item::Row(row), false, lifelines.as_ref(), theme, pen),
            Part::Title(line, is_first) => {
                if let Some(lifelines) = &lifelines {
                    let signs = is_first.then(|| Signs::of(chronicle, explanation.row, explanation.passed));
                    lifelines.draw(servers, &signs.unwrap_or_default(), None, theme, pen);
                }
                line.draw(theme, pen);
            }
            Part::Chain(line) => line.draw(theme, pen),
        }
    }
}

fn part_at(scene: &Scene<'_>, explanation: &Explanation, area: Rect, at: Position) -> Option<Part> {
    let (_, list) = parts(scene, area);
    let y = list.contains(at).then(|| at.y - list.y)?;
    parts_of(scene, explanation, area).into_iter().nth(y.into())
}

/// Returns the line of the step at a position.
pub(in crate::draw) fn step_at(
    scene: &Scene<'_>,
    explanation: &Explanation,
    area: Rect,
    at: Position,
) -> Option<usize> {
    match part_at(scene, explanation, area, at)? {
        Part::Chain(line) => line.step,
        Part::Row(_) | Part::Title(..) => None,
    }
}

/// Returns the closed row at a position.
pub(in crate::draw) fn row_at(
    scene: &Scene<'_>,
    explanation: &Explanation,
    area: Rect,
    at: Position,
) -> Option<usize> {
    match part_at(scene, explanation, area, at)? {
        Part::Row(row) => Some(row),
        Part::Chain(_) | Part::Title(..) => None,
    }
}
