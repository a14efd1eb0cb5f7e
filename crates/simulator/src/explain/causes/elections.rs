//! The causes of elections, and of the end of a leadership.
//!
//! A repeated attempt names the first attempt as its cause, and not the previous one. So a chain of
//! causes stays short, however many terms have failed.

mod silence;

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{ElectionOrigin, Envelope, NodeId, Term, VirtualTime};
use raft_consensus::{Event, IgnoreReason, RoleName, Tally};

use super::CauseContext;
use crate::explain::cause::{
    ElectionFailure, ElectionFailureKind, ElectionTimeoutReasons, EventReason, MissedHeartbeatReason,
    StoryLineCause, StoryLineId,
};
use crate::explain::faults::FaultKind;
use crate::explain::memory::is_sent_by_leader;
use crate::explain::memory::traffic::{DeliveryIncident, DeliveryProblem};
use crate::playground::{ClusterView, Command, RoleView};

/// Why a server has not heard from a leader, with the line that caused it.
#[derive(Clone, Copy, Debug)]
struct Silence {
    reason: MissedHeartbeatReason,
    line: Option<StoryLineId>,
}

impl Silence {
    const fn new(reason: MissedHeartbeatReason, line: Option<StoryLineId>) -> Self {
        Self { reason, line }
    }
}

/// The messages from one leader to one server that have had the same delivery problem.
#[derive(Clone, Copy, Debug, Default)]
struct MissedMessages {
    count: u32,
    /// The line of the fault that has hit the last of the messages.
    origin: Option<StoryLineId>,
}

/// The events of one server that can lead to an election.
#[derive(Clone, Debug, Default)]
struct ServerElectionTriggers {
    /// The last leader that the server has heard since its start.
    leader: Option<NodeId>,
    /// The position of the record at which it has last heard a leader, started or stepped down.
    last_contact: StoryLineId,
    /// The messages that it has missed since it last heard a leader or started, by sender and
    /// problem.
    missed: BTreeMap<(NodeId, DeliveryProblem), MissedMessages>,
    /// The candidate that has its vote, or else one that has asked for it, with that term.
    candidate: Option<(NodeId, Term)>,
    /// The line at which its time without a leader began. It can be a line of another server.
    leaderless_since: Option<StoryLineId>,
    /// How and at which line its last leadership ended.
    leadership_end: Option<Silence>,
    /// The time at which it has last stepped down.
    stepped_down_at: Option<VirtualTime>,
    /// The line of its restart, until it hears a leader or times out.
    restart: Option<StoryLineId>,
    /// The line of the entry that has removed it.
    removal: Option<StoryLineId>,
}

/// The events of all servers that can lead to an election.
#[derive(Clone, Debug, Default)]
pub(super) struct ElectionTriggers {
    servers: BTreeMap<NodeId, ServerElectionTriggers>,

    /// The latest line at which a candidate's term has deposed a leader.
    last_deposal: Option<StoryLineId>,
}

impl ElectionTriggers {
    pub(super) fn from_view(cluster: &ClusterView) -> Self {
        let mut triggers = Self::default();
        for node in &cluster.nodes {
            if let RoleView::Follower { leader } = node.role {
                triggers.server_mut(node.id).leader = leader;
            }
        }
        triggers
    }

    fn server_mut(&mut self, id: NodeId) -> &mut ServerElectionTriggers {
        self.servers.entry(id).or_default()
    }

    /// Returns the line of the entry that has removed a server from the cluster.
    pub(super) fn removal_line(&self, id: NodeId) -> Option<StoryLineId> {
        self.servers.get(&id)?.removal
    }

    /// Returns the line at which a server has stepped down, if it has done so at this very moment.
    pub(super) fn find_current_step_down(
        &self,
        context: CauseContext<'_>,
        id: NodeId,
    ) -> Option<StoryLineId> {
        if self.servers.get(&id)?.stepped_down_at != Some(context.now) {
            return None;
        }
        self.leadership_end(id)?.line
    }

    /// Returns the line that explains why a server knows no leader.
    pub(super) fn find_no_leader_cause(&self, context: CauseContext<'_>, id: NodeId) -> Option<StoryLineId> {
        let leaderless_since = self.servers.get(&id)?.leaderless_since;
        if leaderless_since.is_none() {
            return self.explain_missing_heartbeats(context, id)?.line;
        }

        // The server's latest campaign is the cause if it began after the leader was lost.
        leaderless_since.max(context.campaign_start_line(id))
    }

    /// Records that a server has heard a leader. Nothing before that can cause its next election.
    fn on_leader_heard(&mut self, context: CauseContext<'_>, id: NodeId, leader: NodeId) {
        let server = self.server_mut(id);
        server.leader = Some(leader);
        server.last_contact = context.line;
        server.leaderless_since = None;
        server.restart = None;
        server.missed.clear();
    }

