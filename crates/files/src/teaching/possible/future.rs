//! Searches for the fewest elections after which something happens.

use std::collections::BTreeSet;

use super::SearchBudget;
use super::log::{Entry, Log};
use super::state::{State, TermTransition, majority_for};

/// The outcome that is asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ElectionSearchGoal {
    /// The server at this position wins the next election.
    Leads(usize),
    /// A leader lacks the entry, and replaces it everywhere.
    Lost(Entry),
    /// A leader has the entry, and commits it.
    Committed(Entry),
}

impl ElectionSearchGoal {
    /// True if the goal follows once this server wins with this log.
    pub(super) fn is_met_by(self, place: usize, log: &Log) -> bool {
        match self {
            Self::Leads(wanted) => place == wanted,
            Self::Lost(entry) => !log.has(entry),
            Self::Committed(entry) => log.has(entry),
        }
    }

    /// Returns the lengths at which a prefix of one of these logs differs in a way that matters.
    pub(super) fn lengths<'a>(self, logs: impl IntoIterator<Item = &'a Log>) -> BTreeSet<u64> {
        let ends = logs
            .into_iter()
            .flat_map(|log| log.runs().map(|(_, last)| last.index))
            .chain([0]);
        let asked = match self {
            Self::Leads(_) => None,
            Self::Lost(entry) | Self::Committed(entry) => Some(entry.index - 1),
        };
        ends.chain(asked).flat_map(|end| [end, end + 1]).collect()
    }
}

/// Logs, and the rounds that led to them.
#[derive(Clone, Debug)]
struct ElectionSearchPath<'a> {
    /// The beginning.
    state: &'a State,
    logs: Vec<Log>,
    rounds: Vec<TermTransition>,
}

/// A leader that can begin a round.
struct PossibleLeader {
    /// The round, in which no follower gets anything.
    round: TermTransition,
    /// The servers that accept its entries.
    followers: Vec<usize>,
}

/// Returns rounds that reach the goal, or else the number of elections that were searched completely.
pub(super) fn search(
    state: &State,
    goal: ElectionSearchGoal,
    budget: &mut SearchBudget<'_>,
) -> Result<Vec<TermTransition>, usize> {
    let start = ElectionSearchPath {
        state,
        logs: state.logs(),
        rounds: Vec::new(),
    };
    let mut in_office = state.those(|server| server.leads);
    in_office.sort_by_key(|place| state.servers[*place].term);
    let possible_leader = |leader: usize, path: &ElectionSearchPath<'_>| {
        let term = state.servers[leader].term;
        let log = state.servers[leader].log.clone();
        let log = if log.last().term == term {
            log
        } else {
            log.with(term, 1)
        };
        let mut followers =
            state.those(|server| server.term <= term && !(server.leads && server.term == term));
        followers.retain(|place| !state.is_absent(*place));
        PossibleLeader::new(
            TermTransition {
                term,
                leader,
                voters: Vec::new(),
                log,
                after: path.logs.clone(),
            },
            followers,
        )
    };
    if let Some(round) = in_office
        .iter()
        .find_map(|leader| possible_leader(*leader, &start).finishes(goal, state))
    {
        return Ok(vec![round]);
    }
    let first = state.term() + 1;
    if let Some(rounds) = start.elect(goal, first) {
        return Ok(rounds);
    }
    if let Some(rounds) = in_office
        .iter()
        .find_map(|leader| start.prepare(&possible_leader(*leader, &start), goal, first))
    {
        return Ok(rounds);
    }
    if matches!(goal, ElectionSearchGoal::Leads(_)) {
        return Err(1);
    }
    let lengths = goal.lengths(&start.logs);
    let mut seen = BTreeSet::new();
    let two_more = |path: &ElectionSearchPath<'_>, term: u64| {
        path.offices(term)
            .find_map(|possible_leader| path.prepare(&possible_leader, goal, term + 1))
    };
    // Each level has all states after one more election. Two further ones need no search.
    let mut level = vec![start.clone()];
    for leader in in_office {
        let next = level
            .iter()
            .flat_map(|path| path.successors(possible_leader(leader, path), &lengths));
        let next: Vec<ElectionSearchPath<'_>> =
            next.take_while(|path| budget.spend(path.logs.len())).collect();
        level.extend(next);
    }
    if let Some(rounds) = level
        .iter()
        .take_while(|path| budget.spend(path.logs.len().pow(2)))
        .find_map(|path| two_more(path, first))
    {
        return Ok(rounds);
    }
    for (term, searched) in (first..).zip(2..) {
        let mut next = Vec::new();
        let paths = level.iter().flat_map(|path| {
            path.offices(term)
                .flat_map(|possible_leader| path.successors(possible_leader, &lengths))
        });
        for path in paths.take_while(|path| budget.spend(path.logs.len().pow(2))) {
            // Servers with equal logs are interchangeable.
            let present = (0..path.logs.len()).filter(|place| !state.is_absent(*place));
            let mut logs: Vec<Log> = present.map(|place| path.logs[place].clone()).collect();
            logs.sort();
            if seen.insert(logs) {
                if let Some(rounds) = two_more(&path, term + 1) {
                    return Ok(rounds);
                }
                next.push(path);
            }
        }
        if !budget.spend(1) || next.is_empty() {
            return Err(searched);
        }
        level = next;
    }
    unreachable!("the effort ends before the terms do")
}

