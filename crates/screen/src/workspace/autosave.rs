//! Automatic saving: the user's work is saved soon after each change, and before its cluster is
//! closed.

use std::time::Duration;

use raft_play_files::save::past::Pose;
use raft_play_files::save::{Past, SavedRun};
use raft_simulator::explain::phrases::format_count;
use raft_simulator::playground::ClusterView;

use super::Workspace;
use crate::describe::command_prefix::CommandPrefix;
use crate::state::view::{Host, Pace};
use crate::store::autosaver::{AutosaveFingerprint, Autosaver};
use crate::store::files::UserNamedSave;
use crate::store::history::{RunToSave, SaveHash};

/// The state of automatic saving, and of the warning before unsaved work is dropped.
#[derive(Default)]
pub(crate) struct AutosaveState {
    pub(crate) saver: Autosaver,
    /// An action that was refused because the work can't be saved. If the user repeats it, the work
    /// is dropped.
    pub(crate) refused_leave: Option<LeaveReason>,
    /// The index of the note to save, and whether it is answered. Only set while the screen shows
    /// the notes of another run.
    pub(crate) note_to_save: Option<(usize, bool)>,
    /// The save that the user has last written or opened for the current cluster.
    pub(crate) user_named_save: Option<UserNamedSave>,
}

/// Why the current cluster is being closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LeaveReason {
    Opening,
    Quitting,
}

impl Workspace {
    /// True if the user has changed the run, in this session or in the save that it continues.
    pub(crate) fn has_work(&self) -> bool {
        self.run.user_action_count() > 0 || self.autosave.saver.continued_version.is_some()
    }

    /// Returns the state that decides whether another save is needed.
    fn current_fingerprint(&self) -> AutosaveFingerprint {
        let note_on_screen = (self.view.notes.current, self.view.notes.is_answered);
        let (note, is_answered) = self.autosave.note_to_save.unwrap_or(note_on_screen);

        AutosaveFingerprint {
            work_done: self.run.user_action_count(),
            extent: self.run.position_and_branch_end(),
            note,
            is_answered,
            is_running: self.view.pace == Pace::Running,
        }
    }

    /// Treats the current state as saved, so that only later changes trigger an automatic save.
    pub(crate) fn reset_autosave(&mut self, continued_version: Option<SaveHash>) {
        self.autosave.refused_leave = None;
        self.autosave.note_to_save = None;

        let fingerprint = self.current_fingerprint();
        self.autosave.saver.reset(continued_version, fingerprint);
    }

    /// Attaches the run's past to the cluster, and updates the task's solution, so that a save
    /// contains them. Returns the state of the screen, which the caller passes to the save.
    pub(crate) fn prepare_save(&mut self) -> Pose {
        let AutosaveFingerprint {
            note,
            is_answered,
            is_running,
            ..
        } = self.current_fingerprint();

        // While a saved past is still being recovered, the session does not have that past yet.
        let (past, mut pose) = if let Some(recovery) = &self.recovery {
            (recovery.past().clone(), recovery.saved_undo_state())
        } else {
            self.files.update_progress(self.run.whole_run(), note);
            (self.run.to_saved_past(), self.run.to_saved_undo_state())
        };

        self.run.world_mut().replace_past(Some(Past {
            note,
            is_answered,
            ..past
        }));
        pose.is_running = is_running;
        pose
    }

    /// Like [`prepare_save`](Self::prepare_save), for a run that opens paused and without redo.
    pub(crate) fn prepare_plain_save(&mut self) -> Pose {
        let full_pose = self.prepare_save();

        // Keep only the record of which commands belong to the same typed line.
        let joined_commands = full_pose.joined_commands().clone();
        Pose::default().with_joined_commands(joined_commands)
    }

    /// Returns the run with its past and the state of the screen, or `None` if it can't be saved.
    pub(crate) fn capture_run_for_save(&mut self) -> Option<SavedRun> {
        let pose = self.prepare_save();
        let mut run = self.files.capture_run(self.run.world_mut())?;
        run.pose = pose;
        Some(run)
    }

