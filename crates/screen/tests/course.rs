//! The course from its first step to its last, with nothing but what the screen says.

use std::collections::{BTreeMap, BTreeSet};

use raft_play_files::course::{Course, runs};
use raft_play_screen::state::course::ParagraphKind;
use raft_simulator::fuzz::Random;

use crate::learner::Learner;

/// Words of the playground that the course never explains.
const JARGON: &[&str] = &[
    "cluster",
    "node",
    "index",
    "propose",
    "quorum",
    "replicate",
    "append",
    "appendentries",
    "ack",
    "applied",
    "violated",
    "timeout",
];

/// The screen at the end of each step, by chapter and step.
type Ends = BTreeMap<(usize, usize), String>;

/// Plays the course. `choose` makes the predictions, and `stray` can act before each key.
fn play(
    choose: impl Fn(usize) -> usize,
    mut stray: impl FnMut(&mut Learner),
    mut look: impl FnMut(&Learner),
) -> (Ends, BTreeMap<(usize, usize), u128>) {
    let folder = tempfile::tempdir().expect("there is a folder");
    let mut learner = Learner::new(folder.path());
    look(learner.press("H"));
    let (mut ends, mut hashes) = (Ends::new(), BTreeMap::new());
    for _ in 0..5_000 {
        stray(&mut learner);
        let panel = learner.panel();
        if !panel.choices.is_empty() {
            learner.press(&choose(panel.choices.len()).to_string());
        } else if let Some(next) = panel.next {
            if next.label.starts_with("Next") || next.label == "To the playground" {
                let place = (panel.chapter.0, panel.step.0);
                ends.insert(place, learner.screen());
                hashes.insert(place, learner.app.scene().snapshot.trace_hash);
            }
            learner.press("Enter");
        } else {
            let hint = learner
                .press("?")
                .panel()
                .paragraphs
                .pop()
                .expect("there is a hint")
                .text;
            look(&learner);
            let words: Vec<&str> = hint.split([' ', '.']).collect();
            for pair in words
                .windows(2)
                .filter(|pair| pair[0].eq_ignore_ascii_case("press"))
            {
                learner.press(pair[1]);
            }
        }
        if learner.app.scene().view.course.is_none() {
            return (ends, hashes);
        }
        while learner.app.runs() {
            look(&learner);
            learner.frame();
        }
        look(&learner);
        assert!(
            !learner.app.is_playing_note(),
            "time stands still:\n{}",
            learner.screen()
        );
        assert_eq!(learner.toast(), "", "{}", learner.screen());
    }
    panic!("the course does not end:\n{}", learner.screen());
}

