//! Measures the prompt through pipes: `cargo bench --bench prompt`.
//!
//! Five servers get a round of ordinary commands again and again. Each command is timed up to the end of
//! its answer.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const ROUND: [&str; 10] = [
    "write x=1",
    "read x",
    "crash 2",
    "write y=2",
    "restart 2",
    "isolate leader",
    "write x=3",
    "heal",
    "why",
    "status",
];
/// The answer to this line marks the end of the one before. Unlike `status json`, it does not grow with the
/// logs.
const MARK: &str = "sliders";

fn main() {
    println!("lines    median      99 %   slowest     total");
    for lines in [100, 1_000, 10_000] {
        let mut times = answer_times(lines);
        times.sort_unstable();

        let total: Duration = times.iter().sum();
        let [median, slow, slowest] = [lines / 2, lines * 99 / 100 - 1, lines - 1].map(|place| times[place]);
        println!("{lines:5} {median:9.1?} {slow:9.1?} {slowest:9.1?} {total:9.2?}");
    }
}

fn answer_times(lines: usize) -> Vec<Duration> {
    let home = tempfile::tempdir().expect("a temporary folder");
    let mut child = Command::new(env!("CARGO_BIN_EXE_raft-play"))
        .args(["--repl", "--nodes", "5", "--seed", "42"])
        .envs(["HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME", "APPDATA"].map(|name| (name, home.path())))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("the program starts");
    let mut input = child.stdin.take().expect("it is piped");
    let mut output = BufReader::new(child.stdout.take().expect("it is piped"))
        .lines()
        .map_while(Result::ok);

    let time = |line: &&str| {
        let begun = Instant::now();
        writeln!(input, "{line}\n{MARK}").expect("the program reads");
        output
            .find(|answer| answer.contains(MARK))
            .expect("the program answers");
        begun.elapsed()
    };
    let times = ROUND.iter().cycle().take(lines).map(time).collect();

    drop(input);
    assert!(child.wait().expect("the program ends").success());
    times
}
