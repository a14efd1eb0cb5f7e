//! The program in a real terminal. The tests start the real binary in a pseudo-terminal, and an
//! emulator shows what a user would see.
//!
//! While time runs, the speed of the machine decides which moments are drawn. So a test that checks
//! content pauses first, and advances time with `:wait` or `:until`.

mod key_bindings;
pub mod person;
mod prompt;
mod restricted;
mod starts;
mod tour;

use std::process::Stdio;

use person::Person;

use crate::common::program::{isolated_program, run};

/// Starts a cluster, and pauses it at a fixed time after its first election.
fn paused_with_leader(nodes: u64, seed: u64) -> Person {
    let mut person = Person::starts(&[
        "--nodes",
        &nodes.to_string(),
        "--seed",
        &seed.to_string(),
        "--paused",
    ]);
    person.sees("PAUSED").types(":wait 600ms\r");
    person.sees("0.600 s").sees("leads term");
    person
}

/// Proposes a value, crashes the leader and waits for another one, with the keyboard.
#[test]
fn keyboard_session_writes_crashes_and_restarts_the_leader() {
    let mut person = paused_with_leader(5, 42);
    person.sees("★ S5");
    person.types("n");
    person.sees("x=1");
    person.types("c").sees("You crash S5");
    person.types(":until a new leader\r").sees_not("★ S5");
    person.sees_any(&["★ S1", "★ S2", "★ S3", "★ S4"]);
    person.types("r").sees("You restart S5");
    person.types("q");
    person.leaves(0);
    assert!(
        person.printed().contains("raft-play --load last"),
        "{}",
        person.printed()
    );
}

/// Without a screen, long lines are wrapped between words and never truncated.
#[test]
fn run_wraps_long_lines_on_a_terminal() {
    let mut person = Person::starts(&["run", "lost-vote", "--for", "1s"]);
    person.leaves(1);
    let rows: Vec<&str> = person.printed().lines().map(str::trim_end).collect();
    let long = rows
        .iter()
        .position(|row| row.contains("Violated: Persist before sending"));
    let long = long.expect("the line about the violation");
    assert!(rows[long].chars().count() <= 80, "{rows:#?}");
    assert!(rows[long + 1].starts_with("           "), "{rows:#?}");
    assert!(rows[long + 1].ends_with("has term 0"), "{rows:#?}");
}

/// After Ctrl-C, the fuzzer still prints its results so far.
#[test]
fn ctrl_c_stops_the_fuzzer_and_prints_its_results() {
    let mut person = Person::starts(&["fuzz", "--for", "2s", "--threads", "1"]);
    person.sees("seeds, ").signals("INT");
    person.leaves(130);

    let last: Vec<&str> = person.printed().lines().rev().take(3).collect();
    assert_eq!(last[..2], ["Ctrl-C ended the run", "no guarantee was violated"]);
    assert!(last[2].contains(" seeds in "), "{}", last[2]);
}

/// Goes back to before a crash and executes another command. The old run is still available.
#[test]
fn command_after_undo_starts_a_branch_and_keeps_the_old_run() {
    let mut person = paused_with_leader(5, 42);
    person.sees("★ S5");
    let before = person.clock();
    person.types("c").sees("You crash S5");
    person
        .types(":until a new leader\r")
        .sees("leads term 2")
        .sees("PAUSED");
    person.types("u").sees("back to").sees("PAST");
    assert_eq!(person.clock(), before);
    person.types("\x1b[H").sees("0.000");
    person.types("U").sees("PAUSED");
    person.types("u").sees("back to");
    person.types("f").sees("New branch b1").sees("You freeze S5");
    person
        .types(":branch main\r")
        .sees("at its end")
        .sees("S5 ✗ down");
    person
        .types(":branch b1\r")
        .sees_not("S5 ✗ down")
        .sees("You freeze S5");
    person.types("q");
    person.leaves(0);
}

