//! Puts the elements of a lesson on slides.

mod block;
mod perform;
mod script;

use std::sync::Arc;

pub use self::block::Head;
use self::block::Played;
pub(super) use self::block::Tale;
pub use self::script::{Performance, PlainScript};
use super::markdown::{Element, Line, Outline, outline, plain};
use super::recipe::Recipe;
use super::slide::{Beginning, Part, Slide, Start, lettered};
use super::{
    Finding, LESSON_BYTES_MAX, LINES_MAX, Lesson, MISTAKES_TOLD, PARTS_MAX, SLIDES_MAX, Surroundings,
};
use crate::homework::referee::Referee;
use crate::machine::{Inspect, KeyValue};
use crate::rehearsal::{EVENTS_MAX, Rehearsal, Run};
use crate::save::SavedRun;
use crate::save::scalar::brief;

/// A lesson while it is being rehearsed.
pub(super) struct Compiler<'a, M = KeyValue> {
    surroundings: &'a dyn Surroundings,
    lesson: Lesson,
    pub(super) stage: Stage<M>,
    /// The current part, and the line of its heading.
    part: Part,
    heading: usize,
    /// The right choice, until the next paragraph shows it.
    answer: Option<String>,
    /// Speaker notes for the next slide.
    notes: Vec<String>,
    view: Vec<String>,
    /// True if the last slide has had its block, even if that played nothing.
    is_spent: bool,
    /// The task that limits the commands of a script.
    referee: Option<Box<Referee>>,
}

/// The current cluster of a lesson.
pub(super) struct Stage<M = KeyValue> {
    pub(super) recipe: Recipe,
    start: Arc<Start>,
    pub(super) rehearsal: Rehearsal<M>,
    is_story: bool,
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
        parts: Vec::new(),
        findings: Vec::new(),
        opens_file: None,
    };
    if text.len() as u64 > LESSON_BYTES_MAX {
        let problem = format!("A lesson can have up to {} MiB. Split it", LESSON_BYTES_MAX >> 20);
        lesson.findings.push(Finding::mistake(1, problem));
        return lesson;
    }

    let Outline { elements, findings } = outline(text);
    lesson.findings = findings;
    lesson.findings.extend(beyond_limits(&elements));
    if lesson.mistakes().next().is_none() {
        lesson = Compiler::new(lesson, surroundings).read(elements);
    }
    lesson.findings.sort_by_key(|finding| finding.line);
    lesson
}

