//! `heal all`: the commands that end every fault.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_simulator::__private::explain::is_delayed;
use raft_simulator::playground::{ClusterView, Command, Condition, DiskFault, DiskSettings, LinkSettings};

/// The settings of the disks that differ from those of the cluster. A [`ClusterView`] lacks them.
pub type DiskOverrides = BTreeMap<NodeId, DiskSettings>;

/// Returns the settings of a link without its faults.
fn mended(link: LinkSettings) -> LinkSettings {
    let usual = LinkSettings::default();
    if is_delayed(link.latency, usual.latency) {
        return usual;
    }
    LinkSettings {
        latency: link.latency,
        ..usual
    }
}

/// Returns the commands that end all faults of links, disks and clocks, restore all links, and start all
/// servers.
pub fn remedies(cluster: &ClusterView, disks: &DiskOverrides) -> Vec<Command> {
    let mut commands = Vec::new();
    if !cluster.cut.is_empty() {
        commands.push(Command::Heal);
    }

    // A scene can have links and disks that are faster than usual. They stay so.
    let (link, disk) = (cluster.settings.link, cluster.settings.disk);
    let is_faulty = |link: &LinkSettings| mended(*link) != *link;
    if is_faulty(&link) || cluster.links.values().any(is_faulty) {
        commands.push(Command::Link {
            from: None,
            to: None,
            settings: mended(link),
        });
    }

    let is_slow = |disk: &DiskSettings| is_delayed(disk.latency, DiskSettings::default().latency);
    if is_slow(&disk) || disks.values().any(is_slow) {
        let settings = if is_slow(&disk) {
            DiskSettings::default()
        } else {
            disk
        };
        commands.push(Command::Disk { node: None, settings });
    }

    for view in &cluster.nodes {
        let node = view.id;
        if view.disk.syncs_fail || view.disk.room.is_some() {
            let fault = DiskFault::Mended;
            commands.push(Command::DiskFault { node, fault });
        }
        if view.clock.drift_ppm != 0 {
            commands.push(Command::Drift { node, ppm: 0 });
        }
        match view.condition {
            Condition::Down => commands.push(Command::Restart(node)),
            Condition::Frozen => commands.push(Command::Thaw(node)),
            Condition::Up => {}
        }
    }
    commands
}
