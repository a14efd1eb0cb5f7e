//! The clients of a real cluster, as far as the servers have reported their requests.

use std::collections::{BTreeSet, VecDeque};

use linearizability::{Action, Answer, History, Limits, Operation, Verdict, judge, tell_briefly};
use raft_consensus::ReadWay;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::recording::{CallAction, CallEnd, ClientCall};
use raft_simulator::playground::{AnswerVerdict, BarEnd, ClientBar, ClientLane, ClientsVerdict, ClientsView};

/// Limits of the search for each key, so that a frame is not delayed.
const LIMITS: Limits = Limits {
    bytes: 16 << 20,
    steps: 200_000,
};

/// A row of requests that don't overlap in time.
struct RequestLane {
    /// The time in nanoseconds from which the lane is free for another request.
    free_from: u64,
    bars: Vec<ClientBar>,
}

/// Returns the clients with their requests. `is_complete` is false if a server was unreachable, so
/// that requests can be missing.
pub(super) fn build_clients_view(calls: &VecDeque<(NodeId, ClientCall)>, is_complete: bool) -> ClientsView {
    let lanes = (1..)
        .zip(assign_to_lanes(calls))
        .map(|(number, lane)| ClientLane {
            session: None,
            number,
            next: None,
            bars: lane.bars,
        });
    let unknown_count = calls
        .iter()
        .filter(|(_, call)| call.end == CallEnd::Unknown)
        .count();

    ClientsView {
        lanes: lanes.collect(),
        calls: calls.len(),
        unknown: unknown_count,
        verdict: check_linearizability(calls, is_complete),
        witness: None,
    }
}

/// Puts each request into the first lane that is free when the request begins.
fn assign_to_lanes(calls: &VecDeque<(NodeId, ClientCall)>) -> Vec<RequestLane> {
    let mut calls_by_start: Vec<_> = calls.iter().collect();
    calls_by_start.sort_by_key(|(_, call)| call.called);

    let mut lanes: Vec<RequestLane> = Vec::new();
    for (server, call) in calls_by_start {
        let bar = to_client_bar(*server, call);
        // The bar of a request with an unknown result has no end.
        let free_from = match call.end {
            CallEnd::Unknown => u64::MAX,
            CallEnd::Done | CallEnd::Value(_) | CallEnd::Refused => call.ended,
        };

        match lanes.iter_mut().find(|lane| lane.free_from <= call.called) {
            Some(lane) => {
                lane.free_from = free_from;
                lane.bars.push(bar);
            }
            None => lanes.push(RequestLane {
                free_from,
                bars: vec![bar],
            }),
        }
    }
    lanes
}

/// Converts a request to `server` into a bar, with a label such as `x=1`, `x?` or `delete x`.
fn to_client_bar(server: NodeId, call: &ClientCall) -> ClientBar {
    let key = &call.key;
    let (label, read_way) = match &call.action {
        CallAction::Read => (format!("{key}?"), Some(ReadWay::Index)),
        CallAction::ReadLocal => (format!("{key}?"), None),
        CallAction::Write(value) => (format!("{key}={value}"), None),
        CallAction::Delete => (format!("delete {key}"), None),
    };

    let called_at = VirtualTime::from_nanos(call.called);
    let ended_at = VirtualTime::from_nanos(call.ended);
    let answered_with = |answer: &str| BarEnd::Answered {
        at: ended_at,
        answer: answer.to_owned(),
    };
    let end = match &call.end {
        CallEnd::Done => answered_with("ok"),
        CallEnd::Value(value) => answered_with(value.as_deref().unwrap_or("none")),
        CallEnd::Refused => BarEnd::Refused(ended_at),
        CallEnd::Unknown => BarEnd::Unknown(ended_at),
    };

    ClientBar {
        verdict: AnswerVerdict::Right,
        words: label,
        serial: None,
        way: read_way,
        is_repeated: false,
        called: called_at,
        tries: vec![(called_at, server)],
        end,
    }
}

/// Checks if the answers are linearizable. A failure counts only if `is_complete`, because a
/// missing request could explain it.
fn check_linearizability(calls: &VecDeque<(NodeId, ClientCall)>, is_complete: bool) -> ClientsVerdict {
    if calls.is_empty() {
        return ClientsVerdict::Nothing;
    }

    // Each request counts as a separate client.
    let mut operations: Vec<Operation> = (1..)
        .zip(calls)
        .filter_map(|(client, (_, call))| to_operation(client, call))
        .collect();
    operations.extend(infer_earlier_writes(calls));
    let history = History {
        operations,
        ..History::default()
    };

    let report = judge(&history, LIMITS);
    match (report.verdict(), report.failures.first()) {
        (Verdict::NotLinearizable, Some(failure)) if is_complete => {
            ClientsVerdict::NotLinearizable(tell_briefly(&history, failure))
        }
        (Verdict::Linearizable, _) => ClientsVerdict::Linearizable,
        (Verdict::NotLinearizable | Verdict::Undecided, _) => ClientsVerdict::Undecided,
    }
}

/// Converts a request into an operation for the linearizability check. Returns `None` for a local
/// read, which may be stale, and for a refused request, which has no effect.
fn to_operation(client: u64, call: &ClientCall) -> Option<Operation> {
    let action = match &call.action {
        CallAction::Read => Action::Get,
        CallAction::ReadLocal => return None,
        CallAction::Write(value) => Action::Set(value.clone()),
        CallAction::Delete => Action::Delete,
    };

    let operation = Operation::of(client, call.key.as_str(), action).called(call.called);
    match &call.end {
        CallEnd::Refused => None,
        CallEnd::Unknown => Some(operation),
        CallEnd::Done => Some(operation.answered(call.ended, Answer::Done)),
        CallEnd::Value(value) => Some(operation.answered(call.ended, Answer::Value(value.clone()))),
    }
}

/// Returns a write for each value that a client read before any known request wrote it. These values
/// are older than the first known request.
fn infer_earlier_writes(calls: &VecDeque<(NodeId, ClientCall)>) -> Vec<Operation> {
    let mut unexplained_values: BTreeSet<(&str, &str)> = BTreeSet::new();
    for (_, read) in calls {
        let CallEnd::Value(Some(read_value)) = &read.end else {
            continue;
        };

        let has_known_write = calls.iter().any(|(_, write)| {
            write.key == read.key
                && write.called < read.ended
                && matches!(&write.action, CallAction::Write(value) if value == read_value)
        });
        if !has_known_write {
            unexplained_values.insert((&read.key, read_value));
        }
    }

    // The known requests have client numbers from 1 on, so 0 is free.
    unexplained_values
        .into_iter()
        .map(|(key, value)| Operation::of(0, key, Action::Set(value.to_owned())))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn request_with_unknown_result_blocks_its_lane() {
        let call = |called: u64, end: CallEnd| {
            let call = ClientCall {
                called,
                ended: called + 5,
                key: "x".to_owned(),
                action: CallAction::Write(called.to_string()),
                end,
            };
            (NodeId::new(1), call)
        };
        let calls = [
            call(0, CallEnd::Done),
            call(10, CallEnd::Unknown),
            call(20, CallEnd::Refused),
            call(30, CallEnd::Done),
        ];
        let view = build_clients_view(&calls.into(), true);
        let bars = view.lanes.iter().map(|lane| lane.bars.len());
        assert_eq!(bars.collect::<Vec<_>>(), [2, 2]);
    }
}
