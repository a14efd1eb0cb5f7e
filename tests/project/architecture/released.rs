//! Replaced forms are in modules named `released`. They are deprecated, and our own code does not use them.

use super::source::Source;
use super::{CRATES, Crate, assert_none};

/// The names of these modules. `renamed` is for a crate that has only earlier names to keep.
pub const RELEASED: [&str; 2] = ["released", "renamed"];

/// The crate of the web page is not in `crates`, and has no layers.
pub const WEB: Crate = Crate {
    folder: "web",
    never: &[],
    layers: &[],
    top: None,
};

/// The only type of a released module that our own code may import. Its file says why it must be there.
const OWNER: [&str; 8] = [
    "use",
    "crate",
    "::",
    "released",
    "::",
    "owner",
    "::",
    "ScreenFilesOwner",
];

/// The keywords that can stand between `pub` and the name of an item. A module defines nothing by itself, and
/// Rust can't deprecate a `use`.
const KEYWORDS: [&str; 8] = [
    "async", "const", "enum", "fn", "static", "struct", "trait", "type",
];

fn is_released(source: &Source) -> bool {
    source
        .module_path()
        .iter()
        .any(|part| RELEASED.contains(&part.as_str()))
}

/// True if a path leads through a released module, except in a `pub use`.
fn uses_released(source: &Source) -> bool {
    let words = source.words();
    words.split(|word| *word == ";").any(|statement| {
        // A statement can begin with whole items that end with a brace, so only its end is the `use`.
        let start = statement.iter().position(|word| *word == "use");
        let (code, import) = statement.split_at(start.unwrap_or(statement.len()));
        let is_exported = code.last() == Some(&"pub") || import == OWNER;

        let is_path = |pair: &[&str]| RELEASED.contains(&pair[0]) && pair[1] == "::";
        code.windows(2).any(is_path) || !is_exported && import.iter().any(|word| RELEASED.contains(word))
    })
}

/// Returns the names of the public items that lack `#[deprecated]`.
fn undeprecated(source: &Source) -> Vec<&str> {
    let words = source.words();
    let mut names = Vec::new();
    for at in (0..words.len()).filter(|at| words[*at] == "pub") {
        let after = &words[at + 1..];
        let keywords = after.iter().take_while(|word| KEYWORDS.contains(word)).count();
        if keywords == 0 || after[keywords].starts_with("__private") {
            continue;
        }

        // The attributes stand between this item and the end of the one before it.
        let start = words[..at]
            .iter()
            .rposition(|word| ["{", "}", ";"].contains(word));
        let attributes = &words[start.unwrap_or(0)..at];
        if !attributes
            .windows(3)
            .any(|words| words == ["#", "[", "deprecated"])
        {
            names.push(after[keywords]);
        }
    }
    names
}

#[test]
#[ignore = "slow; ./check runs it"]
fn current_code_does_not_use_released_modules() {
    let mut findings = Vec::new();
    for row in CRATES.iter().chain([&WEB]) {
        for source in row.sources() {
            if !is_released(source) && uses_released(source) {
                findings.push(format!("{} uses a released module", row.name(source)));
            }
        }
    }
    assert_none(&findings);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn public_items_of_released_modules_are_deprecated() {
    let mut findings = Vec::new();
    for row in CRATES.iter().chain([&WEB]) {
        for source in row.sources().iter().filter(|source| is_released(source)) {
            for name in undeprecated(source) {
                findings.push(format!("{}: {name} needs #[deprecated]", row.name(source)));
            }
        }
    }
    assert_none(&findings);
}

#[test]
fn only_an_export_may_name_a_released_module() {
    for (text, is_use) in [
        ("mod released;", false),
        ("#[cfg(unix)] pub use crate::released::{Cli, Task};", false),
        ("fn f() { let released = 1; g(released) }", false),
        ("pub(crate) use crate::released::Cli;", true),
        ("use crate::{released as old, types};", true),
        (
            "fn f() { super::released::perform() } pub use crate::types::Term;",
            true,
        ),
    ] {
        assert_eq!(uses_released(&Source::of("cli.rs", text)), is_use, "{text}");
    }
}

#[test]
fn the_scanner_finds_public_items_that_are_not_deprecated() {
    let text = r#"
        #[deprecated = "use `New`"]
        #[derive(Clone)]
        pub struct Old { pub field: u8 }
        impl Old { pub const fn forgotten() {} }
        pub type Alias = Old;
        pub(crate) fn helper() {}
        pub use crate::types::Term;
    "#;
    assert_eq!(
        undeprecated(&Source::of("released.rs", text)),
        ["forgotten", "Alias"]
    );
}
