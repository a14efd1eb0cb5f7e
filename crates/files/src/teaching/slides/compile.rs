//! Puts the elements of a lesson on slides.

mod block;
mod parts;
mod perform;
mod script;

use std::sync::Arc;

use raft_server::machine::{Inspect, KeyValue};

pub use self::block::ClusterSetup;
pub(super) use self::block::IncludedSlides;
use self::block::PlayedBlock;
use self::parts::PartDraft;
pub use self::script::{PlainScript, PlayedScript, StatusForm, StatusPrint};
use super::markdown::{BlockLine, HiddenElementKind, MarkdownElement, MarkdownOutline, outline, plain};
use super::recipe::RunRecipe;
use super::slide::{ClusterStart, SlideSetup};
use super::stamp::{BlockStamp, TranscriptHash};
use super::{
    AuthorFinding, CompileEnvironment, CompiledLecture, ContentLoss, LESSON_BYTES_MAX, LINES_MAX,
    MISTAKES_TOLD, PARTS_MAX, SLIDES_MAX,
};
use crate::rehearsal::{EVENTS_MAX, Rehearsal};
use crate::save::SavedRun;
use crate::save::scalar::brief;
use crate::teaching::homework::referee::TaskReferee;

/// A lesson while it is being rehearsed.
pub(super) struct LectureCompiler<'a, M = KeyValue> {
    surroundings: &'a dyn CompileEnvironment,
    lecture: CompiledLecture,
    pub(super) current_cluster: CurrentCluster<M>,
    draft: PartDraft,
    /// The commands for the view since the last `#` or `##`.
    view: Vec<String>,
    statuses: Vec<StatusPrint>,
    /// The task that limits the commands of a script.
    referee: Option<Box<TaskReferee>>,
}

/// The current cluster of a lesson.
pub(super) struct CurrentCluster<M = KeyValue> {
    pub(super) recipe: RunRecipe,
    start: Arc<ClusterStart>,
    pub(super) rehearsal: Rehearsal<M>,
    is_story: bool,
    /// True after a failed `until`. Later commands expect its result, so their errors would only confuse.
    is_derailed: bool,
    transcript: TranscriptHash,
}

impl CurrentCluster {
    fn new(recipe: RunRecipe, run: SavedRun, budget: u64) -> Result<Self, String> {
        let (mut save, labels) = (run.save, run.labels);
        let names = labels.clone().unwrap_or_default().names;
        let rehearsal = Rehearsal::of(&save).map_err(|error| error.to_string())?;

        // The slides contain the scheduled commands and the notes.
        (save.then, save.notes, save.title, save.solution) = (Vec::new(), Vec::new(), None, None);
        Ok(Self {
            recipe,
            start: Arc::new(ClusterStart { save, labels }),
            rehearsal: rehearsal.named(names).up_to(budget),
            is_story: false,
            is_derailed: false,
            transcript: TranscriptHash::default(),
        })
    }

    /// Returns the way to this moment.
    pub(super) fn setup(&self) -> SlideSetup {
        SlideSetup {
            start: Arc::clone(&self.start),
            run: self.rehearsal.run_after(0),
            is_story: self.is_story,
        }
    }
}

pub(super) fn compile(text: &str, name: &str, surroundings: &dyn CompileEnvironment) -> CompiledLecture {
    let mut lecture = CompiledLecture {
        title: plain(name),
        ..CompiledLecture::default()
    };
    if text.len() as u64 > LESSON_BYTES_MAX {
        let problem = format!(
            "A lecture can have up to {} MiB. Split it",
            LESSON_BYTES_MAX >> 20
        );
        lecture.findings.push(AuthorFinding::mistake(1, problem));
        return lecture;
    }

    let outline = outline(text, &|path| surroundings.picture(path));
    lecture.is_deck = outline.is_deck;
    lecture.findings.extend(beyond_limits(&outline));
    if lecture.findings.is_empty() && !outline.findings.iter().any(|finding| finding.is_mistake) {
        let mut compiler = LectureCompiler::new(lecture, surroundings);
        if let Some(title) = outline.title {
            compiler.name(title);
        }
        lecture = compiler.read(outline.elements);
    }
    lecture.findings.splice(..0, outline.findings);
    lecture.findings.sort_by_key(|finding| finding.line);
    lecture
}

