//! The window with the steps from a command to an outcome. Below them is the rule of the chosen step.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use super::{area_of, beside_story, columns, details, draw_window};
use crate::describe::why::Explanation;
use crate::draw::layout::Layout;
use crate::draw::pane;
use crate::draw::text::{Pen, longest, width, wrap};
use crate::draw::theme::{Theme, glyph};
use crate::playground::Weight;
use crate::state::view::Scene;

/// The width that is kept for a section such as `§5.4.1`.
const SECTION: u16 = 7;
/// The rows that the rule of a step needs, with the gap above it.
const RULE_ROWS: u16 = 4;

/// A line of the window that belongs to a step.
struct StepLine {
    /// The line of the Story.
    line: usize,
    is_first: bool,
    text: String,
    section: String,
}

/// The places of everything in the window. They do not depend on the chosen step.
struct Sheet {
    area: Rect,
    /// The width of the times, with their unit.
    times: u16,
    steps: Vec<StepLine>,
    verdict: Vec<String>,
}

impl Sheet {
    fn of(scene: &Scene<'_>, explanation: &Explanation, layout: &Layout, screen: Rect) -> Self {
        let columns = columns(layout, screen);
        let times = width(&format!("{} s", scene.story[explanation.last_line()].at));
        let room = columns.saturating_sub(times + 4 + SECTION);

        let mut steps = Vec::new();
        for step in &explanation.steps {
            let texts = wrap(&format!("{}.", step.text.trim_end_matches('.')), room);
            steps.extend(texts.into_iter().enumerate().map(|(place, text)| StepLine {
                line: step.line,
                is_first: place == 0,
                text,
                section: step.section.clone(),
            }));
        }
        let verdict = explanation.verdict.iter();
        let verdict: Vec<String> = verdict.flat_map(|text| wrap(text, room + SECTION)).collect();

        let theme = Theme::of(scene.view);
        let heights = explanation.steps.iter();
        let heights = heights.map(|step| details(&scene.story[step.line], &theme, columns).len());
        let below = heights.max().filter(|rows| *rows > 0).map_or(0, |rows| rows + 1);
        let [chain, below] =
            [steps.len() + verdict.len() + 2, below].map(|rows| u16::try_from(rows).unwrap_or(u16::MAX));

        // The last values of a step give way, so that the window stays beside the Story.
        let pane = beside_story(layout).map(|cluster| cluster.height);
        let pane = pane.filter(|rows| *rows >= chain.saturating_add(RULE_ROWS));
        let rows = chain.saturating_add(below).min(pane.unwrap_or(u16::MAX));
        Self {
            area: area_of(rows, layout, screen),
            times,
            steps,
            verdict,
        }
    }

    /// Returns the lines of the steps that fit, among them the chosen one.
    fn visible(&self, chosen: Option<usize>) -> &[StepLine] {
        let height = pane::box_inner(self.area).height;
        let place = self.steps.iter().rposition(|own| Some(own.line) == chosen);
        &self.steps[pane::window(self.steps.len(), place.unwrap_or(0), height)]
    }
}

pub(in crate::draw) fn draw(
    scene: &Scene<'_>,
    theme: &Theme,
    explanation: &Explanation,
    layout: &Layout,
    buffer: &mut Buffer,
) {
    let sheet = Sheet::of(scene, explanation, layout, *buffer.area());
    let chosen = scene.view.explained();
    let title = longest(&explanation.titles, sheet.area.width.saturating_sub(10));
    let question = if explanation.is_command { "" } else { "Why? " };
    let inner = draw_window(&format!("{question}{title}"), theme, sheet.area, layout, buffer);

    let mut rows = 0..inner.height;
    for (own, row) in sheet.visible(chosen).iter().zip(rows.by_ref()) {
        let mut pen = Pen::new(buffer, inner, row);
        draw_step(scene, theme, own, sheet.times, &mut pen);
    }
    for (text, row) in sheet.verdict.iter().zip(rows.by_ref()) {
        Pen::new(buffer, inner, row)
            .skip(sheet.times + 4)
            .prose(text, theme.strong, theme);
    }

    let below = chosen.map(|line| details(&scene.story[line], theme, columns(layout, *buffer.area())));
    for ((text, style), row) in below.iter().flatten().zip(rows.skip(1)) {
        Pen::new(buffer, inner, row).prose(text, *style, theme);
    }
}

fn draw_step(scene: &Scene<'_>, theme: &Theme, own: &StepLine, times: u16, pen: &mut Pen<'_>) {
    let line = &scene.story[own.line];
    let is_chosen = scene.view.explained() == Some(own.line);
    let style = match line.weight {
        Weight::Act if is_chosen => theme.accent,
        Weight::Act => theme.accent.remove_modifier(Modifier::BOLD),
        _ if is_chosen => theme.strong,
        _ => theme.base,
    };
    if !own.is_first {
        pen.skip(times + 4).prose(&own.text, style, theme);
        return;
    }

    let time = format!("{} s", line.at);
    pen.put(if is_chosen { glyph::HERE } else { ' ' }, theme.accent);
    pen.skip(1 + times.saturating_sub(width(&time)))
        .write(&time, theme.faint);
    pen.skip(2).prose(&own.text, style, theme);

    // The details below have a source that does not fit here.
    if width(&own.section) < pen.left() {
        pen.align_right(width(&own.section))
            .write(&own.section, theme.faint);
    }
}

/// Returns the line of the step at a position.
pub(in crate::draw) fn step_at(
    scene: &Scene<'_>,
    explanation: &Explanation,
    layout: &Layout,
    screen: Rect,
    place: Position,
) -> Option<usize> {
    let sheet = Sheet::of(scene, explanation, layout, screen);
    let inner = Some(pane::box_inner(sheet.area)).filter(|inner| inner.contains(place))?;
    let own = sheet
        .visible(scene.view.explained())
        .get(usize::from(place.y - inner.y))?;
    Some(own.line)
}
