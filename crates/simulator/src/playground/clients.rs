//! Client histories for the screen: requests, results, and whether all answers are linearizable.
//!
//! Two independent checks decide that. The reference machine compares each answer with a replay of
//! the log, during the run. The [search](linearizability) ignores the log, and looks for an order of
//! the operations that explains all answers.

use std::collections::BTreeMap;

use linearizability::{Limits, Verdict, judge, tell_briefly};
use raft_consensus::ReadWay;
use raft_consensus::types::{NodeId, SerialNumber, SessionId, VirtualTime};
use raft_server::machine::readable;
use raft_server::node::ClientAnswer;

use super::history::build_operation_history;
use super::label::describe_answer_to_label;
use super::world::{AnswerVerdict, Asked, Call, Calls, RequestOutcome, Simulation};
use crate::check::Property;
use crate::playground::machine_vtable::MachineVtable;

/// Maximum number of requests that are shown, the latest first.
const SHOWN_REQUESTS: usize = 256;
/// Maximum number of operations that are searched, so that a frame is not delayed.
const SEARCHED_OPERATIONS: usize = 2_000;
/// Limits of the search for each key, so that a frame is not delayed.
pub(super) const SEARCH_LIMITS: Limits = Limits {
    bytes: 16 << 20,
    steps: 200_000,
};

type ToClientBar = fn(&MachineVtable, &Call) -> ClientBar;

/// All clients of a world, with their requests and results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientsView {
    /// The clients with their latest requests. Those with a session come first, ordered by session.
    pub lanes: Vec<ClientLane>,
    /// Number of all requests, including those that are not shown.
    pub calls: usize,
    /// Number of requests without a known outcome, pending ones included.
    pub unknown: usize,
    /// Result of the search.
    pub verdict: ClientsVerdict,
    /// The violation that the reference machine found, if it found one.
    pub witness: Option<String>,
}

/// Result of the check whether all answers are linearizable.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ClientsVerdict {
    /// There are no requests yet.
    #[default]
    Nothing,
    /// The history is not recorded, for this reason.
    NotKept(String),
    /// Some order explains every answer.
    Linearizable,
    /// No order explains every answer. The text describes an answer that does not fit.
    NotLinearizable(String),
    /// The history is too long, or the search reached its limit.
    Undecided,
}

/// A client with its requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientLane {
    /// Its session. A client without a session sends one request after the other, and none after an
    /// unknown outcome.
    pub session: Option<SessionId>,
    /// Its number, from 1, if it has no session. Otherwise 0.
    pub number: usize,
    /// Serial number of its next command, if it has a session.
    pub next: Option<SerialNumber>,
    /// Its requests, in order.
    pub bars: Vec<ClientBar>,
}

/// A client request, drawn as a bar.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientBar {
    /// The request in a few characters, for example `x=1`.
    pub words: String,
    /// Serial number in the client's session.
    pub serial: Option<SerialNumber>,
    /// For a read: how the server ensures that the answer is current.
    pub way: Option<ReadWay>,
    /// True if this repeats the previous command outside a session.
    pub is_repeated: bool,
    /// Time of the first attempt.
    pub called: VirtualTime,
    /// Time and receiver of each attempt.
    pub tries: Vec<(VirtualTime, NodeId)>,
    /// Outcome of the request.
    pub end: BarEnd,
    /// Whether its answer is right.
    pub verdict: AnswerVerdict,
}

/// Outcome of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BarEnd {
    /// The client got an answer.
    Answered {
        /// Time of the answer.
        at: VirtualTime,
        /// Response of the state machine.
        answer: String,
    },
    /// The request was refused at this time, and had no effect.
    Refused(VirtualTime),
    /// The client was told at this time that the outcome is unknown.
    Unknown(VirtualTime),
    /// The request is pending.
    Waiting,
}

