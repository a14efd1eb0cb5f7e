//! Load for a running etcd cluster (see etcd-up.sh): `--inflight` tasks, each
//! with one put outstanding, spread over gRPC connections to the leader-first
//! endpoint list. Endpoints: --endpoints or $ETCD_ENDPOINTS, comma separated.
//! With `--http HOST:PORT`, the same load goes to a server of raft-play instead.

mod target;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::Arc;
use std::time::{Duration, Instant};

use etcd_client::Client;
use peers_common::{payload, report, Args, Hist, Outcome};
use target::Target;

async fn phase(
    a: &Args,
    targets: &mut Vec<Target>,
    next: &Arc<AtomicU64>,
    limit: u64,
    max: Option<Duration>,
) -> Outcome {
    let budget = Arc::new(AtomicU64::new(0));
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
                    let id = next.fetch_add(1, Ordering::Relaxed);
                    kv.put(format!("k{:05}", id % 10_000), payload(id, len))
                        .await
                        .unwrap();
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
    // All load goes to the leader, as a well-tuned client would.
    let mut leader = None;
    for e in &eps {
        let mut c = Client::connect([e], None).await.unwrap();
        let s = c.status().await.unwrap();
        if s.leader() == s.header().unwrap().member_id() {
            leader = Some(e.clone());
        }
    }
    let leader = leader.expect("no leader");
    let mut clients = vec![];
    for _ in 0..a.opt_u64("conns", 8).min(a.inflight as u64) {
        clients.push(Client::connect([&leader], None).await.unwrap());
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
