//! Recovers the past of an opened save in small steps, while the screen already shows its state.
//! Replays the run of a script or a share code before the user can act.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::lesson::SceneNote;
use raft_play_files::save::past::Pose;
use raft_play_files::save::script::Script;
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Fingerprint, Past, Save, shipped};

use super::refresh;
use crate::activity::UserActivity;
use crate::app::handlers::travel;
use crate::cluster::progress::WORK_TIMEOUT;
use crate::cluster::session::{Recording, SessionHistoryRecovery};
use crate::state::view::{Pace, Toast};
use crate::store::files::Repeat;
use crate::workspace::Workspace;

/// Wall time for the recovery between two frames.
const TIME_LIMIT_PER_FRAME: Duration = Duration::from_millis(80);
/// Wall time for which an action waits for the recovery.
const TIME_LIMIT_PER_ACTION: Duration = Duration::from_secs(1);

/// True if `past` begins with the scene that has these notes. Otherwise they were written for the saved
/// state, as when a teacher adds notes to a save.
fn starts_at_first_note(past: &Past, notes: &[SceneNote]) -> bool {
    let has_same_notes = |save: &Save| {
        let texts = save.notes.iter().map(|note| &note.text);
        texts.eq(notes.iter().map(|note| &note.text))
    };

    match &past.start {
        Some(Begun::Save(save)) => has_same_notes(save),
        Some(Begun::Shipped(name)) => {
            shipped(name).is_some_and(|save| save.as_ref().is_ok_and(has_same_notes))
        }
        Some(Begun::Fresh { .. }) | None => false,
    }
}

/// Starts to recover the past of the cluster, if its save has one.
pub(crate) fn begin_recovering_past(cx: &mut Workspace, activity: &mut UserActivity, pose: Pose) {
    cx.recovery = None;
    let Some(past) = cx.run.world_mut().replace_past(None) else {
        return;
    };

    // Return to the note that was shown when the run was saved.
    if past.note < cx.view.notes.steps.len() {
        cx.view.notes.current = past.note;
        cx.view.notes.is_answered = past.is_answered;
    }

    if let UserActivity::Free(free_play) = activity
        && !starts_at_first_note(&past, &cx.view.notes.steps)
    {
        free_play.playback.start_within_run();
    }

    match cx.files.create_cluster_at_start_of_past(&past) {
        Ok(mut initial_world) => {
            initial_world.set_labels(cx.run.story().labels().cloned());
            cx.recovery = Some(Box::new(SessionHistoryRecovery::new(
                initial_world.into(),
                past,
                pose,
            )));
        }
        Err(error) => apply_recovery_result(cx, activity, Err(error.to_string())),
    }
}

/// Advances any running recovery for the time that is available between two frames.
pub(crate) fn advance_recovery_for_frame(cx: &mut Workspace, activity: &mut UserActivity) {
    advance_recovery(cx, activity, TIME_LIMIT_PER_FRAME);
}

/// Blocks until the whole past is recovered. If the user cancels or time runs out, continues
/// without the past.
pub(crate) fn block_until_past_recovered(cx: &mut Workspace, activity: &mut UserActivity) {
    let mut work = cx.run.start_progress_tracker("recovering the past");
    while cx.recovery.is_some() {
        let is_cancelled = !work.goes_on(VirtualTime::default());
        if is_cancelled && work.has_timed_out() {
            let reason = format!(
                "repeating it took longer than the limit of {} s. Without --repl and --do, there is no limit",
                WORK_TIMEOUT.as_secs()
            );
            return cancel_recovery(cx, activity, reason);
        }
        if is_cancelled {
            return skip_recovery(cx, activity);
        }

        advance_recovery_for_frame(cx, activity);
        clear_recovery_progress_toast(cx);
    }
}

/// Stops the running recovery because the user has asked for that.
pub(crate) fn skip_recovery(cx: &mut Workspace, activity: &mut UserActivity) {
    cancel_recovery(cx, activity, "you skipped it".to_owned());
}

/// Stops the running recovery, and continues with the stored state alone.
fn cancel_recovery(cx: &mut Workspace, activity: &mut UserActivity, reason: String) {
    cx.recovery = None;
    apply_recovery_result(cx, activity, Err(reason));
}

/// Removes the toast with the progress of the recovery, as the next frame would.
pub(crate) fn clear_recovery_progress_toast(cx: &mut Workspace) {
    // The progress toast is created with no time left.
    if cx.toast_state.time_left.is_zero() {
        cx.view.toast = None;
    }
}

/// Advances any running recovery for as long as an action may wait. Returns true if no recovery
/// is running afterwards.
pub(crate) fn try_finish_recovery(cx: &mut Workspace, activity: &mut UserActivity) -> bool {
    advance_recovery(cx, activity, TIME_LIMIT_PER_ACTION);
    cx.recovery.is_none()
}

/// Advances any running recovery until it ends, or until `time_limit` of wall time has passed.
fn advance_recovery(cx: &mut Workspace, activity: &mut UserActivity, time_limit: Duration) {
    let Some(mut recovery) = cx.recovery.take() else {
        return;
    };

    let is_complete = match recovery.continue_replay(cx.run.start_wall_time_limit(time_limit)) {
        Ok(is_complete) => is_complete,
        Err(reason) => return apply_recovery_result(cx, activity, Err(reason)),
    };

    if is_complete {
        let recovery_result = recovery.replace_stored_session(&mut cx.run);
        apply_recovery_result(cx, activity, recovery_result);
    } else {
        show_recovery_progress(cx, &recovery);
        cx.recovery = Some(recovery);
    }
}

