//! Guesses the meaning of an unknown line in a RON file, as the prompt would.
//!
//! The reader of such a file lies below the search, so its error only carries the line.

use raft_play_files::language::find_verb_by_name;
use raft_play_files::save::SyntaxError;
use raft_play_files::save::script::FormatError;
use raft_server::machine::KeyValue;
use raft_simulator::playground::{HostKind, Settings, World, WorldOptions};

use super::markdown::build_script_scope;
use crate::input::palette::{self, CommandPlace};

/// The size of the cluster in which a guess must work. The file's own cluster is unknown, because the
/// file can't be read.
const TYPICAL_NODE_COUNT: u64 = 5;

/// If a save or an experiment has an unknown line, puts a guess into its error.
pub fn add_guess_to_syntax_error(error: &mut SyntaxError) {
    if let Some(problem) = error.unknown_line.as_deref().and_then(explain_unknown_line) {
        error.problem = problem;
    }
}

/// If a script has an unknown line, puts a guess into its error.
pub fn add_guess_to_script_error(error: &mut FormatError) {
    if let FormatError::Syntax {
        reason,
        unknown_line: Some(line),
        ..
    } = error
        && let Some(problem) = explain_unknown_line(line)
    {
        *reason = problem;
    }
}

/// Returns `None` for a command of the screen, for which the reader's own error is right.
fn explain_unknown_line(line: &str) -> Option<String> {
    let options = WorldOptions {
        nodes: TYPICAL_NODE_COUNT,
        seed: 0,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let cluster = World::<KeyValue>::new(options).ok()?.snapshot();
    let place = CommandPlace {
        scope: build_script_scope(&cluster),
        supports: &|name, _| find_verb_by_name(name).is_some(),
        permits: &|_| true,
    };

    let problem = palette::parse_line(line, &place.scope).err()?;
    Some(palette::explain_refusal(line, &problem, &place))
}
