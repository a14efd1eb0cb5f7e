//! Decides which runs of several files are the same run of the cluster.
//!
//! A wrong pairing can invent a violation, because every run has a leader of term 1. It can also
//! hide one, by separating the two leaders. So a run is *disputed* if the files leave any doubt
//! about its events.

use std::collections::BTreeMap;

use super::builder::LocatedEvent;
use super::file::TestStartLine;
use super::order::{STEP_BACK_MAX, merge_by_time};
use super::outline::{LogFileOutline, SingleFileRun, TestId};
use super::suspicion::RunBoundaryAmbiguity;

/// The events of all files for one run.
pub(super) struct MergedLogRun {
    pub(super) title: Option<String>,
    pub(super) events: Vec<LocatedEvent>,
    pub(super) dispute: Option<RunBoundaryAmbiguity>,
}

/// Identifies a run of a file: `outlines[outline].runs[run]`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct SingleFileRunId {
    outline: usize,
    run: usize,
}

/// The runs of different files that belong together.
struct CrossFileRunGroup {
    members: Vec<SingleFileRunId>,
    /// The positions of two files that disagree about this run.
    disagreeing_files: Option<[usize; 2]>,
}

/// The location of a title that a server may have printed.
struct StrayTitleLocation {
    file: usize,
    line: usize,
}

/// Finds the runs of different files that belong together, and merges their events.
pub(super) fn merge_runs_across_files(
    mut outlines: Vec<LogFileOutline>,
    file_names: &[&str],
) -> Vec<MergedLogRun> {
    let mut pairings = pair_runs_by_position(&outlines).unwrap_or_else(|| pair_runs_by_title(&outlines));
    mark_overlapping_runs_as_disputed(&outlines, &mut pairings);

    let mut merged_runs = Vec::new();
    for pairing in &pairings {
        merged_runs.push(merge_paired_runs(pairing, &mut outlines, file_names));
    }
    merged_runs
}

/// Moves the events of a pairing's runs out of `outlines`, and merges them into one run.
fn merge_paired_runs(
    pairing: &CrossFileRunGroup,
    outlines: &mut [LogFileOutline],
    file_names: &[&str],
) -> MergedLogRun {
    let mut first_title = None;
    let mut events_by_file = Vec::new();
    let mut stray_titles = Vec::new();
    for member in &pairing.members {
        let outline = &mut outlines[member.outline];
        let run = &mut outline.runs[member.run];
        if first_title.is_none() {
            first_title = run.title.take();
        }
        if let Some(line) = run.stray_line {
            stray_titles.push(StrayTitleLocation {
                file: outline.file,
                line,
            });
        }
        events_by_file.push(std::mem::take(&mut run.events).into());
    }

    let events = merge_by_time(events_by_file);
    let dispute = match pairing.disagreeing_files {
        Some(files) => Some(RunBoundaryAmbiguity::Boundaries {
            files: files.map(|file| file_names[file].to_owned()),
        }),
        None => find_stray_title_dispute(&events, &stray_titles, file_names),
    };
    MergedLogRun {
        title: first_title.map(|title| title.text),
        events,
        dispute,
    }
}

/// Returns a dispute about the earliest event that follows a stray title in its file.
fn find_stray_title_dispute(
    events: &[LocatedEvent],
    stray_titles: &[StrayTitleLocation],
    file_names: &[&str],
) -> Option<RunBoundaryAmbiguity> {
    for located in events {
        for stray in stray_titles {
            if stray.file == located.file && stray.line < located.line {
                return Some(RunBoundaryAmbiguity::StrayTitle {
                    file: file_names[stray.file].to_owned(),
                    line: stray.line,
                    seconds: located.seconds,
                });
            }
        }
    }
    None
}

