//! Free play: the user experiments with a cluster.

use std::time::Duration;

use raft_play_files::lesson::{Guide, SceneNote};
use raft_play_files::teaching::possible::State;
use raft_simulator::playground::BranchId;

use super::lecture::LectureActivity;
use super::notes::{self, NotePlayback};
use super::playback::NextTurn;
use crate::cluster::story::TimeDirection;
use crate::state::first_steps::FirstSteps;
use crate::state::overlay::Mode;
use crate::state::view::{Notes, View};
use crate::workspace::Workspace;

#[derive(Clone, Default)]
pub(crate) struct FreePlay {
    /// The hints for a user's first cluster. They are shown as its notes.
    pub(crate) first_steps: Option<FirstSteps>,
    pub(crate) playback: NotePlayback,
    /// The lecture that the user has interrupted to look at this cluster.
    pub(crate) lecture: Option<Box<LectureActivity>>,
    /// The logs with which the cluster began, if the user typed or edited them. Unlike the cluster, they
    /// say which logs are unknown.
    pub(crate) typed_logs: Option<State>,
    /// True if the whole cluster is the run of an answer to "Can this happen?".
    pub(crate) is_answer: bool,
    answers: Vec<AnswerBranch>,
    shown_answer: Option<ShownAnswer>,
}

/// A branch of the run that answers "Can this happen?", with the notes that explain it.
#[derive(Clone)]
struct AnswerBranch {
    branch: BranchId,
    notes: Notes,
    playback: NotePlayback,
}

/// The answer whose notes are on the screen.
#[derive(Clone)]
struct ShownAnswer {
    /// Index into `FreePlay::answers`.
    index: usize,
    /// The notes of the cluster itself. They return when the user leaves the answer's branch.
    cluster_notes: Notes,
    cluster_playback: NotePlayback,
}

impl FreePlay {
    /// True if turning the notes by `direction` returns to the interrupted lecture. The cluster's own
    /// notes come first.
    pub(super) fn should_resume_lecture(&self, view: &View, direction: TimeDirection) -> bool {
        let notes = &view.notes;
        let has_more_notes = match direction {
            TimeDirection::Forward => notes::can_go_forward(notes),
            TimeDirection::Back => notes.current > 0 || notes.is_answered,
        };

        let stays_in_notes = !notes.hidden && (self.playback.is_playing() || has_more_notes);
        self.lecture.is_some() && !stays_in_notes
    }

    /// Returns what `PgDn` does next, if a lecture is interrupted.
    pub(super) fn next_page_down_effect(&self, view: &View) -> Option<NextTurn> {
        self.lecture.as_ref()?;

        if self.should_resume_lecture(view, TimeDirection::Forward) {
            Some(NextTurn::Lecture)
        } else {
            self.next_turn_of_notes(view)
        }
    }

    /// True if the screen shows the branch of an answer to "Can this happen?".
    pub(crate) const fn shows_answer_branch(&self) -> bool {
        self.shown_answer.is_some()
    }

    /// Returns what `PgDn` does with this cluster's own notes, or `None` if they are over.
    pub(crate) fn next_turn_of_notes(&self, view: &View) -> Option<NextTurn> {
        if self.playback.is_playing() {
            Some(NextTurn::Skip)
        } else if !notes::can_go_forward(&view.notes) {
            None
        } else if view.notes.ask() {
            Some(NextTurn::Answer)
        } else {
            Some(NextTurn::Note)
        }
    }

    /// Handles `PgDn` or `PgUp`.
    pub(super) fn go_to_adjacent_note(&mut self, cx: &mut Workspace, direction: TimeDirection) {
        if self.first_steps.is_some() {
            notes::turn_note(&Guide::default(), cx, direction);
        } else {
            self.playback.go_to_adjacent_note(cx, direction);
        }
    }