/// Shows the progress in a toast that lasts until the next frame. The toast is set directly, so
/// that it is not written to the journal.
fn show_recovery_progress(cx: &mut Workspace, recovery: &SessionHistoryRecovery) {
    let (now, end) = recovery.progress();
    cx.view.toast = Some(Toast {
        text: format!("Recovering the past: {now} of {end} s. Esc continues without it"),
        for_buttons: None,
        is_error: false,
    });
    cx.toast_state.time_left = Duration::ZERO;
}

/// Adopts the recovered past. After a failure, pauses at the stored state and says why.
fn apply_recovery_result(
    cx: &mut Workspace,
    activity: &mut UserActivity,
    recovery_result: Result<Past, String>,
) {
    // Check for a task first, because a task is dropped together with its past.
    let had_task = cx.files.task_end_time().is_some();
    let has_failed = recovery_result.is_err();

    cx.files.adopt_past(recovery_result.as_ref().ok());
    if has_failed {
        detach_from_save_and_task(cx, activity);
    }

    // Refresh everything that depends on the task or on the past.
    cx.view.permitted = cx.files.permitted_command_kinds();
    cx.view.violation = cx.run.violation();
    refresh::refresh_view_and_notes(cx, activity);
    if has_failed {
        cx.view.pace = Pace::Paused;
    }

    // The recovery itself must not count as a change that needs an automatic save.
    if cx.run.user_action_count() == 0 {
        let saved_version = cx.autosave.saver.continued_version;
        cx.reset_autosave(saved_version);
    }

    if let Err(reason) = recovery_result {
        let task_suffix = if had_task { " or task" } else { "" };
        cx.show_lasting_error(format!(
            "This is the stored state without its past{task_suffix}, because {reason}"
        ));
    }
}

/// Turns a run whose past could not be recovered into free play that belongs to no save.
fn detach_from_save_and_task(cx: &mut Workspace, activity: &mut UserActivity) {
    // The save still has the past that this run lacks, so the run must not replace the save.
    cx.autosave.saver.continued_version = None;
    if let Some(named_save) = &mut cx.autosave.user_named_save {
        named_save.stamp = None;
    }

    if matches!(activity, UserActivity::Task(_)) {
        *activity = UserActivity::default();
        cx.view.assignment = None;
    }
}

/// Schedules a script for [`catch_up`], which warns if the run differs from the recorded one.
pub(crate) fn repeat_script(cx: &mut Workspace, script: Script) {
    let last_command_time = script.commands.last().map(|command| command.at);
    let Some(until) = script.until.or(last_command_time) else {
        // A share code that contains only a state has nothing to replay.
        return;
    };

    let run = Repeat {
        commands: script.commands.clone(),
        until,
        events: script.after.unwrap_or(u32::MAX),
        back_to: None,
    };
    repeat_later(cx, run);
    cx.pending_run_replay.script = Some(Box::new(script));
}

/// Warns if the replay of a script has not reached the recorded state. If the script has no
/// such state, warns if another version of the simulator recorded it.
fn warn_if_replay_differs(cx: &mut Workspace, script: &Script) {
    match script.expected() {
        Some(expected_state) if expected_state != Fingerprint::of(cx.run.cluster()) => {
            cx.show_lasting_error(
                "This is not the recorded run: here its commands lead to another state".to_owned(),
            );
        }
        None if script.is_of_other_simulator() => {
            cx.show_lasting_error(
                "Another version recorded these commands, so this run can differ from that one".to_owned(),
            );
        }
        Some(_) | None => {}
    }
}

/// Replays a recorded run up to its last moment or its first error, and pauses there.
pub(crate) fn replay(cx: &mut Workspace, recording: Recording<'_>) -> Result<(), String> {
    let Recording {
        commands,
        until,
        events,
    } = recording;
    let replay_result = cx.run.replay(commands, until, events);

    cx.run.story_mut().is_at_note = false;
    cx.view.pace = Pace::Paused;
    cx.view.violation = cx.run.violation();
    replay_result
}

/// Schedules a recorded run for [`catch_up`], after the commands that are scheduled already.
pub(crate) fn repeat_later(cx: &mut Workspace, run: Repeat) {
    let scheduled_run = cx.pending_run_replay.run.take().unwrap_or_default();
    let mut commands = scheduled_run.commands;
    commands.extend(run.commands);
    cx.pending_run_replay.run = Some(Repeat { commands, ..run });
}

/// Continues to recover the past, and replays the scheduled run. Shows any error.
pub(crate) fn catch_up(cx: &mut Workspace, activity: &mut UserActivity) {
    let had_pending_work = cx.recovery.is_some() || cx.pending_run_replay.run.is_some();
    advance_recovery_and_replay(cx, activity);

    // A paused screen gets no tick, so the goals of a task would wait for the next key.
    if had_pending_work {
        refresh::update_activity_and_autosave(cx, activity, Some(Duration::ZERO));
    }
}

/// Advances the recovery by one frame. If a run is scheduled, finishes the recovery and then
/// replays the run.
fn advance_recovery_and_replay(cx: &mut Workspace, activity: &mut UserActivity) {
    advance_recovery_for_frame(cx, activity);

    // The recovered past replaces the session, so it must be complete before commands follow.
    while cx.recovery.is_some() && cx.pending_run_replay.run.is_some() {
        advance_recovery_for_frame(cx, activity);
    }

    let script = cx.pending_run_replay.script.take();
    let Some(run) = cx.pending_run_replay.run.take() else {
        return;
    };

    let recording = Recording {
        commands: &run.commands,
        until: run.until,
        events: run.events,
    };
    let replay_result = replay(cx, recording);
    if let Err(message) = replay_result {
        cx.show_error(message);
    } else if let Some(time) = run.back_to {
        travel::go_to_time(cx, time);
    } else if let Some(script) = script {
        warn_if_replay_differs(cx, &script);
    }
    refresh::refresh_view_and_notes(cx, activity);
}
