//! The folders of a `TcpCluster` whose state machine uses the cluster's time.
//!
//! `a705a8cf/programs/handle.rs` wrote the sample. With the argument `cluster`, that program prints
//! the text in `prints`.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;

use raft_play::{Context, Machine, TcpCluster, Typed};
use serde::{Deserialize, Serialize};

use crate::common::stored::{stored, unpacked};

/// The folders contain these addresses.
const ADDRESSES: [&str; 3] = ["127.0.0.1:21901", "127.0.0.1:21902", "127.0.0.1:21903"];

/// The state machine of `tests/released/a705a8cf/programs/handle.rs`, whose items are private.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Holds {
    open: BTreeMap<String, Hold>,
    expired: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Hold {
    token: u64,
    until: Duration,
}

#[derive(PartialEq, Serialize, Deserialize)]
enum Command {
    Hold { name: String, seconds: u64 },
}

impl Machine for Holds {
    type Command = Command;
    type Answer = u64;

    const USES_TIME: bool = true;

    fn apply_with(&mut self, command: Command, context: &Context<Self>) -> u64 {
        let Command::Hold { name, seconds } = command;
        let token = context.index().number();
        let until = context.time() + Duration::from_secs(seconds);
        self.open.insert(name, Hold { token, until });
        token
    }

    fn advance_time(&mut self, context: &Context<Self>) {
        self.open.retain(|name, hold| {
            let is_over = hold.until <= context.time();
            if is_over {
                self.expired.push(name.clone());
            }
            !is_over
        });
    }
}

fn summary(state: &Holds) -> String {
    let mut open = String::new();
    for (name, hold) in &state.open {
        write!(open, "{name} {} until {}, ", hold.token, hold.until.as_millis()).unwrap();
    }
    format!("{open}expired {}", state.expired.join(" "))
}

#[test]
fn each_server_keeps_its_tokens_and_deadlines() {
    let (file, expected) = stored("library-dirs", "tar.gz")
        .find(|(file, _)| file.ends_with("handle.tar.gz"))
        .unwrap();
    let folder = unpacked(file);
    let cluster = TcpCluster::new(ADDRESSES, folder.path().join("cluster"));
    let servers = [1, 2, 3].map(|number| cluster.start(number, Typed::<Holds>::default()).unwrap());

    for server in &servers {
        let holds = server.handle::<Holds>().unwrap();
        let found = holds.with_timeout(Duration::from_secs(60)).read(summary).wait();
        assert_eq!(found.unwrap(), expected["prints"]);
    }
}
