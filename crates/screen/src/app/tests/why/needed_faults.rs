//! The chain of a violation names every fault that the harm needed.
//!
//! The test replays a run without one of its faults at a time. If the harm is gone, the fault was
//! needed. A rule that was off before the Story began is restored at the start instead.

mod random_runs;

use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::VirtualTime;
use raft_play_files::save::{shipped, shipped_names};
use raft_play_files::teaching::without;
use raft_play_files::teaching::without::Harm;
use raft_simulator::explain::StoryEvent;
use raft_simulator::explain::story::RowContent;
use raft_simulator::playground::{
    ClusterView, Command, DiskSettings, HostKind, MachineVtable, Simulation, StepTime as _, TimedCommand,
    WorldImage,
};

use crate::app::tests::{format_explanation, run_script};
use crate::cluster::backend::ClusterBackend;
use crate::cluster::simulated::NarratedWorld;
use crate::cluster::story::Story;
use crate::describe::why::RowExplanation;
use crate::testing::Keyboard;

/// How long a run goes on after its last command.
const AFTERMATH: Duration = Duration::from_secs(1);

struct Run {
    name: String,
    start: WorldImage,
    commands: Vec<TimedCommand>,
}

impl Run {
    /// Plays a script such as `crash 5; wait 1s` in a new cluster that has run for 500 ms.
    fn from_script(nodes: u64, seed: u64, script: &str) -> (Self, Keyboard) {
        let mut keyboard = Keyboard::new(nodes, seed);
        let start = keyboard
            .app
            .workspace
            .run
            .world_mut()
            .as_simulated()
            .unwrap()
            .world_mut()
            .image()
            .unwrap();
        run_script(&mut keyboard, &format!("wait 500ms; {script}"));

        let run = Self {
            name: script.to_owned(),
            start,
            commands: keyboard.app.workspace.run.commands().to_vec(),
        };
        (run, keyboard)
    }

    /// Replays the run. `repair` comes before all commands, and those at the indices `left_out` are
    /// skipped.
    fn replay(&self, repair: Option<&Command>, left_out: &[usize]) -> (Story, ClusterView) {
        let end = self.commands.last().map_or(self.start.now, |timed| timed.at);
        self.replay_until(end.after(AFTERMATH), repair, left_out)
    }

    fn replay_until(
        &self,
        end: VirtualTime,
        repair: Option<&Command>,
        left_out: &[usize],
    ) -> (Story, ClusterView) {
        let world = Simulation::restore(
            MachineVtable::key_value(),
            self.start.clone(),
            HostKind::Inline,
            None,
        )
        .unwrap();
        let mut world = ClusterBackend::from(NarratedWorld::from_here(world));
        if let Some(repair) = repair {
            world.command(repair.clone()).unwrap();
        }

        for (index, timed) in self.commands.iter().enumerate() {
            run_past_violations(&mut world, timed.at, timed.after);
            if !left_out.contains(&index) {
                // A command may be refused, e.g. a restart whose crash was left out.
                let _ = world.command(timed.command.clone());
            }
        }
        run_past_violations(&mut world, end, 0);

        let mut story = Story::new();
        story.extend_narrated(world.drain_narrated_lines());
        (story, world.snapshot())
    }

    fn has_harm(&self, repair: Option<&Command>, left_out: &[usize]) -> bool {
        find_harm_row(&self.replay(repair, left_out).0).is_some()
    }

