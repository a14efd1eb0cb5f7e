//! Finds the folder that contains `assets/golab`.
//!
//! A published package contains only the crate's folder, so `included` has a symlink to the assets.
//! Git for Windows checks out symlinks as text files. In that case, the checkout's root is used.

use std::path::PathBuf;

fn main() {
    let crate_folder = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").expect("Cargo sets it"));

    // The path is relative, because Cargo keeps this output when the checkout is moved.
    let folder = if crate_folder.join("included/assets/golab").is_dir() {
        "included"
    } else {
        "../.."
    };
    println!("cargo::rustc-env=RAFT_PLAY_INCLUDED={folder}");
    println!("cargo::rerun-if-changed=build.rs");
}
