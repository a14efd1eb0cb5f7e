//! Large logs: a row for each server, a cell for each entry.
//!
//! The term stands before the value. A full cell is committed, as far as its server knows, and a
//! pale one is not. `≠` marks an entry that differs from the leader's. The thick line is the commit
//! index.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use super::super::text::{Pen, fit, width};
use super::super::{label, logs, pane};
use super::pixels::{LETTER, large_width, write_large};
use crate::describe::prediction::Count;
use crate::draw::theme::{Theme, glyph};
use crate::playground::{Condition, NodeView};
use crate::state::view::Scene;
use crate::types::{Entry, LogIndex};

/// Rows of the indices above the logs, and of the copies below them.
const AROUND: u16 = 2;
/// Maximum number of large letters in a value.
const VALUE_MOST: usize = 5;

/// Width of the word for an entry without a value.
const NOOP: u16 = 9;
/// The same in a narrow cell.
const NOOP_SMALL: u16 = 5;

/// Content of a cell. Large terms are more important if the values are all empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    /// The term and the value.
    Both,
    /// The value, with a small term.
    Values,
    /// The term.
    Terms,
}

/// The sizes of the rows and cells.
#[derive(Clone, Copy, Debug)]
struct Sizes {
    inner: Rect,
    form: Form,
    /// Rows of a server.
    rows: u16,
    /// Width of the names.
    names: u16,
    /// Width of a cell, with the commit line after it.
    cell: u16,
    /// Width of a large term.
    term: u16,
    /// The first visible index.
    first: u64,
    /// The number of visible indices.
    columns: u16,
}

impl Sizes {
    /// Returns `None` if there is no room for large cells.
    fn of(scene: &Scene<'_>, inner: Rect) -> Option<Self> {
        let nodes = &scene.snapshot.nodes;
        let count = u16::try_from(nodes.len()).ok().filter(|count| *count > 0)?;
        let rows = (inner.height.checked_sub(AROUND)? / count).min(LETTER + 2);
        if rows < LETTER {
            return None;
        }
        let names = nodes.iter().map(|node| large_width(&node.id.to_string())).max()? + 1;
        let entries = || nodes.iter().flat_map(|node| node.log.iter());
        let term = entries()
            .map(|(_, entry)| large_width(&entry.term.to_string()))
            .max()
            .unwrap_or(LETTER);
        let value = entries()
            .filter_map(|(_, entry)| value_of(entry))
            .map(|value| large_width(&value))
            .max();
        let last = nodes
            .iter()
            .map(|node| node.log.last_index().number())
            .max()?
            .max(1);
        let begins = |node: &NodeView| node.log.base().index.number() + 1;
        let begin = nodes.iter().map(begins).min()?.min(last);
        let all = last - begin + 1;
        let room = inner.width.checked_sub(names)?;
        let columns = |cell: u16| room / cell;
        let fits = |cell: u16| u64::from(columns(cell)) >= all;
        let (form, cell) = match value {
            None if fits(term + NOOP + 3) => (Form::Both, term + NOOP + 3),
            None => (Form::Terms, term + 2),
            Some(value) if fits(term + value + 3) => (Form::Both, term + value + 3),
            // A small term needs its own row.
            Some(value) if rows > LETTER => (Form::Values, value + 2),
            // The values are in normal letters, so that more entries are visible.
            Some(_) => (Form::Both, term + NOOP_SMALL + 2),
        };
        let columns = columns(cell);
        if columns == 0 {
            return None;
        }
        let newest = (last + 1).saturating_sub(u64::from(columns)).max(begin);
        let first = scene
            .view
            .log_scroll
            .map_or(newest, |first| first.clamp(begin, newest));
        Some(Self {
            inner,
            form,
            rows,
            names,
            cell,
            term,
            first,
            columns,
        })
    }

    fn indices(self) -> impl Iterator<Item = (u16, LogIndex)> {
        let left = self.inner.x + self.names;
        let columns = (0..self.columns).map(move |column| left + column * self.cell);
        columns.zip((self.first..).map(LogIndex::new))
    }
}

