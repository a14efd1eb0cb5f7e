//! Decides where parts and slides begin.
//!
//! In lecture notes, each heading begins a part, and each paragraph a slide. In a deck, each rule
//! begins a part, which the audience sees as one slide. Text after a command block is a further
//! step of that slide, so that it can't give the block's result away.
//!
//! The last slide is *open* until a command block is attached to it. An open slide takes more text.

use super::LectureCompiler;
use super::fillers::{keep_needed_fillers, move_speaker_notes_off_fillers};
use crate::lesson::LectureNote;
use crate::rehearsal::RunSegment;
use crate::teaching::slides::content::{RichText, TextBlock, TextSpan, has_words, to_plain_text};
use crate::teaching::slides::markdown::{HiddenElementKind, MarkdownElement, ParsedChoice};
use crate::teaching::slides::slide::{
    ClusterVisibility, LecturePart, LectureSlide, PartHeading, SlideClusterSetup, add_choice_letters,
    format_right_choices,
};

/// Headings up to this level (`#` and `##`) begin a section. A section resets the view commands,
/// and has no cluster at first.
pub(in crate::teaching::slides) const DEEPEST_SECTION_LEVEL: u8 = 2;

/// The part that is being built.
pub(super) struct LecturePartDraft {
    part: LecturePart,
    first_line: usize,
    /// True if a heading has begun the part. Then it has a slide even without any text.
    has_heading: bool,
    /// True once the lecture's title is settled, so that a later `#` heading can't replace it.
    has_lecture_title: bool,
    /// The right choice of the last question, until the next slide shows it.
    pending_solution: Option<String>,
    /// Speaker notes for the next slide.
    pending_notes: Vec<String>,
    /// The line of a slide that must come next, even if no text does.
    reserved_slide_line: Option<usize>,
    last_block: CommandBlockRecency,
    visibility: PartVisibility,
}

/// Whether the audience sees a part. The greatest visibility among its elements decides.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum PartVisibility {
    Undecided,
    Hidden,
    Shown,
}

impl PartVisibility {
    pub(super) const fn from_element(element: &MarkdownElement) -> Self {
        match element {
            MarkdownElement::ConcealedHeading(_)
            | MarkdownElement::Placeholder {
                is_concealed: true, ..
            }
            | MarkdownElement::Commands {
                is_concealed: true, ..
            } => Self::Hidden,
            MarkdownElement::Heading(..)
            | MarkdownElement::Paragraph(_)
            | MarkdownElement::Content(_)
            | MarkdownElement::Choices(_)
            | MarkdownElement::Commands { .. } => Self::Shown,
            MarkdownElement::Rule
            | MarkdownElement::Settings
            | MarkdownElement::SpeakerNotes(_)
            | MarkdownElement::FormerQuotation(_)
            | MarkdownElement::Placeholder { .. } => Self::Undecided,
        }
    }
}

/// How long ago the last command block was. It decides whether a new slide shows the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CommandBlockRecency {
    /// No block has come yet.
    None,
    InEarlierSection,
    InSection,
    /// The block has prepared this part offscreen, and the part has no slide yet.
    BeforeFirstSlide,
    /// The block is attached to the last slide, even if it has played nothing.
    OnLastSlide,
}

impl LecturePartDraft {
    pub(super) fn new(title: String) -> Self {
        Self {
            part: LecturePart::from_notes(title, []),
            first_line: 1,
            has_heading: false,
            has_lecture_title: false,
            pending_solution: None,
            pending_notes: Vec::new(),
            reserved_slide_line: None,
            last_block: CommandBlockRecency::None,
            visibility: PartVisibility::Undecided,
        }
    }

    /// True if the last slide can take more text, and a command block.
    fn has_open_slide(&self) -> bool {
        !self.part.slides.is_empty() && self.last_block != CommandBlockRecency::OnLastSlide
    }

    fn last_slide_mut(&mut self) -> &mut LectureSlide {
        self.part.slides.last_mut().expect("a slide was added before")
    }

    /// Adds `block` to the part, and to both the plain text and the block range of the last slide.
    fn append_to_last_slide(&mut self, block: TextBlock) {
        let new_block_count = self.part.blocks.len() + 1;
        let slide = self.last_slide_mut();
        slide.is_filler = false;

        let slide_text = &mut slide.note.show;
        for line in block.to_plain_lines() {
            if !slide_text.is_empty() {
                slide_text.push('\n');
            }
            slide_text.push_str(&line);
        }

        if let Some(block_range) = &mut slide.block_range {
            block_range.end = new_block_count;
        }
        self.part.blocks.push(block);
    }
}

