//! Tells the crate whether it is optimised.
//!
//! `cfg(debug_assertions)` can't tell, because an optimised build may keep its assertions.

fn main() {
    println!("cargo::rustc-check-cfg=cfg(optimised)");
    if std::env::var("OPT_LEVEL").expect("Cargo sets it") != "0" {
        println!("cargo::rustc-cfg=optimised");
    }
    println!("cargo::rerun-if-changed=build.rs");
}