    pub(super) fn on_message_delivered(&mut self, context: CauseContext<'_>, envelope: &Envelope) {
        if is_sent_by_leader(envelope) && context.memory.is_sign_of_life(envelope) {
            self.on_leader_heard(context, envelope.to, envelope.from);
        }
    }

    /// Counts a lost, held or late message at its receiver, if a leader has sent it.
    pub(super) fn count_missed_leader_message(&mut self, envelope: &Envelope, incident: DeliveryIncident) {
        if !is_sent_by_leader(envelope) {
            return;
        }

        let receiver = self.server_mut(envelope.to);
        let missed = receiver
            .missed
            .entry((envelope.from, incident.problem))
            .or_default();
        missed.count += 1;
        missed.origin = incident.origin;
    }

    pub(super) fn on_server_started(&mut self, context: CauseContext<'_>, id: NodeId) {
        let is_restart = |command: &Command| matches!(*command, Command::Restart(node) | Command::ReplaceDisk { node, .. } if node == id);

        let server = self.server_mut(id);
        server.leader = None;
        server.last_contact = context.line;
        server.missed.clear();
        server.restart = context.commands.find_command_given_at(context.now, is_restart);
    }

    /// Records the end of a leadership, if the server that loses its disk is a leader.
    pub(super) fn on_disk_replaced(&mut self, context: CauseContext<'_>, id: NodeId) {
        if context.memory.node(id).role_name() == RoleName::Leader {
            let silence = Silence::new(MissedHeartbeatReason::LostDisk(id), Some(context.line));
            self.server_mut(id).leadership_end = Some(silence);
        }
    }

    /// Records the end of a leadership, if the stopped server was a leader.
    pub(super) fn on_server_stopped(&mut self, context: CauseContext<'_>, id: NodeId) {
        if context.memory.node(id).role_name() != RoleName::Leader {
            return;
        }

        let crash_command = context.faults.origin_of(&FaultKind::Down(id));
        let line = crash_command.unwrap_or(context.line);
        self.server_mut(id).leadership_end = Some(Silence::new(MissedHeartbeatReason::Down(id), Some(line)));
    }

    pub(super) fn remember_removal(&mut self, removed_servers: &BTreeSet<NodeId>, line: StoryLineId) {
        for id in removed_servers {
            self.server_mut(*id).removal = Some(line);
        }
    }

    /// Updates the triggers with an event of server `id`.
    ///
    /// Returns the event's cause, or `None` if the event is not part of an election.
    pub(super) fn track_and_explain_election_event(
        &mut self,
        context: CauseContext<'_>,
        id: NodeId,
        event: &Event,
    ) -> Option<StoryLineCause> {
        let caused_by_campaign =
            |candidate| StoryLineCause::from_lines([context.campaign_start_line(candidate)]);

        match event {
            Event::PreVoteStarted { .. } => Some(self.record_and_explain_timeout(context, id)),
            Event::ElectionStarted { origin, .. } => Some(self.explain_election_start(context, id, *origin)),
            Event::BecameLeader { tally, .. } => Some(self.record_and_explain_win(context, id, tally)),
            Event::AdoptedTerm { role, from, .. } => {
                Some(self.record_and_explain_adopted_term(context, id, *role, *from))
            }
            Event::LostQuorum { heard } => Some(self.record_and_explain_lost_quorum(context, id, heard)),

            Event::VoteGranted { candidate, .. } | Event::PreVoteGranted { candidate, .. } => {
                let term = context.memory.node(id).term;
                self.server_mut(id).candidate = Some((*candidate, term));
                Some(caused_by_campaign(*candidate))
            }
            Event::VoteRefused { candidate, .. } | Event::PreVoteRefused { candidate, .. } => {
                // Keep an earlier candidate of the same term, which may have the server's vote.
                let term = context.memory.node(id).term;
                let server = self.server_mut(id);
                if server
                    .candidate
                    .is_none_or(|(_, earlier_term)| earlier_term != term)
                {
                    server.candidate = Some((*candidate, term));
                }
                Some(caused_by_campaign(*candidate))
            }
            Event::Ignored {
                from: Some(candidate),
                reason: IgnoreReason::Quiet(_),
                ..
            } => Some(caused_by_campaign(*candidate)),

            Event::RecognisedLeader { leader, .. } => {
                self.on_leader_heard(context, id, *leader);
                None
            }
            Event::RemovedItself { .. } => {
                self.on_leader_stepped_down(context, id);
                None
            }
            _ => None,
        }
    }

