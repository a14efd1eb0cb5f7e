//! A `Typed` state machine never loses a write silently, whatever its types are and however they change.

mod attributes;
mod batches;
mod caches;
mod changes;
mod copies;
mod encoding;
mod equality;
mod failures;
mod handle;
mod new_fields;
mod order;
mod ordinary;
mod shapes;
mod tcp_cluster;
mod time;
mod upgrade;
pub(crate) mod warnings;

use std::path::Path;
use std::time::Duration;

use raft_consensus::types::LogIndex;
use raft_server::machine::{EncodingError, KeyValue, Machine, StateMachine, Typed};
use raft_server::{Cluster, Handle, Server, SessionClient};
use serde::{Deserialize, Serialize};

use crate::common::steady;

/// Adds up commands of one version.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(bound = "")]
struct Sum<C> {
    total: u64,
    #[serde(skip)]
    version: std::marker::PhantomData<C>,
}

trait Version: encoding::Value + Default {
    fn amount(self) -> u64;
}

impl<C: Version> Machine for Sum<C> {
    type Command = C;
    type Answer = u64;

    fn apply(&mut self, command: C) -> u64 {
        self.total += command.amount();
        self.total
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Old {
    add: u64,
}

/// It can't read the commands of [`Old`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Careless {
    add: u64,
    tip: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Careful {
    add: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    tip: Option<u64>,
    /// Older versions get this field, but it is never set.
    #[serde(default)]
    memo: Option<String>,
}

impl Version for Old {
    fn amount(self) -> u64 {
        self.add
    }
}

impl Version for Careless {
    fn amount(self) -> u64 {
        self.add + self.tip
    }
}

impl Version for Careful {
    fn amount(self) -> u64 {
        self.add + self.tip.unwrap_or(0)
    }
}

fn client_of(cluster: &Cluster) -> SessionClient {
    let servers = cluster.servers().iter().map(Server::client).collect();
    SessionClient::new(servers, Duration::from_secs(60))
}

/// A busy computer can need more than the usual time.
fn handle_of<T: Machine>(server: &Server) -> Handle<T> {
    server.handle().unwrap().with_timeout(Duration::from_secs(60))
}

/// Writes a log as 0.1.5 did, which took any bytes. Returns the index of each command.
fn write_log(folder: &Path, commands: &[&'static str]) -> Vec<LogIndex> {
    let cluster = steady::in_directory(1, folder, KeyValue::default);
    let leader = cluster.wait_for_leader();
    let write = |command: &&'static str| leader.propose_command(*command).wait().unwrap().index;
    commands.iter().map(write).collect()
}

fn total_after_restart<C: Version>(
    folder: &Path,
    machine: impl Fn() -> Typed<Sum<C>>,
) -> Result<u64, String> {
    let cluster = steady::in_directory(1, folder, machine);
    let total = handle_of::<Sum<C>>(&cluster.servers()[0]).read(|sum| sum.total);
    total.wait().map_err(|error| error.to_string())
}

#[test]
fn a_server_stops_before_a_command_of_another_type_and_loses_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let entries = write_log(folder.path(), &["(add:1)", "(add:100)"]);

    let reason = total_after_restart::<Careless>(folder.path(), Typed::default).unwrap_err();
    for part in [
        &format!("entry {}", entries[0]),
        "(add:1)",
        "`tip`",
        "serde(default)",
    ] {
        assert!(reason.contains(part), "{part}: {reason}");
    }

    assert_eq!(
        total_after_restart::<Careful>(folder.path(), Typed::default),
        Ok(101)
    );
}

#[test]
fn only_a_named_entry_is_skipped() {
    let folder = tempfile::tempdir().unwrap();
    let entries = write_log(
        folder.path(),
        &["(add:1)", "nonsense", "(add:10)", "more", "(add:100)"],
    );
    let total_without = |skipped: &[LogIndex]| {
        let machine = || skipped.iter().copied().fold(Typed::default(), Typed::skipping);
        total_after_restart::<Old>(folder.path(), machine)
    };

    let reason = total_without(&entries[1..2]).unwrap_err();
    assert!(
        reason.contains(&format!("skipping(LogIndex::new({}))", entries[3])),
        "{reason}"
    );
    assert_eq!(total_without(&entries), Ok(111));
}

#[test]
#[should_panic(expected = "its command is `nonsense`")]
fn the_wait_for_a_leader_ends_if_the_servers_have_stopped() {
    let folder = tempfile::tempdir().unwrap();
    write_log(folder.path(), &["nonsense"]);
    let cluster = steady::in_directory(1, folder.path(), Typed::<Sum<Old>>::default);
    cluster.servers()[0]
        .watch()
        .wait_for(|_| false, Duration::from_secs(30));
    cluster.wait_for_leader();
}

#[test]
fn a_field_that_the_type_lacks_is_not_dropped() {
    let mut machine = Typed::<Sum<Old>>::default();
    let error = machine
        .try_apply(LogIndex::new(2), b"(add:1,tip:Some(100))")
        .unwrap_err();
    assert!(error.to_string().contains("`tip`"), "{error}");

    let error = machine.restore(&mut &b"(total:1,tips:100)"[..]).unwrap_err();
    assert!(error.to_string().contains("`tips`"), "{error}");

    // Any other value than `None` can differ from the default of its field.
    for value in [
        "None",
        "Some(None)",
        "[None]",
        "(a:None)",
        "0",
        "false",
        "\"\"",
        "[]",
        "()",
        "Nothing",
    ] {
        let applied = machine.try_apply(LogIndex::new(2), format!("(tip:{value},add:1)").as_bytes());
        let restored = machine.restore(&mut format!("(total:1,tips:{value})").as_bytes());
        assert_eq!(
            [applied.is_ok(), restored.is_ok()],
            [value == "None"; 2],
            "{value}"
        );
    }
}

#[test]
fn the_careful_version_follows_the_manual() {
    let (_, section) = include_str!("../../../docs/LIBRARY.md")
        .split_once("### Change your types")
        .unwrap();
    let recipe = section
        .split("```")
        .nth(1)
        .unwrap()
        .strip_prefix("rust,ignore")
        .unwrap();
    let words = |text: &str| text.split_whitespace().collect::<String>();

    assert!(recipe.contains("#[serde("), "{recipe}");
    for tested in [
        include_str!("typed.rs"),
        include_str!("../src/engine/simulation/machine.rs"),
    ] {
        assert!(words(tested).contains(&words(recipe)), "{recipe}");
    }
}

#[test]
fn other_bytes_are_refused_and_never_stop_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = steady::in_directory(3, folder.path(), Typed::<Sum<Old>>::default);
    let mut client = client_of(&cluster);
    let sum = cluster.servers()[0].handle::<Sum<Old>>().unwrap();
    assert_eq!(sum.execute(Old { add: 1 }).wait().unwrap(), 1);

    let long = "(".repeat(100_000);
    for bytes in ["", "nonsense", "(add:1,tip:2)", &long, &format!("!{long}")].map(str::to_owned) {
        let mut answers = vec![client.propose(bytes.clone()).unwrap().answer];
        for server in cluster.servers() {
            answers.push(server.propose_command(bytes.clone()).wait().unwrap().answer);
        }
        for answer in answers {
            let decoded = Typed::<Sum<Old>>::decode(&answer);
            assert!(matches!(decoded, Err(EncodingError::Refused(_))), "{decoded:?}");
        }
    }
    let logged = cluster.wait_for_leader().status().unwrap().log_weight;
    assert!(logged < long.len() as u64, "the log has {logged} bytes");
    cluster.shutdown();

    let cluster = steady::in_directory(3, folder.path(), Typed::<Sum<Old>>::default);
    let sum = cluster.servers()[0].handle::<Sum<Old>>().unwrap();
    assert_eq!(sum.read(|state| state.total).wait().unwrap(), 1);
}