/// Drops a message, and holds and releases another one, with the keyboard.
#[test]
fn keys_hold_release_and_drop_messages() {
    let mut person = paused_with_leader(3, 1);
    person.types("n").sees("You write x=1");
    person.types("m").sees("Messages on their way").sees("x drop");
    person.types("f").sees("You hold").sees("r release");
    person.types("r").sees("You release").sees("f hold");
    person.types("x").sees("You drop");
    person.types("u").sees("back to").sees("PAST");
    person.types("\x1b").sees_not("Messages on their way");
    person.types(":drop ").sees("→S");
    person.types("\x1b").types("q");
    person.leaves(0);
}

/// `Enter` on a message explains why it was sent. `Esc` returns to the list.
#[test]
fn enter_explains_why_a_message_was_sent() {
    let mut person = paused_with_leader(3, 1);
    person.types("n").sees("You write x=1");
    person.types("m").sees("Messages on their way").sees("Enter why");
    person.types("\r").sees("Why?").sees("sent ");
    person
        .types("\x1b")
        .sees_not("Why?")
        .sees("Messages on their way");
    person.types("\x1b").sees_not("Messages on their way");
    person
        .types(":why vote 2\r")
        .sees("S2's vote in term")
        .sees("Why?");
    person.types("\x1b").types("q");
    person.leaves(0);
}

/// A filter hides other events, also for the arrow keys, until `Esc` clears it.
#[test]
fn filter_hides_other_events_until_esc() {
    let mut person = paused_with_leader(3, 1);
    person.types("/").sees("Show only");
    person.types("votes for").sees("only votes for");
    person.types("\r").sees("Esc all events");
    person.types("\x1b[A").sees("PAST");
    person.types("\r").sees("Why?").sees("votes for S1");
    person.types("\x1b").sees_not("Why?");
    person.types("\x1b").sees_not("only votes for");
    person.types("q");
    person.leaves(0);
}

/// A request waits and gets an answer. The clients tab shows both.
#[test]
fn clients_tab_shows_requests_and_answers() {
    let mut person = paused_with_leader(3, 42);
    person.sees("leads term 1");
    person
        .types(":tab clients\r:zoom inspector\r")
        .sees("No requests yet");
    person.sees_not(":zoom");
    person
        .types("n:wait 100ms\r")
        .sees("linearizable so far: one order explains all answers");
    person.sees("Client 1 sends x=1 to").sees(" s: ok");
    person.types("0c").sees("no leader").sees("linearizable so far");
    person.types("q");
    person.leaves(0);
}

/// Simulated clients send requests, and their history is linearizable. Then the test switches to
/// the layout for lecture halls.
#[test]
fn workload_stays_linearizable_and_f5_toggles_the_lecture_layout() {
    let mut person = paused_with_leader(3, 42);
    person.sees("leads term 1");
    person.types(":workload ").sees("5 requests per second");
    person.types("20 keys 2 skew 80\r").sees("You start a workload");
    person.types(":wait 1s\r").sees("1.600 s").sees("Clients");
    person
        .types(":tab clients\r:zoom inspector\r")
        .sees("; 20 a second)");
    person.sees("linearizable so far");
    person.types("w").types("z");
    person.types("\x1b[15~").sees("F5 exit");
    person.types("\x1b[15~").sees_not("F5 exit");
    person.types("q");
    person.leaves(0);
}

/// Compares two branches at the same time.
#[test]
fn compare_shows_where_two_branches_differ() {
    let mut person = paused_with_leader(5, 42);
    person.sees("★ S5");
    person.types("c").sees("You crash S5");
    person.types("u").sees("back to");
    person.types("f").sees("New branch b1");
    person.types(":compare main\r").sees("main").sees("b1").sees("≠");
    person.types("\x1b").sees("Enter: why?");
    person.types("q");
    person.leaves(0);
}

/// A share code contains the whole run. Opening it leads to the moment at which it was created.
#[test]
fn share_code_reopens_the_run_at_the_same_time() {
    let mut person = paused_with_leader(3, 7);
    person.types("n").sees("You write x=1");
    let time = person.clock();
    person.types("y").sees("Copied");
    let code = person.copied();
    person.types("q");
    person.leaves(0);
    let mut person = person.starts_again(&["--share", &code, "--paused"]);
    person.sees("PAUSED").sees("You write x=1");
    assert_eq!(person.clock(), time);
    person.types("q");
    person.leaves(0);
}

