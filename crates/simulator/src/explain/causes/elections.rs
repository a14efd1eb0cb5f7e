//! The causes of elections, and of the end of a leadership.
//!
//! A repeated attempt names the first one as its cause, and not the one before it. So a chain stays short,
//! however many terms have failed.

mod silence;

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{ElectionOrigin, Envelope, NodeId, Term};
use raft_consensus::{Event, IgnoreReason, RoleName, Tally};

use super::CauseContext;
use crate::explain::cause::{
    ElectionFailure, ElectionFailureKind, ElectionTimeoutReasons, EventReason, MissedHeartbeatReason,
    StoryLineCause, StoryLineId,
};
use crate::explain::faults::FaultKind;
use crate::explain::memory::is_of_leader;
use crate::explain::memory::traffic::{DeliveryIncident, DeliveryProblem};
use crate::playground::{ClusterView, Command, RoleView};

/// The events of one server that can lead to an election.
#[derive(Clone, Debug, Default)]
struct ServerElectionTriggers {
    /// The last leader that it has heard since its start.
    leader: Option<NodeId>,
    /// The position of the record at which it has last heard a leader, or has started.
    heard: StoryLineId,
    /// For each leader and delivery problem, the number of messages to it since then, and the line of the last fault.
    missed: BTreeMap<(NodeId, DeliveryProblem), (u32, Option<StoryLineId>)>,
    /// The candidate that has its vote, or else the last one that has asked for it, with that term.
    candidate: Option<(NodeId, Term)>,
    /// The line with which its time without a leader has begun. It can be that of another server.
    trigger: Option<StoryLineId>,
    /// The line at which it has last stopped to lead, and how.
    fall: Option<(Option<StoryLineId>, MissedHeartbeatReason)>,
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
    deposal: Option<StoryLineId>,
}

impl ElectionTriggers {
    pub(super) fn of(cluster: &ClusterView) -> Self {
        let mut elections = Self::default();
        for node in &cluster.nodes {
            if let RoleView::Follower { leader } = node.role {
                elections.server(node.id).leader = leader;
            }
        }
        elections
    }

    fn server(&mut self, id: NodeId) -> &mut ServerElectionTriggers {
        self.servers.entry(id).or_default()
    }

    pub(super) fn removal_of(&self, id: NodeId) -> Option<StoryLineId> {
        self.servers.get(&id)?.removal
    }

    /// Returns the line that tells why a server knows no leader.
    pub(super) fn why_no_leader(&self, cx: CauseContext<'_>, id: NodeId) -> Option<StoryLineId> {
        let server = self.servers.get(&id)?;

        match server.trigger {
            Some(_) => server.trigger.max(cx.campaign(id)),
            None => self.silence(cx, id)?.1,
        }
    }

    fn hear(&mut self, cx: CauseContext<'_>, id: NodeId, leader: Option<NodeId>) {
        let server = self.server(id);
        (server.leader, server.heard) = (leader, cx.line);
        (server.trigger, server.restart) = (None, None);
        server.missed.clear();
    }

    pub(super) fn note_delivery(&mut self, cx: CauseContext<'_>, envelope: &Envelope) {
        if is_of_leader(envelope) && cx.memory.is_contact(envelope) {
            self.hear(cx, envelope.to, Some(envelope.from));
        }
    }

    pub(super) fn note_setback(&mut self, envelope: &Envelope, incident: DeliveryIncident) {
        if is_of_leader(envelope) {
            let missed = self
                .server(envelope.to)
                .missed
                .entry((envelope.from, incident.problem));
            let (count, origin) = missed.or_default();
            (*count, *origin) = (*count + 1, incident.origin);
        }
    }

    pub(super) fn note_start(&mut self, cx: CauseContext<'_>, id: NodeId) {
        let server = self.server(id);
        (server.leader, server.heard) = (None, cx.line);
        server.missed.clear();
        server.restart = cx
            .commands
            .just_given(cx.at, |command| *command == Command::Restart(id));
    }

    pub(super) fn note_stop(&mut self, cx: CauseContext<'_>, id: NodeId) {
        if cx.memory.node(id).role() == RoleName::Leader {
            let line = cx.faults.origin_of(&FaultKind::Down(id)).or(Some(cx.line));
            self.server(id).fall = Some((line, MissedHeartbeatReason::Down(id)));
        }
    }

