//! Renders the values of a state as rows of styled text. A value stays in one row if it fits.
//! Otherwise it is *expanded*: its parts are spread over several indented rows.

use raft_server::machine::plain;

use crate::describe::values::{NestedValueDiff, ValueDiff};
use crate::draw::text::{fit, split_at_width, width};

/// Indentation of the parts of an expanded value.
const INDENT: u16 = 2;
/// A value is only expanded if its parts get at least this width.
const MIN_EXPANDED_WIDTH: u16 = 12;

/// Which of two states the rows show.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ShownDiffSides {
    /// The new state, together with the old values that it has replaced, e.g. `2 → 3`.
    Change,
    Old,
    New,
}

/// What a piece of text means in a diff. This determines its style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DiffTextRole {
    Plain,
    /// A name, a bracket or a comma.
    Faint,
    Added,
    Removed,
    /// A value that is different in the other state.
    Changed,
    /// The old value that a change has replaced.
    Replaced,
}

/// One row of styled text.
#[derive(Clone, Debug, Default)]
pub(super) struct StateDiffSpans {
    pub(super) spans: Vec<(String, DiffTextRole)>,
}

impl StateDiffSpans {
    fn from_text(text: &str, role: DiffTextRole) -> Self {
        Self {
            spans: vec![(plain(text), role)],
        }
    }

    /// Appends a text, with its control characters escaped.
    fn push_text(&mut self, text: &str, role: DiffTextRole) {
        self.spans.push((plain(text), role));
    }

    fn append_row(&mut self, row: Self) {
        self.spans.extend(row.spans);
    }

    pub(super) fn width(&self) -> u16 {
        self.spans
            .iter()
            .map(|(text, _)| width(text))
            .fold(0, u16::saturating_add)
    }

    /// Truncates the row to `max_width`. It ends with `…` if something is missing.
    fn truncate(self, max_width: u16) -> Self {
        if self.width() <= max_width {
            return self;
        }

        let mut truncated = Self::default();
        for (text, role) in self.spans {
            let remaining_width = max_width - truncated.width();
            if width(&text) >= remaining_width {
                // The suffix makes `fit` end with `…` even if this span would fit exactly.
                let last_text = fit(&format!("{text}……"), remaining_width).into_owned();
                truncated.spans.push((last_text, role));
                break;
            }
            truncated.spans.push((text, role));
        }
        truncated
    }

    fn with_indent(mut self) -> Self {
        self.spans
            .insert(0, (" ".repeat(INDENT.into()), DiffTextRole::Plain));
        self
    }

    /// Wraps the row to `max_width`, between words if possible. Returns at least one row.
    fn wrap(self, max_width: u16) -> Vec<Self> {
        let mut rows = Vec::new();
        let mut current_row = Self::default();
        for (text, role) in &self.spans {
            // A word that is wider than a row is broken into several pieces.
            for piece in text
                .split_inclusive(' ')
                .flat_map(|word| split_at_width(word, max_width))
            {
                if current_row.width() + width(piece) > max_width {
                    rows.push(current_row);
                    current_row = Self::default();
                }
                current_row.spans.push((piece.to_owned(), *role));
            }
        }

        rows.push(current_row);
        rows
    }
}

impl ShownDiffSides {
    /// Renders a whole value, without its name, in as many rows as it needs.
    pub(super) fn render_all_rows(self, diff: &ValueDiff<'_>, max_width: u16) -> Vec<StateDiffSpans> {
        self.render_value_expanding_to_fit(StateDiffSpans::default(), diff, max_width.max(1))
    }

    /// Renders as much of a value as fits into one row.
    pub(super) fn render_truncated_row(self, diff: &ValueDiff<'_>, max_width: u16) -> StateDiffSpans {
        self.render_inline(StateDiffSpans::default(), diff)
            .truncate(max_width)
    }

