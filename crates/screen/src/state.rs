//! The state of the screen: open windows, the selection, and the actions that change them.

pub mod action;
pub mod assignment;
pub mod course;
pub mod explanation;
pub mod first_steps;
pub(crate) mod focus;
pub(crate) mod frame;
pub mod message_list;
mod moment;
pub(crate) mod needs;
pub mod opening;
pub mod overlay;
pub mod prompt;
pub(crate) mod search;
pub mod servers;
pub(crate) mod shown;
pub(crate) mod slide;
pub mod sliders;
pub mod view;
