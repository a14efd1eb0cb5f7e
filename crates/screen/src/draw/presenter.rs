//! Presenter mode on large screens. Servers, votes, messages and log entries can be read from the
//! last row of a lecture hall.

pub mod fields;
mod logs;
mod pixels;
mod servers;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use self::pixels::{LETTER, large_width, write_large};
use super::text::{Pen, fit, width, wrap};
use super::{Hit, pane};
use crate::cluster::story::Step;
use crate::draw::theme::Theme;
use crate::input::key::KeyCode;
use crate::playground::StoryLine;
use crate::state::view::{Pane, Scene};

/// Draws what the audience has to read: the note, or else the leader and the latest event.
pub fn draw_headline(
    scene: &Scene<'_>,
    (leads, style): (&str, Style),
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let columns = area.width / LETTER;
    let latest = latest(scene);
    let mut lines: Vec<(String, Style)> = match note(scene) {
        Some(note) => {
            let lines = wrap(&note, columns).into_iter();
            lines.map(|line| (line, theme.strong)).collect()
        }
        None => vec![(leads.to_owned(), style)],
    };
    let last = area.height.saturating_sub(1);
    // The banner already names a violation.
    let has_room = lines.len() < usize::from(last / LETTER) && scene.view.violation.is_none();
    let event = latest.map(|line| (line.short.clone(), theme.faint));
    lines.extend(event.filter(|(text, _)| has_room && width(text) <= columns));
    if lines.len() > usize::from(last / LETTER) {
        // The text is too long for large letters.
        let text: Vec<&str> = lines.iter().map(|(line, _)| line.as_str()).collect();
        for (row, line) in (0..last).zip(wrap(&text.join(" "), area.width.saturating_sub(4))) {
            centre(&line, theme.strong, theme, (area, row), buffer);
        }
    } else {
        let rows = LETTER * u16::try_from(lines.len()).unwrap_or_default();
        let tops = (0..).map(|line| area.y + (last - rows) / 2 + line * LETTER);
        for ((line, style), y) in lines.iter().zip(tops) {
            let x = area.x + area.width.saturating_sub(large_width(line)) / 2;
            write_large(buffer, area, (i32::from(x), i32::from(y)), line, *style);
        }
    }
    let latest = latest.map_or("", |line| line.long.as_str());
    centre(&fit(latest, area.width), theme.faint, theme, (area, last), buffer);
    draw_key(scene, theme, area, buffer);
}

/// Shows the last key to the audience, except those of a clicker.
fn draw_key(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let clicker = [KeyCode::PageDown, KeyCode::PageUp].map(|key| key.to_string());
    if let Some(key) = scene.view.last_key.as_ref().filter(|key| !clicker.contains(key)) {
        Pen::new(buffer, area, area.height.saturating_sub(1))
            .align_right(width(key) + 3)
            .write(" ", theme.base)
            .write(&format!(" {key} "), theme.bar);
    }
}

/// Returns the text of the current note, without the marks of keys.
fn note(scene: &Scene<'_>) -> Option<String> {
    let notes = &scene.view.notes;
    let step = notes.steps.get(notes.current).filter(|_| !notes.hidden)?;
    Some(step.shown(notes.is_answered).replace('`', ""))
}

/// Returns the latest visible line of the story.
fn latest<'a>(scene: &Scene<'a>) -> Option<&'a StoryLine> {
    let here = scene.journey.here(scene.story.len())?;
    let line = scene.story.shown_next(here + 1, Step::Back)?;
    scene.story.get(line)
}

fn centre(text: &str, style: Style, theme: &Theme, (area, row): (Rect, u16), buffer: &mut Buffer) {
    let before = area.width.saturating_sub(width(text)) / 2;
    Pen::new(buffer, area, row).skip(before).prose(text, style, theme);
}

/// Draws a violated property in large letters.
pub fn draw_banner(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let Some(banner) = &scene.view.violation else {
        return;
    };
    buffer.set_style(area, theme.alarm);
    let texts = [format!("{} violated", banner.property), banner.property.clone()];
    let text = texts
        .iter()
        .find(|text| large_width(text) <= area.width)
        .unwrap_or(&texts[1]);
    let x = area.x + area.width.saturating_sub(large_width(text)) / 2;
    write_large(buffer, area, (i32::from(x), i32::from(area.y)), text, theme.alarm);
}

/// Draws the servers and messages. Returns false if there is no room for large ones.
pub fn draw_cluster(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) -> bool {
    let Some(plan) = servers::Plan::of(scene.snapshot, pane::inner(area)) else {
        return false;
    };
    pane::draw("Cluster", "", theme, area, buffer);
    servers::draw(scene, &plan, theme, buffer);
    let legends = [
        " V asks for a vote · A sends entries · + yes · - no · dots: heartbeats ",
        " V vote? · A entries · + yes · - no · dots: heartbeats ",
    ];
    let fits = |legend: &&&str| width(legend) + 4 <= area.width;
    if let Some(legend) = legends.iter().find(fits) {
        Pen::new(buffer, area, area.height.saturating_sub(1))
            .skip(2)
            .write(legend, theme.faint);
    }
    true
}

/// Draws the logs. Returns false if there is no room for large cells.
pub fn draw_logs(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) -> bool {
    logs::draw(scene, theme, area, buffer)
}

/// Returns what a position in the cluster pane shows, or `None` if the servers are not large.
pub fn hit(scene: &Scene<'_>, area: Rect, place: Position) -> Option<Hit> {
    let plan = servers::Plan::of(scene.snapshot, pane::inner(area))?;
    Some(plan.node_at(place).map_or(Hit::Pane(Pane::Cluster), Hit::Node))
}
