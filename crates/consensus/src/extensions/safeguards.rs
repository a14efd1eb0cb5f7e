//! Precautions of real servers. Raft is safe without them, and lessons show what happens then.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use crate::batch::DurabilityRequirement;
use crate::extensions::setbacks::Setbacks;
use crate::extensions::throttle::Throttle;
use crate::io::{Input, TimerChange};
use crate::progress::ReplicationState;
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{
    AppendEntriesResponse, ChangeRefusal, Configuration, LocalTime, LogIndex, Message, NodeId,
    ProposalRefusal, Round,
};

/// Maximum weight of the entries that stay in the log behind a snapshot, in bytes.
const RETAINED_WEIGHT_MAX: u64 = 32 << 20;

/// State of the precautions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Safeguards {
    /// Servers whose connections have closed since their last messages.
    disconnected: BTreeSet<NodeId>,
    /// The servers that lack entries of this leader: the last one that each has stored, and since when.
    stalls: BTreeMap<NodeId, (LogIndex, LocalTime)>,
    pub(super) throttle: Throttle,
    pub(super) setbacks: Setbacks,
    /// Maximum weight of the entries that stay behind a snapshot because a follower needs them, in bytes.
    kept_weight: u64,
    /// True if no other entries stay there.
    is_disk_short: bool,
    /// The round of heartbeats in the last request of a leader.
    round: Round,
    /// The answer to requests for which the host has no room.
    refusal: Option<ProposalRefusal>,
}

impl Safeguards {
    pub(crate) fn note(&mut self, input: &Input) {
        if let Input::Receive(message) = input {
            self.disconnected.remove(&message.get().from);
            self.throttle.note(message.get());
        } else if let Input::Disconnected(from) = input {
            self.disconnected.insert(*from);
        }
    }
}

impl Raft {
    /// Turns on the precautions of a real server:
    ///
    /// - A change of the voters is refused if no majority of them answers and stores entries, unless it
    ///   is forced.
    /// - The entries behind a snapshot weigh at most 32 MiB, or
    ///   [`Compaction::weight`](crate::Compaction::weight) if that is less.
    /// - The timeout of a session begins at most 100 ms before its last use.
    /// - Reads that wait at the end of a leadership transfer go to the next leader.
    /// - Forwarded requests get another second for each MiB that is on its way to the leader.
    /// - A follower answers heartbeats without waiting for its disk.
    /// - A leader pauses a snapshot that a follower does not store.
    pub fn enable_safeguards(&mut self) {
        self.safeguards.get_or_insert_default();
    }

