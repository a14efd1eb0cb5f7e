//! Turns a parsed file into a save, if its cluster, notes and scheduled commands are possible.

use raft_simulator::playground::{CommandError, HostKind, MachineVtable, NODES_MAX, Simulation};

use super::format::SaveFile;
use super::from_file::LocatedSaveProblem;
use super::locate::SaveProblemLocation;
use super::scalar::neutralised;
use super::{Save, SaveError, format_error_position, from_file, typed, whole_save_error};
use crate::lesson::SceneNote;

/// Whether the cluster of a save must be started once, to check that it is possible.
#[derive(Clone, Copy)]
pub(super) enum ClusterStartValidation {
    Needed,
    /// The cluster has already started with another seed. A seed only affects random times, and a
    /// start costs as much as a short run.
    Done,
}

/// Validates a parsed file, and converts it to a save. Errors point into `text`, its source.
pub(super) fn validate_and_build_save(
    file: SaveFile,
    text: &str,
    name: &str,
    vtable: &'static MachineVtable,
) -> Result<Save, SaveError> {
    build_save(file, text, name, vtable, ClusterStartValidation::Needed)
}

/// Like [`validate_and_build_save`], but the caller decides whether to start the cluster as a check.
pub(super) fn build_save(
    file: SaveFile,
    text: &str,
    name: &str,
    vtable: &'static MachineVtable,
    validation: ClusterStartValidation,
) -> Result<Save, SaveError> {
    let error_at = |location: Option<SaveProblemLocation>, problem: String| SaveError::Scene {
        name: name.to_owned(),
        place: format_error_position(text, location),
        problem,
    };
    let error_at_note =
        |index: usize, problem: String| error_at(Some(SaveProblemLocation::Element("notes", index)), problem);

    check_machine_name(&file, name, vtable)?;

    // Notes and scheduled commands may be typed commands, which need the cluster. Set them aside.
    let mut unresolved = typed::UnresolvedSaveParts::from_save_file(&file);
    unresolved
        .resolve_server_names()
        .map_err(|(index, error)| error_at_note(index, error.to_string()))?;
    if vtable.is_custom_machine() && unresolved.has_typed_commands() {
        return Err(whole_save_error(
            name,
            "only raft-play itself reads typed commands in a save. Use a script",
        ));
    }

    let title = file.title.as_deref().map(neutralised);
    let solution = file.solution.clone();
    let is_running_cluster = file.trace.is_some();

    // Build the cluster. Starting it shows that it is possible.
    let image = from_file::build_world_image(file)
        .map_err(|LocatedSaveProblem { location, problem }| error_at(location, problem.0))?;
    let started_cluster = match validation {
        ClusterStartValidation::Needed => {
            let cluster =
                Simulation::restore(vtable, image.clone(), HostKind::Inline, None).map_err(|source| {
                    SaveError::Image {
                        name: name.to_owned(),
                        place: format_error_position(text, source.node().map(SaveProblemLocation::Node)),
                        source: Box::new(source),
                    }
                })?;
            Some(cluster)
        }
        ClusterStartValidation::Done => None,
    };

    let (notes, scheduled_commands) =
        unresolved
            .resolve_typed_commands(&image)
            .map_err(|error| SaveError::Scene {
                name: name.to_owned(),
                place: format!("line {}: ", error.line),
                problem: error.problem,
            })?;

    // The notes of a running cluster can be about servers that joined or will join.
    if !is_running_cluster
        && let Some(cluster) = started_cluster
        && let Some((index, problem)) = find_impossible_note(&notes, &cluster, image.nodes.len() as u64)
    {
        return Err(error_at_note(index, problem));
    }

    if let Some(earliest) = scheduled_commands.first()
        && earliest.at < image.now
    {
        let problem = format!(
            "the save is at {} s, but `then` contains a command for {} s. Delete it",
            image.now, earliest.at
        );
        return Err(error_at(Some(SaveProblemLocation::Field("then")), problem));
    }

    Ok(Save {
        title,
        notes,
        image,
        then: scheduled_commands,
        solution,
    })
}

/// Fails if `file` was saved with another state machine than that of `vtable`.
pub(super) fn check_machine_name(
    file: &SaveFile,
    name: &str,
    vtable: &MachineVtable,
) -> Result<(), SaveError> {
    vtable
        .check_name(file.machine.as_deref())
        .map_err(|error| whole_save_error(name, error.to_string()))
}

/// Finds the first note that waits for a server that can't exist, or that has a command that can
/// never be executed. Returns its index and a description of the problem.
fn find_impossible_note(
    notes: &[SceneNote],
    cluster: &Simulation,
    node_count: u64,
) -> Option<(usize, String)> {
    let can_cluster_grow = notes.iter().any(SceneNote::adds_servers);
    for (index, note) in notes.iter().enumerate() {
        if let Some(problem) = find_problem_in_note(note, cluster, node_count, can_cluster_grow) {
            return Some((index, problem));
        }
    }
    None
}

/// Returns why a note is impossible, or `None`. `can_cluster_grow` is true if any note of the save
/// adds servers.
fn find_problem_in_note(
    note: &SceneNote,
    cluster: &Simulation,
    node_count: u64,
    can_cluster_grow: bool,
) -> Option<String> {
    // On the screen, the user can add servers while a note waits.
    if let Some(condition) = &note.until
        && let Some(problem) = condition.impossible_with(&(node_count..=NODES_MAX))
    {
        return Some(problem);
    }

    // In a lecture, only the notes add servers.
    let lecture = note.lecture.as_ref()?;
    let max_node_count = if can_cluster_grow { NODES_MAX } else { node_count };
    if let Some(condition) = &lecture.until
        && let Some(problem) = condition.impossible_with(&(node_count..=max_node_count))
    {
        return Some(problem);
    }

    let error = lecture
        .commands
        .iter()
        .find_map(|command| cluster.never_possible(command))?;
    let may_server_join_later = can_cluster_grow && matches!(error, CommandError::NoSuchNode(..));
    if may_server_join_later {
        return None;
    }
    Some(format!("a command of this note can't be executed: {error}"))
}
