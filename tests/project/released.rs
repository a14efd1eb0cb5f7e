//! What a release has stored opens and shows the same, and its options and words still exist.

mod answers;
mod handle;
mod interfaces;
mod own_store;
mod prompts;
mod teaching;
mod typed_fields;

use std::fs;
use std::path::Path;

use raft_play::machine::KeyValue;
use raft_play::server::Cluster;
use raft_play_screen::state::opening::Opening;
use serde_json::{Value, json};

use crate::common::learner::Learner;
use crate::common::program::{empty_folder, isolated_program};
use crate::common::stored::{RELEASED, files, stored, unpacked};
use crate::common::tools::{lacks_python, python};

/// The fields of JSON whose texts may differ from those of a release.
const MAY_DIFFER: &str = "detail duplicates error faults file mistake output reason rule trace_hash";

/// Returns the exit code and the output.
fn raft_play(folder: impl AsRef<Path>, arguments: &[&str]) -> (i32, String) {
    let output = isolated_program()
        .args(arguments)
        .current_dir(folder)
        .output()
        .unwrap();
    print!("{}", String::from_utf8_lossy(&output.stderr));
    (
        output.status.code().unwrap(),
        String::from_utf8(output.stdout).unwrap(),
    )
}

fn report(folder: impl AsRef<Path>, arguments: &[&str]) -> Value {
    serde_json::from_str(&raft_play(folder, &[arguments, &["--format", "json"]].concat()).1).unwrap()
}

fn folder_of(file: &str) -> &Path {
    Path::new(file).parent().unwrap()
}

fn texts(list: &Value) -> Vec<&str> {
    list.as_array()
        .unwrap()
        .iter()
        .map(|text| text.as_str().unwrap())
        .collect()
}

/// A later version may add fields and remarks, and reword sentences.
#[track_caller]
fn assert_shows(found: &Value, expected: &Value, field: &str) {
    match (found, expected) {
        (Value::Object(found), Value::Object(expected)) => {
            for (name, value) in expected {
                assert_shows(found.get(name).expect(name), value, name);
            }
        }
        (Value::Array(found), Value::Array(expected)) if found.len() == expected.len() => {
            for (found, expected) in found.iter().zip(expected) {
                assert_shows(found, expected, field);
            }
        }
        (Value::Array(_), _) if field == "remarks" => {}
        (Value::String(_), Value::String(_)) if MAY_DIFFER.split(' ').any(|name| name == field) => {}
        _ => assert_eq!(found, expected, "{field}"),
    }
}

fn shown(screen: &mut Learner, folder: &Path) -> Value {
    drop(fs::remove_file(folder.join("shown.ron")));
    assert_eq!(screen.does("save shown").error(), "");
    report(folder, &["run", "shown", "--for", "0s"])
}

