//! `raft-play golab show`: one run of a test, on the screen or as text.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use raft_consensus::types::NodeId;
use raft_play_labs::__private::golab::finding::FailureExplanation;
use raft_play_labs::__private::golab::output::GoHookObservation;
use raft_play_labs::__private::golab::run::{GoTestOutcome, TestRun};
use raft_play_labs::__private::golab::{CompiledGoLab, failure, finding};
use raft_play_labs::__private::replay::{ParsedLogs, parse_all};
use raft_play_labs::replay::ReplayError;
use raft_simulator::__private::{RecordedRaftMistake, with_network};
use raft_simulator::playground::{RecordedPrint, node_names};

use super::super::Format;
use super::super::progress::timed;
use super::super::replay::{ReplayArgs, present};
use super::{GoFieldNameHints, show_command, tests};
use crate::error::CliError;

#[derive(Clone, Debug, Args)]
pub(crate) struct ShowArgs {
    /// The folder of your lab
    pub(super) folder: PathBuf,
    /// The test
    #[arg(long, value_name = "TEST")]
    run: String,
    /// The seed that `golab test` has named
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    hints: GoFieldNameHints,
    /// Print the events as text, or one JSON object at the end. Without it, the screen opens
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Also print heartbeats and their effects
    #[arg(long)]
    all: bool,
}

pub(super) fn show(
    lab: CompiledGoLab<'_>,
    args: &ShowArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let test = match &tests(&lab, &args.run)?[..] {
        [only] => only.clone(),
        several if several.contains(&args.run) => args.run.clone(),
        several => {
            return Err(CliError::Usage(format!(
                "--run must name one test: {}",
                several.join(", ")
            )));
        }
    };
    if !lab.is_raft() {
        let run = timed("running", || lab.test(&test, args.seed, None))?;
        return show_prints(&run, &test, args, out);
    }

    let probe = lab.probe(&args.hints.map, false);
    let run = timed("running", || lab.log(&test, args.seed, probe.as_ref().ok()))?;
    if run.output.json().is_empty() {
        return show_prints(&run, &test, args, out);
    }

    let files = keep_files(&run)?;
    drop(lab);
    if run.end == GoTestOutcome::Interrupted {
        return Err(CliError::Interrupted);
    }
    let verdict = format!("{test} with seed {}: {}", args.seed, failure::sentence(&run));
    let explanation = finding::explain(&run);
    let mut notes = vec![verdict.clone()];
    notes.extend(files.clone());
    let is_compared = probe.is_ok();
    match probe {
        Ok(probe) => {
            notes.extend(probe.warnings);
            notes.extend(probe.unchecked.iter().map(|what| format!("Not checked: {what}")));
        }
        Err(problem) => notes.push(format!("Only prints and crashes are shown: {problem}")),
    }
    notes.push("S1 is your server 0, S2 is your server 1, and so on".to_owned());
    if run.end == GoTestOutcome::Passed && run.output.broken().iter().any(|broken| !broken.is_doubtful) {
        notes[0] += ". A broken rule is still a mistake, which another run can turn into a failure";
    }
    let mut logs = logs_of(&test, &run, &explanation, &mut notes)
        .ok_or_else(|| CliError::Usage(format!("no server has started. {verdict}")))?;
    logs.seed = args.seed;
    logs.runs[0].is_compared = is_compared;

    let options = ReplayArgs {
        file: args.folder.clone(),
        more: Vec::new(),
        run: None,
        mapping: None,
        format: args.format,
        all: args.all,
    };
    let code = present(
        logs,
        (
            &options,
            &show_command(&args.folder, &test, args.seed, &args.hints),
        ),
        &notes,
        out,
    )?;
    if args.format == Some(Format::Text) {
        notes.iter().rev().try_for_each(|note| writeln!(out, "{note}"))?;
    } else if let (None, Some(files)) = (args.format, files) {
        writeln!(out, "{files}")?;
    }
    Ok(if args.format.is_some() && run.end != GoTestOutcome::Passed {
        ExitCode::FAILURE
    } else {
        code
    })
}

