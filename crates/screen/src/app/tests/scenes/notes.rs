//! Notes and first steps.

use crate::app::tests::*;
use crate::state::view::Notes;

fn current_note_index(keyboard: &Keyboard) -> usize {
    keyboard.app.frame_input().view.notes.current
}

#[test]
fn first_steps_advance_when_the_user_follows_them() {
    let mut keyboard = Keyboard::new(5, 1);
    let note_text = |keyboard: &Keyboard| {
        let notes = &keyboard.app.frame_input().view.notes;
        notes.steps[notes.current].text.clone()
    };
    assert!(note_text(&keyboard).starts_with("Five servers, no leader."));
    keyboard
        .press("Space")
        .type_text(":speed 10")
        .press("Enter")
        .wait(2_000);
    let leader = leader_id(&keyboard);
    assert!(
        note_text(&keyboard).starts_with(&format!("{leader} leads term 1.")),
        "{}",
        note_text(&keyboard)
    );
    keyboard.press("n");
    assert!(
        note_text(&keyboard).starts_with(&format!("{leader} leads term 1.")),
        "the value is on no other server yet"
    );
    keyboard.wait(200);
    assert!(note_text(&keyboard).contains("to see why"));
    keyboard.press("Enter").wait(99);
    assert!(note_text(&keyboard).contains("to see why"));
    keyboard.press("Esc");
    assert!(note_text(&keyboard).contains("crash the leader"));
    keyboard.press("c").wait(33);
    assert!(note_text(&keyboard).contains(&format!("restart {leader}")));
    keyboard.press("r");
    assert!(note_text(&keyboard).contains("partition"));
    keyboard.press("p Enter");
    assert!(note_text(&keyboard).contains("heal"));
    keyboard.press("PgUp").wait(99);
    assert!(
        note_text(&keyboard).contains("crash the leader"),
        "an earlier hint stays while the user reads it"
    );
    keyboard.press("Esc");
    assert!(keyboard.app.frame_input().view.notes.hidden);
}

#[test]
fn a_note_hides_its_answer_until_the_user_advances() {
    let asks = SceneNote {
        answer: Some("S3".to_owned()),
        ..SceneNote::from("Who wins?")
    };
    let mut notes = Notes {
        steps: vec![asks, "Run it".into()],
        ..Notes::default()
    };
    let note_text = |notes: &Notes| notes.steps[notes.current].shown(notes.is_answered).to_owned();
    assert_eq!(note_text(&notes), "Who wins?");
    let turned = [
        (TimeDirection::Forward, "S3"),
        (TimeDirection::Back, "Who wins?"),
        (TimeDirection::Forward, "S3"),
        (TimeDirection::Forward, "Run it"),
        (TimeDirection::Forward, "Run it"),
        (TimeDirection::Back, "Who wins?"),
    ];
    for (step, expected) in turned {
        notes.turn(step);
        assert_eq!(note_text(&notes), expected);
    }
}

#[test]
fn a_step_advances_when_its_condition_is_met() {
    let mut keyboard = Keyboard::new(3, 1);
    let waits = SceneNote {
        until: Some("you crash and S1 is down".parse().unwrap()),
        ..SceneNote::from("Crash S1")
    };
    keyboard.app.show_steps(vec![waits, "So".into()]);
    keyboard.press("2 c").wait(99);
    assert_eq!(current_note_index(&keyboard), 0, "another one is down");
    keyboard.press("1 c").wait(99);
    assert_eq!(current_note_index(&keyboard), 1);
    keyboard.press("PgUp").wait(99);
    assert_eq!(current_note_index(&keyboard), 0, "the user returned to this step");
}

#[test]
fn a_step_still_waits_if_the_user_has_looked_at_later_ones() {
    let mut keyboard = Keyboard::new(3, 1);
    let waits = SceneNote {
        until: Some("a leader".parse().unwrap()),
        ..SceneNote::from("Run to an election")
    };
    keyboard
        .app
        .show_steps(vec![waits, "And now?".into(), "The end".into()]);
    keyboard.page_down(2);
    assert_eq!(current_note_index(&keyboard), 2);
    keyboard.press("PgUp").wait(99).press("PgUp").wait(99);
    assert_eq!(current_note_index(&keyboard), 0);
    keyboard.press("Space").wait(20_000);
    assert_eq!(current_note_index(&keyboard), 1);
}

/// The note may ask for a prediction, so the user needs time to read it.
#[test]
fn time_pauses_when_a_note_advances_automatically() {
    let mut keyboard = Keyboard::new(3, 1);
    let waits = SceneNote {
        until: Some("a leader".parse().unwrap()),
        ..SceneNote::from("Run to an election")
    };
    keyboard.app.show_steps(vec![waits, "And now?".into()]);
    let view = |keyboard: &Keyboard| {
        let view = keyboard.app.frame_input().view;
        (view.notes.current, view.pace)
    };
    keyboard.press("Space").wait(20_000);
    assert_eq!(view(&keyboard), (1, Pace::Paused));
    assert_eq!(keyboard.app.cluster().leaders().len(), 1);
    keyboard.press("Space");
    assert_eq!(view(&keyboard), (1, Pace::Running));
}

#[test]
fn first_steps_end_when_the_user_has_gone_past_them() {
    for keys in ["p Enter", "2 c", "n t", "n w", "n n n n n n n n n"] {
        let mut keyboard = Keyboard::with_leader(5, 1);
        let (before, last) = keys.rsplit_once(' ').unwrap();
        assert!(keyboard.press(before).app.has_first_steps(), "{keys}");
        assert!(
            keyboard.press(last).app.frame_input().view.notes.steps.is_empty(),
            "{keys}"
        );
    }
}

#[test]
fn first_steps_end_when_a_rule_is_broken() {
    let mut keyboard = Keyboard::new(5, 1);
    assert!(keyboard.app.has_first_steps());

    keyboard.type_text(":break one-vote-per-term").press("Enter");
    assert!(!keyboard.app.has_first_steps());
}

impl App {
    /// Replaces the notes, as if a save with these steps was opened.
    fn show_steps(&mut self, steps: Vec<SceneNote>) {
        self.navigator.activity = UserActivity::default();
        self.workspace.view.notes = Notes::from_steps(steps);
    }
}
