//! Prints a file of a server's log.

use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;

use raft_play_files::save::BYTES_MAX;
use raft_play_files::save::text::read_bytes;
use raft_play_screen::describe::log_file::print_log_file;
use raft_simulator::playground::MachineVtable;

use crate::error::CliError;

/// Prints the records in a file of a server's log.
pub(super) fn print_records(path: &Path, vtable: &MachineVtable) -> Result<ExitCode, CliError> {
    let bytes = read_bytes(path, BYTES_MAX)
        .map_err(|error| CliError::Usage(format!("{}: {error}", path.display())))?;

    let mut out = io::BufWriter::new(io::stdout().lock());
    print_log_file(&bytes, vtable, &mut out)?;
    out.flush()?;
    Ok(ExitCode::SUCCESS)
}
