//! The key-value service of raft-play, the process of its servers, and its HTTP server.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

#[cfg(feature = "serve")]
pub mod http_client;
#[cfg(feature = "http-server")]
pub mod http_server;
#[cfg(feature = "http-server")]
pub mod network;
#[cfg(feature = "serve")]
#[expect(missing_docs, reason = "only the command line uses it")]
pub mod serve;
#[cfg(feature = "serve")]
pub mod service;
