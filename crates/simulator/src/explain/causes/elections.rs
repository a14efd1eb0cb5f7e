//! The causes of elections, and of the end of a leadership.
//!
//! A repeated attempt names the first one as its cause, and not the one before it. So a chain stays short,
//! however many terms have failed.

mod failure;
mod silence;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use self::failure::Campaign;
use super::Context;
use crate::consensus::{Event, IgnoreReason, RoleName, Tally, VoteRefusal};
use crate::explain::cause::{Cause, Reason, Silence, Timeout};
use crate::explain::faults::FaultKind;
use crate::playground::{Command, Loss, RoleView, Snapshot};
use crate::types::{ElectionOrigin, Envelope, Message, NodeId, Term};

/// Maximum number of remembered wins.
const WINS_KEPT: usize = 16;

/// An election that was won.
#[derive(Clone, Debug)]
pub(super) struct Win {
    pub(super) leader: NodeId,
    pub(super) term: Term,
    pub(super) votes: BTreeSet<NodeId>,
    /// `None` if it is older than the Story.
    pub(super) line: Option<u64>,
}

/// The events of one server that can lead to an election.
#[derive(Clone, Debug, Default)]
struct Server {
    /// The last leader that it has heard since its start.
    leader: Option<NodeId>,
    /// The position of the record at which it has last heard a leader, or has started.
    heard: u64,
    /// The number of messages to it that were lost by chance since then, for each leader.
    missed: BTreeMap<NodeId, u32>,
    /// The candidate that has its vote, or else the last one that has asked for it, with that term.
    candidate: Option<(NodeId, Term)>,
    /// The line with which its time without a leader has begun. It can be that of another server.
    unrest: Option<u64>,
    /// The line at which it has last stopped to lead, and how.
    fall: Option<(Option<u64>, Silence)>,
    /// The line of its restart, until it hears a leader or times out.
    restart: Option<u64>,
    /// The line of the entry that has removed it.
    removal: Option<u64>,
    campaign: Option<Campaign>,
}

/// The events of all servers that can lead to an election.
#[derive(Clone, Debug, Default)]
pub(super) struct Elections {
    servers: BTreeMap<NodeId, Server>,
    /// In the order in which they happened.
    wins: VecDeque<Win>,
    /// The latest line at which a candidate's term has deposed a leader.
    deposal: Option<u64>,
}

impl Elections {
    pub(super) fn of(snapshot: &Snapshot) -> Self {
        let mut elections = Self::default();
        for node in &snapshot.nodes {
            if let RoleView::Follower { leader } = node.role {
                elections.server(node.id).leader = leader;
            }
        }
        for leader in snapshot.leaders().into_iter().rev() {
            elections.wins.push_back(Win {
                leader: leader.id,
                term: leader.term,
                votes: BTreeSet::new(),
                line: None,
            });
        }
        elections
    }

    fn server(&mut self, id: NodeId) -> &mut Server {
        self.servers.entry(id).or_default()
    }

    pub(super) fn wins(&self) -> impl DoubleEndedIterator<Item = &Win> {
        self.wins.iter()
    }

    fn newest_win(&self) -> Option<&Win> {
        self.wins.iter().max_by_key(|win| win.term)
    }

    pub(super) fn win_of(&self, term: Term) -> Option<u64> {
        self.wins.iter().rfind(|win| win.term == term)?.line
    }

    pub(super) fn removal_of(&self, id: NodeId) -> Option<u64> {
        self.servers.get(&id)?.removal
    }

    /// Returns the line that tells why a server knows no leader.
    pub(super) fn why_no_leader(&self, cx: Context<'_>, id: NodeId) -> Option<u64> {
        let server = self.servers.get(&id)?;
        let campaign = server.campaign.as_ref().map(|campaign| campaign.line);
        match server.unrest {
            Some(_) => server.unrest.max(campaign),
            None => self.silence(cx, id)?.1,
        }
    }

