//! Draws a stretch of a history as SVG, with a lane for each client and a bar for each operation.
//! Numbers show an order as far as it is possible.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use html_escape::encode_text;

use super::history::{Action, History, Moment, Operation};
use super::replay::KnownValue;
use super::shrink::Stretch;
use super::words;

/// Maximum number of operations that are drawn, the latest first.
const DRAWN_LIMIT: usize = 60;
/// Horizontal position of the first column.
const LEFT: f64 = 110.0;
/// Minimum width of a column.
const COLUMN_WIDTH: f64 = 34.0;
/// Height of a lane.
const LANE_HEIGHT: f64 = 46.0;
/// Vertical position of the first lane.
const TOP: f64 = 92.0;
/// Height of a bar.
const BAR_HEIGHT: f64 = 22.0;
/// Approximate width of a character.
const CHARACTER_WIDTH: f64 = 7.4;
/// Space after the last column.
const RIGHT_MARGIN: f64 = 160.0;
/// Minimum width of the picture.
const MIN_WIDTH: f64 = 760.0;
/// Space between a label and the next bar in its lane.
const LABEL_GAP: f64 = 10.0;
/// Maximum number of values that are listed below the lanes. The earliest ones are left out.
const LISTED_VALUES_LIMIT: usize = 8;

/// Draws a stretch as an SVG image, with a lane for each client and a bar for each operation.
///
/// Numbers show the longest possible order, and the operation that doesn't fit is red.
pub fn svg(history: &History, stretch: &Stretch) -> String {
    HistoryPicture::new(history, stretch).render_svg()
}

/// A drawn operation.
struct OperationBar {
    /// Position in the history.
    position: usize,
    lane: usize,
    /// Horizontal start.
    start_x: f64,
    /// Horizontal end, or `None` if the outcome is unknown.
    end_x: Option<f64>,
    /// `None` if the operation is not in the order.
    marker: Option<OrderMarker>,
}

/// The numbered circle that shows where an operation takes effect.
#[derive(Clone, Copy)]
struct OrderMarker {
    /// Position in the order, from 1.
    number: usize,
    x: f64,
}

impl OperationBar {
    fn is_loose(&self, stretch: &Stretch) -> bool {
        stretch.loose.contains(&self.position)
    }
}

/// Lane of a bar. An operation with an ignored or unknown outcome has its own lane below the
/// client's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum BarLane {
    Client(u64),
    Loose(u64, usize),
}

impl BarLane {
    fn for_operation(history: &History, stretch: &Stretch, position: usize) -> Self {
        let process = history.operations[position].process;
        if stretch.kept.contains(&position) {
            Self::Client(process)
        } else {
            Self::Loose(process, position)
        }
    }
}

struct HistoryPicture<'a> {
    history: &'a History,
    stretch: &'a Stretch,
    /// Horizontal position of each time at which a bar begins or ends.
    columns: BTreeMap<Moment, f64>,
    lanes: Vec<BarLane>,
    bars: Vec<OperationBar>,
    width: f64,
    /// Number of early operations that are not drawn.
    left_out: usize,
}

impl<'a> HistoryPicture<'a> {
    /// Lays out the picture: a column for each time, a lane for each client, and a bar for each operation.
    fn new(history: &'a History, stretch: &'a Stretch) -> Self {
        // Only the latest operations are drawn.
        let mut operations = drawable_operations(history, stretch);
        let left_out = operations.len().saturating_sub(DRAWN_LIMIT);
        let drawn = operations.split_off(left_out);

        let columns = column_positions(history, stretch, &drawn);
        let last_column_x = columns.values().next_back().copied().unwrap_or(LEFT);

        let lane_of = |position: &usize| BarLane::for_operation(history, stretch, *position);
        let mut lanes: Vec<BarLane> = drawn.iter().map(lane_of).collect();
        lanes.sort_unstable();
        lanes.dedup();

        let markers = place_markers(history, &stretch.failure.order, &columns);
        let bars = drawn
            .iter()
            .map(|position| OperationBar {
                position: *position,
                lane: lanes.binary_search(&lane_of(position)).unwrap_or_default(),
                start_x: columns[&history.operations[*position].called],
                end_x: bar_end_time(history, stretch, *position).map(|answered| columns[&answered]),
                marker: markers.get(position).copied(),
            })
            .collect();

        Self {
            history,
            stretch,
            columns,
            lanes,
            bars,
            width: (last_column_x + RIGHT_MARGIN).max(MIN_WIDTH),
            left_out,
        }
    }

