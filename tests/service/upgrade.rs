//! Rolling upgrades: servers of two releases must give their clients the same answers.

use super::recipes::free;
use super::*;
use crate::common::program::{previous_release, program};

const SECRET: &str = "0123456789abcdef";

/// Three servers, each with its HTTP address.
struct Rolling {
    servers: Vec<(Program, String)>,
    folder: tempfile::TempDir,
}

impl Rolling {
    fn founded_by(program: &str) -> Self {
        Self::founded_with(program, "")
    }

    /// In `extra_options`, `@secret` is the path of the token file.
    fn founded_with(program: &str, extra_options: &str) -> Self {
        let mut cluster = Self {
            servers: Vec::new(),
            folder: tempfile::tempdir().unwrap(),
        };
        std::fs::write(cluster.folder.path().join("secret"), SECRET).unwrap();
        let addresses = [(); 3].map(|()| free("127.0.0.1"));
        for (own, address) in addresses.iter().enumerate() {
            let peers =
                [(own + 1) % 3, (own + 2) % 3].map(|peer| format!("--peer {}={}", peer + 1, addresses[peer]));
            let options = format!(
                "--found --id {} --listen {address} --http {} {} {extra_options}",
                own + 1,
                free("127.0.0.1"),
                peers.join(" ")
            );
            cluster.start(own, program, &options);
        }
        cluster.ask(0, "GET /ready", &[]);
        cluster
    }

    fn start(&mut self, place: usize, program: &str, options: &str) {
        let folder = self.folder.path().join(place.to_string());
        let mut arguments = vec!["serve", "--data-dir", folder.to_str().unwrap()];
        let secret = self.folder.path().join("secret");
        arguments.extend(options.split_whitespace().map(|word| match word {
            "@secret" => secret.to_str().unwrap(),
            word => word,
        }));

        let mut server = Program::start_as(program, &[], &arguments);
        let url = url_of(&mut server);
        self.servers.insert(place, (server, url));
    }

    /// Restarts a server with another program, and lets it lead.
    fn replace(&mut self, place: usize, program: &str) {
        self.servers.remove(place);
        self.start(place, program, "");
        self.ask(place, "GET /ready", &[]);
        eventually(|| {
            self.ask(place, &format!("POST /leader/{}", place + 1), &[]);
            self.json(place, "GET /status")["role"] == "leader"
        });
    }

    /// Sends a request with the token. A server without one ignores it.
    fn ask(&self, place: usize, request: &str, headers: &[(&str, &str)]) -> Answer {
        let (method, path) = request.split_once(' ').unwrap();
        let authorization = format!("Bearer {SECRET}");
        let headers = [headers, &[("Authorization", &authorization)]].concat();
        patiently(method, &format!("{}{path}", self.servers[place].1), &headers, "")
    }

    fn has_private_reads(&self, place: usize) -> bool {
        patiently("GET", &format!("{}/kv", self.servers[place].1), &[], "").0 == 401
    }

    /// Lets a temporary server of `program` join through a member. Returns true if its reads are private.
    fn has_private_guest(&mut self, place: usize, program: &str) -> bool {
        let join = format!(
            "--join {} --temporary --token-file @secret",
            self.servers[place].1
        );
        self.start(3, program, &join);
        self.ask(3, "GET /ready", &[]);
        let is_private = self.has_private_reads(3);
        self.servers.pop();
        is_private
    }

    fn json(&self, place: usize, request: &str) -> Value {
        serde_json::from_str(&self.ask(place, request, &[]).2).unwrap()
    }

    fn open_session(&self, place: usize) -> String {
        self.json(place, "POST /sessions")["session"].to_string()
    }

    /// Writes at each server, and asks all about the result. Deletes the key, and returns its tags.
    fn assert_agreement(&self) -> Vec<u64> {
        let mut tags = Vec::new();
        for writer in 0..3 {
            let session = self.open_session(writer);
            let once = [("Raft-Session", &*session), ("Raft-Serial", "1")];
            let written = self.ask(writer, "PUT /kv/x", &once);
            let tag = written.1.as_deref().unwrap();
            tags.push(number_in(tag));

            for reader in 0..3 {
                let wait = format!("GET /kv/x?wait=0&after={}", number_in(tag));
                assert_eq!(self.ask(reader, "PUT /kv/x", &once), written);
                assert_eq!(self.ask(reader, "GET /kv/x", &[]).1, written.1);
                assert_eq!(self.ask(reader, &wait, &[]).0, 304);
                assert_eq!(self.json(reader, "GET /kv"), self.json(writer, "GET /kv"));
            }
            assert_eq!(
                self.ask((writer + 1) % 3, "DELETE /kv/x", &[("If-Match", tag)]).0,
                204
            );
        }
        tags
    }
}

#[test]
fn the_founders_of_a_cluster_refuse_the_sessions_of_an_earlier_one() {
    let old = Rolling::founded_by(program()).open_session(0);
    let cluster = Rolling::founded_by(program());
    cluster.assert_agreement();

    let stale = [("Raft-Session", &*old), ("Raft-Serial", "1")];
    assert_eq!(cluster.ask(1, "PUT /kv/x", &stale).0, 409);
}

#[test]
#[ignore = "it builds the previous release; tools/long-tests runs it"]
fn a_cluster_of_the_previous_release_is_upgraded_and_rolled_back() {
    let previous = previous_release(&["--build"]).join("raft-play");
    let previous = previous.to_str().unwrap();

    for (is_empty, options) in [(true, ""), (false, ""), (false, "--token-file @secret")] {
        let mut cluster = Rolling::founded_with(previous, options);
        let kept = if is_empty {
            None
        } else {
            cluster.ask(0, "PUT /kv/kept", &[]).1
        };

        let mut tags = Vec::new();
        for program in [program(), previous] {
            for place in 0..3 {
                cluster.replace(place, program);
                tags.extend(cluster.assert_agreement());
                assert_eq!(cluster.ask(place, "GET /kv/kept", &[]).1, kept);
                // A rollback must not open the reads again.
                assert_eq!(cluster.has_private_reads(place), !options.is_empty());
            }
        }
        assert!(tags.is_sorted_by(|one, next| one < next), "{tags:?}");
    }
}

#[test]
#[ignore = "it builds the previous release; tools/long-tests runs it"]
fn servers_of_both_releases_join_with_a_token_during_an_upgrade() {
    let previous = previous_release(&["--build"]).join("raft-play");
    let previous = previous.to_str().unwrap();
    let mut cluster = Rolling::founded_with(previous, "--token-file @secret");
    cluster.replace(0, program());

    assert!(cluster.has_private_guest(0, previous));
    assert!(cluster.has_private_guest(1, program()));
    for place in 0..3 {
        for request in ["HEAD /backup", "GET /metrics", "GET /journal"] {
            assert_eq!(cluster.ask(place, request, &[]).0, 200, "{request}");
        }
    }

    // The previous release must understand the stored choice.
    cluster.servers.remove(0);
    cluster.start(0, program(), "--private-reads false");
    cluster.replace(0, previous);
    assert!(!cluster.has_private_reads(0));
}