/// Names the first element beyond a limit, before anything is played.
fn beyond_limits(outline: &MarkdownOutline) -> Option<AuthorFinding> {
    let mut parts = 0;
    let mut paragraphs = 0;
    let mut blocks = 0;
    let mut lines = 0;
    let name_of_parts = if outline.is_deck { "slides" } else { "headings" };

    outline.elements.iter().find_map(|(line, element)| {
        match element {
            MarkdownElement::Rule => parts += 1,
            MarkdownElement::Heading(..) | MarkdownElement::Placeholder(HiddenElementKind::Heading)
                if !outline.is_deck =>
            {
                parts += 1;
            }
            MarkdownElement::Paragraph(_) | MarkdownElement::Placeholder(HiddenElementKind::Paragraph)
                if !outline.is_deck =>
            {
                paragraphs += 1;
            }
            MarkdownElement::Commands(block, _) => {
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
        Some(AuthorFinding::mistake(
            *line,
            format!("A lecture can have up to {most} {what}. Split it"),
        ))
    })
}

impl<'a> LectureCompiler<'a> {
    fn new(lecture: CompiledLecture, surroundings: &'a dyn CompileEnvironment) -> Self {
        let recipe = RunRecipe::default();
        let current_cluster = recipe
            .cluster()
            .and_then(|run| CurrentCluster::new(recipe, run, EVENTS_MAX));
        Self {
            surroundings,
            current_cluster: current_cluster.expect("five new servers start"),
            draft: PartDraft::new(lecture.title.clone()),
            lecture,
            view: Vec::new(),
            statuses: Vec::new(),
            referee: None,
        }
    }

    fn read(mut self, elements: Vec<(usize, MarkdownElement)>) -> CompiledLecture {
        let mut elements = elements.into_iter().peekable();
        while let Some((line, element)) = elements.next() {
            match element {
                MarkdownElement::Rule => self.begin_part(line),
                MarkdownElement::Settings => self.skip_number(),
                MarkdownElement::Heading(level, text) => self.head(level, text, line),
                MarkdownElement::Paragraph(text) => self.add_paragraph(text, line),
                MarkdownElement::Content(block) => self.add_content(block, line),
                MarkdownElement::Choices(choices) => self.ask(choices, line),
                MarkdownElement::SpeakerNotes(notes) => self.prompt(notes),
                MarkdownElement::FormerQuotation(notes) => {
                    self.reserve_slide(line);
                    self.prompt(notes);
                }
                MarkdownElement::Placeholder(kind) => self.keep_number(kind, line),
                MarkdownElement::Commands(..) if self.gives_up() => break,
                MarkdownElement::Commands(lines, stamp) => {
                    let ends_part = elements.peek().is_none_or(|(_, next)| self.ends_part(next));
                    self.play(&lines, line, ends_part);
                    self.check_stamp(stamp);
                }
            }
        }

        self.end_part();
        if self.lecture.parts.is_empty() && self.lecture.mistakes().next().is_none() {
            self.refuse(1, "This lecture has no slide. Write a paragraph");
        }
        self.lecture
    }
}

impl<M: Inspect + Default> LectureCompiler<'_, M> {
    fn gives_up(&self) -> bool {
        let is_exhausted = self.current_cluster.rehearsal.budget() == 0;
        self.lecture.mistakes().count() >= if is_exhausted { 1 } else { MISTAKES_TOLD }
    }

    pub(super) fn refuse(&mut self, line: usize, problem: impl std::fmt::Display) {
        self.lecture.findings.push(AuthorFinding::mistake(line, problem));
    }

    fn refuse_line(&mut self, line: &BlockLine, problem: impl std::fmt::Display) {
        self.refuse(line.number, format!("`{}`: {problem}", brief(&line.text)));
    }

    fn remark(&mut self, line: usize, remark: impl std::fmt::Display) {
        self.lecture.findings.push(AuthorFinding::remark(line, remark));
    }
}

impl LectureCompiler<'_> {
    fn play(&mut self, lines: &[BlockLine], line: usize, ends_part: bool) {
        let is_unseen = self.prepare_block(line);
        let PlayedBlock {
            mut setup,
            run,
            mut included,
        } = self.rehearse(lines, is_unseen);
        self.current_cluster.transcript.add(lines);

        if let Some(rule) = self.saved_story(&included).filter(|_| ends_part) {
            self.current_cluster.is_story = true;
            (setup, included) = (Some(self.current_cluster.setup()), IncludedSlides::Story(rule));
        }

        if is_unseen {
            self.begin_unseen();
        } else {
            self.attach(setup, run);
        }
        self.tell(included, line, ends_part);
    }

    fn check_stamp(&mut self, stamp: Option<(usize, BlockStamp)>) {
        const SHIFTED: &str = "This block ends differently than when it was recorded. \
            Check the slides from here on, and then delete the lines with `# recorded`";

        // After a mistake, the run differs anyway.
        let Some((line, recorded)) = stamp.filter(|_| self.lecture.mistakes().next().is_none()) else {
            return;
        };
        if BlockStamp::new(
            self.current_cluster.transcript,
            &self.current_cluster.rehearsal.snapshot(),
        )
        .contradicts(recorded)
        {
            self.lecture
                .findings
                .push(AuthorFinding::of_loss(ContentLoss::Shifted, line, SHIFTED));

            // All later blocks on this cluster differ for the same reason.
            self.current_cluster.transcript = TranscriptHash::default();
        }
    }

    /// Replaces the cluster.
    pub(super) fn begin(&mut self, recipe: RunRecipe, run: SavedRun, is_story: bool) -> Result<(), String> {
        self.current_cluster = CurrentCluster::new(recipe, run, self.current_cluster.rehearsal.budget())?;
        self.current_cluster.is_story = is_story;
        Ok(())
    }
}
