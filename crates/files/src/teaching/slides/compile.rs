//! Compiles the Markdown elements of a lecture into slides, and rehearses its command blocks.

mod block;
mod fillers;
mod parts;
mod perform;
mod script;

use std::sync::Arc;

pub(super) use self::block::ClusterSlideSource;
use self::block::PlayedCommandBlock;
pub use self::block::{ClusterSetup, is_script_command};
pub(super) use self::parts::DEEPEST_SECTION_LEVEL;
use self::parts::{LecturePartDraft, PartVisibility};
pub use self::script::{ParsedCommandScript, PlayedScript, ScriptViewRequest};
use super::content::TextSpan;
use super::markdown::{
    CommandBlockLine, HiddenElementKind, MarkdownElement, ParsedMarkdown, parse_markdown, sanitize_line,
};
use super::recipe::RunRecipe;
use super::slide::{InitialClusterState, SlideClusterSetup};
use super::stamp::{CommandBlockChecksum, CommandLinesHash};
use super::translated::AmbiguousLines;
use super::{
    AuthorFinding, CompiledLecture, LECTURE_BYTES_MAX, LINES_MAX, LectureCompileHost, PARTS_MAX,
    REPORTED_MISTAKES_LIMIT, SLIDES_MAX, SlideContentProblem,
};
use crate::language::LineReading;
use crate::rehearsal::{EVENTS_MAX, Rehearsal};
use crate::save::SavedRun;
use crate::save::scalar::brief;
use crate::teaching::homework::referee::TaskLimitEnforcer;

/// Builds a lecture element by element, and plays each command block when it reaches it.
pub(super) struct LectureCompiler<'a> {
    host: &'a dyn LectureCompileHost,
    reading: LineReading,
    ambiguous_lines: AmbiguousLines,
    /// The finished parts, and the findings so far.
    lecture: CompiledLecture,
    pub(super) cluster: LectureClusterState,
    draft: LecturePartDraft,
    /// The view commands, such as `speed 2`, since the last `#` or `##` heading.
    view_commands: Vec<String>,
    view_requests: Vec<ScriptViewRequest>,
    /// Enforces a task's limits on the commands of a script.
    limit_enforcer: Option<Box<TaskLimitEnforcer>>,
}

/// The current cluster of a lecture.
pub(super) struct LectureClusterState {
    pub(super) recipe: RunRecipe,
    initial_state: Arc<InitialClusterState>,
    pub(super) rehearsal: Rehearsal,
    /// True if the cluster belongs to a `without` story.
    is_story: bool,
    /// True after a failed `until`. Later commands expect its result, so their errors would only
    /// confuse the author.
    has_failed_wait: bool,
    /// Hash of the command lines that were played on this cluster.
    lines_hash: CommandLinesHash,
}

impl LectureClusterState {
    fn new(
        recipe: RunRecipe,
        run: SavedRun,
        event_budget: u64,
        reading: LineReading,
    ) -> Result<Self, String> {
        let mut save = run.save;
        let labels = run.labels;
        let server_names = labels.clone().unwrap_or_default().names;
        let rehearsal = Rehearsal::of(&save).map_err(|error| error.to_string())?;

        // The slides contain the scheduled commands and the notes, so keep only the cluster.
        save.then = Vec::new();
        save.notes = Vec::new();
        save.title = None;
        save.solution = None;

        Ok(Self {
            recipe,
            initial_state: Arc::new(InitialClusterState { save, labels }),
            rehearsal: rehearsal
                .with_server_names(server_names)
                .with_reading(reading)
                .with_event_budget(event_budget),
            is_story: false,
            has_failed_wait: false,
            lines_hash: CommandLinesHash::default(),
        })
    }

    /// Returns the initial cluster, and the run that leads from it to the current moment.
    pub(super) fn to_slide_setup(&self) -> SlideClusterSetup {
        SlideClusterSetup {
            start: Arc::clone(&self.initial_state),
            run: self.rehearsal.run_segment_after(0),
            is_story: self.is_story,
        }
    }
}

/// Parses and rehearses the Markdown of a lecture. Errors are returned as the lecture's findings.
pub(super) fn compile_lecture(
    text: &str,
    default_title: &str,
    reading: LineReading,
    ambiguous_lines: AmbiguousLines,
    host: &dyn LectureCompileHost,
) -> CompiledLecture {
    let mut lecture = CompiledLecture {
        title: sanitize_line(default_title),
        matches_all_stamps: true,
        ..CompiledLecture::default()
    };
    if text.len() as u64 > LECTURE_BYTES_MAX {
        let limit_mib = LECTURE_BYTES_MAX >> 20;
        let problem = format!("A lecture can have up to {limit_mib} MiB. Split it");
        lecture.findings.push(AuthorFinding::mistake(1, problem));
        return lecture;
    }

    let markdown = parse_markdown(text, &|path| host.read_picture(path));
    lecture.is_deck = markdown.is_deck;
    lecture.hiding_stylesheet.clone_from(&markdown.hiding_stylesheet);

    let has_markdown_mistake = markdown.findings.iter().any(|finding| finding.is_mistake);
    if let Some(limit_mistake) = find_exceeded_limit(&markdown) {
        lecture.findings.push(limit_mistake);
    } else if !has_markdown_mistake {
        let mut compiler = LectureCompiler::new(lecture, reading, host);
        compiler.ambiguous_lines = ambiguous_lines;
        if let Some(title) = markdown.title {
            compiler.set_front_matter_title(title);
        }
        lecture = compiler.compile_elements(markdown.elements);
    }

    // The sort is stable, so within a line, the parser's findings stay first.
    lecture.findings.splice(..0, markdown.findings);
    lecture.findings.sort_by_key(|finding| finding.line);
    lecture
}

