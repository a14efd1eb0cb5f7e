//! The clients tab. Each client has a lane, and each request is a bar from its start to its
//! response. A verdict says whether the history is linearizable.

use raft_consensus::ReadWay;
use raft_consensus::types::VirtualTime;
use raft_simulator::__private::{ServerNames, detail_with_names};
use raft_simulator::check::Property;
use raft_simulator::playground::{BarEnd, ClientBar, ClientLane, ClientsVerdict, ClientsView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use unicode_width::UnicodeWidthChar;

use super::super::text::{Pen, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// Width of a client's name.
const NAME: u16 = 22;
/// Number of recent requests that are visible. At least two per lane.
const IN_SIGHT: usize = 8;
/// Height from which half of the rows describe requests in words.
const ROWS_FOR_WORDS: u16 = 9;
/// The hint that is shown before the first request.
const HINT: &str = "No requests yet. n proposes a value, :read x reads, w starts a workload.";

/// Draws the verdict, the lanes, the time scale, and descriptions of the latest requests.
pub fn draw(input: &PaneInput<'_>, theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    let Some(clients) = input.clients else {
        return;
    };
    let (mark, forms, style) = verdict(clients, input, theme);
    // Choose the longest form that fits, or else the shortest.
    let fits = |form: &&String| width(form) + 3 <= inner.width;
    let words = forms
        .iter()
        .find(fits)
        .or(forms.last())
        .cloned()
        .unwrap_or_default();
    let mut pen = Pen::new(buffer, inner, 0);
    pen.skip(1).put(mark, style).write(" ", style);
    pen.prose(&words, style, theme);
    if clients.lanes.is_empty() {
        return;
    }
    let left = inner.height.saturating_sub(1);
    let for_lanes = if left >= ROWS_FOR_WORDS { left / 2 } else { left };
    let lanes = latest(&clients.lanes, usize::from(for_lanes));
    let scale = TimeScale::of(&lanes, input.snapshot.now, inner.width.saturating_sub(NAME));
    let mut row = 1;
    for lane in &lanes {
        draw_lane(lane, scale, theme, &mut Pen::new(buffer, inner, row));
        row += 1;
    }
    if row < inner.height {
        draw_times(scale, theme, &mut Pen::new(buffer, inner, row));
        row += 1;
    }
    for (row, (lane, bar)) in (row..inner.height).zip(requests(clients)) {
        let (_, style) = looks(bar, theme);
        let mut pen = Pen::new(buffer, inner, row);
        pen.write(&format!(" {:>8} s  ", bar.called), theme.faint);
        pen.prose(&in_words(lane, bar, input.story.names()), style, theme);
    }
}

/// Returns all requests, the latest first.
pub(in crate::draw) fn requests(clients: &ClientsView) -> Vec<(&ClientLane, &ClientBar)> {
    let mut told: Vec<(&ClientLane, &ClientBar)> = clients
        .lanes
        .iter()
        .flat_map(|lane| lane.bars.iter().map(move |bar| (lane, bar)))
        .collect();
    told.sort_by_key(|(_, bar)| std::cmp::Reverse(bar.called));
    told
}

/// Returns the results of both checks, in several lengths, longest first.
pub(in crate::draw) fn verdict(
    clients: &ClientsView,
    input: &PaneInput<'_>,
    theme: &Theme,
) -> (char, Vec<String>, Style) {
    let calls = match (clients.calls, clients.unknown) {
        (1, 0) => "1 request".to_owned(),
        (calls, 0) => format!("{calls} requests"),
        (calls, open) => format!("{calls} requests, {open} without an answer"),
    };
    let load = input.snapshot.settings.load;
    let calls = load.map_or(calls.clone(), |load| {
        format!("{calls}; {} a second", load.per_second)
    });
    let with_names = |seen: &str| detail_with_names(Property::ClientsSeeOneLog, seen, input.story.names());
    match (&clients.verdict, clients.witness.as_deref().map(with_names)) {
        (ClientsVerdict::NotKept(reason), None) => (glyph::DOT, vec![reason.clone()], theme.warn),
        (ClientsVerdict::Nothing, None) => (glyph::DOT, vec![HINT.to_owned()], theme.base),
        (ClientsVerdict::NotLinearizable(why), _) => (
            glyph::DOWN,
            vec![format!("not linearizable: {why}   ({calls})")],
            theme.bad,
        ),
        (
            ClientsVerdict::Nothing
            | ClientsVerdict::NotKept(_)
            | ClientsVerdict::Linearizable
            | ClientsVerdict::Undecided,
            Some(seen),
        ) => (
            glyph::DOWN,
            vec![format!("clients do not see one log: {seen}   ({calls})")],
            theme.bad,
        ),
        (ClientsVerdict::Linearizable, None) => (
            glyph::CHECK,
            vec![
                format!("linearizable so far: one order explains all answers   ({calls})"),
                format!("linearizable so far   ({calls})"),
            ],
            theme.good,
        ),
        (ClientsVerdict::Undecided, None) if input.story.machine_vtable().is_custom_machine() => (
            glyph::CHECK,
            vec![format!("all answers agree with the log   ({calls})")],
            theme.good,
        ),
        (ClientsVerdict::Undecided, None) => (
            glyph::CHECK,
            vec![
                format!(
                    "all answers agree with the log (too many requests to search for an order)   ({calls})"
                ),
                format!("all answers agree with the log   ({calls})"),
            ],
            theme.base,
        ),
    }
}

/// Returns up to `most` lanes: those that were used last, in their original order.
fn latest(lanes: &[ClientLane], most: usize) -> Vec<&ClientLane> {
    let last = |lane: &ClientLane| lane.bars.last().map(|bar| bar.called);
    let mut used: Vec<(usize, &ClientLane)> = lanes.iter().enumerate().collect();
    used.sort_by_key(|(place, lane)| std::cmp::Reverse((last(lane), *place)));
    used.truncate(most);
    used.sort_by_key(|(place, _)| *place);
    used.into_iter().map(|(_, lane)| lane).collect()
}

/// The time scale of the bars.
#[derive(Clone, Copy, Debug)]
struct TimeScale {
    start: VirtualTime,
    /// The length in nanoseconds. At least 1.
    span: u64,
    end: VirtualTime,
    columns: u16,
}

impl TimeScale {
    /// Creates a scale that starts shortly before the latest requests. It ends now, or with the
    /// last response if no request is waiting.
    fn of(lanes: &[&ClientLane], now: VirtualTime, columns: u16) -> Self {
        let bars = || lanes.iter().flat_map(|lane| &lane.bars);
        let is_open = bars().any(|bar| bar.end.at().is_none());
        let last = bars().filter_map(|bar| bar.end.at()).max();
        let end = last.filter(|_| !is_open).unwrap_or(now).min(now);
        let mut calls: Vec<VirtualTime> = bars().map(|bar| bar.called).collect();
        calls.sort_unstable();
        let in_sight = IN_SIGHT.max(2 * lanes.len());
        let first = calls[calls.len().saturating_sub(in_sight)..].first().copied();
        let needed = first.map_or(0, |first| end.nanos().saturating_sub(first.nanos()));
        let span = round_up(needed);
        Self {
            start: VirtualTime::from_nanos(end.nanos().saturating_sub(span)),
            span,
            end,
            columns,
        }
    }

    fn column(self, at: VirtualTime) -> usize {
        let last = u128::from(self.columns.saturating_sub(1));
        let into = u128::from(at.min(self.end).nanos().saturating_sub(self.start.nanos()));
        usize::try_from(into * last / u128::from(self.span)).unwrap_or_default()
    }
}

/// Rounds up to 1, 2, 5, 10, 20, 50… milliseconds, so that the scale changes only now and then.
fn round_up(nanos: u64) -> u64 {
    let mut decade = 1_000_000_u64;
    loop {
        for step in [1, 2, 5] {
            let span = decade.saturating_mul(step);
            if span >= nanos {
                return span;
            }
        }
        decade = decade.saturating_mul(10);
    }
}

fn draw_lane(lane: &ClientLane, scale: TimeScale, theme: &Theme, pen: &mut Pen<'_>) {
    let name = name(lane);
    pen.skip(1).write(&name, theme.accent);
    pen.skip((NAME - 1).saturating_sub(width(&name)));
    let mut cells = vec![(' ', theme.base); usize::from(scale.columns)];
    for bar in &lane.bars {
        let is_before = bar.end.at().is_some_and(|end| end < scale.start);
        if !is_before && !cells.is_empty() {
            draw_bar(bar, scale, theme, &mut cells);
        }
    }
    for (character, style) in cells {
        pen.put(character, style);
    }
}

/// Formats the name of a client: `session 4, next #3`.
fn name(lane: &ClientLane) -> String {
    match (lane.session, lane.next) {
        (Some(session), Some(next)) => format!("session {}, next {next}", session.number()),
        (Some(session), None) => format!("session {}, closed", session.number()),
        (None, _) => format!("client {}", lane.number),
    }
}

/// Draws a bar: `[#1 x=1━━━ok]`. Without a response, the bar has no end.
fn draw_bar(bar: &ClientBar, scale: TimeScale, theme: &Theme, cells: &mut [(char, Style)]) {
    let (fill, style) = looks(bar, theme);
    let from = scale.column(bar.called);
    let to = match bar.end {
        BarEnd::Answered { at, .. } | BarEnd::Refused(at) => scale.column(at),
        BarEnd::Unknown(_) | BarEnd::Waiting => cells.len() - 1,
    };
    let to = to.clamp(from, cells.len() - 1);
    cells[from..=to].fill((fill, style));
    write_in(bar, style, &mut cells[(from + 1).min(to)..to]);
    for (at, _) in bar.tries.iter().skip(1) {
        let again = scale.column(*at).clamp(from, to);
        cells[again] = (glyph::AGAIN, theme.accent);
    }
    cells[from] = (if bar.is_repeated { glyph::AGAIN } else { '[' }, style);
    match bar.end {
        BarEnd::Answered { .. } if to > from => cells[to] = (']', style),
        BarEnd::Answered { .. } => cells[to] = ('|', style),
        BarEnd::Refused(_) => cells[to] = (glyph::DOWN, style),
        // The text of the request stays readable.
        BarEnd::Unknown(at) => {
            let free = from + 1 + label(bar).chars().count();
            cells[scale.column(at).max(free).min(to)] = ('?', style);
        }
        BarEnd::Waiting => {}
    }
}

/// Writes the request into the bar, and the response if there is room for both.
fn write_in(bar: &ClientBar, style: Style, inside: &mut [(char, Style)]) {
    let narrow = |text: &str| -> Vec<char> {
        let letters = text.chars();
        letters.filter(|letter| letter.width() == Some(1)).collect()
    };
    let asked = narrow(&label(bar));
    for (cell, letter) in inside.iter_mut().zip(&asked) {
        *cell = (*letter, style);
    }
    if let BarEnd::Answered { answer, .. } = &bar.end {
        let answer = narrow(&format!("\u{2192}{answer}"));
        // Leave room for the mark of a retry before the end of the bar.
        let end = inside.len().saturating_sub(usize::from(bar.tries.len() > 1) * 3);
        if asked.len() + answer.len() < end {
            for (cell, letter) in inside[end - answer.len()..end].iter_mut().zip(&answer) {
                *cell = (*letter, style);
            }
        }
    }
}

/// Returns the fill character and the style of a bar.
fn looks(bar: &ClientBar, theme: &Theme) -> (char, Style) {
    match bar.end {
        BarEnd::Answered { .. } => (glyph::LINE, theme.base),
        BarEnd::Refused(_) => (glyph::DOT, theme.faint),
        BarEnd::Unknown(_) => (glyph::DOT, theme.warn),
        BarEnd::Waiting => (glyph::LINE, theme.accent),
    }
}

/// Formats a request: `#1 x=1`.
fn label(bar: &ClientBar) -> String {
    bar.serial
        .map_or_else(|| bar.words.clone(), |serial| format!("{serial} {}", bar.words))
}

fn draw_times(scale: TimeScale, theme: &Theme, pen: &mut Pen<'_>) {
    let [start, end] = [scale.start, scale.end].map(|at| format!("{at} s"));
    pen.skip(NAME).write(&start, theme.faint);
    pen.align_right(width(&end)).write(&end, theme.faint);
}

/// Describes a request: `Client 2 sends x=1 to S3. Answer at 12.430 s: ok`.
pub(in crate::draw) fn in_words(lane: &ClientLane, bar: &ClientBar, names: &ServerNames) -> String {
    let who = match lane.session {
        Some(session) => format!("Session {}", session.number()),
        None => format!("Client {}", lane.number),
    };
    let verb = if bar.is_repeated { "repeats" } else { "sends" };
    let to = bar
        .tries
        .first()
        .map_or_else(String::new, |(_, to)| format!(" to {}", names.of(*to)));
    let way = bar.way.map(|way| match way {
        ReadWay::Log => "a read through the log".to_owned(),
        ReadWay::Index => "a read with ReadIndex".to_owned(),
        ReadWay::Lease => "a read with a lease".to_owned(),
    });
    let serial = bar.serial.map(|serial| format!("command {}", serial.number()));
    let tries = (bar.tries.len() > 1).then(|| format!("{} tries", bar.tries.len()));
    let remarks: Vec<String> = [way, serial, tries].into_iter().flatten().collect();
    let remarks = if remarks.is_empty() {
        String::new()
    } else {
        format!(" ({})", remarks.join(", "))
    };

    let end = match &bar.end {
        BarEnd::Answered { at, answer } => format!("Answer at {at} s: {answer}"),
        BarEnd::Refused(at) => format!("Refused at {at} s, without effect"),
        BarEnd::Unknown(at) => format!("Unknown since {at} s: it can still take effect, or never"),
        BarEnd::Waiting => "No answer yet".to_owned(),
    };
    format!("{who} {verb} {}{to}. {end}{remarks}", bar.words)
}
