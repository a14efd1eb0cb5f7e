//! Cluster membership changes (§6, thesis chapter 4).
//!
//! A configuration is in force as soon as its entry is appended, and until the entry is truncated.
//! If a change adds or removes at most one voter, it takes a single entry: any old majority and any
//! new majority then have a server in common. All other changes use a joint configuration, in which
//! both majorities decide. When the joint configuration is committed, the leader appends the final
//! one.
//!
//! A change must wait until the previous one and an entry of the leader's own term are committed.
//! Otherwise a leader that returns from a partition could win an election with a configuration that
//! no other server knows (thesis §4.1, corrected in 2015).
//!
//! An entry contains the complete configuration, so truncation restores the previous one.
//!
//! - Servers accept requests from any server, because the sender can know a newer configuration (§6). They
//!   accept responses only from servers that they asked.
//! - A leader keeps sending to a removed server until the removal is committed. Its last heartbeat tells
//!   the server of the removal.
//! - A server that is not in its latest configuration still starts elections until that configuration is
//!   committed. The others might need its vote (thesis §4.2.2).
//! - A new voter must have answered the leader within an election timeout and must keep up with the log.
//!   The leader refuses other servers, because they would raise the majority without helping to commit. The
//!   `Force…` changes skip this.
//! - A leader appends nothing during a leadership transfer, because voters refuse a target with a shorter
//!   log. So a joint configuration that is committed during a transfer ends only afterwards.
//! - A leader that is removed or demoted commits all its entries first, then asks the voter with the
//!   longest matching log to take over, and steps down. It gives up after an election timeout.
//! - IDs are never reused, because the configuration contains the highest one ever assigned.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use crate::event::{CatchUpVerdict, ChangeCause, Event, Observer, emit};
use crate::io::TimerChange;
use crate::progress::Progress;
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::{CatchUp, Leader, Role, Transfer};
use crate::types::{
    Caller, ChangeRefusal, Configuration, Entry, JoinToken, LogIndex, LogPosition, MembershipChange, NodeId,
    ProposalOutcome,
};

/// The configuration in force.
impl Raft {
    /// Reports a follower's new configuration if it differs from `before`.
    pub(crate) fn report_configuration_change(
        &self,
        before: &Arc<Configuration>,
        observer: &mut impl Observer,
    ) {
        let after = self.configuration();
        if before != after {
            emit(observer, || Event::ConfigurationChanged {
                before: Arc::clone(before),
                after: Arc::clone(after),
            });
        }
    }
}

/// Changes requested by clients.
impl Raft {
    /// Appends the configuration that a client asks for, or refuses the change.
    pub(crate) fn on_reconfigure(
        &mut self,
        caller: Caller,
        change: &MembershipChange,
        observer: &mut impl Observer,
    ) {
        if let Some(assigned_id) = self.id_of_repeated_join(change) {
            return self.answer_client(caller, ProposalOutcome::Joined(assigned_id));
        }

        let outcome = match self.plan_membership_change(change) {
            Ok(after) => {
                let position = self.append_configuration(after, ChangeCause::Proposal(caller.id()), observer);
                ProposalOutcome::Appended(position)
            }
            Err(reason) => {
                emit(observer, || Event::ChangeRefused { reason });
                // A later attempt needs a committed entry of this term.
                self.append_late_noop(observer);
                ProposalOutcome::ChangeRefused(reason)
            }
        };
        self.answer_client(caller, outcome);
    }

    /// Returns the ID of a server that repeats its request to join, if the entry with its ID is
    /// committed.
    fn id_of_repeated_join(&self, change: &MembershipChange) -> Option<NodeId> {
        let MembershipChange::Join(token) = change else {
            return None;
        };
        if !self.is_leader() {
            return None;
        }

        let log = &self.state.persistent.log;
        let committed_configuration = log.configuration_at(self.state.volatile.commit);
        committed_configuration.joined.get(token).copied()
    }

