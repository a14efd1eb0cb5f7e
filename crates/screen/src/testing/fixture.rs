//! Hand-built cluster states, stories and views for tests. They cover the situations that the
//! screen must show well, and need no simulator.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, Configuration, Entries, Entry, Envelope, LogIndex, LogPosition,
    Message, NodeId, RequestVote, RequestVoteResponse, Round, Term, VirtualTime, WriteSequence,
};
use raft_consensus::{Log, Probe, ReplicationState};
use raft_server::machine::SessionTable;
use raft_server::node::Routes;
use raft_simulator::check::Outline;
use raft_simulator::playground::{
    Clock, ClusterView, Condition, DiskView, Mark, MessageId, MessageView, NodeView, PeerView, RoleView,
    Settings, StoryLine, TimerView, Unknown, Weight, Whereabouts, Why,
};

use crate::cluster::backend::Banner;
use crate::cluster::story::Story;
use crate::input::keymap::{KeyGroup, KeyHint};
use crate::state::view::{Notes, Pace, Selection, View};

pub fn id(number: u64) -> NodeId {
    NodeId::new(number)
}

pub fn ids(numbers: impl IntoIterator<Item = u64>) -> BTreeSet<NodeId> {
    numbers.into_iter().map(NodeId::new).collect()
}

pub fn index(number: u64) -> LogIndex {
    LogIndex::new(number)
}

/// Returns the time `number` microseconds after the start.
pub fn time_from_micros(number: u64) -> VirtualTime {
    VirtualTime::from_nanos(number * 1000)
}

/// Returns an entry. The command `"-"` means a no-op.
fn entry(term: u64, command: &str) -> Entry {
    let term = Term::new(term);
    match command {
        "-" => Entry::noop(term),
        command => Entry::command(term, Bytes::copy_from_slice(command.as_bytes())),
    }
}

/// Builds consecutive entries from pairs of term and command.
fn entries_from(first_index: u64, terms_and_commands: &[(u64, &str)]) -> Entries {
    let entries: Vec<Entry> = terms_and_commands
        .iter()
        .map(|&(term, command)| entry(term, command))
        .collect();
    Entries::new(index(first_index), entries)
}

/// Builds a log from pairs of term and command.
fn build_log(terms_and_commands: &[(u64, &str)]) -> Log {
    Log::of(Configuration::default(), entries_from(1, terms_and_commands))
}

/// Builds a running follower whose whole log is durable, committed and applied.
fn build_follower(number: u64, term: u64, leader: Option<u64>, log: Log, now: VirtualTime) -> NodeView {
    // Each server gets a different election timeout, and a different elapsed share of it.
    let duration = Duration::from_millis(180 + 20 * number);
    let elapsed_percent = u32::try_from((number * 37) % 90).unwrap();
    let elapsed = duration * elapsed_percent / 100;

    let last = log.last_index();
    NodeView {
        id: id(number),
        condition: Condition::Up,
        role: RoleView::Follower {
            leader: leader.map(NodeId::new),
        },
        term: Term::new(term),
        vote: leader.map(NodeId::new),
        log,
        commit: last,
        applied: last,
        durable: last,
        snapshot: None,
        taking: None,
        incoming: None,
        writes: Vec::new(),
        timer: Some(TimerView {
            deadline: now.after(duration.checked_sub(elapsed).unwrap()),
            duration,
        }),
        contents: vec![("x".to_owned(), "2".to_owned())],
        sessions: SessionTable::default(),
        clock: Clock::default(),
        routes: Routes::default(),
        backlog: 0,
        failure: None,
        disk: DiskView::default(),
        unknown: Unknown::default(),
        unreachable: None,
    }
}

/// Returns a leader's view of a follower to which it streams entries.
fn replicating_peer(number: u64, match_index: u64, next_index: u64) -> (NodeId, PeerView) {
    let view = PeerView {
        matched: index(match_index),
        next: index(next_index),
        flow: ReplicationState::Replicate {
            in_flight: VecDeque::new(),
        },
    };
    (id(number), view)
}

/// Returns a leader's view of a follower that hasn't answered its probe yet.
fn probed_peer(number: u64, match_index: u64, next_index: u64) -> (NodeId, PeerView) {
    let view = PeerView {
        matched: index(match_index),
        next: index(next_index),
        flow: ReplicationState::Probe(Probe::Awaiting),
    };
    (id(number), view)
}

