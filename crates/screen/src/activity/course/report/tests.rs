//! Compares each fact of a report with the cluster, after random moves in all levels.

use raft_play_files::course::Course;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::RoleView;

use super::super::game::{LevelSetup, LevelSimulation};
use super::super::gap;
use super::*;

/// A move, with the turns before and after it.
struct Played<'a> {
    setup: &'a LevelSetup,
    /// It ends with this move.
    moves: &'a [LevelMove],
    before: &'a LevelTurn,
    after: &'a LevelTurn,
}

fn node(turn: &LevelTurn, id: NodeId) -> &NodeView {
    turn.seen.node(id).unwrap()
}

fn has_all(turn: &LevelTurn, id: NodeId, entries: &[CourseLogEntry]) -> bool {
    entries.iter().all(|entry| entry.is_in(node(turn, id)))
}

fn has_none(turn: &LevelTurn, id: NodeId, entries: &[CourseLogEntry]) -> bool {
    !entries.iter().any(|entry| entry.is_in(node(turn, id)))
}

impl Played<'_> {
    fn is_absent(&self, id: NodeId, sender: NodeId, why: UnreachableReason) -> bool {
        match why {
            UnreachableReason::Down => !node(self.after, id).is_up(),
            UnreachableReason::Cut => self.after.seen.cut.contains(&(sender, id)),
            UnreachableReason::LaterTerm(term) => node(self.after, id).term >= term,
        }
    }

    fn holds_data(&self, server: NodeId, data: &MessageOrDiskPayload) -> bool {
        match data {
            MessageOrDiskPayload::Vote(candidate) => {
                let own = node(self.after, server);
                own.vote == Some(*candidate) && own.term >= node(self.before, server).term
            }
            MessageOrDiskPayload::Entries(_) | MessageOrDiskPayload::Confirmation(_) => {
                has_all(self.after, server, data.entries())
            }
        }
    }

    /// True if a later event of the turn has deleted an entry of this server.
    fn has_deleted(&self, id: NodeId) -> bool {
        let mut news = self.after.journal.latest().iter();
        news.any(|own| match own {
            TurnEvent::Deleted { follower, .. } => *follower == id,
            TurnEvent::DiskFull { server } => *server == id,
            _ => false,
        })
    }

    /// Checks an entry of the turn's news. The state after the turn must show it, unless later news has undone it.
    fn is_true(&self, event: &TurnEvent) -> bool {
        let (before, after) = (self.before, self.after);
        match event {
            TurnEvent::Copied {
                leader,
                followers,
                entries,
                how,
            } => {
                let got = |id: &NodeId| {
                    self.has_deleted(*id) || has_none(before, *id, entries) && has_all(after, *id, entries)
                };
                let turns = self.setup.play(self.moves);
                let had = |id: &NodeId| {
                    turns[..self.moves.len()]
                        .iter()
                        .any(|turn| entries[0].is_in(node(turn, *id)))
                };
                let is_way = match how {
                    EntryArrivalKind::Ordinary => true,
                    EntryArrivalKind::Again => followers
                        .iter()
                        .all(|id| had(id) || node(after, *id).disk.room.is_some()),
                    EntryArrivalKind::AfterStop => !node(after, *leader).is_up(),
                };
                followers.iter().all(got) && is_way
            }
            TurnEvent::Missed { entry, servers } => {
                let leader = self.moves.last().unwrap().id;
                let missed = |(id, why): &(NodeId, UnreachableReason)| {
                    !entry.is_in(node(after, *id)) && self.is_absent(*id, leader, *why)
                };
                servers.iter().all(missed)
            }
            TurnEvent::Unstuck { .. } => {
                let is_stuck =
                    |turn: &LevelTurn| Tool::Deliver.obstacle(NodeId::new(1), &turn.seen).is_none();
                is_stuck(before) && !is_stuck(after)
            }
            TurnEvent::Lost { from, to, why, .. } => self.is_absent(*to, *from, *why),
            TurnEvent::Deleted {
                follower,
                entries,
                replacement,
                ..
            } => {
                let is_back = after
                    .journal
                    .arrival(*follower, &entries[0])
                    .is_some_and(|(number, _)| number == self.moves.len());
                (is_back || has_none(after, *follower, entries))
                    && has_all(after, *follower, replacement.as_slice())
            }
            TurnEvent::Installed { follower, .. } => node(after, *follower).snapshot.is_some(),
            TurnEvent::Saved { server, data } => {
                let is_durable =
                    |entry: &CourseLogEntry| entry.position.index <= node(after, *server).durable;
                !node(before, *server).writes.is_empty() && data.entries().iter().all(is_durable)
            }
            TurnEvent::Stopped { server, data, effect } => {
                !node(after, *server).is_up()
                    && self.holds_data(*server, data) == (*effect != UnsavedDataOutcome::Erased)
            }
            TurnEvent::DiskFull { server } => node(after, *server).failure.is_some(),
            TurnEvent::Confirmed { leader, entry, by } => {
                let is_answered = |bar: &ClientBar| {
                    entry.to_string().ends_with(&bar.words) && matches!(bar.end, BarEnd::Answered { .. })
                };
                let had = |id: &NodeId| {
                    entry.is_in(node(before, *id)) || entry.is_in(node(after, *id)) || self.has_deleted(*id)
                };
                after.requests.iter().any(is_answered)
                    && entry.is_in(node(after, *leader))
                    && by.iter().flatten().all(had)
            }
            TurnEvent::Ended { request, .. } => {
                after.requests.contains(request) && request.end != BarEnd::Waiting
            }
            TurnEvent::Election(election) => self.is_true_election(election),
            TurnEvent::GaveWay { leader, term, .. } => {
                node(before, *leader).term < *term && node(after, *leader).term >= *term
            }
            TurnEvent::Rejoined { server } => {
                let is_alone =
                    |turn: &LevelTurn| turn.seen.partition.iter().any(|group| group.iter().eq([server]));
                is_alone(before) && !is_alone(after)
            }
        }
    }

    fn is_true_election(&self, election: &ElectionAttempt) -> bool {
        let candidate = node(self.after, election.candidate);
        let is_current = candidate.term == election.term && candidate.is_up();
        if is_current && matches!(candidate.role, RoleView::Leader { .. }) != election.is_won {
            return false;
        }

        // An election that has begun in an earlier turn repeats ballots of that time.
        let is_new = node(self.before, election.candidate).term < election.term;
        election
            .exchanges
            .iter()
            .filter(|_| is_new)
            .all(|(id, exchange)| {
                let voter = node(self.after, *id);
                let is_later = voter.term > election.term;
                match exchange.reply {
                    Some(VoterDecision::Granted) => {
                        is_later || *id == election.candidate || voter.vote == Some(election.candidate)
                    }
                    Some(VoterDecision::Refused(VoteRefusal::AlreadyVoted { vote })) => {
                        is_later || voter.vote == Some(vote)
                    }
                    Some(VoterDecision::Refused(VoteRefusal::LogBehind { own, .. })) => {
                        own > node(self.before, election.candidate).log.last_position()
                    }
                    Some(VoterDecision::Ignored) => voter.term < election.term,
                    Some(VoterDecision::Refused(_)) | None => exchange
                        .absence()
                        .is_none_or(|why| self.is_absent(*id, election.candidate, why)),
                }
            })
    }

    /// A power failure must erase what is said to be unsaved, and a message must exist.
    fn is_pending(&self, pending: &PreventableEvent) -> bool {
        match pending {
            PreventableEvent::Saving { server, data } => {
                let moves = [self.moves, &[LevelMove::new(Tool::CutPower, *server)]].concat();
                let after = &self.setup.play(&moves).pop().unwrap();
                self.holds_data(*server, data)
                    && !Played {
                        before: self.after,
                        after,
                        ..*self
                    }
                    .holds_data(*server, data)
            }
            PreventableEvent::Travelling { from, to, data } => to.iter().all(|to| {
                let mut messages = self.after.seen.messages.iter();
                let is_sent = messages.any(|own| (own.envelope.from, own.envelope.to) == (*from, *to));
                is_sent
                    && (matches!(data, MessageOrDiskPayload::Confirmation(_))
                        || has_none(self.after, *to, data.entries()))
            }),
        }
    }

    /// Returns the number of facts.
    fn check(&self, place: &str) -> usize {
        let (promise, made) = (self.setup.level.promise, *self.moves.last().unwrap());
        let (news, pending) = (self.after.journal.latest(), pending(promise, self.after));
        for own in news {
            assert!(self.is_true(own), "{place}: {own:?}");
        }
        for own in &pending {
            assert!(self.is_pending(own), "{place}: {own:?}");
        }

        let report = of(promise, made, self.after, true, |_| true).text;
        assert!(
            (1..=SENTENCES).contains(&report.matches('.').count()),
            "{place}: {report}"
        );
        if self.after.harm.is_none() {
            let gap = gap::of(promise, self.after).text;
            assert!(
                gap.matches('.').count() <= 2 && gap.ends_with('.'),
                "{place}: {gap}"
            );
        }
        news.len() + pending.len()
    }
}

#[test]
fn each_reported_fact_is_true_of_the_cluster() {
    let mut facts = 0;
    for chapter in &Course::included().chapters {
        let Some(setup) = &LevelSetup::of(chapter, false) else {
            continue;
        };
        for seed in 0..40 {
            // Random moves alone would seldom reach the moments that a level is about.
            let mut random = Random::new(seed, 2);
            let mut planned = setup.solution.iter().copied().take((seed % 4) as usize);
            let (mut game, mut before) = LevelSimulation::begin(setup);
            let mut moves = Vec::new();

            while moves.len() < 8 && before.harm.is_none() {
                let next = planned
                    .next()
                    .unwrap_or_else(|| random.one_of(&setup.moves_after(&before)));
                moves.push(next);
                let after = game.make(next, &before);
                let played = Played {
                    setup,
                    moves: &moves,
                    before: &before,
                    after: &after,
                };
                facts += played.check(&format!(
                    "{}: {}",
                    chapter.name,
                    super::super::attack::tests::keys(&moves)
                ));
                before = after;
            }
        }
    }
    assert!(facts > 1000, "{facts}");
}
