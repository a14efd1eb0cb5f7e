//! Formats the settings of a cluster as the commands that would set them.

use raft_consensus::Limits;
use raft_simulator::explain::is_slower_than_usual;
use raft_simulator::playground::{Command, Settings, Span, Switch};

use super::{format_cluster_command, format_millis_range, format_workload};
use crate::language::ParseContext;

/// Returns a line for each setting that differs from its default, e.g. `prevote on` or
/// `heartbeat 40`. Faults and broken rules are left out, because they are listed separately.
pub fn format_changed_settings(context: &ParseContext<'_>) -> Vec<String> {
    let settings = &context.cluster.settings;
    let defaults = Settings::default();
    let names = context.names.display_names();

    let mut commands = commands_for_enabled_switches(settings);
    commands.extend(commands_for_changed_limits(&settings.limits, &defaults.limits));
    let mut lines: Vec<String> = commands
        .iter()
        .filter_map(|command| format_cluster_command(command, &names))
        .collect();

    if settings.rules.is_plain_figure_2() {
        lines.push("figure-2".to_owned());
    }
    if settings.election_timeout != defaults.election_timeout {
        let range = format_millis_range(settings.election_timeout);
        lines.push(format!("election-timeout {range}"));
    }
    for (id, range) in &context.cluster.election_timeouts {
        lines.push(format!("election-timeout {id} {}", format_millis_range(*range)));
    }
    if settings.heartbeat != defaults.heartbeat {
        let millis = settings.heartbeat.as_secs_f64() * 1000.0;
        lines.push(format!("heartbeat {millis}"));
    }
    if let Some(load) = &settings.load {
        lines.push(format_workload(load));
    }
    lines.extend(format_non_fault_latency_changes(context, &defaults));

    lines.iter().map(|line| names.replace_usual_names(line)).collect()
}

/// Returns the commands that turn on the options which are enabled in `settings`.
fn commands_for_enabled_switches(settings: &Settings) -> Vec<Command> {
    let switches = [
        (settings.manual, Command::Manual(Switch::On)),
        (settings.protections.pre_vote, Command::PreVote(Switch::On)),
        (
            settings.protections.check_quorum,
            Command::CheckQuorum(Switch::On),
        ),
        (settings.protections.lease, Command::Lease(Switch::On)),
        (settings.auto_promote, Command::AutoPromote(Switch::On)),
        (settings.reroute, Command::Reroute(Switch::On)),
        (settings.gossip, Command::Gossip(Switch::On)),
    ];

    switches
        .into_iter()
        .filter(|(is_on, _)| *is_on)
        .map(|(_, command)| command)
        .collect()
}

/// Returns the commands that set the limits which differ from their defaults.
fn commands_for_changed_limits(limits: &Limits, defaults: &Limits) -> Vec<Command> {
    let to_commands = |limits: &Limits| {
        [
            Command::Batch {
                entries: limits.entries_per_request.try_into().unwrap_or(u32::MAX),
            },
            Command::UncommittedLimit {
                bytes: limits.uncommitted_weight,
            },
            Command::Compact {
                entries: limits.compaction.entries,
                bytes: limits.compaction.weight,
                keep: limits.compaction.retain,
            },
            Command::Chunk {
                bytes: limits.chunk_bytes,
            },
        ]
    };

    let default_commands = to_commands(defaults);
    to_commands(limits)
        .into_iter()
        .filter(|command| !default_commands.contains(command))
        .collect()
}

/// Returns lines such as `latency S1>S2 1..2` and `disk 0.5..1`, for links and disks whose latency
/// was changed, but is too short to count as a fault.
fn format_non_fault_latency_changes(context: &ParseContext<'_>, defaults: &Settings) -> Vec<String> {
    let mut lines = Vec::new();

    // `inherited` is the latency that would apply without this setting.
    let mut push_if_changed = |prefix: &str, latency: Span, inherited: Span, default: Span| {
        let is_fault = is_slower_than_usual(latency, default);
        if latency != inherited && !is_fault {
            lines.push(format!("{prefix} {}", format_millis_range(latency)));
        }
    };

    // Links: the common latency inherits from the default, and each link from the common latency.
    let default = defaults.link.latency;
    let common = context.cluster.settings.link.latency;
    push_if_changed("latency", common, default, default);
    for ((from, to), link) in &context.cluster.links {
        push_if_changed(&format!("latency {from}>{to}"), link.latency, common, default);
    }

    // Disks inherit in the same way.
    let default = defaults.disk.latency;
    let common = context.cluster.settings.disk.latency;
    push_if_changed("disk", common, default, default);
    for (server, disk) in context.disks {
        push_if_changed(&format!("disk {server}"), disk.latency, common, default);
    }

    lines
}
