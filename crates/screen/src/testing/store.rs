//! An in-memory file store for tests. Its files have the same contents as files on a disk.

#![expect(
    clippy::disallowed_types,
    reason = "`Slots` must be `Sync`, and a test has one thread"
)]

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};

use raft_play_files::save;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::{BYTES_MAX, Overwrite, SavedRun};
use raft_play_files::teaching::slides::has_markdown_extension;
use raft_simulator::playground::MachineVtable;

use crate::cluster::progress::Watcher;
use crate::state::view::OpenRow;
use crate::store::history::Slots;
use crate::store::host::{Store, StoreError};

/// Maps file names to their contents. Clones share the same files.
#[derive(Clone, Default)]
pub(crate) struct MemoryStore(Arc<Mutex<BTreeMap<String, String>>>);

impl MemoryStore {
    fn lock_files(&self) -> MutexGuard<'_, BTreeMap<String, String>> {
        self.0.lock().unwrap()
    }

    /// Returns the contents of a file, or `None` if it doesn't exist.
    pub(crate) fn read_file(&self, name: &str) -> Option<String> {
        self.lock_files().get(name).cloned()
    }

    /// Creates or overwrites a file.
    pub(crate) fn write_file(&self, name: &str, text: &str) {
        self.lock_files().insert(name.to_owned(), text.to_owned());
    }
}

impl Store for MemoryStore {
    fn list(&self) -> Vec<OpenRow> {
        let row = |name: &String| OpenRow {
            name: name.clone(),
            title: "a save".to_owned(),
            origin: "memory".to_owned(),
        };
        self.lock_files().keys().map(row).collect()
    }

    fn load_run(&self, name: &str, _: &Watcher) -> Result<SavedRun, StoreError> {
        let run = match (self.read_file(name), save::shipped(name)) {
            (Some(text), _) => SavedRun::parse(&text, name, MachineVtable::key_value()),
            (None, Some(scene)) => scene.map(SavedRun::from),
            (None, None) => return Err(StoreError::Host(format!("there is no save `{name}`"))),
        };
        Ok(run?)
    }

    fn load_automatic(&self, name: &str) -> Option<Result<SavedRun, StoreError>> {
        self.read_file(name)
            .map(|_| self.load_run(name, &Watcher::default()))
    }

    fn read_markdown_lecture(&self, name: &str) -> Option<Result<String, StoreError>> {
        if !has_markdown_extension(name) {
            return None;
        }
        self.read_file(name).map(Ok)
    }

    fn stamp_save(&self, name: &str) -> Option<(String, u128)> {
        let is_automatic = name == "last" || name.starts_with("previous");
        if is_automatic {
            return None;
        }

        let text = self.read_file(name)?;
        Some((name.to_owned(), raft_play_files::digest::digest(&text)))
    }

    fn save_run(
        &mut self,
        name: &str,
        run: &SavedRun,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, StoreError> {
        self.write_output(
            OutputKind::Save,
            Path::new(name),
            &run.text(BYTES_MAX).unwrap(),
            overwrite,
        )
    }

    fn save_automatic(&mut self, name: &str, run: &SavedRun) -> Result<PathBuf, StoreError> {
        self.write_file(name, &run.text(BYTES_MAX).unwrap());
        Ok(name.into())
    }

    fn path(&self, name: &str, extension: &str) -> PathBuf {
        match Path::new(name) {
            path if path.extension().is_some() => path.to_owned(),
            path => path.with_extension(extension),
        }
    }

    fn write(&mut self, path: &Path, text: &str, overwrite: Overwrite) -> Result<PathBuf, StoreError> {
        let name = path.to_str().unwrap();
        if overwrite == Overwrite::Ask && self.read_file(name).is_some() {
            return Err(StoreError::Exists(path.to_owned()));
        }

        self.write_file(name, text);
        Ok(path.to_owned())
    }

    fn seed(&self) -> u64 {
        1
    }
}

impl Slots for MemoryStore {
    fn size(&self, name: &str) -> Option<u64> {
        self.lock_files().get(name).map(|text| text.len() as u64)
    }

    fn read(&self, name: &str, max_length: usize) -> Option<String> {
        Some(self.lock_files().get(name)?.chars().take(max_length).collect())
    }

    fn write(&self, name: &str, text: &str) -> Result<(), StoreError> {
        self.write_file(name, text);
        Ok(())
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), StoreError> {
        let text = self.lock_files().remove(from).ok_or(StoreError::Gone)?;
        self.write_file(to, &text);
        Ok(())
    }

    fn remove(&self, name: &str) {
        self.lock_files().remove(name);
    }

    fn limits(&self) -> (u64, u64) {
        (BYTES_MAX, BYTES_MAX)
    }

    fn date(&self) -> String {
        "2026-01-01 09:00".to_owned()
    }
}
