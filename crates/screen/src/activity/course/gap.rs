//! Says what still separates a cluster from the goal of its level, and which earlier move decided that.
//!
//! Each function here is the counterpart of one in [`harm`], and is asked only while that finds nothing.

use std::slice::from_ref;
use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_play_files::__private::RaftGuarantee;
use raft_simulator::__private::explain::{ClusterOutlook, ElectionAttempt, UnreachableReason};
use raft_simulator::playground::{BarEnd, ClientBar, ClusterView, NodeView, Place};

use super::game::{LevelMove, LevelTurn};
use super::harm::{self, connected_majority, is_majority};
use super::report::SentenceWithLogMarks;
use super::turn_events::{
    EntryArrivalKind, LevelEventJournal, MessageOrDiskPayload, TurnEvent, UnsavedDataOutcome,
};
use super::wording::{CourseLogEntry, list, with_verb};
use crate::describe::request;
use crate::state::course::Tool;

/// Returns the reason why a turn has not won.
pub(super) fn of(guarantee: RaftGuarantee, turn: &LevelTurn) -> SentenceWithLogMarks {
    let reason = match guarantee {
        RaftGuarantee::KeepsWrites => kept_write(turn),
        RaftGuarantee::OneLeader => SentenceWithLogMarks::new(single_leader(turn)),
        RaftGuarantee::CompleteLeader => complete_leader(turn),
        RaftGuarantee::SameEntries => same_entries(turn),
        RaftGuarantee::FreshReads => fresh_read(turn),
        RaftGuarantee::Once => single_write(turn),
        RaftGuarantee::Elects => SentenceWithLogMarks::new(no_tie(turn)),
        RaftGuarantee::Answers => SentenceWithLogMarks::new(no_stall(turn)),
        RaftGuarantee::HasRoom => SentenceWithLogMarks::new(no_full_disk(turn)),
    };
    SentenceWithLogMarks {
        text: format!("Not yet: {}", reason.text),
        ..reason
    }
}

fn ids<'n>(nodes: impl IntoIterator<Item = &'n NodeView>) -> Vec<NodeId> {
    nodes.into_iter().map(|node| node.id).collect()
}

fn last_write(turn: &LevelTurn) -> Option<&ClientBar> {
    turn.requests.iter().rfind(|bar| bar.way.is_none())
}

fn nothing_confirmed(turn: &LevelTurn) -> SentenceWithLogMarks {
    SentenceWithLogMarks::new(match last_write(turn) {
        Some(write) => format!("{} has not got “ok”, so nothing is promised.", write.words),
        None => "you have not written anything, so nothing is promised.".to_owned(),
    })
}

fn kept_write(turn: &LevelTurn) -> SentenceWithLogMarks {
    let seen = &turn.seen;
    let running: Vec<&NodeView> = seen.nodes.iter().filter(|node| node.is_up()).collect();
    let holders = |entry: &CourseLogEntry| ids(running.iter().copied().filter(|node| entry.is_in(node)));
    let writes: Vec<CourseLogEntry> = harm::confirmed_entries(&turn.journal).cloned().collect();
    let Some(write) = writes.iter().rev().min_by_key(|entry| holders(entry).len()) else {
        return nothing_confirmed(turn);
    };

    let (keepers, lacking): (Vec<&NodeView>, Vec<&NodeView>) =
        seen.nodes.iter().partition(|node| write.is_in(node));
    let (holders, state) = match holders(write) {
        none if none.is_empty() && is_majority(&lacking, seen) => {
            let down = ids(lacking.iter().copied().filter(|node| !node.is_up()));
            return SentenceWithLogMarks::new(format!(
                "{} lack {write} and are a majority, but {} down.",
                list(ids(lacking)),
                with_verb(&down, "is", "are")
            ));
        }
        none if none.is_empty() => {
            let down = ids(keepers);
            let state = format!(
                "{} {write} on disk.",
                with_verb(&down, "is down, but still has", "are down, but still have")
            );
            (down, state)
        }
        running => {
            let state = format!(
                "{} {write}.",
                with_verb(&running, "is still up, and has", "are still up, and have")
            );
            (running, state)
        }
    };

    let origin = holders.iter().find_map(|id| origin(*id, write, &turn.journal));
    let more = origin
        .or_else(|| stuck_message(write, turn))
        .or_else(|| harmless_candidate(write, turn).filter(|_| !lacking.is_empty()))
        .or_else(|| outsiders(&holders, &lacking, seen))
        .or_else(|| last_copy(write, turn));
    let more = more.map(|text| format!(" {text}")).unwrap_or_default();
    SentenceWithLogMarks::new(state + &more).marking(&holders, from_ref(write))
}

