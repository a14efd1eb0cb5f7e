//! The report after a move: the news that matter most for the goal, and what the next move can still prevent.

#[cfg(test)]
mod tests;

use raft_consensus::VoteRefusal;
use raft_consensus::types::NodeId;
use raft_play_files::__private::RaftGuarantee;
use raft_simulator::__private::explain::{
    ClusterOutlook, ElectionAttempt, UnreachableReason, VoteExchange, VoterDecision,
};
use raft_simulator::playground::{BarEnd, ClientBar, ClusterView, NodeView, Whereabouts};

use super::game::{LevelMove, LevelTurn};
use super::harm;
use super::tools::{has_rare_heartbeats, timers_stand_still};
use super::turn_events::{EntryArrivalKind, MessageOrDiskPayload, TurnEvent, UnsavedDataOutcome};
use super::wording::{self, CourseLogEntry, capital, list, with_verb};
use crate::describe::decision::LogMark;
use crate::describe::request;
use crate::state::course::Tool;

/// Maximum number of sentences in a report.
const SENTENCES: usize = 3;

/// A sentence, with the places in the logs that it is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SentenceWithLogMarks {
    pub(super) text: String,
    pub(super) marks: Vec<LogMark>,
}

/// How much a sentence matters for the goal, most first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum SentenceImportance {
    /// It decides the attack.
    Decisive,
    /// It tells what the learner can still do.
    Timing,
    /// It changes what is possible.
    Major,
    /// It explains other news.
    Minor,
    /// It is told if there is nothing else.
    Filler,
}

/// Something that has begun, and that the next move can still prevent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PreventableEvent {
    Saving {
        server: NodeId,
        data: MessageOrDiskPayload,
    },
    Travelling {
        from: NodeId,
        to: Vec<NodeId>,
        data: MessageOrDiskPayload,
    },
}

impl SentenceWithLogMarks {
    pub(super) fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            marks: Vec::new(),
        }
    }

    /// Marks the places of entries in the logs of servers, whether they have them or not.
    pub(super) fn marking(mut self, servers: &[NodeId], entries: &[CourseLogEntry]) -> Self {
        // A long run is known by its ends, and the logs have no room for more.
        let ends = entries.first().into_iter().chain(entries.last());
        for index in ends.map(|entry| entry.position.index) {
            self.marks
                .extend(servers.iter().map(|&server| LogMark { server, index }));
        }
        self
    }

    pub(super) fn join(sentences: impl IntoIterator<Item = Self>) -> Self {
        let both = |mut first: Self, second: Self| {
            first.text = format!("{} {}", first.text, second.text);
            first.marks.extend(second.marks);
            first
        };
        sentences.into_iter().reduce(both).unwrap_or_default()
    }
}

/// Tells the last move, in the order of its events. It leaves out the least important ones until the text
/// `fits`. `is_open` is true if the learner makes the next move.
pub(super) fn of(
    guarantee: RaftGuarantee,
    made: LevelMove,
    turn: &LevelTurn,
    is_open: bool,
    fits: impl Fn(&str) -> bool,
) -> SentenceWithLogMarks {
    let mut told = weighed(guarantee, turn);
    if is_open {
        told.insert(
            0,
            (
                SentenceImportance::Filler,
                SentenceWithLogMarks::new(effect(made, &turn.seen)),
            ),
        );
        told.extend(leaderless(made, &turn.seen).map(|sentence| (SentenceImportance::Minor, sentence)));
        told.extend(unrepaired(turn).map(|sentence| (SentenceImportance::Major, sentence)));
        told.extend(timing(guarantee, turn).map(|sentence| (SentenceImportance::Timing, sentence)));
    }

    let has_news = told
        .iter()
        .any(|(importance, _)| *importance == SentenceImportance::Decisive);
    let is_full = has_news
        || told
            .iter()
            .filter(|(importance, _)| *importance < SentenceImportance::Filler)
            .count()
            > 1;
    told.retain(|(importance, _)| !is_full || *importance < SentenceImportance::Filler);
    loop {
        let report = SentenceWithLogMarks::join(told.iter().map(|(_, sentence)| sentence.clone()));
        let least = (0..told.len()).max_by_key(|place| told[*place].0);
        match least {
            Some(place) if told.len() > SENTENCES || !fits(&report.text) => drop(told.remove(place)),
            _ => return report,
        }
    }
}

