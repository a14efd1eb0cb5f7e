//! File storage for the screen: saves in their folders, and scripts and images under the names that
//! the user types.

use std::hash::{BuildHasher, Hasher, RandomState};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use crossbeam_channel::RecvTimeoutError;
use raft_consensus::types::VirtualTime;
use raft_play_files::__private::played_by;
use raft_play_files::__private::slides::{
    LESSON_BYTES_MAX, PICTURE_BYTES_MAX, PictureError, is_lesson, is_lesson_name, within_folder,
};
use raft_play_files::digest::digest;
use raft_play_files::homework::{SUBMISSION_BYTES_MAX, TaskText};
use raft_play_files::lecture::{Lecture, SpeakerNotes};
use raft_play_files::save::script::Script;
use raft_play_files::save::text::{STDIN, read_text};
use raft_play_files::save::{DocumentError, Save, SaveError, SavedRun, Shelf};
use raft_play_files::{homework, save};
use raft_play_system::shell::SHELL;
use raft_simulator::__private::MachineVtable;

use crate::cluster::progress::{Watcher, Work};
use crate::state::view::OpenRow;
use crate::store::host::{Overwrite, Refusal, Store};

/// Maximum size of saves that have a preview, in bytes.
const PREVIEWED_MAX: u64 = 1 << 20;

/// Name of the file with the progress in the course. It is next to the automatic saves.
const PROGRESS: &str = "course";
/// Upper limit of random seeds, so that they are easy to read out and to type.
const SEEDS: u64 = 1_000_000;

/// Time between two checks whether the user stops the loading.
const FRAME: Duration = Duration::from_millis(50);

impl Store for Shelf {
    fn list(&self) -> Vec<OpenRow> {
        super::listing::rows(self)
    }

    fn load(&self, name: &str) -> Result<Save, String> {
        self.load(&typed_path(name)).map_err(|error| error.to_string())
    }

    fn load_large(&self, name: &str, watcher: &Watcher) -> Result<Save, String> {
        Store::load_run(self, name, watcher).map(|run| run.save)
    }

    fn load_run(&self, name: &str, watcher: &Watcher) -> Result<SavedRun, String> {
        let (saves, name) = (self.clone(), typed_path(name));
        if !self.is_large(&name) {
            return saves.load_run(&name).map_err(|error| error.to_string());
        }
        let (sender, loaded) = crossbeam_channel::bounded(1);
        let load = move || {
            // The channel is closed if the user has stopped the loading.
            let _ = sender.send(saves.load_run(&name));
        };
        thread::Builder::new()
            .name("load".to_owned())
            .spawn(load)
            .map_err(|error| format!("can't start a thread to load the save: {error}"))?;
        let mut work = Work::new(watcher, "opening a large save", VirtualTime::default());
        loop {
            match loaded.recv_timeout(FRAME) {
                Ok(save) => return save.map_err(|error| error.to_string()),
                Err(RecvTimeoutError::Disconnected) => {
                    return Err("internal error: loading the save panicked".to_owned());
                }
                Err(RecvTimeoutError::Timeout) if work.goes_on(VirtualTime::default()) => {}
                // The thread ends when it has read the file. Its result is dropped.
                Err(RecvTimeoutError::Timeout) => return Err("Stopped. The save was not opened".to_owned()),
            }
        }
    }

    fn task(&self, name: &str) -> Option<TaskText> {
        let path = self.file_of(&typed_path(name))?;
        let text = read_text(&path, PREVIEWED_MAX).ok()?;
        homework::is_task(&text).then(|| TaskText::of(text, &path.display().to_string()))
    }

    fn script(&self, path: &Path) -> Option<Script> {
        Script::read_up_to(path, SUBMISSION_BYTES_MAX).ok()
    }

    /// Reading a pipe would block until its writer closes it.
    fn check_ready(&self, name: &str) -> Result<(), String> {
        let name = typed_path(name);
        let path = Path::new(&name);
        let is_slow = name == STDIN || path.exists() && !path.is_file() && !path.is_dir();
        if is_slow {
            return Err(format!(
                "{name} is not a file. Only `raft-play --load` reads pipes"
            ));
        }
        Ok(())
    }

