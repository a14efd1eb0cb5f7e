//! The report after a move: the events that matter most for the goal, and what the next move can
//! still prevent.

#[cfg(test)]
mod tests;

use std::slice::from_ref;

use raft_consensus::VoteRefusal;
use raft_consensus::types::{LogPosition, NodeId};
use raft_play_files::teaching::course::level::RaftGuarantee;
use raft_simulator::explain::phrases::{choose_form, join_with_and};
use raft_simulator::explain::{
    ClusterOutlook, ElectionAttempt, UnreachableReason, VoteExchange, VoterDecision,
};
use raft_simulator::playground::{BarEnd, ClientBar, ClusterView, NodeView, Whereabouts};

use super::game::{LevelMove, LevelTurn, has_long_election_timeouts, has_rare_heartbeats};
use super::harm;
use super::turn_events::{EntryArrivalKind, MessageOrDiskPayload, TurnEvent, UnsavedDataOutcome};
use super::wording::{
    CourseLogEntry, capitalize_article, describe_unreachable_servers, join_with_verb, node_ids,
    summarize_entries,
};
use crate::describe::decision::LogMark;
use crate::describe::request;
use crate::state::course::Tool;

/// Maximum number of sentences in a report.
const SENTENCE_LIMIT: usize = 3;
/// Maximum number of preventable events that a report names.
const PREVENTABLE_EVENT_LIMIT: usize = 2;

/// A sentence, with the places in the logs that it is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SentenceWithLogMarks {
    pub(crate) text: String,
    pub(crate) marks: Vec<LogMark>,
}

/// How much a sentence matters for the goal. The most important one compares as the smallest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum SentenceImportance {
    /// Decides the attack.
    Decisive,
    /// Says what the learner can still prevent.
    Timing,
    /// Changes what is possible.
    Major,
    /// Explains other events.
    Minor,
    /// Appears only if there is little else to report.
    Filler,
}

/// Something that has started, and that the next move can still prevent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PreventableEvent {
    Saving {
        server: NodeId,
        data: MessageOrDiskPayload,
    },
    InFlight {
        from: NodeId,
        to: Vec<NodeId>,
        data: MessageOrDiskPayload,
    },
}

impl SentenceWithLogMarks {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            marks: Vec::new(),
        }
    }

    /// Marks the indices of the first and the last of `entries` in the logs of `servers`, whether
    /// those logs have the entries or not.
    pub(super) fn with_log_marks(mut self, servers: &[NodeId], entries: &[CourseLogEntry]) -> Self {
        // The ends identify a long run of entries, and the logs have no room for more marks.
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else {
            return self;
        };

        for index in [first.position.index, last.position.index] {
            for &server in servers {
                self.marks.push(LogMark { server, index });
            }
        }
        self
    }

    /// Joins the texts with spaces, and keeps all marks.
    pub(super) fn join(sentences: impl IntoIterator<Item = Self>) -> Self {
        let mut texts = Vec::new();
        let mut marks = Vec::new();
        for sentence in sentences {
            texts.push(sentence.text);
            marks.extend(sentence.marks);
        }

        Self {
            text: texts.join(" "),
            marks,
        }
    }
}

/// Describes the last move, in the order of its events. Drops the least important sentences until
/// `fits` accepts the text.
///
/// If `awaits_move` is true, the report also says what matters for the learner's next move.
pub(crate) fn build_move_report(
    guarantee: RaftGuarantee,
    last_move: LevelMove,
    turn: &LevelTurn,
    awaits_move: bool,
    fits: impl Fn(&str) -> bool,
) -> SentenceWithLogMarks {
    let mut sentences = describe_events_with_importance(guarantee, turn);
    if awaits_move {
        let direct_effect = SentenceWithLogMarks::new(describe_direct_effect(last_move, &turn.cluster));
        sentences.insert(0, (SentenceImportance::Filler, direct_effect));

        if let Some(sentence) = explain_missing_election(last_move, &turn.cluster) {
            sentences.push((SentenceImportance::Minor, sentence));
        }
        if let Some(sentence) = explain_unrepaired_logs(turn) {
            sentences.push((SentenceImportance::Major, sentence));
        }
        if let Some(sentence) = describe_pending_saves_and_messages(guarantee, turn) {
            sentences.push((SentenceImportance::Timing, sentence));
        }
    }
    drop_needless_filler(&mut sentences);

    loop {
        let report = SentenceWithLogMarks::join(sentences.iter().map(|(_, sentence)| sentence.clone()));

        // Of equally unimportant sentences, `max_by_key` chooses the last one.
        let least_important = sentences
            .iter()
            .enumerate()
            .max_by_key(|(_, (importance, _))| *importance);
        let Some((least_important_index, _)) = least_important else {
            return report;
        };

        if sentences.len() <= SENTENCE_LIMIT && fits(&report.text) {
            return report;
        }
        sentences.remove(least_important_index);
    }
}

