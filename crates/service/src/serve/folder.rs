//! The folder of a server. The user may keep other files in it, too.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use raft_server::is_server_file;

use super::{DATA_FOLDER, join, stored};

/// The files that a server creates next to its data folder.
const SERVER_FILES: [&str; 2] = [stored::FILE, join::TICKET_FILE];

/// Keeps other users of this computer from reading the data. Some file systems can't do that.
#[cfg(unix)]
pub(super) fn make_private(directory: &Path) {
    use std::os::unix::fs::PermissionsExt;

    let is_own_entry = |entry: fs::DirEntry| {
        let name = entry.file_name();
        name == DATA_FOLDER || SERVER_FILES.iter().any(|server_file| name == *server_file)
    };
    let has_only_server_files =
        fs::read_dir(directory).is_ok_and(|entries| entries.flatten().all(is_own_entry));

    // The folder itself keeps its permissions if the user has other files in it.
    let file_modes = SERVER_FILES.map(|name| (name, 0o600)).into_iter();
    let folder_mode = has_only_server_files.then_some(("", 0o700));
    for (name, mode) in file_modes.chain([(DATA_FOLDER, 0o700)]).chain(folder_mode) {
        let path = directory.join(name);
        if !path.exists() {
            continue;
        }
        if let Err(error) = fs::set_permissions(&path, fs::Permissions::from_mode(mode)) {
            tracing::warn!("other users may be able to read {}: {error}", path.display());
        }
    }
}

/// On Windows, a folder inherits its permissions.
#[cfg(not(unix))]
pub(super) fn make_private(_: &Path) {}

/// Deletes the files of a server, and the folder if nothing else is in it.
pub(super) fn delete(directory: &Path) -> io::Result<()> {
    delete_data(&directory.join(DATA_FOLDER))?;
    for name in SERVER_FILES {
        delete_file(directory, name)?;
    }
    drop(fs::remove_dir(directory));
    Ok(())
}

/// Deletes the server's files in a data folder, and the folder if nothing else is in it.
pub(super) fn delete_data(data_folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(data_folder)? {
        let entry = entry?;
        if is_server_data(&entry) {
            fs::remove_file(entry.path())?;
        }
    }
    drop(fs::remove_dir(data_folder));
    Ok(())
}

/// Returns the first file in a data folder that the server has not created.
pub(super) fn find_user_file(data_folder: &Path) -> Option<PathBuf> {
    let mut entries = fs::read_dir(data_folder).ok()?.flatten();
    Some(entries.find(|entry| !is_server_data(entry))?.path())
}

fn is_server_data(entry: &fs::DirEntry) -> bool {
    entry.file_name().to_str().is_some_and(is_server_file)
}

/// Deletes a file if it exists.
pub(super) fn delete_file(directory: &Path, name: &str) -> io::Result<()> {
    match fs::remove_file(directory.join(name)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
