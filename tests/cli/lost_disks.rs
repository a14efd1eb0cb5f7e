//! Lost disks, real files, local reads, the rule `majority`, and the timeouts of one server.

use std::fs;
use std::path::{Path, PathBuf};

use raft_consensus::types::NodeId;
use raft_play_screen::state::opening::Opening;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{Command, Condition, NodeView};
use tempfile::TempDir;

use crate::common::learner::Learner;
use crate::common::program::{Ran, folder_with, piped, run};

const LOG: &str = "wal-0000000001.log";

/// Pipes lines, which `;` separates, into the prompt of a cluster with seed 42.
fn type_lines(folder: &Path, nodes: u64, lines: &str) -> Ran {
    let arguments = ["--repl", "--seed", "42", "--nodes", &nodes.to_string()];
    piped(folder, &arguments, lines.replace("; ", "\n"))
}

pub(super) fn output_of(nodes: u64, lines: &str) -> String {
    let ran = type_lines(tempfile::tempdir().unwrap().path(), nodes, lines);
    ran.out + &ran.error
}

#[track_caller]
pub(super) fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in\n{text}");
    }
}

/// Three servers on the screen, with their files in `d`. S2 leads.
struct Desk {
    screen: Learner,
    folder: TempDir,
}

impl Desk {
    fn with_data_dir() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let screen = Self::open_screen(folder.path());
        Self { screen, folder }.write_two_values()
    }

    /// Like a start without `--data-dir`.
    fn with_temporary_files() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut screen = Learner::from_opening(folder.path(), Opening::New(Some(3), Some(42)), None);
        screen.app.mirror_to_temporary(folder.path().join("d")).unwrap();
        Self { screen, folder }.write_two_values()
    }

    fn open_screen(folder: &Path) -> Learner {
        let mut screen =
            Learner::from_opening(folder, Opening::New(Some(3), Some(42)), Some(folder.join("d")));
        screen.does("speed 1");
        screen
    }

    fn write_two_values(mut self) -> Self {
        self.screen.does("speed 1; 400; write x=1; 100; write x=2; 100");
        self
    }

    /// Quits, calls `change` with the data folder, and starts again.
    fn reopen(self, change: impl FnOnce(&Path)) -> Self {
        let Self { screen, folder } = self;
        drop(screen);
        change(&folder.path().join("d"));
        let screen = Self::open_screen(folder.path());
        Self { screen, folder }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join("d").join(name)
    }

    fn log_path(&self) -> PathBuf {
        self.path("S1").join(LOG)
    }

    fn edit_log(&self, edit: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = fs::read(self.log_path()).unwrap();
        edit(&mut bytes);
        fs::write(self.log_path(), bytes).unwrap();
    }

    fn s1(&self) -> &NodeView {
        self.screen.app.cluster().node(NodeId::new(1)).unwrap()
    }

    /// Returns whether S1 runs, and the length of its log.
    fn state_of_s1(&self) -> (Condition, u64) {
        (self.s1().condition, self.s1().log.last_index().number())
    }

    /// Asserts that `restart 1` is refused, and changes neither the run nor the file.
    #[track_caller]
    fn assert_restart_is_refused(&mut self, reason: &str) {
        let before = (self.screen.trace_hash(), fs::read(self.log_path()).unwrap());
        self.screen.send_command("restart 1");
        assert_contains(self.screen.error(), &[reason]);
        assert_eq!(
            before,
            (self.screen.trace_hash(), fs::read(self.log_path()).unwrap())
        );
    }
}

#[test]
fn a_wiped_follower_is_refilled_without_a_violation() {
    let output = output_of(5, "write x=1; wipe 2; wait 500ms; status");
    assert_contains(
        &output,
        &[
            "S2 lost data",
            "S2 catches up",
            "S2  follower  1     2       1:no-op  1:x=1",
            "Some checks are suspended, because S2 lost its disk",
        ],
    );
    assert!(!output.contains("Violated"), "{output}");
}

#[test]
fn why_names_the_wipe_that_has_lost_a_write() {
    let output = output_of(3, "crash 3; write x=1; crash 2; wipe 1; restart 3; why");
    assert_contains(
        &output,
        &[
            "Why? x=1 was confirmed, and the new leader S3 lacks it",
            "You wipe S1's disk, which erases its copy of x=1",
        ],
    );
}

