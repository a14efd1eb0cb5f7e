//! Explains what still separates a cluster from the goal of its level, and which earlier move
//! caused that.
//!
//! Each explanation is the counterpart of a detector in [`harm`], and is used only while that
//! detector finds nothing.

use std::slice::from_ref;
use std::time::Duration;

use raft_consensus::types::{NodeId, Term};
use raft_play_files::teaching::course::level::RaftGuarantee;
use raft_simulator::explain::phrases::{choose_form, join_with_and};
use raft_simulator::explain::{ClusterOutlook, ElectionAttempt, UnreachableReason};
use raft_simulator::playground::{BarEnd, ClientBar, ClusterView, NodeView, Place};

use super::game::{LevelMove, LevelTurn, has_stuck_message};
use super::harm::{self, find_connected_majority, is_leader, is_majority};
use super::report::SentenceWithLogMarks;
use super::turn_events::{
    EntryArrivalKind, LevelEventJournal, MessageOrDiskPayload, TurnEvent, UnsavedDataOutcome,
};
use super::wording::{CourseLogEntry, join_with_verb, node_ids};
use crate::state::course::Tool;

/// An election timeout above this is far longer than any turn, so it never expires by itself.
const LONG_ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// Says why a turn has not won the level, e.g. `Not yet: no server has won an election.`
pub(crate) fn explain_why_not_won(guarantee: RaftGuarantee, turn: &LevelTurn) -> SentenceWithLogMarks {
    let reason = match guarantee {
        RaftGuarantee::KeepsWrites => explain_no_lost_write(turn),
        RaftGuarantee::OneLeader => SentenceWithLogMarks::new(explain_no_second_leader(turn)),
        RaftGuarantee::CompleteLeader => explain_no_incomplete_leader(turn),
        RaftGuarantee::SameEntries => explain_no_conflicting_commits(turn),
        RaftGuarantee::FreshReads => explain_no_stale_read(turn),
        RaftGuarantee::Once => explain_no_write_applied_twice(turn),
        RaftGuarantee::Elects => SentenceWithLogMarks::new(explain_no_split_vote(turn)),
        RaftGuarantee::Answers => SentenceWithLogMarks::new(explain_no_stalled_write(turn)),
        RaftGuarantee::HasRoom => SentenceWithLogMarks::new(explain_no_write_blocked_by_disk(turn)),
    };
    SentenceWithLogMarks {
        text: format!("Not yet: {}", reason.text),
        ..reason
    }
}

fn find_last_write(turn: &LevelTurn) -> Option<&ClientBar> {
    turn.requests.iter().rfind(|request| !harm::is_read(request))
}

/// Returns e.g. `x=2 has not got “ok”, so nothing is promised.`
fn explain_no_confirmed_write(turn: &LevelTurn) -> SentenceWithLogMarks {
    SentenceWithLogMarks::new(match find_last_write(turn) {
        Some(write) => format!("{} has not got “ok”, so nothing is promised.", write.words),
        None => "you have not written anything, so nothing is promised.".to_owned(),
    })
}

/// Says which servers still have a confirmed write, e.g. `S1 is still up, and has x=2.` A second
/// sentence can say why.
fn explain_no_lost_write(turn: &LevelTurn) -> SentenceWithLogMarks {
    let cluster = &turn.cluster;
    let running_servers_with = |entry: &CourseLogEntry| {
        node_ids(
            cluster
                .nodes
                .iter()
                .filter(|node| node.is_up() && entry.is_in_log_of(node)),
        )
    };

    // Talk about the write that is closest to being lost. Of several, choose the newest.
    let newest_first = harm::confirmed_entries(&turn.journal).rev();
    let Some(write) = newest_first.min_by_key(|entry| running_servers_with(entry).len()) else {
        return explain_no_confirmed_write(turn);
    };
    let running_holders = running_servers_with(write);
    let (all_holders, lacking): (Vec<&NodeView>, Vec<&NodeView>) =
        cluster.nodes.iter().partition(|node| write.is_in_log_of(node));

    // The learner only has to restart servers.
    if running_holders.is_empty() && is_majority(&lacking, cluster) {
        let down_servers = node_ids(lacking.iter().copied().filter(|node| !node.is_up()));
        return SentenceWithLogMarks::new(format!(
            "{} lack {write} and are a majority, but {} down.",
            join_with_and(node_ids(lacking)),
            join_with_verb(&down_servers, "is", "are")
        ));
    }

    let (holders, mut text) = if running_holders.is_empty() {
        let down_holders = node_ids(all_holders);
        let holders_have = join_with_verb(
            &down_holders,
            "is down, but still has",
            "are down, but still have",
        );
        (down_holders, format!("{holders_have} {write} on disk."))
    } else {
        let holders_have = join_with_verb(&running_holders, "is still up, and has", "are still up, and have");
        (running_holders, format!("{holders_have} {write}."))
    };

    if let Some(cause) = explain_why_write_survives(write, &holders, &lacking, turn) {
        text = format!("{text} {cause}");
    }
    SentenceWithLogMarks::new(text).with_log_marks(&holders, from_ref(write))
}

