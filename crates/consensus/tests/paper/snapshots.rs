//! §7 log compaction, and the `InstallSnapshot` RPC of Figure 13.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::types::disk::ReadAt;
use raft_consensus::types::{
    Configuration, Envelope, InstallSnapshot, InstallSnapshotResponse, JoinToken, LogIndex, MembershipChange,
    Message, NodeId, Snapshot, SnapshotData, StoredSnapshot,
};
use raft_consensus::{
    Compaction, Event, IgnoreReason, Input, Limits, Output, ProposalOutcome, Quiet, ReadWay,
    ReplicationState, Role, RoleName, Rule, RuleSet,
};

use crate::common::server::{
    Deed, Server, append, appends, data_of, diverged, granted, heartbeat_round, in_round, matched, messages,
    of, piece, piece_of, position, received, vote_request,
};

/// Size of a snapshot chunk. The snapshots of these tests need three chunks.
const PIECE: u64 = 8;

fn limits() -> Limits {
    Limits {
        chunk_bytes: PIECE,
        ..Limits::default()
    }
}

/// Returns a leader of term 1 in a cluster of three. It has committed entry 4, and S3 has nothing.
fn uncompacted_leader() -> Server {
    let mut leader = of(1, 3).with_limits(limits()).start().elected_by(&[2]);
    for number in 2..=4 {
        leader.propose(number);
    }
    leader.receive(2, 1, matched(4));
    assert_eq!(leader.commit(), 4);
    leader
}

/// Like [`uncompacted_leader`], but all entries were compacted into a snapshot. The first chunk is
/// in flight to S3.
fn compacted_leader() -> Server {
    let mut leader = uncompacted_leader();
    leader.snapshot();
    leader
}

/// Returns the receiver, the offset and the length of each snapshot chunk.
fn pieces(sent: &[Envelope]) -> Vec<(u64, u64, usize)> {
    let of = |envelope: &Envelope| {
        if let Message::InstallSnapshot(request) = &envelope.message {
            Some((envelope.to.number(), request.offset, request.data.len()))
        } else {
            None
        }
    };
    sent.iter().filter_map(of).collect()
}

fn first_index(server: &Server) -> u64 {
    server.raft.state().persistent.log.first_index().number()
}

/// Returns a follower of S1 in term 2.
fn follower(log: &[u64]) -> Server {
    of(2, 3).with_limits(limits()).in_term(2).with_log(log).start()
}

/// Delivers a whole snapshot in one chunk.
fn install(server: &mut Server, last: (u64, u64)) -> Vec<Envelope> {
    server.receive(1, 2, piece(last, 7, 0..24))
}

#[test]
fn once_the_snapshot_completes_the_server_may_delete_all_log_entries_up_through_the_last_included_index() {
    let leader = compacted_leader();
    assert_eq!(first_index(&leader), 5);
    assert!(leader.raft.state().persistent.log.is_empty());
    let snapshot = leader.raft.state().persistent.snapshot.as_ref().unwrap();
    assert_eq!(snapshot.last, position(4, 1));
    assert!(snapshot.data == data_of(leader.machine)[..]);
}

/// Returns a follower with this compaction policy. It has three entries, of which two are
/// committed.
fn with_policy(compaction: Compaction) -> Server {
    let limits = Limits {
        compaction,
        ..limits()
    };
    let mut follower = of(2, 3).with_limits(limits).in_term(1).start();
    follower.receive(1, 1, append((0, 0), &[1, 1, 1], 2));
    follower.deeds.clear();
    follower.snapshot_if_due();
    follower
}

#[test]
fn each_server_takes_snapshots_independently_covering_just_the_committed_entries_in_its_log() {
    let follower = with_policy(Compaction::of(Some(1), None, 0));
    let snapshot = follower.raft.state().persistent.snapshot.as_ref();
    assert_eq!(snapshot.map(|snapshot| snapshot.last), Some(position(2, 1)));
    assert_eq!(follower.log_terms(), [1], "the third is not committed");
    assert!(
        follower.deeds.iter().all(|deed| !matches!(deed, Deed::Sent(_))),
        "nobody is asked or told"
    );
}

/// §7: frequent snapshots waste disk bandwidth, and rare ones risk filling the disk.
#[test]
fn one_simple_strategy_is_to_take_a_snapshot_when_the_log_reaches_a_fixed_size_in_bytes() {
    // Two entries with 9 bytes each ("of term 1") and an overhead of 16 bytes.
    for (bytes, expected) in [(50, Some(position(2, 1))), (51, None)] {
        let follower = with_policy(Compaction::of(None, Some(bytes), 0));
        let snapshot = follower.raft.state().persistent.snapshot.as_ref();
        assert_eq!(snapshot.map(|snapshot| snapshot.last), expected, "{bytes} bytes");
    }
}

