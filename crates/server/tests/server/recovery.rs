//! A cluster that has permanently lost a majority continues from the data of one server.

use std::fs;
use std::io::{self, Read};
use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::RoleName;
use raft_consensus::durable::Write;
use raft_consensus::types::{
    Address, ClusterId, ClusterTime, Configuration, Entries, Entry, JoinToken, LogIndex, NodeId, Payload,
    SerialNumber, SessionCommand, SessionId, Snapshot, Term,
};
use raft_server::machine::{
    KeyValue, MachineSnapshot, RestoreError, SessionTable, SnapshotError, SnapshotTask, StateMachine,
};
use raft_server::node::snapshot;
use raft_server::storage::real::RealDisk;
use raft_server::storage::wal::{Identity, Recovered, Wal};
use raft_server::{Begin, LocalNetwork, Recovery, Server, ServerError, ServerOptions, unix_time};
use tempfile::TempDir;

use super::PATIENCE;
use super::identity::{founders, patiently, start};
use crate::common::storage::{Model, metadata, nothing, position, write_through};

#[test]
fn one_server_can_continue_without_the_majority() {
    let (directory, network) = (tempfile::tempdir().unwrap(), LocalNetwork::new());
    let start = |number, begin| start(number, begin, directory.path(), &network).unwrap();
    let servers = [1, 2, 3].map(|number| start(number, founders(3)));
    // A majority need not include S3. But S3 answers only after it has the entry.
    patiently(|| servers[2].propose_command("x=1").wait());
    for server in servers {
        server.shutdown().unwrap();
    }
    for lost in ["s1", "s2"] {
        std::fs::remove_dir_all(directory.path().join(lost)).unwrap();
    }

    let id = NodeId::new(3);
    let home = directory.path().join("s3");
    let options = ServerOptions::new(id, Address::new("s3").unwrap());
    let open = || Recovery::open(&options, &home).unwrap();
    assert_eq!(open().configuration().to_string(), "{1 2 3}");
    let others = Configuration::of_voters([NodeId::new(1)]);
    let refused = open().continue_with(others).unwrap_err().to_string();
    assert!(refused.contains("must be a voter"), "{refused}");
    open().continue_with(Configuration::of_voters([id])).unwrap();

    let server = start(3, Begin::Continue);
    let leads = |status: &raft_server::Status| status.role == RoleName::Leader;
    server
        .watch()
        .wait_for(leads, PATIENCE)
        .expect("it needs only its own vote");
    assert_eq!(patiently(|| server.read("x").wait()).answer, "1");
    let added = patiently(|| server.add_server(JoinToken::new(1)));
    assert_eq!(added, NodeId::new(4), "IDs of lost servers are not used again");
    let fourth = start(4, Begin::Join);
    patiently(|| server.promote(added).wait());
    assert_eq!(patiently(|| fourth.read("x").wait()).answer, "1");
}

/// An ID in the range from which leaders draw.
const DRAWN_ID: ClusterId = ClusterId::new((1 << 52) + 1);

/// An index far beyond the number of microseconds since 1970.
const HIGH_INDEX: u64 = 1 << 60;

/// The folder of the stopped server S2. Its entries have term 2, and it has voted for S1 in term 5.
pub(crate) struct Folder {
    directory: TempDir,
    options: ServerOptions,
}

impl Folder {
    /// Creates the folder of one of three founders, with the entry `x=1`.
    pub(crate) fn of_founder(configured_id: ClusterId) -> Self {
        let folder = Self::with_empty_log(founders(3), configured_id);
        folder.append([command("x=1")]);
        folder
    }

    /// Like [`of_founder`](Self::of_founder), in a cluster whose leader has drawn the ID.
    fn with_drawn_id() -> Self {
        let folder = Self::of_founder(ClusterId::default());
        folder.write_side_file("founding", &format!("Settled({})", DRAWN_ID.number()));
        folder
    }

    fn with_empty_log(begin: Begin, configured_id: ClusterId) -> Self {
        let mut options = ServerOptions::new(NodeId::new(2), Address::new("s2").unwrap());
        options.cluster = configured_id;
        let directory = tempfile::tempdir().unwrap();
        let folder = Self { directory, options };

        begin
            .prepare(folder.disk(), folder.identity(), folder.options.wal)
            .unwrap();
        folder.write(&Write {
            metadata: Some(metadata(5, Some(1))),
            ..nothing()
        });
        folder
    }