/// Returns the first of several explanations that applies. `holders` have the write, and the
/// servers in `lacking` don't.
fn explain_why_write_survives(
    write: &CourseLogEntry,
    holders: &[NodeId],
    lacking: &[&NodeView],
    turn: &LevelTurn,
) -> Option<String> {
    for &holder in holders {
        if let Some(cause) = explain_why_server_has_write(holder, write, &turn.journal) {
            return Some(cause);
        }
    }
    if let Some(cause) = explain_harmless_stuck_message(write, turn) {
        return Some(cause);
    }
    if !lacking.is_empty()
        && let Some(cause) = explain_harmless_candidate(write, turn)
    {
        return Some(cause);
    }
    if let Some(cause) = explain_harmless_lacking_servers(holders, lacking, &turn.cluster) {
        return Some(cause);
    }
    explain_last_replication(write, turn)
}

/// If the last move has made a server campaign that has the write, returns e.g.
/// `A win of S2 can't lose it: that needs a leader without it.`
fn explain_harmless_candidate(write: &CourseLogEntry, turn: &LevelTurn) -> Option<String> {
    let LevelMove { tool, server } = turn.played_move?;
    if tool != Tool::Timer {
        return None;
    }

    let has_campaigned = turn
        .journal
        .last_move_elections()
        .any(|election| election.candidate == server);
    if !has_campaigned || !write.is_in_log_of(turn.cluster.node(server)?) {
        return None;
    }
    Some(format!(
        "A win of {server} can't lose it: that needs a leader without it."
    ))
}

/// Says why the servers that lack a write do not endanger it, e.g.
/// `S3 lacks it, but does not lead.`
///
/// It never suggests that a non-voting server could lead.
fn explain_harmless_lacking_servers(
    holders: &[NodeId],
    lacking: &[&NodeView],
    cluster: &ClusterView,
) -> Option<String> {
    if lacking.is_empty() || lacking.iter().any(|node| is_leader(node.id, cluster)) {
        return None;
    }

    let outlook = ClusterOutlook::from_cluster(cluster);
    let may_lead = |node: &NodeView| cluster.place_in(node.id, node) != Place::Learner;

    // The learner may think that isolating the only copy loses it.
    if let [holder] = *holders
        && cluster.node(holder).is_some_and(may_lead)
        && lacking
            .iter()
            .all(|node| outlook.faults().is_cut(holder, node.id))
    {
        return Some(format!(
            "A cut erases nothing, and {holder} can pass it on later."
        ));
    }

    let possible_leaders = node_ids(lacking.iter().copied().filter(|node| may_lead(node)));
    if possible_leaders.is_empty() {
        return None;
    }

    let can_any_win = lacking.iter().any(|node| !outlook.is_log_too_old_to_win(node));
    Some(if can_any_win {
        join_with_verb(
            &possible_leaders,
            "lacks it, but does not lead.",
            "lack it, but do not lead.",
        )
    } else {
        join_with_verb(
            &possible_leaders,
            "lacks it, but can't win: the other logs are more up-to-date.",
            "lack it, but can't win: the other logs are more up-to-date.",
        )
    })
}

