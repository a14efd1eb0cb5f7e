//! Implements [`Store`] on the local disk. Saves go into the [`SaveFolders`]. Scripts and
//! images go to the paths that the user types.

use std::hash::{BuildHasher, Hasher, RandomState};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use crossbeam_channel::RecvTimeoutError;
use raft_consensus::types::VirtualTime;
use raft_play_files::digest::digest;
use raft_play_files::save;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::script::Script;
use raft_play_files::save::text::{STDIN, read_text};
use raft_play_files::save::{DocumentError, Overwrite, SaveError, SaveFolders, SavedRun};
use raft_play_files::teaching::homework;
use raft_play_files::teaching::homework::{SUBMISSION_BYTES_MAX, TaskText};
use raft_play_files::teaching::lecture::{Lecture, SpeakerNotes};
use raft_play_files::teaching::slides::{
    LECTURE_BYTES_MAX, PICTURE_BYTES_MAX, PictureError, has_markdown_extension, is_markdown_lecture,
    parse_path_within_folder,
};
use raft_simulator::playground::MachineVtable;

use crate::cluster::progress::{Watcher, Work};
use crate::state::view::OpenRow;
use crate::store::host::{Store, StoreError};
use crate::store::typed_path::expand_typed_path;

/// Maximum size of saves that have a preview, in bytes.
const PREVIEWED_MAX: u64 = 1 << 20;

/// Name of the file that stores the user's progress in the course, next to the automatic saves.
const COURSE_PROGRESS_FILE: &str = "course";
/// Upper limit of random seeds, so that they are easy to read out and to type.
const SEED_LIMIT: u64 = 1_000_000;