/// Pairs the first runs of all files, then the second runs, and so on. This works without titles.
///
/// Returns `None` if the files have different numbers of runs, or if a title contradicts a pairing.
fn pair_runs_by_position(outlines: &[LogFileOutline]) -> Option<Vec<CrossFileRunGroup>> {
    let run_count = outlines.first()?.runs.len();
    let has_equal_counts = outlines.iter().all(|outline| outline.runs.len() == run_count);
    // A run without a title could belong to the test in which another server was silent.
    if !has_equal_counts || outlines.iter().any(LogFileOutline::has_test_without_events) {
        return None;
    }

    let mut pairings = Vec::new();
    for run in 0..run_count {
        // All files with a title for this run must agree on the test, and on the run within it.
        let mut titled_runs = outlines
            .iter()
            .map(|outline| (&outline.runs[run].test, outline.runs[run].index_in_test))
            .filter(|(test, _)| **test != TestId::Untitled);
        if let Some(first) = titled_runs.next()
            && titled_runs.any(|other| other != first)
        {
            return None;
        }

        pairings.push(CrossFileRunGroup {
            members: (0..outlines.len())
                .map(|outline| SingleFileRunId { outline, run })
                .collect(),
            disagreeing_files: None,
        });
    }
    Some(pairings)
}

/// Pairs the runs that have the same test, and the same position within that test.
fn pair_runs_by_title(outlines: &[LogFileOutline]) -> Vec<CrossFileRunGroup> {
    let mut ordered_keys = Vec::new();
    let mut members_by_key = BTreeMap::<_, Vec<SingleFileRunId>>::new();
    for (outline_index, outline) in outlines.iter().enumerate() {
        // A run that the earlier files lack goes before the next run that they have.
        let mut new_keys = Vec::new();
        for (run_index, run) in outline.runs.iter().enumerate() {
            let key = (&run.test, run.index_in_test);
            if !members_by_key.contains_key(&key) {
                new_keys.push(key);
            } else if let Some(position) = ordered_keys.iter().position(|existing| *existing == key) {
                ordered_keys.splice(position..position, new_keys.drain(..));
            }
            members_by_key.entry(key).or_default().push(SingleFileRunId {
                outline: outline_index,
                run: run_index,
            });
        }
        ordered_keys.append(&mut new_keys);
    }

    let disagreeing_files_by_test = find_disagreeing_files_by_test(outlines);
    let mut pairings = Vec::new();
    for (test, index_in_test) in ordered_keys {
        pairings.push(CrossFileRunGroup {
            members: members_by_key[&(test, index_in_test)].clone(),
            disagreeing_files: disagreeing_files_by_test.get(test).copied(),
        });
    }
    pairings
}

/// Returns each disputed test, with the indices of the first two files that disagree about it.
fn find_disagreeing_files_by_test(outlines: &[LogFileOutline]) -> BTreeMap<&TestId, [usize; 2]> {
    let mut files_by_test = BTreeMap::new();
    for outline in outlines {
        for other in outlines.iter().filter(|other| other.file != outline.file) {
            for test in find_disputed_tests(outline, other, outlines) {
                let files = [outline.file.min(other.file), outline.file.max(other.file)];
                files_by_test.entry(test).or_insert(files);
            }
        }
    }
    files_by_test
}

/// Returns the tests of `outline` for which the titles don't show which events of `other` belong to
/// them.
fn find_disputed_tests<'a>(
    outline: &'a LogFileOutline,
    other: &LogFileOutline,
    all_outlines: &[LogFileOutline],
) -> Vec<&'a TestId> {
    let shares_any_title = outline
        .title_counts
        .keys()
        .any(|title| other.title_counts.contains_key(title));
    let mut disputed_tests = Vec::new();
    let mut last_shared_test = &TestId::Untitled;

    for test in &outline.tests {
        let has_events = outline.run_counts[test] > 0;
        if has_events && has_conflicting_counts(test, outline, other) {
            disputed_tests.push(test);
        }

        if other.has_test(test) {
            last_shared_test = test;
            continue;
        }
        if !has_events {
            continue;
        }

        // The other file lacks this title. Either its server took no part in the test, or its
        // events are under the previous title. That is likely if they have no counterpart there.
        let has_counterpart =
            *last_shared_test != TestId::Untitled && outline.run_counts[last_shared_test] > 0;
        let has_unexplained_events = other.run_counts[last_shared_test] > 0 && !has_counterpart;
        if !shares_any_title || has_unexplained_events {
            disputed_tests.extend([last_shared_test, test]);
        }

        // Two titles in the same place can name the same test, unless some file has both.
        let may_be_same_test = |other_test: &TestId| {
            !all_outlines
                .iter()
                .any(|file| file.has_test(test) && file.has_test(other_test))
        };
        if find_unshared_tests_after(other, last_shared_test, outline).any(may_be_same_test) {
            disputed_tests.push(test);
        }
    }
    disputed_tests
}

