//! Advances the cluster's time: ticks, speed, pauses, and stepping to the next line of the Story.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_play_files::language::WaitCommand;
use raft_simulator::playground::NodeView;

use super::{refresh, slides};
use crate::activity::UserActivity;
use crate::app::handlers::travel;
use crate::cluster::clock::Clock;
use crate::cluster::session::{Ticked, TimeRunner, WaitOutcome};
use crate::cluster::speed::{self, Speed};
use crate::cluster::story::TimeDirection;
use crate::state::servers::Servers;
use crate::state::slide::ShownSlide;
use crate::state::view::{Motion, Pace};
use crate::store::autosaver::SAVE_POLL_INTERVAL;
use crate::workspace::Workspace;

/// The message at the end of a recording.
const END_OF_RECORDING: &str = "This is the end of the recording. Home goes to the beginning";
/// Time between two frames while something moves.
pub(crate) const FRAME: Duration = Duration::from_millis(33);
/// Time between two frames if everything moves so slowly that more frames would look the same.
const SLOW_FRAME: Duration = Duration::from_millis(100);
/// Time between two frames if the user has chosen reduced motion.
const REDUCED_MOTION_FRAME: Duration = Duration::from_millis(250);
/// The least virtual time between two frames that makes a visible difference.
const MIN_VISIBLE_STEP: Duration = Duration::from_micros(100);
/// The most wall time that one tick can add. After the computer wakes from sleep, the cluster
/// continues where it was.
const TICK_MAX: Duration = Duration::from_millis(100);

/// Returns the time until the next tick is needed, or `None` if only input can change the screen.
pub(crate) fn time_until_next_tick(cx: &Workspace, activity: &UserActivity) -> Option<Duration> {
    let next_frame = if cx.run.is_live() {
        // A real cluster keeps running while the screen shows its past.
        Some(SLOW_FRAME)
    } else if cx.is_time_running() {
        Some(frame_interval(cx))
    } else {
        None
    };
    let toast_expiry = cx.view.toast.is_some().then_some(cx.toast_state.time_left);
    let next_recovery_step = cx.recovery.is_some().then_some(Duration::ZERO);
    let next_save_poll = cx.background_save.is_some().then_some(SAVE_POLL_INTERVAL);

    let deadlines = [
        next_frame,
        toast_expiry,
        next_recovery_step,
        next_save_poll,
        activity.time_until_file_poll(),
        cx.autosave.saver.time_until_next_check(),
    ];
    deadlines.into_iter().flatten().min()
}

fn current_speed(cx: &Workspace) -> Speed {
    cx.view.speed_now(cx.run.cluster())
}

/// Returns the wall time between two frames while time runs. A low speed needs fewer frames.
fn frame_interval(cx: &Workspace) -> Duration {
    if cx.view.motion == Motion::Reduced {
        return REDUCED_MOTION_FRAME;
    }

    match speed::rate(current_speed(cx), cx.run.cluster()) {
        Some(rate) if cx.view.pace == Pace::Running => {
            rate.wall_for(MIN_VISIBLE_STEP).clamp(FRAME, SLOW_FRAME)
        }
        Some(_) | None => FRAME,
    }
}

/// Counts down the toast's time, and removes the toast when it runs out.
pub(crate) fn advance_toast_timeout(cx: &mut Workspace, elapsed: Duration) {
    cx.toast_state.time_left = cx.toast_state.time_left.saturating_sub(elapsed);
    if cx.toast_state.time_left.is_zero() {
        cx.view.toast = None;
    }
}

/// Runs the cluster for `elapsed` wall time at the current speed, and shows what has happened.
pub(crate) fn run_cluster_for_frame(cx: &mut Workspace, activity: &mut UserActivity, elapsed: Duration) {
    let elapsed = elapsed.min(TICK_MAX);
    let speed = current_speed(cx);
    let current_note = cx.view.notes.steps.get(cx.view.notes.current);
    let note_goal = current_note.and_then(|note| note.until.clone());

    let is_automatic = cx.view.pace == Pace::Running && cx.view.speed == Speed::Auto;
    let step_result = is_automatic.then(|| activity.play_frame(cx, elapsed));

    let ticked = match (step_result.flatten(), cx.view.pace) {
        (Some(ticked), _) => ticked,
        (None, Pace::Running) => advance_session_with_guide(cx, activity, |runner| {
            runner.run_tick_capped_at_note_time(note_goal.as_ref(), |runner| runner.tick(elapsed, speed))
        }),
        (None, Pace::ToNextLine) => {
            advance_session_with_guide(cx, activity, |runner| runner.tick_to_line(elapsed, speed))
        }
        (None, Pace::Paused) => return,
    };

    refresh::refresh_view_and_notes(cx, activity);
    handle_tick_result(cx, activity, ticked);
    travel::announce_new_branch(cx);
    cx.show_session_error();

    if cx.view.pace != Pace::Paused && is_at_end_of_recording(cx) {
        cx.pause();
        cx.show_notice(END_OF_RECORDING);
    }
}

