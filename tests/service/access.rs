//! Which requests need the token, and which addresses need TLS or a trusted network.

use std::fs;
use std::path::Path;

use super::*;
use crate::common::program::run;

const SECRET: &str = "0123456789abcdef";
const AUTHORIZED: [(&str, &str); 1] = [("Authorization", "Bearer 0123456789abcdef")];

/// Returns a folder with the token file `secret`, and the path of that file.
fn folder_with_secret() -> (tempfile::TempDir, String) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("secret");
    fs::write(&path, SECRET).unwrap();
    (folder, path.to_str().unwrap().to_owned())
}

fn start(folder: &Path, options: &[&str]) -> (Program, String) {
    let serve = ["serve", "--data-dir", folder.to_str().unwrap()];
    let mut server = Program::start(&[&serve, options].concat());
    let url = url_of(&mut server);
    patiently("GET", &format!("{url}/ready"), &[], "");
    (server, url)
}

fn backup_status_without_token(url: &str) -> u16 {
    patiently("HEAD", &format!("{url}/backup"), &[], "").0
}

fn members(url: &str) -> Value {
    serde_json::from_str(&patiently("GET", &format!("{url}/members"), &AUTHORIZED, "").2).unwrap()
}

#[test]
fn only_the_probes_need_no_token_on_either_port() {
    let (_home, secret) = folder_with_secret();
    let server = Single::with(&["--token-file", &secret]);
    assert_eq!(server.ask("PUT /kv/x", &AUTHORIZED, "1").0, 201);
    let link_port = format!("http://{}", members(&server.url)["address"].as_str().unwrap());

    let paths = "/backup / /kv /kv/ /kv/x /kv/x?read=local /kv/x?after=0&wait=0 /status /metrics /members \
                 /journal /unknown /health/ /health/../backup /kv/health /backup?/ready";
    for url in [&server.url, &link_port] {
        for method in ["GET", "HEAD"] {
            let status = |path: &str| patiently(method, &format!("{url}{path}"), &[], "").0;
            for path in paths.split(' ') {
                assert_eq!(status(path), 401, "{method} {url}{path}");
            }
            assert_eq!(["/health", "/ready"].map(status), [200, 200]);
        }
        for path in paths.split(' ') {
            let authorized = patiently("HEAD", &format!("{url}{path}"), &AUTHORIZED, "");
            assert_ne!(authorized.0, 401, "{url}{path}");
        }
    }
}

#[test]
fn a_new_token_must_fit_into_a_header() {
    let home = tempfile::tempdir().unwrap();
    let long = "x".repeat(5000);
    for token in [
        "0123456789\nabcdefghij\n",
        "0123456789\r\nabcdefghij",
        "0123456789abcdefü",
        "0123456789\tabcdef",
        &long,
    ] {
        fs::write(home.path().join("secret"), token).unwrap();
        for start in ["--found --id 1", "--join 127.0.0.1:0"] {
            let options = "--data-dir data --listen 127.0.0.1:0 --http 127.0.0.1:0 --supervised";
            let refusal = run(&home, &format!("serve {start} {options} --token-file secret"));

            assert!(
                refusal.error.contains("secret: clients can't send"),
                "{token:?}: {}",
                refusal.error
            );
            assert_eq!(refusal.code, 2);
            assert!(!home.path().join("data").exists());
        }
    }
}

/// Release 0.2.0 has accepted any token.
#[test]
fn a_server_keeps_an_unusual_token_only_if_it_has_run_with_it() {
    let (home, secret) = folder_with_secret();
    let serve = |options: &str| run(&home, &format!("serve --data-dir data --supervised{options}"));
    assert_eq!(
        serve(" --found --id 1 --listen 127.0.0.1:0 --http 127.0.0.1:0 --token-file secret").code,
        0
    );
    let write_token = |path: &Path, modified| {
        let mut file = fs::File::create(path).unwrap();
        file.write_all("0123456789abcdefü".as_bytes()).unwrap();
        file.set_modified(modified).unwrap();
    };
    let now = fs::metadata(&secret).unwrap().modified().unwrap();

    write_token(Path::new(&secret), now + PATIENCE);
    assert_eq!(serve("").code, 2);

    write_token(&home.path().join("other"), now - 10 * PATIENCE);
    assert_eq!(serve(" --token-file other").code, 2);
    assert_eq!(serve(" --token-file other --recover --accept-data-loss").code, 2);

    write_token(Path::new(&secret), now - 10 * PATIENCE);
    let restart = serve("");
    assert!(restart.out.contains("S1 is running"), "{}", restart.error);
}

#[test]
fn a_folder_keeps_the_choice_to_open_reads() {
    let (_home, secret) = folder_with_secret();
    let server = Single::with(&["--token-file", &secret, "--private-reads", "false"]).restart();
    assert_eq!(backup_status_without_token(&server.url), 200);
    assert_eq!(server.ask("PUT /kv/x", &[], "1").0, 401);

    drop(server.server);
    drop(start(server.folder.path(), &["--private-reads"]));
    let (_server, url) = start(server.folder.path(), &[]);
    assert_eq!(backup_status_without_token(&url), 401);
}

