//! Reads the lines of a block, and begins its cluster.

use raft_consensus::__private::AnyRule;
use raft_simulator::playground::{Command, NODES_MAX};

use super::Compiler;
use crate::language::{Verb, Wait, any_rule_named, command_in, count, required, seed, switch, verb_called};
use crate::lesson::Step;
use crate::rehearsal::Run;
use crate::save::scalar::is_unsafe;
use crate::save::{self, ron_options};
use crate::teaching::lessons::included::story_start;
use crate::teaching::lessons::markdown::Line;
use crate::teaching::lessons::recipe::{Origin, Recipe};
use crate::teaching::lessons::slide::Beginning;
use crate::teaching::lessons::{Finding, Loss};
use crate::teaching::possible;
use crate::teaching::possible::State;
use crate::teaching::possible::typed::remarks_on;

/// The result of a block.
pub(super) struct Played {
    /// The new cluster, if the block begins one.
    pub(super) beginning: Option<Beginning>,
    /// `None` if it has no command and lets no time run.
    pub(super) run: Option<Run>,
    pub(super) tale: Tale,
}

/// Slides that come with a new cluster.
pub(in crate::teaching::lessons) enum Tale {
    None,
    Scene(Vec<Step>),
    Story(AnyRule),
}

/// The meaning of a line.
pub(super) enum Meaning {
    Origin(Origin),
    Seed(u64),
    Figure2(bool),
    Story(AnyRule),
    Wait(Wait),
    /// The text after `until`. Its names belong to the cluster of its moment, so it is read then.
    Until(String),
    /// A command for the cluster, with its arguments.
    Typed(&'static Verb, String),
    Released(Command),
    View(String),
}

/// Lines with their meanings.
type Meanings<'a> = Vec<(&'a Line, Meaning)>;

/// The cluster that the first lines of a block describe.
#[derive(Debug, Default)]
pub struct Head {
    /// The meaning of `nodes`, `logs` or `open`.
    pub origin: Option<Origin>,
    /// The meaning of `seed`.
    pub seed: Option<u64>,
    /// The meaning of `figure-2`.
    pub is_figure_2: Option<bool>,
}

