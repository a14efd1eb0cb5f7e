//! The examples in `docs/PROTOCOL.md` and in its optional parts must match the program.

use raft_consensus::types::Payload;
use raft_simulator::playground::Rpc;
use serde_json::Value;

use super::*;

/// Returns the JSON examples: the events, then the answers.
fn examples() -> Vec<&'static str> {
    let pages = [
        include_str!("../../../../../docs/PROTOCOL.md"),
        include_str!("../../../../../docs/reference/extensions.md"),
    ];
    let blocks = pages.into_iter().flat_map(|page| page.split("```json\n").skip(1));
    let blocks = blocks.map(|rest| rest.split("```").next().unwrap_or_default());
    blocks.collect()
}

fn request(term: u64, candidate: u64) -> Rpc {
    Rpc::RequestVote {
        term: Term::new(term),
        candidate: NodeId::new(candidate),
        last: LogPosition::GENESIS,
    }
}

fn vote(vote_granted: bool) -> Rpc {
    let term = Term::new(3);
    Rpc::RequestVoteResponse { term, vote_granted }
}

fn of_entries(entries: Vec<Entry>) -> ReportedLog {
    let base = LogPosition::GENESIS;
    ReportedLog { base, entries }
}

fn events() -> Vec<ProgramEvent> {
    vec![
        ProgramEvent::Start {
            id: NodeId::new(1),
            servers: [1, 2, 3].map(NodeId::new).to_vec(),
            saved: None,
        },
        ProgramEvent::ElectionTimeout,
        ProgramEvent::HeartbeatTimeout,
        ProgramEvent::Propose {
            command: "x=1".to_owned(),
        },
        ProgramEvent::Request {
            from: NodeId::new(2),
            request_id: 17,
            message: MessageBody::Rpc(request(3, 2)),
        },
        ProgramEvent::Response {
            from: NodeId::new(3),
            message: MessageBody::Rpc(vote(true)),
            request: MessageBody::Rpc(request(3, 1)),
        },
    ]
}

fn answer(event: &ProgramEvent, text: &str, log: &mut ReportedLog) -> Result<ProgramAnswer, String> {
    answer_of(event, &text.replace('\n', " "), log)
}

#[test]
fn the_events_shown_are_those_that_programs_receive() {
    let shown: Vec<&str> = examples()[0].lines().collect();
    let sent: Vec<String> = events().iter().map(line_of).collect();
    assert_eq!(shown, sent);
}

#[test]
fn the_answers_shown_are_understood() {
    let [_, candidacy, refusal, end_of_log, ..] = examples()[..] else {
        panic!("a block of events and three answers");
    };
    let mut log = ReportedLog::default();
    let read = answer(&ProgramEvent::ElectionTimeout, candidacy, &mut log).unwrap();
    let sent: Vec<_> = read
        .send
        .iter()
        .map(|sent| (sent.to.number(), &sent.rpc))
        .collect();
    assert_eq!(sent, [(2, &request(3, 1)), (3, &request(3, 1))]);
    assert_eq!(
        (read.election, read.heartbeat),
        (Some(TimerChange::Restart), None)
    );
    let saved: Value = serde_json::from_str(&read.save.unwrap()).unwrap();
    assert_eq!(saved["votedFor"], 1);
    assert_eq!(
        (read.state.role, read.state.term),
        (RoleName::Candidate, Term::new(3))
    );

    let read = answer(&events()[4], refusal, &mut log).unwrap();
    assert_eq!(read.send[0].reply_to, Some(17));
    assert_eq!(read.send[0].rpc, vote(false));
    assert_eq!(read.save, None);

    let known = |term| Entry {
        term: Term::new(term),
        payload: Payload::Noop,
    };
    log = of_entries([1, 1, 2, 2, 2, 2].map(known).to_vec());
    let read = answer(&events()[4], end_of_log, &mut log).unwrap();
    assert_eq!(read.state.log_end.first_index(), LogIndex::new(5));
    assert_eq!(log.entries.len(), 5);
    assert_eq!(log.entries[4].payload, Payload::Command("x=2".into()));
}

