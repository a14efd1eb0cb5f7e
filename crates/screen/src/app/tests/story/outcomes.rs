//! Checks each row of the Story, at the moment when it appears or changes, against the simulator,
//! which knows nothing about the Story.

#[path = "../../../../tests/common/actions.rs"]
pub(crate) mod actions;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogPosition, NodeId, ProposalId};
use raft_simulator::explain::story::{
    RequestStatus, RowContent, StoryHistory, TrackedRequest, unstyled_sentence_text,
};
use raft_simulator::explain::{LifelineRole, LifelineServerState, RequestAnswer, RequestContent};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    BarEnd, ClusterView, Command, Condition, NodeView, RoleView, StepTime as _, TimedCommand,
};

use crate::cluster::backend::ClusterBackend;
use crate::describe::signs::{LifelineSign, RowLifelineSigns};
use crate::state::action::Action;
use crate::testing::{Keyboard, new_world};

/// Enters 60 random commands at random times, and returns those that the session has recorded.
fn random_commands(nodes: u64, seed: u64) -> Vec<TimedCommand> {
    let mut random = Random::new(seed, 0);
    let mut keyboard = Keyboard::new(nodes, seed);
    keyboard.run_command("speed 1");
    for turn in 0..60 {
        for _ in 0..random.below(6) {
            keyboard.app.update(Action::Run);
            keyboard.app.tick(Duration::from_millis(random.below(100)));
        }
        let nodes = keyboard.app.cluster().nodes.len() as u64;
        keyboard.run_command(&actions::action(&mut random, nodes, turn));
    }
    keyboard.app.workspace.run.commands().to_vec()
}

/// Everything that the screen shows of a row.
#[derive(Clone, Debug, PartialEq)]
struct DisplayedRow {
    text: String,
    signs: BTreeMap<NodeId, LifelineSign>,
    lifelines: Vec<LifelineServerState>,
}

/// Returns the rows as they look after the first `line_count` lines of the story.
fn display_rows(history: &StoryHistory, line_count: usize) -> Vec<DisplayedRow> {
    let display_row = |row: usize| DisplayedRow {
        text: unstyled_sentence_text(&history.rows().all()[row].sentence_variants(line_count)[0]),
        signs: RowLifelineSigns::for_row(history, row, line_count).of_server,
        lifelines: history.lifelines_beside_row(row, line_count).to_vec(),
    };
    (0..history.count_begun_rows(line_count))
        .map(display_row)
        .collect()
}

fn is_committed(entry: LogPosition, cluster: &ClusterView) -> bool {
    cluster.committed.term_at(entry.index) == Some(entry.term)
}

/// Returns true if `node` has `entry` in its log or in its snapshot.
fn has_copy(node: &NodeView, entry: LogPosition, cluster: &ClusterView) -> bool {
    if entry.index < node.log.base().index {
        return is_committed(entry, cluster);
    }
    node.log.term_at(entry.index) == Some(entry.term)
}

/// A server that is not down. If one of these changes, the Story closes its rows.
#[derive(PartialEq)]
struct LiveServer {
    id: NodeId,
    /// The server's configuration if it is a leader, and `None` otherwise.
    leader_configuration: Option<String>,
}

fn live_servers(cluster: &ClusterView) -> Vec<LiveServer> {
    let to_live_server = |node: &NodeView| {
        let is_leader = matches!(node.role, RoleView::Leader { .. });
        LiveServer {
            id: node.id,
            leader_configuration: is_leader.then(|| node.log.configuration().to_string()),
        }
    };
    cluster
        .nodes
        .iter()
        .filter(|node| node.condition != Condition::Down)
        .map(to_live_server)
        .collect()
}

/// Compares the Story with the cluster after each event of a run.
struct StoryChecker {
    world: ClusterBackend,
    history: StoryHistory,
    /// The rows after the last event.
    rows: Vec<RowContent>,
    /// The first rows, which must never change.
    closed: Vec<DisplayedRow>,
    /// The live servers after the last event.
    servers: Vec<LiveServer>,
    /// The requests that the Story has reported as lost or doomed.
    lost: BTreeSet<ProposalId>,
}

