//! The clients tab. Each client has a lane, and each request is a bar from its start to its
//! response. A verdict says whether the history is linearizable.

use std::cmp::Reverse;

use raft_consensus::ReadWay;
use raft_consensus::types::VirtualTime;
use raft_simulator::check::Property;
use raft_simulator::explain::Wordings;
use raft_simulator::playground::{BarEnd, ClientBar, ClientLane, ClientsVerdict, ClientsView, ServerNames};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use unicode_width::UnicodeWidthChar;

use super::super::text::{Pen, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

/// Width of the column with the clients' names.
const NAME_WIDTH: u16 = 22;
/// Minimum number of recent requests that the time scale covers.
const MIN_VISIBLE_REQUESTS: usize = 8;
/// Height from which half of the rows describe requests in words.
const MIN_HEIGHT_FOR_DESCRIPTIONS: u16 = 9;
/// Width of the verdict's symbol, with a space on each side.
const VERDICT_SYMBOL_WIDTH: u16 = 3;
/// Number of cells at the end of a bar that are kept free for the mark of a retry.
const RETRY_MARK_WIDTH: usize = 3;
const NANOS_PER_MILLI: u64 = 1_000_000;
const NO_REQUESTS_HINT: &str = "No requests yet. n proposes a value, :read x reads, w starts a workload.";

/// Draws the verdict, the lanes, the time scale, and descriptions of the latest requests.
pub fn draw(input: &FrameInput<'_>, theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    let Some(clients) = input.clients else {
        return;
    };
    draw_linearizability_verdict(clients, input, theme, inner, buffer);
    if clients.lanes.is_empty() {
        return;
    }

    let rows_below_verdict = inner.height.saturating_sub(1);
    let max_lanes = if rows_below_verdict >= MIN_HEIGHT_FOR_DESCRIPTIONS {
        rows_below_verdict / 2
    } else {
        rows_below_verdict
    };
    let lanes = most_recently_used_lanes(&clients.lanes, usize::from(max_lanes));
    let scale = TimeScale::fit_to_lanes(&lanes, input.cluster.now, inner.width.saturating_sub(NAME_WIDTH));

    let mut next_row = 1;
    for lane in &lanes {
        draw_client_lane(lane, scale, theme, &mut Pen::new(buffer, inner, next_row));
        next_row += 1;
    }
    if next_row < inner.height {
        draw_time_axis(scale, theme, &mut Pen::new(buffer, inner, next_row));
        next_row += 1;
    }

    // The remaining rows describe the latest requests in words.
    for (row, (lane, bar)) in (next_row..inner.height).zip(list_requests_newest_first(clients)) {
        let (_, style) = bar_fill_and_style(bar, theme);
        let mut pen = Pen::new(buffer, inner, row);
        pen.write(&format!(" {:>8} s  ", bar.called), theme.faint);
        pen.prose(&describe_request(lane, bar, input.story.names()), style, theme);
    }
}

/// Draws the verdict in the first row, in the longest wording that fits, or else the shortest.
fn draw_linearizability_verdict(
    clients: &ClientsView,
    input: &FrameInput<'_>,
    theme: &Theme,
    inner: Rect,
    buffer: &mut Buffer,
) {
    let (symbol, wordings, style) = describe_linearizability(clients, input, theme);
    let fits = |wording: &String| width(wording) + VERDICT_SYMBOL_WIDTH <= inner.width;
    let text = wordings.choose(fits).map_or("", String::as_str);

    let mut pen = Pen::new(buffer, inner, 0);
    pen.skip(1).put(symbol, style).write(" ", style);
    pen.prose(text, style, theme);
}

/// Returns the requests of all clients, the latest first.
pub(in crate::draw) fn list_requests_newest_first(clients: &ClientsView) -> Vec<(&ClientLane, &ClientBar)> {
    let mut all_requests = Vec::new();
    for lane in &clients.lanes {
        for bar in &lane.bars {
            all_requests.push((lane, bar));
        }
    }
    all_requests.sort_by_key(|(_, bar)| Reverse(bar.called));
    all_requests
}

