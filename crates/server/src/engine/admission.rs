//! Writers that wait for room in the log, or on the way to the leader.
//!
//! A request fits as long as any room is left. So a long command never starves, and each share of the
//! [limit](crate::node::budget) can be exceeded by one command.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::durable::Store;
use raft_consensus::types::{ClientRequest, LocalTime, Message, ProposalId};
use raft_consensus::{ProposalRefusal, ReadWay, Role};

use crate::machine::StateMachine;
use crate::node::budget::{MemoryBudgetShare, OVERHEAD};
use crate::node::{Node, NodeInput};

/// The number of election timeouts that a writer waits. A forwarding server gives up after four.
const PATIENCE: u32 = 3;

/// The number of election timeouts before a full leader steps down again. The others may be full, too.
const STEP_DOWN_PAUSE: u32 = 30;

/// The most bytes on their way to the leader. With the longest command, they fit into the queue of a link.
const FORWARDED_MAX: u64 = 16 << 20;

/// From this number of bytes on, a writer waits for commits. A few of them would reach the leader's limit.
const LONG: u64 = 1 << 20;

pub(crate) struct WriteAdmission<S: Store> {
    election_timeout: Duration,
    /// Oldest first.
    waiting: VecDeque<WaitingWrite<S>>,
    /// The sum over `waiting`.
    bytes: u64,
    /// True from the first wait or long request until the queue is empty again.
    is_backed_up: bool,
    /// The bytes on their way to the leader. They are summed up at most once for each batch of inputs.
    forwarded: Option<u64>,
    /// True if a writer has waited in vain for this server's own room. It is a reason to step down.
    was_full: bool,
    stepped_down: Option<LocalTime>,
}

/// One request, or several commands.
struct WaitingWrite<S: Store> {
    request: NodeInput<S>,
    bytes: u64,
    since: LocalTime,
}

/// The end of a wait.
pub(crate) enum AdmissionVerdict {
    Admitted,
    /// Too many writers wait, or this one has waited too long.
    Refused(ProposalRefusal),
}

/// Returns what a request adds to the log, in bytes. `None` if it never waits. Changes of the members
/// do not wait, because they can be the remedy.
pub(crate) fn bytes_of<S: Store>(input: &NodeInput<S>) -> Option<u64> {
    let request = match input {
        NodeInput::ProposeMany { commands, .. } => return Some(commands.iter().map(with_overhead).sum()),
        NodeInput::Read {
            way: ReadWay::Log,
            query,
            ..
        } => return Some(with_overhead(query)),
        NodeInput::Request { request, .. } => request,
        NodeInput::Receive { message, .. } => match &message.get().message {
            Message::Forward(forward) => &forward.request,
            _ => return None,
        },
        _ => return None,
    };
    match request {
        ClientRequest::Propose(_)
        | ClientRequest::ProposeIn(_)
        | ClientRequest::OpenSession { .. }
        | ClientRequest::CloseSession(_)
        | ClientRequest::Read(ReadWay::Log) => Some(OVERHEAD + request.command_bytes()),
        ClientRequest::Read(_) | ClientRequest::Reconfigure(_) | ClientRequest::Transfer(_) => None,
    }
}

fn with_overhead(content: &Bytes) -> u64 {
    OVERHEAD + content.len() as u64
}

impl<S: Store> WaitingWrite<S> {
    /// Keeps the commands that begin within `room` bytes. Returns the others, if there are any.
    fn split_off(&mut self, room: u64) -> Option<Self> {
        let NodeInput::ProposeMany { first, commands } = &mut self.request else {
            return None;
        };
        if self.bytes <= room {
            return None;
        }

        let mut count = 0;
        let mut kept = 0;
        while kept < room {
            kept += with_overhead(&commands[count]);
            count += 1;
        }
        if count == commands.len() {
            return None;
        }

        let rest = Self {
            request: NodeInput::ProposeMany {
                first: ProposalId::new(first.number() + count as u64),
                commands: commands.split_off(count),
            },
            bytes: self.bytes - kept,
            since: self.since,
        };
        self.bytes = kept;
        Some(rest)
    }
}