/// Calls `run_session`, which advances the cluster's time, while the notes follow each event.
/// Shows an error if the cluster refuses a scheduled command meanwhile.
pub(crate) fn advance_session_with_guide<T>(
    cx: &mut Workspace,
    activity: &mut UserActivity,
    run_session: impl FnOnce(&mut TimeRunner<'_>) -> T,
) -> T {
    slides::watch_current_note(cx, activity);

    // Lectures and levels have no guide, and expect refusals: while a rule is on, a step of its
    // counterexample can be impossible.
    let Some(guide) = activity.guide_mut() else {
        return run_session(&mut cx.time_runner());
    };

    // Discard any earlier refusal. It comes from a jump in time, perhaps on another branch.
    cx.run.take_refusal();

    let result = run_session(&mut cx.time_runner().with_guide(guide));
    if let Some(refusal) = cx.run.take_refusal() {
        cx.show_error(refusal);
    }
    result
}

/// Runs to the next line of the story, without frames in between.
#[expect(
    clippy::redundant_closure_for_method_calls,
    reason = "the method's path would fix the lifetime of the runner"
)]
pub(crate) fn finish_line_with_guide(cx: &mut Workspace, activity: &mut UserActivity) -> Ticked {
    advance_session_with_guide(cx, activity, |runner| runner.finish_line())
}

/// Reacts to the result of a tick. The activity, such as a lecture, may handle it first.
pub(crate) fn handle_tick_result(cx: &mut Workspace, activity: &mut UserActivity, ticked: Ticked) {
    let is_handled_by_activity = activity.handle_tick_result(cx, ticked);
    if !is_handled_by_activity {
        pause_if_tick_stopped(cx, ticked);
    }

    // The activity follows the cluster in either case.
    activity.advance_if_note_or_goal_is_done(cx, ticked);
}

/// Pauses if the tick has reached something that stops time, and tells the user why.
fn pause_if_tick_stopped(cx: &mut Workspace, ticked: Ticked) {
    match ticked {
        // A step continues past lines that the filter hides.
        Ticked::Line if is_newest_line_visible(cx) => cx.pause(),
        Ticked::RunsOn | Ticked::Line | Ticked::Goal => {}
        Ticked::End => {
            cx.pause();
            announce_end_of_task(cx);
        }
        Ticked::NoLine => {
            cx.pause();
            announce_idle_cluster(cx);
        }
        Ticked::Violation => {
            let has_resumed = cx.run.resume_after_secondary_violation();
            let keeps_running = has_resumed && cx.view.pace == Pace::Running;
            if !keeps_running {
                cx.pause();
            }
            cx.view.violation = cx.run.violation();
        }
    }
}

/// Tells the user that a step has found no next line within its time limit.
fn announce_idle_cluster(cx: &mut Workspace) {
    if is_at_end_of_recording(cx) {
        return cx.show_notice(END_OF_RECORDING);
    }

    match cx.view.servers {
        Servers::Recorded => cx.show_notice("Nothing happened for 2 s"),
        Servers::Simulated | Servers::Live => {
            let propose_key = cx.toast_state.key_or_command_for("propose");
            cx.show_notice_with_keys(
                format!("Only heartbeats for 2 s. {propose_key} sends a value"),
                "Only heartbeats for 2 s. Write a value",
            );
        }
    }
}

/// Returns true if the filter shows the newest line of the story, or another line of the same time.
fn is_newest_line_visible(cx: &Workspace) -> bool {
    let story = cx.run.story();
    let Some(last_visible_line) = story.shown_next(story.len(), TimeDirection::Back) else {
        return false;
    };
    story
        .last()
        .is_some_and(|newest| newest.at == story[last_visible_line].at)
}

pub(crate) fn announce_end_of_task(cx: &mut Workspace) {
    let back_key = cx.toast_state.key_or_command_for("previous-row");
    let colon = cx.toast_state.command_prefix();
    cx.show_notice(format!(
        "The time of this task is over. {back_key} goes back, and {colon}grade checks your goals"
    ));
}

fn announce_manual_mode(cx: &mut Workspace) {
    let list_key = cx.toast_state.key_or_command_for("messages");
    let toggle_key = cx.toast_state.key_or_command_for("manual");
    cx.show_notice(format!(
        "Manual mode: time stands still. {list_key} lists the next events, {toggle_key} ends it"
    ));
}

