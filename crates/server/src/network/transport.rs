//! Sending messages between servers.

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError};

use bytes::Bytes;
use raft_consensus::types::{Address, ClusterId, NodeId};

use crate::engine::mailbox::{LinkId, Mailbox};
use crate::network::tcp::UnprotectedLinkError;
use crate::node::Sent;
use crate::wire::{Encoder, Hello, Limits};

/// Sends the messages of one server.
///
/// Raft tolerates messages that are lost, duplicated or reordered, so a transport needs neither
/// retries nor acknowledgements. It must not change their content. The methods run on the main
/// thread of the server. Only [`send`](Self::send) is required.
///
/// Pass what arrives to the server's [`Mailbox`], as `ByteLinks` does. If your network limits the size of a
/// message, lower [`ServerOptions::limits`](crate::ServerOptions::limits).
///
/// Keep your connections open. If the last connection to a leader closes, requests that were forwarded to
/// that leader end with an unknown outcome.
pub trait Transport: Send + 'static {
    /// Sends a message. If `sent` has no address, the message can't be delivered and is dropped.
    ///
    /// Must not block: the server does nothing else in the meantime. Drop messages if the
    /// connection is too slow.
    fn send(&mut self, cluster: ClusterId, sent: Sent);

    /// True if the transport passes the `cluster` of each [`send`](Self::send) on to the receiver. That ID
    /// can change while the cluster is founded. A transport of bytes then sends its hello again, with the
    /// new ID.
    ///
    /// Otherwise the [`Encoder`] adds the ID to each frame of a new cluster, which costs 14 bytes and
    /// a copy.
    fn follows_cluster(&self) -> bool {
        false
    }

    /// Called after a batch of messages. Implementations that buffer messages must send them now.
    fn flush(&mut self) {}

    /// Called after a server was removed from the cluster. Close the connections with it.
    fn disconnect(&mut self, _: NodeId) {}

    /// Called when the server is idle. Implementations can drop cached frames.
    fn rest(&mut self) {}

    /// Called at the start with the server's own address, and with each that it knows of another server. An
    /// error refuses the start. A transport that wraps a [`TcpTransport`](crate::TcpTransport) passes it on.
    fn check_address(&self, _: &Address) -> Result<(), UnprotectedLinkError> {
        Ok(())
    }

    /// Returns when this server's certificate expires, as the time since 1970.
    #[doc(hidden)]
    fn certificate_expiry(&self) -> Option<std::time::Duration> {
        None
    }
}

/// Connects servers in one process by channels. Clones belong to the same network.
#[derive(Clone, Debug, Default)]
pub struct LocalNetwork {
    #[expect(
        clippy::disallowed_types,
        reason = "shared by all senders; changes only when a server starts or stops"
    )]
    directory: Arc<std::sync::RwLock<BTreeMap<Address, Mailbox>>>,
}

impl LocalNetwork {
    /// Creates a network without servers.
    pub fn new() -> Self {
        Self::default()
    }

    /// Delivers messages for `address` to this mailbox from now on.
    pub fn connect(&self, address: Address, mailbox: Mailbox) {
        let mut directory = self.directory.write().unwrap_or_else(PoisonError::into_inner);
        directory.insert(address, mailbox);
    }

    /// Drops messages for `address` from now on.
    pub fn disconnect(&self, address: &Address) {
        let mut directory = self.directory.write().unwrap_or_else(PoisonError::into_inner);
        directory.remove(address);
    }

    /// Returns the mailbox for an address.
    fn mailbox_at(&self, address: &Address) -> Option<Mailbox> {
        let directory = self.directory.read().unwrap_or_else(PoisonError::into_inner);
        directory.get(address).cloned()
    }
}

impl Transport for LocalNetwork {
    fn follows_cluster(&self) -> bool {
        true
    }

    fn send(&mut self, cluster: ClusterId, sent: Sent) {
        if let Some(receiver) = sent.address.as_ref().and_then(|address| self.mailbox_at(address)) {
            receiver.deliver(cluster, sent.message);
        }
    }
}

