//! Tests of sessions with a fake cluster, whose events happen at fixed times.

use raft_simulator::explain::LineFacts;
use raft_simulator::explain::story::NarratedLine;
use raft_simulator::playground::{Command, CommandError, HostKind, Rewind, Weight};

use super::run::SEARCH_LIMIT;
use super::*;
use crate::cluster::speed::{Rate, Speed};
use crate::testing::Keyboard;

/// A fake cluster with events at fixed times.
struct FakeCluster {
    now: VirtualTime,
    /// The times of the remaining events in nanoseconds, latest first.
    event_times: Vec<u64>,
    /// The lines that were not drained yet. Each event produces one.
    new_lines: Vec<StoryLine>,
    line_count: u64,
    cluster: ClusterView,
}

impl FakeCluster {
    fn new(due_micros: &[u64]) -> Self {
        let cluster = Keyboard::new(1, 1).app.cluster().clone();
        let event_times = due_micros.iter().rev().map(|micros| micros * 1000).collect();
        Self {
            now: VirtualTime::default(),
            event_times,
            new_lines: Vec::new(),
            line_count: 0,
            cluster,
        }
    }
}

impl Rewind for FakeCluster {
    type Checkpoint = ();

    fn now(&self) -> VirtualTime {
        self.now
    }
    fn carried_out(&self) -> u32 {
        0
    }
    fn next_event_at(&self) -> Option<VirtualTime> {
        self.event_times.last().copied().map(VirtualTime::from_nanos)
    }
    fn step(&mut self) -> bool {
        let Some(nanos) = self.event_times.pop() else {
            return false;
        };
        self.now = VirtualTime::from_nanos(nanos);
        self.line_count += 1;
        self.new_lines.push(StoryLine {
            at: self.now,
            ordinal: 0,
            node: None,
            short: String::new(),
            long: String::new(),
            mark: None,
            weight: Weight::Step,
            why: raft_simulator::playground::Why::default(),
            made: None,
        });
        true
    }
    fn run_until(&mut self, until: VirtualTime) {
        while self.next_event_at().is_some_and(|at| at <= until) {
            self.step();
        }
        self.now = self.now.max(until);
    }
    fn run_into(&mut self, time: VirtualTime, _: u32) {
        self.run_until(time);
    }
    fn is_halted(&self) -> bool {
        false
    }
    fn go_on(&mut self) {}
    fn happened(&self) -> u64 {
        0
    }
    fn told(&mut self) -> u64 {
        self.line_count
    }
    fn repeat(&mut self, _: &Command) {}
    fn checkpoint(&mut self) -> Option<()> {
        None
    }
    fn weight((): &()) -> u64 {
        0
    }
    fn return_to(&mut self, (): &()) -> bool {
        false
    }
    fn host(&self) -> HostKind {
        HostKind::Inline
    }
    fn run_on(&mut self, _: HostKind) {}
}

impl Playable for FakeCluster {
    fn command(&mut self, command: Command) -> Result<(), CommandError> {
        match command {
            Command::Heal => Ok(()),
            _ => Err(CommandError::Up(NodeId::new(1))),
        }
    }
    fn drain_narrated_lines(&mut self) -> Vec<NarratedLine> {
        let lines = self.new_lines.drain(..);
        lines.map(|line| (line, LineFacts::default())).collect()
    }
    fn snapshot(&mut self) -> ClusterView {
        let now = self.now;
        ClusterView {
            now,
            ..self.cluster.clone()
        }
    }
    fn clients(&self) -> ClientsView {
        ClientsView::default()
    }
    fn clients_heard(&self) -> u64 {
        0
    }
    fn disk_records(&mut self, _: NodeId) -> Option<DiskRecords> {
        None
    }
    fn violation(&self) -> Option<Banner> {
        None
    }
    fn work_on(&mut self, _: Option<Work>) -> Option<Work> {
        None
    }
    fn take_files_from(&mut self, _: Self) {}
    fn sync_files(&mut self) {}
    fn drain_complaints(&mut self) -> Vec<String> {
        Vec::new()
    }
}

