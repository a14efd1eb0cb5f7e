//! Three processes go through a rolling upgrade that changes the type of a command.

use std::io::{BufRead, BufReader, Lines, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use raft_consensus::types::{Address, Configuration, NodeId};
use raft_server::machine::Typed;
use raft_server::{Begin, Mailbox, Server, ServerOptions, TcpLinks};

use super::{Careful, Careless, Old, Sum, Version, handle_of};
use crate::common::ports::free_address;
use crate::common::steady;

/// Precedes each answer of a process, because the test harness prints, too.
const MARK: &str = "answer: ";

/// Answers one request in each line: `total`, `elect`, `lead`, or a command in RON.
fn serve<C: Version>(id: NodeId, begin: Begin, hosts: &[&str]) {
    let peers = (1..)
        .map(NodeId::new)
        .zip(hosts.iter().map(|host| Address::new(host).unwrap()));
    let (_, own) = peers.clone().find(|(peer, _)| *peer == id).unwrap();
    let links = TcpLinks::bind(own.text()).unwrap();
    let mut options = ServerOptions::new(id, own);
    options.peers = peers.collect();
    options.election_timeout = steady::ELECTION_TIMEOUT;
    options.heartbeat_interval = Duration::from_millis(20);

    let (folder, machine) = (id.to_string(), Typed::<Sum<C>>::default());
    let mut own_mailbox = None;
    let connect = |mailbox: Mailbox| {
        own_mailbox = Some(mailbox.clone());
        links.open(mailbox)
    };
    let server = Server::start(&options, begin, Path::new(&folder), machine, connect).unwrap();
    let mailbox = own_mailbox.unwrap();
    let sum = handle_of::<Sum<C>>(&server);

    for line in std::io::stdin().lines() {
        let answer = match &*line.unwrap() {
            "total" => sum.read(|sum| sum.total).wait(),
            "elect" => {
                steady::elect(&server, &mailbox);
                Ok(id.number())
            }
            "lead" => Ok(lead(&server)),
            command => sum.execute(ron::from_str(command).unwrap()).wait(),
        };
        match answer {
            Ok(total) => println!("{MARK}{total}"),
            Err(error) => println!("{MARK}{error}"),
        }
    }
}

fn lead(server: &Server) -> u64 {
    let begun = Instant::now();
    while server.status().unwrap().leader != Some(server.id()) {
        assert!(begun.elapsed() < Duration::from_secs(60));
        // It fails until this server knows the leader.
        let _ = server.transfer_leadership(server.id()).wait();
        std::thread::sleep(Duration::from_millis(50));
    }
    server.id().number()
}

#[test]
#[ignore = "the other test starts it"]
fn process() {
    let Ok(line) = std::env::var("ARGUMENTS") else {
        return;
    };
    let [version, id, ref hosts @ ..] = line.split(' ').collect::<Vec<_>>()[..] else {
        panic!("{line}");
    };

    let id = NodeId::new(id.parse().unwrap());
    let founders = Configuration::of_voters([1, 2, 3].map(NodeId::new));
    match version {
        "first" => serve::<Old>(id, Begin::Found(founders), hosts),
        "old" => serve::<Old>(id, Begin::Continue, hosts),
        "careless" => serve::<Careless>(id, Begin::Continue, hosts),
        _ => serve::<Careful>(id, Begin::Continue, hosts),
    }
}

struct Process {
    child: Child,
    output: Lines<BufReader<ChildStdout>>,
}

impl Process {
    fn ask(&mut self, request: &str) -> String {
        writeln!(self.child.stdin.as_mut().unwrap(), "{request}").unwrap();
        let answer = |line: std::io::Result<String>| Some(line.ok()?.split_once(MARK)?.1.to_owned());
        self.output.find_map(answer).expect("the process has ended")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

/// The results depend on the version of the leader, so only the test may change the leader. It transfers
/// the leadership before it kills a leader.
#[test]
fn each_acknowledged_write_is_there_or_the_server_says_why_it_has_stopped() {
    let folder = tempfile::tempdir().unwrap();
    let hosts = [(); 3].map(|()| free_address().text().to_owned());
    let start = |version: &str, id: u64| {
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", "typed::upgrade::process", "--ignored", "--nocapture"])
            .env("ARGUMENTS", format!("{version} {id} {}", hosts.join(" ")))
            .current_dir(&folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let output = BufReader::new(child.stdout.take().unwrap()).lines();
        Process { child, output }
    };
    let assert_stopped = |reason: String| {
        assert!(
            reason.contains("can't apply entry") && reason.contains("`tip`"),
            "{reason}"
        );
    };

    let [mut first, second, mut third] = [1, 2, 3].map(|id| start("first", id));
    first.ask("elect");
    assert_eq!(first.ask("(add:1)"), "1");

    // A version that can't read the log stops, and the others go on.
    drop(second);
    assert_stopped(start("careless", 2).ask("total"));
    assert_eq!(third.ask("(add:10)"), "11");

    let mut second = start("careful", 2);
    second.ask("lead");
    assert_eq!(second.ask("(add:100)"), "111");

    // Until a new field is set, the upgrade can be rolled back.
    first.ask("lead");
    drop(second);
    assert_eq!(start("old", 2).ask("total"), "111");
    let mut second = start("careful", 2);

    // An old leader refuses a new field, although the server that forwards it knows that field.
    first.ask("lead");
    let refusal = second.ask("(add:1,tip:Some(1000))");
    assert!(refusal.contains("`tip`"), "{refusal}");
    for process in [&mut first, &mut second, &mut third] {
        assert_eq!(process.ask("total"), "111");
    }

    // A new leader takes it. The old follower must not go on with another total.
    second.ask("lead");
    drop(first);
    let mut first = start("careful", 1);
    assert_eq!(first.ask("(add:0,tip:Some(1000))"), "1111");
    assert_stopped(third.ask("total"));

    drop(third);
    assert_eq!(start("careful", 3).ask("total"), "1111");
}
