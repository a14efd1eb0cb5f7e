//! Single runs of the lab's tests. `tests/lab` has the slow tests of whole stages.

#[path = "../../../../tests/lab/wrong_programs.rs"]
mod wrong_programs;

use std::fs;
use std::sync::Arc;

use raft_consensus::types::NodeId;

use self::wrong_programs::{MISTAKES, changed};
use super::stages::STAGES;
use super::{SEEDS_PER_SITUATION, random};
use crate::programs::{NamedProgram, Programs, TimeTravel};
use crate::tools::{lacks_python, python};

/// A correct program in `tests/lab/styles`, with a text replacement that keeps it correct.
struct Style {
    file: &'static str,
    old_code: &'static str,
    new_code: &'static str,
}

const STYLES: &[Style] = &[
    Style {
        file: "eager.py",
        old_code: "",
        new_code: "",
    },
    Style {
        file: "plain.py",
        old_code: "",
        new_code: "",
    },
    // A leader sends one entry with each heartbeat, and nothing in between.
    Style {
        file: "plain.py",
        old_code: "if me[\"nextIndex\"][other] <= len(me[\"log\"]):",
        new_code: "if False:",
    },
    // A leader first sends heartbeats until a follower accepts one.
    Style {
        file: "plain.py",
        old_code: "me[\"log\"][previous : previous + 1]",
        new_code: "me[\"log\"][previous : previous + 1] if me[\"matchIndex\"][other] == previous else []",
    },
    // While it has a leader, a server refuses its vote, and keeps its term (§6).
    Style {
        file: "eager.py",
        old_code: "and has_leader:\n                return",
        new_code: "and has_leader:\n                result = {\"type\": \"RequestVoteResponse\", \"term\": self.term, \"voteGranted\": False}\n                self.out.append({\"to\": other, \"reply_to\": event[\"request_id\"], \"message\": result})\n                return",
    },
];

/// Runs one test of a stage on a Python program, and describes the mistake that it finds.
///
/// Tests are numbered from 0. The stage's situations come first, followed by its random
/// runs, with one test for each cluster size.
fn find_mistake(source_code: &str, stage: usize, (test, seed): (usize, u64)) -> Option<String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("raft.py");
    fs::write(&path, source_code).expect("the folder can be written");

    let situations = STAGES[stage - 1].situations;
    let situation = situations.get(test);
    let program = NamedProgram {
        server: situation.and_then(|situation| situation.server).map(NodeId::new),
        // `-S` skips the module `site`, so that Python starts twice as fast.
        words: [python(), "-S", &path.display().to_string()]
            .map(str::to_owned)
            .to_vec(),
    };
    let programs = Programs::new(vec![program], TimeTravel::Impossible, Arc::default());

    if let Some(situation) = situation {
        return situation.find_mistake_without_shrinking(&programs, stage, seed);
    }

    let cluster_size = random::CLUSTER_SIZES[test - situations.len()];
    let options = random::build_fuzz_options(&programs, cluster_size);
    let failure = raft_simulator::fuzz::run::<raft_server::machine::KeyValue>(seed, &options).failure;
    failure.map(|failure| failure.detail)
}

/// Returns the `(test, seed)` pairs that a stage runs by default. The situations come before the
/// random runs, and both are sorted by seed.
fn list_runs_of_stage(stage: usize) -> impl Iterator<Item = (usize, u64)> {
    let situation_count = STAGES[stage - 1].situations.len();
    let size_count = random::CLUSTER_SIZES.len();
    let seeds_per_size = STAGES[stage - 1].random_runs / size_count as u64;

    let pair_with_seeds = |tests: std::ops::Range<usize>, seed_count| {
        (1..=seed_count).flat_map(move |seed| tests.clone().map(move |test| (test, seed)))
    };
    let situation_runs = pair_with_seeds(0..situation_count, SEEDS_PER_SITUATION);
    let random_runs = pair_with_seeds(situation_count..situation_count + size_count, seeds_per_size);
    situation_runs.chain(random_runs)
}

/// Asserts that every `step`th mistake in `MISTAKES` is found by the run that is listed with it.
fn assert_mistakes_are_found(step: usize) {
    if lacks_python() {
        return;
    }

    let mut missed = Vec::new();
    for mistake in MISTAKES.iter().step_by(step) {
        let source_code = changed(mistake.changes);
        let stage = mistake.stage.parse().expect("a number");
        let finds_mistake = |run: &(usize, u64)| find_mistake(&source_code, stage, *run).is_some();

        let is_run_of_stage = list_runs_of_stage(stage).any(|run| run == mistake.run);
        let is_found = is_run_of_stage && finds_mistake(&mistake.run);
        if !is_found {
            let suggested_run = list_runs_of_stage(stage).find(finds_mistake);
            missed.push(format!("{}: try {:?}", mistake.name, suggested_run));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}

#[test]
fn one_run_of_its_stage_finds_some_mistakes() {
    assert_mistakes_are_found(32);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn one_run_of_its_stage_finds_each_mistake() {
    assert_mistakes_are_found(1);
}

/// Asserts that the reference solution passes every `step`th test of each stage, with seed 1.
fn assert_solution_passes(step: usize) {
    if lacks_python() {
        return;
    }

    let solution = changed(&[]);
    for stage in 1..=STAGES.len() {
        let first_seed_runs = list_runs_of_stage(stage).filter(|(_, seed)| *seed == 1);
        for run in first_seed_runs.step_by(step) {
            assert_eq!(
                find_mistake(&solution, stage, run),
                None,
                "stage {stage}, {run:?}"
            );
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

/// Asserts that each correct style passes every `step`th situation. The situations must not forbid
/// what the paper allows.
fn assert_styles_pass(step: usize) {
    if lacks_python() {
        return;
    }

    // Leave out the last stage. It needs snapshots, which these programs don't have.
    let mut tests = Vec::new();
    for stage in 1..STAGES.len() {
        let situation_count = STAGES[stage - 1].situations.len();
        tests.extend((0..situation_count).map(|test| (stage, test)));
    }

    for (
        style_index,
        &Style {
            file,
            old_code,
            new_code,
        },
    ) in STYLES.iter().enumerate()
    {
        let path = format!("{}/../../tests/lab/styles/{file}", env!("CARGO_MANIFEST_DIR"));
        let original = fs::read_to_string(path).expect("the program");
        assert!(original.contains(old_code), "{file}: {old_code}");
        let source_code = original.replacen(old_code, new_code, 1);

        // The offset gives each style different situations.
        for &(stage, test) in tests.iter().skip(style_index % step).step_by(step) {
            let mistake = find_mistake(&source_code, stage, (test, 1));
            assert_eq!(mistake, None, "{file} {new_code}: stage {stage}, test {test}");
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
    let count_in_revision = |revision| {
        situations()
            .filter(|situation| situation.since_revision <= revision)
            .count()
    };
    let counts: Vec<_> = (1..=super::stages::LATEST_REVISION)
        .map(count_in_revision)
        .collect();
    assert_eq!(counts, [25, 43, 54, 55]);
    assert_eq!(counts.last(), Some(&situations().count()));
}
