//! One raft-rs node: RawNode + storage + optional WAL + a digest state machine,
//! with the Ready/advance loop the crate's documentation recommends.

use std::collections::VecDeque;

use peers_common::{Digest, Wal};
use protobuf::Message as _;
use raft::eraftpb::{ConfState, Entry, EntryType, HardState, Message, MessageType, Snapshot};
use raft::storage::{GetEntriesContext, MemStorage, RaftState};
use raft::{Config, RawNode, Storage, StorageError};

/// The operations that a node needs besides `raft::Storage`.
pub trait Store: Storage {
    fn with_voters(voters: Vec<u64>) -> Self;
    fn append(&mut self, ents: Vec<Entry>);
    fn hard_state(&mut self, hs: HardState);
    fn commit(&mut self, index: u64);
    fn apply_snapshot(&mut self, s: Snapshot);
    fn compact(&mut self, to: u64);
    fn entry_count(&self) -> usize;
}

/// The crate's own MemStorage (RwLock around a Vec).
pub struct Mem(MemStorage);

impl Storage for Mem {
    fn initial_state(&self) -> raft::Result<RaftState> {
        self.0.initial_state()
    }
    fn entries(
        &self,
        lo: u64,
        hi: u64,
        max: impl Into<Option<u64>>,
        c: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        self.0.entries(lo, hi, max, c)
    }
    fn term(&self, idx: u64) -> raft::Result<u64> {
        self.0.term(idx)
    }
    fn first_index(&self) -> raft::Result<u64> {
        self.0.first_index()
    }
    fn last_index(&self) -> raft::Result<u64> {
        self.0.last_index()
    }
    fn snapshot(&self, request_index: u64, to: u64) -> raft::Result<Snapshot> {
        self.0.snapshot(request_index, to)
    }
}

impl Store for Mem {
    fn with_voters(voters: Vec<u64>) -> Self {
        Mem(MemStorage::new_with_conf_state((voters, vec![])))
    }
    fn append(&mut self, ents: Vec<Entry>) {
        self.0.wl().append(&ents).unwrap();
    }
    fn hard_state(&mut self, hs: HardState) {
        self.0.wl().set_hardstate(hs);
    }
    fn commit(&mut self, index: u64) {
        self.0.wl().mut_hard_state().set_commit(index);
    }
    fn apply_snapshot(&mut self, s: Snapshot) {
        self.0.wl().apply_snapshot(s).unwrap();
    }
    fn compact(&mut self, to: u64) {
        self.0.wl().compact(to).unwrap();
    }
    fn entry_count(&self) -> usize {
        (self.0.last_index().unwrap() + 1 - self.0.first_index().unwrap()) as usize
    }
}

/// A leaner in-memory storage: no lock, a VecDeque, entries moved in.
pub struct Lean {
    hs: HardState,
    cs: ConfState,
    snap: (u64, u64),
    first: u64,
    ents: VecDeque<Entry>,
}

impl Storage for Lean {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState {
            hard_state: self.hs.clone(),
            conf_state: self.cs.clone(),
        })
    }
    fn entries(
        &self,
        lo: u64,
        hi: u64,
        max: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if lo < self.first {
            return Err(StorageError::Compacted.into());
        }
        let (a, b) = ((lo - self.first) as usize, (hi - self.first) as usize);
        let mut out: Vec<Entry> = self.ents.range(a..b).cloned().collect();
        raft::util::limit_size(&mut out, max.into());
        Ok(out)
    }
    fn term(&self, idx: u64) -> raft::Result<u64> {
        if idx == self.snap.0 {
            return Ok(self.snap.1);
        }
        if idx < self.first {
            return Err(StorageError::Compacted.into());
        }
        match self.ents.get((idx - self.first) as usize) {
            Some(e) => Ok(e.term),
            None => Err(StorageError::Unavailable.into()),
        }
    }
    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.first)
    }
    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.first + self.ents.len() as u64 - 1)
    }
    fn snapshot(&self, _: u64, _: u64) -> raft::Result<Snapshot> {
        panic!("a follower fell behind the compacted log")
    }
}

