//! Applies tools outside the script of a step, and undoes the unusual settings of a script.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Settings};

use crate::levels::game::{has_long_election_timeouts, has_rare_heartbeats};
use crate::state::course::Tool;
use crate::state::view::Pace;
use crate::workspace::Workspace;

/// Virtual time that runs after an action that the step did not ask for. It is enough for an
/// election.
const EXPERIMENT_DURATION: Duration = Duration::from_millis(450);

/// Uses a tool that the step did not ask for, and lets time run to show its effect.
pub(super) fn experiment_with_tool(cx: &mut Workspace, tool: Tool, server: NodeId) -> Result<(), String> {
    let cluster = cx.run.cluster();
    if let Some(refusal) = tool.explain_refusal_with_advice(server, cluster) {
        return Err(refusal);
    }
    let command = tool.to_command(server, cx.next_proposal_value(), cluster);

    // With a script's long timeouts, no election would follow.
    if has_long_election_timeouts(cluster) {
        restore_default_timers(cx);
    }

    // A violation halts the cluster, but must not end the experiment.
    cx.run.go_on();
    cx.run.command(command).map_err(|error| error.to_string())?;
    cx.run.go_on();

    cx.run.take_left();
    cx.run.aim_at(None, EXPERIMENT_DURATION);
    cx.view.pace = Pace::Running;
    Ok(())
}

/// Switches all rules on and restores the default timers, so that the playground gets ordinary
/// Raft.
pub(crate) fn restore_default_rules_and_timers(cx: &mut Workspace) {
    let settings = cx.run.cluster().settings.clone();
    execute_scripted_commands(cx, settings.rules.incomplete().map(Command::Keep));

    if settings.election_timeout != Settings::default().election_timeout {
        restore_default_timers(cx);
    }
}

fn restore_default_timers(cx: &mut Workspace) {
    let defaults = Settings::default();
    let cluster = cx.run.cluster();
    let to_millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);

    let mut commands = Vec::new();
    if cluster.settings.heartbeat != defaults.heartbeat {
        commands.push(Command::Heartbeat {
            every_ms: to_millis(defaults.heartbeat),
        });
    }
    commands.push(Command::ElectionTimeout {
        min_ms: to_millis(defaults.election_timeout.min()),
        max_ms: to_millis(defaults.election_timeout.max()),
    });
    commands.push(Command::SpreadTimers);

    // The next heartbeat can still be far away, so each leader sends one at once.
    if has_rare_heartbeats(cluster) {
        for leader in cluster.leaders() {
            commands.push(Command::FireTimer(leader.id));
        }
    }

    execute_scripted_commands(cx, commands);
}

fn execute_scripted_commands(cx: &mut Workspace, commands: impl IntoIterator<Item = Command>) {
    for command in commands {
        cx.run.go_on();
        // Errors are expected: without a running follower, there is no timer to spread.
        drop(cx.run.execute_scripted_command(command));
    }
}
