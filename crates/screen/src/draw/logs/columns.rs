//! The columns of the logs, and how much their cells say. Long logs are not slower, because only
//! candidates for a column are measured.

use std::cell::RefCell;
use std::collections::BTreeMap;

use raft_consensus::types::LogIndex;

use super::cell::LogCell;
use super::fold::{ImportantIndices, IndexSpan};
use super::heading::LogHeadingLayout;
use crate::draw::text::width;
use crate::draw::theme::glyph;
use crate::state::view::PaneInput;

/// The most columns that are added to the margins of a cell.
const PADDING_MAX: u16 = 6;
/// The width that a snapshot needs for its last index and term in words.
const SNAPSHOT: u16 = 30;
/// The number of latest entries that are searched for a command.
const SEARCHED_MAX: usize = 600;

/// The widths of the parts of a column's cells.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogCellWidths {
    pub(super) margin: u16,
    pub(super) number: u16,
    pub(super) value: u16,
    /// The whole cell, without the gap after it.
    pub(super) width: u16,
}

impl LogCellWidths {
    /// Returns the width of the term and the command, with the divider between them.
    pub(super) fn content(self) -> u16 {
        self.number + u16::from(self.number > 0 && self.value > 0) + self.value
    }
}

pub(super) struct LogColumn {
    pub(super) span: IndexSpan,
    pub(super) label: String,
    /// Its distance from the left edge of a lane.
    pub(super) offset: u16,
    pub(super) widths: LogCellWidths,
}

/// Chooses the columns.
struct LogColumnPlanner<'s, 'a> {
    pane_input: &'s PaneInput<'a>,
    heading: &'s LogHeadingLayout,
    room: u16,
    /// The number of rows from one lane to the next. Higher cells are wider, too.
    pitch: u16,
    /// The content of each span that was measured.
    widest: RefCell<BTreeMap<(u64, u64), MaxLogCellWidths>>,
}

/// The widest parts of the cells of a column.
#[derive(Clone, Copy, Default)]
struct MaxLogCellWidths {
    number: u16,
    value: u16,
    has_conflict: bool,
}

/// How much a cell says.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LogCellDetailLevel {
    /// The term, and a value of up to this width.
    Value(u16),
    /// Only the value. In the course, it matters more than the term.
    Bare,
    Term,
    /// The term, without a margin. A fold is only a sign.
    Tight,
}

/// Returns the columns for lanes of this width.
pub(super) fn choose(
    input: &PaneInput<'_>,
    heading: &LogHeadingLayout,
    lane: u16,
    pitch: u16,
) -> Vec<LogColumn> {
    let planner = LogColumnPlanner {
        pane_input: input,
        heading,
        room: lane.saturating_sub(heading.width() + heading.trailing()),
        pitch,
        widest: RefCell::default(),
    };
    planner.choose()
}

