//! The list of messages in flight. In manual mode it lists all events that can happen next.

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::playground::{Choice, ClusterView, MessageView, ServerNames, Whereabouts};

use super::prompt;
use crate::cluster::speed::is_routine;
use crate::cluster::story::TimeDirection;

/// The state of the message list: the selected row and the list's filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageList {
    selected_event: Option<Choice>,
    /// The row of the selection. If the selected event disappears, the event that takes its row is
    /// selected.
    selected_row: usize,
    /// If set, lists only events of this server and messages from or to it.
    server_filter: Option<NodeId>,
    routine_filter: RoutineMessageFilter,
}

/// Whether the list includes routine messages: heartbeats, gossip and responses without new
/// information.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RoutineMessageFilter {
    Listed,
    LeftOut,
}

impl MessageList {
    /// Creates an unfiltered list, and selects the first message that is not routine.
    pub fn new(cluster: &ClusterView) -> Self {
        let mut list = Self {
            selected_event: None,
            selected_row: 0,
            server_filter: None,
            routine_filter: RoutineMessageFilter::Listed,
        };

        let rows = list.rows(cluster);
        let first_important_row = rows.iter().position(|event| {
            message_of(cluster, *event).is_some_and(|message| !is_routine(message, cluster))
        });
        list.select_row(&rows, first_important_row.unwrap_or(0));
        list
    }

    /// Returns the listed events, in order of time. Held and arrived messages are sorted by their
    /// original delivery time.
    pub fn rows(&self, cluster: &ClusterView) -> Vec<Choice> {
        let is_manual = cluster.settings.manual;
        let mut timed_events: Vec<(VirtualTime, Choice)> = Vec::new();
        if is_manual {
            timed_events.extend(cluster.choices());
        }
        for message in &cluster.messages {
            // The choices of manual mode include the messages on the wire.
            let is_already_listed = is_manual && message.whereabouts == Whereabouts::OnTheWire;
            if !is_already_listed {
                timed_events.push((message.due, Choice::Message(message.id)));
            }
        }

        timed_events.retain(|(_, event)| self.matches_filters(cluster, *event));
        timed_events.sort_unstable();
        timed_events.into_iter().map(|(_, event)| event).collect()
    }

    /// True if an event passes both the server filter and the filter for routine messages.
    fn matches_filters(&self, cluster: &ClusterView, event: Choice) -> bool {
        let lists_server = |id: NodeId| self.server_filter.is_none_or(|server| server == id);
        let lists_routine = self.routine_filter == RoutineMessageFilter::Listed;

        match event {
            Choice::Message(_) => {
                let Some(message) = message_of(cluster, event) else {
                    return false;
                };
                let has_listed_end = lists_server(message.envelope.from) || lists_server(message.envelope.to);
                has_listed_end && (lists_routine || !is_routine(message, cluster))
            }
            Choice::Timer(id) | Choice::Write(id) | Choice::Snapshot(id) => lists_server(id),
            Choice::Gossip(id) => lists_server(id) && lists_routine,
        }
    }

    /// Returns the selected row and its event, or `None` if the list is empty.
    pub fn chosen(&self, rows: &[Choice]) -> Option<(usize, Choice)> {
        let row_of_event = rows.iter().position(|event| Some(*event) == self.selected_event);

        // If the selected event is gone, the selection stays as close to its row as possible.
        let last_row = rows.len().saturating_sub(1);
        let row = row_of_event.unwrap_or(self.selected_row.min(last_row));
        rows.get(row).map(|event| (row, *event))
    }

    /// Returns the selected message, or `None` if another event is selected.
    pub fn message<'s>(&self, cluster: &'s ClusterView) -> Option<&'s MessageView> {
        let (_, event) = self.chosen(&self.rows(cluster))?;
        message_of(cluster, event)
    }

    /// Moves the selection one row up or down.
    pub fn step(&mut self, cluster: &ClusterView, direction: TimeDirection) {
        let rows = self.rows(cluster);
        let mut row = self.chosen(&rows).map_or(0, |(row, _)| row);
        prompt::choose(&mut row, rows.len(), direction);
        self.select_row(&rows, row);
    }

    /// Selects a row. Returns true if it was selected already.
    pub fn choose(&mut self, cluster: &ClusterView, row: usize) -> bool {
        let rows = self.rows(cluster);
        let was_selected = self
            .chosen(&rows)
            .is_some_and(|(selected_row, _)| selected_row == row);
        self.select_row(&rows, row);
        was_selected
    }

    fn select_row(&mut self, rows: &[Choice], row: usize) {
        self.selected_row = row;
        self.selected_event = rows.get(row).copied();
    }

    /// Stores the current row of the selection, because the next action may remove the selected
    /// event.
    pub fn settle(&mut self, cluster: &ClusterView) {
        let rows = self.rows(cluster);
        if let Some((row, _)) = self.chosen(&rows) {
            self.select_row(&rows, row);
        }
    }

    /// Detaches the selection from its event, so that it stays in its row when the event moves.
    pub fn let_go(&mut self) {
        self.selected_event = None;
    }

    /// Limits the list to one server. If it is limited to that server already, removes the limit.
    pub fn only(&mut self, server: NodeId) {
        if self.server_filter == Some(server) {
            self.server_filter = None;
        } else {
            self.server_filter = Some(server);
        }
    }

    /// Hides or shows routine messages.
    pub fn fold(&mut self) {
        self.routine_filter = match self.routine_filter {
            RoutineMessageFilter::Listed => RoutineMessageFilter::LeftOut,
            RoutineMessageFilter::LeftOut => RoutineMessageFilter::Listed,
        };
    }

    /// Describes the active filters, e.g. `only S2, no heartbeats`. Empty if everything is listed.
    pub(crate) fn describe_filters(&self, names: &ServerNames) -> String {
        let mut parts = Vec::new();
        if let Some(server) = self.server_filter {
            parts.push(format!("only {}", names.of(server)));
        }
        if self.routine_filter == RoutineMessageFilter::LeftOut {
            parts.push("no heartbeats".to_owned());
        }
        parts.join(", ")
    }
}

/// Returns the message that an event delivers, or `None` for other events.
pub fn message_of(cluster: &ClusterView, event: Choice) -> Option<&MessageView> {
    match event {
        Choice::Message(id) => cluster.messages.iter().find(|message| message.id == id),
        Choice::Timer(_) | Choice::Write(_) | Choice::Snapshot(_) | Choice::Gossip(_) => None,
    }
}
