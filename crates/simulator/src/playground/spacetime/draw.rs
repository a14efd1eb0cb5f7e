//! Draws the diagram as SVG.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use html_escape::encode_text;
use raft_consensus::types::{NodeId, VirtualTime};

use super::label::ArrowKind;
use super::{LifelineRole, LifelineSpan, MessageArrow, MessageArrowOutcome, Spacetime};
use crate::explain::story::Mark;
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::{RequestStatus, RowContent, TrackedRequest};

/// Horizontal position at which the lines start, unless the names of the servers need more room.
const LEFT: f64 = 64.0;
/// Horizontal position of the title, the names and the legend.
const MARGIN: f64 = 24.0;
/// Width of a column of a name. Three of them and a gap fit before `LEFT`.
const NAME_COLUMN: f64 = 12.0;
/// Distance between a name and its line.
const NAME_GAP: f64 = 4.0;
/// Margin to the right of the lines.
const RIGHT: f64 = 40.0;
/// Vertical position of the first line.
const TOP: f64 = 104.0;
/// Distance between two nodes' lines.
const LANE_SPACING: f64 = 92.0;
/// Horizontal units per millisecond. The total width is limited by `WIDTH_MIN` and `WIDTH_MAX`.
const UNITS_PER_MILLI: f64 = 6.0;
const WIDTH_MIN: f64 = 760.0;
const WIDTH_MAX: f64 = 2_600.0;
const NANOS_PER_MILLI: f64 = 1e6;
/// Length of the arrow of a message whose time of sending is unknown, in nanoseconds.
const UNKNOWN_FLIGHT_NANOS: f64 = 8e6;
/// Share of the way to the receiver that the arrow of a lost message covers.
const LOST_SHARE: f64 = 0.85;
/// The same for a message that was lost at once.
const LOST_AT_ONCE_SHARE: f64 = 0.35;
/// Length of the arrow of a message that was lost at once, in milliseconds.
const LOST_MILLIS: f64 = 5.0;
/// Maximum number of arrows. If there are more, heartbeats are left out, then the last messages.
const ARROWS_MOST: usize = 3_000;
/// Maximum number of rows of the Story.
const CAPTIONS_MOST: usize = 80;
/// Height of a line of text.
const TEXT_ROW_HEIGHT: f64 = 17.0;
/// Maximum width of a character in the text below the diagram.
const CHARACTER_WIDTH: f64 = 6.6;

/// A position in the SVG: x, y.
type Point = (f64, f64);

/// A row of the Story, with its number in the diagram.
struct DiagramEventCaption {
    at: VirtualTime,
    node: Option<NodeId>,
    text: String,
    /// The colour of its circle. `None` leaves it white.
    fill: Option<&'static str>,
}

impl DiagramEventCaption {
    fn from_row(row: &StoryRow) -> Self {
        let content = row.latest_content();
        let fill = match (content.requests().first().map(TrackedRequest::status), content) {
            (Some(RequestStatus::Committed), _) => Some(COMMITTED_COLOUR),
            (Some(RequestStatus::Doomed | RequestStatus::Lost), _) => Some(FAILURE_COLOUR),
            (_, RowContent::Actions(_) | RowContent::Event(..)) => {
                matches!(row.head_line.mark, Some(Mark::Crash | Mark::Violation)).then_some(FAILURE_COLOUR)
            }
            _ => content.winner().map(|_| ELECTION_WON_COLOUR),
        };
        let (at, node) = row.time_and_server(usize::MAX);
        Self {
            at,
            node,
            text: row.describe_final_state(),
            fill,
        }
    }
}

/// The layout of a diagram, and the SVG that has been written so far.
pub(super) struct DiagramCanvas<'a> {
    diagram: &'a Spacetime,
    title: &'a str,
    /// Vertical position of each node's line.
    lane_y: BTreeMap<NodeId, f64>,
    /// Horizontal position at which the lines start.
    left: f64,
    /// Length of the lines.
    width: f64,
    units_per_nano: f64,
    svg: String,
}

