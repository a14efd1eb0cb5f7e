//! Whether a server can win: its running election, or one that it would start now.
//!
//! "No" holds for all delays and timers. "Yes" holds for all delays, unless a new timer is unlucky. Between
//! them, the answer names what decides.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Outlook;
use crate::consensus::__private::{AnyRule, Pitfall};
use crate::consensus::Rule;
use crate::explain::faults::reach::is_majority;
use crate::explain::memory::is_of_leader;
use crate::playground::{MessageView, NodeView, RoleView, Span, Whereabouts};
use crate::types::{ElectionOrigin, Message, NodeId, RequestVoteResponse, Term, VirtualTime};

/// The prospects of a server in one term.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Candidacy {
    /// The term.
    pub term: Term,
    /// The reason why it would not even ask.
    pub bar: Option<Bar>,
    /// One for each voter.
    pub prospects: BTreeMap<NodeId, Prospect>,
    /// Their sum.
    pub chance: Chance,
}

/// The reason why a server starts no election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bar {
    /// It is down or frozen.
    NotRunning,
    /// It is no voter in its configuration (§6).
    NoVoter,
}

/// The answer to whether something can happen, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Chance {
    /// It can.
    Yes,
    /// That is open.
    Depends(Doubt),
    /// It can't, unless a command changes something.
    No,
}

/// The thing that decides an open question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Doubt {
    /// Messages can be lost.
    Loss,
    /// A timer or another server can be faster.
    Timing,
    /// A disk can fail.
    Disk,
}

/// The state of one vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Prospect {
    /// The candidate has it.
    Counted,
    /// It is given, but not on disk yet.
    Saving,
    /// It travels.
    Travelling,
    /// The voter ignores candidates for a while, after a heartbeat or a restart (thesis §4.2.3).
    Loyal,
    /// The voter would give it.
    Willing,
    /// It can't arrive before the candidate's timer expires.
    Late,
    /// It is not under way, and the candidate does not ask again in this term.
    Missed,
    /// The voter's log is more up-to-date.
    NewerLog,
    /// The voter is in a later term, or has voted for another server.
    Taken,
    /// The voter ignores the term, because a rule is off.
    IgnoresTerm,
    /// The candidate reaches the voter, but does not hear it.
    Unheard,
    /// The candidate does not reach the voter.
    Unreached,
}

/// The time from now to a step of a vote, and the chance that it gets there.
#[derive(Clone, Copy)]
struct Arrival {
    earliest: Duration,
    latest: Duration,
    chance: Chance,
}

const TIMING: Chance = Chance::Depends(Doubt::Timing);

impl Arrival {
    const fn within(earliest: Duration, latest: Duration) -> Self {
        Self {
            earliest,
            latest,
            chance: Chance::Yes,
        }
    }

    /// Adds a step, which can have to wait for earlier work.
    fn after(self, step: Span, queue: Option<Duration>) -> Self {
        Self {
            earliest: self.earliest + step.min(),
            latest: (self.latest + step.max()).max(queue.unwrap_or_default()),
            ..self
        }
    }

    fn doubted(self, is_doubtful: bool, doubt: Doubt) -> Self {
        let chance = if is_doubtful {
            self.chance.max(Chance::Depends(doubt))
        } else {
            self.chance
        };
        Self { chance, ..self }
    }
}

struct Race<'a> {
    outlook: &'a Outlook<'a>,
    candidate: &'a NodeView,
    term: Term,
    is_running: bool,
    has_pre_vote: bool,
}

