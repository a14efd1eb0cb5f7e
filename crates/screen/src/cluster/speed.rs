//! Conversion between wall time and virtual time.
//!
//! Uses integers only. Wall time that is too short for a virtual nanosecond is carried over to the
//! next frame. The rounding error is less than one nanosecond per step. The speed only decides when
//! the screen is updated. It never changes what happens in the cluster.

use std::time::Duration;

use raft_consensus::ReplicationState;
use raft_consensus::types::{AppendEntriesResponse, InstallSnapshotResponse, Message, NodeId};
use raft_simulator::playground::{ClusterView, MessageView, PeerView, RoleView};

/// The speeds that `-` and `+` select. The fastest is followed by [`Speed::Max`].
const LADDER: [Rate; 17] = [
    Rate::new(1, 1000),
    Rate::new(1, 500),
    Rate::new(1, 200),
    Rate::new(1, 100),
    Rate::new(1, 50),
    Rate::new(1, 40),
    Rate::new(1, 20),
    Rate::new(1, 10),
    Rate::new(1, 8),
    Rate::new(1, 4),
    Rate::new(1, 2),
    Rate::new(1, 1),
    Rate::new(2, 1),
    Rate::new(5, 1),
    Rate::new(10, 1),
    Rate::new(50, 1),
    Rate::new(100, 1),
];

/// The fastest rate that the user can type.
const FASTEST_TYPED_RATE: Rate = Rate::new(1000, 1);

/// The ratio of virtual time to wall time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    numerator: u32,
    denominator: u32,
}

impl Rate {
    /// Returns `numerator / denominator`. Zeros are replaced by one.
    pub const fn new(numerator: u32, denominator: u32) -> Self {
        const fn at_least_one(number: u32) -> u32 {
            if number == 0 { 1 } else { number }
        }
        Self {
            numerator: at_least_one(numerator),
            denominator: at_least_one(denominator),
        }
    }

    /// Returns the virtual time that passes during `wall`, rounded down.
    pub fn virtual_in(self, wall: Duration) -> Duration {
        let nanos = wall.as_nanos() * u128::from(self.numerator) / u128::from(self.denominator);
        saturating_duration_from_nanos(nanos)
    }

    /// Returns the wall time that `virtual_time` takes, rounded up.
    pub fn wall_for(self, virtual_time: Duration) -> Duration {
        let nanos = virtual_time.as_nanos() * u128::from(self.denominator);
        saturating_duration_from_nanos(nanos.div_ceil(u128::from(self.numerator)))
    }

    /// Returns the rate multiplied by `factor`.
    #[must_use]
    pub fn times(self, factor: u32) -> Self {
        Self::new(self.numerator.saturating_mul(factor), self.denominator)
    }

    fn is_faster_than(self, other: Self) -> bool {
        // Cross-multiply to compare the fractions without rounding.
        u64::from(self.numerator) * u64::from(other.denominator)
            > u64::from(other.numerator) * u64::from(self.denominator)
    }
}

impl From<Rate> for Speed {
    fn from(rate: Rate) -> Self {
        Self::Times {
            numerator: rate.numerator,
            denominator: rate.denominator,
        }
    }
}

fn saturating_duration_from_nanos(nanos: u128) -> Duration {
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}

/// Returns the current rate for a speed, or `None` if the speed has no limit.
pub fn rate(speed: Speed, cluster: &ClusterView) -> Option<Rate> {
    let (numerator, denominator) = speed.ratio(cluster)?;
    Some(Rate::new(numerator, denominator))
}

/// Returns the next slower speed, relative to the current rate.
pub fn slower(speed: Speed, cluster: &ClusterView) -> Speed {
    let Some(current) = rate(speed, cluster) else {
        // The speed has no limit, so the next slower one is the fastest step.
        return LADDER[LADDER.len() - 1].into();
    };

    let slower_step = LADDER.into_iter().rfind(|step| current.is_faster_than(*step));
    slower_step.unwrap_or(LADDER[0]).into()
}

/// Returns the next faster speed, relative to the current rate.
pub fn faster(speed: Speed, cluster: &ClusterView) -> Speed {
    let Some(current) = rate(speed, cluster) else {
        return Speed::Max;
    };

    let faster_step = LADDER.into_iter().find(|step| step.is_faster_than(current));
    faster_step.map_or(Speed::Max, Speed::from)
}

/// Parses a speed: `auto`, `max`, `1/50`, `2`, `0.25`.
///
/// # Errors
///
/// Returns a message for the user that lists valid speeds.
pub fn parse_speed(text: &str) -> Result<Speed, String> {
    let rate = match text {
        "auto" => return Ok(Speed::Auto),
        "max" => return Ok(Speed::Max),
        number => parse_rate(number),
    };

    let is_in_range =
        |rate: Rate| !LADDER[0].is_faster_than(rate) && !rate.is_faster_than(FASTEST_TYPED_RATE);
    match rate {
        Some(rate) if is_in_range(rate) => Ok(rate.into()),
        _ => Err(format!(
            "`{text}` is not a speed. Use auto, max, or a number from 1/1000 to 1000"
        )),
    }
}

