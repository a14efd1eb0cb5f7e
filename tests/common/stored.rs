//! The files in `tests/released`, each with a JSON file that says what its release showed.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

pub const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released");

/// Returns the files of all releases in folders with this name.
pub fn files(kind: &str) -> Vec<PathBuf> {
    let entries = |folder: PathBuf| {
        fs::read_dir(folder)
            .into_iter()
            .flatten()
            .map(|entry| entry.unwrap().path())
    };
    let mut files: Vec<PathBuf> = entries(RELEASED.into())
        .flat_map(|release| entries(release.join(kind)))
        .collect();
    assert!(!files.is_empty(), "{kind}");
    files.sort();
    files
}

/// Returns the path of each file with this ending, and what it must show.
pub fn stored(kind: &str, ending: &str) -> impl Iterator<Item = (String, Value)> {
    let notes = files(kind)
        .into_iter()
        .filter(|path| path.extension().is_some_and(|own| own == "json"));
    notes.map(move |note| {
        println!("{}", note.display());
        (
            note.with_extension(ending).display().to_string(),
            serde_json::from_slice(&fs::read(note).unwrap()).unwrap(),
        )
    })
}

pub fn unpacked(archive: impl AsRef<Path>) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(fs::File::open(archive).unwrap()))
        .unpack(&folder)
        .unwrap();
    folder
}
