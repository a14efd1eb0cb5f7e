//! Custom server names in lectures and saves.

use raft_consensus::types::NodeId;
use raft_play_files::language::{CanonicalLine, CommandLookupEntry, CommandVocabulary, LineReading};
use raft_play_files::save::share::Begun;
use raft_play_files::save::{self, Past, SavedRun};
use raft_play_files::teaching::slides::{
    CompiledLecture, FirstSlideMoment, LectureCompileHost, SlideClusterSetup, export_run_as_lecture,
};
use raft_simulator::playground::{ClusterView, Command, MachineVtable};

/// A compile host that can't load files or execute view commands.
struct NoScreen;

impl LectureCompileHost for NoScreen {
    fn canonicalize_line(&self, typed: &str, reading: LineReading) -> Result<CanonicalLine, String> {
        let mut vocabulary = CommandVocabulary::for_cluster_commands(MachineVtable::key_value(), reading);
        let others = ["logs", "seed", "until", "wait"].map(|name| CommandLookupEntry {
            name,
            aliases: &[],
            takes_text: true,
            allows_abbreviation: false,
        });
        vocabulary.lookup_entries.extend(others);
        vocabulary.resolve_line(typed).map_err(|error| error.to_string())
    }

    fn validate_view_command(&self, line: &str, _: &ClusterView) -> Result<(), String> {
        Err(format!("no screen can do `{line}`"))
    }

    fn load_save(&self, name: &str) -> Result<SavedRun, String> {
        Err(format!("there is no file {name}"))
    }
}

/// Compiles a lecture, and returns the run that leads up to its first slide.
fn compile_first_setup(text: &str) -> SlideClusterSetup {
    let mut lecture = CompiledLecture::compile(text, "lesson.md", LineReading::Current, &NoScreen);
    assert_eq!(lecture.mistakes().next(), None, "{text}");
    lecture.parts.remove(0).setup.unwrap()
}

#[test]
fn exported_lecture_uses_custom_names_and_replays_the_same_run() {
    for [first, second, third] in [
        ["Tom", "Bob", "Olivia"],
        ["(a)", "(b)", "(c)"],
        ["S0", "S1", "S2"],
    ] {
        let block = format!(
            "logs {first}: 1 / {second}: 1 / {third}: 1\nelect {second}\nuntil {second} leads\n\
             write {second} owner=S1\nuntil entry owner=S1 at {third}"
        );
        let SlideClusterSetup { start, run, .. } =
            compile_first_setup(&format!("```raft\n{block}\n```\nEnd"));

        let mut past = Past::new(Some(Begun::Save(Box::new(start.save.clone()))));
        past.extend(run.commands.clone(), run.until, run.events);
        past.bookmarks.push(("End".to_owned(), past.shown));
        let written = export_run_as_lecture(
            &past,
            start.labels.as_ref(),
            "lesson.md",
            FirstSlideMoment::Bookmark,
        );

        let text = written.unwrap().text;
        assert!(
            text.contains(&format!("until {second} leads\nwrite {second} owner=S1")),
            "{text}"
        );
        assert_eq!(compile_first_setup(&text).run, run, "{text}");
    }
}

#[test]
fn typed_commands_in_a_save_use_its_labels() {
    let text = r#"(nodes: 2, labels: (names: ["Tom", "Bob"]), then: [(at: 1, do: "write bob owner=Bob")])"#;
    let expected = Command::Propose {
        to: Some(NodeId::new(2)),
        command: "owner=Bob".to_owned(),
    };
    assert_eq!(save::parse(text, "named").unwrap().then[0].command, expected);
}

#[test]
fn labels_do_not_change_the_server_that_a_released_save_means() {
    let then = |labels: &str| {
        let text = format!(r#"(nodes: 3, {labels} then: [(at: 1, do: "crash S1"), (at: 2, do: "crash 2")])"#);
        raft_play_files::save::parse(&text, "save").unwrap().then
    };
    for names in [r#"["S0", "S1", "S2"]"#, r#"["0", "1", "2"]"#] {
        assert_eq!(then(&format!("labels: (names: {names}),")), then(""), "{names}");
    }
}
