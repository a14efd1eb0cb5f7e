//! The course, the quiz and the stories. They use the playback of a lecture, but the learner
//! predicts and acts where a lecturer would press `PgDn`.
//!
//! The playback restores the planned state before each step, so the learner can try anything.

mod drill;
mod level;
mod lists;
mod marks;
mod panel;
mod place;
pub(crate) mod shown;
mod tools;

use std::collections::BTreeMap;

use raft_consensus::Rule;
use raft_consensus::types::NodeId;
use raft_play_files::teaching::course::level::CourseLevel;
use raft_play_files::teaching::course::{Chapter, Course, CourseStep, Progress};
use raft_play_files::teaching::quiz::Plan;
use raft_play_files::teaching::slides::LecturePart;
use raft_play_files::teaching::without::Counterexample;

use self::lists::CourseListKind;
pub(super) use self::place::CoursePlace;
pub(crate) use self::tools::restore_default_rules_and_timers;
use super::lecture::LectureActivity;
use super::playback::{ScenePlayback, SlidePosition};
use crate::cluster::session::Ticked;
use crate::cluster::story::TimeDirection;
use crate::levels::attack::{AttemptState, LevelAttempt};
use crate::levels::game::LevelMove;
use crate::state::course::{Learn, Panel, Tool};
use crate::state::opening::Opening;
use crate::state::prompt;
use crate::state::view::{Pace, Selection};
use crate::workspace::Workspace;

/// The learner's state in the course, a quiz or a story.
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
#[derive(Clone, Debug)]
pub(crate) struct CourseActivity {
    pub(super) playback: ScenePlayback<Course>,
    kind: CourseActivityKind,
    /// The lecture that resumes after this story.
    pub(crate) lecture: Option<Box<LectureActivity>>,
    /// Index of the chapter that a search has opened. The learner's stored position does not change
    /// until they go beyond that chapter, or use the map.
    pub(crate) searched_chapter: Option<usize>,
    /// True if a link has led past a question or a task of this chapter. It then doesn't count as
    /// finished.
    has_skipped_work: bool,
    /// Indices of the chapter and the step that the following fields belong to.
    tracked_step: Option<(usize, usize)>,
    /// Index of the choice that the learner has predicted.
    prediction: Option<usize>,
    shows_hint: bool,
    /// The winning moves that the last hint of this level leads towards.
    hinted_win: Option<Vec<LevelMove>>,
    /// True if the moves of the attempt come from “Show me”, not from the learner.
    is_solution_shown: bool,
    /// The current attempt, if the step is a level.
    attempt: Option<LevelAttempt>,
    /// Chapter index and moves of the level that was won last.
    last_win: Option<(usize, Vec<LevelMove>)>,
    /// The last position at which the step's server was selected for the learner.
    auto_selected_at: Option<SlidePosition>,
    /// The open list, and its selected row.
    open_list: Option<(CourseListKind, usize)>,
    progress: Progress,
    /// Whether the first answer was right, for each chapter index whose question is answered.
    first_answer_results: BTreeMap<usize, bool>,
    /// False outside the course, and after the progress could not be read or written. An unreadable
    /// file must not be overwritten.
    should_store_progress: bool,
}

/// A learner's request that the application must handle.
pub(crate) enum CourseAppRequest {
    SelectServer(NodeId),
    Open(Opening),
    /// Show the main screen, with the current cluster.
    Leave,
}

type CourseResult = Result<Option<CourseAppRequest>, String>;

/// Where the chapters come from.
#[derive(Clone, Copy, Debug)]
pub(crate) enum CourseActivityKind {
    Course,
    Quiz(Plan),
    Story(Rule),
}

/// The part of a step that the learner is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CourseStepPhase {
    /// The learner reads the text, and then continues.
    Reading,
    /// The learner must choose a prediction.
    Predicting,
    /// The learner must use this tool, on this server if the step names one.
    Acting(Tool, Option<NodeId>),
    /// The learner must start something for which there is no tool.
    Starting,
    /// Time runs to the end of the step.
    Playing,
    /// The learner sees the result.
    Done,
}

/// Returns the tool that the step's task asks for, and the server to use it on.
fn required_tool(step: &CourseStep) -> Option<(Tool, Option<NodeId>)> {
    // No tool switches a rule on.
    if step.task.is_none() || step.switches {
        return None;
    }
    Tool::from_command(step.commands.first()?)
}