/// Names the first element beyond a limit, before anything is played.
fn beyond_limits(elements: &[(usize, Element)]) -> Option<Finding> {
    let mut parts = 0;
    let mut paragraphs = 0;
    let mut blocks = 0;
    let mut lines = 0;
    elements.iter().find_map(|(line, element)| {
        match element {
            Element::Part(_) => parts += 1,
            Element::Paragraph(_) => paragraphs += 1,
            Element::Block(block) => {
                blocks += 1;
                lines += block.len();
            }
            Element::Title(_) | Element::Choices(_) | Element::SpeakerNotes(_) => {}
        }
        let limits = [
            (parts, PARTS_MAX, "parts"),
            (paragraphs, SLIDES_MAX, "paragraphs"),
            (blocks, SLIDES_MAX, "blocks"),
            (lines, LINES_MAX, "commands"),
        ];
        let (_, most, what) = limits.into_iter().find(|(count, most, _)| count > most)?;
        Some(Finding::mistake(
            *line,
            format!("A lesson can have up to {most} {what}. Split it"),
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
            part: Part::of(lesson.title.clone(), []),
            heading: 0,
            lesson,
            answer: None,
            notes: Vec::new(),
            view: Vec::new(),
            is_spent: false,
            referee: None,
        }
    }

    fn read(mut self, elements: Vec<(usize, Element)>) -> Lesson {
        let mut elements = elements.into_iter().peekable();
        while let Some((line, element)) = elements.next().filter(|_| !self.gives_up()) {
            match element {
                Element::Title(title) => self.entitle(title),
                Element::Part(title) => {
                    self.end_part();
                    (self.part, self.heading) = (Part::of(title, []), line);
                }
                Element::Paragraph(text) => self.say(&text, line),
                Element::Choices(choices) => self.ask(&choices, line),
                Element::SpeakerNotes(notes) => self.prompt(notes),
                Element::Block(lines) => {
                    let ends_part = matches!(elements.peek(), None | Some((_, Element::Part(_))));
                    self.play(&lines, line, ends_part);
                }
            }
        }

        self.end_part();
        if self.lesson.parts.is_empty() && self.lesson.mistakes().next().is_none() {
            self.refuse(1, "This lesson has no slide. Write a paragraph");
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
    fn entitle(&mut self, title: String) {
        if self.heading == 0 {
            self.part.title.clone_from(&title);
        }
        self.lesson.title = title;
    }

    /// Adds a slide.
    pub(super) fn say(&mut self, text: &str, line: usize) {
        let show = match self.answer.take() {
            Some(answer) => format!("{answer} {text}"),
            None => text.to_owned(),
        };
        self.add_slide(show, line);
    }

    fn add_slide(&mut self, show: String, line: usize) {
        if self.part.beginning.is_none() {
            self.part.beginning = Some(self.stage.beginning());
        }
        if let Some(last) = self.part.slides.last_mut()
            && (last.answer.is_some() || last.plays() && last.note.show.contains('?'))
        {
            last.answer = Some(show.clone());
        }

        let mut slide = Slide {
            view: self.view.clone(),
            line,
            state: self.stage.rehearsal.summary(),
            ..Slide::default()
        };
        (slide.note.show, slide.note.say) = (show, std::mem::take(&mut self.notes));
        self.part.slides.push(slide);
        self.is_spent = false;
    }

    /// Returns the slide whose `PgDn` is still free. Without one, the last text gets a second slide.
    fn open_slide(&mut self, line: usize) -> &mut Slide {
        if self.is_spent || self.part.slides.is_empty() {
            let last = self.part.slides.last().map(|last| last.note.show.clone());
            self.add_slide(last.unwrap_or_else(|| self.part.title.clone()), line);
        }
        self.part.slides.last_mut().expect("there is a slide now")
    }

    /// Adds choices to the last slide.
    pub(super) fn ask(&mut self, choices: &[(String, bool)], line: usize) {
        if self.answer.is_some() {
            return self.refuse(
                line,
                "These choices have no question. Write a paragraph before them",
            );
        }

        let (all, right) = lettered(choices);
        let slide = self.open_slide(line);
        slide.note.show = format!("{}\n{all}", slide.note.show);
        slide.answer.clone_from(&right);
        self.answer = right;
    }

    /// Adds speaker notes. After a block, they are about its result.
    pub(super) fn prompt(&mut self, notes: Vec<String>) {
        match self.part.slides.last_mut() {
            Some(last) if !self.is_spent => last.note.say.extend(notes),
            Some(_) | None => self.notes.extend(notes),
        }
    }

    fn play(&mut self, lines: &[Line], line: usize, ends_part: bool) {
        let is_unseen = self.part.beginning.is_none();
        if !is_unseen {
            // The slide must note the cluster as it is before the block.
            self.open_slide(line);
        }

        let Played {
            mut beginning,
            run,
            mut tale,
        } = self.rehearse(lines, is_unseen);
        if let Some(rule) = self.saved_story(&tale).filter(|_| ends_part) {
            self.stage.is_story = true;
            (beginning, tale) = (Some(self.stage.beginning()), Tale::Story(rule));
        }

        if is_unseen {
            self.part.beginning = Some(self.stage.beginning());
        } else {
            self.attach(beginning, run);
        }
        self.tell(tale, line, ends_part);
    }

    /// Says what the `PgDn` after the last slide does.
    pub(super) fn attach(&mut self, beginning: Option<Beginning>, run: Option<Run>) {
        let slide = self
            .part
            .slides
            .last_mut()
            .expect("a slide comes before its block");
        slide.note.again = beginning.is_some();
        (slide.beginning, slide.run) = (beginning, run);
        self.is_spent = true;
    }

    /// Replaces the cluster.
    pub(super) fn begin(&mut self, recipe: Recipe, run: SavedRun, is_story: bool) -> Result<(), String> {
        self.stage = Stage::new(recipe, run, self.stage.rehearsal.budget())?;
        self.stage.is_story = is_story;
        Ok(())
    }

    fn end_part(&mut self) {
        // Before the first `##`, there may be nothing, or only a block that prepares the cluster.
        if self.part.slides.is_empty() && self.heading == 0 {
            return;
        }
        if self.part.slides.is_empty() {
            self.add_slide(self.part.title.clone(), self.heading);
        }

        let last = self.part.slides.last_mut().expect("there is a slide now");
        last.note.say.append(&mut self.notes);
        (last.note.then, last.answer) = (self.answer.take(), None);

        let part = std::mem::replace(&mut self.part, Part::of(String::new(), []));
        self.lesson.parts.push(part);
        self.view.clear();
        self.is_spent = false;
    }
}
