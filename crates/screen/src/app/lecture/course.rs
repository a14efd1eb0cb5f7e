//! The course is a lecture in which the learner predicts and acts, where a lecturer presses `PgDn`.
//!
//! The lecture restores the planned state before each step. So the learner can try anything.

mod panel;

use std::collections::BTreeMap;
use std::time::Duration;

use super::{App, Position, Running, Scene};
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::course::{Course, CourseStep, Progress};
use crate::lecture::Lecture;
use crate::quiz;
use crate::state::course::{Learn, Panel, Tool};
use crate::state::prompt;
use crate::state::view::{Notes, Pace};
use crate::types::NodeId;

/// Virtual time that runs after an action that the step did not ask for.
const TRY: Duration = Duration::from_millis(400);

/// The learner in the course.
#[derive(Clone, Debug)]
pub(super) struct Learning {
    pub(super) course: Course,
    /// The chapter and the step that the following three fields are about, by index.
    seen: Option<(usize, usize)>,
    /// The learner's prediction, by index.
    prediction: Option<usize>,
    shows_hint: bool,
    /// The open list, and its selected row.
    list: Option<(ListKind, usize)>,
    progress: Progress,
    /// In a quiz: for each answered question, true if the first answer was right.
    score: BTreeMap<usize, bool>,
    /// False after the progress could not be read or written. A file that can't be read must stay.
    stores: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ListKind {
    Words,
    Chapters,
}

/// The part of a step that the learner is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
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

impl Learning {
    /// True if the learner has made the right prediction.
    fn is_right(&self, at: Position) -> bool {
        let choices = &self.course.chapters[at.scene].steps[at.note].choices;
        self.prediction
            .and_then(|place| choices.get(place))
            .is_some_and(|choice| choice.mistake().is_none())
    }

    /// True if the next chapter follows. In a quiz, a right answer needs no run to refute it.
    fn ends_chapter(&self, at: Position) -> bool {
        let steps = &self.course.chapters[at.scene].steps;
        at.note + 1 == steps.len() || self.course.quiz.is_some() && self.is_right(at)
    }
}

impl Running {
    fn step<'a>(&self, learning: &'a Learning) -> &'a CourseStep {
        &learning.course.chapters[self.at.scene].steps[self.at.note]
    }

    fn phase(&self, learning: &Learning) -> Phase {
        let step = self.step(learning);
        if self.until.is_some() {
            Phase::Playing
        } else if self.at.is_played {
            Phase::Done
        } else if !step.choices.is_empty() && learning.prediction.is_none() {
            Phase::Predicting
        } else if step.task.is_none() {
            Phase::Reading
        } else {
            tool_of(step).map_or(Phase::Starting, |(tool, id)| Phase::Acting(tool, id))
        }
    }
}

/// Returns the tool with which the learner does a step, and its server.
fn tool_of(step: &CourseStep) -> Option<(Tool, Option<NodeId>)> {
    let first = step
        .commands
        .first()
        .filter(|_| step.task.is_some() && !step.switches);
    first.and_then(Tool::of)
}

impl<W: Playable> App<W> {
    /// Begins the course at a chapter and a step, both from 1. `None` continues from the stored progress.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no such step.
    pub fn begin_course(&mut self, place: Option<(usize, usize)>) -> Result<(), String> {
        let course = Course::included();
        let stored = self.library.course_progress();
        let stored = stored.map(|text| Progress::parse(&text?)).transpose();
        let progress = stored.clone().ok().flatten().unwrap_or_default();
        let place = place.unwrap_or_else(|| progress.place(&course));
        self.begin_chapters(course, place, (progress, stored.is_ok()))?;
        if let Err(reason) = stored {
            self.complain(format!(
                "Your progress can't be read: {reason}. None is stored until you upgrade, or delete course.ron"
            ));
        }
        Ok(())
    }

