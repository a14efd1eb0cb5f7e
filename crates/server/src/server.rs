//! A running server.

use std::any::Any;
use std::collections::BTreeMap;
use std::io;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::{self, JoinHandle};

use crossbeam_channel::unbounded;
use raft_consensus::durable::{GroupSync, Metadata};
use raft_consensus::memory::MemoryStore;
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{Incarnation, LogIndex, LogPosition, NodeId};
use raft_consensus::{Log, Persistent};

use crate::client::Client;
use crate::client::handle::StateMachineTypeId;
use crate::client::queue::ClientMessageSender;
use crate::client::streams::OpenStreams;
use crate::client::watch::{ThreadExitGuard, Watch};
use crate::engine::admission::WriteAdmission;
use crate::engine::apply::ApplyThread;
use crate::engine::deferring::DeferringWal;
use crate::engine::gauge::FreeSpaceGauge;
use crate::engine::handover::HandoverRequestBuffer;
use crate::engine::log_reads::LogReadThread;
use crate::engine::mailbox::{Mailbox, MailboxMessage};
use crate::engine::open_requests::OpenRequests;
use crate::engine::reads::ReadQueue;
use crate::engine::run::Engine;
use crate::engine::run::peers::PeerIdentityChecks;
use crate::engine::snapshots::SnapshotThread;
use crate::engine::sync::{FinishedSyncReceiver, WalSyncer};
use crate::engine::timers::ServerTimers;
use crate::identity::addresses::AddressBook;
use crate::identity::begin::{Begin, BeginError};
use crate::identity::founding::{self, FoundingIdFile};
use crate::identity::{alarm, owner, starts};
use crate::machine::{SessionAnswerFile, StateMachine, message_of_panic};
use crate::network::links::{ClosedLinkErrors, IncomingLinks, PeerVersions};
use crate::network::transport::Transport;
use crate::node::cache::EntryCache;
use crate::node::{Effects, Node, StartError};
use crate::observer::TracingObserver;
use crate::options::ServerOptions;
use crate::reporting::journal::ServerJournal;
use crate::reporting::report::{StatusChangeReporter, SyncTimeHistogram, report_end};
use crate::reporting::status::{Health, Status};
use crate::storage::real::{DirectoryError, RealDisk};
use crate::storage::space::DiskSpaceProbe;
use crate::storage::wal::TornTail;

