//! Summarizes the state of the cluster in a headline: which server leads, and whether it can
//! commit.

mod trouble;

use std::collections::BTreeSet;

use raft_consensus::types::{LogPosition, NodeId, Term};
use raft_consensus::{ReplicationState, Rule};
use raft_simulator::explain::phrases::{choose_form, join_with_and};
use raft_simulator::explain::story::{
    RequestStatus, SentencePart, SentenceTone, StyledSentence, plain_part, styled_part,
};
use raft_simulator::explain::{
    ClusterOutlook, ElectionFailureKind, LeadershipSituation, LostContactDirection, NoLeaderReason,
    ReachableVoters, UnobservedLeader,
};
use raft_simulator::playground::{ClusterView, NodeView, Place, RoleView, ServerNames};

use super::content;
use super::prediction::Count;
use super::server::ServerStatus;
use crate::cluster::story::Story;

/// Looks up the status that the Story has for the write with this log entry.
type WriteStatusFn<'a> = &'a dyn Fn(LogPosition) -> Option<RequestStatus>;

/// A write in a leader's log that is not committed.
struct UncommittedWrite {
    /// The command, e.g. `x=1`, in the style of its entry.
    label: SentencePart,
    status: RequestStatus,
}

/// Says which server leads, whether it can commit, and which write waits if it can't. Returns e.g.
/// `S1 leads term 2, but can reach only 2 of 5, so x=1 is pending.`
pub(crate) fn describe_situation(
    cluster: &ClusterView,
    story: &Story,
    passed_lines: usize,
    status_of: WriteStatusFn<'_>,
) -> StyledSentence {
    if cluster.nodes.iter().all(|node| node.unknown.role) {
        return Vec::new();
    }

    let outlook = story.outlook(cluster);
    let names = story.names();
    if let Some(servers) = find_second_cluster(cluster) {
        let verb = choose_form(servers.len(), "forms", "form");
        let servers = join_with_and(servers.iter().map(|id| names.of(*id)));
        return vec![plain_part(format!("{servers} {verb} a second cluster."))];
    }

    let text = match outlook.assess_leadership(story.history(), passed_lines) {
        LeadershipSituation::NoLeader(Some(reason)) => {
            format!("No leader. {}.", describe_no_leader_reason(reason, names))
        }
        LeadershipSituation::NoLeader(None) => format!("No leader. {}.", describe_candidates(cluster, names)),
        LeadershipSituation::Unobserved(unobserved) => describe_unobserved_leader(unobserved, names),
        LeadershipSituation::Outdated(leader, highest_term) => {
            describe_outdated_leader(leader, highest_term, cluster, names)
        }
        LeadershipSituation::Frozen(leader) => {
            format!(
                "{} leads term {}, but it is frozen.",
                names.of(leader.id),
                leader.term
            )
        }
        LeadershipSituation::Disturbed(leader, removed_server) => format!(
            "{} leads term {}. {}.",
            names.of(leader.id),
            leader.term,
            describe_no_leader_reason(NoLeaderReason::Outsider(removed_server), names)
        ),
        LeadershipSituation::Led(leaders) => {
            let [(leader, reach)] = &leaders[..] else {
                return describe_several_leaders(&leaders, &outlook, story, status_of);
            };

            if reach.is_enough
                && let Some(trouble) = trouble::describe_trouble(&outlook, story, passed_lines)
            {
                format!("{} leads, {trouble}.", names.of(leader.id))
            } else {
                return describe_single_leader(leader, reach, &outlook, story, status_of);
            }
        }
    };
    vec![plain_part(text)]
}

/// Returns a leader and those of its followers that are not members either, if they can commit among
/// themselves. They have forgotten their removal.
fn find_second_cluster(cluster: &ClusterView) -> Option<BTreeSet<NodeId>> {
    if cluster.broken.is_empty() {
        return None;
    }

    let most_advanced = cluster.nodes.iter().max_by_key(|node| node.commit)?;
    let members = most_advanced.log.configuration_at(most_advanced.commit);
    cluster.leaders().into_iter().find_map(|leader| {
        let is_supporter = |node: &&NodeView| {
            let follows = matches!(node.role, RoleView::Follower { leader: Some(id) } if id == leader.id);
            let is_outsider = !members.is_member(node.id);
            is_outsider
                && node.is_up()
                && node.term == leader.term
                && (follows || node.vote == Some(leader.id))
        };
        let supporters: BTreeSet<NodeId> = cluster
            .nodes
            .iter()
            .filter(is_supporter)
            .map(|node| node.id)
            .collect();
        (supporters.contains(&leader.id) && Count::of(&supporters, leader, cluster).is_enough())
            .then_some(supporters)
    })
}

