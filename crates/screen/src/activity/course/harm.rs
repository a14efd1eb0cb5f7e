//! Judges whether a cluster has broken a promise of Raft. It does not matter which moves led there.

use std::collections::BTreeSet;
use std::slice::from_ref;

use raft_consensus::types::NodeId;
use raft_play_files::__private::RaftGuarantee;
use raft_simulator::__private::explain::{ClusterOutlook, VoterDecision};
use raft_simulator::check::Property;
use raft_simulator::playground::{BarEnd, ClientBar, ClusterView, NodeView, RoleView};

use super::report::SentenceWithLogMarks;
use super::turn_events::{LevelEventJournal, TurnEvent};
use super::wording::{CourseLogEntry, list};
use crate::describe::request;

/// A broken promise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct BrokenGuarantee {
    pub(super) sentence: SentenceWithLogMarks,
    /// The entry that it is about, if that is a single one.
    pub(super) entry: Option<CourseLogEntry>,
    /// The requests whose answers are wrong, as the picture names them, each with what is wrong.
    pub(super) wrong: Vec<(String, String)>,
}

impl BrokenGuarantee {
    fn new(text: impl Into<String>) -> Self {
        Self {
            sentence: SentenceWithLogMarks::new(text),
            entry: None,
            wrong: Vec::new(),
        }
    }

    fn with_answer(mut self, bar: &ClientBar, mistake: &str) -> Self {
        self.wrong.push((request::sent(bar), mistake.to_owned()));
        self
    }

    fn marking(mut self, servers: &[NodeId], entries: &[CourseLogEntry]) -> Self {
        self.sentence = self.sentence.marking(servers, entries);
        self
    }

    /// Marks an entry in the logs that have it, and its place in those of the servers that are `lacking` it.
    fn about(self, entry: Option<&CourseLogEntry>, lacking: &[NodeId], seen: &ClusterView) -> Self {
        let Some(entry) = entry else { return self };
        let holders = seen.nodes.iter().filter(|node| entry.is_in(node));
        let servers: Vec<NodeId> = holders
            .map(|node| node.id)
            .chain(lacking.iter().copied())
            .collect();
        Self {
            entry: Some(entry.clone()),
            ..self.marking(&servers, from_ref(entry))
        }
    }
}

/// A way to win a level: its words in the goal, and the test that ticks them.
type WinCondition = (
    &'static str,
    fn(&ClusterView, &[ClientBar], &LevelEventJournal) -> Option<BrokenGuarantee>,
);

const fn ways(guarantee: RaftGuarantee) -> &'static [WinCondition] {
    match guarantee {
        RaftGuarantee::KeepsWrites => &[
            ("A new leader lacks the write", lacked_by_leader),
            ("all running servers (2 or 3) lack it", lacked_by_all),
        ],
        RaftGuarantee::OneLeader => &[("Two servers win the same term", |seen, _, journal| {
            two_leaders(seen, journal)
        })],
        RaftGuarantee::CompleteLeader => &[(
            "A server wins although it lacks a committed entry",
            |seen, _, _| incomplete_leader(seen),
        )],
        RaftGuarantee::SameEntries => &[(
            "Two servers commit different entries at the same index",
            |seen, _, _| different_entries(seen),
        )],
        RaftGuarantee::FreshReads => &[("A write gets “ok”, and a later read misses it", old_read)],
        RaftGuarantee::Once => &[("x has the same letter twice", |seen, requests, _| {
            repeated_write(seen, requests)
        })],
        RaftGuarantee::Elects => &[(
            "A majority is up and connected, but the vote always splits",
            |seen, _, _| endless_tie(seen),
        )],
        RaftGuarantee::Answers => &[(
            "A majority is connected, but a write fails because their terms differ",
            stalled_write,
        )],
        RaftGuarantee::HasRoom => &[(
            "A write waits for a server that has stopped because its disk is full",
            |seen, requests, _| write_behind_full_disk(seen, requests),
        )],
    }
}

/// Says exactly when a promise is broken.
pub(super) fn goal(guarantee: RaftGuarantee) -> String {
    let words: Vec<&str> = ways(guarantee).iter().map(|(words, _)| *words).collect();
    words.join(", or ")
}