/// Reason why a server did not start.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    /// An option is out of its bounds. The message names it.
    #[error("invalid options: {0}")]
    Options(String),
    /// The directory can't be opened, or another process uses it.
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    /// The directory can't be read or written.
    #[error("can't read or write the directory of the server: {0}")]
    Io(#[source] io::Error),
    /// The server can't begin in the requested way. The message says what to do.
    #[error("{}: {source}", directory.display())]
    Begin {
        /// Directory of the server.
        directory: PathBuf,
        /// Cause.
        source: BeginError,
    },
    /// The data in the directory is invalid, or the state machine refuses it.
    #[error(transparent)]
    Start(#[from] StartError),
    /// The operating system can't create a thread.
    #[error("can't create a thread for the server: {0}")]
    Thread(#[source] io::Error),
}

/// Reason why a running server has stopped by itself.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ServerFailure {
    /// The disk or the state machine failed. Fix the cause, and start the server again from its
    /// directory. Or a peer knows that the server has lost its directory, and the message says so.
    #[error("{0}")]
    Failed(String),
    /// A thread of the server panicked, for example in the state machine. This is the message of the
    /// panic. For a [`Machine`](crate::Machine), the entry and advice follow.
    #[error("a thread of the server panicked: {0}")]
    Panicked(String),
}

impl ServerFailure {
    pub(super) fn of_panic(payload: &(dyn Any + Send)) -> Self {
        Self::Panicked(message_of_panic(payload).to_owned())
    }
}

impl ServerError {
    pub(super) fn begin(directory: &Path, source: BeginError) -> Self {
        Self::Begin {
            directory: directory.into(),
            source,
        }
    }
}

/// Result of a server that has stopped.
pub type Ended = Result<(), ServerFailure>;

/// A running server.
///
/// It has all methods of its [`Client`]. For other threads, [`client`](Self::client) returns
/// clients that do not keep the server running.
///
/// Dropping the server stops it, like [`shutdown`](Self::shutdown), and blocks until it has
/// stopped.
#[derive(Debug)]
pub struct Server {
    client: Client,
    thread: Option<JoinHandle<()>>,
    cut: Option<TornTail>,
}

/// The log store of a server, as its threads need it.
struct StorageParts<M, S: GroupSync> {
    syncer: WalSyncer<S>,
    finished_sync_receiver: FinishedSyncReceiver<S>,
    /// Called with the node when the server has stopped.
    close: fn(Node<M, S>),
    /// The directory for the files beside the log. `None` for a server in memory.
    disk: Option<RealDisk>,
    volume: DiskSpaceProbe,
}

impl<M: StateMachine, S: GroupSync + 'static> StorageParts<M, S> {
    fn durable(
        options: &ServerOptions,
        disk: Option<RealDisk>,
        volume: DiskSpaceProbe,
        close: fn(Node<M, S>),
    ) -> Result<Self, ServerError> {
        let name = format!("raft-sync-{}", options.id.number());
        let (syncer, finished_sync_receiver) =
            WalSyncer::with_thread(name, SyncTimeHistogram::of(options.id)).map_err(ServerError::Thread)?;
        Ok(Self {
            syncer,
            finished_sync_receiver,
            close,
            disk,
            volume,
        })
    }

    /// Reads the files beside the log. The start is recorded last, so that a refused one changes nothing.
    fn begin(
        &mut self,
        node: &mut Node<M, S>,
        log: TracingObserver,
    ) -> io::Result<(FoundingIdFile, AddressBook)> {
        let share = || self.disk.as_ref().and_then(Disk::share);
        let mut founding =
            FoundingIdFile::open(share(), node.settings().cluster, &node.state().persistent.log)?;
        let addresses = AddressBook::open(share(), node.routes_mut(), log)?;
        if let Some(disk) = &mut self.disk {
            node.keep_answers_in(SessionAnswerFile::open(disk.directory())?);
            founding.mark()?;
            starts::record(disk, node.settings().raft.incarnation)?;
        }
        Ok((founding, addresses))
    }
}

impl<M: StateMachine, S: GroupSync> Node<M, S> {
    /// Turns on all that a real server has, and the playground lacks.
    pub(crate) fn host(&mut self, options: &ServerOptions, cache: Option<EntryCache>) {
        self.set_applying(options.applying);
        self.set_hosted();
        self.host_machine();
        self.enable_safeguards();
        self.set_budget(options.budget(), cache);
    }
}

/// Opens and locks the directory of the server `node`, unless it contains an [alarm].
fn open_directory(directory: &Path, node: NodeId) -> Result<RealDisk, ServerError> {
    let disk = RealDisk::open(directory)?;
    alarm::check(&disk, node).map_err(|error| ServerError::begin(directory, error.into()))?;
    Ok(disk)
}

/// Refuses a state machine that has applied entries of another log. It would skip as many new ones.
/// `log` is `None` for a new server.
fn check_machine(
    machine: &impl StateMachine,
    log: Option<&Log>,
    directory: &Path,
) -> Result<(), ServerError> {
    let (applied, last) = (machine.applied(), log.map_or(LogIndex::GENESIS, Log::last_index));
    // Other servers can commit an entry before it is durable here. They send it again.
    let may_be_ahead =
        log.is_some_and(|log| last > LogIndex::GENESIS && log.configuration().members().len() != 1);
    if applied <= last || may_be_ahead {
        return Ok(());
    }
    let reason = format!(
        "the state machine has applied entry {applied}, but the log ends at {last}. Give a new server an \
         empty state machine, or continue from the directory that belongs to this state"
    );
    Err(ServerError::begin(directory, io::Error::other(reason).into()))
}