    fn is_large(&self, name: &str) -> bool {
        let file = self.file_of(&typed_path(name));
        let file = file.and_then(|path| std::fs::metadata(path).ok());
        file.is_some_and(|file| file.len() > PREVIEWED_MAX)
    }

    fn remember(&self, name: &str) {
        if let Some(path) = self.file_of(&typed_path(name)) {
            self.remember(&path);
        }
    }

    fn save(&mut self, name: &str, save: &Save, overwrite: Overwrite) -> Result<PathBuf, Refusal> {
        self.save_run(name, &save.clone().into(), overwrite)
    }

    fn load_automatic(&self, name: &str) -> Option<Result<SavedRun, String>> {
        self.automatic(name)?
            .exists()
            .then(|| self.load_run(name).map_err(|error| error.to_string()))
    }

    fn save_automatic(&mut self, name: &str, run: &SavedRun) -> Result<PathBuf, String> {
        self.write_automatic(name, run).map_err(|error| error.to_string())
    }

    fn save_run(&mut self, name: &str, run: &SavedRun, overwrite: Overwrite) -> Result<PathBuf, Refusal> {
        let path = self.target(&typed_path(name)).map_err(refusal)?;
        if overwrite == Overwrite::No && path.is_file() {
            // Otherwise the question would come only after the text of a long run is made.
            return Err(Refusal::Exists(path));
        }
        let path = self.write_run(&path, run, mode(overwrite)).map_err(refusal)?;
        Self::remember(self, &path);
        Ok(path)
    }

    fn save_last(&mut self, save: &Save) -> Result<PathBuf, String> {
        self.write_last(save).map_err(|error| error.to_string())
    }

    fn save_previous(&mut self, save: &Save) -> Result<(), String> {
        self.write_previous(save)
            .map(drop)
            .map_err(|error| error.to_string())
    }

    fn save_unfinished(&mut self, name: &str, save: &Save) -> Result<(), String> {
        self.write_unfinished(name, save)
            .map(drop)
            .map_err(|error| error.to_string())
    }

    fn path(&self, name: &str, extension: &str) -> PathBuf {
        let path = PathBuf::from(typed_path(name));
        if path.extension().is_some() {
            path
        } else {
            path.with_extension(extension)
        }
    }

    fn write(&mut self, path: &Path, text: &str, overwrite: Overwrite) -> Result<PathBuf, Refusal> {
        save::write_text(path, text, mode(overwrite)).map_err(refusal)
    }

    fn lecture(&self, name: &str) -> Option<Result<Lecture, DocumentError>> {
        self.check_ready(name).ok()?;
        Lecture::in_file(&typed_path(name))
    }

    fn __private_lesson(&self, name: &str) -> Option<Result<String, String>> {
        let name = typed_path(name);
        let path = Some(Path::new(&name))
            .filter(|path| path.is_file() || !path.exists() && is_lesson_name(&name))?;
        match read_text(path, LESSON_BYTES_MAX) {
            Ok(text) => is_lesson(&name, &text).then_some(Ok(text)),
            // An earlier release can have written a large save under this name.
            Err(error) => {
                (is_lesson_name(&name) && self.load(&name).is_err()).then(|| Err(format!("{name}: {error}")))
            }
        }
    }

    fn __private_picture(&self, path: &Path) -> Result<Vec<u8>, PictureError> {
        // Reading a pipe or a device could take forever.
        let metadata = path.metadata().ok().filter(std::fs::Metadata::is_file);
        if metadata.ok_or(PictureError::Missing)?.len() > PICTURE_BYTES_MAX {
            return Err(PictureError::TooLarge);
        }
        std::fs::read(path).map_err(|_| PictureError::Missing)
    }

    fn __private_leaves(&self, folder: &Path, path: &Path) -> bool {
        // A file that is missing is judged by its name, so that a lesson can't find out which files exist.
        let by_name = || {
            let rest = path.strip_prefix(folder).ok();
            rest.and_then(|rest| within_folder(&rest.to_string_lossy()))
                .is_none()
        };
        match (folder.join(".").canonicalize(), path.canonicalize()) {
            (Ok(folder), Ok(path)) => !path.starts_with(folder),
            _ => by_name(),
        }
    }

    fn __private_shelf(&self) -> Option<&Shelf> {
        Some(self)
    }