#[test]
fn as_well_as_any_prior_snapshot() {
    let mut leader = compacted_leader();
    leader.propose(5);
    leader.receive(2, 1, matched(5));
    leader.snapshot();
    let snapshot = leader.raft.state().persistent.snapshot.as_ref().unwrap();
    assert_eq!(snapshot.last, position(5, 1));
    let image = leader.image_with(0);
    assert_eq!(image.snapshot.as_ref(), Some(snapshot));
    assert_eq!(image.log.first_index(), LogIndex::new(6));
}

#[test]
fn the_last_included_index_and_term_are_preserved_for_the_consistency_check_for_the_first_entry_following_it()
{
    let mut leader = compacted_leader();
    let sent = leader.propose(5);
    assert_eq!(appends(&sent), [(2, 4, 1)], "entry 5 follows the snapshot's last");
    let mut restarted = leader.restarted_with(0);
    let answered = restarted.receive(3, 2, append((4, 1), &[2], 4));
    assert_eq!(messages(&answered), [matched(5)]);
    let mut other = leader.restarted_with(0);
    let refused = other.receive(3, 2, append((6, 2), &[2], 4));
    assert_eq!(messages(&refused), [diverged(6, (5, 1))]);
}

#[test]
fn the_snapshot_includes_the_latest_configuration_in_the_log_as_of_the_last_included_index() {
    let leader = compacted_leader();
    let snapshot = leader.raft.state().persistent.snapshot.as_ref().unwrap();
    let three = Configuration::of_voters([1, 2, 3].map(NodeId::new));
    assert_eq!(*snapshot.configuration, three);
    let mut follower = follower(&[]);
    install(&mut follower, (4, 1));
    let sevens = Configuration::of_voters((1..=7).map(NodeId::new));
    assert_eq!(
        *follower.raft.state().configuration(),
        sevens,
        "that of the snapshot"
    );
    let rules = RuleSet::sound().without(Rule::SnapshotCarriesConfiguration);
    let mut broken = of(2, 3).with_rules(rules).in_term(2).start();
    install(&mut broken, (4, 1));
    assert_eq!(*broken.raft.state().configuration(), three, "the one it had");
}

#[test]
fn the_leader_sends_its_snapshot_when_it_has_already_discarded_the_next_log_entry_that_it_needs_to_send() {
    let mut leader = uncompacted_leader();
    assert!(
        pieces(&leader.receive(2, 1, matched(4))).is_empty(),
        "nothing is gone yet"
    );
    let sent = leader.snapshot();
    assert_eq!(pieces(&sent), [(3, 0, 8)], "S2 has all, S3 needs entry 1");
    let needed =
        |event: &Event| matches!(event, Event::SnapshotNeeded { follower, .. } if follower.number() == 3);
    assert!(leader.events.iter().any(needed));
}

#[test]
fn entries_kept_behind_the_snapshot_spare_a_slow_follower_it() {
    let mut limits = limits();
    limits.compaction.retain = 3;
    let mut leader = of(1, 3).with_limits(limits).start().elected_by(&[2]);
    for number in 2..=4 {
        leader.propose(number);
    }
    leader.receive(2, 1, matched(4));
    leader.snapshot();
    assert_eq!(first_index(&leader), 2);
    let sent = leader.receive(3, 1, matched(1));
    assert_eq!(appends(&sent).first(), Some(&(3, 1, 3)));
}

#[test]
fn reply_immediately_if_term_is_less_than_current_term() {
    let mut follower = follower(&[1]);
    let sent = follower.receive(1, 1, piece((4, 1), 7, 0..24));
    assert_eq!(
        messages(&sent),
        [Message::InstallSnapshotResponse(
            InstallSnapshotResponse::StaleTerm
        )]
    );
    assert_eq!(sent[0].term.number(), 2);
    assert_eq!(follower.log_terms(), [1]);
}

#[test]
fn reply_and_wait_for_more_data_chunks_if_done_is_false() {
    let mut follower = follower(&[1, 1]);
    let sent = follower.receive(1, 2, piece((4, 1), 7, 0..8));
    assert_eq!(messages(&sent), [received((4, 1), 8)]);
    assert_eq!(follower.log_terms(), [1, 1], "nothing has changed");
    let sent = follower.receive(1, 2, piece((4, 1), 7, 8..16));
    assert_eq!(messages(&sent), [received((4, 1), 16)]);
    let sent = follower.receive(1, 2, piece((4, 1), 7, 16..24));
    assert_eq!(messages(&sent), [matched(4)]);
    assert_eq!(follower.machine, 7);
    assert_eq!(follower.commit(), 4);
}