    /// Returns the configuration after a change, or the reason to refuse the change now.
    fn plan_membership_change(&self, change: &MembershipChange) -> Result<Configuration, ChangeRefusal> {
        self.check_ready_for_change()?;

        let before = &**self.state.persistent.log.configuration();
        let after = configuration_after_change(before, change)?;
        if after == *before {
            return Err(ChangeRefusal::NothingToChange);
        }

        if !change.is_forced() {
            for &new_voter in after.voters.difference(&before.voters) {
                self.check_new_voter(new_voter)?;
            }
            let removes_voters = !after.voters.is_superset(&before.voters);
            if removes_voters {
                self.check_majority_is_healthy(&after)?;
            }
        }
        Ok(after)
    }

    /// Thesis §4.2.1: refuses a new voter that is down or far behind. It would count towards the
    /// majority and could prevent the cluster from committing.
    fn check_new_voter(&self, server: NodeId) -> Result<(), ChangeRefusal> {
        let Role::Leader(leader) = &self.state.role else {
            return Ok(());
        };
        if server == self.id() {
            return Ok(());
        }
        let now = self.batch.now;
        let timeout = self.settings.election_timeout;
        let last = self.state.persistent.log.last_index();

        // The leader does not replicate to a server that is not a member.
        let Some(progress) = leader.peers.get(&server) else {
            let entries = last.number();
            return Err(ChangeRefusal::LagsBehind { server, entries });
        };

        // Only learners have a catch-up round. `heard` starts at the time of the first one, so only a later
        // value, or a finished round, proves an answer.
        let catch_up = leader.catching_up.get(&server);
        let has_answered =
            catch_up.is_none_or(|catch_up| catch_up.round > 1 || progress.heard > catch_up.since);
        let silence = now.since(progress.heard);
        if silence >= timeout || !has_answered {
            let silent_ms = u64::try_from(silence.as_millis()).unwrap_or(u64::MAX);
            return Err(ChangeRefusal::NotAnswering { server, silent_ms });
        }

        self.check_server_stores_entries(server)?;

        // A learner must have finished its current round, or have kept up before and still have time.
        let has_caught_up = catch_up.is_none_or(|catch_up| {
            let has_finished_round = progress.matched >= catch_up.goal;
            has_finished_round || (catch_up.keeps_up && now.since(catch_up.since) < timeout)
        });
        if has_caught_up {
            return Ok(());
        }
        let entries = last.since(progress.matched);
        Err(ChangeRefusal::LagsBehind { server, entries })
    }

    /// Refuses any change unless this server is a leader with no transfer or earlier change in progress.
    fn check_ready_for_change(&self) -> Result<(), ChangeRefusal> {
        match &self.state.role {
            Role::Follower(follower) => {
                let leader = follower.leader;
                return Err(ChangeRefusal::NotLeader { leader });
            }
            Role::PreCandidate(_) | Role::Candidate(_) => {
                return Err(ChangeRefusal::NotLeader { leader: None });
            }
            Role::Leader(Leader {
                transfer: Some(Transfer { target, .. }),
                ..
            }) => return Err(ChangeRefusal::Transferring { target: *target }),
            Role::Leader(_) => {}
        }

        let (index, _) = *self.state.persistent.log.latest_configuration();
        let is_previous_change_uncommitted = index > self.state.volatile.commit;
        if is_previous_change_uncommitted {
            return Err(ChangeRefusal::UnderWay { index });
        }
        if !self.may_change_membership() {
            return Err(ChangeRefusal::NothingCommitted { term: self.term() });
        }
        Ok(())
    }

    /// Thesis §4.1, corrected in 2015: the leader must first commit an entry of its own term.
    pub(crate) fn may_change_membership(&self) -> bool {
        let committed_term = self.state.persistent.log.term_at(self.state.volatile.commit);
        committed_term == Some(self.term()) || !self.rules().keeps(Rule::OwnTermCommitBeforeChange)
    }