/// A run of 95 years. The screen shows the progress, and `Esc` and signals stop it.
#[test]
fn esc_and_sigterm_stop_the_replay_of_an_endless_share_code() {
    // Content of the code: `fresh 25 1, until: 3000000000`.
    const ENDLESS: &str = "rp1.eNpLK0otzlAwMlUw5NIozSvJzLFSMDaAAR2F5Pzc3MS8lGIrhehYTQAWfwxl";
    let mut person = Person::starts(&["--share", ENDLESS]);
    person.sees("repeating the run: ").sees("Esc stops");
    person.types("\x1b").sees("Space continues from here");
    person.types("q");
    person.leaves(0);
    let mut person = person.starts_again(&["--share", ENDLESS]);
    person.sees("repeating the run: ");
    person.signals("TERM");
    person.leaves(143);
}

/// The records on a disk. A power failure loses those below the mark and keeps those above it.
#[test]
fn disk_tab_shows_that_a_power_failure_loses_unsynced_records() {
    let mut person = paused_with_leader(3, 42);
    person.types("0n").sees("You write x=1");
    person
        .types(":tab disk\r")
        .sees("wal-0000000001.log")
        .sees("vote     term 1, vote for")
        .sees("synced above. A power failure now can lose");
    let screen = person.screen();
    let line = |text: &str| screen.lines().position(|line| line.contains(text));
    assert!(line("term 1, vote for") < line("synced above."), "{screen}");
    assert!(
        line("synced above.") < line("append   entry 2: x=1 (term 1)"),
        "{screen}"
    );
    person
        .types("C")
        .sees("everything above is synced: a power failure loses nothing");
    person.sees_not("x=1 (term 1)");
    person.types("q");
    person.leaves(0);
}

/// The cursor in the logs explains an entry and a server, with the keyboard.
#[test]
fn enter_explains_the_entry_or_server_under_the_cursor() {
    let mut person = paused_with_leader(3, 42);
    person.types("0n").sees("You write x=1");
    person.types("e").sees("edit: + - term");
    person.types("\r").sees("entry 2 of").sees("Why?");
    person.types("\x1b").sees_not("Why?").sees("edit: + - term");
    person.types("\x1b[H\r").sees("leader, term 1");
    person.types("\x1b").types("\x1b").sees("Enter: why?");
    person.types("q");
    person.leaves(0);
}

/// Solves a task on the screen and writes a script. `raft-play grade` accepts it.
#[test]
#[ignore = "slow; ./check runs it"]
fn homework_solved_on_the_screen_passes_grading() {
    let mut person = Person::starts(&["--task", "lost-value"]);
    person.sees("PAUSED").sees("A client sends x=lost");
    person.types(":wait 600ms\r").sees("★ S3");
    person.types(":partition 1,3|2,4,5\r").sees("a majority");
    person.types(":propose 3 x=lost\r").sees("x=lost");
    person.types(":answer 2 3\r").sees("Answer 2 is stored");
    person.types(":answer 1 it was not committed\r");
    person.sees("Answer 1 is stored");
    person.types(":wait 1s\r").sees("(S3: stale)");
    person.types(" ").sees("RUNNING");
    // After quitting, the user continues at the same point. The grade includes everything since the
    // start of the task.
    person.types("q");
    person.leaves(0);
    let mut person = person.starts_again(&["--load", "last"]);
    person.sees("RUNNING").types(" ").sees("PAUSED");
    person.sees("(S3: stale)").sees("x=lost");
    // The majority needs a leader before it can accept the command.
    person.sees_any(&["★ S2", "★ S4", "★ S5"]);
    person.types("N").types("x=kept\r").sees("x=kept");
    person
        .types(":wait 100ms\r")
        .sees_any(&["x=kept → S2: ok", "x=kept → S4: ok", "x=kept → S5: ok"]);
    person.types(":crash 1\r").sees("does not allow");
    person.types("\x1b").sees_not("Commands");
    person.types("h:wait 500ms\r").sees_not("stale");
    person.types(":grade\r").sees("4 of 4 goals");
    person.types(":hand-in\r").sees_in_path("lost-value-");
    person
        .types(":script homework.ron\r")
        .sees_in_path("homework.ron");
    person.types("q");
    person.leaves(0);
    let grade = |file: &str| run(person.folder(), &format!("grade lost-value {file}"));
    let graded = grade("homework.ron");
    assert_eq!(graded.code, 0, "{}", graded.out);
    let submission = std::fs::read_to_string(person.folder().join("homework.ron")).unwrap();
    assert!(submission.contains("x=lost"), "{submission}");
    std::fs::write(
        person.folder().join("without.ron"),
        submission.replace("x=kept", "x=cept"),
    )
    .unwrap();
    assert_eq!(grade("without.ron").code, 1, "{submission}");
}

