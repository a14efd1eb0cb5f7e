//! Captures and restores the learner's place: the step, the answers so far, and the moves of a level.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{CourseActivity, CourseActivityKind};
use crate::activity::playback::SlidePosition;
use crate::levels::attack::LevelAttempt;
use crate::levels::game::LevelMove;
use crate::workspace::Workspace;

/// The fields of [`CourseActivity`] that the learner's actions have decided.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(in crate::activity) struct CoursePlace {
    position: SlidePosition,
    prediction: Option<usize>,
    first_answer_results: BTreeMap<usize, bool>,
    /// The moves of the current attempt.
    moves: Vec<LevelMove>,
    hinted_win: Option<Vec<LevelMove>>,
    is_solution_shown: bool,
    last_win: Option<(usize, Vec<LevelMove>)>,
    searched_chapter: Option<usize>,
    has_skipped_work: bool,
}

impl CourseActivity {
    /// Returns the learner's place. A step that is playing counts as played.
    pub(in crate::activity) fn capture_place(&self) -> CoursePlace {
        let position = if self.playback.is_playing() {
            self.playback.position_after_playing()
        } else {
            self.playback.position
        };
        let is_same_step = position.note == self.playback.position.note;

        CoursePlace {
            position,
            prediction: self.prediction.filter(|_| is_same_step),
            first_answer_results: self.first_answer_results.clone(),
            moves: self
                .attempt
                .as_ref()
                .map(LevelAttempt::played_moves)
                .unwrap_or_default(),
            hinted_win: self.hinted_win.clone(),
            is_solution_shown: self.is_solution_shown,
            last_win: self.last_win.clone(),
            searched_chapter: self.searched_chapter,
            has_skipped_work: self.has_skipped_work,
        }
    }

    /// Returns to `place`, unless these chapters lack its step.
    pub(in crate::activity) fn restore_place(
        &mut self,
        cx: &mut Workspace,
        place: CoursePlace,
    ) -> Result<(), String> {
        let SlidePosition { scene, note, .. } = place.position;
        let chapter = self.course().chapters.get(scene);
        if chapter.is_none_or(|chapter| note >= chapter.steps.len()) {
            return Ok(());
        }

        self.playback.restore_position(cx, place.position)?;
        self.first_answer_results = place.first_answer_results;
        self.last_win = place.last_win;
        self.searched_chapter = place.searched_chapter;
        self.has_skipped_work = place.has_skipped_work;

        // Entering the step clears the remaining fields.
        self.enter_step(cx);
        self.prediction = place.prediction;
        self.hinted_win = place.hinted_win;
        self.is_solution_shown = place.is_solution_shown;

        // The replay of a level has just been started with the moves of the last win.
        if self.attempt.is_some() && !self.current_step().defends {
            self.restart_attempt(cx, Some(&place.moves))?;
        }
        self.skip_running_turns(cx);
        Ok(())
    }

    /// Returns e.g. `question 4` or `the level`.
    pub(in crate::activity) fn describe_place(&self) -> String {
        match self.kind {
            CourseActivityKind::Quiz(_) => format!("question {}", self.playback.position.scene + 1),
            CourseActivityKind::Story(_) => "the counterexample".to_owned(),
            CourseActivityKind::Course if self.attempt.is_some() => "the level".to_owned(),
            CourseActivityKind::Course => "the lesson".to_owned(),
        }
    }
}
