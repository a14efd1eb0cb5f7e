//! The methods with which a host lets time pass, replays runs, opens clusters and saves them.

use std::path::PathBuf;
use std::time::Duration;

use raft_play_files::save::script::Script;

use super::activity_handlers::{recovery, refresh, time};
use super::handlers::{homework, quitting};
use super::{App, Navigation, ScreenToResume};
use crate::cluster::clock::Clock;
use crate::cluster::session::Recording;
use crate::state::opening::Opening;
use crate::store::files::Repeat;

impl App {
    /// Turns on automatic saves: the user's work is saved as `last` soon after each action.
    ///
    /// Actions before this call count as the host's, not the user's.
    pub fn save_automatically(&mut self, clock: Clock) {
        self.workspace.autosave.saver.clock = Some(clock);
        self.navigator.action_count = 0;
    }

    /// Takes what the user has opened since the last call. Always `None` outside a web page.
    pub fn take_navigation(&mut self) -> Option<Navigation> {
        self.navigator.pending_navigation.take()
    }

    /// Saves the cluster as `last` and returns the path of the save.
    pub fn save_last(&mut self) -> Result<PathBuf, String> {
        quitting::save_last(&mut self.workspace)
    }

    /// Returns what is wrong with the format of an answer that the user is typing, if anything.
    ///
    /// It never reveals whether the answer is correct.
    pub fn remark_on(&self, question_number: usize, answer: &str) -> Option<String> {
        homework::find_question(&self.workspace, question_number)?.find_format_error(answer)
    }

    /// Returns true if time runs. Most overlays pause it.
    pub fn runs(&self) -> bool {
        self.workspace.is_time_running()
    }

    /// Limits the wall time of a [`tick`](Self::tick), so that the next frame is not late. Without
    /// a limit, a tick simulates all of its time.
    pub fn limit_work(&mut self, limit: Duration, clock: Clock) {
        self.workspace.run.limit_work(limit, clock);
    }

    /// Advances the application by `elapsed` wall time, and the cluster with it unless it is
    /// paused.
    pub fn tick(&mut self, elapsed: Duration) {
        let cx = &mut self.workspace;
        self.pending_keys.advance_digit_timeout(elapsed);
        time::advance_toast_timeout(cx, elapsed);

        // These continue while time is paused.
        recovery::advance_recovery_for_frame(cx, &mut self.navigator.activity);
        cx.run.receive();
        cx.show_session_error();

        if cx.is_time_running() {
            time::run_cluster_for_frame(cx, &mut self.navigator.activity, elapsed);
            self.refresh_disk_records();
        }
        let activity = &mut self.navigator.activity;
        refresh::update_activity_and_autosave(&mut self.workspace, activity, Some(elapsed));
    }

    /// Returns how long a host may wait for input before it must call [`tick`](Self::tick) and draw
    /// again. `None` means forever.
    pub fn rests_for(&self) -> Option<Duration> {
        time::time_until_next_tick(&self.workspace, &self.navigator.activity)
    }

    /// Schedules a script to be replayed by [`catch_up`](Self::catch_up). After the replay, the
    /// screen warns if the run can differ from the recorded one.
    pub fn repeat_script(&mut self, script: Script) {
        recovery::repeat_script(&mut self.workspace, script);
    }

    /// Replays a recorded run up to its last moment, and pauses there.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the run can't be replayed. Time is then paused where the
    /// run stopped.
    pub fn replay(&mut self, recording: Recording<'_>) -> Result<(), String> {
        recovery::replay(&mut self.workspace, recording)
    }

    /// Schedules a recorded run to be replayed by [`catch_up`](Self::catch_up), which can show its
    /// progress. If a run is scheduled already, the new commands are appended to it.
    pub fn repeat_later(&mut self, run: Repeat) {
        recovery::repeat_later(&mut self.workspace, run);
    }

    /// Replays the run that was scheduled by [`repeat_later`](Self::repeat_later). If this fails,
    /// the screen shows why. Also continues to recover the past of an opened save.
    pub fn catch_up(&mut self) {
        recovery::catch_up(&mut self.workspace, &mut self.navigator.activity);
    }

    /// Saves the user's work, and then replaces what is on the screen with `opening`.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if `opening` can't be opened, or if the work can't be saved.
    /// The screen is then unchanged. Calling this again drops the work that can't be saved.
    pub fn open(&mut self, opening: Opening) -> Result<(), String> {
        self.navigator.open(&mut self.workspace, opening)
    }

    /// Saves the cluster as `last` before the program exits, and returns the text to print then,
    /// e.g. `To continue: raft-play --load last`.
    ///
    /// A cluster that the user has only watched does not replace earlier work in `last`.
    pub fn leave(&mut self) -> Result<String, String> {
        self.navigator.save_and_format_farewell(&mut self.workspace)
    }

    /// Returns the message to print after the program exits, e.g. `To continue: raft-play learn`.
    pub fn farewell(&self) -> String {
        self.navigator.format_farewell(&self.workspace)
    }

    /// Returns the URL parameters that change without a [`Navigation`]: the
    /// position in a lecture or the course, the seed of a quiz, and edited logs.
    pub fn position(&self) -> Vec<(&'static str, String)> {
        self.navigator.position_as_url_params(&self.workspace)
    }

    /// Returns what the screen has beyond its address.
    pub fn capture_screen_to_resume(&mut self) -> ScreenToResume {
        self.navigator.capture_screen_to_resume(&mut self.workspace)
    }
}