    /// Begins a quiz with this number of questions. Without a seed, it takes that of the cluster.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the number is 0.
    pub fn begin_quiz(&mut self, seed: Option<u64>, count: usize) -> Result<(), String> {
        let course = quiz::course(seed.unwrap_or(self.session.snapshot().seed), count);
        self.begin_chapters(course, (1, 1), (Progress::default(), false))
    }

    fn begin_chapters(
        &mut self,
        course: Course,
        (chapter, step): (usize, usize),
        (progress, stores): (Progress, bool),
    ) -> Result<(), String> {
        let chapters = course.chapters.len();
        let found = chapter
            .checked_sub(1)
            .and_then(|place| course.chapters.get(place));
        let found = found.ok_or(format!(
            "There is no chapter {chapter}. The chapters are 1 to {chapters}."
        ))?;
        let steps = found.steps.len();
        if !(1..=steps).contains(&step) {
            return Err(format!(
                "Chapter {chapter} has no step {step}. Its steps are 1 to {steps}."
            ));
        }
        let scenes = course.chapters.iter().map(|chapter| Scene {
            title: chapter.title.clone(),
            notes: chapter.steps.iter().map(CourseStep::note).collect(),
        });
        let at = Position {
            scene: chapter - 1,
            note: step - 1,
            is_played: false,
        };
        let lecture = Lecture {
            name: String::new(),
            title: String::new(),
            scenes: Vec::new(),
        };
        let running = Running::new(lecture, scenes.collect(), at);
        let learning = Some(Learning {
            course,
            seen: None,
            prediction: None,
            shows_hint: false,
            list: None,
            progress,
            score: BTreeMap::new(),
            stores,
        });
        self.lecture = Some(Box::new(Running { learning, ..running }));
        self.view.presents = false;
        let restored = self.restore(at);
        self.follow_servers();
        self.follow_course();
        restored
    }

    fn learning(&mut self) -> Option<&mut Learning> {
        self.lecture.as_mut()?.learning.as_mut()
    }

    /// Returns the position in the course, and what it waits for.
    fn phase(&self) -> Option<(Position, Phase)> {
        let running = self.lecture.as_deref()?;
        Some((running.at, running.phase(running.learning.as_ref()?)))
    }

    pub(in crate::app) fn learn(&mut self, action: Learn) {
        let done = match (action, self.phase()) {
            (Learn::Begin(place), _) => self.open_course("learn", |app| app.begin_course(place)),
            (Learn::Quiz(seed), _) => self.open_course("quiz", |app| app.begin_quiz(seed, quiz::EXERCISES)),
            (_, None) => Err("The course is not open. :learn opens it".to_owned()),
            (action, Some((at, phase)))
                if self
                    .view
                    .course
                    .as_ref()
                    .is_some_and(|panel| panel.list.is_some()) =>
            {
                self.use_list(action)
                    .unwrap_or_else(|| self.do_step(action, at, phase))
            }
            (action, Some((at, phase))) => self.do_step(action, at, phase),
        };
        if let Err(sentence) = done {
            self.complain(sentence);
        }
    }

    fn open_course(
        &mut self,
        link: &'static str,
        begin: impl FnOnce(&mut Self) -> Result<(), String>,
    ) -> Result<(), String> {
        if self.learning().is_some() {
            return begin(self);
        }
        let left = self.before_opening();
        begin(self)?;
        let kept = self.keep_left(&left);
        self.navigate(left, vec![(link, String::new())]);
        kept.map(drop)
    }

