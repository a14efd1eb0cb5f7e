//! Part 3A: a solution elects leaders, and has no log yet.

use tempfile::TempDir;

use super::{changed, lacks_go, source};
use crate::common::program::run;

type Change = (&'static str, &'static str);

/// The student has copied some fields from Figure 2, and uses none of them.
const DECLARED: [Change; 3] = [
    ("\tsync.Mutex\n", "\tsync.Mutex\n\tlog []struct{}\n"),
    ("Term, LeaderId int", "Term, LeaderId, PrevLogIndex int"),
    (
        "Reply struct{ Term int }",
        "Reply struct{ Term int; Success bool }",
    ),
];

/// The structs of Figure 2 are complete, but no handler sets `Success`.
const COMPLETE: [Change; 5] = [
    (
        "\tsync.Mutex\n",
        "\tsync.Mutex\n\tlog []struct{ Term int }\n\tcommitIndex int\n",
    ),
    (
        "Term, CandidateId int",
        "Term, CandidateId, LastLogIndex, LastLogTerm int",
    ),
    ("{r.currentTerm, r.me}", "{r.currentTerm, r.me, 0, 0}"),
    (
        "Term, LeaderId int",
        "Term, LeaderId, PrevLogIndex, PrevLogTerm, LeaderCommit int; Entries []struct{ Term int }",
    ),
    DECLARED[2],
];

fn lab(changes: &[Change]) -> TempDir {
    let mut files = source("threads");
    files.extend(source("elections"));
    changed(files, changes)
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_checks_and_draws_elections_without_a_log() {
    if lacks_go() {
        return;
    }
    for changes in [&[][..], &DECLARED, &COMPLETE] {
        let right = lab(changes);
        let tested = run(&right, "golab test . --seeds 1..30");
        let told = tested.out + &tested.error;
        assert_eq!(tested.code, 0, "{told}");
        assert!(told.contains("saves, because") && told.contains(" yet"), "{told}");
        assert!(!told.contains("--map") && !told.contains("WARN"), "{told}");

        let shown = run(&right, "golab show . --run TestElections --seed 1 --format text").out;
        assert!(
            shown.contains("votes for") && shown.contains("leads term"),
            "{shown}"
        );
        assert!(
            !shown.contains("refuse") && !shown.contains("rejects") && !shown.contains("Violated"),
            "{shown}"
        );
    }

    for (mistake, words) in [
        (("r.votedFor == -1 ||", "true ||"), "votes for both"),
        (
            (
                "\t\tr.role = \"follower\"",
                "\t\tr.role, r.votedFor = \"follower\", -1",
            ),
            "clears its vote",
        ),
        (
            ("if r.observe(args.Term) && (", "if r.observe(args.Term); ("),
            "accepts RequestVote of term",
        ),
    ] {
        let tested = run(lab(&[mistake]), "golab test . --seeds 1..200");
        assert!(tested.out.contains(words), "{}{}", tested.out, tested.error);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_draws_elections_that_fail() {
    if lacks_go() {
        return;
    }
    for (mistake, words) in [
        (
            ("= term, -1, ", "= term, r.votedFor, "),
            "still has its vote of term",
        ),
        (("VoteGranted", "voteGranted"), "begins with a lower-case letter"),
        (("\t\t\tr.beat()\n", ""), "leads term"),
        (("2*votes > len(r.peers)", "false"), "votes for"),
    ] {
        let shown = run(
            lab(&[mistake]),
            "golab show . --run TestElections --seed 1 --format text",
        );
        let told = shown.out + &shown.error;
        assert!(told.contains(words), "{told}");
    }
}
