use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;

use super::*;
use crate::machine::{Context, KeyValue, Machine, Typed};

fn open(seconds: u64) -> Payload {
    Payload::OpenSession {
        timeout: Duration::from_secs(seconds),
    }
}

fn time(seconds: u64) -> Payload {
    Payload::ClusterTime(ClusterTime::from_nanos(seconds * 1_000_000_000))
}

fn close(session: u64) -> Payload {
    Payload::CloseSession(SessionId::new(session))
}

fn guarded(session: u64, serial: u64, acknowledged: u64, command: &str) -> Payload {
    Payload::SessionCommand(SessionCommand {
        session: SessionId::new(session),
        serial: SerialNumber::new(serial),
        acknowledged: SerialNumber::new(acknowledged),
        command: Bytes::copy_from_slice(command.as_bytes()),
    })
}

/// Applies these payloads as the entries from index 1 on.
fn executions(payloads: &[Payload], check: SerialCheck) -> Vec<Execution> {
    let mut sessions = Sessions::around(KeyValue::default());
    let entries = (1..).map(LogIndex::new).zip(payloads);
    entries
        .map(|(index, payload)| sessions.apply(index, payload, check))
        .collect()
}

/// Like [`executions`], but returns the resulting state.
fn sessions_after(payloads: &[Payload]) -> Sessions<KeyValue> {
    let mut sessions = Sessions::around(KeyValue::default());
    for (index, payload) in (1..).map(LogIndex::new).zip(payloads) {
        sessions.apply(index, payload, SerialCheck::Kept);
    }
    sessions
}

fn executed(answer: &'static str) -> Execution {
    Execution::Executed(Bytes::from_static(answer.as_bytes()))
}

fn repeated(answer: &'static str) -> Execution {
    Execution::Repeated(Bytes::from_static(answer.as_bytes()))
}

#[test]
fn a_closed_session_refuses_all_requests() {
    let ended = Execution::Refused(SessionRefusal::NoSession);
    let entries = [
        open(10),
        guarded(1, 1, 1, "append x a"),
        close(1),
        guarded(1, 1, 1, "append x a"),
        guarded(1, 2, 1, "append x b"),
        close(1),
        close(7),
        open(10),
    ];
    let expected = [
        Execution::Opened(SessionId::new(1)),
        executed("a"),
        Execution::Closed(SessionId::new(1)),
        ended.clone(),
        ended.clone(),
        ended.clone(),
        ended,
        Execution::Opened(SessionId::new(8)),
    ];
    assert_eq!(executions(&entries, SerialCheck::Kept), expected);
}

#[test]
fn a_repeated_command_gets_the_stored_answer() {
    let entries = [
        open(10),
        guarded(1, 1, 1, "append x a"),
        guarded(1, 1, 1, "append x a"),
        guarded(1, 2, 1, "append x b"),
        guarded(1, 1, 1, "append x a"),
    ];
    let opened = Execution::Opened(SessionId::new(1));
    assert_eq!(
        executions(&entries, SerialCheck::Kept),
        [
            opened.clone(),
            executed("a"),
            repeated("a"),
            executed("ab"),
            repeated("a")
        ]
    );
    assert_eq!(
        executions(&entries, SerialCheck::Broken),
        [
            opened,
            executed("a"),
            executed("aa"),
            executed("aab"),
            executed("aaba")
        ]
    );
}

#[test]
fn commands_of_one_session_may_overtake_each_other() {
    let entries = [
        open(10),
        guarded(1, 2, 1, "append x b"),
        guarded(1, 1, 1, "append x a"),
        guarded(1, 2, 1, "append x b"),
    ];
    assert_eq!(
        executions(&entries, SerialCheck::Kept)[1..],
        [executed("b"), executed("ba"), repeated("b")]
    );
}