impl StoryChecker {
    /// Adds the world's new story lines, and checks the rows that they change. `is_fault` is true
    /// after a command other than a request.
    fn check_new_lines(&mut self, is_fault: bool) {
        let new_lines = self.world.drain_narrated_lines();
        if new_lines.is_empty() {
            return;
        }
        for line in new_lines {
            self.history.push(line);
        }

        let cluster = self.world.snapshot();
        let rows = self.history.rows().all();
        let is_new = |row: &usize| self.rows.get(*row) != Some(rows[*row].latest_content());
        let changed: Vec<usize> = (0..rows.len()).filter(is_new).collect();
        for &row in &changed {
            assert!(
                row >= self.closed.len(),
                "a closed row has changed: {}",
                rows[row].describe_final_state()
            );
            self.check_row(row, &cluster);
        }

        let servers = live_servers(&cluster);
        if is_fault || servers != self.servers {
            let mut displayed = display_rows(&self.history, self.history.lines().len());
            assert_eq!(displayed[..self.closed.len()], self.closed);

            // Close the earlier rows. The last one stays open if it may report this very change.
            let is_continued =
                changed.contains(&self.rows.len().wrapping_sub(1)) || rows.len() == self.rows.len();
            displayed.truncate(self.rows.len() - usize::from(is_continued));
            self.closed = displayed;
        }
        self.servers = servers;

        self.rows.resize(rows.len(), RowContent::Results(Vec::new()));
        for row in changed {
            self.rows[row] = rows[row].latest_content().clone();
        }
        self.check_story_is_complete(&cluster);
    }

    /// Checks the lifeline signs, the repair and the requests of a row that is new or has changed.
    fn check_row(&self, row: usize, cluster: &ClusterView) {
        let line_count = self.history.lines().len();
        let content = self.history.rows().all()[row].latest_content();
        let entry = content
            .requests()
            .last()
            .and_then(|request| request.entry.as_ref());

        let lifelines = self.history.lifelines_beside_row(row, line_count);
        for (id, sign) in RowLifelineSigns::for_row(&self.history, row, line_count).of_server {
            if sign == LifelineSign::User {
                continue;
            }
            let node = cluster.node(id).unwrap();
            let has_line = lifelines
                .iter()
                .any(|lifeline| lifeline.id == id && lifeline.role != LifelineRole::Down);
            assert_eq!(has_line, sign != LifelineSign::Stop, "{id} {content:?}");

            let is_true = match (sign, content.winner()) {
                (LifelineSign::Stop, _) => node.condition == Condition::Down,
                // The server has failed in this very step, which a later row reports.
                _ if node.failure.is_some() => true,
                (LifelineSign::Win, Some(won)) => {
                    node.term == won.term && matches!(node.role, RoleView::Leader { .. })
                }
                (LifelineSign::Vote, Some(won)) => node.term > won.term || node.vote == Some(won.id),
                (LifelineSign::Commit, _) => node.commit >= entry.unwrap().position.index,
                (LifelineSign::Copy | LifelineSign::OpenCopy, _) => {
                    has_copy(node, entry.unwrap().position, cluster)
                }
                (LifelineSign::Snapshot, _) => node.snapshot.is_some(),
                _ => node.condition != Condition::Down,
            };
            assert!(is_true, "{id} {sign:?} {content:?}");
        }

        if let RowContent::Repair(repair) = content
            && repair.done_at.is_some()
        {
            let follower = cluster.node(repair.follower).unwrap();
            assert!(
                cluster
                    .leaders()
                    .iter()
                    .all(|leader| leader.id != follower.id && leader.term <= follower.term),
                "{repair:?}"
            );
        }
        for request in content.requests() {
            self.check_request(request, cluster);
        }
    }

    /// Checks the answer of a request, and the list of servers that have its entry.
    fn check_request(&self, request: &TrackedRequest, cluster: &ClusterView) {
        if let (RequestContent::Write(name), Some(answer)) = (&request.content, &request.answer) {
            let bars = self.world.requests(usize::MAX);
            let bar = bars.iter().find(|bar| bar.words == *name).unwrap();
            let is_same = matches!(
                (answer, &bar.end),
                (RequestAnswer::Done(_), BarEnd::Answered { .. })
                    | (RequestAnswer::Refused, BarEnd::Refused(_))
                    | (RequestAnswer::Unknown, BarEnd::Unknown(_))
            );
            assert!(is_same, "{request:?} {bar:?}");
            assert!(
                request.entry.as_ref().is_none_or(|entry| entry.name == *name),
                "{request:?}"
            );
        }

        // While a server writes, its log in memory differs from that on its disk.
        let Some(entry) = &request.entry else { return };
        let LogPosition { index, term } = entry.position;
        let owner = cluster
            .nodes
            .iter()
            .find(|node| node.log.term_at(index) == Some(term));
        let below_logs = owner.map(|owner| cluster.holders(owner, index));
        for node in cluster
            .nodes
            .iter()
            .filter(|node| node.is_up() && node.writes.is_empty())
        {
            let has_copy = has_copy(node, entry.position, cluster);
            assert!(
                below_logs
                    .as_ref()
                    .is_none_or(|holders| holders.contains(&node.id) == has_copy),
                "{} {request:?}",
                node.id
            );
            assert_eq!(
                request.holders.contains(&node.id),
                has_copy,
                "{} {request:?}",
                node.id
            );
        }
    }

