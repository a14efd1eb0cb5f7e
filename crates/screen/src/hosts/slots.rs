//! The history of the user's work in the user's state folder.

use std::any::Any;
use std::fs::{self, File, TryLockError};
use std::io::Read as _;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, SystemTime};

use raft_play_files::save;
use raft_play_files::save::{Overwrite, SaveError, Shelf};

use super::listing::date_of;
use crate::store::history::Slots;
use crate::store::simulated::Store;

/// Maximum size of all automatic saves on a disk, in bytes.
const HISTORY_BYTES_MAX: u64 = 512 << 20;
/// Number of tries to lock the history. A window that is stopped while it saves must not stop the others.
const LOCK_TRIES: u32 = 500;
const LOCK_PAUSE: Duration = Duration::from_millis(20);

fn path_of(shelf: &Shelf, name: &str) -> Result<PathBuf, String> {
    shelf
        .automatic(name)
        .ok_or_else(|| SaveError::NoPlace.to_string())
}

impl Slots for Shelf {
    fn size(&self, name: &str) -> Option<u64> {
        Some(fs::symlink_metadata(self.automatic(name)?).ok()?.len())
    }

    fn read(&self, name: &str, most: usize) -> Option<String> {
        let path = self.automatic(name).filter(|path| path.is_file())?;
        let mut bytes = Vec::new();
        File::open(path)
            .ok()?
            .take(most as u64)
            .read_to_end(&mut bytes)
            .ok()?;
        Some(String::from_utf8_lossy(&bytes).into_owned())
    }

    fn write(&self, name: &str, text: &str) -> Result<(), String> {
        let path = path_of(self, name)?;
        let folder = path.parent().map_or(Ok(()), fs::create_dir_all);
        let written = folder.map_err(|source| SaveError::Write {
            path: path.clone(),
            source,
        });
        let written = written.and_then(|()| save::write_text(&path, text, Overwrite::Replace));
        written.map(drop).map_err(|error| error.to_string())
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), String> {
        let path = path_of(self, to)?;
        fs::rename(path_of(self, from)?, &path)
            .map_err(|source| SaveError::Write { path, source }.to_string())
    }

    fn remove(&self, name: &str) {
        // A file that stays only makes the history longer.
        let _ = self.automatic(name).map(fs::remove_file);
    }

    fn limits(&self) -> (u64, u64) {
        (self.bytes_max(), HISTORY_BYTES_MAX)
    }

    #[expect(
        clippy::disallowed_methods,
        reason = "the user sees this date in the list of saves"
    )]
    fn date(&self) -> String {
        date_of(SystemTime::now())
    }

    fn lock(&self) -> Option<Box<dyn Any>> {
        let path = self.automatic("history")?.with_extension("lock");
        fs::create_dir_all(path.parent()?).ok()?;
        let file = File::create(path).ok()?;
        for _ in 0..LOCK_TRIES {
            match file.try_lock() {
                Err(TryLockError::WouldBlock) => thread::sleep(LOCK_PAUSE),
                Ok(()) | Err(TryLockError::Error(_)) => break,
            }
        }
        Some(Box::new(file))
    }

    fn spawn(&self, job: Box<dyn FnOnce() + Send>) {
        // Without a thread the job is dropped, and its caller reports that.
        let _ = thread::Builder::new().name("save".to_owned()).spawn(job);
    }

    fn store(&self) -> Option<Box<dyn Store + Send>> {
        Some(Box::new(self.clone()))
    }
}
