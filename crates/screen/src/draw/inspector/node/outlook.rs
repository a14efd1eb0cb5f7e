//! The words for whether a server can commit and win.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::__private::ServerNames;
use raft_simulator::__private::explain::{
    CampaignObstacle, ClusterOutlook, Feasibility, NextCommitStatus, ReplicationStage, UncertaintyFactor,
    VoteProspect, list_of,
};
use raft_simulator::playground::{NodeView, Place, RoleView};

use super::{QuestionAndAnswer, short};
use crate::describe::prediction::{Count, known};
use crate::describe::server::copies_and_knowledge;

/// A predicate as it is said of one server, and of several.
type SingularAndPlural = [String; 2];

fn predicate(one: &str, many: &str, rest: &str) -> SingularAndPlural {
    [one, many].map(|verb| format!("{verb} {rest}"))
}

/// Returns a clause for each predicate, with all servers that have it, in the order of their states.
fn clauses<S: Copy + Ord>(
    states: impl IntoIterator<Item = (NodeId, S)>,
    words: impl Fn(S) -> SingularAndPlural,
    names: &ServerNames,
) -> Vec<String> {
    let sorted: BTreeSet<(S, NodeId)> = states.into_iter().map(|(id, state)| (state, id)).collect();
    let worded: Vec<_> = sorted.into_iter().map(|(state, id)| (words(state), id)).collect();
    let clause = |alike: &[(SingularAndPlural, NodeId)]| {
        let servers: BTreeSet<NodeId> = alike.iter().map(|(_, id)| *id).collect();
        format!(
            "{} {}",
            list_of(names, &servers),
            alike[0].0[usize::from(alike.len() > 1)]
        )
    };
    worded
        .chunk_by(|one, other| one.0 == other.0)
        .map(clause)
        .collect()
}