/// How often to check whether the user has cancelled loading a large save.
const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Store for SaveFolders {
    fn list(&self) -> Vec<OpenRow> {
        super::listing::list_saves_as_open_dialog_rows(self)
    }

    fn load_run(&self, name: &str, watcher: &Watcher) -> Result<SavedRun, StoreError> {
        let name = expand_typed_path(name);
        if self.is_large(&name) {
            load_save_with_cancellable_wait(self.clone(), name, watcher)
        } else {
            SaveFolders::load_run(self, &name).map_err(StoreError::from)
        }
    }

    fn task(&self, name: &str) -> Option<TaskText> {
        let path = self.file_of(&expand_typed_path(name))?;
        let text = read_text(&path, PREVIEWED_MAX).ok()?;
        if !homework::is_task(&text) {
            return None;
        }
        Some(TaskText::of(text, &path.display().to_string()))
    }

    fn script(&self, path: &Path) -> Option<Script> {
        Script::read_up_to(path, SUBMISSION_BYTES_MAX).ok()
    }

    /// Rejects standard input, pipes and devices. Reading a pipe would block until its writer
    /// closes it.
    fn check_ready(&self, name: &str) -> Result<(), StoreError> {
        let name = expand_typed_path(name);
        let path = Path::new(&name);
        let is_special_file = || path.exists() && !path.is_file() && !path.is_dir();
        if name == STDIN || is_special_file() {
            return Err(StoreError::NotAFile(name));
        }
        Ok(())
    }

    fn is_large(&self, name: &str) -> bool {
        let Some(path) = self.file_of(&expand_typed_path(name)) else {
            return false;
        };
        std::fs::metadata(path).is_ok_and(|metadata| metadata.len() > PREVIEWED_MAX)
    }

    fn remember(&self, name: &str) {
        if let Some(path) = self.file_of(&expand_typed_path(name)) {
            SaveFolders::remember(self, &path);
        }
    }

    fn load_automatic(&self, name: &str) -> Option<Result<SavedRun, StoreError>> {
        let path = self.automatic(name)?;
        if !path.exists() {
            return None;
        }
        Some(SaveFolders::load_run(self, name).map_err(StoreError::from))
    }

    fn save_automatic(&mut self, name: &str, run: &SavedRun) -> Result<PathBuf, StoreError> {
        self.write_automatic(name, run).map_err(StoreError::from)
    }

    fn save_run(
        &mut self,
        name: &str,
        run: &SavedRun,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, StoreError> {
        let path = self.target(&expand_typed_path(name))?;

        // Check this first. Otherwise the user would wait for a long run to be serialized before
        // being asked whether to replace the file.
        if overwrite == Overwrite::Ask && path.is_file() {
            // Don't ask about a file that can't be replaced anyway.
            OutputKind::Save.check_replaceable(&path)?;
            return Err(StoreError::Exists(path));
        }

        let written = self.write_run(&path, run, overwrite)?;
        Self::remember(self, &written.path);
        Ok(written)
    }

    fn path(&self, name: &str, extension: &str) -> PathBuf {
        let path = PathBuf::from(expand_typed_path(name));
        if path.extension().is_some() {
            path
        } else {
            path.with_extension(extension)
        }
    }

    fn write(&mut self, path: &Path, text: &str, overwrite: Overwrite) -> Result<PathBuf, StoreError> {
        save::write_text(path, text, overwrite).map_err(StoreError::from)
    }

    fn write_output(
        &mut self,
        kind: OutputKind,
        path: &Path,
        text: &str,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, StoreError> {
        SaveFolders::write_output(self, kind, path, text, overwrite).map_err(StoreError::from)
    }

    fn lecture(&self, name: &str) -> Option<Result<Lecture, DocumentError>> {
        self.check_ready(name).ok()?;
        Lecture::in_file(&expand_typed_path(name))
    }

    fn read_markdown_lecture(&self, name: &str) -> Option<Result<String, StoreError>> {
        let name = expand_typed_path(name);
        let path = Path::new(&name);

        // A missing file counts if it is named like Markdown, so that the user gets the read error.
        let may_be_markdown = path.is_file() || (!path.exists() && has_markdown_extension(&name));
        if !may_be_markdown {
            return None;
        }

        match read_text(path, LECTURE_BYTES_MAX) {
            Ok(text) if is_markdown_lecture(&name, &text) => Some(Ok(text)),
            // The file may be too large for a lecture because an earlier release wrote a save
            // under this name. So report the error only if it doesn't load as a save either.
            Err(source) if has_markdown_extension(&name) && self.load(&name).is_err() => {
                let path = path.to_owned();
                Some(Err(SaveError::Text { path, source }.into()))
            }
            Ok(_) | Err(_) => None,
        }
    }

    fn read_picture(&self, path: &Path) -> Result<Vec<u8>, PictureError> {
        let metadata = path.metadata().map_err(|_| PictureError::Missing)?;

        // Reading a pipe or a device could take forever.
        if !metadata.is_file() {
            return Err(PictureError::Missing);
        }
        if metadata.len() > PICTURE_BYTES_MAX {
            return Err(PictureError::TooLarge);
        }

        std::fs::read(path).map_err(|_| PictureError::Missing)
    }

    fn leaves_folder(&self, folder: &Path, path: &Path) -> bool {
        // Compare the real locations, with symbolic links resolved.
        if let Ok(real_folder) = folder.join(".").canonicalize()
            && let Ok(real_path) = path.canonicalize()
        {
            return !real_path.starts_with(real_folder);
        }

        // Judge a missing file by its path alone, so that a lecture can't probe which files exist.
        let Ok(relative_path) = path.strip_prefix(folder) else {
            return true;
        };
        parse_path_within_folder(&relative_path.to_string_lossy()).is_none()
    }

    fn save_folders(&self) -> Option<&SaveFolders> {
        Some(self)
    }

    fn machine_vtable(&self) -> &'static MachineVtable {
        self.machine_vtable()
    }

    fn stamp_save(&self, name: &str) -> Option<(String, u128)> {
        let path = self
            .file_of(&expand_typed_path(name))
            .or_else(|| find_file_replaced_by_saving(self, name))?;

        // Find the simplest name under which saving replaces this file. The bare name is not always
        // enough, because the file can be outside the folder that bare names are saved to.
        let candidate_names = [path.file_stem()?.to_str()?, name, path.to_str()?];
        let save_name = candidate_names
            .into_iter()
            .find(|candidate| find_file_replaced_by_saving(self, candidate).as_ref() == Some(&path))?;

        // Hash only the size and the modification time. Reading a large save would block the
        // screen.
        let metadata = std::fs::metadata(&path).ok()?;
        let stamp = digest(&format!("{} {:?}", metadata.len(), metadata.modified().ok()?));
        Some((save_name.to_owned(), stamp))
    }

    fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), StoreError> {
        super::speaker::write_speaker_notes_file(self, notes)
    }

    fn course_progress(&self) -> Option<Result<String, StoreError>> {
        let path = self
            .automatic(COURSE_PROGRESS_FILE)
            .filter(|path| path.exists())?;
        let text = read_text(&path, PREVIEWED_MAX);
        Some(text.map_err(|source| SaveError::Text { path, source }.into()))
    }

    fn keep_course_progress(&mut self, text: &str) -> Result<(), StoreError> {
        let path = self.automatic(COURSE_PROGRESS_FILE).ok_or(SaveError::NoPlace)?;
        let to_error = |source| StoreError::Write {
            path: path.clone(),
            source,
        };

        if let Some(folder) = path.parent() {
            std::fs::create_dir_all(folder).map_err(to_error)?;
        }
        save::place::put_unsynced(&path, text).map_err(to_error)
    }

    fn seed(&self) -> u64 {
        drawn_seed()
    }
}

