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

use self::elections::ElectionTriggers;
use self::violations::UnsafeStepTracker;
use super::line_facts::{RequestContent, StoryEvent};
use super::memory::NarratorMemory;
use super::memory::traffic::DeliveryIncident;
use super::words::forwarding::refusal;
use crate::explain::cause::{EventReason, StoryLineCause, StoryLineId};
use crate::explain::faults::{FaultHistory, FaultKind};
use crate::explain::story::StoryLine;
use crate::playground::names::{ServerName, ServerNames};
use crate::playground::{ClusterView, Command, Record, Stop, TraceEvent};

/// Maximum number of remembered requests of one kind.
const REQUESTS_KEPT: usize = 16;

/// The line of a record.
#[derive(Clone, Copy)]
pub(super) struct TraceRecordStoryLine<'a> {
    pub(super) words: &'a StoryLine,
    pub(super) event: &'a StoryEvent,
    /// The rule that it quotes.
    pub(super) rule: Option<Rule>,
}

/// Everything that the search for a cause may read.
#[derive(Clone, Copy)]
struct CauseContext<'a> {
    memory: &'a NarratorMemory,
    faults: &'a FaultHistory,
    commands: &'a DelayedCommandLineIds,
    at: VirtualTime,
    /// The position of the record. A cause names it only if it has a line.
    line: StoryLineId,
}

impl<'a> CauseContext<'a> {
    fn of(record: &Record, memory: &'a NarratorMemory, commands: &'a DelayedCommandLineIds) -> Self {
        Self {
            memory,
            faults: &memory.faults,
            commands,
            at: record.at,
            line: StoryLineId(record.ordinal),
        }
    }

    /// Returns the line of a candidate's latest attempt.
    fn campaign(self, candidate: NodeId) -> Option<StoryLineId> {
        self.memory.elections.latest(candidate)?.start
    }

