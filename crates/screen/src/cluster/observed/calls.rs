//! The clients of a real cluster, as far as the servers have reported their requests.

use std::collections::{BTreeSet, VecDeque};

use linearizability::{Action, Answer, History, Limits, Operation, Verdict, judge, tell_briefly};
use raft_consensus::ReadWay;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::recording::{CallAction, CallEnd, ClientCall};
use raft_simulator::playground::{BarEnd, ClientBar, ClientLane, ClientsVerdict, ClientsView};

/// Limits of the search for each key, so that a frame is not delayed.
const LIMITS: Limits = Limits {
    bytes: 16 << 20,
    steps: 200_000,
};

/// Returns the clients with their requests. `is_complete` is false if a server was unreachable, so
/// that requests can be missing.
pub(super) fn view(calls: &VecDeque<(NodeId, ClientCall)>, is_complete: bool) -> ClientsView {
    let mut sorted: Vec<_> = calls.iter().collect();
    sorted.sort_by_key(|(_, call)| call.called);
    let mut lanes: Vec<(u64, Vec<ClientBar>)> = Vec::new();
    for (server, call) in sorted {
        let bar = bar(*server, call);
        // The bar of a request with an unknown result has no end.
        let end = match call.end {
            CallEnd::Unknown => u64::MAX,
            CallEnd::Done | CallEnd::Value(_) | CallEnd::Refused => call.ended,
        };
        match lanes.iter_mut().find(|(idle, _)| *idle <= call.called) {
            Some((idle, bars)) => {
                *idle = end;
                bars.push(bar);
            }
            None => lanes.push((end, vec![bar])),
        }
    }
    let lanes = (1..).zip(lanes).map(|(number, (_, bars))| ClientLane {
        session: None,
        number,
        next: None,
        bars,
    });
    let is_unknown = |(_, call): &&(NodeId, ClientCall)| call.end == CallEnd::Unknown;
    ClientsView {
        lanes: lanes.collect(),
        calls: calls.len(),
        unknown: calls.iter().filter(is_unknown).count(),
        verdict: verdict(calls, is_complete),
        witness: None,
    }
}

fn bar(server: NodeId, call: &ClientCall) -> ClientBar {
    let (called, ended) = (
        VirtualTime::from_nanos(call.called),
        VirtualTime::from_nanos(call.ended),
    );
    let key = &call.key;
    let (words, way) = match &call.action {
        CallAction::Read => (format!("{key}?"), Some(ReadWay::Index)),
        CallAction::ReadLocal => (format!("{key}?"), None),
        CallAction::Write(value) => (format!("{key}={value}"), None),
        CallAction::Delete => (format!("delete {key}"), None),
    };
    let answer = |answer: &str| BarEnd::Answered {
        at: ended,
        answer: answer.to_owned(),
    };
    ClientBar {
        words,
        serial: None,
        way,
        is_repeated: false,
        called,
        tries: vec![(called, server)],
        end: match &call.end {
            CallEnd::Done => answer("ok"),
            CallEnd::Value(value) => answer(value.as_deref().unwrap_or("none")),
            CallEnd::Refused => BarEnd::Refused(ended),
            CallEnd::Unknown => BarEnd::Unknown(ended),
        },
    }
}

/// Checks if the answers are linearizable.
fn verdict(calls: &VecDeque<(NodeId, ClientCall)>, is_complete: bool) -> ClientsVerdict {
    let mut operations: Vec<Operation> = Vec::new();
    for (client, (_, call)) in (1..).zip(calls) {
        let action = match &call.action {
            CallAction::Read => Action::Get,
            CallAction::ReadLocal => continue,
            CallAction::Write(value) => Action::Set(value.clone()),
            CallAction::Delete => Action::Delete,
        };
        let operation = Operation::of(client, call.key.as_str(), action).called(call.called);
        operations.push(match &call.end {
            CallEnd::Refused => continue,
            CallEnd::Unknown => operation,
            CallEnd::Done => operation.answered(call.ended, Answer::Done),
            CallEnd::Value(value) => operation.answered(call.ended, Answer::Value(value.clone())),
        });
    }
    if calls.is_empty() {
        return ClientsVerdict::Nothing;
    }
    operations.extend(earlier(calls));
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

/// Returns a write for each value that a client read before any known request wrote it. These values
/// are older than the first known request.
fn earlier(calls: &VecDeque<(NodeId, ClientCall)>) -> Vec<Operation> {
    let mut earlier: BTreeSet<(&str, &str)> = BTreeSet::new();
    for (_, read) in calls {
        let CallEnd::Value(Some(value)) = &read.end else {
            continue;
        };
        let is_write = |(_, write): &(NodeId, ClientCall)| {
            write.key == read.key
                && write.called < read.ended
                && matches!(&write.action, CallAction::Write(written) if written == value)
        };
        if !calls.iter().any(is_write) {
            earlier.insert((&read.key, value));
        }
    }
    let write = |(key, value): (&str, &str)| Operation::of(0, key, Action::Set(value.to_owned()));
    earlier.into_iter().map(write).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_request_follows_one_with_an_unknown_result() {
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
        let view = view(&calls.into(), true);
        let bars = view.lanes.iter().map(|lane| lane.bars.len());
        assert_eq!(bars.collect::<Vec<_>>(), [2, 2]);
    }
}
