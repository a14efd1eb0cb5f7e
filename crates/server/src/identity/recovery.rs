//! Recovery of a cluster that has permanently lost a majority of its voters.

use std::collections::BTreeSet;
use std::io;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use raft_consensus::Persistent;
use raft_consensus::durable::{Metadata, Store, Write};
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{
    ClusterId, Configuration, Entries, Entry, Incarnation, LogIndex, LogPosition, NodeId, Snapshot, Term,
    WriteSequence, majority_of,
};

use crate::identity::begin::{Begin, BeginError};
use crate::identity::{addresses, alarm, founding};
use crate::machine::{SerialCheck, Sessions, StateMachine};
use crate::node::{StartError, recovered_state, snapshot};
use crate::options::ServerOptions;
use crate::reporting::journal::unix_time;
use crate::server::ServerError;
use crate::storage::real::RealDisk;
use crate::storage::wal::{Wal, WalError};

/// Minimum distance between the logs of an old cluster and a new one.
const INDEX_GAP: u64 = 1 << 32;

/// The number of terms that a recovery with an alarm skips. The contradicting servers have held elections
/// since this one stopped. Entries of their terms must not have the same positions as the new ones (§5.3).
const ALARM_TERM_GAP: u64 = 1_000_000;

const KEPT_MAJORITY_REFUSAL: &str = "the other members are a majority of the old voters. They could elect a \
    leader without this server, and lose writes that it has acknowledged. Continue alone, and then add servers \
    with empty folders";

const KEPT_AFTER_ALARM_REFUSAL: &str = "this server has an alarm, so the other members may have a history that \
    contradicts its own. Continue alone, and then add servers with empty folders";

/// A stopped server that can continue without the majority of its old cluster.
///
/// **This can lose acknowledged writes**: the lost servers may have had entries that no other
/// server has. Use it only if the lost servers and their data never come back. If they run again,
/// there are two clusters with different data.
///
/// Of the servers that are left, take the one whose [`last`](Self::last) entry has the highest
/// term, and of these the one with the highest index. Remove the data of the lost servers, and let
/// new servers join under new IDs.
///
/// A recovery also ends the alarm of a server that has seen a
/// [contradicting leader](crate::Health::contradicting_leader).
///
/// ```no_run
/// use raft_server::{Recovery, ServerOptions};
/// use raft_server::types::{Address, Configuration, NodeId};
///
/// let id = NodeId::new(2);
/// let address = Address::new("server-2:7101").expect("a host and a port");
/// let recovery = Recovery::open(&ServerOptions::new(id, address), "data".as_ref())?;
/// println!("{id} has the entries up to {}", recovery.last());
/// recovery.continue_with(Configuration::of_voters([id]))?;
/// // Now start the server with `Begin::Continue`.
/// # Ok::<(), raft_server::ServerError>(())
/// ```
#[derive(Debug)]
pub struct Recovery {
    id: NodeId,
    directory: PathBuf,
    wal: Wal<RealDisk>,
    content: Persistent,
    /// True if a leader has drawn the cluster ID, so that new servers accept another one.
    has_drawn_number: bool,
    /// The alarm in the directory, with its advice.
    alarm: Option<String>,
}

// These are part of the public interface. The content is only read, or consumed.
impl UnwindSafe for Recovery {}
impl RefUnwindSafe for Recovery {}

impl Recovery {
    /// Opens the directory of a stopped server. Changes nothing but a torn tail of the log, like a
    /// start of the server. For a [`TcpCluster`](crate::TcpCluster), pass a folder such as `data/s2`.
    ///
    /// # Errors
    ///
    /// Returns an error if the server is running, or can't start from this directory.
    pub fn open(options: &ServerOptions, directory: &Path) -> Result<Self, ServerError> {
        let (disk, genesis) = Begin::Continue
            .prepare(RealDisk::open(directory)?, options.identity(), options.wal)
            .map_err(|source| ServerError::from_begin_error(directory, source))?;
        let opened = Wal::open(disk, options.identity(), options.wal);
        let (wal, recovered) = opened.map_err(StartError::from)?;

        let settings = options.node_settings(genesis, Incarnation::default());
        let content = recovered_state(&settings, recovered);
        let founding = founding::FoundingIdFile::open(wal.disk().share(), options.cluster, &content.log)
            .map_err(ServerError::Io)?;
        Ok(Self {
            id: options.id,
            directory: directory.into(),
            alarm: alarm::check(wal.disk(), options.id)
                .err()
                .map(|error| error.to_string()),
            wal,
            has_drawn_number: founding.cluster_id_for_log(&content.log) != options.cluster,
            content,
        })
    }

