//! Searches for the run with the fewest elections that reaches a goal.

use std::collections::BTreeSet;

use super::SearchBudget;
use super::log::{Entry, Log};
use super::state::{State, TermTransition, choose_majority};

/// Maximum number of elections in a search. With one or two voters, a level has so few states that
/// the budget would last for thousands of elections, while each step gets slower with the logs.
const ELECTIONS_MAX: usize = 50;

/// The outcome that a question asks about.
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
    /// True if the goal can be reached once the server at `position` wins an election with `log`.
    pub(super) fn is_met_by_winner(self, position: usize, log: &Log) -> bool {
        match self {
            Self::Leads(wanted_leader) => position == wanted_leader,
            Self::Lost(entry) => !log.has(entry),
            Self::Committed(entry) => log.has(entry),
        }
    }

    /// True if the goal is about who wins the next election, and not about an entry.
    pub(super) fn is_about_next_leader(self) -> bool {
        matches!(self, Self::Leads(_))
    }

    /// Returns the prefix lengths of `logs` that are worth trying for this goal.
    ///
    /// Prefixes only differ in a way that matters at a few boundaries: the start of the log, the
    /// end of each term, and the goal's entry. The result has the lengths on both sides of each.
    pub(super) fn relevant_prefix_lengths<'a>(
        self,
        logs: impl IntoIterator<Item = &'a Log>,
    ) -> BTreeSet<u64> {
        let mut lengths = BTreeSet::from([0, 1]);
        for log in logs {
            for (_, last_of_term) in log.term_ranges() {
                lengths.extend([last_of_term.index, last_of_term.index + 1]);
            }
        }
        if let Self::Lost(entry) | Self::Committed(entry) = self {
            lengths.extend([entry.index - 1, entry.index]);
        }
        lengths
    }
}

/// A node of the search: the logs of all servers, and the rounds that led to them.
#[derive(Clone, Debug)]
struct ElectionSearchPath<'a> {
    /// The state in which the search started.
    state: &'a State,
    logs: Vec<Log>,
    rounds: Vec<TermTransition>,
}

/// A leader that can begin a round.
struct PossibleLeader {
    /// Its round before any replication: only the leader's log has changed.
    round: TermTransition,
    /// The positions of the servers that accept its entries.
    followers: Vec<usize>,
}

/// Returns rounds that lead from `state` to `goal`, with as few elections as possible.
///
/// # Errors
///
/// If no rounds are found, returns the number of elections up to which the search was complete.
pub(super) fn find_rounds_to_goal(
    state: &State,
    goal: ElectionSearchGoal,
    budget: &mut SearchBudget<'_>,
) -> Result<Vec<TermTransition>, usize> {
    let start = ElectionSearchPath {
        state,
        logs: state.logs(),
        rounds: Vec::new(),
    };
    let mut current_leaders = state.positions_where(|server| server.leads);
    current_leaders.sort_by_key(|position| state.servers[*position].term);

    // Without an election: a current leader replicates its log.
    for &position in &current_leaders {
        let leader = start.begin_round_of_current_leader(position);
        if let Some(round) = leader.find_replication_round_to_goal(goal, state) {
            return Ok(vec![round]);
        }
    }

    // With one election, first with the logs as they are, then with the help of a current leader.
    let next_term = state.highest_term() + 1;
    if let Some(rounds) = start.find_rounds_with_one_election(goal, next_term) {
        return Ok(rounds);
    }
    for &position in &current_leaders {
        let leader = start.begin_round_of_current_leader(position);
        if let Some(rounds) = start.find_rounds_with_leader_help(&leader, goal, next_term) {
            return Ok(rounds);
        }
    }

    // The winner of a second election would not be the next leader.
    if goal.is_about_next_leader() {
        return Err(1);
    }

    let prefix_lengths = goal.relevant_prefix_lengths(&start.logs);
    let paths = list_paths_without_election(start, &current_leaders, &prefix_lengths, budget);
    search_breadth_first(paths, goal, next_term, &prefix_lengths, budget)
}

/// Returns `start`, and all paths on which some of the current leaders replicate entries, in the
/// given order. The list is incomplete if the budget runs out.
fn list_paths_without_election<'a>(
    start: ElectionSearchPath<'a>,
    current_leaders: &[usize],
    prefix_lengths: &BTreeSet<u64>,
    budget: &mut SearchBudget<'_>,
) -> Vec<ElectionSearchPath<'a>> {
    let mut paths = vec![start];
    for &leader in current_leaders {
        let successors = paths
            .iter()
            .flat_map(|path| path.successors(path.begin_round_of_current_leader(leader), prefix_lengths));

        let mut new_paths = Vec::new();
        for successor in successors {
            if !budget.try_spend(successor.logs.len()) {
                break;
            }
            new_paths.push(successor);
        }
        paths.extend(new_paths);
    }
    paths
}

