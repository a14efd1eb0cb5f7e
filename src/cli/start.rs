//! Turns a command line into a running cluster. The screen, `run` and `check` share this code.
//!
//! | step | module |
//! |---|---|
//! | the [`StartArgs`] of a command | `args` |
//! | a [`RunStartSpec`]: what they name, without contradictions | this one, `subject`, `kind` |
//! | its [`PreparedCluster`]s: each a state, and the commands that follow | `cluster`, `slides` |
//! | a `RunSchedule`: those commands with exact moments | `script` |
//! | a running world | `world`, `labels` |

mod args;
mod cluster;
mod kind;
pub(super) mod labels;
mod script;
mod slides;
mod subject;
mod world;

use std::path::{Path, PathBuf};

use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::text::read_text;
use raft_play_files::save::{SaveError, SaveFolders};
use raft_play_files::teaching::homework::{Solution, TaskText};
use raft_play_files::teaching::slides::{
    ClusterOrigin, LECTURE_BYTES_MAX, ParsedCommandScript, SlideAddress, SlideContentProblem,
    has_markdown_extension,
};

pub(super) use self::args::StartArgs;
pub(crate) use self::args::{OpenArgs, RuleArgs};
pub(super) use self::cluster::PreparedCluster;
use self::script::ScriptText;
pub(super) use self::script::{ScriptCommands, ScriptForm, is_scheduled};
use self::subject::{
    ResolvedFileArgument, resolve_file_argument, warning_about_ambiguous_name, warning_about_lecture,
};
pub(super) use self::subject::{RunSubject, SuggestedCommand};
pub(super) use self::world::{
    SceneTexts, StartedCluster, WorldSource, open_save_folders, save_cluster, start_cluster,
};
use crate::error::CliError;

/// Default number of servers.
pub(super) const DEFAULT_NODES: u64 = 5;
/// The seed of a new cluster, except on the screen, which draws a random one.
const DEFAULT_SEED: u64 = 1;

/// Describes how a run starts. It merges the options with the setup lines of a plain script, such
/// as `nodes 3`.
#[cfg_attr(
    not(feature = "tui"),
    expect(dead_code, reason = "only the screen reads some fields")
)]
pub(super) struct RunStartSpec {
    pub(super) subject: RunSubject,
    pub(super) nodes: Option<u64>,
    pub(super) seed: Option<u64>,
    pub(super) rules: RuleArgs,
    /// True if the script has the line `figure-2 off`.
    turns_figure_2_off: bool,
    pub(super) commands: Option<ScriptCommands>,
    /// True if a plain script was given, even one that has only setup lines.
    pub(super) has_plain_script: bool,
    script_path: Option<PathBuf>,
    /// True if the setup lines of the script name the subject.
    is_subject_from_script: bool,
    /// The solution that `commands` are from.
    solution: Option<Solution>,
    student: Option<String>,
    data_dir: Option<PathBuf>,
    /// The slide that `--from` names.
    pub(super) first_slide: Option<SlideAddress>,
    /// The lines of `--do`, unless they were moved into `commands`.
    pub(super) do_lines: Vec<String>,
    /// Warnings about the files. They were already printed to standard error.
    pub(super) file_warnings: Vec<String>,
    /// Other warnings for the user.
    pub(super) remarks: Vec<String>,
}

