//! The course panel: the text of a step, and the learner's actions. Both the terminal and the web
//! page draw it.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_play_files::teaching::drill::card::{DrillCard, DrillCardValue};
use raft_play_files::teaching::drill::glossary::DrillGlossaryEntry;
use raft_simulator::playground::{ClusterView, Command, MessageId, NodeView, Place, Whereabouts};
use serde::{Deserialize, Serialize};

use super::shown::Shown;
use crate::cluster::story::TimeDirection;
use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::decision::DecisionAnnotations;

/// An action in the course.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Learn {
    /// Advances the course.
    Next,
    /// Restores the previous picture. In a level, undoes the last move.
    Back,
    /// Chooses a prediction if one is asked for. Otherwise selects a server.
    Number(usize),
    /// Acts on the selected server.
    Use(Tool),
    /// Shows a hint.
    Hint,
    /// Does the step for the learner.
    Show,
    /// Pauses or resumes the playback.
    Pause,
    /// Advances the playback to the next event.
    Step,
    /// Opens or closes the glossary.
    Words,
    /// Opens or closes the map of chapters.
    Chapters,
    /// Moves the selection in the open list.
    Move(TimeDirection),
    /// Closes the open list.
    Close,
    /// Leaves the course, and keeps its cluster.
    Leave,
    /// Opens or closes the sheet of the rules that the learner has won.
    Rules,
    /// Begins a drill, with the seed of the cluster.
    Drill,
    /// In the map, asks whether to delete the progress. A second `Reset` in a row deletes it.
    Reset,
}

/// Something that the learner can do to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Tool {
    /// Writes a value at the server.
    Write,
    /// Reads `x` at the server.
    Read,
    /// Crashes the server.
    Crash,
    /// Cuts its power.
    CutPower,
    /// Restarts it.
    Restart,
    /// Lets its timer expire.
    Timer,
    /// Separates it from all others.
    CutOff,
    /// Restores all links.
    Repair,
    /// Delivers the message that is stuck.
    Deliver,
}

impl Tool {
    const ALL: [Self; 9] = [
        Self::Write,
        Self::Read,
        Self::Crash,
        Self::CutPower,
        Self::Restart,
        Self::Timer,
        Self::CutOff,
        Self::Repair,
        Self::Deliver,
    ];

    /// The tools that the core of the course introduces.
    pub(crate) const CORE_TOOLS: [Self; 6] = [
        Self::Write,
        Self::Crash,
        Self::Restart,
        Self::Timer,
        Self::CutOff,
        Self::Repair,
    ];

