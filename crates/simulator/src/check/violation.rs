//! The properties that are checked, and their violations.

use std::fmt;

use raft_consensus::types::{LogIndex, NodeId, Term};
use serde::{Deserialize, Serialize};

macro_rules! properties {
    ($($name:ident, $title:literal, $section:literal, $sentence:literal;)*) => {
        /// A property of every cluster that follows all rules of Raft.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(try_from = "String", into = "&'static str")]
        pub enum Property {
            $(#[doc = concat!($sentence, " (", $section, ").")] $name,)*
        }

        impl Property {
            /// All properties.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// Returns the name for command lines and saves, such as `ElectionSafety`.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)* }
            }

            /// Returns the name to display, such as "Election Safety".
            pub const fn title(self) -> &'static str {
                match self { $(Self::$name => $title,)* }
            }

            /// Returns the description, in a sentence.
            pub const fn sentence(self) -> &'static str {
                match self { $(Self::$name => $sentence,)* }
            }

            /// Returns the section of the paper (§) or the thesis.
            pub const fn section(self) -> &'static str {
                match self { $(Self::$name => $section,)* }
            }
        }
    };
}

properties! {
    ElectionSafety, "Election Safety", "§5.2, Figure 3", "At most one leader can be elected in a given term";
    LeaderAppendOnly, "Leader Append-Only", "§5.3, Figure 3", "A leader never overwrites or deletes entries in its log; it only appends new entries";
    LogMatching, "Log Matching", "§5.3, Figure 3",
        "If two logs contain an entry with the same index and term, then the logs are identical up to that entry";
    LeaderCompleteness, "Leader Completeness", "§5.4, Figure 3",
        "An entry committed in a given term is present in the logs of the leaders of all later terms";
    StateMachineSafety, "State Machine Safety", "§5.4.3, Figure 3",
        "If a server has applied an entry at a given index, no other server ever applies a different entry there";
    ElectedByMajority, "Elected by a majority", "§5.2, §6", "A leader has the votes of a majority in its own configuration";
    VoteUnique, "One vote per term", "§5.2", "A server votes for at most one candidate in a given term, even if it restarts";
    TermMonotonic, "Terms never decrease", "§5.1", "A server's term never decreases: not in its messages, not on its disk, and not from one log entry to the next";
    DurableBeforeSent, "Persist before sending", "Figure 2", "A server saves its term and vote before it sends a message that depends on them";
    AcknowledgedDurable, "Persist before acknowledging", "Figure 2",
        "A follower saves the leader's entries before it acknowledges them, and never loses them afterwards";
    SyncedSurvives, "Synced data survives", "Figure 2", "Data that was on a server's disk is still there after a restart";
    CommitOnDurableQuorum, "Commit what a majority has saved", "§5.3, thesis §10.2.1", "An entry is committed only once a majority of the voters has it on disk";
    MatchIsTrue, "True match index", "Figure 2",
        "The entries up to a follower's match index are on its disk. The match index never decreases, and these entries are not sent again";
    CommitsWhatItCan, "Leaders make progress", "§5.3, §5.4.2",
        "A leader commits an entry of its own term once it knows that a majority of the voters has it on disk";
    ReadsSeeAcknowledged, "Reads see acknowledged writes", "§8, thesis §6.4",
        "A read sees every write that was acknowledged before it began";
    ClientsSeeOneLog, "Clients see one log", "§8, thesis §6.4",
        "A write comes after all writes that were acknowledged before its call, and each answer equals that of a replay of the log";
    RefusedHasNoEffect, "Refused means no effect", "§8",
        "A command takes effect no more often than clients sent it, and a request that was refused has no effect";
    ConfigurationSafety, "Configuration Safety", "§6, thesis §4.1",
        "A leader changes the configuration only after it has committed the previous one and an entry of its own term, and the old and new majorities overlap";
    ExactlyOnce, "Exactly once", "§8, thesis §6.3",
        "A command of a session is executed once, and every answer to it is the same";
    SnapshotEqualsPrefix, "Snapshots equal the log", "§7",
        "A snapshot contains the state and the configuration that result from the committed entries up to its last one";
    IndexOrder, "Indices in order", "Figure 2",
        "While a server runs, its commit index never decreases or exceeds its log. Entries are applied in order up to it, and discarded only after a snapshot";
    ProgramAnswers, "Protocol", "docs/PROTOCOL.md",
        "A program that runs as a server answers each event in time, with one line that follows the protocol";
}

impl Property {
    /// True if a client can notice a violation of this property. Other violations only lead to these.
    pub const fn protects_clients(self) -> bool {
        matches!(
            self,
            Self::ElectionSafety
                | Self::LeaderCompleteness
                | Self::StateMachineSafety
                | Self::ReadsSeeAcknowledged
                | Self::ExactlyOnce
                | Self::RefusedHasNoEffect
                | Self::ClientsSeeOneLog
        )
    }

    /// Returns the property with this [`name`](Self::name), or `None` if there is none.
    pub fn of_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|property| property.name() == name)
    }
}

impl TryFrom<String> for Property {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        Self::of_name(&name).ok_or_else(|| {
            let names: Vec<_> = Self::ALL.iter().map(|property| property.name()).collect();
            let names = names.join(", ");
            format!("there is no property `{name}`. The properties are {names}")
        })
    }
}

impl From<Property> for &'static str {
    fn from(property: Property) -> Self {
        property.name()
    }
}

impl fmt::Display for Property {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// A violated property, with the servers and entries that it concerns.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Violation {
    /// The property.
    pub property: Property,
    /// Human-readable description, without a full stop at the end.
    pub detail: String,
    /// The servers that the violation concerns. The first one caused it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<NodeId>,
    /// The terms that the violation concerns.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub terms: Vec<Term>,
    /// The log indices that the violation concerns.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub indices: Vec<LogIndex>,
}

impl Violation {
    /// Creates a violation that `node` caused.
    pub(super) fn new(property: Property, node: NodeId, detail: impl Into<String>) -> Self {
        Self {
            property,
            detail: detail.into(),
            nodes: vec![node],
            terms: Vec::new(),
            indices: Vec::new(),
        }
    }

    pub(super) fn with_node(mut self, node: NodeId) -> Self {
        self.nodes.push(node);
        self
    }

    pub(super) fn with_term(mut self, term: Term) -> Self {
        self.terms.push(term);
        self
    }

    pub(super) fn with_index(mut self, index: LogIndex) -> Self {
        self.indices.push(index);
        self
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { property, detail, .. } = self;
        write!(formatter, "{property} ({}): {detail}", property.section())
    }
}

impl std::error::Error for Violation {}
