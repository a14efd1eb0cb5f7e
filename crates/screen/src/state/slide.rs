//! The slide that the audience sees.

use raft_consensus::Log;
use raft_consensus::types::{LogIndex, Payload};
use raft_play_files::teaching::slides::{
    ChoiceVerdict, ClusterVisibility, LecturePart, PartHeading, QuestionChoice, TextBlock, TextSpan,
    TextStyle, parse_scene_note,
};
use raft_simulator::playground::Command;
use serde::{Deserialize, Serialize};

use super::view::View;
use crate::state::frame::FrameInput;

/// A text with more blocks than this can't be a caption or a cover.
const CAPTION_BLOCK_LIMIT: usize = 4;
/// The maximum length of a title, in characters. A longer heading becomes the first block of the
/// text, where it can continue over several screens.
const TITLE_CHAR_LIMIT: usize = 120;

/// A position in a lecture, or in the notes of a single scene. Earlier positions are smaller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct SlidePosition {
    /// The scene, by index.
    pub(crate) scene: usize,
    /// The note, by index.
    pub(crate) note: usize,
    /// True if the note was played, and the audience sees its end.
    pub(crate) is_played: bool,
}

impl SlidePosition {
    pub(crate) const fn in_single_scene(note: usize, is_played: bool) -> Self {
        Self {
            scene: 0,
            note,
            is_played,
        }
    }

    /// Returns how many notes of its scene have been played.
    pub(crate) fn count_done_steps(self) -> usize {
        self.note + usize::from(self.is_played)
    }
}

/// The answer that a student has chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ChosenAnswer {
    /// The slide with the question, before it was played.
    pub(crate) question_position: SlidePosition,
    /// The choice, by index.
    pub(crate) choice: usize,
}

/// All slides of a lecture.
#[derive(Clone, Copy)]
pub(crate) struct LectureSlides<'a> {
    pub(crate) title: &'a str,
    pub(crate) parts: &'a [LecturePart],
    /// True if the audience counts each part as one slide.
    pub(crate) is_deck: bool,
}

/// The content of a slide at one position.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct ShownSlide {
    pub(crate) position: SlidePosition,
    pub(crate) title: Option<String>,
    /// The title of the whole lecture.
    pub(crate) lecture_title: String,
    /// The slide's number, from 1, and the total number of slides.
    pub(crate) number: (usize, usize),
    /// The number that the audience sees, and that `--from` and links use: `3.2`, or `3` in a deck.
    pub(crate) label: String,
    /// The label of the last slide.
    pub(crate) last_label: String,
    /// The number of the slide's part, and that of the last part. `None` in a deck.
    pub(crate) part_numbers: Option<(usize, usize)>,
    pub(crate) blocks: Vec<TextBlock>,
    /// The captions of earlier and later slides. The layout leaves room for them, so that the
    /// cluster does not move between slides.
    pub(crate) neighbour_captions: Vec<Vec<TextBlock>>,
    /// The complete text, if later steps reveal more of it.
    pub(crate) fully_revealed_blocks: Option<Vec<TextBlock>>,
    pub(crate) visibility: ClusterVisibility,
    /// True if the text is centred: it is only a title or a statement, or it opens the lecture.
    pub(crate) is_cover: bool,
    /// True if the text is a scene's note. The web page turns the keys in a note into buttons.
    pub(crate) is_note: bool,
    /// True if the replica counts are hidden until the user acts on the cluster.
    pub(crate) hides_counts: bool,
    /// True if a client writes while its part is played.
    pub(crate) has_writes: bool,
    /// The number of choices of the open question, or 0 if there is none.
    pub(crate) open_choice_count: usize,
    /// True if the user has acted on the cluster, or wants to see the playground's controls.
    pub(crate) is_touched: bool,
    /// True if the slide is exported as a picture, which shows no key hints.
    pub(crate) is_picture: bool,
    /// The part of a long text that is on the screen, from 0. It can be beyond the last one.
    pub(crate) screenful: usize,
}

impl ShownSlide {
    /// True while the slide is presented without any of the playground's controls.
    pub(crate) const fn is_presented_without_controls(&self, view: &View) -> bool {
        view.presents && !self.is_touched && view.overlay.is_none()
    }

