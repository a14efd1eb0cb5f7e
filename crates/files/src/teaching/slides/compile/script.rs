//! Plain scripts: files that contain the lines of one command block.
//!
//! Command-line options can add to a script's header, and its cluster can have any state machine.
//! So the caller starts the cluster, between parsing and playing.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::TimedCommand;

use super::LectureCompiler;
use super::block::{ClusterSetup, ParsedCommandBlock, ScriptStatement, ScriptStatements};
use crate::language::LineReading;
use crate::rehearsal::{Rehearsal, RunSegment};
use crate::teaching::homework::referee::TaskLimitEnforcer;
use crate::teaching::slides::included::build_story_recipe;
use crate::teaching::slides::markdown::{CommandBlockLine, extract_numbered_commands};
use crate::teaching::slides::{AuthorFinding, CompiledLecture, LINES_MAX, LectureCompileHost};

/// A script that has been parsed, but not played.
#[derive(Default)]
pub struct ParsedCommandScript {
    /// The cluster that its first lines describe.
    pub setup: ClusterSetup,
    /// The problems that were found while parsing.
    pub findings: Vec<AuthorFinding>,
    /// Enforces a task's limits on the script's commands.
    pub limit_enforcer: Option<Box<TaskLimitEnforcer>>,
    /// The statements after the header, each with its source line.
    body: Vec<(CommandBlockLine, ScriptStatement)>,
}

/// The result of playing a script.
#[derive(Debug)]
pub struct PlayedScript {
    /// Its run, with the scheduled commands of the cluster that were executed.
    pub run: RunSegment,
    /// The scheduled commands that are still to come.
    pub scheduled: Vec<TimedCommand>,
    /// Its view commands, such as `status` and `speed 2`.
    pub view_requests: Vec<ScriptViewRequest>,
    /// Mistakes and remarks, in the order of their lines.
    pub findings: Vec<AuthorFinding>,
}

/// A view command of a script, and the moment that it shows.
#[derive(Clone, Debug)]
pub struct ScriptViewRequest {
    /// The command, e.g. `status` or `node S2`.
    pub command: String,
    /// The time.
    pub time: VirtualTime,
    /// Number of events that are executed at that time.
    pub events: u32,
    /// Number of commands that are executed before it.
    pub command_count: usize,
}

impl ParsedCommandScript {
    /// The line number of every command that comes from the command line, and not from the file.
    pub const ADDED_LINE: usize = 0;

    /// Parses commands from the command line, and inserts them before those of the script.
    pub fn prepend_commands(&mut self, text: &str, host: &dyn LectureCompileHost) {
        let mut lines = extract_numbered_commands(text, 1);
        for line in &mut lines {
            line.number = Self::ADDED_LINE;
        }

        let mut compiler = new_script_compiler(std::mem::take(&mut self.findings), host);
        let ParsedCommandBlock { header, body } = compiler.parse_block(&lines);
        for (line, _) in header {
            compiler.report_command_mistake(
                line,
                "This begins a new cluster. Use an option for that, such as --nodes or --seed",
            );
        }

        self.findings = compiler.lecture.findings;
        self.body.splice(..0, clone_source_lines(body));
    }

    /// Parses a script with one command per line, such as `nodes 3` and then `write x=1`.
    /// Errors are returned in `findings`, or else by [`play`](Self::play).
    pub fn parse(text: &str, host: &dyn LectureCompileHost) -> Self {
        let mut compiler = new_script_compiler(Vec::new(), host);
        let mut lines = extract_numbered_commands(text, 1);
        if let Some(first_excess_line) = lines.get(LINES_MAX) {
            let problem = format!("A script can have up to {LINES_MAX} lines");
            compiler.report_mistake(first_excess_line.number, problem);
            lines.clear();
        } else if lines.is_empty() {
            compiler.report_mistake(
                1,
                "This script has no command. Write one in each line, as in: write x=1",
            );
        }

        let ParsedCommandBlock { header, body } = compiler.parse_block(&lines);
        let mut setup = ClusterSetup::default();
        if let [(line, ScriptStatement::Story(rule))] = header[..] {
            // A script has no slides, so `without` only provides the story's cluster.
            match build_story_recipe(rule) {
                Ok(recipe) => setup.origin = Some(recipe.origin),
                Err(problem) => compiler.report_command_mistake(line, problem),
            }
        } else {
            setup = compiler.collect_cluster_setup(header);
        }

        Self {
            setup,
            findings: compiler.lecture.findings,
            limit_enforcer: None,
            body: clone_source_lines(body),
        }
    }

