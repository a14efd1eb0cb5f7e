//! Parses the lines of a command block, and starts the cluster that its first lines describe.

use raft_consensus::Rule;
use raft_simulator::playground::{Command, NODES_MAX};

use super::LectureCompiler;
use crate::language::{
    ClusterCommandSpec, LineReading, WaitCommand, find_verb_by_name, parse_count, parse_rule, parse_seed,
    parse_switch, require_argument, split_command_and_arguments, translate_stored_command_word,
};
use crate::lesson::SceneNote;
use crate::rehearsal::RunSegment;
use crate::save::scalar::is_unsafe_to_print;
use crate::save::{self, ron_options};
use crate::teaching::possible;
use crate::teaching::possible::State;
use crate::teaching::slides::included::build_story_recipe;
use crate::teaching::slides::markdown::CommandBlockLine;
use crate::teaching::slides::recipe::{ClusterOrigin, RunRecipe};
use crate::teaching::slides::slide::SlideClusterSetup;
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// The result of playing a command block.
pub(super) struct PlayedCommandBlock {
    /// The new cluster, if the block starts one.
    pub(super) setup: Option<SlideClusterSetup>,
    /// `None` if the block has no command and lets no time run.
    pub(super) run: Option<RunSegment>,
    pub(super) slide_source: ClusterSlideSource,
}

/// The source of the slides that come with a new cluster.
pub(in crate::teaching::slides) enum ClusterSlideSource {
    None,
    /// The notes of a scene.
    Scene(Vec<SceneNote>),
    /// The story of what happens without this rule.
    Story(Rule),
}

/// A parsed line of a command block or a script.
pub(super) enum ScriptStatement {
    /// `nodes`, `logs` or `open`.
    Origin(ClusterOrigin),
    Seed(u64),
    Figure2(bool),
    /// `without` and a rule.
    Story(Rule),
    Wait(WaitCommand),
    /// The text after `until`. It is parsed when it is executed, because its server names refer to
    /// the cluster at that moment.
    Until(String),
    /// A cluster command in typed form, such as `crash S1`, with its unparsed arguments.
    Typed(&'static ClusterCommandSpec, String),
    /// A cluster command in the RON syntax of saves.
    Ron(Command),
    /// A command that changes only the view, such as `speed 2`.
    View(String),
    /// The error for a line that does not parse. It is reported when the block is played, because
    /// its advice depends on the cluster and the task.
    Invalid(String),
}

/// True if the compiler itself executes the command with this main name. All others go to the host,
/// as view commands.
pub fn is_script_command(name: &str) -> bool {
    const STATEMENTS: [&str; 8] = [
        "nodes", "logs", "open", "without", "seed", "figure-2", "until", "wait",
    ];
    STATEMENTS.contains(&name) || find_verb_by_name(name).is_some()
}

impl ScriptStatement {
    /// False for a line that does not parse.
    pub(super) const fn is_valid(&self) -> bool {
        !matches!(self, Self::Invalid(_))
    }

    /// True if the statement describes a new cluster.
    const fn is_cluster_setup(&self) -> bool {
        matches!(
            self,
            Self::Origin(_) | Self::Seed(_) | Self::Figure2(_) | Self::Story(_)
        )
    }
}

/// Statements, each with its source line.
pub(super) type ScriptStatements<'a> = Vec<(&'a CommandBlockLine, ScriptStatement)>;

/// The statements of a command block.
pub(super) struct ParsedCommandBlock<'a> {
    /// The leading statements that describe a new cluster. Empty if the block keeps the current one.
    pub(super) header: ScriptStatements<'a>,
    /// The remaining statements.
    pub(super) body: ScriptStatements<'a>,
}

/// The cluster that the first lines of a block describe.
#[derive(Debug, Default)]
pub struct ClusterSetup {
    /// The value of `nodes`, `logs` or `open`.
    pub origin: Option<ClusterOrigin>,
    /// The value of `seed`.
    pub seed: Option<u64>,
    /// The value of `figure-2`.
    pub is_figure_2: Option<bool>,
}

