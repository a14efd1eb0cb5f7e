//! The logs. Each server has a row, in the order of the groups. The last row counts the copies of the
//! selected server's entries, unless time stands at a decision.
//!
//! A filled entry is one that its server *knows* to be committed. The last row shows what is really on
//! the disks.

mod cell;
mod columns;
mod counts;
mod fold;
mod heading;
mod marks;
pub(super) mod table;

use std::ops::RangeInclusive;

use raft_consensus::types::LogIndex;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use self::cell::{Cell, Look};
use self::columns::Column;
use self::heading::letter;
use self::table::{Lane, Table};
use super::layout::take_bottom;
use super::text::{Pen, longest, width};
use super::{Hit, pane};
use crate::describe::content;
use crate::describe::deciding::Deciding;
use crate::draw::theme::{Theme, glyph};
use crate::state::servers::Servers;
use crate::state::view::{Pane, Scene};

/// Draws the pane with its frame.
pub(super) fn draw_pane(scene: &Scene<'_>, theme: &Theme, mut area: Rect, buffer: &mut Buffer) {
    let table = Table::of(scene, pane::inner(area), true);
    let hint = hint(scene, &table, theme, area.width.saturating_sub(12));
    pane::draw("Logs", &theme.spelled(&hint), theme, area, buffer);
    draw(scene, &table, theme, buffer);
    if table.is_course {
        marks::draw_on_edge(scene, &table, theme, take_bottom(&mut area, 1), buffer);
    }
}

/// Returns the keys of the cursor, or else explains the signs that are in the table.
fn hint(scene: &Scene<'_>, table: &Table<'_>, theme: &Theme, room: u16) -> String {
    if scene.view.finger().is_some() {
        let can_edit = scene.view.servers == Servers::Simulated
            && scene.view.assignment.is_none()
            && !scene.story.played().is_own();
        let keys = if can_edit {
            "edit: + - term · a add · d delete · c commit"
        } else {
            "Enter explains the selected entry"
        };
        return keys.to_owned();
    }
    let cells = |lane: &Lane<'_>| -> Vec<Cell> {
        table
            .columns
            .iter()
            .filter_map(|column| Cell::of(scene, lane.node, column.span))
            .collect()
    };
    let cells: Vec<Cell> = table.lanes.iter().flat_map(cells).collect();
    let has = |sign| cells.iter().any(|cell| cell.sign == Some(sign));
    let is_course = scene.view.course.is_some();
    let (shown, all) = (table.lanes.len(), scene.snapshot.nodes.len());
    let leader = scene.snapshot.current_leader();
    let commits = if theme.has_colours() {
        "filled: committed".to_owned()
    } else {
        format!("{} commit index", glyph::COMMIT)
    };
    let folds_entries = |column: &Column| {
        column.span.is_folded()
            && table
                .lanes
                .iter()
                .any(|lane| lane.node.log.entry(LogIndex::new(column.span.last)).is_some())
    };
    let is_folded = table.columns.iter().any(folds_entries);
    let has_both = |column: &Column| column.measures.number > 0 && column.measures.value > 0;
    let parts = [
        (shown < all).then(|| format!("{shown} of {all} servers: ← →")),
        letters(table),
        scene.view.log_scroll.map(|_| "[ ] scroll".to_owned()),
        leader.filter(|_| has(glyph::CONFLICT)).map(|leader| {
            format!(
                "{} differs from {}",
                glyph::CONFLICT,
                table.heading.name_of(leader.id, scene)
            )
        }),
        has(glyph::CHECK).then(|| format!("{} marked as committed", glyph::CHECK)),
        (is_course && table.columns.iter().any(|column| column.measures.number > 0))
            .then(|| "t1: term 1".to_owned()),
        (!is_course && cells.iter().any(|cell| cell.is_committed && !cell.is_figure)).then_some(commits),
        shorthand(scene, table),
        has(glyph::PENDING).then(|| format!("{} not on disk yet", glyph::PENDING)),
        (!is_course && is_folded).then(|| "×2: two entries (press [)".to_owned()),
        (!is_course && table.columns.iter().any(has_both))
            .then(|| format!("term{}command", cell::divider(scene, theme))),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    let mut hints = (0..=parts.len()).rev().map(|count| parts[..count].join(" · "));
    hints.find(|hint| width(hint) <= room).unwrap_or_default()
}

