//! Searches for rounds that lead from empty logs to a state.
//!
//! The search goes backwards and chooses only the leaders. Everything else follows: a server gets
//! each log that it needs as late as possible, because an older log can vote for more candidates.
//!
//! Leaders append only entries that still exist, so a failed search proves nothing. A leader that
//! has left no entry is called *traceless*. It can still have replicated entries of earlier terms.

use std::collections::BTreeMap;

use super::SearchBudget;
use super::log::{Entry, Log};
use super::obstacle::find_committing_entry;
use super::state::{State, TermTransition, choose_majority};

/// Maximum number of leaders that have left no entry.
const TRACELESS_MAX: usize = 4;

/// A server that the search has chosen as the leader of a past term.
#[derive(Clone, Debug)]
struct AssumedPastLeader {
    term: u64,
    position: usize,
    log_at_election: Log,
    /// Its log with all entries of its term.
    final_log: Log,
}

/// A term and a log for the next leader that the search tries. The server is not chosen yet.
struct TermChoice {
    term: u64,
    final_log: Log,
    /// The number of traceless leaders that remain for earlier terms.
    traceless_left: usize,
}

/// The history that follows from the leaders chosen so far.
struct PartialHistory {
    /// The log that each server needs before the first round. Earlier leaders must produce it.
    initial_logs: Vec<Log>,
    rounds: Vec<TermTransition>,
}

struct LeaderHistorySearch<'a> {
    state: &'a State,
    /// The log of each leader that has left a trace, by term.
    leader_logs: BTreeMap<u64, Log>,
    /// The entry whose replication has committed everything up to the highest commit index.
    committing_entry: Entry,
    /// True if a leader can lose entries that are not on its disk yet (thesis §10.2.1).
    leaders_lose_entries: bool,
    /// The leaders chosen so far, earliest first. Each has one round.
    chosen_leaders: Vec<AssumedPastLeader>,
}

/// Returns rounds that lead from empty logs to `state`, with as few leaders as it finds. The state
/// must have no obstacle.
pub(super) fn find_history(state: &State, budget: &mut SearchBudget<'_>) -> Option<Vec<TermTransition>> {
    let leader_logs = state.leader_logs_by_term();
    let highest_commit = state
        .servers
        .iter()
        .filter_map(|server| Some((server.log.at(server.commit)?, server.term)))
        .max();
    let committing_entry = highest_commit
        .and_then(|(entry, server_term)| find_committing_entry(state, &leader_logs, entry, server_term))
        .unwrap_or_default();

    let mut search = LeaderHistorySearch {
        state,
        leader_logs,
        committing_entry,
        leaders_lose_entries: false,
        chosen_leaders: Vec::new(),
    };

    // Try the simplest histories first.
    let end_term = state.highest_term_of_majority() + 1;
    for traceless_count in 0..=TRACELESS_MAX {
        for leaders_lose_entries in [false, true] {
            search.leaders_lose_entries = leaders_lose_entries;
            if let Some(rounds) = search.search_history_before_term(end_term, traceless_count, budget) {
                return Some(rounds);
            }
        }
    }
    None
}

