//! The one way from a command line to a run, for the screen, `run` and `check`.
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

use raft_play_files::__private::played_by;
use raft_play_files::__private::slides::{
    ClusterOrigin, ClusterSetup, ParsedCommandScript, SlideAddress, SlideContentProblem,
};
use raft_play_files::homework::{Solution, TaskText};
use raft_play_files::save::Shelf;
use raft_play_files::save::scalar::neutralised;

pub(super) use self::args::StartArgs;
pub(crate) use self::args::{ExplicitRunOptions, OpenArgs, RuleArgs};
pub(super) use self::cluster::PreparedCluster;
use self::script::ScriptText;
pub(super) use self::script::{ScriptCommands, ScriptForm, is_scheduled};
use self::subject::{ResolvedFileArgument, named, warning_about, warning_about_lecture};
pub(super) use self::subject::{RunSubject, SuggestedCommand};
pub(super) use self::world::{SceneTexts, StartedCluster, WorldSource, begin, save, shelf};
use crate::error::CliError;

/// Default number of servers.
pub(super) const NODES: u64 = 5;
/// The seed of new servers, except on a screen, which draws one.
const SEED: u64 = 1;

/// The start of a run. The first lines of a plain script are part of it, like the options that they mean.
#[cfg_attr(
    not(feature = "tui"),
    expect(dead_code, reason = "only the screen reads some fields")
)]
pub(super) struct RunStartSpec {
    pub(super) subject: RunSubject,
    pub(super) nodes: Option<u64>,
    pub(super) seed: Option<u64>,
    pub(super) rules: RuleArgs,
    /// True after the line `figure-2 off`.
    is_whole_raft: bool,
    pub(super) commands: Option<ScriptCommands>,
    /// True if a plain script was given, even one that only begins a cluster.
    pub(super) has_lines: bool,
    /// The file of the script, and true if its first lines name the subject.
    script: Option<PathBuf>,
    is_begun_by_script: bool,
    /// The solution that `commands` are from.
    solution: Option<Solution>,
    student: Option<String>,
    data_dir: Option<PathBuf>,
    /// The first slide to show.
    pub(super) from: Option<SlideAddress>,
    /// The lines of `--do`, unless they have become a part of `commands`.
    pub(super) first_lines: Vec<String>,
    /// The warnings about its files, which are on standard error already.
    pub(super) file_warnings: Vec<String>,
    /// Other warnings for the user.
    pub(super) remarks: Vec<String>,
}

impl RunStartSpec {
    /// Finds what the options name. The inner error is a file that another command reads.
    pub(super) fn read(
        shelf: &Shelf,
        options: StartArgs<'_>,
    ) -> Result<Result<Self, SuggestedCommand>, CliError> {
        let mut subjects = subjects_in(&options.open)?;
        let mut script = options.commands.map(ScriptText::read).transpose()?;
        let (mut is_solution, mut is_named) = (false, false);

        let lecture = options.open.lecture.as_deref();
        let mut file_warnings = Vec::from_iter(lecture.and_then(|name| warning_about_lecture(shelf, name)));

        for name in options.file.into_iter().chain(options.open.load.as_deref()) {
            let found = named(shelf, name)?;
            file_warnings.extend(warning_about(shelf, name, &found));
            is_solution |= matches!(found, ResolvedFileArgument::Solution(_));
            match found {
                ResolvedFileArgument::Other(suggestion) => return Ok(Err(suggestion)),
                ResolvedFileArgument::Subject(subject) => {
                    subjects.push((format!("`{}`", neutralised(name)), subject));
                }
                ResolvedFileArgument::Script(text) | ResolvedFileArgument::Solution(text) => {
                    if let Some(other) = script.replace(text) {
                        let (name, other) = (neutralised(name), other.path.display());
                        return Err(CliError::Usage(format!(
                            "{name} and {other} are both scripts. Keep only one"
                        )));
                    }
                    is_named = true;
                }
            }
        }

        let mut start = Self {
            subject: RunSubject::New,
            nodes: options.nodes,
            seed: options.seed,
            rules: options.rules,
            is_whole_raft: false,
            commands: None,
            has_lines: false,
            script: script.as_ref().map(|text| text.path.clone()),
            is_begun_by_script: false,
            solution: None,
            student: options.open.student,
            data_dir: options.data_dir.map(Path::to_owned),
            from: options.from,
            first_lines: options
                .first_lines
                .iter()
                .flat_map(|text| text.lines())
                .map(str::to_owned)
                .collect(),
            file_warnings,
            remarks: Vec::new(),
        };
        let has_task = subjects
            .iter()
            .any(|(_, subject)| matches!(subject, RunSubject::Task(_)));
        match script {
            Some(text) if is_solution || has_task && kind::is_ron(&text.text) => {
                start.solve(text, &mut subjects)?;
            }
            Some(text) => start.follow(text.parse(shelf)?, &mut subjects)?,
            None => {}
        }

        // A script that the screen has recorded names its cluster only in a comment.
        if let Some(ScriptCommands {
            path,
            form: ScriptForm::Timed(written),
        }) = &start.commands
            && is_named
            && written.script.trace.is_some()
            && subjects.is_empty()
            && start.seed.is_none()
        {
            return Err(CliError::Usage(format!(
                "{} was recorded on a cluster that it does not contain. Add its --nodes and --seed, or --load",
                path.display()
            )));
        }

        for warning in &start.file_warnings {
            super::warn(warning);
        }

        start.choose(subjects)?;
        start.check(shelf, options.has_programs)?;
        if start.commands.is_some() {
            start.script_first_lines(shelf)?;
        }
        Ok(Ok(start))
    }