    fn hear(&mut self, cx: Context<'_>, id: NodeId, leader: Option<NodeId>) {
        let server = self.server(id);
        (server.leader, server.heard) = (leader, cx.ordinal);
        (server.unrest, server.restart) = (None, None);
        server.missed.clear();
    }

    pub(super) fn note_delivery(&mut self, cx: Context<'_>, envelope: &Envelope) {
        if is_of_leader(envelope) && envelope.term >= cx.memory.node(envelope.to).term {
            self.hear(cx, envelope.to, Some(envelope.from));
        }
    }

    pub(super) fn note_loss(&mut self, envelope: &Envelope, reason: Loss) {
        if !matches!(reason, Loss::Chance | Loss::ByHand) {
            return;
        }
        let candidate = match envelope.message {
            Message::RequestVote(_) | Message::RequestPreVote(_) => envelope.from,
            Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_) => envelope.to,
            _ => {
                if is_of_leader(envelope) && reason == Loss::Chance {
                    *self.server(envelope.to).missed.entry(envelope.from).or_default() += 1;
                }
                return;
            }
        };
        if let Some(campaign) = &mut self.server(candidate).campaign {
            campaign.has_lost_messages = true;
        }
    }

    pub(super) fn note_start(&mut self, cx: Context<'_>, id: NodeId) {
        let server = self.server(id);
        (server.leader, server.heard) = (None, cx.ordinal);
        server.missed.clear();
        server.restart = cx
            .commands
            .just_given(cx.at, |command| *command == Command::Restart(id));
    }

    pub(super) fn note_stop(&mut self, cx: Context<'_>, id: NodeId) {
        if cx.memory.node(id).role() == RoleName::Leader {
            let line = cx
                .faults
                .find(&FaultKind::Down(id))
                .and_then(|fault| fault.origin);
            self.server(id).fall = Some((line, Silence::Down(id)));
        }
    }

    pub(super) fn note_removal(&mut self, removed: &BTreeSet<NodeId>, line: u64) {
        for id in removed {
            self.server(*id).removal = Some(line);
        }
    }

    /// Notes an event. Returns its cause if it is a part of an election.
    pub(super) fn note_event(&mut self, cx: Context<'_>, own: NodeId, event: &Event) -> Option<Cause> {
        match event {
            Event::PreVoteStarted { asked, voters, .. } => {
                let cause = self.time_out(cx, own);
                self.server(own).campaign = Some(Campaign::new(cx, own, *asked, voters));
                return Some(cause);
            }
            Event::ElectionStarted {
                term, origin, asked, ..
            } => {
                let cause = self.start_election(cx, own, *origin);
                self.server(own).campaign = Some(Campaign::new(cx, own, *term, asked));
                return Some(cause);
            }
            Event::BecameLeader { tally, .. } => return Some(self.win(cx, own, tally)),
            Event::AdoptedTerm { role, from, .. } => return Some(self.adopt_term(cx, own, *role, *from)),
            Event::LostQuorum { heard } => return Some(self.lose_quorum(cx, own, heard)),

            Event::VoteGranted { candidate, .. } | Event::PreVoteGranted { candidate, .. } => {
                self.server(own).candidate = Some((*candidate, cx.memory.node(own).term));
                let campaign = self.server(*candidate).campaign.as_ref();
                return Some(Cause::after([campaign.map(|campaign| campaign.line)]));
            }
            Event::VoteRefused { candidate, reason } | Event::PreVoteRefused { candidate, reason } => {
                let term = cx.memory.node(own).term;
                let known = &mut self.server(own).candidate;
                *known = known.filter(|(_, of)| *of == term).or(Some((*candidate, term)));
                return Some(self.refuse(own, *candidate, *reason));
            }
            Event::Ignored {
                from: Some(candidate),
                reason: IgnoreReason::Quiet(quiet),
                ..
            } => return Some(self.refuse(own, *candidate, VoteRefusal::Quiet(*quiet))),

            Event::OwnVoteCounted { tally } | Event::PreVoteCounted { tally, .. } => {
                if let Some(campaign) = &mut self.server(own).campaign {
                    campaign.members.clone_from(&tally.configuration);
                }
            }
            Event::RecognisedLeader { leader, .. } => self.hear(cx, own, Some(*leader)),
            Event::RemovedItself { .. } => self.step_down(cx, own),
            _ => {}
        }
        None
    }

    fn refuse(&mut self, voter: NodeId, candidate: NodeId, reason: VoteRefusal) -> Cause {
        let Some(campaign) = &mut self.server(candidate).campaign else {
            return Cause::default();
        };
        campaign.refusals.insert(voter, reason);
        Cause::after([Some(campaign.line)])
    }

    fn start_election(&mut self, cx: Context<'_>, own: NodeId, origin: ElectionOrigin) -> Cause {
        if origin == ElectionOrigin::Transfer {
            self.server(own).unrest = Some(cx.ordinal);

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
            return Cause::after([self.server(own).campaign.as_ref().map(|pre_vote| pre_vote.line)]);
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
        let newest = self.newest_win().map(|win| (win.term, win.line));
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
            self.server(own).unrest = Some(cx.ordinal);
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

    fn win(&mut self, cx: Context<'_>, own: NodeId, tally: &Tally) -> Cause {
        self.wins.push_back(Win {
            leader: own,
            term: tally.term,
            votes: tally.granted.clone(),
            line: Some(cx.ordinal),
        });
        if self.wins.len() > WINS_KEPT {
            self.wins.pop_front();
        }

        let server = self.server(own);
        let campaign = server.campaign.take().map(|campaign| campaign.line);
        let unrest = server.unrest.take();
        (server.fall, server.leader) = (None, None);

        let deposal = self
            .deposal
            .filter(|line| unrest.is_some_and(|unrest| *line > unrest));
        let repairs = tally.granted.iter().filter_map(|voter| {
            let (_, end) = cx.faults.repair(own, *voter, unrest?)?;
            Some(end)
        });
        Cause::after([campaign, deposal, repairs.max()])
    }

    fn step_down(&mut self, cx: Context<'_>, own: NodeId) {
        let server = self.server(own);
        server.fall = Some((Some(cx.ordinal), Silence::SteppedDown(own)));
        (server.unrest, server.heard) = (Some(cx.ordinal), cx.ordinal);
    }

    fn lose_quorum(&mut self, cx: Context<'_>, own: NodeId, heard: &Tally) -> Cause {
        self.step_down(cx, own);

        let reach = cx.faults.reach(own, &heard.configuration);
        let silent = &heard.configuration.all_voters() - &heard.granted;
        let mut slowing = silent.iter().flat_map(|voter| cx.faults.slowing(own, *voter));
        let obstacles = match reach.origins {
            origins if !reach.is_enough => origins,
            _ => slowing.find_map(|fault| fault.origin).into_iter().collect(),
        };
        Cause::after(obstacles.into_iter().map(Some).chain([cx.commands.check_quorum]))
    }

    fn adopt_term(&mut self, cx: Context<'_>, own: NodeId, role: RoleName, from: NodeId) -> Cause {
        let received = cx.memory.node(own).received.as_ref();
        let term = received.map_or_else(|| cx.memory.node(from).term, |envelope| envelope.term);
        let is_won = self.wins.iter().any(|win| win.term == term);
        let origin = if is_won {
            self.win_of(term)
        } else {
            self.server(from).unrest
        };

        let has_heard_leader = received.is_some_and(is_of_leader);
        if role == RoleName::Leader {
            self.step_down(cx, own);
            self.deposal = Some(cx.ordinal).filter(|_| !is_won).or(self.deposal);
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
        Cause::after([fault.flatten().filter(|_| is_won), origin, end])
    }
}

fn is_of_leader(envelope: &Envelope) -> bool {
    matches!(
        envelope.message,
        Message::AppendEntries(_) | Message::InstallSnapshot(_)
    )
}