/// Drops the filler if there is a decisive sentence, or at least two sentences that are not filler.
fn drop_needless_filler(sentences: &mut Vec<(SentenceImportance, SentenceWithLogMarks)>) {
    let has_decisive_sentence = sentences
        .iter()
        .any(|(importance, _)| *importance == SentenceImportance::Decisive);
    let non_filler_count = sentences
        .iter()
        .filter(|(importance, _)| *importance != SentenceImportance::Filler)
        .count();

    if has_decisive_sentence || non_filler_count > 1 {
        sentences.retain(|(importance, _)| *importance != SentenceImportance::Filler);
    }
}

/// Describes the most important event of the last move, or the move itself if it had no event.
pub(super) fn describe_main_event(
    guarantee: RaftGuarantee,
    last_move: LevelMove,
    turn: &LevelTurn,
) -> SentenceWithLogMarks {
    let most_important = describe_events_with_importance(guarantee, turn)
        .into_iter()
        .min_by_key(|(importance, _)| *importance);
    match most_important {
        Some((_, sentence)) => sentence,
        None => SentenceWithLogMarks::new(describe_direct_effect(last_move, &turn.cluster)),
    }
}

/// Returns a sentence for each event of the last move that is worth reporting, in their order.
fn describe_events_with_importance(
    guarantee: RaftGuarantee,
    turn: &LevelTurn,
) -> Vec<(SentenceImportance, SentenceWithLogMarks)> {
    let events = turn.journal.last_move_events();
    let main_election = find_main_election(turn);

    let mut sentences = Vec::new();
    for event in events {
        let is_redundant = match event {
            TurnEvent::Election(election) => Some(election) != main_election,
            // The same data can be lost on several links. Only its first loss is reported.
            TurnEvent::MessageLost { data, .. } => find_first_loss(data, events) != Some(event),
            // The sentence about a deletion already names the entry that has arrived.
            TurnEvent::Copied {
                followers, entries, ..
            } => followers
                .iter()
                .all(|follower| has_overwritten_entries(*follower, entries, events)),
            _ => false,
        };

        if !is_redundant && let Some(importance) = rate_importance(guarantee, event) {
            sentences.push((importance, describe_event(event, turn)));
        }
    }
    sentences
}

/// Returns the most complete election of the last move. Timers that expire by themselves start many
/// elections, and only this one is reported.
fn find_main_election(turn: &LevelTurn) -> Option<&ElectionAttempt> {
    let is_decided =
        |exchange: &&VoteExchange| exchange.reply.is_some() || exchange.unreachable_reason().is_some();
    turn.journal.last_move_elections().max_by_key(|election| {
        let decided_votes = election.exchanges.values().filter(is_decided).count();
        (election.is_won, decided_votes)
    })
}

/// Returns the first event in which a message with this content is lost.
fn find_first_loss<'e>(content: &MessageOrDiskPayload, events: &'e [TurnEvent]) -> Option<&'e TurnEvent> {
    events
        .iter()
        .find(|event| matches!(event, TurnEvent::MessageLost { data, .. } if data == content))
}

/// True if `server` has deleted entries of its log to make room for one of `new_entries`.
fn has_overwritten_entries(server: NodeId, new_entries: &[CourseLogEntry], events: &[TurnEvent]) -> bool {
    events.iter().any(|event| match event {
        TurnEvent::Deleted {
            follower,
            replacement: Some(replacement),
            ..
        } => *follower == server && new_entries.contains(replacement),
        _ => false,
    })
}

