//! `raft-play replay`: shows the log of another implementation of Raft.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::{Arc, LazyLock};

use raft_consensus::types::VirtualTime;
use raft_play_labs::__private::output;
use raft_play_labs::__private::replay::{
    DoubtfulViolation, LoggedRun, ParsedLogs, RunBoundaryAmbiguity, read_all,
};
use raft_play_labs::replay::Mapping;
use raft_server::machine::KeyValue;
use raft_simulator::__private::MachineVtable;
use raft_simulator::check::Property;
use raft_simulator::playground::{
    Cause, HostKind, ProgramSource, RecordedPrint, RecordedServers, RecordedStep, Recording, Unknown, Weight,
};
use regex::{Captures, Regex};
use serde::Serialize;

use super::Format;
use super::report::RunReport;
use super::run::{print_line, terminal_columns};
use super::start::{self, StartedCluster, WorldSource};
use crate::error::CliError;
use crate::words::{counted, shell_word};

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

/// The guarantees that a log can show, if it is complete.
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

/// Minimum number of events with a known term, for a verdict on the text log of a library.
const TERMS_MIN: usize = 3;

/// Shows a log on the screen, or prints its events.
pub(super) fn replay(args: &ReplayArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let mapping = args.mapping.as_deref().map(Mapping::read).transpose()?;
    let paths = [std::slice::from_ref(&args.file), &args.more].concat();
    let again = format!("raft-play replay {}", shell_word(&args.file));
    present(read_all(&paths, mapping.as_ref())?, (args, &again), &[], out)
}

/// Shows what was read. `again` is the command, and `notes` come first on the screen.
pub(super) fn present(
    mut logs: ParsedLogs,
    (args, again): (&ReplayArgs, &str),
    notes: &[String],
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let count = logs.runs.len();
    let runs = (1..)
        .zip(std::mem::take(&mut logs.runs))
        .filter(|(number, _)| args.run.is_none_or(|run| run == *number));
    let runs: Vec<_> = runs
        .map(|(number, run)| ReplayReport::of((number, count), run, &logs))
        .collect::<Result<_, _>>()?;
    if runs.is_empty() {
        return Err(CliError::Usage(format!(
            "--run: the log has {}, from 1",
            counted(count, "run")
        )));
    }
    let Some(format) = args.format else {
        return show((again, logs.seed), &runs, notes);
    };
    let mut is_sound = true;
    for run in &runs {
        is_sound &= print(args, run, format, out)?;
    }
    Ok(match is_sound {
        false => ExitCode::FAILURE,
        true if runs.iter().any(|run| run.uncertainty().is_some()) => ExitCode::from(3),
        true => ExitCode::SUCCESS,
    })
}

/// A run, and what could not be read or checked.
#[derive(Serialize)]
struct ReplayReport<'a> {
    #[serde(skip)]
    recording: Arc<Recording>,
    #[serde(skip)]
    servers: ReplayedCluster,
    #[serde(skip)]
    goes_on: bool,
    /// From 1.
    run: usize,
    runs: usize,
    title: Option<String>,
    /// The names of the servers 1, 2 and so on in the log, if they have others.
    names: Vec<String>,
    events: usize,
    skipped_lines: BTreeMap<&'a str, &'a [usize]>,
    unknown_fields: &'a BTreeSet<String>,
    /// Parts of the state that are unknown at some event.
    unknown_state: Vec<&'static str>,
    disabled_checks: Vec<Property>,
    /// Checks that were off for some events.
    partial_checks: Vec<Property>,
    compared_with_figure_2: bool,
    /// The run ends before it.
    suspicion: Option<DoubtfulViolation>,
    /// Why the files leave open which events belong to the run, if that affects the verdict.
    #[serde(skip)]
    dispute: Option<RunBoundaryAmbiguity>,
    /// True if the text log of a library says too little for "no violation" to mean something.
    #[serde(skip)]
    is_thin: bool,
}

