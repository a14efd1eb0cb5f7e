//! Proves that a goal is never reached.
//!
//! The proof collects all logs that each server could ever have, as if the servers were
//! independent. That is more than any run reaches. If even then no election reaches the goal, none
//! does.
//!
//! It allows for what the search leaves out: leaders without a no-op, messages in flight, power
//! failures, and a crash between deleting entries and appending new ones.

use std::collections::BTreeSet;

use raft_simulator::explain::phrases::choose_form;

use super::SearchBudget;
use super::future::ElectionSearchGoal;
use super::log::{Entry, Log};
use super::present::{PendingEntrySource, SearchStartState};
use super::state::State;

/// Stands for all terms that do not exist yet.
const FUTURE_TERM: u64 = u64::MAX;

/// Returns why `goal` is never reached, or `None` if that can't be proved within the budget.
pub(super) fn prove_unreachable(
    start: &SearchStartState,
    goal: ElectionSearchGoal,
    budget: &mut SearchBudget<'_>,
) -> Option<String> {
    if !are_proof_assumptions_met(start, goal) {
        return None;
    }

    let state = &start.state;
    let prefix_lengths = goal.relevant_prefix_lengths(start.all_logs());
    let mut possible_logs: Vec<BTreeSet<Log>> = state
        .servers
        .iter()
        .zip(&start.disks)
        .map(|(server, disk)| possible_logs_now_or_after_crash(&server.log, &disk.log, &prefix_lengths))
        .collect();
    let mut senders = start.senders.clone();
    let mut future_leader_logs = BTreeSet::new();

    // Add logs and leaders until nothing changes. Both collections only grow.
    loop {
        let sender_count_before = senders.len();
        let log_count_before = count_logs(&possible_logs);

        // Each server can get entries from each sender whose term it accepts.
        for (position, logs) in possible_logs.iter_mut().enumerate() {
            let disk_term = start.disks[position].term;
            for sender in senders
                .iter()
                .filter(|sender| sender.can_reach(position, disk_term))
            {
                if !budget.try_spend(logs.len()) {
                    return None;
                }
                add_logs_received_from(logs, &sender.log, &prefix_lengths);
            }
        }

        // Each possible winner either reaches the goal, or becomes another sender.
        for (position, log) in list_possible_winners(state, &possible_logs) {
            if goal.is_met_by_winner(position, log) {
                return None;
            }

            // If the question is who leads next, nothing after the first election matters.
            if goal.is_about_next_leader() || log.last().term == FUTURE_TERM {
                continue;
            }
            let is_new = future_leader_logs.insert(log.clone());
            if is_new {
                senders.push(PendingEntrySource {
                    term: FUTURE_TERM,
                    log: log.clone().with_appended_entries(FUTURE_TERM, 1),
                    receiver: None,
                });
            }
        }

        if senders.len() == sender_count_before && count_logs(&possible_logs) == log_count_before {
            return Some(explain_unreachable_goal(state, goal));
        }
    }
}

/// True if only a new election among the current voters could reach `goal`, as the proof assumes.
fn are_proof_assumptions_met(start: &SearchStartState, goal: ElectionSearchGoal) -> bool {
    let state = &start.state;
    if start.voter_with_uncertain_disk.is_some() || start.can_change_voters {
        return false;
    }

    // Without a majority, there is no election, but a current leader can still replace entries.
    if let ElectionSearchGoal::Lost(entry) = goal
        && state.stays_down
        && start.senders.iter().any(|sender| !sender.log.has(entry))
        && find_protecting_entry(state, entry).is_none()
    {
        return false;
    }

    let late_candidate_may_reach_goal = start
        .late_candidates
        .iter()
        .any(|position| goal.is_met_by_winner(*position, &state.servers[*position].log));
    !late_candidate_may_reach_goal && !may_commit_without_election(start, goal)
}

/// Returns the logs that a server can have now or after a crash: the one in memory, the one on
/// disk, and the prefixes of both that an interrupted write can leave behind.
fn possible_logs_now_or_after_crash(
    memory_log: &Log,
    disk_log: &Log,
    prefix_lengths: &BTreeSet<u64>,
) -> BTreeSet<Log> {
    let common_len = memory_log.common_prefix_len(disk_log);
    let mut logs = BTreeSet::new();
    for log in [memory_log, disk_log] {
        logs.insert(log.clone());
        for &length in prefix_lengths.range(common_len..log.last().index) {
            logs.insert(log.prefix_up_to(length));
        }
    }
    logs
}

fn count_logs(logs_by_server: &[BTreeSet<Log>]) -> usize {
    logs_by_server.iter().map(BTreeSet::len).sum()
}

