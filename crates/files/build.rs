//! Finds the folder that contains `saves` and `assets`.
//!
//! A published package contains only this crate's folder, so `included` has symlinks to both. Git
//! for Windows checks symlinks out as text files. In that case, the repository root is used.

use std::path::PathBuf;

fn main() {
    let crate_dir = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").expect("Cargo sets it"));

    // The path is relative, because Cargo keeps this output when the checkout is moved.
    let folder = if crate_dir.join("included/saves").is_dir() {
        "included"
    } else {
        "../.."
    };
    println!("cargo::rustc-env=RAFT_PLAY_INCLUDED={folder}");
    println!("cargo::rerun-if-changed=build.rs");
}