#[test]
fn write_data_into_the_snapshot_at_the_given_offset_and_no_other() {
    let mut follower = follower(&[]);
    let early = follower.receive(1, 2, piece((4, 1), 7, 8..16));
    assert_eq!(messages(&early), [received((4, 1), 0)]);
    follower.receive(1, 2, piece((4, 1), 7, 0..8));
    let again = follower.receive(1, 2, piece((4, 1), 7, 0..8));
    assert_eq!(messages(&again), [received((4, 1), 8)]);
    let reason = IgnoreReason::OutOfPlace;
    assert!(
        follower
            .events
            .iter()
            .any(|event| matches!(event, Event::Ignored { reason: its, .. } if *its == reason))
    );
}

#[test]
fn discard_any_existing_or_partial_snapshot_with_a_smaller_index() {
    let mut follower = follower(&[]);
    follower.receive(1, 2, piece((4, 1), 7, 0..16));
    let sent = follower.receive(1, 2, piece((6, 2), 9, 0..8));
    assert_eq!(messages(&sent), [received((6, 2), 8)]);
    follower.receive(1, 2, piece((6, 2), 9, 8..24));
    assert_eq!((follower.machine, follower.commit()), (9, 6));
    let late = install(&mut follower, (4, 1));
    assert_eq!(messages(&late), [matched(6)], "answered, and not installed");
    assert_eq!(follower.machine, 9);
}

/// A leader never returns to an earlier snapshot. So a chunk of an earlier snapshot must be a late
/// message.
#[test]
fn a_piece_of_an_earlier_snapshot_does_not_undo_what_is_there_of_a_later_one() {
    let mut follower = follower(&[]);
    follower.receive(1, 2, piece((6, 2), 9, 0..16));
    let late = follower.receive(1, 2, piece((4, 1), 7, 0..8));
    assert_eq!(messages(&late), []);
    let whole = install(&mut follower, (4, 1));
    assert_eq!(messages(&whole), [], "however much of it comes");
    let sent = follower.receive(1, 2, piece((6, 2), 9, 16..24));
    assert_eq!(messages(&sent), [matched(6)]);
    assert_eq!((follower.machine, follower.commit()), (9, 6));
}

#[test]
fn if_an_existing_entry_has_the_same_index_and_term_retain_log_entries_following_it_and_reply() {
    let mut follower = follower(&[1, 1, 1, 2]);
    let sent = install(&mut follower, (2, 1));
    assert_eq!(messages(&sent), [matched(2)]);
    assert_eq!(follower.log_terms(), [1, 2]);
    assert_eq!(first_index(&follower), 3);
    assert_eq!(follower.image_with(0).log, follower.raft.state().persistent.log);
}

#[test]
fn discard_the_entire_log() {
    let mut follower = follower(&[1, 1, 1, 1, 1]);
    install(&mut follower, (3, 2));
    assert!(follower.log_terms().is_empty());
    assert_eq!(first_index(&follower), 4);
    assert_eq!(follower.image_with(0).log, follower.raft.state().persistent.log);
    let discarded = |event: &Event| match event {
        Event::SnapshotInstalled { discarded, .. } => {
            discarded.map(|(first, last)| (first.number(), last.number()))
        }
        _ => None,
    };
    assert_eq!(follower.events.iter().find_map(discarded), Some((1, 5)));
}

#[test]
fn an_uncommitted_configuration_that_the_snapshot_supersedes_goes_with_the_log() {
    let mut follower = follower(&[1]);
    let alone = Configuration::of_voters([NodeId::new(2)]);
    let entry =
        raft_consensus::types::Entry::configuration(raft_consensus::types::Term::new(1), alone.clone());
    let mut request = append((1, 1), &[1], 0);
    if let Message::AppendEntries(request) = &mut request {
        request.entries = raft_consensus::types::Entries::new(LogIndex::new(2), vec![entry]);
    }
    follower.receive(1, 2, request);
    assert_eq!(*follower.raft.state().configuration(), alone);
    install(&mut follower, (2, 2));
    assert_eq!(follower.raft.state().configuration().voters.len(), 7);
}

#[test]
fn reset_the_state_machine_using_the_snapshot_contents() {
    let mut follower = follower(&[1]);
    install(&mut follower, (4, 1));
    let restored = |deed: &Deed| matches!(deed, Deed::Restored(index) if index.number() == 4);
    assert!(follower.deeds.iter().any(restored));
    let state = &follower.raft.state().volatile;
    assert_eq!(
        (state.applied, state.commit),
        (LogIndex::new(4), LogIndex::new(4))
    );
    follower.receive(1, 2, append((4, 1), &[2], 5));
    assert_eq!(follower.commit(), 5, "and it goes on from there");
}

