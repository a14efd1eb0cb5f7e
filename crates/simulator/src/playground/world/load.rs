//! The workload: simulated clients that send requests.

use std::time::Duration;

use raft_consensus::ReadWay;
use raft_consensus::types::NodeId;

use super::super::cluster_view::Condition;
use super::super::command::Command;
use super::super::load::Load;
use super::super::random::{RandomPurpose, RandomSource};
use super::super::record::TraceEvent;
use super::{EventQueueSlot, ScheduledEvent, Simulation};

/// State of the workload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct WorkloadState {
    /// The next request, if there is a workload.
    pub(super) next: Option<EventQueueSlot>,
    /// Number of requests scheduled so far: the ordinal in the keys of random values.
    pub(super) requests_scheduled: u64,
}

/// Content of a request.
enum WorkloadOperation {
    Command(String),
    Query(String),
}

/// Returns the pause before the next request.
pub(super) fn client_pause(random: RandomSource, load: Load, ordinal: u64) -> Duration {
    random.duration(RandomPurpose::LoadPause, &[ordinal], load.pause_range())
}

impl Simulation {
    /// Sets the workload. `None` stops it.
    pub(super) fn set_load(&mut self, load: Option<Load>) {
        if let Some(slot) = self.workload.next.take() {
            self.queue.remove(&slot);
        }
        self.settings.load = load;
        self.schedule_workload_request();
    }

    /// Sends a request and schedules the next one. Skips the request if no node can receive it.
    pub(super) fn send_workload_request(&mut self) {
        self.workload.next = None;
        let load = self.settings.load;
        if let Some((node, operation)) = load.and_then(|load| self.generate_workload_request(load)) {
            match operation {
                WorkloadOperation::Command(command) => {
                    self.record(TraceEvent::ClientAsked(Command::Propose {
                        to: Some(node),
                        command: command.clone(),
                    }));
                    // `Retry` repeats the user's latest command, not one of the workload.
                    let last = self.clients.last.take();
                    self.propose(node, self.machine_vtable.encode_command(&command), false);
                    self.clients.last = last;
                }
                WorkloadOperation::Query(query) => {
                    let way = ReadWay::Index;
                    self.record(TraceEvent::ClientAsked(Command::Read {
                        at: Some(node),
                        query: query.clone(),
                        way,
                    }));
                    self.send_read_request(node, query, way);
                }
            }
        }

        self.schedule_workload_request();
        self.halt_on_violation();
    }

    fn schedule_workload_request(&mut self) {
        if let Some(load) = self.settings.load {
            self.workload.requests_scheduled += 1;
            let pause = client_pause(self.random, load, self.workload.requests_scheduled);
            self.workload.next = Some(self.schedule(self.now.after(pause), ScheduledEvent::Client));
        }
    }

    /// Returns the next request and its receiver.
    fn generate_workload_request(&self, load: Load) -> Option<(NodeId, WorkloadOperation)> {
        let ordinal = self.workload.requests_scheduled;
        let draw = |purpose| self.random.word(purpose, &[ordinal]);
        let happens = |purpose, percent: u32| draw(purpose) % 100 < u64::from(percent);

        // A skewed workload sends a share of its requests to the first key.
        let key = if happens(RandomPurpose::LoadSkew, load.skew) {
            0
        } else {
            draw(RandomPurpose::LoadKey) % u64::from(load.keys)
        };

        // Programs have no reads.
        let has_reads = self.host.programs.is_empty();
        let operation = if has_reads && happens(RandomPurpose::LoadKind, load.reads) {
            (self.machine_vtable.sample_query)(key).map(WorkloadOperation::Query)
        } else {
            (self.machine_vtable.sample_command)(key, ordinal).map(WorkloadOperation::Command)
        };
        Some((self.choose_receiver(load)?, operation?))
    }

    /// Returns the node that the workload names, or else the leader, or else a random node. Returns `None`
    /// if that node is not up.
    fn choose_receiver(&self, load: Load) -> Option<NodeId> {
        let is_up = |id: &NodeId| {
            self.nodes
                .get(id)
                .is_some_and(|node| node.condition == Condition::Up)
        };

        if load.at.is_some() {
            return load.at.filter(is_up);
        }
        if let Some(leader) = self.leader() {
            return Some(leader).filter(is_up);
        }

        let up: Vec<NodeId> = self.nodes.keys().copied().filter(is_up).collect();
        let draw = self
            .random
            .word(RandomPurpose::LoadNode, &[self.workload.requests_scheduled]);
        let position = usize::try_from(draw % (up.len() as u64).max(1)).unwrap_or_default();
        up.get(position).copied()
    }
}
