//! Stages 4 to 6: log replication, log repair, and persistence.

use super::elections::OLD_CANDIDATE;
use super::{LabStage, LabTestSituation};

pub(super) const REPLICATE_STAGE: LabStage = LabStage {
    title: "Replicate the log (§5.3)",
    task: "Append commands, send them to the others, and commit what a majority has.",
    random_runs: 0,
    situations: &[
        LabTestSituation {
            expected: "All servers apply three commands in the same order",
            since_revision: 1,
            rule: "§5.3: the leader appends each command to its log, sends it to the others, and commits it \
                when a majority has it. Followers learn the commit index from the next AppendEntries.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.2, do: Propose(command: \"append x a\")), \
                (at: 0.201, do: Propose(command: \"append x b\")), \
                (at: 0.202, do: Propose(command: \"append x c\"))",
            facts: &[
                (150, "S1 leads term 1"),
                (1_500, "x is abc at S1 and x is abc at S2 and x is abc at S3"),
            ],
        },
        LabTestSituation {
            expected: "A leader without a majority keeps a command, but does not commit it",
            since_revision: 1,
            rule: "§5.3: an entry is committed when the leader has replicated it on a majority of the servers.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Partition([[1], [2, 3]])), \
                (at: 0.31, do: Propose(to: Some(1), command: \"x=1\"))",
            facts: &[(250, "S1 leads term 1"), (800, "entry x=1 at S1")],
        },
        LabTestSituation {
            expected: "Two servers of four do not commit",
            since_revision: 2,
            rule: "§5.3: a majority is more than half of all servers.",
            nodes: 4,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Crash(3)), (at: 0.3, do: Crash(4)), \
                (at: 0.35, do: Propose(to: 1, command: \"x=1\"))",
            facts: &[
                (250, "S1 leads term 1"),
                (800, "entry x=1 at S2 and not entry x=1 committed"),
            ],
        },
        LabTestSituation {
            expected: "An acknowledgement that arrives twice counts once",
            since_revision: 2,
            rule: "Figure 2, leaders: count the servers whose matchIndex has reached the entry.",
            nodes: 5,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Crash(3)), (at: 0.3, do: Crash(4)), \
                (at: 0.3, do: Crash(5)), (at: 0.3, do: Link(settings: (duplication_ppm: 1000000))), \
                (at: 0.35, do: Propose(to: 1, command: \"x=1\"))",
            facts: &[(250, "S1 leads term 1"), (500, "not entry x=1 committed")],
        },
        LabTestSituation {
            expected: "A follower does not accept commands",
            since_revision: 2,
            rule: "§5.3: only the leader appends commands of clients to its log.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Propose(to: 2, command: \"x=1\"))",
            facts: &[(250, "S1 leads term 1"), (500, "entry x=1 nowhere")],
        },
        LabTestSituation {
            expected: "A candidate does not accept commands",
            since_revision: 3,
            rule: "§5.3: only the leader appends commands of clients to its log.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: Crash(2)), (at: 0, do: Crash(3)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.05, do: Propose(to: 1, command: \"x=1\"))",
            facts: &[(100, "entry x=1 nowhere")],
        },
        LabTestSituation {
            expected: "Three servers of five commit, also if one of them is ahead",
            since_revision: 3,
            rule: "Figure 2, leaders: commit N if a majority has matchIndex ≥ N. The leader's own log counts.",
            nodes: 5,
            server: None,
            // S2 gets only x=1, and S3 gets both x=1 and y=2.
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.4, do: Crash(3)), (at: 0.4, do: Crash(4)), (at: 0.4, do: Crash(5)), \
                (at: 0.41, do: Propose(to: 1, command: \"x=1\")), (at: 0.7, do: Crash(2)), \
                (at: 0.71, do: Propose(to: 1, command: \"y=2\")), (at: 0.8, do: Restart(3))",
            facts: &[
                (250, "S1 leads term 1"),
                (1_800, "x is 1 at S1 and not entry y=2 committed"),
            ],
        },
        LabTestSituation {
            expected: "Entries restart the election timer, as heartbeats do",
            since_revision: 3,
            rule: "Figure 2, followers: each AppendEntries of the current leader restarts the election timer.",
            nodes: 3,
            server: None,
            // S1 never gets S2's responses, so it keeps sending the entry.
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: CutOneWay(from: 2, to: 1)), \
                (at: 0.31, do: Propose(to: 1, command: \"x=1\"))",
            facts: &[
                (250, "S1 leads term 1"),
                (1_500, "S1 leads term 1 and not term 2"),
            ],
        },
    ],
};

pub(super) const REPAIR_STAGE: LabStage = LabStage {
    title: "Repair logs (§5.3, Figure 7)",
    task: "Find the last entry that a follower shares with the leader, and replace what comes after it.",
    random_runs: 0,
    situations: &[
        LabTestSituation {
            expected: "A new leader finds out where another log ends, and sends the rest",
            since_revision: 1,
            rule: "Figure 2, leaders: if AppendEntries fails because of log inconsistency, decrement \
                nextIndex and retry.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Crash(3)), \
                (at: 0.4, do: Propose(command: \"x=1\")), (at: 0.5, do: Propose(command: \"y=2\")), \
                (at: 0.9, do: Crash(1)), (at: 1, do: Restart(3)), (at: 1.05, do: FireTimer(2)), \
                (at: 3, do: Propose(command: \"z=3\"))",
            facts: &[(250, "S1 leads term 1"), (5_000, "x is 1 at S3 and y is 2 at S3")],
        },
        LabTestSituation {
            expected: "A leader that was disconnected gives up what it could not commit",
            since_revision: 1,
            rule: "Figure 2, AppendEntries 3: if an existing entry conflicts with a new one, delete the \
                existing entry and all that follow it.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Partition([[1], [2, 3]])), \
                (at: 0.31, do: Propose(to: Some(1), command: \"x=1\")), \
                (at: 3, do: Propose(command: \"x=2\")), (at: 3.5, do: Heal)",
            facts: &[
                (250, "S1 leads term 1"),
                (6_000, "x is 2 at S1 and entry x=1 nowhere"),
            ],
        },
        LabTestSituation {
            expected: "Late and duplicated messages delete nothing",
            since_revision: 1,
            rule: "Figure 2, AppendEntries 3: only a conflict deletes entries. A late message can end before \
                the follower's log does.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), \
                (at: 0.2, do: ElectionTimeout(min_ms: 2000, max_ms: 3000)), \
                (at: 0.3, do: Link(settings: (latency: (5000, 60000), duplication_ppm: 300000, \
                reordering_ppm: 500000))), \
                (at: 0.31, do: Propose(command: \"append x a\")), (at: 0.33, do: Propose(command: \"append x b\")), \
                (at: 0.35, do: Propose(command: \"append x c\")), (at: 0.37, do: Propose(command: \"append x d\")), \
                (at: 0.39, do: Propose(command: \"append x e\")), (at: 0.41, do: Propose(command: \"append x f\"))",
            facts: &[
                (250, "S1 leads term 1"),
                (
                    3_000,
                    "x is abcdef at S1 and x is abcdef at S2 and x is abcdef at S3",
                ),
            ],
        },
        LabTestSituation {
            expected: "A leader that is elected again begins with new match indices",
            since_revision: 2,
            rule: "Figure 2, state of leaders: nextIndex and matchIndex are initialized after each \
                election.",
            nodes: 5,
            server: None,
            // S2 acknowledges six entries that S3 then replaces at S1. In term 3, only S1 and S4
            // get c=1.
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.3, do: Partition([[1, 2], [3, 4, 5]])), \
                (at: 0.31, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=2\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=3\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=4\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=5\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=6\")), (at: 0.8, do: Crash(4)), \
                (at: 0.8, do: Restart(4)), (at: 0.8, do: Crash(5)), (at: 0.8, do: Restart(5)), \
                (at: 0.9, do: FireTimer(3)), (at: 1, do: Propose(to: 3, command: \"b=1\")), \
                (at: 1.1, do: CutOnly([(2, 3), (3, 2), (2, 4), (4, 2), (2, 5), (5, 2)])), \
                (at: 1.6, do: Crash(2)), (at: 1.6, do: Crash(3)), (at: 1.6, do: Crash(4)), \
                (at: 1.6, do: Restart(4)), (at: 1.6, do: Crash(5)), (at: 1.6, do: Restart(5)), \
                (at: 1.65, do: FireTimer(1)), (at: 2.1, do: Crash(5)), \
                (at: 2.2, do: Propose(to: 1, command: \"c=1\"))",
            facts: &[
                (250, "S1 leads term 1"),
                (1_550, "S3 leads term 2 and entry b=1 at S1"),
                (2_050, "S1 leads term 3"),
                (3_500, "not entry c=1 committed"),
            ],
        },
        LabTestSituation {
            expected: "A leader ignores responses of its earlier terms",
            since_revision: 2,
            rule: "§5.1: a response says something only about the term of its request.",
            nodes: 5,
            server: None,
            // Like the previous situation, but S2's acknowledgements are delayed until term 3.
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.3, do: Partition([[1, 2], [3, 4, 5]])), \
                (at: 0.3, do: Link(from: 2, to: 1, settings: (latency: (2100000, 2100000)))), \
                (at: 0.31, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=2\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=3\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=4\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=5\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=6\")), (at: 0.8, do: Crash(4)), \
                (at: 0.8, do: Restart(4)), (at: 0.8, do: Crash(5)), (at: 0.8, do: Restart(5)), \
                (at: 0.9, do: FireTimer(3)), (at: 1, do: Propose(to: 3, command: \"b=1\")), \
                (at: 1.1, do: CutOnly([(2, 3), (3, 2), (2, 4), (4, 2), (2, 5), (5, 2)])), \
                (at: 1.6, do: Crash(2)), (at: 1.6, do: Crash(3)), (at: 1.6, do: Crash(4)), \
                (at: 1.6, do: Restart(4)), (at: 1.6, do: Crash(5)), (at: 1.6, do: Restart(5)), \
                (at: 1.65, do: FireTimer(1)), (at: 2.1, do: Crash(5)), \
                (at: 2.2, do: Propose(to: 1, command: \"c=1\"))",
            facts: &[
                (250, "S1 leads term 1"),
                (1_550, "S3 leads term 2 and entry b=1 at S1"),
                (2_050, "S1 leads term 3"),
                (3_500, "not entry c=1 committed"),
            ],
        },
        REFUSED_ENTRIES,
        LabTestSituation {
            expected: "A follower compares the term of the previous entry, also in a heartbeat",
            since_revision: 3,
            rule: "Figure 2, AppendEntries 2: reply false if the log has no entry at prevLogIndex whose term \
                matches prevLogTerm.",
            nodes: 3,
            server: None,
            // S3 wins term 3, and sends a prevLogTerm of 2. S1's entry at that index has term 1.
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.3, do: Partition([[1], [2, 3]])), (at: 0.31, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=2\")), (at: 0.35, do: Crash(3)), \
                (at: 0.35, do: Restart(3)), (at: 0.4, do: FireTimer(2)), \
                (at: 0.6, do: Propose(to: 2, command: \"b=1\")), (at: 0.95, do: Crash(2)), \
                (at: 1, do: Restart(2)), (at: 1.05, do: FireTimer(3)), (at: 1.3, do: Heal), \
                (at: 1.6, do: Propose(to: 3, command: \"c=1\"))",
            facts: &[
                (1_250, "S3 leads term 3"),
                (2_600, "b is 1 at S1 and entry a=1 nowhere"),
            ],
        },
    ],
};

/// Both the repair stage and the persistence stage use this situation.
const REFUSED_ENTRIES: LabTestSituation = LabTestSituation {
    expected: "A follower that refuses the leader's entries restarts its election timer all the same",
    since_revision: 3,
    rule: "Figure 2, followers: each AppendEntries of the current leader restarts the election timer, \
        also if the logs don't match.",
    nodes: 3,
    server: None,
    // S3 lacks an entry, and S2 never gets its refusals.
    commands: "(at: 0.02, do: FireTimer(1)), (at: 0.2, do: Crash(3)), (at: 0.21, do: Propose(command: \"x=1\")), \
        (at: 0.5, do: Crash(1)), (at: 0.5, do: Restart(1)), (at: 0.5, do: FireTimer(2)), \
        (at: 0.7, do: CutOneWay(from: 3, to: 2)), (at: 0.7, do: Restart(3))",
    facts: &[
        (690, "S2 leads term 2"),
        (2_500, "S2 leads term 2 and not term 3"),
    ],
};

pub(super) const PERSISTENCE_STAGE: LabStage = LabStage {
    title: "Survive power failures (Figure 2)",
    task: "Save the term, the vote and the log before you answer.",
    random_runs: 0,
    situations: &[
        LabTestSituation {
            expected: "A committed command survives a power failure of all servers",
            since_revision: 1,
            rule: "Figure 2: currentTerm, votedFor and log are saved before the server responds.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.2, do: Propose(command: \"x=1\")), \
            (at: 1, do: CutPower(1)), (at: 1, do: CutPower(2)), (at: 1, do: CutPower(3)), \
            (at: 1.1, do: Restart(1)), (at: 1.1, do: Restart(2)), (at: 1.1, do: Restart(3)), \
            (at: 4, do: Propose(command: \"y=2\"))",
            facts: &[
                (900, "x is 1 at S1"),
                (6_000, "x is 1 at S1 and x is 1 at S2 and x is 1 at S3"),
            ],
        },
        LabTestSituation {
            expected: "A leader saves its own entries",
            since_revision: 2,
            rule: "Figure 2: the log is saved before the server responds. A leader counts its own copy, \
                too.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Crash(3)), \
                (at: 0.35, do: Propose(to: 1, command: \"x=1\")), (at: 0.7, do: CutPower(1)), \
                (at: 0.7, do: Crash(2)), (at: 0.8, do: Restart(1)), (at: 0.8, do: Restart(3))",
            facts: &[(650, "x is 1 at S1"), (900, "entry x=1 at S1")],
        },
        LabTestSituation {
            expected: "A candidate saves its term and its vote",
            since_revision: 2,
            rule: "Figure 2: currentTerm and votedFor are saved before the server sends a message.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: Crash(2)), (at: 0, do: Crash(3)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.06, do: CutPower(1)), (at: 0.07, do: Restart(1))",
            facts: &[(100, "term 1 at S1")],
        },
        LabTestSituation {
            expected: "Replaced entries stay replaced after a power failure",
            since_revision: 2,
            rule: "Figure 2: the log is saved before the server responds, also if its length stays the \
                same.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.3, do: Partition([[1], [2, 3]])), \
                (at: 0.31, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=2\")), (at: 0.35, do: Crash(3)), \
                (at: 0.35, do: Restart(3)), (at: 0.4, do: FireTimer(2)), \
                (at: 0.6, do: Propose(to: 2, command: \"b=1\")), (at: 0.8, do: Heal), \
                (at: 1.5, do: CutPower(1)), (at: 1.5, do: Partition([[1], [2, 3]])), \
                (at: 1.6, do: Restart(1))",
            facts: &[
                (1_450, "b is 1 at S1"),
                (1_700, "entry b=1 at S1 and entry a=1 nowhere"),
            ],
        },
        LabTestSituation {
            expected: "A server saves a new term, also if it refuses the request",
            since_revision: 3,
            rule: "Figure 2: currentTerm is saved before the server responds.",
            ..REFUSED_ENTRIES
        },
        LabTestSituation {
            expected: "A server saves a vote, also in a term that it knew before",
            since_revision: 3,
            rule: "Figure 2: votedFor is saved before the server responds.",
            ..OLD_CANDIDATE
        },
        LabTestSituation {
            expected: "A server saves a log that changes but keeps its length",
            since_revision: 4,
            rule: "Figure 2: the log is saved before the server responds, also if its length stays the same.",
            nodes: 3,
            server: Some(1),
            // S1 saves term 2 when it refuses its vote. Only later does S2's no-op replace `a=1`.
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.3, do: Partition([[1], [2, 3]])), (at: 0.31, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.35, do: Crash(1)), (at: 0.35, do: Restart(1)), (at: 0.35, do: Crash(3)), \
                (at: 0.35, do: Restart(3)), (at: 0.4, do: Heal), (at: 0.4, do: FireTimer(2)), \
                (at: 0.9, do: CutPower(1)), (at: 0.9, do: Partition([[1], [2, 3]])), (at: 1, do: Restart(1))",
            facts: &[
                (850, "S2 leads and entry a=1 nowhere"),
                (1_100, "entry a=1 nowhere"),
            ],
        },
    ],
};
