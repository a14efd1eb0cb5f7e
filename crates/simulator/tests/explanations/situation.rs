//! Judges the headline, and compares it with the inspector.

use std::collections::BTreeSet;

use raft_consensus::types::{Configuration, NodeId};
use raft_consensus::{Event, ReadWay};
use raft_simulator::explain::{
    Feasibility, LeadershipSituation, LostContactDirection, NoLeaderReason, ReachableVoters,
};
use raft_simulator::playground::{Command, Condition, NodeView, Record, TraceEvent};

use super::Court;
use super::run::{Frame, events_of};
use super::writes::commits;

pub fn is_true_reach(
    frame: &Frame<'_>,
    leader: &NodeView,
    members: &Configuration,
    reach: &ReachableVoters,
) -> bool {
    let those = |fits: &dyn Fn(NodeId) -> bool| -> BTreeSet<NodeId> {
        members.all_voters().into_iter().filter(|id| fits(*id)).collect()
    };
    let (reached, heard) = (
        those(&|id| frame.delivers(leader.id, id)),
        those(&|id| frame.delivers(id, leader.id)),
    );

    let both = &reached & &heard;
    let named = match reach.direction {
        LostContactDirection::Out => &reached,
        LostContactDirection::In => &heard,
        LostContactDirection::Mixed => &both,
    };
    *named == reach.reached && reach.is_enough == frame.is_quorum_of(members, |id| both.contains(&id))
}

fn is_outsider(frame: &Frame<'_>, id: NodeId) -> bool {
    let lacks_it = |node: &NodeView| !node.log.configuration().is_member(id);
    frame.node(id).is_up()
        && frame.node(id).log.configuration().is_voter(id)
        && frame.seen.nodes.iter().any(lacks_it)
}

/// True if gossip has brought an address. That can end a fault without a command.
fn is_new_address(record: &Record) -> bool {
    matches!(record.what, TraceEvent::Routes { .. })
}

/// True if a leader commits a new write in its term, with the voters and the addresses that it has.
fn takes_write(frame: &Frame<'_>, leader: &NodeView) -> bool {
    let write = Command::Propose {
        to: Some(leader.id),
        command: "new=1".to_owned(),
    };
    commits(
        &frame.play(0, Some(write), 300, is_new_address),
        leader,
        leader.log.last_index().next(),
    )
}

fn confirms_read(frame: &Frame<'_>, leader: &NodeView) -> bool {
    let read = Command::Read {
        at: Some(leader.id),
        query: "x".to_owned(),
        way: ReadWay::Index,
    };

    // The claim is about the terms of now. A voter that ignores the leader's term can enter it by a timeout.
    let records = frame.play(0, Some(read), 300, |record| {
        let enters_term = match record.what {
            TraceEvent::Node {
                event: Event::ElectionStarted { term, .. },
                ..
            } => term == leader.term,
            _ => false,
        };
        enters_term || is_new_address(record)
    });
    let mut events = events_of(&records, leader.id).take_while(|own| {
        !matches!(
            own,
            Event::BecameLeader { .. } | Event::ConfigurationAppended { .. }
        )
    });
    let asked = events.find_map(|own| {
        if let Event::ReadWaits { round, .. } = own {
            Some(round)
        } else {
            None
        }
    });
    events.any(|own| matches!(own, Event::RoundConfirmed { round, .. } if Some(round) >= asked))
}

pub fn judge(frame: &Frame<'_>, court: &mut Court) {
    let Frame {
        outlook, seen, run, ..
    } = frame;
    let leaders = seen.leaders();
    let situation = outlook.assess_leadership(&run.story, run.story.lines().len());

    let is_true = match &situation {
        LeadershipSituation::NoLeader(reason) => {
            if let Some(reason) = reason {
                court.judge("no leader", reason, (), is_leaderless(frame, *reason));
            }
            leaders.is_empty()
        }
        LeadershipSituation::Outdated(leader, term) => {
            *term > leader.term
                && seen.nodes.iter().any(|node| node.term == *term)
                && !takes_write(frame, leader)
        }
        LeadershipSituation::Frozen(leader) => {
            leader.condition == Condition::Frozen
                && frame.is_quorum(leader, |id| {
                    seen.node(id).is_none_or(|own| own.term <= leader.term)
                })
        }
        LeadershipSituation::Disturbed(_, id) => leaders.len() == 1 && is_outsider(frame, *id),
        // Every simulated server can be observed.
        LeadershipSituation::Unobserved(_) => false,
        LeadershipSituation::Led(all) => {
            let holds = |(leader, reach): &(&NodeView, ReachableVoters)| {
                is_true_reach(frame, leader, &frame.members_of(leader), reach)
                    && (reach.is_enough || !takes_write(frame, leader))
            };
            all.len() == leaders.len() && all.iter().all(holds)
        }
    };
    court.judge("situation", &situation, (), is_true);

    for leader in leaders.into_iter().filter(|leader| leader.is_up()) {
        if outlook.is_leader_stalled(leader) {
            court.judge(
                "stalled",
                (),
                leader.id,
                !commits(frame.future(), leader, leader.log.last_index()),
            );
        }

        let confirming = outlook.find_voters_confirming_leader(leader);
        if !frame.is_quorum(leader, |id| confirming.contains(&id)) {
            court.judge("no read", (), leader.id, !confirms_read(frame, leader));
        }
    }
}

fn is_leaderless(frame: &Frame<'_>, reason: NoLeaderReason) -> bool {
    let mut chances = frame
        .seen
        .nodes
        .iter()
        .map(|node| frame.outlook.forecast_election(node).chance);
    let is_win = |record: &Record| {
        matches!(
            record.what,
            TraceEvent::Node {
                event: Event::BecameLeader { .. },
                ..
            }
        )
    };
    match reason {
        NoLeaderReason::NoneRuns => !frame.seen.nodes.iter().any(NodeView::is_up),
        NoLeaderReason::NoMajority | NoLeaderReason::OldLogs => {
            !frame.future().iter().any(is_win) && chances.all(|own| own == Feasibility::No)
        }
        NoLeaderReason::Outsider(id) => is_outsider(frame, id),
        // The failure itself is judged at its line.
        NoLeaderReason::Failing(failure) => {
            let mut timeouts = frame
                .run
                .story
                .line_facts()
                .iter()
                .filter_map(|own| own.cause.timeout_reasons());
            timeouts.any(|own| own.failure == Some(failure)) && chances.all(|own| own != Feasibility::Yes)
        }
    }
}
