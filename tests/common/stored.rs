//! The files in `tests/released`, each with a JSON file that says what its release showed.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::listing::list_visible;

pub const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released");

/// Returns the files of all releases in folders with this name.
pub fn files(kind: &str) -> Vec<PathBuf> {
    let folders = list_visible(RELEASED)
        .into_iter()
        .map(|release| release.join(kind));
    let files: Vec<PathBuf> = folders
        .filter(|folder| folder.is_dir())
        .flat_map(list_visible)
        .collect();
    assert!(!files.is_empty(), "{kind}");
    files
}

/// Returns the path of each file with this ending, and what it must show.
pub fn stored(kind: &str, ending: &str) -> impl Iterator<Item = (String, Value)> {
    let notes = files(kind)
        .into_iter()
        .filter(|path| path.extension().is_some_and(|own| own == "json"));
    notes.map(move |note| {
        println!("{}", note.display());
        let mut expected = serde_json::from_slice(&fs::read(&note).unwrap()).unwrap();
        if note.starts_with(Path::new(RELEASED).join("b45fcc47")) {
            remove_request_counts(&mut expected);
        }
        (note.with_extension(ending).display().to_string(), expected)
    })
}

/// Removes `clients` from each `shows`.
///
/// The samples of 0.2.0 count the requests of the run that wrote them. The tests read a cluster with
/// `run`, which counts only its own requests, and did so in 0.2.0 too.
fn remove_request_counts(expected: &mut Value) {
    if let Some(Value::Object(shows)) = expected.get_mut("shows") {
        shows.remove("clients");
    }
    for list in ["past", "slides"] {
        if let Some(Value::Array(steps)) = expected.get_mut(list) {
            steps.iter_mut().for_each(remove_request_counts);
        }
    }
}

pub fn unpacked(archive: impl AsRef<Path>) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(fs::File::open(archive).unwrap()))
        .unpack(&folder)
        .unwrap();
    folder
}
