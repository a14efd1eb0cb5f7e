//! Common mistakes in this lab. Each is planted in our Raft, and the output must name it.

use super::{OLD_TERM, extract_show_command, lab, lacks_go};
use crate::common::program::run;

type Changes = &'static [(&'static str, &'static str)];

/// Each goroutine that commits entries sends them, after its `Unlock`.
const RACE: Changes = &[
    ("\tisKilled  ", "\tapplied chan<- ApplyMsg; done int; isKilled  "),
    ("role: \"follower\"}", "role: \"follower\", applied: applied}"),
    (
        "r.Log[done+1:r.committed+1]...)",
        "r.Log[r.done+1:r.committed+1]...); done, r.done = r.done, r.committed",
    ),
    (
        "r.committed = index",
        "r.committed = index; for r.done < index { r.done++; m := ApplyMsg{true, r.Log[r.done].Command, r.done}; r.Unlock(); r.applied <- m; r.Lock() }",
    ),
];

pub const CLEARS_VOTE: (&str, &str) = (
    "\tr.role = \"follower\"",
    "\tr.role, r.VotedFor = \"follower\", -1",
);

pub const DEADLOCK: (&str, &str) = (
    "r.Log = append(r.Log[:end], entry)",
    "if end <= r.last() { r.GetState() }; r.Log = append(r.Log[:end], entry)",
);

const MISTAKES: [(Changes, &str); 10] = [
    (&[OLD_TERM], "by counting its copies in term"),
    (
        &[("args.From, true\n\t\tr.save()", "args.From, true")],
        "but does not save it",
    ),
    (
        &[(
            "\tif args.PrevLogIndex > r.last()",
            "\tif len(args.Entries) == 0 { reply.Success = true; return }; if args.PrevLogIndex > r.last()",
        )],
        "accepts AppendEntries with 0 entries after",
    ),
    (
        &[(
            "args.LastLogTerm > own || args.LastLogTerm == own &&",
            "own >= 0 &&",
        )],
        "votes for a log that ends with",
    ),
    (&[CLEARS_VOTE], "clears its vote for"),
    (
        &[("end := before + len(args.Entries);", "end := r.last();")],
        "servers have it",
    ),
    (RACE, "must arrive once and in order"),
    (&[("if r.role != \"leader\" {", "if false {")], "It is a follower"),
    (
        &[
            ("\tr.Unlock()\n\tvar reply Receipt", "\n\tvar reply Receipt"),
            ("\tr.Lock()\n\t// It ignores", "\n\t// It ignores"),
        ],
        "It waits for the reply to an RPC at raft.go:189",
    ),
    (
        &[DEADLOCK],
        "It waits for the same lock at raft.go:74 from raft.go:",
    ),
];

#[test]
#[ignore = "a wider search; tools/long-tests runs it"]
fn golab_names_ten_mistakes_within_200_seeds() {
    if lacks_go() {
        return;
    }
    let mut missed = Vec::new();
    for (changes, expected) in MISTAKES {
        let ran = run(lab(changes).path(), "golab test . --seeds 1..201");
        println!("{}", ran.out);
        if !ran.out.contains(expected) {
            missed.push((expected, ran.error));
        }
    }
    assert_eq!(missed, []);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_warns_of_a_race_and_names_the_lines_of_a_deadlock() {
    if lacks_go() {
        return;
    }
    let racing = lab(RACE);
    let found = run(&racing, "golab test . --seeds 1..201 --format json");
    assert_eq!(found.code, 0, "{}{}", found.out, found.error);

    let warning = &found.json()[0]["warnings"][0];
    let command = extract_show_command(warning);
    let shown = run(&racing, &format!("{command} --format text")).out;
    for expected in ["Violated: Indices in order", "applyCh: S", " Success:false}"] {
        assert!(shown.contains(expected), "{expected}: {shown}");
    }
    assert!(!shown.contains("not on disk"), "{shown}");

    let [.., (changes, expected)] = MISTAKES;
    let ran = run(lab(changes).path(), "golab test .");
    assert!(
        ran.out.contains(expected) && ran.out.contains("Others wait for it at"),
        "{}",
        ran.out
    );
}