impl CourseActivity {
    /// Starts the activity at `start`, the indices of a chapter and a step. The screen must already
    /// show the initial cluster of that chapter.
    pub(crate) fn start_at(
        cx: &mut Workspace,
        kind: CourseActivityKind,
        course: Course,
        start: (usize, usize),
        progress: Result<Progress, String>,
    ) -> Self {
        let to_lecture_part = |chapter: &Chapter| {
            LecturePart::from_notes(chapter.title.clone(), chapter.steps.iter().map(CourseStep::note))
        };
        let parts = course.chapters.iter().map(to_lecture_part).collect();

        if let Err(reason) = &progress {
            cx.show_error(format!(
                "Your progress can't be read: {reason}. None is stored until you upgrade, or delete course.ron"
            ));
        }
        cx.view.presents = false;

        let (chapter_index, step_index) = start;
        let continues_progress = progress
            .as_ref()
            .is_ok_and(|progress| progress.place(&course) == (chapter_index + 1, step_index + 1));
        let earlier_steps = &course.chapters[chapter_index].steps[..step_index];
        let has_work = |step: &CourseStep| step.task.is_some() || !step.choices.is_empty();

        Self {
            has_skipped_work: !continues_progress && earlier_steps.iter().any(has_work),
            should_store_progress: matches!(kind, CourseActivityKind::Course) && progress.is_ok(),
            playback: ScenePlayback::begin(cx, course, parts, start),
            kind,
            lecture: None,
            searched_chapter: None,
            hinted_win: None,
            is_solution_shown: false,
            tracked_step: None,
            prediction: None,
            shows_hint: false,
            attempt: None,
            last_win: None,
            auto_selected_at: None,
            open_list: None,
            progress: progress.unwrap_or_default(),
            first_answer_results: BTreeMap::new(),
        }
    }

    fn course(&self) -> &Course {
        &self.playback.source
    }

    fn current_chapter(&self) -> &Chapter {
        &self.course().chapters[self.playback.position.scene]
    }

    fn current_step(&self) -> &CourseStep {
        &self.current_chapter().steps[self.playback.position.note]
    }

    /// Returns the [`Opening`] that reopens this story or quiz, or the course at the current step.
    pub(super) fn opening_to_resume(&self) -> Opening {
        match self.kind {
            CourseActivityKind::Story(rule) => Opening::Without(rule),
            CourseActivityKind::Quiz(plan) => Opening::Quiz(Some(plan), self.course().chapters.len()),
            CourseActivityKind::Course => {
                let step_path = format!("{}.{}", self.current_chapter().name, self.current_step().name);
                Opening::Course(Some(step_path))
            }
        }
    }

    /// True if a search has opened this chapter, and the learner has made no move in it.
    pub(crate) fn is_unchanged_search_result(&self) -> bool {
        let has_moves = |attempt: &LevelAttempt| !attempt.played_moves().is_empty();
        self.searched_chapter.is_some() && !self.attempt.as_ref().is_some_and(has_moves)
    }

    /// Skips to the end of the step or the turn that is playing. Neither could resume in its middle
    /// after another cluster was shown.
    pub(crate) fn skip_to_step_end(&mut self, cx: &mut Workspace) {
        if self.playback.is_playing() {
            self.playback.skip_to_end_of_note(cx);
        }
        self.skip_running_turns(cx);
    }

    fn is_course(&self) -> bool {
        matches!(self.kind, CourseActivityKind::Course)
    }

    /// True in a quiz, but not in the story that can follow one of its exercises.
    fn is_quiz_question(&self) -> bool {
        self.course().quiz.is_some() && !self.is_story()
    }

    /// True while the course waits for its very first command. Its cluster runs meanwhile.
    fn is_awaiting_first_command(&self) -> bool {
        let position = self.playback.position;
        let steps = &self.current_chapter().steps;
        let first_step_with_commands = steps.iter().position(|step| !step.commands.is_empty());
        let is_at_that_step = position.scene == 0 && first_step_with_commands == Some(position.note);
        let has_started = position.is_played || self.playback.is_playing();

        self.is_course() && is_at_that_step && !has_started
    }

    fn is_prediction_right(&self) -> bool {
        let choices = &self.current_step().choices;
        let predicted_choice = self.prediction.and_then(|index| choices.get(index));
        predicted_choice.is_some_and(|choice| choice.mistake().is_none())
    }

    /// True if the next chapter follows the current step.
    fn is_final_step(&self) -> bool {
        if self.playback.position.note + 1 == self.current_chapter().steps.len() {
            return true;
        }

        // A quiz can end a chapter early. Its further steps refute a wrong answer, or tell the
        // optional story of an exercise.
        self.is_quiz_question() && (self.is_prediction_right() || self.current_exercise().is_some())
    }