impl<'a> DiagramCanvas<'a> {
    pub(super) fn new(diagram: &'a Spacetime, title: &'a str) -> Self {
        let nanos = as_f64(diagram.to.nanos().saturating_sub(diagram.from.nanos()).max(1));
        let width = (nanos / NANOS_PER_MILLI * UNITS_PER_MILLI).clamp(WIDTH_MIN, WIDTH_MAX);
        let mut y = TOP - LANE_SPACING;
        let lane_y = diagram.lanes.keys().map(|id| {
            y += LANE_SPACING;
            (*id, y)
        });

        let names = diagram.narrator.names();
        let widest = diagram
            .lanes
            .keys()
            .map(|id| unicode_ellipsis::str_width(&names.of(*id).to_string()))
            .max();
        let names_end = MARGIN + NAME_COLUMN * as_f64(widest.unwrap_or(0) as u64);
        Self {
            left: LEFT.max(names_end + NAME_GAP),
            lane_y: lane_y.collect(),
            diagram,
            title,
            width,
            units_per_nano: width / nanos,
            svg: String::new(),
        }
    }

    pub(super) fn render_svg(mut self) -> String {
        let bottom = self.lane_y.values().copied().fold(TOP, f64::max);
        let story = &self.diagram.rows;
        let shown_rows = story.select_most_important(0..story.all().len(), CAPTIONS_MOST);
        let captions: Vec<DiagramEventCaption> = shown_rows
            .iter()
            .map(|row| DiagramEventCaption::from_row(&story.all()[*row]))
            .collect();

        // Below the lanes come the axis, the captions, and up to three rows of the legend.
        let captions_top = bottom + 78.0;
        let legend_rows = 3.0;
        let height = captions_top + TEXT_ROW_HEIGHT * (as_f64(captions.len() as u64) + legend_rows) + 12.0;
        let longest = captions.iter().map(|caption| caption.text.chars().count()).max();
        let captions_width = CHARACTER_WIDTH * as_f64(longest.unwrap_or(0) as u64) + 150.0;
        let total_width = (self.left + self.width + RIGHT).max(captions_width);

        let _ = write!(
            self.svg,
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {total_width:.0} {height:.0}\" width=\"{total_width:.0}\" height=\"{height:.0}\" \
             font-family=\"Helvetica, Arial, 'Liberation Sans', 'DejaVu Sans', sans-serif\" font-size=\"12\">\n\
             <rect width=\"100%\" height=\"100%\" fill=\"#ffffff\"/>\n"
        );
        let heading = format!(
            "{} · {} s to {} s",
            self.title, self.diagram.from, self.diagram.to
        );
        self.draw_text((MARGIN, 26.0), &heading, "font-size=\"15\" font-weight=\"bold\"");

        self.draw_axis(bottom + 34.0);
        self.draw_cluster_event_lines(&captions, bottom);
        self.draw_lanes();
        let omitted_arrows = self.draw_arrows();
        self.draw_caption_numbers(&captions);
        self.draw_captions_and_legend(&captions, captions_top, omitted_arrows);
        self.svg.push_str("</svg>\n");
        self.svg
    }

    fn x(&self, at: VirtualTime) -> f64 {
        let nanos = as_f64(at.nanos()) - as_f64(self.diagram.from.nanos());
        self.left + nanos * self.units_per_nano
    }

    fn y(&self, id: NodeId) -> Option<f64> {
        self.lane_y.get(&id).copied()
    }

    fn draw_text(&mut self, (x, y): Point, text: &str, style: &str) {
        let text = encode_text(text);
        let _ = writeln!(self.svg, "<text x=\"{x:.1}\" y=\"{y:.1}\" {style}>{text}</text>");
    }

    fn draw_line(&mut self, (x1, y1): Point, (x2, y2): Point, style: &str) {
        let _ = writeln!(
            self.svg,
            "<line x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\" {style}/>"
        );
    }

    /// Draws the time axis, with marks at multiples of 1, 2 or 5 times a power of ten.
    fn draw_axis(&mut self, y: f64) {
        let from = self.diagram.from.nanos();
        let to = self.diagram.to.nanos();
        let step = axis_step_nanos(to - from);
        self.draw_line(
            (self.left, y),
            (self.left + self.width, y),
            "stroke=\"#000000\" stroke-width=\"0.8\"",
        );

        let mut at = from.div_ceil(step) * step;
        while at <= to {
            let x = self.x(VirtualTime::from_nanos(at));
            self.draw_line(
                (x, y - 3.0),
                (x, y + 3.0),
                "stroke=\"#000000\" stroke-width=\"0.8\"",
            );
            let label = format!("{} s", VirtualTime::from_nanos(at));
            self.draw_text(
                (x, y + 17.0),
                &label,
                "text-anchor=\"middle\" font-size=\"11\" fill=\"#333333\"",
            );
            at += step;
        }
    }