    /// Lets up to this weight of entries stay behind a snapshot, for followers that answer. This is no API.
    #[doc(hidden)]
    pub fn __private_keep_for_followers(&mut self, weight: u64) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.kept_weight = weight;
        }
    }

    /// While the disk is short, only a few entries stay behind a snapshot, and only for a follower that needs
    /// them. A single one can keep a whole file of the log. This is no API.
    #[doc(hidden)]
    pub fn __private_note_short_disk(&mut self, is_short: bool) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.is_disk_short = is_short;
        }
    }

    fn is_disk_short(&self) -> bool {
        self.safeguards
            .as_ref()
            .is_some_and(|safeguards| safeguards.is_disk_short)
    }

    /// Returns the weight that may stay behind a snapshot for followers, in bytes.
    pub(crate) fn kept_weight(&self) -> u64 {
        self.safeguards
            .as_ref()
            .map_or(0, |safeguards| safeguards.kept_weight)
    }

    /// Refuses new forwarded requests, until it is called with `None`. This is no API.
    ///
    /// The host can't answer them itself, because it does not know if a copy was accepted before.
    #[doc(hidden)]
    pub fn __private_refuse_forwarded(&mut self, refusal: Option<ProposalRefusal>) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.refusal = refusal;
        }
    }

    /// Answers a new round of heartbeats at once, if the acknowledgement up to `through` must wait for the
    /// disk. Otherwise a leader would take followers with slow disks for lost, and step down.
    pub(crate) fn acknowledge_durable(&mut self, leader: NodeId, through: LogIndex, round: Round) {
        let Some(safeguards) = &mut self.safeguards else {
            return;
        };
        let last_round = std::mem::replace(&mut safeguards.round, round);

        let durable = self.state.volatile.durability.through;
        if round != last_round && durable < through {
            let reply = AppendEntriesResponse::Matched {
                through: durable,
                round,
            };
            self.draft(
                leader,
                Message::AppendEntriesResponse(reply),
                DurabilityRequirement::Log(durable),
            );
        }
    }

    /// Returns why a leader must refuse a new request of this server, or `None`.
    pub(crate) fn reason_to_refuse_forwarded(&self, from: NodeId) -> Option<ProposalRefusal> {
        if self.has_removed(from) {
            return Some(ProposalRefusal::NotAMember);
        }
        self.safeguards.as_ref()?.refusal
    }

    /// Records that a long message of another server is arriving. Its heartbeats and responses wait
    /// behind that message, but it is alive.
    ///
    /// A follower tells its leader so, with a refusal in the leader's own term. That proves nothing about
    /// the log, a read or a lease.
    pub fn note_arriving(&mut self, now: LocalTime, from: NodeId) {
        self.batch.now = now;
        if let Role::Leader(leader) = &mut self.state.role {
            if let Some(peer) = leader.peers.get_mut(&from) {
                peer.heard = now;
            }
        } else if self.state.role.leader() == Some(from) {
            self.batch.election = Some(TimerChange::Restart);
            let volatile = &mut self.state.volatile;
            (volatile.heard, volatile.contact) = (Some(now), Some(now));
            for request in &mut volatile.passed_on {
                (request.since, request.sent) = (now, now);
            }
            let sign = Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm);
            self.draft(from, sign, DurabilityRequirement::Metadata);
        }
    }

    /// Returns how long the forwarded requests may need to reach the leader.
    pub(crate) fn forwarding_time(&self) -> Duration {
        if self.safeguards.is_none() {
            return Duration::ZERO;
        }
        let requests = self.state.volatile.passed_on.iter();
        let bytes: u64 = requests.map(|forwarded| forwarded.request.command_bytes()).sum();
        Duration::from_secs(bytes >> 20)
    }

    /// Notes which servers lack entries, including the leader's own disk. A server whose disk hangs or
    /// whose log is full still answers, so only its match index shows the trouble.
    pub(crate) fn note_stalls(&mut self) {
        let (Some(safeguards), Role::Leader(leader)) = (&mut self.safeguards, &self.state.role) else {
            return;
        };
        let last = self.state.persistent.log.last_index();
        let own = (self.settings.id, self.state.volatile.durability.through);
        let stored = leader.peers.iter().map(|(id, peer)| (*id, peer.matched));

        let earlier = std::mem::take(&mut safeguards.stalls);
        for (server, index) in stored.chain([own]).filter(|(_, index)| *index < last) {
            let same = earlier.get(&server).filter(|(before, _)| *before == index);
            let stall = same.copied().unwrap_or((index, self.batch.now));
            safeguards.stalls.insert(server, stall);
        }
    }

    pub(crate) fn forget_stalls(&mut self) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.stalls.clear();
            safeguards.setbacks = Setbacks::default();
        }
    }

    /// Refuses a voter that lacks entries, and has made no progress for an election timeout. Also refuses
    /// this leader while its log is full.
    pub(crate) fn check_storing(&self, server: NodeId) -> Result<(), ChangeRefusal> {
        let Some(safeguards) = &self.safeguards else {
            return Ok(());
        };
        if server == self.settings.id && safeguards.throttle.is_full() {
            return Err(ChangeRefusal::LagsBehind { server, entries: 0 });
        }

        match safeguards.stalls.get(&server) {
            Some(&(stored, since)) if self.batch.now.since(since) >= self.settings.election_timeout => {
                let entries = self.state.persistent.log.last_index().since(stored);
                Err(ChangeRefusal::LagsBehind { server, entries })
            }
            Some(_) | None => Ok(()),
        }
    }

    /// True if this leader's disk has stored nothing for `time`, and another voter is ahead of it. This is
    /// no API.
    #[doc(hidden)]
    pub fn __private_is_disk_stalled(&self, now: LocalTime, time: Duration) -> bool {
        let (Some(safeguards), Role::Leader(leader)) = (&self.safeguards, &self.state.role) else {
            return false;
        };
        let Some(&(stored, since)) = safeguards.stalls.get(&self.settings.id) else {
            return false;
        };
        let mut voters = leader
            .peers
            .iter()
            .filter(|(id, _)| self.configuration().is_voter(**id));
        now.since(since) >= time && voters.any(|(_, peer)| peer.matched > stored)
    }

    /// True if this leader can commit nothing, because too many voters have stored nothing for an election
    /// timeout. This is no API.
    #[doc(hidden)]
    pub fn __private_lacks_storing_majority(&self, now: LocalTime) -> bool {
        let (Some(safeguards), true) = (&self.safeguards, self.is_leader()) else {
            return false;
        };
        let configuration = self.configuration();
        let stalled = safeguards.stalls.iter().filter(|(server, (_, since))| {
            now.since(*since) >= self.settings.election_timeout && configuration.voters.contains(server)
        });
        configuration.voters.len() - stalled.count() < configuration.majority()
    }

    /// Refuses voters that could commit nothing, not even the change that would undo this one.
    pub(crate) fn check_running_majority(&self, after: &Configuration) -> Result<(), ChangeRefusal> {
        let (Some(safeguards), Role::Leader(leader)) = (&self.safeguards, &self.state.role) else {
            return Ok(());
        };
        let silence_of = |server: NodeId| {
            let silence = self.batch.now.since(leader.peers.get(&server)?.heard);
            let is_down =
                silence >= self.settings.election_timeout / 2 || safeguards.disconnected.contains(&server);
            let silent_ms = u64::try_from(silence.as_millis()).unwrap_or(u64::MAX);
            is_down.then_some(ChangeRefusal::NotAnswering { server, silent_ms })
        };
        let trouble_of = |&server: &NodeId| silence_of(server).or_else(|| self.check_storing(server).err());

        let troubles: Vec<_> = after.voters.iter().filter_map(trouble_of).collect();
        match troubles.first() {
            Some(&first) if after.voters.len() - troubles.len() < after.majority() => Err(first),
            Some(_) | None => Ok(()),
        }
    }

    /// Returns the last entry that a snapshot through `last` removes from the log.
    pub(crate) fn last_compacted(&self, last: LogIndex) -> LogIndex {
        let (log, policy) = (&self.state.persistent.log, self.settings.limits.compaction);
        let retain = if self.is_disk_short() { 0 } else { policy.retain };
        let mut base = LogIndex::new(last.number().saturating_sub(retain)).max(log.base().index);
        let most = policy.weight.unwrap_or(u64::MAX).min(RETAINED_WEIGHT_MAX);
        while self.safeguards.is_some() && log.weight_between(base, last) > most {
            base = LogIndex::new(base.number() + last.since(base).div_ceil(8));
        }
        self.oldest_needed(last).map_or(base, |needed| base.min(needed))
    }

    /// Returns the entry after which the slowest follower continues, of those for which the leader keeps
    /// its log. Without these entries, a follower would need the next snapshot as soon as it has this one.
    fn oldest_needed(&self, last: LogIndex) -> Option<LogIndex> {
        let most = if self.is_disk_short() {
            RETAINED_WEIGHT_MAX
        } else {
            self.kept_weight()
        };
        let (1.., Role::Leader(leader)) = (most, &self.state.role) else {
            return None;
        };
        let (log, now) = (&self.state.persistent.log, self.batch.now);

        // `heard` is also set when the leadership begins.
        let peers = leader.peers.values().filter(|peer| peer.round > Round::default());
        let answering = peers.filter(|peer| now.since(peer.heard) < self.settings.election_timeout);
        let needed = answering.map(|peer| match peer.flow {
            ReplicationState::Replicate { .. } => peer.matched,
            ReplicationState::Probe(_) | ReplicationState::Snapshot(_) => peer.next.previous(),
        });
        needed
            .filter(|&after| after >= log.base().index && log.weight_between(after, last) <= most)
            .min()
    }
}

/// Removes all entries that the snapshot covers, even if a follower needs them.
pub fn compact_through_snapshot(raft: &mut Raft) {
    if let Some(snapshot) = &raft.state.persistent.snapshot {
        raft.compact_log(snapshot.last, Arc::clone(&snapshot.configuration));
    }
}
