//! The leader (§5.3): it appends commands, sends them, and learns what each follower has.

use smallvec::SmallVec;

use crate::batch::DurabilityRequirement;
use crate::event::{Event, IgnoreReason, IgnoredInput, Observer, emit};
use crate::io::TimerChange;
use crate::progress::{Acknowledged, Progress, ReplicationState};
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{
    AppendEntries, AppendEntriesResponse, Caller, Entries, Entry, LogIndex, LogPosition, Message,
    MessageKind, NodeId, Payload, ProposalId, ProposalOutcome, ProposalRefusal,
};

impl Raft {
    /// Appends the command of a client. The host answers "ok" only when the entry is committed and
    /// applied. Until then it can be lost, and it has no result.
    ///
    /// Only the leader appends, so an index and a term identify one command (§5.3).
    pub(crate) fn on_propose(&mut self, caller: Caller, payload: Payload, observer: &mut impl Observer) {
        let id = caller.id();
        let entry = Entry {
            term: self.term(),
            payload,
        };

        let refusal = match &self.state.role {
            Role::Leader(leader) => self.reason_to_refuse_proposal(leader, entry.payload_bytes()),
            other => Some(ProposalRefusal::NotLeader {
                leader: other.leader(),
            }),
        };
        let outcome = match refusal {
            Some(reason) => Self::refuse_proposal(id, reason, observer),
            None => self.append_proposed(id, entry, observer),
        };
        self.answer_caller(caller, outcome);
    }

    #[inline]
    pub(crate) fn append_proposed(
        &mut self,
        id: ProposalId,
        entry: Entry,
        observer: &mut impl Observer,
    ) -> ProposalOutcome {
        let term = entry.term;
        let index = self.append(entry);
        emit(observer, || Event::Proposed {
            index,
            proposal: Some(id),
        });
        ProposalOutcome::Appended(LogPosition::new(index, term))
    }

    pub(crate) fn refuse_proposal(
        proposal: ProposalId,
        reason: ProposalRefusal,
        observer: &mut impl Observer,
    ) -> ProposalOutcome {
        emit(observer, || Event::ProposalRefused { proposal, reason });
        ProposalOutcome::Refused(reason)
    }

    /// Appends an empty entry at the start of a term (§8). Figure 2 does not have this.
    ///
    /// Entries of earlier terms are committed only with one of this term. Without the no-op, they would
    /// wait for the next client.
    pub(super) fn append_noop(&mut self, observer: &mut impl Observer) {
        let index = self.append(Entry::noop(self.term()));
        emit(observer, || Event::Proposed {
            index,
            proposal: None,
        });
        self.advance_commit(observer);
    }

    /// Appends the no-op that plain Figure 2 has left out, unless the log has an entry of this term.
    ///
    /// Reads and changes of the members need such an entry. They would otherwise wait until a client writes.
    pub(crate) fn append_late_noop(&mut self, observer: &mut impl Observer) {
        let has_own_entry = self.state.persistent.log.last_position().term == self.term();
        if self.rules().is_plain_figure_2() && self.is_leader() && !has_own_entry {
            self.append_noop(observer);
        }
    }

    /// Appends an entry. A leader never changes its log in another way.
    #[inline]
    pub(crate) fn append(&mut self, entry: Entry) -> LogIndex {
        if let Role::Leader(leader) = &mut self.state.role {
            leader.uncommitted = leader.uncommitted.saturating_add(entry.weight());
        }
        self.state.persistent.log.push(entry);
        let index = self.state.persistent.log.last_index();
        self.mark_log_changed_from(index);
        index
    }

    /// Makes each follower get a message, so that none starts an election while the leader works (§5.2).
    pub(crate) fn on_heartbeat_timeout(&mut self, observer: &mut impl Observer) {
        let role = self.state.role.name();
        if !self.is_leader() {
            let reason = IgnoreReason::WrongRole { role };
            emit(observer, || Event::Ignored {
                from: None,
                what: IgnoredInput::HeartbeatTimeout,
                reason,
            });
            return;
        }

        // This begins a round: `queue_follower_messages` then sends each follower a message.
        self.batch.heartbeat = Some(TimerChange::Restart);
        self.on_leader_heartbeat_tick(observer);
    }