/// Returns a mistake at the first element that exceeds a size limit of lectures.
fn find_exceeded_limit(markdown: &ParsedMarkdown) -> Option<AuthorFinding> {
    let mut part_count = 0;
    let mut paragraph_count = 0;
    let mut block_count = 0;
    let mut command_count = 0;
    let parts_noun = if markdown.is_deck { "slides" } else { "headings" };

    for (line, element) in &markdown.elements {
        match element {
            MarkdownElement::Rule => part_count += 1,
            MarkdownElement::Commands { lines, .. } => {
                block_count += 1;
                command_count += lines.len();
            }
            // In a deck, headings and paragraphs begin neither parts nor slides.
            _ if markdown.is_deck => {}
            MarkdownElement::Heading(..)
            | MarkdownElement::ConcealedHeading(_)
            | MarkdownElement::Placeholder {
                kind: HiddenElementKind::Heading,
                ..
            } => {
                part_count += 1;
            }
            MarkdownElement::Paragraph(_)
            | MarkdownElement::Placeholder {
                kind: HiddenElementKind::Paragraph,
                ..
            } => {
                paragraph_count += 1;
            }
            _ => {}
        }

        let limits = [
            (part_count, PARTS_MAX, parts_noun),
            (paragraph_count, SLIDES_MAX, "paragraphs"),
            (block_count, SLIDES_MAX, "blocks"),
            (command_count, LINES_MAX, "commands"),
        ];
        for (count, limit, noun) in limits {
            if count > limit {
                let problem = format!("A lecture can have up to {limit} {noun}. Split it");
                return Some(AuthorFinding::mistake(*line, problem));
            }
        }
    }
    None
}

impl<'a> LectureCompiler<'a> {
    /// Creates a compiler that adds to `lecture`, and starts with the default cluster.
    fn new(lecture: CompiledLecture, reading: LineReading, host: &'a dyn LectureCompileHost) -> Self {
        let recipe = RunRecipe::default();
        let cluster = recipe
            .build_cluster()
            .and_then(|run| LectureClusterState::new(recipe, run, EVENTS_MAX, reading))
            .expect("five new servers start");

        Self {
            host,
            reading,
            ambiguous_lines: AmbiguousLines::Refuse,
            cluster,
            draft: LecturePartDraft::new(lecture.title.clone()),
            lecture,
            view_commands: Vec::new(),
            view_requests: Vec::new(),
            limit_enforcer: None,
        }
    }

    /// Turns the elements, each with its line number, into the parts and slides of the lecture.
    fn compile_elements(mut self, elements: Vec<(usize, MarkdownElement)>) -> CompiledLecture {
        let mut elements = elements.into_iter().peekable();
        while let Some((line, element)) = elements.next() {
            let visibility = PartVisibility::from_element(&element);
            match element {
                MarkdownElement::Rule => self.begin_part(line),
                MarkdownElement::Settings => self.skip_part_number(),
                MarkdownElement::Heading(level, text) => self.add_title_or_heading(level, text, line),
                MarkdownElement::ConcealedHeading(level) => self.add_concealed_heading(level, line),
                MarkdownElement::Paragraph(text) => self.add_paragraph(text, line),
                MarkdownElement::Content(block) => self.add_block_to_open_or_new_slide(block, line),
                MarkdownElement::Choices(choices) => self.add_question_choices(choices, line),
                MarkdownElement::SpeakerNotes(notes) => self.add_speaker_notes(notes),
                MarkdownElement::FormerQuotation(notes) => {
                    self.reserve_slide(line);
                    self.add_speaker_notes(notes);
                }
                MarkdownElement::Placeholder { kind, .. } => self.add_placeholder_slide(kind, line),
                MarkdownElement::Commands { .. } if self.has_too_many_mistakes() => break,
                MarkdownElement::Commands { lines, stamp, .. } => {
                    let is_last_in_part = elements
                        .peek()
                        .is_none_or(|(_, next)| self.is_start_of_part(next));
                    self.compile_command_block(&lines, line, is_last_in_part);
                    if let Some((stamp_line, recorded)) = stamp {
                        self.report_checksum_mismatch(recorded, stamp_line);
                    }
                }
            }
            self.raise_part_visibility(visibility);
        }

        self.end_part();
        // A link must still open if a later release hides more.
        if self.lecture.parts.is_empty() && !self.lecture.hidden_parts.is_empty() {
            let text = vec![TextSpan::plain("All slides of this lecture are hidden.")];
            self.add_paragraph(text, 1);
            self.end_part();
        }
        self.reserve_numbers_after_last_part();
        if self.lecture.parts.is_empty() && !self.has_mistake() {
            self.report_mistake(1, "This lecture has no slide. Write a paragraph");
        }
        self.lecture
    }