/// Says when followers last got a write, and why nothing prevented that. Returns e.g.
/// `S1 sent it to S2 in move 2, because only S3 was cut off.`
fn explain_last_replication(write: &CourseLogEntry, turn: &LevelTurn) -> Option<String> {
    let LevelTurn { journal, cluster, .. } = turn;
    let mut newest_first = journal.events_with_move_numbers().rev();
    let (move_number, leader, followers) = newest_first.find_map(|(move_number, event)| match event {
        TurnEvent::Copied {
            leader,
            followers,
            entries,
            ..
        } if entries.contains(write) => Some((move_number, leader, followers)),
        _ => None,
    })?;

    // The report already describes the last move.
    if move_number == journal.move_count() {
        return None;
    }

    let unreached_servers = journal
        .events_with_move_numbers()
        .find_map(|(number, event)| match event {
            TurnEvent::Missed { entry, servers } if number == move_number && entry == write => {
                Some(&servers[..])
            }
            _ => None,
        });
    let has_reached_all = followers.len() + 1 == cluster.nodes.len();
    let cause = match unreached_servers {
        Some([(server, UnreachableReason::Cut)]) => format!(", because only {server} was cut off"),
        Some([(server, UnreachableReason::Down)]) => format!(", because only {server} was down"),
        None if has_reached_all && !cluster.cut.is_empty() => ", before the cut".to_owned(),
        _ => String::new(),
    };

    Some(format!(
        "{leader} sent it to {} in move {move_number}{cause}.",
        join_with_and(followers)
    ))
}

/// Returns the number of the move in which a write got its answer.
fn find_confirming_move(write: &CourseLogEntry, journal: &LevelEventJournal) -> Option<usize> {
    journal
        .events_with_move_numbers()
        .find_map(|(move_number, event)| match event {
            TurnEvent::Confirmed { entry, .. } if entry == write => Some(move_number),
            _ => None,
        })
}

/// Says why a message that was stuck at the start has not deleted a write, e.g.
/// `The stuck message arrived too early, in move 1.`
fn explain_harmless_stuck_message(write: &CourseLogEntry, turn: &LevelTurn) -> Option<String> {
    if has_stuck_message(&turn.cluster) {
        return Some("The old message is still stuck.".to_owned());
    }

    let confirming_move = find_confirming_move(write, &turn.journal)?;
    turn.journal
        .events_with_move_numbers()
        .find_map(|(move_number, event)| match event {
            TurnEvent::Unstuck { loss: Some(_), .. } => {
                Some(format!("The stuck message was lost in move {move_number}."))
            }
            TurnEvent::Unstuck { .. } if move_number < confirming_move => Some(format!(
                "The stuck message arrived too early, in move {move_number}."
            )),
            TurnEvent::Unstuck { .. } if move_number == confirming_move => {
                Some("The stuck message came too early: it found no later entry to delete.".to_owned())
            }
            _ => None,
        })
}

/// Says why a server has a write although the learner has acted against that, e.g.
/// `S1 sent it to S2 again in move 3.`
fn explain_why_server_has_write(
    server: NodeId,
    write: &CourseLogEntry,
    journal: &LevelEventJournal,
) -> Option<String> {
    let confirming_move = find_confirming_move(write, journal)?;

    for (move_number, event) in journal.events_with_move_numbers().rev() {
        let explanation = match event {
            TurnEvent::Copied {
                leader,
                followers,
                entries,
                arrival,
            } if followers.contains(&server) && entries.contains(write) => {
                if *arrival == EntryArrivalKind::Resent {
                    format!("{leader} sent it to {server} again in move {move_number}.")
                } else if move_number > confirming_move {
                    format!(
                        "{leader} sent it to {} in move {move_number}.",
                        join_with_and(followers)
                    )
                } else {
                    continue;
                }
            }
            TurnEvent::Stopped {
                server: stopped_server,
                data,
                outcome,
            } if *stopped_server == server && data.entries().contains(write) => match outcome {
                UnsavedDataOutcome::SavedInTime => {
                    format!("{server} had saved it before its power failed in move {move_number}.")
                }
                UnsavedDataOutcome::SavedAfterCrash => {
                    format!("The crash in move {move_number} did not stop {server}'s disk.")
                }
                UnsavedDataOutcome::Erased => continue,
            },
            _ => continue,
        };

        // The report already describes the last move.
        if move_number == journal.move_count() {
            return None;
        }
        return Some(explanation);
    }
    None
}

