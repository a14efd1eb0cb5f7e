//! The recipes of OPERATIONS.md, each followed by a restart of everything.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

use super::*;
use crate::common::program::program;

const SECRET: &str = "0123456789abcdef";

/// Servers by the names of their folders. In a command line, `@name` is a path beside these.
struct Site {
    running: BTreeMap<&'static str, (Program, String)>,
    home: tempfile::TempDir,
}

/// Systems hand out higher ports by themselves, so other tests can't get that of a stopped server.
pub(super) fn free(host: &str) -> String {
    static NEXT: AtomicU32 = AtomicU32::new(29_000);
    let mut addresses = std::iter::repeat_with(|| format!("{host}:{}", NEXT.fetch_add(1, Ordering::Relaxed)));
    addresses
        .find(|address| std::net::TcpListener::bind(address).is_ok())
        .unwrap()
}

fn files_in(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths
        .flat_map(|path| {
            if path.is_dir() {
                files_in(&path)
            } else {
                [(path.clone(), fs::read(path).unwrap())].into()
            }
        })
        .collect()
}

impl Site {
    fn new() -> Self {
        let site = Self {
            running: BTreeMap::new(),
            home: tempfile::tempdir().unwrap(),
        };
        fs::write(site.path("secret"), SECRET).unwrap();
        std::os::unix::fs::symlink(
            concat!(env!("CARGO_MANIFEST_DIR"), "/crates/server/tests/tls"),
            site.path("certificates"),
        )
        .unwrap();
        site
    }

    fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    fn words(&self, name: &str, options: &str) -> Vec<String> {
        let word = |word: &str| {
            word.strip_prefix('@')
                .map_or(word.to_owned(), |name| self.path(name).display().to_string())
        };
        format!("serve --data-dir @{name} {options}")
            .split_whitespace()
            .map(word)
            .collect()
    }

    fn start(&mut self, name: &'static str, options: &str) {
        let words = self.words(name, options);
        let mut server = Program::start(&words.iter().map(String::as_str).collect::<Vec<_>>());
        let url = url_of(&mut server);
        self.running.insert(name, (server, url));
    }

    /// Starts a server on new ports, and waits until it is a voter.
    fn add(&mut self, name: &'static str, options: &str) {
        self.start(
            name,
            &format!("{options} --listen {} --http 127.0.0.1:0", free("localhost")),
        );
        eventually(|| {
            let status = self.json(name, "/status");
            status["voters"].as_array().unwrap().contains(&status["id"])
        });
        self.ask(name, "GET /ready", "");
    }

    fn join(&self, name: &str) -> String {
        format!("--join {}", self.running[name].1)
    }

    /// Returns the standard error of a command that ends by itself.
    fn run(&self, name: &str, options: &str) -> String {
        let output = Command::new(program())
            .args(self.words(name, options))
            .arg("--supervised")
            .output()
            .unwrap();
        String::from_utf8(output.stderr).unwrap()
    }

    fn ask(&self, name: &str, request: &str, body: &str) -> Answer {
        let (method, path) = request.split_once(' ').unwrap();
        patiently(
            method,
            &format!("{}{path}", self.running[name].1),
            &[("Authorization", &format!("Bearer {SECRET}"))],
            body,
        )
    }

    fn json(&self, name: &str, path: &str) -> Value {
        serde_json::from_str(&self.ask(name, &format!("GET {path}"), "").2).unwrap()
    }