/// Returns e.g. `S2 reports that S1 leads term 3, but this screen can't reach S1.`
pub(crate) fn describe_unobserved_leader(unobserved: UnobservedLeader, names: &ServerNames) -> String {
    match unobserved {
        UnobservedLeader::Reported {
            follower,
            leader,
            term,
        } => {
            let follower = names.of(follower);
            let leader = names.of(leader);
            format!(
                "{follower} reports that {leader} leads term {term}, but this screen can't reach {leader}."
            )
        }
        UnobservedLeader::Unknown => {
            "The leader is unknown, because this screen reaches too few voters.".to_owned()
        }
    }
}

/// Says only which server leads, e.g. `S1 leads term 2.`, for a user who must work out the rest.
pub(crate) fn describe_who_leads(cluster: &ClusterView, names: &ServerNames, includes_term: bool) -> String {
    match cluster.leaders()[..] {
        [] => "No leader.".to_owned(),
        [leader] if includes_term => format!("{} leads term {}.", names.of(leader.id), leader.term),
        [leader] => format!("{} leads.", names.of(leader.id)),
        ref leaders => format!("{} leaders.", spell_out_count(leaders.len())),
    }
}

/// Formats a count for the start of a sentence, e.g. `No`, `Two` or `12`.
fn spell_out_count(count: usize) -> String {
    const WORDS: [&str; 10] = [
        "No", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine",
    ];

    match WORDS.get(count) {
        Some(&word) => word.to_owned(),
        None => count.to_string(),
    }
}

/// Formats a number of servers for the start of a sentence, e.g. `Five servers`.
pub(crate) fn format_server_count(count: usize) -> String {
    let noun = choose_form(count, "server", "servers");
    format!("{} {noun}", spell_out_count(count))
}

/// Returns the last entry of a leader's log if it is a command that is not committed.
fn find_uncommitted_write(
    leader: &NodeView,
    story: &Story,
    status_of: WriteStatusFn<'_>,
) -> Option<UncommittedWrite> {
    let last_position = leader.log.last_position();
    let entry = leader.log.entry(last_position.index)?;
    if last_position.index <= leader.commit || entry.payload.command().is_none() {
        return None;
    }

    // A later leader can have committed the entry, or another one at its index.
    let status = status_of(last_position).unwrap_or(RequestStatus::Pending);
    if status == RequestStatus::Committed {
        return None;
    }

    let command = content::format_entry(entry, story.machine_vtable(), story.names());
    let tone = SentenceTone::Entry {
        term: entry.term,
        is_committed: false,
    };
    Some(UncommittedWrite {
        label: styled_part(command, tone),
        status,
    })
}

/// Completes `reason` with its effect on a write, e.g. with `, so x=1 is pending.`
fn append_write_status(reason: &str, write: UncommittedWrite) -> StyledSentence {
    let singular_predicate = write.status.styled_label_with_verb(1).text;
    vec![
        plain_part(format!("{reason}, so ")),
        write.label,
        plain_part(format!(" {singular_predicate}.")),
    ]
}

/// Says why waiting will bring no leader, e.g. `No server runs`. The sentence has no full stop.
pub(crate) fn describe_no_leader_reason(reason: NoLeaderReason, names: &ServerNames) -> String {
    match reason {
        NoLeaderReason::NoneRuns => "No server runs".to_owned(),
        NoLeaderReason::NoMajority => "No server is connected to a majority, so none can win".to_owned(),
        NoLeaderReason::OldLogs => "No server can win: those that reach a majority have old logs".to_owned(),
        NoLeaderReason::Outsider(id) => format!(
            "{} was removed and doesn't know it, so it forces elections",
            names.of(id)
        ),
        NoLeaderReason::Failing(failure) if failure.kind == ElectionFailureKind::Split => {
            "Elections keep ending in a tie".to_owned()
        }
        NoLeaderReason::Failing(failure) => format!("Elections fail: {}", failure.format_reason(names)),
    }
}

/// Names the candidates of a cluster without a leader, e.g. `S1 and S3 ask for votes`.
fn describe_candidates(cluster: &ClusterView, names: &ServerNames) -> String {
    let candidates: Vec<NodeId> = cluster
        .nodes
        .iter()
        .filter(|node| ServerStatus::from_node(node, cluster).is_leader_or_candidate())
        .map(|node| node.id)
        .collect();

    match candidates[..] {
        [] => "The first timer to expire starts an election".to_owned(),
        [candidate] => format!("{} asks for votes", names.of(candidate)),
        [first, second] => format!("{} and {} ask for votes", names.of(first), names.of(second)),
        _ => format!("{} ask for votes", names.format_list(&candidates)),
    }
}

