//! The report after a move: the news that matter most for the goal, and what the next move can still prevent.

#[cfg(test)]
mod tests;

use raft_consensus::VoteRefusal;
use raft_consensus::types::NodeId;
use raft_play_files::__private::Promise;
use raft_simulator::__private::explain::{Absence, Ballot, Election, Outlook, Reply};
use raft_simulator::playground::{BarEnd, ClientBar, NodeView, Snapshot, Whereabouts};

use super::game::{Move, Turn};
use super::harm;
use super::news::{Arrival, Cargo, Fate, News};
use super::tools::{has_rare_heartbeats, timers_stand_still};
use super::wording::{self, Named, capital, list, with_verb};
use crate::describe::deciding::Mark;
use crate::describe::request;
use crate::state::course::Tool;

/// Maximum number of sentences in a report.
const SENTENCES: usize = 3;

/// A sentence, with the places in the logs that it is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Sentence {
    pub(super) text: String,
    pub(super) marks: Vec<Mark>,
}

/// How much a sentence matters for the goal, most first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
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
pub(super) enum Pending {
    Saving {
        server: NodeId,
        cargo: Cargo,
    },
    Travelling {
        from: NodeId,
        to: Vec<NodeId>,
        cargo: Cargo,
    },
}

impl Sentence {
    pub(super) fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            marks: Vec::new(),
        }
    }

    /// Marks the places of entries in the logs of servers, whether they have them or not.
    pub(super) fn marking(mut self, servers: &[NodeId], entries: &[Named]) -> Self {
        // A long run is known by its ends, and the logs have no room for more.
        let ends = entries.first().into_iter().chain(entries.last());
        for index in ends.map(|entry| entry.position.index) {
            self.marks
                .extend(servers.iter().map(|&server| Mark { server, index }));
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
    promise: Promise,
    made: Move,
    turn: &Turn,
    is_open: bool,
    fits: impl Fn(&str) -> bool,
) -> Sentence {
    let mut told = weighed(promise, turn);
    if is_open {
        told.insert(0, (Weight::Filler, Sentence::new(effect(made, &turn.seen))));
        told.extend(leaderless(made, &turn.seen).map(|sentence| (Weight::Minor, sentence)));
        told.extend(unrepaired(turn).map(|sentence| (Weight::Major, sentence)));
        told.extend(timing(promise, turn).map(|sentence| (Weight::Timing, sentence)));
    }

    let has_news = told.iter().any(|(weight, _)| *weight == Weight::Decisive);
    let is_full = has_news || told.iter().filter(|(weight, _)| *weight < Weight::Filler).count() > 1;
    told.retain(|(weight, _)| !is_full || *weight < Weight::Filler);
    loop {
        let report = Sentence::join(told.iter().map(|(_, sentence)| sentence.clone()));
        let least = (0..told.len()).max_by_key(|place| told[*place].0);
        match least {
            Some(place) if told.len() > SENTENCES || !fits(&report.text) => drop(told.remove(place)),
            _ => return report,
        }
    }
}

/// Returns the one thing that has mattered most in the last move.
pub(super) fn gist(promise: Promise, made: Move, turn: &Turn) -> Sentence {
    let most = weighed(promise, turn)
        .into_iter()
        .min_by_key(|(weight, _)| *weight);
    most.map_or_else(
        || Sentence::new(effect(made, &turn.seen)),
        |(_, sentence)| sentence,
    )
}

fn weighed(promise: Promise, turn: &Turn) -> Vec<(Weight, Sentence)> {
    let news = turn.journal.latest();
    // Timers that run out by themselves start many elections. Only the most complete one is reported.
    let elections = news.iter().filter_map(|own| match own {
        News::Election(election) => Some(election),
        _ => None,
    });
    let is_decided = |ballot: &&Ballot| ballot.reply.is_some() || ballot.absence().is_some();
    let chosen = elections.max_by_key(|election| {
        (
            election.is_won,
            election.ballots.values().filter(is_decided).count(),
        )
    });

    let is_replacement = |id: &NodeId, entries: &[Named]| {
        news.iter().any(|own| {
            matches!(own, News::Deleted { follower, replacement: Some(entry), .. } if follower == id && entries.contains(entry))
        })
    };
    let is_told = |own: &&News| match own {
        News::Election(election) => Some(election) == chosen,
        News::Lost { cargo, .. } => {
            news.iter()
                .find(|other| matches!(other, News::Lost { cargo: same, .. } if same == cargo))
                == Some(own)
        }
        // The sentence about a deletion tells what has arrived.
        News::Copied {
            followers, entries, ..
        } => !followers.iter().all(|id| is_replacement(id, entries)),
        _ => true,
    };

    let told = news.iter().filter(is_told);
    told.filter_map(|own| Some((weight(promise, own)?, sentence(own, turn))))
        .collect()
}

/// Returns `None` for news that has nothing to do with the goal.
fn weight(promise: Promise, news: &News) -> Option<Weight> {
    let is_about_votes = promise == Promise::OneLeader;
    Some(match news {
        News::Stopped { cargo, .. } | News::Saved { cargo, .. } => match (cargo, is_about_votes) {
            (Cargo::Vote(_), false) => return None,
            (Cargo::Entries(_), true) => Weight::Filler,
            _ => Weight::Decisive,
        },
        News::Copied {
            how: Arrival::Again | Arrival::AfterStop,
            ..
        }
        | News::Deleted { .. }
        | News::Unstuck { .. }
        | News::DiskFull { .. }
        | News::Election(_)
        | News::Confirmed { .. } => Weight::Decisive,
        News::Ended { request, .. } if request.way.is_some() => Weight::Decisive,
        News::Copied { entries, .. } if !entries.iter().any(|entry| entry.has_effect) => Weight::Minor,
        News::Lost {
            cargo: Cargo::Confirmation(_),
            ..
        } => Weight::Minor,
        News::Copied { .. }
        | News::Lost { .. }
        | News::Missed { .. }
        | News::Installed { .. }
        | News::Ended { .. }
        | News::GaveWay { .. }
        | News::Rejoined { .. } => Weight::Major,
    })
}

fn sentence(news: &News, turn: &Turn) -> Sentence {
    match news {
        News::Copied {
            leader,
            followers,
            entries,
            how,
        } => copied(*leader, followers, entries, *how),
        News::Missed { entry, servers } => {
            let reasons = list(wording::absences(servers));
            let ids: Vec<NodeId> = servers.iter().map(|(id, _)| *id).collect();
            let subject = if ids.len() == 1 { "it" } else { "they" };
            Sentence::new(format!("{reasons}, so {subject} missed {entry}."))
                .marking(&ids, std::slice::from_ref(entry))
        }
        News::Unstuck { to, loss } => Sentence::new(match loss {
            Some(why) => format!(
                "The stuck message is lost, because {}.",
                wording::absences(&[(*to, *why)]).concat()
            ),
            None => format!("The stuck message has reached {to}."),
        }),
        News::Lost { from, to, cargo, why } => {
            let what = cargo.words(&format!("{from}'s"));
            Sentence::new(if *why == Absence::Down {
                format!("{to} stopped before {what} arrived.")
            } else {
                format!("The cut stopped {what} on its way to {to}.")
            })
            .marking(&[*to], cargo.entries())
        }
        News::Deleted {
            leader,
            follower,
            entries,
            replacement,
        } => {
            let deleted = wording::entries(entries);
            Sentence::new(match replacement {
                Some(entry) => {
                    format!("{leader} sent {entry} to {follower}, which deleted {deleted} for it.")
                }
                None => format!("An old message of {leader} made {follower} delete {deleted}."),
            })
            .marking(&[*follower], entries)
        }
        News::Installed { leader, follower } => {
            Sentence::new(format!("{leader} sent {follower} a snapshot."))
        }
        News::Saved { server, cargo } => {
            Sentence::new(format!("{server} has now saved {}.", cargo.words("its")))
                .marking(&[*server], cargo.entries())
        }
        News::Stopped { server, cargo, fate } => {
            let what = cargo.words("its");
            Sentence::new(match fate {
                Fate::Erased => format!("{server} had not saved {what}, so the power failure erased it."),
                Fate::SavedInTime => format!("{server} had saved {what} before its power failed."),
                Fate::SavedAfterCrash => {
                    format!("A crash does not stop the disk, so {server} still saved {what}.")
                }
            })
            .marking(&[*server], cargo.entries())
        }
        News::DiskFull { server } => {
            Sentence::new(format!("The log filled {server}'s disk, so {server} stopped."))
        }
        News::Confirmed { leader, entry, by } => confirmed(*leader, entry, by.as_deref(), turn),
        News::Ended { server, request } => Sentence::new(ended(*server, request)),
        News::Election(own) => election(own, turn),
        News::GaveWay { leader, from, term } => Sentence::new(format!(
            "{leader} heard of term {term} from {from}, and stepped down."
        )),
        News::Rejoined { server } => Sentence::new(format!(
            "Only one server can be cut off at a time, so {server} is connected again."
        )),
    }
}

fn confirmed(leader: NodeId, entry: &Named, by: Option<&[NodeId]>, turn: &Turn) -> Sentence {
    // The answer to a numbered write is the new value of x.
    let is_numbered = turn.requests.iter().any(|bar| bar.serial.is_some());
    let answers = if is_numbered { "answered" } else { "said “ok”" };

    Sentence::new(match by {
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

fn copied(leader: NodeId, followers: &[NodeId], entries: &[Named], how: Arrival) -> Sentence {
    let (what, receivers) = (wording::entries(entries), list(followers));
    let pronoun = if entries.len() == 1 { "it" } else { "them" };
    Sentence::new(match how {
        Arrival::Ordinary => format!("{leader} sent {what} to {receivers}."),
        Arrival::Again => {
            let have = with_verb(followers, "has", "have");
            format!("{leader} sent {what} to {receivers} again, so {have} {pronoun} back.")
        }
        Arrival::AfterStop => format!(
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

fn election(election: &Election, Turn { journal, seen, .. }: &Turn) -> Sentence {
    let Election { candidate, term, .. } = *election;
    if election.is_won {
        let supporters = election.supporters();
        let votes = if supporters.len() == 1 { "vote" } else { "votes" };
        return Sentence::new(format!(
            "{candidate} won term {term} with the {votes} of {}.",
            list(supporters)
        ));
    }

    let mut marks = Vec::new();
    let absent = election
        .ballots
        .iter()
        .filter_map(|(id, ballot)| Some((*id, ballot.absence()?)));
    let mut reasons = wording::absences(&absent.collect::<Vec<_>>());
    for (&voter, ballot) in &election.ballots {
        let refusal = match ballot.reply {
            None | Some(Reply::Granted) => continue,
            Some(Reply::Ignored) => None,
            Some(Reply::Refused(refusal)) => Some(refusal),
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
                let last = seen.node(voter).and_then(|node| Named::at(node, own.index));
                let Some(entry) = last.filter(|entry| entry.position == own) else {
                    reasons.push(format!("{voter}'s log is more up-to-date"));
                    continue;
                };

                let index = entry.position.index;
                marks.push(Mark { server: voter, index });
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
    Sentence { text, marks }
}

/// Says what the move itself has done.
fn effect(Move { tool, id }: Move, seen: &Snapshot) -> String {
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
fn leaderless(made: Move, seen: &Snapshot) -> Option<Sentence> {
    let can_ask = |node: &NodeView| Tool::Timer.obstacle(node.id, seen).is_none();
    let waits = made.tool != Tool::Timer
        && seen.nodes.iter().any(can_ask)
        && seen.leaders().is_empty()
        && timers_stand_still(seen);
    waits.then(|| Sentence::new("No server leads, and here only “Timer” starts an election."))
}

/// In the core, the next heartbeat would show the leader what its followers lack.
fn unrepaired(turn: &Turn) -> Option<Sentence> {
    let seen = &turn.seen;
    let leader = seen.current_leader().filter(|_| has_rare_heartbeats(seen))?;
    let is_behind = |node: &&NodeView| {
        Outlook::of(seen).absence(node.id, leader.id).is_none()
            && node.log.last_position() != leader.log.last_position()
    };
    let behind: Vec<NodeId> = seen.nodes.iter().filter(is_behind).map(|node| node.id).collect();
    if behind.is_empty() {
        return None;
    }

    let waiting = harm::waiting_at(leader.id, &turn.requests).map(|write| format!("{} waits: ", write.words));
    Some(Sentence::new(format!(
        "{}{} has not yet noticed what {}, because in this level its heartbeats are {} seconds apart.",
        waiting.unwrap_or_default(),
        leader.id,
        with_verb(&behind, "lacks", "lack"),
        seen.settings.heartbeat.as_secs()
    )))
}

/// Returns the writes to disks and the messages that are unfinished.
pub(super) fn pending(promise: Promise, turn: &Turn) -> Vec<Pending> {
    let seen = &turn.seen;
    let mut pending = Vec::new();
    for node in seen.nodes.iter().filter(|node| node.is_up()) {
        let cargo = if promise == Promise::OneLeader {
            turn.journal
                .effects
                .unsaved_vote(node.id, seen.now)
                .map(Cargo::Vote)
        } else {
            let unsaved: Vec<Named> = Named::all_of(node)
                .filter(|own| own.position.index > node.durable)
                .collect();
            (!unsaved.is_empty()).then_some(Cargo::Entries(unsaved))
        };
        pending.extend(cargo.map(|cargo| Pending::Saving {
            server: node.id,
            cargo,
        }));
    }

    for message in seen
        .messages
        .iter()
        .filter(|own| own.whereabouts == Whereabouts::OnTheWire)
    {
        let (sender, receiver) = (message.envelope.from, message.envelope.to);
        let Some(own) = Cargo::of(&message.envelope, seen)
            .filter(|_| Outlook::of(seen).absence(receiver, sender).is_none())
        else {
            continue;
        };
        let alike = pending.iter_mut().find_map(|other| match other {
            Pending::Travelling { from, to, cargo } if *from == sender && *cargo == own => Some(to),
            _ => None,
        });
        match alike {
            Some(to) if to.contains(&receiver) => {}
            Some(to) => to.push(receiver),
            None => pending.push(Pending::Travelling {
                from: sender,
                to: vec![receiver],
                cargo: own,
            }),
        }
    }
    pending
}

fn timing(promise: Promise, turn: &Turn) -> Option<Sentence> {
    let mut told = Sentence::default();
    let mut clauses = Vec::new();
    let mut confirmations = Vec::new();
    for own in pending(promise, turn) {
        match own {
            Pending::Saving { server, cargo } => {
                clauses.push(format!("{server} has saved {}", cargo.words("its")));
                told = told.marking(&[server], cargo.entries());
            }
            Pending::Travelling {
                to,
                cargo: Cargo::Confirmation(entry),
                ..
            } => confirmations.push(format!("{} hears that {entry} has arrived", list(to))),
            Pending::Travelling { from, to, cargo } => {
                let what = cargo.words(&format!("{from}'s"));
                clauses.push(format!("{} {what}", with_verb(&to, "gets", "get")));
                told = told.marking(&to, cargo.entries());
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
