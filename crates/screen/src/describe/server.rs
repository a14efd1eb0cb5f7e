//! Short descriptions of a server's role and of what it is doing.

use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term, VirtualTime};
use raft_simulator::explain::{Wordings, strip_log_file_name};
use raft_simulator::playground::{
    ClusterView, Condition, NodeView, Place, RoleView, ServerName, ServerNames,
};
use serde::Serialize;

use super::election::VoteTally;
use super::prediction::{Count, count_acknowledged_copies, count_copies_on_disk, counted};
use crate::cluster::story::Story;

/// The role of a server if it is running, or else its condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum ServerStatus {
    Leader,
    /// A leader that does not know yet that its term is over.
    StaleLeader,
    Candidate,
    PreCandidate,
    Follower,
    Learner,
    Outsider,
    Down,
    Frozen,
    /// A real server that does not answer.
    Unreachable,
    /// A server of another Raft implementation, whose log file does not name its role.
    Unknown,
}

impl ServerStatus {
    /// Returns a server's real status, which includes whether it is a stale leader.
    pub(crate) fn from_node(node: &NodeView, cluster: &ClusterView) -> Self {
        if node.unreachable.is_some() {
            return Self::Unreachable;
        }
        if node.condition == Condition::Down {
            return Self::Down;
        }
        if node.condition == Condition::Frozen {
            return Self::Frozen;
        }
        if node.unknown.role {
            return Self::Unknown;
        }

        match node.role {
            RoleView::Leader { .. } if is_stale(node, cluster) => Self::StaleLeader,
            RoleView::Leader { .. } => Self::Leader,
            RoleView::Candidate { .. } => Self::Candidate,
            RoleView::PreCandidate { .. } => Self::PreCandidate,
            RoleView::Follower { .. } => match cluster.place_in(node.id, node) {
                Place::Voter => Self::Follower,
                Place::Learner => Self::Learner,
                Place::Outsider => Self::Outsider,
            },
        }
    }

    /// Returns the status that the server believes it has. Its card and its row in the logs show
    /// this.
    pub(crate) fn as_believed_by(node: &NodeView, cluster: &ClusterView) -> Self {
        match Self::from_node(node, cluster) {
            Self::StaleLeader => Self::Leader,
            status => status,
        }
    }

    /// Returns the full name of the status, and a short name of up to nine characters.
    pub(crate) const fn long_and_short_name(self) -> [&'static str; 2] {
        match self {
            Self::Leader => ["leader"; 2],
            Self::StaleLeader => ["stale leader", "stale"],
            Self::Candidate => ["candidate"; 2],
            Self::PreCandidate => ["pre-candidate", "pre-cand."],
            Self::Follower => ["follower"; 2],
            Self::Learner => ["learner"; 2],
            Self::Outsider => ["not a member", "outside"],
            Self::Down => ["down"; 2],
            Self::Frozen => ["frozen"; 2],
            Self::Unreachable => ["unreachable", "silent"],
            Self::Unknown => ["unknown"; 2],
        }
    }

    /// True for leaders and candidates, which send requests to the other servers.
    pub(crate) const fn is_leader_or_candidate(self) -> bool {
        matches!(
            self,
            Self::Leader | Self::StaleLeader | Self::Candidate | Self::PreCandidate
        )
    }
}

/// Returns a long and a short role name for a server that is not simply a voter according to its
/// own log, e.g. `follower, joining` and `joining`.
pub(crate) fn membership_role_names(node: &NodeView, cluster: &ClusterView) -> Option<[&'static str; 2]> {
    let configuration = cluster.configuration_of(node)?;
    let is_leaving = !configuration.voters.contains(&node.id);
    let is_joining = configuration
        .outgoing
        .as_ref()
        .is_some_and(|old_voters| !old_voters.contains(&node.id));
    let was_member = || {
        let mut past_configurations = node.log.configurations().iter();
        past_configurations.any(|(_, configuration)| configuration.is_member(node.id))
    };

    Some(match ServerStatus::as_believed_by(node, cluster) {
        ServerStatus::Leader if is_leaving => ["leader, leaving", "leaving"],
        ServerStatus::Leader if is_joining => ["leader, joining", "joining"],
        ServerStatus::Follower if is_leaving => ["follower, leaving", "leaving"],
        ServerStatus::Follower if is_joining => ["follower, joining", "joining"],
        ServerStatus::Learner => ServerStatus::Learner.long_and_short_name(),
        ServerStatus::Outsider if was_member() => ["removed"; 2],
        // A new server has an empty log, which names no members.
        ServerStatus::Outsider if node.log.configuration().voters.is_empty() => ["joining"; 2],
        ServerStatus::Outsider => ServerStatus::Outsider.long_and_short_name(),
        _ => return None,
    })
}

/// Returns true if another server leads a later term, or did so before it stopped.
pub(crate) fn is_stale(leader: &NodeView, cluster: &ClusterView) -> bool {
    let current_leader = cluster.current_leader();
    current_leader.is_none_or(|current_leader| current_leader.term > leader.term)
}

