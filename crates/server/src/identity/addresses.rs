//! The addresses of other servers, stored with the data.
//!
//! A server that has joined knows only one other from its options. Without this file, it could not
//! find the rest of the cluster while that one is down.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::consensus::durable::Store;
use crate::identity::side_file;
use crate::machine::StateMachine;
use crate::node::{Node, Routes};
use crate::observer::TracingObserver;
use crate::storage::real::RealDisk;
use crate::types::disk::Disk;
use crate::types::{Address, LocalTime, NodeId, Route, RouteNews, RouteVersion};

const FILE: &str = "addresses";

#[derive(Debug, Default, Serialize, Deserialize)]
struct Stored {
    /// The addresses in the options.
    given: BTreeMap<NodeId, Address>,
    /// The addresses in use.
    known: BTreeMap<NodeId, Address>,
}

pub(crate) struct Addresses {
    /// `None` for a server in memory.
    disk: Option<RealDisk>,
    stored: Stored,
}

impl Addresses {
    /// Adds the stored addresses to those of the options.
    pub(crate) fn open(
        disk: Option<RealDisk>,
        routes: &mut Routes,
        log: TracingObserver,
    ) -> io::Result<Self> {
        let before: Stored = match disk.as_ref().map_or(Ok(None), |disk| side_file::read(disk, FILE)) {
            // Addresses are hints, and gossip brings them back.
            Err(error) if error.kind() == ErrorKind::InvalidData => {
                log.addresses_damaged();
                Stored::default()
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
            stored: Stored { given, ..before },
        })
    }

    /// Stores the addresses of a node if they have changed.
    pub(crate) fn update<M: StateMachine, S: Store>(&mut self, node: &Node<M, S>) -> io::Result<()> {
        let mut known = addresses_in(node.routes());
        known.retain(|id, _| !node.has_removed(*id));
        if let Some(disk) = &mut self.disk
            && known != self.stored.known
        {
            self.stored.known = known;
            side_file::write(disk, FILE, &self.stored)?;
        }
        Ok(())
    }
}

/// Deletes the stored addresses.
pub(crate) fn forget(disk: &mut impl Disk) -> io::Result<()> {
    side_file::write(disk, FILE, &Stored::default())
}

fn addresses_in(routes: &Routes) -> BTreeMap<NodeId, Address> {
    routes
        .known()
        .iter()
        .map(|(id, known)| (*id, known.route.address.clone()))
        .collect()
}
