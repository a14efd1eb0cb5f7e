//! Hosts, which run the nodes: all on the world's thread, or each on its own thread.
//!
//! A host executes one request at a time and waits for the response, so both kinds produce the same
//! trace. If a node panics, the host returns an error and the node's disk survives.

mod hosted;
mod inline;
mod threads;

pub(super) use self::hosted::{
    HostInput, HostRequest, HostResponse, HostedNode, NodeDump, StepEffects, StoppedNode,
};

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use serde::{Deserialize, Serialize};

use super::program::ProgramServer;

/// Threads on which the nodes run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum HostKind {
    /// All nodes run on the world's thread.
    Inline,
    /// Each node runs on its own thread, connected by channels.
    #[default]
    Threads,
}

/// Runs the nodes of a world.
pub(super) trait NodeHost {
    /// Adds a node.
    fn start(&mut self, id: NodeId, hosted: HostedNode);

    /// Makes a node execute a request, and returns its response.
    fn call(&mut self, id: NodeId, request: HostRequest) -> HostResponse;

    /// Removes a node and returns it unchanged.
    fn remove(&mut self, id: NodeId) -> HostedNode;
}

/// All servers of a world: our nodes on their host, and the programs of the user beside them.
pub(super) struct ServerHosts {
    nodes: Box<dyn NodeHost>,
    /// Programs run in processes of their own, so the world calls them itself. They stay here while
    /// their server is stopped.
    pub(super) programs: BTreeMap<NodeId, ProgramServer>,
}

impl ServerHosts {
    pub(super) fn new(kind: HostKind) -> Self {
        Self {
            nodes: kind.build(),
            programs: BTreeMap::new(),
        }
    }

    /// True if the server is a program.
    pub(super) fn is_program(&self, id: NodeId) -> bool {
        self.programs.contains_key(&id)
    }

    /// True if a program does not support snapshots.
    pub(super) fn lacks_snapshots(&self) -> bool {
        let mut programs = self.programs.values();
        programs.any(|program| !program.state().takes_snapshots())
    }

    /// Adds a node.
    pub(super) fn start(&mut self, id: NodeId, hosted: HostedNode) {
        self.nodes.start(id, hosted);
    }

    /// Makes a server execute a request, and returns its response.
    pub(super) fn call(&mut self, id: NodeId, request: HostRequest) -> HostResponse {
        match self.programs.get(&id) {
            Some(program) => program.serve(&request),
            None => self.nodes.call(id, request),
        }
    }

    /// Removes a node and returns it unchanged.
    pub(super) fn remove(&mut self, id: NodeId) -> HostedNode {
        self.nodes.remove(id)
    }

    /// Moves running nodes to another host.
    pub(super) fn move_to(&mut self, kind: HostKind, running: &[NodeId]) {
        let mut new_host = kind.build();
        for &id in running {
            if !self.is_program(id) {
                new_host.start(id, self.nodes.remove(id));
            }
        }
        self.nodes = new_host;
    }
}

impl HostKind {
    pub(super) fn build(self) -> Box<dyn NodeHost> {
        match self {
            Self::Inline => Box::new(inline::InlineHost::default()),
            Self::Threads => Box::new(threads::ThreadHost::default()),
        }
    }
}
