//! The search: what it finds, and where its results lead.

use std::collections::BTreeMap;

use raft_play_files::language::LineReading;
use raft_play_files::teaching::course::Course;
use raft_play_files::teaching::search::{SearchTarget, glossary, teaching_articles};
use raft_play_files::teaching::slides::INCLUDED_MARKDOWN_LECTURES;
use raft_simulator::check::Property;

use crate::app::tests::render_screen;
use crate::input::palette;
use crate::state::action::{self, Action};
use crate::state::opening::Opening;
use crate::state::overlay::Mode;
use crate::state::search::{SearchResult, SearchResultAction};
use crate::state::servers::Servers;
use crate::store::markdown::compile_shared_lecture;
use crate::testing::Keyboard;

fn search_results(keyboard: &Keyboard) -> Vec<SearchResult> {
    keyboard.app.workspace.view.search().unwrap().results.clone()
}

fn paste(keyboard: &mut Keyboard, text: &str) {
    keyboard.app.update(Action::Paste(text.to_owned()));
}

#[test]
fn one_of_the_first_three_results_answers_the_question() {
    let keyboard = Keyboard::new(5, 1);
    for (question, answer) in [
        ("no-op", "empty entry"),
        ("noop", "empty entry"),
        ("split brain", "only the leader with a majority"),
        ("delayed replies", "ignore replies to requests"),
        ("AppendEntries", "entries or heartbeat"),
        ("matchIndex", "on a follower's disk"),
        ("How is Raft linearlizable?", "between its call and its answer"),
        ("lineariz", "between its call and its answer"),
        ("Why do clusters have an odd number of nodes?", "odd size"),
        ("Why are the timeouts randomized?", "so that split votes are rare"),
        ("Can Raft deal with Byzantine peers?", "servers that lie"),
        ("Why does a new leader append a no-op?", "for the next write"),
        ("When to set votedFor to null?", "Only a new term"),
        ("prevlogindex", "entry before the new ones"),
        (
            "Can two config changes be pending at once?",
            "one change at a time",
        ),
        ("Which RPCs does Raft need?", "RequestVote, AppendEntries"),
        ("How do I change the colours?", "change the colours"),
        ("elction", "votes for itself"),
        ("When is it comitted?", "can never be lost"),
        ("reconnect the network", "restore all links"),
        ("How do I revive a node?", "start stopped servers"),
        ("What is the meaning of index?", "number of an entry"),
        ("u", "undo the last action"),
    ] {
        let results = palette::search_help(question, &[], &keyboard.app.workspace.command_scope());
        let is_answered = results.iter().take(3).any(|result| result.text.contains(answer));
        assert!(is_answered, "{question}: {results:#?}");
    }
}

#[test]
fn every_search_field_gives_the_same_results() {
    let [in_help, in_saves, by_command] =
        [("?/", ""), ("o", ""), (":help ", "Enter")].map(|(before, after)| {
            let mut keyboard = Keyboard::new(5, 1);
            keyboard.type_text(before).type_text("split brain");
            if !after.is_empty() {
                keyboard.press(after);
            }
            search_results(&keyboard)
        });

    assert_eq!(in_help[0].title, "split brain");
    assert_eq!([&in_saves, &by_command], [&in_help; 2]);
}

