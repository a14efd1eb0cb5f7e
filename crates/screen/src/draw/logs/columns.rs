//! Chooses the columns of the logs table, and how much detail their cells show.
//!
//! Long logs aren't slower, because only the candidates for a column are measured.

use std::cell::RefCell;
use std::collections::BTreeMap;

use raft_consensus::types::LogIndex;

use super::cell::LogCell;
use super::find_explained_index;
use super::fold::{ImportantIndices, IndexSpan};
use super::heading::LogHeadingLayout;
use crate::draw::text::width;
use crate::draw::theme::glyph;
use crate::state::frame::FrameInput;
use crate::state::shown::EntryNotation;

/// Maximum width that padding adds to a cell.
const MAX_PADDING: u16 = 6;
/// The width that a snapshot needs to spell out its last index and term.
const SNAPSHOT_TEXT_WIDTH: u16 = 30;
/// The search for the last command looks at this many of the newest entries.
const MAX_SEARCHED_ENTRIES: usize = 600;
/// Spare room widens a truncated value up to this width.
const WIDENED_VALUE_WIDTH: u16 = 15;
/// The gap after each column.
const COLUMN_GAP: u16 = 1;

/// The widths of the parts of a column's cells.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogCellWidths {
    /// The left margin.
    pub(super) margin: u16,
    pub(super) term: u16,
    pub(super) value: u16,
    /// The whole cell, without the gap after it.
    pub(super) total: u16,
}

impl LogCellWidths {
    /// Returns the width of the term and the value, with the divider between them.
    pub(super) fn content_width(self) -> u16 {
        let has_divider = self.term > 0 && self.value > 0;
        if has_divider {
            self.term + 1 + self.value
        } else {
            self.term + self.value
        }
    }

    fn width_with_gap(self) -> u16 {
        self.total + COLUMN_GAP
    }
}

/// A column of the logs table, with one log index or several folded ones.
pub(super) struct LogColumn {
    pub(super) span: IndexSpan,
    pub(super) label: String,
    /// Distance from the left edge of a lane.
    pub(super) offset: u16,
    pub(super) widths: LogCellWidths,
}

/// Chooses the columns for one width of the table.
struct LogColumnPlanner<'s, 'a> {
    input: &'s FrameInput<'a>,
    heading: &'s LogHeadingLayout,
    /// The width that all columns together may use.
    available_width: u16,
    /// The number of rows from one lane to the next. Higher cells are wider, too.
    pitch: u16,
    /// The measurements of each span, by its first and last index.
    content_cache: RefCell<BTreeMap<(u64, u64), MaxLogCellWidths>>,
}

/// The widest term and the widest value among the cells of a column.
#[derive(Clone, Copy, Default)]
struct MaxLogCellWidths {
    term: u16,
    value: u16,
    has_conflict: bool,
}

/// How much a cell shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LogCellDetailLevel {
    /// The term, and a value of up to this width.
    Value(u16),
    /// Only the value, for the simple notation.
    ValueOnly,
    TermOnly,
    /// Only the term, without a margin. A folded column is a single character.
    Minimal,
}

/// Chooses the columns that fit beside `heading`, in lanes that are `pitch` rows apart.
pub(super) fn choose_columns(
    input: &FrameInput<'_>,
    heading: &LogHeadingLayout,
    lane_width: u16,
    pitch: u16,
) -> Vec<LogColumn> {
    let planner = LogColumnPlanner {
        input,
        heading,
        available_width: lane_width.saturating_sub(heading.width() + heading.trailing_width()),
        pitch,
        content_cache: RefCell::default(),
    };
    planner.plan_columns()
}

/// Returns the indices that should stay visible when the logs are folded.
fn collect_important_indices(input: &FrameInput<'_>) -> ImportantIndices {
    let mut highlighted_indices = Vec::new();
    if let Some(index) = find_explained_index(input) {
        highlighted_indices.push(index);
    }
    if let Some(annotations) = input.decision_annotations() {
        highlighted_indices.extend(annotations.annotated_indices());
    }

    // Entries that only carry the time would soon push the last command into a fold.
    let is_custom_machine = input.story.machine_vtable().is_custom_machine();
    let keeps_last_command =
        is_custom_machine || (input.view.shown().notation == EntryNotation::Full && has_sessions(input));
    if keeps_last_command && let Some(index) = find_last_command_index(input) {
        highlighted_indices.push(index);
    }

    let nodes = &input.cluster.nodes;
    ImportantIndices::from_logs(
        nodes,
        |node| input.visible_commit_index(node),
        highlighted_indices.into_iter(),
    )
    .omit_up_to(input.hidden_leading_entry_count())
}

