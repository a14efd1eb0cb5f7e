//! Validates the paths of a command's output files before the command starts its work.

use std::path::Path;

use raft_play_files::save::export::ExportKind;
use raft_play_files::save::output::{OutputKind, is_stream};

use super::command_line::{CommandLine, Subcommand};
use super::golab::GoLabCommand;
use crate::error::CliError;

/// Fails if an output file has the extension of another format, is named twice, or would replace a
/// file that is not an earlier output of the same kind.
pub(super) fn validate_output_paths(line: &CommandLine) -> Result<(), CliError> {
    let mut used_paths = Vec::new();
    for (path, kind, format) in list_outputs(line) {
        let Some(path) = path else {
            continue;
        };
        if let Some(format) = format {
            check_file_extension(path, format)?;
        }
        if is_stream(path) {
            continue;
        }
        kind.check_replaceable(path)
            .map_err(|error| CliError::Usage(error.to_string()))?;

        // A file that does not exist yet has no canonical path.
        let resolved_path = path.canonicalize().or_else(|_| std::path::absolute(path))?;
        if used_paths.contains(&resolved_path) {
            return Err(CliError::Usage(format!(
                "{}: this command already uses that file, and would replace it. Choose another name",
                path.display()
            )));
        }
        used_paths.push(resolved_path);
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

/// Lists the output options of a command: the path if one is given, the kind of output, and the
/// format that its extension must suit.
///
/// `quiz --sheet` and `watch --record` are left out, because they never replace a file.
fn list_outputs(line: &CommandLine) -> Vec<(Option<&Path>, OutputKind, Option<ExportKind>)> {
    use ExportKind::{Picture, Table, Text};

    match &line.subcommand {
        None => vec![(line.screen.log_file.as_deref(), OutputKind::Log, None)],
        Some(Subcommand::Run(args)) => vec![
            (args.lamport.as_deref(), OutputKind::Diagram, Some(Picture)),
            (args.save.as_deref(), OutputKind::Save, Some(Text)),
            (args.history.as_deref(), OutputKind::History, Some(Text)),
            #[cfg(feature = "tui")]
            (args.record.as_deref(), OutputKind::Animation, None),
        ],
        Some(Subcommand::Possible(args)) => vec![(args.save.as_deref(), OutputKind::Save, Some(Text))],
        Some(Subcommand::Without(args)) => vec![(args.save.as_deref(), OutputKind::Save, Some(Text))],
        Some(Subcommand::CheckHistory(args)) => {
            vec![(args.picture.as_deref(), OutputKind::Counterexample, Some(Picture))]
        }
        Some(Subcommand::Experiment(args)) => vec![
            (args.svg.as_deref(), OutputKind::Plot, Some(Picture)),
            (args.csv.as_deref(), OutputKind::Trials, Some(Table)),
        ],
        Some(Subcommand::Golab(GoLabCommand::Build(args))) => {
            vec![(Some(args.out.as_path()), OutputKind::GoProgram, None)]
        }
        Some(_) => Vec::new(),
    }
}
