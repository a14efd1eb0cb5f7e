//! The functions that bypass the durability rule exist only with the feature `simulation`.
//!
//! Cargo unifies features, so this crate's tests can be built with the feature. Therefore this test
//! creates a package that depends on `raft-server` like an application. The same program must
//! compile with the feature, and fail without it because each of the functions is missing.

use std::fs;
use std::path::Path;
use std::process::Command;

/// The functions that the program calls.
const BYPASSES: &[&str] = &["sealed", "reseal", "sync_handle", "resume", "resume_pending"];

/// Checks the program with these arguments for Cargo. Returns the errors, one per line.
fn errors(package: &Path, arguments: &[&str]) -> Vec<String> {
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
    let errors: Vec<_> = text.lines().filter(|line| line.contains("error")).collect();
    assert_eq!(output.status.success(), errors.is_empty(), "{text}");
    errors.into_iter().map(str::to_owned).collect()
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

    assert_eq!(errors(&package, &["--features", "simulation"]), [""; 0]);
    let errors = errors(&package, &[]);
    for function in BYPASSES {
        let missing = |error: &&String| {
            error.contains("error[E0599]") && error.contains(&format!(" named `{function}` found"))
        };
        assert_eq!(
            errors.iter().filter(missing).count(),
            1,
            "{function}: {errors:#?}"
        );
    }
}