    fn render_svg(&self) -> String {
        let lanes_bottom = TOP + LANE_HEIGHT * to_f64(self.lanes.len());
        let height = lanes_bottom + 92.0;
        let width = self.width;
        let mut svg = format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width:.0} {height:.0}\" width=\"{width:.0}\" height=\"{height:.0}\">\n\
             <rect width=\"{width:.0}\" height=\"{height:.0}\" fill=\"#ffffff\"/>\n\
             <g font-family=\"'DejaVu Sans Mono', Menlo, Consolas, monospace\" font-size=\"12\" fill=\"#222222\">\n"
        );
        self.draw_title(&mut svg);
        self.draw_lanes(lanes_bottom, &mut svg);
        for bar in &self.bars {
            self.draw_bar(bar, &mut svg);
        }
        self.draw_values_and_explanation(lanes_bottom, &mut svg);
        svg.push_str("</g>\n</svg>\n");
        svg
    }

    fn draw_title(&self, svg: &mut String) {
        let key = words::shorten_and_quote_if_needed(&self.stretch.failure.key);
        let title = format!("{key}: no order of these operations explains every answer");
        draw_text(svg, (16.0, 24.0), "font-size=\"16\" font-weight=\"bold\"", &title);
        let legend = "numbers: an order, as far as there is one · red: has no place in it";
        draw_text(svg, (16.0, 42.0), "fill=\"#666666\"", legend);

        let loose = self.bars.iter().filter(|bar| bar.is_loose(self.stretch)).count();
        let hidden_loose = self.stretch.loose.len() - loose;
        let mut notes = Vec::new();
        if loose > 0 {
            notes.push("dashed: may have happened, or not".to_owned());
        }
        if hidden_loose > 0 {
            notes.push(format!("{hidden_loose} more may have, which does not help"));
        }
        if self.left_out > 0 {
            notes.push(format!("{} earlier ones are not shown", self.left_out));
        }
        if self.stretch.begin.is_some() {
            notes.push(format!("before, {key} may have been anything"));
        }
        draw_text(svg, (16.0, 58.0), "fill=\"#666666\"", &notes.join(" · "));
    }

    fn draw_lanes(&self, lanes_bottom: f64, svg: &mut String) {
        for (index, lane) in self.lanes.iter().enumerate() {
            let (BarLane::Client(process) | BarLane::Loose(process, _)) = lane;
            let middle = TOP + LANE_HEIGHT * to_f64(index) + LANE_HEIGHT / 2.0;
            draw_text(svg, (16.0, middle + 4.0), "", &format!("client {process}"));
            draw_line(
                svg,
                (LEFT - 10.0, middle),
                (self.width - 20.0, middle),
                "#dddddd",
                "",
            );
        }

        for x in self.columns.values() {
            draw_line(svg, (*x, TOP - 6.0), (*x, lanes_bottom), "#eeeeee", "");
        }

        // Only the first and the last column show their time.
        let ends = [self.columns.iter().next(), self.columns.iter().next_back()];
        for (moment, x) in ends.into_iter().flatten() {
            draw_text(
                svg,
                (*x, TOP - 12.0),
                "fill=\"#999999\" font-size=\"10\" text-anchor=\"middle\"",
                &moment.to_string(),
            );
        }
    }

    fn draw_bar(&self, bar: &OperationBar, svg: &mut String) {
        let operation = &self.history.operations[bar.position];
        let is_blamed = bar.position == self.stretch.failure.blamed;
        let is_loose = bar.is_loose(self.stretch);
        let middle = TOP + LANE_HEIGHT * to_f64(bar.lane) + LANE_HEIGHT / 2.0;
        // Without an answer, the bar extends to the right edge.
        let end_x = bar.end_x.unwrap_or(self.width - 24.0);
        let is_in_order = bar.marker.is_some();
        let (fill, edge) = if is_blamed {
            ("#ffd9d6", "#c62828") // red
        } else if is_in_order {
            ("#dcecfb", "#1565c0") // blue
        } else {
            ("#f3f3f3", "#888888") // grey
        };
        let dash = if is_loose || bar.end_x.is_none() {
            " stroke-dasharray=\"5 3\""
        } else {
            ""
        };

        writeln!(
            svg,
            "<rect x=\"{:.1}\" y=\"{:.1}\" width=\"{:.1}\" height=\"{BAR_HEIGHT}\" rx=\"4\" fill=\"{fill}\" stroke=\"{edge}\"{dash}/>",
            bar.start_x,
            middle - BAR_HEIGHT / 2.0,
            (end_x - bar.start_x).max(6.0)
        )
        .expect("writing to a string can't fail");
        draw_text(
            svg,
            (bar.start_x + 2.0, middle - BAR_HEIGHT / 2.0 - 3.0),
            "font-size=\"11\"",
            &format_bar_label(operation, !is_loose),
        );

        match bar.marker {
            Some(OrderMarker { number, x }) => {
                draw_circle(svg, (x, middle), edge);
                let style = "fill=\"#ffffff\" font-size=\"10\" font-weight=\"bold\" text-anchor=\"middle\"";
                draw_text(svg, (x, middle + 3.5), style, &number.to_string());
            }
            None if is_blamed => {
                let style = "fill=\"#c62828\" font-size=\"15\" font-weight=\"bold\" text-anchor=\"middle\"";
                draw_text(svg, (f64::midpoint(bar.start_x, end_x), middle + 5.0), style, "✗");
            }
            None => {}
        }
    }

    /// Writes the values after each operation in the order, and why the next operation does not
    /// fit.
    fn draw_values_and_explanation(&self, lanes_bottom: f64, svg: &mut String) {
        let failure = &self.stretch.failure;
        let mut values = self.stretch.values_along_order(self.history);
        values.dedup();
        let value_texts: Vec<String> = values.iter().map(KnownValue::describe).collect();
        let omitted = value_texts.len().saturating_sub(LISTED_VALUES_LIMIT);
        let ellipsis = if omitted > 0 { "… → " } else { "" };
        let key = words::shorten_and_quote_if_needed(&failure.key);
        let values = format!(
            "the value in this order: {ellipsis}{}",
            value_texts[omitted..].join(" → ")
        );
        draw_text(svg, (16.0, lanes_bottom + 30.0), "", &values);

        let possible_values: Vec<String> = failure
            .values
            .iter()
            .map(|value| words::describe_value(value.as_deref()))
            .collect();
        let blamed = &self.history.operations[failure.blamed];
        let explanation = format!(
            "✗ client {}: {}, but {key} can only be {} then",
            blamed.process,
            format_bar_label(blamed, true),
            possible_values.join(" or ")
        );
        draw_text(
            svg,
            (16.0, lanes_bottom + 54.0),
            "fill=\"#c62828\" font-weight=\"bold\"",
            &explanation,
        );
    }
}

