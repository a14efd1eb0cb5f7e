//! Each row is true at its place: the simulator, which knows nothing about the Story, agrees with it.

#[path = "../../../tests/common/actions.rs"]
pub(super) mod actions;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogPosition, NodeId, ProposalId};
use raft_simulator::__private::explain::{Answer, Ask, Lifeline, Standing};
use raft_simulator::__private::story::{Chronicle, Outcome, Request, Status, text_of};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    BarEnd, Command, Condition, NodeView, Rewind as _, RoleView, Snapshot, TimedCommand,
};

use crate::cluster::session::Playable as _;
use crate::describe::signs::{Sign, Signs};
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
    signs: BTreeMap<NodeId, Sign>,
    lifelines: Vec<Lifeline>,
}

fn seen(chronicle: &Chronicle, passed: usize) -> Vec<Seen> {
    let seen = |row: usize| Seen {
        text: text_of(&chronicle.rows().all()[row].sentences(passed)[0]),
        signs: Signs::of(chronicle, row, passed).of_server,
        lifelines: chronicle.lifelines(row, passed).to_vec(),
    };
    (0..chronicle.begun(passed)).map(seen).collect()
}

fn is_committed(entry: LogPosition, snapshot: &Snapshot) -> bool {
    snapshot.committed.term_at(entry.index) == Some(entry.term)
}

fn has_copy(node: &NodeView, entry: LogPosition, snapshot: &Snapshot) -> bool {
    if entry.index < node.log.base().index {
        return is_committed(entry, snapshot);
    }
    node.log.term_at(entry.index) == Some(entry.term)
}

/// Returns each running server, and its members if it leads. A change of these closes the rows.
fn offices(snapshot: &Snapshot) -> Vec<(NodeId, Option<String>)> {
    let office = |node: &NodeView| {
        let leads = matches!(node.role, RoleView::Leader { .. });
        (node.id, leads.then(|| node.log.configuration().to_string()))
    };
    snapshot
        .nodes
        .iter()
        .filter(|node| node.condition != Condition::Down)
        .map(office)
        .collect()
}

