//! Lays out the values of a state. A value stays in one row while it fits, and else opens into its parts.

use raft_server::machine::plain;

use crate::describe::values::{NestedValueDiff, ValueDiff};
use crate::draw::text::{fit, pieces_of, width};

/// The columns by which the parts of an opened value are indented.
const INDENT: u16 = 2;
/// A value is not opened into less room than this.
const ROOM_MIN: u16 = 12;

/// Which of two states the rows show.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ShownDiffSides {
    /// The new one, with what it has replaced.
    Change,
    Old,
    New,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DiffTextRole {
    Plain,
    /// A name, a bracket or a comma.
    Faint,
    Added,
    Removed,
    /// A value that is another one in the other state.
    Changed,
    /// The value that a change has replaced.
    Replaced,
}

/// The pieces of text in one row.
#[derive(Clone, Debug, Default)]
pub(super) struct StateDiffSpans(pub(super) Vec<(String, DiffTextRole)>);

impl StateDiffSpans {
    fn of(text: &str, tone: DiffTextRole) -> Self {
        Self(vec![(plain(text), tone)])
    }

    fn add(&mut self, text: &str, tone: DiffTextRole) {
        self.0.push((plain(text), tone));
    }

    pub(super) fn width(&self) -> u16 {
        self.0
            .iter()
            .map(|(text, _)| width(text))
            .fold(0, u16::saturating_add)
    }

    /// Shortens the row to this width. It ends with `…` if something is missing.
    fn cut(self, room: u16) -> Self {
        if self.width() <= room {
            return self;
        }

        let mut kept = Self::default();
        for (text, tone) in self.0 {
            let left = room - kept.width();
            if width(&text) >= left {
                kept.0.push((fit(&format!("{text}……"), left).into_owned(), tone));
                break;
            }
            kept.0.push((text, tone));
        }
        kept
    }

    fn indented(mut self) -> Self {
        self.0.insert(0, (" ".repeat(INDENT.into()), DiffTextRole::Plain));
        self
    }

    /// Breaks a row that has no parts, between words if possible.
    fn wrapped(self, room: u16) -> Vec<Self> {
        let mut rows = vec![Self::default()];
        for (text, tone) in &self.0 {
            for piece in text.split_inclusive(' ').flat_map(|word| pieces_of(word, room)) {
                if rows.last().is_some_and(|row| row.width() + width(piece) > room) {
                    rows.push(Self::default());
                }
                let last = rows.len() - 1;
                rows[last].0.push((piece.to_owned(), *tone));
            }
        }
        rows
    }
}

impl ShownDiffSides {
    /// Returns the rows of a value, without its name.
    pub(super) fn rows(self, pair: &ValueDiff<'_>, room: u16) -> Vec<StateDiffSpans> {
        self.opened(StateDiffSpans::default(), pair, room.max(1))
    }

    /// Returns as much of a value as fits into one row.
    pub(super) fn one_row(self, pair: &ValueDiff<'_>, room: u16) -> StateDiffSpans {
        self.after(StateDiffSpans::default(), pair).cut(room)
    }

    /// Returns one row for a part that differs, with the path to it.
    pub(super) fn difference(self, path: &str, part: &ValueDiff<'_>, room: u16) -> StateDiffSpans {
        let mut start = self.sign(part);
        start.add(&format!("{path}: "), DiffTextRole::Faint);
        let whole = self.after(start.clone(), part);
        if self != Self::Change || part.old.is_none() || part.new.is_none() || whole.width() <= room {
            return whole.cut(room);
        }

        // The old value must not hide the new one.
        start.add("→ ", DiffTextRole::Changed);
        Self::New.after(start, part).cut(room)
    }

    fn after(self, mut start: StateDiffSpans, pair: &ValueDiff<'_>) -> StateDiffSpans {
        if self.has(pair) {
            self.write_value(pair, &mut start);
        } else {
            start.add("not there", DiffTextRole::Replaced);
        }
        start
    }

    fn has(self, pair: &ValueDiff<'_>) -> bool {
        match self {
            Self::Change => true,
            Self::Old => pair.old.is_some(),
            Self::New => pair.new.is_some(),
        }
    }

    /// Lays out a value after `start`.
    fn opened(self, start: StateDiffSpans, pair: &ValueDiff<'_>, room: u16) -> Vec<StateDiffSpans> {
        let whole = self.after(start.clone(), pair);
        if whole.width() <= room {
            return vec![whole];
        }
        let has_parts = |nested: &NestedValueDiff<'_>| nested.pairs.iter().any(|part| self.has(part));
        let Some(nested) = pair
            .nested()
            .filter(|nested| room >= ROOM_MIN + INDENT && has_parts(nested))
        else {
            return whole.wrapped(room);
        };

        // One column stays free for a comma.
        let mut parts = self.packed(pair, &nested, room - INDENT - 1);
        let mut first = start;
        // The items of a list begin below each other. A struct needs no row for its name alone.
        let is_list = nested.opening.ends_with('[');
        if !is_list && first.width() + width(nested.opening) + parts[0].width() < room {
            first.add(nested.opening, DiffTextRole::Faint);
            first.0.append(&mut parts.remove(0).0);
        } else {
            first.add(nested.opening.trim_end(), DiffTextRole::Faint);
        }
        let mut rows = first.wrapped(room);
        rows.extend(parts.into_iter().map(StateDiffSpans::indented));

        let last = rows.len() - 1;
        if rows[last].width() + width(nested.closing) <= room {
            rows[last].add(nested.closing, DiffTextRole::Faint);
        } else {
            rows.push(StateDiffSpans::of(
                nested.closing.trim_start(),
                DiffTextRole::Faint,
            ));
        }
        rows
    }

