//! `raft-play replay`: shows the log of another implementation of Raft.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::{Arc, LazyLock};

use raft_consensus::types::VirtualTime;
use raft_play_labs::output;
use raft_play_labs::replay::Mapping;
use raft_play_labs::replay::logs::{LoggedRun, ParsedLogs, read_log_files};
use raft_play_labs::replay::suspicion::{DoubtfulViolation, RunBoundaryAmbiguity};
use raft_simulator::check::Property;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::playground::{
    Cause, HostKind, MachineVtable, ProgramSource, RecordedPrint, RecordedServers, RecordedStep, Recording,
    Simulation, Unknown, Weight,
};
use regex::{Captures, Regex};
use serde::Serialize;

use super::Format;
use super::report::RunReport;
use super::run::{print_story_line, terminal_columns};
use super::start::{self, StartedCluster, WorldSource};
use crate::error::CliError;
use crate::words::quote_for_shell;

/// Options for showing a log.
#[derive(Clone, Debug, clap::Args)]
pub struct ReplayArgs {
    /// The log: one line per event. `-` reads standard input
    #[arg(value_name = "TRACE")]
    pub file: PathBuf,
    /// Logs of other servers of the same cluster
    #[arg(value_name = "MORE")]
    pub more: Vec<PathBuf>,
    /// Only this run, if the log has several [default on the screen: the first with a violation]
    #[arg(long, value_name = "N")]
    pub run: Option<usize>,
    /// File with regular expressions that translate the lines of the log
    #[arg(long, value_name = "FILE.ron")]
    pub mapping: Option<PathBuf>,
    /// Print the events as text, or one JSON object at the end. Without it, the screen opens
    #[arg(long, value_enum)]
    pub format: Option<Format>,
    /// Also print heartbeats and their effects
    #[arg(long)]
    pub all: bool,
}

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play replay trace.ndjson                    on the screen
  raft-play replay trace.ndjson --format text      as text: the events, and what is wrong
  raft-play replay n1.log n2.log n3.log            plain logs of etcd, hashicorp/raft or raft-rs
  raft-play replay test.log --mapping dprintf.ron  any other log, with regular expressions

