//! Space-time diagrams, as introduced by Lamport. Each node has a horizontal line, and time goes to
//! the right. An arrow connects the sending of a message with its arrival. The rows of the Story are
//! numbered and described below. The diagram can be read without colors, so that it can be printed.

mod draw;
mod label;

use std::collections::BTreeMap;

use raft_consensus::types::{Envelope, LogIndex, NodeId, VirtualTime};
use raft_server::machine::Inspect;

use self::label::{ArrowLabel, label_message};
use super::cluster_view::{ClusterView, MessageId};
use super::machine_vtable::MachineVtable;
use super::names::ServerNames;
use super::record::{Record, TraceEvent};
use crate::explain::line_facts::{LifelineRole, LifelineServerState};
use crate::explain::narrator::Narrator;
use crate::explain::story::history::NarratedLine;
use crate::explain::story::rows::StoryRows;

/// Collects the records of a time range, and draws them as a diagram.
#[derive(Clone, Debug)]
pub struct Spacetime {
    from: VirtualTime,
    to: VirtualTime,
    /// Narrates the records of [`Self::note`].
    narrator: Narrator,
    /// The spans of each node's line, in order of time.
    lanes: BTreeMap<NodeId, Vec<LifelineSpan>>,
    messages: BTreeMap<MessageId, DiagramSentMessage>,
    arrows: Vec<MessageArrow>,
    rows: StoryRows,
    /// Highest index that each follower has acknowledged. An acknowledgement that does not exceed
    /// it answers a heartbeat.
    acknowledged: BTreeMap<NodeId, LogIndex>,
    /// Time at which the maximum number of arrows was reached.
    full_at: Option<VirtualTime>,
}

/// A part of a node's line with one style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct LifelineSpan {
    from: VirtualTime,
    to: VirtualTime,
    role: LifelineRole,
    is_frozen: bool,
}

/// A message that was sent.
#[derive(Clone, Debug)]
struct DiagramSentMessage {
    sent: VirtualTime,
    /// Time of arrival, or `None` if the message is lost.
    due: Option<VirtualTime>,
    envelope: Envelope,
    label: ArrowLabel,
    /// True once the message was delivered or lost.
    has_ended: bool,
}

/// A message in the diagram.
#[derive(Clone, Debug, PartialEq, Eq)]
struct MessageArrow {
    from: NodeId,
    to: NodeId,
    /// Time of sending, if it is known.
    sent: Option<VirtualTime>,
    end: MessageArrowOutcome,
    label: ArrowLabel,
}

/// Outcome of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum MessageArrowOutcome {
    Arrived(VirtualTime),
    Lost(VirtualTime),
    /// The message is still in flight, and arrives at this time.
    UnderWay(VirtualTime),
}

impl Spacetime {
    /// Creates an empty diagram for a time range. `cluster` is the state of the world before the
    /// first record.
    pub fn new<M: Inspect>(cluster: &ClusterView, from: VirtualTime, to: VirtualTime) -> Self {
        Self::with_narrator(Narrator::from_here::<M>(cluster), cluster, from, to)
    }

    fn with_narrator(narrator: Narrator, cluster: &ClusterView, from: VirtualTime, to: VirtualTime) -> Self {
        let messages = cluster.messages.iter().map(|message| {
            let sent_message = DiagramSentMessage {
                sent: message.sent,
                due: Some(message.due),
                envelope: message.envelope.clone(),
                label: label_message(&message.envelope, None),
                has_ended: false,
            };
            (message.id, sent_message)
        });
        let mut diagram = Self {
            from,
            to,
            narrator,
            lanes: BTreeMap::new(),
            messages: messages.collect(),
            arrows: Vec::new(),
            rows: StoryRows::without_history(),
            acknowledged: BTreeMap::new(),
            full_at: None,
        };

        let start = diagram.narrator.standalone_line_facts();
        diagram.begin_spans_for_changed_servers(cluster.now, &start.lifelines);
        diagram
    }

    /// Returns the time at which the diagram ends early because it contains too many messages.
    /// Returns `None` if it covers the whole range.
    pub fn full_at(&self) -> Option<VirtualTime> {
        self.full_at
    }

    /// Adds the next record. Every record must be added, in order.
    pub fn note(&mut self, record: &Record) {
        let records = std::slice::from_ref(record);
        let lines = self.narrator.narrate_records(records, &[]);
        self.add_records(records, &lines);
    }

    /// Begins a new span at the time `at` for each node whose role or frozen state has changed.
    fn begin_spans_for_changed_servers(&mut self, at: VirtualTime, lifelines: &[LifelineServerState]) {
        for &LifelineServerState {
            id, role, is_frozen, ..
        } in lifelines
        {
            let spans = self.lanes.entry(id).or_default();
            match spans.last_mut() {
                Some(last) if (last.role, last.is_frozen) == (role, is_frozen) => continue,
                Some(last) => last.to = at,
                None => {}
            }
            spans.push(LifelineSpan {
                from: at,
                to: self.to,
                role,
                is_frozen,
            });
        }
    }