/// True if two files disagree about how often a test of `outline` ran.
fn has_conflicting_counts(test: &TestId, outline: &LogFileOutline, other: &LogFileOutline) -> bool {
    let run_count = outline.run_counts[test];
    let other_run_count = other.run_counts.get(test).copied();

    // Events before the first title can belong to any test, so the counts must be equal.
    let TestId::Titled { title, .. } = test else {
        return other_run_count != Some(run_count);
    };

    // If a file has fewer repetitions of a test, or fewer runs in it, any of them can be missing.
    let other_repetitions = other.title_counts.get(title);
    let repetitions_differ = other_repetitions.is_some_and(|count| *count != outline.title_counts[title]);
    let run_counts_differ = other_run_count.is_some_and(|count| count != run_count && count > 0);
    repetitions_differ || run_counts_differ
}

/// Returns the tests with events that `outline` has between `shared_test` and the next test that
/// `other` also has.
fn find_unshared_tests_after<'a>(
    outline: &'a LogFileOutline,
    shared_test: &'a TestId,
    other: &'a LogFileOutline,
) -> impl Iterator<Item = &'a TestId> {
    let later_tests = outline
        .tests
        .iter()
        .skip_while(move |test| *test != shared_test)
        .skip(1);
    later_tests
        .take_while(|test| !other.has_test(test))
        .filter(|test| outline.run_counts[*test] > 0)
}

/// Marks two consecutive runs as disputed if one file is still in the first, while another file has
/// begun the second.
fn mark_overlapping_runs_as_disputed(outlines: &[LogFileOutline], pairings: &mut [CrossFileRunGroup]) {
    // If the clocks restart, the times of different runs can't be compared.
    let has_steady_clock = |outline: &LogFileOutline| {
        let mut neighbours = outline.runs.windows(2);
        neighbours.all(|runs| runs[0].end_seconds() < runs[1].start_seconds())
    };
    if !outlines.iter().all(has_steady_clock) {
        return;
    }

    let mut pairing_index_by_run = BTreeMap::new();
    for (pairing_index, pairing) in pairings.iter().enumerate() {
        for &member in &pairing.members {
            pairing_index_by_run.insert(member, pairing_index);
        }
    }

    for (&run_id, &pairing_index) in &pairing_index_by_run {
        let outline = &outlines[run_id.outline];
        let next_run_id = SingleFileRunId {
            run: run_id.run + 1,
            ..run_id
        };
        let Some(next_run) = outline.runs.get(next_run_id.run) else {
            continue;
        };

        let members = &pairings[pairing_index].members;
        let late_member = members
            .iter()
            .find(|member| ends_after_start_of(&outlines[member.outline], member.run, next_run));
        let Some(late_member) = late_member else {
            continue;
        };

        let files = [outline.file, outlines[late_member.outline].file];
        for disputed_index in [pairing_index, pairing_index_by_run[&next_run_id]] {
            pairings[disputed_index].disagreeing_files.get_or_insert(files);
        }
    }
}

/// True if `outline.runs[run_index]` ends after `next_run` has started.
fn ends_after_start_of(outline: &LogFileOutline, run_index: usize, next_run: &SingleFileRun) -> bool {
    // A test runner's title outweighs a small difference between the clocks, if both files have it.
    let has_informal_title = next_run.title.as_ref().is_some_and(TestStartLine::is_informal);
    let is_title_trusted = !has_informal_title && outline.has_test(&next_run.test);
    let tolerance = if is_title_trusted { STEP_BACK_MAX } else { 0.0 };

    outline.runs[run_index].end_seconds() > next_run.start_seconds() + tolerance
}
