//! raft-rs, N RawNodes on their own OS threads linked by crossbeam channels,
//! real-time ticks, one closed-loop client thread.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, unbounded};
use peers_common::{Args, Digest, Done, Storage, Wal, drive, payload, report_extra};
use protobuf::Message as _;
use raft::StateRole;
use raft::eraftpb::Message;
use raftrs_shared::{Job, Knobs, Lean, Mem, Node, Store};

enum In {
    Raft(Box<Message>),
    Wire(Vec<u8>),
    Propose(u64, Vec<u8>),
    ProposeBatch(u64, Vec<Vec<u8>>),
    /// The I/O thread made every Ready up to this number durable.
    Persisted(u64),
    Campaign,
    Stop,
}

/// Stats a node thread hands back: digest, readies, fsyncs, WAL bytes.
type Stats = (Digest, u64, u64, u64);

struct Shared {
    /// Applied entries per node, for the final check.
    applied: Vec<AtomicU64>,
    leader: AtomicU64,
}

#[derive(Clone)]
struct Opts {
    k: Knobs,
    wire: bool,
    many: bool,
    batch_client: bool,
    async_io: bool,
    tick: Duration,
    max_batch: usize,
}

struct Thread<S: Store> {
    id: u64,
    node: Node<S>,
    rx: Receiver<In>,
    peers: Vec<Sender<In>>,
    done: Sender<Done>,
    o: Opts,
    sh: Arc<Shared>,
    /// (index, proposal id) not yet applied, on the leader.
    pending: VecDeque<(u64, u64)>,
    /// Payloads taken from the inbox, proposed in one step at its end.
    staged: Vec<(u64, Vec<u8>)>,
}

fn post(peers: &[Sender<In>], m: Message, wire: bool) {
    let to = m.to as usize - 1;
    let _ = peers[to].send(match wire {
        false => In::Raft(Box::new(m)),
        true => In::Wire(m.write_to_bytes().unwrap()),
    });
}

/// Group commit: one write and one fdatasync for all jobs that have queued up.
fn io_thread(mut wal: Wal, rx: Receiver<Job>, peers: Vec<Sender<In>>, me: u64, wire: bool) -> Wal {
    let mut jobs = Vec::new();
    while let Ok(j) = rx.recv() {
        jobs.push(j);
        jobs.extend(rx.try_iter());
        let mut sync = false;
        for j in &jobs {
            wal.raw(&j.frames);
            sync |= j.sync;
        }
        wal.commit(sync).unwrap();
        let mut last = 0;
        for j in jobs.drain(..) {
            last = j.number;
            for m in j.msgs {
                post(&peers, m, wire);
            }
        }
        let _ = peers[me as usize - 1].send(In::Persisted(last));
    }
    wal
}

impl<S: Store> Thread<S> {
    fn take(&mut self, m: In) -> bool {
        match m {
            In::Raft(m) => {
                let _ = self.node.raw.step(*m);
            }
            In::Wire(b) => {
                let m = Message::parse_from_carllerche_bytes(&b.into()).unwrap();
                let _ = self.node.raw.step(m);
            }
            In::Propose(id, data) if self.o.many => self.staged.push((id, data)),
            In::Propose(id, data) => {
                let at = self.node.propose_one(data);
                self.pending.push_back((at, id));
            }
            In::ProposeBatch(first, datas) => {
                self.staged
                    .extend(datas.into_iter().enumerate().map(|(i, d)| (first + i as u64, d)));
            }
            In::Persisted(n) => self.node.raw.on_persist_ready(n),
            In::Campaign => self.node.raw.campaign().unwrap(),
            In::Stop => return false,
        }
        true
    }

