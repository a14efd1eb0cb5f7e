//! Finds the folder that contains `assets/golab`.
//!
//! A package has only the crate's own folder, so `included` links to it. Git for Windows writes
//! links as text files. Then the folder of the checkout is used directly.

use std::path::PathBuf;

fn main() {
    let own = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").expect("Cargo sets it"));

    // The path is relative, because Cargo keeps this output when the checkout is moved.
    let folder = if own.join("included/assets/golab").is_dir() {
        "included"
    } else {
        "../.."
    };
    println!("cargo::rustc-env=RAFT_PLAY_INCLUDED={folder}");
    println!("cargo::rerun-if-changed=build.rs");
}
