//! Judges "Can it win an election now?"

use std::collections::BTreeSet;

use raft_consensus::types::{Message, NodeId, RequestVoteResponse, Term};
use raft_consensus::{Event, Rule, Verdict};
use raft_simulator::explain::{CampaignObstacle, Feasibility, StoryLineId, UncertaintyFactor, VoteProspect};
use raft_simulator::playground::{Command, NodeView, Record, RoleView, Timer, TraceEvent};

use super::Court;
use super::run::{Frame, events_of};

/// The number of copies in which a "yes" can come true.
const DRAWS: u64 = 40;

/// Plays one attempt: up to its win, or the candidate's next timeout.
fn attempt(frame: &Frame<'_>, candidate: &NodeView, term: Term, draw: u64) -> Vec<Record> {
    let start = (candidate.term < term).then_some(Command::FireTimer(candidate.id));
    frame.play(draw, start, 4000, |record| match &record.what {
        TraceEvent::TimerFired {
            node,
            timer: Timer::Election,
            ..
        }
        | TraceEvent::Stopped { node, .. }
        | TraceEvent::Node {
            node,
            event:
                Event::BecameLeader { .. }
                | Event::AdoptedTerm { .. }
                | Event::RecognisedLeader { .. }
                | Event::Stayed { .. },
        } => *node == candidate.id,
        _ => false,
    })
}

/// Judges which servers are said to have timeouts that can't break a tie.
fn judge_similar_timeouts(frame: &Frame<'_>, court: &mut Court) {
    let servers = || frame.seen.nodes.iter();
    let timeouts = |id| frame.seen.election_timeout(id);
    let claim = frame
        .outlook
        .faults()
        .find_similar_timeouts(servers().map(|node| node.id));

    let is_true = if let Some(similar) = &claim {
        let is_in_range = |id: &NodeId| {
            similar.range.min() <= timeouts(*id).min() && timeouts(*id).max() <= similar.range.max()
        };
        let sets_timeouts = |line: &StoryLineId| {
            matches!(
                frame.run.command(*line),
                Some(Command::ElectionTimeout { .. } | Command::ServerTimeout { .. })
            )
        };
        similar.servers.len() >= 2
            && similar.servers.iter().all(is_in_range)
            && !similar.origins.is_empty()
            && similar.origins.iter().all(sets_timeouts)
    } else {
        let ranges = servers()
            .filter(|node| node.clock.drift_ppm == 0)
            .map(|node| timeouts(node.id));
        let mut fixed_timeouts = BTreeSet::new();
        ranges
            .filter(|range| range.min() == range.max())
            .all(|range| fixed_timeouts.insert(range.min()))
    };
    court.judge("similar timeouts", claim, (), is_true);
}