/// Returns the one thing that has mattered most in the last move.
pub(super) fn gist(guarantee: RaftGuarantee, made: LevelMove, turn: &LevelTurn) -> SentenceWithLogMarks {
    let most = weighed(guarantee, turn)
        .into_iter()
        .min_by_key(|(importance, _)| *importance);
    most.map_or_else(
        || SentenceWithLogMarks::new(effect(made, &turn.seen)),
        |(_, sentence)| sentence,
    )
}

fn weighed(guarantee: RaftGuarantee, turn: &LevelTurn) -> Vec<(SentenceImportance, SentenceWithLogMarks)> {
    let news = turn.journal.latest();
    // Timers that run out by themselves start many elections. Only the most complete one is reported.
    let elections = news.iter().filter_map(|own| match own {
        TurnEvent::Election(election) => Some(election),
        _ => None,
    });
    let is_decided = |exchange: &&VoteExchange| exchange.reply.is_some() || exchange.absence().is_some();
    let chosen = elections.max_by_key(|election| {
        (
            election.is_won,
            election.exchanges.values().filter(is_decided).count(),
        )
    });

    let is_replacement = |id: &NodeId, entries: &[CourseLogEntry]| {
        news.iter().any(|own| {
            matches!(own, TurnEvent::Deleted { follower, replacement: Some(entry), .. } if follower == id && entries.contains(entry))
        })
    };
    let is_told = |own: &&TurnEvent| match own {
        TurnEvent::Election(election) => Some(election) == chosen,
        TurnEvent::Lost { data, .. } => {
            news.iter()
                .find(|other| matches!(other, TurnEvent::Lost { data: same, .. } if same == data))
                == Some(own)
        }
        // The sentence about a deletion tells what has arrived.
        TurnEvent::Copied {
            followers, entries, ..
        } => !followers.iter().all(|id| is_replacement(id, entries)),
        _ => true,
    };

    let told = news.iter().filter(is_told);
    told.filter_map(|own| Some((weight(guarantee, own)?, sentence(own, turn))))
        .collect()
}

/// Returns `None` for news that has nothing to do with the goal.
fn weight(guarantee: RaftGuarantee, event: &TurnEvent) -> Option<SentenceImportance> {
    let is_about_votes = guarantee == RaftGuarantee::OneLeader;
    Some(match event {
        TurnEvent::Stopped { data, .. } | TurnEvent::Saved { data, .. } => match (data, is_about_votes) {
            (MessageOrDiskPayload::Vote(_), false) => return None,
            (MessageOrDiskPayload::Entries(_), true) => SentenceImportance::Filler,
            _ => SentenceImportance::Decisive,
        },
        TurnEvent::Copied {
            how: EntryArrivalKind::Again | EntryArrivalKind::AfterStop,
            ..
        }
        | TurnEvent::Deleted { .. }
        | TurnEvent::Unstuck { .. }
        | TurnEvent::DiskFull { .. }
        | TurnEvent::Election(_)
        | TurnEvent::Confirmed { .. } => SentenceImportance::Decisive,
        TurnEvent::Ended { request, .. } if request.way.is_some() => SentenceImportance::Decisive,
        TurnEvent::Copied { entries, .. } if !entries.iter().any(|entry| entry.has_effect) => {
            SentenceImportance::Minor
        }
        TurnEvent::Lost {
            data: MessageOrDiskPayload::Confirmation(_),
            ..
        } => SentenceImportance::Minor,
        TurnEvent::Copied { .. }
        | TurnEvent::Lost { .. }
        | TurnEvent::Missed { .. }
        | TurnEvent::Installed { .. }
        | TurnEvent::Ended { .. }
        | TurnEvent::GaveWay { .. }
        | TurnEvent::Rejoined { .. } => SentenceImportance::Major,
    })
}