#[test]
fn the_acknowledgement_of_a_snapshot_waits_for_the_disk() {
    let mut follower = of(2, 3).in_term(2).with_log(&[1]).on_a_slow_disk().start();
    assert!(install(&mut follower, (4, 1)).is_empty());
    assert!(
        follower.election_timeout().is_empty(),
        "who has it not on disk stands for no election"
    );
    let stays = |event: &Event| {
        matches!(
            event,
            Event::Stayed {
                reason: Quiet::Installing
            }
        )
    };
    assert!(follower.events.iter().any(stays));
    assert_eq!(messages(&follower.sync_all()), [matched(4)]);
    let asked = follower.election_timeout();
    assert!(asked.is_empty(), "its vote is not on disk yet");
    let votes = follower.sync_all();
    assert_eq!(
        messages(&votes)[0],
        vote_request(4, 1),
        "it stands with the snapshot's last entry"
    );
}

#[test]
fn a_power_cut_before_that_leaves_the_log_as_it_was() {
    let mut follower = of(2, 3).in_term(2).with_log(&[1]).on_a_slow_disk().start();
    install(&mut follower, (4, 1));
    let before = follower.restarted_with(0);
    assert_eq!((before.log_terms(), before.commit()), (vec![1], 0));
    let after = follower.restarted_with(1);
    assert_eq!((after.machine, after.commit(), first_index(&after)), (7, 4, 5));
}

#[test]
fn a_lost_piece_is_sent_again_once_a_later_round_does_not_count_it() {
    let mut leader = compacted_leader();
    let sent = leader.receive(3, 1, received((4, 1), 8));
    assert_eq!(pieces(&sent), [(3, 8, 8)], "the next piece");
    assert!(
        pieces(&leader.receive(3, 1, received((4, 1), 8))).is_empty(),
        "an answer that came twice"
    );
    let asked = leader.heartbeat_timeout();
    assert_eq!(pieces(&asked), [(3, 8, 0)], "a heartbeat asks how far it is");
    let round = heartbeat_round(&asked, 3);
    let mut lost = received((4, 1), 8);
    if let Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { round: its, .. }) = &mut lost
    {
        *its = round;
    }
    assert_eq!(pieces(&leader.receive(3, 1, lost)), [(3, 8, 8)]);
}

#[test]
fn a_follower_that_has_started_again_gets_the_snapshot_from_its_first_byte() {
    let mut leader = compacted_leader();
    leader.receive(3, 1, received((4, 1), 16));
    let round = heartbeat_round(&leader.heartbeat_timeout(), 3);
    let mut nothing = received((4, 1), 0);
    if let Message::InstallSnapshotResponse(InstallSnapshotResponse::Received { round: its, .. }) =
        &mut nothing
    {
        *its = round;
    }
    assert_eq!(pieces(&leader.receive(3, 1, nothing)), [(3, 0, 8)]);
}

#[test]
fn any_acknowledgement_that_reaches_the_log_ends_the_sending() {
    let mut leader = compacted_leader();
    leader.propose(5);
    let sent = leader.receive(3, 1, matched(4));
    assert_eq!(appends(&sent), [(3, 4, 1)]);
    let Role::Leader(state) = &leader.raft.state().role else {
        panic!("it leads")
    };
    assert!(matches!(
        state.peers[&NodeId::new(3)].flow,
        ReplicationState::Replicate { .. }
    ));
}

#[test]
fn no_snapshot_is_taken_while_a_follower_that_answers_is_sent_one() {
    let mut limits = limits();
    limits.compaction.entries = Some(1);
    let mut leader = compacted_leader();
    leader.raft.change_settings(|settings| settings.limits = limits);
    leader.propose(5);
    leader.receive(2, 1, matched(5));
    leader.snapshot_if_due();
    assert_eq!(first_index(&leader), 5, "it would let the sending begin anew");
    leader.wait(200);
    leader.snapshot_if_due();
    assert_eq!(first_index(&leader), 6, "who answers no more holds nobody up");
}

#[test]
fn pieces_that_contradict_are_refused_and_change_nothing() {
    let mut follower = follower(&[1]);
    follower.receive(1, 2, piece((4, 1), 7, 0..8));
    let before = follower.raft.state().clone();
    let change = |change: fn(&mut InstallSnapshot)| {
        let mut request = piece_of((4, 1), 7, 8..16);
        change(&mut request);
        Message::InstallSnapshot(request)
    };
    let contradicting = [
        change(|request| request.total = 25),
        change(|request| request.configuration = Configuration::of_voters([NodeId::new(1)]).into()),
        change(|request| request.configuration = Configuration::default().into()),
        change(|request| request.offset = u64::MAX),
        change(|request| request.total = 9),
        change(|request| request.last = position(4, 3)),
        change(|request| request.last = position(0, 0)),
        change(|request| request.last = position(u64::MAX, 1)),
        change(|request| request.last = position(u64::MAX - 1, 1)),
    ];
    for message in contradicting {
        assert!(follower.receive(1, 2, message.clone()).is_empty(), "{message:?}");
        assert_eq!(follower.raft.state().persistent, before.persistent);
        assert_eq!(follower.raft.state().role, before.role, "{message:?}");
    }
}

