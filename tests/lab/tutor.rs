//! The tutor: steps of programs that break a rule of Figure 2, and freedoms that the paper leaves.

use std::ops::RangeInclusive;
use std::path::Path;

use lab::{Lab, act, id, isolate, propose, run};
use raft_play::playground::{Command, LinkSettings, Span, StepRule};
use raft_play::types::NodeId;
use raft_play_labs::programs::{NamedProgram, TimeTravel};
use random::Random;

use super::programs::{NODES, configure_all_links, read_program, start_cluster};
use crate::common::tools::{lacks_python, python};
use crate::common::{lab, random};

/// Starts three servers. All of them run the program, or only one among servers of ours.
fn cluster(seed: u64, program: &Path, server: Option<NodeId>) -> Lab {
    let named = NamedProgram {
        server,
        // Without its module `site`, Python starts twice as fast.
        words: [python(), "-S", &program.display().to_string()]
            .map(str::to_owned)
            .to_vec(),
    };
    start_cluster(seed, vec![named], TimeTravel::Impossible)
}

/// Runs three copies of a program with random faults, until a guarantee is violated.
fn faulty_run(seed: u64, program: &Path) -> Lab {
    let mut world = cluster(seed, program, None);
    let mut random = Random(seed);
    let settings = LinkSettings {
        latency: Span::of_millis(1, random.one_of(&[5, 30, 60])),
        loss_ppm: random.one_of(&[0, 100_000]),
        duplication_ppm: random.one_of(&[0, 200_000]),
        reordering_ppm: random.one_of(&[0, 200_000]),
        straggling_ppm: random.one_of(&[0, 20_000]),
    };
    act(&mut world, configure_all_links(settings));
    for round in 0..30 {
        let server = id(1 + random.next() % NODES);
        let fault = match random.below(10) {
            0 => Command::Crash(server),
            1 => Command::CutPower(server),
            2..=4 => Command::Restart(server),
            5 | 6 => isolate(server, NODES),
            7 => Command::FireTimer(server),
            8 => Command::TieTimers(vec![id(1), id(2)]),
            _ => Command::Heal,
        };
        // Not every command is possible at every moment.
        let _ = world.command(fault);
        for server in 1..=NODES {
            let _ = world.command(propose(id(server), format!("x={round}")));
        }
        run(&mut world, 20 + random.next() % 200);
        if world.violation().is_some() {
            break;
        }
    }
    world
}

/// A typical mistake: what is replaced in a correct program, by what, the broken rule, a part of the
/// sentence, and the first seed that shows it.
type Mistake = (
    &'static str,
    &'static str,
    &'static str,
    StepRule,
    &'static str,
    u64,
);

const MISTAKES: &[Mistake] = &[
    (
        "raft.py",
        "self.votedFor = None",
        "pass",
        StepRule::ResetVote,
        "its vote for",
        1,
    ),
    (
        "raft.py",
        "self.votedFor in (None, candidate)",
        "True",
        StepRule::VoteOnce,
        "granted its vote to",
        1,
    ),
    (
        "raft.py",
        "and is_free and is_up_to_date",
        "and is_free",
        StepRule::UpToDateCheck,
        "but its own log ends with entry",
        2,
    ),
    (
        "raft.py",
        "(request[\"lastLogTerm\"], request[\"lastLogIndex\"]) >= own",
        "request[\"lastLogIndex\"] > self.last_index()",
        StepRule::GrantVote,
        "but it has not voted in term",
        1,
    ),
    (
        "raft.py",
        "self.nextIndex[follower] = max(self.matchIndex[follower] + 1, min(conflict, previous), 1)",
        "pass",
        StepRule::DecreaseNextIndex,
        "has refused those after",
        1,
    ),
    (
        "styles/plain.py",
        "majority > me[\"commitIndex\"] and me[\"log\"][majority - 1][\"term\"] == me[\"currentTerm\"]",
        "majority > me[\"commitIndex\"]",
        StepRule::CommitOwnTerm,
        "because 2 of 3 servers have it",
        1,
    ),
    (
        "raft.py",
        "if index <= self.last_index() and self.term_at(index) != entry[\"term\"]:",
        "if index <= self.last_index():",
        StepRule::DeleteOnlyConflicts,
        "deletes entr",
        5,
    ),
    (
        "styles/plain.py",
        "min(request[\"leaderCommit\"], previous)",
        "min(request[\"leaderCommit\"], len(me[\"log\"]))",
        StepRule::CommitWithinRequest,
        "the last new entry",
        33,
    ),
    (
        "raft.py",
        "if message[\"term\"] > self.currentTerm:",
        "if False:",
        StepRule::AdoptHigherTerm,
        "stays in term",
        1,
    ),
    (
        "raft.py",
        "success=False, **conflict",
        "success=True, **conflict",
        StepRule::ConsistencyCheck,
        "'s entries after entry",
        1,
    ),
    (
        "raft.py",
        "self.votedFor = candidate\n            self.must_save = True",
        "self.votedFor = candidate\n            self.must_save = False",
        StepRule::SaveBeforeSending,
        "but has not saved",
        1,
    ),
    (
        "raft.py",
        "own = (self.term_at(self.last_index()), self.last_index())",
        "own = (self.term_at(self.last_index()), self.last_index())\n        self.timers[\"election\"] = \"restart\"",
        StepRule::RestartTimer,
        "restarts its election timer, but has not voted for",
        1,
    ),
    (
        "raft.py",
        "return 2 * count > len(self.others) + 1",
        "return True",
        StepRule::MajorityOfVotes,
        "1 of 3",
        1,
    ),
    (
        "raft.py",
        "self.commitIndex = max(self.commitIndex, min(",
        "self.commitIndex = max(0, min(",
        StepRule::CommitIncreases,
        "reduces commitIndex from",
        1,
    ),
    (
        "raft.py",
        "if request[\"term\"] < self.currentTerm:",
        "if False:",
        StepRule::RefuseOldTerm,
        "but it is already in term",
        1,
    ),
];

