//! Save files: names and locations, atomic writes, and error messages.

use std::fs;
use std::path::Path;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::save::{self, Origin, Overwrite, Save, SaveError, SaveFolders};
use raft_simulator::playground::{Command, Settings, TimedCommand};
use tempfile::TempDir;

use crate::{
    assert_saves_refused, capture_save, expect_save_error, new_world, restore_world, run_for_millis,
    run_until_leader,
};

const SEED: u64 = 3;

fn new_save_with_title(title: &str) -> Save {
    Save {
        title: Some(title.to_owned()),
        ..capture_save(&mut new_world(3, SEED, Settings::default()))
    }
}

fn sorted_file_names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

fn load_title(save_folders: &SaveFolders, name: &str) -> Option<String> {
    save_folders.load(name).unwrap().title
}

/// A save store in a temporary folder.
struct TempFolders {
    folder: TempDir,
    save_folders: SaveFolders,
}

fn new_temp_save_folders() -> TempFolders {
    let folder = TempDir::new().unwrap();
    let save_folders = SaveFolders::new(folder.path(), Some(folder.path().join("state/deep/last.ron")));
    TempFolders { folder, save_folders }
}

#[test]
fn format_errors_name_their_position() {
    assert_saves_refused([
        (
            "",
            "line 1, column 1: the text is empty; the shortest that would do is (nodes: 5)",
        ),
        ("()", "it has no `nodes`. The shortest save is (nodes: 5)"),
        (
            "(nodes: 3, nodes: 4)",
            "line 1, column 12: the field `nodes` is given twice",
        ),
        (
            "(nodes: 3, colour: 4)",
            "line 1, column 12: there is no field `colour` here; the fields are `version`,",
        ),
        (
            "(version: 8, nodes: what(ever), more: 3)",
            "save version 8, but this program reads up to 7",
        ),
        (
            "(version: 1, trace: 17, nodes: [(writes: [(number: 1, through: 0)])])",
            "this save of version 1 is damaged",
        ),
        (
            "(nodes: [(role: King)])",
            "line 1, column 17: `King` is unknown here; possible are `Follower`,",
        ),
        ("(nodes: 3, now: -1)", "`-1` is not a time in seconds"),
        ("(nodes: 3, now: NaN)", "`NaN` is not a time in seconds"),
        (
            "(nodes: 3, now: 9999999999)",
            "this time is more than a hundred years away",
        ),
        (
            "(nodes: 3, settings: (broken: [All]))",
            "`All` is unknown here; possible are",
        ),
        (
            "(nodes: [(term: 18446744073709551615)])",
            "18446744073709551615 is too large",
        ),
        (
            "(nodes: [(disk: (files: [(number: 1, durable: \"!\")]))])",
            "these bytes are not Base64",
        ),
    ]);
}

/// Typical mistakes when editing a save by hand. The error names the mistake and its position.
#[test]
fn typing_mistakes_are_named_with_their_position() {
    assert_saves_refused([
        ("// nothing yet\n", "line 1, column 1: the text is empty"),
        (
            "{\"nodes\": 5}",
            "line 1, column 1: this is JSON, but RON is expected",
        ),
        (
            "nodes: 5",
            "line 1, column 1: it should begin with `(`, like (nodes: 5)",
        ),
        (
            "(title: “Hi”, nodes: 3)",
            "line 1, column 9: `“` is a typographic quotation mark; write a straight one: \"",
        ),
        (
            "(\n  title: \"Hi”,\n  nodes: 3)",
            "line 2, column 10: the text that begins here ends with a typographic `”`",
        ),
        (
            "(title: \"Hi,\n nodes: 3)",
            "line 1, column 9: the text that begins here never ends",
        ),
        (
            "(title: \"Hi,\n notes: [\"one\"],\n nodes: 3)",
            "line 2, column 11: a comma is missing before this, or the closing quotation mark of a text that begins in line 1",
        ),
        (
            "(title: 'Hi', nodes: 3)",
            "column 9: write texts in double quotation marks",
        ),
        (
            "(title: \"Hi\"\n nodes: 3)",
            "line 2, column 2: a comma is missing before this",
        ),
        (
            "(nodes: [() ()])",
            "line 1, column 13: a comma is missing before this",
        ),
        (
            "(\n nodes: [(), ()\n)",
            "line 3, column 1: `)` can't close the `[` of line 2, column 9; add `]` before it",
        ),
        (
            "(\n nodes: 3,\n",
            "line 3, column 1: the text ends here, but the `(` of line 1, column 1 is not closed; add `)`",
        ),
        (
            "(nodes: 3))",
            "line 1, column 11: the text goes on after its last bracket",
        ),
        ("(nodes = 3)", "line 1, column 8: write `:` instead of `=`"),
        ("(nodes 3)", "line 1, column 8: a colon is missing"),
        ("(nodes: 3,\u{a0}seed: 1)", "column 11: an unusual blank (U+00A0)"),
        ("(nodez: 3)", "column 2: there is no field `nodez` here"),
        (
            "(commands: [])",
            "this is a script, not a save. `raft-play run --commands` runs it",
        ),
        ("(history: 1, operations: [])", "this is a history, not a save"),
    ]);
}

