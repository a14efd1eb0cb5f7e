//! Finds the cause of each line. It reads the memory before the memory is updated with the record.
//!
//! It claims only what the records show. The log of another implementation has no messages, so most
//! of its lines have no cause.

mod elections;
mod violations;

use std::collections::BTreeMap;

use raft_consensus::types::{
    ChangeRefusal, LogIndex, LogPosition, NodeId, ProposalId, ProposalRefusal, VirtualTime,
};
use raft_consensus::{ChangeCause, Event, RoleName, Rule};
use raft_server::machine::Execution;
use raft_server::node::ClientAnswer;

use self::elections::ElectionTriggers;
use self::violations::UnsafeStepTracker;
use super::line_facts::{RequestContent, StoryEvent};
use super::memory::traffic::DeliveryIncident;
use super::memory::{DATA_LOSS_RULES, NarratorMemory};
use super::words::forwarding::format_refusal_reason;
use crate::explain::cause::{EventReason, StoryLineCause, StoryLineId};
use crate::explain::faults::{FaultHistory, FaultKind};
use crate::explain::story::StoryLine;
use crate::playground::names::{ServerName, ServerNames};
use crate::playground::{ClusterView, Command, Record, Stop, TraceEvent};

/// Maximum number of remembered requests of one kind.
const REQUESTS_KEPT: usize = 16;

/// The Story line that was made from a record.
#[derive(Clone, Copy)]
pub(super) struct TraceRecordStoryLine<'a> {
    pub(super) words: &'a StoryLine,
    pub(super) event: &'a StoryEvent,
    /// The rule that the line quotes.
    pub(super) rule: Option<Rule>,
}

/// Everything that the search for the cause of one record may read.
#[derive(Clone, Copy)]
struct CauseContext<'a> {
    memory: &'a NarratorMemory,
    faults: &'a FaultHistory,
    commands: &'a CommandLines,
    now: VirtualTime,
    /// The position of the record. A cause names it only if the record has a line.
    line: StoryLineId,
}

impl<'a> CauseContext<'a> {
    fn new(record: &Record, memory: &'a NarratorMemory, commands: &'a CommandLines) -> Self {
        Self {
            memory,
            faults: &memory.faults,
            commands,
            now: record.at,
            line: StoryLineId(record.ordinal),
        }
    }

    /// Returns the line at which a candidate started its latest election or pre-vote.
    fn campaign_start_line(self, candidate: NodeId) -> Option<StoryLineId> {
        self.memory.elections.latest_attempt(candidate)?.start_line
    }

    /// Returns the line of the fault that keeps a follower from answering its leader.
    fn find_fault_silencing_follower(self, leader: NodeId, follower: NodeId) -> Option<StoryLineId> {
        let outbound_faults = self.faults.blocking_faults(leader, follower);
        let inbound_faults = self.faults.blocking_faults(follower, leader);
        if let Some(fault) = outbound_faults.chain(inbound_faults).next() {
            return fault.origin;
        }

        if self.memory.node(follower).slow_write_end > self.now {
            return self.faults.origin_of_slow_disk(follower);
        }

        // Otherwise, blame a fault that has hit a message since the follower's last answer.
        let answer_times = &self.memory.node(leader).answer_times;
        let last_answer_time = answer_times.get(&follower).copied().unwrap_or_default();
        self.memory
            .traffic
            .find_recent_link_fault_line(leader, follower, last_answer_time)
    }

    /// Finds the fault that has lost entries which a follower still lacks.
    ///
    /// Returns the line that began the fault, and the line that ended it.
    fn find_fault_behind_log_gap(self, follower: NodeId) -> [Option<StoryLineId>; 2] {
        let follower_last = self.memory.node(follower).last_position();
        let open_gaps = self.memory.traffic.gaps.iter().filter(|((_, receiver), gap)| {
            // The range of a lost answer or snapshot begins at `GENESIS`.
            let has_lost_entries = gap.first > LogIndex::GENESIS;
            *receiver == follower && has_lost_entries && LogPosition::new(gap.last, gap.term) > follower_last
        });
        let latest_gap = open_gaps.max_by_key(|(_, gap)| gap.incident.time);
        let Some(fault_start) = latest_gap.and_then(|(_, gap)| gap.incident.origin) else {
            return [None, None];
        };

        let fault_end = self
            .faults
            .faults_ended_after(fault_start)
            .find(|(fault, _)| fault.origin == Some(fault_start))
            .map(|(_, end)| end);
        [Some(fault_start), fault_end]
    }
}

/// A command, with the time and the line at which it was given.
#[derive(Clone, Debug)]
struct TimedCommand {
    time: VirtualTime,
    line: StoryLineId,
    command: Command,
}