/// Parses a positive rate: a fraction (`1/50`), a decimal number (`0.25`) or an integer (`2`).
fn parse_rate(text: &str) -> Option<Rate> {
    let parse_positive = |digits: &str| digits.parse::<u32>().ok().filter(|&number| number > 0);
    if let Some((numerator, denominator)) = text.split_once('/') {
        return Some(Rate::new(
            parse_positive(numerator)?,
            parse_positive(denominator)?,
        ));
    }
    if let Some((integer_digits, decimals)) = text.split_once('.') {
        return parse_decimal_rate(integer_digits, decimals);
    }
    Some(Rate::new(parse_positive(text)?, 1))
}

/// Parses the two parts of a positive decimal number, e.g. `0` and `25` for `0.25`. The integer
/// part can be empty. There must be one to three decimals.
fn parse_decimal_rate(integer_digits: &str, decimals: &str) -> Option<Rate> {
    let has_valid_length = !decimals.is_empty() && decimals.len() <= 3;
    if !has_valid_length || !decimals.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }

    let integer: u32 = if integer_digits.is_empty() {
        0
    } else {
        integer_digits.parse().ok()?
    };
    // Pad with zeros on the right: `25` means 250 thousandths.
    let thousandths: u32 = format!("{decimals:0<3}").parse().ok()?;

    let total_thousandths = integer.checked_mul(1000)?.checked_add(thousandths)?;
    if total_thousandths == 0 {
        return None;
    }
    Some(Rate::new(total_thousandths, 1000))
}

/// The speed of virtual time, relative to wall time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Speed {
    /// Slow motion. The speed is 1/40 while a vote, a non-empty append or an answer to one is in
    /// flight, else 1/8.
    Auto,
    /// The ratio `numerator / denominator`, at least 1/1000.
    Times {
        /// Virtual time.
        numerator: u32,
        /// Wall time.
        denominator: u32,
    },
    /// As fast as the machine can run.
    Max,
}

impl Speed {
    /// Returns the ratio of virtual time to wall time, or `None` if the speed has no limit.
    pub fn ratio(self, cluster: &ClusterView) -> Option<(u32, u32)> {
        match self {
            Self::Auto => {
                let is_all_routine = cluster
                    .messages
                    .iter()
                    .all(|message| is_routine(message, cluster));
                if is_all_routine {
                    Some((1, 8))
                } else {
                    Some((1, 40))
                }
            }
            Self::Times {
                numerator,
                denominator,
            } => Some((numerator, denominator)),
            Self::Max => None,
        }
    }
}

/// Returns true for routine messages: heartbeats, gossip, and responses that tell the leader
/// nothing new.
pub fn is_routine(message: &MessageView, cluster: &ClusterView) -> bool {
    let envelope = &message.envelope;
    match &envelope.message {
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
            let progress = find_follower_progress(envelope.from, envelope.to, cluster);
            progress.is_some_and(|peer| peer.matched >= *through)
        }
        Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { bytes, .. }) => {
            let progress = find_follower_progress(envelope.from, envelope.to, cluster);
            progress.is_some_and(|peer| match peer.flow {
                ReplicationState::Snapshot(sending) => sending.received >= *bytes,
                ReplicationState::Probe(_) | ReplicationState::Replicate { .. } => true,
            })
        }
        message => message.is_periodic(),
    }
}

/// Returns the leader's replication state of a follower.
fn find_follower_progress(follower: NodeId, leader: NodeId, cluster: &ClusterView) -> Option<&PeerView> {
    match &cluster.node(leader)?.role {
        RoleView::Leader { peers, .. } => peers.get(&follower),
        RoleView::Follower { .. } | RoleView::PreCandidate { .. } | RoleView::Candidate { .. } => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_turn_wall_time_into_virtual_time_and_back() {
        let millis = Duration::from_millis;
        assert_eq!(Rate::new(1, 40).virtual_in(millis(40)), millis(1));
        assert_eq!(Rate::new(100, 1).virtual_in(millis(33)), millis(3300));
        assert_eq!(
            Rate::new(1, 1000).virtual_in(millis(33)),
            Duration::from_micros(33)
        );
        assert_eq!(Rate::new(1, 8).wall_for(millis(50)), millis(400));
    }

    #[test]
    fn round_trip_never_exceeds_original_wall_time() {
        for (numerator, denominator) in [(1, 1000), (1, 40), (3, 7), (1, 1), (10, 1), (999, 1000)] {
            let rate = Rate::new(numerator, denominator);
            for nanos in [0, 1, 7, 999, 1_000_001, 33_333_333] {
                let wall = Duration::from_nanos(nanos);
                let there_and_back = rate.wall_for(rate.virtual_in(wall));
                assert!(there_and_back <= wall, "{numerator}/{denominator} {nanos}");
            }
        }
    }

    #[test]
    fn ladder_is_strictly_increasing() {
        assert!(LADDER.windows(2).all(|pair| pair[1].is_faster_than(pair[0])));
    }

    #[test]
    fn rate_replaces_zero_by_one() {
        assert_eq!(Rate::new(0, 0), Rate::new(1, 1));
    }
}
