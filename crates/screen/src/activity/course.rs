//! The course, the quiz and the stories: the learner predicts and acts, where a lecturer presses `PgDn`.
//!
//! The playback restores the planned state before each step. So the learner can try anything.

mod attack;
mod drill;
mod game;
mod gap;
mod harm;
mod hint;
mod level;
mod lists;
mod marks;
mod panel;
mod reason;
mod report;
mod tools;
mod turn_events;
mod wording;

use std::collections::BTreeMap;

use raft_consensus::__private::AnyRule;
use raft_consensus::types::NodeId;
use raft_play_files::__private::slides::LecturePart;
use raft_play_files::__private::{CourseLevel, story_of};
use raft_play_files::course::{Chapter, Course, CourseStep, Progress};
use raft_play_files::quiz::Plan;

use self::attack::{AttemptState, LevelAttempt};
use self::game::LevelMove;
use self::lists::CourseListKind;
pub(crate) use self::tools::make_ordinary;
use super::context::ActivityContext;
use super::lecture::LectureActivity;
use super::playback::{ScenePlayback, SlidePosition};
use crate::cluster::session::{Playable, Ticked};
use crate::cluster::story::Step;
use crate::state::course::{Learn, Panel, Tool};
use crate::state::opening::Opening;
use crate::state::prompt;
use crate::state::view::{Pace, Selection};

/// The learner in the course, a quiz or a story.
#[derive(Clone, Debug)]
pub(crate) struct CourseActivity {
    pub(super) playback: ScenePlayback<Course>,
    subject: CourseActivityKind,
    /// The lecture that goes on after this story.
    pub(crate) lecture: Option<Box<LectureActivity>>,
    /// The chapter that a search has opened, by index. The learner's place in the course stays until they go
    /// beyond it, or use the map.
    pub(crate) looked_up: Option<usize>,
    /// The chapter and the step that the following fields are about, by index.
    seen: Option<(usize, usize)>,
    /// The learner's prediction, by index.
    prediction: Option<usize>,
    shows_hint: bool,
    /// The win that the last hint of this level has led towards.
    advised: Option<Vec<LevelMove>>,
    /// True if the learner has not chosen the moves of the attack.
    is_shown: bool,
    /// The state of the step's puzzle.
    attempt: Option<LevelAttempt>,
    /// The last chapter whose puzzle was solved, by index, and the moves.
    solution: Option<(usize, Vec<LevelMove>)>,
    /// The position for which the server of the step was selected.
    pointed: Option<SlidePosition>,
    /// The open list, and its selected row.
    list: Option<(CourseListKind, usize)>,
    progress: Progress,
    /// In a quiz: for each answered question, true if the first answer was right.
    score: BTreeMap<usize, bool>,
    /// False outside the course, and after the progress could not be read or written. A file that can't be read
    /// must stay.
    stores: bool,
}

/// A request of the learner to the application.
pub(crate) enum CourseAppRequest {
    Pick(NodeId),
    Open(Opening),
    /// Show the main screen, with the current cluster.
    Leave,
}

type CourseResult = Result<Option<CourseAppRequest>, String>;

/// The subject of the chapters.
#[derive(Clone, Copy, Debug)]
pub(crate) enum CourseActivityKind {
    Course,
    Quiz(Plan),
    Story(AnyRule),
}

/// The part of a step that the learner is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CourseStepPhase {
    /// The learner reads, and then goes on.
    Reading,
    /// The learner must choose a prediction.
    Predicting,
    /// The learner must use a tool, at a server if it has one.
    Acting(Tool, Option<NodeId>),
    /// The learner must start something for which there is no tool.
    Starting,
    /// Time runs to the end of the step.
    Playing,
    /// The learner sees the result.
    Done,
}

/// Returns the tool with which the learner does a step, and its server.
fn tool_of(step: &CourseStep) -> Option<(Tool, Option<NodeId>)> {
    let first = step
        .commands
        .first()
        .filter(|_| step.task.is_some() && !step.switches);
    first.and_then(Tool::of)
}

