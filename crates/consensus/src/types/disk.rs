//! Byte-level disk interface of the log store.
//!
//! The implementations are real files, memory, and a simulated disk. In a power failure the
//! simulated disk loses everything that a real file system may lose.

use std::io;
use std::sync::Arc;

/// A file that any thread can read at any position.
#[expect(
    clippy::len_without_is_empty,
    reason = "the length is a question to the operating system"
)]
pub trait ReadAt: Send + Sync {
    /// Returns the length in bytes.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system.
    fn len(&self) -> io::Result<u64>;

    /// Fills the buffer with the bytes that start at `offset`.
    ///
    /// # Errors
    ///
    /// Returns the error of the operating system, or `UnexpectedEof` if the file is too short.
    fn read_exact_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()>;
}

/// A flat directory of files that belongs to one server.
///
/// A write is visible to readers immediately, but it survives a power failure only after a sync:
///
/// - A write to a file is durable when [`settle`](Self::settle) has received a sync that began after
///   the write.
/// - Creations, renames and removals are durable when a later
///   [`sync_directory`](Self::sync_directory) has returned.
///
/// A sync has three steps, so that the slow one can run on another thread.
/// [`begin_sync`](Self::begin_sync) selects the data, [`sync`](Self::sync) makes it durable, and
/// [`settle`](Self::settle) records the success.
///
/// # Errors
///
/// Each method returns the error of the operating system or an equivalent one, such as `NotFound`,
/// `StorageFull` or `AlreadyExists`. After a failed sync of a file, a later successful one proves
/// nothing: the operating system may have marked unwritten pages as clean.
pub trait Disk: Send {
    /// A sync that has not run yet. It can move to another thread.
    type Sync: Send + 'static;
    /// A successful sync that was not settled yet.
    type Synced: Send + 'static;
    /// Handle to the same directory for another thread.
    type Shared: Disk + 'static;

    /// Returns the names of all files in ascending order.
    fn list(&self) -> io::Result<Vec<String>>;

    /// Returns the contents of a file.
    fn read(&self, name: &str) -> io::Result<Vec<u8>>;

    /// Opens a file for partial reads. Returns `None` if the disk supports only
    /// [`read`](Self::read).
    fn open(&self, _name: &str) -> io::Result<Option<Arc<dyn ReadAt>>> {
        Ok(None)
    }

    /// Returns a handle to the same directory for another thread. Returns `None` if the disk does
    /// not support this.
    ///
    /// The two handles must never write to the same file.
    fn share(&self) -> Option<Self::Shared> {
        None
    }

    /// Creates an empty file. Fails if the file exists.
    fn create(&mut self, name: &str) -> io::Result<()>;

    /// Writes at `offset` and extends the file if necessary. A partial write is an error.
    fn write_at(&mut self, name: &str, offset: u64, bytes: &[u8]) -> io::Result<()>;

    /// Truncates a file, or extends it with zeros.
    fn set_len(&mut self, name: &str, len: u64) -> io::Result<()>;

    /// Renames a file. An existing file with the new name is replaced.
    fn rename(&mut self, from: &str, to: &str) -> io::Result<()>;

    /// Deletes a file.
    fn remove(&mut self, name: &str) -> io::Result<()>;

    /// Makes all earlier creations, renames and removals durable.
    fn sync_directory(&mut self) -> io::Result<()>;

    /// Starts a sync of everything that was written to a file so far.
    fn begin_sync(&mut self, name: &str) -> io::Result<Self::Sync>;

    /// Makes the data durable. Blocks until the device has finished.
    fn sync(sync: Self::Sync) -> io::Result<Self::Synced>;

    /// Records that a sync has succeeded.
    fn settle(&mut self, synced: Self::Synced);

    /// Performs all three steps of a sync.
    fn sync_now(&mut self, name: &str) -> io::Result<()> {
        let sync = self.begin_sync(name)?;
        let synced = Self::sync(sync)?;
        self.settle(synced);
        Ok(())
    }
}