    /// Returns why a server starts an election: a leadership transfer, its pre-vote, or a timeout.
    fn explain_election_start(
        &mut self,
        context: CauseContext<'_>,
        id: NodeId,
        origin: ElectionOrigin,
    ) -> StoryLineCause {
        let node = context.memory.node(id);

        if origin == ElectionOrigin::Transfer {
            self.server_mut(id).leaderless_since = Some(context.line);

            // A leader hands over after a transfer command, and also when it has removed itself.
            // The later of the two is the cause.
            let old_leader = node.last_received.as_ref().map(|envelope| envelope.from);
            let step_down_line = old_leader.and_then(|leader| self.leadership_end(leader)?.line);
            return StoryLineCause::from_lines([step_down_line.max(context.commands.transfer)]);
        }

        if node.role_name() == RoleName::PreCandidate {
            return StoryLineCause::from_lines([context.campaign_start_line(id)]);
        }

        self.record_and_explain_timeout(context, id)
    }

    /// Returns how a server's last leadership ended, unless it has won again since.
    fn leadership_end(&self, id: NodeId) -> Option<Silence> {
        self.servers.get(&id)?.leadership_end
    }

    /// Returns why a server's election timer has expired, and records that it has no leader.
    fn record_and_explain_timeout(&mut self, context: CauseContext<'_>, id: NodeId) -> StoryLineCause {
        let node = context.memory.node(id);
        let timer_command = context
            .commands
            .find_command_given_at(context.now, |command| match command {
                Command::FireTimer(target) => *target == id,
                Command::TieTimers(targets) => targets.is_empty() || targets.contains(&id),
                _ => false,
            });

        // Any win in the server's term or a later one ends its time without a leader, even if the
        // server has not heard of that win.
        let leaderless_since = self.server_mut(id).leaderless_since;
        let current_win = context
            .memory
            .elections
            .newest_win()
            .filter(|win| win.term >= node.term);
        let is_first_attempt = leaderless_since.is_none() || current_win.is_some();
        let is_after_win = current_win.is_some_and(|win| win.win_line > leaderless_since);

        // Find the main cause. A repeated attempt points back to the first one.
        let (silence_reason, main_line) = if timer_command.is_some() {
            (Some(MissedHeartbeatReason::Fired), timer_command)
        } else if !is_first_attempt {
            (None, leaderless_since)
        } else if let Some(silence) = self.explain_missing_heartbeats(context, id) {
            (Some(silence.reason), silence.line)
        } else {
            (None, None)
        };
        let (failure, failure_lines) = match self.explain_previous_election_failure(context, id) {
            Some((failure, lines)) => (Some(failure), lines),
            None => (None, Vec::new()),
        };

        if leaderless_since.is_none() || is_after_win {
            self.server_mut(id).leaderless_since = Some(context.line);
        }
        let restart_line = self.server_mut(id).restart.take();

        let reasons = ElectionTimeoutReasons {
            waited: node.expired_timer_length,
            silence: silence_reason,
            failure,
            obstacle: failure_lines.first().copied(),
        };

        // Add the secondary causes.
        let mut lines = vec![main_line];
        if timer_command.is_some()
            && let Some(silence) = self.explain_missing_heartbeats(context, id)
        {
            // Without a leader, the timer would soon have expired even without the command.
            lines.push(silence.line);
        }
        if is_first_attempt {
            // A server's own step-down matters only if it has heard no leader since.
            let server = &self.servers[&id];
            let step_down_line = server.leadership_end.and_then(|end| end.line);
            lines.push(restart_line);
            lines.push(step_down_line.filter(|line| *line == server.last_contact));
        }
        lines.extend(failure_lines.into_iter().map(Some));

        StoryLineCause::from_lines(lines).with_reason(EventReason::Timeout(reasons))
    }

    /// Returns why the election before a server's timeout had no winner, and the lines of the
    /// faults.
    fn explain_previous_election_failure(
        &self,
        context: CauseContext<'_>,
        id: NodeId,
    ) -> Option<(ElectionFailure, Vec<StoryLineId>)> {
        let node = context.memory.node(id);
        let elections = &context.memory.elections;

        let was_campaigning = matches!(node.role_name(), RoleName::Candidate | RoleName::PreCandidate);
        let (failure, fault_lines) = if was_campaigning {
            let attempt = elections.latest_attempt(id)?;
            attempt.explain_failure(context.memory, Some(context.now))?
        } else {
            // A follower knows only of the candidate that has asked for its vote.
            let (candidate, term) = self.servers.get(&id)?.candidate?;
            let attempt = elections.latest_attempt(candidate)?;
            let is_current_term = term == node.term && term == attempt.term;
            if !is_current_term || elections.win_in_term(term).is_some() {
                return None;
            }
            attempt.explain_failure(context.memory, None)?
        };

        if failure.kind == ElectionFailureKind::Removed {
            let removal_line = self.removal_line(failure.candidate);
            return Some((failure, Vec::from_iter(removal_line)));
        }
        Some((failure, fault_lines))
    }