/// Describes the results of two checks: the search for a linearizable order, and the comparison
/// with the reference machine.
///
/// Returns a symbol, the wordings, and a style. A wording is e.g.
/// `linearizable so far   (3 requests)`.
pub(in crate::draw) fn describe_linearizability(
    clients: &ClientsView,
    input: &FrameInput<'_>,
    theme: &Theme,
) -> (char, Wordings, Style) {
    let counts = format_request_counts(clients, input);
    let log_mismatch = clients.witness.as_deref().map(|detail| {
        input
            .story
            .names()
            .format_violation_detail(Property::ClientsSeeOneLog, detail)
    });

    match (&clients.verdict, log_mismatch) {
        (ClientsVerdict::NotKept(reason), None) => (glyph::DOT, Wordings::from([reason.clone()]), theme.warn),
        (ClientsVerdict::Nothing, None) => (
            glyph::DOT,
            Wordings::from([NO_REQUESTS_HINT.to_owned()]),
            theme.base,
        ),
        (ClientsVerdict::NotLinearizable(reason), _) => (
            glyph::DOWN,
            Wordings::from([format!("not linearizable: {reason}   ({counts})")]),
            theme.bad,
        ),
        (
            ClientsVerdict::Nothing
            | ClientsVerdict::NotKept(_)
            | ClientsVerdict::Linearizable
            | ClientsVerdict::Undecided,
            Some(mismatch),
        ) => (
            glyph::DOWN,
            Wordings::from([format!("clients do not see one log: {mismatch}   ({counts})")]),
            theme.bad,
        ),
        (ClientsVerdict::Linearizable, None) => (
            glyph::CHECK,
            Wordings::from([
                format!("linearizable so far: one order explains all answers   ({counts})"),
                format!("linearizable so far   ({counts})"),
            ]),
            theme.good,
        ),
        (ClientsVerdict::Undecided, None) if input.story.machine_vtable().is_custom_machine() => (
            glyph::CHECK,
            Wordings::from([format!("all answers agree with the log   ({counts})")]),
            theme.good,
        ),
        (ClientsVerdict::Undecided, None) => (
            glyph::CHECK,
            Wordings::from([
                format!(
                    "all answers agree with the log (too many requests to search for an order)   ({counts})"
                ),
                format!("all answers agree with the log   ({counts})"),
            ]),
            theme.base,
        ),
    }
}

/// Returns e.g. `12 requests, 2 without an answer; 5 a second`. The rate is that of the workload.
fn format_request_counts(clients: &ClientsView, input: &FrameInput<'_>) -> String {
    let counts = match (clients.calls, clients.unknown) {
        (1, 0) => "1 request".to_owned(),
        (total, 0) => format!("{total} requests"),
        (total, unanswered) => format!("{total} requests, {unanswered} without an answer"),
    };
    match input.cluster.settings.load {
        Some(load) => format!("{counts}; {} a second", load.per_second),
        None => counts,
    }
}

/// Returns up to `max_lanes` lanes: those with the latest requests, in their original order.
fn most_recently_used_lanes(lanes: &[ClientLane], max_lanes: usize) -> Vec<&ClientLane> {
    let last_request_time = |lane: &ClientLane| lane.bars.last().map(|bar| bar.called);
    let mut indexed_lanes: Vec<(usize, &ClientLane)> = lanes.iter().enumerate().collect();
    indexed_lanes.sort_by_key(|(index, lane)| Reverse((last_request_time(lane), *index)));
    indexed_lanes.truncate(max_lanes);

    indexed_lanes.sort_by_key(|(index, _)| *index);
    indexed_lanes.into_iter().map(|(_, lane)| lane).collect()
}

/// Maps times to the columns of a lane.
#[derive(Clone, Copy, Debug)]
struct TimeScale {
    start: VirtualTime,
    /// The time that the columns cover. At least 1.
    span_nanos: u64,
    end: VirtualTime,
    columns: u16,
}

impl TimeScale {
    /// Creates a scale that starts shortly before the latest requests. It ends now, or with the
    /// last response if no request is waiting.
    fn fit_to_lanes(lanes: &[&ClientLane], now: VirtualTime, columns: u16) -> Self {
        let all_bars = || lanes.iter().flat_map(|lane| &lane.bars);
        let has_waiting_request = all_bars().any(|bar| bar.end.at().is_none());
        let last_response_time = all_bars().filter_map(|bar| bar.end.at()).max();
        let end = match last_response_time {
            Some(time) if !has_waiting_request => time.min(now),
            _ => now,
        };

        // Go back far enough to show the latest requests, on average at least two per lane.
        let mut request_times: Vec<VirtualTime> = all_bars().map(|bar| bar.called).collect();
        request_times.sort_unstable();
        let visible_count = MIN_VISIBLE_REQUESTS.max(2 * lanes.len());
        let oldest_visible = request_times.get(request_times.len().saturating_sub(visible_count));
        let needed_nanos = oldest_visible.map_or(0, |time| end.nanos().saturating_sub(time.nanos()));

        let span_nanos = round_up_time_span(needed_nanos);
        Self {
            start: VirtualTime::from_nanos(end.nanos().saturating_sub(span_nanos)),
            span_nanos,
            end,
            columns,
        }
    }