/// Returns the index of the last command among the newest entries of the reference log.
fn find_last_command_index(input: &FrameInput<'_>) -> Option<LogIndex> {
    let log = &input.cluster.reference()?.log;
    let has_command = |index: &LogIndex| {
        log.entry(*index)
            .is_some_and(|entry| entry.payload.command().is_some())
    };

    let newest_first = (1..=log.last_index().number()).rev().map(LogIndex::new);
    newest_first.take(MAX_SEARCHED_ENTRIES).find(has_command)
}

/// True if any server has membership changes or sessions. Their entries need wider cells, because a
/// few letters of their names would say nothing.
pub(super) fn has_membership_changes_or_sessions(input: &FrameInput<'_>) -> bool {
    let mut nodes = input.cluster.nodes.iter();
    nodes.any(|node| node.log.configurations().len() > 1) || has_sessions(input)
}

fn has_sessions(input: &FrameInput<'_>) -> bool {
    let mut nodes = input.cluster.nodes.iter();
    nodes.any(|node| node.sessions.iter().next().is_some())
}

impl LogColumnPlanner<'_, '_> {
    /// Shows all entries if they fit, and otherwise folds the less important ones.
    fn plan_columns(&self) -> Vec<LogColumn> {
        let important = collect_important_indices(self.input);

        if let Some(first_index) = self.input.view.log_scroll {
            return self.plan_scrolled_columns(&important, first_index);
        }
        if let Some(columns) = self.plan_columns_for_typed_logs(&important) {
            return columns;
        }
        if let Some(columns) = self.plan_unfolded_columns(&important) {
            return columns;
        }
        self.plan_folded_columns(&important)
    }

    /// Returns how many columns are worth trying, at three characters per column.
    const fn max_column_count(&self) -> u16 {
        self.available_width / 3
    }

    /// Shows as many consecutive entries as fit, starting at the index that the user scrolled to.
    fn plan_scrolled_columns(&self, important: &ImportantIndices, first_index: u64) -> Vec<LogColumn> {
        let detail = LogCellDetailLevel::Value(8);
        let first_index = first_index
            .max(important.last_compacted)
            .clamp(1, important.last_index.max(1));

        let mut spans: Vec<IndexSpan> = (first_index..=important.last_index)
            .take(usize::from(self.max_column_count()))
            .map(IndexSpan::from_index)
            .collect();
        while spans.len() > 1 && !self.has_room_for(&spans, detail) {
            spans.pop();
        }
        self.build_columns(&spans, detail)
    }

    /// Gives a column to each entry that a scenario's author has typed, and folds only later
    /// entries. Returns `None` if no entry is typed, or if even the narrowest cells don't fit.
    fn plan_columns_for_typed_logs(&self, important: &ImportantIndices) -> Option<Vec<LogColumn>> {
        use LogCellDetailLevel::{Minimal, TermOnly, Value};
        if !self.input.is_about_logs() {
            return None;
        }

        // The narrowest column takes two characters with its gap.
        let last_typed_index = self.input.last_typed_log_index();
        let important = important.with_typed_entries_required(last_typed_index, self.available_width / 2)?;

        // Deleted entries keep their room, so that the cells don't grow during a repair.
        let deleted_count = last_typed_index.saturating_sub(important.last_index);
        let fits = |spans: &[IndexSpan], detail| {
            let last_cell = self.measure_cell(IndexSpan::from_index(important.last_index), detail);
            let reserved_width = deleted_count * u64::from(last_cell.width_with_gap());
            u64::from(self.total_width(spans, detail)) + reserved_width <= u64::from(self.available_width)
        };

        let required_spans = important.required_spans();
        let detail = [Value(16), Value(8), Value(5), Value(3), TermOnly, Minimal]
            .into_iter()
            .find(|detail| fits(&required_spans, *detail))?;
        let spans = important.fold_to_fit(|spans| fits(spans, detail));
        Some(self.build_columns(&spans, detail))
    }

    /// Gives each entry a column. Returns `None` if the cells would be too narrow to be useful.
    fn plan_unfolded_columns(&self, important: &ImportantIndices) -> Option<Vec<LogColumn>> {
        use LogCellDetailLevel::{TermOnly, Value, ValueOnly};
        let input = self.input;
        let spans = important.unfolded_spans(self.max_column_count())?;

        let acceptable_details: &[LogCellDetailLevel] =
            if input.view.shown().notation == EntryNotation::Simple {
                &[Value(16), ValueOnly]
            } else if input.story.machine_vtable().is_custom_machine() {
                // A user's commands often start with the same letters, so folding beats truncating.
                &[Value(16), Value(12)]
            } else if has_membership_changes_or_sessions(input) {
                &[Value(16), Value(10)]
            } else if input.view.presents {
                // An audience can't unfold anything, and a fold can hide a whole term.
                &[Value(16), Value(8), Value(5), Value(3), TermOnly]
            } else if spans.len() <= 6 {
                &[Value(16), Value(8), Value(5), Value(3)]
            } else {
                &[Value(16), Value(8), Value(5)]
            };

        let detail = acceptable_details
            .iter()
            .find(|detail| self.has_room_for(&spans, **detail))?;
        Some(self.build_columns(&spans, *detail))
    }

