//! Saves that the user names. The screen goes on while a long one is written.

use std::path::PathBuf;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use raft_play_files::__private::slides::is_lesson_name;

use super::App;
use crate::cluster::session::Playable;
use crate::state::view::Overlay;
use crate::store::autosaver::POLL;
use crate::store::error::FileError;
use crate::store::files::UserNamedSave;
use crate::store::host::{Overwrite, Refusal};

/// Time for which the screen waits for a save before it goes on.
const PATIENCE: Duration = Duration::from_millis(200);

/// A save that another thread writes.
pub(super) struct BackgroundSave {
    name: String,
    /// The work that it contains. `None` if another cluster has been opened since.
    pub(super) work: Option<u64>,
    result: Receiver<Result<PathBuf, Refusal>>,
}

impl Drop for BackgroundSave {
    /// The program must not end in the middle of a save.
    fn drop(&mut self) {
        let _ = self.result.recv();
    }
}

impl<W: Playable> App<W> {
    /// True if this is the cluster's own save, and neither another window nor an editor has changed it.
    pub(super) fn is_own_save(&self, name: &str) -> bool {
        let stored = self.files.get().own_save(name);
        stored.is_some() && stored == self.autosave.user_named_save
    }

    /// Saves the cluster. If the file exists and must not be overwritten, asks the user first.
    pub(super) fn save(&mut self, name: &str, overwrite: Overwrite) {
        self.await_save(Duration::MAX);
        if is_lesson_name(name) {
            let saved = self.save_lesson(name, overwrite);
            let path = saved.as_ref().ok().map(|path| path.display().to_string());
            self.report_save(name, None, saved);
            if let Some(path) = path {
                self.close_save_dialog();
                let saved = format!("Saved as {path}");
                self.tell_keys(format!("{saved}. :lecture {name} presents it"), saved);
            }
            return;
        }

        if self.begin_save(name, overwrite).is_some() {
            match self.await_save(PATIENCE) {
                Some(true) => self.close_save_dialog(),
                Some(false) => {}
                None => {
                    self.view.overlay = None;
                    self.tell(format!("Saving as {name}…"));
                }
            }
            return;
        }
        let pose = self.cx().prepare_save();
        let saved = self
            .files
            .get_mut()
            .save(self.session.world_mut(), pose, name, overwrite);
        if saved.is_ok() {
            self.close_save_dialog();
        }
        self.report_save(name, Some(self.session.work_done()), saved);
    }

    fn close_save_dialog(&mut self) {
        let is_save_dialog = |overlay: &mut Overlay| matches!(overlay, Overlay::Save(_));
        self.view.overlay.take_if(is_save_dialog);
    }

    /// Returns `None` if the host or the cluster allows no save on another thread.
    fn begin_save(&mut self, name: &str, overwrite: Overwrite) -> Option<()> {
        let slots = self.autosave.saver.slots.clone()?;
        let (mut store, run) = (slots.store()?, self.cx().current_run()?);
        let (sender, result) = channel();
        self.background_save = Some(BackgroundSave {
            name: name.to_owned(),
            work: Some(self.session.work_done()),
            result,
        });
        let name = name.to_owned();
        slots.spawn(Box::new(move || {
            drop(sender.send(store.save_run(&name, &run, overwrite)));
        }));
        Some(())
    }

    /// Waits for the save that is being written, and reports its result. Returns true if it is written,
    /// and `None` if no save has ended in this time.
    pub(super) fn await_save(&mut self, limit: Duration) -> Option<bool> {
        let background_save = self.background_save.as_ref()?;
        let begun = self.autosave.saver.now();
        let has_time_left = || self.autosave.saver.now().saturating_sub(begun) < limit;
        let saved = loop {
            match background_save.result.recv_timeout(limit.min(POLL)) {
                Ok(saved) => break saved,
                Err(RecvTimeoutError::Timeout) if has_time_left() => {}
                Err(RecvTimeoutError::Timeout) => return None,
                Err(RecvTimeoutError::Disconnected) => {
                    break Err(Refusal::Failed("The thread that saves has failed".to_owned()));
                }
            }
        };
        let background_save = self.background_save.take()?;
        let is_written = saved.is_ok();
        self.report_save(
            &background_save.name,
            background_save.work,
            saved.map_err(FileError::from),
        );
        Some(is_written)
    }

    /// Tells the user how a save has ended. It closes no dialog: when a slow save ends, an open dialog
    /// belongs to the next one.
    fn report_save(&mut self, name: &str, work: Option<u64>, saved: Result<PathBuf, FileError>) {
        match saved {
            Ok(path) => {
                self.autosave.saver.settled = work.or(self.autosave.saver.settled);
                if work.is_some() {
                    let name = name.to_owned();
                    let stored = self.files.get().own_save(&name);
                    self.autosave.user_named_save = stored.or(Some(UserNamedSave { name, stamp: None }));
                }
                self.tell(format!("Saved as {}", path.display()));
            }
            Err(FileError::Exists(path)) => {
                self.ask_to_overwrite(name, &path);
            }
            Err(error) => self.complain(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Keyboard;

    #[test]
    fn a_slow_save_that_ends_leaves_a_newer_dialog_open() {
        let mut keyboard = Keyboard::new(3, 1);
        let (sender, result) = channel();
        keyboard.app.background_save = Some(BackgroundSave {
            name: "slow".to_owned(),
            work: None,
            result,
        });
        keyboard.press("s");

        sender.send(Ok(PathBuf::from("slow"))).unwrap();
        drop(sender);
        keyboard.wait(33);

        assert_eq!(keyboard.toast(), "Saved as slow");
        assert!(matches!(keyboard.app.view.overlay, Some(Overlay::Save(_))));
    }
}