    /// Handles an action while a list is open. Returns `None` if the action only closes the list.
    fn use_list(&mut self, action: Learn) -> Option<Result<(), String>> {
        let rows = self.view.course.as_ref()?.list.as_ref()?.rows.len();
        let learning = self.learning()?;
        let (kind, mut row) = learning.list.take()?;
        match (action, kind) {
            (Learn::Move(step), _) => {
                prompt::choose(&mut row, rows, step);
                learning.list = Some((kind, row));
            }
            (Learn::Next, ListKind::Chapters) => return Some(self.go_to_chapter(row)),
            (Learn::Number(number), ListKind::Chapters) if number <= rows => {
                return Some(self.go_to_chapter(number - 1));
            }
            (Learn::Next | Learn::Back | Learn::Number(_), _)
            | (Learn::Words, ListKind::Words)
            | (Learn::Chapters, ListKind::Chapters) => {}
            _ => return None,
        }
        Some(Ok(()))
    }

    fn go_to_chapter(&mut self, scene: usize) -> Result<(), String> {
        self.restore(Position {
            scene,
            ..Position::default()
        })
    }

    fn do_step(&mut self, action: Learn, at: Position, phase: Phase) -> Result<(), String> {
        let is_disturbed = self.is_disturbed() && phase != Phase::Playing;
        let (Some(panel), selected) = (
            self.view.course.clone(),
            self.view.selected(self.session.snapshot()),
        ) else {
            return Ok(());
        };
        let Some(learning) = self.learning() else {
            return Ok(());
        };
        let has_task = learning.course.chapters[at.scene].steps[at.note].task.is_some();
        let ends_chapter = learning.ends_chapter(at);
        learning.shows_hint = false;
        match (action, phase) {
            (Learn::Next, _) if is_disturbed => return self.restore(at),
            (Learn::Next, _) if panel.next.is_none() => learning.shows_hint = true,
            (Learn::Next, Phase::Done | Phase::Reading) if ends_chapter => return self.end_chapter(&panel),
            (Learn::Show, Phase::Done) if panel.quiz.is_some() && panel.step.0 < panel.step.1 => {
                self.turn_lecture(Step::Forward);
            }
            (Learn::Show, Phase::Done) => {
                self.restore(Position {
                    is_played: false,
                    ..at
                })?;
                self.turn_lecture(Step::Forward);
            }
            (Learn::Next | Learn::Show, _) => self.turn_lecture(Step::Forward),
            (Learn::Back, _) => {
                let takes_prediction_back = learning.prediction.take().is_some()
                    && matches!(phase, Phase::Acting(..) | Phase::Starting);
                if !takes_prediction_back || is_disturbed {
                    self.turn_lecture(Step::Back);
                }
            }
            (Learn::Number(number), Phase::Predicting) if number <= panel.choices.len() => {
                learning.prediction = Some(number - 1);
                let is_right = learning.is_right(at);
                learning.score.entry(at.scene).or_insert(is_right);
                if !has_task {
                    self.turn_lecture(Step::Forward);
                }
            }
            (Learn::Hint, _) | (Learn::Number(_), Phase::Predicting) => learning.shows_hint = true,
            (Learn::Number(number), _) => self.pick(NodeId::new(number as u64)),
            (Learn::Use(tool), _) if !panel.tools.contains(&tool.button()) => learning.shows_hint = true,
            (Learn::Use(tool), Phase::Acting(wanted, id))
                if tool == wanted && id.is_none_or(|id| Some(id) == selected) =>
            {
                self.turn_lecture(Step::Forward);
            }
            (Learn::Use(_), Phase::Predicting) => self.tell("Choose your prediction first."),
            (Learn::Use(tool), _) => return selected.map_or(Ok(()), |id| self.try_tool(tool, id)),
            (Learn::Words, _) => learning.list = Some((ListKind::Words, 0)),
            (Learn::Chapters, _) if panel.quiz.is_some() => {}
            (Learn::Chapters, _) => learning.list = Some((ListKind::Chapters, at.scene)),
            (Learn::Leave, _) => self.leave_course(),
            (Learn::Begin(_) | Learn::Quiz(_) | Learn::Move(_) | Learn::Close, _) => {}
        }
        Ok(())
    }