/// The lines of the latest commands whose effects show in later records.
#[derive(Clone, Debug, Default)]
struct CommandLines {
    /// The last command of any kind.
    last: Option<TimedCommand>,
    transfer: Option<StoryLineId>,
    snapshots: Option<StoryLineId>,
    check_quorum: Option<StoryLineId>,
    membership_changes: BTreeMap<ProposalId, StoryLineId>,
}

impl CommandLines {
    /// Returns the line of the last command, if it was given at `now` and satisfies `is_match`.
    fn find_command_given_at(
        &self,
        now: VirtualTime,
        is_match: impl Fn(&Command) -> bool,
    ) -> Option<StoryLineId> {
        let last = self.last.as_ref()?;
        (last.time == now && is_match(&last.command)).then_some(last.line)
    }

    fn remember_command(&mut self, record: &Record, command: &Command) {
        let line = StoryLineId(record.ordinal);
        match command {
            Command::Via { command, .. } => return self.remember_command(record, command),
            Command::Transfer(_) => self.transfer = Some(line),
            Command::Compact { .. } | Command::Snapshot(_) => self.snapshots = Some(line),
            Command::CheckQuorum(_) | Command::Lease(_) => self.check_quorum = Some(line),
            _ => {}
        }

        self.last = Some(TimedCommand {
            time: record.at,
            line,
            command: command.clone(),
        });
    }

    /// Remembers the line of `event` if it is a request to change the members.
    fn remember_membership_request(&mut self, record: &Record, event: &StoryEvent) {
        if let StoryEvent::Request {
            id,
            content: RequestContent::Members(_),
            ..
        } = event
        {
            self.membership_changes.insert(*id, StoryLineId(record.ordinal));
            if self.membership_changes.len() > REQUESTS_KEPT {
                self.membership_changes.pop_first();
            }
        }
    }
}

/// The earlier events that can still become causes. Its size does not grow with the time of the
/// run.
#[derive(Clone, Debug, Default)]
pub(super) struct CauseTracker {
    commands: CommandLines,
    triggers: ElectionTriggers,
    unsafe_steps: UnsafeStepTracker,
    /// The line of the latest entry that has changed the members.
    last_membership_change: Option<StoryLineId>,
    /// The latest forwarded requests that a server has stopped waiting for, each with the leader.
    abandoned_forwards: BTreeMap<ProposalId, NodeId>,
    /// The line at which a power cut has erased entries of a server, until that server catches up.
    power_losses: BTreeMap<NodeId, StoryLineId>,
}

impl CauseTracker {
    pub(super) fn from_cluster(cluster: &ClusterView) -> Self {
        Self {
            triggers: ElectionTriggers::from_view(cluster),
            ..Self::default()
        }
    }

    /// True after the first command.
    pub(super) fn has_seen_command(&self) -> bool {
        self.commands.last.is_some()
    }

    /// Updates the tracker with a record, and returns the record's cause.
    ///
    /// Must be called for every record in order.
    pub(super) fn track_and_find_cause(
        &mut self,
        record: &Record,
        line: Option<TraceRecordStoryLine<'_>>,
        memory: &NarratorMemory,
        names: &ServerNames,
    ) -> StoryLineCause {
        if let TraceEvent::Commanded(command) = &record.what {
            self.commands.remember_command(record, command);
        }
        if let Some(line) = line {
            self.unsafe_steps.remember_quoted_rule(line, memory);
            self.commands.remember_membership_request(record, line.event);
            if let StoryEvent::Saved {
                is_caught_up: true, ..
            } = line.event
            {
                self.power_losses.retain(|id, _| Some(*id) != line.words.node);
            }
        }

        let context = CauseContext::new(record, memory, &self.commands);
        if let Some((envelope, incident)) = DeliveryIncident::from_record(record, context.faults) {
            self.triggers.count_missed_leader_message(envelope, incident);
            if matches!(record.what, TraceEvent::Lost { .. }) {
                return StoryLineCause::from_lines([incident.origin]);
            }
        }

        let current_command = || self.commands.find_command_given_at(record.at, |_| true);
        match (&record.what, line) {
            (TraceEvent::Delivered { envelope, .. }, _) => {
                self.triggers.on_message_delivered(context, envelope);
                StoryLineCause::default()
            }
            (TraceEvent::Commanded(Command::ReplaceDisk { node, .. }), _) => {
                self.triggers.on_disk_replaced(context, *node);
                StoryLineCause::default()
            }
            (TraceEvent::Started { node, .. }, _) => {
                self.triggers.on_server_started(context, *node);
                StoryLineCause::from_lines([current_command()])
            }
            (TraceEvent::Stopped { node, how }, _) => {
                self.triggers.on_server_stopped(context, *node);
                let disk_fault = match how {
                    Stop::Failed { .. } => [FaultKind::BrokenDisk(*node), FaultKind::LostDisk(*node)]
                        .iter()
                        .find_map(|fault| context.faults.origin_of(fault)),
                    _ => None,
                };
                let mut cause = StoryLineCause::from_lines([disk_fault, current_command()]);
                let Stop::PowerCut {
                    lost: Some((first, last)),
                } = *how
                else {
                    return cause;
                };

                // A slow disk has widened the window in which the entries were not saved.
                if memory.node(*node).slow_write_end > record.at {
                    cause.after.extend(context.faults.origin_of_slow_disk(*node));
                }
                self.power_losses.insert(*node, context.line);

                let erased = memory.entries_in_range(*node, first, last);
                let positions = erased.map(|(index, entry)| LogPosition::new(index, entry.term));
                cause.with_reason(EventReason::PowerLoss(positions.collect()))
            }
            (
                TraceEvent::Applied {
                    execution: Execution::Repeated(_) | Execution::Refused(_),
                    ..
                },
                _,
            ) => StoryLineCause::default().with_reason(EventReason::Session),
            (TraceEvent::Node { node, event }, _) => {
                self.unsafe_steps.record_step_if_unsafe(context, *node, event);
                let election_cause = self
                    .triggers
                    .track_and_explain_election_event(context, *node, event);
                election_cause
                    .unwrap_or_else(|| self.track_and_explain_other_event(record, memory, *node, event))
            }
            (
                TraceEvent::Answered {
                    node,
                    proposal,
                    answer,
                    ..
                },
                _,
            ) => {
                let silent_leader = self.abandoned_forwards.remove(proposal);
                if let Some(leader) = silent_leader
                    && matches!(answer, ClientAnswer::Refused(_))
                {
                    return explain_unanswered_forward(memory, *proposal, names.of(*node), names.of(leader));
                }
                self.explain_refusal(context, names.of(*node), answer)
            }
            (TraceEvent::Violated(violation), Some(line)) => {
                self.unsafe_steps
                    .explain_violation(context, violation.property, line.words)
            }
            _ => StoryLineCause::default(),
        }
    }