    /// Queues the messages that may be sent to each follower now. In a new round, a follower that gets
    /// no entries gets a heartbeat. So does one that has forwarded a request which is now committed.
    pub(crate) fn queue_follower_messages(&mut self) {
        let Role::Leader(leader) = &self.state.role else {
            return;
        };
        let last = self.state.persistent.log.last_index();
        let is_round_begun = self.batch.is_round_begun;
        let awaiting_commit = std::mem::take(&mut self.batch.awaiting_commit);
        let is_due = |(peer, progress): &(&NodeId, &Progress)| {
            is_round_begun || awaiting_commit.contains(peer) || progress.may_be_sent(last)
        };
        let peers: SmallVec<[NodeId; 8]> = leader.peers.iter().filter(is_due).map(|(id, _)| *id).collect();

        for peer in peers {
            let mut has_no_message = true;
            if let Some(chunk) = self.chunk_for(peer) {
                self.queue_message(
                    peer,
                    Message::InstallSnapshot(chunk),
                    DurabilityRequirement::Nothing,
                );
                has_no_message = false;
            }
            while let Some(request) = self.next_request(peer) {
                self.queue_message(
                    peer,
                    Message::AppendEntries(request),
                    DurabilityRequirement::Nothing,
                );
                has_no_message = false;
            }
            if has_no_message && (is_round_begun || awaiting_commit.contains(&peer)) {
                self.queue_heartbeat(peer);
            }
        }
    }

    pub(crate) fn queue_heartbeat(&mut self, peer: NodeId) {
        let message = match self.heartbeat_in_snapshot(peer) {
            Some(chunk) => Message::InstallSnapshot(chunk),
            None => Message::AppendEntries(self.heartbeat_for(peer)),
        };
        self.queue_message(peer, message, DurabilityRequirement::Nothing);
    }

    /// Returns an AppendEntries with the entries from `nextIndex` on, or `None` if none is due. The
    /// leader assumes that the follower has the earlier ones.
    fn next_request(&mut self, peer: NodeId) -> Option<AppendEntries> {
        let limits = self.settings.limits;
        let Role::Leader(leader) = &mut self.state.role else {
            return None;
        };
        let progress = leader
            .peers
            .get_mut(&peer)
            .expect("the leader tracks each of its peers");
        let log = &self.state.persistent.log;

        // Until a follower has accepted a request, the leader probes with one at a time.
        let is_probe = matches!(progress.flow, ReplicationState::Probe(_));
        if (!is_probe && !log.has_in_memory(progress.next)) || !progress.has_room(limits.in_flight) {
            return None;
        }

        // `prevLogIndex` and `prevLogTerm` let the follower check that both logs agree up to here.
        let previous = log
            .position_at(progress.next.previous())
            .expect("the log contains the entry before the next index");
        let entries = log.slice(
            progress.next,
            limits.entries_per_request,
            limits.weight_per_request,
        );

        progress.sent(entries.last_index(), entries.weight());
        Some(AppendEntries {
            previous,
            entries,
            commit: self.state.volatile.commit,
            round: leader.reading.round,
        })
    }

    /// Returns an AppendEntries without entries. The follower checks it like any other, and learns
    /// `leaderCommit` from it.
    fn heartbeat_for(&self, peer: NodeId) -> AppendEntries {
        let Role::Leader(leader) = &self.state.role else {
            unreachable!("only leaders send heartbeats")
        };
        let log = &self.state.persistent.log;
        // The leader does not know the terms of compacted entries.
        let next = leader.peers[&peer].next.max(log.first_index());
        let previous = log.position_at(next.previous());
        AppendEntries {
            previous: previous.expect("the log contains the entry before the next index"),
            entries: Entries::empty(next),
            commit: self.state.volatile.commit,
            round: leader.reading.round,
        }
    }

