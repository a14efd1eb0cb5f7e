//! Judges what is said about requests and entries: their copies, their fates, and what they wait for.

use raft_consensus::types::{Configuration, Envelope, LogIndex, Message, NodeId};
use raft_consensus::{Event, Rule};
use raft_simulator::explain::story::{RequestStatus, RowContent, TrackedRequest};
use raft_simulator::explain::{
    NextCommitStatus, ReplicationDelayReason, ReplicationStage, RequestContent, WaitReason, WaitReasonKind,
};
use raft_simulator::playground::{
    Command, Condition, DiskSettings, LinkSettings, Loss, MessageView, NodeView, Record, RoleView, Switch,
    TraceEvent, Whereabouts,
};

use super::Court;
use super::run::{Frame, Run, events_of, is_slow_link, is_slow_sync, ms, sets_link};
use super::situation::is_true_reach;
use super::timeouts::lost;

/// True if a leader commits an entry before its term or its configuration ends.
pub fn commits(records: &[Record], leader: &NodeView, index: LogIndex) -> bool {
    let is_end = |own: &&Event| {
        matches!(
            own,
            Event::BecameLeader { .. } | Event::ConfigurationAppended { .. }
        )
    };
    let mut events = events_of(records, leader.id).take_while(|own| !is_end(own));
    events.any(|own| matches!(own, Event::CommittedByCounting { through, .. } if *through >= index))
}

fn has_confirmed(leader: &NodeView, id: NodeId, index: LogIndex) -> bool {
    match &leader.role {
        _ if id == leader.id => leader.durable >= index,
        RoleView::Leader { peers, .. } => peers.get(&id).is_some_and(|peer| peer.matched >= index),
        _ => false,
    }
}

fn has_enough_copies(frame: &Frame<'_>, leader: &NodeView, index: LogIndex) -> bool {
    frame.is_quorum(leader, |id| has_confirmed(leader, id, index))
}

/// True if a leader has enough copies of an entry, and does not commit it before its next copy.
fn awaits_recount(frame: &Frame<'_>, leader: &NodeView, index: LogIndex) -> bool {
    let events = events_of(frame.future(), leader.id);
    let mut before_next_copy =
        events.take_while(|own| !matches!(own, Event::MatchAdvanced { .. } | Event::Flushed { .. }));
    has_enough_copies(frame, leader, index)
        && leader.commit < index
        && !before_next_copy.any(|own| matches!(own, Event::CommittedByCounting { .. }))
}

/// True for a message of a leader's term between it and a follower, other than a heartbeat.
fn is_between(envelope: &Envelope, leader: &NodeView, id: NodeId) -> bool {
    let ends = (envelope.from, envelope.to);
    let is_heartbeat = matches!(&envelope.message, Message::AppendEntries(own) if own.entries.is_empty());
    envelope.term == leader.term && (ends == (leader.id, id) || ends == (id, leader.id)) && !is_heartbeat
}

fn is_held(message: &MessageView) -> bool {
    matches!(message.whereabouts, Whereabouts::Held { .. })
}

/// Returns the lost messages between a leader and a follower, except entries that were confirmed since.
fn losses<'a>(
    frame: &Frame<'a>,
    leader: &'a NodeView,
    id: NodeId,
) -> impl Iterator<Item = (&'a Envelope, Loss)> {
    frame
        .run
        .trace
        .iter()
        .filter_map(move |record| match &record.what {
            TraceEvent::Lost { envelope, reason, .. } if is_between(envelope, leader, id) => {
                let is_made_up = match &envelope.message {
                    Message::AppendEntries(own) => has_confirmed(leader, id, own.last_index()),
                    _ => false,
                };
                (!is_made_up).then_some((envelope, *reason))
            }
            _ => None,
        })
}

