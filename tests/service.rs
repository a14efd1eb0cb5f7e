//! The key-value service, as users start it. Each server is a separate process.

mod access;
mod alarm;
mod certificates;
mod cluster;
mod crashes;
mod edges;
mod errors;
mod limits;
mod owners;
mod protocol;
mod recipes;
mod released;
mod upgrade;
#[cfg(feature = "tui")]
mod watch;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::common::program::usual_ports;

/// Timeout for operations that should succeed.
const PATIENCE: Duration = Duration::from_secs(60);

/// A process that is stopped when it is dropped.
struct Program {
    process: Child,
    output: BufReader<std::process::ChildStdout>,
}

impl Program {
    fn start(arguments: &[&str]) -> Self {
        Self::start_with(&[], arguments)
    }

    fn start_with(environment: &[(&str, &str)], arguments: &[&str]) -> Self {
        Self::start_as(crate::common::program::program(), environment, arguments)
    }

    fn start_as(program: &str, environment: &[(&str, &str)], arguments: &[&str]) -> Self {
        // Tests run at the same time, so they can't share the default ports.
        let is_usual = arguments.contains(&"--join") && !arguments.contains(&"--listen");
        let free = ["--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"];
        let mut command = Command::new(program);
        command
            // Nothing listens there, so all tests fail if servers use the proxy.
            .envs(["http_proxy", "https_proxy", "ALL_PROXY"].map(|name| (name, "http://127.0.0.1:0")))
            .env_remove("no_proxy")
            .env_remove("NO_PROXY")
            .envs(environment.iter().copied())
            .args(arguments)
            .args(if is_usual { &free[..] } else { &[] })
            .args(["--log", "error"]);
        Self::spawn(&mut command)
    }

    fn spawn(command: &mut Command) -> Self {
        let mut process = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        Self { process, output }
    }

    /// Reads lines until one contains this text.
    #[track_caller]
    fn line_with(&mut self, text: &str) -> String {
        let mut all = String::new();
        loop {
            let mut line = String::new();
            let count = self.output.read_line(&mut line).unwrap();
            assert!(count > 0, "the output ended without `{text}`:\n{all}");
            if line.contains(text) {
                return line;
            }
            all += &line;
        }
    }

    fn signal(&self, name: &str) {
        signal(self.process.id(), name);
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        if matches!(self.process.try_wait(), Ok(None)) {
            self.signal("TERM");
            drop(self.process.wait());
        }
    }
}

fn signal(process: u32, name: &str) {
    let arguments = [format!("-{name}"), process.to_string()];
    assert!(Command::new("kill").args(arguments).status().unwrap().success());
}

/// An HTTP response: status, `ETag` and body.
type Answer = (u16, Option<String>, String);

fn agent() -> ureq::Agent {
    ureq::Agent::config_builder()
        .proxy(None)
        .timeout_global(Some(Duration::from_secs(10)))
        .http_status_as_error(false)
        .allow_non_standard_methods(true)
        .build()
        .into()
}

fn ask(method: &str, url: &str, headers: &[(&str, &str)], body: &str) -> Result<Answer, ureq::Error> {
    ask_with(&agent(), method, url, headers, body)
}

