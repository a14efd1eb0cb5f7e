//! `raft-play lab`: tests a program of the user, stage by stage.

mod reported_mistakes;
mod starters;

use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use raft_consensus::types::NodeId;
use raft_play_files::__private::PointScore;
use raft_play_files::save;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::script::SCRIPT_BYTES_MAX;
use raft_play_files::save::{Overwrite, SaveError};
use raft_play_grading::__private::grade::marks;
use raft_play_grading::__private::grade::marks::{ItemMark, MarkOutcome, MarkSheet, PointTotals};
use raft_play_labs::__private::lab::situation::{FailedRun, LabStartError};
use raft_play_labs::__private::lab::stages::{LabStage, LabTestSituation, REVISION, STAGES, stage_of};
use raft_play_labs::__private::lab::{SEEDS, random};
use raft_play_labs::__private::programs::{check_starts, last_words};
use raft_play_labs::programs::{NamedProgram, Programs, TimeTravel, interrupt_on_signals};
use raft_play_system::shell::{SHELL, with_python};
use raft_simulator::playground::{ProgramSource, StepRule};
use serde_json::json;

use self::reported_mistakes::{FailureNovelty, ReportedMistakes};
pub use self::starters::Language;
use super::fuzz::failure::{EXPLAINED_MAX, explanation};
use super::{Format, GradeFormat};
use crate::error::CliError;

/// Options for testing a program of the user.
#[derive(Clone, Debug, clap::Args)]
pub struct LabArgs {
    /// Number of the stage, or `all`. Without it, the stages are listed
    #[arg(value_name = "STAGE", value_parser = stage)]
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
    /// Format of the result, unless `output` names one.
    #[arg(skip = Format::Text)]
    pub format: Format,
    /// Format of the result [default: text]
    #[arg(long = "format", value_name = "FORMAT", value_enum)]
    pub output: Option<GradeFormat>,
    /// Your program and its arguments
    #[arg(last = true, value_name = "PROGRAM")]
    pub program: Vec<String>,
}

// A doc comment would replace the description of the subcommand.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct AddedLabArgs {
    /// Use the tests and points of this revision, so that the scale stays [default: the latest]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=i64::from(REVISION)))]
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

/// Maximum first seed.
pub(super) const SEED_MAX: u64 = u64::MAX - 1_000;

/// The stage that means all stages.
const ALL: usize = usize::MAX;

/// Reads the number of a stage, or `all`.
pub(super) fn stage(text: &str) -> Result<usize, String> {
    if text == "all" {
        return Ok(ALL);
    }
    text.parse()
        .map_err(|_| format!("the stages are 1 to {}, and all", STAGES.len()))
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
    /// The rule that decides here.
    rule: String,
    seed: u64,
    /// The file with the commands.
    commands: PathBuf,
}

impl LabTestFailure {
    fn lines(&self) -> Vec<String> {
        let printed = self.printed.iter().map(|line| format!("| {line}"));
        [self.sentence.clone()]
            .into_iter()
            .chain(printed)
            .chain(self.wrong_steps.clone())
            .chain([self.rule.clone()])
            .collect()
    }
}

/// The result of a stage.
struct LabStageResult {
    number: usize,
    revision: u8,
    sheet: MarkSheet,
    /// The first failure.
    failure: Option<LabTestFailure>,
}

