//! A host that runs all nodes on the world's thread.

use raft_consensus::types::{NodeId, NodeMap};
use raft_server::machine::Inspect;

use super::{Host, Hosted, Request, Response};

/// Nodes that are called directly.
pub(super) struct Inline<M> {
    nodes: NodeMap<Hosted<M>>,
}

impl<M> Default for Inline<M> {
    fn default() -> Self {
        Self {
            nodes: NodeMap::new(),
        }
    }
}

impl<M: Inspect + Default> Host<M> for Inline<M> {
    fn start(&mut self, id: NodeId, hosted: Hosted<M>) {
        self.nodes.insert(id, hosted);
    }

    fn call(&mut self, id: NodeId, request: Request) -> Response {
        self.nodes
            .get_mut(&id)
            .expect("the world only calls running nodes")
            .serve(request)
    }

    fn remove(&mut self, id: NodeId) -> Hosted<M> {
        self.nodes
            .remove(&id)
            .expect("the world only removes running nodes")
    }
}