    /// Appends a configuration. It is in force immediately.
    fn append_configuration(
        &mut self,
        after: Configuration,
        cause: ChangeCause,
        observer: &mut impl Observer,
    ) -> LogPosition {
        let before = Arc::clone(self.state.persistent.log.configuration());
        let after = Arc::new(after);
        let index = self.append(Entry::configuration(self.term(), Arc::clone(&after)));
        emit(observer, || Event::ConfigurationAppended {
            index,
            before,
            after,
            cause,
        });

        self.sync_leader_with_configuration(observer);
        self.advance_commit(observer);
        LogPosition::new(index, self.term())
    }
}

/// Consequences of a configuration for the leader.
impl Raft {
    /// Starts to track new members, and aborts a leadership transfer to a server that is no longer
    /// a voter.
    fn sync_leader_with_configuration(&mut self, observer: &mut impl Observer) {
        let configuration = Arc::clone(self.state.persistent.log.configuration());
        let now = self.batch.now;
        let own_id = self.id();
        let last = self.state.persistent.log.last_index();
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };

        for peer in configuration.peers_of(own_id) {
            leader.peers.get_or_insert_with(peer, || Progress::new(last, now));
        }

        // Only learners have catch-up rounds.
        let learners = &configuration.learners;
        leader.catching_up.retain(|id, _| learners.contains(id));
        for &learner in learners.iter().filter(|&&learner| learner != own_id) {
            leader
                .catching_up
                .entry(learner)
                .or_insert_with(|| CatchUp::first(last, now));
        }