#[test]
fn a_snapshot_speaks_for_its_leader_as_entries_do() {
    let mut candidate = of(2, 3).start();
    candidate.election_timeout();
    candidate.receive(3, 1, piece((1, 1), 7, 0..8));
    assert_eq!(candidate.raft.state().role.leader(), Some(NodeId::new(3)));
    assert!(candidate.receive(1, 1, granted()).is_empty(), "it stands no more");
}

/// The follower has none of the new snapshot, so it would refuse a chunk from the middle.
#[test]
fn response_about_another_snapshot_does_not_advance_transfer() {
    let mut leader = compacted_leader();
    leader.propose(5);
    leader.receive(2, 1, matched(5));
    assert_eq!(pieces(&leader.snapshot()), [(3, 0, 8)], "the transfer restarts");

    assert_eq!(pieces(&leader.receive(3, 1, received((4, 1), 16))), []);
    assert_eq!(pieces(&leader.receive(3, 1, received((5, 1), 8))), [(3, 8, 8)]);
}

#[test]
fn response_with_more_bytes_than_snapshot_does_not_advance_transfer() {
    let mut leader = compacted_leader();

    assert_eq!(pieces(&leader.receive(3, 1, received((4, 1), 25))), []);
    assert_eq!(pieces(&leader.receive(3, 1, received((4, 1), 8))), [(3, 8, 8)]);
}

#[test]
fn snapshot_response_confirms_read_only_in_its_term_and_round() {
    let mut leader = compacted_leader();
    let round = heartbeat_round(&leader.read(7, ReadWay::Index), 3).number();
    leader.answers.clear();

    for (term, other_round) in [(1, round - 1), (1, round + 1), (0, round)] {
        leader.receive(3, term, in_round(other_round, received((4, 1), 0)));
        assert_eq!(leader.answers, [], "term {term}, round {other_round}");
    }

    leader.receive(3, 1, in_round(round, received((4, 1), 0)));
    assert_eq!(leader.outcome(), ProposalOutcome::ReadAt(LogIndex::new(4)));
}

#[test]
fn follower_that_needs_last_compacted_entry_gets_snapshot() {
    let mut limits = limits();
    limits.compaction.retain = 3;
    let mut leader = uncompacted_leader();
    leader.raft.change_settings(|settings| settings.limits = limits);

    let sent = leader.snapshot();
    assert_eq!(first_index(&leader), 2);
    assert_eq!(pieces(&sent), [(3, 0, 8)]);
}

#[test]
fn follower_with_all_chunks_gets_only_heartbeats_until_it_loses_them() {
    let mut leader = compacted_leader();
    assert_eq!(pieces(&leader.receive(3, 1, received((4, 1), 24))), []);

    let sent = leader.heartbeat_timeout();
    assert_eq!(pieces(&sent), [(3, 24, 0)]);
    let round = heartbeat_round(&sent, 3).number();
    assert_eq!(leader.receive(3, 1, in_round(round, received((4, 1), 24))), []);
    assert_eq!(leader.events, [], "no chunk was lost");

    let sent = leader.receive(3, 1, in_round(round, received((4, 1), 0)));
    assert_eq!(pieces(&sent), [(3, 0, 8)]);
}

#[test]
fn empty_snapshot_is_sent_again_if_its_chunk_is_lost() {
    let mut leader = uncompacted_leader();
    let sent = leader.input(Input::SnapshotTaken {
        index: LogIndex::new(4),
        data: Bytes::new().into(),
    });
    assert_eq!(pieces(&sent), [(3, 0, 0)]);

    let round = heartbeat_round(&leader.heartbeat_timeout(), 3).number();
    let sent = leader.receive(3, 1, in_round(round, received((4, 1), 0)));
    assert_eq!(pieces(&sent), [(3, 0, 0)]);
}

/// A file that the core must leave to its host to read.
struct UnreadFile;

impl ReadAt for UnreadFile {
    fn len(&self) -> io::Result<u64> {
        Ok(24)
    }

    fn read_exact_at(&self, _: u64, _: &mut [u8]) -> io::Result<()> {
        panic!("the core must not block on a file")
    }
}

