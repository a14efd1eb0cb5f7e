//! What grows is refused at its limit, and the server runs on.

use super::errors::upload_and_then_read;
use super::*;
use crate::common::program::program;

/// Starts the program with a hard limit of open files.
fn with_files(limit: u32, arguments: &[&str]) -> Program {
    rlimit::increase_nofile_limit(4096).unwrap();
    let script = format!("ulimit -n {limit} && exec \"$0\" \"$@\"");
    let mut process = Command::new("sh")
        .args(["-c", &script, program()])
        .args(arguments)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let output = BufReader::new(process.stdout.take().unwrap());
    Program { process, output }
}

fn send(host: &str, text: &str) -> TcpStream {
    let mut stream = TcpStream::connect(host).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(text.as_bytes()).unwrap();
    stream
}

fn head_of(stream: &TcpStream) -> Vec<String> {
    BufReader::new(stream)
        .lines()
        .map(Result::unwrap)
        .take_while(|line| !line.is_empty())
        .collect()
}

#[test]
fn connections_and_waiters_leave_files_for_the_disk() {
    let Single { folder, .. } = Single::with(&[]);
    let mut server = with_files(
        256,
        &[
            "serve",
            "--log",
            "error",
            "--data-dir",
            folder.path().to_str().unwrap(),
        ],
    );
    let (url, kept) = (url_of(&mut server), agent());
    let ask = |method, path| patiently_with(&kept, method, &format!("{url}{path}"), &[], "");
    let json = |path| serde_json::from_str::<Value>(&ask("GET", path).2).unwrap();
    ask("PUT", "/kv/y");
    let host = url.trim_start_matches("http://");
    // There are 128 places, and half of them may wait.
    let waiters: Vec<_> = (0..65)
        .map(|_| send(host, "GET /kv/x?after=0 HTTP/1.1\r\n\r\n"))
        .collect();
    eventually(|| {
        waiters.iter().any(|waiter| {
            waiter.set_nonblocking(true).unwrap();
            let is_refused = waiter.peek(&mut [0]).is_ok();
            waiter.set_nonblocking(false).unwrap();
            is_refused
        })
    });
    let members = json("/members");
    let idle = [host, members["address"].as_str().unwrap()]
        .map(|host| (0..200).map(|_| send(host, "")).collect::<Vec<_>>());
    assert!(head_of(&send(host, ""))[0].contains("503"));
    // Only a few refused connections are read to their end, so the silent ones must be closed first.
    std::thread::sleep(Duration::from_secs(3));
    assert!(upload_and_then_read(host, "", 8 << 20).starts_with("HTTP/1.1 503"));
    ask("PUT", "/kv/x");
    assert_eq!(
        waiters
            .iter()
            .filter(|waiter| head_of(waiter)[0].contains("200"))
            .count(),
        64
    );
    ask("POST", "/snapshot");
    eventually(|| json("/status")["snapshot_index"] != 0);
    drop(idle);
    assert_eq!(patiently("GET", &format!("{url}/ready"), &[], "").0, 200);
}

#[test]
fn full_store_takes_only_what_does_not_grow() {
    let server = Single::with(&["--store-limit", "1"]);
    let all = "x".repeat((1 << 20) - 129);
    assert_eq!(server.ask("PUT /kv/a", &[], &all).0, 201);
    let server = server.restart();
    for (request, body, status) in [
        ("PUT /kv/a", &*format!("{all}x"), 507),
        ("PUT /kv/b", "", 507),
        ("PUT /kv/a", &all, 204),
        ("DELETE /kv/a", "", 204),
        ("PUT /kv/b", "", 201),
    ] {
        assert_eq!(server.ask(request, &[], body).0, status, "{request}");
    }
    assert!(
        head_of(&send(
            server.host(),
            "PUT /kv/a HTTP/1.1\r\ncontent-length: 9999999999\r\n\r\n"
        ))[0]
            .contains("413")
    );
}

#[test]
fn only_the_oldest_overwritten_values_give_way_to_slow_readers() {
    const LENGTH: usize = 16 << 20;
    let server = Single::with(&["--election-timeout", "2s"]);
    let begin = |(key, letter): (char, char)| {
        patiently(
            "PUT",
            &format!("{}/kv/{key}", server.url),
            &[],
            &letter.to_string().repeat(LENGTH),
        );
        let stream = send(
            server.host(),
            &format!("GET /kv/{key} HTTP/1.1\r\nconnection: close\r\n\r\n"),
        );
        stream.peek(&mut [0]).unwrap();
        (stream, letter)
    };
    let is_whole = |(mut stream, letter): (TcpStream, char)| {
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        let (head, body) = answer.split_once("\r\n\r\n").unwrap();
        assert!(head.contains(&format!("content-length: {LENGTH}")), "{head}");
        assert_eq!(body, letter.to_string().repeat(body.len()));
        body.len() == LENGTH
    };

    // Six values fit. The first key is not overwritten, so its value costs nothing.
    let readers: Vec<_> = "xyyyyyyy".chars().zip('a'..).map(begin).collect();
    let whole: Vec<bool> = readers.into_iter().map(is_whole).collect();
    assert_eq!(whole, [true, false, true, true, true, true, true, true]);
}

#[test]
fn sessions_and_members_are_limited() {
    let server = Single::with(&[]);
    let url = format!("{}/sessions", server.url);
    std::thread::scope(|scope| {
        for _ in 0..50 {
            scope.spawn(|| {
                let agent = agent();
                for _ in 0..200 {
                    assert_eq!(ask_with(&agent, "POST", &url, &[], "").unwrap().0, 200);
                }
            });
        }
    });
    assert_eq!(server.ask("POST /sessions", &[], "").0, 503);
    let join = |token| server.ask(&format!("POST /members?token={token}"), &[], "").0;
    assert!((2..=128).all(|token| join(token) == 200));
    assert_eq!([join(129), join(2)], [409, 200]);
}

#[cfg(feature = "web")]
#[test]
fn page_serves_a_hall_also_after_too_many_visitors() {
    let mut server = with_files(1024, &["web", "--listen", "127.0.0.1:0"]);
    let line = server.line_with("http://");
    let host = line.split('/').nth(2).unwrap();
    let hall: Vec<_> = (0..500)
        .map(|_| send(host, "HEAD / HTTP/1.1\r\naccept-encoding: br, gzip\r\n\r\n"))
        .collect();
    for visitor in &hall {
        let head = head_of(visitor).concat();
        assert!(
            head.starts_with("HTTP/1.1 200") && head.contains("content-encoding: gzip"),
            "{head}"
        );
    }
    drop((0..600).map(|_| send(host, "")).collect::<Vec<_>>());
    let url = format!("http://{host}/");
    let (_, tag, page) = patiently("GET", &url, &[("Accept-Encoding", "gzip;q=0.0")], "");
    assert_eq!(
        patiently("GET", &url, &[("If-None-Match", &tag.unwrap())], "").0,
        304
    );
    let packed = agent()
        .get(&url)
        .header("Accept-Encoding", "gzip")
        .call()
        .unwrap()
        .into_body()
        .into_reader();
    assert_eq!(
        std::io::read_to_string(flate2::read::GzDecoder::new(packed)).unwrap(),
        page
    );
}