/// Returns how much an event matters for breaking the guarantee, or `None` if it is irrelevant.
fn rate_importance(guarantee: RaftGuarantee, event: &TurnEvent) -> Option<SentenceImportance> {
    let is_about_votes = guarantee == RaftGuarantee::OneLeader;
    Some(match event {
        TurnEvent::Stopped { data, .. } | TurnEvent::Saved { data, .. } => match data {
            MessageOrDiskPayload::Vote(_) if !is_about_votes => return None,
            MessageOrDiskPayload::Entries(_) if is_about_votes => SentenceImportance::Filler,
            _ => SentenceImportance::Decisive,
        },

        TurnEvent::Copied {
            arrival: EntryArrivalKind::Resent | EntryArrivalKind::AfterLeaderStopped,
            ..
        }
        | TurnEvent::Deleted { .. }
        | TurnEvent::Unstuck { .. }
        | TurnEvent::DiskFull { .. }
        | TurnEvent::Election(_)
        | TurnEvent::Confirmed { .. } => SentenceImportance::Decisive,
        TurnEvent::RequestEnded { request, .. } if harm::is_read(request) => SentenceImportance::Decisive,

        TurnEvent::Copied { entries, .. } if !entries.iter().any(|entry| entry.has_effect) => {
            SentenceImportance::Minor
        }
        TurnEvent::MessageLost {
            data: MessageOrDiskPayload::Confirmation(_),
            ..
        } => SentenceImportance::Minor,

        TurnEvent::Copied { .. }
        | TurnEvent::MessageLost { .. }
        | TurnEvent::Missed { .. }
        | TurnEvent::SnapshotInstalled { .. }
        | TurnEvent::RequestEnded { .. }
        | TurnEvent::SteppedDown { .. }
        | TurnEvent::Rejoined { .. } => SentenceImportance::Major,
    })
}

/// Returns the sentence for an event, e.g. `S3 is down, so it missed x=2.`
fn describe_event(event: &TurnEvent, turn: &LevelTurn) -> SentenceWithLogMarks {
    match event {
        TurnEvent::Copied {
            leader,
            followers,
            entries,
            arrival,
        } => describe_copied_entries(*leader, followers, entries, *arrival),
        TurnEvent::Missed { entry, servers } => describe_missed_write(entry, servers),
        TurnEvent::Unstuck { to, loss: None } => {
            SentenceWithLogMarks::new(format!("The stuck message has reached {to}."))
        }
        TurnEvent::Unstuck {
            to,
            loss: Some(reason),
        } => {
            let cause = describe_unreachable_servers(&[(*to, *reason)]).concat();
            SentenceWithLogMarks::new(format!("The stuck message is lost, because {cause}."))
        }
        TurnEvent::MessageLost {
            from,
            to,
            data,
            reason,
        } => describe_lost_message(*from, *to, data, *reason),
        TurnEvent::Deleted {
            leader,
            follower,
            entries,
            replacement,
        } => {
            let deleted = summarize_entries(entries);
            let text = match replacement {
                Some(entry) => {
                    format!("{leader} sent {entry} to {follower}, which deleted {deleted} for it.")
                }
                None => format!("An old message of {leader} made {follower} delete {deleted}."),
            };
            SentenceWithLogMarks::new(text).with_log_marks(&[*follower], entries)
        }
        TurnEvent::SnapshotInstalled { leader, follower } => {
            SentenceWithLogMarks::new(format!("{leader} sent {follower} a snapshot."))
        }
        TurnEvent::Saved { server, data } => {
            let text = format!("{server} has now saved {}.", data.describe("its"));
            SentenceWithLogMarks::new(text).with_log_marks(&[*server], data.entries())
        }
        TurnEvent::Stopped {
            server,
            data,
            outcome,
        } => describe_data_after_stop(*server, data, *outcome),
        TurnEvent::DiskFull { server } => {
            SentenceWithLogMarks::new(format!("The log filled {server}'s disk, so {server} stopped."))
        }
        TurnEvent::Confirmed {
            leader,
            entry,
            acknowledged_by,
        } => describe_confirmed_write(*leader, entry, acknowledged_by.as_deref(), turn),
        TurnEvent::RequestEnded { server, request } => {
            SentenceWithLogMarks::new(describe_ended_request(*server, request))
        }
        TurnEvent::Election(election) if election.is_won => {
            SentenceWithLogMarks::new(describe_won_election(election))
        }
        TurnEvent::Election(election) => describe_election_not_won(election, turn),
        TurnEvent::SteppedDown { leader, from, term } => SentenceWithLogMarks::new(format!(
            "{leader} heard of term {term} from {from}, and stepped down."
        )),
        TurnEvent::Rejoined { server } => SentenceWithLogMarks::new(format!(
            "Only one server can be cut off at a time, so {server} is connected again."
        )),
    }
}