    fn step_phase(&self) -> CourseStepPhase {
        let step = self.current_step();
        if self.playback.is_playing() {
            CourseStepPhase::Playing
        } else if self.playback.position.is_played {
            CourseStepPhase::Done
        } else if !step.choices.is_empty() && self.prediction.is_none() {
            CourseStepPhase::Predicting
        } else if step.task.is_none() {
            CourseStepPhase::Reading
        } else if let Some((tool, server)) = required_tool(step) {
            CourseStepPhase::Acting(tool, server)
        } else {
            CourseStepPhase::Starting
        }
    }

    /// Moves the playback one position forward or back.
    pub(super) fn step_playback(&mut self, cx: &mut Workspace, direction: TimeDirection) {
        let was_at_unplayed_step = self.playback.has_unplayed_note();
        self.playback.go_to_adjacent_position(cx, direction);
        if direction == TimeDirection::Back || !self.is_story() {
            return;
        }

        // A story's text narrates what happens, so its step plays as soon as the text appears.
        let has_reached_unplayed_step = !was_at_unplayed_step && self.playback.has_unplayed_note();
        if has_reached_unplayed_step && self.current_step().choices.is_empty() {
            self.playback.go_to_adjacent_position(cx, direction);
        }

        // Skip actions that the learner has already watched.
        if self.playback.is_playing() && self.playback.current_note().again {
            self.playback.skip_to_end_of_note(cx);
        }
    }

    /// Handles an action of the learner. An open list gets the action before the step does.
    pub(crate) fn handle_action(&mut self, cx: &mut Workspace, action: Learn) -> CourseResult {
        let Some(panel) = cx.view.course.clone() else {
            return Ok(None);
        };

        // Every action closes the list, unless its arm below opens a list again.
        let open_list = self.open_list.take();
        let (Some((list_kind, mut row)), Some(list)) = (open_list, &panel.list) else {
            return self.handle_step_action(cx, action, &panel);
        };

        match (action, list_kind) {
            (Learn::Move(direction), CourseListKind::Words | CourseListKind::Map | CourseListKind::Rules) => {
                prompt::choose(&mut row, list.rows.len(), direction);
                self.open_list = Some((list_kind, row));
            }
            (Learn::Next, CourseListKind::Map) => {
                self.searched_chapter = None;
                self.go_to_chapter(cx, self.chapter_for_map_row(row))?;
            }
            (Learn::Reset, CourseListKind::Map) => self.open_list = Some((CourseListKind::ConfirmReset, row)),
            (Learn::Reset, CourseListKind::ConfirmReset) => self.reset_progress(cx)?,
            // Any other action cancels the reset.
            (_, CourseListKind::ConfirmReset) => self.open_list = Some((CourseListKind::Map, row)),
            // These only close the list.
            (Learn::Next | Learn::Back | Learn::Number(_), _)
            | (Learn::Words, CourseListKind::Words)
            | (Learn::Rules, CourseListKind::Rules)
            | (Learn::Chapters, CourseListKind::Map) => {}
            _ => return self.handle_step_action(cx, action, &panel),
        }
        Ok(None)
    }

    fn go_to_chapter(&mut self, cx: &mut Workspace, chapter_index: usize) -> Result<(), String> {
        // Reset the step's state even if the learner is already at the start of this chapter.
        self.tracked_step = None;

        let chapter_start = SlidePosition {
            scene: chapter_index,
            ..SlidePosition::default()
        };
        self.playback.restore_position(cx, chapter_start)
    }

