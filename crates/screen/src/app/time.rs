//! Advances the cluster's time: ticks, speed, pauses, and stepping to the next line of the Story.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_play_files::__private::language::WaitCommand;
use raft_simulator::playground::NodeView;

use super::App;
use crate::app::activity_handlers::refresh;
use crate::app::activity_handlers::slides;
use crate::app::handlers::travel;
use crate::cluster::clock::Clock;
use crate::cluster::session::{Playable, Session, Ticked, WaitOutcome};
use crate::cluster::speed;
use crate::cluster::speed::Speed;
use crate::cluster::story::Step;
use crate::state::servers::Servers;
use crate::state::slide::ShownSlide;
use crate::state::view::{Motion, Pace};
use crate::store::autosaver::SAVE_POLL_INTERVAL;

/// The message at the end of a recording.
const END_OF_RECORDING: &str = "This is the end of the recording. Home goes to the beginning";
/// Time between two frames while something moves.
pub(super) const FRAME: Duration = Duration::from_millis(33);
/// Time between two frames if everything moves so slowly that more frames would look the same.
const SLOW_FRAME: Duration = Duration::from_millis(100);
/// Time between two frames if the user has chosen reduced motion.
const REDUCED_MOTION_FRAME: Duration = Duration::from_millis(250);
/// The least virtual time between two frames that makes a visible difference.
const MIN_VISIBLE_STEP: Duration = Duration::from_micros(100);
/// The most wall time that one tick can add. After the computer wakes from sleep, the cluster
/// continues where it was.
const TICK_MAX: Duration = Duration::from_millis(100);

impl<W: Playable> App<W> {
    /// Returns true if time runs. Most overlays pause it.
    pub fn runs(&self) -> bool {
        self.workspace.is_time_running()
    }

    /// Returns how long a host may wait for input before it must call [`tick`](Self::tick) and draw
    /// again. `None` means forever.
    pub fn rests_for(&self) -> Option<Duration> {
        let next_frame = if self.workspace.session.is_live() {
            // A real cluster keeps running while the screen shows its past.
            Some(SLOW_FRAME)
        } else if self.runs() {
            Some(self.frame_interval())
        } else {
            None
        };
        let toast_expiry = self
            .workspace
            .view
            .toast
            .is_some()
            .then_some(self.workspace.toast_state.time_left);
        let next_recovery_step = self.workspace.recovery.is_some().then_some(Duration::ZERO);
        let next_save_poll = self
            .workspace
            .background_save
            .is_some()
            .then_some(SAVE_POLL_INTERVAL);

        let deadlines = [
            next_frame,
            toast_expiry,
            next_recovery_step,
            next_save_poll,
            self.activity.time_until_file_poll(),
            self.workspace.autosave.saver.time_until_next_check(),
        ];
        deadlines.into_iter().flatten().min()
    }

    pub(super) fn current_speed(&self) -> Speed {
        self.workspace.view.speed_now(self.workspace.session.snapshot())
    }

    /// Returns the wall time between two frames while time runs. A low speed needs fewer frames.
    fn frame_interval(&self) -> Duration {
        if self.workspace.view.motion == Motion::Reduced {
            return REDUCED_MOTION_FRAME;
        }

        match speed::rate(self.current_speed(), self.workspace.session.snapshot()) {
            Some(rate) if self.workspace.view.pace == Pace::Running => {
                rate.wall_for(MIN_VISIBLE_STEP).clamp(FRAME, SLOW_FRAME)
            }
            Some(_) | None => FRAME,
        }
    }

    /// Limits the wall time of a [`tick`](Self::tick), so that the next frame is not late. Without
    /// a limit, a tick simulates all of its time.
    pub fn limit_work(&mut self, limit: Duration, clock: Clock) {
        self.workspace.session.limit_work(limit, clock);
    }

    /// Advances the application by `elapsed` wall time, and the cluster with it unless it is
    /// paused.
    pub fn tick(&mut self, elapsed: Duration) {
        self.pending_keys.advance_digit_timeout(elapsed);
        self.advance_toast_timeout(elapsed);

        // These continue while time is paused.
        self.advance_recovery_for_frame();
        self.workspace.session.receive();
        self.workspace.show_session_error();

        if self.runs() {
            self.run_cluster_for_frame(elapsed.min(TICK_MAX));
        }
        refresh::update_activity_and_autosave(&mut self.workspace, &mut self.activity, Some(elapsed));
    }

    /// Counts down the toast's time, and removes the toast when it runs out.
    fn advance_toast_timeout(&mut self, elapsed: Duration) {
        self.workspace.toast_state.time_left = self.workspace.toast_state.time_left.saturating_sub(elapsed);
        if self.workspace.toast_state.time_left.is_zero() {
            self.workspace.view.toast = None;
        }
    }

