//! Servers that are programs of the user, in any language.
//!
//! A program is a state machine without clock, network and disk: the world provides them. The
//! protocol is described in `docs/PROTOCOL.md`, and the types here have the same names and meaning.
//! Implementations of [`Program`] convert them to text.

mod disk;
mod events;
mod recorded;
mod server;
mod snapshots;
mod state;
mod translation;
mod tutor;
mod view;

pub(super) use self::recorded::ReplayedStep;
pub(super) use self::server::{ProgramInput, ProgramServer, ProgramStep};
pub(super) use self::state::{OutgoingMessage, ProgramServerState};
pub(super) use self::translation::RawProgramMessage;
pub use self::tutor::{Difference, StepRule, WrongStep};

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::{Entries, LogIndex, LogPosition, NodeId, Term};
use raft_consensus::{RoleName, TimerChange};

use super::recording::{RecordedPrint, Recording};

/// A program that runs as a server.
pub trait Program: Send {
    /// Passes an event to the program, and returns its answer.
    ///
    /// `after` is the program's previous event, or `None` for a new process. It can be any earlier
    /// event, because the user can go back in time. The same event after the same events must get
    /// the same answer.
    ///
    /// # Errors
    ///
    /// If the program did not answer, or if its answer does not follow the protocol.
    fn handle(
        &mut self,
        after: Option<EventId>,
        event: &ProgramEvent,
    ) -> Result<(EventId, Arc<ProgramAnswer>), ProgramFailure>;

    /// Like [`handle`](Self::handle), for programs that can have a clock of their own. `now` is the
    /// time since the server's last start. Such a program is woken by
    /// [`HeartbeatTimeout`](ProgramEvent::HeartbeatTimeout).
    ///
    /// # Errors
    ///
    /// As for `handle`.
    fn handle_at(
        &mut self,
        after: Option<EventId>,
        event: &ProgramEvent,
        _now: Duration,
    ) -> Result<TimedAnswer, ProgramFailure> {
        self.handle(after, event).map(|(id, answer)| (id, answer, None))
    }

    /// Returns the recording that supplies this server's steps, or `None` for a live program.
    fn recording(&self) -> Option<Arc<Recording>> {
        None
    }

    /// Returns the lines that were printed during the [`recording`](Self::recording), in order.
    fn prints(&self) -> Arc<[RecordedPrint]> {
        Arc::default()
    }
}

/// The ID of an event, the answer to it, and the program's clock if it has one.
pub type TimedAnswer = (EventId, Arc<ProgramAnswer>, Option<ProgramClock>);

/// The part of an answer that only a program with a clock has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProgramClock {
    /// Time at which the program wants to be woken, measured from its last start.
    pub wake_at: Option<Duration>,
    /// True if the program has not yet decided whether it accepts the proposed command.
    pub accepts_later: bool,
}

/// Starts the programs that the user named, once for each new world.
pub trait ProgramSource: fmt::Debug + Send + Sync {
    /// Starts the programs of a cluster with this number of servers. Servers without a program run
    /// the algorithm of this crate.
    ///
    /// # Errors
    ///
    /// Returns a sentence for the user if a program can't start.
    fn start(&self, nodes: u64) -> Result<BTreeMap<NodeId, Box<dyn Program>>, String>;

    /// Returns the options of the command line that name the programs, each after a space.
    fn options(&self) -> String;

    /// True if the servers replay a recording, so that commands can't change what they do.
    fn is_recording(&self) -> bool {
        false
    }
}

/// A mistake of a program. It stops the server and time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProgramFailure {
    /// The mistake, as a sentence without a full stop. Quotes the wrong line.
    pub reason: String,
    /// Lines that the program printed to standard error since its last answer.
    pub printed: Vec<String>,
}

impl From<String> for ProgramFailure {
    fn from(reason: String) -> Self {
        Self {
            reason,
            printed: Vec::new(),
        }
    }
}

/// Identifies an event together with all events that the program handled before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EventId(pub u32);

/// An event that a program receives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProgramEvent {
    /// The server starts, for the first time or after a crash.
    Start {
        /// Its ID.
        id: NodeId,
        /// All servers of the cluster.
        servers: Vec<NodeId>,
        /// The last value that the program saved, as JSON.
        saved: Option<Arc<str>>,
    },
    /// The election timer has run out.
    ElectionTimeout,
    /// The heartbeat timer has run out.
    HeartbeatTimeout,
    /// A client proposes a command.
    Propose {
        /// The command.
        command: String,
    },
    /// The state machine has saved its state, so that the log can begin later (§7).
    Snapshot {
        /// Last entry that the snapshot covers.
        last: LogIndex,
        /// The state.
        data: Arc<str>,
    },
    /// Another server sent a request.
    Request {
        /// The other server.
        from: NodeId,
        /// Number of the request, which the response must name.
        request_id: u64,
        /// The request.
        message: MessageBody,
    },
    /// Another server answered a request.
    Response {
        /// The other server.
        from: NodeId,
        /// The response.
        message: MessageBody,
        /// The request that it answers.
        request: MessageBody,
    },
}