/// Returns the elements of a list that may be missing.
fn each(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Writes the files that a stored case needs beside it.
fn write_files(folder: &Path, expected: &Value) {
    for (name, text) in expected["files"].as_object().into_iter().flatten() {
        fs::write(folder.join(name), text.as_str().unwrap()).unwrap();
    }
}

/// Checks that the same rules are still off.
fn assert_broken(screen: &mut Learner, folder: &Path, expected: &Value) {
    if let Some(rules) = expected.get("broken") {
        shown(screen, folder);
        let saved = fs::read_to_string(folder.join("shown.ron")).unwrap();
        assert!(saved.contains(&format!("broken: [{}]", texts(rules).join(", "))));
    }
}

/// Checks that these texts are in the file if the screen saves the run again.
fn assert_keeps(screen: &mut Learner, folder: &Path, expected: &Value) {
    for text in each(&expected["keeps"]).filter_map(Value::as_str) {
        shown(screen, folder);
        let saved = fs::read_to_string(folder.join("shown.ron")).unwrap();
        assert!(saved.contains(text), "{text}");
    }
}

/// Checks that a run has kept its branches, bookmarks and undo.
///
/// The steps were recorded before the program that wrote the sample ended. Those of
/// `e7408841/state/killed` and `e7408841/saves/run-save` were recorded after opening the sample.
fn assert_past(screen: &mut Learner, folder: &Path, expected: &Value) {
    for step in each(&expected["past"]) {
        assert_eq!(screen.does(&texts(&step["do"]).join(";")).error(), "");
        assert_shows(&shown(screen, folder), &step["shows"], "");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn saves_and_scenes_open_with_their_messages() {
    for (file, expected) in stored("saves", "ron").chain(stored("scenes", "ron")) {
        assert_shows(
            &report(empty_folder(), &["run", &file, "--for", "0s"]),
            &expected["shows"],
            "",
        );
        let later = report(empty_folder(), &["run", &file, "--for", "8ms"]);
        for (place, node) in each(&expected["after_8ms"]["nodes"]).enumerate() {
            for field in ["role", "term", "log"] {
                assert_eq!(later["nodes"][place][field], node[field]);
            }
        }
        // The released Figure 7 has terms that Raft can't reach. It opens with a warning.
        let folder = tempfile::tempdir().unwrap();
        let mut screen = Learner::load(folder.path(), &file);
        let error = screen.error().to_owned();
        let is_impossible = file.contains("scenes") && file.ends_with("figure-7.ron");
        assert!(
            if is_impossible {
                error.starts_with("Raft can't reach")
            } else {
                error.is_empty()
            },
            "{file}: {error}"
        );

        // Only the program's own way to open a save restores its pace and its redo.
        if let Some(is_running) = expected["running"].as_bool() {
            screen = Learner::with_seed(folder.path(), 1);
            screen.app.open(Opening::Name(file.clone())).unwrap();
            screen.app.catch_up();
            assert_eq!(screen.app.runs(), is_running, "{file}");
        }
        assert_broken(&mut screen, folder.path(), &expected);
        assert_keeps(&mut screen, folder.path(), &expected);
        assert_past(&mut screen, folder.path(), &expected);
    }
}

/// `7a663fb6/lab/own-clock` runs `clock.py`, a server that has its own clock.
#[test]
#[ignore = "slow; ./check runs it"]
fn scripts_lead_to_the_same_violations() {
    for (file, expected) in stored("scripts", "ron").chain(stored("lab", "ron")) {
        let needs_python = folder_of(&file).ends_with("lab");
        if needs_python && lacks_python() {
            continue;
        }

        // `NAME.txt` is a script of plain lines.
        let plain = Path::new(&file).with_extension("txt");
        let file = if plain.exists() {
            plain.display().to_string()
        } else {
            file
        };

        let stored_arguments: Vec<String> = texts(&expected["arguments"])
            .iter()
            .map(|word| word.replace("python3", python()))
            .collect();
        let arguments: Vec<&str> = ["run", "--commands", &file]
            .into_iter()
            .chain(stored_arguments.iter().map(String::as_str))
            .collect();
        let found = report(folder_of(&file), &arguments);
        assert_shows(&found["violations"], &expected["shows"]["violations"], "");

        if expected["logs_stay"] == true {
            for (found, expected) in each(&found["nodes"]).zip(each(&expected["shows"]["nodes"])) {
                for field in ["term", "log", "commit"] {
                    assert_eq!(found[field], expected[field], "{field}");
                }
            }
        }

        for node in each(&found["nodes"]) {
            let count = usize::try_from(node["commit"].as_u64().unwrap()).unwrap();
            let committed: Vec<&Value> = each(&node["log"]).take(count).map(|entry| &entry[1]).collect();
            assert!(
                each(&expected["committed"]).all(|command| committed.contains(&command)),
                "{node}"
            );
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn share_codes_open_the_same_run_or_warn() {
    for (file, mut expected) in stored("share-codes", "txt").chain(stored("page-links", "txt")) {
        let folder = tempfile::tempdir().unwrap();
        let mut screen = Learner::shared(
            folder.path(),
            fs::read_to_string(&file).unwrap().split('&').next().unwrap(),
        );
        let is_first = file.contains("47f7401");
        // The task in that code has logs that Raft can't reach.
        let has_warning = is_first || file.ends_with("task-with-answers.txt");
        assert_eq!(!screen.error().is_empty(), has_warning, "{}", screen.error());
        if is_first {
            // Its codes contain no state, and its servers did not repeat forwarded requests.
            expected["shows"]
                .as_object_mut()
                .unwrap()
                .remove("messages_delivered");
        }
        if file.ends_with("handout.txt") {
            // The sample was opened without a name. The screen of the tests has a student's seed.
            let code = fs::read_to_string(&file).unwrap();
            let found = report(empty_folder(), &["run", "--share", code.trim(), "--for", "0s"]);
            assert_shows(&found, &expected["shows"], "");
            expected["shows"].as_object_mut().unwrap().remove("seed");
        }
        // These two codes open with a warning, but give another run. In 0.1.0, tied timers expired
        // later instead of at once, and a removed leader did not transfer its leadership.
        if !(is_first && (file.ends_with("tied-timers.txt") || file.ends_with("leader-removed.txt"))) {
            assert_shows(&shown(&mut screen, folder.path()), &expected["shows"], "");
        }
        assert_broken(&mut screen, folder.path(), &expected);
        assert_keeps(&mut screen, folder.path(), &expected);
        assert_past(&mut screen, folder.path(), &expected);
    }
}

/// Some samples are not exactly what their release wrote or printed:
///
/// - In `47f7401/solutions/own-task.ron`, the absolute path in `task` was cut to its file name.
/// - `grade` panics in 7a663fb6, unless `cargo test` built it. The solutions are from the real
///   program, but their grades are from a copy with only that panic fixed.
///
/// `own-task-reworded` and `own-task-other-start` come with tasks that the teacher edited after the
/// student had solved them.
#[test]
#[ignore = "slow; ./check runs it"]
fn solutions_keep_their_grades() {
    for (file, expected) in stored("solutions", "ron") {
        // These solutions name their task by the file that the student had.
        let folder = tempfile::tempdir().unwrap();
        let mut task = expected["task"].as_str().unwrap().to_owned();
        let is_renamed = ["7a663fb6", "794a0aa5", "6b9bcba0", "a705a8cf"]
            .iter()
            .any(|name| file.contains(name));
        if task.ends_with(".task.ron") && is_renamed {
            write_files(folder.path(), &expected);
            fs::copy(folder_of(&file).join(task), folder.path().join("task.ron")).unwrap();
            task = folder.path().join("task.ron").display().to_string();
        }
        let (code, text) = raft_play(folder_of(&file), &["grade", &task, &file, "--format", "json"]);
        assert_shows(&serde_json::from_str(&text).unwrap(), &expected["grade"], "");
        assert_eq!(code, expected["exit_code"]);
    }
}

#[test]
fn new_title_of_a_task_keeps_the_grades() {
    let folder = tempfile::tempdir().unwrap();
    for (file, expected) in stored("solutions", "ron").filter(|(file, _)| file.contains("student")) {
        let name = expected["task"].as_str().unwrap();
        let included = format!("{}/assets/tasks/{name}.ron", env!("CARGO_MANIFEST_DIR"));
        let revision = if file.contains("7a663fb6") || file.contains("794a0aa5") {
            "@4.ron"
        } else if file.contains("e7408841") || file.contains("save-4") {
            "@3.ron"
        } else {
            "@2.ron"
        };
        let text = fs::read_to_string(
            included
                .replace("assets/", "assets/revisions/")
                .replace(".ron", revision),
        )
        .or_else(|_| fs::read_to_string(included))
        .or_else(|_| fs::read_to_string(folder_of(&file).join(name)))
        .unwrap();
        fs::write(
            folder.path().join("reworded.ron"),
            text.replace("title: \"", "title: \"!"),
        )
        .unwrap();
        let grade = report(&folder, &["grade", "reworded.ron", &file]);
        for field in ["passed", "goals"] {
            assert_shows(&grade[field], &expected["grade"][field], field);
        }
    }
}

#[test]
fn tasks_and_lectures_open() {
    let folder = tempfile::tempdir().unwrap();
    for file in [files("tasks"), files("lectures")]
        .concat()
        .iter()
        .filter(|file| file.extension().unwrap() == "ron")
    {
        let screen = Learner::load(folder.path(), file.to_str().unwrap());
        assert!(
            screen.error().is_empty() && screen.app.frame_input().view.title.is_some(),
            "{file:?}: {}",
            screen.error()
        );
    }
}

/// The samples leave out the file `recent`, because its paths are valid on only one computer.
#[test]
#[ignore = "slow; ./check runs it"]
fn automatic_saves_continue_with_their_answers() {
    for (file, expected) in stored("state", "tar.gz") {
        let folder = unpacked(&file);
        let mut screen = Learner::load(folder.path(), expected["load"].as_str().unwrap());
        assert_eq!(screen.error(), "");
        assert_shows(&shown(&mut screen, folder.path()), &expected["shows"], "");
        let saved = fs::read_to_string(folder.path().join("shown.ron")).unwrap();
        assert!(saved.contains(expected["answer"].as_str().unwrap_or_default()));
        assert_past(&mut screen, folder.path(), &expected);
        for other in each(&expected["others"]) {
            let mut screen = Learner::load(folder.path(), other["load"].as_str().unwrap());
            assert_shows(&shown(&mut screen, folder.path()), &other["shows"], "");
        }

        let folder = unpacked(&file);
        let mut screen = Learner::with_seed(folder.path(), 1);
        screen.does("600; propose x=new; 100").app.leave().unwrap();
        let files = fs::read_dir(folder.path().join("raft-play")).unwrap();
        let kept: String = files
            .map(|save| fs::read_to_string(save.unwrap().path()).unwrap())
            .collect();
        for text in each(&expected["keeps"])
            .filter_map(Value::as_str)
            .chain(["x=new"])
        {
            assert!(kept.contains(text), "{text}");
        }
    }
}

#[test]
fn configurations_keep_their_settings_and_keys() {
    let renamed = [
        ("bring-back", "restart"),
        ("power-cut", "cut-power"),
        ("fire", "fire-timer"),
        ("tie", "tie-timers"),
        ("spread", "spread-timers"),
    ];
    for (file, expected) in stored("config", "ron") {
        let (_, printed) = raft_play(empty_folder(), &["config", "--print", "--config", &file]);
        let config_text = fs::read_to_string(&file).unwrap();
        let is_set = |line: &&str| {
            line.split_once(':')
                .is_some_and(|(name, _)| config_text.contains(name.trim()))
        };
        for line in expected["printed"].as_str().unwrap().lines().filter(is_set) {
            let line = renamed.iter().fold(line.to_owned(), |line, (old, new)| {
                line.replace(&format!("{old:?}"), &format!("{new:?}"))
            });
            assert!(printed.contains(&line), "{line}");
        }
    }
}

/// Returns a line of a recording's story in today's words, which have no notation and no rounds.
fn reword_recorded_event(line: &str) -> String {
    let (time, event) = line.split_at("    1.224  ".len());
    if let Some((leader, _)) = event.split_once(" asks if it still leads") {
        return format!("{time}{leader} asks the others if it still leads");
    }
    if let Some((leader, _)) = event.split_once(" was still the leader") {
        return format!("{time}: confirm that {leader} was still the leader");
    }

    let labels = [
        ("{1 2}", "promote S2"),
        ("+session", "new session"),
        ("s7#1 once=fir…", "#1 once=first"),
        ("s9#1 once=fir…", "#1 once=first"),
    ];
    labels.iter().fold(line.to_owned(), |line, (notation, words)| {
        line.replace(notation, words)
    })
}

#[test]
fn histories_logs_and_recordings_are_read() {
    for (file, expected) in ["history.ron", "history.json"]
        .into_iter()
        .flat_map(|ending| stored("histories", ending))
        .filter(|(file, _)| Path::new(file).exists())
    {
        assert_eq!(
            raft_play(empty_folder(), &["check-history", &file]).0,
            expected["exit_code"]
        );
    }
    for (file, expected) in stored("logs", "log") {
        assert_shows(
            &report(
                folder_of(&file),
                &[vec!["replay"], texts(&expected["arguments"])].concat(),
            ),
            &expected["shows"],
            "",
        );
    }
    let folder = tempfile::tempdir().unwrap();
    for (file, expected) in stored("recordings", "ron") {
        let text = fs::read_to_string(file)
            .unwrap()
            .replacen("program:\"", "program:\"another ", 1);
        fs::write(folder.path().join("recording.ron"), text).unwrap();
        let (_, story) = raft_play(&folder, &["run", "recording.ron"]);
        for line in texts(&expected["story"]) {
            let line = &reword_recorded_event(line);
            // An entry has its command beside its index, before the colon.
            let (event, reason) = line.split_once(':').unwrap_or((line, ""));
            let is_told = |told: &str| told.contains(event) && told.contains(reason);
            assert!(story.lines().any(is_told), "{line}");
        }
    }
}

#[test]
fn experiments_keep_their_fields_and_columns() {
    for (file, expected) in stored("experiments", "ron") {
        let folder = tempfile::tempdir().unwrap();
        let found = report(
            &folder,
            &[
                vec!["experiment", &file, "--csv", "trials.csv"],
                texts(&expected["arguments"]),
            ]
            .concat(),
        );
        for field in expected["shows"]["rows"][0].as_object().unwrap().keys() {
            assert!(found["rows"][0].get(field).is_some(), "{field}");
        }
        assert!(
            fs::read_to_string(folder.path().join("trials.csv"))
                .unwrap()
                .starts_with(expected["csv_header"].as_str().unwrap())
        );
    }
}

#[test]
fn runs_resume_from_released_data_folders() {
    for (file, expected) in stored("data-dirs", "tar.gz") {
        let folder = unpacked(file);
        let arguments = ["run", "--data-dir", "cluster", "--for", "0s", "--save", "end.ron"];
        assert_shows(&report(&folder, &arguments), &expected["shows"], "");

        let saved = fs::read_to_string(folder.path().join("end.ron")).unwrap();
        for text in each(&expected["keeps"]).filter_map(Value::as_str) {
            assert!(saved.contains(text), "{text}");
        }

        // In Figure 2, a new leader appends no no-op. So an election leaves the logs as they are.
        if expected["figure_2"] == true {
            let later = report(&folder, &["run", "--data-dir", "cluster", "--for", "2s"]);
            assert!(later["leader"].is_u64(), "{later}");
            for (place, node) in each(&expected["shows"]["nodes"]).enumerate() {
                assert_eq!(later["nodes"][place]["log"], node["log"]);
            }
        }
    }
}

#[test]
fn saves_open_by_composed_and_decomposed_names() {
    for (file, expected) in stored("named-saves", "tar.gz") {
        let folder = unpacked(file);
        for save in expected["saves"].as_array().unwrap() {
            // No other letter of the stored names has a decomposed form.
            let composed = save["load"].as_str().unwrap();
            let decomposed = composed.replace('ü', "u\u{308}");

            // The sample counts the requests of the run that wrote the save. `run` counts only its own.
            let mut shows = save["shows"].clone();
            shows.as_object_mut().unwrap().remove("clients");

            for name in [composed, &decomposed] {
                let found = report(&folder, &["run", name, "--for", "0s"]);
                assert_shows(&found, &shows, "");
            }
        }
    }
}

/// The samples come from `bench --storage file`, which was killed, so their commands are arbitrary
/// bytes. `last_entry_of_s1` was read with 5a0c5e7f, also for the samples of 47f7401.
#[test]
#[ignore = "slow; ./check runs it"]
fn clusters_restart_twice_from_released_library_folders() {
    for (file, expected) in stored("library-dirs", "tar.gz") {
        // These have state machines of their own, in the modules of the same names.
        let own_machines = ["answers.tar.gz", "handle.tar.gz", "typed-fields.tar.gz"];
        if own_machines.iter().any(|name| file.ends_with(name)) {
            continue;
        }

        let folder = unpacked(file);
        let start =
            |servers| Cluster::in_directory(servers, &folder.path().join("cluster"), KeyValue::default);
        let servers = expected["voters"].as_array().unwrap().len() as u64;
        assert!(start(2).is_err(), "other founders");
        for _ in 0..2 {
            let cluster = start(servers).unwrap();

            // A slow disk can depose the leader.
            let mut attempts = (0..10).map(|_| cluster.wait_for_leader().propose_command("x=1").wait());
            let done = attempts
                .find_map(Result::ok)
                .expect("a leader commits the command");
            assert!(done.index.number() > expected["last_entry_of_s1"]["index"].as_u64().unwrap());
        }
    }
}

/// With `RAFT_PLAY_STORE=NAME`, this first writes the folder `tests/released/NAME`.
#[test]
fn todays_formats_are_stored() {
    if let Some(name) = std::env::var_os("RAFT_PLAY_STORE") {
        store(&Path::new(RELEASED).join(name));
    }
    for (kind, version) in [
        ("saves", raft_play_files::save::SAVE_VERSION),
        ("scripts", raft_play_files::save::script::SCRIPT_VERSION.into()),
    ] {
        let has_it = |(file, _)| {
            // A plain script has no file with this extension.
            fs::read_to_string(file).is_ok_and(|text| text.contains(&format!("version: {version},")))
        };
        assert!(
            stored(kind, "ron").any(has_it),
            "store {kind} of version {version}: see CONTRIBUTING.md"
        );
    }
}

fn store(release: &Path) {
    fs::create_dir(release).expect("stored files never change, so the name must be new");
    let put = |name: String, text: String, expected: Value| {
        let path = release.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path.with_extension("json"), format!("{expected}\n")).unwrap();
        fs::write(path, text).unwrap();
    };
    for (name, lines) in [
        (
            "branches",
            "600; propose x=1; 100; bookmark first; crash leader; 600; undo; crash 1; 300; previous",
        ),
        ("redo", "600; crash 2; 100; undo"),
        (
            "board",
            "logs figure-2 / 10 11 12 / S0: 3 / S1: 3 3 4 / S2: 3 3 5:x=1 leader t6; propose x=2; 30",
        ),
        ("lines", "600; crash 1,2; 100; restart all; 30"),
        (
            "lost-disk",
            "600; propose x=1; 100; wipe 1; election-timeout 2 500; break majority; read 3 x locally; 30",
        ),
        ("scene", "open figure-8; fire-timer 5; 15"),
        ("own-start", "open own; 600; join; 300; propose x=1; 12"),
        (
            "task-student-1",
            "open task two-down; 900; crash 1; 500; answer 1 3",
        ),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let read = |name: &str| fs::read_to_string(folder.path().join(name)).unwrap();
        fs::write(folder.path().join("own.ron"), "(nodes: 2, notes: [\"Two\"])").unwrap();
        let mut screen = Learner::with_seed(folder.path(), 42);
        let shows = shown(screen.does(lines), folder.path());
        let later = report(&folder, &["run", "shown", "--for", "8ms"]);
        put(
            format!("saves/{name}.ron"),
            read("shown.ron"),
            json!({"shows": shows, "after_8ms": later}),
        );
        put(
            format!("share-codes/{name}.txt"),
            screen.code(),
            json!({"shows": shows}),
        );
        if name.starts_with("task") {
            screen.does(&format!(
                "script {}",
                folder.path().join("solution.ron").display()
            ));
            let grade = ["grade", "two-down", "solution.ron"];
            put(
                format!("solutions/{name}.ron"),
                read("solution.ron"),
                json!({"task": "two-down", "exit_code": raft_play(&folder, &grade).0, "grade": report(&folder, &grade)}),
            );
        }
    }
}