impl Store for Lean {
    fn with_voters(voters: Vec<u64>) -> Self {
        Lean {
            hs: HardState::default(),
            cs: ConfState::from((voters, vec![])),
            snap: (0, 0),
            first: 1,
            ents: VecDeque::new(),
        }
    }
    fn append(&mut self, ents: Vec<Entry>) {
        let Some(e) = ents.first() else { return };
        assert!(e.index >= self.first);
        self.ents.truncate((e.index - self.first) as usize);
        self.ents.extend(ents);
    }
    fn hard_state(&mut self, hs: HardState) {
        self.hs = hs;
    }
    fn commit(&mut self, index: u64) {
        self.hs.commit = index;
    }
    fn apply_snapshot(&mut self, _: Snapshot) {
        unreachable!()
    }
    fn compact(&mut self, to: u64) {
        if to > self.first {
            self.ents.drain(..(to - self.first) as usize);
            self.first = to;
        }
    }
    fn entry_count(&self) -> usize {
        self.ents.len()
    }
}

#[derive(Clone)]
pub struct Knobs {
    pub max_size_per_msg: u64,
    pub max_inflight_msgs: usize,
    pub batch_append: bool,
    pub skip_bcast_commit: bool,
    pub election_tick: usize,
    pub heartbeat_tick: usize,
    /// Compact the in-memory log once it holds this many entries.
    pub compact_at: usize,
}

impl Knobs {
    pub fn from_args(a: &peers_common::Args) -> Knobs {
        Knobs {
            max_size_per_msg: a.opt_u64("max-size-per-msg", u64::MAX),
            max_inflight_msgs: a.opt_u64("max-inflight-msgs", 1024) as usize,
            batch_append: a.opt_bool("batch-append", true),
            skip_bcast_commit: a.opt_bool("skip-bcast-commit", false),
            election_tick: a.opt_u64("election-tick", 10) as usize,
            heartbeat_tick: a.opt_u64("heartbeat-tick", 1) as usize,
            compact_at: a.opt_u64("compact-at", 8192) as usize,
        }
    }
}

/// A job for the I/O thread of a node, with `--io async`.
pub struct Job {
    pub number: u64,
    pub frames: Vec<u8>,
    pub sync: bool,
    /// To be sent once everything up to and including this job is durable.
    pub msgs: Vec<Message>,
}

pub struct Node<S: Store> {
    pub raw: RawNode<S>,
    pub wal: Option<Wal>,
    pub digest: Digest,
    pub readies: u64,
    pub snapshots: u64,
    compact_at: usize,
}

impl<S: Store> Node<S> {
    pub fn new(id: u64, nodes: usize, k: &Knobs, wal: Option<Wal>) -> Node<S> {
        let cfg = Config {
            id,
            election_tick: k.election_tick,
            heartbeat_tick: k.heartbeat_tick,
            max_size_per_msg: k.max_size_per_msg,
            max_inflight_msgs: k.max_inflight_msgs,
            batch_append: k.batch_append,
            skip_bcast_commit: k.skip_bcast_commit,
            check_quorum: true,
            pre_vote: true,
            ..Default::default()
        };
        let store = S::with_voters((1..=nodes as u64).collect());
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raw = RawNode::new(&cfg, store, &logger).unwrap();
        Node {
            raw,
            wal,
            digest: Digest::default(),
            readies: 0,
            snapshots: 0,
            compact_at: k.compact_at,
        }
    }

    /// Proposes all payloads in one MsgPropose; returns the index of the first.
    pub fn propose_many(&mut self, data: impl Iterator<Item = Vec<u8>>) -> u64 {
        let mut m = Message::default();
        m.set_msg_type(MessageType::MsgPropose);
        m.from = self.raw.raft.id;
        let ents: Vec<Entry> = data
            .map(|d| Entry {
                data: d.into(),
                ..Entry::default()
            })
            .collect();
        let n = ents.len() as u64;
        m.set_entries(ents.into());
        self.raw.step(m).expect("not the leader any more");
        self.raw.raft.raft_log.last_index() + 1 - n
    }