    /// Puts the lines of `--do` before those of the script. Without a script, they become one.
    pub(super) fn script_first_lines(&mut self, saves: &Shelf) -> Result<(), CliError> {
        if self.first_lines.is_empty() {
            return Ok(());
        }

        let has_own_run = matches!(
            self.subject,
            RunSubject::Slides(_) | RunSubject::Code(_) | RunSubject::Recording(_)
        );
        let commands = self.commands.get_or_insert_with(|| ScriptCommands {
            path: "--do".into(),
            form: ScriptForm::Plain(ParsedCommandScript::default()),
        });
        let (ScriptForm::Plain(plain), false) = (&mut commands.form, has_own_run) else {
            return Err(CliError::Usage(
                "this run is planned or recorded, so no command can come before it. Leave out --do"
                    .to_owned(),
            ));
        };

        let text = std::mem::take(&mut self.first_lines).join("\n");
        slides::around(saves, "", |around| plain.begin_with(&text, around))
    }

    /// True if nothing is added to the subject, so that it can be opened as it is.
    pub(super) fn is_plain(&self) -> bool {
        self.commands.is_none() && !self.changes_cluster()
    }

    /// Returns the options that give `run` this start.
    #[cfg(feature = "tui")]
    pub(super) fn options(&self) -> String {
        use crate::words::shell_word;

        // The first lines of a script must not be said twice.
        let subject = match &self.subject {
            _ if self.is_begun_by_script => None,
            RunSubject::New => self.nodes.map(|nodes| format!("--nodes {nodes}")),
            RunSubject::Logs(state) => Some(format!("--logs \"{state:#}\"")),
            RunSubject::Save(name) => Some(shell_word(name)),
            RunSubject::Task(text) => Some(format!("--task {}", shell_word(text.name()))),
            _ => Some("SAVE".to_owned()),
        };
        let seed = self.seed.map(|seed| format!("--seed {seed}"));
        let script = self
            .script
            .as_ref()
            .map(|path| format!("--commands {}", shell_word(path)));
        let words: Vec<String> = [subject, seed, script].into_iter().flatten().collect();
        (words.join(" ") + &self.rules.options()).trim_start().to_owned()
    }

    fn changes_cluster(&self) -> bool {
        self.seed.is_some() || !self.rules.is_empty() || self.is_whole_raft
    }

    /// Takes the commands of a solution. Without another subject, it begins with the task that it names.
    fn solve(&mut self, text: ScriptText, subjects: &mut NamedSubjects) -> Result<(), CliError> {
        let written = text.timed()?;
        if let (Some(name), true) = (&written.script.task, subjects.is_empty()) {
            let beside = text.path.with_file_name(name).display().to_string();
            let task = TaskText::named(name).or_else(|error| TaskText::named(&beside).map_err(|_| error));
            let task = task.map_err(|error| {
                let path = text.path.display();
                CliError::Usage(format!(
                    "{path} is a solution. Name its task with --task: {error}"
                ))
            })?;
            subjects.push((text.path.display().to_string(), RunSubject::Task(task)));
        }

        if written.script.task.is_some() {
            self.solution = Some(Solution::parse(&text.text, &text.path)?);
        }
        self.commands = Some(ScriptCommands {
            path: text.path,
            form: ScriptForm::Recorded(written),
        });
        Ok(())
    }

