//! The functions and types that the pages for contributors name exist, and are in the files that they link.
//!
//! The tests of the manual check its other links and paths.

use std::path::Path;

use super::source::{Source, is_workspace_crate};
use super::{CRATES, Crate, assert_none};

const DOCUMENTS: [&str; 2] = [
    include_str!("../../../docs/ARCHITECTURE.md"),
    include_str!("../../../docs/CHANGING.md"),
];

/// A Rust path in backticks, such as `App::update`.
struct Mention<'a> {
    segments: Vec<&'a str>,
    /// The target, if the path is the text of a link.
    link: Option<&'a str>,
}

/// Returns the Rust paths in a text. Single lower-case words count only in links, since most are commands.
fn mentions_in(text: &str) -> Vec<Mention<'_>> {
    let mut mentions = Vec::new();
    for prose in text.split("```").step_by(2) {
        let pieces: Vec<&str> = prose.split('`').skip(1).collect();
        for pair in pieces.as_chunks::<2>().0 {
            let code = pair[0];
            let following_text = pair[1];
            let link = following_text
                .strip_prefix("](")
                .and_then(|rest| rest.split(')').next());

            let path = code.split('(').next().unwrap_or(code);
            let is_path = path
                .chars()
                .all(|letter| letter.is_alphanumeric() || "_:".contains(letter));
            let is_word = !path.contains(|letter: char| letter.is_uppercase() || "_:".contains(letter));
            let is_server = path == "S1";
            if is_path && !is_server && (link.is_some() || !is_word) {
                let segments = path.split("::").collect();
                mentions.push(Mention { segments, link });
            }
        }
    }
    mentions
}

/// Returns true if the linked file defines the function or the type, or is the module.
fn is_in_linked_file(segments: &[&str], link: &str) -> bool {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs").join(link);
    let Ok(text) = std::fs::read_to_string(&file) else {
        return false;
    };

    let source = Source::of(&file, &text);
    let is_module = |name| file.ends_with(format!("{name}.rs"));
    match *segments {
        [name] => source.defines(name) || is_module(name),
        [owner, name] => (source.implements(owner) || is_module(owner)) && source.defines(name),
        _ => false,
    }
}

/// Returns true if some file defines the item, inside the module or for the type that precedes it.
fn is_in_workspace(segments: &[&str]) -> bool {
    let mut sources = CRATES.iter().flat_map(Crate::sources);
    match *segments {
        [] => false,
        [name] => sources.any(|source| source.defines(name)),
        [.., owner, name] if is_workspace_crate(owner) => sources.any(|source| source.defines(name)),
        [.., owner, name] => sources.any(|source| {
            let is_in_module = source.module_path().iter().any(|module| module == owner);
            let is_item = (is_in_module || source.implements(owner)) && source.defines(name);
            let is_variant = source.defines(owner) && source.words().contains(&name);
            is_item || is_variant
        }),
    }
}

fn find_wrong_names(text: &str) -> Vec<String> {
    let mut findings = Vec::new();
    for Mention { segments, link } in mentions_in(text) {
        let path = segments.join("::");
        match link {
            Some(link) if !is_in_linked_file(&segments, link) => {
                findings.push(format!("{path} is not in {link}"));
            }
            None if !is_in_workspace(&segments) => findings.push(format!("{path} does not exist")),
            _ => {}
        }
    }
    findings
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_names_in_the_architecture_document_exist() {
    let text = DOCUMENTS.concat();
    assert!(mentions_in(&text).len() > 50, "the documents have another form");
    assert_none(&find_wrong_names(&text));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_moved_or_removed_name_is_found() {
    let text = "[`App::update`](../crates/screen/src/app/keys.rs) calls `run_words`, `App::carry_out` and \
        `Command::Explode`, but [`App::press_key`](../crates/screen/src/app/keys.rs) and `Command::Crash` exist.";
    assert_eq!(
        find_wrong_names(text),
        [
            "App::update is not in ../crates/screen/src/app/keys.rs",
            "run_words does not exist",
            "App::carry_out does not exist",
            "Command::Explode does not exist",
        ]
    );
}

#[test]
fn a_name_that_has_left_its_linked_file_is_found() {
    let text = "[`App::update`](../crates/screen/src/app/keys.rs) and \
        [`App::press_key`](../crates/screen/src/app/keys.rs)";
    assert_eq!(
        find_wrong_names(text),
        ["App::update is not in ../crates/screen/src/app/keys.rs"]
    );
}
