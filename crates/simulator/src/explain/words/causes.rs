//! Texts for the causes of events. Each is a clause without a full stop, to follow `because`.

use std::time::Duration;

use raft_consensus::types::NodeId;

use crate::explain::cause::{
    ElectionFailure, ElectionFailureKind, ElectionTimeoutReasons, MissedHeartbeatReason, UnsafeStep,
};
use crate::explain::faults::reach::LostContactDirection;
use crate::explain::outlook::commit::ReplicationDelayReason;
use crate::explain::outlook::wait::WaitReasonKind;
use crate::playground::names::ServerNames;

const IGNORED_TERM: &str = "servers ignore new terms: step-down-on-higher-term is off";

/// Rounds to the nearest millisecond, which is precise enough for an explanation.
fn round_to_millis(time: Duration) -> u128 {
    (time.as_micros() + 500) / 1000
}

impl ElectionTimeoutReasons {
    /// Says that the election timer of `server` expired, and why.
    ///
    /// Returns e.g. `S2 times out after 187 ms: a new cluster has no leader`.
    pub fn describe_timeout(&self, server: NodeId, names: &ServerNames) -> String {
        let server = names.of(server);
        if self.silence == Some(MissedHeartbeatReason::Fired) {
            // A command ended the timer early, so its length doesn't matter.
            return format!("{server} times out, and starts an election");
        }

        let event = match self.waited {
            Some(timeout) => format!("{server} times out after {} ms", round_to_millis(timeout)),
            None => format!("{server} times out"),
        };

        if let Some(silence_reason) = self.silence {
            format!("{event}: {}", silence_reason.format_reason(names))
        } else if let Some(failure) = self.failure {
            format!(
                "{event}. The last election failed: {}",
                failure.format_reason(names)
            )
        } else {
            format!("{event} without a leader")
        }
    }
}

impl MissedHeartbeatReason {
    /// Says why a server has not heard from a leader. The text calls that server `it`.
    ///
    /// Returns e.g. `the heartbeats of S1 can't reach it`.
    pub fn format_reason(self, names: &ServerNames) -> String {
        let name = |id| names.of(id);
        match self {
            Self::NoLeaderYet => "a new cluster has no leader".to_owned(),
            Self::Fired => "its timer was ended early".to_owned(),
            Self::Down(leader) => format!("{} has stopped, and so have its heartbeats", name(leader)),
            Self::Restarted(leader) => format!("{} has restarted, and no longer leads", name(leader)),
            Self::LostDisk(leader) => format!("{} has lost its disk, and no longer leads", name(leader)),
            Self::Frozen(leader) => format!("{} sends no heartbeats while it is frozen", name(leader)),
            Self::WasFrozen => "its timer ran out while it was frozen".to_owned(),
            Self::WasLeader => "it no longer leads, and no other server does".to_owned(),
            Self::SteppedDown(leader) => {
                format!("{} has stepped down, and sends no more heartbeats", name(leader))
            }
            Self::Cut(leader) => format!("the heartbeats of {} can't reach it", name(leader)),
            Self::Lost(leader, 1) => format!("a message of its leader {} was lost", name(leader)),
            Self::Lost(leader, count) => format!("{count} messages of its leader {} were lost", name(leader)),
            Self::Intercepted(leader) => format!("a heartbeat of {} was dropped or held", name(leader)),
            Self::Late(leader) => format!("the heartbeats of {} are slow", name(leader)),
            Self::Hasty(leader) => format!("the next heartbeat of {} comes too late", name(leader)),
            Self::SlowClock(leader) => format!(
                "the clock of {} is slow, so its heartbeats are rare",
                name(leader)
            ),
            Self::FastClock => "its clock is fast, so it doesn't wait for the next heartbeat".to_owned(),
            Self::RemovedUnconfirmed => "it has not learned that its removal is committed".to_owned(),
            Self::Removed => "it was removed and doesn't know it, so it gets no heartbeats".to_owned(),
        }
    }
}

impl ElectionFailure {
    /// Says why the election had no winner. Returns e.g. `S2 can reach only 2 of 5 voters`.
    pub fn format_reason(self, names: &ServerNames) -> String {
        let candidate = names.of(self.candidate);
        match self.kind {
            ElectionFailureKind::Removed => format!("{candidate} was removed, and its log is not up-to-date"),
            ElectionFailureKind::Stopped => format!("{candidate} has stopped"),
            // `reached` includes the candidate itself.
            ElectionFailureKind::TooFew {
                reached: 1,
                voters: 2..,
                direction: LostContactDirection::Out,
            } => format!("{candidate} can't reach any other voter"),
            ElectionFailureKind::TooFew {
                reached,
                voters,
                direction,
            } => {
                let verb = direction.contact_verb();
                // More than half of all voters can only be too few in a joint configuration.
                if 2 * reached > voters {
                    format!("{candidate} {verb} no majority of both the old and the new voters")
                } else {
                    format!("{candidate} {verb} only {reached} of {voters} voters")
                }
            }
            ElectionFailureKind::WasCutOff => {
                format!("{candidate} was not connected to a majority when it asked")
            }
            ElectionFailureKind::IgnoredTerm => IGNORED_TERM.to_owned(),
            ElectionFailureKind::Taken => format!("{candidate} asks for a term that is already taken"),
            ElectionFailureKind::SlowNetwork => "the network is too slow, so votes come too late".to_owned(),
            ElectionFailureKind::Intercepted => "a request or a vote was dropped or held".to_owned(),
            ElectionFailureKind::OldLog => format!("the log of {candidate} is not up-to-date"),
            ElectionFailureKind::Ignored => {
                format!("voters that still hear a leader refuse to vote for {candidate}")
            }
            ElectionFailureKind::ShortTimeout(timeout) => {
                format!(
                    "a timeout of {} ms is shorter than a round trip",
                    round_to_millis(timeout)
                )
            }
            ElectionFailureKind::SlowDisk => "a slow disk takes too long to save a vote".to_owned(),
            ElectionFailureKind::Lost => "too many requests and votes were lost".to_owned(),
            ElectionFailureKind::Split => "the candidates split the vote".to_owned(),
        }
    }
}

