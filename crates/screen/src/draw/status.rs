//! The requests of clients in a line of text, for places without room for the client's card.

use raft_consensus::types::LogPosition;
use raft_simulator::explain::Wordings;
use raft_simulator::explain::story::{RequestStatus, SentenceTone};
use raft_simulator::playground::{BarEnd, ClientBar};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::text::{Pen, choose_longest_fitting, fit, width};
use crate::describe::prediction::counted;
use crate::describe::{request, server};
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;
use crate::state::shown::CopyCounts;

/// The maximum number of status lines.
pub(super) const MAX_ROWS: u16 = 2;

/// The styled spans of one line: a request, or the leader's progress.
type StatusLine = Vec<(String, Style)>;

/// Draws the latest request and the leader's progress, or else the latest two requests.
pub(super) fn draw(input: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let lines = build_status_lines(input, theme, area.width.saturating_sub(2));
    let first_visible = lines.len().saturating_sub(usize::from(area.height));
    for (row, line) in (0..).zip(&lines[first_visible..]) {
        write_spans(line, Pen::new(buffer, area, row).skip(1));
    }
}

/// Draws the requests, one per row, without the leader's progress.
pub(super) fn draw_requests(input: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    for (row, request) in (0..).zip(&input.view.requests) {
        let line = build_request_line(request, input, theme, area.width.saturating_sub(1));
        write_spans(&line, Pen::new(buffer, area, row).skip(1));
    }
}

/// Like [`draw`], but puts the lines side by side on the lower edge of a pane.
pub(super) fn draw_status_on_pane_edge(
    input: &FrameInput<'_>,
    theme: &Theme,
    edge: Rect,
    buffer: &mut Buffer,
) {
    let mut lines = build_status_lines(input, theme, edge.width.saturating_sub(2));

    // If both lines don't fit, shorten the leader's progress. Failing that, drop the first line.
    let total_width: u16 = lines.iter().map(width_on_edge).sum();
    if lines.len() > 1 && total_width > edge.width + 1 {
        let free_width = edge.width.saturating_sub(width_on_edge(&lines[0]) + 2);
        let progress_forms = describe_leader_progress(input).unwrap_or_default();
        if let Some(short_form) = progress_forms.iter().find(|form| width(form) <= free_width) {
            lines[1] = vec![(short_form.clone(), theme.base)];
        } else {
            lines.remove(0);
        }
    }

    let mut pen = Pen::new(buffer, edge, 0);
    for line in &lines {
        pen.put(' ', theme.base);
        write_spans(line, &mut pen);
        pen.put(' ', theme.base).skip(1);
    }
}

/// Returns the width of a line on a pane's edge, with a space on each side and a gap after it.
fn width_on_edge(line: &StatusLine) -> u16 {
    let text_width: u16 = line.iter().map(|(text, _)| width(text)).sum();
    text_width + 3
}

fn write_spans(line: &StatusLine, pen: &mut Pen<'_>) {
    for (text, style) in line {
        pen.write(text, *style);
    }
}

/// Builds a line for each request and one for the leader's progress. Returns the last `MAX_ROWS`.
fn build_status_lines(input: &FrameInput<'_>, theme: &Theme, max_width: u16) -> Vec<StatusLine> {
    let mut lines = Vec::new();
    for request in &input.view.requests {
        lines.push(build_request_line(request, input, theme, max_width));
    }
    if let Some(forms) = describe_leader_progress(input) {
        lines.push(vec![(choose_longest_fitting(&forms, max_width), theme.base)]);
    }

    let first_kept = lines.len().saturating_sub(usize::from(MAX_ROWS));
    lines.split_off(first_kept)
}

/// Describes the copies that the leader still waits for, or else its lease. Returns `None` if that
/// would distract or mislead.
pub(super) fn describe_leader_progress(input: &FrameInput<'_>) -> Option<Wordings> {
    let view = input.view;
    let cluster = input.cluster;
    let leader = cluster.node(view.proposal_goal(cluster)?)?;

    let presents_decision = view.presents && input.decision_annotations().is_some();
    let would_distract = presents_decision || !input.votes_for_rival_leaders().is_empty();
    if would_distract || !view.shown().conclusions || view.shown().copy_counts != CopyCounts::Known {
        return None;
    }

    if let Some(counted_entry) = counted(leader, cluster) {
        // Entries before the first column of typed logs are not on the screen.
        let index = counted_entry.index;
        if index.number() <= input.hidden_leading_entry_count() {
            return None;
        }

        // More copies would not help an entry that will be lost.
        if let Some(term) = leader.log.term_at(index)
            && input.visible_write_status_of_entry(LogPosition::new(index, term))
                == Some(RequestStatus::Doomed)
        {
            return None;
        }
    }

    server::describe_commit_progress_or_lease(leader, cluster, input.story)
}

/// Returns what the client was told, and its style.
pub(super) fn describe_outcome(bar: &ClientBar, input: &FrameInput<'_>, theme: &Theme) -> (String, Style) {
    let style = match bar.end {
        _ if !input.view.shown().values => return ("?".to_owned(), theme.faint),
        BarEnd::Waiting => theme.warn,
        BarEnd::Answered { .. } => match input.choose_answer_tone(bar) {
            SentenceTone::Good => theme.good,
            SentenceTone::Bad => theme.bad,
            SentenceTone::Plain | SentenceTone::Waiting | SentenceTone::Entry { .. } => theme.base,
        },
        BarEnd::Refused(_) | BarEnd::Unknown(_) => theme.bad,
    };
    (request::describe_outcome(bar), style)
}

/// Returns e.g. `client x=1 → S2: pending (will be lost)`.
fn build_request_line(bar: &ClientBar, input: &FrameInput<'_>, theme: &Theme, max_width: u16) -> StatusLine {
    let command = request::describe_request(bar);
    let receiver = match request::last_receiver(bar) {
        Some(id) => format!(" → {}: ", input.story.names().of(id)),
        None => ": ".to_owned(),
    };
    let (outcome, outcome_style) = describe_outcome(bar, input, theme);
    let outcome_text = fit(&outcome, max_width / 3).into_owned();
    let remark = match input.hidden_fact_about_request(bar) {
        Some(verdict) => format!(" {}", verdict.without_subject()),
        None => String::new(),
    };

    // To make room for a remark, drop the word `client` before truncating the command.
    let free_width = max_width.saturating_sub(width(&receiver) + width(&outcome_text) + width(&remark));
    let is_tight = !remark.is_empty() && width("client ") + width(&command) > free_width;
    let sender = if is_tight { "" } else { "client " };
    let command = fit(&command, free_width.saturating_sub(width(sender))).into_owned();

    vec![
        (sender.to_owned(), theme.faint),
        (command, theme.strong),
        (receiver, theme.base),
        (outcome_text, outcome_style),
        (remark, theme.hidden_fact_style()),
    ]
}
