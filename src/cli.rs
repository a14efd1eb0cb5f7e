//! The command line: `raft-play` opens the screen, and subcommands do everything else.
//!
//! Exit codes: 0 success; 1 a failure, or a violated guarantee; 2 a wrong command line or file.

mod bench;
mod check_history;
mod command_line;
#[cfg(feature = "tui")]
mod config;
mod error;
mod experiment;
mod fuzz;
mod grade;
#[cfg(feature = "serve")]
mod http;
mod lab;
#[cfg(feature = "tui")]
mod learn;
mod marks;
#[cfg(any(feature = "serve", feature = "web"))]
mod network;
#[cfg(feature = "tui")]
mod notes;
mod outputs;
mod pages;
mod possible;
mod progress;
mod quiz;
mod replay;
mod report;
mod run;
#[cfg(feature = "tui")]
mod screen;
#[cfg(feature = "serve")]
mod serve;
mod start;
mod values;
#[cfg(all(feature = "serve", feature = "tui"))]
mod watch;
#[cfg(feature = "web")]
mod web;

use std::io::{self, Write as _};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};

pub use bench::{BenchArgs, ClientKind, Mode, StorageKind, WireKind};
pub use command_line::CommandLine;
pub use error::CliError;
pub use experiment::ExperimentArgs;
pub use values::{Expectation, Seeds};
#[cfg(feature = "web")]
pub use web::WebArgs;

#[cfg(feature = "tui")]
use self::screen::{screen, show};

use crate::consensus::Rule;
use crate::linear::Form;
use crate::playground::{HostKind, Recording};
use crate::programs::NamedProgram;
use crate::system::shell::with_python;
use crate::types::VirtualTime;

const EXAMPLES: &str = "\
Examples:
  raft-play learn                            a course, if Raft is new to you
  raft-play                                  five servers; ? shows the keys
  raft-play --nodes 3 --seed 42              three servers, the same run every time
  raft-play --load figure-7                  a scene from the paper
  raft-play --logs \"1 1 2 / 1 / 1 3\"         your own logs; raft-play possible asks about them
  raft-play --load last                      continue where you left
  raft-play --nodes 3 --program \"python3 raft.py\"   your own Raft: docs/PROTOCOL.md
  raft-play run --for 5s                     the events of five simulated seconds
  raft-play run figure-7 --for 2s --format json
  raft-play run --nodes 5 --for 20s --commands homework.ron
  raft-play check-history seen.ron           check if a history is linearizable
  raft-play --task lost-value --student anna   an exercise; raft-play grade checks the solution
  raft-play experiment election-timeout      how long elections take, as in Figure 16
  raft-play --lecture 45-minutes             a lecture: PgDn goes through everything
  raft-play notes                            its speaker notes, in a second terminal";

const RUN_EXAMPLES: &str = "\
Examples:
  raft-play run --for 5s
  raft-play run minority-leader --for 2s
  raft-play run --nodes 3 --seed 7 --for 1m --commands homework.ron --format json
  raft-play run figure-8 --for 1s --lamport figure-8.svg --stretch 0..0.2
  raft-play run election --for 1s --record election.svg --stretch 0.1..0.3
  raft-play run broken.ron --for 10s --expect violation:LeaderCompleteness

