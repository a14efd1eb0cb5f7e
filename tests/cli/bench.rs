//! `raft-play bench`.

use crate::common::program::{empty_folder, program, run};

#[test]
fn only_an_unoptimised_program_warns_about_its_figures() {
    let ran = run(empty_folder(), "bench --mode inline --proposals 10");
    assert_eq!((ran.code, ran.json().len()), (0, 1), "{}", ran.error);

    let is_from_cargo_run = cfg!(debug_assertions) && program() == env!("CARGO_BIN_EXE_raft-play");
    if is_from_cargo_run {
        assert!(ran.error.contains("without optimisation"), "{}", ran.error);
        assert!(ran.error.contains("cargo install"), "{}", ran.error);
    } else {
        assert_eq!(ran.error, "");
    }
}