/// Says so if the last move has made a server campaign that has the write.
fn harmless_candidate(write: &CourseLogEntry, turn: &LevelTurn) -> Option<String> {
    let id = turn.made.filter(|made| made.tool == Tool::Timer)?.id;
    let mut elections = turn.journal.elections();
    let has_campaigned = elections.any(|(number, own)| number == turn.journal.moves() && own.candidate == id);
    (has_campaigned && write.is_in(turn.seen.node(id)?))
        .then(|| format!("A win of {id} can't lose it: that needs a leader without it."))
}

/// Says why the servers that lack a write do not endanger it. It suggests nothing that needs a learner to
/// lead.
fn outsiders(holders: &[NodeId], lacking: &[&NodeView], seen: &ClusterView) -> Option<String> {
    let can_lead = |id: &NodeId| {
        seen.node(*id)
            .is_some_and(|node| seen.place_in(*id, node) != Place::Learner)
    };
    let can_win = lacking
        .iter()
        .any(|node| !ClusterOutlook::of(seen).is_too_old(node));
    let mut lacking = ids(lacking.iter().copied());
    if seen.leaders().iter().any(|leader| lacking.contains(&leader.id)) {
        return None;
    }

    if let [only] = holders
        && can_lead(only)
        && !lacking.is_empty()
        && lacking
            .iter()
            .all(|id| ClusterOutlook::of(seen).faults().is_cut(*only, *id))
    {
        return Some(format!("A cut erases nothing, and {only} can pass it on later."));
    }

    lacking.retain(can_lead);
    let (one, several) = if can_win {
        ("lacks it, but does not lead.", "lack it, but do not lead.")
    } else {
        (
            "lacks it, but can't win: the other logs are more up-to-date.",
            "lack it, but can't win: the other logs are more up-to-date.",
        )
    };
    (!lacking.is_empty()).then(|| with_verb(&lacking, one, several))
}

/// Says why nothing has kept a write from the followers that got it last. The report tells the last move.
fn last_copy(write: &CourseLogEntry, LevelTurn { journal, seen, .. }: &LevelTurn) -> Option<String> {
    let (number, leader, followers) = journal.all().rev().find_map(|(number, event)| match event {
        TurnEvent::Copied {
            leader,
            followers,
            entries,
            ..
        } if entries.contains(write) => Some((number, leader, followers)),
        _ => None,
    })?;
    let missed = journal.all().find_map(|(own, event)| match event {
        TurnEvent::Missed { entry, servers } if own == number && entry == write => Some(&servers[..]),
        _ => None,
    });

    let cause = match missed {
        Some([(id, UnreachableReason::Cut)]) => format!(", because only {id} was cut off"),
        Some([(id, UnreachableReason::Down)]) => format!(", because only {id} was down"),
        None if followers.len() + 1 == seen.nodes.len() && !seen.cut.is_empty() => {
            ", before the cut".to_owned()
        }
        _ => String::new(),
    };
    (number < journal.moves())
        .then(|| format!("{leader} sent it to {} in move {number}{cause}.", list(followers)))
}

/// Returns the move in which a write has got its answer.
fn confirmed_in(write: &CourseLogEntry, journal: &LevelEventJournal) -> Option<usize> {
    let is_answer = |(_, event): &(usize, &TurnEvent)| matches!(event, TurnEvent::Confirmed { entry, .. } if entry == write);
    journal.all().find(is_answer).map(|(number, _)| number)
}

/// Says why a message that was stuck at the start has not deleted a write.
fn stuck_message(write: &CourseLogEntry, turn: &LevelTurn) -> Option<String> {
    if Tool::Deliver.obstacle(NodeId::new(1), &turn.seen).is_none() {
        return Some("The old message is still stuck.".to_owned());
    }

    let confirmed = confirmed_in(write, &turn.journal)?;
    turn.journal.all().find_map(|(number, event)| match event {
        TurnEvent::Unstuck { loss: Some(_), .. } => {
            Some(format!("The stuck message was lost in move {number}."))
        }
        TurnEvent::Unstuck { .. } if number < confirmed => {
            Some(format!("The stuck message arrived too early, in move {number}."))
        }
        TurnEvent::Unstuck { .. } if number == confirmed => {
            Some("The stuck message came too early: it found no later entry to delete.".to_owned())
        }
        _ => None,
    })
}

