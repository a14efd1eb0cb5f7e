//! `heal all`: the commands that end every fault.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_simulator::explain::is_slower_than_usual;
use raft_simulator::playground::{
    ClusterView, Command, Condition, DiskFault, DiskSettings, LinkSettings, NodeView,
};

/// Per-server disk settings that override the cluster-wide ones. A [`ClusterView`] lacks them.
pub type DiskOverrides = BTreeMap<NodeId, DiskSettings>;

/// Returns the commands that end all faults of links, disks and clocks, restore all links, and
/// start all servers.
///
/// A scene may have links and disks that are faster than the default. They keep their speed.
pub fn build_heal_all_commands(cluster: &ClusterView, disks: &DiskOverrides) -> Vec<Command> {
    let mut commands = Vec::new();
    if !cluster.cut.is_empty() {
        commands.push(Command::Heal);
    }

    let common_link = cluster.settings.link;
    let is_faulty = |link: &LinkSettings| link_settings_without_faults(*link) != *link;
    if is_faulty(&common_link) || cluster.links.values().any(is_faulty) {
        commands.push(Command::Link {
            from: None,
            to: None,
            settings: link_settings_without_faults(common_link),
        });
    }

    let common_disk = cluster.settings.disk;
    let is_slow = |disk: &DiskSettings| is_slower_than_usual(disk.latency, DiskSettings::default().latency);
    if is_slow(&common_disk) || disks.values().any(is_slow) {
        let settings = if is_slow(&common_disk) {
            DiskSettings::default()
        } else {
            common_disk
        };
        commands.push(Command::Disk { node: None, settings });
    }

    for server in &cluster.nodes {
        push_server_repairs(server, &mut commands);
    }
    commands
}

/// Returns the default link settings, but keeps the latency unless it is high enough to be a fault.
fn link_settings_without_faults(link: LinkSettings) -> LinkSettings {
    let defaults = LinkSettings::default();
    if is_slower_than_usual(link.latency, defaults.latency) {
        return defaults;
    }
    LinkSettings {
        latency: link.latency,
        ..defaults
    }
}

/// Appends the commands that repair a server's disk and clock, and that get it running again.
fn push_server_repairs(server: &NodeView, commands: &mut Vec<Command>) {
    let node = server.id;

    let has_disk_fault = server.disk.syncs_fail || server.disk.room.is_some();
    if has_disk_fault {
        let fault = DiskFault::Mended;
        commands.push(Command::DiskFault { node, fault });
    }

    if server.clock.drift_ppm != 0 {
        commands.push(Command::Drift { node, ppm: 0 });
    }

    match server.condition {
        Condition::Down => commands.push(Command::Restart(node)),
        Condition::Frozen => commands.push(Command::Thaw(node)),
        Condition::Up => {}
    }
}
