//! A host that runs each node on its own thread, connected to the world by channels.

use std::collections::BTreeMap;
use std::thread::{self, JoinHandle};

use crossbeam_channel::{Receiver, Sender, bounded};
use raft_consensus::types::NodeId;

use super::{HostRequest, HostResponse, HostedNode, NodeHost};

#[derive(Default)]
pub(super) struct ThreadHost {
    workers: BTreeMap<NodeId, NodeThread>,
}

/// The world's handle to a node's thread.
struct NodeThread {
    requests: Sender<HostRequest>,
    responses: Receiver<HostResponse>,
    thread: JoinHandle<HostedNode>,
}

impl NodeThread {
    /// Starts the node's thread. It ends when the world drops the sender, and returns the node.
    fn spawn(id: NodeId, mut hosted: HostedNode) -> Self {
        let (requests, inbox) = bounded(1);
        let (outbox, responses) = bounded(1);
        let serve = move || {
            for request in &inbox {
                if outbox
                    .send(hosted.execute_request_catching_panic(request))
                    .is_err()
                {
                    break;
                }
            }
            hosted
        };
        let builder = thread::Builder::new().name(format!("node-{id}"));
        let thread = builder
            .spawn(serve)
            .expect("the system can start one thread for each node");
        Self {
            requests,
            responses,
            thread,
        }
    }

    fn call(&self, request: HostRequest) -> HostResponse {
        self.requests
            .send(request)
            .expect("a node's thread catches its panics and waits for requests");
        self.responses
            .recv()
            .expect("a node's thread answers every request")
    }

    /// Ends the thread, and returns its node.
    fn release(self) -> HostedNode {
        drop(self.requests);
        self.thread.join().expect("a node's thread catches its panics")
    }
}

impl NodeHost for ThreadHost {
    fn start(&mut self, id: NodeId, hosted: HostedNode) {
        self.workers.insert(id, NodeThread::spawn(id, hosted));
    }

    fn call(&mut self, id: NodeId, request: HostRequest) -> HostResponse {
        self.workers
            .get(&id)
            .expect("the world only calls running nodes")
            .call(request)
    }

    fn remove(&mut self, id: NodeId) -> HostedNode {
        self.workers
            .remove(&id)
            .expect("the world only removes running nodes")
            .release()
    }
}

/// Stops all threads together with the world.
impl Drop for ThreadHost {
    fn drop(&mut self) {
        for (_, worker) in std::mem::take(&mut self.workers) {
            drop(worker.requests);
            drop(worker.thread.join());
        }
    }
}
