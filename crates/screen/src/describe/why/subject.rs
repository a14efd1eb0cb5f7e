//! Finds the row of the Story that the user most likely wants explained.

use raft_simulator::explain::story::{
    ElectionWinner, RequestStatus, RowContent, RowEventKind, StoryRow, TrackedRequest,
};
use raft_simulator::explain::{LifelineRole, RequestContent};

use crate::cluster::story::{Story, TimeDirection};

/// The number of rows to search. The limit keeps a frame cheap in a long run.
const SEARCH_LIMIT: usize = 40;

/// Returns the line at which the cursor stops on a row: the line that decides its outcome.
pub(crate) fn cursor_line_of_row(story: &Story, row_index: usize) -> usize {
    let row = &story.rows().all()[row_index];
    row.deciding_line_index(story.len()).max(row.first_line_index)
}

/// Returns the rows that have begun within the first `passed_lines` lines.
fn begun_rows(story: &Story, passed_lines: usize) -> &[StoryRow] {
    &story.rows().all()[..story.history().count_begun_rows(passed_lines)]
}

/// Returns the indices of the last [`SEARCH_LIMIT`] rows that have begun, the latest first.
fn recent_row_indices(story: &Story, passed_lines: usize) -> impl Iterator<Item = usize> {
    (0..story.history().count_begun_rows(passed_lines))
        .rev()
        .take(SEARCH_LIMIT)
}

/// Returns the election winners within the first `passed_lines` lines, the latest first. Each comes
/// with the line of its win.
pub(crate) fn election_wins_before(
    story: &Story,
    passed_lines: usize,
) -> impl Iterator<Item = (&ElectionWinner, usize)> {
    begun_rows(story, passed_lines)
        .iter()
        .rev()
        .filter_map(move |row| {
            let winner = row.content_after(passed_lines).winner()?;
            Some((winner, row.deciding_line_index(passed_lines)))
        })
}

/// Returns the latest membership change that a leader has appended within `passed_lines` lines.
pub(super) fn find_last_membership_change(story: &Story, passed_lines: usize) -> Option<&TrackedRequest> {
    let rows = begun_rows(story, passed_lines).iter().rev();
    let mut requests = rows.flat_map(|row| row.content_after(passed_lines).requests());
    requests.find(|request| matches!(request.content, RequestContent::Members(_)) && request.entry.is_some())
}

/// Returns the last row within `passed_lines` lines that is about the same request as the row at
/// `row_index`. Returns `row_index` if that row has no request, or no later row continues it.
pub(super) fn find_last_row_of_same_request(story: &Story, row_index: usize, passed_lines: usize) -> usize {
    let rows = story.rows().all();
    let requests_in = |row_index: usize| rows[row_index].content_after(passed_lines).requests();
    let Some(request) = requests_in(row_index).last() else {
        return row_index;
    };

    (row_index..story.history().count_begun_rows(passed_lines))
        .rfind(|&later_row| requests_in(later_row).iter().any(|other| other.id == request.id))
        .unwrap_or(row_index)
}

/// True if no later row continues the request of the row at `row_index`.
fn is_last_row_of_request(story: &Story, row_index: usize, passed_lines: usize) -> bool {
    find_last_row_of_same_request(story, row_index, passed_lines) == row_index
}

/// True for housekeeping that needs no explanation, e.g. a finished repair that only appended
/// entries.
fn is_routine(content: &RowContent) -> bool {
    match content {
        RowContent::Repair(repair) => {
            repair.done_at.is_some() && !repair.has_snapshot && repair.deleted.labelled_entries.is_empty()
        }
        RowContent::Snapshots(_)
        | RowContent::Workload(_)
        | RowContent::Event(RowEventKind::NewServer(_), _) => true,
        _ => false,
    }
}

fn is_election(row: &StoryRow) -> bool {
    matches!(row.latest_content(), RowContent::Election(_))
}

