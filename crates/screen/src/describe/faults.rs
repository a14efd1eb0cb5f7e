//! Labels for the active faults of links, disks and clocks. Unlike a crash or a cut link, these
//! faults have no symbol in the picture.

use raft_consensus::types::NodeId;
use raft_play_files::language::DiskOverrides;
use raft_simulator::explain::phrases::Percentage;
use raft_simulator::explain::{Wordings, is_slower_than_usual};
use raft_simulator::playground::{
    ClusterView, DiskSettings, LinkSettings, NodeView, ServerNames, Settings, Span, Whereabouts,
};
use serde::Serialize;

use crate::describe::command_prefix::CommandPrefix;

/// The part of the cluster that a fault affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "site", content = "at", rename_all = "camelCase")]
pub(crate) enum FaultSite {
    AllLinks,
    Link(NodeId, NodeId),
    AllDisks,
    Server(NodeId),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FaultLabel {
    #[serde(flatten)]
    pub(crate) site: FaultSite,
    /// The name of the fault.
    pub(crate) words: Wordings,
    /// True if the affected server can't notice the fault. A remark beside its card then names the
    /// fault, and the card does not.
    pub(crate) is_hidden: bool,
}

impl FaultLabel {
    fn new<const N: usize>(site: FaultSite, words: [&str; N]) -> Self {
        Self {
            site,
            words: words.map(str::to_owned).into(),
            is_hidden: false,
        }
    }

