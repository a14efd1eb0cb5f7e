//! The drill "You are the server", at 80×24.

use std::collections::BTreeSet;

use crate::learner::Learner;
use raft_play_files::teaching::quiz::Plan;

/// Answers all questions correctly except the one at index `missed`, and asserts that its kind
/// comes again. Returns the screen after the wrong answer.
fn play_drill_with_one_mistake(learner: &mut Learner, seed: u64, missed: usize) -> String {
    let mut screen_after_mistake = String::new();
    let plan = Plan::with_latest_generator(seed).to_drill(&[]);
    learner.send_command(&format!("quiz {plan}"));
    let items = plan.items(12);
    for (place, item) in items.iter().enumerate() {
        let exercise = item.drill_exercise().unwrap();
        assert!(!learner.screen_words().contains("Figure 2"));

        let chosen = (item.right + usize::from(place == missed)) % item.choices.len();
        learner.press(&(chosen + 1).to_string());
        learner.assert_shows(&[exercise.choices[chosen].mistake.unwrap_or(exercise.lesson)]);
        for step in &exercise.steps {
            learner.assert_shows(&[step.question, &step.finding]);
        }
        if place == missed {
            screen_after_mistake = learner.screen();
        }
        learner.press("Enter");
    }

    let repeated_item = &plan
        .next()
        .to_drill(&[items[missed].drill_exercise().unwrap().kind])
        .items(1)[0];
    learner
        .assert_shows(&["Question 1 of 1", &repeated_item.text])
        .press(&(repeated_item.right + 1).to_string());
    learner.assert_shows(&["raft-play lab"]).press("x");
    screen_after_mistake
}

#[test]
fn one_drill_shows_its_steps_and_repeats_the_missed_kind() {
    let folder = tempfile::tempdir().unwrap();
    play_drill_with_one_mistake(&mut Learner::new(folder.path()), 1, 4);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_answer_shows_all_its_steps_and_a_missed_kind_comes_again() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let mut screens = Vec::new();
    for (seed, missed) in [(1, 4), (2, 11), (3, 0), (4, 8)] {
        let screen = play_drill_with_one_mistake(&mut learner, seed, missed);
        if seed < 3 {
            screens.push(screen);
        }
    }
    insta::assert_snapshot!(screens.join("\n\n"));
}

#[test]
fn the_story_of_a_mistake_returns_to_the_drill() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("quiz g3-1-late-copies")
        .press("1")
        .press("s")
        .assert_shows(&["This rule is off"]);

    let mut screen_text = String::new();
    for _ in 0..20 {
        screen_text += &learner.screen_words();
        if screen_text.contains("Question 2 of 2") {
            break;
        }
        let key = if learner.screen_words().contains("Predict") {
            "1"
        } else {
            "Enter"
        };
        learner.press(key).watch_step();
    }
    for words in [
        "A write that got “ok” is lost.",
        "With the rule:",
        "Question 2 of 2",
    ] {
        assert!(screen_text.contains(words), "{words}: {screen_text}");
    }
}

#[test]
fn why_on_a_message_walks_through_figure_2() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    learner
        .send_command("logs 1 1 t2 / 1 2 / 1 2")
        .send_command("fire-timer 1");
    for _ in 0..5 {
        if learner.app.cluster().messages.is_empty() {
            learner.press("↓");
            learner.wait_until_paused();
        }
    }
    let messages = &learner.app.cluster().messages;
    let id = messages.first().expect("S1 has asked").id;
    learner.send_command(&format!("why message {id}")).assert_shows(&[
        "if it arrived now",
        "last term 1 < 2: refuse",
        "▸3.",
    ]);
}

/// Plays a quiz, and asserts that it explains each name such as `prevLogIndex` before it uses that
/// name. Returns the explained names.
fn assert_names_are_explained_first(learner: &mut Learner, seed: &str) -> BTreeSet<String> {
    let find_camel_case_names = |text: &str| -> BTreeSet<String> {
        let is_camel_case =
            |word: &&str| word.chars().skip(1).any(char::is_uppercase) && word.contains(char::is_lowercase);
        text.split(|character: char| !character.is_alphabetic())
            .filter(is_camel_case)
            .map(str::to_owned)
            .collect()
    };

    let mut explained = BTreeSet::new();
    learner.send_command(&format!("quiz {seed}"));
    for _ in 0..learner.panel().chapter.1 {
        let panel = serde_json::to_value(learner.panel()).unwrap();
        for row in panel["drill"]["names"].as_array().into_iter().flatten() {
            let [names, meaning] = [0, 1].map(|place| row[place].as_str().unwrap());
            learner.assert_shows(&[&format!("{names} {meaning}")]);
            explained.extend(find_camel_case_names(names));
        }

        let used = find_camel_case_names(
            &(learner.screen_words() + " " + &learner.press("1").watch_step().screen_words()),
        );
        assert!(
            used.is_subset(&explained),
            "{seed}: {used:?}\n{}",
            learner.screen()
        );
        let number = learner.panel().chapter.0;
        while learner.panel().chapter.0 == number && number < learner.panel().chapter.1 {
            learner.press("Enter").watch_step();
        }
    }
    explained
}

#[test]
fn one_drill_explains_its_names_before_it_uses_them() {
    let folder = tempfile::tempdir().unwrap();
    let explained = assert_names_are_explained_first(&mut Learner::new(folder.path()), "g4-1-server");
    assert!(!explained.is_empty());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_name_of_the_paper_is_explained_before_a_question_uses_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut learner = Learner::new(folder.path());
    let mut all_explained = BTreeSet::new();
    for seed in [
        "g4-1-server",
        "g4-2-server",
        "g3-7-server",
        "g4-3-copies",
        "g4-4-rival-tally",
        "g4-5",
        "g4-6",
    ] {
        all_explained.extend(assert_names_are_explained_first(&mut learner, seed));
    }
    assert_eq!(all_explained.len(), 13, "{all_explained:?}");
}