/// Turns `node` into a leader whose next heartbeat is due in 20 ms.
fn make_leader(node: &mut NodeView, peers: impl IntoIterator<Item = (NodeId, PeerView)>, now: VirtualTime) {
    node.vote = Some(node.id);
    node.role = RoleView::Leader {
        transfer: None,
        lease_end: None,
        peers: peers.into_iter().collect(),
    };
    node.timer = Some(TimerView {
        deadline: now.after(Duration::from_millis(20)),
        duration: Duration::from_millis(50),
    });
}

/// Builds a cluster of these nodes, with a healthy network and no messages.
fn build_cluster(now: VirtualTime, nodes: Vec<NodeView>) -> ClusterView {
    ClusterView {
        now,
        seed: 42,
        settings: Settings::default(),
        nodes,
        messages: Vec::new(),
        cut: BTreeSet::new(),
        links: BTreeMap::new(),
        partition: Vec::new(),
        election_timeouts: BTreeMap::new(),
        replaced_disks: BTreeSet::new(),
        trace_hash: 7,
        broken: Vec::new(),
        gossip: BTreeMap::new(),
        delivered: 0,
        committed: Outline::default(),
        is_observed: false,
    }
}

/// Adds a message in flight. `permille` is how much of its way it has travelled, in thousandths.
pub fn add_message_in_flight(
    cluster: &mut ClusterView,
    from: u64,
    to: u64,
    term: u64,
    message: Message,
    permille: u64,
) {
    let latency_nanos = 13_000_000;
    let sent = cluster
        .now
        .nanos()
        .saturating_sub(latency_nanos * permille / 1000);
    cluster.messages.push(MessageView {
        id: MessageId(cluster.messages.len() as u64),
        envelope: Envelope {
            from: id(from),
            to: id(to),
            term: Term::new(term),
            message,
        },
        sent: VirtualTime::from_nanos(sent),
        due: VirtualTime::from_nanos(sent + latency_nanos),
        whereabouts: Whereabouts::OnTheWire,
    });
}

/// Builds a request whose entries, pairs of term and command, follow the given previous entry.
fn append_entries((previous_index, previous_term): (u64, u64), entries: &[(u64, &str)]) -> Message {
    Message::AppendEntries(AppendEntries {
        previous: LogPosition::new(index(previous_index), Term::new(previous_term)),
        entries: entries_from(previous_index + 1, entries),
        commit: index(previous_index),
        round: Round::default(),
    })
}

/// Partitions the cluster and cuts all links between the groups, as the simulator does.
fn partition_cluster(cluster: &mut ClusterView, groups: &[&[u64]]) {
    cluster.partition = groups.iter().map(|group| ids(group.iter().copied())).collect();
    for group in &cluster.partition {
        for other in &cluster.partition {
            if group == other {
                continue;
            }
            for &from in group {
                cluster.cut.extend(other.iter().map(|&to| (from, to)));
            }
        }
    }
}

/// A cluster that has just started.
pub fn fresh_cluster(count: u64) -> ClusterView {
    let now = time_from_micros(42_000);
    let nodes = (1..=count).map(|number| build_follower(number, 0, None, Log::default(), now));
    let mut nodes: Vec<_> = nodes.collect();
    for node in &mut nodes {
        node.contents.clear();
    }
    build_cluster(now, nodes)
}

/// S1 leads, everything is committed, and heartbeats are in flight.
pub fn stable_cluster(count: u64) -> ClusterView {
    let now = time_from_micros(3_400_000);
    let entries = [(1, "-"), (1, "x=1"), (1, "y=2")];
    let mut nodes: Vec<_> = (1..=count)
        .map(|number| build_follower(number, 1, Some(1), build_log(&entries), now))
        .collect();
    let peers = (2..=count).map(|number| replicating_peer(number, 3, 4));
    make_leader(&mut nodes[0], peers, now);

    let mut cluster = build_cluster(now, nodes);
    for number in 2..=count {
        add_message_in_flight(
            &mut cluster,
            1,
            number,
            1,
            append_entries((3, 1), &[]),
            150 * number % 1000,
        );
    }
    cluster
}

