//! The lessons and the levels of the course, played with keys at 80×24.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_play_files::teaching::course::lesson::{CourseLesson, LogFocus};
use raft_play_files::teaching::course::level::CourseLevel;
use raft_play_files::teaching::course::{Chapter, Course, runs};
use raft_play_screen::state::course::ParagraphKind;
use raft_simulator::fuzz::Random;

use crate::learner::Learner;

/// Words of the playground that the course never explains.
const JARGON: &[&str] = &[
    "cluster",
    "node",
    "propose",
    "quorum",
    "replicate",
    "append",
    "appendentries",
    "ack",
    "violated",
];

/// Plays a lesson of the course to its end, at the default speed.
///
/// - `choose_answer` gets the number of choices, and returns the one to pick, counted from 1.
/// - `interfere` can press other keys before each key that the lesson asks for.
/// - `inspect` gets each screen that waits for the learner, and the time that played before it.
fn play_lesson(
    lesson: usize,
    choose_answer: impl Fn(usize) -> usize,
    mut interfere: impl FnMut(&mut Learner),
    mut inspect: impl FnMut(&Learner, Duration),
) {
    let course = Course::included();
    let CourseLesson { title, chapters, .. } = &CourseLesson::list_in_course(&course)[lesson];
    let folder = tempfile::tempdir().expect("there is a folder");
    let mut learner = Learner::new(folder.path());
    learner.send_command("speed auto");
    learner.send_command(&format!("learn {}", course.chapters[chapters.start].name));

    let mut played = Duration::ZERO;
    for _ in 0..1_000 {
        interfere(&mut learner);
        inspect(learner.watch_step(), played);

        let panel = learner.panel();
        match (panel.next, panel.choices.len()) {
            (Some(_), _) => learner.press("Enter"),
            // `interfere` may have selected another server.
            (None, 0) => learner.press(panel.wanted.unwrap_or("s")),
            (None, count) => learner.press(&choose_answer(count).to_string()),
        };
        played = learner.time_step();
        assert_eq!(learner.toast(), "", "{}", learner.screen());

        // The map of the course opens when the lesson is over.
        if learner.panel().list.is_some() {
            let next = ["The hard cases Next:", "Three copies Next:"][lesson];
            learner.assert_shows(&[&format!("✓ {title}"), next]);
            return;
        }
    }
    panic!("the lesson does not end:\n{}", learner.screen());
}

/// Returns the chapters that are levels, each with its level.
pub(crate) fn levels(course: &Course) -> impl Iterator<Item = (&Chapter, &CourseLevel)> {
    course
        .chapters
        .iter()
        .filter_map(|chapter| Some((chapter, CourseLevel::from_chapter(chapter)?)))
}

/// Plays moves such as `p3 n1 h`, and waits for the end of each. A move is the key of a tool,
/// optionally followed by the server to select first.
pub(crate) fn play_moves<'l>(learner: &'l mut Learner, moves: &str) -> &'l mut Learner {
    for (key, server) in moves.split(' ').map(|word| word.split_at(1)) {
        if !server.is_empty() {
            learner.press(server);
        }
        learner.press(key).watch_step();
    }
    learner
}

/// Returns the paragraphs and the choices of the panel.
fn panel_texts(learner: &Learner) -> Vec<String> {
    let panel = learner.panel();
    let paragraphs = panel.paragraphs.into_iter().map(|paragraph| paragraph.text);
    paragraphs.chain(panel.choices).collect()
}

/// Returns the texts of the panel, without the question and the answer that feedback repeats.
fn panel_texts_without_repeats(learner: &Learner) -> Vec<String> {
    let mut texts = panel_texts(learner);
    if let [question, verdict, ..] = &learner.panel().paragraphs[..]
        && question.kind == ParagraphKind::Hint
    {
        let (verdict, _) = verdict.text.split_once(':').expect("it names the answer");
        texts.splice(..2, [verdict.to_owned()]);
    }
    texts
}