/// Searches for runs with two or more elections, the first of which is in `first_term`.
///
/// Each level holds all states after one more election. The last two elections of a run need no
/// search, so each state is checked with `reach_goal_by_two_elections`. The result is like that of
/// [`find_rounds_to_goal`].
fn search_breadth_first(
    mut level: Vec<ElectionSearchPath<'_>>,
    goal: ElectionSearchGoal,
    first_term: u64,
    prefix_lengths: &BTreeSet<u64>,
    budget: &mut SearchBudget<'_>,
) -> Result<Vec<TermTransition>, usize> {
    for path in &level {
        if !budget.try_spend(path.logs.len().pow(2)) {
            break;
        }
        if let Some(rounds) = path.reach_goal_by_two_elections(goal, first_term) {
            return Ok(rounds);
        }
    }

    let mut visited = BTreeSet::new();
    for (term, searched_elections) in (first_term..).zip(2..) {
        let successors = level.iter().flat_map(|path| {
            path.possible_winners(term)
                .flat_map(|winner| path.successors(winner, prefix_lengths))
        });

        let mut next_level = Vec::new();
        for path in successors {
            if !budget.try_spend(path.logs.len().pow(2)) {
                break;
            }

            // Servers with equal logs are interchangeable, so the order of the logs is ignored.
            let is_new = visited.insert(path.sorted_logs_of_available_servers());
            if !is_new {
                continue;
            }
            if let Some(rounds) = path.reach_goal_by_two_elections(goal, term + 1) {
                return Ok(rounds);
            }
            next_level.push(path);
        }

        let has_budget_left = budget.try_spend(1);
        if !has_budget_left || next_level.is_empty() || searched_elections == ELECTIONS_MAX {
            return Err(searched_elections);
        }
        level = next_level;
    }
    unreachable!("the search ends before the terms do")
}

impl PossibleLeader {
    /// Creates a leader that has appended the entries of `round` to its log, but has sent none.
    fn new(mut round: TermTransition, followers: Vec<usize>) -> Self {
        round.logs_after[round.leader] = round.leader_log.clone();
        Self { round, followers }
    }

    /// Returns the round in which all followers get the whole log, if that reaches the goal.
    fn find_replication_round_to_goal(
        self,
        goal: ElectionSearchGoal,
        state: &State,
    ) -> Option<TermTransition> {
        let Self { mut round, followers } = self;
        for &follower in &followers {
            round.logs_after[follower] = round.leader_log.clone();
        }

        let is_goal_reached = match goal {
            ElectionSearchGoal::Leads(_) => false,
            ElectionSearchGoal::Lost(entry) => state
                .available_positions()
                .all(|position| !round.logs_after[position].has(entry)),
            ElectionSearchGoal::Committed(entry) => {
                let copies = followers.len() + 1;
                round.leader_log.has(entry) && copies >= state.majority()
            }
        };
        is_goal_reached.then_some(round)
    }

    /// Returns the logs that the server at `position` can have after this leader's round: its
    /// unchanged log, or, for a follower, a prefix of the leader's log with at least one new entry.
    fn possible_logs_after_round(&self, position: usize, prefix_lengths: &BTreeSet<u64>) -> Vec<Log> {
        let unchanged_log = &self.round.logs_after[position];
        let mut logs = vec![unchanged_log.clone()];
        if !self.followers.contains(&position) {
            return logs;
        }

        let leader_log = &self.round.leader_log;
        let shortest = unchanged_log.common_prefix_len(leader_log) + 1;
        let longest = leader_log.last().index;
        let lengths: BTreeSet<u64> = prefix_lengths
            .iter()
            .copied()
            .chain([shortest, longest])
            .filter(|length| (shortest..=longest).contains(length))
            .collect();

        logs.extend(lengths.into_iter().map(|length| leader_log.prefix_up_to(length)));
        logs
    }
}