/// Returns the position of each server that could win an election, with each log that lets it win.
/// Every voter is assumed to have its least up-to-date log in `possible_logs`.
fn list_possible_winners<'a>(state: &State, possible_logs: &'a [BTreeSet<Log>]) -> Vec<(usize, &'a Log)> {
    let mut oldest_last_entries: Vec<Entry> = state
        .available_positions()
        .filter_map(|position| possible_logs[position].iter().map(Log::last).min())
        .collect();
    oldest_last_entries.sort();

    // A winner is at least as up-to-date as every server in the least up-to-date majority.
    let Some(&threshold) = oldest_last_entries.get(state.majority() - 1) else {
        return Vec::new();
    };

    let mut winners = Vec::new();
    for position in state.available_positions() {
        for log in &possible_logs[position] {
            if log.last() >= threshold {
                winners.push((position, log));
            }
        }
    }
    winners
}

/// Adds to a follower's possible `logs` all prefixes of `sender_log` that the sender can give it.
fn add_logs_received_from(logs: &mut BTreeSet<Log>, sender_log: &Log, prefix_lengths: &BTreeSet<u64>) {
    // Two future terms differ, although both are written as `FUTURE_TERM`. So such an entry never
    // counts as one that the follower already has.
    let sender_len = sender_log.last().index;
    let comparable_len = if sender_log.last().term == FUTURE_TERM {
        sender_len - 1
    } else {
        sender_len
    };

    // A follower that already has all of the sender's entries doesn't change its log.
    let shortest_common_len = logs
        .iter()
        .map(|log| log.common_prefix_len(sender_log).min(comparable_len))
        .filter(|common_len| *common_len < sender_len)
        .min();
    let Some(shortest_common_len) = shortest_common_len else {
        return;
    };

    for &length in prefix_lengths.range(shortest_common_len..sender_len) {
        logs.insert(sender_log.prefix_up_to(length));
    }
    logs.insert(sender_log.prefix_up_to(sender_len));
}

/// True if the goal is to commit an entry, and a current leader that has it can still get
/// acknowledgements from a majority.
fn may_commit_without_election(start: &SearchStartState, goal: ElectionSearchGoal) -> bool {
    let ElectionSearchGoal::Committed(entry) = goal else {
        return false;
    };

    let state = &start.state;
    let may_acknowledge = |position: usize, leader_term: u64| {
        let log = &state.servers[position].log;
        let may_have_acknowledged = log.has(entry) && log.has_entry_of_term(leader_term);
        let accepts_leader =
            start.disks[position].term <= leader_term && !state.is_permanently_down(position);
        may_have_acknowledged || accepts_leader
    };

    let mut leaders_with_entry = start
        .senders
        .iter()
        .filter(|sender| sender.receiver.is_none() && sender.log.has(entry));
    leaders_with_entry.any(|leader| {
        let acknowledgements = (0..state.servers.len())
            .filter(|position| may_acknowledge(*position, leader.term))
            .count();
        acknowledgements >= state.majority()
    })
}

/// Says why `goal` is never reached. The caller has proved that.
fn explain_unreachable_goal(state: &State, goal: ElectionSearchGoal) -> String {
    if let Some(reason) = explain_by_crashed_servers(state, goal) {
        return reason;
    }

    match goal {
        ElectionSearchGoal::Leads(candidate) => explain_why_candidate_cannot_win(state, candidate),
        ElectionSearchGoal::Lost(entry) => explain_why_entry_is_never_lost(state, entry),
        ElectionSearchGoal::Committed(entry) => explain_why_entry_is_never_committed(state, entry),
    }
}

/// Explains an unreachable goal by the servers that stay down, e.g. `S2 is down.` Returns `None` if
/// they are not the reason.
fn explain_by_crashed_servers(state: &State, goal: ElectionSearchGoal) -> Option<String> {
    let crashed = state.positions_where(|server| state.stays_down && server.is_down);
    if let ElectionSearchGoal::Leads(candidate) = goal
        && crashed.contains(&candidate)
    {
        return Some(format!("{} is down.", state.servers[candidate].id));
    }

    let crashed_names = state.format_names(crashed.iter().copied());
    let is_or_are = choose_form(crashed.len(), "is", "are");
    let server_count = state.servers.len();
    let running_count = server_count - crashed.len();
    let majority = state.majority();
    if running_count < majority {
        return Some(format!(
            "{crashed_names} {is_or_are} down. So only {running_count} of {server_count} servers run, and an election or a commit needs {majority} (§5.2)."
        ));
    }
    if crashed.is_empty() {
        return None;
    }

    match goal {
        ElectionSearchGoal::Committed(entry) => Some(format!(
            "Only a leader that has {entry} can commit it. No running server that has it gets {majority} votes without {crashed_names} (§5.4.1)."
        )),
        ElectionSearchGoal::Leads(position) => {
            let candidate = &state.servers[position];
            let voters = state.find_willing_voters(&candidate.log, &state.logs());
            Some(format!(
                "Only {} would vote for {}, but it needs {majority} votes. {crashed_names} {is_or_are} down, and the others have more up-to-date logs (§5.4.1).",
                state.format_names(voters),
                candidate.id
            ))
        }
        ElectionSearchGoal::Lost(_) => None,
    }
}

