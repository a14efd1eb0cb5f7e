//! The table of links. Rows are senders and columns are receivers. Each cell shows the latency, the
//! loss rate and whether the link is cut.

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{ClusterView, LinkSettings};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use super::text::{Pen, fit, width, wrap};
use super::{Hit, pane};
use crate::draw::label::{NameColumnWidths, ORDINARY_NAME};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::{LinkChoice, PaneInput};

/// Minimum width of the names before the first link.
const NAMES: u16 = 5;
/// Maximum width of a link.
const WIDEST: u16 = 20;
/// Width of a cell from which the loss rate has its word.
const LOST_FROM: u16 = 18;
/// Width of a cell from which the loss rate is shown.
const LOSS_FROM: u16 = 11;
/// Width of a cell from which the latency is shown.
const LATENCY_FROM: u16 = 6;
/// Height of the area below the table: an empty row, and the description of the selected link.
const BELOW: u16 = 3;

/// The position and size of the table.
struct LinkTableLayout {
    inner: Rect,
    senders: NameColumnWidths,
    /// Width of the area before the first link.
    before: u16,
    cell: u16,
    /// The first visible row and column. If not everything fits, the selected link stays visible.
    first: (usize, usize),
    rows: u16,
    columns: u16,
}

impl LinkTableLayout {
    fn of(input: &PaneInput<'_>, choice: LinkChoice, inner: Rect) -> Self {
        let cluster = input.snapshot;
        let senders = NameColumnWidths::of(input, (inner.width / 8).max(ORDINARY_NAME));
        let before = NAMES.max(senders.width() + 2);
        let count = u16::try_from(cluster.nodes.len()).unwrap_or(u16::MAX).max(1);
        let room = inner.width.saturating_sub(before);
        let cell = (room / count).clamp(2, WIDEST);
        let columns = (room / cell).min(count);
        let rows = inner.height.saturating_sub(1 + BELOW).min(count);
        let place = |id: NodeId| cluster.nodes.iter().position(|node| node.id == id).unwrap_or(0);
        let first = |at: usize, shown: u16| (at + 1).saturating_sub(usize::from(shown));
        Self {
            inner,
            senders,
            before,
            cell,
            first: (first(place(choice.from), rows), first(place(choice.to), columns)),
            rows,
            columns,
        }
    }

    fn ids(cluster: &ClusterView, first: usize, count: u16) -> impl Iterator<Item = NodeId> {
        let shown = cluster.nodes.iter().skip(first).take(usize::from(count));
        shown.map(|node| node.id)
    }
}

fn area(screen: Rect) -> Rect {
    Rect {
        height: screen.height.saturating_sub(1),
        ..screen
    }
}

pub fn draw(input: &PaneInput<'_>, choice: LinkChoice, theme: &Theme, screen: Rect, buffer: &mut Buffer) {
    let cluster = input.snapshot;
    let names = input.story.names();
    let title = "Links · delay in ms, from the row to the column";
    let inner = pane::draw_box(title, "Esc closes", theme, area(screen), buffer);
    let table = LinkTableLayout::of(input, choice, inner);
    let nodes = cluster.nodes.len();
    if usize::from(table.rows) < nodes {
        let (first, last) = (table.first.0 + 1, table.first.0 + usize::from(table.rows));
        let left_out = format!("rows {first}–{last} of {nodes} · Esc closes");
        pane::foot(&left_out, theme, area(screen), buffer);
    }
    let mut pen = Pen::new(buffer, inner, 0);
    pen.skip(table.before);
    // A few letters of a name say less than its number.
    let has_names = table.cell >= 4 && table.cell > table.senders.name.min(6);
    for to in LinkTableLayout::ids(cluster, table.first.1, table.columns) {
        // If there is no room for names, only numbers are shown. Every other one is dimmed, so that
        // they can be told apart.
        let (name, style) = match (has_names, to.number() % 2) {
            (true, _) => (
                fit(&names.of(to).to_string(), table.cell - 1).into_owned(),
                theme.strong,
            ),
            (_, 1) => (to.number().to_string(), theme.strong),
            (_, _) => (to.number().to_string(), theme.faint),
        };
        pen.write(&padded(&name, table.cell), style);
    }
    for (row, from) in (1..).zip(LinkTableLayout::ids(cluster, table.first.0, table.rows)) {
        let mut pen = Pen::new(buffer, inner, row);
        let name = table.senders.name_of(from, names);
        pen.write(&table.senders.number_of(from), theme.faint)
            .write(&padded(&name, table.before - table.senders.number), theme.strong);
        for to in LinkTableLayout::ids(cluster, table.first.1, table.columns) {
            let is_chosen = choice == LinkChoice { from, to };
            cell(cluster, (from, to), is_chosen, table.cell, theme, &mut pen);
        }
    }
    let below = table.rows + 2;
    let words = in_words(cluster, names, choice);
    for (row, line) in (below..).zip(wrap(&words, inner.width)) {
        Pen::new(buffer, inner, row).prose(&line, theme.strong, theme);
    }
}

