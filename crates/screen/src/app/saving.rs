//! Writes the saves that the user names. The screen stays responsive while a long one is written.

use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use raft_play_files::__private::slides::is_saved_as_lecture;

use super::App;
use crate::cluster::session::Playable;
use crate::state::view::{Overlay, SaveDialog};
use crate::store::autosaver::SAVE_POLL_INTERVAL;
use crate::store::error::FileError;
use crate::store::files::UserNamedSave;
use crate::store::host::{Overwrite, Refusal};
use crate::workspace::pending::BackgroundSave;

/// Time for which the screen waits for a save, before it lets the save finish in the background.
const MAX_BLOCKING_TIME: Duration = Duration::from_millis(200);

/// How a background save has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SaveOutcome {
    Written,
    /// The save has failed, or the user must first agree to overwrite a file.
    NotWritten,
}

impl<W: Playable> App<W> {
    /// True if the cluster was last saved or opened under `name`, and neither another window nor an
    /// editor has changed that file since.
    pub(super) fn is_unmodified_named_save(&self, name: &str) -> bool {
        let stored_save = self.workspace.files.get().find_user_save(name);
        stored_save.is_some() && stored_save == self.workspace.autosave.user_named_save
    }

    /// Saves the cluster. If the file exists and must not be overwritten, asks the user first.
    pub(super) fn save_cluster_as(&mut self, name: &str, overwrite: Overwrite) {
        // Only one save is written at a time.
        self.wait_for_background_save(Duration::MAX);

        if is_saved_as_lecture(name) {
            return self.save_lecture_and_report(name, overwrite);
        }

        let has_started = self.start_background_save(name, overwrite);
        if !has_started {
            return self.save_on_current_thread(name, overwrite);
        }

        match self.wait_for_background_save(MAX_BLOCKING_TIME) {
            Some(SaveOutcome::Written) => self.close_save_dialog(),
            Some(SaveOutcome::NotWritten) => {}
            None => {
                self.workspace.view.overlay = None;
                self.workspace.show_notice(format!("Saving as {name}…"));
            }
        }
    }

    /// Writes a Markdown lecture, and shows how to present it or why it was not written.
    fn save_lecture_and_report(&mut self, name: &str, overwrite: Overwrite) {
        let save_result = self.save_lecture(name, overwrite);
        let saved_path = save_result.as_ref().ok().cloned();
        self.report_save(name, None, save_result);

        if let Some(path) = saved_path {
            self.close_save_dialog();
            let notice = format!("Saved as {}", path.display());
            let colon = self.workspace.toast_state.command_prefix();
            self.workspace
                .show_notice_with_keys(format!("{notice}. {colon}lecture {name} presents it"), notice);
        }
    }

    /// Saves the cluster without a background thread, and reports the result.
    fn save_on_current_thread(&mut self, name: &str, overwrite: Overwrite) {
        let pose = self.workspace.prepare_save();
        let save_result = self.workspace.files.get_mut().write_named_save(
            self.workspace.session.world_mut(),
            pose,
            name,
            overwrite,
        );

        if save_result.is_ok() {
            self.close_save_dialog();
        }
        self.report_save(
            name,
            Some(self.workspace.session.user_action_count()),
            save_result,
        );
    }

    fn close_save_dialog(&mut self) {
        if matches!(self.workspace.view.overlay, Some(Overlay::Save(_))) {
            self.workspace.view.overlay = None;
        }
    }

    /// Starts to write a save on another thread. Returns false if the host or the cluster does not
    /// support that.
    fn start_background_save(&mut self, name: &str, overwrite: Overwrite) -> bool {
        let Some(slots) = self.workspace.autosave.saver.slots.clone() else {
            return false;
        };
        let Some(mut store) = slots.store() else {
            return false;
        };
        let Some(run) = self.workspace.capture_run_for_save() else {
            return false;
        };

        let (sender, receiver) = channel();
        self.workspace.background_save = Some(BackgroundSave {
            name: name.to_owned(),
            work: Some(self.workspace.session.user_action_count()),
            result: receiver,
        });

        let name = name.to_owned();
        slots.spawn(Box::new(move || {
            let save_result = store.save_run(&name, &run, overwrite);
            drop(sender.send(save_result));
        }));
        true
    }

