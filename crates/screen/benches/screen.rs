//! Measures the screen after an hour of simulated time: `cargo bench --bench screen`.
//!
//! Five nodes run at speed 1×, once without clients and once with clients. The benchmark then
//! measures the memory, jumps to random moments, and frames of 200×50 cells, also with about 200
//! messages in flight. It takes a few minutes. Memory is measured only on Linux, and each case runs
//! in a separate process for that purpose. With `-- lecture`, it measures only how long a lecture
//! takes to open.

use std::fmt::Display;
use std::process::Command as Process;
use std::time::{Duration, Instant};

use raft_consensus::types::VirtualTime;
use raft_play_files::save::SaveFolders;
use raft_play_screen::app::{App, Start};
use raft_play_screen::cluster::speed::Speed;
use raft_play_screen::input::keymap;
use raft_play_screen::state::action::{Action, Size};
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::files::ScreenFiles;
use raft_simulator::playground::HostKind;
use ratatui::Terminal;
use ratatui::backend::TestBackend;

const SIZE: Size = Size {
    width: 200,
    height: 50,
};
/// Length of a tick in simulated time.
const TICK: Duration = Duration::from_millis(100);
/// Number of ticks in an hour.
const TICKS: u32 = 36_000;
/// Number of measured jumps.
const JUMPS: u64 = 100;
/// Number of frames per measurement.
const FRAMES: u32 = 1_000;
/// Name of each case, and the command that starts its clients.
const CASES: [(&str, Option<&str>); 2] = [
    ("no clients", None),
    ("5 requests per second", Some("workload 5")),
];

fn main() {
    let case_name = std::env::args().find_map(|argument| argument.strip_prefix("--case=").map(str::to_owned));
    if let Some(case_name) = case_name
        && let Some((_, workload)) = CASES.iter().find(|(name, _)| *name == case_name)
    {
        // This is one of the child processes that are started below.
        return measure_case(*workload);
    }

    measure_lecture_opening();
    if std::env::args().any(|argument| argument == "lecture") {
        return;
    }

    let program = std::env::current_exe().expect("the path of this program is known");
    for (name, _) in CASES {
        println!("\nAn hour of 5 nodes at 1×, {name}");
        let status = Process::new(&program).arg(format!("--case={name}")).status();
        assert!(status.expect("this program can start").success(), "{name}");
    }
}

/// Measures how long it takes to open a lecture of 100 slides that share one cluster.
///
/// Each lecture opens at its last slide, so that all its slides are rehearsed and played.
fn measure_lecture_opening() {
    const BLOCKS: [&str; 4] = [
        "write x=1",
        "crash leader",
        "restart all\nwait 2s",
        "isolate leader\nuntil 2 leaders\nheal",
    ];
    const DECK_SLIDE: &str =
        "---\n## A title\n\n- A **list**\n  - with `code`\n\n| a | table |\n|-|-|\n| 1 | 2 |";

    let folder = tempfile::tempdir().expect("a temporary folder can be created");
    let path = folder.path().join("long.md");
    for (name, text, last_slide) in [
        ("a lecture", "A slide.", (1, 100)),
        ("a deck", DECK_SLIDE, (100, 1)),
    ] {
        let slide = |block| format!("```raft\n{block}\n```\n\n{text}\n\n");
        let slides: String = BLOCKS.iter().cycle().take(99).map(slide).collect();
        let lecture = format!("```raft\nnodes 5\nelect 1\n```\n\nFirst.\n\n{slides}");
        std::fs::write(&path, lecture).expect("it can be written");

        let time_opening = |_| {
            let files = ScreenFiles::blank(SaveFolders::new(folder.path(), None), HostKind::Threads);
            let opening = Opening::Lecture(path.display().to_string(), last_slide);

            let started = Instant::now();
            App::showing(opening, files, None, None, Start::default()).expect("the lecture plays");
            started.elapsed()
        };
        report_durations(
            &format!("{name} of 100 slides"),
            (0..20).map(time_opening).collect(),
        );
    }
}