    /// Runs the cluster for `elapsed` wall time at the current speed, and shows what has happened.
    fn run_cluster_for_frame(&mut self, elapsed: Duration) {
        let speed = self.current_speed();
        let current_note = self
            .workspace
            .view
            .notes
            .steps
            .get(self.workspace.view.notes.current);
        let note_goal = current_note.and_then(|note| note.until.clone());

        let cx = &mut self.workspace;
        let activity = &mut self.activity;
        let is_automatic = cx.view.pace == Pace::Running && cx.view.speed == Speed::Auto;
        let step_result = is_automatic.then(|| activity.play_frame(cx, elapsed));

        let ticked = match (step_result.flatten(), self.workspace.view.pace) {
            (Some(ticked), _) => ticked,
            (None, Pace::Running) => self.advance_session_with_guide(|session| {
                session
                    .run_tick_capped_at_note_time(note_goal.as_ref(), |session| session.tick(elapsed, speed))
            }),
            (None, Pace::ToNextLine) => {
                self.advance_session_with_guide(|session| session.tick_to_line(elapsed, speed))
            }
            (None, Pace::Paused) => return,
        };

        refresh::refresh_view_and_notes(&mut self.workspace, &mut self.activity);
        self.handle_tick_result(ticked);
        travel::announce_new_branch(&mut self.workspace);
        self.workspace.show_session_error();

        if self.workspace.view.pace != Pace::Paused && self.is_at_end_of_recording() {
            self.workspace.pause();
            self.workspace.show_notice(END_OF_RECORDING);
        }
        self.refresh_disk_records();
    }

    /// Calls `run_session`, which advances the cluster's time, while the notes follow each event.
    /// Shows an error if the cluster refuses a scheduled command meanwhile.
    pub(super) fn advance_session_with_guide<T>(
        &mut self,
        run_session: impl FnOnce(&mut Session<W>) -> T,
    ) -> T {
        slides::watch_current_note(&mut self.workspace, &mut self.activity);

        // Lectures and levels have no guide, and expect refusals: while a rule is on, a step of its
        // counterexample can be impossible.
        let Some(guide) = self.activity.guide_mut() else {
            return run_session(&mut self.workspace.session);
        };

        // Discard any earlier refusal. It comes from a jump in time, perhaps on another branch.
        self.workspace.session.take_refusal();

        let result = self.workspace.session.run_with_guide(guide, run_session);
        if let Some(refusal) = self.workspace.session.take_refusal() {
            self.workspace.show_error(refusal);
        }
        result
    }

    /// Reacts to the result of a tick. The activity, such as a lecture, may handle it first.
    pub(super) fn handle_tick_result(&mut self, ticked: Ticked) {
        let cx = &mut self.workspace;
        let activity = &mut self.activity;
        let is_handled_by_activity = activity.handle_tick_result(cx, ticked);
        if !is_handled_by_activity {
            self.pause_if_tick_stopped(ticked);
        }

        // The activity follows the cluster in either case.
        let cx = &mut self.workspace;
        let activity = &mut self.activity;
        activity.advance_if_note_or_goal_is_done(cx, ticked);
    }

    /// Pauses if the tick has reached something that stops time, and tells the user why.
    fn pause_if_tick_stopped(&mut self, ticked: Ticked) {
        match ticked {
            // A step continues past lines that the filter hides.
            Ticked::Line if self.is_newest_line_visible() => self.workspace.pause(),
            Ticked::RunsOn | Ticked::Line | Ticked::Goal => {}
            Ticked::End => {
                self.workspace.pause();
                self.announce_end_of_task();
            }
            Ticked::NoLine => {
                self.workspace.pause();
                self.announce_idle_cluster();
            }
            Ticked::Violation => {
                let has_resumed = self.workspace.session.resume_after_secondary_violation();
                let keeps_running = has_resumed && self.workspace.view.pace == Pace::Running;
                if !keeps_running {
                    self.workspace.pause();
                }
                self.workspace.view.violation = self.workspace.session.violation();
            }
        }
    }

    /// Tells the user that a step has found no next line within its time limit.
    fn announce_idle_cluster(&mut self) {
        if self.is_at_end_of_recording() {
            return self.workspace.show_notice(END_OF_RECORDING);
        }

        match self.workspace.view.servers {
            Servers::Recorded => self.workspace.show_notice("Nothing happened for 2 s"),
            Servers::Simulated | Servers::Live => {
                let propose_key = self.workspace.toast_state.key_or_command_for("propose");
                self.workspace.show_notice_with_keys(
                    format!("Only heartbeats for 2 s. {propose_key} sends a value"),
                    "Only heartbeats for 2 s. Write a value",
                );
            }
        }
    }

    /// Returns true if the filter shows the newest line of the story, or another line of the same
    /// time.
    fn is_newest_line_visible(&self) -> bool {
        let story = self.workspace.session.story();
        let Some(last_visible_line) = story.shown_next(story.len(), Step::Back) else {
            return false;
        };
        story
            .last()
            .is_some_and(|newest| newest.at == story[last_visible_line].at)
    }

    pub(super) fn announce_end_of_task(&mut self) {
        let back_key = self.workspace.toast_state.key_or_command_for("previous-row");
        let colon = self.workspace.toast_state.command_prefix();
        self.workspace.show_notice(format!(
            "The time of this task is over. {back_key} goes back, and {colon}grade checks your goals"
        ));
    }

