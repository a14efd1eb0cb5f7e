//! A test that every log store must pass.

use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use fastrand::Rng;
use raft_consensus::durable::{GroupSync, LogReader, Metadata, Write};
use raft_consensus::types::{
    ClusterTime, Configuration, Entries, Entry, JoinToken, LogIndex, LogPosition, NodeId, Payload,
    SerialNumber, SessionCommand, SessionId, Snapshot, Term, WriteSequence,
};
use raft_consensus::{Log, Persistent};

/// Number of stores that are created.
const STORE_COUNT: u64 = 16;
/// How often each store is opened.
const OPENINGS_PER_STORE: usize = 16;
/// Maximum number of characters that an error shows of a write or a value.
const SHOWN_CHARS: usize = 600;

/// Checks a log store for [`Server::start_with_store`](crate::Server::start_with_store).
///
/// `open` gets a subfolder of `folder` and the cluster's founding configuration. It must open the store in
/// that subfolder, and return the store and its content. Each subfolder is empty when it is first opened.
///
/// The test is deterministic. It writes votes, entries and configurations of all kinds, truncations and
/// snapshots, with small and large numbers and data. It syncs them alone and in groups, and opens the store
/// again.
///
/// The reopened store must contain all synced writes. Later writes may be missing, but only completely, and
/// only the last ones. If the store has a [`log_reader`](raft_consensus::durable::Store::log_reader), the
/// reader must return all synced entries.
///
/// The test can't cut the power, so it does not notice a store that forgets to sync.
///
/// # Errors
///
/// Returns a description of the first failure or difference, with the writes that led to it.
pub fn check_store<S: GroupSync, E: Display>(
    folder: &Path,
    mut open: impl FnMut(&Path, &Configuration) -> Result<(S, Persistent), E>,
) -> Result<(), String> {
    let founders = Configuration::of_voters([1, 2, 3].map(NodeId::new));
    for seed in 0..STORE_COUNT {
        let folder = folder.join(format!("store-{seed}"));
        let random = &mut Rng::with_seed(seed);
        let in_folder = |problem: String| format!("{}: {problem}", folder.display());
        std::fs::create_dir(&folder).map_err(|error| in_folder(error.to_string()))?;

        let initial_state = Persistent {
            log: Log::after(LogPosition::GENESIS, founders.clone().into()),
            ..Persistent::default()
        };
        // Unsynced writes may be lost, so a reopened store can have any of several states. Each round opens
        // the store, finds out which state it has, and continues from there.
        let mut allowed_states = vec![initial_state];
        let mut writes = Vec::new();
        for _ in 0..OPENINGS_PER_STORE {
            let (store, content) =
                open(&folder, &founders).map_err(|error| in_folder(format!("can't open: {error}")))?;
            let state = load_evicted_entries(content, &store)
                .and_then(|content| find_matching_state(allowed_states, &content))
                .map_err(|problem| in_folder(format!("{problem}, after {}", describe_writes(&writes))))?;
            writes.clear();
            allowed_states = run_random_writes(store, state, &mut writes, random)
                .map_err(|problem| in_folder(format!("{problem}, in {}", describe_writes(&writes))))?;
        }
    }
    Ok(())
}

/// Completes the content of a store with the entries that the store has left on the disk.
fn load_evicted_entries(mut content: Persistent, store: &impl GroupSync) -> Result<Persistent, String> {
    let base = content.log.base();
    let evicted = content.log.last_evicted();
    if evicted == base.index {
        return Ok(content);
    }
    let mut reader = store
        .log_reader()
        .ok_or("evicted entries without a `log_reader`")?;

    // Rebuild the log: first the evicted entries from the disk, then those that are in memory.
    let mut log = Log::after(base, Arc::clone(content.log.configuration_at(base.index)));
    while log.last_index() < evicted {
        let entries = read_entries(&mut *reader, log.last_index().next())?;
        log.extend(entries.ending_before(evicted.next()));
    }
    for (_, entry) in content.log.iter() {
        log.push(entry.clone());
    }
    content.log = log;
    Ok(content)
}