    /// Handles a follower's response of the current term.
    pub(super) fn on_append_entries_response(
        &mut self,
        from: NodeId,
        reply: AppendEntriesResponse,
        observer: &mut impl Observer,
    ) {
        let role = self.state.role.name();
        let last = self.state.persistent.log.last_index();
        let now = self.batch.now;
        let mut ignore =
            |reason| Self::report_ignored_message(from, MessageKind::AppendEntriesResponse, reason, observer);
        let Role::Leader(leader) = &mut self.state.role else {
            return ignore(IgnoreReason::WrongRole { role });
        };
        let Some(progress) = leader.peers.get_mut(&from) else {
            return ignore(IgnoreReason::NotAMember);
        };

        // A response that claims entries past the end of the leader's log is malformed.
        let current_round = leader.reading.round;
        progress.heard = now;
        match reply {
            AppendEntriesResponse::Matched { through, round } if through > last || round > current_round => {
                ignore(IgnoreReason::Malformed);
            }
            AppendEntriesResponse::Diverged { round, .. } if round > current_round => {
                ignore(IgnoreReason::Malformed);
            }
            AppendEntriesResponse::Matched { round, .. } | AppendEntriesResponse::Diverged { round, .. } => {
                progress.round = progress.round.max(round);
                self.on_current_reply(from, reply, observer);
                self.after_response(observer);
            }
            // It answers a request of an earlier term, in which this server also led.
            AppendEntriesResponse::StaleTerm => ignore(IgnoreReason::OutOfDate),
        }
    }

    /// Updates `nextIndex` and `matchIndex`.
    fn on_current_reply(&mut self, from: NodeId, reply: AppendEntriesResponse, observer: &mut impl Observer) {
        let mut ignore =
            |reason| Self::report_ignored_message(from, MessageKind::AppendEntriesResponse, reason, observer);
        let follows_hints = !self.rules().is_plain_figure_2();
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let Some(progress) = leader.peers.get_mut(&from) else {
            return;
        };
        let log = &self.state.persistent.log;
        let before = progress.matched;

        match reply {
            // The first two cases are about a follower that has lost its disk, which Figure 2 rules out.
            AppendEntriesResponse::Matched { round, .. } if progress.is_before_loss(round) => {
                ignore(IgnoreReason::OutOfDate);
            }
            AppendEntriesResponse::Diverged {
                rejected,
                hint,
                round,
            } if progress.proves_loss(rejected, round, leader.reading.round) => {
                let next = log.next_after_hint(hint).min(rejected);
                self.after_lost_data(from, rejected, next, observer);
            }

            // Success: `matchIndex` becomes the end of that request. The leader's own log may have grown
            // since. A late response never lowers it.
            AppendEntriesResponse::Matched { through, .. } => {
                let acknowledged = progress.acknowledge(through, log.base().index);
                if acknowledged == Acknowledged::Advanced {
                    emit(observer, || Event::MatchAdvanced {
                        follower: from,
                        matched: through,
                    });
                    if through > self.state.volatile.commit {
                        self.advance_commit(observer);
                    }
                }
                self.on_follower_acknowledged(from, before, through, observer);
            }

            // If `nextIndex` has changed since the request, its refusal is no news.
            AppendEntriesResponse::Diverged { rejected, .. } if !progress.is_refusal_current(rejected) => {
                ignore(IgnoreReason::OutOfDate);
            }

            // Failure: `nextIndex` goes back, and the leader tries again. That ends, because all logs
            // match at index 0.
            AppendEntriesResponse::Diverged { rejected, hint, .. } => {
                let suggested = if follows_hints {
                    log.next_after_hint(hint)
                } else {
                    rejected
                };
                progress.back_off(rejected, suggested);
                let next = progress.next;
                emit(observer, || Event::Backed {
                    follower: from,
                    rejected,
                    next,
                });
            }
            AppendEntriesResponse::StaleTerm => ignore(IgnoreReason::OutOfDate),
        }
    }
}