impl<'a> Outlook<'a> {
    /// Predicts a candidate's election. For another server, predicts the one after a timeout now.
    pub fn candidacy(&self, candidate: &'a NodeView) -> Candidacy {
        let is_running = matches!(candidate.role, RoleView::Candidate { .. });
        let race = Race {
            outlook: self,
            candidate,
            term: if is_running {
                candidate.term
            } else {
                candidate.term.next()
            },
            is_running,
            has_pre_vote: self.snapshot.settings.protections.pre_vote && !is_running,
        };

        let members = self.members(candidate);
        let voters = self
            .snapshot
            .nodes
            .iter()
            .filter(|node| members.is_voter(node.id));
        let votes: BTreeMap<NodeId, _> = voters.map(|voter| (voter.id, race.vote(voter))).collect();
        let is_enough =
            |chance: &Chance| is_majority(&members, |id| votes.get(&id).is_some_and(|own| own.1 <= *chance));
        let of_votes = votes.values().map(|(_, chance)| *chance).filter(is_enough).min();

        let bar = self.bar(candidate);
        let chance = match of_votes {
            Some(chance) if bar.is_none() => chance.max(race.start()),
            _ => Chance::No,
        };
        let prospects = votes
            .into_iter()
            .map(|(id, (prospect, _))| (id, prospect))
            .collect();
        Candidacy {
            term: race.term,
            bar,
            prospects,
            chance,
        }
    }

    fn bar(&self, node: &'a NodeView) -> Option<Bar> {
        if !node.is_up() {
            return Some(Bar::NotRunning);
        }

        // The others can need a server until its removal is committed (thesis §4.2.2).
        let was_voter = matches!(node.log.configurations(), [.., (_, before), (index, _)] if *index > node.commit && before.is_voter(node.id));
        let is_voter = self
            .snapshot
            .configuration_of(node)
            .is_none_or(|own| own.is_voter(node.id));
        (!is_voter && !was_voter).then_some(Bar::NoVoter)
    }

    /// True if a server's log keeps it from every majority, even if all servers run.
    pub fn is_too_old(&self, node: &'a NodeView) -> bool {
        let would_vote = |id| {
            self.snapshot
                .node(id)
                .is_some_and(|voter| !self.refuses_log(voter, node))
        };
        !is_majority(&self.members(node), would_vote)
    }

    /// True if a voter refuses a candidate for its log (§5.4.1).
    fn refuses_log(&self, voter: &NodeView, candidate: &NodeView) -> bool {
        let (own, theirs) = (voter.log.last_position(), candidate.log.last_position());
        let mut broken = AnyRule::broken_in(self.snapshot.settings.rules);
        let is_older = if broken.any(|rule| rule == AnyRule::Part(Pitfall::LastTermFirst)) {
            theirs.index < own.index
        } else {
            theirs < own
        };
        is_older && self.keeps(Rule::UpToDateCheck)
    }
}

