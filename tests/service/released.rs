//! The folders, backups, routes and metrics of released versions.

use std::fmt::Write as _;

use super::*;
use crate::common::stored::{files, stored, unpacked};

fn request(method: &str, url: &str, headers: &Value, body: &str) -> ureq::http::Response<ureq::Body> {
    let mut request = ureq::http::Request::builder().method(method).uri(url);
    for (name, value) in headers.as_object().into_iter().flatten() {
        request = request.header(name, value.as_str().unwrap());
    }
    agent().run(request.body(body.to_owned()).unwrap()).unwrap()
}

fn assert_values(server: &str, expected: &Value) {
    patiently("GET", &format!("{server}/kv/x"), &[], "");
    for (key, value) in expected["values"].as_object().unwrap() {
        let mut response = request("GET", &format!("{server}/kv/{key}"), &Value::Null, "");
        let etag = response.headers().get("etag").map(|tag| tag.to_str().unwrap());
        let found = serde_json::json!([response.status().as_u16(), etag]);
        assert_eq!(
            found,
            serde_json::json!([value["status"], value["etag"]]),
            "{key}"
        );
        let bytes = response.body_mut().read_to_vec().unwrap();
        if let Some(expected) = value.get("hex") {
            let mut hex = String::new();
            for byte in bytes {
                write!(hex, "{byte:02x}").unwrap();
            }
            assert_eq!(hex, *expected);
        } else {
            assert_eq!(String::from_utf8(bytes).unwrap(), value["body"]);
        }
    }
}

fn json(url: &str) -> Value {
    serde_json::from_str(&patiently("GET", url, &[], "").2).unwrap()
}

#[test]
fn folders_keep_values_tags_sessions_and_members() {
    for (file, expected) in stored("serve-dirs", "tar.gz") {
        let folder = unpacked(file);
        for day in 0..2 {
            let paths = (1..=3).map(|id| folder.path().join(format!("s{id}")));
            let _servers: Vec<Program> = paths
                .filter(|path| path.exists())
                .map(|path| Program::start(&["serve", "--data-dir", path.to_str().unwrap()]))
                .collect();
            for port in expected["http_ports"].as_array().unwrap() {
                let server = format!("http://127.0.0.1:{port}");
                assert_values(&server, &expected);
                if let Some(request) = expected.get("repeated_request") {
                    let headers = ["Raft-Session", "Raft-Serial"]
                        .map(|name| (name, request["headers"][name].as_str().unwrap()));
                    let answer = patiently("PUT", &format!("{server}/kv/once"), &headers, "first");
                    assert_eq!(answer.0, request["status"]);
                }
                if let Some(count) = expected.get("keys") {
                    let found = json(&format!("{server}/kv"));
                    assert_eq!(found["keys"].as_array().unwrap().len(), *count);
                }
                if let Some(members) = expected.get("members") {
                    let found = json(&format!("{server}/members"));
                    for field in ["cluster", "members"] {
                        assert_eq!(found[field], members[field]);
                    }
                }
            }

            // The write changes the tag, so it comes last.
            if day == 1
                && let Some(key) = expected["tag_still_matches"].as_str()
            {
                let url = format!("http://127.0.0.1:{}/kv/{key}", expected["http_ports"][0]);
                let tag = expected["values"][key]["etag"].as_str().unwrap();
                assert_eq!(patiently("PUT", &url, &[("If-Match", tag)], "new").0, 204);
            }
        }
    }
}

#[test]
fn backups_are_restored() {
    for (file, expected) in stored("backups", "backup") {
        let folder = tempfile::tempdir().unwrap();
        let options = "serve --found --id 1 --listen 127.0.0.1:0 --http 127.0.0.1:17199".split(' ');
        let paths = ["--restore", &file, "--data-dir", folder.path().to_str().unwrap()];
        let _server = Program::start(&options.chain(paths).collect::<Vec<_>>());
        assert_values("http://127.0.0.1:17199", &expected);
        let keys = json("http://127.0.0.1:17199/kv");
        assert_eq!(keys["keys"].as_array().unwrap().len(), expected["keys"]);
    }
}

