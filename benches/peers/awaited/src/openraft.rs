//! openraft 0.9 in one process, with its logs in memory. The network passes each request straight to the
//! receiver's `Raft`.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Debug;
use std::io::Cursor;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError};
use openraft::network::{RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::storage::{
    LogFlushed, LogState, RaftLogReader, RaftLogStorage, RaftSnapshotBuilder, RaftStateMachine, Snapshot,
};
use openraft::{
    Config, Entry, EntryPayload, LogId, OptionalSend, Raft, RaftLogId, SnapshotMeta, SnapshotPolicy,
    StorageError, StoredMembership, Vote,
};
use peers_awaited::{block_on, measure};
use peers_common::{Args, Digest, payload};

openraft::declare_raft_types!(
    pub Types: D = Bytes, R = (), Node = (),
);

type Stored<T> = Result<T, StorageError<u64>>;

#[derive(Default)]
struct LogInner {
    vote: Option<Vote<u64>>,
    purged: Option<LogId<u64>>,
    first: u64,
    entries: VecDeque<Entry<Types>>,
}

#[derive(Clone, Default)]
struct Log(Arc<Mutex<LogInner>>);

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Stored<Vec<Entry<Types>>> {
        let log = self.0.lock().unwrap();
        let end = log.first + log.entries.len() as u64;
        let from = match range.start_bound() {
            Bound::Included(&index) => index,
            Bound::Excluded(&index) => index + 1,
            Bound::Unbounded => 0,
        };
        let to = match range.end_bound() {
            Bound::Included(&index) => index + 1,
            Bound::Excluded(&index) => index,
            Bound::Unbounded => u64::MAX,
        };
        let (from, to) = (from.clamp(log.first, end), to.clamp(log.first, end));
        if from >= to {
            return Ok(vec![]);
        }
        Ok(log
            .entries
            .range((from - log.first) as usize..(to - log.first) as usize)
            .cloned()
            .collect())
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let log = self.0.lock().unwrap();
        Ok(LogState {
            last_purged_log_id: log.purged,
            last_log_id: log.entries.back().map(|entry| *entry.get_log_id()).or(log.purged),
        })
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.0.lock().unwrap().vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.0.lock().unwrap().vote)
    }

    async fn truncate(&mut self, id: LogId<u64>) -> Stored<()> {
        let mut log = self.0.lock().unwrap();
        let keep = id.index.saturating_sub(log.first) as usize;
        log.entries.truncate(keep);
        Ok(())
    }

    async fn purge(&mut self, id: LogId<u64>) -> Stored<()> {
        let mut log = self.0.lock().unwrap();
        log.purged = Some(id);
        let count = ((id.index + 1).saturating_sub(log.first) as usize).min(log.entries.len());
        log.entries.drain(..count);
        log.first = id.index + 1;
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        self.0.lock().unwrap().entries.extend(entries);
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }
}

#[derive(Default)]
struct State {
    members: StoredMembership<u64, ()>,
    snapshots: u64,
    digest: Digest,
    last: Option<LogId<u64>>,
}

#[derive(Clone, Default)]
struct Machine(Arc<Mutex<State>>);

