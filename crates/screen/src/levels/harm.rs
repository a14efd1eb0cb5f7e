//! Detects whether a cluster has broken a guarantee of Raft, whichever moves led there.

use std::collections::BTreeSet;
use std::slice::from_ref;

use raft_consensus::types::NodeId;
use raft_play_files::teaching::course::level::RaftGuarantee;
use raft_simulator::check::Property;
use raft_simulator::explain::phrases::join_with_and;
use raft_simulator::explain::{ClusterOutlook, ElectionAttempt, VoterDecision};
use raft_simulator::playground::{BarEnd, ClientBar, ClusterView, NodeView, RoleView};

use super::report::SentenceWithLogMarks;
use super::turn_events::{LevelEventJournal, TurnEvent};
use super::wording::{CourseLogEntry, node_ids};
use crate::describe::request;

/// The harm that wins a level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BrokenGuarantee {
    pub(crate) sentence: SentenceWithLogMarks,
    /// The affected entry, if there is a single one.
    pub(super) entry: Option<CourseLogEntry>,
    /// The picture's name for each request with a wrong answer, and a label that says what is
    /// wrong.
    pub(crate) wrong_answers: Vec<(String, String)>,
}

impl BrokenGuarantee {
    fn new(text: impl Into<String>) -> Self {
        Self {
            sentence: SentenceWithLogMarks::new(text),
            entry: None,
            wrong_answers: Vec::new(),
        }
    }

    fn add_wrong_answer(&mut self, client_request: &ClientBar, label: &str) {
        self.wrong_answers
            .push((request::describe_request(client_request), label.to_owned()));
    }

    fn with_log_marks(mut self, servers: &[NodeId], entries: &[CourseLogEntry]) -> Self {
        self.sentence = self.sentence.with_log_marks(servers, entries);
        self
    }

    /// Sets the affected entry. Marks it in the logs that have it, and marks its index in the logs
    /// of `lacking_servers`. Does nothing if `entry` is `None`.
    fn with_affected_entry(
        self,
        entry: Option<&CourseLogEntry>,
        lacking_servers: &[NodeId],
        cluster: &ClusterView,
    ) -> Self {
        let Some(entry) = entry else { return self };

        let mut marked_servers = node_ids(cluster.nodes.iter().filter(|node| entry.is_in_log_of(node)));
        marked_servers.extend_from_slice(lacking_servers);
        Self {
            entry: Some(entry.clone()),
            ..self.with_log_marks(&marked_servers, from_ref(entry))
        }
    }
}

/// A way to win a level.
struct WinCondition {
    /// The condition as the level's goal states it.
    description: &'static str,
    detect: fn(&ClusterView, &[ClientBar], &LevelEventJournal) -> Option<BrokenGuarantee>,
}

/// Returns the conditions that win a level about this guarantee. Any one of them is enough.
const fn win_conditions(guarantee: RaftGuarantee) -> &'static [WinCondition] {
    match guarantee {
        RaftGuarantee::KeepsWrites => &[
            WinCondition {
                description: "A new leader lacks the write",
                detect: detect_write_missing_from_leader,
            },
            WinCondition {
                description: "all running servers (2 or 3) lack it",
                detect: detect_write_missing_from_running_servers,
            },
        ],
        RaftGuarantee::OneLeader => &[WinCondition {
            description: "Two servers win the same term",
            detect: |cluster, _, journal| detect_two_leaders_in_term(cluster, journal),
        }],
        RaftGuarantee::CompleteLeader => &[WinCondition {
            description: "A server wins although it lacks a committed entry",
            detect: |cluster, _, _| detect_incomplete_leader(cluster),
        }],
        RaftGuarantee::SameEntries => &[WinCondition {
            description: "Two servers commit different entries at the same index",
            detect: |cluster, _, _| detect_conflicting_commits(cluster),
        }],
        RaftGuarantee::FreshReads => &[WinCondition {
            description: "A write gets “ok”, and a later read misses it",
            detect: detect_stale_read,
        }],
        RaftGuarantee::Once => &[WinCondition {
            description: "x has the same letter twice",
            detect: |cluster, requests, _| detect_write_applied_twice(cluster, requests),
        }],
        RaftGuarantee::Elects => &[WinCondition {
            description: "A majority is up and connected, but the vote always splits",
            detect: |cluster, _, _| detect_endless_split_vote(cluster),
        }],
        RaftGuarantee::Answers => &[WinCondition {
            description: "A majority is connected, but a write fails because their terms differ",
            detect: detect_stalled_write,
        }],
        RaftGuarantee::HasRoom => &[WinCondition {
            description: "A write waits for a server that has stopped because its disk is full",
            detect: |cluster, requests, _| detect_write_blocked_by_full_disk(cluster, requests),
        }],
    }
}

