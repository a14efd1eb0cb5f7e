//! The words for whether a server can commit and win.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::__private::Names;
use raft_simulator::__private::explain::{Bar, Chance, Commit, Doubt, Outlook, Prospect, Stage, list_of};
use raft_simulator::playground::{NodeView, Place, RoleView};

use super::{Answer, short};
use crate::describe::prediction::{Count, known};
use crate::describe::server::copies_and_knowledge;

/// A predicate as it is said of one server, and of several.
type Predicate = [String; 2];

fn predicate(one: &str, many: &str, rest: &str) -> Predicate {
    [one, many].map(|verb| format!("{verb} {rest}"))
}

/// Returns a clause for each predicate, with all servers that have it, in the order of their states.
fn clauses<S: Copy + Ord>(
    states: impl IntoIterator<Item = (NodeId, S)>,
    words: impl Fn(S) -> Predicate,
    names: &Names,
) -> Vec<String> {
    let sorted: BTreeSet<(S, NodeId)> = states.into_iter().map(|(id, state)| (state, id)).collect();
    let worded: Vec<_> = sorted.into_iter().map(|(state, id)| (words(state), id)).collect();
    let clause = |alike: &[(Predicate, NodeId)]| {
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

pub(super) fn why_not_committed(node: &NodeView, outlook: &Outlook<'_>, names: &Names) -> Answer {
    let snapshot = outlook.snapshot;
    let name = names.of(node.id);
    let index = node.commit.next();

    let whether = |answer| (format!("Is entry {index} committed?"), answer);
    let copies = |index| {
        let (fact, knowledge) = copies_and_knowledge(node, index, snapshot, names);
        format!("{fact}{knowledge}, and {}", known(node, index, snapshot).goal())
    };

    let answer = match outlook.commit(node) {
        Commit::Complete => {
            let answer = if node.log.last_index() == LogIndex::GENESIS {
                "the log is empty"
            } else {
                "yes"
            };
            return ("Is its whole log committed?".to_owned(), answer.to_owned());
        }
        Commit::Down => {
            let answer =
                "unknown: a server does not save its commit index. When it restarts, the leader tells it";
            return ("What is committed?".to_owned(), answer.to_owned());
        }
        Commit::NoLeader => return whether(format!("{name} can't know until it hears from a leader")),
        Commit::Unannounced(_) => {
            return whether(format!("yes, but {name} won't know until a leader tells it"));
        }
        Commit::Differs(leader) => format!(
            "{}, its leader, has a different entry there, or none",
            names.of(leader)
        ),
        Commit::AtLeader(leader) => format!("{}, its leader, has not committed it yet", names.of(leader)),
        Commit::EarlierTerm(own) => {
            let own = match own {
                Some(own) => format!("entry {own} (§5.4.2), which has {}", copies(own)),
                None => format!("an entry of term {} (§5.4.2)", node.term),
            };
            if snapshot.is_committed(node, index) {
                return whether(format!("yes, but {name} does not know yet. It waits for {own}"));
            }

            let (fact, _) = copies_and_knowledge(node, index, snapshot, names);
            let term = node.log.term_at(index).unwrap_or(node.term);
            format!(
                "it has {fact}, but it is from term {term}, so {name} may not commit it yet. \
                 It waits for {own}"
            )
        }
        Commit::Awaits(_) if snapshot.is_committed(node, index) => {
            return whether(format!("yes, by another leader, but {name} does not know that"));
        }
        Commit::Awaits(stages) => format!(
            "it has {}: {}",
            copies(index),
            clauses(stages, of_stage, names).join(", ")
        ),
    };
    (format!("Why is entry {index} not committed?"), answer)
}

fn of_stage(stage: Stage) -> Predicate {
    let being = |words| predicate("is", "are", words);
    match stage {
        Stage::Disk(left) => predicate("will", "will", &format!("have it on disk in {}", short(left))),
        Stage::Answer(left) => predicate("will", "will", &format!("confirm it in {}", short(left))),
        Stage::Request(left) => predicate("gets", "get", &format!("it in {}", short(left))),
        Stage::Held => predicate("depends", "depend", "on a message that is held"),
        Stage::Lost => predicate("needs", "need", "another try after a lost message"),
        Stage::Unsent => being("waiting for the leader's next message"),
        Stage::IgnoresTerm => predicate("ignores", "ignore", "this term"),
        Stage::LaterTerm => being("in a later term"),
        Stage::Unheard => being("not heard"),
        Stage::Frozen => being("frozen"),
        Stage::Unreached => being("cut off"),
        Stage::Down => being("down"),
        Stage::Unknown => being("missing"),
    }
}

/// Predicts an election. For a leader, predicts that of the server whose timer expires next.
pub(super) fn can_win(node: &NodeView, outlook: &Outlook<'_>, names: &Names) -> Option<Answer> {
    let snapshot = outlook.snapshot;
    let leads = |node: &NodeView| matches!(node.role, RoleView::Leader { .. });
    if !leads(node) {
        let question = format!("Can {} win an election now?", names.of(node.id));
        return Some((question, chances(node, outlook, names)));
    }

    let can_start = |other: &&NodeView| {
        other.is_up() && !leads(other) && snapshot.place_in(other.id, node) == Place::Voter
    };
    let others = snapshot.nodes.iter().filter(can_start);
    let next = others.min_by_key(|other| other.timer.map(|timer| timer.deadline))?;
    Some((
        format!("Can {} replace it now?", names.of(next.id)),
        chances(next, outlook, names),
    ))
}

fn chances(candidate: &NodeView, outlook: &Outlook<'_>, names: &Names) -> String {
    let candidacy = outlook.candidacy(candidate);
    let verdict = match (candidacy.bar, candidacy.chance) {
        (Some(Bar::NotRunning), _) => return "no: it is not running".to_owned(),
        (Some(Bar::NoVoter), _) => return "no: it is not a voter in its configuration (§6)".to_owned(),
        (Some(Bar::Waits), _) => {
            return "no: it waits after a heartbeat or a restart (thesis §4.2.3)".to_owned();
        }
        (Some(Bar::Unsaved), _) => {
            return "no: it times out before its disk has saved its own vote".to_owned();
        }
        (None, Chance::Yes) => "yes",
        (None, Chance::Depends(Doubt::Loss)) => "yes, unless messages are lost",
        (None, Chance::Depends(Doubt::Timing)) => "timing decides",
        (None, Chance::Depends(Doubt::Disk)) => "perhaps, but a disk can fail",
        (None, Chance::No) => "no",
    };

    let is_running = matches!(candidate.role, RoleView::Candidate { .. });
    let counted = if is_running {
        Prospect::Counted
    } else {
        Prospect::Willing
    };
    let (votes, others): (Vec<_>, Vec<_>) = candidacy
        .prospects
        .into_iter()
        .partition(|(_, own)| *own == counted);
    let votes: BTreeSet<NodeId> = votes.into_iter().map(|(id, _)| id).collect();

    let (term, givers) = (candidacy.term, list_of(names, &votes));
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

fn of_prospect(prospect: Prospect) -> Predicate {
    match prospect {
        Prospect::Counted => predicate("has", "have", "voted for it"),
        Prospect::Saving => predicate("is", "are", "still saving the vote"),
        Prospect::Travelling => predicate("has", "have", "voted for it, and the response is on its way"),
        Prospect::Loyal => predicate("ignores", "ignore", "candidates for now (thesis §4.2.3)"),
        Prospect::Willing => predicate("can", "can", "still vote for it"),
        Prospect::Late => predicate("would", "would", "be heard only after its timeout"),
        Prospect::Missed => predicate("was", "were", "asked, but no vote is on its way"),
        Prospect::NewerLog => predicate("has a newer log", "have newer logs", "(§5.4.1)"),
        Prospect::Taken => predicate("is", "are", "in a later term, or voted for another server"),
        Prospect::IgnoresTerm => predicate("ignores", "ignore", "higher terms, because that rule is off"),
        Prospect::Unheard => predicate("is", "are", "not heard"),
        Prospect::Unreached => predicate("can't", "can't", "be reached"),
    }
}