/// Reads entries from `first` on, and checks that the result begins there.
fn read_entries(reader: &mut dyn LogReader, first: LogIndex) -> Result<Entries, String> {
    let entries = reader
        .read(first)
        .map_err(|error| format!("`read` failed at entry {first}: {error}"))?;
    if entries.is_empty() || entries.first_index() != first {
        return Err(format!("`read` does not begin with entry {first}"));
    }
    Ok(entries)
}

/// Checks the reader against `log`: once from the first entry, and once from a random one.
fn check_reader(reader: &mut dyn LogReader, log: &Log, random: &mut Rng) -> Result<(), String> {
    let first = log.first_index();
    let last = log.last_index();
    let random_start = LogIndex::new(random.u64(first.number()..=last.next().number()));
    for mut next in [first, random_start] {
        while next <= last {
            let entries = read_entries(reader, next)?;
            if let Some((index, _)) = entries
                .iter()
                .find(|(index, entry)| log.entry(*index) != Some(entry))
            {
                return Err(format!("`read` returns a wrong entry {index}"));
            }
            next = entries.last_index().next();
        }
    }
    Ok(())
}

/// Returns the allowed state that equals the content of a store. Otherwise, the error describes how the
/// content differs from the newest allowed state.
fn find_matching_state(
    mut allowed_states: Vec<Persistent>,
    content: &Persistent,
) -> Result<Persistent, String> {
    let matching = allowed_states
        .iter()
        .position(|state| describe_difference(state, content).is_none());
    if let Some(position) = matching {
        return Ok(allowed_states.swap_remove(position));
    }

    let difference = allowed_states
        .last()
        .and_then(|newest| describe_difference(newest, content));
    Err(difference.unwrap_or_default())
}

/// Describes the first part in which two states differ. Returns `None` if they are equal.
fn describe_difference(expected: &Persistent, found: &Persistent) -> Option<String> {
    let mut pairs = labelled_parts(expected).into_iter().zip(labelled_parts(found));
    let ((name, expected), (_, found)) = pairs.find(|(expected, found)| expected != found)?;
    Some(format!(
        "wrong {name}: {} instead of {}",
        excerpt_at_difference(&found, &expected),
        excerpt_at_difference(&expected, &found)
    ))
}

