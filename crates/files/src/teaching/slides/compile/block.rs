//! Reads the lines of a block, and begins its cluster.

use raft_consensus::__private::AnyRule;
use raft_simulator::playground::{Command, NODES_MAX};

use super::LectureCompiler;
use crate::language::{
    ClusterVerb, WaitCommand, any_rule_named, command_in, count, required, seed, switch, verb_called,
};
use crate::lesson::Step;
use crate::rehearsal::RunSegment;
use crate::save::scalar::is_unsafe;
use crate::save::{self, ron_options};
use crate::teaching::possible;
use crate::teaching::possible::State;
use crate::teaching::possible::typed::remarks_on;
use crate::teaching::slides::included::story_start;
use crate::teaching::slides::markdown::BlockLine;
use crate::teaching::slides::recipe::{ClusterOrigin, RunRecipe};
use crate::teaching::slides::slide::SlideSetup;
use crate::teaching::slides::{AuthorFinding, ContentLoss};

/// The result of a block.
pub(super) struct PlayedBlock {
    /// The new cluster, if the block begins one.
    pub(super) setup: Option<SlideSetup>,
    /// `None` if it has no command and lets no time run.
    pub(super) run: Option<RunSegment>,
    pub(super) included: IncludedSlides,
}

/// Slides that come with a new cluster.
pub(in crate::teaching::slides) enum IncludedSlides {
    None,
    Scene(Vec<Step>),
    Story(AnyRule),
}

/// The meaning of a line.
pub(super) enum Statement {
    Origin(ClusterOrigin),
    Seed(u64),
    Figure2(bool),
    Story(AnyRule),
    Wait(WaitCommand),
    /// The text after `until`. Its names belong to the cluster of its moment, so it is read then.
    Until(String),
    /// A command for the cluster, with its arguments.
    Typed(&'static ClusterVerb, String),
    Released(Command),
    View(String),
}

/// Lines with their meanings.
type Statements<'a> = Vec<(&'a BlockLine, Statement)>;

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
    pub(super) fn read_block<'a>(&mut self, lines: &'a [BlockLine]) -> (Statements<'a>, Statements<'a>) {
        let mut statements = Vec::new();
        for line in lines {
            match self.meaning_of(line) {
                Ok(statement) => statements.push((line, statement)),
                Err(problem) => self.refuse_line(line, problem),
            }
        }

        let is_start = |statement: &Statement| {
            matches!(
                statement,
                Statement::Origin(_) | Statement::Seed(_) | Statement::Figure2(_) | Statement::Story(_)
            )
        };
        let head = statements
            .iter()
            .take_while(|(_, statement)| is_start(statement))
            .count();
        let rest = statements.split_off(head);

        if let ([(_, Statement::Story(rule))], Some((line, _))) = (&statements[..], rest.first()) {
            let problem =
                format!("Nothing can follow `without` in its block. `break {rule}` acts on your own cluster");
            self.refuse_line(line, problem);
        }
        (statements, rest)
    }

    pub(super) fn rehearse(&mut self, lines: &[BlockLine], is_unseen: bool) -> PlayedBlock {
        let (head, rest) = self.read_block(lines);
        let begins = !head.is_empty();
        let mut included = self.start(head);
        let setup = begins.then(|| self.current_cluster.setup());

        let before = self
            .current_cluster
            .rehearsal
            .run_after(self.current_cluster.rehearsal.commands());
        let skipped = self.current_cluster.rehearsal.commands();
        let decider = self.perform(rest, is_unseen);
        let run = Some(self.current_cluster.rehearsal.run_after(skipped))
            .filter(|run| *run != before)
            .map(|run| RunSegment { decider, ..run });
        if run.is_some() {
            // The notes of a scene are about its beginning.
            included = IncludedSlides::None;
        }
        PlayedBlock { setup, run, included }
    }

    fn meaning_of(&mut self, line: &BlockLine) -> Result<Statement, String> {
        if line.text.contains(is_unsafe) {
            return Err("This line has an invisible or control character. Delete it".to_owned());
        }
        if let Ok(command) = ron_options().from_str(&line.text) {
            return Ok(Statement::Released(command));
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
                Statement::Origin(ClusterOrigin::Nodes(count(text, most)?.into()))
            }
            "logs" => {
                let logs =
                    required(text).map_err(|_| "Write all logs in this line, as in: logs 1 1 2 / 1 / 1 3")?;
                Statement::Origin(ClusterOrigin::Logs(logs.parse::<State>()?))
            }
            "open" => Statement::Origin(self.origin_named(required(text)?, line.number)?),
            "without" => Statement::Story(any_rule_named(required(text)?)?),
            "seed" => Statement::Seed(seed(text)?),
            "figure-2" => Statement::Figure2(text.is_empty() || switch(text)?.is_on()),
            "until" => Statement::Until(text.to_owned()),
            "wait" => Statement::Wait(WaitCommand::time(text)?),
            _ => match verb_called(name) {
                Some(verb) => Statement::Typed(verb, text.to_owned()),
                None => Statement::View(format!("{name} {text}").trim_end().to_owned()),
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
            let finding = AuthorFinding::of_loss(ContentLoss::OtherFile, line, warning);
            self.lecture.findings.push(finding);
        }
        Ok(ClusterOrigin::File(name.to_owned(), Box::new(run)))
    }

    pub(super) fn head_of(&mut self, lines: Statements<'_>) -> ClusterSetup {
        let mut setup = ClusterSetup::default();
        for (line, statement) in lines {
            match statement {
                Statement::Story(_) => {
                    self.refuse_line(line, "`without` has its own cluster. Give it its own block");
                }
                Statement::Origin(origin) if setup.origin.is_none() => setup.origin = Some(origin),
                Statement::Seed(own) => setup.seed = Some(own),
                Statement::Figure2(own) => setup.is_figure_2 = Some(own),
                _ => self.refuse_line(
                    line,
                    "This block has begun a cluster already. Keep only one of the two lines",
                ),
            }
        }
        setup
    }

    /// Begins the cluster that the first lines of a block describe.
    fn start(&mut self, head: Statements<'_>) -> IncludedSlides {
        let first = match head[..] {
            [] => return IncludedSlides::None,
            [(line, Statement::Story(rule))] => return self.start_story(rule, line),
            [(first, _), ..] => first,
        };
        let ClusterSetup {
            origin,
            seed,
            is_figure_2,
        } = self.head_of(head);

        // As on the screen, `seed` alone begins the current cluster again.
        let mut recipe = origin.map_or_else(|| self.current_cluster.recipe.clone(), RunRecipe::from);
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

        if matches!(self.current_cluster.recipe.origin, ClusterOrigin::Logs(_))
            && let Some(warning) = possible::warning(&self.current_cluster.rehearsal.snapshot())
        {
            self.remark(first.number, warning);
        }
        IncludedSlides::Scene(notes)
    }

    fn start_story(&mut self, rule: AnyRule, line: &BlockLine) -> IncludedSlides {
        match story_start(rule).and_then(|recipe| self.begin(recipe.clone(), recipe.cluster()?, true)) {
            Ok(()) => IncludedSlides::Story(rule),
            Err(problem) => {
                self.refuse_line(line, problem);
                IncludedSlides::None
            }
        }
    }
}