impl CourseActivity {
    /// Begins at a chapter and a step, by index. The screen must show the start of that chapter.
    pub(crate) fn begin<W: Playable>(
        cx: &mut ActivityContext<'_, W>,
        subject: CourseActivityKind,
        course: Course,
        at: (usize, usize),
        progress: Result<Progress, String>,
    ) -> Self {
        let part = |chapter: &Chapter| {
            LecturePart::of(chapter.title.clone(), chapter.steps.iter().map(CourseStep::note))
        };
        let parts = course.chapters.iter().map(part).collect();
        if let Err(reason) = &progress {
            cx.complain(format!("Your progress can't be read: {reason}. None is stored until you upgrade, or delete course.ron"));
        }
        cx.view.presents = false;
        Self {
            stores: matches!(subject, CourseActivityKind::Course) && progress.is_ok(),
            playback: ScenePlayback::begin(cx, course, parts, at),
            subject,
            lecture: None,
            looked_up: None,
            advised: None,
            is_shown: false,
            seen: None,
            prediction: None,
            shows_hint: false,
            attempt: None,
            solution: None,
            pointed: None,
            list: None,
            progress: progress.unwrap_or_default(),
            score: BTreeMap::new(),
        }
    }

    fn course(&self) -> &Course {
        &self.playback.source
    }

    fn chapter(&self) -> &Chapter {
        &self.course().chapters[self.playback.at.scene]
    }

    fn step(&self) -> &CourseStep {
        &self.chapter().steps[self.playback.at.note]
    }

    pub(super) fn position(&self) -> Opening {
        match self.subject {
            CourseActivityKind::Story(rule) => Opening::Story(rule.to_string()),
            CourseActivityKind::Quiz(plan) => Opening::Quiz(Some(plan), self.course().chapters.len()),
            CourseActivityKind::Course => {
                Opening::Course(Some(format!("{}.{}", self.chapter().name, self.step().name)))
            }
        }
    }

    /// True in a result of the search, unless the learner has made a move there.
    pub(crate) fn only_looks(&self) -> bool {
        self.looked_up.is_some()
            && self
                .attempt
                .as_ref()
                .is_none_or(|attempt| attempt.made().is_empty())
    }