#[test]
fn a_token_that_is_added_later_makes_reads_private() {
    let (home, secret) = folder_with_secret();
    let founder = Single::with(&[]);
    let joined = home.path().join("joined");
    drop(start(&joined, &["--join", &founder.url]));
    drop(founder.server);

    let _servers = [founder.folder.path(), &joined].map(|folder| {
        let folder = folder.to_str().unwrap();
        let mut server = Program::start(&["serve", "--data-dir", folder, "--token-file", &secret]);
        assert_eq!(backup_status_without_token(&url_of(&mut server)), 401);
        server
    });
}

#[test]
fn a_new_server_opens_reads_only_if_its_cluster_has_chosen_that() {
    for (choice, status) in [(&[][..], 401), (&["--private-reads", "false"], 200)] {
        let (home, secret) = folder_with_secret();
        let token = ["--token-file", &secret];
        let founder = Single::with(&[&token, choice].concat());

        let join = ["--join", &founder.url];
        let (_joined, url) = start(&home.path().join("joined"), &[join, token].concat());
        assert_eq!(backup_status_without_token(&url), status, "{choice:?}");
    }
}

/// The server learns the new address only from the answer to `--join`.
#[test]
fn a_repeated_join_uses_the_stored_token() {
    let (home, secret) = folder_with_secret();
    let founder = Single::with(&["--token-file", &secret, "--private-reads"]);
    let joined = home.path().join("joined");
    drop(start(&joined, &["--join", &founder.url, "--token-file", &secret]));
    drop(founder.server);

    let folder = founder.folder.path().to_str().unwrap();
    let mut moved = Program::start(&["serve", "--data-dir", folder, "--listen", "127.0.0.1:0"]);
    let url = url_of(&mut moved);
    let mut again = Program::start(&["serve", "--data-dir", joined.to_str().unwrap(), "--join", &url]);
    let first_line = again.line_with("S2");
    assert!(first_line.starts_with("S2 is running"), "{first_line}");
    assert_eq!(patiently("PUT", &format!("{url}/kv/x"), &AUTHORIZED, "1").0, 201);
}

#[test]
fn the_printed_watch_command_has_the_token_file() {
    let (home, secret) = folder_with_secret();
    let certificates = concat!(env!("CARGO_MANIFEST_DIR"), "/crates/server/tests/tls");
    for (name, options) in [("plain", &[][..]), ("encrypted", &["--tls", certificates])] {
        let folder = home.path().join(name);
        let options = [&["--token-file", &secret], options].concat();
        let command = found(folder.to_str().unwrap(), &options).line_with("raft-play watch");
        assert!(
            command.contains("--token-file") && command.contains(&secret),
            "{command}"
        );
    }
}

#[test]
fn a_proxy_reads_nothing_from_a_server_without_a_token() {
    let server = Single::with(&[]);
    for header in [("X-Forwarded-For", "192.0.2.1"), ("Via", "1.1 proxy")] {
        let (status, _, body) = server.ask("GET /kv", &[header], "");
        assert!(status == 403 && body.contains("--token-file"), "{status}: {body}");
        assert_eq!(server.ask("GET /ready", &[header], "").0, 200);
    }
}

/// The port for HTTP is taken, so that the server can't start and dial even if nothing refuses the address.
#[test]
fn each_address_beyond_loopback_needs_tls_or_a_trusted_network() {
    let home = tempfile::tempdir().unwrap();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let http = taken.local_addr().unwrap();

    for addresses in [
        "--listen 0.0.0.0:0 --address 127.0.0.1:7101",
        "--listen 127.0.0.1:0 --address 192.0.2.1:7101",
        "--listen 127.0.0.1:0 --peer 2=192.0.2.2:7101",
    ] {
        let line = format!("serve --found --id 1 --data-dir data --http {http} {addresses}");
        let refusal = run(&home, &line);
        assert!(
            refusal.code == 2 && refusal.error.contains("--tls") && refusal.error.contains("--trust-network"),
            "{addresses}: {}",
            refusal.error
        );

        let trusting = run(&home, &format!("{line} --trust-network"));
        assert!(trusting.error.contains("can't listen"), "{}", trusting.error);
    }
}

/// No member would send to that server. The ticket can't be stored, so it never joins in this test.
#[test]
fn a_cluster_on_loopback_gets_no_member_beyond_it() {
    let founder = Single::with(&[]);
    let home = tempfile::tempdir().unwrap();
    fs::create_dir_all(home.path().join("data/join.ron")).unwrap();

    let options = "--trust-network --listen 127.0.0.1:0 --address 192.0.2.2:7101 --http 127.0.0.1:0";
    let refusal = run(
        &home,
        &format!("serve --join {} --data-dir data {options}", founder.url),
    );
    assert!(
        refusal.error.contains("only within their computer"),
        "{}",
        refusal.error
    );
    assert_eq!(members(&founder.url)["members"].as_array().unwrap().len(), 1);
}
