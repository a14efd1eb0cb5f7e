//! Finds small changes that make an impossible state possible.
//!
//! A server's current term is *open* if this module may choose it, e.g. because the user gave none.

use super::SearchBudget;
use super::obstacle::find_obstacle;
use super::past::find_history;
use super::state::{Server, State};

/// Search budget for each changed state. It is small, because there are many and the user waits.
const STEPS_PER_STATE: usize = 20_000;
/// Work for all of them.
const STEPS_MAX: usize = 400_000;
/// Number of terms after the last one that are tried. Their leaders spread entries of earlier terms.
const EXTRA_TERMS: u64 = 4;
/// Number of commit indices below the highest one that are tried, apart from 0.
const LOWER_COMMIT_INDICES: usize = 8;
/// A repair deletes up to this number of entries from one log.
const LONGEST_TRUNCATION: u64 = 16;

/// How the user has written the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StateSyntax {
    /// As a save: `term: 3`.
    Save,
    /// As typed logs: `t3`.
    Typed,
}

/// Checks whether states are reachable, with one budget for all checks.
struct BoundedReachabilityChecker {
    steps_left: usize,
}

impl BoundedReachabilityChecker {
    fn new() -> Self {
        Self {
            steps_left: STEPS_MAX,
        }
    }

    /// Returns true if a history of `state` is found within the budget.
    fn check_reachable(&mut self, state: &State) -> bool {
        let obstacle_check_cost = state.servers.len() * state.leader_logs_by_term().len();
        self.steps_left = self.steps_left.saturating_sub(obstacle_check_cost);
        if self.steps_left == 0 || find_obstacle(state).is_some() {
            return false;
        }

        let mut always_continue = || true;
        let mut budget = SearchBudget::new(STEPS_PER_STATE, &mut always_continue);
        let history = find_history(state, &mut budget);

        let steps_spent = STEPS_PER_STATE - budget.steps_left;
        self.steps_left = self.steps_left.saturating_sub(steps_spent);
        history.is_some()
    }

    /// Raises the open terms step by step, and returns the first state that is reachable.
    fn raise_terms_until_reachable(&mut self, state: &State, is_term_open: &[bool]) -> Option<State> {
        (0..=EXTRA_TERMS)
            .map(|extra_terms| raise_unspecified_terms(state, is_term_open, extra_terms))
            .find(|raised| self.check_reachable(raised))
    }

    /// Makes `state` reachable by raising the terms of as few servers as it can.
    fn raise_fewest_terms_until_reachable(&mut self, state: &State) -> Option<State> {
        let all_open = vec![true; state.servers.len()];
        let mut best = self.raise_terms_until_reachable(state, &all_open)?;

        // Undo the change for each server that doesn't need it.
        for (position, original) in state.servers.iter().enumerate().rev() {
            let mut reverted = best.clone();
            reverted.servers[position] = original.clone();
            if self.check_reachable(&reverted) {
                best = reverted;
            }
        }
        Some(best)
    }

    /// Returns the first reachable state of `variants`. If there is none, returns the first one
    /// that higher terms make reachable, with those terms.
    fn pick_or_repair_reachable_variant(&mut self, mut variants: Vec<State>) -> Option<State> {
        // Skip the searches for variants that have an obstacle even with the highest terms.
        variants.retain(|variant| {
            let all_open = vec![true; variant.servers.len()];
            find_obstacle(&raise_unspecified_terms(variant, &all_open, EXTRA_TERMS)).is_none()
        });

        for variant in &variants {
            if self.check_reachable(variant) {
                return Some(variant.clone());
            }
        }
        variants
            .iter()
            .find_map(|variant| self.raise_fewest_terms_until_reachable(variant))
    }
}

/// Returns `state` with each open term raised to the last term that had a leader, plus
/// `extra_terms`. A server whose term changes becomes a follower that has not voted.
pub(super) fn raise_unspecified_terms(state: &State, is_term_open: &[bool], extra_terms: u64) -> State {
    let new_term = state.last_leader_term() + extra_terms;
    let mut raised = state.clone();
    for (server, &is_open) in raised.servers.iter_mut().zip(is_term_open) {
        if is_open && server.term < new_term {
            server.term = new_term;
            server.vote = None;
            server.leads = false;
            server.campaigns = false;
        }
    }
    raised
}