/// Goes through a scene from the first to the last note. The answer to a question is hidden until
/// the user asks for it.
#[test]
#[ignore = "slow; ./check runs it"]
fn guided_scene_steps_through_notes_and_hides_answers_until_asked() {
    let mut person = Person::starts(&["--load", "stale-read", "--speed", "1"]);
    person
        .sees("PAUSED")
        .sees("S1 leads term 2. It is cut off")
        .sees("PgDn plays this");
    person.types(" ").sees("Change x at the new leader");
    person
        .sees("PAUSED")
        .types(":propose 2 x=2\r ")
        .sees("S1 still has x=1")
        .sees("PAUSED")
        .sees("PgDn next");
    person.types("\x1b[6~").sees("PgDn answer");
    person.types(":read 1 x by index\r").sees("You read x at S1");
    assert!(!person.screen().contains("asks the others whether"));
    person.types("\x1b[6~").sees("asks the others whether");
    person.types("\x1b[6~").sees("Is a read by lease safe?");
    person.types("\x1b[6~").sees("Yes. S1's lease ends");
    person.types("\x1b[6~").sees("Slow down S1's clock");
    person.types("\x1b[6~").sees("has not ended");
    person.types("\x1b[5~").sees("Slow down");
    person.types("\x1b[5~").sees("Is a read by lease safe?");
    person.types("q");
    person.leaves(0);
}

/// In an unoptimised build, the first search is slow. The second `e` arrives during it.
#[test]
fn a_double_letter_survives_a_slow_search() {
    let mut person = Person::starts(&["--seed", "1", "--paused"]);
    person.sees("PAUSED").types("?").sees("/ searches");
    person.types("/see").sees("Search: see");
}