/// Returns e.g. `S2 and S3 are down, so they missed x=2.`
fn describe_missed_write(
    entry: &CourseLogEntry,
    servers: &[(NodeId, UnreachableReason)],
) -> SentenceWithLogMarks {
    let reasons = join_with_and(describe_unreachable_servers(servers));
    let pronoun = choose_form(servers.len(), "it", "they");
    let text = format!("{reasons}, so {pronoun} missed {entry}.");

    let ids: Vec<NodeId> = servers.iter().map(|(id, _)| *id).collect();
    SentenceWithLogMarks::new(text).with_log_marks(&ids, from_ref(entry))
}

/// Returns e.g. `The cut stopped x=2 on its way to S3.`
fn describe_lost_message(
    from: NodeId,
    to: NodeId,
    data: &MessageOrDiskPayload,
    reason: UnreachableReason,
) -> SentenceWithLogMarks {
    let content = data.describe(&format!("{from}'s"));
    let text = if reason == UnreachableReason::Down {
        format!("{to} stopped before {content} arrived.")
    } else {
        format!("The cut stopped {content} on its way to {to}.")
    };
    SentenceWithLogMarks::new(text).with_log_marks(&[to], data.entries())
}

/// Returns e.g. `S2 had not saved x=2, so the power failure erased it.`
fn describe_data_after_stop(
    server: NodeId,
    data: &MessageOrDiskPayload,
    outcome: UnsavedDataOutcome,
) -> SentenceWithLogMarks {
    let content = data.describe("its");
    let text = match outcome {
        UnsavedDataOutcome::Erased => {
            format!("{server} had not saved {content}, so the power failure erased it.")
        }
        UnsavedDataOutcome::SavedInTime => {
            format!("{server} had saved {content} before its power failed.")
        }
        UnsavedDataOutcome::SavedAfterCrash => {
            format!("A crash does not stop the disk, so {server} still saved {content}.")
        }
    };
    SentenceWithLogMarks::new(text).with_log_marks(&[server], data.entries())
}

/// Returns e.g. `S2 confirmed x=2, so S1 committed it and said “ok”.` `acknowledged_by` is `None`
/// if a later leader has committed the entry.
fn describe_confirmed_write(
    leader: NodeId,
    entry: &CourseLogEntry,
    acknowledged_by: Option<&[NodeId]>,
    turn: &LevelTurn,
) -> SentenceWithLogMarks {
    // The answer to a write in a session is the new value of `x`, not “ok”.
    let uses_session = turn.requests.iter().any(|request| request.serial.is_some());
    let answered = if uses_session { "answered" } else { "said “ok”" };

    let text = match acknowledged_by {
        None => format!("{leader} learned that {entry} is committed, and {answered}."),
        Some([]) => {
            format!("{leader} committed {entry} and {answered}, though no other server had confirmed it.")
        }
        Some(followers) => format!(
            "{} confirmed {entry}, so {leader} committed it and {answered}.",
            join_with_and(followers)
        ),
    };

    let mut marked_servers = vec![leader];
    marked_servers.extend_from_slice(acknowledged_by.unwrap_or_default());
    SentenceWithLogMarks::new(text).with_log_marks(&marked_servers, from_ref(entry))
}