    fn draw_lanes(&mut self) {
        let diagram = self.diagram;
        for (id, spans) in &diagram.lanes {
            let Some(y) = self.y(*id) else { continue };
            self.draw_text(
                (MARGIN, y + 5.0),
                &diagram.narrator.names().of(*id).to_string(),
                "font-size=\"15\" font-weight=\"bold\"",
            );
            for span in spans {
                self.draw_span(*span, y);
            }
        }
    }

    fn draw_span(&mut self, span: LifelineSpan, y: f64) {
        let from = self.x(span.from).max(self.left);
        let to = self.x(span.to);
        let dashes = if span.is_frozen {
            "stroke-dasharray=\"1 5\" "
        } else {
            ""
        };
        let style = match span.role {
            LifelineRole::Down => return,
            LifelineRole::Follower => format!("{dashes}stroke=\"#000000\" stroke-width=\"1.2\""),
            LifelineRole::Candidate if span.is_frozen => {
                format!("{dashes}stroke=\"#000000\" stroke-width=\"3\"")
            }
            LifelineRole::Candidate => {
                "stroke-dasharray=\"7 4\" stroke=\"#000000\" stroke-width=\"3\"".to_owned()
            }
            LifelineRole::Leader => format!("{dashes}stroke=\"#000000\" stroke-width=\"5.5\""),
        };
        self.draw_line((from, y), (to, y), &style);
    }

    /// Draws the arrows, heartbeats below all others. Returns the number of arrows that are left
    /// out.
    fn draw_arrows(&mut self) -> usize {
        let diagram = self.diagram;
        let is_routine = |arrow: &&MessageArrow| arrow.label.kind == ArrowKind::Routine;
        let significant: Vec<&MessageArrow> =
            diagram.arrows.iter().filter(|arrow| !is_routine(arrow)).collect();
        let routine: Vec<&MessageArrow> = diagram.arrows.iter().filter(is_routine).collect();
        let drawn: Vec<&MessageArrow> = if significant.len() + routine.len() > ARROWS_MOST {
            significant.into_iter().take(ARROWS_MOST).collect()
        } else {
            routine.into_iter().chain(significant).collect()
        };

        for arrow in &drawn {
            self.draw_arrow(arrow);
        }
        for arrow in &drawn {
            self.draw_arrow_label(arrow);
        }
        diagram.arrows.len() - drawn.len()
    }

    /// Returns the two ends of an arrow.
    fn arrow_ends(&self, arrow: &MessageArrow) -> Option<(Point, Point)> {
        let sender_y = self.y(arrow.from)?;
        let receiver_y = self.y(arrow.to)?;
        let end_x = self.x(arrow.end.at());
        let begin_x = arrow
            .sent
            .map_or(end_x - self.units_per_nano * UNKNOWN_FLIGHT_NANOS, |sent| {
                self.x(sent)
            });

        // The arrow of a lost message stops before it reaches the receiver's line.
        let x_after = |share: f64| begin_x + (end_x - begin_x) * share;
        let y_after = |share: f64| sender_y + (receiver_y - sender_y) * share;
        let has_no_width = end_x - begin_x < 1.0;
        let end = match arrow.end {
            MessageArrowOutcome::Lost(_) if has_no_width => (
                begin_x + self.units_per_nano * NANOS_PER_MILLI * LOST_MILLIS,
                y_after(LOST_AT_ONCE_SHARE),
            ),
            MessageArrowOutcome::Lost(_) => (x_after(LOST_SHARE), y_after(LOST_SHARE)),
            MessageArrowOutcome::Arrived(_) | MessageArrowOutcome::UnderWay(_) => (end_x, receiver_y),
        };
        Some(((begin_x, sender_y), end))
    }

    /// Returns the part of an arrow that is within the time range.
    fn clipped_arrow_ends(&self, arrow: &MessageArrow) -> Option<(Point, Point)> {
        let (begin, end) = self.arrow_ends(arrow)?;
        let left = self.left;
        let right = self.left + self.width;

        // An arrow without width can't be clipped. It is drawn whole or not at all.
        if end.0 <= begin.0 {
            return (left..=right).contains(&begin.0).then_some((begin, end));
        }
        if end.0 < left || begin.0 > right {
            return None;
        }

        let y_at = |x: f64| begin.1 + (end.1 - begin.1) * (x - begin.0) / (end.0 - begin.0);
        let clip = |point: Point| match point.0 {
            x if x < left => (left, y_at(left)),
            x if x > right => (right, y_at(right)),
            _ => point,
        };
        Some((clip(begin), clip(end)))
    }

