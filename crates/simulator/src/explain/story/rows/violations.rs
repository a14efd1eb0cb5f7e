//! The rows of violations. One broken rule violates several properties, but gets one row for its harm.

use super::{Now, Rows};
use crate::explain::cause::{Misstep, Violation};
use crate::explain::story::outcome::Outcome;

impl Rows {
    pub(super) fn violation(&mut self, now: Now<'_>, violation: &Violation) -> usize {
        let last = self.last_open().map(|(row, own)| (row, own.latest()));
        match (last, &violation.misstep) {
            (Some((row, Outcome::Violation(earlier))), _)
                if earlier.is_side_effect || earlier.at == violation.at =>
            {
                if earlier.harm().is_none() && violation.harm().is_some() {
                    self.change(row, |outcome| *outcome = Outcome::Violation(violation.clone()));
                }
                row
            }
            (Some((row, Outcome::Election(_))), Some(misstep @ Misstep::TwoVotes { .. }))
                if violation.is_side_effect =>
            {
                self.change_election(row, |election| {
                    election.second_vote.get_or_insert_with(|| misstep.clone());
                });
                *self.joinable.side_effect.insert(row)
            }
            _ if violation.is_side_effect => {
                let told = self.joinable.side_effect;
                let row = told.unwrap_or_else(|| self.begin(now, Outcome::Violation(violation.clone())));
                *self.joinable.side_effect.insert(row)
            }
            _ => self.begin(now, Outcome::Violation(violation.clone())),
        }
    }
}