impl BarEnd {
    fn from_call(vtable: &MachineVtable, call: &Call) -> Self {
        match (call.received(), call.ended()) {
            (RequestOutcome::Answer { at, answer }, _) => Self::Answered {
                at,
                answer: vtable.answer_text(answer),
            },
            (RequestOutcome::NoEffect, Some(at)) => Self::Refused(at),
            (RequestOutcome::Nothing, Some(at)) => Self::Unknown(at),
            (RequestOutcome::NoEffect | RequestOutcome::Nothing, None) => Self::Waiting,
        }
    }

    /// Returns when the client could continue, or `None` if it does not know the outcome.
    pub fn at(&self) -> Option<VirtualTime> {
        match self {
            Self::Answered { at, .. } | Self::Refused(at) => Some(*at),
            Self::Unknown(_) | Self::Waiting => None,
        }
    }
}

impl ClientsView {
    /// Returns an empty view that explains why the history is not recorded.
    pub fn unkept(reason: &str) -> Self {
        Self {
            verdict: ClientsVerdict::NotKept(reason.to_owned()),
            ..Self::default()
        }
    }

    /// Returns up to `count` of the latest requests, oldest first. It checks nothing, so it is cheap.
    pub fn latest(world: &Simulation, count: usize) -> Vec<ClientBar> {
        let latest = world.calls().map(|calls| calls.latest(count));
        latest
            .into_iter()
            .flatten()
            .map(|call| to_client_bar(world.machine_vtable(), call))
            .collect()
    }

    /// Returns the view of a world's clients. It is empty unless the world
    /// [records their requests](Simulation::keep_calls).
    pub fn of(world: &Simulation) -> Self {
        Self::from_world(world, to_client_bar)
    }

    /// Like [`of`](Self::of), with `to_bar` to convert each request.
    fn from_world(world: &Simulation, to_bar: ToClientBar) -> Self {
        let Some(calls) = world.calls() else {
            return Self::unkept("what clients see is not kept");
        };

        let mut violations = world.violations().iter();
        let violation = violations.find(|violation| violation.property == Property::ClientsSeeOneLog);
        let has_unknown_outcome = |call: &&Call| call.told() == RequestOutcome::Nothing;
        Self {
            lanes: group_into_lanes(calls, world, to_bar),
            calls: calls.calls.len(),
            unknown: calls.calls.iter().filter(has_unknown_outcome).count(),
            verdict: check_linearizability(world.machine_vtable(), calls),
            witness: violation.map(|violation| violation.detail.clone()),
        }
    }
}

fn to_bar_for_display(vtable: &MachineVtable, call: &Call) -> ClientBar {
    let mut bar = to_client_bar(vtable, call);
    if let Asked::Command(command) = &call.asked
        && let RequestOutcome::Answer { at, answer } = call.received()
        && let Some(answer) = describe_answer_to_label(command, answer)
    {
        bar.end = BarEnd::Answered { at, answer };
    }
    bar
}

impl Simulation {
    /// Like [`ClientsView::latest`], but a request that was repeated after an answer has the outcome of
    /// its latest attempt. That is the attempt which the picture shows.
    #[doc(hidden)]
    pub fn list_latest_attempts(&self, count: usize) -> Vec<ClientBar> {
        let latest = self.calls().map(|calls| calls.latest(count));
        latest
            .into_iter()
            .flatten()
            .map(|call| to_bar_of_latest_attempt(self.machine_vtable(), call))
            .collect()
    }

    /// Like [`ClientsView::of`], but a label such as `hello` shows no error.
    #[doc(hidden)]
    pub fn view_clients_for_display(&self) -> ClientsView {
        ClientsView::from_world(self, to_bar_for_display)
    }
}

