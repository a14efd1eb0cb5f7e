//! All integration tests of this crate, in one program.

#[cfg(feature = "terminal")]
mod lecture;
mod picture;
