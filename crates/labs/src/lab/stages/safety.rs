//! Stages 7 and 8: safe commitment, and snapshots.

use super::{LabStage, LabTestSituation};

pub(super) const COMMIT_STAGE: LabStage = LabStage {
    title: "Commit safely (§5.4, Figure 8)",
    task: "Elect only leaders with all committed entries, and commit entries of earlier terms only \
        together with one of the current term.",
    random_runs: 100,
    situations: &[
        LabTestSituation {
            expected: "A server with an outdated log does not win",
            since_revision: 1,
            rule: "§5.4.1: a server refuses its vote if its own log is more up-to-date than the candidate's.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Crash(3)), \
                (at: 0.31, do: Propose(command: \"x=1\")), (at: 1, do: Crash(1)), \
                (at: 1.05, do: Restart(3)), (at: 1.06, do: FireTimer(3)), (at: 8, do: Propose(command: \"y=2\"))",
            facts: &[(250, "S1 leads term 1"), (9_000, "x is 1 at S3 and y is 2 at S3")],
        },
        LabTestSituation {
            expected: "A follower commits only entries that the leader has checked",
            since_revision: 1,
            rule: "Figure 2, AppendEntries 5: commitIndex = min(leaderCommit, index of last new entry). After \
                a heartbeat, the last new entry is the one at prevLogIndex.",
            nodes: 3,
            server: Some(3),
            // S3 has three entries that S1 never got. S1's first message is a heartbeat, with a
            // commit index beyond the last entry that the two logs share.
            commands: "(at: 0.02, do: FireTimer(3)), (at: 0.2, do: ElectionTimeout(min_ms: 3000, max_ms: 4000)), \
                (at: 0.3, do: Partition([[3], [1, 2]])), (at: 0.31, do: Propose(to: Some(3), command: \"a=1\")), \
                (at: 0.32, do: Propose(to: Some(3), command: \"a=2\")), \
                (at: 0.33, do: Propose(to: Some(3), command: \"a=3\")), (at: 0.4, do: FireTimer(1)), \
                (at: 0.5, do: Propose(to: Some(1), command: \"b=1\")), \
                (at: 0.51, do: Propose(to: Some(1), command: \"b=2\")), \
                (at: 0.52, do: Propose(to: Some(1), command: \"b=3\")), (at: 1, do: Heal)",
            facts: &[
                (250, "S3 leads term 1"),
                (900, "b is 3 at S1"),
                (2_500, "b is 3 at S3 and entry a=1 nowhere"),
            ],
        },
        LabTestSituation {
            expected: "An entry of an earlier term is not committed by counting its copies",
            since_revision: 1,
            rule: "§5.4.2: only entries of the leader's current term are committed by counting. Figure 8 shows \
                how the others can still be overwritten.",
            nodes: 3,
            server: None,
            // Messages take 50 ms, so that S3 can be cut off after it wins, but before its first
            // message arrives. S1 then replicates `a=1` from term 1 to S2. The entry is on a
            // majority, but S3 can still overwrite it.
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.2, do: ElectionTimeout(min_ms: 3000, max_ms: 4000)), \
                (at: 0.25, do: Link(settings: (latency: (50000, 50000)))), \
                (at: 0.4, do: Partition([[1], [2, 3]])), (at: 0.41, do: Propose(to: Some(1), command: \"a=1\")), \
                (at: 0.42, do: Crash(1)), (at: 0.42, do: Crash(2)), (at: 0.42, do: Restart(2)), \
                (at: 0.43, do: FireTimer(3)), (at: 0.56, do: Partition([])), \
                (at: 0.57, do: Propose(to: Some(3), command: \"b=1\")), (at: 0.58, do: Crash(3)), \
                (at: 0.59, do: Heal), (at: 0.59, do: Restart(1)), (at: 0.6, do: FireTimer(1)), \
                (at: 0.61, do: FireTimer(1)), (at: 1.6, do: Crash(1)), (at: 1.6, do: Crash(2)), \
                (at: 1.6, do: Partition([[1], [2, 3]])), (at: 1.61, do: Restart(2)), \
                (at: 1.61, do: Restart(3)), (at: 1.62, do: FireTimer(3)), (at: 1.63, do: FireTimer(3)), \
                (at: 2, do: Heal), (at: 2, do: Restart(1)), (at: 2, do: Link(settings: ())), \
                (at: 2, do: ElectionTimeout(min_ms: 150, max_ms: 300)), \
                (at: 9, do: Propose(command: \"c=1\"))",
            facts: &[
                (240, "S1 leads term 1"),
                (555, "S3 leads term 2"),
                (1_550, "S1 leads term 3 and entry a=1 at S2"),
                (10_000, "c is 1 at S1 and c is 1 at S2 and c is 1 at S3"),
            ],
        },
        LabTestSituation {
            expected: "A later last term wins against a longer log",
            since_revision: 2,
            rule: "§5.4.1: the log with the later last term is more up-to-date. The length decides only \
                if the terms are equal.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.3, do: Partition([[1], [2, 3]])), \
                (at: 0.31, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=2\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=3\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=4\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=5\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=6\")), (at: 0.35, do: Crash(3)), \
                (at: 0.35, do: Restart(3)), (at: 0.4, do: FireTimer(2)), \
                (at: 0.6, do: Propose(to: 2, command: \"b=1\")), (at: 0.9, do: Crash(2)), \
                (at: 0.9, do: Crash(1)), (at: 0.9, do: Restart(1)), (at: 0.9, do: Crash(3)), \
                (at: 0.9, do: Restart(3)), (at: 0.9, do: Heal), (at: 0.95, do: FireTimer(1)), \
                (at: 0.96, do: FireTimer(1)), (at: 1.2, do: FireTimer(3))",
            facts: &[(850, "b is 1 at S2"), (1_150, "0 leaders"), (1_400, "S3 leads")],
        },
    ],
};

pub(super) const SNAPSHOT_STAGE: LabStage = LabStage {
    title: "Take snapshots (§7, Figure 13)",
    task: "Replace the beginning of the log by a snapshot, and send it to servers that need it.",
    random_runs: 100,
    situations: &[
        LabTestSituation {
            expected: "Each server replaces the beginning of its log by a snapshot",
            since_revision: 1,
            rule: "§7: the log begins after lastIncludedIndex. The indices of its entries stay the same.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.2, do: Propose(command: \"append x a\")), \
                (at: 0.3, do: Propose(command: \"append x b\")), (at: 0.6, do: Snapshot(1)), \
                (at: 0.6, do: Snapshot(2)), (at: 0.6, do: Snapshot(3)), \
                (at: 0.7, do: Propose(command: \"append x c\"))",
            facts: &[
                (150, "S1 leads term 1"),
                (1_500, "snapshot at S1 and snapshot at S2 and snapshot at S3"),
                (1_600, "x is abc at S1 and x is abc at S2 and x is abc at S3"),
            ],
        },
        LabTestSituation {
            expected: "A server that missed deleted entries gets the snapshot",
            since_revision: 1,
            rule: "§7: the leader sends InstallSnapshot if it has already discarded the next entry that it \
                needs to send.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.2, do: Crash(3)), \
                (at: 0.3, do: Propose(command: \"append x a\")), (at: 0.4, do: Propose(command: \"append x b\")), \
                (at: 0.7, do: Snapshot(1)), (at: 0.7, do: Snapshot(2)), \
                (at: 0.8, do: Propose(command: \"append x c\")), (at: 1, do: Restart(3)), \
                (at: 4, do: Propose(command: \"append x d\"))",
            facts: &[
                (150, "S1 leads term 1"),
                (5_000, "x is abcd at S3 and snapshot at S3"),
            ],
        },
        LabTestSituation {
            expected: "A snapshot survives a power failure of all servers",
            since_revision: 1,
            rule: "§7: the snapshot replaces entries that were saved, so it must be saved as well.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.2, do: Propose(command: \"append x a\")), \
                (at: 0.3, do: Propose(command: \"append x b\")), (at: 0.6, do: Snapshot(1)), \
                (at: 0.6, do: Snapshot(2)), (at: 0.7, do: Propose(command: \"append x c\")), \
                (at: 1, do: CutPower(1)), (at: 1, do: CutPower(2)), (at: 1, do: CutPower(3)), \
                (at: 1.1, do: Restart(1)), (at: 1.1, do: Restart(2)), (at: 1.1, do: Restart(3)), \
                (at: 4, do: Propose(command: \"append x d\"))",
            facts: &[
                (150, "S1 leads term 1"),
                (6_000, "x is abcd at S1 and x is abcd at S2 and x is abcd at S3"),
            ],
        },
        LabTestSituation {
            expected: "A snapshot replaces a log that conflicts with it",
            since_revision: 2,
            rule: "Figure 13, 7: without an entry that matches the end of the snapshot, discard the \
                entire log.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.3, do: Partition([[1], [2, 3]])), \
                (at: 0.31, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=2\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=3\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=4\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=5\")), \
                (at: 0.31, do: Propose(to: 1, command: \"a=6\")), (at: 0.35, do: Crash(3)), \
                (at: 0.35, do: Restart(3)), (at: 0.4, do: FireTimer(2)), \
                (at: 0.6, do: Propose(to: 2, command: \"b=1\")), (at: 0.9, do: Snapshot(2)), \
                (at: 1, do: Heal), (at: 1.6, do: Propose(to: 2, command: \"c=1\"))",
            facts: &[
                (850, "b is 1 at S2"),
                (2_200, "b is 1 at S1 and c is 1 at S1 and entry a=6 nowhere"),
            ],
        },
        LabTestSituation {
            expected: "A snapshot keeps the entries after it",
            since_revision: 2,
            rule: "Figure 13, 6: if an entry has the index and term of the end of the snapshot, retain \
                the entries that follow it.",
            nodes: 3,
            server: None,
            // S3's acknowledgement of b=1 is still on its way when S1 sends a snapshot of a=1.
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.29, do: Link(from: 3, to: 1, settings: (latency: (600000, 600000)))), \
                (at: 0.29, do: Link(from: 2, to: 1, settings: (latency: (250000, 250000)))), \
                (at: 0.3, do: Propose(to: 1, command: \"a=1\")), (at: 0.4, do: Crash(2)), \
                (at: 0.42, do: Propose(to: 1, command: \"b=1\")), \
                (at: 0.5, do: CutOneWay(from: 1, to: 3)), (at: 0.7, do: Snapshot(1)), \
                (at: 0.71, do: RestoreOneWay(from: 1, to: 3)), \
                (at: 0.85, do: CutOneWay(from: 1, to: 3)), (at: 1.5, do: Heal), \
                (at: 1.5, do: Link(from: 3, to: 1, settings: ()))",
            facts: &[(250, "S1 leads term 1"), (3_000, "a is 1 at S3 and b is 1 at S3")],
        },
        LabTestSituation {
            expected: "A snapshot that arrives twice changes nothing",
            since_revision: 2,
            rule: "Figure 13: a server must not go back to a snapshot that it has passed.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.2, do: Crash(3)), (at: 0.3, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.6, do: Snapshot(1)), \
                (at: 0.7, do: Link(from: 1, to: 3, settings: (latency: (5000, 200000), duplication_ppm: 500000, reordering_ppm: 1000000))), \
                (at: 0.7, do: Restart(3)), (at: 0.71, do: Propose(to: 1, command: \"b=1\")), \
                (at: 0.8, do: Propose(to: 1, command: \"c=1\"))",
            facts: &[(250, "S1 leads term 1"), (2_500, "a is 1 at S3 and c is 1 at S3")],
        },
        LabTestSituation {
            expected: "A snapshot of an earlier term is refused",
            since_revision: 2,
            rule: "Figure 13, 1: reply immediately if term < currentTerm.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.2, do: Crash(3)), (at: 0.3, do: Propose(to: 1, command: \"a=1\")), \
                (at: 0.6, do: Snapshot(1)), (at: 0.7, do: CutOnly([(1, 3), (3, 1), (3, 2)])), \
                (at: 0.7, do: Restart(3)), (at: 0.72, do: FireTimer(3)), \
                (at: 0.8, do: CutOnly([(3, 1), (3, 2)]))",
            facts: &[
                (650, "snapshot at S1"),
                (1_200, "term 2 at S3 and not snapshot at S3"),
            ],
        },
    ],
};
