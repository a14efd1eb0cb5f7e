//! openraft: the state machine, the writers and the start of the servers.
//!
//! openraft 0.9.26 appends each `client_write` alone, and its core waits for the flush callback before it
//! takes the next message (`RaftCore::append_to_log`). So the leader syncs once for each entry, whatever the
//! log store does. A user who needs more packs several commands into an entry, as `write_batches` does.

mod log;
mod network;

use std::collections::BTreeMap;
use std::io::Cursor;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use openraft::storage::RaftStateMachine;
use openraft::{
    BasicNode, Config, EntryPayload, LogId, RaftSnapshotBuilder, ServerState, Snapshot, SnapshotMeta,
    SnapshotPolicy, StorageError, StoredMembership,
};
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, mpsc, oneshot};

use crate::{Caller, Cluster, Command, PATIENCE, Store};

// openraft clones an entry for each follower and for the state machine. The `Arc` makes that cheap.
openraft::declare_raft_types!(pub(crate) Types: D = Arc<Vec<Command>>, R = Vec<u64>);

type Raft = openraft::Raft<Types>;
type Entry = openraft::Entry<Types>;
type Stored<T> = Result<T, StorageError<u64>>;

/// The most entries in a request, and commands in an entry. It is our default for the former.
const BATCH_MAX: usize = 8192;

#[derive(Default)]
struct StateMachine {
    store: Store,
    applied: Option<LogId<u64>>,
    membership: StoredMembership<u64, BasicNode>,
    /// A copy of the store's revision, for reads.
    revision: Arc<AtomicU64>,
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotBuilder = NoSnapshots;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, StoredMembership<u64, BasicNode>)> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry> + Send>(&mut self, entries: I) -> Stored<Vec<Vec<u64>>> {
        let apply = |entry: Entry| {
            self.applied = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Normal(commands) => commands
                    .iter()
                    .map(|one| self.store.execute(one.clone()))
                    .collect(),
                EntryPayload::Membership(membership) => {
                    self.membership = StoredMembership::new(self.applied, membership);
                    Vec::new()
                }
                EntryPayload::Blank => Vec::new(),
            }
        };
        let answers = entries.into_iter().map(apply).collect();
        self.revision.store(self.store.revision, Ordering::Release);
        Ok(answers)
    }

    async fn get_snapshot_builder(&mut self) -> NoSnapshots {
        NoSnapshots
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        unreachable!("snapshots are off")
    }

    async fn install_snapshot(
        &mut self,
        _: &SnapshotMeta<u64, BasicNode>,
        _: Box<Cursor<Vec<u8>>>,
    ) -> Stored<()> {
        unreachable!("snapshots are off")
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(None)
    }
}

struct NoSnapshots;

impl RaftSnapshotBuilder<Types> for NoSnapshots {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        unreachable!("snapshots are off")
    }
}

type Waiting = (Command, oneshot::Sender<u64>);

/// Passes commands to [`write_batches`].
#[derive(Clone)]
struct BatchingClient {
    commands: mpsc::UnboundedSender<Waiting>,
    leader: Raft,
    revision: Arc<AtomicU64>,
}

impl Caller for BatchingClient {
    async fn write(&self, command: Command) -> u64 {
        let (sender, answer) = oneshot::channel();
        self.commands.send((command, sender)).unwrap();
        answer.await.unwrap()
    }

    async fn read_revision(&self) -> u64 {
        self.leader.ensure_linearizable().await.unwrap();
        self.revision.load(Ordering::Acquire)
    }
}

/// Writes all waiting commands as one entry, whenever fewer than `open_batches` entries are open. It has no timer.
async fn write_batches(leader: Raft, mut queue: mpsc::UnboundedReceiver<Waiting>, open_batches: usize) {
    let turns = Arc::new(Semaphore::new(open_batches));
    loop {
        let turn = Arc::clone(&turns).acquire_owned().await.unwrap();
        let mut batch = Vec::new();
        if queue.recv_many(&mut batch, BATCH_MAX).await == 0 {
            return;
        }

        let leader = leader.clone();
        tokio::spawn(async move {
            let (commands, senders): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
            let answers = leader.client_write(Arc::new(commands)).await.unwrap().data;
            for (sender, answer) in senders.into_iter().zip(answers) {
                sender.send(answer).unwrap();
            }
            // The writers that were just answered run first, so that their next commands get into the next batch.
            tokio::task::yield_now().await;
            drop(turn);
        });
    }
}

pub struct Servers {
    /// Each server and its revision. The leader is first.
    servers: Vec<(Raft, Arc<AtomicU64>)>,
    client: BatchingClient,
    term: u64,
}

impl Servers {
    pub async fn start(directory: &Path, count: usize, open_batches: usize) -> Self {
        let config = Config {
            // This is also the timeout of each request. And a leader sends no heartbeats while it works through its
            // waiting writes, with one sync each. Long timers keep both from disturbing a run.
            heartbeat_interval: 500,
            election_timeout_min: 3000,
            election_timeout_max: 4000,
            max_payload_entries: BATCH_MAX as u64,
            snapshot_policy: SnapshotPolicy::Never,
            ..Config::default()
        };
        let config = Arc::new(config.validate().unwrap());

        let (mut servers, mut members) = (Vec::new(), BTreeMap::new());
        for id in 1..=count as u64 {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            members.insert(id, BasicNode::new(listener.local_addr().unwrap()));

            let log = log::Log::create(&directory.join(format!("s{id}"))).unwrap();
            let machine = StateMachine::default();
            let revision = Arc::clone(&machine.revision);
            let raft = Raft::new(id, Arc::clone(&config), network::Network, log, machine)
                .await
                .unwrap();
            tokio::spawn(network::serve(listener, raft.clone()));
            servers.push((raft, revision));
        }

        let (leader, revision) = servers[0].clone();
        leader.initialize(members).await.unwrap();
        let term = leader
            .wait(Some(PATIENCE))
            .state(ServerState::Leader, "a leader")
            .await
            .unwrap()
            .current_term;

        let (commands, queue) = mpsc::unbounded_channel();
        tokio::spawn(write_batches(leader.clone(), queue, open_batches));
        let client = BatchingClient {
            commands,
            leader,
            revision,
        };
        Self {
            servers,
            client,
            term,
        }
    }
}

impl Cluster for Servers {
    fn caller(&self) -> impl Caller {
        self.client.clone()
    }

    async fn revisions(&self) -> Vec<u64> {
        let last = self.servers[0]
            .0
            .ensure_linearizable()
            .await
            .unwrap()
            .map(|id| id.index);
        let mut revisions = Vec::new();
        for (raft, revision) in &self.servers {
            let metrics = raft
                .wait(Some(PATIENCE))
                .applied_index_at_least(last, "catching up")
                .await
                .unwrap();
            revisions.push(revision.load(Ordering::Acquire));
            assert_eq!(metrics.current_term, self.term, "an election happened");
        }
        revisions
    }
}