pub fn judge(frame: &Frame<'_>, court: &mut Court) {
    for node in &frame.seen.nodes {
        judge_commit(frame, node, court);
    }

    for request in frame
        .run
        .requests()
        .into_iter()
        .filter(|own| own.status() == RequestStatus::Pending)
    {
        let wait = frame.outlook.explain_waiting_request(request);
        if matches!(request.content, RequestContent::Write(_)) && frame.seen.now.since(request.at) > ms(100) {
            court.count("stuck writes");
            if wait
                .as_ref()
                .is_some_and(|own| own.kind != WaitReasonKind::OnTheWay)
            {
                court.count("stuck writes with a reason");
            }
        }

        if let Some(wait) = wait {
            court.judge(
                "wait",
                &wait.kind,
                (&request.content, &wait.causes),
                is_true_wait(frame, request, &wait, |leader| frame.members_of(leader)),
            );
            if let WaitReasonKind::HeldUp(_, holdup) = wait.kind {
                court.count(&format!("holdup {holdup:?}"));
            }
        }
    }

    // An open row shows the present.
    let story = &frame.run.story;
    let open = story
        .rows()
        .all()
        .iter()
        .filter(|row| row.is_open_after(story.lines().len()));
    for row in open.filter(|row| matches!(row.latest_content(), RowContent::Request(_))) {
        let request = &row.latest_content().requests()[0];

        // Once the row is closed, it has this reason.
        if request.status() == RequestStatus::Pending
            && story.line_facts()[row.first_line_index].faults.as_ref() == frame.outlook.faults()
            && let Some(wait) =
                WaitReason::find_at_past_line(request, &story.line_facts()[row.first_line_index])
        {
            // A row counts copies by the voters of the newest leader, and so does its reason.
            let members =
                request.effective_configuration(&story.line_facts()[row.first_line_index].lifelines);
            court.judge(
                "past wait",
                &wait.kind,
                &request.content,
                is_true_wait(frame, request, &wait, |_| members.clone()),
            );
        }

        let Some(entry) = request.entry.as_ref().map(|own| own.position) else {
            continue;
        };
        if let Some(node) = frame
            .seen
            .nodes
            .iter()
            .find(|own| own.log.term_at(entry.index) == Some(entry.term))
            && frame.seen.broken.is_empty()
        {
            let is_true = request.holders == frame.seen.holders(node, entry.index)
                && request.is_committed() == frame.seen.is_committed(node, entry.index);
            court.judge("copies", (), (&request.content, &request.holders), is_true);
        }
    }
}

fn judge_commit(frame: &Frame<'_>, node: &NodeView, court: &mut Court) {
    let (claim, index) = (frame.outlook.next_commit_status(node), node.commit.next());
    let is_same = |id: &NodeId| frame.node(*id).log.term_at(index) == node.log.term_at(index);
    let is_true = match &claim {
        NextCommitStatus::Complete => node.commit >= node.log.last_index(),
        NextCommitStatus::Down => node.condition == Condition::Down,
        NextCommitStatus::NoLeader => !matches!(
            node.role,
            RoleView::Leader { .. } | RoleView::Follower { leader: Some(_) }
        ),
        NextCommitStatus::Unannounced(_) => {
            frame.seen.is_committed(node, index) || !frame.seen.broken.is_empty()
        }
        NextCommitStatus::AtLeader(id) => is_same(id) && !frame.seen.is_committed(node, index),
        NextCommitStatus::Differs(id) => !is_same(id),
        NextCommitStatus::EarlierTerm(own) => {
            node.log.term_at(index) < Some(node.term)
                && own.is_none_or(|own| node.log.term_at(own) == Some(node.term))
        }
        NextCommitStatus::Awaits(stages) => {
            for (&id, &stage) in stages {
                court.judge(
                    "stage",
                    stage,
                    (node.id, id),
                    is_true_stage(frame, node, id, stage),
                );
            }
            stages.keys().all(|id| !has_confirmed(node, *id, index)) && !has_enough_copies(frame, node, index)
        }
        NextCommitStatus::NotRecounted => awaits_recount(frame, node, index),
    };
    court.judge("commit", &claim, node.id, is_true);
}

