//! Compares each fact of a report with the cluster, after random moves in all levels.

use raft_play_files::teaching::course::Course;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::RoleView;

use super::super::attack::tests::format_moves;
use super::super::game::{LevelSetup, LevelSimulation, has_stuck_message};
use super::super::gap;
use super::*;

/// A move, with the turns before and after it.
struct PlayedMove<'a> {
    setup: &'a LevelSetup,
    /// All moves so far. The last one is this move.
    moves: &'a [LevelMove],
    before: &'a LevelTurn,
    after: &'a LevelTurn,
}

fn node_in(turn: &LevelTurn, server: NodeId) -> &NodeView {
    turn.cluster.node(server).unwrap()
}

fn has_all_entries(turn: &LevelTurn, server: NodeId, entries: &[CourseLogEntry]) -> bool {
    entries
        .iter()
        .all(|entry| entry.is_in_log_of(node_in(turn, server)))
}

fn lacks_all_entries(turn: &LevelTurn, server: NodeId, entries: &[CourseLogEntry]) -> bool {
    !entries
        .iter()
        .any(|entry| entry.is_in_log_of(node_in(turn, server)))
}

/// True if a server that had `data` in the turn `before` still has it in the turn `after`.
fn has_kept_data(before: &LevelTurn, after: &LevelTurn, server: NodeId, data: &MessageOrDiskPayload) -> bool {
    match data {
        MessageOrDiskPayload::Vote(candidate) => {
            let voter = node_in(after, server);
            voter.vote == Some(*candidate) && voter.term >= node_in(before, server).term
        }
        MessageOrDiskPayload::Entries(_) | MessageOrDiskPayload::Confirmation(_) => {
            has_all_entries(after, server, data.entries())
        }
    }
}

fn is_isolated(turn: &LevelTurn, server: NodeId) -> bool {
    turn.cluster
        .partition
        .iter()
        .any(|group| group.iter().eq([&server]))
}

