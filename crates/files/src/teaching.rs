//! Teaching material. The rest of the crate uses none of it.

#[doc(hidden)]
pub mod course;
pub mod drill;
pub mod homework;
pub mod lecture;
pub mod lookup;
#[doc(hidden)]
pub mod possible;
#[doc(hidden)]
pub mod quiz;
pub mod search;
pub mod sharing;
pub mod slides;
#[doc(hidden)]
pub mod without;
