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

const FILE: &str = "addresses";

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
        drop(finish(self.writer.take()));
    }
}

fn finish(writer: Option<JoinHandle<io::Result<()>>>) -> io::Result<()> {
    let panicked = |_| Err(io::Error::other("the writer of the addresses panicked"));
    writer.map_or(Ok(()), |thread| thread.join().unwrap_or_else(panicked))
}

impl AddressBook {
    /// Adds the stored addresses to those of the options.
    pub(crate) fn open(
        disk: Option<RealDisk>,
        routes: &mut Routes,
        log: TracingObserver,
    ) -> io::Result<Self> {
        let before: StoredAddresses = match disk.as_ref().map_or(Ok(None), |disk| side_file::read(disk, FILE))
        {
            // Gossip brings all of it back.
            Err(error) if error.kind() == ErrorKind::InvalidData => {
                log.addresses_damaged();
                StoredAddresses::default()
            }
            read => read?.unwrap_or_default(),
        };
        let given = addresses_in(routes);
        for (&node, address) in &before.known {
            if given
                .get(&node)
                .is_none_or(|given| before.given.get(&node) == Some(given))
            {
                let route = Route {
                    address: address.clone(),
                    version: RouteVersion::default(),
                };
                routes.note(
                    LocalTime::default(),
                    RouteNews {
                        node,
                        route,
                        age: Duration::ZERO,
                    },
                );
            }
        }
        Ok(Self {
            disk,
            stored: StoredAddresses { given, ..before },
            writer: None,
        })
    }

    /// Begins to store the addresses of a node if they have changed. Returns the error of an earlier call.
    pub(crate) fn update<M: StateMachine, S: Store>(&mut self, node: &Node<M, S>) -> io::Result<()> {
        finish(self.writer.take_if(|writer| writer.is_finished()))?;

        let mut known = addresses_in(node.routes());
        known.retain(|id, _| !node.has_removed(*id));
        if known == self.stored.known {
            return Ok(());
        }
        self.stored.known = known;
        self.stored.taking_part.retain(|id| !node.has_removed(*id));
        self.store(Duration::ZERO)
    }

    pub(crate) fn has_taken_part(&self, voter: NodeId) -> bool {
        self.stored.taking_part.contains(&voter)
    }

    /// The record should be durable before the voter counts. But a slow disk must not cost the leadership, so
    /// this waits only up to `most`.
    pub(crate) fn note_taking_part(&mut self, voter: NodeId, most: Duration) -> io::Result<()> {
        if self.stored.taking_part.insert(voter) {
            self.store(most)?;
        }
        Ok(())
    }

    /// Begins to write the file, and waits up to `most` for the end.
    fn store(&mut self, most: Duration) -> io::Result<()> {
        let Some(mut disk) = self.disk.as_ref().and_then(Disk::share) else {
            return Ok(());
        };
        let stored = self.stored.clone();
        let earlier = self.writer.take();
        let (running, ended) = oneshot::channel::<()>();
        let write = move || {
            let _running = running;
            finish(earlier).and_then(|()| side_file::write(&mut disk, FILE, &stored))
        };

        let name = "raft-addresses".to_owned();
        self.writer = Some(thread::Builder::new().name(name).spawn(write)?);
        let _ = ended.recv_timeout(most);
        Ok(())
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