impl LectureCompiler<'_> {
    /// Parses the lines of a block.
    ///
    /// For `nodes 3`, `seed 7` and `write x=1`, the first two are the header and the last the body.
    pub(super) fn parse_block<'a>(&mut self, lines: &'a [CommandBlockLine]) -> ParsedCommandBlock<'a> {
        let mut statements = Vec::new();
        for line in lines {
            match self.parse_statement(line) {
                Ok(statement) => statements.push((line, statement)),
                Err(problem) => self.report_command_mistake(line, problem),
            }
        }

        // An invalid line does not end the header, or the lines after it would seem misplaced.
        let header_len = statements
            .iter()
            .take_while(|(_, statement)| statement.is_cluster_setup() || !statement.is_valid())
            .count();
        let header: ScriptStatements<'_> = statements
            .extract_if(..header_len, |(_, statement)| statement.is_valid())
            .collect();
        let body = statements;

        if let [(_, ScriptStatement::Story(rule))] = &header[..]
            && let Some((line, _)) = body.iter().find(|(_, statement)| statement.is_valid())
        {
            let problem =
                format!("Nothing can follow `without` in its block. `break {rule}` acts on your own cluster");
            self.report_command_mistake(line, problem);
        }
        ParsedCommandBlock { header, body }
    }

    /// Parses a block, starts its cluster if it describes one, and executes its commands.
    pub(super) fn rehearse_block(
        &mut self,
        lines: &[CommandBlockLine],
        is_offscreen: bool,
    ) -> PlayedCommandBlock {
        let ParsedCommandBlock { header, body } = self.parse_block(lines);
        let starts_cluster = !header.is_empty();
        let slide_source = self.start_cluster_from_header(header);
        let setup = starts_cluster.then(|| self.cluster.to_slide_setup());

        // Compare the run before and after the body, to find out whether anything has happened.
        let earlier_command_count = self.cluster.rehearsal.executed_command_count();
        let empty_run = self.cluster.rehearsal.run_segment_after(earlier_command_count);
        let decider = self.execute_statements(body, is_offscreen);
        let run = self.cluster.rehearsal.run_segment_after(earlier_command_count);
        if run == empty_run {
            return PlayedCommandBlock {
                setup,
                run: None,
                slide_source,
            };
        }

        PlayedCommandBlock {
            setup,
            run: Some(RunSegment { decider, ..run }),
            // The notes of a scene describe its initial state, which the block has changed.
            slide_source: ClusterSlideSource::None,
        }
    }

    /// Parses one line, such as `nodes 5`, `write x=1` or `until S2 leads`.
    fn parse_statement(&mut self, line: &CommandBlockLine) -> Result<ScriptStatement, String> {
        const LOGS_KEYWORDS: [&str; 3] = ["term", "commit", "index"];

        if line.text.contains(is_unsafe_to_print) {
            return Err("This line has an invisible or control character. Delete it".to_owned());
        }
        if let Ok(command) = ron_options().from_str(&line.text) {
            return Ok(ScriptStatement::Ron(command));
        }

        let (first_word, _) = split_command_and_arguments(&line.text);
        if LOGS_KEYWORDS.contains(&first_word.trim_end_matches(':')) {
            return Err(
                "This belongs in the line of `logs`, as in: logs index: 4 5 / 1 2 term 3 commit 4 / 1"
                    .to_owned(),
            );
        }

        Ok(self
            .parse_typed_line(line)
            .unwrap_or_else(ScriptStatement::Invalid))
    }

    /// Parses a line that is written as the user would type it on the screen.
    fn parse_typed_line(&mut self, line: &CommandBlockLine) -> Result<ScriptStatement, String> {
        // The arguments depend on the cluster, so they are translated when the line is executed.
        let text = self.translate_if_stored(line, &line.text, |_| translate_stored_command_word(&line.text));
        let canonical = self.host.canonicalize_line(&text, self.reading)?;
        let arguments = canonical.arguments.as_str();
        Ok(match canonical.name {
            "nodes" => {
                let max_nodes = u32::try_from(NODES_MAX).unwrap_or(u32::MAX);
                let node_count = parse_count(arguments, max_nodes)?;
                ScriptStatement::Origin(ClusterOrigin::Nodes(node_count.into()))
            }
            "logs" => {
                let logs = require_argument(arguments)
                    .map_err(|_| "Write all logs in this line, as in: logs 1 1 2 / 1 / 1 3")?;
                let state = State::parse(logs, self.reading)?;
                ScriptStatement::Origin(ClusterOrigin::Logs(match self.reading {
                    LineReading::Current => state.with_implied_votes(),
                    LineReading::Former => state,
                }))
            }
            "open" => ScriptStatement::Origin(
                self.resolve_open_argument(require_argument(arguments)?, line.number)?,
            ),
            "without" => ScriptStatement::Story(parse_rule(require_argument(arguments)?)?),
            "seed" => ScriptStatement::Seed(parse_seed(arguments)?),
            "figure-2" => ScriptStatement::Figure2(arguments.is_empty() || parse_switch(arguments)?.is_on()),
            "until" => ScriptStatement::Until(arguments.to_owned()),
            "wait" => {
                let wait = WaitCommand::parse_wait(arguments)?;
                if arguments.parse::<f64>().is_ok() {
                    let remark =
                        format!("This waits for {arguments} seconds. Write {arguments}s or {arguments}ms");
                    self.report_remark(line.number, remark);
                }
                ScriptStatement::Wait(wait)
            }
            name => match find_verb_by_name(name) {
                Some(verb) => ScriptStatement::Typed(verb, arguments.to_owned()),
                None => ScriptStatement::View(format!("{name} {arguments}").trim_end().to_owned()),
            },
        })
    }

    /// Resolves the argument of `open`. An included scene takes precedence over the author's save.
    fn resolve_open_argument(&mut self, name: &str, line: usize) -> Result<ClusterOrigin, String> {
        let is_included_scene = save::shipped_text(name).is_some();
        if is_included_scene {
            return Ok(ClusterOrigin::Scene(name.to_owned()));
        }

        self.lecture.first_file_opening_line.get_or_insert(line);
        let run = self.host.load_save(name)?;
        if let Some(warning) = self.host.check_save_location(name) {
            let finding = AuthorFinding::from_content_problem(SlideContentProblem::OtherFile, line, warning);
            self.lecture.findings.push(finding);
        }
        Ok(ClusterOrigin::File(name.to_owned(), Box::new(run)))
    }

    /// Merges the statements of a header into one setup, and reports those that conflict.
    pub(super) fn collect_cluster_setup(&mut self, header: ScriptStatements<'_>) -> ClusterSetup {
        let mut setup = ClusterSetup::default();
        for (line, statement) in header {
            match statement {
                ScriptStatement::Story(_) => {
                    self.report_command_mistake(line, "`without` has its own cluster. Give it its own block");
                }
                ScriptStatement::Origin(origin) if setup.origin.is_none() => setup.origin = Some(origin),
                ScriptStatement::Seed(seed) => setup.seed = Some(seed),
                ScriptStatement::Figure2(is_on) => setup.is_figure_2 = Some(is_on),
                _ => self.report_command_mistake(
                    line,
                    "This block has begun a cluster already. Keep only one of the two lines",
                ),
            }
        }
        setup
    }

    /// Starts the cluster that a header describes, and returns the source of its slides.
    fn start_cluster_from_header(&mut self, header: ScriptStatements<'_>) -> ClusterSlideSource {
        let first_line = match header[..] {
            [] => return ClusterSlideSource::None,
            [(line, ScriptStatement::Story(rule))] => return self.start_story_cluster(rule, line),
            [(line, _), ..] => line,
        };
        let setup = self.collect_cluster_setup(header);

        let mut recipe = match setup.origin {
            Some(origin) => RunRecipe::from(origin),
            // As on the screen, `seed` alone restarts the current cluster.
            None => self.cluster.recipe.clone(),
        };
        recipe.seed = setup.seed.or(recipe.seed);
        recipe.is_figure_2 = setup.is_figure_2.or(recipe.is_figure_2);

        if let ClusterOrigin::Logs(state) = &recipe.origin {
            for remark in state.list_parser_remarks() {
                self.report_remark(first_line.number, remark);
            }
        }

        let scene_notes = match self.start_cluster_from_recipe(recipe) {
            Ok(notes) => notes,
            Err(problem) => {
                self.report_command_mistake(first_line, problem);
                Vec::new()
            }
        };

        if matches!(self.cluster.recipe.origin, ClusterOrigin::Logs(_))
            && let Some(warning) = possible::warning(&self.cluster.rehearsal.snapshot())
        {
            self.report_remark(first_line.number, warning);
        }
        ClusterSlideSource::Scene(scene_notes)
    }

    /// Replaces the current cluster with that of `recipe`, and returns the notes of its scene.
    fn start_cluster_from_recipe(&mut self, recipe: RunRecipe) -> Result<Vec<SceneNote>, String> {
        let run = recipe.build_cluster()?;
        let scene_notes = run.save.notes.clone();
        self.replace_cluster(recipe, run, false)?;
        Ok(scene_notes)
    }

    /// Starts the cluster of the story about `rule`. Reports a failure as a mistake in `line`.
    fn start_story_cluster(&mut self, rule: Rule, line: &CommandBlockLine) -> ClusterSlideSource {
        let result = build_story_recipe(rule).and_then(|recipe| {
            let run = recipe.build_cluster()?;
            self.replace_cluster(recipe, run, true)
        });

        match result {
            Ok(()) => ClusterSlideSource::Story(rule),
            Err(problem) => {
                self.report_command_mistake(line, problem);
                ClusterSlideSource::None
            }
        }
    }
}
