//! Searches for rounds that lead from empty logs to a state.
//!
//! The search goes backwards and chooses only the leaders. Everything else follows: a server gets each
//! log that it needs as late as possible, because an older log can vote for more candidates.
//!
//! Leaders append only entries that still exist. So a failure proves nothing.

use std::collections::BTreeMap;

use super::SearchBudget;
use super::log::{Entry, Log};
use super::obstacle::committed_by;
use super::state::{State, TermTransition, majority_for};

/// Maximum number of leaders that have left no entry.
const TRACELESS_MAX: usize = 4;

/// A chosen leader.
#[derive(Clone, Debug)]
struct AssumedPastLeader {
    term: u64,
    leader: usize,
    /// Its log at the election.
    before: Log,
    /// Its log with all entries of its term.
    log: Log,
}

struct LeaderHistorySearch<'a> {
    state: &'a State,
    leaders: BTreeMap<u64, Log>,
    /// The entry whose copies have committed all that the servers call committed.
    committed: Entry,
    /// True if a leader can lose entries that are not on its disk yet (thesis §10.2.1).
    loses_entries: bool,
    /// The leaders so far, earliest first.
    assumed_past_leaders: Vec<AssumedPastLeader>,
}

/// Returns rounds that lead to the state, with as few leaders as it finds. The state has no obstacle.
pub(super) fn history(state: &State, budget: &mut SearchBudget<'_>) -> Option<Vec<TermTransition>> {
    let leaders = state.leaders_logs();
    let highest = state
        .servers
        .iter()
        .filter_map(|server| Some((server.log.at(server.commit)?, server.term)))
        .max();
    let committed = highest.and_then(|(entry, term)| committed_by(state, &leaders, entry, term));
    let mut search = LeaderHistorySearch {
        state,
        leaders,
        committed: committed.unwrap_or_default(),
        loses_entries: false,
        assumed_past_leaders: Vec::new(),
    };
    let attempts = (0..=TRACELESS_MAX).flat_map(|traceless| [(traceless, false), (traceless, true)]);
    attempts.into_iter().find_map(|(traceless, loses_entries)| {
        search.loses_entries = loses_entries;
        search.before(state.term_of_majority() + 1, traceless, budget)
    })
}