/// Describes a leader whose term too many voters have left. Returns e.g.
/// `No working leader. S1 does not know yet that term 2 is over.`
fn describe_outdated_leader(
    leader: &NodeView,
    highest_term: Term,
    cluster: &ClusterView,
    names: &ServerNames,
) -> String {
    let name = names.of(leader.id);
    let term = leader.term;

    if !leader.is_up() {
        format!("No working leader. {name} is frozen in term {term}, but term {highest_term} has begun.")
    } else if cluster.settings.rules.keeps(Rule::StepDownOnHigherTerm) {
        format!("No working leader. {name} does not know yet that term {term} is over.")
    } else {
        format!("No working leader. {name} stays in term {term}, because it ignores higher terms.")
    }
}

/// Describes a leader during joint consensus, e.g.
/// `S1 changes the voters, but hears only 1 of the 3 new ones.` Returns `None` at other times.
/// `reachable` counts the voters in `reach`.
fn describe_joint_consensus_leader(
    leader: &NodeView,
    reach: &ReachableVoters,
    reachable: Count,
    names: &ServerNames,
) -> Option<String> {
    let old_voters = reachable.outgoing?;
    let new_voters = reachable.voters;
    let name = names.of(leader.id);

    if old_voters.is_majority() && new_voters.is_majority() {
        return Some(format!(
            "{name} changes the voters. A majority of the old and of the new ones must agree."
        ));
    }

    // With a rule off, less is enough.
    if reach.is_enough {
        return Some(format!("{name} changes the voters."));
    }

    let (minority, set_name) = if old_voters.is_enough() {
        (new_voters, "new")
    } else {
        (old_voters, "old")
    };
    Some(format!(
        "{name} changes the voters, but {} only {} of the {} {set_name} ones.",
        reach.direction.contact_verb(),
        minority.has,
        minority.of
    ))
}

/// Returns e.g. `S1 sends S3 its snapshot, because …` if the leader reaches a majority, and is
/// sending its snapshot to a voter that it reaches.
fn describe_snapshot_transfer(
    leader: &NodeView,
    reach: &ReachableVoters,
    names: &ServerNames,
) -> Option<String> {
    let RoleView::Leader { peers, .. } = &leader.role else {
        return None;
    };
    if !reach.is_enough {
        return None;
    }

    let (&follower, _) = peers.iter().find(|(id, peer)| {
        matches!(peer.flow, ReplicationState::Snapshot(_)) && reach.reached.contains(id)
    })?;
    let leader = names.of(leader.id);
    let follower = names.of(follower);
    Some(format!(
        "{leader} sends {follower} its snapshot, because it has discarded entries that {follower} needs."
    ))
}

/// Returns the servers in the leader's term that have committed an entry which the leader lacks. They
/// never delete it, so they don't catch up. Only a violation leads to this.
fn list_diverged_followers(leader: &NodeView, cluster: &ClusterView) -> Vec<NodeId> {
    if cluster.broken.is_empty() || leader.unknown.log {
        return Vec::new();
    }

    let has_other_entry = |node: &NodeView| {
        let terms = leader.log.term_at(node.commit).zip(node.log.term_at(node.commit));
        node.commit > leader.log.last_index() || terms.is_some_and(|(leaders, own)| leaders != own)
    };
    let followers = cluster
        .nodes
        .iter()
        .filter(|node| node.term == leader.term && !node.unknown.log);
    followers
        .filter(|node| has_other_entry(node))
        .map(|node| node.id)
        .collect()
}

/// Describes the only leader and its reach, e.g. `S1 leads term 2, and can reach all voters.`
/// A membership change or a snapshot transfer takes precedence.
fn describe_single_leader(
    leader: &NodeView,
    reach: &ReachableVoters,
    outlook: &ClusterOutlook<'_>,
    story: &Story,
    status_of: WriteStatusFn<'_>,
) -> StyledSentence {
    let names = story.names();
    let members = outlook.effective_configuration(leader);
    let reachable = Count::in_configuration(&members, outlook.cluster.threshold(), &reach.reached);
    if let Some(text) = describe_joint_consensus_leader(leader, reach, reachable, names) {
        return vec![plain_part(text)];
    }

    let main_clause = format!("{} leads term {}", names.of(leader.id), leader.term);
    let diverged_followers = list_diverged_followers(leader, outlook.cluster);
    if reach.is_enough && !diverged_followers.is_empty() {
        let verb = choose_form(diverged_followers.len(), "has", "have");
        let followers = names.format_list(&diverged_followers);
        let text = format!("{main_clause}, but {followers} {verb} committed other entries.");
        return vec![plain_part(text)];
    }
    if let Some(text) = describe_snapshot_transfer(leader, reach, names) {
        return vec![plain_part(text)];
    }

    let reach_verb = reach.direction.contact_verb();
    let voter_count = reachable.format_out_of_total();
    if !reach.is_enough {
        let reason = format!("{main_clause}, but {reach_verb} only {voter_count}");
        return append_effect_of_lost_majority(&reason, leader, outlook, story, status_of);
    }

    // Only a broken rule lets a learner count.
    let is_learner = |id: &NodeId| outlook.cluster.place_in(*id, leader) == Place::Learner;
    let counts_learners = members.voters.iter().any(is_learner);

    let text = if counts_learners && !reachable.has_all_voters() {
        format!("{main_clause}. It {reach_verb} {voter_count}, and counts learners toward a majority.")
    } else if !reachable.has_all_voters() {
        let amount = if reachable.voters.is_majority() {
            "a majority"
        } else {
            "enough, because the rule majority is off"
        };
        format!("{main_clause}. It {reach_verb} {voter_count} voters, which is {amount}.")
    } else if leader.unknown.log || outlook.cluster.is_observed {
        // A log file says nothing about links, and nothing about a server that was killed.
        format!("{main_clause}.")
    } else {
        format!("{main_clause}, and can reach all voters.")
    };
    vec![plain_part(text)]
}