/// Simulates an hour, and then measures memory, frames and jumps. `workload` is the command that
/// starts the clients, if the case has any.
fn measure_case(workload: Option<&str>) {
    let mut app = start_app();
    let initial_memory = read_resident_memory();
    if let Some(command) = workload {
        app.update(Action::Words(command.to_owned()));
    }

    let started = Instant::now();
    for _ in 0..TICKS {
        app.tick(TICK);
    }
    let elapsed = started.elapsed();
    let end = app.cluster().now;
    let lines = app.frame_input().story.len();
    print_result(
        "simulated",
        format!("{end} s in {:.1} s, {lines} lines", elapsed.as_secs_f64()),
    );
    report_memory("memory", initial_memory);

    measure_frames("frames at the end", &mut app);
    app.update(Action::Filter("commits".to_owned()));
    measure_frames("frames, story filtered", &mut app);
    app.update(Action::Filter(String::new()));

    measure_jumps(&mut app, end);
    report_memory("memory after the jumps", initial_memory);

    // Return to the present, and fill the network with messages.
    app.update(Action::End);
    app.update(Action::ToggleRun);
    app.update(Action::SetSpeed(NORMAL_SPEED));
    let stop_command = workload.map(|_| "workload off");
    for command in stop_command.into_iter().chain(MANY_MESSAGES) {
        app.update(Action::Words(command.to_owned()));
        // The longer timeouts must be in use before the latency grows. Otherwise the cluster loses
        // its leader.
        for _ in 0..20 {
            app.tick(TICK);
        }
    }
    let messages = app.cluster().messages.len();
    measure_frames(&format!("frames, {messages} messages"), &mut app);
}

const NORMAL_SPEED: Speed = Speed::Times {
    numerator: 1,
    denominator: 1,
};

/// Commands that put many messages in flight.
const MANY_MESSAGES: [&str; 3] = ["timeout 4000..6000", "latency 800..900", "workload 15"];

/// Measures jumps to scattered moments between the start of the run and `end`.
fn measure_jumps(app: &mut App, end: VirtualTime) {
    let mut durations = Vec::new();
    for jump in 1..=JUMPS {
        // 61 and 100 have no common factor, so the jumps reach every hundredth of the hour once.
        let nanos = end.nanos() / JUMPS * (jump * 61 % JUMPS) + jump;
        let started = Instant::now();
        app.update(Action::GoTo(VirtualTime::from_nanos(nanos)));
        durations.push(started.elapsed());
        assert_eq!(app.cluster().now.nanos(), nanos, "the jump must reach its target");
    }
    report_durations("jumps", durations);
}

/// Measures drawing, and simulating 1 ms before each frame.
fn measure_frames(name: &str, app: &mut App) {
    let help = keymap::help();
    let backend = TestBackend::new(SIZE.width, SIZE.height);
    let mut terminal = Terminal::new(backend).expect("a terminal in memory does not fail");

    let mut draw_times = Vec::new();
    let mut tick_times = Vec::new();
    for _ in 0..FRAMES {
        let started = Instant::now();
        app.tick(Duration::from_millis(1));
        tick_times.push(started.elapsed());

        let started = Instant::now();
        terminal
            .draw(|frame| app.draw(&help, frame))
            .expect("a terminal in memory does not fail");
        draw_times.push(started.elapsed());
    }

    report_durations(name, draw_times);
    report_durations("  simulating 1 ms before", tick_times);
}

/// Prints the median, the 99th percentile and the maximum of `durations`.
fn report_durations(name: &str, mut durations: Vec<Duration>) {
    durations.sort_unstable();
    let percentile_millis =
        |percent: usize| durations[(durations.len() - 1) * percent / 100].as_secs_f64() * 1e3;
    let result = format!(
        "median {:.2} ms, p99 {:.2} ms, longest {:.2} ms",
        percentile_millis(50),
        percentile_millis(99),
        percentile_millis(100)
    );
    print_result(name, result);
}

fn print_result(name: &str, result: impl Display) {
    println!("  {name:<28}{result}");
}

/// Prints how much the resident memory has grown since it was `before` bytes, if both are known.
fn report_memory(name: &str, before: Option<u64>) {
    if let (Some(before), Some(now)) = (before, read_resident_memory()) {
        let result = format!(
            "{} MB more than at the start",
            now.saturating_sub(before) / 1_000_000
        );
        print_result(name, result);
    }
}

/// Returns the resident memory of this process in bytes. `None` on systems other than Linux.
fn read_resident_memory() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kilobytes: u64 = line.split_whitespace().next()?.parse().ok()?;
    Some(kilobytes * 1024)
}

fn start_app() -> App {
    // The benchmark saves nothing, so the folder stays as it is.
    let files = ScreenFiles::blank(SaveFolders::new(".", None), HostKind::Threads);
    let start = Start {
        speed: Some(NORMAL_SPEED),
        ..Start::default()
    };
    let opening = Opening::New(Some(5), Some(42));
    let mut app = App::showing(opening, files, None, None, start).expect("a world without files can start");
    app.update(Action::Resize(SIZE));
    app
}
