//! The notes of a scene: explanations next to a cluster. Despite its name, this module is not
//! about the lessons of the course.
//!
//! A note is a [`SceneNote`] of a sentence or two. It can ask a question and hold back the answer until
//! the user continues, so that a class can predict what happens. Or it can wait until a
//! [`Condition`] about the cluster or the user's actions is met. The user can always skip it.

pub mod guide;
mod lecture_note;
mod short_form;
mod step;

pub use self::guide::Guide;
pub use self::lecture_note::LectureNote;
pub(crate) use self::lecture_note::TYPED_COMMAND_NEEDS_SCENE_ERROR;
pub(crate) use self::short_form::deserialize_text_or_fields;
pub use self::step::SceneNote;
pub(crate) use self::step::StepFile;
pub use crate::language::command_kind::CommandKind;
pub use crate::language::condition::{Claim, Condition, ConditionError, EntryPlace, Fact, Watch};