const FAR_FUTURE_MICROS: u64 = 1_000_000_000;

fn fixed_speed(numerator: u32, denominator: u32) -> Speed {
    Speed::Times {
        numerator,
        denominator,
    }
}

/// The virtual time that passes doesn't depend on the length of the ticks, except for rounding.
#[test]
fn no_time_is_lost_between_ticks() {
    for (numerator, denominator) in [(1, 1000), (1, 40), (3, 7), (1, 1), (7, 1)] {
        let mut session = RewindableCluster::new(FakeCluster::new(&[FAR_FUTURE_MICROS]));
        let mut wall = Duration::ZERO;
        let mut tick_nanos = 1;
        let mut ticks = 0;
        while wall < Duration::from_secs(2) {
            // A pseudo-random length of up to 33 ms.
            tick_nanos = tick_nanos * 7919 % 33_000_001;
            let elapsed = Duration::from_nanos(tick_nanos);
            session.tick(elapsed, fixed_speed(numerator, denominator));
            wall += elapsed;
            ticks += 1;
        }

        let expected = Rate::new(numerator, denominator).virtual_in(wall);
        let passed = session.cluster().now.since(VirtualTime::default());
        let difference = expected.abs_diff(passed);
        assert!(
            difference <= Duration::from_nanos(2 * ticks * u64::from(numerator)),
            "{numerator}/{denominator}: {difference:?}"
        );
    }
}

#[test]
fn the_automatic_speed_loses_no_time_at_events() {
    let mut session =
        RewindableCluster::new(FakeCluster::new(&[1, 2, 3, 500, 501, 2_000, FAR_FUTURE_MICROS]));
    for _ in 0..100 {
        session.tick(Duration::from_millis(1), Speed::Auto);
    }
    // No message is in flight, so the speed stays at 1/8 despite the events.
    let passed = session.cluster().now.since(VirtualTime::default());
    let difference = passed.abs_diff(Duration::from_micros(12_500));
    assert!(difference < Duration::from_nanos(10), "{passed:?}");
    assert_eq!(session.story().len(), 6);
}

#[test]
fn search_stops_after_event_that_produces_line() {
    let mut session = RewindableCluster::new(FakeCluster::new(&[40_000, 40_000, 90_000, FAR_FUTURE_MICROS]));
    for line in 1..=3 {
        let mut ticks = 0;
        while session.tick_to_line(Duration::from_millis(33), Speed::Auto) == Ticked::RunsOn {
            ticks += 1;
            assert!(ticks < 60, "a line that is near comes within two seconds");
        }
        assert_eq!(session.story().len(), line);
    }
    assert_eq!(session.cluster().now, VirtualTime::from_nanos(90_000_000));
}

#[test]
fn search_gives_up_at_its_limit() {
    let mut session = RewindableCluster::new(FakeCluster::new(&[FAR_FUTURE_MICROS]));
    assert_eq!(session.finish_line(), Ticked::NoLine);
    assert_eq!(session.cluster().now, VirtualTime::default().after(SEARCH_LIMIT));
    assert!(!session.is_searching());
}

#[test]
fn records_only_accepted_commands() {
    let mut session = RewindableCluster::new(FakeCluster::new(&[FAR_FUTURE_MICROS]));
    session.tick(Duration::from_millis(5), fixed_speed(1, 1));
    session.command(Command::Heal).unwrap();
    session.command(Command::SpreadTimers).unwrap_err();
    let [recorded] = session.commands() else {
        panic!("one command was accepted");
    };
    assert_eq!(recorded.at, VirtualTime::from_nanos(5_000_000));
    assert_eq!(recorded.command, Command::Heal);
}

#[test]
fn long_story_stays_within_line_limit() {
    let due: Vec<u64> = (1..=60_000).collect();
    let mut session = RewindableCluster::new(FakeCluster::new(&due));
    for _ in 0..100 {
        session.tick(Duration::from_millis(10), fixed_speed(10, 1));
        assert!(session.story().len() <= LINES_MAX);
    }
    assert_eq!(
        session.story().last().map(|line| line.at.nanos()),
        Some(60_000_000)
    );
}
