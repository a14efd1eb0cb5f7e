//! Separates the events that can affect a condition from the far more frequent ones that can't.

use raft_consensus::{Event, RoleName};
use raft_simulator::playground::{Record, TraceEvent};

use crate::language::ChangeLevel;

/// Returns how much of the cluster's state the recorded event can have changed.
pub(super) fn change_level_of_record(record: &Record) -> ChangeLevel {
    match &record.what {
        TraceEvent::Sent { .. }
        | TraceEvent::Delivered { .. }
        | TraceEvent::Lost { .. }
        | TraceEvent::TimerFired { .. }
        | TraceEvent::WriteBegun { .. }
        | TraceEvent::Answered { .. } => ChangeLevel::Message,
        TraceEvent::Node { event, .. } => match event {
            Event::OwnVoteCounted { .. }
            | Event::VoteGranted { .. }
            | Event::VoteRefused { .. }
            | Event::VoteCounted { .. }
            | Event::RoundConfirmed { .. }
            | Event::MatchAdvanced { .. }
            | Event::Flushed { .. }
            | Event::Ignored { .. } => ChangeLevel::Message,
            Event::ElectionStarted { .. } => ChangeLevel::Term,
            // A leader that adopts a term also steps down, which changes more than the term.
            Event::AdoptedTerm { role, .. } if *role != RoleName::Leader => ChangeLevel::Term,
            _ => ChangeLevel::Anything,
        },
        _ => ChangeLevel::Anything,
    }
}