pub fn judge(frame: &Frame<'_>, court: &mut Court) {
    judge_similar_timeouts(frame, court);

    for node in frame
        .seen
        .nodes
        .iter()
        .filter(|node| !matches!(node.role, RoleView::Leader { .. }))
    {
        let claim = frame.outlook.forecast_election(node);
        let play = |draw| attempt(frame, node, claim.term, draw);
        let wins = |records: &[Record]| {
            events_of(records, node.id)
                .any(|own| matches!(own, Event::BecameLeader { tally, .. } if tally.term == claim.term))
        };
        if let Some(obstacle) = claim.obstacle {
            let is_true = match obstacle {
                CampaignObstacle::Waits => {
                    events_of(&play(0), node.id).any(|own| matches!(own, Event::Stayed { .. }))
                }
                CampaignObstacle::Unsaved => {
                    let records = play(0);
                    !wins(&records) && holds(frame, (node, claim.term), node.id, VoteProspect::Late, &records)
                }
                CampaignObstacle::NotRunning => !node.is_up(),
                CampaignObstacle::NoVoter => {
                    !wins(&play(0)) && !frame.configuration_of(node).is_voter(node.id)
                }
                CampaignObstacle::NotRecounted => {
                    let has_enough =
                        |granted: &BTreeSet<NodeId>| frame.is_quorum(node, |id| granted.contains(&id));
                    !wins(&play(0))
                        && matches!(&node.role, RoleView::Candidate { granted, .. } if has_enough(granted))
                }
            };
            court.judge("bar", obstacle, node.id, is_true);
            continue;
        }

        let first = play(0);
        let mut links = frame.seen.links.values().chain([&frame.seen.settings.link]);
        let is_true = match claim.chance {
            Feasibility::Yes => wins(&first) || (1..DRAWS).any(|draw| wins(&play(draw))),
            Feasibility::No => !wins(&first),
            Feasibility::Depends(UncertaintyFactor::Loss) => links.any(|link| link.loss_ppm > 0),
            Feasibility::Depends(UncertaintyFactor::Disk) => frame
                .seen
                .nodes
                .iter()
                .any(|own| own.disk.syncs_fail || own.disk.room.is_some()),
            // It promises nothing, so only its share is limited.
            Feasibility::Depends(UncertaintyFactor::Timing) => true,
        };
        court.judge("chance", claim.chance, (node.id, &claim.prospects), is_true);
        court.count("answers");
        if matches!(claim.chance, Feasibility::Yes | Feasibility::No) {
            court.count("clear answers");
        }

        for (&voter, &prospect) in &claim.prospects {
            let is_true = holds(frame, (node, claim.term), voter, prospect, &first);
            court.judge("prospect", prospect, (node.id, voter), is_true);
        }
    }
}

fn holds(
    frame: &Frame<'_>,
    (candidate, term): (&NodeView, Term),
    id: NodeId,
    prospect: VoteProspect,
    attempt: &[Record],
) -> bool {
    let (voter, settings) = (frame.node(id), &frame.seen.settings);
    let comes = events_of(attempt, candidate.id).any(|own| match own {
        Event::VoteCounted {
            from,
            verdict: Verdict::Granted,
            ..
        } => *from == id,
        Event::OwnVoteCounted { .. } => id == candidate.id,
        _ => false,
    });
    let (voter_last, candidate_last) = (voter.log.last_position(), candidate.log.last_position());
    let is_ahead = if settings.rules.keeps(Rule::LastTermFirst) {
        voter_last > candidate_last
    } else {
        voter_last.index > candidate_last.index
    };
    let is_newer = is_ahead && settings.rules.keeps(Rule::UpToDateCheck);

    match prospect {
        VoteProspect::Counted => {
            matches!(&candidate.role, RoleView::Candidate { granted, .. } if granted.contains(&id))
        }
        VoteProspect::Saving => voter.term >= term && !voter.writes.is_empty(),
        VoteProspect::Travelling => frame.seen.messages.iter().map(|own| &own.envelope).any(|own| {
            (own.from, own.to) == (id, candidate.id)
                && (own.term == term || !settings.rules.keeps(Rule::RefuseOldTerms))
                && own.message == Message::RequestVoteResponse(RequestVoteResponse::Granted)
        }),
        VoteProspect::Willing => voter.term <= term && !is_newer && frame.delivers(id, candidate.id),
        // It refuses the pre-vote, but can vote if others grant theirs.
        VoteProspect::Loyal => settings.protections.pre_vote || (settings.protections.check_quorum && !comes),
        VoteProspect::Late | VoteProspect::Missed => !comes,
        VoteProspect::NewerLog => is_newer,
        VoteProspect::Taken => voter.term >= term,
        VoteProspect::IgnoresTerm => voter.term < term && !settings.rules.keeps(Rule::StepDownOnHigherTerm),
        VoteProspect::Unheard => frame.delivers(candidate.id, id) && !frame.delivers(id, candidate.id),
        VoteProspect::Unreached => !frame.delivers(candidate.id, id),
    }
}