impl Machine {
    fn snapshot(&self) -> Snapshot<Types> {
        let mut state = self.0.lock().unwrap();
        state.snapshots += 1;
        let mut data = state.digest.count.to_le_bytes().to_vec();
        data.extend(state.digest.hash.to_le_bytes());
        Snapshot {
            meta: SnapshotMeta {
                last_log_id: state.last,
                last_membership: state.members.clone(),
                snapshot_id: state.snapshots.to_string(),
            },
            snapshot: Box::new(Cursor::new(data)),
        }
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        Ok(self.snapshot())
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, StoredMembership<u64, ()>)> {
        let state = self.0.lock().unwrap();
        Ok((state.last, state.members.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Stored<Vec<()>>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        let mut state = self.0.lock().unwrap();
        let mut answers = Vec::new();
        for entry in entries {
            state.last = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(command) => {
                    state.digest.apply(&command);
                }
                EntryPayload::Membership(members) => {
                    state.members = StoredMembership::new(Some(entry.log_id), members)
                }
            }
            answers.push(());
        }
        Ok(answers)
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, ()>,
        data: Box<Cursor<Vec<u8>>>,
    ) -> Stored<()> {
        let bytes = data.into_inner();
        let mut state = self.0.lock().unwrap();
        state.digest.count = u64::from_le_bytes(bytes[..8].try_into().unwrap());
        state.digest.hash = u64::from_le_bytes(bytes[8..].try_into().unwrap());
        state.last = meta.last_log_id;
        state.members = meta.last_membership.clone();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(Some(self.snapshot()))
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }
}

#[derive(Clone, Default)]
struct Router(Arc<Mutex<BTreeMap<u64, Raft<Types>>>>);

struct Link(u64, Raft<Types>);

impl RaftNetworkFactory<Types> for Router {
    type Network = Link;
    async fn new_client(&mut self, target: u64, _: &()) -> Link {
        Link(target, self.0.lock().unwrap()[&target].clone())
    }
}

impl RaftNetwork<Types> for Link {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RPCError<u64, (), RaftError<u64>>> {
        Ok(self
            .1
            .append_entries(rpc)
            .await
            .map_err(|error| RemoteError::new(self.0, error))?)
    }

    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, RPCError<u64, (), RaftError<u64, InstallSnapshotError>>> {
        Ok(self
            .1
            .install_snapshot(rpc)
            .await
            .map_err(|error| RemoteError::new(self.0, error))?)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        _: RPCOption,
    ) -> Result<VoteResponse<u64>, RPCError<u64, (), RaftError<u64>>> {
        Ok(self
            .1
            .vote(rpc)
            .await
            .map_err(|error| RemoteError::new(self.0, error))?)
    }
}

async fn cluster(args: &Args) -> (Vec<Raft<Types>>, Vec<Machine>) {
    let config = Config {
        heartbeat_interval: 100,
        election_timeout_min: 1000,
        election_timeout_max: 2000,
        max_payload_entries: 1024,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(20_000),
        replication_lag_threshold: 1_000_000,
        // No follower needs a snapshot then.
        max_in_snapshot_log_to_keep: 200_000,
        purge_batch_size: 1024,
        ..Default::default()
    };
    let config = Arc::new(config.validate().unwrap());
    let router = Router::default();
    let (mut rafts, mut machines) = (vec![], vec![]);
    for id in 0..args.nodes as u64 {
        let machine = Machine::default();
        let raft = Raft::new(
            id,
            config.clone(),
            router.clone(),
            Log::default(),
            machine.clone(),
        )
        .await
        .unwrap();
        router.0.lock().unwrap().insert(id, raft.clone());
        rafts.push(raft);
        machines.push(machine);
    }
    rafts[0]
        .initialize((0..args.nodes as u64).collect::<std::collections::BTreeSet<_>>())
        .await
        .unwrap();
    for raft in &rafts {
        raft.wait(Some(Duration::from_secs(5)))
            .applied_index(Some(1), "init")
            .await
            .unwrap();
    }
    (rafts, machines)
}

fn main() {
    let args = Args::parse();
    block_on(async {
        let (rafts, machines) = cluster(&args).await;
        let (leader, length) = (rafts[0].clone(), args.payload);
        let write = async move |id| {
            leader.client_write(payload(id, length).into()).await.unwrap();
        };
        let writes = measure("openraft-0.9", &args, write).await;

        let State { digest, last, .. } = *machines[0].0.lock().unwrap();
        assert_eq!(digest.count, writes);
        for (raft, machine) in rafts.iter().zip(machines) {
            let wait = raft.wait(Some(Duration::from_secs(10)));
            wait.applied_index(last.map(|last| last.index), "the end")
                .await
                .unwrap();
            assert_eq!(machine.0.lock().unwrap().digest, digest);
        }
    });
}
