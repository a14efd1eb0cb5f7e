//! A report says what was checked, and begins with the cause of the failure. `show` agrees with it.

use serde_json::{Value, json};

use super::mistakes::{CLEARS_VOTE, DEADLOCK};
use super::styles::SNAPSHOTS;
use super::{OLD_TERM, extract_show_command, folder_of, lab, lacks_go, source};
use crate::common::program::{Ran, run};

/// A follower's commitIndex can decrease. That does no harm, because it applies no entry again.
const HARMLESS: [(&str, &str); 2] = [
    (
        "\tif end > r.committed {\n\t\tr.committed = end\n\t}\n",
        "\tr.committed = end\n",
    ),
    (
        "r.Log[done+1:r.committed+1]",
        "r.Log[done+1:1+most(done, r.committed)]",
    ),
];
const MOST: (&str, &str) = (
    "func (r *Raft) last()",
    "func most(a, b int) int { if a > b { return a }; return b }; func (r *Raft) last()",
);

fn shown(folder: &tempfile::TempDir, finding: &Value) -> Ran {
    let command = extract_show_command(finding);
    run(folder, &format!("{command} --format text"))
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_says_what_a_pass_has_not_checked() {
    if lacks_go() {
        return;
    }
    let clean = lab(&[]);
    let out = run(&clean, "golab test .").out;
    assert!(
        out.starts_with("pass  TestChurn, 10 seeds\n0 of 10 runs"),
        "{out}"
    );
    assert_eq!(out.lines().count(), 2);
    assert_eq!(
        run(&clean, "golab test . --format json").json()[0]["unchecked"],
        json!([])
    );

    // Delays that raft-play injects must not cause a "Not checked" remark.
    assert!(
        !run(&clean, "golab test . --seeds 1..201")
            .out
            .contains("Not checked")
    );

    let waiting = lab(&[
        (
            "reply *Receipt) {",
            "reply *Receipt) { time.Sleep(time.Millisecond)",
        ),
        (
            "reply *Ballot) {",
            "reply *Ballot) { time.Sleep(time.Millisecond)",
        ),
    ]);
    assert_has(
        &run(&waiting, "golab test . --seed 1").out,
        &["Not checked: most steps of handlers"],
    );

    let forgetful = lab(&[
        ("r.disk.raftstate = labrpc.Marshall(r.Durable)", ""),
        ("labrpc.Unmarshall(disk.raftstate, &r.Durable)", ""),
    ]);
    let reason = "saves, because a leader with entries has saved nothing";
    let out = run(&forgetful, "golab test . --seed 3").out;
    assert_has(
        &out,
        &[&format!("pass  TestChurn, 1 seed. Not checked: {reason}")],
    );
    let ran = run(&forgetful, "golab test . --seed 3 --format json");
    assert_eq!(ran.json()[0]["unchecked"], json!([reason]));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_checks_handlers_although_a_snapshot_has_no_known_index() {
    if lacks_go() {
        return;
    }
    let without_index = SNAPSHOTS.replace("r.base, r.Log, r.isKilled = index,", "r.Log, r.isKilled =");
    let folder = lab(&[("func (r *Raft) Kill", &without_index), CLEARS_VOTE]);

    let out = run(&folder, "golab test .").out;
    assert_has(&out, &["clears its vote for"]);
    assert!(!out.contains("Not checked"), "{out}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_asks_for_no_field_that_does_not_exist() {
    if lacks_go() {
        return;
    }
    // The commit index is a variable of the package.
    let folder = lab(&[
        ("me, committed", "me, spare"),
        ("r.committed", "commits[r]"),
        ("type Persister", "var commits = map[*Raft]int{}\ntype Persister"),
    ]);

    let error = run(&folder, "golab build .").error;
    assert_has(&error, &["has no field that behaves like `commitIndex`"]);
    assert!(!error.contains("--map"), "{error}");
    assert_has(&run(&folder, "golab test .").out, &["Not checked: Figure 2"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_puts_the_cause_before_a_harmless_mistake() {
    if lacks_go() {
        return;
    }
    for (mistake, cause) in [
        (OLD_TERM, "by counting its copies"),
        (CLEARS_VOTE, "clears its vote for"),
        (
            ("&r.Durable)", "&r.Durable); r.Log = r.Log[:1]"),
            "restarts without entry 1",
        ),
        (DEADLOCK, "It waits for the same lock"),
    ] {
        let folder = lab(&[mistake, HARMLESS[0], HARMLESS[1], MOST]);
        let out = run(&folder, "golab test . --seeds 1..101").out;

        let (failures, others) = out.split_once("warn  Also wrong, perhaps unrelated").expect(&out);
        assert!(
            failures.lines().take(10).any(|line| line.contains(cause)),
            "{out}"
        );
        assert!(!failures.contains("reduces commitIndex"), "{out}");
        assert_eq!(others.matches("reduces commitIndex").count(), 1, "{out}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_tells_two_causes_of_one_message_apart() {
    if lacks_go() {
        return;
    }
    let ran = run(
        lab(&[OLD_TERM, CLEARS_VOTE]).path(),
        "golab test . --seeds 1..301",
    );

    let (failures, _) = ran.out.split_once("\nwarn").unwrap_or((&ran.out, ""));
    assert_has(failures, &["by counting its copies", "clears its vote for"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_explains_a_commit_without_a_majority_or_says_why_it_can_not() {
    if lacks_go() {
        return;
    }
    let mut files = source("threads");
    for (file, old, new) in [
        ("raft/raft.go", "sorted[(len(sorted)-1)/2]", "r.last()"),
        (
            "raft/raft_test.go",
            "lock.Lock()\n\t\t\t\tif earlier",
            "lock.Lock(); if len(chosen) == 3 { panic(\"too early\") }\nif earlier",
        ),
    ] {
        let text = files.get_mut(file).unwrap();
        *text = text.replace(old, new);
    }
    let ran = run(folder_of(files).path(), "golab test . --format json");
    assert_has(
        &ran.json()[0]["failures"].to_string(),
        &["too early", "only 1 of 3 servers have it"],
    );

    let keeps_vote = lab(&[("r.Term, r.VotedFor, r.role = term, -1,", "r.Term, r.role = term,")]);
    let out = run(&keeps_vote, "golab test .").out;
    assert_has(&out, &["FAIL", "still has its vote of term", "Not checked: logs"]);

    let never_campaigns = lab(&[("time.Now().After(r.deadline)", "false")]);
    let out = run(&never_campaigns, "golab test .").out;
    assert_has(&out, &["FAIL", "Not checked: Figure 2"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_explains_why_a_cluster_stalls() {
    if lacks_go() {
        return;
    }
    let never_back = (
        "r.nextIndex[peer], r.matchIndex[r.me] = r.matchIndex[peer]+1, r.last()",
        "if r.matchIndex[r.me] = r.last(); reply.Success { r.nextIndex[peer] = r.matchIndex[peer] + 1 }",
    );
    let never_applies = (
        "for _, entry := range ready {",
        "for _, entry := range ready[:0] {",
    );

    for (mistake, facts) in [
        (
            never_back,
            &["has refused AppendEntries after entry", "times in a row"],
        ),
        (
            never_applies,
            &["has commitIndex", "has delivered nothing after entry 0"],
        ),
    ] {
        let folder = lab(&[mistake]);
        let failure = &run(&folder, "golab test . --seeds 1..41 --format json").json()[0]["failures"][0];
        assert_has(&failure.to_string(), &["nothing was committed"]);
        assert_has(&failure["details"].to_string(), facts);
        assert_has(&shown(&folder, failure).out, facts);

        // Only `applyCh` shows what a solution has applied.
        let show = extract_show_command(failure);
        let everything = run(&folder, &format!("{show} --all --format text")).out;
        assert_has(&everything, facts);
        assert!(!everything.contains("applies entry"), "{everything}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_test_and_show_agree_on_two_leaders() {
    if lacks_go() {
        return;
    }
    let folder = lab(&[
        ("r.Term+1, r.me, \"candidate\"", "r.Term+1, -1, \"candidate\""),
        ("rand.Intn(300)", "rand.Intn(20)"),
    ]);

    let mut agreed = Vec::new();
    for seed in 1..=8 {
        let tested = run(&folder, &format!("golab test . --seed {seed}")).out;
        let shown = run(
            &folder,
            &format!("golab show . --run Churn --seed {seed} --format text"),
        )
        .out;
        let has_two = shown.contains("Violated: Election Safety");
        assert_eq!(tested.contains("has won, too"), has_two, "{tested}{shown}");
        assert_eq!(tested.contains("its votedFor is empty"), has_two, "{tested}");
        agreed.push(has_two);
    }
    assert!(agreed.contains(&true) && agreed.contains(&false), "{agreed:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_names_the_line_that_sends_an_entry_out_of_order() {
    if lacks_go() {
        return;
    }
    let with_snapshots = (
        "\tCommandIndex int\n",
        "\tCommandIndex int; SnapshotValid bool; SnapshotIndex int\n",
    );
    let entry = "applied <- ApplyMsg{CommandValid: true, Command: entry.Command, CommandIndex: done}";
    let snapshot = "applied <- ApplyMsg{SnapshotValid: true, SnapshotIndex: done + 2}";

    for (sends, sentence) in [
        (
            format!("if done != 3 {{\n{entry} }}"),
            "delivers entry 4 (sent at raft.go:129) on applyCh after entry 2",
        ),
        (
            format!("{entry}; if done == 3 {{\n{entry} }}"),
            "delivers entry 3 (sent at raft.go:129) on applyCh after entry 3",
        ),
        (
            format!("if done == 3 {{ {snapshot} }}\n{entry}"),
            "delivers entry 3 (sent at raft.go:129) on applyCh after a snapshot through entry 5 (sent at raft.go:128)",
        ),
    ] {
        let folder = lab(&[
            with_snapshots,
            ("applied <- ApplyMsg{true, entry.Command, done}", &sends),
        ]);
        assert_has(&run(&folder, "golab test . --seed 1").out, &[sentence]);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_shows_each_partition_and_each_crash() {
    if lacks_go() {
        return;
    }
    let out = run(lab(&[]).path(), "golab show . --run Churn --seed 2 --format text").out;

    assert_has(
        &out,
        &["Test: connected are S1 | S2 S3", "Test: connected are S1 S2 S3"],
    );
    assert!(
        !out.contains("not checked") && out.ends_with(": passed\n"),
        "{out}"
    );

    let starts = out.matches(" restarts").count() + out.matches(" starts again").count();
    assert_eq!((out.matches("Test: crashes").count(), starts), (3, 3), "{out}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_shows_no_loss_on_a_reliable_network() {
    if lacks_go() {
        return;
    }
    let mut files = source("threads");
    for (file, old, new) in [
        ("labrpc/labrpc.go", " || rand.Intn(10) == 0", ""),
        ("labrpc/labrpc.go", "rand.Intn(5000)", "rand.Intn(1)"),
        ("raft/raft_test.go", "rand.Intn(4) == 0", "false"),
    ] {
        let text = files.get_mut(file).unwrap();
        *text = text.replace(old, new);
    }
    let out = run(
        folder_of(files).path(),
        "golab show . --run Churn --all --format text",
    )
    .out;

    assert_has(&out, &["the link is cut"]);
    assert_eq!(out.matches("the network lost it").count(), 0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_gives_tests_their_files_and_keeps_what_they_write() {
    const TESTS: &str = r#"package raft
        import ("os"; "testing")
        func TestFiles(t *testing.T) {
            text, err := os.ReadFile("testdata/words.txt")
            if err != nil { panic(err) }
            if _, err := os.Stat("../logs/run.log"); err == nil { panic("an earlier run has left a file") }
            if err := os.WriteFile("../logs/run.log", text, 0o600); err != nil { panic(err) }
            t.Fatal("see the log")
        }"#;
    if lacks_go() {
        return;
    }
    let mut files = source("threads");
    files.insert("raft/files_test.go".to_owned(), TESTS.to_owned());
    files.insert("raft/testdata/words.txt".to_owned(), "some words".to_owned());
    let folder = folder_of(files);
    std::fs::create_dir(folder.path().join("logs")).unwrap();

    let out = run(&folder, "golab test . --run Files").out;
    assert_has(&out, &["see the log", "10 seeds: 1, 2", "such as logs/run.log"]);
    assert!(!folder.path().join("logs/run.log").exists());

    let shown = run(&folder, "golab show . --run Files --format text");
    let text = shown.out + &shown.error;
    let (_, kept) = text.split_once("has written are in ").expect(&text);
    let kept = std::path::Path::new(kept.lines().next().unwrap());
    assert_eq!(
        std::fs::read_to_string(kept.join("logs/run.log")).unwrap(),
        "some words"
    );
    std::fs::remove_dir_all(kept).unwrap();
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_builds_a_package_that_has_only_tests() {
    const TESTS: &str = r#"package checks
        import "testing"
        import "example.org/lab/labrpc"
        func TestNetwork(t *testing.T) { labrpc.NewNetwork() }"#;
    if lacks_go() {
        return;
    }
    let mut files = source("threads");
    files.insert("checks/checks_test.go".to_owned(), TESTS.to_owned());

    let ran = run(folder_of(files).path(), "golab test checks --seed 1");
    assert!(
        ran.out.starts_with("pass  TestNetwork"),
        "{}{}",
        ran.out,
        ran.error
    );
}
