//! The file `alarm`, which keeps a server from starting after it has learned of lost data.
//!
//! A service manager restarts a server that has stopped. Without this file, the new process would know
//! nothing of the trouble:
//!
//! - Two founders with [lost folders](super::lost_folder) would elect each other while no peer objects.
//! - A server learns its commit index again after each start. Until then, a leader that lacks committed
//!   entries could overwrite their only copy.
//!
//! Only a [recovery](super::recovery) deletes the file.

use std::io;

use raft_consensus::types::NodeId;
use raft_consensus::types::disk::Disk;
use serde::{Deserialize, Serialize};

use crate::identity::side_file;

pub(crate) const FILE: &str = "alarm";

/// The reason why a server must not start again. This is the content of the file.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename = "Alarm")]
pub(crate) enum DataLossAlarm {
    /// The folder is new, but `witness` has seen this server take part in the cluster.
    LostFolder { witness: NodeId },
    /// The log of `leader` has contradicted an entry that this server knew to be committed.
    ContradictedCommit { leader: NodeId },
}

impl DataLossAlarm {
    /// Says what has happened to the server `node`, and what the operator must do.
    pub(crate) fn describe_with_advice(self, node: NodeId) -> String {
        match self {
            Self::LostFolder { witness } => format!(
                "{witness} has seen {node} take part in this cluster, but this folder is new. So {node} has lost \
                 its votes and its entries, and must not run again. Remove {node} from the cluster, which needs a \
                 running majority. Without one, recover the cluster from a server that still has its data. Then \
                 delete this folder, and let a new server join. To found a new cluster instead, stop all old \
                 servers first, and use empty folders"
            ),
            Self::ContradictedCommit { leader } => format!(
                "the leader {leader} has contradicted an entry that {node} knew to be committed. {node} may have \
                 the only copy of acknowledged writes, which a start would overwrite. Stop all servers, and copy \
                 their folders. Then choose whose data to keep: that of {node}, or that of {leader}. If you have just \
                 recovered {leader}, choose {leader} again. Recover the cluster from that server's folder, with \
                 `serve --recover` or `Recovery`: continue alone, and let the others join with empty folders. If \
                 {leader} has a majority without {node}, you can instead start the other servers, remove {node}, \
                 and let a new server join"
            ),
        }
    }
}

/// Stores the alarm durably.
pub(crate) fn record(disk: &mut impl Disk, alarm: DataLossAlarm) -> io::Result<()> {
    side_file::write(disk, FILE, &alarm)
}

/// Returns an error with advice if the server `node` must not start from this disk.
pub(crate) fn check(disk: &impl Disk, node: NodeId) -> io::Result<()> {
    match side_file::read::<DataLossAlarm>(disk, FILE)? {
        Some(alarm) => Err(io::Error::other(alarm.describe_with_advice(node))),
        None => Ok(()),
    }
}

/// Deletes the alarm durably, so that the server can start again.
pub(crate) fn clear(disk: &mut impl Disk) -> io::Result<()> {
    if side_file::exists(disk, FILE)? {
        disk.remove(FILE)?;
        disk.sync_directory()?;
    }
    Ok(())
}