    fn disk(&self) -> RealDisk {
        RealDisk::open(self.directory.path()).unwrap()
    }

    fn identity(&self) -> Identity {
        Identity {
            cluster: self.options.cluster,
            node: self.options.id,
        }
    }

    fn path(&self, file: &str) -> PathBuf {
        self.directory.path().join(file)
    }

    fn write(&self, write: &Write) {
        let (mut wal, _) = Wal::open(self.disk(), self.identity(), self.options.wal).unwrap();
        write_through(&mut wal, write);
    }

    fn append(&self, payloads: impl IntoIterator<Item = Payload>) {
        let term = Term::new(2);
        let entries: Vec<_> = payloads
            .into_iter()
            .map(|payload| Entry { term, payload })
            .collect();
        self.write(&Write {
            append: Entries::new(self.log().entries.last_index().next(), entries),
            ..nothing()
        });
    }

    /// Stores a snapshot of a [`KeyValue`] at `index`, and discards the entries up to `compacted`.
    fn store_snapshot(&self, index: u64, state: &str, compacted: u64) {
        let snapshot = Snapshot {
            last: position(index, 2),
            configuration: voters([1, 2, 3]).into(),
            data: snapshot::encode(&SessionTable::default(), state.as_bytes()).into(),
        };
        self.write(&Write {
            snapshot: Some(snapshot),
            compact: Some(position(compacted, 2)),
            ..nothing()
        });
    }

    fn write_side_file(&self, file: &str, text: &str) {
        let checksum = crc32c::crc32c(text.as_bytes());
        fs::write(self.path(file), format!("{checksum:08x} {text}")).unwrap();
    }

    pub(crate) fn raise_alarm(&self) {
        self.write_side_file("alarm", "ContradictedCommit(leader:1)");
    }

    pub(crate) fn has_alarm(&self) -> bool {
        self.path("alarm").exists()
    }

    fn log(&self) -> Recovered {
        Wal::inspect(&self.disk(), self.identity()).unwrap()
    }

    /// Returns the configuration that the server would start with.
    fn configuration(&self) -> Configuration {
        self.recovery().configuration().clone()
    }

    /// Returns the cluster ID that the server starts with.
    fn cluster_id(&self) -> ClusterId {
        self.start().unwrap().health().cluster
    }

    fn start(&self) -> Result<Server, ServerError> {
        let folder = self.directory.path();
        Server::start(
            &self.options,
            Begin::Continue,
            folder,
            KeyValue::default(),
            |_| LocalNetwork::new(),
        )
    }

    pub(crate) fn recovery(&self) -> Recovery {
        Recovery::open(&self.options, self.directory.path()).unwrap()
    }

    /// Founds a new cluster, and returns its first snapshot.
    fn found_new_cluster(&self, used: u64) -> Snapshot {
        self.recovery()
            .found_new_cluster(KeyValue::default(), LogIndex::new(used))
            .unwrap();
        self.log().snapshot.unwrap()
    }
}

fn command(text: &'static str) -> Payload {
    Payload::Command(text.into())
}

fn voters<const COUNT: usize>(ids: [u64; COUNT]) -> Configuration {
    Configuration::of_voters(ids.map(NodeId::new))
}

fn with_learner(mut configuration: Configuration, learner: u64) -> Configuration {
    configuration.learners.insert(NodeId::new(learner));
    configuration.last_id = configuration.last_id.max(NodeId::new(learner));
    configuration
}

fn decode(snapshot: &Snapshot) -> (SessionTable, Bytes) {
    let mut data = Vec::new();
    snapshot.data.reader().read_to_end(&mut data).unwrap();
    snapshot::decode(&data.into()).unwrap()
}

/// A recovery with S2 as the only member.
type RecoverAlone = fn(Recovery) -> Result<(), ServerError>;

const CONTINUE_ALONE: RecoverAlone = |recovery| recovery.continue_with(voters([2]));
const FOUND_NEW_CLUSTER: RecoverAlone = |recovery| {
    recovery
        .found_new_cluster(KeyValue::default(), LogIndex::GENESIS)
        .map(drop)
};

