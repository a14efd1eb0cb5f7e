//! Warns authors about notes that are too long for the screen.

use std::io::{self, Write};

use raft_play_files::lesson::SceneNote;
use raft_play_files::save::shipped_names;

use super::line::wrap_text;

/// Maximum lines of a note on the screen.
const NOTE_LINES: usize = 4;
/// Characters per line on the usual terminal, which has 80 columns.
const NOTE_COLUMNS: u16 = 76;
/// Maximum lines of a note in large letters.
const LARGE_NOTE_LINES: usize = 2;
/// Large letters per line in a lecture on 200 columns.
const LARGE_NOTE_COLUMNS: u16 = 50;

/// Prints a warning for each note of a save that the screen can't show in full.
///
/// Skips unnamed saves, and the included scenes, which the user did not write.
pub(super) fn warn_about_long_notes(
    notes: &[SceneNote],
    save_name: &str,
    stderr: &mut impl Write,
) -> io::Result<()> {
    if save_name.is_empty() || shipped_names().any(|name| name == save_name) {
        return Ok(());
    }

    for (note, number) in notes.iter().zip(1..) {
        if is_too_long_for_screen(note) {
            writeln!(
                stderr,
                "{save_name}: note {number} is too long for a screen of 80×24, which shows {NOTE_LINES} lines of {NOTE_COLUMNS} letters"
            )?;
        }
        if is_too_long_for_large_letters(note) {
            writeln!(
                stderr,
                "{save_name}: note {number} has small letters in a lecture. {LARGE_NOTE_LINES} lines of {LARGE_NOTE_COLUMNS} letters can be large"
            )?;
        }
    }
    Ok(())
}

fn is_too_long_for_screen(note: &SceneNote) -> bool {
    let is_too_long = |text: &str| count_wrapped_lines(text, NOTE_COLUMNS) > NOTE_LINES;
    is_too_long(&note.text) || note.answer.as_deref().is_some_and(is_too_long)
}

/// Returns true if the note has a text for lectures that does not fit in large letters.
fn is_too_long_for_large_letters(note: &SceneNote) -> bool {
    let Some(slide) = &note.lecture else {
        return false;
    };

    let is_too_long = |text: &str| count_wrapped_lines(text, LARGE_NOTE_COLUMNS) > LARGE_NOTE_LINES;
    is_too_long(&slide.show) || slide.then.as_deref().is_some_and(is_too_long)
}

/// Returns how many lines a note needs. Backticks are markup, so they take no space.
fn count_wrapped_lines(text: &str, columns: u16) -> usize {
    wrap_text(&text.replace('`', ""), columns).len()
}
