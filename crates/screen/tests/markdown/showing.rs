//! Slides as the audience sees them, and the links that lead to them.

use std::collections::BTreeSet;
use std::fs;

use raft_play_files::language::LineReading;
use raft_play_files::teaching::slides::{SlideAddress, pack_lecture};
use raft_play_screen::app::NextTurn;
use raft_play_screen::export::picture;
use raft_play_screen::state::action::{Action, Size};
use raft_play_screen::state::opening::Opening;
use raft_play_syntax::shell::quote_for_shell;
use raft_simulator::fuzz::Random;

use super::{THURSDAY, current_slide, go_to_next_slide, present_markdown};
use crate::learner::Learner;

const DECK: &str = include_str!("deck.md");

/// Presses `PgDn` until the lecture ends, and returns the text of each screen.
fn collect_screens(teacher: &mut Learner, width: u16, height: u16) -> Vec<String> {
    teacher.app.update(Action::Resize(Size { width, height }));
    teacher.send_command("pause");

    let mut screens = vec![picture::text(&teacher.draw(width, height))];
    loop {
        go_to_next_slide(teacher, false);
        if teacher.toast().starts_with("The lecture ends here") {
            return screens;
        }
        screens.push(picture::text(&teacher.draw(width, height)));
    }
}

/// Opens `lecture` from a share code, as a student would.
fn open_as_student(folder: &std::path::Path, lecture: &str) -> Learner {
    Learner::from_opening(
        folder,
        Opening::Code(pack_lecture(lecture, LineReading::Current).unwrap()),
        None,
    )
}

#[test]
fn an_unmodified_deck_plays_at_two_sizes() {
    for (width, height) in [(80, 24), (100, 30)] {
        let folder = tempfile::tempdir().unwrap();
        let mut teacher = present_markdown(folder.path(), DECK);
        assert_eq!(teacher.toast(), "");

        let screens =
            collect_screens(&mut teacher, width, height).join(&format!("{}\n", "=".repeat(width.into())));
        insta::assert_snapshot!(format!("deck_{width}x{height}"), screens);
    }
}

/// Returns the Markdown of a random slide whose words are `w0`, `w1` and so on, and the number of
/// those words.
fn random_slide(random: &mut Random) -> (String, usize) {
    // Each `@` stands for a word.
    const FORMS: [&str; 8] = [
        "@ @ @ @ **@** @ @ *@* @ @ @ `@` @ @ @ @ @ @ @ @ @ @",
        "- @ @ @\n  - @ @ @ @ @ @ @ @ @ @\n    1. @\n- @",
        "| @ | @ | @ |\n|-|:-:|-:|\n| @ @ @ @ @ @ @ @ @ @ @ @ | @ | @ @ |",
        "| @ | @ | @ | @ | @ | @ | @ | @ | @ | @ |\n|-|-|-|-|-|-|-|-|-|-|",
        "```\n@ @\n\n    @\n```",
        "### @ @",
        "> @ @ @\n> @",
        "漢字漢字 @ ![@](a.png) @",
    ];

    let blocks: Vec<&str> = (0..=random.below(9)).map(|_| random.one_of(&FORMS)).collect();
    let template = blocks.join("\n\n");

    let mut parts = template.split('@');
    let first = parts.next().unwrap().to_owned();
    let words: Vec<String> = parts
        .enumerate()
        .map(|(number, rest)| format!("w{number}{rest}"))
        .collect();
    (first + &words.concat(), words.len())
}

#[test]
fn a_clicker_shows_every_word_at_every_size() {
    for seed in 0..24 {
        let mut random = Random::new(seed, 0);
        let (slide, count) = random_slide(&mut random);
        let cluster = if seed % 2 == 0 {
            "```raft\nnodes 3\n```"
        } else {
            ""
        };
        let (width, height) = random.one_of(&[(40, 12), (60, 20), (80, 24), (100, 30), (200, 50)]);

        let folder = tempfile::tempdir().unwrap();
        let mut teacher = present_markdown(
            folder.path(),
            format!("---\nmarp: true\n---\n## Title\n{cluster}\n\n{slide}"),
        );
        let all_screens = collect_screens(&mut teacher, width, height).concat();
        let shown_words: BTreeSet<&str> = all_screens
            .split(|character: char| !character.is_ascii_alphanumeric())
            .collect();
        for word in (0..count).map(|number| format!("w{number}")) {
            assert!(
                shown_words.contains(&*word),
                "{seed}: no {word} in\n{all_screens}"
            );
        }
    }
}