/// Says exactly when a guarantee counts as broken, e.g. `Two servers win the same term`.
pub(crate) fn describe_win_conditions(guarantee: RaftGuarantee) -> String {
    let conditions = win_conditions(guarantee).iter();
    let descriptions: Vec<&str> = conditions.map(|condition| condition.description).collect();
    descriptions.join(", or ")
}

/// Returns how the guarantee is broken, or `None` if it holds. `requests` must be all requests of
/// the run.
pub(super) fn find_broken_guarantee(
    guarantee: RaftGuarantee,
    cluster: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    win_conditions(guarantee)
        .iter()
        .find_map(|condition| (condition.detect)(cluster, requests, journal))
}

/// Returns the number that a write assigns to `x`, e.g. 7 for `x=7`.
pub(super) fn parse_written_value(write: &ClientBar) -> Option<u64> {
    write.words.strip_prefix("x=")?.parse().ok()
}

/// Only a read has a `way`.
pub(super) fn is_read(client_request: &ClientBar) -> bool {
    client_request.way.is_some()
}

/// True for a write whose client has got its answer.
pub(super) fn is_confirmed_write(client_request: &ClientBar) -> bool {
    !is_read(client_request) && matches!(client_request.end, BarEnd::Answered { .. })
}

/// Returns the entries of the writes that have got their answers, oldest first.
pub(super) fn confirmed_entries(
    journal: &LevelEventJournal,
) -> impl DoubleEndedIterator<Item = &CourseLogEntry> {
    journal
        .events_with_move_numbers()
        .filter_map(|(_, event)| match event {
            TurnEvent::Confirmed { entry, .. } => Some(entry),
            _ => None,
        })
}

/// Returns the entry of a write, if any log still has it.
fn find_entry_of_write(write: &ClientBar, cluster: &ClusterView) -> Option<CourseLogEntry> {
    let mut entries = cluster.nodes.iter().flat_map(CourseLogEntry::iter_log);
    entries.find(|entry| entry.to_string() == write.words)
}

pub(super) fn is_majority(servers: &[&NodeView], cluster: &ClusterView) -> bool {
    2 * servers.len() > cluster.nodes.len()
}

/// True if a server acts as a leader, even if another leader has a higher term.
pub(super) fn is_leader(server: NodeId, cluster: &ClusterView) -> bool {
    cluster.leaders().iter().any(|leader| leader.id == server)
}

pub(super) fn is_candidate(node: &NodeView) -> bool {
    matches!(node.role, RoleView::Candidate { .. })
}

/// Returns the running servers that reach each other, if they are a majority.
pub(super) fn find_connected_majority(cluster: &ClusterView) -> Option<Vec<&NodeView>> {
    let outlook = ClusterOutlook::from_cluster(cluster);
    cluster
        .nodes
        .iter()
        .map(|node| outlook.find_connected_servers(node.id))
        .find(|group| is_majority(group, cluster))
}

/// Reports e.g. `One term has two leaders: S1 and S2 both won term 2.`
fn detect_two_leaders_in_term(cluster: &ClusterView, journal: &LevelEventJournal) -> Option<BrokenGuarantee> {
    let wins: Vec<&ElectionAttempt> = journal.elections().filter(|election| election.is_won).collect();

    // Comparing the IDs excludes the win itself, and names the lower server first.
    let (win, rival_win) = wins.iter().find_map(|win| {
        let rival_win = wins
            .iter()
            .find(|other| other.term == win.term && other.candidate > win.candidate)?;
        Some((win, rival_win))
    })?;

    let leaders = [win.candidate, rival_win.candidate];
    let term = win.term;
    let mut harm = BrokenGuarantee::new(format!(
        "One term has two leaders: {} both won term {term}.",
        join_with_and(leaders)
    ));

    // Mark each leader's first entry of that term.
    for leader in leaders {
        if let Some(node) = cluster.node(leader)
            && let Some(entry) = CourseLogEntry::iter_log(node).find(|entry| entry.position.term == term)
        {
            harm = harm.with_log_marks(&[leader], &[entry]);
        }
    }
    Some(harm)
}

