//! Share codes, diagrams, the journal and homework.

use raft_consensus::types::VirtualTime;

use super::*;
use crate::cluster::session::Recording;
use crate::state::opening::Opening;

#[test]
fn y_puts_a_code_into_the_clipboard_and_words_put_it_into_a_file() {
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
    keyboard.type_in(":share run.txt").press("Enter");
    assert_eq!(keyboard.app.take_request(), None);
    assert_eq!(keyboard.store.text("run.txt"), Some(format!("{code}\n")));

    let mut receiver = Keyboard::showing(Opening::Code(code));
    receiver.app.catch_up();
    assert_eq!(commands(&receiver), commands(&keyboard));
}

/// A share code repeats the whole run. Its receiver can continue the run and go back in time.
#[test]
fn what_somebody_did_is_done_again_to_the_event() {
    let mut theirs = Keyboard::with_leader(5, 3);
    theirs.press("n c ↓ ↓ ↓ n p Enter ↓ ↓ h r ↓ n ↓ ↓");
    theirs.press("Space").wait(500).press("Space");
    let commands = theirs.app.session.commands().to_vec();
    assert!(commands.len() >= 5, "{commands:?}");
    let until = theirs.app.scene().snapshot.now;
    let mut mine = Keyboard::new(5, 3);
    let recording = Recording {
        commands: &commands,
        until,
        events: u32::MAX,
    };
    assert_eq!(mine.app.replay(recording), Ok(()));
    assert_eq!(
        mine.app.scene().snapshot.trace_hash,
        theirs.app.scene().snapshot.trace_hash
    );
    assert_eq!(mine.app.scene().snapshot.now, until);
    assert_eq!(mine.app.session.commands(), commands);
    assert_eq!(mine.app.scene().story, theirs.app.scene().story);
    assert_eq!(mine.app.scene().view.pace, Pace::Paused);
    mine.press("u");
    assert!(mine.toast().starts_with("back to"), "{}", mine.toast());
    mine.press("U");
    assert_eq!(mine.app.scene().snapshot.now, until);
}

#[test]
fn what_can_not_be_done_again_or_takes_for_ever_is_refused() {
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
fn a_task_lets_some_things_be_done_and_others_not() {
    let mut keyboard = Keyboard::opens("task two-down");
    keyboard.type_in(":isolate 1").press("Enter");
    assert!(
        keyboard.toast().contains("does not allow"),
        "{}",
        keyboard.toast()
    );
    assert!(commands(&keyboard).is_empty());

    keyboard.press("Esc").type_in(":crash 1").press("Enter");
    assert_eq!(commands(&keyboard), [Command::Crash(NodeId::new(1))]);

    keyboard.type_in(":answer 2 it waits").press("Enter");
    keyboard.type_in(":answer 3 none").press("Enter");
    assert_eq!(
        keyboard.toast(),
        "There is no question 3. The questions are 1 to 2"
    );
    let assignment = keyboard.app.scene().view.assignment.as_ref().unwrap();
    assert_eq!(assignment.questions[1].answer, "it waits");
}

#[test]
fn a_diagram_is_of_a_stretch_or_of_what_led_here() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let now = keyboard.app.scene().snapshot.now;
    let at = |millis: u64| VirtualTime::from_nanos(millis * 1_000_000);
    let recent = VirtualTime::from_nanos(now.nanos() - 300_000_000);
    for (file, stretch, from, to) in [
        ("b.svg", "", recent, now),
        ("c.svg", "0.1..0.25", at(100), at(250)),
        ("d.svg", "0.1s..9999", at(100), now),
    ] {
        keyboard
            .type_in(&format!(":lamport {file} {stretch}"))
            .press("Enter");
        assert_eq!(
            keyboard.toast(),
            format!("The diagram of {from} to {to} is in {file}")
        );
        assert!(keyboard.store.text(file).unwrap().contains(">S3<"));
    }

    keyboard.type_in(":lamport a.svg 9998..9999").press("Enter");
    assert!(
        keyboard.toast().contains("is in the future"),
        "{}",
        keyboard.toast()
    );
    assert_eq!(keyboard.store.text("a.svg"), None);
}

#[test]
fn a_journal_has_what_happens_and_what_is_said_and_only_where_one_is_kept() {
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
fn words_behind_a_key_are_run_or_say_what_is_wrong() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.app.update(Action::Words("cut 1-2".to_owned()));
    assert_eq!(commands(&keyboard).len(), 1);
    keyboard.app.update(Action::Words("cut 1-9".to_owned()));
    assert!(
        keyboard.toast().contains("There is no S9"),
        "{}",
        keyboard.toast()
    );
}

/// The preview in the dialog belongs to the selected save.
#[test]
fn the_open_dialog_tells_what_the_chosen_save_holds() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.store.put("alpha", r#"(notes: ["The first"], nodes: 1)"#);
    keyboard.store.put("beta", "(nodes: 2)");
    keyboard.press("o");

    let alpha = ["1 node · term 0 · no leader · at 0.000 s · 1 note", "The first"];
    let preview = |keyboard: &Keyboard| match &keyboard.app.scene().view.overlay {
        Some(Overlay::Open(dialog)) => dialog.preview.clone(),
        _ => panic!("the dialog is open"),
    };
    assert_eq!(preview(&keyboard), alpha);
    keyboard.press("↓");
    assert_eq!(
        preview(&keyboard),
        ["2 nodes · term 0 · no leader · at 0.000 s · 0 notes"]
    );
    keyboard.type_in("alp");
    assert_eq!(preview(&keyboard), alpha);
    keyboard.type_in("zzz");
    assert_eq!(preview(&keyboard), Vec::<String>::new());
}
