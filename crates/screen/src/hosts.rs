//! The places where the screen runs: a terminal with its disk, a prompt, and a web page.

#[cfg(feature = "terminal")]
pub mod disk;
#[cfg(feature = "terminal")]
pub mod event_loop;
#[cfg(feature = "terminal")]
mod listing;
pub mod page;
#[cfg(feature = "terminal")]
pub(crate) mod repl;
#[cfg(feature = "terminal")]
mod slots;
#[cfg(feature = "terminal")]
pub mod speaker;
#[cfg(feature = "terminal")]
pub mod terminal;
