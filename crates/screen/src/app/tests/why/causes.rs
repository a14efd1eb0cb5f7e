//! Checks "Why?" explanations against the simulator, which knows nothing about them. Each step must
//! be in the simulator's trace, and a replay without the blamed command must not repeat the outcome.

use std::time::Duration;

use raft_consensus::Event;
use raft_consensus::types::{NodeId, Term, VirtualTime};
use raft_server::machine::KeyValue;
use raft_simulator::explain::story::{RequestStatus, RowContent, RowEventKind};
use raft_simulator::explain::{RequestContent, StoryEvent};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    ClusterView, Record, Simulation, StepTime as _, TimedCommand, TraceEvent, World,
};

use crate::app::tests::story::outcomes::actions::action;
use crate::cluster::story::Story;
use crate::describe::why::RowExplanation;
use crate::state::action::Action;
use crate::testing::{Keyboard, new_world, world_options};

/// Without the blamed command, the same outcome can occur a little later. Within this time, it
/// still counts as repeated.
const SLACK: Duration = Duration::from_millis(100);

/// A recorded run with twelve random commands.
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
            let count = app.cluster().nodes.len() as u64;
            app.update(Action::Words(action(&mut random, count, turn)));
            app.update(Action::Words(format!("wait {}ms", 1 + random.below(600))));
        }
        Self {
            nodes,
            seed,
            commands: app.workspace.run.commands().to_vec(),
            end: app.cluster().now,
        }
    }

    /// Replays the run until `end`, with only the commands whose time satisfies `is_included`.
    /// Returns the Story and the final state.
    fn replay(&self, is_included: impl Fn(VirtualTime) -> bool, end: VirtualTime) -> (Story, ClusterView) {
        let mut world = new_world(self.nodes, self.seed);
        for timed in self.commands.iter().filter(|timed| is_included(timed.at)) {
            world.run_into(timed.at, timed.after);
            // A command may be refused, e.g. a restart whose crash was left out.
            let _ = world.command(timed.command.clone());
        }
        world.run_until(end);

        let mut story = Story::new();
        story.extend_narrated(world.drain_narrated_lines());
        story.trace_facts = world.trace_facts();
        (story, world.snapshot())
    }

    /// Replays the whole run without a narrator, and returns the simulator's trace.
    fn record_trace(&self) -> Vec<Record> {
        let mut world = World::<KeyValue>::new(world_options(self.nodes, self.seed))
            .map(Simulation::from)
            .unwrap();
        for timed in &self.commands {
            world.run_into(timed.at, timed.after);
            world.command(timed.command.clone()).unwrap();
        }
        world.run_until(self.end);
        world.drain_records()
    }
}

/// An outcome that a student would ask about. It has no time, so it can be found in another run.
#[derive(Clone, Debug, PartialEq)]
enum Outcome {
    /// A server wins an election other than the first.
    LeaderChange(NodeId, Term),
    /// A leader steps down, or a server fails.
    StepDownOrFailure(Option<NodeId>),
    LostWrite(RequestContent),
    PendingWrite(RequestContent),
}

/// Returns the outcome that a row shows after the first `line_count` lines of the story.
fn outcome_of_row(story: &Story, row_index: usize, line_count: usize) -> Option<Outcome> {
    let row = &story.rows().all()[row_index];
    let content = row.content_after(line_count);
    if let Some(winner) = content.winner() {
        let has_had_leader = story.rows().all()[..row_index]
            .iter()
            .any(|row| row.latest_content().winner().is_some());
        return has_had_leader.then_some(Outcome::LeaderChange(winner.id, winner.term));
    }
    if let RowContent::Event(RowEventKind::Deposed | RowEventKind::Failure, _) = content {
        return Some(Outcome::StepDownOrFailure(row.head_line.node));
    }

    let write = content
        .requests()
        .last()
        .filter(|request| matches!(request.content, RequestContent::Write(_)))?;
    match write.status() {
        RequestStatus::Doomed | RequestStatus::Lost => Some(Outcome::LostWrite(write.content.clone())),
        RequestStatus::Pending => Some(Outcome::PendingWrite(write.content.clone())),
        _ => None,
    }
}

/// Returns true if `story` contains `outcome`. A server can step down several times, so outcomes of
/// servers only count if they occur at most [`SLACK`] before `since`, or later.
fn has_outcome(story: &Story, outcome: &Outcome, since: VirtualTime) -> bool {
    let rows = story.rows().all();
    let status_of = |content: &RequestContent| {
        let mut requests = rows.iter().rev().flat_map(|row| row.latest_content().requests());
        requests
            .find(|request| request.content == *content)
            .map(raft_simulator::explain::story::TrackedRequest::status)
    };

    match outcome {
        Outcome::LostWrite(content) => matches!(
            status_of(content),
            Some(RequestStatus::Doomed | RequestStatus::Lost)
        ),
        Outcome::PendingWrite(content) => status_of(content) == Some(RequestStatus::Pending),
        Outcome::LeaderChange(..) | Outcome::StepDownOrFailure(_) => (0..rows.len()).any(|row_index| {
            let is_recent = rows[row_index].time_and_server(story.len()).0.after(SLACK) >= since;
            is_recent && outcome_of_row(story, row_index, story.len()).as_ref() == Some(outcome)
        }),
    }
}