    /// True if any line of `text` starts or changes a cluster, or lets time run.
    pub fn has_non_view_command(text: &str, host: &dyn LectureCompileHost) -> bool {
        // The row `d 1 1 2` of typed logs must not count as an abbreviated command.
        const MIN_COMMAND_NAME_LEN: usize = 3;

        let mut lines = extract_numbered_commands(text, 1);
        lines.truncate(LINES_MAX);
        lines.retain(|line| match line.text.split_once(' ') {
            Some((first_word, _)) => first_word.len() >= MIN_COMMAND_NAME_LEN,
            None => true,
        });

        // A doubtful line is a command too, so that its author gets its refusal.
        let mut compiler = new_script_compiler(Vec::new(), host);
        compiler.reading = LineReading::Former;
        let ParsedCommandBlock { header, body } = compiler.parse_block(&lines);
        let has_only_view_commands = body.iter().all(|(_, statement)| {
            matches!(statement, ScriptStatement::View(_) | ScriptStatement::Invalid(_))
        });
        !header.is_empty() || !has_only_view_commands
    }

    /// Returns the first mistake that `text` has without being played, such as an unknown command.
    pub fn find_syntax_mistake(text: &str, host: &dyn LectureCompileHost) -> Option<AuthorFinding> {
        let script = Self::parse(text, host);
        let mut compiler = new_script_compiler(script.findings, host);
        if let Some((line, ScriptStatement::Invalid(problem))) =
            script.body.iter().find(|(_, statement)| !statement.is_valid())
        {
            compiler.report_refused_line(line, problem);
        }
        compiler.lecture.findings.into_iter().next()
    }

    /// True if all of the script's commands come from the command line.
    pub fn has_only_command_line_commands(&self) -> bool {
        self.body.iter().all(|(line, _)| line.number == Self::ADDED_LINE)
    }

    /// True if the script only starts a cluster, and has no findings.
    pub fn has_only_cluster_setup(&self) -> bool {
        self.body.is_empty() && self.findings.is_empty()
    }

    /// Plays the lines after the header on `rehearsal`, like a command block between two slides.
    pub fn play(self, rehearsal: Rehearsal, host: &dyn LectureCompileHost) -> PlayedScript {
        let mut compiler = new_script_compiler(self.findings, host);
        compiler.cluster.rehearsal = rehearsal;
        compiler.limit_enforcer = self.limit_enforcer;

        // The compiler borrows the source lines, but consumes the statements.
        let (lines, statements): (Vec<CommandBlockLine>, Vec<ScriptStatement>) =
            self.body.into_iter().unzip();
        let is_offscreen = false;
        compiler.execute_statements(lines.iter().zip(statements).collect(), is_offscreen);

        let mut findings = compiler.lecture.findings;
        findings.sort_by_key(|finding| finding.line);
        PlayedScript {
            run: compiler.cluster.rehearsal.run_segment_after(0),
            scheduled: compiler.cluster.rehearsal.scheduled_commands(),
            view_requests: compiler.view_requests,
            findings,
        }
    }
}

/// Gives each statement a copy of its source line, so that the statements can be stored.
fn clone_source_lines(statements: ScriptStatements<'_>) -> Vec<(CommandBlockLine, ScriptStatement)> {
    statements
        .into_iter()
        .map(|(line, statement)| (line.clone(), statement))
        .collect()
}

/// Creates a compiler for a script. Its lecture is empty, and only collects further findings.
fn new_script_compiler(findings: Vec<AuthorFinding>, host: &dyn LectureCompileHost) -> LectureCompiler<'_> {
    let lecture = CompiledLecture {
        findings,
        ..CompiledLecture::default()
    };
    LectureCompiler::new(lecture, LineReading::Current, host)
}
