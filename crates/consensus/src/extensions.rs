//! Everything beyond Figure 2, and the hooks through which [`figure2`](crate::figure2) reaches it.
//!
//! `figure2` never calls the submodules directly, so some hooks only delegate. The hooks that answer a
//! question come first, and those that react to an event follow. The order of the calls in a hook decides
//! the order of the events in a trace, so it must not change.

mod admission;
mod cache;
mod check_quorum;
pub(crate) mod forwarding;
mod lost_data;
mod membership;
mod pre_vote;
pub(crate) mod reads;
pub(crate) mod safeguards;
mod screening;
mod sessions;
pub(crate) mod setbacks;
pub(crate) mod snapshots;
pub(crate) mod throttle;
mod time_limits;
mod transfer;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use crate::event::{IgnoreReason, Observer, Quiet, Tally};
use crate::extensions::forwarding::SeenRequests;
use crate::quorum::Threshold;
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::{CatchUp, Leader, Role, Transfer};
use crate::types::{
    AppendEntries, Caller, Configuration, ElectionOrigin, Entries, InstallSnapshot, LogIndex, Message,
    MessageKind, NodeId, ProposalOutcome, ProposalRefusal, RequestPreVoteResponse, Round, Term,
};

impl Raft {
    /// Returns the configuration in force: the latest one in the log, committed or not (§6).
    pub(super) fn configuration(&self) -> &Arc<Configuration> {
        let log = &self.state.persistent.log;
        if self.rules().keeps(Rule::ConfigurationAtAppend) {
            log.configuration()
        } else {
            log.configuration_at(self.state.volatile.commit)
        }
    }

    /// Returns the index to acknowledge for a request that ends at the committed entry `through`.
    ///
    /// That is the commit index, because a leader has all committed entries (§5.4). But a real server's leader
    /// lacks some if another voter has lost data. It would ignore an index beyond its log, and never send the
    /// entries that reveal the contradiction. With a longer log, it would count copies that don't exist.
    ///
    /// So a real server goes beyond `through` only if this leader has created the last committed entry.
    pub(super) fn last_shared_committed_index(&self, through: LogIndex) -> LogIndex {
        let commit = self.state.volatile.commit;
        let is_from_this_leader = self.state.persistent.log.term_at(commit) == Some(self.term());
        if self.safeguards.is_none() || is_from_this_leader {
            commit
        } else {
            through
        }
    }

