//! A directory of the file system as a [`Disk`].
//!
//! Opening takes an exclusive lock on the file `lock` in the directory, so that only one process
//! can use it. The operating system releases the lock when the process ends, even after a crash.
//!
//! Only regular files directly in the directory are read, written and listed. Symbolic links are
//! refused. This does not protect against another process that replaces a file by a link between
//! the check and the opening.
//!
//! A file stays open from its first write until that write is synced. Otherwise the error of a
//! failed write-back could get lost, and the later sync would succeed.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use raft_consensus::types::disk::{Disk, ReadAt};

use super::Syncing;
use super::name::{self, LOCK};
use super::ownership::{create_folders, inherit_owner};

/// A directory of the file system, locked for this process.
#[derive(Debug)]
pub struct RealDisk {
    directory: PathBuf,
    /// The files that are open for writing, by name.
    files: BTreeMap<String, WritableFile>,
    lock: Arc<DirectoryLock>,
    /// The directory, if it lies in the locked one.
    subdirectory: Option<FileIdentity>,
    syncing: Syncing,
}

/// The locked file of a directory.
#[derive(Debug)]
struct DirectoryLock {
    file: File,
    directory: FileIdentity,
}

/// A path, and the inode that it first referred to. Detects a file that was moved, deleted or replaced.
#[derive(Clone, Debug)]
struct FileIdentity {
    path: PathBuf,
    inode: u64,
}

impl FileIdentity {
    /// Records the current inode at `path`. The file must stay open, so that its inode number is not reused.
    fn from_path(path: &Path) -> io::Result<Self> {
        // A relative path can be empty.
        let path = std::path::absolute(Path::new(".").join(path))?;
        let inode = inode_at(&path)?;
        Ok(Self { path, inode })
    }

    /// Fails if the path no longer refers to this file. The next start would not find the file, so no write
    /// to it is durable.
    ///
    /// On exFAT, macOS gives an empty file another inode number at its first write. So the current number of
    /// `open_file`, if given, replaces the recorded one.
    fn check_path_still_names_file(&self, open_file: Option<&File>) -> io::Result<()> {
        let reason = match inode_at(&self.path) {
            Ok(inode) => {
                let expected_inode = match open_file {
                    Some(file) => inode_of(file)?,
                    None => self.inode,
                };
                if inode == expected_inode {
                    return Ok(());
                }
                "it was replaced while the server ran, so the server has lost its data"
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {
                "it was moved or deleted while the server ran. If a folder was renamed, start the server with \
                 the new path. Otherwise it has lost its data"
            }
            Err(error) => return Err(error),
        };
        Err(io::Error::new(ErrorKind::NotFound, reason))
    }
}

/// Closing the file is not enough. If another thread is starting a program, the child process has a
/// copy of each open file for a moment, and that copy would keep the lock.
impl Drop for DirectoryLock {
    fn drop(&mut self) {
        drop(self.file.unlock());
    }
}

/// A file open for writing.
#[derive(Debug)]
struct WritableFile {
    file: Arc<File>,
    identity: FileIdentity,
    /// Number of changes made through this handle.
    change_count: u64,
    /// Number of those changes that are synced.
    synced_change_count: u64,
    /// See [`forbid_deletion`].
    deletion_guard: Option<File>,
}

/// A sync of one file of a [`RealDisk`].
#[derive(Debug)]
pub struct RealSync {
    name: String,
    file: Arc<File>,
    /// The file's `change_count` when the sync began.
    through: u64,
    syncing: Syncing,
}

/// Reason why a directory can't be opened.
#[derive(Debug, thiserror::Error)]
pub enum DirectoryError {
    /// Another process, or another part of this process, has locked the directory.
    #[error("{}: in use by another process; stop it, or use another directory", path.display())]
    InUse {
        /// The directory.
        path: PathBuf,
    },
    /// The operating system returned an error.
    #[error("{}: {source}", path.display())]
    Io {
        /// The directory, or its lock file.
        path: PathBuf,
        /// Cause.
        source: io::Error,
    },
}

impl RealDisk {
    /// Opens and locks a directory. Creates it if it does not exist.
    pub fn open(directory: &Path) -> Result<Self, DirectoryError> {
        Self::open_with(directory, Syncing::Required)
    }

