//! Moves between the slides of a lecture or the notes of a scene, and handles the answers to their
//! questions.

use raft_play_files::__private::slides::SlideAddress;

use super::App;
use super::keys::KeyOutcome;
use crate::activity::UserActivity;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::draw::layout::lay_out_slide;
use crate::export::html::{self, PictureExportMode};
use crate::input::key::{KeyCode, KeyPress, Modifiers};
use crate::state::slide::SlidePosition;

/// Goes to the slide at `address`, e.g. the one that a link or `--from` names.
///
/// # Errors
///
/// Returns a message for the user if there is no such slide.
pub fn show_place<W: Playable>(app: &mut App<W>, address: SlideAddress) -> Result<(), String> {
    let UserActivity::Lecture(lecture) = &mut app.activity else {
        return Err("Only a lecture has slides. Leave out `from`".to_owned());
    };
    lecture.go_to_slide(&mut app.workspace, address)?;

    app.refresh_view_and_notes();
    app.update_activity_and_autosave(None);
    Ok(())
}

/// Says whether a jump to a note also changes the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoteJump {
    /// The cluster becomes the one that the note describes, except in a task.
    WithCluster,
    /// The cluster stays, because it belongs to a save or a share code.
    TextOnly,
}

/// Goes to the note of a scene or a task that a link names. `number` counts from 1.
///
/// # Errors
///
/// Returns a message for the user if there is no such note.
pub fn show_note<W: Playable>(app: &mut App<W>, number: usize, jump: NoteJump) -> Result<(), String> {
    if jump == NoteJump::WithCluster {
        app.block_until_past_recovered();
    }
    app.go_to_note(number, false, jump)?;

    app.refresh_after_action();
    Ok(())
}

/// Sets whether the host lays out the slides itself. If it doesn't, `PgDn` goes through a long text
/// one screenful at a time.
pub const fn lay_out_by_host<W: Playable>(app: &mut App<W>, is_laid_out_by_host: bool) {
    app.workspace.is_laid_out_by_host = is_laid_out_by_host;
}

/// Renders the current slide as HTML, with its pictures. Returns an empty string if none is shown.
pub fn slide_html<W: Playable>(app: &App<W>) -> String {
    app.activity
        .shown_slide(&app.workspace.view)
        .map(|slide| html::render_slide_text(slide, PictureExportMode::Included))
        .unwrap_or_default()
}

impl<W: Playable> App<W> {
    /// Goes to the next or the previous note, or to another part of a long slide.
    pub(super) fn turn_notes(&mut self, step: Step) {
        let screenful = self.adjacent_screenful(step);
        let cx = &mut self.workspace;
        let activity = &mut self.activity;

        if let UserActivity::Lecture(lecture) = activity
            && let Some(screenful) = screenful
        {
            lecture.scroll_to_screenful(screenful);
        } else {
            activity.go_to_adjacent_note_or_slide(cx, step);
        }
    }

    /// Starts to watch the current note, if it is new. Must be called before the cluster can change.
    pub(super) fn watch_current_note(&mut self) {
        // Until then, the timeline lacks the run that has led to the note.
        let is_opened = self.workspace.recovery.is_none() && self.workspace.pending_run_replay.run.is_none();
        if is_opened {
            let cx = &mut self.workspace;
            let activity = &mut self.activity;
            activity.watch_current_note(cx);
        }
    }

    /// Runs to the end of a scene's step that is being played. A lecture's slide keeps playing.
    pub(super) fn skip_to_end_of_scene_step(&mut self) {
        if let UserActivity::Free(free) = &mut self.activity {
            free.playback.skip_to_end_of_step(&mut self.workspace);
        }
    }

    /// True if undo returns to a run of the user that the notes of a scene have left.
    pub(super) fn can_return_to_left_run(&self) -> bool {
        let user_action_count = self.workspace.session.user_action_count();
        matches!(&self.activity, UserActivity::Free(free) if free.playback.has_left_run(user_action_count))
    }

