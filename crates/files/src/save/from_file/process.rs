//! Converts the memory of a running node.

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

use super::snapshot::incoming_of;
use super::{EventOrderCounter, MemberCount, SaveProblem, ensure, ensure_to_come};
use crate::save::format::{FollowerProgressFile, HeldMessageFile, NodeFile, ReplicationStateFile};
use crate::save::scalar::Seconds;
use crate::save::seconds;

/// Data for the memory of a running node.
pub(super) struct NodeProcessImageBuilder<'a> {
    pub(super) id: NodeId,
    pub(super) image: &'a WorldImage,
    /// The node's clock reading.
    pub(super) now: LocalTime,
    pub(super) members: MemberCount,
    pub(super) persistent: Persistent,
}

impl NodeProcessImageBuilder<'_> {
    pub(super) fn process(
        self,
        file: NodeFile,
        synced: u64,
        orders: &mut EventOrderCounter,
    ) -> Result<ProcessImage, SaveProblem> {
        let role = self.role(&file)?;
        let volatile = self.volatile(&file)?;
        let timer = self.timer(&file, orders)?;
        let held = file.held.into_iter().map(|held| self.held(held));
        let held = held.collect::<Result<_, SaveProblem>>()?;
        let proposals = file.proposals.iter();
        let writes = file.writes.into_iter().map(|(_, write)| write);
        let memory = node::NodeImage {
            wal: WalImage { synced },
            held,
            proposals: proposals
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
        Ok(ProcessImage {
            memory,
            writes: writes.collect(),
            timer,
            snapshot_due: file.taking_due,
            waits_due: file.waits_due,
            frozen: (file.state == Condition::Frozen).then_some(file.backlog.0),
        })
    }

    fn role(&self, file: &NodeFile) -> Result<Role, SaveProblem> {
        let granted = || file.granted.clone().unwrap_or_else(|| BTreeSet::from([self.id]));
        self.members
            .check(file.granted.iter().flatten().chain(&file.refused))?;
        self.members.check(&file.leader)?;
        Ok(match file.role {
            RoleName::Follower => Role::Follower(Follower {
                leader: file.leader,
                incoming: file.incoming.as_ref().map(incoming_of).transpose()?,
            }),
            RoleName::PreCandidate => Role::PreCandidate(PreCandidate {
                granted: granted(),
                refused: file.refused.clone(),
            }),
            RoleName::Candidate => Role::Candidate(Candidate {
                granted: granted(),
                refused: file.refused.clone(),
            }),
            RoleName::Leader => Role::Leader(Leader {
                peers: self.peers(&self.peer_files(file)?)?,
                transfer: self.transfer(file.transfer)?,
                catching_up: self.catching_up(&file.peers)?,
                uncommitted: self.uncommitted(file.commit),
                reading: self.reading(file)?,
                served: self.served(file)?,
                stamped: file.stamped,
            }),
        })
    }

    fn transfer(&self, transfer: Option<Transfer>) -> Result<Option<Transfer>, SaveProblem> {
        let target = transfer.map(|transfer| transfer.target);
        self.members.check(&target)?;
        ensure(target != Some(self.id), "it can't hand over to itself")?;
        Ok(transfer)
    }

    /// Checks another node. It can be a member that has not started yet.
    fn peer(&self, id: NodeId) -> Result<NodeId, SaveProblem> {
        let is_member = self.persistent.log.configuration().is_member(id);
        if is_member && MemberCount::possible(id).is_ok() {
            Ok(id)
        } else {
            self.members.node(id)
        }
    }

    /// Returns the total size of a leader's uncommitted entries, as the limits count it.
    fn uncommitted(&self, commit: LogIndex) -> u64 {
        let entries = self.persistent.log.iter().filter(|(index, _)| *index > commit);
        entries
            .map(|(_, entry)| entry.weight())
            .fold(0, u64::saturating_add)
    }

    /// Returns a leader's rounds of heartbeats. By default the first one begins now.
    fn reading(&self, file: &NodeFile) -> Result<Reading, SaveProblem> {
        if let Some(reading) = &file.reading {
            let callers = reading.waiting.iter().map(|read| read.caller);
            let remote: Vec<NodeId> = callers.filter_map(Caller::remote_node).collect();
            self.members.check(&remote)?;
            return Ok(reading.clone());
        }
        let first = Round::new(1);
        let is_asked = file
            .transfer
            .is_some_and(|transfer| transfer.stage == TransferStage::Asked);
        Ok(Reading {
            round: first,
            open: VecDeque::from([(first, self.now)]),
            lease: match (is_asked, self.image.settings.protections.lease) {
                (true, _) => Lease::Void,
                (false, true) => Lease::From(first),
                (false, false) => Lease::Off,
            },
            ..Reading::default()
        })
    }

    fn served(&self, file: &NodeFile) -> Result<SeenRequests, SaveProblem> {
        self.members
            .check(file.served.iter().map(|(caller, _)| &caller.node))?;
        Ok(SeenRequests::of(file.served.iter().copied()))
    }

    fn passed_on(&self, file: &NodeFile) -> Result<VecDeque<ForwardedRequest>, SaveProblem> {
        let own = self.persistent.metadata.term;
        self.members
            .check(file.passed_on.iter().map(|request| &request.to))?;
        for request in file.passed_on.iter() {
            ensure(request.to != self.id, "it can't pass anything on to itself")?;
            let term = request.term;
            ensure(
                term <= own,
                format!("it forwarded a request in term {term}, after its own, {own}"),
            )?;
        }
        Ok(file.passed_on.iter().cloned().collect())
    }

    /// Returns the catch-up rounds of the learners. By default the first one begins now.
    fn catching_up(&self, files: &[FollowerProgressFile]) -> Result<BTreeMap<NodeId, CatchUp>, SaveProblem> {
        let now = self.now;
        let first = |learner: &NodeId| (*learner, CatchUp::first(self.persistent.log.last_index(), now));
        let learners = self.persistent.log.configuration().learners.iter();
        let mut rounds: BTreeMap<_, _> = learners.filter(|id| **id != self.id).map(first).collect();
        for file in files {
            let Some(round) = file.round else { continue };
            let peer = self.peer(file.node)?;
            ensure(round.round > 0, format!("{peer}'s rounds are numbered from 1"))?;
            rounds.insert(peer, round);
        }
        Ok(rounds)
    }

    /// Returns a leader's `peers`, also if they are written as two lists of indices.
    fn peer_files(&self, file: &NodeFile) -> Result<Vec<FollowerProgressFile>, SaveProblem> {
        if file.next.is_none() && file.matched.is_none() {
            return Ok(file.peers.to_vec());
        }
        ensure(
            file.peers.is_empty(),
            "it has `peers`, so nextIndex and matchIndex belong in there",
        )?;

        let others: Vec<NodeId> = self.persistent.log.configuration().peers_of(self.id).collect();
        let mut lists = file.next.iter().chain(&file.matched);
        ensure(
            lists.all(|list| list.len() == others.len()),
            format!(
                "nextIndex and matchIndex need one number for each of the {} other servers",
                others.len()
            ),
        )?;

        let peer = |(place, node)| {
            let matched = file.matched.as_ref().map(|list| list[place]);
            let next = file.next.as_ref().map(|list| list[place]);
            FollowerProgressFile::at(node, matched.unwrap_or_default(), next)
        };
        Ok(others.into_iter().enumerate().map(peer).collect())
    }

    fn peers(&self, files: &[FollowerProgressFile]) -> Result<NodeMap<Progress>, SaveProblem> {
        let next = self.persistent.log.last_index().next();
        let others = self.persistent.log.configuration().peers_of(self.id);
        let now = self.now;
        let mut peers: NodeMap<_> = others.map(|peer| (peer, Progress::new(next, now))).collect();
        let mut named = BTreeSet::from([self.id]);
        for file in files {
            let peer = self.peer(file.node)?;
            ensure(
                named.insert(peer),
                format!("its peers are the other nodes, each once, so not {peer}"),
            )?;
            let progress = Progress {
                matched: file.matched,
                next: file.next.unwrap_or(next),
                flow: flow_of(&file.flow),
                heard: file.heard.unwrap_or(now),
                round: file.answered,
                doubted: file.doubted,
                lost: file
                    .lost
                    .map(|(acknowledged, since)| LostData { acknowledged, since }),
            };
            ensure(
                progress.matched < progress.next && progress.next <= next,
                format!("{peer}'s `next` must be past its `matched`, and {next} at most: one past the log"),
            )?;
            peers.insert(peer, progress);
        }
        Ok(peers)
    }

    /// Returns the running timer. Returns `None` if it has expired and the node is frozen.
    fn timer(
        &self,
        file: &NodeFile,
        orders: &mut EventOrderCounter,
    ) -> Result<Option<TimerImage>, SaveProblem> {
        let has_expired = |waiting: &BacklogImage| matches!(waiting, BacklogImage::Timer(_));
        if file.backlog.iter().any(has_expired) {
            return Ok(None);
        }
        let (timer, now) = (Timer::of(file.role), self.image.now);
        let usual = self
            .image
            .timer_duration(timer, self.id, self.persistent.metadata.term);
        let deadline = file.timer.map_or(now.after(usual), Seconds::instant);
        let set_for = file.timer_set_for.map(Seconds::duration);
        ensure_to_come("its timer runs out", deadline, now)?;
        if set_for.is_none() {
            self.check_unit(deadline.since(now))?;
        }
        Ok(Some(TimerImage {
            timer,
            deadline,
            order: orders.place(file.timer_order),
            duration: set_for.unwrap_or_else(|| deadline.since(now)),
        }))
    }

    /// Refuses a timer that a person probably wrote in milliseconds: as such it would be usual, and in
    /// seconds the server would never start an election.
    fn check_unit(&self, remaining: Duration) -> Result<(), SaveProblem> {
        let usual = self.image.settings.election_timeout;
        let meant = remaining / 1000;
        let is_usual = (usual.min() / 2..=usual.max() * 2).contains(&meant);
        ensure(
            !is_usual || remaining < usual.max() * 100,
            format!(
                "its timer expires in {0} s. If you mean {0} ms, write `timer: {1}`",
                remaining.as_secs_f64(),
                seconds::text(self.image.now.after(meant)),
            ),
        )
    }

    fn volatile(&self, file: &NodeFile) -> Result<Volatile, SaveProblem> {
        let last = self.persistent.log.last_index();
        let own = self.persistent.metadata.term;
        let (led, served) = match file.role {
            RoleName::Leader => (own, SeenRequests::default()),
            RoleName::Follower | RoleName::PreCandidate | RoleName::Candidate => {
                (file.led.unwrap_or_default(), self.served(file)?)
            }
        };
        ensure(led <= own, format!("it led in term {led}, after its own, {own}"))?;
        let snapshot = self.persistent.snapshot.as_ref();
        let snapshot = snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index);
        let commit = file.commit.max(snapshot);
        let applied = file.applied.unwrap_or(commit).max(snapshot);
        let durable = file.durable.unwrap_or(last);
        for (what, index, bound, most) in [
            ("commit", commit, "the end of its log", last),
            ("applied", applied, "what is committed", commit),
            ("durable", durable, "the end of its log", last),
        ] {
            let sentence = format!("its `{what}` index {index} is past {bound}, {most}");
            ensure(index <= most, sentence)?;
        }
        let flushed = file.counters.writes;
        let under_way = file.writes.iter();
        Ok(Volatile {
            commit,
            applied,
            heard: file.heard,
            contact: file.contact,
            passed_on: self.passed_on(file)?,
            led,
            served,
            durability: Durability {
                begun: WriteSequence::new(flushed.number() + file.writes.len() as u64),
                flushed,
                metadata: file.counters.term_write,
                installed: file.counters.snapshot_write,
                through: durable,
                under_way: under_way
                    .map(|(through, write)| (write.sequence, *through))
                    .collect(),
            },
        })
    }

    fn held(&self, file: HeldMessageFile) -> Result<(WriteSequence, Envelope), SaveProblem> {
        let envelope = Envelope {
            from: self.id,
            to: self.peer(file.to)?,
            term: file.term,
            message: file.says.message(file.term)?,
        };
        Ok((file.write, envelope))
    }
}

fn flow_of(file: &ReplicationStateFile) -> ReplicationState {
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