    /// Starts an automatic save if one is due, and schedules the next one. `wall_time` is the time
    /// since the last call.
    pub(crate) fn autosave_if_due(&mut self, wall_time: Duration) {
        let had_failed = self.autosave.saver.failure.is_some();

        let is_save_due = self.autosave.saver.advance_and_check_if_save_is_due(wall_time);
        if is_save_due {
            self.start_autosave();
        }

        if self.has_work() && self.recovery.is_none() && self.files.can_save_last() {
            let fingerprint = self.current_fingerprint();
            self.autosave.saver.schedule_if_changed(fingerprint);
        }

        // Report only the first of several failures in a row.
        if !had_failed && let Some(reason) = &self.autosave.saver.failure {
            let error = format!("Your work is not saved automatically: {reason}");
            self.show_error(error);
        }
    }

    /// Starts the scheduled save early, because the next step can block for seconds.
    pub(crate) fn autosave_before_blocking(&mut self) {
        self.autosave_if_due(Duration::MAX);
    }

    /// Starts saving the run as `last`. The autosaver records the result.
    fn start_autosave(&mut self) {
        let started_at = self.autosave.saver.now();
        let is_work = self.has_work();
        self.autosave.saver.saved_fingerprint = Some(self.current_fingerprint());
        self.run.sync_files();

        // If the host has no history of saves, the files write `last` directly.
        let Some(slots) = self.autosave.saver.slots.clone() else {
            let pose = self.prepare_plain_save();
            let path = self.files.save_last(self.run.world_mut(), pose);
            let failure = path.err().map(String::from);
            self.autosave.saver.record_direct_save(failure, started_at);
            return;
        };

        let Some(run) = self.capture_run_for_save() else {
            let failure = "a server's disk has just failed".to_owned();
            self.autosave.saver.record_direct_save(Some(failure), started_at);
            return;
        };

        let to_save = RunToSave {
            title: self.title_for_autosave(&run),
            summary: summarize_run(&run, self.run.cluster()),
            run,
            is_work,
            continued_version: self.autosave.saver.continued_version,
        };
        self.autosave
            .saver
            .start_background_save(slots, to_save, started_at);
    }

    /// Returns the title for the list of saves: the run's title, or else that of the course chapter.
    fn title_for_autosave(&self, run: &SavedRun) -> String {
        match &run.save.title {
            Some(title) => title.clone(),
            None if self.view.course.is_some() => self.view.title.clone().unwrap_or_default(),
            None => String::new(),
        }
    }

    /// Saves the run as `last` and waits for the result, unless an up-to-date save exists.
    pub(crate) fn flush_autosave(&mut self) -> Result<(), String> {
        self.autosave.saver.wait_for_pending_save();
        let is_unchanged = self.autosave.saver.saved_fingerprint == Some(self.current_fingerprint());
        if is_unchanged && !self.is_autosave_missing() {
            return Ok(());
        }

        self.start_autosave();
        self.autosave.saver.wait_for_pending_save();
        match &self.autosave.saver.failure {
            Some(reason) => Err(reason.clone()),
            None => Ok(()),
        }
    }

    /// True if the file with the work was deleted or replaced since it was written.
    fn is_autosave_missing(&self) -> bool {
        let saver = &self.autosave.saver;
        match (&saver.slots, saver.continued_version) {
            (Some(slots), Some(version)) => !slots.has_version(version),
            _ => false,
        }
    }

    /// True if the run has work that is in no save, and that automatic saving can't store.
    pub(crate) fn has_unsaved_work(&self) -> bool {
        let saver = &self.autosave.saver;
        let work_done = self.run.user_action_count();
        if work_done == 0 || saver.settled_work == Some(work_done) {
            return false;
        }

        saver.failure.is_some() || !self.files.can_save_last()
    }

    /// Saves the work before its cluster is closed.
    ///
    /// # Errors
    ///
    /// Returns a warning for the user if the work can't be saved. If the user then repeats the
    /// action, this function succeeds, and the work is dropped.
    pub(crate) fn save_before_closing(&mut self, leave_reason: LeaveReason) -> Result<(), String> {
        if self.autosave.saver.slots.is_none() || !self.has_work() {
            return Ok(());
        }
        let can_save = self.files.can_save_last();
        if !can_save && leave_reason == LeaveReason::Quitting {
            return Ok(());
        }

        let save_result = if can_save {
            self.flush_autosave()
        } else {
            Err("a save can't contain your programs".to_owned())
        };
        let Err(cause) = save_result else {
            return Ok(());
        };
        if !self.has_unsaved_work() {
            return Ok(());
        }

        // Refuse only once. By repeating the action, the user agrees to drop the work.
        if self.autosave.refused_leave == Some(leave_reason) {
            return Ok(());
        }
        self.autosave.refused_leave = Some(leave_reason);
        Err(format_unsaved_work_warning(
            &cause,
            leave_reason,
            can_save,
            self.view.host,
            self.toast_state.command_prefix(),
        ))
    }