A trace has one line per event, with the words of docs/PROTOCOL.md:
  {\"time\": 0.21, \"server\": 2, \"event\": \"election_timeout\",
   \"state\": {\"role\": \"candidate\", \"currentTerm\": 1, \"votedFor\": 2}}
Traces of etcd/raft work, too. docs/REPLAY.md describes both, and the mapping.

Exit codes:
  0  No guarantee was violated.
  1  A guarantee was violated.
  2  A file can't be read.
  3  The logs do not say enough to decide.";

/// The guarantees that can be checked in a complete log.
const CHECKS: [Property; 12] = [
    Property::ElectionSafety,
    Property::LeaderAppendOnly,
    Property::LogMatching,
    Property::LeaderCompleteness,
    Property::StateMachineSafety,
    Property::VoteUnique,
    Property::TermMonotonic,
    Property::DurableBeforeSent,
    Property::AcknowledgedDurable,
    Property::CommitOnDurableQuorum,
    Property::SnapshotEqualsPrefix,
    Property::IndexOrder,
];

/// A library's text log gets a verdict only if at least this many events have a known term.
const EVENTS_WITH_TERM_MIN: usize = 3;

/// The exit code if the logs do not say enough for a verdict.
const EXIT_CODE_UNKNOWN: u8 = 3;

/// Reads log files, and shows them on the screen or prints their events.
pub(super) fn replay_log_files(args: &ReplayArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let mapping = args.mapping.as_deref().map(Mapping::read).transpose()?;
    let paths = [std::slice::from_ref(&args.file), &args.more].concat();
    let logs = read_log_files(&paths, mapping.as_ref())?;

    let command = format!("raft-play replay {}", quote_for_shell(&args.file));
    replay_parsed_logs(logs, args, &command, &[], out)
}

/// Shows parsed logs on the screen, or prints them if `args` has a format.
///
/// The screen shows `notes` before its other remarks. If it can't open, the error suggests
/// running `command` with `--format text`.
pub(super) fn replay_parsed_logs(
    mut logs: ParsedLogs,
    args: &ReplayArgs,
    command: &str,
    notes: &[String],
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let runs = std::mem::take(&mut logs.runs);
    let run_count = runs.len();
    let mut reports = Vec::new();
    for (run_number, run) in (1..).zip(runs) {
        if args.run.is_none_or(|selected| selected == run_number) {
            reports.push(ReplayReport::prepare_for_replay(
                run, run_number, run_count, &logs,
            )?);
        }
    }
    if reports.is_empty() {
        return Err(CliError::Usage(format!(
            "--run: the log has {}, from 1",
            format_count(run_count, "run", "runs")
        )));
    }

    let Some(format) = args.format else {
        return show_on_screen(&reports, logs.seed, command, notes);
    };
    let mut has_violation = false;
    for report in &reports {
        has_violation |= replay_and_print_run(args, report, format, out)?;
    }

    if has_violation {
        Ok(ExitCode::FAILURE)
    } else if reports
        .iter()
        .any(|report| report.reason_for_no_verdict().is_some())
    {
        Ok(ExitCode::from(EXIT_CODE_UNKNOWN))
    } else {
        Ok(ExitCode::SUCCESS)
    }
}

/// One run of a log, with everything that could not be parsed or checked.
#[derive(Serialize)]
struct ReplayReport<'a> {
    #[serde(skip)]
    recording: Arc<Recording>,
    #[serde(skip)]
    servers: ReplayedCluster,
    /// True if the replay continues after a violation.
    #[serde(skip)]
    goes_on: bool,
    /// Number of this run, from 1.
    run: usize,
    /// Number of runs in the log.
    runs: usize,
    title: Option<String>,
    /// The names that the log uses for S1, S2 and so on. Empty if they are 1, 2 and so on.
    names: Vec<String>,
    events: usize,
    /// The numbers of the lines without an event, by file name.
    skipped_lines: BTreeMap<&'a str, &'a [usize]>,
    unknown_fields: &'a BTreeSet<String>,
    /// Parts of the state that are unknown in at least one event.
    unknown_state: Vec<&'static str>,
    /// Checks that were off for all events.
    disabled_checks: Vec<Property>,
    /// Checks that were off for some events.
    partial_checks: Vec<Property>,
    compared_with_figure_2: bool,
    /// A violation that may come from misreading the log. The run ends before it.
    suspicion: Option<DoubtfulViolation>,
    /// Why it is unclear which events belong to the run, if that affects the verdict.
    #[serde(skip)]
    dispute: Option<RunBoundaryAmbiguity>,
    /// True if a library's text log says too little for "no violation" to mean anything.
    #[serde(skip)]
    is_thin: bool,
}