fn sentence(event: &TurnEvent, turn: &LevelTurn) -> SentenceWithLogMarks {
    match event {
        TurnEvent::Copied {
            leader,
            followers,
            entries,
            how,
        } => copied(*leader, followers, entries, *how),
        TurnEvent::Missed { entry, servers } => {
            let reasons = list(wording::absences(servers));
            let ids: Vec<NodeId> = servers.iter().map(|(id, _)| *id).collect();
            let subject = if ids.len() == 1 { "it" } else { "they" };
            SentenceWithLogMarks::new(format!("{reasons}, so {subject} missed {entry}."))
                .marking(&ids, std::slice::from_ref(entry))
        }
        TurnEvent::Unstuck { to, loss } => SentenceWithLogMarks::new(match loss {
            Some(why) => format!(
                "The stuck message is lost, because {}.",
                wording::absences(&[(*to, *why)]).concat()
            ),
            None => format!("The stuck message has reached {to}."),
        }),
        TurnEvent::Lost { from, to, data, why } => {
            let what = data.words(&format!("{from}'s"));
            SentenceWithLogMarks::new(if *why == UnreachableReason::Down {
                format!("{to} stopped before {what} arrived.")
            } else {
                format!("The cut stopped {what} on its way to {to}.")
            })
            .marking(&[*to], data.entries())
        }
        TurnEvent::Deleted {
            leader,
            follower,
            entries,
            replacement,
        } => {
            let deleted = wording::entries(entries);
            SentenceWithLogMarks::new(match replacement {
                Some(entry) => {
                    format!("{leader} sent {entry} to {follower}, which deleted {deleted} for it.")
                }
                None => format!("An old message of {leader} made {follower} delete {deleted}."),
            })
            .marking(&[*follower], entries)
        }
        TurnEvent::Installed { leader, follower } => {
            SentenceWithLogMarks::new(format!("{leader} sent {follower} a snapshot."))
        }
        TurnEvent::Saved { server, data } => {
            SentenceWithLogMarks::new(format!("{server} has now saved {}.", data.words("its")))
                .marking(&[*server], data.entries())
        }
        TurnEvent::Stopped { server, data, effect } => {
            let what = data.words("its");
            SentenceWithLogMarks::new(match effect {
                UnsavedDataOutcome::Erased => {
                    format!("{server} had not saved {what}, so the power failure erased it.")
                }
                UnsavedDataOutcome::SavedInTime => {
                    format!("{server} had saved {what} before its power failed.")
                }
                UnsavedDataOutcome::SavedAfterCrash => {
                    format!("A crash does not stop the disk, so {server} still saved {what}.")
                }
            })
            .marking(&[*server], data.entries())
        }
        TurnEvent::DiskFull { server } => {
            SentenceWithLogMarks::new(format!("The log filled {server}'s disk, so {server} stopped."))
        }
        TurnEvent::Confirmed { leader, entry, by } => confirmed(*leader, entry, by.as_deref(), turn),
        TurnEvent::Ended { server, request } => SentenceWithLogMarks::new(ended(*server, request)),
        TurnEvent::Election(own) => election(own, turn),
        TurnEvent::GaveWay { leader, from, term } => SentenceWithLogMarks::new(format!(
            "{leader} heard of term {term} from {from}, and stepped down."
        )),
        TurnEvent::Rejoined { server } => SentenceWithLogMarks::new(format!(
            "Only one server can be cut off at a time, so {server} is connected again."
        )),
    }
}

fn confirmed(
    leader: NodeId,
    entry: &CourseLogEntry,
    by: Option<&[NodeId]>,
    turn: &LevelTurn,
) -> SentenceWithLogMarks {
    // The answer to a numbered write is the new value of x.
    let is_numbered = turn.requests.iter().any(|bar| bar.serial.is_some());
    let answers = if is_numbered { "answered" } else { "said “ok”" };

    SentenceWithLogMarks::new(match by {
        None => format!("{leader} learned that {entry} is committed, and {answers}."),
        Some([]) => {
            format!("{leader} committed {entry} and {answers}, though no other server had confirmed it.")
        }
        Some(by) => format!(
            "{} confirmed {entry}, so {leader} committed it and {answers}.",
            list(by)
        ),
    })
    .marking(
        &[&[leader], by.unwrap_or_default()].concat(),
        std::slice::from_ref(entry),
    )
}

fn copied(
    leader: NodeId,
    followers: &[NodeId],
    entries: &[CourseLogEntry],
    how: EntryArrivalKind,
) -> SentenceWithLogMarks {
    let (what, receivers) = (wording::entries(entries), list(followers));
    let pronoun = if entries.len() == 1 { "it" } else { "them" };
    SentenceWithLogMarks::new(match how {
        EntryArrivalKind::Ordinary => format!("{leader} sent {what} to {receivers}."),
        EntryArrivalKind::Again => {
            let have = with_verb(followers, "has", "have");
            format!("{leader} sent {what} to {receivers} again, so {have} {pronoun} back.")
        }
        EntryArrivalKind::AfterStop => format!(
            "{} had left {leader} before it stopped, and still reached {receivers}.",
            capital(&what)
        ),
    })
    .marking(followers, entries)
}

