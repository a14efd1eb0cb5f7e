//! Tells the events that can change a fact from the far more frequent ones that can't.

use raft_consensus::{Event, RoleName};
use raft_simulator::playground::{Record, TraceEvent};

use crate::language::News;

/// Returns how much a record can have changed.
pub(super) fn of(record: &Record) -> News {
    match &record.what {
        TraceEvent::Sent { .. }
        | TraceEvent::Delivered { .. }
        | TraceEvent::Lost { .. }
        | TraceEvent::TimerFired { .. }
        | TraceEvent::WriteBegun { .. }
        | TraceEvent::Answered { .. } => News::Message,
        TraceEvent::Node { event, .. } => match event {
            Event::OwnVoteCounted { .. }
            | Event::VoteGranted { .. }
            | Event::VoteRefused { .. }
            | Event::VoteCounted { .. }
            | Event::RoundConfirmed { .. }
            | Event::MatchAdvanced { .. }
            | Event::Flushed { .. }
            | Event::Ignored { .. } => News::Message,
            Event::ElectionStarted { .. } => News::Term,
            Event::AdoptedTerm { role, .. } if *role != RoleName::Leader => News::Term,
            _ => News::Anything,
        },
        _ => News::Anything,
    }
}
