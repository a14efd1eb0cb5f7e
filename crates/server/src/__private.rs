//! Items for the other crates of raft-play. They are not public API and can change in any release.

pub use crate::file_names::is_server_file;
pub use crate::identity::recovery::{describe_alarm, found_beyond};
pub use crate::machine::applying::{advance_time, apply_command};
#[cfg(feature = "simulation")]
pub use crate::machine::progress::{MachineCallMonitor, RunningMachineCall};
pub use crate::machine::typed::parts::{CompoundValuePart, CompoundValueText, without_field_names};
pub use crate::network::hosts::{is_same_socket, is_wildcard};
#[cfg(feature = "simulation")]
pub use crate::node::image::{export_node, restore_node, restore_sync};
pub use crate::options::require_distinct_addresses;
pub use crate::storage::ownership::{create_folders, inherit_owner};
pub use crate::storage::syncing::sync_new_name;
pub use crate::storage::wal::lost::is_log_lost;
pub use crate::storage::wal::retention::is_log_file;