    /// Returns the position of the last entry in the log.
    pub fn last(&self) -> LogPosition {
        self.content.log.last_position()
    }

    /// Returns the latest configuration in the log.
    pub fn configuration(&self) -> &Configuration {
        self.content.log.configuration()
    }

    /// Appends a configuration to the log, without asking any other server. When the server starts
    /// again, it needs only the majority of these voters.
    ///
    /// Call it on one server only. If this server is the only member, a cluster ID that a leader has drawn is
    /// replaced by a new one. For a copy of a running cluster, use
    /// [`found_new_cluster`](Self::found_new_cluster).
    ///
    /// The configuration can keep a minority of the old voters, which then take over the log of this server.
    /// It is always possible to continue alone, and then to add servers with empty folders.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk fails. Also returns one, and changes nothing, in these cases:
    ///
    /// - This server is not a voter of the configuration, or the configuration is joint.
    /// - The other members, voters or learners, are a majority of the old voters. They still have the old
    ///   configuration, so they could elect a leader that overwrites the entries of this server. The voters
    ///   before the last change of the members count too, unless that change is in the snapshot.
    /// - This server has an alarm, and the configuration has any other member. That member may be unable to
    ///   discard the contradicting entries.
    pub fn continue_with(mut self, configuration: Configuration) -> Result<(), ServerError> {
        self.check_new_members(&configuration)?;

        if self.has_drawn_number && configuration.members().len() == 1 {
            self.separate_from_old_cluster()?;
        }

        let configuration = Configuration {
            // IDs of lost servers must not be used again.
            last_id: configuration.last_id.max(self.configuration().last_id),
            ..configuration
        };
        let mut term = self.content.metadata.term.next();
        if self.alarm.is_some() {
            term = Term::new(term.number().saturating_add(ALARM_TERM_GAP));
        }
        let entry = Entry::configuration(term, configuration);
        let append = Entries::new(self.last().index.next(), vec![entry]);
        self.write_as_leader(term, None, append)
    }

    /// Fails if this server can't continue with `members`, or if they could overwrite or contradict its entries.
    fn check_new_members(&self, members: &Configuration) -> Result<(), ServerError> {
        let refuse = |reason| {
            let source = BeginError::Configuration {
                node: self.id,
                configuration: Box::new(members.clone()),
                reason,
            };
            Err(ServerError::from_begin_error(&self.directory, source))
        };
        if members.is_joint() || !members.is_voter(self.id) {
            return refuse("the server must be a voter, and the configuration must not be joint");
        }

        let mut others = members.members();
        others.remove(&self.id);
        if self.alarm.is_some() && !others.is_empty() {
            return refuse(KEPT_AFTER_ALARM_REFUSAL);
        }
        if self.could_elect_own_leader(&others) {
            return refuse(KEPT_MAJORITY_REFUSAL);
        }
        Ok(())
    }

