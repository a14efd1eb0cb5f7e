//! The folder of a server. The user may keep other files in it, too.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use super::{DATA, join, stored};

const OWN_FILES: [&str; 2] = [stored::FILE, join::TICKET];

/// Keeps other users of this computer from reading the data. Some file systems can't do that.
#[cfg(unix)]
pub(super) fn make_private(directory: &Path) {
    use std::os::unix::fs::PermissionsExt;

    let is_own = |entry: fs::DirEntry| {
        OWN_FILES
            .iter()
            .chain([&DATA])
            .any(|name| entry.file_name() == *name)
    };
    let is_all_own = fs::read_dir(directory).is_ok_and(|entries| entries.flatten().all(is_own));
    let files = OWN_FILES.map(|name| (name, 0o600)).into_iter();
    for (name, mode) in files
        .chain([(DATA, 0o700)])
        .chain(is_all_own.then_some(("", 0o700)))
    {
        let path = directory.join(name);
        if path.exists()
            && let Err(error) = fs::set_permissions(&path, fs::Permissions::from_mode(mode))
        {
            tracing::warn!("other users may be able to read {}: {error}", path.display());
        }
    }
}

/// On Windows, a folder inherits its permissions.
#[cfg(not(unix))]
pub(super) fn make_private(_: &Path) {}

/// Deletes the files of a server, and the folder if nothing else is in it.
pub(super) fn delete(directory: &Path) -> io::Result<()> {
    fs::remove_dir_all(directory.join(DATA))?;
    for name in OWN_FILES {
        delete_file(directory, name)?;
    }
    drop(fs::remove_dir(directory));
    Ok(())
}

/// Deletes a file if it exists.
pub(super) fn delete_file(directory: &Path, name: &str) -> io::Result<()> {
    match fs::remove_file(directory.join(name)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}
