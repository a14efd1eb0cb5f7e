//! The trouble of a cluster that looks healthy at this moment, because its leader can reach a majority.

use std::collections::BTreeSet;

use raft_consensus::types::VirtualTime;
use raft_simulator::__private::explain::{
    ClusterOutlook, MissedHeartbeatReason, RequestContent, WaitReasonKind,
};
use raft_simulator::__private::story::{RequestStatus, RowContent, StoryRow};

use crate::cluster::story::Story;
use crate::describe::why::USUAL_TIME;

/// The number of rows or requests that are searched in each frame, so that it costs the same in a long run.
const SEARCHED: usize = 40;

/// Returns a clause such as `but x=1 is pending: the network is slow`, or `None` if the cluster works.
pub(super) fn find(outlook: &ClusterOutlook<'_>, story: &Story, passed: usize) -> Option<String> {
    describe_repeated_elections(outlook, story, passed)
        .or_else(|| describe_stuck_write(outlook, story, passed))
}

fn describe_stuck_write(outlook: &ClusterOutlook<'_>, story: &Story, passed: usize) -> Option<String> {
    let mut seen = BTreeSet::new();
    for request in story.history().requests(passed).take(SEARCHED) {
        // Earlier rows have outdated states of the same request.
        let is_current = seen.insert(request.id);
        let is_late = outlook.cluster.now.since(request.at) > USUAL_TIME;
        if !is_current || !is_late || request.status() != RequestStatus::Waits {
            continue;
        }

        if let RequestContent::Write(name) | RequestContent::InSession(name) | RequestContent::Retry(name) =
            &request.content
            && let Some(wait) = outlook.wait(request)
            && wait.kind != WaitReasonKind::OnTheWay
        {
            return Some(format!(
                "but {name} is pending: {}",
                wait.kind.words(story.names())
            ));
        }
    }
    None
}

/// An election that a timeout has begun, although no command had asked for it.
struct UnpromptedElection {
    won_at: VirtualTime,
    silence: Option<MissedHeartbeatReason>,
}

impl UnpromptedElection {
    fn from_row(row: &StoryRow, story: &Story, passed: usize) -> Option<Self> {
        let won_at = row.after(passed).winner()?.at;
        let silence = story.meaning(row.first).cause.timeout()?.silence;
        let is_expected = matches!(
            silence,
            Some(
                MissedHeartbeatReason::NoLeaderYet
                    | MissedHeartbeatReason::Fired
                    | MissedHeartbeatReason::Down(_)
                    | MissedHeartbeatReason::Frozen(_)
            )
        );
        (!is_expected).then_some(Self { won_at, silence })
    }
}

fn describe_repeated_elections(outlook: &ClusterOutlook<'_>, story: &Story, passed: usize) -> Option<String> {
    // A command may have ended the trouble, so only the elections since the last one count.
    let rows = story.rows().all()[..story.history().begun(passed)]
        .iter()
        .rev()
        .take(SEARCHED);
    let mut elections = rows
        .take_while(|row| !matches!(row.latest(), RowContent::Actions(_)))
        .filter_map(|row| UnpromptedElection::from_row(row, story, passed));
    let latest = elections.next()?;
    let previous = elections.next()?;

    // A leader that lasts much longer than the one before it has ended the series.
    let cluster = outlook.cluster;
    let usual_reign = latest.won_at.since(previous.won_at) + cluster.settings.election_timeout.max();
    if cluster.now.since(latest.won_at) > 2 * usual_reign {
        return None;
    }

    let reason = match latest.silence {
        Some(MissedHeartbeatReason::Hasty(_)) => ": timers expired between two heartbeats",
        Some(MissedHeartbeatReason::Lost(..)) => ": heartbeats got lost",
        Some(MissedHeartbeatReason::Late(_)) => ": heartbeats were slow",
        Some(MissedHeartbeatReason::Cut(_)) => ": a server could not hear the leader",
        _ => "",
    };
    // This leader may last, so the words are about the past.
    Some(format!("after repeated elections{reason}"))
}
