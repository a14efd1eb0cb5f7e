//! The lessons and the levels of the course, played with keys at 80×24.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_play_files::__private::{CourseLesson, CourseLevel, LogFocus};
use raft_play_files::course::{Chapter, Course, runs};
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

/// Plays a lesson at the usual speed, and looks at each screen that waits for the learner, with the time that
/// has played before it. `choose` makes the predictions, and `stray` can act before each key.
fn play_lesson(
    lesson: usize,
    choose: impl Fn(usize) -> usize,
    mut stray: impl FnMut(&mut Learner),
    mut look: impl FnMut(&Learner, Duration),
) {
    let course = Course::included();
    let CourseLesson { title, chapters, .. } = &CourseLesson::all(&course)[lesson];
    let folder = tempfile::tempdir().expect("there is a folder");
    let mut learner = Learner::new(folder.path());
    learner.command("speed auto");
    learner.command(&format!("learn {}", course.chapters[chapters.start].name));

    let mut played = Duration::ZERO;
    for _ in 0..1_000 {
        stray(&mut learner);
        look(learner.watch(), played);

        let panel = learner.panel();
        match (panel.next, panel.choices.len()) {
            (Some(_), _) => learner.press("Enter"),
            // A stray key can have selected another server.
            (None, 0) => learner.press(panel.wanted.unwrap_or("s")),
            (None, count) => learner.press(&choose(count).to_string()),
        };
        played = learner.time_to_watch();
        assert_eq!(learner.toast(), "", "{}", learner.screen());
        if learner.panel().list.is_some() {
            let next = ["The hard cases Next:", "Three copies Next:"][lesson];
            learner.sees(&[&format!("✓ {title}"), next]);
            return;
        }
    }
    panic!("the lesson does not end:\n{}", learner.screen());
}

pub(crate) fn levels(course: &Course) -> impl Iterator<Item = (&Chapter, &CourseLevel)> {
    course
        .chapters
        .iter()
        .filter_map(|chapter| Some((chapter, CourseLevel::of(chapter)?)))
}

/// Makes moves such as `p3 n1 h`.
pub(crate) fn make<'l>(learner: &'l mut Learner, moves: &str) -> &'l mut Learner {
    for (key, server) in moves.split(' ').map(|word| word.split_at(1)) {
        if !server.is_empty() {
            learner.press(server);
        }
        learner.press(key).watch();
    }
    learner
}

/// Returns the texts of the panel.
fn texts(learner: &Learner) -> Vec<String> {
    let panel = learner.panel();
    let paragraphs = panel.paragraphs.into_iter().map(|paragraph| paragraph.text);
    paragraphs.chain(panel.choices).collect()
}

/// Leaves out the question and the answer that the feedback repeats.
fn new_texts(learner: &Learner) -> Vec<String> {
    let mut texts = texts(learner);
    if let [question, verdict, ..] = &learner.panel().paragraphs[..]
        && question.kind == ParagraphKind::Hint
    {
        let (verdict, _) = verdict.text.split_once(':').expect("it names the answer");
        texts.splice(..2, [verdict.to_owned()]);
    }
    texts
}

fn count(texts: impl IntoIterator<Item = String>) -> usize {
    texts
        .into_iter()
        .map(|text| text.split_whitespace().count())
        .sum()
}

/// Returns the words of the glossary in a text, and fails at jargon.
fn words_in(course: &Course, text: &str) -> BTreeSet<String> {
    // The words of the paper stand in quotation marks.
    let text: String = text.split(['“', '”']).step_by(2).collect();
    let words = text.split(|letter: char| !letter.is_alphabetic() && letter != '-');
    let known = words.filter_map(|word| {
        assert!(
            !JARGON.contains(&word.to_lowercase().as_str()),
            "`{word}` in\n{text}"
        );
        course.word(word)
    });
    known.map(|word| word.name.clone()).collect()
}

