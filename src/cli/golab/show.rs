//! `raft-play golab show`: one run of a test, on the screen or as text.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_labs::golab::finding::FailureExplanation;
use raft_play_labs::golab::output::GoHookObservation;
use raft_play_labs::golab::run::{GoTestOutcome, TestRun};
use raft_play_labs::golab::{CompiledGoLab, GoFieldProbeReport, GoLabError, failure, finding};
use raft_play_labs::replay::ReplayError;
use raft_play_labs::replay::logs::{ParsedLogs, parse_log_texts};
use raft_simulator::playground::{RecordedPrint, RecordedRaftMistake, node_names};

use super::super::Format;
use super::super::progress::run_showing_elapsed_time;
use super::super::replay::{ReplayArgs, replay_parsed_logs};
use super::{GoFieldNameHints, find_matching_tests, format_show_command};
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

/// Runs one test with one seed, and replays it on the screen or prints it in `--format`.
pub(super) fn show_test_run(
    lab: CompiledGoLab<'_>,
    args: &ShowArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let test = find_single_test(&lab, &args.run)?;
    if !lab.is_raft() {
        let run = run_showing_elapsed_time("running", || lab.run_test(&test, args.seed, None))?;
        return print_run_without_replay(&run, &test, args, out);
    }

    let probe = lab.run_probe_to_infer_fields(&args.hints.map, false);
    let run = run_showing_elapsed_time("running", || {
        lab.run_test_with_log(&test, args.seed, probe.as_ref().ok())
    })?;
    if run.output.collect_json_lines().is_empty() {
        return print_run_without_replay(&run, &test, args, out);
    }

    let files_note = keep_written_files(&run)?;
    drop(lab);
    if run.outcome == GoTestOutcome::Interrupted {
        return Err(CliError::Interrupted);
    }

    // Convert the run to a log that `replay` can show.
    let verdict = format!(
        "{test} with seed {}: {}",
        args.seed,
        failure::describe_outcome(&run)
    );
    let explanation = finding::explain_failure(&run);
    let is_compared_with_figure_2 = probe.is_ok();
    let mut notes = collect_notes(&run, &verdict, files_note.as_deref(), probe);
    let Some(mut logs) = build_replay_logs(&test, &run, &explanation, &mut notes) else {
        return Err(CliError::Usage(format!("no server has started. {verdict}")));
    };
    logs.seed = args.seed;
    logs.runs[0].is_checked_against_figure_2 = is_compared_with_figure_2;

    let replay_args = ReplayArgs {
        file: args.folder.clone(),
        more: Vec::new(),
        run: None,
        mapping: None,
        format: args.format,
        all: args.all,
    };
    let command = format_show_command(&args.folder, &test, args.seed, &args.hints);
    let replay_exit_code = replay_parsed_logs(logs, &replay_args, &command, &notes, out)?;

    if args.format == Some(Format::Text) {
        // In reverse order, so that the verdict is the last line.
        for note in notes.iter().rev() {
            writeln!(out, "{note}")?;
        }
    } else if args.format.is_none()
        && let Some(files_note) = files_note
    {
        writeln!(out, "{files_note}")?;
    }

    if args.format.is_some() && run.outcome != GoTestOutcome::Passed {
        return Ok(ExitCode::FAILURE);
    }
    Ok(replay_exit_code)
}

/// Returns the only test that matches `pattern`, or else the one with exactly this name.
fn find_single_test(lab: &CompiledGoLab<'_>, pattern: &str) -> Result<String, CliError> {
    match &find_matching_tests(lab, pattern)?[..] {
        [test] => Ok(test.clone()),
        tests if tests.iter().any(|test| test == pattern) => Ok(pattern.to_owned()),
        tests => Err(CliError::Usage(format!(
            "--run must name one test: {}",
            tests.join(", ")
        ))),
    }
}

/// Returns the notes that accompany the replay. The first one is the verdict.
fn collect_notes(
    run: &TestRun,
    verdict: &str,
    files_note: Option<&str>,
    probe: Result<GoFieldProbeReport, GoLabError>,
) -> Vec<String> {
    let mut headline = verdict.to_owned();
    let has_passed = run.outcome == GoTestOutcome::Passed;
    if has_passed
        && run
            .output
            .collect_violations()
            .iter()
            .any(|violation| !violation.is_doubtful)
    {
        headline += ". A broken rule is still a mistake, which another run can turn into a failure";
    }

    let mut notes = vec![headline];
    if let Some(files_note) = files_note {
        notes.push(files_note.to_owned());
    }
    match probe {
        Ok(probe) => {
            notes.extend(probe.warnings);
            notes.extend(
                probe
                    .unchecked
                    .iter()
                    .map(|check| format!("Not checked: {check}")),
            );
        }
        Err(problem) => notes.push(format!("Only prints and crashes are shown: {problem}")),
    }
    notes.push("S1 is your server 0, S2 is your server 1, and so on".to_owned());
    notes
}

