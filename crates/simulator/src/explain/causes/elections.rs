//! The causes of elections, and of the end of a leadership.
//!
//! A repeated attempt names the first one as its cause, and not the one before it. So a chain stays short,
//! however many terms have failed.

mod silence;

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{ElectionOrigin, Envelope, NodeId, Term};
use raft_consensus::{Event, IgnoreReason, RoleName, Tally};

use super::Context;
use crate::explain::cause::{Cause, Failure, FailureKind, LineId, Reason, Silence, Timeout};
use crate::explain::faults::FaultKind;
use crate::explain::memory::is_of_leader;
use crate::explain::memory::traffic::{Mishap, Setback};
use crate::playground::{Command, RoleView, Snapshot};

/// The events of one server that can lead to an election.
#[derive(Clone, Debug, Default)]
struct Server {
    /// The last leader that it has heard since its start.
    leader: Option<NodeId>,
    /// The position of the record at which it has last heard a leader, or has started.
    heard: LineId,
    /// For each leader and mishap, the number of messages to it since then, and the line of the last fault.
    missed: BTreeMap<(NodeId, Mishap), (u32, Option<LineId>)>,
    /// The candidate that has its vote, or else the last one that has asked for it, with that term.
    candidate: Option<(NodeId, Term)>,
    /// The line with which its time without a leader has begun. It can be that of another server.
    unrest: Option<LineId>,
    /// The line at which it has last stopped to lead, and how.
    fall: Option<(Option<LineId>, Silence)>,
    /// The line of its restart, until it hears a leader or times out.
    restart: Option<LineId>,
    /// The line of the entry that has removed it.
    removal: Option<LineId>,
}

/// The events of all servers that can lead to an election.
#[derive(Clone, Debug, Default)]
pub(super) struct Unrest {
    servers: BTreeMap<NodeId, Server>,

    /// The latest line at which a candidate's term has deposed a leader.
    deposal: Option<LineId>,
}

impl Unrest {
    pub(super) fn of(snapshot: &Snapshot) -> Self {
        let mut elections = Self::default();
        for node in &snapshot.nodes {
            if let RoleView::Follower { leader } = node.role {
                elections.server(node.id).leader = leader;
            }
        }
        elections
    }

    fn server(&mut self, id: NodeId) -> &mut Server {
        self.servers.entry(id).or_default()
    }

    pub(super) fn removal_of(&self, id: NodeId) -> Option<LineId> {
        self.servers.get(&id)?.removal
    }

    /// Returns the line that tells why a server knows no leader.
    pub(super) fn why_no_leader(&self, cx: Context<'_>, id: NodeId) -> Option<LineId> {
        let server = self.servers.get(&id)?;

        match server.unrest {
            Some(_) => server.unrest.max(cx.campaign(id)),
            None => self.silence(cx, id)?.1,
        }
    }

    fn hear(&mut self, cx: Context<'_>, id: NodeId, leader: Option<NodeId>) {
        let server = self.server(id);
        (server.leader, server.heard) = (leader, cx.line);
        (server.unrest, server.restart) = (None, None);
        server.missed.clear();
    }

    pub(super) fn note_delivery(&mut self, cx: Context<'_>, envelope: &Envelope) {
        if is_of_leader(envelope) && cx.memory.is_contact(envelope) {
            self.hear(cx, envelope.to, Some(envelope.from));
        }
    }

    pub(super) fn note_setback(&mut self, envelope: &Envelope, setback: Setback) {
        if is_of_leader(envelope) {
            let missed = self
                .server(envelope.to)
                .missed
                .entry((envelope.from, setback.mishap));
            let (count, origin) = missed.or_default();
            (*count, *origin) = (*count + 1, setback.origin);
        }
    }

