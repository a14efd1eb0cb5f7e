//! Temporary copies of the student's folders, in which the tests run. A test finds the same files
//! as under `go test`, but can't change the originals.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use std::{fs, io};

use crossbeam_channel::{Receiver, Sender, unbounded};
use tempfile::TempDir;

/// Maximum number of files and folders in a copy, and their maximum size in bytes. The nearest ones come first.
const ENTRIES_MAX: usize = 5_000;
const BYTES_MAX: u64 = 64 << 20;

/// All paths below a folder. Only regular files have a stamp.
type FileListing = BTreeMap<PathBuf, Option<FileStamp>>;

/// The metadata that shows whether a file has changed.
#[derive(PartialEq, Eq)]
struct FileStamp {
    size: u64,
    modified: Option<SystemTime>,
}

pub(super) struct GoLabFolderPool {
    lab_folder: PathBuf,
    /// The folder of the tested package, relative to `lab_folder`.
    tested_folder: PathBuf,
    /// Relative to `lab_folder`. A folder comes before its contents.
    paths_to_copy: Vec<PathBuf>,
    /// The two ends of a queue of copies that no run has changed.
    reusable_sender: Sender<TestRunFolders>,
    reusable_receiver: Receiver<TestRunFolders>,
}

/// The folders of one run.
pub struct TestRunFolders {
    root: TempDir,
    listing_before_run: FileListing,
}

impl GoLabFolderPool {
    /// `tested_folder` must be `lab_folder`, or below it.
    pub(super) fn new(lab_folder: &Path, tested_folder: &Path) -> Self {
        let (reusable_sender, reusable_receiver) = unbounded();
        Self {
            lab_folder: lab_folder.to_owned(),
            tested_folder: to_relative_path(tested_folder, lab_folder),
            paths_to_copy: select_paths_to_copy(lab_folder, tested_folder),
            reusable_sender,
            reusable_receiver,
        }
    }

    /// Returns an unchanged copy of the student's folders. Reuses one if possible, and otherwise
    /// creates one in `parent`.
    pub(super) fn acquire_copy(&self, parent: &Path) -> io::Result<TestRunFolders> {
        if let Ok(folders) = self.reusable_receiver.try_recv() {
            return Ok(folders);
        }

        let mut folders = TestRunFolders {
            root: tempfile::tempdir_in(parent)?,
            listing_before_run: FileListing::new(),
        };
        fs::create_dir_all(self.tested_folder_in(&folders))?;
        fs::create_dir(folders.temp_folder())?;

        for path in &self.paths_to_copy {
            let source = self.lab_folder.join(path);
            let destination = folders.lab_folder().join(path);
            if source.is_dir() {
                fs::create_dir_all(destination)?;
            } else {
                // Skip an unreadable file. A test could not use it under `go test` either.
                drop(fs::copy(source, destination));
            }
        }

        folders.listing_before_run = list_files_recursively(folders.root.path());
        Ok(folders)
    }

    /// Returns the folder of the tested package within a copy.
    pub(super) fn tested_folder_in(&self, folders: &TestRunFolders) -> PathBuf {
        folders.lab_folder().join(&self.tested_folder)
    }

    /// Puts a copy back into the pool. If the run has changed the copy, returns it instead.
    pub(super) fn release_if_unchanged(&self, folders: TestRunFolders) -> Option<TestRunFolders> {
        if list_files_recursively(folders.root.path()) != folders.listing_before_run {
            return Some(folders);
        }

        match self.reusable_sender.send(folders) {
            Ok(()) => None,
            Err(error) => Some(error.into_inner()),
        }
    }
}

impl TestRunFolders {
    /// Returns the copy of the lab folder. It is called `src`, because the tester of 2026 looks for
    /// that name in its path.
    fn lab_folder(&self) -> PathBuf {
        self.root.path().join("src")
    }

    /// Returns the folder that the run gets as `TMPDIR`.
    pub(super) fn temp_folder(&self) -> PathBuf {
        self.root.path().join("tmp")
    }