    fn end_chapter(&mut self, panel: &Panel) -> Result<(), String> {
        match (panel.chapter, panel.quiz) {
            ((number, count), _) if number < count => self.go_to_chapter(number),
            ((_, count), Some(seed)) => self.begin_quiz(Some(seed.wrapping_add(1)), count),
            (_, None) => {
                self.leave_course();
                Ok(())
            }
        }
    }

    /// Does something that the step did not ask for, and shows its effect.
    fn try_tool(&mut self, tool: Tool, id: NodeId) -> Result<(), String> {
        if self.is_playing_note() {
            self.skip_to_end();
        }
        let snapshot = self.session.snapshot();
        let is_up = snapshot.node(id).is_some_and(crate::playground::NodeView::is_up);
        match tool {
            Tool::Restart if is_up => return Err(format!("{id} is running already.")),
            Tool::CutOff if snapshot.nodes.len() == 1 => return Err("There is no other server.".to_owned()),
            Tool::Restart | Tool::CutOff | Tool::Repair => {}
            _ if !is_up => return Err(format!("{id} is down. Restart it first.")),
            _ => {}
        }
        let is_refused = matches!(tool, Tool::Write | Tool::Read)
            && snapshot.leaders().iter().all(|leader| leader.id != id);
        let command = tool.command(id, self.next_value(), snapshot);
        self.session.go_on();
        self.session.command(command).map_err(|error| error.to_string())?;
        self.session.go_on();
        self.session.take_left();
        self.session.aim_at(None, TRY);
        self.view.pace = Pace::Running;
        if is_refused && self.session.snapshot().nodes.len() > 1 {
            self.tell(format!("{id} is not the leader, so it refuses."));
        }
        Ok(())
    }

    /// True if time runs in the course, but not for a step.
    pub(in crate::app) fn is_trying(&self) -> bool {
        self.phase().is_some_and(|(_, phase)| phase != Phase::Playing)
    }

    pub(in crate::app) fn end_try(&mut self) {
        self.session.forget_goal();
        self.pause();
    }

    /// Shows the main screen again, if the course is open.
    pub(in crate::app) fn leave_course(&mut self) {
        if self.learning().is_some() {
            self.end_try();
            (self.lecture, self.view.course, self.view.notes) = (None, None, Notes::default());
            self.view.violation = self.session.violation();
            self.tell_keys(
                "This is the playground. ? lists its keys, o its scenes. H returns to the course",
                "This is the playground. “Learn” returns to the course.",
            );
        }
    }

    /// Updates the panel, and stores the progress if the learner sees another step.
    pub(in crate::app) fn follow_course(&mut self) {
        let Some((at, _)) = self.phase() else {
            self.view.course = None;
            return;
        };
        if self
            .learning()
            .is_some_and(|learning| learning.seen.replace((at.scene, at.note)) != Some((at.scene, at.note)))
        {
            self.reach_step(at);
        }
        let is_disturbed = self.is_disturbed() && !self.is_playing_note();
        let running = self.lecture.as_deref();
        let panel =
            running.and_then(|running| Some(panel::of(running, running.learning.as_ref()?, is_disturbed)));
        self.view.course = panel.map(Box::new);
    }

    fn reach_step(&mut self, at: Position) {
        let Some(learning) = self
            .lecture
            .as_mut()
            .and_then(|running| running.learning.as_mut())
        else {
            return;
        };
        (learning.prediction, learning.shows_hint) = (None, false);
        learning
            .progress
            .reach(&learning.course.chapters[at.scene], at.note + 1);
        if !learning.stores {
            return;
        }
        // Another window may have finished other chapters.
        let stored = self
            .library
            .course_progress()
            .and_then(|text| Progress::parse(&text.ok()?).ok());
        learning
            .progress
            .finished
            .extend(stored.into_iter().flat_map(|stored| stored.finished));
        if let Err(reason) = self.library.keep_course_progress(&learning.progress.text()) {
            learning.stores = false;
            self.complain(format!("Your progress is not stored: {reason}"));
        }
    }
}