        let has_lost_target = |transfer: &mut Transfer| !configuration.is_voter(transfer.target);
        if let Some(Transfer { target, .. }) = leader.transfer.take_if(has_lost_target) {
            emit(observer, || Event::TransferAborted { target });
        }
    }

    /// Acts on the latest configuration when it is committed: leaves a joint configuration, stops
    /// replication to removed servers, and steps down if this leader was removed.
    pub(crate) fn act_on_committed_configuration(&mut self, observer: &mut impl Observer) {
        let (index, latest) = self.state.persistent.log.latest_configuration().clone();
        if !self.is_leader() || index > self.state.volatile.commit {
            return;
        }

        self.sync_leader_with_configuration(observer);
        if latest.is_joint() {
            // If the leader appended an entry during a transfer, all voters would refuse the
            // target. So the joint configuration ends after an aborted transfer, or under the next
            // leader.
            if !self.is_transferring() {
                self.append_configuration(without_outgoing(&latest), ChangeCause::LeaveJoint, observer);
            }
            return;
        }

        self.drop_removed_peers(&latest);

        // A leader that is no longer a voter hands over to one, or just steps down if none answers.
        if !latest.is_voter(self.id()) && !self.is_transferring() {
            match self.choose_successor() {
                Some(target) => self.begin_transfer(target, observer),
                None => self.step_down_after_removal(index, observer),
            }
        }
    }

    /// Returns the index of the committed configuration that does not contain this leader as a
    /// voter, or `None`.
    pub(crate) fn own_removal_index(&self) -> Option<LogIndex> {
        let (index, latest) = self.state.persistent.log.latest_configuration();
        let is_removed = self.is_leader()
            && *index <= self.state.volatile.commit
            && !latest.is_joint()
            && !latest.is_voter(self.id());
        is_removed.then_some(*index)
    }

    /// Returns the voter with the highest match index among those that answered within an election
    /// timeout.
    fn choose_successor(&self) -> Option<NodeId> {
        let Role::Leader(leader) = &self.state.role else {
            return None;
        };
        let voters = &self.configuration().voters;
        let now = self.batch.now;
        let timeout = self.settings.election_timeout;
        let answering_voters = leader
            .peers
            .iter()
            .filter(|(id, peer)| voters.contains(id) && now.since(peer.heard) < timeout);

        let (successor, _) = answering_voters.max_by_key(|(id, peer)| {
            let lowest_id_wins_tie = Reverse(**id);
            (peer.matched, lowest_id_wins_tie)
        })?;
        Some(*successor)
    }

    /// Removed servers get one last heartbeat, so that they learn of their removal. Then the leader
    /// stops tracking them.
    fn drop_removed_peers(&mut self, configuration: &Configuration) {
        let Role::Leader(leader) = &self.state.role else {
            return;
        };
        let is_removed = |id: &NodeId| !configuration.is_member(*id);
        let removed: Vec<NodeId> = leader.peers.keys().copied().filter(is_removed).collect();
        for peer in removed {
            self.queue_heartbeat(peer);
            let Role::Leader(leader) = &mut self.state.role else {
                return;
            };
            leader.peers.remove(&peer);
        }
    }

    /// §6: a leader that is not in the new configuration steps down when that configuration is
    /// committed.
    pub(crate) fn step_down_after_removal(&mut self, index: LogIndex, observer: &mut impl Observer) {
        emit(observer, || Event::RemovedItself { index });
        let Role::Leader(leader) = &self.state.role else {
            return;
        };

        // The last heartbeats contain the commit index. So the other servers need not wait for the
        // next leader to learn it.
        let peers: Vec<NodeId> = leader.peers.keys().copied().collect();
        for peer in peers {
            self.queue_heartbeat(peer);
        }

        self.become_follower(None, observer);
        self.batch.election = Some(TimerChange::Restart);
    }

    /// Ends a catch-up round if the learner has all its entries (thesis §4.2.1). A learner that is
    /// fast enough becomes a voter if `is_auto_promote_on` is on. `matched_before` and `matched`
    /// are its match index before and after the current response.
    pub(crate) fn advance_catch_up(
        &mut self,
        learner: NodeId,
        matched_before: LogIndex,
        matched: LogIndex,
        observer: &mut impl Observer,
    ) {
        let now = self.batch.now;
        let timeout = self.settings.election_timeout;
        let last = self.state.persistent.log.last_index();
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let Some(catch_up) = leader.catching_up.get_mut(&learner) else {
            return;
        };
        if matched < catch_up.goal {
            return;
        }

        // Judge the finished round, and start the next one.
        let took = now.since(catch_up.since);
        let verdict = if took < timeout {
            CatchUpVerdict::Quick
        } else {
            CatchUpVerdict::Slow
        };
        let finished_round = catch_up.round;
        let already_had_all_entries = matched_before >= catch_up.goal;
        *catch_up = CatchUp {
            round: finished_round.saturating_add(1),
            goal: last,
            since: now,
            keeps_up: verdict == CatchUpVerdict::Quick || already_had_all_entries,
        };

        // Report only the first round and slow ones.
        let took_nanos = u64::try_from(took.as_nanos()).unwrap_or(u64::MAX);
        if finished_round == 1 || verdict == CatchUpVerdict::Slow {
            emit(observer, || Event::CaughtUp {
                learner,
                round: finished_round,
                took_nanos,
                verdict,
            });
        }

        if verdict == CatchUpVerdict::Quick && self.settings.auto_promote {
            self.try_promote_joined_learner(learner, observer);
        }
    }

    /// Makes a learner a voter, if the configuration can be changed now. Otherwise the next round
    /// tries again.
    ///
    /// Only servers that have joined by themselves are promoted. A server that was demoted no
    /// longer has a join token.
    fn try_promote_joined_learner(&mut self, learner: NodeId, observer: &mut impl Observer) {
        let joined = &self.state.configuration().joined;
        let has_token = joined.values().any(|&id| id == learner);
        if !has_token {
            return;
        }
        if let Ok(after) = self.plan_membership_change(&MembershipChange::Promote(learner)) {
            self.append_configuration(after, ChangeCause::CaughtUp(learner), observer);
        }
    }

    /// True if this server is a voter in the configuration in force.
    pub(crate) fn is_voter(&self) -> bool {
        self.configuration().is_voter(self.id())
    }

    /// True if this server may start an election: it is a voter, or it was one before a change that
    /// may not be committed yet.
    ///
    /// The other servers may not have that change and may need this candidate to elect a leader
    /// (thesis §4.2.2). Its own vote does not count in this case.
    pub(crate) fn may_campaign(&self) -> bool {
        self.is_voter() || self.was_voter_before_uncommitted_change()
    }

    fn was_voter_before_uncommitted_change(&self) -> bool {
        match self.state.persistent.log.configurations() {
            [.., (_, before), (index, _)] => {
                *index > self.state.volatile.commit && before.is_voter(self.id())
            }
            [_] | [] => false,
        }
    }
}

