//! Removes old files on another thread. Freeing a large file can take longer than many syncs.

use std::hash::{Hash, Hasher};
use std::panic::AssertUnwindSafe;
use std::thread::{self, JoinHandle};

use raft_consensus::types::disk::Disk;

/// The thread of a removal that may still be running.
///
/// It is not part of a log's state: a clone has no thread, and all values are equal.
#[derive(Debug, Default)]
pub(super) struct BackgroundFileRemoval(Option<AssertUnwindSafe<JoinHandle<()>>>);

impl BackgroundFileRemoval {
    /// Starts to remove the files, in the given order.
    ///
    /// Errors are ignored. A leftover file does no harm, and the next removal includes it again.
    pub(super) fn start(mut disk: impl Disk + 'static, names: Vec<String>) -> Self {
        let remove = move || names.iter().for_each(|name| drop(disk.remove(name)));
        let thread = thread::Builder::new()
            .name("raft-removal".to_owned())
            .spawn(remove);
        Self(thread.ok().map(AssertUnwindSafe))
    }
}

/// The thread keeps the directory locked, so it must end with the log.
impl Drop for BackgroundFileRemoval {
    fn drop(&mut self) {
        if let Some(AssertUnwindSafe(thread)) = self.0.take() {
            drop(thread.join());
        }
    }
}

impl Clone for BackgroundFileRemoval {
    fn clone(&self) -> Self {
        Self(None)
    }
}

impl PartialEq for BackgroundFileRemoval {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for BackgroundFileRemoval {}

impl Hash for BackgroundFileRemoval {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