    fn has_mistake(&self) -> bool {
        self.lecture.mistakes().next().is_some()
    }

    /// True if the compiler should stop. Once the event budget is used up, one mistake is enough.
    fn has_too_many_mistakes(&self) -> bool {
        let is_out_of_events = self.cluster.rehearsal.remaining_event_budget() == 0;
        let limit = if is_out_of_events {
            1
        } else {
            REPORTED_MISTAKES_LIMIT
        };
        self.lecture.mistakes().count() >= limit
    }

    pub(super) fn report_mistake(&mut self, line: usize, problem: impl std::fmt::Display) {
        self.lecture.findings.push(AuthorFinding::mistake(line, problem));
    }

    /// Reports a mistake whose text begins by quoting the command.
    fn report_command_mistake(&mut self, line: &CommandBlockLine, problem: impl std::fmt::Display) {
        self.report_mistake(line.number, format!("`{}`: {problem}", brief(&line.text)));
    }

    /// Returns the text to play for a line. In a stored lecture, that is the result of `translate`,
    /// if it has one.
    fn translate_if_stored(
        &mut self,
        line: &CommandBlockLine,
        text: &str,
        translate: impl FnOnce(&mut Rehearsal) -> Option<String>,
    ) -> String {
        if self.ambiguous_lines == AmbiguousLines::Translate
            && let Some(explicit_line) = translate(&mut self.cluster.rehearsal)
        {
            self.lecture.translated_lines.insert(line, &explicit_line);
            return explicit_line;
        }
        text.to_owned()
    }

    fn report_remark(&mut self, line: usize, remark: impl std::fmt::Display) {
        self.lecture.findings.push(AuthorFinding::remark(line, remark));
    }

    /// Plays a command block, and attaches its run to the last slide. A block at the very start
    /// of a part runs offscreen instead, and prepares the part's cluster.
    fn compile_command_block(
        &mut self,
        lines: &[CommandBlockLine],
        first_line: usize,
        is_last_in_part: bool,
    ) {
        let is_offscreen = self.is_part_empty();
        if !is_offscreen {
            // The slide must record the cluster as it is before the block.
            self.ensure_open_slide(first_line);
        }

        let PlayedCommandBlock {
            mut setup,
            run,
            mut slide_source,
        } = self.rehearse_block(lines, is_offscreen);
        self.cluster.lines_hash.add_lines(lines);

        // A file from `without --save` is presented as its story, unless the author adds text.
        if is_last_in_part && let Some(rule) = self.find_saved_story_rule(&slide_source) {
            self.cluster.is_story = true;
            setup = Some(self.cluster.to_slide_setup());
            slide_source = ClusterSlideSource::Story(rule);
        }

        if is_offscreen {
            self.start_part_from_current_cluster();
        } else {
            self.attach_run_to_last_slide(setup, run);
        }
        self.add_scene_or_story_slides(slide_source, first_line, is_last_in_part);
    }

    /// Adds a remark if the block that was just played has ended in another state than recorded.
    fn report_checksum_mismatch(&mut self, recorded: CommandBlockChecksum, line: usize) {
        const REMARK: &str = "This block ends differently than when it was recorded. \
            Check the slides from here on, and then delete the lines with `# recorded`";

        // After a mistake, the run differs anyway.
        if self.has_mistake() {
            return;
        }

        let actual = CommandBlockChecksum::new(self.cluster.lines_hash, &self.cluster.rehearsal.snapshot());
        self.lecture.matches_all_stamps &= actual == recorded;
        if actual.contradicts(recorded) {
            let finding = AuthorFinding::from_content_problem(SlideContentProblem::Shifted, line, REMARK);
            self.lecture.findings.push(finding);

            // All later blocks on this cluster differ for the same reason. With a reset hash, their
            // stamps don't apply, so they are not reported.
            self.cluster.lines_hash = CommandLinesHash::default();
        }
    }

    /// Replaces the current cluster. The new one inherits the remaining event budget.
    pub(super) fn replace_cluster(
        &mut self,
        recipe: RunRecipe,
        run: SavedRun,
        is_story: bool,
    ) -> Result<(), String> {
        let remaining_budget = self.cluster.rehearsal.remaining_event_budget();
        self.cluster = LectureClusterState::new(recipe, run, remaining_budget, self.reading)?;
        self.cluster.is_story = is_story;
        Ok(())
    }
}
