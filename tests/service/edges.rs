//! Answers of servers that are behind, full or removed, and what a server must not depend on.

use std::fs;

use super::*;
use crate::common::program::{program, run};

const FREE: [&str; 4] = ["--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"];

fn json(url: &str, headers: &[(&str, &str)]) -> Value {
    serde_json::from_str(&patiently("GET", url, headers, "").2).unwrap()
}

/// Joins a server, and waits until it is ready.
fn join(url: &str, folder: &std::path::Path, options: &[&str]) -> (Program, String) {
    let join = ["serve", "--join", url, "--data-dir", folder.to_str().unwrap()];
    let mut server = Program::start(&[&join, options].concat());
    let own = url_of(&mut server);
    patiently("GET", &format!("{own}/ready"), &[], "");
    (server, own)
}

#[test]
fn a_removed_server_does_not_call_a_key_unchanged() {
    let (first, folder) = (Single::with(&[]), tempfile::tempdir().unwrap());
    let tag = first.ask("PUT /kv/x", &[], "1").1.unwrap();
    let (_second, second) = join(&first.url, folder.path(), &[]);
    let wait = format!("{second}/kv/x?wait=1&after={}", tag.trim_matches('"'));
    assert_eq!(patiently("GET", &wait, &[], "").0, 304);
    eventually(|| first.ask("DELETE /members/2", &[], "").0 == 204);
    assert_eq!(patiently("PUT", &format!("{}/kv/x", first.url), &[], "2").0, 204);
    assert_eq!(ask("GET", &wait, &[], "").unwrap().0, 503);
}

/// To this server, the client's index is that of a leader which is ahead.
#[test]
fn a_wait_ignores_states_before_its_index() {
    let server = Single::with(&[]);
    let tag = server.ask("PUT /kv/lock", &[], "first").1.unwrap();
    let after = tag.trim_matches('"').parse::<u64>().unwrap() + 2;
    let found = std::thread::scope(|scope| {
        let wait = scope.spawn(|| server.ask(&format!("GET /kv/lock?after={after}"), &[], ""));
        for (request, body) in [
            ("DELETE /kv/lock", ""),
            ("PUT /kv/lock", "seen"),
            ("PUT /kv/lock", "new"),
        ] {
            std::thread::sleep(Duration::from_millis(100));
            server.ask(request, &[], body);
        }
        wait.join().unwrap()
    });
    assert_eq!((found.0, &*found.2), (200, "new"));
}

#[test]
fn a_session_keeps_its_first_answers_while_the_store_fills_and_empties() {
    let server = Single::with(&["--store-limit", "1"]);
    let session = server.json("POST /sessions")["session"].to_string();
    let write = |serial| {
        server.ask(
            &format!("PUT /kv/{serial}"),
            &[("Raft-Session", &session), ("Raft-Serial", serial)],
            "v",
        )
    };
    let first = write("1");
    assert_eq!(first.0, 201);
    server.ask("DELETE /kv/1", &[], "");
    assert_eq!(server.ask("PUT /kv/a", &[], &"x".repeat((1 << 20) - 129)).0, 201);
    assert_eq!(write("1"), first);
    let advice = |(status, _, body): Answer| {
        (
            status,
            body.contains("delete keys"),
            body.contains("use the next serial"),
        )
    };
    assert_eq!(advice(write("2")), (507, true, true));

    server.ask("DELETE /kv/a", &[], "");
    assert_eq!(advice(write("2")), (507, false, true));
    assert_eq!(write("3").0, 201);
}

/// Other servers would dial the program that has the port.
#[test]
fn a_taken_default_port_is_not_replaced_if_the_server_announces_an_address() {
    let home = tempfile::tempdir().unwrap();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap();
    let id = address.port() - 7100;
    let line = format!("serve --found --id {id} --data-dir data --http 127.0.0.1:0 --supervised");

    let refusal = run(&home, &format!("{line} --address {address}"));
    assert!(
        refusal.error.contains(&format!("can't listen on {address}")),
        "{}",
        refusal.out
    );
    assert_ne!(refusal.code, 0);

    let elsewhere = run(&home, &line);
    assert!(elsewhere.out.contains("is running"), "{}", elsewhere.error);
}