/// Checks that the texts fit, and that the screen has only words that were `read`, or are introduced now.
fn read_screen(course: &Course, learner: &Learner, read: &mut BTreeSet<String>) {
    let words = learner.words();
    for text in texts(learner) {
        assert!(
            words.contains(&text.replace('*', "")),
            "no room for `{text}`:\n{}",
            learner.screen()
        );
        let new = runs(&text).filter(|(_, is_word)| *is_word);
        read.extend(new.map(|(form, _)| course.word(form).expect("it is in the glossary").name.clone()));
    }

    // A title announces what its chapter explains.
    let used = words_in(course, &words.replacen(&learner.panel().title, "", 1));
    assert!(
        used.is_subset(read),
        "{:?} in\n{}",
        used.difference(read),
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

/// Finds claims such as "S1 is down" in the result of a step, and compares them with the cluster. Returns
/// their number.
fn check_claims(course: &Course, learner: &Learner) -> usize {
    let panel = learner.panel();
    let cluster = learner.app.scene().snapshot;
    let step = &course.chapters[panel.chapter.0 - 1].steps[panel.step.0 - 1];
    let is_shown = |then: &&String| {
        let last = then.lines().last().unwrap_or_default();
        panel.paragraphs.iter().any(|shown| shown.text.ends_with(last))
    };
    let Some(then) = step.then.as_ref().filter(is_shown) else {
        return 0;
    };

    let harm = panel
        .paragraphs
        .iter()
        .filter(|own| own.kind == ParagraphKind::Harm);
    let then = harm.fold(then.replace('\n', " "), |all, harm| {
        format!("{all} {}", harm.text)
    });
    let picture = learner.words().replace(&then.replace('*', ""), "");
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

    claims.retain(|(claim, _)| then.contains(claim));
    for (claim, holds) in &claims {
        assert!(holds, "`{claim}` in\n{}", learner.screen());
    }
    claims.len()
}

/// A learner reads 200 words a minute, looks at each picture for 3 s, and thinks about a question for 8 s.
#[test]
fn the_first_lesson_takes_about_fifteen_minutes_and_no_step_plays_long() {
    for (lesson, minutes) in [(0, 13..=17), (1, 5..=9)] {
        let mut total = Duration::ZERO;
        let mut states = Vec::new();
        let look = |learner: &Learner, played: Duration| {
            assert!(
                played <= Duration::from_secs(10),
                "{played:?} before\n{}",
                learner.screen()
            );

            let words = u32::try_from(count(new_texts(learner))).unwrap();
            let thought = if learner.panel().choices.is_empty() {
                3
            } else {
                3 + 8
            };
            total += played + Duration::from_millis(300) * words + Duration::from_secs(thought);
            let cluster = learner.app.scene().snapshot;
            states.push((cluster.now, cluster.trace_hash));
        };
        play_lesson(lesson, |_| 1, |_| {}, look);

        println!("{total:?}, {} screens", states.len());
        assert!(minutes.contains(&(total.as_secs() / 60)), "{total:?}");
        // The learner never reads more than three screens about a picture that stands still.
        assert!(
            states
                .windows(4)
                .all(|four| four.iter().any(|state| *state != four[0]))
        );
    }
}

#[test]
fn the_lessons_fit_and_use_only_introduced_words() {
    let course = Course::included();
    let mut read = BTreeSet::new();
    let mut claims = 0;
    for lesson in 0..2 {
        let known = read.clone();
        let mut screens = Vec::new();
        let look = |learner: &Learner, _| {
            read_screen(&course, learner, &mut read);
            claims += check_claims(&course, learner);

            // A longer text would take rows from the picture.
            let screen = learner.screen();
            assert!(screen.lines().nth(13).unwrap().starts_with("╭ "), "{screen}");
            screens.push(screen);
        };
        play_lesson(lesson, |_| 1, |_| {}, look);

        assert!(
            lesson == 0 || read == known,
            "a level can follow the first lesson"
        );
        insta::assert_snapshot!(format!("lesson_{}", lesson + 1), screens.join("\n\n"));
    }
    assert!(claims >= 8, "{claims}");
}

#[test]
fn a_question_gives_its_rule_and_marks_the_entries_that_will_decide() {
    let course = Course::included();
    let brackets = |learner: &Learner| {
        let screen = learner.screen();
        let cells = screen.split('[').skip(1).filter_map(|rest| rest.split_once(']'));
        let cells = cells.map(|(cell, _)| cell.trim_end_matches([' ', '✓']).to_owned());
        cells.collect::<Vec<_>>()
    };

    let mut compared = 0;
    for lesson in 0..2 {
        let mut asked = Vec::new();
        let look = |learner: &Learner, _| {
            let panel = learner.panel();
            let step = &course.chapters[panel.chapter.0 - 1].steps[panel.step.0 - 1];
            let has_result = ["≠", " > ", " < "]
                .iter()
                .any(|sign| learner.words().contains(sign));
            if !panel.choices.is_empty() {
                assert!(
                    step.text.lines().count() == 2 && step.text.ends_with('?'),
                    "{}",
                    step.text
                );
                asked = brackets(learner);
                assert_eq!(
                    asked.len(),
                    LogFocus::of(step).entries.len(),
                    "{}",
                    learner.screen()
                );
                assert!(!has_result, "{}", learner.screen());
            } else if !step.choices.is_empty() && !brackets(learner).is_empty() {
                assert_eq!(brackets(learner), asked, "{}", learner.screen());
                compared += 1;
            }
        };
        play_lesson(lesson, |_| 1, |_| {}, look);
    }
    assert_eq!(compared, 6);
}

#[test]
fn the_first_cluster_runs_until_its_leader_is_crashed() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let at_once = learner.press("H").press("Enter").press("c").watch().screen();

    let first = learner.command("learn core").screen();
    learner.press("Enter");
    (0..100).for_each(|_| learner.frame());
    assert!(learner.app.scene().snapshot.now.nanos() > 1_000_000_000);
    assert_eq!(learner.press("b").screen(), first);

    learner.press("Enter");
    (0..100).for_each(|_| learner.frame());
    assert_eq!(learner.sees(&["Crash S1"]).press("c").watch().screen(), at_once);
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
    learner.press("H").sees(&["That is Raft"]).press("Enter");
    learner.sees(&["✓ Raft in 15 minutes", "○ The hard cases Next:"]);
    learner.press("Up").press("Enter").sees(&["is called consensus"]);

    learner.command("learn membership").press("o");
    learner.sees(&["○ The hard cases Go deeper"]);
}

#[test]
fn each_level_is_won_with_keys_and_builds_only_on_the_core() {
    let course = Course::included();
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let (part, step) = course.find("core-safety.end").unwrap();
    let mut screens = Vec::new();
    let mut claims = 0;

    learner.command("learn majority").press("o");
    for _ in levels(&course) {
        let mut read = course.known_at((part - 1, step - 1), true);
        let mut look = |learner: &Learner| {
            read_screen(&course, learner, &mut read);
            claims += check_claims(&course, learner);
            learner.screen()
        };

        screens.push(look(learner.press("Enter")));
        screens.push(look(learner.press("?").sees(&["The next hint names a move"])));
        while learner.panel().next.is_none() {
            screens.push(look(learner.press("?").sees(&["Hint: use"])));
            let wanted = learner.panel().wanted;
            look(learner.press(wanted.unwrap()).watch());
        }
        screens.push(learner.sees(&["★ You won"]).screen());
        screens.push(look(learner.press("Enter").watch().sees(&[
            "Rule on",
            "Your attack fails",
            "[ ]",
        ])));
        learner.press("Enter");
    }

    assert!(claims >= 8, "{claims}");
    screens.push(learner.sees(&["Your rules: 14 of 14", "raft.pdf"]).screen());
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
            level.promise.aim(),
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
            words_in(&course, &word.means).is_subset(&earlier),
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
    let note_end = |ends: &mut BTreeMap<_, _>, learner: &Learner| {
        let panel = learner.panel();
        if panel.next.is_some_and(|next| next.label.starts_with("Next")) {
            ends.insert(
                (panel.chapter, panel.step),
                learner.app.scene().snapshot.trace_hash,
            );
        }
    };
    for (seed, lesson) in [(1, 0), (2, 0), (3, 1)] {
        let mut planned = BTreeMap::new();
        play_lesson(
            lesson,
            |_| 1,
            |_| {},
            |learner, _| note_end(&mut planned, learner),
        );

        let mut random = Random::new(seed, 0);
        let stray = |learner: &mut Learner| {
            while !random.one_in(3) && learner.panel().list.is_none() {
                learner.press(random.one_of(KEYS));
                (0..random.below(12)).for_each(|_| learner.frame());
            }
            learner.press("Esc");
        };
        let mut ends = BTreeMap::new();
        play_lesson(
            lesson,
            |choices| choices,
            stray,
            |learner, _| note_end(&mut ends, learner),
        );

        assert!(ends.len() * 2 > planned.len());
        for (place, hash) in ends {
            assert_eq!(hash, planned[&place], "seed {seed}, step {place:?}");
        }
    }
}

#[test]
fn the_check_is_drawn_before_it_is_asked_about() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let picture = |learner: &Learner| learner.screen().lines().take(13).collect::<String>();
    for (step, signs, result) in [
        ("check", ["after t2", "nextIndex for S1 = 3"], "term 1 ≠ 2"),
        ("retry", ["after t1", "nextIndex for S1 = 2"], "term 1 = 1"),
    ] {
        let before = picture(learner.command(&format!("learn core-check.{step}")));
        assert!(
            signs.iter().all(|sign| before.contains(sign)),
            "{}",
            learner.screen()
        );
        assert!(!before.contains(result));
        learner.press("2").watch().sees(&[result]);
    }
}

