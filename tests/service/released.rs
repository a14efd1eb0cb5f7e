//! The folders, routes and metrics of released versions.

use super::*;
use crate::common::stored::{RELEASED, stored, unpacked};

#[test]
fn folders_keep_values_tags_and_sessions() {
    for (file, expected) in stored("serve-dirs", "tar.gz") {
        let folder = unpacked(file);
        let ports = expected["http_ports"].as_array().unwrap();
        for _day in 0..2 {
            let start = |id| {
                Program::start(&[
                    "serve",
                    "--data-dir",
                    folder.path().join(format!("s{id}")).to_str().unwrap(),
                ])
            };
            let _servers: Vec<Program> = (1..=ports.len()).map(start).collect();
            for port in ports {
                let url = |path: &str| format!("http://127.0.0.1:{port}{path}");
                for (key, value) in expected["values"].as_object().unwrap() {
                    let (status, etag, body) = patiently("GET", &url(&format!("/kv/{key}")), &[], "");
                    assert_eq!(
                        serde_json::json!({"status": status, "etag": etag, "body": body}),
                        *value
                    );
                }
                let request = &expected["repeated_request"];
                let headers = ["Raft-Session", "Raft-Serial"]
                    .map(|name| (name, request["headers"][name].as_str().unwrap()));
                assert_eq!(
                    patiently("PUT", &url("/kv/once"), &headers, "first").0,
                    request["status"]
                );
            }
        }
    }
}

#[test]
fn routes_and_metrics_stay() {
    let read = |name| std::fs::read_to_string(format!("{RELEASED}/5a0c5e7f/help/{name}")).unwrap();
    let mut program = Program::start(&["serve", "--demo", "3"]);
    let servers = demo(&mut program, 3);
    let get = |server: usize, path| patiently("GET", &format!("{}{path}", servers[server].0), &[], "").2;
    patiently("PUT", &format!("{}/kv/x", servers[0].0), &[], "1");
    let status: Value = serde_json::from_str(&get(0, "/status")).unwrap();
    let follower = &servers[usize::from(status["leader"] == 1)].0;
    for route in serde_json::from_str::<Vec<Value>>(&read("routes.json")).unwrap() {
        let (method, path) = route["request"].as_str().unwrap().split_once(' ').unwrap();
        let (status, etag, body) = patiently(method, &format!("{follower}{path}"), &[], "");
        assert_eq!(status, route["status"], "{route}");
        assert!(etag.is_some() || route["etag"].is_null(), "{route}");
        if let Ok(Value::Object(fields)) = serde_json::from_str(route["body"].as_str().unwrap()) {
            let found: Value = serde_json::from_str(&body).unwrap();
            assert!(
                fields.keys().all(|name| found.get(name).is_some()),
                "{route}: {body}"
            );
        }
    }
    let metrics: String = (0..3).map(|server| get(server, "/metrics")).collect();
    for line in read("metrics.txt")
        .lines()
        .filter(|line| line.starts_with("# TYPE"))
    {
        assert!(metrics.contains(line), "{line}");
    }
}
