//! Finds the reason why Raft can't reach a state.
//!
//! Each check here tests an invariant that holds in every run, so a state that fails one is
//! impossible. A check returns a sentence about the violation, or `None` if it finds none.

use std::collections::BTreeMap;

use super::log::{Entry, Log};
use super::state::{Server, State};

/// If more terms than this have entries, the elections of the terms in between are not examined.
const EXAMINED_TERMS: usize = 24;

/// The log of each term's leader. See [`State::leader_logs_by_term`].
type LeaderLogs = BTreeMap<u64, Log>;

/// Returns why Raft can't reach the state, or `None` if the state passes all checks.
pub fn find_obstacle(state: &State) -> Option<String> {
    if let Some(reason) = find_malformed_log(state) {
        return Some(reason);
    }

    let leader_logs = state.leader_logs_by_term();
    find_impossible_current_leader(state)
        .or_else(|| find_vote_for_non_candidate(state))
        .or_else(|| find_leader_term_without_majority(state, &leader_logs))
        .or_else(|| {
            let mut servers = state.servers.iter();
            servers.find_map(|server| find_unjustified_commit_index(state, &leader_logs, server))
        })
        .or_else(|| find_commit_index_ahead_of_leader(state, &leader_logs))
        .or_else(|| PastVoteCounter::new(state, &leader_logs).find_unwinnable_election())
}

/// Returns why a server's state is invalid in itself, or why two logs contradict each other.
pub(crate) fn find_malformed_log(state: &State) -> Option<String> {
    state
        .servers
        .iter()
        .find_map(wrong_alone)
        .or_else(|| find_log_matching_violation(state))
}

/// Returns why no server can be in this state, whatever the other servers hold, or `None`.
///
/// The terms in the log must not decrease or exceed the current term, and the commit index must be
/// within the log.
pub fn wrong_alone(server: &Server) -> Option<String> {
    let Server {
        id,
        log,
        term,
        commit,
        ..
    } = server;

    let mut previous_term = 0;
    for (first_index, Entry { term: entry_term, .. }) in log.term_ranges() {
        if entry_term < previous_term {
            return Some(format!(
                "In the log of {id}, entry {first_index} has term {entry_term}, but the entry before it has term {previous_term}. Terms never decrease in a log (§5.3)."
            ));
        }
        previous_term = entry_term;
    }

    let last = log.last();
    if last.term > *term {
        return Some(format!(
            "{id} is in term {term}, but has {last}. A server takes over the term of each message (§5.1)."
        ));
    }
    if *commit > last.index {
        return Some(format!(
            "{id} has the commit index {commit}, but its log up to {}.",
            last.index
        ));
    }
    None
}

/// Finds two logs in which the same term starts at different indices, or after different entries.
fn find_log_matching_violation(state: &State) -> Option<String> {
    // For each term: the first server that has entries of it, and the index at which they start.
    let mut term_starts: BTreeMap<u64, (&Server, u64)> = BTreeMap::new();
    for server in &state.servers {
        for (start, Entry { term, .. }) in server.log.term_ranges() {
            let (other, other_start) = *term_starts.entry(term).or_insert((server, start));

            let entry = Entry {
                term,
                index: start.max(other_start),
            };
            let both_have_entry = other.log.has(entry) && server.log.has(entry);
            let differ_earlier = other.log.common_prefix_len(&server.log) < start.min(other_start);
            if both_have_entry && differ_earlier {
                return Some(format!(
                    "{} and {} both have {entry}, but differ before it. That violates Log Matching (§5.3).",
                    other.id, server.id
                ));
            }

            if start != other_start {
                return Some(format!(
                    "Term {term} begins at index {other_start} in the log of {}, and at {start} in that of {}. A term has one leader, which only appends (§5.2, §5.3).",
                    other.id, server.id
                ));
            }
        }
    }
    None
}

