//! Finds the position of a part of a save in its text. Needed for errors that are found only after
//! the whole text was read.
//!
//! The text is valid RON. It is rescanned for brackets and commas, skipping strings and comments.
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

/// Returns the line and column where a part of a save begins, both counted from 1.
pub(crate) fn find_line_and_column(text: &str, location: SaveProblemLocation) -> Option<(usize, usize)> {
    let save_body = range_inside_brackets(text, 0..text.len())?;
    let find_top_level_field = |name: &str| match find_field_value_range(text, save_body.clone(), name) {
        // `servers` is an alias of `nodes`.
        None if name == "nodes" => find_field_value_range(text, save_body.clone(), "servers"),
        value => value,
    };

    let range = match location {
        SaveProblemLocation::Field(name) => find_top_level_field(name)?,
        SaveProblemLocation::Element(list_name, index) => {
            let list = find_top_level_field(list_name)?;
            split_list(text, list)?.into_iter().nth(index)?
        }
        SaveProblemLocation::Node(id) => find_node_byte_range(text, find_top_level_field("nodes")?, id)?,
    };
    Some(position(text, range.start))
}

/// Returns the byte range of a node within the list `nodes`.
fn find_node_byte_range(text: &str, nodes: Range<usize>, id: NodeId) -> Option<Range<usize>> {
    // A node without an `id` field is numbered by its position in the list.
    for (default_id, node) in (1..).zip(split_list(text, nodes)?) {
        let node_id = parse_id_field(text, node.clone()).unwrap_or(default_id);
        if node_id == id.number() {
            return Some(node);
        }
    }
    None
}

/// Returns the `id` field of a node, e.g. 3 for `(id: 3, term: 2)`.
fn parse_id_field(text: &str, node: Range<usize>) -> Option<u64> {
    let node_body = range_inside_brackets(text, node)?;
    let value = find_field_value_range(text, node_body, "id")?;
    text.get(value)?.trim().parse().ok()
}

/// Returns the byte range of a field's value within a struct body such as `id: 3, term: 2`.
fn find_field_value_range(text: &str, struct_body: Range<usize>, name: &str) -> Option<Range<usize>> {
    split_at_top_level_commas(text, struct_body)
        .into_iter()
        .find_map(|field| {
            let after_name = text.get(field.clone())?.strip_prefix(name)?;
            let after_colon = after_name.trim_start().strip_prefix(':')?;
            let value = skip_blank(after_colon);
            Some(field.end - value.len()..field.end)
        })
}

/// Returns the byte range of each element of a list such as `[1, 2]`.
fn split_list(text: &str, list: Range<usize>) -> Option<Vec<Range<usize>>> {
    Some(split_at_top_level_commas(
        text,
        range_inside_brackets(text, list)?,
    ))
}

/// Narrows `range` to the text between its first opening and its last closing bracket.
fn range_inside_brackets(text: &str, range: Range<usize>) -> Option<Range<usize>> {
    // Skip leading comments, which may contain brackets.
    let value = skip_blank(text.get(range.clone())?);
    let value_start = range.end - value.len();

    let open = value.find(['(', '['])?;
    let close = value.rfind([')', ']'])?;
    if close <= open {
        return None;
    }
    Some(value_start + open + 1..value_start + close)
}

/// Splits `text[range]` at the commas outside of brackets, strings and comments. For example,
/// `1, (2, 3)` has two parts.
///
/// Returns byte ranges in `text`, without leading white space and comments. Omits empty parts.
pub(super) fn split_at_top_level_commas(text: &str, range: Range<usize>) -> Vec<Range<usize>> {
    let Some(source) = text.get(range.clone()) else {
        return Vec::new();
    };

    let mut parts = Vec::new();
    let mut push_part = |start: usize, end: usize| {
        let content_start = source.len() - skip_blank(&source[start..]).len();
        if content_start < end {
            parts.push(range.start + content_start..range.start + end);
        }
    };

    let mut bracket_depth = 0_usize;
    let mut part_start = 0;
    let mut rest = source;
    while let Some(character) = rest.chars().next() {
        let offset = source.len() - rest.len();
        match character {
            '(' | '[' | '{' => bracket_depth += 1,
            ')' | ']' | '}' => bracket_depth = bracket_depth.saturating_sub(1),
            ',' if bracket_depth == 0 => {
                push_part(part_start, offset);
                part_start = offset + 1;
            }
            _ => {}
        }
        // This skips a whole string or comment at once.
        rest = past(rest, character);
    }
    push_part(part_start, source.len());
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
    fn locates_fields_list_elements_and_nodes() {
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
        for (location, line_and_column) in expected {
            assert_eq!(
                find_line_and_column(TEXT, location),
                line_and_column,
                "{location:?}"
            );
        }
        assert_eq!(
            find_line_and_column("(nodes: 3)", SaveProblemLocation::Node(NodeId::new(2))),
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
                find_line_and_column(&text, location);
            }
        }
        for malformed in [
            "",
            "(",
            ")(",
            "(nodes: [\"\\",
            "(nodes: [r#\"",
            "(nodes: ['",
            "(nodes: [/*",
            "(ü: [é], nodes: [ß])",
        ] {
            find_line_and_column(malformed, SaveProblemLocation::Node(NodeId::new(1)));
        }
    }
}
