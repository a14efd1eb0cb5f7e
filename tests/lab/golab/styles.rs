//! Correct solutions that differ from the course's skeleton.

use super::{lab, lacks_go};
use crate::common::program::run;

pub const SNAPSHOTS: &str = "
    type Image struct { Term, LastIncludedIndex, LastIncludedTerm int; Data []byte }
    func (r *Raft) InstallSnapshot(args *Image, reply *Receipt) {}
    func (r *Raft) Snapshot(index int, data []byte) {
        if index == r.committed { r.base, r.Log, r.isKilled = index, r.Log[index:], true }
    }
    func (r *Raft) Kill";

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_accepts_added_parameters_and_a_vote_that_can_be_nil() {
    if lacks_go() {
        return;
    }
    let folder = lab(&[
        ("ApplyMsg) *Raft", "ApplyMsg, group ...int) *Raft"),
        ("(command interface{})", "(command interface{}, tags ...string)"),
        ("Term, VotedFor int", "Term, Mark int"),
        ("\tisKilled  ", "\tvotedFor *int; isKilled  "),
        ("r.VotedFor", "r.Mark"),
        (
            "save() {",
            "save() { r.votedFor = nil; if r.Mark >= 0 { r.votedFor = &r.Mark };",
        ),
        (
            "\tgo r.run(applied)",
            "\tr.save(); r.Start(0, \"tag\"); go r.run(applied)",
        ),
    ]);

    let ran = run(&folder, "golab test . --seeds 1..9");
    assert_eq!(
        (ran.code, ran.out.contains("Figure 2")),
        (0, false),
        "{}{}",
        ran.out,
        ran.error
    );

    let built = run(&folder, "golab build . --no-persistence");
    assert!(
        built.out.contains("votedFor=votedFor"),
        "{}{}",
        built.out,
        built.error
    );
    assert!(!built.out.contains("not its own number"), "{}", built.out);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_notices_snapshots_of_only_the_last_applied_entry() {
    if lacks_go() {
        return;
    }
    let folder = lab(&[
        ("func (r *Raft) Kill", SNAPSHOTS),
        ("me, committed", "me, base, committed"),
    ]);

    let built = run(&folder, "golab build .");
    assert!(
        built.out.contains("snapshotIndex=base"),
        "{}{}",
        built.out,
        built.error
    );
}
