//! Explanations: which line of the story caused the state of a message, an entry, a vote or a
//! server.
//!
//! Nothing extra is recorded for this, because each line of the story says what it caused. If no
//! line caused the state, a sentence explains it.

use raft_consensus::types::{AppendEntriesResponse, LogIndex, LogPosition, Message, NodeId, VirtualTime};
use raft_play_files::teaching::drill::case::DrillCase;
use raft_play_files::teaching::drill::figure::Figure2Step;
use raft_simulator::playground::{
    Choice, ClusterView, Condition, Made, Mark, MessageId, MessageView, NodeView, RoleView, ServerNames,
    StoryLine,
};

use super::message_list::MessageList;
use crate::cluster::story::Story;
use crate::describe::message;

/// A time after every line of the Story, for searches without a time limit.
const END_OF_TIME: VirtualTime = VirtualTime::from_nanos(u64::MAX);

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
#[derive(Clone, Debug)]
pub struct Because {
    /// Description of the thing.
    pub thing: String,
    /// The cause of its state.
    pub cause: Cause,
    /// Says what is true of the thing now. It replaces the sentence and the values of the causing
    /// line, which tell what was true then.
    pub(crate) present_state: Option<String>,
    /// The view to return to when the explanation is closed.
    pub asked_in: Option<AskedIn>,
    /// For a message, the steps of Figure 2 that it would take on arrival.
    pub(crate) arrival: Option<MessageArrivalPreview>,
}

impl Because {
    fn new(description: String, cause: Cause) -> Self {
        Self {
            thing: description,
            cause,
            present_state: None,
            asked_in: None,
            arrival: None,
        }
    }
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

impl Cause {
    /// Returns the Story line as the cause, or the `fallback` sentence if no line was found.
    fn from_line_or(line: Option<usize>, fallback: impl Into<String>) -> Self {
        match line {
            Some(line) => Self::Line(line),
            None => Self::Untold(fallback.into()),
        }
    }
}

/// Returns what to explain when the user asks about a row of the message list.
pub fn thing_of(cluster: &ClusterView, choice: Choice) -> Explainable {
    match choice {
        Choice::Message(id) => Explainable::Message(id),
        // For disk activity, explain the server's last entry if that is not durable yet.
        Choice::Write(node) | Choice::Snapshot(node) => match cluster.node(node) {
            Some(server) if server.durable < server.log.last_index() => Explainable::Entry {
                node,
                index: server.log.last_index(),
            },
            Some(_) | None => Explainable::Node(node),
        },
        Choice::Timer(node) | Choice::Gossip(node) => Explainable::Node(node),
    }
}

/// Finds the cause of the subject's current state among the first `line_count` lines of the Story.
/// `shows_commits` is false while a question hides what is committed.
///
/// # Errors
///
/// Returns a message for the user if the subject doesn't exist.
pub(crate) fn explain_cause_of_subject(
    subject: Explainable,
    cluster: &ClusterView,
    story: &Story,
    line_count: usize,
    shows_commits: bool,
) -> Result<Because, String> {
    let names = story.names();
    let past_lines = &story[..line_count];
    let find_node = |id| {
        cluster
            .node(id)
            .ok_or_else(|| super::prompt::format_missing_server_error(cluster, names, id))
    };

    match subject {
        Explainable::Message(id) => {
            let message = message::find(cluster, id).ok_or_else(|| format!("{id} has already arrived"))?;
            Ok(explain_message(message, names, past_lines))
        }
        Explainable::Entry { node: id, index } => {
            explain_entry(find_node(id)?, index, story, line_count, shows_commits)
        }
        Explainable::Node(id) => Ok(explain_role(find_node(id)?, names, past_lines)),
        Explainable::Vote(id) => Ok(explain_vote(find_node(id)?, names, past_lines)),
    }
}

/// Returns the index of a server's last Story line, up to the time `until`, whose state change
/// satisfies `is_cause`.
fn find_causing_line(
    past_lines: &[StoryLine],
    node: NodeId,
    until: VirtualTime,
    is_cause: impl Fn(Made) -> bool,
) -> Option<usize> {
    past_lines
        .iter()
        .rposition(|line| line.node == Some(node) && line.at <= until && line.made.is_some_and(&is_cause))
}

/// True if a server changed its role, or was stopped or started.
fn is_role_change(change: Made) -> bool {
    change == Made::Standing
}

/// True if the change put the entry at `index` into a server's log.
fn adds_entry(change: Made, index: LogIndex) -> bool {
    matches!(change, Made::Entries { first, last } if first <= index && index <= last)
}

/// The steps of Figure 2 that a message in flight would take.
#[derive(Clone, Debug)]
pub(crate) struct MessageArrivalPreview {
    receiver: NodeId,
    steps: Vec<Figure2Step>,
    /// True if the user has switched off a rule of Raft.
    has_disabled_rule: bool,
}

impl MessageArrivalPreview {
    /// Previews how the receiver would handle a message if it arrived now. Returns `None` unless
    /// `subject` is a message whose outcome Figure 2 alone decides.
    pub(crate) fn for_message(subject: Explainable, cluster: &ClusterView) -> Option<Self> {
        let Explainable::Message(id) = subject else {
            return None;
        };
        let envelope = &message::find(cluster, id)?.envelope;
        Some(Self {
            receiver: envelope.to,
            steps: DrillCase::predict_steps_on_arrival(envelope, cluster)?,
            has_disabled_rule: cluster.settings.rules.broken().next().is_some(),
        })
    }