    pub(super) fn note_start(&mut self, cx: Context<'_>, id: NodeId) {
        let server = self.server(id);
        (server.leader, server.heard) = (None, cx.line);
        server.missed.clear();
        server.restart = cx
            .commands
            .just_given(cx.at, |command| *command == Command::Restart(id));
    }

    pub(super) fn note_stop(&mut self, cx: Context<'_>, id: NodeId) {
        if cx.memory.node(id).role() == RoleName::Leader {
            let line = cx.faults.origin_of(&FaultKind::Down(id)).or(Some(cx.line));
            self.server(id).fall = Some((line, Silence::Down(id)));
        }
    }

    pub(super) fn note_removal(&mut self, removed: &BTreeSet<NodeId>, line: LineId) {
        for id in removed {
            self.server(*id).removal = Some(line);
        }
    }

    /// Notes an event. Returns its cause if it is a part of an election.
    pub(super) fn note_event(&mut self, cx: Context<'_>, own: NodeId, event: &Event) -> Option<Cause> {
        match event {
            Event::PreVoteStarted { .. } => return Some(self.time_out(cx, own)),
            Event::ElectionStarted { origin, .. } => return Some(self.start_election(cx, own, *origin)),
            Event::BecameLeader { tally, .. } => return Some(self.win(cx, own, tally)),
            Event::AdoptedTerm { role, from, .. } => return Some(self.adopt_term(cx, own, *role, *from)),
            Event::LostQuorum { heard } => return Some(self.lose_quorum(cx, own, heard)),

            Event::VoteGranted { candidate, .. } | Event::PreVoteGranted { candidate, .. } => {
                self.server(own).candidate = Some((*candidate, cx.memory.node(own).term));
                return Some(Cause::after([cx.campaign(*candidate)]));
            }
            Event::VoteRefused { candidate, .. } | Event::PreVoteRefused { candidate, .. } => {
                let term = cx.memory.node(own).term;
                let known = &mut self.server(own).candidate;
                *known = known.filter(|(_, of)| *of == term).or(Some((*candidate, term)));
                return Some(Cause::after([cx.campaign(*candidate)]));
            }
            Event::Ignored {
                from: Some(candidate),
                reason: IgnoreReason::Quiet(_),
                ..
            } => return Some(Cause::after([cx.campaign(*candidate)])),

            Event::RecognisedLeader { leader, .. } => self.hear(cx, own, Some(*leader)),
            Event::RemovedItself { .. } => self.step_down(cx, own),
            _ => {}
        }
        None
    }

    fn start_election(&mut self, cx: Context<'_>, own: NodeId, origin: ElectionOrigin) -> Cause {
        if origin == ElectionOrigin::Transfer {
            self.server(own).unrest = Some(cx.line);

            // A leader that has removed itself hands over, too.
            let sender = cx
                .memory
                .node(own)
                .received
                .as_ref()
                .map(|envelope| envelope.from);
            let fall = sender.and_then(|sender| self.servers.get(&sender)?.fall?.0);
            return Cause::after([fall.max(cx.commands.transfer)]);
        }
        if cx.memory.node(own).role() == RoleName::PreCandidate {
            return Cause::after([cx.campaign(own)]);
        }
        self.time_out(cx, own)
    }

