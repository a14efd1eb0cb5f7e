//! The faults of links, disks and clocks that are on. Unlike a crash or a cut, they have no sign of
//! their own.

use raft_consensus::__private::AnyRule;
use raft_consensus::types::NodeId;
use raft_play_files::__private::language::Disks;
use raft_simulator::__private::Names;
use raft_simulator::__private::explain::is_delayed;
use raft_simulator::playground::{
    DiskSettings, LinkSettings, NodeView, Settings, Snapshot, Span, Whereabouts,
};
use serde::Serialize;

/// The place at which a fault acts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "site", content = "at", rename_all = "camelCase")]
pub(crate) enum Site {
    AllLinks,
    Link(NodeId, NodeId),
    AllDisks,
    Server(NodeId),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Fault {
    #[serde(flatten)]
    pub(crate) site: Site,
    /// Its name in several lengths, longest first.
    pub(crate) words: Vec<String>,
    /// True if its server can't notice it. Then a verdict names it, and the card does not.
    pub(crate) is_hidden: bool,
}

impl Fault {
    fn new<const N: usize>(site: Site, words: [&str; N]) -> Self {
        Self {
            site,
            words: words.map(str::to_owned).to_vec(),
            is_hidden: false,
        }
    }

    /// Names it with its site: `S1→S4 loss 30 %`.
    pub(crate) fn with_site(&self, names: &Names) -> String {
        let words = &self.words[0];
        match self.site {
            Site::AllLinks | Site::AllDisks => words.clone(),
            Site::Link(from, to) => format!("{}→{} {words}", names.of(from), names.of(to)),
            Site::Server(id) => format!("{} {words}", names.of(id)),
        }
    }
}

/// Returns all faults that are on. Those of real servers are unknown.
pub(crate) fn faults(snapshot: &Snapshot, disks: &Disks) -> Vec<Fault> {
    if snapshot.is_observed {
        return Vec::new();
    }

    let common = of_link(Site::AllLinks, snapshot.settings.link);
    let mut all = common.clone();
    for (&(from, to), &settings) in &snapshot.links {
        let own = of_link(Site::Link(from, to), settings).into_iter();
        all.extend(own.filter(|own| common.iter().all(|fault| fault.words != own.words)));
    }

    all.extend(of_disk(Site::AllDisks, snapshot.settings.disk));
    for node in &snapshot.nodes {
        let own = disks.get(&node.id).filter(|own| **own != snapshot.settings.disk);
        all.extend(own.and_then(|own| of_disk(Site::Server(node.id), *own)));
        all.extend(of_server(node));
    }
    all
}

/// Names a fault that `heal all` does not end, and the command that does.
pub(crate) fn left_by_healing(snapshot: &Snapshot) -> Option<String> {
    let (settings, usual) = (&snapshot.settings, Settings::default());
    let (timeouts, [min, max]) = (
        settings.election_timeout,
        [Span::min, Span::max].map(|end| end(usual.election_timeout).as_millis()),
    );
    let held = snapshot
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

fn of_link(site: Site, link: LinkSettings) -> Vec<Fault> {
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
        |(name, amount): (&str, String)| Fault::new(site, [&format!("{name} {amount}"), &amount, "!"]);
    amounts.chain(delay).map(fault).collect()
}

fn of_disk(site: Site, disk: DiskSettings) -> Option<Fault> {
    let time = delay(disk.latency, DiskSettings::default().latency)?;
    let whole = format!("{} {time}", if site == Site::AllDisks { "disks" } else { "disk" });
    Some(Fault::new(site, [&whole, "slow disk", "disk!"]))
}

fn of_server(node: &NodeView) -> impl Iterator<Item = Fault> {
    let site = Site::Server(node.id);
    let fails = node
        .disk
        .syncs_fail
        .then(|| Fault::new(site, ["disk fails", "disk!"]));
    let full = node.disk.room.map(|room| match room {
        0 => Fault::new(site, ["disk full", "full"]),
        _ => Fault::new(site, [&format!("disk: {room} bytes left"), "disk fills", "disk!"]),
    });

    let ppm = node.clock.drift_ppm;
    let drift = (ppm != 0).then(|| {
        let pace = if ppm < 0 { "slow" } else { "fast" };
        let whole = format!("clock {} {pace}", percent(ppm.unsigned_abs()));
        Fault {
            is_hidden: true,
            ..Fault::new(site, [&whole, &format!("{pace} clock"), "clock!"])
        }
    });
    fails.into_iter().chain(full).chain(drift)
}