#[test]
fn acknowledged_commands_are_never_executed_again() {
    let entries = [
        open(10),
        guarded(1, 1, 1, "append x a"),
        guarded(1, 2, 2, "append x b"),
        guarded(1, 1, 1, "append x a"),
    ];
    let refused = Execution::Refused(SessionRefusal::Acknowledged);
    assert_eq!(executions(&entries, SerialCheck::Kept)[3], refused);
    let ahead = [
        open(10),
        guarded(1, 1, 9, "append x a"),
        guarded(1, 1, 9, "append x a"),
    ];
    assert_eq!(
        executions(&ahead, SerialCheck::Kept)[2],
        repeated("a"),
        "the client can't have received this answer yet"
    );
}

/// A retry carries the `acknowledged` of its first attempt, which later commands may have passed.
#[test]
fn retry_of_an_older_command_never_lowers_the_acknowledged_serial() {
    let entries = [
        open(10),
        guarded(1, 1, 1, "append x a"),
        guarded(1, 2, 1, "append x b"),
        // This discards the answer to command 1.
        guarded(1, 3, 2, "append x c"),
        guarded(1, 2, 1, "append x b"),
        guarded(1, 1, 1, "append x a"),
    ];

    let results = executions(&entries, SerialCheck::Kept);

    let refused = Execution::Refused(SessionRefusal::Acknowledged);
    assert_eq!(results[4..], [repeated("ab"), refused]);
}

#[test]
fn command_that_arrives_late_never_lowers_the_acknowledged_serial() {
    let entries = [
        open(10),
        guarded(1, 1, 1, "append x a"),
        guarded(1, 3, 2, "append x c"),
        guarded(1, 2, 1, "append x b"),
        guarded(1, 1, 1, "append x a"),
    ];

    let results = executions(&entries, SerialCheck::Kept);

    let refused = Execution::Refused(SessionRefusal::Acknowledged);
    assert_eq!(results[3..], [executed("acb"), refused]);
}

#[test]
fn an_unused_session_expires_by_the_cluster_time() {
    let no_session = Execution::Refused(SessionRefusal::NoSession);
    let entries = [
        time(100),
        open(10),
        time(110),
        guarded(2, 1, 1, "append x a"),
        time(105),
        time(120),
        guarded(2, 1, 1, "append x a"),
        time(131),
        guarded(2, 1, 1, "append x a"),
    ];
    let results = executions(&entries, SerialCheck::Kept);
    assert_eq!(
        results[3],
        executed("a"),
        "a session expires only after more than its timeout"
    );
    assert_eq!(
        results[6],
        repeated("a"),
        "use extends the session, and the cluster time never decreases"
    );
    assert_eq!(results[8], no_session);
    assert_eq!(
        executions(&[guarded(7, 1, 1, "append x a")], SerialCheck::Kept),
        [no_session]
    );
}

/// A client whose answers get lost must keep its session for as long as it retries.
#[test]
fn retry_extends_its_session() {
    let command = guarded(1, 1, 1, "append x a");
    let entries = [
        open(10),
        command.clone(),
        time(10),
        command.clone(),
        time(20),
        command,
    ];

    let results = executions(&entries, SerialCheck::Kept);

    assert_eq!(results.last(), Some(&repeated("a")));
}

#[test]
fn commands_are_refused_when_the_window_is_full() {
    let mut entries = vec![open(10)];
    entries.extend((1..=WINDOW as u64 + 1).map(|serial| guarded(1, serial, 1, "append x a")));
    let results = executions(&entries, SerialCheck::Kept);
    assert_eq!(
        results.last(),
        Some(&Execution::Refused(SessionRefusal::WindowFull))
    );
}

/// Opens a session, and fills its window with commands whose answers are not acknowledged.
fn fill_window() -> Vec<Payload> {
    let commands = (1..=WINDOW as u64).map(|serial| guarded(1, serial, 1, "append x a"));
    [open(10)].into_iter().chain(commands).collect()
}

/// A refusal would tell the client that its command had no effect.
#[test]
fn full_window_still_answers_a_retry() {
    let mut entries = fill_window();
    entries.push(guarded(1, 1, 1, "append x a"));

    let results = executions(&entries, SerialCheck::Kept);

    assert_eq!(
        results[WINDOW..],
        [Execution::Executed("a".repeat(WINDOW).into()), repeated("a")]
    );
}