#[test]
fn each_passage_links_to_its_source() {
    let lectures = BTreeMap::from(
        INCLUDED_MARKDOWN_LECTURES
            .map(|(name, text)| (name, compile_shared_lecture(text, LineReading::Current))),
    );
    let course = Course::included();
    let mut defined: Vec<String> = glossary().iter().map(|entry| entry.names.join(", ")).collect();
    defined.extend(Property::ALL.iter().map(|guarantee| guarantee.title().to_owned()));
    let mut slides = 0;

    for article in teaching_articles() {
        for passage in &article.passages {
            match &passage.target {
                Some(SearchTarget::Slide {
                    lecture: name,
                    numbers: (part, slide),
                    ..
                }) => {
                    let part = &lectures[name].parts[part - 1];
                    let note = &part.slides[slide - 1].note;
                    let answer = part.slides[slide - 1].answer.as_deref().unwrap_or_default();
                    let slide_text = format!("{} {answer} {}", note.show, note.say.join(" "));

                    // A definition doesn't take its text from the slide that it links to.
                    if article.passages.len() > 1 || !defined.contains(&article.title) {
                        let text = passage.sentences.join(" ");
                        let mut words = text.split(|letter: char| !letter.is_alphanumeric());
                        assert!(
                            words.all(|word| slide_text.contains(word)),
                            "{text}\n{slide_text}"
                        );
                        assert_eq!(part.title, article.title);
                        slides += 1;
                    }
                }
                Some(SearchTarget::Course(step)) => assert_eq!(course.find(step).err(), None),
                Some(SearchTarget::Scene(_) | SearchTarget::Without(_)) | None => {}
            }
        }
    }
    assert!(slides > 100, "{slides}");
}

#[test]
fn a_result_opens_its_target_and_saves_the_previous_run() {
    for (question, shown) in [
        ("The complete commit rule", "A leader counts copies only"),
        ("Writes need a majority", "Writes need a majority"),
        ("ignore-old-responses", "ignores replies"),
        ("Minority leader", "both act as leaders"),
    ] {
        let mut keyboard = Keyboard::with_leader(5, 1);
        keyboard.press("c");
        let hash = keyboard.app.cluster().trace_hash;

        paste(keyboard.press("?"), question);
        keyboard.press("Enter").app.catch_up();
        let picture = render_screen(&mut keyboard, 120, 34);
        assert!(picture.contains(shown), "{picture}");

        keyboard.app.update(Action::open("previous"));
        assert_eq!(keyboard.app.cluster().trace_hash, hash, "{question}");
    }
}

#[test]
fn undo_returns_from_a_series_of_results() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.press("c");
    let hash = keyboard.app.cluster().trace_hash;

    for (question, keys) in [
        ("quorum", "Enter PgDn"),
        ("no-op", "Enter"),
        ("Writes need a majority", "Enter x"),
    ] {
        paste(keyboard.press("?"), question);
        keyboard.press(keys).app.catch_up();
        assert_ne!(keyboard.app.cluster().trace_hash, hash);
    }

    let input = keyboard.press("u").app.frame_input();
    assert_eq!((input.cluster.trace_hash, input.view.presents), (hash, false));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn undo_returns_from_a_result_after_the_commands_given_there() {
    for question in ["Minority leader", "split brain"] {
        let mut keyboard = Keyboard::with_leader(3, 1);
        let hash = keyboard.press("c").app.cluster().trace_hash;

        paste(keyboard.press("?"), question);
        assert_eq!(keyboard.press("Enter n u").app.cluster().nodes.len(), 5);
        assert_eq!(keyboard.press("u").app.cluster().trace_hash, hash, "{question}");
    }
}

#[test]
fn undo_returns_to_the_data_folder_after_a_result_was_changed() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.app.navigator.is_in_data_folder = true;
    keyboard.app.navigator.data_folder = Some("d".into());

    for (question, keys) in [
        ("Minority leader", "Enter n"),
        ("Writes need a majority", "Enter"),
    ] {
        paste(keyboard.press("?"), question);
        keyboard.press(keys);
    }

    let toast = keyboard.app.workspace.view.toast.as_ref().unwrap();
    assert_eq!(toast.text, "u returns to where you were");
    assert!(
        keyboard
            .app
            .leave()
            .unwrap()
            .contains("before the search: raft-play --data-dir d\n")
    );
    assert!(keyboard.press("u u u").app.navigator.is_in_data_folder);
}