    /// True while the cluster is hidden, because it belongs to an earlier slide.
    pub(crate) fn is_only_text(&self) -> bool {
        self.visibility == ClusterVisibility::Hidden && !self.is_touched
    }

    /// True while the Story is hidden, because it could answer a question about this cluster. It
    /// reappears when the user acts on the cluster.
    pub(crate) fn hides_story(&self, input: &FrameInput<'_>) -> bool {
        !self.is_touched && !input.may_reveal_hidden_facts()
    }

    /// True if the slide is about the logs rather than the servers. That is the case unless the
    /// logs only contain no-ops.
    pub(crate) fn is_about_logs(&self, input: &FrameInput<'_>) -> bool {
        let has_content = |log: &Log| {
            let is_compacted = log.base().index > LogIndex::GENESIS;
            is_compacted || log.iter().any(|(_, entry)| entry.payload != Payload::Noop)
        };
        self.has_writes
            || input.is_about_logs()
            || input.cluster.nodes.iter().any(|node| has_content(&node.log))
    }
}

impl LectureSlides<'_> {
    /// Builds the content of the slide at `position`. The student's answer is only shown in the
    /// part in which it was given.
    pub(crate) fn build_slide(&self, position: SlidePosition, answer: Option<ChosenAnswer>) -> ShownSlide {
        let part = &self.parts[position.scene];
        let slide = &part.slides[position.note];
        let answer = answer.filter(|answer| answer.question_position.scene == position.scene);
        let blocks = build_slide_blocks(part, position, answer);

        let title = match &part.heading {
            Some(heading) if fits_as_title(heading) => Some(heading.text.clone()),
            Some(_) | None => None,
        };
        let visibility = if position.is_played && slide.changes_cluster() {
            ClusterVisibility::Shown
        } else {
            slide.visibility
        };

        // A cover has no cluster. It is a lone title, or a brief text that has no heading or opens
        // the lecture.
        let has_top_level_heading = part.heading.as_ref().is_some_and(|heading| heading.level == 1);
        let opens_lecture = position.scene == 0 && has_top_level_heading;
        let is_brief_statement = (part.heading.is_none() || opens_lecture) && is_brief(&blocks);
        let is_cover = visibility == ClusterVisibility::Hidden && (blocks.is_empty() || is_brief_statement);

        ShownSlide {
            position,
            title,
            lecture_title: self.title.to_owned(),
            number: self.slide_number_and_total(position),
            blocks,
            fully_revealed_blocks: build_fully_revealed_blocks(part, position),
            visibility,
            is_cover,
            is_note: slide.block_range.is_none(),
            hides_counts: slide.is_authored,
            has_writes: has_client_writes(part),
            ..ShownSlide::default()
        }
    }

    /// Returns all texts of a part that can be shown as captions above the cluster.
    pub(crate) fn collect_captions(&self, scene: usize) -> Vec<Vec<TextBlock>> {
        let part = &self.parts[scene];
        let mut texts = Vec::new();
        for (note, slide) in part.slides.iter().enumerate() {
            let is_too_long = slide
                .block_range
                .as_ref()
                .is_some_and(|blocks| blocks.len() > CAPTION_BLOCK_LIMIT);
            if is_too_long {
                continue;
            }

            let position = |is_played| SlidePosition {
                scene,
                note,
                is_played,
            };
            texts.push(build_slide_blocks(part, position(false), None));

            // A note can have a second text, which appears after it is played.
            if slide.note.then.is_some() {
                texts.push(build_slide_blocks(part, position(true), None));
            }
        }

        texts.retain(|blocks| is_caption(blocks));
        texts
    }

    /// Returns the choices of the question that a student can answer at `position`. Returns `None`
    /// if the slide was played already, or if the author has marked no choice as right.
    pub(crate) fn choices_of_answerable_question(
        &self,
        position: SlidePosition,
    ) -> Option<&[QuestionChoice]> {
        let part = &self.parts[position.scene];
        let (_, choices) = find_new_question(part, position.note)?;

        let has_right_choice = choices.iter().any(|choice| choice.is_right);
        if position.is_played || !has_right_choice {
            return None;
        }
        Some(choices)
    }

    /// Returns the number of the slide at `position`, from 1, and the total number of slides.
    fn slide_number_and_total(&self, position: SlidePosition) -> (usize, usize) {
        // In a deck, each part counts as one slide.
        if self.is_deck {
            return (position.scene + 1, self.parts.len());
        }

        let count_slides = |parts: &[LecturePart]| parts.iter().map(|part| part.slides.len()).sum::<usize>();
        let slides_in_earlier_parts = count_slides(&self.parts[..position.scene]);
        (
            slides_in_earlier_parts + position.note + 1,
            count_slides(self.parts),
        )
    }
}

