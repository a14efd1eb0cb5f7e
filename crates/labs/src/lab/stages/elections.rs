//! Stages 1 to 3: votes, elections and heartbeats.

use super::{LabStage, LabTestSituation};

pub(super) const VOTE_STAGE: LabStage = LabStage {
    title: "Vote (§5.2)",
    task: "Answer RequestVote. Your program is S3, and S1 and S2 are servers of raft-play.",
    random_runs: 0,
    situations: &[
        LabTestSituation {
            expected: "S3 votes for the only candidate",
            since_revision: 1,
            rule: "Figure 2, RequestVote: a server grants its vote if it has not voted for another \
                candidate in this term, and the candidate's log is at least as up-to-date as its own.",
            nodes: 3,
            server: Some(3),
            // The request arrives twice, and must be granted twice.
            commands: "(at: 0, do: Crash(2)), (at: 0, do: Link(settings: (duplication_ppm: 1000000))), \
                (at: 0.02, do: FireTimer(1))",
            facts: &[(100, "S1 leads term 1")],
        },
        LabTestSituation {
            expected: "S3 votes for one of two candidates",
            since_revision: 1,
            rule: "§5.2: each server votes for at most one candidate in a given term.",
            nodes: 3,
            server: Some(3),
            commands: "(at: 0.02, do: TieTimers([1, 2]))",
            facts: &[(100, "1 leaders")],
        },
        LabTestSituation {
            expected: "S3 votes again in a later term",
            since_revision: 1,
            rule: "Figure 2: votedFor is the candidate that received the vote in the current term, or null. \
                In a new term, the server has not voted yet.",
            nodes: 3,
            server: Some(3),
            // S1 crashes before it can win.
            commands: "(at: 0.01, do: FireTimer(1)), (at: 0.03, do: Crash(1)), \
                (at: 0.06, do: FireTimer(2))",
            facts: &[(130, "S2 leads term 2")],
        },
        LabTestSituation {
            expected: "S3 remembers its vote after a power failure",
            since_revision: 1,
            rule: "Figure 2: currentTerm, votedFor and log are saved before the server responds.",
            nodes: 3,
            server: Some(3),
            commands: "(at: 0, do: Partition([[1, 3], [2]])), (at: 0.01, do: FireTimer(1)), \
                (at: 0.06, do: CutPower(3)), (at: 0.07, do: Restart(3)), \
                (at: 0.07, do: Partition([[2, 3], [1]])), (at: 0.08, do: FireTimer(2))",
            facts: &[(55, "S1 leads term 1"), (130, "1 leaders")],
        },
    ],
};

pub(super) const ELECT_STAGE: LabStage = LabStage {
    title: "Elect a leader (§5.2)",
    task: "Begin elections and count votes. From now on, all servers run your program.",
    random_runs: 0,
    situations: &[
        LabTestSituation {
            expected: "A server becomes leader when its election timer runs out",
            since_revision: 1,
            rule: "Figure 2, candidates: increment currentTerm, vote for yourself, and send RequestVote to \
                all other servers. With votes from a majority, become leader.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1))",
            facts: &[(100, "S1 leads term 1")],
        },
        LabTestSituation {
            expected: "Two servers of three are enough, also at the second attempt",
            since_revision: 1,
            rule: "Figure 2, candidates: if the election timer runs out again, start a new election.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: Crash(2)), (at: 0, do: Crash(3)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.05, do: Restart(2)), (at: 0.06, do: FireTimer(1))",
            facts: &[(130, "S1 leads term 2")],
        },
        LabTestSituation {
            expected: "One server of three is not enough",
            since_revision: 1,
            rule: "§5.2: a candidate needs the votes of a majority of all servers, not only of those that \
                are up.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: Crash(1)), (at: 0, do: Crash(2))",
            facts: &[(2_000, "0 leaders")],
        },
        LabTestSituation {
            expected: "Two servers of four are not enough",
            since_revision: 1,
            rule: "§5.2: a majority is more than half of all servers, with the candidate itself.",
            nodes: 4,
            server: None,
            commands: "(at: 0, do: Crash(1)), (at: 0, do: Crash(2))",
            facts: &[(2_000, "0 leaders")],
        },
        LabTestSituation {
            expected: "A vote of an earlier term does not count",
            since_revision: 2,
            rule: "§5.2: a candidate needs votes of a majority for the same term.",
            nodes: 3,
            server: None,
            // S2's vote for term 1 arrives in term 2.
            commands: "(at: 0, do: Crash(3)), \
                (at: 0, do: Link(from: 2, to: 1, settings: (latency: (100000, 100000)))), \
                (at: 0.02, do: FireTimer(1)), (at: 0.06, do: Crash(2)), (at: 0.07, do: FireTimer(1))",
            facts: &[(200, "0 leaders")],
        },
        LabTestSituation {
            expected: "A vote that arrives twice counts once",
            since_revision: 2,
            rule: "§5.2: a candidate needs the votes of a majority of the servers. The network can \
                duplicate messages.",
            nodes: 5,
            server: None,
            commands: "(at: 0, do: Crash(3)), (at: 0, do: Crash(4)), (at: 0, do: Crash(5)), \
                (at: 0, do: Link(settings: (duplication_ppm: 1000000))), (at: 0.02, do: FireTimer(1))",
            facts: &[(140, "0 leaders")],
        },
        LabTestSituation {
            expected: "A refusal is no vote",
            since_revision: 3,
            rule: "Figure 2, RequestVote: a response counts only if voteGranted is true.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: Crash(3)), (at: 0.02, do: FireTimer(1)), (at: 0.02, do: FireTimer(2))",
            facts: &[(100, "0 leaders")],
        },
        LabTestSituation {
            expected: "Each election begins without the votes of the last one",
            since_revision: 3,
            rule: "§5.2: a candidate needs votes of a majority for the same term.",
            nodes: 5,
            server: None,
            commands: "(at: 0, do: Crash(3)), (at: 0, do: Crash(4)), (at: 0, do: Crash(5)), \
                (at: 0.02, do: FireTimer(1)), (at: 0.07, do: Crash(2)), (at: 0.07, do: Restart(3)), \
                (at: 0.08, do: FireTimer(1))",
            facts: &[(140, "0 leaders")],
        },
    ],
};