fn to_bar_of_latest_attempt(vtable: &MachineVtable, call: &Call) -> ClientBar {
    let mut bar = to_bar_for_display(vtable, call);
    let (BarEnd::Answered { at: answered_at, .. }, [_, .., (retried_at, _)]) = (&bar.end, &call.tries[..])
    else {
        return bar;
    };

    bar.end = match (&call.latest_reply, call.received()) {
        (
            Some((_, ClientAnswer::Done { answer, .. })),
            RequestOutcome::Answer {
                answer: first_answer, ..
            },
        ) if answer == first_answer => return bar,
        // The two answers differ only if a rule is broken.
        (Some((_, ClientAnswer::Done { answer, .. })), _) => BarEnd::Answered {
            at: *answered_at,
            answer: vtable.answer_text(answer),
        },
        // A late answer to an earlier attempt also ends the wait of the retry.
        _ if retried_at < answered_at => return bar,
        (Some((at, ClientAnswer::Unknown)), _) => BarEnd::Unknown(*at),
        (Some((at, _)), _) => BarEnd::Refused(*at),
        (None, _) => BarEnd::Waiting,
    };
    bar
}

fn check_linearizability(vtable: &MachineVtable, calls: &Calls) -> ClientsVerdict {
    if calls.calls.is_empty() {
        return ClientsVerdict::Nothing;
    }
    // The search knows only the key-value store, which has no name.
    let operation_count = calls.calls.len() + calls.earlier.len();
    if vtable.is_custom_machine() || operation_count > SEARCHED_OPERATIONS {
        return ClientsVerdict::Undecided;
    }

    let history = build_operation_history(calls);
    let report = judge(&history, SEARCH_LIMITS);
    match (report.verdict(), report.failures.first()) {
        (Verdict::NotLinearizable, Some(failure)) => {
            ClientsVerdict::NotLinearizable(tell_briefly(&history, failure))
        }
        (Verdict::Linearizable, _) => ClientsVerdict::Linearizable,
        (Verdict::NotLinearizable | Verdict::Undecided, _) => ClientsVerdict::Undecided,
    }
}

/// Groups the latest requests by client. A request without a session goes to the first idle client.
fn group_into_lanes(calls: &Calls, world: &Simulation, to_bar: ToClientBar) -> Vec<ClientLane> {
    let mut in_sessions: BTreeMap<SessionId, Vec<ClientBar>> = BTreeMap::new();
    let mut without_session: Vec<Vec<ClientBar>> = Vec::new();
    for call in calls.calls.iter().rev().take(SHOWN_REQUESTS).rev() {
        let bar = to_bar(world.machine_vtable(), call);
        if let Some((session, _)) = call.place {
            in_sessions.entry(session).or_default().push(bar);
        } else {
            match first_idle_lane(&without_session, call.called) {
                Some(lane) => without_session[lane].push(bar),
                None => without_session.push(vec![bar]),
            }
        }
    }

    let clients = world.clients();
    let in_sessions = in_sessions.into_iter().map(|(session, bars)| ClientLane {
        session: Some(session),
        number: 0,
        next: clients.sessions.get(&session).map(|client| client.next),
        bars,
    });
    let without_session = (1..).zip(without_session).map(|(number, bars)| ClientLane {
        session: None,
        number,
        next: None,
        bars,
    });
    in_sessions.chain(without_session).collect()
}

/// Returns the position of the first lane whose client has no pending request at this time.
fn first_idle_lane(lanes: &[Vec<ClientBar>], at: VirtualTime) -> Option<usize> {
    let is_idle = |bars: &Vec<ClientBar>| {
        let end = bars.last().and_then(|bar| bar.end.at());
        end.is_some_and(|end| end <= at)
    };
    lanes.iter().position(is_idle)
}

fn to_client_bar(vtable: &MachineVtable, call: &Call) -> ClientBar {
    let words = match &call.asked {
        // The Story names a command in the same way.
        Asked::Command(command) => vtable.abbreviated((vtable.describe)(command)),
        Asked::Query(query) => {
            let text = readable(query);
            let key = text.strip_prefix("get ").unwrap_or(&text);
            format!("{key}?")
        }
    };
    ClientBar {
        words,
        serial: call.place.map(|(_, serial)| serial),
        way: call.way,
        is_repeated: call.is_repeated,
        called: call.called,
        tries: call.tries.clone(),
        end: BarEnd::from_call(vtable, call),
        verdict: call.verdict,
    }
}