/// Elects a leader in manual mode, event by event. Then time continues.
#[test]
fn manual_mode_elects_a_leader_while_time_stands_still() {
    let mut person = Person::starts(&["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("PAUSED");
    person.types("M").sees("MANUAL").sees("What can happen next");
    let time = person.clock();
    person
        .types("g")
        .sees("time out")
        .sees("You make")
        .sees("'s disk");
    for _ in 0..8 {
        // The program drops the repeats of a key whose action was slow. Ctrl-L only repaints.
        person.types("\x0cg");
    }
    person.sees("leads term 1");
    assert_eq!(person.clock(), time, "time stands");
    person.types("\x1b").sees("m choose");
    person.types(" ").sees("time stands still");
    person.types("M").sees("PAUSED").sees("by themselves again");
    person.types(" ").sees("RUNNING");
    person.types("q");
    person.leaves(0);
}

/// A save can be opened by its name, from the dialog, and as `last`.
#[test]
fn save_reopens_by_name_and_as_last() {
    let mut person = paused_with_leader(3, 1);
    person.types("n").sees("You write x=1").types("n").sees("x=2");
    person.types("s").sees("Save as");
    person.types("mine\r").sees("Saved as");
    assert!(person.folder().join("mine.ron").is_file());
    person.types("n").types("s").sees("Save as");
    person.types("mine\r").sees("mine.ron");
    person.types("\x1b").sees_not("Save as");
    let time = person.clock();
    person.types("q");
    person.leaves(0);

    let mut person = person.starts_again(&["--load", "last", "--paused"]);
    person.sees("PAUSED");
    assert_eq!(person.clock(), time, "time goes on where it stood");
    person.types("o").sees("Open");
    person.types("mine\r").sees("Opened");
    assert!(person.screen().contains("x=2"));
    person.types(":open five-nodes\r").sees("S5");
    person.types("q");
    person.leaves(0);
}

/// Job control of the shell: the program is suspended, and then shows the same screen again.
#[test]
fn suspend_restores_the_terminal_and_resume_redraws_the_screen() {
    let mut person = Person::starts(&["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("? help");
    let before = person.screen();
    person.signals("TSTP");
    person.sees("suspended. Type fg");
    person.waits_until_it_sleeps();
    assert!(person.has_terminal_back());
    person.signals("CONT");
    person.sees("? help");
    assert_eq!(person.screen(), before);
    assert!(!person.has_terminal_back());

    person.types("q");
    person.leaves(0);
}

/// Returns a user at whose terminal `/bin/sh` runs with these options. Its `$0` is the program.
fn start_shell(options: &str) -> Person {
    let home = std::rc::Rc::new(tempfile::tempdir().unwrap());
    let line = format!("/bin/sh {options} {}", crate::common::program::quoted_program());
    Person::types_command(&home, "/usr/bin:/bin", &line)
}

#[test]
fn ctrl_z_stops_the_whole_job_once() {
    let directly = r#""$0" --nodes 3 --seed 1 --paused"#;
    let in_script = r#"sh -c "\"\$0\" --nodes 3 --seed 1 --paused; exit \$?" "$0""#;
    for job in [directly, in_script] {
        // `-m` turns job control on, but the Bash 3.2 of macOS also needs `-i`.
        // The shell goes on when the job stops, and `fg` resumes it.
        let mut person = start_shell(&format!("-imc '{job}; echo back in the shell; read line; fg'"));
        person.sees("? help");
        let before = person.screen();

        person
            .types("\x1a")
            .sees("suspended. Type fg")
            .sees("back in the shell");
        assert!(person.has_terminal_back());
        person.types("\n").sees("? help");
        assert_eq!(person.screen(), before);
        assert!(!person.has_terminal_back());

        person.types("q");
        person.leaves(0);
    }
}

#[test]
fn ctrl_z_does_nothing_if_no_shell_could_resume_the_program() {
    for script in [
        r#"exec "$0" --nodes 3 --paused"#,
        r#""$0" --nodes 3 --paused; exit $?"#,
    ] {
        let mut person = start_shell(&format!("-c '{script}'"));
        person.sees("? help").types("\x1a:crash 2\r").sees("You crash S2");
        assert!(!person.printed().contains("suspended"));
        person.types("q");
        person.leaves(0);
    }
}

/// A way to exit: its name, what the user does, and the exit code.
type Way = (&'static str, fn(&mut Person), u32);

/// Whatever ends the program, it restores the terminal, saves the cluster, and returns the exit
/// code that shells expect.
#[test]
fn every_exit_restores_the_terminal_and_saves_the_work() {
    let ways: [Way; 5] = [
        ("q", |person| person.presses("q"), 0),
        ("Ctrl-C", |person| person.presses("\x03"), 130),
        ("SIGINT", |person| person.signals("INT"), 130),
        ("SIGTERM", |person| person.signals("TERM"), 143),
        ("SIGHUP", |person| person.signals("HUP"), 129),
    ];
    for (way, leave, code) in ways {
        let mut person = Person::starts(&["--nodes", "3", "--seed", "1"]);
        person.sees("RUNNING");
        leave(&mut person);
        person.leaves(code);
        assert!(person.has_terminal_back(), "{way}");
        assert!(
            person.printed().contains("--load last"),
            "{way}: {}",
            person.printed()
        );
        assert!(person.last_save().is_file(), "{way}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn killed_lecture_keeps_the_proposed_value() {
    let mut person = Person::starts(&["--lecture", "figure-7"]);
    person
        .sees("asks for votes in term 8")
        .types(":propose 1 x=mine\r");
    person.waits_for_automatic_save("x=mine");
    person.signals("KILL");
    person.starts_again(&["--load", "last"]).sees("x=mine");
}

#[test]
fn quitting_with_unsaved_work_exits_with_code_1() {
    let mut person = Person::starts_with(&[("XDG_STATE_HOME", "/dev/null")], &["--seed", "1"]);
    person.sees("RUNNING").types("2c").sees("NOT SAVED");
    person.types("q").sees("quit again").presses("q");
    person.leaves(1);
}

#[test]
fn load_opens_a_task_and_a_lecture() {
    let mut first = Person::starts(&["--load", "task two-down"]);
    first.sees("hand in");
    std::fs::write(first.folder().join("talk.ron"), "(scenes: [\"figure-7\"])").unwrap();
    first
        .starts_again(&["--load", "talk.ron"])
        .sees("asks for votes in term 8");
    std::fs::write(
        first.folder().join("own.ron"),
        "(title: \"T\", start: (nodes: 3), goals: [\"S2 is down\"])",
    )
    .unwrap();
    first.starts_again(&["--load", "own.ron"]).sees("S2 is down");
}

/// Ctrl-C exits even from a prompt that accepts text.
#[test]
fn ctrl_c_exits_from_a_text_prompt() {
    let mut person = Person::starts(&["--nodes", "3", "--paused"]);
    person.sees("PAUSED");
    person.types(":cra").sees("crash");
    person.types("\x03");
    person.leaves(130);
}

/// A panic on the main thread. The terminal is restored before the message is printed, and `last`
/// is saved.
///
/// The program can't panic on demand. So this test runs the real event loop with a library that
/// panics. It starts its own binary as a separate process, which runs the test below.
#[test]
fn panic_restores_the_terminal_and_saves_the_work() {
    let mut person = Person::runs_test("terminal::a_program_that_panics");
    person.sees("PAUSED");
    person.types("o");
    person.leaves(101);
    assert!(person.has_terminal_back());
    let printed = person.printed();
    assert!(printed.contains("the shelf collapsed"), "{printed}");
    assert!(
        !printed.contains("a node fell over"),
        "threads of nodes panic in silence: {printed}"
    );
    assert!(printed.contains("saved before the end"), "{printed}");
}

#[test]
#[ignore = "run by `panic_restores_the_terminal_and_saves_the_work`, in a separate terminal"]
fn a_program_that_panics() {
    person::play_until_panic();
}

/// While time is paused, the program uses no CPU time.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow; ./check runs it"]
fn paused_program_uses_no_cpu_time() {
    let mut person = Person::starts(&["--nodes", "5", "--seed", "42", "--paused"]);
    person.sees("PAUSED");
    person.waits_until_it_rests();
    let before = person.work_done();
    std::thread::sleep(std::time::Duration::from_secs(2));
    assert_eq!(person.work_done(), before);
    person.types("q");
    person.leaves(0);
}

/// A terminal that is too small shows a message. After it grows, everything is visible again.
#[test]
fn screen_recovers_after_the_terminal_was_too_small() {
    let mut person = Person::starts(&["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("Logs");
    person.resizes(30, 8);
    person.sees_not("Logs");
    person.resizes(120, 34);
    person.sees("Logs");
    person.types("q");
    person.leaves(0);
}

/// Ctrl-L repaints the screen after another program has overwritten it.
#[test]
fn ctrl_l_repaints_the_screen() {
    let mut person = Person::starts(&["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("? help");
    let before = person.screen();
    person.has_the_screen_cleared();
    assert!(!person.screen().contains("PAUSED"));
    person.types("\x0c").sees("PAUSED").sees("? help");
    assert_eq!(person.screen(), before);
    person.types("q");
    person.leaves(0);
}

/// Some terminals report no size. The program then assumes 80×24.
#[test]
fn screen_works_if_the_terminal_reports_no_size() {
    let mut person = Person::starts(&["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("PAUSED");
    person.reports_no_size();
    person.types(" ").sees("RUNNING").sees("Logs");
    person.resizes(100, 30);
    person.types(" ").sees("PAUSED").sees("Logs");
    person.types("q");
    person.leaves(0);
}

/// The window is closed, so the program can't write to the terminal. The exit code is still
/// correct.
#[test]
fn closing_the_window_exits_with_code_129() {
    assert_eq!(
        person::code_after_closing_the_window(
            &tempfile::tempdir().unwrap(),
            &["--nodes", "3", "--seed", "1"],
            "RUNNING"
        ),
        129
    );
}

#[test]
fn a_locale_without_utf8_gets_ascii() {
    let mut person = Person::starts_with(&[("LC_ALL", "C")], &["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("PAUSED").sees("Logs");
    assert!(person.screen().is_ascii(), "{}", person.screen());
    person.types("q");
    person.leaves(0);
}

/// Keys that are pressed while the window is resized must not be lost.
#[test]
#[ignore = "slow; ./check runs it"]
fn keys_pressed_during_a_resize_are_not_lost() {
    assert_resizes_lose_no_key(60);
}

#[test]
fn a_few_resizes_lose_no_key() {
    assert_resizes_lose_no_key(2);
}

fn assert_resizes_lose_no_key(round_count: u16) {
    let mut person = Person::starts(&["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("PAUSED");
    for round in 0..round_count {
        for state in ["RUNNING", "PAUSED"] {
            person.resizes(100 + round % 7, 30);
            person.resizes(90 + round % 5, 28);
            person.types(" ").sees(state);
        }
    }
    person.types("q");
    person.leaves(0);
}

/// Pasted text is inserted into the open prompt, or else ignored.
#[test]
fn pasted_text_goes_only_into_an_open_prompt() {
    let mut person = Person::starts(&["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("PAUSED");
    person.types("\x1b[200~q\x1b[201~");
    person.types("N").sees("Propose");
    person.types("\x1b[200~set y 7\x1b[201~").sees("set y 7");
    person.types("\x1b").sees_not("Propose");
    person.types("q");
    person.leaves(0);
}

/// With `NO_COLOR`, the program uses no colours.
#[test]
fn no_color_disables_colours_until_a_theme_is_chosen() {
    let mut person = Person::starts_with(&[("NO_COLOR", "1")], &["--nodes", "3", "--seed", "1", "--paused"]);
    person.sees("PAUSED");
    assert!(!person.sees_colours());
    // A theme that the user selects explicitly has colours.
    person.types(":theme dark\r").waits_for_colours();
    person.types("q");
    person.leaves(0);
}

#[test]
fn start_without_a_terminal_suggests_repl_and_run() {
    let output = isolated_program()
        .args(["--nodes", "3", "--seed", "7"])
        .stdin(Stdio::null())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(output.stdout.is_empty());
    let sentence = String::from_utf8(output.stderr).unwrap();
    assert_eq!(sentence.lines().count(), 2, "{sentence}");
    assert!(sentence.contains("--repl"), "{sentence}");
    assert!(
        sentence.contains("raft-play run --nodes 3 --seed 7 --for 10s"),
        "{sentence}"
    );
}

/// Over ssh, `Esc` and the next key can arrive together.
#[test]
fn key_right_after_esc_is_handled_separately() {
    let mut person = Person::starts(&["--seed", "42", "--paused"]);
    person.sees("PAUSED").types("?").sees("searches");
    person
        .types("\x1b:crash 1\r")
        .sees_not("searches")
        .sees("You crash S1");
    person.types("q").leaves(0);
}

/// Option-→ on a Mac sends `Esc f`.
#[test]
fn a_key_with_alt_does_not_act_on_the_cluster() {
    let mut person = Person::starts(&["--seed", "42", "--paused"]);
    person.sees("PAUSED").types("\x1bf").sees("Alt-f has no function");
    person.types("\x1bc").sees("Alt-c has no function");
    person.types("p\x1bc\x1b:undo\r").sees("nothing to undo");
    person.types(":re\x1bcdo\r").sees("nothing to redo");
    person
        .types("?")
        .sees("searches")
        .types("\x1bf\x1b:undo\r")
        .sees("nothing to undo");
    person.types("q").leaves(0);
}

#[test]
fn quitting_a_recording_leaves_the_last_save_alone() {
    let recording = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/released/e7408841/recordings/step-down.ron"
    );
    let mut first = Person::starts(&["--load", recording]);
    first.sees("S3").types("q").leaves(0);
    assert!(!first.last_save().exists());

    let mut worker = first.starts_again(&["--seed", "42", "--paused"]);
    worker.sees("PAUSED").types(":crash 1\r").sees("You crash S1");
    worker.types("q").leaves(0);
    let work = std::fs::read_to_string(worker.last_save()).unwrap();

    let mut second = worker.starts_again(&["--load", recording]);
    second.sees("S3").types("q").leaves(0);
    assert_eq!(std::fs::read_to_string(second.last_save()).unwrap(), work);
}
