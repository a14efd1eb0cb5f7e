//! Further rules that users can disable. [`Rule`] is a released enum, so it can't get new variants.
//!
//! The simulator's commands can't get new variants either. So each [`Pitfall`] is a part of a released rule.
//! It can be disabled only at the start of a run, and restoring the released rule restores it, too.

use std::fmt;

use super::{Rule, RuleSet};

/// A detail of Figure 2 that implementations often get wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Deserialize))]
pub enum Pitfall {
    /// Without it, the longest log wins.
    LastTermFirst,
    /// Without it, each request for a vote restarts the election timer.
    RefusalKeepsTimer,
    /// Without it, requests and votes of earlier terms count.
    RefuseOldTerms,
    /// Without it, a server clears its vote when it hears from a new leader.
    KeepVoteInTerm,
}

impl Pitfall {
    pub(super) const ALL: [Self; 4] = [
        Self::LastTermFirst,
        Self::RefusalKeepsTimer,
        Self::RefuseOldTerms,
        Self::KeepVoteInTerm,
    ];

    /// Returns its bit in a [`RuleSet`]. The bits of [`Rule`] count from the other end.
    pub(super) const fn bit(self) -> u64 {
        1 << (63 - self as u64)
    }

    /// Returns the released rule that it is a part of.
    pub(super) const fn whole(self) -> Rule {
        match self {
            Self::LastTermFirst => Rule::UpToDateCheck,
            Self::RefusalKeepsTimer => Rule::StepDownOnHigherTerm,
            Self::RefuseOldTerms => Rule::IgnoreOldResponses,
            Self::KeepVoteInTerm => Rule::OneVotePerTerm,
        }
    }
}

/// A [`Rule`] or a [`Pitfall`]. Users see both in one list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnyRule {
    /// A released rule.
    Whole(Rule),
    /// A part of a released rule.
    Part(Pitfall),
}

impl AnyRule {
    /// Returns all rules.
    pub fn all() -> impl Iterator<Item = Self> {
        Rule::ALL
            .iter()
            .copied()
            .map(Self::Whole)
            .chain(Pitfall::ALL.map(Self::Part))
    }

    /// Returns the rules that a set lacks.
    pub fn broken_in(rules: RuleSet) -> impl Iterator<Item = Self> {
        Self::all().filter(move |rule| rule.removed_from(rules) == rules)
    }

    /// Returns a set without this rule.
    pub fn removed_from(self, rules: RuleSet) -> RuleSet {
        match self {
            Self::Whole(rule) => rules.without(rule),
            Self::Part(pitfall) => RuleSet {
                broken: rules.broken | pitfall.bit(),
            },
        }
    }

    /// Returns the released rule that restores this one.
    pub fn whole(self) -> Rule {
        match self {
            Self::Whole(rule) => rule,
            Self::Part(pitfall) => pitfall.whole(),
        }
    }

    /// Returns its name in files.
    pub fn name(self) -> &'static str {
        match self {
            Self::Whole(rule) => rule.name(),
            Self::Part(Pitfall::LastTermFirst) => "LastTermFirst",
            Self::Part(Pitfall::RefusalKeepsTimer) => "RefusalKeepsTimer",
            Self::Part(Pitfall::RefuseOldTerms) => "RefuseOldTerms",
            Self::Part(Pitfall::KeepVoteInTerm) => "KeepVoteInTerm",
        }
    }

    /// Like [`Rule::word`].
    pub fn word(self) -> &'static str {
        match self {
            Self::Whole(rule) => rule.word(),
            Self::Part(Pitfall::LastTermFirst) => "last-term-first",
            Self::Part(Pitfall::RefusalKeepsTimer) => "refusal-keeps-timer",
            Self::Part(Pitfall::RefuseOldTerms) => "refuse-old-terms",
            Self::Part(Pitfall::KeepVoteInTerm) => "keep-vote-in-term",
        }
    }

    /// Like [`Rule::sentence`].
    pub fn sentence(self) -> &'static str {
        match self {
            Self::Whole(rule) => rule.sentence(),
            Self::Part(Pitfall::LastTermFirst) => {
                "A voter compares the last terms of two logs first, and their lengths only after a tie"
            }
            Self::Part(Pitfall::RefusalKeepsTimer) => {
                "A server that refuses its vote does not restart its election timer"
            }
            Self::Part(Pitfall::RefuseOldTerms) => {
                "A server obeys no request and counts no vote of an earlier term"
            }
            Self::Part(Pitfall::KeepVoteInTerm) => {
                "A server keeps its vote until its term ends, also when it hears from a leader"
            }
        }
    }

    /// Like [`Rule::section`].
    pub fn section(self) -> &'static str {
        match self {
            Self::Part(Pitfall::RefusalKeepsTimer) => "Figure 2",
            other => other.whole().section(),
        }
    }
}

impl fmt::Display for AnyRule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.word())
    }
}
