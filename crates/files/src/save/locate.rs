//! Finds the position of a part of a save in its text. Needed for errors that are found only after
//! the whole text was read.
//!
//! The text is valid RON. It is scanned again for brackets and commas, skipping texts and comments.
//! If the part is not found, the error contains no position.

use std::ops::Range;

use raft_consensus::types::NodeId;
use raft_play_syntax::{past, position, skip_blank};

/// A part of a save.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SaveProblemLocation {
    /// A top-level field.
    Field(&'static str),
    /// A node.
    Node(NodeId),
    /// An element of a top-level list, by its position from 0.
    Element(&'static str, usize),
}

/// Returns the line and column where a part begins, from 1.
pub(crate) fn locate(text: &str, location: SaveProblemLocation) -> Option<(usize, usize)> {
    let whole = inside(text, 0..text.len())?;
    let field = |name: &str| match field_of(text, whole.clone(), name) {
        None if name == "nodes" => field_of(text, whole.clone(), "servers"),
        found => found,
    };
    let part = match location {
        SaveProblemLocation::Field(name) => field(name)?,
        SaveProblemLocation::Element(list, place) => elements(text, field(list)?)?.into_iter().nth(place)?,
        SaveProblemLocation::Node(id) => node(text, field("nodes")?, id)?,
    };
    Some(position(text, part.start))
}

/// Returns the node with this ID, or at this position if nodes have no IDs.
fn node(text: &str, nodes: Range<usize>, id: NodeId) -> Option<Range<usize>> {
    let nodes = elements(text, nodes)?;
    let is_it = |(place, node): &(u64, Range<usize>)| {
        let named = inside(text, node.clone()).and_then(|fields| field_of(text, fields, "id"));
        let named = named.and_then(|named| text.get(named)?.trim().parse().ok());
        named.unwrap_or(*place) == id.number()
    };
    (1..).zip(nodes).find(is_it).map(|(_, node)| node)
}

/// Returns the value of a field in a struct.
fn field_of(text: &str, fields: Range<usize>, name: &str) -> Option<Range<usize>> {
    parts(text, fields).into_iter().find_map(|field| {
        let rest = text
            .get(field.clone())?
            .strip_prefix(name)?
            .trim_start()
            .strip_prefix(':')?;
        let skipped = rest.len() - skip_blank(rest).len();
        Some(field.end - rest.len() + skipped..field.end)
    })
}

/// Returns the elements of a list.
fn elements(text: &str, list: Range<usize>) -> Option<Vec<Range<usize>>> {
    Some(parts(text, inside(text, list)?))
}

/// Returns the text between the first and the last bracket.
fn inside(text: &str, range: Range<usize>) -> Option<Range<usize>> {
    let part = skip_blank(text.get(range.clone())?);
    let range = range.end - part.len()..range.end;
    let open = part.find(['(', '['])?;
    let close = part.rfind([')', ']'])?;
    (open < close).then(|| range.start + open + 1..range.start + close)
}

/// Splits at commas, and removes the blanks before each part.
pub(super) fn parts(text: &str, range: Range<usize>) -> Vec<Range<usize>> {
    let Some(whole) = text.get(range.clone()) else {
        return Vec::new();
    };
    let (mut parts, mut depth, mut start, mut rest) = (Vec::new(), 0_usize, 0, whole);
    let mut end = |start: usize, end: usize| {
        let begin = whole.len() - skip_blank(&whole[start..]).len();
        if begin < end {
            parts.push(range.start + begin..range.start + end);
        }
    };
    while let Some(letter) = rest.chars().next() {
        let here = whole.len() - rest.len();
        match letter {
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth = depth.saturating_sub(1),
            ',' if depth == 0 => {
                end(start, here);
                start = here + 1;
            }
            _ => {}
        }
        rest = past(rest, letter);
    }
    end(start, whole.len());
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r##"// (nodes: [], messages: [])
Save(
    title: "a, (b] \" // no comment", /* nodes: */ notes: [r#"x" , ("#],
    partition: [[1, 2], [3]],
    messages: [(from: 1), (from: 2, says: "(((")],
    nodes: [
        (log: [1, (1, "x=1, id: 9")]), // the first
        (id: 3, term: 2),
        /* the last */ (
            id: 2,
        ),
    ],
)"##;

    #[test]
    fn parts_are_located() {
        let expected = [
            (SaveProblemLocation::Field("title"), Some((3, 12))),
            (SaveProblemLocation::Field("notes"), Some((3, 59))),
            (SaveProblemLocation::Field("partition"), Some((4, 16))),
            (SaveProblemLocation::Field("seed"), None),
            (SaveProblemLocation::Element("messages", 0), Some((5, 16))),
            (SaveProblemLocation::Element("messages", 1), Some((5, 27))),
            (SaveProblemLocation::Element("messages", 2), None),
            (SaveProblemLocation::Node(NodeId::new(1)), Some((7, 9))),
            (SaveProblemLocation::Node(NodeId::new(3)), Some((8, 9))),
            (SaveProblemLocation::Node(NodeId::new(2)), Some((9, 24))),
            (SaveProblemLocation::Node(NodeId::new(4)), None),
        ];
        for (location, at) in expected {
            assert_eq!(locate(TEXT, location), at, "{location:?}");
        }
        assert_eq!(
            locate("(nodes: 3)", SaveProblemLocation::Node(NodeId::new(2))),
            None
        );
    }

    #[test]
    fn invalid_texts_cause_no_panic() {
        let mut text = TEXT.to_owned();
        while text.pop().is_some() {
            for location in [
                SaveProblemLocation::Field("nodes"),
                SaveProblemLocation::Element("notes", 0),
                SaveProblemLocation::Node(NodeId::new(2)),
            ] {
                locate(&text, location);
            }
        }
        for odd in [
            "",
            "(",
            ")(",
            "(nodes: [\"\\",
            "(nodes: [r#\"",
            "(nodes: ['",
            "(nodes: [/*",
            "(ü: [é], nodes: [ß])",
        ] {
            locate(odd, SaveProblemLocation::Node(NodeId::new(1)));
        }
    }
}
