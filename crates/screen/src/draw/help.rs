//! The help. Its first page has the keys and symbols for a first lab. The others list all of them.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::pane;
use super::text::{Pen, fill, width, wrap};
use crate::draw::theme::Theme;
use crate::input::keymap::{KeyGroup, KeyHint, is_beginner_key};

/// The groups of the legend. Each has a separator, and the items that it separates.
const LEGEND: [(&str, &[&str]); 3] = [
    (
        "  ",
        &[
            "★ leader",
            "◆ candidate",
            "◇ pre-candidate",
            "● follower",
            "○ learner",
            "✗ down",
            "‖ frozen",
            "(stale): only you know",
        ],
    ),
    (
        "  ",
        &[
            "━ election timer",
            "filled or ┃: committed",
            "▣ snapshot",
            "×9 folded entries",
            "~ not on disk",
            "≠ differs from the leader's",
            "•◦ heartbeat and answer",
            "✓✗ yes, no",
        ],
    ),
    (
        " · ",
        &[
            "in the Story: ┃ leads",
            "○ votes",
            "□ ■ has a copy",
            "safe ✓: no guarantee is violated",
        ],
    ),
];
/// The signs of the first page.
const BASIC_SIGNS: [&str; 6] = [
    "★ leader",
    "◆ candidate",
    "● follower",
    "✗ down",
    "━ election timer",
    "filled or ┃: committed",
];
/// The last line of the first page.
const FIRST_PAGE_FOOTER: [&str; 2] = [
    "↓ shows all keys and signs.",
    "/ searches: ask about Raft, or for a command.",
];
/// The last line of the page with a lecture's keys.
const LECTURE_PAGE_FOOTER: &str = "↓ shows the keys for the cluster.";

/// The order of the groups in the full list of keys.
const GROUP_ORDER: [KeyGroup; 6] = [
    KeyGroup::Node,
    KeyGroup::Network,
    KeyGroup::Rest,
    KeyGroup::Time,
    KeyGroup::Look,
    KeyGroup::Timers,
];

/// Maximum width of the column of commands. A longer command gets a separate row.
const MAX_COMMAND_WIDTH: u16 = 22;
const MAX_WIDTH: u16 = 88;
const MAX_HEIGHT: u16 = 24;
const MIN_WIDTH_FOR_TWO_COLUMNS: u16 = 72;

/// The content of the pages.
#[derive(Clone, Copy)]
pub(crate) struct HelpContent<'a> {
    pub(crate) rows: &'a [KeyHint],
    /// The keys of a lecture. They get a page before all others.
    pub(crate) lecture_keys: &'a [KeyHint],
    /// True if the rows are commands instead of keys.
    pub(crate) lists_commands: bool,
}

impl HelpContent<'_> {
    /// Returns the number of pages on a screen of this size.
    pub(crate) fn count_pages(self, screen: Rect) -> usize {
        HelpLayout::new(self, screen).pages.len()
    }
}

/// Returns the legend items that contain this symbol or word, e.g. `★ leader` for `★`.
pub(crate) fn find_legend_items(query: &str) -> impl Iterator<Item = &'static str> {
    let items = LEGEND.iter().flat_map(|(_, items)| items.iter().copied());
    items.filter(move |item| item.split(' ').any(|word| word == query))
}

/// A row of the list of keys.
#[derive(Clone)]
enum HelpRow<'a> {
    Heading(&'a str),
    /// Keys or a command, and the description.
    Key(&'a str, String),
}

impl<'a> HelpRow<'a> {
    fn from_hint(hint: &'a KeyHint) -> Self {
        Self::Key(&hint.keys, hint.what.clone())
    }
}

/// A page: keys in columns, and lines of the legend below them.
struct HelpPage<'a> {
    rows: Vec<HelpRow<'a>>,
    column_count: usize,
    legend: Vec<String>,
}

/// The content of the help, split into pages.
struct HelpLayout<'a> {
    /// Never empty after `new`.
    pages: Vec<HelpPage<'a>>,
    /// The largest area that a page can have.
    max_page_area: Rect,
}

