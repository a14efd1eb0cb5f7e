//! Splits each file into tests and runs, without the titles that may be a server's own output.

use std::collections::BTreeMap;

use super::builder::LocatedEvent;
use super::file::{ParsedTestLogFile, TestSection, TestStartLine};
use super::order::split_by_time;

/// Identifies a test across files.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TestId {
    /// The lines before the first title.
    Untitled,
    /// `repetition` counts the earlier lines of the file with the same title.
    Titled { title: String, repetition: usize },
}

/// The events that one file has for one run.
pub(super) struct SingleFileRun {
    pub(super) test: TestId,
    /// Position among the runs of its test. A test has several if the time goes back.
    pub(super) number: usize,
    /// The last title before its events.
    pub(super) title: Option<TestStartLine>,
    /// The line of a stray title at which another run may begin.
    pub(super) stray_line: Option<usize>,
    /// Never empty, and ordered by time.
    pub(super) events: Vec<LocatedEvent>,
}

impl SingleFileRun {
    pub(super) fn start_seconds(&self) -> f64 {
        self.events[0].seconds
    }

    pub(super) fn end_seconds(&self) -> f64 {
        self.events[self.events.len() - 1].seconds
    }
}

/// The tests and the runs of a file that has events.
pub(super) struct LogFileOutline {
    /// Position of the file among all files.
    pub(super) file: usize,
    /// In the order of the file, including the tests without events. The first is `Untitled`.
    pub(super) tests: Vec<TestId>,
    /// Number of runs in each test.
    pub(super) run_counts: BTreeMap<TestId, usize>,
    /// Number of lines with each title.
    pub(super) title_counts: BTreeMap<String, usize>,
    pub(super) runs: Vec<SingleFileRun>,
}

/// Takes the sections out of the files, and returns an outline for each file that has events.
///
/// A title is *stray* if it is informal, and the files don't all have it equally often. It begins no test,
/// and is added to the skipped lines.
pub(super) fn outline_files(files: &mut [ParsedTestLogFile], unit_us: Option<f64>) -> Vec<LogFileOutline> {
    let has_events =
        |file: &ParsedTestLogFile| file.sections.iter().any(|section| !section.events.is_empty());
    let title_counts: Vec<_> = files
        .iter()
        .filter(|file| has_events(file))
        .map(count_titles)
        .collect();
    let is_stray = |title: &TestStartLine| {
        let first_count = title_counts[0].get(&title.text);
        title.is_informal()
            && title_counts
                .iter()
                .any(|counts| counts.get(&title.text) != first_count)
    };
    let files_with_strays = files
        .iter()
        .filter(|file| has_events(file) && titles_in(file).any(is_stray))
        .count();

    let mut outlines = Vec::new();
    for (position, file) in files.iter_mut().enumerate().filter(|(_, file)| has_events(file)) {
        let titles: Vec<TestStartLine> = titles_in(file).cloned().collect();
        let strays = titles.iter().filter(|title| is_stray(title));
        let stray_lines: Vec<usize> = strays.map(|title| title.line).collect();
        file.skipped.extend(&stray_lines);
        file.skipped.sort_unstable();

        let mut sections: Vec<TestSection> = Vec::new();
        for section in std::mem::take(&mut file.sections) {
            match sections.last_mut() {
                Some(last) if section.title.as_ref().is_some_and(is_stray) => {
                    last.events.extend(section.events);
                }
                Some(_) | None => sections.push(section),
            }
        }

        let mut outline = LogFileOutline::from_sections(position, sections, unit_us);
        for run in &mut outline.runs {
            let lines = || run.events.iter().map(|located| located.line);
            let first_line = lines().min().unwrap_or_default();
            let last_line = lines().max().unwrap_or_default();
            run.title = titles[..titles.partition_point(|title| title.line < first_line)]
                .last()
                .cloned();

            // A stray title before the first event splits nothing. But if another file has one too, the two
            // may name different tests.
            let from_line = match &run.title {
                Some(title) if files_with_strays > 1 => title.line,
                Some(_) | None => first_line,
            };
            run.stray_line = stray_lines
                .iter()
                .copied()
                .find(|line| (from_line..last_line).contains(line));
        }
        outlines.push(outline);
    }
    outlines
}

fn titles_in(file: &ParsedTestLogFile) -> impl Iterator<Item = &TestStartLine> {
    file.sections.iter().filter_map(|section| section.title.as_ref())
}

fn count_titles(file: &ParsedTestLogFile) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for title in titles_in(file) {
        *counts.entry(title.text.clone()).or_default() += 1;
    }
    counts
}

impl LogFileOutline {
    fn from_sections(file: usize, sections: Vec<TestSection>, unit_us: Option<f64>) -> Self {
        let mut outline = Self {
            file,
            tests: Vec::new(),
            run_counts: BTreeMap::new(),
            title_counts: BTreeMap::new(),
            runs: Vec::new(),
        };
        for section in sections {
            let test = match section.title {
                Some(TestStartLine { text: title, .. }) => {
                    let count = outline.title_counts.entry(title.clone()).or_default();
                    let repetition = *count;
                    *count += 1;
                    TestId::Titled { title, repetition }
                }
                None => TestId::Untitled,
            };

            let runs = split_by_time(file, section.events, unit_us);
            outline.run_counts.insert(test.clone(), runs.len());
            for (number, events) in runs.into_iter().enumerate() {
                outline.runs.push(SingleFileRun {
                    test: test.clone(),
                    number,
                    title: None,
                    stray_line: None,
                    events,
                });
            }
            outline.tests.push(test);
        }
        outline
    }

    pub(super) fn has_test(&self, test: &TestId) -> bool {
        self.run_counts.contains_key(test)
    }

    /// True if the file has the title of a test, but no event of it.
    pub(super) fn has_silent_test(&self) -> bool {
        self.tests.iter().enumerate().any(|(position, test)| {
            let TestId::Titled { title, .. } = test else {
                return false;
            };

            // After `=== RUN TestA`, the same test can go on with `Test (3A): …` or `=== RUN TestA/case`.
            let has_subtitle = match self.tests.get(position + 1) {
                Some(TestId::Titled { title: next, .. }) if title.starts_with("=== RUN") => {
                    !next.starts_with("=== RUN") || next.starts_with(&format!("{title}/"))
                }
                Some(_) | None => false,
            };
            self.run_counts[test] == 0 && !has_subtitle
        })
    }
}