    /// Takes the commands of a script, and what its first lines say. An option overrides its seed.
    fn follow(&mut self, mut commands: ScriptCommands, subjects: &mut NamedSubjects) -> Result<(), CliError> {
        let ScriptForm::Plain(plain) = &mut commands.form else {
            self.commands = Some(commands);
            return Ok(());
        };

        let about_files = plain
            .findings
            .extract_if(.., |it| it.loss == Some(SlideContentProblem::OtherFile));
        self.file_warnings.extend(about_files.map(|it| it.text));

        let ClusterSetup {
            origin,
            seed,
            is_figure_2,
        } = std::mem::take(&mut plain.setup);
        (self.has_lines, self.is_begun_by_script) = (true, origin.is_some());
        self.seed = self.seed.or(seed);
        self.rules.is_figure_2 |= is_figure_2 == Some(true);
        self.is_whole_raft = is_figure_2 == Some(false);

        let source = format!("the script {}", commands.path.display());
        match origin {
            Some(ClusterOrigin::Nodes(own)) => {
                if let Some(nodes) = self.nodes.replace(own).filter(|nodes| *nodes != own) {
                    return Err(CliError::Usage(format!(
                        "{source} has {own} servers. Leave out --nodes {nodes}"
                    )));
                }
                subjects.push((source, RunSubject::New));
            }
            Some(ClusterOrigin::Logs(state)) => subjects.push((source, RunSubject::Logs(state))),
            Some(ClusterOrigin::Scene(name)) => subjects.push((source, RunSubject::Scene(name))),
            Some(ClusterOrigin::File(_, run)) => subjects.push((source, RunSubject::Loaded(run))),
            None => {}
        }

        self.commands = (!plain.is_only_start()).then_some(commands);
        Ok(())
    }

    fn choose(&mut self, subjects: NamedSubjects) -> Result<(), CliError> {
        let mut subjects = subjects.into_iter();
        let Some((source, subject)) = subjects.next() else {
            return Ok(());
        };

        if let Some((other, _)) = subjects.next() {
            return Err(CliError::Usage(format!(
                "{source} and {other} each begin a cluster. Keep only one"
            )));
        }
        if self.nodes.is_some() && !matches!(subject, RunSubject::New) {
            return Err(CliError::Usage(format!(
                "{source} already sets the number of servers. Leave out --nodes"
            )));
        }
        self.subject = subject;
        Ok(())
    }

    /// Refuses the combinations that have no meaning.
    fn check(&self, saves: &Shelf, has_programs: bool) -> Result<(), CliError> {
        let is_for_any_machine = match self.subject {
            RunSubject::New | RunSubject::Save(_) | RunSubject::Loaded(_) | RunSubject::Recording(_) => true,
            RunSubject::Logs(_)
            | RunSubject::Scene(_)
            | RunSubject::Task(_)
            | RunSubject::Slides(_)
            | RunSubject::Code(_) => false,
        };

        let problem = match self.subject {
            _ if played_by(saves).is_custom_machine() && !is_for_any_machine => {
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
            RunSubject::Task(_) if self.changes_cluster() => {
                "a task is graded with its own seed and rules. Leave out --seed, --figure-2 and --break"
            }
            RunSubject::Slides(_) if !self.is_plain() => {
                "a lecture has its own clusters and commands. Leave out --seed, --figure-2, --break \
                 and --commands"
            }
            RunSubject::Code(_) if !self.is_plain() => {
                "a share code repeats its own run. To add --seed, --figure-2, --break or --commands, save it first: \
                 raft-play run CODE --save FILE.ron"
            }
            RunSubject::Recording(_) if !self.is_plain() => {
                "a recording of real servers can't be changed. Leave out --seed, --figure-2, --break and --commands"
            }
            _ => return Ok(()),
        };
        Err(CliError::Usage(problem.to_owned()))
    }
}

/// Subjects, each with the words that name it in an error.
type NamedSubjects = Vec<(String, RunSubject)>;

/// Returns the subjects of the options that take only one kind.
fn subjects_in(open: &OpenArgs) -> Result<NamedSubjects, CliError> {
    let mut subjects = Vec::new();
    if let Some(logs) = &open.logs {
        subjects.push((
            "--logs".to_owned(),
            RunSubject::Logs(logs.parse().map_err(CliError::Usage)?),
        ));
    }
    if let Some(task) = &open.task {
        subjects.push(("--task".to_owned(), RunSubject::Task(TaskText::named(task)?)));
    }
    if let Some(lecture) = &open.lecture {
        subjects.push(("--lecture".to_owned(), RunSubject::Slides(lecture.clone())));
    }
    if let Some(code) = &open.share {
        subjects.push(("--share".to_owned(), RunSubject::Code(code.clone())));
    }
    Ok(subjects)
}
