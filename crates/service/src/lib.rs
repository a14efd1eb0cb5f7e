//! The key-value service of raft-play, the process of its servers, and its HTTP server.
//!
//! **This crate is internal to raft-play, and not meant for outside use.** Use its modules through
//! `raft_play`.

#[doc(hidden)]
pub mod __private;
#[cfg(feature = "serve")]
mod http_client;
#[cfg(feature = "http-server")]
mod http_server;
#[cfg(feature = "http-server")]
mod network;
#[cfg(feature = "serve")]
#[expect(missing_docs, reason = "only the command line uses it")]
mod serve;
#[cfg(feature = "serve")]
pub mod service;
