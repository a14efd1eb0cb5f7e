//! The results of several inputs, collected for one write and the messages that wait for it.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::durable::{Metadata, PendingSend, Write};
use crate::io::{Answer, Output, TimerChange};
use crate::raft::Raft;
use crate::types::{
    Configuration, Entries, Envelope, InstallSnapshot, LocalTime, LogIndex, LogPosition, Message, NodeId,
    ProposalId, Snapshot, WriteSequence,
};

/// Results of the inputs since the last flush.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct PendingOutput {
    /// The server's own clock at the current input.
    pub(super) now: LocalTime,
    is_metadata_changed: bool,
    /// The next write must contain the log entries from this index on.
    changed_from: Option<LogIndex>,
    /// The next write must first remove the log entries on disk from this index on.
    truncated_from: Option<LogIndex>,
    /// Origin of a new snapshot that must be written.
    pub(super) new_snapshot: Option<SnapshotOrigin>,
    /// The next write must discard the log entries up to and including this one.
    compacted: Option<LogPosition>,
    /// Snapshot from which the host must restore the state machine.
    pub(super) restore: Option<Snapshot>,
    /// Chunks of a snapshot that the host must store.
    pub(super) received: Vec<InstallSnapshot>,
    /// Chunks of this server's snapshot that the host must read, with the followers that need them.
    pub(super) unread: Vec<(NodeId, Range<u64>)>,
    unsent_messages: Vec<UnsentMessage>,
    /// True if a round of heartbeats has started. Each follower that gets no other message then
    /// gets a heartbeat.
    pub(super) is_round_begun: bool,
    /// Followers with a client that waits for the new commit index. They receive it with this
    /// batch, not with the next heartbeat.
    pub(super) awaiting_commit: BTreeSet<NodeId>,
    pub(super) election: Option<TimerChange>,
    pub(super) heartbeat: Option<TimerChange>,
    pub(super) commit: Option<LogIndex>,
    pub(super) answers: Vec<Answer>,
    pub(super) repeated: Vec<ProposalId>,
}

/// Origin of a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum SnapshotOrigin {
    /// This server took it.
    Own,
    /// The leader sent it.
    Leader,
}

/// A message that was not sent yet, with the state that must be durable first.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct UnsentMessage {
    envelope: Envelope,
    requirement: DurabilityRequirement,
}

/// State that must be durable before a message may be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum DurabilityRequirement {
    /// Nothing. This applies to AppendEntries requests: the leader's term was durable before it
    /// became the leader.
    Nothing,
    /// Term and vote.
    Metadata,
    /// Term, vote, and the log up to and including this index.
    Log(LogIndex),
}

impl Raft {
    /// Moves the results into `out`, and begins the next batch.
    pub(super) fn take_output(&mut self, out: &mut Output) {
        self.batch.is_round_begun = false;
        self.batch.awaiting_commit.clear();
        out.write = self.take_write();

        // The messages come after the write, because they may wait for it. Their buffer is reused.
        let mut unsent_messages = std::mem::take(&mut self.batch.unsent_messages);
        out.messages.extend(
            unsent_messages
                .drain(..)
                .map(|unsent| self.hold_until_durable(unsent)),
        );
        self.batch.unsent_messages = unsent_messages;

        out.election = self.batch.election.take();
        out.heartbeat = self.batch.heartbeat.take();
        out.commit = self.batch.commit.take();
        out.restore = self.batch.restore.take();
        out.received.append(&mut self.batch.received);
        out.unread.append(&mut self.batch.unread);
        out.answers.append(&mut self.batch.answers);
        out.repeated.append(&mut self.batch.repeated);
    }

    /// Collects the changes of this batch into one write. Returns `None` if nothing has changed.
    fn take_write(&mut self) -> Option<Write> {
        let is_metadata_changed = std::mem::take(&mut self.batch.is_metadata_changed);
        let metadata = is_metadata_changed.then_some(self.state.persistent.metadata);
        let truncate = self.batch.truncated_from.take();
        let changed_from = self.batch.changed_from.take();
        let new_snapshot = self.batch.new_snapshot.take();
        let compact = self.batch.compacted.take();

        let is_log_changed = truncate.is_some() || changed_from.is_some() || compact.is_some();
        if !is_metadata_changed && !is_log_changed && new_snapshot.is_none() {
            return None;
        }

        let snapshot = if new_snapshot.is_some() {
            self.state.persistent.snapshot.clone()
        } else {
            None
        };
        let log = &self.state.persistent.log;
        let append = match changed_from {
            Some(from) => log.slice(from, usize::MAX, u64::MAX),
            None => Entries::empty(log.last_index().next()),
        };

        // Remember what this write contains, so that messages and elections can wait for it.
        let sequence = self.state.volatile.durability.begin_write(log.last_index());
        if metadata.is_some() {
            self.state.volatile.durability.metadata = sequence;
        }
        if new_snapshot == Some(SnapshotOrigin::Leader) {
            self.state.volatile.durability.installed = sequence;
        }

        Some(Write {
            sequence,
            metadata,
            snapshot,
            compact,
            truncate,
            append,
        })
    }

