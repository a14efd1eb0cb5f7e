//! Stores the history of automatic saves as files in the user's state folder.

use std::any::Any;
use std::fs::{self, File, TryLockError};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, SystemTime};

use raft_play_files::save;
use raft_play_files::save::{Overwrite, SaveError, SaveFolders};

use super::listing::format_local_time;
use crate::store::history::Slots;
use crate::store::host::{Store, StoreError};

/// Maximum size of all automatic saves on a disk, in bytes.
const HISTORY_BYTES_MAX: u64 = 512 << 20;
/// Number of attempts to lock the history. It is limited, so that a window that is suspended while
/// it saves can't block the other windows.
const LOCK_ATTEMPTS: u32 = 500;
const LOCK_RETRY_DELAY: Duration = Duration::from_millis(20);

/// Returns the path of the automatic save `name`, or an error if there is no state folder.
fn slot_path(save_folders: &SaveFolders, name: &str) -> Result<PathBuf, StoreError> {
    Ok(save_folders.automatic(name).ok_or(SaveError::NoPlace)?)
}

fn to_write_error(path: &Path, source: io::Error) -> StoreError {
    let path = path.to_owned();
    SaveError::Write { path, source }.into()
}

impl Slots for SaveFolders {
    fn size(&self, name: &str) -> Option<u64> {
        let path = self.automatic(name)?;
        let metadata = fs::symlink_metadata(path).ok()?;
        Some(metadata.len())
    }

    fn read(&self, name: &str, max_bytes: usize) -> Option<String> {
        let path = self.automatic(name).filter(|path| path.is_file())?;
        let file = File::open(path).ok()?;

        let mut bytes = Vec::new();
        file.take(max_bytes as u64).read_to_end(&mut bytes).ok()?;
        Some(String::from_utf8_lossy(&bytes).into_owned())
    }

    fn write(&self, name: &str, text: &str) -> Result<(), StoreError> {
        let path = slot_path(self, name)?;
        if let Some(folder) = path.parent() {
            fs::create_dir_all(folder).map_err(|source| to_write_error(&path, source))?;
        }

        save::write_text(&path, text, Overwrite::Replace)?;
        Ok(())
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), StoreError> {
        let new_path = slot_path(self, to)?;
        let old_path = slot_path(self, from)?;
        fs::rename(old_path, &new_path).map_err(|source| to_write_error(&new_path, source))
    }

    fn remove(&self, name: &str) {
        if let Some(path) = self.automatic(name) {
            // Ignore errors, because a leftover file only makes the history longer.
            let _ = fs::remove_file(path);
        }
    }

    fn limits(&self) -> (u64, u64) {
        (self.bytes_max(), HISTORY_BYTES_MAX)
    }

    #[expect(
        clippy::disallowed_methods,
        reason = "the user sees this date in the list of saves"
    )]
    fn date(&self) -> String {
        format_local_time(SystemTime::now())
    }

    fn lock(&self) -> Option<Box<dyn Any>> {
        let path = self.automatic("history")?.with_extension("lock");
        fs::create_dir_all(path.parent()?).ok()?;
        let file = File::create(path).ok()?;

        // If locking fails or takes too long, the caller proceeds without the lock.
        for _ in 0..LOCK_ATTEMPTS {
            match file.try_lock() {
                Err(TryLockError::WouldBlock) => thread::sleep(LOCK_RETRY_DELAY),
                Ok(()) | Err(TryLockError::Error(_)) => break,
            }
        }

        // Dropping the file releases the lock.
        Some(Box::new(file))
    }

    fn spawn(&self, job: Box<dyn FnOnce() + Send>) {
        // If the thread can't be started, the job is dropped, and the caller reports that.
        let _ = thread::Builder::new().name("save".to_owned()).spawn(job);
    }

    fn store(&self) -> Option<Box<dyn Store + Send>> {
        Some(Box::new(self.clone()))
    }
}
