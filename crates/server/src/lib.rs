//! A Raft server on threads, for an application with its own state machine.
//!
//! ```
//! use raft_server::machine::KeyValue;
//! use raft_server::Cluster;
//!
//! let cluster = Cluster::local(3, KeyValue::default)?;
//! let leader = cluster.wait_for_leader();
//! let done = leader.propose_command("x=1").wait()?;
//! let read = leader.read("x").wait()?;
//! assert_eq!(&read.answer[..], b"1");
//! assert!(read.applied >= done.index);
//! cluster.shutdown();
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! - [`Server`] is one server, and [`Cluster`] several in one process. A [`Client`] sends requests,
//!   and a [`Watch`] waits for changes of the status. The commands of a [`SessionClient`] take effect
//!   exactly once.
//! - [`Begin`] says if a server founds a cluster, joins one, or continues.
//! - [`StateMachine`](crate::machine::StateMachine) is the trait that your application implements.
//! - [`Transport`] sends messages. [`LocalNetwork`] does so within a process, and [`ByteLinks`]
//!   does it with encoded messages. [`TcpLinks`] connect servers in different processes.
//!
//! # Threads
//!
//! The main thread of a server collects all waiting inputs: messages, client requests and finished
//! syncs. It processes them as one batch, with one write, one sync and usually one message per
//! follower. The other threads are:
//!
//! - A sync thread. Writes that arrive during a sync share the next one (group commit). Servers
//!   without a disk have no such thread.
//! - An apply thread. It restores the state machine from snapshots. If [`ServerOptions::applying`]
//!   says so, it also applies commands.
//! - A snapshot thread. It writes snapshot files.

mod addresses;
mod adoption;
mod apply;
mod begin;
mod client;
mod clock;
mod cluster;
mod error;
mod founding;
mod handle;
mod journal;
mod links;
pub mod machine;
mod mailbox;
#[cfg(feature = "metrics")]
mod metrics;
pub mod node;
mod observer;
mod open_requests;
mod options;
mod recovery;
mod renamed;
mod report;
mod run;
mod session_client;
mod side_file;
mod snapshots;
mod starts;
mod status;
pub mod storage;
mod streams;
mod sync;
mod tcp;
mod ticket;
mod timers;
mod transfer;
mod transport;
mod watch;
pub mod wire;

/// The algorithm.
pub use raft_consensus as consensus;
pub use raft_consensus::types;

pub use begin::{Begin, BeginError, Origin};
pub use client::Client;
pub use cluster::{Cluster, ClusterError};
pub use error::AskError;
pub use handle::{Ended, Server, ServerError, ServerFailure};
pub use journal::{JournalPage, JournalWrite, NodeState, Step, Summary, unix_time};
pub use links::LinkError;
pub use mailbox::{LinkId, Mailbox, StreamAnswer};
pub use options::ServerOptions;
pub use recovery::Recovery;
pub use session_client::SessionClient;
pub use status::{Health, PeerStatus, ReplicationStatus, Status};
pub use streams::Stream;
#[cfg(feature = "tls")]
pub use tcp::{MutualTls, TlsStream};
pub use tcp::{PlainTcp, StreamLayer, TcpLinks, TcpTransport};
pub use ticket::{Changed, Done, ReadDone, Ticket};
pub use transport::{ByteLinks, LocalNetwork, Transport};
pub use watch::Watch;

#[expect(deprecated, reason = "released names stay")]
pub use crate::renamed::{FlowStatus, Told};
