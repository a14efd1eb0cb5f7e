//! Explanations: which line of the story caused the state of a message, an entry, a vote or a
//! server.
//!
//! Nothing extra is recorded for this, because each line of the story says what it caused. If no
//! line caused the state, a sentence explains it.

use raft_consensus::types::{AppendEntriesResponse, LogIndex, Message, NodeId, VirtualTime};
use raft_play_files::__private::drill::{DrillCase, Figure2Step};
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{
    Choice, ClusterView, Condition, Made, MessageId, MessageView, NodeView, RoleView, StoryLine,
};

use super::message_list::MessageList;
use crate::describe::message;
#[expect(deprecated, reason = "released paths stay")]
pub use crate::released::words::find;

/// Later than every line.
const END: VirtualTime = VirtualTime::from_nanos(u64::MAX);

/// Something on the screen that can be explained.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Explainable {
    /// A message in flight.
    Message(MessageId),
    /// An entry of a server's log.
    Entry {
        /// The server.
        node: NodeId,
        /// The index of the entry.
        index: LogIndex,
    },
    /// A server's role.
    Node(NodeId),
    /// A server's vote in its current term.
    Vote(NodeId),
}

/// An explanation of the state of a thing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Because {
    /// Description of the thing.
    pub thing: String,
    /// The cause of its state.
    pub cause: Cause,
    /// The view to return to when the explanation is closed.
    pub asked_in: Option<AskedIn>,
}

/// The view in which the user asked for the explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AskedIn {
    /// The list of messages.
    Messages(MessageList),
    /// The cursor in the logs.
    Logs(Option<LogIndex>),
}

/// The cause of a thing's state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// A line of the story, by index.
    Line(usize),
    /// No line of the story. The sentence says why.
    Untold(String),
}

/// Returns the thing to explain for an event that the user can choose next.
pub fn thing_of(cluster: &ClusterView, choice: Choice) -> Explainable {
    match choice {
        Choice::Message(id) => Explainable::Message(id),
        Choice::Write(node) | Choice::Snapshot(node) => match cluster.node(node) {
            Some(view) if view.durable < view.log.last_index() => Explainable::Entry {
                node,
                index: view.log.last_index(),
            },
            Some(_) | None => Explainable::Node(node),
        },
        Choice::Timer(node) | Choice::Gossip(node) => Explainable::Node(node),
    }
}

/// Finds the cause of a thing's state. `passed` is the story up to now.
///
/// # Errors
///
/// Returns a message for the user if the thing doesn't exist.
pub(crate) fn explain(
    thing: Explainable,
    cluster: &ClusterView,
    names: &ServerNames,
    passed: &[StoryLine],
) -> Result<Because, String> {
    let node = |id| {
        let found = cluster.node(id);
        found.ok_or_else(|| super::prompt::missing_server(cluster, names, id))
    };
    let (thing, cause) = match thing {
        Explainable::Message(id) => {
            let message = message::find(cluster, id).ok_or_else(|| format!("{id} has already arrived"))?;
            of_message(message, names, passed)
        }
        Explainable::Entry { node: id, index } => of_entry(node(id)?, names, index, passed)?,
        Explainable::Node(id) => of_node(node(id)?, names, passed),
        Explainable::Vote(id) => of_vote(node(id)?, names, passed),
    };
    Ok(Because {
        thing,
        cause,
        asked_in: None,
    })
}

/// Returns the last line of a node, up to a time, whose effect satisfies `is_it`.
fn last_line(
    passed: &[StoryLine],
    node: NodeId,
    until: VirtualTime,
    is_it: impl Fn(Made) -> bool,
) -> Option<usize> {
    let made_it =
        |line: &StoryLine| line.node == Some(node) && line.at <= until && line.made.is_some_and(&is_it);
    passed.iter().rposition(made_it)
}

fn or_untold(line: Option<usize>, sentence: impl Into<String>) -> Cause {
    line.map_or_else(|| Cause::Untold(sentence.into()), Cause::Line)
}

fn is_standing(made: Made) -> bool {
    made == Made::Standing
}

fn holds(made: Made, index: LogIndex) -> bool {
    matches!(made, Made::Entries { first, last } if first <= index && index <= last)
}

/// The steps of Figure 2 that a message in flight would take.
#[derive(Clone, Debug)]
pub(crate) struct MessageArrivalPreview {
    receiver: NodeId,
    steps: Vec<Figure2Step>,
    lacks_rule: bool,
}

impl MessageArrivalPreview {
    /// Returns `None` for anything but a message that Figure 2 alone decides.
    pub(crate) fn of(thing: Explainable, cluster: &ClusterView) -> Option<Self> {
        let Explainable::Message(id) = thing else {
            return None;
        };
        let envelope = &message::find(cluster, id)?.envelope;
        Some(Self {
            receiver: envelope.to,
            steps: DrillCase::steps_on_arrival(envelope, cluster)?,
            lacks_rule: cluster.settings.rules.broken().next().is_some(),
        })
    }