    /// Returns the column for `time`. A time outside the scale counts as its start or its end.
    fn time_to_column(self, time: VirtualTime) -> usize {
        let last_column = u128::from(self.columns.saturating_sub(1));
        let nanos_since_start = time.min(self.end).nanos().saturating_sub(self.start.nanos());
        let column = u128::from(nanos_since_start) * last_column / u128::from(self.span_nanos);
        usize::try_from(column).unwrap_or_default()
    }
}

/// Rounds up to 1, 2, 5, 10, 20, 50… milliseconds, so that the scale rarely changes. The result is
/// in nanoseconds, too.
fn round_up_time_span(nanos: u64) -> u64 {
    let mut power_of_ten = NANOS_PER_MILLI;
    loop {
        for factor in [1, 2, 5] {
            let span = power_of_ten.saturating_mul(factor);
            if span >= nanos {
                return span;
            }
        }
        power_of_ten = power_of_ten.saturating_mul(10);
    }
}

/// Draws a client's name, followed by a bar for each of its requests within the time scale.
fn draw_client_lane(lane: &ClientLane, scale: TimeScale, theme: &Theme, pen: &mut Pen<'_>) {
    let name = format_client_name(lane);
    pen.skip(1).write(&name, theme.accent);
    pen.skip((NAME_WIDTH - 1).saturating_sub(width(&name)));

    // Bars can overlap, so they are composed in a row of cells before the pen writes them.
    let mut cells = vec![(' ', theme.base); usize::from(scale.columns)];
    for bar in &lane.bars {
        let ends_before_scale = bar.end.at().is_some_and(|end| end < scale.start);
        if !ends_before_scale && !cells.is_empty() {
            draw_request_bar(bar, scale, theme, &mut cells);
        }
    }
    for (character, style) in cells {
        pen.put(character, style);
    }
}

/// Returns e.g. `session 4, next #3`, or `client 2` for a client without a session.
fn format_client_name(lane: &ClientLane) -> String {
    match (lane.session, lane.next) {
        (Some(session), Some(next_serial)) => format!("session {}, next {next_serial}", session.number()),
        (Some(session), None) => format!("session {}, closed", session.number()),
        (None, _) => format!("client {}", lane.number),
    }
}

/// Draws a request as a bar, e.g. `[#1 x=1━━━→ok]`. Without a response, the bar runs to the right
/// edge. `cells` is the whole lane, and must not be empty.
fn draw_request_bar(bar: &ClientBar, scale: TimeScale, theme: &Theme, cells: &mut [(char, Style)]) {
    let (fill, style) = bar_fill_and_style(bar, theme);
    let last_column = cells.len() - 1;
    let start = scale.time_to_column(bar.called);
    let end = match bar.end {
        BarEnd::Answered { at: time, .. } | BarEnd::Refused(time) => scale.time_to_column(time),
        BarEnd::Unknown(_) | BarEnd::Waiting => last_column,
    };
    let end = end.clamp(start, last_column);

    // Draw the body, its text, and a mark for each retry.
    cells[start..=end].fill((fill, style));
    let text_start = (start + 1).min(end);
    draw_bar_text(bar, style, &mut cells[text_start..end]);
    for (retry_time, _) in bar.tries.iter().skip(1) {
        let retry_column = scale.time_to_column(*retry_time).clamp(start, end);
        cells[retry_column] = (glyph::AGAIN, theme.accent);
    }

    // Mark the start and the outcome.
    let start_symbol = if bar.is_repeated { glyph::AGAIN } else { '[' };
    cells[start] = (start_symbol, style);
    match bar.end {
        BarEnd::Answered { .. } if end > start => cells[end] = (']', style),
        BarEnd::Answered { .. } => cells[end] = ('|', style),
        BarEnd::Refused(_) => cells[end] = (glyph::DOWN, style),
        BarEnd::Unknown(time) => {
            // Put the question mark after the label, so that the label stays readable.
            let after_label = start + 1 + format_request_label(bar).chars().count();
            let column = scale.time_to_column(time).max(after_label).min(end);
            cells[column] = ('?', style);
        }
        BarEnd::Waiting => {}
    }
}

