//! Lists the fields of a value, from the text that `Debug` prints.
//!
//! Serde would be the usual way, but it does not distinguish a set from a list. Equal sets would then
//! differ in their order. `Debug` prints maps and sets in braces.

use super::parts::{find_top_level_colon, split_items, top_level_delimiters, unquote_word};

/// The name of the whole value.
pub(super) const WHOLE: &str = "state";

/// Returns the fields of a struct. Each entry of a map in it counts as a field, such as `taken[3]`. If the
/// map is all there is, its keys are the names, because the card of a server has little room.
pub(super) fn flatten_debug_text_to_fields(text: &str) -> Vec<(String, String)> {
    let text = sort_maps_and_sets(text);
    // Anything but a struct counts as a single field.
    let fields = parse_struct_fields(&text).unwrap_or_else(|| vec![(WHOLE, &text)]);

    let mut listed = Vec::new();
    for &(name, value) in &fields {
        let map_body = value.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
        let Some(entries) = map_body.and_then(parse_pairs) else {
            listed.push((name.to_owned(), unquote_word(value)));
            continue;
        };
        for (key, value) in entries {
            let key = unquote_word(key);
            let name = if fields.len() == 1 {
                key
            } else {
                format!("{name}[{key}]")
            };
            listed.push((name, unquote_word(value)));
        }
    }
    listed
}

/// Describes the field `name`, all entries of the map `name`, or everything for [`WHOLE`].
pub(super) fn describe_field(fields: &[(String, String)], name: &str) -> String {
    // `taken` matches `taken` and `taken[3]`, but not `taken_by`.
    let matches_name = |field: &str| {
        field
            .strip_prefix(name)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('['))
    };
    let descriptions: Vec<String> = fields
        .iter()
        .filter(|(field, _)| name == WHOLE || matches_name(field))
        .map(|(field, value)| format!("{field}={value}"))
        .collect();
    if descriptions.is_empty() {
        return "not there".to_owned();
    }
    descriptions.join(" ")
}

/// Parses `Name { a: 1, b: 2 }`. Returns `None` for any other value, such as `Some(Name { a: 1 })`.
fn parse_struct_fields(text: &str) -> Option<Vec<(&str, &str)>> {
    let (type_name, body) = text.split_once(" { ")?;
    if type_name.contains(['(', '[', '{', '"']) {
        return None;
    }
    parse_pairs(body.strip_suffix(" }")?)
}

/// Parses `a: 1, b: 2`. Returns `None` if an item has no name.
fn parse_pairs(text: &str) -> Option<Vec<(&str, &str)>> {
    let split_pair = |item| {
        let colon = find_top_level_colon(item)?;
        Some((&item[..colon], item[colon + 1..].trim_start()))
    };
    split_items(text).into_iter().map(split_pair).collect()
}

/// Returns the text with the items of each map and set in order.
pub(super) fn sort_maps_and_sets(text: &str) -> String {
    let mut result = String::new();
    let mut copied_until = 0;
    for (offset, delimiter) in top_level_delimiters(text) {
        // At a closing bracket, this is everything since the opening one.
        let part = &text[copied_until..offset];
        match delimiter {
            '(' | '[' | '{' => result.push_str(part),
            // A map or a set. A struct has braces too, but with spaces inside them.
            '}' if !part.starts_with(' ') => {
                let mut items: Vec<String> = split_items(part).into_iter().map(sort_maps_and_sets).collect();
                items.sort_by_cached_key(|item| (leading_number(item), item.clone()));
                result.push_str(&items.join(", "));
            }
            // Other values keep their order, but can contain maps and sets.
            ')' | ']' | '}' => result.push_str(&sort_maps_and_sets(part)),
            // Commas and colons are copied with the next part.
            _ => continue,
        }
        result.push(delimiter);
        copied_until = offset + 1;
    }
    result + &text[copied_until..]
}

/// Returns the key of an item if it is a number, so that 9 sorts before 10.
fn leading_number(item: &str) -> Option<i128> {
    item.split(':').next()?.parse().ok()
}

#[cfg(test)]
#[expect(clippy::disallowed_types, reason = "users have them in their states")]
mod tests {
    use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

    use proptest::prelude::*;

    use super::*;

    #[test]
    fn fields_and_the_entries_of_maps_have_names() {
        for (text, listed) in [
            ("Sum(3)", "state=Sum(3)"),
            ("Wrap(In { a: 1 })", "state=Wrap(In { a: 1 })"),
            ("{2: 'b', 1: '}'}", "1='}' 2='b'"),
            (
                r#"S { taken: {10: "a, \"b: {", 9: "c"}, none: {}, set: {2, 1}, list: [2, 1] }"#,
                r#"taken[9]=c taken[10]="a, \"b: {" none={} set={1, 2} list=[2, 1]"#,
            ),
            (
                "S { z: P { y: {2, 1}, x: 0 }, a: () }",
                "z=P { y: {1, 2}, x: 0 } a=()",
            ),
        ] {
            let found: Vec<String> = flatten_debug_text_to_fields(text)
                .iter()
                .map(|(name, value)| format!("{name}={value}"))
                .collect();
            assert_eq!(found.join(" "), listed);
        }

        let fields = flatten_debug_text_to_fields("S { a: {1: 2, 3: 4}, ab: 5 }");
        let answers = ["a", "a[3]", "ab", "b", WHOLE].map(|name| describe_field(&fields, name));
        assert_eq!(
            answers,
            [
                "a[1]=2 a[3]=4",
                "a[3]=4",
                "ab=5",
                "not there",
                "a[1]=2 a[3]=4 ab=5"
            ]
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        #[ignore = "slow; ./check runs it"]
        fn only_the_order_of_maps_and_sets_is_lost(
            one: BTreeMap<String, (BTreeSet<char>, Vec<u8>)>,
            text in r#"[ a1:,'"\\(){}\[\]]{0,20}"#,
        ) {
            let hashed: HashMap<_, _> =
                one.iter().map(|(key, (set, list))| (key, (set.iter().collect::<HashSet<_>>(), list))).collect();
            let listed = flatten_debug_text_to_fields(&format!("{one:?}"));
            prop_assert_eq!(&flatten_debug_text_to_fields(&format!("{hashed:?}")), &listed);
            prop_assert_eq!(listed.len(), one.len().max(1));

            // A custom `Debug` can print anything.
            prop_assert!(!flatten_debug_text_to_fields(&text).is_empty());
        }
    }
}
