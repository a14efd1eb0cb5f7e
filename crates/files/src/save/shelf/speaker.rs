//! Lets a shelf keep the speaker notes of its lectures away from the user's.

use std::path::Path;

use super::Shelf;

/// Returns `shelf` with its own file for speaker notes. A test needs one, because a lecture would
/// otherwise write to the user's.
#[must_use]
pub fn with_own_speaker_notes_file(mut shelf: Shelf) -> Shelf {
    shelf.speaker_notes_file = Some(shelf.folder.join(".speaker-notes.json"));
    shelf
}

/// Returns the file that [`with_own_speaker_notes_file`] has chosen.
pub fn own_speaker_notes_file(shelf: &Shelf) -> Option<&Path> {
    shelf.speaker_notes_file.as_deref()
}
