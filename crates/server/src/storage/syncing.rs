//! Syncing of files and folders, on all systems.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Windows can't open a folder as a file. There, the sync of a file also makes its name durable.
const CAN_SYNC_FOLDERS: bool = cfg!(unix);

/// Policy for syncing files and folders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Syncing {
    /// A file system that can't sync is an error. The log of a real server needs this.
    Required,
    /// The sync is skipped if the file system has none, like some network shares, or if the user
    /// may write to a folder but not open it. A sync that fails is still an error.
    IfPossible,
    /// Nothing is synced. For files that are useless after a power failure.
    Never,
}

impl Syncing {
    /// Makes the contents of a file durable. Returns false if the sync was skipped.
    pub fn file(self, file: &File) -> io::Result<bool> {
        self.attempt(|| file.sync_data())
    }

    /// Makes the names in a folder durable. Returns false if the sync was skipped.
    pub fn folder(self, folder: &Path) -> io::Result<bool> {
        self.attempt(|| {
            if CAN_SYNC_FOLDERS {
                File::open(folder)?.sync_all()
            } else {
                Ok(())
            }
        })
    }

    /// Runs `sync` according to the policy. Returns false if the sync was skipped.
    fn attempt(self, sync: impl FnOnce() -> io::Result<()>) -> io::Result<bool> {
        if self == Self::Never {
            return Ok(false);
        }
        match sync() {
            Err(error) if self == Self::IfPossible && means_sync_is_unavailable(&error) => Ok(false),
            result => result.map(|()| true),
        }
    }

    /// Syncs a file again after it was renamed, if [`Syncing::folder`] can't make its new name durable.
    ///
    /// NTFS writes a rename to its journal at some later time. Until then, a power failure brings the old name
    /// back. `open` must return the file, open for writing.
    #[doc(hidden)]
    pub fn sync_new_name(self, open: impl FnOnce() -> io::Result<File>) -> io::Result<()> {
        if !CAN_SYNC_FOLDERS {
            self.attempt(|| open()?.sync_all())?;
        }
        Ok(())
    }
}

/// Error numbers that mean "not supported", but have no [`ErrorKind`].
#[cfg(unix)]
const UNSUPPORTED: [i32; 2] = [libc::ENOTSUP, libc::ENOTTY];
/// `ERROR_INVALID_FUNCTION` and `ERROR_NOT_SUPPORTED` of Windows.
#[cfg(not(unix))]
const UNSUPPORTED: [i32; 2] = [1, 50];

/// True if the error says that the sync is unsupported or not permitted, rather than that it failed.
fn means_sync_is_unavailable(error: &io::Error) -> bool {
    let has_matching_kind = matches!(
        error.kind(),
        ErrorKind::Unsupported | ErrorKind::InvalidInput | ErrorKind::PermissionDenied
    );
    has_matching_kind
        || error
            .raw_os_error()
            .is_some_and(|number| UNSUPPORTED.contains(&number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsupported_sync_fails_only_if_required() {
        for number in UNSUPPORTED {
            let refuse = || Err(io::Error::from_raw_os_error(number));
            assert!(Syncing::Required.attempt(refuse).is_err());
            assert!(!Syncing::IfPossible.attempt(refuse).unwrap());
        }
        let write_only = || Err(ErrorKind::PermissionDenied.into());
        assert!(!Syncing::IfPossible.attempt(write_only).unwrap());
    }

    #[test]
    fn a_renamed_file_is_synced_exactly_if_its_folder_can_not_be() {
        let result = Syncing::Required.sync_new_name(|| Err(ErrorKind::StorageFull.into()));
        let is_folder_synced = Syncing::Required.folder(Path::new("missing")).is_err();
        assert_ne!(result.is_err(), is_folder_synced);
    }

    #[test]
    fn failed_sync_is_an_error_unless_nothing_is_synced() {
        let fail = || Err(ErrorKind::StorageFull.into());
        assert!(Syncing::IfPossible.attempt(fail).is_err());
        assert!(!Syncing::Never.attempt(fail).unwrap());
    }
}