/// An earlier term may already have an entry at this index, and two different entries must never have the
/// same position (§5.3).
#[test]
fn recovery_writes_in_a_new_term_and_votes_for_its_own_server() {
    for recover in [CONTINUE_ALONE, FOUND_NEW_CLUSTER] {
        let folder = Folder::with_drawn_id();

        recover(folder.recovery()).unwrap();

        assert_eq!(folder.log().metadata, metadata(6, Some(2)));
        assert_eq!(folder.recovery().last().term, Term::new(6));
    }
}

#[test]
fn continuing_keeps_all_entries_and_appends_the_configuration() {
    let folder = Folder::with_drawn_id();
    folder.append([command("x=2")]);
    let mut expected = Model::of(&folder.log()).entries;

    folder.recovery().continue_with(voters([2, 3])).unwrap();

    expected.push(Entry::configuration(Term::new(6), voters([2, 3])));
    assert_eq!(Model::of(&folder.log()).entries, expected);
}

#[test]
fn continuing_refuses_an_invalid_configuration_and_changes_nothing() {
    let folder = Folder::with_drawn_id();
    folder.raise_alarm();
    let log = Model::of(&folder.log());
    let founding = fs::read(folder.path("founding")).unwrap();

    let joint = Configuration {
        outgoing: Some([NodeId::new(1)].into()),
        ..voters([2])
    };
    for configuration in [joint, with_learner(voters([1]), 2), voters([1])] {
        let refusal = folder.recovery().continue_with(configuration).unwrap_err();
        assert!(refusal.to_string().contains("must be a voter"), "{refusal}");

        assert_eq!(Model::of(&folder.log()), log);
        assert_eq!(fs::read(folder.path("founding")).unwrap(), founding);
        assert!(folder.has_alarm());
    }
}

#[track_caller]
fn assert_refuses_to_keep(folder: &Folder, members: Configuration) {
    let log = Model::of(&folder.log());

    let refusal = folder.recovery().continue_with(members).unwrap_err().to_string();

    assert!(refusal.contains("Continue alone, and then add"), "{refusal}");
    assert_eq!(Model::of(&folder.log()), log);
}

/// They could elect a leader without the recovered server, and lose the writes that it has acknowledged.
#[test]
fn continuing_refuses_to_keep_a_majority_of_the_old_voters() {
    let folder = Folder::with_empty_log(founders(5), ClusterId::default());
    folder.append([command("x=1")]);

    let three_learners = [1, 3, 4].into_iter().fold(voters([2]), with_learner);
    assert_refuses_to_keep(&folder, three_learners);
    assert_refuses_to_keep(&folder, with_learner(voters([2, 3, 4]), 5));
    assert_refuses_to_keep(&folder, voters([1, 2, 3, 4, 5]));

    folder.recovery().continue_with(voters([2, 3, 4])).unwrap();
}

/// The last configuration may be uncommitted, and the others may not have it.
#[test]
fn continuing_refuses_to_keep_a_majority_of_the_previous_voters() {
    let folder = Folder::with_drawn_id();
    folder.append([Payload::Configuration(voters([1, 2, 3, 4]).into())]);
    assert_refuses_to_keep(&folder, voters([1, 2, 3]));

    // A leader changes the configuration again only after the last change is committed.
    folder.append([Payload::Configuration(
        with_learner(voters([1, 2, 3, 4]), 5).into(),
    )]);
    folder.recovery().continue_with(voters([1, 2, 3])).unwrap();
}

#[test]
fn continuing_refuses_to_keep_a_majority_of_either_half_of_a_joint_configuration() {
    let folder = Folder::with_drawn_id();
    let joint = Configuration {
        outgoing: Some(voters([1, 2, 3]).voters),
        ..voters([2, 4, 5])
    };
    folder.append([Payload::Configuration(joint.into())]);

    assert_refuses_to_keep(&folder, voters([1, 2, 3]));
    assert_refuses_to_keep(&folder, voters([2, 4, 5]));
}

/// The others have not seen the configurations of the earlier recoveries.
#[test]
fn continuing_again_still_refuses_to_keep_a_majority_of_the_old_voters() {
    let folder = Folder::of_founder(ClusterId::new(7));
    for _ in 0..3 {
        CONTINUE_ALONE(folder.recovery()).unwrap();
        assert_refuses_to_keep(&folder, voters([1, 2, 3]));
    }
}

