//! Measures encoding and decoding of messages: `cargo bench --bench wire`.
//!
//! Only messages that a server has released can be encoded. So the benchmark elects a leader, which
//! proposes batches of 64 entries.

use std::hint::black_box;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use divan::Bencher;
use raft_consensus::durable::{Driver, Inbound, Outbound};
use raft_consensus::memory::MemoryStore;
use raft_consensus::types::{
    AppendEntriesResponse, ClientRequest, ClusterId, Configuration, Entries, Envelope, Incarnation,
    LocalTime, LogIndex, Message, NodeId, ProposalId, RequestVoteResponse,
};
use raft_consensus::{
    Input, Limits as CoreLimits, Log, NoopObserver, Output, Protections, Raft, RuleSet, Settings, State,
};
use raft_server::wire::{Decoder, Encoder, Hello, Limits, PROTOCOL_VERSION, Versions};

const LEADER: NodeId = NodeId::new(1);
const FOLLOWER: NodeId = NodeId::new(2);
const CLUSTER: ClusterId = ClusterId::new(7);

/// Number of different batches per round.
///
/// This is more than the encoder remembers, so that it must encode each batch again. It is few
/// enough for the processor's cache, because a server sends batches right after creating them.
const BATCHES: usize = 32;
/// Number of entries per batch.
const ENTRIES: usize = 64;
const COMMAND_BYTES: usize = 16;
/// The leader of three servers. The benchmark plays one of the followers.
struct Leader {
    raft: Raft,
    driver: Driver<MemoryStore>,
    out: Output,
}

impl Leader {
    fn elected() -> Self {
        let settings = Settings {
            id: LEADER,
            incarnation: Incarnation::new(1),
            started: LocalTime::default(),
            election_timeout: Duration::from_millis(150),
            protections: Protections::default(),
            auto_promote: false,
            reroute: false,
            drift_ppm: 0,
            limits: CoreLimits {
                entries_per_request: ENTRIES,
                ..CoreLimits::default()
            },
            rules: RuleSet::sound(),
        };
        let voters = Configuration::of_voters((1..=3).map(NodeId::new));
        let log = Log::of(Arc::new(voters), Entries::empty(LogIndex::new(1)));
        let state = State::recovered(raft_consensus::durable::Metadata::default(), log, None);
        let (driver, _) = Driver::new(MemoryStore, LEADER, Incarnation::new(1));
        let mut leader = Self {
            raft: Raft::start(settings, state).expect("the state is valid"),
            driver,
            out: Output::default(),
        };
        leader.process([Input::ElectionTimeout]);
        let term = leader.raft.state().persistent.metadata.term;
        let vote = Message::RequestVoteResponse(RequestVoteResponse::Granted);
        let first = leader.process([receive(term, vote)]);
        leader.acknowledge(&first);
        assert!(leader.raft.is_leader(), "two of three votes are a majority");
        leader
    }

    /// Processes inputs, syncs, and returns the messages to the follower.
    fn process(&mut self, inputs: impl IntoIterator<Item = Input>) -> Vec<Outbound<Envelope>> {
        for input in inputs {
            self.raft.absorb(LocalTime::default(), input, &mut NoopObserver);
        }
        self.raft.flush(&mut self.out);
        if let Some(write) = self.out.write.take() {
            let pending = self.driver.begin(&write).expect("memory does not fail");
            let proof = self
                .driver
                .complete(pending.sync())
                .expect("memory does not fail");
            if let Some(proof) = proof {
                self.raft
                    .absorb(LocalTime::default(), Input::Durable(proof), &mut NoopObserver);
            }
        }
        let proof = self.driver.proof();
        let released = self
            .out
            .messages
            .drain(..)
            .filter_map(|held| held.release(&proof).ok());
        released
            .filter(|outbound| outbound.get().to == FOLLOWER)
            .collect()
    }

    /// Responds for the follower that it has stored all entries.
    fn acknowledge(&mut self, sent: &[Outbound<Envelope>]) {
        for outbound in sent {
            if let Message::AppendEntries(request) = &outbound.get().message {
                let reply = AppendEntriesResponse::Matched {
                    through: request.last_index(),
                    round: request.round,
                };
                self.process([receive(
                    outbound.get().term,
                    Message::AppendEntriesResponse(reply),
                )]);
            }
        }
    }