    /// Renders one row for a part that differs, with the path to it, e.g. `.last.1: 2 → 3`.
    pub(super) fn render_difference_row(
        self,
        path: &str,
        part: &ValueDiff<'_>,
        max_width: u16,
    ) -> StateDiffSpans {
        let mut prefix = self.render_sign(part);
        prefix.push_text(&format!("{path}: "), DiffTextRole::Faint);
        let full_row = self.render_inline(prefix.clone(), part);

        let shows_old_and_new = self == Self::Change && is_in_both_states(part);
        if !shows_old_and_new || full_row.width() <= max_width {
            return full_row.truncate(max_width);
        }

        // Truncating `old → new` would hide the new value, so leave out the old one.
        prefix.push_text("→ ", DiffTextRole::Changed);
        Self::New.render_inline(prefix, part).truncate(max_width)
    }

    /// Renders `prefix` and a value in one row of any width. A value that the shown state lacks is
    /// rendered as `not there`.
    fn render_inline(self, prefix: StateDiffSpans, diff: &ValueDiff<'_>) -> StateDiffSpans {
        let mut row = prefix;
        if self.has_value(diff) {
            self.write_value(diff, &mut row);
        } else {
            row.push_text("not there", DiffTextRole::Replaced);
        }
        row
    }

    /// True if the value exists in the state that is shown.
    fn has_value(self, diff: &ValueDiff<'_>) -> bool {
        match self {
            Self::Change => true,
            Self::Old => diff.old.is_some(),
            Self::New => diff.new.is_some(),
        }
    }

    /// Renders `prefix` and a value. If they don't fit into one row, expands the value into its
    /// parts, or wraps it if that isn't possible.
    fn render_value_expanding_to_fit(
        self,
        prefix: StateDiffSpans,
        diff: &ValueDiff<'_>,
        max_width: u16,
    ) -> Vec<StateDiffSpans> {
        let single_row = self.render_inline(prefix.clone(), diff);
        if single_row.width() <= max_width {
            return vec![single_row];
        }

        let Some(nested) = diff.split_into_parts() else {
            return single_row.wrap(max_width);
        };
        let has_parts = nested.pairs.iter().any(|part| self.has_value(part));
        if !has_parts || max_width < MIN_EXPANDED_WIDTH + INDENT {
            return single_row.wrap(max_width);
        }

        // One column stays free for a comma.
        let mut part_rows = self.pack_parts_into_rows(diff, &nested, max_width - INDENT - 1);

        // A struct's first part shares the row with the opening bracket if it fits. A list's items
        // all start on later rows, so that they line up.
        let mut first_row = prefix;
        let is_list = nested.opening.ends_with('[');
        if !is_list && first_row.width() + width(nested.opening) + part_rows[0].width() < max_width {
            first_row.push_text(nested.opening, DiffTextRole::Faint);
            first_row.append_row(part_rows.remove(0));
        } else {
            first_row.push_text(nested.opening.trim_end(), DiffTextRole::Faint);
        }
        let mut rows = first_row.wrap(max_width);
        rows.extend(part_rows.into_iter().map(StateDiffSpans::with_indent));

        // The closing bracket follows the last part if it fits.
        if let Some(last_row) = rows.last_mut()
            && last_row.width() + width(nested.closing) <= max_width
        {
            last_row.push_text(nested.closing, DiffTextRole::Faint);
        } else {
            rows.push(StateDiffSpans::from_text(
                nested.closing.trim_start(),
                DiffTextRole::Faint,
            ));
        }
        rows
    }

    /// Renders the parts of `parent`, separated by commas, with as many parts in each row as fit.
    fn pack_parts_into_rows(
        self,
        parent: &ValueDiff<'_>,
        nested: &NestedValueDiff<'_>,
        max_width: u16,
    ) -> Vec<StateDiffSpans> {
        let mut rows: Vec<StateDiffSpans> = Vec::new();
        let mut can_extend_last_row = false;
        for part in nested.pairs.iter().filter(|part| self.has_value(part)) {
            let mut part_rows =
                self.render_value_expanding_to_fit(self.render_part_label(parent, part), part, max_width);
            let is_single_row = part_rows.len() == 1;

            if let Some(last_row) = rows.last_mut() {
                last_row.push_text(",", DiffTextRole::Faint);
                if can_extend_last_row
                    && is_single_row
                    && last_row.width() + 1 + part_rows[0].width() <= max_width
                {
                    last_row.push_text(" ", DiffTextRole::Faint);
                    last_row.append_row(part_rows.remove(0));
                }
            }
            rows.append(&mut part_rows);

            // A part with `+` or `−` ends its row, so that the sign doesn't seem to apply to the
            // next.
            can_extend_last_row = is_single_row && !self.needs_sign(parent, part);
        }
        rows
    }

