//! Keeps the labels of typed logs in a data folder.
//!
//! Earlier releases refuse a new field in the description of the cluster, but they ignore a further file.

use std::path::Path;

use raft_play_files::__private::LogTableLabels;
use raft_play_files::save;
use raft_play_files::save::Overwrite;
use raft_play_files::save::text::read_text;

use crate::error::CliError;

const FILE: &str = "labels.ron";
/// Maximum size of the file, in bytes.
const BYTES_MAX: u64 = 64 << 10;

/// Returns the labels in a folder, or `None` if it has none.
pub(crate) fn read(folder: &Path) -> Result<Option<LogTableLabels>, CliError> {
    let path = folder.join(FILE);
    if !path.exists() {
        return Ok(None);
    }

    let wrong = |problem: String| {
        CliError::Usage(format!(
            "{}: {problem}. Delete this file to go on without the servers' names",
            path.display()
        ))
    };
    let text = read_text(&path, BYTES_MAX).map_err(|error| wrong(error.to_string()))?;
    save::ron_options()
        .from_str(&text)
        .map(Some)
        .map_err(|error| wrong(error.to_string()))
}

/// Writes the labels of the cluster that has just begun in a folder.
pub(crate) fn write(folder: &Path, labels: Option<&LogTableLabels>) -> Result<(), CliError> {
    let path = folder.join(FILE);
    if let Some(labels) = labels.filter(|labels| **labels != LogTableLabels::default() && !path.exists()) {
        let text = save::ron_options()
            .to_string(labels)
            .expect("names and a number can be written");
        save::write_text(&path, &text, Overwrite::Replace)?;
    }
    Ok(())
}
