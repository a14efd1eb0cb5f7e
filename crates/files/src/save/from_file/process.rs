//! Converts the in-memory state of a running or frozen node.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use raft_consensus::types::{Caller, Envelope, LocalTime, LogIndex, NodeId, NodeMap, Round, WriteSequence};
use raft_consensus::{
    Candidate, CatchUp, Durability, Follower, ForwardedRequest, InFlight, Leader, Lease, LostData,
    Persistent, PreCandidate, Probe, Progress, Reading, ReplicationState, Role, RoleName, SeenRequests,
    State, Transfer, TransferStage, Volatile,
};
use raft_server::node;
use raft_server::storage::wal::WalImage;
use raft_simulator::playground::{BacklogImage, Condition, ProcessImage, Timer, TimerImage, WorldImage};

use super::snapshot::build_incoming_snapshot;
use super::{EventOrderCounter, MemberCount, SaveProblem, ensure, ensure_not_in_past};
use crate::save::format::{FollowerProgressFile, HeldMessageFile, NodeFile, ReplicationStateFile};
use crate::save::scalar::Seconds;
use crate::save::seconds;

/// Builds the in-memory state of a running or frozen node, once its persistent state is known.
pub(super) struct NodeProcessImageBuilder<'a> {
    pub(super) id: NodeId,
    pub(super) image: &'a WorldImage,
    /// The node's clock reading.
    pub(super) now: LocalTime,
    pub(super) members: MemberCount,
    pub(super) persistent: Persistent,
}