#[test]
fn acknowledgement_makes_room_in_a_full_window() {
    let mut entries = fill_window();
    entries.push(guarded(1, WINDOW as u64 + 1, 2, "y=1"));

    let results = executions(&entries, SerialCheck::Kept);

    assert_eq!(results.last(), Some(&executed("ok")));
}

#[test]
fn table_with_a_full_window_survives_a_snapshot() {
    let table = sessions_after(&fill_window()).table;

    assert_eq!(SessionTable::decode(&table.encode()), Some((table, &[][..])));
}

/// A server that has restored a snapshot must expire a session at the same entry as the others.
#[test]
fn session_with_the_longest_timeout_stays_open_after_a_snapshot() {
    let bytes = sessions_after(&[open(u64::MAX)]).table.encode();
    let (table, _) = SessionTable::decode(&bytes).unwrap();
    let mut restored = Sessions::with(KeyValue::default(), table);

    let execution = restored.apply(LogIndex::new(2), &time(1 << 32), SerialCheck::Kept);

    assert_eq!(execution, Execution::Nothing);
}

#[test]
fn decode_refuses_a_table_that_no_server_can_have() {
    /// Encodes a session without a timeout. Its answers are empty.
    fn session(id: u64, used: u64, acknowledged: u64, serials: &[u64]) -> Vec<u64> {
        let mut numbers = vec![id, 0, used, acknowledged, serials.len() as u64];
        numbers.extend(serials.iter().flat_map(|serial| [*serial, 0]));
        numbers
    }

    /// Decodes a table whose cluster time is 5.
    fn is_valid(sessions: &[Vec<u64>]) -> bool {
        let numbers = [5, sessions.len() as u64].into_iter().chain(sessions.concat());
        let bytes: Vec<u8> = numbers.flat_map(u64::to_le_bytes).collect();
        SessionTable::decode(&bytes).is_some()
    }

    assert!(is_valid(&[session(1, 5, 2, &[2, 3]), session(2, 0, 1, &[])]));

    let too_many: Vec<u64> = (1..=WINDOW as u64 + 1).collect();
    for (defect, sessions) in [
        ("a session occurs twice", vec![session(1, 0, 1, &[]); 2]),
        ("the last use is in the future", vec![session(1, 6, 1, &[])]),
        ("an answer occurs twice", vec![session(1, 0, 1, &[2, 2])]),
        ("an answer is acknowledged", vec![session(1, 0, 2, &[1])]),
        ("the window overflows", vec![session(1, 0, 1, &too_many)]),
        ("the list of lost answers is missing", vec![session(0, 0, 1, &[])]),
    ] {
        assert!(!is_valid(&sessions), "{defect}");
    }
}

/// Returns a table in which session 1 has lost the answer to command 1, and has an empty one to command 2.
fn table_with_a_lost_answer() -> SessionTable {
    let mut table = sessions_after(&[open(10)]).table;
    let session = table.open.get_mut(&SessionId::new(1)).unwrap();
    session.answers.insert(SerialNumber::new(1), None);
    session.answers.insert(SerialNumber::new(2), Some(Bytes::new()));
    table
}

#[test]
fn lost_answer_differs_from_an_empty_one_after_a_snapshot() {
    let (table, _) = SessionTable::decode(&table_with_a_lost_answer().encode()).unwrap();
    assert_eq!(table, table_with_a_lost_answer());

    let mut restored = Sessions::with(KeyValue::default(), table);
    let mut apply = |payload| restored.apply(LogIndex::new(9), &payload, SerialCheck::Kept);

    assert_eq!(apply(guarded(1, 1, 1, "x=1")), Execution::AnswerLost);
    assert_eq!(apply(guarded(1, 2, 1, "x=1")), Execution::Repeated(Bytes::new()));
    assert_eq!(
        apply(guarded(0, 1, 1, "x=1")),
        Execution::Refused(SessionRefusal::NoSession)
    );
    assert_eq!(restored.machine().query(b"x"), KeyValue::default().query(b"x"));
}

