//! A question of a scene hides its answer, and `PgDn` shows it.

use serde_json::Value;

use crate::app::tests::*;

fn open_note(scene: &str, number: usize) -> Keyboard {
    let mut keyboard = Keyboard::open_by_name(scene);
    keyboard.run_command(&format!("notes {number}"));
    keyboard
}

fn page_data(keyboard: &Keyboard) -> Value {
    serde_json::to_value(keyboard.app.stage(None)).unwrap()
}

/// Returns all that the terminal and the page say in their Stories.
fn read_both_stories(keyboard: &Keyboard) -> String {
    let rows = &page_data(keyboard)["outcomes"]["rows"];
    format!("{}\n{rows}", render_plain_text(keyboard, 160, 40))
}

fn note_number(keyboard: &Keyboard) -> usize {
    keyboard.app.workspace.view.notes.current + 1
}

#[test]
fn the_story_has_no_verdict_that_answers_the_question() {
    for (scene, request, verdicts) in [
        ("minority-leader", "writes x=8", ["will be lost", ": committed"]),
        ("lost-entry", "writes x=1", ["0 copies", "no harm yet"]),
    ] {
        let mut keyboard = open_note(scene, 2);
        let stories = read_both_stories(&keyboard);
        assert_eq!(stories.matches(request).count(), 2, "{stories}");
        for verdict in verdicts {
            assert!(!stories.contains(verdict), "{stories}");
        }
        assert!(!stories.contains("'s copies"), "{stories}");

        keyboard.run_command("notes hide");
        assert!(read_both_stories(&keyboard).contains(verdicts[0]));
    }
}

#[test]
fn the_story_reports_what_the_user_tries_during_a_question() {
    let mut keyboard = Keyboard::open_by_name("minority-leader");
    run_script(&mut keyboard, "write 3 y=1; wait 200ms");

    assert!(keyboard.app.workspace.view.notes.hide_answer());
    assert!(read_both_stories(&keyboard).contains("y=1 at S3: committed"));

    run_script(&mut keyboard, "save mine; open mine");
    assert!(read_both_stories(&keyboard).contains("y=1 at S3: committed"));
    assert_eq!(page_data(&keyboard)["outcomes"]["hidesLastEvent"], false);
}

#[test]
fn a_question_keeps_the_client_but_not_its_answer() {
    let mut keyboard = open_note("lost-entry", 2);
    let page = page_data(&keyboard);
    assert_eq!(page["requests"][0]["sent"], "x=1");
    assert_eq!(page["shown"]["values"], false);
    assert_eq!(page["outcomes"]["hidesLastEvent"], true);

    let screen = render_plain_text(&keyboard, 80, 24);
    assert!(screen.contains("client x=1 → S1: ?"), "{screen}");

    let screen = render_plain_text(keyboard.page_down(1), 80, 24);
    assert!(screen.contains("client x=1 → S1: ok"), "{screen}");
}

#[test]
fn the_picture_names_neither_the_voters_nor_the_message_that_a_question_asks_for() {
    assert_eq!(page_data(&open_note("naive-swap", 2))["shown"]["members"], false);

    let keyboard = open_note("behind-compaction", 2);
    let messages = &page_data(&keyboard)["messages"];
    assert!(
        !messages.to_string().to_lowercase().contains("snapshot"),
        "{messages}"
    );
}

#[test]
fn the_header_does_not_say_which_of_two_leaders_works() {
    let screen = render_plain_text(&open_note("minority-leader", 2), 80, 24);
    let header = screen.lines().next().unwrap();
    assert!(header.contains("★ S1") && header.contains("★ S3"), "{header}");
}

#[test]
fn the_answer_of_the_lecture_is_shown_alone_and_then_above_the_next_question() {
    let mut keyboard = open_note("election", 2);
    keyboard.skip_next_step();

    let screen = render_plain_text(&keyboard, 80, 24);
    assert!(screen.contains("▌ 3, counting its own vote."), "{screen}");

    let note = &page_data(&keyboard)["note"]["text"];
    assert!(note.as_str().unwrap().contains("?\n3, counting"), "{note}");

    let screen = render_plain_text(keyboard.pass_result(), 80, 24);
    assert!(
        screen.contains("▌ n sends the leader a value.") && screen.contains("▌ 3, counting"),
        "{screen}"
    );

    // A question with an answer of its own needs no second one.
    let screen = render_plain_text(keyboard.page_down(2), 80, 24);
    assert!(!screen.contains("When S3 knows"), "{screen}");
}

#[test]
fn a_note_does_not_turn_to_a_text_that_the_user_has_made_false() {
    for (scene, number, script) in [
        ("election", 1, "elect 1; wait 200ms"),
        ("election", 4, "crash 1; wait 100ms"),
        (
            "behind-compaction",
            1,
            "restart 3; x=1; x=2; x=3; x=4; wait 200ms",
        ),
        (
            "disruptive-server",
            1,
            "heal; elect 2; wait 50ms; elect 1; wait 50ms; elect 2; wait 50ms; elect 1; wait 50ms",
        ),
        ("lost-entry", 1, "elect 2; wait 500ms; write 2 x=1; wait 200ms"),
        ("single-server-bug", 2, "write 2 x=1; wait 200ms"),
        ("stale-read", 2, "heal; write 2 x=2; wait 200ms"),
    ] {
        let mut keyboard = open_note(scene, number);
        run_script(&mut keyboard, script);
        assert_eq!(note_number(&keyboard), number, "{scene}: {script}");
    }
}