    /// Returns the cause of an event about members, transfers, snapshots or log repair.
    ///
    /// Also remembers the event if it can cause later ones.
    fn track_and_explain_other_event(
        &mut self,
        record: &Record,
        memory: &NarratorMemory,
        server: NodeId,
        event: &Event,
    ) -> StoryLineCause {
        let context = CauseContext::new(record, memory, &self.commands);
        match event {
            Event::ConfigurationAppended {
                before, after, cause, ..
            } => {
                let request_line = match cause {
                    ChangeCause::Proposal(id) => self.commands.membership_changes.get(id).copied(),
                    ChangeCause::LeaveJoint | ChangeCause::CaughtUp(_) => self.last_membership_change,
                };
                self.last_membership_change = Some(context.line);

                let removed_servers = &before.members() - &after.members();
                self.triggers.remember_removal(&removed_servers, context.line);

                // A fault can keep a removed server from learning of its removal.
                let fault_lines = removed_servers
                    .iter()
                    .map(|removed| context.find_fault_silencing_follower(server, *removed));
                StoryLineCause::from_lines([request_line].into_iter().chain(fault_lines))
            }
            Event::PassedOn { .. } => StoryLineCause::default().with_reason(EventReason::Forwarding),
            Event::AnswerLost { id, leader } => {
                self.abandoned_forwards.insert(*id, *leader);
                if self.abandoned_forwards.len() > REQUESTS_KEPT {
                    self.abandoned_forwards.pop_first();
                }
                StoryLineCause::default()
            }
            Event::RemovedItself { .. } => StoryLineCause::from_lines([self.last_membership_change]),
            Event::TransferAborted { target } => {
                let fault_line = context.find_fault_silencing_follower(server, *target);
                // Without this rule, the voters ignore the term of the target.
                let rule_off = FaultKind::RuleOff(Rule::StepDownOnHigherTerm);
                let rule_off_line = context.faults.origin_of(&rule_off);
                StoryLineCause::from_lines([fault_line, rule_off_line, self.commands.transfer])
            }
            Event::DataLost { follower, .. } => {
                // A rule can have been restored before the leader notices the loss.
                let rule_off_lines = DATA_LOSS_RULES.map(|rule| {
                    let rule_off = FaultKind::RuleOff(rule.whole());
                    context
                        .faults
                        .find_active_since(StoryLineId::default(), &rule_off)?
                        .origin
                });
                let power_loss_line = self.power_losses.get(follower).copied();
                let lost_disk_line = context.faults.origin_of(&FaultKind::LostDisk(*follower));
                let lines = [lost_disk_line]
                    .into_iter()
                    .chain(rule_off_lines)
                    .chain([power_loss_line]);
                StoryLineCause::from_lines(lines)
            }
            Event::SnapshotTaken { .. } => StoryLineCause::from_lines([self.commands.snapshots]),
            Event::SnapshotNeeded { follower, .. } => {
                let [fault_start, fault_end] = context.find_fault_behind_log_gap(*follower);
                StoryLineCause::from_lines([fault_start, fault_end, self.commands.snapshots])
            }
            Event::CheckFailed { .. } | Event::Truncated { .. } | Event::PieceReceived { .. } => {
                let [fault_start, fault_end] = context.find_fault_behind_log_gap(server);
                StoryLineCause::from_lines([fault_start, fault_end, self.power_losses.get(&server).copied()])
            }
            _ => StoryLineCause::default(),
        }
    }

