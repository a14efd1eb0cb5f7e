//! A server and a message, the question about them, and Figure 2 after the answer.

use raft_consensus::types::Term;
use raft_play_files::__private::drill::{DrillCard, DrillCardValue};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use crate::draw::layout::take_top;
use crate::draw::pane;
use crate::draw::text::{Pen, wrap};
use crate::draw::theme::{Theme, glyph};
use crate::state::course::{DrillPanel, Paragraph, ParagraphKind};

/// Width of the names in a card.
const NAMES: u16 = 14;
/// Width of the arrow between the cards.
const ARROW: u16 = 3;
/// The column of the signs beside the choices.
const SIGNS: u16 = 42;
/// Width of the questions of Figure 2.
const QUESTIONS: usize = 37;
/// Width of the names of Figure 2 before their meanings.
const MEANINGS: usize = 27;
/// Height from which there are blank rows between the parts.
const AIRY: u16 = 26;

struct DrillAreas {
    cards: Rect,
    /// The question, and a row for each choice.
    question: Rect,
    figure: Rect,
}

impl DrillAreas {
    fn of(drill: &DrillPanel, mut area: Rect) -> Self {
        let gap = u16::from(area.height >= AIRY);
        take_top(&mut area, gap);
        // The log has a row for its indices.
        let cards = take_top(&mut area, rows(drill.cards[0].fields.len() + 3));
        take_top(&mut area, gap);
        let question = take_top(&mut area, rows(drill.choices.len() + 1));
        take_top(&mut area, gap);
        Self {
            cards,
            question,
            figure: area,
        }
    }
}

fn rows(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}

/// Returns the number of the choice at a position.
pub(super) fn choice_at(drill: &DrillPanel, area: Rect, place: Position) -> Option<u16> {
    let question = DrillAreas::of(drill, area).question;
    (question.contains(place) && place.y > question.y).then(|| place.y - question.y)
}

pub(super) fn draw(
    drill: &DrillPanel,
    paragraphs: &[Paragraph],
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let DrillAreas {
        cards,
        question,
        figure,
    } = DrillAreas::of(drill, area);
    let width = cards.width.saturating_sub(ARROW) / 2;
    for (card, x) in drill.cards.iter().zip([cards.x, cards.right() - width]) {
        draw_card(card, theme, Rect { x, width, ..cards }, buffer);
    }
    Pen::new(buffer, cards, cards.height / 2)
        .skip(width + 1)
        .write("◂─", theme.accent);

    Pen::new(buffer, question, 0)
        .put(glyph::STRIP, theme.accent)
        .skip(1)
        .write(&drill.question, theme.strong);
    for (place, choice) in drill.choices.iter().enumerate() {
        let row = rows(place + 1);
        let mut pen = Pen::new(buffer, question, row);
        pen.skip(2).write(&format!("{row})"), theme.accent).skip(1);
        draw_value(choice, theme, &mut pen);

        let is_own = drill.chosen == Some(place);
        let own = if is_own { " your answer" } else { "" };
        let mut pen = Pen::new(buffer, question, row);
        if drill.right == Some(place) {
            pen.skip(SIGNS)
                .put(glyph::CHECK, theme.good)
                .write(own, theme.good);
        } else if is_own {
            pen.skip(SIGNS).put(glyph::DOWN, theme.bad).write(own, theme.bad);
        }
    }
    draw_figure(drill, paragraphs, theme, figure, buffer);
}

fn draw_card(card: &DrillCard, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    pane::draw(&card.title, "", theme, area, buffer);
    let inner = pane::box_inner(area);
    let mut row = 0;
    for field in &card.fields {
        if let DrillCardValue::Entries {
            terms,
            commit: Some(_),
        } = &field.value
        {
            let mut pen = Pen::new(buffer, inner, row);
            pen.skip(NAMES);
            for index in 1..=terms.len() {
                pen.write(&format!(" {index}  "), theme.faint);
            }
            row += 1;
        }
        Pen::new(buffer, inner, row).write(field.name, theme.faint);
        draw_value(&field.value, theme, Pen::new(buffer, inner, row).skip(NAMES));
        row += 1;
    }
}

fn draw_value(value: &DrillCardValue, theme: &Theme, pen: &mut Pen<'_>) {
    let DrillCardValue::Entries { terms, commit } = value else {
        pen.write(&value.to_string(), theme.base);
        return;
    };
    for (index, term) in (1..).zip(terms.iter().copied().map(Term::new)) {
        let style = if Some(index) <= *commit {
            theme.committed(term)
        } else {
            theme.term_tinted(term)
        };
        pen.write(&format!("[{term}]"), style).skip(1);
    }
}

fn draw_figure(
    drill: &DrillPanel,
    paragraphs: &[Paragraph],
    theme: &Theme,
    mut area: Rect,
    buffer: &mut Buffer,
) {
    let room = area.width.saturating_sub(4);
    let mut lines = Vec::new();
    for (number, step) in (1..).zip(&drill.steps) {
        let (sign, style) = if step.decides {
            (glyph::HERE, theme.strong)
        } else {
            (' ', theme.faint)
        };
        lines.push((
            format!("{sign}{number} {:QUESTIONS$}{}", step.question, step.finding),
            style,
        ));
    }
    for (name, meaning) in &drill.names {
        lines.push((format!("{name:MEANINGS$}{meaning}"), theme.faint));
    }
    for paragraph in paragraphs {
        let style = match paragraph.kind {
            ParagraphKind::Hint => theme.faint,
            ParagraphKind::Right => theme.good,
            _ => theme.base,
        };
        lines.extend(wrap(&paragraph.text, room).into_iter().map(|line| (line, style)));
    }

    if !drill.steps.is_empty() {
        if rows(lines.len() + 2) < area.height {
            lines.insert(drill.steps.len(), (String::new(), theme.base));
        }
        area.height = area.height.min(rows(lines.len() + 2));
        pane::draw("Figure 2, for this case", "", theme, area, buffer);
    }
    let inner = pane::box_inner(area);
    for (row, (text, style)) in (0..inner.height).zip(&lines) {
        Pen::new(buffer, inner, row).write(text, *style);
    }
}
