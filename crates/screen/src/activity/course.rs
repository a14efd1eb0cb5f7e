//! The course and the quiz: the learner predicts and acts, where a lecturer presses `PgDn`.
//!
//! The playback restores the planned state before each step. So the learner can try anything.

mod panel;

use std::collections::BTreeMap;
use std::time::Duration;

use super::context::Context;
use super::playback::{Playback, Position};
use crate::cluster::session::{Playable, Ticked};
use crate::cluster::story::Step;
use crate::course::{Chapter, Course, CourseStep, Progress};
use crate::state::course::{Learn, Panel, Tool};
use crate::state::opening::Opening;
use crate::state::prompt;
use crate::state::view::Pace;
use crate::store::open::Part;
use crate::types::NodeId;

/// Virtual time that runs after an action that the step did not ask for.
const TRY: Duration = Duration::from_millis(400);

/// The learner in the course or in a quiz.
#[derive(Clone, Debug)]
pub(crate) struct Learning {
    pub(super) playback: Playback<Course>,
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
    /// False in a quiz, and after the progress could not be read or written. A file that can't be read
    /// must stay.
    stores: bool,
}

/// What the application must do for the learner.
pub(crate) enum Request {
    Pick(NodeId),
    Open(Opening),
    /// Show the main screen, with the current cluster.
    Leave,
}

type Done = Result<Option<Request>, String>;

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

/// Returns the tool with which the learner does a step, and its server.
fn tool_of(step: &CourseStep) -> Option<(Tool, Option<NodeId>)> {
    let first = step
        .commands
        .first()
        .filter(|_| step.task.is_some() && !step.switches);
    first.and_then(Tool::of)
}

