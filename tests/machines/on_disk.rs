//! A state machine with its own file. The fuzzer must find each way in which a restart can damage it.

use std::cell::Cell;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use raft_play::fuzz::{self, Random, Workload};
use raft_play::machine::{Inspect, MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine};
use raft_play::server::Cluster;
use raft_play::types::LogIndex;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mistake {
    HidesItsIndex,
    ForgetsItsIndex,
    ReportsAnEarlierIndex,
    InventsAnswers,
    StoresItsIndexAtTheEnd,
    RestoresOnlyInMemory,
    KeepsItsIndexAtARestore,
}

thread_local! {
    static MISTAKE: Cell<Option<Mistake>> = const { Cell::new(None) };
    static NAME: Cell<Option<&'static str>> = const { Cell::new(Some("account")) };
}

struct Account {
    mistake: Option<Mistake>,
    file: Option<PathBuf>,
    applied: u64,
    balance: u64,
    /// The balance in the file.
    stored: u64,
    snapshots: Snapshots,
}

impl Default for Account {
    fn default() -> Self {
        Self {
            mistake: MISTAKE.get(),
            file: None,
            applied: 0,
            balance: 0,
            stored: 0,
            snapshots: Snapshots::default(),
        }
    }
}

impl Account {
    fn open(folder: &Path) -> Self {
        let mut account = Self::default();
        let file = account.file.insert(folder.join("account"));
        if let Ok(text) = std::fs::read_to_string(file) {
            (account.applied, account.balance) = ron::from_str(&text).unwrap();
            account.stored = account.balance;
        }
        account
    }

    fn has(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn store(&self, applied: u64) {
        if let Some(file) = &self.file {
            std::fs::write(file, ron::to_string(&(applied, self.stored)).unwrap()).unwrap();
        }
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        if self.has(Mistake::StoresItsIndexAtTheEnd) {
            self.store(self.applied);
        }
    }
}

impl StateMachine for Account {
    fn apply(&mut self, _: &[u8]) -> Bytes {
        unreachable!("servers call `apply_at`")
    }

    fn apply_at(&mut self, index: LogIndex, _: &[u8]) -> Bytes {
        let index = index.number();
        if index <= self.applied && self.has(Mistake::KeepsItsIndexAtARestore) {
            return Bytes::new();
        }

        (self.applied, self.balance, self.stored) = (index, self.balance + 10, self.stored + 10);
        let forgets = self.has(Mistake::ForgetsItsIndex) || self.has(Mistake::StoresItsIndexAtTheEnd);
        self.store(if forgets { 0 } else { index });
        self.query(b"")
    }

    fn applied(&self) -> LogIndex {
        // With this, a server restores also an older snapshot.
        if self.has(Mistake::KeepsItsIndexAtARestore) || self.has(Mistake::HidesItsIndex) {
            return LogIndex::GENESIS;
        }
        let error = u64::from(self.has(Mistake::ReportsAnEarlierIndex));
        LogIndex::new(self.applied.saturating_sub(error))
    }

    fn stored_answer(&self, index: LogIndex, _: &[u8]) -> io::Result<Option<Bytes>> {
        let has_answer = index.number() == self.applied || self.has(Mistake::InventsAnswers);
        Ok(has_answer.then(|| self.query(b"")))
    }

    fn query(&self, _: &[u8]) -> Bytes {
        self.balance.to_string().into()
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.snapshots
            .keep(index, ron::to_string(&(index.number(), self.balance)).unwrap())
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        let (index, balance) = ron::de::from_reader(reader).map_err(io::Error::other)?;
        self.balance = balance;
        if !self.has(Mistake::KeepsItsIndexAtARestore) {
            self.applied = index;
        }
        if !self.has(Mistake::RestoresOnlyInMemory) {
            self.stored = balance;
            self.store(self.applied);
        }
        Ok(())
    }
}

impl Inspect for Account {
    fn describe(_: &[u8]) -> String {
        "+10".to_owned()
    }

    fn contents(&self) -> Vec<(String, String)> {
        vec![("balance".to_owned(), self.balance.to_string())]
    }

    fn machine_name() -> Option<&'static str> {
        NAME.get()
    }

    fn open_in(folder: &Path) -> Option<io::Result<Self>> {
        Some(Ok(Self::open(folder)))
    }
}

impl Workload for Account {
    fn command(_: &mut Random) -> String {
        "add".to_owned()
    }

    fn question(_: &mut Random) -> String {
        String::new()
    }
}

fn first_failure(mistake: Option<Mistake>, seeds: u64) -> Option<String> {
    MISTAKE.set(mistake);
    let failure = (1..=seeds).find_map(|seed| fuzz::run::<Account>(seed, &fuzz::Options::default()).failure);
    failure.map(|failure| failure.detail)
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_fuzzer_finds_each_mistake_about_restarts() {
    use Mistake::*;

    for (mistake, history) in [
        (HidesItsIndex, "on its disk: "),
        (ForgetsItsIndex, "on its disk: "),
        (ReportsAnEarlierIndex, "on its disk: "),
        (StoresItsIndexAtTheEnd, "on its disk: "),
        (RestoresOnlyInMemory, "`restore` must write"),
        (KeepsItsIndexAtARestore, "and a snapshot through"),
    ] {
        let detail = first_failure(Some(mistake), 10).unwrap_or_default();
        assert!(
            detail.contains(history) && detail.contains(" against balance="),
            "{mistake:?}: {detail}"
        );
    }
    assert_eq!(first_failure(None, 5), None);
}

#[test]
fn the_fuzzer_finds_an_invented_answer() {
    let detail = first_failure(Some(Mistake::InventsAnswers), 10).unwrap_or_default();
    assert!(detail.contains("`stored_answer` must return"), "{detail}");
}

#[test]
fn restarts_are_tried_without_a_name() {
    NAME.set(None);
    let detail = first_failure(Some(Mistake::ForgetsItsIndex), 10).unwrap_or_default();
    assert!(detail.contains("on its disk: "), "{detail}");
    assert_eq!(first_failure(None, 2), None);
}

/// Real servers are the oracle for the fuzzer's restarts.
#[test]
#[ignore = "slow; ./check runs it"]
fn real_servers_get_the_same_wrong_sums() {
    use Mistake::*;

    for (mistake, sum) in [
        (None, "20"),
        (Some(HidesItsIndex), "30"),
        (Some(ForgetsItsIndex), "30"),
        (Some(ReportsAnEarlierIndex), "30"),
    ] {
        MISTAKE.set(mistake);
        let folder = tempfile::tempdir().unwrap();
        let add = || {
            let cluster = Cluster::in_directory(1, folder.path(), || Account::open(folder.path())).unwrap();
            cluster
                .wait_for_leader()
                .propose_command("add")
                .wait()
                .unwrap()
                .answer
        };
        assert_eq!([add(), add()], ["10", sum], "{mistake:?}");
    }
}