    /// True if `part` gets a `+` or `−`, because it was added or removed while its parent was not.
    fn needs_sign(self, parent: &ValueDiff<'_>, part: &ValueDiff<'_>) -> bool {
        self == Self::Change && is_in_both_states(parent) && !is_in_both_states(part)
    }

    /// Renders `+ ` for an added part, `− ` for a removed one, and otherwise nothing.
    fn render_sign(self, part: &ValueDiff<'_>) -> StateDiffSpans {
        match (self, part.old, part.new) {
            (Self::Change, None, _) => StateDiffSpans::from_text("+ ", DiffTextRole::Added),
            (Self::Change, _, None) => StateDiffSpans::from_text("− ", DiffTextRole::Removed),
            _ => StateDiffSpans::default(),
        }
    }

    /// Renders the text before a part's value: its sign if needed, and its name, e.g. `+ 3: `.
    fn render_part_label(self, parent: &ValueDiff<'_>, part: &ValueDiff<'_>) -> StateDiffSpans {
        let mut label = if self.needs_sign(parent, part) {
            self.render_sign(part)
        } else {
            StateDiffSpans::default()
        };
        label.push_text(part.label, DiffTextRole::Faint);
        label
    }

    /// Appends a value to `row`, however wide that gets, e.g. `L { a: 1, b: Some(2 → 3) }`.
    fn write_value(self, diff: &ValueDiff<'_>, row: &mut StateDiffSpans) {
        let Some(nested) = diff.split_into_parts() else {
            self.write_leaf_value(diff, row);
            return;
        };

        row.push_text(nested.opening, DiffTextRole::Faint);
        let shown_parts = nested.pairs.iter().filter(|part| self.has_value(part));
        for (index, part) in shown_parts.enumerate() {
            if index > 0 {
                row.push_text(", ", DiffTextRole::Faint);
            }
            row.append_row(self.render_part_label(diff, part));
            self.write_value(part, row);
        }
        row.push_text(nested.closing, DiffTextRole::Faint);
    }

    /// Appends a value that isn't split into parts to `row`, e.g. `7` or `2 → 3`.
    fn write_leaf_value(self, diff: &ValueDiff<'_>, row: &mut StateDiffSpans) {
        match (self, diff.old, diff.new) {
            (_, Some(old), Some(new)) if old == new => row.push_text(new, DiffTextRole::Plain),
            (Self::Change, Some(old), Some(new)) => {
                row.push_text(old, DiffTextRole::Replaced);
                row.push_text(" → ", DiffTextRole::Changed);
                row.push_text(new, DiffTextRole::Changed);
            }
            (Self::Change, None, Some(new)) => row.push_text(new, DiffTextRole::Added),
            (Self::Change, Some(old), None) => row.push_text(old, DiffTextRole::Removed),
            (Self::Old, Some(value), _) | (Self::New, _, Some(value)) => {
                row.push_text(value, DiffTextRole::Changed);
            }
            (Self::Change, None, None) | (Self::Old, None, _) | (Self::New, _, None) => {}
        }
    }
}