/// Start and stop.
impl Server {
    /// Starts a server that keeps its log in `directory`. `begin` says if it founds a cluster,
    /// joins one, or continues from the directory.
    ///
    /// `connect` gets the [`Mailbox`] for incoming messages, and returns the [`Transport`] for
    /// outgoing ones. The call blocks while the log is read.
    ///
    /// # Errors
    ///
    /// Returns an error if an option is invalid, or if the directory is in use, can't be read or
    /// written, or does not match `begin`. A server also refuses to start after it has learned that it has
    /// lost its directory, or that a leader lacks committed entries.
    pub fn start<M: StateMachine, T: Transport>(
        options: &ServerOptions,
        begin: Begin,
        directory: &Path,
        machine: M,
        connect: impl FnOnce(Mailbox) -> T,
    ) -> Result<Self, ServerError> {
        options.check().map_err(ServerError::Options)?;
        let disk = open_directory(directory, options.id)?;
        if begin != Begin::Continue && !starts::has_run(&disk) {
            check_machine(&machine, None, directory)?;
        }
        let prepared = begin.prepare(disk, options.identity(), options.wal);
        let (disk, genesis) = prepared.map_err(|source| ServerError::begin(directory, source))?;
        let settings = options.node_settings(genesis, starts::next(&disk).map_err(ServerError::Io)?);
        let volume = DiskSpaceProbe::of(directory.into());
        let storage = StorageParts::durable(options, disk.share(), volume.clone(), |node| {
            DeferringWal::close(node.into_store());
        })?;

        let cached = options.budget().cached(&options.limits);
        let (wal, content, cut) =
            DeferringWal::open(disk, volume, &settings, cached).map_err(StartError::from)?;
        let (node, effects) = Node::with_store(settings, wal, content, machine)?;
        check_machine(node.machine(), Some(&node.state().persistent.log), directory)?;
        let mut server = Self::run(options, node, effects, storage, connect)?;
        server.cut = cut;
        Ok(server)
    }