impl<'a> ReplayReport<'a> {
    fn of((run, runs): (usize, usize), mut read: LoggedRun, logs: &'a ParsedLogs) -> Result<Self, CliError> {
        let events = read.recording.steps.len();
        let with_term = read.recording.steps.iter().filter(|step| !step.unknown.term);
        let is_thin = read.is_text && with_term.count() < TERMS_MIN;
        let suspicion = end_at_suspicion(&mut read)?;
        // A run that goes on past a stray title lacks no event, so it can't hide a violation.
        let dispute = read.dispute.take().filter(|dispute| match dispute {
            RunBoundaryAmbiguity::Boundaries { .. } => true,
            RunBoundaryAmbiguity::StrayTitle { .. } => suspicion.is_some(),
        });

        let LoggedRun {
            title,
            recording,
            names,
            prints,
            goes_on,
            is_compared,
            fails_at,
            ..
        } = read;
        let recording = Arc::new(recording);
        // Without all messages, it is unknown what a server had to save before it restarted.
        let firsts: BTreeMap<_, _> = recording
            .steps
            .iter()
            .rev()
            .map(|step| (step.node, step.line))
            .collect();
        let is_excused = |check, step: &RecordedStep| {
            let is_restart = matches!(step.cause, Cause::Start) && firsts[&step.node] != step.line;
            is_restart
                && !recording.is_complete
                && matches!(check, Property::TermMonotonic | Property::VoteUnique)
        };
        // The source's comparison with Figure 2 includes the saves.
        let is_of_saves =
            |check| matches!(check, Property::DurableBeforeSent | Property::AcknowledgedDurable);
        let checked = CHECKS.map(|check| {
            (
                check,
                recording
                    .steps
                    .iter()
                    .filter(|step| recording.checks(check, step) && !is_excused(check, step))
                    .count(),
            )
        });
        let checks = |counts: std::ops::Range<usize>| {
            checked
                .iter()
                .filter(|(check, count)| counts.contains(count) && !(is_compared && is_of_saves(*check)))
                .map(|(check, _)| *check)
                .collect()
        };
        let skipped = logs.skipped.iter().filter(|(_, lines)| !lines.is_empty());
        Ok(Self {
            run,
            runs,
            title,
            names,
            events,
            skipped_lines: skipped.map(|(file, lines)| (&**file, &**lines)).collect(),
            unknown_fields: &logs.unknown_fields,
            unknown_state: recording
                .steps
                .iter()
                .map(|step| step.unknown)
                .fold(Unknown::default(), Unknown::or)
                .names(),
            disabled_checks: checks(0..1),
            partial_checks: checks(1..recording.steps.len()),
            compared_with_figure_2: recording.is_complete || is_compared,
            servers: ReplayedCluster {
                fails_at,
                ..ReplayedCluster::new(&recording, prints)
            },
            recording,
            goes_on,
            suspicion,
            dispute,
            is_thin,
        })
    }

    /// Says why a run without a violation still has no verdict.
    fn uncertainty(&self) -> Option<String> {
        if let Some(dispute) = &self.dispute {
            Some(dispute.to_string())
        } else if let Some(suspicion) = &self.suspicion {
            Some(suspicion.doubt.to_string())
        } else if self.disabled_checks.len() == CHECKS.len() {
            Some("no check could run".to_owned())
        } else {
            self.is_thin
                .then(|| format!("fewer than {TERMS_MIN} events have a term"))
        }
    }

    fn heading(&self) -> Option<String> {
        let title = self
            .title
            .as_ref()
            .map_or_else(String::new, |title| format!(": {title}"));
        (self.runs > 1).then(|| format!("run {} of {}{title}", self.run, self.runs))
    }