/// Finds a leader that shares its term with another leader, or that lacks entries of its own term.
fn find_impossible_current_leader(state: &State) -> Option<String> {
    for leader in state.servers.iter().filter(|server| server.leads) {
        let term = leader.term;
        let leaders_of_term = state.positions_where(|server| server.leads && server.term == term);
        if leaders_of_term.len() > 1 {
            return Some(format!(
                "{} lead term {term}, but a term has at most one leader (§5.2).",
                state.format_names(leaders_of_term)
            ));
        }

        for server in &state.servers {
            let log_through_term = server.log.prefix_before_term(term + 1);
            if server.log.has_entry_of_term(term) && !leader.log.begins_with(&log_through_term) {
                return Some(format!(
                    "{} has entries of term {term} that its leader {} lacks. A leader never deletes entries (§5.3).",
                    server.id, leader.id
                ));
            }
        }
    }
    None
}

/// Finds a vote for a server that can't have been a candidate in the voter's term.
fn find_vote_for_non_candidate(state: &State) -> Option<String> {
    for voter in &state.servers {
        let Some(candidate) = state.servers.iter().find(|server| Some(server.id) == voter.vote) else {
            continue;
        };

        // A candidate enters the term and votes for itself before it asks for votes.
        let never_reached_term = candidate.term < voter.term;
        let voted_for_another = candidate.term == voter.term && candidate.has_voted_against(candidate.id);
        if never_reached_term || voted_for_another {
            return Some(format!(
                "{} has voted for {} in term {}, but that server was not a candidate in this term (§5.2).",
                voter.id, candidate.id, voter.term
            ));
        }
    }
    None
}

/// Finds a follower whose commit index is higher than its leader's, although only that leader can
/// have committed the entry.
fn find_commit_index_ahead_of_leader(state: &State, leader_logs: &LeaderLogs) -> Option<String> {
    for leader in state.servers.iter().filter(|server| server.leads) {
        let previous_term = leader.term.saturating_sub(1);
        let followers_ahead = state
            .servers
            .iter()
            .filter(|server| server.term == leader.term && server.commit > leader.commit);

        for follower in followers_ahead {
            // The follower may have learned its commit index from an earlier leader.
            if let Some(entry) = follower.log.at(follower.commit)
                && find_committing_entry(state, leader_logs, entry, previous_term).is_none()
            {
                return Some(format!(
                    "{} calls {entry} committed. Only its leader {} can have told it so, but that has the commit index {} (§5.3).",
                    follower.id, leader.id, leader.commit
                ));
            }
        }
    }
    None
}

/// Finds out if the last term with a leader is one that no majority has reached.
fn find_leader_term_without_majority(state: &State, leader_logs: &LeaderLogs) -> Option<String> {
    let (&term, _) = leader_logs.last_key_value()?;
    if term <= state.highest_term_of_majority() {
        return None;
    }

    let majority = state.majority();
    let server_count = state.servers.len();
    Some(format!(
        "Term {term} had a leader, so {majority} of {server_count} servers must be in term {term} or later (§5.2)."
    ))
}

/// Returns an entry whose replication can have committed `entry` in `max_term` or earlier. Of
/// several such entries, it returns the one from the latest term.
///
/// A leader commits by counting the copies of an entry of its own term. That entry stays on a
/// majority forever, and all later leaders have it (§5.4.2).
pub(super) fn find_committing_entry(
    state: &State,
    leader_logs: &LeaderLogs,
    entry: Entry,
    max_term: u64,
) -> Option<Entry> {
    for (&term, leader_log) in leader_logs.range(..=max_term).rev() {
        if !leader_log.has(entry) {
            continue;
        }

        // Take the leader's first entry of its own term that is not before `entry`.
        let first_index_of_term = leader_log.prefix_before_term(term).last().index + 1;
        let Some(counted_entry) = leader_log.at(first_index_of_term.max(entry.index)) else {
            continue;
        };

        let is_on_majority = state.copies(counted_entry) >= state.majority();
        let mut later_leaders = leader_logs.range(counted_entry.term..);
        if is_on_majority && later_leaders.all(|(_, log)| log.has(counted_entry)) {
            return Some(counted_entry);
        }
    }
    None
}