    /// Folds the less important entries. Makes the cells narrower before it hides an important one.
    fn plan_folded_columns(&self, important: &ImportantIndices) -> Vec<LogColumn> {
        use LogCellDetailLevel::{Minimal, TermOnly, Value, ValueOnly};
        let narrowest_with_value = if self.input.view.shown().notation == EntryNotation::Simple {
            ValueOnly
        } else if has_membership_changes_or_sessions(self.input) {
            Value(7)
        } else {
            Value(5)
        };

        let required_spans = important.required_spans();
        let detail = [Value(12), Value(8), narrowest_with_value, TermOnly]
            .into_iter()
            .find(|detail| self.has_room_for(&required_spans, *detail))
            .unwrap_or(Minimal);

        let spans = important.fold_to_fit(|spans| self.has_room_for(spans, detail));
        self.build_columns(&spans, detail)
    }

    /// Returns a column's title, e.g. `7`. For a folded column, returns e.g. `3…6`, or just `…`.
    fn format_column_label(span: IndexSpan, detail: LogCellDetailLevel) -> String {
        if !span.is_folded() {
            return span.first.to_string();
        }

        match detail {
            LogCellDetailLevel::Value(_) | LogCellDetailLevel::ValueOnly => {
                format!("{}…{}", span.first, span.last)
            }
            LogCellDetailLevel::TermOnly | LogCellDetailLevel::Minimal => "…".to_owned(),
        }
    }

    /// Returns the widest term and value that any server has in `span`. The result is cached.
    fn measure_widest_cell_content(&self, span: IndexSpan) -> MaxLogCellWidths {
        let mut cache = self.content_cache.borrow_mut();
        *cache.entry((span.first, span.last)).or_insert_with(|| {
            let mut widest = MaxLogCellWidths::default();
            for node in &self.input.cluster.nodes {
                if let Some(cell) = LogCell::new(self.input, node, span) {
                    widest.term = widest.term.max(width(&cell.term_text));
                    widest.value = widest.value.max(width(&cell.value));
                    widest.has_conflict |= cell.marker == Some(glyph::CONFLICT);
                }
            }
            widest
        })
    }

    /// Returns the widths that the cells of a column need at this level of detail, without padding.
    fn measure_cell(&self, span: IndexSpan, detail: LogCellDetailLevel) -> LogCellWidths {
        use LogCellDetailLevel::{Minimal, TermOnly, Value, ValueOnly};
        if detail == Minimal && span.is_folded() {
            return LogCellWidths {
                margin: 0,
                term: 0,
                value: 1,
                total: 1,
            };
        }

        let content = self.measure_widest_cell_content(span);
        let term = if detail == ValueOnly { 0 } else { content.term };
        let value = match detail {
            ValueOnly => content.value,
            Value(max_width) => content.value.min(max_width),
            // Without a term, a bit of the value is all that a cell can show.
            TermOnly | Minimal if term == 0 => content.value.min(if span.is_folded() { 1 } else { 3 }),
            TermOnly | Minimal => 0,
        };
        let margin = match detail {
            Value(_) | TermOnly => 1,
            ValueOnly | Minimal => 0,
        };

        // Directly after a command, `≠` would seem to be a part of it, so it gets a space.
        let marker_width = if content.has_conflict && value > 0 { 2 } else { 1 };
        let label_width = width(&Self::format_column_label(span, detail));

        let mut widths = LogCellWidths {
            margin,
            term,
            value,
            total: 0,
        };
        widths.total = (margin + widths.content_width() + marker_width).max(label_width);
        widths
    }

    /// Returns the width of the columns for `spans`, with their gaps.
    fn total_width(&self, spans: &[IndexSpan], detail: LogCellDetailLevel) -> u32 {
        spans
            .iter()
            .map(|span| u32::from(self.measure_cell(*span, detail).total) + u32::from(COLUMN_GAP))
            .sum()
    }

    fn has_room_for(&self, spans: &[IndexSpan], detail: LogCellDetailLevel) -> bool {
        self.total_width(spans, detail) <= u32::from(self.available_width)
    }

