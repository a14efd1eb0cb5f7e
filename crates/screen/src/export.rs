//! The screen as an image or an animation.

pub mod animation;
pub mod picture;
pub(crate) mod screenshot;
