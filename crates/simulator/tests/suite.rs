//! All integration tests of this crate, in one program.

mod common {
    pub mod choices;
    pub mod cluster;
    pub mod every_command;
    pub mod lab;
    pub mod random;
    #[expect(dead_code, reason = "the tests of the algorithm use the rest")]
    #[path = "../../../consensus/tests/common/server.rs"]
    pub mod server;
    pub mod watch;
}

mod clusters;
mod core_properties;
mod data_directory;
mod explanations;
mod frozen_nodes;
mod fuzz;
mod gossip;
mod hand;
mod histories;
mod hostile_images;
mod late_messages;
mod load;
mod manual;
mod membership;
mod mirrors;
mod oracles;
mod reads;
mod reroute;
mod rules;
mod sessions;
mod snapshots;
mod spacetime;
mod state_machines;
mod timeline;
mod witness;
mod world;
