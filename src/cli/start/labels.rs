//! Stores the labels of typed logs in a data folder.
//!
//! They have a separate file, because earlier releases reject a new field in the description of the
//! cluster, but ignore an additional file.

use std::path::Path;

use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::save;
use raft_play_files::save::Overwrite;
use raft_play_files::save::text::read_text;

use crate::error::CliError;

const FILE_NAME: &str = "labels.ron";
/// Maximum size of the file, in bytes.
const BYTES_MAX: u64 = 64 << 10;

/// Returns the labels in a data folder, or `None` if it has none.
pub(crate) fn read_labels(folder: &Path) -> Result<Option<LogTableLabels>, CliError> {
    let path = folder.join(FILE_NAME);
    if !path.exists() {
        return Ok(None);
    }

    let invalid_file = |problem: String| {
        CliError::Usage(format!(
            "{}: {problem}. Delete this file to go on without the servers' names",
            path.display()
        ))
    };
    // Reading a pipe or a device might never end.
    if !path.is_file() {
        return Err(invalid_file("it is not a file".to_owned()));
    }
    let text = read_text(&path, BYTES_MAX).map_err(|error| invalid_file(error.to_string()))?;
    let labels = save::ron_options()
        .from_str(&text)
        .map_err(|error| invalid_file(error.to_string()))?;
    Ok(Some(labels))
}

/// Writes the labels of a newly started cluster to its data folder. Does nothing if they are the
/// default ones, or if the folder already has labels.
pub(crate) fn write_labels(folder: &Path, labels: Option<&LogTableLabels>) -> Result<(), CliError> {
    let Some(labels) = labels else {
        return Ok(());
    };
    let path = folder.join(FILE_NAME);
    if *labels == LogTableLabels::default() || path.exists() {
        return Ok(());
    }

    let text = save::ron_options()
        .to_string(labels)
        .expect("names and a number can be written");
    save::write_text(&path, &text, Overwrite::Replace)?;
    Ok(())
}
