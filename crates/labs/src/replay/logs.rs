//! Reads the logs of a cluster, and splits them into runs.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use raft_play_files::save::text::path_to_text;
use raft_simulator::playground::{RecordedPrint, Recording};

use super::builder::{LocatedEvent, LogLineError, build_run};
use super::file::ParsedTestLogFile;
use super::names::LoggedServerNames;
use super::outline::{LogFileOutline, take_file_outlines};
use super::pairing::merge_runs_across_files;
use super::suspicion::{LogLineProvenance, RunBoundaryAmbiguity};
use super::{Mapping, ReplayError, shorten_for_quoting};
use crate::output;

/// Maximum size of a file, in bytes.
const BYTES_MAX: u64 = 512 << 20;

/// The content of one or several files.
pub struct ParsedLogs {
    /// At least one run.
    pub runs: Vec<LoggedRun>,
    /// The name of each file, and the numbers of its lines without an event.
    pub skipped_lines_by_file: Vec<(String, Vec<usize>)>,
    /// Names of fields that were ignored.
    pub unknown_fields: BTreeSet<String>,
    /// The seed of the test that wrote the log, or 0.
    pub seed: u64,
}

/// One run of a cluster. The output of a test suite has several.
pub struct LoggedRun {
    /// The line that announces the run, or the name of its Raft group.
    pub title: Option<String>,
    /// The steps of the run.
    pub recording: Recording,
    /// The names of S1, S2 and so on in the log. Empty if they are 1, 2 and so on.
    pub names: Vec<String>,
    /// True if some line is from the text log of a library.
    pub is_library_log: bool,
    /// Set if it is uncertain which events belong to this run.
    pub dispute: Option<RunBoundaryAmbiguity>,
    /// Number of steps at the beginning that certainly belong to one run.
    pub(super) undisputed_steps: usize,
    /// One for each step. Empty unless the run is from a library's text log, or is disputed.
    pub(super) provenances: Vec<LogLineProvenance>,
    /// Lines for the Story.
    pub prints: Vec<RecordedPrint>,
    /// True if the text continues after a violation, because the prints say how the run ended.
    pub continues_after_violation: bool,
    /// True if the log's producer has already checked the steps against Figure 2. The wrong steps
    /// are among the prints.
    pub is_checked_against_figure_2: bool,
    /// For a failed test: the time of the violation that explains the failure, or else the end.
    pub fails_at: Option<raft_consensus::types::VirtualTime>,
}

/// Reads the logs of one cluster, and orders their events by time.
pub fn read_log_files(paths: &[PathBuf], mapping: Option<&Mapping>) -> Result<ParsedLogs, ReplayError> {
    let mut files = Vec::new();
    for path in paths {
        let name = path_to_text(path);
        let text = output::read_clean_text(path, BYTES_MAX).map_err(|error| ReplayError::File {
            path: name.clone(),
            problem: error.to_string(),
        })?;
        files.push((name, text));
    }

    let named_texts: Vec<(&str, &str)> = files
        .iter()
        .map(|(name, text)| (name.as_str(), text.as_str()))
        .collect();
    parse_log_texts(&named_texts, mapping)
}

/// Like [`read_log_files`], but takes the name and the text of each log.
pub fn parse_log_texts(
    named_texts: &[(&str, &str)],
    mapping: Option<&Mapping>,
) -> Result<ParsedLogs, ReplayError> {
    let mut names = LoggedServerNames::default();
    let mut unknown_fields = BTreeSet::new();
    let mut files = Vec::new();
    for &(name, text) in named_texts {
        // If each server has a separate file, its lines need not name the server.
        let default_server = if named_texts.len() > 1 {
            Some(names.get_or_assign_number(name))
        } else {
            None
        };
        let file = ParsedTestLogFile::parse(default_server, text, mapping, &mut names, &mut unknown_fields)
            .map_err(|error| to_replay_error((name, text), error))?;
        files.push(file);
    }

    let outlines = take_file_outlines(&mut files, mapping.and_then(|mapping| mapping.unit_us));
    let runs = build_runs(outlines, named_texts, &names)?;
    if runs.is_empty() {
        let remedy = if mapping.is_some() {
            "No pattern of the mapping fits"
        } else {
            "This is not JSON with `server`. --mapping translates other lines"
        };
        let error = LogLineError {
            line: files[0].skipped_lines.first().copied().unwrap_or_default(),
            problem: format!("there are no events in it. {remedy}"),
        };
        return Err(to_replay_error(named_texts[0], error));
    }

    let skipped = named_texts
        .iter()
        .zip(files)
        .map(|(&(name, _), file)| (name.to_owned(), file.skipped_lines))
        .collect();
    Ok(ParsedLogs {
        runs,
        skipped_lines_by_file: skipped,
        unknown_fields,
        seed: 0,
    })
}