/// Returns how the promise is broken, or `None` if it holds. `requests` are all of the run.
pub(super) fn find(
    guarantee: RaftGuarantee,
    seen: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    ways(guarantee)
        .iter()
        .find_map(|(_, test)| test(seen, requests, journal))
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

/// Returns the entries of the writes that have got their answers, oldest first.
pub(super) fn confirmed_entries(
    journal: &LevelEventJournal,
) -> impl DoubleEndedIterator<Item = &CourseLogEntry> {
    journal.all().filter_map(|(_, event)| match event {
        TurnEvent::Confirmed { entry, .. } => Some(entry),
        _ => None,
    })
}

/// Returns the entry of a write, if a log still has it.
fn entry_of(write: &ClientBar, seen: &ClusterView) -> Option<CourseLogEntry> {
    let mut entries = seen.nodes.iter().flat_map(CourseLogEntry::all_of);
    entries.find(|entry| entry.to_string() == write.words)
}

pub(super) fn is_majority(servers: &[&NodeView], seen: &ClusterView) -> bool {
    2 * servers.len() > seen.nodes.len()
}

/// Returns the running servers that reach each other, if they are a majority.
pub(super) fn connected_majority(seen: &ClusterView) -> Option<Vec<&NodeView>> {
    let outlook = ClusterOutlook::of(seen);
    seen.nodes
        .iter()
        .map(|node| outlook.group(node.id))
        .find(|group| is_majority(group, seen))
}

fn two_leaders(seen: &ClusterView, journal: &LevelEventJournal) -> Option<BrokenGuarantee> {
    let wins: Vec<_> = journal
        .elections()
        .map(|(_, own)| own)
        .filter(|own| own.is_won)
        .collect();
    let mut pairs = wins
        .iter()
        .flat_map(|one| wins.iter().map(move |other| (one, other)));
    let (one, other) =
        pairs.find(|(one, other)| one.term == other.term && one.candidate < other.candidate)?;

    let (leaders, term) = ([one.candidate, other.candidate], one.term);
    let harm = BrokenGuarantee::new(format!(
        "One term has two leaders: {} both won term {term}.",
        list(leaders)
    ));
    let first_entry =
        |id: &NodeId| CourseLogEntry::all_of(seen.node(*id)?).find(|entry| entry.position.term == term);
    let marked = leaders.iter().filter_map(|id| Some((*id, first_entry(id)?)));
    Some(marked.fold(harm, |harm, (id, entry)| harm.marking(&[id], &[entry])))
}

/// Returns the entries that any server has ever committed, in the order of their indices.
pub(super) fn committed_entries(seen: &ClusterView) -> Vec<CourseLogEntry> {
    let of_node = |node| {
        CourseLogEntry::all_of(node).filter(move |entry| seen.is_committed(node, entry.position.index))
    };
    let mut entries: Vec<CourseLogEntry> = seen.nodes.iter().flat_map(of_node).collect();
    entries.sort_by_key(|entry| (entry.position.index, entry.position.term));
    entries.dedup();
    entries
}

/// The checks compare only the first leader of a term with what is committed.
fn incomplete_leader(seen: &ClusterView) -> Option<BrokenGuarantee> {
    let committed = committed_entries(seen);
    seen.leaders().into_iter().find_map(|leader| {
        // A leader may lack what is written after its election.
        let is_missing = |entry: &&CourseLogEntry| entry.position.term < leader.term && !entry.is_in(leader);
        let entry = committed.iter().find(is_missing)?;
        let harm = BrokenGuarantee::new(format!(
            "The new leader {} lacks the committed entry {entry}.",
            leader.id
        ));
        Some(harm.about(Some(entry), &[leader.id], seen))
    })
}

/// Returns each pair of servers with the different entries that they have at one index.
pub(super) fn differences(seen: &ClusterView) -> Vec<[(&NodeView, CourseLogEntry); 2]> {
    let mut pairs = Vec::new();
    for (place, one) in seen.nodes.iter().enumerate() {
        for other in &seen.nodes[place + 1..] {
            let entries = CourseLogEntry::all_of(one)
                .filter_map(|own| Some((CourseLogEntry::at(other, own.position.index)?, own)));
            let different = entries.filter(|(theirs, own)| own != theirs);
            pairs.extend(different.map(|(theirs, own)| [(one, own), (other, theirs)]));
        }
    }
    pairs
}

fn different_entries(seen: &ClusterView) -> Option<BrokenGuarantee> {
    if !seen.broken.contains(&Property::StateMachineSafety.name()) {
        return None;
    }

    // A server that has crashed since has forgotten its marks, but not its entries.
    let is_committed =
        |(node, entry): &(&NodeView, CourseLogEntry)| seen.is_committed(node, entry.position.index);
    let pair = differences(seen)
        .into_iter()
        .find(|pair| pair.iter().all(is_committed));
    Some(match pair {
        Some([(one, own), (other, theirs)]) => {
            let (servers @ [one, other], index) = ([one.id, other.id], own.position.index);
            BrokenGuarantee::new(format!(
                "At index {index}, {one} has committed {own}, but {other} {theirs}."
            ))
            .marking(&servers, &[own])
        }
        None => BrokenGuarantee::new("Two servers have committed different entries."),
    })
}

/// A leader that another one has replaced may lack anything.
fn lacked_by_leader(
    seen: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    let leader = seen.current_leader()?;
    let loss = format!("the leader {} lacks it", leader.id);
    lacked_writes(&[leader], (&loss, "lost"), seen, requests, journal)
}

/// These levels have three servers, so two are a majority.
fn lacked_by_all(
    seen: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    let running: Vec<&NodeView> = seen.nodes.iter().filter(|node| node.is_up()).collect();
    if running.len() < 2 {
        return None;
    }

    let loss = format!(
        "{} are a majority, and run without it",
        list(running.iter().map(|node| node.id))
    );
    lacked_writes(&running, (&loss, "not safe"), seen, requests, journal)
}

/// Tells of the first confirmed write that none of these servers has, and marks the answer of each.
fn lacked_writes(
    servers: &[&NodeView],
    (loss, mark): (&str, &str),
    seen: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    let is_lacked = |write: &&ClientBar| {
        let entries = servers.iter().flat_map(|node| node.log.iter());
        !entries
            .filter_map(|(_, entry)| entry.payload.command())
            .any(|command| *command == write.words)
    };
    let writes: Vec<&ClientBar> = confirmed(requests).filter(is_lacked).collect();
    let words = &writes.first()?.words;

    let entry = confirmed_entries(journal).find(|entry| entry.to_string() == *words);
    let lacking: Vec<NodeId> = servers.iter().map(|node| node.id).collect();
    let harm = BrokenGuarantee::new(format!("{words} got “ok”, but {loss}.")).about(entry, &lacking, seen);
    Some(
        writes
            .iter()
            .fold(harm, |harm, write| harm.with_answer(write, mark)),
    )
}

/// Each write has a higher value than all earlier ones.
fn old_read(
    seen: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    let read = requests.last().filter(|bar| bar.way.is_some())?;
    let BarEnd::Answered { answer, .. } = &read.end else {
        return None;
    };

    let earlier = confirmed(requests).filter(|write| write.end.at() <= Some(read.called));
    let newest = earlier.filter_map(value_of).max()?;
    if answer.parse().ok() >= Some(newest) {
        return None;
    }

    let harm = BrokenGuarantee::new(format!(
        "x={newest} got “ok”, but a later read says that x is {answer}."
    ));
    let entry = confirmed_entries(journal).next_back();
    Some(
        harm.with_answer(read, "old")
            .about(entry, request::receiver(read).as_slice(), seen),
    )
}

/// Each write appends a letter of its own.
fn repeated_write(seen: &ClusterView, requests: &[ClientBar]) -> Option<BrokenGuarantee> {
    let has_letter_twice = |value: &&String| value.chars().collect::<BTreeSet<_>>().len() < value.len();
    let (node, value) = seen.nodes.iter().find_map(|node| {
        let mut values = node.contents.iter().map(|(_, value)| value);
        Some((node, values.find(has_letter_twice)?))
    })?;

    let writes: Vec<CourseLogEntry> = CourseLogEntry::all_of(node)
        .filter(|entry| entry.has_effect)
        .collect();
    let copies = |write: &CourseLogEntry| -> Vec<CourseLogEntry> {
        writes.iter().filter(|own| own.is_like(write)).cloned().collect()
    };
    let twice = writes.iter().map(copies).find(|copies| copies.len() > 1)?;

    let harm = BrokenGuarantee::new(format!("The write {} has counted twice: x is {value}.", twice[0]));
    let shows_it = |bar: &&ClientBar| request::outcome(bar) == *value;
    let wrong = requests.iter().filter(shows_it);
    Some(wrong.fold(harm.marking(&[node.id], &twice), |harm, bar| {
        harm.with_answer(bar, "twice")
    }))
}

pub(super) fn is_candidate(node: &NodeView) -> bool {
    matches!(node.role, RoleView::Candidate { .. })
}

/// Candidates tie for ever if their timers are equally long, and run out before a request can arrive.
fn endless_tie(seen: &ClusterView) -> Option<BrokenGuarantee> {
    let is_in_step = |one: &NodeView, other: &NodeView| {
        let Some((own, theirs)) = one.timer.zip(other.timer) else {
            return false;
        };
        let gap = own
            .deadline
            .since(theirs.deadline)
            .max(theirs.deadline.since(own.deadline));
        is_candidate(other)
            && (one.term, own.duration) == (other.term, theirs.duration)
            && gap < seen.link(one.id, other.id).latency.min()
    };

    let group = connected_majority(seen)?;
    let ties = |node: &&NodeView| group.iter().all(|other| is_in_step(node, other));
    let names = list(group.iter().map(|node| node.id));
    group.iter().any(ties).then(|| {
        BrokenGuarantee::new(format!(
            "{names} tie in every election, so no server can ever win."
        ))
    })
}

/// Returns the connected majority if it has no leader, and one of its servers has ignored another's election.
pub(super) fn failed_election<'s>(
    seen: &'s ClusterView,
    journal: &LevelEventJournal,
) -> Option<Vec<&'s NodeView>> {
    let group = connected_majority(seen)?;
    let has = |id: NodeId| group.iter().any(|node| node.id == id);
    let is_ignored = journal.elections().any(|(_, election)| {
        let mut ballots = election.exchanges.iter();
        group
            .iter()
            .any(|node| node.id == election.candidate && is_candidate(node))
            && ballots.any(|(id, exchange)| has(*id) && exchange.reply == Some(VoterDecision::Ignored))
    });
    (is_ignored && !seen.leaders().iter().any(|leader| has(leader.id))).then_some(group)
}

