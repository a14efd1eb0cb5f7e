//! The rules of Raft that guarantee safety or progress. Each can be disabled by name, for teaching
//! and for tests of the checks.

mod plain;

use std::fmt;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

/// Which guarantee is lost if a rule is broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RuleLabel {
    /// Safety: wrong results become possible.
    Safety,
    /// Liveness: results stay correct, but the cluster can stop making progress.
    Liveness,
}

macro_rules! rules {
    ($($name:ident, $word:literal, $label:ident, $section:literal, $sentence:literal;)*) => {
        /// A rule that an implementation must follow.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
        pub enum Rule {
            $(#[doc = concat!($sentence, " (", $section, ").")] $name,)*
        }

        impl Rule {
            /// All rules.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// Returns the name of the rule on the command line.
            pub const fn word(self) -> &'static str {
                match self { $(Self::$name => $word,)* }
            }

            /// Returns the name of the rule in saves.
            #[doc(hidden)]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)* }
            }

            /// Returns the rule as one sentence.
            pub const fn sentence(self) -> &'static str {
                match self { $(Self::$name => $sentence,)* }
            }

            /// Returns the section of the paper (§) or the thesis that states the rule.
            pub const fn section(self) -> &'static str {
                match self { $(Self::$name => $section,)* }
            }

            /// Returns the guarantee that is lost if the rule is broken.
            pub const fn label(self) -> RuleLabel {
                match self { $(Self::$name => RuleLabel::$label,)* }
            }
        }
    };
}

// Append new rules. The hashes in stored runs depend on this order.
rules! {
    CommitOwnTermOnly, "commit-own-term-only", Safety, "§5.4.2",
        "A leader counts copies only for entries of its own term";
    PersistVoteBeforeAnswering, "persist-vote-before-answering", Safety, "Figure 2",
        "Term and vote are on disk before a vote is asked for or answered";
    PersistEntriesBeforeAcknowledging, "persist-entries-before-acknowledging", Safety, "Figure 2",
        "Entries are on disk before they are acknowledged";
    LeaderCountsFlushedOnly, "leader-counts-flushed-only", Safety, "thesis §10.2.1",
        "A leader does not count its own copy of an entry until it has saved that copy";
    UpToDateCheck, "up-to-date-check", Safety, "§5.4.1",
        "A vote goes only to a candidate whose log is at least as up-to-date as the voter's";
    OneVotePerTerm, "one-vote-per-term", Safety, "§5.2",
        "A server votes for at most one candidate in a term";
    StepDownOnHigherTerm, "step-down-on-higher-term", Liveness, "§5.1",
        "A server that sees a higher term adopts it and becomes a follower";
    CheckPreviousEntry, "check-previous-entry", Safety, "§5.3",
        "A follower accepts new entries only if the preceding entry in its log matches the leader's";
    TruncateOnlyOnConflict, "truncate-only-on-conflict", Safety, "Figure 2",
        "A follower deletes entries only if they conflict with the leader's log";
    PromiseRunOut, "promise-run-out", Safety, "thesis §4.2.3",
        "With CheckQuorum, a server that has just heard from a leader neither starts an election nor votes for another server";
    RestartedVoterQuiet, "restarted-voter-quiet", Safety, "thesis §4.2.3",
        "With CheckQuorum, a restarted server does not vote for an election timeout, because it has forgotten when it last heard from a leader";
    NoopBeforeReads, "noop-before-reads", Safety, "§8",
        "A leader answers no reads before it has committed an entry of its own term";
    ReadIndexQuorum, "read-index-quorum", Safety, "§8",
        "A leader exchanges heartbeats with a majority before it answers a read";
    LeaseNeedsCheckQuorum, "lease-needs-check-quorum", Safety, "thesis §6.4.1",
        "A leader uses a lease only if its followers ignore other candidates for that time";
    ConfigurationAtAppend, "configuration-at-append", Safety, "§6",
        "A server uses the latest configuration in its log, committed or not";
    OwnTermCommitBeforeChange, "own-term-commit-before-change", Safety, "thesis §4.1",
        "A leader changes the configuration only once an entry of its own term is committed";
    JointNeedsBothMajorities, "joint-needs-both-majorities", Safety, "§6",
        "In a joint configuration, every decision needs a majority of the old voters and a majority of the new ones";
    LearnersDoNotCount, "learners-do-not-count", Safety, "thesis §4.2.1",
        "Learners are non-voting members, so their votes and copies do not count toward a majority";
    SessionSerialCheck, "session-serial-check", Safety, "§8",
        "A command of a session is executed once, even if the log contains it several times";
    SessionsInSnapshot, "sessions-in-snapshot", Safety, "thesis §6.3",
        "A snapshot contains the clients' sessions as well as the state machine";
    SnapshotCarriesConfiguration, "snapshot-carries-configuration", Safety, "§7",
        "A snapshot records the configuration as of its last entry, and a server that installs the snapshot adopts it";
    CommitWithinRequest, "commit-within-request", Safety, "Figure 2",
        "A follower commits only up to the last entry that the leader's AppendEntries has shown to match";
    TransferEndsLease, "transfer-ends-lease", Safety, "thesis §6.4.1",
        "A leader's lease ends when it asks another server to campaign";
    LeaseStartsAtSending, "lease-starts-at-sending", Safety, "thesis §6.4.1",
        "A lease starts when the leader sends a heartbeat, not when a follower answers it";
    LeaseAllowsForDrift, "lease-allows-for-drift", Safety, "thesis §6.4.1",
        "A lease is shorter than an election timeout by as much as two clocks may drift apart";
    CheckQuorumRenewsLease, "check-quorum-renews-lease", Safety, "thesis §6.4.1",
        "When CheckQuorum is switched on, only heartbeats that are sent afterwards give a lease";
    ReadStartsRound, "read-starts-round", Safety, "thesis §6.4",
        "To answer a read, a leader needs replies to heartbeats that it sent after the read arrived";
    IgnoreOldResponses, "ignore-old-responses", Safety, "§5.1",
        "A leader ignores replies to AppendEntries from earlier terms";
    RefuseOnlyWithoutEffect, "refuse-only-without-effect", Safety, "thesis §6.2",
        "A former leader never reports a forwarded request as refused if it might have appended it";
    LastTermFirst, "last-term-first", Safety, "§5.4.1",
        "A voter compares the last terms of two logs first, and their lengths only after a tie";
    RefusalKeepsTimer, "refusal-keeps-timer", Liveness, "Figure 2",
        "A server that refuses its vote does not restart its election timer";
    RefuseOldTerms, "refuse-old-terms", Safety, "§5.1",
        "A server obeys no request and counts no vote of an earlier term";
    KeepVoteInTerm, "keep-vote-in-term", Safety, "§5.2",
        "A server keeps its vote until its term ends, also when it hears from a leader";
    Majority, "majority", Safety, "§5.2, §5.3",
        "An election or a commit needs more than half of the voters, so that any two such groups overlap";
}

