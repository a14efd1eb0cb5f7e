//! Share codes, diagrams, the journal and homework.

use raft_consensus::types::VirtualTime;

use crate::app::tests::*;
use crate::cluster::session::Recording;
use crate::state::opening::Opening;

#[test]
fn y_copies_a_share_code_and_the_share_command_writes_it_to_a_file() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("n y");
    let Some(AppRequest::Copy(code)) = keyboard.app.take_request() else {
        panic!("{}", keyboard.toast())
    };
    assert!(
        keyboard.toast().contains("raft-play --share"),
        "{}",
        keyboard.toast()
    );
    assert_eq!(keyboard.app.shared(), Some(&*code), "told on leaving as well");
    keyboard.type_text(":share run.txt").press("Enter");
    assert_eq!(keyboard.app.take_request(), None);
    assert_eq!(keyboard.store.read_file("run.txt"), Some(format!("{code}\n")));

    let mut receiver = Keyboard::from_opening(Opening::Code(code));
    receiver.app.catch_up();
    assert_eq!(recorded_commands(&receiver), recorded_commands(&keyboard));
}

/// A share code repeats the whole run. Its receiver can continue the run and go back in time.
#[test]
fn replaying_a_recording_reproduces_the_run_exactly() {
    let mut theirs = Keyboard::with_leader(5, 3);
    theirs.press("n c ↓ ↓ ↓ n p Enter ↓ ↓ h r ↓ n ↓ ↓");
    theirs.press("Space").wait(500).press("Space");
    let commands = theirs.app.workspace.run.commands().to_vec();
    assert!(commands.len() >= 5, "{commands:?}");
    let until = theirs.app.cluster().now;
    let mut mine = Keyboard::new(5, 3);
    let recording = Recording {
        commands: &commands,
        until,
        events: u32::MAX,
    };
    assert_eq!(mine.app.replay(recording), Ok(()));
    assert_eq!(mine.app.cluster().trace_hash, theirs.app.cluster().trace_hash);
    assert_eq!(mine.app.cluster().now, until);
    assert_eq!(mine.app.workspace.run.commands(), commands);
    assert_eq!(mine.app.frame_input().story, theirs.app.frame_input().story);
    assert_eq!(mine.app.frame_input().view.pace, Pace::Paused);
    mine.press("u");
    assert!(mine.toast().starts_with("back to"), "{}", mine.toast());
    mine.press("U");
    assert_eq!(mine.app.cluster().now, until);
}

#[test]
fn a_recording_with_an_impossible_command_is_refused() {
    let restart = raft_simulator::playground::TimedCommand {
        at: VirtualTime::from_nanos(1),
        after: 0,
        command: Command::Restart(NodeId::new(1)),
    };
    let until = VirtualTime::from_nanos(2);
    let refused = Keyboard::new(3, 1).app.replay(Recording {
        commands: &[restart],
        until,
        events: u32::MAX,
    });
    assert!(refused.is_err_and(|sentence| sentence.contains("S1 is already running")));
}

#[test]
fn a_task_refuses_forbidden_commands_and_records_answers() {
    let mut keyboard = Keyboard::open_by_name("task two-down");
    keyboard.type_text(":isolate 1").press("Enter");
    assert!(
        keyboard.toast().contains("does not allow"),
        "{}",
        keyboard.toast()
    );
    assert!(recorded_commands(&keyboard).is_empty());

    keyboard.press("Esc").type_text(":crash 1").press("Enter");
    assert_eq!(recorded_commands(&keyboard), [Command::Crash(NodeId::new(1))]);

    keyboard.type_text(":answer 2 it waits").press("Enter");
    keyboard.type_text(":answer 3 none").press("Enter");
    assert_eq!(
        keyboard.toast(),
        "There is no question 3. The questions are 1 to 2"
    );
    let assignment = keyboard.app.frame_input().view.assignment.as_ref().unwrap();
    assert_eq!(assignment.questions[1].answer, "it waits");
}

#[test]
fn a_diagram_covers_the_given_range_or_the_recent_past() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let now = keyboard.app.cluster().now;
    let at = |millis: u64| VirtualTime::from_nanos(millis * 1_000_000);
    let recent = VirtualTime::from_nanos(now.nanos() - 300_000_000);
    for (file, stretch, from, to) in [
        ("b.svg", "", recent, now),
        ("c.svg", "0.1..0.25", at(100), at(250)),
        ("d.svg", "0.1s..9999", at(100), now),
    ] {
        keyboard
            .type_text(&format!(":lamport {file} {stretch}"))
            .press("Enter");
        assert_eq!(
            keyboard.toast(),
            format!("The diagram of {from} to {to} is in {file}")
        );
        assert!(keyboard.store.read_file(file).unwrap().contains(">S3<"));
    }

    keyboard.type_text(":lamport a.svg 9998..9999").press("Enter");
    assert!(
        keyboard.toast().contains("is in the future"),
        "{}",
        keyboard.toast()
    );
    assert_eq!(keyboard.store.read_file("a.svg"), None);
}

#[test]
fn the_journal_records_events_and_toasts_only_when_enabled() {
    let mut silent = Keyboard::with_leader(3, 1);
    assert!(silent.app.drain_journal().is_empty());
    silent.app.keep_journal();
    let begun = silent.app.drain_journal();
    assert!(
        begun.iter().any(|line| line.contains("leads term 1")),
        "{begun:?}"
    );
    silent.press("c 9");
    let lines = silent.app.drain_journal();
    assert!(lines.iter().any(|line| line.contains("you crash")), "{lines:?}");
    assert!(
        lines.iter().any(|line| line.contains("! There is no S9")),
        "{lines:?}"
    );
    // Lines that are only replayed must not be written again.
    silent.press("u U");
    let again = silent.app.drain_journal();
    assert!(again.iter().all(|line| line.contains("  - ")), "{again:?}");
}

/// A key can be bound to any palette command.
#[test]
fn a_command_bound_to_a_key_runs_or_shows_its_error() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.run_command("cut 1-2");
    assert_eq!(recorded_commands(&keyboard).len(), 1);
    keyboard.run_command("cut 1-9");
    assert!(
        keyboard.toast().contains("There is no S9"),
        "{}",
        keyboard.toast()
    );
}

/// The preview in the dialog belongs to the selected save.
#[test]
fn the_open_dialog_previews_the_selected_save() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard
        .store
        .write_file("alpha", r#"(notes: ["The first"], nodes: 1)"#);
    keyboard.store.write_file("beta", "(nodes: 2)");
    keyboard.press("o");

    let alpha = ["1 node · term 0 · no leader · at 0.000 s · 1 note", "The first"];
    assert_eq!(selected_save_preview(&keyboard), alpha);
    keyboard.press("↓");
    assert_eq!(
        selected_save_preview(&keyboard),
        ["2 nodes · term 0 · no leader · at 0.000 s · 0 notes"]
    );
    keyboard.type_text("alp");
    assert_eq!(selected_save_preview(&keyboard), alpha);
    keyboard.type_text("zzz");
    assert_eq!(selected_save_preview(&keyboard), Vec::<String>::new());
}
