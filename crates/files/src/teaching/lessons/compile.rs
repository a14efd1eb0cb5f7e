//! Puts the elements of a lesson on slides.

mod block;
mod perform;
mod script;
mod slides;

use std::sync::Arc;

use raft_server::machine::{Inspect, KeyValue};

pub use self::block::Head;
use self::block::Played;
pub(super) use self::block::Tale;
pub use self::script::{Performance, PlainScript, Status, StatusForm};
use self::slides::Draft;
use super::markdown::{Element, Line, Outline, Placeholder, outline, plain};
use super::recipe::Recipe;
use super::slide::{Beginning, Start};
use super::stamp::{Stamp, Transcript};
use super::{
    Finding, LESSON_BYTES_MAX, LINES_MAX, Lesson, Loss, MISTAKES_TOLD, PARTS_MAX, SLIDES_MAX, Surroundings,
};
use crate::rehearsal::{EVENTS_MAX, Rehearsal};
use crate::save::SavedRun;
use crate::save::scalar::brief;
use crate::teaching::homework::referee::Referee;

/// A lesson while it is being rehearsed.
pub(super) struct Compiler<'a, M = KeyValue> {
    surroundings: &'a dyn Surroundings,
    lesson: Lesson,
    pub(super) stage: Stage<M>,
    draft: Draft,
    /// The commands for the view since the last `#` or `##`.
    view: Vec<String>,
    statuses: Vec<Status>,
    /// The task that limits the commands of a script.
    referee: Option<Box<Referee>>,
}

/// The current cluster of a lesson.
pub(super) struct Stage<M = KeyValue> {
    pub(super) recipe: Recipe,
    start: Arc<Start>,
    pub(super) rehearsal: Rehearsal<M>,
    is_story: bool,
    /// True after a failed `until`. Later commands expect its result, so their errors would only confuse.
    is_derailed: bool,
    transcript: Transcript,
}

impl Stage {
    fn new(recipe: Recipe, run: SavedRun, budget: u64) -> Result<Self, String> {
        let (mut save, labels) = (run.save, run.labels);
        let names = labels.clone().unwrap_or_default().names;
        let rehearsal = Rehearsal::of(&save).map_err(|error| error.to_string())?;

        // The slides contain the scheduled commands and the notes.
        (save.then, save.notes, save.title, save.solution) = (Vec::new(), Vec::new(), None, None);
        Ok(Self {
            recipe,
            start: Arc::new(Start { save, labels }),
            rehearsal: rehearsal.named(names).up_to(budget),
            is_story: false,
            is_derailed: false,
            transcript: Transcript::default(),
        })
    }

    /// Returns the way to this moment.
    pub(super) fn beginning(&self) -> Beginning {
        Beginning {
            start: Arc::clone(&self.start),
            run: self.rehearsal.run_after(0),
            is_story: self.is_story,
        }
    }
}

pub(super) fn compile(text: &str, name: &str, surroundings: &dyn Surroundings) -> Lesson {
    let mut lesson = Lesson {
        title: plain(name),
        ..Lesson::default()
    };
    if text.len() as u64 > LESSON_BYTES_MAX {
        let problem = format!(
            "A lecture can have up to {} MiB. Split it",
            LESSON_BYTES_MAX >> 20
        );
        lesson.findings.push(Finding::mistake(1, problem));
        return lesson;
    }

    let outline = outline(text, &|path| surroundings.picture(path));
    lesson.is_deck = outline.is_deck;
    lesson.findings.extend(beyond_limits(&outline));
    if lesson.findings.is_empty() && !outline.findings.iter().any(|finding| finding.is_mistake) {
        let mut compiler = Compiler::new(lesson, surroundings);
        if let Some(title) = outline.title {
            compiler.name(title);
        }
        lesson = compiler.read(outline.elements);
    }
    lesson.findings.splice(..0, outline.findings);
    lesson.findings.sort_by_key(|finding| finding.line);
    lesson
}

/// Names the first element beyond a limit, before anything is played.
fn beyond_limits(outline: &Outline) -> Option<Finding> {
    let mut parts = 0;
    let mut paragraphs = 0;
    let mut blocks = 0;
    let mut lines = 0;
    let name_of_parts = if outline.is_deck { "slides" } else { "headings" };

    outline.elements.iter().find_map(|(line, element)| {
        match element {
            Element::Rule => parts += 1,
            Element::Heading(..) | Element::Placeholder(Placeholder::Heading) if !outline.is_deck => {
                parts += 1;
            }
            Element::Paragraph(_) | Element::Placeholder(Placeholder::Paragraph) if !outline.is_deck => {
                paragraphs += 1;
            }
            Element::Commands(block, _) => {
                blocks += 1;
                lines += block.len();
            }
            _ => {}
        }
        let limits = [
            (parts, PARTS_MAX, name_of_parts),
            (paragraphs, SLIDES_MAX, "paragraphs"),
            (blocks, SLIDES_MAX, "blocks"),
            (lines, LINES_MAX, "commands"),
        ];
        let (_, most, what) = limits.into_iter().find(|(count, most, _)| count > most)?;
        Some(Finding::mistake(
            *line,
            format!("A lecture can have up to {most} {what}. Split it"),
        ))
    })
}