impl Rule {
    /// Returns the larger rule that this one is a part of, or `None` for a whole rule.
    ///
    /// The parts are details of Figure 2 that implementations often get wrong. A simulated run can break one
    /// only from its start, and restores it together with its whole rule.
    pub const fn part_of(self) -> Option<Self> {
        match self {
            Self::LastTermFirst => Some(Self::UpToDateCheck),
            Self::RefusalKeepsTimer => Some(Self::StepDownOnHigherTerm),
            Self::RefuseOldTerms => Some(Self::IgnoreOldResponses),
            Self::KeepVoteInTerm => Some(Self::OneVotePerTerm),
            _ => None,
        }
    }

    /// Returns the rule that this one is a part of, or else this one.
    #[doc(hidden)]
    #[must_use]
    pub const fn whole(self) -> Self {
        match self.part_of() {
            Some(whole) => whole,
            None => self,
        }
    }

    /// Returns the rules that are no part of another one. A command can break these at any time.
    #[doc(hidden)]
    pub fn whole_rules() -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied().filter(|rule| rule.part_of().is_none())
    }

    /// Returns the rule's bit in a [`RuleSet`]. The hashes in stored runs depend on it.
    const fn bit(self) -> u64 {
        match self {
            Self::LastTermFirst => 1 << 63,
            Self::RefusalKeepsTimer => 1 << 62,
            Self::RefuseOldTerms => 1 << 61,
            Self::KeepVoteInTerm => 1 << 60,
            Self::Majority => 1 << 29,
            _ => 1 << self as u64,
        }
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.word())
    }
}

/// The set of rules that a server follows.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct RuleSet {
    /// One bit for each disabled rule.
    broken: u64,
}

impl RuleSet {
    /// Returns the set of all rules.
    pub const fn sound() -> Self {
        Self { broken: 0 }
    }

    /// Returns the set without this rule.
    #[must_use]
    pub const fn without(self, rule: Rule) -> Self {
        Self {
            broken: self.broken | rule.bit(),
        }
    }

    /// Returns the set with this rule, including all its parts.
    #[must_use]
    pub const fn with(self, rule: Rule) -> Self {
        let mut broken = self.broken & !rule.bit();

        // A `const fn` can use neither a `for` loop nor `==` on an enum.
        let mut rest = Rule::ALL;
        while let [other, others @ ..] = rest {
            if other.whole() as u64 == rule as u64 {
                broken &= !other.bit();
            }
            rest = others;
        }
        Self { broken }
    }

    /// True if the set contains the rule. Only the function that implements a rule may ask for it.
    pub const fn keeps(self, rule: Rule) -> bool {
        self.broken & rule.bit() == 0
    }

    /// Returns the rules that are disabled, in the order of [`Rule::ALL`].
    pub fn broken(self) -> impl Iterator<Item = Rule> {
        Rule::ALL.iter().copied().filter(move |&rule| !self.keeps(rule))
    }

    /// Returns the whole rules that are disabled, or of which a part is.
    #[doc(hidden)]
    pub fn incomplete(self) -> impl Iterator<Item = Rule> {
        Rule::whole_rules().filter(move |&rule| self.with(rule) != self)
    }
}

impl Default for RuleSet {
    fn default() -> Self {
        Self::sound()
    }
}

impl fmt::Debug for RuleSet {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_plain_figure_2() {
            formatter.write_str("plain Figure 2 ")?;
        }
        formatter.write_str("without ")?;
        formatter.debug_set().entries(self.broken()).finish()
    }
}