#[test]
fn why_names_the_wipe_behind_two_leaders() {
    let lines =
        "pause; logs - / - / -; cut 1-2; elect 1; until S1 leads; wipe 3; cut 1-3; elect 2; wait 100ms; why";
    assert_contains(
        &output_of(3, lines),
        &[
            "Election Safety",
            "You wipe S3's disk, which erases its vote in term 1",
        ],
    );
}

#[test]
fn a_wiped_server_that_wins_its_old_term_again_has_lost_its_writes() {
    assert_contains(
        &output_of(1, "write x=1; wipe 1"),
        &["Violated: Leader Completeness"],
    );
}

#[test]
fn a_save_without_its_past_remembers_the_wipe() {
    let folder = tempfile::tempdir().unwrap();
    type_lines(
        folder.path(),
        3,
        "crash 3; write x=1; crash 2; wipe 1; save lost.ron",
    );

    // Another seed drops the past.
    let ran = piped(&folder, &["lost.ron", "--repl", "--seed", "7"], "restart 3");
    assert_contains(&ran.out, &["Violated: Leader Completeness"]);
}

#[test]
fn a_restart_finds_deleted_files_and_one_undo_reverts_it() {
    for new_desk in [Desk::with_data_dir, Desk::with_temporary_files] {
        let mut desk = new_desk();
        desk.screen.does("crash 1");
        fs::remove_dir_all(desk.path("S1")).unwrap();
        desk.screen.does("100; pause; restart 1");
        assert_eq!(desk.state_of_s1(), (Condition::Up, 0));

        desk.screen.does("300");
        assert_eq!(desk.state_of_s1(), (Condition::Up, 3));
        assert_contains(&run(&desk.folder, &format!("d/S1/{LOG}")).out, &["entry 3: x=2"]);
        assert!(desk.screen.app.cluster().broken.is_empty());

        desk.screen.does("undo");
        assert_eq!(desk.state_of_s1(), (Condition::Down, 3));
    }
}

#[test]
fn a_damaged_entry_keeps_its_server_down_until_it_is_repaired() {
    let mut desk = Desk::with_data_dir();
    desk.screen.does("crash 1");
    let backup = fs::read(desk.log_path()).unwrap();
    desk.edit_log(|bytes| bytes[290] ^= 1);
    fs::write(desk.path("S1/notes.txt"), "mine").unwrap();

    desk.screen.does("restart 1; 100; restart 1");
    assert_eq!(desk.s1().condition, Condition::Down);
    assert_contains(desk.s1().failure.as_ref().unwrap(), &["damaged at byte"]);
    desk.screen
        .does("why")
        .assert_shows(&["You change S1's files"])
        .press("Esc");

    // An editor saves by replacing the file, so the server's old handle would miss later writes.
    fs::remove_file(desk.log_path()).unwrap();
    fs::write(desk.log_path(), backup).unwrap();
    desk.screen.does("restart 1");
    assert_eq!(desk.state_of_s1(), (Condition::Up, 3));

    desk.screen.does("write x=3; 200");
    assert_contains(&run(&desk.folder, &format!("d/S1/{LOG}")).out, &["entry 4: x=3"]);
    assert_eq!(fs::read_to_string(desk.path("S1/notes.txt")).unwrap(), "mine");
}

#[test]
fn a_cut_log_and_an_old_copy_start_with_fewer_entries() {
    let mut desk = Desk::with_temporary_files();
    desk.screen.does("crash 1");
    desk.edit_log(|bytes| bytes.truncate(bytes.len() - 5));
    desk.screen.does("restart 1");
    assert_eq!(desk.state_of_s1(), (Condition::Up, 2));

    let old_copy = fs::read(desk.log_path()).unwrap();
    desk.screen.does("write x=3; 300; crash 1");
    assert_eq!(desk.state_of_s1(), (Condition::Down, 4));
    fs::write(desk.log_path(), old_copy).unwrap();
    desk.screen.does("restart 1");
    assert_eq!(desk.state_of_s1(), (Condition::Up, 2));
}

