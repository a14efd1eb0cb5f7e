//! Single runs of the lab's tests. `tests/lab` has the slow tests of whole stages.

#[path = "../../../../tests/lab/wrong_programs.rs"]
mod wrong_programs;

use std::fs;
use std::sync::Arc;

use raft_consensus::types::NodeId;

use self::wrong_programs::{MISTAKES, changed};
use super::stages::STAGES;
use super::{SEEDS, random};
use crate::programs::{NamedProgram, Programs, TimeTravel};
use crate::tools::{lacks_python, python};

/// A correct program, and a change that is still correct.
type Style = (&'static str, &'static str, &'static str);

const STYLES: &[Style] = &[
    ("eager.py", "", ""),
    ("plain.py", "", ""),
    // A leader sends one entry with each heartbeat, and nothing in between.
    (
        "plain.py",
        "if me[\"nextIndex\"][other] <= len(me[\"log\"]):",
        "if False:",
    ),
    // A leader first sends heartbeats until a follower accepts one.
    (
        "plain.py",
        "me[\"log\"][previous : previous + 1]",
        "me[\"log\"][previous : previous + 1] if me[\"matchIndex\"][other] == previous else []",
    ),
    // While it has a leader, a server refuses its vote, and keeps its term (§6).
    (
        "eager.py",
        "and has_leader:\n                return",
        "and has_leader:\n                result = {\"type\": \"RequestVoteResponse\", \"term\": self.term, \"voteGranted\": False}\n                self.out.append({\"to\": other, \"reply_to\": event[\"request_id\"], \"message\": result})\n                return",
    ),
];

/// Returns what one run of a stage finds in a program. After the stage's situations come its random
/// runs, with one test for each number of servers.
fn finds(program: &str, stage: usize, (test, seed): (usize, u64)) -> Option<String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("raft.py");
    fs::write(&path, program).expect("the folder can be written");
    let situations = STAGES[stage - 1].situations;
    let situation = situations.get(test);
    let named = NamedProgram {
        server: situation.and_then(|situation| situation.server).map(NodeId::new),
        // Without its module `site`, Python starts twice as fast.
        words: [python(), "-S", &path.display().to_string()]
            .map(str::to_owned)
            .to_vec(),
    };
    let programs = Programs::new(vec![named], TimeTravel::Impossible, Arc::default());
    if let Some(situation) = situation {
        return situation.finds(&programs, (stage, seed));
    }
    let options = random::options(&programs, random::NODES[test - situations.len()]);
    let failure = raft_simulator::fuzz::run::<raft_server::machine::KeyValue>(seed, &options).failure;
    failure.map(|failure| failure.detail)
}

/// Returns the runs of a stage with its default seed, the lowest seeds first.
fn runs(stage: usize) -> impl Iterator<Item = (usize, u64)> {
    let (situations, kinds) = (STAGES[stage - 1].situations.len(), random::NODES.len());
    let all = |tests: std::ops::Range<usize>, seeds| {
        (1..=seeds).flat_map(move |seed| tests.clone().map(move |test| (test, seed)))
    };
    let random_seeds = STAGES[stage - 1].random_runs / kinds as u64;
    all(0..situations, SEEDS).chain(all(situations..situations + kinds, random_seeds))
}

/// One run of its stage finds a mistake. Tries every `step`th one.
fn assert_mistakes_are_found(step: usize) {
    if lacks_python() {
        return;
    }
    let mut missed = Vec::new();
    for mistake in MISTAKES.iter().step_by(step) {
        let (program, stage) = (changed(mistake.changes), mistake.stage.parse().expect("a number"));
        let is_found = |run: &(usize, u64)| finds(&program, stage, *run).is_some();
        if !(runs(stage).any(|run| run == mistake.run) && is_found(&mistake.run)) {
            missed.push(format!("{}: try {:?}", mistake.name, runs(stage).find(is_found)));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}

#[test]
fn one_run_of_its_stage_finds_some_mistakes() {
    assert_mistakes_are_found(8);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn one_run_of_its_stage_finds_each_mistake() {
    assert_mistakes_are_found(1);
}

/// Tries every `step`th run of each stage.
fn assert_solution_passes(step: usize) {
    if lacks_python() {
        return;
    }
    for stage in 1..=STAGES.len() {
        for run in runs(stage).filter(|(_, seed)| *seed == 1).step_by(step) {
            assert_eq!(finds(&changed(&[]), stage, run), None, "stage {stage}, {run:?}");
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_solution_passes_some_situations() {
    assert_solution_passes(8);
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn the_solution_passes_each_situation() {
    assert_solution_passes(1);
}

/// The situations do not forbid what the paper allows. Each style gets every `step`th one. The last
/// stage needs snapshots, which these programs don't have.
fn assert_styles_pass(step: usize) {
    if lacks_python() {
        return;
    }
    for (place, &(name, old, new)) in STYLES.iter().enumerate() {
        let source = format!("{}/../../tests/lab/styles/{name}", env!("CARGO_MANIFEST_DIR"));
        let text = fs::read_to_string(source).expect("the program");
        assert!(text.contains(old), "{name}: {old}");
        let tests = |stage: usize| (0..STAGES[stage - 1].situations.len()).map(move |test| (stage, test));
        for (stage, test) in (1..STAGES.len()).flat_map(tests).skip(place % step).step_by(step) {
            let found = finds(&text.replacen(old, new, 1), stage, (test, 1));
            assert_eq!(found, None, "{name} {new}: stage {stage}, test {test}");
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_correct_style_passes_some_situations() {
    assert_styles_pass(2 * STYLES.len());
}

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn every_correct_style_passes_all_situations() {
    assert_styles_pass(1);
}

#[test]
fn each_revision_keeps_its_number_of_situations() {
    let situations = || STAGES.iter().flat_map(|stage| stage.situations);
    let count = |revision| situations().filter(|it| it.since <= revision).count();
    let counts: Vec<_> = (1..=super::stages::REVISION).map(count).collect();
    assert_eq!(counts, [25, 43, 54, 55]);
    assert_eq!(counts.last(), Some(&situations().count()));
}