    pub fn propose_one(&mut self, data: Vec<u8>) -> u64 {
        self.raw
            .propose(Vec::new(), data)
            .expect("not the leader any more");
        self.raw.raft.raft_log.last_index()
    }

    /// Handles every Ready there is. `send` gets outbound messages, `applied`
    /// gets the index of each applied normal entry, in order.
    pub fn handle_readies(&mut self, mut send: impl FnMut(Message), mut applied: impl FnMut(u64)) {
        while self.raw.has_ready() {
            self.readies += 1;
            let mut rd = self.raw.ready();
            // The leader's messages may leave before its own disk write.
            for m in rd.take_messages() {
                send(m);
            }
            if !rd.snapshot().is_empty() {
                self.snapshots += 1;
                let s = rd.snapshot().clone();
                self.raw.mut_store().apply_snapshot(s);
            }
            self.apply(rd.take_committed_entries(), &mut applied);
            let sync = rd.must_sync();
            if let Some(wal) = &mut self.wal {
                for e in rd.entries() {
                    wal.frame(|b| e.write_to_vec(b).unwrap());
                }
                if let Some(hs) = rd.hs() {
                    wal.frame(|b| hs.write_to_vec(b).unwrap());
                }
                wal.commit(sync).unwrap();
            }
            let ents = rd.take_entries();
            if !ents.is_empty() {
                self.raw.mut_store().append(ents);
            }
            if let Some(hs) = rd.hs() {
                let hs = hs.clone();
                self.raw.mut_store().hard_state(hs);
            }
            for m in rd.take_persisted_messages() {
                send(m);
            }
            let mut light = self.raw.advance(rd);
            if let Some(c) = light.commit_index() {
                self.raw.mut_store().commit(c);
            }
            for m in light.take_messages() {
                send(m);
            }
            self.apply(light.take_committed_entries(), &mut applied);
            self.raw.advance_apply();
        }
        if self.raw.store().entry_count() >= self.compact_at {
            self.compact();
        }
    }

    /// The same with the crate's asynchronous ready: `io` gets what to persist
    /// and the messages that must wait for it; whoever does the I/O reports back
    /// with `raw.on_persist_ready`.
    pub fn handle_readies_async(
        &mut self,
        mut send: impl FnMut(Message),
        mut applied: impl FnMut(u64),
        mut io: impl FnMut(Job),
    ) {
        while self.raw.has_ready() {
            self.readies += 1;
            let mut rd = self.raw.ready();
            for m in rd.take_messages() {
                send(m);
            }
            assert!(rd.snapshot().is_empty());
            self.apply(rd.take_committed_entries(), &mut applied);
            let mut job = Job {
                number: rd.number(),
                frames: Vec::new(),
                sync: rd.must_sync(),
                msgs: rd.take_persisted_messages(),
            };
            for e in rd.entries() {
                peers_common::frame(&mut job.frames, |b| e.write_to_vec(b).unwrap());
            }
            if let Some(hs) = rd.hs() {
                peers_common::frame(&mut job.frames, |b| hs.write_to_vec(b).unwrap());
            }
            let ents = rd.take_entries();
            if !ents.is_empty() {
                self.raw.mut_store().append(ents);
            }
            if let Some(hs) = rd.hs() {
                let hs = hs.clone();
                self.raw.mut_store().hard_state(hs);
            }
            self.raw.advance_append_async(rd);
            io(job);
            self.raw.advance_apply();
        }
        if self.raw.store().entry_count() >= self.compact_at {
            self.compact();
        }
    }

    fn apply(&mut self, ents: Vec<Entry>, applied: &mut impl FnMut(u64)) {
        for e in ents {
            if e.get_entry_type() == EntryType::EntryNormal && !e.data.is_empty() {
                self.digest.apply(&e.data);
                applied(e.index);
            }
        }
    }

    /// Drops what this node has applied and, on the leader, every follower has.
    fn compact(&mut self) {
        let r = &self.raw.raft;
        let mut to = r.raft_log.applied;
        if r.state == raft::StateRole::Leader {
            for (_, p) in r.prs().iter() {
                to = to.min(p.matched);
            }
        }
        let to = to.saturating_sub(64);
        self.raw.mut_store().compact(to);
    }
}