/// Returns e.g. `only S1 has won term 2. S3 has not reached it yet.`
fn explain_no_second_leader(turn: &LevelTurn) -> String {
    let mut newest_wins_first = turn.journal.elections().rev().filter(|election| election.is_won);
    let Some(last_win) = newest_wins_first.next() else {
        return "no server has won an election.".to_owned();
    };
    let winner = last_win.candidate;
    let term = last_win.term;

    if let Some(earlier_win) = newest_wins_first.next() {
        return format!(
            "{} won term {}, and {winner} term {term}. Each election begins a term above the candidate's own.",
            earlier_win.candidate, earlier_win.term
        );
    }

    let cause =
        explain_surviving_vote(winner, &turn.journal).unwrap_or_else(|| explain_no_rival_in_term(term, turn));
    format!("only {winner} has won term {term}. {cause}")
}

/// Says whether another server can still campaign for a term, e.g. `S3 has not reached it yet.`
fn explain_no_rival_in_term(term: Term, turn: &LevelTurn) -> String {
    let lost_election = turn
        .journal
        .elections()
        .rfind(|election| election.term == term && !election.is_won);
    if let Some(election) = lost_election {
        return format!(
            "{} has lost it, and its next election is for a higher term.",
            election.candidate
        );
    }

    let servers_behind = node_ids(turn.cluster.nodes.iter().filter(|node| node.term < term));
    if servers_behind.is_empty() {
        return "All servers have reached it, so no election is for that term again.".to_owned();
    }
    format!(
        "{} reached it yet.",
        join_with_verb(&servers_behind, "has not", "have not")
    )
}

/// Says why a server still knows its vote for `winner` although it has stopped since, e.g.
/// `The crash in move 2 did not keep S3 from saving its vote.`
fn explain_surviving_vote(winner: NodeId, journal: &LevelEventJournal) -> Option<String> {
    let mut newest_first = journal.events_with_move_numbers().rev();
    let (move_number, voter, outcome) = newest_first.find_map(|(move_number, event)| match event {
        TurnEvent::Stopped {
            server,
            data,
            outcome,
        } if *data == MessageOrDiskPayload::Vote(winner) => Some((move_number, server, outcome)),
        _ => None,
    })?;

    // The report already describes the last move.
    if move_number == journal.move_count() {
        return None;
    }

    match outcome {
        UnsavedDataOutcome::SavedInTime => Some(format!(
            "{voter} had saved its vote before its power failed in move {move_number}."
        )),
        UnsavedDataOutcome::SavedAfterCrash => Some(format!(
            "The crash in move {move_number} did not keep {voter} from saving its vote."
        )),
        UnsavedDataOutcome::Erased => None,
    }
}

/// Names the servers whose win would do harm, e.g.
/// `S3 lacks the committed entry x=2, but has not won.` Another sentence says why none has won.
fn explain_no_incomplete_leader(turn: &LevelTurn) -> SentenceWithLogMarks {
    let cluster = &turn.cluster;

    // Choose the oldest committed entry that a server lacks. A server that lacks only later entries
    // has just been away, and is no threat.
    let oldest_gap = harm::committed_entries(cluster).into_iter().find_map(|entry| {
        let first_lacking = cluster.nodes.iter().find(|node| !entry.is_in_log_of(node))?;
        Some((entry, first_lacking))
    });
    let Some((missing_entry, first_lacking)) = oldest_gap else {
        return SentenceWithLogMarks::new("every server has all committed entries.");
    };

    let lacking = node_ids(
        cluster
            .nodes
            .iter()
            .filter(|node| !missing_entry.is_in_log_of(node)),
    );
    let servers_lack = join_with_verb(&lacking, "lacks", "lack");
    let have = choose_form(lacking.len(), "has", "have");
    let threat = format!("{servers_lack} the committed entry {missing_entry}, but {have} not won.");

    let text = match turn.journal.last_move_win() {
        Some(win) => format!(
            "{}'s win does no harm, as it has every committed entry. {threat}",
            win.candidate
        ),
        None => format!("{threat} {}", describe_outdated_voters(first_lacking, turn)),
    };
    SentenceWithLogMarks::new(text).with_log_marks(&lacking, from_ref(&missing_entry))
}

