//! Causes are true: the simulator, which knows nothing about them, has each step, and does not repeat an
//! outcome without the blamed command.

use std::time::Duration;

use raft_consensus::Event;
use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_server::machine::KeyValue;
use raft_simulator::__private::explain::{RequestContent, StoryEvent};
use raft_simulator::__private::story::{RequestStatus, RowContent, RowEventKind};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    ClusterView, HostKind, Record, Rewind as _, Settings, TimedCommand, TraceEvent, World, WorldOptions,
};

use super::outcomes::actions::action;
use crate::cluster::details::{ClusterDetails as _, drain_told};
use crate::cluster::session::Playable as _;
use crate::cluster::story::Story;
use crate::describe::why::RowExplanation;
use crate::state::action::Action;
use crate::testing::{Keyboard, fresh};

/// Without a command, the same outcome can come a little later. That does not count as gone.
const SLACK: Duration = Duration::from_millis(100);

/// A run of a user who gives twelve random commands.
struct Run {
    nodes: u64,
    seed: u64,
    commands: Vec<TimedCommand>,
    end: VirtualTime,
}

impl Run {
    fn random(seed: u64) -> Self {
        let nodes = 3 + 2 * (seed % 2);
        let mut random = Random::new(seed, 1);
        let mut app = Keyboard::new(nodes, seed).app;
        app.update(Action::Words("wait 400ms".to_owned()));
        for turn in 0..12 {
            let count = app.scene().snapshot.nodes.len() as u64;
            app.update(Action::Words(action(&mut random, count, turn)));
            app.update(Action::Words(format!("wait {}ms", 1 + random.below(600))));
        }
        Self {
            nodes,
            seed,
            commands: app.session.commands().to_vec(),
            end: app.scene().snapshot.now,
        }
    }

    /// Plays the commands that are chosen by their times, and returns the Story and the last state.
    fn story(&self, is_given: impl Fn(VirtualTime) -> bool, end: VirtualTime) -> (Story, ClusterView) {
        let mut world = fresh(self.nodes, self.seed);
        for timed in self.commands.iter().filter(|timed| is_given(timed.at)) {
            world.run_into(timed.at, timed.after);
            // Without the crash, the restart is refused.
            let _ = world.command(timed.command.clone());
        }
        world.run_until(end);

        let mut story = Story::new();
        story.extend_told(drain_told(&mut world));
        story.trace_facts = world.trace_facts();
        (story, world.snapshot())
    }

    fn trace(&self) -> Vec<Record> {
        let options = WorldOptions {
            nodes: self.nodes,
            seed: self.seed,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        };
        let mut world = World::<KeyValue>::new(options).unwrap();
        for timed in &self.commands {
            world.run_into(timed.at, timed.after);
            world.command(timed.command.clone()).unwrap();
        }
        world.run_until(self.end);
        world.drain_records()
    }
}

/// An outcome that a student asks about, by facts that another run can have, too.
#[derive(Clone, Debug, PartialEq)]
enum Trouble {
    Win(NodeId, Term),
    Fall(Option<NodeId>),
    Lost(RequestContent),
    Waits(RequestContent),
}

/// Returns the trouble of a row after `passed` lines.
fn trouble_of(story: &Story, place: usize, passed: usize) -> Option<Trouble> {
    let row = &story.rows().all()[place];
    let content = row.after(passed);
    if let Some(winner) = content.winner() {
        let has_had_leader = story.rows().all()[..place]
            .iter()
            .any(|row| row.latest().winner().is_some());
        return has_had_leader.then_some(Trouble::Win(winner.id, winner.term));
    }
    if let RowContent::Event(RowEventKind::Deposed | RowEventKind::Failure, _) = content {
        return Some(Trouble::Fall(row.head.node));
    }

    let request = content
        .requests()
        .last()
        .filter(|own| matches!(own.content, RequestContent::Write(_)))?;
    match request.status() {
        RequestStatus::Doomed | RequestStatus::Lost => Some(Trouble::Lost(request.content.clone())),
        RequestStatus::Waits => Some(Trouble::Waits(request.content.clone())),
        _ => None,
    }
}

/// True if a story has the trouble. A server can fall several times, so that counts only after `since`.
fn has(story: &Story, trouble: &Trouble, since: VirtualTime) -> bool {
    let rows = story.rows().all();
    let status_of = |content: &RequestContent| {
        let mut requests = rows.iter().rev().flat_map(|row| row.latest().requests());
        requests
            .find(|own| own.content == *content)
            .map(raft_simulator::__private::story::TrackedRequest::status)
    };
    match trouble {
        Trouble::Lost(content) => matches!(
            status_of(content),
            Some(RequestStatus::Doomed | RequestStatus::Lost)
        ),
        Trouble::Waits(content) => status_of(content) == Some(RequestStatus::Waits),
        Trouble::Win(..) | Trouble::Fall(_) => (0..rows.len()).any(|place| {
            rows[place].place(story.len()).0.after(SLACK) >= since
                && trouble_of(story, place, story.len()).as_ref() == Some(trouble)
        }),
    }
}

