//! The environments that the user interface runs in: a full-screen terminal with file storage, a
//! line-based prompt (REPL), and a web page.

#[cfg(feature = "terminal")]
pub mod disk;
#[cfg(feature = "terminal")]
pub mod event_loop;
#[cfg(feature = "terminal")]
mod listing;
pub mod page;
#[cfg(feature = "terminal")]
pub mod repl;
#[cfg(feature = "terminal")]
mod slots;
#[cfg(feature = "terminal")]
pub mod speaker;
#[cfg(feature = "terminal")]
pub mod terminal;
