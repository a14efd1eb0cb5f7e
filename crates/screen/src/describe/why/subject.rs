//! Chooses the row that the user most likely asks about.

use raft_simulator::__private::explain::{LifelineRole, RequestContent};
use raft_simulator::__private::story::{
    ElectionWinner, RequestStatus, RowContent, RowEventKind, StoryRow, TrackedRequest,
};

use crate::cluster::story::{Step, Story};

/// The number of rows that are searched in each frame, so that it costs the same in a long run.
const SEARCHED: usize = 40;

/// Returns the line at which the cursor stops on a row.
pub(crate) fn stop_of(story: &Story, place: usize) -> usize {
    let row = &story.rows().all()[place];
    row.deciding_line(story.len()).max(row.first)
}

/// Returns the winners among the first `passed` lines, each with its line. The latest is first.
pub(crate) fn wins_before(story: &Story, passed: usize) -> impl Iterator<Item = (&ElectionWinner, usize)> {
    let rows = story.rows().all()[..story.history().begun(passed)].iter().rev();
    rows.filter_map(move |row| Some((row.after(passed).winner()?, row.deciding_line(passed))))
}

/// Returns the latest change of the members that a leader has appended within `passed` lines.
pub(super) fn last_change(story: &Story, passed: usize) -> Option<&TrackedRequest> {
    let rows = story.rows().all()[..story.history().begun(passed)].iter().rev();
    let mut requests = rows.flat_map(|row| row.after(passed).requests());
    requests.find(|request| matches!(request.content, RequestContent::Members(_)) && request.entry.is_some())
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
    (place..story.history().begun(passed))
        .rfind(tells_of_it)
        .unwrap_or(place)
}

fn is_routine(content: &RowContent) -> bool {
    match content {
        RowContent::Repair(repair) => {
            repair.is_done && !repair.has_snapshot && repair.deleted.named.is_empty()
        }
        RowContent::Snapshots(_)
        | RowContent::Workload(_)
        | RowContent::Event(RowEventKind::NewServer(_), _) => true,
        _ => false,
    }
}

/// True if a user would ask why: a change of the leader, a violation, or a request that waits or is lost. A
/// refusal has its reason in its row, and elections that have failed are a part of the next win.
pub(crate) fn is_notable(story: &Story, place: usize, passed: usize) -> bool {
    let rows = story.rows().all();
    let is_election = |row: &StoryRow| matches!(row.latest(), RowContent::Election(_));
    let is_open = |request: &TrackedRequest| {
        !matches!(
            request.status(),
            RequestStatus::Committed | RequestStatus::Done | RequestStatus::Refused
        )
    };

    match rows[place].after(passed) {
        RowContent::Election(election) => {
            election.winner.is_some() || !rows[place + 1..].iter().any(is_election)
        }
        RowContent::Violation(_) | RowContent::Event(RowEventKind::Deposed, _) => true,
        content => content.requests().iter().any(is_open) && latest_word(story, place, passed) == place,
    }
}

/// Returns the last row that is not routine after `passed` lines. A command explains itself, so whatever
/// is still stuck comes before it.
pub(crate) fn latest(story: &Story, passed: usize) -> Option<usize> {
    let rows = story.rows().all();
    let begun = story.history().begun(passed);
    let recent = || (0..begun).rev().take(SEARCHED);
    let last = recent().find(|place| !is_routine(rows[*place].after(passed)));
    let last = last.or(begun.checked_sub(1))?;
    if !matches!(rows[last].latest(), RowContent::Actions(_)) {
        return Some(last);
    }

    let waits = |place: &usize| {
        let mut requests = rows[*place].after(passed).requests().iter();
        requests.any(|request| request.status() == RequestStatus::Waits)
            && latest_word(story, *place, passed) == *place
    };
    let lifelines = &story.meaning(passed - 1).lifelines;
    let has_leader = lifelines.iter().any(|own| own.role == LifelineRole::Leader);
    let election = recent().find(|place| matches!(rows[*place].latest(), RowContent::Election(_)));
    let failing = election.filter(|place| !has_leader && rows[*place].after(passed).winner().is_none());
    Some(failing.or_else(|| recent().find(waits)).unwrap_or(last))
}

/// Returns the last row about a violation after `passed` lines.
pub(crate) fn violation(story: &Story, passed: usize) -> Option<usize> {
    let rows = story.rows().all();
    let mut recent = (0..story.history().begun(passed)).rev().take(SEARCHED);
    recent.find(|place| matches!(rows[*place].latest(), RowContent::Violation(_)))
}

/// Returns the notable rows beyond one, the nearest first.
pub(crate) fn neighbours(
    story: &Story,
    place: usize,
    step: Step,
    passed: usize,
) -> Box<dyn Iterator<Item = usize> + '_> {
    let is_it = move |other: &usize| is_notable(story, *other, passed);
    match step {
        Step::Back => Box::new((0..place).rev().filter(is_it)),
        Step::Forward => Box::new((place + 1..story.rows().all().len()).filter(is_it)),
    }
}

/// Returns the rows that a line begins or decides, those that a user would ask about first.
pub(crate) fn rows_of(story: &Story, line: usize) -> Vec<usize> {
    let rows = story.rows().all();
    let near = (0..story.history().begun(line + 1)).rev().take(SEARCHED);
    let mut found: Vec<usize> = near
        .filter(|place| rows[*place].first == line || stop_of(story, *place) == line)
        .collect();
    found.sort_by_key(|place| !is_notable(story, *place, story.len()));
    found
}
