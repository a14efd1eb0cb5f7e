//! The votes that typed logs imply.
//!
//! An entry or a leader of a term proves that a majority has voted in that term (§5.2). Typed logs
//! have no votes, so a server from an earlier term could win that term a second time.
//!
//! Only the last term with a leader is at risk: a majority has reached it, and refuses candidates
//! of all earlier terms. The votes are only added if they are needed, so that all other typed logs
//! keep their trace hashes.

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_simulator::explain::phrases::choose_form;
use raft_simulator::playground::MachineVtable;

use super::log::Entry;
use super::obstacle::find_obstacle;
use super::past::find_history;
use super::state::{Server, State};
use super::{SearchBudget, plain_state, restore_world};
use crate::language::typed_logs::TypedLogs;
use crate::save::edit::{EditedServer, edited, edited_with_vote};
use crate::save::{Save, SaveError};

/// Search budget for the election of the last leader. It is small, because the user waits.
const SEARCH_STEPS: usize = 100_000;

/// Votes that can have elected the last leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ImpliedVotes {
    term: u64,
    leader: NodeId,
    /// The positions of the voters that are still in `term`. The others have forgotten their votes.
    voters: Vec<usize>,
}

impl ImpliedVotes {
    /// Returns the vote of the server at `position`.
    pub(super) fn vote_at(&self, position: usize) -> Option<NodeId> {
        self.voters.contains(&position).then_some(self.leader)
    }
}

/// Returns the votes that keep a server from winning a term that has had its leader. Returns `None`
/// if no server can win it anyway, or if Raft can't reach `state`.
pub(super) fn find_implied_votes(state: &State) -> Option<ImpliedVotes> {
    let state = &as_started(state);
    let term = state.last_leader_term();
    if find_second_winners(state, term).is_empty() || find_obstacle(state).is_some() {
        return None;
    }

    // With the votes of a real history, the state stays possible.
    let (leader, mut voters) = search_election(state, term).or_else(|| guess_election(state, term))?;
    voters.retain(|position| state.servers[*position].term == term);
    Some(ImpliedVotes {
        term,
        leader: state.servers[leader].id,
        voters,
    })
}

/// Returns `state` as its cluster shows it, so that typed logs and their cluster imply the same
/// votes: a leader has voted for itself, and a crashed server has lost its commit index.
fn as_started(state: &State) -> State {
    let mut state = state.clone();
    for server in &mut state.servers {
        if server.leads {
            server.vote = Some(server.id);
        }
        if server.is_down {
            server.commit = 0;
        }
    }
    state
}

/// Returns the positions of the servers that may still win `term`, which has had its leader.
///
/// It never misses a server, whatever the current leaders send before the election.
fn find_second_winners(state: &State, term: u64) -> Vec<usize> {
    let leader = state
        .servers
        .iter()
        .find(|server| server.leads && server.term == term);

    state.positions_where(|candidate| {
        // A candidate always enters a new term.
        if candidate.term >= term {
            return false;
        }

        let candidate_last = find_newest_last_entry(state, candidate, term);
        let supporters = state.positions_where(|voter| {
            let has_vote = voter.term < term || (voter.term == term && voter.vote.is_none());
            has_vote && find_oldest_last_entry(voter, leader) <= candidate_last
        });
        supporters.len() >= count_needed_votes(state, candidate, term)
    })
}

/// Returns the leaders of the terms before `term` whose entries `candidate` still accepts.
fn list_stale_leaders<'a>(state: &'a State, candidate: &Server, term: u64) -> Vec<&'a Server> {
    let accepted_terms = candidate.term..term;
    state
        .servers
        .iter()
        .filter(|server| server.leads && accepted_terms.contains(&server.term))
        .collect()
}

/// Returns the most up-to-date last entry with which `candidate` can campaign in `term`.
fn find_newest_last_entry(state: &State, candidate: &Server, term: u64) -> Entry {
    // A stale leader can't commit, but it can append and send any number of entries.
    list_stale_leaders(state, candidate, term)
        .into_iter()
        .map(|leader| Entry {
            term: leader.term,
            index: u64::MAX,
        })
        .fold(candidate.log.last(), Entry::max)
}

/// Returns the least up-to-date last entry that `voter` can have when it is asked for its vote.
fn find_oldest_last_entry(voter: &Server, leader: Option<&Server>) -> Entry {
    let Some(leader) = leader else {
        return voter.log.last();
    };

    // The voter deletes the entries that its leader lacks, and a power failure can take the new ones.
    let common_len = voter.log.common_prefix_len(&leader.log);
    voter.log.prefix_up_to(common_len).last()
}

/// Returns the lowest number of votes with which `candidate` can win `term`.
fn count_needed_votes(state: &State, candidate: &Server, term: u64) -> usize {
    // A leader that has committed an entry of its term can remove one voter. That takes effect
    // before it is committed (thesis §4.1).
    let can_remove_voter = list_stale_leaders(state, candidate, term)
        .into_iter()
        .any(|leader| {
            let last_committed = leader.log.at(leader.commit);
            last_committed.is_some_and(|entry| entry.term == leader.term)
        });

    let voter_count = state.servers.len() - usize::from(can_remove_voter);
    voter_count / 2 + 1
}