    /// Puts as many parts into each row as fit.
    fn packed(self, whole: &ValueDiff<'_>, nested: &NestedValueDiff<'_>, room: u16) -> Vec<StateDiffSpans> {
        let mut rows: Vec<StateDiffSpans> = Vec::new();
        let mut can_join = false;
        for part in nested.pairs.iter().filter(|part| self.has(part)) {
            let mut own = self.opened(self.label(whole, part), part, room);
            let is_short = own.len() == 1;
            if let Some(last) = rows.last_mut() {
                last.add(",", DiffTextRole::Faint);
                if can_join && is_short && last.width() + 1 + own[0].width() <= room {
                    last.add(" ", DiffTextRole::Faint);
                    last.0.append(&mut own.remove(0).0);
                }
            }
            rows.append(&mut own);
            // A sign must not seem to apply to the next part.
            can_join = is_short && !self.is_signed(whole, part);
        }
        rows
    }

    /// True if a part is new or gone, although the whole value is not.
    fn is_signed(self, whole: &ValueDiff<'_>, part: &ValueDiff<'_>) -> bool {
        let is_in_both = |pair: &ValueDiff<'_>| pair.old.is_some() && pair.new.is_some();
        self == Self::Change && is_in_both(whole) && !is_in_both(part)
    }

    fn sign(self, part: &ValueDiff<'_>) -> StateDiffSpans {
        match (self, part.old, part.new) {
            (Self::Change, None, _) => StateDiffSpans::of("+ ", DiffTextRole::Added),
            (Self::Change, _, None) => StateDiffSpans::of("− ", DiffTextRole::Removed),
            _ => StateDiffSpans::default(),
        }
    }

    fn label(self, whole: &ValueDiff<'_>, part: &ValueDiff<'_>) -> StateDiffSpans {
        let mut row = if self.is_signed(whole, part) {
            self.sign(part)
        } else {
            StateDiffSpans::default()
        };
        row.add(part.label, DiffTextRole::Faint);
        row
    }

    /// Writes a value into one row, however wide that gets.
    fn write_value(self, pair: &ValueDiff<'_>, row: &mut StateDiffSpans) {
        if let Some(nested) = pair.nested() {
            row.add(nested.opening, DiffTextRole::Faint);
            for (place, part) in nested.pairs.iter().filter(|part| self.has(part)).enumerate() {
                if place > 0 {
                    row.add(", ", DiffTextRole::Faint);
                }
                row.0.append(&mut self.label(pair, part).0);
                self.write_value(part, row);
            }
            return row.add(nested.closing, DiffTextRole::Faint);
        }

        match (self, pair.old, pair.new) {
            (_, Some(old), Some(new)) if old == new => row.add(new, DiffTextRole::Plain),
            (Self::Change, Some(old), Some(new)) => {
                row.add(old, DiffTextRole::Replaced);
                row.add(" → ", DiffTextRole::Changed);
                row.add(new, DiffTextRole::Changed);
            }
            (Self::Change, None, Some(new)) => row.add(new, DiffTextRole::Added),
            (Self::Change, Some(old), None) => row.add(old, DiffTextRole::Removed),
            (Self::Old, Some(own), _) | (Self::New, _, Some(own)) => row.add(own, DiffTextRole::Changed),
            (Self::Change, None, None) | (Self::Old, None, _) | (Self::New, _, None) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::describe::values::pairs_of;

    fn state(value: &str) -> [(String, String); 1] {
        [("v".to_owned(), value.to_owned())]
    }

    fn rows(shown: ShownDiffSides, old: &str, new: &str, room: u16) -> Vec<StateDiffSpans> {
        shown.rows(&pairs_of(&state(old), &state(new))[0], room)
    }

    fn text(rows: &[StateDiffSpans]) -> String {
        let line = |row: &StateDiffSpans| row.0.iter().map(|(text, _)| &text[..]).collect::<String>();
        rows.iter().map(line).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn only_the_part_that_has_changed_is_marked() {
        for (old, new, shown) in [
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
            assert_eq!(text(&rows(ShownDiffSides::Change, old, new, 80)), shown);
        }
    }

    #[test]
    fn a_wide_value_opens_into_its_parts() {
        let value = "Queue { ready: [Job { id: 1, tries: 0 }, Job { id: 2, tries: 3 }], done: 7, lost: 0 }";
        let expected = [
            "Queue { ready: [",
            "    Job { id: 1, tries: 0 },",
            "    Job { id: 2, tries: 3 }],",
            "  done: 7, lost: 0 }",
        ];
        assert_eq!(
            text(&rows(ShownDiffSides::New, value, value, 40)),
            expected.join("\n")
        );
    }

    fn value() -> impl Strategy<Value = String> {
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
        fn each_side_is_whole_and_fits_its_room(old in value(), new in value(), room in 5_u16..60) {
            let short = ShownDiffSides::Change.one_row(&pairs_of(&state(&old), &state(&new))[0], room);
            prop_assert!(short.width() <= room);
            for (shows, own) in [(ShownDiffSides::Old, &old), (ShownDiffSides::New, &new)] {
                let rows = rows(shows, &old, &new, room);
                prop_assert_eq!(text(&rows).replace([' ', '\n'], ""), own.replace(' ', ""));
                prop_assert!(rows.iter().all(|row| row.width() <= room), "{}", text(&rows));
            }
            let mut pieces = rows(ShownDiffSides::Change, &old, &new, room).into_iter().flat_map(|row| row.0);
            prop_assert_eq!(pieces.any(|(_, tone)| !matches!(tone, DiffTextRole::Plain | DiffTextRole::Faint)), old != new);
        }
    }
}