    /// Returns the tool that a key activates, e.g. `Crash` for `c`.
    pub(crate) fn from_key(key: char) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|tool| tool.button().key.starts_with(key))
    }

    /// Returns the tool that produces this command, and the server that must be selected for it.
    pub(crate) fn from_command(command: &Command) -> Option<(Self, Option<NodeId>)> {
        match command {
            Command::Propose { to, .. } | Command::ProposeIn { to, .. } => Some((Self::Write, *to)),
            Command::Read { at: server, .. } => Some((Self::Read, *server)),
            Command::Crash(id) => Some((Self::Crash, Some(*id))),
            Command::CutPower(id) => Some((Self::CutPower, Some(*id))),
            Command::Restart(id) => Some((Self::Restart, Some(*id))),
            Command::FireTimer(id) => Some((Self::Timer, Some(*id))),
            // The tool can only isolate a single server, which is the first group.
            Command::Partition(groups) => match groups.first()?[..] {
                [id] => Some((Self::CutOff, Some(id))),
                _ => None,
            },
            Command::Heal => Some((Self::Repair, None)),
            Command::Deliver(_) => Some((Self::Deliver, None)),
            _ => None,
        }
    }

    /// True if the tool acts on a server, and false if it acts on the network.
    pub(crate) fn needs_server(self) -> bool {
        !matches!(self, Self::Repair | Self::Deliver)
    }

    /// Returns why the tool has no effect on a server, with advice if it works on another one, e.g.
    /// `S1 is running already. Select S3 with its digit, or click it.`
    pub(crate) fn explain_refusal_with_advice(self, id: NodeId, cluster: &ClusterView) -> Option<String> {
        let reason = self.reason_unusable(id, cluster)?;
        if !self.needs_server() {
            return Some(reason);
        }

        let suitable_servers: Vec<NodeId> = cluster
            .nodes
            .iter()
            .map(|node| node.id)
            .filter(|server| self.reason_unusable(*server, cluster).is_none())
            .collect();
        Some(match suitable_servers[..] {
            [] => reason,
            [server] => format!("{reason} Select {server} with its digit, or click it."),
            _ => format!("{reason} Select another server with its digit, or click it."),
        })
    }

    /// Returns why the tool has no effect on a server, e.g. `S2 is down.`, or `None` if it works.
    pub(crate) fn reason_unusable(self, id: NodeId, cluster: &ClusterView) -> Option<String> {
        let is_up = cluster.node(id).is_some_and(NodeView::is_up);
        let membership = cluster.node(id).map(|node| cluster.place_in(id, node));
        let is_leader = cluster.leaders().iter().any(|leader| leader.id == id);
        let is_isolated = cluster
            .nodes
            .iter()
            .all(|node| node.id == id || cluster.cut.contains(&(id, node.id)));

        Some(match self {
            Self::Restart if is_up => format!("{id} is running already."),
            Self::CutOff if is_isolated => format!("{id} is already cut off."),
            Self::Repair if cluster.cut.is_empty() => "No link is cut.".to_owned(),
            Self::Deliver if find_held_message(cluster).is_none() => "No message is stuck.".to_owned(),
            Self::Write | Self::Read | Self::Crash | Self::CutPower | Self::Timer if !is_up => {
                format!("{id} is down.")
            }
            Self::Write if !is_leader => format!("{id} is not the leader, so it refuses writes."),
            Self::Read if !is_leader => format!("{id} is not the leader, so it refuses reads."),
            Self::Timer if is_leader => format!("{id} leads, so it has no timer."),
            Self::Timer if membership == Some(Place::Outsider) => {
                format!("{id} is removed, so it starts no election.")
            }
            Self::Timer if membership == Some(Place::Learner) => {
                format!("In this level, {id} can't start an election.")
            }
            _ => return None,
        })
    }

    /// Returns the command that applies the tool to a server. A write sets `x` to `value`.
    pub(crate) fn to_command(self, id: NodeId, value: u64, cluster: &ClusterView) -> Command {
        match self {
            Self::Write => Command::Propose {
                to: Some(id),
                command: format!("x={value}"),
            },
            Self::Read => Command::Read {
                at: Some(id),
                query: "x".to_owned(),
                way: raft_consensus::ReadWay::Index,
            },
            Self::Crash => Command::Crash(id),
            Self::CutPower => Command::CutPower(id),
            Self::Restart => Command::Restart(id),
            Self::Timer => Command::FireTimer(id),
            Self::CutOff => {
                let all_servers = cluster.nodes.iter().map(|node| node.id);
                let other_servers = all_servers.filter(|server| *server != id).collect();
                Command::Partition(vec![vec![id], other_servers])
            }
            Self::Repair => Command::Heal,
            Self::Deliver => {
                // If no message is held, an unknown ID makes the cluster refuse the command.
                let message = find_held_message(cluster).unwrap_or(MessageId(u64::MAX));
                Command::Release(message)
            }
        }
    }

    /// Returns the tool's key and label.
    pub(crate) fn button(self) -> Button {
        let (key, label) = match self {
            Self::Write => ("n", "Write"),
            Self::Read => ("e", "Read"),
            Self::Crash => ("c", "Crash"),
            Self::CutPower => ("C", "Power off"),
            Self::Restart => ("r", "Restart"),
            Self::Timer => ("g", "Timer"),
            Self::CutOff => ("p", "Cut off"),
            Self::Repair => ("h", "Heal"),
            Self::Deliver => ("d", "Deliver"),
        };
        Button::new(key, label)
    }
}

/// Returns the first message that is held back. The course calls such a message "stuck".
fn find_held_message(cluster: &ClusterView) -> Option<MessageId> {
    cluster
        .messages
        .iter()
        .find(|message| matches!(message.whereabouts, Whereabouts::Held { .. }))
        .map(|message| message.id)
}

