//! The addresses of other servers, and the voters that have taken part, stored with the data.
//!
//! A server that has joined knows only one other from its options. Without this file, it could not
//! find the rest of the cluster while that one is down.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use raft_consensus::durable::Store;
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{Address, LocalTime, NodeId, Route, RouteNews, RouteVersion};
use serde::{Deserialize, Serialize};

use crate::identity::side_file;
use crate::machine::StateMachine;
use crate::node::{Node, Routes};
use crate::observer::TracingObserver;
use crate::storage::real::RealDisk;

pub(crate) const FILE: &str = "addresses";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename = "Stored")]
struct StoredAddresses {
    /// The addresses in the options.
    given: BTreeMap<NodeId, Address>,
    /// The addresses in use.
    known: BTreeMap<NodeId, Address>,
    /// The voters that must never [return without their folders](super::lost_folder).
    #[serde(default)]
    taking_part: BTreeSet<NodeId>,
}

/// Keeps the file `addresses` up to date.
pub(crate) struct AddressBook {
    /// `None` for a server in memory.
    disk: Option<RealDisk>,
    stored: StoredAddresses,
    /// The thread that writes the file. On the main thread, its syncs would delay heartbeats.
    writer: Option<JoinHandle<io::Result<()>>>,
}

/// The thread keeps the directory locked, so it must end with the server.
impl Drop for AddressBook {
    fn drop(&mut self) {
        drop(join_writer(self.writer.take()));
    }
}

/// Waits for the thread that writes the file, if there is one, and returns its result.
fn join_writer(writer: Option<JoinHandle<io::Result<()>>>) -> io::Result<()> {
    let Some(thread) = writer else {
        return Ok(());
    };
    thread
        .join()
        .unwrap_or_else(|_| Err(io::Error::other("the writer of the addresses panicked")))
}

impl AddressBook {
    /// Reads the file, and adds its addresses to `routes`, which holds the addresses from the options.
    pub(crate) fn open(
        disk: Option<RealDisk>,
        routes: &mut Routes,
        observer: TracingObserver,
    ) -> io::Result<Self> {
        let read_result = match &disk {
            Some(disk) => side_file::read(disk, FILE),
            None => Ok(None),
        };
        let previous: StoredAddresses = match read_result {
            // A damaged file need not stop the server, because gossip brings the addresses back.
            Err(error) if error.kind() == ErrorKind::InvalidData => {
                observer.addresses_damaged();
                StoredAddresses::default()
            }
            result => result?.unwrap_or_default(),
        };

        let given = addresses_in(routes);
        add_stored_routes(routes, &previous, &given);

        Ok(Self {
            disk,
            stored: StoredAddresses { given, ..previous },
            writer: None,
        })
    }

    /// Begins to store the addresses of a node if they have changed. Returns the error of an earlier call.
    pub(crate) fn store_if_changed<M: StateMachine, S: Store>(
        &mut self,
        node: &Node<M, S>,
    ) -> io::Result<()> {
        let finished_writer = self.writer.take_if(|writer| writer.is_finished());
        join_writer(finished_writer)?;

        let mut known = addresses_in(node.routes());
        known.retain(|id, _| !node.has_removed(*id));
        if known == self.stored.known {
            return Ok(());
        }

        self.stored.known = known;
        self.stored.taking_part.retain(|id| !node.has_removed(*id));
        self.store_in_background(Duration::ZERO)
    }

    pub(crate) fn has_taken_part(&self, voter: NodeId) -> bool {
        self.stored.taking_part.contains(&voter)
    }

    /// Records that a voter has taken part in the cluster.
    ///
    /// The record should be durable before the voter counts. But a slow disk must not cost the
    /// leadership, so this waits only up to `max_wait`.
    pub(crate) fn record_taking_part(&mut self, voter: NodeId, max_wait: Duration) -> io::Result<()> {
        if self.stored.taking_part.insert(voter) {
            self.store_in_background(max_wait)?;
        }
        Ok(())
    }

    /// Writes the file on another thread, after any earlier write. Waits up to `max_wait` for it.
    fn store_in_background(&mut self, max_wait: Duration) -> io::Result<()> {
        let Some(mut disk) = self.disk.as_ref().and_then(Disk::share) else {
            return Ok(());
        };
        let stored = self.stored.clone();
        let previous_writer = self.writer.take();

        // A thread can't be joined with a timeout, so wait on a channel instead. Nothing is sent: the channel
        // closes when the thread ends and drops `running`.
        let (running, ended) = oneshot::channel::<()>();
        let write = move || {
            let _running = running;
            join_writer(previous_writer).and_then(|()| side_file::write(&mut disk, FILE, &stored))
        };

        let name = "raft-addresses".to_owned();
        self.writer = Some(thread::Builder::new().name(name).spawn(write)?);
        let _ = ended.recv_timeout(max_wait);
        Ok(())
    }
}

/// Adds the addresses of the `previous` run to `routes`. A stored address wins over the one that is `given`
/// in the options, unless the options have a new address for that server since the last start.
fn add_stored_routes(routes: &mut Routes, previous: &StoredAddresses, given: &BTreeMap<NodeId, Address>) {
    for (&node, address) in &previous.known {
        let is_option_changed = given
            .get(&node)
            .is_some_and(|address| previous.given.get(&node) != Some(address));
        if is_option_changed {
            continue;
        }

        let route = Route {
            address: address.clone(),
            version: RouteVersion::default(),
        };
        let age = Duration::ZERO;
        routes.note(LocalTime::default(), RouteNews { node, route, age });
    }
}

/// Deletes the stored addresses.
pub(crate) fn forget(disk: &mut impl Disk) -> io::Result<()> {
    side_file::write(disk, FILE, &StoredAddresses::default())
}

fn addresses_in(routes: &Routes) -> BTreeMap<NodeId, Address> {
    routes
        .known()
        .iter()
        .map(|(id, known)| (*id, known.route.address.clone()))
        .collect()
}