/// Returns e.g. `S1 still thinks that the voters are S1, S2 and S3.`
fn describe_outdated_voters(node: &NodeView, turn: &LevelTurn) -> String {
    let has_long_timeouts = turn.cluster.settings.election_timeout.min() > LONG_ELECTION_TIMEOUT;
    let has_had_election = turn.journal.elections().next().is_some();
    let timer_advice = if node.is_up() && has_long_timeouts && !has_had_election {
        ", and only “Timer” starts an election"
    } else {
        ""
    };

    let voters = join_with_and(&node.log.configuration().voters);
    format!(
        "{} still thinks that the voters are {voters}{timer_advice}.",
        node.id
    )
}

/// Returns e.g. `S1 and S2 differ at index 2, but S2 has not marked x=2 as committed.`
fn explain_no_conflicting_commits(turn: &LevelTurn) -> SentenceWithLogMarks {
    let is_uncommitted = |(node, entry): &(&NodeView, CourseLogEntry)| node.commit < entry.position.index;

    // Talk about the conflict that needs the fewest further commits.
    let conflicts = harm::find_log_conflicts(&turn.cluster);
    let nearest_conflict = conflicts
        .iter()
        .min_by_key(|conflict| conflict.iter().filter(|side| is_uncommitted(side)).count());
    let Some(conflict) = nearest_conflict else {
        return SentenceWithLogMarks::new(explain_no_log_conflict(&turn.journal));
    };

    let [(node, entry), (other_node, other_entry)] = conflict;
    let (lagging_node, uncommitted_entry) = conflict
        .iter()
        .find(|side| is_uncommitted(side))
        .unwrap_or(&conflict[0]);
    let text = format!(
        "{} and {} differ at index {}, but {} has not marked {uncommitted_entry} as committed.",
        node.id, other_node.id, entry.position.index, lagging_node.id
    );
    SentenceWithLogMarks::new(text).with_log_marks(&[node.id, other_node.id], from_ref(other_entry))
}

/// Names the last message that overwrote a conflicting entry. If there was none, returns
/// `the logs have no conflicting entries.`
fn explain_no_log_conflict(journal: &LevelEventJournal) -> String {
    for (move_number, event) in journal.events_with_move_numbers().rev() {
        if let TurnEvent::Deleted { leader, entries, .. } = event
            && let Some(entry) = entries.first()
        {
            return format!(
                "{leader}'s message in move {move_number} included index {}, so it overwrote {entry}. \
                 The missing check is only about the entry before those that are sent.",
                entry.position.index
            );
        }
    }
    "the logs have no conflicting entries.".to_owned()
}

/// Returns e.g. `only S2 leads, and it has x=2. S1 stepped down in move 3.`
fn explain_no_stale_read(turn: &LevelTurn) -> SentenceWithLogMarks {
    let Some(write) = harm::confirmed_entries(&turn.journal).next_back() else {
        return explain_no_confirmed_write(turn);
    };

    let leaders = turn.cluster.leaders();
    if let Some(stale_leader) = leaders.iter().find(|leader| !write.is_in_log_of(leader)) {
        let text = format!(
            "{} leads without {write}, but no read has asked it since that “ok”.",
            stale_leader.id
        );
        return SentenceWithLogMarks::new(text).with_log_marks(&[stale_leader.id], from_ref(write));
    }

    let leader_ids = node_ids(leaders);
    let mut text = match &leader_ids[..] {
        [] => "no server leads, so none answers a read.".to_owned(),
        [leader] => format!("only {leader} leads, and it has {write}."),
        _ => format!("each leader has {write}."),
    };

    let mut newest_first = turn.journal.events_with_move_numbers().rev();
    let last_step_down = newest_first.find_map(|(move_number, event)| match event {
        TurnEvent::SteppedDown { leader, .. } => {
            Some(format!(" {leader} stepped down in move {move_number}."))
        }
        _ => None,
    });
    if let Some(sentence) = last_step_down {
        text.push_str(&sentence);
    }
    SentenceWithLogMarks::new(text).with_log_marks(&leader_ids, from_ref(write))
}