#[test]
fn host_is_asked_to_read_next_chunk_of_stored_snapshot() {
    let mut leader = uncompacted_leader();
    let data = SnapshotData::Stored(StoredSnapshot {
        number: 1,
        file_bytes: 24,
        checksum: 0,
        range: 0..24,
        file: Arc::new(UnreadFile),
    });
    let index = LogIndex::new(4);
    leader.input(Input::SnapshotTaken { index, data });

    leader.absorb_message(3, 1, received((4, 1), 8));
    let mut output = Output::default();
    leader.raft.flush(&mut output);
    assert_eq!(output.unread, [(NodeId::new(3), 8..16)]);
}

/// Returns a leader that would take a snapshot through entry 5, but S3 receives the previous one.
fn leader_with_postponed_snapshot() -> Server {
    let mut leader = compacted_leader();
    leader
        .raft
        .change_settings(|settings| settings.limits.compaction.entries = Some(1));
    leader.propose(5);
    leader.receive(2, 1, matched(5));
    leader
}

/// Advances the clock. S3 then reports that it has `bytes` bytes of the previous snapshot.
fn is_snapshot_due_after(leader: &mut Server, millis: u64, bytes: u64) -> bool {
    leader.wait(millis);
    leader.receive(3, 1, received((4, 1), bytes));
    leader.raft.snapshot_due(leader.now()).is_some()
}

/// A restore can take long. A newer snapshot would make the follower start again each time.
#[test]
fn snapshot_waits_longer_for_restore_than_for_stuck_transfer() {
    for (bytes, election_timeouts) in [(16, 4), (24, 60)] {
        let mut leader = leader_with_postponed_snapshot();
        assert!(!is_snapshot_due_after(&mut leader, 0, bytes));

        assert!(!is_snapshot_due_after(
            &mut leader,
            election_timeouts * 150 - 1,
            bytes
        ));
        assert!(is_snapshot_due_after(&mut leader, 1, bytes), "{bytes} bytes");
    }
}

#[test]
fn snapshot_waits_for_any_restore_if_host_keeps_entries_for_followers() {
    let mut leader = leader_with_postponed_snapshot().with_safeguards();
    leader.raft.keep_entries_for_followers(1_000);
    assert!(!is_snapshot_due_after(&mut leader, 0, 24));

    assert!(!is_snapshot_due_after(&mut leader, 3_600_000, 24));

    leader.wait(150);
    assert!(leader.raft.snapshot_due(leader.now()).is_some(), "S3 is silent");
}

/// The snapshot contains the state machine, which lacks the entries that are not applied yet.
#[test]
fn snapshot_is_due_through_applied_index() {
    let mut follower = with_policy(Compaction::of(Some(1), None, 0));
    assert_eq!(follower.raft.snapshot_due(follower.now()), None);

    follower.receive(1, 1, append((3, 1), &[1], 3));
    follower.absorb_message(1, 1, append((4, 1), &[], 4));
    assert_eq!(follower.commit(), 4);
    assert_eq!(follower.raft.snapshot_due(follower.now()), Some(LogIndex::new(3)));
}

/// Otherwise the server would take a snapshot after each entry.
#[test]
fn retained_entries_do_not_count_towards_next_snapshot() {
    for policy in [
        Compaction::of(Some(2), None, 9),
        Compaction::of(None, Some(50), 9),
    ] {
        let mut follower = with_policy(policy);
        assert!(follower.raft.state().persistent.snapshot.is_some());

        follower.receive(1, 1, append((3, 1), &[], 3));
        assert_eq!(follower.raft.snapshot_due(follower.now()), None, "{policy:?}");
    }
}

/// Such a snapshot would have no voters, and each follower would refuse it.
#[test]
fn no_snapshot_is_due_before_server_knows_configuration() {
    let mut limits = limits();
    limits.compaction.entries = Some(1);
    let mut joined = of(4, 0).with_limits(limits).start();

    joined.receive(1, 1, append((0, 0), &[1, 1], 2));
    assert_eq!(joined.commit(), 2);
    assert_eq!(joined.raft.snapshot_due(joined.now()), None);
}

/// A later leader can remove the uncommitted entry, but can't change the snapshot.
#[test]
fn snapshot_omits_uncommitted_configuration() {
    let mut leader = uncompacted_leader();
    leader.change(MembershipChange::Join(JoinToken::new(4)));
    assert_eq!(leader.configuration(), "{1 2 3}+4");

    leader.snapshot();
    let snapshot = leader.raft.state().persistent.snapshot.as_ref().unwrap();
    assert_eq!(snapshot.configuration.to_string(), "{1 2 3}");
}

/// Snapshots are taken in the background, so a newer one can come first. Followers tell snapshots
/// apart by their last entries, so the data for one entry must not change either.
#[test]
fn snapshot_that_covers_no_further_entry_is_ignored() {
    let mut follower = with_policy(Compaction::of(Some(1), None, 2));
    let before = follower.raft.state().persistent.clone();

    for index in [1, 2].map(LogIndex::new) {
        let data = data_of(9).into();
        follower.input(Input::SnapshotTaken { index, data });
        assert_eq!(follower.raft.state().persistent, before, "through {index}");
    }
}

