//! Lets a test keep the speaker notes of its lectures away from the user's.

use std::path::Path;

use super::SaveFolders;

impl SaveFolders {
    /// Returns the file that [`Self::with_own_speaker_notes_file`] has chosen.
    pub fn own_speaker_notes_file(&self) -> Option<&Path> {
        self.speaker_notes_file.as_deref()
    }

    /// Uses a separate file for speaker notes. A test needs one, because a lecture would
    /// otherwise write to the user's.
    #[must_use]
    pub fn with_own_speaker_notes_file(mut self) -> Self {
        self.speaker_notes_file = Some(self.folder.join(".speaker-notes.json"));
        self
    }
}
