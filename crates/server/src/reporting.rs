//! Reports of a server to its operator and its observers.

pub(crate) mod journal;
mod lag;
#[cfg(feature = "metrics")]
pub(crate) mod metrics;
pub(crate) mod report;
pub(crate) mod status;
mod trouble;