/// Asserts that each step of the explanation has a matching record in `trace`, in the same order.
fn assert_steps_match_trace(story: &Story, explanation: &RowExplanation, trace: &[Record]) {
    let ordinals = explanation.steps.iter().map(|step| {
        let line = &story[step.line];
        let record = &trace[usize::try_from(line.ordinal).unwrap()];
        assert_eq!((record.ordinal, record.at), (line.ordinal, line.at));

        let is_same = match (&story.line_facts(step.line).event, &record.what) {
            (StoryEvent::Action(narrated), TraceEvent::Commanded(executed)) => narrated == executed,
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
    assert!(
        ordinals.is_sorted_by(|earlier, later| earlier < later),
        "{explanation:?}"
    );
}

/// Counts the outcomes of several runs.
#[derive(Debug, Default)]
struct Tally {
    all: usize,
    /// Outcomes whose explanation blames a command.
    blamed: usize,
    /// Outcomes that don't occur in a replay without the blamed command.
    gone: usize,
}

impl Tally {
    /// Checks the explanation of each row of the run against the trace, and counts its outcome.
    fn add_run(&mut self, run: &Run) {
        let (story, final_state) = run.replay(|_| true, run.end);
        let trace = run.record_trace();
        for (row_index, row) in story.rows().all().iter().enumerate() {
            let final_explanation =
                RowExplanation::for_row(&story, row_index, story.len(), &story.outlook(&final_state));
            assert_steps_match_trace(&story, &final_explanation, &trace);

            // Ask about a pending write just before the next command, and about any other row as
            // soon as it is decided.
            let is_pending = matches!(
                outcome_of_row(&story, row_index, story.len()),
                Some(Outcome::PendingWrite(_))
            );
            let (asked_at, line_count) = if is_pending {
                let mut command_times = run.commands.iter().map(|timed| timed.at);
                let asked_at = command_times
                    .find(|time| *time > row.head_line.at)
                    .unwrap_or(run.end);
                (asked_at, story.partition_point(|line| line.at < asked_at))
            } else {
                let asked_at = story[row.deciding_line_index(story.len())].at;
                (asked_at, story.partition_point(|line| line.at <= asked_at))
            };

            let partial_replay = is_pending.then(|| run.replay(|time| time < asked_at, asked_at));
            let outlook = match &partial_replay {
                Some((partial_story, state)) => partial_story.outlook(state),
                None => story.outlook(&final_state),
            };
            let explanation = RowExplanation::for_row(&story, row_index, line_count, &outlook);
            assert_steps_match_trace(&story, &explanation, &trace);

            // A short wait has no cause.
            let is_short_wait =
                is_pending && (asked_at.since(row.head_line.at) < SLACK || explanation.row != row_index);
            if let Some(outcome) = outcome_of_row(&story, row_index, line_count)
                && !is_short_wait
            {
                self.add_outcome(run, &story, &explanation, &outcome, asked_at);
            }
        }
    }

    /// Counts an outcome, and replays the run without the blamed command to see if it is gone.
    fn add_outcome(
        &mut self,
        run: &Run,
        story: &Story,
        explanation: &RowExplanation,
        outcome: &Outcome,
        asked_at: VirtualTime,
    ) {
        let print_result = |result: &str| {
            println!(
                "seed {}: {result}: {} at {asked_at}",
                run.seed, explanation.titles[0]
            );
            for step in &explanation.steps {
                let sign = if explanation.blamed_line == Some(step.line) {
                    '*'
                } else {
                    ' '
                };
                println!("  {sign} {} {}", story[step.line].at, step.text);
            }
            println!("    {}", explanation.verdict.as_deref().unwrap_or_default());
        };

        self.all += 1;
        let Some(blamed_at) = explanation.blamed_line.map(|line| story[line].at) else {
            return print_result("no command is blamed");
        };
        self.blamed += 1;

        let is_pending = matches!(outcome, Outcome::PendingWrite(_));
        let is_included = |time| time != blamed_at && (time < asked_at || (time == asked_at && !is_pending));
        let end = if is_pending {
            asked_at
        } else {
            asked_at.after(SLACK)
        };
        let (story_without_blamed, _) = run.replay(is_included, end);
        if has_outcome(&story_without_blamed, outcome, asked_at) {
            print_result("stays");
        } else {
            self.gone += 1;
            print_result("is gone");
        }
    }
}

fn tally_random_runs(seeds: std::ops::Range<u64>) -> Tally {
    let mut tally = Tally::default();
    for seed in seeds {
        tally.add_run(&Run::random(seed));
    }
    println!("{tally:?}");
    tally
}

#[test]
fn outcomes_of_a_few_runs_are_gone_without_the_blamed_command() {
    let tally = tally_random_runs(0..12);
    assert!(tally.all >= 20 && tally.blamed == tally.all, "{tally:?}");
    assert!(10 * tally.gone >= 8 * tally.all, "{tally:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn nine_of_ten_outcomes_are_gone_without_the_blamed_command() {
    let tally = tally_random_runs(0..200);
    assert!(100 * tally.blamed >= 99 * tally.all, "{tally:?}");
    assert!(10 * tally.gone >= 9 * tally.all, "{tally:?}");
}