#[test]
fn changed_files_survive_an_undo_that_leaves_their_server_down() {
    for new_desk in [Desk::with_data_dir, Desk::with_temporary_files] {
        let mut desk = new_desk();
        desk.screen.does("crash 1; 50; write x=3; 100");
        fs::remove_dir_all(desk.path("S1")).unwrap();
        desk.screen.does("undo; restart 1");
        assert_eq!(desk.state_of_s1(), (Condition::Up, 0));
    }
}

#[test]
fn foreign_and_oversized_files_are_refused() {
    let mut desk = Desk::with_data_dir();
    desk.screen.does("crash 1");

    fs::copy(desk.path("S2").join(LOG), desk.log_path()).unwrap();
    desk.assert_restart_is_refused("belong to another server");

    let other_folder = tempfile::tempdir().unwrap();
    Desk::open_screen(other_folder.path()).does("400; write y=7; 100");
    fs::copy(other_folder.path().join("d/S1").join(LOG), desk.log_path()).unwrap();
    desk.assert_restart_is_refused("belong to another cluster");

    desk.edit_log(|bytes| bytes.resize(usize::try_from(Command::FILE_BYTES_MAX).unwrap() + 1, 0));
    desk.assert_restart_is_refused("limit of 8 MiB");

    desk.screen.does("wipe 1; restart 1; 300");
    assert_eq!(desk.state_of_s1(), (Condition::Up, 3));
}

#[test]
fn other_changes_of_the_files_are_no_lost_disk() {
    // The lines before the deletion, what is deleted, and the lines after it.
    let cases = [
        ("100", "S1", "crash 1; restart 1"),
        ("crash 1", "", "restart 1"),
        ("crash 1; 100; write x=3; 100", "S1", "previous; restart 1"),
    ];
    for (before, deleted, after) in cases {
        for new_desk in [Desk::with_data_dir, Desk::with_temporary_files] {
            let mut desk = new_desk();
            desk.screen.does(before);
            fs::remove_dir_all(desk.path(deleted)).unwrap();
            for line in after.split("; ") {
                desk.screen.send_command(line);
            }

            assert_eq!(desk.state_of_s1(), (Condition::Up, 3), "{after}");
            assert!(desk.screen.app.cluster().replaced_disks.is_empty(), "{after}");
            assert!(desk.log_path().exists(), "{after}");
        }
    }
}

#[test]
fn a_server_whose_files_are_missing_at_the_start_needs_them_or_a_wipe() {
    let move_away = |data: &Path| fs::rename(data.join("S1"), data.with_file_name("backup")).unwrap();

    let mut desk = Desk::with_data_dir().reopen(move_away);
    desk.screen.does("restart 1; 50; undo; 50; restart 1");
    assert_eq!(desk.s1().condition, Condition::Down);
    assert!(!desk.path("S1").exists());
    fs::rename(desk.folder.path().join("backup"), desk.path("S1")).unwrap();
    desk.screen.does("restart 1");
    assert_eq!(desk.state_of_s1(), (Condition::Up, 3));

    let mut desk = desk.reopen(move_away);
    desk.screen.does("wipe 1; restart 1");
    assert_eq!(desk.state_of_s1(), (Condition::Up, 0));
}

/// Runs three servers with seed 42 in the data folder `name`.
fn type_in_data_folder(folder: impl AsRef<Path>, name: &str, lines: &str) -> Ran {
    let arguments = ["--repl", "--seed", "42", "--nodes", "3", "--data-dir", name];
    piped(folder, &arguments, lines.replace("; ", "\n"))
}

/// Copies the files whose names begin with `prefix`.
fn copy_files(from: &Path, to: &Path, prefix: &str) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        if entry.path().is_file() && entry.file_name().to_str().unwrap().starts_with(prefix) {
            fs::copy(entry.path(), to.join(entry.file_name())).unwrap();
        }
    }
}

