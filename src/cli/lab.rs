//! `raft-play lab`: tests the user's Raft program, stage by stage.

mod reported_mistakes;
mod starters;

use std::io::{self, Write};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use raft_consensus::types::NodeId;
use raft_play_files::save::SaveError;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::SCRIPT_BYTES_MAX;
use raft_play_files::teaching::homework::score::PointScore;
use raft_play_grading::grade::marks;
use raft_play_grading::grade::marks::{ItemMark, MarkOutcome, MarkSheet, PointTotals};
use raft_play_labs::lab::situation::{FailedRun, LabStartError};
use raft_play_labs::lab::stages::{
    LATEST_REVISION, LabStage, LabTestSituation, STAGES, first_stage_enforcing,
};
use raft_play_labs::lab::{SEEDS_PER_SITUATION, random};
use raft_play_labs::programs::observed::{check_no_spawn_error, stderr_of_first_failure};
use raft_play_labs::programs::{NamedProgram, Programs, TimeTravel, interrupt_on_signals};
use raft_play_syntax::shell::{format_command, join_nested_command};
use raft_play_system::shell::with_python;
use raft_simulator::playground::{ProgramSource, StepRule, WrongStep};
use serde_json::json;

use self::reported_mistakes::{FailureNovelty, ReportedMistakes};
pub use self::starters::Language;
use super::GradeFormat;
use super::fuzz::failure::{EXPLAINED_STEPS_MAX, describe_wrong_steps};
use super::outputs::{choose_failure_paths, write_or_print_grades, write_output};
use crate::error::CliError;
use crate::words::quote_for_shell;

/// Options for testing a program of the user.
#[derive(Clone, Debug, clap::Args)]
pub struct LabArgs {
    /// Number of the stage, or `all`. Without it, the stages are listed
    #[arg(value_name = "STAGE", value_parser = parse_stage)]
    pub stage: Option<usize>,
    /// Write a starter for your program to the current folder
    #[arg(long, value_name = "LANGUAGE", value_enum, conflicts_with = "stage")]
    pub starter: Option<Language>,
    /// Folder for the scripts of failed runs
    #[arg(long, value_name = "DIR", default_value = "lab-failures")]
    pub out: PathBuf,
    /// First seed. A grader can use one that students don't know
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(..=SEED_MAX))]
    pub seed: u64,
    /// Format of the result
    #[arg(long, value_name = "FORMAT", value_enum, default_value = "text")]
    pub format: GradeFormat,
    /// Write the result to this file instead of printing it
    #[arg(long, value_name = "FILE", requires = "stage")]
    pub(super) output: Option<PathBuf>,
    /// Your program and its arguments
    #[arg(last = true, value_name = "PROGRAM")]
    pub program: Vec<String>,
    /// Use the tests and points of this revision, so that the scale stays [default: the latest]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=i64::from(LATEST_REVISION)))]
    revision: Option<u8>,
}

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play lab                                 list the stages
  raft-play lab --starter python                write the file to begin with
  raft-play lab 1 -- python3 raft.py            test the first one
  raft-play lab all -- python3 raft.py          test all stages, with points
  raft-play lab all --seed 7204 --format gradescope -- python3 raft.py      for graders

docs/PROTOCOL.md describes how a program runs as a server.

Exit codes:
  0  Your program passes.
  1  Your program fails.
  2  The arguments are invalid, or your program can't be started.";

/// Maximum value of `--seed`. It leaves room for the seeds that follow the first.
pub(super) const SEED_MAX: u64 = u64::MAX - 1_000;

/// The value of [`LabArgs::stage`] that stands for `all`.
const ALL_STAGES: usize = usize::MAX;

/// Parses a stage number such as `3`, or `all`. The range of the number is checked later.
pub(super) fn parse_stage(text: &str) -> Result<usize, String> {
    if text == "all" {
        return Ok(ALL_STAGES);
    }
    text.parse()
        .map_err(|_| format!("the stages are 1 to {}, and all", STAGES.len()))
}

