//! The screen gives the true reason for an outcome, even if other active faults suggest a wrong one.

use crate::app::tests::{
    explanation_steps, headline_text, play_script, render_screen, run_script, story_row_texts,
};
use crate::draw::inspector::node::answer_server_questions;
use crate::testing::Keyboard;

/// Returns all texts that can give a reason: the toast, the headline, the inspector's answers, the
/// Story's rows, and the explanation of the latest row.
fn collect_reason_texts(mut keyboard: Keyboard) -> String {
    let input = keyboard.app.frame_input();
    let mut texts = vec![keyboard.toast().to_owned(), headline_text(&keyboard)];
    for node in &input.cluster.nodes {
        let answers = answer_server_questions(node, &input, "").into_iter();
        texts.extend(answers.map(|(question, answer)| format!("{question} {answer}")));
    }
    texts.extend(story_row_texts(&keyboard));

    keyboard.press("Enter");
    let chain = keyboard.app.frame_input().view.chain_of_causes().unwrap();
    texts.extend(chain.steps.iter().map(|step| step.text.clone()));
    texts.extend(chain.verdict.clone());
    texts.join("\n")
}

/// Each case has a script, a text that must appear after it, and a text that must not.
fn assert_reasons(cases: &[(&str, &str, &str)]) {
    let mut failures = Vec::new();
    for (lines, right, wrong) in cases {
        let texts = collect_reason_texts(play_script(lines));
        if !texts.contains(right) || texts.contains(wrong) {
            failures.push(format!("> {lines}\n{texts}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn a_failed_election_names_what_became_of_its_votes() {
    assert_reasons(&[
        (
            "latency 200; disk 1 20; crash 5; wait 3s",
            "the network is too slow",
            "slow disk",
        ),
        (
            "disk 4 900",
            "before its disk has saved its own vote",
            "S1 S2 S3 S4 S5 would be heard",
        ),
        ("loss 30%; tie; wait 600ms", "split the vote", "too many messages"),
        (
            "break step-down-on-higher-term; crash 5; wait 5s",
            "step-down-on-higher-term is off",
            "unlikely",
        ),
        (
            "freeze 5; wait 600ms; crash 4,1; wait 2s",
            "No working leader",
            "S5 leads term 1",
        ),
    ]);
}

#[test]
fn a_waiting_write_names_what_became_of_its_messages() {
    assert_reasons(&[
        (
            "crash 1,2; disk 3 900; latency 4>5 200; x=1; wait 150ms",
            "its slow disk",
            "network is slow",
        ),
        (
            "crash 1; disk 3 900; latency 4>5 200; x=1; wait 150ms",
            "network is slow",
            "its slow disk",
        ),
        (
            "reroute on; cut 5>3; read 3 x; wait 100ms",
            "or the answer has not arrived",
            "It is pending.",
        ),
        (
            "loss 1%; disk 900; write x=1; wait 500ms",
            "slow disk",
            "lost, and",
        ),
        (
            "cut 1>5; cut 2>5; cut 3>5; write x=1; wait 300ms",
            "S5 hears only S4",
            "can reach only",
        ),
        (
            "cut 1>5; cut 2>5; cut 3>5; write x=1; wait 300ms",
            "committed? it has 5 copies",
            "confirmed cop",
        ),
    ]);

    let lines = "figure-2 on; wait 500ms; isolate 5; write 5 x=1; wait 1s; heal; wait 2s";
    let mut keyboard = Keyboard::new(5, 42);
    run_script(&mut keyboard, lines);
    keyboard.press("Enter ← ←");
    let verdict = keyboard
        .app
        .frame_input()
        .view
        .chain_of_causes()
        .unwrap()
        .verdict
        .clone()
        .unwrap();
    assert!(verdict.contains("no server sends it"), "{verdict}");
}

#[test]
fn the_inspector_promises_no_win_while_elections_fail() {
    for lines in [
        "latency 400ms; wait 3s",
        "disk 400; wait 3s",
        "wait 500ms; loss 100%; x=1; wait 2s",
    ] {
        let mut keyboard = Keyboard::new(3, 1);
        run_script(&mut keyboard, lines);
        let texts = collect_reason_texts(keyboard);
        assert!(
            texts.contains("Can S2 win an election now? no"),
            "> {lines}\n{texts}"
        );
    }
}

#[test]
fn a_command_in_the_story_of_the_screen_has_its_colon() {
    let screen = render_screen(&mut play_script("isolate 2; isolate 3"), 160, 50);
    assert!(screen.contains(":partition 1,4,5|2|3"), "{screen}");
}

#[test]
fn an_action_reports_its_side_effects() {
    assert_reasons(&[
        (
            "isolate 2; isolate 3",
            "You cut S3 off, which reconnects S2",
            "reconnects S3",
        ),
        ("isolate 2; isolate 3", "(partition 1,4,5|2|3", "reconnects S1"),
        (
            "partition 1,2|3,4,5; partition 1|2|3,4,5",
            "You partition S1 | S2",
            "reconnects",
        ),
        (
            "disk 1 400; disk 10",
            "replaces the setting of S1",
            "setting of S2",
        ),
        (
            "timeout 3ms; wait 1s; heal all",
            ":timeout 150..300",
            "No fault is on",
        ),
        ("freeze 4; transfer 4; wait 1s", "to S4: started", "S4: ok"),
        ("heal all", "No fault is on", ":timeout"),
    ]);
}

#[test]
fn a_chain_names_the_fault_that_has_acted() {
    let explain = |lines| explanation_steps(play_script(lines).press("Enter")).join("\n");
    for (lines, step) in [
        ("isolate 5; x=1; isolate 1; isolate 2; wait 1s", "You cut S2 off"),
        ("reroute on; cut 3>5; read 3 x; wait 2s", "got no answer from S5"),
        (
            "checkquorum on; crash 1; disk 2 900; disk 3 900; x=1; wait 200ms",
            "a sync takes 900 ms",
        ),
        (
            "timeout 200; latency 10; wait 100ms; crash 5; tie; wait 2s",
            "You set election timeouts",
        ),
        (
            "crash 1,2; reconfigure 1,2,5; wait 200ms; x=1; wait 300ms",
            "You set the voters",
        ),
    ] {
        assert!(explain(lines).contains(step), "> {lines}\n{}", explain(lines));
    }
}

#[test]
fn a_pending_write_shows_its_current_reason() {
    let mut keyboard = play_script("crash 1,2,3; x=1; wait 500ms; disk 1 2000; restart 1; wait 500ms");
    let screen = render_screen(&mut keyboard, 120, 36);
    assert!(
        screen.contains("now: a server must first wait") && !screen.contains("only S4"),
        "{screen}"
    );
}

#[test]
fn a_small_story_shows_the_newest_outcome() {
    let writes = "x=1; wait 100ms; ".repeat(10);
    let mut keyboard = play_script(&format!("compact 4; crash 1; {writes}restart 1; wait 1s"));

    let screen = render_screen(&mut keyboard, 80, 24);
    assert!(screen.contains("S1 catches up from a snapshot"), "{screen}");
}
