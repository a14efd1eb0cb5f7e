//! Each row is true at its place: the simulator, which knows nothing about the Story, agrees with it.

#[path = "../../../tests/common/actions.rs"]
pub(super) mod actions;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogPosition, NodeId, ProposalId};
use raft_simulator::__private::explain::{LifelineRole, LifelineServerState, RequestAnswer, RequestContent};
use raft_simulator::__private::story::{RequestStatus, RowContent, StoryHistory, TrackedRequest, text_of};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    BarEnd, ClusterView, Command, Condition, NodeView, Rewind as _, RoleView, TimedCommand,
};

use crate::cluster::session::Playable as _;
use crate::describe::signs::{LifelineSign, RowLifelineSigns};
use crate::state::action::Action;
use crate::testing::{Keyboard, Played, fresh};

/// Returns the commands of a user who types at random.
fn random_commands(nodes: u64, seed: u64) -> Vec<TimedCommand> {
    let mut random = Random::new(seed, 0);
    let mut keyboard = Keyboard::new(nodes, seed);
    keyboard.app.update(Action::Words("speed 1".to_owned()));
    for turn in 0..60 {
        for _ in 0..random.below(6) {
            keyboard.app.update(Action::Run);
            keyboard.app.tick(Duration::from_millis(random.below(100)));
        }
        let nodes = keyboard.app.scene().snapshot.nodes.len() as u64;
        keyboard
            .app
            .update(Action::Words(actions::action(&mut random, nodes, turn)));
    }
    keyboard.app.session.commands().to_vec()
}

/// All that a reader sees of a row.
#[derive(Clone, Debug, PartialEq)]
struct Seen {
    text: String,
    signs: BTreeMap<NodeId, LifelineSign>,
    lifelines: Vec<LifelineServerState>,
}

fn seen(history: &StoryHistory, passed: usize) -> Vec<Seen> {
    let seen = |row: usize| Seen {
        text: text_of(&history.rows().all()[row].sentences(passed)[0]),
        signs: RowLifelineSigns::of(history, row, passed).of_server,
        lifelines: history.lifelines(row, passed).to_vec(),
    };
    (0..history.begun(passed)).map(seen).collect()
}

fn is_committed(entry: LogPosition, cluster: &ClusterView) -> bool {
    cluster.committed.term_at(entry.index) == Some(entry.term)
}

fn has_copy(node: &NodeView, entry: LogPosition, cluster: &ClusterView) -> bool {
    if entry.index < node.log.base().index {
        return is_committed(entry, cluster);
    }
    node.log.term_at(entry.index) == Some(entry.term)
}

/// Returns each running server, and its members if it leads. A change of these closes the rows.
fn offices(cluster: &ClusterView) -> Vec<(NodeId, Option<String>)> {
    let office = |node: &NodeView| {
        let leads = matches!(node.role, RoleView::Leader { .. });
        (node.id, leads.then(|| node.log.configuration().to_string()))
    };
    cluster
        .nodes
        .iter()
        .filter(|node| node.condition != Condition::Down)
        .map(office)
        .collect()
}

/// Reads the Story after each event of a run.
struct Reader {
    world: Played,
    history: StoryHistory,
    /// The rows after the last event.
    rows: Vec<RowContent>,
    /// The first rows, which must never change.
    closed: Vec<Seen>,
    offices: Vec<(NodeId, Option<String>)>,
    lost: BTreeSet<ProposalId>,
}

impl Reader {
    /// `is_fault` is true after a command that is no request.
    fn read(&mut self, is_fault: bool) {
        let told = crate::cluster::details::drain_told(&mut self.world);
        if told.is_empty() {
            return;
        }
        for line in told {
            self.history.push(line);
        }

        let cluster = self.world.snapshot();
        let rows = self.history.rows().all();
        let is_new = |row: &usize| self.rows.get(*row) != Some(rows[*row].latest());
        let changed: Vec<usize> = (0..rows.len()).filter(is_new).collect();
        for &row in &changed {
            assert!(
                row >= self.closed.len(),
                "a closed row has changed: {}",
                rows[row].text()
            );
            self.check_row(row, &cluster);
        }

        let offices = offices(&cluster);
        if is_fault || offices != self.offices {
            // The last row can be the one that tells the change.
            let mut seen = seen(&self.history, self.history.lines().len());
            assert_eq!(seen[..self.closed.len()], self.closed);
            let is_continued =
                changed.contains(&self.rows.len().wrapping_sub(1)) || rows.len() == self.rows.len();
            seen.truncate(self.rows.len() - usize::from(is_continued));
            self.closed = seen;
        }
        self.offices = offices;

        self.rows.resize(rows.len(), RowContent::Results(Vec::new()));
        for row in changed {
            self.rows[row] = rows[row].latest().clone();
        }
        self.check_nothing_is_untold(&cluster);
    }

