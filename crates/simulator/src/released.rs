//! Names of the first release. Each is exported from the module that had it.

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