/// Describes what a server is doing or why it has stopped, e.g. `transfers to S2`. Returns no texts
/// if nothing matters more than the server's values.
pub(crate) fn describe_activity(node: &NodeView, cluster: &ClusterView, names: &ServerNames) -> Wordings {
    if let Some(error) = node.unreachable.as_ref().or(node.failure.as_ref()) {
        let mut forms = Wordings::from([error.clone(), strip_log_file_name(error).to_owned()]);
        let has_disk_fault = node.disk.syncs_fail || node.disk.room.is_some();
        if node.failure.is_some() && has_disk_fault {
            forms.push("disk failed".to_owned());
        }
        return forms;
    }

    match (node.condition, &node.role) {
        (Condition::Down, _) => Wordings::from([format!("log up to {}", node.durable), "down".to_owned()]),
        (Condition::Frozen, RoleView::Leader { .. }) => {
            Wordings::from(["as leader".to_owned(), "leader".to_owned()])
        }
        (Condition::Frozen, _) => Wordings::default(),
        (_, RoleView::Leader { transfer, .. }) => transfer.map_or_else(Wordings::default, |target| {
            describe_leadership_transfer(names.of(target))
        }),
        (_, RoleView::Candidate { .. } | RoleView::PreCandidate { .. }) => {
            VoteTally::for_candidate(node, cluster)
                .map_or_else(Wordings::default, |tally| tally.format_votes(names))
        }
        (_, RoleView::Follower { .. }) => describe_incoming_snapshot(node, cluster),
    }
}

/// Describes a transfer, e.g. from `transfers to S2` to `to S2`.
fn describe_leadership_transfer(target: ServerName<'_>) -> Wordings {
    Wordings::from([
        format!("transfers to {target}"),
        format!("transfer: {target}"),
        format!("to {target}"),
    ])
}

/// Describes how many chunks of a snapshot a follower has received, e.g. from
/// `snapshot: chunk 3 of 8` to `3 of 8`. Returns no texts if it is not receiving a snapshot.
fn describe_incoming_snapshot(follower: &NodeView, cluster: &ClusterView) -> Wordings {
    let Some((snapshot, received_bytes)) = follower.incoming else {
        return Wordings::default();
    };

    let chunk_bytes = cluster.settings.limits.chunk_bytes.max(1);
    let received_chunks = received_bytes.div_ceil(chunk_bytes);
    let total_chunks = snapshot.bytes.div_ceil(chunk_bytes);
    let fraction = format!("{received_chunks} of {total_chunks}");
    Wordings::from([
        format!("snapshot: chunk {fraction}"),
        format!("chunk {fraction}"),
        fraction,
    ])
}

/// Returns the other server that `node` has voted for, as long as that vote can decide an election.
pub(crate) fn find_vote_in_open_election(node: &NodeView, cluster: &ClusterView) -> Option<NodeId> {
    let candidate = node.vote.filter(|candidate| *candidate != node.id)?;

    let is_election_open = if node.is_up() {
        matches!(node.role, RoleView::Follower { leader: None })
    } else {
        // A server that is down knows no leader. Its log shows if it has had one in this term.
        node.log.last_position().term < node.term
    };
    if is_election_open || has_current_or_potential_rival(candidate, node.term, cluster) {
        Some(candidate)
    } else {
        None
    }
}

/// True if another server competes with `candidate` for `term`, or would campaign for that term
/// next.
fn has_current_or_potential_rival(candidate: NodeId, term: Term, cluster: &ClusterView) -> bool {
    let leads_or_campaigns =
        |node: &NodeView| ServerStatus::from_node(node, cluster).is_leader_or_candidate();
    let competes = |node: &NodeView| leads_or_campaigns(node) && node.term == term;
    let would_campaign_next = |node: &NodeView| {
        node.is_up()
            && !leads_or_campaigns(node)
            && cluster.place_in(node.id, node) == Place::Voter
            && node.term.next() == term
    };

    let candidate_competes = cluster.node(candidate).is_some_and(competes);
    let mut other_nodes = cluster.nodes.iter().filter(|node| node.id != candidate);
    other_nodes.any(|node| would_campaign_next(node) || (candidate_competes && competes(node)))
}

/// True if a server waits for a slow disk write. Quick writes don't count, because their label
/// would only flicker.
pub(crate) fn is_waiting_for_slow_write(node: &NodeView, cluster: &ClusterView) -> bool {
    const SLOW_WRITE: Duration = Duration::from_millis(10);

    node.writes
        .iter()
        .any(|(_, finishes_at)| finishes_at.since(cluster.now) > SLOW_WRITE)
}

/// True if a server waits for its disk while its vote can decide an election.
pub(crate) fn is_saving_vote(node: &NodeView, cluster: &ClusterView) -> bool {
    node.is_up()
        && is_waiting_for_slow_write(node, cluster)
        && find_vote_in_open_election(node, cluster).is_some()
}

