//! The folders, alarms, backups, routes and metrics of released versions.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::mem::discriminant;
use std::path::Path;

use super::*;
use crate::common::program::{program, run};
use crate::common::stored::{files, stored, unpacked};

fn request(method: &str, url: &str, headers: &Value, body: &str) -> ureq::http::Response<ureq::Body> {
    let mut request = ureq::http::Request::builder().method(method).uri(url);
    for (name, value) in headers.as_object().into_iter().flatten() {
        request = request.header(name, value.as_str().unwrap());
    }
    agent().run(request.body(body.to_owned()).unwrap()).unwrap()
}

fn assert_values(server: &str, expected: &Value) {
    let headers = match expected["token"].as_str() {
        Some(token) => serde_json::json!({"Authorization": format!("Bearer {token}")}),
        None => Value::Null,
    };
    patiently("GET", &format!("{server}/ready"), &[], "");
    for (key, value) in expected["values"].as_object().unwrap() {
        let mut response = request("GET", &format!("{server}/kv/{key}"), &headers, "");
        let etag = response.headers().get("etag").map(|tag| tag.to_str().unwrap());
        let found = serde_json::json!([response.status().as_u16(), etag]);
        assert_eq!(
            found,
            serde_json::json!([value["status"], value["etag"]]),
            "{key}"
        );
        let bytes = response.body_mut().read_to_vec().unwrap();
        // A value that is not text is given in `hex`.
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

/// Checks that a write needs the token. So does a read, unless the folder stores another choice.
fn assert_access_without_token(server: &str, expected: &Value) {
    let read_status = expected["read_without_token"].as_u64().unwrap_or(401);
    let requests = [
        ("PUT", "/kv/x", 401),
        ("GET", "/kv/x", read_status),
        ("HEAD", "/backup", read_status),
    ];
    for (method, path, expected_status) in requests {
        let status = patiently(method, &format!("{server}{path}"), &[], "").0;
        assert_eq!(u64::from(status), expected_status, "{method} {path}");
    }
}

fn json(url: &str) -> Value {
    serde_json::from_str(&patiently("GET", url, &[], "").2).unwrap()
}

/// Some samples are special:
///
/// - `e7408841/serve-dirs/founder-gone` lacks S1. The other two servers know each other only from
///   the file `addresses`.
/// - `a705a8cf/serve-dirs/random-base` has a random base for `ETag`s and sessions, as does that
///   release's backup. The base is stored under a hidden key, which `keys` does not count.
/// - `4b3db4ca/serve-dirs/base-of-sessions` has a base only for sessions, as does that release's
///   backup. It lacks S3, which `addresses` lists as a voter that has taken part.
/// - `d5ecd635/serve-dirs/token` has no stored choice about reads, and `b45fcc47/serve-dirs` have one.
///   The paths of their token files are relative.
#[test]
fn folders_keep_values_tags_sessions_and_members() {
    for (file, expected) in stored("serve-dirs", "tar.gz") {
        let folder = unpacked(file);
        for day in 0..2 {
            let start_in_folder = |name| {
                let arguments = ["serve", "--log", "error", "--data-dir", name];
                Program::spawn(Command::new(program()).args(arguments).current_dir(&folder))
            };
            let _servers: Vec<Program> = ["s1", "s2", "s3"]
                .into_iter()
                .filter(|name| folder.path().join(name).exists())
                .map(start_in_folder)
                .collect();
            for port in expected["http_ports"].as_array().unwrap() {
                let server = format!("http://127.0.0.1:{port}");
                assert_values(&server, &expected);
                if expected.get("token").is_some() {
                    assert_access_without_token(&server, &expected);
                }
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
                if let Some(cluster) = expected["raft_cluster"].as_str() {
                    let found = header_of(&format!("{server}/kv/x"), "raft-cluster");
                    assert_eq!(found, number_in(cluster));
                }
                if let Some(members) = expected.get("members") {
                    let found = json(&format!("{server}/members"));
                    for field in ["cluster", "members"] {
                        assert_eq!(found[field], members[field]);
                    }
                }
            }

            // The remaining checks change the values and the folders, so they come last.
            if day == 0 {
                continue;
            }
            let server = format!("http://127.0.0.1:{}", expected["http_ports"][0]);
            if let Some(key) = expected["tag_still_matches"].as_str() {
                let url = format!("{server}/kv/{key}");
                let tag = expected["values"][key]["etag"].as_str().unwrap();
                assert_eq!(patiently("PUT", &url, &[("If-Match", tag)], "new").0, 204);
            }
            if expected["tags_are_indices"] == true {
                assert_new_tag_is_an_index(&server, &expected);
            }
            if let Some(founder) = expected.get("returns_empty") {
                assert_empty_founder_stops(folder.path(), founder);
            }
        }
    }
}

/// Writes a new key. Its tag must be above all stored tags, and the next read must have applied it.
fn assert_new_tag_is_an_index(server: &str, expected: &Value) {
    let url = format!("{server}/kv/added");
    let new_tag = number_in(&patiently("PUT", &url, &[], "1").1.unwrap());

    for value in expected["values"].as_object().unwrap().values() {
        let stored_tag = number_in(value["etag"].as_str().unwrap());
        assert!(new_tag > stored_tag, "{stored_tag}, then {new_tag}");
    }
    let applied_index = header_of(&url, "raft-applied");
    assert!(applied_index >= new_tag, "{applied_index} is below {new_tag}");
}

/// Starts a founder that has lost its folder. The running servers must refuse it.
fn assert_empty_founder_stops(folder: &Path, founder: &Value) {
    let mut arguments = vec!["serve"];
    let stored_arguments = founder["arguments"].as_array().unwrap();
    arguments.extend(stored_arguments.iter().filter_map(Value::as_str));

    // The sample names the data folder relative to those of the other servers.
    let place = arguments.iter().position(|word| *word == "--data-dir").unwrap() + 1;
    let data_dir = folder.join(arguments[place]);
    arguments[place] = data_dir.to_str().unwrap();

    let mut server = Program::start(&arguments);
    eventually(|| server.process.try_wait().unwrap().is_some());
    let exit_code = server.process.wait().unwrap().code().unwrap();
    assert_eq!(exit_code, founder["exit_code"]);
}

/// In `contradicted-commit`, the server has the only copy of the key `precious`, because the other
/// two were started from old copies of their folders. `lost-folder` is a founder that returned
/// with an empty folder.
#[test]
fn alarms_stop_a_server_until_it_is_recovered() {
    for (file, expected) in stored("alarms", "tar.gz") {
        let folder = unpacked(file);
        let data_dir = folder.path().join(expected["folder"].as_str().unwrap());
        let serve = format!("serve --data-dir {}", expected["folder"].as_str().unwrap());
        let read_alarm = || std::fs::read(data_dir.join("raft/alarm")).unwrap();
        let stored_alarm = read_alarm();

        for _ in 0..2 {
            let refusal = run(&folder, &serve);
            assert_eq!(refusal.code, expected["exit_code"], "{}", refusal.error);
            let other_server = expected["names"].as_str().unwrap();
            assert!(refusal.error.contains(other_server), "{}", refusal.error);
            assert_eq!(read_alarm(), stored_alarm);
        }

        // A server that has lost its folder has nothing to recover.
        if expected.get("values").is_none() {
            continue;
        }
        let recovery = run(&folder, &format!("{serve} --recover --accept-data-loss"));
        assert_eq!(recovery.code, 0, "{}", recovery.error);

        let _server = Program::start(&["serve", "--data-dir", data_dir.to_str().unwrap()]);
        assert_values(&format!("http://127.0.0.1:{}", expected["http_port"]), &expected);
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
        if expected["tags_are_indices"] == true {
            assert_new_tag_is_an_index("http://127.0.0.1:17199", &expected);
        }
        assert_tags_rise("http://127.0.0.1:17199", &expected);
    }
}

#[test]
fn tags_rise_after_a_cluster_with_a_base_is_recovered() {
    let mut folders = stored("serve-dirs", "tar.gz");
    let (file, expected) = folders.find(|(file, _)| file.contains("random-base")).unwrap();
    let folder = unpacked(file);
    let ran = run(&folder, "serve --data-dir s1 --recover --accept-data-loss");
    assert_eq!(ran.code, 0, "{}", ran.error);

    let path = folder.path().join("s1");
    let options = "serve --listen 127.0.0.1:0 --http 127.0.0.1:0 --data-dir".split(' ');
    let mut server = Program::start(&options.chain(path.to_str()).collect::<Vec<_>>());
    let url = url_of(&mut server);
    assert_values(&url, &expected);
    assert_tags_rise(&url, &expected);
}

/// In a restored cluster, old and new tags work alike. A new one is an index, and is higher.
fn assert_tags_rise(server: &str, expected: &Value) {
    let url = format!("{server}/kv/x");
    let mut tag = expected["values"]["x"]["etag"].as_str().unwrap().to_owned();
    for _ in 0..2 {
        let wait = format!("{url}?wait=0&after={}", number_in(&tag));
        assert_eq!(patiently("GET", &wait, &[], "").0, 304);

        let next = patiently("PUT", &url, &[("If-Match", &tag)], "new").1.unwrap();
        assert!(
            (number_in(&tag) + 1..1 << 53).contains(&number_in(&next)),
            "{tag}, then {next}"
        );
        assert_eq!(number_in(&next), header_of(&url, "raft-applied"));
        assert_eq!(patiently("GET", &wait, &[], "").0, 200);
        tag = next;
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

        let mut tags = BTreeMap::new();
        for route in serde_json::from_slice::<Vec<Value>>(&std::fs::read(routes).unwrap()).unwrap() {
            assert_route(follower, &route, &mut tags);
        }

        // A release without a new metric has no list.
        let released_metrics = routes.with_file_name("metrics.txt");
        if !released_metrics.exists() {
            continue;
        }
        let metrics: String = servers
            .iter()
            .map(|(server, _)| patiently("GET", &format!("{server}/metrics"), &[], "").2)
            .collect();
        assert_metrics(&metrics, &std::fs::read_to_string(released_metrics).unwrap());
    }
}

/// `tags` has the number of today's tag for each that the release has sent.
fn assert_route(server: &str, route: &Value, tags: &mut BTreeMap<u64, u64>) {
    let (method, path) = route["request"].as_str().unwrap().split_once(' ').unwrap();
    let body = route["send"].as_str().unwrap_or_default();
    let applied = || {
        json(&format!("{server}/status"))["applied_index"]
            .as_u64()
            .unwrap()
    };
    let before = applied();

    let mut response = request(method, &format!("{server}{path}"), &route["send_headers"], body);
    assert_eq!(response.status().as_u16(), route["status"], "{route}");
    let names = route["headers"].as_array().into_iter().flatten();
    let etag = route["etag"].is_string().then_some("etag");
    for name in names.filter_map(Value::as_str).chain(etag) {
        assert!(response.headers().contains_key(name), "{route}: {name}");
    }

    let header = |name: &str| Some(response.headers().get(name)?.to_str().unwrap());
    assert!(header("cache-control").unwrap().contains("no-cache"), "{route}");
    let latest = || header_of(&format!("{server}/kv/x"), "raft-applied");

    // A read has all that the server had applied before it. A wait without a result has no state.
    let is_idle_wait = path.contains("after=") && response.status() == 304;
    if let (Some(index), false) = (header("raft-applied").map(number_in), is_idle_wait) {
        assert!((before..=latest()).contains(&index), "{route}: {index}");
    }

    // A tag is the index of a write. So tags are equal, or in order, as they were in the release.
    if let Some(released) = route["etag"].as_str().map(number_in) {
        let tag = number_in(header("etag").unwrap());
        let first = if method == "PUT" { before + 1 } else { 1 };
        assert!((first..=latest()).contains(&tag), "{route}: {tag}");
        assert_eq!(*tags.entry(released).or_insert(tag), tag, "{route}");
        assert!(
            tags.values().is_sorted_by(|one, next| one < next),
            "{route}: {tags:?}"
        );
    }

    let is_json = header("content-type") == Some("application/json");
    let found = response.body_mut().read_to_vec().unwrap();
    match serde_json::from_str(route["body"].as_str().unwrap()) {
        Ok(released @ Value::Object(_)) => {
            assert!(is_json, "{route}");
            assert_fields(&serde_json::from_slice(&found).unwrap(), &released, tags);
        }
        // Some releases sent no body with an error, although they documented JSON.
        _ if response.status().is_client_error() => assert!(is_json, "{route}"),
        _ if path.starts_with("/kv/") => {
            assert_eq!(String::from_utf8(found).unwrap(), route["body"], "{route}");
        }
        _ => {}
    }
}

/// Each released field keeps its type. One that does not depend on the cluster also keeps its value.
fn assert_fields(found: &Value, released: &Value, tags: &BTreeMap<u64, u64>) {
    for (name, released) in released.as_object().unwrap() {
        let own = found.get(name).unwrap_or_else(|| panic!("no {name} in {found}"));
        let tag = |value: &Value| number_in(value.as_str().unwrap());
        match name.as_str() {
            "effect" | "timeout" | "key" | "bytes" | "next" | "encrypted" => {
                assert_eq!(own, released, "{found}");
            }
            "etag" => assert_eq!(tag(own), tags[&tag(released)], "{found}"),
            "keys" => {
                let [own, released] = [own, released].map(|keys| keys.as_array().unwrap());
                assert_eq!(own.len(), released.len(), "{found}");
                for (own, released) in own.iter().zip(released) {
                    assert_fields(own, released, tags);
                }
            }
            _ if own.is_null() || released.is_null() => {}
            _ => assert_eq!(discriminant(own), discriminant(released), "{name} in {found}"),
        }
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
