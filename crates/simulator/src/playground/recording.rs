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
        // Some checks need only the state of this step, and others the states of all servers.
        let unknown_here = step.unknown;
        let unknown_anywhere = self.unknown;
        // One flag for each fact that the check needs: true if the log lacks it.
        let is_missing: &[bool] = match property {
            Property::ElectionSafety => &[unknown_here.role, unknown_here.term],
            Property::VoteUnique => &[unknown_here.term, unknown_here.vote],
            Property::TermMonotonic => &[unknown_here.term],
            Property::LogMatching => &[unknown_here.log],
            Property::LeaderAppendOnly => &[unknown_here.role, unknown_here.term, unknown_here.log],
            Property::StateMachineSafety | Property::IndexOrder | Property::SnapshotEqualsPrefix => {
                &[unknown_here.log, unknown_here.commit]
            }
            Property::LeaderCompleteness => &[unknown_here.term, unknown_here.log],
            Property::CommitOnDurableQuorum => {
                &[unknown_here.commit, unknown_anywhere.term, unknown_anywhere.log]
            }
            Property::DurableBeforeSent | Property::AcknowledgedDurable => &[!self.is_complete],
            // Logs say nothing about clients and disks, and can begin at any moment.
            _ => &[true],
        };
        !is_missing.contains(&true)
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
    /// `Some` if the line describes a change of the network. Maps each running server to the servers that it
    /// can reach.
    pub(super) reachable: Option<BTreeMap<NodeId, BTreeSet<NodeId>>>,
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
    /// Marks a line as describing this mistake.
    pub fn attach_to(self, print: RecordedPrint) -> RecordedPrint {
        RecordedPrint {
            mistake: Some(self),
            ..print
        }
    }
}

impl RecordedPrint {
    /// Placeholder for a line without a server, for records that must name one.
    pub(crate) const NOBODY: NodeId = NodeId::new(0);

    /// Creates a line that was printed at the time `at`, after `after` steps.
    pub fn new(at: VirtualTime, after: usize, node: Option<NodeId>, text: String) -> Self {
        Self {
            at,
            after,
            node,
            text,
            mistake: None,
            reachable: None,
        }
    }

    /// Marks a line as describing a change of the network. `reached` maps each running server to the servers
    /// that it can reach, including itself.
    #[doc(hidden)]
    #[must_use]
    pub fn with_network(self, reached: BTreeMap<NodeId, BTreeSet<NodeId>>) -> Self {
        Self {
            reachable: Some(reached),
            ..self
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
    /// The log does not name the cause.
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

/// A [`ProgramSource`] whose servers replay a recording instead of running programs.
#[derive(Clone, Debug)]
pub struct RecordedServers(pub Arc<Recording>);

impl RecordedServers {
    /// Returns a source of these servers that also supplies the lines that they printed.
    pub fn printing(&self, prints: Arc<[RecordedPrint]>) -> Arc<dyn ProgramSource> {
        Arc::new(RecordingStubProgram {
            recording: Arc::clone(&self.0),
            prints,
        })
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

/// Stands in for the program of a recorded server. It only answers a start, and supplies the recording.
#[derive(Clone, Debug)]
struct RecordingStubProgram {
    recording: Arc<Recording>,
    prints: Arc<[RecordedPrint]>,
}

impl ProgramSource for RecordingStubProgram {
    fn start(&self, _: u64) -> Result<BTreeMap<NodeId, Box<dyn Program>>, String> {
        let servers = (1..=self.recording.servers)
            .map(|id| (NodeId::new(id), Box::new(self.clone()) as Box<dyn Program>));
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
            return Err(format!("{} is a log, which can't answer new events", self.recording.name).into());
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
        Some(Arc::clone(&self.recording))
    }

    fn prints(&self) -> Arc<[RecordedPrint]> {
        Arc::clone(&self.prints)
    }
}