/// Mistakes of authors who are used to other formats. RON's errors for them would be misleading.
#[test]
fn syntax_from_other_formats_is_explained() {
    assert_saves_refused([
        (
            "(notes: [\"The \"forgotten\" entry\"], nodes: 3)",
            "line 1, column 16: the text ends at the quotation mark before this; inside a text, write \\\"",
        ),
        (
            "(nodes: [(log: [(2, y=2)])])",
            "line 1, column 22: a text needs quotation marks: \"y=2\"",
        ),
        (
            "(notes: \"one\", \"two\", nodes: 3)",
            "line 1, column 16: the name of a field belongs here; if `notes` has several values, write notes: […]",
        ),
        (
            "(notes: (text: \"one\"), (text: \"two\"), nodes: 3)",
            "if `notes` has several values, write notes: […]",
        ),
        (
            "(nodes: [(role: \"Leader\")])",
            "line 1, column 17: a word without quotation marks belongs here: Leader",
        ),
        (
            "(\"nodes\": 3)",
            "line 1, column 2: the name of a field belongs here, without quotation marks",
        ),
        ("# five\n(nodes: 5)", "line 1, column 1: comments begin with `//`"),
        (
            "(\n  nodes: 5, # five\n)",
            "line 2, column 13: comments begin with `//`",
        ),
        (
            "(nodes: [(timeout: 0.15)])",
            "line 1, column 11: there is no field `timeout` here; did you mean `timer`?",
        ),
        (
            "(nodes: [(colour: 1)])",
            "the fields are `role`, `term`, `vote`, `leader`, `log`, `commit`, `timer`, `state`, `snapshot`",
        ),
        (
            "(nodes: [(timer: 0,15)])",
            "line 1, column 20: decimals follow a point, not a comma; write 0.15",
        ),
        (
            "(nodes: 3, settings: (link: (latency_ms: (1,5, 3))))",
            "line 1, column 48: a `)` belongs here; or do you mean decimals? They follow a point",
        ),
        (
            "(nodes: [(timer: 150ms)])",
            "column 21: write the number without a unit",
        ),
        (
            "(title: \"one\"; nodes: 3)",
            "column 14: write a comma instead of `;`",
        ),
        ("(notes: [\"one\" nodes: 3)", "is a `]` missing before this?"),
        (
            "(notes: [(text: \"a\", lecture: (show: \"b\", do: [Crash 1]))], nodes: 3)",
            "an argument needs brackets: Crash(1)",
        ),
        (
            "(notes: [Five servers], nodes: 3)",
            "a text needs quotation marks: \"Five servers\"",
        ),
        (
            "(now: 1,5, nodes: 3)",
            "line 1, column 9: decimals follow a point, not a comma; write 1.5",
        ),
    ]);
}

