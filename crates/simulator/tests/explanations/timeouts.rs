//! Judges the reasons of the past: why a server has heard no leader, and why an election has failed.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Envelope, Message, NodeId, Term};
use raft_consensus::{Event, IgnoreReason, Rule, VoteRefusal};
use raft_simulator::explain::{
    ElectionFailure, ElectionFailureKind, ElectionTimeoutReasons, EventReason, LostContactDirection,
    MissedHeartbeatReason,
};
use raft_simulator::playground::{Command, Handling, Loss, Record, TraceEvent};

use super::Court;
use super::run::{Run, events_of, is_slow_link, is_slow_sync, ms, sets_link};
use super::writes::loses;

pub fn judge(run: &Run, court: &mut Court) {
    for (line, facts) in run.story.lines().iter().zip(run.story.line_facts()) {
        let past = &run.trace[..run.place_of(line.ordinal)];
        let (timeout, own) = match facts.cause.reason.as_deref() {
            Some(EventReason::Timeout(timeout)) => (timeout, line.node.unwrap()),
            Some(EventReason::Outsider(id)) => {
                court.judge("outsider", (), id, has_deposed(past, *id));
                continue;
            }
            Some(EventReason::Violation(violation)) => {
                let is_off = |blamed: Rule| {
                    run.initial_rules.incomplete().any(|rule| rule == blamed)
                        || has_command(past, |own| *own == Command::Break(blamed))
                };
                court.judge("rule", (), violation, violation.rule.is_none_or(is_off));
                continue;
            }
            // These quote the record of their own line.
            Some(
                EventReason::Refusal(_)
                | EventReason::Forwarding
                | EventReason::PowerLoss(_)
                | EventReason::Session,
            )
            | None => {
                continue;
            }
        };
        let subject = (own, line.at.to_string(), &facts.cause.after);

        if let Some(silence) = timeout.silence {
            court.judge(
                "silence",
                silence,
                &subject,
                is_true_silence(
                    past,
                    own,
                    silence,
                    timeout,
                    facts.cause.after.first().and_then(|line| run.command(*line)),
                ),
            );
        }
        if let Some(failure) = timeout.failure {
            let blamed = timeout.obstacle.and_then(|line| run.command(line));
            court.judge(
                "failure",
                failure.kind,
                (failure.candidate, &subject),
                is_true_failure(run, past, failure, blamed),
            );
        }

        let mut roles = events_of(past, own).rev().filter(|event| {
            is_start(event)
                || matches!(
                    event,
                    Event::AdoptedTerm { .. } | Event::RecognisedLeader { .. } | Event::BecameLeader { .. }
                )
        });
        if roles.next().is_some_and(is_start) {
            court.count("failed elections");
            if timeout.failure.is_some() {
                court.count("failed elections with a reason");
            }
        }
    }
}

const fn is_start(event: &Event) -> bool {
    matches!(
        event,
        Event::ElectionStarted { .. } | Event::PreVoteStarted { .. }
    )
}

fn has_command(records: &[Record], fits: impl Fn(&Command) -> bool) -> bool {
    records
        .iter()
        .any(|own| matches!(&own.what, TraceEvent::Commanded(own) if fits(own)))
}

fn has_event(records: &[Record], fits: impl Fn(&Event) -> bool) -> bool {
    records
        .iter()
        .any(|own| matches!(&own.what, TraceEvent::Node { event, .. } if fits(event)))
}

fn has_stopped(records: &[Record], id: NodeId) -> bool {
    records
        .iter()
        .any(|own| matches!(own.what, TraceEvent::Stopped { node, .. } if node == id))
}

fn was_removed(past: &[Record], id: NodeId) -> bool {
    has_event(
        past,
        |own| matches!(own, Event::ConfigurationAppended { after, .. } if !after.is_member(id)),
    )
}

/// True if a removed server has asked for the term of the last message.
fn has_deposed(past: &[Record], id: NodeId) -> bool {
    let term = Attempt::latest(past, id).term;
    was_removed(past, id)
        && match &past[past.len() - 1].what {
            TraceEvent::Delivered { envelope, .. } => envelope.term == term,
            _ => false,
        }
}

