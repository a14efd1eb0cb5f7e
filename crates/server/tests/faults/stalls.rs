//! Servers whose disks all stall at once.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use raft_consensus::durable::{GroupSync, Store, Write};
use raft_server::machine::KeyValue;
use raft_server::{Cluster, Server};

use super::lab::eventually;
use super::store::Journal;
use crate::common::steady;

/// Shorter than an election timeout, so that the leader is still the same.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(8);

/// A store whose syncs hang while its flag is set. It counts the hanging ones.
#[derive(Clone, Default)]
struct Gated {
    sync_time: Duration,
    hangs: Arc<AtomicBool>,
    hanging_count: Arc<AtomicU64>,
}

impl GroupSync for Gated {}

impl Store for Gated {
    type Sync = Self;
    type Synced = ();
    type Error = std::io::Error;

    fn begin(&mut self, _: &Write) -> std::io::Result<Self> {
        Ok(self.clone())
    }

    fn sync(store: Self) -> std::io::Result<()> {
        std::thread::sleep(store.sync_time);
        if store.hangs.load(SeqCst) {
            store.hanging_count.fetch_add(1, SeqCst);
            eventually("the disk works again", || {
                (!store.hangs.load(SeqCst)).then_some(())
            });
        }
        Ok(())
    }

    fn settle(&mut self, (): ()) {}
}

impl Gated {
    fn start_cluster(&self, server_count: u64, home: &Path) -> Cluster {
        let (cluster, _) = steady::start(server_count, |options, begin, network| {
            let folder = home.join(options.id.to_string());
            let (_, content) = Journal::open(&folder, begin);
            let connect = |mailbox| network.connect(&options, mailbox);
            Server::start_with_store(
                &options,
                self.clone(),
                content,
                &folder,
                KeyValue::default(),
                connect,
            )
        });
        cluster
    }

    /// Returns the result of `check` while each server is in a sync.
    fn check_during_stall(&self, cluster: &Cluster, check: impl FnOnce() -> bool) -> bool {
        self.hangs.store(true, SeqCst);
        drop(cluster.wait_for_leader().propose_command("x=2"));
        eventually("all disks hang", || {
            (self.hanging_count.load(SeqCst) == cluster.servers().len() as u64).then_some(())
        });

        let result = check();
        self.hangs.store(false, SeqCst);
        result
    }
}

/// Waits until each server has the command on its disk.
fn write_to_all(cluster: &Cluster) {
    let done = cluster.wait_for_leader().propose_command("x=1").wait().unwrap();
    for server in cluster.servers() {
        let status = server
            .watch()
            .wait_for(|status| status.durable >= done.index, ANSWER_TIMEOUT);
        assert!(status.is_some());
    }
}

#[test]
fn a_follower_with_a_slow_disk_answers_local_reads() {
    let home = tempfile::tempdir().unwrap();
    let store = Gated {
        sync_time: Duration::from_millis(25),
        ..Gated::default()
    };
    let cluster = store.start_cluster(3, home.path());
    write_to_all(&cluster);

    let answers = |server: &Server| server.read_local("x").wait_timeout(ANSWER_TIMEOUT).is_ok();
    assert!(store.check_during_stall(&cluster, || cluster.servers().iter().all(answers)));
}

/// A leader that heard no majority would step down.
#[test]
fn a_majority_confirms_its_leader_while_quick_disks_suddenly_stall() {
    for server_count in [2, 3, 5] {
        let (home, store) = (tempfile::tempdir().unwrap(), Gated::default());
        let cluster = store.start_cluster(server_count, home.path());
        // After this many quick syncs, a server trusts its disk.
        for _ in 0..40 {
            write_to_all(&cluster);
        }

        let read = || cluster.wait_for_leader().read("x").wait_timeout(ANSWER_TIMEOUT);
        let is_confirmed = || matches!(read(), Ok(Ok(done)) if done.answer == "1");
        assert!(store.check_during_stall(&cluster, is_confirmed), "{server_count}");
    }
}
