//! Parses the text of a save, of any version, into the stored format.

use raft_play_syntax::position;

use super::format::{NodesFile, SaveFile, SaveHeader};
use super::numbers::{OversizedNumber, reject_oversized_numbers};
use super::{SAVE_VERSION, SaveError, SyntaxError, from_ron, migration, typed, whole_save_error, wrong_kind};
use crate::teaching::possible::votes::fill_in_terms_and_votes;

/// The shortest valid save.
const SHORTEST_SAVE: &str = "(nodes: 5)";

/// Parses a text such as `(nodes: 5)` into the stored format. Does not check whether its cluster
/// is possible.
pub(super) fn parse_save_file(text: &str, name: &str) -> Result<SaveFile, SaveError> {
    // The header tells whether the text is a save at all.
    let header = parse_save_header(text, name).map_err(|error| match error {
        SaveError::Syntax(_) if text.contains("```raft") => whole_save_error(
            name,
            "this is a lecture, not a save. `raft-play --lecture` presents it, and `raft-play check` plays it",
        ),
        error => error,
    })?;
    let has_nodes = header.nodes.is_some();
    if !has_nodes && let Some(wrong_kind) = wrong_kind::RonFileKind::Save.diagnose_other_kind(text) {
        return Err(whole_save_error(name, wrong_kind.problem));
    }

    // Try the current format first, then version 1.
    let mut file = match typed::deserialize_save_file(text) {
        Ok(file) => file,
        Err(error) => match try_parse_as_version_1(&header, text, name)? {
            Some(file) => file,
            None => return Err(SyntaxError::from_command_error(error, text, name, SHORTEST_SAVE).into()),
        },
    };

    if let Err(OversizedNumber { offset, problem }) = reject_oversized_numbers(text) {
        let (line, column) = position(text, offset);
        return Err(SaveError::Scene {
            name: name.to_owned(),
            place: format!("line {line}, column {column}: "),
            problem,
        });
    }
    if !has_nodes {
        return Err(whole_save_error(
            name,
            "it has no `nodes`. The shortest save is (nodes: 5)",
        ));
    }

    // This needs a search, so it is done here, and not once for each seed.
    if let NodesFile::Typed { logs, .. } = &mut file.nodes {
        fill_in_terms_and_votes(logs);
    }
    Ok(file)
}

/// Parses a text as a save of version 1. Returns `None` if it is in another format.
///
/// Scenes of both releases state version 1 or no version, so only parsing can tell them apart.
fn try_parse_as_version_1(
    header: &SaveHeader,
    text: &str,
    name: &str,
) -> Result<Option<SaveFile>, SaveError> {
    if header.version.is_some_and(|version| version > 1) {
        return Ok(None);
    }

    let is_written_by_program = header.version.is_some() && header.trace.is_some();
    match migrate_version_1(text, name) {
        Ok(file) => Ok(Some(file)),
        // The current parser would blame the first line that differs between the versions.
        Err(problem) if is_written_by_program => Err(whole_save_error(
            name,
            format!("this save of version 1 is damaged: {problem}"),
        )),
        Err(_) => Ok(None),
    }
}

/// Rewrites a text of version 1 in the current format, and parses the result.
fn migrate_version_1(text: &str, name: &str) -> Result<SaveFile, String> {
    let Some(migrated) = migration::save_1::migrate_to_version_2(text) else {
        return Err("a part has the wrong form".to_owned());
    };
    reject_oversized_numbers(&migrated).map_err(|number| number.problem)?;
    typed::deserialize_save_file(&migrated)
        .map_err(|error| SyntaxError::from_command_error(error, &migrated, name, SHORTEST_SAVE).problem)
}

/// Parses only the header fields of a save, e.g. `(version: 2, nodes: 5)`, and rejects versions
/// that are newer than this build.
pub(super) fn parse_save_header(text: &str, name: &str) -> Result<SaveHeader, SaveError> {
    let header: SaveHeader =
        from_ron(text).map_err(|error| SyntaxError::of(&error, text, name, SHORTEST_SAVE))?;
    match header.version {
        Some(version) if version > SAVE_VERSION => Err(SaveError::Version {
            name: name.to_owned(),
            found: version,
        }),
        Some(_) | None => Ok(header),
    }
}