    /// Returns each needed fault that the chain lacks, or `None` if the run does no harm.
    fn find_unnamed_faults(&self) -> Option<Vec<String>> {
        let (story, cluster) = self.replay(None, &[]);
        let row = find_harm_row(&story)?;
        let explanation = RowExplanation::for_row(&story, row, story.len(), &story.outlook(&cluster));

        let mut unnamed_faults = Vec::new();
        for (index, timed) in self.commands.iter().enumerate() {
            // Repairs and leases are no faults, although the rest of the run can depend on them.
            let is_repair = match timed.command {
                Command::Disk { settings, .. } => {
                    settings.latency.max() <= DiskSettings::default().latency.max()
                }
                Command::Heal | Command::Restart(_) | Command::Thaw(_) | Command::Lease(_) => true,
                _ => false,
            };
            if is_repair {
                continue;
            }

            let is_its_line = |line: &usize| {
                story[*line].at == timed.at
                    && story.line_facts(*line).event == StoryEvent::Action(timed.command.clone())
            };
            let Some(line) = (0..story.len()).find(is_its_line) else {
                continue;
            };

            // The commands of one row are one step.
            let mut steps = explanation.steps.iter();
            let is_named = steps.any(|step| story.row_of_line(step.line) == story.row_of_line(line));
            if !is_named && !self.has_harm(None, &[index]) {
                unnamed_faults.push(format!("{:?}", timed.command));
            }
        }

        let verdict = explanation.verdict.as_deref().unwrap_or_default();
        for (repair, words) in self.list_initial_repairs() {
            if !verdict.contains(words) && !self.has_harm(Some(&repair), &[]) {
                unnamed_faults.push(format!("`{words}` at the start"));
            }
        }

        let steps: Vec<&str> = explanation.steps.iter().map(|step| step.text.as_str()).collect();
        println!("{}\n  {}\n  {verdict}", self.name, steps.join("\n  "));
        Some(unnamed_faults)
    }

    /// Returns a command that restores each rule that is off at the start, with the name of that rule.
    fn list_initial_repairs(&self) -> Vec<(Command, &'static str)> {
        let mut world = Simulation::restore(
            MachineVtable::key_value(),
            self.start.clone(),
            HostKind::Inline,
            None,
        )
        .unwrap();
        let cluster = world.snapshot();

        let broken_rules = cluster.settings.rules.broken();
        broken_rules
            .map(|rule| (Command::Keep(rule.whole()), rule.word()))
            .collect()
    }
}

/// Like `run_into`, but does not stop at a violation.
fn run_past_violations(world: &mut ClusterBackend, time: VirtualTime, event_count: u32) {
    world.run_into(time, event_count);
    while world.is_halted() {
        world.go_on();
        world.run_into(time, event_count);
    }
}

/// Returns the row of the first violation that a client can notice.
fn find_harm_row(story: &Story) -> Option<usize> {
    story
        .rows()
        .all()
        .iter()
        .position(|row| match row.latest_content() {
            RowContent::Violation(violation) => violation.property.protects_clients(),
            _ => false,
        })
}

/// Asserts that no run lacks a needed fault in its chain. Returns the number of runs that do harm.
fn judge_runs(runs: impl IntoIterator<Item = Run>) -> usize {
    let mut judged_count = 0;
    let mut problems = Vec::new();
    for run in runs {
        if let Some(unnamed_faults) = run.find_unnamed_faults() {
            judged_count += 1;
            problems.extend(
                unnamed_faults
                    .iter()
                    .map(|fault| format!("{}: {fault}", run.name)),
            );
        }
    }

    assert!(problems.is_empty(), "not in the chain:\n{}", problems.join("\n"));
    judged_count
}