/// Returns the value of an entry. Returns `None` for a no-op.
fn value_of(entry: &Entry) -> Option<String> {
    let value = label::payload(entry);
    (value != glyph::DOT.to_string()).then(|| value.chars().take(VALUE_MOST).collect())
}

/// Draws the logs. Returns false if there is no room for large cells.
pub fn draw(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) -> bool {
    let Some(sizes) = Sizes::of(scene, pane::inner(area)) else {
        return false;
    };
    let full = if scene.view.notes.hide_answer() {
        ""
    } else {
        "· full: known as committed "
    };
    let hint = format!("{full}· {} differs from the leader ", glyph::CONFLICT);
    let hint = if width(&hint) + 10 <= area.width {
        hint
    } else {
        String::new()
    };
    pane::draw("Logs", &hint, theme, area, buffer);
    for (x, index) in sizes.indices() {
        if index.number() <= last_of(scene) {
            let middle = sizes.cell.saturating_sub(width(&index.to_string())) / 2;
            write(
                buffer,
                sizes.inner,
                (x + middle, sizes.inner.y),
                &index.to_string(),
                theme.faint,
            );
        }
    }
    let tops = (0..).map(|row| sizes.inner.y + 1 + row * sizes.rows);
    for (node, top) in scene.snapshot.nodes.iter().zip(tops) {
        draw_row(scene, sizes, node, top, theme, buffer);
    }
    draw_copies(scene, sizes, theme, buffer);
    true
}

fn last_of(scene: &Scene<'_>) -> u64 {
    let nodes = scene.snapshot.nodes.iter();
    nodes
        .map(|node| node.log.last_index().number())
        .max()
        .unwrap_or_default()
}

fn write(buffer: &mut Buffer, clip: Rect, (x, y): (u16, u16), text: &str, style: Style) {
    let row = Rect {
        x,
        y,
        width: clip.right().saturating_sub(x),
        height: 1,
    };
    Pen::new(buffer, row.intersection(clip), 0).write(text, style);
}

fn draw_row(scene: &Scene<'_>, sizes: Sizes, node: &NodeView, top: u16, theme: &Theme, buffer: &mut Buffer) {
    let is_up = node.condition != Condition::Down;
    // With more than four rows, the first one is for small text.
    let small = u16::from(sizes.rows > LETTER);
    let name = if is_up { theme.strong } else { theme.faint };
    let at = (i32::from(sizes.inner.x), i32::from(top + small));
    write_large(buffer, sizes.inner, at, &node.id.to_string(), name);
    if small == 1 {
        let symbol = label::symbol(node, scene.snapshot);
        write(
            buffer,
            sizes.inner,
            (sizes.inner.x, top),
            &symbol.to_string(),
            name,
        );
    }
    let model = scene.snapshot.current_leader();
    let commit = logs::shown_commit(scene, node);
    for (x, index) in sizes.indices() {
        if let Some(entry) = node.log.entry(index) {
            let is_other = model.is_some_and(|model| logs::conflicts(model, index, entry.term));
            let cell = Rect::new(x, top, sizes.cell - 1, (LETTER + small).min(sizes.rows));
            draw_cell(
                (node, commit),
                (index, entry),
                is_other,
                (sizes, cell.intersection(sizes.inner)),
                theme,
                buffer,
            );
        }
        if commit == Some(index) {
            for y in top..top + (LETTER + small).min(sizes.rows) {
                write(
                    buffer,
                    sizes.inner,
                    (x + sizes.cell - 1, y),
                    &glyph::COMMIT.to_string(),
                    theme.strong,
                );
            }
        }
    }
}