impl LeaderHistorySearch<'_> {
    /// Chooses the leaders of the terms before `end`. Exactly `traceless` of them leave no entry.
    fn before(
        &mut self,
        end: u64,
        traceless: usize,
        budget: &mut SearchBudget<'_>,
    ) -> Option<Vec<TermTransition>> {
        if !budget.spend(self.state.servers.len() * (self.assumed_past_leaders.len() + 1)) {
            return None;
        }
        let (starts, rounds) = self.rounds()?;
        let Some((&term, log)) = self.leaders.range(..end).next_back() else {
            return (traceless == 0 && starts.iter().all(|log| log.last().index == 0)).then_some(rounds);
        };
        let mut choices = vec![(term, log.clone(), traceless)];
        // Of the free terms, the lowest serve the most servers.
        for free in (term + 1..end).take(traceless) {
            let is_needed =
                |log: &&Log| log.last().index > 0 && (free < self.committed.term || log.has(self.committed));
            let mut logs: Vec<&Log> = starts.iter().filter(is_needed).collect();
            logs.sort();
            logs.dedup();
            choices.extend(logs.into_iter().map(|log| (free, log.clone(), traceless - 1)));
        }
        for (term, log, traceless) in choices {
            let in_office = self.state.those(|server| server.leads && server.term == term);
            let mut candidates = self.state.those(|server| server.term >= term);
            candidates.retain(|place| in_office.is_empty() || in_office.contains(place));
            candidates.sort_by_key(|place| starts[*place] != log);
            for leader in candidates {
                self.assumed_past_leaders.insert(
                    0,
                    AssumedPastLeader {
                        term,
                        leader,
                        before: log.before(term),
                        log: log.clone(),
                    },
                );
                let found = self.before(term, traceless, budget);
                self.assumed_past_leaders.remove(0);
                if found.is_some() {
                    return found;
                }
            }
        }
        None
    }

    /// Returns the logs that the chosen leaders need at the beginning, and their rounds. Returns `None` if
    /// the choice is impossible. Earlier leaders never make it possible again.
    fn rounds(&self) -> Option<(Vec<Log>, Vec<TermTransition>)> {
        let count = self.state.servers.len();
        let lives: Vec<Vec<Log>> = (0..count).map(|place| self.life(place)).collect::<Option<_>>()?;
        let logs_at = |moment: usize| lives.iter().map(|life| life[moment].clone()).collect();
        let mut rounds = Vec::new();
        for (moment, chosen) in self.assumed_past_leaders.iter().enumerate() {
            let id = self.state.servers[chosen.leader].id;
            let may_vote = |place: &usize| {
                let server = &self.state.servers[*place];
                let is_rival = server.id != id
                    && self
                        .state
                        .servers
                        .iter()
                        .any(|voter| voter.term == chosen.term && voter.vote == Some(server.id));
                let is_free = !is_rival
                    && (server.term > chosen.term
                        || server.term == chosen.term && server.vote.is_none_or(|vote| vote == id));
                is_free && lives[*place][moment].last() <= chosen.before.last()
            };
            let supporters: Vec<usize> = (0..count).filter(may_vote).collect();
            let known = self
                .state
                .those(|server| server.term == chosen.term && server.vote == Some(id));
            known.iter().chain([&chosen.leader]).all(may_vote).then_some(())?;
            let mut voters = majority_for(chosen.leader, &supporters, count)?;
            voters.extend(known);
            voters.sort_unstable();
            voters.dedup();
            rounds.push(TermTransition {
                term: chosen.term,
                leader: chosen.leader,
                voters,
                log: chosen.log.clone(),
                after: logs_at(moment + 1),
            });
        }
        Some((logs_at(0), rounds))
    }

    /// Returns a server's log before each round, and at the end.
    fn life(&self, place: usize) -> Option<Vec<Log>> {
        let server = &self.state.servers[place];
        let own = self
            .assumed_past_leaders
            .iter()
            .enumerate()
            .filter(|(_, chosen)| chosen.leader == place);
        let needs = own
            .map(|(moment, chosen)| (moment, &chosen.before))
            .chain([(self.assumed_past_leaders.len(), &server.log)]);
        let mut life: Vec<Log> = Vec::new();
        for (moment, needed) in needs {
            let between = &self.assumed_past_leaders[life.len()..moment];
            let sends =
                |chosen: &AssumedPastLeader| chosen.term <= server.term && chosen.log.begins_with(needed);
            let sender = between.iter().rposition(sends);
            let mut log = match life
                .len()
                .checked_sub(1)
                .map(|led| &self.assumed_past_leaders[led])
            {
                None if sender.is_some() => Log::default(),
                None => needed.clone(),
                Some(led) if !self.loses_entries => led.log.clone(),
                Some(led)
                    if sender.is_none() && led.log.begins_with(needed) && needed.begins_with(&led.before) =>
                {
                    needed.clone()
                }
                Some(led) => led.before.clone(),
            };
            life.push(log.clone());
            for (step, chosen) in between.iter().enumerate() {
                if Some(step) == sender && !log.begins_with(needed) {
                    log = needed.clone();
                } else if sender.is_some_and(|sender| step < sender) {
                    log = repaired(log, &chosen.log, needed);
                }
                life.push(log.clone());
            }
            if log != *needed {
                return None;
            }
        }
        // A majority gets the committed entry in its own term. All later leaders have it, so no vote changes.
        let rounds = self.assumed_past_leaders.iter().zip(&mut life[1..]);
        for (_, log) in rounds.filter(|(chosen, _)| chosen.term >= self.committed.term) {
            if server.log.has(self.committed) && !log.has(self.committed) {
                *log = server.log.up_to(self.committed.index);
            }
        }
        Some(life)
    }
}

/// Returns the most useful log that a leader can make of `log`, on the way to `needed`.
fn repaired(log: Log, leader: &Log, needed: &Log) -> Log {
    // A follower never shortens its log without a conflict, so it can't return from a longer one.
    let is_too_long = |log: &Log| log.begins_with(needed) && log != needed;
    let shared = log.shared(leader);
    let next = leader.up_to(shared + 1);
    let is_conflict = next.last().index > shared && log.last().index > shared;
    if is_conflict && !is_too_long(&next) && (is_too_long(&log) || next.last() < log.last()) {
        next
    } else {
        log
    }
}
