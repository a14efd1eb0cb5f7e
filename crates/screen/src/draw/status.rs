//! The requests of clients in a line of text, for places without room for the client's card.

use raft_consensus::types::LogPosition;
use raft_simulator::__private::story::RequestStatus;
use raft_simulator::playground::{BarEnd, ClientBar};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::text::{Pen, fit, longest, width};
use crate::describe::prediction::counted;
use crate::describe::{request, server};
use crate::draw::theme::Theme;
use crate::state::view::PaneInput;

/// Height with a row for each part.
pub(super) const ROWS: u16 = 2;

/// Texts with their styles.
type RequestStatusSpans = Vec<(String, Style)>;

/// Draws the latest request and the count of the leader, or else the latest two requests.
pub(super) fn draw(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let parts = parts(input, theme, area.width.saturating_sub(2));
    let shown = &parts[parts.len().saturating_sub(usize::from(area.height))..];
    for (row, part) in (0..).zip(shown) {
        write(part, Pen::new(buffer, area, row).skip(1));
    }
}

/// Draws only the requests.
pub(super) fn draw_requests(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    for (row, bar) in (0..).zip(input.view.shown_requests()) {
        let part = of_request(bar, input, theme, area.width.saturating_sub(1));
        write(&part, Pen::new(buffer, area, row).skip(1));
    }
}

/// Like [`draw`], on the lower edge of a pane.
pub(super) fn draw_on_edge(input: &PaneInput<'_>, theme: &Theme, edge: Rect, buffer: &mut Buffer) {
    let mut pen = Pen::new(buffer, edge, 0);
    let mut parts = parts(input, theme, edge.width.saturating_sub(2));
    let columns = |part: &RequestStatusSpans| part.iter().map(|(text, _)| width(text)).sum::<u16>() + 3;
    if parts.len() > 1 && parts.iter().map(columns).sum::<u16>() > edge.width + 1 {
        // The count gets shorter to make room for the request. If that is not enough, the later part stays.
        let left = edge.width.saturating_sub(columns(&parts[0]) + 2);
        let mut forms = progress(input).unwrap_or_default().into_iter();
        if let Some(form) = forms.find(|form| width(form) <= left) {
            parts[1] = vec![(form, theme.base)];
        } else {
            parts.remove(0);
        }
    }
    for part in &parts {
        write(part, pen.put(' ', theme.base));
        pen.put(' ', theme.base).skip(1);
    }
}

fn write(part: &RequestStatusSpans, pen: &mut Pen<'_>) {
    for (text, style) in part {
        pen.write(text, *style);
    }
}

fn parts(input: &PaneInput<'_>, theme: &Theme, room: u16) -> Vec<RequestStatusSpans> {
    let requests = input.view.shown_requests().iter();
    let mut parts: Vec<RequestStatusSpans> =
        requests.map(|bar| of_request(bar, input, theme, room)).collect();
    parts.extend(progress(input).map(|forms| vec![(longest(&forms, room), theme.base)]));
    parts.split_off(parts.len().saturating_sub(usize::from(ROWS)))
}

/// Describes the copies that the leader still waits for, or else its lease, in several lengths.
pub(super) fn progress(input: &PaneInput<'_>) -> Option<Vec<String>> {
    let (view, cluster) = (input.view, input.snapshot);
    let leader = cluster.node(view.proposal_goal(cluster)?)?;
    let would_distract =
        (view.presents && input.decision_annotations().is_some()) || !input.votes_for_rivals().is_empty();
    let index = counted(leader, cluster).map(|counted| counted.index);
    let is_unwritten = index.is_some_and(|index| index.number() <= input.unwritten());

    // More copies would not help an entry that will be lost.
    let position = index.and_then(|index| Some(LogPosition::new(index, leader.log.term_at(index)?)));
    if position.and_then(|position| input.status_of_entry(position)) == Some(RequestStatus::Doomed) {
        return None;
    }

    let is_shown = view.course.is_none() && !view.notes.hide_answer() && !would_distract && !is_unwritten;
    server::progress(leader, cluster, input.story, view.notes.ask()).filter(|_| is_shown)
}

/// Describes what the client was told, in up to `room` columns.
pub(super) fn outcome(bar: &ClientBar, theme: &Theme, room: u16) -> (String, Style) {
    let style = match bar.end {
        BarEnd::Waiting => theme.warn,
        BarEnd::Answered { .. } => theme.good,
        BarEnd::Refused(_) | BarEnd::Unknown(_) => theme.bad,
    };
    (fit(&request::outcome(bar), room).into_owned(), style)
}

/// Describes a request: `client x=1 → S2: pending (will be lost)`.
fn of_request(bar: &ClientBar, input: &PaneInput<'_>, theme: &Theme, room: u16) -> RequestStatusSpans {
    let receiver = request::receiver(bar).map(|id| input.story.names().of(id));
    let to = receiver.map_or_else(|| ": ".to_owned(), |to| format!(" → {to}: "));
    let (outcome, style) = outcome(bar, theme, room / 3);
    let verdict = input.verdict_on_request(bar);
    let verdict = verdict.map(|own| format!(" {}", own.brief())).unwrap_or_default();

    // The name gives way to a verdict before the request does.
    let sent = request::sent(bar);
    let left = room.saturating_sub(width(&to) + width(&outcome) + width(&verdict));
    let is_tight = !verdict.is_empty() && width("client ") + width(&sent) > left;
    let name = if is_tight { "" } else { "client " };
    vec![
        (name.to_owned(), theme.faint),
        (
            fit(&sent, left.saturating_sub(width(name))).into_owned(),
            theme.strong,
        ),
        (to, theme.base),
        (outcome, style),
        (verdict, theme.verdict()),
    ]
}