pub(super) fn why_not_committed(
    node: &NodeView,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> QuestionAndAnswer {
    let cluster = outlook.cluster;
    let name = names.of(node.id);
    let index = node.commit.next();

    let whether = |answer| (format!("Is entry {index} committed?"), answer);
    let copies = |index| {
        let (fact, knowledge) = copies_and_knowledge(node, index, cluster, names);
        format!("{fact}{knowledge}, and {}", known(node, index, cluster).goal())
    };

    let answer = match outlook.commit(node) {
        NextCommitStatus::Complete => {
            let answer = if node.log.last_index() == LogIndex::GENESIS {
                "the log is empty"
            } else {
                "yes"
            };
            return ("Is its whole log committed?".to_owned(), answer.to_owned());
        }
        NextCommitStatus::Down => {
            let answer =
                "unknown: a server does not save its commit index. When it restarts, the leader tells it";
            return ("What is committed?".to_owned(), answer.to_owned());
        }
        NextCommitStatus::NoLeader => {
            return whether(format!("{name} can't know until it hears from a leader"));
        }
        NextCommitStatus::Unannounced(_) => {
            return whether(format!("yes, but {name} won't know until a leader tells it"));
        }
        NextCommitStatus::Differs(leader) => format!(
            "{}, its leader, has a different entry there, or none",
            names.of(leader)
        ),
        NextCommitStatus::AtLeader(leader) => {
            format!("{}, its leader, has not committed it yet", names.of(leader))
        }
        NextCommitStatus::EarlierTerm(own) => {
            let own = match own {
                Some(own) => format!("entry {own} (§5.4.2), which has {}", copies(own)),
                None => format!("an entry of term {} (§5.4.2)", node.term),
            };
            if cluster.is_committed(node, index) {
                return whether(format!("yes, but {name} does not know yet. It waits for {own}"));
            }

            let (fact, _) = copies_and_knowledge(node, index, cluster, names);
            let term = node.log.term_at(index).unwrap_or(node.term);
            format!(
                "it has {fact}, but it is from term {term}, so {name} may not commit it yet. \
                 It waits for {own}"
            )
        }
        NextCommitStatus::Awaits(_) if cluster.is_committed(node, index) => {
            return whether(format!("yes, by another leader, but {name} does not know that"));
        }
        NextCommitStatus::Awaits(stages) => format!(
            "it has {}: {}",
            copies(index),
            clauses(stages, of_stage, names).join(", ")
        ),
    };
    (format!("Why is entry {index} not committed?"), answer)
}

fn of_stage(stage: ReplicationStage) -> SingularAndPlural {
    let being = |words| predicate("is", "are", words);
    match stage {
        ReplicationStage::Disk(left) => {
            predicate("will", "will", &format!("have it on disk in {}", short(left)))
        }
        ReplicationStage::Answer(left) => {
            predicate("will", "will", &format!("confirm it in {}", short(left)))
        }
        ReplicationStage::Request(left) => predicate("gets", "get", &format!("it in {}", short(left))),
        ReplicationStage::Held => predicate("depends", "depend", "on a message that is held"),
        ReplicationStage::Lost => predicate("needs", "need", "another try after a lost message"),
        ReplicationStage::Unsent => being("waiting for the leader's next message"),
        ReplicationStage::IgnoresTerm => predicate("ignores", "ignore", "this term"),
        ReplicationStage::LaterTerm => being("in a later term"),
        ReplicationStage::Unheard => being("not heard"),
        ReplicationStage::Frozen => being("frozen"),
        ReplicationStage::Unreached => being("cut off"),
        ReplicationStage::Down => being("down"),
        ReplicationStage::Unknown => being("missing"),
    }
}

/// Predicts an election. For a leader, predicts that of the server whose timer expires next.
pub(super) fn can_win(
    node: &NodeView,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> Option<QuestionAndAnswer> {
    let cluster = outlook.cluster;
    let leads = |node: &NodeView| matches!(node.role, RoleView::Leader { .. });
    if !leads(node) {
        let question = format!("Can {} win an election now?", names.of(node.id));
        return Some((question, chances(node, outlook, names)));
    }

    let can_start = |other: &&NodeView| {
        other.is_up() && !leads(other) && cluster.place_in(other.id, node) == Place::Voter
    };
    let others = cluster.nodes.iter().filter(can_start);
    let next = others.min_by_key(|other| other.timer.map(|timer| timer.deadline))?;
    Some((
        format!("Can {} replace it now?", names.of(next.id)),
        chances(next, outlook, names),
    ))
}

fn chances(candidate: &NodeView, outlook: &ClusterOutlook<'_>, names: &ServerNames) -> String {
    let forecast = outlook.forecast_election(candidate);
    let verdict = match (forecast.obstacle, forecast.chance) {
        (Some(CampaignObstacle::NotRunning), _) => return "no: it is not running".to_owned(),
        (Some(CampaignObstacle::NoVoter), _) => {
            return "no: it is not a voter in its configuration (§6)".to_owned();
        }
        (Some(CampaignObstacle::Waits), _) => {
            return "no: it waits after a heartbeat or a restart (thesis §4.2.3)".to_owned();
        }
        (Some(CampaignObstacle::Unsaved), _) => {
            return "no: it times out before its disk has saved its own vote".to_owned();
        }
        (None, Feasibility::Yes) => "yes",
        (None, Feasibility::Depends(UncertaintyFactor::Loss)) => "yes, unless messages are lost",
        (None, Feasibility::Depends(UncertaintyFactor::Timing)) => "timing decides",
        (None, Feasibility::Depends(UncertaintyFactor::Disk)) => "perhaps, but a disk can fail",
        (None, Feasibility::No) => "no",
    };

    let is_running = matches!(candidate.role, RoleView::Candidate { .. });
    let counted = if is_running {
        VoteProspect::Counted
    } else {
        VoteProspect::Willing
    };
    let (votes, others): (Vec<_>, Vec<_>) = forecast
        .prospects
        .into_iter()
        .partition(|(_, own)| *own == counted);
    let votes: BTreeSet<NodeId> = votes.into_iter().map(|(id, _)| id).collect();

    let (term, givers) = (forecast.term, list_of(names, &votes));
    let count = Count::within(&outlook.members(candidate), &votes);
    let count = format!("{}, {}", count.with_noun("vote", "votes"), count.goal());
    let votes = match (votes.is_empty(), is_running) {
        (true, _) => format!("{verdict}: no votes yet in term {term}"),
        (false, true) => format!("{verdict}: in term {term}, it has the votes of {givers} ({count})"),
        (false, false) => format!("{verdict}: in term {term}, {givers} would vote for it ({count})"),
    };
    [vec![votes], clauses(others, of_prospect, names)]
        .concat()
        .join("; ")
}

fn of_prospect(prospect: VoteProspect) -> SingularAndPlural {
    match prospect {
        VoteProspect::Counted => predicate("has", "have", "voted for it"),
        VoteProspect::Saving => predicate("is", "are", "still saving the vote"),
        VoteProspect::Travelling => predicate("has", "have", "voted for it, and the response is on its way"),
        VoteProspect::Loyal => predicate("ignores", "ignore", "candidates for now (thesis §4.2.3)"),
        VoteProspect::Willing => predicate("can", "can", "still vote for it"),
        VoteProspect::Late => predicate("would", "would", "be heard only after its timeout"),
        VoteProspect::Missed => predicate("was", "were", "asked, but no vote is on its way"),
        VoteProspect::NewerLog => predicate("has a newer log", "have newer logs", "(§5.4.1)"),
        VoteProspect::Taken => predicate("is", "are", "in a later term, or voted for another server"),
        VoteProspect::IgnoresTerm => predicate("ignores", "ignore", "higher terms, because that rule is off"),
        VoteProspect::Unheard => predicate("is", "are", "not heard"),
        VoteProspect::Unreached => predicate("can't", "can't", "be reached"),
    }
}
