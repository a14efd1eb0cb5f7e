//! The columns of the logs, and how much their cells say. Long logs are not slower, because only
//! candidates for a column are measured.

use std::cell::RefCell;
use std::collections::BTreeMap;

use raft_consensus::types::LogIndex;

use super::cell::Cell;
use super::fold::{Landmarks, Span};
use super::heading::Heading;
use crate::draw::text::width;
use crate::draw::theme::glyph;
use crate::state::view::Scene;

/// The most columns that are added to the margins of a cell.
const PADDING_MAX: u16 = 6;
/// The width that a snapshot needs for its last index and term in words.
const SNAPSHOT: u16 = 30;
/// The number of latest entries that are searched for a command.
const SEARCHED_MAX: usize = 600;

/// The widths of the parts of a column's cells.
#[derive(Clone, Copy, Debug)]
pub(super) struct Measures {
    pub(super) margin: u16,
    pub(super) number: u16,
    pub(super) value: u16,
    /// The whole cell, without the gap after it.
    pub(super) width: u16,
}

impl Measures {
    /// Returns the width of the term and the command, with the divider between them.
    pub(super) fn content(self) -> u16 {
        self.number + u16::from(self.number > 0 && self.value > 0) + self.value
    }
}

pub(super) struct Column {
    pub(super) span: Span,
    pub(super) label: String,
    /// Its distance from the left edge of a lane.
    pub(super) offset: u16,
    pub(super) measures: Measures,
}

/// Chooses the columns.
struct Columns<'s, 'a> {
    scene: &'s Scene<'a>,
    heading: &'s Heading,
    room: u16,
    /// The number of rows from one lane to the next. Higher cells are wider, too.
    pitch: u16,
    /// The content of each span that was measured.
    widest: RefCell<BTreeMap<(u64, u64), Widest>>,
}

/// The widest parts of the cells of a column.
#[derive(Clone, Copy, Default)]
struct Widest {
    number: u16,
    value: u16,
    has_conflict: bool,
}

/// How much a cell says.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    /// The term, and a value of up to this width.
    Value(u16),
    /// Only the value. In the course, it matters more than the term.
    Bare,
    Term,
    /// The term, without a margin. A fold is only a sign.
    Tight,
}

/// Returns the columns for lanes of this width.
pub(super) fn choose(scene: &Scene<'_>, heading: &Heading, lane: u16, pitch: u16) -> Vec<Column> {
    let columns = Columns {
        scene,
        heading,
        room: lane.saturating_sub(heading.width() + heading.trailing()),
        pitch,
        widest: RefCell::default(),
    };
    columns.choose()
}

/// Returns the index of the last command. The entries with the time would soon push it into a fold.
fn last_command(scene: &Scene<'_>) -> Option<LogIndex> {
    let log = &scene.snapshot.reference()?.log;
    let mut indices = (1..=log.last_index().number())
        .rev()
        .take(SEARCHED_MAX)
        .map(LogIndex::new);
    indices.find(|index| {
        log.entry(*index)
            .is_some_and(|entry| entry.payload.command().is_some())
    })
}

/// True if a log has changes of the members or sessions. A few letters of their names would say nothing.
pub(super) fn has_words(scene: &Scene<'_>) -> bool {
    let mut nodes = scene.snapshot.nodes.iter();
    nodes.any(|node| node.log.configurations().len() > 1) || has_sessions(scene)
}

fn has_sessions(scene: &Scene<'_>) -> bool {
    scene
        .snapshot
        .nodes
        .iter()
        .any(|node| node.sessions.iter().next().is_some())
}

