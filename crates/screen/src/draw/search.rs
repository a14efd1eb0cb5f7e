//! The window of a search: the question, and each result with its sentences.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::text::{Pen, fit, width, wrap};
use super::{palette, pane, prompt};
use crate::draw::theme::Theme;
use crate::state::search::{SearchResult, SearchResultAction, SearchSession};

/// The same as for the list of saves, so that the field stays still when the user types there.
const MAX_WIDTH: u16 = 92;
/// The rows of the frame and of the question.
const FRAME_AND_INPUT_ROWS: u16 = 3;
/// The indent of the sentences below a title.
const INDENT: u16 = 2;

const EMPTY_QUERY_ADVICE: &str = "Type a word or two, such as: split vote";
pub(crate) const NOTHING_FOUND: &str =
    "Nothing matches. Try other words, or list all commands with `help commands`.";
/// Follows the notice of a search without results.
const ADVICE_AFTER_NOTICE: &str = "Try other words, or list all commands with `help commands`.";

/// The lines of a result below its title.
struct SearchResultLines {
    text: Vec<String>,
    details: Vec<String>,
}

impl SearchResultLines {
    /// Wraps a result. Only the selected one shows its details.
    fn new(result: &SearchResult, is_selected: bool, text_width: u16) -> Self {
        let details = if is_selected {
            result
                .details
                .iter()
                .flat_map(|detail| wrap(detail, text_width))
                .collect()
        } else {
            Vec::new()
        };
        Self {
            text: wrap(&result.text, text_width),
            details,
        }
    }

    /// Returns the height of the result, with its title and the blank row above that.
    fn height(&self) -> u16 {
        u16::try_from(2 + self.text.len() + self.details.len()).unwrap_or(u16::MAX)
    }
}

/// A visible result, and its area on the screen.
struct PlacedResult<'a> {
    /// Its index in `SearchSession::results`.
    index: usize,
    lines: &'a SearchResultLines,
    area: Rect,
}

/// The layout of the window.
struct SearchLayout {
    window: Rect,
    visible_results: Range<usize>,
    /// The lines of each visible result.
    result_lines: Vec<SearchResultLines>,
}

impl SearchLayout {
    /// Splits the results into pages, and lays out the page with the selected result.
    fn for_selected_page(search: &SearchSession, screen: Rect) -> Self {
        let top_margin = if screen.height < 24 { 1 } else { 2 };
        let max_height = screen.height.saturating_sub(top_margin);
        let largest_window = pane::center_horizontally(screen, MAX_WIDTH, max_height, top_margin);
        let largest_list = pane::area_below_input(largest_window);
        let text_width = largest_list.width.saturating_sub(INDENT);

        let mut page_start = 0;
        let mut page_height: u16 = 0;
        let mut result_lines = Vec::new();
        for (index, result) in search.results.iter().enumerate() {
            let lines = SearchResultLines::new(result, index == search.selected_index, text_width);

            // When a page is full, stop if it has the selected result. Otherwise start the next.
            let is_page_full = page_height.saturating_add(lines.height()) > largest_list.height;
            if is_page_full {
                if index > search.selected_index {
                    break;
                }
                page_start = index;
                page_height = 0;
                result_lines.clear();
            }
            page_height += lines.height();
            result_lines.push(lines);
        }

        let height = page_height.max(2).min(largest_list.height) + FRAME_AND_INPUT_ROWS;
        Self {
            window: pane::center_horizontally(screen, MAX_WIDTH, height, top_margin),
            visible_results: page_start..page_start + result_lines.len(),
            result_lines,
        }
    }

    /// Places the visible results below each other, each after a blank row.
    fn place_results(&self) -> Vec<PlacedResult<'_>> {
        let list = pane::area_below_input(self.window);

        let mut placed_results = Vec::new();
        let mut y = list.y;
        for (index, lines) in self.visible_results.clone().zip(&self.result_lines) {
            let area = Rect::new(list.x, y + 1, list.width, lines.height() - 1);
            y = area.bottom();
            placed_results.push(PlacedResult {
                index,
                lines,
                area: area.intersection(list),
            });
        }
        placed_results
    }
}

/// Draws the search window. Returns the position of the text cursor.
pub(super) fn draw(
    title: &str,
    search: &SearchSession,
    theme: &Theme,
    screen: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    let layout = SearchLayout::for_selected_page(search, screen);
    let title = pane::format_list_title(title, &layout.visible_results, search.results.len());
    let inner = pane::draw_window(&title, choose_key_hint(search), theme, layout.window, buffer);

    if search.results.is_empty() {
        let advice = format_no_results_advice(search);
        for (row, line) in (1..inner.height).zip(wrap(&advice, inner.width)) {
            Pen::new(buffer, inner, row).prose(&line, theme.faint, theme);
        }
    } else if let Some(notice) = &search.notice {
        // The notice uses the blank row above the first result.
        Pen::new(buffer, inner, 1).prose(&fit(notice, inner.width), theme.warn, theme);
    }

    for PlacedResult { index, lines, area } in layout.place_results() {
        if area.is_empty() {
            continue;
        }
        draw_result(&search.results[index], lines, theme, area, buffer);
        if index == search.selected_index {
            palette::highlight_row(area, 0, theme, buffer);
        }
    }

    prompt::draw_input_line("Search: ", &search.input, theme, inner, buffer)
}

/// Returns the keys for the lower edge of the window. They depend on the selected result.
fn choose_key_hint(search: &SearchSession) -> &'static str {
    let Some(selected) = search.results.get(search.selected_index) else {
        return "Esc";
    };
    match selected.link {
        Some(SearchResultAction::Opens(_)) => "↑ ↓ choose · Enter open · Esc",
        Some(SearchResultAction::Types(_)) => "↑ ↓ choose · Enter type it · Esc",
        None => "↑ ↓ choose · Esc",
    }
}

/// Returns the text that replaces an empty list of results.
fn format_no_results_advice(search: &SearchSession) -> String {
    let has_query = search.input.value().trim().chars().count() > 1;
    match &search.notice {
        Some(notice) => format!("{notice} {ADVICE_AFTER_NOTICE}"),
        None if has_query => NOTHING_FOUND.to_owned(),
        None => EMPTY_QUERY_ADVICE.to_owned(),
    }
}

/// Draws a result's title and source in the first row, and its indented lines below.
fn draw_result(
    result: &SearchResult,
    lines: &SearchResultLines,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let source = theme.spelled(&result.source);
    let title_width = area.width.saturating_sub(width(&source) + 2);
    Pen::new(buffer, area, 0)
        .write(&fit(&theme.spelled(&result.title), title_width), theme.strong)
        .align_right(width(&source))
        .write(&source, theme.faint);

    let text = lines.text.iter().map(|line| (line, theme.base));
    let details = lines.details.iter().map(|line| (line, theme.faint));
    for (row, (line, style)) in (1..area.height).zip(text.chain(details)) {
        Pen::new(buffer, area, row).skip(INDENT).write(line, style);
    }
}

/// Returns the index of the result at `position`.
pub(crate) fn result_at(search: &SearchSession, screen: Rect, position: Position) -> Option<usize> {
    let layout = SearchLayout::for_selected_page(search, screen);
    let results = layout.place_results();
    let result = results.iter().find(|result| result.area.contains(position))?;
    Some(result.index)
}
