//! Answers two questions about a server: why its next entry is not committed, and whether it can
//! win an election.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::explain::{
    CampaignObstacle, ClusterOutlook, Feasibility, NextCommitStatus, ReplicationStage, UncertaintyFactor,
    VoteProspect,
};
use raft_simulator::playground::{ClusterView, NodeView, Place, RoleView, ServerNames};

use super::{QuestionAndAnswer, format_duration};
use crate::describe::prediction::{Count, count_acknowledged_copies};
use crate::describe::server::describe_copies_and_leader_count;

/// The part of a sentence after its subject, e.g. `is down` and `are down`.
#[derive(PartialEq, Eq)]
struct VerbPhrase {
    singular: String,
    plural: String,
}

impl VerbPhrase {
    fn new(singular_verb: &str, plural_verb: &str, complement: &str) -> Self {
        Self {
            singular: format!("{singular_verb} {complement}"),
            plural: format!("{plural_verb} {complement}"),
        }
    }
}

/// Groups servers by the description of their states, and returns a clause for each group, e.g.
/// `S2 is frozen` and `S4 S5 are down`. The clauses are in the order of the states.
fn describe_servers_by_state<S: Copy + Ord>(
    states: impl IntoIterator<Item = (NodeId, S)>,
    describe_state: impl Fn(S) -> VerbPhrase,
    names: &ServerNames,
) -> Vec<String> {
    let sorted_states: BTreeSet<(S, NodeId)> = states.into_iter().map(|(id, state)| (state, id)).collect();
    let phrases: Vec<(VerbPhrase, NodeId)> = sorted_states
        .into_iter()
        .map(|(state, id)| (describe_state(state), id))
        .collect();

    let mut clauses = Vec::new();
    for group in phrases.chunk_by(|(phrase, _), (next_phrase, _)| phrase == next_phrase) {
        let servers: BTreeSet<NodeId> = group.iter().map(|(_, id)| *id).collect();
        let (phrase, _) = &group[0];
        let predicate = if group.len() > 1 {
            &phrase.plural
        } else {
            &phrase.singular
        };
        clauses.push(format!("{} {predicate}", names.format_list(&servers)));
    }
    clauses
}