impl RunStartSpec {
    /// Reads the files that `args` names, and checks that the options fit together.
    ///
    /// Returns `Ok(Err(suggestion))` if a file belongs to another command, e.g. an experiment.
    pub(super) fn from_args(
        save_folders: &SaveFolders,
        args: StartArgs<'_>,
    ) -> Result<Result<Self, SuggestedCommand>, CliError> {
        let inputs = match read_inputs(save_folders, &args)? {
            Ok(inputs) => inputs,
            Err(suggestion) => return Ok(Err(suggestion)),
        };

        let do_lines = args.do_lines.iter().flat_map(|text| text.lines());
        let mut start = Self {
            subject: RunSubject::New,
            nodes: args.nodes,
            seed: args.seed,
            rules: args.rules,
            turns_figure_2_off: false,
            commands: None,
            has_plain_script: false,
            script_path: inputs.script.as_ref().map(|script| script.path.clone()),
            is_subject_from_script: false,
            solution: None,
            student: args.open.student,
            data_dir: args.data_dir.map(Path::to_owned),
            first_slide: args.first_slide,
            do_lines: do_lines.map(str::to_owned).collect(),
            file_warnings: inputs.file_warnings,
            remarks: Vec::new(),
        };

        // The script can name a further subject. For a task, any script in RON counts as a
        // solution.
        let mut subjects = inputs.subjects;
        if let Some(script) = inputs.script {
            let has_task = subjects
                .iter()
                .any(|named| matches!(named.subject, RunSubject::Task(_)));
            if inputs.is_solution || (has_task && kind::is_ron(&script.text)) {
                start.apply_solution(script, &mut subjects)?;
            } else {
                start.apply_script(script.parse(save_folders)?, &mut subjects)?;
            }
        }
        if inputs.is_script_opened_as_file && subjects.is_empty() && start.seed.is_none() {
            start.reject_screen_recorded_script()?;
        }

        for warning in &start.file_warnings {
            super::print_warning(warning);
        }

        // An option can't contradict a file that does not open, so that problem comes first.
        let conflict_result = start
            .set_only_subject(&subjects)
            .and_then(|()| start.check_option_conflicts(save_folders, args.has_programs));
        if let Err(conflict) = conflict_result {
            for named in &subjects {
                named.check_file_opens(save_folders)?;
            }
            return Err(conflict);
        }
        if start.commands.is_some() {
            start.move_do_lines_into_script(save_folders)?;
        }
        Ok(Ok(start))
    }

    /// Fails if the screen has recorded the script. Such a script names its cluster only in a
    /// comment, so it can't be played without further options.
    fn reject_screen_recorded_script(&self) -> Result<(), CliError> {
        if let Some(commands) = &self.commands
            && let ScriptForm::Timed(timed) = &commands.form
            && timed.script.trace.is_some()
        {
            return Err(CliError::Usage(format!(
                "{} was recorded on a cluster that it does not contain. Add its --nodes and --seed, or --load",
                commands.path.display()
            )));
        }
        Ok(())
    }

    /// Puts the lines of `--do` before those of the script. Without a script, they become one.
    ///
    /// Only a plain script can be extended in this way.
    pub(super) fn move_do_lines_into_script(&mut self, save_store: &SaveFolders) -> Result<(), CliError> {
        if self.do_lines.is_empty() {
            return Ok(());
        }

        let has_fixed_run = matches!(
            self.subject,
            RunSubject::Slides(_) | RunSubject::Code(_) | RunSubject::Recording(_)
        );
        let commands = self.commands.get_or_insert_with(|| ScriptCommands {
            path: "--do".into(),
            form: ScriptForm::Plain(ParsedCommandScript::default()),
        });
        let plain_script = match &mut commands.form {
            ScriptForm::Plain(script) if !has_fixed_run => script,
            _ => {
                return Err(CliError::Usage(
                    "this run is planned or recorded, so no command can come before it. Leave out --do"
                        .to_owned(),
                ));
            }
        };

        let do_text = std::mem::take(&mut self.do_lines).join("\n");
        slides::with_compile_host(save_store, "", |host| {
            plain_script.prepend_commands(&do_text, host);
        })
    }

    /// Returns true if no script, seed or rule changes the subject, so that it can be opened as it
    /// is.
    pub(super) fn is_subject_unmodified(&self) -> bool {
        self.commands.is_none() && !self.overrides_seed_or_rules()
    }

