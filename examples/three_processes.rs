//! Your own state machine on real servers, with TCP and a folder for each.
//!
//! Run `cargo run --example three_processes -- 1 --found` in one terminal, and the same with 2 and 3 in two
//! others. Then type a number in any of them. The servers keep their data in `data-1`, `data-2` and `data-3`.
//! Leave out `--found` when you start one again.

use std::error::Error;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use raft_play::machine::{Machine, Typed};
use raft_play::server::{Begin, BeginError, Server, ServerError, ServerOptions, SessionClient, TcpLinks};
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

/// Starts a server. Only the user can say that the cluster is new. A missing folder does not: a server that
/// has lost its data and founds again can erase committed entries.
pub fn start(arguments: &[&str], home: &Path) -> Result<Server, Box<dyn Error>> {
    let founders = Configuration::of_voters([1, 2, 3].map(NodeId::new));
    let (own, begin) = match arguments {
        [own @ ("1" | "2" | "3")] => (own.parse()?, Begin::Continue),
        [own @ ("1" | "2" | "3"), "--found"] => (own.parse()?, Begin::Found(founders)),
        _ => return Err("name a server: 1, 2 or 3. For a new cluster, add --found".into()),
    };

    let host = |id: u64| format!("127.0.0.1:{}", 7100 + id);
    let address = |id| Address::new(&host(id)).expect("this is an address");
    let mut options = ServerOptions::new(NodeId::new(own), address(own));
    options.peers = (1..=3).map(|id| (NodeId::new(id), address(id))).collect();

    let (folder, links) = (home.join(format!("data-{own}")), TcpLinks::bind(&host(own))?);
    let machine = Typed::<Sum>::default();
    Server::start(&options, begin, &folder, machine, |mailbox| links.open(mailbox)).map_err(explained)
}

/// Gives advice in the words of this program.
fn explained(error: ServerError) -> Box<dyn Error> {
    match error {
        ServerError::Begin {
            source: BeginError::Empty(id),
            ..
        } => format!(
            "{id} has no data. If the whole cluster is new, add --found. If {id} has run before, it must \
             never start again: replace it, as examples/membership.rs does"
        )
        .into(),
        ServerError::Begin {
            source: BeginError::Exists(id),
            ..
        } => format!("{id} has run before. Leave out --found").into(),
        error => error.into(),
    }
}

fn run() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let server = start(&arguments, Path::new("."))?;

    // The server passes requests on to the leader. The client repeats each for up to ten seconds.
    let mut client = SessionClient::new(vec![server.client()], Duration::from_secs(10));
    for line in std::io::stdin().lines() {
        let Ok(number) = line?.trim().parse() else {
            eprintln!("type a whole number");
            continue;
        };
        match client.execute::<Sum>(&number) {
            Ok(sum) => println!("the sum is {sum}"),
            Err(error) => eprintln!("{error}"),
        }
    }
    Ok(server.shutdown()?)
}

fn main() -> ExitCode {
    let result = run().inspect_err(|error| eprintln!("{error}"));
    ExitCode::from(u8::from(result.is_err()))
}