#[test]
fn the_examples_of_snapshots_match_the_program() {
    let [.., start, offer, taken, sent, _wake, _dump] = examples()[..] else {
        panic!("two events and two answers");
    };
    let read = answer(&events()[0], start, &mut ReportedLog::default()).unwrap();
    assert!(read.takes_snapshots);

    let data: Arc<str> = "machine 4\nx=1\n".into();
    let last = LogIndex::new(4);
    let event = ProgramEvent::Snapshot {
        last,
        data: Arc::clone(&data),
    };
    assert_eq!(line_of(&event), offer.trim_end());
    let entry = |term, command: &'static str| Entry {
        term: Term::new(term),
        payload: Payload::Command(command.into()),
    };
    let mut log = of_entries([2, 2, 2, 2].map(|term| entry(term, "x=1")).to_vec());
    log.entries.push(entry(3, "x=2"));
    let read = answer(&event, taken, &mut log).unwrap();
    let last = LogPosition::new(last, Term::new(2));
    assert_eq!(read.state.base, last);
    assert!(read.state.log_end.is_empty());
    assert_eq!(read.state.log_end.first_index(), LogIndex::new(6));
    assert_eq!(log.entries, [entry(3, "x=2")]);
    let earlier = taken.replace("\"lastIncludedIndex\": 4", "\"lastIncludedIndex\": 3");
    let error = answer(&event, &earlier, &mut log).unwrap_err();
    assert!(error.contains("`lastIncludedIndex` is 3, but was 4"), "{error}");

    let message = MessageBody::Rpc(Rpc::InstallSnapshot {
        term: Term::new(3),
        leader: NodeId::new(1),
        last,
        data,
    });
    let event = ProgramEvent::Request {
        from: NodeId::new(1),
        request_id: 31,
        message,
    };
    assert_eq!(line_of(&event), sent.trim_end());
}

