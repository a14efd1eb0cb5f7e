//! Prints the records of a server's log.

use std::fmt::Display;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;

use raft_play_files::save::BYTES_MAX;
use raft_play_files::save::text::read_bytes;
use raft_play_screen::describe::log_file::print_log_file;
use raft_simulator::playground::MachineVtable;

use super::start::SuggestedCommand;
use crate::error::CliError;

/// Prints the records in a file of a server's log, or in all files of a server's folder.
pub(super) fn print_records(log: &SuggestedCommand, vtable: &MachineVtable) -> Result<ExitCode, CliError> {
    let path = Path::new(&log.file);
    let mut out = io::BufWriter::new(io::stdout().lock());

    if let Some(bytes) = &log.piped_log {
        print_log_file(bytes, vtable, &mut out)?;
    } else if path.is_dir() {
        let segments = SuggestedCommand::list_log_segments(path).map_err(|error| to_error(path, &error))?;
        for (position, segment) in segments.iter().enumerate() {
            // A damaged file can't say which one it is.
            if segments.len() > 1 {
                let separator = if position == 0 { "" } else { "\n" };
                writeln!(out, "{separator}{}:", segment.display())?;
            }
            print_log_file(&read_segment(segment)?, vtable, &mut out)?;
        }
    } else {
        print_log_file(&read_segment(path)?, vtable, &mut out)?;
    }

    out.flush()?;
    Ok(ExitCode::SUCCESS)
}

fn read_segment(path: &Path) -> Result<Vec<u8>, CliError> {
    // Reading a pipe or a device in a server's folder might never end.
    if !path.is_file() {
        return Err(to_error(path, &"it is not a file"));
    }
    read_bytes(path, BYTES_MAX).map_err(|error| to_error(path, &error))
}

fn to_error(path: &Path, problem: &dyn Display) -> CliError {
    CliError::Usage(format!("{}: {problem}", path.display()))
}
