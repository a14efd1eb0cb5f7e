//! Tells the events that can change a fact from the far more frequent ones that can't.

use crate::consensus::Event;
use crate::playground::{Record, TraceEvent};

/// Returns false for a record that only moves a message, or counts a vote or a copy.
pub(super) fn can_change_a_fact(record: &Record) -> bool {
    match &record.what {
        TraceEvent::Sent { .. }
        | TraceEvent::Delivered { .. }
        | TraceEvent::Lost { .. }
        | TraceEvent::TimerFired { .. }
        | TraceEvent::WriteBegun { .. }
        | TraceEvent::Answered { .. } => false,
        TraceEvent::Node { event, .. } => !matches!(
            event,
            Event::OwnVoteCounted { .. }
                | Event::VoteGranted { .. }
                | Event::VoteRefused { .. }
                | Event::VoteCounted { .. }
                | Event::RoundConfirmed { .. }
                | Event::MatchAdvanced { .. }
                | Event::Flushed { .. }
                | Event::Ignored { .. }
        ),
        _ => true,
    }
}
