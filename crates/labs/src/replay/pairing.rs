//! Decides which runs of several files are the same run of the cluster.
//!
//! A wrong pairing can invent a violation, because every run has a leader of term 1. It can also hide one,
//! by separating the two leaders. So a run is *disputed* if the files leave any doubt about its events.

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
#[derive(Clone, Copy)]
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

/// Returns the runs of the cluster. `names` has the name of each file.
pub(super) fn pair_runs(mut outlines: Vec<LogFileOutline>, names: &[&str]) -> Vec<MergedLogRun> {
    let mut pairings = pair_by_position(&outlines).unwrap_or_else(|| pair_by_title(&outlines));
    dispute_overlapping_runs(&outlines, &mut pairings);

    let mut merged_log_runs = Vec::new();
    for pairing in pairings {
        let mut title = None;
        let mut events_by_file = Vec::new();
        let mut dispute = pairing
            .disagreeing_files
            .map(|files| RunBoundaryAmbiguity::Boundaries {
                files: files.map(|file| names[file].to_owned()),
            });
        let mut strays = Vec::new();

        for member in pairing.members {
            let outline = &mut outlines[member.outline];
            let run = &mut outline.runs[member.run];
            title = title.or(run.title.take());
            strays.extend(run.stray_line.map(|line| (outline.file, line)));
            events_by_file.push(std::mem::take(&mut run.events).into());
        }

        let events = merge_by_time(events_by_file);
        if dispute.is_none() {
            dispute = dispute_first_stray(&events, &strays, names);
        }
        merged_log_runs.push(MergedLogRun {
            title: title.map(|title| title.text),
            events,
            dispute,
        });
    }
    merged_log_runs
}

/// Returns a dispute about the stray title that comes first in a run. Each stray is a file and a line.
fn dispute_first_stray(
    events: &[LocatedEvent],
    strays: &[(usize, usize)],
    names: &[&str],
) -> Option<RunBoundaryAmbiguity> {
    events.iter().find_map(|located| {
        let (file, line) = *strays
            .iter()
            .find(|(file, line)| located.file == *file && located.line > *line)?;
        Some(RunBoundaryAmbiguity::StrayTitle {
            file: names[file].to_owned(),
            line,
            seconds: located.seconds,
        })
    })
}