/// S2 is a candidate. S4 has granted its vote, and S5's refusal is in flight.
pub fn cluster_in_election(count: u64) -> ClusterView {
    let mut cluster = stable_cluster(count);
    cluster.messages.clear();
    for node in &mut cluster.nodes {
        node.role = RoleView::Follower { leader: None };
    }
    cluster.nodes[0].condition = Condition::Down;
    cluster.nodes[0].timer = None;
    cluster.nodes[0].commit = index(0);
    let candidate = &mut cluster.nodes[1];
    candidate.term = Term::new(2);
    candidate.vote = Some(id(2));
    candidate.role = RoleView::Candidate {
        granted: ids([2]),
        refused: BTreeSet::new(),
    };
    let request = RequestVote {
        origin: raft_consensus::types::ElectionOrigin::Timeout,
        last: LogPosition::new(index(3), Term::new(1)),
    };
    add_message_in_flight(&mut cluster, 2, 1, 2, Message::RequestVote(request), 500);
    add_message_in_flight(&mut cluster, 2, 3, 2, Message::RequestVote(request), 700);
    if count >= 5 {
        add_message_in_flight(
            &mut cluster,
            4,
            2,
            2,
            Message::RequestVoteResponse(RequestVoteResponse::Granted),
            300,
        );
        add_message_in_flight(
            &mut cluster,
            5,
            2,
            2,
            Message::RequestVoteResponse(RequestVoteResponse::Refused),
            600,
        );
    }
    cluster
}

/// Two leaders in a partitioned network: S1 in term 3 with S2, and S3 in term 4 with S4 and S5.
pub fn minority_leader() -> ClusterView {
    let now = time_from_micros(12_402_000);
    let old = [(1, "-"), (1, "x=1"), (3, "-"), (3, "x=2"), (3, "x=3")];
    let new = [(1, "-"), (1, "x=1"), (3, "-"), (3, "x=2"), (4, "-"), (4, "x=4")];
    let mut nodes = vec![
        build_follower(1, 3, None, build_log(&old), now),
        build_follower(2, 3, Some(1), build_log(&old), now),
        build_follower(3, 4, None, build_log(&new), now),
        build_follower(4, 4, Some(3), build_log(&new[..5]), now),
        build_follower(5, 4, Some(3), build_log(&new[..5]), now),
    ];
    for node in &mut nodes {
        node.commit = index(4);
        node.applied = index(4);
    }

    let old_leader_peers = [
        replicating_peer(2, 5, 6),
        probed_peer(3, 4, 6),
        probed_peer(4, 4, 6),
        probed_peer(5, 4, 6),
    ];
    make_leader(&mut nodes[0], old_leader_peers, now);

    // S3 has committed its no-op, and is still writing entry 6 to its disk.
    let new_leader_peers = [
        probed_peer(1, 0, 5),
        probed_peer(2, 0, 5),
        replicating_peer(4, 5, 7),
        replicating_peer(5, 5, 7),
    ];
    make_leader(&mut nodes[2], new_leader_peers, now);
    nodes[2].commit = index(5);
    nodes[2].applied = index(5);
    nodes[2].durable = index(5);
    nodes[2].writes = vec![(WriteSequence::new(9), now.after(Duration::from_micros(600)))];

    let mut cluster = build_cluster(now, nodes);
    partition_cluster(&mut cluster, &[&[1, 2], &[3, 4, 5]]);
    add_message_in_flight(&mut cluster, 3, 4, 4, append_entries((5, 4), &[(4, "x=4")]), 400);
    add_message_in_flight(&mut cluster, 3, 5, 4, append_entries((5, 4), &[(4, "x=4")]), 300);
    add_message_in_flight(&mut cluster, 1, 2, 3, append_entries((5, 3), &[]), 500);
    let through = index(5);
    add_message_in_flight(
        &mut cluster,
        2,
        1,
        3,
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched {
            through,
            round: Round::default(),
        }),
        300,
    );
    cluster
}

/// One link is cut in both directions and one in a single direction. One server is frozen, and one
/// has failed.
pub fn cluster_with_faults() -> ClusterView {
    let mut cluster = stable_cluster(5);
    cluster
        .cut
        .extend([(id(1), id(3)), (id(3), id(1)), (id(1), id(4))]);
    cluster.nodes[1].condition = Condition::Frozen;
    cluster.nodes[1].backlog = 3;
    let failed = &mut cluster.nodes[4];
    failed.condition = Condition::Down;
    failed.role = RoleView::Follower { leader: None };
    failed.timer = None;
    failed.commit = index(0);
    failed.failure = Some("disk full while syncing".to_owned());
    cluster
}

/// A partition into three groups. One of them is a single server.
pub fn cluster_in_three_groups() -> ClusterView {
    let mut cluster = stable_cluster(7);
    partition_cluster(&mut cluster, &[&[1, 2, 3], &[4], &[5, 6, 7]]);
    cluster
}

