//! Names of the first release. Each is exported from the module that had it.

/// Earlier name of [`crate::StreamAnswer`].
#[deprecated = "use `StreamAnswer`"]
pub type Told = crate::StreamAnswer;

/// Earlier name of [`crate::ReplicationStatus`].
#[deprecated = "use `ReplicationStatus`"]
pub type FlowStatus = crate::ReplicationStatus;

/// Earlier name of [`crate::node::ClientAnswer`].
#[deprecated = "use `ClientAnswer`"]
pub type ProposalEnd = crate::node::ClientAnswer;

/// Earlier name of [`crate::machine::Inspect`].
///
/// It is deprecated, but Rust can't warn of the alias of a trait.
pub use crate::machine::Inspect as Exhibit;