/// True if a text can be shown above the cluster: it has only a few blocks of prose, and no
/// pictures. The caller must check that it needs few lines.
pub(crate) fn is_caption(blocks: &[TextBlock]) -> bool {
    let has_picture = |block: &TextBlock| match block {
        TextBlock::Paragraph(spans) => spans.iter().any(TextSpan::is_picture),
        _ => false,
    };
    blocks.len() <= CAPTION_BLOCK_LIMIT && blocks.iter().all(|block| block.is_prose() && !has_picture(block))
}

/// True if a client proposes a value in any run of this part.
fn has_client_writes(part: &LecturePart) -> bool {
    part.slides
        .iter()
        .filter_map(|slide| slide.run.as_ref())
        .flat_map(|run| &run.commands)
        .any(|timed| matches!(timed.command, Command::Propose { .. }))
}

/// True if the heading has at most [`TITLE_CHAR_LIMIT`] characters.
fn fits_as_title(heading: &PartHeading) -> bool {
    heading.text.chars().nth(TITLE_CHAR_LIMIT).is_none()
}

/// True if a text has only a few short paragraphs and headings.
fn is_brief(blocks: &[TextBlock]) -> bool {
    const SHORT_BLOCK_BYTES: usize = 160;

    let span_bytes = |span: &TextSpan| match span {
        TextSpan::Words(text, _) => text.len(),
        TextSpan::Break | TextSpan::Picture(_) => 0,
    };
    let is_short = |block: &TextBlock| match block {
        TextBlock::Heading(spans) | TextBlock::Paragraph(spans) => {
            spans.iter().map(span_bytes).sum::<usize>() <= SHORT_BLOCK_BYTES
        }
        _ => false,
    };
    blocks.len() <= CAPTION_BLOCK_LIMIT && blocks.iter().all(is_short)
}

/// Returns the index of the first block of a part that no slide before `slide_index` has shown.
fn first_new_block(part: &LecturePart, slide_index: usize) -> usize {
    let earlier_slides = &part.slides[..slide_index];
    let previous_blocks = earlier_slides
        .iter()
        .rev()
        .find_map(|slide| slide.block_range.as_ref());
    previous_blocks.map_or(0, |blocks| blocks.end)
}

/// Finds the last question that is new on a slide. Returns its index among the part's blocks, and
/// its choices.
fn find_new_question(part: &LecturePart, slide_index: usize) -> Option<(usize, &[QuestionChoice])> {
    let end = part.slides[slide_index].block_range.as_ref()?.end;
    for block_index in (first_new_block(part, slide_index)..end).rev() {
        if let TextBlock::Choices(choices) = &part.blocks[block_index] {
            return Some((block_index, choices));
        }
    }
    None
}

/// A question, together with the choice that the student has made.
#[derive(Clone, Copy)]
struct AnsweredQuestion<'a> {
    /// The slide that asks the question, by index in its part.
    slide_index: usize,
    /// The question's index among the part's blocks.
    block_index: usize,
    choices: &'a [QuestionChoice],
    chosen_index: usize,
}

/// Looks up the question that `answer` belongs to.
fn find_answered_question(part: &LecturePart, answer: ChosenAnswer) -> Option<AnsweredQuestion<'_>> {
    let slide_index = answer.question_position.note;
    let (block_index, choices) = find_new_question(part, slide_index)?;
    Some(AnsweredQuestion {
        slide_index,
        block_index,
        choices,
        chosen_index: answer.choice,
    })
}

