//! The way of other servers' messages into the node. Their senders must be who they claim to be.

use std::collections::BTreeSet;

use raft_consensus::durable::{GroupSync, Inbound};
use raft_consensus::types::{ClusterId, Envelope, LogIndex, Message, NodeId, Term};

use super::{Engine, EngineError};
use crate::identity::alarm::{self, DataLossAlarm};
use crate::identity::lost_folder::{self, LostFolderEvidence, LostFolderInquiry};
use crate::identity::newcomers::ClusterIdMismatchFilter;
use crate::machine::StateMachine;
use crate::network::transport::Transport;
use crate::node::{Node, NodeInput};
use crate::options::ServerOptions;
use crate::reporting::report::OperatorAlert;
use crate::reporting::status::Status;
use crate::storage::real::RealDisk;
use crate::wire::{HelloFault, WireError};

/// A server's knowledge of the others. A restart loses all of it but an [alarm].
pub(crate) struct PeerIdentityChecks {
    pub(super) newcomers: ClusterIdMismatchFilter,
    inquiry: LostFolderInquiry,
    /// The voters that have taken part, but whose last message was blank.
    emptied: BTreeSet<NodeId>,
    /// The index of the configuration whose voters have been greeted.
    greeted: Option<LogIndex>,
    needs_distinct_addresses: bool,
    /// The directory for an alarm. `None` for a server in memory, and once an alarm is stored.
    alarm_disk: Option<RealDisk>,
}

impl PeerIdentityChecks {
    pub(crate) fn new<M: StateMachine, S: GroupSync>(
        node: &Node<M, S>,
        options: &ServerOptions,
        disk: Option<RealDisk>,
    ) -> Self {
        Self {
            newcomers: ClusterIdMismatchFilter::new(options.election_timeout),
            inquiry: LostFolderInquiry::new(
                node.routes(),
                node.state().configuration(),
                options.election_timeout,
            ),
            emptied: BTreeSet::new(),
            greeted: None,
            needs_distinct_addresses: options.needs_distinct_addresses,
            alarm_disk: disk,
        }
    }
}

