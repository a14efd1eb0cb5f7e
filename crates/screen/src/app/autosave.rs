//! Questions of hosts about the user's work, and the end of the program.

use std::path::PathBuf;
use std::time::Duration;

use raft_play_files::save::SavedRun;
use raft_play_files::save::shelf::{LAST, SPARE};

use super::{App, AppRequest, Navigation};
use crate::activity::UserActivity;
use crate::activity::autosave::LeaveReason;
use crate::cluster::clock::Clock;
use crate::cluster::session::Playable;
use crate::state::action::Exit;
use crate::state::opening::Opening;
use crate::state::view::OpenRow;

/// Number of automatic saves that follow the user's own in the list. Older ones follow the scenes.
const LISTED_FIRST: usize = 6;

impl<W: Playable> App<W> {
    /// Saves the user's work as `last` soon after each action from now on. Earlier actions count as the
    /// host's, not the user's.
    pub fn save_automatically(&mut self, clock: Clock) {
        (self.autosave.saver.clock, self.openings.actions) = (Some(clock), 0);
    }

    /// Saves the cluster as `last` and returns the path of the save.
    pub fn save_last(&mut self) -> Result<PathBuf, String> {
        self.autosave.saver.wait();
        self.session.sync_files();
        let pose = self.cx().prepare_plain_save();
        Ok(self.files.get_mut().save_last(self.session.world_mut(), pose)?)
    }

    /// Asks to end the program, unless work would be lost without a warning.
    pub(super) fn quit(&mut self, exit: Exit) {
        let has_user = matches!(exit, Exit::Quit | Exit::Interrupt);
        if self.await_save(Duration::MAX) == Some(false) && has_user {
            return;
        }
        match has_user.then(|| self.cx().keep_before(LeaveReason::Quitting)) {
            Some(Err(question)) => self.cx().doubt(question),
            Some(Ok(())) | None => self.end(exit),
        }
    }

    /// Asks to suspend the program. It may never continue, so the work is saved first.
    pub(super) fn suspend(&mut self) {
        let is_kept = self.autosave.saver.slots.is_some() && self.files.get().saves_last();
        if is_kept
            && self.cx().has_work()
            && let Err(reason) = self.cx().flush()
        {
            self.complain(format!("Your work is not saved automatically: {reason}"));
        }

        self.host_output.request = Some(AppRequest::Suspend);
    }

    /// Asks to end the program.
    pub(crate) fn end(&mut self, exit: Exit) {
        self.host_output.request = Some(AppRequest::Leave(exit));
    }

    /// Saves the cluster as `last`, unless the user has only looked at it and `last` has work. Returns the
    /// sentence for the user who leaves.
    pub fn leave(&mut self) -> Result<String, String> {
        self.session.sync_files();
        let mut lines = self.session.drain_complaints();
        let farewell = self.save_for_leaving()?;

        if let Some(way) = self.way_to_origin() {
            lines.push(format!("To continue from before the search: {way}"));
        }
        lines.push(farewell);
        Ok(lines.join("\n"))
    }

    fn save_for_leaving(&mut self) -> Result<String, String> {
        let program = self.machine_vtable().program;
        let unchanged = format!(
            "You changed nothing in this cluster. To continue your earlier work: {program} --load last"
        );
        let has_work = self.cx().has_work();
        if self.activity.is_scripted() && !has_work {
            return Ok(self.farewell());
        }
        if self.autosave.saver.slots.is_none() || !self.files.get().saves_last() {
            let is_needed = has_work
                || self.openings.actions > 0
                || !self.files.get().saves_last()
                || !self.files.get().has_last();
            return if is_needed {
                self.save_last().map(|_| self.farewell())
            } else {
                Ok(unchanged)
            };
        }
        self.autosave.saver.wait();
        self.autosave.saver.saved = None;
        self.cx().flush()?;
        let saved = match self.autosave.saver.name {
            None => return Ok(self.continuation().unwrap_or(unchanged)),
            Some(name) => format!("{program} --load {name}"),
        };
        Ok(match (self.continuation(), &self.activity) {
            (Some(continuation), _) if has_work => format!("Your own actions: {saved}\n{continuation}"),
            (Some(continuation), _) => continuation,
            (None, UserActivity::Task(_)) => self.files.get().farewell(),
            (None, _) if self.autosave.saver.name == Some(SPARE) => {
                format!("`{LAST}` can't be read, and stays as it is. To continue: {saved}")
            }
            (None, _) => format!("To continue: {saved}"),
        })
    }

    /// Returns the sentence for the user who has left the screen.
    pub fn farewell(&self) -> String {
        self.continuation().unwrap_or_else(|| self.files.get().farewell())
    }

    /// Says how to continue a lecture, the course or a quiz.
    fn continuation(&self) -> Option<String> {
        if let Some(lecture) = self.activity.lecture() {
            let has_begun = lecture.slide_address().numbers != (1, 1);
            return has_begun.then(|| format!("To continue: {}", lecture.command_line()));
        }

        let position = self.activity.position()?;
        let verb = if matches!(position, Opening::Quiz(..)) {
            "repeat this quiz"
        } else {
            "continue"
        };
        Some(format!("To {verb}: {}", position.command_line()?))
    }

    /// Returns why the user's work is in no save, or `None` if nothing would be lost now.
    pub fn unsaved(&self) -> Option<&str> {
        let (work, saver) = (self.session.work_done(), &self.autosave.saver);
        saver
            .failure
            .as_deref()
            .filter(|_| work > 0 && saver.settled != Some(work))
    }

    /// Returns the current run, or `None` if opening the same address again gives the same.
    pub fn changed_run(&mut self) -> Option<SavedRun> {
        let is_in_address = self.activity.position().is_some() || self.is_editing_logs();
        let is_changed = self.openings.actions > 0 || self.cx().has_work();
        (is_changed && !is_in_address).then(|| self.cx().current_run())?
    }

    /// Returns what the user has opened since the last call. Only pages are told.
    pub fn take_navigation(&mut self) -> Option<Navigation> {
        self.openings.navigation.take()
    }

    /// Returns the rows of the list of saves.
    pub(super) fn list_saves(&self) -> Vec<OpenRow> {
        let mut others = self.files.get().list();
        let mut rows = self
            .autosave
            .saver
            .slots
            .as_ref()
            .map_or_else(Vec::new, |slots| slots.rows());
        for row in &mut rows {
            // The list of files has the title of a save without a label, or why it can't be read.
            let other = others
                .iter()
                .position(|other| other.name == row.name)
                .map(|place| others.remove(place));
            if let Some(other) = other.filter(|_| row.title.is_empty()) {
                *row = other;
            }
        }
        let older = rows.split_off(rows.len().min(LISTED_FIRST));
        let (own, included) = others.into_iter().partition(OpenRow::is_own);
        [own, rows, included, older].concat()
    }
}