    /// Marks the current branch as an answer to "Can this happen?", and shows `steps` as its notes.
    pub(crate) fn attach_answer_notes_to_branch(&mut self, cx: &mut Workspace, steps: Vec<SceneNote>) {
        if self.first_steps.is_some() {
            self.first_steps = None;
            cx.view.notes = Notes::default();
        }

        self.answers.push(AnswerBranch {
            branch: cx.run.history_position().branch,
            notes: Notes::from_steps(steps),
            playback: NotePlayback::default(),
        });
        self.show_notes_of_current_branch(cx);
    }

    /// Swaps the notes on the screen if the user has entered or left the branch of an answer.
    fn show_notes_of_current_branch(&mut self, cx: &mut Workspace) {
        // A branch inherits the notes of its nearest ancestor that is an answer.
        let lineage = cx.run.branch_lineage(cx.run.history_position().branch);
        let answer_index = lineage.iter().find_map(|branch| self.find_answer(*branch));
        let shown_index = self.shown_answer.as_ref().map(|answer| answer.index);
        if answer_index == shown_index {
            return;
        }

        // Put the notes of the previous answer away, with the user's position in them.
        self.playback.stop_playing();
        if let Some(shown) = self.shown_answer.take() {
            let answer = &mut self.answers[shown.index];
            answer.notes = std::mem::replace(&mut cx.view.notes, shown.cluster_notes);
            answer.playback = std::mem::replace(&mut self.playback, shown.cluster_playback);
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

        self.shown_answer = answer_index.map(|index| {
            let answer_playback = std::mem::take(&mut self.answers[index].playback);
            ShownAnswer {
                index,
                cluster_notes,
                cluster_playback: std::mem::replace(&mut self.playback, answer_playback),
            }
        });
    }

    /// Returns the index of the latest answer on `branch`.
    fn find_answer(&self, branch: BranchId) -> Option<usize> {
        self.answers.iter().rposition(|answer| answer.branch == branch)
    }

    /// Updates the notes after a user action, when `wall_time` is `None`. After a tick, only keeps
    /// the clock of an interrupted lecture running.
    pub(super) fn update(&mut self, cx: &mut Workspace, wall_time: Option<Duration>) {
        if let Some(lecture) = &mut self.lecture {
            lecture.add_elapsed_time(wall_time.unwrap_or_default());
        }
        if wall_time.is_none() {
            self.show_notes_of_current_branch(cx);
            if self.first_steps.is_some() {
                self.advance_first_steps(cx);
            } else {
                self.playback.follow_user_action(cx);
            }
        }

        // Whatever has happened at the first note is the user's own run, even if a link has opened it.
        let has_turned =
            self.first_steps.is_none() && (cx.view.notes.current > 0 || cx.view.notes.is_answered);
        let has_begun = cx.run.current_point() != cx.run.first_point();
        let is_own_run = (has_begun && !has_turned) || self.playback.has_left_note(cx);
        cx.run.story_mut().is_at_note = !is_own_run;
    }

    /// Shows the next note or first-steps hint if the current one is over. Must be called after the
    /// cluster's time has advanced.
    pub(super) fn follow_time(&mut self, cx: &mut Workspace, is_goal_met: bool) {
        if self.first_steps.is_some() {
            self.advance_first_steps(cx);
        } else {
            self.playback.follow_time(cx, is_goal_met);
        }
    }

    /// Shows the next first-steps hint if the user has followed the current one.
    fn advance_first_steps(&mut self, cx: &mut Workspace) {
        let Some(first_steps) = &mut self.first_steps else {
            return;
        };
        if cx.view.mode() == Mode::Why {
            // The next hint waits until the user has closed the explanation.
            first_steps.record_explanation_opened();
            return;
        }

        if first_steps.detect_end_of_tour(cx.run.cluster(), cx.view.last_leader, cx.run.commands()) {
            self.first_steps = None;
            cx.view.notes = Notes::default();
        } else {
            first_steps.follow(cx.run.cluster(), cx.view.last_leader, &mut cx.view.notes);
        }
    }
}
