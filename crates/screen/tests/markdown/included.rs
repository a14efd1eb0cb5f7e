//! The included lectures are ready for a class, and no picture gives away an answer.

use std::time::Duration;

use raft_play_files::save::SaveFolders;
use raft_play_files::teaching::slides::{find_included_lecture_text, lecture_names};
use raft_play_screen::app::NextTurn;
use raft_play_screen::app::handout::handout;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::files::ScreenFiles;
use raft_play_screen::store::markdown::find_overflowing_slides;
use raft_simulator::playground::HostKind;

use super::{compile_markdown, current_slide, go_to_next_slide, present_lecture, present_markdown};
use crate::learner::{FRAME, Learner};

/// Presses `PgDn`, and returns the wall time for which the slide plays.
fn time_next_slide(teacher: &mut Learner) -> Duration {
    teacher.send_command("speed auto").press("PgDn");

    let mut duration = Duration::ZERO;
    while teacher.app.is_playing_note() {
        teacher.advance_frame();
        duration += FRAME;
    }
    duration
}

fn assert_slides_play_for_at_most_fifteen_seconds(names: impl IntoIterator<Item = &'static str>) {
    let folder = tempfile::tempdir().unwrap();
    let mut too_long = Vec::new();
    for name in names {
        let mut teacher = present_lecture(folder.path(), name);
        while teacher.app.next_turn() != Some(NextTurn::End) {
            let slide = teacher.app.position();
            let duration = time_next_slide(&mut teacher);
            if duration > Duration::from_secs(15) {
                too_long.push((slide, duration));
            }
        }
    }
    assert_eq!(too_long, []);
}