impl<'a> HelpLayout<'a> {
    fn new(content: HelpContent<'a>, screen: Rect) -> Self {
        let largest_box = pane::center_horizontally(screen, MAX_WIDTH, screen.height.min(MAX_HEIGHT), 0);
        let mut layout = Self {
            pages: Vec::new(),
            max_page_area: pane::area_inside_box(largest_box),
        };

        if content.lists_commands {
            layout.add_pages(&build_command_rows(content.rows, layout.max_page_area.width), 1);
        } else {
            layout.add_key_pages(content);
        }

        if layout.pages.is_empty() {
            layout.pages.push(HelpPage::from_legend(Vec::new()));
        }
        layout
    }

    /// Adds the pages for a lecture's keys, for the basic keys, and for all keys.
    fn add_key_pages(&mut self, content: HelpContent<'a>) {
        let page_width = self.max_page_area.width;
        let column_count = if page_width < MIN_WIDTH_FOR_TWO_COLUMNS {
            1
        } else {
            2
        };

        if !content.lecture_keys.is_empty() {
            self.add_pages(&build_command_rows(content.lecture_keys, page_width), 1);
            self.append_legend(vec![LECTURE_PAGE_FOOTER.to_owned()]);
        }

        let basic_rows: Vec<_> = content
            .rows
            .iter()
            .filter(|hint| is_beginner_key(hint))
            .map(HelpRow::from_hint)
            .collect();
        self.add_pages(&basic_rows, column_count);
        self.append_legend(fill(&BASIC_SIGNS, "  ", page_width));
        self.append_legend(vec![String::new()]);
        self.append_legend(fill(&FIRST_PAGE_FOOTER, " ", page_width));

        self.add_pages(&build_grouped_key_rows(content.rows), column_count);
        for (separator, items) in LEGEND {
            self.append_legend(fill(items, separator, page_width));
        }
    }

    fn max_page_height(&self) -> usize {
        usize::from(self.max_page_area.height).max(1)
    }

    /// Adds as many new pages as `rows` need.
    fn add_pages(&mut self, rows: &[HelpRow<'a>], column_count: usize) {
        let rows_per_page = column_count * self.max_page_height();
        for page_rows in rows.chunks(rows_per_page) {
            self.pages.push(HelpPage {
                rows: page_rows.to_vec(),
                column_count,
                legend: Vec::new(),
            });
        }
    }

    /// Appends lines to the legend of the last page. Starts a new page when that one is full.
    fn append_legend(&mut self, lines: Vec<String>) {
        let max_height = self.max_page_height();
        for line in lines {
            match self.pages.last_mut() {
                Some(page) if page.height() < max_height => page.legend.push(line),
                _ => self.pages.push(HelpPage::from_legend(vec![line])),
            }
        }
    }

    /// Returns the box for a page. Its upper edge stays still while the user turns pages or types.
    fn box_area(&self, page: &HelpPage<'_>, screen: Rect) -> Rect {
        // Without a legend, the blank row after the keys is not needed.
        let mut content_height = page.height();
        if page.legend.is_empty() && !page.rows.is_empty() {
            content_height -= 1;
        }

        let max_height = self.max_page_area.height;
        let box_height = u16::try_from(content_height).unwrap_or(u16::MAX).min(max_height) + 2;
        let top_margin = screen.height.saturating_sub(max_height + 2) / 2;
        pane::center_horizontally(screen, MAX_WIDTH, box_height, top_margin)
    }
}

impl HelpPage<'_> {
    const fn from_legend(legend: Vec<String>) -> Self {
        Self {
            rows: Vec::new(),
            column_count: 1,
            legend,
        }
    }

    /// Returns the row in which the legend starts. A blank row separates it from the keys.
    fn first_legend_row(&self) -> usize {
        if self.rows.is_empty() {
            return 0;
        }
        self.rows.len().div_ceil(self.column_count) + 1
    }

    fn height(&self) -> usize {
        self.first_legend_row() + self.legend.len()
    }
}