impl<'a> ReplayReport<'a> {
    /// Prepares a run for replay, and works out what can be checked in it.
    fn prepare_for_replay(
        mut run: LoggedRun,
        run_number: usize,
        run_count: usize,
        logs: &'a ParsedLogs,
    ) -> Result<Self, CliError> {
        // Count the events before the run is truncated.
        let events = run.recording.steps.len();
        let events_with_term = run.recording.steps.iter().filter(|step| !step.unknown.term);
        let is_thin = run.is_library_log && events_with_term.count() < EVENTS_WITH_TERM_MIN;

        let suspicion = truncate_at_doubtful_violation(&mut run)?;
        // A run that continues past a stray title lacks no event, so it can't hide a violation.
        let dispute = run.dispute.filter(|dispute| match dispute {
            RunBoundaryAmbiguity::Boundaries { .. } => true,
            RunBoundaryAmbiguity::StrayTitle { .. } => suspicion.is_some(),
        });

        let recording = Arc::new(run.recording);
        let coverage = CheckCoverage::measure(&recording, run.is_checked_against_figure_2);
        let unknown_parts = recording.steps.iter().map(|step| step.unknown);
        let unknown_state = unknown_parts.fold(Unknown::default(), Unknown::or).names();
        let skipped_lines = logs
            .skipped_lines_by_file
            .iter()
            .filter(|(_, lines)| !lines.is_empty())
            .map(|(file, lines)| (file.as_str(), lines.as_slice()))
            .collect();

        Ok(Self {
            run: run_number,
            runs: run_count,
            title: run.title,
            names: run.names,
            events,
            skipped_lines,
            unknown_fields: &logs.unknown_fields,
            unknown_state,
            disabled_checks: coverage.disabled,
            partial_checks: coverage.partial,
            compared_with_figure_2: recording.is_complete || run.is_checked_against_figure_2,
            servers: ReplayedCluster {
                fails_at: run.fails_at,
                ..ReplayedCluster::new(&recording, run.prints)
            },
            recording,
            goes_on: run.continues_after_violation,
            suspicion,
            dispute,
            is_thin,
        })
    }

    /// Returns why the run has no verdict even if it shows no violation, e.g. `no check could run`.
    fn reason_for_no_verdict(&self) -> Option<String> {
        if let Some(dispute) = &self.dispute {
            Some(dispute.to_string())
        } else if let Some(suspicion) = &self.suspicion {
            Some(suspicion.doubt.to_string())
        } else if self.disabled_checks.len() == CHECKS.len() {
            Some("no check could run".to_owned())
        } else if self.is_thin {
            Some(format!("fewer than {EVENTS_WITH_TERM_MIN} events have a term"))
        } else {
            None
        }
    }

    /// Returns e.g. `run 2 of 3`, followed by the run's title. `None` if the log has only one run.
    fn format_heading(&self) -> Option<String> {
        if self.runs <= 1 {
            return None;
        }

        let title_suffix = match &self.title {
            Some(title) => format!(": {title}"),
            None => String::new(),
        };
        Some(format!("run {} of {}{title_suffix}", self.run, self.runs))
    }

    /// Returns lines that say what was read, skipped and not checked, e.g.
    /// `read: 120 events of 3 servers`.
    fn format_coverage_remarks(&self) -> Vec<String> {
        let mut remarks = Vec::new();
        if let Some(suspicion) = &self.suspicion {
            for line in &suspicion.lines {
                remarks.push(format!("line {}: {}", line.line, line.text));
            }
            remarks.push("not checked: the events after these lines".to_owned());
        }

        remarks.push(format!(
            "read: {} of {}",
            format_count(self.events, "event", "events"),
            format_count(self.recording.servers, "server", "servers")
        ));
        for (file, lines) in &self.skipped_lines {
            remarks.push(format!(
                "skipped in {file}: {}",
                output::format_line_numbers(lines)
            ));
        }

        let ignored_fields: Vec<String> = self
            .unknown_fields
            .iter()
            .map(|name| name.escape_debug().to_string())
            .collect();
        if !ignored_fields.is_empty() {
            remarks.push(format!("ignored fields: {}", ignored_fields.join(", ")));
        }
        if !self.unknown_state.is_empty() {
            remarks.push(format!("not always known: {}", self.unknown_state.join(", ")));
        }

        let partly_checked: Vec<&str> = self.partial_checks.iter().map(|check| check.title()).collect();
        if !partly_checked.is_empty() {
            remarks.push(format!(
                "checked only when the facts were known: {}",
                partly_checked.join(", ")
            ));
        }

        let mut unchecked: Vec<&str> = self.disabled_checks.iter().map(|check| check.title()).collect();
        if !self.compared_with_figure_2 {
            unchecked.push("the steps of Figure 2");
        }
        if !unchecked.is_empty() {
            remarks.push(format!("not checked: {}", unchecked.join(", ")));
        }
        remarks
    }