/// Returns the time until a server campaigns, in thousandths of the longest timeout, so that the
/// timers of all servers share one scale. Returns `None` if the server has no election timer.
pub(crate) fn election_timer_permille(node: &NodeView, cluster: &ClusterView) -> Option<u64> {
    const FULL_SCALE: u128 = 1000;

    let is_leader = matches!(node.role, RoleView::Leader { .. });
    if is_leader || cluster.place_in(node.id, node) != Place::Voter {
        return None;
    }

    let timer = node.timer?;
    let remaining_time = timer.deadline.since(cluster.now);
    let longest_timeout = cluster.election_timeout(node.id).max().max(timer.duration);
    let permille = remaining_time.as_nanos() * FULL_SCALE / longest_timeout.as_nanos().max(1);
    u64::try_from(permille.min(FULL_SCALE)).ok()
}

/// Describes the copies of the entry that a leader waits for, or else its lease. Returns e.g.
/// `x=1 has 2 copies, but S1 knows of only 1, and needs 3`.
///
/// The number of copies is the one in the row below the logs. The leader's count follows if it
/// differs.
pub(crate) fn describe_commit_progress_or_lease(
    leader: &NodeView,
    cluster: &ClusterView,
    story: &Story,
) -> Option<Wordings> {
    let RoleView::Leader { lease_end, .. } = leader.role else {
        return None;
    };
    let leader_name = story.names().of(leader.id);
    let Some(awaited) = counted(leader, cluster) else {
        return describe_lease(leader, leader_name, lease_end?, cluster.now);
    };

    let entry = leader.log.entry(awaited.index)?;
    let entry_name = awaited.format_entry_name(leader, entry, story);
    let on_disk = count_copies_on_disk(leader, awaited.index, cluster);
    let copies_text = describe_copies_on_disk(on_disk);
    let leader_belief = describe_differing_leader_count(leader_name, awaited.known, on_disk);

    let wait_reason = if awaited.known.is_joint() {
        String::new()
    } else if !awaited.is_of_earlier_term {
        format!(", and {}", awaited.known.format_needed_majority())
    } else if leader_belief.is_some() {
        format!(", and it is from term {}", entry.term)
    } else {
        format!(", but it is from term {}", entry.term)
    };

    let (medium_form, short_form) = match leader_belief {
        Some(belief) => (
            format!("{entry_name} has {copies_text}, but {belief}"),
            format!("{entry_name}: {copies_text}, {belief}"),
        ),
        None => (
            format!("{entry_name} has {copies_text}"),
            format!("{entry_name}: {copies_text}"),
        ),
    };
    Some(Wordings::from([
        format!("{medium_form}{wait_reason}"),
        medium_form,
        short_form,
    ]))
}

/// Returns e.g. `S1's lease: 80 ms left`, or `None` if the lease has expired.
fn describe_lease(
    leader: &NodeView,
    leader_name: ServerName<'_>,
    lease_end: VirtualTime,
    now: VirtualTime,
) -> Option<Wordings> {
    if lease_end <= now {
        return None;
    }

    let text = format!(
        "{leader_name}'s lease: {} ms left",
        lease_end.since(now).as_millis()
    );
    if leader.clock.drift_ppm == 0 {
        return Some(Wordings::from([text]));
    }

    // A leader whose clock drifts would report another number.
    Some(Wordings::from([format!("{text}, in real time"), text]))
}

/// Describes the copies of an entry, and the leader's count as a clause that can follow directly,
/// e.g. `3 copies` and `, but S1 knows of only 2`. The clause is empty if both counts are equal.
pub(crate) fn describe_copies_and_leader_count(
    leader: &NodeView,
    index: LogIndex,
    cluster: &ClusterView,
    names: &ServerNames,
) -> (String, String) {
    let on_disk = count_copies_on_disk(leader, index, cluster);
    let acknowledged = count_acknowledged_copies(leader, index, cluster);

    let leader_clause = match describe_differing_leader_count(names.of(leader.id), acknowledged, on_disk) {
        Some(belief) => format!(", but {belief}"),
        None => String::new(),
    };
    (describe_copies_on_disk(on_disk), leader_clause)
}

/// Returns e.g. `2 copies`, or `copies at 2 of 3 old and 1 of 3 new voters` during joint consensus.
fn describe_copies_on_disk(on_disk: Count) -> String {
    if on_disk.is_joint() {
        format!("copies at {} voters", on_disk.format_out_of_total())
    } else if on_disk.has() == 0 {
        // "0 copies" would contradict the entry in the leader's log.
        "no copy on disk".to_owned()
    } else {
        on_disk.format_with_noun("copy", "copies")
    }
}

/// Returns e.g. `S1 knows of only 2`, or `None` if the leader's count matches the copies on disk.
fn describe_differing_leader_count(
    leader: ServerName<'_>,
    acknowledged: Count,
    on_disk: Count,
) -> Option<String> {
    if acknowledged == on_disk {
        return None;
    }
    if acknowledged.is_joint() {
        return Some(format!("{leader} knows of {}", acknowledged.format_compact()));
    }

    Some(match acknowledged.has() {
        0 => format!("{leader} knows of none"),
        // A disk can lose what it has acknowledged, and a broken rule acknowledges too early.
        count if count > on_disk.has() => format!("{leader} counts {count}"),
        count => format!("{leader} knows of only {count}"),
    })
}
