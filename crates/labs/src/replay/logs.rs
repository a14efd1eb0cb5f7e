//! Reads the logs of a cluster, and splits them into runs.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use raft_simulator::playground::{RecordedPrint, Recording};

use super::builder::LocatedEvent;
use super::file::ParsedTestLogFile;
use super::names::LoggedServerNames;
use super::outline::outline_files;
use super::pairing::pair_runs;
use super::suspicion::{LogLineProvenance, RunBoundaryAmbiguity};
use super::{Mapping, ReplayError, beginning, builder};
use crate::output;

/// Maximum size of a file, in bytes.
const BYTES_MAX: u64 = 512 << 20;

/// The content of one or several files.
pub struct ParsedLogs {
    /// At least one run.
    pub runs: Vec<LoggedRun>,
    /// The name of each file, and the numbers of its lines without an event.
    pub skipped: Vec<(String, Vec<usize>)>,
    /// Names of fields that were ignored.
    pub unknown_fields: BTreeSet<String>,
    /// The seed of the test that wrote the log, or 0.
    pub seed: u64,
}

/// One run of a cluster. The output of a test suite has several.
pub struct LoggedRun {
    /// The line that announces it.
    pub title: Option<String>,
    /// Its steps.
    pub recording: Recording,
    /// The names of S1, S2 and so on in the log. Empty if they are 1, 2 and so on.
    pub names: Vec<String>,
    /// True if some line is from the text log of a library.
    pub is_text: bool,
    /// Why the files leave open which events belong to this run.
    pub dispute: Option<RunBoundaryAmbiguity>,
    /// Number of steps at the beginning that certainly belong to one run.
    pub(super) undisputed_steps: usize,
    /// The source of each step. Empty unless `is_text` is true or there is a dispute.
    pub(super) sources: Vec<LogLineProvenance>,
    /// Lines for the Story.
    pub prints: Vec<RecordedPrint>,
    /// True if the text goes on after a violation, because the prints say how the run ended.
    pub goes_on: bool,
    /// True if its source has compared the steps with Figure 2. The wrong ones are among the prints.
    pub is_compared: bool,
    /// If it is the run of a test that has failed: the time of the harm, or else its end.
    pub fails_at: Option<raft_consensus::types::VirtualTime>,
}

/// Reads the logs of one cluster, and orders their events by time.
pub fn read_all(paths: &[PathBuf], mapping: Option<&Mapping>) -> Result<ParsedLogs, ReplayError> {
    let texts = paths.iter().map(|path| {
        let name = path.display().to_string();
        match output::read(path, BYTES_MAX) {
            Ok(text) => Ok((name, text)),
            Err(error) => Err(ReplayError::File {
                path: name,
                problem: error.to_string(),
            }),
        }
    });
    let texts = texts.collect::<Result<Vec<_>, _>>()?;
    parse_all(
        &texts
            .iter()
            .map(|(name, text)| (&**name, &**text))
            .collect::<Vec<_>>(),
        mapping,
    )
}

/// Like [`read_all`], for the name and the text of each log.
pub fn parse_all(texts: &[(&str, &str)], mapping: Option<&Mapping>) -> Result<ParsedLogs, ReplayError> {
    let wrong = |file: usize, (line, problem): builder::LogLineError| {
        let (path, text) = (texts[file].0.to_owned(), texts[file].1);
        match line.checked_sub(1).and_then(|before| text.lines().nth(before)) {
            Some(text) => ReplayError::Line {
                path,
                line,
                problem,
                text: beginning(text),
            },
            None => ReplayError::File { path, problem },
        }
    };
    let (mut names, mut unknown_fields, mut files) =
        (LoggedServerNames::default(), BTreeSet::new(), Vec::new());
    for (place, (name, text)) in texts.iter().enumerate() {
        // If each server has a file, its lines need not name it.
        let own = (texts.len() > 1).then(|| names.number(name));
        let file = ParsedTestLogFile::read(own, text, mapping, (&mut names, &mut unknown_fields));
        files.push(file.map_err(|line| wrong(place, line))?);
    }

    let file_names: Vec<&str> = texts.iter().map(|(name, _)| *name).collect();
    let name = file_names.join(", ");
    let outlines = outline_files(&mut files, mapping.and_then(|mapping| mapping.unit_us));
    let lines_by_file = LazyCell::new(|| {
        let lines = texts.iter().map(|(_, text)| text.lines().collect());
        lines.collect::<Vec<Vec<&str>>>()
    });

    let mut runs = Vec::new();
    for paired in pair_runs(outlines, &file_names) {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for mut located in paired.events {
            groups
                .entry(located.event.group.take())
                .or_default()
                .push(located);
        }

        for (group, events) in groups {
            let undisputed_steps = match &paired.dispute {
                None => events.len(),
                Some(RunBoundaryAmbiguity::Boundaries { .. }) => 0,
                Some(RunBoundaryAmbiguity::StrayTitle { seconds, .. }) => {
                    events.partition_point(|located| located.seconds < *seconds)
                }
            };
            let quoted_lines = paired
                .dispute
                .is_some()
                .then(|| quote_lines(&events, &lines_by_file));

            let mut run = builder::build(&name, events, &names).map_err(|(file, line)| wrong(file, line))?;
            run.title = group.or_else(|| paired.title.clone());
            run.dispute.clone_from(&paired.dispute);
            run.undisputed_steps = undisputed_steps;
            if !run.is_text {
                run.sources = quoted_lines.unwrap_or_default();
            }
            runs.push(run);
        }
    }
    if runs.is_empty() {
        let line = files[0].skipped.first().copied().unwrap_or_default();
        let remedy = if mapping.is_some() {
            "No pattern of the mapping fits"
        } else {
            "This is not JSON with `server`. --mapping translates other lines"
        };
        return Err(wrong(0, (line, format!("there are no events in it. {remedy}"))));
    }
    let skipped = texts
        .iter()
        .zip(files)
        .map(|((name, _), file)| ((*name).to_owned(), file.skipped));
    Ok(ParsedLogs {
        runs,
        skipped: skipped.collect(),
        unknown_fields,
        seed: 0,
    })
}

/// Returns the line of each event, so that a suspicion can quote it.
fn quote_lines(events: &[LocatedEvent], lines_by_file: &[Vec<&str>]) -> Vec<LogLineProvenance> {
    let quote_line = |located: &LocatedEvent| LogLineProvenance {
        text: beginning(lines_by_file[located.file][located.line - 1]),
        has_state: true,
        ..LogLineProvenance::default()
    };
    events.iter().map(quote_line).collect()
}

impl ParsedLogs {
    pub(super) fn only_run(mut self) -> Result<Recording, ReplayError> {
        let first = self.runs.remove(0).recording;
        match self.runs.first() {
            None => Ok(first),
            Some(second) => Err(ReplayError::File {
                path: first.name,
                problem: format!(
                    "another run begins in line {}. Replay several runs one by one",
                    second.recording.steps[0].line
                ),
            }),
        }
    }
}