/// A demonstration holds the base port, which no server uses.
#[test]
fn a_server_joins_although_the_base_port_is_taken() {
    let _ports = usual_ports();
    let _base_port = std::net::TcpListener::bind("127.0.0.1:7100");
    let (first, home) = (Single::with(&[]), tempfile::tempdir().unwrap());

    let joined = run(
        &home,
        &format!("serve --join {} --data-dir data --supervised", first.url),
    );

    assert!(!joined.error.contains("can't listen"), "{}", joined.error);
    assert!(joined.out.contains("S2 is running"), "{}", joined.error);
}

#[test]
fn a_server_runs_on_if_nobody_reads_its_log() {
    for is_closed in [true, false] {
        let folder = tempfile::tempdir().unwrap();
        let mut process = Command::new(program())
            .args([
                "serve",
                "--found",
                "--id",
                "1",
                "--log",
                "debug",
                "--election-timeout",
                "250ms",
            ])
            .args(FREE)
            .arg("--data-dir")
            .arg(folder.path())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        drop(process.stderr.take_if(|_| is_closed));
        let output = BufReader::new(process.stdout.take().unwrap());
        let mut server = Program { process, output };
        let (url, agent) = (url_of(&mut server) + "/kv/x", agent());
        patiently("PUT", &url, &[], "");
        // Their lines are more than a pipe holds.
        for _ in 0..400 {
            assert_eq!(ask_with(&agent, "PUT", &url, &[], "").unwrap().0, 204);
        }
    }
}

#[test]
fn a_temporary_server_leaves_when_its_window_is_closed() {
    let (first, folder) = (Single::with(&[]), tempfile::tempdir().unwrap());
    let (mut second, _) = join(&first.url, folder.path(), &["--temporary"]);
    eventually(|| first.json("GET /status")["voters"][1] == 2);
    // Under `nohup`, the signal must do nothing.
    let is_ignored = Command::new("sh")
        .args(["-c", "kill -HUP $$"])
        .status()
        .unwrap()
        .success();
    let notes = folder.path().join("raft/notes.txt");
    fs::write(&notes, "mine").unwrap();
    signal(second.process.id(), if is_ignored { "INT" } else { "HUP" });
    assert!(second.process.wait().unwrap().success());
    let remaining_files = folder.path().join("raft").read_dir().unwrap();
    assert_eq!(
        Vec::from_iter(remaining_files.map(|file| file.unwrap().path())),
        [notes]
    );
    assert_eq!(first.json("GET /members")["members"].as_array().unwrap().len(), 1);
}

#[test]
fn a_new_server_adopts_the_protection_of_its_cluster() {
    let (secret, folder) = (
        tempfile::NamedTempFile::new().unwrap(),
        tempfile::tempdir().unwrap(),
    );
    fs::write(&secret, "0123456789abcdef").unwrap();
    let token = ["--token-file", secret.path().to_str().unwrap()];
    let options = ["--store-limit", "1", "--election-timeout", "300ms"];
    let first = Single::with(&[&token[..], &options].concat());
    let (_second, second) = join(&first.url, folder.path(), &token);
    assert_eq!(patiently("GET", &format!("{second}/backup"), &[], "").0, 401);
    let members = json(
        &format!("{second}/members"),
        &[("Authorization", "Bearer 0123456789abcdef")],
    );
    assert_eq!(
        (&members["store_limit_mib"], &members["election_timeout_ms"]),
        (&1.into(), &300.into())
    );
}

#[test]
fn a_ticket_does_not_return_the_id_of_a_server_that_has_run() {
    let (first, folders) = (Single::with(&[]), [(); 2].map(|()| tempfile::tempdir().unwrap()));
    let ticket = |folder: &tempfile::TempDir| folder.path().join("join.ron");
    for folder in &folders {
        fs::write(ticket(folder), "7").unwrap();
    }
    let _second = join(&first.url, folders[0].path(), &[]);
    eventually(|| first.json("GET /status")["voters"][1] == 2);
    assert!(!ticket(&folders[0]).exists());
    let (_third, third) = join(&first.url, folders[1].path(), &[]);
    assert_eq!(json(&format!("{third}/status"), &[])["id"], 3);
}

