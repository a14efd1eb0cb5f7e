//! Free play: the user experiments with a cluster.

use std::time::Duration;

use raft_play_files::lesson::{Guide, Step as Note};
use raft_simulator::playground::BranchId;

use super::context::ActivityContext;
use super::lecture::LectureActivity;
use super::notes;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::first_steps::FirstSteps;
use crate::state::overlay::Mode;
use crate::state::view::{Notes, View};

#[derive(Default)]
pub(crate) struct FreePlay {
    /// The hints for a user's first cluster. They are shown as its notes.
    pub(crate) first_steps: Option<FirstSteps>,
    pub(crate) guide: Guide,
    /// The lecture that the user has interrupted to look at this cluster.
    pub(crate) lecture: Option<Box<LectureActivity>>,
    /// True if the cluster began with logs that the user typed or edited.
    pub(crate) has_typed_logs: bool,
    /// True if the whole cluster is the run of an answer to "Can this happen?".
    pub(crate) is_answer: bool,
    answers: Vec<AnswerBranch>,
    shown_answer: Option<ShownAnswer>,
}

/// A branch of the run that answers "Can this happen?", with the notes that explain it.
struct AnswerBranch {
    branch: BranchId,
    notes: Notes,
}

/// The answer whose notes are on the screen.
struct ShownAnswer {
    /// Index into `FreePlay::answers`.
    index: usize,
    /// The notes of the cluster itself. They return when the user leaves the answer's branch.
    cluster_notes: Notes,
}

impl FreePlay {
    /// True if turning the notes by `step` returns to the interrupted lecture. The remaining notes
    /// of an answer come first.
    pub(super) fn should_resume_lecture(&self, view: &View, step: Step) -> bool {
        if self.lecture.is_none() {
            return false;
        }

        let continues_answer = step == Step::Forward && self.has_more_answer_notes(view);
        !continues_answer
    }

    /// True if the run of an answer is on the screen, and has not reached its last note.
    const fn has_more_answer_notes(&self, view: &View) -> bool {
        let notes = &view.notes;
        let shows_answer = self.is_answer || self.shown_answer.is_some();
        shows_answer && !notes.hidden && notes.current + 1 < notes.steps.len()
    }

    /// Marks the current branch as an answer to "Can this happen?", and shows `steps` as its notes.
    pub(crate) fn attach_answer_notes_to_branch<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        steps: Vec<Note>,
    ) {
        if self.first_steps.is_some() {
            self.first_steps = None;
            cx.view.notes = Notes::default();
        }

        self.answers.push(AnswerBranch {
            branch: cx.session.journey().branch,
            notes: notes::notes_from_steps(steps),
        });
        self.show_notes_of_current_branch(cx);
    }

    /// Swaps the notes on the screen if the user has entered or left the branch of an answer.
    fn show_notes_of_current_branch<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) {
        // A branch inherits the notes of its nearest ancestor that is an answer.
        let lineage = cx.session.branch_lineage(cx.session.journey().branch);
        let answer_index = lineage.iter().find_map(|branch| self.find_answer(*branch));
        let shown_index = self.shown_answer.as_ref().map(|answer| answer.index);
        if answer_index == shown_index {
            return;
        }

        // Put the notes of the previous answer away, with the user's position in them.
        if let Some(ShownAnswer { index, cluster_notes }) = self.shown_answer.take() {
            self.answers[index].notes = std::mem::replace(&mut cx.view.notes, cluster_notes);
        }

        let cluster_notes = cx.view.notes.clone();
        if let Some(index) = answer_index {
            cx.view.notes = self.answers[index].notes.clone();
        }

        // A save has only one list of notes. It gets an answer's notes only if the cluster has none.
        cx.autosave.note_to_save = None;
        if cluster_notes.steps.is_empty() {
            cx.files.replace_notes(&cx.view.notes.steps);
        } else if answer_index.is_some() {
            cx.autosave.note_to_save = Some((cluster_notes.current, cluster_notes.is_answered));
        }

        self.shown_answer = answer_index.map(|index| ShownAnswer { index, cluster_notes });
        self.guide = Guide::default();
        self.guide.look(cx.session.snapshot());
    }

    /// Returns the index of the latest answer on `branch`.
    fn find_answer(&self, branch: BranchId) -> Option<usize> {
        self.answers.iter().rposition(|answer| answer.branch == branch)
    }

    /// Updates the notes after a user action, when `wall_time` is `None`. After a tick, only keeps
    /// the clock of an interrupted lecture running.
    pub(super) fn update<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        wall_time: Option<Duration>,
    ) {
        let Some(wall_time) = wall_time else {
            self.show_notes_of_current_branch(cx);
            self.advance_notes(cx, false);
            return;
        };

        if let Some(lecture) = &mut self.lecture {
            lecture.add_elapsed_time(wall_time);
        }
    }

    /// Shows the next note or first-steps hint if the condition of the current one is met.
    /// `has_time_passed` is true if the cluster has run since the last call.
    pub(super) fn advance_notes<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        has_time_passed: bool,
    ) {
        let Some(first_steps) = &mut self.first_steps else {
            notes::advance_note_if_condition_met(&mut self.guide, cx, has_time_passed);
            return;
        };
        if cx.view.mode() == Mode::Why {
            // The next hint waits until the user has closed the explanation.
            first_steps.record_explanation_opened();
            return;
        }

        if first_steps.detect_end_of_tour(cx.session.snapshot(), cx.view.last_leader, cx.session.commands()) {
            self.first_steps = None;
            cx.view.notes = Notes::default();
        } else {
            first_steps.follow(cx.session.snapshot(), cx.view.last_leader, &mut cx.view.notes);
        }
    }
}
