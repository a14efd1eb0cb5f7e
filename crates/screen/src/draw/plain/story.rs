//! The Story and its explanations as plain text.

use raft_simulator::__private::story::text_of;

use super::Printout;
use crate::describe::situation::leadership;
use crate::describe::why::{self, Explanation};
use crate::draw::why::sheet;
use crate::state::frame::Frame;
use crate::state::view::Scene;

/// Returns the number of lines of the run up to now. Unlike an index, it stays when the Story is shortened.
pub(crate) fn lines_passed(scene: &Scene<'_>) -> u64 {
    scene
        .story
        .chronicle()
        .number_of(scene.journey.passed(scene.story.len()))
}

/// Prints the time and the situation.
pub(crate) fn now(scene: &Scene<'_>, out: &mut Printout) {
    // The situation could answer the question of a note.
    let situation = if scene.view.notes.ask() {
        leadership(scene.snapshot, scene.story.names(), true)
    } else {
        text_of(&scene.situation())
    };
    out.timed(scene.snapshot.now, &format!("Now: {situation}"));
}

pub(crate) fn event(scene: &Scene<'_>, line: usize, out: &mut Printout) {
    let line = &scene.story[line];
    out.timed(line.at, &line.long);
}

pub(crate) fn whole(scene: &Scene<'_>, out: &mut Printout) {
    news(scene, 0, out);
    now(scene, out);
}

/// Prints the rows that have begun or changed after this number of lines of the run. With a filter, prints
/// the events that match.
pub(crate) fn news(scene: &Scene<'_>, lines: u64, out: &mut Printout) {
    let story = scene.story;
    let before = story.chronicle().passed(lines);
    let passed = scene.journey.passed(story.len());
    if before >= passed {
        return;
    }

    if story.filter().is_some() {
        for line in story.shown(story.shown_before(before)..story.shown_before(passed)) {
            event(scene, line, out);
        }
        return;
    }

    let rows = &story.rows().all()[..story.chronicle().begun(passed)];
    let closed = rows.partition_point(|row| !row.is_open_after(before));

    for (place, row) in rows.iter().enumerate().skip(closed) {
        let text_after = |lines| text_of(&row.sentences(lines)[0]);
        let is_new = row.first >= before;
        if !is_new && (row.after(before) == row.after(passed) || text_after(before) == text_after(passed)) {
            continue;
        }

        let text = match why::reason(story, place, passed, &scene.outlook()) {
            Some(reason) if !scene.view.notes.ask() && !text_after(passed).contains(&reason) => {
                format!("{} ({reason})", text_after(passed))
            }
            Some(_) | None => text_after(passed),
        };
        out.timed(row.place(passed).0, &text);
    }
}

/// Prints the open explanation.
pub(super) fn explanation(frame: &Frame<'_>, out: &mut Printout) {
    if let Some(explanation) = frame.explanation {
        return chain(&frame.scene, explanation, out);
    }
    for line in sheet::of_single(frame, u16::MAX) {
        out.item(line.text().trim_start());
    }
}

fn chain(scene: &Scene<'_>, explanation: &Explanation, out: &mut Printout) {
    if let Some(title) = explanation.titles.first() {
        out.say(&format!("Why? {title}"));
    }
    for step in &explanation.steps {
        let text = match step.section.as_str() {
            "" => step.text.clone(),
            section => format!("{} ({section})", step.text),
        };
        out.timed(scene.story[step.line].at, &text);
    }

    let rule = &scene.story[explanation.last_line()].why.rule;
    match &explanation.verdict {
        Some(verdict) => out.say(verdict),
        None if rule.is_empty() => {}
        None => out.say(&format!("About the last step: {rule}")),
    }
}
