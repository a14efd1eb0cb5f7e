//! "Can this happen?" and the quiz, at 80×24.

use raft_play_files::teaching::possible::plain_state;
use raft_play_screen::state::course::ParagraphKind;

use crate::learner::Learner;

/// Returns the cluster in the notation of the `logs` command, e.g. `1 2 t2 / 1 t1 / 1 t1`.
fn format_logs(learner: &Learner) -> String {
    plain_state(learner.app.cluster())
        .expect("the cluster is plain")
        .to_string()
}

fn run_to_last_note(learner: &mut Learner) {
    for _ in 0..2_000 {
        let notes = &learner.app.frame_input().view.notes;
        if notes.current + 1 == notes.steps.len() {
            return;
        }
        learner.run_frames(1);
    }
    panic!("the run does not end:\n{}", learner.screen());
}

#[test]
fn a_yes_opens_a_branch_whose_notes_lead_to_the_goal() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("logs - / 2 / 1 1 3 / 1 4 / 1 4")
        .assert_shows(&["This state is possible"]);
    let before = format_logs(&learner);
    learner
        .send_command("possible entry 1 of term 1 lost")
        .assert_shows(&["Yes. S", "PgDn plays the run"]);
    assert_eq!(
        (
            format_logs(&learner),
            learner.app.frame_input().history_position.branches.len()
        ),
        (before, 2)
    );

    // The notes and the branch survive a restart of the program.
    learner.app.leave().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.send_command("open last").app.catch_up();
    assert!(learner.app.frame_input().view.notes.steps.len() > 3);
    run_to_last_note(&mut learner);
    let cluster = learner.app.cluster();
    assert!(
        cluster
            .nodes
            .iter()
            .all(|node| node.log.iter().all(|(_, entry)| entry.term.number() != 1))
    );
    assert!(cluster.broken.is_empty());
}

#[test]
fn possible_finds_a_run_from_empty_logs_to_the_state() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("logs 1 1 2 / 1 / 1 3")
        .send_command("possible");
    assert_eq!(format_logs(&learner), "- t0 / - t0 / - t0");
    run_to_last_note(&mut learner);
    assert!(
        format_logs(&learner)
            .replace(" c1", "")
            .starts_with("1 1 2 t3 / 1 t3 / 1 3 t3"),
        "{}",
        format_logs(&learner)
    );
}

#[test]
fn a_question_about_a_running_cluster_uses_the_entry_at_the_cursor() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .run_frames(40)
        .press("n")
        .run_frames(10)
        .press("e")
        .press("L")
        .assert_shows(&["disappear from all logs? Never. All servers have entry 2"]);
    learner
        .press("Esc")
        .press("p")
        .press("Enter")
        .press("n")
        .run_frames(1)
        .press("e")
        .press("L")
        .assert_shows(&["entry 3 of term 1 disappear from all logs? Yes."]);
    run_to_last_note(&mut learner);
    assert!(!learner.screen_words().contains("1 x=2"));
}

#[test]
fn each_edit_is_judged_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.send_command("logs 1 1 / 1 / 1").press("1").press("e");
    for (key, logs, verdict) in [
        ("+", "1 2 t2 / 1 t1 / 1 t1", "Set `t2` for S2."),
        ("Down", "1 2 t2 / 1 t1 / 1 t1", ""),
        ("Home", "1 2 t2 / 1 t1 / 1 t1", ""),
        ("+", "1 2 t2 / 1 t2 / 1 t1", "is possible"),
        ("a", "1 2 t2 / 1 1 t2 / 1 t1", "S2 had a more up-to-date log"),
        ("c", "1 2 t2 / 1 1 t2 c2 / 1 t1", "only 1 of 3"),
        ("d", "1 2 t2 / 1 t2 c1 / 1 t1", "is possible"),
    ] {
        learner.press(key);
        assert_eq!(format_logs(&learner), logs);
        assert!(learner.toast().contains(verdict), "{logs}: {}", learner.toast());
    }
}

#[test]
fn the_first_edit_saves_the_running_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.run_frames(40).press("n").run_frames(10);
    let hash = learner.trace_hash();
    learner
        .press("e")
        .press("a")
        .assert_shows(&["Your cluster is saved as `previous`"]);
    learner
        .press("a")
        .press("d")
        .press("Esc")
        .send_command("open previous");
    assert_eq!(learner.trace_hash(), hash);
}

