//! Space-time diagrams, as introduced by Lamport. Each node has a horizontal line, and time goes to
//! the right. An arrow connects the sending of a message with its arrival. The rows of the Story are
//! numbered and described below. The diagram can be read without colors, so that it can be printed.

mod draw;
mod label;

use std::collections::BTreeMap;

use raft_consensus::types::{Envelope, LogIndex, NodeId, VirtualTime};
use raft_server::machine::Inspect;

use self::label::{ArrowLabel, label_of};
use super::cluster_view::{ClusterView, MessageId};
use super::machine_vtable::MachineVtable;
use super::names::ServerNames;
use super::record::{Record, TraceEvent};
use crate::explain::line_facts::{LifelineRole, LifelineServerState};
use crate::explain::narrator::{Narrator, plain_meaning, tell_with_meanings, with_names};
use crate::explain::story::history::NarratedLine;
use crate::explain::story::rows::StoryRows;

/// Collects the records of a time range, and draws them as a diagram.
#[derive(Clone, Debug)]
pub struct Spacetime {
    from: VirtualTime,
    to: VirtualTime,
    /// Tells the records of [`Self::note`].
    narrator: Narrator,
    /// The parts of each node's line.
    lanes: BTreeMap<NodeId, Vec<LifelineSpan>>,
    messages: BTreeMap<MessageId, DiagramSentMessage>,
    arrows: Vec<MessageArrow>,
    rows: StoryRows,
    /// Highest index that each follower has acknowledged. An acknowledgement that does not exceed
    /// it answers a heartbeat.
    matched: BTreeMap<NodeId, LogIndex>,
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
    due: Option<VirtualTime>,
    envelope: Envelope,
    label: ArrowLabel,
    is_over: bool,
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
        Self::told_by(Narrator::from_here::<M>(cluster), cluster, from, to)
    }

    fn told_by(narrator: Narrator, cluster: &ClusterView, from: VirtualTime, to: VirtualTime) -> Self {
        let messages = cluster.messages.iter().map(|message| {
            let flight = DiagramSentMessage {
                sent: message.sent,
                due: Some(message.due),
                envelope: message.envelope.clone(),
                label: label_of(&message.envelope, None),
                is_over: false,
            };
            (message.id, flight)
        });
        let mut diagram = Self {
            from,
            to,
            narrator,
            lanes: BTreeMap::new(),
            messages: messages.collect(),
            arrows: Vec::new(),
            rows: StoryRows::without_past(),
            matched: BTreeMap::new(),
            full_at: None,
        };

        let start = plain_meaning(&mut diagram.narrator);
        diagram.extend_lanes(cluster.now, &start.lifelines);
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
        let told = tell_with_meanings(&mut self.narrator, records, &[]);
        note_in_diagram(self, records, &told);
    }

    fn extend_lanes(&mut self, at: VirtualTime, lifelines: &[LifelineServerState]) {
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

    fn note_message(&mut self, record: &Record) {
        let at = record.at;
        if let TraceEvent::Sent {
            message,
            envelope,
            due,
        } = &record.what
        {
            let known = self.matched.get(&envelope.from).copied();
            let label = label_of(envelope, known);
            if let Some(through) = label.matched {
                self.matched.insert(envelope.from, through);
            }
            let flight = DiagramSentMessage {
                sent: at,
                due: *due,
                envelope: envelope.clone(),
                label,
                is_over: false,
            };
            self.messages.insert(*message, flight);
        } else if let TraceEvent::Delivered { message, envelope } = &record.what {
            self.end(*message, envelope, MessageArrowOutcome::Arrived(at));
        } else if let TraceEvent::Lost {
            message, envelope, ..
        } = &record.what
        {
            self.end(*message, envelope, MessageArrowOutcome::Lost(at));
        }
        // A finished message is only kept because it could be duplicated.
        if self.messages.len() > FLIGHTS_MOST {
            self.messages.retain(|_, flight| !flight.is_over);
        }
    }

    fn end(&mut self, message: MessageId, envelope: &Envelope, end: MessageArrowOutcome) {
        let flight = self.messages.get_mut(&message);
        let label = flight
            .as_ref()
            .map_or_else(|| label_of(envelope, None), |flight| flight.label.clone());
        let sent = flight.as_ref().map(|flight| flight.sent);
        if let Some(flight) = flight {
            flight.is_over = true;
        }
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
        let (from, to) = (self.from, self.to);
        for spans in self.lanes.values_mut() {
            spans.retain(|span| span.to >= from);
            // A full diagram ends earlier than planned.
            if let Some(last) = spans.last_mut() {
                last.to = to;
            }
        }
        let under_way = self
            .messages
            .values()
            .filter(|flight| !flight.is_over && flight.sent <= to);
        let under_way = under_way.filter_map(|flight| {
            Some(MessageArrow {
                from: flight.envelope.from,
                to: flight.envelope.to,
                sent: Some(flight.sent),
                end: MessageArrowOutcome::UnderWay(flight.due?),
                label: flight.label.clone(),
            })
        });
        let under_way: Vec<MessageArrow> = under_way.collect();
        self.arrows.extend(under_way);
        draw::DiagramCanvas::of(&self, title).draw()
    }
}

/// Maximum number of messages in a diagram. With more, the file would be large and unreadable.
const ARROWS_MOST: usize = 50_000;
/// Maximum number of messages that are kept. Beyond it, finished ones are removed.
const FLIGHTS_MOST: usize = 10_000;

/// Like [`Spacetime::new`], for the state machine `vtable`, and with the names of the servers.
pub fn diagram_of<M: Inspect>(
    cluster: &ClusterView,
    from: VirtualTime,
    to: VirtualTime,
    vtable: &'static MachineVtable,
    names: ServerNames,
) -> Spacetime {
    let narrator = Narrator::from_here::<M>(cluster).playing(vtable);
    Spacetime::told_by(with_names(narrator, names), cluster, from, to)
}

/// Adds the next records to a diagram, with their lines in the Story. Unlike [`Spacetime::note`], the caller
/// knows the IDs of requests, and who has given a command.
pub fn note_in_diagram(diagram: &mut Spacetime, records: &[Record], told: &[NarratedLine]) {
    for record in records {
        if record.at > diagram.to {
            break;
        }
        diagram.note_message(record);
        if diagram.arrows.len() >= ARROWS_MOST {
            diagram.to = record.at;
            diagram.full_at = Some(record.at);
        }
    }

    let end = diagram.to;
    for (line, facts) in told.iter().take_while(|(line, _)| line.at <= end) {
        diagram.extend_lanes(line.at, &facts.lifelines);
        diagram.rows.add(line, facts);
        // An outcome that is still open at the left edge gets a row of its own.
        if line.at < diagram.from {
            diagram.rows.close();
            diagram.rows.take_closed();
        }
    }
}

impl MessageArrowOutcome {
    fn at(self) -> VirtualTime {
        match self {
            Self::Arrived(at) | Self::Lost(at) | Self::UnderWay(at) => at,
        }
    }
}
