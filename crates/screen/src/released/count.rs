//! Counts in the notation of earlier screens.

use crate::describe::prediction::{Count, QuorumCount};

impl Count {
    /// Formats the count as `2/5`, or as `2/3>1/2` during joint consensus: old voters, then new
    /// voters.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn short(&self) -> String {
        let share = |count: QuorumCount| format!("{}/{}", count.has, count.of);
        match self.outgoing {
            None => share(self.voters),
            Some(old) => format!("{}>{}", share(old), share(self.voters)),
        }
    }

    /// Formats the count as `2 votes`, or as `2/3 of old, 1/2 of new` during joint consensus.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn counted(&self, one: &str, many: &str) -> String {
        if self.is_joint() {
            return self.shares();
        }
        let what = if self.voters.has == 1 { one } else { many };
        format!("{} {what}", self.voters.has)
    }

    /// Formats the count as `2 votes, needs 3`, or as `2/3 of old, 1/2 of new` during joint
    /// consensus.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn full(&self, one: &str, many: &str) -> String {
        let counted = self.counted(one, many);
        if self.is_joint() {
            return counted;
        }
        format!("{counted}, {}", self.needed())
    }

    /// Formats the count as `2 of 5`, or as `2/3 of old, 1/2 of new` during joint consensus.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn shares(&self) -> String {
        let QuorumCount { has, of, .. } = self.voters;
        match self.outgoing {
            None => format!("{has} of {of}"),
            Some(old) => format!("{}/{} of old, {has}/{of} of new", old.has, old.of),
        }
    }

    /// Formats the required majority as `needs 3`, or as `needs 2 and 2` during joint consensus.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn needed(&self) -> String {
        let needs = self.voters.needs;
        match self.outgoing {
            None => format!("needs {needs}"),
            Some(old) => format!("needs {} and {needs}", old.needs),
        }
    }

    /// Formats the majority as `majority: 3`. During joint consensus, explains the two counts
    /// instead.
    #[deprecated = "the screen has words for joint consensus. Use `has`, `needs` and `voters`"]
    pub fn majority(&self) -> String {
        match self.outgoing {
            None => format!("majority: {}", self.voters.needs),
            Some(_) => "of the old > of the new voters".to_owned(),
        }
    }
}
