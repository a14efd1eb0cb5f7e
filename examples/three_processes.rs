//! Your own state machine on real servers, with TCP and a folder for each.
//!
//! Run `cargo run --example three_processes -- found` once. It creates `data/s1`, `data/s2` and `data/s3`.
//! Then run it with 1, 2 and 3 in three terminals, and type a number in any of them.

use std::error::Error;
use std::process::ExitCode;
use std::time::Duration;

use raft_play::{Machine, TcpCluster, Typed};

#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
struct Sum(i64);

impl Machine for Sum {
    type Command = i64;
    type Answer = i64;

    fn apply(&mut self, number: i64) -> i64 {
        self.0 = self.0.saturating_add(number);
        self.0
    }
}

fn run() -> Result<(), Box<dyn Error>> {
    let cluster = TcpCluster::new(["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"], "data");
    let id = match std::env::args().nth(1).unwrap_or_default().as_str() {
        "found" => return Ok(cluster.found()?),
        id => id.parse().or(Err("type `found`, or the number of a server"))?,
    };
    let server = cluster.start(id, Typed::<Sum>::default())?;
    let sum = server.handle::<Sum>()?;

    // A server can stop by itself, for example after a disk error. The process must not live on without it.
    let watch = server.watch();
    std::thread::Builder::new().spawn(move || {
        watch.wait_for(|_| false, Duration::MAX);
        if let Some(Err(_)) = watch.ended() {
            // The server has already printed the reason.
            std::process::exit(1);
        }
    })?;

    for line in std::io::stdin().lines() {
        let Ok(number) = line?.trim().parse() else {
            eprintln!("type a whole number");
            continue;
        };
        match sum.execute(number).wait() {
            Ok(total) => println!("the sum is {total}"),
            Err(error) => eprintln!("{error}"),
        }
    }
    Ok(server.shutdown()?)
}

fn main() -> ExitCode {
    let result = run().inspect_err(|error| eprintln!("{error}"));
    ExitCode::from(u8::from(result.is_err()))
}