/// Without a further entry, no newer snapshot could replace an unreadable one.
#[test]
fn leader_outdates_snapshot_with_one_noop() {
    let mut leader = compacted_leader();

    for _ in 0..2 {
        leader.raft.outdate_snapshot();
        assert_eq!(leader.last_index(), 5);
    }
}

#[test]
fn follower_and_transferring_leader_append_nothing_to_outdate_snapshot() {
    let mut follower = follower(&[]);
    install(&mut follower, (4, 1));
    let mut leader = compacted_leader();
    leader.transfer(2);

    for mut server in [follower, leader] {
        server.raft.outdate_snapshot();
        assert_eq!(server.last_index(), 4, "{}", server.id());
    }
}

/// The follower has not compared entry 3 with the leader's log.
#[test]
fn needless_snapshot_is_acknowledged_only_through_commit_index() {
    let mut follower = follower(&[1, 1, 1]);
    follower.receive(1, 2, append((2, 1), &[], 2));

    for last in [(1, 1), (2, 1)] {
        assert_eq!(messages(&install(&mut follower, last)), [matched(2)]);
        assert_eq!(follower.raft.state().persistent.snapshot, None);
    }
}

/// The follower keeps entries 3 and 4, but has not compared them with the leader's log.
#[test]
fn installed_snapshot_is_acknowledged_only_through_its_last_entry() {
    let mut follower = follower(&[1, 1, 1, 1]);

    assert_eq!(messages(&install(&mut follower, (2, 1))), [matched(2)]);
}

#[test]
fn leader_ignores_snapshot_of_its_own_term() {
    let mut leader = uncompacted_leader();

    assert_eq!(leader.receive(2, 1, piece((9, 1), 7, 0..24)), []);
    assert_eq!((leader.role(), leader.commit()), (RoleName::Leader, 4));
}

#[test]
fn snapshot_that_contradicts_committed_entry_is_ignored() {
    let mut follower = follower(&[1, 2]);
    follower.receive(1, 2, append((2, 2), &[], 2));
    let before = follower.raft.state().persistent.clone();

    for last in [(1, 2), (2, 1), (3, 1)] {
        assert_eq!(install(&mut follower, last), [], "{last:?}");
        assert_eq!(follower.raft.state().persistent, before);
    }

    assert_eq!(messages(&install(&mut follower, (3, 2))), [matched(3)]);
}

#[test]
fn malformed_first_chunk_is_ignored() {
    let without_voters = InstallSnapshot {
        configuration: Configuration::default().into(),
        ..piece_of((4, 1), 7, 0..8)
    };
    let longer_than_snapshot = InstallSnapshot {
        total: 7,
        ..piece_of((4, 1), 7, 0..8)
    };
    let impossible_positions = [(0, 1), (4, 0), (4, 3), (u64::MAX / 2 + 1, 1)];
    let misplaced = impossible_positions.map(|last| piece_of(last, 7, 0..8));

    for chunk in misplaced
        .into_iter()
        .chain([without_voters, longer_than_snapshot])
    {
        let mut follower = follower(&[]);
        let sent = follower.receive(1, 2, Message::InstallSnapshot(chunk.clone()));
        assert_eq!(sent, [], "{chunk:?}");
        assert_eq!(follower.raft.state().role.leader(), None, "{chunk:?}");
    }
}

/// The entries on disk are from a deposed leader, so they prove nothing about the snapshot.
#[test]
fn snapshot_that_replaces_longer_log_is_acknowledged_only_from_disk() {
    let boot = of(2, 3).in_term(2).with_log(&[1, 1, 1, 1, 1]);
    let mut follower = boot.on_a_slow_disk().start();

    assert_eq!(install(&mut follower, (3, 2)), []);
    assert_eq!(messages(&follower.sync_all()), [matched(3)]);
}

#[test]
fn partial_snapshot_is_dropped_when_its_entries_are_committed() {
    let mut follower = follower(&[1, 1, 1, 1]);
    follower.receive(1, 2, piece((4, 1), 7, 0..8));
    let is_receiving = |server: &Server| matches!(&server.raft.state().role, Role::Follower(role) if role.incoming.is_some());

    follower.receive(1, 2, append((4, 1), &[], 3));
    assert!(is_receiving(&follower));

    follower.receive(1, 2, append((4, 1), &[], 4));
    assert!(!is_receiving(&follower));
}

/// Returns a follower of S1 in term 2, whose host stores the chunks of snapshots.
fn hosted_follower(log: &[u64]) -> Server {
    let mut follower = follower(log);
    follower.raft.set_host_keeps_pieces();
    follower
}