    /// Says what was read, what was skipped, and what was not checked.
    fn remarks(&self) -> Vec<String> {
        let list = |what: &str, names: Vec<&str>| {
            (!names.is_empty()).then(|| format!("{what}: {}", names.join(", ")))
        };
        let titles = |checks: &[Property]| checks.iter().map(|check| check.title()).collect::<Vec<_>>();
        let figure = (!self.compared_with_figure_2).then_some("the steps of Figure 2");
        let fields: Vec<String> = self
            .unknown_fields
            .iter()
            .map(|name| name.escape_debug().to_string())
            .collect();
        let quoted_lines = self.suspicion.iter().flat_map(|suspicion| &suspicion.lines);
        let mut remarks: Vec<_> = quoted_lines
            .map(|line| format!("line {}: {}", line.line, line.text))
            .collect();
        remarks.extend(
            self.suspicion
                .as_ref()
                .map(|_| "not checked: the events after these lines".to_owned()),
        );
        remarks.push(format!(
            "read: {} of {}",
            counted(self.events, "event"),
            counted(self.recording.servers, "server")
        ));
        remarks.extend(
            self.skipped_lines
                .iter()
                .map(|(file, lines)| format!("skipped in {file}: {}", output::lines(lines))),
        );
        remarks.extend(list(
            "ignored fields",
            fields.iter().map(String::as_str).collect(),
        ));
        remarks.extend(list("not always known", self.unknown_state.clone()));
        remarks.extend(list(
            "checked only when the facts were known",
            titles(&self.partial_checks),
        ));
        remarks.extend(list(
            "not checked",
            titles(&self.disabled_checks).into_iter().chain(figure).collect(),
        ));
        remarks
    }

    /// Gives the servers in a sentence their names in the log.
    fn named(&self, sentence: &str) -> String {
        static SERVER: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r"\bS([1-9][0-9]?)\b").expect("a valid pattern"));
        let name =
            |found: &Captures<'_>| match found[1].parse().ok().and_then(|id: usize| self.names.get(id - 1)) {
                Some(name) if name.parse::<u64>().is_ok() => format!("S{name}"),
                Some(name) => name.clone(),
                None => found[0].to_owned(),
            };
        SERVER.replace_all(sentence, name).into_owned()
    }
}

/// If the first violation in a run is not certain, ends the run before it, and tells the suspicion there.
fn end_at_suspicion(run: &mut LoggedRun) -> Result<Option<DoubtfulViolation>, CliError> {
    if !run.is_text && run.dispute.is_none() {
        return Ok(None);
    }
    let copy = Recording {
        name: String::new(),
        steps: run.recording.steps.clone(),
        ..run.recording
    };
    let servers = ReplayedCluster::new(&Arc::new(copy), Vec::new());
    let mut world = servers.begin()?.world;
    world.keep_no_records();
    world.run_until(servers.end);

    let Some(suspicion) = world
        .violation()
        .and_then(|found| run.find_suspicion(found, world.now()))
    else {
        return Ok(None);
    };

    let DoubtfulViolation { step, detail, .. } = &suspicion;
    run.recording.steps.truncate(*step);
    run.prints.retain(|print| print.after < *step);
    run.prints.push(RecordedPrint::new(
        world.now(),
        *step,
        None,
        format!("Suspected, but not certain: {detail}"),
    ));
    Ok(Some(suspicion))
}

/// The servers of a log, ready to be played.
pub(super) struct ReplayedCluster {
    pub(super) source: Arc<dyn ProgramSource>,
    count: u64,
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
        let ends = (
            recording.steps.last().map(|step| step.at),
            prints.last().map(|print| print.at),
        );
        Self {
            source: RecordedServers(Arc::clone(recording)).printing(prints.into()),
            count: recording.servers,
            end: ends.0.max(ends.1).unwrap_or_default(),
            fails_at: None,
        }
    }

    fn begin(&self) -> Result<StartedCluster<KeyValue>, CliError> {
        let source = WorldSource::fresh(self.count, 0);
        start::begin(
            MachineVtable::key_value(),
            source,
            Some(&*self.source),
            HostKind::Inline,
            None,
        )
    }

    /// Returns when the log first violates a guarantee or ends, and whether it violates one.
    #[cfg(feature = "tui")]
    pub(super) fn first_violation(&self) -> Result<(VirtualTime, bool), CliError> {
        let mut world = self.begin()?.world;
        world.keep_no_records();
        // Time stops at a violation.
        world.run_until(self.end);
        Ok((world.now(), world.violation().is_some()))
    }
}