fn draw_cell(
    (node, commit): (&NodeView, Option<LogIndex>),
    (index, entry): (LogIndex, &Entry),
    is_other: bool,
    (sizes, cell): (Sizes, Rect),
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let is_up = node.condition != Condition::Down;
    let style = match commit {
        _ if is_other => theme.bad,
        _ if !is_up => theme.bar.patch(theme.faint),
        Some(commit) if index <= commit => theme.term_block(entry.term),
        Some(_) | None => theme.term_pale(entry.term),
    };
    let ink = style.add_modifier(Modifier::BOLD);
    let small = u16::from(cell.height > LETTER);
    let top = i32::from(cell.y + small);
    let term = entry.term.to_string();
    // The term stands before the block with the value.
    let before = if sizes.form == Form::Both {
        sizes.term + 1
    } else {
        0
    };
    let block = Rect {
        x: cell.x + before,
        width: cell.width.saturating_sub(before),
        ..cell
    }
    .intersection(cell);
    buffer.set_style(block, style);
    if sizes.form == Form::Both {
        let own = if is_up {
            theme.term(entry.term)
        } else {
            theme.faint
        };
        write_large(buffer, cell, (i32::from(cell.x), top), &term, own);
    }
    let centred = |text: &str| i32::from(block.x + block.width.saturating_sub(large_width(text)) / 2);
    match value_of(entry).filter(|_| sizes.form != Form::Terms) {
        Some(value) if large_width(&value) <= block.width => {
            write_large(buffer, block, (centred(&value), top), &value, ink);
        }
        Some(value) => {
            let x = block.x + block.width.saturating_sub(width(&value)) / 2;
            write(buffer, block, (x, cell.y + cell.height / 2), &value, ink);
        }
        None if sizes.form != Form::Terms => {
            let x = block.x + block.width.saturating_sub(5) / 2;
            write(buffer, block, (x, cell.y + cell.height / 2), "no-op", ink);
        }
        None => write_large(buffer, block, (centred(&term), top), &term, ink),
    }
    let status = match (is_other, index > node.durable) {
        (true, _) => format!("{} differs", glyph::CONFLICT),
        (false, true) if block.width >= 13 => format!("{} not on disk", glyph::PENDING),
        (false, true) => format!("{} unsaved", glyph::PENDING),
        (false, false) => String::new(),
    };
    let words = match sizes.form {
        Form::Values if is_other => format!("{} term {term}", glyph::CONFLICT),
        Form::Values => format!("term {term} {status}"),
        Form::Both | Form::Terms => status,
    };
    if small == 1 {
        write(buffer, block, (block.x, cell.y), &fit(&words, block.width), ink);
    } else if is_other {
        write(
            buffer,
            block,
            (block.x, cell.y),
            &glyph::CONFLICT.to_string(),
            ink,
        );
    }
}

/// Writes how many disks have each entry of the leader, or else of the selected server.
fn draw_copies(scene: &Scene<'_>, sizes: Sizes, theme: &Theme, buffer: &mut Buffer) {
    let leader = scene.snapshot.current_leader();
    let selected = || {
        scene
            .view
            .selected(scene.snapshot)
            .and_then(|id| scene.snapshot.node(id))
    };
    let Some(node) = leader.or_else(selected) else {
        return;
    };
    let nodes = u16::try_from(scene.snapshot.nodes.len()).unwrap_or(u16::MAX);
    let row = sizes.inner.y + 1 + sizes.rows.saturating_mul(nodes);
    let name = logs::copies_of(node, sizes.names);
    write(buffer, sizes.inner, (sizes.inner.x, row), &name, theme.faint);
    for (x, index) in sizes.indices() {
        if index > node.log.last_index() {
            write(buffer, sizes.inner, (x + 1, row), "on disk", theme.faint);
            break;
        }
        if node.log.entry(index).is_none() {
            continue;
        }
        let count = Count::of(&scene.snapshot.holders(node, index), node, scene.snapshot);
        let style = logs::copies_style(&count, scene, theme);
        let texts = [count.shares(), count.short()];
        let fits = |text: &&String| width(text) < sizes.cell;
        let text = texts.iter().find(fits).unwrap_or(&texts[1]);
        let middle = sizes.cell.saturating_sub(width(text)) / 2;
        write(buffer, sizes.inner, (x + middle, row), text, style);
    }
}
