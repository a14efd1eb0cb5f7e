//! Conditions, waiting, lists and access.

use super::*;

#[test]
fn conditions_follow_rfc_9110() {
    let server = Single::with(&[]);
    // `T` is the current tag. The statuses are those of GET and of PUT.
    for (required, excluded, statuses) in [
        ("T", "", [200, 204]),
        ("\"0\", T", "", [200, 204]),
        ("W/T", "", [412, 412]),
        ("\"other\"", "", [412, 412]),
        ("", "T", [304, 412]),
        ("", "\"0\", W/T", [304, 412]),
        ("", "*", [304, 412]),
        ("", "\"0\"", [200, 204]),
        ("*", "T", [304, 412]),
        ("\"0\"", "T", [412, 412]),
        ("T", "\"0\"", [200, 204]),
        ("17", "", [400, 400]),
        ("", "\"a,b\", , T", [304, 412]),
        ("", "\"17", [400, 400]),
        ("", "T T", [400, 400]),
        ("", "w/T", [400, 400]),
        ("", "*, \"0\"", [400, 400]),
        ("T, 17", "", [400, 400]),
    ] {
        let tag = server.ask("PUT /kv/x", &[], "1").1.unwrap();
        let values = [required, excluded].map(|text| text.replace('T', &tag));
        let mut headers = vec![("If-Match", &*values[0]), ("If-None-Match", &values[1])];
        headers.retain(|(_, value)| !value.is_empty());
        assert_eq!(
            ["GET /kv/x", "PUT /kv/x"].map(|request| server.ask(request, &headers, "").0),
            statuses,
            "{headers:?}"
        );
    }
}

#[test]
fn deletions_and_first_answers_outlast_a_snapshot_and_a_restart() {
    let mut server = Single::with(&[]);
    let session = server.json("POST /sessions")["session"].to_string();
    let headers = [("Raft-Session", &*session), ("Raft-Serial", "1")];
    let first = server.ask("PUT /kv/x", &headers, "1");
    server.ask("DELETE /kv/x", &[], "");
    server.ask("POST /snapshot", &[], "");
    eventually(|| server.json("GET /status")["snapshot_index"] != 0);
    for _day in 0..2 {
        assert_eq!(server.ask("PUT /kv/x", &headers, "1"), first);
        let wait = |key, after: &str| {
            server
                .ask(&format!("GET /kv/{key}?after={after}&wait=0"), &[], "")
                .0
        };
        assert_eq!(wait("x", first.1.as_ref().unwrap().trim_matches('"')), 404);
        assert_eq!(
            wait("x", &server.json("GET /status")["applied_index"].to_string()),
            304
        );
        assert_eq!(wait("never", "0"), 304);
        server = server.restart();
    }
}

#[test]
fn pages_list_each_key_with_the_prefix_once() {
    let server = Single::with(&[]);
    for key in ["a", "b/3", "b/1", "b/", "b/2", "b0"] {
        server.ask(&format!("PUT /kv/{key}"), &[], key);
    }
    for limit in [1, 3, 4, 1000] {
        let (mut keys, mut next) = (Vec::new(), Value::from(""));
        while let Some(start) = next.as_str() {
            let page = server.json(&format!("GET /kv?prefix=b/&limit={limit}&start={start}"));
            let listed = page["keys"].as_array().unwrap();
            assert!((1..=limit).contains(&listed.len()));
            keys.extend(listed.iter().map(|listed| listed["key"].clone()));
            next = page["next"].clone();
        }
        assert_eq!(keys, ["b/", "b/1", "b/2", "b/3"]);
    }
    for wrong in ["limit=0", "limit=1001", "prefx=b"] {
        assert_eq!(server.ask(&format!("GET /kv?{wrong}"), &[], "").0, 400);
    }
}

#[test]
fn pages_and_proxies_need_a_token() {
    let server = Single::with(&["--trust-network"]);
    for header in [
        ("Origin", "http://other.example"),
        ("Origin", "null"),
        ("Host", "other.example"),
        ("X-Forwarded-For", "192.0.2.1"),
        ("Forwarded", "for=192.0.2.1"),
        ("X-Real-IP", "192.0.2.1"),
    ] {
        for request in ["PUT /kv/x", "POST /members?token=1"] {
            assert_eq!(server.ask(request, &[header], "").0, 403, "{header:?}");
        }
    }
    assert_eq!(server.ask("PUT /kv/x", &[("Host", "localhost:1")], "").0, 201);
}

