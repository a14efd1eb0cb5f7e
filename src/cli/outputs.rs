//! Checks the names of a command's results before it begins its work.

use std::path::{Path, PathBuf};

use raft_play_files::__private::{ExportKind, playing};
use raft_play_files::save::Shelf;
use raft_play_files::save::document::path_named;
use raft_simulator::__private::MachineVtable;

use super::command_line::{CommandLine, Subcommand};
use crate::error::CliError;

pub(super) fn check(vtable: &'static MachineVtable, line: &CommandLine) -> Result<(), CliError> {
    check_formats(line)?;
    check_collisions(vtable, line)
}

/// Warns or fails if the name of an output promises another format.
fn check_formats(line: &CommandLine) -> Result<(), CliError> {
    let exports = match &line.subcommand {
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
    exports
        .into_iter()
        .try_for_each(|(path, export)| path.iter().try_for_each(|path| check_format(path, export)))
}

pub(super) fn check_format(path: &Path, export: ExportKind) -> Result<(), CliError> {
    if let Some(warning) = export.warning(path) {
        super::warn(&format!("{}: {warning}", path.display()));
    }
    export
        .check(path)
        .map_err(|error| CliError::Usage(error.to_string()))
}

/// Returns an error if an output of the command is also another of its files.
fn check_collisions(vtable: &'static MachineVtable, line: &CommandLine) -> Result<(), CliError> {
    let save = |name: &Option<String>| playing(Shelf::here(), vtable).file_of(name.as_deref()?);
    let document = |name: &Option<String>| path_named(name.as_deref()?, Path::is_file);
    let (inputs, outputs) = match &line.subcommand {
        None => {
            let args = &line.screen;
            (
                vec![
                    save(&line.file.file),
                    save(&args.load),
                    document(&args.task),
                    document(&args.lecture),
                    args.commands.clone(),
                    args.config.clone(),
                ],
                vec![&args.log_file],
            )
        }
        Some(Subcommand::Run { args, added, .. }) => (
            vec![
                save(&args.save_to_load),
                save(&added.open.load),
                document(&added.open.task),
                document(&added.open.lecture),
                args.commands.clone(),
            ],
            vec![
                &args.save,
                &args.history,
                &args.lamport,
                #[cfg(feature = "tui")]
                &args.record,
            ],
        ),
        Some(Subcommand::Possible(args)) => (vec![save(&args.save_name())], vec![&args.save]),
        Some(Subcommand::CheckHistory { args, .. }) => (vec![Some(args.file.clone())], vec![&args.picture]),
        Some(Subcommand::Experiment { args, .. }) => {
            (vec![document(&args.experiment)], vec![&args.svg, &args.csv])
        }
        Some(_) => return Ok(()),
    };
    let real = |path: &PathBuf| path.canonicalize().or_else(|_| std::path::absolute(path)).ok();
    let mut used: Vec<PathBuf> = inputs.iter().flatten().filter_map(real).collect();
    for output in outputs.into_iter().flatten() {
        let Some(real) = real(output) else { continue };
        if used.contains(&real) {
            return Err(CliError::Usage(format!(
                "{}: this command already uses that file, and would replace it. Choose another name",
                output.display()
            )));
        }
        used.push(real);
    }
    Ok(())
}