/// Logs with many entries, and values that don't fit into a cell.
pub fn cluster_with_long_logs(length: u64) -> ClusterView {
    let now = time_from_micros(99_000_000);
    let entry_at = |number: u64| match number % 10 {
        0 => entry(number / 10 + 1, "-"),
        7 => entry(number / 10 + 1, "name=a-value-that-goes-on-and-on"),
        _ => entry(number / 10 + 1, &format!("k={number}")),
    };
    let entries: Vec<Entry> = (0..length).map(entry_at).collect();
    let entries = Entries::new(index(1), entries);
    let term = length / 10 + 1;
    let mut nodes: Vec<_> = (1..=5)
        .map(|number| {
            build_follower(
                number,
                term,
                Some(1),
                Log::of(Configuration::default(), entries.clone()),
                now,
            )
        })
        .collect();

    // S5 lags behind, and the last two entries aren't committed.
    nodes[4].log.truncate_from(index(length.saturating_sub(8).max(1)));
    nodes[4].durable = nodes[4].log.last_index();
    for node in &mut nodes {
        node.commit = node.commit.min(index(length.saturating_sub(2)));
    }

    let peers = (2..=5).map(|number| replicating_peer(number, length, length + 1));
    make_leader(&mut nodes[0], peers, now);
    build_cluster(now, nodes)
}

/// A cluster with many messages in flight.
pub fn busy_cluster(count: u64, messages: u64) -> ClusterView {
    let mut cluster = stable_cluster(count);
    for number in 0..messages {
        let from = number % count + 1;
        let to = (number * 7 + 1) % count + 1;
        if from != to {
            let message = append_entries((2, 1), &[(1, "y=2")]);
            add_message_in_flight(&mut cluster, from, to, 1, message, number * 131 % 1000);
        }
    }
    cluster
}

/// Builds a story line. All lines get the same "Why?" explanation.
fn build_story_line(
    at_millis: u64,
    node: u64,
    short: &str,
    long: &str,
    mark: Option<Mark>,
    weight: Weight,
) -> StoryLine {
    StoryLine {
        at: time_from_micros(at_millis * 1000),
        ordinal: at_millis,
        node: Some(id(node)),
        short: short.to_owned(),
        long: long.to_owned(),
        mark,
        weight,
        why: Why {
            rule: "A leader counts copies only for entries of its own term.".to_owned(),
            values: vec![
                "entry 5 is of term 4, the leader's own".to_owned(),
                "acknowledged, so on the disks of: S3 S4 S5".to_owned(),
            ],
            section: "§5.4.2".to_owned(),
            otherwise: "With fewer than 3 of 5, or for an entry of an earlier term, it would have waited."
                .to_owned(),
            index: Some(index(5)),
        },
        made: None,
    }
}

/// A routine story line of S1 with this time and text.
#[cfg(test)]
pub fn story_line(at_nanos: u64, text: &str) -> StoryLine {
    StoryLine {
        at: VirtualTime::from_nanos(at_nanos),
        ..build_story_line(0, 1, text, text, None, Weight::Routine)
    }
}

/// An empty story.
pub static EMPTY_STORY: Story = Story::new();

/// The story of [`minority_leader`].
pub fn minority_leader_story() -> Story {
    let lines = vec![
        build_story_line(
            312,
            1,
            "S1 leads term 1: votes S1 S2 S5",
            "S1 leads term 1: votes S1 S2 S5, 3 of 5",
            Some(Mark::Leader),
            Weight::Turn,
        ),
        build_story_line(
            4_120,
            1,
            "S1 commits 2: 3 of 5 voters",
            "S1 commits 2: 3 of 5 voters acknowledged it (§5.4.2)",
            Some(Mark::Commit),
            Weight::Turn,
        ),
        build_story_line(
            8_000,
            1,
            "you partition S1 S2 | S3 S4 S5",
            "you partition the network: S1 S2 | S3 S4 S5",
            Some(Mark::Cut),
            Weight::Act,
        ),
        build_story_line(
            12_303,
            3,
            "S3 timed out: candidate, term 4",
            "S3 timed out after 187 ms of silence: candidate, term 4",
            Some(Mark::Election),
            Weight::Turn,
        ),
        build_story_line(
            12_329,
            4,
            "S4 votes for S3: equal logs",
            "S4 votes for S3: both logs end with 4 (term 3)",
            None,
            Weight::Step,
        ),
        build_story_line(
            12_330,
            3,
            "S3 leads term 4: votes S3 S4 S5",
            "S3 leads term 4, elected by S3 S4 S5 (3 of 5)",
            Some(Mark::Leader),
            Weight::Turn,
        ),
        build_story_line(
            12_330,
            3,
            "S3 appends 5 (no-op, term 4)",
            "S3 appends 5 (no-op, term 4)",
            None,
            Weight::Step,
        ),
        build_story_line(
            12_356,
            4,
            "S4 has 5 (no-op) on disk",
            "S4 has 5 (no-op) on disk",
            None,
            Weight::Step,
        ),
        build_story_line(
            12_357,
            3,
            "S3 commits 5: 3 of 5 voters",
            "S3 commits 5: 3 of 5 voters acknowledged it (§5.4.2)",
            Some(Mark::Commit),
            Weight::Turn,
        ),
        build_story_line(
            12_402,
            3,
            "you propose x=4 at S3",
            "you propose x=4 at S3",
            None,
            Weight::Act,
        ),
        build_story_line(
            12_402,
            3,
            "S3 appends 6 (x=4), not on disk",
            "S3 appends 6 (x=4) and sends it. It is not on disk yet",
            None,
            Weight::Step,
        ),
    ];
    lines.into()
}