/// Sends encoded messages over a [`LocalNetwork`]. It shows how to use [`wire`](crate::wire) for a
/// transport over sockets.
#[derive(Debug)]
pub struct ByteLinks {
    network: LocalNetwork,
    mailbox: Mailbox,
    encoder: Encoder,
    links: BTreeMap<NodeId, InProcessByteLink>,
}

/// A link to a server. It is valid until that server restarts.
#[derive(Debug)]
struct InProcessByteLink {
    id: LinkId,
    hello: Hello,
    to: Mailbox,
    /// Frames for the next flush.
    chunks: Vec<Bytes>,
}

impl ByteLinks {
    /// Creates the transport of the server that owns `mailbox`.
    pub fn new(network: LocalNetwork, mailbox: Mailbox) -> Self {
        let encoder = Encoder::new(mailbox.node, Limits::default());
        Self {
            network,
            mailbox,
            encoder,
            links: BTreeMap::new(),
        }
    }

    /// Returns the link to a server. If the receiver was restarted or has closed the link, opens a
    /// new one that begins with a hello.
    fn get_or_open_link(&mut self, cluster: ClusterId, node: NodeId, to: Mailbox) -> &mut InProcessByteLink {
        let hello = Hello {
            cluster,
            ..self.mailbox.hello(node)
        };
        let is_usable = |link: &InProcessByteLink| link.hello.version == hello.version && link.reaches(&to);
        if self.links.get(&node).is_some_and(|link| !is_usable(link)) {
            self.links.remove(&node);
        }
        let link = self.links.entry(node).or_insert_with(|| InProcessByteLink {
            id: LinkId::unique(),
            hello,
            to,
            chunks: vec![hello.encode()],
        });

        // The cluster can change at the founding. The receiver learns that from another hello.
        if link.hello != hello {
            link.hello = hello;
            link.chunks.push(hello.encode());
        }
        link
    }
}

impl Transport for ByteLinks {
    fn follows_cluster(&self) -> bool {
        true
    }

    fn send(&mut self, cluster: ClusterId, sent: Sent) {
        let Some(to) = sent
            .address
            .as_ref()
            .and_then(|address| self.network.mailbox_at(address))
        else {
            return;
        };
        // Messages that are too large are dropped.
        if let Ok(frame) = self.encoder.encode(&sent.message) {
            self.get_or_open_link(cluster, sent.message.get().to, to)
                .chunks
                .push(frame);
        }
    }

    fn flush(&mut self) {
        // If the receiver has just closed the link, these messages are lost. The next message opens
        // a new link.
        self.links.retain(|_, link| {
            let chunks = std::mem::take(&mut link.chunks);
            chunks.is_empty() || link.to.deliver_bytes(link.id, chunks).is_ok()
        });
    }

    fn disconnect(&mut self, node: NodeId) {
        self.links.remove(&node);
    }

    fn rest(&mut self) {
        self.encoder.forget();
    }
}

impl InProcessByteLink {
    /// True if bytes sent now can still reach this mailbox.
    fn reaches(&self, to: &Mailbox) -> bool {
        // If frames are waiting for the next flush, the link was checked for errors before the first one.
        self.to.is_same(to) && (!self.chunks.is_empty() || to.link_error(self.id).is_none())
    }
}