/// A lecture must not fail in front of the class.
#[test]
fn a_note_about_a_missing_server_is_refused() {
    let lecture = |rest: &str| {
        format!("(\n notes: [\"one\",\n  (text: \"two\", lecture: (show: \"three\", {rest}))],\n nodes: 3)")
    };
    for (rest, expected) in [
        (
            "do: [Crash(7)]",
            "a command of this note can't be executed: There is no S7",
        ),
        ("do: [Heal, Partition([[1, 2], [2, 3]])]", "S2 is in two groups"),
        ("do: [Heartbeat(every_ms: 0)]", "the heartbeat interval must be"),
        (
            "until: \"a leader and S4 is up\"",
            "there is no S4. The servers are S1 to S3",
        ),
    ] {
        let error = expect_save_error(&lecture(rest));
        assert!(
            error.starts_with("x.ron: line 3, column 3: ") && error.contains(expected),
            "{error}"
        );
    }
    assert_saves_refused([(
        "(notes: [(text: \"one\", until: \"S1 leads or S26 leads\")], nodes: 5)",
        "line 1, column 10: there is no S26",
    )]);
    // These are accepted, because their validity depends on timing or on the user's actions.
    for rest in [
        "do: [Crash(leader), Cut(from: leader, to: 1), Restart(3), Drop(17)]",
        "do: [Join, Crash(4)]",
    ] {
        save::parse(&lecture(rest), "x.ron").unwrap_or_else(|error| panic!("{error}"));
    }
    let joins = "(notes: [\"Add a fourth server.\", (text: \"Wait.\", until: \"voters 1,2,3,4\")], nodes: 3)";
    save::parse(joins, "x.ron").unwrap_or_else(|error| panic!("{error}"));
}

