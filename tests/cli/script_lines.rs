//! No line of a script is dropped in silence: it has an effect, is printed, or gets a message.

use raft_play_screen::input::palette;

use crate::common::program::{Ran, folder_with, piped, run};

const FIRST_LINES: &str = "nodes 5\nseed 42\nwrite x=1\n";

fn run_script_with(line: &str, options: &str) -> Ran {
    let folder = folder_with(&[("script.txt", format!("{FIRST_LINES}{line}\n"))]);
    run(&folder, format!("run script.txt {options}").trim_end())
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_command_changes_the_output_of_a_script() {
    let mut lines = ["status json", "zoom off", "zoom logs", "zoom inspector"].to_vec();
    let rows: Vec<_> = palette::reference().flat_map(|(_, rows)| rows).collect();
    for [usage, ..] in &rows {
        let name = usage.split(' ').next().unwrap();
        let [_, example] = palette::find_syntax_and_example(name).unwrap();
        lines.push(example);
    }

    let mut silent_lines = Vec::new();
    for options in ["", "--format json"] {
        let without_line = run_script_with("", options);
        for line in &lines {
            let ran = run_script_with(line, options);
            if (&ran.out, &ran.error) == (&without_line.out, &without_line.error) {
                silent_lines.push(format!("{line} {options}"));
            }
        }
    }
    assert_eq!(silent_lines, [""; 0]);
}

#[test]
fn a_script_prints_a_server_as_it_is_at_that_line() {
    for (line, heading) in [("show S2", "\nS2"), ("status S3", "\nS3")] {
        let out = run_script_with(&format!("wait 1s\n{line}\nwrite y=2"), "").out;
        let (_, from_heading) = out.split_once(heading).expect(&out);
        let (server, _) = from_heading.split_once("What happens next?").expect(&out);
        assert!(server.contains("x=1") && !server.contains("y=2"), "{out}");
    }
}

#[test]
fn a_line_that_cannot_be_printed_gets_a_warning() {
    let folder = folder_with(&[("script.txt", format!("{FIRST_LINES}show S2\n"))]);
    for (ran, line) in [
        (run_script_with("speed 2", ""), "`speed 2`"),
        (run_script_with("status", "--format json"), "`status`"),
        (piped(&folder, &["--repl", "script.txt"], ""), "`node S2`"),
    ] {
        assert!(ran.code == 0 && ran.error.contains(line), "{line}: {}", ran.error);
    }
}
