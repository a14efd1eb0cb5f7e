//! Teaching material. The rest of the crate uses none of it.

#[doc(hidden)]
pub mod course;
pub(crate) mod drill;
pub mod homework;
pub mod lecture;
pub(crate) mod lookup;
#[doc(hidden)]
pub mod possible;
#[doc(hidden)]
pub mod quiz;
pub(crate) mod search;
pub(crate) mod sharing;
pub(crate) mod slides;
#[doc(hidden)]
pub mod without;