/// Returns a folder with the data folder `old`, as releases up to 0.2.0 wrote it.
fn folder_without_identity(lines: &str) -> TempDir {
    let folder = folder_with(&[("old/cluster.ron", "(version:1,nodes:3,is_founding:true)")]);
    type_in_data_folder(&folder, "old", lines);
    fs::write(folder.path().join("old/cluster.ron"), "(version:1,nodes:3)").unwrap();
    folder
}

#[test]
fn the_files_of_another_cluster_keep_their_server_down_at_the_start() {
    let folder = folder_without_identity("write x=7");
    type_in_data_folder(&folder, "new", "write x=7");
    type_in_data_folder(&folder, "d", "write x=1");
    let path = |name: &str| folder.path().join(name);
    copy_files(&path("d/S1"), &path("backup"), "");

    for (source, target, prefix) in [("new", "d", ""), ("old", "d", "wal-"), ("new", "old", "wal-")] {
        let (source_folder, target_folder) = (path(source).join("S1"), path(target).join("S1"));
        copy_files(&source_folder, &target_folder, prefix);

        let ran = type_in_data_folder(
            &folder,
            target,
            "write y=1; undo; write y=2; restart 1; status json",
        );
        assert_contains(
            &ran.out,
            &["its files in the data folder belong to another cluster"],
        );
        assert_contains(&ran.error, &["belong to another cluster"]);
        assert!(!ran.out.contains("Violated"), "{}", ran.out);
        assert_eq!(
            fs::read(source_folder.join(LOG)).unwrap(),
            fs::read(target_folder.join(LOG)).unwrap()
        );
    }

    // The identity stays with a folder that moves, and an older copy of the server has it too.
    fs::rename(path("d"), path("moved")).unwrap();
    copy_files(&path("backup"), &path("moved/S1"), "");
    let ran = type_in_data_folder(&folder, "moved", "wait 1s; read 1 y locally");
    assert_contains(&ran.out, &["y is 2"]);
}

#[test]
fn a_restart_refuses_the_snapshot_of_another_cluster() {
    let lines = "write x=7; write x=8; write x=9; snapshot 1; wait 100ms";
    let others = folder_without_identity(lines);
    type_in_data_folder(&others, "new", lines);

    for new_desk in [Desk::with_data_dir, Desk::with_temporary_files] {
        let mut desk = new_desk();
        desk.screen.does("crash 1");
        for other in ["new/S1", "old/S1"] {
            copy_files(&others.path().join(other), &desk.path("S1"), "");
            desk.assert_restart_is_refused("belong to another cluster");
        }
    }
}

#[test]
fn changed_files_give_the_same_run_in_each_data_folder() {
    let edits: [fn(&mut Vec<u8>); 6] = [
        |bytes| bytes.truncate(bytes.len() - 5),
        |bytes| bytes.truncate(14),
        |bytes| bytes[0] ^= 1,
        |bytes| bytes[13] ^= 1,
        |bytes| bytes[105] ^= 1,
        |bytes| bytes.fill(0),
    ];
    let hashes = [(); 2].map(|()| {
        let mut desk = Desk::with_temporary_files();
        desk.screen.does("crash 1");
        let backup = fs::read(desk.log_path()).unwrap();
        for edit in edits {
            fs::write(desk.log_path(), &backup).unwrap();
            desk.edit_log(edit);
            desk.screen.does("restart 1").send_command("crash 1");
        }
        assert!(!desk.screen.app.cluster().replaced_disks.is_empty());
        desk.screen.trace_hash()
    });
    assert_eq!(hashes[0], hashes[1]);
}

#[test]
fn a_folder_moves_to_another_branch_although_a_server_can_not_be_written() {
    for is_put_back in [true, false] {
        let mut desk = Desk::with_data_dir();
        desk.screen.does("crash 1");
        fs::write(desk.path("S1/notes.txt"), "mine").unwrap();
        fs::rename(desk.path("S1"), desk.path("aside")).unwrap();
        fs::write(desk.path("S1"), "").unwrap();
        for line in ["undo", "write y=2", "wait 200ms"] {
            desk.screen.send_command(line).app.catch_up();
        }
        desk.screen.app.leave().unwrap();

        let Desk { screen, folder } = desk;
        drop(screen);
        let path = |name: &str| folder.path().join("d").join(name);
        if !is_put_back {
            let ran = type_in_data_folder(&folder, "d", "read y");
            assert_contains(
                &(ran.out + &ran.error),
                &["y is 2", "when you have corrected that"],
            );
        }
        fs::remove_file(path("S1")).unwrap();
        fs::rename(path("aside"), path("S1")).unwrap();

        assert_contains(&type_in_data_folder(&folder, "d", "read y").out, &["y is 2"]);
        assert_contains(&run(&folder, "d/S1").out, &["entry 4: y=2"]);
        assert_eq!(fs::read_to_string(path("S1/notes.txt")).unwrap(), "mine");
    }
}