/// Builds the text of the slide at `position`, including the verdicts on closed questions.
fn build_slide_blocks(
    part: &LecturePart,
    position: SlidePosition,
    answer: Option<ChosenAnswer>,
) -> Vec<TextBlock> {
    let slide = &part.slides[position.note];

    // A scene's note has no blocks. It has a text, and can have a second one for after its run.
    let Some(block_range) = slide.block_range.clone() else {
        return match &slide.note.then {
            Some(text_after_run) if position.is_played => parse_scene_note(text_after_run),
            Some(_) | None => parse_scene_note(&slide.note.show),
        };
    };

    let answered_question = answer.and_then(|answer| find_answered_question(part, answer));
    let mut blocks = part.blocks[block_range.clone()].to_vec();

    // The questions of earlier slides are closed, and so are this slide's once it is played.
    let end_of_closed_blocks = if position.is_played {
        block_range.end
    } else {
        first_new_block(part, position.note)
    };
    for (block_index, block) in (block_range.start..end_of_closed_blocks).zip(&mut blocks) {
        if let TextBlock::Choices(choices) = block {
            let chosen_index = answered_question
                .filter(|question| question.block_index == block_index)
                .map(|question| question.chosen_index);
            mark_choice_verdicts(choices, chosen_index);
        }
    }

    // The slide after a question begins with its solution.
    if let Some(solution) = &slide.previous_solution {
        let previous_question =
            answered_question.filter(|question| question.slide_index + 1 == position.note);
        prepend_spans(&mut blocks, format_solution(solution, previous_question));
    }

    // A heading that is too long for a title begins the part's text.
    if let Some(heading) = &part.heading
        && block_range.start == 0
        && !fits_as_title(heading)
    {
        blocks.insert(0, TextBlock::Heading(vec![TextSpan::plain(&heading.text)]));
    }
    blocks
}

/// Builds the text of the part's last slide, if that extends the text of the slide at `position`.
fn build_fully_revealed_blocks(part: &LecturePart, position: SlidePosition) -> Option<Vec<TextBlock>> {
    let last_slide_index = part.slides.len() - 1;
    let current_range = part.slides[position.note].block_range.as_ref()?;
    let last_range = part.slides[last_slide_index].block_range.as_ref()?;

    let extends_current_text = last_range.start == current_range.start && last_range.end > current_range.end;
    if !extends_current_text {
        return None;
    }

    let last_position = SlidePosition {
        note: last_slide_index,
        ..position
    };
    Some(build_slide_blocks(part, last_position, None))
}

/// Marks all right choices, and the student's choice if it is wrong.
fn mark_choice_verdicts(choices: &mut [QuestionChoice], chosen_index: Option<usize>) {
    for (index, choice) in choices.iter_mut().enumerate() {
        choice.verdict = if choice.is_right {
            Some(ChoiceVerdict::Right)
        } else if chosen_index == Some(index) {
            Some(ChoiceVerdict::Wrong)
        } else {
            None
        };
    }
}

/// Formats the solution of a question. If the student has answered it, a verdict comes first, e.g.
/// `✗ Not B.` or `✓ Right:`.
fn format_solution(solution: &str, question: Option<AnsweredQuestion<'_>>) -> Vec<TextSpan> {
    let styled_span = |text: String, verdict| {
        let style = TextStyle {
            verdict: Some(verdict),
            ..TextStyle::default()
        };
        TextSpan::Words(text, style)
    };

    let mut spans = Vec::new();
    if let Some(question) = question {
        let is_right = question.choices[question.chosen_index].is_right;
        let chosen_letter = ('A'..='Z').nth(question.chosen_index);
        spans.push(match chosen_letter {
            Some(letter) if !is_right => styled_span(format!("✗ Not {letter}. "), ChoiceVerdict::Wrong),
            Some(_) | None => styled_span("✓ Right: ".to_owned(), ChoiceVerdict::Right),
        });
    }
    spans.push(styled_span(format!("{solution} "), ChoiceVerdict::Right));
    spans
}

/// Inserts `spans` at the start of a text: into its first block if that is a paragraph, or else as
/// a new paragraph.
fn prepend_spans(blocks: &mut Vec<TextBlock>, spans: Vec<TextSpan>) {
    match blocks.first_mut() {
        Some(TextBlock::Paragraph(paragraph)) => {
            paragraph.splice(..0, spans);
        }
        _ => blocks.insert(0, TextBlock::Paragraph(spans)),
    }
}
