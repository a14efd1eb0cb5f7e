//! The file through which a lecture passes its speaker notes to `raft-play notes`.

use std::fs;
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use raft_play_files::lecture::SpeakerNotes;
use raft_play_files::save;
use raft_play_files::save::text::read_text;
use raft_play_system::process::memory_of;
use serde::{Deserialize, Serialize};

/// Version of the file. Both programs must have the same.
const VERSION: u32 = 1;

/// Maximum size of the file, in bytes.
const BYTES_MAX: u64 = 1 << 20;

/// The content of the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shared {
    /// Version of the file.
    pub version: u32,
    /// ID of the process that runs the lecture.
    pub process: u32,
    /// Time of writing, in milliseconds since 1970.
    pub written_ms: u64,
    /// The notes of the current scene.
    pub notes: SpeakerNotes,
}

/// State of the lecture, as this command knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found {
    /// No lecture is running.
    Nothing,
    /// The file can't be read.
    Problem(String),
    /// A lecture is running.
    Lecture(Box<Shared>),
}

fn path() -> Option<PathBuf> {
    Some(save::last_path()?.with_file_name("lecture.json"))
}

/// Returns the time of the system, in milliseconds since 1970.
#[expect(
    clippy::disallowed_methods,
    reason = "two processes share only the time of the system"
)]
pub fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Passes the notes on to `raft-play notes`.
///
/// # Errors
///
/// Returns a message for the user if the file can't be written.
pub(crate) fn publish(notes: &SpeakerNotes) -> Result<(), String> {
    let failed = |reason: String| format!("`raft-play notes` can't follow this lecture: {reason}");
    let path = path().ok_or_else(|| failed("set XDG_STATE_HOME or HOME".to_owned()))?;
    let shared = Shared {
        version: VERSION,
        process: std::process::id(),
        written_ms: now_ms(),
        notes: notes.clone(),
    };
    let text = serde_json::to_string(&shared).map_err(|error| failed(error.to_string()))?;
    save::place::put_unsynced(&path, &text).map_err(|error| failed(format!("{}: {error}", path.display())))
}

/// Ends the lecture for `raft-play notes`. Leaves the file if another lecture has replaced it.
pub fn withdraw() {
    if let Some(path) = path()
        && matches!(find(), Found::Lecture(shared) if shared.process == std::process::id())
    {
        // If the file stays, the process ID in it shows that the lecture is over.
        let _ = fs::remove_file(path);
    }
}

/// Reads the notes of the lecture that runs in another terminal.
pub fn find() -> Found {
    let Some(path) = path().filter(|path| path.exists()) else {
        return Found::Nothing;
    };
    let shared = match read_text(&path, BYTES_MAX) {
        Ok(text) => serde_json::from_str::<Shared>(&text).map_err(|error| error.to_string()),
        // The lecture may have ended since the last line.
        Err(_) if !path.exists() => return Found::Nothing,
        Err(error) => Err(error.to_string()),
    };
    match shared {
        Ok(shared) if shared.version != VERSION => Found::Problem(
            "The lecture runs with another version of raft-play. Use the same for both.".to_owned(),
        ),
        Ok(shared) if is_running(shared.process) => Found::Lecture(Box::new(shared)),
        Ok(_) => Found::Nothing,
        Err(reason) => Found::Problem(format!(
            "{}: {reason}. Press PgDn in the lecture to write it again.",
            path.display()
        )),
    }
}

fn is_running(process: u32) -> bool {
    memory_of(process).is_some()
}