#[test]
fn a_branch_in_which_a_server_never_started_gets_its_former_files() {
    let move_away = |data: &Path| fs::rename(data.join("S1"), data.with_file_name("backup")).unwrap();
    let mut desk = Desk::with_data_dir().reopen(move_away);
    desk.screen.does("600");
    fs::rename(desk.folder.path().join("backup"), desk.path("S1")).unwrap();
    let backup = fs::read(desk.log_path()).unwrap();

    desk.screen
        .does("restart 1; 300; write y=1; 100; undo; undo; write y=2; 100");
    assert_eq!(desk.s1().condition, Condition::Down);
    assert_eq!(fs::read(desk.log_path()).unwrap(), backup);
}

#[test]
fn only_the_folder_of_the_cluster_is_locked() {
    let mut desk = Desk::with_data_dir();
    desk.screen.does("crash 1");
    assert!(!desk.path("S1/lock").exists());
    assert_contains(&run(&desk.folder, "run --data-dir d").error, &["in use"]);

    #[cfg(target_os = "linux")]
    for descriptor in fs::read_dir("/proc/self/fd").unwrap().flatten() {
        let open_file = fs::read_link(descriptor.path()).unwrap_or_default();
        assert!(!open_file.starts_with(desk.path("S1")), "{}", open_file.display());
    }
}

/// Windows forbids deleting the folder.
#[cfg(unix)]
#[test]
fn a_cluster_that_has_taken_the_place_of_a_deleted_one_is_left_alone() {
    let mut desk = Desk::with_data_dir();
    fs::remove_dir_all(desk.path("")).unwrap();
    type_in_data_folder(&desk.folder, "d", "write z=1");
    let log = fs::read(desk.log_path()).unwrap();

    for line in ["write x=3", "wait 100ms", "crash 1", "undo", "write x=4"] {
        desk.screen.send_command(line).app.catch_up();
    }
    desk.screen.app.leave().unwrap();
    assert_eq!(fs::read(desk.log_path()).unwrap(), log);
}

#[test]
fn the_command_after_quitting_continues_in_the_data_folder() {
    let folder = tempfile::tempdir().unwrap();
    for lines in ["write x=1; quit", "quit", "write x=2; undo; quit"] {
        let farewell = type_in_data_folder(&folder, "d", lines).error;
        assert_eq!(
            farewell.lines().last(),
            Some("To continue: raft-play --data-dir d")
        );
        assert_eq!(
            farewell.contains("--load last"),
            lines.contains("undo"),
            "{farewell}"
        );
    }

    let farewell = type_in_data_folder(&folder, "d", "open figure-8; crash 2; quit").error;
    assert_contains(
        &farewell,
        &["raft-play --data-dir d\n", "To continue: raft-play --load last"],
    );
}

#[cfg(unix)]
#[test]
fn a_named_pipe_in_a_data_folder_is_never_opened() {
    let log_name = format!("S1/{LOG}");
    let cases = [
        ("cluster.ron", "d --repl"),
        ("labels.ron", "run --data-dir d"),
        ("lock", "run --data-dir d"),
        (&log_name, "run --data-dir d --for 0s"),
        (&log_name, "d/S1"),
    ];
    for (name, command) in cases {
        let folder = tempfile::tempdir().unwrap();
        run(&folder, "run --nodes 3 --data-dir d --for 0s");
        let path = folder.path().join("d").join(name);
        drop(fs::remove_file(&path));
        assert!(
            std::process::Command::new("mkfifo")
                .arg(&path)
                .status()
                .unwrap()
                .success()
        );

        let ran = run(&folder, command);
        let output = (ran.out + &ran.error).replace("a regular file", "a file");
        assert_contains(&output, &["not a file"]);
    }
}