fn ended(server: NodeId, bar: &ClientBar) -> String {
    let sent = request::sent(bar);
    match (&bar.end, bar.way) {
        (BarEnd::Answered { .. }, _) => format!("{server} answered the read: {}.", request::outcome(bar)),
        (BarEnd::Refused(_), Some(_)) => format!("{server} refused the read."),
        (BarEnd::Refused(_), None) => format!("{server} told the client that {sent} has failed."),
        (BarEnd::Unknown(_) | BarEnd::Waiting, _) => {
            format!("The client gets no answer to {sent} from {server}.")
        }
    }
}

fn election(election: &ElectionAttempt, LevelTurn { journal, seen, .. }: &LevelTurn) -> SentenceWithLogMarks {
    let ElectionAttempt { candidate, term, .. } = *election;
    if election.is_won {
        let supporters = election.supporters();
        let votes = if supporters.len() == 1 { "vote" } else { "votes" };
        return SentenceWithLogMarks::new(format!(
            "{candidate} won term {term} with the {votes} of {}.",
            list(supporters)
        ));
    }

    let mut marks = Vec::new();
    let absent = election
        .exchanges
        .iter()
        .filter_map(|(id, exchange)| Some((*id, exchange.absence()?)));
    let mut reasons = wording::absences(&absent.collect::<Vec<_>>());
    for (&voter, exchange) in &election.exchanges {
        let refusal = match exchange.reply {
            None | Some(VoterDecision::Granted) => continue,
            Some(VoterDecision::Ignored) => None,
            Some(VoterDecision::Refused(refusal)) => Some(refusal),
        };
        reasons.push(match refusal {
            Some(VoteRefusal::StaleTerm { .. } | VoteRefusal::Quiet(_)) => continue,
            None => format!("{voter} ignores that higher term"),
            Some(VoteRefusal::AlreadyVoted { vote }) if vote == voter => {
                format!("{voter} has voted for itself")
            }
            Some(VoteRefusal::AlreadyVoted { vote }) => format!("{voter} has voted for {vote}"),
            Some(VoteRefusal::LogBehind { own, .. }) => {
                // A snapshot can have replaced the voter's last entry.
                let last = seen
                    .node(voter)
                    .and_then(|node| CourseLogEntry::at(node, own.index));
                let Some(entry) = last.filter(|entry| entry.position == own) else {
                    reasons.push(format!("{voter}'s log is more up-to-date"));
                    continue;
                };

                let index = entry.position.index;
                marks.push(LogMark { server: voter, index });
                match journal.overtaking(voter, candidate) {
                    Some((number, first)) if number < journal.moves() => {
                        format!("{voter}'s log is more up-to-date since it got {first} in move {number}")
                    }
                    Some((_, first)) => format!("{voter}'s log is more up-to-date, as {first} arrived first"),
                    None => format!("{voter}'s log is more up-to-date with {entry}"),
                }
            }
        });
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

/// Says what the move itself has done.
fn effect(LevelMove { tool, id }: LevelMove, seen: &ClusterView) -> String {
    let leads = seen.leaders().iter().any(|leader| leader.id == id);
    let is_up = seen.node(id).is_some_and(NodeView::is_up);
    match tool {
        Tool::Write if leads => format!("{id} has put the write into its log."),
        Tool::Write => format!("{id} has got the write."),
        Tool::Read => format!("{id} has got the read."),
        Tool::Crash | Tool::CutPower => format!("{id} is down, but keeps its log."),
        Tool::Restart if is_up => format!("{id} runs again, with the log that it had kept."),
        Tool::Restart => format!("{id} has started, and has stopped again."),
        Tool::Timer => format!("The timer of {id} has run out."),
        Tool::CutOff if leads => format!("{id} is cut off, but still thinks that it leads."),
        Tool::CutOff => format!("{id} is cut off, so no message reaches it."),
        Tool::Repair => "All links work again.".to_owned(),
        Tool::Deliver => "The stuck message has left.".to_owned(),
    }
}

/// In the core, an election would follow by itself.
fn leaderless(made: LevelMove, seen: &ClusterView) -> Option<SentenceWithLogMarks> {
    let can_ask = |node: &NodeView| Tool::Timer.obstacle(node.id, seen).is_none();
    let waits = made.tool != Tool::Timer
        && seen.nodes.iter().any(can_ask)
        && seen.leaders().is_empty()
        && timers_stand_still(seen);
    waits.then(|| SentenceWithLogMarks::new("No server leads, and here only “Timer” starts an election."))
}

/// In the core, the next heartbeat would show the leader what its followers lack.
fn unrepaired(turn: &LevelTurn) -> Option<SentenceWithLogMarks> {
    let seen = &turn.seen;
    let leader = seen.current_leader().filter(|_| has_rare_heartbeats(seen))?;
    let is_behind = |node: &&NodeView| {
        ClusterOutlook::of(seen).absence(node.id, leader.id).is_none()
            && node.log.last_position() != leader.log.last_position()
    };
    let behind: Vec<NodeId> = seen.nodes.iter().filter(is_behind).map(|node| node.id).collect();
    if behind.is_empty() {
        return None;
    }

    let waiting = harm::waiting_at(leader.id, &turn.requests).map(|write| format!("{} waits: ", write.words));
    Some(SentenceWithLogMarks::new(format!(
        "{}{} has not yet noticed what {}, because in this level its heartbeats are {} seconds apart.",
        waiting.unwrap_or_default(),
        leader.id,
        with_verb(&behind, "lacks", "lack"),
        seen.settings.heartbeat.as_secs()
    )))
}

/// Returns the writes to disks and the messages that are unfinished.
pub(super) fn pending(guarantee: RaftGuarantee, turn: &LevelTurn) -> Vec<PreventableEvent> {
    let seen = &turn.seen;
    let mut pending = Vec::new();
    for node in seen.nodes.iter().filter(|node| node.is_up()) {
        let data = if guarantee == RaftGuarantee::OneLeader {
            turn.journal
                .finder
                .unsaved_vote(node.id, seen.now)
                .map(MessageOrDiskPayload::Vote)
        } else {
            let unsaved: Vec<CourseLogEntry> = CourseLogEntry::all_of(node)
                .filter(|own| own.position.index > node.durable)
                .collect();
            (!unsaved.is_empty()).then_some(MessageOrDiskPayload::Entries(unsaved))
        };
        pending.extend(data.map(|data| PreventableEvent::Saving {
            server: node.id,
            data,
        }));
    }

    for message in seen
        .messages
        .iter()
        .filter(|own| own.whereabouts == Whereabouts::OnTheWire)
    {
        let (sender, receiver) = (message.envelope.from, message.envelope.to);
        let Some(own) = MessageOrDiskPayload::of(&message.envelope, seen)
            .filter(|_| ClusterOutlook::of(seen).absence(receiver, sender).is_none())
        else {
            continue;
        };
        let alike = pending.iter_mut().find_map(|other| match other {
            PreventableEvent::Travelling { from, to, data } if *from == sender && *data == own => Some(to),
            _ => None,
        });
        match alike {
            Some(to) if to.contains(&receiver) => {}
            Some(to) => to.push(receiver),
            None => pending.push(PreventableEvent::Travelling {
                from: sender,
                to: vec![receiver],
                data: own,
            }),
        }
    }
    pending
}

fn timing(guarantee: RaftGuarantee, turn: &LevelTurn) -> Option<SentenceWithLogMarks> {
    let mut told = SentenceWithLogMarks::default();
    let mut clauses = Vec::new();
    let mut confirmations = Vec::new();
    for own in pending(guarantee, turn) {
        match own {
            PreventableEvent::Saving { server, data } => {
                clauses.push(format!("{server} has saved {}", data.words("its")));
                told = told.marking(&[server], data.entries());
            }
            PreventableEvent::Travelling {
                to,
                data: MessageOrDiskPayload::Confirmation(entry),
                ..
            } => confirmations.push(format!("{} hears that {entry} has arrived", list(to))),
            PreventableEvent::Travelling { from, to, data } => {
                let what = data.words(&format!("{from}'s"));
                clauses.push(format!("{} {what}", with_verb(&to, "gets", "get")));
                told = told.marking(&to, data.entries());
            }
        }
    }

    confirmations.dedup();
    clauses.extend(confirmations);
    clauses.truncate(2);
    let lead = if turn.is_paused {
        "The game pauses here, so your"
    } else {
        "Your"
    };
    told.text = format!("{lead} next move comes before {}.", clauses.join(", and before "));
    (!clauses.is_empty()).then_some(told)
}
