//! "Can this happen?" and the quiz, at 80×24.

use raft_play_files::possible::plain_state;
use raft_play_screen::state::course::ParagraphKind;

use crate::learner::Learner;

fn state(learner: &Learner) -> String {
    plain_state(learner.app.scene().snapshot)
        .expect("the cluster is plain")
        .to_string()
}

/// Plays a run to its last note.
fn watch(learner: &mut Learner) {
    for _ in 0..2_000 {
        let notes = &learner.app.scene().view.notes;
        if notes.current + 1 == notes.steps.len() {
            return;
        }
        learner.run(1);
    }
    panic!("the run does not end:\n{}", learner.screen());
}

#[test]
fn a_yes_opens_a_branch_whose_notes_lead_to_the_goal() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .command("logs - / 2 / 1 1 3 / 1 4 / 1 4")
        .sees(&["This state is possible"]);
    let before = state(&learner);
    learner
        .command("possible entry 1 of term 1 lost")
        .sees(&["Yes. S", "PgDn plays the run"]);
    assert_eq!(
        (state(&learner), learner.app.scene().journey.branches.len()),
        (before, 2)
    );
    // The notes and the branch are still there on the next day.
    learner.app.leave().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.command("open last").app.catch_up();
    assert!(learner.app.scene().view.notes.steps.len() > 3);
    watch(&mut learner);
    let cluster = learner.app.scene().snapshot;
    assert!(
        cluster
            .nodes
            .iter()
            .all(|node| node.log.iter().all(|(_, entry)| entry.term.number() != 1))
    );
    assert!(cluster.broken.is_empty());
}

#[test]
fn a_state_gets_a_run_from_empty_logs() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.command("logs 1 1 2 / 1 / 1 3").command("possible");
    assert_eq!(state(&learner), "- t0 / - t0 / - t0");
    watch(&mut learner);
    assert!(
        state(&learner)
            .replace(" c1", "")
            .starts_with("1 1 2 t3 / 1 t3 / 1 3 t3"),
        "{}",
        state(&learner)
    );
}

#[test]
fn a_running_cluster_is_asked_at_the_cursor() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .run(40)
        .press("n")
        .run(10)
        .press("e")
        .press("L")
        .sees(&["disappear from all logs? Never. All servers have entry 2"]);
    learner
        .press("Esc")
        .press("p")
        .press("Enter")
        .press("n")
        .run(1)
        .press("e")
        .press("L")
        .sees(&["entry 3 of term 1 disappear from all logs? Yes."]);
    watch(&mut learner);
    assert!(!learner.words().contains("1 x=2"));
}

#[test]
fn each_edit_is_judged_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.command("logs 1 1 / 1 / 1").press("1").press("e");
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
        assert_eq!(state(&learner), logs);
        assert!(learner.toast().contains(verdict), "{logs}: {}", learner.toast());
    }
}

#[test]
fn the_first_edit_keeps_the_running_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.run(40).press("n").run(10);
    let hash = learner.app.scene().snapshot.trace_hash;
    learner
        .press("e")
        .press("a")
        .sees(&["Your cluster is saved as `previous`"]);
    learner
        .press("a")
        .press("d")
        .press("Esc")
        .command("open previous");
    assert_eq!(learner.app.scene().snapshot.trace_hash, hash);
}

#[test]
fn an_impossible_start_opens_with_a_warning_and_gets_the_blame() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    assert!(!learner.command("open figure-7").toast().contains("can't reach"));
    learner
        .command("open figure-7@2")
        .sees(&["Term 7 had a leader, so 4 of 7", "Set `term: 7` for S2 S3."]);
    learner
        .command("logs 1 2 4 c2 / 1 2 / 1 2 / 1 / 1 3")
        .command("freeze 1")
        .command("fire-timer 5");
    while learner.app.scene().view.violation.is_none() {
        learner.run(1);
    }
    learner.sees(&["Leader Completeness. The cause is the impossible start, not Raft."]);
}

#[test]
fn nothing_is_answered_during_a_task_or_an_open_question() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .command("open task two-down")
        .command("possible S1 leads next")
        .sees(&["off during a task"]);
    learner
        .command("open figure-8")
        .command("possible S5 leads next")
        .sees(&["while a question is open"]);
    learner
        .press("PgDn")
        .command("possible S5 leads next")
        .sees(&["Yes. S5 wins term 5"]);
}

#[test]
fn a_wrong_answer_in_the_quiz_leads_to_the_run_that_refutes_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.command("quiz 1");
    let (mut screens, mut wrong) = (Vec::new(), 0);
    while learner.panel().quiz == Some(1) {
        let (number, before) = (learner.panel().chapter.0, learner.screen());
        assert_eq!(learner.panel().step, (1, 1));
        let is_wrong = learner.press("2").panel().paragraphs[1].kind == ParagraphKind::Wrong;
        wrong += usize::from(is_wrong);
        assert_eq!(learner.panel().next.unwrap().label == "See the run", is_wrong);
        screens.extend((number == 2).then_some(before));
        while learner.panel().chapter.0 == number {
            screens.extend((number == 2).then(|| learner.screen()));
            let panel = learner.panel();
            assert!(
                panel
                    .paragraphs
                    .iter()
                    .all(|paragraph| learner.words().contains(&paragraph.text)),
                "{}",
                learner.screen()
            );
            learner.press("Enter");
            while learner.app.runs() {
                learner.frame();
            }
            assert_eq!(learner.toast(), "");
        }
    }
    assert!((3..=7).contains(&wrong));
    assert!(!folder.path().join("state/course.ron").exists());
    insta::assert_snapshot!(screens.join("\n\n"));
}

#[test]
fn the_list_of_rules_opens_a_story_and_all_answers_fit_on_the_screen() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.press("b").press("Down").press("?");
    learner.sees(&["This rule is off: A leader counts copies only"]);
    learner
        .command("logs A: 1 2 4 / B: 1 2 / C: 1 2 / D: 1 / E: 1 3")
        .sees(&["5 E ● follower"]);
    learner
        .command("possible all")
        .sees(&["D can't lead next", "Entry 3 of term 4: open"]);
}

#[test]
fn each_question_of_a_quiz_fits_with_its_answer() {
    let folder = tempfile::tempdir().unwrap();
    for seed in ["g2-1", "g2-2-hard", "g2-3-hard-without"] {
        let mut learner = Learner::new(folder.path());
        learner.command(&format!("quiz {seed}"));
        for item in seed.parse::<raft_play_files::quiz::Plan>().unwrap().items(10) {
            learner.sees(&[&item.text, item.choices.last().unwrap()]);
            learner
                .press(&(item.right + 1).to_string())
                .sees(&["Right", &item.reason])
                .press("Enter");
        }
    }
}
