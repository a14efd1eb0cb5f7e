//! Lists folders of the repository.

use std::path::{Path, PathBuf};

/// Returns the paths in a folder, in order. Skips hidden files, such as the `.DS_Store` of macOS.
pub fn list_visible(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let folder = folder.as_ref();
    let entries = std::fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));

    let mut paths: Vec<PathBuf> = entries
        .map(Result::unwrap)
        .filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."))
        .map(|entry| entry.path())
        .collect();
    paths.sort();
    paths
}