/// Everything that the course panel shows at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Panel {
    /// The title of the chapter.
    pub title: String,
    /// The number of the chapter, and the number of chapters.
    pub chapter: (usize, usize),
    /// The number of the step, and the number of steps in the chapter.
    pub step: (usize, usize),
    /// The seed, if this is a quiz.
    pub quiz: Option<u64>,
    /// True until the learner has switched the chapter's rule on.
    pub lacks_rule: bool,
    /// The text.
    pub paragraphs: Vec<Paragraph>,
    /// The predictions from which the learner must choose now. Their keys are 1, 2 and so on.
    pub choices: Vec<String>,
    /// The introduced tools.
    pub tools: Vec<Button>,
    /// The key of the tool that the step asks for. Its server is selected.
    pub wanted: Option<&'static str>,
    /// The requests whose answers are wrong, with what is wrong.
    pub wrong: Vec<(String, String)>,
    /// The effect of `Enter`. `None` if the learner must do something else.
    pub next: Option<Button>,
    /// The other buttons.
    pub buttons: Vec<Button>,
    /// The list that covers the picture.
    pub list: Option<List>,
    /// The vocabulary that the course has introduced so far.
    pub(crate) knows: IntroducedVocabulary,
    /// The visible parts of the picture beside the panel.
    #[serde(skip)]
    pub(crate) shown: Shown,
    /// The name of the current activity: the core, the quiz, a story, or the goal of a level.
    pub(crate) heading: String,
    /// The number of the current part of the core or step of a story, from 1, and the total.
    pub(crate) part: Option<(usize, usize)>,
    /// The action that the step asks for, as a button that also selects its server.
    pub(crate) task: Option<Button>,
    /// The entries that the text is about.
    #[serde(skip)]
    pub(crate) marks: Option<DecisionAnnotations>,
    pub(crate) level: Option<LevelProgressPanel>,
    /// The current drill question, which replaces the picture.
    pub(crate) drill: Option<DrillPanel>,
}

/// A question about one server and one message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct DrillPanel {
    pub(crate) cards: [DrillCard; 2],
    pub(crate) question: String,
    pub(crate) choices: Vec<DrillCardValue>,
    /// The index of the right choice. `None` until the learner answers.
    pub(crate) right: Option<usize>,
    /// The index of the learner's choice. `None` until the learner answers.
    pub(crate) chosen: Option<usize>,
    /// The steps of Figure 2 that lead to the right choice. Empty until the learner answers.
    pub(crate) steps: Vec<raft_play_files::teaching::drill::figure::Figure2Step>,
    /// The names of Figure 2 that no earlier question has used. Empty after the answer.
    pub(crate) names: Vec<DrillGlossaryEntry>,
    /// For each question, whether its first answer was right.
    pub(crate) results: Vec<Option<bool>>,
}

/// The learner's progress in a level.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LevelProgressPanel {
    pub(crate) rule: String,
    /// The parts of the harm that wins the level, each with true if it has happened.
    pub(crate) parts: Vec<(String, bool)>,
    pub(crate) moves: usize,
    pub(crate) best: usize,
    /// The message that announces a win.
    pub(crate) won: Option<String>,
    /// The number of lines in the Story before the first move.
    #[serde(skip)]
    pub(crate) prepared: usize,
    /// The tools that have no effect on the selected server after the current turn, and why.
    #[serde(skip)]
    pub(crate) refusals: BTreeMap<Tool, String>,
}

/// A paragraph of the panel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Paragraph {
    /// The kind.
    pub kind: ParagraphKind,
    /// The text. New words are between `*`.
    pub text: String,
    /// The text for hosts that have buttons instead of keys, if it differs.
    pub for_buttons: Option<String>,
}

/// The kind of a paragraph.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum ParagraphKind {
    /// An explanation or a question.
    Text,
    /// An instruction.
    Task,
    /// A hint or a remark.
    Hint,
    /// The prediction was right.
    Right,
    /// The prediction was wrong.
    Wrong,
    /// A guarantee of Raft is broken.
    Harm,
}

impl ParagraphKind {
    /// Returns a paragraph of this kind.
    pub(crate) fn paragraph(self, text: impl Into<String>) -> Paragraph {
        Paragraph {
            kind: self,
            text: text.into(),
            for_buttons: None,
        }
    }
}

/// A key with its effect. A page draws it as a button that presses the key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Button {
    /// The name of the key.
    pub key: &'static str,
    /// The effect.
    pub label: String,
}

impl Button {
    pub(crate) fn new(key: &'static str, label: &str) -> Self {
        Self {
            key,
            label: label.to_owned(),
        }
    }
}

/// The glossary, the map or the rules.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct List {
    /// True for the chapters, which the learner can open.
    pub has_chapters: bool,
    /// Names and descriptions.
    pub rows: Vec<(String, String)>,
    /// The selected row, by index.
    pub chosen: usize,
    pub(crate) title: String,
    /// Explains the symbols in the rows.
    pub(crate) legend: &'static str,
    /// The name that opens the selected chapter.
    pub(crate) name: Option<String>,
    /// The URL of the Raft paper.
    pub(crate) link: Option<&'static str>,
}
