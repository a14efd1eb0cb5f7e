//! Judges "Can it win an election now?"

use raft_consensus::types::{Message, NodeId, RequestVoteResponse, Term};
use raft_consensus::{Event, Rule, Verdict};
use raft_simulator::__private::explain::{Bar, Chance, Doubt, Prospect};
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

pub fn judge(frame: &Frame<'_>, court: &mut Court) {
    for node in frame
        .seen
        .nodes
        .iter()
        .filter(|node| !matches!(node.role, RoleView::Leader { .. }))
    {
        let claim = frame.outlook.candidacy(node);
        let play = |draw| attempt(frame, node, claim.term, draw);
        let wins = |records: &[Record]| {
            events_of(records, node.id)
                .any(|own| matches!(own, Event::BecameLeader { tally, .. } if tally.term == claim.term))
        };
        if let Some(bar) = claim.bar {
            let is_true = match bar {
                Bar::Waits => events_of(&play(0), node.id).any(|own| matches!(own, Event::Stayed { .. })),
                Bar::Unsaved => {
                    let records = play(0);
                    !wins(&records) && holds(frame, (node, claim.term), node.id, Prospect::Late, &records)
                }
                Bar::NotRunning => !node.is_up(),
                Bar::NoVoter => !wins(&play(0)) && !node.log.configuration().is_voter(node.id),
            };
            court.judge("bar", bar, node.id, is_true);
            continue;
        }

        let first = play(0);
        let mut links = frame.seen.links.values().chain([&frame.seen.settings.link]);
        let is_true = match claim.chance {
            Chance::Yes => wins(&first) || (1..DRAWS).any(|draw| wins(&play(draw))),
            Chance::No => !wins(&first),
            Chance::Depends(Doubt::Loss) => links.any(|link| link.loss_ppm > 0),
            Chance::Depends(Doubt::Disk) => frame
                .seen
                .nodes
                .iter()
                .any(|own| own.disk.syncs_fail || own.disk.room.is_some()),
            // It promises nothing, so only its share is limited.
            Chance::Depends(Doubt::Timing) => true,
        };
        court.judge("chance", claim.chance, (node.id, &claim.prospects), is_true);
        court.count("answers");
        if matches!(claim.chance, Chance::Yes | Chance::No) {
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
    prospect: Prospect,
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
    let is_newer = voter.log.last_position() > candidate.log.last_position()
        && settings.rules.keeps(Rule::UpToDateCheck);

    match prospect {
        Prospect::Counted => {
            matches!(&candidate.role, RoleView::Candidate { granted, .. } if granted.contains(&id))
        }
        Prospect::Saving => voter.term >= term && !voter.writes.is_empty(),
        Prospect::Travelling => frame.seen.messages.iter().map(|own| &own.envelope).any(|own| {
            (own.from, own.to, own.term) == (id, candidate.id, term)
                && own.message == Message::RequestVoteResponse(RequestVoteResponse::Granted)
        }),
        Prospect::Willing => voter.term <= term && !is_newer && frame.delivers(id, candidate.id),
        // It refuses the pre-vote, but can vote if others grant theirs.
        Prospect::Loyal => settings.protections.pre_vote || (settings.protections.check_quorum && !comes),
        Prospect::Late | Prospect::Missed => !comes,
        Prospect::NewerLog => is_newer,
        Prospect::Taken => voter.term >= term,
        Prospect::IgnoresTerm => voter.term < term && !settings.rules.keeps(Rule::StepDownOnHigherTerm),
        Prospect::Unheard => frame.delivers(candidate.id, id) && !frame.delivers(id, candidate.id),
        Prospect::Unreached => !frame.delivers(candidate.id, id),
    }
}
