//! The options of the screen. A build without the screen reads them, too.

use std::path::PathBuf;
use std::sync::Arc;

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, Id, ValueEnum};
use raft_play_files::teaching::slides::SlideAddress;
use raft_play_labs::programs::NamedProgram;
use raft_simulator::playground::Recording;

use super::start::{OpenArgs, RuleArgs, StartArgs};
use super::values;

// The headings of the options in the help.
const NEW_CLUSTER_HEADING: &str = "Options for a new cluster";
const FILES_HEADING: &str = "Options for opening files";
const SCREEN_HEADING: &str = "Options for the screen";

/// Options of the screen.
#[derive(Clone, Debug, Default, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub struct ScreenArgs {
    /// Number of servers, 1 to 25 [default: 5, or as many as --data-dir holds]
    #[arg(long, short, value_name = "N", value_parser = values::parse_node_count, help_heading = NEW_CLUSTER_HEADING)]
    pub nodes: Option<u64>,
    /// Random seed. The same seed repeats the same run [default: random]
    #[arg(long, value_name = "S", help_heading = NEW_CLUSTER_HEADING)]
    pub seed: Option<u64>,
    /// Open SAVE, as if it were given as FILE
    #[arg(long, value_name = "SAVE", num_args = 0..=1, default_missing_value = "", value_parser = values::save_name_parser(), hide_possible_values = true, help_heading = FILES_HEADING)]
    pub load: Option<String>,
    /// Start with these logs. Write each entry's term, `/` between servers, and `-` for an empty log.
    /// Example: "1 1 2 / - / 1 3"
    #[arg(long, value_name = "LOGS", allow_hyphen_values = true, help_heading = NEW_CLUSTER_HEADING)]
    pub logs: Option<String>,
    /// Solve a task: a file, or the name of an included task
    #[arg(long, value_name = "TASK", value_parser = values::task_name_parser(), hide_possible_values = true, help_heading = FILES_HEADING)]
    pub task: Option<String>,
    /// Your name. You get an individual variant of the task, and the name is written to your solution
    #[arg(long, value_name = "NAME", value_parser = values::parse_student_name, help_heading = FILES_HEADING)]
    pub student: Option<String>,
    /// Give a lecture. LECTURE is a built-in lecture, a Markdown file, a save with bookmarks, or a
    /// comma-separated list of scenes. Press `PgDn` to advance
    #[arg(long, value_name = "LECTURE", value_parser = values::lecture_name_parser(), hide_possible_values = true, help_heading = FILES_HEADING)]
    pub lecture: Option<String>,
    /// Begin the lecture at this scene (3), at one of its slides (3.2), or at its answer (3.2a)
    #[arg(long, value_name = "SCENE", value_parser = values::parse_slide_number, help_heading = FILES_HEADING)]
    pub from: Option<SlideAddress>,
    /// Open a run from its share code. Press `y` during a run to get one
    #[arg(long, value_name = "CODE", help_heading = FILES_HEADING)]
    pub share: Option<String>,
    /// Maximum size of a save file, in MiB [default: 128]
    #[arg(long, value_name = "MIB", value_parser = values::parse_save_limit, help_heading = FILES_HEADING)]
    pub save_limit: Option<u64>,
    /// Folder for the servers' files. The next run resumes from these files [default: a temporary
    /// folder]
    #[arg(long, value_name = "DIR", help_heading = NEW_CLUSTER_HEADING)]
    pub data_dir: Option<PathBuf>,
    /// Run your own program on all servers, or on one: "3=./mine" for S3. Can be repeated
    #[arg(long = "program", value_name = "COMMAND", value_parser = NamedProgram::parse, help_heading = NEW_CLUSTER_HEADING)]
    pub programs: Vec<NamedProgram>,
    /// Play a script, and open the cluster in its final state
    #[arg(long, value_name = "FILE", help_heading = NEW_CLUSTER_HEADING)]
    pub commands: Option<PathBuf>,
    /// Speed of the simulated time: auto, 1/40, 1, 10, max [default: auto]
    #[arg(long, value_name = "X", help_heading = SCREEN_HEADING)]
    pub speed: Option<String>,
    /// Start paused
    #[arg(long, help_heading = SCREEN_HEADING)]
    pub paused: bool,
    /// Colours. The environment variable `NO_COLOR` selects mono
    #[arg(long, value_name = "T", help_heading = SCREEN_HEADING)]
    pub theme: Option<Theme>,
    /// Use only ASCII characters
    #[arg(long, help_heading = SCREEN_HEADING)]
    pub ascii: bool,
    /// Animation of messages. `reduced` turns it off, and redraws only a few times per second
    /// [default: smooth]
    #[arg(long, value_name = "HOW", help_heading = SCREEN_HEADING)]
    pub motion: Option<Motion>,
    /// Disable mouse support
    #[arg(long, help_heading = SCREEN_HEADING)]
    pub no_mouse: bool,
    /// Append all events and on-screen notices to this file
    #[arg(long, value_name = "FILE", help_heading = SCREEN_HEADING)]
    pub log_file: Option<PathBuf>,
    /// Configuration file [default: see `raft-play config`]
    #[arg(long, value_name = "FILE.ron", help_heading = SCREEN_HEADING)]
    pub config: Option<PathBuf>,
    #[command(flatten, next_help_heading = NEW_CLUSTER_HEADING)]
    pub(super) rules: RuleArgs,
    /// Give a command at the start, such as "loss 10%". Can be repeated
    #[arg(long = "do", value_name = "COMMAND", help_heading = NEW_CLUSTER_HEADING)]
    pub(super) first_lines: Vec<String>,
    /// Type commands at a prompt, or pipe them in, instead of using the full screen
    #[arg(long = "repl", help_heading = SCREEN_HEADING)]
    pub(super) is_prompt: bool,
    /// The log to show, for `raft-play replay`.
    #[arg(skip)]
    pub replay: Option<Arc<Recording>>,
    /// Notes about that log.
    #[arg(skip)]
    pub replay_notes: Vec<String>,
}