/// Returns the lost messages. One that is held counts as dropped.
pub fn lost(records: &[Record]) -> impl Iterator<Item = (&Envelope, Loss)> {
    records.iter().filter_map(|own| match &own.what {
        TraceEvent::Lost { envelope, reason, .. } => Some((envelope, *reason)),
        TraceEvent::Handled {
            envelope,
            how: Handling::Held,
            ..
        } => Some((envelope, Loss::ByHand)),
        _ => None,
    })
}

fn slow(records: &[Record]) -> impl Iterator<Item = &Envelope> {
    records.iter().filter_map(|own| match &own.what {
        TraceEvent::Sent {
            envelope,
            due: Some(due),
            ..
        } if due.since(own.at) > ms(15) => Some(envelope),
        _ => None,
    })
}

fn is_true_silence(
    past: &[Record],
    own: NodeId,
    silence: MissedHeartbeatReason,
    timeout: &ElectionTimeoutReasons,
    blamed: Option<&Command>,
) -> bool {
    let is_heartbeat = |envelope: &Envelope| {
        envelope.to == own
            && matches!(
                envelope.message,
                Message::AppendEntries(_) | Message::InstallSnapshot(_)
            )
    };
    let is_heard = |pair: &[Record]| {
        matches!(&pair[0].what, TraceEvent::Delivered { envelope, .. } if is_heartbeat(envelope))
            && !matches!(
                pair[1].what,
                TraceEvent::Node {
                    event: Event::Ignored { .. },
                    ..
                }
            )
    };
    let quiet = &past[past.windows(2).rposition(is_heard).unwrap_or(0)..];
    let missed = |leader, fits: fn(Loss) -> bool| {
        lost(quiet)
            .filter(|(own, loss)| own.from == leader && is_heartbeat(own) && fits(*loss))
            .count()
    };
    let has_led = |id| events_of(past, id).any(|own| matches!(own, Event::BecameLeader { .. }));
    let now = past[past.len() - 1].at;

    match silence {
        MissedHeartbeatReason::NoLeaderYet => {
            !has_event(past, |own| matches!(own, Event::BecameLeader { .. }))
        }
        MissedHeartbeatReason::Fired => {
            has_command(&past[past.partition_point(|own| own.at < now)..], |command| {
                matches!(command, Command::TieTimers(_)) || *command == Command::FireTimer(own)
            })
        }
        MissedHeartbeatReason::Down(leader) => has_led(leader) && has_stopped(past, leader),
        MissedHeartbeatReason::Restarted(leader) => {
            has_led(leader) && has_command(past, |own| *own == Command::Restart(leader))
        }
        MissedHeartbeatReason::LostDisk(leader) => {
            let replaces_disk =
                |own: &Command| matches!(own, Command::ReplaceDisk { node, .. } if *node == leader);
            has_led(leader) && blamed.is_some_and(replaces_disk)
        }
        MissedHeartbeatReason::Frozen(leader) => {
            has_led(leader)
                && (has_command(quiet, |own| *own == Command::Thaw(leader))
                    || has_command(past, |own| *own == Command::Freeze(leader)))
        }
        MissedHeartbeatReason::WasFrozen => has_command(quiet, |command| *command == Command::Thaw(own)),
        MissedHeartbeatReason::WasLeader => has_led(own),
        MissedHeartbeatReason::SteppedDown(leader) => {
            let mut since_win = events_of(past, leader)
                .rev()
                .take_while(|own| !matches!(own, Event::BecameLeader { .. }));
            has_led(leader)
                && since_win.any(|own| {
                    matches!(
                        own,
                        Event::AdoptedTerm { .. } | Event::LostQuorum { .. } | Event::RemovedItself { .. }
                    )
                })
        }
        MissedHeartbeatReason::Cut(leader) => lost(quiet).any(|(own, loss)| {
            own.from == leader && is_heartbeat(own) && blamed.is_none_or(|blamed| loses(blamed, own, loss))
        }),
        MissedHeartbeatReason::Lost(leader, count) => {
            missed(leader, |loss| loss == Loss::Chance) >= count as usize
        }
        MissedHeartbeatReason::Intercepted(leader) => missed(leader, |loss| loss == Loss::ByHand) > 0,
        MissedHeartbeatReason::Late(leader) => slow(quiet).any(|own| own.from == leader && is_heartbeat(own)),
        MissedHeartbeatReason::Hasty(_) => {
            timeout.waited < Some(ms(150))
                || has_command(past, |own| matches!(own, Command::Heartbeat { .. }))
        }
        MissedHeartbeatReason::SlowClock(leader) => has_command(
            past,
            |command| matches!(command, Command::Drift { node, ppm: ..0 } if *node == leader),
        ),
        MissedHeartbeatReason::FastClock => has_command(
            past,
            |command| matches!(command, Command::Drift { node, ppm: 1.. } if *node == own),
        ),
        MissedHeartbeatReason::Removed | MissedHeartbeatReason::RemovedUnconfirmed => was_removed(past, own),
    }
}

