//! The rule for work: whatever the user has done is saved soon, and before it leaves the screen.

use std::time::Duration;

use raft_play_files::__private::{joined_in, with_joined};
use raft_play_files::save::past::Pose;
use raft_play_files::save::{Past, SavedRun};
use raft_simulator::playground::{ClusterView, NodeView};

use super::context::ActivityContext;
use crate::cluster::session::Playable;
use crate::state::view::{Host, Pace};
use crate::store::autosaver::{AutosaveFingerprint, Autosaver};
use crate::store::files::UserNamedSave;
use crate::store::history::{RunToSave, SaveHash};

/// The automatic saves, and the question before work is dropped.
#[derive(Default)]
pub(crate) struct AutosaveState {
    pub(crate) saver: Autosaver,
    /// An action that was refused because the work can't be saved. If the user repeats it, the work is dropped.
    pub(crate) asked: Option<LeaveReason>,
    /// The note to save, while the screen shows the notes of another run.
    pub(crate) own_note: Option<(usize, bool)>,
    /// The save that the user has last written or opened for the current cluster.
    pub(crate) user_named_save: Option<UserNamedSave>,
}

/// A way in which work leaves the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LeaveReason {
    Opening,
    Quitting,
}

impl<W: Playable> ActivityContext<'_, W> {
    /// True if the run has work of the user, from now or from an earlier time.
    pub(crate) fn has_work(&self) -> bool {
        self.session.work_done() > 0 || self.autosave.saver.continues.is_some()
    }

    fn progress(&self) -> AutosaveFingerprint {
        let shown = (self.view.notes.current, self.view.notes.is_answered);
        AutosaveFingerprint {
            work: self.session.work_done(),
            extent: self.session.extent(),
            note: self.autosave.own_note.unwrap_or(shown),
            is_running: self.view.pace == Pace::Running,
        }
    }

    /// Declares the screen as it is now to be unchanged.
    pub(crate) fn begin_keeping(&mut self, continues: Option<SaveHash>) {
        (self.autosave.asked, self.autosave.own_note) = (None, None);
        let progress = self.progress();
        self.autosave.saver.begin(continues, progress);
    }

    /// Gives the files what they need besides the cluster. Returns the rest of the screen's state.
    pub(crate) fn prepare_save(&mut self) -> Pose {
        let AutosaveFingerprint {
            note: (note, is_answered),
            is_running,
            ..
        } = self.progress();
        let (past, mut pose) = if let Some(recovery) = &self.recovery {
            (recovery.past().clone(), recovery.pose())
        } else {
            self.files.update_progress(self.session.whole_run(), note);
            (self.session.past(), self.session.pose())
        };
        self.session.world_mut().replace_past(Some(Past {
            note,
            is_answered,
            ..past
        }));
        pose.is_running = is_running;
        pose
    }

    /// Like [`prepare_save`](Self::prepare_save), for a run that opens paused and without redo.
    pub(crate) fn prepare_plain_save(&mut self) -> Pose {
        with_joined(Pose::default(), joined_in(&self.prepare_save()).clone())
    }

    /// Returns the run, or `None` if it can't be saved.
    pub(crate) fn current_run(&mut self) -> Option<SavedRun> {
        let pose = self.prepare_save();
        let mut run = self.files.current_run(self.session.world_mut())?;
        run.pose = pose;
        Some(run)
    }

    /// Saves the work when that is due. `wall` is the time since the last call.
    pub(crate) fn keep(&mut self, wall: Duration) {
        let had_failed = self.autosave.saver.failure.is_some();
        if self.autosave.saver.is_due(wall) {
            self.begin_save();
        }
        if self.has_work() && self.recovery.is_none() && self.files.saves_last() {
            let progress = self.progress();
            self.autosave.saver.schedule(progress);
        }
        if let Some(reason) = self.autosave.saver.failure.clone().filter(|_| !had_failed) {
            self.complain(format!("Your work is not saved automatically: {reason}"));
        }
    }

    fn begin_save(&mut self) {
        let (begun, is_work) = (self.autosave.saver.now(), self.has_work());
        self.autosave.saver.saved = Some(self.progress());
        self.session.sync_files();
        let Some(slots) = self.autosave.saver.slots.clone() else {
            let pose = self.prepare_plain_save();
            let saved = self.files.save_last(self.session.world_mut(), pose);
            return self
                .autosave
                .saver
                .written(saved.map(drop).map_err(String::from), begun);
        };
        let Some(run) = self.current_run() else {
            return self
                .autosave
                .saver
                .written(Err("a server's disk has just failed".to_owned()), begun);
        };
        let to_save = RunToSave {
            title: run
                .save
                .title
                .clone()
                .or_else(|| self.view.course.as_ref().and(self.view.title.clone()))
                .unwrap_or_default(),
            summary: summary(&run, self.session.snapshot()),
            run,
            is_work,
            continues: self.autosave.saver.continues,
        };
        self.autosave.saver.write(slots, to_save, begun);
    }

    /// Saves the run as `last` now, unless that has been done.
    pub(crate) fn flush(&mut self) -> Result<(), String> {
        self.autosave.saver.wait();
        if self.autosave.saver.saved != Some(self.progress()) || self.is_save_gone() {
            self.begin_save();
            self.autosave.saver.wait();
            return self.autosave.saver.failure.clone().map_or(Ok(()), Err);
        }
        Ok(())
    }

    /// True if the file with the work was deleted or replaced since it was written.
    fn is_save_gone(&self) -> bool {
        let saver = &self.autosave.saver;
        let written = saver.slots.as_ref().zip(saver.continues);
        written.is_some_and(|(slots, version)| !slots.has(version))
    }

    /// True if the run has work that is in no save.
    pub(crate) fn has_unsaved_work(&self) -> bool {
        let (work, saver) = (self.session.work_done(), &self.autosave.saver);
        work > 0 && saver.settled != Some(work) && (saver.failure.is_some() || !self.files.saves_last())
    }

    /// Saves the work before it leaves the screen.
    ///
    /// # Errors
    ///
    /// Returns the question for the user if it can't be saved. The next attempt drops the work.
    pub(crate) fn keep_before(&mut self, leave_reason: LeaveReason) -> Result<(), String> {
        if self.autosave.saver.slots.is_none() || !self.has_work() {
            return Ok(());
        }
        let (reason, elsewhere) = match (self.files.saves_last(), self.view.host) {
            (false, _) if leave_reason == LeaveReason::Quitting => return Ok(()),
            (false, _) => (
                Err("a save can't contain your programs".to_owned()),
                ":script FILE saves your commands",
            ),
            (true, Host::Terminal) => (self.flush(), ":save PATH saves it elsewhere"),
            (true, Host::Page) => (self.flush(), "Save it as a file, with a name that ends in .ron"),
        };
        match reason {
            Err(reason)
                if self.has_unsaved_work()
                    && self.autosave.asked.replace(leave_reason) != Some(leave_reason) =>
            {
                let (reason, again) = (
                    reason.trim_end_matches('.'),
                    if leave_reason == LeaveReason::Quitting {
                        "quit again"
                    } else {
                        "do this again"
                    },
                );
                Err(format!(
                    "Your work is not saved. {elsewhere}. To drop it, {again}. The cause: {reason}"
                ))
            }
            Ok(()) | Err(_) => Ok(()),
        }
    }

    pub(crate) fn keep_before_opening(&mut self) -> Result<(), String> {
        self.keep_before(LeaveReason::Opening)
    }

    /// Returns the work that must become `previous`. The files must not have opened another cluster yet.
    pub(crate) fn work_to_leave(&mut self) -> Option<WorkBeingClosed> {
        match (&self.autosave.saver.slots, self.autosave.saver.continues) {
            (Some(_), version) => version
                .filter(|_| !self.has_unsaved_work())
                .map(WorkBeingClosed::Saved),
            (None, _) if self.has_work() => self.current_run().map(|run| WorkBeingClosed::Run(Box::new(run))),
            (None, _) => None,
        }
    }

    /// Makes work the save `previous`. This must follow the opening, because the user may open `previous`
    /// itself.
    pub(crate) fn leave_work(&mut self, work: &WorkBeingClosed) -> Result<(), String> {
        match (work, &self.autosave.saver.slots) {
            (WorkBeingClosed::Saved(version), Some(slots)) => {
                let promoted = slots.promote(*version);
                promoted.map_err(|reason| {
                    format!("Your cluster is saved as `last`, but not as `previous`: {reason}")
                })
            }
            (WorkBeingClosed::Run(run), _) => {
                let kept = self.files.save_previous(run);
                kept.map_err(|reason| format!("The cluster that you left was not saved: {reason}"))
            }
            (WorkBeingClosed::Saved(_), None) => Ok(()),
        }
    }
}

