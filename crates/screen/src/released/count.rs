//! Deprecated methods that format a count of votes or acknowledgements.

use raft_simulator::__private::phrases::choose_form;

use crate::describe::prediction::{Count, QuorumCount};

impl Count {
    /// Formats the count as `2/5`, or as `2/3>1/2` during joint consensus: old voters, then new
    /// voters.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn short(&self) -> String {
        let format_fraction = |count: QuorumCount| format!("{}/{}", count.has, count.of);
        match self.outgoing {
            None => format_fraction(self.voters),
            Some(old_voters) => format!("{}>{}", format_fraction(old_voters), format_fraction(self.voters)),
        }
    }

    /// Formats the count as `2 votes`, or as `2/3 of old, 1/2 of new` during joint consensus.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn counted(&self, singular: &str, plural: &str) -> String {
        if self.is_joint() {
            return self.shares();
        }

        let count = self.voters.has;
        let noun = choose_form(count, singular, plural);
        format!("{count} {noun}")
    }

    /// Formats the count as `2 votes, needs 3`, or as `2/3 of old, 1/2 of new` during joint
    /// consensus.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn full(&self, singular: &str, plural: &str) -> String {
        let count_text = self.counted(singular, plural);
        if self.is_joint() {
            return count_text;
        }
        format!("{count_text}, {}", self.needed())
    }

    /// Formats the count as `2 of 5`, or as `2/3 of old, 1/2 of new` during joint consensus.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn shares(&self) -> String {
        let count = self.voters.has;
        let voter_count = self.voters.of;
        match self.outgoing {
            None => format!("{count} of {voter_count}"),
            Some(old_voters) => format!(
                "{}/{} of old, {count}/{voter_count} of new",
                old_voters.has, old_voters.of
            ),
        }
    }

    /// Formats the required majority as `needs 3`, or as `needs 2 and 2` during joint consensus.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn needed(&self) -> String {
        let majority = self.voters.needs;
        match self.outgoing {
            None => format!("needs {majority}"),
            Some(old_voters) => format!("needs {} and {majority}", old_voters.needs),
        }
    }

    /// Formats the majority as `majority: 3`. During joint consensus, returns a legend for the
    /// `2/3>1/2` of [`short`](Self::short) instead.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn majority(&self) -> String {
        match self.outgoing {
            None => format!("majority: {}", self.voters.needs),
            Some(_) => "of the old > of the new voters".to_owned(),
        }
    }
}
