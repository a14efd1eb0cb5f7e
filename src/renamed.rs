//! Names of the first release. Each is exported from the module that had it.

/// Earlier name of [`crate::save::DocumentError`].
#[deprecated = "use `save::DocumentError`"]
pub type TaskError = crate::save::DocumentError;

/// Earlier name of [`crate::lesson::CommandKind`].
#[deprecated = "use `CommandKind`"]
pub type Deed = crate::lesson::CommandKind;

/// Earlier name of [`crate::playground::Switch`].
#[deprecated = "use `playground::Switch`"]
pub type Switch = crate::playground::Switch;