/// Completes `reason`, which says that a leader reaches no majority, e.g. with
/// `, so it can't commit.`
fn append_effect_of_lost_majority(
    reason: &str,
    leader: &NodeView,
    outlook: &ClusterOutlook<'_>,
    story: &Story,
    status_of: WriteStatusFn<'_>,
) -> StyledSentence {
    // Acknowledgements that are already in flight can still commit the last entry.
    let has_uncommitted_entries = leader.commit < leader.log.last_index();
    if has_uncommitted_entries && !outlook.is_leader_stalled(leader) {
        return vec![plain_part(format!("{reason}."))];
    }

    match find_uncommitted_write(leader, story, status_of) {
        Some(write) => append_write_status(reason, write),
        None => vec![plain_part(format!("{reason}, so it can't commit."))],
    }
}

/// Describes competing leaders, e.g.
/// `Two leaders. Only S3 can reach a majority, so x=1 is pending.` `leaders` must be ordered by
/// term, highest first.
fn describe_several_leaders(
    leaders: &[(&NodeView, ReachableVoters)],
    outlook: &ClusterOutlook<'_>,
    story: &Story,
    status_of: WriteStatusFn<'_>,
) -> StyledSentence {
    let (with_majority, without_majority): (Vec<_>, Vec<_>) =
        leaders.iter().partition(|(_, reach)| reach.is_enough);
    let lost_directions = without_majority.iter().map(|(_, reach)| reach.direction);
    let reach_verb = merge_directions(lost_directions).contact_verb();
    let name_of = |node: &NodeView| story.names().of(node.id);
    let heeds_higher_terms = outlook.cluster.settings.rules.keeps(Rule::StepDownOnHigherTerm);

    let reason = match with_majority[..] {
        [] => format!("None {reach_verb} a majority"),
        [(leader, reach)] => {
            let members = outlook.effective_configuration(leader);
            let reachable = Count::in_configuration(&members, outlook.cluster.threshold(), &reach.reached);
            let amount = if reachable.is_majority() {
                "a majority"
            } else {
                "enough voters"
            };
            format!("Only {} {reach_verb} {amount}", name_of(leader))
        }
        [(first, _), (second, _), ..] if first.term == second.term => {
            format!(
                "{} and {} both lead term {}",
                name_of(first),
                name_of(second),
                first.term
            )
        }
        [(first, first_reach), (second, second_reach), ..]
            if first_reach.reached.is_disjoint(&second_reach.reached) =>
        {
            format!("{} and {} can both commit", name_of(first), name_of(second))
        }
        [_, (older, _), ..] if !heeds_higher_terms => format!("{} ignores higher terms", name_of(older)),
        [(newest, _), (older, _), ..] => {
            format!("{} has not heard of term {} yet", name_of(older), newest.term)
        }
    };
    let text = format!("{} leaders. {reason}", spell_out_count(leaders.len()));

    // Only a reason that is about majorities explains why a write is stuck.
    if with_majority.len() <= 1 {
        for (leader, _) in without_majority {
            if outlook.is_leader_stalled(leader)
                && let Some(write) = find_uncommitted_write(leader, story, status_of)
            {
                return append_write_status(&text, write);
            }
        }
    }
    vec![plain_part(format!("{text}."))]
}

/// Returns the direction that all of `directions` share, or `Mixed` if they differ.
fn merge_directions(mut directions: impl Iterator<Item = LostContactDirection>) -> LostContactDirection {
    let first = directions.next().unwrap_or(LostContactDirection::Out);
    if directions.all(|direction| direction == first) {
        first
    } else {
        LostContactDirection::Mixed
    }
}
