//! Directories of the first release, which have no `origin`.
//!
//! That release got the founders from the application at each start, and stored them nowhere. So the
//! application must name them once more. Adoption writes `origin` atomically, and changes nothing
//! else. After a crash, the directory is either adopted or as before.

use std::io;

use raft_consensus::types::disk::Disk;

use crate::identity::begin::{Begin, BeginError, Origin};
use crate::identity::starts;
use crate::storage::wal::{Identity, Wal};

/// True for a directory of the first release. Later releases write `newest-segment` before a server
/// runs, which distinguishes it from a directory that has lost its `origin`.
pub(crate) fn is_needed(disk: &impl Disk) -> io::Result<bool> {
    let is_from_later_release = disk
        .list()?
        .iter()
        .any(|name| ["origin", "newest-segment"].contains(&name.as_str()));
    Ok(!is_from_later_release && starts::has_run(disk) && Wal::is_on(disk)?)
}

/// Returns the origin to record for a directory of the first release. Fails if its log belongs to another
/// server, or if the founders are needed and `begin` does not name them.
pub(crate) fn choose_origin(
    begin: Begin,
    disk: &impl Disk,
    identity: Identity,
) -> Result<Origin, BeginError> {
    let has_snapshot = Wal::inspect(disk, identity)?.snapshot.is_some();
    match begin {
        // A server that joined also got the founders, so it need not be one of them.
        Begin::Found(founders) if !founders.voters.is_empty() => Ok(Origin::Founded(founders)),
        // The configuration in the snapshot replaces that of the founders.
        Begin::Continue | Begin::Join if has_snapshot => Ok(Origin::Joined),
        // A guess, for example from the peers, could make two majorities.
        Begin::Found(_) | Begin::Continue | Begin::Join => Err(io::Error::other(format!(
            "the data of {} is intact, but an earlier version wrote it without the founders of the cluster. \
             Start it once with `Begin::Found` and the configuration that `ServerOptions::genesis` had",
            identity.node
        ))
        .into()),
    }
}