    /// Returns the options that give `run` this start, e.g. `--nodes 3 --seed 42 --figure-2`.
    #[cfg(feature = "tui")]
    pub(super) fn format_as_run_options(&self) -> String {
        use crate::words::quote_for_shell;

        let subject_option = match &self.subject {
            // The subject must not be named twice.
            _ if self.is_subject_from_script => None,
            RunSubject::New => self.nodes.map(|nodes| format!("--nodes {nodes}")),
            RunSubject::Logs(state) => Some(format!("--logs \"{state:#}\"")),
            RunSubject::Save(name) => Some(quote_for_shell(name)),
            RunSubject::Task(text) => Some(format!("--task {}", quote_for_shell(text.name()))),
            _ => Some("SAVE".to_owned()),
        };
        let seed_option = self.seed.map(|seed| format!("--seed {seed}"));
        let script_option = self
            .script_path
            .as_ref()
            .map(|path| format!("--commands {}", quote_for_shell(path)));
        let options: Vec<String> = [subject_option, seed_option, script_option]
            .into_iter()
            .flatten()
            .collect();

        // Each rule option begins with a space, which is unwanted if no other option precedes it.
        let text = options.join(" ") + &self.rules.format_as_options();
        text.trim_start().to_owned()
    }

    fn overrides_seed_or_rules(&self) -> bool {
        self.seed.is_some() || !self.rules.is_empty() || self.turns_figure_2_off
    }

    /// Uses the commands of a solution. If there is no subject yet, adds the solution's task.
    fn apply_solution(&mut self, file: ScriptText, subjects: &mut Vec<NamedSubject>) -> Result<(), CliError> {
        let timed = file.parse_timed()?;

        if let Some(task_name) = &timed.script.task {
            if subjects.is_empty() {
                let task = find_task_of_solution(task_name, &file.path)?;
                subjects.push(NamedSubject::new(
                    file.path.display().to_string(),
                    RunSubject::Task(task),
                ));
            }
            self.solution = Some(Solution::parse(&file.text, &file.path)?);
        }

        self.commands = Some(ScriptCommands {
            path: file.path,
            form: ScriptForm::Recorded(timed),
        });
        Ok(())
    }

    /// Uses the commands of a script, and applies the setup lines of a plain script.
    fn apply_script(
        &mut self,
        mut commands: ScriptCommands,
        subjects: &mut Vec<NamedSubject>,
    ) -> Result<(), CliError> {
        let ScriptForm::Plain(plain_script) = &mut commands.form else {
            self.commands = Some(commands);
            return Ok(());
        };
        self.has_plain_script = true;

        // Findings about file names are reported with the other file warnings.
        let file_findings = plain_script.findings.extract_if(.., |finding| {
            finding.content_problem == Some(SlideContentProblem::OtherFile)
        });
        self.file_warnings
            .extend(file_findings.map(|finding| finding.text));

        // `--seed` overrides the seed of the script.
        let setup = std::mem::take(&mut plain_script.setup);
        self.seed = self.seed.or(setup.seed);
        self.rules.is_figure_2 |= setup.is_figure_2 == Some(true);
        self.turns_figure_2_off = setup.is_figure_2 == Some(false);

        self.is_subject_from_script = setup.origin.is_some();
        if let Some(origin) = setup.origin {
            let name = format!("the script {}", commands.path.display());
            let subject = match origin {
                ClusterOrigin::Nodes(script_nodes) => {
                    self.set_nodes_from_script(script_nodes, &name)?;
                    RunSubject::New
                }
                ClusterOrigin::Logs(state) => RunSubject::Logs(state),
                ClusterOrigin::Scene(scene_name) => RunSubject::Scene(scene_name),
                ClusterOrigin::File(_, run) => RunSubject::Loaded(run),
            };
            subjects.push(NamedSubject::new(name, subject));
        }

        self.commands = if plain_script.has_only_cluster_setup() {
            None
        } else {
            Some(commands)
        };
        Ok(())
    }

    /// Applies the line `nodes N` of a script. Fails if `--nodes` gives another number.
    fn set_nodes_from_script(&mut self, script_nodes: u64, script_name: &str) -> Result<(), CliError> {
        if let Some(option_nodes) = self.nodes
            && option_nodes != script_nodes
        {
            return Err(CliError::Usage(format!(
                "{script_name} has {script_nodes} servers. Leave out --nodes {option_nodes}"
            )));
        }

        self.nodes = Some(script_nodes);
        Ok(())
    }

