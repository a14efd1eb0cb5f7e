//! The Story and its explanations as plain text.

use std::ops::Range;

use raft_consensus::types::{Message, VirtualTime};
use raft_simulator::explain::story::{
    RequestStatus, RowContent, StoryRow, TrackedRequest, line_sentence_variants, unstyled_sentence_text,
};
use raft_simulator::explain::{AppendPurpose, ConsistencyCheckResult, ServerDecision, StoryEvent};
use raft_simulator::playground::{MessageId, MessageView, Weight};

use super::PlainPrintout;
use crate::cluster::story::Story;
use crate::describe::command_prefix::CommandPrefix;
use crate::describe::decision::explain_acceptance;
use crate::describe::message;
use crate::describe::situation::describe_who_leads;
use crate::describe::why::{self, RowExplanation};
use crate::draw::why::sheet;
use crate::state::frame::FrameInput;

/// Returns the number of Story lines that the run has produced up to the shown moment. Unlike an
/// index, this number stays valid when the Story is shortened.
pub(crate) fn count_lines_so_far(input: &FrameInput<'_>) -> u64 {
    let first_future_line = input.history_position.passed(input.story.len());
    input.story.history().line_number_in_run(first_future_line)
}

/// Prints the time and the situation, e.g. `Now: S3 leads term 4.`
pub(crate) fn print_current_situation(input: &FrameInput<'_>, out: &mut PlainPrintout) {
    let situation = if input.view.shown().conclusions {
        unstyled_sentence_text(&input.describe_situation())
    } else {
        describe_who_leads(input.cluster, input.story.names(), true)
    };
    out.push_with_time(input.cluster.now, &format!("Now: {situation}"));
}

/// Prints one Story line with its time. If the line is the first effect of an AppendEntries, it is
/// preceded by the reason why the server accepted that request.
pub(crate) fn print_event(input: &FrameInput<'_>, line_index: usize, out: &mut PlainPrintout) {
    let story = input.story;
    let line = &story[line_index];

    // Neither the deletion nor the appending says why the server has accepted the request. One
    // request can do both, and then only the deletion gets the reason.
    let follows_deletion =
        || line_index > 0 && matches!(story.line_facts(line_index - 1).event, StoryEvent::Deleted(_));
    let passed_check = match &story.line_facts(line_index).decision {
        Some(ServerDecision::Check(check, ConsistencyCheckResult::Deleted(..))) => Some(check),
        Some(ServerDecision::Check(check, ConsistencyCheckResult::Appended(_))) if !follows_deletion() => {
            Some(check)
        }
        _ => None,
    };
    if let Some(check) = passed_check
        && let Some(server) = line.node
    {
        let reason = explain_acceptance(story.names().of(server), *check);
        out.push_with_time(line.at, reason.trim_end_matches('.'));
    }

    out.push_with_time(line.at, &describe_event(story, line_index));
}

/// Returns the sentence for a Story line, e.g. `S1 appends x=1 as entry 2. It is not on disk yet`.
fn describe_event(story: &Story, line_index: usize) -> String {
    let line = &story[line_index];
    let meaning = story.line_facts(line_index);

    // A request has the same words as in its row, such as "write" for "propose".
    if matches!(meaning.event, StoryEvent::Request { .. })
        && let Some(row_index) = story.history().row_of_line(line_index)
    {
        let row = &story.rows().all()[row_index];
        if row.first_line_index == line_index {
            return row.describe_command();
        }
    }

    // The usual sentence says that the entry is sent. But a leader holds it back until a follower's
    // log is known to match.
    if let StoryEvent::Appended {
        entry,
        purpose: AppendPurpose::Request(_),
        ..
    } = &meaning.event
    {
        let leader = line
            .node
            .map(|id| story.names().of(id).to_string())
            .unwrap_or_default();
        return format!(
            "{leader} appends {} as entry {}. It is not on disk yet",
            entry.name, entry.position.index
        );
    }

    unstyled_sentence_text(line_sentence_variants(line, meaning).longest())
}

/// Prints all that a single step has caused: its events, the sent messages and the lost requests.
///
/// `printed_lines` is the number of lines in the run before the step, and `newest_old_message` is
/// the newest message that was in flight then.
pub(crate) fn print_single_step_effects(
    input: &FrameInput<'_>,
    printed_lines: u64,
    newest_old_message: Option<MessageId>,
    out: &mut PlainPrintout,
) {
    let new_lines = unprinted_line_range(input, printed_lines);
    if new_lines.is_empty() {
        return;
    }

    for line_index in new_lines.clone() {
        print_event(input, line_index, out);
    }
    print_sent_messages(input, newest_old_message, out);
    if input.view.shown().conclusions {
        print_newly_lost_or_doomed_requests(input, &new_lines, out);
    }
}