/// A scene may set a timer that is too long to expire while the scene runs.
#[test]
fn accepts_long_timers() {
    for timer in ["30", "60", "1000", "3600"] {
        let text = format!("(nodes: [(timer: {timer}), ()])");
        save::parse(&text, "x.ron").unwrap_or_else(|error| panic!("{error}"));
    }
    let slow = "(settings: (election_timeout_ms: (60000, 90000)), nodes: [(timer: 150)])";
    save::parse(slow, "x.ron").unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn rejects_impossible_clusters() {
    assert_saves_refused([
        ("(nodes: 0)", "a cluster has 1 to 25 servers, not 0"),
        ("(nodes: [])", "a cluster has 1 to 25 servers, not 0"),
        ("(nodes: 1000)", "a cluster has 1 to 25 servers, not 1000"),
        (
            "(nodes: 18446744073709551615)",
            "a cluster has 1 to 25 servers, not 18446744073709551615",
        ),
        (
            "(\n  nodes: [\n    (log: [1, x]),\n  ],\n)",
            "line 3, column 16: ",
        ),
        ("(nodes: [(), (id: 1)])", "two servers are S1"),
        (
            "(nodes: [(), (id: 3)])",
            "2 servers are S1 to S2, but there is a server 3",
        ),
        (
            "(nodes: 3, settings: (heartbeat_ms: 0))",
            "heartbeat_ms goes from a microsecond to an hour",
        ),
        (
            "(nodes: 3, settings: (election_timeout_ms: (300, 150)))",
            "election_timeout_ms is a range up to an hour",
        ),
        (
            "(nodes: 3, settings: (link: (loss_ppm: 1000001)))",
            "a share of messages is at most 1000000 ppm",
        ),
        (
            "(nodes: 3, settings: (limits: (entries: 0)))",
            "the limits for replication must not be 0",
        ),
        (
            "(nodes: 3, partition: [[1, 2], [2]])",
            "S2 is twice in the partition",
        ),
        (
            "(nodes: 3, links: [(from: 1, to: 1)])",
            "S1 has no link to itself",
        ),
        (
            "(nodes: 3, links: [(from: 1, to: 4)])",
            "there is no S4. The servers are S1 to S3",
        ),
        (
            "(nodes: 3, messages: [(from: 1, to: 1, says: VoteGranted)])",
            "message 0: S1 sends nothing to itself",
        ),
        (
            "(nodes: 2, messages: [(from: 1, to: 2, term: 3, says: Append(previous: (index: 0, term: 0), \
             entries: [4], commit: 0))])",
            "message 0: it carries an entry of term 4, later than its own",
        ),
    ]);
}

#[test]
fn rejects_an_impossible_server_and_names_it() {
    assert_saves_refused([
        (
            "(nodes: [(vote: 7)])",
            "S1: there is no S7. The servers are S1 to S1",
        ),
        (
            "(nodes: [(log: [2, 1])])",
            "S1: terms in a log never go down, but entry 1 is of term 2 and entry 2 of term 1",
        ),
        (
            "(nodes: [(log: [0])])",
            "S1: entry 1 is of term 0, and terms begin with 1",
        ),
        (
            "(nodes: [(), (log: [3], term: 2)])",
            "S2: its current term is 2, but entry 1 of its log has the higher term 3",
        ),
        (
            "(nodes: [(log: [1], commit: 2)])",
            "S1: its `commit` index 2 is past the end of its log, 1",
        ),
        (
            "(nodes: [(log: [1], commit: 0, applied: 1)])",
            "S1: its `applied` index 1 is past what is committed, 0",
        ),
        (
            "(nodes: [(log: [1], durable: 3)])",
            "S1: its `durable` index 3 is past the end of its log, 1",
        ),
        (
            "(nodes: [(role: Leader, vote: 2), ()])",
            "S1: a leader or candidate has voted for itself",
        ),
        (
            "(nodes: [(role: Leader, peers: [(node: 2, matched: 9)]), ()])",
            "S1: S2's `next` must be past its `matched`",
        ),
        (
            "(nodes: [(role: Leader, peers: [(node: 1)]), ()])",
            "S1: it lists itself in `peers`",
        ),
        (
            "(nodes: [(role: Leader, peers: [(node: 2), (node: 2)]), ()])",
            "S1: it lists S2 twice in `peers`",
        ),
        (
            r#"(nodes: [(routes: [(node: 1, address: "a", version: (1, 0), noted: 0)]), ()])"#,
            "S1: it lists itself in `routes`",
        ),
        (
            r#"(nodes: [(routes: [(node: 2, address: "a", version: (1, 0), age: 90000, noted: 0)]), ()])"#,
            "S1: a number in its routes is too large",
        ),
        (
            "(nodes: [(peers: [(node: 2)]), ()])",
            "S1: only a leader has `peers`",
        ),
        (
            "(nodes: [(state: Down, role: Leader)])",
            "S1: a server that is down has only what is on its disk",
        ),
        (
            "(nodes: [(backlog: [Timer(Election)])])",
            "S1: only a frozen server has a `backlog`",
        ),
        (
            "(now: 5, nodes: [(timer: 1)])",
            "S1: its timer runs out at 1.000 s, which is in the past: the save is at 5.000 s",
        ),
        (
            "(nodes: [(), (timer: 150)])",
            "S2: its timer expires in 150 s. If you mean 150 ms, write `timer: 0.15`",
        ),
        (
            "(nodes: [(disk: (last_file: 1, files: [(number: 1, durable_name: \"../x\", durable: \"\")]))])",
            "is not a valid file name",
        ),
        (
            "(nodes: [(held: [(write: 1, to: 1, term: 1, says: VoteGranted)])])",
            "S1: its `writes` and `held` go with its `disk:`",
        ),
    ]);
}

#[test]
fn rebuilds_a_disk_that_is_omitted_or_contradicts_the_log() {
    let mut world = new_world(3, SEED, Settings::default());
    run_until_leader(&mut world);
    run_for_millis(&mut world, 200);
    let text = save::render(&capture_save(&mut world));
    let changed = text.replace("log: [1]", "log: [1, (1, \"x=9\")]");
    assert_ne!(text, changed);
    let is_disk = |line: &&str| line.trim_start().starts_with("disk: ");
    let other_lines: Vec<&str> = changed.lines().filter(|line| !is_disk(line)).collect();
    let without_disks = other_lines.join("\n");
    let save = save::parse(&without_disks, "x.ron").expect("a disk is made that holds the log");
    assert_eq!(save::parse(&changed, "x.ron").unwrap(), save);
    let mut world = restore_world(save.image);
    assert!(
        world
            .snapshot()
            .nodes
            .iter()
            .all(|node| node.log.len() == 2 && node.durable == node.log.last_index())
    );
}

#[test]
fn node_count_loads_as_a_fresh_cluster() {
    let fresh = new_world(3, SEED, Settings::default()).snapshot();
    let save = save::parse("(seed: 3, nodes: 3)", "x.ron").unwrap();
    let mut world = restore_world(save.image);
    for (loaded, expected) in world.snapshot().nodes.iter().zip(fresh.nodes) {
        assert_eq!(
            (loaded.timer, &loaded.role, loaded.term),
            (expected.timer, &expected.role, expected.term)
        );
    }
    assert_eq!(world.settings(), &fresh.settings);
}

#[test]
fn lists_depth_and_length_are_bounded() {
    let many = format!("(nodes: [{}])", "(),".repeat(26));
    assert!(
        expect_save_error(&many).contains("this list can have at most 25"),
        "{}",
        expect_save_error(&many)
    );
    let deep = format!(
        "(nodes: 3, title: {}\"x\"{})",
        "Some(".repeat(10_000),
        ")".repeat(10_000)
    );
    assert!(
        expect_save_error(&deep).contains("line 1, column"),
        "{}",
        expect_save_error(&deep)
    );
    let long = format!(
        "(nodes: 3, title: \"{}\")",
        "x".repeat(usize::try_from(save::BYTES_MAX).unwrap())
    );
    assert!(matches!(save::parse(&long, "x"), Err(SaveError::TooLarge { .. })));
    let hollow = "(nodes: [(disk: (last_file: 1, last_op: 1, files: [(number: 1, durable_name: \"a\", durable: \"\", \
                  unsynced: [(number: 1, op: SetLen(99999999999))])]))])";
    assert!(
        expect_save_error(hollow).contains("the disks hold more than 64 MiB"),
        "{}",
        expect_save_error(hollow)
    );
}

#[test]
fn replaces_control_characters_in_title_and_notes() {
    let text = r#"(nodes: 3, title: "a\u{1b}[2Jb\u{202e}c\u{200b}", notes: ["one\ntwo\u{7}"])"#;
    let save = save::parse(text, "x.ron").unwrap();
    assert_eq!(save.title.as_deref(), Some("a\u{fffd}[2Jb\u{fffd}c\u{fffd}"));
    assert_eq!(save.notes, ["one\ntwo\u{fffd}".into()]);
}

#[test]
fn plain_name_resolves_to_the_saves_folder_if_it_exists() {
    let TempFolders { folder, save_folders } = new_temp_save_folders();
    let in_folder = |rest: &str| folder.path().join(rest);
    assert_eq!(save_folders.target("before").unwrap(), in_folder("before.ron"));
    fs::create_dir(in_folder("saves")).unwrap();
    assert_eq!(
        save_folders.target("before").unwrap(),
        in_folder("saves/before.ron")
    );
    assert_eq!(
        save_folders.target("before.ron").unwrap(),
        in_folder("before.ron"),
        "with an extension it is a path"
    );
    assert_eq!(
        save_folders.target("there/before").unwrap(),
        in_folder("there/before.ron")
    );
    let absolute_path = std::path::absolute("/abs/before.save").unwrap();
    assert_eq!(
        save_folders.target(absolute_path.to_str().unwrap()).unwrap(),
        absolute_path
    );
    for wrong in [
        "",
        ".hidden",
        " a",
        "a ",
        "a:b",
        "a\u{202e}b",
        "..",
        "/",
        &"x".repeat(65),
    ] {
        assert!(
            matches!(save_folders.target(wrong), Err(SaveError::Name { .. })),
            "{wrong}"
        );
    }
    assert!(matches!(save_folders.target("last"), Err(SaveError::Reserved)));
}

#[test]
fn saves_are_loaded_and_listed_by_name() {
    let TempFolders { folder, save_folders } = new_temp_save_folders();
    let path = save_folders.target("mine").unwrap();
    let written = save::write(&path, &new_save_with_title("Mine"), Overwrite::Ask).unwrap();
    assert!(written.is_absolute());
    for name in ["mine", "mine.ron", written.to_str().unwrap()] {
        assert_eq!(load_title(&save_folders, name).as_deref(), Some("Mine"), "{name}");
    }
    assert_eq!(load_title(&save_folders, "figure-7").as_deref(), Some("Figure 7"));
    save::write(
        &save_folders.target("figure-7").unwrap(),
        &new_save_with_title("Own"),
        Overwrite::Ask,
    )
    .unwrap();
    assert_eq!(
        load_title(&save_folders, "figure-7").as_deref(),
        Some("Own"),
        "a file comes before a shipped save"
    );
    assert!(matches!(save_folders.load("last"), Err(SaveError::NoLast)));
    save_folders
        .write_automatic("last", &new_save_with_title("Last").into())
        .unwrap();
    save_folders
        .write_automatic("last", &new_save_with_title("Last of all").into())
        .unwrap();
    assert_eq!(load_title(&save_folders, "last").as_deref(), Some("Last of all"));
    fs::write(folder.path().join("script.ron"), "(commands: [])").unwrap();
    fs::write(folder.path().join("broken.ron"), "(nodes").unwrap();
    let listed = save_folders.list();
    let names: Vec<&str> = listed.iter().map(|save| save.name.as_str()).collect();
    let scenes: Vec<&str> = save::shipped_names().collect();
    let expected = [&["last"], &scenes[..], &["broken", "mine"]].concat();
    assert_eq!(names, expected, "a script is no save, and a broken save is one");

    let row = |name: &str| listed.iter().find(|save| save.name == name).unwrap();
    assert!(matches!(row("last").origin, Origin::Last(_)));
    assert!(matches!(row("figure-7").origin, Origin::File(_)));
    assert!(row("broken").title.is_err());
    assert_eq!(row("mine").title.as_ref().unwrap().as_deref(), Some("Mine"));
}

#[test]
fn error_for_an_unknown_name_lists_the_scenes() {
    let TempFolders { save_folders, .. } = new_temp_save_folders();
    let error = save_folders.load("figure7").unwrap_err().to_string();
    let scenes = save::shipped_names().collect::<Vec<_>>().join(", ");
    assert_eq!(
        error,
        format!(
            "there is no scene or save called `figure7`. Did you mean `figure-7`? The scenes are {scenes}"
        )
    );
    assert!(
        !save_folders
            .load("zebra")
            .unwrap_err()
            .to_string()
            .contains("Did you mean")
    );
    assert!(matches!(
        save_folders.load("nowhere/x.ron"),
        Err(SaveError::Text { .. })
    ));
}

#[test]
fn overwriting_needs_confirmation_and_leaves_no_temporary_file() {
    let TempFolders { folder, save_folders } = new_temp_save_folders();
    let path = save_folders.target("mine").unwrap();
    save::write(&path, &new_save_with_title("First"), Overwrite::Ask).unwrap();
    let again = save::write(&path, &new_save_with_title("Second"), Overwrite::Ask);
    assert!(matches!(again, Err(SaveError::Exists { .. })), "{again:?}");
    assert_eq!(load_title(&save_folders, "mine").as_deref(), Some("First"));
    save::write(&path, &new_save_with_title("Second"), Overwrite::Replace).unwrap();
    assert_eq!(load_title(&save_folders, "mine").as_deref(), Some("Second"));
    assert_eq!(
        sorted_file_names(folder.path()),
        ["mine.ron"],
        "nothing is left beside it"
    );
}

#[cfg(unix)]
#[test]
fn a_symbolic_link_is_replaced_and_not_followed() {
    let TempFolders { folder, save_folders } = new_temp_save_folders();
    let target = folder.path().join("precious");
    let link = folder.path().join("link.ron");
    fs::write(&target, "precious").unwrap();
    std::os::unix::fs::symlink(&target, &link).unwrap();
    let asked = save::write(&link, &new_save_with_title("New"), Overwrite::Ask);
    assert!(matches!(asked, Err(SaveError::Exists { .. })));
    save::write(&link, &new_save_with_title("New"), Overwrite::Replace).unwrap();
    assert_eq!(fs::read_to_string(&target).unwrap(), "precious");
    assert_eq!(load_title(&save_folders, "link").as_deref(), Some("New"));
}

#[test]
fn failed_write_leaves_existing_files_intact() {
    let TempFolders { folder, .. } = new_temp_save_folders();
    let taken = folder.path().join("taken.ron");
    fs::create_dir(&taken).unwrap();
    fs::write(taken.join("inside"), "kept").unwrap();
    for path in [taken.clone(), folder.path().join("no/such/folder/x.ron")] {
        let error = save::write(&path, &new_save_with_title("New"), Overwrite::Replace).unwrap_err();
        assert!(matches!(error, SaveError::Write { .. }), "{error}");
        assert!(error.to_string().contains("was not saved: "), "{error}");
    }
    assert_eq!(fs::read_to_string(taken.join("inside")).unwrap(), "kept");
    assert_eq!(sorted_file_names(folder.path()), ["taken.ron"]);
}

#[cfg(target_os = "linux")]
#[test]
fn rejects_folders_binary_files_and_oversized_files() {
    let TempFolders { folder, save_folders } = new_temp_save_folders();
    assert!(matches!(
        save_folders.load("/dev/zero"),
        Err(SaveError::TooLarge { .. })
    ));
    assert!(matches!(
        save_folders.load(folder.path().to_str().unwrap()),
        Err(SaveError::Text {
            source: save::TextError::Folder,
            ..
        })
    ));
    let large = folder.path().join("large.ron");
    fs::File::create(&large)
        .unwrap()
        .set_len(save::BYTES_MAX + 1)
        .unwrap();
    assert!(matches!(
        save_folders.load("large"),
        Err(SaveError::TooLarge { .. })
    ));
    let binary = folder.path().join("binary.ron");
    fs::write(&binary, b"(nodes: \0)").unwrap();
    assert!(matches!(
        save_folders.load("binary"),
        Err(SaveError::Text {
            source: save::TextError::NotText { line: 1 },
            ..
        })
    ));
}

#[test]
fn a_newer_save_is_refused_and_left_as_it_is() {
    let TempFolders { folder, save_folders } = new_temp_save_folders();
    let path = folder.path().join("newer.ron");
    let text = "(version: 8, nodes: {1: \"of another kind\"}, sparkles: true)";
    fs::write(&path, text).unwrap();
    let error = save_folders.load("newer").unwrap_err();
    assert!(matches!(error, SaveError::Version { found: 8, .. }), "{error}");
    assert_eq!(fs::read_to_string(&path).unwrap(), text);
}

/// A save contains the scheduled commands, in order. Commands in the past are refused.
#[test]
fn scheduled_commands_survive_saving_and_loading() {
    let mut save = new_save_with_title("then");
    let timed = |millis: u64, after, command| TimedCommand {
        at: VirtualTime::from_nanos(millis * 1_000_000),
        after,
        command,
    };
    save.then = vec![
        timed(10, 0, Command::Crash(NodeId::new(2))),
        timed(10, 2, Command::Tear(NodeId::new(1))),
        timed(25, 0, Command::Heal),
    ];
    let text = save::render(&save);
    assert!(
        text.contains("        (at: 0.01, after: 2, do: Tear(1)),\n"),
        "{text}"
    );
    assert_eq!(save::parse(&text, "then").unwrap(), save);
    let now = text.lines().find(|line| line.starts_with("    now:")).unwrap();
    let late = text.replace(now, "    now: 0.02,");
    let error = save::parse(&late, "then").unwrap_err().to_string();
    assert!(error.contains("`then` contains a command"), "{error}");
}

/// Notes with questions and notes with conditions can be written and read. A note with both, or
/// with an invalid condition, is refused with its position.
#[test]
fn note_has_a_question_or_a_condition_but_not_both() {
    let text = r#"(
        notes: [
            "Look",
            (text: "Who wins?", answer: "S3"),
            (text: "Crash it", until: "you crash and no leader for 2 s while 2 of 3 are up"),
        ],
        nodes: 3,
    )"#;
    let save = save::parse(text, "by hand").expect("a save");
    assert_eq!(save.notes[1].answer.as_deref(), Some("S3"));
    let again = save::parse(&save::render(&save), "again").expect("what was written can be read");
    assert_eq!(again.notes, save.notes);
    let error_after_replacing = |from: &str, to: &str| {
        let error = save::parse(&text.replace(from, to), "by hand").expect_err(to);
        error.to_string()
    };
    let both = error_after_replacing("answer: \"S3\"", "answer: \"S3\", until: \"a leader\"");
    assert!(both.contains("not both"), "{both}");
    let none = error_after_replacing("you crash and", "you sleep and");
    assert!(none.contains("`you sleep` is not a condition"), "{none}");
}
