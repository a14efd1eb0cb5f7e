//! Finds the visible state that a trace event changed: a role, log entries or a vote.
//!
//! The screen uses this to find the line that explains a state.

use raft_consensus::Event;

use crate::explain::story::Made;
use crate::playground::{Command, TraceEvent};

/// Returns the visible state that `trace_event` changed, or `None` if it changed none.
pub(crate) fn find_state_change(trace_event: &TraceEvent) -> Option<Made> {
    match trace_event {
        TraceEvent::Node { event, .. } => find_consensus_state_change(event),
        TraceEvent::Started { .. }
        | TraceEvent::Stopped { .. }
        | TraceEvent::Commanded(Command::Freeze(_) | Command::Thaw(_)) => Some(Made::Standing),
        _ => None,
    }
}

/// Like [`find_state_change`], for an event of the consensus algorithm.
fn find_consensus_state_change(event: &Event) -> Option<Made> {
    match *event {
        Event::Proposed { index, .. } | Event::ConfigurationAppended { index, .. } => Some(Made::Entries {
            first: index,
            last: index,
        }),
        Event::Stored { first, last, .. } => Some(Made::Entries { first, last }),
        Event::VoteGranted { candidate, .. }
        | Event::VoteRefused { candidate, .. }
        | Event::PreVoteGranted { candidate, .. }
        | Event::PreVoteRefused { candidate, .. } => Some(Made::Vote { candidate }),
        Event::SnapshotNeeded { follower, .. } => Some(Made::Sending { follower }),
        Event::CheckFailed { .. } => Some(Made::Misfit),
        Event::PreVoteStarted { .. }
        | Event::ElectionStarted { .. }
        | Event::BecameLeader { .. }
        | Event::LostQuorum { .. }
        | Event::AdoptedTerm { .. }
        | Event::RecognisedLeader { .. } => Some(Made::Standing),
        _ => None,
    }
}