/// Pairs the first runs of all files, then the second ones, and so on. This is for files that lack titles.
///
/// Returns `None` if the files have different numbers of runs, or if a title contradicts that pairing.
fn pair_by_position(outlines: &[LogFileOutline]) -> Option<Vec<CrossFileRunGroup>> {
    let run_count = outlines.first()?.runs.len();
    let has_equal_counts = outlines.iter().all(|outline| outline.runs.len() == run_count);
    // A run without a title could belong to the test in which another server was silent.
    if !has_equal_counts || outlines.iter().any(LogFileOutline::has_silent_test) {
        return None;
    }

    let mut pairings = Vec::new();
    for run in 0..run_count {
        let mut titled_runs = outlines
            .iter()
            .map(|outline| (&outline.runs[run].test, outline.runs[run].number))
            .filter(|(test, _)| **test != TestId::Untitled);
        let first = titled_runs.next();
        if titled_runs.any(|other| Some(other) != first) {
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

/// Pairs the runs that have the same title.
fn pair_by_title(outlines: &[LogFileOutline]) -> Vec<CrossFileRunGroup> {
    let mut disputed_tests = BTreeMap::new();
    for outline in outlines {
        for other in outlines.iter().filter(|other| other.file != outline.file) {
            for test in find_disputed_tests(outline, other, outlines) {
                let files = [outline.file.min(other.file), outline.file.max(other.file)];
                disputed_tests.entry(test).or_insert(files);
            }
        }
    }

    let mut order = Vec::new();
    let mut members = BTreeMap::<_, Vec<SingleFileRunId>>::new();
    for (position, outline) in outlines.iter().enumerate() {
        // A run that the earlier files lack goes before the next run that they have.
        let mut new_keys = Vec::new();
        for (run, SingleFileRun { test, number, .. }) in outline.runs.iter().enumerate() {
            let key = (test, *number);
            if !members.contains_key(&key) {
                new_keys.push(key);
            } else if let Some(next) = order.iter().position(|known| *known == key) {
                order.splice(next..next, new_keys.drain(..));
            }
            members.entry(key).or_default().push(SingleFileRunId {
                outline: position,
                run,
            });
        }
        order.append(&mut new_keys);
    }

    let to_pairing = |key: (&TestId, usize)| CrossFileRunGroup {
        members: members[&key].clone(),
        disagreeing_files: disputed_tests.get(key.0).copied(),
    };
    order.into_iter().map(to_pairing).collect()
}

/// Returns the tests of `outline` for which the titles don't show which events of `other` belong to them.
fn find_disputed_tests<'a>(
    outline: &'a LogFileOutline,
    other: &LogFileOutline,
    all: &[LogFileOutline],
) -> Vec<&'a TestId> {
    let shares_title = outline
        .title_counts
        .keys()
        .any(|title| other.title_counts.contains_key(title));
    let mut disputed = Vec::new();
    let mut last_shared = &TestId::Untitled;

    for test in &outline.tests {
        let run_count = outline.run_counts[test];
        let other_count = other.run_counts.get(test).copied();
        let has_other_counts = match test {
            // Events before the first title can belong to any test.
            TestId::Untitled => other_count != Some(run_count),
            // If a file has fewer repetitions of a test, or fewer runs in it, any of them can be missing.
            TestId::Titled { title, .. } => {
                let repetitions = other.title_counts.get(title);
                repetitions.is_some_and(|count| *count != outline.title_counts[title])
                    || other_count.is_some_and(|count| count != run_count && count > 0)
            }
        };
        if has_other_counts && run_count > 0 {
            disputed.push(test);
        }

        if other_count.is_some() {
            last_shared = test;
        } else if run_count > 0 {
            // The other file lacks this title. Either its server took no part in the test, or its events
            // stand under the previous title. That is likely if they have no counterpart there.
            let has_counterpart = *last_shared != TestId::Untitled && outline.run_counts[last_shared] > 0;
            let has_unexplained_events = other.run_counts[last_shared] > 0 && !has_counterpart;
            if !shares_title || has_unexplained_events {
                disputed.extend([last_shared, test]);
            }

            // Two titles in the same place can name one test, unless some file has both.
            let has_both =
                |file: &LogFileOutline, rival: &TestId| file.has_test(test) && file.has_test(rival);
            let mut rivals = unshared_tests_after(other, last_shared, outline);
            if rivals.any(|rival| !all.iter().any(|file| has_both(file, rival))) {
                disputed.push(test);
            }
        }
    }
    disputed
}

/// Returns the tests with events that `outline` has between `shared` and the next test that `other` has too.
fn unshared_tests_after<'a>(
    outline: &'a LogFileOutline,
    shared: &'a TestId,
    other: &'a LogFileOutline,
) -> impl Iterator<Item = &'a TestId> {
    let later_tests = outline
        .tests
        .iter()
        .skip_while(move |test| *test != shared)
        .skip(1);
    later_tests
        .take_while(|test| !other.has_test(test))
        .filter(|test| outline.run_counts[*test] > 0)
}

/// Disputes two runs if one file is still in the first, while another file has begun the second.
fn dispute_overlapping_runs(outlines: &[LogFileOutline], pairings: &mut [CrossFileRunGroup]) {
    // If the clocks restart, the times of different runs can't be compared.
    let has_steady_clock = |outline: &LogFileOutline| {
        let mut neighbours = outline.runs.windows(2);
        neighbours.all(|runs| runs[0].end_seconds() < runs[1].start_seconds())
    };
    if !outlines.iter().all(has_steady_clock) {
        return;
    }

    let mut pairing_of = BTreeMap::new();
    for (position, pairing) in pairings.iter().enumerate() {
        for member in &pairing.members {
            pairing_of.insert((member.outline, member.run), position);
        }
    }

    for (&(outline, run), &position) in &pairing_of {
        let Some(next_run) = outlines[outline].runs.get(run + 1) else {
            continue;
        };

        // A test runner's title outweighs a small difference between the clocks, if both files have it.
        let is_informal = next_run.title.as_ref().is_some_and(TestStartLine::is_informal);
        let is_late = |member: &&SingleFileRunId| {
            let file = &outlines[member.outline];
            let trusts_title = !is_informal && file.has_test(&next_run.test);
            let tolerance = if trusts_title { STEP_BACK_MAX } else { 0.0 };
            file.runs[member.run].end_seconds() > next_run.start_seconds() + tolerance
        };
        let late_member = pairings[position].members.iter().find(is_late);

        if let Some(late_member) = late_member {
            let files = [outlines[outline].file, outlines[late_member.outline].file];
            for disputed in [position, pairing_of[&(outline, run + 1)]] {
                pairings[disputed].disagreeing_files.get_or_insert(files);
            }
        }
    }
}
