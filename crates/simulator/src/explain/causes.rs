//! Finds the cause of each line. Like the texts, it reads the memory before that has noted the record.
//!
//! It claims only what the records show. A foreign log has no messages, so most of its lines have no cause.

mod elections;
mod violations;

use std::collections::BTreeMap;
use std::sync::Arc;

use self::elections::Elections;
use self::violations::Missteps;
use super::meaning::{Ask, Fact};
use super::memory::Memory;
use super::words::rerouting::refusal;
use crate::consensus::{ChangeCause, Event, RoleName, Rule};
use crate::explain::cause::{Cause, Reason};
use crate::explain::faults::{FaultKind, Faults};
use crate::explain::story::StoryLine;
use crate::node::ClientAnswer;
use crate::playground::names::{Name, Names};
use crate::playground::{Command, Handling, Loss, MessageId, Record, Settings, Snapshot, Stop, TraceEvent};
use crate::types::{ChangeRefusal, Envelope, NodeId, ProposalId, ProposalRefusal, VirtualTime};

/// Maximum number of remembered requests to change the members.
const CHANGES_KEPT: usize = 16;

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
    faults: &'a Arc<Faults>,
    commands: &'a Commands,
    at: VirtualTime,
    /// The position of the record. A cause names it only if it has a line.
    ordinal: u64,
}

/// The lines of the latest commands that act later.
#[derive(Clone, Debug, Default)]
struct Commands {
    last: Option<(VirtualTime, u64, Command)>,
    transfer: Option<u64>,
    /// It has taken an address away.
    address: Option<u64>,
    snapshots: Option<u64>,
    check_quorum: Option<u64>,
    changes: BTreeMap<ProposalId, u64>,
}

impl Commands {
    /// Returns the line of the last command, if it was given at this time and fits.
    fn just_given(&self, now: VirtualTime, fits: impl Fn(&Command) -> bool) -> Option<u64> {
        let (at, line, command) = self.last.as_ref()?;
        (*at == now && fits(command)).then_some(*line)
    }

    fn note(&mut self, record: &Record, command: &Command) {
        let line = Some(record.ordinal);
        match command {
            Command::Via { command, .. } => return self.note(record, command),
            Command::Transfer(_) => self.transfer = line,
            Command::LoseRoute { .. } | Command::Readdress(_) => self.address = line,
            Command::Compact { .. } | Command::Snapshot(_) => self.snapshots = line,
            Command::CheckQuorum(_) | Command::Lease(_) => self.check_quorum = line,
            _ => {}
        }
        self.last = Some((record.at, record.ordinal, command.clone()));
    }
}

/// The earlier events that can still become causes. Its size does not grow with the time of the run.
#[derive(Clone, Debug, Default)]
pub(super) struct Causes {
    /// Lines share them until one changes.
    faults: Arc<Faults>,
    commands: Commands,
    elections: Elections,
    missteps: Missteps,
    /// The line of the latest entry that has changed the members.
    members: Option<u64>,
}

impl Causes {
    pub(super) fn of(snapshot: &Snapshot) -> Self {
        Self {
            faults: Arc::new(Faults::of(snapshot)),
            elections: Elections::of(snapshot),
            ..Self::default()
        }
    }

    /// Takes over the settings of a run that has had no command yet.
    pub(super) fn assume(&mut self, settings: &Settings) {
        if self.commands.last.is_none() {
            Arc::make_mut(&mut self.faults).assume(settings);
        }
    }

    pub(super) fn faults(&self) -> &Arc<Faults> {
        &self.faults
    }

