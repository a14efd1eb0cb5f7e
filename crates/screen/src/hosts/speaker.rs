//! The file through which a lecture passes its speaker notes to `raft-play notes`.

use std::fs;
use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use raft_play_files::save::text::read_text;
use raft_play_files::save::{self, SaveFolders};
use raft_play_files::teaching::lecture::SpeakerNotes;
use raft_play_system::process::memory_of;
use serde::{Deserialize, Serialize};

use crate::store::host::StoreError;

/// Version of the file format. The lecture and `raft-play notes` must use the same one.
const VERSION: u32 = 1;

/// Maximum size of the file, in bytes.
const BYTES_MAX: u64 = 1 << 20;

/// The contents of the notes file, which the lecture writes and `raft-play notes` reads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shared {
    /// Version of the file format.
    pub version: u32,
    /// ID of the process that runs the lecture.
    pub process: u32,
    /// Time of writing, in milliseconds since 1970.
    pub written_ms: u64,
    /// The notes of the current scene.
    pub notes: SpeakerNotes,
}

/// The result of looking for a running lecture with [`find`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found {
    /// No lecture is running.
    Nothing,
    /// The file can't be read.
    Problem(String),
    /// A lecture is running.
    Lecture(Box<Shared>),
}

fn notes_file_path() -> Option<PathBuf> {
    Some(save::last_path()?.with_file_name("lecture.json"))
}

/// Returns the system time, in milliseconds since 1970.
#[expect(
    clippy::disallowed_methods,
    reason = "two processes share only the time of the system"
)]
pub fn now_ms() -> u64 {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX)
}

/// Writes the speaker notes to the file that `raft-play notes` reads.
///
/// # Errors
///
/// Returns a message for the user if the file can't be written.
pub(crate) fn write_speaker_notes_file(
    save_folders: &SaveFolders,
    notes: &SpeakerNotes,
) -> Result<(), StoreError> {
    let save_folders_path = save_folders.own_speaker_notes_file().map(PathBuf::from);
    let path = save_folders_path
        .or_else(notes_file_path)
        .ok_or_else(|| StoreError::SpeakerNotes("set XDG_STATE_HOME or HOME".to_owned()))?;

    let contents = Shared {
        version: VERSION,
        process: std::process::id(),
        written_ms: now_ms(),
        notes: notes.clone(),
    };
    let json =
        serde_json::to_string(&contents).map_err(|error| StoreError::SpeakerNotes(error.to_string()))?;
    save::place::put_unsynced(&path, &json)
        .map_err(|error| StoreError::SpeakerNotes(format!("{}: {error}", path.display())))
}

/// Deletes the notes file, which tells `raft-play notes` that this lecture is over. Leaves the file
/// alone if another lecture has replaced it.
pub fn withdraw() {
    if let Some(path) = notes_file_path()
        && let Found::Lecture(lecture) = find()
        && lecture.process == std::process::id()
    {
        // Ignore errors. Readers also see that the lecture is over when its process has ended.
        let _ = fs::remove_file(path);
    }
}

/// Looks for a running lecture, usually in another terminal, and reads its speaker notes.
pub fn find() -> Found {
    let Some(path) = notes_file_path().filter(|path| path.exists()) else {
        return Found::Nothing;
    };

    let parsed = match read_text(&path, BYTES_MAX) {
        Ok(json) => serde_json::from_str::<Shared>(&json).map_err(|error| error.to_string()),
        // The lecture may have ended, and deleted the file, since the check above.
        Err(_) if !path.exists() => return Found::Nothing,
        Err(error) => Err(error.to_string()),
    };

    match parsed {
        Ok(lecture) if lecture.version != VERSION => Found::Problem(
            "The lecture runs with another version of raft-play. Use the same for both.".to_owned(),
        ),
        Ok(lecture) if is_process_running(lecture.process) => Found::Lecture(Box::new(lecture)),
        // The file is left over from a lecture that has ended.
        Ok(_) => Found::Nothing,
        Err(reason) => Found::Problem(format!(
            "{}: {reason}. Press PgDn in the lecture to write it again.",
            path.display()
        )),
    }
}

fn is_process_running(process_id: u32) -> bool {
    // Only a running process has a memory usage.
    memory_of(process_id).is_some()
}