impl Race<'_> {
    const NOW: Arrival = Arrival::within(Duration::ZERO, Duration::ZERO);

    /// Returns the chance that the candidate begins at all, and can store its first entry.
    fn start(&self) -> Chance {
        let own = self.candidate;
        let is_installing = own.snapshot.is_some() && !own.writes.is_empty();
        match self.loyalty(own, Self::NOW) {
            _ if self.is_running => Self::NOW.doubted(own.disk.room.is_some(), Doubt::Disk).chance,
            Chance::Yes if is_installing || (self.has_pre_vote && self.hears_leader(own)) => TIMING,
            chance => chance,
        }
    }

    fn vote(&self, voter: &NodeView) -> (Prospect, Chance) {
        let (outlook, candidate) = (self.outlook, self.candidate);
        if matches!(&candidate.role, RoleView::Candidate { granted, .. } if granted.contains(&voter.id)) {
            return (Prospect::Counted, Chance::Yes);
        }

        let (prospect, arrival) = match self.way_of_vote(voter) {
            Ok(found) => found,
            Err(prospect) => return (prospect, Chance::No),
        };

        // Half of all new timers are longer than the mean.
        let timeouts = outlook.snapshot.settings.election_timeout;
        let [likely, longest] = match candidate.timer {
            _ if outlook.snapshot.settings.manual => [Duration::MAX; 2],
            Some(timer) if self.is_running => [outlook.until(timer.deadline); 2],
            _ => [(timeouts.min() + timeouts.max()) / 2, timeouts.max()]
                .map(|own| candidate.clock.lasting(own)),
        };

        // A second vote restarts the candidate's timer.
        if arrival.earliest > longest && outlook.keeps(Rule::OneVotePerTerm) {
            return (Prospect::Late, Chance::No);
        }
        let is_close = arrival.latest >= likely || self.has_rival(candidate, self.term.next(), arrival);
        (prospect, arrival.doubted(is_close, Doubt::Timing).chance)
    }

    /// Returns the state of a vote and its arrival at the candidate, or else why it never arrives.
    fn way_of_vote(&self, voter: &NodeView) -> Result<(Prospect, Arrival), Prospect> {
        let (faults, candidate) = (self.outlook.faults(), self.candidate);
        if voter.id == candidate.id {
            return match self.start() {
                _ if self.is_running => Ok((Prospect::Saving, self.begun_write(voter))),
                Chance::No => Err(Prospect::Loyal),
                _ => Ok((Prospect::Willing, self.saved(voter, Self::NOW))),
            };
        }

        let is_vote = |own: &Message| *own == Message::RequestVoteResponse(RequestVoteResponse::Granted);
        let is_request = |own: &Message| matches!(own, Message::RequestVote(_));
        let request = self.under_way(candidate, voter, is_request);
        if let Some(mut arrival) = self.under_way(voter, candidate, is_vote) {
            // The answer to a duplicate of the request can overtake it.
            arrival.earliest = request.map_or(arrival.earliest, |own| own.earliest.min(arrival.earliest));
            return Ok((Prospect::Travelling, arrival));
        }

        let is_reached = faults.carries(candidate.id, voter.id);
        if !faults.carries(voter.id, candidate.id) {
            return Err(if is_reached {
                Prospect::Unheard
            } else {
                Prospect::Unreached
            });
        }
        if self.is_running
            && (voter.term, voter.vote) == (self.term, Some(candidate.id))
            && !voter.writes.is_empty()
        {
            return Ok((
                Prospect::Saving,
                self.sent(voter, candidate, self.begun_write(voter)),
            ));
        }

        let asked = match request {
            None if !is_reached => return Err(Prospect::Unreached),
            None => self.departure().map(|leaves| self.sent(candidate, voter, leaves)),
            travelling => travelling,
        };
        let loyalty = asked.map_or(Chance::Yes, |asked| self.loyalty(voter, asked));
        if let Some(refusal) = self.refusal(voter, loyalty) {
            return Err(refusal);
        }

        let Some(asked) = asked else {
            // A server that votes twice remembers only the last vote, but still sends the first.
            let busy = self.outlook.busy(voter).ok_or(Prospect::Missed)?;
            if self.outlook.keeps(Rule::OneVotePerTerm) {
                return Err(Prospect::Missed);
            }
            return Ok((
                Prospect::Willing,
                Arrival::within(Duration::ZERO, busy).doubted(true, Doubt::Timing),
            ));
        };

        let is_close =
            loyalty != Chance::Yes || self.has_rival(voter, self.term, asked) || self.gets_ahead(voter);
        let saved = self.saved(voter, asked.doubted(is_close, Doubt::Timing));
        Ok((Prospect::Willing, self.sent(voter, candidate, saved)))
    }

    fn refusal(&self, voter: &NodeView, loyalty: Chance) -> Option<Prospect> {
        let outlook = self.outlook;
        let has_voted =
            voter.vote.is_some_and(|vote| vote != self.candidate.id) && outlook.keeps(Rule::OneVotePerTerm);
        if outlook.ignores_term(voter, self.term) {
            Some(Prospect::IgnoresTerm)
        } else if loyalty == Chance::No {
            Some(Prospect::Loyal)
        } else if voter.term > self.term || (voter.term == self.term && (has_voted || self.has_pre_vote)) {
            Some(Prospect::Taken)
        } else {
            outlook
                .refuses_log(voter, self.candidate)
                .then_some(Prospect::NewerLog)
        }
    }

    /// Returns when the requests leave. `None` if they have left.
    fn departure(&self) -> Option<Arrival> {
        match &self.candidate.role {
            RoleView::Candidate { granted, .. } if granted.contains(&self.candidate.id) => None,
            RoleView::Candidate { .. } => Some(self.begun_write(self.candidate)),
            _ => Some(self.saved(self.candidate, Self::NOW)),
        }
    }

    fn under_way(&self, from: &NodeView, to: &NodeView, fits: impl Fn(&Message) -> bool) -> Option<Arrival> {
        let is_it = |own: &&MessageView| {
            own.envelope.term == self.term
                && own.whereabouts == Whereabouts::OnTheWire
                && fits(&own.envelope.message)
        };
        let left = self
            .outlook
            .messages(from.id, to.id)
            .filter(is_it)
            .map(|own| self.outlook.until(own.due))
            .min()?;
        Some(Arrival::within(left, left))
    }

    fn sent(&self, from: &NodeView, to: &NodeView, leaves: Arrival) -> Arrival {
        let link = self.outlook.snapshot.link(from.id, to.id);
        let queue = self
            .outlook
            .messages(from.id, to.id)
            .map(|own| self.outlook.until(own.due))
            .max();
        leaves
            .after(link.latency, queue)
            .doubted(link.loss_ppm > 0, Doubt::Loss)
            .doubted(link.reordering_ppm > 0 || link.straggling_ppm > 0, Doubt::Timing)
    }

    fn saved(&self, node: &NodeView, mut begun: Arrival) -> Arrival {
        if self.outlook.keeps(Rule::PersistVoteBeforeAnswering) {
            begun = begun.after(self.outlook.faults().sync_time(node.id), self.outlook.busy(node));
        }
        begun.doubted(node.disk.syncs_fail || node.disk.room.is_some(), Doubt::Disk)
    }

    /// Returns the end of the write of a vote. A server writes nothing after that in the same term.
    fn begun_write(&self, node: &NodeView) -> Arrival {
        let left = self.outlook.busy(node).unwrap_or_default();
        let waits = self.outlook.keeps(Rule::PersistVoteBeforeAnswering);
        Arrival::within(if waits { left } else { Duration::ZERO }, left)
            .doubted(node.disk.syncs_fail, Doubt::Disk)
    }

    /// Returns the chance that a server no longer ignores candidates when it is asked.
    fn loyalty(&self, node: &NodeView, asked: Arrival) -> Chance {
        let (outlook, settings) = (self.outlook, &self.outlook.snapshot.settings);
        let is_own = node.id == self.candidate.id;
        let checks_quorum = settings.protections.check_quorum;
        if !checks_quorum && (is_own || !self.has_pre_vote) {
            return Chance::Yes;
        }

        let patience = node.clock.lasting(settings.election_timeout.min());
        let restart = outlook.account().restarts.get(&node.id).copied();
        let events = [
            (self.contact(node), outlook.keeps(Rule::PromiseRunOut)),
            (restart, checks_quorum && outlook.keeps(Rule::RestartedVoterQuiet)),
        ];
        let latest = events
            .into_iter()
            .filter(|(_, counts)| *counts)
            .filter_map(|(at, _)| at)
            .max();
        let left = latest
            .map(|at| outlook.until(at.after(patience)))
            .unwrap_or_default();

        // Voters never ignore the target of a transfer.
        let is_timeout =
            |own: &Message| matches!(own, Message::RequestVote(own) if own.origin == ElectionOrigin::Timeout);
        let can_ignore = !self.is_running || self.under_way(self.candidate, node, is_timeout).is_some();
        if left > asked.latest && can_ignore {
            Chance::No
        } else if !left.is_zero() || (!is_own && self.hears_leader(node)) {
            TIMING
        } else {
            Chance::Yes
        }
    }

    /// Without a record, a follower's timer shows when it last heard its leader.
    fn contact(&self, node: &NodeView) -> Option<VirtualTime> {
        let recorded = self.outlook.account().contacts.get(&node.id).copied();
        recorded.or_else(|| match node.role {
            RoleView::Leader { .. } if self.outlook.recorded.is_none() => Some(self.outlook.snapshot.now),
            RoleView::Follower { leader: Some(_) } => {
                let timer = node.timer?;
                let begun = timer
                    .deadline
                    .since(VirtualTime::default())
                    .saturating_sub(timer.duration);
                Some(VirtualTime::default().after(begun))
            }
            _ => None,
        })
    }

    fn messages_to(&self, node: &NodeView) -> impl Iterator<Item = &MessageView> {
        self.outlook
            .snapshot
            .messages
            .iter()
            .filter(move |own| own.envelope.to == node.id)
    }

    /// Returns the leaders whose messages a server would accept.
    fn leaders_of(&self, node: &NodeView) -> impl Iterator<Item = &NodeView> {
        let leaders = self.outlook.snapshot.leaders().into_iter();
        leaders.filter(|leader| leader.term >= node.term && self.outlook.faults().carries(leader.id, node.id))
    }

    fn hears_leader(&self, node: &NodeView) -> bool {
        let is_heartbeat = |own: &MessageView| is_of_leader(&own.envelope);
        self.leaders_of(node).next().is_some() || self.messages_to(node).any(is_heartbeat)
    }

    /// True if a voter can get an entry that the candidate lacks.
    fn gets_ahead(&self, voter: &NodeView) -> bool {
        let (outlook, last) = (self.outlook, self.candidate.log.last_position());
        let has_more = |leader: &NodeView| {
            let will_append =
                outlook.snapshot.settings.load.is_some() || leader.log.configuration().is_joint();
            will_append || leader.log.last_position() > last
        };
        let brings_more = |own: &MessageView| match &own.envelope.message {
            Message::AppendEntries(request) => request
                .entries
                .iter()
                .any(|(index, entry)| (entry.term, index) > (last.term, last.index)),
            message => matches!(message, Message::InstallSnapshot(_) | Message::Forward(_)),
        };
        self.leaders_of(voter).any(has_more) || self.messages_to(voter).any(brings_more)
    }

    /// True if a server can enter this term or a later one for another server, before something arrives.
    fn has_rival(&self, node: &NodeView, term: Term, arrival: Arrival) -> bool {
        let outlook = self.outlook;

        // The pre-votes take a round trip, too.
        let horizon = if self.has_pre_vote {
            3 * arrival.latest
        } else {
            arrival.latest
        };
        let is_rival = |other: &NodeView| {
            let times_out = other
                .timer
                .is_some_and(|timer| outlook.until(timer.deadline) <= horizon);
            match other.role {
                _ if other.term > self.term => true,
                // A leader that is no voter any more hands over, too.
                RoleView::Leader { transfer, .. } => {
                    other.term == self.term
                        || transfer.is_some()
                        || !other.log.configuration().voters.contains(&other.id)
                }
                RoleView::Candidate { .. } => other.term.next() >= self.term,
                RoleView::PreCandidate { .. } => other.term.next() >= term,
                RoleView::Follower { .. } => {
                    times_out && (other.term.next() >= term || horizon > outlook.snapshot.settings.heartbeat)
                }
            }
        };
        let is_of_rival =
            |own: &MessageView| own.envelope.from != self.candidate.id && own.envelope.term >= term;

        let mut others = outlook
            .snapshot
            .nodes
            .iter()
            .filter(|other| other.id != self.candidate.id);
        others.any(|other| is_rival(other) && outlook.faults().carries(other.id, node.id))
            || self.messages_to(node).any(is_of_rival)
            || outlook
                .snapshot
                .messages
                .iter()
                .any(|own| matches!(own.envelope.message, Message::TimeoutNow(_)))
    }
}