const fn is_in_both_states(diff: &ValueDiff<'_>) -> bool {
    diff.old.is_some() && diff.new.is_some()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::describe::values::diff_states;

    fn state_with_value(value: &str) -> [(String, String); 1] {
        [("v".to_owned(), value.to_owned())]
    }

    fn render_diff(side: ShownDiffSides, old: &str, new: &str, max_width: u16) -> Vec<StateDiffSpans> {
        side.render_all_rows(
            &diff_states(&state_with_value(old), &state_with_value(new))[0],
            max_width,
        )
    }

    fn join_rows(rows: &[StateDiffSpans]) -> String {
        let row_text = |row: &StateDiffSpans| row.spans.iter().map(|(text, _)| &text[..]).collect::<String>();
        rows.iter().map(row_text).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn marks_only_the_changed_part() {
        for (old, new, expected) in [
            (
                "L { a: 1, b: Some(2) }",
                "L { a: 1, b: Some(3) }",
                "L { a: 1, b: Some(2 → 3) }",
            ),
            ("[1, 2, 3]", "[2, 3, 4]", "[− 1, 2, 3, + 4]"),
            ("{}", "{1: []}", "{+ 1: []}"),
            ("[0, 0, 0]", "[0, 1, 0]", "[0, 0 → 1, 0]"),
            ("[1, 2]", "[2, 1]", "[1, 2] → [2, 1]"),
            (
                "{1: 'a', 2: 'b'}",
                "{2: 'b', 3: ','}",
                "{− 1: 'a', 2: 'b', + 3: ','}",
            ),
            (
                "Held { by: 1 }",
                "Asked { by: 1 }",
                "Held { by: 1 } → Asked { by: 1 }",
            ),
            ("None", "Some(\u{1b})", "None → Some(\\u{1b})"),
        ] {
            assert_eq!(
                join_rows(&render_diff(ShownDiffSides::Change, old, new, 80)),
                expected
            );
        }
    }

    #[test]
    fn expands_wide_value_into_its_parts() {
        let value = "Queue { ready: [Job { id: 1, tries: 0 }, Job { id: 2, tries: 3 }], done: 7, lost: 0 }";
        let expected = [
            "Queue { ready: [",
            "    Job { id: 1, tries: 0 },",
            "    Job { id: 2, tries: 3 }],",
            "  done: 7, lost: 0 }",
        ];
        assert_eq!(
            join_rows(&render_diff(ShownDiffSides::New, value, value, 40)),
            expected.join("\n")
        );
    }

    fn arbitrary_value() -> impl Strategy<Value = String> {
        "[0-2]|\"ä, \\(\"".prop_recursive(4, 24, 4, |inner| {
            (0..3, prop::collection::vec(inner, 0..4)).prop_map(|(kind, parts)| {
                let fields: Vec<_> = parts
                    .iter()
                    .zip('a'..)
                    .map(|(part, name)| format!("{name}: {part}"))
                    .collect();
                match kind {
                    0 => format!("[{}]", parts.join(", ")),
                    1 => format!("T({})", parts.join(", ")),
                    _ => format!("S {{ {} }}", fields.join(", ")),
                }
            })
        })
    }

    proptest! {
        #[test]
        fn renders_each_side_completely_within_max_width(
            old in arbitrary_value(),
            new in arbitrary_value(),
            max_width in 5_u16..60,
        ) {
            let truncated_row = ShownDiffSides::Change
                .render_truncated_row(&diff_states(&state_with_value(&old), &state_with_value(&new))[0], max_width);
            prop_assert!(truncated_row.width() <= max_width);

            for (side, expected) in [(ShownDiffSides::Old, &old), (ShownDiffSides::New, &new)] {
                let rows = render_diff(side, &old, &new, max_width);
                prop_assert_eq!(join_rows(&rows).replace([' ', '\n'], ""), expected.replace(' ', ""));
                prop_assert!(rows.iter().all(|row| row.width() <= max_width), "{}", join_rows(&rows));
            }

            let mut spans = render_diff(ShownDiffSides::Change, &old, &new, max_width)
                .into_iter()
                .flat_map(|row| row.spans);
            let has_marked_text =
                spans.any(|(_, role)| !matches!(role, DiffTextRole::Plain | DiffTextRole::Faint));
            prop_assert_eq!(has_marked_text, old != new);
        }
    }
}