    /// Goes to the end of the step that is playing. It could not go on after a look at another cluster.
    pub(crate) fn finish_step<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) {
        if self.playback.is_playing() {
            self.playback.skip_to_end(cx);
        }
    }

    fn is_course(&self) -> bool {
        matches!(self.subject, CourseActivityKind::Course)
    }

    /// True while the course waits for its first command. Its cluster runs meanwhile.
    fn is_opening(&self) -> bool {
        let at = self.playback.at;
        let first = self
            .chapter()
            .steps
            .iter()
            .position(|step| !step.commands.is_empty());
        let is_before_first = at.scene == 0 && first == Some(at.note) && !at.is_played;
        self.is_course() && is_before_first && !self.playback.is_playing()
    }

    /// True if the learner has made the right prediction.
    fn is_right(&self) -> bool {
        let choice = self.prediction.and_then(|place| self.step().choices.get(place));
        choice.is_some_and(|choice| choice.mistake().is_none())
    }

    /// True if the next chapter follows. In a quiz, a right answer needs no run to refute it.
    fn ends_chapter(&self) -> bool {
        self.playback.at.note + 1 == self.chapter().steps.len()
            || self.course().quiz.is_some()
                && !self.is_story()
                && (self.is_right() || self.exercise().is_some())
    }

    fn phase(&self) -> CourseStepPhase {
        let step = self.step();
        if self.playback.is_playing() {
            CourseStepPhase::Playing
        } else if self.playback.at.is_played {
            CourseStepPhase::Done
        } else if !step.choices.is_empty() && self.prediction.is_none() {
            CourseStepPhase::Predicting
        } else if step.task.is_none() {
            CourseStepPhase::Reading
        } else {
            tool_of(step).map_or(CourseStepPhase::Starting, |(tool, id)| {
                CourseStepPhase::Acting(tool, id)
            })
        }
    }

    pub(super) fn turn<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, step: Step) {
        let was_to_play = self.playback.is_to_play();
        self.playback.turn(cx, step);
        if step == Step::Back || !self.is_story() {
            return;
        }

        // The text of a story tells what happens, so it happens at once.
        if !was_to_play && self.playback.is_to_play() && self.step().choices.is_empty() {
            self.playback.turn(cx, step);
        }
        // The learner has watched these actions before.
        if self.playback.is_playing() && self.playback.note().again {
            self.playback.skip_to_end(cx);
        }
    }

    /// Executes an action of the learner.
    pub(crate) fn act<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        action: Learn,
    ) -> CourseResult {
        let Some(panel) = cx.view.course.clone() else {
            return Ok(None);
        };
        let (Some((kind, mut row)), Some(list)) = (self.list.take(), &panel.list) else {
            return self.do_step(cx, action, &panel);
        };
        match (action, kind) {
            (Learn::Move(step), CourseListKind::Words | CourseListKind::Map | CourseListKind::Rules) => {
                prompt::choose(&mut row, list.rows.len(), step);
                self.list = Some((kind, row));
            }
            (Learn::Next, CourseListKind::Map) => {
                self.looked_up = None;
                self.go_to_chapter(cx, self.chapter_of(row))?;
            }
            (Learn::Reset, CourseListKind::Map) => self.list = Some((CourseListKind::Reset, row)),
            (Learn::Reset, CourseListKind::Reset) => self.reset_progress(cx)?,
            (_, CourseListKind::Reset) => self.list = Some((CourseListKind::Map, row)),
            (Learn::Next | Learn::Back | Learn::Number(_), _)
            | (Learn::Words, CourseListKind::Words)
            | (Learn::Rules, CourseListKind::Rules)
            | (Learn::Chapters, CourseListKind::Map) => {}
            _ => return self.do_step(cx, action, &panel),
        }
        Ok(None)
    }

    fn go_to_chapter<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        scene: usize,
    ) -> Result<(), String> {
        // The current chapter begins again, too.
        self.seen = None;
        self.playback.restore(
            cx,
            SlidePosition {
                scene,
                ..SlidePosition::default()
            },
        )
    }

    fn do_step<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        action: Learn,
        panel: &Panel,
    ) -> CourseResult {
        let (at, phase, selected) = (
            self.playback.at,
            self.phase(),
            cx.view.selected(cx.session.snapshot()),
        );
        let is_disturbed = self.is_disturbed(cx);
        // A hint stays while the learner selects the server that it names, or asks for the next one.
        self.shows_hint &= self.attempt.is_some() && matches!(action, Learn::Number(_) | Learn::Hint);
        if let Some(done) = self.do_in_level(cx, action) {
            return done.map(|()| None);
        }
        match (action, phase) {
            (Learn::Show, CourseStepPhase::Predicting) if self.exercise().is_some() => self.shows_hint = true,
            (Learn::Next, _) if is_disturbed => self.playback.restore(cx, at)?,
            // A clicker has no digits.
            (Learn::Next, CourseStepPhase::Predicting) if self.lecture.is_some() => {
                self.turn(cx, Step::Forward);
            }
            (Learn::Next, _) if panel.next.is_none() => self.shows_hint = true,
            (Learn::Next, CourseStepPhase::Done | CourseStepPhase::Reading) if self.is_at_end() => {
                return self.end_chapter(cx);
            }
            (Learn::Show, CourseStepPhase::Done) if panel.quiz.is_none() || panel.step.0 >= panel.step.1 => {
                self.playback.restore(
                    cx,
                    SlidePosition {
                        is_played: false,
                        ..at
                    },
                )?;
                self.turn(cx, Step::Forward);
            }
            (Learn::Next | Learn::Show, _) => self.turn(cx, Step::Forward),
            // The playback would only undo the time that has passed on this screen.
            (Learn::Back, _) if self.is_opening() && !is_disturbed => self.go_to_chapter(cx, 0)?,
            (Learn::Back, _)
                if at == SlidePosition::default() && phase != CourseStepPhase::Playing && !is_disturbed => {}
            (Learn::Back, _) => {
                let takes_prediction_back = self.prediction.take().is_some()
                    && matches!(phase, CourseStepPhase::Acting(..) | CourseStepPhase::Starting);
                if !takes_prediction_back || is_disturbed {
                    self.turn(cx, Step::Back);
                }
            }
            (Learn::Number(number), CourseStepPhase::Predicting)
                if (1..=panel.choices.len()).contains(&number) =>
            {
                self.prediction = Some(number - 1);
                let is_right = self.is_right();
                self.score.entry(at.scene).or_insert(is_right);
                if self.step().task.is_none() {
                    self.turn(cx, Step::Forward);
                }
            }
            (Learn::Hint, _) | (Learn::Number(_), CourseStepPhase::Predicting) => self.shows_hint = true,
            (Learn::Number(number), _) => {
                return Ok(Some(CourseAppRequest::Pick(NodeId::new(number as u64))));
            }
            (Learn::Use(tool), _) if !panel.tools.contains(&tool.button()) => self.shows_hint = true,
            (Learn::Use(tool), CourseStepPhase::Acting(wanted, id))
                if tool == wanted && id.is_none_or(|id| Some(id) == selected) =>
            {
                self.turn(cx, Step::Forward);
            }
            (Learn::Use(_), CourseStepPhase::Predicting) => cx.tell("Choose your prediction first."),
            (Learn::Use(tool), _) => {
                if phase == CourseStepPhase::Playing {
                    self.playback.skip_to_end(cx);
                }
                selected.map_or(Ok(()), |id| tools::try_tool(cx, tool, id))?;
            }
            (Learn::Pause, _) if self.is_playing() && cx.view.pace == Pace::Paused => {
                cx.view.pace = Pace::Running;
            }
            (Learn::Pause, _) if self.is_playing() => cx.pause(),
            (Learn::Step, _) if self.is_playing() => cx.view.pace = Pace::ToNextLine,
            (Learn::Pause | Learn::Step, _) => cx.tell("Nothing is being played."),
            (Learn::Words, _) => self.list = Some((CourseListKind::Words, 0)),
            (Learn::Chapters, _) if self.is_course() => {
                self.list = Some((CourseListKind::Map, self.current_row()));
            }
            (Learn::Rules, _) if self.is_course() => self.list = Some((CourseListKind::Rules, 0)),
            (Learn::Leave | Learn::Close, _) if self.is_story() && panel.quiz.is_some() => {
                return self.end_chapter(cx);
            }
            (Learn::Leave, _) => return Ok(Some(CourseAppRequest::Leave)),
            (
                Learn::Chapters
                | Learn::Rules
                | Learn::Begin(_)
                | Learn::Quiz(_)
                | Learn::Drill
                | Learn::Reset
                | Learn::Move(_)
                | Learn::Close,
                _,
            ) => {}
        }
        Ok(None)
    }

    /// True if nothing of the chapter is left to play.
    fn is_at_end(&self) -> bool {
        self.ends_chapter() && !self.playback.is_to_play()
    }

    fn end_chapter<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) -> CourseResult {
        let next = self.playback.at.scene + 1;
        let count = self.course().chapters.len();
        match self.subject {
            CourseActivityKind::Story(_) if self.lecture.is_some() => {
                return Ok(Some(CourseAppRequest::Leave));
            }
            CourseActivityKind::Story(rule) => {
                let scene = story_of(rule).scene()?;
                return Ok(Some(CourseAppRequest::Open(Opening::Run(Box::new(scene)))));
            }
            CourseActivityKind::Quiz(plan) if next == count => {
                let next = self
                    .next_drill(plan)
                    .unwrap_or(Opening::Quiz(Some(plan.next()), count));
                return Ok(Some(CourseAppRequest::Open(next)));
            }
            CourseActivityKind::Course if self.is_last_chapter() => self.open_map_at_next(),
            CourseActivityKind::Course | CourseActivityKind::Quiz(_) => self.go_to_chapter(cx, next)?,
        }
        Ok(None)
    }

    /// Ends a try at its goal, and lets time go on after a violation. Returns false for everything else.
    pub(super) fn handles<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, ticked: Ticked) -> bool {
        match (ticked, &mut self.attempt) {
            _ if self.playback.is_playing() => return self.playback.handles(cx, ticked),
            (Ticked::Goal, Some(attempt)) => {
                attempt.end_turn(cx.session);
                self.show_attack(cx);
            }
            (Ticked::Goal, None) => {
                cx.session.forget_goal();
                cx.pause();
            }
            (Ticked::Violation, _) => cx.session.go_on(),
            _ => return false,
        }
        true
    }

    /// Updates the panel, and stores the progress if the learner sees another step.
    pub(super) fn follow<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) {
        let SlidePosition { scene, note, .. } = self.playback.at;
        if self.seen.replace((scene, note)) != Some((scene, note)) {
            self.prediction = None;
            self.shows_hint = false;
            self.advised = None;
            self.attempt = None;
            if CourseLevel::of(self.chapter()).is_some()
                && let Err(sentence) = self.begin_level(cx)
            {
                cx.complain(sentence);
            }

            self.looked_up.take_if(|chapter| *chapter < scene);
            if self.looked_up.is_none() {
                self.progress
                    .reach(&self.playback.source.chapters[scene], note + 1);
                self.store_progress(cx);
            }
        }

        let is_disturbed = self.is_disturbed(cx);
        if self.is_opening() && !is_disturbed {
            cx.view.pace = Pace::Running;
        }
        if let CourseStepPhase::Acting(_, Some(id)) = self.phase() {
            let is_new = self.pointed.replace(self.playback.at) != Some(self.playback.at);
            if is_new || cx.view.selection == Selection::Leader {
                cx.view.selection = Selection::Node(id);
            }
        }
        let mut panel = panel::of(
            self,
            cx.view.selected(cx.session.snapshot()),
            is_disturbed,
            cx.view.pace == Pace::Paused,
        );
        if self.attempt.is_none() && !is_disturbed {
            panel.marks = self.marks(cx.session.snapshot(), cx.session.story());
        }
        cx.view.course = Some(Box::new(panel));
    }

    fn is_playing(&self) -> bool {
        self.playback.is_playing()
            || self
                .attempt
                .as_ref()
                .is_some_and(|attempt| attempt.state == AttemptState::Running)
    }

    /// True if the learner has tried something that the step did not ask for.
    fn is_disturbed<W: Playable>(&self, cx: &ActivityContext<'_, W>) -> bool {
        if self.is_opening() {
            return cx.session.work_done() > 0;
        }
        self.attempt.is_none() && !self.playback.is_playing() && self.playback.is_disturbed(cx)
    }

    /// Forgets what the learner has finished, and begins the course again.
    fn reset_progress<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) -> Result<(), String> {
        self.progress = Progress::default();
        self.looked_up = None;
        if self.stores {
            let kept = cx.files.keep_course_progress(&self.progress.text());
            kept.map_err(|reason| format!("Your stored progress is not reset: {reason}"))?;
        }
        self.go_to_chapter(cx, 0)
    }

    fn store_progress<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) {
        if !self.stores {
            return;
        }
        // Another window may have finished other chapters.
        let stored = cx
            .files
            .course_progress()
            .and_then(|text| Progress::parse(&text.ok()?).ok());
        if let Some(stored) = stored {
            self.progress.finished.extend(stored.finished);
            self.progress.solved.extend(stored.solved);
        }
        if let Err(reason) = cx.files.keep_course_progress(&self.progress.text()) {
            self.stores = false;
            cx.complain(format!("Your progress is not stored: {reason}"));
        }
    }
}