    /// Formats a heading, e.g. `Figure 2 at S2, if it arrived now:`, and a numbered line for each
    /// step. Each line comes with true if it is the deciding step.
    pub(crate) fn format_lines(&self, names: &ServerNames) -> Vec<(String, bool)> {
        let heading = format!("Figure 2 at {}, if it arrived now:", names.of(self.receiver));
        let mut lines = vec![(heading, false)];

        for (number, step) in (1..).zip(&self.steps) {
            let marker = if step.decides { "▸" } else { "" };
            // Replacing names is safe: steps mention terms, indices and servers, never commands.
            let step_text = names.replace_usual_names(&format!("{} {}", step.question, step.finding));
            lines.push((format!("{marker}{number}. {step_text}"), step.decides));
        }

        if self.has_disabled_rule {
            let warning = "A rule is off here, so the server may act otherwise.";
            lines.push((warning.to_owned(), false));
        }
        lines
    }
}

/// Explains why a message was sent. The description is e.g.
/// `Vote granted from S2 to S1, sent at … s: yes`.
fn explain_message(message: &MessageView, names: &ServerNames, past_lines: &[StoryLine]) -> Because {
    let envelope = &message.envelope;
    let cause = find_message_cause(message, names, past_lines);
    let summary = message::says(&envelope.message);
    let description = format!(
        "{} from {} to {}, sent at {} s: {summary}",
        message::display_name(&envelope.message),
        names.of(envelope.from),
        names.of(envelope.to),
        message.sent
    );
    Because::new(description, cause)
}

/// Finds the Story line that made the sender send a message, or says why the Story has none.
fn find_message_cause(message: &MessageView, names: &ServerNames, past_lines: &[StoryLine]) -> Cause {
    let sender = message.envelope.from;
    let receiver = message.envelope.to;
    let last_sender_change = |is_cause: &dyn Fn(Made) -> bool| {
        let line = find_causing_line(past_lines, sender, message.sent, is_cause);
        Cause::from_line_or(line, "The Story leaves out heartbeats and their responses.")
    };

    match &message.envelope.message {
        Message::RequestVoteResponse(_) | Message::RequestPreVoteResponse(_) => {
            last_sender_change(&|change| change == Made::Vote { candidate: receiver })
        }
        Message::AppendEntries(request) if !request.entries.is_empty() => {
            // If the entries are older than the leader's election, the election is the cause.
            let last_index = request.entries.last_index();
            last_sender_change(&|change| is_role_change(change) || adds_entry(change, last_index))
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
            last_sender_change(&|change| adds_entry(change, *through))
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { .. }) => {
            last_sender_change(&|change| change == Made::Misfit)
        }
        Message::InstallSnapshot(_) => {
            last_sender_change(&|change| change == Made::Sending { follower: receiver })
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::StaleTerm)
        | Message::InstallSnapshotResponse(_) => Cause::Untold(format!(
            "This is {}'s response to {}. The Story leaves it out.",
            names.of(sender),
            names.of(receiver)
        )),
        Message::Forward(_) | Message::ForwardResponse(_) => Cause::Untold(
            "This message forwards a client's request to the leader, or returns the answer. \
             The Story leaves it out."
                .to_owned(),
        ),
        Message::Gossip(_) => {
            Cause::Untold("Servers exchange their addresses regularly. The Story leaves this out.".to_owned())
        }
        // A server sends the other requests because of its role.
        _ => last_sender_change(&is_role_change),
    }
}

/// Explains how an entry got into a server's log. The description is e.g.
/// `entry 3 of S1, of term 2`. Returns a message for the user if the log ends before `index`.
fn explain_entry(
    node: &NodeView,
    index: LogIndex,
    story: &Story,
    line_count: usize,
    shows_commits: bool,
) -> Result<Because, String> {
    let name = story.names().of(node.id);
    let past_lines = &story[..line_count];

    let is_compacted = index < node.log.first_index();
    if is_compacted {
        let cause = Cause::Untold(format!(
            "{name} discarded this entry, because its snapshot contains it (§7)."
        ));
        return Ok(Because::new(format!("entry {index} of {name}"), cause));
    }

    let Some(term) = node.log.term_at(index) else {
        let last_index = node.log.last_index();
        return Err(format!(
            "{name}'s log has no entry {index}: it ends at {last_index}"
        ));
    };

    let line = find_causing_line(past_lines, node.id, END_OF_TIME, |change| {
        adds_entry(change, index)
    });
    let state = if shows_commits && index <= node.commit {
        describe_commit(LogPosition::new(index, term), story, line_count)
            .unwrap_or_else(|| format!("{name} knows that it is committed."))
    } else if index > node.durable {
        "It is not on disk yet.".to_owned()
    } else if shows_commits && node.is_up() {
        format!("It is on disk, but {name} has not marked it as committed.")
    } else {
        "It is on disk.".to_owned()
    };
    let fallback = if index > node.durable {
        format!("{name} has just got this entry, and is writing it to its disk.")
    } else {
        format!("{name} had this entry before the Story begins. {state}")
    };

    let description = format!("entry {index} of {name}, of term {term}");
    Ok(Because {
        present_state: line
            .map(|line| format!("{name} appended this entry at {} s. {state}", past_lines[line].at)),
        ..Because::new(description, Cause::from_line_or(line, fallback))
    })
}

/// Returns e.g. `S5 committed it at 0.425 s, as the leader of term 1.`, or `None` if the Story does
/// not have that commit.
fn describe_commit(entry: LogPosition, story: &Story, line_count: usize) -> Option<String> {
    let line = (0..line_count).find(|line| {
        story[*line].mark == Some(Mark::Commit) && story.line_facts(*line).event.concerns_entry(entry)
    })?;
    let mut servers = story.line_facts(line).lifelines.iter();
    let leader = servers.find(|server| Some(server.id) == story[line].node)?;
    Some(format!(
        "{} committed it at {} s, as the leader of term {}.",
        story.names().of(leader.id),
        story[line].at,
        leader.term
    ))
}

/// Explains why a server has its role. The description is e.g. `S1: leader, term 3`.
fn explain_role(node: &NodeView, names: &ServerNames, past_lines: &[StoryLine]) -> Because {
    let name = names.of(node.id);
    let role = match (&node.role, node.condition) {
        (_, Condition::Down) => "down",
        (_, Condition::Frozen) => "frozen",
        (RoleView::Leader { .. }, Condition::Up) => "leader",
        (RoleView::Candidate { .. }, Condition::Up) => "candidate",
        (RoleView::PreCandidate { .. }, Condition::Up) => "pre-candidate",
        (RoleView::Follower { .. }, Condition::Up) => "follower",
    };
    let description = format!("{name}: {role}, term {}", node.term);

    // A follower may have entered its current term by granting a vote.
    let is_cause = |change| is_role_change(change) || matches!(change, Made::Vote { .. });
    let line = find_causing_line(past_lines, node.id, END_OF_TIME, is_cause);
    let fallback = "Servers start as followers, and remain followers while they hear from a leader (§5.2).";
    Because::new(description, Cause::from_line_or(line, fallback))
}

/// Explains a server's vote in its current term. The description is e.g. `S2's vote in term 3: S1`.
fn explain_vote(node: &NodeView, names: &ServerNames, past_lines: &[StoryLine]) -> Because {
    let name = names.of(node.id);
    let term = node.term;
    let Some(candidate) = node.vote else {
        let cause = Cause::Untold(format!("{name} has not voted in term {term}."));
        return Because::new(format!("{name}'s vote in term {term}"), cause);
    };
    let description = format!("{name}'s vote in term {term}: {}", names.of(candidate));

    // A server votes for itself when it becomes a candidate.
    let is_self_vote = candidate == node.id;
    let is_cause = |change| change == Made::Vote { candidate } || (is_self_vote && is_role_change(change));
    let line = find_causing_line(past_lines, node.id, END_OF_TIME, is_cause);
    let fallback = format!("{name} voted before the Story begins.");
    Because::new(description, Cause::from_line_or(line, fallback))
}