impl Columns<'_, '_> {
    /// Shows all entries if they fit. Otherwise it folds, and makes cells narrower before it hides a
    /// landmark.
    fn choose(&self) -> Vec<Column> {
        use Detail::{Bare, Term, Tight, Value};
        let (scene, is_course) = (self.scene, self.scene.view.course.is_some());
        let asked = scene
            .view
            .explained()
            .and_then(|line| scene.story.get(line)?.why.index);
        let deciding = scene.deciding().unwrap_or_default();
        let is_own = scene.story.played().is_own();
        let last_command = (is_own || (!is_course && has_sessions(scene)))
            .then(|| last_command(scene))
            .flatten();
        let pointed = asked.into_iter().chain(deciding.indices()).chain(last_command);
        let landmarks =
            Landmarks::of(&scene.snapshot.nodes, |node| scene.commit(node), pointed).after(scene.unwritten());
        let fits = |detail| move |spans: &[Span]| self.width(spans, detail) <= u32::from(self.room);
        if let Some(first) = scene.view.log_scroll {
            let first = first.max(landmarks.compacted).clamp(1, landmarks.last.max(1));
            let mut spans: Vec<Span> = (first..=landmarks.last)
                .take(usize::from(self.room / 3))
                .map(Span::one)
                .collect();
            while spans.len() > 1 && !fits(Value(8))(&spans) {
                spans.pop();
            }
            return self.place(&spans, Value(8));
        }
        if let Some(columns) = self.choose_with_typed(&landmarks) {
            return columns;
        }
        if let Some(spans) = landmarks.unfolded(self.room / 3) {
            let details: &[Detail] = match spans.len() {
                _ if is_course => &[Value(16), Bare],
                // The first letters of a user's commands are often equal, so a fold is better.
                _ if is_own => &[Value(16), Value(12)],
                _ if has_words(scene) => &[Value(16), Value(10)],
                // An audience can't unfold anything, and a fold can hide a whole term.
                _ if scene.view.presents => &[Value(16), Value(8), Value(5), Value(3), Term],
                ..=6 => &[Value(16), Value(8), Value(5), Value(3)],
                _ => &[Value(16), Value(8), Value(5)],
            };
            if let Some(detail) = details.iter().find(|detail| fits(**detail)(&spans)) {
                return self.place(&spans, *detail);
            }
        }
        let narrow = if is_course {
            Bare
        } else {
            Value(if has_words(scene) { 7 } else { 5 })
        };
        let detail = [Value(12), Value(8), narrow, Term]
            .into_iter()
            .find(|detail| landmarks.fit(fits(*detail)))
            .unwrap_or(Tight);
        self.place(&landmarks.folded(fits(detail)), detail)
    }

    /// Gives each entry that an author has typed its own column, and folds only later ones. Returns `None` if
    /// no entry is typed, or if not even the narrowest cells fit.
    fn choose_with_typed(&self, landmarks: &Landmarks) -> Option<Vec<Column>> {
        use Detail::{Term, Tight, Value};
        if !self.scene.is_about_logs() {
            return None;
        }

        let landmarks = landmarks.with_typed(self.scene.typed(), self.room / 2)?;

        // Deleted entries keep their room, so that the cells don't grow during a repair.
        let deleted = self.scene.typed().saturating_sub(landmarks.last);
        let fits = |detail| {
            let reserved = deleted * u64::from(self.measures(Span::one(landmarks.last), detail).width + 1);
            move |spans: &[Span]| u64::from(self.width(spans, detail)) + reserved <= u64::from(self.room)
        };
        let detail = [Value(16), Value(8), Value(5), Value(3), Term, Tight]
            .into_iter()
            .find(|detail| landmarks.fit(fits(*detail)))?;
        Some(self.place(&landmarks.folded(fits(detail)), detail))
    }

    fn label(span: Span, detail: Detail) -> String {
        match detail {
            _ if !span.is_folded() => span.first.to_string(),
            Detail::Value(_) | Detail::Bare => format!("{}…{}", span.first, span.last),
            Detail::Term | Detail::Tight => "…".to_owned(),
        }
    }

    fn measures(&self, span: Span, detail: Detail) -> Measures {
        if detail == Detail::Tight && span.is_folded() {
            return Measures {
                margin: 0,
                number: 0,
                value: 1,
                width: 1,
            };
        }
        let measure = || {
            let cells = self
                .scene
                .snapshot
                .nodes
                .iter()
                .filter_map(|node| Cell::of(self.scene, node, span));
            cells.fold(Widest::default(), |all, cell| Widest {
                number: all.number.max(width(&cell.number)),
                value: all.value.max(width(&cell.value)),
                has_conflict: all.has_conflict || cell.sign == Some(glyph::CONFLICT),
            })
        };
        let Widest {
            number,
            value,
            has_conflict,
        } = *self
            .widest
            .borrow_mut()
            .entry((span.first, span.last))
            .or_insert_with(measure);
        let number = if detail == Detail::Bare { 0 } else { number };
        let value = match detail {
            Detail::Bare => value,
            Detail::Value(most) => value.min(most),
            // Without a term, the value is all that a cell can say.
            Detail::Term | Detail::Tight if number == 0 => value.min(if span.is_folded() { 1 } else { 3 }),
            Detail::Term | Detail::Tight => 0,
        };
        let margin = u16::from(!matches!(detail, Detail::Tight | Detail::Bare));
        // After a command, `≠` would seem to be a part of it.
        let sign = 1 + u16::from(has_conflict && value > 0);
        let cell = margin + number + u16::from(number > 0 && value > 0) + value + sign;
        Measures {
            margin,
            number,
            value,
            width: cell.max(width(&Self::label(span, detail))),
        }
    }

