//! Types that all layers share: IDs, log entries, messages, client requests and the disk interface.
//!
//! These types contain no rules of the algorithm. Two layers that exchange data depend on this
//! module, not on each other.

mod chunked_vec;
mod client_request;
mod configuration;
pub mod disk;
mod entry;
mod id;
mod log_index_map;
mod message;
mod node_map;
mod route;
mod session;
mod snapshot;
mod time;

pub use chunked_vec::ChunkedVec;
pub use client_request::{
    Caller, ChangeRefusal, ClientRequest, Forward, ForwardResponse, ProposalOutcome, ProposalRefusal,
    ReadWay, RemoteCaller, TransferRefusal,
};
pub use configuration::{Configuration, JoinToken, MembershipChange, majority_of};
pub use entry::{Entries, Entry, Payload};
pub use id::{
    ClusterId, Incarnation, LogIndex, LogPosition, NodeId, ProposalId, Round, SerialNumber, SessionId, Term,
    WriteSequence,
};
pub use log_index_map::LogIndexMap;
pub use message::{
    AppendEntries, AppendEntriesResponse, ElectionOrigin, Envelope, InstallSnapshot, InstallSnapshotResponse,
    Message, MessageKind, RequestPreVote, RequestPreVoteResponse, RequestVote, RequestVoteResponse,
    TimeoutNow,
};
pub use node_map::NodeMap;
pub use route::{Address, Gossip, Route, RouteNews, RouteVersion};
pub use session::SessionCommand;
pub use snapshot::{Snapshot, SnapshotData, SnapshotReader, StoredSnapshot};
pub use time::{ClusterTime, LocalTime, VirtualTime};