/// The positional argument `FILE`. Completions omit it, so it is not part of `ScreenArgs`.
#[derive(Clone, Debug, Default)]
pub(super) struct FileArg {
    pub(super) file: Option<String>,
    /// True if `FILE` is the only argument. The other structs remove their values from the matches,
    /// so this struct must be flattened first.
    pub(super) is_alone: bool,
}

impl Args for FileArg {
    fn augment_args(command: Command) -> Command {
        let file = Arg::new("file")
            .value_name("FILE")
            .help("A scene, a save, `last`, a task, a lecture, a script, a share code, a data folder, a server's log, or any other raft-play file")
            .value_parser(values::file_name_parser())
            .hide_possible_values(true)
            .help_heading(FILES_HEADING);
        command.arg(file)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for FileArg {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_typed_by_user = |id: &&Id| matches.value_source(id.as_str()) == Some(ValueSource::CommandLine);
        let typed_ids = matches.ids().filter(is_typed_by_user);

        Ok(Self {
            file: matches.get_one("file").cloned(),
            is_alone: typed_ids.eq(["file"]),
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        if matches.contains_id("file") {
            *self = Self::from_arg_matches(matches)?;
        }
        Ok(())
    }
}

impl ScreenArgs {
    /// Collects the options of the screen that say how the run starts.
    pub(super) fn to_start_args<'a>(&'a self, file: &'a FileArg) -> StartArgs<'a> {
        StartArgs {
            file: file.file.as_deref(),
            open: OpenArgs {
                load: self.load.clone(),
                logs: self.logs.clone(),
                task: self.task.clone(),
                student: self.student.clone(),
                lecture: self.lecture.clone(),
                share: self.share.clone(),
            },
            nodes: self.nodes,
            seed: self.seed,
            rules: self.rules.clone(),
            commands: self.commands.as_deref(),
            data_dir: self.data_dir.as_deref(),
            first_slide: self.from,
            do_lines: self.first_lines.clone(),
            has_programs: !self.programs.is_empty(),
            prefers_logs: false,
        }
    }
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
