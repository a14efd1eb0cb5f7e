//! Finds the cause of each line. Like the texts, it reads the memory before that has noted the record.
//!
//! It claims only what the records show. A foreign log has no messages, so most of its lines have no cause.

mod elections;
mod violations;

use std::collections::BTreeMap;

use raft_consensus::types::{
    ChangeRefusal, LogIndex, LogPosition, NodeId, ProposalId, ProposalRefusal, VirtualTime,
};
use raft_consensus::{ChangeCause, Event, RoleName, Rule};
use raft_server::node::ClientAnswer;

use self::elections::Unrest;
use self::violations::Missteps;
use super::meaning::{Ask, Fact};
use super::memory::Memory;
use super::memory::traffic::Setback;
use super::words::rerouting::refusal;
use crate::explain::cause::{Cause, LineId, Reason};
use crate::explain::faults::{FaultKind, Faults};
use crate::explain::story::StoryLine;
use crate::playground::names::{Name, Names};
use crate::playground::{Command, Record, Snapshot, Stop, TraceEvent};

/// Maximum number of remembered requests of one kind.
const REQUESTS_KEPT: usize = 16;

/// The line of a record.
#[derive(Clone, Copy)]
pub(super) struct Line<'a> {
    pub(super) words: &'a StoryLine,
    pub(super) fact: &'a Fact,
    /// The rule that it quotes.
    pub(super) rule: Option<Rule>,
}

/// Everything that the search for a cause may read.
#[derive(Clone, Copy)]
struct Context<'a> {
    memory: &'a Memory,
    faults: &'a Faults,
    commands: &'a Commands,
    at: VirtualTime,
    /// The position of the record. A cause names it only if it has a line.
    line: LineId,
}

impl<'a> Context<'a> {
    fn of(record: &Record, memory: &'a Memory, commands: &'a Commands) -> Self {
        Self {
            memory,
            faults: &memory.faults,
            commands,
            at: record.at,
            line: LineId(record.ordinal),
        }
    }

    /// Returns the line of a candidate's latest attempt.
    fn campaign(self, candidate: NodeId) -> Option<LineId> {
        self.memory.elections.latest(candidate)?.start
    }

    /// Returns the fault that keeps a follower from answering, or has hit a message since its last answer.
    fn obstacle(self, leader: NodeId, follower: NodeId) -> Option<LineId> {
        let mut blocking = self
            .faults
            .blocking(leader, follower)
            .chain(self.faults.blocking(follower, leader));
        if let Some(fault) = blocking.next() {
            return fault.origin;
        }

        if self.memory.node(follower).slow_until > self.at {
            return self.faults.origin_of_slow_disk(follower);
        }

        let answered = self.memory.node(leader).answered.get(&follower).copied();
        self.memory
            .traffic
            .obstacle(leader, follower, answered.unwrap_or_default())
    }

    /// Returns the fault that has lost entries which a follower still lacks, and the end of that fault.
    fn gap(self, follower: NodeId) -> [Option<LineId>; 2] {
        let last = self.memory.node(follower).last_position();
        let gaps = self.memory.traffic.gaps.iter().filter(|((_, to), gap)| {
            *to == follower && gap.first > LogIndex::GENESIS && LogPosition::new(gap.last, gap.term) > last
        });
        let origin = gaps
            .max_by_key(|(_, gap)| gap.setback.at)
            .and_then(|(_, gap)| gap.setback.origin);

        let mut ended = origin.into_iter().flat_map(|line| self.faults.ended_after(line));
        [
            origin,
            ended
                .find(|(fault, _)| fault.origin == origin)
                .map(|(_, end)| end),
        ]
    }
}

/// The lines of the latest commands that act later.
#[derive(Clone, Debug, Default)]
struct Commands {
    last: Option<(VirtualTime, LineId, Command)>,
    transfer: Option<LineId>,

    snapshots: Option<LineId>,
    check_quorum: Option<LineId>,
    changes: BTreeMap<ProposalId, LineId>,
}

impl Commands {
    /// Returns the line of the last command, if it was given at this time and fits.
    fn just_given(&self, now: VirtualTime, fits: impl Fn(&Command) -> bool) -> Option<LineId> {
        let (at, line, command) = self.last.as_ref()?;
        (*at == now && fits(command)).then_some(*line)
    }

