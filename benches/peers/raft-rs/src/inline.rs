//! raft-rs with no threads: N RawNodes in one loop, messages delivered by
//! direct calls. Proposes windows of `--inflight`, runs each to quiescence.
//! `--mode ticks` measures an idle cluster in simulated time instead.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use peers_common::{Args, Hist, Outcome, Storage, Wal, payload, report_extra};
use raft::eraftpb::Message;
use raftrs_shared::{Knobs, Lean, Mem, Node, Store};

struct Cluster<S: Store> {
    nodes: Vec<Node<S>>,
    boxes: Vec<VecDeque<Message>>,
    leader_applied: u64,
    delivered: u64,
}

impl<S: Store> Cluster<S> {
    fn new(a: &Args, k: &Knobs) -> Cluster<S> {
        let nodes = (1..=a.nodes as u64)
            .map(|id| {
                let wal = (a.storage == Storage::File)
                    .then(|| Wal::create(&a.dir, &format!("inline-{id}"), None).unwrap());
                Node::new(id, a.nodes, k, wal)
            })
            .collect();
        let mut c = Cluster {
            nodes,
            boxes: vec![VecDeque::new(); a.nodes],
            leader_applied: 0,
            delivered: 0,
        };
        c.nodes[0].raw.campaign().unwrap();
        c.run();
        assert_eq!(c.nodes[0].raw.raft.state, raft::StateRole::Leader);
        c
    }

    /// Until nothing is left to deliver: every node steps all it has received,
    /// then handles its Ready.
    fn run(&mut self) {
        loop {
            let mut any = false;
            for i in 0..self.nodes.len() {
                let mut inbox = std::mem::take(&mut self.boxes[i]);
                let node = &mut self.nodes[i];
                if inbox.is_empty() && !node.raw.has_ready() {
                    continue;
                }
                any = true;
                self.delivered += inbox.len() as u64;
                for m in inbox.drain(..) {
                    let _ = node.raw.step(m);
                }
                self.boxes[i] = inbox;
                let boxes = &mut self.boxes;
                let la = &mut self.leader_applied;
                node.handle_readies(
                    |m| boxes[m.to as usize - 1].push_back(m),
                    |_| *la += (i == 0) as u64,
                );
            }
            if !any {
                return;
            }
        }
    }

    fn check(&self) {
        for n in &self.nodes {
            assert_eq!(n.digest, self.nodes[0].digest, "state machines differ");
            assert_eq!(n.snapshots, 0);
        }
    }
}

fn throughput<S: Store>(a: &Args, variant: &str) {
    let k = Knobs::from_args(a);
    let many = a.opt("propose", "many") == "many";
    let mut c: Cluster<S> = Cluster::new(a, &k);
    let mut next = 0u64;
    let mut phase = |limit: u64, max: Option<Duration>| {
        let mut hist = Hist::default();
        let mut n = 0u64;
        let start = Instant::now();
        let mut t = start;
        while n < limit && max.is_none_or(|m| t - start < m) {
            let w = (a.inflight as u64).min(limit - n);
            if many {
                c.nodes[0].propose_many((0..w).map(|i| payload(next + i, a.payload)));
            } else {
                for i in 0..w {
                    c.nodes[0].propose_one(payload(next + i, a.payload));
                }
            }
            next += w;
            n += w;
            c.run();
            assert_eq!(c.leader_applied, next);
            let now = Instant::now();
            hist.record(now - t);
            t = now;
        }
        Outcome {
            proposals: n,
            elapsed: start.elapsed(),
            hist,
        }
    };
    let (n, t) = a.warmup();
    phase(n, Some(t));
    let o = phase(a.limit(), a.deadline());
    c.check();
    report_extra(
        "raft-rs-inline",
        &format!("{variant};{}", if many { "many" } else { "one" }),
        a,
        &o,
        "",
    );
}

fn ticks<S: Store>(a: &Args, variant: &str) {
    let k = Knobs::from_args(a);
    let tick_ms = a.opt_u64("tick-ms", 100);
    let mut c: Cluster<S> = Cluster::new(a, &k);
    let limit = a.deadline().unwrap_or(Duration::from_secs(3));
    let before = c.delivered;
    let start = Instant::now();
    let mut n = 0u64;
    while !n.is_multiple_of(1024) || start.elapsed() < limit {
        for node in &mut c.nodes {
            node.raw.tick();
        }
        c.run();
        n += 1;
    }
    let secs = start.elapsed().as_secs_f64();
    assert_eq!(c.nodes[0].raw.raft.term, 1, "there was another election");
    println!(
        "{{\"peer\":\"raft-rs-ticks\",\"nodes\":{},\"variant\":\"{variant};tick={tick_ms}ms;hb={};el={}\",\"ticks\":{n},\"seconds\":{secs:.3},\"ticks_per_s\":{:.0},\"messages_per_s\":{:.0},\"sim_s_per_wall_s\":{:.0},\"alloc\":\"{}\"}}",
        a.nodes,
        k.heartbeat_tick,
        k.election_tick,
        n as f64 / secs,
        (c.delivered - before) as f64 / secs,
        n as f64 * tick_ms as f64 / 1000.0 / secs,
        peers_common::ALLOC,
    );
}

fn main() {
    let a = Args::parse();
    let store = a.opt("store", "lean");
    match (a.opt("mode", "throughput").as_str(), store.as_str()) {
        ("throughput", "lean") => throughput::<Lean>(&a, &store),
        ("throughput", "memstorage") => throughput::<Mem>(&a, &store),
        ("ticks", "lean") => ticks::<Lean>(&a, &store),
        ("ticks", "memstorage") => ticks::<Mem>(&a, &store),
        _ => peers_common::die("--mode throughput|ticks --store lean|memstorage"),
    }
}
