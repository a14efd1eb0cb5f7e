//! Checks of a leader's log and commit index (§5.3, §5.4.2).

use super::{ProgramStepUnderReview, ServerObservedFacts, StepFindings, StepRule};

impl ProgramStepUnderReview<'_> {
    pub(super) fn check_leaders_log(&self, found: &mut StepFindings) {
        let Some(change) = self.change else { return };
        let (id, term) = (self.id(), self.term());
        if let Some(from) = change.truncate {
            let sentence = format!("{id} deletes entry {from}, but it leads term {term}");
            return found.add(StepRule::LeaderAppendOnly, sentence);
        }
        if let Some((index, entry)) = change.append.iter().find(|(_, entry)| entry.term != term) {
            let sentence = format!(
                "{id} adds entry {index} with term {}, but it leads term {term}",
                entry.term
            );
            found.add(StepRule::EntriesOfOwnTerm, sentence);
        }
    }

    pub(super) fn check_leaders_commit(&self, evidence: &ServerObservedFacts, found: &mut StepFindings) {
        let (id, term, commit) = (self.id(), self.term(), self.commit());
        let followers = self.state.others();
        let has_it = |id| {
            evidence
                .matched
                .get(&id)
                .is_some_and(|matched| *matched >= commit)
        };
        let copies = 1 + followers.filter(|id| has_it(*id)).count();
        let voters = self.state.configuration();
        let (count, majority) = (voters.voters.len(), voters.majority());
        if copies < majority {
            let sentence = format!(
                "{id} commits entry {commit}, but it knows only {copies} of {count} servers that have it"
            );
            found.add(StepRule::CommitMajority, sentence);
        } else if let Some(old) = self.state.log.term_at(commit).filter(|old| *old != term) {
            let sentence = format!(
                "{id} commits entry {commit} of term {old} in term {term}, because {copies} of {count} servers have it"
            );
            found.add(StepRule::CommitOwnTerm, sentence);
        }
    }
}
