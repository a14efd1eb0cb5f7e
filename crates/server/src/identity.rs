//! The identity of a server and of its cluster, stored in small files beside the log.
//!
//! A server with an empty directory is either new or has lost its data. The directory can't tell, so the
//! caller states it with `Begin`, and the peers [object](lost_folder) if they know better. Small files
//! support this:
//!
//! - `origin` holds the founding configuration. It is written after the empty log and before the first
//!   start. So a directory with `origin` and without a log has lost its log.
//! - `founding` holds the cluster ID. `has-founding` distinguishes a folder that has lost `founding` from an
//!   old folder that never had it.
//! - `addresses` holds what is known of the other servers.
//! - `starts` counts the starts of the server.
//! - `owner` holds the server's ID if the application provides the store. Our own log has it in its headers.
//! - `newest-segment` names the newest segment of the log, and how much of it was synced when the log was
//!   last closed. It is written before the first batch of a segment, so that a write needs no additional
//!   sync. After a crash, damage to the last batches can still look like a torn write.
//! - `alarm` exists if the server has learned of lost data, and must not start again.
//! - `cluster`, in the directory of a `Cluster`, records that all its servers were founded.
//!
//! A server that joined does not vote before it knows a configuration. If its ID had belonged to a voter
//! that lost its disk, its vote could undo what that voter had acknowledged.

pub(crate) mod addresses;
pub(crate) mod adoption;
pub(crate) mod alarm;
pub(crate) mod begin;
pub(crate) mod founding;
pub(crate) mod lost_folder;
pub(crate) mod newcomers;
pub(crate) mod owner;
pub(crate) mod recovery;
pub(crate) mod side_file;
pub(crate) mod starts;
