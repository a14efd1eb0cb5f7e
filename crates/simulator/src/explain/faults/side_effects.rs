//! Finds the effects of a command that its name does not suggest.
//!
//! All functions expect the fault history from right after the command.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use raft_consensus::types::NodeId;

use super::{FaultHistory, FaultKind, SLOW_SYNC, is_slower_than_usual};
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
    /// Returns the faults that the command of a line has ended or replaced.
    fn faults_ended_at(&self, line: StoryLineId) -> impl Iterator<Item = &FaultKind> {
        self.ended
            .iter()
            .filter(move |(_, end_line)| *end_line == line)
            .map(|(fault, _)| &fault.kind)
    }

    /// Returns the servers that the partition of a line has reconnected by replacing an earlier
    /// one.
    ///
    /// Returns `None` if there are none.
    pub(crate) fn find_repartition_side_effect(
        &self,
        line: StoryLineId,
        all_servers: &[NodeId],
    ) -> Option<RepartitionSideEffect> {
        let is_partition = |kind: &&FaultKind| matches!(kind, FaultKind::Partition(_));
        let old_partition = self.faults_ended_at(line).find(is_partition)?;
        let new_partition = self.active_faults().map(|fault| &fault.kind).find(is_partition)?;
        let group_of = |partition: &FaultKind, server| -> Vec<NodeId> {
            all_servers
                .iter()
                .copied()
                .filter(|other| !partition.blocks_messages(server, *other))
                .collect()
        };

        let mut combined_groups: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        let mut servers = Vec::new();
        for &server in all_servers {
            // With both partitions, servers stay together only if both put them in the same group.
            let old_and_new_group = (group_of(old_partition, server), group_of(new_partition, server));
            combined_groups.entry(old_and_new_group).or_default().push(server);

            // The server is reconnected if it has joined a group that it was separated from.
            // Compare it with the first member of its new group that comes from the largest old
            // group.
            let largest_group_member = group_of(new_partition, server)
                .into_iter()
                .min_by_key(|member| Reverse(group_of(old_partition, *member).len()))?;
            let was_separated = old_partition.blocks_messages(server, largest_group_member);
            if was_separated && !self.is_cut(server, largest_group_member) {
                servers.push(server);
            }
        }
        if servers.is_empty() {
            return None;
        }

        let mut groups: Vec<_> = combined_groups.into_values().collect();
        groups.sort();
        Some(RepartitionSideEffect { servers, groups })
    }

    /// Returns the servers whose individual disk latency a line has replaced with a different one.
    pub(crate) fn servers_with_replaced_disk_latency(&self, line: StoryLineId) -> Vec<NodeId> {
        let mut servers = Vec::new();
        for kind in self.faults_ended_at(line) {
            if let FaultKind::DiskLatency(Some(server), old_latency) = *kind
                && old_latency != self.disk_latency(server)
            {
                servers.push(server);
            }
        }
        servers
    }

    /// True if a line has replaced the settings of a single link.
    pub(crate) fn has_replaced_links(&self, line: StoryLineId) -> bool {
        self.faults_ended_at(line)
            .any(|kind| matches!(kind, FaultKind::Loss(Some(_), _)))
    }

    /// Describes what is still wrong after a command that sounds like a complete repair.
    ///
    /// Returns e.g. `links still lose messages` after `heal`.
    pub(crate) fn describe_remaining_fault(&self, command: &Command) -> Option<&'static str> {
        match *command {
            Command::Heal => {
                let default_latency = LinkSettings::default().latency;
                self.active.iter().find_map(|fault| match fault.kind {
                    FaultKind::Loss(_, loss_ppm) if loss_ppm > 0 => Some("links still lose messages"),
                    FaultKind::Latency(_, latency) if is_slower_than_usual(latency, default_latency) => {
                        Some("delay stays")
                    }
                    _ => None,
                })
            }
            Command::Mend { from, to } | Command::MendOneWay { from, to } => {
                let mut blockers = self.blocking_faults(from, to);
                let is_partitioned = blockers.any(|fault| matches!(fault.kind, FaultKind::Partition(_)));
                is_partitioned.then_some("the partition stays")
            }
            Command::DiskFault {
                node,
                fault: DiskFault::Mended,
            } => {
                let is_slow = self.disk_latency(node).max() > SLOW_SYNC;
                is_slow.then_some("it stays slow")
            }
            Command::Disk {
                node: Some(id),
                settings,
            } if settings == DiskSettings::default() => {
                let is_broken = self.find_active(&FaultKind::BrokenDisk(id)).is_some();
                is_broken.then_some("it still fails")
            }
            _ => None,
        }
    }
}
