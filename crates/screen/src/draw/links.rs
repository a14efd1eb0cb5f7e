//! The table of links. Rows are senders and columns are receivers. Each cell shows the latency, the
//! loss rate and whether the link is cut.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::explain::phrases::Percentage;
use raft_simulator::playground::{ClusterView, LinkSettings, ServerNames};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use super::text::{Pen, fit, width, wrap};
use super::{Hit, pane};
use crate::draw::label::{NameColumnWidths, ORDINARY_NAME_WIDTH};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::view::LinkChoice;

/// Minimum width of the column with the senders' names.
const MIN_SENDER_WIDTH: u16 = 5;
const MIN_CELL_WIDTH: u16 = 2;
const MAX_CELL_WIDTH: u16 = 20;
/// Width of a cell from which the loss rate is followed by the word `lost`.
const MIN_WIDTH_FOR_LOSS_LABEL: u16 = 18;
/// Width of a cell from which the loss rate is shown.
const MIN_WIDTH_FOR_LOSS: u16 = 11;
/// Width of a cell from which the latency is shown.
const MIN_WIDTH_FOR_LATENCY: u16 = 6;
/// Width of a cell from which its column's heading can be a name instead of a number.
const MIN_WIDTH_FOR_NAME: u16 = 4;
/// A heading may shorten a name to this width, but not further.
const MIN_SHORTENED_NAME_WIDTH: u16 = 6;
/// Height of the area below the table: an empty row, and the description of the selected link.
const FOOTER_HEIGHT: u16 = 3;

/// The sizes and the scroll position of the table.
struct LinkTableLayout {
    sender_label_widths: NameColumnWidths,
    /// Width of the column with the senders' labels, including its padding.
    sender_column_width: u16,
    cell_width: u16,
    /// Index of the server in the first visible row.
    first_row: usize,
    /// Index of the server in the first visible column.
    first_column: usize,
    row_count: u16,
    column_count: u16,
}

impl LinkTableLayout {
    /// Fits the table into `inner`. If not all links fit, scrolls so that `selected` is visible.
    fn new(input: &FrameInput<'_>, selected: LinkChoice, inner: Rect) -> Self {
        let nodes = &input.cluster.nodes;
        let max_name_width = (inner.width / 8).max(ORDINARY_NAME_WIDTH);
        let sender_label_widths = NameColumnWidths::measure(input, max_name_width);
        let sender_column_width = MIN_SENDER_WIDTH.max(sender_label_widths.width() + 2);

        let server_count = u16::try_from(nodes.len()).unwrap_or(u16::MAX).max(1);
        let width_for_cells = inner.width.saturating_sub(sender_column_width);
        let cell_width = (width_for_cells / server_count).clamp(MIN_CELL_WIDTH, MAX_CELL_WIDTH);
        let column_count = (width_for_cells / cell_width).min(server_count);
        let row_count = inner.height.saturating_sub(1 + FOOTER_HEIGHT).min(server_count);

        let first_visible_index = |selected_id: NodeId, visible_count: u16| {
            let selected_index = nodes.iter().position(|node| node.id == selected_id).unwrap_or(0);
            (selected_index + 1).saturating_sub(usize::from(visible_count))
        };
        Self {
            sender_label_widths,
            sender_column_width,
            cell_width,
            first_row: first_visible_index(selected.from, row_count),
            first_column: first_visible_index(selected.to, column_count),
            row_count,
            column_count,
        }
    }

    /// Returns the servers of the visible rows.
    fn visible_senders(&self, cluster: &ClusterView) -> impl Iterator<Item = NodeId> {
        let ids = cluster.nodes.iter().map(|node| node.id);
        ids.skip(self.first_row).take(usize::from(self.row_count))
    }

    /// Returns the servers of the visible columns.
    fn visible_receivers(&self, cluster: &ClusterView) -> impl Iterator<Item = NodeId> {
        let ids = cluster.nodes.iter().map(|node| node.id);
        ids.skip(self.first_column).take(usize::from(self.column_count))
    }
}

/// Returns the area of the table's box: the whole screen except its last row.
fn overlay_area(screen: Rect) -> Rect {
    Rect {
        height: screen.height.saturating_sub(1),
        ..screen
    }
}