    fn width(&self, spans: &[Span], detail: Detail) -> u32 {
        spans
            .iter()
            .map(|span| u32::from(self.measures(*span, detail).width) + 1)
            .sum()
    }

    /// Gives the room that is left to the values that are cut short, newest first.
    fn widened(&self, spans: &[Span], detail: Detail) -> Vec<Measures> {
        let mut all: Vec<Measures> = spans.iter().map(|span| self.measures(*span, detail)).collect();
        if matches!(detail, Detail::Value(..15))
            || (detail == Detail::Term && (self.scene.view.presents || has_words(self.scene)))
        {
            let mut left = u32::from(self.room).saturating_sub(self.width(spans, detail));
            for (span, measures) in spans.iter().zip(&mut all).rev() {
                let wide = self.measures(*span, Detail::Value(15));
                if let Some(rest) = left.checked_sub(u32::from(wide.width - measures.width)) {
                    (*measures, left) = (wide, rest);
                }
            }
        }
        all
    }

    /// Gives the room that is still left to the margins of all cells. The right one grows first, because it
    /// sets the sign apart. `last` is the index of the last column.
    fn pad(&self, all: &mut [Measures], last: u64) {
        // The texts of the course refer to its picture, which has one size.
        if self.scene.view.course.is_some() {
            return;
        }

        // Typed logs keep room for their first length and one more entry, so that no cell moves while a new
        // leader repairs them.
        let planned = self.scene.typed() + u64::from(self.scene.is_about_logs());
        let missing = u16::try_from(planned.saturating_sub(last)).unwrap_or(u16::MAX);
        let widths = all.iter().map(|own| own.width + 1);
        let narrowest = widths.clone().min().unwrap_or(0);
        let used = widths
            .sum::<u16>()
            .saturating_add(missing.saturating_mul(narrowest));
        let count = u16::try_from(all.len()).map_or(u16::MAX, |count| count.saturating_add(missing));

        let most = (2 * self.pitch - 1).min(PADDING_MAX);
        let padding = (self.room.saturating_sub(used) / count.max(1)).min(most);
        for measures in all {
            // A lone term stays in the middle of its cell.
            let padding = if measures.value == 0 {
                padding - padding % 2
            } else {
                padding
            };
            measures.margin += padding / 2;
            measures.width += padding;
        }
    }

    /// Gives room to the words of a snapshot, if all servers have one in the first column.
    fn widen_snapshot(&self, spans: &[Span], all: &mut [Measures]) {
        let Some(first) = spans.first() else { return };
        let mut nodes = self.scene.snapshot.nodes.iter();
        let is_snapshot =
            nodes.all(|node| node.snapshot.is_some() && node.log.base().index.number() >= first.last);
        if is_snapshot && self.scene.view.course.is_none() {
            let left = self
                .room
                .saturating_sub(all.iter().map(|own| own.width + 1).sum());
            all[0].width += left.min(SNAPSHOT.saturating_sub(all[0].width));
        }
    }

    fn place(&self, spans: &[Span], detail: Detail) -> Vec<Column> {
        let mut next = self.heading.width();
        let column = |(&span, measures): (&Span, Measures)| {
            let offset = next;
            next += measures.width + 1;
            Column {
                span,
                label: Self::label(span, detail),
                offset,
                measures,
            }
        };
        let mut measures = self.widened(spans, detail);
        self.widen_snapshot(spans, &mut measures);
        self.pad(&mut measures, spans.last().map_or(0, |span| span.last));
        spans.iter().zip(measures).map(column).collect()
    }
}