#[test]
fn links_of_released_leaders_are_understood() {
    for (file, expected) in stored("wire", "link") {
        let folder = tempfile::tempdir().unwrap();
        // The peers accept connections, and never answer.
        let peers = [2, 3].map(|id| (id, std::net::TcpListener::bind("127.0.0.1:0").unwrap()));
        let mut line = "serve --listen 127.0.0.1:17197 --http 127.0.0.1:17198".to_owned();
        for (id, peer) in &peers {
            write!(line, " --peer {id}={}", peer.local_addr().unwrap()).unwrap();
        }
        let mut arguments: Vec<&str> = line.split(' ').collect();
        arguments.extend(["--data-dir", folder.path().to_str().unwrap()]);
        arguments.extend(
            expected["arguments"]
                .as_array()
                .unwrap()
                .iter()
                .filter_map(Value::as_str),
        );
        let mut server = Program::start(&arguments);
        server.line_with("S1 is running");

        let mut stream = TcpStream::connect("127.0.0.1:17197").unwrap();
        stream.write_all(&std::fs::read(file).unwrap()).unwrap();
        for (key, value) in expected["values"].as_object().unwrap() {
            let url = format!("http://127.0.0.1:17198/kv/{key}?read=local");
            eventually(|| patiently("GET", &url, &[], "").2 == *value);
        }
    }
}

#[test]
fn routes_and_metrics_stay() {
    let _ports = usual_ports();
    for routes in files("help").iter().filter(|file| file.ends_with("routes.json")) {
        let mut program = Program::start(&["serve", "--demo", "3"]);
        let servers = demo(&mut program, 3);
        patiently("PUT", &format!("{}/kv/x", servers[0].0), &[], "1");
        let leader = &json(&format!("{}/status", servers[0].0))["leader"];
        let follower = &servers[usize::from(*leader == 1)].0;
        patiently("GET", &format!("{follower}/kv/x"), &[], "");
        for route in serde_json::from_slice::<Vec<Value>>(&std::fs::read(routes).unwrap()).unwrap() {
            assert_route(follower, &route);
        }
        let metrics: String = servers
            .iter()
            .map(|(server, _)| patiently("GET", &format!("{server}/metrics"), &[], "").2)
            .collect();
        assert_metrics(
            &metrics,
            &std::fs::read_to_string(routes.with_file_name("metrics.txt")).unwrap(),
        );
    }
}

fn assert_route(server: &str, route: &Value) {
    let (method, path) = route["request"].as_str().unwrap().split_once(' ').unwrap();
    let body = route["send"].as_str().unwrap_or_default();
    let mut response = request(method, &format!("{server}{path}"), &route["send_headers"], body);
    assert_eq!(response.status().as_u16(), route["status"], "{route}");
    let names = route["headers"].as_array().into_iter().flatten();
    let etag = route["etag"].is_string().then_some("etag");
    for name in names.filter_map(Value::as_str).chain(etag) {
        assert!(response.headers().contains_key(name), "{route}: {name}");
    }
    if let Ok(Value::Object(fields)) = serde_json::from_str(route["body"].as_str().unwrap()) {
        let found: Value = serde_json::from_slice(&response.body_mut().read_to_vec().unwrap()).unwrap();
        assert!(
            fields.keys().all(|name| found.get(name).is_some()),
            "{route}: {found}"
        );
    }
}

/// `expected` has the type of each metric, and lines such as `raft_lag{server,follower}`.
fn assert_metrics(found: &str, expected: &str) {
    for line in expected.lines() {
        if line.starts_with("# TYPE") {
            assert!(found.lines().any(|own| own == line), "{line}");
        } else if let Some((name, labels)) = line.strip_suffix('}').and_then(|line| line.split_once('{')) {
            let has_labels = |own: &str| labels.split(',').all(|label| own.contains(&format!("{label}=")));
            let mut samples = found.lines().filter(|own| own.starts_with(&format!("{name}{{")));
            assert!(samples.any(has_labels), "{line}");
        }
    }
}