    /// Returns the longest name of the fault after its link or server, e.g. `S1→S4 loss 30 %`.
    pub(crate) fn format_with_site(&self, names: &ServerNames) -> String {
        let fault_name = self.words.longest();
        match self.site {
            FaultSite::AllLinks | FaultSite::AllDisks => fault_name.clone(),
            FaultSite::Link(from, to) => format!("{}→{} {fault_name}", names.of(from), names.of(to)),
            FaultSite::Server(id) => format!("{} {fault_name}", names.of(id)),
        }
    }
}

/// Returns a label for each active fault. A real cluster has none, because its faults are unknown.
pub(crate) fn label_active_faults(cluster: &ClusterView, disk_overrides: &DiskOverrides) -> Vec<FaultLabel> {
    if cluster.is_observed {
        return Vec::new();
    }

    // A fault that all links share is listed once, and not again for each link.
    let shared_link_faults = label_link_faults(FaultSite::AllLinks, cluster.settings.link);
    let mut labels = shared_link_faults.clone();
    for (&(from, to), &link) in &cluster.links {
        for fault in label_link_faults(FaultSite::Link(from, to), link) {
            let is_shared = shared_link_faults
                .iter()
                .any(|shared| shared.words == fault.words);
            if !is_shared {
                labels.push(fault);
            }
        }
    }

    if let Some(fault) = label_slow_disk(FaultSite::AllDisks, cluster.settings.disk) {
        labels.push(fault);
    }
    for node in &cluster.nodes {
        if let Some(&disk) = disk_overrides.get(&node.id)
            && disk != cluster.settings.disk
            && let Some(fault) = label_slow_disk(FaultSite::Server(node.id), disk)
        {
            labels.push(fault);
        }
        labels.extend(label_server_faults(node));
    }
    labels
}

/// Says that a lost disk has suspended some checks. Returns `None` if all checks run.
pub(crate) fn describe_suspended_checks(cluster: &ClusterView, names: &ServerNames) -> Option<String> {
    let disks = match cluster.replaced_disks.len() {
        0 => return None,
        1 => "its disk",
        _ => "their disks",
    };
    let servers = names.format_list(&cluster.replaced_disks);
    Some(format!(
        "Some checks are suspended, because {servers} lost {disks}"
    ))
}

/// Names the first fault that `heal all` does not end, and the command that does. Returns e.g.
/// `A message is still held. :release 12 lets it go on`.
pub(crate) fn describe_fault_left_after_healing(
    cluster: &ClusterView,
    colon: CommandPrefix,
) -> Option<String> {
    let settings = &cluster.settings;
    let defaults = Settings::default();

    if let Some(rule) = settings.rules.broken().next() {
        return Some(format!(
            "A rule is still off. {colon}keep {} restores it",
            rule.word()
        ));
    }

    if settings.election_timeout != defaults.election_timeout || !cluster.election_timeouts.is_empty() {
        let is_too_short = settings.election_timeout.min() < 2 * defaults.heartbeat;
        let problem = if is_too_short { "too short" } else { "unusual" };
        let min = defaults.election_timeout.min().as_millis();
        let max = defaults.election_timeout.max().as_millis();
        return Some(format!(
            "The timeouts are still {problem}. {colon}timeout {min}..{max} restores them"
        ));
    }

    if settings.heartbeat > defaults.heartbeat {
        return Some(format!(
            "Heartbeats are still rare. {colon}heartbeat {} restores them",
            defaults.heartbeat.as_millis()
        ));
    }

    let held_message = cluster
        .messages
        .iter()
        .find(|message| matches!(message.whereabouts, Whereabouts::Held { .. }))?;
    Some(format!(
        "A message is still held. {colon}release {} lets it go on",
        held_message.id
    ))
}

/// Formats the maximum of `latency`, e.g. `200 ms`, if it is more than twice the usual maximum.
fn format_unusual_latency(latency: Span, usual_latency: Span) -> Option<String> {
    is_slower_than_usual(latency, usual_latency).then(|| format!("{} ms", latency.max().as_millis()))
}

/// Returns a label for each fault in a link's settings, e.g. `loss 30 %` and `delay 200 ms`.
fn label_link_faults(site: FaultSite, link: LinkSettings) -> Vec<FaultLabel> {
    let make_label =
        |name: &str, amount: &str| FaultLabel::new(site, [&format!("{name} {amount}"), amount, "!"]);
    let probabilities = [
        ("loss", link.loss_ppm),
        ("duplicates", link.duplication_ppm),
        ("reordering", link.reordering_ppm),
        ("stragglers", link.straggling_ppm),
    ];

    let mut labels = Vec::new();
    for (name, ppm) in probabilities {
        if ppm > 0 {
            labels.push(make_label(name, &Percentage(ppm).to_string()));
        }
    }
    if let Some(latency) = format_unusual_latency(link.latency, LinkSettings::default().latency) {
        labels.push(make_label("delay", &latency));
    }
    labels
}

/// Returns a label such as `disk 200 ms`, or `None` if the disk is not unusually slow.
fn label_slow_disk(site: FaultSite, disk: DiskSettings) -> Option<FaultLabel> {
    let latency = format_unusual_latency(disk.latency, DiskSettings::default().latency)?;
    let noun = if site == FaultSite::AllDisks {
        "disks"
    } else {
        "disk"
    };
    let long_name = format!("{noun} {latency}");
    Some(FaultLabel::new(site, [&long_name, "slow disk", "disk!"]))
}

/// Returns the labels for a server's failing disk, limited disk space and drifting clock.
fn label_server_faults(node: &NodeView) -> Vec<FaultLabel> {
    let site = FaultSite::Server(node.id);
    let mut labels = Vec::new();

    if node.disk.syncs_fail {
        labels.push(FaultLabel::new(site, ["disk fails", "disk!"]));
    }

    match node.disk.room {
        None => {}
        Some(0) => labels.push(FaultLabel::new(site, ["disk full", "full"])),
        Some(free_bytes) => {
            let long_name = format!("disk: {free_bytes} bytes left");
            labels.push(FaultLabel::new(site, [&long_name, "disk fills", "disk!"]));
        }
    }

    let drift_ppm = node.clock.drift_ppm;
    if drift_ppm != 0 {
        let pace = if drift_ppm < 0 { "slow" } else { "fast" };
        let long_name = format!("clock {} {pace}", Percentage(drift_ppm.unsigned_abs()));
        labels.push(FaultLabel {
            is_hidden: true,
            ..FaultLabel::new(site, [&long_name, &format!("{pace} clock"), "clock!"])
        });
    }
    labels
}
