//! A host that runs all nodes on the world's thread.

use raft_consensus::types::{NodeId, NodeMap};

use super::{HostRequest, HostResponse, HostedNode, NodeHost};

/// Nodes that are called directly.
pub(super) struct InlineHost {
    nodes: NodeMap<HostedNode>,
}

impl Default for InlineHost {
    fn default() -> Self {
        Self {
            nodes: NodeMap::new(),
        }
    }
}

impl NodeHost for InlineHost {
    fn start(&mut self, id: NodeId, hosted: HostedNode) {
        self.nodes.insert(id, hosted);
    }

    fn call(&mut self, id: NodeId, request: HostRequest) -> HostResponse {
        self.nodes
            .get_mut(&id)
            .expect("the world only calls running nodes")
            .execute_request_catching_panic(request)
    }

    fn remove(&mut self, id: NodeId) -> HostedNode {
        self.nodes
            .remove(&id)
            .expect("the world only removes running nodes")
    }
}
