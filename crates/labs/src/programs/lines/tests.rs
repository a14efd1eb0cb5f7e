//! Tests for formatting events and parsing answers. The examples in `docs/PROTOCOL.md` and
//! `docs/reference/extensions.md` must match the code.

use raft_consensus::types::Payload;
use raft_simulator::playground::Rpc;
use serde_json::Value;

use super::*;

/// Returns the contents of all JSON code blocks in the protocol's documentation, in order.
fn documented_json_examples() -> Vec<&'static str> {
    let pages = [
        include_str!("../../../../../docs/PROTOCOL.md"),
        include_str!("../../../../../docs/reference/extensions.md"),
    ];
    let blocks = pages.into_iter().flat_map(|page| page.split("```json\n").skip(1));
    let blocks = blocks.map(|rest| rest.split("```").next().unwrap_or_default());
    blocks.collect()
}

/// Returns a RequestVote from a candidate with an empty log.
fn vote_request(term: u64, candidate: u64) -> Rpc {
    Rpc::RequestVote {
        term: Term::new(term),
        candidate: NodeId::new(candidate),
        last: LogPosition::GENESIS,
    }
}

fn vote_response(vote_granted: bool) -> Rpc {
    let term = Term::new(3);
    Rpc::RequestVoteResponse { term, vote_granted }
}

fn log_with_entries(entries: Vec<Entry>) -> ReportedLog {
    let base = LogPosition::GENESIS;
    ReportedLog { base, entries }
}

/// Returns the events that `docs/PROTOCOL.md` shows in its first JSON block.
fn example_events() -> Vec<ProgramEvent> {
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
            message: MessageBody::Rpc(vote_request(3, 2)),
        },
        ProgramEvent::Response {
            from: NodeId::new(3),
            message: MessageBody::Rpc(vote_response(true)),
            request: MessageBody::Rpc(vote_request(3, 1)),
        },
    ]
}

/// Parses an answer that is wrapped over several lines, as in the documentation.
fn parse_multiline_answer(
    event: &ProgramEvent,
    text: &str,
    log: &mut ReportedLog,
) -> Result<ProgramAnswer, String> {
    parse_untimed_answer(event, &text.replace('\n', " "), log)
}

#[test]
fn formats_events_as_documented() {
    let documented_lines: Vec<&str> = documented_json_examples()[0].lines().collect();
    let formatted_lines: Vec<String> = example_events().iter().map(format_untimed_event).collect();
    assert_eq!(documented_lines, formatted_lines);
}

#[test]
fn parses_documented_answers() {
    let [_, candidacy, refusal, end_of_log, ..] = documented_json_examples()[..] else {
        panic!("a block of events and three answers");
    };
    let mut log = ReportedLog::default();
    let parsed = parse_multiline_answer(&ProgramEvent::ElectionTimeout, candidacy, &mut log).unwrap();
    let messages: Vec<_> = parsed
        .send
        .iter()
        .map(|message| (message.to.number(), &message.rpc))
        .collect();
    assert_eq!(messages, [(2, &vote_request(3, 1)), (3, &vote_request(3, 1))]);
    assert_eq!(
        (parsed.election, parsed.heartbeat),
        (Some(TimerChange::Restart), None)
    );
    let saved: Value = serde_json::from_str(&parsed.save.unwrap()).unwrap();
    assert_eq!(saved["votedFor"], 1);
    assert_eq!(
        (parsed.state.role, parsed.state.term),
        (RoleName::Candidate, Term::new(3))
    );

    let parsed = parse_multiline_answer(&example_events()[4], refusal, &mut log).unwrap();
    assert_eq!(parsed.send[0].reply_to, Some(17));
    assert_eq!(parsed.send[0].rpc, vote_response(false));
    assert_eq!(parsed.save, None);

    let noop_entry = |term| Entry {
        term: Term::new(term),
        payload: Payload::Noop,
    };
    log = log_with_entries([1, 1, 2, 2, 2, 2].map(noop_entry).to_vec());
    let parsed = parse_multiline_answer(&example_events()[4], end_of_log, &mut log).unwrap();
    assert_eq!(parsed.state.log_end.first_index(), LogIndex::new(5));
    assert_eq!(log.entries.len(), 5);
    assert_eq!(log.entries[4].payload, Payload::Command("x=2".into()));
}

