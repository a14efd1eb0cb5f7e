//! Exports the screen as an image or an animation, and slides as HTML.

pub mod animation;
pub mod handout;
pub(crate) mod html;
pub mod picture;
pub(crate) mod screenshot;
