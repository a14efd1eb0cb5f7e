//! Save files: names and locations, atomic writes, and error messages.

use std::fs;
use std::path::{Path, PathBuf};

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::save::{self, Origin, Overwrite, Save, SaveError, Shelf};
use raft_server::machine::KeyValue;
use raft_simulator::playground::{Command, HostKind, Settings, TimedCommand, World, WorldOptions};
use tempfile::TempDir;

fn cluster(nodes: u64) -> World<KeyValue> {
    let options = WorldOptions {
        nodes,
        seed: 3,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    World::new(options).expect("a cluster of a few nodes")
}

fn some_save(title: &str) -> Save {
    Save {
        title: Some(title.to_owned()),
        notes: Vec::new(),
        image: cluster(3).image().expect("no disk has failed"),
        then: Vec::new(),
        solution: None,
    }
}

fn refused(text: &str) -> String {
    match save::parse(text, "x.ron") {
        Ok(_) => panic!("{text} was taken"),
        Err(error) => error.to_string(),
    }
}

fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

fn title(shelf: &Shelf, name: &str) -> Option<String> {
    shelf.load(name).unwrap().title
}

struct Place {
    folder: TempDir,
    shelf: Shelf,
}

fn place() -> Place {
    let folder = TempDir::new().unwrap();
    let shelf = Shelf::new(folder.path(), Some(folder.path().join("state/deep/last.ron")));
    Place { folder, shelf }
}

/// Requires that each text is refused with a one-line error that contains these words.
fn assert_refused<const COUNT: usize>(cases: [(&str, &str); COUNT]) {
    for (text, expected) in cases {
        let error = refused(text);
        let is_told = error.starts_with("x.ron: ") && error.contains(expected);
        assert!(is_told, "{text}\n  says {error}\n  not  {expected}");
        assert!(!error.contains('\n'), "{error}");
    }
}

#[test]
fn a_mistake_in_the_form_is_told_with_its_place() {
    assert_refused([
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
            "(version: 7, nodes: what(ever), more: 3)",
            "save version 7, but this program reads up to 6",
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
fn a_slip_of_the_editor_is_named_where_it_stands() {
    assert_refused([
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

/// Mistakes of authors who know other formats. The parser reports them as something else.
#[test]
fn a_value_in_another_form_is_explained() {
    assert_refused([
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
        let error = refused(&lecture(rest));
        assert!(
            error.starts_with("x.ron: line 3, column 3: ") && error.contains(expected),
            "{error}"
        );
    }
    assert_refused([(
        "(notes: [(text: \"one\", until: \"S1 leads or S26 leads\")], nodes: 5)",
        "line 1, column 10: there is no S26",
    )]);
    // Whether these are possible depends on the moment, or on the user.
    for rest in [
        "do: [Crash(leader), Cut(from: leader, to: 1), Restart(3), Drop(17)]",
        "do: [Join, Crash(4)]",
    ] {
        save::parse(&lecture(rest), "x.ron").unwrap_or_else(|error| panic!("{error}"));
    }
    let joins = "(notes: [\"Add a fourth server.\", (text: \"Wait.\", until: \"voters 1,2,3,4\")], nodes: 3)";
    save::parse(joins, "x.ron").unwrap_or_else(|error| panic!("{error}"));
}

/// A timer that never expires in a scene is possible.
#[test]
fn a_timer_can_be_long() {
    for timer in ["30", "60", "1000", "3600"] {
        let text = format!("(nodes: [(timer: {timer}), ()])");
        save::parse(&text, "x.ron").unwrap_or_else(|error| panic!("{error}"));
    }
    let slow = "(settings: (election_timeout_ms: (60000, 90000)), nodes: [(timer: 150)])";
    save::parse(slow, "x.ron").unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn a_cluster_that_can_not_be_is_told() {
    assert_refused([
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
            "limits must let something through",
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
fn a_node_that_can_not_be_is_told_by_its_name() {
    assert_refused([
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
            "S1: its peers are the other nodes, each once, so not S1",
        ),
        (
            "(nodes: [(peers: [(node: 2)]), ()])",
            "S1: only a leader has `peers`",
        ),
        (
            "(nodes: [(state: Down, role: Leader)])",
            "S1: a node that is down has only what is on its disk",
        ),
        (
            "(nodes: [(backlog: [Timer(Election)])])",
            "S1: only a frozen node has a `backlog`",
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
fn a_disk_that_says_something_else_is_told_apart_and_can_be_left_out() {
    let mut world = cluster(3);
    while world.leader().is_none() {
        assert!(world.step());
    }
    world.run_until(world.now().after(std::time::Duration::from_millis(200)));
    let image = world.image().unwrap();
    let text = save::render(&Save {
        title: None,
        notes: Vec::new(),
        image,
        then: Vec::new(),
        solution: None,
    });
    let changed = text.replace("log: [1]", "log: [1, (1, \"x=9\")]");
    assert_ne!(text, changed);
    let error = refused(&changed);
    assert!(
        error.contains("S1: its disk does not hold this term, vote, snapshot and log; delete its `disk:`"),
        "{error}"
    );
    let is_disk = |line: &&str| line.trim_start().starts_with("disk: ");
    let kept: Vec<&str> = changed.lines().filter(|line| !is_disk(line)).collect();
    let without = kept.join("\n");
    let save = save::parse(&without, "x.ron").expect("a disk is made that holds the log");
    let mut world: World<KeyValue> = World::restore(save.image, HostKind::Inline, None).unwrap();
    assert!(
        world
            .snapshot()
            .nodes
            .iter()
            .all(|node| node.log.len() == 2 && node.durable == node.log.last_index())
    );
}

#[test]
fn a_count_of_nodes_is_a_cluster_that_has_just_started() {
    let fresh = cluster(3).snapshot();
    let save = save::parse("(seed: 3, nodes: 3)", "x.ron").unwrap();
    let mut world: World<KeyValue> = World::restore(save.image, HostKind::Inline, None).unwrap();
    for (one, other) in world.snapshot().nodes.iter().zip(fresh.nodes) {
        assert_eq!(
            (one.timer, &one.role, one.term),
            (other.timer, &other.role, other.term)
        );
    }
    assert_eq!(world.settings(), &fresh.settings);
}

#[test]
fn lists_depth_and_length_are_bounded() {
    let many = format!("(nodes: [{}])", "(),".repeat(26));
    assert!(
        refused(&many).contains("this list can have at most 25"),
        "{}",
        refused(&many)
    );
    let deep = format!(
        "(nodes: 3, title: {}\"x\"{})",
        "Some(".repeat(10_000),
        ")".repeat(10_000)
    );
    assert!(refused(&deep).contains("line 1, column"), "{}", refused(&deep));
    let long = format!(
        "(nodes: 3, title: \"{}\")",
        "x".repeat(usize::try_from(save::BYTES_MAX).unwrap())
    );
    assert!(matches!(save::parse(&long, "x"), Err(SaveError::TooLarge { .. })));
    let hollow = "(nodes: [(disk: (last_file: 1, last_op: 1, files: [(number: 1, durable_name: \"a\", durable: \"\", \
                  unsynced: [(number: 1, op: SetLen(99999999999))])]))])";
    assert!(
        refused(hollow).contains("the disks hold more than 64 MiB"),
        "{}",
        refused(hollow)
    );
}

#[test]
fn texts_for_people_come_without_what_breaks_a_screen() {
    let text = r#"(nodes: 3, title: "a\u{1b}[2Jb\u{202e}c\u{200b}", notes: ["one\ntwo\u{7}"])"#;
    let save = save::parse(text, "x.ron").unwrap();
    assert_eq!(save.title.as_deref(), Some("a\u{fffd}[2Jb\u{fffd}c\u{fffd}"));
    assert_eq!(save.notes, ["one\ntwo\u{fffd}".into()]);
}

#[test]
fn a_plain_name_goes_to_saves_where_there_is_such_a_folder() {
    let Place { folder, shelf } = place();
    let at = |rest: &str| folder.path().join(rest);
    assert_eq!(shelf.target("before").unwrap(), at("before.ron"));
    fs::create_dir(at("saves")).unwrap();
    assert_eq!(shelf.target("before").unwrap(), at("saves/before.ron"));
    assert_eq!(
        shelf.target("before.ron").unwrap(),
        at("before.ron"),
        "with an extension it is a path"
    );
    assert_eq!(shelf.target("there/before").unwrap(), at("there/before.ron"));
    assert_eq!(
        shelf.target("/abs/before.save").unwrap(),
        PathBuf::from("/abs/before.save")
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
            matches!(shelf.target(wrong), Err(SaveError::Name { .. })),
            "{wrong}"
        );
    }
    assert!(matches!(shelf.target("last"), Err(SaveError::Reserved)));
}

#[test]
fn what_is_saved_under_a_name_is_loaded_by_it() {
    let Place { folder, shelf } = place();
    let path = shelf.target("mine").unwrap();
    let written = save::write(&path, &some_save("Mine"), Overwrite::Ask).unwrap();
    assert!(written.is_absolute());
    for name in ["mine", "mine.ron", written.to_str().unwrap()] {
        assert_eq!(title(&shelf, name).as_deref(), Some("Mine"), "{name}");
    }
    assert_eq!(title(&shelf, "figure-7").as_deref(), Some("Figure 7"));
    save::write(
        &shelf.target("figure-7").unwrap(),
        &some_save("Own"),
        Overwrite::Ask,
    )
    .unwrap();
    assert_eq!(
        title(&shelf, "figure-7").as_deref(),
        Some("Own"),
        "a file comes before a shipped save"
    );
    assert!(matches!(shelf.load("last"), Err(SaveError::NoLast)));
    shelf.write_last(&some_save("Last")).unwrap();
    shelf.write_last(&some_save("Last of all")).unwrap();
    assert_eq!(title(&shelf, "last").as_deref(), Some("Last of all"));
    fs::write(folder.path().join("script.ron"), "(commands: [])").unwrap();
    fs::write(folder.path().join("broken.ron"), "(nodes").unwrap();
    let listed = shelf.list();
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
fn an_unknown_name_is_answered_with_those_there_are() {
    let Place { shelf, .. } = place();
    let error = shelf.load("figure7").unwrap_err().to_string();
    let scenes = save::shipped_names().collect::<Vec<_>>().join(", ");
    assert_eq!(
        error,
        format!(
            "there is no scene or save called `figure7`. Did you mean `figure-7`? The scenes are {scenes}"
        )
    );
    assert!(
        !shelf
            .load("zebra")
            .unwrap_err()
            .to_string()
            .contains("Did you mean")
    );
    assert!(matches!(shelf.load("nowhere/x.ron"), Err(SaveError::Text { .. })));
}

#[test]
fn overwriting_asks_and_replaces_as_a_whole() {
    let Place { folder, shelf } = place();
    let path = shelf.target("mine").unwrap();
    save::write(&path, &some_save("First"), Overwrite::Ask).unwrap();
    let again = save::write(&path, &some_save("Second"), Overwrite::Ask);
    assert!(matches!(again, Err(SaveError::Exists { .. })), "{again:?}");
    assert_eq!(title(&shelf, "mine").as_deref(), Some("First"));
    save::write(&path, &some_save("Second"), Overwrite::Replace).unwrap();
    assert_eq!(title(&shelf, "mine").as_deref(), Some("Second"));
    assert_eq!(names(folder.path()), ["mine.ron"], "nothing is left beside it");
}

#[cfg(unix)]
#[test]
fn a_symbolic_link_is_replaced_and_not_followed() {
    let Place { folder, shelf } = place();
    let (target, link) = (folder.path().join("precious"), folder.path().join("link.ron"));
    fs::write(&target, "precious").unwrap();
    std::os::unix::fs::symlink(&target, &link).unwrap();
    let asked = save::write(&link, &some_save("New"), Overwrite::Ask);
    assert!(matches!(asked, Err(SaveError::Exists { .. })));
    save::write(&link, &some_save("New"), Overwrite::Replace).unwrap();
    assert_eq!(fs::read_to_string(&target).unwrap(), "precious");
    assert_eq!(title(&shelf, "link").as_deref(), Some("New"));
}

#[test]
fn what_can_not_be_written_destroys_nothing() {
    let Place { folder, .. } = place();
    let taken = folder.path().join("taken.ron");
    fs::create_dir(&taken).unwrap();
    fs::write(taken.join("inside"), "kept").unwrap();
    for path in [taken.clone(), folder.path().join("no/such/folder/x.ron")] {
        let error = save::write(&path, &some_save("New"), Overwrite::Replace).unwrap_err();
        assert!(matches!(error, SaveError::Write { .. }), "{error}");
        assert!(error.to_string().contains("was not saved: "), "{error}");
    }
    assert_eq!(fs::read_to_string(taken.join("inside")).unwrap(), "kept");
    assert_eq!(names(folder.path()), ["taken.ron"]);
}

#[cfg(target_os = "linux")]
#[test]
fn only_texts_are_read_and_no_more_than_fits() {
    let Place { folder, shelf } = place();
    assert!(matches!(shelf.load("/dev/zero"), Err(SaveError::TooLarge { .. })));
    assert!(matches!(
        shelf.load(folder.path().to_str().unwrap()),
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
    assert!(matches!(shelf.load("large"), Err(SaveError::TooLarge { .. })));
    let binary = folder.path().join("binary.ron");
    fs::write(&binary, b"(nodes: \0)").unwrap();
    assert!(matches!(
        shelf.load("binary"),
        Err(SaveError::Text {
            source: save::TextError::NotText { at: 8 },
            ..
        })
    ));
}

#[test]
fn a_newer_save_is_refused_and_left_as_it_is() {
    let Place { folder, shelf } = place();
    let path = folder.path().join("newer.ron");
    let text = "(version: 7, nodes: {1: \"of another kind\"}, sparkles: true)";
    fs::write(&path, text).unwrap();
    let error = shelf.load("newer").unwrap_err();
    assert!(matches!(error, SaveError::Version { found: 7, .. }), "{error}");
    assert_eq!(fs::read_to_string(&path).unwrap(), text);
}

/// A save contains the scheduled commands, in order. Commands in the past are refused.
#[test]
fn what_is_still_to_be_done_is_kept() {
    let mut save = some_save("then");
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
fn notes_ask_or_wait() {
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
    let refused = |from: &str, to: &str| {
        let error = save::parse(&text.replace(from, to), "by hand").expect_err(to);
        error.to_string()
    };
    let both = refused("answer: \"S3\"", "answer: \"S3\", until: \"a leader\"");
    assert!(both.contains("not both"), "{both}");
    let none = refused("you crash and", "you sleep and");
    assert!(none.contains("`you sleep` is not a condition"), "{none}");
}
