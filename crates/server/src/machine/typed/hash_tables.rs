//! Recognises the collections whose order has no meaning, and differs from server to server.
//!
//! Serde does not name the kind of a collection, so only its type can tell. A type of any other crate keeps
//! its order, whatever it is called.

/// The modules with hash tables and their iterators.
const HASH_TABLE_MODULES: [&str; 2] = ["std::collections::hash::", "hashbrown::"];

/// Wrappers that have the order of the type after them. A `serialize_with` often maps over a table.
const WRAPPERS: [&str; 7] = [
    "&mut ",
    "&",
    "core::iter::adapters::cloned::Cloned<",
    "core::iter::adapters::copied::Copied<",
    "core::iter::adapters::filter::Filter<",
    "core::iter::adapters::filter_map::FilterMap<",
    "core::iter::adapters::map::Map<",
];

/// True for the name of a hash table or of its iterator, such as `&std::collections::hash::set::HashSet<u8>`.
#[inline]
pub(super) fn is_hash_table(mut type_name: &str) -> bool {
    while let Some(inner) = WRAPPERS
        .iter()
        .find_map(|wrapper| type_name.strip_prefix(wrapper))
    {
        type_name = inner;
    }
    HASH_TABLE_MODULES
        .iter()
        .any(|module| type_name.starts_with(module))
}

#[cfg(test)]
#[expect(clippy::disallowed_types, reason = "users have them in their states")]
mod tests {
    use std::any::type_name_of_val;
    use std::collections::{HashMap, HashSet};

    use super::*;

    /// Rust does not guarantee these names, so this test must notice if a release changes them.
    #[test]
    fn recognises_hash_tables_and_their_iterators() {
        let mut map = HashMap::<u8, u8>::new();
        for name in [
            type_name_of_val(&&mut map),
            type_name_of_val(&&HashSet::<u8>::new()),
            type_name_of_val(&map.keys().copied().filter(|key| *key > 0)),
            type_name_of_val(&map.values().map(u8::to_string)),
            type_name_of_val(&map.keys().filter_map(|key| key.checked_sub(1))),
            type_name_of_val(&HashSet::<String>::new().iter().cloned()),
            "&hashbrown::map::HashMap<u8, u8>",
        ] {
            assert!(is_hash_table(name), "{name}");
        }
    }

    #[test]
    fn other_types_keep_their_order() {
        let set = HashSet::<u8>::new();
        for name in [
            type_name_of_val(&std::slice::from_ref(&set)),
            type_name_of_val(&set.iter().chain(&[1, 2])),
            "&shop::HashSet<u8>",
            "&shop::hashbrown::HashMap<u8, u8>",
            "&hashbrown_ordered::HashMap<u8, u8>",
        ] {
            assert!(!is_hash_table(name), "{name}");
        }
    }
}