#[test]
fn snapshot_events_and_answers_match_the_documentation() {
    let [
        ..,
        start_answer,
        snapshot_event,
        snapshot_answer,
        install_event,
        _wake,
        _dump,
    ] = documented_json_examples()[..]
    else {
        panic!("two events and two answers");
    };
    let parsed =
        parse_multiline_answer(&example_events()[0], start_answer, &mut ReportedLog::default()).unwrap();
    assert!(parsed.takes_snapshots);

    // The program is asked to take a snapshot, and reports it.
    let data: Arc<str> = "machine 4\nx=1\n".into();
    let last = LogIndex::new(4);
    let event = ProgramEvent::Snapshot {
        last,
        data: Arc::clone(&data),
    };
    assert_eq!(format_untimed_event(&event), snapshot_event.trim_end());
    let entry = |term, command: &'static str| Entry {
        term: Term::new(term),
        payload: Payload::Command(command.into()),
    };
    let mut log = log_with_entries([2, 2, 2, 2].map(|term| entry(term, "x=1")).to_vec());
    log.entries.push(entry(3, "x=2"));
    let parsed = parse_multiline_answer(&event, snapshot_answer, &mut log).unwrap();
    let last = LogPosition::new(last, Term::new(2));
    assert_eq!(parsed.state.base, last);
    assert!(parsed.state.log_end.is_empty());
    assert_eq!(parsed.state.log_end.first_index(), LogIndex::new(6));
    assert_eq!(log.entries, [entry(3, "x=2")]);

    // A later answer must not report an older snapshot.
    let older_snapshot = snapshot_answer.replace("\"lastIncludedIndex\": 4", "\"lastIncludedIndex\": 3");
    let error = parse_multiline_answer(&event, &older_snapshot, &mut log).unwrap_err();
    assert!(error.contains("`lastIncludedIndex` is 3, but was 4"), "{error}");

    // A follower receives the snapshot.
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
    assert_eq!(format_untimed_event(&event), install_event.trim_end());
}

