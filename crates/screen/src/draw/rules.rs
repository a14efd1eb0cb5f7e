//! The palette while it lists the rules that can be broken. Each rule has its whole text below its command.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::text::{Pen, wrap};
use super::{Hit, palette, pane, prompt};
use crate::draw::theme::Theme;
use crate::state::view::Palette;

/// The distance of a rule's text from the left edge.
const INDENT: u16 = 2;
/// The rows of the frame and of the typed line.
const AROUND: u16 = 3;

/// A row of the list.
enum RuleListLine {
    /// A part of the reason why the typed line did not run.
    Error(String),
    /// The command of a rule, by index.
    Command(usize),
    /// A part of the text of a rule.
    Text(usize, String),
}

struct RuleListLayout {
    area: Rect,
    /// The visible rules.
    shown: Range<usize>,
    lines: Vec<RuleListLine>,
}

impl RuleListLayout {
    fn of(palette: &Palette, screen: Rect) -> Self {
        // The header and the key bar stay visible.
        let most = pane::centered(screen, palette::WIDTH, screen.height.saturating_sub(2), 1);
        let list = pane::below_typed(most);
        let errors = palette.error.iter().flat_map(|error| wrap(error, list.width));
        let mut lines: Vec<RuleListLine> = errors.map(RuleListLine::Error).collect();

        let room = usize::from(list.height).saturating_sub(lines.len());
        let texts: Vec<Vec<String>> = palette
            .candidates
            .iter()
            .map(|rule| wrap(&rule.explanation, list.width.saturating_sub(INDENT)))
            .collect();
        let fits =
            |rules: Range<usize>| texts[rules].iter().map(|text| 1 + text.len()).sum::<usize>() <= room;

        // The list scrolls only as far as the selected rule needs, and shows no rule in part.
        let chosen = palette.highlighted().unwrap_or(0).min(texts.len() - 1);
        let first = (0..chosen)
            .find(|first| fits(*first..chosen + 1))
            .unwrap_or(chosen);
        let end = (chosen + 1..texts.len()).find(|end| !fits(first..end + 1));
        let shown = first..end.unwrap_or(texts.len());

        for rule in shown.clone() {
            lines.push(RuleListLine::Command(rule));
            lines.extend(
                texts[rule]
                    .iter()
                    .map(|text| RuleListLine::Text(rule, text.clone())),
            );
        }
        // A list that scrolls keeps its height.
        let height = match u16::try_from(lines.len()) {
            Ok(rows) if shown.len() == texts.len() => most.height.min(rows.saturating_add(AROUND)),
            _ => most.height,
        };
        Self {
            area: Rect { height, ..most },
            shown,
            lines,
        }
    }
}

/// Draws a palette that has at least one rule. Returns the position of the text cursor.
pub(super) fn draw(palette: &Palette, theme: &Theme, screen: Rect, buffer: &mut Buffer) -> Option<Position> {
    let layout = RuleListLayout::of(palette, screen);
    let name = pane::list_name("Rules", &layout.shown, palette.candidates.len());
    let keys = "↓ select · Enter break the rule · ? see an example · Esc";
    let inner = pane::draw_window(&name, keys, theme, layout.area, buffer);

    let list = pane::below_typed(layout.area);
    for (row, line) in (0..list.height).zip(&layout.lines) {
        let mut pen = Pen::new(buffer, list, row);
        match line {
            RuleListLine::Error(text) => pen.write(text, theme.bad),
            RuleListLine::Command(rule) => pen.write(&palette.candidates[*rule].words, theme.strong),
            RuleListLine::Text(_, text) => pen.skip(INDENT).write(text, theme.base),
        };
        if matches!(line, RuleListLine::Command(rule) if palette.highlighted() == Some(*rule)) {
            palette::highlight(list, row, theme, buffer);
        }
    }
    prompt::input(": ", &palette.input, theme, inner, buffer)
}

/// Returns the rule at a position on the screen.
pub(super) fn row_at(palette: &Palette, screen: Rect, place: Position) -> Hit {
    let layout = RuleListLayout::of(palette, screen);
    let list = pane::below_typed(layout.area);
    if !list.contains(place) {
        return Hit::Nothing;
    }
    match layout.lines.get(usize::from(place.y - list.y)) {
        Some(RuleListLine::Command(rule) | RuleListLine::Text(rule, _)) => Hit::Row(*rule),
        Some(RuleListLine::Error(_)) | None => Hit::Nothing,
    }
}
