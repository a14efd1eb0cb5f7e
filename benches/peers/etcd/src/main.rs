//! Load for a running etcd cluster (see etcd-up.sh): `--inflight` tasks, each
//! with one put outstanding, spread over gRPC connections to the leader-first
//! endpoint list. Endpoints: --endpoints or $ETCD_ENDPOINTS, comma separated.
//! With `--http HOST:PORT`, the same load goes to a server of raft-play instead.
//! `--reads N` and `--pause-us N` are as in `deployed`. With `--at-follower yes`, etcd's clients avoid its leader.

mod target;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use etcd_client::Client;
use peers_common::{Args, Hist, Outcome, payload, report};
use target::Target;

async fn phase(
    a: &Args,
    targets: &mut Vec<Target>,
    next: &Arc<AtomicU64>,
    limit: u64,
    max: Option<Duration>,
) -> Outcome {
    let budget = Arc::new(AtomicU64::new(0));
    let reads_per_write = a.opt_u64("reads", 0);
    let pause_max = Duration::from_micros(a.opt_u64("pause-us", 0));
    let start = Instant::now();
    let tasks: Vec<_> = targets
        .drain(..)
        .map(|mut kv| {
            let (next, budget, len) = (next.clone(), budget.clone(), a.payload);
            tokio::spawn(async move {
                let mut h = Hist::default();
                let mut n = 0u64;
                let mut t = Instant::now();
                while max.is_none_or(|m| t - start < m) && budget.fetch_add(1, Ordering::Relaxed) < limit {
                    if !pause_max.is_zero() {
                        tokio::time::sleep(pause_max.mul_f64(fastrand::f64())).await;
                        t = Instant::now();
                    }
                    let id = next.fetch_add(1, Ordering::Relaxed);
                    let key = format!("k{:05}", id % 10_000);
                    if fastrand::u64(0..=reads_per_write) == 0 {
                        kv.put(key, payload(id, len)).await.unwrap();
                    } else {
                        kv.get(key).await.unwrap();
                    }
                    let now = Instant::now();
                    h.record(now - t);
                    t = now;
                    n += 1;
                }
                (n, h, kv)
            })
        })
        .collect();
    let (mut n, mut hist) = (0, Hist::default());
    for t in tasks {
        let (k, h, kv) = t.await.unwrap();
        targets.push(kv);
        n += k;
        hist.merge(&h);
    }
    Outcome {
        proposals: n,
        elapsed: start.elapsed(),
        hist,
    }
}

async fn etcd(a: &Args) -> Vec<Target> {
    let eps = a.opt("endpoints", &std::env::var("ETCD_ENDPOINTS").unwrap_or_default());
    let eps: Vec<String> = eps
        .split(',')
        .filter(|s| !s.is_empty())
        .map(String::from)
        .collect();
    if eps.is_empty() {
        peers_common::die("no --endpoints and no $ETCD_ENDPOINTS");
    }
    // All load goes to one server. A well-tuned client would choose the leader.
    let wants_leader = !a.opt_bool("at-follower", false);
    let mut server = None;
    for e in &eps {
        let mut c = Client::connect([e], None).await.unwrap();
        let s = c.status().await.unwrap();
        let is_leader = s.leader() == s.header().unwrap().member_id();
        if is_leader == wants_leader {
            server = Some(e.clone());
        }
    }
    let server = server.expect("no server has that role");
    let mut clients = vec![];
    for _ in 0..a.opt_u64("conns", 8).min(a.inflight as u64) {
        clients.push(Client::connect([&server], None).await.unwrap());
    }
    let target = |i: usize| Target::Etcd(Box::new(clients[i % clients.len()].kv_client()));
    (0..a.inflight).map(target).collect()
}

async fn run(a: Args) {
    let (name, mut targets) = match a.opt("http", "").as_str() {
        "" => ("etcd", etcd(&a).await),
        address => ("raft-play", Target::http(address, a.inflight).await.unwrap()),
    };
    let next = Arc::new(AtomicU64::new(0));
    let (n, t) = a.warmup();
    phase(&a, &mut targets, &next, n, Some(t)).await;
    let o = phase(&a, &mut targets, &next, a.limit(), a.deadline()).await;
    report(name, name, &a, &o);
}

fn main() {
    let a = Args::parse();
    let rt = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .unwrap();
    rt.block_on(run(a));
}
