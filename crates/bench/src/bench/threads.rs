//! Benchmarks `threads` and `latency`: servers on threads.

use std::collections::VecDeque;
use std::thread;
use std::time::{Duration, Instant};

use raft_consensus::types::ClusterId;
use raft_server::node::{ClientAnswer, Sent};
use raft_server::{ByteLinks, Cluster, LocalNetwork, Mailbox, Server, Stream, Transport};
use tempfile::TempDir;

use super::report::{LatencyReport, Report};
use super::work::{Digest, LatencyMeter, command};
use super::{BenchError, Client, Storage, Wire, Workload};

/// The measurement fails if no answer arrives for this time.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
/// Time between two checks if a follower knows its leader.
const LEADER_CHECK_INTERVAL: Duration = Duration::from_millis(5);

pub(super) fn measure(work: &Workload) -> Result<Report, BenchError> {
    let (cluster, directory) = start(work)?;
    let leader = cluster.wait_for_leader();
    let mut client = LoadClient {
        work,
        stream: leader.stream(),
        sent: VecDeque::new(),
    };
    client.run(LatencyMeter::warm_up(work))?;
    let (elapsed, latencies) = client.run(LatencyMeter::of(work))?.finish();
    check(cluster.servers())?;
    cluster.shutdown();
    drop(directory);
    Ok(Report::of(work, "threads", elapsed, &latencies))
}

/// Measures single requests at the leader and at a follower, one after the other.
pub(super) fn measure_latency(work: &Workload) -> Result<LatencyReport, BenchError> {
    let (cluster, directory) = start(work)?;
    let leader = cluster.wait_for_leader();
    // A read is served once the leader's first entry is committed.
    leader.read("").wait()?;
    let mut followers = cluster
        .servers()
        .iter()
        .filter(|server| server.id() != leader.id());
    let follower = followers.next().unwrap_or(leader);
    while follower.status()?.leader.is_none() {
        thread::sleep(LEADER_CHECK_INTERVAL);
    }
    let [mut proposals, mut reads] = [[Vec::new(), Vec::new()], [Vec::new(), Vec::new()]];
    let (started, limit) = (Instant::now(), work.proposals.unwrap_or(u64::MAX));
    let mut number = 0;
    while number == 0 || (number < limit && started.elapsed() < work.duration) {
        for (place, server) in [leader, follower].into_iter().enumerate() {
            let sent = Instant::now();
            server.propose_command(command(number, work.payload)).wait()?;
            proposals[place].push(sent.elapsed());
            let sent = Instant::now();
            server.read("").wait()?;
            reads[place].push(sent.elapsed());
        }
        number += 1;
    }
    cluster.shutdown();
    drop(directory);
    Ok(LatencyReport::of(work, proposals, reads))
}

/// Starts the servers, and creates the directory of their logs if they have one.
fn start(work: &Workload) -> Result<(Cluster, Option<TempDir>), BenchError> {
    let directory = match &work.storage {
        Storage::Memory => None,
        Storage::Files(under) => Some(tempfile::tempdir_in(under)?),
    };
    let network = LocalNetwork::new();
    let cluster = Cluster::start(work.nodes, |options, begin| {
        let (address, machine) = (options.address.clone(), Digest::default());
        let own = directory
            .as_ref()
            .map(|directory| directory.path().join(address.text()));
        let connect = |mailbox: Mailbox| {
            network.connect(address, mailbox.clone());
            TransportKind::new(work.wire, &network, mailbox)
        };
        match own {
            None => Server::start_in_memory(&options, begin, machine, connect),
            Some(own) => Server::start(&options, begin, &own, machine, connect),
        }
    })?;
    Ok((cluster, directory))
}

/// The transport between the servers.
enum TransportKind {
    Structs(LocalNetwork),
    Bytes(ByteLinks),
}

impl TransportKind {
    fn new(wire: Wire, network: &LocalNetwork, mailbox: Mailbox) -> Self {
        match wire {
            Wire::Struct => Self::Structs(network.clone()),
            Wire::Bytes => Self::Bytes(ByteLinks::new(network.clone(), mailbox)),
        }
    }
}

impl Transport for TransportKind {
    fn send(&mut self, cluster: ClusterId, sent: Sent) {
        match self {
            Self::Structs(network) => network.send(cluster, sent),
            Self::Bytes(links) => links.send(cluster, sent),
        }
    }

    fn flush(&mut self) {
        match self {
            Self::Structs(network) => network.flush(),
            Self::Bytes(links) => links.flush(),
        }
    }

    fn rest(&mut self) {
        match self {
            Self::Structs(network) => network.rest(),
            Self::Bytes(links) => links.rest(),
        }
    }
}

/// A client that keeps [`Workload::inflight`] commands open.
struct LoadClient<'a> {
    work: &'a Workload,
    stream: Stream,
    /// When each open command was sent. Answers arrive in the same order.
    sent: VecDeque<Instant>,
}

impl LoadClient<'_> {
    /// Sends commands until the meter allows no more, and waits for all answers.
    fn run(&mut self, mut meter: LatencyMeter) -> Result<LatencyMeter, BenchError> {
        loop {
            let now = Instant::now();
            let open = self.sent.len() as u64;
            let more = meter.allows(self.work.inflight - open, now);
            self.send(more, now);
            if self.sent.is_empty() {
                return Ok(meter);
            }
            self.take_answers(&mut meter)?;
        }
    }

    fn send(&mut self, count: u64, now: Instant) {
        let first = self.stream.next_token();
        let commands = (first..first + count).map(|number| command(number, self.work.payload));
        match self.work.client {
            Client::Single => {
                for command in commands {
                    self.stream.propose(command);
                }
            }
            Client::Batch if count > 0 => {
                let commands = commands.collect();
                self.stream.propose_batch(commands);
            }
            Client::Batch => {}
        }
        self.sent.extend((0..count).map(|_| now));
    }

    /// Waits for at least one answer, and takes all that have arrived.
    fn take_answers(&mut self, meter: &mut LatencyMeter) -> Result<(), BenchError> {
        let first = self.stream.wait(ANSWER_TIMEOUT);
        if first.is_empty() {
            return Err(BenchError::LeaderLost);
        }
        let mut count = 0;
        for answer in first
            .into_iter()
            .chain(self.stream.answers().try_iter().flatten())
        {
            // Commands fail only if the leader changes.
            if !matches!(answer.end, ClientAnswer::Done { .. }) {
                return Err(BenchError::LeaderLost);
            }
            count += 1;
        }
        let now = Instant::now();
        self.sent.drain(..count).for_each(|sent| meter.done(1, sent, now));
        Ok(())
    }
}

/// Checks that all state machines have the same state.
fn check(servers: &[Server]) -> Result<(), BenchError> {
    let mut states = servers.iter().map(|server| server.read("").wait());
    let first = states.next().transpose()?;
    for state in states {
        if Some(state?.answer) != first.as_ref().map(|first| first.answer.clone()) {
            return Err(BenchError::Differing);
        }
    }
    Ok(())
}
