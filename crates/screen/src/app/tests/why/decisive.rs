//! The faults that "Why?" blames for a stuck write are the decisive ones.
//!
//! The test replays the run with each subset of its faults. A subset is *sufficient* if the write
//! is still not committed at the end. The blamed faults must be sufficient, and each must belong to
//! some minimal sufficient subset. Each replay is repeated with several seeds for delays and
//! timeouts. If the repetitions disagree, the run can't be judged.

use std::ops::Range;
use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::explain::StoryEvent;
use raft_simulator::explain::story::RequestStatus;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    Command, DiskSettings, HostKind, LinkSettings, MachineVtable, Simulation, Span, TraceEvent, WorldImage,
};

use crate::app::tests::{propose_command, story_row_texts};
use crate::describe::why::RowExplanation;
use crate::state::action::Action;
use crate::testing::Keyboard;

/// Number of seeds with which each subset is replayed.
const SEEDS_PER_SUBSET: u64 = 3;
const WRITE: &str = "x=1";

/// A set of faults. Bit `n` is set if it contains the fault with that index.
type FaultSet = usize;

/// Up to four faults, one millisecond apart, and then a write at the leader.
struct Case {
    start: WorldImage,
    faults: Vec<Command>,
    write: Command,
    /// How long the cluster runs after the write.
    wait: Duration,
}

fn random_fault(random: &mut Random, servers: &[NodeId], leader: NodeId) -> Command {
    let followers: Vec<NodeId> = servers.iter().copied().filter(|id| *id != leader).collect();
    let follower = random.one_of(&followers);
    let any = random.one_of(servers);
    let (from, to) = random.one_of(&[(leader, follower), (follower, leader)]);

    let millis = random.one_of(&[400, 2000]);
    let latency = Span::of_millis(millis, millis);
    let usual = LinkSettings::default();
    let on_link = |settings| Command::Link {
        from: Some(from),
        to: Some(to),
        settings,
    };

    match random.below(14) {
        0..=2 => Command::Crash(follower),
        3 => Command::Freeze(any),
        4 | 5 => {
            let (small, large) = servers.iter().partition(|id| [any, follower].contains(id));
            Command::Partition(vec![small, large])
        }
        6 => Command::Cut { from, to },
        7 => Command::CutOneWay { from, to },
        8 | 9 => Command::Disk {
            node: Some(any),
            settings: DiskSettings { latency },
        },
        10 => Command::Disk {
            node: None,
            settings: DiskSettings { latency },
        },
        11 => on_link(LinkSettings { latency, ..usual }),
        12 => on_link(LinkSettings {
            loss_ppm: random.one_of(&[600_000, 1_000_000]),
            ..usual
        }),
        _ => Command::Link {
            from: None,
            to: None,
            settings: LinkSettings { latency, ..usual },
        },
    }
}

impl Case {
    /// Plays a random case in the application. Returns it with the time of each fault, or `None` if
    /// the cluster has no leader or can't be saved.
    fn play_random(seed: u64, keyboard: &mut Keyboard) -> Option<(Self, Vec<VirtualTime>)> {
        let mut random = Random::new(seed, 128);
        let wait = |keyboard: &mut Keyboard, millis| keyboard.run_command(&format!("wait {millis}ms"));
        wait(keyboard, 600);

        let cluster = keyboard.app.workspace.run.cluster();
        let leader = cluster.current_leader()?.id;
        let servers: Vec<NodeId> = cluster.nodes.iter().map(|node| node.id).collect();
        let start = keyboard
            .app
            .workspace
            .run
            .world_mut()
            .as_simulated()
            .unwrap()
            .world_mut()
            .image()
            .ok()?;

        let count = random.one_of(&[1, 2, 3, 3, 4, 4]);
        let faults: Vec<Command> = (0..count)
            .map(|_| random_fault(&mut random, &servers, leader))
            .collect();
        let mut times = Vec::new();
        for fault in &faults {
            times.push(keyboard.app.workspace.run.cluster().now);
            keyboard.app.update(Action::Do(fault.clone()));
            wait(keyboard, 1);
        }

        let write = propose_command(Some(leader), WRITE);
        keyboard.app.update(Action::Do(write.clone()));
        let millis = random.one_of(&[110, 110, 300, 700]);
        wait(keyboard, millis);

        let wait = Duration::from_millis(millis);
        Some((
            Self {
                start,
                faults,
                write,
                wait,
            },
            times,
        ))
    }

    /// Replays the case with only the faults in `subset`. Returns true if no server applies the write.
    fn is_write_stuck(&self, subset: FaultSet, seed_offset: u64) -> bool {
        let mut image = self.start.clone();
        image.seed += seed_offset;
        let mut world =
            Simulation::restore(MachineVtable::key_value(), image, HostKind::Inline, None).unwrap();
        for (index, fault) in self.faults.iter().enumerate() {
            if subset & (1 << index) != 0 {
                // A fault can be impossible, such as the second crash of a server.
                let _ = world.command(fault.clone());
            }
            world.run_until(world.now().after(Duration::from_millis(1)));
        }

        world.command(self.write.clone()).unwrap();
        world.run_until(world.now().after(self.wait));
        !world.drain_records().iter().any(|record| match &record.what {
            TraceEvent::Applied { payload, .. } => payload
                .command()
                .is_some_and(|command| command == WRITE.as_bytes()),
            _ => false,
        })
    }