/// Explains the newest visible command whose short form is not obvious.
fn shorthand(scene: &Scene<'_>, table: &Table<'_>) -> Option<String> {
    if table.is_course || scene.story.played().is_own() {
        return None;
    }

    let log = &scene.snapshot.reference()?.log;
    let shown = table
        .columns
        .iter()
        .rev()
        .filter(|column| !column.span.is_folded() && column.measures.value > 0);
    shown
        .filter_map(|column| log.entry(LogIndex::new(column.span.last)))
        .find_map(|entry| content::legend(&entry.payload))
}

/// Explains the letters of the groups, if there is no room for lines between them.
fn letters(table: &Table<'_>) -> Option<String> {
    let last =
        (table.groups.len() > 1 && table.separators.is_empty()).then(|| letter(table.groups.len() - 1))?;
    let majority = table
        .groups
        .iter()
        .position(|group| group.is_majority == Some(true));
    let majority = majority.map(|group| format!(", {} is a majority", letter(group)));
    Some(format!("groups A–{last}{}", majority.unwrap_or_default()))
}

pub(super) fn draw(scene: &Scene<'_>, table: &Table<'_>, theme: &Theme, buffer: &mut Buffer) {
    for &titles in &table.titles {
        draw_titles(scene, table, theme, titles, buffer);
    }
    for lane in &table.lanes {
        table.heading.draw(scene, lane, theme, buffer);
        let covered = draw_snapshot(scene, table, lane, theme, buffer);
        for column in &table.columns[covered..] {
            draw_cell(scene, table, lane, column, theme, buffer);
        }
        if let Some(deciding) = &table.deciding {
            marks::draw_on(lane, deciding, table, theme, buffer);
        }
    }
    for &row in &table.separators {
        let mut pen = Pen::new(buffer, row, 0);
        pen.skip(1).write(
            &glyph::DASH
                .to_string()
                .repeat(usize::from(row.width.saturating_sub(2))),
            theme.wall,
        );
    }
    match (table.copies, &table.deciding) {
        (Some(row), None) => counts::draw(scene, table, theme, row, buffer),
        (
            Some(row),
            Some(Deciding {
                pointer: Some(pointer),
                ..
            }),
        ) => {
            marks::draw_pointer(pointer, table, theme, row, buffer);
        }
        _ => {}
    }
}

/// Returns the part of a row that belongs to a column.
fn area_of(column: &Column, row: Rect) -> Rect {
    let own = Rect {
        x: row.x + column.offset,
        width: column.measures.width,
        ..row
    };
    own.intersection(row)
}

fn centre(text: &str, style: Style, area: Rect, buffer: &mut Buffer) {
    Pen::new(buffer, area, 0)
        .skip(area.width.saturating_sub(width(text)) / 2)
        .write(text, style);
}

fn draw_titles(scene: &Scene<'_>, table: &Table<'_>, theme: &Theme, row: Rect, buffer: &mut Buffer) {
    table.heading.draw_titles(theme, row, buffer);
    let asked = scene
        .view
        .explained()
        .and_then(|line| scene.story.get(line)?.why.index);
    for column in &table.columns {
        let is_asked = asked == Some(LogIndex::new(column.span.first)) && !column.span.is_folded();
        let style = if is_asked { theme.chosen } else { theme.faint };
        let mut area = area_of(column, row);
        // The entries of the course are short, also in a wide column.
        if scene.view.course.is_some() {
            area.width = area.width.min(width(&column.label) + 4);
        }
        centre(&column.label, style, area, buffer);
    }
}