/// Returns the history positions of the contradicting operations and of those in the partial order, sorted
/// by the time of the call.
fn drawable_operations(history: &History, stretch: &Stretch) -> Vec<usize> {
    let mut positions: BTreeSet<usize> = stretch.kept.iter().copied().collect();
    positions.extend(&stretch.failure.order);

    let mut positions: Vec<usize> = positions.into_iter().collect();
    positions.sort_by_key(|position| (history.operations[*position].called, *position));
    positions
}

/// Returns the time of an operation's answer, or `None` if it has none or the stretch ignores it.
fn bar_end_time(history: &History, stretch: &Stretch, position: usize) -> Option<Moment> {
    let answered = history.operations[position].answered_at()?;
    let uses_answer = stretch.kept.contains(&position);
    uses_answer.then_some(answered)
}

/// Returns the horizontal position of each time, with enough space for the labels.
fn column_positions(history: &History, stretch: &Stretch, drawn: &[usize]) -> BTreeMap<Moment, f64> {
    // A column begins wherever a bar begins or ends.
    let mut widths: BTreeMap<Moment, f64> = BTreeMap::new();
    for position in drawn {
        widths.insert(history.operations[*position].called, COLUMN_WIDTH);
        if let Some(answered) = bar_end_time(history, stretch, *position) {
            widths.insert(answered, COLUMN_WIDTH);
        }
    }
    widen_columns_for_labels(history, stretch, drawn, &mut widths);

    // Replace each width by the position of its column.
    let mut columns = widths;
    let mut x = LEFT;
    for column in columns.values_mut() {
        let width = *column;
        *column = x;
        x += width;
    }
    columns
}