impl LeaderHistorySearch<'_> {
    /// Chooses the leaders of the terms before `end_term` by backtracking, the latest one first.
    /// Exactly `traceless_count` of them leave no entry. Returns the rounds of the whole history.
    fn search_history_before_term(
        &mut self,
        end_term: u64,
        traceless_count: usize,
        budget: &mut SearchBudget<'_>,
    ) -> Option<Vec<TermTransition>> {
        let cost = self.state.servers.len() * (self.chosen_leaders.len() + 1);
        if !budget.try_spend(cost) {
            return None;
        }

        let PartialHistory { initial_logs, rounds } = self.derive_history()?;
        let choices = self.list_term_choices(end_term, traceless_count, &initial_logs);
        if choices.is_empty() {
            // Every term that has left a trace has its leader, so the history must start here.
            let starts_empty = initial_logs.iter().all(|log| log.last().index == 0);
            let is_complete = starts_empty && traceless_count == 0;
            return is_complete.then_some(rounds);
        }

        for choice in choices {
            for position in self.list_possible_leaders(&choice, &initial_logs) {
                let leader = AssumedPastLeader {
                    term: choice.term,
                    position,
                    log_at_election: choice.final_log.prefix_before_term(choice.term),
                    final_log: choice.final_log.clone(),
                };

                self.chosen_leaders.insert(0, leader);
                let history = self.search_history_before_term(choice.term, choice.traceless_left, budget);
                self.chosen_leaders.remove(0);
                if history.is_some() {
                    return history;
                }
            }
        }
        None
    }

    /// Lists the options for the last leader before `end_term`: the last one that has left a trace,
    /// or a later, traceless one that sends one of the `needed_logs`. The list is empty if no
    /// earlier leader has left a trace.
    fn list_term_choices(
        &self,
        end_term: u64,
        traceless_count: usize,
        needed_logs: &[Log],
    ) -> Vec<TermChoice> {
        let Some((&traced_term, traced_log)) = self.leader_logs.range(..end_term).next_back() else {
            return Vec::new();
        };
        let mut choices = vec![TermChoice {
            term: traced_term,
            final_log: traced_log.clone(),
            traceless_left: traceless_count,
        }];

        // Only try the lowest unused terms, because their leaders can reach the most servers.
        for term in (traced_term + 1..end_term).take(traceless_count) {
            // A leader has all entries that were committed in earlier terms (§5.4.3).
            let has_committed_entries =
                |log: &Log| term < self.committing_entry.term || log.has(self.committing_entry);
            let mut logs: Vec<&Log> = needed_logs
                .iter()
                .filter(|log| log.last().index > 0 && has_committed_entries(log))
                .collect();
            logs.sort();
            logs.dedup();

            choices.extend(logs.into_iter().map(|log| TermChoice {
                term,
                final_log: log.clone(),
                traceless_left: traceless_count - 1,
            }));
        }
        choices
    }

    /// Returns the positions of the servers that can have led the term of `choice`. Servers that
    /// need exactly the leader's log afterwards come first.
    fn list_possible_leaders(&self, choice: &TermChoice, needed_logs: &[Log]) -> Vec<usize> {
        // If a server still leads the term, no other server can have led it.
        let mut positions = self
            .state
            .positions_where(|server| server.leads && server.term == choice.term);
        if positions.is_empty() {
            positions = self.state.positions_where(|server| server.term >= choice.term);
        }

        positions.sort_by_key(|position| needed_logs[*position] != choice.final_log);
        positions
    }

    /// Derives the logs and the voters of each round from the chosen leaders. Returns `None` if the
    /// choice is impossible. Adding earlier leaders never makes it possible again.
    fn derive_history(&self) -> Option<PartialHistory> {
        let timelines: Vec<Vec<Log>> = (0..self.state.servers.len())
            .map(|position| self.derive_server_log_per_round(position))
            .collect::<Option<_>>()?;
        let logs_before_round = |round_index: usize| {
            timelines
                .iter()
                .map(|timeline| timeline[round_index].clone())
                .collect()
        };

        let mut rounds = Vec::new();
        for (round_index, leader) in self.chosen_leaders.iter().enumerate() {
            let voters = self.choose_voters(leader, |voter| timelines[voter][round_index].last())?;
            rounds.push(TermTransition {
                term: leader.term,
                leader: leader.position,
                voters,
                leader_log: leader.final_log.clone(),
                logs_after: logs_before_round(round_index + 1),
            });
        }
        Some(PartialHistory {
            initial_logs: logs_before_round(0),
            rounds,
        })
    }

    /// Returns the positions of a majority that elects `leader`, or `None` if there is none.
    /// `last_entry_of` returns a server's last entry at the time of the election.
    fn choose_voters(
        &self,
        leader: &AssumedPastLeader,
        last_entry_of: impl Fn(usize) -> Entry,
    ) -> Option<Vec<usize>> {
        let server_count = self.state.servers.len();
        let supporters: Vec<usize> = (0..server_count)
            .filter(|voter| self.had_vote_available(*voter, leader))
            .filter(|voter| last_entry_of(*voter) <= leader.log_at_election.last())
            .collect();

        // The leader voted for itself, and the state may record more votes for it.
        let leader_id = self.state.servers[leader.position].id;
        let recorded_voters = self
            .state
            .positions_where(|server| server.term == leader.term && server.vote == Some(leader_id));
        let mut required_voters = recorded_voters.iter().chain([&leader.position]);
        if !required_voters.all(|voter| supporters.contains(voter)) {
            return None;
        }

        let mut voters = choose_majority(leader.position, &supporters, server_count)?;
        voters.extend(&recorded_voters);
        voters.sort_unstable();
        voters.dedup();
        Some(voters)
    }

    /// True if the terms and votes in the state allow the server at `position` to have voted for
    /// `leader`. Logs are not compared.
    fn had_vote_available(&self, position: usize, leader: &AssumedPastLeader) -> bool {
        let servers = &self.state.servers;
        let server = &servers[position];
        let leader_id = servers[leader.position].id;

        // A server that got a vote in this term was a candidate, so it voted for itself.
        let got_vote = servers
            .iter()
            .any(|voter| voter.term == leader.term && voter.vote == Some(server.id));
        if got_vote && server.id != leader_id {
            return false;
        }

        if server.term == leader.term {
            return !server.has_voted_against(leader_id);
        }
        server.term > leader.term
    }

    /// Returns the log of the server at `position` before each round, followed by its final log.
    /// Returns `None` if the chosen leaders can't give it the logs that it needs.
    fn derive_server_log_per_round(&self, position: usize) -> Option<Vec<Log>> {
        let server = &self.state.servers[position];

        // The server needs a particular log before each round that it leads, and at the end.
        let requirements = self
            .chosen_leaders
            .iter()
            .enumerate()
            .filter(|(_, leader)| leader.position == position)
            .map(|(round_index, leader)| (round_index, &leader.log_at_election))
            .chain([(self.chosen_leaders.len(), &server.log)]);

        // Each iteration covers the rounds in which the server follows, up to the next requirement.
        let mut timeline: Vec<Log> = Vec::new();
        for (due_round, needed_log) in requirements {
            let (earlier_leaders, followed_leaders) =
                self.chosen_leaders[..due_round].split_at(timeline.len());

            // The last leader that can send the needed log does so.
            let sender_index = followed_leaders
                .iter()
                .rposition(|leader| leader.term <= server.term && leader.final_log.begins_with(needed_log));

            let mut log = match earlier_leaders.last() {
                Some(led_round) => self.log_after_leading(led_round, needed_log, sender_index.is_some()),
                None if sender_index.is_some() => Log::default(),
                // A leader that is not chosen yet must have sent it.
                None => needed_log.clone(),
            };
            timeline.push(log.clone());

            for (leader_index, leader) in followed_leaders.iter().enumerate() {
                if sender_index == Some(leader_index) && !log.begins_with(needed_log) {
                    log = needed_log.clone();
                } else if sender_index.is_some_and(|sender_index| leader_index < sender_index) {
                    log = overwrite_conflict_if_useful(log, &leader.final_log, needed_log);
                }
                timeline.push(log.clone());
            }
            if log != *needed_log {
                return None;
            }
        }

        self.replicate_committing_entry(&mut timeline, &server.log);
        Some(timeline)
    }

    /// Returns the log that `leader` keeps after its round. `needed_log` is the next log that it
    /// must have, and `has_sender` is true if a later leader can send that log.
    fn log_after_leading(&self, leader: &AssumedPastLeader, needed_log: &Log, has_sender: bool) -> Log {
        if !self.leaders_lose_entries {
            return leader.final_log.clone();
        }

        // A power failure can take any number of the entries that the leader has appended.
        let can_remain_after_failure =
            leader.final_log.begins_with(needed_log) && needed_log.begins_with(&leader.log_at_election);
        if can_remain_after_failure && !has_sender {
            needed_log.clone()
        } else {
            leader.log_at_election.clone()
        }
    }

    /// Gives a server the committing entry from that entry's term on, if its `final_log` has it.
    ///
    /// A majority must get the entry in its own term. All later leaders have it, so no vote
    /// changes.
    fn replicate_committing_entry(&self, timeline: &mut [Log], final_log: &Log) {
        let entry = self.committing_entry;
        if !final_log.has(entry) {
            return;
        }

        let logs_after_rounds = &mut timeline[1..];
        for (leader, log) in self.chosen_leaders.iter().zip(logs_after_rounds) {
            if leader.term >= entry.term && !log.has(entry) {
                *log = final_log.prefix_up_to(entry.index);
            }
        }
    }
}

/// Lets a leader overwrite the conflicting tail of a follower's `log` with one entry, if that helps
/// the follower. It helps if the log gets older, or if it removes entries beyond `needed_log`.
fn overwrite_conflict_if_useful(log: Log, leader_log: &Log, needed_log: &Log) -> Log {
    let common_len = log.common_prefix_len(leader_log);
    let overwritten = leader_log.prefix_up_to(common_len + 1);
    let has_conflict = overwritten.last().index > common_len && log.last().index > common_len;
    if !has_conflict {
        return log;
    }

    // A follower only shortens its log on a conflict, so it can't return from a longer one.
    let exceeds_needed_log = |log: &Log| log.begins_with(needed_log) && log != needed_log;
    let is_useful = exceeds_needed_log(&log) || overwritten.last() < log.last();
    if is_useful && !exceeds_needed_log(&overwritten) {
        overwritten
    } else {
        log
    }
}
