//! The screen that shows real servers, in a real terminal.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use super::{Program, demo, eventually, found, patiently, signal, url_of};
use crate::common::program::usual_ports;
use crate::terminal::person::Person;

/// Watches a demonstration as a lecturer would: a write, a crash, a look back, and the recording.
#[test]
fn the_screen_shows_what_real_servers_do() {
    let _ports = usual_ports();
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("servers");
    let recording = directory.path().join("run.ron");
    let (path, recording) = (path.to_str().unwrap(), recording.to_str().unwrap());
    let mut program = Program::start(&["serve", "--demo", "3", "--data-dir", path]);
    let servers = demo(&mut program, 3);

    let url = &servers[0].0;
    let mut person = Person::starts(&["watch", url, "--record", recording]);
    person.resizes(140, 40);
    person.sees("LIVE").sees("★ leader").sees("S3");
    let permissions = std::fs::metadata(recording).unwrap().permissions();
    assert_eq!(
        std::os::unix::fs::PermissionsExt::mode(&permissions) & 0o777,
        0o600
    );

    // A client writes, and then the user.
    assert_eq!(patiently("PUT", &format!("{url}/kv/colour"), &[], "blue").0, 201);
    person.sees("colour=blue");
    person.types(":propose y=7\r").sees("y=7: committed");
    assert_eq!(patiently("GET", &format!("{url}/kv/y"), &[], "").2, "7");

    // A crash looks the same as a broken network, so the screen must not call it a crash.
    let process = servers[2].1;
    signal(process, "KILL");
    person.sees("S3 can't be reached").sees("unreachable");

    // The past does not change while the cluster runs on.
    person.types("\x1b[H").sees("PAST").sees_not("unreachable");
    assert_eq!(patiently("PUT", &format!("{url}/kv/later"), &[], "1").0, 201);
    person.types("n").sees("End returns");
    person.types("\x1b[F").sees("LIVE").sees("later=1");
    person.types("q");
    person.leaves(0);
    assert!(person.printed().contains("--load"), "{}", person.printed());
    assert!(!person.last_save().exists());

    let mut again = Person::starts(&["--load", recording]);
    again.resizes(140, 40);
    again.sees("later=1").sees("safe");
    again.types("q");
    again.leaves(0);
}

/// A server can fail before it has ever connected. It still counts, so the user must see it.
#[test]
fn a_member_that_never_appeared_can_be_removed() {
    let directory = tempfile::tempdir().unwrap();
    let mut server = found(directory.path().join("d1").to_str().unwrap(), &[]);
    let url = url_of(&mut server);
    assert_eq!(
        patiently("POST", &format!("{url}/members?token=9"), &[], "").0,
        200
    );
    let mut person = Person::starts(&["watch", &url]);
    person.resizes(140, 40);
    person.sees("S2 can't be reached").sees("unreachable");
    person.types(":remove 2\r").sees_not("unreachable");
    let members = patiently("GET", &format!("{url}/status"), &[], "").2;
    assert!(members.contains("\"learners\":[]"), "{members}");
    person.types("q");
    person.leaves(0);
}

/// The screen must not show a refused command as if it had an effect.
#[test]
fn a_refusal_is_part_of_the_story() {
    let directory = tempfile::tempdir().unwrap();
    let secret = directory.path().join("secret");
    std::fs::write(&secret, "the secret of the cluster").unwrap();
    let options = [
        "--token-file",
        secret.to_str().unwrap(),
        "--private-reads",
        "false",
    ];
    let mut server = found(directory.path().join("d1").to_str().unwrap(), &options);
    let url = url_of(&mut server);
    let mut person = Person::starts(&["watch", &url]);
    person.resizes(140, 40);
    person.sees("★ leader");
    person
        .types(":propose secret=two\r")
        .sees("secret=two was refused");
    let token = [("Authorization", "Bearer the secret of the cluster")];
    assert_eq!(
        patiently("PUT", &format!("{url}/kv/colour"), &token, "green").0,
        201
    );
    person
        .sees("colour=green: committed")
        .sees_not("appends secret=two");
    person.types("q");
    person.leaves(0);
}

/// The laptop of a student can get another address in the same network.
#[test]
fn a_server_is_found_at_its_new_address() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    let mut first = found(&path("d1"), &[]);
    let url = url_of(&mut first);
    let second = path("d2");
    let join = ["serve", "--join", &url, "--data-dir", &second];
    let mut old = Program::start(&join);
    old.line_with("S2 is running");
    let mut person = Person::starts(&["watch", &url]);
    person.resizes(140, 40);
    person.sees("S2").sees_not("unreachable");
    // Without it, there is no leader.
    signal(old.process.id(), "KILL");
    person.sees("unreachable");

    let free = ["--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"];
    let mut new = Program::start(&[&join[..], &free].concat());
    new.line_with("S2 is running");
    person.sees_not("unreachable").sees("S2 has restarted");
    person.types("q");
    person.leaves(0);
}

#[test]
fn a_server_that_is_not_there_is_named() {
    let mut person = Person::starts(&["watch", "127.0.0.1:1"]);
    person.leaves(1);
    assert!(
        person
            .printed()
            .contains("http://127.0.0.1:1: connection refused"),
        "{}",
        person.printed()
    );
}

#[test]
fn the_screen_finds_and_changes_a_cluster_with_a_token() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    let secret = path("secret");
    std::fs::write(&secret, "the secret of the cluster").unwrap();
    let token = ["--token-file", &secret];
    let mut first = found(&path("d1"), &token);
    let url = url_of(&mut first);
    let join = ["serve", "--join", &url, "--data-dir", &path("d2")];
    let mut second = Program::start(&[&join[..], &token].concat());
    second.line_with("S2 is running");

    let mut person = Person::starts(&["watch", &url, "--token-file", &secret]);
    person.resizes(140, 40);
    person.sees("★ leader").sees("S2").sees_not("unreachable");
    person.types(":propose y=7\r").sees("y=7: committed");
    person.types("q");
    person.leaves(0);
    assert!(person.printed().contains("--token-file"), "{}", person.printed());

    let mut stranger = Person::starts(&["watch", &url]);
    stranger.leaves(1);
    assert!(
        stranger.printed().contains("--token-file"),
        "{}",
        stranger.printed()
    );
}

/// The screen learns the addresses of links. With TLS, the network between the servers is not trusted.
#[test]
fn the_token_is_not_sent_to_a_port_for_encrypted_links() {
    const TLS_ALERT: &[u8] = &[21, 3, 3, 0, 2, 2, 50];

    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    let secret = path("secret");
    std::fs::write(&secret, "the secret of the cluster").unwrap();
    let peer = TcpListener::bind("127.0.0.1:0").unwrap();
    let peer_option = format!("2={}", peer.local_addr().unwrap());
    let options = ["--token-file", &secret, "--peer", &peer_option];
    let mut server = found(&path("d1"), &options);
    let _person = Person::starts(&["watch", &url_of(&mut server), "--token-file", &secret]);

    peer.set_nonblocking(true).unwrap();
    let mut request_count = 0;
    eventually(|| {
        let Ok((mut connection, _)) = peer.accept() else {
            return false;
        };
        connection.set_nonblocking(false).unwrap();
        let mut reader = BufReader::new(&connection);
        if !reader.fill_buf().unwrap().starts_with(b"GET ") {
            return false;
        }

        for line in reader
            .lines()
            .map(Result::unwrap)
            .take_while(|line| !line.is_empty())
        {
            assert!(!line.contains("the secret"), "{line}");
        }
        connection.write_all(TLS_ALERT).unwrap();
        request_count += 1;
        request_count == 2
    });
}