/// Otherwise the next server that joins would get the ID of a lost server, or of a member.
#[test]
fn continuing_keeps_the_highest_server_id_of_both_configurations() {
    for (configuration, highest) in [(voters([2]), 3), (with_learner(voters([2]), 7), 7)] {
        let folder = Folder::with_drawn_id();

        folder.recovery().continue_with(configuration).unwrap();

        assert_eq!(folder.configuration().last_id, NodeId::new(highest));
    }
}

/// With the old ID, servers that were believed lost could overwrite the recovered log.
#[test]
fn continuing_alone_replaces_a_drawn_cluster_id() {
    let id = DRAWN_ID.number();

    // The ID is open until the server has learned that entry 1 is committed.
    for founding in [format!("Settled({id})"), format!("Open({{2:{id}}})")] {
        let folder = Folder::of_founder(ClusterId::default());
        folder.write_side_file("founding", &founding);
        assert_eq!(folder.cluster_id(), DRAWN_ID);

        CONTINUE_ALONE(folder.recovery()).unwrap();

        assert!(![DRAWN_ID, ClusterId::default()].contains(&folder.cluster_id()));
    }
}

/// The other members would refuse a server with a new ID.
#[test]
fn continuing_with_other_members_keeps_the_cluster_id() {
    for configuration in [voters([2, 3]), with_learner(voters([2]), 3)] {
        let folder = Folder::with_drawn_id();

        folder.recovery().continue_with(configuration).unwrap();

        assert_eq!(folder.cluster_id(), DRAWN_ID);
    }
}

/// New servers have this ID in their options, and would refuse any other.
#[test]
fn continuing_alone_keeps_a_configured_cluster_id() {
    let folder = Folder::of_founder(ClusterId::new(7));

    CONTINUE_ALONE(folder.recovery()).unwrap();

    assert_eq!(folder.cluster_id(), ClusterId::new(7));
}

#[test]
fn new_cluster_starts_with_its_own_id_whatever_the_options_say() {
    for configured_id in [0, 7].map(ClusterId::new) {
        let folder = Folder::of_founder(configured_id);

        let recovery = folder.recovery();
        let id = recovery
            .found_new_cluster(KeyValue::default(), LogIndex::GENESIS)
            .unwrap();

        assert_ne!(id, configured_id);
        assert_eq!(folder.cluster_id(), id);
        let founding = fs::read_to_string(folder.path("founding")).unwrap();
        assert!(founding.ends_with(&format!("Settled({})", id.number())));
    }
}

#[test]
fn new_clusters_get_different_ids_although_the_application_seeds_fastrand() {
    let [first, second] = [(); 2].map(|()| {
        let folder = Folder::with_drawn_id();
        fastrand::seed(1);
        folder.found_new_cluster(0);
        folder.cluster_id()
    });

    assert_ne!(first, second);
}

