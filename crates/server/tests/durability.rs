//! The functions that bypass the durability rule exist only with the feature `simulation`.
//!
//! Cargo unifies features, so this crate's tests can be built with the feature. Therefore this test
//! creates a package that depends on `raft-server` like an application. The same program must
//! compile with the feature. Without the feature, each function must be missing.

use std::fs;
use std::path::Path;
use std::process::Command;

/// The items that the program imports. `simulation` is the module with the functions of the algorithm's crate.
const BYPASSES: &[&str] = &["simulation", "export_node", "restore_node", "restore_sync"];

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

    for item in BYPASSES {
        let is_missing =
            |line: &str| line.contains("unresolved import") && line.contains(&format!("::{item}`"));
        assert!(
            without_feature.lines().any(is_missing),
            "{item}: {without_feature}"
        );
    }
}