/// Returns the parts of a state that are compared, each as a label and a text.
fn labelled_parts(state: &Persistent) -> [(&'static str, String); 6] {
    let snapshot = state.snapshot.as_ref();
    let data = snapshot.map(|snapshot| snapshot.data.read_all().ok());
    let snapshot_metadata = snapshot.map(|snapshot| (snapshot.last, &snapshot.configuration));
    [
        ("term and vote", format!("{:?}", state.metadata)),
        ("snapshot", format!("{snapshot_metadata:?}")),
        ("data of the snapshot", format!("{data:?}")),
        ("base of the log", format!("{:?}", state.log.base())),
        ("entries", format!("{:?}", state.log.iter().collect::<Vec<_>>())),
        ("latest configuration", format!("{:?}", state.log.configuration())),
    ]
}

/// Returns the part of a text around its first difference from another.
fn excerpt_at_difference(text: &str, other: &str) -> String {
    let common_prefix = text
        .chars()
        .zip(other.chars())
        .take_while(|(left, right)| left == right)
        .count();
    text.chars()
        .skip(common_prefix.saturating_sub(SHOWN_CHARS / 2))
        .take(SHOWN_CHARS)
        .collect()
}

/// Describes writes, without the ends of long ones.
fn describe_writes(writes: &[Write]) -> String {
    let shorten = |write| format!("{write:?}").chars().take(SHOWN_CHARS).collect::<String>();
    writes.iter().map(shorten).collect::<Vec<_>>().join("; ")
}

/// Makes random writes to a store, records them in `writes`, and drops the store.
///
/// Returns the states that the store may have when it is opened again, the synced one first.
fn run_random_writes<S: GroupSync>(
    mut store: S,
    mut state: Persistent,
    writes: &mut Vec<Write>,
    random: &mut Rng,
) -> Result<Vec<Persistent>, String> {
    let mut allowed_states = vec![state.clone()];
    let mut sequence = WriteSequence::default();

    let mut reader = store.log_reader();
    // The reader has its own random numbers, so that all stores get the same writes.
    let mut reader_random = random.clone();
    let mut check_entries = |state: &Persistent| match &mut reader {
        Some(reader) => check_reader(&mut **reader, &state.log, &mut reader_random),
        None => Ok(()),
    };
    check_entries(&state)?;

    for _ in 0..random.usize(1..6) {
        sequence = sequence.next();
        let mut write = random_write(&state, sequence, random);
        let mut next_state = state.clone();
        next_state.apply(&write);

        if let Some(snapshot) = &mut write.snapshot
            && random.bool()
        {
            write_snapshot_ahead(&mut store, snapshot)
                .map_err(|error| format!("a snapshot failed: {error}"))?;
        }
        let sync = store.begin(&write);
        writes.push(write);
        let sync = sync.map_err(|error| format!("`begin` failed: {error}"))?;

        // A sync covers all earlier writes, so the store may no longer return to an earlier state.
        let should_sync = random.u8(..3) > 0;
        if should_sync {
            store.settle(S::sync(sync).map_err(|error| format!("`sync` failed: {error}"))?);
            check_entries(&next_state)?;
            allowed_states.clear();
        }
        state = next_state;
        allowed_states.push(state.clone());
    }
    Ok(allowed_states)
}

/// Writes the data of a snapshot before its write, as a server's snapshot thread does.
fn write_snapshot_ahead(store: &mut impl GroupSync, snapshot: &mut Snapshot) -> std::io::Result<()> {
    let mut writer = store.begin_snapshot(snapshot.last, &snapshot.configuration)?;
    let part_bytes = if snapshot.data.len() > 100 { 4099 } else { 7 };
    for part in snapshot.data.read_all()?.chunks(part_bytes) {
        writer.write(part)?;
    }
    snapshot.data = writer.finish()?;
    Ok(())
}

/// Returns a write that a server with this state could make.
fn random_write(state: &Persistent, sequence: WriteSequence, random: &mut Rng) -> Write {
    let log = &state.log;
    let old_term = state.metadata.term;
    let snapshot_index = state
        .snapshot
        .as_ref()
        .map_or(0, |snapshot| snapshot.last.index.number());
    let last = log.last_index().number();

    let is_new_term = old_term.number() == 0 || random.bool();
    let term = if is_new_term {
        Term::new(old_term.number() + random_number(random))
    } else {
        old_term
    };
    let vote = random.bool().then(|| NodeId::new(random_number(random)));
    // A server can learn of a term first, and vote in it later.
    let has_metadata = is_new_term || (state.metadata.vote.is_none() && vote.is_some());
    // A new leader's first entries can also arrive after its term. Only those entries replace others.
    let is_new_leader = log.last_position().term < term;

    let mut write = Write {
        sequence,
        metadata: has_metadata.then_some(Metadata { term, vote }),
        snapshot: None,
        compact: None,
        truncate: None,
        append: Entries::empty(log.last_index().next()),
    };
    let mut first = log.last_index().next();
    match random.u8(..5) {
        // The server takes its own snapshot. Some of the covered entries stay in the log.
        0 if snapshot_index < last => {
            let index = LogIndex::new(random.u64(snapshot_index + 1..=last));
            write.snapshot = log
                .position_at(index)
                .map(|last| random_snapshot(last, log.configuration_at(index), random));
            let new_base = LogIndex::new(random.u64(log.base().index.number()..=index.number()));
            write.compact = log.position_at(new_base).filter(|base| *base != log.base());
        }
        // The snapshot of a new leader replaces the whole log, even if that is longer.
        1 if is_new_leader => {
            let end = last + random_number(random);
            let position = LogPosition::new(LogIndex::new(random.u64(snapshot_index + 1..=end)), term);
            write.snapshot = Some(random_snapshot(position, &random_configuration(random), random));
            write.compact = Some(position);
            first = position.index.next();
        }
        // A new leader replaces the end of the log.
        2 if is_new_leader && snapshot_index < last => {
            first = LogIndex::new(random.u64(snapshot_index + 1..=last));
            write.truncate = Some(first);
        }
        _ => {}
    }

    write.append = random_entries(&write, log, first, term, random);
    write
}

fn random_snapshot(last: LogPosition, configuration: &Arc<Configuration>, random: &mut Rng) -> Snapshot {
    Snapshot {
        last,
        configuration: Arc::clone(configuration),
        data: random_bytes(random).into(),
    }
}

/// Returns entries from index `first` on, to complete `write`. `log` is the log before that write, and `term`
/// is the server's term after it.
fn random_entries(write: &Write, log: &Log, first: LogIndex, term: Term, random: &mut Rng) -> Entries {
    const LARGE_BATCH_ENTRIES: usize = 300;

    // A write that changes nothing else needs at least one entry.
    let is_appending = write.snapshot.is_none() && write.truncate.is_none();
    let min_count = usize::from(is_appending && write.metadata.is_none());
    let is_large_batch = random.u8(..40) == 0;
    let count = if is_large_batch {
        LARGE_BATCH_ENTRIES
    } else {
        random.usize(min_count..5)
    };

    // A follower that catches up gets entries of several terms in one write.
    let older_term = if is_appending {
        log.last_position().term.max(Term::new(1))
    } else {
        term
    };
    let older_count = random.usize(..=count);
    let entries = (0..count).map(|nth| Entry {
        term: if nth < older_count { older_term } else { term },
        payload: random_payload(random),
    });
    Entries::new(first, entries.collect::<Vec<_>>())
}

/// Returns a small positive number, and sometimes one that needs more than 8 or 32 bits.
fn random_number(random: &mut Rng) -> u64 {
    match random.u8(..16) {
        0 => random.u64(1 << 32..1 << 34),
        1 => random.u64(200..300),
        _ => random.u64(1..6),
    }
}

fn random_payload(random: &mut Rng) -> Payload {
    let session = SessionId::new(random_number(random));
    match random.u8(..9) {
        0 => Payload::Noop,
        1 => Payload::Configuration(random_configuration(random)),
        2 => Payload::OpenSession {
            timeout: Duration::from_nanos(random.u64(..1 << 40)),
        },
        3 => Payload::CloseSession(session),
        4 => Payload::SessionCommand(SessionCommand {
            session,
            // The serial number is above every possible acknowledged one.
            serial: SerialNumber::new(4 + random_number(random)),
            acknowledged: SerialNumber::new(random.u64(1..5)),
            command: random_bytes(random),
        }),
        5 => Payload::ClusterTime(ClusterTime::default().after(Duration::from_nanos(random.u64(..1 << 40)))),
        _ => Payload::Command(random_bytes(random)),
    }
}

/// Returns a configuration with up to five voters and two learners. It may be joint or have a join token.
fn random_configuration(random: &mut Rng) -> Arc<Configuration> {
    let voters = random.u64(1..6);
    let members = voters + random.u64(..3);
    let mut configuration = Configuration::of_voters((1..=voters).map(NodeId::new));
    configuration.learners = (voters + 1..=members).map(NodeId::new).collect();
    // The highest IDs can belong to removed servers.
    configuration.last_id = NodeId::new(members + random.u64(..3));

    if random.bool() {
        configuration.outgoing = Some((random.u64(1..=members)..=members).map(NodeId::new).collect());
    }
    if random.bool() {
        configuration
            .joined
            .insert(JoinToken::new(random.u64(..)), NodeId::new(members));
    }
    configuration.into()
}

/// Returns random bytes. They can be empty, are rarely valid text, and sometimes exceed 64 KiB.
fn random_bytes(random: &mut Rng) -> Bytes {
    let length = if random.u16(..300) == 0 {
        70_000
    } else {
        random.usize(..3) * 10
    };
    (0..length).map(|_| random.u8(..)).collect()
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::collections::BTreeMap;
    use std::convert::Infallible;
    use std::rc::Rc;

    use raft_consensus::durable::Store;
    use raft_consensus::types::{Address, Incarnation};

    use super::*;
    use crate::ServerOptions;
    use crate::engine::deferring::DeferringWal;
    use crate::node::recovered_state;
    use crate::storage::Syncing;
    use crate::storage::real::RealDisk;
    use crate::storage::space::DiskSpaceProbe;
    use crate::storage::wal::Wal;

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn the_log_on_files_passes() {
        let options = ServerOptions::new(NodeId::new(1), Address::new("s1").unwrap());
        let open = |folder: &Path, founders: &Configuration| {
            let disk = RealDisk::open_with(folder, Syncing::Never).unwrap();
            let settings = options.node_settings(founders.clone(), Incarnation::new(1));
            Wal::open(disk, options.identity(), options.wal)
                .map(|(wal, found)| (wal, recovered_state(&settings, found)))
        };
        check_store(tempfile::tempdir().unwrap().path(), open).unwrap();
    }

    #[test]
    fn the_log_of_a_server_passes_with_evicted_entries() {
        let mut options = ServerOptions::new(NodeId::new(1), Address::new("s1").unwrap());
        options.wal.segment_bytes = 2_000;
        let open = |folder: &Path, founders: &Configuration| {
            let disk = RealDisk::open_with(folder, Syncing::Never).unwrap();
            let settings = options.node_settings(founders.clone(), Incarnation::new(1));
            DeferringWal::open(disk, DiskSpaceProbe::unknown(), &settings, 500)
                .map(|(wal, content, _)| (wal, content))
        };
        check_store(tempfile::tempdir().unwrap().path(), open).unwrap();
    }

    /// Reads the entries that the store had when it was opened.
    struct Stale(Log);

    impl LogReader for Stale {
        fn read(&mut self, first: LogIndex) -> std::io::Result<Entries> {
            Ok(self.0.run_from(first))
        }
    }

    #[test]
    fn a_store_whose_reader_misses_later_writes_fails() {
        struct WithReader(Persistent);
        impl GroupSync for WithReader {}
        impl Store for WithReader {
            type Sync = ();
            type Synced = ();
            type Error = Infallible;

            fn begin(&mut self, write: &Write) -> Result<(), Infallible> {
                self.0.apply(write);
                Ok(())
            }

            fn log_reader(&self) -> Option<Box<dyn LogReader>> {
                Some(Box::new(Stale(self.0.log.clone())))
            }

            fn sync((): ()) -> Result<(), Infallible> {
                Ok(())
            }

            fn settle(&mut self, (): ()) {}
        }

        let fault = check_store(tempfile::tempdir().unwrap().path(), |_, founders| {
            let content = Persistent {
                log: Log::after(LogPosition::GENESIS, founders.clone().into()),
                ..Persistent::default()
            };
            Ok::<_, Infallible>((WithReader(content.clone()), content))
        });
        assert!(fault.unwrap_err().contains("`read` does not begin with entry"));
    }

    /// Changes a write to a store with this content.
    type Mistake = fn(&mut Write, &Persistent);

    struct InMemory(Rc<RefCell<Persistent>>, Mistake);

    impl GroupSync for InMemory {}

    impl Store for InMemory {
        type Sync = ();
        type Synced = ();
        type Error = Infallible;

        fn begin(&mut self, write: &Write) -> Result<(), Infallible> {
            let mut write = write.clone();
            self.1(&mut write, &self.0.borrow());
            self.0.borrow_mut().apply(&write);
            Ok(())
        }

        fn sync((): ()) -> Result<(), Infallible> {
            Ok(())
        }

        fn settle(&mut self, (): ()) {}
    }

    fn check(mistake: Mistake, lose: fn(&mut Persistent)) -> Result<(), String> {
        let mut stores = BTreeMap::new();
        check_store(tempfile::tempdir().unwrap().path(), |folder, founders| {
            let log = Log::after(LogPosition::GENESIS, founders.clone().into());
            let new = Rc::new(RefCell::new(Persistent {
                log,
                ..Persistent::default()
            }));
            let kept = Rc::clone(stores.entry(folder.to_owned()).or_insert(new));
            let mut content = kept.borrow().clone();
            lose(&mut content);
            Ok::<_, Infallible>((InMemory(kept, mistake), content))
        })
    }

    fn change_entries(write: &mut Write, change: impl Fn(&mut Entry)) {
        let mut entries = write.append.as_slice().to_vec();
        entries.iter_mut().for_each(change);
        write.append = Entries::new(write.append.first_index(), entries);
    }

    fn change_members(write: &mut Write, change: fn(&mut Configuration)) {
        change_entries(write, |entry| {
            if let Payload::Configuration(configuration) = &mut entry.payload {
                change(Arc::make_mut(configuration));
            }
        });
    }

    #[test]
    fn a_store_that_changes_a_write_fails() {
        let mistakes: [(&str, Mistake); 9] = [
            ("a vote only with a new term", |write, kept| {
                write.metadata.take_if(|new| new.term == kept.metadata.term);
            }),
            ("a vote of 32 bits", |write, _| {
                if let Some(Metadata { vote: Some(vote), .. }) = &mut write.metadata {
                    *vote = NodeId::new(vote.number() % (1 << 32));
                }
            }),
            ("no learners", |write, _| {
                change_members(write, |configuration| configuration.learners.clear());
            }),
            ("no old voters", |write, _| {
                change_members(write, |configuration| configuration.outgoing = None);
            }),
            ("no tokens", |write, _| {
                change_members(write, |configuration| configuration.joined.clear());
            }),
            ("the last ID from the members", |write, _| {
                change_members(write, |configuration| {
                    configuration.last_id =
                        *configuration.voters.union(&configuration.learners).max().unwrap();
                });
            }),
            ("only voters in a snapshot", |write, _| {
                if let Some(snapshot) = &mut write.snapshot {
                    snapshot.configuration =
                        Configuration::of_voters(snapshot.configuration.voters.clone()).into();
                }
            }),
            ("one term for a batch", |write, _| {
                let last = write.append.as_slice().last().map(|entry| entry.term);
                change_entries(write, |entry| entry.term = last.unwrap());
            }),
            ("lengths of 16 bits", |write, _| {
                change_entries(write, |entry| {
                    if let Payload::Command(command) = &mut entry.payload {
                        command.truncate(u16::MAX.into());
                    }
                });
            }),
        ];
        for (name, mistake) in mistakes {
            let fault = check(mistake, |_| {}).expect_err(name);
            assert!(fault.len() < 5_000, "{name}");
        }
    }

    #[test]
    fn a_store_that_loses_a_part_fails() {
        assert_eq!(check(|_, _| {}, |_| {}), Ok(()));
        let fault = |lose| check(|_, _| {}, lose).unwrap_err();
        assert!(fault(|content| content.metadata.vote = None).contains("wrong term and vote"));
        assert!(fault(|content| content.snapshot = None).contains("wrong snapshot"));
        let last_entry = |content: &mut Persistent| {
            if !content.log.is_empty() {
                content.log.truncate_from(content.log.last_index());
            }
        };
        assert!(fault(last_entry).contains("wrong entries"));
    }
}
