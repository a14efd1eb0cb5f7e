//! The material of a class: exams with their keys, lectures, and progress in the course.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use raft_play_files::teaching::slides::SlideAddress;
use raft_play_screen::state::opening::Opening;
use serde_json::Value;

use super::{assert_shows, each, raft_play, report, texts};
use crate::common::learner::Learner;
use crate::common::program::{empty_folder, piped};
use crate::common::stored::{stored, unpacked};

/// Returns the text of a page, with one space in place of its tags.
fn words_of(html: &str) -> String {
    let parts = html.split('<').filter_map(|part| Some(part.split_once('>')?.1));
    let words: Vec<&str> = parts.flat_map(str::split_whitespace).collect();
    html_escape::decode_html_entities(&words.join(" ")).into_owned()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn printed_keys_stay_paired_with_their_questions() {
    let links = |key: &str| -> Vec<String> {
        let rests = key.split("<a href=\"").skip(1);
        rests
            .map(|rest| rest.split(['#', '"']).nth(1).unwrap().to_owned())
            .collect()
    };
    for (file, expected) in stored("quizzes", "key.html") {
        let folder = tempfile::tempdir().unwrap();
        let arguments = [
            &["quiz", "--sheet", "exam.html"],
            &texts(&expected["arguments"])[..],
        ]
        .concat();
        assert_eq!(raft_play(&folder, &arguments).0, 0);
        let printed = links(&fs::read_to_string(file).unwrap());
        // A question with `cards` has the form `server`, and needs no link.
        let linked = each(&expected["questions"]).filter(|question| question.get("cards").is_none());
        assert!(printed.len() >= linked.count());
        let today = fs::read_to_string(folder.path().join("exam-key.html")).unwrap();
        assert_eq!(links(&today), printed);
        let mut rest = words_of(&today);
        for question in each(&expected["questions"]) {
            for card in each(&question["cards"]).filter_map(Value::as_str) {
                rest = rest.split_once(card).expect(card).1.to_owned();
            }
            // The key names the right choices in the order of the questions.
            if let Some(right) = question["right"].as_str() {
                rest = rest.split_once(right).expect(right).1.to_owned();
            }

            if question.get("cards").is_some() {
                continue;
            }
            if let Some(rule) = question["rule"].as_str() {
                assert_eq!(
                    report(empty_folder(), &["without", rule])["harm"],
                    question["answer"]
                );
                continue;
            }
            let [logs, words] = ["logs", "question"].map(|field| question[field].as_str().unwrap());
            let answer = report(empty_folder(), &["possible", "--logs", logs, words]);
            assert_eq!(answer["answer"], question["answer"], "{question}");
        }
    }
}

#[test]
fn the_course_continues_at_its_step() {
    let moved: BTreeMap<String, String> =
        serde_json::from_str(include_str!("../../released/moved.json")).unwrap();
    for (file, expected) in stored("course", "tar.gz") {
        let folder = unpacked(&file);
        let mut screen = Learner::with_seed(folder.path(), 0);
        screen.app.open(Opening::Course(None)).unwrap();
        let panel = screen.app.frame_input().view.course.clone().unwrap();
        if let Some(title) = expected.get("title") {
            assert_eq!(panel.title, *title);
        }
        let text = expected["text"].as_str().unwrap();
        let today = moved.iter().find(|(old, _)| text.starts_with(*old));
        let shown = panel.paragraphs[0].text.replace(['*', '`'], "");
        let place = shown.find(today.map_or(text, |(_, today)| today));
        // The sample of that release quotes a later sentence of its step.
        let may_be_later = file.contains("a705a8cf");
        assert!(place.is_some_and(|place| place == 0 || may_be_later), "{panel:?}");

        // Opening the step has stored the progress again.
        let progress = fs::read_to_string(folder.path().join("raft-play/course.ron")).unwrap();
        let step = [
            ("a705a8cf", "read"),
            ("6b9bcba0", "retry"),
            ("794a0aa5", "entries"),
        ]
        .into_iter()
        .find(|(release, _)| file.contains(release))
        .map_or("puzzle", |(_, step)| step);
        assert!(progress.contains(&format!("name:{step:?}")), "{progress}");
        for list in ["finished", "solved"] {
            for chapter in each(&expected[list]) {
                let (_, rest) = progress.split_once(list).expect(list);
                let (chapters, _) = rest.split_once(']').unwrap();
                assert!(chapters.contains(&chapter.to_string()), "{progress}");
            }
        }
    }
}

/// Returns the numbers of a slide's scene and note.
fn numbers_of(slide: &Value) -> (usize, usize) {
    let (scene, note) = slide["from"].as_str().unwrap().split_once('.').unwrap();
    (scene.parse().unwrap(), note.parse().unwrap())
}

/// `:save` wrote `6b9bcba0/lessons/recorded.md`. Its `wait 4 events` counts the events of trace
/// version 18.
#[test]
#[ignore = "slow; ./check runs it"]
fn lectures_keep_their_slides() {
    let assert_slide = |opening, slide: &Value| {
        let folder = tempfile::tempdir().unwrap();
        let mut screen = Learner::with_seed(folder.path(), 1);
        screen.app.open(opening).unwrap();
        screen.app.catch_up();

        let notes = &screen.app.frame_input().view.notes;
        let text = notes.steps[notes.current].shown(false);
        assert!(text.contains(slide["text"].as_str().unwrap()), "{text}");
        assert_shows(&super::shown(&mut screen, folder.path()), &slide["shows"], "");
    };

    for (file, expected) in stored("lessons", "md") {
        assert_eq!(raft_play(empty_folder(), &["check", &file]).0, 0);
        for slide in each(&expected["slides"]) {
            assert_slide(Opening::Lecture(file.clone(), numbers_of(slide)), slide);
        }

        let link = fs::read_to_string(file.replace(".md", ".txt")).unwrap();
        let code = link.trim().strip_prefix("#share=").unwrap();
        assert_slide(Opening::Code(code.to_owned()), &expected["slides"][0]);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn slide_numbers_of_included_lectures_open_the_same_slides() {
    for (_, expected) in stored("slide-numbers", "json") {
        // Opening a lecture plays all its slides, so one screen visits every number.
        let lecture = expected["lecture"].as_str().unwrap().to_owned();
        let folder = tempfile::tempdir().unwrap();
        let mut screen = Learner::with_seed(folder.path(), 1);
        screen.app.open(Opening::Lecture(lecture, (1, 1))).unwrap();

        for slide in expected["slides"].as_array().unwrap() {
            let link = format!("&from={}", slide["from"].as_str().unwrap());
            screen
                .app
                .show_slide(SlideAddress::in_link(&link).unwrap())
                .unwrap();
            screen.app.catch_up();

            let notes = &screen.app.frame_input().view.notes;
            let text = notes.steps[notes.current].shown(notes.is_answered);
            println!("{link}: {text:?}");
            assert_has_words(text, slide["text"].as_str().unwrap());
        }
    }
}

/// Checks that a text has these words, in order. Bullets and the lines of a table can stand between them.
#[track_caller]
fn assert_has_words(text: &str, words: &str) {
    let mut rest = text;
    for word in words.split(' ') {
        (_, rest) = rest
            .split_once(word)
            .unwrap_or_else(|| panic!("no {word} in\n{text}"));
    }
}

/// Checks the words that the audience sees on a slide, and its cluster.
fn assert_audience_sees(screen: &mut Learner, folder: &Path, slide: &Value, hidden: &[&str]) {
    screen.app.catch_up();
    let drawn = screen.screen_at_size(120, 40);

    assert_has_words(&drawn, slide["text"].as_str().unwrap());
    for word in hidden {
        assert!(!drawn.contains(word), "{word} in\n{drawn}");
    }
    if let Some(shows) = slide.get("shows") {
        assert_shows(&super::shown(screen, folder), shows, "");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn slides_keep_their_words_and_hide_their_notes() {
    for (file, expected) in stored("slides", "md") {
        // A lecture for Quarto keeps its extension.
        let quarto_file = Path::new(&file).with_extension("qmd");
        let file = if quarto_file.exists() {
            quarto_file.display().to_string()
        } else {
            file
        };

        let (code, checked) = raft_play(empty_folder(), &["check", &file]);
        assert_eq!(code, 0, "{checked}");
        assert!(
            expected["has_remarks"] == true || !checked.contains("remark"),
            "{checked}"
        );
        assert_shows(&report(empty_folder(), &["run", &file]), &expected["ends"], "");

        let hidden = texts(&expected["hidden"]);
        let link = fs::read_to_string(Path::new(&file).with_extension("txt")).unwrap();
        for slide in each(&expected["slides"]) {
            let folder = tempfile::tempdir().unwrap();
            let mut screen = Learner::with_seed(folder.path(), 1);
            screen
                .app
                .open(Opening::Lecture(file.clone(), numbers_of(slide)))
                .unwrap();
            assert_audience_sees(&mut screen, folder.path(), slide, &hidden);

            let mut screen = open_link_at(folder.path(), &link, &slide["from"]);
            assert_audience_sees(&mut screen, folder.path(), slide, &hidden);
        }

        for number in each(&expected["skipped"]) {
            let folder = tempfile::tempdir().unwrap();
            assert_eq!(open_link_at(folder.path(), &link, number).error(), "");
        }
    }
}

/// Opens the link of a lecture at the slide with this number.
fn open_link_at(folder: &Path, link: &str, number: &Value) -> Learner {
    let link = format!("{}&from={}", link.trim(), number.as_str().unwrap());
    let mut screen = Learner::shared(folder, &link);
    screen
        .app
        .show_slide(SlideAddress::in_link(&link).unwrap())
        .unwrap();
    screen
}

#[test]
#[ignore = "slow; ./check runs it"]
fn codes_of_lectures_keep_their_slides_when_shared_again() {
    for (file, expected) in stored("lecture-codes", "txt") {
        let folder = tempfile::tempdir().unwrap();
        let stored_link = fs::read_to_string(file).unwrap();
        let new_link = format!(
            "#share={}",
            Learner::shared(folder.path(), stored_link.trim()).code()
        );

        for link in [stored_link, new_link] {
            for slide in each(&expected["slides"]) {
                let mut screen = open_link_at(folder.path(), &link, &slide["from"]);
                assert_audience_sees(&mut screen, folder.path(), slide, &[]);
            }
        }
    }
}

/// Returns e.g. `leader 1 2 2`: the role or `down`, the term, the last index and the commit index.
fn summarize_server(node: &Value) -> String {
    let role = if node["up"] == true {
        node["role"].as_str().unwrap()
    } else {
        "down"
    };
    format!("{role} {} {} {}", node["term"], node["last"], node["commit"])
}

#[test]
#[ignore = "slow; ./check runs it"]
fn notes_of_scenes_keep_their_texts_and_clusters() {
    let folder = tempfile::tempdir().unwrap();
    for (_, scenes) in stored("scene-notes", "json") {
        for (scene, notes) in scenes.as_object().unwrap() {
            for (position, note) in (1..).zip(each(notes)) {
                println!("{scene}, note {position}");
                let ran = piped(
                    &folder,
                    &[scene, "--repl"],
                    format!("notes {position}\nstatus json\n"),
                );
                let status = ran.status();

                // The samples come from a prompt that deleted the colons before commands.
                let expected_text = note["text"].as_str().unwrap().replace(':', "");
                assert_has_words(&ran.out.replace(':', ""), &expected_text);
                assert_eq!(status["time_s"], note["time_s"]);
                let servers: Vec<String> = each(&status["nodes"]).map(summarize_server).collect();
                assert_eq!(servers, texts(&note["servers"]));
            }
        }
    }
}