/// Work that leaves the screen.
pub(crate) enum WorkBeingClosed {
    Saved(SaveHash),
    /// It is in no save yet.
    Run(Box<SavedRun>),
}

/// Describes a run in a few words: `5 servers, 12 actions, partitioned`.
fn summary(run: &SavedRun, cluster: &ClusterView) -> String {
    let past = run.past.iter();
    let commands: usize = past
        .clone()
        .flat_map(|past| &past.branches)
        .map(|branch| branch.commands.len())
        .sum();
    let actions = commands.saturating_sub(joined_in(&run.pose).len());
    let answers = run.save.solution.iter().flat_map(|solution| &solution.answers);
    let counted = [
        (cluster.nodes.len(), "server"),
        (actions, "action"),
        (past.map(|past| past.bookmarks.len()).sum(), "bookmark"),
        (answers.filter(|answer| !answer.is_empty()).count(), "answer"),
    ];
    let counted = counted.into_iter().filter(|(count, _)| *count > 0);
    let mut parts: Vec<String> = counted
        .map(|(count, what)| format!("{count} {what}{}", if count == 1 { "" } else { "s" }))
        .collect();
    parts.extend((cluster.partition.len() > 1).then(|| "partitioned".to_owned()));
    let down = cluster.nodes.iter().filter(|node| !NodeView::is_up(node)).count();
    parts.extend((down > 0).then(|| format!("{down} down")));
    parts.join(", ")
}