/// Returns e.g. `the write #1 x+b has no answer, and is in S1's log only once.`
fn explain_no_write_applied_twice(turn: &LevelTurn) -> SentenceWithLogMarks {
    let Some(write) = find_last_write(turn) else {
        return SentenceWithLogMarks::new("you have not written anything.");
    };

    // The write and its entries have the same name.
    let name = match write.serial {
        Some(serial) => format!("{serial} {}", write.words),
        None => write.words.clone(),
    };
    let copies_in = |node: &NodeView| -> Vec<CourseLogEntry> {
        CourseLogEntry::iter_log(node)
            .filter(|entry| entry.to_string() == name)
            .collect()
    };

    if let Some(node) = turn.cluster.nodes.iter().find(|node| copies_in(node).len() > 1) {
        let text = format!(
            "{}'s log has {name} more than once, but only committed entries count.",
            node.id
        );
        return SentenceWithLogMarks::new(text).with_log_marks(&[node.id], &copies_in(node));
    }

    if matches!(write.end, BarEnd::Answered { .. }) {
        let mut text = format!("{name} has its answer, so the client never sends it again.");
        if was_retried(write, &turn.requests) {
            text.push_str(" Its first try had not reached this leader.");
        }
        return SentenceWithLogMarks::new(text);
    }

    // The learner may have meant this write as a retry of one that already had its answer.
    let has_just_written = turn
        .played_move
        .is_some_and(|last_move| last_move.tool == Tool::Write);
    if has_just_written && let Some((move_number, entry)) = find_confirmation_in_previous_move(&turn.journal)
    {
        return SentenceWithLogMarks::new(format!(
            "{entry} got its answer in move {move_number}, so {name} is a new write."
        ));
    }

    let Some(leader) = turn.cluster.current_leader() else {
        return SentenceWithLogMarks::new(format!("{name} has no answer, but no leader can take it again."));
    };
    let leader_copies = copies_in(leader);
    if leader_copies.is_empty() {
        return SentenceWithLogMarks::new(format!(
            "{name} has no answer, but the leader {} lacks it. Sent again, it would count once.",
            leader.id
        ));
    }

    let text = format!(
        "the write {name} has no answer, and is in {}'s log only once.",
        leader.id
    );
    SentenceWithLogMarks::new(text).with_log_marks(&[leader.id], &leader_copies)
}

/// True if the client has sent a write more than once, as one request or as several.
fn was_retried(write: &ClientBar, requests: &[ClientBar]) -> bool {
    let with_same_serial = requests.iter().filter(|request| request.serial == write.serial);
    with_same_serial.count() > 1 || write.tries.len() > 1
}

/// Returns the number of the move before the last one, and the last write that was answered in it.
fn find_confirmation_in_previous_move(journal: &LevelEventJournal) -> Option<(usize, &CourseLogEntry)> {
    let mut newest_first = journal.events_with_move_numbers().rev();
    newest_first.find_map(|(move_number, event)| match event {
        TurnEvent::Confirmed { entry, .. } if move_number + 1 == journal.move_count() => {
            Some((move_number, entry))
        }
        _ => None,
    })
}

/// Returns e.g. `the timers of S2 and S3 do not run out together.`
fn explain_no_split_vote(turn: &LevelTurn) -> String {
    let cluster = &turn.cluster;
    let Some(majority) = find_connected_majority(cluster) else {
        return "a tie needs a majority of servers that are up and connected.".to_owned();
    };

    let members = node_ids(majority);
    let Some(&leader) = members.iter().find(|server| is_leader(**server, cluster)) else {
        return format!(
            "the timers of {} do not run out together.",
            join_with_and(members)
        );
    };

    if let Some(win) = turn.journal.last_move_win()
        && win.candidate == leader
    {
        return format!(
            "{} So {leader} asked for votes first, and there was no tie.",
            explain_why_winner_timed_out_first(win, turn)
        );
    }

    // The learner may have removed a follower instead of the leader.
    let wrong_target_remark = match turn.played_move {
        Some(LevelMove {
            tool: Tool::Crash | Tool::CutOff,
            server,
        }) => format!("{server} was not the leader. "),
        _ => String::new(),
    };
    format!("{wrong_target_remark}{leader} leads, and its heartbeats keep the other timers from running out.")
}