    /// Wraps a message so that it can't be sent before the state that it depends on is durable.
    fn hold_until_durable(&self, unsent: UnsentMessage) -> PendingSend<Envelope> {
        let durability = &self.state.volatile.durability;
        let waits_for = match unsent.requirement {
            DurabilityRequirement::Nothing => WriteSequence::default(),
            DurabilityRequirement::Metadata => durability.metadata,
            DurabilityRequirement::Log(through) => {
                let through = through.min(self.state.persistent.log.last_index());
                match durability.write_of(through) {
                    Some(log_write) => log_write.max(durability.metadata),
                    // The entries are durable already.
                    None => durability.metadata,
                }
            }
        };
        PendingSend::new(
            self.settings.id,
            self.settings.incarnation,
            waits_for,
            unsent.envelope,
        )
    }

    /// Sets the term and vote. If they have changed, the next write contains them.
    pub(super) fn set_metadata(&mut self, metadata: Metadata) {
        assert!(metadata.term >= self.term(), "the term must not decrease");
        if metadata != self.state.persistent.metadata {
            self.state.persistent.metadata = metadata;
            self.batch.is_metadata_changed = true;
        }
    }

    /// Marks all entries from `index` on for the next write.
    #[inline]
    pub(super) fn mark_log_changed_from(&mut self, index: LogIndex) {
        let from = self.batch.changed_from.map_or(index, |before| before.min(index));
        self.batch.changed_from = Some(from);
    }

    /// Truncates the log. Writes in progress then no longer count for the removed entries.
    pub(super) fn truncate_log(&mut self, index: LogIndex) {
        self.state.persistent.log.truncate_from(index);
        self.state.volatile.durability.truncate_from(index);

        // Entries that were appended in this batch are not on disk, so the disk need not remove them.
        let removes_written_entries = self.batch.changed_from.is_none_or(|from| index < from);
        if removes_written_entries {
            let from = self
                .batch
                .truncated_from
                .map_or(index, |before| before.min(index));
            self.batch.truncated_from = Some(from);
        }
    }

    /// Puts a snapshot in force, and marks it for the next write.
    pub(super) fn replace_snapshot(&mut self, snapshot: Snapshot, origin: SnapshotOrigin) {
        self.state.persistent.snapshot = Some(snapshot);
        // If the batch contains a snapshot from a leader, the write counts as an installation. This
        // holds even if a snapshot of this server follows.
        self.batch.new_snapshot = Some(match self.batch.new_snapshot {
            Some(SnapshotOrigin::Leader) => SnapshotOrigin::Leader,
            Some(SnapshotOrigin::Own) | None => origin,
        });
    }

    /// Discards all log entries up to and including `base`. `configuration` is the one in the
    /// current snapshot. The log then reports it for `base`, too.
    ///
    /// If the log does not contain `base`, all entries are discarded, in memory and on disk. Writes
    /// in progress then count only for entries that were already committed.
    pub(super) fn compact_log(&mut self, base: LogPosition, configuration: Arc<Configuration>) {
        let log = &mut self.state.persistent.log;
        if base == log.base() {
            // No entry is discarded, so only the configuration at the base can change.
            if base.index > LogIndex::GENESIS {
                log.compact(base, configuration);
            }
            return;
        }

        let first_kept = base.index.next();
        let has_base_entry = log.term_at(base.index) == Some(base.term);
        if has_base_entry {
            // The next write must not touch the discarded entries.
            let after_base = |index: LogIndex| index.max(first_kept);
            self.batch.truncated_from = self.batch.truncated_from.map(after_base);
            self.batch.changed_from = self.batch.changed_from.map(after_base);
        } else {
            // The whole log is replaced, so this batch has no entries left to write.
            let first_uncommitted = self.state.volatile.commit.next();
            self.state.volatile.durability.truncate_from(first_uncommitted);
            self.batch.truncated_from = Some(first_kept);
            self.batch.changed_from = None;
        }
        log.compact(base, configuration);
        self.batch.compacted = Some(base);
    }

    /// True if the term or vote has changed since the last write.
    pub(super) fn is_metadata_unwritten(&self) -> bool {
        self.batch.is_metadata_changed
    }

    /// Queues a message in the current term. It can be sent when `requirement` is durable.
    pub(super) fn queue_message(&mut self, to: NodeId, message: Message, requirement: DurabilityRequirement) {
        let envelope = Envelope {
            from: self.id(),
            to,
            term: self.term(),
            message,
        };
        self.batch.unsent_messages.push(UnsentMessage {
            envelope,
            requirement,
        });
    }
}