/// Reads the Story after each event of a run.
struct Reader {
    world: Played,
    chronicle: Chronicle,
    /// The rows after the last event.
    rows: Vec<Outcome>,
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
            self.chronicle.push(line);
        }

        let snapshot = self.world.snapshot();
        let rows = self.chronicle.rows().all();
        let is_new = |row: &usize| self.rows.get(*row) != Some(rows[*row].latest());
        let changed: Vec<usize> = (0..rows.len()).filter(is_new).collect();
        for &row in &changed {
            assert!(
                row >= self.closed.len(),
                "a closed row has changed: {}",
                rows[row].text()
            );
            self.check_row(row, &snapshot);
        }

        let offices = offices(&snapshot);
        if is_fault || offices != self.offices {
            // The last row can be the one that tells the change.
            let mut seen = seen(&self.chronicle, self.chronicle.lines().len());
            assert_eq!(seen[..self.closed.len()], self.closed);
            let is_continued =
                changed.contains(&self.rows.len().wrapping_sub(1)) || rows.len() == self.rows.len();
            seen.truncate(self.rows.len() - usize::from(is_continued));
            self.closed = seen;
        }
        self.offices = offices;

        self.rows.resize(rows.len(), Outcome::Results(Vec::new()));
        for row in changed {
            self.rows[row] = rows[row].latest().clone();
        }
        self.check_nothing_is_untold(&snapshot);
    }

    /// Checks a row that is new or has changed.
    fn check_row(&self, row: usize, snapshot: &Snapshot) {
        let passed = self.chronicle.lines().len();
        let outcome = self.chronicle.rows().all()[row].latest();
        let entry = outcome
            .requests()
            .last()
            .and_then(|request| request.entry.as_ref());

        let lifelines = self.chronicle.lifelines(row, passed);
        for (id, sign) in Signs::of(&self.chronicle, row, passed).of_server {
            if sign == Sign::User {
                continue;
            }
            let node = snapshot.node(id).unwrap();
            let has_line = lifelines
                .iter()
                .any(|own| own.id == id && own.standing != Standing::Down);
            assert_eq!(has_line, sign != Sign::Stop, "{id} {outcome:?}");

            let is_true = match (sign, outcome.winner()) {
                (Sign::Stop, _) => node.condition == Condition::Down,
                // The server has failed in this very step, which a later row tells.
                _ if node.failure.is_some() => true,
                (Sign::Win, Some(won)) => {
                    node.term == won.term && matches!(node.role, RoleView::Leader { .. })
                }
                (Sign::Vote, Some(won)) => node.term > won.term || node.vote == Some(won.id),
                (Sign::Commit, _) => node.commit >= entry.unwrap().position.index,
                (Sign::Copy | Sign::OpenCopy, _) => has_copy(node, entry.unwrap().position, snapshot),
                (Sign::Snapshot, _) => node.snapshot.is_some(),
                _ => node.condition != Condition::Down,
            };
            assert!(is_true, "{id} {sign:?} {outcome:?}");
        }

        if let Outcome::Repair(repair) = outcome
            && repair.is_done
        {
            let follower = snapshot.node(repair.follower).unwrap();
            assert!(
                snapshot
                    .leaders()
                    .iter()
                    .all(|leader| leader.id != follower.id && leader.term <= follower.term),
                "{repair:?}"
            );
        }
        for request in outcome.requests() {
            self.check_request(request, snapshot);
        }
    }

    fn check_request(&self, request: &Request, snapshot: &Snapshot) {
        if let (Ask::Write(name), Some(answer)) = (&request.ask, &request.answer) {
            let bars = self.world.requests(usize::MAX);
            let bar = bars.iter().find(|bar| bar.words == *name).unwrap();
            let is_same = matches!(
                (answer, &bar.end),
                (Answer::Done(_), BarEnd::Answered { .. })
                    | (Answer::Refused, BarEnd::Refused(_))
                    | (Answer::Unknown, BarEnd::Unknown(_))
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
        let owner = snapshot
            .nodes
            .iter()
            .find(|node| node.log.term_at(index) == Some(term));
        let below_logs = owner.map(|owner| snapshot.holders(owner, index));
        for node in snapshot
            .nodes
            .iter()
            .filter(|node| node.is_up() && node.writes.is_empty())
        {
            let has_copy = has_copy(node, entry.position, snapshot);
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
    fn check_nothing_is_untold(&mut self, snapshot: &Snapshot) {
        let last = &self.chronicle.rows().all().last().unwrap().lifelines;
        let drawn = last.iter().filter(|own| own.standing != Standing::Down);
        let drawn: Vec<_> = drawn
            .map(|own| (own.id, own.standing == Standing::Leader))
            .collect();
        let real: Vec<_> = self
            .offices
            .iter()
            .map(|(id, office)| (*id, office.is_some()))
            .collect();
        assert_eq!(drawn, real);

        for leader in snapshot.leaders() {
            let wins = self.rows.iter().filter_map(Outcome::winner);
            assert_eq!(
                wins.filter(|won| (won.id, won.term) == (leader.id, leader.term))
                    .count(),
                1
            );
        }

        let requests = self.rows.iter().flat_map(Outcome::requests);
        let latest: BTreeMap<_, _> = requests.map(|request| (request.id, request)).collect();

        let is_waiting = |own: &&&Request| matches!(own.ask, Ask::Read(..)) && own.status() == Status::Waits;
        let bars = self.world.requests(usize::MAX);
        let waiting = bars
            .iter()
            .filter(|bar| bar.way.is_some() && bar.end == BarEnd::Waiting);
        assert_eq!(latest.values().filter(is_waiting).count(), waiting.count());

        for (id, request) in latest {
            let Some(entry) = &request.entry else { continue };
            let status = request.status();
            assert_eq!(
                status == Status::Committed,
                is_committed(entry.position, snapshot),
                "{request:?}"
            );

            if matches!(status, Status::Doomed | Status::Lost) {
                self.lost.insert(id);
            } else {
                assert!(!self.lost.contains(&id), "a loss is final: {request:?}");
                let is_decided = snapshot.committed.term_at(entry.position.index).is_some();
                assert_eq!(is_decided, status == Status::Committed, "{request:?}");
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
            chronicle: Chronicle::default(),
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
            let passed = reader.chronicle.lines().len();
            past.push((passed, seen(&reader.chronicle, passed)));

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
            assert_eq!(seen(&reader.chronicle, passed), shown, "the past keeps its rows");
        }
        all.extend(reader.rows);
    }

    assert!(
        all.iter()
            .any(|row| matches!(row, Outcome::Repair(own) if own.has_snapshot))
    );
    for status in [Status::Committed, Status::Doomed, Status::Lost] {
        let is_late = |row: &Outcome| matches!(row, Outcome::Results(own) if own[0].status() == status);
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