/// Writes the request at the left of a bar's interior, and the response at the right if both fit.
fn draw_bar_text(bar: &ClientBar, style: Style, interior: &mut [(char, Style)]) {
    let request = single_width_chars(&format_request_label(bar));
    for (cell, character) in interior.iter_mut().zip(&request) {
        *cell = (*character, style);
    }

    let BarEnd::Answered { answer, .. } = &bar.end else {
        return;
    };
    let response = single_width_chars(&format!("\u{2192}{answer}"));
    let was_retried = bar.tries.len() > 1;
    let reserved_cells = if was_retried { RETRY_MARK_WIDTH } else { 0 };
    let response_end = interior.len().saturating_sub(reserved_cells);
    if request.len() + response.len() < response_end {
        let response_start = response_end - response.len();
        for (cell, character) in interior[response_start..response_end].iter_mut().zip(&response) {
            *cell = (*character, style);
        }
    }
}

/// Returns the characters of `text` that take exactly one cell, and drops all others.
fn single_width_chars(text: &str) -> Vec<char> {
    text.chars()
        .filter(|character| character.width() == Some(1))
        .collect()
}

/// Returns the fill character and the style that show the outcome of a request.
fn bar_fill_and_style(bar: &ClientBar, theme: &Theme) -> (char, Style) {
    match bar.end {
        BarEnd::Answered { .. } => (glyph::LINE, theme.base),
        BarEnd::Refused(_) => (glyph::DOT, theme.faint),
        BarEnd::Unknown(_) => (glyph::DOT, theme.warn),
        BarEnd::Waiting => (glyph::LINE, theme.accent),
    }
}

/// Returns e.g. `#1 x=1`, or `x=1` for a request without a serial number.
fn format_request_label(bar: &ClientBar) -> String {
    match bar.serial {
        Some(serial) => format!("{serial} {}", bar.words),
        None => bar.words.clone(),
    }
}

/// Draws the start time of the scale at its left end, and the end time at its right end.
fn draw_time_axis(scale: TimeScale, theme: &Theme, pen: &mut Pen<'_>) {
    let start_label = format!("{} s", scale.start);
    let end_label = format!("{} s", scale.end);
    pen.skip(NAME_WIDTH).write(&start_label, theme.faint);
    pen.align_right(width(&end_label)).write(&end_label, theme.faint);
}

/// Describes a request, e.g. `Client 2 sends x=1 to S3. Answer at 12.430 s: ok`.
pub(in crate::draw) fn describe_request(lane: &ClientLane, bar: &ClientBar, names: &ServerNames) -> String {
    let client = match lane.session {
        Some(session) => format!("Session {}", session.number()),
        None => format!("Client {}", lane.number),
    };
    let verb = if bar.is_repeated { "repeats" } else { "sends" };
    let destination = match bar.tries.first() {
        Some((_, server)) => format!(" to {}", names.of(*server)),
        None => String::new(),
    };
    let outcome = match &bar.end {
        BarEnd::Answered { at: time, answer } => format!("Answer at {time} s: {answer}"),
        BarEnd::Refused(time) => format!("Refused at {time} s, without effect"),
        BarEnd::Unknown(time) => format!("Unknown since {time} s: it can still take effect, or never"),
        BarEnd::Waiting => "No answer yet".to_owned(),
    };
    let remarks = format_request_remarks(bar);

    format!("{client} {verb} {}{destination}. {outcome}{remarks}", bar.words)
}

/// Returns e.g. ` (command 3, 2 tries)`, or an empty string if there is nothing to remark.
fn format_request_remarks(bar: &ClientBar) -> String {
    let mut remarks = Vec::new();
    if let Some(read_way) = bar.way {
        let description = match read_way {
            ReadWay::Log => "a read through the log",
            ReadWay::Index => "a read with ReadIndex",
            ReadWay::Lease => "a read with a lease",
            ReadWay::Local => "a local read",
        };
        remarks.push(description.to_owned());
    }
    if let Some(serial) = bar.serial {
        remarks.push(format!("command {}", serial.number()));
    }
    if bar.tries.len() > 1 {
        remarks.push(format!("{} tries", bar.tries.len()));
    }

    if remarks.is_empty() {
        String::new()
    } else {
        format!(" ({})", remarks.join(", "))
    }
}