    fn run(mut self) -> Stats {
        let io = match self.o.async_io {
            false => None,
            true => self.node.wal.take().map(|wal| {
                let (tx, rx) = unbounded::<Job>();
                let (peers, me, wire) = (self.peers.clone(), self.id, self.o.wire);
                (
                    tx,
                    std::thread::spawn(move || io_thread(wal, rx, peers, me, wire)),
                )
            }),
        };
        let io_tx = io.as_ref().map(|x| x.0.clone());
        let mut next_tick = Instant::now() + self.o.tick;
        loop {
            match self.rx.recv_deadline(next_tick) {
                Ok(m) => {
                    if !self.take(m) {
                        break;
                    }
                    let mut n = 1;
                    let mut stop = false;
                    while n < self.o.max_batch {
                        let Ok(m) = self.rx.try_recv() else { break };
                        n += 1;
                        if !self.take(m) {
                            stop = true;
                            break;
                        }
                    }
                    if stop {
                        break;
                    }
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
            let now = Instant::now();
            while now >= next_tick {
                self.node.raw.tick();
                next_tick += self.o.tick;
            }
            if !self.staged.is_empty() {
                let ids: Vec<u64> = self.staged.iter().map(|s| s.0).collect();
                let first = self.node.propose_many(self.staged.drain(..).map(|s| s.1));
                self.pending
                    .extend(ids.into_iter().enumerate().map(|(i, id)| (first + i as u64, id)));
            }
            let (peers, pending, done, wire) = (&self.peers, &mut self.pending, &self.done, self.o.wire);
            let mut batch: Option<Done> = None;
            let batch_client = self.o.batch_client;
            let send = |m| post(peers, m, wire);
            let applied = |index| {
                if let Some(&(at, id)) = pending.front()
                    && at == index
                {
                    pending.pop_front();
                    if !batch_client {
                        let _ = done.send((id, id));
                    } else if let Some((_, last)) = &mut batch {
                        *last = id;
                    } else {
                        batch = Some((id, id));
                    }
                }
            };
            match &io_tx {
                None => self.node.handle_readies(send, applied),
                Some(tx) => self
                    .node
                    .handle_readies_async(send, applied, |j| tx.send(j).unwrap()),
            }
            if let Some(b) = batch {
                let _ = self.done.send(b);
            }
            self.sh.applied[self.id as usize - 1].store(self.node.digest.count, SeqCst);
            if self.node.raw.raft.state == StateRole::Leader && self.sh.leader.load(SeqCst) != self.id {
                self.sh.leader.store(self.id, SeqCst);
            }
        }
        assert_eq!(self.node.snapshots, 0);
        drop(io_tx);
        if let Some((tx, h)) = io {
            drop(tx);
            self.node.wal = Some(h.join().unwrap());
        }
        let (s, b) = self.node.wal.as_ref().map_or((0, 0), |w| (w.syncs, w.bytes));
        (self.node.digest, self.node.readies, s, b)
    }
}

fn run<S: Store + Send + 'static>(a: &Args, o: &Opts, variant: &str) {
    let n = a.nodes;
    let sh = Arc::new(Shared {
        applied: (0..n).map(|_| AtomicU64::new(0)).collect(),
        leader: AtomicU64::new(0),
    });
    let (txs, rxs): (Vec<_>, Vec<_>) = (0..n).map(|_| unbounded::<In>()).unzip();
    let (done_tx, done_rx) = unbounded::<Done>();
    let prealloc = match a.opt_u64("wal-prealloc-mib", 0) {
        0 => None,
        m => Some(m << 20),
    };
    let handles: Vec<_> = rxs
        .into_iter()
        .enumerate()
        .map(|(i, rx)| {
            let id = i as u64 + 1;
            let wal = (a.storage == Storage::File)
                .then(|| Wal::create(&a.dir, &format!("raftrs-{id}"), prealloc).unwrap());
            let t = Thread::<S> {
                id,
                node: Node::new(id, n, &o.k, wal),
                rx,
                peers: txs.clone(),
                done: done_tx.clone(),
                o: o.clone(),
                sh: sh.clone(),
                pending: VecDeque::new(),
                staged: Vec::new(),
            };
            std::thread::Builder::new()
                .name(format!("node-{id}"))
                .spawn(move || t.run())
                .unwrap()
        })
        .collect();
    txs[0].send(In::Campaign).unwrap();
    while sh.leader.load(SeqCst) == 0 {
        std::thread::sleep(Duration::from_millis(1));
    }
    let leader = &txs[sh.leader.load(SeqCst) as usize - 1];
    let mut submitted = 0;
    let out = drive(
        a,
        |first, count| {
            submitted += count;
            if o.batch_client {
                let v = (first..first + count).map(|id| payload(id, a.payload)).collect();
                leader.send(In::ProposeBatch(first, v)).unwrap();
            } else {
                for id in first..first + count {
                    leader.send(In::Propose(id, payload(id, a.payload))).unwrap();
                }
            }
        },
        &done_rx,
    );
    // Every node must get there too, and to the same state.
    let t = Instant::now();
    while sh.applied.iter().any(|x| x.load(SeqCst) < submitted) {
        assert!(
            t.elapsed() < Duration::from_secs(10),
            "followers did not catch up"
        );
        std::thread::sleep(Duration::from_millis(1));
    }
    for tx in &txs {
        tx.send(In::Stop).unwrap();
    }
    let stats: Vec<Stats> = handles.into_iter().map(|h| h.join().unwrap()).collect();
    assert!(
        stats.iter().all(|s| s.0 == stats[0].0 && s.0.count == submitted),
        "state machines differ"
    );
    let extra = format!(
        ",\"entries_per_leader_ready\":{:.1},\"leader_fsyncs\":{}",
        submitted as f64 / stats[0].1 as f64,
        stats[0].2
    );
    report_extra("raft-rs", variant, a, &out, &extra);
}

fn main() {
    let a = Args::parse();
    let store = a.opt("store", "lean");
    let o = Opts {
        k: Knobs::from_args(&a),
        wire: a.opt("wire", "struct") == "bytes",
        many: a.opt("propose", "many") == "many",
        batch_client: a.opt("client", "single") == "batch",
        async_io: a.opt("io", "sync") == "async",
        tick: Duration::from_millis(a.opt_u64("tick-ms", 100)),
        max_batch: a.opt_u64("max-batch", 4096) as usize,
    };
    let variant = format!(
        "{store};propose={};client={};wire={}{}{}{}",
        if o.many { "many" } else { "one" },
        if o.batch_client { "batch" } else { "single" },
        if o.wire { "bytes" } else { "struct" },
        if o.k.skip_bcast_commit {
            ";skip-bcast-commit"
        } else {
            ""
        },
        if o.async_io { ";io=async" } else { "" },
        match a.opt_u64("wal-prealloc-mib", 0) {
            0 => String::new(),
            m => format!(";prealloc={m}MiB"),
        },
    );
    match store.as_str() {
        "lean" => run::<Lean>(&a, &o, &variant),
        "memstorage" => run::<Mem>(&a, &o, &variant),
        _ => peers_common::die("--store lean|memstorage"),
    }
}