    /// Notes a record, and returns its cause. Must be called for every record in order.
    pub(super) fn note(
        &mut self,
        record: &Record,
        line: Option<Line<'_>>,
        memory: &Memory,
        names: &Names,
    ) -> Cause {
        self.note_faults(record);
        if let TraceEvent::Commanded(command) = &record.what {
            self.commands.note(record, command);
        }
        if let Some(line) = line {
            self.missteps.note_line(line, memory);
            self.note_change(record, line.fact);
        }

        let cx = Context {
            memory,
            faults: &self.faults,
            commands: &self.commands,
            at: record.at,
            ordinal: record.ordinal,
        };
        let by_command = || self.commands.just_given(record.at, |_| true);
        match (&record.what, line) {
            (TraceEvent::Delivered { envelope, .. }, _) => self.elections.note_delivery(cx, envelope),
            (TraceEvent::Lost { envelope, reason, .. }, _) => self.elections.note_loss(envelope, *reason),
            (TraceEvent::Started { node, .. }, _) => {
                self.elections.note_start(cx, *node);
                return Cause::after([by_command()]);
            }
            (TraceEvent::Stopped { node, how }, _) => {
                self.elections.note_stop(cx, *node);
                let disk = self.faults.find(&FaultKind::BrokenDisk(*node));
                let disk = disk.filter(|_| matches!(how, Stop::Failed { .. }));
                return Cause::after([disk.and_then(|fault| fault.origin), by_command()]);
            }
            (TraceEvent::Node { node, event }, _) => {
                self.missteps.note_event(cx, *node, event);
                let of_election = self.elections.note_event(cx, *node, event);
                return of_election.unwrap_or_else(|| self.of_event(record, *node, event));
            }
            (TraceEvent::Answered { node, answer, .. }, _) => {
                return self.of_answer(cx, names.of(*node), answer);
            }
            (TraceEvent::Violated { property, .. }, Some(line)) => {
                return self
                    .missteps
                    .of_violation(cx, property, line.words, &self.elections);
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
            self.commands.changes.insert(*id, record.ordinal);
            if self.commands.changes.len() > CHANGES_KEPT {
                self.commands.changes.pop_first();
            }
        }
    }

    fn note_faults(&mut self, record: &Record) {
        let line = record.ordinal;
        let intercepted = |id, Envelope { from, to, .. }: &Envelope| FaultKind::Intercepted(id, *from, *to);
        match &record.what {
            TraceEvent::Commanded(command) => Arc::make_mut(&mut self.faults).apply(command, line),
            // The log of another implementation has no commands.
            TraceEvent::Stopped { node, .. } => Arc::make_mut(&mut self.faults).stop(*node, line),
            TraceEvent::Started { node, .. } => self.end(line, &FaultKind::Down(*node)),

            TraceEvent::Handled {
                message,
                envelope,
                how: Handling::Held,
            } => Arc::make_mut(&mut self.faults).begin(intercepted(*message, envelope), Some(line)),
            TraceEvent::Delivered { message, envelope } => self.note_arrival(line, *message, envelope),
            TraceEvent::Lost {
                message,
                envelope,
                reason,
            } => {
                let no_address = FaultKind::NoAddress(envelope.from, envelope.to);
                match reason {
                    Loss::ByHand => {
                        Arc::make_mut(&mut self.faults).begin(intercepted(*message, envelope), Some(line));
                    }
                    Loss::NoRoute | Loss::NobodyThere if self.faults.find(&no_address).is_none() => {
                        Arc::make_mut(&mut self.faults).begin(no_address, self.commands.address);
                    }
                    _ => {}
                }
                self.end(line, &intercepted(*message, envelope));
            }
            _ => {}
        }
    }

    fn note_arrival(&mut self, line: u64, message: MessageId, envelope: &Envelope) {
        let Envelope { from, to, .. } = *envelope;
        self.end(line, &FaultKind::Intercepted(message, from, to));
        self.end(line, &FaultKind::NoAddress(from, to));
    }

    /// Most records end no fault, and must not copy the shared ones.
    fn end(&mut self, line: u64, kind: &FaultKind) {
        if self.faults.find(kind).is_some() {
            Arc::make_mut(&mut self.faults).end(line, |own| own == kind);
        }
    }

    /// Returns the first fault that keeps one server from answering another.
    fn obstacle(&self, one: NodeId, other: NodeId) -> Option<u64> {
        let faults = &self.faults;
        let blocking = faults.blocking(one, other).chain(faults.blocking(other, one));
        blocking.chain(faults.slowing(one, other)).next()?.origin
    }

    /// Returns the cause of an event that is no part of an election.
    fn of_event(&mut self, record: &Record, own: NodeId, event: &Event) -> Cause {
        match event {
            Event::ConfigurationAppended {
                before, after, cause, ..
            } => {
                let request = match cause {
                    ChangeCause::Proposal(id) => self.commands.changes.get(id).copied(),
                    ChangeCause::LeaveJoint | ChangeCause::CaughtUp(_) => self.members,
                };
                self.members = Some(record.ordinal);

                // A fault keeps a removed server from learning of its removal.
                let removed = &before.members() - &after.members();
                self.elections.note_removal(&removed, record.ordinal);
                let obstacles = removed.iter().map(|id| self.obstacle(own, *id));
                Cause::after([request].into_iter().chain(obstacles))
            }
            Event::RemovedItself { .. } => Cause::after([self.members]),
            Event::TransferAborted { target } => {
                Cause::after([self.obstacle(own, *target), self.commands.transfer])
            }
            Event::SnapshotTaken { .. } | Event::SnapshotNeeded { .. } => {
                Cause::after([self.commands.snapshots])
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
                        self.faults.reach(own, members).origins.first().copied(),
                    ),
                    None => (
                        format!("{name} knows of no leader"),
                        self.elections.why_no_leader(cx, own),
                    ),
                }
            }
            ClientAnswer::Refused(ProposalRefusal::NotLeader { leader: Some(leader) }) => (
                format!(
                    "{name} is a follower, and believes that {} leads",
                    names.of(leader)
                ),
                self.obstacle(own, leader),
            ),
            ClientAnswer::Refused(ProposalRefusal::NotAMember) => (
                format!("{name} is no longer a member"),
                self.elections.removal_of(own),
            ),
            ClientAnswer::Refused(reason) => (refusal(names, reason), None),
            ClientAnswer::TransferRefused(reason) => (names.apply(&reason.to_string()), None),
            ClientAnswer::ChangeRefused(reason) => {
                let line = match reason {
                    ChangeRefusal::UnderWay { .. } => self.members,
                    ChangeRefusal::Transferring { .. } => self.commands.transfer,
                    ChangeRefusal::NotLeader { leader: None } => self.elections.why_no_leader(cx, own),
                    ChangeRefusal::NothingCommitted { term } => self.elections.win_of(term),
                    ChangeRefusal::NotAnswering { server, .. } | ChangeRefusal::LagsBehind { server, .. } => {
                        self.obstacle(own, server)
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