    /// Like [`open`](Self::open), for copies of a log. The log of a real server is safe only with
    /// [`Syncing::Required`].
    pub fn open_with(directory: &Path, syncing: Syncing) -> Result<Self, DirectoryError> {
        let created =
            create_directory_durably(directory, syncing).and_then(|()| FileIdentity::from_path(directory));
        let identity = created.map_err(|source| DirectoryError::Io {
            path: directory.into(),
            source,
        })?;

        let path = directory.join(LOCK);
        let lock = open_lock_file(&path).map_err(|source| DirectoryError::Io {
            path: path.clone(),
            source,
        })?;
        match lock.try_lock() {
            Ok(()) => Ok(Self {
                directory: directory.into(),
                files: BTreeMap::new(),
                lock: Arc::new(DirectoryLock {
                    file: lock,
                    directory: identity,
                }),
                subdirectory: None,
                syncing,
            }),
            Err(TryLockError::WouldBlock) => Err(DirectoryError::InUse {
                path: directory.into(),
            }),
            Err(TryLockError::Error(source)) => Err(DirectoryError::Io { path, source }),
        }
    }

    /// Opens a directory in this one, and creates it if it does not exist. It shares this directory's lock,
    /// and so keeps no file open, which would stop a user on Windows from deleting it.
    #[doc(hidden)]
    pub fn open_subdirectory(&self, name: &str) -> io::Result<Self> {
        self.check_directory_is_in_place()?;

        let directory = self.directory.join(name);
        create_directory_durably(&directory, self.syncing)?;
        Ok(Self {
            subdirectory: Some(FileIdentity::from_path(&directory)?),
            directory,
            files: BTreeMap::new(),
            lock: Arc::clone(&self.lock),
            syncing: self.syncing,
        })
    }

    /// Fails if the directory was moved, deleted or replaced since it was opened.
    fn check_directory_is_in_place(&self) -> io::Result<()> {
        self.lock.directory.check_path_still_names_file(None)?;
        match &self.subdirectory {
            Some(subdirectory) => subdirectory.check_path_still_names_file(None),
            None => Ok(()),
        }
    }

    /// Path of the directory.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// How the disk syncs its files.
    #[doc(hidden)]
    pub const fn syncing(&self) -> Syncing {
        self.syncing
    }

    /// Returns the path of `name`, or an error if it is not an existing regular file.
    fn existing_path(&self, name: &str) -> io::Result<PathBuf> {
        name::check_file_name(name)?;
        let path = self.directory.join(name);
        require_regular(&path)?;
        Ok(path)
    }

    /// Drops the file's [deletion guard](forbid_deletion), so that the file can be removed or renamed.
    fn allow_deletion(&mut self, name: &str) {
        if let Some(file) = self.files.get_mut(name) {
            file.deletion_guard = None;
        }
    }

    /// Returns the handle of an existing file, and opens the file for writing if needed.
    fn writable_file(&mut self, name: &str) -> io::Result<&mut WritableFile> {
        if !self.files.contains_key(name) {
            self.check_directory_is_in_place()?;
            let file = OpenOptions::new()
                .read(true)
                .write(true)
                .open(self.existing_path(name)?)?;
            self.files.insert(
                name.to_owned(),
                WritableFile::new(file, &self.directory.join(name))?,
            );
        }
        self.files.get_mut(name).ok_or_else(|| ErrorKind::NotFound.into())
    }
}

impl WritableFile {
    fn new(file: File, path: &Path) -> io::Result<Self> {
        Ok(Self {
            file: Arc::new(file),
            identity: FileIdentity::from_path(path)?,
            change_count: 0,
            synced_change_count: 0,
            deletion_guard: forbid_deletion(path)?,
        })
    }
}

/// Opens the lock file, or creates it. Refuses anything but a regular file.
fn open_lock_file(path: &Path) -> io::Result<File> {
    match File::create_new(path) {
        Ok(file) => {
            inherit_owner(&file, path);
            Ok(file)
        }
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            require_regular(path)?;
            OpenOptions::new().write(true).open(path)
        }
        Err(error) => Err(error),
    }
}

