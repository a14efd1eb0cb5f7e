//! The situation of the cluster, in one sentence.

mod trouble;

use raft_consensus::types::{LogPosition, NodeId};
use raft_consensus::{ReplicationState, Rule};
use raft_simulator::__private::ServerNames;
use raft_simulator::__private::explain::{
    ClusterOutlook, LeadershipSituation, LostContactDirection, NoLeaderReason, ReachableVoters, list_of,
};
use raft_simulator::__private::story::{
    RequestStatus, SentencePart, SentenceTone, StyledSentence, piece, plain,
};
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use super::content;
use super::prediction::{Count, QuorumCount};
use super::server::ServerStatus;
use crate::cluster::story::Story;

/// Returns what the Story says about the write with this entry.
type WriteStatusFn<'a> = &'a dyn Fn(LogPosition) -> Option<RequestStatus>;

/// Says who leads, whether that helps, and what waits because of it.
pub(crate) fn situation(
    cluster: &ClusterView,
    story: &Story,
    passed: usize,
    status_of: WriteStatusFn<'_>,
) -> StyledSentence {
    if cluster.nodes.iter().all(|node| node.unknown.role) {
        return Vec::new();
    }

    let (outlook, names) = (story.outlook(cluster), story.names());
    let name = |node: &NodeView| names.of(node.id);
    let text = match outlook.situation(story.history(), passed) {
        LeadershipSituation::NoLeader(Some(reason)) => format!("No leader. {}.", obstacle(reason, names)),
        LeadershipSituation::NoLeader(None) => format!("No leader. {}.", candidates(cluster, names)),
        LeadershipSituation::Outdated(old, _)
            if old.is_up() && !cluster.settings.rules.keeps(Rule::StepDownOnHigherTerm) =>
        {
            format!(
                "No working leader. {} stays in term {}, because it ignores higher terms.",
                name(old),
                old.term
            )
        }
        LeadershipSituation::Outdated(old, _) if old.is_up() => format!(
            "No working leader. {} does not know yet that term {} is over.",
            name(old),
            old.term
        ),
        LeadershipSituation::Outdated(old, term) => format!(
            "No working leader. {} is frozen in term {}, but term {term} has begun.",
            name(old),
            old.term
        ),
        LeadershipSituation::Frozen(leader) => {
            format!("{} leads term {}, but it is frozen.", name(leader), leader.term)
        }
        LeadershipSituation::Disturbed(leader, id) => format!(
            "{} leads term {}. {}.",
            name(leader),
            leader.term,
            obstacle(NoLeaderReason::Outsider(id), names)
        ),
        LeadershipSituation::Led(leaders) => {
            return match &leaders[..] {
                [(leader, reach)] if reach.is_enough => match trouble::find(&outlook, story, passed) {
                    Some(trouble) => vec![plain(format!("{} leads, {trouble}.", name(leader)))],
                    None => with_leader(leader, reach, &outlook, story, status_of),
                },
                [(leader, reach)] => with_leader(leader, reach, &outlook, story, status_of),
                _ => with_leaders(&leaders, &outlook, story, status_of),
            };
        }
    };
    vec![plain(text)]
}

/// Says only who leads, for a reader who must find out the rest.
pub(crate) fn leadership(cluster: &ClusterView, names: &ServerNames, names_term: bool) -> String {
    match cluster.leaders()[..] {
        [] => "No leader.".to_owned(),
        [leader] if names_term => format!("{} leads term {}.", names.of(leader.id), leader.term),
        [leader] => format!("{} leads.", names.of(leader.id)),
        ref leaders => format!("{} leaders.", number(leaders.len())),
    }
}

/// Returns a number at the beginning of a sentence.
pub(crate) fn number(count: usize) -> String {
    const WORDS: [&str; 10] = [
        "No", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine",
    ];
    WORDS
        .get(count)
        .map_or_else(|| count.to_string(), |word| (*word).to_owned())
}

/// Counts the servers: `Five servers`.
pub(crate) fn servers(count: usize) -> String {
    let noun = if count == 1 { "server" } else { "servers" };
    format!("{} {noun}", number(count))
}

/// Returns the last command of a leader's log with its status, unless it is committed.
fn waiting(
    leader: &NodeView,
    story: &Story,
    status_of: WriteStatusFn<'_>,
) -> Option<(SentencePart, RequestStatus)> {
    let last = leader.log.last_position();
    let entry = leader
        .log
        .entry(last.index)
        .filter(|_| last.index > leader.commit)?;
    entry.payload.command()?;

    // A later leader can have committed it, or something else in its place.
    let status = status_of(last).unwrap_or(RequestStatus::Waits);
    let tone = SentenceTone::Entry {
        term: entry.term,
        is_committed: false,
    };
    (status != RequestStatus::Committed).then(|| {
        (
            piece(content::entry(entry, story.machine_vtable(), story.names()), tone),
            status,
        )
    })
}

/// Ends a sentence with the entry that is not committed for this reason.
fn so_it_waits(reason: &str, (entry, status): (SentencePart, RequestStatus)) -> StyledSentence {
    let end = format!(" {}.", status.predicate(1).text);
    vec![plain(format!("{reason}, so ")), entry, plain(end)]
}

