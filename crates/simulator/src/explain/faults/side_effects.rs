//! The effects of a command that its words do not suggest. The faults are those right after it.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use raft_consensus::types::NodeId;

use super::{FaultHistory, FaultKind, InjectedFault, SLOW_SYNC, is_delayed};
use crate::explain::cause::StoryLineId;
use crate::playground::{Command, DiskFault, DiskSettings, LinkSettings};

/// A partition has replaced another one.
pub(crate) struct RepartitionSideEffect {
    /// The servers that are connected again to a larger group.
    pub(crate) servers: Vec<NodeId>,
    /// The groups that both partitions together would have made.
    pub(crate) groups: Vec<Vec<NodeId>>,
}

impl FaultHistory {
    fn ended_by(&self, line: StoryLineId) -> impl Iterator<Item = &FaultKind> {
        let ended = self.ended.iter().filter(move |(_, end)| *end == line);
        ended.map(|(fault, _)| &fault.kind)
    }

    /// Returns which of these servers the partition of a line has reconnected.
    pub(crate) fn reconnection(&self, line: StoryLineId, all: &[NodeId]) -> Option<RepartitionSideEffect> {
        let is_partition = |kind: &&FaultKind| matches!(kind, FaultKind::Partition(_));
        let old = self.ended_by(line).find(is_partition)?;
        let new = self.on().map(|fault| &fault.kind).find(is_partition)?;
        let group = |kind: &FaultKind, id| -> Vec<NodeId> {
            all.iter()
                .copied()
                .filter(|other| !kind.blocks(id, *other))
                .collect()
        };

        let mut groups: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        let mut servers = Vec::new();
        for &id in all {
            groups
                .entry((group(old, id), group(new, id)))
                .or_default()
                .push(id);

            let host = group(new, id)
                .into_iter()
                .min_by_key(|other| Reverse(group(old, *other).len()))?;
            if old.blocks(id, host) && !self.is_cut(id, host) {
                servers.push(id);
            }
        }

        let mut groups: Vec<_> = groups.into_values().collect();
        groups.sort();
        (!servers.is_empty()).then_some(RepartitionSideEffect { servers, groups })
    }

    /// Returns the servers whose own disk settings a line has replaced.
    pub(crate) fn replaced_disks(&self, line: StoryLineId) -> Vec<NodeId> {
        let server = |kind: &FaultKind| match *kind {
            FaultKind::DiskLatency(Some(id), span) if span != self.sync_time(id) => Some(id),
            _ => None,
        };
        self.ended_by(line).filter_map(server).collect()
    }

    /// True if a line has replaced the settings of a single link.
    pub(crate) fn has_replaced_links(&self, line: StoryLineId) -> bool {
        self.ended_by(line)
            .any(|kind| matches!(kind, FaultKind::Loss(Some(_), _)))
    }

    /// Names what is still wrong after a command that sounds like a complete repair.
    pub(crate) fn left_by(&self, command: &Command) -> Option<&'static str> {
        let usual_link = LinkSettings::default().latency;
        let of_network = |fault: &InjectedFault| match fault.kind {
            FaultKind::Loss(_, 1..) => Some("links still lose messages"),
            FaultKind::Latency(_, span) if is_delayed(span, usual_link) => Some("delay stays"),
            _ => None,
        };

        match *command {
            Command::Heal => self.on.iter().find_map(of_network),
            Command::Mend { from, to } | Command::MendOneWay { from, to } => {
                let mut blocking = self.blocking(from, to);
                let is_parted = blocking.any(|fault| matches!(fault.kind, FaultKind::Partition(_)));
                is_parted.then_some("the partition stays")
            }
            Command::DiskFault {
                node,
                fault: DiskFault::Mended,
            } => (self.sync_time(node).max() > SLOW_SYNC).then_some("it stays slow"),
            Command::Disk {
                node: Some(id),
                settings,
            } if settings == DiskSettings::default() => {
                self.find(&FaultKind::BrokenDisk(id)).map(|_| "it still fails")
            }
            _ => None,
        }
    }
}