#[test]
fn a_recovered_copy_does_not_announce_the_address_of_its_original() {
    let Single { server, folder, .. } = Single::with(&["--address", "127.0.0.1:1"]);
    drop(server);
    let start = ["serve", "--data-dir", folder.path().to_str().unwrap()];
    Program::start(&[&start[..], &["--recover", "--accept-data-loss"]].concat())
        .process
        .wait()
        .unwrap();
    let mut copy = Program::start(&[&start[..], &FREE].concat());
    assert_ne!(
        json(&(url_of(&mut copy) + "/members"), &[])["address"],
        "127.0.0.1:1"
    );
}

#[test]
fn an_interrupted_restore_can_be_repeated() {
    let (first, home) = (Single::with(&[]), tempfile::tempdir().unwrap());
    first.ask("PUT /kv/x", &[], "kept");
    let backup = agent()
        .get(format!("{}/backup", first.url))
        .call()
        .unwrap()
        .body_mut()
        .read_to_vec()
        .unwrap();
    let (file, folder) = (home.path().join("backup"), home.path().join("new"));
    fs::write(&file, backup).unwrap();
    let restore = || {
        let mut server = found(folder.to_str().unwrap(), &["--restore", file.to_str().unwrap()]);
        assert_eq!(
            patiently("GET", &(url_of(&mut server) + "/kv/x"), &[], "").2,
            "kept"
        );
        assert_eq!(folder.read_dir().unwrap().count(), 2);
    };
    restore();
    // It was killed before it ran: with complete data, and then with a draft.
    for name in ["raft", "raft.restoring"] {
        let options = fs::read_to_string(folder.join("service.ron")).unwrap();
        fs::write(
            folder.join("service.ron"),
            options.replace("has_run: true", "has_run: false"),
        )
        .unwrap();
        fs::rename(folder.join("raft"), folder.join(name)).unwrap();
        restore();
    }

    // A file of the user is never deleted with the leftovers.
    let options = fs::read_to_string(folder.join("service.ron")).unwrap();
    fs::write(
        folder.join("service.ron"),
        options.replace("has_run: true", "has_run: false"),
    )
    .unwrap();
    fs::write(folder.join("raft/notes.txt"), "mine").unwrap();
    let mut server = found(folder.to_str().unwrap(), &["--restore", file.to_str().unwrap()]);
    assert!(!server.process.wait().unwrap().success());
    assert!(folder.join("raft/notes.txt").exists());
}

#[test]
fn a_wait_ends_when_its_server_has_lost_the_majority() {
    let first = Single::with(&["--election-timeout", "500ms"]);
    let folder = tempfile::tempdir().unwrap();
    let (second, _) = join(&first.url, folder.path(), &[]);
    eventually(|| first.json("GET /status")["voters"][1] == 2);

    drop(second);
    assert_eq!(first.ask("GET /kv/x?after=0&wait=300", &[], "").0, 503);
}

#[test]
fn other_writers_do_not_fail_a_condition_that_no_value_breaks() {
    let server = Single::with(&[]);
    let write_often = || {
        let session = server.json("POST /sessions")["session"].to_string();
        for serial in (1..=30).map(|serial| serial.to_string()) {
            let headers = [
                ("Raft-Session", &*session),
                ("Raft-Serial", &serial),
                ("If-None-Match", "\"1\""),
            ];
            assert_eq!(server.ask("PUT /kv/x", &headers, "").0, 204);
        }
    };

    server.ask("PUT /kv/x", &[], "");
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(write_often);
        }
    });
}

#[test]
fn a_server_without_its_data_gives_advice_for_the_command_line() {
    let Single { server, folder, .. } = Single::with(&[]);
    drop(server);
    std::fs::remove_dir_all(folder.path().join("raft")).unwrap();
    for options in [&[][..], &["--recover"]] {
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_raft-play"));
        let output = command
            .args(["serve", "--data-dir"])
            .arg(folder.path())
            .args(options);
        let error = String::from_utf8(output.output().unwrap().stderr).unwrap();
        assert!(error.contains("--join") && !error.contains("::"), "{error}");
    }
}
