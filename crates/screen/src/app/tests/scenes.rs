//! Plays each built-in scene to its last note, using only the keys and commands that the notes
//! mention.

use raft_play_files::save::shipped_names;

use super::*;
use crate::state::view::Pace;

/// Maximum time that a note may wait, in wall time. Users give up after this.
const PATIENCE_MS: u64 = 30_000;
/// How long the player runs the cluster if a note only says "run", in wall time.
const RUN_MS: u64 = 20_000;

/// A simulated user who follows the notes literally.
struct Player {
    keyboard: Keyboard,
    scene: String,
}

impl Player {
    fn open_scene(scene: &str) -> Self {
        Self {
            keyboard: Keyboard::open_by_name(scene),
            scene: scene.to_owned(),
        }
    }

    fn current_note_index(&self) -> usize {
        self.keyboard.app.scene().view.notes.current
    }

    /// Follows a note: presses its keys, types its commands, and lets time run at the word "run".
    fn follow_note(&mut self, text: &str) {
        let note = self.current_note_index();
        for (position, part) in text.split('`').enumerate() {
            let is_in_backticks = position % 2 == 1;
            if is_in_backticks {
                self.enter_input(part);
                if part == "Space" {
                    self.run_until_note_changes(RUN_MS, note);
                }
                continue;
            }

            let run_words = part
                .split(|letter: char| !letter.is_alphanumeric())
                .filter(|word| word.eq_ignore_ascii_case("run"));
            for _ in run_words {
                self.run_until_note_changes(RUN_MS, note);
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

        let view = self.keyboard.app.scene().view;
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

    /// Lets time run for up to `millis` of wall time, while the note with index `note` is shown.
    /// Continues after a violation.
    fn run_until_note_changes(&mut self, millis: u64, note: usize) {
        for _ in 0..millis / 33 {
            if self.current_note_index() != note {
                return;
            }
            if self.keyboard.app.scene().view.pace == Pace::Paused {
                self.keyboard.press("Space");
            }
            self.keyboard.wait(33);
        }
    }
}

fn assert_scenes_can_be_played_by_their_notes(names: impl IntoIterator<Item = &'static str>) {
    for name in names {
        let mut player = Player::open_scene(name);
        let steps = player.keyboard.app.scene().view.notes.steps.clone();
        for (number, step) in steps.iter().enumerate() {
            assert_eq!(
                player.current_note_index(),
                number,
                "{name}: the notes are not in step"
            );
            player.follow_note(&step.text);
            if step.until.is_some() {
                player.run_until_note_changes(PATIENCE_MS, number);
                // The last note has no successor.
                let next = (number + 1).min(steps.len() - 1);
                assert_eq!(
                    player.current_note_index(),
                    next,
                    "{name}: the keys and commands of this note do not meet its condition: {step:?}"
                );
                continue;
            }
            player.keyboard.press("PgDn");
            if step.answer.is_some() {
                player.keyboard.press("PgDn");
            }
        }
        assert_eq!(player.current_note_index(), steps.len() - 1, "{name}");
    }
}

#[test]
fn the_election_can_be_played_by_its_notes_alone() {
    assert_scenes_can_be_played_by_their_notes(["election"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_scene_can_be_played_by_its_notes_alone() {
    assert_scenes_can_be_played_by_their_notes(shipped_names());
}