    fn __private_played(&self) -> &'static MachineVtable {
        played_by(self)
    }

    fn __private_stamp(&self, name: &str) -> Option<(String, u128)> {
        let written = |name: &str| self.target(&typed_path(name)).ok().filter(|path| path.is_file());
        let path = self.file_of(&typed_path(name)).or_else(|| written(name))?;

        // A save can be in another folder than the one that its plain name is written to.
        let forms = [path.file_stem()?.to_str()?, name, path.to_str()?];
        let name = forms
            .into_iter()
            .find(|name| written(name).as_ref() == Some(&path))?;

        // Reading a large save would stop the screen.
        let file = std::fs::metadata(&path).ok()?;
        let stamp = digest(&format!("{} {:?}", file.len(), file.modified().ok()?));
        Some((name.to_owned(), stamp))
    }

    fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), String> {
        super::speaker::publish(notes)
    }

    fn course_progress(&self) -> Option<Result<String, String>> {
        let path = self.automatic(PROGRESS).filter(|path| path.exists())?;
        let text = read_text(&path, PREVIEWED_MAX);
        Some(text.map_err(|error| format!("{}: {error}", path.display())))
    }

    fn keep_course_progress(&mut self, text: &str) -> Result<(), String> {
        let path = self.automatic(PROGRESS).ok_or(SaveError::NoPlace.to_string())?;
        let folder = path.parent().map_or(Ok(()), std::fs::create_dir_all);
        let written = folder.and_then(|()| save::place::put_unsynced(&path, text));
        written.map_err(|error| format!("{}: {error}", path.display()))
    }

    fn seed(&self) -> u64 {
        drawn_seed()
    }
}

fn mode(overwrite: Overwrite) -> save::Overwrite {
    match overwrite {
        Overwrite::Yes => save::Overwrite::Replace,
        Overwrite::No => save::Overwrite::Ask,
    }
}

/// Reads a path as shells do: removes the quoting of a dropped file, and replaces a leading `~` with
/// the user's home directory.
fn typed_path(name: &str) -> String {
    let name = SHELL.dropped_path(name);
    let rest = name
        .strip_prefix('~')
        .filter(|rest| rest.is_empty() || rest.starts_with(std::path::is_separator));
    match (rest, etcetera::home_dir()) {
        (Some(rest), Ok(home)) => format!("{}{rest}", home.display()),
        (Some(_), Err(_)) | (None, _) => name,
    }
}

fn refusal(error: SaveError) -> Refusal {
    match error {
        SaveError::Exists { path } => Refusal::Exists(path),
        other => Refusal::Failed(other.to_string()),
    }
}

/// Returns a random seed.
pub fn drawn_seed() -> u64 {
    RandomState::new().build_hasher().finish() % SEEDS
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::clock::Clock;

    #[test]
    fn loading_a_large_save_can_be_stopped() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("large.ron");
        let shipped = save::shipped("figure-8").unwrap().unwrap();
        save::write(&path, &shipped, save::Overwrite::Ask).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        // Comments make the file large, and its contents stay the same.
        let comment = format!("// {}\n", "x".repeat(96));
        std::fs::write(&path, comment.repeat(1 << 17) + &text).unwrap();
        let name = path.to_str().unwrap();
        let shelf = Shelf::new(folder.path(), None);
        assert!(Store::is_large(&shelf, name));
        let stops = Watcher::new(Clock::STOPPED, |_| false);
        let stopped = shelf.load_large(name, &stops).unwrap_err();
        assert!(stopped.starts_with("Stopped."), "{stopped}");
        let waits = Watcher::default();
        assert_eq!(shelf.load_large(name, &waits).unwrap().title, shipped.title);
    }

    #[test]
    fn a_tilde_at_the_beginning_of_a_path_is_the_home_directory() {
        let home = etcetera::home_dir().unwrap();
        assert_eq!(Path::new(&typed_path("~/a/b.ron")), home.join("a/b.ron"));
        assert_eq!(Path::new(&typed_path("~")), home);
        assert_eq!(Shelf::here().path("~/picture", "svg"), home.join("picture.svg"));
        for other in ["~anna/b.ron", "a/~/b.ron", "b~", ""] {
            assert_eq!(typed_path(other), other);
        }
    }
}