#[test]
fn the_examples_of_dumps_match_the_program() {
    let shown = examples().pop().unwrap();
    let dump = r#"{"role": "leader"}"#;
    assert_eq!(shown.trim_end(), format!("{DUMP}\n{}", restoring(dump)));
    assert_eq!(dump_of(&format!(r#"{{"dump": {dump}}}"#)).as_deref(), Ok(dump));
    let error = dump_of("{}").unwrap_err();
    assert!(error.contains("missing field `dump`"), "{error}");
}

/// The simulator gets only the end of the log that has changed.
#[test]
fn a_log_can_grow_shrink_and_stay_the_same() {
    let mut log = ReportedLog::default();
    let mut end = |from: &str, terms: &[u64]| {
        let entries: Vec<String> = terms
            .iter()
            .map(|term| format!(r#"{{"term": {term}, "command": "x=1"}}"#))
            .collect();
        let line = format!(
            r#"{{"state": {{"role": "follower", "currentTerm": 9, "votedFor": null, {from} "log": [{}], "commitIndex": 0}}}}"#,
            entries.join(", ")
        );
        let read = answer_of(&ProgramEvent::ElectionTimeout, &line, &mut log);
        read.map(|answer| {
            let end = answer.state.log_end;
            (end.first_index().number(), end.len(), log.entries.len())
        })
    };
    assert_eq!(end("", &[1, 1]), Ok((1, 2, 2)));
    assert_eq!(end("", &[1, 1, 1]), Ok((3, 1, 3)));
    assert_eq!(end("", &[1, 1, 1]), Ok((4, 0, 3)));
    assert_eq!(end("", &[1, 2]), Ok((2, 1, 2)));
    assert_eq!(end(r#""log_from": 3,"#, &[2]), Ok((3, 1, 3)));
    assert_eq!(end(r#""log_from": 4,"#, &[]), Ok((4, 0, 3)));
    assert_eq!(end(r#""log_from": 2,"#, &[]), Ok((2, 0, 1)));
    assert!(end(r#""log_from": 3,"#, &[]).is_err());
    assert!(end(r#""log_from": 0,"#, &[]).is_err());
}

#[test]
fn a_mistake_is_named() {
    let state = r#"{"role": "leader", "currentTerm": 1, "votedFor": 1, "log": [], "commitIndex": 0}"#;
    let vote = r#"{"type": "RequestVoteResponse", "term": 1, "voteGranted": true}"#;
    let table = [
        ("hello", "not JSON"),
        ("{", "not JSON"),
        ("{}", "there is no `state`"),
        (&state.replace("votedFor", "voted_for"), "there is no `state`"),
        (
            &format!(r#"{{"state": {}}}"#, state.replace("votedFor", "vote")),
            "missing field `votedFor` in `state`",
        ),
        (
            &format!(r#"{{"state": {}}}"#, state.replace("leader", "Leader")),
            "unknown variant `Leader`, expected one of `follower`, `candidate`, `leader` in `state`",
        ),
        (
            &format!(
                r#"{{"state": {}}}"#,
                state.replace("\"currentTerm\": 1", "\"currentTerm\": -1")
            ),
            "invalid value: integer `-1`",
        ),
        (
            &format!(r#"{{"timers": {{"election": "start"}}, "state": {state}}}"#),
            "unknown variant `start`, expected `restart` or `stop`",
        ),
        (
            &format!(r#"{{"send": [{{"to": 2, "message": {{"term": 1}}}}], "state": {state}}}"#),
            "missing field `type` in `message`",
        ),
        (
            &format!(r#"{{"sned": [], "state": {state}}}"#),
            "there is no field `sned`. Write `send`. The line",
        ),
        (
            &format!(r#"{{"messages": [], "state": {state}}}"#),
            "there is no field `messages`. The fields are `send`, `timers`, `save`",
        ),
        (
            &format!(r#"{{"timers": {{"elections": "stop"}}, "state": {state}}}"#),
            "there is no field `elections`. Write `election`. The line",
        ),
        (
            &format!(r#"{{"accepted": {{"index": 1, "term": 1, "id": 1}}, "state": {state}}}"#),
            "there is no field `id`. The fields are `index`, `term`. The line",
        ),
        (
            &format!(r#"{{"send": [{{"to": 2, "replyTo": 4, "message": {vote}}}], "state": {state}}}"#),
            "there is no field `replyTo`. Write `reply_to`. The line",
        ),
        (
            &format!(
                r#"{{"send": [{{"to": 2, "message": {}}}], "state": {state}}}"#,
                vote.replace("voteGranted", "voteGrantd")
            ),
            "there is no field `voteGrantd`. Write `voteGranted` in `message`. The line",
        ),
        (
            &format!(r#"{{"state": {}}}"#, state.replace("votedFor", "voted_for")),
            "there is no field `voted_for`. Write `votedFor` in `state`. The line",
        ),
        (
            &format!(
                r#"{{"state": {}}}"#,
                state.replace("[]", "[], \"match_index\": {}")
            ),
            "there is no field `match_index`. Write `matchIndex` in `state`. The line",
        ),
        (
            &format!(
                r#"{{"state": {}}}"#,
                state.replace("[]", r#"[{"term": 1, "comand": null}]"#)
            ),
            "there is no field `comand`. Write `command` in `state`. The line",
        ),
    ];
    for (line, expected) in table {
        let error = answer_of(&ProgramEvent::ElectionTimeout, line, &mut ReportedLog::default()).unwrap_err();
        assert!(error.contains(expected), "{line}: {error}");
        assert!(
            error.contains("`election_timeout`") && error.ends_with(line),
            "{error}"
        );
    }
}

/// Programs can have more fields where the protocol does not need the names.
#[test]
fn some_objects_can_have_more_fields() {
    let state = r#"{"role": "leader", "currentTerm": 1, "votedFor": 1, "votes": [1], "log":
        [{"index": 1, "term": 1, "command": "x=1"}], "commitIndex": 0, "lastApplied": 0}"#;
    let message = r#"{"type": "AppendEntriesResponse", "term": 1, "success": false, "conflictTerm": 1,
        "conflictLen": 2}"#;
    let line = format!(
        r#"{{"send": [{{"to": 2, "reply_to": 1, "message": {message}}}], "save": {{"sned": 1}}, "state": {state}}}"#
    );
    let read = answer(&events()[4], &line, &mut ReportedLog::default()).expect("it is right");
    assert_eq!(*read.send[0].text, message.replace('\n', " "));
    assert_eq!(read.save.as_deref(), Some(r#"{"sned": 1}"#));
}

#[test]
fn a_long_line_is_quoted_where_it_is_wrong() {
    let entries = [r#"{"term": 1, "command": "é"}"#; 50].join(", ");
    let line = format!(
        r#"{{"state": {{"role": "leader", "currentTerm": 1, "votedFor": 1, "log": [{entries}], "commitIndex": 0}}, "acepted": null}}"#
    );
    let error = answer(&events()[3], &line, &mut ReportedLog::default()).unwrap_err();
    assert!(
        error.contains(": …") && error.ends_with(r#""acepted": null}"#),
        "{error}"
    );
    assert!(error.len() < 400, "{error}");
}

/// Reads the answer of a program without a clock.
fn answer_of(event: &ProgramEvent, line: &str, log: &mut ReportedLog) -> Result<ProgramAnswer, String> {
    answer_at((event, None), line, log).map(|parsed| parsed.answer)
}

#[test]
fn only_a_program_with_a_clock_gets_the_time_and_names_one() {
    let now = Some(Duration::from_nanos(2_500_900));
    let propose = ProgramEvent::Propose { command: "x".into() };
    assert_eq!(line_at(&propose, None), r#"{"event": "propose", "command": "x"}"#);
    assert_eq!(
        line_at(&propose, now),
        r#"{"now": 2500, "event": "propose", "command": "x"}"#
    );
    assert_eq!(
        line_at(&ProgramEvent::HeartbeatTimeout, now),
        r#"{"event": "wake", "now": 2500}"#
    );
    let clock = |now, fields: &str| {
        let state = r#"{"role": "leader", "currentTerm": 1, "votedFor": 1, "log": [], "commitIndex": 0}"#;
        let line = format!(r#"{{{fields}, "state": {state}}}"#);
        let read = answer_at((&propose, now), &line, &mut ReportedLog::default());
        read.map(|parsed| parsed.clock.map(|clock| (clock.wake_at, clock.accepts_later)))
    };
    let later = r#""accepted": "later""#;
    assert_eq!(clock(now, later), Ok(Some((None, true))));
    assert_eq!(
        clock(now, r#""wake_at": 7"#),
        Ok(Some((Some(Duration::from_micros(7)), false)))
    );
    for (now, wrong) in [(None, later), (None, r#""wake_at": 7"#), (now, r#""timers": {}"#)] {
        assert!(clock(now, wrong).is_err(), "{wrong}");
    }
}