    /// Returns the causes of a win, and ends the winner's time without a leader.
    fn record_and_explain_win(
        &mut self,
        context: CauseContext<'_>,
        winner: NodeId,
        tally: &Tally,
    ) -> StoryLineCause {
        let server = self.server_mut(winner);
        let leaderless_since = server.leaderless_since.take();
        server.leadership_end = None;
        server.leader = None;

        let campaign_line = context.campaign_start_line(winner);
        let Some(leaderless_since) = leaderless_since else {
            return StoryLineCause::from_lines([campaign_line]);
        };

        // Two events during the time without a leader can have helped: a candidate has deposed the
        // old leader, or a fault between the winner and one of its voters has ended.
        let deposal_line = self.last_deposal.filter(|line| *line > leaderless_since);
        let last_repair_line = tally
            .granted
            .iter()
            .filter_map(|voter| {
                context
                    .faults
                    .find_repaired_fault(winner, *voter, leaderless_since)
            })
            .map(|(_, repair_line)| repair_line)
            .max();
        StoryLineCause::from_lines([campaign_line, deposal_line, last_repair_line])
    }

    fn on_leader_stepped_down(&mut self, context: CauseContext<'_>, leader: NodeId) {
        let server = self.server_mut(leader);
        server.leadership_end = Some(Silence::new(
            MissedHeartbeatReason::SteppedDown(leader),
            Some(context.line),
        ));
        server.stepped_down_at = Some(context.now);
        server.leaderless_since = Some(context.line);
        server.last_contact = context.line;
    }

    /// Records that CheckQuorum makes a leader step down, and returns why it has heard no majority.
    ///
    /// `responders` has the servers that the leader has heard, as granted votes.
    fn record_and_explain_lost_quorum(
        &mut self,
        context: CauseContext<'_>,
        leader: NodeId,
        responders: &Tally,
    ) -> StoryLineCause {
        self.on_leader_stepped_down(context, leader);

        let reach = context
            .faults
            .find_reachable_voters(leader, &responders.configuration);
        let fault_lines = if reach.is_enough {
            // A majority is reachable, so look at what has held up each silent voter.
            let silent_voters = &responders.configuration.all_voters() - &responders.granted;
            silent_voters
                .iter()
                .filter_map(|voter| context.find_fault_silencing_follower(leader, *voter))
                .collect()
        } else {
            reach.origins
        };

        let lines = fault_lines.into_iter().map(Some);
        StoryLineCause::from_lines(lines.chain([context.commands.check_quorum]))
    }

    /// Records that server `id` adopts the higher term of `sender`, and returns why that term
    /// began.
    fn record_and_explain_adopted_term(
        &mut self,
        context: CauseContext<'_>,
        id: NodeId,
        old_role: RoleName,
        sender: NodeId,
    ) -> StoryLineCause {
        let memory = context.memory;
        let received = memory.node(id).last_received.as_ref();
        let term = received.map_or_else(|| memory.node(sender).term, |envelope| envelope.term);
        let was_leader = old_role == RoleName::Leader;

        // The term goes back to its win, or else to the line at which the sender lost its leader.
        let win = memory.elections.win_in_term(term);
        let has_winner = win.is_some();
        // If the sender has a leader again, its old message is from its latest campaign.
        let sender_leaderless_since = self.server_mut(sender).leaderless_since;
        let campaign_line = sender_leaderless_since.or(context.campaign_start_line(sender));
        let term_origin = win.map_or(campaign_line, |win| win.win_line);

        if was_leader {
            self.on_leader_stepped_down(context, id);
            if !has_winner {
                self.last_deposal = Some(context.line);
            }
        }

        let server = self.server_mut(id);
        if has_winner || received.is_some_and(is_sent_by_leader) {
            server.leaderless_since = None;
        } else if !was_leader {
            server.leaderless_since = server.leaderless_since.or(term_origin);
        }

        let repair = term_origin.and_then(|line| context.faults.find_repaired_fault(id, sender, line));
        let (fault_line, repair_line) = match repair {
            // The election is long over. The fault is the reason why the server hears of it so
            // late.
            Some((fault, repair_line)) if has_winner => (fault.origin, Some(repair_line)),
            Some((_, repair_line)) => (None, Some(repair_line)),
            None => (None, None),
        };
        let cause = StoryLineCause::from_lines([fault_line, term_origin, repair_line]);

        if was_leader
            && !has_winner
            && let [only_candidate] = memory.elections.candidates_in_term(term)[..]
            && memory.is_removed(only_candidate)
        {
            return cause.with_reason(EventReason::Outsider(only_candidate));
        }
        cause
    }
}