impl PlayedMove<'_> {
    /// True if `reason` keeps the messages of `sender` from `receiver` after the move.
    fn is_unreachable(&self, receiver: NodeId, sender: NodeId, reason: UnreachableReason) -> bool {
        match reason {
            UnreachableReason::Down => !node_in(self.after, receiver).is_up(),
            UnreachableReason::Cut => self.after.cluster.cut.contains(&(sender, receiver)),
            UnreachableReason::LaterTerm(term) => node_in(self.after, receiver).term >= term,
        }
    }

    /// True if a deletion or a full disk in this turn can have removed entries from a server's log.
    fn may_have_lost_entries(&self, node_id: NodeId) -> bool {
        let mut events = self.after.journal.last_move_events().iter();
        events.any(|event| match event {
            TurnEvent::Deleted { follower, .. } => *follower == node_id,
            TurnEvent::DiskFull { server } => *server == node_id,
            _ => false,
        })
    }

    /// True if the state after the turn shows an event, or a later event of the turn has undone it.
    fn event_matches_cluster(&self, event: &TurnEvent) -> bool {
        let Self { before, after, .. } = *self;
        match event {
            TurnEvent::Copied {
                leader,
                followers,
                entries,
                arrival,
            } => self.copy_matches_cluster(*leader, followers, entries, *arrival),
            TurnEvent::Missed { entry, servers } => {
                let leader = self.moves.last().unwrap().server;
                servers.iter().all(|&(server, reason)| {
                    !entry.is_in_log_of(node_in(after, server)) && self.is_unreachable(server, leader, reason)
                })
            }
            TurnEvent::Unstuck { .. } => {
                has_stuck_message(&before.cluster) && !has_stuck_message(&after.cluster)
            }
            TurnEvent::MessageLost { from, to, reason, .. } => self.is_unreachable(*to, *from, *reason),
            TurnEvent::Deleted {
                follower,
                entries,
                replacement,
                ..
            } => {
                let last_arrival = after.journal.find_last_arrival(*follower, &entries[0]);
                let has_arrived_again =
                    last_arrival.is_some_and(|(move_number, _)| move_number == self.moves.len());
                (has_arrived_again || lacks_all_entries(after, *follower, entries))
                    && has_all_entries(after, *follower, replacement.as_slice())
            }
            TurnEvent::SnapshotInstalled { follower, .. } => node_in(after, *follower).snapshot.is_some(),
            TurnEvent::Saved { server, data } => {
                let was_saving = !node_in(before, *server).writes.is_empty();
                let durable_index = node_in(after, *server).durable;
                was_saving
                    && data
                        .entries()
                        .iter()
                        .all(|entry| entry.position.index <= durable_index)
            }
            TurnEvent::Stopped {
                server,
                data,
                outcome,
            } => {
                let should_have_data = *outcome != UnsavedDataOutcome::Erased;
                !node_in(after, *server).is_up()
                    && has_kept_data(before, after, *server, data) == should_have_data
            }
            TurnEvent::DiskFull { server } => node_in(after, *server).failure.is_some(),
            TurnEvent::Confirmed {
                leader,
                entry,
                acknowledged_by,
            } => self.confirmation_matches_cluster(
                *leader,
                entry,
                acknowledged_by.as_deref().unwrap_or_default(),
            ),
            TurnEvent::RequestEnded { request, .. } => {
                after.requests.contains(request) && request.end != BarEnd::Waiting
            }
            TurnEvent::Election(election) => self.election_matches_cluster(election),
            TurnEvent::SteppedDown { leader, term, .. } => {
                node_in(before, *leader).term < *term && node_in(after, *leader).term >= *term
            }
            TurnEvent::Rejoined { server } => is_isolated(before, *server) && !is_isolated(after, *server),
        }
    }

    /// True if all followers have received the entries in this turn, in the way that `arrival`
    /// says.
    fn copy_matches_cluster(
        &self,
        leader: NodeId,
        followers: &[NodeId],
        entries: &[CourseLogEntry],
        arrival: EntryArrivalKind,
    ) -> bool {
        let have_all_received = followers.iter().all(|&follower| {
            let has_gained_entries = lacks_all_entries(self.before, follower, entries)
                && has_all_entries(self.after, follower, entries);
            has_gained_entries || self.may_have_lost_entries(follower)
        });

        let is_arrival_right = match arrival {
            EntryArrivalKind::Ordinary => true,
            EntryArrivalKind::Resent => {
                let turns = self.setup.simulate_moves(self.moves);
                let earlier_turns = &turns[..self.moves.len()];
                followers.iter().all(|&follower| {
                    let had_entry = earlier_turns
                        .iter()
                        .any(|turn| entries[0].is_in_log_of(node_in(turn, follower)));
                    let has_small_disk = node_in(self.after, follower).disk.room.is_some();
                    had_entry || has_small_disk
                })
            }
            EntryArrivalKind::AfterLeaderStopped => !node_in(self.after, leader).is_up(),
        };
        have_all_received && is_arrival_right
    }

    /// True if the entry's client has its answer, the leader has the entry, and the followers had
    /// it.
    fn confirmation_matches_cluster(
        &self,
        leader: NodeId,
        entry: &CourseLogEntry,
        followers: &[NodeId],
    ) -> bool {
        let is_answered = self.after.requests.iter().any(|request| {
            entry.to_string().ends_with(&request.words) && matches!(request.end, BarEnd::Answered { .. })
        });
        let followers_had_entry = followers.iter().all(|&follower| {
            entry.is_in_log_of(node_in(self.before, follower))
                || entry.is_in_log_of(node_in(self.after, follower))
                || self.may_have_lost_entries(follower)
        });
        is_answered && entry.is_in_log_of(node_in(self.after, leader)) && followers_had_entry
    }

    fn election_matches_cluster(&self, election: &ElectionAttempt) -> bool {
        let candidate = node_in(self.after, election.candidate);
        let is_still_in_term = candidate.term == election.term && candidate.is_up();
        let is_leader = matches!(candidate.role, RoleView::Leader { .. });
        if is_still_in_term && is_leader != election.is_won {
            return false;
        }

        // An election that started in an earlier turn repeats the votes of that turn.
        let has_started_earlier = node_in(self.before, election.candidate).term >= election.term;
        if has_started_earlier {
            return true;
        }

        let mut exchanges = election.exchanges.iter();
        exchanges.all(|(voter, exchange)| self.vote_matches_cluster(election, *voter, exchange))
    }

    fn vote_matches_cluster(
        &self,
        election: &ElectionAttempt,
        voter_id: NodeId,
        exchange: &VoteExchange,
    ) -> bool {
        let candidate = election.candidate;
        let voter = node_in(self.after, voter_id);

        // A voter forgets its vote when it enters a later term.
        let is_in_later_term = voter.term > election.term;
        match exchange.reply {
            Some(VoterDecision::Granted) => {
                is_in_later_term || voter_id == candidate || voter.vote == Some(candidate)
            }
            Some(VoterDecision::Refused(VoteRefusal::AlreadyVoted { vote })) => {
                is_in_later_term || voter.vote == Some(vote)
            }
            Some(VoterDecision::Refused(VoteRefusal::LogBehind {
                own: voter_log_end, ..
            })) => voter_log_end > node_in(self.before, candidate).log.last_position(),
            Some(VoterDecision::Ignored) => voter.term < election.term,
            Some(VoterDecision::Refused(_)) | None => exchange
                .unreachable_reason()
                .is_none_or(|reason| self.is_unreachable(voter_id, candidate, reason)),
        }
    }

    /// True if a power failure would erase the data that is reported as unsaved, or if the message
    /// that is reported as in flight exists and brings something new.
    fn is_really_preventable(&self, event: &PreventableEvent) -> bool {
        match event {
            PreventableEvent::Saving { server, data } => {
                let moves = [self.moves, &[LevelMove::new(Tool::CutPower, *server)]].concat();
                let after_power_failure = self.setup.simulate_moves(&moves).pop().unwrap();
                has_kept_data(self.before, self.after, *server, data)
                    && !has_kept_data(self.after, &after_power_failure, *server, data)
            }
            PreventableEvent::InFlight { from, to, data } => to.iter().all(|&receiver| {
                let mut messages = self.after.cluster.messages.iter();
                let is_sent =
                    messages.any(|message| message.envelope.from == *from && message.envelope.to == receiver);
                let is_confirmation = matches!(data, MessageOrDiskPayload::Confirmation(_));
                is_sent && (is_confirmation || lacks_all_entries(self.after, receiver, data.entries()))
            }),
        }
    }

    /// Asserts that all events of the move are true, and that its texts are short. Returns the
    /// number of checked events. `context` names the level and the moves in a failure.
    fn assert_report_is_accurate(&self, context: &str) -> usize {
        let guarantee = self.setup.level.promise;
        let last_move = *self.moves.last().unwrap();

        let events = self.after.journal.last_move_events();
        for event in events {
            assert!(self.event_matches_cluster(event), "{context}: {event:?}");
        }
        let preventable_events = find_pending_saves_and_messages(guarantee, self.after);
        for event in &preventable_events {
            assert!(self.is_really_preventable(event), "{context}: {event:?}");
        }

        let report = build_move_report(guarantee, last_move, self.after, true, |_| true).text;
        assert!(
            (1..=SENTENCE_LIMIT).contains(&report.matches('.').count()),
            "{context}: {report}"
        );
        if self.after.harm.is_none() {
            let explanation = gap::explain_why_not_won(guarantee, self.after).text;
            assert!(
                explanation.matches('.').count() <= 2 && explanation.ends_with('.'),
                "{context}: {explanation}"
            );
        }

        events.len() + preventable_events.len()
    }
}