#[test]
fn reads_and_the_folder_are_private() {
    use std::os::unix::fs::PermissionsExt;

    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, crate::common::program::utf16("0123456789abcdef\n")).unwrap();
    let server =
        Single::with(&["--private-reads", "--token-file", secret.path().to_str().unwrap()]).restart();
    let proxied = [
        ("Authorization", "bearer  0123456789abcdef"),
        ("Host", "kv.example"),
        ("X-Forwarded-For", "192.0.2.1"),
    ];
    assert_eq!(server.ask("PUT /kv/x", &proxied, "").0, 201);
    for path in ["/kv/x", "/kv", "/journal", "/backup", "/status"] {
        let refused = exchange(server.host(), &format!("GET {path} HTTP/1.1"), "").concat();
        assert!(
            refused.starts_with("HTTP/1.1 401") && refused.contains("www-authenticate: Bearer"),
            "{refused}"
        );
        assert_eq!(server.ask(&format!("HEAD {path}"), &proxied, "").0, 200);
    }
    assert_eq!(
        server.folder.path().metadata().unwrap().permissions().mode() & 0o77,
        0
    );
}

#[test]
fn a_write_ignores_no_part_that_changes_its_meaning() {
    let server = Single::with(&[]);
    server.ask(
        "PUT /kv/x?read=local",
        &[("Content-Encoding", "identity")],
        "abcdef",
    );
    let twice = [("Raft-Session", "1"), ("Raft-Serial", "1"), ("Raft-Serial", "2")];
    for (request, headers, status) in [
        ("PUT /kv/x", &[("Content-Range", "bytes 3-5/6")][..], 400),
        ("PUT /kv/x", &[("Content-Encoding", "gzip")], 415),
        (
            "PUT /kv/x",
            &[("If-Unmodified-Since", "Sat, 29 Oct 1994 19:43:31 GMT")],
            400,
        ),
        ("PUT /kv/x", &[("X-HTTP-Method-Override", "DELETE")], 400),
        ("PUT /kv/x", &[("Raft-Sesion", "1")], 400),
        ("PUT /kv/x", &[("Raft-Acknowledged", "1")], 400),
        ("PUT /kv/x", &twice, 400),
        ("PUT /kv/x?ttl=5", &[], 400),
        ("DELETE /kv/x", &[], 400),
        ("POST /sessions", &[], 400),
    ] {
        let (found, _, body) = server.ask(request, headers, "def");
        assert_eq!(found, status, "{request} {headers:?}");
        assert!(body.contains(r#""effect":"none""#), "{body}");
    }
    assert_eq!(server.ask("DELETE /kv/x", &[("Range", "bytes=0-2")], "").0, 400);
    assert_eq!(server.ask("POST /sessions?timeot=5", &[], "").0, 400);
    assert_eq!(server.ask("POST /snapshot", &[("If-Match", "*")], "").0, 400);
    assert_eq!(server.ask("POST /sessions", &[], "{}").0, 200);
    assert_eq!(server.ask("GET /kv/x", &[], "").2, "abcdef");
}

fn sent(server: &Single, request: &str) -> TcpStream {
    let mut stream = TcpStream::connect(server.host()).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    stream
}

#[test]
fn a_client_that_closes_its_sending_half_gets_an_answer_that_no_proxy_may_reuse() {
    let server = Single::with(&[]);
    for (request, status) in [
        ("PUT /kv/x HTTP/1.1\r\ncontent-length: 1\r\n\r\n1", "201"),
        ("PUT /kv/x HTTP/1.1\r\ncontent-length: 2\r\n\r\n1", "400"),
        (
            "PUT /kv/x HTTP/1.1\r\ntransfer-encoding: gzip, chunked\r\n\r\n0\r\n\r\n",
            "400",
        ),
        ("GET /kv/x HTTP/1.1\r\n\r\n", "200"),
        ("GET /kv?prefix=x HTTP/1.1\r\n\r\n", "200"),
        ("GET /kv?prefix=%FF HTTP/1.1\r\n\r\n", "400"),
        // The client may be gone, so its place is freed at once.
        ("GET /kv/y?after=0&wait=300 HTTP/1.1\r\n\r\n", "304"),
    ] {
        let mut stream = sent(&server, request);
        stream.shutdown(std::net::Shutdown::Write).unwrap();
        let answer = std::io::read_to_string(&mut stream).unwrap();
        assert!(
            answer.starts_with(&format!("HTTP/1.1 {status}")),
            "{request}: {answer}"
        );
        assert!(answer.contains("cache-control: no-cache"), "{answer}");
    }
}

#[test]
fn a_stop_answers_the_clients_that_wait() {
    let server = Single::with(&[]);
    // The second request waits as soon as the first is answered.
    let requests = "GET /health HTTP/1.1\r\n\r\nGET /kv/x?after=0&wait=300 HTTP/1.1\r\n\r\n";
    let stream = sent(&server, requests);
    stream.peek(&mut [0]).unwrap();
    server.ask("PUT /kv/y", &[], "1");

    server.server.signal("TERM");
    let answers = std::io::read_to_string(stream).unwrap();
    assert!(
        answers.contains("HTTP/1.1 503") && answers.contains("stopping"),
        "{answers}"
    );
}

#[test]
fn a_tag_is_the_index_of_its_write() {
    let server = Single::with(&[]);
    let tag = number_in(&server.ask("PUT /kv/x", &[], "1").1.unwrap());
    assert_eq!(tag, header_of(&format!("{}/kv/x", server.url), "raft-applied"));

    // A later cluster can have the same tag for another value.
    assert!(
        exchange(server.host(), "GET /kv/x HTTP/1.1", "")
            .concat()
            .contains("no-store")
    );
}

#[test]
fn a_loop_of_waits_notices_a_new_cluster() {
    let [old, new] = [&["a", "b", "old"][..], &["new"]].map(|values| {
        let server = Single::with(&[]);
        for value in values {
            server.ask("PUT /kv/x", &[], value);
        }
        server
    });
    let [old_key, new_key] = [&old, &new].map(|server| format!("{}/kv/x", server.url));

    let after = header_of(&old_key, "raft-applied");
    let next = header_of(&format!("{new_key}?after={after}&wait=0"), "raft-applied");
    assert_eq!(
        new.ask(&format!("GET /kv/x?after={next}&wait=0"), &[], "").2,
        "new"
    );
    assert_eq!(
        new.ask(&format!("GET /kv/gone?after={after}&wait=0"), &[], "").0,
        404
    );

    // A local read can't tell a new cluster from a server that lags.
    let local = format!("{new_key}?after={after}&wait=0&read=local");
    assert_eq!(header_of(&local, "raft-applied"), after);
    assert_ne!(
        header_of(&local, "raft-cluster"),
        header_of(&old_key, "raft-cluster")
    );
    assert_eq!(
        header_of(&new_key, "raft-cluster"),
        new.json("GET /members")["cluster"]
    );
}

#[test]
fn no_tag_with_the_base_of_another_cluster_matches() {
    let old = format!("\"{}\"", (1_u64 << 52) + 3);
    let server = Single::with(&[]);
    let new = server.ask("PUT /kv/x", &[], "new").1.unwrap();
    let server = server.restart();

    let read = server.ask("GET /kv/x", &[("If-None-Match", &old)], "");
    assert_eq!(read, (200, Some(new.clone()), "new".to_owned()));
    assert_eq!(server.ask("PUT /kv/x", &[("If-Match", &old)], "").0, 412);
    let wait = format!("GET /kv/x?wait=0&after={}", old.trim_matches('"'));
    assert_eq!(server.ask(&wait, &[], ""), read);
    assert_eq!(server.ask(&wait.replace("/x", "/gone"), &[], "").0, 404);
    assert_eq!(
        server.json("GET /kv")["keys"],
        serde_json::json!([{"key": "x", "etag": new, "bytes": 3}])
    );
}

#[test]
fn a_log_index_still_names_the_value_that_it_wrote() {
    let server = Single::with(&[]);
    server.ask("PUT /kv/x", &[], "1");
    let tag = format!("\"{}\"", server.json("GET /status")["last_index"]);
    assert_eq!(server.ask("PUT /kv/x", &[("If-Match", &tag)], "2").0, 204);
    assert_eq!(server.ask("PUT /kv/x", &[("If-Match", &tag)], "3").0, 412);
}

#[test]
fn no_session_of_another_cluster_counts() {
    let open = |server: &Single| server.json("POST /sessions")["session"].to_string();
    let (old, server) = (open(&Single::with(&[])), Single::with(&[]));
    let new = open(&server);

    let write = |session| {
        server
            .ask(
                "PUT /kv/x",
                &[("Raft-Session", session), ("Raft-Serial", "1")],
                "1",
            )
            .0
    };
    assert_eq!([write(&new), write(&old)], [201, 409]);
}

/// Sends a request, and returns the head of its answer in lower case.
fn head_of_answer(server: &Single, request: &str, headers: &str, body: &str) -> String {
    let mut connection = TcpStream::connect(server.host()).unwrap();
    write!(
        connection,
        "{request} HTTP/1.1\r\nhost: localhost\r\n{headers}\r\n{body}"
    )
    .unwrap();

    let lines = BufReader::new(connection).lines().map(Result::unwrap);
    let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
    head.join("\n").to_lowercase()
}

#[test]
fn answer_announces_the_close_exactly_if_it_leaves_a_body_unread() {
    let server = Single::with(&[]);
    let long = "x".repeat(100_000);
    let sized = ("content-length: 100000\r\n", long.as_str());
    let chunked = ("transfer-encoding: chunked\r\n", "1\r\nx\r\n0\r\n\r\n");

    for (request, (headers, body), status, closes) in [
        ("PUT /kv/x", sized, 201, false),
        ("PUT /kv/x", chunked, 204, false),
        ("GET /kv/x", ("", ""), 200, false),
        ("PUT /kv/x?unknown", ("content-length: 0\r\n", ""), 400, false),
        ("PUT /kv/x?unknown", sized, 400, true),
        // The server reads a short body itself, unless it stays away or must be asked for.
        ("PUT /kv/x?unknown", chunked, 400, false),
        ("PUT /kv/x?unknown", ("content-length: 1\r\n", "x"), 400, false),
        ("PUT /kv/x?unknown", ("content-length: 2\r\n", "x"), 400, true),
        (
            "PUT /kv/x?unknown",
            ("content-length: 1\r\nexpect: 100-continue\r\n", ""),
            400,
            true,
        ),
        ("PUT /nowhere", sized, 404, true),
        ("GET /kv/x", sized, 200, true),
        ("PUT /kv/x", ("content-length: 999999999\r\n", "x"), 413, true),
    ] {
        let head = head_of_answer(&server, request, headers, body);

        assert!(
            head.starts_with(&format!("http/1.1 {status}")),
            "{request}: {head}"
        );
        assert_eq!(head.contains("connection: close"), closes, "{request}: {head}");
    }
}

#[test]
fn each_400_that_closes_its_connection_says_so() {
    let server = Single::with(&[]);
    let chunked = "PUT /kv/x HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n";
    let mut silent_closes = Vec::new();
    for request in [
        &format!("{chunked}zz\r\n"),
        &format!("{chunked}1\r\nx\r\nzz\r\n"),
        &format!("{chunked}1\r\nxyz\r\n"),
        &format!("{chunked}1\r\nx\r\n"),
        "PUT /kv/x HTTP/1.1\r\ncontent-length: 2\r\n\r\n1",
        "PUT /kv/x?unknown HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n",
        "PUT /kv/x HTTP/1.1\r\ncontent-length: many\r\n\r\n",
        "GET /kv/x HTTP/1.1\r\nno colon\r\n\r\n",
        "GET /kv?limit=0 HTTP/1.1\r\nconnection: close\r\n\r\n",
        "GET /kv?limit=0 HTTP/1.0\r\n\r\n",
        "PUT /kv/x HTTP/1.0\r\nconnection: keep-alive\r\ncontent-length: 2\r\n\r\n1",
    ] {
        let stream = sent(&server, request);
        stream.shutdown(std::net::Shutdown::Write).unwrap();
        let answer = std::io::read_to_string(stream).unwrap();

        assert!(answer.contains(" 400 Bad Request"), "{request}: {answer}");
        if !answer.contains("\r\nconnection: close\r\n") || answer.contains("keep-alive") {
            silent_closes.push(request.to_owned());
        }
    }
    assert!(silent_closes.is_empty(), "{silent_closes:#?}");
}
