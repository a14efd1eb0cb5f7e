//! Saving, opening and quitting.

use crate::app::repl::Repl;
use crate::app::tests::*;
use crate::app::windows::input::OverlayInput;
use crate::workspace::autosave::LeaveReason;

#[test]
fn overwriting_a_save_asks_for_confirmation_once() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard
        .press("s")
        .type_text("mine")
        .press("Enter n s")
        .type_text("mine")
        .press("Enter");
    let overwrite = |keyboard: &Keyboard| match &keyboard.app.frame_input().view.overlay {
        Some(Overlay::Save(dialog)) => dialog.overwrite.clone(),
        _ => None,
    };
    assert_eq!(overwrite(&keyboard).as_deref(), Some("mine"));
    keyboard.press("2 Backspace");
    assert_eq!(overwrite(&keyboard), None, "another name is another question");
    keyboard.press("Enter Enter");
    assert_eq!(keyboard.toast(), "Saved as mine");
    keyboard.type_text(":save mine").press("Enter");
    assert_eq!(overwrite(&keyboard).as_deref(), Some("mine"));
}

#[test]
fn an_opened_save_is_paused_and_has_its_notes_and_its_past() {
    let mut keyboard = Keyboard::new(3, 1);
    let scene = r#"(notes: ["Look at it", "Run it"], nodes: 3)"#;
    keyboard.store.write_file("start", scene);
    keyboard.type_text(":open start").press("Enter");
    keyboard.type_text(":elect 1").press("Enter");
    keyboard.press("n s").type_text("mine").press("Enter").wait(33);
    let saved_commands = recorded_commands(&keyboard);
    let saved_hash = keyboard.app.cluster().trace_hash;
    keyboard
        .press("Space")
        .wait(1_000)
        .press("o")
        .type_text("min")
        .press("Enter");
    let input = keyboard.app.frame_input();
    assert_eq!(input.cluster.trace_hash, saved_hash);
    assert_eq!(input.view.pace, Pace::Paused);
    assert_eq!(input.view.notes.steps, ["Look at it", "Run it"].map(Into::into));
    assert_eq!(input.view.title.as_deref(), Some("mine"));
    assert_eq!(recorded_commands(&keyboard), saved_commands);
    keyboard.press("PgDn PgDn");
    assert_eq!(keyboard.app.frame_input().view.notes.current, 1);
}

#[test]
fn a_click_in_the_open_dialog_previews_the_clicked_row() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.store.write_file("three", "(nodes: 3)");
    keyboard.store.write_file("seven", "(nodes: 7)");
    let first = selected_save_preview(keyboard.press("o"));
    let second = selected_save_preview(keyboard.press("↓"));
    assert_ne!(first, second);

    let follow_up = keyboard.app.pass_input_to_window(OverlayInput::ClickRow(0));
    assert!(follow_up.is_none());
    assert_eq!(selected_save_preview(&keyboard), first);
}

#[test]
fn a_save_that_can_not_be_opened_changes_nothing() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let before = keyboard.app.cluster().trace_hash;
    keyboard.press("o").type_text("qwerty zxcv").press("Enter");
    assert_eq!(keyboard.toast(), "there is no save `qwerty zxcv`");
    assert_eq!(keyboard.app.cluster().trace_hash, before);
}

#[test]
fn an_exported_script_has_the_commands_and_their_times() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let at = keyboard.app.cluster().now;
    keyboard
        .press("n")
        .type_text(":script homework.ron")
        .press("Enter");
    let text = keyboard.store.read_file("homework.ron").unwrap();
    let script = raft_play_files::save::script::Script::parse(&text)
        .unwrap()
        .commands;
    assert_eq!(script.len(), 1);
    assert_eq!(script[0].at, at);
}

#[test]
fn a_changed_run_is_saved_when_another_one_is_opened() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let is_saved = |keyboard: &Keyboard| keyboard.store.read_file("previous").is_some();
    keyboard.type_text(":save start").press("Enter");
    keyboard.type_text(":open start").press("Enter");
    assert!(!is_saved(&keyboard), "nothing was changed");

    keyboard.press("n").type_text(":open missing").press("Enter");
    assert!(!is_saved(&keyboard), "nothing was opened");
    keyboard.press("Esc");

    let before = trace_hash(&keyboard);
    keyboard.type_text(":open start").press("Enter");
    assert!(is_saved(&keyboard));
    assert_ne!(trace_hash(&keyboard), before);

    keyboard.type_text(":open start").press("Enter");
    keyboard.type_text(":open previous").press("Enter");
    assert_eq!(trace_hash(&keyboard), before, "an unchanged run replaces nothing");
}

#[test]
fn quit_and_suspend_keys_become_requests_to_the_host() {
    let mut keyboard = Keyboard::new(3, 1);
    for (name, request) in [
        ("q", AppRequest::Leave(Exit::Quit)),
        ("Ctrl-C", AppRequest::Leave(Exit::Interrupt)),
        ("Ctrl-Z", AppRequest::Suspend),
    ] {
        keyboard.press(name);
        assert_eq!(keyboard.app.take_request(), Some(request));
        assert_eq!(keyboard.app.take_request(), None);
    }
    keyboard.press("? Ctrl-C");
    assert_eq!(
        keyboard.app.take_request(),
        Some(AppRequest::Leave(Exit::Interrupt)),
        "from anywhere"
    );
    assert_eq!(keyboard.app.save_last(), Ok("last".into()));
}

/// Otherwise the next `quit` would drop work that the warning did not cover.
#[test]
fn new_work_at_the_prompt_withdraws_the_warning_about_unsaved_work() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let mut repl = Repl::new(&mut keyboard.app, true, |_, _| String::new());
    repl.app().workspace.autosave.refused_leave = Some(LeaveReason::Quitting);

    assert_eq!(repl.answer("note A leader").mistake, None);
    assert_eq!(repl.app().workspace.autosave.refused_leave, None);
}