/// Returns e.g. `S1 sent x=2 to S2 and S3.`
fn describe_copied_entries(
    leader: NodeId,
    followers: &[NodeId],
    entries: &[CourseLogEntry],
    arrival: EntryArrivalKind,
) -> SentenceWithLogMarks {
    let content = summarize_entries(entries);
    let receivers = join_with_and(followers);

    let text = match arrival {
        EntryArrivalKind::Ordinary => format!("{leader} sent {content} to {receivers}."),
        EntryArrivalKind::Resent => {
            let receivers_have = join_with_verb(followers, "has", "have");
            let pronoun = choose_form(entries.len(), "it", "them");
            format!("{leader} sent {content} to {receivers} again, so {receivers_have} {pronoun} back.")
        }
        EntryArrivalKind::AfterLeaderStopped => format!(
            "{} had left {leader} before it stopped, and still reached {receivers}.",
            capitalize_article(&content)
        ),
    };
    SentenceWithLogMarks::new(text).with_log_marks(followers, entries)
}

/// Returns e.g. `S1 answered the read: x is 1.` The request must not be a confirmed write.
fn describe_ended_request(server: NodeId, client_request: &ClientBar) -> String {
    let name = request::describe_request(client_request);
    match client_request.end {
        BarEnd::Answered { .. } => format!(
            "{server} answered the read: {}.",
            request::describe_outcome(client_request)
        ),
        BarEnd::Refused(_) if harm::is_read(client_request) => format!("{server} refused the read."),
        BarEnd::Refused(_) => format!("{server} told the client that {name} has failed."),
        BarEnd::Unknown(_) | BarEnd::Waiting => {
            format!("The client gets no answer to {name} from {server}.")
        }
    }
}

/// Returns e.g. `S2 won term 3 with the votes of S1 and S3.`
fn describe_won_election(election: &ElectionAttempt) -> String {
    let ElectionAttempt { candidate, term, .. } = *election;
    let supporters = election.supporters();
    let votes = choose_form(supporters.len(), "vote", "votes");
    format!(
        "{candidate} won term {term} with the {votes} of {}.",
        join_with_and(supporters)
    )
}

/// Describes a failed or unfinished election, e.g.
/// `S2 has too few votes in term 2: S1 is out of reach, and S3 has voted for S1.`
fn describe_election_not_won(election: &ElectionAttempt, turn: &LevelTurn) -> SentenceWithLogMarks {
    let ElectionAttempt { candidate, term, .. } = *election;

    // First name the voters that took no part.
    let absent_voters: Vec<(NodeId, UnreachableReason)> = election
        .exchanges
        .iter()
        .filter_map(|(voter, exchange)| Some((*voter, exchange.unreachable_reason()?)))
        .collect();
    let mut reasons = describe_unreachable_servers(&absent_voters);

    // Then name the voters that ignored or refused the request.
    let mut marks = Vec::new();
    for (&voter, exchange) in &election.exchanges {
        match exchange.reply {
            None
            | Some(
                VoterDecision::Granted
                | VoterDecision::Refused(VoteRefusal::StaleTerm { .. } | VoteRefusal::Quiet(_)),
            ) => {}
            Some(VoterDecision::Ignored) => reasons.push(format!("{voter} ignores that higher term")),
            Some(VoterDecision::Refused(VoteRefusal::AlreadyVoted { vote })) if vote == voter => {
                reasons.push(format!("{voter} has voted for itself"));
            }
            Some(VoterDecision::Refused(VoteRefusal::AlreadyVoted { vote })) => {
                reasons.push(format!("{voter} has voted for {vote}"));
            }
            Some(VoterDecision::Refused(VoteRefusal::LogBehind {
                own: voter_log_end, ..
            })) => {
                let reason = describe_more_up_to_date_log(voter, voter_log_end, candidate, turn);
                reasons.push(reason.text);
                marks.extend(reason.marks);
            }
        }
    }

    let text = if reasons.is_empty() {
        format!("{candidate} asks for votes in term {term}.")
    } else {
        format!(
            "{candidate} has too few votes in term {term}: {}.",
            reasons.join(", and ")
        )
    };
    SentenceWithLogMarks { text, marks }
}