impl LectureCompiler<'_> {
    /// Sets the lecture's title. In lecture notes, the first `#` heading can still replace it.
    pub(super) fn set_front_matter_title(&mut self, title: String) {
        self.draft.part.title.clone_from(&title);
        self.draft.has_lecture_title = self.lecture.is_deck;
        self.lecture.title = title;
    }

    /// True if `element` begins a new part.
    pub(super) fn is_start_of_part(&self, element: &MarkdownElement) -> bool {
        match element {
            MarkdownElement::Rule => true,
            MarkdownElement::Heading(level, _) | MarkdownElement::ConcealedHeading(level) => {
                let is_lecture_title = *level <= 1 && !self.draft.has_lecture_title;
                !self.lecture.is_deck && !is_lecture_title
            }
            _ => false,
        }
    }

    /// Ends the current part, and begins the next one at `line`.
    pub(super) fn begin_part(&mut self, line: usize) {
        self.end_part();
        self.draft.first_line = line;
    }

    /// Leaves one part number unused, so that later parts keep their numbers in existing links.
    pub(super) const fn skip_part_number(&mut self) {
        self.draft.part.unused_numbers += 1;
    }

    pub(super) fn raise_part_visibility(&mut self, visibility: PartVisibility) {
        self.draft.visibility = self.draft.visibility.max(visibility);
    }

    /// Lets links to the hidden parts at the lecture's end open its last part.
    pub(super) fn reserve_numbers_after_last_part(&mut self) {
        if let Some(last_part) = self.lecture.parts.last_mut() {
            last_part.unused_numbers_after = self.draft.part.unused_numbers - last_part.unused_numbers;
        }
    }

    /// Gives a hidden heading the part or the slide that it would get if it were shown.
    pub(super) fn add_concealed_heading(&mut self, level: u8, line: usize) {
        let draft = &mut self.draft;
        if self.lecture.is_deck {
            let is_top_of_slide = !draft.has_heading && draft.part.blocks.is_empty();
            draft.has_heading = true;
            if !is_top_of_slide {
                self.reserve_slide(line);
            }
        } else if level == 1 && !draft.has_lecture_title {
            draft.has_lecture_title = true;
        } else {
            self.add_placeholder_slide(HiddenElementKind::Heading, line);
        }
    }

    /// Uses a heading as the lecture's title, as the heading of a part, or as text on a slide.
    pub(super) fn add_title_or_heading(&mut self, level: u8, text: RichText, line: usize) {
        let (pictures, words): (RichText, RichText) = text.into_iter().partition(TextSpan::is_picture);
        let title = to_plain_text(&words);

        // In a deck, only a heading on the first slide can name the lecture.
        let is_title = level == 1 && !self.draft.has_lecture_title;
        if is_title && (!self.lecture.is_deck || self.lecture.parts.is_empty()) {
            self.lecture.title.clone_from(&title);
            self.draft.has_lecture_title = true;
        }

        if self.lecture.is_deck {
            // A picture before the heading is usually a background, so it doesn't count as content.
            let has_only_pictures = self.draft.part.blocks.iter().all(is_picture_paragraph);
            let is_top_of_slide = !self.draft.has_heading && has_only_pictures;
            if is_top_of_slide {
                self.set_part_heading(level, title, line);
            } else {
                self.add_block_to_open_or_new_slide(TextBlock::Heading(words), line);
            }
        } else if !is_title {
            self.begin_part(line);
            self.set_part_heading(level, title, line);
        } else if !self.draft.has_heading {
            // The lecture's title gets no slide, because that would change the numbers in existing
            // links. The last row of each slide shows it instead.
            self.set_part_heading(level, title, line);
            self.draft.has_heading = false;
        }

        if !pictures.is_empty() {
            self.add_block_to_open_or_new_slide(TextBlock::Paragraph(pictures), line);
        }
    }

    /// Sets the heading and the title of the current part. A `#` or `##` can also begin a section.
    fn set_part_heading(&mut self, level: u8, text: String, line: usize) {
        let draft = &mut self.draft;
        let begins_section = level <= DEEPEST_SECTION_LEVEL && draft.part.setup.is_none();
        if begins_section {
            self.view_commands.clear();
            if draft.last_block != CommandBlockRecency::None {
                draft.last_block = CommandBlockRecency::InEarlierSection;
            }
        }

        draft.part.title.clone_from(&text);
        draft.part.heading = Some(PartHeading { level, text });
        draft.has_heading = true;
        draft.first_line = line;
    }

    /// Adds a paragraph. In lecture notes, it always begins a new slide.
    pub(super) fn add_paragraph(&mut self, text: RichText, line: usize) {
        if self.lecture.is_deck {
            self.add_block_to_open_or_new_slide(TextBlock::Paragraph(text), line);
        } else {
            self.begin_slide_with(TextBlock::Paragraph(text), line);
        }
    }

    /// Adds `block` to the open slide, or to a new slide if none is open.
    pub(super) fn add_block_to_open_or_new_slide(&mut self, block: TextBlock, line: usize) {
        // A short text can be about the cluster of an earlier section, but a list or a table rarely is.
        let hides_cluster =
            !block.is_prose() && self.draft.last_block == CommandBlockRecency::InEarlierSection;

        if self.draft.has_open_slide() {
            self.draft.append_to_last_slide(block);
        } else if self.lecture.is_deck {
            self.add_slide_extending_previous(block, line);
        } else {
            self.begin_slide_with(block, line);
        }

        if hides_cluster {
            self.draft.last_slide_mut().visibility = ClusterVisibility::Hidden;
        }
    }

    /// Adds a slide that shows the text of the previous slide, followed by `block`.
    fn add_slide_extending_previous(&mut self, block: TextBlock, line: usize) {
        let previous_range = self
            .draft
            .part
            .slides
            .last()
            .and_then(|slide| slide.block_range.clone());
        self.begin_slide_with(block, line);

        let slide = self.draft.last_slide_mut();
        if let Some(previous_range) = previous_range
            && let Some(block_range) = &mut slide.block_range
        {
            block_range.start = previous_range.start;
            // The choices stay visible, so the right one is marked there instead of being repeated.
            slide.previous_solution = None;
        }
    }

    /// Adds a slide with `block`. After a question, the slide's text begins with the right choice.
    fn begin_slide_with(&mut self, block: TextBlock, line: usize) {
        let solution = self.draft.pending_solution.take();
        let block_text = block.to_plain_lines().join("\n");
        let slide_text = match &solution {
            Some(solution) => format!("{solution} {block_text}"),
            None => block_text,
        };

        let block_index = self.draft.part.blocks.len();
        self.draft.part.blocks.push(block);

        let slide = self.push_slide(slide_text, line);
        slide.block_range = Some(block_index..block_index + 1);
        slide.previous_solution = solution;
    }

    /// Adds a slide that shows the cluster, and a text that the lecture's author has not written.
    pub(in crate::teaching::slides) fn add_generated_slide(&mut self, text: &str, line: usize) {
        self.begin_slide_with(TextBlock::Paragraph(vec![TextSpan::plain(text)]), line);

        let slide = self.draft.last_slide_mut();
        slide.visibility = ClusterVisibility::Shown;
        slide.is_authored = false;
    }

    /// Adds a slide for the note of a scene.
    pub(in crate::teaching::slides) fn add_scene_note_slide(&mut self, text: &str, line: usize) {
        self.add_generated_slide(text, line);

        // Keep the note's raw text instead of a block, because its second line can have choices.
        let slide = self.draft.last_slide_mut();
        slide.block_range = None;
        slide.note.show = match slide.previous_solution.take() {
            Some(solution) => format!("{solution} {text}"),
            None => text.to_owned(),
        };
    }

    /// Keeps the last notes of the current part's scene, which get no slides.
    pub(in crate::teaching::slides) fn set_omitted_notes(&mut self, notes: Vec<LectureNote>) {
        self.draft.part.omitted_notes = notes;
    }

    /// Adds a slide with the answer to the last note of a scene, which makes that note a question.
    pub(in crate::teaching::slides) fn add_scene_answer_slide(&mut self, text: &str, line: usize) {
        self.draft.last_slide_mut().answer = Some(text.to_owned());
        self.add_scene_note_slide(text, line);
    }

    /// Appends a slide with this plain text, the current cluster and the pending speaker notes.
    /// Its block range is empty.
    fn push_slide(&mut self, text: String, line: usize) -> &mut LectureSlide {
        let draft = &mut self.draft;
        draft.reserved_slide_line = None;
        if draft.part.setup.is_none() {
            draft.part.setup = Some(self.cluster.to_slide_setup());
        }

        // If the previous slide asks a question, this slide answers it.
        if let Some(previous) = draft.part.slides.last_mut() {
            let asks_about_run = previous.changes_cluster() && previous.note.show.contains('?');
            if previous.answer.is_some() || asks_about_run {
                previous.answer = Some(text.clone());
            }
        }

        // The more recent the last command block, the more the slide needs the cluster.
        let visibility = match draft.last_block {
            CommandBlockRecency::None => ClusterVisibility::Hidden,
            CommandBlockRecency::InEarlierSection if self.lecture.is_deck => ClusterVisibility::Hidden,
            CommandBlockRecency::InEarlierSection | CommandBlockRecency::InSection => {
                ClusterVisibility::IfRoom
            }
            CommandBlockRecency::BeforeFirstSlide | CommandBlockRecency::OnLastSlide => {
                draft.last_block = CommandBlockRecency::InSection;
                ClusterVisibility::Shown
            }
        };

        let block_count = draft.part.blocks.len();
        let mut slide = LectureSlide {
            view_commands: self.view_commands.clone(),
            line,
            cluster_summary: self.cluster.rehearsal.summarize_cluster(),
            block_range: Some(block_count..block_count),
            visibility,
            is_authored: true,
            ..LectureSlide::default()
        };
        slide.note.show = text;
        slide.note.say = std::mem::take(&mut draft.pending_notes);

        draft.part.slides.push(slide);
        draft.last_slide_mut()
    }

    /// Makes sure that a slide is open, by repeating the last slide if necessary.
    pub(super) fn ensure_open_slide(&mut self, line: usize) {
        if !self.draft.has_open_slide() {
            self.repeat_last_slide(line);
        }
    }

    /// Adds a slide with the text of the last one, or with the title if the part has no slide yet.
    fn repeat_last_slide(&mut self, line: usize) {
        let Some(previous) = self.draft.part.slides.last().cloned() else {
            self.push_slide(self.draft.part.title.clone(), line);
            return;
        };

        let slide = self.push_slide(previous.note.show, line);
        slide.block_range = previous.block_range;
        slide.previous_solution = previous.previous_solution;
    }

    /// Makes sure that a slide is open before the next command block, or before the part ends.
    pub(super) fn reserve_slide(&mut self, line: usize) {
        if !self.draft.has_open_slide() {
            self.draft.reserved_slide_line = Some(line);
        }
    }

    /// Adds the slide that a hidden element would begin if it were shown, so that later slides keep
    /// their numbers in existing links.
    pub(super) fn add_placeholder_slide(&mut self, kind: HiddenElementKind, line: usize) {
        if self.lecture.is_deck {
            self.reserve_slide(line);
            return;
        }

        match kind {
            HiddenElementKind::Heading => {
                self.begin_part(line);
                self.draft.has_heading = true;
            }
            // Such content would have joined the open slide.
            HiddenElementKind::Content if self.draft.has_open_slide() => {}
            // The next slide after a question shows its answer.
            _ if self.draft.pending_solution.is_some() => {
                self.begin_slide_with(TextBlock::Paragraph(Vec::new()), line);
            }
            HiddenElementKind::Paragraph | HiddenElementKind::Content => self.add_filler_slide(line),
        }
    }

    /// Repeats the last slide, only to use up a slide number.
    fn add_filler_slide(&mut self, line: usize) {
        self.repeat_last_slide(line);
        self.draft.last_slide_mut().is_filler = true;
    }

    /// Adds the choices of a question to the last slide, and keeps the solution for the next slide.
    pub(in crate::teaching::slides) fn add_question_choices(
        &mut self,
        choices: Vec<ParsedChoice>,
        line: usize,
    ) {
        // Only a deck can have several lists of choices on one slide.
        if self.draft.pending_solution.is_some() && !self.lecture.is_deck {
            self.report_mistake(
                line,
                "These choices have no question. Write a paragraph before them",
            );
            return;
        }

        let choices = add_choice_letters(choices);
        let solution = format_right_choices(&choices);

        self.ensure_open_slide(line);
        self.draft.append_to_last_slide(TextBlock::Choices(choices));
        self.draft.last_slide_mut().answer.clone_from(&solution);
        self.draft.pending_solution = solution;
    }

    /// Adds speaker notes to the open slide. Notes after a command block are about its result, so
    /// they wait for the next slide.
    pub(in crate::teaching::slides) fn add_speaker_notes(&mut self, notes: Vec<String>) {
        if self.draft.has_open_slide() {
            self.draft.last_slide_mut().note.say.extend(notes);
        } else {
            self.draft.pending_notes.extend(notes);
        }
    }

    /// True if the current part has no slide, no reserved slide and no command block yet.
    pub(super) const fn is_part_empty(&self) -> bool {
        // The first slide or block of a part sets its `setup`.
        self.draft.part.setup.is_none() && self.draft.reserved_slide_line.is_none()
    }

    /// Makes the cluster's current state the initial state of the part, after an offscreen block.
    pub(super) fn start_part_from_current_cluster(&mut self) {
        self.draft.part.setup = Some(self.cluster.to_slide_setup());
        self.draft.last_block = CommandBlockRecency::BeforeFirstSlide;
    }

    /// Sets what `PgDn` does on the last slide: open `new_cluster`, and play `run`.
    /// This closes the slide.
    pub(in crate::teaching::slides) fn attach_run_to_last_slide(
        &mut self,
        new_cluster: Option<SlideClusterSetup>,
        run: Option<RunSegment>,
    ) {
        let ends_with_prose = self.draft.part.blocks.last().is_none_or(TextBlock::is_prose);
        let slide = self.draft.last_slide_mut();
        if new_cluster.is_none() {
            slide.visibility = ClusterVisibility::Shown;
        } else if slide.visibility == ClusterVisibility::IfRoom && !ends_with_prose {
            // Such a text introduces the new cluster, so showing the old one would mislead.
            slide.visibility = ClusterVisibility::Hidden;
        }

        slide.note.again = new_cluster.is_some();
        slide.setup = new_cluster;
        slide.run = run;
        slide.final_cluster_summary = Some(self.cluster.rehearsal.summarize_cluster());
        self.draft.last_block = CommandBlockRecency::OnLastSlide;
    }

    /// Moves the current part into the lecture, unless it has no slide, and begins an empty one.
    pub(super) fn end_part(&mut self) {
        if let Some(line) = self.draft.reserved_slide_line
            && !self.draft.has_open_slide()
        {
            self.add_filler_slide(line);
        }
        if self.draft.part.slides.is_empty() {
            self.add_title_slide_if_needed();
        }

        // Reset the draft for the next part.
        let draft = &mut self.draft;
        if matches!(
            draft.last_block,
            CommandBlockRecency::BeforeFirstSlide | CommandBlockRecency::OnLastSlide
        ) {
            draft.last_block = CommandBlockRecency::InSection;
        }
        draft.has_heading = false;
        let visibility = std::mem::replace(&mut draft.visibility, PartVisibility::Undecided);
        let next_part = LecturePart {
            unused_numbers: draft.part.unused_numbers,
            ..LecturePart::from_notes(self.lecture.title.clone(), [])
        };
        let mut finished_part = std::mem::replace(&mut draft.part, next_part);

        // No slide follows in this part, so its last slide takes the pending notes and solution.
        if let Some(last_slide) = finished_part.slides.last_mut() {
            last_slide.note.say.append(&mut draft.pending_notes);
            last_slide.note.then = draft.pending_solution.take();
            last_slide.answer = None;

            // Its blocks have run, so the next part starts with their results.
            if visibility == PartVisibility::Hidden {
                let number = finished_part.number_in_links(self.lecture.parts.len() + 1);
                self.lecture.hidden_parts.insert(number, finished_part);
                return self.skip_part_number();
            }

            // In lecture notes, only a heading within speaker notes begins a later part without one.
            let has_hidden_heading =
                !self.lecture.is_deck && finished_part.heading.is_none() && !self.lecture.parts.is_empty();
            keep_needed_fillers(&mut finished_part.slides, has_hidden_heading);
            move_speaker_notes_off_fillers(&mut finished_part.slides);
            self.lecture.parts.push(finished_part);
        }
    }

    /// Gives a part without any text a slide with its title, if the part has something to show.
    fn add_title_slide_if_needed(&mut self) {
        // Before the first `##`, there may be nothing, or only a block that prepares the cluster.
        // That needs no slide. But a slide of a deck can consist of only a cluster.
        let shows_cluster = self.lecture.is_deck && self.draft.part.setup.is_some();
        if !self.draft.has_heading && !shows_cluster {
            return;
        }

        // `end_part` decides whether the audience needs it.
        let slide = self.push_slide(self.draft.part.title.clone(), self.draft.first_line);
        slide.is_filler = true;
        if slide.visibility == ClusterVisibility::IfRoom {
            slide.visibility = ClusterVisibility::Hidden;
        }
    }
}

/// True if `block` is a paragraph with nothing but pictures and whitespace.
fn is_picture_paragraph(block: &TextBlock) -> bool {
    matches!(block, TextBlock::Paragraph(text) if !has_words(text))
}
