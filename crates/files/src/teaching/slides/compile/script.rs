//! Plain scripts: files with the lines of one block.
//!
//! The command line can add to their first lines, and their cluster can have any state machine. So the caller
//! begins the cluster, between reading and playing.

use raft_consensus::types::VirtualTime;
use raft_server::machine::Inspect;
use raft_simulator::playground::TimedCommand;

use super::block::{ClusterSetup, ScriptStatement};
use super::{LectureClusterState, LectureCompiler};
use crate::rehearsal::{Rehearsal, RunSegment};
use crate::teaching::homework::referee::TaskLimitEnforcer;
use crate::teaching::slides::included::story_start;
use crate::teaching::slides::markdown::{CommandBlockLine, lines_of};
use crate::teaching::slides::{AuthorFinding, CompiledLecture, LINES_MAX, LectureCompileHost};

/// A script that has been read, but not played.
#[derive(Default)]
pub struct ParsedCommandScript {
    /// The cluster that its first lines describe.
    pub setup: ClusterSetup,
    /// The lines that can't be read.
    pub findings: Vec<AuthorFinding>,
    /// The task that limits its commands.
    pub referee: Option<Box<TaskLimitEnforcer>>,
    lines: Vec<(CommandBlockLine, ScriptStatement)>,
}

/// The result of playing a script.
#[derive(Debug)]
pub struct PlayedScript {
    /// Its run, with the scheduled commands of the cluster that were executed.
    pub run: RunSegment,
    /// The other scheduled commands.
    pub scheduled: Vec<TimedCommand>,
    /// The commands for the view.
    pub view: Vec<String>,
    /// Its `status` lines.
    pub statuses: Vec<ScriptStatusRequest>,
    /// Mistakes and remarks, in the order of their lines.
    pub findings: Vec<AuthorFinding>,
}

/// A moment at which a script prints the cluster.
#[derive(Clone, Copy, Debug)]
pub struct ScriptStatusRequest {
    /// The form of the output.
    pub form: StatusOutputFormat,
    /// The time.
    pub at: VirtualTime,
    /// Number of events that are executed at that time.
    pub events: u32,
    /// Number of commands before it.
    pub commands: usize,
}

/// The output of a `status` line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusOutputFormat {
    /// A row for each server.
    Table,
    /// The object of `run --format json`.
    Json,
}

impl StatusOutputFormat {
    /// Returns `None` for any other line about the view.
    pub(super) fn of(line: &str) -> Option<Self> {
        match line.to_lowercase().as_str() {
            "status" => Some(Self::Table),
            "status json" => Some(Self::Json),
            _ => None,
        }
    }
}

impl ParsedCommandScript {
    /// The number of each line that is from the command line, and not from the file.
    pub const ADDED_LINE: usize = 0;

    /// Puts these lines before its own commands.
    pub fn begin_with(&mut self, text: &str, surroundings: &dyn LectureCompileHost) {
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

        self.findings = compiler.lecture.findings;
        self.lines.splice(
            ..0,
            rest.into_iter()
                .map(|(line, statement)| (line.clone(), statement)),
        );
    }

    /// Reads a text.
    pub fn read(text: &str, surroundings: &dyn LectureCompileHost) -> Self {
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
        let setup = if let [(line, ScriptStatement::Story(rule))] = head[..] {
            let recipe = story_start(rule).map_err(|problem| compiler.refuse_line(line, problem));
            ClusterSetup {
                origin: recipe.ok().map(|recipe| recipe.origin),
                ..ClusterSetup::default()
            }
        } else {
            compiler.head_of(head)
        };

        Self {
            setup,
            findings: compiler.lecture.findings,
            referee: None,
            lines: rest
                .into_iter()
                .map(|(line, statement)| (line.clone(), statement))
                .collect(),
        }
    }

    /// True if a line of a text begins or changes a cluster, or lets time run.
    pub fn has_command(text: &str, surroundings: &dyn LectureCompileHost) -> bool {
        // The row `d 1 1 2` of typed logs must not count as an abbreviated command.
        const SHORTEST_NAME: usize = 3;

        let mut lines = lines_of(text, 1);
        lines.truncate(LINES_MAX);
        lines.retain(|line| line.text.find(' ').is_none_or(|end| end >= SHORTEST_NAME));

        let (head, rest) = compiler(Vec::new(), surroundings).read_block(&lines);
        !head.is_empty()
            || rest
                .iter()
                .any(|(_, statement)| !matches!(statement, ScriptStatement::View(_)))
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
        surroundings: &dyn LectureCompileHost,
    ) -> PlayedScript {
        let (lines, statements): (Vec<CommandBlockLine>, Vec<ScriptStatement>) =
            self.lines.into_iter().unzip();
        let mut compiler = compiler(self.findings, surroundings).on(rehearsal);
        compiler.referee = self.referee;
        compiler.perform(lines.iter().zip(statements).collect(), false);

        let mut findings = compiler.lecture.findings;
        findings.sort_by_key(|finding| finding.line);
        PlayedScript {
            run: compiler.lecture_cluster_state.rehearsal.run_after(0),
            scheduled: compiler.lecture_cluster_state.rehearsal.scheduled_commands(),
            view: compiler.view,
            statuses: compiler.statuses,
            findings,
        }
    }
}

fn compiler(findings: Vec<AuthorFinding>, surroundings: &dyn LectureCompileHost) -> LectureCompiler<'_> {
    let lecture = CompiledLecture {
        findings,
        ..CompiledLecture::default()
    };
    LectureCompiler::new(lecture, surroundings)
}

impl<'a> LectureCompiler<'a> {
    /// Gives its commands to another cluster. It can't make slides any more.
    fn on<M>(self, rehearsal: Rehearsal<M>) -> LectureCompiler<'a, M> {
        LectureCompiler {
            lecture_cluster_state: LectureClusterState {
                rehearsal,
                recipe: self.lecture_cluster_state.recipe,
                start: self.lecture_cluster_state.start,
                is_story: self.lecture_cluster_state.is_story,
                is_derailed: self.lecture_cluster_state.is_derailed,
                transcript: self.lecture_cluster_state.transcript,
            },
            surroundings: self.surroundings,
            lecture: self.lecture,
            draft: self.draft,
            view: self.view,
            statuses: self.statuses,
            referee: self.referee,
        }
    }
}