fn assert_steps_are_real(story: &Story, explanation: &RowExplanation, trace: &[Record]) {
    let records = explanation.steps.iter().map(|step| {
        let line = &story[step.line];
        let record = &trace[usize::try_from(line.ordinal).unwrap()];
        assert_eq!((record.ordinal, record.at), (line.ordinal, line.at));

        let is_same = match (&story.meaning(step.line).event, &record.what) {
            (StoryEvent::Action(told), TraceEvent::Commanded(given)) => told == given,
            (StoryEvent::Won { term, .. }, TraceEvent::Node { event, .. }) => {
                matches!(event, Event::BecameLeader { tally, .. } if tally.term == *term)
            }
            (StoryEvent::Campaign { .. }, TraceEvent::Node { event, .. }) => {
                matches!(
                    event,
                    Event::ElectionStarted { .. } | Event::PreVoteStarted { .. }
                )
            }
            (StoryEvent::Action(_) | StoryEvent::Won { .. } | StoryEvent::Campaign { .. }, _) => false,
            _ => true,
        };
        assert!(is_same, "{step:?} {record:?}");
        record.ordinal
    });
    assert!(records.is_sorted_by(|one, next| one < next), "{explanation:?}");
}

/// The numbers of troubles.
#[derive(Debug, Default)]
struct Tally {
    all: usize,
    blamed: usize,
    gone: usize,
}

impl Tally {
    fn check(&mut self, run: &Run) {
        let (story, last) = run.story(|_| true, run.end);
        let trace = run.trace();
        let rows = story.rows().all();
        for (place, row) in rows.iter().enumerate() {
            assert_steps_are_real(
                &story,
                &RowExplanation::of(&story, place, story.len(), &story.outlook(&last)),
                &trace,
            );

            // A write waits until the next command. A short wait has no cause.
            let is_waiting = matches!(trouble_of(&story, place, story.len()), Some(Trouble::Waits(_)));
            let next = run
                .commands
                .iter()
                .map(|timed| timed.at)
                .find(|at| *at > row.head.at);
            let (at, passed) = if is_waiting {
                let at = next.unwrap_or(run.end);
                (at, story.partition_point(|line| line.at < at))
            } else {
                let line = row.deciding_line(story.len());
                (
                    story[line].at,
                    story.partition_point(|own| own.at <= story[line].at),
                )
            };
            let then = is_waiting.then(|| run.story(|given| given < at, at));
            let now = then
                .as_ref()
                .map_or(story.outlook(&last), |(story, state)| story.outlook(state));
            let explanation = RowExplanation::of(&story, place, passed, &now);
            assert_steps_are_real(&story, &explanation, &trace);

            let is_short = is_waiting && (at.since(row.head.at) < SLACK || explanation.row != place);
            if let Some(trouble) = trouble_of(&story, place, passed).filter(|_| !is_short) {
                self.count(run, &story, &explanation, (trouble, at));
            }
        }
    }

    fn count(
        &mut self,
        run: &Run,
        story: &Story,
        explanation: &RowExplanation,
        (trouble, at): (Trouble, VirtualTime),
    ) {
        let show = |what: &str| {
            println!("seed {}: {what}: {} at {at}", run.seed, explanation.titles[0]);
            for step in &explanation.steps {
                let sign = if explanation.blamed == Some(step.line) {
                    '*'
                } else {
                    ' '
                };
                println!("  {sign} {} {}", story[step.line].at, step.text);
            }
            println!("    {}", explanation.verdict.as_deref().unwrap_or_default());
        };

        self.all += 1;
        let Some(blamed) = explanation.blamed.map(|line| story[line].at) else {
            return show("no command is blamed");
        };
        self.blamed += 1;

        let is_waiting = matches!(trouble, Trouble::Waits(_));
        let is_given = |given| given != blamed && (given < at || (given == at && !is_waiting));
        let end = if is_waiting { at } else { at.after(SLACK) };
        if has(&run.story(is_given, end).0, &trouble, at) {
            show("stays");
        } else {
            self.gone += 1;
            show("is gone");
        }
    }
}

fn tally_of(seeds: std::ops::Range<u64>) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        tally.check(&Run::random(seed));
    }
    println!("{tally:?}");
    tally
}

#[test]
fn outcomes_of_a_few_runs_are_gone_without_the_blamed_command() {
    let tally = tally_of(0..12);
    assert!(tally.all >= 20 && tally.blamed == tally.all, "{tally:?}");
    assert!(10 * tally.gone >= 8 * tally.all, "{tally:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn nine_of_ten_outcomes_are_gone_without_the_blamed_command() {
    let tally = tally_of(0..200);
    assert!(100 * tally.blamed >= 99 * tally.all, "{tally:?}");
    assert!(10 * tally.gone >= 9 * tally.all, "{tally:?}");
}
