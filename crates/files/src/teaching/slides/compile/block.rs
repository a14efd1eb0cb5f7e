//! Reads the lines of a block, and begins its cluster.

use raft_consensus::__private::AnyRule;
use raft_simulator::playground::{Command, NODES_MAX};

use super::LectureCompiler;
use crate::language::{
    ClusterCommandSpec, WaitCommand, any_rule_named, command_in, count, required, seed, switch, verb_called,
};
use crate::lesson::Step;
use crate::rehearsal::RunSegment;
use crate::save::scalar::is_unsafe;
use crate::save::{self, ron_options};
use crate::teaching::possible;
use crate::teaching::possible::State;
use crate::teaching::possible::typed::remarks_on;
use crate::teaching::slides::included::story_start;
use crate::teaching::slides::markdown::CommandBlockLine;
use crate::teaching::slides::recipe::{ClusterOrigin, RunRecipe};
use crate::teaching::slides::slide::SlideClusterSetup;
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// The result of a block.
pub(super) struct PlayedCommandBlock {
    /// The new cluster, if the block begins one.
    pub(super) setup: Option<SlideClusterSetup>,
    /// `None` if it has no command and lets no time run.
    pub(super) run: Option<RunSegment>,
    pub(super) included: ClusterSlideSource,
}

/// Slides that come with a new cluster.
pub(in crate::teaching::slides) enum ClusterSlideSource {
    None,
    Scene(Vec<Step>),
    Story(AnyRule),
}

/// The meaning of a line.
pub(super) enum ScriptStatement {
    Origin(ClusterOrigin),
    Seed(u64),
    Figure2(bool),
    Story(AnyRule),
    Wait(WaitCommand),
    /// The text after `until`. Its names belong to the cluster of its moment, so it is read then.
    Until(String),
    /// A command for the cluster, with its arguments.
    Typed(&'static ClusterCommandSpec, String),
    Released(Command),
    View(String),
}

/// Lines with their meanings.
type ScriptStatements<'a> = Vec<(&'a CommandBlockLine, ScriptStatement)>;

/// The cluster that the first lines of a block describe.
#[derive(Debug, Default)]
pub struct ClusterSetup {
    /// The meaning of `nodes`, `logs` or `open`.
    pub origin: Option<ClusterOrigin>,
    /// The meaning of `seed`.
    pub seed: Option<u64>,
    /// The meaning of `figure-2`.
    pub is_figure_2: Option<bool>,
}