/// Fills a text with spaces. A format would count characters, but a character can be two cells wide.
fn padded(text: &str, columns: u16) -> String {
    let gap = usize::from(columns.saturating_sub(width(text)));
    format!("{text}{:gap$}", "")
}

fn cell(
    cluster: &ClusterView,
    (from, to): (NodeId, NodeId),
    is_chosen: bool,
    columns: u16,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let settings = cluster.link(from, to);
    let is_own = cluster.links.contains_key(&(from, to));
    let (text, style) = if from == to {
        (glyph::DOT.to_string(), theme.faint)
    } else if cluster.cut.contains(&(from, to)) {
        let word = if columns >= LATENCY_FROM { " cut" } else { "" };
        (format!("{}{word}", glyph::CUT), theme.bad)
    } else if settings.loss_ppm > 0 || is_own {
        (value(&settings, columns), theme.warn)
    } else {
        (value(&settings, columns), theme.base)
    };
    let style = if is_chosen {
        style.add_modifier(Modifier::REVERSED | Modifier::BOLD)
    } else {
        style
    };
    let text = fit(&text, columns - 1);
    let gap = columns.saturating_sub(width(&text));
    pen.write(&text, style).skip(gap);
}

/// Formats the settings of a link: `10–15 ms 30%`. In narrow cells, only a symbol shows whether
/// messages are lost.
fn value(settings: &LinkSettings, columns: u16) -> String {
    let loss = percent(settings.loss_ppm);
    match columns {
        LOST_FROM.. if settings.loss_ppm > 0 => format!("{}, {loss} lost", span(settings)),
        LOSS_FROM.. if settings.loss_ppm > 0 => format!("{} {loss}", span(settings)),
        LATENCY_FROM.. => span(settings),
        _ if settings.loss_ppm > 0 => glyph::PENDING.to_string(),
        _ => glyph::CHECK.to_string(),
    }
}

/// Formats the latency in milliseconds: `10–15`.
fn span(settings: &LinkSettings) -> String {
    let millis = |duration: std::time::Duration| {
        let tenths = duration.as_micros() / 100;
        if tenths.is_multiple_of(10) || tenths >= 1000 {
            (tenths / 10).to_string()
        } else {
            format!("{}.{}", tenths / 10, tenths % 10)
        }
    };
    let (min, max) = (millis(settings.latency.min()), millis(settings.latency.max()));
    if min == max { min } else { format!("{min}–{max}") }
}

fn percent(ppm: u32) -> String {
    match ppm {
        1..10_000 => "<1%".to_owned(),
        _ => format!("{}%", ppm / 10_000),
    }
}

/// Describes the selected link.
pub fn in_words(cluster: &ClusterView, names: &ServerNames, LinkChoice { from, to }: LinkChoice) -> String {
    let sender = names.of(from);
    if from == to {
        return format!("{sender} has no link to itself");
    }
    let settings = cluster.link(from, to);
    let shares = [
        (settings.loss_ppm, "are lost"),
        (settings.duplication_ppm, "arrive twice"),
        (settings.reordering_ppm, "are overtaken"),
        (settings.straggling_ppm, "are very late"),
    ];
    let shares = shares.iter().filter(|(ppm, _)| *ppm > 0);
    let shares: Vec<String> = shares
        .map(|(ppm, what)| format!("{} {what}", percent(*ppm)))
        .collect();
    let shares = if shares.is_empty() {
        "none are lost".to_owned()
    } else {
        shares.join(", ")
    };
    let cut = if cluster.cut.contains(&(from, to)) {
        "the link is cut. Otherwise, "
    } else {
        ""
    };
    format!(
        "{sender} → {}: {cut}messages take {} ms, and {shares}.",
        names.of(to),
        span(&settings)
    )
}

/// Returns the link at a position on the screen.
pub fn hit(input: &PaneInput<'_>, choice: LinkChoice, screen: Rect, place: Position) -> Hit {
    let inner = pane::box_inner(area(screen));
    let table = LinkTableLayout::of(input, choice, inner);
    let row = place
        .y
        .checked_sub(table.inner.y + 1)
        .filter(|row| *row < table.rows);
    let column = place
        .x
        .checked_sub(table.inner.x + table.before)
        .map(|x| x / table.cell);
    let (Some(row), Some(column)) = (row, column.filter(|column| *column < table.columns)) else {
        return Hit::Nothing;
    };
    let id = |at: usize| input.snapshot.nodes.get(at).map(|node| node.id);
    let from = id(table.first.0 + usize::from(row));
    let to = id(table.first.1 + usize::from(column));
    from.zip(to)
        .map_or(Hit::Nothing, |(from, to)| Hit::Link(LinkChoice { from, to }))
}