/// Chooses the open terms so that the state is possible. If no terms do, it chooses the lowest.
pub(super) fn choose_unspecified_terms(state: &State, is_term_open: &[bool]) -> State {
    let with_lowest_terms = raise_unspecified_terms(state, is_term_open, 0);
    let reachable = BoundedReachabilityChecker::new().raise_terms_until_reachable(state, is_term_open);

    if let Some(mut reachable) = reachable {
        // Remember the terms that an exam would assume, for `State::usual`.
        for (server, lowest) in reachable.servers.iter_mut().zip(with_lowest_terms.servers) {
            let needs_higher_term = server.term != lowest.term;
            server.usual_term = needs_higher_term.then_some(lowest.term);
        }
        return reachable;
    }

    // A failed search proves nothing, so use the highest terms unless they have an obstacle.
    let with_highest_terms = raise_unspecified_terms(state, is_term_open, EXTRA_TERMS);
    if find_obstacle(&with_highest_terms).is_some() {
        with_lowest_terms
    } else {
        with_highest_terms
    }
}

/// Describes a small change that makes the state possible, e.g. ``Set `t3` for S1.`` Returns `None`
/// if it finds none.
pub(super) fn suggest_repair(state: &State, syntax: StateSyntax) -> Option<String> {
    // Users guess terms and commit indices, but they mean the logs. So the logs are changed last.
    let variant_groups = [
        vec![state.clone()],
        variants_with_lower_commit(state),
        variants_with_shorter_log(state),
    ];

    let mut checker = BoundedReachabilityChecker::new();
    let repaired = variant_groups
        .into_iter()
        .find_map(|variants| checker.pick_or_repair_reachable_variant(variants))?;
    Some(describe_changes(state, &repaired, syntax))
}

/// Returns copies of `state` with lower and lower commit indices, ending with 0.
fn variants_with_lower_commit(state: &State) -> Vec<State> {
    let commit_indices = state.servers.iter().map(|server| server.commit);
    let highest_commit = commit_indices.max().unwrap_or(0);

    let mut limits: Vec<u64> = (0..highest_commit).rev().take(LOWER_COMMIT_INDICES).collect();
    if limits.last().is_some_and(|lowest| *lowest > 0) {
        limits.push(0);
    }

    limits
        .into_iter()
        .map(|limit| cap_commit_indices(state.clone(), limit))
        .collect()
}

/// Returns copies of `state` in which one log lacks its last entries, the smallest changes first.
fn variants_with_shorter_log(state: &State) -> Vec<State> {
    let log_lengths = state.servers.iter().map(|server| server.log.last().index);
    let longest_log = log_lengths.max().unwrap_or(0);

    let mut variants = Vec::new();
    for deleted_count in 1..=longest_log.min(LONGEST_TRUNCATION) {
        for position in (0..state.servers.len()).rev() {
            let mut variant = state.clone();
            let log = &mut variant.servers[position].log;
            *log = log.prefix_up_to(log.last().index.saturating_sub(deleted_count));
            variants.push(cap_commit_indices(variant, u64::MAX));
        }
    }
    variants
}

/// Lowers each commit index so that it exceeds neither `limit` nor the end of the server's log.
fn cap_commit_indices(mut state: State, limit: u64) -> State {
    for server in &mut state.servers {
        server.commit = server.commit.min(limit).min(server.log.last().index);
    }
    state
}

/// Says how to turn `state` into `repaired`, e.g. ``Set `c1` for S1. Set `t4` for S2 S3.``
fn describe_changes(state: &State, repaired: &State, syntax: StateSyntax) -> String {
    // Group the servers that need the same change, in the order in which the changes first occur.
    let mut servers_by_change: Vec<(String, Vec<usize>)> = Vec::new();
    for (position, (old, new)) in state.servers.iter().zip(&repaired.servers).enumerate() {
        for change in list_server_changes(old, new, syntax) {
            match servers_by_change.iter_mut().find(|(listed, _)| *listed == change) {
                Some((_, positions)) => positions.push(position),
                None => servers_by_change.push((change, vec![position])),
            }
        }
    }

    let sentences: Vec<String> = servers_by_change
        .into_iter()
        .map(|(change, positions)| format!("{change} for {}.", state.format_names(positions)))
        .collect();
    sentences.join(" ")
}

/// Returns an instruction for each field that differs, e.g. `Use the log [1 2]` or ``Set `t3` ``.
fn list_server_changes(old: &Server, new: &Server, syntax: StateSyntax) -> Vec<String> {
    let (term_prefix, commit_prefix) = match syntax {
        StateSyntax::Save => ("term: ", "commit: "),
        StateSyntax::Typed => ("t", "c"),
    };

    let mut changes = Vec::new();
    if old.log != new.log {
        changes.push(match new.log.last().index {
            0 => "Use an empty log".to_owned(),
            _ => format!("Use the log {}", new.log),
        });
    }
    if old.term != new.term {
        changes.push(format!("Set `{term_prefix}{}`", new.term));
    }
    if old.commit != new.commit {
        changes.push(format!("Set `{commit_prefix}{}`", new.commit));
    }
    if old.leads != new.leads {
        changes.push("Remove the role".to_owned());
    }
    changes
}