    /// Sets the subject, if there is one. Fails if there are several, or if it contradicts
    /// `--nodes`.
    fn set_only_subject(&mut self, subjects: &[NamedSubject]) -> Result<(), CliError> {
        let mut subjects = subjects.iter();
        let Some(NamedSubject { name, subject }) = subjects.next() else {
            return Ok(());
        };

        if let Some(second) = subjects.next() {
            return Err(CliError::Usage(format!(
                "{name} and {} each begin a cluster. Keep only one",
                second.name
            )));
        }
        if self.nodes.is_some() && !matches!(subject, RunSubject::New) {
            return Err(CliError::Usage(format!(
                "{name} already sets the number of servers. Leave out --nodes"
            )));
        }

        self.subject = subject.clone();
        Ok(())
    }

    /// Rejects options that make no sense for the subject or for the state machine.
    fn check_option_conflicts(&self, save_store: &SaveFolders, has_programs: bool) -> Result<(), CliError> {
        let supports_custom_machine = match self.subject {
            RunSubject::New | RunSubject::Save(_) | RunSubject::Loaded(_) | RunSubject::Recording(_) => true,
            RunSubject::Logs(_)
            | RunSubject::Scene(_)
            | RunSubject::Task(_)
            | RunSubject::Slides(_)
            | RunSubject::Code(_) => false,
        };

        let problem = match self.subject {
            _ if save_store.machine_vtable().is_custom_machine() && !supports_custom_machine => {
                "only raft-play itself opens typed logs, included scenes, tasks, lectures and share codes"
            }
            RunSubject::New if has_programs && self.data_dir.is_some() => {
                "your program keeps its own state. Leave out --data-dir or --program"
            }
            RunSubject::New if has_programs && !self.rules.is_empty() => {
                "your program follows its own rules. Leave out --figure-2 and --break, or --program"
            }
            RunSubject::New => return Ok(()),
            _ if has_programs => {
                "your program can only begin with an empty log. Leave out --program, or the other start"
            }
            RunSubject::Task(_) if self.overrides_seed_or_rules() => {
                "a task is graded with its own seed and rules. Leave out --seed, --figure-2 and --break"
            }
            RunSubject::Slides(_) if !self.is_subject_unmodified() => {
                "a lecture has its own clusters and commands. Leave out --seed, --figure-2, --break \
                 and --commands"
            }
            RunSubject::Code(_) if !self.is_subject_unmodified() => {
                "a share code repeats its own run. To add --seed, --figure-2, --break or --commands, save it first: \
                 raft-play run CODE --save FILE.ron"
            }
            RunSubject::Recording(_) if !self.is_subject_unmodified() => {
                "a recording of real servers can't be changed. Leave out --seed, --figure-2, --break and --commands"
            }
            _ => return Ok(()),
        };
        Err(CliError::Usage(problem.to_owned()))
    }
}

/// A subject, and how error messages refer to it, e.g. `--logs` or `the script faults.txt`.
struct NamedSubject {
    name: String,
    subject: RunSubject,
}

impl NamedSubject {
    fn new(name: impl Into<String>, subject: RunSubject) -> Self {
        Self {
            name: name.into(),
            subject,
        }
    }

    /// Reads the subject's file, if it has one that was not read yet.
    fn check_file_opens(&self, save_folders: &SaveFolders) -> Result<(), CliError> {
        match &self.subject {
            RunSubject::Save(name) => drop(save_folders.load_run(name)?),
            RunSubject::Slides(name) if has_markdown_extension(name) && !Path::new(name).exists() => {
                read_text(Path::new(name), LECTURE_BYTES_MAX).map_err(|source| SaveError::Text {
                    path: name.into(),
                    source,
                })?;
            }
            _ => {}
        }
        Ok(())
    }
}

/// The subjects and the script that a command line names. They can still contradict each other.
struct StartInputs {
    subjects: Vec<NamedSubject>,
    script: Option<ScriptText>,
    /// True if the script was given as `FILE` or with `--load`, and not with `--commands`.
    is_script_opened_as_file: bool,
    /// True if the script was opened as a file, and names its task.
    is_solution: bool,
    file_warnings: Vec<String>,
}