/// Creates a file that only its owner may read and write. Fails if the path exists, even as a link.
pub(crate) fn create_private_file(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let file = options.read(true).write(true).create_new(true).open(path)?;
    inherit_owner(&file, path);
    Ok(file)
}

/// Returns an error if `path` is not a regular file. Symbolic links count as not regular.
fn require_regular(path: &Path) -> io::Result<()> {
    if fs::symlink_metadata(path)?.file_type().is_file() {
        return Ok(());
    }
    Err(io::Error::new(
        ErrorKind::InvalidInput,
        format!("{}: not a regular file", path.display()),
    ))
}

impl Disk for RealDisk {
    type Sync = RealSync;
    type Synced = RealSync;
    type Shared = Self;

    fn list(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.directory)? {
            let entry = entry?;
            let Ok(name) = entry.file_name().into_string() else {
                continue;
            };
            if name::is_valid(&name) && entry.file_type()?.is_file() {
                names.push(name);
            }
        }
        names.sort_unstable();
        Ok(names)
    }

    fn read(&self, name: &str) -> io::Result<Vec<u8>> {
        fs::read(self.existing_path(name)?)
    }

    fn open(&self, name: &str) -> io::Result<Option<Arc<dyn ReadAt>>> {
        let file = File::open(self.existing_path(name)?)?;
        Ok(Some(Arc::new(ReadOnlyFile(file))))
    }

    fn share(&self) -> Option<Self> {
        Some(Self {
            directory: self.directory.clone(),
            files: BTreeMap::new(),
            lock: Arc::clone(&self.lock),
            subdirectory: self.subdirectory.clone(),
            syncing: self.syncing,
        })
    }

    fn create(&mut self, name: &str) -> io::Result<()> {
        name::check_file_name(name)?;
        let path = self.directory.join(name);
        self.check_directory_is_in_place()?;

        let file = create_private_file(&path)?;
        self.files
            .insert(name.to_owned(), WritableFile::new(file, &path)?);
        Ok(())
    }

    fn write_at(&mut self, name: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let file = self.writable_file(name)?;
        file.change_count += 1;
        write_all_at(&file.file, offset, bytes)
    }

    fn set_len(&mut self, name: &str, len: u64) -> io::Result<()> {
        let file = self.writable_file(name)?;
        file.change_count += 1;
        file.file.set_len(len)
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        name::check_file_name(to)?;
        self.allow_deletion(from);
        self.allow_deletion(to);
        fs::rename(self.existing_path(from)?, self.directory.join(to))?;

        // A file that had the name `to` is gone. An open handle of the renamed file moves to the new name.
        self.files.remove(to);
        if let Some(mut file) = self.files.remove(from) {
            file.identity = FileIdentity::from_path(&self.directory.join(to))?;
            file.deletion_guard = forbid_deletion(&self.directory.join(to))?;
            self.files.insert(to.to_owned(), file);
        }

        let reopen = || OpenOptions::new().write(true).open(self.directory.join(to));
        self.syncing.sync_new_name(reopen)
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        self.check_directory_is_in_place()?;
        self.allow_deletion(name);
        fs::remove_file(self.existing_path(name)?)?;
        self.files.remove(name);
        Ok(())
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        // Close the files whose changes are all synced. The others must stay open: see the module's comment.
        self.files
            .retain(|_, file| file.synced_change_count < file.change_count);
        self.syncing.folder(&self.directory).map(drop)
    }

    fn begin_sync(&mut self, name: &str) -> io::Result<RealSync> {
        let file = self.writable_file(name)?;
        file.identity.check_path_still_names_file(Some(&file.file))?;
        Ok(RealSync {
            name: name.to_owned(),
            file: Arc::clone(&file.file),
            through: file.change_count,
            syncing: self.syncing,
        })
    }

    fn sync(sync: RealSync) -> io::Result<RealSync> {
        sync.syncing.file(&sync.file)?;
        Ok(sync)
    }

    fn settle(&mut self, synced: RealSync) {
        // Since the sync began, the file may have been renamed, or another file may have taken its
        // name.
        if let Some(file) = self.files.get_mut(&synced.name)
            && Arc::ptr_eq(&file.file, &synced.file)
        {
            file.synced_change_count = file.synced_change_count.max(synced.through);
        }
    }
}