    /// Gives the spare room to the columns whose values are truncated, newest first.
    fn widen_truncated_values(
        &self,
        spans: &[IndexSpan],
        detail: LogCellDetailLevel,
        all_widths: &mut [LogCellWidths],
    ) {
        let should_widen = match detail {
            LogCellDetailLevel::Value(max_width) => max_width < WIDENED_VALUE_WIDTH,
            LogCellDetailLevel::TermOnly => {
                self.input.view.presents || has_membership_changes_or_sessions(self.input)
            }
            LogCellDetailLevel::ValueOnly | LogCellDetailLevel::Minimal => false,
        };
        if !should_widen {
            return;
        }

        let mut spare_width = u32::from(self.available_width).saturating_sub(self.total_width(spans, detail));
        for (span, widths) in spans.iter().zip(all_widths).rev() {
            let widened = self.measure_cell(*span, LogCellDetailLevel::Value(WIDENED_VALUE_WIDTH));
            let extra_width = u32::from(widened.total - widths.total);
            if extra_width <= spare_width {
                *widths = widened;
                spare_width -= extra_width;
            }
        }
    }

    /// Shares the remaining room among the margins of all cells. The right margin grows first,
    /// because it sets the marker apart. `last_index` is the log index of the last column.
    fn pad_cells(&self, all_widths: &mut [LogCellWidths], last_index: u64) {
        if self.input.view.shown().notation == EntryNotation::Simple {
            return;
        }

        // Typed logs reserve room for their initial length and one more entry, so that no cell
        // moves while a new leader repairs them.
        let mut planned_last_index = self.input.last_typed_log_index();
        if self.input.is_about_logs() {
            planned_last_index += 1;
        }
        let reserved_count = u16::try_from(planned_last_index.saturating_sub(last_index)).unwrap_or(u16::MAX);

        // Assume that each reserved column is as wide as the narrowest existing one.
        let column_widths = || all_widths.iter().map(|widths| widths.width_with_gap());
        let reserved_width = reserved_count.saturating_mul(column_widths().min().unwrap_or(0));
        let used_width = column_widths().sum::<u16>().saturating_add(reserved_width);
        let spare_width = self.available_width.saturating_sub(used_width);

        let existing_count = u16::try_from(all_widths.len()).unwrap_or(u16::MAX);
        let column_count = existing_count.saturating_add(reserved_count);
        let max_padding = (2 * self.pitch - 1).min(MAX_PADDING);
        let padding = (spare_width / column_count.max(1)).min(max_padding);

        for widths in all_widths {
            // A cell with only a term gets an even padding, so that the term stays centred.
            let cell_padding = if widths.value == 0 {
                padding - padding % 2
            } else {
                padding
            };
            widths.margin += cell_padding / 2;
            widths.total += cell_padding;
        }
    }

    /// Widens the first column for the text of a snapshot, if all servers have compacted that
    /// column.
    fn widen_snapshot_column(&self, spans: &[IndexSpan], all_widths: &mut [LogCellWidths]) {
        let Some(first_span) = spans.first() else { return };
        let mut nodes = self.input.cluster.nodes.iter();
        let is_compacted_everywhere =
            nodes.all(|node| node.snapshot.is_some() && node.log.base().index.number() >= first_span.last);
        if !is_compacted_everywhere || !self.input.view.shown().snapshot_blocks {
            return;
        }

        let used_width = all_widths.iter().map(|widths| widths.width_with_gap()).sum();
        let spare_width = self.available_width.saturating_sub(used_width);
        let missing_width = SNAPSHOT_TEXT_WIDTH.saturating_sub(all_widths[0].total);
        all_widths[0].total += spare_width.min(missing_width);
    }

    /// Measures a column for each span, distributes the spare room, and positions the columns.
    fn build_columns(&self, spans: &[IndexSpan], detail: LogCellDetailLevel) -> Vec<LogColumn> {
        let mut all_widths: Vec<LogCellWidths> = spans
            .iter()
            .map(|span| self.measure_cell(*span, detail))
            .collect();
        self.widen_truncated_values(spans, detail, &mut all_widths);
        self.widen_snapshot_column(spans, &mut all_widths);
        self.pad_cells(&mut all_widths, spans.last().map_or(0, |span| span.last));

        let mut columns = Vec::with_capacity(spans.len());
        let mut offset = self.heading.width();
        for (&span, widths) in spans.iter().zip(all_widths) {
            columns.push(LogColumn {
                span,
                label: Self::format_column_label(span, detail),
                offset,
                widths,
            });
            offset += widths.width_with_gap();
        }
        columns
    }
}
