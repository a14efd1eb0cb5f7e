//! `run` with a lecturer's names for the servers.

use std::fs;

use raft_play_files::save::SavedRun;
use raft_simulator::playground::MachineVtable;

use crate::common::program::{folder_with, run};

const BOARD: &str = r#"(nodes: "index: 10 11 / Alice: 3 3 / Bob: 3 3 / Carol: 3")"#;

fn script(lines: &[&str]) -> String {
    let timed = |(place, line)| format!("(at: 0.{place}, do: {line:?}),");
    format!(
        "(commands: [{}])",
        lines.iter().enumerate().map(timed).collect::<String>()
    )
}

#[test]
fn output_and_diagram_use_custom_names_but_leave_values_unchanged() {
    let commands = script(&["elect Bob", "write owner=S1", "crash Carol"]);
    let folder = folder_with(&[("board.ron", BOARD), ("script.ron", &commands)]);

    for options in ["", " --story", " --all --lamport diagram.svg"] {
        let ran = run(
            &folder,
            &format!("run board.ron --for 0.25s --commands script.ron{options}"),
        );
        assert_eq!((ran.code, &*ran.error), (0, ""));
        assert!(ran.out.contains("end: Bob leads"), "{}", ran.out);

        let diagram = fs::read_to_string(folder.path().join("diagram.svg")).ok();
        for text in diagram.iter().chain([&ran.out]) {
            assert!(text.contains("owner=S1") && text.contains("Carol"), "{text}");
            let rest = text.replace("owner=S1", "");
            assert!(
                ["S1", "S2", "S3"].iter().all(|usual| !rest.contains(usual)),
                "{text}"
            );
        }
    }
}

#[test]
fn a_save_keeps_the_names_and_the_first_index() {
    let folder = folder_with(&[("board.ron", BOARD)]);
    assert_eq!(run(&folder, "run board.ron --for 1s --save later.ron").code, 0);

    let text = fs::read_to_string(folder.path().join("later.ron")).unwrap();
    let [before, after] =
        [BOARD, &text].map(|text| SavedRun::parse(text, "save", MachineVtable::key_value()).unwrap());
    assert_eq!(after.labels(), before.labels());
    assert_eq!(after.labels().map(|labels| labels.unwritten), Some(9));
}

#[test]
fn a_refused_command_names_its_server() {
    let folder = folder_with(&[
        ("board.ron", BOARD),
        ("script.ron", "(commands: [(at: 0.1, do: Restart(2))])"),
    ]);
    let ran = run(&folder, "run board.ron --for 1s --commands script.ron");
    assert_eq!(ran.code, 1);
    assert!(ran.error.contains("Bob is already running"), "{}", ran.error);
}

#[test]
fn run_saved_by_possible_keeps_custom_names() {
    let folder = folder_with(&[("board.ron", BOARD)]);
    assert_eq!(
        run(&folder, "possible board.ron Bob leads next --save proof.ron").code,
        0
    );

    let text = fs::read_to_string(folder.path().join("proof.ron")).unwrap();
    let proof = SavedRun::parse(&text, "proof", MachineVtable::key_value()).unwrap();
    assert_eq!(proof.save.title.as_deref(), Some("Can Bob be the next leader?"));
    assert_eq!(proof.labels().map(|labels| labels.unwritten), Some(9));

    let report = &run(&folder, "run proof.ron --for 1s --format json").json()[0];
    assert_eq!(
        (&report["leader"], &report["nodes"][1]["name"]),
        (&2.into(), &"Bob".into())
    );
}
