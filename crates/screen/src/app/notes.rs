//! The notes: which step is shown, and when the next one appears.

use super::App;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::lesson::Step as Note;
use crate::state::view::{Notes, Pace};

impl<W: Playable> App<W> {
    /// Shows the next note if the condition of the current one is met. `has_run` is true if time
    /// has passed since the last call.
    pub(super) fn follow_first_steps(&mut self, has_run: bool) {
        if self.lecture.is_some() {
            return;
        }
        if let Some(first_steps) = &mut self.first_steps {
            let last_leader = self.view.last_leader;
            first_steps.follow(self.session.snapshot(), last_leader, &mut self.view.notes);
            if first_steps.is_over(self.session.snapshot(), self.session.commands().len()) {
                (self.first_steps, self.view.notes) = (None, Notes::default());
            }
            return;
        }
        let (snapshot, commands) = (self.session.snapshot(), self.session.commands());
        let notes = &mut self.view.notes;
        if self.guide.follow(&notes.steps, notes.current, snapshot, commands) {
            notes.turn(Step::Forward);
            // Pause, because the next note may ask the user to predict what happens next.
            if self.view.pace != Pace::Paused || has_run {
                self.pause();
                self.tell_keys("Next note. Space continues", "Read the next note. ▶ continues.");
            }
        }
    }

    pub(super) fn turn_notes(&mut self, step: Step) {
        if self.lecture.is_some() {
            return self.turn_lecture(step);
        }
        let notes = &mut self.view.notes;
        if notes.steps.is_empty() {
            self.tell("There are no notes");
        } else if notes.hidden {
            notes.hidden = false;
        } else {
            let before = (notes.current, notes.is_answered);
            notes.turn(step);
            let is_turned = before != (notes.current, notes.is_answered);
            if is_turned && step == Step::Forward && self.guide.is_waiting() {
                self.tell_keys(
                    "Skipped. What the next note describes may not have happened. PgUp returns",
                    "Skipped. What the next note describes may not have happened. ‹ returns",
                );
            } else if !is_turned {
                match step {
                    Step::Back => self.tell("This is the first note."),
                    Step::Forward => self.tell_keys(
                        "This is the last note. o opens another scene.",
                        "This is the last note.",
                    ),
                }
            }
        }
    }

    /// Replaces the notes, as if a save with these steps was opened.
    #[cfg(test)]
    pub(super) fn show_steps(&mut self, steps: Vec<Note>) {
        (self.first_steps, self.guide) = (None, crate::lesson::Guide::default());
        self.view.notes = with_steps(steps);
    }

    pub(super) fn show_notes(&mut self, shown: bool) {
        self.view.notes.hidden = !shown;
    }
}

/// Creates notes that show the step at which they were saved, or the first one.
pub(super) fn with_steps(steps: Vec<Note>) -> Notes {
    let current = steps.iter().position(|step| step.is_current);
    Notes {
        current: current.unwrap_or(0),
        steps,
        ..Notes::default()
    }
}