#[test]
fn a_long_slide_is_paged_before_its_block_plays_and_the_lecturer_is_warned() {
    let folder = tempfile::tempdir().unwrap();
    let items: Vec<String> = (1..=30).map(|number| format!("- item {number}.\n")).collect();
    let lecture = format!("## Long\n{}\n```raft\nelect 1\n```\nNext $x$", items.concat());
    let mut teacher = present_markdown(folder.path(), &lecture);
    teacher.assert_shows(&[
        "1 item can't be shown. 1 slide needs more than one screen",
        "item 1.",
        "(1 of 2)",
    ]);

    teacher.press("PgDn").assert_shows(&["item 30.", "(2 of 2)"]);
    assert!(!teacher.app.is_playing_note());
    go_to_next_slide(&mut teacher, false);
    teacher
        .assert_shows(&["Next $x$"])
        .press("PgUp")
        .assert_shows(&["item 30."])
        .press("PgUp")
        .assert_shows(&["item 1."]);

    assert_eq!(open_as_student(folder.path(), &lecture).toast(), "");
}

#[test]
fn the_instruments_appear_when_the_lecturer_touches_the_cluster() {
    const INSTRUMENTS: [&str; 3] = ["PAUSED", "c crash", "S1's copies"];

    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), THURSDAY);
    let visible_instruments =
        |teacher: &Learner| INSTRUMENTS.map(|text| teacher.screen_words().contains(text));
    assert_eq!(visible_instruments(&teacher), [false; 3]);
    assert_eq!(
        visible_instruments(teacher.press("n").send_command("pause")),
        [true; 3]
    );
    assert_eq!(visible_instruments(teacher.press("PgUp")), [false; 3]);

    // A slide without a cluster gets one, too.
    let mut teacher = present_markdown(folder.path(), DECK);
    assert!(!teacher.screen_words().contains("follower"));
    teacher
        .press("c")
        .assert_shows(&["Consensus in one hour", "follower"]);
}

#[test]
fn text_after_a_block_waits_for_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(
        folder.path(),
        "---\n## Q\nWho wins?\n```raft\nelect 2\n```\nS2 does.\n",
    );
    assert!(
        !teacher
            .assert_shows(&["Q 1 / 1"])
            .screen_words()
            .contains("S2 does.")
    );
    go_to_next_slide(&mut teacher, false);
    teacher.assert_shows(&["Q 1 / 1", "Who wins?", "S2 does."]);
}

#[test]
fn a_student_can_choose_an_answer_and_sees_the_verdict() {
    let folder = tempfile::tempdir().unwrap();
    let mut student = open_as_student(folder.path(), THURSDAY);
    student
        .assert_shows(&["a-b answer"])
        .press("a")
        .press("PgDn")
        .assert_shows(&["✗ Not A. B) No. Two of five"]);
    student
        .press("PgUp")
        .press("B")
        .press("PgDn")
        .assert_shows(&["✓ Right: B) No. Two of five"]);

    let mut student = open_as_student(folder.path(), DECK);
    student.app.show_slide(SlideAddress::unplayed((5, 1))).unwrap();
    student
        .press("b")
        .press("PgDn")
        .assert_shows(&["✓ A) Yes", "✗ B) Only"]);

    // A lecturer's keys keep their meaning, because some clickers send `b`.
    let mut teacher = present_markdown(folder.path(), THURSDAY);
    assert!(teacher.press("b").app.frame_input().view.overlay.is_some());
}

fn assert_each_slide_has_a_link(opening: &Opening) {
    let folder = tempfile::tempdir().unwrap();
    let mut first = Learner::from_opening(folder.path(), opening.clone(), None);
    while first.app.next_turn() != Some(NextTurn::End) {
        let slide = go_to_next_slide(&mut first, false);
        let address = first.app.position();
        let (_, from) = address.iter().find(|(name, _)| *name == "from").unwrap();

        let mut second = Learner::from_opening(folder.path(), opening.clone(), None);
        second
            .app
            .show_slide(SlideAddress::in_link(&format!("#x&from={from}")).unwrap())
            .unwrap();
        assert_eq!(
            (current_slide(&second), second.app.position()),
            (slide, address.clone()),
            "{from}"
        );
    }
    assert!(
        first
            .app
            .show_slide(SlideAddress::unplayed((9, 1)))
            .unwrap_err()
            .contains("no slide 9.1")
    );
}

