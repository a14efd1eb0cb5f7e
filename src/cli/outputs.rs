//! Validates the paths of a command's output files before the command starts its work, and writes
//! these files.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use raft_play_files::save::export::ExportKind;
use raft_play_files::save::folders::outputs::KeptCopy;
use raft_play_files::save::output::{OutputKind, is_stream};
use raft_play_files::save::{Overwrite, SaveError, SaveFolders};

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
        SaveFolders::here()
            .check_output_path(kind, path)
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

/// Writes an output, and returns its absolute path. Replaces an earlier output of this kind.
pub(super) fn write_output(kind: OutputKind, path: &Path, text: &str) -> Result<PathBuf, SaveError> {
    let written = SaveFolders::here().write_output(kind, path, text, Overwrite::Replace)?;
    warn_about_kept_copies(written.kept_copies);
    Ok(written.path)
}

pub(super) fn warn_about_kept_copies(kept_copies: impl IntoIterator<Item = KeptCopy>) {
    for copy in kept_copies {
        super::print_warning(&copy.to_string());
    }
}

/// Calls `grade`, and sends what it prints to the file at `path`. Without a path, that goes to `out`.
pub(super) fn write_or_print_grades(
    path: Option<&Path>,
    out: &mut dyn Write,
    grade: impl FnOnce(&mut dyn Write) -> Result<ExitCode, CliError>,
) -> Result<ExitCode, CliError> {
    let Some(path) = path else {
        return grade(out);
    };

    // Some errors come with grades, e.g. a file without a student. The others must keep the old file.
    let mut bytes = Vec::new();
    let result = grade(&mut bytes);
    if !bytes.is_empty() {
        let text = String::from_utf8(bytes).expect("all formats of grades are UTF-8");
        write_output(OutputKind::Grades, path, &text)?;
    }
    result
}

/// Returns the paths of the files that reproduce a failure, e.g. `DIR/seed-11.ron` for the stem
/// `seed-11` and the suffix `.ron`. Creates their folder.
///
/// The user has not chosen these names. So if one is taken, all get a number: `seed-11_2.ron`.
pub(super) fn choose_failure_paths<const N: usize>(
    folder: &Path,
    stem: &str,
    files: [(OutputKind, &str); N],
) -> std::io::Result<[PathBuf; N]> {
    // This ends, because a folder has only a limited number of files.
    let numbers = || {
        (1..=u64::MAX).map(|number| {
            if number == 1 {
                String::new()
            } else {
                format!("_{number}")
            }
        })
    };

    let folder = numbers()
        .map(|number| {
            let mut name = folder.components().as_path().as_os_str().to_owned();
            name.push(number);
            PathBuf::from(name)
        })
        .find(|folder| folder.is_dir() || folder.symlink_metadata().is_err())
        .expect("some number is free");
    std::fs::create_dir_all(&folder)?;

    let is_usable = |(kind, path): &(OutputKind, PathBuf)| {
        !path.exists() || (path.is_file() && kind.check_replaceable(path).is_ok())
    };
    let outputs = numbers()
        .map(|number| files.map(|(kind, suffix)| (kind, folder.join(format!("{stem}{number}{suffix}")))))
        .find(|outputs| outputs.iter().all(is_usable))
        .expect("some number is free");
    Ok(outputs.map(|(_, path)| path))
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
        Some(Subcommand::Grade(args)) => {
            let is_table = args.gradebook.is_some() || args.format.is_table();
            vec![(
                args.output.as_deref(),
                OutputKind::Grades,
                is_table.then_some(Table),
            )]
        }
        Some(Subcommand::Lab(args)) => {
            let format = args.format.is_table().then_some(Table);
            vec![(args.output.as_deref(), OutputKind::Grades, format)]
        }
        Some(_) => Vec::new(),
    }
}