/// Returns the host's report that it has restored the state machine from a snapshot.
fn restored(last: (u64, u64)) -> Input {
    let chunk = piece_of(last, 7, 0..24);
    Input::SnapshotRestored(Snapshot {
        last: chunk.last,
        configuration: chunk.configuration,
        data: chunk.data.into(),
    })
}

#[test]
fn host_gets_each_chunk_once_and_in_order() {
    let mut follower = hosted_follower(&[]);
    for range in [8..16, 0..8, 0..8, 8..8, 16..24, 8..16] {
        follower.absorb_message(1, 2, piece((4, 1), 7, range));
    }

    let mut output = Output::default();
    follower.raft.flush(&mut output);
    assert_eq!(
        output.received,
        [0..8, 8..16].map(|range| piece_of((4, 1), 7, range))
    );
}

#[test]
fn hosted_snapshot_is_acknowledged_only_after_restore() {
    let mut follower = hosted_follower(&[]);
    follower.receive(1, 2, piece((4, 1), 7, 0..8));
    let sent = follower.receive(1, 2, piece((4, 1), 7, 8..24));
    assert_eq!(messages(&sent), [received((4, 1), 24)]);
    assert_eq!(follower.commit(), 0);

    assert_eq!(messages(&follower.input(restored((4, 1)))), [matched(4)]);
    assert_eq!(follower.commit(), 4);
}

/// The follower has not compared entries 3 and 4 with the leader's log.
#[test]
fn restored_snapshot_is_acknowledged_only_through_its_last_entry() {
    let mut follower = hosted_follower(&[1, 1, 1, 1]);
    install(&mut follower, (2, 1));

    assert_eq!(messages(&follower.input(restored((2, 1)))), [matched(2)]);
}

/// The restore has set the state machine back to entry 2.
#[test]
fn entries_committed_during_restore_are_applied_after_it() {
    let mut follower = hosted_follower(&[1, 1, 1, 1]);
    install(&mut follower, (2, 1));
    follower.absorb_message(1, 2, append((4, 1), &[], 4));

    follower.input(restored((2, 1)));
    let applied = follower.deeds.iter().filter_map(|deed| match deed {
        Deed::Applied(index, _) => Some(index.number()),
        _ => None,
    });
    assert_eq!(applied.collect::<Vec<_>>(), [3, 4]);
    assert_eq!(follower.commit(), 4);
}

#[test]
fn restore_keeps_chunks_of_later_snapshot() {
    let mut follower = hosted_follower(&[]);
    install(&mut follower, (4, 1));
    follower.receive(1, 2, piece((6, 2), 7, 0..8));

    follower.input(restored((4, 1)));
    let sent = follower.receive(1, 2, piece((6, 2), 7, 8..16));
    assert_eq!(messages(&sent), [received((6, 2), 16)]);
}

/// Its vote requests describe a log that the snapshot has replaced.
#[test]
fn candidate_steps_down_if_restored_snapshot_replaces_its_log() {
    for (last, role) in [((2, 1), RoleName::Candidate), ((2, 2), RoleName::Follower)] {
        let mut server = hosted_follower(&[1, 1]);
        install(&mut server, last);
        server.election_timeout();

        server.input(restored(last));
        assert_eq!(server.role(), role, "{last:?}");
    }
}

#[test]
fn follower_keeps_its_leader_when_restored_snapshot_replaces_its_log() {
    let mut follower = hosted_follower(&[1, 1]);
    install(&mut follower, (2, 2));

    follower.input(restored((2, 2)));
    assert_eq!(follower.raft.state().role.leader(), Some(NodeId::new(1)));
}

#[test]
fn server_starts_no_election_during_restore() {
    let mut follower = hosted_follower(&[]);
    install(&mut follower, (4, 1));
    follower.raft.begin_restoring();
    assert_eq!(follower.election_timeout(), []);

    follower.input(restored((4, 1)));
    follower.election_timeout();
    assert_eq!(follower.role(), RoleName::Candidate);
}

#[test]
fn server_starts_no_election_in_batch_that_installs_snapshot() {
    let mut follower = follower(&[]);
    follower.absorb_message(1, 2, piece((4, 1), 7, 0..24));

    follower.election_timeout();
    assert_eq!(follower.role(), RoleName::Follower);
}

#[test]
fn transfer_restarts_only_if_host_loses_current_snapshot() {
    let mut follower = hosted_follower(&[]);
    follower.receive(1, 2, piece((6, 2), 7, 0..8));

    for (lost, bytes) in [(position(4, 1), 8), (position(6, 2), 0)] {
        follower.input(Input::SnapshotLost(lost));
        let sent = follower.receive(1, 2, piece((6, 2), 7, 8..8));
        assert_eq!(messages(&sent), [received((6, 2), bytes)]);
    }
}
