//! Lists the fields of a value, from the text that `Debug` prints.
//!
//! Serde would be the usual way, but it does not tell a set from a list. Equal sets would then differ in
//! their order. `Debug` prints maps and sets in braces.

use super::parts::{items, outermost, unquoted};

/// The name of the whole value.
pub(super) const WHOLE: &str = "state";

/// Returns the fields of a struct. Each entry of a map in it counts as a field, such as `taken[3]`. If the
/// map is all there is, its keys are the names, because the card of a server has little room.
pub(super) fn of(text: &str) -> Vec<(String, String)> {
    let text = sorted(text);
    let in_struct = text
        .split_once(" { ")
        .filter(|(name, _)| !name.contains(['(', '[', '{', '"']));
    let fields = in_struct.and_then(|(_, rest)| pairs(rest.strip_suffix(" }")?));
    let fields = fields.unwrap_or_else(|| vec![(WHOLE, &text)]);

    let mut listed = Vec::new();
    for &(name, value) in &fields {
        let in_map = value.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
        let Some(entries) = in_map.and_then(pairs) else {
            listed.push((name.to_owned(), unquoted(value)));
            continue;
        };
        for (key, value) in entries {
            let key = unquoted(key);
            let name = if fields.len() == 1 {
                key
            } else {
                format!("{name}[{key}]")
            };
            listed.push((name, unquoted(value)));
        }
    }
    listed
}

/// Describes the field with this name, all entries of the map with it, or everything for [`WHOLE`].
pub(super) fn named(fields: &[(String, String)], name: &str) -> String {
    let is_it = |own: &str| {
        own.strip_prefix(name)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('['))
    };
    let found = fields.iter().filter(|(own, _)| name == WHOLE || is_it(own));
    let found: Vec<String> = found.map(|(own, value)| format!("{own}={value}")).collect();
    if found.is_empty() {
        return "not there".to_owned();
    }
    found.join(" ")
}

/// Reads `a: 1, b: 2`. Returns `None` if an item has no name.
fn pairs(text: &str) -> Option<Vec<(&str, &str)>> {
    let pair = |item| {
        let (colon, _) = outermost(item).into_iter().find(|(_, sign)| *sign == ':')?;
        Some((&item[..colon], item[colon + 1..].trim_start()))
    };
    items(text).into_iter().map(pair).collect()
}

/// Returns the text with the items of each map and set in order.
fn sorted(text: &str) -> String {
    let (mut result, mut done) = (String::new(), 0);
    for (at, sign) in outermost(text) {
        let part = &text[done..at];
        match sign {
            '(' | '[' | '{' => result.push_str(part),
            // A struct has spaces in its braces.
            '}' if !part.starts_with(' ') => {
                let mut items: Vec<String> = items(part).into_iter().map(sorted).collect();
                items.sort_by_cached_key(|item| (leading_number(item), item.clone()));
                result.push_str(&items.join(", "));
            }
            ')' | ']' | '}' => result.push_str(&sorted(part)),
            _ => continue,
        }
        result.push(sign);
        done = at + 1;
    }
    result + &text[done..]
}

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
            let found: Vec<String> = of(text)
                .iter()
                .map(|(name, value)| format!("{name}={value}"))
                .collect();
            assert_eq!(found.join(" "), listed);
        }

        let fields = of("S { a: {1: 2, 3: 4}, ab: 5 }");
        let answers = ["a", "a[3]", "ab", "b", WHOLE].map(|name| named(&fields, name));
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
            let listed = of(&format!("{one:?}"));
            prop_assert_eq!(&of(&format!("{hashed:?}")), &listed);
            prop_assert_eq!(listed.len(), one.len().max(1));

            // An own `Debug` can print anything.
            prop_assert!(!of(&text).is_empty());
        }
    }
}
