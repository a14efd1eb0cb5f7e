//! The faults of links, disks and clocks that are on. Unlike a crash or a cut, they have no sign of
//! their own.

use raft_consensus::__private::AnyRule;
use raft_consensus::types::NodeId;
use raft_play_files::__private::language::DiskOverrides;
use raft_simulator::__private::ServerNames;
use raft_simulator::__private::explain::is_delayed;
use raft_simulator::playground::{
    ClusterView, DiskSettings, LinkSettings, NodeView, Settings, Span, Whereabouts,
};
use serde::Serialize;

/// The place at which a fault acts.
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
    /// Its name in several lengths, longest first.
    pub(crate) words: Vec<String>,
    /// True if its server can't notice it. Then a verdict names it, and the card does not.
    pub(crate) is_hidden: bool,
}

impl FaultLabel {
    fn new<const N: usize>(site: FaultSite, words: [&str; N]) -> Self {
        Self {
            site,
            words: words.map(str::to_owned).to_vec(),
            is_hidden: false,
        }
    }

    /// Names it with its site: `S1→S4 loss 30 %`.
    pub(crate) fn with_site(&self, names: &ServerNames) -> String {
        let words = &self.words[0];
        match self.site {
            FaultSite::AllLinks | FaultSite::AllDisks => words.clone(),
            FaultSite::Link(from, to) => format!("{}→{} {words}", names.of(from), names.of(to)),
            FaultSite::Server(id) => format!("{} {words}", names.of(id)),
        }
    }
}

/// Returns all faults that are on. Those of real servers are unknown.
pub(crate) fn faults(cluster: &ClusterView, disks: &DiskOverrides) -> Vec<FaultLabel> {
    if cluster.is_observed {
        return Vec::new();
    }

    let common = of_link(FaultSite::AllLinks, cluster.settings.link);
    let mut all = common.clone();
    for (&(from, to), &settings) in &cluster.links {
        let own = of_link(FaultSite::Link(from, to), settings).into_iter();
        all.extend(own.filter(|own| common.iter().all(|fault| fault.words != own.words)));
    }

    all.extend(of_disk(FaultSite::AllDisks, cluster.settings.disk));
    for node in &cluster.nodes {
        let own = disks.get(&node.id).filter(|own| **own != cluster.settings.disk);
        all.extend(own.and_then(|own| of_disk(FaultSite::Server(node.id), *own)));
        all.extend(of_server(node));
    }
    all
}

/// Names a fault that `heal all` does not end, and the command that does.
pub(crate) fn left_by_healing(cluster: &ClusterView) -> Option<String> {
    let (settings, usual) = (&cluster.settings, Settings::default());
    let (timeouts, [min, max]) = (
        settings.election_timeout,
        [Span::min, Span::max].map(|end| end(usual.election_timeout).as_millis()),
    );
    let held = cluster
        .messages
        .iter()
        .find(|own| matches!(own.whereabouts, Whereabouts::Held { .. }));

    Some(if let Some(rule) = AnyRule::broken_in(settings.rules).next() {
        format!("A rule is still off. :keep {} restores it", rule.word())
    } else if timeouts != usual.election_timeout {
        let kind = if timeouts.min() < 2 * usual.heartbeat {
            "too short"
        } else {
            "unusual"
        };
        format!("The timeouts are still {kind}. :timeout {min}..{max} restores them")
    } else if settings.heartbeat > usual.heartbeat {
        format!(
            "Heartbeats are still rare. :heartbeat {} restores them",
            usual.heartbeat.as_millis()
        )
    } else {
        format!("A message is still held. :release {} lets it go on", held?.id)
    })
}

/// Returns the longest time, if it is more than twice as long as usual.
fn delay(span: Span, usual: Span) -> Option<String> {
    is_delayed(span, usual).then(|| format!("{} ms", span.max().as_millis()))
}

fn percent(ppm: u32) -> String {
    format!("{} %", f64::from(ppm) / 10_000.0)
}

fn of_link(site: FaultSite, link: LinkSettings) -> Vec<FaultLabel> {
    let shares = [
        ("loss", link.loss_ppm),
        ("duplicates", link.duplication_ppm),
        ("reordering", link.reordering_ppm),
        ("stragglers", link.straggling_ppm),
    ];
    let shares = shares.into_iter().filter(|(_, ppm)| *ppm > 0);
    let amounts = shares.map(|(name, ppm)| (name, percent(ppm)));
    let delay = delay(link.latency, LinkSettings::default().latency).map(|time| ("delay", time));

    let fault =
        |(name, amount): (&str, String)| FaultLabel::new(site, [&format!("{name} {amount}"), &amount, "!"]);
    amounts.chain(delay).map(fault).collect()
}

fn of_disk(site: FaultSite, disk: DiskSettings) -> Option<FaultLabel> {
    let time = delay(disk.latency, DiskSettings::default().latency)?;
    let whole = format!(
        "{} {time}",
        if site == FaultSite::AllDisks {
            "disks"
        } else {
            "disk"
        }
    );
    Some(FaultLabel::new(site, [&whole, "slow disk", "disk!"]))
}

fn of_server(node: &NodeView) -> impl Iterator<Item = FaultLabel> {
    let site = FaultSite::Server(node.id);
    let fails = node
        .disk
        .syncs_fail
        .then(|| FaultLabel::new(site, ["disk fails", "disk!"]));
    let full = node.disk.room.map(|room| match room {
        0 => FaultLabel::new(site, ["disk full", "full"]),
        _ => FaultLabel::new(site, [&format!("disk: {room} bytes left"), "disk fills", "disk!"]),
    });

    let ppm = node.clock.drift_ppm;
    let drift = (ppm != 0).then(|| {
        let pace = if ppm < 0 { "slow" } else { "fast" };
        let whole = format!("clock {} {pace}", percent(ppm.unsigned_abs()));
        FaultLabel {
            is_hidden: true,
            ..FaultLabel::new(site, [&whole, &format!("{pace} clock"), "clock!"])
        }
    });
    fails.into_iter().chain(full).chain(drift)
}
