//! Decides which simulated faults can also occur in `labrpc`, the course's network.

use std::time::Duration;

use raft_simulator::playground::{Command, TimedCommand};

/// The longest delay of a request in `labrpc`. Responses can be much later.
const DELAY_MAX: Duration = Duration::from_millis(27);

/// Returns a remark for the student if the course's tests could cause all faults of a failed run.
///
/// A run with other faults gets no remark, because the mistake may not depend on those faults.
pub fn remark_if_possible_in_labrpc(commands: &[TimedCommand]) -> Option<&'static str> {
    if commands.iter().all(|timed| is_possible_in_labrpc(&timed.command)) {
        Some("The course's network can cause this.")
    } else {
        None
    }
}

fn is_possible_in_labrpc(command: &Command) -> bool {
    match command {
        Command::Link { settings, .. } => {
            let has_unsupported_fault =
                settings.duplication_ppm != 0 || settings.reordering_ppm != 0 || settings.straggling_ppm != 0;
            !has_unsupported_fault && settings.latency.max() <= DELAY_MAX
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
        let remark_for = |command: &str| {
            let script = Script::parse(&format!("(commands: [(at: 0, do: {command})])")).unwrap();
            remark_if_possible_in_labrpc(&script.commands)
        };
        for command in [
            "Crash(1)",
            "Partition([[1], [2, 3]])",
            "Link(settings: (latency: (0, 27000), loss_ppm: 9))",
        ] {
            assert_eq!(remark_for(command), Some("The course's network can cause this."));
        }
        assert!(remark_for("Link(settings: (latency: (0, 27001)))").is_none());
        assert!(remark_for("Link(settings: (duplication_ppm: 1))").is_none());
    }
}
