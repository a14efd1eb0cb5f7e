//! Copies of the student's folders, in which the tests run. So a test finds the files that it finds under
//! `go test`, and changes none of them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crossbeam_channel::{Receiver, Sender, unbounded};
use tempfile::TempDir;

/// Maximum number of files and folders in a copy, and their maximum size in bytes. The nearest ones come first.
const ENTRIES_MAX: usize = 5_000;
const BYTES_MAX: u64 = 64 << 20;

/// The size and the time of each file. A folder has `None`.
type FileListing = BTreeMap<PathBuf, Option<(u64, Option<SystemTime>)>>;

pub(super) struct GoLabFolderPool {
    home: PathBuf,
    /// The tested package, and the entries to copy, from `home`. A folder comes before its entries.
    package: PathBuf,
    entries: Vec<PathBuf>,
    /// The copies that no run has changed.
    unused: (Sender<TestRunFolders>, Receiver<TestRunFolders>),
}

/// The folders of one run.
pub struct TestRunFolders {
    root: TempDir,
    before: FileListing,
}

impl GoLabFolderPool {
    /// `package` must be `home`, or below it.
    pub(super) fn of(home: &Path, package: &Path) -> Self {
        let relative = |path: &Path| path.strip_prefix(home).unwrap_or(path).to_owned();
        let mut entries = Vec::new();
        let mut bytes = 0;
        let mut seen = BTreeSet::new();
        for top in package.ancestors().take_while(|top| top.starts_with(home)) {
            let mut folders = VecDeque::from([top.to_owned()]);
            while let Some(folder) = folders.pop_front().filter(|_| entries.len() < ENTRIES_MAX) {
                if !seen.insert(folder.clone()) {
                    continue;
                }
                for path in children(&folder).into_iter().take(ENTRIES_MAX - entries.len()) {
                    let size = path.metadata().map_or(u64::MAX, |metadata| metadata.len());
                    if path.is_dir() {
                        entries.push(relative(&path));
                        folders.extend((!path.is_symlink()).then_some(path));
                    } else if path.is_file() && size <= BYTES_MAX - bytes {
                        bytes += size;
                        entries.push(relative(&path));
                    }
                }
            }
        }

        Self {
            home: home.to_owned(),
            package: relative(package),
            entries,
            unused: unbounded(),
        }
    }

    /// Returns a copy that is as the student's folders are. A new one is made in `parent`.
    pub(super) fn take(&self, parent: &Path) -> io::Result<TestRunFolders> {
        if let Ok(folders) = self.unused.1.try_recv() {
            return Ok(folders);
        }

        let mut folders = TestRunFolders {
            root: tempfile::tempdir_in(parent)?,
            before: FileListing::new(),
        };
        fs::create_dir_all(self.package_in(&folders))?;
        fs::create_dir(folders.temporary())?;
        for entry in &self.entries {
            let (from, to) = (self.home.join(entry), folders.home().join(entry));
            if from.is_dir() {
                fs::create_dir_all(to)?;
            } else {
                // A file that can't be read is missing, as it would be of no use under `go test`.
                drop(fs::copy(from, to));
            }
        }

        folders.before = listing(folders.root.path());
        Ok(folders)
    }

    pub(super) fn package_in(&self, folders: &TestRunFolders) -> PathBuf {
        folders.home().join(&self.package)
    }

    /// Takes a copy back for the next run. Returns it instead if the run has changed it.
    pub(super) fn give_back(&self, folders: TestRunFolders) -> Option<TestRunFolders> {
        if listing(folders.root.path()) != folders.before {
            return Some(folders);
        }
        self.unused
            .0
            .send(folders)
            .err()
            .map(crossbeam_channel::SendError::into_inner)
    }
}

impl TestRunFolders {
    /// The tester of 2026 looks for `src` in its folder's path.
    fn home(&self) -> PathBuf {
        self.root.path().join("src")
    }

    pub(super) fn temporary(&self) -> PathBuf {
        self.root.path().join("tmp")
    }

    /// Returns the files that the run has written, each with its name for the student.
    pub fn written(&self) -> Vec<(PathBuf, PathBuf)> {
        let mut files = listing(self.root.path());
        files.retain(|path, now| now.is_some() && self.before.get(path) != Some(now));

        let name = |path: &PathBuf| {
            let name = path
                .strip_prefix(self.home())
                .or_else(|_| path.strip_prefix(self.root.path()));
            name.unwrap_or(path).to_owned()
        };
        files.into_keys().map(|path| (name(&path), path)).collect()
    }

    /// Copies the written files to a folder that stays, and returns it. `None` if there are none.
    pub fn keep(&self) -> io::Result<Option<PathBuf>> {
        let files = self.written();
        if files.is_empty() {
            return Ok(None);
        }

        let kept = tempfile::Builder::new().prefix("golab-files-").tempdir()?;
        for (name, from) in files {
            let to = kept.path().join(name);
            to.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::copy(from, to)?;
        }
        Ok(Some(kept.keep()))
    }
}

/// Returns the entries of a folder in order, without the history of Git.
fn children(folder: &Path) -> BTreeSet<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .map(|entry| entry.path())
        .filter(|path| !path.ends_with(".git"))
        .collect()
}

fn listing(root: &Path) -> FileListing {
    let mut listing = FileListing::new();
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        for path in children(&folder) {
            let Ok(metadata) = path.symlink_metadata() else {
                continue;
            };
            folders.extend(metadata.is_dir().then(|| path.clone()));
            listing.insert(
                path,
                metadata
                    .is_file()
                    .then(|| (metadata.len(), metadata.modified().ok())),
            );
        }
    }
    listing
}