    fn draw_arrow(&mut self, arrow: &MessageArrow) {
        let Some((begin, end)) = self.clipped_arrow_ends(arrow) else {
            return;
        };
        let (colour, width) = colour_and_width(arrow.label.kind);
        let dashes = match arrow.end {
            MessageArrowOutcome::Arrived(_) => "",
            MessageArrowOutcome::Lost(_) | MessageArrowOutcome::UnderWay(_) => " stroke-dasharray=\"5 3\"",
        };
        self.draw_line(
            begin,
            end,
            &format!("stroke=\"{colour}\" stroke-width=\"{width}\"{dashes}"),
        );

        // An arrow that is clipped at its end has neither a head nor a cross.
        let is_tip_visible = self.arrow_ends(arrow).is_some_and(|(_, tip)| tip == end);
        match arrow.end {
            MessageArrowOutcome::Arrived(_) if is_tip_visible => self.draw_arrowhead(begin, end, colour),
            MessageArrowOutcome::Lost(_) if is_tip_visible => self.draw_cross(end),
            MessageArrowOutcome::Arrived(_)
            | MessageArrowOutcome::Lost(_)
            | MessageArrowOutcome::UnderWay(_) => {}
        }
    }

    fn draw_arrowhead(&mut self, (x1, y1): Point, (x2, y2): Point, colour: &str) {
        const HEAD_LENGTH: f64 = 9.0;
        const HALF_WIDTH: f64 = 3.4;

        // (dx, dy) is the arrow's direction as a unit vector. The base of the head is perpendicular to it.
        let length = (x2 - x1).hypot(y2 - y1).max(0.1);
        let dx = (x2 - x1) / length;
        let dy = (y2 - y1) / length;
        let base_x = x2 - HEAD_LENGTH * dx;
        let base_y = y2 - HEAD_LENGTH * dy;
        let _ = writeln!(
            self.svg,
            "<polygon points=\"{x2:.1},{y2:.1} {:.1},{:.1} {:.1},{:.1}\" fill=\"{colour}\"/>",
            base_x - HALF_WIDTH * dy,
            base_y + HALF_WIDTH * dx,
            base_x + HALF_WIDTH * dy,
            base_y - HALF_WIDTH * dx,
        );
    }

    fn draw_cross(&mut self, (x, y): Point) {
        let style = format!("stroke=\"{FAILURE_COLOUR}\" stroke-width=\"2.2\"");
        self.draw_line((x - 4.5, y - 4.5), (x + 4.5, y + 4.5), &style);
        self.draw_line((x - 4.5, y + 4.5), (x + 4.5, y - 4.5), &style);
    }

    /// Labels an arrow. Requests are labelled near the arrival and responses near the start,
    /// because arrows are further apart there.
    fn draw_arrow_label(&mut self, arrow: &MessageArrow) {
        if arrow.label.text.is_empty() {
            return;
        }
        let Some((begin, end)) = self.clipped_arrow_ends(arrow) else {
            return;
        };

        // The label is 0.4 lanes above or below its end of the arrow, but not beyond the middle.
        let rise = (end.1 - begin.1).abs().max(1.0);
        let share_from_end = (LANE_SPACING * 0.4 / rise).min(0.5);
        // Responses are labelled with small letters, and requests with capitals.
        let is_response = arrow.label.text.starts_with(char::is_lowercase);
        let share = if is_response {
            share_from_end
        } else {
            1.0 - share_from_end
        };
        let x = begin.0 + (end.0 - begin.0) * share;
        let y = begin.1 + (end.1 - begin.1) * share + 4.0;

        let (colour, _) = colour_and_width(arrow.label.kind);
        let style = format!(
            "text-anchor=\"middle\" font-size=\"11\" fill=\"{colour}\" stroke=\"#ffffff\" stroke-width=\"3\" paint-order=\"stroke\""
        );
        self.draw_text((x, y), &arrow.label.text, &style);
    }

    /// Draws a vertical line for each event that concerns no single node.
    fn draw_cluster_event_lines(&mut self, captions: &[DiagramEventCaption], bottom: f64) {
        for caption in captions.iter().filter(|caption| caption.node.is_none()) {
            let x = self.x(caption.at);
            self.draw_line(
                (x, TOP - 40.0),
                (x, bottom + 20.0),
                "stroke=\"#555555\" stroke-width=\"1\" stroke-dasharray=\"2 3\"",
            );
        }
    }

