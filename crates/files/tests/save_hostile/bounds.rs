//! Invalid values in saves. Each error names the position and says what to do.

use std::fs;
use std::sync::Arc;
use std::time::{Duration, Instant};

use raft_consensus::Log;
use raft_consensus::types::{Configuration, LogIndex, LogPosition, NodeId, Snapshot, Term, VirtualTime};
use raft_play_files::save::{self, SaveError, SaveFolders};
use raft_simulator::playground::{COUNT_MAX, Command, Settings, TimedCommand};

use crate::{
    assert_saves_refused, capture_save, expect_save_error, new_world, restore_world, run_for_millis,
};

/// Like [`assert_saves_refused`], but each error must also name a line.
fn assert_refused_with_line<const COUNT: usize>(cases: [(&str, &str); COUNT]) {
    assert_saves_refused(cases);
    for (text, _) in cases {
        let error = expect_save_error(text);
        assert!(error.starts_with("x.ron: line "), "{error}");
    }
}

/// A parser with quadratic running time would take minutes for this save. The deadline is in
/// real time, so this is not a default test.
#[test]
#[ignore = "slow; ./check runs it"]
fn reads_a_save_with_many_escapes_quickly() {
    let text = format!("(nodes: 3, title: \"{}\", unknown: 1)", "1,2\\n".repeat(700_000));
    let start = Instant::now();
    let error = save::parse(&text, "x.ron").unwrap_err().to_string();
    assert!(start.elapsed() < Duration::from_secs(20));
    assert!(error.contains("unknown"), "{error}");
}

#[test]
fn rejects_duplicate_keys_fields_and_members() {
    assert_refused_with_line([
        (
            "(nodes: [(log: [1],\n snapshot: (last: (index: 1, term: 1), state: {\"x\": \"1\", \"y\": \"2\", \"x\": \"3\"}))])",
            "line 2, column 76: the key `x` appears twice. Delete one of them",
        ),
        (
            "(nodes: 3, joining: [(7, 1), (7, 2)])",
            "line 1, column 21: two new servers join with the token j7",
        ),
        (
            "(nodes: [(log: [(term: 1, members: (voters: [1, 1]))])])",
            "line 1, column 10: S1: S1 is twice in a configuration",
        ),
        (
            "(nodes: [(log: [(term: 1, members: (voters: [1], learners: [2], joined: [(5, 2), (5, 2)]))])])",
            "S1: two servers joined with the token j5",
        ),
        ("(nodes: 3, seed: 1, seed: 2)", "the field `seed` is given twice"),
        (
            "(version: 1, version: 1, nodes: 3)",
            "the field `version` is given twice",
        ),
    ]);
}

/// Errors that are only found after reading the whole save also have a position.
#[test]
fn validation_errors_name_their_line_and_column() {
    assert_refused_with_line([
        (
            "(nodes: [(counters: (starts: 4611686018427387904))])",
            "S1: it has started more often than any server can",
        ),
        (
            "(\n  nodes: 3,\n  founders: 4,\n)",
            "line 3, column 13: `founders` is how many",
        ),
        (
            "(\n  nodes: [\n    (),\n    (log: [2, 1]),\n  ],\n)",
            "line 4, column 5: S2: terms in a log",
        ),
        (
            "(nodes: [(id: 2), (id: 1, vote: 9)])",
            "line 1, column 19: S1: there is no S9",
        ),
        (
            "(nodes: 3,\n messages: [(from: 1, to: 2, says: VoteGranted, term: 1),\n (from: 1, to: 1, says: VoteGranted)])",
            "line 3, column 2: message 1: S1 sends nothing to itself",
        ),
        (
            "(nodes: [(), (role: Leader, vote: 1)])",
            "line 1, column 14: S2: a leader or candidate",
        ),
        (
            "(nodes: 3, partition: [[1], [1]])",
            "line 1, column 23: S1 is twice",
        ),
        (
            "(nodes: 3, violations: [(property: \"a\nb\", detail: \"\")])",
            "there is no property `a b`",
        ),
    ]);
}

#[test]
fn snapshot_configuration_must_match_the_log() {
    let save = |members: &str| {
        format!(
            "(nodes: [(), (), (log: [1, (term: 1, members: (voters: [1, 2])), 1], commit: 3, base: (index: 0, term: 0), \
             snapshot: (last: (index: 2, term: 1), members: (voters: {members})))])"
        )
    };
    save::parse(&save("[1, 2], last_id: 2"), "x.ron").expect("they agree");
    for other in ["[1, 2, 3]", "[1], last_id: 2"] {
        let error = expect_save_error(&save(other));
        let expected = "its snapshot and its log have different configurations for the same entry";
        assert!(
            error.contains(expected) && error.contains("line 1, column 18: S3: "),
            "{error}"
        );
    }
}