#[test]
fn recovery_alone_forgets_the_servers_of_the_old_cluster() {
    for recover in [CONTINUE_ALONE, FOUND_NEW_CLUSTER] {
        let folder = Folder::with_drawn_id();
        folder.write_side_file("addresses", r#"(given:{},known:{1:"s1"},taking_part:[1])"#);

        recover(folder.recovery()).unwrap();

        let addresses = fs::read_to_string(folder.path("addresses")).unwrap();
        assert!(addresses.ends_with("known:{},taking_part:[])"), "{addresses}");
    }
}

#[test]
fn recovery_ends_an_alarm() {
    for recover in [CONTINUE_ALONE, FOUND_NEW_CLUSTER] {
        let folder = Folder::with_drawn_id();
        folder.raise_alarm();
        let refusal = folder.start().unwrap_err().to_string();
        assert!(refusal.contains("has contradicted"), "{refusal}");

        recover(folder.recovery()).unwrap();

        folder.start().unwrap();
    }
}

#[test]
fn damaged_alarm_still_keeps_the_server_from_starting() {
    let folder = Folder::with_drawn_id();
    fs::write(folder.path("alarm"), "").unwrap();

    let refusal = folder.start().unwrap_err().to_string();

    assert!(refusal.contains("alarm: damaged"), "{refusal}");
}

/// A mistyped path must not give a cluster without data.
#[test]
fn recovery_refuses_a_folder_without_a_server() {
    let directory = tempfile::tempdir().unwrap();
    let options = ServerOptions::new(NodeId::new(2), Address::new("s2").unwrap());

    let refusal = Recovery::open(&options, directory.path()).unwrap_err();

    assert!(refusal.to_string().contains("no data of S2"), "{refusal}");
}

/// Without the file, a recovery can't know whether it must replace the cluster ID.
#[test]
fn recovery_refuses_a_damaged_cluster_id() {
    let folder = Folder::with_drawn_id();
    fs::write(folder.path("founding"), "").unwrap();

    let refusal = Recovery::open(&folder.options, folder.directory.path()).unwrap_err();

    assert!(refusal.to_string().contains("founding: damaged"), "{refusal}");
}

/// A server with the new log and the old cluster ID would be a second leader in the old cluster.
#[test]
fn recovery_leaves_the_log_alone_if_it_cannot_separate_from_the_old_cluster() {
    for recover in [CONTINUE_ALONE, FOUND_NEW_CLUSTER] {
        for blocked_file in ["addresses.tmp", "founding.tmp"] {
            let folder = Folder::with_drawn_id();
            folder.raise_alarm();
            let log = Model::of(&folder.log());
            let recovery = folder.recovery();

            fs::create_dir(folder.path(blocked_file)).unwrap();
            recover(recovery).unwrap_err();
            fs::remove_dir(folder.path(blocked_file)).unwrap();

            assert_eq!(Model::of(&folder.log()), log);
            assert!(folder.has_alarm());
        }
    }
}

#[test]
fn alarm_stays_if_the_snapshot_of_a_new_cluster_cannot_be_written() {
    let folder = Folder::with_drawn_id();
    folder.raise_alarm();
    let recovery = folder.recovery();

    fs::create_dir(folder.path("snapshot-0000000001.snap")).unwrap();
    FOUND_NEW_CLUSTER(recovery).unwrap_err();

    assert!(folder.has_alarm());
}

#[test]
fn new_cluster_has_one_member_and_reuses_no_server_id() {
    let founder = Folder::with_drawn_id();
    founder.append([Payload::Configuration(with_learner(voters([1, 2, 3]), 4).into())]);

    // This server has not yet received the entry that has added it.
    let newcomer = Folder::with_empty_log(Begin::Join, ClusterId::default());
    newcomer.append([Payload::Configuration(voters([1]).into())]);

    for (folder, highest) in [(founder, 4), (newcomer, 2)] {
        folder.found_new_cluster(0);

        let expected = Configuration {
            last_id: NodeId::new(highest),
            ..voters([2])
        };
        assert_eq!(folder.configuration(), expected);
    }
}

#[test]
fn new_cluster_has_the_effect_of_each_entry_once() {
    let folder = Folder::with_drawn_id();
    folder.append(["append x a", "append x b", "append x c", "append x d"].map(command));

    // The log still has two entries that the snapshot contains.
    folder.store_snapshot(3, "x 1ab\n", 1);
    let snapshot = folder.found_new_cluster(0);

    let (_, state) = decode(&snapshot);
    assert_eq!(state, "x 1abcd\n");
    assert_eq!(folder.recovery().last(), snapshot.last);
}

/// The old cluster may have executed further commands of a session, so its answers are no longer reliable.
#[test]
fn new_cluster_ignores_retries_ends_all_sessions_and_keeps_the_time() {
    let time = ClusterTime::from_nanos(9_000);
    let timeout = Duration::from_secs(60);
    let append = Payload::SessionCommand(SessionCommand {
        session: SessionId::new(2),
        serial: SerialNumber::new(1),
        acknowledged: SerialNumber::new(1),
        command: "append x a".into(),
    });
    let folder = Folder::with_drawn_id();
    folder.append([
        Payload::OpenSession { timeout },
        Payload::ClusterTime(time),
        append.clone(),
        append,
    ]);

    let (sessions, state) = decode(&folder.found_new_cluster(0));

    assert_eq!(state, "x 1a\n");
    assert!(sessions.is_empty());
    assert_eq!(sessions.time(), time);
}

/// Clients can use indices as fencing tokens, and the lost servers may have had further entries.
#[test]
fn new_cluster_begins_far_beyond_its_log_and_the_used_index() {
    let long_log = Folder::with_drawn_id();
    long_log.store_snapshot(HIGH_INDEX, "", HIGH_INDEX);

    let after_log = long_log.found_new_cluster(1).last.index;
    let after_used = Folder::with_drawn_id().found_new_cluster(HIGH_INDEX).last.index;

    for index in [after_log, after_used] {
        assert!(index.number() >= HIGH_INDEX + (1 << 32), "{index}");
    }
    assert_ne!(
        after_log, after_used,
        "copies of one backup get different indices"
    );
}

/// An old backup knows nothing of the indices that later recoveries have chosen.
#[test]
fn new_cluster_begins_at_least_at_the_microseconds_since_1970() {
    let microseconds = unix_time() / 1000;

    let index = Folder::with_drawn_id().found_new_cluster(0).last.index;

    // The margin allows for a clock that is set back during the test.
    assert!(index.number() > microseconds - 3_600_000_000, "{index}");
}

#[test]
fn new_cluster_begins_beyond_an_index_in_the_recovered_state() {
    let folder = Folder::with_drawn_id();
    folder.append([Payload::Command(format!("token={HIGH_INDEX}").into())]);
    let read_token = |state: &KeyValue| {
        let token = String::from_utf8_lossy(&state.query(b"token")).parse();
        LogIndex::new(token.unwrap())
    };

    folder
        .recovery()
        .found_cluster_beyond(KeyValue::default(), read_token)
        .unwrap();

    assert!(folder.recovery().last().index.number() > HIGH_INDEX);
}

/// A state machine that fails at one step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FailingAt {
    Restore,
    Apply,
    /// It still has an earlier snapshot.
    PerformSnapshot,
    Snapshot,
    ReadSnapshot,
}

