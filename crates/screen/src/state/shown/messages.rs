//! Which messages the picture shows, and their labels.

use std::collections::BTreeSet;

use raft_consensus::types::{Entries, Message, NodeId, Payload, VirtualTime};
use raft_simulator::playground::{MessageId, MessageView, Whereabouts};

use crate::cluster::speed::is_routine;
use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::election::{self, ElectionContention};
use crate::describe::{content, message};
use crate::state::frame::FrameInput;
use crate::state::view::Overlay;

impl<'a> FrameInput<'a> {
    /// Returns the visible messages: the selected one first, and heartbeats last.
    pub(crate) fn visible_messages(&self) -> Vec<&'a MessageView> {
        let hidden = self.hidden_messages();
        let mut messages: Vec<&MessageView> = self.cluster.messages.iter().collect();
        messages.retain(|message| self.shows_kind_of(message) && !hidden.contains(&message.id));

        // `false` sorts before `true`.
        let selected = self.selected_message();
        messages.sort_by_cached_key(|message| {
            let is_unselected = Some(message.id) != selected;
            (is_unselected, is_routine(message, self.cluster))
        });
        messages
    }

    /// False for a heartbeat or its response, while those are not shown.
    pub(crate) fn shows_kind_of(&self, message: &MessageView) -> bool {
        self.view.shown().heartbeats || !is_routine(message, self.cluster)
    }

    /// Returns the time at which a message starts to move along its link in the picture.
    pub(crate) fn drawn_departure_time(&self, message: &MessageView) -> VirtualTime {
        if !self.view.shown().whole_way_of_held_messages {
            return message.sent;
        }

        let link = self.cluster.link(message.envelope.from, message.envelope.to);
        let total_delay = message.due.since(message.sent);
        let time_held = total_delay.saturating_sub(link.latency.max());
        message.sent.after(time_held)
    }

    /// Returns the message that is selected in the message list, if that list is open.
    fn selected_message(&self) -> Option<MessageId> {
        match &self.view.overlay {
            Some(Overlay::Messages(list)) => list.message(self.cluster).map(|message| message.id),
            Some(_) | None => None,
        }
    }

    /// True if the message is selected in the message list.
    pub(crate) fn is_message_selected(&self, message: &MessageView) -> bool {
        self.selected_message() == Some(message.id)
    }

    /// Rates how many of these servers ask for votes at once, which decides how many of their
    /// messages get a label.
    pub(crate) fn election_contention(&self, servers: &BTreeSet<NodeId>) -> ElectionContention {
        if self.view.shown().all_message_labels {
            return ElectionContention::None;
        }
        ElectionContention::from_group(servers, self.cluster)
    }

    /// Returns the messages among these servers that are drawn without a label, to keep an election
    /// readable.
    pub(crate) fn unlabelled_messages_in_election(&self, servers: &BTreeSet<NodeId>) -> BTreeSet<MessageId> {
        let has_election = self.cluster.messages.iter().any(election::is_election_message);
        if !has_election {
            return BTreeSet::new();
        }

        // Collect the messages that compete for room for their labels.
        let hidden = self.hidden_messages();
        let mut competitors = Vec::new();
        for message in &self.cluster.messages {
            let is_in_group =
                servers.contains(&message.envelope.from) && servers.contains(&message.envelope.to);
            let always_has_label =
                self.view.shown().all_message_labels && message.whereabouts != Whereabouts::OnTheWire;
            if !is_in_group || always_has_label || hidden.contains(&message.id) {
                continue;
            }

            let wants_label = !self.is_drawn_as_dot(message) || self.is_message_selected(message);
            if wants_label {
                competitors.push(message);
            }
        }

        election::choose_unlabelled_messages(
            &competitors,
            self.selected_message(),
            self.election_contention(servers),
        )
    }

    /// True if a message is drawn as a dot, without a label.
    pub(crate) fn is_drawn_as_dot(&self, message: &MessageView) -> bool {
        is_routine(message, self.cluster) && !self.is_highlighted_commit_heartbeat(message)
    }

    /// True for a heartbeat that will advance its receiver's commit index, if those get a label.
    fn is_highlighted_commit_heartbeat(&self, message: &MessageView) -> bool {
        let Message::AppendEntries(request) = &message.envelope.message else {
            return false;
        };

        if !self.view.shown().commit_labels || !is_routine(message, self.cluster) {
            return false;
        }

        // A follower only commits as far as the heartbeat shows that its log matches the leader's.
        let new_commit = request.commit.min(request.previous.index);
        let receiver = self.cluster.node(message.envelope.to);
        receiver.is_some_and(|receiver| receiver.is_up() && receiver.commit < new_commit)
    }

    /// Returns the short label that says what a message carries, e.g. `x=2`, `vote?` or `1 entry`.
    pub(crate) fn message_label(&self, message: &MessageView) -> String {
        if let Some(vocabulary) = self.view.course_vocabulary() {
            return self.course_message_label(message, vocabulary);
        }

        let envelope = &message.envelope;
        if let Message::AppendEntries(request) = &envelope.message
            && self.uses_blackboard_notation()
            && is_single_noop(&request.entries)
        {
            return "1 entry".to_owned();
        }

        message::format_short_label(&envelope.message, |index, entry| {
            match self.cluster.node(envelope.from) {
                Some(sender) => content::format_entry_in_log(&sender.log, index, entry, self.story),
                None => content::format_entry(entry, self.story.machine_vtable(), self.story.names()),
            }
        })
    }

    /// Returns the label of a message in the course, e.g. `committed` or `after t2`.
    fn course_message_label(&self, message: &MessageView, vocabulary: &IntroducedVocabulary) -> String {
        let envelope = &message.envelope;
        if matches!(message.whereabouts, Whereabouts::Held { .. }) {
            return format!(
                "{} stuck",
                vocabulary.format_message_label(envelope, self.cluster)
            );
        }
        if self.is_highlighted_commit_heartbeat(message) {
            return "committed".to_owned();
        }

        if self.view.shown().previous_term_labels
            && let Message::AppendEntries(request) = &envelope.message
        {
            return format!("after t{}", request.previous.term);
        }
        vocabulary.format_message_label(envelope, self.cluster)
    }
}

fn is_single_noop(entries: &Entries) -> bool {
    entries.len() == 1 && entries.iter().all(|(_, entry)| entry.payload == Payload::Noop)
}