fn is_true_stage(frame: &Frame<'_>, leader: &NodeView, id: NodeId, stage: ReplicationStage) -> bool {
    let (voter, index, now) = (frame.node(id), leader.commit.next(), frame.seen.now);
    let mut messages = frame
        .seen
        .messages
        .iter()
        .filter(|own| is_between(&own.envelope, leader, id));
    let brings_it = |own: &MessageView| match &own.envelope.message {
        Message::AppendEntries(own) => own.entries.entry(index).is_some(),
        _ => false,
    };
    let arrives = |own: &MessageView, left| !is_held(own) && own.due.since(now) == left;

    match stage {
        ReplicationStage::Disk(left) => {
            voter.log.last_index() >= index && voter.writes.iter().any(|(_, done)| done.since(now) == left)
        }
        ReplicationStage::Answer(left) => messages.any(|own| own.envelope.from == id && arrives(own, left)),
        ReplicationStage::Request(left) => messages.any(|own| brings_it(own) && arrives(own, left)),
        ReplicationStage::Held => messages.any(is_held),
        ReplicationStage::Lost => !messages.any(brings_it) && losses(frame, leader, id).next().is_some(),
        ReplicationStage::Unsent => !messages.any(brings_it),
        ReplicationStage::IgnoresTerm => {
            voter.term < leader.term && !frame.seen.settings.rules.keeps(Rule::StepDownOnHigherTerm)
        }
        ReplicationStage::LaterTerm => voter.term > leader.term,
        ReplicationStage::Unheard => frame.is_link_dead(id, leader.id) && !frame.is_link_dead(leader.id, id),
        ReplicationStage::Unreached => frame.is_link_dead(leader.id, id),
        ReplicationStage::Frozen => voter.condition == Condition::Frozen,
        ReplicationStage::Down => voter.condition == Condition::Down,
        ReplicationStage::Unknown => false,
    }
}

/// `members_of` returns the configuration by which the claim counts the voters of a leader.
fn is_true_wait(
    frame: &Frame<'_>,
    request: &TrackedRequest,
    wait: &WaitReason,
    members_of: impl Fn(&NodeView) -> Configuration,
) -> bool {
    let entry = request.entry.as_ref().map(|own| own.position);
    let has_it = |node: &NodeView| entry.is_some_and(|own| node.log.term_at(own.index) == Some(own.term));
    let is_forward = |own: &Envelope| matches!(&own.message, Message::Forward(own) if own.id == request.id);
    let forward = frame
        .seen
        .messages
        .iter()
        .find(|own| is_forward(&own.envelope) && !is_held(own));
    let leaders = frame.seen.leaders();

    // An entry of an earlier term is committed only with a later one.
    let needed = |leader: &NodeView| {
        let counts_all = !frame.seen.settings.rules.keeps(Rule::CommitOwnTermOnly);
        let mut later = leader
            .log
            .iter()
            .filter(|(index, _)| *index >= entry.unwrap().index);
        later
            .find(|(_, own)| counts_all || own.term == leader.term)
            .unwrap()
            .0
    };

    match wait.kind {
        WaitReasonKind::Frozen(id) => frame.node(id).condition == Condition::Frozen,
        WaitReasonKind::NoLeader => leaders.iter().all(|own| own.term < entry.unwrap().term),
        WaitReasonKind::NotInLog(id) => leaders[0].id == id && !leaders.iter().any(|own| has_it(own)),
        WaitReasonKind::OutOfReach(id, ref reach) => {
            let leader = frame.node(id);
            is_true_reach(frame, leader, &members_of(leader), reach)
                && !reach.is_enough
                && entry.is_none_or(|own| !commits(frame.future(), leader, own.index))
        }
        WaitReasonKind::EarlierTerm(id) => {
            has_it(frame.node(id)) && entry.unwrap().term < frame.node(id).term
        }
        WaitReasonKind::Unconfirmed(id) => {
            matches!(request.content, RequestContent::Read(..)) && leaders.iter().any(|own| own.id == id)
        }
        WaitReasonKind::NotForwarded(_) => {
            let has_arrived = |own: &Record| match &own.what {
                TraceEvent::Delivered { envelope, .. } => is_forward(envelope),
                _ => false,
            };
            let is_answer = |own: &Envelope| matches!(&own.message, Message::ForwardResponse(own) if own.id == request.id);
            let is_answer_lost = lost(&frame.run.trace).any(|(own, _)| is_answer(own));
            forward.is_none() && (is_answer_lost || !frame.run.trace.iter().any(has_arrived))
        }
        WaitReasonKind::HeldUp(_, holdup) if entry.is_none() => {
            holdup == ReplicationDelayReason::SlowNetwork
                && forward.is_some_and(|own| own.due.since(own.sent) > ms(15))
        }
        WaitReasonKind::HeldUp(id, holdup) => {
            let (leader, blamed) = (
                frame.node(id),
                wait.causes.first().and_then(|line| frame.run.command(*line)),
            );
            let mut voters = frame.members_of(leader).all_voters().into_iter();
            voters.any(|id| {
                !has_confirmed(leader, id, needed(leader)) && holds_up(frame, leader, id, holdup, blamed)
            })
        }
        WaitReasonKind::NotRecounted(id) => awaits_recount(frame, frame.node(id), needed(frame.node(id))),
        WaitReasonKind::OnTheWay if entry.is_none() => forward.is_some(),
        WaitReasonKind::OnTheWay => leaders.iter().filter(|own| has_it(own)).any(|leader| {
            let is_stuck = leader.commit < needed(leader) && has_enough_copies(frame, leader, needed(leader));
            !is_stuck
                && frame.is_quorum(leader, |id| {
                    let travels = |own: &MessageView| is_between(&own.envelope, leader, id) && !is_held(own);
                    has_confirmed(leader, id, needed(leader))
                        || frame.seen.node(id).is_some_and(|voter| !voter.writes.is_empty())
                        || frame.seen.messages.iter().any(travels)
                })
        }),
    }
}