    pub(super) fn note_removal(&mut self, removed: &BTreeSet<NodeId>, line: StoryLineId) {
        for id in removed {
            self.server(*id).removal = Some(line);
        }
    }

    /// Notes an event. Returns its cause if it is a part of an election.
    pub(super) fn note_event(
        &mut self,
        cx: CauseContext<'_>,
        own: NodeId,
        event: &Event,
    ) -> Option<StoryLineCause> {
        match event {
            Event::PreVoteStarted { .. } => return Some(self.time_out(cx, own)),
            Event::ElectionStarted { origin, .. } => return Some(self.start_election(cx, own, *origin)),
            Event::BecameLeader { tally, .. } => return Some(self.win(cx, own, tally)),
            Event::AdoptedTerm { role, from, .. } => return Some(self.adopt_term(cx, own, *role, *from)),
            Event::LostQuorum { heard } => return Some(self.lose_quorum(cx, own, heard)),

            Event::VoteGranted { candidate, .. } | Event::PreVoteGranted { candidate, .. } => {
                self.server(own).candidate = Some((*candidate, cx.memory.node(own).term));
                return Some(StoryLineCause::after([cx.campaign(*candidate)]));
            }
            Event::VoteRefused { candidate, .. } | Event::PreVoteRefused { candidate, .. } => {
                let term = cx.memory.node(own).term;
                let known = &mut self.server(own).candidate;
                *known = known.filter(|(_, of)| *of == term).or(Some((*candidate, term)));
                return Some(StoryLineCause::after([cx.campaign(*candidate)]));
            }
            Event::Ignored {
                from: Some(candidate),
                reason: IgnoreReason::Quiet(_),
                ..
            } => return Some(StoryLineCause::after([cx.campaign(*candidate)])),

            Event::RecognisedLeader { leader, .. } => self.hear(cx, own, Some(*leader)),
            Event::RemovedItself { .. } => self.step_down(cx, own),
            _ => {}
        }
        None
    }

    fn start_election(
        &mut self,
        cx: CauseContext<'_>,
        own: NodeId,
        origin: ElectionOrigin,
    ) -> StoryLineCause {
        if origin == ElectionOrigin::Transfer {
            self.server(own).trigger = Some(cx.line);

            // A leader that has removed itself hands over, too.
            let sender = cx
                .memory
                .node(own)
                .received
                .as_ref()
                .map(|envelope| envelope.from);
            let fall = sender.and_then(|sender| self.servers.get(&sender)?.fall?.0);
            return StoryLineCause::after([fall.max(cx.commands.transfer)]);
        }
        if cx.memory.node(own).role() == RoleName::PreCandidate {
            return StoryLineCause::after([cx.campaign(own)]);
        }
        self.time_out(cx, own)
    }

    fn time_out(&mut self, cx: CauseContext<'_>, own: NodeId) -> StoryLineCause {
        let node = cx.memory.node(own);
        let fired = cx.commands.just_given(cx.at, |command| match command {
            Command::FireTimer(id) => *id == own,
            Command::TieTimers(ids) => ids.is_empty() || ids.contains(&own),
            _ => false,
        });

        // A time without a leader ends with a win, also for a server that has not heard of that.
        let newest = cx.memory.elections.newest_win().map(|win| (win.term, win.line));
        let trigger = self.server(own).trigger;
        let is_first = trigger.is_none() || newest.is_some_and(|(term, _)| term >= node.term);
        let is_after_win = newest.is_some_and(|(term, line)| term >= node.term && line > trigger);

        let (silence, main) = match (fired, is_first) {
            (Some(_), _) => (Some(MissedHeartbeatReason::Fired), fired),
            (None, true) => match self.silence(cx, own) {
                Some((silence, line)) => (Some(silence), line),
                None => (None, None),
            },
            (None, false) => (None, trigger),
        };
        let (failure, obstacles) = self.failure(cx, own).unzip();
        if trigger.is_none() || is_after_win {
            self.server(own).trigger = Some(cx.line);
        }

        // Without a leader, the timer would have expired soon after the command.
        let fall = fired.and_then(|_| self.silence(cx, own)?.1);
        let obstacles = obstacles.unwrap_or_default();
        let restart = self.server(own).restart.take().filter(|_| is_first);
        let timeout = ElectionTimeoutReasons {
            waited: node.waited,
            silence,
            failure,
            obstacle: obstacles.first().copied(),
        };
        StoryLineCause::after(
            [main, fall, restart]
                .into_iter()
                .chain(obstacles.into_iter().map(Some)),
        )
        .because(EventReason::Timeout(timeout))
    }

