//! The Story and its explanations as plain text.

use raft_simulator::__private::story::text_of;

use super::PlainPrintout;
use crate::describe::situation::leadership;
use crate::describe::why::{self, RowExplanation};
use crate::draw::why::sheet;
use crate::state::frame::FrameInput;
use crate::state::view::PaneInput;

/// Returns the number of lines of the run up to now. Unlike an index, it stays when the Story is shortened.
pub(crate) fn lines_passed(input: &PaneInput<'_>) -> u64 {
    input
        .story
        .history()
        .number_of(input.journey.passed(input.story.len()))
}

/// Prints the time and the situation.
pub(crate) fn now(input: &PaneInput<'_>, out: &mut PlainPrintout) {
    // The situation could answer the question of a note.
    let situation = if input.view.notes.ask() {
        leadership(input.snapshot, input.story.names(), true)
    } else {
        text_of(&input.situation())
    };
    out.timed(input.snapshot.now, &format!("Now: {situation}"));
}

pub(crate) fn event(input: &PaneInput<'_>, line: usize, out: &mut PlainPrintout) {
    let line = &input.story[line];
    out.timed(line.at, &line.long);
}

pub(crate) fn whole(input: &PaneInput<'_>, out: &mut PlainPrintout) {
    news(input, 0, out);
    now(input, out);
}

/// Prints the rows that have begun or changed after this number of lines of the run. With a filter, prints
/// the events that match.
pub(crate) fn news(input: &PaneInput<'_>, lines: u64, out: &mut PlainPrintout) {
    let story = input.story;
    let before = story.history().passed(lines);
    let passed = input.journey.passed(story.len());
    if before >= passed {
        return;
    }

    if story.filter().is_some() {
        for line in story.shown(story.shown_before(before)..story.shown_before(passed)) {
            event(input, line, out);
        }
        return;
    }

    let rows = &story.rows().all()[..story.history().begun(passed)];
    let closed = rows.partition_point(|row| !row.is_open_after(before));

    for (place, row) in rows.iter().enumerate().skip(closed) {
        let text_after = |lines| text_of(&row.sentences(lines)[0]);
        let is_new = row.first >= before;
        if !is_new && (row.after(before) == row.after(passed) || text_after(before) == text_after(passed)) {
            continue;
        }

        let text = match why::reason(story, place, passed, &input.outlook()) {
            Some(reason) if !input.view.notes.ask() && !text_after(passed).contains(&reason) => {
                format!("{} ({reason})", text_after(passed))
            }
            Some(_) | None => text_after(passed),
        };
        out.timed(row.place(passed).0, &text);
    }
}

/// Prints the open explanation.
pub(super) fn explanation(frame: &FrameInput<'_>, out: &mut PlainPrintout) {
    if let Some(explanation) = frame.explanation {
        return chain(&frame.pane_input, explanation, out);
    }
    for line in sheet::of_single(frame, u16::MAX) {
        out.item(line.text().trim_start());
    }
}

fn chain(input: &PaneInput<'_>, explanation: &RowExplanation, out: &mut PlainPrintout) {
    if let Some(title) = explanation.titles.first() {
        out.say(&format!("Why? {title}"));
    }
    for step in &explanation.steps {
        let text = match step.section.as_str() {
            "" => step.text.clone(),
            section => format!("{} ({section})", step.text),
        };
        out.timed(input.story[step.line].at, &text);
    }

    let rule = &input.story[explanation.last_line()].why.rule;
    match &explanation.verdict {
        Some(verdict) => out.say(verdict),
        None if rule.is_empty() => {}
        None => out.say(&format!("About the last step: {rule}")),
    }
}
