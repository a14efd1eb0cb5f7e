//! The log of another implementation of Raft, as steps that a world can show.
//!
//! A recorded server is a program without answers of its own: its states and messages come from the
//! log. So the screen, the Story and the checks treat it like any other program.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::RoleName;
use raft_consensus::types::{Configuration, Entries, LogIndex, LogPosition, NodeId, Term, VirtualTime};

use super::program::{
    EventId, Program, ProgramAnswer, ProgramEvent, ProgramFailure, ProgramSource, ReportedState, Rpc,
    StepRule,
};
use crate::check::Property;

/// The steps of a log, in order.
#[derive(Debug)]
pub struct Recording {
    /// Name of the log, for messages.
    pub name: String,
    /// Number of servers.
    pub servers: u64,
    /// All steps, in order of time.
    pub steps: Vec<RecordedStep>,
    /// The parts of the states that are unknown for some server at some step.
    pub unknown: Unknown,
    /// True if the log contains everything that a comparison with our algorithm needs: each state
    /// from the start on, and each message.
    pub is_complete: bool,
}

impl Recording {
    /// True if the log contains the facts that the check of a property needs, at one of its steps.
    pub fn checks(&self, property: Property, step: &RecordedStep) -> bool {
        let (own, any) = (step.unknown, self.unknown);
        let needed: &[bool] = match property {
            Property::ElectionSafety => &[own.role, own.term],
            Property::VoteUnique => &[own.term, own.vote],
            Property::TermMonotonic => &[own.term],
            Property::LogMatching => &[own.log],
            Property::LeaderAppendOnly => &[own.role, own.term, own.log],
            Property::StateMachineSafety | Property::IndexOrder | Property::SnapshotEqualsPrefix => {
                &[own.log, own.commit]
            }
            Property::LeaderCompleteness => &[own.term, own.log],
            Property::CommitOnDurableQuorum => &[own.commit, any.term, any.log],
            Property::DurableBeforeSent | Property::AcknowledgedDurable => &[!self.is_complete],
            // Logs say nothing about clients and disks, and can begin at any moment.
            _ => &[true],
        };
        !needed.contains(&true)
    }
}

/// A step of a server.
#[derive(Clone, Debug)]
pub struct RecordedStep {
    /// Time of the step.
    pub at: VirtualTime,
    /// Number of the line in the log, from 1.
    pub line: usize,
    /// The server.
    pub node: NodeId,
    /// Cause of the step.
    pub cause: Cause,
    /// The state after the step. Unknown parts have their initial value.
    pub state: ReportedState,
    /// The parts of the state that the log does not contain.
    pub unknown: Unknown,
    /// The configuration that the server uses. `None` if the log never names the voters. Then all
    /// servers vote.
    pub configuration: Option<Arc<Configuration>>,
    /// Messages that the server sent.
    pub sent: Vec<RecordedMessage>,
}

/// A line that was printed during a recording.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RecordedPrint {
    /// When it was printed.
    pub at: VirtualTime,
    /// Number of steps before it.
    pub after: usize,
    /// The server, or `None` for a line that is shown as it is.
    pub node: Option<NodeId>,
    /// The line.
    pub text: String,
    /// `Some` if the line describes a mistake of its server.
    pub(super) mistake: Option<RecordedRaftMistake>,
    /// `Some` if the line describes a change of the network. Each running server has those that it reaches.
    pub(super) reached: Option<BTreeMap<NodeId, BTreeSet<NodeId>>>,
}

/// Makes a line the description of a network in which each running server reaches these, with itself.
pub fn with_network(print: RecordedPrint, reached: BTreeMap<NodeId, BTreeSet<NodeId>>) -> RecordedPrint {
    RecordedPrint {
        reached: Some(reached),
        ..print
    }
}

/// A mistake that the writer of a log has found, because it sees more than the log contains.
#[derive(Clone, Copy, Debug)]
pub enum RecordedRaftMistake {
    /// A rule of Figure 2 is broken.
    WrongStep(StepRule),
    /// A guarantee is violated.
    Violation(Property),
}

impl RecordedRaftMistake {
    /// Makes a line the description of this mistake.
    pub fn of(self, print: RecordedPrint) -> RecordedPrint {
        RecordedPrint {
            mistake: Some(self),
            ..print
        }
    }
}

impl RecordedPrint {
    /// Stands for `None` where a server is needed.
    pub(crate) const NOBODY: NodeId = NodeId::new(0);

    /// Creates a line.
    pub fn new(at: VirtualTime, after: usize, node: Option<NodeId>, text: String) -> Self {
        Self {
            at,
            after,
            node,
            text,
            mistake: None,
            reached: None,
        }
    }
}