/// Returns the words of the glossary in a text, and fails at jargon.
fn words_in(course: &Course, text: &str) -> BTreeSet<String> {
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

#[test]
fn each_step_fits_and_uses_only_introduced_words() {
    let course = Course::included();
    for place in 1..=3 {
        let mut read = BTreeSet::new();
        let look = |learner: &Learner| {
            let (panel, words) = (learner.panel(), learner.words());
            for text in panel
                .paragraphs
                .iter()
                .map(|paragraph| &paragraph.text)
                .chain(&panel.choices)
            {
                assert!(
                    words.contains(&text.replace('*', "")),
                    "no room for `{text}`:\n{}",
                    learner.screen()
                );
                let new = runs(text).filter(|(_, is_word)| *is_word);
                read.extend(
                    new.map(|(form, _)| course.word(form).expect("it is in the glossary").name.clone()),
                );
            }
            // A title announces what its chapter explains.
            let used = words_in(&course, &words.replacen(&panel.title, "", 1));
            assert!(
                used.is_subset(&read),
                "{:?} in\n{}",
                used.difference(&read),
                learner.screen()
            );
        };
        let (ends, _) = play(|choices| place.min(choices), |_| {}, look);
        assert_eq!(read.len(), course.words.len());
        if place == 1 {
            insta::assert_snapshot!(ends.into_values().collect::<Vec<_>>().join("\n\n"));
        }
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
fn each_chapter_has_a_prediction_and_a_rule_that_makes_it_safe() {
    let folder = tempfile::tempdir().unwrap();
    for (chapter, number) in Course::included().chapters.iter().zip(1..) {
        assert_eq!(
            chapter.steps.iter().filter(|step| step.switches).count(),
            1,
            "{}",
            chapter.name
        );
        let asking: Vec<_> = chapter
            .steps
            .iter()
            .filter(|step| !step.choices.is_empty())
            .collect();
        assert!(!asking.is_empty(), "{}", chapter.name);
        for step in asking {
            assert_eq!(
                step.choices
                    .iter()
                    .filter(|choice| choice.mistake().is_none())
                    .count(),
                1,
                "{}",
                step.text
            );
            assert!(step.hint.is_some() && step.then.is_some(), "{}", step.text);
        }
        let mut learner = Learner::new(folder.path());
        learner.command(&format!("learn {number}.{}", chapter.steps.len()));
        let snapshot = learner.app.scene().snapshot;
        assert_eq!(
            (snapshot.broken.len(), snapshot.settings.rules.broken().count()),
            (0, 0),
            "{}",
            chapter.name
        );
    }
}

#[test]
fn random_actions_never_change_where_a_step_ends() {
    const KEYS: &[&str] = &[
        "1", "2", "3", "Left", "Right", "n", "e", "c", "C", "r", "g", "p", "h", "?", "s", "b", "w", "Up",
        "z", "Enter",
    ];
    let (_, planned) = play(|_| 1, |_| {}, |_| {});
    for seed in 1..=3 {
        let mut random = Random::new(seed, 0);
        let stray = |learner: &mut Learner| {
            let is_at_end = |learner: &Learner| {
                learner.panel().chapter.0 == learner.panel().chapter.1
                    && learner.panel().step.0 == learner.panel().step.1
            };
            while !random.one_in(3) && !is_at_end(learner) {
                learner.press(random.one_of(KEYS));
                (0..random.below(12)).for_each(|_| learner.frame());
            }
            learner.press("Esc");
        };
        let (_, ends) = play(|choices| choices, stray, |_| {});
        assert!(ends.len() * 2 > planned.len());
        for (place, hash) in ends {
            assert_eq!(hash, planned[&place], "seed {seed}, step {place:?}");
        }
    }
}

#[test]
fn a_wrong_prediction_gets_its_own_explanation_and_back_restores_the_picture() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let before = learner.command("learn 1.3").screen();
    for (key, kind, text) in [
        ("1", ParagraphKind::Wrong, "only in S1's memory"),
        ("3", ParagraphKind::Wrong, "the disk keeps it"),
        ("2", ParagraphKind::Right, "the old value"),
    ] {
        let verdict = learner
            .press(key)
            .press("C")
            .press("Enter")
            .panel()
            .paragraphs
            .remove(0);
        assert!(verdict.kind == kind && verdict.text.contains(text), "{verdict:?}");
        assert_eq!(learner.press("b").screen(), before);
    }
}

#[test]
fn the_next_start_continues_and_unreadable_progress_stays() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .command("learn 1.7")
        .press("Enter")
        .press("s")
        .press("Enter")
        .press("Enter");
    assert_eq!(learner.app.leave().unwrap(), "To continue: raft-play learn");
    assert!(!folder.path().join("state/last.ron").exists());

    let mut learner = Learner::new(folder.path());
    let panel = learner.press("H").panel();
    assert_eq!((panel.chapter.0, panel.step.0), (2, 2));
    assert!(
        learner
            .press("o")
            .words()
            .contains("1. One server ✓ finished 2. Three copies 3.")
    );
    assert!(learner.command("learn 99").toast().contains("no chapter 99"));

    let file = folder.path().join("state/course.ron");
    std::fs::write(&file, "(version: 3, chapter: \"log\", step: 1)").unwrap();
    let mut learner = Learner::new(folder.path());
    assert!(learner.press("H").toast().contains("version 3"));
    learner.press("Enter");
    assert!(std::fs::read_to_string(&file).unwrap().contains("version: 3"));
}

#[test]
fn the_first_screen_says_what_raft_is_for_until_the_user_acts() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner.sees(&["Raft keeps data equal on several"]).press("Space");
    (0..60).for_each(|_| learner.frame());
    assert!(
        learner.words().contains("New to Raft? H teaches you"),
        "{}",
        learner.screen()
    );
    assert!(!learner.press("n").words().contains("H teaches you"));
}
