//! Names of the first release. Each is exported from the module that had it.

/// Earlier name of [`crate::save::DocumentError`].
#[deprecated = "use `save::DocumentError`"]
pub type TaskError = crate::save::DocumentError;

/// Earlier name of [`crate::lesson::CommandKind`].
#[deprecated = "use `CommandKind`"]
pub type Deed = crate::lesson::CommandKind;