/// Draws a page of the help. If `page_index` is past the end, draws the last page.
pub fn draw(theme: &Theme, content: HelpContent<'_>, page_index: usize, screen: Rect, buffer: &mut Buffer) {
    let layout = HelpLayout::new(content, screen);
    let page_count = layout.pages.len();
    let page_index = page_index.min(page_count - 1);
    let page = &layout.pages[page_index];

    let (title, keys) = if content.lists_commands {
        ("Help: commands▏", "type to search · Esc")
    } else {
        ("Keys", "/ searches · Esc closes")
    };
    let hint = if page_count > 1 {
        format!("{} of {page_count} · ↑↓ turn · {keys}", page_index + 1)
    } else {
        keys.to_owned()
    };
    let inner = pane::draw_window(title, &hint, theme, layout.box_area(page, screen), buffer);

    draw_key_columns(&page.rows, page.column_count, theme, inner, buffer);
    for (row, line) in (page.first_legend_row()..).zip(&page.legend) {
        let row = u16::try_from(row).unwrap_or(u16::MAX);
        Pen::new(buffer, inner, row).write(line, theme.base);
    }
}

/// Returns the rows for a list of commands, with wrapped descriptions. A hint without a description
/// is a heading.
fn build_command_rows(commands: &[KeyHint], page_width: u16) -> Vec<HelpRow<'_>> {
    let command_column_width = commands
        .iter()
        .map(|hint| width(&hint.keys))
        .filter(|command_width| *command_width <= MAX_COMMAND_WIDTH)
        .max()
        .unwrap_or(0);
    let description_width = page_width.saturating_sub(command_column_width + 3);

    let mut rows = Vec::new();
    for hint in commands {
        if hint.what.is_empty() {
            rows.push(HelpRow::Heading(&hint.keys));
            continue;
        }

        // Only the first row shows the command.
        let mut command = hint.keys.as_str();
        if width(command) > MAX_COMMAND_WIDTH {
            rows.push(HelpRow::Key(command, String::new()));
            command = "";
        }
        for line in wrap(&hint.what, description_width) {
            rows.push(HelpRow::Key(command, line));
            command = "";
        }
    }
    rows
}

/// Returns the rows for all keys, with a heading before each group that has any.
fn build_grouped_key_rows(hints: &[KeyHint]) -> Vec<HelpRow<'_>> {
    let mut rows = Vec::new();
    for group in GROUP_ORDER {
        let mut group_hints = hints.iter().filter(|hint| hint.group == group).peekable();
        if group_hints.peek().is_some() {
            rows.push(HelpRow::Heading(group.title()));
            rows.extend(group_hints.map(HelpRow::from_hint));
        }
    }
    rows
}

/// Draws the rows in columns of equal width, filling each column from top to bottom.
fn draw_key_columns(
    rows: &[HelpRow<'_>],
    column_count: usize,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let rows_per_column = rows.len().div_ceil(column_count).max(1);
    let column_width = area.width / u16::try_from(column_count).unwrap_or(1);

    // A single column has a wider gap after its keys. Several columns need a gap between them.
    let mut keys_width = rows.iter().map(measure_keys).max().unwrap_or(0);
    let mut text_width = column_width;
    if column_count == 1 {
        keys_width += 1;
    } else {
        text_width = text_width.saturating_sub(1);
    }

    for (index, row) in rows.iter().enumerate() {
        let column = u16::try_from(index / rows_per_column).unwrap_or(u16::MAX);
        let row_in_column = u16::try_from(index % rows_per_column).unwrap_or(0);
        let column_area = Rect {
            x: area.x + column * column_width,
            width: text_width,
            ..area
        };

        let mut pen = Pen::new(buffer, column_area, row_in_column);
        match row {
            HelpRow::Heading(title) => pen.write(title, theme.strong),
            HelpRow::Key(keys, description) => pen
                .skip(1)
                .write(keys, theme.accent)
                .skip(keys_width.saturating_sub(width(keys)) + 1)
                .write(description, theme.base),
        };
    }
}

/// Returns the width that a row needs in the column of keys. A row without a description needs
/// none, because it can use the whole line.
fn measure_keys(row: &HelpRow<'_>) -> u16 {
    match row {
        HelpRow::Key(keys, description) if !description.is_empty() => width(keys),
        HelpRow::Key(..) | HelpRow::Heading(_) => 0,
    }
}
