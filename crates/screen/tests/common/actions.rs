//! Random commands for the palette.

use raft_simulator::fuzz::Random;

/// Returns a random command for a cluster of `nodes` servers, e.g. `crash 1,3` or `propose k7=1`.
///
/// A write has `turn` in its key, so writes of different turns never share a key.
pub fn action(random: &mut Random, nodes: u64, turn: u32) -> String {
    let [server, other_server] = [(); 2].map(|()| 1 + random.below(nodes));
    match random.below(35) {
        0 | 1 => "isolate leader".to_owned(),
        2 => format!("partition {server},{other_server}"),
        3 | 4 => "heal".to_owned(),
        5 => format!("crash {server},{other_server}"),
        6 => format!("{} {server}", random.one_of(&["power-cut", "tear", "freeze"])),
        7 => "restart all".to_owned(),
        8 => format!("loss {}%", random.one_of(&[0, 30, 60, 100])),
        9 | 10 => "snapshot leader".to_owned(),
        11 => "join".to_owned(),
        12 => format!("{} {server}", random.one_of(&["remove", "promote", "transfer"])),
        13 => format!("elect {server}"),
        14 => random
            .one_of(&["prevote on", "reroute on", "compact 3", "voters 1,2,3"])
            .to_owned(),
        15 => format!("disk {server} {}", random.one_of(&["fails", "full", "50..200"])),
        16 => "crash leader".to_owned(),
        17..=19 => "heal all".to_owned(),
        20..=23 => format!("propose {server} k{turn}=1"),
        24 => format!("read {server} k1"),
        25 | 26 => "read leader k1".to_owned(),
        _ => format!("propose k{turn}=1"),
    }
}