#[test]
fn the_disk_tab_names_the_folder() {
    let folder = tempfile::tempdir().unwrap();
    let ran = piped(
        &folder,
        &["--repl", "--data-dir", "d"],
        "crash 1\nselect 1\ntab disk",
    );
    let row = ran.out.lines().find(|row| row.contains("Where are its files?"));
    assert!(
        row.unwrap()
            .ends_with(Path::new("d").join("S1").to_str().unwrap())
    );
}

#[test]
fn a_log_is_printed_up_to_its_damage_and_a_folder_opens() {
    let desk = Desk::with_data_dir();
    let bytes = fs::read(desk.log_path()).unwrap();
    let print = |name: &str, bytes: &[u8]| run(folder_with(&[(name, bytes)]), name).out;

    let whole = print("copy.bin", &bytes);
    assert_contains(
        &whole,
        &["log of S1", "272", "entry 2: x=1", "All checksums match"],
    );
    for (offset, record_offset) in [(0, 0), (290, 272)] {
        let mut damaged = bytes.clone();
        damaged[offset] ^= 1;
        let listing = print(LOG, &damaged);
        assert_contains(
            &listing,
            &[&format!("Damaged at byte {record_offset}: the checksum")],
        );
        assert!(!listing.contains("x=1"), "{listing}");
    }
    assert_contains(
        &print(LOG, &bytes[..bytes.len() - 5]),
        &["x=1", "ends within a record"],
    );

    let Desk { screen, folder } = desk;
    drop(screen);
    assert_contains(
        &piped(&folder, &["d", "--repl"], "status").out,
        &["Three servers", "1:x=2"],
    );
    assert_eq!(run(&folder, "d/S1").out, run(&folder, &format!("d/S1/{LOG}")).out);
    assert_eq!(piped(&folder, &["-"], &bytes).out, whole);
    assert_contains(&run(&folder, ".").error, &["folder without a cluster.ron"]);
    assert_contains(&run(&folder, "d/S1/newest-segment").error, &["has no records"]);
    assert_contains(&run(&folder, "run d").error, &["raft-play --data-dir d"]);
}

#[test]
fn an_edited_save_opens_with_its_text() {
    let folder = tempfile::tempdir().unwrap();

    // The followers are still saving x=2, and S1 is frozen with a finished write.
    let lines =
        "write x=1; pause; disk 3 500; write x=2; until entry x=2 at S1; freeze 1; wait 30ms; save one.ron";
    type_lines(folder.path(), 3, lines);
    let text = fs::read_to_string(folder.path().join("one.ron")).unwrap();
    fs::write(
        folder.path().join("two.ron"),
        text.replace("(1, \"x=1\")", "(1, \"x=7\")"),
    )
    .unwrap();

    let ran = piped(&folder, &["two.ron", "--repl"], "thaw 1\nwait 1s\nstatus");
    assert_eq!(
        ran.out
            .lines()
            .rev()
            .filter(|row| row.ends_with("1:x=7  1:x=2"))
            .take(3)
            .count(),
        3,
        "{}",
        ran.out
    );
    assert_contains(&ran.error, &["This save was edited. For S1 S2 S3"]);
    assert_contains(&run(&folder, "run two.ron").error, &["This save was edited"]);
    assert_eq!(run(&folder, "run one.ron").error, "");
}

#[test]
fn a_local_read_is_a_violation_only_if_its_value_is_stale() {
    assert_contains(
        &output_of(5, "write x=1; isolate 2; write x=2; read 2 x locally; why"),
        &[
            "You read x at S2 locally: x is 1",
            "Why? x=2 was confirmed, and the read at S2 has missed it",
            "locally, which skips the check with a majority",
        ],
    );

    // Only another key has changed. The later write of x is applied, but no client knows that.
    for lines in [
        "write y=2; read 2 x locally",
        "write y=2; pause; write x=2; until entry x=2 at S1; read 2 x locally",
    ] {
        let output = output_of(5, &format!("write x=1; isolate 2; {lines}"));
        assert!(
            output.contains("locally: x is 1") && !output.contains("Violated"),
            "{output}"
        );
    }
    assert_contains(&output_of(5, "read 2 locally"), &["Name a key"]);
}