pub(super) const KEEP_LEADER_STAGE: LabStage = LabStage {
    title: "Keep a leader, and replace it (§5.1, §5.2)",
    task: "Send heartbeats, and step down if there is a newer term.",
    random_runs: 0,
    situations: &[
        LabTestSituation {
            expected: "Heartbeats prevent further elections",
            since_revision: 1,
            rule: "Figure 2, leaders: send heartbeats. Followers restart their election timer when they \
                receive one.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1))",
            facts: &[(100, "S1 leads term 1"), (3_000, "S1 leads term 1 and 1 leaders")],
        },
        LabTestSituation {
            expected: "The others replace a leader that crashed, and it returns as a follower",
            since_revision: 1,
            rule: "§5.2: a follower that hears nothing from a leader begins an election.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.5, do: Crash(1)), (at: 3.5, do: Restart(1))",
            facts: &[
                (400, "S1 leads term 1"),
                (3_400, "1 leaders"),
                (4_500, "1 leaders"),
            ],
        },
        LabTestSituation {
            expected: "A leader that was disconnected steps down when it returns",
            since_revision: 1,
            rule: "Figure 2, all servers: a message with a newer term makes a server a follower.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.5, do: Partition([[1], [2, 3]])), \
                (at: 3.5, do: Heal)",
            facts: &[(400, "S1 leads term 1"), (3_400, "term 2"), (4_500, "1 leaders")],
        },
        LabTestSituation {
            expected: "An old leader steps down when it reads a newer term in a response",
            since_revision: 1,
            rule: "Figure 2, all servers: this rule is for requests and for responses.",
            nodes: 3,
            server: None,
            // S1 still can't reach the new leader S2, only its follower S3.
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.2, do: ElectionTimeout(min_ms: 3000, max_ms: 4000)), \
                (at: 0.5, do: Partition([[1], [2, 3]])), (at: 0.5, do: Crash(3)), (at: 0.5, do: Restart(3)), \
                (at: 0.51, do: FireTimer(2)), (at: 0.7, do: CutOnly([(1, 2), (2, 1)]))",
            facts: &[
                (400, "S1 leads term 1"),
                (690, "S2 leads term 2"),
                (1_000, "S2 leads term 2 and 1 leaders"),
            ],
        },
        LabTestSituation {
            expected: "A refused vote does not delay the next election",
            since_revision: 1,
            rule: "Figure 2, followers: only a message of the current leader and a granted vote restart the \
                election timer.",
            nodes: 5,
            server: None,
            // S4 and S5 lack an entry, and S1 and S3 crash, so only S2 can win. S2's timer expires
            // 1 s after the last heartbeat. Before that, S4 and S5 request its vote in the same
            // term. The first request has a newer term, so it may restart the timer. The second
            // must not: a timer that is restarted after 1.3 s expires too late for the test.
            //
            // S2 may also ignore both requests because it has a leader (§6). Its first election is
            // then in the term of S4 and S5, so the last command makes a second one begin soon.
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Crash(4)), (at: 0.3, do: Crash(5)), \
                (at: 0.31, do: Propose(command: \"x=1\")), \
                (at: 0.5, do: Partition([[1, 2, 3], [4], [5]])), \
                (at: 0.5, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), \
                (at: 0.51, do: Restart(4)), (at: 0.51, do: Restart(5)), \
                (at: 0.52, do: ElectionTimeout(min_ms: 1000, max_ms: 1000)), \
                (at: 1, do: Crash(1)), (at: 1, do: Crash(3)), (at: 1.1, do: CutOnly([(4, 5), (5, 4)])), \
                (at: 1.2, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 1.2, do: FireTimer(4)), \
                (at: 1.205, do: ElectionTimeout(min_ms: 1000, max_ms: 1000)), \
                (at: 1.3, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 1.3, do: FireTimer(5)), \
                (at: 1.4, do: Heal), (at: 1.9, do: ElectionTimeout(min_ms: 150, max_ms: 300))",
            facts: &[(250, "S1 leads term 1"), (3_500, "S2 leads")],
        },
        LabTestSituation {
            expected: "A granted vote restarts the election timer",
            since_revision: 2,
            rule: "Figure 2, followers: a server begins an election only if it has neither heard from \
                the leader nor granted a vote for an election timeout.",
            nodes: 3,
            server: None,
            // S3's first timer would expire at 1 s.
            // S1 never gets the vote, so it sends no heartbeat.
            commands: "(at: 0, do: ElectionTimeout(min_ms: 1000, max_ms: 1000)), (at: 0, do: Crash(2)), \
                (at: 0, do: CutOneWay(from: 3, to: 1)), (at: 0.8, do: FireTimer(1))",
            facts: &[(1_500, "term 1 at S3 and not term 2")],
        },
        LabTestSituation {
            expected: "A candidate follows the leader of its term",
            since_revision: 2,
            rule: "Figure 2, candidates: if AppendEntries arrives from a new leader, convert to \
                follower.",
            nodes: 3,
            server: None,
            commands: "(at: 0, do: CutOneWay(from: 2, to: 3)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.02, do: FireTimer(2))",
            facts: &[(1_000, "S1 leads term 1 and not 1 candidates")],
        },
        OLD_CANDIDATE,
        LabTestSituation {
            expected: "A candidate does not follow the leader of an earlier term",
            since_revision: 3,
            rule: "§5.2: if the term in AppendEntries is smaller than the candidate's, it refuses, and stays \
                a candidate.",
            nodes: 3,
            server: None,
            // S1 never hears of term 2, and its heartbeats arrive before the vote of S3.
            commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), (at: 0.02, do: FireTimer(1)), \
                (at: 0.3, do: CutOnly([(2, 1), (1, 3), (3, 1)])), (at: 0.35, do: Crash(3)), \
                (at: 0.35, do: Restart(3)), (at: 0.35, do: Link(from: 3, to: 2, settings: (latency: (120000, 120000)))), \
                (at: 0.4, do: FireTimer(2))",
            facts: &[(250, "S1 leads term 1"), (700, "S2 leads term 2")],
        },
        LabTestSituation {
            expected: "Servers that have restarted elect a leader",
            since_revision: 3,
            rule: "§5.2: a server starts as a follower, with a running election timer. That holds after a \
                crash, too.",
            nodes: 3,
            server: None,
            commands: "(at: 0.02, do: FireTimer(1)), (at: 0.3, do: Crash(1)), (at: 0.3, do: Crash(2)), \
                (at: 0.3, do: Crash(3)), (at: 0.4, do: Restart(1)), (at: 0.4, do: Restart(2)), (at: 0.4, do: Restart(3))",
            facts: &[(250, "S1 leads term 1"), (3_400, "1 leaders")],
        },
    ],
};

/// The persistence stage reuses this situation.
pub(super) const OLD_CANDIDATE: LabTestSituation = LabTestSituation {
    expected: "A server refuses a candidate of an earlier term",
    since_revision: 2,
    rule: "Figure 2, RequestVote 1: reply false if term < currentTerm.",
    nodes: 4,
    server: None,
    // S3 learns of term 2 from S4's response. Then S1's request for term 1 arrives. S2's request
    // for term 2 arrives last, and S2 needs S3's vote to win.
    commands: "(at: 0, do: ElectionTimeout(min_ms: 9000, max_ms: 9000)), \
        (at: 0, do: CutOnly([(1, 2), (2, 1), (1, 4), (4, 1), (3, 1)])), \
        (at: 0, do: Link(from: 1, to: 3, settings: (latency: (300000, 300000)))), \
        (at: 0, do: Link(from: 2, to: 3, settings: (latency: (500000, 500000)))), \
        (at: 0.02, do: FireTimer(1)), (at: 0.02, do: FireTimer(2)), \
        (at: 0.07, do: FireTimer(2)), (at: 0.15, do: FireTimer(3))",
    facts: &[(280, "term 2 at S3"), (800, "S2 leads term 2")],
};