impl NodeProcessImageBuilder<'_> {
    /// Validates and converts the node's role, volatile state, timer and pending work.
    /// `synced_bytes` is the durable length of the log's last file.
    pub(super) fn build_process(
        self,
        file: NodeFile,
        synced_bytes: u64,
        order_counter: &mut EventOrderCounter,
    ) -> Result<ProcessImage, SaveProblem> {
        let role = self.build_role(&file)?;
        let volatile = self.build_volatile_state(&file)?;
        let timer = self.build_timer(&file, order_counter)?;
        let held_messages = file
            .held
            .into_iter()
            .map(|message| self.build_held_message(message))
            .collect::<Result<_, SaveProblem>>()?;

        let memory = node::NodeImage {
            wal: WalImage { synced: synced_bytes },
            held: held_messages,
            proposals: file
                .proposals
                .iter()
                .map(|proposal| (proposal.index, proposal.term, proposal.id))
                .collect(),
            executed_again: file.executed_again.0,
            reads: file.reads.0,
            taking: file.taking,
            waiting_since: file.waiting_since,
            repeated: file.repeated,
            state: State {
                persistent: self.persistent,
                volatile,
                role,
            },
        };

        let is_frozen = file.state == Condition::Frozen;
        Ok(ProcessImage {
            memory,
            writes: file.writes.into_iter().map(|(_, write)| write).collect(),
            timer,
            snapshot_due: file.taking_due,
            waits_due: file.waits_due,
            frozen: is_frozen.then_some(file.backlog.0),
        })
    }

    /// Builds the node's role with the state that belongs to it.
    fn build_role(&self, file: &NodeFile) -> Result<Role, SaveProblem> {
        if let Some(voters) = &file.granted {
            self.members.check_ids(voters)?;
        }
        self.members.check_ids(&file.refused)?;
        self.members.check_ids(&file.leader)?;

        // By default, a candidate has only its own vote.
        let granted_votes = || file.granted.clone().unwrap_or_else(|| BTreeSet::from([self.id]));
        Ok(match file.role {
            RoleName::Follower => Role::Follower(Follower {
                leader: file.leader,
                incoming: file.incoming.as_ref().map(build_incoming_snapshot).transpose()?,
            }),
            RoleName::PreCandidate => Role::PreCandidate(PreCandidate {
                granted: granted_votes(),
                refused: file.refused.clone(),
            }),
            RoleName::Candidate => Role::Candidate(Candidate {
                granted: granted_votes(),
                refused: file.refused.clone(),
            }),
            RoleName::Leader => Role::Leader(self.build_leader(file)?),
        })
    }

    fn build_leader(&self, file: &NodeFile) -> Result<Leader, SaveProblem> {
        let follower_files = self.resolve_follower_progress_files(file)?;
        let peers = self.build_follower_progress(&follower_files)?;
        if let Some(transfer) = file.transfer {
            self.check_transfer_target(transfer)?;
        }

        Ok(Leader {
            peers,
            transfer: file.transfer,
            catching_up: self.build_catch_up_rounds(&file.peers)?,
            uncommitted: self.sum_uncommitted_weight(file.commit),
            reading: self.build_read_state(file)?,
            served: self.build_seen_requests(file)?,
            stamped: file.stamped,
        })
    }

    /// Checks that a leadership transfer goes to an existing node other than this one.
    fn check_transfer_target(&self, transfer: Transfer) -> Result<(), SaveProblem> {
        self.members.check_id(transfer.target)?;
        ensure(
            transfer.target != self.id,
            "it transfers its leadership to itself",
        )
    }

    /// Returns `id` if that node exists, or is a configured member that has not started yet.
    fn check_peer_id(&self, id: NodeId) -> Result<NodeId, SaveProblem> {
        let is_member = self.persistent.log.configuration().is_member(id);
        if is_member && MemberCount::check_possible_id(id).is_ok() {
            Ok(id)
        } else {
            self.members.check_id(id)
        }
    }

    /// Returns the total size of the entries after `commit`, as the leader's limits count it.
    fn sum_uncommitted_weight(&self, commit: LogIndex) -> u64 {
        let uncommitted_entries = self.persistent.log.iter().filter(|(index, _)| *index > commit);
        uncommitted_entries
            .map(|(_, entry)| entry.weight())
            .fold(0, u64::saturating_add)
    }

    /// Returns a leader's heartbeat rounds, its lease, and the reads that wait for a round. By
    /// default, the first round starts now.
    fn build_read_state(&self, file: &NodeFile) -> Result<Reading, SaveProblem> {
        if let Some(reading) = &file.reading {
            let callers = reading.waiting.iter().map(|read| read.caller);
            for remote_node in callers.filter_map(Caller::remote_node) {
                self.members.check_id(remote_node)?;
            }
            return Ok(reading.clone());
        }

        // Once the leader has asked a transfer target to campaign, it can't rely on a lease.
        let first_round = Round::new(1);
        let has_sent_timeout_now = file
            .transfer
            .is_some_and(|transfer| transfer.stage == TransferStage::Asked);
        let lease = if has_sent_timeout_now {
            Lease::Void
        } else if self.image.settings.protections.lease {
            Lease::From(first_round)
        } else {
            Lease::Off
        };

        Ok(Reading {
            round: first_round,
            open: VecDeque::from([(first_round, self.now)]),
            lease,
            ..Reading::default()
        })
    }

    /// Converts the requests that other nodes forwarded to this node, with their outcomes.
    fn build_seen_requests(&self, file: &NodeFile) -> Result<SeenRequests, SaveProblem> {
        for (caller, _) in file.served.iter() {
            self.members.check_id(caller.node)?;
        }
        Ok(SeenRequests::of(file.served.iter().copied()))
    }

    /// Converts the requests that this node forwarded to a leader, and that have no response yet.
    fn build_forwarded_requests(&self, file: &NodeFile) -> Result<VecDeque<ForwardedRequest>, SaveProblem> {
        let recipients = file.passed_on.iter().map(|request| &request.to);
        self.members.check_ids(recipients)?;

        let current_term = self.persistent.metadata.term;
        for request in file.passed_on.iter() {
            ensure(request.to != self.id, "it has forwarded a request to itself")?;
            ensure(
                request.term <= current_term,
                format!(
                    "it forwarded a request in term {}, after its own, {current_term}",
                    request.term
                ),
            )?;
        }
        Ok(file.passed_on.iter().cloned().collect())
    }

    /// Returns the current catch-up round of each learner.
    fn build_catch_up_rounds(
        &self,
        followers: &[FollowerProgressFile],
    ) -> Result<BTreeMap<NodeId, CatchUp>, SaveProblem> {
        // By default, each learner starts its first round now.
        let log = &self.persistent.log;
        let mut rounds = BTreeMap::new();
        for &learner in &log.configuration().learners {
            if learner != self.id {
                rounds.insert(learner, CatchUp::first(log.last_index(), self.now));
            }
        }

        for follower in followers {
            let Some(catch_up) = follower.round else { continue };
            let peer = self.check_peer_id(follower.node)?;
            ensure(catch_up.round > 0, format!("{peer}'s rounds are numbered from 1"))?;
            rounds.insert(peer, catch_up);
        }
        Ok(rounds)
    }

    /// Returns the saved progress of a leader's followers. It is written either as `peers`, or as
    /// Figure 2's lists, e.g. `nextIndex: [4, 2], matchIndex: [3, 0]`.
    fn resolve_follower_progress_files(
        &self,
        file: &NodeFile,
    ) -> Result<Vec<FollowerProgressFile>, SaveProblem> {
        if file.next.is_none() && file.matched.is_none() {
            return Ok(file.peers.to_vec());
        }
        ensure(
            file.peers.is_empty(),
            "it has `peers`, so nextIndex and matchIndex belong in there",
        )?;

        let peer_ids: Vec<NodeId> = self.persistent.log.configuration().peers_of(self.id).collect();
        for indices in [&file.next, &file.matched].into_iter().flatten() {
            ensure(
                indices.len() == peer_ids.len(),
                format!(
                    "nextIndex and matchIndex need one number for each of the {} other servers",
                    peer_ids.len()
                ),
            )?;
        }

        let mut followers = Vec::new();
        for (position, peer) in peer_ids.into_iter().enumerate() {
            let match_index = file.matched.as_ref().map(|indices| indices[position]);
            let next_index = file.next.as_ref().map(|indices| indices[position]);
            followers.push(FollowerProgressFile::from_indices(
                peer,
                match_index.unwrap_or_default(),
                next_index,
            ));
        }
        Ok(followers)
    }

    /// Returns a leader's replication progress for each of its followers.
    fn build_follower_progress(
        &self,
        followers: &[FollowerProgressFile],
    ) -> Result<NodeMap<Progress>, SaveProblem> {
        // A follower that the save doesn't list gets the progress that a new leader starts with.
        let past_log_end = self.persistent.log.last_index().next();
        let peer_ids = self.persistent.log.configuration().peers_of(self.id);
        let mut progress_by_peer: NodeMap<_> = peer_ids
            .map(|peer| (peer, Progress::new(past_log_end, self.now)))
            .collect();

        let mut listed_ids = BTreeSet::new();
        for follower in followers {
            let peer = self.check_peer_id(follower.node)?;
            ensure(peer != self.id, "it lists itself in `peers`")?;
            let is_new = listed_ids.insert(peer);
            ensure(is_new, format!("it lists {peer} twice in `peers`"))?;

            let progress = Progress {
                matched: follower.matched,
                next: follower.next.unwrap_or(past_log_end),
                flow: build_replication_state(&follower.flow),
                heard: follower.heard.unwrap_or(self.now),
                round: follower.answered,
                doubted: follower.doubted,
                lost: follower
                    .lost
                    .map(|(acknowledged, since)| LostData { acknowledged, since }),
            };
            ensure(
                progress.matched < progress.next && progress.next <= past_log_end,
                format!(
                    "{peer}'s `next` must be past its `matched`, and {past_log_end} at most: one past the log"
                ),
            )?;
            progress_by_peer.insert(peer, progress);
        }
        Ok(progress_by_peer)
    }

    /// Returns the node's election or heartbeat timer. By default it starts now. Returns `None` if
    /// the timer expired while the node was frozen.
    fn build_timer(
        &self,
        file: &NodeFile,
        order_counter: &mut EventOrderCounter,
    ) -> Result<Option<TimerImage>, SaveProblem> {
        let has_expired = file
            .backlog
            .iter()
            .any(|event| matches!(event, BacklogImage::Timer(_)));
        if has_expired {
            return Ok(None);
        }

        let timer = Timer::of(file.role);
        let now = self.image.now;
        let default_duration = self
            .image
            .timer_duration(timer, self.id, self.persistent.metadata.term);
        let deadline = file
            .timer
            .map_or(now.after(default_duration), Seconds::to_virtual_time);
        ensure_not_in_past("its timer runs out", deadline, now)?;

        // A timer without `timer_set_for` may be hand-written, so its unit is checked.
        let duration = if let Some(saved_duration) = file.timer_set_for {
            saved_duration.duration()
        } else {
            let remaining = deadline.since(now);
            self.reject_timer_in_milliseconds(remaining)?;
            remaining
        };

        Ok(Some(TimerImage {
            timer,
            deadline,
            order: order_counter.assign(file.timer_order),
            duration,
        }))
    }

    /// Rejects a timer that was probably written in milliseconds instead of seconds, e.g.
    /// `timer: 150`. With such a timer, the server would practically never start an election.
    fn reject_timer_in_milliseconds(&self, remaining: Duration) -> Result<(), SaveProblem> {
        /// A timer of at least this many maximum election timeouts is suspiciously long.
        const SUSPICIOUS_FACTOR: u32 = 100;

        let timeout = self.image.settings.election_timeout;
        let plausible_range = timeout.min() / 2..=timeout.max() * 2;
        let read_as_milliseconds = remaining / 1000;
        let has_wrong_unit =
            plausible_range.contains(&read_as_milliseconds) && remaining >= timeout.max() * SUSPICIOUS_FACTOR;

        ensure(
            !has_wrong_unit,
            format!(
                "its timer expires in {0} s. If you mean {0} ms, write `timer: {1}`",
                remaining.as_secs_f64(),
                seconds::format_seconds(self.image.now.after(read_as_milliseconds)),
            ),
        )
    }

    /// Validates and converts the volatile state that a node has in every role.
    fn build_volatile_state(&self, file: &NodeFile) -> Result<Volatile, SaveProblem> {
        // A leader keeps the requests that were forwarded to it in its role instead.
        let current_term = self.persistent.metadata.term;
        let is_leader = file.role == RoleName::Leader;
        let served = if is_leader {
            SeenRequests::default()
        } else {
            self.build_seen_requests(file)?
        };
        let last_led_term = if is_leader {
            current_term
        } else {
            file.led.unwrap_or_default()
        };
        ensure(
            last_led_term <= current_term,
            format!("it led in term {last_led_term}, after its own, {current_term}"),
        )?;

        // Everything in the snapshot is committed and applied.
        let snapshot = self.persistent.snapshot.as_ref();
        let snapshot_index = snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index);
        let commit = file.commit.max(snapshot_index);
        let applied = file.applied.unwrap_or(commit).max(snapshot_index);

        let last_index = self.persistent.log.last_index();
        let durable = file.durable.unwrap_or(last_index);
        ensure_index_within_limit("commit", commit, "the end of its log", last_index)?;
        ensure_index_within_limit("applied", applied, "what is committed", commit)?;
        ensure_index_within_limit("durable", durable, "the end of its log", last_index)?;

        Ok(Volatile {
            commit,
            applied,
            heard: file.heard,
            contact: file.contact,
            passed_on: self.build_forwarded_requests(file)?,
            led: last_led_term,
            served,
            durability: build_durability(file, durable),
        })
    }

    /// Converts an outgoing message that waits for a disk write. Returns the write and message.
    fn build_held_message(&self, file: HeldMessageFile) -> Result<(WriteSequence, Envelope), SaveProblem> {
        // Held messages need the node's disk, which only the program writes.
        let is_hand_written = false;
        let envelope = Envelope {
            from: self.id,
            to: self.check_peer_id(file.to)?,
            term: file.term,
            message: file.says.into_message(file.term, is_hand_written)?,
        };
        Ok((file.write, envelope))
    }
}