/// A paused view with S3 selected and notes.
pub fn paused_view() -> View {
    View {
        selection: Selection::Node(id(3)),
        pace: Pace::Paused,
        notes: Notes {
            steps: [
                "Minority leader 3/5: two leaders now. Press 1 n, then 3 n. Which value commits? Predict, then \
                 run.",
                "x=4: S3 has a majority on its side.",
            ]
            .map(Into::into)
            .to_vec(),
            ..Notes::default()
        },
        title: Some("minority-leader".to_owned()),
        ..View::default()
    }
}

/// A view with a violated safety property.
pub fn view_with_violation() -> View {
    View {
        violation: Some(Banner {
            property: "Leader Completeness".to_owned(),
            detail: "S5 leads term 5 without entry 2, which was committed in term 2".to_owned(),
            at: time_from_micros(12_402_000),
        }),
        ..paused_view()
    }
}

fn hint(keys: &str, description: &str, group: KeyGroup) -> KeyHint {
    KeyHint {
        keys: keys.to_owned(),
        what: description.to_owned(),
        group,
    }
}

/// Hints for the key bar.
pub fn key_bar_hints() -> Vec<KeyHint> {
    vec![
        hint("Space", "run", KeyGroup::Time),
        hint("↓", "next", KeyGroup::Time),
        hint("0-9", "node", KeyGroup::Look),
        hint("n", "propose", KeyGroup::Node),
        hint("c", "crash", KeyGroup::Node),
        hint("f", "freeze", KeyGroup::Node),
        hint("p", "part", KeyGroup::Network),
        hint("x", "link", KeyGroup::Network),
        hint("h", "heal", KeyGroup::Network),
        hint("-+", "speed", KeyGroup::Time),
        hint(":", "all", KeyGroup::Rest),
        hint("?", "help", KeyGroup::Rest),
    ]
}

/// A long list of keys for the help.
pub fn help_hints() -> Vec<KeyHint> {
    vec![
        hint("Space", "run, pause", KeyGroup::Time),
        hint("↓ . j", "run to the next line of the story", KeyGroup::Time),
        hint("- +", "slower, faster", KeyGroup::Time),
        hint("a", "automatic speed", KeyGroup::Time),
        hint("1-9 ← →", "pick a node", KeyGroup::Node),
        hint("0", "the leader; again: the other one", KeyGroup::Node),
        hint("n N", "propose the next value, a typed one", KeyGroup::Node),
        hint("c", "crash: memory is lost", KeyGroup::Node),
        hint("C", "power cut: unsynced writes too", KeyGroup::Node),
        hint("r", "bring back, thaw", KeyGroup::Node),
        hint("f", "freeze", KeyGroup::Node),
        hint("g", "fire its timer now", KeyGroup::Node),
        hint("t T", "tie, spread election timers", KeyGroup::Timers),
        hint("p", "part the cluster in groups", KeyGroup::Network),
        hint("x 4", "cut or mend the link to S4", KeyGroup::Network),
        hint("X 4", "the same, one way", KeyGroup::Network),
        hint("h", "heal all", KeyGroup::Network),
        hint("Enter", "why the newest line", KeyGroup::Look),
        hint("z", "zoom a view", KeyGroup::Look),
        hint("PgDn PgUp", "next, previous note", KeyGroup::Look),
        hint("Esc", "close; follow the leader", KeyGroup::Look),
        hint("[ ]", "scroll the logs", KeyGroup::Look),
        hint("s o", "save, open", KeyGroup::Rest),
        hint(":", "all commands", KeyGroup::Rest),
        hint("?", "this help", KeyGroup::Rest),
        hint("q", "quit; the cluster is kept as `last`", KeyGroup::Rest),
    ]
}
