//! The caption for presentations: the leader and the latest event, readable from the last row of a
//! lecture hall.

use ratatui::buffer::Buffer;
use ratatui::layout::{Alignment, Rect};
use ratatui::style::Style;
use ratatui::widgets::Widget;
use tui_big_text::{BigText, PixelSize};

use super::text::{Pen, fit, width, wrap_rows};
use crate::cluster::story::Step;
use crate::draw::theme::{Theme, glyph};
use crate::playground::{Mark, Snapshot, StoryLine};
use crate::state::view::Scene;
use crate::types::Term;

/// Width and height of a large letter, in cells.
const LETTER: u16 = 4;

/// Draws the leader, in large letters if there is room, and the latest line of the story.
pub fn draw(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let (leads, term) = leads(scene.snapshot);
    let style = term.map_or(theme.warn, |term| theme.term_block(term));
    let letters = u16::try_from(leads.chars().count()).unwrap_or(u16::MAX);
    let is_large = area.height > LETTER && letters.saturating_mul(LETTER) <= area.width && !scene.view.ascii;
    let below = if is_large {
        let ink = term.map_or(theme.warn, |term| theme.term(term));
        draw_large(&leads, ink, area, buffer);
        LETTER
    } else {
        let mark = if term.is_some() {
            glyph::LEADER
        } else {
            glyph::DOWN
        };
        centre(&format!("  {mark} {leads}  "), style, theme, (area, 0), buffer);
        1
    };
    let here = scene.journey.here(scene.story.len());
    let line = here.and_then(|here| scene.story.shown_next(here + 1, Step::Back));
    let line = line.map(|line| &scene.story[line]);
    // The banner already names a violation.
    let is_told = |line: &&StoryLine| scene.view.violation.is_some() && line.mark == Some(Mark::Violation);
    let line = line.filter(|line| !is_told(line)).map_or("", |line| &line.long);
    // The key is at the right end of the last row.
    let key = scene.view.last_key.as_ref().map_or(0, |key| width(key) + 3);
    let room = area.width.saturating_sub(4.max(2 * key));
    let rows = area.height.saturating_sub(below);
    for (row, text) in (below..area.height).zip(wrap_rows(line, room, rows)) {
        centre(&fit(&text, room), theme.strong, theme, (area, row), buffer);
    }
    if let Some(key) = &scene.view.last_key {
        let mut pen = Pen::new(buffer, area, area.height.saturating_sub(1));
        pen.align_right(width(key) + 3)
            .write(" ", theme.base)
            .write(&format!(" {key} "), theme.bar);
    }
}

/// Returns the text about the leader, and its style.
pub fn headline(snapshot: &Snapshot, theme: &Theme) -> (String, Style) {
    let (leads, term) = leads(snapshot);
    (leads, term.map_or(theme.warn, |term| theme.term(term)))
}

/// Returns the text about the leader, and the leader's term if there is a leader.
fn leads(snapshot: &Snapshot) -> (String, Option<Term>) {
    match snapshot.leaders()[..] {
        [] => ("NO LEADER".to_owned(), None),
        [leader] => (
            format!("{} LEADS TERM {}", leader.id, leader.term),
            Some(leader.term),
        ),
        // Without the rules of Raft, a term can have two leaders.
        [one, other, ..] if one.term == other.term => (
            format!("{} AND {} LEAD TERM {}", one.id, other.id, one.term),
            Some(one.term),
        ),
        [newest, stale, ..] => (
            format!(
                "{} LEADS TERM {}, {} TERM {}",
                newest.id, newest.term, stale.id, stale.term
            ),
            Some(newest.term),
        ),
    }
}

fn draw_large(text: &str, style: Style, area: Rect, buffer: &mut Buffer) {
    let large = BigText::builder()
        .pixel_size(PixelSize::Quadrant)
        .alignment(Alignment::Center)
        .style(style)
        .lines([text.into()])
        .build();
    let area = Rect {
        height: LETTER.min(area.height),
        ..area
    };
    large.render(area, buffer);
}

fn centre(text: &str, style: Style, theme: &Theme, (area, row): (Rect, u16), buffer: &mut Buffer) {
    let before = area.width.saturating_sub(width(text)) / 2;
    Pen::new(buffer, area, row).skip(before).prose(text, style, theme);
}
