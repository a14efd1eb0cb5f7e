//! The workload: simulated clients that send requests at random times.

use std::fmt;
use std::time::Duration;

use raft_consensus::types::NodeId;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::settings::Span;

/// Rate and kind of requests that simulated clients send.
///
/// They ask the running leader of the highest term, or any running node if there is no leader. Each
/// client sends one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Load {
    /// Average number of requests per second.
    pub per_second: u32,
    /// Number of keys that the requests use.
    pub keys: u32,
    /// Percentage of requests that use the first key. The others use all keys equally.
    pub skew: u32,
    /// Percentage of reads, which use `ReadIndex`.
    pub reads: u32,
    /// The receiver of all requests. By default the leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<NodeId>,
}

impl Default for Load {
    fn default() -> Self {
        Self {
            per_second: 2,
            keys: 3,
            skew: 0,
            reads: 30,
            at: None,
        }
    }
}

impl Load {
    /// Maximum number of requests per second.
    pub const MOST_PER_SECOND: u32 = 10_000;
    /// Maximum number of keys.
    pub const MOST_KEYS: u32 = 1_000;

    /// Checks that all values are within their bounds.
    ///
    /// # Errors
    ///
    /// Describes the value that is out of bounds.
    pub fn check(&self) -> Result<(), &'static str> {
        if !(1..=Self::MOST_PER_SECOND).contains(&self.per_second) {
            return Err("a workload is 1 to 10000 requests per second");
        }
        if !(1..=Self::MOST_KEYS).contains(&self.keys) {
            return Err("a workload has 1 to 1000 keys");
        }
        if self.skew > 100 || self.reads > 100 {
            return Err("skew and reads are 0 to 100");
        }
        Ok(())
    }

    /// Returns the range of the pause between two requests. It is uniform up to twice the average pause.
    pub(super) fn pause_range(&self) -> Span {
        let longest = Duration::from_secs(2) / self.per_second.max(1);
        Span::new(Duration::ZERO, longest).expect("two seconds are less than the hour that a span can last")
    }
}

/// Deserializes `Workload(keys: 1)`, `Workload((keys: 1))` and `Workload(Some((keys: 1)))`. Each form
/// occurs in some file.
pub(super) fn deserialize_optional_load<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Load>, D::Error> {
    if deserializer.is_human_readable() {
        deserializer.deserialize_any(OptionalWorkloadVisitor)
    } else {
        Option::deserialize(deserializer)
    }
}

struct OptionalWorkloadVisitor;

impl<'de> Visitor<'de> for OptionalWorkloadVisitor {
    type Value = Option<Load>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a workload such as (per_second: 10), or None")
    }

    fn visit_none<E: Error>(self) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_some<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_any(self)
    }

    fn visit_unit<E: Error>(self) -> Result<Self::Value, E> {
        Ok(Some(Load::default()))
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Self::Value, A::Error> {
        Load::deserialize(MapAccessDeserializer::new(map)).map(Some)
    }
}