impl<S: Store> WriteAdmission<S> {
    pub(crate) fn new(election_timeout: Duration) -> Self {
        Self {
            election_timeout,
            waiting: VecDeque::new(),
            bytes: 0,
            is_backed_up: false,
            forwarded: None,
            was_full: false,
            stepped_down: None,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(crate) fn add(&mut self, request: NodeInput<S>, bytes: u64, since: LocalTime) {
        self.bytes += bytes;
        self.waiting.push_back(WaitingWrite {
            request,
            bytes,
            since,
        });
    }

    /// Call this after a batch of inputs, which can contain answers of the leader.
    pub(crate) fn end_batch(&mut self) {
        self.forwarded = None;
    }

    /// Returns the next request whose wait is over. While `is_closed`, none is admitted.
    pub(crate) fn next<M: StateMachine>(
        &mut self,
        node: &Node<M, S>,
        now: LocalTime,
        is_closed: bool,
    ) -> Option<(NodeInput<S>, AdmissionVerdict)> {
        let first = self.waiting.front()?;
        let waited = now.since(first.since);
        // Unlike the memory, the disk can't be exceeded by one command.
        let fits = node.has_disk_room(first.bytes);
        self.is_backed_up |= self.bytes >= LONG;
        let room = if is_closed || !fits { 0 } else { self.room(node) };
        self.is_backed_up |= room == 0;

        let (write, verdict) = if room > 0 {
            (self.take_first(room)?, AdmissionVerdict::Admitted)
        } else if waited >= self.election_timeout * PATIENCE {
            self.was_full |= !fits || node.room_in_memory() == 0;
            (
                self.waiting.pop_front()?,
                AdmissionVerdict::Refused(self.refusal(node, fits)),
            )
        } else {
            let excess = self.take_excess(node.room_for_waiting_writes())?;
            (excess, AdmissionVerdict::Refused(self.refusal(node, fits)))
        };

        self.bytes -= write.bytes;
        self.is_backed_up &= !self.waiting.is_empty();
        Some((write.request, verdict))
    }

    /// True if the leader must step down now, because its own disk or state machine keeps a healthy majority
    /// from serving. A disk that hangs also withholds the old entries that a follower may need.
    pub(crate) fn take_step_down<M: StateMachine>(&mut self, node: &Node<M, S>, now: LocalTime) -> bool {
        let is_full = std::mem::take(&mut self.was_full);
        let is_recent = |last| now.since(last) < self.election_timeout * STEP_DOWN_PAUSE;
        let must_step_down = matches!(node.state().role, Role::Leader(_))
            && (is_full || node.is_disk_stalled(now, self.election_timeout * PATIENCE))
            && !self.stepped_down.is_some_and(is_recent);

        if must_step_down {
            self.stepped_down = Some(now);
        }
        must_step_down
    }

    fn room<M: StateMachine>(&mut self, node: &Node<M, S>) -> u64 {
        let on_the_way = match &node.state().role {
            // If all waiting writers came at once, the leader would refuse them as uncommitted.
            Role::Leader(leader) if self.is_backed_up => {
                uncommitted_max(node).saturating_sub(leader.uncommitted)
            }
            Role::Leader(_) => u64::MAX,
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {
                let requests = node.state().volatile.passed_on.iter();
                let sum = || requests.map(|own| OVERHEAD + own.request.command_bytes()).sum();
                forwarded_max(node).saturating_sub(*self.forwarded.get_or_insert_with(sum))
            }
        };
        on_the_way.min(node.room_in_memory())
    }

    /// Names the share that is full.
    fn refusal<M: StateMachine>(&self, node: &Node<M, S>, fits_on_disk: bool) -> ProposalRefusal {
        if !fits_on_disk {
            return node.refusal_of_disk();
        }

        let (weight, limit) = match &node.state().role {
            Role::Leader(leader) => (leader.uncommitted, uncommitted_max(node)),
            _ => (self.forwarded.unwrap_or(self.bytes), forwarded_max(node)),
        };
        node.refusal_of_log()
            .unwrap_or(ProposalRefusal::TooMuchUncommitted { weight, limit })
    }

    fn take_first(&mut self, room: u64) -> Option<WaitingWrite<S>> {
        let mut first = self.waiting.pop_front()?;
        if let Some(rest) = first.split_off(room) {
            self.waiting.push_front(rest);
        }

        self.forwarded = self.forwarded.map(|bytes| bytes + first.bytes);
        Some(first)
    }

    /// Removes the newest requests, if they begin beyond `limit` bytes of the queue.
    fn take_excess(&mut self, limit: u64) -> Option<WaitingWrite<S>> {
        let last = self.waiting.back_mut()?;
        match limit.saturating_sub(self.bytes - last.bytes) {
            0 => self.waiting.pop_back(),
            room => last.split_off(room),
        }
    }
}

/// Half of the leader's limit leaves room for the longest command.
fn uncommitted_max<M: StateMachine, S: Store>(node: &Node<M, S>) -> u64 {
    (node.settings().raft.limits.uncommitted_weight / 2).max(1)
}

fn forwarded_max<M: StateMachine, S: Store>(node: &Node<M, S>) -> u64 {
    node.share(MemoryBudgetShare::WINDOW).min(FORWARDED_MAX)
}
