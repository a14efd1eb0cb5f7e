//! The notes of a scene or a task: which one is shown, and when the next one appears.

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::awaited_clock_time;
use raft_play_files::__private::player::awaited_condition;
use raft_play_files::lesson::{Guide, Step as Note};

use super::context::ActivityContext;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::view::{Notes, Pace};

/// Shows the next note if the condition of the current one is met. `has_time_passed` is true if the
/// cluster has run since the last call.
pub(super) fn advance_note_if_condition_met<W: Playable>(
    guide: &mut Guide,
    cx: &mut ActivityContext<'_, W>,
    has_time_passed: bool,
) {
    // While time runs, the guide is checked after each event. Another check between two events would
    // make a duration depend on the frame rate. Only a fixed time can be reached without an event.
    if has_time_passed
        && awaited_condition(guide).is_some_and(|condition| awaited_clock_time(condition).is_none())
    {
        return;
    }

    let notes = &mut cx.view.notes;
    let is_condition_met = guide.follow(
        &notes.steps,
        notes.current,
        cx.session.snapshot(),
        cx.session.commands(),
    );
    if !is_condition_met {
        return;
    }
    notes.turn(Step::Forward);

    // Pause, because the next note may ask the user to predict what happens next.
    if cx.view.pace != Pace::Paused || has_time_passed {
        cx.pause();
        let run_key = cx.toast_state.key_or_command_for("run");
        cx.show_notice_with_keys(
            format!("Next note. {run_key} continues"),
            "Read the next note. ▶ continues.",
        );
    }
}

/// Returns the future time that the current note waits for. Returns `None` if the note is hidden,
/// has an answer to reveal, or waits for anything else.
fn find_awaited_time<W: Playable>(cx: &ActivityContext<'_, W>) -> Option<VirtualTime> {
    let notes = &cx.view.notes;
    let note = notes.steps.get(notes.current)?;
    if notes.hidden || note.asks() {
        return None;
    }

    let condition = note.until.as_ref()?;
    awaited_clock_time(condition).filter(|time| *time > cx.session.snapshot().now)
}

/// Lets time run towards `until`, as a slide does. If time is already running, skips to `until`.
fn play_or_skip_to<W: Playable>(guide: &mut Guide, cx: &mut ActivityContext<'_, W>, until: VirtualTime) {
    cx.session.go_on();
    cx.view.violation = None;
    if cx.view.pace == Pace::Paused {
        cx.view.pace = Pace::Running;
        return;
    }

    cx.session.aim_at(None, until.since(cx.session.snapshot().now));
    cx.session.finish_goal(until);
    cx.session.forget_goal();

    cx.view.violation = cx.session.violation();
    cx.pause();
    advance_note_if_condition_met(guide, cx, true);
}

/// Goes to the next or the previous note. If the notes are hidden, only shows them again.
pub(super) fn go_to_adjacent_note<W: Playable>(
    guide: &mut Guide,
    cx: &mut ActivityContext<'_, W>,
    step: Step,
) {
    // A note that waits for a time needs no command, so a presentation clicker can play it.
    if step == Step::Forward
        && let Some(until) = find_awaited_time(cx)
    {
        play_or_skip_to(guide, cx, until);
        return;
    }

    let notes = &mut cx.view.notes;
    if notes.steps.is_empty() {
        cx.show_notice("There are no notes");
        return;
    }
    if notes.hidden {
        notes.hidden = false;
        return;
    }

    let position_before = (notes.current, notes.is_answered);
    notes.turn(step);
    let has_turned = (notes.current, notes.is_answered) != position_before;

    if !has_turned {
        show_end_of_notes_notice(cx, step);
    } else if step == Step::Forward && guide.is_waiting() {
        let back_key = cx.toast_state.key_or_command_for("notes back");
        cx.show_notice_with_keys(
            format!("Skipped. What the next note describes may not have happened. {back_key} returns"),
            "Skipped. What the next note describes may not have happened. ‹ returns",
        );
    }
}

/// Tells the user that there is no further note in the direction of `step`.
fn show_end_of_notes_notice<W: Playable>(cx: &mut ActivityContext<'_, W>, step: Step) {
    match step {
        Step::Back => cx.show_notice("This is the first note."),
        Step::Forward => {
            let open_key = cx.toast_state.key_or_command_for("open");
            cx.show_notice_with_keys(
                format!("This is the last note. {open_key} opens another scene."),
                "This is the last note.",
            );
        }
    }
}

/// Creates notes that show the step at which they were saved, or the first one.
pub(crate) fn notes_from_steps(steps: Vec<Note>) -> Notes {
    let saved_index = steps.iter().position(|step| step.is_current);
    Notes {
        current: saved_index.unwrap_or(0),
        steps,
        ..Notes::default()
    }
}
