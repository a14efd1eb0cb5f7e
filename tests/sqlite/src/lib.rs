//! A state machine on disk: accounts in SQLite. Each command adds ten to the account with its name.

use std::io::{self, Read};
use std::path::Path;

use bytes::Bytes;
use raft_server::machine::{Inspect, MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine};
use raft_server::types::LogIndex;
use raft_simulator::fuzz::{Random, Workload};
use rusqlite::Connection;

const SCHEMA: &str = "
    PRAGMA journal_mode = WAL;
    CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, balance INTEGER NOT NULL);
    CREATE TABLE IF NOT EXISTS raft AS SELECT 0 AS applied;";
const ADD: &str = "
    INSERT INTO accounts VALUES (?1, 10) ON CONFLICT DO UPDATE SET balance = balance + 10 RETURNING balance";

type Rows = Vec<(String, i64)>;

/// The database, and the last entry in it.
pub struct Accounts {
    database: Connection,
    applied: LogIndex,
    snapshots: Snapshots,
}

impl Accounts {
    /// Opens the database in a folder.
    pub fn open(folder: &Path) -> io::Result<Self> {
        Connection::open(folder.join("accounts.db"))
            .and_then(Self::on)
            .map_err(io::Error::other)
    }

    fn on(database: Connection) -> rusqlite::Result<Self> {
        database.execute_batch(SCHEMA)?;
        let applied = database.query_row("SELECT applied FROM raft", [], |row| row.get(0))?;
        Ok(Self {
            database,
            applied: LogIndex::new(applied),
            snapshots: Snapshots::default(),
        })
    }

    /// Makes a change, and stores the index of its entry in the same transaction.
    fn change<T>(
        &mut self,
        index: LogIndex,
        change: impl FnOnce(&Connection) -> rusqlite::Result<T>,
    ) -> rusqlite::Result<T> {
        let transaction = self.database.transaction()?;
        let result = change(&transaction)?;
        transaction.execute("UPDATE raft SET applied = ?1", [index.number()])?;
        transaction.commit()?;

        self.applied = index;
        Ok(result)
    }

    fn rows(&self) -> rusqlite::Result<Rows> {
        let mut all = self
            .database
            .prepare_cached("SELECT * FROM accounts ORDER BY name")?;
        all.query_map([], |row| row.try_into())?.collect()
    }
}

/// The simulator uses this for its servers, and as the measure for [`Inspect::open_in`].
impl Default for Accounts {
    fn default() -> Self {
        Connection::open_in_memory()
            .and_then(Self::on)
            .expect("memory does not fail")
    }
}

impl StateMachine for Accounts {
    fn try_apply(&mut self, index: LogIndex, command: &[u8]) -> io::Result<Bytes> {
        let name = String::from_utf8_lossy(command);
        let balance = self.change(index, |database| {
            database.query_row(ADD, [name], |row| row.get::<_, i64>(0))
        });
        Ok(balance.map_err(io::Error::other)?.to_string().into())
    }

    fn apply(&mut self, _: &[u8]) -> Bytes {
        unreachable!("servers call `try_apply`")
    }

    fn applied(&self) -> LogIndex {
        self.applied
    }

    fn query(&self, _: &[u8]) -> Bytes {
        format!("{:?}", self.rows()).into()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        let rows = self.rows().map_err(io::Error::other);
        match rows.and_then(|rows| ron::to_string(&(index, rows)).map_err(io::Error::other)) {
            Ok(text) => self.snapshots.keep(index, text),
            Err(error) => SnapshotTask::ready(Err(error.into())),
        }
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        let (index, rows): (LogIndex, Rows) = ron::de::from_reader(reader).map_err(io::Error::other)?;
        let replaced = self.change(index, |database| {
            database.execute("DELETE FROM accounts", [])?;
            let mut insert = database.prepare("INSERT INTO accounts VALUES (?1, ?2)")?;
            rows.into_iter().try_for_each(|row| insert.execute(row).map(drop))
        });
        Ok(replaced.map_err(io::Error::other)?)
    }
}

impl Inspect for Accounts {
    fn describe(command: &[u8]) -> String {
        format!("{}+10", String::from_utf8_lossy(command))
    }

    fn contents(&self) -> Vec<(String, String)> {
        let rows = self.rows().expect("the database can be read").into_iter();
        rows.map(|(name, balance)| (name, balance.to_string())).collect()
    }

    fn machine_name() -> Option<&'static str> {
        Some("accounts")
    }

    fn open_in(folder: &Path) -> Option<io::Result<Self>> {
        Some(Self::open(folder))
    }
}

impl Workload for Accounts {
    fn command(random: &mut Random) -> String {
        random.one_of(&["ann", "bob", "eve"]).to_owned()
    }

    fn question(_: &mut Random) -> String {
        String::new()
    }
}

#[cfg(test)]
mod tests {
    use raft_server::Cluster;
    use raft_simulator::fuzz;

    use super::*;

    #[test]
    fn the_fuzzer_finds_no_mistake() {
        for seed in 1..=100 {
            assert_eq!(
                fuzz::run::<Accounts>(seed, &fuzz::Options::default()).failure,
                None,
                "{seed}"
            );
        }
    }

    #[test]
    fn a_real_server_continues_from_the_database() {
        let folder = tempfile::tempdir().unwrap();
        for balance in ["10", "20", "30"] {
            let cluster = Cluster::in_directory(1, folder.path(), || Accounts::open(folder.path()).unwrap());
            let cluster = cluster.unwrap();
            let done = cluster.wait_for_leader().propose_command("ann").wait();
            assert_eq!(done.unwrap().answer, balance);
        }
    }
}
