//! Keeps a command from writing over a file that it reads, or over another of its results.

use std::path::{Path, PathBuf};

use super::{Cli, Task};
use crate::error::CliError;
use crate::save::Shelf;
use crate::save::document::path_named;

/// Returns an error if an output of the command is also another of its files.
pub(super) fn check(cli: &Cli) -> Result<(), CliError> {
    let save = |name: &Option<String>| Shelf::here().file_of(name.as_deref()?);
    let document = |name: &Option<String>| path_named(name.as_deref()?, Path::is_file);
    let (inputs, outputs) = match &cli.task {
        None => {
            let args = &cli.screen;
            (
                vec![
                    save(&args.load),
                    document(&args.task),
                    document(&args.lecture),
                    args.commands.clone(),
                    args.config.clone(),
                ],
                vec![&args.log_file],
            )
        }
        Some(Task::Run(args)) => (
            vec![save(&args.save_to_load), args.commands.clone()],
            vec![
                &args.save,
                &args.history,
                &args.lamport,
                #[cfg(feature = "tui")]
                &args.record,
            ],
        ),
        Some(Task::Possible(args)) => (vec![save(&args.save_name())], vec![&args.save]),
        Some(Task::CheckHistory(args)) => (vec![Some(args.file.clone())], vec![&args.picture]),
        Some(Task::Experiment(args)) => (vec![document(&args.experiment)], vec![&args.svg, &args.csv]),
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