impl ElectionSearchPath<'_> {
    /// Returns this path, extended by `round`.
    fn with_round(&self, round: TermTransition) -> Self {
        Self {
            state: self.state,
            logs: round.logs_after.clone(),
            rounds: self.rounds.iter().cloned().chain([round]).collect(),
        }
    }

    fn sorted_logs_of_available_servers(&self) -> Vec<Log> {
        let positions = self.state.available_positions();
        let mut logs: Vec<Log> = positions.map(|position| self.logs[position].clone()).collect();
        logs.sort();
        logs
    }

    /// Begins a round without an election, for a server that already leads at the start.
    fn begin_round_of_current_leader(&self, leader: usize) -> PossibleLeader {
        let term = self.state.servers[leader].term;

        // A leader needs an entry of its own term to commit anything (§5.4.2).
        let mut leader_log = self.state.servers[leader].log.clone();
        if leader_log.last().term != term {
            leader_log = leader_log.with_appended_entries(term, 1);
        }

        let mut followers = self.state.positions_where(|server| {
            let leads_this_term = server.leads && server.term == term;
            server.term <= term && !leads_this_term
        });
        followers.retain(|position| !self.state.is_permanently_down(*position));

        let round = TermTransition {
            term,
            leader,
            voters: Vec::new(),
            leader_log,
            logs_after: self.logs.clone(),
        };
        PossibleLeader::new(round, followers)
    }

    /// Returns the servers that can win the election of `term`. Each has appended one entry.
    fn possible_winners(&self, term: u64) -> impl Iterator<Item = PossibleLeader> {
        self.state.available_positions().filter_map(move |candidate| {
            let candidate_log = &self.logs[candidate];
            let willing_voters = self.state.find_willing_voters(candidate_log, &self.logs);
            let voters = choose_majority(candidate, &willing_voters, self.logs.len())?;

            let round = TermTransition {
                term,
                leader: candidate,
                voters,
                leader_log: candidate_log.clone().with_appended_entries(term, 1),
                logs_after: self.logs.clone(),
            };
            let followers = self
                .state
                .available_positions()
                .filter(|position| *position != candidate);
            Some(PossibleLeader::new(round, followers.collect()))
        })
    }

    /// Returns the rounds of this path and one more, if an election in `term` reaches the goal.
    fn find_rounds_with_one_election(
        &self,
        goal: ElectionSearchGoal,
        term: u64,
    ) -> Option<Vec<TermTransition>> {
        let winner = self.possible_winners(term).find(|winner| {
            let position = winner.round.leader;
            goal.is_met_by_winner(position, &self.logs[position])
        })?;

        let round = if goal.is_about_next_leader() {
            winner.round
        } else {
            winner.find_replication_round_to_goal(goal, self.state)?
        };
        Some(self.with_round(round).rounds)
    }

    /// Returns the rounds of this path and two more, if the winner of `term` can help a candidate
    /// whose election in the next term reaches the goal.
    fn reach_goal_by_two_elections(
        &self,
        goal: ElectionSearchGoal,
        term: u64,
    ) -> Option<Vec<TermTransition>> {
        self.possible_winners(term)
            .find_map(|winner| self.find_rounds_with_leader_help(&winner, goal, term + 1))
    }

    /// Returns the rounds of this path and two more, if `leader` can change the logs so that the
    /// election in `election_term` reaches the goal.
    fn find_rounds_with_leader_help(
        &self,
        leader: &PossibleLeader,
        goal: ElectionSearchGoal,
        election_term: u64,
    ) -> Option<Vec<TermTransition>> {
        for (candidate, log) in self.logs.iter().enumerate() {
            if !goal.is_met_by_winner(candidate, log) {
                continue;
            }

            let round = self.plan_round_favoring(candidate, leader, goal);
            if !self.can_win(candidate, &round.logs_after) {
                continue;
            }
            if let Some(rounds) = self
                .with_round(round)
                .find_rounds_with_one_election(goal, election_term)
            {
                return Some(rounds);
            }
        }
        None
    }

    /// Returns the round of `leader` that best helps `candidate` to win the next election.
    fn plan_round_favoring(
        &self,
        candidate: usize,
        leader: &PossibleLeader,
        goal: ElectionSearchGoal,
    ) -> TermTransition {
        let mut round = leader.round.clone();

        // If the candidate only has to win, give it the most up-to-date log possible.
        if goal.is_about_next_leader()
            && leader.followers.contains(&candidate)
            && round.leader_log.last() > self.logs[candidate].last()
        {
            round.logs_after[candidate] = round.leader_log.clone();
        }

        // Make other logs as old as possible, until enough servers would vote for the candidate.
        let candidate_last = round.logs_after[candidate].last();
        for &follower in leader.followers.iter().filter(|follower| **follower != candidate) {
            let log = &self.logs[follower];
            let oldest_log = log.oldest_after_append_from(&round.leader_log);
            let gains_vote = log.last() > candidate_last && oldest_log.last() <= candidate_last;
            if gains_vote && !self.can_win(candidate, &round.logs_after) {
                round.logs_after[follower] = oldest_log;
            }
        }
        round
    }

    /// True if a majority would vote for `candidate` if the servers had `logs`.
    fn can_win(&self, candidate: usize, logs: &[Log]) -> bool {
        self.state.find_willing_voters(&logs[candidate], logs).len() >= self.state.majority()
    }

    /// Returns a path for each way in which the round of `leader` can end.
    fn successors(
        &self,
        leader: PossibleLeader,
        prefix_lengths: &BTreeSet<u64>,
    ) -> impl Iterator<Item = Self> {
        let choices_by_server: Vec<Vec<Log>> = (0..self.logs.len())
            .map(|position| leader.possible_logs_after_round(position, prefix_lengths))
            .collect();
        let combination_count = choices_by_server
            .iter()
            .map(Vec::len)
            .fold(1, usize::saturating_mul);

        // Read the number of each combination as digits, one per server, that select its log.
        (0..combination_count).map(move |mut digits| {
            let mut logs_after = Vec::with_capacity(choices_by_server.len());
            for choices in &choices_by_server {
                logs_after.push(choices[digits % choices.len()].clone());
                digits /= choices.len();
            }
            self.with_round(TermTransition {
                logs_after,
                ..leader.round.clone()
            })
        })
    }
}