    /// Waits up to `timeout` for the background save, and reports its result to the user.
    ///
    /// Returns `None` if there is no background save, or if it has not ended in time.
    pub(super) fn wait_for_background_save(&mut self, timeout: Duration) -> Option<SaveOutcome> {
        let background_save = self.workspace.background_save.as_ref()?;

        // Poll until the result arrives, or until the timeout has passed on the host's clock.
        let start_time = self.workspace.autosave.saver.now();
        let has_time_left = || self.workspace.autosave.saver.now().saturating_sub(start_time) < timeout;
        let save_result = loop {
            match background_save
                .result
                .recv_timeout(timeout.min(SAVE_POLL_INTERVAL))
            {
                Ok(save_result) => break save_result,
                Err(RecvTimeoutError::Timeout) if has_time_left() => {}
                Err(RecvTimeoutError::Timeout) => return None,
                Err(RecvTimeoutError::Disconnected) => {
                    break Err(Refusal::Failed("The thread that saves has failed".to_owned()));
                }
            }
        };

        let finished_save = self.workspace.background_save.take()?;
        let outcome = match save_result {
            Ok(_) => SaveOutcome::Written,
            Err(_) => SaveOutcome::NotWritten,
        };
        self.report_save(
            &finished_save.name,
            finished_save.work,
            save_result.map_err(FileError::from),
        );
        Some(outcome)
    }

    /// Tells the user how a save has ended, and records that the work is saved.
    ///
    /// `saved_work` is the session's work counter at the time of the save. It is `None` for a
    /// Markdown lecture, and for a cluster that has been replaced since.
    ///
    /// This closes no dialog: when a slow save ends, an open dialog belongs to the next save.
    fn report_save(&mut self, name: &str, saved_work: Option<u64>, save_result: Result<PathBuf, FileError>) {
        match save_result {
            Ok(path) => {
                if saved_work.is_some() {
                    self.workspace.autosave.saver.settled_work = saved_work;
                    let named_save = self
                        .workspace
                        .files
                        .get()
                        .find_user_save(name)
                        .unwrap_or_else(|| UserNamedSave {
                            name: name.to_owned(),
                            stamp: None,
                        });
                    self.workspace.autosave.user_named_save = Some(named_save);
                }
                self.workspace.show_notice(format!("Saved as {}", path.display()));
            }
            Err(FileError::Exists(path)) => {
                self.ask_to_overwrite(name, &path);
            }
            Err(error) => self.workspace.show_file_error(&error),
        }
    }

    /// Opens the save dialog to ask whether the save may replace the file at `path`.
    fn ask_to_overwrite(&mut self, name: &str, path: &Path) {
        self.workspace.overlay_details.scene_to_overwrite =
            self.workspace.files.get().find_scene_by_source_file(path);
        self.workspace.view.overlay = Some(Overlay::Save(SaveDialog {
            name: name.to_owned().into(),
            overwrite: Some(path.display().to_string()),
        }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Keyboard;

    #[test]
    fn finished_background_save_leaves_newer_dialog_open() {
        let mut keyboard = Keyboard::new(3, 1);
        let (sender, result) = channel();
        keyboard.app.workspace.background_save = Some(BackgroundSave {
            name: "slow".to_owned(),
            work: None,
            result,
        });
        keyboard.press("s");

        sender.send(Ok(PathBuf::from("slow"))).unwrap();
        drop(sender);
        keyboard.wait(33);

        assert_eq!(keyboard.toast(), "Saved as slow");
        assert!(matches!(
            keyboard.app.workspace.view.overlay,
            Some(Overlay::Save(_))
        ));
    }
}
