//! Tells authors which notes are too long for the screen.

use std::io::{self, Write};

use raft_play_files::lesson::Step;
use raft_play_files::save::shipped_names;

use super::line::wrapped;

/// Lines of a note on the screen.
const LINES: usize = 4;
/// Lines of a note in large letters.
const LARGE_LINES: usize = 2;
/// Letters in a line on the usual terminal, which has 80 columns.
const LETTERS: u16 = 76;
/// Letters in a line of a lecture on 200 columns.
const LARGE_LETTERS: u16 = 50;

/// Prints a warning for each note of a save that the screen can't show in full. The included scenes
/// are not the user's.
pub(super) fn warn(notes: &[Step], save: Option<&str>, complaints: &mut impl Write) -> io::Result<()> {
    let Some(name) = save.filter(|name| shipped_names().all(|shipped| shipped != *name)) else {
        return Ok(());
    };
    let is_long = |text: &str, letters, lines| wrapped(&text.replace('`', ""), letters).len() > lines;
    for (note, number) in notes.iter().zip(1..) {
        let mut texts = [Some(&note.text), note.answer.as_ref()].into_iter().flatten();
        if texts.any(|text| is_long(text, LETTERS, LINES)) {
            writeln!(
                complaints,
                "{name}: note {number} is too long for a screen of 80×24, which shows {LINES} lines of {LETTERS} letters"
            )?;
        }
        let lecture = note.lecture.iter();
        let mut texts = lecture
            .flat_map(|lecture| [Some(&lecture.show), lecture.then.as_ref()])
            .flatten();
        if texts.any(|text| is_long(text, LARGE_LETTERS, LARGE_LINES)) {
            writeln!(
                complaints,
                "{name}: note {number} has small letters in a lecture. {LARGE_LINES} lines of {LARGE_LETTERS} letters can be large"
            )?;
        }
    }
    Ok(())
}
