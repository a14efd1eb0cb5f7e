//! Partitions, cuts and settings of links. Messages on a blocked link are lost at once.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;

use crate::playground::cluster_view::MessageId;
use crate::playground::network::MessageInFlight;
use crate::playground::record::{Loss, TraceEvent};
use crate::playground::settings::LinkSettings;
use crate::playground::world::Simulation;

impl Simulation {
    /// Partitions the network into `groups`. A node that is in no group is isolated.
    pub(super) fn partition_network(&mut self, groups: Vec<Vec<NodeId>>) {
        let mut partition: Vec<BTreeSet<NodeId>> = groups
            .into_iter()
            .map(BTreeSet::from_iter)
            .filter(|group| !group.is_empty())
            .collect();
        let named: BTreeSet<NodeId> = partition.iter().flatten().copied().collect();
        let isolated = self
            .nodes
            .keys()
            .filter(|id| !named.contains(id))
            .map(|id| BTreeSet::from([*id]));
        partition.extend(isolated.collect::<Vec<_>>());

        self.network.partition = partition;
        self.lose_blocked_messages();
    }

    pub(super) fn set_cut(&mut self, links: &[(NodeId, NodeId)], is_cut: bool) {
        for link in links {
            self.network.set_cut(*link, is_cut);
        }
        self.lose_blocked_messages();
    }

    fn lose_blocked_messages(&mut self) {
        let dropped = self.network.drop_blocked();
        self.record_dropped_messages(dropped, Loss::Cut);
    }

    /// Records the loss of dropped messages, and removes their deliveries from the event queue.
    pub(in crate::playground::world) fn record_dropped_messages(
        &mut self,
        dropped: Vec<(MessageId, MessageInFlight)>,
        reason: Loss,
    ) {
        for (message, lost) in dropped {
            self.unschedule_delivery(message, &lost);
            self.record(TraceEvent::Lost {
                message,
                envelope: lost.envelope,
                reason,
            });
        }
    }

    /// Changes the settings of links. `None` at an end means every node. `None` at both ends changes the
    /// world's default, and removes the settings of all single links.
    pub(super) fn set_link_settings(
        &mut self,
        from: Option<NodeId>,
        to: Option<NodeId>,
        settings: LinkSettings,
    ) {
        if from.is_none() && to.is_none() {
            self.settings.link = settings;
            self.network
                .links
                .values_mut()
                .for_each(|link| link.settings = None);
            return;
        }

        let nodes_at = |end: Option<NodeId>| match end {
            Some(id) => vec![id],
            None => self.nodes.keys().copied().collect(),
        };
        let senders = nodes_at(from);
        let receivers = nodes_at(to);
        for &sender in &senders {
            for &receiver in receivers.iter().filter(|&&receiver| receiver != sender) {
                self.network.links.entry((sender, receiver)).or_default().settings = Some(settings);
            }
        }
    }
}
