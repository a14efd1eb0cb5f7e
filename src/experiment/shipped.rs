//! Experiments that are part of the program.

use std::path::Path;

use raft_play_files::save::DocumentError;
use raft_play_files::save::document::{DocumentKind, path_named};

use super::Experiment;

pub(super) const KIND: DocumentKind = DocumentKind {
    name: "experiment",
    version: 1,
    shipped: SHIPPED,
};

/// The name and the file content of each included experiment.
const SHIPPED: &[(&str, &str)] = &[
    (
        "election-timeout",
        include_str!("../../assets/experiments/election-timeout.ron"),
    ),
    (
        "short-timeouts",
        include_str!("../../assets/experiments/short-timeouts.ron"),
    ),
    (
        "split-votes",
        include_str!("../../assets/experiments/split-votes.ron"),
    ),
    (
        "availability",
        include_str!("../../assets/experiments/availability.ron"),
    ),
    (
        "commit-latency",
        include_str!("../../assets/experiments/commit-latency.ron"),
    ),
    ("pre-vote", include_str!("../../assets/experiments/pre-vote.ron")),
];

/// Returns the names of the experiments that are part of the program.
pub fn shipped() -> impl Iterator<Item = &'static str> {
    KIND.shipped_names()
}

/// Loads an experiment by name. `name` is first tried as a path, with or without `.ron`, and then
/// as the name of an included experiment.
///
/// # Errors
///
/// If there is no such experiment, or if it is invalid.
pub fn named(name: &str) -> Result<Experiment, DocumentError> {
    if let Some(path) = path_named(name, Path::is_file) {
        return Experiment::read(&path);
    }
    let text = KIND.shipped_text(name).ok_or_else(|| KIND.unknown(name))?;
    Experiment::parse(text, name)
}