/// Lists the stages, or tests a program in one or all of them.
pub(super) fn lab(args: &LabArgs, added: &AddedLabArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    if let Some(language) = args.starter {
        starters::write(language, out)?;
        return Ok(ExitCode::SUCCESS);
    }
    let program = SHELL.join(&args.program);
    let numbers = match args.stage {
        None if args.program.is_empty() => return Ok(list(out).map(|()| ExitCode::SUCCESS)?),
        None => {
            return Err(CliError::Usage(format!(
                "name a stage, or all: raft-play lab all -- {program}"
            )));
        }
        Some(ALL) => 1..=STAGES.len(),
        Some(number) if (1..=STAGES.len()).contains(&number) => number..=number,
        Some(_) => return Err(CliError::Usage(format!("the stages are 1 to {}", STAGES.len()))),
    };
    if args.program.is_empty() {
        let stage = args
            .stage
            .filter(|stage| *stage != ALL)
            .map_or("all".to_owned(), |stage| stage.to_string());
        return Err(CliError::Usage(with_python(&format!(
            "say how to start your program, for example: raft-play lab {stage} -- python3 raft.py"
        ))));
    }
    let format = args.output.unwrap_or(if args.format == Format::Json {
        GradeFormat::Json
    } else {
        GradeFormat::Text
    });
    let mut tester = ProgramTester {
        args,
        revision: added.revision.unwrap_or(REVISION),
        interrupted: Arc::default(),
        reported: ReportedMistakes::default(),
        // A student needs one mistake at a time, but points need all tests.
        goes_on: args.stage == Some(ALL) || ![GradeFormat::Text, GradeFormat::Json].contains(&format),
        out: if format == GradeFormat::Text {
            Box::new(&mut *out)
        } else {
            Box::new(io::sink())
        },
    };
    interrupt_on_signals(&tester.interrupted)?;
    let stages = numbers
        .clone()
        .map(|number| tester.stage(number, &STAGES[number - 1]))
        .collect::<Result<Vec<_>, _>>();
    let stages = match stages {
        Ok(stages) => stages,
        // An autograder needs a score, also for a program that can't start.
        Err(CliError::Usage(reason)) => {
            let sheets = numbers.map(|number| tester.sheet(number, &reason)).collect();
            drop(tester);
            report_marks(sheets, format, out)?;
            return Err(CliError::Usage(reason));
        }
        Err(error) => return Err(error),
    };
    let has_passed = stages.iter().all(|stage| stage.failure.is_none());
    if args.stage == Some(ALL) {
        writeln!(
            tester.out,
            "points: {}",
            PointTotals::of(stages.iter().flat_map(|stage| &stage.sheet.marks))
        )?;
    }
    if has_passed && *numbers.end() < STAGES.len() {
        writeln!(
            tester.out,
            "The next stage: raft-play lab {} -- {program}",
            numbers.end() + 1
        )?;
    } else if has_passed {
        let program = SHELL.quote(&program);
        writeln!(
            tester.out,
            "Now test everything, with random faults: raft-play fuzz --nodes 5 --program {program}"
        )?;
    }
    drop(tester);
    report(stages, format, out)?;
    Ok(if has_passed {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Writes the results for other programs.
fn report(stages: Vec<LabStageResult>, format: GradeFormat, out: &mut impl Write) -> io::Result<()> {
    if format == GradeFormat::Json {
        return stages
            .iter()
            .try_for_each(|stage| writeln!(out, "{}", json_of(stage)));
    }
    let sheets = stages.into_iter().map(|stage| stage.sheet).collect();
    report_marks(sheets, format, out)
}

/// Writes the results for a grader.
fn report_marks(sheets: Vec<MarkSheet>, format: GradeFormat, out: &mut impl Write) -> io::Result<()> {
    match format {
        GradeFormat::Text | GradeFormat::Json => Ok(()),
        GradeFormat::Gradescope => marks::write_gradescope(&sheets, None, out),
        GradeFormat::Junit => marks::write_junit(&sheets, out),
        GradeFormat::Csv | GradeFormat::Excel => {
            let mut rows = vec![
                ["stage", "test", "points", "points_possible", "mistake"]
                    .map(str::to_owned)
                    .to_vec(),
            ];
            for MarkSheet { name, marks } in sheets {
                rows.extend(marks.iter().map(|mark| {
                    vec![
                        name.clone(),
                        mark.name.clone(),
                        mark.cell(),
                        mark.points.to_string(),
                        mark.output.clone(),
                    ]
                }));
            }
            marks::write_table(rows, format == GradeFormat::Excel, out)
        }
    }
}

fn json_of(stage: &LabStageResult) -> serde_json::Value {
    let failure = stage.failure.as_ref();
    let marks = &stage.sheet.marks;
    let tests = marks.iter().map(
        |mark| json!({"test": mark.name, "passed": mark.outcome == MarkOutcome::Passed, "output": mark.output}),
    );
    json!({
        "stage": stage.number,
        "revision": stage.revision,
        "passed": failure.is_none(),
        "failed": failure.map(|failure| &failure.expected),
        "mistake": failure.map(|failure| &failure.sentence),
        "printed": failure.map(|failure| &failure.printed),
        "wrong_steps": failure.map(|failure| &failure.wrong_steps),
        "rule": failure.map(|failure| &failure.rule),
        "seed": failure.map(|failure| failure.seed),
        "commands": failure.map(|failure| &failure.commands),
        "points": marks.iter().filter(|mark| mark.outcome == MarkOutcome::Passed).count(),
        "points_possible": marks.len(),
        "tests": tests.collect::<Vec<_>>(),
    })
}

/// Tests a program, and tells the user how it goes.
struct ProgramTester<'a> {
    args: &'a LabArgs,
    revision: u8,
    interrupted: Arc<AtomicBool>,
    /// True if a stage continues after a mistake.
    goes_on: bool,
    reported: ReportedMistakes,
    out: Box<dyn Write + 'a>,
}

impl ProgramTester<'_> {
    /// Returns the tests of a stage. `None` means the random runs.
    fn tests<'s>(&self, stage: &'s LabStage) -> impl Iterator<Item = Option<&'s LabTestSituation>> + use<'s> {
        let revision = self.revision;
        let situations = stage.situations.iter();
        situations
            .filter(move |situation| situation.since <= revision)
            .map(Some)
            .chain((stage.random_runs > 0).then_some(None))
    }

    /// Returns the marks of a stage if no test is run, for this reason.
    fn sheet(&self, number: usize, reason: &str) -> MarkSheet {
        let stage = &STAGES[number - 1];
        let random = || {
            format!(
                "No rule is broken in {} runs with random faults",
                stage.random_runs
            )
        };
        let marks = self.tests(stage).map(|situation| ItemMark {
            name: situation.map_or_else(random, |situation| situation.expected.to_owned()),
            points: PointScore::whole(1),
            outcome: MarkOutcome::Failed,
            output: reason.to_owned(),
        });
        MarkSheet {
            name: format!("Stage {number}: {}", stage.title),
            marks: marks.collect(),
        }
    }

    fn stage(&mut self, number: usize, stage: &LabStage) -> Result<LabStageResult, CliError> {
        let mut sheet = self.sheet(number, "Not run, because of an earlier mistake");
        writeln!(
            self.out,
            "{}\n{}\n\nTesting with {SEEDS} seeds. This can take a minute.",
            sheet.name, stage.task
        )?;

        let (mut first, mut is_over) = (None, false);
        for ((situation, mark), place) in self.tests(stage).zip(&mut sheet.marks).zip(1..) {
            if is_over && self.goes_on {
                writeln!(self.out, "skip  {}", mark.name)?;
            } else if !is_over {
                let words = self.args.program.clone();
                let server = situation.and_then(|situation| situation.server).map(NodeId::new);
                let programs = Programs::new(
                    vec![NamedProgram { server, words }],
                    TimeTravel::Impossible,
                    Arc::clone(&self.interrupted),
                );
                if let Some(mistake) = self.mistake((number, stage), situation, &programs, &mark.name)? {
                    // A program that hangs would use up its time limit in each test.
                    is_over = !self.goes_on || mistake.is_protocol && last_words(&programs).is_empty();
                    let file = first.as_ref().map_or(format!("stage-{number}.ron"), |_| {
                        format!("stage-{number}-{place}.ron")
                    });
                    let rule = situation.map_or(random::RULE, |situation| situation.rule);
                    let failure = self.explain((number, &file), (&mark.name, rule), mistake, &programs)?;
                    mark.output = failure.lines().join("\n");
                    first.get_or_insert(failure);
                } else {
                    (mark.outcome, mark.output) = (MarkOutcome::Passed, String::new());
                }
            }
        }
        writeln!(self.out)?;
        Ok(LabStageResult {
            number,
            revision: self.revision,
            sheet,
            failure: first,
        })
    }

    /// Runs a situation with all seeds, or the random runs. Says so if the program passes.
    fn mistake(
        &mut self,
        (number, stage): (usize, &LabStage),
        situation: Option<&LabTestSituation>,
        programs: &Programs,
        name: &str,
    ) -> Result<Option<FailedRun>, CliError> {
        let (first, mut wrong_steps) = (self.args.seed, Vec::new());
        if situation.is_none() {
            writeln!(
                self.out,
                "Testing with {} random runs. This can take some minutes.",
                stage.random_runs
            )?;
        }
        self.out.flush()?;
        let mistake = match situation {
            Some(situation) => (first..first + SEEDS).find_map(|seed| {
                situation
                    .mistake(programs, (number, seed), &mut wrong_steps)
                    .transpose()
            }),
            None => random::mistake(programs, first, stage.random_runs, &self.interrupted).map(Ok),
        };
        if self.interrupted.load(Ordering::Relaxed) {
            return Err(CliError::Interrupted);
        }
        if mistake.is_none() {
            writeln!(self.out, "pass  {name}")?;
            if situation.is_some_and(|situation| !situation.is_staged(programs)) {
                writeln!(
                    self.out,
                    "      but only the rules were checked: this test sets timers, and your program has its own"
                )?;
            }
            wrong_steps.retain(|step| applies(number, step.rule));
            if let Some(step) = wrong_steps
                .iter()
                .find(|step| self.reported.add_warning(step.rule))
            {
                writeln!(self.out, "      but a later stage can fail: {step}")?;
            }
        }
        mistake.transpose().map_err(|error| match error {
            LabStartError::Programs(reason) => CliError::Usage(reason),
            LabStartError::World(error) => error.into(),
        })
    }

    /// Explains a mistake: what a correct program does, what happened, which steps led to it, and which
    /// rule says so. Writes the file that shows it.
    fn explain(
        &mut self,
        (stage, file): (usize, &str),
        (expected, rule): (&str, &str),
        mut mistake: FailedRun,
        programs: &Programs,
    ) -> Result<LabTestFailure, CliError> {
        check_starts(programs)?;
        mistake.wrong_steps.retain(|step| applies(stage, step.rule));
        mistake.wrong_steps.truncate(EXPLAINED_MAX);

        let printed = last_words(programs).iter().filter(|_| mistake.is_protocol);
        let failure = LabTestFailure {
            expected: expected.to_owned(),
            printed: printed
                .map(|line| neutralised(&line.replace('\t', "    ")))
                .collect(),
            wrong_steps: explanation(&mistake.wrong_steps, &mistake.sentence).collect(),
            rule: mistake.rule.unwrap_or_else(|| rule.to_owned()),
            sentence: mistake.sentence,
            seed: mistake.seed,
            commands: self.args.out.join(file),
        };

        fs::create_dir_all(&self.args.out)?;
        let text = mistake.script.text_up_to(&failure.sentence, SCRIPT_BYTES_MAX);
        let text = text.map_err(|error| SaveError::Unsavable(error.to_string()))?;
        save::write_text(&failure.commands, &text, Overwrite::Replace)?;

        let novelty = if mistake.is_protocol {
            self.reported.add_protocol(&failure.sentence, stage)
        } else {
            self.reported.add_steps(&mistake.wrong_steps, stage)
        };
        let lines = match novelty {
            FailureNovelty::All => failure.lines(),
            FailureNovelty::Step(step) => vec![
                format!("Also wrong, at {} s: {step}", step.at),
                format!("{}: {}.", step.rule.section(), step.rule.sentence()),
            ],
            FailureNovelty::Nothing(earlier) => {
                writeln!(
                    self.out,
                    "FAIL  {expected} (repeats a mistake of stage {earlier})"
                )?;
                return Ok(failure);
            }
        };
        writeln!(self.out, "FAIL  {expected}\n      {}", lines.join("\n      "))?;

        let (nodes, seed, commands) = (mistake.nodes, failure.seed, failure.commands.display());
        writeln!(
            self.out,
            "      To see it: raft-play --nodes {nodes} --seed {seed} --commands {commands}{}",
            programs.options()
        )?;
        Ok(failure)
    }
}

/// True if a broken rule is worth telling in a stage. Early programs have no timers yet.
fn applies(stage: usize, rule: StepRule) -> bool {
    !matches!(rule, StepRule::RunElectionTimer | StepRule::RunHeartbeatTimer) || stage_of(rule) <= stage
}

fn list(out: &mut impl Write) -> io::Result<()> {
    for (number, stage) in (1..).zip(STAGES) {
        writeln!(out, "{number}  {}\n   {}", stage.title, stage.task)?;
    }
    writeln!(
        out,
        "\nTo begin: raft-play lab --starter python\nTo test your program: raft-play lab 1 -- {}",
        with_python("python3 raft.py")
    )
}