#[test]
fn an_impossible_start_opens_with_a_warning_and_gets_the_blame() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    assert!(
        !learner
            .send_command("open figure-7")
            .toast()
            .contains("can't reach")
    );
    learner
        .send_command("open figure-7@2")
        .assert_shows(&["Term 7 had a leader, so 4 of 7", "Set `term: 7` for S2 S3."]);
    learner
        .send_command("logs 1 2 4 c2 / 1 2 / 1 2 / 1 / 1 3")
        .send_command("freeze 1")
        .send_command("fire-timer 5");
    while learner.app.frame_input().view.violation.is_none() {
        learner.run_frames(1);
    }
    learner.assert_shows(&["Leader Completeness. The cause is the impossible start, not Raft."]);
}

#[test]
fn nothing_is_answered_during_a_task_or_an_open_question() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("open task two-down")
        .send_command("possible S1 leads next")
        .assert_shows(&["off during a task"]);
    learner
        .send_command("open figure-8")
        .send_command("possible S5 leads next")
        .assert_shows(&["while a question is open"]);
    learner
        .press("PgDn")
        .send_command("possible S5 leads next")
        .assert_shows(&["Yes. S5 wins term 5"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_wrong_answer_in_the_quiz_leads_to_the_run_that_refutes_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.send_command("quiz 1");
    let mut screens = Vec::new();
    let mut wrong_answers = 0;
    while learner.panel().quiz == Some(1) {
        let number = learner.panel().chapter.0;
        let before = learner.screen();
        assert_eq!(learner.panel().step, (1, 1));
        let is_wrong = learner.press("2").panel().paragraphs[1].kind == ParagraphKind::Wrong;
        if is_wrong {
            wrong_answers += 1;
        }
        assert_eq!(learner.panel().next.unwrap().label == "See the run", is_wrong);
        if number == 2 {
            screens.push(before);
        }

        while learner.panel().chapter.0 == number {
            if number == 2 {
                screens.push(learner.screen());
            }
            let panel = learner.panel();
            assert!(
                panel
                    .paragraphs
                    .iter()
                    .all(|paragraph| learner.screen_words().contains(&paragraph.text)),
                "{}",
                learner.screen()
            );
            learner.press("Enter");
            learner.wait_until_paused();
            assert_eq!(learner.toast(), "");
        }
    }
    assert!((3..=7).contains(&wrong_answers));
    assert!(!folder.path().join("state/course.ron").exists());
    insta::assert_snapshot!(screens.join("\n\n"));
}

#[test]
fn the_list_of_rules_opens_a_story_and_all_answers_fit_on_the_screen() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.press("b").press("Down").press("?");
    learner.assert_shows(&["This rule is off: A leader counts copies only"]);
    learner
        .send_command("logs A: 1 2 4 / B: 1 2 / C: 1 2 / D: 1 / E: 1 3")
        .assert_shows(&["5 E ● follower"]);
    learner
        .send_command("possible all")
        .assert_shows(&["D can't lead next", "Entry 3 of term 4: open"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_question_of_a_quiz_fits_with_its_answer() {
    let folder = tempfile::tempdir().unwrap();
    for seed in ["g2-1", "g2-2-hard", "g2-3-hard-without"] {
        let mut learner = Learner::new(folder.path());
        learner.send_command(&format!("quiz {seed}"));
        for item in seed
            .parse::<raft_play_files::teaching::quiz::Plan>()
            .unwrap()
            .items(10)
        {
            learner.assert_shows(&[&item.text, item.choices.last().unwrap()]);
            learner
                .press(&(item.right + 1).to_string())
                .assert_shows(&["Right", &item.reason])
                .press("Enter");
        }
    }
}

#[test]
fn edited_logs_have_only_the_votes_that_they_imply() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let count_votes = |learner: &Learner| {
        let nodes = &learner.app.cluster().nodes;
        nodes.iter().filter(|node| node.vote.is_some()).count()
    };

    learner.send_command("logs 1 t2 / 1 2 t2 / 1 t2");
    assert_eq!(count_votes(&learner), 0);

    // From term 1, S1 could win term 2.
    learner.press_keys("1 e Home -");
    assert_eq!(format_logs(&learner), "1 t1 / 1 2 t2 / 1 t2");
    assert_eq!(count_votes(&learner), 2);
    assert!(learner.toast().contains("S2 S3 start with a vote for S2"));

    learner.press("+");
    assert_eq!(format_logs(&learner), "1 t2 / 1 2 t2 / 1 t2");
    assert_eq!(count_votes(&learner), 0);
}