/// Returns e.g. `S1 S2 have more up-to-date logs than S3. So it gets at most 1 of 3 votes, …`.
fn explain_why_candidate_cannot_win(state: &State, position: usize) -> String {
    let candidate = &state.servers[position];
    let servers_ahead = describe_servers_ahead_of(state, &candidate.log);
    let vote_count = state.find_willing_voters(&candidate.log, &state.logs()).len();
    let server_count = state.servers.len();
    let majority = state.majority();

    let has_leader = state.servers.iter().any(|server| server.leads);
    let leader_remark = if has_leader {
        ""
    } else {
        " No leader is in office that could change the logs before."
    };
    format!(
        "{servers_ahead} than {}. So it gets at most {vote_count} of {server_count} votes, and needs {majority} (§5.4.1).{leader_remark}",
        candidate.id
    )
}

/// Returns e.g. `All servers have entry 1 of term 1. So every leader has it, …`.
fn explain_why_entry_is_never_lost(state: &State, entry: Entry) -> String {
    if state.copies(entry) == state.servers.len() {
        return format!("All servers have {entry}. So every leader has it, and never replaces it (§5.3).");
    }

    let Some(protecting_entry) = find_protecting_entry(state, entry) else {
        return format!(
            "No server without {entry} gets a majority of the votes, whatever other leaders repair before. So every leader has it (§5.4.1)."
        );
    };

    let holders = state.format_names(state.positions_where(|server| server.log.has(protecting_entry)));
    let relation = if protecting_entry == entry {
        String::new()
    } else {
        format!(", which comes after entry {}", entry.index)
    };
    format!(
        "{holders} are a majority and have {protecting_entry}{relation}. Every log without it is less up-to-date, so only a server that has it can win (§5.4.1)."
    )
}

/// Returns e.g. `Only a leader that has entry 2 of term 1 can commit it. S3 can't win while …`.
fn explain_why_entry_is_never_committed(state: &State, entry: Entry) -> String {
    let holders = state.positions_where(|server| server.log.has(entry));
    let newest_holder_log = holders
        .iter()
        .map(|position| &state.servers[*position].log)
        .max_by_key(|log| log.last());

    let cause = match newest_holder_log {
        Some(log) => format!(": {}", describe_servers_ahead_of(state, log)),
        None => String::new(),
    };
    format!(
        "Only a leader that has {entry} can commit it. {} can't win while having it{cause} (§5.4.1).",
        state.format_names(holders)
    )
}

/// Returns e.g. `S1 has a more up-to-date log` or `S1 S2 have more up-to-date logs`.
fn describe_servers_ahead_of(state: &State, log: &Log) -> String {
    let servers_ahead = state.positions_where(|server| server.log.last() > log.last());
    let predicate = if servers_ahead.len() == 1 {
        "has a more up-to-date log"
    } else {
        "have more up-to-date logs"
    };
    format!("{} {predicate}", state.format_names(servers_ahead))
}

/// Returns the first entry at or after `entry` that is on a majority, and more up-to-date than all
/// logs without it. Only a server that has that entry can win, so `entry` is safe, too (§5.4.1).
fn find_protecting_entry(state: &State, entry: Entry) -> Option<Entry> {
    // Of each term, the earliest entry has the most copies, so the others need no check.
    let candidates = state
        .servers
        .iter()
        .filter(|server| server.log.has(entry))
        .flat_map(|server| server.log.term_ranges())
        .filter(|(_, last_of_term)| last_of_term.index >= entry.index)
        .map(|(first_index, last_of_term)| Entry {
            term: last_of_term.term,
            index: first_index.max(entry.index),
        });

    let is_protecting = |candidate: &Entry| {
        let is_on_majority = state.copies(*candidate) >= state.majority();
        let mut logs = state.servers.iter().map(|server| &server.log);
        is_on_majority && logs.all(|log| log.has(*candidate) || log.last() < *candidate)
    };
    candidates.filter(is_protecting).min()
}
