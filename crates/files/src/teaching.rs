//! Teaching material. The rest of the crate uses none of it.

pub mod course;
pub mod drill;
pub mod homework;
pub mod lecture;
pub mod lookup;
pub mod possible;
pub mod quiz;
pub mod search;
pub mod sharing;
pub mod slides;
pub mod without;
