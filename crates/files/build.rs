//! Finds the folder that contains `saves` and `assets`.
//!
//! A package has only the crate's own folder, so `included` links to them. Git for Windows writes
//! links as text files. Then the folders of the checkout are used directly.

use std::path::PathBuf;

fn main() {
    let own = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").expect("Cargo sets it"));
    let linked = own.join("included");
    let folder = if linked.join("saves").is_dir() {
        linked
    } else {
        own.join("../..")
    };
    println!("cargo::rustc-env=RAFT_PLAY_INCLUDED={}", folder.display());
    println!("cargo::rerun-if-changed=build.rs");
}
