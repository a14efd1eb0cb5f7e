//! Servers in an async program. Tickets and sessions can be awaited with any runtime.
//!
//! The program shares its state with the state machine, and so reads its own types without encoding a
//! query. That is linearizable after an empty `read` at the same server.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use bytes::Bytes;
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine};
use raft_server::types::LogIndex;
use raft_server::{Cluster, Server, SessionClient};

struct Counter(Arc<AtomicU64>, Snapshots);

impl StateMachine for Counter {
    fn apply(&mut self, _: &[u8]) -> Bytes {
        self.0.fetch_add(1, SeqCst).to_string().into()
    }

    fn query(&self, _: &[u8]) -> Bytes {
        Bytes::new()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.1.keep(index, self.0.load(SeqCst).to_be_bytes().to_vec())
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.1.latest()
    }

    fn restore(&mut self, reader: &mut dyn std::io::Read) -> Result<(), RestoreError> {
        let mut bytes = [0; 8];
        reader.read_exact(&mut bytes)?;
        self.0.store(u64::from_be_bytes(bytes), SeqCst);
        Ok(())
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let counts: [Arc<AtomicU64>; 3] = Default::default();
    let unused = RefCell::new(counts.iter().cloned());
    let machine = || {
        Counter(
            unused.borrow_mut().next().expect("one for each"),
            Snapshots::default(),
        )
    };
    // Starting and stopping servers blocks. In a task, use `spawn_blocking`.
    let cluster = Cluster::local(3, machine)?;
    let servers = cluster.servers().iter().map(Server::client).collect();
    let mut session = SessionClient::new(servers, Duration::from_secs(10));
    tokio::runtime::Builder::new_current_thread()
        .build()?
        .block_on(async {
            session.propose_async("count").await?;
            let third = &cluster.servers()[2];
            third.watch().until(|status| status.leader.is_some()).await;
            third.read("").await?; // now this server has applied every acknowledged command
            assert_eq!(counts[2].load(SeqCst), 1);
            Ok(())
        })
}