    /// Replaces `S1`, `S2` and so on in a sentence with the names that the log uses. A name that is
    /// a number keeps the `S`, so `S1` can become `S0` or `node-a`.
    fn substitute_server_names(&self, sentence: &str) -> String {
        static SERVER: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"\bS([1-9][0-9]?)\b").expect("a valid pattern"));

        let name_in_log = |captures: &Captures<'_>| {
            let id = captures[1].parse::<usize>().ok();
            match id.and_then(|id| self.names.get(id - 1)) {
                Some(name) if name.parse::<u64>().is_ok() => format!("S{name}"),
                Some(name) => name.clone(),
                None => captures[0].to_owned(),
            }
        };
        SERVER.replace_all(sentence, name_in_log).into_owned()
    }
}

/// The checks that a log lacks the facts for.
#[derive(Default)]
struct CheckCoverage {
    /// Checks that can run at no step.
    disabled: Vec<Property>,
    /// Checks that can run at some steps, but not at all of them.
    partial: Vec<Property>,
}

impl CheckCoverage {
    /// Finds the checks that can't run at every step. `is_compared_with_figure_2` is true if the
    /// source of the log has already compared the steps with Figure 2.
    fn measure(recording: &Recording, is_compared_with_figure_2: bool) -> Self {
        let mut first_line_by_server = BTreeMap::new();
        for step in &recording.steps {
            first_line_by_server.entry(step.node).or_insert(step.line);
        }

        // Without all messages, it is unknown what a server had to save before it restarted.
        let can_check_step = |check: Property, step: &RecordedStep| {
            let is_restart =
                matches!(step.cause, Cause::Start) && first_line_by_server[&step.node] != step.line;
            let needs_saved_state = matches!(check, Property::TermMonotonic | Property::VoteUnique);
            let lacks_saved_state = is_restart && !recording.is_complete;
            recording.checks(check, step) && !(needs_saved_state && lacks_saved_state)
        };

        let mut coverage = Self::default();
        for check in CHECKS {
            // The source's comparison with Figure 2 includes what the servers save.
            let is_durability_check =
                matches!(check, Property::DurableBeforeSent | Property::AcknowledgedDurable);
            if is_durability_check && is_compared_with_figure_2 {
                continue;
            }

            let checked_steps = recording
                .steps
                .iter()
                .filter(|step| can_check_step(check, step))
                .count();
            if checked_steps == 0 {
                coverage.disabled.push(check);
            } else if checked_steps < recording.steps.len() {
                coverage.partial.push(check);
            }
        }
        coverage
    }
}

/// If the first violation in a run may come from misreading the log, ends the run before it, and
/// adds a line about the suspicion. Returns that violation.
fn truncate_at_doubtful_violation(run: &mut LoggedRun) -> Result<Option<DoubtfulViolation>, CliError> {
    // A log can be misread if it is the free text of a Raft library, or if its files disagree about
    // where a run begins.
    let may_be_misread = run.is_library_log || run.dispute.is_some();
    if !may_be_misread {
        return Ok(None);
    }

    // Replay a copy of the run up to its first violation.
    let recording = Recording {
        name: String::new(),
        steps: run.recording.steps.clone(),
        ..run.recording
    };
    let cluster = ReplayedCluster::new(&Arc::new(recording), Vec::new());
    let mut world = cluster.start_simulation()?.world;
    world.keep_no_records();
    world.run_until(cluster.end);

    let Some(violation) = world.violation() else {
        return Ok(None);
    };
    let Some(suspicion) = run.find_doubt_about_violation(violation, world.now()) else {
        return Ok(None);
    };

    run.recording.steps.truncate(suspicion.step);
    run.prints.retain(|print| print.after < suspicion.step);
    run.prints.push(RecordedPrint::new(
        world.now(),
        suspicion.step,
        None,
        format!("Suspected, but not certain: {}", suspicion.detail),
    ));
    Ok(Some(suspicion))
}