    fn note(&mut self, record: &Record, command: &Command) {
        let line = Some(LineId(record.ordinal));
        match command {
            Command::Via { command, .. } => return self.note(record, command),
            Command::Transfer(_) => self.transfer = line,

            Command::Compact { .. } | Command::Snapshot(_) => self.snapshots = line,
            Command::CheckQuorum(_) | Command::Lease(_) => self.check_quorum = line,
            _ => {}
        }
        self.last = Some((record.at, LineId(record.ordinal), command.clone()));
    }
}

/// The earlier events that can still become causes. Its size does not grow with the time of the run.
#[derive(Clone, Debug, Default)]
pub(super) struct Causes {
    commands: Commands,
    unrest: Unrest,
    missteps: Missteps,
    /// The line of the latest entry that has changed the members.
    members: Option<LineId>,
    /// The latest forwarded requests for which a server has stopped to wait, each with the leader.
    given_up: BTreeMap<ProposalId, NodeId>,
}

impl Causes {
    pub(super) fn of(snapshot: &Snapshot) -> Self {
        Self {
            unrest: Unrest::of(snapshot),
            ..Self::default()
        }
    }

    /// True after the first command.
    pub(super) fn has_begun(&self) -> bool {
        self.commands.last.is_some()
    }

    /// Notes a record, and returns its cause. Must be called for every record in order.
    pub(super) fn note(
        &mut self,
        record: &Record,
        line: Option<Line<'_>>,
        memory: &Memory,
        names: &Names,
    ) -> Cause {
        if let TraceEvent::Commanded(command) = &record.what {
            self.commands.note(record, command);
        }
        if let Some(line) = line {
            self.missteps.note_line(line, memory);
            self.note_change(record, line.fact);
        }

        let cx = Context::of(record, memory, &self.commands);
        if let Some((envelope, setback)) = Setback::of(record, cx.faults) {
            self.unrest.note_setback(envelope, setback);
            if matches!(record.what, TraceEvent::Lost { .. }) {
                return Cause::after([setback.origin]);
            }
        }

        let by_command = || self.commands.just_given(record.at, |_| true);
        match (&record.what, line) {
            (TraceEvent::Delivered { envelope, .. }, _) => self.unrest.note_delivery(cx, envelope),

            (TraceEvent::Started { node, .. }, _) => {
                self.unrest.note_start(cx, *node);
                return Cause::after([by_command()]);
            }
            (TraceEvent::Stopped { node, how }, _) => {
                self.unrest.note_stop(cx, *node);
                let disk = cx.faults.find(&FaultKind::BrokenDisk(*node));
                let disk = disk.filter(|_| matches!(how, Stop::Failed { .. }));
                return Cause::after([disk.and_then(|fault| fault.origin), by_command()]);
            }
            (TraceEvent::Node { node, event }, _) => {
                self.missteps.note_event(cx, *node, event);
                let of_election = self.unrest.note_event(cx, *node, event);
                return of_election.unwrap_or_else(|| self.of_event(record, memory, *node, event));
            }
            (
                TraceEvent::Answered {
                    node,
                    proposal,
                    answer,
                },
                _,
            ) => {
                if let Some(leader) = self.given_up.remove(proposal)
                    && matches!(answer, ClientAnswer::Refused(_))
                {
                    let words = format!(
                        "{} has forwarded it, but got no answer from {}",
                        names.of(*node),
                        names.of(leader)
                    );
                    let setback = memory.traffic.forwards.get(proposal).copied().flatten();
                    return Cause::after([setback.and_then(|own| own.origin)])
                        .because(Reason::Refusal(words));
                }
                return self.of_answer(cx, names.of(*node), answer);
            }
            (TraceEvent::Violated { property, .. }, Some(line)) => {
                return self.missteps.of_violation(cx, property, line.words);
            }
            _ => {}
        }
        Cause::default()
    }

    fn note_change(&mut self, record: &Record, fact: &Fact) {
        if let Fact::Request {
            id,
            ask: Ask::Members(_),
        } = fact
        {
            self.commands.changes.insert(*id, LineId(record.ordinal));
            if self.commands.changes.len() > REQUESTS_KEPT {
                self.commands.changes.pop_first();
            }
        }
    }

