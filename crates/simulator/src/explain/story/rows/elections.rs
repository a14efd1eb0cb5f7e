//! The rows of elections.

use std::collections::BTreeSet;

use raft_consensus::types::{NodeId, Term};

use super::{IncomingStoryLine, StoryRows};
use crate::explain::cause::{ElectionFailure, ElectionFailureKind};
use crate::explain::line_facts::{LifelineRole, LifelineServerState};
use crate::explain::story::row_content::{ElectionSummary, ElectionWinner, RowContent};

/// The candidate that reaches most voters tells why there is no winner. Those that are cut off never could.
const fn reached(failure: &ElectionFailure) -> usize {
    match failure.kind {
        ElectionFailureKind::TooFew { reached, .. } => reached,
        // Without that rule, no election can be won.
        ElectionFailureKind::IgnoredTerm => usize::MAX,
        _ => usize::MAX - 1,
    }
}

impl StoryRows {
    pub(super) fn change_election(&mut self, row: usize, change: impl FnOnce(&mut ElectionSummary)) {
        self.change(row, |content| {
            if let RowContent::Election(election) = content {
                change(election);
            }
        });
    }

    fn begin_election(&mut self, current: IncomingStoryLine<'_>, term: Term) -> usize {
        let election = ElectionSummary {
            first: term,
            last: term,
            ..ElectionSummary::default()
        };
        let row = self.begin(current, RowContent::Election(election));
        *self.joinable.election.insert(row)
    }

    pub(super) fn campaign(
        &mut self,
        current: IncomingStoryLine<'_>,
        candidate: NodeId,
        term: Term,
        is_pre_vote: bool,
    ) -> usize {
        // A rival for a term that is won belongs to that election.
        let fits = |content: &RowContent| {
            content
                .winner()
                .is_none_or(|won| won.term == term && !is_pre_vote)
        };
        let row = self
            .joinable
            .election
            .filter(|row| self.open_outcome(*row).is_some_and(fits));
        let row = row.unwrap_or_else(|| self.begin_election(current, term));

        // An attempt of an earlier row can have failed for a fault that is over.
        let timeout = current.facts.cause.timeout();
        let failure = timeout.and_then(|timeout| timeout.failure);
        let failure = failure.filter(|failure| self.of_candidate.get(&failure.candidate) == Some(&row));
        let outsider = self.outsider;

        self.of_candidate.insert(candidate, row);
        self.votes.insert(candidate, (term, BTreeSet::new()));
        self.change_election(row, |election| {
            election.first = election.first.min(term);
            election.last = election.last.max(term);
            election.is_real |= !is_pre_vote;
            election.is_pending = true;
            election.candidates.insert(candidate, term);
            election.failure = election.failure.into_iter().chain(failure).max_by_key(reached);
            election.outsider = election.outsider.or(outsider);
        });
        row
    }

    /// Notes whether the candidates of the current election have given up.
    pub(super) fn follow_candidates(&mut self, current: IncomingStoryLine<'_>) {
        let lifelines = &current.facts.lifelines;
        let Some(row) = self.joinable.election.filter(|_| *lifelines != self.lifelines) else {
            return;
        };
        self.change_election(row, |election| {
            let asks = |own: &LifelineServerState| {
                own.role == LifelineRole::Candidate && election.candidates.contains_key(&own.id)
            };
            election.is_pending = lifelines.iter().any(asks);
        });
    }

    pub(super) fn vote(&mut self, voter: NodeId, candidate: NodeId, term: Term) -> Option<usize> {
        if let Some((_, cast)) = self.votes.get_mut(&candidate).filter(|(asked, _)| *asked == term) {
            cast.insert(voter);
        }

        let row = *self.of_candidate.get(&candidate)?;
        self.change_election(row, |election| {
            if let Some(won) = election
                .winner
                .as_mut()
                .filter(|won| (won.id, won.term) == (candidate, term))
            {
                won.votes.insert(voter);
            }
        });
        Some(row)
    }

    pub(super) fn win(
        &mut self,
        current: IncomingStoryLine<'_>,
        id: NodeId,
        term: Term,
        counted: &BTreeSet<NodeId>,
    ) -> usize {
        // The win has closed each row that it does not continue.
        let row = self.last_open().map(|(row, _)| row);
        let row = row.unwrap_or_else(|| self.begin_election(current, term));
        self.of_candidate.insert(id, row);

        let cast = self
            .votes
            .remove(&id)
            .filter(|(asked, _)| *asked == term && !counted.is_empty());
        let votes = cast.map_or_else(|| counted.clone(), |(_, cast)| &cast | counted);

        // Terms can have failed in earlier rows. And a candidate that was cut off asks for terms that others
        // have won.
        let first_unled = (self.won_term > Term::default()).then(|| self.won_term.number().saturating_add(1));
        self.won_term = self.won_term.max(term);
        let outsider = self.outsider.take();
        self.change_election(row, |election| {
            election.outsider = outsider;
            let first = first_unled.unwrap_or(election.first.number());
            election.winner = Some(ElectionWinner {
                id,
                term,
                at: current.line.at,
                votes,
                failed_terms: term.number().saturating_sub(first),
            });
        });
        row
    }
}
