//! Validates the paths of a command's output files before the command starts its work.

use std::path::{Path, PathBuf};

use raft_play_files::__private::lookup::{find_scene_by_source_file, suggest_name_instead_of_scene};
use raft_play_files::__private::{ExportKind, playing};
use raft_play_files::save::Shelf;
use raft_play_files::save::document::path_named;
use raft_simulator::__private::MachineVtable;

use super::command_line::{CommandLine, Subcommand};
use crate::error::CliError;

/// Fails if an output file has the extension of another format, or would overwrite another file of
/// the same command.
pub(super) fn validate_output_paths(
    vtable: &'static MachineVtable,
    line: &CommandLine,
) -> Result<(), CliError> {
    check_output_extensions(line)?;
    check_path_collisions(vtable, line)?;
    warn_if_save_replaces_scene(line);
    Ok(())
}

/// Warns if `--save` names the source of an included scene. Scripts may rely on that, so it is allowed.
fn warn_if_save_replaces_scene(line: &CommandLine) {
    let save_path = match &line.subcommand {
        Some(Subcommand::Run { args, .. }) => &args.save,
        Some(Subcommand::Possible(args)) => &args.save,
        Some(Subcommand::Without(args)) => &args.save,
        Some(_) | None => return,
    };

    if let Some(path) = save_path
        && let Some(scene) = find_scene_by_source_file(path)
    {
        super::print_warning(&format!(
            "--save replaces {}, which is an included scene. Restore that file, and use a name such as {}.ron",
            path.display(),
            suggest_name_instead_of_scene(scene)
        ));
    }
}

/// Checks the extension of each output file that the subcommand will write.
fn check_output_extensions(line: &CommandLine) -> Result<(), CliError> {
    let outputs = match &line.subcommand {
        Some(Subcommand::Run { args, .. }) => vec![
            (&args.lamport, ExportKind::Picture),
            (&args.save, ExportKind::Text),
            (&args.history, ExportKind::Text),
        ],
        Some(Subcommand::Possible(args)) => vec![(&args.save, ExportKind::Text)],
        Some(Subcommand::CheckHistory { args, .. }) => vec![(&args.picture, ExportKind::Picture)],
        Some(Subcommand::Experiment { args, .. }) => {
            vec![(&args.svg, ExportKind::Picture), (&args.csv, ExportKind::Table)]
        }
        Some(Subcommand::Quiz(args)) => vec![(&args.sheet, ExportKind::Sheet)],
        Some(_) | None => Vec::new(),
    };

    for (path, kind) in outputs {
        if let Some(path) = path {
            check_file_extension(path, kind)?;
        }
    }
    Ok(())
}

/// Warns or fails if the extension of `path` suggests a different format than `kind`.
pub(super) fn check_file_extension(path: &Path, kind: ExportKind) -> Result<(), CliError> {
    if let Some(warning) = kind.warning(path) {
        super::print_warning(&format!("{}: {warning}", path.display()));
    }
    kind.check(path)
        .map_err(|error| CliError::Usage(error.to_string()))
}

/// Fails if an output file is also an input or another output of the command.
fn check_path_collisions(vtable: &'static MachineVtable, line: &CommandLine) -> Result<(), CliError> {
    let Some(CommandFiles { inputs, outputs }) = list_command_files(vtable, line) else {
        return Ok(());
    };

    let mut used_paths: Vec<PathBuf> = inputs
        .iter()
        .flatten()
        .filter_map(|path| resolve_path(path))
        .collect();
    for output in outputs.into_iter().flatten() {
        let Some(resolved_output) = resolve_path(output) else {
            continue;
        };
        if used_paths.contains(&resolved_output) {
            return Err(CliError::Usage(format!(
                "{}: this command already uses that file, and would replace it. Choose another name",
                output.display()
            )));
        }
        used_paths.push(resolved_output);
    }
    Ok(())
}

/// Returns the canonical path or, for a file that does not exist yet, the absolute path.
fn resolve_path(path: &Path) -> Option<PathBuf> {
    path.canonicalize().or_else(|_| std::path::absolute(path)).ok()
}

/// The files that a command reads and writes. An entry is `None` if its argument names no file.
struct CommandFiles<'a> {
    inputs: Vec<Option<PathBuf>>,
    outputs: Vec<&'a Option<PathBuf>>,
}

/// Lists the input and output files, or returns `None` for a subcommand that is not checked.
fn list_command_files<'a>(vtable: &'static MachineVtable, line: &'a CommandLine) -> Option<CommandFiles<'a>> {
    let save_path = |name: &Option<String>| playing(Shelf::here(), vtable).file_of(name.as_deref()?);
    let document_path = |name: &Option<String>| path_named(name.as_deref()?, Path::is_file);

    let files = match &line.subcommand {
        None => CommandFiles {
            inputs: vec![
                save_path(&line.file.file),
                save_path(&line.screen.load),
                document_path(&line.screen.task),
                document_path(&line.screen.lecture),
                line.screen.commands.clone(),
                line.screen.config.clone(),
            ],
            outputs: vec![&line.screen.log_file],
        },
        Some(Subcommand::Run { args, added, .. }) => CommandFiles {
            inputs: vec![
                save_path(&args.save_to_load),
                save_path(&added.open.load),
                document_path(&added.open.task),
                document_path(&added.open.lecture),
                args.commands.clone(),
            ],
            outputs: vec![
                &args.save,
                &args.history,
                &args.lamport,
                #[cfg(feature = "tui")]
                &args.record,
            ],
        },
        Some(Subcommand::Possible(args)) => CommandFiles {
            inputs: vec![save_path(&args.save_name())],
            outputs: vec![&args.save],
        },
        Some(Subcommand::CheckHistory { args, .. }) => CommandFiles {
            inputs: vec![Some(args.file.clone())],
            outputs: vec![&args.picture],
        },
        Some(Subcommand::Experiment { args, .. }) => CommandFiles {
            inputs: vec![document_path(&args.experiment)],
            outputs: vec![&args.svg, &args.csv],
        },
        Some(_) => return None,
    };
    Some(files)
}