#[test]
fn rejects_a_log_whose_last_index_is_too_large() {
    let mut world = new_world(3, 1, Settings::default());
    let image = world.image().expect("no disk has failed");
    let process = image.nodes[0].process.as_ref().expect("it runs");
    let validate_with_last_index = |index: u64| {
        let mut state = process.memory.state.clone();
        let last = LogPosition::new(LogIndex::new(index), Term::new(1));
        let configuration = Arc::new(Configuration::of_voters([1, 2, 3].map(NodeId::new)));
        state.persistent.metadata.term = Term::new(1);
        state.persistent.log = Log::after(last, Arc::clone(&configuration));
        state.persistent.snapshot = Some(Snapshot {
            last,
            configuration,
            data: Vec::new().into(),
        });
        let volatile = &mut state.volatile;
        volatile.commit = last.index;
        volatile.applied = last.index;
        volatile.durability.through = last.index;
        state.validate(NodeId::new(1)).map_err(|error| error.to_string())
    };
    assert_eq!(validate_with_last_index(u64::MAX / 2), Ok(()));
    // A log can extend beyond the last snapshot that a leader can send.
    assert_eq!(validate_with_last_index(u64::MAX / 4 * 3), Ok(()));
    let expected = Err("the last index of its log is too large".to_owned());
    assert_eq!(validate_with_last_index(u64::MAX / 4 * 3 + 1), expected);
    assert_eq!(validate_with_last_index(u64::MAX), expected);
}

/// The writer checks the same limits for numbers and lists as the reader.
///
/// Each case is `(delivered messages, scheduled commands, is allowed)`.
fn assert_writer_enforces_limits(cases: &[(u64, usize, bool)]) {
    let mut world = new_world(3, 1, Settings::default());
    world.run_until(VirtualTime::from_nanos(1_000_000_000));
    let base = capture_save(&mut world);
    let build_save = |delivered, command_count: usize| {
        let mut save = base.clone();
        save.image.delivered = delivered;
        let heal = TimedCommand {
            at: save.image.now,
            after: 0,
            command: Command::Heal,
        };
        save.then = vec![heal; command_count];
        save
    };
    for &(delivered, command_count, is_allowed) in cases {
        let save = build_save(delivered, command_count);
        let text = save::text_of(&save, u64::MAX);
        assert_eq!(text.is_ok(), is_allowed, "{:?}", text.err());
        if let Ok(text) = text {
            assert_eq!(save::parse(&text, "x.ron").expect("it was written"), save);
            let length = text.len() as u64;
            assert!(save::text_of(&save, length).is_ok());
            assert!(matches!(
                save::text_of(&save, length - 1),
                Err(SaveError::TooLarge { .. })
            ));
        }
    }
}

#[test]
fn writer_refuses_counts_that_the_parser_would_reject() {
    assert_writer_enforces_limits(&[
        (COUNT_MAX - 1, 0, true),
        (COUNT_MAX, 0, true),
        (COUNT_MAX + 1, 0, false),
    ]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn writer_refuses_saves_that_the_parser_would_reject() {
    assert_writer_enforces_limits(&[(1, 100_000, true), (1, 100_001, false)]);
}

/// A cluster that starts in the highest valid term can still be run and saved several times.
#[test]
fn cluster_that_starts_in_the_highest_term_can_be_saved_after_elections() {
    let save_text_with_term =
        |term: u64| format!("(nodes: [(term: {term}), (term: {term}), (term: {term})])");
    assert!(save::parse(&save_text_with_term((1 << 62) + 1), "x.ron").is_err());
    let mut save = save::parse(&save_text_with_term(1 << 62), "x.ron").expect("the highest term");
    for _ in 0..3 {
        let mut world = restore_world(save.image);
        run_for_millis(&mut world, 2_000);
        let leader = world.leader().expect("a leader is elected");
        world.command(Command::Crash(leader)).expect("it is up");
        run_for_millis(&mut world, 2_000);
        world.command(Command::Restart(leader)).expect("it is down");
        save = capture_save(&mut world);
        let text = save::text_of(&save, save::BYTES_MAX).expect("there is room");
        save = save::parse(&text, "x.ron").expect("it was written");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_save_larger_than_the_limit_is_read_when_the_limit_is_raised() {
    let folder = tempfile::tempdir().unwrap();
    let large = format!(
        "(nodes: 3, /*{}*/)",
        "x".repeat(usize::try_from(save::BYTES_MAX).unwrap())
    );
    fs::write(folder.path().join("large.ron"), large).unwrap();
    let save_folders = SaveFolders::new(folder.path(), None);
    let error = save_folders.load("large").unwrap_err();
    assert!(matches!(error, SaveError::TooLarge { .. }));
    assert!(
        error
            .to_string()
            .ends_with("larger than 128 MiB, the limit for saves. --save-limit raises it"),
        "{error}"
    );
    save_folders
        .clone()
        .reading_up_to(2 * save::BYTES_MAX)
        .load("large")
        .expect("there is room for it now");
    let small = save_folders.reading_up_to(4);
    fs::write(folder.path().join("small.ron"), "(nodes: 3)").unwrap();
    assert!(matches!(
        small.load("small"),
        Err(SaveError::TooLarge { most: 4, .. })
    ));
}

#[cfg(target_os = "linux")]
#[test]
fn rejects_endless_scripts_and_control_characters_in_answers() {
    let error = raft_play_files::save::script::Script::read(std::path::Path::new("/dev/zero")).unwrap_err();
    assert!(error.to_string().contains("larger than 16 MiB"), "{error}");
    for answer in ["\\u{1b}[2J", "\\u{202e}abc", "a\\u{200b}b", "\\u{7}"] {
        let text = format!("(commands: [], answer: \"{answer}\")");
        assert!(
            raft_play_files::save::script::Script::parse(&text).is_err(),
            "{answer}"
        );
    }
    raft_play_files::save::script::Script::parse("(commands: [], answer: \"one\\ntwo\\tthree\")")
        .expect("lines and tabs are no harm");
}