/// Prints the requests that became doomed or lost during `new_lines`. No event reports that.
fn print_newly_lost_or_doomed_requests(
    input: &FrameInput<'_>,
    new_lines: &Range<usize>,
    out: &mut PlainPrintout,
) {
    for (_, row) in find_changed_rows(input, new_lines) {
        let status_after = |line_count| {
            row.content_after(line_count)
                .requests()
                .last()
                .map(TrackedRequest::status)
        };
        let status = status_after(new_lines.end);
        let is_lost = matches!(status, Some(RequestStatus::Doomed | RequestStatus::Lost));

        let is_new_row = row.first_line_index >= new_lines.start;
        let is_new_status = is_new_row || status != status_after(new_lines.start);
        if is_lost && is_new_status {
            out.push_with_time(input.cluster.now, &row.describe_without_command(new_lines.end));
        }
    }
}

/// Prints the messages after `newest_old_message` that were sent just now, e.g. `S2 sends
/// “AppendEntries accepted” to S1`. Consecutive messages of one sender and kind share a line.
fn print_sent_messages(
    input: &FrameInput<'_>,
    newest_old_message: Option<MessageId>,
    out: &mut PlainPrintout,
) {
    let names = input.story.names();
    let now = input.cluster.now;

    let mut new_messages = Vec::new();
    for message in &input.cluster.messages {
        let is_new = Some(message.id) > newest_old_message && message.sent == now;
        // The Story already has an event for each request for votes.
        let has_story_event = matches!(
            message.envelope.message,
            Message::RequestVote(_) | Message::RequestPreVote(_)
        );
        if is_new && !has_story_event {
            new_messages.push(message);
        }
    }
    new_messages.sort_by_key(|message| message.id);

    let sender_and_kind = |message: &MessageView| {
        (
            message.envelope.from,
            message::display_name(&message.envelope.message),
        )
    };
    for group in new_messages.chunk_by(|message, next| sender_and_kind(message) == sender_and_kind(next)) {
        let (sender, kind) = sender_and_kind(group[0]);
        let receivers: Vec<_> = group.iter().map(|message| message.envelope.to).collect();
        let text = format!(
            "{} sends “{kind}” to {}",
            names.of(sender),
            names.format_list(&receivers)
        );
        out.push_with_time(now, &text);
    }
}

/// Returns the indices of the Story lines after the first `printed_lines` of the run, up to the
/// shown moment.
fn unprinted_line_range(input: &FrameInput<'_>, printed_lines: u64) -> Range<usize> {
    let start = input.story.history().count_retained_lines(printed_lines);
    let end = input.history_position.passed(input.story.len());
    start..end
}

/// Returns the rows that have begun or changed during `new_lines`, each with its index. `new_lines`
/// must not be empty.
fn find_changed_rows<'a>(input: &FrameInput<'a>, new_lines: &Range<usize>) -> Vec<(usize, &'a StoryRow)> {
    let Range { start, end } = *new_lines;
    let begun_rows = &input.story.rows().all()[..input.story.history().count_begun_rows(end)];

    // A row that was closed before the new lines can't have changed.
    let closed_count = begun_rows.partition_point(|row| !row.is_open_after(start));

    let mut changed_rows = Vec::new();
    for (row_index, row) in begun_rows.iter().enumerate().skip(closed_count) {
        let is_new = row.first_line_index >= start;
        // A new state counts only if its description differs, too.
        let has_changed = || {
            row.content_after(start) != row.content_after(end)
                && row.describe_without_command(start) != row.describe_without_command(end)
        };
        if is_new || has_changed() {
            changed_rows.push((row_index, row));
        }
    }
    changed_rows
}

/// Prints the Story from its beginning, followed by the current situation.
pub(crate) fn print_whole_story(input: &FrameInput<'_>, out: &mut PlainPrintout) {
    print_story_updates(input, 0, out);
    print_current_situation(input, out);
}

