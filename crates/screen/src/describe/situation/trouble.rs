//! Finds problems in a cluster that looks healthy, because its leader can reach a majority right
//! now.

use std::collections::BTreeSet;

use raft_consensus::types::VirtualTime;
use raft_simulator::explain::story::{RequestStatus, RowContent, StoryRow};
use raft_simulator::explain::{ClusterOutlook, MissedHeartbeatReason, RequestContent, WaitReasonKind};

use crate::cluster::story::Story;
use crate::describe::why::USUAL_COMMIT_TIME;

/// The number of rows or requests to search. The limit keeps a frame cheap in a long run.
const SEARCH_LIMIT: usize = 40;

/// Returns a clause such as `but x=1 is pending: the network is slow`, or `None` if the cluster
/// works.
pub(super) fn describe_trouble(
    outlook: &ClusterOutlook<'_>,
    story: &Story,
    passed_lines: usize,
) -> Option<String> {
    describe_repeated_elections(outlook, story, passed_lines)
        .or_else(|| describe_stuck_write(outlook, story, passed_lines))
}

/// Describes the latest write that takes unusually long, e.g. `but x=1 is pending: S2 is frozen`.
fn describe_stuck_write(outlook: &ClusterOutlook<'_>, story: &Story, passed_lines: usize) -> Option<String> {
    let mut visited_requests = BTreeSet::new();
    for request in story.history().recent_requests(passed_lines).take(SEARCH_LIMIT) {
        // The latest row comes first. Earlier rows have outdated states of the same request.
        let is_latest_state = visited_requests.insert(request.id);
        let is_overdue = outlook.cluster.now.since(request.at) > USUAL_COMMIT_TIME;
        if !is_latest_state || !is_overdue || request.status() != RequestStatus::Pending {
            continue;
        }

        if let RequestContent::Write(command)
        | RequestContent::InSession(command)
        | RequestContent::Retry(command) = &request.content
            && let Some(wait_reason) = outlook.explain_waiting_request(request)
            && wait_reason.kind != WaitReasonKind::OnTheWay
        {
            let reason = wait_reason.kind.format_reason(story.names());
            return Some(format!("but {command} is pending: {reason}"));
        }
    }
    None
}

/// An election that began with a timeout, although no command had provoked it.
struct UnpromptedElection {
    won_at: VirtualTime,
    /// Why the server that timed out had not heard from a leader.
    silence: Option<MissedHeartbeatReason>,
}

impl UnpromptedElection {
    /// Returns `None` unless the row is such an election, and has a winner.
    fn from_row(row: &StoryRow, story: &Story, passed_lines: usize) -> Option<Self> {
        let won_at = row.content_after(passed_lines).winner()?.at;
        let silence = story
            .line_facts(row.first_line_index)
            .cause
            .timeout_reasons()?
            .silence;

        let is_expected = matches!(
            silence,
            Some(
                MissedHeartbeatReason::NoLeaderYet
                    | MissedHeartbeatReason::Fired
                    | MissedHeartbeatReason::Down(_)
                    | MissedHeartbeatReason::Restarted(_)
                    | MissedHeartbeatReason::LostDisk(_)
                    | MissedHeartbeatReason::Frozen(_)
            )
        );
        if is_expected {
            None
        } else {
            Some(Self { won_at, silence })
        }
    }
}

/// Returns e.g. `after repeated elections: heartbeats got lost` if there were at least two
/// unprompted elections recently.
fn describe_repeated_elections(
    outlook: &ClusterOutlook<'_>,
    story: &Story,
    passed_lines: usize,
) -> Option<String> {
    // A command may have ended the trouble, so only the elections since the last command count.
    let begun_rows = &story.rows().all()[..story.history().count_begun_rows(passed_lines)];
    let recent_rows = begun_rows.iter().rev().take(SEARCH_LIMIT);
    let mut elections = recent_rows
        .take_while(|row| !matches!(row.latest_content(), RowContent::Actions(_)))
        .filter_map(|row| UnpromptedElection::from_row(row, story, passed_lines));
    let latest = elections.next()?;
    let previous = elections.next()?;

    // A leader that lasts much longer than its predecessor has ended the series.
    let cluster = outlook.cluster;
    let expected_duration = latest.won_at.since(previous.won_at) + cluster.settings.election_timeout.max();
    if cluster.now.since(latest.won_at) > 2 * expected_duration {
        return None;
    }

    let reason = match latest.silence {
        Some(MissedHeartbeatReason::Hasty(_)) => ": timers expired between two heartbeats",
        Some(MissedHeartbeatReason::SlowClock(_)) => ": a leader's clock was slow",
        Some(MissedHeartbeatReason::FastClock) => ": a follower's clock was fast",
        Some(MissedHeartbeatReason::Lost(..)) => ": heartbeats got lost",
        Some(MissedHeartbeatReason::Late(_)) => ": heartbeats were slow",
        Some(MissedHeartbeatReason::Cut(_)) => ": a server could not hear the leader",
        _ => "",
    };
    // The current leader may last, so the text is about the past.
    Some(format!("after repeated elections{reason}"))
}
