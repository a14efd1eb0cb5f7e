//! The list of messages in flight. In manual mode it lists all events that can happen next.

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{Choice, ClusterView, MessageId, MessageView, Whereabouts};

use super::prompt;
use crate::cluster::speed::is_routine;
use crate::cluster::story::Step;

/// The state of the message list: the selected row and the list's filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageList {
    chosen: Option<Choice>,
    /// The row of the selection. If the selected event disappears, the event that takes its row is
    /// selected.
    place: usize,
    /// If set, lists only events of this server and messages from or to it.
    only: Option<NodeId>,
    routine: RoutineMessageFilter,
}

/// Whether the list includes routine messages: heartbeats, gossip and responses without new
/// information.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RoutineMessageFilter {
    Listed,
    LeftOut,
}

impl MessageList {
    /// Creates a list of everything. Selects the first message that is not routine.
    pub fn new(cluster: &ClusterView) -> Self {
        let mut hand = Self {
            chosen: None,
            place: 0,
            only: None,
            routine: RoutineMessageFilter::Listed,
        };
        let rows = hand.rows(cluster);
        let is_new =
            |choice: &Choice| message_of(cluster, *choice).is_some_and(|it| !is_routine(it, cluster));
        hand.choose_at(&rows, rows.iter().position(is_new).unwrap_or(0));
        hand
    }

    /// Returns the listed events, in order of time. Held and arrived messages are sorted by their
    /// original delivery time.
    pub fn rows(&self, cluster: &ClusterView) -> Vec<Choice> {
        let mut rows: Vec<(VirtualTime, Choice)> = Vec::new();
        if cluster.settings.manual {
            rows.extend(cluster.choices());
        }
        let on_the_wire = |message: &&MessageView| message.whereabouts == Whereabouts::OnTheWire;
        let messages = cluster.messages.iter();
        let others = messages.filter(|message| !cluster.settings.manual || !on_the_wire(message));
        rows.extend(others.map(|message| (message.due, Choice::Message(message.id))));
        rows.retain(|(_, choice)| self.lists(cluster, *choice));
        rows.sort_unstable();
        rows.into_iter().map(|(_, choice)| choice).collect()
    }

    fn lists(&self, cluster: &ClusterView, choice: Choice) -> bool {
        let (is_of, is_listed) = match (choice, message_of(cluster, choice)) {
            (Choice::Message(_), None) => (false, false),
            (Choice::Message(_), Some(message)) => (
                self.only
                    .is_none_or(|only| message.envelope.from == only || message.envelope.to == only),
                self.routine == RoutineMessageFilter::Listed || !is_routine(message, cluster),
            ),
            (Choice::Timer(id) | Choice::Write(id) | Choice::Snapshot(id), _) => {
                (self.only.is_none_or(|only| id == only), true)
            }
            (Choice::Gossip(id), _) => (
                self.only.is_none_or(|only| id == only),
                self.routine == RoutineMessageFilter::Listed,
            ),
        };
        is_of && is_listed
    }

    /// Returns the selected event and its row, or `None` if the list is empty.
    pub fn chosen(&self, rows: &[Choice]) -> Option<(usize, Choice)> {
        let found = rows.iter().position(|row| Some(*row) == self.chosen);
        let place = found.unwrap_or(self.place.min(rows.len().saturating_sub(1)));
        rows.get(place).map(|choice| (place, *choice))
    }

    /// Returns the selected message, or `None` if another event is selected.
    pub fn message<'s>(&self, cluster: &'s ClusterView) -> Option<&'s MessageView> {
        let (_, choice) = self.chosen(&self.rows(cluster))?;
        message_of(cluster, choice)
    }

    /// Moves the selection one row up or down.
    pub fn step(&mut self, cluster: &ClusterView, step: Step) {
        let rows = self.rows(cluster);
        let mut place = self.chosen(&rows).map_or(0, |(place, _)| place);
        prompt::choose(&mut place, rows.len(), step);
        self.choose_at(&rows, place);
    }

    /// Selects a row. Returns true if it was selected already.
    pub fn choose(&mut self, cluster: &ClusterView, place: usize) -> bool {
        let rows = self.rows(cluster);
        let is_same = self.chosen(&rows).is_some_and(|(chosen, _)| chosen == place);
        self.choose_at(&rows, place);
        is_same
    }

    fn choose_at(&mut self, rows: &[Choice], place: usize) {
        (self.place, self.chosen) = (place, rows.get(place).copied());
    }

    /// Stores the row of the selection, because the next action may remove the selected event.
    pub fn settle(&mut self, cluster: &ClusterView) {
        let rows = self.rows(cluster);
        if let Some((place, _)) = self.chosen(&rows) {
            self.choose_at(&rows, place);
        }
    }

    /// Selects whatever event is next in the selected row.
    pub fn let_go(&mut self) {
        self.chosen = None;
    }

    /// Limits the list to one server. If it is limited to that server already, removes the limit.
    pub fn only(&mut self, id: NodeId) {
        self.only = (self.only != Some(id)).then_some(id);
    }

    /// Hides or shows routine messages.
    pub fn fold(&mut self) {
        self.routine = match self.routine {
            RoutineMessageFilter::Listed => RoutineMessageFilter::LeftOut,
            RoutineMessageFilter::LeftOut => RoutineMessageFilter::Listed,
        };
    }

    /// Describes the filter of the list. Returns an empty text if everything is listed.
    pub(crate) fn filter_in_words(&self, names: &ServerNames) -> String {
        let mut parts = Vec::new();
        parts.extend(self.only.map(|id| format!("only {}", names.of(id))));
        parts.extend((self.routine == RoutineMessageFilter::LeftOut).then(|| "no heartbeats".to_owned()));
        parts.join(", ")
    }
}

/// Returns the message that an event delivers, or `None` for other events.
pub fn message_of(cluster: &ClusterView, choice: Choice) -> Option<&MessageView> {
    let find = |id: MessageId| cluster.messages.iter().find(|message| message.id == id);
    match choice {
        Choice::Message(id) => find(id),
        Choice::Timer(_) | Choice::Write(_) | Choice::Snapshot(_) | Choice::Gossip(_) => None,
    }
}