/// Says why the winner of an election in the last move timed out first, although all timers have
/// the same length. Returns e.g. `your move made only the timer of S2 run out.`
fn explain_why_winner_timed_out_first(win: &ElectionAttempt, turn: &LevelTurn) -> String {
    let mut voters = win.supporters();
    voters.push(win.candidate);
    voters.sort();

    match turn.played_move {
        Some(LevelMove {
            tool: Tool::Timer,
            server,
        }) if server == win.candidate => {
            format!("your move made only the timer of {server} run out.")
        }
        Some(LevelMove {
            tool: Tool::Restart,
            server,
        }) if voters.contains(&server) => {
            voters.retain(|voter| *voter != server);
            format!(
                "the timer of {server} started at its restart in move {}, not together with that of {}.",
                turn.journal.move_count(),
                join_with_and(voters)
            )
        }
        _ => format!(
            "the timers of {} had started at different times.",
            join_with_and(voters)
        ),
    }
}

/// Returns e.g. `S1 and S2 are a majority in term 1, so writes get “ok”.`
fn explain_no_stalled_write(turn: &LevelTurn) -> String {
    let cluster = &turn.cluster;
    let Some(majority) = find_connected_majority(cluster) else {
        return "no majority runs and is connected, so even correct servers must wait.".to_owned();
    };
    let names = join_with_and(majority.iter().map(|node| node.id));

    let Some(leader) = majority.iter().find(|node| is_leader(node.id, cluster)) else {
        let stalled_servers =
            harm::find_majority_with_failed_election(cluster, &turn.journal).unwrap_or_default();
        return match stalled_servers.iter().find(|node| harm::is_candidate(node)) {
            Some(candidate) => format!(
                "{names} can't elect a leader, but no write has failed. Try one at {}.",
                candidate.id
            ),
            None => format!("{names} are a majority, but no election among them has failed."),
        };
    };

    // A server in a higher term rejects the leader's entries.
    let mut accepting_servers = majority.clone();
    accepting_servers.retain(|node| node.term <= leader.term);

    if is_majority(&accepting_servers, cluster) {
        format!(
            "{} are a majority in term {}, so writes get “ok”.",
            join_with_and(node_ids(accepting_servers)),
            leader.term
        )
    } else {
        format!(
            "{names} disagree on who leads, but no write waits at {}.",
            leader.id
        )
    }
}

/// Returns e.g. `S3's disk is full, but S1 and S2 are a majority without it.`
fn explain_no_write_blocked_by_disk(turn: &LevelTurn) -> String {
    let cluster = &turn.cluster;
    let Some(full_node) = cluster.nodes.iter().find(|node| harm::has_full_disk(node)) else {
        let node_with_small_disk = cluster.nodes.iter().find(|node| node.disk.room.is_some());
        let advice = match node_with_small_disk {
            Some(node) => format!(
                " {} fills its disk only while a leader sends it the log.",
                node.id
            ),
            None => String::new(),
        };
        return format!("no full disk has stopped a server.{advice}");
    };
    let full_server = full_node.id;

    let Some(leader) = cluster.current_leader().map(|node| node.id) else {
        return format!("{full_server}'s disk is full, but no server leads, so no write can wait.");
    };

    let outlook = ClusterOutlook::from_cluster(cluster);
    let reachable = outlook.find_connected_servers(leader);
    if is_majority(&reachable, cluster) {
        let names = join_with_and(node_ids(reachable));
        format!("{full_server}'s disk is full, but {names} are a majority without it.")
    } else if outlook.faults().is_cut(leader, full_server) {
        format!("{full_server}'s disk is full, but a cut keeps {leader} from {full_server} anyway.")
    } else {
        format!("{leader} needs {full_server}, whose disk is full, but no write waits.")
    }
}
