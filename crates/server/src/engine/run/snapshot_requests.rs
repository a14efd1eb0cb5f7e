//! Clients that wait for a snapshot.

use raft_consensus::durable::GroupSync;
use raft_consensus::types::LogIndex;

use super::{Engine, EngineError};
use crate::client::snapshot_ticket::{TakeSnapshotError, TakeSnapshotResult};
use crate::machine::StateMachine;
use crate::network::transport::Transport;
use crate::node::NodeInput;

pub(crate) struct SnapshotRequest {
    /// The snapshot must have the entries up to this index.
    through: LogIndex,
    reply: oneshot::Sender<TakeSnapshotResult>,
}

impl<M: StateMachine, S: GroupSync + 'static, T: Transport> Engine<M, S, T> {
    pub(super) fn queue_snapshot_request(&mut self, reply: oneshot::Sender<TakeSnapshotResult>) {
        // The new request covers earlier ones whose tickets were dropped.
        self.snapshot_requests
            .retain(|request| !request.reply.is_closed());
        let through = self.node.state().volatile.applied;
        self.snapshot_requests.push(SnapshotRequest { through, reply });
    }

    /// Answers the requests whose snapshot exists or has failed, and begins a snapshot for the others.
    pub(super) fn serve_snapshot_requests(&mut self) -> Result<(), EngineError> {
        if self.snapshot_requests.is_empty() {
            return Ok(());
        }

        let stored = self.node.snapshot_index();
        for request in self
            .snapshot_requests
            .extract_if(.., |request| request.through <= stored)
        {
            drop(request.reply.send(Ok(stored)));
        }

        // A snapshot in progress can be too old. Then the next one begins when it has ended.
        if self.node.taking().is_some() {
            return Ok(());
        }

        // The effects also report the failures of followers.
        if let Some(reason) = &self.effects.snapshot_failure
            && self.node.has_last_snapshot_failed()
        {
            for request in self.snapshot_requests.drain(..) {
                drop(request.reply.send(Err(TakeSnapshotError::Failed(reason.clone()))));
            }
        }

        // If the apply thread has the state machine, it may be beginning the snapshot already.
        if self.snapshot_requests.is_empty() || self.node.is_machine_away() {
            return Ok(());
        }
        self.absorb(NodeInput::TakeSnapshot)
    }
}
