//! Decides whether a line works where the user types: on the screen, at the prompt or in a script,
//! and with or without a task.

use raft_play_files::language::{LEADER, build_heal_all_commands};
use raft_play_files::rehearsal::refers_to_missing_leader;
use raft_play_files::save::scalar::neutralised;
use raft_simulator::playground::Command;

use super::lookup::identify_command;
use super::scope::CommandScope;
use crate::state::action::{Action, Exit};
use crate::state::view::Host;

/// The place at which a line was typed, with its limits.
pub(crate) struct CommandPlace<'a> {
    pub(crate) scope: CommandScope<'a>,
    /// True if the place can execute the command with this main name and this action.
    pub(crate) supports: &'a dyn Fn(&str, &Action) -> bool,
    /// True if the current task permits these commands, or if there is no task.
    pub(crate) permits: &'a dyn Fn(&[Command]) -> bool,
}

impl CommandPlace<'_> {
    /// True if `line` is a complete command that is allowed here.
    ///
    /// The cluster may still refuse it at this moment, as it refuses to restart a running server.
    pub(super) fn accepts(&self, line: &str) -> bool {
        // A suggestion can repeat the user's words, and must be safe to print.
        if neutralised(line) != line {
            return false;
        }

        // Scripts and the prompt wait for a leader, so without one, check the line with any server.
        let scope = &self.scope;
        let line = match scope.cluster.nodes.first() {
            Some(node) if refers_to_missing_leader(line, scope.cluster) => {
                replace_leader_argument(line, &scope.format_server_argument(node.id))
            }
            _ => line.to_owned(),
        };

        let Ok((command, canonical_line)) = identify_command(&line, scope) else {
            return false;
        };
        let Ok(action) = command.parse(&canonical_line.arguments, scope) else {
            return false;
        };

        let quits_page = action == Action::Leave(Exit::Quit) && scope.host != Host::Terminal;
        !quits_page
            && scope
                .servers
                .find_refusal(&action, scope.machine_vtable)
                .is_none()
            && (self.supports)(command.name, &action)
            && self.permits_action(action)
    }

    fn permits_action(&self, action: Action) -> bool {
        let commands = match action {
            Action::Do(command) => vec![command],
            Action::DoAll(commands) => commands,
            Action::Propose { to, command } => vec![Command::Propose { to, command }],
            Action::EndFaults => {
                let context = self.scope.parse_context();
                build_heal_all_commands(context.cluster, context.disks)
            }
            _ => return true,
        };
        (self.permits)(&commands)
    }
}

/// Turns `crash leader` into `crash 1`, if `server` is `1`. In a condition such as `a leader`, the
/// word names no server.
fn replace_leader_argument(line: &str, server: &str) -> String {
    match line.split_once(' ') {
        Some((name, LEADER)) if name != "until" => format!("{name} {server}"),
        _ => line.to_owned(),
    }
}
