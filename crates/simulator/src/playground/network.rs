//! The network: directed links with their faults, and the messages in flight.

mod in_flight;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::durable::Outbound;
use raft_consensus::types::{ClusterId, Envelope, MessageKind, NodeId, VirtualTime};

use self::in_flight::InFlightMessages;
use super::cluster_view::{MessageId, Whereabouts};
use super::program::RawProgramMessage;
use super::random::{RandomPurpose, RandomSource};
use super::record::Loss;
use super::settings::{LinkSettings, Span};

/// ID of every simulated cluster. Clusters of two worlds never exchange messages.
pub const CLUSTER: ClusterId = ClusterId::new(1);

/// Number of powers of two from which the delay of a straggling message is selected.
const STRAGGLING_POWERS: u64 = 8;
/// Upper bound of the delay of a straggling message.
const LONGEST_STRAGGLE: Duration = Duration::from_secs(4);

/// A directed link: sender, receiver.
pub(super) type LinkId = (NodeId, NodeId);

/// All links, and the messages in flight.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SimulatedNetwork {
    pub(super) links: BTreeMap<LinkId, Link>,
    /// Groups of the partition. Empty if the network is not partitioned.
    pub(super) partition: Vec<BTreeSet<NodeId>>,
    pub(super) in_flight: InFlightMessages,
    pub(super) next_message: u64,
}

/// State of a link: its faults, its settings, and the number of messages sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Link {
    /// True if the link is cut.
    pub is_cut: bool,
    /// Settings of this link. `None` means the settings of the world.
    pub settings: Option<LinkSettings>,
    /// Arrival time of the last message that was not delayed. The next one must not arrive earlier.
    pub last_due: VirtualTime,
    /// Number of messages sent, by kind. These are the ordinals in the keys of random values.
    pub sent: BTreeMap<MessageKind, u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageInFlight {
    /// Content, sender and receiver.
    pub envelope: Envelope,
    pub sent: VirtualTime,
    /// Time of arrival. It can be in the past if the receiver is frozen.
    pub due: VirtualTime,
    /// Position among the events of that time. `None` if the message is held or waits for a frozen
    /// node.
    pub order: Option<u64>,
    /// Time since when the message is held. `None` if it is not held.
    pub held: Option<VirtualTime>,
    /// The sender's cluster. Always this one, except in an edited save.
    pub cluster: ClusterId,
    /// The text of the message if a program sent it.
    pub(super) original: Option<Arc<RawProgramMessage>>,
}

impl MessageInFlight {
    /// Returns the link that the message uses.
    pub(super) fn link(&self) -> LinkId {
        (self.envelope.from, self.envelope.to)
    }

    /// Returns whether the message is held, is scheduled to arrive, or waits in a frozen node's backlog.
    pub(super) fn whereabouts(&self) -> Whereabouts {
        match (self.held, self.order) {
            (Some(since), _) => Whereabouts::Held { since },
            (None, Some(_)) => Whereabouts::OnTheWire,
            (None, None) => Whereabouts::Arrived,
        }
    }
}

/// Number and outcome of a sent message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct MessageSendOutcome {
    pub(super) id: MessageId,
    /// Time of arrival, or the reason why the message is lost.
    pub(super) fate: Result<VirtualTime, Loss>,
}

impl SimulatedNetwork {
    /// Returns the links that have their own settings.
    pub(super) fn custom_link_settings(&self) -> BTreeMap<LinkId, LinkSettings> {
        let links = self.links.iter();
        links
            .filter_map(|(&id, link)| Some((id, link.settings?)))
            .collect()
    }

    /// Separates a new node from all others if the network is partitioned.
    pub(super) fn isolate_if_partitioned(&mut self, id: NodeId) {
        if !self.partition.is_empty() {
            self.partition.push(BTreeSet::from([id]));
        }
    }

    /// Sends a message. `reachability` states whether the receiver can be reached at the address. Returns
    /// the outcome, and that of the duplicate if the message was duplicated.
    pub(super) fn send_outbound(
        &mut self,
        now: VirtualTime,
        outbound: &Outbound<Envelope>,
        random: RandomSource,
        default_settings: LinkSettings,
        reachability: Result<(), Loss>,
    ) -> (MessageSendOutcome, Option<MessageSendOutcome>) {
        self.send(now, outbound.get(), random, default_settings, reachability)
    }

