//! The help. Its first page has the most important keys and the signs, and the others have all keys.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::fill;
use super::text::{Pen, width};
use super::{Help, pane};
use crate::draw::theme::Theme;
use crate::input::keymap::{KeyGroup, KeyHint, is_basic};

/// The legend. Each group consists of the gap between its items, and the items.
const LEGEND: [(&str, &[&str]); 3] = [
    (
        "  ",
        &[
            "★ leader",
            "☆ stale leader",
            "◆ candidate",
            "◇ pre-candidate",
            "● follower",
            "○ learner",
            "✗ down",
            "‖ frozen",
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
/// Maximum size of the help.
const WIDTH: u16 = 88;
const HEIGHT: u16 = 24;
/// Width from which the keys are shown in two columns.
const TWO_COLUMNS: u16 = 72;

/// A row of the list of keys.
#[derive(Clone, Copy)]
enum Row<'a> {
    Heading(&'static str),
    Key(&'a KeyHint),
}

/// A page: keys in columns, and lines of the legend below them.
#[derive(Default)]
struct Page<'a> {
    rows: Vec<Row<'a>>,
    legend: Vec<String>,
}

/// The layout of the help.
struct Sheet<'a> {
    pages: Vec<Page<'a>>,
    area: Rect,
    columns: usize,
}

impl<'a> Sheet<'a> {
    fn of(keys: &'a [KeyHint], is_search: bool, screen: Rect) -> Self {
        let room = pane::box_inner(pane::centered(screen, WIDTH, screen.height.min(HEIGHT), 0));
        let columns: usize = if room.width < TWO_COLUMNS { 1 } else { 2 };
        let height = usize::from(room.height).max(1);
        let pages_of = |rows: Vec<Row<'a>>| -> Vec<Page<'a>> {
            let page = |rows: &[Row<'a>]| Page {
                rows: rows.to_vec(),
                legend: Vec::new(),
            };
            rows.chunks(columns * height).map(page).collect()
        };

        let mut pages = Vec::new();
        if !is_search {
            pages = pages_of(keys.iter().filter(|hint| is_basic(hint)).map(Row::Key).collect());
            for line in LEGEND
                .iter()
                .flat_map(|(gap, signs)| fill(signs, gap, room.width))
            {
                match pages.last_mut().filter(|page| page.height(columns) < height) {
                    Some(page) => page.legend.push(line),
                    None => pages.push(Page {
                        rows: Vec::new(),
                        legend: vec![line],
                    }),
                }
            }
        }
        pages.extend(pages_of(rows(keys)));
        pages.resize_with(pages.len().max(1), Page::default);

        let wanted = room.height + 2;
        let area = pane::centered(screen, WIDTH, wanted, screen.height.saturating_sub(wanted) / 2);
        Self { pages, area, columns }
    }
}

impl Page<'_> {
    /// Returns the row of the legend. An empty row separates it from the keys.
    fn legend_row(&self, columns: usize) -> usize {
        self.rows.len().div_ceil(columns) + usize::from(!self.rows.is_empty())
    }

    fn height(&self, columns: usize) -> usize {
        self.legend_row(columns) + self.legend.len()
    }
}

/// Returns the number of pages that the help needs on a screen of this size.
pub fn pages(keys: &[KeyHint], screen: Rect) -> usize {
    Sheet::of(keys, false, screen).pages.len()
}

pub fn draw(theme: &Theme, (keys, search): Help<'_>, page: usize, screen: Rect, buffer: &mut Buffer) {
    let sheet = Sheet::of(keys, search.is_some(), screen);
    let pages = sheet.pages.len();
    let page = page.min(pages - 1);
    let turn = (pages > 1).then(|| format!("{} of {pages} · ↑↓ turn · ", page + 1));
    let (name, keys) = match search {
        Some(text) => (format!("Keys with: {text}▏"), "Esc ends the search"),
        None => ("Keys".to_owned(), "/ searches · Esc closes"),
    };
    let inner = pane::draw_box(
        &name,
        &(turn.unwrap_or_default() + keys),
        theme,
        sheet.area,
        buffer,
    );

    let page = &sheet.pages[page];
    draw_columns(&page.rows, sheet.columns, theme, inner, buffer);
    for (row, line) in (page.legend_row(sheet.columns)..).zip(&page.legend) {
        let row = u16::try_from(row).unwrap_or(u16::MAX);
        Pen::new(buffer, inner, row).write(line, theme.base);
    }
}

fn rows(keys: &[KeyHint]) -> Vec<Row<'_>> {
    let mut rows = Vec::new();
    let (node, network, rest) = (KeyGroup::Node, KeyGroup::Network, KeyGroup::Rest);
    for group in [
        node,
        network,
        rest,
        KeyGroup::Time,
        KeyGroup::Look,
        KeyGroup::Timers,
    ] {
        let mut members = keys.iter().filter(|hint| hint.group == group).peekable();
        if members.peek().is_some() {
            rows.push(Row::Heading(group.title()));
            rows.extend(members.map(Row::Key));
        }
    }
    rows
}

fn draw_columns(shown: &[Row<'_>], columns: usize, theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    let split = shown.len().div_ceil(columns).max(1);
    let share = inner.width / u16::try_from(columns).unwrap_or(1);
    let keys = shown.iter().map(key_width).max().unwrap_or(0);
    for (place, row) in shown.iter().enumerate() {
        let column = u16::try_from(place / split).unwrap_or(u16::MAX);
        let area = Rect {
            x: inner.x + column * share,
            width: share.saturating_sub(1),
            ..inner
        };
        let mut pen = Pen::new(buffer, area, u16::try_from(place % split).unwrap_or(0));
        match row {
            Row::Heading(title) => pen.write(title, theme.strong),
            Row::Key(hint) => pen
                .skip(1)
                .write(&hint.keys, theme.accent)
                .skip(keys - width(&hint.keys) + 1)
                .write(&hint.what, theme.base),
        };
    }
}

fn key_width(row: &Row<'_>) -> u16 {
    match row {
        Row::Heading(_) => 0,
        Row::Key(hint) => width(&hint.keys),
    }
}
