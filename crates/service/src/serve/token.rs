//! The file with the cluster's secret.

use std::io;
use std::path::Path;

use raft_play_files::save::text::decode_text;

use super::stored::StoredOptions;
use super::{SetupError, file_error};

const SHORTEST_SECRET: usize = 16;

/// Proxies limit the length of a header, often to 8 KiB.
pub(super) const LONGEST_SECRET: usize = 4096;

/// Reads the cluster's secret from a file, without surrounding white space. Fails unless every client can send
/// it in a header.
pub fn read_token(path: &Path) -> Result<String, SetupError> {
    let token = read_any_token(path)?;
    check_fits_header(&token, path)?;
    Ok(token)
}

/// Like [`read_token`], for the server in `directory`.
///
/// Releases up to 0.2.0 took any text. A server that has already run with such a file must still start.
pub fn read_server_token(path: &Path, directory: &Path) -> Result<String, SetupError> {
    let token = read_any_token(path)?;
    match check_fits_header(&token, path) {
        Err(error) if has_run_with(path, directory) => tracing::warn!("{error}"),
        checked => checked?,
    }
    Ok(token)
}

fn read_any_token(path: &Path) -> Result<String, SetupError> {
    let bytes = std::fs::read(path).map_err(|error| file_error(path, error))?;
    let text = decode_text(&bytes).map_err(|error| file_error(path, io::Error::other(error)))?;
    let token = text.trim();
    if token.len() < SHORTEST_SECRET {
        return Err(SetupError::ShortSecret(path.to_owned()));
    }
    Ok(token.to_owned())
}

fn check_fits_header(token: &str, path: &Path) -> Result<(), SetupError> {
    let is_printable = token.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
    if is_printable && token.len() <= LONGEST_SECRET {
        Ok(())
    } else {
        Err(SetupError::UnsendableSecret(path.to_owned()))
    }
}

/// True if the server in `directory` has used this token file at its last start, and the file has not changed since.
fn has_run_with(token_file: &Path, directory: &Path) -> bool {
    let Ok(Some(stored)) = StoredOptions::read(directory) else {
        return false;
    };
    let is_same_file = stored.token_file == std::path::absolute(token_file).ok();
    let modified = token_file.metadata().and_then(|file| file.modified()).ok();
    stored.has_run && is_same_file && modified <= StoredOptions::last_written(directory)
}