#[test]
fn half_of_four_servers_commits_on_both_sides() {
    assert_contains(
        &output_of(4, "break majority; partition 1,2|3,4; wait 1s; write 2 x=1; why"),
        &[
            "Two leaders",
            "x=1 at S2: committed, 2 copies",
            "Why? x=1 was confirmed",
            "You break the rule majority",
        ],
    );
    assert_contains(&output_of(5, "break majority"), &["Nothing changes"]);

    let output = output_of(4, "break majority; write x=1; read x");
    assert!(
        output.contains("x is 1") && !output.contains("Reads see"),
        "{output}"
    );
}

#[test]
fn only_the_named_server_gets_its_own_timeout() {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = Learner::with_seed(folder.path(), 42);
    let servers_with_500_ms = |screen: &Learner| -> Vec<u64> {
        let has_500_ms = |node: &&NodeView| node.timer.is_some_and(|timer| timer.duration.as_millis() == 500);
        let nodes = screen.app.cluster().nodes.iter();
        nodes.filter(has_500_ms).map(|node| node.id.number()).collect()
    };

    screen.does("400; election-timeout 2 500; 100; save own; nodes 3; open own; 100");
    assert_eq!(servers_with_500_ms(&screen), [2]);
    screen.does("election-timeout 150..300; 100");
    assert!(servers_with_500_ms(&screen).is_empty());

    assert_contains(
        screen.send_command("election-timeout 150 300").error(),
        &["as a range"],
    );
    assert_contains(screen.send_command("election-timeout S9 500").error(), &["S9"]);
}

#[test]
fn only_new_commands_need_the_new_versions() {
    for (line, save_version, script_version) in [
        ("crash 1", 3, 1),
        ("crash 1,2", 6, 1),
        ("wipe 1", 7, 4),
        ("read 1 x locally", 7, 4),
        ("break majority", 7, 4),
        ("election-timeout 2 500", 7, 4),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let script = folder.path().join("script.ron");
        let save = folder.path().join("save.ron");
        Learner::with_seed(folder.path(), 42).does(&format!(
            "400; {line}; save {}; script {}",
            save.display(),
            script.display()
        ));

        for (path, version) in [(save, save_version), (script, script_version)] {
            let text = fs::read_to_string(path).unwrap();
            assert_contains(&text, &[&format!("\n    version: {version},")]);
        }
    }
}

