//! A server and a message, the question about them, and Figure 2 after the answer.

use raft_consensus::types::Term;
use raft_play_files::teaching::drill::card::{DrillCard, DrillCardValue};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use crate::draw::layout::take_top;
use crate::draw::pane;
use crate::draw::text::{Pen, wrap};
use crate::draw::theme::{Theme, glyph};
use crate::state::course::{DrillPanel, Paragraph, ParagraphKind};

/// Width of the field names in a card.
const FIELD_NAME_WIDTH: u16 = 14;
/// Width of the arrow between the cards.
const ARROW_WIDTH: u16 = 3;
/// The column of the `✓` or `✗` beside a choice.
const VERDICT_COLUMN: u16 = 42;
/// Width of the question in a step of Figure 2.
const STEP_QUESTION_WIDTH: usize = 37;
/// Width of a name from Figure 2, before its meaning.
const GLOSSARY_NAME_WIDTH: usize = 27;
/// Minimum height for blank rows between the areas.
const MIN_HEIGHT_FOR_GAPS: u16 = 26;

struct DrillAreas {
    cards: Rect,
    /// The question, and a row for each choice.
    question: Rect,
    /// The steps of Figure 2 after the answer, or the meanings of its names before the answer.
    explanation: Rect,
}

impl DrillAreas {
    fn new(drill: &DrillPanel, mut area: Rect) -> Self {
        let gap_rows = u16::from(area.height >= MIN_HEIGHT_FOR_GAPS);
        // Besides its fields, a card has two rows for its frame and one for the log's indices.
        let card_rows = to_height(drill.cards[0].fields.len() + 3);
        let question_rows = to_height(drill.choices.len() + 1);

        take_top(&mut area, gap_rows);
        let cards = take_top(&mut area, card_rows);
        take_top(&mut area, gap_rows);
        let question = take_top(&mut area, question_rows);
        take_top(&mut area, gap_rows);
        Self {
            cards,
            question,
            explanation: area,
        }
    }
}

/// Converts a number of rows, saturating at `u16::MAX`.
fn to_height(row_count: usize) -> u16 {
    u16::try_from(row_count).unwrap_or(u16::MAX)
}

/// Returns the number of the choice at `position`, from 1.
pub(super) fn choice_at(drill: &DrillPanel, area: Rect, position: Position) -> Option<u16> {
    let question_area = DrillAreas::new(drill, area).question;

    // The first row is the question itself.
    if !question_area.contains(position) || position.y == question_area.y {
        return None;
    }
    Some(position.y - question_area.y)
}

pub(super) fn draw(
    drill: &DrillPanel,
    paragraphs: &[Paragraph],
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let areas = DrillAreas::new(drill, area);
    draw_cards(&drill.cards, theme, areas.cards, buffer);
    draw_question(drill, theme, areas.question, buffer);
    draw_explanation(drill, paragraphs, theme, areas.explanation, buffer);
}

/// Draws the cards of the server and of the message side by side, with an arrow between them.
fn draw_cards(cards: &[DrillCard; 2], theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let width = area.width.saturating_sub(ARROW_WIDTH) / 2;
    for (card, x) in cards.iter().zip([area.x, area.right() - width]) {
        draw_card(card, theme, Rect { x, width, ..area }, buffer);
    }

    Pen::new(buffer, area, area.height / 2)
        .skip(width + 1)
        .write("◂─", theme.accent);
}

/// Draws the question and its choices. After the answer, marks the right choice and the learner's.
fn draw_question(drill: &DrillPanel, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    Pen::new(buffer, area, 0)
        .put(glyph::STRIP, theme.accent)
        .skip(1)
        .write(&drill.question, theme.strong);

    for (index, choice) in drill.choices.iter().enumerate() {
        let row = to_height(index + 1);
        let mut pen = Pen::new(buffer, area, row);
        pen.skip(2).write(&format!("{row})"), theme.accent).skip(1);
        draw_value(choice, theme, &mut pen);

        let is_chosen = drill.chosen == Some(index);
        let remark = if is_chosen { " your answer" } else { "" };
        let mut pen = Pen::new(buffer, area, row);
        pen.skip(VERDICT_COLUMN);
        if drill.right == Some(index) {
            pen.put(glyph::CHECK, theme.good).write(remark, theme.good);
        } else if is_chosen {
            pen.put(glyph::DOWN, theme.bad).write(remark, theme.bad);
        }
    }
}

