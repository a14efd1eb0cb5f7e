//! Benchmarks `threads` and `latency`: servers on threads.

use std::collections::VecDeque;
use std::thread;
use std::time::{Duration, Instant};

use raft_consensus::types::ClusterId;
use raft_server::node::{ClientAnswer, Sent};
use raft_server::{ByteLinks, Cluster, LocalNetwork, Mailbox, Server, Stream, Transport};
use tempfile::TempDir;

use super::report::{LatencyReport, Report, RequestLatencies};
use super::work::{Digest, LatencyMeter, build_command};
use super::{BenchError, Client, Storage, Wire, Workload};

/// The measurement fails if no answer arrives for this time.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
/// Time between two checks if a follower knows its leader.
const LEADER_CHECK_INTERVAL: Duration = Duration::from_millis(5);

/// Warms up a cluster, and then measures its throughput and latency.
pub(super) fn measure_throughput(work: &Workload) -> Result<Report, BenchError> {
    let (cluster, directory) = start_cluster(work)?;
    let leader = cluster.wait_for_leader();
    let mut client = LoadClient {
        work,
        stream: leader.stream(),
        send_times: VecDeque::new(),
    };
    client.generate_load(LatencyMeter::for_warm_up(work))?;

    let meter = client.generate_load(LatencyMeter::for_measurement(work))?;
    let (elapsed, latencies) = meter.finish();

    check_machines_agree(cluster.servers())?;
    cluster.shutdown();
    drop(directory);
    Ok(Report::new(work, "threads", elapsed, &latencies))
}

/// Measures single requests at the leader and at a follower, one after the other.
pub(super) fn measure_latency(work: &Workload) -> Result<LatencyReport, BenchError> {
    let (cluster, directory) = start_cluster(work)?;
    let leader = cluster.wait_for_leader();
    // A read is served once the leader's first entry is committed.
    leader.read("").wait()?;

    // A cluster of one has no follower, so its leader is measured twice.
    let follower = cluster
        .servers()
        .iter()
        .find(|server| server.id() != leader.id())
        .unwrap_or(leader);
    while follower.status()?.leader.is_none() {
        thread::sleep(LEADER_CHECK_INTERVAL);
    }

    // Measure at least one round, so that there is a median.
    let mut at_leader = RequestLatencies::default();
    let mut at_follower = RequestLatencies::default();
    let started = Instant::now();
    let round_limit = work.proposals.unwrap_or(u64::MAX);
    let mut round = 0;
    while round == 0 || (round < round_limit && started.elapsed() < work.duration) {
        time_proposal_and_read(leader, round, work.payload, &mut at_leader)?;
        time_proposal_and_read(follower, round, work.payload, &mut at_follower)?;
        round += 1;
    }

    cluster.shutdown();
    drop(directory);
    Ok(LatencyReport::new(work, at_leader, at_follower))
}

/// Sends one command and then one read to `server`, and records the latency of each.
fn time_proposal_and_read(
    server: &Server,
    command_number: u64,
    command_size: usize,
    latencies: &mut RequestLatencies,
) -> Result<(), BenchError> {
    let proposal_start = Instant::now();
    server
        .propose_command(build_command(command_number, command_size))
        .wait()?;
    latencies.proposals.push(proposal_start.elapsed());

    let read_start = Instant::now();
    server.read("").wait()?;
    latencies.reads.push(read_start.elapsed());
    Ok(())
}

/// Starts the servers. If their logs are in files, also returns the temporary directory, which must
/// outlive the cluster.
fn start_cluster(work: &Workload) -> Result<(Cluster, Option<TempDir>), BenchError> {
    let directory = match &work.storage {
        Storage::Memory => None,
        Storage::Files(parent) => Some(tempfile::tempdir_in(parent)?),
    };

    let network = LocalNetwork::new();
    let cluster = Cluster::start(work.nodes, |options, begin| {
        let address = options.address.clone();
        let machine = Digest::default();
        let data_directory = directory
            .as_ref()
            .map(|directory| directory.path().join(address.text()));
        let connect = |mailbox: Mailbox| {
            network.connect(address, mailbox.clone());
            TransportKind::new(work.wire, &network, mailbox)
        };
        match data_directory {
            None => Server::start_in_memory(&options, begin, machine, connect),
            Some(path) => Server::start(&options, begin, &path, machine, connect),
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

/// A client that keeps [`Workload::inflight`] commands in flight.
struct LoadClient<'a> {
    work: &'a Workload,
    stream: Stream,
    /// When each unanswered command was sent. Answers arrive in the same order.
    send_times: VecDeque<Instant>,
}

impl LoadClient<'_> {
    /// Sends commands until `meter` allows no more, and waits for all answers. Returns the meter
    /// with the latencies.
    fn generate_load(&mut self, mut meter: LatencyMeter) -> Result<LatencyMeter, BenchError> {
        loop {
            let now = Instant::now();
            let free_slots = self.work.inflight - self.send_times.len() as u64;
            let count = meter.reserve_commands(free_slots, now);
            self.send_commands(count, now);

            if self.send_times.is_empty() {
                return Ok(meter);
            }
            self.receive_answers(&mut meter)?;
        }
    }

    fn send_commands(&mut self, count: u64, now: Instant) {
        let first = self.stream.next_token();
        let commands = (first..first + count).map(|number| build_command(number, self.work.payload));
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
        self.send_times.extend((0..count).map(|_| now));
    }

    /// Waits for at least one answer, and records the latencies of all that have arrived.
    fn receive_answers(&mut self, meter: &mut LatencyMeter) -> Result<(), BenchError> {
        let first_answers = self.stream.wait(ANSWER_TIMEOUT);
        if first_answers.is_empty() {
            return Err(BenchError::LeaderLost);
        }

        let further_answers = self.stream.answers().try_iter().flatten();
        let mut answer_count = 0;
        for answer in first_answers.into_iter().chain(further_answers) {
            // Commands fail only if the leader changes.
            if !matches!(answer.end, ClientAnswer::Done { .. }) {
                return Err(BenchError::LeaderLost);
            }
            answer_count += 1;
        }

        let now = Instant::now();
        for send_time in self.send_times.drain(..answer_count) {
            meter.record_latency(1, send_time, now);
        }
        Ok(())
    }
}

/// Checks that all state machines have the same state.
fn check_machines_agree(servers: &[Server]) -> Result<(), BenchError> {
    let Some((first_server, other_servers)) = servers.split_first() else {
        return Ok(());
    };

    let expected_state = first_server.read("").wait()?.answer;
    for server in other_servers {
        let state = server.read("").wait()?.answer;
        if state != expected_state {
            return Err(BenchError::Differing);
        }
    }
    Ok(())
}