#[test]
fn the_slides_of_a_shared_lecture_have_links() {
    assert_each_slide_has_a_link(&Opening::Code(
        pack_lecture(THURSDAY, LineReading::Current).unwrap(),
    ));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_slide_has_a_link() {
    let lecture = || Opening::Lecture("election,figure-8".to_owned(), (1, 1));
    let code = |lecture| Opening::Code(pack_lecture(lecture, LineReading::Current).unwrap());

    for opening in [code(DECK), code(THURSDAY), lecture()] {
        assert_each_slide_has_a_link(&opening);
    }
}

#[test]
fn entries_are_not_folded_while_their_terms_fit() {
    let folder = tempfile::tempdir().unwrap();
    let writes =
        "write a=1\nwrite b=2\nwrite c=3\ncrash 1\nwrite d=4\nwrite e=5\nwrite f=6\nwrite g=7\nwrite h=8";
    let teacher = present_markdown(
        folder.path(),
        format!("```raft\nnodes 3\nelect 1\n{writes}\n```\nText"),
    );
    let screen = picture::text(&teacher.draw(100, 30));
    assert!(!screen.contains('×') && screen.contains("2│h=8"), "{screen}");
}

#[test]
fn editing_only_the_formatting_shows_the_edited_slide() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), DECK);
    fs::write(
        folder.path().join("test.md"),
        DECK.replace("is enough", "is **enough**"),
    )
    .unwrap();
    teacher.advance_frames(20);
    teacher.assert_shows(&["The follower's check"]);
}

#[test]
fn a_clicker_plays_the_answer_to_a_question_and_then_the_lecture_goes_on() {
    let folder = tempfile::tempdir().unwrap();
    for (question, should_watch) in [
        ("possible S2 leads next", true),
        ("possible S3 leads next", false),
        ("possible", false),
    ] {
        let mut teacher = present_markdown(
            folder.path(),
            "```raft\nlogs 1 1 / 1 2 / 1 2\n```\nFirst\n\nSecond",
        );
        teacher
            .send_command(question)
            .assert_shows(&["PgDn plays the run"]);

        let is_at_end = |teacher: &Learner| {
            current_slide(teacher)
                .text
                .starts_with("That is the end of the run")
        };
        for _ in 0..100 {
            if !is_at_end(&teacher) {
                teacher.press("PgDn");
            }
            while should_watch && teacher.app.runs() {
                teacher.advance_frame();
            }
        }
        let cluster = teacher.app.cluster();
        assert!(
            is_at_end(&teacher) && cluster.nodes.iter().all(|node| node.term.number() >= 2),
            "{question}"
        );
        assert!(
            question == "possible" || cluster.leaders().len() == 1,
            "{question}"
        );

        teacher.press("PgDn").assert_shows(&["First"]);
        teacher.press("PgDn").assert_shows(&["Second"]);
    }
}

#[test]
fn a_very_long_heading_is_shown_whole() {
    let folder = tempfile::tempdir().unwrap();
    present_markdown(folder.path(), format!("## {}last\n\nText", "word ".repeat(100)))
        .assert_shows(&["last Text"]);
}

#[test]
fn a_narrow_table_keeps_its_words_whole() {
    let folder = tempfile::tempdir().unwrap();
    let row = format!("|reproducibility|{}", "a few short words here|".repeat(5));
    present_markdown(folder.path(), format!("## T\n{row}\n|-|-|-|-|-|-|")).assert_shows(&["reproducibility"]);
}

#[test]
fn an_unrelated_slide_hides_the_earlier_cluster() {
    let lecture = "## A\n```raft\nnodes 3\n```\nFirst\n\nNext\n- new logs\n```raft\nlogs 1 / 1\n```\n\
                  ## B\nA caption\n\n### C\nA question\n\n## D\n- a list";
    let folder = tempfile::tempdir().unwrap();
    let screens = collect_screens(&mut present_markdown(folder.path(), lecture), 100, 30);
    let has_cluster: Vec<bool> = screens.iter().map(|screen| screen.contains("follower")).collect();
    assert_eq!(has_cluster, [true, false, true, true, true, false]);
}

#[test]
fn a_student_who_quits_continues_as_a_student() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("a.md").display().to_string();
    fs::write(&file, THURSDAY).unwrap();

    let code = Opening::Code(pack_lecture(THURSDAY, LineReading::Current).unwrap());
    for (opening, start) in [
        (code, "--share CODE"),
        (Opening::Name(file.clone()), &quote_for_shell(&file)),
    ] {
        let mut student = Learner::from_opening(folder.path(), opening, None);
        go_to_next_slide(&mut student, false);
        assert_eq!(
            student.app.farewell(),
            format!("To continue: raft-play {start} --from 1.2")
        );
    }
}
