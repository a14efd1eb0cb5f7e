//! Raft servers for your own state machine. Start with [`Machine`]: you write a struct and one function.
//!
//! ```
//! use raft_server::{Cluster, Machine, Typed};
//!
//! #[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
//! struct Party {
//!     guests: Vec<String>,
//! }
//!
//! impl Machine for Party {
//!     type Command = String;
//!     type Answer = usize;
//!
//!     fn apply(&mut self, guest: String) -> usize {
//!         self.guests.push(guest);
//!         self.guests.len()
//!     }
//! }
//!
//! let cluster = Cluster::local(3, Typed::<Party>::default)?;
//! let party = cluster.servers()[0].handle::<Party>()?;
//! assert_eq!(party.execute("Ann".to_owned()).wait()?, 1);
//! assert_eq!(party.read(|state| state.guests.len()).wait()?, 1);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | to | use |
//! |---|---|
//! | write a state machine | [`Machine`], and [`Context`] for fencing tokens and leases |
//! | run servers in separate processes | [`TcpCluster`] |
//! | run servers in one process, for tests | [`Cluster`] |
//! | execute commands, read, and wait for changes | [`Handle`] |
//! | change the members, or see the status | [`Client`] |
//! | choose all options, a store or a network | [`Server`], [`ServerOptions`] and [`Transport`] |
//! | keep a large state, or one on disk | [`StateMachine`](machine::StateMachine) and [`SessionClient`] |
//!
//! # Threads
//!
//! The main thread of a server collects all waiting inputs: messages, client requests and finished
//! syncs. It processes them as one batch, with one write, one sync and usually one message per
//! follower. The other threads are:
//!
//! - A sync thread. It writes and syncs the log. Writes that arrive during a sync share the next one (group
//!   commit). Servers without a disk have no such thread.
//! - An apply thread. It restores the state machine from snapshots. If [`ServerOptions::applying`] is
//!   [`Applying::Apart`], it also applies commands and answers queries. It always answers slow queries.
//! - A snapshot thread. It writes snapshot files.
//! - A read thread. It fetches entries that are only on the disk, for example for a follower that lags.

mod client;
mod cluster;
mod engine;
mod file_names;
mod identity;
pub mod machine;
mod network;
#[doc(hidden)]
pub mod node;
mod observer;
mod options;
mod reporting;
mod server;
mod stderr_log;
#[doc(hidden)]
pub mod storage;
mod store_suite;
mod tcp_cluster;
pub mod wire;

#[doc(no_inline)]
pub use bytes::Bytes;
#[doc(hidden)]
pub use file_names::is_server_file;
#[doc(hidden)]
pub use network::hosts::{is_same_socket, is_wildcard};
#[doc(no_inline)]
pub use raft_consensus as consensus;
#[doc(no_inline)]
pub use raft_consensus::types;

pub use client::Client;
pub use client::call::Call;
pub use client::error::AskError;
pub use client::handle::Handle;
pub use client::session_client::SessionClient;
pub use client::snapshot_ticket::{SnapshotTicket, TakeSnapshotError};
pub use client::streams::Stream;
pub use client::ticket::{Changed, Done, ReadDone, Ticket};
pub use client::typed::TypedError;
pub use client::watch::Watch;
pub use cluster::{Cluster, ClusterError};
pub use engine::mailbox::{LinkId, Mailbox, StreamAnswer};
pub use identity::begin::{Begin, BeginError, Origin};
pub use identity::recovery::Recovery;
#[doc(inline)]
pub use machine::{Cache, Context, Machine, Typed};
pub use network::links::LinkError;
#[cfg(feature = "tls")]
pub use network::tcp::{MutualTls, TlsStream};
pub use network::tcp::{PlainTcp, StreamLayer, TcpLinks, TcpTransport, TrustedNetwork, UnprotectedLinkError};
#[doc(hidden)]
pub use network::tcp::{check_link_address, is_loopback};
pub use network::transport::{ByteLinks, LocalNetwork, Transport};
pub use node::shortage::Shortage;
#[doc(inline)]
pub use node::{Applying, ClientAnswer, Sent};
pub use options::ServerOptions;
#[doc(hidden)]
pub use reporting::journal::{JournalPage, JournalWrite, NodeState, Step, Summary, unix_time};
pub use reporting::status::{Health, PeerStatus, ReplicationStatus, Status};
pub use server::{Ended, Server, ServerError, ServerFailure};
#[doc(inline)]
pub use storage::wal::WalOptions;
pub use store_suite::check_store;
pub use tcp_cluster::{TcpCluster, TcpClusterError};
