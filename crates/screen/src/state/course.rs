//! The panel of the course: the text of a step, and the learner's actions. Both hosts draw it.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_play_files::__private::drill::{self, DrillCard, DrillCardValue, DrillGlossaryEntry};
use raft_simulator::playground::{ClusterView, Command, MessageId, NodeView, Place, Whereabouts};
use serde::Serialize;

use crate::cluster::story::Step;
use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::decision::DecisionAnnotations;

/// An action in the course.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Learn {
    /// Begins at a chapter and a step, both from 1. `None` continues from the stored progress.
    Begin(Option<(usize, usize)>),
    /// Begins a quiz with this seed. `None` takes the seed of the cluster.
    Quiz(Option<u64>),
    /// Goes on.
    Next,
    /// Restores the picture before. In a level, takes the last move back.
    Back,
    /// Chooses a prediction if one is asked for. Otherwise selects a server.
    Number(usize),
    /// Acts on the selected server.
    Use(Tool),
    /// Shows a hint.
    Hint,
    /// Does the step for the learner.
    Show,
    /// Pauses or resumes what is being played.
    Pause,
    /// Plays it up to the next event.
    Step,
    /// Opens or closes the glossary.
    Words,
    /// Opens or closes the map.
    Chapters,
    /// Moves the selection in the open list.
    Move(Step),
    /// Closes the open list.
    Close,
    /// Leaves the course, and keeps its cluster.
    Leave,
    /// Opens or closes the sheet of the rules that the learner has won.
    Rules,
    /// Begins a drill, with the seed of the cluster.
    Drill,
    /// In the map, asks whether to forget the progress. Forgets it if it is repeated at once.
    Reset,
}

/// Something that the learner can do to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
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

    /// The tools that the core introduces.
    pub(crate) const OF_CORE: [Self; 6] = [
        Self::Write,
        Self::Crash,
        Self::Restart,
        Self::Timer,
        Self::CutOff,
        Self::Repair,
    ];

    pub(crate) fn of_key(key: char) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|tool| tool.button().key.starts_with(key))
    }

    /// Returns the tool that gives this command, and the server that must be selected for it.
    pub(crate) fn of(command: &Command) -> Option<(Self, Option<NodeId>)> {
        Some(match command {
            Command::Propose { to, .. } | Command::ProposeIn { to, .. } => (Self::Write, *to),
            Command::Read { at, .. } => (Self::Read, *at),
            Command::Crash(id) => (Self::Crash, Some(*id)),
            Command::CutPower(id) => (Self::CutPower, Some(*id)),
            Command::Restart(id) => (Self::Restart, Some(*id)),
            Command::FireTimer(id) => (Self::Timer, Some(*id)),
            Command::Partition(groups) => match groups.first()?[..] {
                [id] => (Self::CutOff, Some(id)),
                _ => return None,
            },
            Command::Heal => (Self::Repair, None),
            Command::Deliver(_) => (Self::Deliver, None),
            _ => return None,
        })
    }

    /// False for a tool that acts on the network.
    pub(crate) fn needs_server(self) -> bool {
        !matches!(self, Self::Repair | Self::Deliver)
    }

    /// Returns the [obstacle](Self::obstacle), with advice for the learner who has met it.
    pub(crate) fn refusal(self, id: NodeId, cluster: &ClusterView) -> Option<String> {
        let obstacle = self.obstacle(id, cluster)?;
        if !self.needs_server() {
            return Some(obstacle);
        }

        let ids = cluster.nodes.iter().map(|node| node.id);
        let fitting: Vec<NodeId> = ids.filter(|id| self.obstacle(*id, cluster).is_none()).collect();
        Some(match fitting[..] {
            [] => obstacle,
            [only] => format!("{obstacle} Select {only} with its digit, or click it."),
            _ => format!("{obstacle} Select another server with its digit, or click it."),
        })
    }

    /// Returns why the tool can do nothing at a server, or `None` if it can.
    pub(crate) fn obstacle(self, id: NodeId, cluster: &ClusterView) -> Option<String> {
        let is_up = cluster.node(id).is_some_and(NodeView::is_up);
        let place = cluster.node(id).map(|node| cluster.place_in(id, node));
        let leads = cluster.leaders().iter().any(|leader| leader.id == id);
        let is_alone = cluster
            .nodes
            .iter()
            .all(|node| node.id == id || cluster.cut.contains(&(id, node.id)));

        Some(match self {
            Self::Restart if is_up => format!("{id} is running already."),
            Self::CutOff if is_alone => format!("{id} is already cut off."),
            Self::Repair if cluster.cut.is_empty() => "No link is cut.".to_owned(),
            Self::Deliver if stuck(cluster).is_none() => "No message is stuck.".to_owned(),
            Self::Write | Self::Read | Self::Crash | Self::CutPower | Self::Timer if !is_up => {
                format!("{id} is down.")
            }
            Self::Write if !leads => format!("{id} is not the leader, so it refuses writes."),
            Self::Read if !leads => format!("{id} is not the leader, so it refuses reads."),
            Self::Timer if leads => format!("{id} leads, so it has no timer."),
            Self::Timer if place == Some(Place::Outsider) => {
                format!("{id} is removed, so it starts no election.")
            }
            Self::Timer if place == Some(Place::Learner) => {
                format!("In this level, {id} can't start an election.")
            }
            _ => return None,
        })
    }

    /// Returns the command for a server. A write sets `x` to `value`.
    pub(crate) fn command(self, id: NodeId, value: u64, cluster: &ClusterView) -> Command {
        let others = cluster
            .nodes
            .iter()
            .map(|node| node.id)
            .filter(|other| *other != id);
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
            Self::CutOff => Command::Partition(vec![vec![id], others.collect()]),
            Self::Repair => Command::Heal,
            // Without one, the cluster refuses the command.
            Self::Deliver => Command::Release(stuck(cluster).unwrap_or(MessageId(u64::MAX))),
        }
    }

    /// Returns the key and the name of the tool.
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