impl Learning {
    /// Begins at a chapter and a step, by index. The screen must show the start of that chapter.
    pub(crate) fn begin<W: Playable>(
        cx: &mut Context<'_, W>,
        course: Course,
        at: (usize, usize),
        progress: Result<Progress, String>,
    ) -> Self {
        let part = |chapter: &Chapter| Part {
            title: chapter.title.clone(),
            notes: chapter.steps.iter().map(CourseStep::note).collect(),
        };
        let parts = course.chapters.iter().map(part).collect();
        if let Err(reason) = &progress {
            cx.complain(format!("Your progress can't be read: {reason}. None is stored until you upgrade, or delete course.ron"));
        }
        cx.view.presents = false;
        Self {
            stores: course.quiz.is_none() && progress.is_ok(),
            playback: Playback::begin(cx, course, parts, at),
            seen: None,
            prediction: None,
            shows_hint: false,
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
        match self.course().quiz {
            Some(seed) => Opening::Quiz(Some(seed), self.course().chapters.len()),
            None => Opening::Course(Some(format!("{}.{}", self.chapter().name, self.step().name))),
        }
    }

    /// True if the learner has made the right prediction.
    fn is_right(&self) -> bool {
        let choice = self.prediction.and_then(|place| self.step().choices.get(place));
        choice.is_some_and(|choice| choice.mistake().is_none())
    }

    /// True if the next chapter follows. In a quiz, a right answer needs no run to refute it.
    fn ends_chapter(&self) -> bool {
        self.playback.at.note + 1 == self.chapter().steps.len()
            || self.course().quiz.is_some() && self.is_right()
    }

    fn phase(&self) -> Phase {
        let step = self.step();
        if self.playback.is_playing() {
            Phase::Playing
        } else if self.playback.at.is_played {
            Phase::Done
        } else if !step.choices.is_empty() && self.prediction.is_none() {
            Phase::Predicting
        } else if step.task.is_none() {
            Phase::Reading
        } else {
            tool_of(step).map_or(Phase::Starting, |(tool, id)| Phase::Acting(tool, id))
        }
    }

    pub(super) fn turn<W: Playable>(&mut self, cx: &mut Context<'_, W>, step: Step) {
        self.playback.turn(cx, step);
    }

    /// Executes an action of the learner.
    pub(crate) fn act<W: Playable>(&mut self, cx: &mut Context<'_, W>, action: Learn) -> Done {
        let Some(panel) = cx.view.course.clone() else {
            return Ok(None);
        };
        let (Some((kind, mut row)), Some(list)) = (self.list.take(), &panel.list) else {
            return self.do_step(cx, action, &panel);
        };
        match (action, kind) {
            (Learn::Move(step), _) => {
                prompt::choose(&mut row, list.rows.len(), step);
                self.list = Some((kind, row));
            }
            (Learn::Next, ListKind::Chapters) => self.go_to_chapter(cx, row)?,
            (Learn::Number(number), ListKind::Chapters) if (1..=list.rows.len()).contains(&number) => {
                self.go_to_chapter(cx, number - 1)?;
            }
            (Learn::Next | Learn::Back | Learn::Number(_), _)
            | (Learn::Words, ListKind::Words)
            | (Learn::Chapters, ListKind::Chapters) => {}
            _ => return self.do_step(cx, action, &panel),
        }
        Ok(None)
    }

    fn go_to_chapter<W: Playable>(&mut self, cx: &mut Context<'_, W>, scene: usize) -> Result<(), String> {
        self.playback.restore(
            cx,
            Position {
                scene,
                ..Position::default()
            },
        )
    }

    fn do_step<W: Playable>(&mut self, cx: &mut Context<'_, W>, action: Learn, panel: &Panel) -> Done {
        let (at, phase, selected) = (
            self.playback.at,
            self.phase(),
            cx.view.selected(cx.session.snapshot()),
        );
        let is_disturbed = self.playback.is_disturbed(cx) && phase != Phase::Playing;
        self.shows_hint = false;
        match (action, phase) {
            (Learn::Next, _) if is_disturbed => self.playback.restore(cx, at)?,
            (Learn::Next, _) if panel.next.is_none() => self.shows_hint = true,
            (Learn::Next, Phase::Done | Phase::Reading) if self.ends_chapter() => {
                match (panel.chapter, panel.quiz) {
                    ((number, count), _) if number < count => self.go_to_chapter(cx, number)?,
                    ((_, count), Some(seed)) => {
                        return Ok(Some(Request::Open(Opening::Quiz(
                            Some(seed.wrapping_add(1)),
                            count,
                        ))));
                    }
                    (_, None) => return Ok(Some(Request::Leave)),
                }
            }
            (Learn::Show, Phase::Done) if panel.quiz.is_none() || panel.step.0 >= panel.step.1 => {
                self.playback.restore(
                    cx,
                    Position {
                        is_played: false,
                        ..at
                    },
                )?;
                self.turn(cx, Step::Forward);
            }
            (Learn::Next | Learn::Show, _) => self.turn(cx, Step::Forward),
            (Learn::Back, _) => {
                let takes_prediction_back =
                    self.prediction.take().is_some() && matches!(phase, Phase::Acting(..) | Phase::Starting);
                if !takes_prediction_back || is_disturbed {
                    self.turn(cx, Step::Back);
                }
            }
            (Learn::Number(number), Phase::Predicting) if (1..=panel.choices.len()).contains(&number) => {
                self.prediction = Some(number - 1);
                let is_right = self.is_right();
                self.score.entry(at.scene).or_insert(is_right);
                if self.step().task.is_none() {
                    self.turn(cx, Step::Forward);
                }
            }
            (Learn::Hint, _) | (Learn::Number(_), Phase::Predicting) => self.shows_hint = true,
            (Learn::Number(number), _) => return Ok(Some(Request::Pick(NodeId::new(number as u64)))),
            (Learn::Use(tool), _) if !panel.tools.contains(&tool.button()) => self.shows_hint = true,
            (Learn::Use(tool), Phase::Acting(wanted, id))
                if tool == wanted && id.is_none_or(|id| Some(id) == selected) =>
            {
                self.turn(cx, Step::Forward);
            }
            (Learn::Use(_), Phase::Predicting) => cx.tell("Choose your prediction first."),
            (Learn::Use(tool), _) => selected.map_or(Ok(()), |id| self.try_tool(cx, tool, id))?,
            (Learn::Words, _) => self.list = Some((ListKind::Words, 0)),
            (Learn::Chapters, _) if panel.quiz.is_none() => self.list = Some((ListKind::Chapters, at.scene)),
            (Learn::Leave, _) => return Ok(Some(Request::Leave)),
            (Learn::Chapters | Learn::Begin(_) | Learn::Quiz(_) | Learn::Move(_) | Learn::Close, _) => {}
        }
        Ok(None)
    }

    /// Does something that the step did not ask for, and shows its effect.
    fn try_tool<W: Playable>(
        &mut self,
        cx: &mut Context<'_, W>,
        tool: Tool,
        id: NodeId,
    ) -> Result<(), String> {
        if self.playback.is_playing() {
            self.playback.skip_to_end(cx);
        }
        let snapshot = cx.session.snapshot();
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
        let command = tool.command(id, cx.next_value(), snapshot);
        cx.session.go_on();
        cx.session.command(command).map_err(|error| error.to_string())?;
        cx.session.go_on();
        cx.session.take_left();
        cx.session.aim_at(None, TRY);
        cx.view.pace = Pace::Running;
        if is_refused && cx.session.snapshot().nodes.len() > 1 {
            cx.tell(format!("{id} is not the leader, so it refuses."));
        }
        Ok(())
    }

    /// Ends a try at its goal, and lets time go on after a violation. Returns false for everything else.
    pub(super) fn handles<W: Playable>(&self, cx: &mut Context<'_, W>, ticked: Ticked) -> bool {
        match ticked {
            _ if self.playback.is_playing() => return self.playback.handles(cx, ticked),
            Ticked::Goal => {
                cx.session.forget_goal();
                cx.pause();
            }
            Ticked::Violation => cx.session.go_on(),
            _ => return false,
        }
        true
    }

    /// Updates the panel, and stores the progress if the learner sees another step.
    pub(super) fn follow<W: Playable>(&mut self, cx: &mut Context<'_, W>) {
        let Position { scene, note, .. } = self.playback.at;
        if self.seen.replace((scene, note)) != Some((scene, note)) {
            (self.prediction, self.shows_hint) = (None, false);
            self.progress
                .reach(&self.playback.source.chapters[scene], note + 1);
            self.store_progress(cx);
        }
        let is_disturbed = self.playback.is_disturbed(cx) && !self.playback.is_playing();
        cx.view.course = Some(Box::new(panel::of(self, is_disturbed)));
    }

    fn store_progress<W: Playable>(&mut self, cx: &mut Context<'_, W>) {
        if !self.stores {
            return;
        }
        // Another window may have finished other chapters.
        let stored = cx
            .library
            .course_progress()
            .and_then(|text| Progress::parse(&text.ok()?).ok());
        self.progress
            .finished
            .extend(stored.into_iter().flat_map(|stored| stored.finished));
        if let Err(reason) = cx.library.keep_course_progress(&self.progress.text()) {
            self.stores = false;
            cx.complain(format!("Your progress is not stored: {reason}"));
        }
    }
}