    /// Checks a row that is new or has changed.
    fn check_row(&self, row: usize, cluster: &ClusterView) {
        let passed = self.history.lines().len();
        let content = self.history.rows().all()[row].latest();
        let entry = content
            .requests()
            .last()
            .and_then(|request| request.entry.as_ref());

        let lifelines = self.history.lifelines(row, passed);
        for (id, sign) in RowLifelineSigns::of(&self.history, row, passed).of_server {
            if sign == LifelineSign::User {
                continue;
            }
            let node = cluster.node(id).unwrap();
            let has_line = lifelines
                .iter()
                .any(|own| own.id == id && own.role != LifelineRole::Down);
            assert_eq!(has_line, sign != LifelineSign::Stop, "{id} {content:?}");

            let is_true = match (sign, content.winner()) {
                (LifelineSign::Stop, _) => node.condition == Condition::Down,
                // The server has failed in this very step, which a later row tells.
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
            && repair.is_done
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

    /// Checks that the last lifelines, and the last word about each leader and each write, hold now.
    fn check_nothing_is_untold(&mut self, cluster: &ClusterView) {
        let last = &self.history.rows().all().last().unwrap().lifelines;
        let drawn = last.iter().filter(|own| own.role != LifelineRole::Down);
        let drawn: Vec<_> = drawn
            .map(|own| (own.id, own.role == LifelineRole::Leader))
            .collect();
        let real: Vec<_> = self
            .offices
            .iter()
            .map(|(id, office)| (*id, office.is_some()))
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

        let is_waiting = |own: &&&TrackedRequest| {
            matches!(own.content, RequestContent::Read(..)) && own.status() == RequestStatus::Waits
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

fn assert_runs_are_told_truly(seeds: impl Iterator<Item = u64>) {
    let mut all = Vec::new();
    for seed in seeds {
        println!("seed {seed}");
        let nodes = 3 + 2 * (seed % 2);
        let mut world = fresh(nodes, seed);
        let mut reader = Reader {
            offices: offices(&world.snapshot()),
            world,
            history: StoryHistory::default(),
            rows: Vec::new(),
            closed: Vec::new(),
            lost: BTreeSet::new(),
        };

        let mut past = Vec::new();
        for TimedCommand { at, after, command } in random_commands(nodes, seed) {
            while reader.world.is_due_before(at, after) && reader.world.step() {
                reader.read(false);
            }
            reader.world.run_into(at, after);
            let passed = reader.history.lines().len();
            past.push((passed, seen(&reader.history, passed)));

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
            reader.world.command(command).unwrap();
            reader.read(!is_request);
        }

        for (passed, shown) in past {
            assert_eq!(seen(&reader.history, passed), shown, "the past keeps its rows");
        }
        all.extend(reader.rows);
    }

    assert!(
        all.iter()
            .any(|row| matches!(row, RowContent::Repair(own) if own.has_snapshot))
    );
    for status in [
        RequestStatus::Committed,
        RequestStatus::Doomed,
        RequestStatus::Lost,
    ] {
        let is_late = |row: &RowContent| matches!(row, RowContent::Results(own) if own[0].status() == status);
        assert!(all.iter().any(is_late), "{status:?} must occur");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn random_runs_are_told_truly() {
    // In seed 263, a vote request deposes a leader that has a waiting read.
    assert_runs_are_told_truly((0..16).chain([263]));
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn more_random_runs_are_told_truly() {
    assert_runs_are_told_truly(16..400);
}
