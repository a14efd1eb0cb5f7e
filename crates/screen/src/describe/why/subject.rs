//! Chooses the row that the user most likely asks about.

use crate::cluster::story::{Step, Story};
use crate::story::{EventKind, Outcome, Status, Winner};

/// The number of rows that are searched in each frame, so that it costs the same in a long run.
const SEARCHED: usize = 40;

/// Returns the line at which the cursor stops on a row.
pub(crate) fn stop_of(story: &Story, place: usize) -> usize {
    let row = &story.rows().all()[place];
    row.deciding_line(story.len()).max(row.first)
}

/// Returns the winners among the first `passed` lines, each with its line. The latest is first.
pub(super) fn wins_before(story: &Story, passed: usize) -> impl Iterator<Item = (&Winner, usize)> {
    let rows = story.rows().all()[..story.chronicle().begun(passed)].iter().rev();
    rows.filter_map(move |row| Some((row.after(passed).winner()?, row.deciding_line(passed))))
}

/// Returns the last row about the same request after `passed` lines, or else the row itself.
pub(super) fn latest_word(story: &Story, place: usize, passed: usize) -> usize {
    let rows = story.rows().all();
    let Some(request) = rows[place].after(passed).requests().last() else {
        return place;
    };
    let tells_of_it = |later: &usize| {
        rows[*later]
            .after(passed)
            .requests()
            .iter()
            .any(|own| own.id == request.id)
    };
    (place..story.chronicle().begun(passed))
        .rfind(tells_of_it)
        .unwrap_or(place)
}

fn is_routine(outcome: &Outcome) -> bool {
    match outcome {
        Outcome::Repair(repair) => repair.deleted.named.is_empty(),
        Outcome::Snapshots(_) | Outcome::Workload(_) | Outcome::Event(EventKind::NewServer(_), _) => true,
        _ => false,
    }
}

/// True if a user would ask why, because it is neither a command nor a plain success.
fn is_surprise(outcome: &Outcome) -> bool {
    match outcome {
        Outcome::Election(_) | Outcome::Violation(_) => true,
        Outcome::Event(kind, _) => matches!(kind, EventKind::Deposed | EventKind::Failure),
        _ => outcome
            .requests()
            .iter()
            .any(|request| !matches!(request.status(), Status::Committed | Status::Done)),
    }
}

/// Returns the last row that is not routine after `passed` lines. A command explains itself, so a request
/// that waits comes before it.
pub(crate) fn latest(story: &Story, passed: usize) -> Option<usize> {
    let rows = story.rows().all();
    let begun = story.chronicle().begun(passed);
    let recent = || (0..begun).rev().take(SEARCHED);
    let last = recent().find(|place| !is_routine(rows[*place].after(passed)));
    let last = last.or(begun.checked_sub(1))?;
    if !matches!(rows[last].latest(), Outcome::Actions(_)) {
        return Some(last);
    }

    let waits = |place: &usize| {
        let mut requests = rows[*place].after(passed).requests().iter();
        requests.any(|request| request.status() == Status::Waits)
            && latest_word(story, *place, passed) == *place
    };
    Some(recent().find(waits).unwrap_or(last))
}

/// Returns the last row about a violation after `passed` lines.
pub(crate) fn violation(story: &Story, passed: usize) -> Option<usize> {
    let rows = story.rows().all();
    let mut recent = (0..story.chronicle().begun(passed)).rev().take(SEARCHED);
    recent.find(|place| matches!(rows[*place].latest(), Outcome::Violation(_)))
}

/// Returns the next row in a direction that a user would ask about. A request counts at its last row.
pub(crate) fn neighbour(story: &Story, place: usize, step: Step, passed: usize) -> Option<usize> {
    let rows = story.rows().all();
    let is_it = |other: &usize| {
        is_surprise(rows[*other].after(passed)) && latest_word(story, *other, passed) == *other
    };
    match step {
        Step::Back => (0..place).rfind(is_it),
        Step::Forward => (place + 1..rows.len()).find(is_it),
    }
}

/// Returns the rows that a line begins or decides, those that a user would ask about first.
pub(crate) fn rows_of(story: &Story, line: usize) -> Vec<usize> {
    let rows = story.rows().all();
    let near = (0..story.chronicle().begun(line + 1)).rev().take(SEARCHED);
    let mut found: Vec<usize> = near
        .filter(|place| rows[*place].first == line || stop_of(story, *place) == line)
        .collect();
    found.sort_by_key(|place| !is_surprise(rows[*place].latest()));
    found
}
