//! Describes the cluster for the user: servers, messages, decisions and the causes of outcomes.

pub(crate) mod beginner;
pub(crate) mod card_texts;
pub(crate) mod command_prefix;
pub(crate) mod content;
pub(crate) mod decision;
pub(crate) mod election;
pub(crate) mod faults;
pub(crate) mod groups;
pub mod log_file;
pub mod message;
pub mod prediction;
pub(crate) mod request;
pub(crate) mod server;
pub(crate) mod signs;
pub(crate) mod situation;
pub(crate) mod values;
pub(crate) mod verdict;
pub(crate) mod why;
pub(crate) mod word;