/// Says why a follower has a write although the learner has acted against that. The report tells the last move.
fn origin(server: NodeId, write: &CourseLogEntry, journal: &LevelEventJournal) -> Option<String> {
    let confirmed = confirmed_in(write, journal)?;
    let (number, text) = journal.all().rev().find_map(|(number, event)| {
        let text = match event {
            TurnEvent::Copied {
                leader,
                followers,
                entries,
                how,
            } if followers.contains(&server) && entries.contains(write) => match how {
                EntryArrivalKind::Again => format!("{leader} sent it to {server} again in move {number}."),
                _ if number > confirmed => {
                    format!("{leader} sent it to {} in move {number}.", list(followers))
                }
                EntryArrivalKind::Ordinary | EntryArrivalKind::AfterStop => return None,
            },
            TurnEvent::Stopped {
                server: own,
                data,
                effect,
            } if *own == server && data.entries().contains(write) => match effect {
                UnsavedDataOutcome::SavedInTime => {
                    format!("{server} had saved it before its power failed in move {number}.")
                }
                UnsavedDataOutcome::SavedAfterCrash => {
                    format!("The crash in move {number} did not stop {server}'s disk.")
                }
                UnsavedDataOutcome::Erased => return None,
            },
            _ => return None,
        };
        Some((number, text))
    })?;
    (number < journal.moves()).then_some(text)
}

fn single_leader(turn: &LevelTurn) -> String {
    let mut wins = turn
        .journal
        .elections()
        .rev()
        .map(|(_, own)| own)
        .filter(|own| own.is_won);
    let Some(last) = wins.next() else {
        return "no server has won an election.".to_owned();
    };
    let (winner, term) = (last.candidate, last.term);
    if let Some(other) = wins.next() {
        return format!(
            "{} won term {}, and {winner} term {term}. Each election begins a term above the candidate's own.",
            other.candidate, other.term
        );
    }

    let rivals = kept_vote(winner, &turn.journal).unwrap_or_else(|| {
        let behind = ids(turn.seen.nodes.iter().filter(|node| node.term < term));
        let mut elections = turn.journal.elections().map(|(_, own)| own);
        match elections.rfind(|own| own.term == term && !own.is_won) {
            Some(failed) => format!(
                "{} has lost it, and its next election is for a higher term.",
                failed.candidate
            ),
            None if behind.is_empty() => {
                "All servers have reached it, so no election is for that term again.".to_owned()
            }
            None => format!("{} reached it yet.", with_verb(&behind, "has not", "have not")),
        }
    });
    format!("only {winner} has won term {term}. {rivals}")
}

/// Says why a server still knows its vote for the winner, although it has stopped since.
fn kept_vote(winner: NodeId, journal: &LevelEventJournal) -> Option<String> {
    let (number, server, effect) = journal.all().rev().find_map(|(number, event)| match event {
        TurnEvent::Stopped { server, data, effect } if *data == MessageOrDiskPayload::Vote(winner) => {
            Some((number, server, effect))
        }
        _ => None,
    })?;
    match effect {
        _ if number == journal.moves() => None,
        UnsavedDataOutcome::SavedInTime => Some(format!(
            "{server} had saved its vote before its power failed in move {number}."
        )),
        UnsavedDataOutcome::SavedAfterCrash => Some(format!(
            "The crash in move {number} did not keep {server} from saving its vote."
        )),
        UnsavedDataOutcome::Erased => None,
    }
}

fn complete_leader(turn: &LevelTurn) -> SentenceWithLogMarks {
    let seen = &turn.seen;
    // A server that lacks only later entries has just been away, and is no threat.
    let oldest = harm::committed_entries(seen).into_iter().find_map(|entry| {
        let first = seen.nodes.iter().find(|node| !entry.is_in(node))?;
        Some((entry, first))
    });
    let Some((missing, first)) = oldest else {
        return SentenceWithLogMarks::new("every server has all committed entries.");
    };

    let lacking = ids(seen.nodes.iter().filter(|node| !missing.is_in(node)));
    let (lack, have) = if lacking.len() == 1 {
        ("lacks", "has")
    } else {
        ("lack", "have")
    };
    let threat = format!(
        "{} {lack} the committed entry {missing}, but {have} not won.",
        list(&lacking)
    );
    let text = if let Some(won) = turn.journal.latest_win() {
        format!(
            "{}'s win does no harm, as it has every committed entry. {threat}",
            won.candidate
        )
    } else {
        // In such a level, the timers are far longer than any turn.
        let waits = first.is_up() && seen.settings.election_timeout.min() > Duration::from_secs(10);
        let is_untried = waits && turn.journal.elections().next().is_none();
        let timer = if is_untried {
            ", and only “Timer” starts an election"
        } else {
            ""
        };
        let voters = list(&first.log.configuration().voters);
        format!(
            "{threat} {} still thinks that the voters are {voters}{timer}.",
            first.id
        )
    };
    SentenceWithLogMarks::new(text).marking(&lacking, from_ref(&missing))
}

