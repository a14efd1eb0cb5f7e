//! The notes of a scene or a task: which one is shown, and when the next one appears.

mod plan;
mod playback;
mod step;

use raft_play_files::language::awaited_clock_time;
use raft_play_files::lesson::Guide;

pub(crate) use self::playback::NotePlayback;
pub(super) use self::playback::can_go_forward;
use crate::cluster::story::TimeDirection;
use crate::state::view::Pace;
use crate::workspace::Workspace;

/// Lets the guide watch the current note's condition. Must be called before the cluster can change.
pub(super) fn watch_current_note(guide: &mut Guide, cx: &Workspace) {
    let notes = &cx.view.notes;
    guide.look(cx.run.cluster());
    guide.watch_step(&notes.steps, notes.current, cx.run.commands().len());
}

/// Shows the next note if the condition of the current one is met, and returns true in that case.
/// `has_time_passed` is true if the cluster has run since the last call.
pub(super) fn advance_note_if_condition_met(
    guide: &mut Guide,
    cx: &mut Workspace,
    has_time_passed: bool,
) -> bool {
    // While time runs, the guide is checked after each event. Another check between two events would
    // make a duration depend on the frame rate. Only a fixed time can be reached without an event.
    if has_time_passed
        && guide
            .awaited_condition()
            .is_some_and(|condition| awaited_clock_time(condition).is_none())
    {
        return false;
    }

    let notes = &mut cx.view.notes;
    let is_condition_met = guide.follow(&notes.steps, notes.current, cx.run.cluster(), cx.run.commands());
    if !is_condition_met || notes.is_answered {
        return false;
    }
    playback::turn_past_step(notes);

    // Pause, because the next note may ask the user to predict what happens next.
    if cx.view.pace != Pace::Paused || has_time_passed {
        cx.pause();
        announce_next_note(cx);
    }
    true
}

/// Says why time has stopped, and how to go on.
fn announce_next_note(cx: &mut Workspace) {
    // Letting time run could change what the note describes, or give its answer away. But in a task,
    // the notes play nothing.
    let notes = &cx.view.notes;
    if notes.show_result() {
        let next_key = cx.toast_state.key_or_command_for("notes on");
        cx.show_notice_with_keys(format!("This is the result. {next_key} continues"), "");
    } else if cx.view.assignment.is_some() {
        let run_key = cx.toast_state.key_or_command_for("run");
        cx.show_notice_with_keys(
            format!("Next note. {run_key} continues"),
            "Read the next note. ▶ continues.",
        );
    } else if can_go_forward(&cx.view.notes) {
        let next_key = cx.toast_state.key_or_command_for("notes on");
        cx.show_notice_with_keys(format!("Next note. {next_key} continues"), "Read the next note.");
    } else {
        cx.show_notice_with_keys("This is the last note.", "Read the last note.");
    }
}

/// Turns to the next or the previous note, and leaves the cluster as it is. If the notes are hidden,
/// only shows them again.
pub(super) fn turn_note(guide: &Guide, cx: &mut Workspace, direction: TimeDirection) {
    let notes = &mut cx.view.notes;
    if notes.steps.is_empty() {
        cx.show_notice("There are no notes");
        return;
    }
    if notes.hidden {
        notes.hidden = false;
        return;
    }

    let (previous_index, was_answered) = (notes.current, notes.is_answered);
    notes.turn(direction);
    let has_turned = (notes.current, notes.is_answered) != (previous_index, was_answered);

    if !has_turned {
        show_end_of_notes_notice(cx, direction);
    } else if direction == TimeDirection::Forward && guide.is_waiting() && !was_answered {
        let back_key = cx.toast_state.key_or_command_for("notes back");
        cx.show_notice_with_keys(
            format!("Skipped. What the next note describes may not have happened. {back_key} returns"),
            "Skipped. What the next note describes may not have happened. ‹ returns",
        );
    }
}

/// Tells the user that there is no further note in the direction of `direction`.
fn show_end_of_notes_notice(cx: &mut Workspace, direction: TimeDirection) {
    match direction {
        TimeDirection::Back => cx.show_notice("This is the first note."),
        TimeDirection::Forward => {
            let open_key = cx.toast_state.key_or_command_for("open");
            cx.show_notice_with_keys(
                format!("This is the last note. {open_key} opens another scene."),
                "This is the last note.",
            );
        }
    }
}