    /// Like [`send_outbound`](Self::send_outbound), but without the `Outbound` proof that the
    /// message may leave. Programs need this, because only the world knows when their writes are
    /// durable.
    pub(super) fn send(
        &mut self,
        now: VirtualTime,
        envelope: &Envelope,
        random: RandomSource,
        default_settings: LinkSettings,
        reachability: Result<(), Loss>,
    ) -> (MessageSendOutcome, Option<MessageSendOutcome>) {
        let link_id = (envelope.from, envelope.to);
        let crosses_partition = self.crosses_partition(link_id);
        let link = self.links.entry(link_id).or_default();
        let is_blocked = link.is_cut || crosses_partition;
        let settings = link.settings.unwrap_or(default_settings);

        // All random values are keyed by link, kind and ordinal, so other traffic does not change them.
        let kind = envelope.message.kind();
        let ordinal = link.sent.entry(kind).or_default();
        *ordinal += 1;
        let key = [
            envelope.from.number(),
            envelope.to.number(),
            kind as u64,
            *ordinal,
        ];

        let mut due = now.after(random.duration(RandomPurpose::Latency, &key, settings.latency));
        let is_straggling = random.happens(RandomPurpose::Straggling, &key, settings.straggling_ppm);
        let is_delayed =
            is_straggling || random.happens(RandomPurpose::Reordering, &key, settings.reordering_ppm);
        if is_straggling {
            due = due.after(straggling_delay(random, &key, settings.latency));
        } else if is_delayed {
            // Adds a delay of twice a random latency, so that later messages overtake this one.
            due = due.after(random.duration(RandomPurpose::HoldUp, &key, settings.latency) * 2);
        } else {
            // Otherwise, a link keeps its messages in order.
            due = due.max(link.last_due);
        }

        let is_lost = random.happens(RandomPurpose::Loss, &key, settings.loss_ppm);
        let is_duplicated = random.happens(RandomPurpose::Duplication, &key, settings.duplication_ppm);
        let fate = match reachability {
            Err(loss) => Err(loss),
            Ok(()) if is_blocked => Err(Loss::Cut),
            Ok(()) if is_lost => Err(Loss::Chance),
            Ok(()) => Ok(due),
        };
        // Later messages wait neither for a lost message nor for a delayed one.
        if fate.is_ok() && !is_delayed {
            link.last_due = link.last_due.max(due);
        }

        let outcome = self.add_in_flight(now, envelope, fate);

        // A duplicate arrives even if the original is lost by chance.
        let can_reach_receiver = !is_blocked && reachability.is_ok();
        let duplicate = (is_duplicated && can_reach_receiver).then(|| {
            let latency = random.duration(RandomPurpose::CopyLatency, &key, settings.latency) * 2;
            self.add_in_flight(now, envelope, Ok(now.after(latency)))
        });
        (outcome, duplicate)
    }

    fn new_message_id(&mut self) -> MessageId {
        let id = MessageId(self.next_message);
        self.next_message += 1;
        id
    }

    /// Gives a message its number, and puts it in flight unless it is lost.
    fn add_in_flight(
        &mut self,
        now: VirtualTime,
        envelope: &Envelope,
        fate: Result<VirtualTime, Loss>,
    ) -> MessageSendOutcome {
        let id = self.new_message_id();
        if let Ok(due) = fate {
            self.in_flight.push(
                id,
                MessageInFlight {
                    envelope: envelope.clone(),
                    sent: now,
                    due,
                    order: None,
                    held: None,
                    cluster: CLUSTER,
                    original: None,
                },
            );
        }
        MessageSendOutcome { id, fate }
    }

    /// Duplicates a message in flight and returns the number of the copy. The copy is not scheduled
    /// yet.
    pub(super) fn duplicate(&mut self, message: &MessageInFlight) -> MessageId {
        let id = self.new_message_id();
        let copy = MessageInFlight {
            order: None,
            ..message.clone()
        };
        self.in_flight.push(id, copy);
        id
    }

    /// Adds a message of a replayed log. `due` is its time of arrival, and `order` its position among the
    /// events of that time. A message that never arrives only gets a number.
    pub(super) fn add_recorded(
        &mut self,
        sent: VirtualTime,
        envelope: &Envelope,
        (due, order): (Option<VirtualTime>, Option<u64>),
        original: Option<Arc<RawProgramMessage>>,
    ) -> MessageId {
        let id = self.new_message_id();
        if let Some(due) = due {
            let message = MessageInFlight {
                envelope: envelope.clone(),
                sent,
                due,
                order,
                held: None,
                cluster: CLUSTER,
                original,
            };
            self.in_flight.push(id, message);
        }
        id
    }

