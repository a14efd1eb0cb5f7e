//! Which of our faults the course's own network has, too.

use std::time::Duration;

use raft_simulator::playground::{Command, TimedCommand};

/// The longest delay of a request in `labrpc`. Responses can be much later.
const DELAY_MAX: Duration = Duration::from_millis(27);

/// Says so if the course's tests could cause the faults of a failed run. A run with other faults proves
/// nothing, because the mistake may not need them.
pub fn remark(commands: &[TimedCommand]) -> Option<&'static str> {
    let is_possible = commands.iter().all(|timed| is_of_labrpc(&timed.command));
    is_possible.then_some("The course's network can cause this.")
}

fn is_of_labrpc(command: &Command) -> bool {
    match command {
        Command::Link { settings, .. } => {
            let rates = [
                settings.duplication_ppm,
                settings.reordering_ppm,
                settings.straggling_ppm,
            ];
            rates == [0; 3] && settings.latency.max() <= DELAY_MAX
        }
        Command::Duplicate(_)
        | Command::Hold(_)
        | Command::Manual(_)
        | Command::Freeze(_)
        | Command::Drift { .. }
        | Command::FireTimer(_)
        | Command::Disk { .. } => false,
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use raft_play_files::save::script::Script;

    use super::*;

    #[test]
    fn only_faults_that_labrpc_has_get_the_remark() {
        let of = |command: &str| {
            remark(
                &Script::parse(&format!("(commands: [(at: 0, do: {command})])"))
                    .unwrap()
                    .commands,
            )
        };
        for own in [
            "Crash(1)",
            "Partition([[1], [2, 3]])",
            "Link(settings: (latency: (0, 27000), loss_ppm: 9))",
        ] {
            assert_eq!(of(own), Some("The course's network can cause this."));
        }
        assert!(of("Link(settings: (latency: (0, 27001)))").is_none());
        assert!(of("Link(settings: (duplication_ppm: 1))").is_none());
    }
}
