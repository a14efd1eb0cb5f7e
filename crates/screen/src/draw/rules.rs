//! The palette while it lists the rules that can be broken, each with its full text.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::text::{Pen, wrap};
use super::{Hit, palette, pane, prompt};
use crate::draw::theme::Theme;
use crate::state::view::Palette;

/// The indent of a rule's text.
const INDENT: u16 = 2;
/// The rows of the frame and of the typed line.
const FRAME_AND_INPUT_ROWS: u16 = 3;

/// A row of the list.
enum RuleListLine {
    /// A line of the reason why the typed command did not run.
    Error(String),
    /// The command of the rule with this index.
    Command(usize),
    /// A line of the text of the rule with this index.
    Text(usize, String),
}

struct RuleListLayout {
    window: Rect,
    visible_rules: Range<usize>,
    lines: Vec<RuleListLine>,
}

impl RuleListLayout {
    fn scrolled_to_selected_rule(palette: &Palette, screen: Rect) -> Self {
        // The header and the key bar stay visible.
        let max_height = screen.height.saturating_sub(2);
        let mut window = pane::center_horizontally(screen, palette::MAX_WIDTH, max_height, 1);
        let list = pane::area_below_input(window);

        let mut lines = Vec::new();
        if let Some(error) = &palette.error {
            lines.extend(wrap(error, list.width).into_iter().map(RuleListLine::Error));
        }

        let wrapped_texts: Vec<Vec<String>> = palette
            .candidates
            .iter()
            .map(|rule| wrap(&rule.explanation, list.width.saturating_sub(INDENT)))
            .collect();
        let selected = palette.highlighted().unwrap_or(0).min(wrapped_texts.len() - 1);
        let free_rows = usize::from(list.height).saturating_sub(lines.len());
        let visible_rules = choose_visible_rules(&wrapped_texts, selected, free_rows);
        for rule in visible_rules.clone() {
            lines.push(RuleListLine::Command(rule));
            for text in &wrapped_texts[rule] {
                lines.push(RuleListLine::Text(rule, text.clone()));
            }
        }

        // The window shrinks to its content, but a list that scrolls keeps its full height.
        let shows_all_rules = visible_rules.len() == wrapped_texts.len();
        if shows_all_rules && let Ok(rows) = u16::try_from(lines.len()) {
            window.height = window.height.min(rows.saturating_add(FRAME_AND_INPUT_ROWS));
        }
        Self {
            window,
            visible_rules,
            lines,
        }
    }
}

/// Returns the rules that fit completely into `max_rows`, scrolled just far enough to show the
/// `selected` one. That rule is included even if it doesn't fit.
fn choose_visible_rules(wrapped_texts: &[Vec<String>], selected: usize, max_rows: usize) -> Range<usize> {
    // Each rule has a row for its command, and the rows of its text.
    let fits = |rules: Range<usize>| {
        let rows: usize = wrapped_texts[rules].iter().map(|lines| 1 + lines.len()).sum();
        rows <= max_rows
    };

    let mut start = 0;
    let mut end = selected + 1;
    while start < selected && !fits(start..end) {
        start += 1;
    }
    while end < wrapped_texts.len() && fits(start..end + 1) {
        end += 1;
    }
    start..end
}

/// Draws a palette that has at least one rule. Returns the position of the text cursor.
pub(super) fn draw(palette: &Palette, theme: &Theme, screen: Rect, buffer: &mut Buffer) -> Option<Position> {
    let layout = RuleListLayout::scrolled_to_selected_rule(palette, screen);
    let title = pane::format_list_title("Rules", &layout.visible_rules, palette.candidates.len());
    let hint = "↓ select · Enter break the rule · ? see an example · Esc";
    let inner = pane::draw_window(&title, hint, theme, layout.window, buffer);

    let list = pane::area_below_input(layout.window);
    for (row, line) in (0..list.height).zip(&layout.lines) {
        let mut pen = Pen::new(buffer, list, row);
        match line {
            RuleListLine::Error(text) => pen.write(text, theme.bad),
            RuleListLine::Command(rule) => pen.write(&palette.candidates[*rule].words, theme.strong),
            RuleListLine::Text(_, text) => pen.skip(INDENT).write(text, theme.base),
        };
        if let RuleListLine::Command(rule) = line
            && palette.highlighted() == Some(*rule)
        {
            palette::highlight_row(list, row, theme, buffer);
        }
    }

    prompt::draw_input_line(": ", &palette.input, theme, inner, buffer)
}

/// Returns the rule at `position`, as a row of the palette.
pub(super) fn hit_test(palette: &Palette, screen: Rect, position: Position) -> Hit {
    let layout = RuleListLayout::scrolled_to_selected_rule(palette, screen);
    let list = pane::area_below_input(layout.window);
    if !list.contains(position) {
        return Hit::Nothing;
    }

    match layout.lines.get(usize::from(position.y - list.y)) {
        Some(RuleListLine::Command(rule) | RuleListLine::Text(rule, _)) => Hit::Row(*rule),
        Some(RuleListLine::Error(_)) | None => Hit::Nothing,
    }
}