impl LabArgs {
    fn selects_all_stages(&self) -> bool {
        self.stage == Some(ALL_STAGES)
    }

    /// Returns e.g. `raft-play lab 2 -- python3 raft.py`.
    fn format_command_for_stage(&self, stage: &str) -> String {
        let mut arguments = vec!["lab", stage, "--"];
        arguments.extend(self.program.iter().map(String::as_str));
        format_command("raft-play", &arguments)
    }

    /// Returns the numbers of the stages to test. Fails unless the user has named both a valid
    /// stage and a program.
    fn stages_to_test(&self) -> Result<RangeInclusive<usize>, CliError> {
        let Some(stage) = self.stage else {
            let command = self.format_command_for_stage("all");
            return Err(CliError::Usage(format!("name a stage, or all: {command}")));
        };

        let all_stages = 1..=STAGES.len();
        let (numbers, stage_argument) = if stage == ALL_STAGES {
            (all_stages, "all".to_owned())
        } else if all_stages.contains(&stage) {
            (stage..=stage, stage.to_string())
        } else {
            return Err(CliError::Usage(format!("the stages are 1 to {}", STAGES.len())));
        };

        if self.program.is_empty() {
            return Err(CliError::Usage(with_python(&format!(
                "say how to start your program, for example: raft-play lab {stage_argument} -- python3 raft.py"
            ))));
        }
        Ok(numbers)
    }
}

/// One test of a stage.
struct LabTest<'a> {
    stage_number: usize,
    stage: &'a LabStage,
    /// `None` for the runs with random faults.
    situation: Option<&'a LabTestSituation>,
    /// The name of the test, which says what a correct program does.
    name: &'a str,
}

/// A test that the program failed.
struct LabTestFailure {
    /// What a correct program does.
    expected: String,
    /// The mistake, in a sentence.
    sentence: String,
    /// What the program printed before it crashed.
    printed: Vec<String>,
    /// The first steps that broke a rule of Figure 2.
    wrong_steps: Vec<String>,
    /// The rule that the program should have followed.
    rule: String,
    seed: u64,
    /// The script that reproduces the failure.
    script_path: PathBuf,
}

impl LabTestFailure {
    /// Returns the mistake, the program's last output, the wrong steps and the rule, in this order.
    fn explanation_lines(&self) -> Vec<String> {
        let mut lines = vec![self.sentence.clone()];
        lines.extend(self.printed.iter().map(|line| format!("| {line}")));
        lines.extend_from_slice(&self.wrong_steps);
        lines.push(self.rule.clone());
        lines
    }
}

/// The result of a stage.
struct LabStageResult {
    number: usize,
    revision: u8,
    sheet: MarkSheet,
    first_failure: Option<LabTestFailure>,
}

/// Writes a starter, lists the stages, or tests a program in one stage or in all of them.
pub(super) fn run_lab_command(args: &LabArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    if let Some(language) = args.starter {
        starters::write_starter(language, out)?;
        return Ok(ExitCode::SUCCESS);
    }
    if args.stage.is_none() && args.program.is_empty() {
        list_stages(out)?;
        return Ok(ExitCode::SUCCESS);
    }

    let revision = args.revision.unwrap_or(LATEST_REVISION);
    write_or_print_grades(args.output.as_deref(), out, |mut out| {
        test_program(args, revision, &mut out)
    })
}