/// Pages through a scene, and returns its run.
fn play_scene(name: &str) -> Run {
    let save = shipped(name).unwrap().unwrap();
    let mut keyboard = Keyboard::open_by_name(name);
    let answer_count = save.notes.iter().filter(|note| note.asks()).count();
    keyboard.page_down(save.notes.len() + answer_count - 1);

    Run {
        name: name.to_owned(),
        start: save.image,
        commands: keyboard.app.workspace.run.commands().to_vec(),
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_chain_of_each_counterexample_has_the_faults_that_it_needed() {
    let mut stories = without::Counterexample::all();
    stories.retain(|story| story.harm != Harm::NoProgress);

    let runs = stories.iter().map(|story| {
        let save = story.scene().unwrap().save;
        Run {
            name: story.rule.to_string(),
            start: save.image,
            commands: save.then,
        }
    });
    assert_eq!(judge_runs(runs), stories.len());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_chain_of_each_scene_has_the_faults_that_it_needed() {
    let judged_count = judge_runs(shipped_names().map(play_scene));
    assert!(judged_count >= 3, "{judged_count}");
}

#[test]
fn a_forgotten_vote_opens_on_the_power_cut_and_names_the_rule() {
    assert_eq!(judge_runs([play_scene("lost-vote")]), 1);

    let mut keyboard = Keyboard::open_by_name("lost-vote");
    run_script(
        &mut keyboard,
        "until S1 leads term 1; cut-power 3; restart 3; elect 2; wait 500ms",
    );
    keyboard.press("Enter");

    let step = keyboard.app.frame_input().explained_step().unwrap();
    assert_eq!(
        step.text,
        "You cut S3's power, which erases its unsaved vote for S1"
    );
    assert!(
        step.why
            .rule
            .starts_with("This rule is off: Term and vote are on disk")
    );
    assert!(format_explanation(&keyboard).contains("without persist-vote-before-answering"));
}

#[test]
fn a_lost_confirmed_write_names_its_power_cuts_and_no_earlier_fault() {
    let (run, mut keyboard) = Run::from_script(
        3,
        7,
        "freeze 1; wait 20ms; thaw 1; break persist-entries-before-acknowledging; write y=0; wait 200ms; \
         disk 500; write x=1; wait 100ms; cut-power 1,2; crash 3; disk 1ms; restart 1,2; wait 2s",
    );
    assert_eq!(judge_runs([run]), 1);

    let chain = format_explanation(keyboard.press("Enter"));
    for server in ["S1", "S2"] {
        let power_cut = format!("You cut {server}'s power, which erases an unsaved copy of x=1");
        assert!(chain.contains(&power_cut), "{chain}");
    }
    for earlier_event in ["freeze", "y=0", "entries up to 2"] {
        assert!(!chain.contains(earlier_event), "{chain}");
    }
}

#[test]
fn a_follower_that_commits_a_wrong_entry_is_the_deciding_step() {
    let (_, mut keyboard) = Run::from_script(
        5,
        126,
        "elect 1; wait 300ms; break check-previous-entry; isolate 1; write 1 x=1; write 1 x=2; wait 10ms; \
         elect 2; wait 300ms; write 2 y=2; wait 200ms; elect 3; wait 28ms; until S3 leads; heal; wait 600ms",
    );
    keyboard.press("Enter");

    let step = keyboard.app.frame_input().explained_step().unwrap();
    assert!(
        step.why.rule.starts_with("This rule is off: A follower accepts"),
        "{step:?}"
    );
    assert!(
        step.text.starts_with("S1 takes its leader's commit index"),
        "{step:?}"
    );
}

#[test]
fn a_stale_read_by_a_slow_clock_is_not_blamed_on_an_unrelated_rule() {
    let (_, mut keyboard) = Run::from_script(
        5,
        42,
        "break one-vote-per-term; lease on; x=1; wait 1s; drift 5 -90%; \
         isolate 5; until 2 leaders; wait 50ms; leader; x=2; wait 50ms; read 5 x by lease",
    );
    keyboard.press("Enter");

    let step = keyboard.app.frame_input().explained_step().unwrap();
    assert!(step.text.contains("answers by its lease"), "{step:?}");
    assert!(!step.why.rule.contains("This rule is off"), "{step:?}");
    assert!(format_explanation(&keyboard).contains("clock 90 % slow"));
}

#[test]
fn a_write_that_a_held_message_has_erased_names_that_message() {
    let save = without::Counterexample::of(Rule::TruncateOnlyOnConflict)
        .scene()
        .unwrap()
        .save;
    let run = Run {
        name: "truncate-only-on-conflict".to_owned(),
        start: save.image,
        commands: save.then,
    };
    assert_eq!(judge_runs([run]), 1);
}