    /// Dispatches an action that no open list has consumed.
    fn handle_step_action(&mut self, cx: &mut Workspace, action: Learn, panel: &Panel) -> CourseResult {
        // A level's hint stays while the learner selects a server, or asks for the next hint.
        let keeps_hint = self.attempt.is_some() && matches!(action, Learn::Number(_) | Learn::Hint);
        if !keeps_hint {
            self.shows_hint = false;
        }

        let level_result = self.handle_level_action(cx, action);
        if let Some(result) = level_result {
            result?;
            return Ok(None);
        }

        match action {
            Learn::Next => return self.handle_next_button(cx, panel),
            Learn::Back => self.handle_back_button(cx)?,
            Learn::Show => self.handle_show_me(cx, panel)?,
            Learn::Hint => self.shows_hint = true,
            Learn::Number(number) if self.step_phase() == CourseStepPhase::Predicting => {
                self.choose_prediction(cx, number, panel);
            }
            Learn::Number(number) => {
                return Ok(Some(CourseAppRequest::SelectServer(NodeId::new(number as u64))));
            }
            Learn::Use(tool) => self.use_tool_in_step(cx, tool, panel)?,

            Learn::Pause | Learn::Step if !self.is_playing() => cx.show_notice("Nothing is being played."),
            Learn::Pause if cx.view.pace == Pace::Paused => cx.view.pace = Pace::Running,
            Learn::Pause => cx.pause(),
            Learn::Step => cx.view.pace = Pace::ToNextLine,

            Learn::Words => self.open_list = Some((CourseListKind::Words, 0)),
            Learn::Chapters if self.is_course() => {
                self.open_list = Some((CourseListKind::Map, self.current_map_row()));
            }
            Learn::Rules if self.is_course() => self.open_list = Some((CourseListKind::Rules, 0)),

            // Leaving a story within a quiz only skips that story.
            Learn::Leave | Learn::Close if self.is_story() && panel.quiz.is_some() => {
                return self.continue_after_chapter(cx);
            }
            Learn::Leave => return Ok(Some(CourseAppRequest::Leave)),

            Learn::Chapters | Learn::Rules | Learn::Drill | Learn::Reset | Learn::Move(_) | Learn::Close => {}
        }
        Ok(None)
    }

    /// Handles `Enter`: returns to the planned state, or continues. Shows a hint if the step needs
    /// another action first.
    fn handle_next_button(&mut self, cx: &mut Workspace, panel: &Panel) -> CourseResult {
        if self.has_deviated_from_step(cx) {
            self.playback.restore_position(cx, self.playback.position)?;
            return Ok(None);
        }

        match self.step_phase() {
            // A lecturer's clicker has no digit keys for choosing a prediction.
            CourseStepPhase::Predicting if self.lecture.is_some() => {
                self.step_playback(cx, TimeDirection::Forward);
            }
            _ if panel.next.is_none() => self.shows_hint = true,
            CourseStepPhase::Done | CourseStepPhase::Reading if self.is_at_chapter_end() => {
                return self.continue_after_chapter(cx);
            }
            _ => self.step_playback(cx, TimeDirection::Forward),
        }
        Ok(None)
    }

    /// Handles “Back”: withdraws a prediction whose task is still to be done, or else goes back one
    /// position.
    fn handle_back_button(&mut self, cx: &mut Workspace) -> Result<(), String> {
        let phase = self.step_phase();
        let has_deviated = self.has_deviated_from_step(cx);

        // The cluster runs here, so the playback would only undo the time that has passed.
        if self.is_awaiting_first_command() && !has_deviated {
            return self.go_to_chapter(cx, 0);
        }

        let is_at_start =
            self.playback.position == SlidePosition::default() && phase != CourseStepPhase::Playing;
        if is_at_start && !has_deviated {
            return Ok(());
        }

        let is_task_pending = matches!(phase, CourseStepPhase::Acting(..) | CourseStepPhase::Starting);
        let only_withdraws_prediction = self.prediction.is_some() && is_task_pending && !has_deviated;
        self.prediction = None;
        if !only_withdraws_prediction {
            self.step_playback(cx, TimeDirection::Back);
        }
        Ok(())
    }

    /// Handles “Show me”: plays the step for the learner, or replays it if it is done.
    fn handle_show_me(&mut self, cx: &mut Workspace, panel: &Panel) -> Result<(), String> {
        let phase = self.step_phase();
        if phase == CourseStepPhase::Predicting && self.current_exercise().is_some() {
            self.shows_hint = true;
            return Ok(());
        }

        // A quiz continues with its next step instead of replaying this one.
        let (step_number, step_count) = panel.step;
        let has_next_quiz_step = panel.quiz.is_some() && step_number < step_count;
        if phase == CourseStepPhase::Done && !has_next_quiz_step {
            let step_start = SlidePosition {
                is_played: false,
                ..self.playback.position
            };
            self.playback.restore_position(cx, step_start)?;
        }

        self.step_playback(cx, TimeDirection::Forward);
        Ok(())
    }