/// Returns a clause such as `S3's log is more up-to-date with the no-op of term 2`, and marks the
/// voter's last entry. `voter_log_end` is the end of the voter's log when it refused its vote.
fn describe_more_up_to_date_log(
    voter: NodeId,
    voter_log_end: LogPosition,
    candidate: NodeId,
    turn: &LevelTurn,
) -> SentenceWithLogMarks {
    // A snapshot can have replaced the voter's last entry.
    let index = voter_log_end.index;
    let entry_at_index = turn
        .cluster
        .node(voter)
        .and_then(|node| CourseLogEntry::from_log_at(node, index));
    let Some(last_entry) = entry_at_index.filter(|entry| entry.position == voter_log_end) else {
        return SentenceWithLogMarks::new(format!("{voter}'s log is more up-to-date"));
    };

    let text = match turn.journal.find_entry_that_put_voter_ahead(voter, candidate) {
        Some((move_number, entry)) if move_number < turn.journal.move_count() => {
            format!("{voter}'s log is more up-to-date since it got {entry} in move {move_number}")
        }
        Some((_, entry)) => format!("{voter}'s log is more up-to-date, as {entry} arrived first"),
        None => format!("{voter}'s log is more up-to-date with {last_entry}"),
    };
    SentenceWithLogMarks {
        text,
        marks: vec![LogMark { server: voter, index }],
    }
}

/// Says what the move itself has done, e.g. `S1 is down, but keeps its log.`
fn describe_direct_effect(level_move: LevelMove, cluster: &ClusterView) -> String {
    let LevelMove { tool, server } = level_move;
    let is_leader = harm::is_leader(server, cluster);
    let is_up = cluster.node(server).is_some_and(NodeView::is_up);

    match tool {
        Tool::Write if is_leader => format!("{server} has put the write into its log."),
        Tool::Write => format!("{server} has got the write."),
        Tool::Read => format!("{server} has got the read."),
        Tool::Crash | Tool::CutPower => format!("{server} is down, but keeps its log."),
        Tool::Restart if is_up => format!("{server} runs again, with the log that it had kept."),
        Tool::Restart => format!("{server} has started, and has stopped again."),
        Tool::Timer => format!("The timer of {server} has run out."),
        Tool::CutOff if is_leader => format!("{server} is cut off, but still thinks that it leads."),
        Tool::CutOff => format!("{server} is cut off, so no message reaches it."),
        Tool::Repair => "All links work again.".to_owned(),
        Tool::Deliver => "The stuck message has left.".to_owned(),
    }
}

/// Says that the learner must start an election, if there is no leader and no timer will expire.
///
/// The learner may not expect that, because in the core lessons an election follows by itself.
fn explain_missing_election(last_move: LevelMove, cluster: &ClusterView) -> Option<SentenceWithLogMarks> {
    let has_just_used_timer = last_move.tool == Tool::Timer;
    let has_leader = !cluster.leaders().is_empty();
    if has_just_used_timer || has_leader || !has_long_election_timeouts(cluster) {
        return None;
    }

    let can_campaign = |node: &NodeView| Tool::Timer.reason_unusable(node.id, cluster).is_none();
    if !cluster.nodes.iter().any(can_campaign) {
        return None;
    }
    Some(SentenceWithLogMarks::new(
        "No server leads, and here only “Timer” starts an election.",
    ))
}

/// Says that rare heartbeats keep the leader from noticing what its reachable followers lack.
///
/// The learner may not expect that, because in the core lessons the next heartbeat comes soon.
fn explain_unrepaired_logs(turn: &LevelTurn) -> Option<SentenceWithLogMarks> {
    let cluster = &turn.cluster;
    if !has_rare_heartbeats(cluster) {
        return None;
    }
    let leader = cluster.current_leader()?;

    let outlook = ClusterOutlook::from_cluster(cluster);
    let unrepaired_followers = node_ids(cluster.nodes.iter().filter(|node| {
        let is_reachable = outlook.unreachable_reason(node.id, leader.id).is_none();
        is_reachable && node.log.last_position() != leader.log.last_position()
    }));
    if unrepaired_followers.is_empty() {
        return None;
    }

    let waiting_prefix = match harm::find_waiting_write(leader.id, &turn.requests) {
        Some(write) => format!("{} waits: ", write.words),
        None => String::new(),
    };
    Some(SentenceWithLogMarks::new(format!(
        "{waiting_prefix}{} has not yet noticed what {}, because in this level its heartbeats are {} seconds apart.",
        leader.id,
        join_with_verb(&unrepaired_followers, "lacks", "lack"),
        cluster.settings.heartbeat.as_secs()
    )))
}

