//! All integration tests of this crate, in one program.

#[path = "../../simulator/tests/common"]
mod common {
    pub mod choices;
}

#[expect(dead_code, reason = "the tests of the servers use the rest")]
mod crash_points {
    #[path = "../../../server/tests/crash_points/disk.rs"]
    mod disk;
    #[path = "../../../server/tests/crash_points/mutants.rs"]
    mod mutants;
    mod saves;
    #[path = "../../../server/tests/crash_points/survivors.rs"]
    mod survivors;
}

mod broken_rules;
mod every_scene;
mod field_names;
mod homework;
mod loaded_checks;
mod named_servers;
mod possible;
mod save_exact;
mod save_files;
mod save_hostile;
mod save_shipped;
mod scenarios;
mod scenes;
mod script;
mod shortcuts;
mod two_machines;
mod without;