    /// Starts a server on a log store of the application. `content` is what the store has made durable.
    ///
    /// A new server has an empty log [after](Log::after) [`LogPosition::GENESIS`]. Its configuration is
    /// that of the founders, or the default if the server joins. Never start a server whose store has
    /// lost data. `directory` gets some small files, such as the number of starts.
    ///
    /// # Errors
    ///
    /// Returns an error if an option or the content is invalid, if the directory can't be used, or if
    /// the store is empty although the directory is that of a member.
    pub fn start_with_store<M: StateMachine, S: GroupSync + Send + 'static, T: Transport>(
        options: &ServerOptions,
        store: S,
        content: Persistent,
        directory: &Path,
        machine: M,
        connect: impl FnOnce(Mailbox) -> T,
    ) -> Result<Self, ServerError> {
        options.check().map_err(ServerError::Options)?;
        check_machine(&machine, Some(&content.log), directory)?;
        let mut disk = open_directory(directory, options.id)?;
        owner::check(&disk, options.identity(), &content.log)
            .map_err(|error| ServerError::begin(directory, error.into()))?;
        let is_empty =
            content.metadata == Metadata::default() && content.log.last_index() == LogIndex::GENESIS;
        if is_empty && founding::has_committed(&disk).map_err(ServerError::Io)? {
            let (node, missing) = (options.id, "the content of its store");
            return Err(ServerError::begin(directory, BeginError::Lost { node, missing }));
        }
        let genesis = content
            .log
            .configuration_at(content.log.base().index)
            .as_ref()
            .clone();
        let settings = options.node_settings(genesis, starts::next(&disk).map_err(ServerError::Io)?);
        let (node, effects) = Node::with_store(settings, store, content, machine)?;
        owner::record(&mut disk, options.id).map_err(ServerError::Io)?;
        Self::run(
            options,
            node,
            effects,
            // The store can be on another volume than the directory.
            StorageParts::durable(options, Some(disk), DiskSpaceProbe::unknown(), drop)?,
            connect,
        )
    }

    /// Starts a server that keeps its log only in memory. Never start it again under the same ID:
    /// it has forgotten its votes and the entries that it acknowledged.
    ///
    /// # Errors
    ///
    /// Returns an error if an option is invalid, if `begin` is [`Begin::Continue`], or if the
    /// operating system can't create a thread.
    pub fn start_in_memory<M: StateMachine, T: Transport>(
        options: &ServerOptions,
        begin: Begin,
        machine: M,
        connect: impl FnOnce(Mailbox) -> T,
    ) -> Result<Self, ServerError> {
        options.check().map_err(ServerError::Options)?;
        check_machine(&machine, None, Path::new("in memory"))?;
        let genesis = begin
            .in_memory(options.id)
            .map_err(|source| ServerError::begin(Path::new("in memory"), source))?;
        let settings = options.node_settings(genesis.clone(), Incarnation::new(1));
        let genesis = Persistent {
            log: Log::after(LogPosition::GENESIS, genesis.into()),
            ..Persistent::default()
        };
        let (node, effects) = Node::with_store(settings, MemoryStore, genesis, machine)?;
        let (syncer, finished_sync_receiver) = WalSyncer::without_thread();
        let storage = StorageParts {
            syncer,
            finished_sync_receiver,
            close: drop,
            disk: None,
            volume: DiskSpaceProbe::unknown(),
        };
        Self::run(options, node, effects, storage, connect)
    }

    fn run<M: StateMachine, S: GroupSync + Send + 'static, T: Transport>(
        options: &ServerOptions,
        mut node: Node<M, S>,
        effects: Effects<S>,
        mut storage: StorageParts<M, S>,
        connect: impl FnOnce(Mailbox) -> T,
    ) -> Result<Self, ServerError> {
        let (messages, received) = unbounded();
        let observer = TracingObserver::server_started(options.id);
        let (founding, addresses) = storage.begin(&mut node, observer).map_err(ServerError::Io)?;
        let health = Health {
            cluster: founding.cluster(&node.state().persistent.log),
            ..Health::default()
        };
        let mailbox = Mailbox {
            messages: messages.clone(),
            closed_link_errors: ClosedLinkErrors::default(),
            versions: PeerVersions::new(options.versions),
            unread: Arc::default(),
            node: options.id,
            cluster: health.cluster,
            incarnation: node.settings().raft.incarnation,
        };
        let StorageParts {
            syncer,
            finished_sync_receiver,
            close,
            disk,
            volume,
        } = storage;
        let name = |work| format!("raft-{work}-{}", options.id.number());
        let (applier, apply_thread) = ApplyThread::start(name("apply")).map_err(ServerError::Thread)?;
        let (snapshots, snapshot_thread) =
            SnapshotThread::start(name("snapshot"), messages.clone()).map_err(ServerError::Thread)?;
        let reader = node.store().log_reader();
        let started = reader.map(|reader| LogReadThread::start(name("read"), reader, messages.clone()));
        let (log_reads, read_thread) = started.transpose().map_err(ServerError::Thread)?.unzip();
        node.host(options, log_reads.is_some().then(EntryCache::default));
        let timers = ServerTimers::new(options);
        let links = IncomingLinks::new(&mailbox, options.election_timeout);
        let watch = Watch::new(Status::of(&node, 0, &links, timers.now()), health.clone());
        let engine = Engine {
            peers: PeerIdentityChecks::new(&node, options, disk),
            node,
            effects,
            transport: connect(mailbox.clone()),
            mailbox,
            messages: received,
            synced: finished_sync_receiver.receiver,
            syncer,
            applier,
            snapshots,
            log_reads,
            gauge: FreeSpaceGauge::new(volume),
            now: timers.now(),
            timers,
            founding,
            addresses,
            health,
            observer,
            journal: ServerJournal::new(observer),
            journal_reads: Vec::new(),
            open_requests: OpenRequests::default(),
            commands: Vec::new(),
            streams: OpenStreams::default(),
            links,
            watch: watch.clone(),
            reporter: StatusChangeReporter::new(options.id),
            reads: ReadQueue::new(options.applying),
            admission: WriteAdmission::new(options.election_timeout),
            handover: HandoverRequestBuffer::new(options.election_timeout),
            removed: BTreeMap::new(),
            transfer: None,
            is_finishing: false,
        };
        let name = format!("raft-{}", options.id.number());
        let id = options.id;
        let end = ThreadExitGuard(watch.clone());
        let work = move || {
            let end = end;
            let ended = catch_unwind(AssertUnwindSafe(|| engine.run()));
            // The sync thread ends after its last write, because the channel to it is closed.
            let synced = finished_sync_receiver.thread.map_or(Ok(()), JoinHandle::join);
            let worked = apply_thread.join().and(snapshot_thread.join());
            let worked = worked.and(read_thread.map_or(Ok(()), JoinHandle::join));
            let ended = match ended {
                Ok(Ok(node)) => {
                    // The directory is unlocked only now.
                    close(node);
                    // If another thread has panicked, the server has stopped by itself.
                    let joined = synced.and(worked);
                    joined.map_err(|panic| ServerFailure::of_panic(&*panic))
                }
                Ok(Err(error)) => Err(ServerFailure::Failed(error.to_string())),
                Err(panic) => Err(ServerFailure::of_panic(&*panic)),
            };
            report_end(id, ended.as_ref().err(), observer);
            end.0.end(ended);
        };
        let thread = thread::Builder::new().name(name).spawn(work);
        Ok(Self {
            client: Client {
                id: options.id,
                mailbox: ClientMessageSender::new(messages),
                watch,
                machine: StateMachineTypeId::of::<M>(),
            },
            thread: Some(thread.map_err(ServerError::Thread)?),
            cut: None,
        })
    }

    /// Returns a client of the server. It does not keep the server running.
    pub fn client(&self) -> Client {
        self.client.clone()
    }

    /// Returns true until the server stops, by itself or because of [`shutdown`](Self::shutdown).
    pub fn is_running(&self) -> bool {
        self.ended().is_none()
    }

    /// Returns the torn tail that was cut off the log at the start, if any. These bytes were never
    /// acknowledged.
    pub fn torn_tail(&self) -> Option<&TornTail> {
        self.cut.as_ref()
    }

    /// Stops the server, and blocks until it has stopped. All writes are synced, and all waiting
    /// requests get an answer.
    ///
    /// A leader first transfers its leadership to the most up-to-date voter that answers. This
    /// takes at most one election timeout, and saves the cluster from waiting for one.
    ///
    /// # Errors
    ///
    /// Returns the error if the server had already stopped because of one.
    pub fn shutdown(mut self) -> Ended {
        self.stop()
    }

    fn stop(&mut self) -> Ended {
        self.mailbox.send(MailboxMessage::Shutdown);
        if let Some(thread) = self.thread.take() {
            // `ThreadExitGuard` records a panic.
            drop(thread.join());
        }
        self.ended().expect("the thread has recorded its end")
    }
}

