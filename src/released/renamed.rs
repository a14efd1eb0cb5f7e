//! Names of the first release. Each is exported from the module that had it.

/// Earlier name of [`raft_simulator::playground::Switch`].
#[deprecated = "use `playground::Switch`"]
pub type Switch = raft_simulator::playground::Switch;
