//! Names of earlier releases. Each is exported from the module that had it.

/// Earlier name of [`crate::fuzz::LastGoodState`].
#[deprecated = "use `LastGoodState`"]
pub type Brink = crate::fuzz::LastGoodState;

/// Earlier name of [`crate::fuzz::RepeatMethod`].
#[deprecated = "use `RepeatMethod`"]
pub type Twin = crate::fuzz::RepeatMethod;

/// Earlier name of [`crate::playground::TraceEvent`].
#[deprecated = "use `TraceEvent`"]
pub type Happening = crate::playground::TraceEvent;

/// Earlier name of [`crate::playground::RequestOutcome`].
#[deprecated = "use `RequestOutcome`"]
pub type Told<'a> = crate::playground::RequestOutcome<'a>;

/// Earlier name of [`crate::playground::ClusterView`]. It is not a snapshot in the sense of Raft.
#[deprecated = "use `ClusterView`"]
pub type Snapshot = crate::playground::ClusterView;