/// Draws the table of links, and a description of the selected link below it.
pub fn draw(input: &FrameInput<'_>, selected: LinkChoice, theme: &Theme, screen: Rect, buffer: &mut Buffer) {
    let cluster = input.cluster;
    let names = input.story.names();
    let area = overlay_area(screen);
    let title = "Links · delay in ms, from the row to the column";
    let inner = pane::draw_box(title, "Esc closes", theme, area, buffer);
    let table = LinkTableLayout::new(input, selected, inner);

    let server_count = cluster.nodes.len();
    if usize::from(table.row_count) < server_count {
        let first = table.first_row + 1;
        let last = table.first_row + usize::from(table.row_count);
        let footer = format!("rows {first}–{last} of {server_count} · Esc closes");
        pane::draw_footer(&footer, theme, area, buffer);
    }

    draw_receiver_headings(input, &table, theme, &mut Pen::new(buffer, inner, 0));
    for (row, from) in (1..).zip(table.visible_senders(cluster)) {
        let mut pen = Pen::new(buffer, inner, row);
        draw_sender_label(from, names, &table, theme, &mut pen);
        for to in table.visible_receivers(cluster) {
            let link = LinkChoice { from, to };
            draw_link_cell(cluster, link, link == selected, table.cell_width, theme, &mut pen);
        }
    }

    // The description comes after the headings, the table's rows and an empty row.
    let first_description_row = table.row_count + 2;
    let description = describe_link(cluster, names, selected);
    for (row, line) in (first_description_row..).zip(wrap(&description, inner.width)) {
        Pen::new(buffer, inner, row).prose(&line, theme.strong, theme);
    }
}

/// Draws the heading of each visible column: the receiver's name, or its number in a narrow table.
fn draw_receiver_headings(input: &FrameInput<'_>, table: &LinkTableLayout, theme: &Theme, pen: &mut Pen<'_>) {
    // A few letters of a name say less than its number.
    let needed_name_width = table.sender_label_widths.name.min(MIN_SHORTENED_NAME_WIDTH);
    let shows_names = table.cell_width >= MIN_WIDTH_FOR_NAME && table.cell_width > needed_name_width;

    pen.skip(table.sender_column_width);
    for receiver in table.visible_receivers(input.cluster) {
        let heading = if shows_names {
            let name = input.story.names().of(receiver).to_string();
            fit(&name, table.cell_width - 1).into_owned()
        } else {
            receiver.number().to_string()
        };

        // Every other number is dimmed, so that adjacent numbers can be told apart.
        let is_dimmed = !shows_names && receiver.number().is_multiple_of(2);
        let style = if is_dimmed { theme.faint } else { theme.strong };
        pen.write(&pad_to_width(&heading, table.cell_width), style);
    }
}

/// Draws the name at the start of a row, after the server's number if the names hide the numbers.
fn draw_sender_label(
    sender: NodeId,
    names: &ServerNames,
    table: &LinkTableLayout,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let widths = table.sender_label_widths;
    let name = widths.format_name(sender, names);
    let padded_name = pad_to_width(&name, table.sender_column_width - widths.number);
    pen.write(&widths.format_number(sender), theme.faint)
        .write(&padded_name, theme.strong);
}

/// Pads `text` with spaces. `format!` would count characters, but one can be two cells wide.
fn pad_to_width(text: &str, columns: u16) -> String {
    let padding = usize::from(columns.saturating_sub(width(text)));
    format!("{text}{:padding$}", "")
}

/// Draws the cell of one link, and moves the pen to the next cell.
fn draw_link_cell(
    cluster: &ClusterView,
    link: LinkChoice,
    is_selected: bool,
    cell_width: u16,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let LinkChoice { from, to } = link;
    let settings = cluster.link(from, to);
    let has_custom_settings = cluster.links.contains_key(&(from, to));

    let (text, mut style) = if from == to {
        (glyph::DOT.to_string(), theme.faint)
    } else if cluster.cut.contains(&(from, to)) {
        let label = if cell_width >= MIN_WIDTH_FOR_LATENCY {
            " cut"
        } else {
            ""
        };
        (format!("{}{label}", glyph::CUT), theme.bad)
    } else if settings.loss_ppm > 0 || has_custom_settings {
        (format_link_cell(&settings, cell_width), theme.warn)
    } else {
        (format_link_cell(&settings, cell_width), theme.base)
    };
    if is_selected {
        style = style.add_modifier(Modifier::REVERSED | Modifier::BOLD);
    }

    let text = fit(&text, cell_width - 1);
    let padding = cell_width.saturating_sub(width(&text));
    pen.write(&text, style).skip(padding);
}