/// Explains the status of the entry after a server's commit index. The question depends on that
/// status, e.g. `Why is entry 4 not committed?` with `S3, its leader, has not committed it yet`.
pub(super) fn answer_commit_status_question(
    node: &NodeView,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> QuestionAndAnswer {
    let cluster = outlook.cluster;
    let name = names.of(node.id);
    let index = node.commit.next();
    let ask_if_committed = |answer| (format!("Is entry {index} committed?"), answer);
    let ask_why_not_committed = |answer| (format!("Why is entry {index} not committed?"), answer);

    match outlook.next_commit_status(node) {
        NextCommitStatus::Complete => {
            let is_log_empty = node.log.last_index() == LogIndex::GENESIS;
            let answer = if is_log_empty { "the log is empty" } else { "yes" };
            ("Is its whole log committed?".to_owned(), answer.to_owned())
        }
        NextCommitStatus::Down => {
            let answer =
                "unknown: a server does not save its commit index. When it restarts, the leader tells it";
            ("What is committed?".to_owned(), answer.to_owned())
        }
        NextCommitStatus::NoLeader => {
            ask_if_committed(format!("{name} can't know until it hears from a leader"))
        }
        NextCommitStatus::Unannounced(_) => {
            ask_if_committed(format!("yes, but {name} won't know until a leader tells it"))
        }
        NextCommitStatus::Differs(leader) => ask_why_not_committed(format!(
            "{}, its leader, has a different entry there, or none",
            names.of(leader)
        )),
        NextCommitStatus::AtLeader(leader) => ask_why_not_committed(format!(
            "{}, its leader, has not committed it yet",
            names.of(leader)
        )),
        // A leader commits an entry of an earlier term only together with one of its current term.
        NextCommitStatus::EarlierTerm(first_in_current_term) => {
            let awaited_entry = match first_in_current_term {
                Some(awaited_index) => {
                    let copies = describe_copies_and_majority(node, awaited_index, cluster, names);
                    format!("entry {awaited_index} (§5.4.2), which has {copies}")
                }
                None => format!("an entry of term {} (§5.4.2)", node.term),
            };
            if cluster.is_committed(node, index) {
                return ask_if_committed(format!(
                    "yes, but {name} does not know yet. It waits for {awaited_entry}"
                ));
            }

            let (copies, _) = describe_copies_and_leader_count(node, index, cluster, names);
            let term = node.log.term_at(index).unwrap_or(node.term);
            ask_why_not_committed(format!(
                "it has {copies}, but it is from term {term}, so {name} may not commit it yet. \
                 It waits for {awaited_entry}"
            ))
        }
        NextCommitStatus::NotRecounted => ask_why_not_committed(format!(
            "it has enough copies since a rule has changed, but {name} counts them again only when a new \
             one arrives"
        )),
        NextCommitStatus::Awaits(_) if cluster.is_committed(node, index) => {
            ask_if_committed(format!("yes, by another leader, but {name} does not know that"))
        }
        NextCommitStatus::Awaits(stages) => {
            let copies = describe_copies_and_majority(node, index, cluster, names);
            let awaited_voters = describe_servers_by_state(stages, describe_replication_stage, names);
            ask_why_not_committed(format!("it has {copies}: {}", awaited_voters.join(", ")))
        }
    }
}

/// Returns e.g. `2 copies, but S1 knows of only 1, and needs 3`.
fn describe_copies_and_majority(
    leader: &NodeView,
    index: LogIndex,
    cluster: &ClusterView,
    names: &ServerNames,
) -> String {
    let (copies, leader_knowledge) = describe_copies_and_leader_count(leader, index, cluster, names);
    let majority = count_acknowledged_copies(leader, index, cluster).format_needed_majority();
    format!("{copies}{leader_knowledge}, and {majority}")
}

/// Describes how far an entry has come on its way to a voter and back, e.g. `gets it in 12 ms`.
fn describe_replication_stage(stage: ReplicationStage) -> VerbPhrase {
    match stage {
        ReplicationStage::Disk(time_left) => VerbPhrase::new(
            "will",
            "will",
            &format!("have it on disk in {}", format_duration(time_left)),
        ),
        ReplicationStage::Answer(time_left) => VerbPhrase::new(
            "will",
            "will",
            &format!("confirm it in {}", format_duration(time_left)),
        ),
        ReplicationStage::Request(time_left) => {
            VerbPhrase::new("gets", "get", &format!("it in {}", format_duration(time_left)))
        }
        ReplicationStage::Held => VerbPhrase::new("depends", "depend", "on a message that is held"),
        ReplicationStage::Lost => VerbPhrase::new("needs", "need", "another try after a lost message"),
        ReplicationStage::Unsent => VerbPhrase::new("is", "are", "waiting for the leader's next message"),
        ReplicationStage::IgnoresTerm => VerbPhrase::new("ignores", "ignore", "this term"),
        ReplicationStage::LaterTerm => VerbPhrase::new("is", "are", "in a later term"),
        ReplicationStage::Unheard => VerbPhrase::new("is", "are", "not heard"),
        ReplicationStage::Frozen => VerbPhrase::new("is", "are", "frozen"),
        ReplicationStage::Unreached => VerbPhrase::new("is", "are", "cut off"),
        ReplicationStage::Down => VerbPhrase::new("is", "are", "down"),
        ReplicationStage::Unknown => VerbPhrase::new("is", "are", "missing"),
    }
}

/// Answers whether `node` can win an election now. For a leader, answers that for the voter whose
/// timer expires next, and returns `None` if there is no such voter.
pub(super) fn answer_election_question(
    node: &NodeView,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> Option<QuestionAndAnswer> {
    let cluster = outlook.cluster;
    let is_leader = |server: &NodeView| matches!(server.role, RoleView::Leader { .. });
    if !is_leader(node) {
        let question = format!("Can {} win an election now?", names.of(node.id));
        return Some((question, describe_election_chances(node, outlook, names)));
    }

    let can_campaign = |other: &&NodeView| {
        other.is_up() && !is_leader(other) && cluster.place_in(other.id, node) == Place::Voter
    };
    let challengers = cluster.nodes.iter().filter(can_campaign);
    let next_challenger = challengers.min_by_key(|other| other.timer.map(|timer| timer.deadline))?;

    let question = format!("Can {} replace it now?", names.of(next_challenger.id));
    Some((
        question,
        describe_election_chances(next_challenger, outlook, names),
    ))
}

/// Returns e.g. `no: in term 4, S1 S2 would vote for it (2 votes, needs 3); S3 S4 S5 can't be
/// reached`.
fn describe_election_chances(
    candidate: &NodeView,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> String {
    let forecast = outlook.forecast_election(candidate);
    if let Some(obstacle) = forecast.obstacle {
        return describe_campaign_obstacle(obstacle).to_owned();
    }
    let verdict = match forecast.chance {
        Feasibility::Yes => "yes",
        Feasibility::Depends(UncertaintyFactor::Loss) => "yes, unless messages are lost",
        Feasibility::Depends(UncertaintyFactor::Timing) => "timing decides",
        Feasibility::Depends(UncertaintyFactor::Disk) => "perhaps, but a disk can fail",
        Feasibility::No => "no",
    };

    // During a campaign, count the votes that have arrived. Before it, count the willing voters.
    let is_campaigning = matches!(candidate.role, RoleView::Candidate { .. });
    let supporting_prospect = if is_campaigning {
        VoteProspect::Counted
    } else {
        VoteProspect::Willing
    };
    let mut supporters = BTreeSet::new();
    let mut other_voters = Vec::new();
    for (voter, prospect) in forecast.prospects {
        if prospect == supporting_prospect {
            supporters.insert(voter);
        } else {
            other_voters.push((voter, prospect));
        }
    }

    let term = forecast.term;
    let supporter_names = names.format_list(&supporters);
    let count = Count::in_configuration(
        &outlook.effective_configuration(candidate),
        outlook.cluster.threshold(),
        &supporters,
    );
    let tally = format!(
        "{}, {}",
        count.format_with_noun("vote", "votes"),
        count.format_needed_majority()
    );
    let summary = if supporters.is_empty() {
        format!("{verdict}: no votes yet in term {term}")
    } else if is_campaigning {
        format!("{verdict}: in term {term}, it has the votes of {supporter_names} ({tally})")
    } else {
        format!("{verdict}: in term {term}, {supporter_names} would vote for it ({tally})")
    };

    let mut clauses = vec![summary];
    clauses.extend(describe_servers_by_state(
        other_voters,
        describe_vote_prospect,
        names,
    ));
    clauses.join("; ")
}

/// Says why a server can't win an election, whatever the other servers do.
const fn describe_campaign_obstacle(obstacle: CampaignObstacle) -> &'static str {
    match obstacle {
        CampaignObstacle::NotRunning => "no: it is not running",
        CampaignObstacle::NoVoter => "no: it is not a voter in its configuration (§6)",
        CampaignObstacle::Waits => "no: it waits after a heartbeat or a restart (thesis §4.2.3)",
        CampaignObstacle::Unsaved => "no: it times out before its disk has saved its own vote",
        CampaignObstacle::NotRecounted => {
            "no: it has enough votes since a rule has changed, but no further answer makes it count again"
        }
    }
}

/// Describes whether a voter can vote for the candidate, e.g. `has a newer log (§5.4.1)`.
fn describe_vote_prospect(prospect: VoteProspect) -> VerbPhrase {
    match prospect {
        VoteProspect::Counted => VerbPhrase::new("has", "have", "voted for it"),
        VoteProspect::Saving => VerbPhrase::new("is", "are", "still saving the vote"),
        VoteProspect::Travelling => {
            VerbPhrase::new("has", "have", "voted for it, and the response is on its way")
        }
        VoteProspect::Loyal => VerbPhrase::new("ignores", "ignore", "candidates for now (thesis §4.2.3)"),
        VoteProspect::Willing => VerbPhrase::new("can", "can", "still vote for it"),
        VoteProspect::Late => VerbPhrase::new("would", "would", "be heard only after its timeout"),
        VoteProspect::Missed => VerbPhrase::new("was", "were", "asked, but no vote is on its way"),
        VoteProspect::NewerLog => VerbPhrase::new("has a newer log", "have newer logs", "(§5.4.1)"),
        VoteProspect::Taken => VerbPhrase::new("is", "are", "in a later term, or voted for another server"),
        VoteProspect::IgnoresTerm => {
            VerbPhrase::new("ignores", "ignore", "higher terms, because that rule is off")
        }
        VoteProspect::Unheard => VerbPhrase::new("is", "are", "not heard"),
        VoteProspect::Unreached => VerbPhrase::new("can't", "can't", "be reached"),
    }
}
