//! Checks of a leader's log and commit index (§5.3, §5.4.2).

use raft_consensus::types::NodeId;

use super::{ProgramStepUnderReview, ServerObservedFacts, StepFindings, StepRule};

impl ProgramStepUnderReview<'_> {
    /// Checks that a leader only appends entries, and only with its current term.
    pub(super) fn check_leaders_log(&self, findings: &mut StepFindings) {
        let Some(change) = self.change else { return };
        let id = self.id();
        let term = self.term();
        if let Some(from) = change.truncate {
            let sentence = format!("{id} deletes entry {from}, but it leads term {term}");
            return findings.add(StepRule::LeaderAppendOnly, sentence);
        }
        if let Some((index, entry)) = change.append.iter().find(|(_, entry)| entry.term != term) {
            let sentence = format!(
                "{id} adds entry {index} with term {}, but it leads term {term}",
                entry.term
            );
            findings.add(StepRule::EntriesOfOwnTerm, sentence);
        }
    }

    /// Checks that a newly committed entry is on a majority, and has the leader's current term.
    pub(super) fn check_leaders_commit(&self, facts: &ServerObservedFacts, findings: &mut StepFindings) {
        let id = self.id();
        let term = self.term();
        let commit = self.commit();

        // The leader's own copy counts, too.
        let has_entry = |peer: &NodeId| facts.matched.get(peer).is_some_and(|matched| *matched >= commit);
        let copies = 1 + self.state.peers().filter(has_entry).count();
        let configuration = self.state.configuration();
        let voters = configuration.voters.len();
        let majority = configuration.majority();

        if copies < majority {
            let sentence = format!(
                "{id} commits entry {commit}, but it knows only {copies} of {voters} servers that have it"
            );
            findings.add(StepRule::CommitMajority, sentence);
        } else if let Some(entry_term) = self.state.log.term_at(commit)
            && entry_term != term
        {
            let sentence = format!(
                "{id} commits entry {commit} of term {entry_term} in term {term}, because {copies} of {voters} servers have it"
            );
            findings.add(StepRule::CommitOwnTerm, sentence);
        }
    }
}