/// Widens columns so that each label ends before the next bar in its lane. `drawn` must be sorted by the
/// time of the call.
fn widen_columns_for_labels(
    history: &History,
    stretch: &Stretch,
    drawn: &[usize],
    widths: &mut BTreeMap<Moment, f64>,
) {
    let mut lanes: BTreeMap<BarLane, Vec<usize>> = BTreeMap::new();
    for position in drawn {
        lanes
            .entry(BarLane::for_operation(history, stretch, *position))
            .or_default()
            .push(*position);
    }

    for pair in lanes.values().flat_map(|lane| lane.windows(2)) {
        let operation = &history.operations[pair[0]];
        let next_operation = &history.operations[pair[1]];
        let label_width =
            to_f64(format_bar_label(operation, true).chars().count()) * CHARACTER_WIDTH + LABEL_GAP;
        let columns_between: Vec<Moment> = widths
            .range(operation.called..next_operation.called)
            .map(|(moment, _)| *moment)
            .collect();
        let available_width: f64 = columns_between.iter().map(|moment| widths[moment]).sum();
        if let Some(first_column) = columns_between.first()
            && available_width < label_width
        {
            widths
                .entry(*first_column)
                .and_modify(|width| *width += label_width - available_width);
        }
    }
}

/// Returns the marker of each operation in `order`, by its position in the history. A marker lies between
/// the operation's call and its answer, and after the previous marker.
fn place_markers(
    history: &History,
    order: &[usize],
    columns: &BTreeMap<Moment, f64>,
) -> BTreeMap<usize, OrderMarker> {
    const PREFERRED_GAP: f64 = 14.0;
    const MIN_GAP: f64 = 2.0;
    const INSET_FROM_CALL: f64 = 11.0;

    let rightmost_x = rightmost_marker_positions(history, order, columns);
    let mut markers = BTreeMap::new();
    let mut previous_x = LEFT;
    for (index, position) in order.iter().enumerate() {
        let Some(call_x) = columns.get(&history.operations[*position].called) else {
            // The operation is not drawn.
            continue;
        };
        let preferred_x = (previous_x + PREFERRED_GAP).max(call_x + INSET_FROM_CALL);
        let x = preferred_x.min(rightmost_x[index]).max(previous_x + MIN_GAP);
        markers.insert(*position, OrderMarker { number: index + 1, x });
        previous_x = x;
    }
    markers
}

/// Returns how far right the marker of each operation in `order` may be. It must stay before its own answer,
/// and leave space for the later markers.
fn rightmost_marker_positions(
    history: &History,
    order: &[usize],
    columns: &BTreeMap<Moment, f64>,
) -> Vec<f64> {
    const RESERVED_GAP: f64 = 3.0;

    let mut rightmost_x = vec![f64::INFINITY; order.len()];
    let mut limit = f64::INFINITY;
    for (index, position) in order.iter().enumerate().rev() {
        let answered = history.operations[*position].answered_at();
        if let Some(answer_x) = answered.and_then(|answered| columns.get(&answered)) {
            limit = limit.min(*answer_x);
        }
        limit -= RESERVED_GAP;
        rightmost_x[index] = limit;
    }
    rightmost_x
}

/// Returns the text above a bar, for example `get -> 3`.
fn format_bar_label(operation: &Operation, uses_answer: bool) -> String {
    let action = match &operation.action {
        Action::Get => "get".to_owned(),
        action @ (Action::Set(_) | Action::Append(_) | Action::CompareAndSet { .. } | Action::Delete) => {
            words::describe_action(action)
        }
    };
    if uses_answer {
        action + &words::describe_outcome(operation)
    } else {
        action
    }
}

fn draw_text(svg: &mut String, (x, y): (f64, f64), style: &str, content: &str) {
    writeln!(
        svg,
        "<text x=\"{x:.1}\" y=\"{y:.1}\" {style}>{}</text>",
        encode_text(content)
    )
    .expect("writing to a string can't fail");
}

fn draw_line(svg: &mut String, from: (f64, f64), to: (f64, f64), colour: &str, style: &str) {
    let ((x1, y1), (x2, y2)) = (from, to);
    writeln!(
        svg,
        "<line x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\" stroke=\"{colour}\" {style}/>"
    )
    .expect("writing to a string can't fail");
}

fn draw_circle(svg: &mut String, (x, y): (f64, f64), colour: &str) {
    writeln!(
        svg,
        "<circle cx=\"{x:.1}\" cy=\"{y:.1}\" r=\"8\" fill=\"{colour}\"/>"
    )
    .expect("writing to a string can't fail");
}

/// Converts a count for use in coordinates.
fn to_f64(number: usize) -> f64 {
    f64::from(u32::try_from(number).unwrap_or(u32::MAX))
}
