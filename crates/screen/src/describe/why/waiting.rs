//! Why a request still waits. That is no event, so the faults of the moment tell it.

use std::collections::BTreeSet;
use std::time::Duration;

use super::subject::wins_before;
use crate::cluster::story::Story;
use crate::explain::{Fault, FaultKind, Lifeline, Standing, list_of};
use crate::story::Request;
use crate::types::{Configuration, NodeId};

/// A healthy cluster commits within this time.
const USUAL_TIME: Duration = Duration::from_millis(40);
/// The number of lines in which the latest attempt to elect a leader is searched.
const RECENT_LINES: usize = 200;

/// The obstacle of a request.
pub(super) struct Wait {
    /// A clause that can follow `because`.
    pub(super) words: String,
    /// The lines that have caused it, by their positions in the trace. The main one is first.
    pub(super) causes: Vec<u64>,
    /// False if the request only needs its usual time.
    pub(super) is_stuck: bool,
}

/// Returns the leader with the highest term.
pub(super) fn newest_leader(lifelines: &[Lifeline]) -> Option<&Lifeline> {
    let leaders = lifelines.iter().filter(|own| own.standing == Standing::Leader);
    leaders.max_by_key(|own| own.term)
}

/// Returns the server that has appended a request, or else the one that has got it.
pub(super) fn server_of(story: &Story, request: &Request) -> Option<NodeId> {
    let appended = request
        .lines
        .appended
        .and_then(|line| story.chronicle().line_of(line));
    let leader = appended.and_then(|line| story[line].node);
    leader.or(request.node).or_else(|| {
        let sent = story.chronicle().line_of(request.lines.sent)?;
        Some(newest_leader(&story.meaning(sent).lifelines)?.id)
    })
}

/// Returns the configuration that decides about a request. If it is unknown, all servers vote.
pub(super) fn members_of(request: &Request, lifelines: &[Lifeline]) -> Configuration {
    let known = request.members.as_deref().cloned();
    known.unwrap_or_else(|| Configuration::of_voters(lifelines.iter().map(|own| own.id)))
}

impl Wait {
    fn stuck(words: String, causes: impl IntoIterator<Item = u64>) -> Self {
        Self {
            words,
            causes: causes.into_iter().collect(),
            is_stuck: true,
        }
    }

    /// Returns why a request waits after this line.
    pub(super) fn of(story: &Story, request: &Request, line: usize) -> Self {
        let (now, names) = (story.meaning(line), story.names());
        let server = server_of(story, request);
        let own = now.lifelines.iter().find(|own| Some(own.id) == server);
        if let Some(id) = server
            && let Some(frozen) = now.faults.find(&FaultKind::Frozen(id))
        {
            return Self::stuck(format!("{} is frozen", names.of(id)), frozen.origin);
        }

        let term = request.entry.as_ref().map(|entry| entry.position.term);
        let still_leads =
            |own: &&Lifeline| own.standing == Standing::Leader && term.is_none_or(|term| term == own.term);
        let Some(leader) = own.filter(still_leads).or_else(|| newest_leader(&now.lifelines)) else {
            return Self::without_leader(story, request, line);
        };

        // A follower has forwarded it, and gets no answer.
        let forwarder = server.filter(|id| *id != leader.id && request.entry.is_none());
        if let Some(id) = forwarder {
            let mut blocking = now
                .faults
                .blocking(id, leader.id)
                .chain(now.faults.blocking(leader.id, id));
            if let Some(fault) = blocking.next() {
                let words = format!("{} can't reach the leader {}", names.of(id), names.of(leader.id));
                return Self::stuck(words, fault.origin);
            }
        }
        Self::at_leader(story, request, leader, line)
    }

    fn without_leader(story: &Story, request: &Request, line: usize) -> Self {
        let chronicle = story.chronicle();
        let since = request.lines.appended.unwrap_or(request.lines.sent);
        let since = chronicle.line_of(since).unwrap_or(0).min(line);

        // Its leader has led without a break until it fell.
        let server = server_of(story, request);
        let leads = |own: &Lifeline| Some(own.id) == server && own.standing == Standing::Leader;
        let meanings = &chronicle.meanings()[since..=line];
        let led = meanings.partition_point(|meaning| meaning.lifelines.iter().any(leads));
        let fall = (1..meanings.len())
            .contains(&led)
            .then(|| story[since + led].ordinal);

        let mut recent = (since..=line).rev().take(RECENT_LINES);
        let obstacle = recent.find_map(|line| story.meaning(line).cause.timeout()?.obstacle);
        Self::stuck(
            "there is no leader to commit it".to_owned(),
            fall.into_iter().chain(obstacle),
        )
    }

    fn at_leader(story: &Story, request: &Request, leader: &Lifeline, line: usize) -> Self {
        let (now, names) = (story.meaning(line), story.names());
        let name = names.of(leader.id);
        let members = members_of(request, &now.lifelines);

        let reach = now.faults.reach(leader.id, &members);
        if !reach.is_enough {
            let others: Vec<NodeId> = reach
                .reached
                .iter()
                .copied()
                .filter(|id| *id != leader.id)
                .collect();
            let words = match others[..] {
                [] => format!("{name} can reach no other voter"),
                _ => format!("{name} can reach only {}", list_of(names, &others)),
            };
            return Self::stuck(words, reach.origins);
        }

        if let Some(newer) = newest_leader(&now.lifelines).filter(|newer| newer.term > leader.term) {
            let words = format!("{name} doesn't know yet that {} leads now", names.of(newer.id));
            let win = wins_before(story, line + 1).next();
            return Self::stuck(words, win.map(|(_, line)| story[line].ordinal));
        }
        if request.is_withheld() {
            let words = format!("{name} may not count the copies of an entry of an earlier term");
            return Self::stuck(words, None);
        }

        // Only the voters without a copy can still help. If all have one, their responses are late.
        let lacking: BTreeSet<NodeId> = &reach.reached - &request.holders;
        let slowing = |voters: &BTreeSet<NodeId>| -> Option<&Fault> {
            let faults = voters
                .iter()
                .flat_map(|voter| now.faults.slowing(leader.id, *voter));
            faults.max_by_key(|fault| (matches!(fault.kind, FaultKind::Loss(..)), fault.origin))
        };
        match slowing(&lacking).or_else(|| slowing(&reach.reached)) {
            Some(fault) => Self {
                is_stuck: story[line].at.since(request.at) > USUAL_TIME,
                ..Self::stuck(slowness(fault).to_owned(), fault.origin)
            },
            None => Self {
                words: "its messages are still on their way".to_owned(),
                causes: Vec::new(),
                is_stuck: false,
            },
        }
    }
}

fn slowness(fault: &Fault) -> &'static str {
    match fault.kind {
        FaultKind::Loss(..) => "messages are lost, and must be sent again",
        FaultKind::DiskLatency(..) => "a server answers only after its slow disk has saved",
        FaultKind::Intercepted(..) => "a message is held",
        _ => "the network is slow",
    }
}