/// True if a user would ask why this row has happened: a change of leader, a violation, or a
/// request that is pending or lost.
fn is_worth_explaining(story: &Story, row_index: usize, passed_lines: usize) -> bool {
    let rows = story.rows().all();
    // A refusal needs no explanation, because its row gives the reason.
    let is_pending_or_lost = |request: &TrackedRequest| {
        !matches!(
            request.status(),
            RequestStatus::Committed | RequestStatus::Done | RequestStatus::Refused
        )
    };

    match rows[row_index].content_after(passed_lines) {
        // A failed election is explained as part of the next win, so only the last one counts.
        RowContent::Election(election) => {
            election.winner.is_some() || !rows[row_index + 1..].iter().any(is_election)
        }
        RowContent::Violation(_) | RowContent::Event(RowEventKind::Deposed, _) => true,
        content => {
            content.requests().iter().any(is_pending_or_lost)
                && is_last_row_of_request(story, row_index, passed_lines)
        }
    }
}

/// Returns the row to explain if the user has selected none: usually the last row that is not
/// routine.
pub(crate) fn choose_default_row_to_explain(story: &Story, passed_lines: usize) -> Option<usize> {
    let rows = story.rows().all();
    let last_row = story.history().count_begun_rows(passed_lines).checked_sub(1)?;
    let latest_row = recent_row_indices(story, passed_lines)
        .find(|&row_index| !is_routine(rows[row_index].content_after(passed_lines)))
        .unwrap_or(last_row);
    if !matches!(rows[latest_row].latest_content(), RowContent::Actions(_)) {
        return Some(latest_row);
    }

    // A command explains itself, so prefer whatever is still stuck.
    let stuck_row = find_undecided_election_row(story, passed_lines)
        .or_else(|| find_pending_request_row(story, passed_lines));
    Some(stuck_row.unwrap_or(latest_row))
}

/// Returns the row of the latest election, if it has no winner and the cluster has no leader.
fn find_undecided_election_row(story: &Story, passed_lines: usize) -> Option<usize> {
    let lifelines = &story.line_facts(passed_lines - 1).lifelines;
    let has_leader = lifelines
        .iter()
        .any(|lifeline| lifeline.role == LifelineRole::Leader);
    if has_leader {
        return None;
    }

    let rows = story.rows().all();
    let election_row =
        recent_row_indices(story, passed_lines).find(|&row_index| is_election(&rows[row_index]))?;
    let is_undecided = rows[election_row].content_after(passed_lines).winner().is_none();
    is_undecided.then_some(election_row)
}

/// Returns the latest row with a request that is still pending.
fn find_pending_request_row(story: &Story, passed_lines: usize) -> Option<usize> {
    let rows = story.rows().all();
    recent_row_indices(story, passed_lines).find(|&row_index| {
        let requests = rows[row_index].content_after(passed_lines).requests();
        let has_pending_request = requests
            .iter()
            .any(|request| request.status() == RequestStatus::Pending);
        has_pending_request && is_last_row_of_request(story, row_index, passed_lines)
    })
}

/// Returns the last row about a violation, if it is among the recent rows.
pub(crate) fn find_last_violation_row(story: &Story, passed_lines: usize) -> Option<usize> {
    let rows = story.rows().all();
    recent_row_indices(story, passed_lines)
        .find(|&row_index| matches!(rows[row_index].latest_content(), RowContent::Violation(_)))
}

/// Returns the rows before or after `start_row` that are worth explaining, the nearest first.
pub(crate) fn notable_rows_from(
    story: &Story,
    start_row: usize,
    direction: TimeDirection,
    passed_lines: usize,
) -> Box<dyn Iterator<Item = usize> + '_> {
    let is_notable = move |row_index: &usize| is_worth_explaining(story, *row_index, passed_lines);
    match direction {
        TimeDirection::Back => Box::new((0..start_row).rev().filter(is_notable)),
        TimeDirection::Forward => Box::new((start_row + 1..story.rows().all().len()).filter(is_notable)),
    }
}

/// Returns the rows that a line begins or decides. Rows that are worth explaining come first.
pub(crate) fn find_rows_begun_or_decided_by(story: &Story, line: usize) -> Vec<usize> {
    let rows = story.rows().all();
    let mut row_indices: Vec<usize> = recent_row_indices(story, line + 1)
        .filter(|&row_index| {
            rows[row_index].first_line_index == line || cursor_line_of_row(story, row_index) == line
        })
        .collect();

    row_indices.sort_by_key(|&row_index| !is_worth_explaining(story, row_index, story.len()));
    row_indices
}