    /// Returns its lines, each with true if it is the deciding step.
    pub(crate) fn lines(&self, names: &ServerNames) -> Vec<(String, bool)> {
        let mut lines = vec![(
            format!("Figure 2 at {}, if it arrived now:", names.of(self.receiver)),
            false,
        )];
        for (number, step) in (1..).zip(&self.steps) {
            let sign = if step.decides { "▸" } else { "" };
            // The steps speak only of terms, indices and servers, never of a command.
            let step_in_words = names.replace_usual_names(&format!("{} {}", step.question, step.finding));
            lines.push((format!("{sign}{number}. {step_in_words}"), step.decides));
        }
        if self.lacks_rule {
            lines.push((
                "A rule is off here, so the server may act otherwise.".to_owned(),
                false,
            ));
        }
        lines
    }
}

fn of_message(message: &MessageView, names: &ServerNames, passed: &[StoryLine]) -> (String, Cause) {
    let envelope = &message.envelope;
    let (from, to) = (envelope.from, envelope.to);
    let line = |is_it: &dyn Fn(Made) -> bool| last_line(passed, from, message.sent, is_it);
    let untold = "The Story leaves out heartbeats and their responses.";
    let cause = match &envelope.message {
        Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_) => {
            or_untold(line(&|made| made == Made::Vote { candidate: to }), untold)
        }
        Message::AppendEntries(request) if !request.entries.is_empty() => {
            // The leader sends entries from before its election because it was elected.
            let last = request.entries.last_index();
            or_untold(line(&|made| is_standing(made) || holds(made, last)), untold)
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
            or_untold(line(&|made| holds(made, *through)), untold)
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { .. }) => {
            or_untold(line(&|made| made == Made::Misfit), untold)
        }
        Message::InstallSnapshot(_) => {
            or_untold(line(&|made| made == Made::Sending { follower: to }), untold)
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm) | Message::InstallSnapshotResponse(_) => Cause::Untold(format!(
            "This is {}'s response to {}. The Story leaves it out.", names.of(from), names.of(to)
        )),
        Message::Forward(_) | Message::ForwardResponse(_) => Cause::Untold(
            "This message forwards a client's request to the leader, or returns the answer. The Story leaves it out."
                .to_owned(),
        ),
        Message::Gossip(_) => Cause::Untold(
            "Servers exchange their addresses regularly. The Story leaves this out.".to_owned(),
        ),
        // A server sends the other requests because of its role.
        _ => or_untold(line(&is_standing), untold),
    };
    let says = message::says(&envelope.message);
    (
        format!(
            "{} from {} to {}, sent at {} s: {says}",
            message::name(&envelope.message),
            names.of(envelope.from),
            names.of(envelope.to),
            message.sent
        ),
        cause,
    )
}

fn of_entry(
    node: &NodeView,
    names: &ServerNames,
    index: LogIndex,
    passed: &[StoryLine],
) -> Result<(String, Cause), String> {
    let id = node.id;
    let name = names.of(id);
    if index < node.log.first_index() {
        let cause = Cause::Untold(format!(
            "{name} discarded this entry, because its snapshot contains it (§7)."
        ));
        return Ok((format!("entry {index} of {name}"), cause));
    }
    let term = node.log.term_at(index);
    let term = term.ok_or_else(|| {
        format!(
            "{name}'s log has no entry {index}: it ends at {}",
            node.log.last_index()
        )
    })?;
    let line = last_line(passed, id, END, |made| holds(made, index));
    let untold = if index > node.durable {
        format!("{name} has just got this entry, and is writing it to its disk.")
    } else {
        format!("{name} had this entry before the Story begins.")
    };
    Ok((
        format!("entry {index} of {name}, of term {term}"),
        or_untold(line, untold),
    ))
}

fn of_node(node: &NodeView, names: &ServerNames, passed: &[StoryLine]) -> (String, Cause) {
    let id = node.id;
    let name = names.of(id);
    let role = match (&node.role, node.condition) {
        (_, Condition::Down) => "down",
        (_, Condition::Frozen) => "frozen",
        (RoleView::Leader { .. }, Condition::Up) => "leader",
        (RoleView::Candidate { .. }, Condition::Up) => "candidate",
        (RoleView::PreCandidate { .. }, Condition::Up) => "pre-candidate",
        (RoleView::Follower { .. }, Condition::Up) => "follower",
    };
    // A follower may have entered its current term by granting a vote.
    let is_it = |made| is_standing(made) || matches!(made, Made::Vote { .. });
    let line = last_line(passed, id, END, is_it);
    let untold =
        "Servers start as followers, and remain followers while they hear from a leader (§5.2).".to_owned();
    (
        format!("{name}: {role}, term {}", node.term),
        or_untold(line, untold),
    )
}

fn of_vote(node: &NodeView, names: &ServerNames, passed: &[StoryLine]) -> (String, Cause) {
    let (id, term) = (node.id, node.term);
    let name = names.of(id);
    let Some(vote) = node.vote else {
        let cause = Cause::Untold(format!("{name} has not voted in term {term}."));
        return (format!("{name}'s vote in term {term}"), cause);
    };
    let line = last_line(passed, id, END, |made| {
        made == Made::Vote { candidate: vote } || vote == id && is_standing(made)
    });
    let untold = format!("{name} voted before the Story begins.");
    (
        format!("{name}'s vote in term {term}: {}", names.of(vote)),
        or_untold(line, untold),
    )
}