/// The servers of a log, ready to be replayed.
pub(super) struct ReplayedCluster {
    pub(super) source: Arc<dyn ProgramSource>,
    server_count: u64,
    /// Time of the last step or printed line.
    end: VirtualTime,
    /// See [`LoggedRun::fails_at`].
    #[cfg_attr(
        not(feature = "tui"),
        expect(dead_code, reason = "only the screen stops there")
    )]
    pub(super) fails_at: Option<VirtualTime>,
}

impl ReplayedCluster {
    pub(super) fn new(recording: &Arc<Recording>, prints: Vec<RecordedPrint>) -> Self {
        let last_step_time = recording.steps.last().map(|step| step.at);
        let last_print_time = prints.last().map(|print| print.at);
        Self {
            source: RecordedServers(Arc::clone(recording)).printing(prints.into()),
            server_count: recording.servers,
            end: last_step_time.max(last_print_time).unwrap_or_default(),
            fails_at: None,
        }
    }

    /// Starts a simulated cluster whose servers repeat the steps of the log.
    fn start_simulation(&self) -> Result<StartedCluster, CliError> {
        let source = WorldSource::fresh(self.server_count, 0);
        start::start_cluster(
            MachineVtable::key_value(),
            source,
            Some(&*self.source),
            HostKind::Inline,
            None,
        )
    }

    /// Replays the log up to its first violation, or to its end. Returns the time at which the
    /// replay stopped, and whether there is a violation.
    #[cfg(feature = "tui")]
    pub(super) fn run_to_first_violation(&self) -> Result<(VirtualTime, bool), CliError> {
        let mut world = self.start_simulation()?.world;
        world.keep_no_records();
        // Time stops at a violation.
        world.run_until(self.end);
        Ok((world.now(), world.violation().is_some()))
    }
}

/// Replays a run, and prints it in `format`. Returns true if it violates a guarantee.
///
/// The replay stops at the first violation, unless [`ReplayReport::goes_on`] is set.
fn replay_and_print_run(
    args: &ReplayArgs,
    report: &ReplayReport<'_>,
    format: Format,
    out: &mut impl Write,
) -> Result<bool, CliError> {
    let StartedCluster {
        mut world,
        mut narrator,
        ..
    } = report.servers.start_simulation()?;
    let min_weight = if args.all { Weight::Routine } else { Weight::Step };
    let columns = terminal_columns();

    if format == Format::Json {
        world.keep_no_records();
    } else if let Some(heading) = report.format_heading() {
        writeln!(out, "{heading}")?;
    }

    let mut is_running = true;
    while is_running {
        if report.goes_on {
            world.go_on();
        }
        let has_next_event = world
            .next_event_at()
            .is_some_and(|time| time <= report.servers.end);
        is_running = if has_next_event { world.step() } else { false };

        for record in world.drain_records() {
            if let Some(mut line) = narrator.tell(&record)
                && line.weight >= min_weight
                && format == Format::Text
            {
                if !report.names.is_empty() {
                    line.long = report.substitute_server_names(&line.long);
                }
                print_story_line(out, &line, columns)?;
            }
        }
    }

    match format {
        Format::Json => write_json_verdict(report, &mut world, out)?,
        Format::Text => write_text_verdict(report, &world, out)?,
    }
    Ok(!world.violations().is_empty())
}

/// Prints the final state, the report and the verdict of a replayed run as one JSON object.
fn write_json_verdict(
    report: &ReplayReport<'_>,
    world: &mut Simulation,
    out: &mut impl Write,
) -> io::Result<()> {
    /// The whole JSON object.
    #[derive(Serialize)]
    struct Whole<'a> {
        #[serde(flatten)]
        report: RunReport,
        #[serde(flatten)]
        reading: &'a ReplayReport<'a>,
        verdict: &'static str,
    }

    let verdict = if !world.violations().is_empty() {
        "violation"
    } else if report.reason_for_no_verdict().is_some() {
        "unknown"
    } else {
        "no violation"
    };
    let snapshot = world.snapshot();
    let run_report = RunReport::new(
        world.machine_vtable(),
        &snapshot,
        (world.violations(), world.wrong_steps()),
        world.requests(),
    );

    let json = Whole {
        report: run_report,
        reading: report,
        verdict,
    };
    serde_json::to_writer(&mut *out, &json)?;
    writeln!(out)
}