/// Returns the entries that any server has ever committed, in the order of their indices.
pub(super) fn committed_entries(cluster: &ClusterView) -> Vec<CourseLogEntry> {
    let mut entries = Vec::new();
    for node in &cluster.nodes {
        let is_committed = |entry: &CourseLogEntry| cluster.is_committed(node, entry.position.index);
        entries.extend(CourseLogEntry::iter_log(node).filter(is_committed));
    }

    entries.sort_by_key(|entry| (entry.position.index, entry.position.term));
    entries.dedup();
    entries
}

/// Reports e.g. `The new leader S3 lacks the committed entry x=2.`
///
/// The simulator's check is not enough here, because it examines only the first leader of a term.
fn detect_incomplete_leader(cluster: &ClusterView) -> Option<BrokenGuarantee> {
    let committed = committed_entries(cluster);
    cluster.leaders().into_iter().find_map(|leader| {
        // A leader may lack entries that were written after its election.
        let missing_entry = committed
            .iter()
            .find(|entry| entry.position.term < leader.term && !entry.is_in_log_of(leader))?;

        let harm = BrokenGuarantee::new(format!(
            "The new leader {} lacks the committed entry {missing_entry}.",
            leader.id
        ));
        Some(harm.with_affected_entry(Some(missing_entry), &[leader.id], cluster))
    })
}

/// Returns each conflict between two logs: both servers, each with its entry at the same index.
pub(super) fn find_log_conflicts(cluster: &ClusterView) -> Vec<[(&NodeView, CourseLogEntry); 2]> {
    let mut conflicts = Vec::new();
    for (node_index, node) in cluster.nodes.iter().enumerate() {
        for other_node in &cluster.nodes[node_index + 1..] {
            for entry in CourseLogEntry::iter_log(node) {
                if let Some(other_entry) = CourseLogEntry::from_log_at(other_node, entry.position.index)
                    && other_entry != entry
                {
                    conflicts.push([(node, entry), (other_node, other_entry)]);
                }
            }
        }
    }
    conflicts
}

/// Reports e.g. `At index 2, S1 has committed x=2, but S2 the no-op of term 2.`
fn detect_conflicting_commits(cluster: &ClusterView) -> Option<BrokenGuarantee> {
    if !cluster.broken.contains(&Property::StateMachineSafety.name()) {
        return None;
    }

    // A server that has crashed since has forgotten its commit index, but not its entries.
    let is_committed =
        |(node, entry): &(&NodeView, CourseLogEntry)| cluster.is_committed(node, entry.position.index);
    let committed_conflict = find_log_conflicts(cluster)
        .into_iter()
        .find(|conflict| conflict.iter().all(is_committed));
    let Some([(node, entry), (other_node, other_entry)]) = committed_conflict else {
        return Some(BrokenGuarantee::new(
            "Two servers have committed different entries.",
        ));
    };

    let harm = BrokenGuarantee::new(format!(
        "At index {}, {} has committed {entry}, but {} {other_entry}.",
        entry.position.index, node.id, other_node.id
    ));
    Some(harm.with_log_marks(&[node.id, other_node.id], &[entry]))
}

/// Reports e.g. `x=2 got “ok”, but the leader S3 lacks it.`
fn detect_write_missing_from_leader(
    cluster: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    // Only the current leader counts. A leader that another one has replaced may lack anything.
    let leader = cluster.current_leader()?;
    let loss_clause = format!("the leader {} lacks it", leader.id);
    detect_writes_missing_from(&[leader], &loss_clause, "lost", cluster, requests, journal)
}

/// Reports e.g. `x=2 got “ok”, but S2 and S3 are a majority, and run without it.`
fn detect_write_missing_from_running_servers(
    cluster: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    // These levels have three servers, so two are a majority.
    let running: Vec<&NodeView> = cluster.nodes.iter().filter(|node| node.is_up()).collect();
    if running.len() < 2 {
        return None;
    }

    let names = join_with_and(running.iter().map(|node| node.id));
    let loss_clause = format!("{names} are a majority, and run without it");
    detect_writes_missing_from(&running, &loss_clause, "not safe", cluster, requests, journal)
}

