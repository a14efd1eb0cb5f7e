//! The rows of violations. One broken rule violates several properties, but gets one row for its harm.

use super::{IncomingStoryLine, StoryRows};
use crate::explain::cause::{ExplainedViolation, UnsafeStep};
use crate::explain::story::row_content::RowContent;

impl StoryRows {
    pub(super) fn violation(
        &mut self,
        current: IncomingStoryLine<'_>,
        violation: &ExplainedViolation,
    ) -> usize {
        let last = self.last_open().map(|(row, own)| (row, own.latest()));
        match (last, &violation.unsafe_step) {
            (Some((row, RowContent::Violation(earlier))), _)
                if earlier.is_side_effect || earlier.at == violation.at =>
            {
                if earlier.harm().is_none() && violation.harm().is_some() {
                    self.change(row, |content| *content = RowContent::Violation(violation.clone()));
                }
                row
            }
            (Some((row, RowContent::Election(_))), Some(unsafe_step @ UnsafeStep::TwoVotes { .. }))
                if violation.is_side_effect =>
            {
                self.change_election(row, |election| {
                    election.second_vote.get_or_insert_with(|| unsafe_step.clone());
                });
                *self.joinable.side_effect.insert(row)
            }
            _ if violation.is_side_effect => {
                let told = self.joinable.side_effect;
                let row =
                    told.unwrap_or_else(|| self.begin(current, RowContent::Violation(violation.clone())));
                *self.joinable.side_effect.insert(row)
            }
            _ => self.begin(current, RowContent::Violation(violation.clone())),
        }
    }
}
