//! Network commands: cutting and restoring links, latency and loss.

use super::arguments::{Cluster, Ends, Ways, bare, required};
use super::faults::remedies;
use crate::playground::{Command, LinkSettings};
use crate::types::NodeId;

pub(super) fn cut(text: &str, cluster: &Cluster<'_>) -> Result<Command, String> {
    let Ends { from, to, ways } = required(text).and_then(|text| cluster.link(text))?;
    Ok(match ways {
        Ways::One => Command::CutOneWay { from, to },
        Ways::Both => Command::Cut { from, to },
    })
}

pub(super) fn mend(text: &str, cluster: &Cluster<'_>) -> Result<Command, String> {
    let Ends { from, to, ways } = required(text).and_then(|text| cluster.link(text))?;
    Ok(match ways {
        Ways::One => Command::MendOneWay { from, to },
        Ways::Both => Command::Mend { from, to },
    })
}

/// Isolates a server from all others: the named one, or else the selected one.
pub(super) fn isolate(text: &str, cluster: &Cluster<'_>) -> Result<Command, String> {
    let id = cluster.node_or_selected(text)?;
    let ids = cluster.snapshot.nodes.iter().map(|node| node.id);
    let others: Vec<NodeId> = ids.filter(|other| *other != id).collect();
    if others.is_empty() {
        return Err(format!("{} is the only server", cluster.name(id)));
    }
    Ok(Command::Partition(vec![vec![id], others]))
}

/// Restores all links. `all` ends every fault.
pub(super) fn heal(text: &str, cluster: &Cluster<'_>) -> Result<Vec<Command>, String> {
    match text {
        "all" => Ok(remedies(cluster.snapshot, cluster.disks)),
        _ => bare(text, vec![Command::Heal]),
    }
}

/// Changes one setting of a link, or of all links. The other settings stay the same.
pub(super) fn link_setting(
    text: &str,
    cluster: &Cluster<'_>,
    change: fn(&mut LinkSettings, &str) -> Result<(), String>,
) -> Result<Command, String> {
    let (ends, rest) = required(text).and_then(|text| cluster.link_and_rest(text))?;
    let (from, to): (Option<NodeId>, Option<NodeId>) = (ends.map(|ends| ends.from), ends.map(|ends| ends.to));
    let (snapshot, common) = (cluster.snapshot, cluster.snapshot.settings.link);
    let mut settings = ends.map_or(common, |ends| snapshot.link(ends.from, ends.to));
    change(&mut settings, rest)?;
    Ok(Command::Link { from, to, settings })
}