    /// Tracks a sent message, or adds the arrow of one that was delivered or lost.
    fn track_message(&mut self, record: &Record) {
        let at = record.at;
        match &record.what {
            TraceEvent::Sent {
                message,
                envelope,
                due,
            } => {
                let acknowledged = self.acknowledged.get(&envelope.from).copied();
                let label = label_message(envelope, acknowledged);
                if let Some(through) = label.matched {
                    self.acknowledged.insert(envelope.from, through);
                }
                let sent_message = DiagramSentMessage {
                    sent: at,
                    due: *due,
                    envelope: envelope.clone(),
                    label,
                    has_ended: false,
                };
                self.messages.insert(*message, sent_message);
            }
            TraceEvent::Delivered { message, envelope } => {
                self.finish_arrow(*message, envelope, MessageArrowOutcome::Arrived(at));
            }
            TraceEvent::Lost {
                message, envelope, ..
            } => {
                self.finish_arrow(*message, envelope, MessageArrowOutcome::Lost(at));
            }
            _ => {}
        }

        // A finished message is only kept because it could be duplicated.
        if self.messages.len() > FLIGHTS_MOST {
            self.messages.retain(|_, sent_message| !sent_message.has_ended);
        }
    }

    /// Marks a message as ended, and adds its arrow unless it ended before the diagram begins.
    fn finish_arrow(&mut self, message: MessageId, envelope: &Envelope, end: MessageArrowOutcome) {
        let (sent, label) = match self.messages.get_mut(&message) {
            Some(sent_message) => {
                sent_message.has_ended = true;
                (Some(sent_message.sent), sent_message.label.clone())
            }
            None => (None, label_message(envelope, None)),
        };

        if end.at() >= self.from {
            self.arrows.push(MessageArrow {
                from: envelope.from,
                to: envelope.to,
                sent,
                end,
                label,
            });
        }
    }

    /// Returns the diagram as SVG.
    pub fn svg(mut self, title: &str) -> String {
        let from = self.from;
        let to = self.to;
        for spans in self.lanes.values_mut() {
            // Drop the spans that ended before the diagram begins.
            spans.retain(|span| span.to >= from);
            // A full diagram ends earlier than planned.
            if let Some(last) = spans.last_mut() {
                last.to = to;
            }
        }

        let under_way = self.arrows_in_flight();
        self.arrows.extend(under_way);
        draw::DiagramCanvas::new(&self, title).render_svg()
    }

    /// Returns an arrow for each message that is still in flight at the end of the diagram. A message without
    /// a time of arrival gets none.
    fn arrows_in_flight(&self) -> Vec<MessageArrow> {
        let in_flight = self
            .messages
            .values()
            .filter(|sent_message| !sent_message.has_ended && sent_message.sent <= self.to);
        let arrows = in_flight.filter_map(|sent_message| {
            let arrival = sent_message.due?;
            Some(MessageArrow {
                from: sent_message.envelope.from,
                to: sent_message.envelope.to,
                sent: Some(sent_message.sent),
                end: MessageArrowOutcome::UnderWay(arrival),
                label: sent_message.label.clone(),
            })
        });
        arrows.collect()
    }

    /// Adds the next records to a diagram, with their lines in the Story. Unlike [`Spacetime::note`], the caller
    /// knows the IDs of requests, and the source of each command.
    #[doc(hidden)]
    pub fn add_records(&mut self, records: &[Record], lines: &[NarratedLine]) {
        for record in records {
            if record.at > self.to {
                break;
            }
            self.track_message(record);
            // A full diagram ends here, so records of later times are skipped.
            if self.arrows.len() >= ARROWS_MOST {
                self.to = record.at;
                self.full_at = Some(record.at);
            }
        }

        let end = self.to;
        for (line, facts) in lines.iter().take_while(|(line, _)| line.at <= end) {
            self.begin_spans_for_changed_servers(line.at, &facts.lifelines);
            self.rows.add_line(line, facts);
            // Discard the rows from before the diagram begins. An outcome that is still open at the left edge
            // then gets a row of its own.
            if line.at < self.from {
                self.rows.close_all();
                self.rows.take_closed();
            }
        }
    }

    /// Like [`Spacetime::new`], for the state machine `vtable`, and with the names of the servers.
    #[doc(hidden)]
    pub fn with_vtable_and_names(
        cluster: &ClusterView,
        from: VirtualTime,
        to: VirtualTime,
        vtable: &'static MachineVtable,
        names: ServerNames,
    ) -> Self {
        let narrator = Narrator::for_running_cluster(vtable.describe, cluster).with_machine_vtable(vtable);
        Self::with_narrator(narrator.with_server_names(names), cluster, from, to)
    }
}

/// Maximum number of messages in a diagram. With more, the file would be large and unreadable.
const ARROWS_MOST: usize = 50_000;
/// Maximum number of messages that are kept. Beyond it, finished ones are removed.
const FLIGHTS_MOST: usize = 10_000;

impl MessageArrowOutcome {
    fn at(self) -> VirtualTime {
        match self {
            Self::Arrived(at) | Self::Lost(at) | Self::UnderWay(at) => at,
        }
    }
}
