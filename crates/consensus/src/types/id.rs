//! IDs and positions. Each is a type of its own, so that they can't be mixed up.

use std::fmt;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

/// Declares a newtype over `u64` with ordering, hashing and a display form.
macro_rules! number_type {
    ($(#[$meta:meta])* $name:ident, $prefix:literal) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(u64);

        impl $name {
            /// Creates a value from its number.
            #[inline]
            pub const fn new(number: u64) -> Self {
                Self(number)
            }

            /// Returns the number.
            #[inline]
            pub const fn number(self) -> u64 {
                self.0
            }

            /// Returns the next value. The largest value is its own successor.
            #[must_use]
            #[inline]
            pub const fn next(self) -> Self {
                Self(self.0.saturating_add(1))
            }

            /// Returns the previous value. 0 is its own predecessor.
            #[must_use]
            #[inline]
            pub const fn previous(self) -> Self {
                Self(self.0.saturating_sub(1))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(formatter, concat!($prefix, "{}"), self.0)
            }
        }
    };
}

/// Declares a [`number_type`] that is serialized as its number.
macro_rules! number {
    ($(#[$doc:meta])* $name:ident, $prefix:literal) => {
        number_type! {
            $(#[$doc])*
            #[cfg_attr(feature = "serde", derive(Serialize, Deserialize), serde(transparent))]
            $name, $prefix
        }
    };
}

number_type! {
    /// ID of a server within its cluster. IDs are never reused. Displayed as `S3`.
    #[cfg_attr(
        feature = "serde",
        derive(Serialize, Deserialize),
        serde(from = "SerializedServerRef", into = "SerializedServerRef")
    )]
    NodeId, "S"
}
number! {
    /// A term: the logical clock of Raft (§5.1). It is 0 on first boot, before any election.
    Term, ""
}
number! {
    /// Index of a log entry. The first entry has index 1. Index 0 belongs to the genesis
    /// configuration, which is not an entry.
    LogIndex, ""
}
number! {
    /// ID of a cluster. Servers refuse messages and files of other clusters.
    ClusterId, ""
}
number! {
    /// Number of times that a server was started. It distinguishes state in memory before and after
    /// a restart.
    Incarnation, ""
}
number! {
    /// Sequence number of a write to disk, within one incarnation of one server. The first write is
    /// number 1. Number 0 stands for the data that recovery found, which is durable.
    WriteSequence, "#"
}
number! {
    /// Number of a round of heartbeats, within one leadership. The first round is number 1.
    Round, "round "
}
number! {
    /// ID of a client session: the index of the entry that opened it. Displayed as `s7`.
    SessionId, "s"
}
number! {
    /// Serial number of a command within its session, from 1 (§8).
    SerialNumber, "#"
}
number! {
    /// Request ID. Matches a response to its request. Unique within one incarnation of a server.
    ProposalId, "p"
}

impl NodeId {
    /// Placeholder in commands that a person writes. It stands for the leader at that moment. No
    /// server has this ID.
    pub const LEADER: Self = Self(0);
}

/// Text form of a server in RON: its number, or `leader`.
#[cfg(feature = "serde")]
#[derive(Serialize, Deserialize)]
#[serde(untagged, expecting = "expected a server: its number, or `leader`")]
#[serde(rename = "Server")]
enum SerializedServerRef {
    Id(u64),
    Leader(LeaderKeyword),
}

#[cfg(feature = "serde")]
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[serde(rename = "Leader")]
enum LeaderKeyword {
    Leader,
}

#[cfg(feature = "serde")]
impl From<SerializedServerRef> for NodeId {
    fn from(server: SerializedServerRef) -> Self {
        match server {
            SerializedServerRef::Id(number) => Self(number),
            SerializedServerRef::Leader(LeaderKeyword::Leader) => Self::LEADER,
        }
    }
}

#[cfg(feature = "serde")]
impl From<NodeId> for SerializedServerRef {
    fn from(id: NodeId) -> Self {
        if id == NodeId::LEADER {
            Self::Leader(LeaderKeyword::Leader)
        } else {
            Self::Id(id.0)
        }
    }
}

impl Term {
    /// The largest term. No server may reach it, because there is no next term for an election.
    pub const LAST: Self = Self(u64::MAX);
}

impl LogIndex {
    /// The index before the first entry.
    pub const GENESIS: Self = Self(0);

    /// Returns the index `count` entries later, or `None` on overflow.
    pub fn checked_add(self, count: u64) -> Option<Self> {
        self.0.checked_add(count).map(Self)
    }

    /// Returns the distance from `earlier` to `self`, or 0 if `self` is not later.
    pub fn since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

/// Index and term of an entry. Together they identify it (Log Matching Property, §5.3).
///
/// The order is that of §5.4.1: the log whose last entry has the later term is more up-to-date. If
/// the terms are equal, the longer log is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct LogPosition {
    /// Term of the entry. It is the first field, so that the derived order is that of §5.4.1.
    pub term: Term,
    /// Index of the entry.
    pub index: LogIndex,
}

impl LogPosition {
    /// The position before the first entry: index 0, term 0.
    pub const GENESIS: Self = Self {
        term: Term(0),
        index: LogIndex(0),
    };

    /// Creates a position.
    pub const fn new(index: LogIndex, term: Term) -> Self {
        Self { term, index }
    }
}

impl fmt::Display for LogPosition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} (term {})", self.index, self.term)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_have_the_order_of_section_5_4_1() {
        let position = |index, term| LogPosition::new(LogIndex::new(index), Term::new(term));
        assert!(
            position(1, 3) > position(9, 2),
            "a later last term wins over a longer log"
        );
        assert!(
            position(4, 2) > position(3, 2),
            "within a term the longer log wins"
        );
    }
}