impl LostContactDirection {
    /// Returns the verb for a server's remaining contacts, e.g. `hears` in `S1 hears only S2`.
    pub const fn contact_verb(self) -> &'static str {
        match self {
            Self::Out => "can reach",
            Self::In => "hears",
            Self::Mixed => "gets answers from",
        }
    }
}

impl WaitReasonKind {
    /// Says why a client request is still pending. The text calls the request `it`.
    ///
    /// Returns e.g. `there is no leader to commit it`.
    pub fn format_reason(&self, names: &ServerNames) -> String {
        let name = |id: &NodeId| names.of(*id);
        match self {
            Self::Frozen(id) => format!("{} is frozen", name(id)),
            Self::NoLeader => "there is no leader to commit it".to_owned(),
            Self::NotInLog(leader) => {
                format!("the new leader {} lacks it, so no server sends it", name(leader))
            }
            Self::OutOfReach(leader, reach) => {
                let verb = reach.direction.contact_verb();
                let other_voters = names.format_list(reach.reached.iter().filter(|id| *id != leader));
                if other_voters.is_empty() {
                    format!("{} {verb} no other voter", name(leader))
                } else {
                    format!("{} {verb} only {other_voters}", name(leader))
                }
            }
            Self::EarlierTerm(leader) => format!(
                "{} may not count the copies of an entry of an earlier term",
                name(leader)
            ),
            Self::Unconfirmed(leader) => format!("{} must first confirm that it still leads", name(leader)),
            Self::HeldUp(leader, ReplicationDelayReason::LaterTerm) => {
                format!("{} doesn't know yet that its term is over", name(leader))
            }
            Self::HeldUp(leader, ReplicationDelayReason::IgnoredLaterTerm) => {
                format!(
                    "{} ignores that its term is over: step-down-on-higher-term is off",
                    name(leader)
                )
            }
            Self::HeldUp(_, ReplicationDelayReason::IgnoredTerm) => IGNORED_TERM.to_owned(),
            Self::HeldUp(_, ReplicationDelayReason::Blocked) => {
                "the servers that it needs can't answer".to_owned()
            }
            Self::HeldUp(_, ReplicationDelayReason::SlowNetwork) => "the network is slow".to_owned(),
            Self::HeldUp(_, ReplicationDelayReason::SlowDisk) => {
                "a server must first wait for its slow disk".to_owned()
            }
            Self::HeldUp(_, ReplicationDelayReason::Held) => "a message is held".to_owned(),
            Self::HeldUp(_, ReplicationDelayReason::Lost) => {
                "messages were lost, and must be sent again".to_owned()
            }
            Self::HeldUp(_, ReplicationDelayReason::Behind) => {
                "followers must get earlier entries first".to_owned()
            }
            Self::NotForwarded(server) => format!(
                "{} has forwarded it, but that or the answer has not arrived",
                name(server)
            ),
            Self::NotRecounted(leader) => {
                format!(
                    "{} counts its copies again only when a new one arrives",
                    name(leader)
                )
            }
            Self::OnTheWay => "its messages are still on their way".to_owned(),
        }
    }
}

impl UnsafeStep {
    /// Describes the step that a rule would have prevented.
    ///
    /// Returns e.g. `S2 voted for both S1 and S3 in term 4`.
    pub fn describe_step(&self, names: &ServerNames) -> String {
        match self {
            Self::TwoVotes {
                voter,
                candidates,
                term,
            } => {
                let [first_choice, second_choice] = candidates.map(|candidate| {
                    if candidate == *voter {
                        "itself".to_owned()
                    } else {
                        names.of(candidate).to_string()
                    }
                });
                format!(
                    "{} voted for both {first_choice} and {second_choice} in term {term}",
                    names.of(*voter)
                )
            }
            Self::OldLog {
                voter,
                candidate,
                is_longer,
            } => {
                let flaw = if *is_longer {
                    "longer, but ends in an older term"
                } else {
                    "older"
                };
                format!(
                    "{} voted for {}, whose log is {flaw}",
                    names.of(*voter),
                    names.of(*candidate)
                )
            }
            Self::OldTerm { leader, entry } => format!(
                "{} committed entry {} of the old term {} by counting copies",
                names.of(*leader),
                entry.index,
                entry.term
            ),
            Self::Other(description) => description.clone(),
        }
    }
}