A script:
  (commands: [
      (at: 1.5, do: Propose(command: \"x=1\")),
      (at: 2.0, do: Partition([[1, 2], [3, 4, 5]])),
      (at: 4.0, do: Heal),
  ])

Exit codes: 0 no guarantee is violated, or the expected one is; 1 otherwise; 2 a wrong command line or file.";

const FUZZ_EXAMPLES: &str = "\
Examples:
  raft-play fuzz                                a minute, on all cores
  raft-play fuzz --seeds 1..100000
  raft-play fuzz --seed 17 --nodes 5            repeat one seed
  raft-play fuzz --break up-to-date-check       would the checks notice?
  raft-play fuzz --mutants                      and all other rules?
  raft-play fuzz --program \"python3 raft.py\"    test your own Raft, see docs/PROTOCOL.md

Exit codes: 0 no violation; 1 a violation, or too few events; 2 a wrong command line; 130 Ctrl-C.";

const GRADE_EXAMPLES: &str = "\
Examples:
  raft-play --task lost-value --student anna        solve it; :script anna.ron saves the solution
  raft-play grade lost-value anna.ron               check each goal
  raft-play grade ./my-task.ron anna.ron --format json
  raft-play grade lost-value class --format csv > grades.csv      a folder

Included tasks: choose-leader, two-down, split-twice, lost-value, no-quorum, high-term, grow,
count-too-much, second-vote. To write your own:
  (
      title: \"Who wins?\",
      notes: [\"Make S2 the leader of term 5.\"],
      start: (nodes: 3),
      permit: [\"crash\", \"restart\", \"time\"],
      goals: [\"S2 leads term 5\", (text: \"No guarantee is violated\", keep: \"no violation\")],
      questions: [\"How did you do it?\"],
  )

Exit codes: 0 every goal is met; 1 a goal is not met; 2 a file can't be read; 3 a person must decide.";

const CHECK_EXAMPLES: &str = "\
Examples:
  raft-play run --for 10s --commands homework.ron --history seen.ron
  raft-play check-history seen.ron --picture why.svg
  raft-play check-history jepsen.log

A history, as RON or as JSON of the same form. Only the order of the times matters:
  (history: 1, operations: [
      (client: 1, at: 10, do: Set(\"x\", \"1\"), until: 20, answer: Done),
      (client: 2, at: 12, do: Get(\"x\"), until: 18, answer: Value(\"1\")),
      (client: 1, at: 25, do: Append(\"x\", \"b\")),
  ])
Other operations are Cas(key, expected, new) and Delete(key). Answers are Done, Value, Mismatch, and
Failed if the operation had no effect. Without an answer, the outcome is unknown.

Exit codes: 0 linearizable; 1 not linearizable; 2 not a history; 3 not enough memory to decide.";

/// The subcommands and options of release 0.1.2. [`CommandLine`] has all.
#[derive(Clone, Debug, Parser)]
#[command(version, about, after_help = with_python(EXAMPLES), args_conflicts_with_subcommands = true)]
pub struct Cli {
    /// A subcommand, instead of the screen.
    #[command(subcommand)]
    pub task: Option<Task>,
    /// Options of the screen.
    #[command(flatten)]
    pub screen: ScreenArgs,
}

/// Subcommands.
#[derive(Clone, Debug, Subcommand)]
pub enum Task {
    /// Learn Raft from nothing, in a course of short chapters
    #[cfg(feature = "tui")]
    #[command(after_help = learn::EXAMPLES)]
    Learn(learn::LearnArgs),
    /// Ask if a state can occur, who can lead next, or if an entry can be lost
    #[command(after_help = possible::EXAMPLES)]
    Possible(possible::PossibleArgs),
    /// Answer generated questions about logs, or print them as an exam
    #[command(after_help = quiz::EXAMPLES)]
    Quiz(quiz::QuizArgs),
    /// Run a cluster without a screen, and print its events or its final state
    #[command(after_help = RUN_EXAMPLES)]
    Run(RunArgs),
    /// Run many clusters with random faults, and search for violations
    #[command(after_help = with_python(FUZZ_EXAMPLES))]
    Fuzz(FuzzArgs),
    /// Check if a history is linearizable
    #[command(after_help = CHECK_EXAMPLES)]
    CheckHistory(CheckHistoryArgs),
    /// Grade homework: check if a script meets the goals of a task
    #[command(after_help = GRADE_EXAMPLES)]
    Grade(GradeArgs),
    /// Run many trials of a cluster, and plot what they measured
    #[command(after_help = experiment::EXAMPLES)]
    Experiment(experiment::ExperimentArgs),
    /// Test your own Raft server, stage by stage
    #[command(after_help = with_python(lab::EXAMPLES))]
    Lab(LabArgs),
    /// Show the speaker notes of the lecture in another terminal
    #[cfg(feature = "tui")]
    #[command(after_help = NOTES_EXAMPLES)]
    Notes(NotesArgs),
    /// Show the log of another implementation of Raft
    #[command(after_help = replay::EXAMPLES)]
    Replay(ReplayArgs),
    /// Show where the configuration file is, or print the current configuration
    #[cfg(feature = "tui")]
    #[command(after_help = CONFIG_EXAMPLES)]
    Config(ConfigArgs),
    /// Serve the web page, for this computer or for a lecture hall
    #[cfg(feature = "web")]
    #[command(after_help = web::EXAMPLES)]
    Web(web::WebArgs),
    /// Print completions for a shell
    #[command(after_help = COMPLETIONS_EXAMPLES)]
    Completions {
        /// The shell
        #[arg(value_enum)]
        shell: clap_complete::Shell,
    },
    /// Print the manual page
    #[command(after_help = MAN_EXAMPLES)]
    Man {
        /// A subcommand, for example `run`
        command: Option<String>,
    },
    /// Run servers of a replicated key-value store, for requests over HTTP
    #[cfg(feature = "serve")]
    #[command(after_help = serve::EXAMPLES)]
    Serve(serve::ServeArgs),
    /// Show a running cluster of real servers, and record it
    #[cfg(all(feature = "serve", feature = "tui"))]
    #[command(after_help = watch::EXAMPLES)]
    Watch(watch::WatchArgs),
    /// Measure speed, and print a line of JSON for each benchmark
    #[command(after_help = bench::EXAMPLES)]
    Bench(bench::BenchArgs),
    /// Needs a build with the feature `serve`
    #[cfg(not(feature = "serve"))]
    #[command(name = "serve", alias = "watch", hide = true, disable_help_flag = true)]
    MissingServe(IgnoredArgs),
    /// Needs a build with the feature `web`
    #[cfg(not(feature = "web"))]
    #[command(name = "web", hide = true, disable_help_flag = true)]
    MissingWeb(IgnoredArgs),
}

/// The arguments of a subcommand that this build lacks.
#[derive(Clone, Debug, Args)]
#[non_exhaustive]
pub struct IgnoredArgs {
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, hide = true)]
    arguments: Vec<std::ffi::OsString>,
}

#[cfg(feature = "tui")]
const CONFIG_EXAMPLES: &str = "\
Examples:
  raft-play config                           show where the file is
  raft-play config --print                   print all settings
  raft-play config --print > my.ron          create a file to edit
  raft-play --config my.ron

A configuration file. Every line is optional:
  (
      theme: \"light\",
      speed: \"1/20\",
      paused: true,
      keys: {\"heal\": [\"F3\"], \"partition 1,2|3,4,5\": [\"F4\"]},
  )

Options on the command line override the file.";

#[cfg(feature = "tui")]
const NOTES_EXAMPLES: &str = "\
Examples:
  raft-play --lecture 45-minutes             on the projector; the clicker's keys go to this window
  raft-play notes                            on the lecturer's own screen";

const COMPLETIONS_EXAMPLES: &str = "\
Examples:
  raft-play completions bash > ~/.local/share/bash-completion/completions/raft-play
  raft-play completions zsh > ~/.zfunc/_raft-play
  raft-play completions fish > ~/.config/fish/completions/raft-play.fish";

const MAN_EXAMPLES: &str = "\
Examples:
  raft-play man > raft-play.1 && man ./raft-play.1
  raft-play man fuzz > raft-play-fuzz.1";

/// Options of the screen.
#[derive(Clone, Debug, Default, Args)]
pub struct ScreenArgs {
    /// Number of servers, 1 to 25 [default: 5, or the number in the data directory]
    #[arg(long, short, value_name = "N", value_parser = values::nodes)]
    pub nodes: Option<u64>,
    /// Seed for everything random. The same seed repeats the same run [default: random]
    #[arg(long, value_name = "S")]
    pub seed: Option<u64>,
    /// Start from a save: a path, the name of a scene, or `last`
    #[arg(long, value_name = "SAVE", conflicts_with_all = ["nodes", "seed"], value_parser = values::save_name(), hide_possible_values = true)]
    pub load: Option<String>,
    /// Start with these logs, written as the terms of their entries: "1 1 2 / - / 1 3"
    #[arg(long, value_name = "LOGS", allow_hyphen_values = true, conflicts_with_all = ["nodes", "seed", "load", "task", "lecture", "share", "data_dir", "programs", "commands"])]
    pub logs: Option<String>,
    /// Solve a task: a file, or the name of an included task
    #[arg(long, value_name = "TASK", conflicts_with_all = ["nodes", "seed", "load", "data_dir"], value_parser = values::task_name(), hide_possible_values = true)]
    pub task: Option<String>,
    /// Your name. You get an individual variant of the task, and the name is written to your solution
    #[arg(long, value_name = "NAME", value_parser = values::student)]
    pub student: Option<String>,
    /// Give a lecture: an included one, a file, or scenes with commas between them. `PgDn` goes
    /// through everything
    #[arg(long, value_name = "LECTURE", conflicts_with_all = ["nodes", "seed", "load", "task", "share", "data_dir", "programs", "commands"], value_parser = values::lecture_name(), hide_possible_values = true)]
    pub lecture: Option<String>,
    /// Begin the lecture at this scene, or at a note of it, as in 3 or 3.2
    #[arg(long, value_name = "SCENE", requires = "lecture", value_parser = values::lecture_place)]
    pub from: Option<(usize, usize)>,
    /// Open a share code, which `y` on the screen creates
    #[arg(long, value_name = "CODE", conflicts_with_all = ["nodes", "seed", "load", "data_dir", "task"])]
    pub share: Option<String>,
    /// The largest save that is read or written, in MiB [default: 128]
    #[arg(long, value_name = "MIB", value_parser = values::save_limit)]
    pub save_limit: Option<u64>,
    /// Folder for the servers' files. A second start continues from them [default: a temporary
    /// folder]
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// Run your own program as all servers, or as one: "3=./mine". Can be repeated
    #[arg(long = "program", value_name = "COMMAND", conflicts_with_all = ["load", "task", "share", "data_dir"], value_parser = NamedProgram::parse)]
    pub programs: Vec<NamedProgram>,
    /// Play the commands of a script, and show the moment at which it ends
    #[arg(long, value_name = "FILE.ron", conflicts_with_all = ["load", "task", "share", "data_dir"])]
    pub commands: Option<PathBuf>,
    /// Speed of the simulated time: auto, 1/40, 1, 10, max [default: auto]
    #[arg(long, value_name = "X")]
    pub speed: Option<String>,
    /// Start paused
    #[arg(long)]
    pub paused: bool,
    /// Colours. The environment variable `NO_COLOR` selects mono
    #[arg(long, value_name = "T")]
    pub theme: Option<Theme>,
    /// Use only ASCII characters
    #[arg(long)]
    pub ascii: bool,
    /// Movement of messages. `reduced` does not move them, and redraws a few times per second
    /// [default: smooth]
    #[arg(long, value_name = "HOW")]
    pub motion: Option<Motion>,
    /// Do not use the mouse
    #[arg(long)]
    pub no_mouse: bool,
    /// Append the Story and all messages of the screen to this file
    #[arg(long, value_name = "FILE")]
    pub log_file: Option<PathBuf>,
    /// Configuration file [default: see `raft-play config`]
    #[arg(long, value_name = "FILE.ron")]
    pub config: Option<PathBuf>,
    /// The log to show, for `raft-play replay`.
    #[arg(skip)]
    pub replay: Option<Arc<Recording>>,
    /// Notes about that log.
    #[arg(skip)]
    pub replay_notes: Vec<String>,
}

/// Colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Theme {
    /// Light on dark.
    Dark,
    /// Dark on light.
    Light,
    /// Few colours with high contrast.
    HighContrast,
    /// No colours.
    Mono,
}

/// How messages move.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Motion {
    /// Messages move along their links.
    Smooth,
    /// Messages do not move.
    Reduced,
}

/// A run without a screen.
#[derive(Clone, Debug, Args)]
#[command(group(clap::ArgGroup::new("drawn").multiple(true)))]
pub struct RunArgs {
    /// Start from a save: a path, the name of a scene, or `last`
    #[arg(value_name = "SAVE", conflicts_with_all = ["nodes", "seed"], value_parser = values::save_name(), hide_possible_values = true)]
    pub save_to_load: Option<String>,
    /// Number of servers, 1 to 25 [default: 5, or the number in the data directory]
    #[arg(long, short, value_name = "N", value_parser = values::nodes)]
    pub nodes: Option<u64>,
    /// Seed for everything random
    #[arg(long, value_name = "S", default_value_t = 1)]
    pub seed: u64,
    /// Simulated time: 500ms, 10s, 2m
    #[arg(long = "for", value_name = "TIME", default_value = "10s", value_parser = values::duration)]
    pub duration: Duration,
    /// Script with commands and their times
    #[arg(long, value_name = "FILE.ron")]
    pub commands: Option<PathBuf>,
    /// Run your own program as all servers, or as one: "3=./mine". Can be repeated
    #[arg(long = "program", value_name = "COMMAND", conflicts_with_all = ["save_to_load", "data_dir", "save"], value_parser = NamedProgram::parse)]
    pub programs: Vec<NamedProgram>,
    /// Threads of the servers. The result is the same
    #[arg(long, value_enum, default_value = "inline")]
    pub host: Host,
    /// Output: each event as text, or one JSON object at the end
    #[arg(long, value_enum, default_value = "text")]
    pub format: Format,
    /// Also print heartbeats and their effects
    #[arg(long)]
    pub all: bool,
    /// The largest save that is read or written, in MiB
    #[arg(long, value_name = "MIB", default_value_t = crate::save::BYTES_MAX >> 20, value_parser = values::save_limit)]
    pub save_limit: u64,
    /// Folder for the servers' files. A second run continues from them
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// Save the final state of the cluster
    #[arg(long, value_name = "OUT.ron")]
    pub save: Option<PathBuf>,
    /// Write the client history for `check-history`, as JSON if the name ends in .json
    #[arg(long, value_name = "OUT.ron")]
    pub history: Option<PathBuf>,
    /// Draw a space-time diagram: a line for each server, an arrow for each message
    #[arg(long, value_name = "OUT.svg", group = "drawn")]
    pub lamport: Option<PathBuf>,
    /// Record the run as an animated SVG for slides, or as a terminal recording (.cast)
    #[cfg(feature = "tui")]
    #[arg(long, value_name = "OUT.svg", group = "drawn", conflicts_with_all = ["programs", "data_dir"])]
    pub record: Option<PathBuf>,
    /// Record only what happens, without waiting and heartbeats
    #[cfg(feature = "tui")]
    #[arg(long, requires = "record")]
    pub steps: bool,
    /// Draw or record only this part of the run, in seconds of simulated time
    #[arg(long, value_name = "FROM..TO", requires = "drawn", value_parser = values::stretch)]
    pub stretch: Option<(VirtualTime, VirtualTime)>,
    /// Expected result for exit code 0: none, or violation:NAME
    #[arg(long, value_name = "WHAT", default_value = "none", value_parser = values::expectation)]
    pub expect: Expectation,
}

/// Options for fuzzing.
#[derive(Clone, Debug, Args)]
pub struct FuzzArgs {
    /// Run one seed
    #[arg(long, value_name = "S", conflicts_with_all = ["seeds", "time"])]
    pub seed: Option<u64>,
    /// Run the seeds from A to B, without B. `A..` has no end [default: 1..]
    #[arg(long, value_name = "A..B", value_parser = values::seeds)]
    pub seeds: Option<Seeds>,
    /// Real time to run: 60s, 10m [default: 60s if the seeds have no end]
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    pub time: Option<Duration>,
    /// Number of servers, 1 to 25 [default: depends on the seed]
    #[arg(long, short, value_name = "N", value_parser = values::nodes)]
    pub nodes: Option<u64>,
    /// Test your own program: as all servers, or as one of ours: "3=./mine". Can be repeated. There
    /// are 3 servers, unless you choose another number
    #[arg(long = "program", value_name = "COMMAND", conflicts_with = "mutants", value_parser = NamedProgram::parse)]
    pub programs: Vec<NamedProgram>,
    /// Break a rule of Raft in every run. Can be repeated
    #[arg(long = "break", value_name = "RULE", value_parser = values::rule_name(), hide_possible_values = true)]
    pub rules: Vec<Rule>,
    /// Approximate simulated time of each run
    #[arg(long = "for", value_name = "TIME", default_value = "20s", value_parser = values::duration)]
    pub duration: Duration,
    /// Number of threads [default: number of cores]
    #[arg(long, value_name = "N")]
    pub threads: Option<NonZeroUsize>,
    /// Check the determinism of every Nth seed; 0 for none
    #[arg(long, value_name = "N", default_value_t = 500)]
    pub twice_every: u64,
    /// Time limit for shrinking a failure
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = values::duration)]
    pub shrink: Duration,
    /// Break each rule in turn, and measure how soon the checks notice
    #[arg(long, conflicts_with_all = ["seed", "seeds", "time", "rules", "keep_going"])]
    pub mutants: bool,
    /// Folder for failed runs
    #[arg(long, value_name = "DIR", default_value = "fuzz-failures")]
    pub out: PathBuf,
    /// Continue after a failure
    #[arg(long)]
    pub keep_going: bool,
}

impl FuzzArgs {
    /// Default simulated time of a run.
    const USUAL_LENGTH: Duration = Duration::from_secs(20);
}

/// Options for testing a program of the user.
#[derive(Clone, Debug, Args)]
pub struct LabArgs {
    /// Number of the stage, or `all`. Without it, the stages are listed
    #[arg(value_name = "STAGE", value_parser = lab::stage)]
    pub stage: Option<usize>,
    /// Write a starter for your program to the current folder
    #[arg(long, value_name = "LANGUAGE", value_enum, conflicts_with = "stage")]
    pub starter: Option<lab::Language>,
    /// Folder for the scripts of failed runs
    #[arg(long, value_name = "DIR", default_value = "lab-failures")]
    pub out: PathBuf,
    /// First seed. A grader can use one that students don't know
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(..=lab::SEED_MAX))]
    pub seed: u64,
    /// Format of the result, unless `output` names one.
    #[arg(skip = Format::Text)]
    pub format: Format,
    /// Format of the result [default: text]
    #[arg(long = "format", value_name = "FORMAT", value_enum)]
    pub output: Option<GradeFormat>,
    /// Your program and its arguments
    #[arg(last = true, value_name = "PROGRAM")]
    pub program: Vec<String>,
}

/// Options for showing a log.
#[derive(Clone, Debug, Args)]
pub struct ReplayArgs {
    /// The log: one line per event. `-` reads standard input
    #[arg(value_name = "TRACE")]
    pub file: PathBuf,
    /// Logs of other servers of the same cluster
    #[arg(value_name = "MORE")]
    pub more: Vec<PathBuf>,
    /// Only this run, if the log has several [default on the screen: the first with a violation]
    #[arg(long, value_name = "N")]
    pub run: Option<usize>,
    /// File with regular expressions that translate the lines of the log
    #[arg(long, value_name = "FILE.ron")]
    pub mapping: Option<PathBuf>,
    /// Print the events as text, or one JSON object at the end. Without it, the screen opens
    #[arg(long, value_enum)]
    pub format: Option<Format>,
    /// Also print heartbeats and their effects
    #[arg(long)]
    pub all: bool,
}

/// Options for checking a history.
#[derive(Clone, Debug, Args)]
pub struct CheckHistoryArgs {
    /// History of this program, of Jepsen, Maelstrom or Porcupine
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Format of the file [default: detected]
    #[arg(long, value_enum)]
    pub format: Option<HistoryFormat>,
    /// If the history is not linearizable, draw a short part that shows it
    #[arg(long, value_name = "OUT.svg")]
    pub picture: Option<PathBuf>,
    /// Largest file size, in bytes
    #[arg(long, value_name = "N", default_value_t = crate::save::BYTES_MAX)]
    pub max_bytes: u64,
    /// Memory limit for each key, in MiB
    #[arg(long, value_name = "MIB", default_value_t = 1024)]
    pub max_memory: u64,
}

/// The configuration.
#[cfg(feature = "tui")]
#[derive(Clone, Debug, Args)]
pub struct ConfigArgs {
    /// Print all settings
    #[arg(long)]
    pub print: bool,
    /// Use this file instead of the default one
    #[arg(long, value_name = "FILE.ron")]
    pub config: Option<PathBuf>,
}

/// The speaker notes.
#[cfg(feature = "tui")]
#[derive(Clone, Debug, Args)]
pub struct NotesArgs {
    /// Colours
    #[arg(long, value_name = "T")]
    pub theme: Option<Theme>,
}

/// Options for grading.
#[derive(Clone, Debug, Args)]
pub struct GradeArgs {
    /// Task: a file, or the name of an included task
    #[arg(value_name = "TASK", required_unless_present = "words", value_parser = values::task_name(), hide_possible_values = true)]
    pub task: Option<String>,
    /// Solutions: scripts that `:script` has written, or folders and zip archives with them
    #[arg(value_name = "SOLUTION.ron", required_unless_present_any = ["words", "handout"])]
    pub submissions: Vec<PathBuf>,
    /// List all conditions and commands, to write your own tasks and scenes
    #[arg(long, exclusive = true)]
    pub words: bool,
    /// Format of the grades
    #[arg(long, value_enum, default_value = "text")]
    pub format: GradeFormat,
    /// Real time limit. A solution that takes longer fails
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = values::duration)]
    pub time: Duration,
    /// The student whose solution it must be
    #[arg(long, value_name = "NAME")]
    pub student: Option<String>,
    /// Print the task without its answers and comments, for students
    #[arg(long, conflicts_with = "submissions")]
    pub handout: bool,
}

/// Format of grades.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum GradeFormat {
    /// Text for people.
    Text,
    /// One JSON object per solution or stage.
    Json,
    /// A table with a line per solution or test.
    Csv,
    /// The same table, in the form that Excel needs.
    Excel,
    /// The `results.json` of an autograder for Gradescope.
    Gradescope,
    /// A test report in XML, for CI and GitHub Classroom.
    Junit,
}

/// File format of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum HistoryFormat {
    /// This program's, as RON.
    Ron,
    /// This program's, as JSON.
    Json,
    /// A log or a `history.edn` of Jepsen or Maelstrom.
    Jepsen,
    /// Porcupine's log of a key-value store.
    Porcupine,
}

impl From<HistoryFormat> for Form {
    fn from(format: HistoryFormat) -> Self {
        match format {
            HistoryFormat::Ron => Self::Ron,
            HistoryFormat::Json => Self::Json,
            HistoryFormat::Jepsen => Self::Jepsen,
            HistoryFormat::Porcupine => Self::Porcupine,
        }
    }
}

/// Threads of the servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Host {
    /// All servers run on one thread.
    Inline,
    /// Each server has its own thread.
    Threads,
}