#[test]
fn dump_events_and_answers_match_the_documentation() {
    let documented_events = documented_json_examples().pop().unwrap();
    let dump = r#"{"role": "leader"}"#;
    assert_eq!(
        documented_events.trim_end(),
        format!("{DUMP_EVENT}\n{}", format_restore_event(dump))
    );
    assert_eq!(
        parse_dump_answer(&format!(r#"{{"dump": {dump}}}"#)).as_deref(),
        Ok(dump)
    );
    let error = parse_dump_answer("{}").unwrap_err();
    assert!(error.contains("missing field `dump`"), "{error}");
}

/// The simulator gets only the end of the log that has changed.
#[test]
fn keeps_only_the_changed_end_of_a_reported_log() {
    let mut log = ReportedLog::default();

    // Returns the first index and length of the changed end, and the length of the whole log.
    let mut report_log = |log_from_field: &str, terms: &[u64]| {
        let entries: Vec<String> = terms
            .iter()
            .map(|term| format!(r#"{{"term": {term}, "command": "x=1"}}"#))
            .collect();
        let line = format!(
            r#"{{"state": {{"role": "follower", "currentTerm": 9, "votedFor": null, {log_from_field} "log": [{}], "commitIndex": 0}}}}"#,
            entries.join(", ")
        );
        let parsed = parse_untimed_answer(&ProgramEvent::ElectionTimeout, &line, &mut log);
        parsed.map(|answer| {
            let end = answer.state.log_end;
            (end.first_index().number(), end.len(), log.entries.len())
        })
    };

    assert_eq!(report_log("", &[1, 1]), Ok((1, 2, 2)));
    assert_eq!(report_log("", &[1, 1, 1]), Ok((3, 1, 3)));
    assert_eq!(report_log("", &[1, 1, 1]), Ok((4, 0, 3)));
    assert_eq!(report_log("", &[1, 2]), Ok((2, 1, 2)));
    assert_eq!(report_log(r#""log_from": 3,"#, &[2]), Ok((3, 1, 3)));
    assert_eq!(report_log(r#""log_from": 4,"#, &[]), Ok((4, 0, 3)));
    assert_eq!(report_log(r#""log_from": 2,"#, &[]), Ok((2, 0, 1)));
    assert!(report_log(r#""log_from": 3,"#, &[]).is_err());
    let error = report_log(r#""log_from": 0,"#, &[]).unwrap_err();
    assert!(error.contains("log indices start at 1"), "{error}");
}

#[test]
fn error_names_the_mistake_in_an_invalid_answer() {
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
        let error = parse_untimed_answer(&ProgramEvent::ElectionTimeout, line, &mut ReportedLog::default())
            .unwrap_err();
        assert!(error.contains(expected), "{line}: {error}");
        assert!(
            error.contains("`election_timeout`") && error.ends_with(line),
            "{error}"
        );
    }
}

#[test]
fn accepts_extra_fields_in_state_entries_messages_and_save() {
    let state = r#"{"role": "leader", "currentTerm": 1, "votedFor": 1, "votes": [1], "log":
        [{"index": 1, "term": 1, "command": "x=1"}], "commitIndex": 0, "lastApplied": 0}"#;
    let message = r#"{"type": "AppendEntriesResponse", "term": 1, "success": false, "conflictTerm": 1,
        "conflictLen": 2}"#;
    let line = format!(
        r#"{{"send": [{{"to": 2, "reply_to": 1, "message": {message}}}], "save": {{"sned": 1}}, "state": {state}}}"#
    );
    let parsed = parse_multiline_answer(&example_events()[4], &line, &mut ReportedLog::default())
        .expect("it is right");
    assert_eq!(*parsed.send[0].text, message.replace('\n', " "));
    assert_eq!(parsed.save.as_deref(), Some(r#"{"sned": 1}"#));
}

#[test]
fn error_quotes_the_invalid_part_of_a_long_line() {
    let entries = [r#"{"term": 1, "command": "é"}"#; 50].join(", ");
    let line = format!(
        r#"{{"state": {{"role": "leader", "currentTerm": 1, "votedFor": 1, "log": [{entries}], "commitIndex": 0}}, "acepted": null}}"#
    );
    let error = parse_multiline_answer(&example_events()[3], &line, &mut ReportedLog::default()).unwrap_err();
    assert!(
        error.contains(": …") && error.ends_with(r#""acepted": null}"#),
        "{error}"
    );
    assert!(error.len() < 400, "{error}");
}

/// Parses the answer of a program without a clock.
fn parse_untimed_answer(
    event: &ProgramEvent,
    line: &str,
    log: &mut ReportedLog,
) -> Result<ProgramAnswer, String> {
    parse_answer(event, None, line, log).map(|parsed| parsed.answer)
}

#[test]
fn only_a_program_with_a_clock_gets_now_and_may_send_wake_at() {
    let now = Some(Duration::from_nanos(2_500_900));
    let propose = ProgramEvent::Propose { command: "x".into() };
    assert_eq!(
        format_event(&propose, None),
        r#"{"event": "propose", "command": "x"}"#
    );
    assert_eq!(
        format_event(&propose, now),
        r#"{"now": 2500, "event": "propose", "command": "x"}"#
    );
    assert_eq!(
        format_event(&ProgramEvent::HeartbeatTimeout, now),
        r#"{"event": "wake", "now": 2500}"#
    );

    let parse_clock = |now, fields: &str| {
        let state = r#"{"role": "leader", "currentTerm": 1, "votedFor": 1, "log": [], "commitIndex": 0}"#;
        let line = format!(r#"{{{fields}, "state": {state}}}"#);
        let parsed = parse_answer(&propose, now, &line, &mut ReportedLog::default());
        parsed.map(|parsed| parsed.clock.map(|clock| (clock.wake_at, clock.accepts_later)))
    };
    let later = r#""accepted": "later""#;
    assert_eq!(parse_clock(now, later), Ok(Some((None, true))));
    assert_eq!(
        parse_clock(now, r#""wake_at": 7"#),
        Ok(Some((Some(Duration::from_micros(7)), false)))
    );
    for (now, invalid_field) in [(None, later), (None, r#""wake_at": 7"#), (now, r#""timers": {}"#)] {
        assert!(parse_clock(now, invalid_field).is_err(), "{invalid_field}");
    }
}