/// Finds the confirmed writes that none of `servers` has. The sentence names the first of them, and
/// ends with `loss_clause`. The answers of all of them are labelled with `answer_label`.
fn detect_writes_missing_from(
    servers: &[&NodeView],
    loss_clause: &str,
    answer_label: &str,
    cluster: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    let is_in_any_log = |write: &ClientBar| {
        let entries = servers.iter().flat_map(|node| node.log.iter());
        let mut commands = entries.filter_map(|(_, entry)| entry.payload.command());
        commands.any(|command| *command == write.words)
    };
    let lost_writes: Vec<&ClientBar> = requests
        .iter()
        .filter(|write| is_confirmed_write(write) && !is_in_any_log(write))
        .collect();

    let write_name = &lost_writes.first()?.words;
    let lost_entry = confirmed_entries(journal).find(|entry| entry.to_string() == *write_name);
    let lacking_servers = node_ids(servers.iter().copied());

    let mut harm = BrokenGuarantee::new(format!("{write_name} got “ok”, but {loss_clause}."))
        .with_affected_entry(lost_entry, &lacking_servers, cluster);
    for write in lost_writes {
        harm.add_wrong_answer(write, answer_label);
    }
    Some(harm)
}

/// Reports e.g. `x=2 got “ok”, but a later read says that x is 1.`
fn detect_stale_read(
    cluster: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    let read = requests.last().filter(|last_request| is_read(last_request))?;
    let BarEnd::Answered { answer, .. } = &read.end else {
        return None;
    };

    // Each write has a higher value than all earlier ones, so a lower answer is stale.
    let newest_value = requests
        .iter()
        .filter(|write| is_confirmed_write(write) && write.end.at() <= Some(read.called))
        .filter_map(parse_written_value)
        .max()?;
    let is_fresh = answer.parse::<u64>().is_ok_and(|value| value >= newest_value);
    if is_fresh {
        return None;
    }

    let mut harm = BrokenGuarantee::new(format!(
        "x={newest_value} got “ok”, but a later read says that x is {answer}."
    ));
    harm.add_wrong_answer(read, "old");

    let missed_entry = confirmed_entries(journal).next_back();
    let answering_server = request::last_receiver(read);
    Some(harm.with_affected_entry(missed_entry, answering_server.as_slice(), cluster))
}

/// Reports e.g. `The write #1 x+b has counted twice: x is abb.`
fn detect_write_applied_twice(cluster: &ClusterView, requests: &[ClientBar]) -> Option<BrokenGuarantee> {
    // Each write appends a different letter, so a repeated letter is a repeated write.
    let has_repeated_letter = |value: &str| value.chars().collect::<BTreeSet<_>>().len() < value.len();
    let (node, value) = cluster.nodes.iter().find_map(|node| {
        let (_, value) = node
            .contents
            .iter()
            .find(|(_, value)| has_repeated_letter(value))?;
        Some((node, value))
    })?;

    let duplicates = find_duplicated_write(node)?;
    let mut harm = BrokenGuarantee::new(format!(
        "The write {} has counted twice: x is {value}.",
        duplicates[0]
    ))
    .with_log_marks(&[node.id], &duplicates);

    for client_request in requests {
        if request::describe_outcome(client_request) == *value {
            harm.add_wrong_answer(client_request, "twice");
        }
    }
    Some(harm)
}

/// Returns all entries of the first write that a server's log has more than once.
fn find_duplicated_write(node: &NodeView) -> Option<Vec<CourseLogEntry>> {
    let writes: Vec<CourseLogEntry> = CourseLogEntry::iter_log(node)
        .filter(|entry| entry.has_effect)
        .collect();
    let copies_of = |write: &CourseLogEntry| -> Vec<CourseLogEntry> {
        writes
            .iter()
            .filter(|other| other.has_same_command(write))
            .cloned()
            .collect()
    };
    writes.iter().map(copies_of).find(|copies| copies.len() > 1)
}

/// Reports e.g. `S2 and S3 tie in every election, so no server can ever win.`
fn detect_endless_split_vote(cluster: &ClusterView) -> Option<BrokenGuarantee> {
    let majority = find_connected_majority(cluster)?;
    let ties_with_all = |node: &NodeView| majority.iter().all(|rival| ties_forever(node, rival, cluster));
    if !majority.iter().any(|node| ties_with_all(node)) {
        return None;
    }

    let names = join_with_and(node_ids(majority));
    Some(BrokenGuarantee::new(format!(
        "{names} tie in every election, so no server can ever win."
    )))
}

/// True if `rival` is a candidate that always starts its next election before the request of `node`
/// arrives. That needs timers of the same length, which expire less than one message delay apart.
fn ties_forever(node: &NodeView, rival: &NodeView, cluster: &ClusterView) -> bool {
    let (Some(timer), Some(rival_timer)) = (node.timer, rival.timer) else {
        return false;
    };

    let earlier_deadline = timer.deadline.min(rival_timer.deadline);
    let later_deadline = timer.deadline.max(rival_timer.deadline);
    is_candidate(rival)
        && node.term == rival.term
        && timer.duration == rival_timer.duration
        && later_deadline.since(earlier_deadline) < cluster.link(node.id, rival.id).latency.min()
}