    /// Returns the files that the run has created or changed, each as a pair of the relative path
    /// to show to the student and the full path.
    pub fn list_written_files(&self) -> Vec<(PathBuf, PathBuf)> {
        let mut written_files = Vec::new();
        for (path, stamp) in list_files_recursively(self.root.path()) {
            let is_file = stamp.is_some();
            let is_unchanged = self.listing_before_run.get(&path) == Some(&stamp);
            if !is_file || is_unchanged {
                continue;
            }

            let relative_path = path
                .strip_prefix(self.lab_folder())
                .or_else(|_| path.strip_prefix(self.root.path()))
                .unwrap_or(&path)
                .to_owned();
            written_files.push((relative_path, path));
        }
        written_files
    }

    /// Copies the written files to a folder that outlives this process, and returns its path.
    /// Returns `None` if the run has written no file.
    pub fn save_written_files(&self) -> io::Result<Option<PathBuf>> {
        let files = self.list_written_files();
        if files.is_empty() {
            return Ok(None);
        }

        let output_folder = tempfile::Builder::new().prefix("golab-files-").tempdir()?;
        for (relative_path, source) in files {
            let destination = output_folder.path().join(relative_path);
            if let Some(parent) = destination.parent() {
                fs::create_dir_all(parent)?;
            }
            fs::copy(source, destination)?;
        }
        Ok(Some(output_folder.keep()))
    }
}

/// Returns `path` relative to `base`, or unchanged if it is not below `base`.
fn to_relative_path(path: &Path, base: &Path) -> PathBuf {
    path.strip_prefix(base).unwrap_or(path).to_owned()
}

/// Selects files and folders, up to `ENTRIES_MAX` and `BYTES_MAX`. The returned paths are relative
/// to `lab_folder`.
///
/// Searches breadth-first below the tested package, then below its parent, and so on. So the limits
/// cut off the files that are farthest from the tests.
fn select_paths_to_copy(lab_folder: &Path, tested_folder: &Path) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    let mut total_bytes = 0;
    let mut visited_folders = BTreeSet::new();

    for ancestor in tested_folder
        .ancestors()
        .take_while(|ancestor| ancestor.starts_with(lab_folder))
    {
        let mut queue = VecDeque::from([ancestor.to_owned()]);
        while let Some(folder) = queue.pop_front() {
            if paths.len() >= ENTRIES_MAX {
                return paths;
            }
            let is_first_visit = visited_folders.insert(folder.clone());
            if !is_first_visit {
                continue;
            }

            for path in list_folder_without_git(&folder)
                .into_iter()
                .take(ENTRIES_MAX - paths.len())
            {
                let size = path.metadata().map_or(u64::MAX, |metadata| metadata.len());
                if path.is_dir() {
                    paths.push(to_relative_path(&path, lab_folder));
                    if !path.is_symlink() {
                        queue.push_back(path);
                    }
                } else if path.is_file() && size <= BYTES_MAX - total_bytes {
                    total_bytes += size;
                    paths.push(to_relative_path(&path, lab_folder));
                }
            }
        }
    }
    paths
}

/// Returns the sorted entries of a folder, except `.git`. An unreadable folder counts as empty.
fn list_folder_without_git(folder: &Path) -> BTreeSet<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else {
        return BTreeSet::new();
    };
    entries
        .flatten()
        .map(|entry| entry.path())
        .filter(|path| !path.ends_with(".git"))
        .collect()
}

/// Lists everything below `root`, without following symlinks.
fn list_files_recursively(root: &Path) -> FileListing {
    let mut listing = FileListing::new();
    let mut pending_folders = vec![root.to_owned()];
    while let Some(folder) = pending_folders.pop() {
        for path in list_folder_without_git(&folder) {
            let Ok(metadata) = path.symlink_metadata() else {
                continue;
            };
            if metadata.is_dir() {
                pending_folders.push(path.clone());
            }

            let stamp = metadata.is_file().then(|| FileStamp {
                size: metadata.len(),
                modified: metadata.modified().ok(),
            });
            listing.insert(path, stamp);
        }
    }
    listing
}