#[test]
fn no_slide_of_a_short_lecture_plays_for_too_long() {
    assert_slides_play_for_at_most_fifteen_seconds(["log-repair"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_slide_plays_for_more_than_fifteen_seconds() {
    assert_slides_play_for_at_most_fifteen_seconds(lecture_names());
}

#[test]
fn the_heartbeats_of_a_read_can_be_watched() {
    let folder = tempfile::tempdir().unwrap();
    let opening = Opening::Lecture("raft-in-practice".to_owned(), (15, 1));

    let duration = time_next_slide(&mut Learner::from_opening(folder.path(), opening, None));
    assert!(duration > Duration::from_secs(3), "{duration:?}");
}

#[test]
fn a_student_gets_the_story_only_after_the_answer() {
    let folder = tempfile::tempdir().unwrap();
    let mut student = Learner::from_opening(folder.path(), Opening::Name("raft-basics".to_owned()), None);

    let screen = student.send_command("notes 18.1").screen_words();
    assert!(
        screen.contains("What becomes of it?") && !screen.contains("lost"),
        "{screen}"
    );

    go_to_next_slide(&mut student, false);
    student.assert_shows(&["It is deleted", "Story"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_term_is_explained_before_a_picture_shows_it() {
    let folder = tempfile::tempdir().unwrap();
    for name in ["raft-basics", "raft-in-practice"] {
        let mut teacher = present_lecture(folder.path(), name);
        let mut unexplained = vec!["no-op", "learner", "pre-candidate", "snapshot", "session", "x+a"];
        if name == "raft-basics" {
            unexplained.extend(["follower", "candidate", "commit", "stale", "nextIndex"]);
        }

        while teacher.app.next_turn() != Some(NextTurn::End) {
            let text = go_to_next_slide(&mut teacher, false).text;
            unexplained.retain(|word| !text.contains(word));

            let screen = teacher.screen_words();
            assert!(!unexplained.iter().any(|word| screen.contains(word)), "{screen}");
        }
    }
}

#[test]
fn both_long_lectures_fit_and_have_short_slides_with_notes() {
    for name in ["raft-basics", "raft-in-practice"] {
        let lecture = compile_markdown(find_included_lecture_text(name).unwrap());
        assert_eq!(lecture.findings, []);
        assert_eq!(find_overflowing_slides(&lecture), []);

        for slide in lecture.parts.iter().flat_map(|part| &part.slides) {
            let text = &slide.note.show;
            let words = text
                .split_whitespace()
                .filter(|word| word.contains(char::is_alphabetic));
            assert!(words.count() <= 50 && !slide.note.say.is_empty(), "{text}");
        }
    }
}

/// Goes to a slide such as `13.2`, and returns its text.
fn show_slide(teacher: &mut Learner, number: &str) -> String {
    teacher.send_command(&format!("notes {number}"));
    teacher.app.catch_up();
    teacher.assert_shows(&[&format!(" {number}")]);
    current_slide(teacher).text
}

#[test]
fn the_cluster_shows_the_state_machine_and_both_majorities() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_lecture(folder.path(), "raft-basics");

    for (number, state) in [("3.2", "x=1 y=2"), ("3.3", "x=3 y=2")] {
        show_slide(&mut teacher, number);
        let screen = teacher.screen();
        assert_eq!(screen.matches(state).count(), 3, "{screen}");
    }

    for number in ["5.2", "5.3"] {
        show_slide(&mut teacher, number);
        teacher.assert_shows(&["3 of 5: a majority", "S3 ● follower 1 1 1 x=1"]);
    }

    // These slides are not about the five servers of the last picture.
    for number in ["6.1", "6.2", "7.1"] {
        show_slide(&mut teacher, number);
        assert!(!teacher.screen().contains("S5"), "{}", teacher.screen());
    }
}

#[test]
fn the_second_vote_is_described_as_the_picture_shows_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_lecture(folder.path(), "raft-basics");

    let text = show_slide(&mut teacher, "13.2");
    assert!(text.contains("S3 voted twice: for S2, and then for S1"), "{text}");
    teacher.assert_shows(&["S3 voted for both S2 and S1", "voted for S1"]);
    assert_eq!(teacher.screen().matches("elected by S3").count(), 2);
}

#[test]
fn the_first_election_explains_the_votes_that_it_does_not_count() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_lecture(folder.path(), "raft-basics");

    let text = show_slide(&mut teacher, "10.3");
    assert_eq!(teacher.screen().matches("voted for S3").count(), 4);
    assert!(text.contains("before the last two votes arrive"), "{text}");
}

/// In `raft-in-practice` 29.2, all servers have an entry of the leader's term, and it is still not
/// committed. So no slide may say that copies are enough.
#[test]
fn a_commit_needs_acknowledgements_in_both_lectures() {
    let folder = tempfile::tempdir().unwrap();
    for (name, numbers) in [
        ("raft-in-practice", ["2.1"].as_slice()),
        ("raft-basics", &["15.1", "33.1", "36.9"]),
    ] {
        let mut teacher = present_lecture(folder.path(), name);
        for number in numbers {
            let text = show_slide(&mut teacher, number);
            assert!(text.contains("acknowledged it"), "{text}");
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_first_lecture_ends_with_all_of_figure_2_in_one_printed_text() {
    const NAMES: &str = "currentTerm votedFor log commitIndex lastApplied nextIndex matchIndex \
        RequestVote candidateId lastLogIndex lastLogTerm voteGranted \
        AppendEntries leaderId prevLogIndex prevLogTerm entries leaderCommit success \
        Follower Candidate Leader";

    let folder = tempfile::tempdir().unwrap();
    let files = ScreenFiles::blank(
        SaveFolders::new(folder.path(), None).with_own_speaker_notes_file(),
        HostKind::Inline,
    );
    let opening = Opening::Lecture("raft-basics".to_owned(), (1, 1));
    let page = handout(opening, files, "page.html").unwrap().page();

    let (earlier_html, last_html) = page.rsplit_once("<div class=\"together\">").unwrap();
    assert!(earlier_html.contains("<h2>Raft and Paxos</h2>"));
    for name in NAMES.split_whitespace() {
        assert!(last_html.contains(name), "{name}");
    }
    for section in last_html.split("<section>").skip(1) {
        assert!(section.contains("<h2>Raft on one page</h2>"), "{section}");
        assert!(section.contains('§') || section.contains("Figure 2"), "{section}");
    }
}

fn assert_no_loss_is_revealed_early(name: &str) {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_lecture(folder.path(), name);
    while teacher.app.next_turn() != Some(NextTurn::End) {
        let before = teacher.screen_words();
        go_to_next_slide(&mut teacher, false);

        if teacher.app.frame_input().view.notes.ask() {
            let both = before + &teacher.screen_words();
            assert!(!both.contains("will be lost)"), "{name}: {both}");
            assert!(!teacher.screen_words().contains(" ≠ "), "{name}: {both}");
        }
    }
}

#[test]
fn a_short_lecture_reveals_no_loss_before_asking_about_it() {
    assert_no_loss_is_revealed_early("log-repair");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_lecture_reveals_a_loss_before_asking_about_it() {
    for name in lecture_names() {
        assert_no_loss_is_revealed_early(name);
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
        let screen = present_markdown(folder.path(), format!("{DOOMED}{rest}")).screen_words();
        for verdict in ["stale)", "lost)"] {
            assert_eq!(screen.contains(verdict), is_shown, "{rest}: {screen}");
        }
    }
}

#[test]
fn a_scene_in_a_lecture_hides_the_commit_index_that_it_asks_for() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), "## A\n```raft\nopen figure-8\n```");
    while !teacher.screen_words().contains("committed?") {
        assert_ne!(teacher.app.next_turn(), Some(NextTurn::End));
        go_to_next_slide(&mut teacher, false);
    }
    teacher.assert_shows(&["leader 4 ?"]);
}

#[test]
fn the_list_of_files_begins_with_a_lecture() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), "```raft\nnodes 3\n```\nA");
    teacher
        .press("o")
        .press("Enter")
        .assert_shows(&["How several servers act as one"]);
}