impl LectureCompiler<'_> {
    /// Returns the lines that begin a cluster, and the others.
    pub(super) fn read_block<'a>(
        &mut self,
        lines: &'a [CommandBlockLine],
    ) -> (ScriptStatements<'a>, ScriptStatements<'a>) {
        let mut statements = Vec::new();
        for line in lines {
            match self.meaning_of(line) {
                Ok(statement) => statements.push((line, statement)),
                Err(problem) => self.refuse_line(line, problem),
            }
        }

        let is_start = |statement: &ScriptStatement| {
            matches!(
                statement,
                ScriptStatement::Origin(_)
                    | ScriptStatement::Seed(_)
                    | ScriptStatement::Figure2(_)
                    | ScriptStatement::Story(_)
            )
        };
        let head = statements
            .iter()
            .take_while(|(_, statement)| is_start(statement))
            .count();
        let rest = statements.split_off(head);

        if let ([(_, ScriptStatement::Story(rule))], Some((line, _))) = (&statements[..], rest.first()) {
            let problem =
                format!("Nothing can follow `without` in its block. `break {rule}` acts on your own cluster");
            self.refuse_line(line, problem);
        }
        (statements, rest)
    }

    pub(super) fn rehearse(&mut self, lines: &[CommandBlockLine], is_unseen: bool) -> PlayedCommandBlock {
        let (head, rest) = self.read_block(lines);
        let begins = !head.is_empty();
        let mut included = self.start(head);
        let setup = begins.then(|| self.lecture_cluster_state.setup());

        let before = self
            .lecture_cluster_state
            .rehearsal
            .run_after(self.lecture_cluster_state.rehearsal.commands());
        let skipped = self.lecture_cluster_state.rehearsal.commands();
        let decider = self.perform(rest, is_unseen);
        let run = Some(self.lecture_cluster_state.rehearsal.run_after(skipped))
            .filter(|run| *run != before)
            .map(|run| RunSegment { decider, ..run });
        if run.is_some() {
            // The notes of a scene are about its beginning.
            included = ClusterSlideSource::None;
        }
        PlayedCommandBlock { setup, run, included }
    }

    fn meaning_of(&mut self, line: &CommandBlockLine) -> Result<ScriptStatement, String> {
        if line.text.contains(is_unsafe) {
            return Err("This line has an invisible or control character. Delete it".to_owned());
        }
        if let Ok(command) = ron_options().from_str(&line.text) {
            return Ok(ScriptStatement::Released(command));
        }

        let (typed, _) = command_in(&line.text);
        if ["term", "commit", "index"].contains(&typed.trim_end_matches(':')) {
            return Err(
                "This belongs in the line of `logs`, as in: logs index: 4 5 / 1 2 term 3 commit 4 / 1"
                    .to_owned(),
            );
        }

        let ours = self.surroundings.line_of(&line.text)?;
        let (name, text) = (ours.name, ours.arguments.as_str());
        Ok(match name {
            "nodes" => {
                let most = u32::try_from(NODES_MAX).unwrap_or(u32::MAX);
                ScriptStatement::Origin(ClusterOrigin::Nodes(count(text, most)?.into()))
            }
            "logs" => {
                let logs =
                    required(text).map_err(|_| "Write all logs in this line, as in: logs 1 1 2 / 1 / 1 3")?;
                ScriptStatement::Origin(ClusterOrigin::Logs(logs.parse::<State>()?))
            }
            "open" => ScriptStatement::Origin(self.origin_named(required(text)?, line.number)?),
            "without" => ScriptStatement::Story(any_rule_named(required(text)?)?),
            "seed" => ScriptStatement::Seed(seed(text)?),
            "figure-2" => ScriptStatement::Figure2(text.is_empty() || switch(text)?.is_on()),
            "until" => ScriptStatement::Until(text.to_owned()),
            "wait" => ScriptStatement::Wait(WaitCommand::time(text)?),
            _ => match verb_called(name) {
                Some(verb) => ScriptStatement::Typed(verb, text.to_owned()),
                None => ScriptStatement::View(format!("{name} {text}").trim_end().to_owned()),
            },
        })
    }

    fn origin_named(&mut self, name: &str, line: usize) -> Result<ClusterOrigin, String> {
        if save::shipped_text(name).is_some() {
            return Ok(ClusterOrigin::Scene(name.to_owned()));
        }

        self.lecture.opens_file.get_or_insert(line);
        let run = self.surroundings.load(name)?;
        if let Some(warning) = self.surroundings.warning_about_save(name) {
            let finding = AuthorFinding::of_loss(SlideContentProblem::OtherFile, line, warning);
            self.lecture.findings.push(finding);
        }
        Ok(ClusterOrigin::File(name.to_owned(), Box::new(run)))
    }

    pub(super) fn head_of(&mut self, lines: ScriptStatements<'_>) -> ClusterSetup {
        let mut setup = ClusterSetup::default();
        for (line, statement) in lines {
            match statement {
                ScriptStatement::Story(_) => {
                    self.refuse_line(line, "`without` has its own cluster. Give it its own block");
                }
                ScriptStatement::Origin(origin) if setup.origin.is_none() => setup.origin = Some(origin),
                ScriptStatement::Seed(own) => setup.seed = Some(own),
                ScriptStatement::Figure2(own) => setup.is_figure_2 = Some(own),
                _ => self.refuse_line(
                    line,
                    "This block has begun a cluster already. Keep only one of the two lines",
                ),
            }
        }
        setup
    }

    /// Begins the cluster that the first lines of a block describe.
    fn start(&mut self, head: ScriptStatements<'_>) -> ClusterSlideSource {
        let first = match head[..] {
            [] => return ClusterSlideSource::None,
            [(line, ScriptStatement::Story(rule))] => return self.start_story(rule, line),
            [(first, _), ..] => first,
        };
        let ClusterSetup {
            origin,
            seed,
            is_figure_2,
        } = self.head_of(head);

        // As on the screen, `seed` alone begins the current cluster again.
        let mut recipe = origin.map_or_else(|| self.lecture_cluster_state.recipe.clone(), RunRecipe::from);
        recipe.seed = seed.or(recipe.seed);
        recipe.is_figure_2 = is_figure_2.or(recipe.is_figure_2);
        if let ClusterOrigin::Logs(state) = &recipe.origin {
            for remark in remarks_on(state) {
                self.remark(first.number, remark);
            }
        }

        let begun = recipe.cluster().and_then(|run| {
            let notes = run.save.notes.clone();
            self.begin(recipe, run, false).map(|()| notes)
        });
        let notes = begun.unwrap_or_else(|problem| {
            self.refuse_line(first, problem);
            Vec::new()
        });

        if matches!(self.lecture_cluster_state.recipe.origin, ClusterOrigin::Logs(_))
            && let Some(warning) = possible::warning(&self.lecture_cluster_state.rehearsal.snapshot())
        {
            self.remark(first.number, warning);
        }
        ClusterSlideSource::Scene(notes)
    }

    fn start_story(&mut self, rule: AnyRule, line: &CommandBlockLine) -> ClusterSlideSource {
        match story_start(rule).and_then(|recipe| self.begin(recipe.clone(), recipe.cluster()?, true)) {
            Ok(()) => ClusterSlideSource::Story(rule),
            Err(problem) => {
                self.refuse_line(line, problem);
                ClusterSlideSource::None
            }
        }
    }
}
