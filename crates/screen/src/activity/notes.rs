//! The notes of a scene or a task: which one is shown, and when the next one appears.

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::time_of;
use raft_play_files::__private::player::watches;
use raft_play_files::lesson::{Guide, Step as Note};

use super::context::ActivityContext;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::view::{Notes, Pace};

/// Shows the next note if the condition of the current one is met. `has_run` is true if time has passed
/// since the last call.
pub(super) fn follow<W: Playable>(guide: &mut Guide, cx: &mut ActivityContext<'_, W>, has_run: bool) {
    // The guide has seen each event. A check between two of them would make a duration depend on the frames.
    if has_run && watches(guide).is_some_and(|until| time_of(until).is_none()) {
        return;
    }

    let (cluster, commands) = (cx.session.snapshot(), cx.session.commands());
    let notes = &mut cx.view.notes;
    if guide.follow(&notes.steps, notes.current, cluster, commands) {
        notes.turn(Step::Forward);
        // Pause, because the next note may ask the user to predict what happens next.
        if cx.view.pace != Pace::Paused || has_run {
            cx.pause();
            cx.tell_keys(
                format!("Next note. {} continues", cx.toast_state.way_to("run")),
                "Read the next note. ▶ continues.",
            );
        }
    }
}

/// Returns the time for which the current note waits, if that is still to come.
fn awaited_time<W: Playable>(cx: &ActivityContext<'_, W>) -> Option<VirtualTime> {
    let notes = &cx.view.notes;
    let step = notes
        .steps
        .get(notes.current)
        .filter(|step| !notes.hidden && !step.asks())?;
    time_of(step.until.as_ref()?).filter(|at| *at > cx.session.snapshot().now)
}

/// Plays up to a time, as a slide does. If time runs already, goes there at once.
fn play<W: Playable>(guide: &mut Guide, cx: &mut ActivityContext<'_, W>, until: VirtualTime) {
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
    follow(guide, cx, true);
}

pub(super) fn turn<W: Playable>(guide: &mut Guide, cx: &mut ActivityContext<'_, W>, step: Step) {
    // Such a note needs nothing from the user, so a clicker is enough.
    if let (Step::Forward, Some(until)) = (step, awaited_time(cx)) {
        return play(guide, cx, until);
    }

    let notes = &mut cx.view.notes;
    if notes.steps.is_empty() {
        cx.tell("There are no notes");
    } else if notes.hidden {
        notes.hidden = false;
    } else {
        let before = (notes.current, notes.is_answered);
        notes.turn(step);
        let is_turned = before != (notes.current, notes.is_answered);
        if is_turned && step == Step::Forward && guide.is_waiting() {
            cx.tell_keys(
                format!(
                    "Skipped. What the next note describes may not have happened. {} returns",
                    cx.toast_state.way_to("notes back")
                ),
                "Skipped. What the next note describes may not have happened. ‹ returns",
            );
        } else if !is_turned {
            match step {
                Step::Back => cx.tell("This is the first note."),
                Step::Forward => cx.tell_keys(
                    format!(
                        "This is the last note. {} opens another scene.",
                        cx.toast_state.way_to("open")
                    ),
                    "This is the last note.",
                ),
            }
        }
    }
}

/// Creates notes that show the step at which they were saved, or the first one.
pub(crate) fn with_steps(steps: Vec<Note>) -> Notes {
    let current = steps.iter().position(|step| step.is_current);
    Notes {
        current: current.unwrap_or(0),
        steps,
        ..Notes::default()
    }
}