/// Prints the verdict of a replayed run, e.g. `end: 1 violated guarantee`, and the remarks.
fn write_text_verdict(report: &ReplayReport<'_>, world: &Simulation, out: &mut impl Write) -> io::Result<()> {
    let verdict = if world.violations().is_empty()
        && let Some(reason) = report.reason_for_no_verdict()
    {
        format!("unknown, because {reason}")
    } else {
        let mut counts = vec![format_count(
            world.violations().len(),
            "violated guarantee",
            "violated guarantees",
        )];
        if report.compared_with_figure_2 {
            counts.push(format_count(
                world.wrong_steps().len(),
                "wrong step",
                "wrong steps",
            ));
        }
        counts.join(", ")
    };
    writeln!(out, "{:>9}  end: {verdict}", world.now())?;

    let mut remarks = report.format_coverage_remarks();
    if world.now() < report.servers.end {
        remarks.push("not checked: the events after the violation".to_owned());
    }
    for remark in remarks {
        writeln!(out, "           {remark}")?;
    }
    Ok(())
}

/// Opens the screen with the first run that has a violation, or else with the first run.
#[cfg(feature = "tui")]
fn show_on_screen(
    reports: &[ReplayReport<'_>],
    seed: u64,
    command: &str,
    notes: &[String],
) -> Result<ExitCode, CliError> {
    use clap::Parser as _;

    let has_violation =
        |report: &&ReplayReport<'_>| matches!(report.servers.run_to_first_violation(), Ok((_, true)));
    let report = match reports {
        [only_report] => only_report,
        _ => reports.iter().find(has_violation).unwrap_or(&reports[0]),
    };

    // Parse a minimal command line to get the defaults of all other options.
    let server_count = report.recording.servers.to_string();
    let defaults = super::CommandLine::try_parse_from([
        "raft-play",
        "--nodes",
        &server_count,
        "--seed",
        &seed.to_string(),
    ])
    .map_err(|error| CliError::Usage(error.to_string()))?;
    let screen_args = super::ScreenArgs {
        replay: Some(Arc::clone(&report.recording)),
        replay_notes: notes
            .iter()
            .cloned()
            .chain(format_screen_remarks(report))
            .collect(),
        ..defaults.screen
    };

    super::screen::show_replay(&screen_args, &report.servers).map_err(|error| match error {
        CliError::Screen(_) => CliError::Usage(format!(
            "{error}\nTo print the events instead: {command} --format text"
        )),
        other => other,
    })
}

/// Returns the remarks that the screen shows about a run, e.g. `S1 is node-a, S2 is node-b`.
#[cfg(feature = "tui")]
fn format_screen_remarks(report: &ReplayReport<'_>) -> Vec<String> {
    let mut remarks = Vec::new();
    if !report.names.is_empty() {
        let names: Vec<_> = (1..)
            .zip(&report.names)
            .map(|(id, name)| format!("S{id} is {name}"))
            .collect();
        remarks.push(names.join(", "));
    }
    if let Some(heading) = report.format_heading() {
        remarks.push(format!("{heading}. --run shows another"));
    }
    if let Some(dispute) = &report.dispute {
        remarks.push(dispute.to_string());
    }
    remarks.extend(report.format_coverage_remarks());
    remarks
}

#[cfg(not(feature = "tui"))]
fn show_on_screen(_: &[ReplayReport<'_>], _: u64, _: &str, _: &[String]) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}
