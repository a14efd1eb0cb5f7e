//! Names of the first release. Each is exported from the module that had it.

/// Earlier name of [`crate::playground::Switch`].
#[deprecated = "use `playground::Switch`"]
pub type Switch = crate::playground::Switch;
