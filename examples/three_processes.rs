//! Your own state machine on real servers, with TCP and a folder for each.
//!
//! Run `cargo run --example three_processes -- 1` in one terminal, and the same with 2 and 3 in two others.
//! Then type a number in any of them. The servers keep their data in `data-1`, `data-2` and `data-3`.

use std::time::Duration;

use raft_play::machine::{Machine, Typed};
use raft_play::server::{Begin, Server, ServerOptions, SessionClient, TcpLinks};
use raft_play::types::{Address, Configuration, NodeId};

#[derive(Debug, Default, serde::Serialize, serde::Deserialize)]
struct Sum(i64);

impl Machine for Sum {
    type Command = i64;
    type Answer = i64;

    fn apply(&mut self, number: i64) -> i64 {
        self.0 = self.0.saturating_add(number);
        self.0
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let own: u64 = std::env::args()
        .nth(1)
        .ok_or("name a server: 1, 2 or 3")?
        .parse()?;
    let host = |id: u64| format!("127.0.0.1:{}", 7100 + id);
    let address = |id| Address::new(&host(id)).expect("this is an address");
    let mut options = ServerOptions::new(NodeId::new(own), address(own));
    options.peers = (1..=3).map(|id| (NodeId::new(id), address(id))).collect();

    let folder = std::path::PathBuf::from(format!("data-{own}"));
    let founders = Configuration::of_voters([1, 2, 3].map(NodeId::new));
    let begin = if folder.exists() {
        Begin::Continue
    } else {
        Begin::Found(founders)
    };
    let links = TcpLinks::bind(&host(own))?;
    let server = Server::start(&options, begin, &folder, Typed::<Sum>::default(), |mailbox| {
        links.open(mailbox)
    })?;

    // The server passes requests on to the leader. The client repeats each for up to ten seconds.
    let mut client = SessionClient::new(vec![server.client()], Duration::from_secs(10));
    for line in std::io::stdin().lines() {
        let answer = client.execute::<Sum>(&line?.parse()?)?;
        println!("{answer}, and the state is {:?}", client.state::<Sum>()?);
    }
    Ok(server.shutdown()?)
}