    /// Returns the cause of an event that is no part of an election.
    fn of_event(&mut self, record: &Record, memory: &Memory, own: NodeId, event: &Event) -> Cause {
        let cx = Context::of(record, memory, &self.commands);
        match event {
            Event::ConfigurationAppended {
                before, after, cause, ..
            } => {
                let request = match cause {
                    ChangeCause::Proposal(id) => self.commands.changes.get(id).copied(),
                    ChangeCause::LeaveJoint | ChangeCause::CaughtUp(_) => self.members,
                };
                self.members = Some(LineId(record.ordinal));

                // A fault keeps a removed server from learning of its removal.
                let removed = &before.members() - &after.members();
                self.unrest.note_removal(&removed, LineId(record.ordinal));
                let obstacles = removed.iter().map(|id| cx.obstacle(own, *id));
                Cause::after([request].into_iter().chain(obstacles))
            }
            Event::AnswerLost { id, leader } => {
                self.given_up.insert(*id, *leader);
                if self.given_up.len() > REQUESTS_KEPT {
                    self.given_up.pop_first();
                }
                Cause::default()
            }
            Event::RemovedItself { .. } => Cause::after([self.members]),
            Event::TransferAborted { target } => {
                Cause::after([cx.obstacle(own, *target), self.commands.transfer])
            }
            Event::SnapshotTaken { .. } => Cause::after([self.commands.snapshots]),
            Event::SnapshotNeeded { follower, .. } => {
                Cause::after(cx.gap(*follower).into_iter().chain([self.commands.snapshots]))
            }
            Event::CheckFailed { .. } | Event::Truncated { .. } | Event::PieceReceived { .. } => {
                Cause::after(cx.gap(own))
            }
            _ => Cause::default(),
        }
    }

    fn of_answer(&self, cx: Context<'_>, name: Name<'_>, answer: &ClientAnswer) -> Cause {
        let Name { id: own, names } = name;
        let node = cx.memory.node(own);

        let (words, line) = match *answer {
            ClientAnswer::Refused(reason @ ProposalRefusal::Transferring { .. }) => {
                (refusal(names, reason), self.commands.transfer)
            }
            ClientAnswer::Refused(ProposalRefusal::NotLeader { leader: None }) => {
                match node.members.as_ref().filter(|_| node.role() == RoleName::Leader) {
                    Some(members) => (
                        format!("{name} can't confirm in time that it still leads"),
                        cx.faults.reach(own, members).origins.first().copied(),
                    ),
                    None => (
                        format!("{name} knows of no leader"),
                        self.unrest.why_no_leader(cx, own),
                    ),
                }
            }
            ClientAnswer::Refused(ProposalRefusal::NotLeader { leader: Some(leader) }) => (
                format!(
                    "{name} is a follower, and believes that {} leads",
                    names.of(leader)
                ),
                cx.faults.blocking(leader, own).find_map(|fault| fault.origin),
            ),
            ClientAnswer::Refused(ProposalRefusal::NotAMember) => (
                format!("{name} is no longer a member"),
                self.unrest.removal_of(own),
            ),
            ClientAnswer::Refused(reason) => (refusal(names, reason), None),
            ClientAnswer::TransferRefused(reason) => (names.apply(&reason.to_string()), None),
            ClientAnswer::ChangeRefused(reason) => {
                let line = match reason {
                    ChangeRefusal::UnderWay { .. } => self.members,
                    ChangeRefusal::Transferring { .. } => self.commands.transfer,
                    ChangeRefusal::NotLeader { leader: None } => self.unrest.why_no_leader(cx, own),
                    ChangeRefusal::NothingCommitted { term } => {
                        cx.memory.elections.win_of(term).and_then(|win| win.line)
                    }
                    ChangeRefusal::NotAnswering { server, .. } | ChangeRefusal::LagsBehind { server, .. } => {
                        cx.obstacle(own, server)
                    }
                    _ => None,
                };
                (names.apply(&reason.to_string()), line)
            }
            _ => return Cause::default(),
        };
        Cause::after([line]).because(Reason::Refusal(words))
    }
}
