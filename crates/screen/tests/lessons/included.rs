//! The included lectures are ready for a class, and no picture answers a question.

use raft_play_files::__private::slides::{included_text, lecture_names};
use raft_play_screen::__private::lesson::overflows;
use raft_play_screen::app::NextTurn;
use raft_play_screen::state::opening::Opening;

use super::{presents, read, turn};
use crate::learner::Learner;

#[test]
fn both_long_lectures_fit_and_have_short_slides_with_notes() {
    for name in ["raft-basics", "raft-in-practice"] {
        let lecture = read(included_text(name).unwrap());
        assert_eq!(lecture.findings, []);
        assert_eq!(overflows(&lecture), []);

        for slide in lecture.parts.iter().flat_map(|part| &part.slides) {
            let text = &slide.note.show;
            let words = text
                .split_whitespace()
                .filter(|word| word.contains(char::is_alphabetic));
            assert!(words.count() <= 50 && !slide.note.say.is_empty(), "{text}");
        }
    }
}

#[test]
fn no_lecture_foretells_a_loss_before_it_asks() {
    let folder = tempfile::tempdir().unwrap();
    for name in lecture_names() {
        let mut teacher = Learner::opens(folder.path(), Opening::Lecture(name.to_owned(), (1, 1)), None);
        while teacher.app.next_turn() != Some(NextTurn::End) {
            let before = teacher.words();
            turn(&mut teacher, false);

            if teacher.app.scene().view.notes.ask() {
                let both = before + &teacher.words();
                assert!(!both.contains("will be lost)"), "{name}: {both}");
                assert!(!teacher.words().contains(" ≠ "), "{name}: {both}");
            }
        }
    }
}

#[test]
fn a_verdict_waits_only_for_questions_about_its_own_cluster() {
    const DOOMED: &str = "## A\n```raft\nnodes 3\nelect 1\nisolate 1\nwrite S1 x=8\nelect 2\n\
                          until commit 2 at S3\n```\nTwo leaders.\n\n";
    const QUESTION: &str = "Is it kept?\n- [ ] Yes\n- [x] No\n```raft\nwait 1s\n```\nIt is not.";

    let folder = tempfile::tempdir().unwrap();
    for (rest, is_shown) in [
        (String::new(), true),
        (QUESTION.to_owned(), false),
        (format!("## B\n{QUESTION}"), false),
        (format!("## B\n```raft\nnodes 3\n```\n{QUESTION}"), true),
    ] {
        let screen = presents(folder.path(), format!("{DOOMED}{rest}")).words();
        for verdict in ["stale)", "lost)"] {
            assert_eq!(screen.contains(verdict), is_shown, "{rest}: {screen}");
        }
    }
}

#[test]
fn a_scene_in_a_lecture_hides_the_commit_index_that_it_asks_for() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = presents(folder.path(), "## A\n```raft\nopen figure-8\n```");
    while !teacher.words().contains("committed?") {
        assert_ne!(teacher.app.next_turn(), Some(NextTurn::End));
        turn(&mut teacher, false);
    }
    teacher.sees(&["leader 4 ?"]);
}

#[test]
fn the_list_of_files_begins_with_a_lecture() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = presents(folder.path(), "```raft\nnodes 3\n```\nA");
    teacher
        .press("o")
        .press("Enter")
        .sees(&["How several servers act as one"]);
}
