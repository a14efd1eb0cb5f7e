//! The user experiments with a cluster.

use std::time::Duration;

use raft_play_files::lesson::{Guide, Step as Note};
use raft_simulator::playground::BranchId;

use super::context::ActivityContext;
use super::lecture::LectureActivity;
use super::notes;
use crate::cluster::session::Playable;
use crate::state::first_steps::FirstSteps;
use crate::state::overlay::Mode;
use crate::state::view::{Notes, View};

#[derive(Default)]
pub(crate) struct FreePlay {
    /// The hints for a user's first cluster. They are its notes.
    pub(crate) first_steps: Option<FirstSteps>,
    pub(crate) guide: Guide,
    /// The lecture that goes on after this look at another cluster.
    pub(crate) lecture: Option<Box<LectureActivity>>,
    /// True if the cluster began with logs that the user typed or edited.
    pub(crate) has_typed_logs: bool,
    /// True if the whole cluster is the run of an answer to "Can this happen?".
    pub(crate) is_answer: bool,
    /// The branches that answer "Can this happen?", with their notes.
    answers: Vec<(BranchId, Notes)>,
    /// The answer whose notes are shown, by index, and the cluster's own notes.
    shown: Option<(usize, Notes)>,
}

impl FreePlay {
    /// True if the run of an answer is on the screen, and has not reached its last note.
    pub(super) const fn has_more_of_answer(&self, view: &View) -> bool {
        let notes = &view.notes;
        (self.is_answer || self.shown.is_some()) && !notes.hidden && notes.current + 1 < notes.steps.len()
    }

    /// Gives the current branch notes of its own.
    pub(crate) fn explain_branch<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, steps: Vec<Note>) {
        if self.first_steps.take().is_some() {
            cx.view.notes = Notes::default();
        }
        self.answers
            .push((cx.session.journey().branch, notes::with_steps(steps)));
        self.follow_branch(cx);
    }

    /// Shows the notes that belong to the current branch.
    fn follow_branch<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) {
        let line = cx.session.lineage(cx.session.journey().branch);
        let answer_of = |id: &BranchId| self.answers.iter().rposition(|(answer, _)| answer == id);
        let wanted = line.iter().find_map(answer_of);
        if wanted == self.shown.as_ref().map(|(place, _)| *place) {
            return;
        }
        if let Some((place, own)) = self.shown.take() {
            self.answers[place].1 = std::mem::replace(&mut cx.view.notes, own);
        }
        let own = cx.view.notes.clone();
        if let Some(place) = wanted {
            cx.view.notes = self.answers[place].1.clone();
        }
        // A save has one list of notes, and the cluster's own come first.
        if own.steps.is_empty() {
            cx.files.replace_notes(&cx.view.notes.steps);
        }
        cx.autosave.own_note =
            (wanted.is_some() && !own.steps.is_empty()).then_some((own.current, own.is_answered));
        (self.shown, self.guide) = (wanted.map(|place| (place, own)), Guide::default());
        self.guide.look(cx.session.snapshot());
    }

    pub(super) fn follow<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, wall: Option<Duration>) {
        match (wall, &mut self.lecture) {
            (Some(wall), Some(lecture)) => lecture.pass_time(wall),
            (Some(_), None) => {}
            (None, _) => {
                self.follow_branch(cx);
                self.follow_notes(cx, false);
            }
        }
    }

    /// Shows the next note if the condition of the current one is met. `has_run` is true if time has
    /// passed since the last call.
    pub(super) fn follow_notes<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, has_run: bool) {
        let Some(first_steps) = &mut self.first_steps else {
            return notes::follow(&mut self.guide, cx, has_run);
        };
        if cx.view.mode() == Mode::Why {
            // The next hint waits until the user has closed the explanation.
            return first_steps.note_explanation();
        }

        if first_steps.is_over(cx.session.snapshot(), cx.view.last_leader, cx.session.commands()) {
            (self.first_steps, cx.view.notes) = (None, Notes::default());
        } else {
            first_steps.follow(cx.session.snapshot(), cx.view.last_leader, &mut cx.view.notes);
        }
    }
}
