//! A host that runs all nodes on the world's thread.

use raft_consensus::types::{NodeId, NodeMap};
use raft_server::machine::Inspect;

use super::{HostRequest, HostResponse, HostedNode, NodeHost};

/// Nodes that are called directly.
pub(super) struct InlineHost<M> {
    nodes: NodeMap<HostedNode<M>>,
}

impl<M> Default for InlineHost<M> {
    fn default() -> Self {
        Self {
            nodes: NodeMap::new(),
        }
    }
}

impl<M: Inspect + Default> NodeHost<M> for InlineHost<M> {
    fn start(&mut self, id: NodeId, hosted: HostedNode<M>) {
        self.nodes.insert(id, hosted);
    }

    fn call(&mut self, id: NodeId, request: HostRequest) -> HostResponse {
        self.nodes
            .get_mut(&id)
            .expect("the world only calls running nodes")
            .execute_request_catching_panic(request)
    }

    fn remove(&mut self, id: NodeId) -> HostedNode<M> {
        self.nodes
            .remove(&id)
            .expect("the world only removes running nodes")
    }
}