    /// Returns for each subset whether it is sufficient, or `None` if that depends on the seed.
    fn sufficient_subsets(&self) -> Option<Vec<bool>> {
        let judge = |subset| {
            let is_stuck = self.is_write_stuck(subset, 0);
            let seeds_agree =
                (1..SEEDS_PER_SUBSET).all(|offset| self.is_write_stuck(subset, offset) == is_stuck);
            seeds_agree.then_some(is_stuck)
        };
        (0..1 << self.faults.len()).map(judge).collect()
    }
}

/// Returns the explanation of the write, if that is still pending.
fn explain_stuck_write(keyboard: &Keyboard) -> Option<RowExplanation> {
    let input = keyboard.app.frame_input();
    let story = input.story;
    let request = story.history().recent_requests(story.len()).next()?;
    if request.status() != RequestStatus::Pending {
        return None;
    }
    let row = story
        .rows()
        .all()
        .iter()
        .position(|row| !row.latest_content().requests().is_empty())?;
    Some(RowExplanation::for_row(story, row, story.len(), &input.outlook()))
}

/// Returns the faults that are steps of the explanation. `times` has the time of each fault.
fn blamed_faults(keyboard: &Keyboard, explanation: &RowExplanation, times: &[VirtualTime]) -> FaultSet {
    let story = keyboard.app.frame_input().story;
    let is_blamed = |at: &VirtualTime| {
        let mut lines = explanation.steps.iter().map(|step| step.line);
        lines.any(|line| {
            story[line].at == *at && matches!(story.line_facts(line).event, StoryEvent::Action(_))
        })
    };
    times
        .iter()
        .enumerate()
        .filter(|(_, at)| is_blamed(at))
        .map(|(index, _)| 1 << index)
        .sum()
}

/// Returns the faults that belong to some minimal sufficient subset.
fn relevant_faults(is_sufficient: &[bool]) -> FaultSet {
    let sufficient = || (0..is_sufficient.len()).filter(|subset| is_sufficient[*subset]);
    let is_minimal = |subset: &FaultSet| sufficient().all(|other| other == *subset || other & !subset != 0);
    sufficient()
        .filter(is_minimal)
        .fold(0, |all, subset| all | subset)
}

/// Plays one case per seed, and asserts that the right faults are blamed for each stuck write.
/// Returns the number of judged writes, and the number of all stuck writes.
fn judge_stuck_writes(seeds: Range<u64>) -> (usize, usize) {
    let mut stuck = 0;
    let mut judged = 0;
    let mut wrong = Vec::new();
    for seed in seeds {
        let mut keyboard = Keyboard::new(if seed % 2 == 0 { 3 } else { 5 }, seed);
        let Some((case, times)) = Case::play_random(seed, &mut keyboard) else {
            continue;
        };
        let Some(explanation) = explain_stuck_write(&keyboard) else {
            continue;
        };
        stuck += 1;
        let Some(is_sufficient) = case.sufficient_subsets().filter(|all| all.last() == Some(&true)) else {
            continue;
        };
        judged += 1;

        let blamed = blamed_faults(&keyboard, &explanation, &times);
        let relevant = relevant_faults(&is_sufficient);
        if !is_sufficient[blamed] || blamed & !relevant != 0 {
            let steps: Vec<&str> = explanation.steps.iter().map(|step| step.text.as_str()).collect();
            let rows = story_row_texts(&keyboard);
            wrong.push(format!(
                "seed {seed}: blamed {blamed:04b}, relevant {relevant:04b}, after {:?}\n  {rows:?}\n  {steps:?} {:?}",
                case.wait, explanation.verdict
            ));
        }
    }

    println!("{stuck} stuck writes, {judged} judged, {} wrong", wrong.len());
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
    (judged, stuck)
}

/// Like [`judge_stuck_writes`], but at least 70 % of the stuck writes must be judged.
fn assert_decisive_faults_are_blamed(seeds: Range<u64>) {
    let (judged, stuck) = judge_stuck_writes(seeds);
    assert!(
        judged > 0 && 10 * judged >= 7 * stuck,
        "only {judged} of {stuck} can be judged"
    );
}

#[test]
fn the_blamed_faults_are_the_decisive_ones() {
    let (judged, stuck) = judge_stuck_writes(0..12);
    assert!(judged > 0, "none of {stuck} can be judged");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_decisive_faults_of_sixty_runs_are_blamed() {
    assert_decisive_faults_are_blamed(0..60);
}

#[test]
fn a_slow_disk_is_blamed_if_it_only_prevents_the_next_election() {
    assert_decisive_faults_are_blamed(607..608);
    assert_decisive_faults_are_blamed(1222..1223);
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn the_blamed_faults_are_the_decisive_ones_in_two_thousand_runs() {
    assert_decisive_faults_are_blamed(0..2000);
}