    /// Removes a message in flight.
    pub(super) fn take(&mut self, id: MessageId) -> Option<MessageInFlight> {
        self.in_flight.remove(id)
    }

    /// True if the link is cut or crosses the partition.
    pub(super) fn is_blocked(&self, link: LinkId) -> bool {
        let is_cut = self.links.get(&link).is_some_and(|link| link.is_cut);
        is_cut || self.crosses_partition(link)
    }

    /// Returns the links between these nodes that are cut or cross the partition.
    pub(super) fn blocked_links(&self, ids: &[NodeId]) -> BTreeSet<LinkId> {
        // Fast path: each check of a condition calls this, and usually no link is blocked.
        if self.partition.is_empty() && !self.links.values().any(|link| link.is_cut) {
            return BTreeSet::new();
        }

        let pairs = ids.iter().flat_map(|&from| ids.iter().map(move |&to| (from, to)));
        pairs
            .filter(|&(from, to)| from != to && self.is_blocked((from, to)))
            .collect()
    }

    /// True if the partition separates two nodes.
    fn crosses_partition(&self, (from, to): LinkId) -> bool {
        !self.partition.is_empty() && self.group_of(from) != self.group_of(to)
    }

    fn group_of(&self, node: NodeId) -> Option<usize> {
        self.partition.iter().position(|group| group.contains(&node))
    }

    /// Cuts or restores one direction of a link.
    pub(super) fn set_cut(&mut self, link: LinkId, is_cut: bool) {
        self.links.entry(link).or_default().is_cut = is_cut;
    }

    /// Restores all links and ends the partition.
    pub(super) fn heal(&mut self) {
        self.partition.clear();
        for link in self.links.values_mut() {
            link.is_cut = false;
        }
    }

    /// Drops the messages on links that are now blocked, so that later messages don't wait for
    /// them. Held messages are on no link.
    pub(super) fn drop_blocked(&mut self) -> Vec<(MessageId, MessageInFlight)> {
        self.drop_where(|network, message| message.held.is_none() && network.is_blocked(message.link()))
    }

    /// Drops the messages to a node, including held ones.
    pub(super) fn drop_to(&mut self, node: NodeId) -> Vec<(MessageId, MessageInFlight)> {
        self.drop_where(|_, message| message.envelope.to == node)
    }

    fn drop_where(
        &mut self,
        is_dropped: impl Fn(&Self, &MessageInFlight) -> bool,
    ) -> Vec<(MessageId, MessageInFlight)> {
        let dropped: Vec<MessageId> = self
            .in_flight
            .iter()
            .filter(|(_, message)| is_dropped(self, message))
            .map(|(id, _)| id)
            .collect();

        // Reset the links' last arrival times, so that later messages don't wait for the dropped ones.
        for &id in &dropped {
            let link = self.in_flight.get(id).map(MessageInFlight::link);
            if let Some(link) = link.and_then(|link| self.links.get_mut(&link)) {
                link.last_due = VirtualTime::default();
            }
        }

        dropped
            .into_iter()
            .filter_map(|id| Some((id, self.in_flight.remove(id)?)))
            .collect()
    }
}