/// Reads the subjects and the script that `args` names.
///
/// Returns `Ok(Err(suggestion))` if a file belongs to another command.
fn read_inputs(
    save_folders: &SaveFolders,
    args: &StartArgs<'_>,
) -> Result<Result<StartInputs, SuggestedCommand>, CliError> {
    let mut inputs = StartInputs {
        subjects: collect_subjects_from_options(&args.open)?,
        script: args.commands.map(ScriptText::read).transpose()?,
        is_script_opened_as_file: false,
        is_solution: false,
        file_warnings: Vec::new(),
    };
    if let Some(name) = &args.open.lecture
        && let Some(warning) = warning_about_lecture(save_folders, name)
    {
        inputs.file_warnings.push(warning);
    }

    // `FILE` and `--load` accept any kind of file, so its content decides what it means.
    let file_names = [args.file, args.open.load.as_deref()];
    for name in file_names.into_iter().flatten() {
        let mut resolved = resolve_file_argument(save_folders, name)?;
        if args.prefers_logs
            && let ResolvedFileArgument::Script(script) = &resolved
            && kind::is_logs_with_commands(save_folders, name, &script.text)
        {
            let state = script.text.parse().map_err(CliError::Usage)?;
            resolved = ResolvedFileArgument::Subject(RunSubject::Logs(state));
        }

        if let Some(warning) = warning_about_ambiguous_name(save_folders, name, &resolved) {
            inputs.file_warnings.push(warning);
        }
        inputs.is_solution |= matches!(resolved, ResolvedFileArgument::Solution(_));

        match resolved {
            ResolvedFileArgument::OtherCommand(suggestion) => return Ok(Err(suggestion)),
            ResolvedFileArgument::Subject(subject) => {
                let quoted_name = format!("`{}`", neutralised(name));
                inputs.subjects.push(NamedSubject::new(quoted_name, subject));
            }
            ResolvedFileArgument::Script(script) | ResolvedFileArgument::Solution(script) => {
                if let Some(earlier_script) = &inputs.script {
                    return Err(CliError::Usage(format!(
                        "{} and {} are both scripts. Keep only one",
                        neutralised(name),
                        earlier_script.path.display()
                    )));
                }
                inputs.script = Some(script);
                inputs.is_script_opened_as_file = true;
            }
        }
    }
    Ok(Ok(inputs))
}

/// Returns the subjects of `--logs`, `--task`, `--lecture` and `--share`.
fn collect_subjects_from_options(open: &OpenArgs) -> Result<Vec<NamedSubject>, CliError> {
    let mut subjects = Vec::new();
    if let Some(logs) = &open.logs {
        let state = logs.parse().map_err(CliError::Usage)?;
        subjects.push(NamedSubject::new("--logs", RunSubject::Logs(state)));
    }
    if let Some(task) = &open.task {
        subjects.push(NamedSubject::new(
            "--task",
            RunSubject::Task(TaskText::named(task)?),
        ));
    }
    if let Some(lecture) = &open.lecture {
        subjects.push(NamedSubject::new(
            "--lecture",
            RunSubject::Slides(lecture.clone()),
        ));
    }
    if let Some(code) = &open.share {
        subjects.push(NamedSubject::new("--share", RunSubject::Code(code.clone())));
    }
    Ok(subjects)
}

/// Finds the task that a solution names. Falls back to a file in the solution's folder.
fn find_task_of_solution(task_name: &str, solution_path: &Path) -> Result<TaskText, CliError> {
    let first_error = match TaskText::named(task_name) {
        Ok(task) => return Ok(task),
        Err(error) => error,
    };

    let sibling_path = solution_path.with_file_name(task_name).display().to_string();
    TaskText::named(&sibling_path).map_err(|_| {
        CliError::Usage(format!(
            "{} is a solution. Name its task with --task: {first_error}",
            solution_path.display()
        ))
    })
}
