//! Scenes and the drill's cases accept each other's field names.

use raft_play_files::save::parse;
use raft_play_files::teaching::drill::case::DrillCase;

fn scene_text_with_message(message: &str) -> String {
    format!("(nodes: [(term: 3, log: [1, 2]), (term: 3), ()], messages: [({message})])")
}

#[test]
fn scene_accepts_the_field_names_of_figure_2() {
    let servers = [
        ("(nodes: 3)", "(servers: 3)"),
        (
            "(nodes: [(term: 2, vote: 2, leader: 2, log: [1, 2], commit: 2, applied: 2), ()])",
            "(nodes: [(currentTerm: 2, votedFor: 2, leaderId: 2, log: [1, 2], commitIndex: 2, lastApplied: 2), ()])",
        ),
        (
            "(nodes: [(term: 2, vote: 2, log: [1], commit: 1), ()])",
            "(nodes: [(current_term: 2, voted_for: 2, log: [1], commit_index: 1), ()])",
        ),
        (
            "(nodes: [(role: Candidate, granted: [1, 2]), (), (), (), ()])",
            "(nodes: [(role: Candidate, votes: [1, 2]), (), (), (), ()])",
        ),
        (
            "(nodes: [(), (role: Leader, log: [1, 1], peers: [(node: 1, next: 2, matched: 1), (node: 3, next: 1)]), ()])",
            "(nodes: [(), (role: Leader, log: [1, 1], nextIndex: [2, 1], matchIndex: [1, 0]), ()])",
        ),
        (
            "(nodes: [(role: Leader, log: [1, 1], peers: [(node: 2, next: 2, matched: 1)]), ()])",
            "(nodes: [(role: Leader, log: [1, 1], peers: [(node: 2, nextIndex: 2, matchIndex: 1)]), ()])",
        ),
    ];
    let messages = [
        (
            "from: 1, to: 2, says: VoteRequest(last: (index: 2, term: 1))",
            "candidateId: 1, to: 2, says: RequestVote(lastLogIndex: 2, lastLogTerm: 1)",
        ),
        (
            "from: 1, to: 2, says: Append(previous: (index: 2, term: 1), entries: [3], commit: 1)",
            "leaderId: 1, to: 2, says: AppendEntries(prevLogIndex: 2, prevLogTerm: 1, entries: [3], leaderCommit: 1)",
        ),
        (
            "from: 2, to: 1, says: VoteGranted",
            "from: 2, to: 1, says: RequestVoteReply(voteGranted: true)",
        ),
        (
            "from: 2, to: 1, says: VoteRefused",
            "from: 2, to: 1, says: RequestVoteResponse(voteGranted: false)",
        ),
        (
            "from: 2, to: 1, says: Matched(through: 2)",
            "from: 2, to: 1, says: AppendEntriesReply(success: true, prevLogIndex: 1, sent: 1)",
        ),
        (
            "from: 2, to: 1, says: Diverged(rejected: 1, hint: (index: 0, term: 0))",
            "from: 2, to: 1, says: AppendEntriesReply(success: false, prevLogIndex: 1, sent: 1)",
        ),
    ];

    let servers = servers.map(|(canonical, synonym)| (canonical.to_owned(), synonym.to_owned()));
    let messages = messages.map(|(canonical, synonym)| {
        (
            scene_text_with_message(canonical),
            scene_text_with_message(synonym),
        )
    });
    for (canonical, synonym) in servers.into_iter().chain(messages) {
        assert_eq!(
            parse(&synonym, "other").unwrap(),
            parse(&canonical, "own").unwrap(),
            "{synonym}"
        );
    }
}

#[test]
fn a_scene_refuses_two_values_for_one_field() {
    for (text, problem) in [
        ("(nodes: [(term: 1, currentTerm: 2)])", "given twice"),
        ("(servers: [(), (nextIndex: [1])])", "line 1, column 16: "),
        (
            "(nodes: [(role: Leader, nextIndex: [1]), (), ()])",
            "each of the 2 other servers",
        ),
        (
            "(nodes: [(role: Leader, nextIndex: [1], peers: [(node: 2)]), ()])",
            "it has `peers`",
        ),
        (
            &scene_text_with_message("from: 1, to: 2, says: RequestVote(lastLogIndex: 2)"),
            "either `last`, or lastLogIndex and lastLogTerm",
        ),
    ] {
        let error = parse(text, "scene").unwrap_err().to_string();
        assert!(error.contains(problem), "{error}");
    }
}

#[test]
fn drill_accepts_the_field_names_of_scenes() {
    let follower = "S3 follower currentTerm=3 votedFor=S1 log=1,1,3 commitIndex=1";
    let candidate = "S3 candidate currentTerm=4 log=none servers=5 votes=S2,S3";
    let leader = "S1 leader currentTerm=3 log=1,1,3 servers=3 nextIndex=3,3 matchIndex=2,0";
    for [canonical, synonym] in [
        [
            (
                follower,
                "RequestVote from=S2 term=4 lastLogIndex=3 lastLogTerm=2",
            ),
            (
                "S3 role=Follower term=3 vote=S1 log=[1, 1, 3] commit=1",
                "VoteRequest from=S2 to=S3 term=4 last=(index: 3, term: 2)",
            ),
        ],
        [
            (
                follower,
                "AppendEntries from=S1 term=3 prevLogIndex=2 prevLogTerm=1 entries=3 leaderCommit=2",
            ),
            (
                "S3 follower current_term=3 voted_for=S1 log=1,1,3 commit_index=1",
                "Append from=S1 term=3 previous=(term: 1, index: 2) entries=3 commit=2",
            ),
        ],
        [
            (candidate, "RequestVoteReply from=S1 term=4 voteGranted=true"),
            (
                "S3 candidate term=4 log=none nodes=5 granted=S2,S3",
                "VoteGranted from=S1 term=4",
            ),
        ],
        [
            (
                leader,
                "AppendEntriesReply from=S3 term=3 success=true prevLogIndex=3 sent=0",
            ),
            (
                "S1 leader term=3 log=1,1,3 nodes=3 next=3,3 matched=2,0",
                "Matched from=S3 term=3 through=3",
            ),
        ],
        [
            (
                leader,
                "AppendEntriesReply from=S3 term=3 success=false prevLogIndex=2 sent=0",
            ),
            (leader, "Diverged from=S3 term=3 rejected=2"),
        ],
    ] {
        assert_eq!(
            DrillCase::parse(synonym.0, synonym.1).unwrap(),
            DrillCase::parse(canonical.0, canonical.1).unwrap()
        );
    }

    let error = |server, message| DrillCase::parse(server, message).unwrap_err().to_string();
    assert!(error("S3 follower term=3 currentTerm=4 log=1", "timeout").contains("given twice"));
    assert!(error(follower, "VoteGranted from=S1 to=S2 term=3").contains("`to` must be"));
}