/// Returns the delay of a straggling message: a power of two times the maximum latency, and up to
/// twice that.
fn straggling_delay(random: RandomSource, key: &[u64], latency: Span) -> Duration {
    let power =
        u32::try_from(random.word(RandomPurpose::Straggle, key) % STRAGGLING_POWERS).unwrap_or_default();
    let shortest = latency.max().saturating_mul(1 << power).min(LONGEST_STRAGGLE / 2);
    let span = Span::new(shortest, shortest * 2).unwrap_or(latency);
    random.duration(RandomPurpose::HoldUp, key, span)
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::{Message, RequestVoteResponse, Term};

    use super::*;
    use crate::playground::settings::Span;

    fn envelope(from: u64, to: u64) -> Envelope {
        let message = Message::RequestVoteResponse(RequestVoteResponse::Granted);
        Envelope {
            from: NodeId::new(from),
            to: NodeId::new(to),
            term: Term::new(1),
            message,
        }
    }

    fn fates(settings: LinkSettings) -> Vec<(MessageSendOutcome, Option<MessageSendOutcome>)> {
        let mut network = SimulatedNetwork::default();
        (0..1000)
            .map(|nanos| {
                network.send(
                    VirtualTime::from_nanos(nanos),
                    &envelope(1, 2),
                    RandomSource::new(5),
                    settings,
                    Ok(()),
                )
            })
            .collect()
    }

    fn dues(fates: &[(MessageSendOutcome, Option<MessageSendOutcome>)]) -> Vec<VirtualTime> {
        fates.iter().filter_map(|(posted, _)| posted.fate.ok()).collect()
    }

    #[test]
    fn links_keep_order_by_default() {
        assert!(dues(&fates(LinkSettings::default())).is_sorted());
        let reordering = LinkSettings {
            reordering_ppm: 100_000,
            ..LinkSettings::default()
        };
        assert!(!dues(&fates(reordering)).is_sorted());
    }

    #[test]
    fn later_messages_overtake_a_delayed_one() {
        let mut network = SimulatedNetwork::default();
        let mut due = |millis, reordering_ppm| {
            let settings = LinkSettings {
                latency: Span::of_millis(millis, millis),
                reordering_ppm,
                ..LinkSettings::default()
            };
            let now = VirtualTime::default();
            let (posted, _) = network.send(now, &envelope(1, 2), RandomSource::new(5), settings, Ok(()));
            posted.fate.unwrap().since(now).as_millis()
        };
        assert_eq!(due(20, 0), 20);
        assert_eq!(due(1_000, LinkSettings::ALL_PPM), 3_000);
        assert_eq!(due(10, 0), 20, "it waits only for messages that keep their order");
    }

    #[test]
    fn a_loss_changes_no_other_message() {
        let whole = fates(LinkSettings::default());
        let lossy = fates(LinkSettings {
            loss_ppm: 300_000,
            ..LinkSettings::default()
        });
        let arrived = |(posted, _): &&(MessageSendOutcome, _)| posted.fate.is_ok();
        assert!((600..800).contains(&lossy.iter().filter(arrived).count()));
        for (with, without) in lossy.iter().zip(&whole).filter(|(with, _)| arrived(with)) {
            assert!(
                with.0.fate.ok() <= without.0.fate.ok(),
                "no message waits for a lost one"
            );
        }
    }

    #[test]
    fn duplicates_have_their_own_numbers() {
        let doubled = fates(LinkSettings {
            duplication_ppm: 1_000_000,
            ..LinkSettings::default()
        });
        assert!(
            doubled
                .iter()
                .all(|(posted, copy)| copy.as_ref().is_some_and(|copy| copy.id != posted.id))
        );
    }

    #[test]
    fn no_message_waits_for_one_that_a_cut_lost() {
        let mut network = SimulatedNetwork::default();
        let due = |network: &mut SimulatedNetwork, latency| {
            let settings = LinkSettings {
                latency: Span::of_millis(latency, latency),
                ..LinkSettings::default()
            };
            let now = VirtualTime::default();
            let (posted, _) = network.send(now, &envelope(1, 2), RandomSource::new(5), settings, Ok(()));
            posted.fate.unwrap().since(now).as_millis()
        };
        assert_eq!(due(&mut network, 60_000), 60_000);
        assert_eq!(due(&mut network, 10), 60_000, "links keep order");
        let link = (NodeId::new(1), NodeId::new(2));
        network.set_cut(link, true);
        assert_eq!(network.drop_blocked().len(), 2);
        network.set_cut(link, false);
        assert_eq!(due(&mut network, 10), 10);
    }

    #[test]
    fn partitions_and_cuts_block_links_until_healed() {
        let link = |from, to| (NodeId::new(from), NodeId::new(to));
        let mut network = SimulatedNetwork {
            partition: vec![
                BTreeSet::from([NodeId::new(1)]),
                BTreeSet::from([2, 3].map(NodeId::new)),
            ],
            ..SimulatedNetwork::default()
        };
        network.set_cut(link(2, 3), true);
        assert!(network.is_blocked(link(1, 2)) && network.is_blocked(link(2, 3)));
        assert!(!network.is_blocked(link(3, 2)), "cut one way only");
        network.heal();
        assert!(!network.is_blocked(link(1, 2)) && !network.is_blocked(link(2, 3)));
    }
}