impl Deref for Server {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.stop());
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::time::Duration;

    use raft_consensus::durable::{Store, Write};
    use raft_consensus::types::{Address, Configuration};

    use super::*;
    use crate::machine::KeyValue;

    /// A store whose syncs panic.
    struct PanickingStore;

    impl Store for PanickingStore {
        type Sync = ();
        type Synced = ();
        type Error = Infallible;

        fn begin(&mut self, _: &Write) -> Result<(), Infallible> {
            Ok(())
        }

        fn sync((): ()) -> Result<(), Infallible> {
            panic!("simulated fault");
        }

        fn settle(&mut self, (): ()) {}
    }

    impl GroupSync for PanickingStore {}

    struct NoTransport;

    impl Transport for NoTransport {
        fn send(&mut self, _: raft_consensus::types::ClusterId, _: crate::node::Sent) {}
    }

    #[test]
    fn a_panic_in_a_sync_is_reported_at_shutdown() {
        let id = NodeId::new(1);
        let address = Address::new("s1").unwrap();
        let mut options = ServerOptions::new(id, address);
        options.election_timeout = Duration::from_millis(5);
        options.heartbeat_interval = Duration::from_millis(1);
        let founders = Configuration::of_voters([id]);
        let genesis = Persistent {
            log: Log::after(LogPosition::GENESIS, founders.into()),
            ..Persistent::default()
        };
        let folder = tempfile::tempdir().unwrap();
        let mut server = Server::start_with_store(
            &options,
            PanickingStore,
            genesis,
            folder.path(),
            KeyValue::default(),
            |_| NoTransport,
        )
        .unwrap();
        server.thread.take().unwrap().join().unwrap();
        let panicked = ServerFailure::Panicked("simulated fault".to_owned());
        assert_eq!(server.ended(), Some(Err(panicked)));
        assert_eq!(server.status().unwrap_err(), crate::AskError::Stopped);
    }
}