#[test]
fn undo_returns_through_each_changed_result() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("c");

    let mut hashes = Vec::new();
    for question in ["Minority leader", "split brain", "One-way link"] {
        hashes.push(keyboard.app.cluster().trace_hash);
        paste(keyboard.press("?"), question);
        keyboard.press("Enter n").app.catch_up();
    }

    while let Some(hash) = hashes.pop() {
        assert_eq!(keyboard.press("u u").app.cluster().trace_hash, hash);
    }
}

/// Searches once for each element of `keys`, presses those keys, and then quits.
fn assert_farewell_names_save_from_before_search(keys: &[&str]) {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let hash = keyboard.press("c").app.cluster().trace_hash;
    for (question, keys) in ["split brain", "Minority leader"].iter().zip(keys) {
        paste(keyboard.press("?"), question);
        keyboard.press(keys);
    }

    let farewell = keyboard.app.leave().unwrap();
    let (_, name) = farewell
        .split_once("before the search: raft-play --load ")
        .unwrap();
    keyboard.app.update(Action::open(name.lines().next().unwrap()));
    assert_eq!(keyboard.app.cluster().trace_hash, hash, "{farewell}");
}

#[test]
fn quitting_in_an_unchanged_result_names_the_earlier_save() {
    assert_farewell_names_save_from_before_search(&["Enter"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn quitting_in_a_result_names_the_save_from_before_the_search() {
    for keys in [&["Enter"][..], &["Enter n"], &["Enter n", "Enter n"]] {
        assert_farewell_names_save_from_before_search(keys);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn quitting_in_a_result_names_the_slide_from_before_the_search() {
    let mut keyboard = Keyboard::from_opening(Opening::Lecture("raft-basics".to_owned(), (10, 1)));
    paste(keyboard.press("?"), "ReadIndex");
    let farewell = keyboard.press("Enter").app.leave().unwrap();
    assert!(
        farewell.contains("search: raft-play --lecture raft-basics --from 10.1\n"),
        "{farewell}"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_course_has_the_search_with_its_own_keys() {
    for (place, moves) in [("core-log.follower", "Esc"), ("majority", "p"), ("majority", "3")] {
        let mut keyboard = Keyboard::from_opening(Opening::Course(Some(place.to_owned())));
        let panel = keyboard
            .press(moves)
            .wait(20_000)
            .app
            .workspace
            .view
            .course
            .clone();

        let results = search_results(keyboard.type_text("/reset my progress"));
        assert_eq!(results[0].title, "X");

        // A command could do what a level forbids.
        let results = search_results(keyboard.press("Esc").type_text("/crash"));
        assert!(
            results
                .iter()
                .all(|result| !matches!(result.link, Some(SearchResultAction::Types(_))))
        );

        keyboard
            .press("Esc")
            .type_text("/what is a quorum")
            .press("Enter");
        assert!(render_screen(&mut keyboard, 80, 24).contains("Three of five have the entry"));
        assert_eq!(keyboard.press("u").app.workspace.view.course, panel);
    }
}

#[test]
fn undo_returns_from_the_course_and_from_a_counterexample() {
    for (question, moves) in [
        ("Writes need a majority", &[][..]),
        ("ignore-old-responses", &["Enter"]),
        ("Three copies", &["p", "u"]),
    ] {
        let mut keyboard = Keyboard::with_leader(3, 1);
        let hash = keyboard.press("c").app.cluster().trace_hash;

        paste(keyboard.press("?"), question);
        keyboard.press("Enter");
        for key in moves {
            keyboard.press(key).wait(20_000);
        }

        assert!(keyboard.app.workspace.view.course.is_some(), "{question}");
        assert_eq!(keyboard.press("u").app.cluster().trace_hash, hash, "{question}");
    }
}

#[test]
fn undo_returns_to_a_course_that_began_as_a_result() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    paste(keyboard.press("?"), "Writes need a majority");
    let panel = keyboard
        .press("Enter o ↓ Enter")
        .app
        .workspace
        .view
        .course
        .clone();

    keyboard.type_text("/no-op").press("Enter u");
    assert!(panel.is_some() && keyboard.app.workspace.view.course == panel);
}

#[test]
fn undo_returns_from_a_step_on_the_russian_layout() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    paste(keyboard.press("?"), "Writes need a majority");
    assert!(keyboard.press("Enter").app.workspace.view.course.is_some());
    assert!(keyboard.type_text("г").app.workspace.view.course.is_none());
}

#[test]
fn a_step_that_was_playing_is_done_after_a_search() {
    let [mut patient, mut curious] = [(); 2].map(|()| Keyboard::from_opening(Opening::Course(None)));
    patient.press("Enter c").wait(20_000);
    curious.press("Enter c").type_text("/no-op").press("Enter u");
    assert_eq!(
        curious.app.workspace.view.course,
        patient.app.workspace.view.course
    );
}

#[test]
fn a_slide_that_was_looked_up_leaves_no_lecture_behind() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    for (question, is_slide) in [("no-op", true), ("Minority leader", false)] {
        paste(keyboard.press("?"), question);
        let app = &keyboard.press("Enter").app;
        assert_eq!(
            [
                app.workspace.view.presents,
                app.navigator.activity.ongoing_lecture().is_some()
            ],
            [is_slide; 2]
        );
    }
}

#[test]
fn a_command_result_fills_the_palette_without_running() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.type_text("?/join").press("Enter");
    assert_eq!(keyboard.app.mode(), Mode::Palette);
    assert_eq!(keyboard.app.cluster().nodes.len(), 5);
    assert_eq!(
        keyboard.press("Enter Space").wait(5000).app.cluster().nodes.len(),
        6
    );
}

#[test]
fn a_file_path_in_the_open_dialog_starts_no_search() {
    for path in ["election.ron", "my leader.md", "old/election", "C:\\leader"] {
        let mut keyboard = Keyboard::new(5, 1);
        paste(keyboard.press("o"), path);
        assert!(keyboard.app.workspace.view.search().is_none(), "{path}");
    }
}

#[test]
fn real_servers_get_answers_that_open_nothing() {
    let mut keyboard = Keyboard::new(5, 1);
    keyboard.app.workspace.view.servers = Servers::Live;
    let results = search_results(keyboard.type_text("?/no-op"));
    assert_eq!(results[0].title, "no-op");
    assert!(
        !results
            .iter()
            .any(|result| matches!(result.link, Some(SearchResultAction::Opens(_))))
    );
}

#[test]
fn the_selected_result_is_visible_at_every_size() {
    for (width, height) in [(80, 24), (60, 16), (200, 60)] {
        let mut keyboard = Keyboard::new(5, 1);
        paste(keyboard.press("?"), "When does the leader\ncommit an entry? 日本");
        for result in search_results(&keyboard) {
            let picture = render_screen(&mut keyboard, width, height);
            let beginning: String = result.text.chars().take(20).collect();
            assert!(picture.contains(&beginning), "{beginning}\n{picture}");
            keyboard.press("↓");
        }
    }
}

#[test]
fn a_click_selects_a_result_and_a_second_one_opens_it() {
    let mut keyboard = Keyboard::new(5, 1);
    paste(keyboard.press("?"), "no-op");
    let second = search_results(&keyboard).remove(1);
    let picture = render_screen(&mut keyboard, 80, 24);
    let row = picture
        .lines()
        .position(|line| line.contains(&second.title))
        .unwrap();
    let click = Action::Press(action::Place {
        column: 10,
        row: u16::try_from(row).unwrap(),
    });

    keyboard.app.update(click.clone());
    assert_eq!(keyboard.app.workspace.view.search().unwrap().selected_index, 1);
    keyboard.app.update(click);
    assert!(keyboard.app.workspace.view.search().is_none());
}