/// Returns the positions of the leader of `term` and of its voters, in some history of `state`.
fn search_election(state: &State, term: u64) -> Option<(usize, Vec<usize>)> {
    let mut always_continue = || true;
    let rounds = find_history(state, &mut SearchBudget::new(SEARCH_STEPS, &mut always_continue))?;

    let round = rounds.into_iter().find(|round| round.term == term)?;
    Some((round.leader, round.voters))
}

/// Like [`search_election`], if no history is known: each server that has not voted yet votes for
/// the most likely leader.
fn guess_election(state: &State, term: u64) -> Option<(usize, Vec<usize>)> {
    let leader = state
        .positions_where(|server| server.term >= term)
        .into_iter()
        .max_by_key(|position| {
            let server = &state.servers[*position];
            (server.leads && server.term == term, server.log.last())
        })?;

    let leader_id = state.servers[leader].id;
    let voters = state.positions_where(|server| !server.has_voted_against(leader_id));
    Some((leader, voters))
}

/// Returns the votes with which the logs start if they are typed. Returns `None` if
/// `state` has any other vote, e.g. from a run.
fn find_votes_of_typed_start(state: &State) -> Option<ImpliedVotes> {
    let mut typed_state = state.clone();
    for server in &mut typed_state.servers {
        server.vote = None;
    }
    let votes = find_implied_votes(&typed_state)?;

    let has_other_vote = state.servers.iter().enumerate().any(|(position, server)| {
        !server.leads && server.vote.is_some() && server.vote != votes.vote_at(position)
    });
    (!has_other_vote).then_some(votes)
}

/// Gives the typed logs of a file the terms and the votes that they get on the screen.
pub(crate) fn fill_in_terms_and_votes(logs: &mut TypedLogs) {
    let state = State::from_typed_logs(logs.clone());
    let votes = find_implied_votes(&state);
    for (position, (row, server)) in logs.rows.iter_mut().zip(&state.servers).enumerate() {
        row.term = Some(server.term);
        row.vote = votes.as_ref().and_then(|votes| votes.vote_at(position));
    }
}

impl State {
    /// Says which votes the logs of `state` start with, e.g.
    /// `Term 2 has had a leader, so S2 S3 start with a vote for S2.`
    pub fn describe_implied_votes(&self) -> Option<String> {
        let state = self.fill_unknown_logs();
        let ImpliedVotes { term, leader, voters } = find_votes_of_typed_start(&state)?;

        let verb = choose_form(voters.len(), "starts", "start");
        let names = state.format_names(voters);
        Some(state.named(&format!(
            "Term {term} has had a leader, so {names} {verb} with a vote for {leader}."
        )))
    }

    /// Makes the cluster start with the votes that its logs imply. The clusters of quizzes have none.
    #[must_use]
    pub fn with_implied_votes(self) -> Self {
        Self {
            saves_implied_votes: true,
            ..self
        }
    }
}

impl Save {
    /// Returns the save with one server edited. The result has the votes that the new logs imply, and no
    /// longer those that the old logs implied.
    pub fn edit_with_implied_votes(
        &self,
        server: &EditedServer,
        vtable: &'static MachineVtable,
    ) -> Result<Self, SaveError> {
        let mut edited_save = edited(self, server, vtable)?;
        if vtable.is_custom_machine() {
            return Ok(edited_save);
        }

        // The old votes can contradict the new logs. After the first event, they are part of a run.
        let has_events = self.image.next_ordinal > 0;
        if !has_events
            && let Some(old_votes) = extract_state(self).and_then(|state| find_votes_of_typed_start(&state))
        {
            edited_save = replace_votes(edited_save, &old_votes.voters, None, vtable)?;
        }

        match extract_state(&edited_save).and_then(|state| find_implied_votes(&state)) {
            Some(votes) => replace_votes(edited_save, &votes.voters, Some(votes.leader), vtable),
            None => Ok(edited_save),
        }
    }
}

/// Returns the state of a saved cluster, or `None` if typed logs can't describe it.
fn extract_state(save: &Save) -> Option<State> {
    plain_state(&restore_world(save).ok()?.snapshot()).ok()
}

/// Returns `save` with another vote for the followers at `positions`.
fn replace_votes(
    mut save: Save,
    positions: &[usize],
    vote: Option<NodeId>,
    vtable: &'static MachineVtable,
) -> Result<Save, SaveError> {
    let Some(state) = extract_state(&save) else {
        return Ok(save);
    };

    for server in positions.iter().map(|position| &state.servers[*position]) {
        if server.leads || server.campaigns || server.vote == vote {
            continue;
        }

        let unchanged_server = EditedServer {
            id: server.id,
            term: Term::new(server.term),
            log: server.log.terms().map(Term::new).collect(),
            commit: LogIndex::new(server.commit),
        };
        save = edited_with_vote(&save, &unchanged_server, vote, vtable)?;
    }
    Ok(save)
}