#[test]
fn progress_is_reset_only_after_a_second_key() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    make(learner.command("learn majority"), "p1 n1 c1");
    learner
        .press("X")
        .press("X")
        .press("o")
        .press("X")
        .sees(&["Forget all"]);
    learner
        .press("Enter")
        .press("X")
        .press("Esc")
        .sees(&["Map", "★ Three copies"]);

    learner.press("X").press("X").sees(&["is called consensus"]);
    Learner::new(folder.path())
        .press("H")
        .sees(&["is called consensus"])
        .press("o")
        .sees(&["○ Three copies"]);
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
        learner.command(&format!("learn {chapter}"));
        let newest = |learner: &Learner| {
            learner
                .app
                .scene()
                .snapshot
                .leaders()
                .first()
                .map(|leader| leader.term)
        };
        let before = newest(&learner);
        if leaves {
            learner.press("x").press("h");
        }
        let (now, leader) = (
            learner.app.scene().snapshot.now,
            learner.app.scene().snapshot.leaders()[0].id,
        );
        learner.press(&leader.number().to_string()).press("c");
        if leaves {
            learner.press("Space");
        }
        while newest(&learner) <= before {
            learner.frame();
            assert!(
                learner.app.runs() && learner.app.scene().snapshot.now.since(now).as_secs() < 1,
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
    let before = learner.command("learn core-partition.heal").screen();
    for (key, kind, answer) in [
        ("2", ParagraphKind::Wrong, "It is put after x=9"),
        ("1", ParagraphKind::Right, "It is deleted"),
    ] {
        assert_eq!(learner.press(key).watch().panel().paragraphs[1].kind, kind);
        learner.sees(&["What happens to x=8 when", answer]);
        assert_eq!(learner.press("b").screen(), before);
    }
}

#[test]
fn a_step_that_was_looked_up_is_no_progress() {
    let folder = tempfile::tempdir().unwrap();
    let progress = || std::fs::read_to_string(folder.path().join("state/course.ron")).unwrap();
    let mut learner = Learner::new(folder.path());
    learner.command("learn core-log.follower");
    let before = progress();

    learner.command("help Writes need a majority").press("Enter");
    learner.sees(&["u returns"]);
    for _ in 0..12 {
        learner.press("b");
    }
    assert_eq!(progress(), before);

    // The map leads to another chapter, so the learner is taking the course now.
    learner.press("o").press("Enter");
    assert_ne!(progress(), before);
}

#[test]
fn the_next_start_continues_and_unreadable_progress_stays() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    make(learner.command("learn majority"), "p1 n1 c1").command("learn core-log.follower");
    assert_eq!(learner.app.leave().unwrap(), "To continue: raft-play learn");
    assert!(!folder.path().join("state/last.ron").exists());

    let mut learner = Learner::new(folder.path());
    learner
        .press("H")
        .sees(&["Why is its x still 1?"])
        .press("o")
        .sees(&["★ Three copies"]);
    assert!(learner.command("learn 99").toast().contains("no chapter 99"));

    let file = folder.path().join("state/course.ron");
    std::fs::write(&file, "(version: 3, chapter: \"log\", step: 1)").unwrap();
    let mut learner = Learner::new(folder.path());
    assert!(learner.press("H").toast().contains("version 3"));
    learner.press("Enter").press("c").watch();
    assert!(std::fs::read_to_string(&file).unwrap().contains("version: 3"));
}

#[test]
fn the_first_screen_says_what_raft_is_for_until_the_user_acts() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.sees(&["Raft keeps the same data on"]).press("Space");
    (0..60).for_each(|_| learner.frame());
    assert!(
        learner.words().contains("New to Raft? Press H to learn"),
        "{}",
        learner.screen()
    );
    assert!(!learner.press("n").words().contains("H teaches you"));
}

#[test]
fn no_place_has_the_right_choice_in_most_questions() {
    let course = Course::included();
    let steps = course.chapters.iter().flat_map(|chapter| &chapter.steps);
    let places: Vec<usize> = steps
        .filter_map(|step| step.choices.iter().position(|choice| choice.mistake().is_none()))
        .collect();

    for place in 0..3 {
        let count = places.iter().filter(|own| **own == place).count();
        assert!((1..=places.len() / 2).contains(&count), "{places:?}");
    }
}