    /// Stops all servers and starts these. Each must have this value of `x`, and take a write.
    fn next_day(&mut self, names: &[&'static str], value: &str) {
        self.running.clear();
        for name in names {
            self.start(name, "");
        }
        for name in names {
            assert_eq!(self.ask(name, "GET /kv/x", "").2, value);
            assert_eq!(self.ask(name, "PUT /kv/x", value).0, 204);
        }
    }
}

#[test]
fn three_machines_with_names_are_maintained_and_replaced() {
    let (mut site, names) = (Site::new(), ["a", "b", "c"]);
    let secure = "--tls @certificates --token-file @secret";
    let addresses = names.map(|_| free("localhost"));
    for (own, name) in names.into_iter().enumerate() {
        let peers = [(own + 1) % 3, (own + 2) % 3]
            .map(|peer| format!("--peer {}={}", peer + 1, addresses[peer]))
            .join(" ");
        site.start(
            name,
            &format!(
                "--found --id {} --listen {} --http 127.0.0.1:0 {peers} {secure}",
                own + 1,
                addresses[own]
            ),
        );
    }
    site.ask("a", "PUT /kv/x", "1");
    for name in names {
        site.ask(name, "POST /step-down", "");
        site.running.remove(name);
        site.start(name, "");
        site.ask(name, "GET /ready", "");
    }
    assert_eq!(site.json("a", "/members")["address"], addresses[0]);
    assert_ne!(site.json("a", "/members")["cluster"], 0);
    site.running.remove("c");
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(site.ask("a", "DELETE /members/2", "").0, 409);
    assert_eq!(site.ask("a", "DELETE /members/3", "").0, 204);
    site.add("d", &format!("{} {secure}", site.join("a")));
    site.next_day(&["a", "b", "d"], "1");
    eventually(|| site.ask("a", "DELETE /members/2", "").0 == 204);
    eventually(|| {
        ask("GET", &format!("{}/ready", site.running["b"].1), &[], "")
            .unwrap()
            .0
            == 503
    });
}

#[test]
fn class_continues_without_its_first_laptop() {
    let mut site = Site::new();
    site.add("first", "--found --id 1 --trust-network");
    site.add("b", &site.join("first"));
    site.add("c", &site.join("first"));
    site.add("guest", &format!("{} --temporary", site.join("first")));
    site.ask("guest", "PUT /kv/x", "1");
    fs::write(site.path("guest/notes.txt"), "").unwrap();
    site.running.remove("guest");
    assert_eq!(
        files_in(&site.path("guest")),
        [(site.path("guest/notes.txt"), Vec::new())].into()
    );
    site.next_day(&["b", "c"], "1");
}

#[test]
fn backup_and_recovered_folder_found_new_clusters() {
    let mut site = Site::new();
    site.add("live", "--found --id 1");
    site.add("copy", &site.join("live"));
    let large = "long".repeat(700_000);
    let old = site.ask("live", "PUT /kv/x", &large).1;
    let backup = agent()
        .get(format!("{}/backup", site.running["copy"].1))
        .call()
        .unwrap()
        .body_mut()
        .read_to_vec()
        .unwrap();
    let mut flipped = backup.clone();
    flipped[100] ^= 1;
    for (wrong, word) in [
        (&flipped[..], "damaged"),
        (&backup[..backup.len() - 1], "damaged"),
        (b"", "not a backup"),
        (b"raft-play backup 2\n1234", "version 2"),
    ] {
        fs::write(site.path("backup"), wrong).unwrap();
        assert!(
            site.run(
                "new",
                "--found --id 1 --restore @backup --listen 127.0.0.1:0 --http 127.0.0.1:0"
            )
            .contains(word)
        );
        assert!(!site.path("new").exists());
    }
    fs::write(site.path("backup"), backup).unwrap();
    site.add("new", "--found --id 1 --restore @backup");
    site.running.remove("copy");
    assert_eq!(site.run("copy", "--recover --accept-data-loss"), "");
    site.start("copy", "");
    for (name, joiner) in [("new", "b"), ("copy", "c")] {
        assert_ne!(
            site.json(name, "/members")["cluster"],
            site.json("live", "/members")["cluster"]
        );
        site.add(joiner, &site.join(name));
        assert_eq!(
            site.ask(joiner, "GET /kv/x", ""),
            (200, old.clone(), large.clone())
        );
        // The old cluster may have had another value at index 1000.
        let wait = |after| site.ask(joiner, &format!("GET /kv/x?wait=0&after={after}"), "").0;
        assert_eq!(
            ["1000", old.as_ref().unwrap().trim_matches('"')].map(wait),
            [200, 304]
        );
        let tag = site.ask(joiner, "PUT /kv/x", "2").1.unwrap();
        assert!(tag.trim_matches('"').parse::<u64>().unwrap() > 1 << 32);
    }
    assert_eq!(site.json("live", "/status")["term"], 1);
    site.next_day(&["new", "b", "copy", "c"], "2");
}

#[test]
fn refused_start_changes_nothing() {
    let mut site = Site::new();
    site.add("a", "--found --id 1");
    site.add("other", "--found --id 1 --token-file @secret");
    site.add("b", &site.join("a"));
    site.running.remove("b");
    let is_refused = |options: &str, word| {
        let before = files_in(&site.path("b"));
        let error = site.run("b", options);
        assert!(error.contains(word), "{error}");
        assert!(files_in(&site.path("b")) == before, "{options}");
    };
    is_refused(&site.join("other"), "--token-file");
    is_refused(
        &format!("{} --token-file @secret", site.join("other")),
        "another cluster",
    );
    is_refused(
        &format!("--http {}", site.running["a"].1.trim_start_matches("http://")),
        "can't listen",
    );
    is_refused("--private-reads", "--token-file");
    fs::write(site.path("b/raft/wal-0000000001.log"), [7; 500]).unwrap();
    is_refused("--listen 127.0.0.1:0", "wal-0000000001.log");
    assert!(site.run("c", &site.join("other")).contains("secret"));
    assert!(!site.path("c").exists());
}

#[test]
fn a_second_join_at_one_address_is_refused_until_the_old_member_is_removed() {
    let mut site = Site::new();
    let private = "--token-file @secret";
    site.add("a", &format!("--found --id 1 {private}"));
    let join = format!("{} {private}", site.join("a"));
    site.add("b", &join);
    site.add("c", &join);
    let address = site.json("c", "/members")["address"].as_str().unwrap().to_owned();
    site.running.remove("c");
    fs::remove_dir_all(site.path("c")).unwrap();

    let again = |address: &str| format!("{join} --listen {address} --http 127.0.0.1:0");
    let removal = format!("SECRET' {}/members/3", site.running["a"].1);
    for name in ["localhost", "127.0.0.1"] {
        let refusal = site.run("c", &again(&address.replace("localhost", name)));
        assert!(
            refusal.contains("curl -X DELETE") && refusal.contains(&removal),
            "{refusal}"
        );
    }
    assert!(!site.path("c").exists());

    eventually(|| site.ask("a", "DELETE /members/3", "").0 == 204);
    site.start("c", &again(&address));
    eventually(|| site.json("a", "/status")["voters"] == serde_json::json!([1, 2, 4]));
}