    /// Returns a request with [`ENTRIES`] entries. `command_bytes` returns the size of each
    /// command.
    fn batch(&mut self, number: usize, command_bytes: fn(usize) -> usize) -> Outbound<Envelope> {
        let proposals = (0..ENTRIES).map(|place| {
            let id = (number * ENTRIES + place) as u64;
            Input::Request {
                id: ProposalId::new(id),
                request: ClientRequest::Propose(Bytes::from(vec![7; command_bytes(place)])),
            }
        });
        let sent = self.process(proposals.collect::<Vec<_>>());
        self.acknowledge(&sent);
        let mut batches = sent.into_iter().filter(|outbound| {
            matches!(&outbound.get().message, Message::AppendEntries(request) if request.entries.len() == ENTRIES)
        });
        batches.next().expect("one request contains all entries")
    }
}

fn receive(term: raft_consensus::types::Term, message: Message) -> Input {
    Input::Receive(Inbound::received(Envelope {
        from: FOLLOWER,
        to: LEADER,
        term,
        message,
    }))
}

/// Decodes a stream of bytes and returns the number of messages.
fn decode_all(hello: &Bytes, chunks: &[Bytes]) -> usize {
    let mut decoder = Decoder::new(CLUSTER, FOLLOWER, Limits::default());
    decoder.feed(hello.clone());
    let mut messages = 0;
    for chunk in chunks {
        decoder.feed(chunk.clone());
        while let Some(message) = decoder.next_message().expect("the bytes are valid") {
            black_box(message.get());
            messages += 1;
        }
    }
    messages
}

fn hello() -> Bytes {
    let hello = Hello {
        version: PROTOCOL_VERSION,
        supported: Versions::SUPPORTED,
        cluster: CLUSTER,
        from: LEADER,
        incarnation: Incarnation::new(1),
        to: FOLLOWER,
    };
    hello.encode()
}

const FITS: &str = "the frame is smaller than the limit";

/// Returns batches whose commands have the same length, or three different lengths.
fn batches(is_uneven: bool) -> Vec<Outbound<Envelope>> {
    let bytes: fn(usize) -> usize = if is_uneven {
        |place| COMMAND_BYTES - 1 + place % 3
    } else {
        |_| COMMAND_BYTES
    };
    let mut leader = Leader::elected();
    (0..BATCHES).map(|number| leader.batch(number, bytes)).collect()
}

fn heartbeat() -> Outbound<Envelope> {
    Leader::elected().process([Input::HeartbeatTimeout]).remove(0)
}

/// The arguments are the number of followers, and whether the commands have different lengths.
#[divan::bench(args = [(1, false), (1, true), (4, false), (4, true)])]
fn encode_entries(bencher: Bencher, (followers, is_uneven): (usize, bool)) {
    let batches = batches(is_uneven);
    let mut encoder = Encoder::new(LEADER, Limits::default());
    bencher.counter(BATCHES * ENTRIES).bench_local(|| {
        for batch in &batches {
            for _ in 0..followers {
                black_box(encoder.encode(batch).expect(FITS));
            }
        }
    });
}

/// The arguments are the bytes of a chunk, and whether the commands have different lengths.
#[divan::bench(args = [(16 << 10, false), (16 << 10, true), (1 << 20, false), (1 << 20, true)])]
fn decode_entries(bencher: Bencher, (chunk_bytes, is_uneven): (usize, bool)) {
    let (mut encoder, mut stream) = (Encoder::new(LEADER, Limits::default()), BytesMut::new());
    for batch in batches(is_uneven) {
        encoder.encode_onto(&batch, &mut stream).expect(FITS);
    }
    let chunks: Vec<_> = stream.chunks(chunk_bytes).map(Bytes::copy_from_slice).collect();
    let hello = hello();
    bencher
        .counter(BATCHES * ENTRIES)
        .bench_local(|| assert_eq!(decode_all(&hello, &chunks), BATCHES));
}

#[divan::bench]
fn encode_a_heartbeat(bencher: Bencher) {
    let (heartbeat, mut chunk) = (heartbeat(), BytesMut::new());
    let mut encoder = Encoder::new(LEADER, Limits::default());
    bencher.bench_local(|| {
        chunk.clear();
        encoder.encode_onto(&heartbeat, &mut chunk).expect(FITS);
    });
}

#[divan::bench]
fn decode_heartbeats(bencher: Bencher) {
    let frame = Encoder::new(LEADER, Limits::default())
        .encode(&heartbeat())
        .expect(FITS);
    let (hello, chunks) = (hello(), [Bytes::from(frame.repeat(BATCHES))]);
    bencher
        .counter(BATCHES)
        .bench_local(|| assert_eq!(decode_all(&hello, &chunks), BATCHES));
}

fn main() {
    divan::main();
}