    /// Records the choice with this number, from 1. Shows a hint if there is no such choice.
    fn choose_prediction(&mut self, cx: &mut Workspace, number: usize, panel: &Panel) {
        if !(1..=panel.choices.len()).contains(&number) {
            self.shows_hint = true;
            return;
        }

        self.prediction = Some(number - 1);
        let is_right = self.is_prediction_right();
        let chapter_index = self.playback.position.scene;
        self.first_answer_results.entry(chapter_index).or_insert(is_right);

        // A step with a task waits for the learner to do it.
        if self.current_step().task.is_none() {
            self.step_playback(cx, TimeDirection::Forward);
        }
    }

    /// Plays the step if its task asks for this tool on the selected server. Otherwise lets the
    /// learner experiment with the tool.
    fn use_tool_in_step(&mut self, cx: &mut Workspace, tool: Tool, panel: &Panel) -> Result<(), String> {
        let is_introduced = panel.tools.contains(&tool.button());
        if !is_introduced {
            self.shows_hint = true;
            return Ok(());
        }

        let selected = cx.view.selected(cx.run.cluster());
        match self.step_phase() {
            CourseStepPhase::Acting(task_tool, task_server)
                if tool == task_tool && (task_server.is_none() || task_server == selected) =>
            {
                self.step_playback(cx, TimeDirection::Forward);
            }
            CourseStepPhase::Predicting => cx.show_notice("Choose your prediction first."),
            _ => {
                self.skip_to_step_end(cx);
                if let Some(server) = selected {
                    tools::experiment_with_tool(cx, tool, server)?;
                }
            }
        }
        Ok(())
    }

    /// True if nothing of the chapter is left to play.
    fn is_at_chapter_end(&self) -> bool {
        self.is_final_step() && !self.playback.has_unplayed_note()
    }

    /// Continues with what follows the chapter: the next chapter, the map, a new quiz, the
    /// playground or the lecture.
    fn continue_after_chapter(&mut self, cx: &mut Workspace) -> CourseResult {
        let next_chapter = self.playback.position.scene + 1;
        let chapter_count = self.course().chapters.len();

        match self.kind {
            CourseActivityKind::Story(_) if self.lecture.is_some() => Ok(Some(CourseAppRequest::Leave)),
            CourseActivityKind::Story(rule) => {
                let scene = Counterexample::of(rule).scene()?;
                Ok(Some(CourseAppRequest::Open(Opening::Run(Box::new(scene)))))
            }
            CourseActivityKind::Quiz(plan) if next_chapter == chapter_count => {
                let next_quiz = Opening::Quiz(Some(plan.next()), chapter_count);
                let next_round = self.next_drill_round(plan).unwrap_or(next_quiz);
                Ok(Some(CourseAppRequest::Open(next_round)))
            }
            CourseActivityKind::Course if self.is_last_chapter() => {
                self.open_map_at_suggested_row();
                Ok(None)
            }
            CourseActivityKind::Course | CourseActivityKind::Quiz(_) => {
                self.go_to_chapter(cx, next_chapter)?;
                Ok(None)
            }
        }
    }

    /// Handles a tick that has reached its goal or found a violation. Returns false if the screen
    /// must handle the tick instead.
    pub(super) fn handle_tick_outcome(&mut self, cx: &mut Workspace, ticked: Ticked) -> bool {
        match (ticked, &mut self.attempt) {
            _ if self.playback.is_playing() => return false,
            // A turn of a level has ended.
            (Ticked::Goal, Some(attempt)) => {
                attempt.advance_to_next_turn(&mut cx.run);
                self.sync_view_and_record_win(cx);
            }
            // The learner's experiment has ended.
            (Ticked::Goal, None) => {
                cx.run.forget_goal();
                cx.pause();
            }
            (Ticked::Violation, _) => cx.run.go_on(),
            _ => return false,
        }
        true
    }

    /// Rebuilds the panel. Stores the progress if the learner has reached another step.
    pub(super) fn refresh_step_and_panel(&mut self, cx: &mut Workspace) {
        let current_step = Some((self.playback.position.scene, self.playback.position.note));
        if self.tracked_step != current_step {
            self.enter_step(cx);
        }
        self.record_finished_chapter(cx);

        let has_deviated = self.has_deviated_from_step(cx);
        if self.is_awaiting_first_command() && !has_deviated {
            cx.view.pace = Pace::Running;
        }
        self.select_task_server(cx);

        let selected = cx.view.selected(cx.run.cluster());
        let is_paused = cx.view.pace == Pace::Paused;
        let mut panel = panel::build_panel(self, selected, has_deviated, is_paused);
        if self.attempt.is_none() && !has_deviated {
            panel.marks = self.build_log_annotations(cx.run.cluster(), cx.run.story());
        }
        panel.shown = shown::choose_shown(self.kind, &panel, &cx.view.notes, cx.run.cluster());
        cx.view.course = Some(Box::new(panel));
    }

