//! All integration tests of this crate, in one program.

#[cfg(feature = "terminal")]
mod blackboard;
#[cfg(feature = "terminal")]
mod course;
#[cfg(feature = "terminal")]
mod drill;
#[cfg(feature = "terminal")]
mod excursions;
#[cfg(feature = "terminal")]
mod keeping;
#[cfg(feature = "terminal")]
#[path = "common/learner.rs"]
mod learner;
#[cfg(feature = "terminal")]
mod lecture;
#[cfg(feature = "terminal")]
mod levels;
#[cfg(feature = "terminal")]
mod markdown;
#[cfg(feature = "terminal")]
mod panels;
#[cfg(feature = "terminal")]
mod picture;
#[cfg(feature = "terminal")]
mod possible;
#[cfg(feature = "terminal")]
mod stories;