fn same_entries(turn: &LevelTurn) -> SentenceWithLogMarks {
    let seen = &turn.seen;
    let differences = harm::differences(seen);
    let unmarked = |(node, entry): &(&NodeView, CourseLogEntry)| node.commit < entry.position.index;
    let nearest = differences
        .iter()
        .min_by_key(|pair| pair.iter().filter(|own| unmarked(own)).count());

    let Some(pair @ [(one, own), (other, theirs)]) = nearest else {
        let deleted = turn.journal.all().rev().find_map(|(number, event)| match event {
            TurnEvent::Deleted { leader, entries, .. } => Some((number, leader, entries.first()?)),
            _ => None,
        });
        return SentenceWithLogMarks::new(match deleted {
            Some((number, leader, entry)) => format!(
                "{leader}'s message in move {number} included index {}, so it overwrote {entry}. \
                 The missing check is only about the entry before those that are sent.",
                entry.position.index
            ),
            None => "the logs have no conflicting entries.".to_owned(),
        });
    };

    let (node, entry) = pair.iter().find(|own| unmarked(own)).unwrap_or(&pair[0]);
    let index = own.position.index;
    let text = format!(
        "{} and {} differ at index {index}, but {} has not marked {entry} as committed.",
        one.id, other.id, node.id
    );
    SentenceWithLogMarks::new(text).marking(&[one.id, other.id], from_ref(theirs))
}

fn fresh_read(turn: &LevelTurn) -> SentenceWithLogMarks {
    let Some(write) = harm::confirmed_entries(&turn.journal).next_back() else {
        return nothing_confirmed(turn);
    };
    let leaders = turn.seen.leaders();
    if let Some(old) = leaders.iter().find(|leader| !write.is_in(leader)) {
        let text = format!(
            "{} leads without {write}, but no read has asked it since that “ok”.",
            old.id
        );
        return SentenceWithLogMarks::new(text).marking(&[old.id], from_ref(write));
    }

    let deposed = turn.journal.all().rev().find_map(|(number, event)| match event {
        TurnEvent::GaveWay { leader, .. } => Some(format!(" {leader} stepped down in move {number}.")),
        _ => None,
    });
    let leaders = ids(leaders);
    let text = match &leaders[..] {
        [] => "no server leads, so none answers a read.".to_owned(),
        [only] => format!("only {only} leads, and it has {write}."),
        _ => format!("each leader has {write}."),
    };
    SentenceWithLogMarks::new(text + &deposed.unwrap_or_default()).marking(&leaders, from_ref(write))
}

fn single_write(turn: &LevelTurn) -> SentenceWithLogMarks {
    let Some(write) = last_write(turn) else {
        return SentenceWithLogMarks::new("you have not written anything.");
    };
    let name = request::sent(write).replace(" again", "");
    let copies = |node: &NodeView| -> Vec<CourseLogEntry> {
        CourseLogEntry::all_of(node)
            .filter(|entry| entry.to_string() == name)
            .collect()
    };
    let seen = &turn.seen;

    if let Some(node) = seen.nodes.iter().find(|node| copies(node).len() > 1) {
        let text = format!(
            "{}'s log has {name} more than once, but only committed entries count.",
            node.id
        );
        return SentenceWithLogMarks::new(text).marking(&[node.id], &copies(node));
    }
    if matches!(write.end, BarEnd::Answered { .. }) {
        let is_retry = turn
            .requests
            .iter()
            .filter(|bar| bar.serial == write.serial)
            .count()
            > 1
            || write.tries.len() > 1;
        let once = if is_retry {
            " Its first try had not reached this leader."
        } else {
            ""
        };
        return SentenceWithLogMarks::new(format!(
            "{name} has its answer, so the client never sends it again.{once}"
        ));
    }

    // The learner may have meant this write as a retry.
    let answered = turn.journal.all().rev().find_map(|(number, event)| match event {
        TurnEvent::Confirmed { entry, .. } if number + 1 == turn.journal.moves() => Some((number, entry)),
        _ => None,
    });
    if let Some((number, entry)) = answered.filter(|_| turn.made.is_some_and(|made| made.tool == Tool::Write))
    {
        return SentenceWithLogMarks::new(format!(
            "{entry} got its answer in move {number}, so {name} is a new write."
        ));
    }

    match seen.current_leader().map(|leader| (leader.id, copies(leader))) {
        Some((id, own)) if own.is_empty() => SentenceWithLogMarks::new(format!(
            "{name} has no answer, but the leader {id} lacks it. Sent again, it would count once."
        )),
        Some((id, own)) => SentenceWithLogMarks::new(format!(
            "the write {name} has no answer, and is in {id}'s log only once."
        ))
        .marking(&[id], &own),
        None => SentenceWithLogMarks::new(format!("{name} has no answer, but no leader can take it again.")),
    }
}