/// Returns the connected majority if it has no leader, and one of its servers has ignored the vote
/// request of one of its candidates.
pub(super) fn find_majority_with_failed_election<'s>(
    cluster: &'s ClusterView,
    journal: &LevelEventJournal,
) -> Option<Vec<&'s NodeView>> {
    let majority = find_connected_majority(cluster)?;
    let find_member = |server: NodeId| majority.iter().find(|node| node.id == server);

    let has_leader = cluster
        .leaders()
        .iter()
        .any(|leader| find_member(leader.id).is_some());
    if has_leader {
        return None;
    }

    let has_failed_election = journal.elections().any(|election| {
        let is_still_candidate = find_member(election.candidate).is_some_and(|node| is_candidate(node));
        let is_ignored = election.exchanges.iter().any(|(voter, exchange)| {
            find_member(*voter).is_some() && exchange.reply == Some(VoterDecision::Ignored)
        });
        is_still_candidate && is_ignored
    });
    has_failed_election.then_some(majority)
}

/// Returns the latest write that waits for an answer from `server`.
pub(super) fn find_waiting_write(server: NodeId, requests: &[ClientBar]) -> Option<&ClientBar> {
    requests
        .iter()
        .rfind(|write| write.end == BarEnd::Waiting && request::last_receiver(write) == Some(server))
}

/// Reports e.g. `x=2 gets no answer, though S1 can reach a majority.`
///
/// The latest move was a whole turn ago, so a correct cluster would have answered by now.
fn detect_stalled_write(
    cluster: &ClusterView,
    requests: &[ClientBar],
    journal: &LevelEventJournal,
) -> Option<BrokenGuarantee> {
    let harm_to_write = |write: &ClientBar, text: String| {
        let entry = find_entry_of_write(write, cluster);
        BrokenGuarantee::new(text).with_affected_entry(entry.as_ref(), &[], cluster)
    };

    // Either the majority can't elect a leader.
    if let Some(majority) = find_majority_with_failed_election(cluster, journal) {
        let write = requests.last()?;
        if matches!(write.end, BarEnd::Answered { .. }) {
            return None;
        }

        let names = join_with_and(node_ids(majority));
        let text = format!("{} gets no “ok”, and {names} can't elect a leader.", write.words);
        return Some(harm_to_write(write, text));
    }

    // Or a leader reaches a majority, and still can't commit.
    let leader = *cluster.leaders().first()?;
    let write = find_waiting_write(leader.id, requests)?;
    let reachable = ClusterOutlook::from_cluster(cluster).find_connected_servers(leader.id);
    if !is_majority(&reachable, cluster) {
        return None;
    }

    let text = format!(
        "{} gets no answer, though {} can reach a majority.",
        write.words, leader.id
    );
    Some(harm_to_write(write, text))
}

/// True if a server with a disk of limited size has stopped by itself.
pub(super) fn has_full_disk(node: &NodeView) -> bool {
    node.failure.is_some() && node.disk.room.is_some()
}

/// Reports e.g. `x=17 gets no “ok”: it needs S3, whose disk is full.`
///
/// A restart does not help: the server gets the rest of the log, and stops again.
fn detect_write_blocked_by_full_disk(
    cluster: &ClusterView,
    requests: &[ClientBar],
) -> Option<BrokenGuarantee> {
    let leader = cluster.current_leader()?;
    let write = find_waiting_write(leader.id, requests)?;
    let outlook = ClusterOutlook::from_cluster(cluster);
    let full_node = cluster
        .nodes
        .iter()
        .find(|node| !outlook.faults().is_cut(leader.id, node.id) && has_full_disk(node))?;

    // The full disk is to blame only if that one server would complete the leader's majority.
    let mut reachable = outlook.find_connected_servers(leader.id);
    if is_majority(&reachable, cluster) {
        return None;
    }
    reachable.push(full_node);
    if !is_majority(&reachable, cluster) {
        return None;
    }

    let harm = BrokenGuarantee::new(format!(
        "{} gets no “ok”: it needs {}, whose disk is full.",
        write.words, full_node.id
    ));
    let entry = find_entry_of_write(write, cluster);
    Some(harm.with_affected_entry(entry.as_ref(), &[], cluster))
}