    fn announce_manual_mode(&mut self) {
        let list_key = self.workspace.toast_state.key_or_command_for("messages");
        let toggle_key = self.workspace.toast_state.key_or_command_for("manual");
        self.workspace.show_notice(format!(
            "Manual mode: time stands still. {list_key} lists the next events, {toggle_key} ends it"
        ));
    }

    /// Executes a line such as `wait 100ms` or `until a new leader` without animation, then pauses.
    /// `last_leader` is the latest leader, which may be down by now.
    pub(super) fn run_wait_command(&mut self, wait: &WaitCommand, last_leader: Option<NodeId>) {
        if self.workspace.session.is_manual() {
            return self.announce_manual_mode();
        }

        self.activity.stop_playback();
        let position_before = self.workspace.session.position_and_branch_end();

        let outcome = self.advance_session_with_guide(|session| session.run_wait_command(wait, last_leader));
        self.workspace.pause();
        self.workspace.view.violation = self.workspace.session.violation();

        let waits_for_condition = matches!(wait, WaitCommand::Until(_));
        let has_moved = self.workspace.session.position_and_branch_end() != position_before;
        match outcome {
            WaitOutcome::Met if self.workspace.session.is_over() => self.announce_end_of_task(),
            WaitOutcome::Met if waits_for_condition && !has_moved => {
                self.workspace.show_notice("This is true already")
            }
            WaitOutcome::Met | WaitOutcome::Violation => travel::announce_new_branch(&mut self.workspace),
            WaitOutcome::Stopped => {
                let now = self.workspace.session.snapshot().now;
                self.workspace.show_error(format!(
                    "This takes too long, and has stopped at {now} s. Give the command again to go on"
                ));
            }
            WaitOutcome::Unmet(error) => self.workspace.show_error(error.to_string()),
        }
    }

    /// Pauses or resumes time.
    pub(super) fn toggle_pause(&mut self) {
        if self.workspace.view.pace != Pace::Paused {
            return self.workspace.pause();
        }

        // The cluster behind a text-only slide belongs to an earlier slide, so it must not run.
        if self
            .activity
            .shown_slide(&self.workspace.view)
            .is_some_and(ShownSlide::is_only_text)
        {
            let next_key = self.workspace.toast_state.key_or_command_for("notes on");
            return self.workspace.show_notice_with_keys(
                format!("This slide has only text. {next_key} goes on"),
                "This slide has only text. “Next” goes on",
            );
        }
        self.resume_time(Pace::Running);
    }

    /// Resumes time, or tells the user why it can't run. Also resumes after a violation, so that
    /// the user can see the consequences.
    pub(super) fn resume_time(&mut self, pace: Pace) {
        self.workspace.session.go_on();
        self.workspace.view.violation = None;

        if self.workspace.session.is_alive() {
            self.workspace.view.pace = pace;
        } else if self.workspace.session.is_manual() {
            self.announce_manual_mode();
        } else if self.workspace.session.is_over() {
            self.announce_end_of_task();
        } else if self.is_at_end_of_recording() {
            self.workspace.show_notice(END_OF_RECORDING);
        } else {
            let restart_key = self.workspace.toast_state.key_or_command_for("restart");
            self.workspace.show_notice_with_keys(
                format!("Nothing can happen: every server is down or frozen. {restart_key} restarts one"),
                "Nothing can happen: every server is down or frozen. Restart one.",
            );
        }
    }

    /// Returns true if no event is left although a server is up. That happens only in a recording,
    /// because a simulated server always has a timer.
    pub(super) fn is_at_end_of_recording(&self) -> bool {
        let can_continue = self.workspace.session.is_alive() || self.workspace.session.is_manual();
        if can_continue || self.workspace.session.violation().is_some() {
            return false;
        }
        self.workspace
            .session
            .snapshot()
            .nodes
            .iter()
            .any(NodeView::is_up)
    }

    /// Jumps to the next line of the Story if it has happened already. Otherwise lets time run
    /// until there is one.
    pub(super) fn go_to_next_line(&mut self) {
        // If the previous step is still running, finish it at once.
        if self.workspace.view.pace == Pace::ToNextLine && self.workspace.session.is_searching() {
            let ticked = self.advance_session_with_guide(Session::finish_line);
            self.handle_tick_result(ticked);
        }

        match travel::find_next_visible_story_line(&self.workspace) {
            Some(line) => {
                let has_arrived = self.workspace.session.go_to_line(line);
                travel::pause_and_report_jump(&mut self.workspace, has_arrived);
            }
            None => self.resume_time(Pace::ToNextLine),
        }
    }

    /// Sets the next slower or faster speed. At the end of the scale, `speed` is the current speed,
    /// and `limit_message` is shown.
    pub(super) fn change_speed(&mut self, speed: Speed, limit_message: &str) {
        if speed == self.workspace.view.speed {
            self.workspace.show_notice(limit_message);
        }
        self.set_speed(speed);
    }

    pub(super) fn set_speed(&mut self, speed: Speed) {
        self.workspace.view.speed = speed;
    }
}
