//! Splits each file into tests and runs. Ignores titles that a server may have printed.

use std::collections::BTreeMap;

use super::builder::LocatedEvent;
use super::file::{ParsedTestLogFile, TestSection, TestStartLine};
use super::order::split_into_runs;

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
    /// Position among the runs of its test. A test has several runs if the time goes back.
    pub(super) index_in_test: usize,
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

    /// Sets `title` and `stray_line`, given all titles of the file and the lines of its stray ones.
    fn assign_titles(
        &mut self,
        titles: &[TestStartLine],
        stray_lines: &[usize],
        have_several_files_strays: bool,
    ) {
        let line_numbers = || self.events.iter().map(|located| located.line);
        let first_line = line_numbers().min().unwrap_or_default();
        let last_line = line_numbers().max().unwrap_or_default();

        let earlier_title_count = titles.partition_point(|title| title.line < first_line);
        self.title = titles[..earlier_title_count].last().cloned();

        // A stray title before the first event splits nothing. But if another file has one too, the
        // two may name different tests.
        let search_start = match &self.title {
            Some(title) if have_several_files_strays => title.line,
            Some(_) | None => first_line,
        };
        self.stray_line = stray_lines
            .iter()
            .copied()
            .find(|line| (search_start..last_line).contains(line));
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
/// A title is *stray* if it is informal, and the files don't all have it equally often. A stray
/// title begins no test, and is added to the skipped lines.
pub(super) fn take_file_outlines(
    files: &mut [ParsedTestLogFile],
    unit_us: Option<f64>,
) -> Vec<LogFileOutline> {
    let title_counts_by_file: Vec<_> = files
        .iter()
        .filter(|file| has_events(file))
        .map(count_titles)
        .collect();
    let is_stray = |title: &TestStartLine| {
        let count_in_first_file = title_counts_by_file[0].get(&title.text);
        title.is_informal()
            && title_counts_by_file
                .iter()
                .any(|counts| counts.get(&title.text) != count_in_first_file)
    };
    let files_with_strays = files
        .iter()
        .filter(|file| has_events(file) && iter_titles(file).any(is_stray))
        .count();

    let mut outlines = Vec::new();
    for (file_index, file) in files.iter_mut().enumerate() {
        if !has_events(file) {
            continue;
        }

        let titles: Vec<TestStartLine> = iter_titles(file).cloned().collect();
        let stray_titles = titles.iter().filter(|title| is_stray(title));
        let stray_lines: Vec<usize> = stray_titles.map(|title| title.line).collect();
        file.skipped_lines.extend(&stray_lines);
        file.skipped_lines.sort_unstable();

        let sections = merge_stray_sections(std::mem::take(&mut file.sections), is_stray);
        let mut outline = LogFileOutline::from_sections(file_index, sections, unit_us);
        for run in &mut outline.runs {
            run.assign_titles(&titles, &stray_lines, files_with_strays > 1);
        }
        outlines.push(outline);
    }
    outlines
}

/// Appends each section that has a stray title to the section before it.
fn merge_stray_sections(
    sections: Vec<TestSection>,
    is_stray: impl Fn(&TestStartLine) -> bool,
) -> Vec<TestSection> {
    let mut merged_sections: Vec<TestSection> = Vec::new();
    for section in sections {
        let has_stray_title = section.title.as_ref().is_some_and(&is_stray);
        if has_stray_title && let Some(previous_section) = merged_sections.last_mut() {
            previous_section.events.extend(section.events);
        } else {
            merged_sections.push(section);
        }
    }
    merged_sections
}

fn has_events(file: &ParsedTestLogFile) -> bool {
    file.sections.iter().any(|section| !section.events.is_empty())
}

fn iter_titles(file: &ParsedTestLogFile) -> impl Iterator<Item = &TestStartLine> {
    file.sections.iter().filter_map(|section| section.title.as_ref())
}

/// Counts how often each title occurs in a file.
fn count_titles(file: &ParsedTestLogFile) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for title in iter_titles(file) {
        *counts.entry(title.text.clone()).or_default() += 1;
    }
    counts
}

impl LogFileOutline {
    /// Makes a test of each section, and splits its events into runs.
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

            let runs = split_into_runs(file, section.events, unit_us);
            outline.run_counts.insert(test.clone(), runs.len());
            for (index_in_test, events) in runs.into_iter().enumerate() {
                outline.runs.push(SingleFileRun {
                    test: test.clone(),
                    index_in_test,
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

    /// True if the file has the title of a test, but no events for that test.
    pub(super) fn has_test_without_events(&self) -> bool {
        self.tests.iter().enumerate().any(|(position, test)| {
            let TestId::Titled { title, .. } = test else {
                return false;
            };

            // After `=== RUN TestA`, the same test can continue under a second title, such as
            // `Test (3A): …` or `=== RUN TestA/case`.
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