fn draw_card(card: &DrillCard, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    pane::draw_titled_frame(&card.title, "", theme, area, buffer);

    let inner = pane::area_inside_box(area);
    let mut row = 0;
    for field in &card.fields {
        // Entries with a commit index are a whole log, which gets a row of indices above it.
        if let DrillCardValue::Entries {
            terms,
            commit: Some(_),
        } = &field.value
        {
            let mut pen = Pen::new(buffer, inner, row);
            pen.skip(FIELD_NAME_WIDTH);
            for index in 1..=terms.len() {
                pen.write(&format!(" {index}  "), theme.faint);
            }
            row += 1;
        }

        Pen::new(buffer, inner, row).write(field.name, theme.faint);
        draw_value(
            &field.value,
            theme,
            Pen::new(buffer, inner, row).skip(FIELD_NAME_WIDTH),
        );
        row += 1;
    }
}

/// Draws log entries as coloured terms, e.g. `[1] [1] [2]`, and any other value as plain text.
fn draw_value(value: &DrillCardValue, theme: &Theme, pen: &mut Pen<'_>) {
    let DrillCardValue::Entries { terms, commit } = value else {
        pen.write(&value.to_string(), theme.base);
        return;
    };

    for (index, &term) in (1..).zip(terms) {
        let term = Term::new(term);
        let is_committed = commit.is_some_and(|commit| index <= commit);
        let style = if is_committed {
            theme.committed(term)
        } else {
            theme.tinted_term_style(term)
        };
        pen.write(&format!("[{term}]"), style).skip(1);
    }
}

/// Draws the text below the choices. After the answer, it has the steps of Figure 2 and a frame.
fn draw_explanation(
    drill: &DrillPanel,
    paragraphs: &[Paragraph],
    theme: &Theme,
    mut area: Rect,
    buffer: &mut Buffer,
) {
    let mut lines = build_explanation_lines(drill, paragraphs, theme, area.width.saturating_sub(4));

    if !drill.steps.is_empty() {
        // A blank line follows the steps if there is room for it.
        let has_spare_row = to_height(lines.len() + 2) < area.height;
        if has_spare_row {
            lines.insert(drill.steps.len(), (String::new(), theme.base));
        }
        area.height = area.height.min(to_height(lines.len() + 2));
        pane::draw_titled_frame("Figure 2, for this case", "", theme, area, buffer);
    }

    let inner = pane::area_inside_box(area);
    for (row, (text, style)) in (0..inner.height).zip(&lines) {
        Pen::new(buffer, inner, row).write(text, *style);
    }
}

/// Returns the lines for the steps of Figure 2, the meanings of its names, and the paragraphs.
fn build_explanation_lines(
    drill: &DrillPanel,
    paragraphs: &[Paragraph],
    theme: &Theme,
    text_width: u16,
) -> Vec<(String, Style)> {
    let mut lines = Vec::new();
    for (number, step) in (1..).zip(&drill.steps) {
        let marker = if step.decides { glyph::HERE } else { ' ' };
        let style = if step.decides { theme.strong } else { theme.faint };
        let text = format!(
            "{marker}{number} {:STEP_QUESTION_WIDTH$}{}",
            step.question, step.finding
        );
        lines.push((text, style));
    }

    for (name, meaning) in &drill.names {
        lines.push((format!("{name:GLOSSARY_NAME_WIDTH$}{meaning}"), theme.faint));
    }

    for paragraph in paragraphs {
        let style = match paragraph.kind {
            ParagraphKind::Hint => theme.faint,
            ParagraphKind::Right => theme.good,
            _ => theme.base,
        };
        for line in wrap(&paragraph.text, text_width) {
            lines.push((line, style));
        }
    }
    lines
}