/// Shows a run of whose servers we know nothing: one of a later lab, or one that has started none.
fn show_prints(
    run: &TestRun,
    test: &str,
    args: &ShowArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let verdict = failure::sentence(run);
    let details = finding::explain(run).lines;
    if args.format == Some(Format::Json) {
        writeln!(
            out,
            "{}",
            serde_json::json!({"message": verdict, "details": details})
        )?;
    } else {
        for line in run.output.lines() {
            writeln!(out, "{:>9}  {}", line.at, line.text)?;
        }
        for line in details.into_iter().chain(keep_files(run)?) {
            writeln!(out, "{line}")?;
        }
        writeln!(out, "{test} with seed {}: {verdict}", args.seed)?;
    }

    match run.end {
        GoTestOutcome::Passed => Ok(ExitCode::SUCCESS),
        GoTestOutcome::Interrupted => Err(CliError::Interrupted),
        _ => Ok(ExitCode::FAILURE),
    }
}

/// Keeps the files that the run has written, and says where they are.
fn keep_files(run: &TestRun) -> Result<Option<String>, CliError> {
    let Some(folders) = &run.changed else {
        return Ok(None);
    };
    let folder = folders.keep()?;
    Ok(folder.map(|folder| format!("The files that this run has written are in {}", folder.display())))
}

/// Returns the notes of our hooks as lines of the Story. The explanation of a failure is at its end.
fn observations(run: &TestRun, explanation: &FailureExplanation) -> impl Iterator<Item = RecordedPrint> {
    let go_hook_observations =
        run.output
            .go_hook_observations()
            .into_iter()
            .filter_map(|(at, after, go_hook_observation)| {
                let print = |node, text| RecordedPrint::new(at, after, node, text);
                match go_hook_observation {
                    GoHookObservation::Seen(text) => Some(print(None, text)),
                    GoHookObservation::Unchecked(what) => Some(print(None, format!("Not checked: {what}"))),
                    GoHookObservation::Network(reached) => {
                        let reached = reached
                            .into_iter()
                            .map(|(id, group)| (NodeId::new(id), group))
                            .collect();
                        Some(with_network(print(None, connections(&reached)), reached))
                    }
                    GoHookObservation::Broken(broken) if !broken.is_doubtful => {
                        let mistake = broken.step_rule().map(RecordedRaftMistake::WrongStep);
                        let mistake = mistake.or(broken.on_channel().map(RecordedRaftMistake::Violation))?;
                        Some(mistake.attach_to(print(Some(NodeId::new(broken.server)), broken.sentence)))
                    }
                    _ => None,
                }
            });

    let at_end = |line: &String| RecordedPrint::new(run.output.now, usize::MAX, None, line.trim().to_owned());
    go_hook_observations.chain(explanation.lines.iter().map(at_end))
}

fn connections(reached: &BTreeMap<NodeId, BTreeSet<NodeId>>) -> String {
    let groups: BTreeSet<&BTreeSet<NodeId>> = reached.values().collect();
    let groups: Vec<String> = groups.into_iter().map(node_names).collect();
    format!("Test: connected are {}", groups.join(" | "))
}

/// Reads the log of a run, up to a state that no Raft can have. The verdict is its last print.
fn logs_of(
    test: &str,
    test_run: &TestRun,
    explanation: &FailureExplanation,
    notes: &mut Vec<String>,
) -> Option<ParsedLogs> {
    let (log, mut prints) = (test_run.output.json(), test_run.output.lines());
    let mut logs = match parse_all(&[(test, &log)], None) {
        Err(ReplayError::Line { line, problem, .. }) => {
            notes.push(format!("The servers are shown only until {problem}"));
            let before: String = log.split_inclusive('\n').take(line - 1).collect();
            parse_all(&[(test, &before)], None).ok()?
        }
        whole => whole.ok()?,
    };
    prints.push(RecordedPrint::new(
        test_run.output.now,
        usize::MAX,
        None,
        failure::sentence(test_run),
    ));
    for print in prints.iter_mut().filter(|print| print.node.is_none()) {
        print.text.insert_str(0, "Test: ");
    }
    let run = &mut logs.runs[0];
    run.prints
        .extend(observations(test_run, explanation).chain(prints));
    run.prints.sort_by_key(|print| (print.after, print.at));
    run.goes_on = true;
    run.fails_at = (test_run.end != GoTestOutcome::Passed).then(|| {
        explanation
            .harm
            .as_ref()
            .map_or(test_run.output.now, finding::GoLabViolation::at)
    });
    Some(logs)
}