fn stuck(cluster: &ClusterView) -> Option<MessageId> {
    let mut messages = cluster.messages.iter();
    let held = messages.find(|message| matches!(message.whereabouts, Whereabouts::Held { .. }));
    held.map(|message| message.id)
}

/// The course at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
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
    /// The introduced words.
    pub(crate) knows: IntroducedVocabulary,
    /// The name of the whole: the core, the quiz, a story, or the goal of a level.
    pub(crate) heading: String,
    /// The current part of the core or step of a story, from 1, and their number.
    pub(crate) part: Option<(usize, usize)>,
    /// The action that the step asks for, as a button that also selects its server.
    pub(crate) task: Option<Button>,
    /// The entries that the text is about.
    #[serde(skip)]
    pub(crate) marks: Option<DecisionAnnotations>,
    pub(crate) level: Option<LevelProgressPanel>,
    /// It takes the place of the picture.
    pub(crate) drill: Option<DrillPanel>,
}

/// A question about one server and one message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct DrillPanel {
    pub(crate) cards: [DrillCard; 2],
    pub(crate) question: String,
    pub(crate) choices: Vec<DrillCardValue>,
    /// The right choice and that of the learner, by index. Both are `None` before the answer.
    pub(crate) right: Option<usize>,
    pub(crate) chosen: Option<usize>,
    /// Empty before the answer.
    pub(crate) steps: Vec<drill::Figure2Step>,
    /// The names of Figure 2 that no earlier question has used. Empty after the answer.
    pub(crate) names: Vec<DrillGlossaryEntry>,
    /// For each question, whether its first answer was right.
    pub(crate) results: Vec<Option<bool>>,
}

impl Panel {
    /// Returns the harm that the picture shows.
    pub(crate) fn harm(&self) -> Option<&str> {
        let found = self.paragraphs.iter().find(|own| own.kind == ParagraphKind::Harm);
        found.map(|paragraph| paragraph.text.as_str())
    }
}

/// How far the learner is in a level.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LevelProgressPanel {
    pub(crate) rule: String,
    /// The harm that wins the level, with true if it has happened.
    pub(crate) parts: Vec<(String, bool)>,
    pub(crate) moves: usize,
    pub(crate) best: usize,
    /// The words for a win.
    pub(crate) won: Option<String>,
    /// The number of lines in the Story before the first move.
    #[serde(skip)]
    pub(crate) prepared: usize,
    /// The tools that can do nothing with the selected server after the current turn, each with the reason.
    #[serde(skip)]
    pub(crate) refusals: BTreeMap<Tool, String>,
}

/// A paragraph of the panel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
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
#[non_exhaustive]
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
    /// A promise of Raft is broken.
    Harm,
}

impl ParagraphKind {
    /// Returns a paragraph of this kind.
    pub(crate) fn with(self, text: impl Into<String>) -> Paragraph {
        Paragraph {
            kind: self,
            text: text.into(),
            for_buttons: None,
        }
    }
}

/// A key with its effect. A page draws it as a button that presses the key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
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
#[non_exhaustive]
pub struct List {
    /// True for the chapters, which the learner can open.
    pub has_chapters: bool,
    /// Names and descriptions.
    pub rows: Vec<(String, String)>,
    /// The selected row, by index.
    pub chosen: usize,
    pub(crate) title: String,
    /// The meaning of its signs.
    pub(crate) legend: &'static str,
    /// The name that opens the selected chapter.
    pub(crate) name: Option<String>,
    /// The address of the paper.
    pub(crate) link: Option<&'static str>,
}