    /// Returns why a server refuses a client's request, with a text such as
    /// `S2 knows of no leader`.
    ///
    /// The cause is empty if `answer` is not a refusal.
    fn explain_refusal(
        &self,
        context: CauseContext<'_>,
        name: ServerName<'_>,
        answer: &ClientAnswer,
    ) -> StoryLineCause {
        let ServerName { id: server, names } = name;

        let (text, line) = match *answer {
            ClientAnswer::Refused(reason) => self.explain_proposal_refusal(context, name, reason),
            ClientAnswer::TransferRefused(reason) => (names.replace_usual_names(&reason.to_string()), None),
            ClientAnswer::ChangeRefused(reason) => {
                let line = self.find_change_refusal_cause(context, server, reason);
                (names.replace_usual_names(&reason.to_string()), line)
            }
            _ => return StoryLineCause::default(),
        };
        StoryLineCause::from_lines([line]).with_reason(EventReason::Refusal(text))
    }

    /// Returns a text such as `S2 is a follower, and believes that S1 leads`, and the line behind
    /// it.
    fn explain_proposal_refusal(
        &self,
        context: CauseContext<'_>,
        name: ServerName<'_>,
        reason: ProposalRefusal,
    ) -> (String, Option<StoryLineId>) {
        let ServerName { id: server, names } = name;

        match reason {
            ProposalRefusal::Transferring { .. } => {
                (format_refusal_reason(names, reason), self.commands.transfer)
            }
            ProposalRefusal::NotLeader { leader: None } => {
                let node = context.memory.node(server);
                if node.role_name() == RoleName::Leader
                    && let Some(members) = &node.members
                {
                    let text = format!("{name} can't confirm in time that it still leads");
                    let reach = context.faults.find_reachable_voters(server, members);
                    return (text, reach.origins.first().copied());
                }

                // A leader refuses its waiting reads before it learns who has replaced it.
                if let Some(step_down_line) = self.triggers.find_current_step_down(context, server) {
                    return (format!("{name} has just stepped down"), Some(step_down_line));
                }

                let text = format!("{name} knows of no leader");
                (text, self.triggers.find_no_leader_cause(context, server))
            }
            ProposalRefusal::NotLeader { leader: Some(leader) } => {
                let text = format!(
                    "{name} is a follower, and believes that {} leads",
                    names.of(leader)
                );
                let mut faults = context.faults.blocking_faults(leader, server);
                (text, faults.find_map(|fault| fault.origin))
            }
            ProposalRefusal::NotAMember => {
                let text = format!("{name} is no longer a member");
                (text, self.triggers.removal_line(server))
            }
            _ => (format_refusal_reason(names, reason), None),
        }
    }

    /// Returns the line that explains why a server refuses to change the members.
    fn find_change_refusal_cause(
        &self,
        context: CauseContext<'_>,
        server: NodeId,
        reason: ChangeRefusal,
    ) -> Option<StoryLineId> {
        match reason {
            ChangeRefusal::UnderWay { .. } => self.last_membership_change,
            ChangeRefusal::Transferring { .. } => self.commands.transfer,
            ChangeRefusal::NotLeader { leader: None } => self.triggers.find_no_leader_cause(context, server),
            ChangeRefusal::NothingCommitted { term } => context.memory.elections.win_in_term(term)?.win_line,
            ChangeRefusal::NotAnswering { server: follower, .. }
            | ChangeRefusal::LagsBehind { server: follower, .. } => {
                context.find_fault_silencing_follower(server, follower)
            }
            _ => None,
        }
    }
}

/// Returns the cause of a refusal after a server has stopped waiting for a forwarded request.
///
/// Its text is e.g. `S2 has forwarded it, but got no answer from S1`.
fn explain_unanswered_forward(
    memory: &NarratorMemory,
    proposal: ProposalId,
    forwarder: ServerName<'_>,
    leader: ServerName<'_>,
) -> StoryLineCause {
    let text = format!("{forwarder} has forwarded it, but got no answer from {leader}");
    let incident = memory.traffic.forward_incident(proposal);
    let fault_line = incident.and_then(|incident| incident.origin);
    StoryLineCause::from_lines([fault_line]).with_reason(EventReason::Refusal(text))
}