/// Returns the latest write that waits at a server.
pub(super) fn waiting_at(server: NodeId, requests: &[ClientBar]) -> Option<&ClientBar> {
    let waits = |bar: &&ClientBar| bar.end == BarEnd::Waiting && request::receiver(bar) == Some(server);
    requests.iter().rfind(waits)
}

/// The latest move was a whole turn ago, which is enough for a correct cluster.
fn stalled_write(
    seen: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    if let Some(group) = failed_election(seen, journal) {
        let write = requests
            .last()
            .filter(|bar| !matches!(bar.end, BarEnd::Answered { .. }))?;
        let names = list(group.iter().map(|node| node.id));
        let harm = BrokenGuarantee::new(format!(
            "{} gets no “ok”, and {names} can't elect a leader.",
            write.words
        ));
        return Some(harm.about(entry_of(write, seen).as_ref(), &[], seen));
    }

    let leader = *seen.leaders().first()?;
    let write = waiting_at(leader.id, requests)
        .filter(|_| is_majority(&ClusterOutlook::of(seen).group(leader.id), seen))?;
    let harm = BrokenGuarantee::new(format!(
        "{} gets no answer, though {} can reach a majority.",
        write.words, leader.id
    ));
    Some(harm.about(entry_of(write, seen).as_ref(), &[], seen))
}

pub(super) fn has_full_disk(node: &NodeView) -> bool {
    node.failure.is_some() && node.disk.room.is_some()
}

/// A restart does not help: the server gets the rest of the log, and stops again.
fn write_behind_full_disk(seen: &ClusterView, requests: &[ClientBar]) -> Option<BrokenGuarantee> {
    let leader = seen.current_leader()?;
    let write = waiting_at(leader.id, requests)?;
    let is_reached = |node: &&NodeView| !ClusterOutlook::of(seen).faults().is_cut(leader.id, node.id);
    let full = seen
        .nodes
        .iter()
        .filter(is_reached)
        .find(|node| has_full_disk(node))?;

    let mut group = ClusterOutlook::of(seen).group(leader.id);
    let lacks_majority = !is_majority(&group, seen);
    group.push(full);
    let harm = BrokenGuarantee::new(format!(
        "{} gets no “ok”: it needs {}, whose disk is full.",
        write.words, full.id
    ));
    (lacks_majority && is_majority(&group, seen))
        .then(|| harm.about(entry_of(write, seen).as_ref(), &[], seen))
}
