//! The rows of violations. One fault violates several properties, but its harm gets only one row,
//! and the consequences are folded beneath it. A violation that no client can notice yet is called
//! a side effect.

use super::{IncomingStoryLine, StoryRows};
use crate::check::Property;
use crate::explain::cause::{EventReason, ExplainedViolation, UnsafeStep};
use crate::explain::story::row_content::RowContent;

/// The part of the cluster that a violation has damaged. Damage spreads from the last variant to the
/// first, and never in the other direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Damage {
    OneRead,
    OneServer,
    TheLog,
}

impl Damage {
    /// Returns `None` if the violation neither causes others nor follows from them.
    fn from_violation(violation: &ExplainedViolation) -> Option<Self> {
        match violation.property {
            Property::ProgramAnswers => None,
            Property::ReadsSeeAcknowledged => Some(Self::OneRead),
            Property::ElectionSafety | Property::LeaderCompleteness | Property::StateMachineSafety => {
                Some(Self::TheLog)
            }
            _ => Some(Self::OneServer),
        }
    }
}

impl StoryRows {
    /// True if a violation can follow from a harm that already has a row.
    fn is_consequence(&self, violation: &ExplainedViolation) -> bool {
        Damage::from_violation(violation).is_some_and(|damage| Some(damage) <= self.worst_harm)
    }

    /// If the incoming line is the consequence of a harm, returns the index of that harm's row.
    pub(super) fn find_row_of_causing_harm(&self, incoming: IncomingStoryLine<'_>) -> Option<usize> {
        let Some(EventReason::Violation(violation)) = incoming.facts.cause.reason.as_deref() else {
            return None;
        };
        if !self.is_consequence(violation) {
            return None;
        }
        self.rows.iter().rposition(|row| row.latest_content().is_harm())
    }

    /// Merges a violation into the row of a related violation or election, or begins a row for it.
    pub(super) fn record_violation(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        violation: &ExplainedViolation,
    ) -> usize {
        if self.is_consequence(violation) {
            return self.total_row_count() - 1;
        }
        if violation.property.protects_clients() {
            return self.record_harm(incoming, violation);
        }

        let last_row = self
            .last_open_row()
            .map(|(row_number, row)| (row_number, row.latest_content()));
        match (last_row, &violation.unsafe_step) {
            // The last row has a side effect, or a violation of the same moment.
            (Some((row_number, RowContent::Violation(earlier))), _)
                if (earlier.is_side_effect && violation.is_side_effect) || earlier.at == violation.at =>
            {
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

    /// Gives a row to a violation that a client can notice.
    fn record_harm(&mut self, incoming: IncomingStoryLine<'_>, violation: &ExplainedViolation) -> usize {
        self.worst_harm = Damage::from_violation(violation);
        let harm = RowContent::Violation(violation.clone());

        // The violations of one event have the same position in the trace. They share a row, which
        // no frame has shown yet.
        if let Some((row_number, row)) = self.last_open_row()
            && matches!(row.latest_content(), RowContent::Violation(_))
            && row.head_line.ordinal == incoming.line.ordinal
        {
            self.close_rows_before(row_number);
            self.update_row(row_number, |content| *content = harm);
            return row_number;
        }

        // A result that the harm has caused must not appear above it.
        self.close_all();
        self.begin_row(incoming, harm)
    }
}