/// Returns the disk writes and the messages that are unfinished at the end of a turn.
fn find_pending_saves_and_messages(guarantee: RaftGuarantee, turn: &LevelTurn) -> Vec<PreventableEvent> {
    let mut events = Vec::new();
    for node in turn.cluster.nodes.iter().filter(|node| node.is_up()) {
        if let Some(data) = find_unsaved_data(guarantee, node, turn) {
            events.push(PreventableEvent::Saving {
                server: node.id,
                data,
            });
        }
    }

    events.extend(find_effective_messages_in_flight(&turn.cluster));
    events
}

/// Returns a server's unsaved vote in a level about votes, and its unsaved entries in any other.
fn find_unsaved_data(
    guarantee: RaftGuarantee,
    node: &NodeView,
    turn: &LevelTurn,
) -> Option<MessageOrDiskPayload> {
    if guarantee == RaftGuarantee::OneLeader {
        let candidate = turn
            .journal
            .effect_extractor
            .unsaved_vote(node.id, turn.cluster.now)?;
        return Some(MessageOrDiskPayload::Vote(candidate));
    }

    let unsaved_entries: Vec<CourseLogEntry> = CourseLogEntry::iter_log(node)
        .filter(|entry| entry.position.index > node.durable)
        .collect();
    if unsaved_entries.is_empty() {
        return None;
    }
    Some(MessageOrDiskPayload::Entries(unsaved_entries))
}

/// Returns the messages in flight that will reach their receivers and change something there.
/// Messages with the same sender and content become one event.
fn find_effective_messages_in_flight(cluster: &ClusterView) -> Vec<PreventableEvent> {
    let outlook = ClusterOutlook::from_cluster(cluster);
    let mut events = Vec::new();

    for message in &cluster.messages {
        if message.whereabouts != Whereabouts::OnTheWire {
            continue;
        }
        let Some(content) = MessageOrDiskPayload::from_message(&message.envelope, cluster) else {
            continue;
        };
        let sender = message.envelope.from;
        let receiver = message.envelope.to;
        if outlook.unreachable_reason(receiver, sender).is_some() {
            continue;
        }

        let receivers_of_same_content = events.iter_mut().find_map(|event| match event {
            PreventableEvent::InFlight { from, to, data } if *from == sender && *data == content => Some(to),
            _ => None,
        });
        match receivers_of_same_content {
            Some(receivers) if receivers.contains(&receiver) => {}
            Some(receivers) => receivers.push(receiver),
            None => events.push(PreventableEvent::InFlight {
                from: sender,
                to: vec![receiver],
                data: content,
            }),
        }
    }
    events
}

/// Returns e.g. `Your next move comes before S2 has saved x=2, and before S3 gets x=2.`
fn describe_pending_saves_and_messages(
    guarantee: RaftGuarantee,
    turn: &LevelTurn,
) -> Option<SentenceWithLogMarks> {
    let mut sentence = SentenceWithLogMarks::default();
    let mut clauses = Vec::new();
    let mut confirmation_clauses = Vec::new();

    for event in find_pending_saves_and_messages(guarantee, turn) {
        match event {
            PreventableEvent::Saving { server, data } => {
                clauses.push(format!("{server} has saved {}", data.describe("its")));
                sentence = sentence.with_log_marks(&[server], data.entries());
            }
            PreventableEvent::InFlight {
                to,
                data: MessageOrDiskPayload::Confirmation(entry),
                ..
            } => confirmation_clauses.push(format!("{} hears that {entry} has arrived", join_with_and(to))),
            PreventableEvent::InFlight { from, to, data } => {
                let content = data.describe(&format!("{from}'s"));
                clauses.push(format!("{} {content}", join_with_verb(&to, "gets", "get")));
                sentence = sentence.with_log_marks(&to, data.entries());
            }
        }
    }

    // Several followers can confirm the same entry. Confirmations come last, so they are cut first.
    confirmation_clauses.dedup();
    clauses.extend(confirmation_clauses);
    clauses.truncate(PREVENTABLE_EVENT_LIMIT);
    if clauses.is_empty() {
        return None;
    }

    let opening = if turn.is_paused {
        "The game pauses here, so your"
    } else {
        "Your"
    };
    sentence.text = format!(
        "{opening} next move comes before {}.",
        clauses.join(", and before ")
    );
    Some(sentence)
}
