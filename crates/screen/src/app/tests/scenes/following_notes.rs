//! Plays each built-in scene to its last note, using only the keys and commands that the notes
//! mention.

use raft_play_files::save::shipped_names;

use crate::app::tests::*;
use crate::state::view::Pace;

/// Maximum time that a note may wait, in wall time. Users give up after this.
const PATIENCE_MS: u64 = 30_000;

/// A simulated user who follows the notes literally.
struct Player<'a> {
    keyboard: &'a mut Keyboard,
    scene: &'a str,
}

impl Player<'_> {
    fn current_note_index(&self) -> usize {
        self.keyboard.app.frame_input().view.notes.current
    }

    /// Presses the keys and types the commands that `text` has in backticks.
    fn follow_note(&mut self, text: &str) {
        let note = self.current_note_index();
        for input in text.split('`').skip(1).step_by(2) {
            self.enter_input(input);
            if input == "Space" {
                self.run_until_note_changes(note);
            }
        }
    }

    /// Types a `:command` or presses keys, and asserts that the application accepts the input.
    fn enter_input(&mut self, keys: &str) {
        if keys.starts_with(':') {
            self.keyboard.type_text(keys).press("Enter");
        } else {
            self.keyboard.press(keys);
        }

        let view = self.keyboard.app.frame_input().view;
        let refusal = view.toast.as_ref().filter(|toast| toast.is_error);
        assert!(
            refusal.is_none(),
            "{}: `{keys}` is refused: {refusal:?}",
            self.scene
        );

        // The palette stays open if it can't parse the command.
        let is_understood = keys == "p" || !matches!(view.overlay, Some(Overlay::Palette(_)));
        assert!(is_understood, "{}: `{keys}` is not understood", self.scene);
    }

    /// Lets time run while the note with index `note` is shown. Continues after a violation.
    fn run_until_note_changes(&mut self, note: usize) {
        for _ in 0..PATIENCE_MS / 33 {
            if self.current_note_index() != note || self.keyboard.app.frame_input().view.notes.show_result() {
                return;
            }
            if self.keyboard.app.frame_input().view.pace == Pace::Paused {
                self.keyboard.press("Space");
            }
            self.keyboard.wait(33);
        }
    }
}

/// Follows the current note by hand. Presses `PgDn` only if there is no condition to wait for.
pub(crate) fn follow_current_note(keyboard: &mut Keyboard, scene: &str) {
    let notes = keyboard.app.frame_input().view.notes.clone();
    let note = &notes.steps[notes.current];
    let mut player = Player { keyboard, scene };

    if !notes.is_answered {
        player.follow_note(&note.text);
    }
    if note.until.is_some() && !notes.is_answered {
        player.run_until_note_changes(notes.current);
    } else {
        player.keyboard.skip_next_step();
    }
}

/// Follows each note of the open scene by hand, and asserts that this leads to the next note.
pub(crate) fn follow_all_notes(keyboard: &mut Keyboard, scene: &str) {
    let steps = keyboard.app.frame_input().view.notes.steps.clone();

    for (index, step) in steps.iter().enumerate() {
        follow_current_note(keyboard, scene);
        keyboard.pass_result();
        if step.asks() {
            keyboard.page_down(1);
        }

        assert_eq!(
            keyboard.app.frame_input().view.notes.current,
            (index + 1).min(steps.len() - 1),
            "{scene}: the keys and commands of this note do not lead to the next one: {step:?}"
        );
    }
}

#[test]
fn the_election_can_be_played_by_its_notes_alone() {
    follow_all_notes(&mut Keyboard::open_by_name("election"), "election");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_scene_can_be_played_by_its_notes_alone() {
    for scene in shipped_names() {
        follow_all_notes(&mut Keyboard::open_by_name(scene), scene);
    }
}