    /// Returns the fault that keeps a follower from answering, or has hit a message since its last answer.
    fn obstacle(self, leader: NodeId, follower: NodeId) -> Option<StoryLineId> {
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
    fn gap(self, follower: NodeId) -> [Option<StoryLineId>; 2] {
        let last = self.memory.node(follower).last_position();
        let gaps = self.memory.traffic.gaps.iter().filter(|((_, to), gap)| {
            *to == follower && gap.first > LogIndex::GENESIS && LogPosition::new(gap.last, gap.term) > last
        });
        let origin = gaps
            .max_by_key(|(_, gap)| gap.incident.at)
            .and_then(|(_, gap)| gap.incident.origin);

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
struct DelayedCommandLineIds {
    last: Option<(VirtualTime, StoryLineId, Command)>,
    transfer: Option<StoryLineId>,

    snapshots: Option<StoryLineId>,
    check_quorum: Option<StoryLineId>,
    changes: BTreeMap<ProposalId, StoryLineId>,
}

impl DelayedCommandLineIds {
    /// Returns the line of the last command, if it was given at this time and fits.
    fn just_given(&self, now: VirtualTime, fits: impl Fn(&Command) -> bool) -> Option<StoryLineId> {
        let (at, line, command) = self.last.as_ref()?;
        (*at == now && fits(command)).then_some(*line)
    }

    fn note(&mut self, record: &Record, command: &Command) {
        let line = Some(StoryLineId(record.ordinal));
        match command {
            Command::Via { command, .. } => return self.note(record, command),
            Command::Transfer(_) => self.transfer = line,

            Command::Compact { .. } | Command::Snapshot(_) => self.snapshots = line,
            Command::CheckQuorum(_) | Command::Lease(_) => self.check_quorum = line,
            _ => {}
        }
        self.last = Some((record.at, StoryLineId(record.ordinal), command.clone()));
    }
}

/// The earlier events that can still become causes. Its size does not grow with the time of the run.
#[derive(Clone, Debug, Default)]
pub(super) struct CauseTracker {
    commands: DelayedCommandLineIds,
    triggers: ElectionTriggers,
    unsafe_step_tracker: UnsafeStepTracker,
    /// The line of the latest entry that has changed the members.
    members: Option<StoryLineId>,
    /// The latest forwarded requests for which a server has stopped to wait, each with the leader.
    given_up: BTreeMap<ProposalId, NodeId>,
}

impl CauseTracker {
    pub(super) fn of(cluster: &ClusterView) -> Self {
        Self {
            triggers: ElectionTriggers::of(cluster),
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
        line: Option<TraceRecordStoryLine<'_>>,
        memory: &NarratorMemory,
        names: &ServerNames,
    ) -> StoryLineCause {
        if let TraceEvent::Commanded(command) = &record.what {
            self.commands.note(record, command);
        }
        if let Some(line) = line {
            self.unsafe_step_tracker.note_line(line, memory);
            self.note_change(record, line.event);
        }

        let cx = CauseContext::of(record, memory, &self.commands);
        if let Some((envelope, incident)) = DeliveryIncident::of(record, cx.faults) {
            self.triggers.note_setback(envelope, incident);
            if matches!(record.what, TraceEvent::Lost { .. }) {
                return StoryLineCause::after([incident.origin]);
            }
        }

        let by_command = || self.commands.just_given(record.at, |_| true);
        match (&record.what, line) {
            (TraceEvent::Delivered { envelope, .. }, _) => self.triggers.note_delivery(cx, envelope),

            (TraceEvent::Started { node, .. }, _) => {
                self.triggers.note_start(cx, *node);
                return StoryLineCause::after([by_command()]);
            }
            (TraceEvent::Stopped { node, how }, _) => {
                self.triggers.note_stop(cx, *node);
                let disk = cx.faults.find(&FaultKind::BrokenDisk(*node));
                let disk = disk.filter(|_| matches!(how, Stop::Failed { .. }));
                return StoryLineCause::after([disk.and_then(|fault| fault.origin), by_command()]);
            }
            (TraceEvent::Node { node, event }, _) => {
                self.unsafe_step_tracker.note_event(cx, *node, event);
                let of_election = self.triggers.note_event(cx, *node, event);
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
                    let incident = memory.traffic.forwards.get(proposal).copied().flatten();
                    return StoryLineCause::after([incident.and_then(|own| own.origin)])
                        .because(EventReason::Refusal(words));
                }
                return self.of_answer(cx, names.of(*node), answer);
            }
            (TraceEvent::Violated { property, .. }, Some(line)) => {
                return self.unsafe_step_tracker.of_violation(cx, property, line.words);
            }
            _ => {}
        }
        StoryLineCause::default()
    }

    fn note_change(&mut self, record: &Record, event: &StoryEvent) {
        if let StoryEvent::Request {
            id,
            content: RequestContent::Members(_),
        } = event
        {
            self.commands.changes.insert(*id, StoryLineId(record.ordinal));
            if self.commands.changes.len() > REQUESTS_KEPT {
                self.commands.changes.pop_first();
            }
        }
    }

    /// Returns the cause of an event that is no part of an election.
    fn of_event(
        &mut self,
        record: &Record,
        memory: &NarratorMemory,
        own: NodeId,
        event: &Event,
    ) -> StoryLineCause {
        let cx = CauseContext::of(record, memory, &self.commands);
        match event {
            Event::ConfigurationAppended {
                before, after, cause, ..
            } => {
                let request = match cause {
                    ChangeCause::Proposal(id) => self.commands.changes.get(id).copied(),
                    ChangeCause::LeaveJoint | ChangeCause::CaughtUp(_) => self.members,
                };
                self.members = Some(StoryLineId(record.ordinal));

                // A fault keeps a removed server from learning of its removal.
                let removed = &before.members() - &after.members();
                self.triggers.note_removal(&removed, StoryLineId(record.ordinal));
                let obstacles = removed.iter().map(|id| cx.obstacle(own, *id));
                StoryLineCause::after([request].into_iter().chain(obstacles))
            }
            Event::AnswerLost { id, leader } => {
                self.given_up.insert(*id, *leader);
                if self.given_up.len() > REQUESTS_KEPT {
                    self.given_up.pop_first();
                }
                StoryLineCause::default()
            }
            Event::RemovedItself { .. } => StoryLineCause::after([self.members]),
            Event::TransferAborted { target } => {
                // Without this rule, the voters ignore the term of the target.
                let rule = cx
                    .faults
                    .origin_of(&FaultKind::RuleOff(Rule::StepDownOnHigherTerm));
                StoryLineCause::after([cx.obstacle(own, *target), rule, self.commands.transfer])
            }
            Event::SnapshotTaken { .. } => StoryLineCause::after([self.commands.snapshots]),
            Event::SnapshotNeeded { follower, .. } => {
                StoryLineCause::after(cx.gap(*follower).into_iter().chain([self.commands.snapshots]))
            }
            Event::CheckFailed { .. } | Event::Truncated { .. } | Event::PieceReceived { .. } => {
                StoryLineCause::after(cx.gap(own))
            }
            _ => StoryLineCause::default(),
        }
    }

    fn of_answer(&self, cx: CauseContext<'_>, name: ServerName<'_>, answer: &ClientAnswer) -> StoryLineCause {
        let ServerName { id: own, names } = name;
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
                        self.triggers.why_no_leader(cx, own),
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
                self.triggers.removal_of(own),
            ),
            ClientAnswer::Refused(reason) => (refusal(names, reason), None),
            ClientAnswer::TransferRefused(reason) => (names.replace_usual_names(&reason.to_string()), None),
            ClientAnswer::ChangeRefused(reason) => {
                let line = match reason {
                    ChangeRefusal::UnderWay { .. } => self.members,
                    ChangeRefusal::Transferring { .. } => self.commands.transfer,
                    ChangeRefusal::NotLeader { leader: None } => self.triggers.why_no_leader(cx, own),
                    ChangeRefusal::NothingCommitted { term } => {
                        cx.memory.elections.win_of(term).and_then(|win| win.line)
                    }
                    ChangeRefusal::NotAnswering { server, .. } | ChangeRefusal::LagsBehind { server, .. } => {
                        cx.obstacle(own, server)
                    }
                    _ => None,
                };
                (names.replace_usual_names(&reason.to_string()), line)
            }
            _ => return StoryLineCause::default(),
        };
        StoryLineCause::after([line]).because(EventReason::Refusal(words))
    }
}