impl ProgramEvent {
    /// Returns the name of the event in the protocol.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Start { .. } => "start",
            Self::ElectionTimeout => "election_timeout",
            Self::HeartbeatTimeout => "heartbeat_timeout",
            Self::Propose { .. } => "propose",
            Self::Snapshot { .. } => "snapshot",
            Self::Request { .. } | Self::Response { .. } => "receive",
        }
    }
}

/// Content of a message to a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MessageBody {
    /// JSON text of another program. It is passed on unchanged.
    Text(Arc<str>),
    /// Message of a server that is not a program.
    Rpc(Rpc),
}

/// A message of Figure 2.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rpc {
    /// `RequestVote`.
    RequestVote {
        /// The candidate's term.
        term: Term,
        /// The candidate.
        candidate: NodeId,
        /// Last entry in its log.
        last: LogPosition,
    },
    /// `RequestVoteResponse`.
    RequestVoteResponse {
        /// The voter's term.
        term: Term,
        /// True if the candidate received the vote.
        vote_granted: bool,
    },
    /// `AppendEntries`.
    AppendEntries {
        /// The leader's term.
        term: Term,
        /// The leader.
        leader: NodeId,
        /// The entry before the new ones.
        previous: LogPosition,
        /// The new entries. The first one has the index after `previous`.
        entries: Entries,
        /// The leader's commit index.
        commit: LogIndex,
    },
    /// `AppendEntriesResponse`.
    AppendEntriesResponse {
        /// The follower's term.
        term: Term,
        /// True if the follower's log contains the entry before the new ones.
        success: bool,
        /// After a failed consistency check: first index at which the logs can differ.
        conflict: Option<LogIndex>,
    },
    /// `InstallSnapshot`, with the whole snapshot.
    InstallSnapshot {
        /// The leader's term.
        term: Term,
        /// The leader.
        leader: NodeId,
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// The state of the state machine.
        data: Arc<str>,
    },
    /// `InstallSnapshotResponse`.
    InstallSnapshotResponse {
        /// The follower's term.
        term: Term,
    },
}

impl Rpc {
    /// Returns the name of the message in the protocol.
    pub fn name(&self) -> &'static str {
        match self {
            Self::RequestVote { .. } => "RequestVote",
            Self::RequestVoteResponse { .. } => "RequestVoteResponse",
            Self::AppendEntries { .. } => "AppendEntries",
            Self::AppendEntriesResponse { .. } => "AppendEntriesResponse",
            Self::InstallSnapshot { .. } => "InstallSnapshot",
            Self::InstallSnapshotResponse { .. } => "InstallSnapshotResponse",
        }
    }

    /// Returns the sender's term.
    pub fn term(&self) -> Term {
        match self {
            Self::RequestVote { term, .. }
            | Self::RequestVoteResponse { term, .. }
            | Self::AppendEntries { term, .. }
            | Self::AppendEntriesResponse { term, .. }
            | Self::InstallSnapshot { term, .. }
            | Self::InstallSnapshotResponse { term } => *term,
        }
    }

    /// True for responses.
    pub fn is_response(&self) -> bool {
        matches!(
            self,
            Self::RequestVoteResponse { .. }
                | Self::AppendEntriesResponse { .. }
                | Self::InstallSnapshotResponse { .. }
        )
    }
}

/// Answer of a program to an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgramAnswer {
    /// Messages to other servers.
    pub send: Vec<ProgramMessage>,
    /// Change of the election timer.
    pub election: Option<TimerChange>,
    /// Change of the heartbeat timer.
    pub heartbeat: Option<TimerChange>,
    /// JSON value to write to disk.
    pub save: Option<Arc<str>>,
    /// The state after the event.
    pub state: ReportedState,
    /// Position of the proposed command in the log, if the program accepted it.
    pub accepted: Option<LogPosition>,
    /// True if the program can take snapshots. Only answers to a start say so.
    pub takes_snapshots: bool,
    /// True if the program can save and restore all its variables. Only answers to a start say so.
    pub can_dump: bool,
    /// Lines that the program printed to standard error.
    pub printed: Vec<String>,
}

impl ProgramAnswer {
    /// Creates an answer that only reports a state.
    pub fn silent(state: ReportedState) -> Self {
        Self {
            send: Vec::new(),
            election: None,
            heartbeat: None,
            save: None,
            state,
            accepted: None,
            takes_snapshots: false,
            can_dump: false,
            printed: Vec::new(),
        }
    }
}

/// A message that a program sends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgramMessage {
    /// Receiver.
    pub to: NodeId,
    /// Number of the request that the message answers.
    pub reply_to: Option<u64>,
    /// Content.
    pub rpc: Rpc,
    /// The same as JSON, with all fields that the program added.
    pub text: Arc<str>,
}

/// The state that a program reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportedState {
    /// Role: follower, candidate or leader.
    pub role: RoleName,
    /// `currentTerm`.
    pub term: Term,
    /// `votedFor`.
    pub vote: Option<NodeId>,
    /// Last entry that the snapshot covers: `lastIncludedIndex` and `lastIncludedTerm`.
    pub base: LogPosition,
    /// The end of the log. All entries before it are the same as in the previous answer. The answer
    /// to a start contains the whole log.
    pub log_end: Entries,
    /// `commitIndex`.
    pub commit: LogIndex,
    /// `nextIndex` and `matchIndex` of the other servers, if the program reported them.
    pub progress: BTreeMap<NodeId, (LogIndex, LogIndex)>,
}