    /// Returns the configuration that decides elections and commits. It differs from the one in
    /// force only if a rule about majorities is disabled.
    pub(super) fn deciding_configuration(&self) -> Cow<'_, Configuration> {
        let mut deciding = Cow::Borrowed(&**self.configuration());
        if !self.needs_both_majorities() {
            deciding.to_mut().outgoing = None;
        }
        if !self.rules().keeps(Rule::LearnersDoNotCount) {
            let deciding = deciding.to_mut();
            deciding.voters.append(&mut deciding.learners);
        }
        deciding
    }

    /// §5.2, §5.3: a decision needs a majority, because any two majorities share a server.
    pub(super) fn threshold(&self) -> Threshold {
        Threshold::from_rules(self.rules())
    }

    /// §6: in a joint configuration, a decision needs a majority of the old voters and a majority
    /// of the new ones.
    fn needs_both_majorities(&self) -> bool {
        self.rules().keeps(Rule::JointNeedsBothMajorities)
    }

    /// Returns a copy of the votes and of the configuration that counts them, for an event.
    pub(super) fn build_tally(&self, granted: &BTreeSet<NodeId>, refused: &BTreeSet<NodeId>) -> Tally {
        Tally {
            term: self.term(),
            granted: granted.clone(),
            refused: refused.clone(),
            configuration: self.deciding_configuration().into_owned(),
        }
    }

    /// True for a server that has joined but does not know the configuration yet. If its ID
    /// belonged to a voter that lost its disk, its vote could elect a leader without the entries
    /// that the voter had acknowledged.
    pub(super) fn has_no_configuration(&self) -> bool {
        self.configuration().voters.is_empty()
    }

    /// False if the term is so high that it can't be incremented for an election.
    pub(super) fn has_next_term(&self) -> bool {
        self.term().next() < Term::LAST
    }

    /// Returns why this server must not start an election although its timer has expired, or `None`.
    pub(super) fn reason_not_to_campaign(&self) -> Option<Quiet> {
        if !self.may_campaign() {
            Some(Quiet::NoVoter)
        } else if !self.has_next_term() {
            Some(Quiet::NoTermLeft)
        } else if self.is_installing() {
            Some(Quiet::Installing)
        } else {
            self.reason_to_abstain()
        }
    }

    /// Returns why the leader must refuse a command of this length in `bytes`, or `None`.
    pub(super) fn reason_to_refuse_proposal(&self, leader: &Leader, bytes: u64) -> Option<ProposalRefusal> {
        if let Some(Transfer { target, .. }) = leader.transfer {
            Some(ProposalRefusal::Transferring { target })
        } else if bytes > self.settings.limits.command_bytes {
            Some(self.too_long_refusal(bytes))
        } else {
            let weight = leader.uncommitted;
            let limit = self.settings.limits.uncommitted_weight;
            self.exceeds_uncommitted_limit(weight, bytes)
                .then_some(ProposalRefusal::TooMuchUncommitted { weight, limit })
        }
    }

    /// Returns why a message must have no effect at all, not even by its term.
    pub(super) fn reason_to_ignore(
        &self,
        from: NodeId,
        to: NodeId,
        term: Term,
        message: &Message,
    ) -> Option<IgnoreReason> {
        self.reason_to_ignore_message(from, to, term, message)
    }

    /// True if the recipient may adopt the message's term. A PreVote request must change no term.
    pub(super) fn sender_is_in_term(kind: MessageKind) -> bool {
        kind != MessageKind::RequestPreVote
    }

    /// True for a request that no correct leader can have sent.
    pub(super) fn is_malformed(&self, request: &AppendEntries) -> bool {
        !self.is_well_formed(request)
    }

    /// True if the request shows that its leader lacks a committed entry. Also records that for the host.
    pub(super) fn is_from_broken_cluster(&mut self, request: &AppendEntries) -> bool {
        let is_broken = self.contradicts_commit(request);
        if is_broken {
            self.record_contradicting_leader();
        }
        is_broken
    }

    /// Returns the next snapshot chunk for a follower whose next entry was compacted.
    pub(super) fn chunk_for(&mut self, peer: NodeId) -> Option<InstallSnapshot> {
        self.take_next_snapshot_chunk(peer)
    }

    /// Returns the empty chunk that replaces a heartbeat, if the follower is receiving a snapshot.
    pub(super) fn heartbeat_in_snapshot(&self, peer: NodeId) -> Option<InstallSnapshot> {
        self.build_heartbeat_chunk(peer)
    }

    /// Handles a message that Figure 2 does not have.
    pub(super) fn on_extension_message(
        &mut self,
        from: NodeId,
        term: Term,
        message: Message,
        observer: &mut impl Observer,
    ) {
        let is_stale = term < self.term();
        match message {
            // PreVote requests and grants refer to a future term. So they are valid even if the
            // sender's term is lower.
            Message::RequestPreVote(request) => self.on_pre_vote_request(from, request, observer),
            Message::RequestPreVoteResponse(RequestPreVoteResponse::Granted { asked }) => {
                self.on_pre_vote_granted(from, asked, observer);
            }
            // A response of an earlier leader stays true in later terms.
            Message::ForwardResponse(response) => self.on_forward_response(from, term, response, observer),
            Message::Forward(forward) => self.on_forward(from, term, forward, observer),
            Message::InstallSnapshot(_) if is_stale => self.refuse_stale_snapshot(from, term, observer),
            _ if is_stale => self.ignore_stale(from, term, message.kind(), observer),
            Message::RequestPreVoteResponse(RequestPreVoteResponse::Refused) => {
                self.on_pre_vote_refused(from, observer);
            }
            Message::InstallSnapshot(request) => self.on_install_snapshot(from, &request, observer),
            Message::InstallSnapshotResponse(response) => {
                self.on_install_snapshot_response(from, response, observer);
            }
            Message::TimeoutNow(request) => self.on_timeout_now(from, request, observer),
            Message::RequestVote(_)
            | Message::RequestVoteResponse(_)
            | Message::AppendEntries(_)
            | Message::AppendEntriesResponse(_)
            | Message::Gossip(_) => unreachable!("`on_message` handles or ignores these"),
        }
    }

    /// Campaigns at once, or after a majority has granted its pre-votes.
    pub(super) fn begin_election(&mut self, observer: &mut impl Observer) {
        if self.settings.protections.pre_vote {
            self.become_pre_candidate(observer);
        } else {
            self.campaign(ElectionOrigin::Timeout, observer);
        }
    }

    /// With PreVote, a server becomes a candidate only after a majority has answered it. So an
    /// election is evidence of a reachable majority.
    pub(super) fn record_majority_contact(&mut self) {
        if self.settings.protections.pre_vote {
            self.state.volatile.contact = Some(self.batch.now);
        }
    }

    /// The server has just become the leader, and has appended nothing yet.
    pub(super) fn init_leader_extension_state(&mut self) {
        let catch_up = CatchUp::first(self.state.persistent.log.last_index(), self.batch.now);
        let learners = &self.state.configuration().learners;
        let catching_up = learners
            .iter()
            .filter(|&&learner| learner != self.id())
            .map(|&learner| (learner, catch_up))
            .collect();
        let uncommitted = self.state.weight_past(self.state.volatile.commit);
        let reading = self.initial_read_state();

        if let Role::Leader(leader) = &mut self.state.role {
            leader.catching_up = catching_up;
            leader.uncommitted = uncommitted;
            leader.reading = reading;
        }
        self.forget_stalls();
        self.state.volatile.led = self.term();
        self.state.volatile.served = SeenRequests::default();
    }

    /// A leader has become available for requests. It can be this server or another one.
    pub(super) fn on_leader_available(&mut self, observer: &mut impl Observer) {
        self.continue_cluster_time(observer);

        // A leader must finish a membership change that it inherits. For that, it must commit an entry of its
        // own term.
        let (index, configuration) = self.state.persistent.log.latest_configuration();
        let is_change_unfinished = *index > self.state.volatile.commit || configuration.is_joint();
        if is_change_unfinished {
            self.append_late_noop(observer);
        }

        self.advance_forwarded_requests(observer);
    }

    /// A message of the current leader has arrived. `is_new` is true for its first one.
    pub(super) fn after_leader_contact(&mut self, is_new: bool, observer: &mut impl Observer) {
        let has_reconnected = self.disconnected_leader.take().is_some();
        self.state.volatile.heard = Some(self.batch.now);
        self.state.volatile.contact = Some(self.batch.now);
        if is_new || has_reconnected {
            self.on_leader_available(observer);
        }
    }

    /// A leader is about to become a follower.
    pub(super) fn before_stepping_down(&mut self, observer: &mut impl Observer) {
        self.refuse_or_forward_waiting_reads(observer);
        if let Role::Leader(leader) = &mut self.state.role {
            self.state.volatile.served = std::mem::take(&mut leader.served);
        }
    }

    /// A leader's heartbeat timer has expired. This begins a round of heartbeats.
    pub(super) fn on_leader_heartbeat_tick(&mut self, observer: &mut impl Observer) {
        self.begin_heartbeat_round();
        self.confirm_heartbeat_rounds(observer);
        // If the configuration has shrunk to the leader alone, no response will arrive to serve the
        // reads.
        self.serve_confirmed_reads(observer);
        self.abort_timed_out_transfer(observer);
        self.check_quorum(observer);
        self.track_stalled_servers();
    }

    /// Answers a client of this server, or the server that has forwarded the request.
    pub(super) fn answer_caller(&mut self, caller: Caller, outcome: ProposalOutcome) {
        self.answer_client(caller, outcome);
    }

    /// A follower has answered, which can confirm that this server still leads.
    pub(super) fn after_response(&mut self, observer: &mut impl Observer) {
        self.confirm_heartbeat_rounds(observer);
        self.serve_confirmed_reads(observer);
    }

    /// A follower has acknowledged entries. `before` is its previous match index.
    pub(super) fn on_follower_acknowledged(
        &mut self,
        follower: NodeId,
        before: LogIndex,
        through: LogIndex,
        observer: &mut impl Observer,
    ) {
        if through > before {
            self.advance_catch_up(follower, before, through, observer);
            self.send_timeout_now_when_ready(observer);
        } else if self.settings.auto_promote {
            // A learner that already has all entries may still wait to become a voter. No
            // later entry may ever arrive that would trigger the next attempt.
            self.advance_catch_up(follower, before, before, observer);
        }
    }

    /// A follower lacks entries that it had acknowledged. Raft assumes that this never happens.
    pub(super) fn after_lost_data(
        &mut self,
        follower: NodeId,
        rejected: LogIndex,
        next: LogIndex,
        observer: &mut impl Observer,
    ) {
        self.on_follower_lost_entries(follower, rejected, next, observer);
    }

    /// A follower is about to append entries that its log lacks.
    pub(super) fn before_appending(&mut self, entries: &Entries) {
        self.track_received_time(entries);
    }

    /// A follower has stored entries. `before` is its previous configuration.
    pub(super) fn after_entries(&mut self, before: &Arc<Configuration>, observer: &mut impl Observer) {
        self.report_configuration_change(before, observer);
    }

    /// Returns the last entry that the follower may acknowledge. It is less than `through` if its log is
    /// full.
    pub(super) fn limit_ack_and_send_durable_prefix(
        &mut self,
        leader: NodeId,
        through: LogIndex,
        round: Round,
    ) -> LogIndex {
        let through = self.raise_and_apply_ack_limit(through);
        self.acknowledge_durable_prefix(leader, through, round);
        through
    }

    /// The commit index has grown from `before`, in any role.
    pub(super) fn on_commit_index_advanced(&mut self, before: LogIndex) {
        let commit = self.state.volatile.commit;
        if let Role::Leader(leader) = &mut self.state.role {
            let weight = self.state.persistent.log.weight_between(before, commit);
            leader.uncommitted = leader.uncommitted.saturating_sub(weight);

            // Followers whose clients wait for these entries must not wait for the next heartbeat.
            let forwarders = leader.served.forwarders_awaiting_commit(before, commit);
            self.batch.awaiting_commit.extend(forwarders);

            // Reads without a read index get the new commit index, so their followers need it, too.
            let reads = leader.reading.waiting.iter();
            let readers = reads
                .filter(|read| read.index.is_none())
                .filter_map(|read| read.caller.remote_node());
            self.batch.awaiting_commit.extend(readers);
        }
        self.drop_superseded_incoming_snapshot();
    }

    /// The leader has committed the entries after `before` by counting their copies.
    pub(super) fn on_leader_committed_entries(&mut self, before: LogIndex, observer: &mut impl Observer) {
        // The leader must act on a committed configuration, but only once. If an earlier leader
        // committed it, this leader acts when it commits the first entry of its own term.
        let log = &self.state.persistent.log;
        let (configuration_index, _) = log.latest_configuration();
        let was_configuration_uncommitted = *configuration_index > before;
        let may_have_committed_configuration =
            was_configuration_uncommitted || log.term_at(before) != Some(self.term());

        self.serve_confirmed_reads(observer);
        if may_have_committed_configuration {
            self.act_on_committed_configuration(observer);
        }
    }
}