/// True if this has happened to a voter that has not confirmed, and the blamed command can have done it.
fn holds_up(
    frame: &Frame<'_>,
    leader: &NodeView,
    id: NodeId,
    holdup: ReplicationDelayReason,
    blamed: Option<&Command>,
) -> bool {
    let voter = frame.node(id);
    let mut messages = frame
        .seen
        .messages
        .iter()
        .filter(|own| is_between(&own.envelope, leader, id));
    match holdup {
        ReplicationDelayReason::Blocked => !frame.delivers(leader.id, id) || !frame.delivers(id, leader.id),
        ReplicationDelayReason::LaterTerm => voter.term > leader.term,
        ReplicationDelayReason::IgnoredLaterTerm => {
            voter.term > leader.term && blamed == Some(&Command::Break(Rule::StepDownOnHigherTerm))
        }
        ReplicationDelayReason::IgnoredTerm => {
            voter.term < leader.term && blamed == Some(&Command::Break(Rule::StepDownOnHigherTerm))
        }
        ReplicationDelayReason::Held => {
            messages.any(is_held) && blamed.is_none_or(|own| matches!(own, Command::Hold(_)))
        }
        ReplicationDelayReason::SlowNetwork => messages.any(|own| {
            let ends = (own.envelope.from, own.envelope.to);
            own.due.since(own.sent) > ms(15) && blamed.is_none_or(|own| sets_link(own, ends, is_slow_link))
        }),
        ReplicationDelayReason::SlowDisk => {
            !voter.writes.is_empty()
                && frame
                    .run
                    .trace
                    .iter()
                    .any(|own| blamed.is_some_and(|blamed| is_slow_sync(own, blamed, frame.seen.now)))
        }
        ReplicationDelayReason::Lost => losses(frame, leader, id)
            .any(|(envelope, loss)| blamed.is_none_or(|own| loses(own, envelope, loss))),
        ReplicationDelayReason::Behind => voter.log.last_position() != leader.log.last_position(),
    }
}

