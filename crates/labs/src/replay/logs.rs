//! Reads the logs of a cluster, and splits them into runs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use super::file::{self, LogFile};
use super::names::Names;
use super::{Mapping, ReplayError, beginning, builder, suspicion};
use crate::output;
use crate::playground::{RecordedPrint, Recording};

/// Maximum size of a file, in bytes.
const BYTES_MAX: u64 = 512 << 20;

/// The content of one or several files.
pub struct Logs {
    /// At least one run.
    pub runs: Vec<Run>,
    /// The name of each file, and the numbers of its lines without an event.
    pub skipped: Vec<(String, Vec<usize>)>,
    /// Names of fields that were ignored.
    pub unknown_fields: BTreeSet<String>,
    /// The seed of the test that wrote the log, or 0.
    pub seed: u64,
}

/// One run of a cluster. The output of a test suite has several.
pub struct Run {
    /// The line that announces it.
    pub title: Option<String>,
    /// Its steps.
    pub recording: Recording,
    /// The names of S1, S2 and so on in the log. Empty if they are 1, 2 and so on.
    pub names: Vec<String>,
    /// The source of each step. Empty unless some line is from the text log of a library.
    pub sources: Vec<suspicion::Source>,
    /// Lines for the Story.
    pub prints: Vec<RecordedPrint>,
    /// True if the text goes on after a violation, because the prints say how the run ended.
    pub goes_on: bool,
    /// True if its source has compared the steps with Figure 2. The wrong ones are among the prints.
    pub is_compared: bool,
    /// If it is the run of a test that has failed: the time of the harm, or else its end.
    pub fails_at: Option<crate::types::VirtualTime>,
}

/// Reads the logs of one cluster, and orders their events by time.
pub fn read_all(paths: &[PathBuf], mapping: Option<&Mapping>) -> Result<Logs, ReplayError> {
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
pub fn parse_all(texts: &[(&str, &str)], mapping: Option<&Mapping>) -> Result<Logs, ReplayError> {
    let wrong = |file: usize, (line, problem): builder::WrongLine| {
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
    let (mut names, mut unknown_fields, mut files) = (Names::default(), BTreeSet::new(), Vec::new());
    for (place, (name, text)) in texts.iter().enumerate() {
        // If each server has a file, its lines need not name it.
        let own = (texts.len() > 1).then(|| names.number(name));
        let file = LogFile::read((place, own), text, mapping, (&mut names, &mut unknown_fields));
        files.push(file.map_err(|line| wrong(place, line))?);
    }
    let name = texts.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
    let mut runs = Vec::new();
    while let Some((title, events)) = file::next_run(&mut files) {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for mut placed in events {
            groups.entry(placed.event.group.take()).or_default().push(placed);
        }
        for (group, events) in groups {
            let run = builder::build(&name, events, &names).map_err(|(file, line)| wrong(file, line))?;
            runs.push(Run {
                title: group.or_else(|| title.clone()),
                ..run
            });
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
    Ok(Logs {
        runs,
        skipped: skipped.collect(),
        unknown_fields,
        seed: 0,
    })
}

impl Logs {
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
