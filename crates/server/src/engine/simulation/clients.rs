//! The clients without a session, and the history by which all answers are checked.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::ReadWay;
use raft_consensus::types::{NodeId, ProposalId};

use super::host::SimulatedNodeInput;
use super::machine::{CommandExecution, EXECUTIONS, decode_count, encode_command};
use super::{ELECTION_TIMEOUT, SimulationViolation};
use crate::node::{ClientAnswer, NodeInput};

struct PendingOperation {
    server: NodeId,
    since: u64,
    is_write: bool,
    /// The highest count in any answer before this operation began. A lower answer would be stale.
    min_count: u64,
}

#[derive(Default)]
pub(super) struct SimulatedClients {
    /// The first execution of each command, by its number.
    history: BTreeMap<u64, CommandExecution>,
    executed: BTreeSet<u64>,
    refused: BTreeSet<u64>,
    /// The highest count of commands in any answer so far.
    highest_count: u64,
    last_id: u64,
    open: BTreeMap<ProposalId, PendingOperation>,
    /// By server and `is_write`: the start of the last operation that succeeded in good time.
    successes: BTreeMap<(NodeId, bool), u64>,
    untracked_answers: BTreeMap<ProposalId, ClientAnswer>,
}

impl SimulatedClients {
    pub(super) fn next_id(&mut self) -> ProposalId {
        self.last_id += 1;
        ProposalId::new(self.last_id)
    }

    pub(super) fn new_request(&mut self, server: NodeId, now: u64, is_write: bool) -> SimulatedNodeInput {
        let id = self.next_id();
        let command = if is_write {
            encode_command(id.number())
        } else {
            None
        };
        let operation = PendingOperation {
            server,
            since: now,
            is_write: command.is_some(),
            min_count: self.highest_count,
        };
        self.open.insert(id, operation);

        if let Some(command) = command {
            let commands = vec![command];
            return NodeInput::ProposeMany { first: id, commands };
        }
        NodeInput::Read {
            id,
            way: ReadWay::Index,
            query: "count".into(),
        }
    }

    /// Checks for one order of the commands on all servers, no stale answer, and no effect of a refused
    /// write.
    pub(super) fn check_answers(
        &mut self,
        answers: Vec<(ProposalId, ClientAnswer)>,
        now: u64,
    ) -> Result<(), SimulationViolation> {
        for execution in EXECUTIONS.take() {
            self.check_execution(execution)?;
        }

        for (id, answer) in answers {
            let Some(operation) = self.open.remove(&id) else {
                self.untracked_answers.insert(id, answer);
                continue;
            };
            let request = id.number();
            let is_right = match answer {
                ClientAnswer::Done { answer, .. } | ClientAnswer::Read { answer, .. } => {
                    let count = decode_count(&answer).ok_or(SimulationViolation::WrongResult(request))?;
                    self.highest_count = self.highest_count.max(count);
                    if now - operation.since <= 2 * ELECTION_TIMEOUT {
                        self.successes
                            .insert((operation.server, operation.is_write), operation.since);
                    }
                    count >= operation.min_count
                        && (!operation.is_write || self.execution(count, request).is_some())
                }
                ClientAnswer::Unknown => true,
                _ => self.refused.insert(request) && !self.executed.contains(&request),
            };
            if !is_right {
                return Err(SimulationViolation::WrongResult(request));
            }
        }
        Ok(())
    }

    fn check_execution(&mut self, execution: CommandExecution) -> Result<(), SimulationViolation> {
        let CommandExecution {
            count,
            request,
            time,
            is_intact,
        } = execution;
        if !is_intact {
            return Err(SimulationViolation::ChangedValue(request));
        }
        if self
            .history
            .get(&(count - 1))
            .is_some_and(|before| before.time > time)
        {
            return Err(SimulationViolation::TimeGoesBack(request));
        }

        let is_right = match self.history.insert(count, execution) {
            Some(earlier) => earlier == execution,
            None => self.executed.insert(request) && !self.refused.contains(&request),
        };
        if !is_right {
            return Err(SimulationViolation::WrongResult(request));
        }
        Ok(())
    }

    /// Returns command number `count`, if it came from this request.
    pub(super) fn execution(&self, count: u64, request: u64) -> Option<&CommandExecution> {
        self.history
            .get(&count)
            .filter(|execution| execution.request == request)
    }

    /// Returns the answer to a request that did not come from [`new_request`](Self::new_request).
    pub(super) fn untracked_answer(&self, id: ProposalId) -> Option<&ClientAnswer> {
        self.untracked_answers.get(&id)
    }

    /// Returns the number of writes that began after `since`, and have no answer yet.
    pub(super) fn count_open_writes(&self, since: u64) -> usize {
        let newest_first = self.open.values().rev();
        let recent = newest_first.take_while(|operation| operation.since > since);
        recent.filter(|operation| operation.is_write).count()
    }

    /// True if a read at `server` that began after `since` has succeeded in good time.
    pub(super) fn has_read(&self, server: NodeId, since: u64) -> bool {
        self.successes.get(&(server, false)) > Some(&since)
    }

    /// True if both a read and a write have succeeded in that way.
    pub(super) fn has_served(&self, server: NodeId, since: u64) -> bool {
        self.has_read(server, since) && self.successes.get(&(server, true)) > Some(&since)
    }
}