/// Tests the user's program in the selected stages, and reports the results.
fn test_program(args: &LabArgs, revision: u8, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let stage_numbers = args.stages_to_test()?;
    let format = args.format;
    let mut tester = ProgramTester::new(args, revision, out);
    interrupt_on_signals(&tester.interrupted)?;

    let results: Result<Vec<_>, _> = stage_numbers
        .clone()
        .map(|number| tester.run_stage(number))
        .collect();
    let results = match results {
        Ok(results) => results,
        // An autograder needs a score, even for a program that can't start.
        Err(CliError::Usage(reason)) => {
            let sheets = stage_numbers
                .map(|number| tester.build_failed_mark_sheet(number, &reason))
                .collect();
            drop(tester);
            write_marks(sheets, format, out)?;
            return Err(CliError::Usage(reason));
        }
        Err(error) => return Err(error),
    };

    let has_passed = results.iter().all(|result| result.first_failure.is_none());
    if args.selects_all_stages() {
        let marks = results.iter().flat_map(|result| &result.sheet.marks);
        writeln!(tester.out, "points: {}", PointTotals::from_marks(marks))?;
    }
    if has_passed {
        tester.suggest_next_command(*stage_numbers.end())?;
    }

    // The tester borrows `out`.
    drop(tester);
    write_machine_readable_results(results, format, out)?;
    Ok(if has_passed {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Writes the results in `format`. Writes nothing for text, which is printed while the tests run.
fn write_machine_readable_results(
    results: Vec<LabStageResult>,
    format: GradeFormat,
    out: &mut impl Write,
) -> io::Result<()> {
    if format == GradeFormat::Json {
        for result in &results {
            writeln!(out, "{}", stage_result_to_json(result))?;
        }
        return Ok(());
    }

    let sheets = results.into_iter().map(|result| result.sheet).collect();
    write_marks(sheets, format, out)
}

/// Writes the marks in one of the formats for graders. Writes nothing for text and JSON.
fn write_marks(sheets: Vec<MarkSheet>, format: GradeFormat, out: &mut impl Write) -> io::Result<()> {
    match format {
        GradeFormat::Text | GradeFormat::Json => Ok(()),
        GradeFormat::Gradescope => marks::write_gradescope(&sheets, None, out),
        GradeFormat::Junit => marks::write_junit(&sheets, out),
        GradeFormat::Csv | GradeFormat::Excel => {
            marks::write_csv(marks_to_table_rows(sheets), format == GradeFormat::Excel, out)
        }
    }
}

/// Returns a header, followed by one row for each test.
fn marks_to_table_rows(sheets: Vec<MarkSheet>) -> Vec<Vec<String>> {
    let header = ["stage", "test", "points", "points_possible", "mistake"];
    let mut rows = vec![header.map(str::to_owned).to_vec()];
    for sheet in sheets {
        for mark in &sheet.marks {
            rows.push(vec![
                sheet.name.clone(),
                mark.name.clone(),
                mark.format_earned_points(),
                mark.points.to_string(),
                mark.output.clone(),
            ]);
        }
    }
    rows
}

fn stage_result_to_json(result: &LabStageResult) -> serde_json::Value {
    let marks = &result.sheet.marks;
    let has_passed = |mark: &ItemMark| mark.outcome == MarkOutcome::Passed;
    let tests: Vec<_> = marks
        .iter()
        .map(|mark| json!({"test": mark.name, "passed": has_passed(mark), "output": mark.output}))
        .collect();

    let failure = result.first_failure.as_ref();
    json!({
        "stage": result.number,
        "revision": result.revision,
        "passed": failure.is_none(),
        "failed": failure.map(|failure| &failure.expected),
        "mistake": failure.map(|failure| &failure.sentence),
        "printed": failure.map(|failure| &failure.printed),
        "wrong_steps": failure.map(|failure| &failure.wrong_steps),
        "rule": failure.map(|failure| &failure.rule),
        "seed": failure.map(|failure| failure.seed),
        "commands": failure.map(|failure| &failure.script_path),
        "points": marks.iter().filter(|mark| has_passed(mark)).count(),
        "points_possible": marks.len(),
        "tests": tests,
    })
}

/// Tests a program, and prints the result of each test as soon as it is known.
struct ProgramTester<'a> {
    args: &'a LabArgs,
    revision: u8,
    interrupted: Arc<AtomicBool>,
    /// True if the remaining tests of a stage still run after a failure.
    continues_after_failure: bool,
    reported: ReportedMistakes,
    /// Receives the text output. It is a sink if the user has chosen another format.
    out: Box<dyn Write + 'a>,
}

impl<'a> ProgramTester<'a> {
    fn new(args: &'a LabArgs, revision: u8, out: &'a mut impl Write) -> Self {
        let format = args.format;
        let is_for_grader = !matches!(format, GradeFormat::Text | GradeFormat::Json);
        Self {
            args,
            revision,
            interrupted: Arc::default(),
            reported: ReportedMistakes::default(),
            // A student needs one mistake at a time, but a score needs all tests.
            continues_after_failure: args.selects_all_stages() || is_for_grader,
            out: if format == GradeFormat::Text {
                Box::new(out)
            } else {
                Box::new(io::sink())
            },
        }
    }

    /// Returns the tests that a stage has in this revision. `None` stands for the random runs.
    fn list_tests<'s>(&self, stage: &'s LabStage) -> Vec<Option<&'s LabTestSituation>> {
        let mut tests: Vec<_> = stage
            .situations
            .iter()
            .filter(|situation| situation.since_revision <= self.revision)
            .map(Some)
            .collect();
        if stage.random_runs > 0 {
            tests.push(None);
        }
        tests
    }

    /// Returns a mark sheet on which every test of a stage has failed for the same reason.
    fn build_failed_mark_sheet(&self, stage_number: usize, reason: &str) -> MarkSheet {
        let stage = &STAGES[stage_number - 1];
        let mut marks = Vec::new();
        for situation in self.list_tests(stage) {
            let name = match situation {
                Some(situation) => situation.expected.to_owned(),
                None => format!(
                    "No rule is broken in {} runs with random faults",
                    stage.random_runs
                ),
            };
            marks.push(ItemMark {
                name,
                points: PointScore::from_whole_points(1),
                outcome: MarkOutcome::Failed,
                output: reason.to_owned(),
            });
        }

        MarkSheet {
            name: format!("Stage {stage_number}: {}", stage.title),
            marks,
        }
    }

    /// Runs the tests of a stage in order. Stages are numbered from 1.
    fn run_stage(&mut self, stage_number: usize) -> Result<LabStageResult, CliError> {
        let stage = &STAGES[stage_number - 1];
        // Each test that runs replaces its mark.
        let mut sheet = self.build_failed_mark_sheet(stage_number, "Not run, because of an earlier mistake");
        writeln!(
            self.out,
            "{}\n{}\n\nTesting with {SEEDS_PER_SITUATION} seeds. This can take a minute.",
            sheet.name, stage.task
        )?;

        let mut first_failure = None;
        let mut skips_remaining_tests = false;
        for (index, situation) in self.list_tests(stage).into_iter().enumerate() {
            let mark = &mut sheet.marks[index];
            if skips_remaining_tests {
                if self.continues_after_failure {
                    writeln!(self.out, "skip  {}", mark.name)?;
                }
                continue;
            }

            let test = LabTest {
                stage_number,
                stage,
                situation,
                name: &mark.name,
            };
            let programs = self.prepare_programs(situation);
            let Some(failed_run) = self.run_test(&test, &programs)? else {
                mark.outcome = MarkOutcome::Passed;
                mark.output = String::new();
                continue;
            };

            // A program that hangs would use up its time limit in each remaining test.
            let seems_to_hang = failed_run.is_protocol_error && stderr_of_first_failure(&programs).is_empty();
            skips_remaining_tests = !self.continues_after_failure || seems_to_hang;

            let script_stem = if first_failure.is_none() {
                format!("stage-{stage_number}")
            } else {
                format!("stage-{stage_number}-{}", index + 1)
            };
            let failure = self.save_script_and_report_failure(&test, failed_run, &script_stem, &programs)?;
            mark.output = failure.explanation_lines().join("\n");
            first_failure.get_or_insert(failure);
        }

        writeln!(self.out)?;
        Ok(LabStageResult {
            number: stage_number,
            revision: self.revision,
            sheet,
            first_failure,
        })
    }

    /// Assigns the user's program to the server that the situation names, or else to all servers.
    fn prepare_programs(&self, situation: Option<&LabTestSituation>) -> Programs {
        let program = NamedProgram {
            server: situation.and_then(|situation| situation.server).map(NodeId::new),
            words: self.args.program.clone(),
        };
        Programs::new(
            vec![program],
            TimeTravel::Impossible,
            Arc::clone(&self.interrupted),
        )
    }

    /// Runs a test with all its seeds, and returns the first run that fails. If none does, prints
    /// that the test has passed.
    fn run_test(&mut self, test: &LabTest<'_>, programs: &Programs) -> Result<Option<FailedRun>, CliError> {
        let random_runs = test.stage.random_runs;
        if test.situation.is_none() {
            writeln!(
                self.out,
                "Testing with {random_runs} random runs. This can take some minutes."
            )?;
        }
        self.out.flush()?;

        let first_seed = self.args.seed;
        let mut wrong_steps = Vec::new();
        let outcome = match test.situation {
            Some(situation) => {
                // Stop at the first seed with which the program fails or can't start.
                let mut outcomes = (first_seed..first_seed + SEEDS_PER_SITUATION).map(|seed| {
                    situation.run_and_report_mistake(programs, (test.stage_number, seed), &mut wrong_steps)
                });
                outcomes
                    .find(|outcome| !matches!(outcome, Ok(None)))
                    .unwrap_or(Ok(None))
            }
            None => Ok(random::fuzz_for_shrunk_failed_run(
                programs,
                first_seed,
                random_runs,
                &self.interrupted,
            )),
        };
        if self.interrupted.load(Ordering::Relaxed) {
            return Err(CliError::Interrupted);
        }

        let failed_run = outcome.map_err(|error| match error {
            LabStartError::Programs(reason) => CliError::Usage(reason),
            LabStartError::World(error) => error.into(),
        })?;
        if failed_run.is_none() {
            self.report_pass(test, programs, &wrong_steps)?;
        }
        Ok(failed_run)
    }

    /// Prints that a test has passed, with any caveats. `wrong_steps` break rules of later stages.
    fn report_pass(
        &mut self,
        test: &LabTest<'_>,
        programs: &Programs,
        wrong_steps: &[WrongStep],
    ) -> io::Result<()> {
        writeln!(self.out, "pass  {}", test.name)?;
        if test
            .situation
            .is_some_and(|situation| !situation.can_check_facts(programs))
        {
            writeln!(
                self.out,
                "      but only the rules were checked: this test sets timers, and your program has its own"
            )?;
        }

        // Warn about the first rule that has not been reported yet.
        for step in wrong_steps {
            if !is_rule_relevant_in_stage(step.rule, test.stage_number) {
                continue;
            }
            let is_new = self.reported.record_warning(step.rule);
            if is_new {
                writeln!(self.out, "      but a later stage can fail: {step}")?;
                break;
            }
        }
        Ok(())
    }

    /// Saves a script that reproduces a failed run, and explains the failure: what a correct
    /// program does, what happened, which steps led to it, and which rule applies.
    fn save_script_and_report_failure(
        &mut self,
        test: &LabTest<'_>,
        mut run: FailedRun,
        script_stem: &str,
        programs: &Programs,
    ) -> Result<LabTestFailure, CliError> {
        check_no_spawn_error(programs)?;
        run.wrong_steps
            .retain(|step| is_rule_relevant_in_stage(step.rule, test.stage_number));
        run.wrong_steps.truncate(EXPLAINED_STEPS_MAX);

        // The program's output is shown only if it crashed, hung or broke the protocol.
        let last_output = if run.is_protocol_error {
            stderr_of_first_failure(programs)
        } else {
            &[]
        };
        let default_rule = test
            .situation
            .map_or(random::LIVENESS_RULE, |situation| situation.rule);
        let [script_path] =
            choose_failure_paths(&self.args.out, script_stem, [(OutputKind::FailureScript, ".ron")])?;
        let failure = LabTestFailure {
            expected: test.name.to_owned(),
            printed: last_output
                .iter()
                .map(|line| neutralised(&line.replace('\t', "    ")))
                .collect(),
            wrong_steps: describe_wrong_steps(&run.wrong_steps, &run.description).collect(),
            rule: run.rule.unwrap_or_else(|| default_rule.to_owned()),
            sentence: run.description,
            seed: run.seed,
            script_path,
        };

        let script = run
            .script
            .text_up_to(&failure.sentence, SCRIPT_BYTES_MAX)
            .map_err(|error| SaveError::Unsavable(error.to_string()))?;
        write_output(OutputKind::FailureScript, &failure.script_path, &script)?;

        let novelty = if run.is_protocol_error {
            self.reported
                .record_protocol_failure(&failure.sentence, test.stage_number)
        } else {
            self.reported
                .record_wrong_steps(&run.wrong_steps, test.stage_number)
        };
        self.print_failure(&failure, novelty, run.nodes, programs)?;
        Ok(failure)
    }

    /// Prints the part of a failure that is new, and the command that shows it on the screen.
    fn print_failure(
        &mut self,
        failure: &LabTestFailure,
        novelty: FailureNovelty,
        nodes: u64,
        programs: &Programs,
    ) -> io::Result<()> {
        let expected = &failure.expected;
        let lines = match novelty {
            FailureNovelty::New => failure.explanation_lines(),
            FailureNovelty::NewStep(step) => vec![
                format!("Also wrong, at {} s: {step}", step.at),
                format!("{}: {}.", step.rule.section(), step.rule.sentence()),
            ],
            FailureNovelty::RepeatsStage(stage) => {
                return writeln!(self.out, "FAIL  {expected} (repeats a mistake of stage {stage})");
            }
        };
        writeln!(self.out, "FAIL  {expected}\n      {}", lines.join("\n      "))?;

        writeln!(
            self.out,
            "      To see it: raft-play --nodes {nodes} --seed {} --commands {}{}",
            failure.seed,
            quote_for_shell(&failure.script_path),
            programs.options()
        )
    }

    /// Prints the command for the next stage, or the one for the fuzzer after the last stage.
    fn suggest_next_command(&mut self, passed_stage: usize) -> io::Result<()> {
        if passed_stage < STAGES.len() {
            let next_stage = (passed_stage + 1).to_string();
            let command = self.args.format_command_for_stage(&next_stage);
            writeln!(self.out, "The next stage: {command}")
        } else {
            let program = join_nested_command(&self.args.program);
            let command = format_command("raft-play", &["fuzz", "--nodes", "5", "--program", &program]);
            writeln!(self.out, "Now test everything, with random faults: {command}")
        }
    }
}

/// True if a broken rule is worth reporting in a stage. Programs in early stages have no timers.
fn is_rule_relevant_in_stage(rule: StepRule, stage_number: usize) -> bool {
    let is_timer_rule = matches!(rule, StepRule::RunElectionTimer | StepRule::RunHeartbeatTimer);
    !is_timer_rule || first_stage_enforcing(rule) <= stage_number
}

fn list_stages(out: &mut impl Write) -> io::Result<()> {
    for (number, stage) in (1..).zip(STAGES) {
        writeln!(out, "{number}  {}\n   {}", stage.title, stage.task)?;
    }
    writeln!(
        out,
        "\nTo begin: raft-play lab --starter python\nTo test your program: raft-play lab 1 -- {}",
        with_python("python3 raft.py")
    )
}