impl Compiler<'_> {
    /// Returns the lines that begin a cluster, and the others.
    pub(super) fn read_block<'a>(&mut self, lines: &'a [Line]) -> (Meanings<'a>, Meanings<'a>) {
        let mut meanings = Vec::new();
        for line in lines {
            match self.meaning_of(line) {
                Ok(meaning) => meanings.push((line, meaning)),
                Err(problem) => self.refuse_line(line, problem),
            }
        }

        let is_start = |meaning: &Meaning| {
            matches!(
                meaning,
                Meaning::Origin(_) | Meaning::Seed(_) | Meaning::Figure2(_) | Meaning::Story(_)
            )
        };
        let head = meanings
            .iter()
            .take_while(|(_, meaning)| is_start(meaning))
            .count();
        let rest = meanings.split_off(head);

        if let ([(_, Meaning::Story(rule))], Some((line, _))) = (&meanings[..], rest.first()) {
            let problem =
                format!("Nothing can follow `without` in its block. `break {rule}` acts on your own cluster");
            self.refuse_line(line, problem);
        }
        (meanings, rest)
    }

    pub(super) fn rehearse(&mut self, lines: &[Line], is_unseen: bool) -> Played {
        let (head, rest) = self.read_block(lines);
        let begins = !head.is_empty();
        let mut tale = self.start(head);
        let beginning = begins.then(|| self.stage.beginning());

        let before = self.stage.rehearsal.run_after(self.stage.rehearsal.commands());
        let skipped = self.stage.rehearsal.commands();
        let decider = self.perform(rest, is_unseen);
        let run = Some(self.stage.rehearsal.run_after(skipped))
            .filter(|run| *run != before)
            .map(|run| Run { decider, ..run });
        if run.is_some() {
            // The notes of a scene are about its beginning.
            tale = Tale::None;
        }
        Played { beginning, run, tale }
    }

    fn meaning_of(&mut self, line: &Line) -> Result<Meaning, String> {
        if line.text.contains(is_unsafe) {
            return Err("This line has an invisible or control character. Delete it".to_owned());
        }
        if let Ok(command) = ron_options().from_str(&line.text) {
            return Ok(Meaning::Released(command));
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
                Meaning::Origin(Origin::Nodes(count(text, most)?.into()))
            }
            "logs" => {
                let logs =
                    required(text).map_err(|_| "Write all logs in this line, as in: logs 1 1 2 / 1 / 1 3")?;
                Meaning::Origin(Origin::Logs(logs.parse::<State>()?))
            }
            "open" => Meaning::Origin(self.origin_named(required(text)?, line.number)?),
            "without" => Meaning::Story(any_rule_named(required(text)?)?),
            "seed" => Meaning::Seed(seed(text)?),
            "figure-2" => Meaning::Figure2(text.is_empty() || switch(text)?.is_on()),
            "until" => Meaning::Until(text.to_owned()),
            "wait" => Meaning::Wait(Wait::time(text)?),
            _ => match verb_called(name) {
                Some(verb) => Meaning::Typed(verb, text.to_owned()),
                None => Meaning::View(format!("{name} {text}").trim_end().to_owned()),
            },
        })
    }

    fn origin_named(&mut self, name: &str, line: usize) -> Result<Origin, String> {
        if save::shipped_text(name).is_some() {
            return Ok(Origin::Scene(name.to_owned()));
        }

        self.lesson.opens_file.get_or_insert(line);
        let run = self.surroundings.load(name)?;
        if let Some(warning) = self.surroundings.warning_about_save(name) {
            let finding = Finding::of_loss(Loss::OtherFile, line, warning);
            self.lesson.findings.push(finding);
        }
        Ok(Origin::File(name.to_owned(), Box::new(run)))
    }

    pub(super) fn head_of(&mut self, lines: Meanings<'_>) -> Head {
        let mut head = Head::default();
        for (line, meaning) in lines {
            match meaning {
                Meaning::Story(_) => {
                    self.refuse_line(line, "`without` has its own cluster. Give it its own block");
                }
                Meaning::Origin(origin) if head.origin.is_none() => head.origin = Some(origin),
                Meaning::Seed(own) => head.seed = Some(own),
                Meaning::Figure2(own) => head.is_figure_2 = Some(own),
                _ => self.refuse_line(
                    line,
                    "This block has begun a cluster already. Keep only one of the two lines",
                ),
            }
        }
        head
    }

    /// Begins the cluster that the first lines of a block describe.
    fn start(&mut self, head: Meanings<'_>) -> Tale {
        let first = match head[..] {
            [] => return Tale::None,
            [(line, Meaning::Story(rule))] => return self.start_story(rule, line),
            [(first, _), ..] => first,
        };
        let Head {
            origin,
            seed,
            is_figure_2,
        } = self.head_of(head);

        // As on the screen, `seed` alone begins the current cluster again.
        let mut recipe = origin.map_or_else(|| self.stage.recipe.clone(), Recipe::from);
        recipe.seed = seed.or(recipe.seed);
        recipe.is_figure_2 = is_figure_2.or(recipe.is_figure_2);
        if let Origin::Logs(state) = &recipe.origin {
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

        if matches!(self.stage.recipe.origin, Origin::Logs(_))
            && let Some(warning) = possible::warning(&self.stage.rehearsal.snapshot())
        {
            self.remark(first.number, warning);
        }
        Tale::Scene(notes)
    }

    fn start_story(&mut self, rule: AnyRule, line: &Line) -> Tale {
        match story_start(rule).and_then(|recipe| self.begin(recipe.clone(), recipe.cluster()?, true)) {
            Ok(()) => Tale::Story(rule),
            Err(problem) => {
                self.refuse_line(line, problem);
                Tale::None
            }
        }
    }
}