/// Merges the runs of all files, and builds a recording for each Raft group in each run.
fn build_runs(
    outlines: Vec<LogFileOutline>,
    named_texts: &[(&str, &str)],
    server_names: &LoggedServerNames,
) -> Result<Vec<LoggedRun>, ReplayError> {
    let file_names: Vec<&str> = named_texts.iter().map(|(name, _)| *name).collect();
    let run_name = file_names.join(", ");

    // Only disputed runs need their lines, so split the files lazily.
    let lines_by_file = LazyCell::new(|| {
        let lines = named_texts.iter().map(|(_, text)| text.lines().collect());
        lines.collect::<Vec<Vec<&str>>>()
    });

    let mut runs = Vec::new();
    for merged_run in merge_runs_across_files(outlines, &file_names) {
        for (group, events) in split_by_raft_group(merged_run.events) {
            let undisputed_steps = count_undisputed_events(&events, merged_run.dispute.as_ref());
            let quoted_lines = if merged_run.dispute.is_some() {
                quote_event_lines(&events, &lines_by_file)
            } else {
                Vec::new()
            };

            let mut run = build_run(&run_name, events, server_names)
                .map_err(|(file, error)| to_replay_error(named_texts[file], error))?;
            run.title = group.or_else(|| merged_run.title.clone());
            run.dispute.clone_from(&merged_run.dispute);
            run.undisputed_steps = undisputed_steps;

            // The run of a library's text log already has a provenance for each step.
            if !run.is_library_log {
                run.provenances = quoted_lines;
            }
            runs.push(run);
        }
    }
    Ok(runs)
}

/// Groups events by the name of their Raft group. Events without a group have the key `None`.
fn split_by_raft_group(events: Vec<LocatedEvent>) -> BTreeMap<Option<String>, Vec<LocatedEvent>> {
    let mut events_by_group = BTreeMap::<_, Vec<_>>::new();
    for mut located in events {
        let group = located.event.group.take();
        events_by_group.entry(group).or_default().push(located);
    }
    events_by_group
}

/// Returns the number of events at the start that certainly belong to the same run.
fn count_undisputed_events(events: &[LocatedEvent], dispute: Option<&RunBoundaryAmbiguity>) -> usize {
    match dispute {
        None => events.len(),
        Some(RunBoundaryAmbiguity::Boundaries { .. }) => 0,
        Some(RunBoundaryAmbiguity::StrayTitle { seconds, .. }) => {
            events.partition_point(|located| located.seconds < *seconds)
        }
    }
}

/// Adds the file's name to an error, and quotes the offending line if there is one.
fn to_replay_error((file_name, file_text): (&str, &str), error: LogLineError) -> ReplayError {
    let LogLineError { line, problem } = error;
    let path = file_name.to_owned();
    let line_text = line.checked_sub(1).and_then(|index| file_text.lines().nth(index));
    match line_text {
        Some(line_text) => ReplayError::Line {
            path,
            line,
            problem,
            text: shorten_for_quoting(line_text),
        },
        None => ReplayError::File { path, problem },
    }
}

/// Returns a provenance with the line of each event, so that a suspected violation can quote it.
fn quote_event_lines(events: &[LocatedEvent], lines_by_file: &[Vec<&str>]) -> Vec<LogLineProvenance> {
    let quote_line = |located: &LocatedEvent| LogLineProvenance {
        text: shorten_for_quoting(lines_by_file[located.file][located.line - 1]),
        has_state: true,
        ..LogLineProvenance::default()
    };
    events.iter().map(quote_line).collect()
}

impl ParsedLogs {}
