//! Names of the first release. Each is exported from the module that had it.

/// Earlier name of [`crate::AnswerMismatch`].
#[deprecated = "use `AnswerMismatch`"]
pub type Unfitting = crate::AnswerMismatch;

/// Earlier name of [`crate::Certainty`].
#[deprecated = "use `Certainty`"]
pub type Sure = crate::Certainty;