/// True if a command can have lost a message in this way.
pub fn loses(command: &Command, envelope: &Envelope, loss: Loss) -> bool {
    let ends @ (from, to) = (envelope.from, envelope.to);
    match (loss, command) {
        (Loss::Chance, _) => sets_link(command, ends, |link| link.loss_ppm > 0),
        (Loss::Cut, Command::Partition(groups)) => {
            !groups.iter().any(|own| own.contains(&from) && own.contains(&to))
        }
        (Loss::Cut, Command::CutOnly(links)) => links.contains(&ends),
        (Loss::Cut, Command::Cut { from: one, to: other }) => {
            [(*one, *other), (*other, *one)].contains(&ends)
        }
        (Loss::Cut, _) => *command == Command::CutOneWay { from, to },
        (Loss::ReceiverDown, Command::Crash(id) | Command::CutPower(id) | Command::Tear(id)) => *id == to,
        (Loss::ReceiverDown, _) => false,
        (Loss::NoRoute | Loss::NobodyThere, _) => {
            [Command::LoseRoute { at: from, of: to }, Command::Readdress(to)].contains(command)
        }
        (Loss::ByHand, _) => matches!(command, Command::Drop(_)),
    }
}

/// Ends the faults, and checks that no write comes back which is said to be lost.
pub fn judge_losses(run: &mut Run, court: &mut Court) {
    let is_gone = |own: &&TrackedRequest| match own.status() {
        RequestStatus::Doomed | RequestStatus::Lost | RequestStatus::Refused => true,
        RequestStatus::Pending
        | RequestStatus::Unanswered
        | RequestStatus::Done
        | RequestStatus::Committed => false,
    };
    let gone: Vec<TrackedRequest> = run.requests().into_iter().filter(is_gone).cloned().collect();
    if gone.is_empty() {
        return;
    }

    // Without Raft's assumptions, a confirmed write can vanish and come back. So only the present counts.
    let (gone, undone): (Vec<_>, Vec<_>) = gone
        .into_iter()
        .partition(|request| request.status() == RequestStatus::Refused || !run.has_broken_assumption());
    for request in undone
        .iter()
        .filter(|request| request.status() == RequestStatus::Lost)
    {
        court.judge(
            "present fate",
            request.status(),
            &request.content,
            !has_any_voter_entry(run, request),
        );
    }

    run.give(Command::Manual(Switch::Off));
    run.give(Command::Heal);
    run.give(Command::Link {
        from: None,
        to: None,
        settings: LinkSettings::default(),
    });
    run.give(Command::Disk {
        node: None,
        settings: DiskSettings::default(),
    });
    for node in run.world.snapshot().nodes {
        run.give(Command::Restart(node.id));
        run.give(Command::Thaw(node.id));
    }
    run.wait(1500);

    for request in gone {
        let Some(text) = written_text(&request) else {
            continue;
        };

        // A retry has the same text, but an entry of its own.
        let others = run.requests().into_iter().filter(|other| other.id != request.id);
        let copies: Vec<_> = others
            .filter(|other| written_text(other) == Some(text))
            .filter_map(|other| Some(other.entry.as_ref()?.position))
            .collect();
        let applies = |own: &Record| match &own.what {
            TraceEvent::Applied {
                payload, position, ..
            } => payload.command().is_some_and(|own| own == text) && !copies.contains(position),
            _ => false,
        };
        court.judge("fate", request.status(), text, !run.trace.iter().any(applies));
    }
}

fn written_text(request: &TrackedRequest) -> Option<&String> {
    match &request.content {
        RequestContent::Write(text) | RequestContent::Retry(text) => Some(text),
        _ => None,
    }
}

fn has_any_voter_entry(run: &mut Run, request: &TrackedRequest) -> bool {
    let Some(entry) = &request.entry else { return false };
    let is_voter = |id| {
        request
            .members
            .as_ref()
            .is_none_or(|members| members.is_voter(id))
    };
    let has_entry = |node: &NodeView| {
        // A copy counts once it is on disk, as in the row.
        let index = entry.position.index;
        let has_position = node.durable >= index && node.log.term_at(index) == Some(entry.position.term);

        // After a wipe, a second leader of the same term can give that position to another command.
        let command = node.log.entry(index).and_then(|stored| stored.payload.command());
        let is_other_command = match (command, written_text(request)) {
            (Some(command), Some(text)) => command != text,
            _ => false,
        };
        has_position && !is_other_command
    };
    run.world
        .snapshot()
        .nodes
        .iter()
        .any(|node| is_voter(node.id) && has_entry(node))
}