/// Plays a run up to its first violation. Returns true if there is none.
fn print(
    args: &ReplayArgs,
    replay_report: &ReplayReport<'_>,
    format: Format,
    out: &mut impl Write,
) -> Result<bool, CliError> {
    #[derive(Serialize)]
    struct Whole<'a> {
        #[serde(flatten)]
        report: RunReport,
        #[serde(flatten)]
        reading: &'a ReplayReport<'a>,
        verdict: &'static str,
    }
    let StartedCluster {
        mut world,
        mut narrator,
        ..
    } = replay_report.servers.begin()?;
    let end = replay_report.servers.end;
    let least = if args.all { Weight::Routine } else { Weight::Step };
    let columns = terminal_columns();
    match (format, replay_report.heading()) {
        (Format::Json, _) => world.keep_no_records(),
        (Format::Text, Some(heading)) => writeln!(out, "{heading}")?,
        (Format::Text, None) => {}
    }
    loop {
        if replay_report.goes_on {
            world.go_on();
        }
        let is_over = world.next_event_at().is_none_or(|at| at > end) || !world.step();
        for record in world.drain_records() {
            if let Some(mut line) = narrator
                .tell(&record)
                .filter(|line| line.weight >= least && format == Format::Text)
            {
                if !replay_report.names.is_empty() {
                    line.long = replay_report.named(&line.long);
                }
                print_line(out, &line, columns)?;
            }
        }
        if is_over {
            break;
        }
    }
    let verdict = match world.violations() {
        [] if replay_report.uncertainty().is_some() => "unknown",
        [] => "no violation",
        _ => "violation",
    };
    if format == Format::Json {
        let snapshot = world.snapshot();
        let report = RunReport::of::<KeyValue>(
            &snapshot,
            (world.violations(), world.wrong_steps()),
            world.requests(),
        );
        serde_json::to_writer(
            &mut *out,
            &Whole {
                report,
                reading: replay_report,
                verdict,
            },
        )
        .map_err(std::io::Error::from)?;
        writeln!(out)?;
    } else {
        let found = [
            counted(world.violations().len(), "violated guarantee"),
            counted(world.wrong_steps().len(), "wrong step"),
        ];
        let found = &found[..if replay_report.compared_with_figure_2 {
            2
        } else {
            1
        }];
        let found = match replay_report
            .uncertainty()
            .filter(|_| world.violations().is_empty())
        {
            Some(reason) => format!("unknown, because {reason}"),
            None => found.join(", "),
        };
        writeln!(out, "{:>9}  end: {found}", world.now())?;
        let later = (world.now() < end).then(|| "not checked: the events after the violation".to_owned());
        for remark in replay_report.remarks().into_iter().chain(later) {
            writeln!(out, "           {remark}")?;
        }
    }
    Ok(world.violations().is_empty())
}

#[cfg(feature = "tui")]
fn show(
    (again, seed): (&str, u64),
    runs: &[ReplayReport<'_>],
    notes: &[String],
) -> Result<ExitCode, CliError> {
    use clap::Parser as _;

    let is_wrong = |run: &&ReplayReport<'_>| {
        runs.len() > 1 && run.servers.first_violation().is_ok_and(|(_, is_wrong)| is_wrong)
    };
    let run = runs.iter().find(is_wrong).unwrap_or(&runs[0]);
    let names: Vec<_> = (1..)
        .zip(&run.names)
        .map(|(id, name)| format!("S{id} is {name}"))
        .collect();
    let heading = run
        .heading()
        .map(|heading| format!("{heading}. --run shows another"));
    let remarks = (!names.is_empty())
        .then(|| names.join(", "))
        .into_iter()
        .chain(heading)
        .chain(run.dispute.as_ref().map(ToString::to_string))
        .chain(run.remarks());
    let count = run.recording.servers.to_string();
    let options =
        super::CommandLine::try_parse_from(["raft-play", "--nodes", &count, "--seed", &seed.to_string()]);
    let options = options.map_err(|error| CliError::Usage(error.to_string()))?;
    let screen = super::ScreenArgs {
        replay: Some(Arc::clone(&run.recording)),
        replay_notes: notes.iter().cloned().chain(remarks).collect(),
        ..options.screen
    };
    super::screen::show_replay(&screen, &run.servers).map_err(|error| match error {
        CliError::Screen(_) => CliError::Usage(format!(
            "{error}\nTo print the events instead: {again} --format text"
        )),
        other => other,
    })
}

#[cfg(not(feature = "tui"))]
fn show(_: (&str, u64), _: &[ReplayReport<'_>], _: &[String]) -> Result<ExitCode, CliError> {
    Err(CliError::NoScreen)
}