/// That release sees two sessions, and keeps the first one unchanged when it discards an answer of the second.
#[test]
fn lost_answers_have_a_form_that_release_0_2_0_reads_and_passes_on() {
    let encode = |session: &[u64]| -> Vec<u8> {
        let list = [0, u64::MAX, 0, u64::MAX, 1, u64::MAX, 16, 1, 1];
        let numbers = [&[0, 2][..], &list, session].concat();
        numbers.into_iter().flat_map(u64::to_le_bytes).collect()
    };
    let mut table = table_with_a_lost_answer();
    let timeout = u64::try_from(table.open[&SessionId::new(1)].timeout.as_nanos()).unwrap();
    assert_eq!(table.encode(), encode(&[1, timeout, 0, 1, 2, 1, 0, 2, 0]));

    let session = table.open.get_mut(&SessionId::new(1)).unwrap();
    session.acknowledged = SerialNumber::new(2);
    session.answers.pop_first();
    let passed_on = encode(&[1, timeout, 0, 2, 1, 2, 0]);
    assert_eq!(SessionTable::decode(&passed_on), Some((table, &[][..])));
}

#[test]
fn restore_replaces_all_sessions() {
    let table = sessions_after(&[open(10), close(1), open(10), guarded(3, 1, 1, "x=1")]).table;

    let mut in_memory = sessions_after(&[open(10)]);
    in_memory.restore(table.clone(), &mut &b"x 1\n"[..]).unwrap();
    assert_eq!(in_memory.table, table);

    let mut on_disk = sessions_after(&[open(10)]);
    on_disk.restore_table(table.clone());
    assert_eq!(on_disk.table, table);
}

/// Answers each command with the cluster time in seconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Clock {
    seconds: u64,
}

impl Machine for Clock {
    type Command = ();
    type Answer = u64;

    const USES_TIME: bool = true;

    fn apply_with(&mut self, (): (), context: &Context<Self>) -> u64 {
        context.time().as_secs()
    }

    fn advance_time(&mut self, context: &Context<Self>) {
        self.seconds = context.time().as_secs();
    }
}

/// Leases would last longer, or begin too early, if the time went back.
#[test]
fn state_machine_always_gets_the_latest_cluster_time() {
    let mut sessions = Sessions::around(Typed::<Clock>::default());
    let mut apply = |index, payload| sessions.apply(LogIndex::new(index), &payload, SerialCheck::Kept);
    apply(1, open(100));
    apply(2, time(7));
    apply(3, time(5));

    assert_eq!(apply(4, guarded(1, 1, 1, "()")), executed("7"));
    assert_eq!(apply(5, Payload::Command("()".into())), executed("7"));
    assert_eq!(sessions.machine.state().seconds, 7);
}

#[test]
fn failed_restore_keeps_the_sessions_of_the_old_state() {
    let table = sessions_after(&[open(10)]).table;
    let mut sessions = Sessions::with(Typed::<Clock>::default(), table.clone());

    let result = sessions.restore(SessionTable::default(), &mut &b"nonsense"[..]);

    assert!(result.is_err());
    assert_eq!(sessions.table, table);
}

/// The state would otherwise have a gap, which a state machine on disk would keep after a restart.
#[test]
fn nothing_is_applied_after_an_entry_that_has_failed() {
    let mut sessions = Sessions::around(Typed::<Clock>::default());
    let entries = [
        Payload::Command("nonsense".into()),
        Payload::Command("()".into()),
        time(7),
        open(10),
    ];

    for (index, payload) in (1..).map(LogIndex::new).zip(&entries) {
        assert_eq!(
            sessions.apply(index, payload, SerialCheck::Kept),
            Execution::Nothing
        );
    }

    assert!(sessions.check_not_failed().is_err());
    assert_eq!(sessions.table, SessionTable::default());
}