fn no_tie(turn: &LevelTurn) -> String {
    let seen = &turn.seen;
    let Some(group) = connected_majority(seen) else {
        return "a tie needs a majority of servers that are up and connected.".to_owned();
    };
    let leads = |node: &&&NodeView| seen.leaders().iter().any(|leader| leader.id == node.id);
    let Some(leader) = group.iter().find(leads).map(|node| node.id) else {
        return format!("the timers of {} do not run out together.", list(ids(group)));
    };

    if let Some(won) = turn.journal.latest_win().filter(|won| won.candidate == leader) {
        return format!(
            "{} So {leader} asked for votes first, and there was no tie.",
            head_start(won, turn)
        );
    }
    let bystander = match turn.made {
        Some(LevelMove {
            tool: Tool::Crash | Tool::CutOff,
            id,
        }) => format!("{id} was not the leader. "),
        _ => String::new(),
    };
    format!("{bystander}{leader} leads, and its heartbeats keep the other timers from running out.")
}

/// Says why timers of the same length have not run out together, before an election of the last move.
fn head_start(won: &ElectionAttempt, turn: &LevelTurn) -> String {
    let mut servers = won.supporters();
    servers.push(won.candidate);
    servers.sort();

    match turn.made.filter(|made| servers.contains(&made.id)) {
        Some(LevelMove {
            tool: Tool::Timer,
            id,
        }) if id == won.candidate => {
            format!("your move made only the timer of {id} run out.")
        }
        Some(LevelMove {
            tool: Tool::Restart,
            id,
        }) => {
            servers.retain(|other| *other != id);
            format!(
                "the timer of {id} started at its restart in move {}, not together with that of {}.",
                turn.journal.moves(),
                list(servers)
            )
        }
        _ => format!("the timers of {} had started at different times.", list(servers)),
    }
}

fn no_stall(turn: &LevelTurn) -> String {
    let seen = &turn.seen;
    let Some(group) = connected_majority(seen) else {
        return "no majority runs and is connected, so even correct servers must wait.".to_owned();
    };
    let names = list(ids(group.clone()));
    let Some(leader) = group
        .iter()
        .find(|node| seen.leaders().iter().any(|own| own.id == node.id))
    else {
        let stalled = harm::failed_election(seen, &turn.journal).unwrap_or_default();
        return if let Some(candidate) = stalled.iter().find(|node| harm::is_candidate(node)) {
            format!(
                "{names} can't elect a leader, but no write has failed. Try one at {}.",
                candidate.id
            )
        } else {
            format!("{names} are a majority, but no election among them has failed.")
        };
    };

    let loyal: Vec<&NodeView> = group
        .iter()
        .copied()
        .filter(|node| node.term <= leader.term)
        .collect();
    if is_majority(&loyal, seen) {
        format!(
            "{} are a majority in term {}, so writes get “ok”.",
            list(ids(loyal)),
            leader.term
        )
    } else {
        format!(
            "{names} disagree on who leads, but no write waits at {}.",
            leader.id
        )
    }
}

fn no_full_disk(turn: &LevelTurn) -> String {
    let seen = &turn.seen;
    let Some(full) = seen.nodes.iter().find(|node| harm::has_full_disk(node)) else {
        let smallest = seen.nodes.iter().find(|node| node.disk.room.is_some());
        let idle = smallest.map(|node| {
            format!(
                " {} fills its disk only while a leader sends it the log.",
                node.id
            )
        });
        return format!("no full disk has stopped a server.{}", idle.unwrap_or_default());
    };

    let full = full.id;
    let Some(leader) = seen.current_leader() else {
        return format!("{full}'s disk is full, but no server leads, so no write can wait.");
    };
    let group = ClusterOutlook::of(seen).group(leader.id);
    if is_majority(&group, seen) {
        format!(
            "{full}'s disk is full, but {} are a majority without it.",
            list(ids(group))
        )
    } else if ClusterOutlook::of(seen).faults().is_cut(leader.id, full) {
        format!(
            "{full}'s disk is full, but a cut keeps {} from {full} anyway.",
            leader.id
        )
    } else {
        format!(
            "{} needs {full}, whose disk is full, but no write waits.",
            leader.id
        )
    }
}