/// Returns the index of the last command. The entries with the time would soon push it into a fold.
fn last_command(input: &PaneInput<'_>) -> Option<LogIndex> {
    let log = &input.snapshot.reference()?.log;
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
pub(super) fn has_words(input: &PaneInput<'_>) -> bool {
    let mut nodes = input.snapshot.nodes.iter();
    nodes.any(|node| node.log.configurations().len() > 1) || has_sessions(input)
}

fn has_sessions(input: &PaneInput<'_>) -> bool {
    input
        .snapshot
        .nodes
        .iter()
        .any(|node| node.sessions.iter().next().is_some())
}

impl LogColumnPlanner<'_, '_> {
    /// Shows all entries if they fit. Otherwise it folds, and makes cells narrower before it hides a
    /// landmark.
    fn choose(&self) -> Vec<LogColumn> {
        use LogCellDetailLevel::{Bare, Term, Tight, Value};
        let (input, is_course) = (self.pane_input, self.pane_input.view.course.is_some());
        let asked = input
            .view
            .explained()
            .and_then(|line| input.story.get(line)?.why.index);
        let decision_annotations = input.decision_annotations().unwrap_or_default();
        let is_own = input.story.machine_vtable().is_custom_machine();
        let last_command = (is_own || (!is_course && has_sessions(input)))
            .then(|| last_command(input))
            .flatten();
        let pointed = asked
            .into_iter()
            .chain(decision_annotations.indices())
            .chain(last_command);
        let important = ImportantIndices::of(&input.snapshot.nodes, |node| input.commit(node), pointed)
            .after(input.unwritten());
        let fits = |detail| move |spans: &[IndexSpan]| self.width(spans, detail) <= u32::from(self.room);
        if let Some(first) = input.view.log_scroll {
            let first = first.max(important.compacted).clamp(1, important.last.max(1));
            let mut spans: Vec<IndexSpan> = (first..=important.last)
                .take(usize::from(self.room / 3))
                .map(IndexSpan::one)
                .collect();
            while spans.len() > 1 && !fits(Value(8))(&spans) {
                spans.pop();
            }
            return self.place(&spans, Value(8));
        }
        if let Some(columns) = self.choose_with_typed(&important) {
            return columns;
        }
        if let Some(spans) = important.unfolded(self.room / 3) {
            let details: &[LogCellDetailLevel] = match spans.len() {
                _ if is_course => &[Value(16), Bare],
                // The first letters of a user's commands are often equal, so a fold is better.
                _ if is_own => &[Value(16), Value(12)],
                _ if has_words(input) => &[Value(16), Value(10)],
                // An audience can't unfold anything, and a fold can hide a whole term.
                _ if input.view.presents => &[Value(16), Value(8), Value(5), Value(3), Term],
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
            Value(if has_words(input) { 7 } else { 5 })
        };
        let detail = [Value(12), Value(8), narrow, Term]
            .into_iter()
            .find(|detail| important.fit(fits(*detail)))
            .unwrap_or(Tight);
        self.place(&important.folded(fits(detail)), detail)
    }

    /// Gives each entry that an author has typed its own column, and folds only later ones. Returns `None` if
    /// no entry is typed, or if not even the narrowest cells fit.
    fn choose_with_typed(&self, important: &ImportantIndices) -> Option<Vec<LogColumn>> {
        use LogCellDetailLevel::{Term, Tight, Value};
        if !self.pane_input.is_about_logs() {
            return None;
        }

        let important = important.with_typed(self.pane_input.typed(), self.room / 2)?;

        // Deleted entries keep their room, so that the cells don't grow during a repair.
        let deleted = self.pane_input.typed().saturating_sub(important.last);
        let fits = |detail| {
            let reserved =
                deleted * u64::from(self.measures(IndexSpan::one(important.last), detail).width + 1);
            move |spans: &[IndexSpan]| u64::from(self.width(spans, detail)) + reserved <= u64::from(self.room)
        };
        let detail = [Value(16), Value(8), Value(5), Value(3), Term, Tight]
            .into_iter()
            .find(|detail| important.fit(fits(*detail)))?;
        Some(self.place(&important.folded(fits(detail)), detail))
    }

    fn label(span: IndexSpan, detail: LogCellDetailLevel) -> String {
        match detail {
            _ if !span.is_folded() => span.first.to_string(),
            LogCellDetailLevel::Value(_) | LogCellDetailLevel::Bare => {
                format!("{}…{}", span.first, span.last)
            }
            LogCellDetailLevel::Term | LogCellDetailLevel::Tight => "…".to_owned(),
        }
    }

    fn measures(&self, span: IndexSpan, detail: LogCellDetailLevel) -> LogCellWidths {
        if detail == LogCellDetailLevel::Tight && span.is_folded() {
            return LogCellWidths {
                margin: 0,
                number: 0,
                value: 1,
                width: 1,
            };
        }
        let measure = || {
            let cells = self
                .pane_input
                .snapshot
                .nodes
                .iter()
                .filter_map(|node| LogCell::of(self.pane_input, node, span));
            cells.fold(MaxLogCellWidths::default(), |all, cell| MaxLogCellWidths {
                number: all.number.max(width(&cell.number)),
                value: all.value.max(width(&cell.value)),
                has_conflict: all.has_conflict || cell.sign == Some(glyph::CONFLICT),
            })
        };
        let MaxLogCellWidths {
            number,
            value,
            has_conflict,
        } = *self
            .widest
            .borrow_mut()
            .entry((span.first, span.last))
            .or_insert_with(measure);
        let number = if detail == LogCellDetailLevel::Bare {
            0
        } else {
            number
        };
        let value = match detail {
            LogCellDetailLevel::Bare => value,
            LogCellDetailLevel::Value(most) => value.min(most),
            // Without a term, the value is all that a cell can say.
            LogCellDetailLevel::Term | LogCellDetailLevel::Tight if number == 0 => {
                value.min(if span.is_folded() { 1 } else { 3 })
            }
            LogCellDetailLevel::Term | LogCellDetailLevel::Tight => 0,
        };
        let margin = u16::from(!matches!(
            detail,
            LogCellDetailLevel::Tight | LogCellDetailLevel::Bare
        ));
        // After a command, `≠` would seem to be a part of it.
        let sign = 1 + u16::from(has_conflict && value > 0);
        let cell = margin + number + u16::from(number > 0 && value > 0) + value + sign;
        LogCellWidths {
            margin,
            number,
            value,
            width: cell.max(width(&Self::label(span, detail))),
        }
    }

    fn width(&self, spans: &[IndexSpan], detail: LogCellDetailLevel) -> u32 {
        spans
            .iter()
            .map(|span| u32::from(self.measures(*span, detail).width) + 1)
            .sum()
    }

    /// Gives the room that is left to the values that are cut short, newest first.
    fn widened(&self, spans: &[IndexSpan], detail: LogCellDetailLevel) -> Vec<LogCellWidths> {
        let mut all: Vec<LogCellWidths> = spans.iter().map(|span| self.measures(*span, detail)).collect();
        if matches!(detail, LogCellDetailLevel::Value(..15))
            || (detail == LogCellDetailLevel::Term
                && (self.pane_input.view.presents || has_words(self.pane_input)))
        {
            let mut left = u32::from(self.room).saturating_sub(self.width(spans, detail));
            for (span, widths) in spans.iter().zip(&mut all).rev() {
                let wide = self.measures(*span, LogCellDetailLevel::Value(15));
                if let Some(rest) = left.checked_sub(u32::from(wide.width - widths.width)) {
                    (*widths, left) = (wide, rest);
                }
            }
        }
        all
    }

    /// Gives the room that is still left to the margins of all cells. The right one grows first, because it
    /// sets the sign apart. `last` is the index of the last column.
    fn pad(&self, all: &mut [LogCellWidths], last: u64) {
        // The texts of the course refer to its picture, which has one size.
        if self.pane_input.view.course.is_some() {
            return;
        }

        // Typed logs keep room for their first length and one more entry, so that no cell moves while a new
        // leader repairs them.
        let planned = self.pane_input.typed() + u64::from(self.pane_input.is_about_logs());
        let missing = u16::try_from(planned.saturating_sub(last)).unwrap_or(u16::MAX);
        let widths = all.iter().map(|own| own.width + 1);
        let narrowest = widths.clone().min().unwrap_or(0);
        let used = widths
            .sum::<u16>()
            .saturating_add(missing.saturating_mul(narrowest));
        let count = u16::try_from(all.len()).map_or(u16::MAX, |count| count.saturating_add(missing));

        let most = (2 * self.pitch - 1).min(PADDING_MAX);
        let padding = (self.room.saturating_sub(used) / count.max(1)).min(most);
        for cell_widths in all {
            // A lone term stays in the middle of its cell.
            let padding = if cell_widths.value == 0 {
                padding - padding % 2
            } else {
                padding
            };
            cell_widths.margin += padding / 2;
            cell_widths.width += padding;
        }
    }

    /// Gives room to the words of a snapshot, if all servers have one in the first column.
    fn widen_snapshot(&self, spans: &[IndexSpan], all: &mut [LogCellWidths]) {
        let Some(first) = spans.first() else { return };
        let mut nodes = self.pane_input.snapshot.nodes.iter();
        let is_snapshot =
            nodes.all(|node| node.snapshot.is_some() && node.log.base().index.number() >= first.last);
        if is_snapshot && self.pane_input.view.course.is_none() {
            let left = self
                .room
                .saturating_sub(all.iter().map(|own| own.width + 1).sum());
            all[0].width += left.min(SNAPSHOT.saturating_sub(all[0].width));
        }
    }

    fn place(&self, spans: &[IndexSpan], detail: LogCellDetailLevel) -> Vec<LogColumn> {
        let mut next = self.heading.width();
        let column = |(&span, widths): (&IndexSpan, LogCellWidths)| {
            let offset = next;
            next += widths.width + 1;
            LogColumn {
                span,
                label: Self::label(span, detail),
                offset,
                widths,
            }
        };
        let mut measures = self.widened(spans, detail);
        self.widen_snapshot(spans, &mut measures);
        self.pad(&mut measures, spans.last().map_or(0, |span| span.last));
        spans.iter().zip(measures).map(column).collect()
    }
}
