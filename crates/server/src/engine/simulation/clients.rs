//! The clients of the simulation, and the state machine by which their answers are checked.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;

use bytes::{Buf, Bytes};
use crossbeam_channel::{Receiver, Sender, unbounded};

use super::host::Input;
use super::{TIMEOUT, Violation};
use crate::consensus::ReadWay;
use crate::machine::{MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine, read_all};
use crate::node::{ClientAnswer, NodeInput};
use crate::types::{LogIndex, NodeId, ProposalId};

const COMMAND_BYTES: usize = 100;
const STATE_BYTES: usize = 1 << 10;

/// Command number `count` of a state machine came from this request.
pub(super) struct Execution {
    count: u64,
    request: u64,
}

/// Counts its commands, and reports each.
pub(super) struct Counter {
    count: u64,
    pub(super) restores: u64,
    applied: Sender<Execution>,
    snapshots: Snapshots,
}

impl Counter {
    pub(super) fn new(applied: Sender<Execution>) -> Self {
        Self {
            count: 0,
            restores: 0,
            applied,
            snapshots: Snapshots::default(),
        }
    }
}

fn padded(number: u64, length: usize) -> Bytes {
    let mut bytes = number.to_be_bytes().to_vec();
    bytes.resize(length, 0);
    bytes.into()
}

impl StateMachine for Counter {
    fn apply(&mut self, mut command: &[u8]) -> Bytes {
        self.count += 1;
        let (count, request) = (self.count, command.get_u64());
        self.applied.send(Execution { count, request }).unwrap();
        self.query(&[])
    }

    fn query(&self, _: &[u8]) -> Bytes {
        padded(self.count, 8)
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.snapshots.keep(index, padded(self.count, STATE_BYTES))
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        self.count = read_all(reader)?.get_u64();
        self.restores += 1;
        Ok(())
    }
}

struct Open {
    server: NodeId,
    since: u64,
    is_write: bool,
    /// The number of commands that an earlier answer has shown.
    seen: u64,
}

pub(super) struct Clients {
    sender: Sender<Execution>,
    executions: Receiver<Execution>,
    /// The request of each command, by its number.
    history: BTreeMap<u64, u64>,
    executed: BTreeSet<u64>,
    refused: BTreeSet<u64>,
    seen: u64,
    last_id: u64,
    open: BTreeMap<ProposalId, Open>,
    /// For a server and a kind of request, when the last one began that succeeded in good time.
    successes: BTreeMap<(NodeId, bool), u64>,
    other_answers: BTreeMap<ProposalId, ClientAnswer>,
}

impl Clients {
    pub(super) fn new() -> Self {
        let (sender, executions) = unbounded();
        Self {
            sender,
            executions,
            history: BTreeMap::new(),
            executed: BTreeSet::new(),
            refused: BTreeSet::new(),
            seen: 0,
            last_id: 0,
            open: BTreeMap::new(),
            successes: BTreeMap::new(),
            other_answers: BTreeMap::new(),
        }
    }

    /// Returns the channel for a [`Counter`].
    pub(super) fn applied(&self) -> Sender<Execution> {
        self.sender.clone()
    }

    pub(super) fn next_id(&mut self) -> ProposalId {
        self.last_id += 1;
        ProposalId::new(self.last_id)
    }

    pub(super) fn request(&mut self, server: NodeId, now: u64, is_write: bool) -> Input {
        let id = self.next_id();
        let open = Open {
            server,
            since: now,
            is_write,
            seen: self.seen,
        };
        self.open.insert(id, open);

        if is_write {
            let commands = vec![padded(id.number(), COMMAND_BYTES)];
            return NodeInput::ProposeMany { first: id, commands };
        }
        NodeInput::Read {
            id,
            way: ReadWay::Index,
            query: Bytes::new(),
        }
    }

    /// Demands one order of the commands on all servers, no stale answer, and no effect of a refused write.
    pub(super) fn check(
        &mut self,
        answers: Vec<(ProposalId, ClientAnswer)>,
        now: u64,
    ) -> Result<(), Violation> {
        for Execution { count, request } in self.executions.try_iter() {
            if *self.history.entry(count).or_insert(request) != request || self.refused.contains(&request) {
                return Err(Violation::WrongResult(request));
            }
            self.executed.insert(request);
        }

        for (id, answer) in answers {
            let Some(open) = self.open.remove(&id) else {
                self.other_answers.insert(id, answer);
                continue;
            };
            let request = id.number();
            let is_right = match answer {
                ClientAnswer::Done { mut answer, .. } | ClientAnswer::Read { mut answer, .. } => {
                    let count = answer.get_u64();
                    self.seen = self.seen.max(count);
                    if now - open.since <= 2 * TIMEOUT {
                        self.successes.insert((open.server, open.is_write), open.since);
                    }
                    count >= open.seen && (!open.is_write || self.history.get(&count) == Some(&request))
                }
                ClientAnswer::Unknown => true,
                _ => self.refused.insert(request) && !self.executed.contains(&request),
            };
            if !is_right {
                return Err(Violation::WrongResult(request));
            }
        }
        Ok(())
    }

    /// Returns the answer to a request that is no read and no write.
    pub(super) fn other_answer(&self, id: ProposalId) -> Option<&ClientAnswer> {
        self.other_answers.get(&id)
    }

    pub(super) fn has_read(&self, server: NodeId, since: u64) -> bool {
        self.successes.get(&(server, false)) > Some(&since)
    }

    pub(super) fn has_served(&self, server: NodeId, since: u64) -> bool {
        self.has_read(server, since) && self.successes.get(&(server, true)) > Some(&since)
    }
}