fn count_words(texts: impl IntoIterator<Item = String>) -> usize {
    texts
        .into_iter()
        .map(|text| text.split_whitespace().count())
        .sum()
}

/// Returns the glossary words that `text` uses. Panics if it contains a word of `JARGON`.
fn find_glossary_words(course: &Course, text: &str) -> BTreeSet<String> {
    // Skip quoted text, because it gives the paper's terms.
    let text: String = text.split(['“', '”']).step_by(2).collect();

    let mut glossary_words = BTreeSet::new();
    for word in text.split(|character: char| !character.is_alphabetic() && character != '-') {
        assert!(
            !JARGON.contains(&word.to_lowercase().as_str()),
            "`{word}` in\n{text}"
        );
        if let Some(entry) = course.word(word) {
            glossary_words.insert(entry.name.clone());
        }
    }
    glossary_words
}

/// Asserts that the panel's texts fit on the screen, and that every glossary word on the screen has
/// been introduced. Adds the words that this screen introduces to `introduced`.
fn assert_fits_and_uses_introduced_words(
    course: &Course,
    learner: &Learner,
    introduced: &mut BTreeSet<String>,
) {
    let words = learner.screen_words();
    for text in panel_texts(learner) {
        assert!(
            words.contains(&text.replace('*', "")),
            "no room for `{text}`:\n{}",
            learner.screen()
        );

        for (form, is_glossary_word) in runs(&text) {
            if is_glossary_word {
                let entry = course.word(form).expect("it is in the glossary");
                introduced.insert(entry.name.clone());
            }
        }
    }

    // The title is exempt, because it may name a word that its chapter is about to explain.
    let used = find_glossary_words(course, &words.replacen(&learner.panel().title, "", 1));
    assert!(
        used.is_subset(introduced),
        "{:?} in\n{}",
        used.difference(introduced),
        learner.screen()
    );

    for (_, wrong) in learner.panel().wrong {
        assert!(
            words.contains(&format!("(wrong: {wrong})")),
            "{}",
            learner.screen()
        );
    }
}

/// Finds claims such as "S1 is down" in the text that gives the result of a step, and asserts that
/// they are true of the cluster. Returns the number of claims found.
fn assert_claims_hold(course: &Course, learner: &Learner) -> usize {
    let panel = learner.panel();
    let cluster = learner.app.cluster();
    let step = &course.chapters[panel.chapter.0 - 1].steps[panel.step.0 - 1];
    let is_shown = |result: &&String| {
        let last_line = result.lines().last().unwrap_or_default();
        panel
            .paragraphs
            .iter()
            .any(|paragraph| paragraph.text.ends_with(last_line))
    };
    let Some(result) = step.then.as_ref().filter(is_shown) else {
        return 0;
    };

    let mut result = result.replace('\n', " ");
    for paragraph in &panel.paragraphs {
        if paragraph.kind == ParagraphKind::Harm {
            result.push(' ');
            result.push_str(&paragraph.text);
        }
    }
    // Remove the text from the screen, so that a claim can't be its own evidence.
    let picture = learner.screen_words().replace(&result.replace('*', ""), "");

    // Each phrase that the text may contain, and whether it is true.
    let mut claims = vec![("you wait".to_owned(), picture.contains(": pending"))];
    for answer in ["answered “ok”", "you got “ok”", "said “ok”"] {
        claims.push((answer.to_owned(), picture.contains(": ok")));
    }
    claims.push((
        "says what is committed".to_owned(),
        picture.contains("committed ▾"),
    ));
    claims.push(("gets no “ok”".to_owned(), !picture.contains(": ok")));
    claims.push(("got “ok”, but".to_owned(), picture.contains(": ok")));
    claims.push(("promised nothing".to_owned(), !picture.contains(": ok")));
    for node in &cluster.nodes {
        let id = node.id;
        let leads = cluster.leaders().iter().any(|leader| leader.id == id);
        claims.extend([
            (format!("{id} is down"), !node.is_up()),
            (format!("{id}, which may never return"), !node.is_up()),
            (format!("{id} restarted"), node.is_up()),
            (format!("{id} leads"), leads),
            (format!("{id} won"), leads),
            (format!("elected {id}"), leads),
            (format!("follows {id}"), leads && cluster.leaders().len() == 1),
            (
                format!("{id} refused"),
                picture.contains(&format!("{id}: refused")) || picture.contains(" > "),
            ),
            (format!("{id} refuses"), picture.contains('≠')),
            (
                format!("the leader {id} lacks it"),
                leads && picture.contains(": ok"),
            ),
            (
                format!("{id} reaches a majority"),
                leads && picture.contains(": pending"),
            ),
        ]);
    }

    claims.retain(|(claim, _)| result.contains(claim));
    for (claim, holds) in &claims {
        assert!(holds, "`{claim}` in\n{}", learner.screen());
    }
    claims.len()
}