/// Each mistake gets its own sentence, and it is the first one.
#[test]
#[ignore = "slow; ./check runs it"]
fn the_tutor_names_the_broken_rule_of_each_mistake() {
    const SEEDS: u64 = 60;
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("wrong.py");
    let mut missed = Vec::new();
    for &(program, right, wrong, rule, sentence, first) in MISTAKES {
        let text = read_program(program);
        assert!(text.contains(right), "{program}: {right}");
        std::fs::write(&path, text.replace(right, wrong)).expect("the folder can be written");
        let found = (first..=SEEDS).find_map(|seed| {
            let world = faulty_run(seed, &path);
            Some((seed, world.wrong_steps().first()?.clone()))
        });
        let is_right = found
            .as_ref()
            .is_some_and(|(_, step)| step.rule == rule && step.sentence.contains(sentence));
        println!("{rule:?}: {found:?}");
        if !is_right {
            missed.push((rule, found));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}

#[test]
fn the_tutor_accepts_correct_programs() {
    assert_never_wrong(1..=1);
}

/// `raft-play fuzz --program` runs even more.
#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn the_tutor_accepts_correct_programs_with_more_seeds() {
    assert_never_wrong(2..=12);
}

/// Correct programs use the freedoms of the paper in different ways. None of them is ever wrong.
fn assert_never_wrong(seeds: RangeInclusive<u64>) {
    if lacks_python() {
        return;
    }
    for program in ["raft.py", "styles/plain.py", "styles/eager.py"] {
        let path = format!("{}/tests/lab/{program}", env!("CARGO_MANIFEST_DIR"));
        for seed in seeds.clone() {
            let world = faulty_run(seed, Path::new(&path));
            assert_eq!(world.violations(), [], "{program}, seed {seed}");
            assert_eq!(world.wrong_steps(), [], "{program}, seed {seed}");
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_tutor_accepts_entries_sent_right_after_a_snapshot() {
    assert_entries_may_follow_a_snapshot(1..=5);
}

#[test]
fn the_tutor_accepts_entries_after_a_snapshot_with_one_seed() {
    assert_entries_may_follow_a_snapshot(1..=1);
}

/// A leader may send new entries right after a snapshot, without waiting for the response (§7). And a
/// follower may learn of a new term from a snapshot, in chunks from a server of ours.
fn assert_entries_may_follow_a_snapshot(seeds: RangeInclusive<u64>) {
    if lacks_python() {
        return;
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("eager.py");
    let sent = "**self.snapshot}\n";
    let text = read_program("raft.py");
    assert_eq!(text.matches(sent).count(), 1);
    let next = "        self.nextIndex[server] = self.snapshot[\"lastIncludedIndex\"] + 1\n";
    std::fs::write(&path, text.replace(sent, &format!("{sent}{next}"))).expect("the folder can be written");
    for server in [None, Some(id(3))] {
        for seed in seeds.clone() {
            let mut world = cluster(seed, &path, server);
            run(&mut world, 20);
            act(&mut world, Command::FireTimer(id(1)));
            run(&mut world, 300);
            act(&mut world, Command::CutPower(id(3)));
            run(&mut world, 100);
            act(&mut world, Command::FireTimer(id(2)));
            run(&mut world, 200);
            act(&mut world, propose(id(2), "a=1".to_owned()));
            run(&mut world, 100);
            act(&mut world, Command::Snapshot(id(2)));
            run(&mut world, 100);
            act(&mut world, Command::Restart(id(3)));
            for round in 0..10 {
                run(&mut world, 15);
                act(&mut world, propose(id(2), format!("b={round}")));
            }
            run(&mut world, 500);
            assert_eq!(world.violations(), [], "{server:?}, seed {seed}");
            assert_eq!(world.wrong_steps(), [], "{server:?}, seed {seed}");
            let snapshot = world.snapshot();
            let restarted = snapshot.node(id(3)).expect("three servers");
            assert!(
                restarted.snapshot.is_some(),
                "{server:?}, seed {seed}: it got no snapshot"
            );
        }
    }
}
