//! Without `tracing`, a server writes lasting trouble to standard error, once.
//!
//! Each test runs its scenario in a child process, and reads the standard error of that process.

use std::process::Command;
use std::time::Duration;

use raft_server::{Cluster, Machine, Server, Typed};
use serde::{Deserialize, Serialize};

use super::handle_of;

const PATIENCE: Duration = Duration::from_secs(60);

/// This variable is set in the child process.
const IS_CHILD: &str = "RAFT_TEST_IS_CHILD";

/// Runs `scenario` in a child process, and passes the lines that its servers have printed to `check`.
pub(crate) fn check_printed_lines(scenario: fn(), check: fn(&[&str])) {
    if std::env::var_os(IS_CHILD).is_some() {
        return scenario();
    }

    // The test harness gives each thread the name of its test.
    let thread = std::thread::current();
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--nocapture", "--exact", thread.name().unwrap()])
        .env(IS_CHILD, "1")
        .output()
        .unwrap();
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(report.contains("1 passed"), "{report}");

    let printed = String::from_utf8(output.stderr).unwrap();
    let lines = printed.lines().filter(|line| line.starts_with("raft-server: "));
    check(&lines.collect::<Vec<_>>());
}

/// Requests snapshots until `is_done` returns true.
fn take_snapshots_until(server: &Server, is_done: impl Fn() -> bool) {
    let start = std::time::Instant::now();
    while !is_done() {
        assert!(start.elapsed() < PATIENCE, "{:?}", server.health());
        server.take_snapshot();
        std::thread::sleep(Duration::from_millis(5));
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct UserId(u64);

/// RON can't read a newtype inside `tag`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Job {
    Running { by: UserId },
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Jobs(Vec<Job>);

impl Machine for Jobs {
    type Command = u64;
    type Answer = ();

    fn apply(&mut self, user: u64) {
        assert!(user > 0, "there is no such user");
        self.0.push(Job::Running { by: UserId(user) });
    }
}

#[test]
fn prints_failing_snapshots_once() {
    let scenario = || {
        let cluster = Cluster::local(1, Typed::<Jobs>::default).unwrap();
        let server = cluster.wait_for_leader();
        handle_of::<Jobs>(server).execute(7).wait().unwrap();
        take_snapshots_until(server, || server.health().snapshot_failures >= 2);
    };
    check_printed_lines(scenario, |lines| {
        assert_eq!(lines.len(), 1, "{lines:?}");
        assert!(lines[0].starts_with("raft-server: S1: a snapshot has failed"));
        assert!(lines[0].contains("Jobs` can't be decoded"), "{lines:?}");
    });
}

#[test]
fn prints_why_a_server_has_stopped() {
    let scenario = || {
        let cluster = Cluster::local(1, Typed::<Jobs>::default).unwrap();
        cluster.wait_for_leader().propose_command("0").wait().unwrap_err();
    };
    check_printed_lines(scenario, |lines| {
        assert!(lines[0].starts_with("raft-server: S1 has stopped"), "{lines:?}");
        assert!(lines[0].contains("no such user") && lines[0].contains("skipping"));
    });
}