/// Loads a save on another thread, while this thread reports progress to `watcher` and lets the
/// user cancel.
fn load_save_with_cancellable_wait(
    save_folders: SaveFolders,
    name: String,
    watcher: &Watcher,
) -> Result<SavedRun, StoreError> {
    let (sender, receiver) = crossbeam_channel::bounded(1);
    let load = move || {
        // Sending fails if the user has cancelled.
        let _ = sender.send(save_folders.load_run(&name));
    };
    thread::Builder::new()
        .name("load".to_owned())
        .spawn(load)
        .map_err(StoreError::NoThread)?;

    let mut work = Work::new(watcher, "opening a large save", VirtualTime::default());
    loop {
        match receiver.recv_timeout(CANCEL_POLL_INTERVAL) {
            Ok(result) => return result.map_err(StoreError::from),
            Err(RecvTimeoutError::Disconnected) => return Err(StoreError::LoaderPanicked),
            Err(RecvTimeoutError::Timeout) => {}
        }

        let should_continue = work.goes_on(VirtualTime::default());
        if !should_continue {
            // The thread still finishes reading the file, and its result is dropped.
            return Err(StoreError::Cancelled);
        }
    }
}

/// Returns the existing file that saving under `name` would replace.
fn find_file_replaced_by_saving(save_folders: &SaveFolders, name: &str) -> Option<PathBuf> {
    let path = save_folders.target(&expand_typed_path(name)).ok()?;
    path.is_file().then_some(path)
}

/// Returns a random seed for a new cluster, with up to six digits.
pub fn drawn_seed() -> u64 {
    RandomState::new().build_hasher().finish() % SEED_LIMIT
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An optimised build can load the file before the watcher is first asked.
    #[cfg(debug_assertions)]
    #[test]
    #[ignore = "slow; ./check runs it"]
    fn loading_a_large_save_can_be_stopped() {
        use crate::cluster::clock::Clock;

        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("large.ron");
        let shipped = save::shipped("figure-8").unwrap().unwrap();
        save::write(&path, &shipped, save::Overwrite::Ask).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        // Comments make the file large, and its contents stay the same.
        let comment = format!("// {}\n", "x".repeat(96));
        std::fs::write(&path, comment.repeat(1 << 17) + &text).unwrap();
        let name = path.to_str().unwrap();
        let save_folders = SaveFolders::new(folder.path(), None);
        assert!(Store::is_large(&save_folders, name));

        let cancelling_watcher = Watcher::new(Clock::STOPPED, |_| false);
        let error = Store::load_run(&save_folders, name, &cancelling_watcher).unwrap_err();
        assert!(matches!(error, StoreError::Cancelled), "{error}");

        let patient_watcher = Watcher::default();
        assert_eq!(
            Store::load_run(&save_folders, name, &patient_watcher)
                .unwrap()
                .save
                .title,
            shipped.title
        );
    }

    #[test]
    fn expands_leading_tilde_to_home_directory() {
        let home = etcetera::home_dir().unwrap();
        assert_eq!(Path::new(&expand_typed_path("~/a/b.ron")), home.join("a/b.ron"));
        assert_eq!(Path::new(&expand_typed_path("~")), home);
        assert_eq!(
            SaveFolders::here().path("~/picture", "svg"),
            home.join("picture.svg")
        );
        for other in ["~anna/b.ron", "a/~/b.ron", "b~", ""] {
            assert_eq!(expand_typed_path(other), other);
        }
    }
}