/// Creates a directory and its missing parents, and syncs each parent. Otherwise a power failure
/// could remove a directory whose files are synced.
fn create_directory_durably(directory: &Path, syncing: Syncing) -> io::Result<()> {
    let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !path.exists();
    let missing: Vec<&Path> = directory.ancestors().take_while(is_missing).collect();

    #[cfg_attr(not(unix), expect(unused_mut, reason = "only Unix has a mode"))]
    let mut builder = fs::DirBuilder::new();
    // The log contains all data, so other users of the computer must not read it.
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    create_folders(&builder, directory)?;

    for parent in missing.into_iter().filter_map(Path::parent) {
        // The parent of a relative path can be empty.
        syncing.folder(&Path::new(".").join(parent))?;
    }
    Ok(())
}

#[cfg(unix)]
fn write_all_at(file: &File, offset: u64, bytes: &[u8]) -> io::Result<()> {
    std::os::unix::fs::FileExt::write_all_at(file, bytes, offset)
}

#[cfg(not(unix))]
fn write_all_at(mut file: &File, offset: u64, bytes: &[u8]) -> io::Result<()> {
    use std::io::{Seek as _, SeekFrom, Write as _};
    file.seek(SeekFrom::Start(offset))?;
    file.write_all(bytes)
}

/// A file that is open for reading only.
struct ReadOnlyFile(File);

impl ReadAt for ReadOnlyFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.len())
    }

    #[cfg(unix)]
    fn read_exact_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        std::os::unix::fs::FileExt::read_exact_at(&self.0, buffer, offset)
    }

    #[cfg(windows)]
    fn read_exact_at(&self, mut offset: u64, mut buffer: &mut [u8]) -> io::Result<()> {
        while !buffer.is_empty() {
            let count = std::os::windows::fs::FileExt::seek_read(&self.0, buffer, offset)?;
            if count == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            offset += count as u64;
            buffer = &mut buffer[count..];
        }
        Ok(())
    }

    /// WebAssembly in a browser has no files, so none can have been opened.
    #[cfg(not(any(unix, windows)))]
    fn read_exact_at(&self, _: u64, _: &mut [u8]) -> io::Result<()> {
        Err(ErrorKind::Unsupported.into())
    }
}

/// Returns the inode number of the file at a path.
#[cfg(unix)]
fn inode_at(path: &Path) -> io::Result<u64> {
    use std::os::unix::fs::MetadataExt as _;
    #[cfg(target_os = "linux")]
    if let Some(inode) = statx_inode(rustix::fs::CWD, path) {
        return Ok(inode);
    }
    Ok(fs::metadata(path)?.ino())
}

/// Like [`inode_at`], for an open file.
#[cfg(unix)]
fn inode_of(file: &File) -> io::Result<u64> {
    use std::os::unix::fs::MetadataExt as _;
    #[cfg(target_os = "linux")]
    if let Some(inode) = statx_inode(file, Path::new("")) {
        return Ok(inode);
    }
    Ok(file.metadata()?.ino())
}