/// The records of a candidate's latest attempt.
struct Attempt<'a> {
    candidate: NodeId,
    term: Term,
    records: &'a [Record],
    asked: BTreeSet<NodeId>,
    /// Those of them whose votes it has not counted.
    missing: BTreeSet<NodeId>,
}

impl<'a> Attempt<'a> {
    fn latest(past: &'a [Record], candidate: NodeId) -> Self {
        let begins = |own: &Record| match &own.what {
            TraceEvent::Node { node, event } => *node == candidate && is_start(event),
            _ => false,
        };
        let records = &past[past.iter().rposition(begins).unwrap()..];
        let (mut term, mut voters, mut missing) = (Term::default(), BTreeSet::new(), BTreeSet::new());
        for event in events_of(records, candidate) {
            match event {
                Event::ElectionStarted { term: own, asked, .. }
                | Event::PreVoteStarted {
                    asked: own,
                    voters: asked,
                    ..
                } => {
                    (term, voters, missing) = (*own, asked.clone(), asked.clone());
                }
                Event::VoteCounted { tally, .. } | Event::PreVoteCounted { tally, .. } => {
                    missing = &missing - &tally.granted;
                }
                _ => {}
            }
        }
        Self {
            candidate,
            term,
            records,
            asked: voters,
            missing,
        }
    }

    fn needs(&self, own: &Envelope) -> bool {
        let (candidate, voter) = match own.message {
            Message::RequestVote(_) if own.term == self.term => (own.from, own.to),
            Message::RequestVoteResponse(_) if own.term == self.term => (own.to, own.from),
            Message::RequestPreVote(_) => (own.from, own.to),
            Message::RequestPreVoteResponse(_) => (own.to, own.from),
            _ => return false,
        };
        candidate == self.candidate && self.missing.contains(&voter)
    }

    fn is_refused(&self, fits: impl Fn(VoteRefusal) -> bool) -> bool {
        has_event(self.records, |own| match *own {
            Event::VoteRefused { candidate, reason } | Event::PreVoteRefused { candidate, reason } => {
                candidate == self.candidate && fits(reason)
            }
            Event::Ignored {
                from,
                reason: IgnoreReason::Quiet(quiet),
                ..
            } => from == Some(self.candidate) && fits(VoteRefusal::Quiet(quiet)),
            _ => false,
        })
    }
}

/// True if a server has entered a term as a candidate, or has voted for another one than this.
fn has_voted_otherwise(past: &[Record], voter: NodeId, attempt: &Attempt<'_>) -> bool {
    past.windows(3).any(|three| match &three[0].what {
        TraceEvent::Node {
            node,
            event: Event::ElectionStarted { term, .. },
        } => *node == voter && *term == attempt.term,
        TraceEvent::Delivered { envelope, .. } => {
            (envelope.to, envelope.term) == (voter, attempt.term)
                && events_of(three, voter).any(|own| match own {
                    Event::VoteGranted { candidate, .. } => {
                        *candidate == envelope.from && *candidate != attempt.candidate
                    }
                    _ => false,
                })
        }
        _ => false,
    })
}

/// True if another candidate of the same term has a newer log. A voter that has a newer log and has
/// spent its vote implies such a rival.
fn has_rival_with_newer_log(past: &[Record], attempt: &Attempt<'_>) -> bool {
    let mut last_positions = BTreeMap::new();
    for record in past {
        if let TraceEvent::Sent { envelope, .. } = &record.what
            && let Message::RequestVote(request) = envelope.message
            && envelope.term == attempt.term
        {
            last_positions.insert(envelope.from, request.last);
        }
    }
    last_positions.values().max() > last_positions.get(&attempt.candidate)
}

