//! Tells the events that can change a fact from the far more frequent ones that can't.

use raft_consensus::{Event, RoleName};
use raft_simulator::playground::{Record, TraceEvent};

use crate::language::ChangeLevel;

/// Returns how much a record can have changed.
pub(super) fn of(record: &Record) -> ChangeLevel {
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
            Event::AdoptedTerm { role, .. } if *role != RoleName::Leader => ChangeLevel::Term,
            _ => ChangeLevel::Anything,
        },
        _ => ChangeLevel::Anything,
    }
}
