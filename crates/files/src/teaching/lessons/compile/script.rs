//! Plain scripts: files with the lines of one block.
//!
//! The command line can add to their first lines, and their cluster can have any state machine. So the caller
//! begins the cluster, between reading and playing.

use raft_consensus::types::VirtualTime;
use raft_server::machine::Inspect;
use raft_simulator::playground::TimedCommand;

use super::block::{Head, Meaning};
use super::{Compiler, Stage};
use crate::rehearsal::{Rehearsal, Run};
use crate::teaching::homework::referee::Referee;
use crate::teaching::lessons::included::story_start;
use crate::teaching::lessons::markdown::{Line, lines_of};
use crate::teaching::lessons::{Finding, LINES_MAX, Lesson, Surroundings};

/// A script that has been read, but not played.
#[derive(Default)]
pub struct PlainScript {
    /// The cluster that its first lines describe.
    pub head: Head,
    /// The lines that can't be read.
    pub findings: Vec<Finding>,
    /// The task that limits its commands.
    pub referee: Option<Box<Referee>>,
    lines: Vec<(Line, Meaning)>,
}

/// The result of playing a script.
#[derive(Debug)]
pub struct Performance {
    /// Its run, with the scheduled commands of the cluster that were executed.
    pub run: Run,
    /// The other scheduled commands.
    pub agenda: Vec<TimedCommand>,
    /// The commands for the view.
    pub view: Vec<String>,
    /// Its `status` lines.
    pub statuses: Vec<Status>,
    /// Mistakes and remarks, in the order of their lines.
    pub findings: Vec<Finding>,
}

/// A moment at which a script prints the cluster.
#[derive(Clone, Copy, Debug)]
pub struct Status {
    /// The form of the output.
    pub form: StatusForm,
    /// The time.
    pub at: VirtualTime,
    /// Number of events that are executed at that time.
    pub events: u32,
    /// Number of commands before it.
    pub commands: usize,
}

/// The output of a `status` line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusForm {
    /// A row for each server.
    Table,
    /// The object of `run --format json`.
    Json,
}

impl StatusForm {
    /// Returns `None` for any other line about the view.
    pub(super) fn of(line: &str) -> Option<Self> {
        match line.to_lowercase().as_str() {
            "status" => Some(Self::Table),
            "status json" => Some(Self::Json),
            _ => None,
        }
    }
}

impl PlainScript {
    /// The number of each line that is from the command line, and not from the file.
    pub const ADDED_LINE: usize = 0;

    /// Puts these lines before its own commands.
    pub fn begin_with(&mut self, text: &str, surroundings: &dyn Surroundings) {
        let mut lines = lines_of(text, 1);
        for line in &mut lines {
            line.number = Self::ADDED_LINE;
        }

        let mut compiler = compiler(std::mem::take(&mut self.findings), surroundings);
        let (head, rest) = compiler.read_block(&lines);
        for (line, _) in head {
            compiler.refuse_line(
                line,
                "This begins a new cluster. Use an option for that, such as --nodes or --seed",
            );
        }

        self.findings = compiler.lesson.findings;
        self.lines.splice(
            ..0,
            rest.into_iter().map(|(line, meaning)| (line.clone(), meaning)),
        );
    }

    /// Reads a text.
    pub fn read(text: &str, surroundings: &dyn Surroundings) -> Self {
        let mut compiler = compiler(Vec::new(), surroundings);
        let mut lines = lines_of(text, 1);
        if let Some(line) = lines.get(LINES_MAX) {
            compiler.refuse(line.number, format!("A script can have up to {LINES_MAX} lines"));
            lines.clear();
        } else if lines.is_empty() {
            compiler.refuse(
                1,
                "This script has no command. Write one in each line, as in: write x=1",
            );
        }

        let (head, rest) = compiler.read_block(&lines);
        let head = if let [(line, Meaning::Story(rule))] = head[..] {
            let recipe = story_start(rule).map_err(|problem| compiler.refuse_line(line, problem));
            Head {
                origin: recipe.ok().map(|recipe| recipe.origin),
                ..Head::default()
            }
        } else {
            compiler.head_of(head)
        };

        Self {
            head,
            findings: compiler.lesson.findings,
            referee: None,
            lines: rest
                .into_iter()
                .map(|(line, meaning)| (line.clone(), meaning))
                .collect(),
        }
    }

    /// True if a line of a text begins or changes a cluster, or lets time run.
    pub fn has_command(text: &str, surroundings: &dyn Surroundings) -> bool {
        // The row `d 1 1 2` of typed logs must not count as an abbreviated command.
        const SHORTEST_NAME: usize = 3;

        let mut lines = lines_of(text, 1);
        lines.truncate(LINES_MAX);
        lines.retain(|line| line.text.find(' ').is_none_or(|end| end >= SHORTEST_NAME));

        let (head, rest) = compiler(Vec::new(), surroundings).read_block(&lines);
        !head.is_empty()
            || rest
                .iter()
                .any(|(_, meaning)| !matches!(meaning, Meaning::View(_)))
    }

    /// True if all of its commands are from the command line.
    pub fn is_only_added(&self) -> bool {
        self.lines.iter().all(|(line, _)| line.number == Self::ADDED_LINE)
    }

    /// True if it only begins a cluster.
    pub fn is_only_start(&self) -> bool {
        self.lines.is_empty() && self.findings.is_empty()
    }

    /// Plays the lines after the head, as a block between two slides.
    pub fn play<M: Inspect + Default>(
        self,
        rehearsal: Rehearsal<M>,
        surroundings: &dyn Surroundings,
    ) -> Performance {
        let (lines, meanings): (Vec<Line>, Vec<Meaning>) = self.lines.into_iter().unzip();
        let mut compiler = compiler(self.findings, surroundings).on(rehearsal);
        compiler.referee = self.referee;
        compiler.perform(lines.iter().zip(meanings).collect(), false);

        let mut findings = compiler.lesson.findings;
        findings.sort_by_key(|finding| finding.line);
        Performance {
            run: compiler.stage.rehearsal.run_after(0),
            agenda: compiler.stage.rehearsal.agenda(),
            view: compiler.view,
            statuses: compiler.statuses,
            findings,
        }
    }
}

fn compiler(findings: Vec<Finding>, surroundings: &dyn Surroundings) -> Compiler<'_> {
    let lesson = Lesson {
        findings,
        ..Lesson::default()
    };
    Compiler::new(lesson, surroundings)
}

impl<'a> Compiler<'a> {
    /// Gives its commands to another cluster. It can't make slides any more.
    fn on<M>(self, rehearsal: Rehearsal<M>) -> Compiler<'a, M> {
        Compiler {
            stage: Stage {
                rehearsal,
                recipe: self.stage.recipe,
                start: self.stage.start,
                is_story: self.stage.is_story,
                is_derailed: self.stage.is_derailed,
                transcript: self.stage.transcript,
            },
            surroundings: self.surroundings,
            lesson: self.lesson,
            draft: self.draft,
            view: self.view,
            statuses: self.statuses,
            referee: self.referee,
        }
    }
}