impl<M: StateMachine, S: GroupSync + 'static, T: Transport> Engine<M, S, T> {
    /// Passes a message to the node. Returns the reason if it is of another founding.
    pub(super) fn receive(
        &mut self,
        found: ClusterId,
        message: Inbound<Envelope>,
    ) -> Result<Option<WireError>, EngineError> {
        // This comes first, because the next step can store the sender's number.
        let Some(mut message) = self.check_own_folder(found, message)? else {
            return Ok(None);
        };

        // A later snapshot of the contradicting leader would replace the committed entries unnoticed.
        let is_snapshot = matches!(message.get().message, Message::InstallSnapshot(_));
        if is_snapshot && self.health.contradicting_leader.is_some() {
            return Ok(None);
        }

        let log = &self.node.state().persistent.log;
        if !self.founding.admit(found, &message.get().message, log)? {
            let expected = self.cluster();
            return Ok(Some(WireError {
                offset: 0,
                fault: HelloFault::Cluster { found, expected }.into(),
            }));
        }
        if !self.check_senders_folder(found, message.get())? || !self.check_senders_address(message.get()) {
            return Ok(None);
        }

        let receiver = (self.node.state(), self.node.routes());
        if self.founding.is_settled() {
            if found == self.cluster() {
                self.peers.newcomers.note_settled(message.get().from, self.now);
            } else if !self.peers.newcomers.screen(message.get_mut(), receiver, self.now) {
                return Ok(None);
            }
        }
        let cluster = self.node.settings().cluster;
        self.on_peer_message(NodeInput::Receive { cluster, message })?;
        self.check_for_contradiction();
        Ok(None)
    }

    /// The same for a message without a link that could be closed.
    pub(super) fn receive_or_report(
        &mut self,
        found: ClusterId,
        message: Inbound<Envelope>,
    ) -> Result<(), EngineError> {
        let from = Some(message.get().from);
        if let Some(error) = self.receive(found, message)? {
            self.reporter
                .link_closed(self.links.note(None, from, error), self.observer);
        }
        Ok(())
    }

    pub(super) fn receive_held_messages(&mut self) -> Result<(), EngineError> {
        for (found, message) in self.peers.inquiry.release(self.now) {
            self.receive_or_report(found, message)?;
        }
        Ok(())
    }

    /// Raises the alarm if the node has seen a leader contradict a committed entry.
    fn check_for_contradiction(&mut self) {
        let Some(leader) = self.node.take_contradicting_leader() else {
            return;
        };

        // The file comes first, because an operator who sees the alarm may restart the server at once.
        self.store_alarm(DataLossAlarm::ContradictedCommit { leader });
        self.health.contradicting_leader = Some(leader);
        self.reporter
            .alert(OperatorAlert::Contradiction(leader), self.now, self.observer);
    }

    /// A failure must not stop the server, because a restart would then erase the alarm. The leader's next
    /// message causes another attempt.
    fn store_alarm(&mut self, alarm: DataLossAlarm) {
        let Some(disk) = &mut self.peers.alarm_disk else {
            return;
        };
        match alarm::record(disk, alarm) {
            Ok(()) => self.peers.alarm_disk = None,
            Err(error) => {
                let alert = OperatorAlert::AlarmNotStored(error.kind());
                self.reporter.alert(alert, self.now, self.observer);
            }
        }
    }

    pub(super) fn cluster(&self) -> ClusterId {
        self.founding.cluster(&self.node.state().persistent.log)
    }

    fn term(&self) -> Term {
        self.node.state().persistent.metadata.term
    }

    /// Returns the message, unless it is a notice or must wait for the end of the inquiry.
    fn check_own_folder(
        &mut self,
        found: ClusterId,
        message: Inbound<Envelope>,
    ) -> Result<Option<Inbound<Envelope>>, LostFolderEvidence> {
        let (own, envelope) = (self.mailbox.node, message.get());
        let is_foreign = self.founding.is_settled() && found != self.cluster();
        if is_foreign || envelope.to != own {
            return Ok(Some(message));
        }

        if lost_folder::is_notice(envelope) {
            if lost_folder::is_blank(self.term(), self.cluster(), found) {
                let witness = envelope.from;
                let failure = LostFolderEvidence { own, witness };
                self.store_alarm(failure.alarm());
                return Err(failure);
            }
            return Ok(None);
        }

        if self.term() > Term::default() || self.peers.inquiry.admit(envelope, self.now) {
            return Ok(Some(message));
        }
        self.peers.inquiry.hold(found, message, self.now);
        Ok(None)
    }

    /// Returns false if the message must be dropped. So does the next function.
    fn check_senders_folder(&mut self, found: ClusterId, envelope: &Envelope) -> Result<bool, EngineError> {
        let (from, cluster) = (envelope.from, self.cluster());
        // Without a number, the sender can be a founder of any cluster.
        let has_number = self.founding.is_settled() || cluster != ClusterId::default();
        if !has_number || !self.node.state().configuration().is_voter(from) {
            return Ok(true);
        }

        if lost_folder::is_blank(envelope.term, found, cluster) {
            if self.addresses.has_taken_part(from) {
                self.node.send_gossip(self.now, from, lost_folder::notice(from));
                self.peers.emptied.insert(from);
                self.reporter
                    .alert(OperatorAlert::EmptyVoter(from), self.now, self.observer);
                return Ok(false);
            }
        } else if found == cluster {
            self.peers.emptied.remove(&from);
            self.addresses
                .note_taking_part(from, self.timers.heartbeat_interval)?;
        }
        Ok(true)
    }

    /// A learner at the address of an older voter must not catch up, and so become a voter. Only one of the
    /// two could ever run.
    fn check_senders_address(&mut self, envelope: &Envelope) -> bool {
        let (learner, members) = (envelope.from, self.node.state().configuration());
        if !self.peers.needs_distinct_addresses || !members.learners.contains(&learner) {
            return true;
        }

        let address_of = |id| self.node.routes().address_of(id);
        let is_twin =
            |voter: &&NodeId| address_of(learner).is_some() && address_of(**voter) == address_of(learner);
        let Some(&voter) = members.voters.range(..learner).find(is_twin) else {
            return true;
        };
        self.reporter.alert(
            OperatorAlert::SharedAddress { learner, voter },
            self.now,
            self.observer,
        );
        // It can still say that it has moved.
        matches!(envelope.message, Message::Gossip(_))
    }

    /// Asks the peers if they know this server, or lets them know it. Followers hardly talk to each other.
    pub(super) fn greet_peers(&mut self) {
        if self.term() == Term::default() {
            for peer in self.peers.inquiry.take_questions(self.now) {
                self.node.greet(self.now, peer);
            }
            if let Some(left) = self.peers.inquiry.time_to_next_question(self.now) {
                self.timers.await_end_of_waits(left);
            }
            return;
        }

        let (index, members) = self.node.state().persistent.log.latest_configuration();
        if !self.founding.is_settled() || self.peers.greeted.replace(*index) == Some(*index) {
            return;
        }
        for voter in members.voters_beside(self.mailbox.node) {
            if !self.addresses.has_taken_part(voter) && self.node.routes().address_of(voter).is_some() {
                self.node.greet(self.now, voter);
            }
        }
    }

    /// A stranger can have the ID of a healthy follower. So only a silent one counts as emptied.
    pub(super) fn mark_emptied_peers(&self, status: &mut Status) {
        for peer in &mut status.peers {
            if self.peers.emptied.contains(&peer.id)
                && peer.heard >= self.node.settings().raft.election_timeout
            {
                peer.lost_data.get_or_insert(peer.matched);
            }
        }
    }
}
