//! Certificates that expire soon. They must be new in each run, so these tests need `openssl`.

use std::fs;
use std::path::Path;

use super::*;
use crate::common::program::program;

const DAY: f64 = 86_400.0;
const NEW_KEY: &str = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve -nodes";

fn run_openssl(folder: &Path, arguments: &str) {
    let mut command = Command::new("openssl");
    let output = command
        .args(arguments.split(' '))
        .current_dir(folder)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

/// Creates `NAME.key` and `NAME.pem`.
fn issue(folder: &Path, name: &str, issuer: &str, extension: &str, days: u32) {
    fs::write(folder.join("extension"), extension).unwrap();
    run_openssl(
        folder,
        &format!("req {NEW_KEY} -subj /CN={name} -keyout {name}.key -out request"),
    );
    sign_last_request(folder, name, issuer, days);
}

/// Creates `NAME.pem`, for the subject and the key of the last [`issue`].
fn sign_last_request(folder: &Path, name: &str, issuer: &str, days: u32) {
    run_openssl(
        folder,
        &format!(
            "x509 -req -in request -CA {issuer}.pem -CAkey {issuer}.key -CAcreateserial -sha256 -days {days} \
             -extfile extension -out {name}.pem"
        ),
    );
}

/// Runs a server whose certificate has an intermediate one. `server.pem` has a version of that for each of
/// `intermediate_days`. Returns the server's metric in days, and its log.
fn run_with_certificates(server_days: u32, intermediate_days: &[u32]) -> (f64, String) {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path();
    run_openssl(
        folder,
        &format!("req -x509 {NEW_KEY} -subj /CN=root -keyout authority.key -out authority.pem"),
    );
    issue(folder, "middle", "authority", "basicConstraints=CA:TRUE", 1);
    let mut intermediates = Vec::new();
    for &days in intermediate_days {
        sign_last_request(folder, "middle", "authority", days);
        intermediates.extend(fs::read(folder.join("middle.pem")).unwrap());
    }
    issue(
        folder,
        "server",
        "middle",
        "subjectAltName=IP:127.0.0.1",
        server_days,
    );
    let chain = [fs::read(folder.join("server.pem")).unwrap(), intermediates];
    fs::write(folder.join("server.pem"), chain.concat()).unwrap();

    let options = "serve --found --id 1 --data-dir data --tls . --listen 127.0.0.1:0 --http 127.0.0.1:0";
    let mut server = Program::spawn(
        Command::new(program())
            .args(options.split(' '))
            .current_dir(folder)
            .stderr(fs::File::create(folder.join("log")).unwrap()),
    );
    let url = url_of(&mut server);
    patiently("GET", &format!("{url}/ready"), &[], "");

    let metrics = patiently("GET", &format!("{url}/metrics"), &[], "").2;
    drop(server);
    let mut lines = metrics.lines();
    let seconds = lines.find_map(|line| line.strip_prefix("raft_certificate_expiry_seconds{server=\"1\"} "));
    let days = seconds.expect(&metrics).parse::<f64>().unwrap() / DAY;
    (days, fs::read_to_string(folder.join("log")).unwrap())
}

#[test]
fn server_warns_once_from_thirty_days_before_a_certificate_of_its_chain_expires() {
    for (server_days, intermediate_days, warning) in [
        (1, 90, Some("expires within a day")),
        (90, 30, Some("expires within 30 days")),
        (31, 90, None),
    ] {
        let (days, log) = run_with_certificates(server_days, &[intermediate_days]);

        assert!(
            (days - f64::from(server_days.min(intermediate_days))).abs() < 0.01,
            "{days}"
        );
        assert_eq!(
            log.matches("certificate expires").count(),
            warning.iter().len(),
            "{log}"
        );
        assert!(log.contains(warning.unwrap_or_default()), "{log}");
    }
}

#[test]
fn the_renewal_of_an_intermediate_certificate_counts_in_any_order() {
    for (server_days, intermediate_days, expected_days) in [
        (500, &[10, 400][..], 400.0),
        (500, &[400, 10], 400.0),
        (90, &[10, 400], 90.0),
        (500, &[50, 400, 10], 400.0),
    ] {
        let (days, log) = run_with_certificates(server_days, intermediate_days);

        assert!(
            (days - expected_days).abs() < 0.01,
            "{intermediate_days:?}: {days}"
        );
        assert!(!log.contains("certificate expires"), "{log}");
    }
}

#[test]
fn server_without_a_certificate_has_no_metric_for_it() {
    let metrics = Single::with(&[]).ask("GET /metrics", &[], "").2;

    assert!(
        metrics.contains("raft_term") && !metrics.contains("certificate"),
        "{metrics}"
    );
}