#[test]
fn a_task_allows_a_wipe_only_if_it_names_it() {
    let task = |permit| {
        format!(r#"(title: "T", start: (nodes: 3), {permit} goals: [(text: "G", reach: "term 9")])"#)
    };
    let folder = folder_with(&[("any.ron", task("")), ("wipe.ron", task(r#"permit: ["wipe"],"#))]);
    let error_of = |file, line| piped(&folder, &["--task", file, "--repl"], line).error;

    assert_contains(&error_of("any.ron", "wipe 1"), &["does not allow `wipe`"]);
    assert_contains(
        &error_of("any.ron", "read 1 x locally"),
        &["does not allow local reads"],
    );
    assert_contains(
        &error_of("any.ron", "election-timeout 1 50"),
        &["does not allow timeouts"],
    );
    assert_contains(
        &piped(&folder, &["--task", "wipe.ron", "--repl"], "wipe 1").out,
        &["You wipe S1"],
    );
}

/// Changes the files of a server at random. `copies` collects their earlier states.
fn change_files(random: &mut Random, server_folder: &Path, copies: &mut Vec<(PathBuf, Vec<u8>)>) {
    let files = fs::read_dir(server_folder).into_iter().flatten();
    let mut paths: Vec<PathBuf> = files.map(|file| file.unwrap().path()).collect();
    paths.sort();
    if paths.is_empty() {
        return;
    }

    let mut pick = |count: usize| usize::try_from(random.below(count.max(1) as u64)).unwrap();
    let path = &paths[pick(paths.len())];
    let mut bytes = fs::read(path).unwrap();
    copies.push((path.clone(), bytes.clone()));
    let offset = pick(bytes.len());
    match pick(5) {
        0 => fs::remove_dir_all(server_folder).unwrap(),
        1 => fs::remove_file(path).unwrap(),
        2 => fs::write(path, &bytes[..offset]).unwrap(),
        3 if !bytes.is_empty() => {
            bytes[offset] ^= 4;
            fs::write(path, bytes).unwrap();
        }
        _ => {
            // The file's folder can be gone.
            let (path, bytes) = &copies[pick(copies.len())];
            drop(fs::write(path, bytes));
        }
    }
}

/// Plays random commands and changes of files. The run must repeat after a rewind, and from its save.
fn assert_random_run_repeats(seed: u64) {
    let mut random = Random::new(seed, 0);
    let mut desk = if seed.is_multiple_of(2) {
        Desk::with_data_dir()
    } else {
        Desk::with_temporary_files()
    };
    let mut copies = Vec::new();

    for step in 0..30 {
        let id = 1 + random.below(desk.screen.app.cluster().nodes.len() as u64);
        let line = match random.below(16) {
            0..=2 => format!("write x={step}"),
            3 => format!("wipe {id}"),
            4..=6 => {
                desk.screen.send_command(&format!("crash {id}"));
                change_files(&mut random, &desk.path(&format!("S{id}")), &mut copies);
                format!("restart {id}")
            }
            7 => "restart all".to_owned(),
            8 => format!("snapshot {id}"),
            9 => random
                .one_of(&["join", "promote 4", "remove 1", "lease on"])
                .to_owned(),
            10 => format!("isolate {id}"),
            11 => "heal".to_owned(),
            12 => format!("read {id} x locally"),
            13 => format!("election-timeout {id} 60..90"),
            14 => "undo".to_owned(),
            _ => format!("save step-{step}; open step-{step}"),
        };
        for part in line.split("; ") {
            desk.screen.send_command(part).app.catch_up();
        }
        desk.screen
            .send_command(&format!("wait {}ms", random.one_of(&[1, 20, 100, 400])));
        desk.screen.app.catch_up();
        desk.screen.send_command("why").screen();
        desk.screen.press("Esc");
    }

    desk.screen.send_command("pause").press("End");
    let hash = desk.screen.trace_hash();
    desk.screen.press_keys("Home End");
    assert_eq!(desk.screen.trace_hash(), hash, "seed {seed}");

    desk.screen.send_command("save last-step");
    let mut reopened = Learner::from_opening(desk.folder.path(), Opening::Name("last-step".to_owned()), None);
    reopened.press("Home");
    assert_eq!(
        reopened.app.cluster().now.nanos(),
        0,
        "seed {seed}: {}",
        reopened.error()
    );
    reopened.press("End");
    assert_eq!(reopened.trace_hash(), hash, "seed {seed}");
}

#[test]
fn a_run_with_lost_disks_repeats() {
    assert_random_run_repeats(1);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn more_runs_with_lost_disks_repeat() {
    (2..24).for_each(assert_random_run_repeats);
}

#[test]
fn wipes_of_one_follower_at_a_time_report_nothing() {
    for seed in 0..4 {
        let mut random = Random::new(seed, 0);
        let folder = tempfile::tempdir().unwrap();
        let mut screen = Learner::with_seed(folder.path(), seed);
        screen.does("600; join; 300; promote 6; 100");

        for step in 0..12 {
            let cluster = screen.app.cluster();
            let id = 1 + random.below(6);
            let is_leader = cluster.current_leader().unwrap().id.number() == id;
            let line = match random.below(3) {
                0 if !is_leader => format!("wipe {id}"),
                1 => format!("snapshot {id}"),
                _ => format!("write x={step}"),
            };
            screen.does(&format!("{line}; 400; read {id} x locally"));
        }

        let cluster = screen.app.cluster();
        assert!(cluster.broken.is_empty(), "seed {seed}: {:?}", cluster.broken);
        assert!(
            cluster
                .nodes
                .iter()
                .all(|node| node.commit == cluster.nodes[0].commit)
        );
    }
}