impl From<Host> for HostKind {
    fn from(host: Host) -> Self {
        match host {
            Host::Inline => Self::Inline,
            Host::Threads => Self::Threads,
        }
    }
}

/// Output of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Text for people.
    Text,
    /// One JSON object at the end.
    Json,
}

/// Executes the command line and returns the exit code.
///
/// # Errors
///
/// Says in one sentence what went wrong; [`CliError::code`] is the exit code.
pub fn perform(cli: &Cli) -> Result<ExitCode, CliError> {
    CommandLine::from(cli.clone()).perform()
}

/// Prints a warning. It is lost if standard error is closed.
fn warn(sentence: &str) {
    let _ = writeln!(io::stderr(), "raft-play: warning: {sentence}");
}

/// Returns the error for a feature that this build lacks.
#[cfg(not(all(feature = "serve", feature = "web")))]
fn missing(feature: &str, first_step: &str) -> CliError {
    CliError::Usage(format!(
        "this build lacks the feature `{feature}`. Use the program from a release archive, or run this in the \
         source folder:\n{first_step}    cargo install --locked --path . --features {feature}"
    ))
}

fn perform_released(cli: &Cli) -> Result<ExitCode, CliError> {
    outputs::check(cli)?;
    match &cli.task {
        #[cfg(not(feature = "serve"))]
        Some(Task::MissingServe(_)) => Err(missing("serve", "")),
        #[cfg(not(feature = "web"))]
        Some(Task::MissingWeb(_)) => Err(missing("web", "    web/build\n")),
        Some(Task::Run(args)) => run::run(args, &mut io::stdout().lock(), &mut io::stderr().lock()),
        Some(Task::Bench(args)) => bench::bench(args, &mut io::stdout().lock()),
        Some(Task::Fuzz(args)) => fuzz::fuzz(args, &mut io::stdout().lock()),
        Some(Task::CheckHistory(args)) => check_history::check_history(args, &mut io::stdout().lock()),
        #[cfg(feature = "serve")]
        Some(Task::Serve(args)) => serve::serve(args, &mut io::stdout().lock()),
        #[cfg(all(feature = "serve", feature = "tui"))]
        Some(Task::Watch(args)) => watch::watch(args),
        Some(Task::Grade(args)) => grade::grade(args, &mut io::stdout().lock(), &mut io::stderr().lock()),
        Some(Task::Experiment(args)) => match (&args.experiment, &args.open) {
            (Some(name), Some(trial)) => show(experiment::trial(name, trial)?),
            (Some(_) | None, _) => experiment::run(args, &mut io::stdout().lock()),
        },
        #[cfg(feature = "tui")]
        Some(Task::Learn(args)) => learn::learn(args),
        Some(Task::Possible(args)) => possible::possible(args, &mut io::stdout().lock()),
        Some(Task::Quiz(args)) => quiz::quiz(args, &mut io::stdout().lock()),
        Some(Task::Lab(args)) => lab::lab(args, &mut io::stdout().lock()),
        Some(Task::Replay(args)) => replay::replay(args, &mut io::stdout().lock()),
        #[cfg(feature = "tui")]
        Some(Task::Notes(args)) => notes::notes(args, &mut io::stdout().lock()),
        #[cfg(feature = "tui")]
        Some(Task::Config(args)) => {
            config::config(args, &mut io::stdout().lock())?;
            Ok(ExitCode::SUCCESS)
        }
        #[cfg(feature = "web")]
        Some(Task::Web(args)) => web::serve(args, &mut io::stdout().lock()),
        Some(Task::Completions { shell }) => {
            pages::completions(*shell, &mut io::stdout().lock())?;
            Ok(ExitCode::SUCCESS)
        }
        Some(Task::Man { command }) => {
            pages::man(command.as_deref(), &mut io::stdout().lock())?;
            Ok(ExitCode::SUCCESS)
        }
        None => screen(&cli.screen),
    }
}