/// Returns the inode number of `path`, relative to `base`. An empty path means `base` itself.
///
/// Requests only the inode number. Once a process has read the timestamps of a file, Linux records exact ones
/// at the next write, which makes the sync slower.
#[cfg(target_os = "linux")]
fn statx_inode(base: impl std::os::fd::AsFd, path: &Path) -> Option<u64> {
    use rustix::fs::{AtFlags, StatxFlags, statx};
    let status = statx(base, path, AtFlags::EMPTY_PATH, StatxFlags::INO).ok()?;
    (status.stx_mask & StatxFlags::INO.bits() != 0).then_some(status.stx_ino)
}

#[cfg(not(unix))]
fn inode_of(_: &File) -> io::Result<u64> {
    inode_at(Path::new(""))
}

/// On Windows, [`forbid_deletion`] keeps each file at its path.
#[cfg(not(unix))]
#[expect(
    clippy::unnecessary_wraps,
    reason = "the same signature as on Unix, where it can fail"
)]
fn inode_at(_: &Path) -> io::Result<u64> {
    Ok(0)
}

/// Returns a handle that keeps all processes from deleting or moving the file while it is open. It is
/// not the handle for writing, because a running sync keeps that one open.
#[cfg(windows)]
fn forbid_deletion(path: &Path) -> io::Result<Option<File>> {
    use std::os::windows::fs::OpenOptionsExt as _;
    const SHARE_READ_AND_WRITE: u32 = 0x1 | 0x2;
    OpenOptions::new()
        .read(true)
        .share_mode(SHARE_READ_AND_WRITE)
        .open(path)
        .map(Some)
}

/// Only Windows can forbid deletion. Unix notices it with [`FileIdentity::check_path_still_names_file`].
#[cfg(not(windows))]
#[expect(clippy::unnecessary_wraps, reason = "the same signature as on Windows")]
fn forbid_deletion(_: &Path) -> io::Result<Option<File>> {
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(unix)]
    fn nothing_is_durable_in_a_folder_that_was_replaced() {
        let home = tempfile::tempdir().unwrap();
        let folder = home.path().join("server");
        let mut disk = RealDisk::open(&folder).unwrap();
        disk.create("log").unwrap();
        disk.sync_now("log").unwrap();

        fs::rename(&folder, home.path().join("old")).unwrap();
        fs::create_dir(&folder).unwrap();
        fs::write(folder.join("log"), "").unwrap();

        let reopened = disk.share().unwrap().write_at("log", 0, b"x");
        for result in [
            disk.sync_now("log"),
            reopened,
            disk.create("next"),
            disk.remove("log"),
        ] {
            assert!(result.unwrap_err().to_string().contains("replaced"));
        }
    }

    #[test]
    fn a_copy_of_the_open_file_does_not_keep_the_lock() {
        let folder = tempfile::tempdir().unwrap();
        let disk = RealDisk::open(folder.path()).unwrap();
        let _as_in_a_child = disk.lock.file.try_clone().unwrap();

        drop(disk.share());
        assert!(RealDisk::open(folder.path()).is_err());

        drop(disk);
        assert!(RealDisk::open(folder.path()).is_ok());
    }

    #[cfg(unix)]
    #[test]
    fn a_file_whose_number_has_changed_is_not_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let mut disk = RealDisk::open(folder.path()).unwrap();
        disk.create("log").unwrap();
        disk.writable_file("log").unwrap().identity.inode += 1;
        disk.begin_sync("log").unwrap();

        fs::write(folder.path().join("other"), "").unwrap();
        fs::rename(folder.path().join("other"), folder.path().join("log")).unwrap();
        assert!(
            disk.begin_sync("log")
                .unwrap_err()
                .to_string()
                .contains("replaced")
        );
    }
}