impl Drop for InProcessByteLink {
    fn drop(&mut self) {
        self.to.close(self.id);
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use crossbeam_channel::{Receiver, unbounded};
    use raft_consensus::RoleName;

    use super::*;
    use crate::machine::KeyValue;
    use crate::{Cluster, Server};

    /// Longer than any step of the test can take.
    const TIMEOUT: Duration = Duration::from_secs(60);

    /// Damage to the bytes of the next flush.
    #[derive(Clone, Copy, Debug)]
    enum Damage {
        /// Flips these bits of one byte. Positions past the end mean the last byte.
        Byte(usize, u8),
        /// The same on a new link, which begins with its hello.
        FirstByte(usize, u8),
        /// Drops the last bytes. The link stays open.
        Truncated(usize),
        /// Appends a length that exceeds the limit.
        Oversized,
        /// Drops the last bytes, and closes the link.
        Closed(usize),
    }

    /// Damages links when the test orders it.
    struct Damaged {
        links: ByteLinks,
        orders: Receiver<Damage>,
        next: Option<Damage>,
    }

    impl Transport for Damaged {
        fn send(&mut self, cluster: ClusterId, sent: Sent) {
            if self.next.is_none() {
                self.next = self.orders.try_recv().ok();
                if let Some(Damage::FirstByte(..)) = self.next {
                    self.links.links.clear();
                }
            }
            self.links.send(cluster, sent);
        }

        fn flush(&mut self) {
            let link = self.links.links.values_mut().find(|link| !link.chunks.is_empty());
            let Some((link, damage)) = link.and_then(|link| Some((link, self.next.take()?))) else {
                return self.links.flush();
            };
            let mut bytes = link.chunks.concat();
            match damage {
                Damage::Byte(position, bits) | Damage::FirstByte(position, bits) => {
                    let last = bytes.len() - 1;
                    bytes[position.min(last)] ^= bits;
                }
                Damage::Truncated(count) | Damage::Closed(count) => bytes.truncate(bytes.len() - count),
                Damage::Oversized => bytes.extend([0xff, 0xff, 0xff, 0xff, 0x0f]),
            }
            link.chunks = vec![bytes.into()];
            self.links.flush();
            if let Damage::Closed(_) = damage {
                self.links.links.clear();
            }
        }
    }

    fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
        let begun = Instant::now();
        while !condition() {
            assert!(begun.elapsed() < TIMEOUT, "still waiting until {what}");
            std::thread::sleep(Duration::from_millis(2));
        }
    }

    /// There are two servers, so every commit needs both links.
    #[test]
    fn a_damaged_link_is_closed_and_replaced() {
        let network = LocalNetwork::new();
        let mut orders = Vec::new();
        let cluster = Cluster::start(2, |mut options, begin| {
            options.election_timeout = Duration::from_millis(100);
            options.heartbeat_interval = Duration::from_millis(10);
            let (sender, receiver) = unbounded();
            orders.push(sender);
            Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
                network.connect(options.address.clone(), mailbox.clone());
                Damaged {
                    links: ByteLinks::new(network.clone(), mailbox),
                    orders: receiver,
                    next: None,
                }
            })
        })
        .unwrap();
        let hello = [0, 1, 2, 9, 11, 12, 15].map(|position| Damage::FirstByte(position, 1));
        // The length, the kind, the body and the checksum of a frame.
        let frame = [0, 1, 2, 5, usize::MAX].map(|position| Damage::Byte(position, 0x10));
        // If the top bit of a length is set, the length continues in the next byte. So the frame
        // claims to be much longer.
        let length = [Damage::Byte(0, 0x80)];
        let others = [
            Damage::Truncated(1),
            Damage::Truncated(6),
            Damage::Closed(3),
            Damage::Oversized,
        ];
        for damage in hello.into_iter().chain(frame).chain(length).chain(others) {
            for (sender, receiver) in [(0, 1), (1, 0)] {
                let errors = || cluster.servers()[receiver].status().unwrap().link_errors;
                let before = errors();
                orders[sender].send(damage).unwrap();
                wait_until(&format!("{damage:?} is noticed"), || errors() > before);
                let status = cluster.servers()[receiver].status().unwrap();
                let from = status.last_link_error.unwrap().from;
                if !matches!(damage, Damage::FirstByte(..)) {
                    assert_eq!(from, Some(cluster.servers()[sender].id()));
                }
                wait_until(&format!("a command is committed after {damage:?}"), || {
                    let mut servers = cluster.servers().iter();
                    let leader = servers.find(|server| server.status().unwrap().role == RoleName::Leader);
                    leader.is_some_and(|leader| leader.propose_command("x=1").wait().is_ok())
                });
            }
        }
    }
}