impl Read for FailingAt {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        if *self == Self::ReadSnapshot {
            return Err(io::Error::other("simulated fault"));
        }
        Ok(0)
    }
}

impl StateMachine for FailingAt {
    fn apply(&mut self, _: &[u8]) -> Bytes {
        unreachable!("a recovery calls `try_apply`")
    }

    fn try_apply(&mut self, _: LogIndex, _: &[u8]) -> io::Result<Bytes> {
        if *self == Self::Apply {
            return Err(io::Error::other("simulated fault"));
        }
        Ok(Bytes::new())
    }

    fn query(&self, _: &[u8]) -> Bytes {
        Bytes::new()
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        (*self != Self::Snapshot).then(|| MachineSnapshot {
            last_applied: LogIndex::GENESIS,
            reader: Box::new(*self),
        })
    }

    fn restore(&mut self, _: &mut dyn Read) -> Result<(), RestoreError> {
        if *self == Self::Restore {
            return Err(io::Error::other("simulated fault").into());
        }
        Ok(())
    }

    fn perform_snapshot(&mut self, _: LogIndex) -> SnapshotTask {
        if *self == Self::PerformSnapshot {
            return SnapshotTask::ready(Err(SnapshotError::Refused("simulated fault")));
        }
        SnapshotTask::ready(Ok(()))
    }
}

/// The new snapshot replaces the log, which may be the only copy of the data.
#[test]
fn new_cluster_is_not_founded_if_the_state_machine_fails() {
    let folder = Folder::with_drawn_id();
    folder.store_snapshot(1, "x 1\n", 1);
    folder.append([command("x=2")]);
    folder.raise_alarm();
    let log = Model::of(&folder.log());
    let founding = fs::read(folder.path("founding")).unwrap();

    for machine in [
        FailingAt::Restore,
        FailingAt::Apply,
        FailingAt::PerformSnapshot,
        FailingAt::Snapshot,
        FailingAt::ReadSnapshot,
    ] {
        let result = folder.recovery().found_new_cluster(machine, LogIndex::GENESIS);
        assert!(result.is_err(), "{machine:?}");

        assert_eq!(Model::of(&folder.log()), log);
        assert_eq!(fs::read(folder.path("founding")).unwrap(), founding);
        assert!(folder.has_alarm());
    }
}