    /// Clears the state of the previous step, starts the level if there is one, and stores the
    /// learner's new position.
    fn enter_step(&mut self, cx: &mut Workspace) {
        let chapter_index = self.playback.position.scene;
        let step_number = self.playback.position.note + 1;

        self.tracked_step = Some((chapter_index, self.playback.position.note));
        self.has_skipped_work &= step_number > 1;
        self.prediction = None;
        self.shows_hint = false;
        self.hinted_win = None;
        self.attempt = None;

        if CourseLevel::from_chapter(self.current_chapter()).is_some() {
            let result = self.start_level(cx);
            if let Err(error) = result {
                cx.show_error(error);
            }
        }

        // A search result counts as progress only once the learner has gone beyond its chapter.
        if self
            .searched_chapter
            .is_some_and(|searched| searched < chapter_index)
        {
            self.searched_chapter = None;
        }
        if self.searched_chapter.is_none() {
            let chapter = &self.playback.source.chapters[chapter_index];
            self.progress.reach(chapter, step_number);
            self.store_progress(cx);
        }
    }

    /// Stores that the chapter of a lesson is finished, once the learner has done its last step. A level
    /// is finished by its win.
    fn record_finished_chapter(&mut self, cx: &mut Workspace) {
        let is_own_work = self.searched_chapter.is_none() && !self.has_skipped_work;
        if !is_own_work || self.attempt.is_some() || !self.is_at_chapter_end() {
            return;
        }

        // The map marks a lesson by its last chapter, so that one needs all others.
        let chapter_index = self.playback.position.scene;
        let needed_chapters = match self.current_lesson() {
            Some(lesson) if self.is_last_chapter() => {
                &self.course().chapters[lesson.chapters.start..chapter_index]
            }
            Some(_) | None => &[],
        };
        if !needed_chapters.iter().all(|chapter| self.has_finished(chapter)) {
            return;
        }

        let is_new = self.progress.finished.insert(self.current_chapter().name.clone());
        if is_new {
            self.store_progress(cx);
        }
    }

    /// Selects the server that the step's task names. If the learner then selects another server,
    /// that selection stays.
    fn select_task_server(&mut self, cx: &mut Workspace) {
        let CourseStepPhase::Acting(_, Some(server)) = self.step_phase() else {
            return;
        };

        let is_new_position = self.auto_selected_at != Some(self.playback.position);
        self.auto_selected_at = Some(self.playback.position);
        if is_new_position || cx.view.selection == Selection::Leader {
            cx.view.selection = Selection::Node(server);
        }
    }

    /// True while a step, or a turn of a level, is playing.
    fn is_playing(&self) -> bool {
        let is_turn_running = |attempt: &LevelAttempt| attempt.state == AttemptState::Running;
        self.playback.is_playing() || self.attempt.as_ref().is_some_and(is_turn_running)
    }

    /// True if the learner has tried something that the step did not ask for.
    fn has_deviated_from_step(&self, cx: &Workspace) -> bool {
        // The cluster runs by itself here, so only the learner's commands count.
        if self.is_awaiting_first_command() {
            return cx.run.user_action_count() > 0;
        }
        self.attempt.is_none() && !self.playback.is_playing() && self.playback.needs_cluster_restore(cx)
    }

    /// Forgets what the learner has finished, and restarts the course.
    fn reset_progress(&mut self, cx: &mut Workspace) -> Result<(), String> {
        self.progress = Progress::default();
        self.searched_chapter = None;

        if self.should_store_progress {
            cx.files
                .save_course_progress(&self.progress.text())
                .map_err(|reason| format!("Your stored progress is not reset: {reason}"))?;
        }
        self.go_to_chapter(cx, 0)
    }

    fn store_progress(&mut self, cx: &mut Workspace) {
        if !self.should_store_progress {
            return;
        }

        // Another window may have finished other chapters, so merge with the stored progress.
        if let Some(Ok(stored_text)) = cx.files.load_course_progress()
            && let Ok(stored) = Progress::parse(&stored_text)
        {
            self.progress.finished.extend(stored.finished);
            self.progress.solved.extend(stored.solved);
        }

        let result = cx.files.save_course_progress(&self.progress.text());
        if let Err(reason) = result {
            self.should_store_progress = false;
            cx.show_error(format!("Your progress is not stored: {reason}"));
        }
    }
}