/// Assumes that a learner reads 200 words a minute, looks at each picture for 3 s, and thinks about
/// a question for 8 s.
#[test]
fn the_first_lesson_takes_about_fifteen_minutes_and_no_step_plays_long() {
    for (lesson, minutes) in [(0, 13..=17), (1, 5..=9)] {
        let mut total = Duration::ZERO;
        let mut states = Vec::new();
        let inspect = |learner: &Learner, played: Duration| {
            assert!(
                played <= Duration::from_secs(10),
                "{played:?} before\n{}",
                learner.screen()
            );

            let words = u32::try_from(count_words(panel_texts_without_repeats(learner))).unwrap();
            let thinking_seconds = if learner.panel().choices.is_empty() {
                3
            } else {
                3 + 8
            };
            total += played + Duration::from_millis(300) * words + Duration::from_secs(thinking_seconds);
            let cluster = learner.app.cluster();
            states.push((cluster.now, cluster.trace_hash));
        };
        play_lesson(lesson, |_| 1, |_| {}, inspect);

        println!("{total:?}, {} screens", states.len());
        assert!(minutes.contains(&(total.as_secs() / 60)), "{total:?}");
        // The cluster never stays the same for more than three screens in a row.
        assert!(
            states
                .windows(4)
                .all(|window| window.iter().any(|state| *state != window[0]))
        );
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_lessons_fit_and_use_only_introduced_words() {
    let course = Course::included();
    let mut introduced = BTreeSet::new();
    let mut claims = 0;
    for lesson in 0..2 {
        let introduced_before = introduced.clone();
        let mut screens = Vec::new();
        let inspect = |learner: &Learner, _| {
            assert_fits_and_uses_introduced_words(&course, learner, &mut introduced);
            claims += assert_claims_hold(&course, learner);

            // A longer text would take rows from the picture.
            let screen = learner.screen();
            assert!(screen.lines().nth(13).unwrap().starts_with("╭ "), "{screen}");
            screens.push(screen);
        };
        play_lesson(lesson, |_| 1, |_| {}, inspect);

        assert!(
            lesson == 0 || introduced == introduced_before,
            "a level can follow the first lesson"
        );
        insta::assert_snapshot!(format!("lesson_{}", lesson + 1), screens.join("\n\n"));
    }
    assert!(claims >= 8, "{claims}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_question_gives_its_rule_and_marks_the_entries_that_will_decide() {
    let course = Course::included();
    let bracketed_entries = |learner: &Learner| {
        let screen = learner.screen();
        let cells = screen.split('[').skip(1).filter_map(|rest| rest.split_once(']'));
        let cells = cells.map(|(cell, _)| cell.trim_end_matches([' ', '✓']).to_owned());
        cells.collect::<Vec<_>>()
    };

    let mut compared = 0;
    for lesson in 0..2 {
        let mut asked = Vec::new();
        let inspect = |learner: &Learner, _| {
            let panel = learner.panel();
            let step = &course.chapters[panel.chapter.0 - 1].steps[panel.step.0 - 1];
            let has_result = ["≠", " > ", " < "]
                .iter()
                .any(|sign| learner.screen_words().contains(sign));
            if !panel.choices.is_empty() {
                assert!(
                    step.text.lines().count() == 2 && step.text.ends_with('?'),
                    "{}",
                    step.text
                );
                asked = bracketed_entries(learner);
                assert_eq!(
                    asked.len(),
                    LogFocus::from_step(step).entries.len(),
                    "{}",
                    learner.screen()
                );
                assert!(!has_result, "{}", learner.screen());
            } else if !step.choices.is_empty() && !bracketed_entries(learner).is_empty() {
                assert_eq!(bracketed_entries(learner), asked, "{}", learner.screen());
                compared += 1;
            }
        };
        play_lesson(lesson, |_| 1, |_| {}, inspect);
    }
    assert_eq!(compared, 6);
}

#[test]
fn the_first_cluster_runs_until_its_leader_is_crashed() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let after_immediate_crash = learner.press("H").press("Enter").press("c").watch_step().screen();

    let first = learner.send_command("learn core").screen();
    learner.press("Enter");
    learner.advance_frames(100);
    assert!(learner.app.cluster().now.nanos() > 1_000_000_000);
    assert_eq!(learner.press("b").screen(), first);

    learner.press("Enter");
    learner.advance_frames(100);
    assert_eq!(
        learner
            .assert_shows(&["Crash S1"])
            .press("c")
            .watch_step()
            .screen(),
        after_immediate_crash
    );
}

#[test]
fn the_second_lesson_is_optional_and_a_finished_lesson_stays_finished() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("state/course.ron");
    std::fs::create_dir(folder.path().join("state")).unwrap();
    let finished = r#"["core","core-majority","core-log","core-partition","core-check","core-safety"]"#;
    let stored = format!(r#"(version:2,chapter:"core-safety",name:"end",finished:{finished})"#);
    std::fs::write(file, stored).unwrap();

    let mut learner = Learner::new(folder.path());
    learner.press("H").assert_shows(&["That is Raft"]).press("Enter");
    learner.assert_shows(&["✓ Raft in 15 minutes", "○ The hard cases Next:"]);
    learner
        .press("Up")
        .press("Enter")
        .assert_shows(&["is called consensus"]);

    learner.send_command("learn membership").press("o");
    learner.assert_shows(&["○ The hard cases Go deeper"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_level_is_won_with_keys_and_builds_only_on_the_core() {
    let course = Course::included();
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let (part, step) = course.find("core-safety.end").unwrap();
    let mut screens = Vec::new();
    let mut claims = 0;

    learner.send_command("learn majority").press("o");
    for _ in levels(&course) {
        let mut introduced = course.known_at((part - 1, step - 1), true);
        let mut inspect = |learner: &Learner| {
            assert_fits_and_uses_introduced_words(&course, learner, &mut introduced);
            claims += assert_claims_hold(&course, learner);
            learner.screen()
        };

        screens.push(inspect(learner.press("Enter")));
        screens.push(inspect(
            learner.press("?").assert_shows(&["The next hint names a move"]),
        ));
        while learner.panel().next.is_none() {
            screens.push(inspect(learner.press("?").assert_shows(&["Hint: use"])));
            let wanted = learner.panel().wanted;
            inspect(learner.press(wanted.unwrap()).watch_step());
        }
        screens.push(learner.assert_shows(&["★ You won"]).screen());
        screens.push(inspect(learner.press("Enter").watch_step().assert_shows(&[
            "Rule on",
            "Your attack fails",
            "[ ]",
        ])));
        learner.press("Enter");
    }

    assert!(claims >= 8, "{claims}");
    screens.push(
        learner
            .assert_shows(&["Your rules: 14 of 14", "raft.pdf"])
            .screen(),
    );
    screens.push(learner.press("o").screen());
    insta::assert_snapshot!(screens.join("\n\n"));
}

#[test]
fn the_manual_has_the_goal_and_the_rule_of_each_level() {
    let manual = include_str!("../../../docs/COURSE.md");
    for (chapter, level) in levels(&Course::included()) {
        let row = format!(
            "| {}, `{}` | {}. | {}. |",
            chapter.title,
            chapter.name,
            level.promise.goal_text(),
            chapter.rule
        );
        assert!(manual.contains(&row), "{row}");
    }
}

#[test]
fn the_glossary_explains_each_word_with_earlier_ones() {
    let course = Course::included();
    let mut earlier = BTreeSet::new();
    for word in &course.words {
        earlier.insert(word.name.clone());
        assert!(
            find_glossary_words(&course, &word.means).is_subset(&earlier),
            "{}",
            word.means
        );
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn random_actions_never_change_where_a_step_ends() {
    const KEYS: &[&str] = &[
        "1", "2", "3", "Left", "Right", "n", "e", "c", "C", "r", "g", "p", "h", "d", "?", "s", "b", "w",
        "Up", "z", "Enter",
    ];
    let record_step_end = |ends: &mut BTreeMap<_, _>, learner: &Learner| {
        let panel = learner.panel();
        if panel.next.is_some_and(|next| next.label.starts_with("Next")) {
            ends.insert((panel.chapter, panel.step), learner.trace_hash());
        }
    };
    for (seed, lesson) in [(1, 0), (2, 0), (3, 1)] {
        let mut planned = BTreeMap::new();
        play_lesson(
            lesson,
            |_| 1,
            |_| {},
            |learner, _| record_step_end(&mut planned, learner),
        );

        let mut random = Random::new(seed, 0);
        let press_random_keys = |learner: &mut Learner| {
            while !random.one_in(3) && learner.panel().list.is_none() {
                learner.press(random.one_of(KEYS));
                (0..random.below(12)).for_each(|_| learner.advance_frame());
            }
            learner.press("Esc");
        };
        let mut ends = BTreeMap::new();
        play_lesson(
            lesson,
            |choices| choices,
            press_random_keys,
            |learner, _| record_step_end(&mut ends, learner),
        );

        assert!(ends.len() * 2 > planned.len());
        for (place, hash) in ends {
            assert_eq!(hash, planned[&place], "seed {seed}, step {place:?}");
        }
    }
}

#[test]
fn the_consistency_check_is_drawn_before_its_question() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let picture = |learner: &Learner| learner.screen().lines().take(13).collect::<String>();
    for (step, signs, result) in [
        ("check", ["after t2", "nextIndex for S1 = 3"], "term 1 ≠ 2"),
        ("retry", ["after t1", "nextIndex for S1 = 2"], "term 1 = 1"),
    ] {
        let before = picture(learner.send_command(&format!("learn core-check.{step}")));
        assert!(
            signs.iter().all(|sign| before.contains(sign)),
            "{}",
            learner.screen()
        );
        assert!(!before.contains(result));
        learner.press("2").watch_step().assert_shows(&[result]);
    }
}

#[test]
fn progress_is_reset_only_after_a_second_key() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn majority"), "p1 n1 c1");
    learner
        .press("X")
        .press("X")
        .press("o")
        .press("X")
        .assert_shows(&["Forget all"]);
    learner
        .press("Enter")
        .press("X")
        .press("Esc")
        .assert_shows(&["Map", "★ Three copies"]);

    learner
        .press("X")
        .press("X")
        .assert_shows(&["is called consensus"]);
    Learner::new(folder.path())
        .press("H")
        .assert_shows(&["is called consensus"])
        .press("o")
        .assert_shows(&["○ Three copies"]);
}

#[test]
fn a_crashed_leader_is_replaced_wherever_the_learner_leaves_the_script() {
    let folder = tempfile::tempdir().unwrap();
    for (chapter, leaves) in [
        ("core-partition.heal", true),
        ("reads", true),
        ("core-majority.write", false),
    ] {
        let mut learner = Learner::new(folder.path());
        learner.send_command(&format!("learn {chapter}"));
        let newest_term =
            |learner: &Learner| learner.app.cluster().leaders().first().map(|leader| leader.term);
        let before = newest_term(&learner);
        if leaves {
            learner.press("x").press("h");
        }
        let crash_time = learner.app.cluster().now;
        let leader = learner.app.cluster().leaders()[0].id;
        learner.press(&leader.number().to_string()).press("c");
        if leaves {
            learner.press("Space");
        }
        while newest_term(&learner) <= before {
            learner.advance_frame();
            assert!(
                learner.app.runs() && learner.app.cluster().now.since(crash_time).as_secs() < 1,
                "{}",
                learner.screen()
            );
        }
    }
}

#[test]
fn a_prediction_is_judged_and_back_restores_the_picture() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let before = learner.send_command("learn core-partition.heal").screen();
    for (key, kind, answer) in [
        ("2", ParagraphKind::Wrong, "It is put after x=9"),
        ("1", ParagraphKind::Right, "It is deleted"),
    ] {
        assert_eq!(learner.press(key).watch_step().panel().paragraphs[1].kind, kind);
        learner.assert_shows(&["What happens to x=8 when", answer]);
        assert_eq!(learner.press("b").screen(), before);
    }
}

#[test]
fn looking_up_a_step_does_not_change_progress() {
    let folder = tempfile::tempdir().unwrap();
    let progress = || std::fs::read_to_string(folder.path().join("state/course.ron")).unwrap();
    let mut learner = Learner::new(folder.path());
    learner.send_command("learn core-log.follower");
    let before = progress();

    learner.send_command("help Writes need a majority").press("Enter");
    learner.assert_shows(&["u returns"]);
    for _ in 0..12 {
        learner.press("b");
    }
    assert_eq!(progress(), before);

    // The map leads to another chapter, so the learner is taking the course now.
    learner.press("o").press("Enter");
    assert_ne!(progress(), before);
}

#[test]
fn progress_survives_a_restart_and_an_unreadable_file_is_kept() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    play_moves(learner.send_command("learn majority"), "p1 n1 c1").send_command("learn core-log.follower");
    assert_eq!(learner.app.leave().unwrap(), "To continue: raft-play learn");
    assert!(!folder.path().join("state/last.ron").exists());

    let mut learner = Learner::new(folder.path());
    learner
        .press("H")
        .assert_shows(&["Why is its x still 1?"])
        .press("o")
        .assert_shows(&["★ Three copies"]);
    assert!(learner.send_command("learn 99").toast().contains("no chapter 99"));

    let file = folder.path().join("state/course.ron");
    std::fs::write(&file, "(version: 3, chapter: \"log\", step: 1)").unwrap();
    let mut learner = Learner::new(folder.path());
    assert!(learner.press("H").toast().contains("version 3"));
    learner.press("Enter").press("c").watch_step();
    assert!(std::fs::read_to_string(&file).unwrap().contains("version: 3"));
}

#[test]
fn the_first_screen_says_what_raft_is_for_until_the_user_acts() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .assert_shows(&["Raft keeps the same data on"])
        .press("Space");
    learner.advance_frames(60);
    assert!(
        learner.screen_words().contains("New to Raft? Press H to learn"),
        "{}",
        learner.screen()
    );
    assert!(!learner.press("n").screen_words().contains("H teaches you"));
}

#[test]
fn right_choices_are_spread_over_all_positions() {
    let course = Course::included();
    let steps = course.chapters.iter().flat_map(|chapter| &chapter.steps);
    let places: Vec<usize> = steps
        .filter_map(|step| step.choices.iter().position(|choice| choice.mistake().is_none()))
        .collect();

    for place in 0..3 {
        let count = places.iter().filter(|right_place| **right_place == place).count();
        assert!((1..=places.len() / 2).contains(&count), "{places:?}");
    }
}