fn is_true_failure(
    run: &Run,
    past: &[Record],
    ElectionFailure { candidate, kind }: ElectionFailure,
    blamed: Option<&Command>,
) -> bool {
    let attempt = Attempt::latest(past, candidate);
    let (records, begun) = (attempt.records, attempt.records[0].at);
    let mut losses = lost(records).filter(|(own, _)| attempt.needs(own));
    let is_stopped = |id| has_stopped(past, id) || has_command(past, |own| *own == Command::Freeze(id));

    match kind {
        ElectionFailureKind::Stopped => is_stopped(candidate),
        ElectionFailureKind::TooFew {
            reached,
            voters,
            direction,
        } => {
            let seen = run.working_links(past.len());
            let has_contact = |id: &NodeId| {
                let (is_reached, is_heard) =
                    (seen.contains(&(candidate, *id)), seen.contains(&(*id, candidate)));
                match direction {
                    LostContactDirection::Out => is_reached,
                    LostContactDirection::In => is_heard,
                    LostContactDirection::Mixed => is_reached && is_heard,
                }
            };
            attempt.asked.iter().filter(|id| !has_contact(id)).count() == voters - reached
        }
        ElectionFailureKind::WasCutOff => losses.next().is_some(),
        ElectionFailureKind::IgnoredTerm => {
            blamed == Some(&Command::Break(Rule::StepDownOnHigherTerm))
                && has_event(records, |own| match own {
                    Event::Ignored {
                        from,
                        reason: IgnoreReason::RuleBroken,
                        ..
                    } => *from == Some(candidate),
                    _ => false,
                })
        }
        ElectionFailureKind::Removed => was_removed(past, candidate),
        // A lost request can have been bound for a refusal.
        ElectionFailureKind::OldLog => {
            attempt.is_refused(|own| matches!(own, VoteRefusal::LogBehind { .. }))
                || losses.next().is_some()
                || has_rival_with_newer_log(past, &attempt)
        }
        ElectionFailureKind::Ignored => attempt.is_refused(|own| matches!(own, VoteRefusal::Quiet(_))),
        ElectionFailureKind::Taken => {
            attempt.is_refused(|own| matches!(own, VoteRefusal::StaleTerm { .. }))
                || has_event(past, |own| match own {
                    Event::BecameLeader { tally, .. } => tally.term == attempt.term,
                    Event::ElectionStarted { term, .. } => *term > attempt.term,
                    _ => false,
                })
        }
        ElectionFailureKind::Split => attempt
            .missing
            .iter()
            .any(|id| has_voted_otherwise(past, *id, &attempt)),
        ElectionFailureKind::ShortTimeout(waited) => {
            let is_its =
                |own: &Record| matches!(own.what, TraceEvent::TimerFired { after, .. } if after == waited);
            waited < ms(100)
                && records.iter().any(is_its)
                && matches!(
                    blamed,
                    Some(
                        Command::ElectionTimeout { .. }
                            | Command::ServerTimeout { .. }
                            | Command::Drift { .. }
                    )
                )
        }
        ElectionFailureKind::SlowNetwork => slow(records).any(|own| {
            attempt.needs(own)
                && blamed.is_none_or(|blamed| sets_link(blamed, (own.from, own.to), is_slow_link))
        }),
        ElectionFailureKind::SlowDisk => past
            .iter()
            .rev()
            .any(|own| blamed.is_some_and(|blamed| is_slow_sync(own, blamed, begun))),
        ElectionFailureKind::Intercepted => losses.any(|(_, loss)| loss == Loss::ByHand),
        ElectionFailureKind::Lost => losses.any(|(own, loss)| {
            let before = &past[..past.len() - records.len()];
            let was_free = own.to == candidate
                || has_command(past, |own| {
                    matches!(
                        own,
                        Command::Break(_) | Command::CutPower(_) | Command::Restart(_)
                    )
                })
                || !has_voted_otherwise(before, own.to, &attempt);
            loss == Loss::Chance && was_free && blamed.is_some_and(|blamed| loses(blamed, own, loss))
        }),
    }
}
