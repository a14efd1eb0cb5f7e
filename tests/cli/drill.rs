//! `raft-play drill` with a typed case.

use serde_json::{Value, json};

use crate::common::program::isolated_program;

fn ask(server: &str, message: &str) -> Result<Value, String> {
    let output = isolated_program()
        .args(["drill", server, message, "--format", "json"])
        .output()
        .unwrap();
    serde_json::from_slice(&output.stdout).map_err(|_| String::from_utf8(output.stderr).unwrap())
}

#[test]
fn public_questions_get_their_published_answers() {
    let lines = include_str!("../cases/single-messages.txt").lines();
    let lines: Vec<&str> = lines
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .collect();
    assert_eq!(lines.len(), 3 * 12);
    for case in lines.chunks(3) {
        let answer = ask(case[0], case[1]).unwrap();
        for (path, expected) in case[2].split(' ').map(|pair| pair.split_once('=').unwrap()) {
            assert_eq!(answer.pointer(path).unwrap().to_string(), expected, "{case:?}");
        }
    }
}

#[test]
fn invalid_server_description_is_rejected_with_a_reason() {
    for (server, told) in [
        ("follower currentTerm=1 log=1", "its name and its role"),
        ("S1 follower log=1", "`currentTerm=` is missing"),
        ("S1 follower currentTerm=1 log=1 voted=S2", "`voted=`"),
        ("S1 follower currentTerm=1 2 log=1", "one number"),
        ("S1 follower currentTerm=3 log=2,1", "never decrease"),
        ("S1 candidate currentTerm=3 log=1", "`servers=` is missing"),
    ] {
        let error = ask(server, "timeout").unwrap_err();
        assert!(error.contains(told), "{error}");
    }
}

#[test]
fn answer_lists_the_requests_that_the_server_sends() {
    let leader = "S1 leader currentTerm=6 log=10 11 12 13 / 3 3 5 6 servers=3 nextIndex=13,14";
    let answer = ask(
        leader,
        "AppendEntriesReply from=S2 term=6 success=false prevLogIndex=12 sent=1",
    )
    .unwrap();
    let retry = json!({"type": "AppendEntries", "to": [2], "term": 6, "prevLogIndex": 11, "prevLogTerm": 3, "entries": [5, 6], "leaderCommit": 0});
    assert_eq!(answer["requests"], json!([retry]));

    let answer = ask("S2 follower currentTerm=3 log=1,3", "timeout").unwrap();
    let vote = json!({"type": "RequestVote", "to": [1, 3], "term": 4, "lastLogIndex": 2, "lastLogTerm": 3});
    assert_eq!(answer["requests"], json!([vote]));

    let winner = "S1 candidate currentTerm=2 log=1 servers=3";
    let answer = ask(winner, "RequestVoteReply from=S3 term=2 voteGranted=true").unwrap();
    assert_eq!(
        json!([answer["requests"][0]["to"], answer["requests"][0]["entries"]]),
        json!([[2, 3], []])
    );
}

#[test]
fn accepts_custom_server_names_and_log_commands() {
    let request = "RequestVote term=3 lastLogIndex=2 lastLogTerm=2 from=";
    for (server, sender, expected) in [
        ("S0 follower currentTerm=2 log=(1, x=3) (2, add)", "S2", "S2"),
        ("(b) follower currentTerm=2 log=1:x=3 2:y=1", "(a)", "a"),
        ("Ada follower log=[1 2] currentTerm=2", "Bob", "Bob"),
    ] {
        let answer = ask(server, &format!("{request}{sender}")).unwrap();
        let vote = usize::try_from(answer["state"]["votedFor"].as_u64().unwrap()).unwrap();
        assert_eq!(
            json!([answer["names"][vote - 1], answer["state"]["log"]]),
            json!([expected, [1, 2]])
        );
    }
}