    /// Returns why the last election of a server that times out had no winner, and the lines of the faults.
    fn failure(&self, cx: CauseContext<'_>, own: NodeId) -> Option<(ElectionFailure, Vec<StoryLineId>)> {
        let (node, elections) = (cx.memory.node(own), &cx.memory.elections);
        let (failure, lines) = if matches!(node.role(), RoleName::Candidate | RoleName::PreCandidate) {
            elections.latest(own)?.failure(cx.memory, Some(cx.at))?
        } else {
            // A follower knows only of the candidate that has asked it.
            let (candidate, term) = self.servers.get(&own)?.candidate?;
            let election = elections.latest(candidate)?;
            if term != node.term || term != election.term || elections.win_of(term).is_some() {
                return None;
            }
            election.failure(cx.memory, None)?
        };

        match failure.kind {
            ElectionFailureKind::Removed => {
                Some((failure, self.removal_of(failure.candidate).into_iter().collect()))
            }
            _ => Some((failure, lines)),
        }
    }

    fn win(&mut self, cx: CauseContext<'_>, own: NodeId, tally: &Tally) -> StoryLineCause {
        let server = self.server(own);

        let trigger = server.trigger.take();
        (server.fall, server.leader) = (None, None);

        let deposal = self
            .deposal
            .filter(|line| trigger.is_some_and(|trigger| *line > trigger));
        let repairs = tally.granted.iter().filter_map(|voter| {
            let (_, end) = cx.faults.repair(own, *voter, trigger?)?;
            Some(end)
        });
        StoryLineCause::after([cx.campaign(own), deposal, repairs.max()])
    }

    fn step_down(&mut self, cx: CauseContext<'_>, own: NodeId) {
        let server = self.server(own);
        server.fall = Some((Some(cx.line), MissedHeartbeatReason::SteppedDown(own)));
        (server.trigger, server.heard) = (Some(cx.line), cx.line);
    }

    fn lose_quorum(&mut self, cx: CauseContext<'_>, own: NodeId, heard: &Tally) -> StoryLineCause {
        self.step_down(cx, own);

        let reach = cx.faults.reach(own, &heard.configuration);
        let silent = &heard.configuration.all_voters() - &heard.granted;

        let obstacles = match reach.origins {
            origins if !reach.is_enough => origins,
            _ => silent
                .iter()
                .filter_map(|voter| cx.obstacle(own, *voter))
                .collect(),
        };
        StoryLineCause::after(obstacles.into_iter().map(Some).chain([cx.commands.check_quorum]))
    }

    fn adopt_term(
        &mut self,
        cx: CauseContext<'_>,
        own: NodeId,
        role: RoleName,
        from: NodeId,
    ) -> StoryLineCause {
        let received = cx.memory.node(own).received.as_ref();
        let term = received.map_or_else(|| cx.memory.node(from).term, |envelope| envelope.term);
        let win = cx.memory.elections.win_of(term);
        let is_won = win.is_some();
        let origin = win.map_or(self.server(from).trigger, |win| win.line);

        let has_heard_leader = received.is_some_and(is_of_leader);
        if role == RoleName::Leader {
            self.step_down(cx, own);
            self.deposal = Some(cx.line).filter(|_| !is_won).or(self.deposal);
        }
        let server = self.server(own);
        if is_won || has_heard_leader {
            server.trigger = None;
        } else if role != RoleName::Leader {
            server.trigger = server.trigger.or(origin);
        }

        let repair = origin.and_then(|origin| cx.faults.repair(own, from, origin));
        let (fault, end) = repair.map(|(fault, end)| (fault.origin, end)).unzip();

        // The election is long over. The server hears of it only now, because of that fault.
        let cause = StoryLineCause::after([fault.flatten().filter(|_| is_won), origin, end]);
        match cx.memory.elections.candidates_of(term)[..] {
            [only] if role == RoleName::Leader && cx.memory.is_removed(only) && !is_won => {
                cause.because(EventReason::Outsider(only))
            }
            _ => cause,
        }
    }
}