impl<'a> Compiler<'a> {
    fn new(lesson: Lesson, surroundings: &'a dyn Surroundings) -> Self {
        let recipe = Recipe::default();
        let stage = recipe
            .cluster()
            .and_then(|run| Stage::new(recipe, run, EVENTS_MAX));
        Self {
            surroundings,
            stage: stage.expect("five new servers start"),
            draft: Draft::new(lesson.title.clone()),
            lesson,
            view: Vec::new(),
            statuses: Vec::new(),
            referee: None,
        }
    }

    fn read(mut self, elements: Vec<(usize, Element)>) -> Lesson {
        let mut elements = elements.into_iter().peekable();
        while let Some((line, element)) = elements.next() {
            match element {
                Element::Rule => self.begin_part(line),
                Element::Settings => self.skip_number(),
                Element::Heading(level, text) => self.head(level, text, line),
                Element::Paragraph(text) => self.add_paragraph(text, line),
                Element::Content(block) => self.add_content(block, line),
                Element::Choices(choices) => self.ask(choices, line),
                Element::SpeakerNotes(notes) => self.prompt(notes),
                Element::FormerQuotation(notes) => {
                    self.reserve_slide(line);
                    self.prompt(notes);
                }
                Element::Placeholder(kind) => self.keep_number(kind, line),
                Element::Commands(..) if self.gives_up() => break,
                Element::Commands(lines, stamp) => {
                    let ends_part = elements.peek().is_none_or(|(_, next)| self.ends_part(next));
                    self.play(&lines, line, ends_part);
                    self.check_stamp(stamp);
                }
            }
        }

        self.end_part();
        if self.lesson.parts.is_empty() && self.lesson.mistakes().next().is_none() {
            self.refuse(1, "This lecture has no slide. Write a paragraph");
        }
        self.lesson
    }
}

impl<M: Inspect + Default> Compiler<'_, M> {
    fn gives_up(&self) -> bool {
        let is_exhausted = self.stage.rehearsal.budget() == 0;
        self.lesson.mistakes().count() >= if is_exhausted { 1 } else { MISTAKES_TOLD }
    }

    pub(super) fn refuse(&mut self, line: usize, problem: impl std::fmt::Display) {
        self.lesson.findings.push(Finding::mistake(line, problem));
    }

    fn refuse_line(&mut self, line: &Line, problem: impl std::fmt::Display) {
        self.refuse(line.number, format!("`{}`: {problem}", brief(&line.text)));
    }

    fn remark(&mut self, line: usize, remark: impl std::fmt::Display) {
        self.lesson.findings.push(Finding::remark(line, remark));
    }
}

impl Compiler<'_> {
    fn play(&mut self, lines: &[Line], line: usize, ends_part: bool) {
        let is_unseen = self.prepare_block(line);
        let Played {
            mut beginning,
            run,
            mut tale,
        } = self.rehearse(lines, is_unseen);
        self.stage.transcript.add(lines);

        if let Some(rule) = self.saved_story(&tale).filter(|_| ends_part) {
            self.stage.is_story = true;
            (beginning, tale) = (Some(self.stage.beginning()), Tale::Story(rule));
        }

        if is_unseen {
            self.begin_unseen();
        } else {
            self.attach(beginning, run);
        }
        self.tell(tale, line, ends_part);
    }

    fn check_stamp(&mut self, stamp: Option<(usize, Stamp)>) {
        const SHIFTED: &str = "This block ends differently than when it was recorded. \
            Check the slides from here on, and then delete the lines with `# recorded`";

        // After a mistake, the run differs anyway.
        let Some((line, recorded)) = stamp.filter(|_| self.lesson.mistakes().next().is_none()) else {
            return;
        };
        if Stamp::new(self.stage.transcript, &self.stage.rehearsal.snapshot()).contradicts(recorded) {
            self.lesson
                .findings
                .push(Finding::of_loss(Loss::Shifted, line, SHIFTED));

            // All later blocks on this cluster differ for the same reason.
            self.stage.transcript = Transcript::default();
        }
    }

    /// Replaces the cluster.
    pub(super) fn begin(&mut self, recipe: Recipe, run: SavedRun, is_story: bool) -> Result<(), String> {
        self.stage = Stage::new(recipe, run, self.stage.rehearsal.budget())?;
        self.stage.is_story = is_story;
        Ok(())
    }
}
