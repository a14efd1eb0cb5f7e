//! The cluster on the screen, and the position in its time.

pub mod backend;
pub mod clock;
pub mod compare;
pub mod filter;
pub(crate) mod harm;
pub(crate) mod machine;
#[cfg(feature = "terminal")]
pub mod observed;
pub mod position;
pub mod progress;
pub mod session;
pub mod simulated;
pub mod speed;
pub(crate) mod start;
pub mod story;
pub(crate) mod values;
