//! Options that say how a run starts. Several subcommands share them.

use std::path::Path;

use clap::Args;
use raft_consensus::{Rule, RuleSet};
use raft_play_files::teaching::slides::SlideAddress;

use crate::cli::values;

// The rules of a cluster. A doc comment here would replace the description of the command.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct RuleArgs {
    /// As in Figure 2 of the paper, a new leader adds no no-op entry, and each rejected AppendEntries
    /// lowers nextIndex by one
    #[arg(long = "figure-2")]
    pub(crate) is_figure_2: bool,
    /// Break a rule of Raft from the start. Can be repeated
    #[arg(long = "break", value_name = "RULE", value_parser = values::rule_parser(), hide_possible_values = true)]
    pub(crate) broken: Vec<Rule>,
}

impl RuleArgs {
    /// Returns `rules`, changed by `--figure-2` and `--break`.
    pub(crate) fn apply_to(&self, mut rules: RuleSet) -> RuleSet {
        if self.is_figure_2 {
            rules = rules.with_plain_figure_2(true);
        }
        for broken_rule in &self.broken {
            rules = rules.without(*broken_rule);
        }
        rules
    }

    /// Returns e.g. ` --figure-2 --break up-to-date-check`. Each option begins with a space.
    pub(crate) fn format_as_options(&self) -> String {
        let mut options = Vec::new();
        if self.is_figure_2 {
            options.push(" --figure-2".to_owned());
        }
        for rule in &self.broken {
            options.push(format!(" --break {rule}"));
        }
        options.concat()
    }

    pub(super) fn is_empty(&self) -> bool {
        !self.is_figure_2 && self.broken.is_empty()
    }
}

// The subject of a run. `ScreenArgs` has the same options, with another help.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct OpenArgs {
    /// Start from a scene, a save, `last`, or another file
    #[arg(long, value_name = "SAVE", num_args = 0..=1, default_missing_value = "", value_parser = values::save_name_parser(), hide_possible_values = true)]
    pub(crate) load: Option<String>,
    /// Start with these logs. Write each entry's term, `/` between servers, and `-` for an empty log.
    /// Example: "1 1 2 / - / 1 3"
    #[arg(long, value_name = "LOGS", allow_hyphen_values = true)]
    pub(crate) logs: Option<String>,
    /// Start with the cluster of this task
    #[arg(long, value_name = "TASK", value_parser = values::task_name_parser(), hide_possible_values = true)]
    pub(crate) task: Option<String>,
    /// Use this student's variant of the task
    #[arg(long, value_name = "NAME", value_parser = values::parse_student_name)]
    pub(crate) student: Option<String>,
    /// Play a lecture
    #[arg(long, value_name = "LECTURE", value_parser = values::lecture_name_parser(), hide_possible_values = true)]
    pub(crate) lecture: Option<String>,
    /// Replay the run in a share code
    #[arg(long, value_name = "CODE")]
    pub(crate) share: Option<String>,
}

/// Everything that a command line says about the start of its run.
#[derive(Clone, Debug, Default)]
pub(crate) struct StartArgs<'a> {
    /// The positional argument `FILE`.
    pub(crate) file: Option<&'a str>,
    pub(crate) open: OpenArgs,
    pub(crate) nodes: Option<u64>,
    pub(crate) seed: Option<u64>,
    pub(crate) rules: RuleArgs,
    pub(crate) commands: Option<&'a Path>,
    pub(crate) data_dir: Option<&'a Path>,
    /// The slide that `--from` names.
    pub(crate) first_slide: Option<SlideAddress>,
    /// The lines of `--do`.
    pub(crate) do_lines: Vec<String>,
    pub(crate) has_programs: bool,
    /// True if a file that can be both a script and typed logs is read as logs.
    pub(crate) prefers_logs: bool,
}