/// Cause of a step.
#[derive(Clone, Debug)]
pub enum Cause {
    /// The server started.
    Start,
    /// The server stopped.
    Stop,
    /// The election timer has run out.
    ElectionTimeout,
    /// The heartbeat timer has run out.
    HeartbeatTimeout,
    /// A client proposed a command.
    Propose(String),
    /// The server took a snapshot.
    Snapshot,
    /// The server received a message. The number is that of the [`RecordedMessage`].
    Receive(usize),
    /// The log does not say it.
    Unknown,
}

/// A message between two servers.
#[derive(Clone, Debug)]
pub struct RecordedMessage {
    /// Number of the message in the log.
    pub number: usize,
    /// Sender.
    pub from: NodeId,
    /// Receiver.
    pub to: NodeId,
    /// Content.
    pub rpc: Rpc,
    /// Time of arrival. `None` if the log contains no receipt.
    pub arrives: Option<VirtualTime>,
}

/// The parts of a server's state that a log does not contain. The screen shows them as unknown.
#[expect(clippy::struct_excessive_bools, reason = "independent parts of a state")]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Unknown {
    /// The role.
    pub role: bool,
    /// The current term.
    pub term: bool,
    /// The vote.
    pub vote: bool,
    /// The log entries.
    pub log: bool,
    /// The commit index.
    pub commit: bool,
}

impl Unknown {
    /// Everything is unknown.
    pub const ALL: Self = Self {
        role: true,
        term: true,
        vote: true,
        log: true,
        commit: true,
    };

    /// Returns the parts that are unknown in at least one of the two.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        Self {
            role: self.role || other.role,
            term: self.term || other.term,
            vote: self.vote || other.vote,
            log: self.log || other.log,
            commit: self.commit || other.commit,
        }
    }

    /// Returns the names of the unknown parts in the protocol.
    pub fn names(self) -> Vec<&'static str> {
        let parts = [
            (self.role, "role"),
            (self.term, "currentTerm"),
            (self.vote, "votedFor"),
            (self.log, "log"),
            (self.commit, "commitIndex"),
        ];
        let unknown = parts.iter().filter(|(is_unknown, _)| *is_unknown);
        unknown.map(|(_, name)| *name).collect()
    }
}

/// The servers of a recording, in the place of programs.
#[derive(Clone, Debug)]
pub struct RecordedServers(pub Arc<Recording>);

impl RecordedServers {
    /// Returns these servers with what they have printed.
    pub fn printing(&self, prints: Arc<[RecordedPrint]>) -> Arc<dyn ProgramSource> {
        Arc::new(RecordingStubProgram(Arc::clone(&self.0), prints))
    }
}

impl ProgramSource for RecordedServers {
    fn start(&self, nodes: u64) -> Result<BTreeMap<NodeId, Box<dyn Program>>, String> {
        self.printing(Arc::default()).start(nodes)
    }

    fn options(&self) -> String {
        String::new()
    }

    fn is_recording(&self) -> bool {
        true
    }
}

#[derive(Clone, Debug)]
struct RecordingStubProgram(Arc<Recording>, Arc<[RecordedPrint]>);

impl ProgramSource for RecordingStubProgram {
    fn start(&self, _: u64) -> Result<BTreeMap<NodeId, Box<dyn Program>>, String> {
        let servers =
            (1..=self.0.servers).map(|id| (NodeId::new(id), Box::new(self.clone()) as Box<dyn Program>));
        Ok(servers.collect())
    }

    fn options(&self) -> String {
        String::new()
    }

    fn is_recording(&self) -> bool {
        true
    }
}

impl Program for RecordingStubProgram {
    fn handle(
        &mut self,
        _: Option<EventId>,
        event: &ProgramEvent,
    ) -> Result<(EventId, Arc<ProgramAnswer>), ProgramFailure> {
        if !matches!(event, ProgramEvent::Start { .. }) {
            return Err(format!("{} is a log, which can't answer new events", self.0.name).into());
        }
        // Before its first line, nothing is known about a server.
        let state = ReportedState {
            role: RoleName::Follower,
            term: Term::default(),
            vote: None,
            base: LogPosition::default(),
            log_end: Entries::empty(LogIndex::new(1)),
            commit: LogIndex::GENESIS,
            progress: BTreeMap::new(),
        };
        Ok((EventId(0), Arc::new(ProgramAnswer::silent(state))))
    }

    fn recording(&self) -> Option<Arc<Recording>> {
        Some(Arc::clone(&self.0))
    }

    fn prints(&self) -> Arc<[RecordedPrint]> {
        Arc::clone(&self.1)
    }
}