/// Says why the entry at the commit index of `server` can't have been committed, e.g.
/// `S1 calls entry 2 of term 1 committed, but only 1 of 3 servers have it (§5.3).`
fn find_unjustified_commit_index(state: &State, leader_logs: &LeaderLogs, server: &Server) -> Option<String> {
    let entry = server.log.at(server.commit)?;
    if find_committing_entry(state, leader_logs, entry, server.term).is_some() {
        return None;
    }

    let copies = state.copies(entry);
    let server_count = state.servers.len();
    let leader_without_entry = leader_logs.range(entry.term..).find(|(_, log)| !log.has(entry));
    let reason = if copies < state.majority() {
        format!("only {copies} of {server_count} servers have it (§5.3)")
    } else if find_committing_entry(state, leader_logs, entry, u64::MAX).is_some() {
        format!("it was not committed up to its term {}", server.term)
    } else if let Some((term, _)) = leader_without_entry {
        format!(
            "the leader of term {term} lacked it. After that, only an entry of a later term on a majority could commit it (§5.4.2)"
        )
    } else {
        "no leader had an entry of its own term on a majority (§5.4.2)".to_owned()
    };
    Some(format!("{} calls {entry} committed, but {reason}.", server.id))
}

/// Counts the votes that past candidates can have had.
struct PastVoteCounter<'a> {
    state: &'a State,
    leader_logs: &'a LeaderLogs,
    /// For each server, the *traceless* terms whose leader can have sent it its current log. A term
    /// is traceless if no log has an entry of it. Of consecutive ones, only the first is listed.
    traceless_sender_terms: Vec<Vec<u64>>,
}

impl<'a> PastVoteCounter<'a> {
    fn new(state: &'a State, leader_logs: &'a LeaderLogs) -> Self {
        let traceless_terms: Vec<u64> = leader_logs
            .keys()
            .map(|term| term + 1)
            .filter(|term| !leader_logs.contains_key(term) && *term <= state.highest_term_of_majority())
            .collect();

        // First assume that the leader of each traceless term can have sent any log. That can only
        // overestimate the votes, so it never rejects a possible state.
        let lenient_counter = Self {
            state,
            leader_logs,
            traceless_sender_terms: vec![traceless_terms.clone(); state.servers.len()],
        };
        if leader_logs.len() > EXAMINED_TERMS {
            return lenient_counter;
        }

        // Then use that counter to rule out the leaders that can't have won.
        let traceless_sender_terms = state
            .servers
            .iter()
            .map(|server| lenient_counter.select_possible_sender_terms(&server.log, &traceless_terms))
            .collect();
        Self {
            state,
            leader_logs,
            traceless_sender_terms,
        }
    }

    /// Returns the `traceless_terms` whose leader can have sent `log`. Such a leader had that log,
    /// perhaps with later entries, and won an election with it.
    fn select_possible_sender_terms(&self, log: &Log, traceless_terms: &[u64]) -> Vec<u64> {
        let mut sender_terms: Vec<u64> = Vec::new();
        for &term in traceless_terms.iter().filter(|term| **term > log.last().term) {
            // At best, the candidate had entries from the latest earlier leader that had `log`.
            let known_leader_term = self
                .leader_logs
                .range(..term)
                .rfind(|(_, leader_log)| leader_log.begins_with(log))
                .map_or(0, |(leader_term, _)| *leader_term);
            let traceless_leader_term = sender_terms.last().copied().unwrap_or(0);
            let best_last_entry = Entry {
                term: known_leader_term.max(traceless_leader_term),
                index: u64::MAX,
            };

            let can_win = self.explain_impossible_majority(term, best_last_entry).is_none();
            if can_win {
                sender_terms.push(term);
            }
        }
        sender_terms
    }

    /// Finds a past leader that can't have had the votes of a majority.
    fn find_unwinnable_election(&self) -> Option<String> {
        let majority = self.state.majority();
        for (&term, leader_log) in self.leader_logs {
            let log_at_election = leader_log.prefix_before_term(term);
            if let Some(refusals) = self.explain_impossible_majority(term, log_at_election.last()) {
                return Some(format!(
                    "The leader of term {term} won with the log {log_at_election}, but can't have had {majority} votes: {refusals} (§5.4.1)."
                ));
            }
        }
        None
    }