    pub(super) fn return_to_left_run(&mut self) {
        if let UserActivity::Free(free) = &mut self.activity {
            free.playback.return_to_left_run(&mut self.workspace);
        }
    }

    /// Goes to the slide or the note with this number.
    pub(super) fn go_to_slide(&mut self, address: SlideAddress) {
        let result = match &mut self.activity {
            UserActivity::Lecture(lecture) => lecture
                .go_to_slide(&mut self.workspace, address)
                .map_err(String::from),
            _ => match address.numbers {
                (number, 1) => self.go_to_note(number, address.is_played, NoteJump::WithCluster),
                _ => Err("Only a lecture has slides with numbers".to_owned()),
            },
        };

        if let Err(error) = result {
            self.workspace.show_error(error);
        }
    }

    /// Goes to a note of a scene or a task, or to its answer. `number` counts from 1.
    fn go_to_note(&mut self, number: usize, shows_answer: bool, jump: NoteJump) -> Result<(), String> {
        let steps = &self.workspace.view.notes.steps;
        if self.activity.is_scripted() || self.activity.has_first_steps() || steps.is_empty() {
            return Err("Only a lecture or a scene has notes with numbers".to_owned());
        }
        let Some(index) = number.checked_sub(1).filter(|index| *index < steps.len()) else {
            return Err(format!(
                "There is no note {number}. The last one is {}",
                steps.len()
            ));
        };
        let is_answered = shows_answer && steps[index].asks();

        self.watch_current_note();
        if let UserActivity::Free(free) = &mut self.activity
            && jump == NoteJump::WithCluster
        {
            let target = SlidePosition::in_single_scene(index, is_answered);
            free.playback.go_to_note(&mut self.workspace, target);
        } else {
            self.workspace.view.notes.current = index;
            self.workspace.view.notes.is_answered = is_answered;
            self.workspace.view.notes.hidden = false;
        }
        Ok(())
    }

    /// Returns the index of the next or previous screenful of a long slide, or `None` if the step
    /// should not scroll the slide.
    fn adjacent_screenful(&self, step: Step) -> Option<usize> {
        let slide = self.activity.shown_slide(&self.workspace.view)?;
        if self.workspace.is_laid_out_by_host || self.activity.is_playing_note() {
            return None;
        }

        let layout = lay_out_slide(&self.frame_input(), self.workspace.screen_area())?;
        let last_index = layout.screenful_count() - 1;
        let current_index = slide.screenful.min(last_index);

        match step {
            Step::Forward if current_index < last_index => Some(current_index + 1),
            Step::Forward => None,
            // Going back first undoes what the slide or the user has done to the cluster.
            Step::Back if slide.position.is_played || slide.is_touched => None,
            Step::Back => current_index.checked_sub(1),
        }
    }

    /// Answers the slide's multiple-choice question if `key` is the letter of a choice.
    pub(super) fn handle_answer_key(&mut self, key: KeyPress) -> KeyOutcome {
        let Some(slide) = self.activity.shown_slide(&self.workspace.view) else {
            return KeyOutcome::Ignored;
        };
        if self.workspace.view.overlay.is_some() {
            return KeyOutcome::Ignored;
        }
        let (KeyCode::Char(character), Modifiers::NONE) = (key.code, key.modifiers) else {
            return KeyOutcome::Ignored;
        };

        let mut choice_letters = ('a'..='z').take(slide.open_choice_count);
        let Some(choice) = choice_letters.position(|letter| letter.eq_ignore_ascii_case(&character)) else {
            return KeyOutcome::Ignored;
        };

        self.workspace.view.toast = None;
        if let UserActivity::Lecture(lecture) = &mut self.activity {
            lecture.choose_answer(&mut self.workspace, choice);
        }
        self.refresh_view_and_notes();
        self.update_activity_and_autosave(None);
        KeyOutcome::Consumed
    }
}