/// Draws the compacted entries of a log as one block. Returns the number of its columns.
fn draw_snapshot(
    scene: &Scene<'_>,
    table: &Table<'_>,
    lane: &Lane<'_>,
    theme: &Theme,
    buffer: &mut Buffer,
) -> usize {
    let columns = &table.columns;
    // A real server can have reported only the end of its log, and the course has its own words.
    let base = lane.node.log.base();
    let has_snapshot = lane
        .node
        .snapshot
        .is_some_and(|snapshot| snapshot.last.index >= base.index);
    let count = columns.partition_point(|column| column.span.last <= base.index.number());
    if count == 0 || !has_snapshot || scene.view.course.is_some() || lane.node.unknown.log {
        return 0;
    }

    let area = area_of(&columns[0], lane.area).union(area_of(&columns[count - 1], lane.area));
    let (sign, index, term) = (glyph::SNAPSHOT, base.index, base.term);
    let forms = [
        format!(" {sign} snapshot up to {index}, term {term}"),
        format!(" {sign} snapshot up to {index}"),
        format!(" {sign} snapshot"),
        "snapshot".to_owned(),
        format!("{sign}{index}"),
        sign.to_string(),
    ];
    let style = match scene.commit(lane.node) {
        Some(_) => theme.committed(term),
        None => theme.term_tinted(term),
    };
    buffer.set_style(area, style);
    heighten(table, lane, style, theme, area, buffer);
    Pen::new(buffer, area, 0).write(&longest(&forms, area.width), style);
    count
}

/// Makes a cell as high as the table allows. A lane that a decision dims has no fills.
fn heighten(
    table: &Table<'_>,
    lane: &Lane<'_>,
    style: Style,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let is_dimmed = |deciding: &Deciding| !deciding.servers.contains(&lane.node.id);
    if !theme.is_ascii && !table.deciding.as_ref().is_some_and(is_dimmed) {
        cell::heighten(style, table.pitch, area, buffer);
    }
}

fn draw_cell(
    scene: &Scene<'_>,
    table: &Table<'_>,
    lane: &Lane<'_>,
    column: &Column,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let (node, area, last) = (
        lane.node,
        area_of(column, lane.area),
        LogIndex::new(column.span.last),
    );
    let is_selected = scene.view.selected(scene.snapshot) == Some(node.id);
    let is_pointed_at = is_selected && scene.view.finger() == Some(Some(last));
    match Cell::of(scene, node, column.span) {
        Some(cell) => {
            let style = if is_pointed_at {
                theme.chosen
            } else {
                cell.style(node, theme)
            };
            let divider = cell::divider(scene, theme);
            cell.draw(
                column.measures,
                Look {
                    style,
                    divider,
                    theme,
                },
                area,
                buffer,
            );
            heighten(table, lane, style, theme, area, buffer);
        }
        None if is_pointed_at => buffer.set_style(area, theme.chosen),
        None => {}
    }
    if !theme.has_colours() && scene.view.course.is_none() && scene.commit(node) == Some(last) {
        let gap = Rect {
            x: area.right(),
            width: 1,
            ..area
        }
        .intersection(lane.area);
        for row in 0..gap.height {
            Pen::new(buffer, gap, row).put(glyph::COMMIT, theme.strong);
        }
    }
}

/// Returns the newest indices that are visible without a gap.
pub(super) fn in_view(table: &Table<'_>) -> RangeInclusive<u64> {
    let spans = table.columns.iter().rev().map(|column| column.span);
    let mut entries = spans
        .skip_while(|span| span.is_folded())
        .take_while(|span| !span.is_folded());
    let last = entries.next().map_or(1, |span| span.last);
    entries.last().map_or(last, |span| span.first)..=last
}

pub(super) fn hit(table: &Table<'_>, place: Position) -> Hit {
    let is_hit = |lane: &&Lane<'_>| {
        let is_near = place.y.abs_diff(lane.area.y) <= table::reach(table.pitch);
        is_near && lane.area.contains(Position::new(place.x, lane.area.y))
    };
    let Some(lane) = table.lanes.iter().find(is_hit) else {
        return Hit::Pane(Pane::Logs);
    };
    let place = Position::new(place.x, lane.area.y);
    if place.x < lane.area.x + table.heading.width() {
        return Hit::Node(lane.node.id);
    }
    let column = table
        .columns
        .iter()
        .find(|column| area_of(column, lane.area).contains(place));
    let index = column
        .filter(|column| !column.span.is_folded())
        .map(|column| LogIndex::new(column.span.first));
    match index.filter(|index| lane.node.log.entry(*index).is_some()) {
        Some(index) => Hit::Entry {
            node: lane.node.id,
            index,
        },
        None => Hit::Pane(Pane::Logs),
    }
}