/// Fails if `index` exceeds `limit`, e.g. with
/// ``its `commit` index 5 is past the end of its log, 3``.
fn ensure_index_within_limit(
    field_name: &str,
    index: LogIndex,
    limit_description: &str,
    limit: LogIndex,
) -> Result<(), SaveProblem> {
    ensure(
        index <= limit,
        format!("its `{field_name}` index {index} is past {limit_description}, {limit}"),
    )
}

/// Returns which of a node's disk writes have completed and which are pending. The log is on disk
/// up to `durable_index`.
fn build_durability(file: &NodeFile, durable_index: LogIndex) -> Durability {
    let last_completed_write = file.counters.writes;
    let pending_write_count = file.writes.len() as u64;
    Durability {
        begun: WriteSequence::new(last_completed_write.number() + pending_write_count),
        flushed: last_completed_write,
        metadata: file.counters.term_write,
        installed: file.counters.snapshot_write,
        through: durable_index,
        under_way: file
            .writes
            .iter()
            .map(|(last_index, write)| (write.sequence, *last_index))
            .collect(),
    }
}

fn build_replication_state(file: &ReplicationStateFile) -> ReplicationState {
    match file {
        ReplicationStateFile::Probe => ReplicationState::Probe(Probe::Ready),
        ReplicationStateFile::Awaiting => ReplicationState::Probe(Probe::Awaiting),
        ReplicationStateFile::Snapshot(sending) => ReplicationState::Snapshot(*sending),
        ReplicationStateFile::Replicate(requests) => ReplicationState::Replicate {
            in_flight: requests
                .iter()
                .map(|&(last, weight)| InFlight { last, weight })
                .collect(),
        },
    }
}
