//! Judges whether a cluster has broken a promise of Raft. It does not matter which moves led there.

use std::collections::BTreeSet;

use crate::check::Property;
use crate::describe::request;
use crate::playground::{BarEnd, ClientBar, NodeView, RoleView, Snapshot};
use crate::teaching::Promise;

/// A broken promise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Harm {
    pub(super) sentence: String,
    /// The requests whose answers are wrong, as the picture names them, each with what is wrong.
    pub(super) wrong: Vec<(String, String)>,
}

impl Harm {
    fn new(sentence: impl Into<String>) -> Self {
        Self {
            sentence: sentence.into(),
            wrong: Vec::new(),
        }
    }

    fn with_answer(mut self, bar: &ClientBar, mistake: &str) -> Self {
        self.wrong.push((request::sent(bar), mistake.to_owned()));
        self
    }
}

/// Returns how the promise is broken, or `None` if it holds. `requests` are all of the run.
pub(super) fn find(promise: Promise, seen: &Snapshot, requests: &[ClientBar]) -> Option<Harm> {
    let violated = |property: Property, sentence| {
        seen.broken
            .contains(&property.name())
            .then(|| Harm::new(sentence))
    };

    match promise {
        Promise::KeepsWrites => {
            let losses = confirmed(requests).filter_map(|write| lost_write(write, seen));
            losses.reduce(|mut first, other| {
                first.wrong.extend(other.wrong);
                first
            })
        }
        Promise::OneLeader => violated(Property::ElectionSafety, "One term has two leaders."),
        Promise::CompleteLeader => incomplete_leader(seen).or_else(|| {
            violated(
                Property::LeaderCompleteness,
                "A new leader has lacked a committed entry.",
            )
        }),
        Promise::SameEntries => violated(
            Property::StateMachineSafety,
            "Two servers have committed different entries.",
        ),
        Promise::FreshReads => old_read(requests),
        Promise::Once => repeated_write(seen, requests),
        Promise::Elects => endless_tie(seen),
        Promise::Answers => waiting_write(seen, requests),
    }
}

/// Returns the number that a write gives to `x`.
pub(super) fn value_of(write: &ClientBar) -> Option<u64> {
    write.words.strip_prefix("x=")?.parse().ok()
}

fn confirmed(requests: &[ClientBar]) -> impl Iterator<Item = &ClientBar> {
    requests
        .iter()
        .filter(|bar| bar.way.is_none() && matches!(bar.end, BarEnd::Answered { .. }))
}

fn is_majority(servers: &[&NodeView], seen: &Snapshot) -> bool {
    2 * servers.len() > seen.nodes.len()
}

/// Returns the running servers that a server can reach, with itself.
fn group_of<'s>(node: &NodeView, seen: &'s Snapshot) -> Vec<&'s NodeView> {
    let is_reached = |other: &&NodeView| other.is_up() && !seen.cut.contains(&(node.id, other.id));
    seen.nodes.iter().filter(is_reached).collect()
}

/// A leader of an earlier term may lack anything.
fn newest_leaders(seen: &Snapshot) -> impl Iterator<Item = &NodeView> {
    let is_newest = |leader: &&NodeView| seen.nodes.iter().all(|node| node.term <= leader.term);
    seen.leaders().into_iter().filter(is_newest)
}

/// The checks compare only the first leader of a term with what is committed.
fn incomplete_leader(seen: &Snapshot) -> Option<Harm> {
    let lacks_entry = |leader: &&NodeView| {
        let is_missing =
            |other: &NodeView| leader.log.term_at(other.commit) != other.log.term_at(other.commit);
        seen.nodes.iter().any(is_missing)
    };
    let leader = newest_leaders(seen).find(lacks_entry)?;
    Some(Harm::new(format!(
        "The new leader {} lacks a committed entry.",
        leader.id
    )))
}

fn lost_write(write: &ClientBar, seen: &Snapshot) -> Option<Harm> {
    let words = &write.words;
    let lacks_it = |node: &&NodeView| {
        let mut commands = node.log.iter().filter_map(|(_, entry)| entry.payload.command());
        !commands.any(|command| command == words)
    };

    let running: Vec<&NodeView> = seen.nodes.iter().filter(|node| node.is_up()).collect();
    let (loss, mark) = match newest_leaders(seen).find(lacks_it) {
        Some(leader) => (format!("the leader {} lacks it", leader.id), "lost"),
        None if is_majority(&running, seen) && running.iter().all(lacks_it) => {
            ("a majority runs without it".to_owned(), "not safe")
        }
        None => return None,
    };
    Some(Harm::new(format!("{words} got “ok”, but {loss}.")).with_answer(write, mark))
}

/// Each write has a higher value than all earlier ones.
fn old_read(requests: &[ClientBar]) -> Option<Harm> {
    let read = requests.last().filter(|bar| bar.way.is_some())?;
    let BarEnd::Answered { answer, .. } = &read.end else {
        return None;
    };

    let earlier = confirmed(requests).filter(|write| write.end.at() <= Some(read.called));
    let newest = earlier.filter_map(value_of).max()?;
    let sentence = format!("x={newest} got “ok”, but a later read says that x is {answer}.");
    (answer.parse().ok() < Some(newest)).then(|| Harm::new(sentence).with_answer(read, "old"))
}

/// Each write appends a letter of its own.
fn repeated_write(seen: &Snapshot, requests: &[ClientBar]) -> Option<Harm> {
    let mut values = seen.nodes.iter().flat_map(|node| &node.contents);
    let (_, value) = values.find(|(_, value)| value.chars().collect::<BTreeSet<_>>().len() < value.len())?;

    let harm = Harm::new(format!("One write has counted twice: x is {value}."));
    let shows_it = |bar: &&ClientBar| request::outcome(bar) == *value;
    Some(
        requests
            .iter()
            .filter(shows_it)
            .fold(harm, |harm, bar| harm.with_answer(bar, "twice")),
    )
}

/// Candidates tie for ever if their timers are equally long, and run out before a request can arrive.
fn endless_tie(seen: &Snapshot) -> Option<Harm> {
    let is_in_step = |one: &NodeView, other: &NodeView| {
        let Some((own, theirs)) = one.timer.zip(other.timer) else {
            return false;
        };
        let gap = own
            .deadline
            .since(theirs.deadline)
            .max(theirs.deadline.since(own.deadline));
        matches!(other.role, RoleView::Candidate { .. })
            && (one.term, own.duration) == (other.term, theirs.duration)
            && gap < seen.link(one.id, other.id).latency.min()
    };
    let ties = |node: &NodeView| {
        let group = group_of(node, seen);
        is_majority(&group, seen) && group.iter().all(|other| is_in_step(node, other))
    };

    let has_tie = seen.nodes.iter().any(|node| node.is_up() && ties(node));
    has_tie.then(|| Harm::new("No server can ever win."))
}

/// The latest move was a whole turn ago, which is enough for a correct cluster.
fn waiting_write(seen: &Snapshot, requests: &[ClientBar]) -> Option<Harm> {
    let leader = *seen.leaders().first()?;
    let waits = |bar: &&ClientBar| bar.end == BarEnd::Waiting && request::receiver(bar) == Some(leader.id);
    let write = requests.iter().rfind(waits)?;

    let sentence = format!("{} waits, though {} reaches a majority.", write.words, leader.id);
    is_majority(&group_of(leader, seen), seen).then(|| Harm::new(sentence))
}