fn ask_with(
    agent: &ureq::Agent,
    method: &str,
    url: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Result<Answer, ureq::Error> {
    let mut request = ureq::http::Request::builder().method(method).uri(url);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let mut response = agent.run(request.body(body.to_owned()).unwrap())?;
    let tag = response
        .headers()
        .get("etag")
        .map(|tag| tag.to_str().unwrap().to_owned());
    Ok((
        response.status().as_u16(),
        tag,
        response.body_mut().read_to_string()?,
    ))
}

/// Returns the number in an `ETag` or in another header.
fn number_in(text: &str) -> u64 {
    text.trim_matches('"').parse().unwrap()
}

/// Returns the number in a header of the answer to a `GET`.
fn header_of(url: &str, name: &str) -> u64 {
    number_in(agent().get(url).call().unwrap().headers()[name].to_str().unwrap())
}

/// Repeats a request until the cluster has a leader again.
#[track_caller]
fn patiently(method: &str, url: &str, headers: &[(&str, &str)], body: &str) -> Answer {
    patiently_with(&agent(), method, url, headers, body)
}

#[track_caller]
fn patiently_with(
    agent: &ureq::Agent,
    method: &str,
    url: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Answer {
    let begun = Instant::now();
    loop {
        match ask_with(agent, method, url, headers, body) {
            Ok(answer) if answer.0 < 500 => return answer,
            problem => assert!(begun.elapsed() < PATIENCE, "{method} {url}: {problem:?}"),
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// Returns the addresses and process IDs that the demonstration prints.
fn demo(program: &mut Program, servers: usize) -> Vec<(String, u32)> {
    let line = |at| program.line_with(&format!("  S{at}  http://"));
    let read = |line: String| {
        let words: Vec<&str> = line.split_whitespace().collect();
        (words[1].to_owned(), words[3].parse().unwrap())
    };
    (1..=servers).map(line).map(read).collect()
}

#[test]
fn a_demonstration_survives_the_crash_of_a_server() {
    let _ports = usual_ports();
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().to_str().unwrap();
    let mut program = Program::start(&["serve", "--demo", "3", "--data-dir", path]);
    let servers = demo(&mut program, 3);
    let url = |server: usize, path: &str| format!("{}{path}", servers[server].0);
    assert_eq!(patiently("PUT", &url(0, "/kv/x"), &[], "hello").0, 201);
    for server in 0..3 {
        assert_eq!(patiently("GET", &url(server, "/kv/x"), &[], "").2, "hello");
    }
    // Crash each server once, including the leader. Two servers are always enough.
    let mut restarted = Vec::new();
    for (crashed, (_, process)) in servers.iter().enumerate() {
        let (name, value) = (format!("S{}", crashed + 1), format!("without {crashed}"));
        signal(*process, "KILL");
        program.line_with(&format!("{name} has ended"));
        let command = program.line_with("raft-play serve --data-dir");
        let other = url((crashed + 1) % 3, "/kv/x");
        assert_eq!(patiently("PUT", &other, &[], &value).0, 204);

        let folder = command.split_whitespace().last().unwrap();
        let mut back = Program::start(&["serve", "--data-dir", folder]);
        back.line_with(&format!("{name} is running"));
        assert_eq!(patiently("GET", &url(crashed, "/kv/x"), &[], "").2, value);
        restarted.push(back);
    }
    // The demonstration exits when no server is left.
    assert!(!program.process.wait().unwrap().success());
}

/// Sends a request, and another one that closes the connection. Returns the lines of both answers,
/// without values that change.
fn exchange(host: &str, head: &str, body: &str) -> Vec<String> {
    let mut stream = TcpStream::connect(host).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let last = "GET /health HTTP/1.1\r\nconnection: close\r\n\r\n";
    let text = format!("{head}\r\n\r\n{body}{last}");
    // The parts of a request can arrive at different times.
    let (first, rest) = text.split_at(head.len() / 2);
    stream.write_all(first.as_bytes()).unwrap();
    std::thread::sleep(Duration::from_millis(5));
    stream.write_all(rest.as_bytes()).unwrap();
    let mut answers = String::new();
    stream.read_to_string(&mut answers).unwrap();
    let changing = ["date: ", "etag: ", "raft-applied: "];
    let lines = answers.split("\r\n").map(|line| {
        let name = changing.iter().find(|name| line.starts_with(**name));
        name.map_or(line, |name| *name).to_owned()
    });
    lines.collect()
}

#[test]
fn requests_may_arrive_in_parts_and_with_unknown_headers() {
    let _ports = usual_ports();
    let mut program = Program::start(&["serve", "--demo", "1"]);
    let (address, _) = demo(&mut program, 1).remove(0);
    assert_eq!(patiently("GET", &format!("{address}/kv/x"), &[], "").0, 404);
    let host = address.strip_prefix("http://").unwrap();
    let (long_key, long_value) = ("k".repeat(5000), "v".repeat(50_000));
    let requests = [
        ("GET", "", "", "404 Not Found"),
        ("PUT", "", "1", "201 Created"),
        ("PUT", "", long_value.as_str(), "204 No Content"),
        ("GET", "", "", "200 OK"),
        ("PUT", "", "", "204 No Content"),
        ("GET", "", "", "200 OK"),
        ("PUT", long_key.as_str(), "1", "400 Bad Request"),
    ];
    for (method, key, value, status) in requests {
        let answers = ["accept: */*", "x-unknown: 1"].map(|header| {
            let name = &header[..1];
            let mut head = format!("{method} /kv/{name}{key} HTTP/1.1\r\nhost: x\r\n{header}");
            if method == "PUT" {
                head.extend(["\r\ncontent-length: ", &value.len().to_string()]);
            }
            exchange(host, &head, value)
        });
        assert_eq!(answers[0][0], format!("HTTP/1.1 {status}"));
        assert_eq!(answers[0], answers[1], "{method}");
        assert!(answers[0].iter().any(|line| line == "ok\n"), "{:?}", answers[0]);
    }
}

/// The second demonstration must not use the ports of the server that crashed.
#[test]
fn two_demonstrations_do_not_mix() {
    let _ports = usual_ports();
    let mut first = Program::start(&["serve", "--demo", "3"]);
    let servers = demo(&mut first, 3);
    let url = |server: &(String, u32)| format!("{}/kv/x", server.0);
    assert_eq!(patiently("PUT", &url(&servers[0]), &[], "first").0, 201);
    signal(servers[2].1, "KILL");
    first.line_with("S3 has ended");

    let mut second = Program::start(&["serve", "--demo", "3"]);
    let others = demo(&mut second, 3);
    assert!(
        others
            .iter()
            .all(|other| servers.iter().all(|server| server.0 != other.0))
    );
    for other in &others {
        assert_eq!(patiently("GET", &url(other), &[], "").0, 404);
    }
    assert_eq!(patiently("GET", &url(&servers[1]), &[], "").2, "first");
}

#[test]
fn ctrl_c_stops_all_servers_of_a_demonstration() {
    let _ports = usual_ports();
    let mut program = Program::start(&["serve", "--demo", "2"]);
    let servers = demo(&mut program, 2);
    program.signal("INT");
    assert!(program.process.wait().unwrap().success());
    for (url, _) in servers {
        assert!(ask("GET", &url, &[], "").is_err(), "{url} still answers");
    }
}

/// The user has started a server again with the printed command. Its files must not disappear.
#[test]
fn the_end_of_a_demonstration_leaves_files_that_are_in_use() {
    let _ports = usual_ports();
    let mut program = Program::start(&["serve", "--demo", "2"]);
    let servers = demo(&mut program, 2);
    signal(servers[1].1, "KILL");
    program.line_with("S2 has ended");
    let command = program.line_with("raft-play serve --data-dir");
    let folder = std::path::Path::new(command.split_whitespace().last().unwrap());
    let mut back = Program::start(&["serve", "--data-dir", folder.to_str().unwrap()]);
    back.line_with("S2 is running");

    program.signal("INT");
    let parent = folder.parent().unwrap();
    program.line_with(&format!("the files of all servers stay in {}", parent.display()));
    assert!(folder.join("raft").is_dir() && parent.join("s1").is_dir());
    drop(back);
    std::fs::remove_dir_all(parent).unwrap();
}

#[test]
fn a_server_stops_when_its_files_are_deleted() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("d1");
    let mut server = found(path.to_str().unwrap(), &[]);
    let url = format!("{}/kv/x", url_of(&mut server));
    assert_eq!(patiently("PUT", &url, &[], "1").0, 201);
    std::fs::remove_dir_all(&path).unwrap();
    if let Ok((status, ..)) = ask("PUT", &url, &[], "2") {
        assert!(status >= 500, "{status}");
    }
    assert!(!server.process.wait().unwrap().success());
}

/// Servers that the screen has started must not count for the majority after they have ended.
#[test]
fn a_temporary_server_leaves_the_cluster_before_it_stops() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    let mut first = found(&path("d1"), &[]);
    let url = url_of(&mut first);
    let join = ["serve", "--join", &url, "--data-dir", &path("d2")];
    let mut second = Program::start(&[&join[..], &["--supervised", "--temporary"]].concat());
    second.line_with("S2 is running");
    let members = |text: &str| {
        let begun = Instant::now();
        while !patiently("GET", &format!("{url}/status"), &[], "")
            .2
            .contains(text)
        {
            assert!(begun.elapsed() < PATIENCE, "{text}");
            std::thread::sleep(Duration::from_millis(20));
        }
    };
    members("\"voters\":[1,2]");

    drop(second.process.stdin.take());
    assert!(second.process.wait().unwrap().success());
    assert!(!directory.path().join("d2").exists());
    members("\"voters\":[1]");
    assert_eq!(patiently("PUT", &format!("{url}/kv/x"), &[], "1").0, 201);
}

/// Otherwise each try would leave a member that never runs.
#[test]
fn a_server_that_can_not_work_does_not_become_a_member() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    let tls = |name: &str, certificate: &[u8], key: &[u8]| {
        let folder = directory.path().join(name);
        std::fs::create_dir(&folder).unwrap();
        let authority = include_bytes!("../crates/server/tests/tls/authority.pem");
        std::fs::write(folder.join("authority.pem"), authority).unwrap();
        std::fs::write(folder.join("server.pem"), certificate).unwrap();
        std::fs::write(folder.join("server.key"), key).unwrap();
        folder.to_str().unwrap().to_owned()
    };
    let good = tls(
        "good",
        include_bytes!("../crates/server/tests/tls/server.pem"),
        include_bytes!("../crates/server/tests/tls/server.key"),
    );
    let stranger = tls(
        "stranger",
        include_bytes!("../crates/server/tests/tls/stranger.pem"),
        include_bytes!("../crates/server/tests/tls/stranger.key"),
    );
    let secret = |name: &str, text: &str| {
        std::fs::write(directory.path().join(name), text).unwrap();
        path(name)
    };
    let (right, wrong) = (
        secret("right", "the secret of the cluster"),
        secret("wrong", "another secret, also long"),
    );
    let mut first = found(&path("d1"), &["--tls", &good, "--token-file", &right]);
    let url = url_of(&mut first);
    assert_eq!(patiently("GET", &format!("{url}/ready"), &[], "").0, 200);

    let join = ["serve", "--join", &url, "--data-dir", &path("d2")];
    let far = ["--tls", &good, "--address", "10.0.0.9:7101"];
    let token = ["--token-file", &right];
    let tries: [(&[&str], &str); 5] = [
        (&token, "are encrypted. Add --tls"),
        (
            &["--tls", &stranger, "--token-file", &right],
            "would refuse this certificate",
        ),
        (&[&far[..], &token].concat(), "not valid for name"),
        (&["--tls", &good], "--token-file FILE"),
        (
            &["--tls", &good, "--token-file", &wrong],
            "not the secret of this cluster",
        ),
    ];
    for (options, reason) in tries {
        let mut command = Command::new(crate::common::program::program());
        let output = command.args(join).args(options).output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(
            !output.status.success() && error.contains(reason),
            "{options:?}: {error}"
        );
    }
    let authorized = [("Authorization", "Bearer the secret of the cluster")];
    let members = patiently("GET", &format!("{url}/status"), &authorized, "").2;
    assert!(members.contains("\"learners\":[]"), "{members}");

    let right = ["--tls", &good, "--token-file", &right];
    Program::start(&[&join[..], &right].concat()).line_with("S2 is running");
}

/// After a break, a majority can need a server whose first contact does not run.
#[test]
fn the_command_that_joined_starts_the_server_again_without_the_other_one() {
    let directory = tempfile::tempdir().unwrap();
    let state = [("XDG_STATE_HOME", directory.path().to_str().unwrap())];
    let mut first = found(directory.path().join("d1").to_str().unwrap(), &[]);
    let command = first.line_with("raft-play serve --join");
    let join: Vec<&str> = command.split_whitespace().skip(1).collect();
    let mut second = Program::start_with(&state, &join);
    let url = url_of(&mut second);
    assert_eq!(patiently("PUT", &format!("{url}/kv/x"), &[], "1").0, 201);
    drop(second);
    drop(first);

    let mut again = Program::start_with(&state, &join);
    again.line_with("continues without it");
    again.line_with("S2 is running");
}

/// On the next day, a class can meet in another network.
#[test]
fn servers_find_each_other_after_all_have_moved() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    let (one, two) = (path("d1"), path("d2"));
    let mut first = found(&one, &[]);
    let url = url_of(&mut first);
    let mut second = Program::start(&["serve", "--join", &url, "--data-dir", &two]);
    let url = url_of(&mut second);
    assert_eq!(patiently("PUT", &format!("{url}/kv/x"), &[], "1").0, 201);
    drop(second);
    drop(first);

    let moved = ["--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"];
    let mut first = Program::start(&[&["serve", "--data-dir", &one], &moved[..]].concat());
    let url = url_of(&mut first);
    let join = ["serve", "--join", &url, "--data-dir", &two];
    let _second = Program::start(&[&join[..], &moved].concat());
    assert_eq!(patiently("PUT", &format!("{url}/kv/x"), &[], "2").0, 204);
}

/// Founds a cluster with one server, on free ports.
fn found(directory: &str, options: &[&str]) -> Program {
    let found = ["serve", "--found", "--id", "1", "--data-dir", directory];
    let free = ["--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"];
    Program::start(&[&found[..], &free, options].concat())
}

/// A cluster of one server that is ready.
struct Single {
    url: String,
    server: Program,
    folder: tempfile::TempDir,
}

impl Single {
    fn with(options: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut server = found(folder.path().to_str().unwrap(), options);
        let url = url_of(&mut server);
        patiently("GET", &format!("{url}/ready"), &[], "");
        Self { url, server, folder }
    }

    fn host(&self) -> &str {
        self.url.trim_start_matches("http://")
    }

    fn ask(&self, request: &str, headers: &[(&str, &str)], body: &str) -> Answer {
        let (method, path) = request.split_once(' ').unwrap();
        ask(method, &format!("{}{path}", self.url), headers, body).unwrap()
    }

    fn json(&self, request: &str) -> Value {
        serde_json::from_str(&self.ask(request, &[], "").2).unwrap()
    }

    fn restart(self) -> Self {
        drop(self.server);
        let mut server = Program::start(&["serve", "--data-dir", self.folder.path().to_str().unwrap()]);
        let url = url_of(&mut server);
        patiently("GET", &format!("{url}/ready"), &[], "");
        Self { url, server, ..self }
    }
}

#[track_caller]
fn eventually(mut is_true: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !is_true() {
        assert!(begun.elapsed() < PATIENCE);
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Returns the HTTP address that a new server prints.
fn url_of(server: &mut Program) -> String {
    let line = server.line_with("is running: ");
    line.split_whitespace().last().unwrap().to_owned()
}

#[test]
fn every_request_does_what_it_says() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    let first = path("d1");
    let free = ["--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"];
    let found = ["serve", "--found", "--id", "1", "--data-dir", &first];
    let mut server = Program::start(&[&found[..], &free[..]].concat());
    let base = server
        .line_with("S1 is running")
        .split_whitespace()
        .last()
        .unwrap()
        .to_owned();
    let url = |path: &str| format!("{base}{path}");
    let (x, any) = (&url("/kv/x"), &[][..]);

    // Conditional requests.
    assert_eq!(patiently("GET", x, any, "").0, 404);
    let (status, tag, _) = patiently("PUT", x, &[("If-None-Match", "*")], "1");
    assert_eq!(status, 201);
    let tag = tag.unwrap();
    assert_eq!(patiently("PUT", x, &[("If-None-Match", "*")], "2").0, 412);
    assert_eq!(
        patiently("GET", x, any, ""),
        (200, Some(tag.clone()), "1".to_owned())
    );
    assert_eq!(patiently("PUT", x, &[("If-Match", &tag)], "2").0, 204);
    assert_eq!(patiently("PUT", x, &[("If-Match", &tag)], "3").0, 412);
    assert_eq!(patiently("PUT", x, &[("If-Match", "17")], "3").0, 400);
    for read in ["linearizable", "lease", "local"] {
        assert_eq!(patiently("GET", &format!("{x}?read={read}"), any, "").2, "2");
    }
    assert_eq!(patiently("GET", &format!("{x}?read=quickly"), any, "").0, 400);

    // A retry in a session is not executed again.
    let (_, _, session) = patiently("POST", &url("/sessions?timeout=60"), any, "");
    let session: Value = serde_json::from_str(&session).unwrap();
    let session = session["session"].to_string();
    let headers = [
        ("Raft-Session", &session[..]),
        ("Raft-Serial", "1"),
        ("If-None-Match", "*"),
    ];
    let once = &url("/kv/once");
    assert_eq!(patiently("PUT", once, &headers, "a").0, 201);
    assert_eq!(patiently("PUT", once, &headers, "a").0, 201, "the same answer");
    assert_eq!(patiently("PUT", once, &headers[..1], "a").0, 400);

    // A client waits for a change.
    let current = patiently("GET", x, any, "").1.unwrap();
    let waiting = format!("{x}?after={}&wait=30", current.trim_matches('"'));
    std::thread::scope(|scope| {
        let waiter = scope.spawn(|| patiently("GET", &waiting, &[], ""));
        std::thread::sleep(Duration::from_millis(100));
        assert_eq!(patiently("PUT", x, any, "news").0, 204);
        assert_eq!(waiter.join().unwrap().2, "news");
    });
    assert_eq!(
        patiently("GET", &format!("{x}?after=999999&wait=0"), any, "").0,
        304
    );

    assert_eq!(patiently("DELETE", x, any, "").0, 204);
    assert_eq!(patiently("DELETE", x, any, "").0, 404);
    assert!(
        patiently("GET", &url("/metrics"), any, "")
            .2
            .contains("\nraft_is_leader{server=\"1\"} 1\n")
    );
    assert_eq!(patiently("GET", &url("/ready"), any, "").0, 200);
    assert_eq!(patiently("POST", &url("/snapshot"), any, "").0, 202);
    assert_eq!(patiently("POST", &url("/leader/9"), any, "").0, 409);

    // A second server joins, and is promoted to a voter automatically.
    let second = path("d2");
    let host = base.trim_start_matches("http://");
    let join = ["serve", "--join", host, "--data-dir", &second];
    let mut joined = Program::start(&[&join[..], &free[..]].concat());
    joined.line_with("S2 is running");
    let begun = Instant::now();
    loop {
        let (_, _, members) = patiently("GET", &url("/members"), any, "");
        let members: Value = serde_json::from_str(&members).unwrap();
        if members["members"][1]["role"] == "voter" {
            break;
        }
        assert!(begun.elapsed() < PATIENCE, "{members}");
        std::thread::sleep(Duration::from_millis(50));
    }
    assert_eq!(patiently("DELETE", &url("/members/2"), any, "").0, 204);
}

#[test]
fn a_server_can_continue_without_the_majority() {
    let directory = tempfile::tempdir().unwrap();
    let home = ["serve", "--data-dir", directory.path().to_str().unwrap()];
    let found = ["--found", "--id", "1", "--peer", "2=127.0.0.1:1"];
    let free = ["--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"];
    Program::start(&[&home[..], &found, &free].concat()).line_with("S1 is running");

    let run = |options: &[&str]| {
        let mut command = Command::new(crate::common::program::program());
        let output = command.args(home).args(options).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let shown = run(&["--recover"]);
    assert!(
        shown.contains("S1 is a member of {1 2}") && shown.contains("Nothing was changed"),
        "{shown}"
    );
    let shown = run(&["--recover", "--accept-data-loss"]);
    assert!(shown.contains("S1 is now the only voter"), "{shown}");

    let mut server = Program::start(&home);
    let line = server.line_with("S1 is running");
    let url = format!("{}/kv/x", line.split_whitespace().last().unwrap());
    assert_eq!(patiently("PUT", &url, &[], "1").0, 201);
}

#[test]
fn wrong_options_are_refused_with_advice() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().to_str().unwrap();
    let error = |arguments: &[&str]| {
        let output = Command::new(crate::common::program::program())
            .args(["serve", "--data-dir", path])
            .args(arguments)
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(2));
        String::from_utf8(output.stderr).unwrap()
    };
    assert!(error(&[]).contains("add --found to begin a new cluster"));
    let found = ["--found", "--id", "1"];
    let open = |option, address| error(&[&found[..], &[option, address]].concat());
    assert!(open("--listen", "0.0.0.0:0").contains("--trust-network"));
    let trusting = ["--listen", "0.0.0.0:0", "--trust-network"];
    assert!(error(&[&found[..], &trusting].concat()).contains("--address"));
    assert!(open("--http", "0.0.0.0:0").contains("--token-file"));
    assert!(open("--peer", "2=nowhere").contains("HOST:PORT"));
    assert!(error(&["--join", "127.0.0.1:1", "--id", "4"]).contains("cannot be used with"));
}
