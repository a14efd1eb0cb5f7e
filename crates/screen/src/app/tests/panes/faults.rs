//! The header shows each active fault, and `heal all` ends them all.

use crate::app::tests::{headline_text, render_screen, run_without_toasts};
use crate::testing::Keyboard;

/// Each fault's command, and the text that the header shows for it.
const FAULTS: [(&str, &str); 9] = [
    ("loss 60%", "loss 60 %"),
    ("loss 5>1 30%", "S5→S1 loss 30 %"),
    ("duplication 20%", "duplicates 20 %"),
    ("reordering 20%", "reordering 20 %"),
    ("straggling 20%", "stragglers 20 %"),
    ("latency 100..200", "delay 200 ms"),
    ("disk 2 80..90", "S2 disk 90 ms"),
    ("disk 2 fails", "S2 disk fails"),
    ("drift 3 -50%", "S3 clock 50 % slow"),
];

fn render_header(keyboard: &mut Keyboard, width: u16) -> String {
    render_screen(keyboard, width, 24)
        .lines()
        .next()
        .unwrap()
        .to_owned()
}

fn assert_header_names_fault_until_healed(command: &str, words: &str) {
    let mut keyboard = Keyboard::with_leader(5, 42);
    run_without_toasts(&mut keyboard, &[command]);
    for width in [80, 120] {
        let header = render_header(&mut keyboard, width);
        assert!(header.contains(words), "{header}");
        assert!(
            render_screen(&mut keyboard, width, 24).contains(":heal all"),
            "{command}"
        );
    }

    run_without_toasts(&mut keyboard, &["heal all"]);
    assert!(!render_header(&mut keyboard, 120).contains(words), "{command}");
}

#[test]
fn the_header_names_message_loss_until_it_is_healed() {
    let (command, words) = FAULTS[0];
    assert_header_names_fault_until_healed(command, words);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_header_names_each_fault_and_the_command_that_ends_it() {
    for (command, words) in FAULTS {
        assert_header_names_fault_until_healed(command, words);
    }
}

#[test]
fn after_all_faults_at_once_the_cluster_works_again() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    run_without_toasts(&mut keyboard, &FAULTS.map(|(command, _)| command));
    run_without_toasts(
        &mut keyboard,
        &["crash 1", "freeze 4", "isolate 5", "heal all", "speed 1", "run"],
    );

    let sentence = headline_text(keyboard.wait(1_000));
    assert!(sentence.ends_with("and can reach all voters."), "{sentence}");
    assert!(!render_screen(&mut keyboard, 120, 36).contains(":heal all"));
}

#[test]
fn the_headline_states_the_situation_in_one_sentence() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    let mut after = |lines: &[&str], millis| {
        run_without_toasts(&mut keyboard, lines);
        headline_text(keyboard.wait(millis))
    };

    assert_eq!(
        after(&["loss 100%"], 0),
        "S5 leads term 1, but can reach only 1 of 5, so it can't commit."
    );
    assert_eq!(
        after(&["loss 0%", "isolate 5", "x=2"], 0),
        "S5 leads term 1, but can reach only 1 of 5, so x=2 is pending."
    );
    let two = after(&["speed 1", "run"], 1_000);
    assert!(
        two.starts_with("Two leaders. Only S")
            && two.ends_with(" can reach a majority, so x=2 will be lost."),
        "{two}"
    );
    assert_eq!(
        after(&["crash 5", "partition 1,2|3,4|5", "crash leader"], 1_000),
        "No leader. No server is connected to a majority, so none can win."
    );
}

#[test]
fn the_headline_says_that_an_old_leader_ignores_the_new_term() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    run_without_toasts(&mut keyboard, &["speed 1", "run", "isolate 5"]);
    keyboard.wait(1_000);
    run_without_toasts(&mut keyboard, &["break step-down-on-higher-term", "heal"]);

    assert_eq!(
        headline_text(keyboard.wait(500)),
        "Two leaders. S5 ignores higher terms."
    );
}
