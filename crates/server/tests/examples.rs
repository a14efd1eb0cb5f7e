//! Runs the examples of this crate and checks their output.

#[expect(dead_code, reason = "an example's `main` prints what its test reads")]
#[path = "../examples/mutual_tls.rs"]
mod mutual_tls;

#[test]
fn a_server_with_a_certificate_of_another_authority_is_refused() {
    let certificates = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tls");
    let story = mutual_tls::story(&certificates).expect("three servers can be started");
    assert_eq!(
        story,
        [
            "x=1 is on the disks of S1 and S2",
            "S3 was refused, and its value of x is: none",
        ]
    );
}