/// Prints the rows that have begun or changed after the first `printed_lines` lines of the run.
/// With a filter, prints the new events that match it instead.
pub(crate) fn print_story_updates(input: &FrameInput<'_>, printed_lines: u64, out: &mut PlainPrintout) {
    let story = input.story;
    let new_lines = unprinted_line_range(input, printed_lines);
    if new_lines.is_empty() {
        return;
    }

    if story.filter().is_some() {
        let new_matches = story.shown_before(new_lines.start)..story.shown_before(new_lines.end);
        for line_index in story.shown(new_matches) {
            print_event(input, line_index, out);
        }
        return;
    }

    let mut sentences = Vec::new();
    for (row_index, row) in find_changed_rows(input, &new_lines) {
        sentences.extend(describe_row_change(input, row_index, row, &new_lines));
    }

    // An election's row begins before its result, so the rows are not in the order of their times.
    sentences.sort_by_key(|(time, _)| *time);
    for (time, text) in sentences {
        out.push_with_time(time, &text);
    }
}

/// Describes what `new_lines` have added to a row. Returns sentences, each with its time.
fn describe_row_change(
    input: &FrameInput<'_>,
    row_index: usize,
    row: &StoryRow,
    new_lines: &Range<usize>,
) -> Vec<(VirtualTime, String)> {
    let story = input.story;
    let Range { start, end } = *new_lines;
    let is_new_row = row.first_line_index >= start;

    // The sentence for a whole row of commands would name the earlier commands again.
    if !is_new_row && matches!(row.content_after(end), RowContent::Actions(_)) {
        return describe_new_commands(story, row, new_lines);
    }

    if input.hides_result_of_row(row_index) {
        let has_new_command = is_new_row && !input.omits_row(row_index);
        return Vec::from_iter(has_new_command.then(|| (row.head_line.at, row.describe_command())));
    }

    // A new row is described in full, and an older one only by its new state.
    let (time, mut text) = if is_new_row {
        let (time, _) = row.time_and_server(end);
        (time, unstyled_sentence_text(row.sentence_variants(end).longest()))
    } else {
        // A refusal can come long after the last step of its request.
        let refusal_line = match row.content_after(end) {
            RowContent::Request(request) if request.status() == RequestStatus::Refused => request
                .lines
                .answered
                .and_then(|id| story.history().find_line_index(id)),
            _ => None,
        };
        let deciding_line = refusal_line
            .unwrap_or_else(|| row.deciding_line_index(end))
            .clamp(start, end - 1);
        (story[deciding_line].at, row.describe_without_command(end))
    };

    // Add why the row is stuck or has failed.
    if let Some(reason) =
        why::describe_row_problem(story, row_index, end, &input.outlook(), CommandPrefix::Nothing)
        && input.view.shown().conclusions
        && !text.contains(&reason)
    {
        text = format!("{text} ({reason})");
    }
    vec![(time, text)]
}

/// Returns the time and the sentence for each of a row's commands within `new_lines`.
fn describe_new_commands(
    story: &Story,
    row: &StoryRow,
    new_lines: &Range<usize>,
) -> Vec<(VirtualTime, String)> {
    let mut sentences = Vec::new();
    for &line_index in &row.line_indices {
        if new_lines.contains(&line_index) && story[line_index].weight == Weight::Act {
            sentences.push((story[line_index].at, describe_event(story, line_index)));
        }
    }
    sentences
}

/// Prints the open explanation: a chain of causes, or the details of one event or object.
pub(super) fn print_explanation(frame: &FrameInput<'_>, out: &mut PlainPrintout) {
    if let Some(explanation) = frame.view.chain_of_causes() {
        print_cause_chain(frame, explanation, out);
        return;
    }

    // The printout wraps its text later, so the width is unlimited here.
    for line in sheet::lay_out_single_explanation(frame, u16::MAX) {
        out.push_indented(line.to_plain_text().trim_start());
    }
}

/// Prints the steps that led to an outcome, followed by the verdict or the deciding rule.
fn print_cause_chain(input: &FrameInput<'_>, explanation: &RowExplanation, out: &mut PlainPrintout) {
    if let Some(title) = explanation.titles.first() {
        out.push_text(&format!("Why? {title}"));
    }
    for step in &explanation.steps {
        let text = match step.section.as_str() {
            "" => step.text.clone(),
            section => format!("{} ({section})", step.text),
        };
        out.push_with_time(input.story[step.line].at, &text);
    }

    if let Some(verdict) = &explanation.verdict {
        out.push_text(verdict);
    } else if let Some(step) = explanation.find_step(explanation.deciding_line)
        && !step.why.rule.is_empty()
    {
        let which_step = if step.line == explanation.last_line() {
            "the last step".to_owned()
        } else {
            format!("the step at {} s", input.story[step.line].at)
        };
        out.push_text(&format!("About {which_step}: {}", step.why.rule));
    }
}