    /// True if `servers` are a majority in a configuration that they may still use.
    fn could_elect_own_leader(&self, servers: &BTreeSet<NodeId>) -> bool {
        let is_majority =
            |voters: &BTreeSet<NodeId>| voters.intersection(servers).count() >= majority_of(voters);

        // After a joint configuration, they may have gone on to either of its two sets of voters.
        if self.configuration().electorates().any(is_majority) {
            return true;
        }

        // They may also lack the last changes. Go back to a configuration that is certainly committed, because
        // no server without it can win an election (§5.4.1).
        let log = &self.content.log;
        let snapshot = self.content.snapshot.as_ref();
        let committed = snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index);
        let changes = log.configurations().iter().rev();
        for (index, _) in changes.take_while(|(index, _)| *index > committed) {
            let previous = log.configuration_at(index.previous());
            if previous.electorates().all(is_majority) {
                return true;
            }

            // A leader changes only a committed configuration, and only after its no-op. The entry of an
            // earlier recovery is the first of its term, and proves nothing.
            let is_from_leader = log.term_at(index.previous()) == log.term_at(*index);
            if is_from_leader {
                break;
            }
        }
        false
    }

    /// Makes the server the only member of a new cluster with the same state, and returns the ID of
    /// that cluster. The old and the new cluster refuse each other. This server keeps its options, and
    /// servers that join use the new cluster ID, or 0.
    ///
    /// The log is applied to `machine`, and replaced by a snapshot. The old cluster may have used
    /// further indices, and clients may remember them. So the new log begins far beyond this one and
    /// beyond `used`, at least at the number of microseconds since 1970. All sessions end, and the
    /// cluster's time continues.
    ///
    /// # Errors
    ///
    /// Returns an error if the state machine or the disk fails. The call can then be repeated.
    pub fn found_new_cluster(
        self,
        machine: impl StateMachine,
        used: LogIndex,
    ) -> Result<ClusterId, ServerError> {
        self.found_cluster_beyond(machine, |_| used)
    }

    /// Like [`found_new_cluster`](Self::found_new_cluster). `highest_used_index` gets the recovered state.
    #[doc(hidden)]
    pub fn found_cluster_beyond<M: StateMachine>(
        mut self,
        machine: M,
        highest_used_index: impl FnOnce(&M) -> LogIndex,
    ) -> Result<ClusterId, ServerError> {
        let mut machine = self.replay_log(machine)?;
        let last_used = highest_used_index(machine.machine_mut()).max(self.last().index);
        let index = choose_index_far_beyond(last_used);

        // The new log is only a snapshot, with this server as the only voter, and without sessions.
        let state = serialize_state(machine.machine_mut(), index).map_err(ServerError::Io)?;
        let term = self.content.metadata.term.next();
        let snapshot = Snapshot {
            last: LogPosition::new(index, term),
            configuration: Arc::new(Configuration {
                last_id: self.configuration().last_id.max(self.id),
                ..Configuration::of_voters([self.id])
            }),
            data: snapshot::encode(&machine.table().without_sessions(), &state).into(),
        };

        let cluster = self.separate_from_old_cluster()?;
        self.write_as_leader(term, Some(snapshot), Entries::new(index.next(), Vec::new()))?;
        Ok(cluster)
    }

    /// Rebuilds the state in `machine` from the snapshot and the whole log, even its uncommitted entries.
    fn replay_log<M: StateMachine>(&self, machine: M) -> Result<Sessions<M>, ServerError> {
        let mut machine = Sessions::around(machine);
        let mut applied = LogIndex::GENESIS;
        if let Some(snapshot) = &self.content.snapshot {
            snapshot::restore_if_behind(&mut machine, snapshot).map_err(StartError::from)?;
            applied = snapshot.last.index;
        }
        for (index, entry) in self.content.log.iter().filter(|(index, _)| *index > applied) {
            machine.apply(index, &entry.payload, SerialCheck::Kept);
        }
        machine.check_not_failed().map_err(StartError::from)?;
        Ok(machine)
    }

    /// Forgets the old addresses and draws a new cluster ID. Call it before the write, so that the
    /// separation also holds after a crash.
    fn separate_from_old_cluster(&mut self) -> Result<ClusterId, ServerError> {
        let disk = self.wal.disk_mut();
        addresses::forget(disk).map_err(ServerError::Io)?;
        founding::renew(disk).map_err(ServerError::Io)
    }

    /// Stores a snapshot or entries in a new term, clears the alarm, and closes the log.
    fn write_as_leader(
        mut self,
        term: Term,
        snapshot: Option<Snapshot>,
        append: Entries,
    ) -> Result<(), ServerError> {
        let write = Write {
            sequence: WriteSequence::default().next(),
            // The server acts like a leader of that term. With its vote for itself, no other server
            // can lead in this term.
            metadata: Some(Metadata {
                term,
                vote: Some(self.id),
            }),
            compact: snapshot.as_ref().map(|snapshot| snapshot.last),
            snapshot,
            truncate: None,
            append,
        };

        let to_server_error = |error: WalError| ServerError::Io(io::Error::other(error));
        let sync = self.wal.begin(&write).map_err(to_server_error)?;
        let synced = Wal::<RealDisk>::sync(sync).map_err(to_server_error)?;
        self.wal.settle(synced);

        // This comes last, so that a recovery that is interrupted leaves the server stopped.
        alarm::clear(self.wal.disk_mut()).map_err(ServerError::Io)?;
        drop(self.wal.close());
        Ok(())
    }

    /// Returns the server's alarm, with its advice.
    #[doc(hidden)]
    pub fn alarm(&self) -> Option<&str> {
        self.alarm.as_deref()
    }
}

/// Returns the index of a new cluster's first snapshot. It is a random gap beyond `last_used`, and at least
/// the number of microseconds since 1970.
fn choose_index_far_beyond(last_used: LogIndex) -> LogIndex {
    let gap = INDEX_GAP + fastrand::u64(..INDEX_GAP);
    let after_gap = last_used.number().saturating_add(gap);
    let microseconds_since_1970 = unix_time() / 1000;
    LogIndex::new(after_gap.max(microseconds_since_1970))
}

/// Takes a snapshot of the state machine at `index`, and returns its bytes.
fn serialize_state(machine: &mut impl StateMachine, index: LogIndex) -> io::Result<bytes::Bytes> {
    machine.perform_snapshot(index).wait().map_err(io::Error::other)?;
    machine
        .snapshot()
        .ok_or_else(|| io::Error::other("the state machine made no snapshot"))?
        .into_bytes()
}