/// Says why waiting will bring no leader, as a sentence without a full stop.
pub(crate) fn obstacle(reason: NoLeaderReason, names: &ServerNames) -> String {
    match reason {
        NoLeaderReason::NoneRuns => "No server runs".to_owned(),
        NoLeaderReason::NoMajority => "No server is connected to a majority, so none can win".to_owned(),
        NoLeaderReason::Outsider(id) => format!(
            "{} was removed and doesn't know it, so it forces elections",
            names.of(id)
        ),
        NoLeaderReason::Failing(failure) => format!("Elections fail: {}", failure.words(names)),
    }
}

fn candidates(cluster: &ClusterView, names: &ServerNames) -> String {
    let is_candidate = |node: &&NodeView| ServerStatus::of(node, cluster).is_active();
    let candidates: Vec<NodeId> = cluster
        .nodes
        .iter()
        .filter(is_candidate)
        .map(|node| node.id)
        .collect();
    match candidates[..] {
        [] => "The first timer to expire starts an election".to_owned(),
        [one] => format!("{} asks for votes", names.of(one)),
        [one, other] => format!("{} and {} ask for votes", names.of(one), names.of(other)),
        _ => format!("{} ask for votes", list_of(names, &candidates)),
    }
}

/// Describes a leader that changes the voters, or sends a snapshot. `count` are the voters within its reach.
fn occupation(
    leader: &NodeView,
    reach: &ReachableVoters,
    count: Count,
    names: &ServerNames,
) -> Option<String> {
    let name = names.of(leader.id);
    if let Some(old) = count.outgoing {
        let lacking = [(old, "old"), (count.voters, "new")]
            .into_iter()
            .find(|(quorum_count, _)| !quorum_count.is_enough());
        return Some(match lacking {
            Some((QuorumCount { has, of, .. }, which)) if !reach.is_enough => format!(
                "{name} changes the voters, but {} only {has} of the {of} {which} ones.",
                reach.direction.verb()
            ),
            // With a rule off, one majority is enough.
            Some(_) => format!("{name} changes the voters."),
            None => {
                format!("{name} changes the voters. A majority of the old and of the new ones must agree.")
            }
        });
    }

    let RoleView::Leader { peers, .. } = &leader.role else {
        return None;
    };
    let (follower, _) = peers.iter().find(|(id, peer)| {
        matches!(peer.flow, ReplicationState::Snapshot(_)) && reach.reached.contains(id)
    })?;
    let follower = names.of(*follower);
    reach.is_enough.then(|| {
        format!(
            "{name} sends {follower} its snapshot, because it has discarded entries that {follower} needs."
        )
    })
}

fn with_leader(
    leader: &NodeView,
    reach: &ReachableVoters,
    outlook: &ClusterOutlook<'_>,
    story: &Story,
    status_of: WriteStatusFn<'_>,
) -> StyledSentence {
    let leads = format!("{} leads term {}", story.names().of(leader.id), leader.term);
    let count = Count::within(&outlook.members(leader), &reach.reached);
    let (verb, shares) = (reach.direction.verb(), count.of_all());

    let text = if let Some(text) = occupation(leader, reach, count, story.names()) {
        text
    } else if !reach.is_enough {
        let reason = format!("{leads}, but {verb} only {shares}");
        match waiting(leader, story, status_of) {
            _ if leader.commit < leader.log.last_index() && !outlook.is_stalled(leader) => {
                format!("{reason}.")
            }
            Some(entry) => return so_it_waits(&reason, entry),
            None => format!("{reason}, so it can't commit."),
        }
    } else if !count.is_all() {
        format!("{leads}. It {verb} {shares} voters, which is a majority.")
    } else if leader.unknown.log || outlook.cluster.is_observed {
        // A log says nothing about links, and nothing about a server that was killed.
        format!("{leads}.")
    } else {
        format!("{leads}, and can reach all voters.")
    };
    vec![plain(text)]
}

fn with_leaders(
    leaders: &[(&NodeView, ReachableVoters)],
    outlook: &ClusterOutlook<'_>,
    story: &Story,
    status_of: WriteStatusFn<'_>,
) -> StyledSentence {
    let (strong, weak): (Vec<_>, Vec<_>) = leaders.iter().partition(|(_, reach)| reach.is_enough);
    let name = |node: &NodeView| story.names().of(node.id);
    let verb = weak
        .iter()
        .map(|(_, reach)| reach.direction)
        .reduce(|one, other| {
            if one == other {
                one
            } else {
                LostContactDirection::Mixed
            }
        })
        .unwrap_or(LostContactDirection::Out)
        .verb();

    // The leaders are ordered by term, the highest first.
    let reason = match strong[..] {
        [] => format!("None {verb} a majority"),
        [(one, _)] => format!("Only {} {verb} a majority", name(one)),
        [(one, _), (other, _), ..] if one.term == other.term => {
            format!("{} and {} both lead term {}", name(one), name(other), one.term)
        }
        [(newest, _), (other, _), ..] => format!("{} has not heard of term {} yet", name(other), newest.term),
    };
    let text = format!("{} leaders. {reason}", number(leaders.len()));

    let mut stalled = weak.iter().filter(|(leader, _)| outlook.is_stalled(leader));
    match stalled.find_map(|(leader, _)| waiting(leader, story, status_of)) {
        Some(entry) if strong.len() < 2 => so_it_waits(&text, entry),
        Some(_) | None => vec![plain(format!("{text}."))],
    }
}