impl PossibleLeader {
    fn new(mut round: TermTransition, followers: Vec<usize>) -> Self {
        round.after[round.leader] = round.log.clone();
        Self { round, followers }
    }

    /// Returns the round in which all followers get the whole log, if that reaches the goal.
    fn finishes(self, goal: ElectionSearchGoal, state: &State) -> Option<TermTransition> {
        let Self { mut round, followers } = self;
        for follower in &followers {
            round.after[*follower] = round.log.clone();
        }
        let is_met = match goal {
            ElectionSearchGoal::Leads(_) => false,
            ElectionSearchGoal::Lost(entry) => {
                (0..round.after.len()).all(|place| state.is_absent(place) || !round.after[place].has(entry))
            }
            ElectionSearchGoal::Committed(entry) => {
                round.log.has(entry) && 2 * (followers.len() + 1) > round.after.len()
            }
        };
        is_met.then_some(round)
    }
}

impl ElectionSearchPath<'_> {
    fn with(&self, round: TermTransition) -> Self {
        Self {
            state: self.state,
            logs: round.after.clone(),
            rounds: self.rounds.iter().cloned().chain([round]).collect(),
        }
    }

    /// Returns the servers that can win an election.
    fn offices(&self, term: u64) -> impl Iterator<Item = PossibleLeader> {
        let count = self.logs.len();
        let present = (0..count).filter(|place| !self.state.is_absent(*place));
        present.clone().filter_map(move |leader| {
            let voters = majority_for(
                leader,
                &self.state.voters_for(&self.logs[leader], &self.logs),
                count,
            )?;
            let round = TermTransition {
                term,
                leader,
                voters,
                log: self.logs[leader].clone().with(term, 1),
                after: self.logs.clone(),
            };
            Some(PossibleLeader::new(
                round,
                present.clone().filter(|place| *place != leader).collect(),
            ))
        })
    }

    /// Returns all rounds so far and one more, if one election reaches the goal.
    fn elect(&self, goal: ElectionSearchGoal, term: u64) -> Option<Vec<TermTransition>> {
        let leader = self
            .offices(term)
            .find(|leader| goal.is_met_by(leader.round.leader, &self.logs[leader.round.leader]))?;
        let round = if matches!(goal, ElectionSearchGoal::Leads(_)) {
            leader.round
        } else {
            leader.finishes(goal, self.state)?
        };
        Some(self.with(round).rounds)
    }

    /// Lets a leader help some candidate, whose election then reaches the goal. The best help is to make
    /// the other logs as old as possible.
    fn prepare(
        &self,
        leader: &PossibleLeader,
        goal: ElectionSearchGoal,
        term: u64,
    ) -> Option<Vec<TermTransition>> {
        let PossibleLeader { round, followers } = leader;
        let mut candidates = (0..self.logs.len()).filter(|place| goal.is_met_by(*place, &self.logs[*place]));
        candidates.find_map(|candidate| {
            let mut round = round.clone();
            if matches!(goal, ElectionSearchGoal::Leads(_))
                && followers.contains(&candidate)
                && round.log.last() > self.logs[candidate].last()
            {
                round.after[candidate] = round.log.clone();
            }
            let bar = round.after[candidate].last();
            for follower in followers.iter().filter(|follower| **follower != candidate) {
                let (log, older) = (
                    &self.logs[*follower],
                    self.logs[*follower].oldest_under(&round.log),
                );
                let lacks_votes = 2 * self.state.voters_for(&round.after[candidate], &round.after).len()
                    <= round.after.len();
                if lacks_votes && log.last() > bar && older.last() <= bar {
                    round.after[*follower] = older;
                }
            }
            (2 * self.state.voters_for(&round.after[candidate], &round.after).len() > round.after.len())
                .then(|| self.with(round).elect(goal, term))?
        })
    }

    /// Returns all ways in which a round can end.
    fn successors(
        &self,
        PossibleLeader { round, followers }: PossibleLeader,
        lengths: &BTreeSet<u64>,
    ) -> impl Iterator<Item = Self> {
        let options = |(place, log): (usize, &Log)| {
            let (shared, end) = (log.shared(&round.log), round.log.last().index);
            let is_sent = |length: &u64| followers.contains(&place) && (shared + 1..=end).contains(length);
            let sent: BTreeSet<u64> = lengths
                .iter()
                .copied()
                .chain([shared + 1, end])
                .filter(is_sent)
                .collect();
            std::iter::once(log.clone())
                .chain(sent.into_iter().map(|length| round.log.up_to(length)))
                .collect()
        };
        let options: Vec<Vec<Log>> = round.after.iter().enumerate().map(options).collect();
        let count = options
            .iter()
            .fold(1, |count: usize, logs| count.saturating_mul(logs.len()));
        (0..count).map(move |mut number| {
            let choose = |logs: &Vec<Log>| {
                let log = logs[number % logs.len()].clone();
                number /= logs.len();
                log
            };
            self.with(TermTransition {
                after: options.iter().map(choose).collect(),
                ..round.clone()
            })
        })
    }
}
