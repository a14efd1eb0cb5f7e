//! Servers with TCP and synced files, as an engineer would deploy raft-play or openraft.
//!
//! It measures raft-play, or openraft with `--openraft-batches N`. The user of openraft packs the waiting
//! commands into one entry, and has up to N such entries open.
//!
//! | option | effect |
//! |---|---|
//! | `--nodes N`, `--inflight N` | the numbers of servers and of callers |
//! | `--value digits\|json\|list\|bytes\|base64` | the value in each command |
//! | `--reads N` | linearizable reads for each write, on average |
//! | `--pause-us N` | the longest random pause of a caller before a request |
//! | `--at-follower yes`, `--tls yes`, `--snapshots yes` | only for raft-play |

mod load;
mod with_openraft;
mod with_raft_play;

use std::collections::HashMap;
use std::time::{Duration, Instant};

use peers_common::{Args, die, report_extra};
use serde::{Deserialize, Serialize};
use serde_with::As;
use serde_with::base64::Base64;

use crate::load::Load;

const WARM_UP: Duration = Duration::from_millis(500);
/// The longest wait for a leader, and for the followers at the end.
const PATIENCE: Duration = Duration::from_secs(20);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Command {
    Put {
        key: String,
        value: String,
    },
    PutList {
        key: String,
        value: Vec<u8>,
    },
    PutBytes {
        key: String,
        #[serde(with = "serde_bytes")]
        value: Vec<u8>,
    },
    PutBase64 {
        key: String,
        #[serde(with = "As::<Base64>")]
        value: Vec<u8>,
    },
}

/// The state machine of both sides.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Store {
    values: HashMap<String, serde_bytes::ByteBuf>,
    revision: u64,
}

impl Store {
    /// Returns the number of commands so far.
    fn execute(&mut self, command: Command) -> u64 {
        let (key, value) = match command {
            Command::Put { key, value } => (key, value.into_bytes()),
            Command::PutList { key, value }
            | Command::PutBytes { key, value }
            | Command::PutBase64 { key, value } => (key, value),
        };
        self.values.insert(key, value.into());
        self.revision += 1;
        self.revision
    }
}

/// Sends requests to one server, and panics on any error.
trait Caller: Clone + Send + Sync + 'static {
    /// Returns the command's answer.
    fn write(&self, command: Command) -> impl Future<Output = u64> + Send;
    /// The read is linearizable.
    fn read_revision(&self) -> impl Future<Output = u64> + Send;
}

trait Cluster {
    fn caller(&self) -> impl Caller;
    /// Returns the revision of each server. Waits for followers to reach the leader's.
    /// Panics if the leader has changed.
    async fn revisions(&self) -> Vec<u64>;
}

/// Warms up, measures, checks that each server has executed each command once, and prints the result.
async fn measure(name: &str, cluster: impl Cluster, args: &Args) {
    let Some(time) = args.deadline() else {
        die("this driver needs --seconds");
    };
    let (load, caller) = (Load::from_args(args), cluster.caller());
    let warm_up = load.run_callers(&caller, WARM_UP).await;
    let begun = Instant::now();
    let tally = load.run_callers(&caller, time).await;
    let elapsed = begun.elapsed();

    // The answers must be 1, 2, 3 and so on.
    let acknowledged = warm_up.writes + tally.writes;
    assert_eq!(cluster.revisions().await, vec![acknowledged; args.nodes]);
    assert_eq!(
        warm_up.answer_sum + tally.answer_sum,
        acknowledged * (acknowledged + 1) / 2
    );

    report_extra(name, "deployed", args, &tally.into_outcome(elapsed), "");
}

#[tokio::main]
async fn main() {
    let args = Args::parse();
    let folder = tempfile::tempdir_in(&args.dir).unwrap();
    match args.opt_u64("openraft-batches", 0) as usize {
        0 => {
            let servers = with_raft_play::Servers::start(folder.path(), &args).await;
            measure("raft-play-handle", servers, &args).await;
        }
        open_batches => {
            if with_raft_play::OWN_OPTIONS
                .iter()
                .any(|name| args.opt_bool(name, false))
            {
                die("--at-follower, --tls and --snapshots are only for raft-play");
            }
            let servers = with_openraft::Servers::start(folder.path(), args.nodes, open_batches).await;
            measure("openraft", servers, &args).await;
        }
    }

    // The tasks of openraft still run, and would fail while the runtime shuts down.
    drop(folder);
    std::process::exit(0)
}