/// Prints the output and the verdict of a run that has no server states to replay. Either it
/// belongs to a later lab, or it has started no server.
fn print_run_without_replay(
    run: &TestRun,
    test: &str,
    args: &ShowArgs,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let verdict = failure::describe_outcome(run);
    let details = finding::explain_failure(run).lines;
    if args.format == Some(Format::Json) {
        let json = serde_json::json!({"message": verdict, "details": details});
        writeln!(out, "{json}")?;
    } else {
        for line in run.output.collect_printed_lines() {
            writeln!(out, "{:>9}  {}", line.at, line.text)?;
        }

        let files_note = keep_written_files(run)?;
        for line in details {
            writeln!(out, "{line}")?;
        }
        if let Some(files_note) = files_note {
            writeln!(out, "{files_note}")?;
        }
        writeln!(out, "{test} with seed {}: {verdict}", args.seed)?;
    }

    match run.outcome {
        GoTestOutcome::Passed => Ok(ExitCode::SUCCESS),
        GoTestOutcome::Interrupted => Err(CliError::Interrupted),
        _ => Ok(ExitCode::FAILURE),
    }
}

/// Copies the files that the run has written to a permanent folder. Returns a note that names the
/// folder, or `None` if there are no such files.
fn keep_written_files(run: &TestRun) -> Result<Option<String>, CliError> {
    let Some(folders) = &run.changed_folders else {
        return Ok(None);
    };
    let folder = folders.save_written_files()?;
    Ok(folder.map(|folder| format!("The files that this run has written are in {}", folder.display())))
}

/// Converts a test run to a log that `replay` can show. Returns `None` if it can't be parsed.
fn build_replay_logs(
    test: &str,
    test_run: &TestRun,
    explanation: &FailureExplanation,
    notes: &mut Vec<String>,
) -> Option<ParsedLogs> {
    let mut logs = parse_valid_log_prefix(test, &test_run.output.collect_json_lines(), notes)?;

    let run = &mut logs.runs[0];
    run.prints.extend(collect_story_prints(test_run, explanation));
    run.prints.sort_by_key(|print| (print.after, print.at));
    run.continues_after_violation = true;
    run.fails_at = if test_run.outcome == GoTestOutcome::Passed {
        None
    } else if let Some(harm) = &explanation.harm {
        Some(harm.time())
    } else {
        Some(test_run.output.now)
    };
    Some(logs)
}

/// Parses a log up to the first state that no Raft server can have. If there is such a state, adds
/// a note about it.
fn parse_valid_log_prefix(test: &str, log: &str, notes: &mut Vec<String>) -> Option<ParsedLogs> {
    match parse_log_texts(&[(test, log)], None) {
        Err(ReplayError::Line { line, problem, .. }) => {
            notes.push(format!("The servers are shown only until {problem}"));
            let valid_lines: String = log.split_inclusive('\n').take(line - 1).collect();
            parse_log_texts(&[(test, &valid_lines)], None).ok()
        }
        result => result.ok(),
    }
}

/// Returns the lines that a test run adds to the Story: the observations of our hooks, the
/// explanation of a failure, the run's printed output, and the verdict.
fn collect_story_prints(run: &TestRun, explanation: &FailureExplanation) -> Vec<RecordedPrint> {
    let print_at_end = |text| RecordedPrint::new(run.output.now, usize::MAX, None, text);

    let mut prints = Vec::new();
    for (time, steps_before, observation) in run.output.parse_hook_observations() {
        if let Some(print) = observation_to_print(observation, time, steps_before) {
            prints.push(print);
        }
    }
    for line in &explanation.lines {
        prints.push(print_at_end(line.trim().to_owned()));
    }

    // Output that comes from no server is attributed to the test.
    let mut output = run.output.collect_printed_lines();
    output.push(print_at_end(failure::describe_outcome(run)));
    for print in output.iter_mut().filter(|print| print.node.is_none()) {
        print.text.insert_str(0, "Test: ");
    }
    prints.extend(output);
    prints
}

/// Converts an observation of our hooks to a line of the Story, or `None` if it is not shown.
fn observation_to_print(
    observation: GoHookObservation,
    time: VirtualTime,
    steps_before: usize,
) -> Option<RecordedPrint> {
    let new_print = |node, text| RecordedPrint::new(time, steps_before, node, text);
    match observation {
        GoHookObservation::Seen(text) => Some(new_print(None, text)),
        GoHookObservation::Unchecked(check) => Some(new_print(None, format!("Not checked: {check}"))),
        GoHookObservation::Network(reachable) => {
            let reachable = reachable
                .into_iter()
                .map(|(id, group)| (NodeId::new(id), group))
                .collect();
            let print = new_print(None, format_connected_groups(&reachable));
            Some(print.with_network(reachable))
        }
        GoHookObservation::Broken(violation) if !violation.is_doubtful => {
            let wrong_step = violation.step_rule().map(RecordedRaftMistake::WrongStep);
            let channel_violation = violation
                .apply_channel_property()
                .map(RecordedRaftMistake::Violation);
            let mistake = wrong_step.or(channel_violation)?;
            let print = new_print(Some(NodeId::new(violation.server)), violation.sentence);
            Some(mistake.attach_to(print))
        }
        _ => None,
    }
}

/// Lists each distinct group of connected servers, e.g. `Test: connected are S1 | S2`.
fn format_connected_groups(reachable: &BTreeMap<NodeId, BTreeSet<NodeId>>) -> String {
    let groups: BTreeSet<&BTreeSet<NodeId>> = reachable.values().collect();
    let group_names: Vec<String> = groups.into_iter().map(node_names).collect();
    format!("Test: connected are {}", group_names.join(" | "))
}
