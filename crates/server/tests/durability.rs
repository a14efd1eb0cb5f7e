//! The functions that bypass the durability rule exist only with the feature `simulation`, and are deprecated.
//!
//! Cargo unifies features, so this crate's tests can be built with the feature. Therefore this test
//! creates a package that depends on `raft-server` like an application. The same program must
//! compile with the feature, with a warning for each function. Without the feature, each one must be missing.

use std::fs;
use std::path::Path;
use std::process::Command;

/// The functions that the program calls. Both `Driver` and `Node` have a `resume`.
const BYPASSES: &[&str] = &[
    "sealed",
    "reseal",
    "sync_handle",
    "resume",
    "resume_pending",
    "image",
    "resume",
    "resume_sync",
];

/// Checks the program with these arguments for Cargo. Returns the compiler's messages.
fn check_program(package: &Path, arguments: &[&str]) -> String {
    let output = Command::new(env!("CARGO"))
        .args(["check", "--offline", "--quiet", "--message-format=short"])
        .args(arguments)
        .arg("--manifest-path")
        .arg(package.join("Cargo.toml"))
        .arg("--target-dir")
        .arg(package.join("target"))
        .output()
        .expect("Cargo runs the tests, so it can be started");
    let text = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.success(), !text.contains("error"), "{text}");
    text.into_owned()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn applications_can_not_bypass_the_durability_rule() {
    let server = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let package = Path::new(env!("CARGO_TARGET_TMPDIR")).join("application");
    let manifest = format!(
        "[package]\n\
         name = \"application\"\n\
         edition = \"2024\"\n\
         [features]\n\
         simulation = [\"raft-server/simulation\"]\n\
         [dependencies]\n\
         raft-server = {{ path = {server:?} }}\n\
         [workspace]\n"
    );
    fs::create_dir_all(package.join("src")).expect("the target folder can be written");
    for (file, text) in [
        ("Cargo.toml", manifest.as_str()),
        ("Cargo.lock", include_str!("../../../Cargo.lock")),
        ("src/main.rs", include_str!("durability/application.rs")),
    ] {
        fs::write(package.join(file), text).expect("the target folder can be written");
    }

    let with_feature = check_program(&package, &["--features", "simulation"]);
    assert!(!with_feature.contains("error"), "{with_feature}");
    let without_feature = check_program(&package, &[]);

    for function in BYPASSES {
        let uses = BYPASSES.iter().filter(|other| *other == function).count();
        let warning = format!("::{function}`: this bypasses the durability rule");
        assert_eq!(
            with_feature.matches(&warning).count(),
            uses,
            "{function}: {with_feature}"
        );
        let error = format!(" named `{function}` found");
        assert_eq!(
            without_feature.matches(&error).count(),
            uses,
            "{function}: {without_feature}"
        );
    }
}