/// Executes a line such as `wait 100ms` or `until a new leader` without animation, then pauses.
/// `last_leader` is the latest leader, which may be down by now.
pub(crate) fn run_wait_command(
    cx: &mut Workspace,
    activity: &mut UserActivity,
    wait: &WaitCommand,
    last_leader: Option<NodeId>,
) {
    if cx.run.is_manual() {
        return announce_manual_mode(cx);
    }

    activity.stop_playback();
    let position_before = cx.run.position_and_branch_end();

    let outcome = wait_and_autosave(cx, activity, wait, last_leader);
    cx.pause();
    cx.view.violation = cx.run.violation();

    let waits_for_condition = matches!(wait, WaitCommand::Until(_));
    let has_moved = cx.run.position_and_branch_end() != position_before;
    match outcome {
        WaitOutcome::Met if cx.is_task_over() => announce_end_of_task(cx),
        WaitOutcome::Met if waits_for_condition && !has_moved => cx.show_notice("This is true already"),
        WaitOutcome::Met | WaitOutcome::Violation => travel::announce_new_branch(cx),
        WaitOutcome::Stopped => {
            let now = cx.run.cluster().now;
            cx.show_error(format!(
                "This takes too long, and has stopped at {now} s. Give the command again to go on"
            ));
        }
        WaitOutcome::Unmet(error) => cx.show_error(error.to_string()),
        WaitOutcome::UnmetInTask { end, instead } => cx.show_error(format!(
            "This does not happen before the task ends at {end} s. Instead, {instead}"
        )),
    }
}

/// Lets time run as `wait` says. No ticks happen meanwhile, so this also starts the automatic saves
/// that become due.
pub(crate) fn wait_and_autosave(
    cx: &mut Workspace,
    activity: &mut UserActivity,
    wait: &WaitCommand,
    last_leader: Option<NodeId>,
) -> WaitOutcome {
    let clock = cx.autosave.saver.clock.unwrap_or(Clock::STOPPED);
    let mut running_wait = cx.time_runner().begin_wait(wait, last_leader);
    loop {
        let started_at = clock.now();
        let outcome = advance_session_with_guide(cx, activity, |runner| {
            runner.continue_wait(&mut running_wait, || {
                clock.since(started_at) >= SAVE_POLL_INTERVAL
            })
        });
        cx.autosave_if_due(clock.since(started_at));

        if let Some(outcome) = outcome {
            return outcome;
        }
    }
}

/// Pauses or resumes time.
pub(crate) fn toggle_pause(cx: &mut Workspace, activity: &UserActivity) {
    if cx.view.pace != Pace::Paused {
        return cx.pause();
    }

    // The cluster behind a text-only slide belongs to an earlier slide, so it must not run.
    let slide = activity.shown_slide(&cx.view);
    if slide.is_some_and(ShownSlide::is_only_text) {
        let next_key = cx.toast_state.key_or_command_for("notes on");
        return cx.show_notice_with_keys(
            format!("This slide has only text. {next_key} goes on"),
            "This slide has only text. “Next” goes on",
        );
    }
    resume_time(cx, Pace::Running);
}

/// Resumes time, or tells the user why it can't run. Also resumes after a violation, so that
/// the user can see the consequences.
pub(crate) fn resume_time(cx: &mut Workspace, pace: Pace) {
    cx.run.go_on();
    cx.view.violation = None;

    if cx.can_time_continue() {
        cx.view.pace = pace;
    } else if cx.run.is_manual() {
        announce_manual_mode(cx);
    } else if cx.is_task_over() {
        announce_end_of_task(cx);
    } else if is_at_end_of_recording(cx) {
        cx.show_notice(END_OF_RECORDING);
    } else {
        let restart_key = cx.toast_state.key_or_command_for("restart");
        cx.show_notice_with_keys(
            format!("Nothing can happen: every server is down or frozen. {restart_key} restarts one"),
            "Nothing can happen: every server is down or frozen. Restart one.",
        );
    }
}

/// Returns true if no event is left although a server is up. That happens only in a recording,
/// because a simulated server always has a timer.
fn is_at_end_of_recording(cx: &Workspace) -> bool {
    let can_continue = cx.can_time_continue() || cx.run.is_manual();
    if can_continue || cx.run.violation().is_some() {
        return false;
    }
    cx.run.cluster().nodes.iter().any(NodeView::is_up)
}

/// Jumps to the next line of the Story if it has happened already. Otherwise lets time run
/// until there is one.
pub(crate) fn go_to_next_line(cx: &mut Workspace, activity: &mut UserActivity) {
    // If the previous step is still running, finish it at once.
    if cx.view.pace == Pace::ToNextLine && cx.run.is_searching() {
        let ticked = finish_line_with_guide(cx, activity);
        handle_tick_result(cx, activity, ticked);
    }

    match travel::find_next_visible_story_line(cx) {
        Some(line) => {
            let has_arrived = cx.run.go_to_line(line);
            travel::pause_and_report_jump(cx, has_arrived);
        }
        None => resume_time(cx, Pace::ToNextLine),
    }
}

/// Sets the next slower or faster speed. At the end of the scale, tells the user.
pub(crate) fn change_speed(cx: &mut Workspace, direction: TimeDirection) {
    let cluster = cx.run.cluster();
    let (speed, limit) = match direction {
        TimeDirection::Back => (speed::slower(current_speed(cx), cluster), "slowest"),
        TimeDirection::Forward => (speed::faster(current_speed(cx), cluster), "fastest"),
    };

    if speed == cx.view.speed {
        cx.show_notice(format!("This is the {limit} speed."));
    }
    cx.view.speed = speed;
}