    pub(crate) fn save_before_opening(&mut self) -> Result<(), String> {
        self.save_before_closing(LeaveReason::Opening)
    }

    /// Returns the work that must become the save `previous`, if there is any. Must be called before
    /// the files open another cluster.
    pub(crate) fn capture_work_being_closed(&mut self) -> Option<WorkBeingClosed> {
        // With a history of saves, the work is on disk already, and its version identifies it.
        if self.autosave.saver.slots.is_some() {
            let version = self.autosave.saver.continued_version?;
            if self.has_unsaved_work() {
                return None;
            }
            return Some(WorkBeingClosed::Saved(version));
        }

        if !self.has_work() {
            return None;
        }
        let run = self.capture_run_for_save()?;
        Some(WorkBeingClosed::Run(Box::new(run)))
    }

    /// Stores `work` as the save `previous`. Must be called after the next cluster is open, because
    /// the user may be opening `previous` itself.
    pub(crate) fn save_as_previous(&mut self, work: &WorkBeingClosed) -> Result<(), String> {
        match (work, &self.autosave.saver.slots) {
            (WorkBeingClosed::Saved(version), Some(slots)) => slots
                .move_version_to_front_of_history(*version)
                .map_err(|reason| {
                    format!("Your cluster is saved as `last`, but not as `previous`: {reason}")
                }),
            (WorkBeingClosed::Saved(_), None) => Ok(()),
            (WorkBeingClosed::Run(run), _) => self
                .files
                .save_previous(run)
                .map_err(|reason| format!("The cluster that you left was not saved: {reason}")),
        }
    }
}

/// The user's work on a cluster that is being closed.
pub(crate) enum WorkBeingClosed {
    /// The work is in the automatic save with this version.
    Saved(SaveHash),
    /// The work is in no save yet.
    Run(Box<SavedRun>),
}

/// Returns e.g. `Your work is not saved. :save PATH saves it elsewhere. To drop it, quit again. The
/// cause: …`. `can_save` is false if the cluster runs the user's programs.
fn format_unsaved_work_warning(
    cause: &str,
    leave_reason: LeaveReason,
    can_save: bool,
    host: Host,
    colon: CommandPrefix,
) -> String {
    let alternative = match (can_save, host) {
        (false, _) => format!("{colon}script FILE saves your commands"),
        (true, Host::Terminal) => format!("{colon}save PATH saves it elsewhere"),
        (true, Host::Page) => "Save it as a file, with a name that ends in .ron".to_owned(),
    };
    let confirmation = match leave_reason {
        LeaveReason::Quitting => "quit again",
        LeaveReason::Opening => "do this again",
    };
    let cause = cause.trim_end_matches('.');

    format!("Your work is not saved. {alternative}. To drop it, {confirmation}. The cause: {cause}")
}

/// Describes a run for the list of saves, e.g. `5 servers, 12 actions, partitioned`.
fn summarize_run(run: &SavedRun, cluster: &ClusterView) -> String {
    let bookmark_count = run.past.as_ref().map_or(0, |past| past.bookmarks.len());
    let answers = run.save.solution.iter().flat_map(|solution| &solution.answers);
    let answer_count = answers.filter(|answer| !answer.is_empty()).count();
    let counts = [
        (cluster.nodes.len(), "server", "servers"),
        (count_user_actions(run), "action", "actions"),
        (bookmark_count, "bookmark", "bookmarks"),
        (answer_count, "answer", "answers"),
    ];

    let mut facts = Vec::new();
    for (count, singular, plural) in counts {
        if count > 0 {
            facts.push(format_count(count, singular, plural));
        }
    }

    if cluster.partition.len() > 1 {
        facts.push("partitioned".to_owned());
    }
    let down_count = cluster.nodes.iter().filter(|node| !node.is_up()).count();
    if down_count > 0 {
        facts.push(format!("{down_count} down"));
    }
    facts.join(", ")
}

/// Counts the actions in all branches of a run. The commands of one typed line count as one action.
fn count_user_actions(run: &SavedRun) -> usize {
    let Some(past) = &run.past else {
        return 0;
    };

    let command_count: usize = past.branches.iter().map(|branch| branch.commands.len()).sum();
    command_count.saturating_sub(run.pose.joined_commands().len())
}
