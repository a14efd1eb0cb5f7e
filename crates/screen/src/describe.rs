//! The meaning of a moment: what messages say, and what can happen next.

pub(crate) mod beginner;
pub(crate) mod card_texts;
pub(crate) mod content;
pub(crate) mod decision;
pub(crate) mod election;
pub(crate) mod faults;
pub(crate) mod groups;
pub mod message;
pub mod prediction;
pub(crate) mod request;
pub(crate) mod server;
pub(crate) mod signs;
pub(crate) mod situation;
pub(crate) mod values;
pub(crate) mod verdict;
pub(crate) mod why;