/// Generates any payload that a client or leader can cause.
fn any_payload() -> impl Strategy<Value = Payload> {
    prop_oneof![
        2 => Just(open(3)),
        1 => (0..20u64).prop_map(time),
        1 => Just(Payload::Noop),
        1 => (1..6u64).prop_map(close),
        1 => Just(Payload::Command(Bytes::from_static(b"append x -"))),
        9 => (1..6u64, 1..6u64, 1..6u64).prop_map(|(session, serial, acknowledged)| {
            guarded(session, serial, acknowledged, &format!("append x {session}.{serial}."))
        }),
    ]
}

proptest! {
    /// Checks the guarantee itself: a command of a session takes effect at most once, and a
    /// repeated command gets the original answer.
    #[test]
    fn each_serial_number_takes_effect_once(payloads in prop::collection::vec(any_payload(), 0..80)) {
        let mut sessions = Sessions::around(KeyValue::default());
        let mut effects: BTreeMap<(SessionId, SerialNumber), Bytes> = BTreeMap::new();
        let (mut opened, mut ended) = (BTreeSet::new(), BTreeSet::new());
        for (index, payload) in (1..).map(LogIndex::new).zip(&payloads) {
            let execution = sessions.apply(index, payload, SerialCheck::Kept);
            match execution {
                Execution::Opened(session) => drop(opened.insert(session)),
                Execution::Closed(session) => {
                    prop_assert!(opened.contains(&session) && ended.insert(session), "the session was not open");
                }
                Execution::Expired(ref expired) => {
                    for session in expired {
                        prop_assert!(opened.contains(session) && ended.insert(*session), "the session was not open");
                    }
                }
                Execution::Nothing | Execution::Executed(_) | Execution::Repeated(_) | Execution::Refused(_) | Execution::AnswerLost => {}
            }
            let Payload::SessionCommand(guarded) = payload else { continue };
            let key = (guarded.session, guarded.serial);
            match execution {
                Execution::Executed(answer) => {
                    prop_assert!(!ended.contains(&guarded.session), "executed after the session had ended");
                    prop_assert!(effects.insert(key, answer).is_none(), "executed twice");
                }
                Execution::Repeated(answer) => prop_assert_eq!(effects.get(&key), Some(&answer)),
                Execution::Refused(SessionRefusal::NoSession) => {
                    ended.extend(Some(guarded.session).filter(|session| opened.contains(session)));
                }
                Execution::Refused(SessionRefusal::Acknowledged | SessionRefusal::WindowFull) => {}
                Execution::Nothing | Execution::Opened(_) | Execution::Closed(_) | Execution::Expired(_) | Execution::AnswerLost => {
                    prop_assert!(false, "a session command must be executed or refused");
                }
            }
        }
    }

    /// A snapshot at any entry does not change the effect of the later entries.
    #[test]
    fn a_restored_table_continues_like_the_original(payloads in prop::collection::vec(any_payload(), 0..60), cut in 0..60usize) {
        let mut sessions = Sessions::around(KeyValue::default());
        let mut resumed = None;
        for (place, payload) in payloads.iter().enumerate() {
            if place == cut {
                let bytes = sessions.table().encode();
                let (table, rest) = SessionTable::decode(&bytes).expect("a serialized table is valid");
                prop_assert!(rest.is_empty());
                prop_assert_eq!(&table, sessions.table());
                resumed = Some(Sessions::with(sessions.machine().clone(), table));
            }
            let index = LogIndex::new(place as u64 + 1);
            let execution = sessions.apply(index, payload, SerialCheck::Kept);
            if let Some(resumed) = &mut resumed {
                prop_assert_eq!(resumed.apply(index, payload, SerialCheck::Kept), execution);
            }
        }
    }

    #[test]
    fn invalid_bytes_are_refused_without_a_panic(bytes in prop::collection::vec(prop_oneof![Just(0), 0..3u8, any::<u8>()], 0..200)) {
        if let Some((table, rest)) = SessionTable::decode(&bytes) {
            let read = bytes.len() - rest.len();
            prop_assert_eq!(&table.encode()[..], &bytes[..read]);
        }
    }
}