#[cfg(not(feature = "tui"))]
fn screen(_: &ScreenArgs) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}

#[cfg(not(feature = "tui"))]
fn show(_: crate::save::Save) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn error(line: &str) -> String {
        Cli::try_parse_from(line.split(' ')).unwrap_err().to_string()
    }

    #[test]
    fn the_definition_holds_together() {
        Cli::command().debug_assert();
        CommandLine::command().debug_assert();
    }

    #[test]
    fn the_help_lists_all_tasks() {
        for name in crate::homework::shipped_names() {
            assert!(GRADE_EXAMPLES.contains(name), "{name}");
        }
    }

    #[test]
    fn the_screen_is_the_default_and_runs_are_a_word_away() {
        let cli = Cli::try_parse_from(["raft-play"]).unwrap();
        assert!(cli.task.is_none() && cli.screen.nodes.is_none());
        let cli = Cli::try_parse_from("raft-play --nodes 3 --seed 42 --paused".split(' ')).unwrap();
        assert_eq!(
            (cli.screen.nodes, cli.screen.seed, cli.screen.paused),
            (Some(3), Some(42), true)
        );
        let cli = Cli::try_parse_from("raft-play run figure-7 --for 2s --format json".split(' ')).unwrap();
        let Some(Task::Run(args)) = cli.task else {
            panic!("a run")
        };
        assert_eq!(args.save_to_load.as_deref(), Some("figure-7"));
        assert_eq!(
            (args.duration, args.format),
            (Duration::from_secs(2), Format::Json)
        );
    }

    #[test]
    fn what_can_not_be_is_refused_with_a_reason() {
        for nodes in ["0", "26", "1000", "-1", "five"] {
            let error = error(&format!("raft-play --nodes={nodes}"));
            assert!(error.contains("a cluster has 1 to 25 nodes"), "{error}");
        }
        assert!(error("raft-play --task x --load y").contains("cannot be used with"));
        assert!(error("raft-play --load x --nodes 3").contains("cannot be used with"));
        assert!(error("raft-play run x --seed 3").contains("cannot be used with"));
        assert!(error("raft-play fuzz --seeds 5").contains("1..1000"));
        assert!(error("raft-play fuzz --seeds 5..5").contains("1..1000"));
        assert!(error("raft-play fuzz --break gravity").contains("up-to-date-check"));
        assert!(error("raft-play fuzz --threads 0").contains("--threads"));
        assert!(error("raft-play fuzz --seed 1 --seeds 1..2").contains("cannot be used with"));
        assert!(error("raft-play run --for 10").contains("500ms, 10s, 2m"));
        assert!(error("raft-play run --expect violation:Gravity").contains("LeaderCompleteness"));
    }
}