    fn time_out(&mut self, cx: Context<'_>, own: NodeId) -> Cause {
        let node = cx.memory.node(own);
        let fired = cx.commands.just_given(cx.at, |command| match command {
            Command::FireTimer(id) => *id == own,
            Command::TieTimers(ids) => ids.is_empty() || ids.contains(&own),
            _ => false,
        });

        // A time without a leader ends with a win, also for a server that has not heard of that.
        let newest = cx.memory.elections.newest_win().map(|win| (win.term, win.line));
        let unrest = self.server(own).unrest;
        let is_first = unrest.is_none() || newest.is_some_and(|(term, _)| term >= node.term);
        let is_after_win = newest.is_some_and(|(term, line)| term >= node.term && line > unrest);

        let (silence, main) = match (fired, is_first) {
            (Some(_), _) => (Some(Silence::Fired), fired),
            (None, true) => match self.silence(cx, own) {
                Some((silence, line)) => (Some(silence), line),
                None => (None, None),
            },
            (None, false) => (None, unrest),
        };
        let (failure, obstacles) = self.failure(cx, own).unzip();
        if unrest.is_none() || is_after_win {
            self.server(own).unrest = Some(cx.line);
        }

        // Without a leader, the timer would have expired soon after the command.
        let fall = fired.and_then(|_| self.silence(cx, own)?.1);
        let obstacles = obstacles.unwrap_or_default();
        let restart = self.server(own).restart.take().filter(|_| is_first);
        let timeout = Timeout {
            waited: node.waited,
            silence,
            failure,
            obstacle: obstacles.first().copied(),
        };
        Cause::after(
            [main, fall, restart]
                .into_iter()
                .chain(obstacles.into_iter().map(Some)),
        )
        .because(Reason::Timeout(timeout))
    }

    /// Returns why the last election of a server that times out had no winner, and the lines of the faults.
    fn failure(&self, cx: Context<'_>, own: NodeId) -> Option<(Failure, Vec<LineId>)> {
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
            FailureKind::Removed => Some((failure, self.removal_of(failure.candidate).into_iter().collect())),
            _ => Some((failure, lines)),
        }
    }

    fn win(&mut self, cx: Context<'_>, own: NodeId, tally: &Tally) -> Cause {
        let server = self.server(own);

        let unrest = server.unrest.take();
        (server.fall, server.leader) = (None, None);

        let deposal = self
            .deposal
            .filter(|line| unrest.is_some_and(|unrest| *line > unrest));
        let repairs = tally.granted.iter().filter_map(|voter| {
            let (_, end) = cx.faults.repair(own, *voter, unrest?)?;
            Some(end)
        });
        Cause::after([cx.campaign(own), deposal, repairs.max()])
    }

    fn step_down(&mut self, cx: Context<'_>, own: NodeId) {
        let server = self.server(own);
        server.fall = Some((Some(cx.line), Silence::SteppedDown(own)));
        (server.unrest, server.heard) = (Some(cx.line), cx.line);
    }

    fn lose_quorum(&mut self, cx: Context<'_>, own: NodeId, heard: &Tally) -> Cause {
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
        Cause::after(obstacles.into_iter().map(Some).chain([cx.commands.check_quorum]))
    }

    fn adopt_term(&mut self, cx: Context<'_>, own: NodeId, role: RoleName, from: NodeId) -> Cause {
        let received = cx.memory.node(own).received.as_ref();
        let term = received.map_or_else(|| cx.memory.node(from).term, |envelope| envelope.term);
        let win = cx.memory.elections.win_of(term);
        let is_won = win.is_some();
        let origin = win.map_or(self.server(from).unrest, |win| win.line);

        let has_heard_leader = received.is_some_and(is_of_leader);
        if role == RoleName::Leader {
            self.step_down(cx, own);
            self.deposal = Some(cx.line).filter(|_| !is_won).or(self.deposal);
        }
        let server = self.server(own);
        if is_won || has_heard_leader {
            server.unrest = None;
        } else if role != RoleName::Leader {
            server.unrest = server.unrest.or(origin);
        }

        let repair = origin.and_then(|origin| cx.faults.repair(own, from, origin));
        let (fault, end) = repair.map(|(fault, end)| (fault.origin, end)).unzip();

        // The election is long over. The server hears of it only now, because of that fault.
        let cause = Cause::after([fault.flatten().filter(|_| is_won), origin, end]);
        match cx.memory.elections.candidates_of(term)[..] {
            [only] if role == RoleName::Leader && cx.memory.is_removed(only) && !is_won => {
                cause.because(Reason::Outsider(only))
            }
            _ => cause,
        }
    }
}