    /// Draws the numbers of the described events. If two are very close, one is above the other.
    fn draw_caption_numbers(&mut self, captions: &[DiagramEventCaption]) {
        /// A circle that is closer than this to the previous one on its line would overlap it.
        const MIN_DISTANCE: f64 = 17.0;
        const DIAMETER: f64 = 16.0;

        let mut previous_circles: BTreeMap<Option<NodeId>, Point> = BTreeMap::new();
        for (number, caption) in (1..).zip(captions) {
            let base_y = match caption.node {
                Some(id) => match self.y(id) {
                    Some(y) => y - 15.0,
                    None => continue,
                },
                None => TOP - 46.0,
            };
            let x = self.x(caption.at);
            let y = match previous_circles.get(&caption.node) {
                Some((previous_x, y)) if x - previous_x < MIN_DISTANCE => y - DIAMETER,
                Some(_) | None => base_y,
            };
            previous_circles.insert(caption.node, (x, y));

            let (fill, text_colour) = caption
                .fill
                .map_or(("#ffffff", "#000000"), |fill| (fill, "#ffffff"));
            let _ = writeln!(
                self.svg,
                "<circle cx=\"{x:.1}\" cy=\"{y:.1}\" r=\"8\" fill=\"{fill}\" stroke=\"#000000\" stroke-width=\"1\"/>"
            );
            let style = format!(
                "text-anchor=\"middle\" font-size=\"10\" font-weight=\"bold\" fill=\"{text_colour}\""
            );
            self.draw_text((x, y + 3.6), &number.to_string(), &style);
        }
    }

    /// Writes the descriptions of the numbered events, and the legend.
    fn draw_captions_and_legend(
        &mut self,
        captions: &[DiagramEventCaption],
        top: f64,
        omitted_arrows: usize,
    ) {
        let mut y = top;
        for (number, caption) in (1..).zip(captions) {
            self.draw_text(
                (LEFT - 24.0, y),
                &number.to_string(),
                "text-anchor=\"end\" font-weight=\"bold\"",
            );
            self.draw_text((LEFT - 16.0, y), &format!("{} s", caption.at), "fill=\"#333333\"");
            self.draw_text((LEFT + 54.0, y), &caption.text, "");
            y += TEXT_ROW_HEIGHT;
        }

        let omitted_rows = self.diagram.rows.all().len() - captions.len();
        let mut legend = vec![
            "thick: leader · dashed: candidate · dotted: frozen · no line: down · ✗ lost · thin grey: heartbeats and their responses".to_owned(),
            "V vote request · P pre-vote request · A entries · S snapshot · T transfer · F forwarded request · small letter: response, + yes, − no".to_owned(),
        ];
        if omitted_rows + omitted_arrows > 0 {
            legend.push(format!(
                "not shown: {omitted_arrows} messages, {omitted_rows} rows of the Story"
            ));
        }
        for text in legend {
            y += TEXT_ROW_HEIGHT;
            self.draw_text((MARGIN, y), &text, "font-size=\"11\" fill=\"#333333\"");
        }
    }
}

/// Colour of lost messages and requests, crashes and violations.
const FAILURE_COLOUR: &str = "#b83a00";
const COMMITTED_COLOUR: &str = "#00684c";
const ELECTION_WON_COLOUR: &str = "#000000";

/// Returns the distance between two marks of a time axis: the smallest of 1, 2, 5, 10, 20, … ms that divides
/// the axis into fewer than ten steps, but at most 1,000 s.
fn axis_step_nanos(axis_nanos: u64) -> u64 {
    const MILLISECOND: u64 = 1_000_000;
    const LONGEST_STEP: u64 = 1_000_000 * MILLISECOND;

    let min_step = axis_nanos / 10 + 1;
    let shortest_steps = [MILLISECOND, 2 * MILLISECOND, 5 * MILLISECOND];
    (0..6)
        .flat_map(|power| shortest_steps.map(|step| step * 10_u64.pow(power)))
        .find(|step| *step >= min_step)
        .unwrap_or(LONGEST_STEP)
}

fn colour_and_width(kind: ArrowKind) -> (&'static str, f64) {
    match kind {
        ArrowKind::Routine => ("#b0b0b0", 0.8),
        ArrowKind::Vote => ("#00518c", 1.4),
        ArrowKind::Append => ("#000000", 1.4),
        ArrowKind::Other => ("#7a3a68", 1.4),
    }
}

#[expect(
    clippy::cast_precision_loss,
    reason = "a rounding error of nanoseconds is invisible in the diagram"
)]
fn as_f64(number: u64) -> f64 {
    number as f64
}