/// Formats the latency and the loss rate of a link, e.g. `10–15, 30% lost`. In a narrow cell, only
/// a symbol shows whether messages are lost.
fn format_link_cell(settings: &LinkSettings, cell_width: u16) -> String {
    let is_lossy = settings.loss_ppm > 0;
    if cell_width < MIN_WIDTH_FOR_LATENCY {
        let symbol = if is_lossy { glyph::PENDING } else { glyph::CHECK };
        return symbol.to_string();
    }

    let latency = format_latency_range(settings);
    let loss = Percentage(settings.loss_ppm);
    if is_lossy && cell_width >= MIN_WIDTH_FOR_LOSS_LABEL {
        format!("{latency}, {loss:#} lost")
    } else if is_lossy && cell_width >= MIN_WIDTH_FOR_LOSS {
        format!("{latency} {loss:#}")
    } else {
        latency
    }
}

/// Formats a link's latency in milliseconds, e.g. `10–15`, or `10` if it is constant.
fn format_latency_range(settings: &LinkSettings) -> String {
    let min = format_milliseconds(settings.latency.min());
    let max = format_milliseconds(settings.latency.max());
    if min == max { min } else { format!("{min}–{max}") }
}

/// Returns e.g. `2.5` or `10`, without a unit. From 100 ms, the decimal is dropped.
fn format_milliseconds(duration: Duration) -> String {
    let total_tenths = duration.as_micros() / 100;
    let millis = total_tenths / 10;
    let tenths = total_tenths % 10;
    if tenths == 0 || millis >= 100 {
        millis.to_string()
    } else {
        format!("{millis}.{tenths}")
    }
}

/// Describes a link, e.g. `S1 → S2: messages take 10–15 ms, and none are lost.`
pub fn describe_link(cluster: &ClusterView, names: &ServerNames, link: LinkChoice) -> String {
    let LinkChoice { from, to } = link;
    let sender = names.of(from);
    if from == to {
        return format!("{sender} has no link to itself");
    }

    let receiver = names.of(to);
    let cut_prefix = if cluster.cut.contains(&(from, to)) {
        "the link is cut. Otherwise, "
    } else {
        ""
    };
    let settings = cluster.link(from, to);
    let latency = format_latency_range(&settings);
    let fault_rates = describe_fault_rates(&settings);
    format!("{sender} → {receiver}: {cut_prefix}messages take {latency} ms, and {fault_rates}.")
}

/// Returns e.g. `30 % are lost, 5 % arrive twice`, or `none are lost` for a reliable link.
fn describe_fault_rates(settings: &LinkSettings) -> String {
    let rates = [
        (settings.loss_ppm, "are lost"),
        (settings.duplication_ppm, "arrive twice"),
        (settings.reordering_ppm, "are overtaken"),
        (settings.straggling_ppm, "are very late"),
    ];
    let mut clauses = Vec::new();
    for (ppm, effect) in rates {
        if ppm > 0 {
            clauses.push(format!("{} {effect}", Percentage(ppm)));
        }
    }

    if clauses.is_empty() {
        "none are lost".to_owned()
    } else {
        clauses.join(", ")
    }
}

/// Returns the link whose cell is at a position on the screen, or `Hit::Nothing`.
pub fn hit_test(input: &FrameInput<'_>, selected: LinkChoice, screen: Rect, position: Position) -> Hit {
    let inner = pane::area_inside_box(overlay_area(screen));
    let table = LinkTableLayout::new(input, selected, inner);

    // The cells begin below the headings, and to the right of the senders' labels.
    let cells_top = inner.y + 1;
    let cells_left = inner.x + table.sender_column_width;
    if position.y < cells_top || position.x < cells_left {
        return Hit::Nothing;
    }

    let row = usize::from(position.y - cells_top);
    let column = usize::from((position.x - cells_left) / table.cell_width);
    let sender = table.visible_senders(input.cluster).nth(row);
    let receiver = table.visible_receivers(input.cluster).nth(column);
    match (sender, receiver) {
        (Some(from), Some(to)) => Hit::Link(LinkChoice { from, to }),
        _ => Hit::Nothing,
    }
}
