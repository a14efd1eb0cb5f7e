//! The words for causes. Each text is a clause without a full stop, so it can follow `because`.

use std::time::Duration;

use crate::explain::cause::{Failure, FailureKind, Misstep, Silence};
use crate::playground::names::Names;
use crate::types::NodeId;

/// Rounds to whole milliseconds, which is exact enough for a reason.
fn millis(time: Duration) -> u128 {
    (time.as_micros() + 500) / 1000
}

impl crate::explain::cause::Timeout {
    /// Tells the event, for the server whose timer it is.
    pub fn words(&self, own: NodeId, names: &Names) -> String {
        let name = names.of(own);
        let event = match (self.waited, self.silence) {
            (Some(_), Some(Silence::Fired)) | (None, _) => format!("{name} times out"),
            (Some(waited), _) => format!("{name} times out after {} ms", millis(waited)),
        };

        match (self.silence, self.failure) {
            (Some(Silence::Fired), _) => format!("{event}, and starts an election"),
            (Some(silence), _) => format!("{event}: {}", silence.words(names)),
            (None, Some(failure)) => format!("{event}. The last election failed: {}", failure.words(names)),
            (None, None) => format!("{event} without a leader"),
        }
    }
}

impl Silence {
    /// Says why a server, which is `it` here, has heard no leader.
    pub fn words(self, names: &Names) -> String {
        let name = |id| names.of(id);
        match self {
            Self::NoLeaderYet => "a new cluster has no leader".to_owned(),
            Self::Fired => "its timer was ended early".to_owned(),
            Self::Down(leader) => format!("{} has stopped, and so have its heartbeats", name(leader)),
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
            Self::Late(leader) => format!("the next heartbeat of {} comes too late", name(leader)),
            Self::RemovedUnconfirmed => "it has not learned that its removal is committed".to_owned(),
            Self::Removed => "it was removed and doesn't know it, so it gets no heartbeats".to_owned(),
        }
    }
}

impl Failure {
    /// Says why the election had no winner.
    pub fn words(self, names: &Names) -> String {
        let candidate = names.of(self.candidate);
        match self.kind {
            FailureKind::Removed => format!("{candidate} was removed, so it gets too few votes"),
            FailureKind::TooFew {
                reached: 0 | 1,
                voters,
            } if voters > 1 => {
                format!("{candidate} can't reach any other voter")
            }
            FailureKind::TooFew { reached, voters } if 2 * reached > voters => {
                format!("{candidate} can't reach a majority of both the old and the new voters")
            }
            FailureKind::TooFew { reached, voters } => {
                format!("{candidate} can reach only {reached} of {voters} voters")
            }
            FailureKind::OldLog => format!("the log of {candidate} is not up-to-date"),
            FailureKind::Ignored => format!("the voters still hear a leader, and ignore {candidate}"),
            FailureKind::TooSlow(timeout) => {
                format!("a timeout of {} ms is shorter than a round trip", millis(timeout))
            }
            FailureKind::SlowDisk => "a slow disk takes too long to save a vote".to_owned(),
            FailureKind::Lost => "too many messages are lost".to_owned(),
            FailureKind::Split => "the candidates split the vote".to_owned(),
        }
    }
}

impl Misstep {
    /// Tells the step.
    pub fn words(&self, names: &Names) -> String {
        match self {
            Self::TwoVotes {
                voter,
                candidates,
                term,
            } => {
                let [one, other] = candidates.map(|id| match names.of(id) {
                    _ if id == *voter => "itself".to_owned(),
                    name => name.to_string(),
                });
                format!(
                    "{} voted for both {one} and {other} in term {term}",
                    names.of(*voter)
                )
            }
            Self::OldLog { voter, candidate } => format!(
                "{} voted for {}, whose log is older",
                names.of(*voter),
                names.of(*candidate)
            ),
            Self::OldTerm { leader, entry } => format!(
                "{} committed entry {} of the old term {} by counting copies",
                names.of(*leader),
                entry.index,
                entry.term
            ),
            Self::Other(words) => words.clone(),
        }
    }
}
