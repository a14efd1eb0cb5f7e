//! The rows of elections.

use std::collections::BTreeSet;

use raft_consensus::types::{NodeId, Term};

use super::{IncomingStoryLine, StoryRows};
use crate::explain::line_facts::{LifelineRole, LifelineServerState};
use crate::explain::story::row_content::{ElectionSummary, ElectionWinner, RowContent};

impl StoryRows {
    /// Changes the election in a row. Does nothing if the row is closed, or is not an election.
    pub(super) fn update_election(&mut self, row_number: usize, update: impl FnOnce(&mut ElectionSummary)) {
        self.update_row(row_number, |content| {
            if let RowContent::Election(election) = content {
                update(election);
            }
        });
    }

    /// Begins a row for an election in `term`, into which later campaigns can merge.
    fn begin_election_row(&mut self, incoming: IncomingStoryLine<'_>, term: Term) -> usize {
        let election = ElectionSummary {
            first_term: term,
            opening_term: term,
            last_term: term,
            ..ElectionSummary::default()
        };
        let row_number = self.begin_row(incoming, RowContent::Election(election));
        self.mergeable.election = Some(row_number);
        row_number
    }

    /// Returns the open election row that a campaign for `term` merges into, if there is one.
    fn find_row_for_campaign(&self, term: Term, is_pre_vote: bool) -> Option<usize> {
        let row_number = self.mergeable.election?;
        let can_merge = match self.open_row_content(row_number)?.winner() {
            None => true,
            // A late rival for a term that is already won still belongs to that election.
            Some(winner) => winner.term == term && !is_pre_vote,
        };
        can_merge.then_some(row_number)
    }

    /// Adds a candidate's request for votes or pre-votes to the current election, or to a new one.
    pub(super) fn record_campaign(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        candidate: NodeId,
        term: Term,
        is_pre_vote: bool,
    ) -> usize {
        let row_number = self
            .find_row_for_campaign(term, is_pre_vote)
            .unwrap_or_else(|| self.begin_election_row(incoming, term));

        // The timeout says why the previous attempt failed. Ignore an attempt of an earlier row,
        // because the fault that defeated it may be over.
        let timeout = incoming.facts.cause.timeout_reasons();
        let previous_failure = timeout.and_then(|timeout| timeout.failure);
        let failure_in_row = previous_failure
            .filter(|failure| self.election_row_by_candidate.get(&failure.candidate) == Some(&row_number));

        self.election_row_by_candidate.insert(candidate, row_number);
        self.votes_by_candidate.insert(candidate, (term, BTreeSet::new()));

        let outsider = self.outsider;
        self.update_election(row_number, |election| {
            election.first_term = election.first_term.min(term);
            election.last_term = election.last_term.max(term);
            election.is_past_pre_vote |= !is_pre_vote;
            election.is_pending = true;
            election.candidates.insert(candidate, term);
            election.outsider = election.outsider.or(outsider);
            if let Some(failure) = failure_in_row {
                election.add_failure(failure);
            }
        });
        row_number
    }

    /// Updates whether any candidate of the current election is still asking for votes.
    pub(super) fn update_election_pending_flag(&mut self, incoming: IncomingStoryLine<'_>) {
        let Some(row_number) = self.mergeable.election else {
            return;
        };
        let lifelines = &incoming.facts.lifelines;
        if *lifelines == self.lifelines {
            return;
        }

        self.update_election(row_number, |election| {
            let is_still_candidate = |server: &LifelineServerState| {
                server.role == LifelineRole::Candidate && election.candidates.contains_key(&server.id)
            };
            election.is_pending = lifelines.iter().any(is_still_candidate);
        });
    }

    /// Counts a vote for a candidate, and returns the row of the candidate's election.
    pub(super) fn record_vote(&mut self, voter: NodeId, candidate: NodeId, term: Term) -> Option<usize> {
        if let Some((campaign_term, voters)) = self.votes_by_candidate.get_mut(&candidate)
            && *campaign_term == term
        {
            voters.insert(voter);
        }

        // The candidate may have won already. Its row lists such late votes, too.
        let row_number = *self.election_row_by_candidate.get(&candidate)?;
        self.update_election(row_number, |election| {
            if let Some(winner) = &mut election.winner
                && winner.id == candidate
                && winner.term == term
            {
                winner.votes.insert(voter);
            }
        });
        Some(row_number)
    }

    /// Sets the winner of the open election, or of a new row if no election is open.
    pub(super) fn record_election_win(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        winner: NodeId,
        term: Term,
        counted_votes: &BTreeSet<NodeId>,
    ) -> usize {
        // The win has already closed each row that it does not continue.
        let row_number = match self.last_open_row() {
            Some((row_number, _)) => row_number,
            None => self.begin_election_row(incoming, term),
        };
        self.election_row_by_candidate.insert(winner, row_number);

        // Add the votes that were cast but not counted, unless a foreign log names no votes.
        let votes = match self.votes_by_candidate.remove(&winner) {
            Some((campaign_term, cast_votes)) if campaign_term == term && !counted_votes.is_empty() => {
                &cast_votes | counted_votes
            }
            _ => counted_votes.clone(),
        };

        // Count failed terms from the last win, not from this row's first term. Terms can have
        // failed in earlier rows, and an isolated candidate asks for terms that others have won.
        let previous_won_term = self.highest_won_term;
        self.highest_won_term = previous_won_term.max(term);

        let outsider = self.outsider.take();
        self.update_election(row_number, |election| {
            let first_leaderless_term = if previous_won_term > Term::default() {
                previous_won_term.number().saturating_add(1)
            } else {
                election.opening_term.number()
            };
            election.outsider = outsider;
            election.winner = Some(ElectionWinner {
                id: winner,
                term,
                at: incoming.line.at,
                votes,
                failed_terms: term.number().saturating_sub(first_leaderless_term),
            });
        });
        row_number
    }
}