    /// Checks that the Story has missed nothing: its last lifelines, its election winners and the
    /// latest status of each request must match the cluster.
    fn check_story_is_complete(&mut self, cluster: &ClusterView) {
        let last = &self.history.rows().all().last().unwrap().lifelines;
        let drawn = last.iter().filter(|lifeline| lifeline.role != LifelineRole::Down);
        let drawn: Vec<_> = drawn
            .map(|lifeline| (lifeline.id, lifeline.role == LifelineRole::Leader))
            .collect();
        let real: Vec<_> = self
            .servers
            .iter()
            .map(|server| (server.id, server.leader_configuration.is_some()))
            .collect();
        assert_eq!(drawn, real);

        for leader in cluster.leaders() {
            let wins = self.rows.iter().filter_map(RowContent::winner);
            assert_eq!(
                wins.filter(|won| (won.id, won.term) == (leader.id, leader.term))
                    .count(),
                1
            );
        }

        let requests = self.rows.iter().flat_map(RowContent::requests);
        let latest: BTreeMap<_, _> = requests.map(|request| (request.id, request)).collect();

        let is_waiting = |request: &&&TrackedRequest| {
            matches!(request.content, RequestContent::Read(..)) && request.status() == RequestStatus::Pending
        };
        let bars = self.world.requests(usize::MAX);
        let waiting = bars
            .iter()
            .filter(|bar| bar.way.is_some() && bar.end == BarEnd::Waiting);
        assert_eq!(latest.values().filter(is_waiting).count(), waiting.count());

        for (id, request) in latest {
            let Some(entry) = &request.entry else { continue };
            let status = request.status();
            assert_eq!(
                status == RequestStatus::Committed,
                is_committed(entry.position, cluster),
                "{request:?}"
            );

            if matches!(status, RequestStatus::Doomed | RequestStatus::Lost) {
                self.lost.insert(id);
            } else {
                assert!(!self.lost.contains(&id), "a loss is final: {request:?}");
                let is_decided = cluster.committed.term_at(entry.position.index).is_some();
                assert_eq!(is_decided, status == RequestStatus::Committed, "{request:?}");
            }
        }
    }
}

/// Plays one random run per seed, and checks its Story after each event. Also asserts that the runs
/// cover a repair by snapshot and each kind of late result.
fn assert_stories_match_simulator(seeds: impl Iterator<Item = u64>) {
    let mut all = Vec::new();
    for seed in seeds {
        println!("seed {seed}");
        let nodes = 3 + 2 * (seed % 2);
        let mut world = new_world(nodes, seed);
        let mut checker = StoryChecker {
            servers: live_servers(&world.snapshot()),
            world,
            history: StoryHistory::default(),
            rows: Vec::new(),
            closed: Vec::new(),
            lost: BTreeSet::new(),
        };

        let mut past = Vec::new();
        for TimedCommand { at, after, command } in random_commands(nodes, seed) {
            while checker.world.is_due_before(at, after) && checker.world.step() {
                checker.check_new_lines(false);
            }
            checker.world.run_into(at, after);
            let line_count = checker.history.lines().len();
            past.push((line_count, display_rows(&checker.history, line_count)));

            let is_request = matches!(
                command,
                Command::Propose { .. }
                    | Command::Read { .. }
                    | Command::Join
                    | Command::Remove(_)
                    | Command::Promote(_)
                    | Command::Transfer(_)
                    | Command::Reconfigure { .. }
            );
            checker.world.command(command).unwrap();
            checker.check_new_lines(!is_request);
        }

        for (line_count, displayed) in past {
            assert_eq!(
                display_rows(&checker.history, line_count),
                displayed,
                "the past keeps its rows"
            );
        }
        all.extend(checker.rows);
    }

    assert!(
        all.iter()
            .any(|row| matches!(row, RowContent::Repair(repair) if repair.has_snapshot))
    );
    for status in [
        RequestStatus::Committed,
        RequestStatus::Doomed,
        RequestStatus::Lost,
    ] {
        let is_late =
            |row: &RowContent| matches!(row, RowContent::Results(requests) if requests[0].status() == status);
        assert!(all.iter().any(is_late), "{status:?} must occur");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn stories_of_random_runs_match_the_simulator() {
    // In seed 263, a vote request deposes a leader that has a waiting read.
    assert_stories_match_simulator((0..16).chain([263]));
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn stories_of_more_random_runs_match_the_simulator() {
    assert_stories_match_simulator(16..400);
}