/// Applies a change to a configuration that is not joint.
fn configuration_after_change(
    before: &Configuration,
    change: &MembershipChange,
) -> Result<Configuration, ChangeRefusal> {
    let mut voters = before.voters.clone();
    let mut learners = before.learners.clone();
    match change {
        MembershipChange::Join(token) => return configuration_with_new_learner(before, *token),
        MembershipChange::Promote(id) | MembershipChange::ForcePromote(id) => {
            remove_server(&mut learners, *id)?;
            voters.insert(*id);
        }
        MembershipChange::Demote(id) => {
            remove_server(&mut voters, *id)?;
            learners.insert(*id);
        }
        MembershipChange::Remove(id) => {
            remove_server(&mut learners, *id).or_else(|_| remove_server(&mut voters, *id))?;
        }
        MembershipChange::Replace {
            voters: new_voters,
            learners: new_learners,
        }
        | MembershipChange::ForceReplace {
            voters: new_voters,
            learners: new_learners,
        } => {
            voters.clone_from(new_voters);
            learners.clone_from(new_learners);
        }
    }
    check_members(before, &voters, &learners)?;

    // If at most one voter changes, any old and any new majority overlap.
    let needs_joint = before.voters.symmetric_difference(&voters).count() > 1;
    let mut after = Configuration {
        outgoing: needs_joint.then(|| before.voters.clone()),
        voters,
        learners,
        ..before.clone()
    };

    drop_tokens_of_removed(&mut after);

    // A demoted server loses its join token, too, so that the leader does not promote it again.
    let is_demoted = |id: &NodeId| after.learners.contains(id) && before.voters.contains(id);
    after.joined.retain(|_, id| !is_demoted(id));
    Ok(after)
}

/// Removes a server from a set. Fails if the set does not contain it.
fn remove_server(servers: &mut BTreeSet<NodeId>, id: NodeId) -> Result<(), ChangeRefusal> {
    let was_present = servers.remove(&id);
    if was_present {
        Ok(())
    } else {
        Err(ChangeRefusal::NoSuchServer(id))
    }
}

/// Returns the final configuration after a joint one.
fn without_outgoing(joint: &Configuration) -> Configuration {
    let mut after = Configuration {
        outgoing: None,
        ..joint.clone()
    };
    drop_tokens_of_removed(&mut after);
    after
}

/// Removes the join tokens of servers that are no longer members.
fn drop_tokens_of_removed(configuration: &mut Configuration) {
    let members = configuration.members();
    configuration.joined.retain(|_, id| members.contains(id));
}

/// Returns the configuration with a new learner, which gets the next unused ID.
fn configuration_with_new_learner(
    before: &Configuration,
    token: JoinToken,
) -> Result<Configuration, ChangeRefusal> {
    let id = before.last_id.next();
    let has_saturated = id == before.last_id;
    if has_saturated {
        return Err(ChangeRefusal::NoMoreIds);
    }

    let mut after = before.clone();
    after.last_id = id;
    after.learners.insert(id);
    after.joined.insert(token, id);
    Ok(after)
}

/// Checks the new members. There must be a voter, no server may be voter and learner at the same
/// time, and all IDs must have been assigned.
fn check_members(
    before: &Configuration,
    voters: &BTreeSet<NodeId>,
    learners: &BTreeSet<NodeId>,
) -> Result<(), ChangeRefusal> {
    if voters.is_empty() {
        return Err(ChangeRefusal::NoVoters);
    }
    if let Some(in_both) = voters.intersection(learners).next() {
        return Err(ChangeRefusal::TwoPlaces(*in_both));
    }

    let is_assigned = |id: &NodeId| *id > NodeId::default() && *id <= before.last_id;
    match voters.union(learners).find(|id| !is_assigned(id)) {
        Some(unknown) => Err(ChangeRefusal::NoSuchServer(*unknown)),
        None => Ok(()),
    }
}
