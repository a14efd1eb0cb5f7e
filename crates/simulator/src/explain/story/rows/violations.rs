//! The rows of violations. One broken rule violates several properties, but its harm gets only one
//! row. A violation that no client can notice yet is called a side effect.

use super::{IncomingStoryLine, StoryRows};
use crate::explain::cause::{ExplainedViolation, UnsafeStep};
use crate::explain::story::row_content::RowContent;

impl StoryRows {
    /// Merges a violation into the row of a related violation or election, or begins a row for it.
    pub(super) fn record_violation(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        violation: &ExplainedViolation,
    ) -> usize {
        let last_row = self
            .last_open_row()
            .map(|(row_number, row)| (row_number, row.latest_content()));
        match (last_row, &violation.unsafe_step) {
            // The last row has a side effect, or a violation of the same moment. They share that
            // row, which shows the first violation that does harm.
            (Some((row_number, RowContent::Violation(earlier))), _)
                if earlier.is_side_effect || earlier.at == violation.at =>
            {
                if earlier.client_visible_harm().is_none() && violation.client_visible_harm().is_some() {
                    self.update_row(row_number, |content| {
                        *content = RowContent::Violation(violation.clone());
                    });
                }
                row_number
            }

            // A second vote that has done no harm yet becomes a remark in the election's row.
            (
                Some((row_number, RowContent::Election(_))),
                Some(second_vote @ UnsafeStep::TwoVotes { .. }),
            ) if violation.is_side_effect => {
                self.update_election(row_number, |election| {
                    election.second_vote.get_or_insert_with(|| second_vote.clone());
                });
                self.mergeable.side_effect = Some(row_number);
                row_number
            }

            // Only the first side effect since the last command gets a row.
            _ if violation.is_side_effect => {
                let earlier_row = self.mergeable.side_effect;
                let row_number = earlier_row
                    .unwrap_or_else(|| self.begin_row(incoming, RowContent::Violation(violation.clone())));
                self.mergeable.side_effect = Some(row_number);
                row_number
            }

            _ => self.begin_row(incoming, RowContent::Violation(violation.clone())),
        }
    }
}