    /// True if the server at `position` must already have had its current log at the election of
    /// `term`, because no leader since then can have sent it.
    fn had_current_log_at_election(&self, position: usize, term: u64) -> bool {
        let server = &self.state.servers[position];
        let known_leader_can_have_sent_it = self
            .leader_logs
            .range(term..)
            .take_while(|(leader_term, _)| **leader_term <= server.term)
            .any(|(_, leader_log)| leader_log.begins_with(&server.log));
        let traceless_leader_can_have_sent_it = self.traceless_sender_terms[position]
            .iter()
            .any(|sender_term| (term..=server.term).contains(sender_term));

        !known_leader_can_have_sent_it && !traceless_leader_can_have_sent_it
    }

    /// Says which servers can't have voted in `term` for a candidate whose last entry was
    /// `candidate_last`, e.g. `S3 never reached that term, and S2 had a more up-to-date log`.
    /// Returns `None` if the other servers are still a majority.
    fn explain_impossible_majority(&self, term: u64, candidate_last: Entry) -> Option<String> {
        let state = self.state;
        let in_earlier_term = state.positions_where(|server| server.term < term);

        // The winner's identity is only known if it still leads.
        let winner = state
            .servers
            .iter()
            .find(|server| server.leads && server.term == term);
        let voted_for_another = state.positions_where(|server| {
            server.term == term && winner.is_some_and(|winner| server.has_voted_against(winner.id))
        });

        // A server's log only counts against the candidate if it has not changed since then.
        let with_unchanged_log: Vec<usize> = (0..state.servers.len())
            .filter(|position| self.had_current_log_at_election(*position, term))
            .collect();
        let with_newer_log: Vec<usize> = with_unchanged_log
            .iter()
            .copied()
            .filter(|position| state.servers[*position].log.last() > candidate_last)
            .filter(|position| !in_earlier_term.contains(position) && !voted_for_another.contains(position))
            .collect();

        // Each newer branch of the logs that still exists was on some server, which then refused.
        // That may be a server that is already counted for its vote.
        let newer_branches = self.find_newer_branches(term, candidate_last, &with_unchanged_log);
        let counted_holders = voted_for_another
            .iter()
            .filter(|position| !with_unchanged_log.contains(position))
            .count();
        let unidentified_refusals = newer_branches.len().saturating_sub(counted_holders);

        let refusal_count =
            in_earlier_term.len() + voted_for_another.len() + with_newer_log.len() + unidentified_refusals;
        if refusal_count <= state.servers.len() - state.majority() {
            return None;
        }

        let mut reasons = Vec::new();
        for (positions, reason) in [
            (in_earlier_term, "never reached that term"),
            (voted_for_another, "voted for another server"),
            (with_newer_log, "had a more up-to-date log"),
        ] {
            if !positions.is_empty() {
                reasons.push(format!("{} {reason}", state.format_names(positions)));
            }
        }
        if unidentified_refusals > 0 {
            reasons.push(describe_branch_holders(&newer_branches));
        }
        Some(reasons.join(", and "))
    }

    /// Returns the logs of the leaders before `term` that are more up-to-date than
    /// `candidate_last`. Skips a log that another of these leaders continues, or that a server in
    /// `known_holders` has.
    fn find_newer_branches(&self, term: u64, candidate_last: Entry, known_holders: &[usize]) -> Vec<&'a Log> {
        let earlier_logs = self.leader_logs.range(..term).map(|(_, log)| log);
        let is_continued = |log: &Log| {
            let mut others = earlier_logs.clone();
            others.any(|other| other != log && other.begins_with(log))
        };
        let has_known_holder = |log: &Log| {
            let mut holders = known_holders.iter();
            holders.any(|position| self.state.servers[*position].log.begins_with(log))
        };

        earlier_logs
            .clone()
            .filter(|log| log.last() > candidate_last && !has_known_holder(log) && !is_continued(log))
            .collect()
    }
}

/// Returns e.g. `some other server had the more up-to-date [2]`.
fn describe_branch_holders(branches: &[&Log]) -> String {
    if let [branch] = branches {
        return format!("some other server had the more up-to-date {branch}");
    }

    let branches: Vec<String> = branches.iter().map(ToString::to_string).collect();
    format!(
        "different servers had the more up-to-date {}",
        branches.join(" and ")
    )
}