/// Plays one attack per level and seed, and checks the report of each move. Returns the number of
/// checked facts.
fn assert_reported_facts_are_true(seed_count: u64) -> usize {
    let mut fact_count = 0;
    for chapter in &Course::included().chapters {
        let Some(setup) = &LevelSetup::from_chapter(chapter, false) else {
            continue;
        };
        for seed in 0..seed_count {
            // Random moves alone would seldom reach the moments that a level is about.
            let mut random = Random::new(seed, 2);
            let mut solution_prefix = setup.solution.iter().copied().take((seed % 4) as usize);
            let (mut simulation, mut before) = LevelSimulation::start(setup);
            let mut moves = Vec::new();

            while moves.len() < 8 && before.harm.is_none() {
                let next_move = solution_prefix
                    .next()
                    .unwrap_or_else(|| random.one_of(&setup.legal_moves_after(&before)));
                moves.push(next_move);
                let after = simulation.play_move(next_move, &before);

                let played_move = PlayedMove {
                    setup,
                    moves: &moves,
                    before: &before,
                    after: &after,
                };
                let context = format!("{}: {}", chapter.name, format_moves(&moves));
                fact_count += played_move.assert_report_is_accurate(&context);
                before = after;
            }
        }
    }
    fact_count
}

#[test]
fn the_reports_of_a_few_attacks_are_true() {
    assert!(assert_reported_facts_are_true(4) > 0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_reported_fact_is_true_of_the_cluster() {
    let fact_count = assert_reported_facts_are_true(40);
    assert!(fact_count > 1000, "{fact_count}");
}
