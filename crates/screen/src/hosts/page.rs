//! The current screen as data, for a web page that draws it: [`Stage`] is converted to JSON.
//!
//! It distinguishes what a server knows from what is on disk. All times are virtual. The same
//! moment of the same run produces the same JSON. The size is bounded, however long the run is.

mod branches;
mod client;
mod course;
mod dialog;
mod message;
mod notation;
mod outcomes;
mod picture;
mod sentence;
mod server;
mod slide;
mod verbs;

use std::collections::BTreeSet;

use raft_consensus::__private::{AnyRule, is_plain_figure_2};
use raft_consensus::types::{LogIndex, NodeId, VirtualTime};
use raft_simulator::playground::{ClusterView, MessageId, NodeView};
use serde::{Serialize, Serializer};

pub use self::branches::{Branch, Branches};
pub use self::client::Request;
pub use self::course::Course;
pub use self::dialog::Dialog;
pub use self::message::{Kind, LostParcel, Parcel};
use self::outcomes::PageStory;
use self::picture::PageClusterDiagram;
pub use self::sentence::{Reason, Sentence};
pub use self::server::{Cell, Members, Pending, Role, Server};
use self::slide::PageSlide;
use self::verbs::PageActionButton;
use crate::app::{ActivityInfo, App, NextTurn};
use crate::cluster::session::Playable;
use crate::cluster::simulated::LostMessage;
use crate::cluster::speed::Speed;
use crate::describe::groups::PartitionGroup;
use crate::describe::prediction::Count;
use crate::draw::inspector::node::answers;
use crate::draw::links;
use crate::input::keymap;
use crate::state::assignment::Assignment;
use crate::state::first_steps::PURPOSE;
use crate::state::overlay::{Mode, Overlay};
use crate::state::view::PaneInput;

/// Maximum number of log columns.
const COLUMNS: u64 = 24;

/// A time in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Millis(VirtualTime);

impl Serialize for Millis {
    #[expect(
        clippy::cast_precision_loss,
        reason = "microseconds of a run fit into 52 bits"
    )]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_f64((self.0.nanos() / 1_000) as f64 / 1_000.0)
    }
}

impl From<VirtualTime> for Millis {
    fn from(time: VirtualTime) -> Self {
        Self(time)
    }
}

/// Everything that a page needs to draw one moment. [`Stage`] is released and exhaustive, so new
/// facts go here. In JSON, they are next to its fields.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PageFrameData {
    #[serde(flatten)]
    stage: Stage,
    /// The groups of the partition. Without one, all servers are one group.
    groups: Vec<PartitionGroup>,
    #[serde(flatten)]
    doing: ActivityInfo,
    picture: PageClusterDiagram,
    outcomes: PageStory,
    verbs: Vec<PageActionButton>,
    slide: Option<PageSlide>,
    search: Option<dialog::PageSearch>,
}

/// The released facts about one moment.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Stage {
    /// The current time.
    pub now: Millis,
    /// The end of the known run. Later than `now` if the user has gone back in time.
    pub end: Millis,
    /// True if time runs.
    pub runs: bool,
    /// The selected speed: `auto`, `max`, `1/40`.
    pub speed: String,
    /// The current ratio of virtual time to wall time. `None` if the speed has no limit.
    pub rate: Option<(u32, u32)>,
    /// The title of the scene.
    pub title: Option<String>,
    /// All servers, by ID.
    pub servers: Vec<Server>,
    /// The server that the other logs are compared with: [`ClusterView::reference`].
    pub model: Option<NodeId>,
    /// For each visible entry of the model, the voters that have it on disk.
    pub copies: Vec<(u64, Count)>,
    /// The index of the first visible log column.
    pub first: u64,
    /// The messages in flight.
    pub messages: Vec<Parcel>,
    /// The messages that were lost recently.
    pub lost: Vec<LostParcel>,
    /// The groups of the partition. Empty if there is none.
    pub partition: Vec<BTreeSet<NodeId>>,
    /// The cut links within a group, each as sender and receiver.
    pub cut: Vec<(NodeId, NodeId)>,
    /// The latest events, and the next few if they are known. Oldest first.
    pub story: Vec<Sentence>,
    /// The index of the current event in `story`.
    pub here: Option<usize>,
    /// The explanation of the current event, or of the thing that the user asked about.
    pub why: Option<Reason>,
    /// The open overlay. Time is paused while one is open.
    pub open: Option<Open>,
    /// The keys that apply to the overlay, each with its effect.
    pub keys: Vec<(String, String)>,
    /// The branch to compare with the current one: the one that it left, or else the newest. `None`
    /// until the user changes the past.
    pub other_branch: Option<String>,
    /// The marks on the timeline: time, symbol and headline.
    pub marks: Vec<(Millis, char, String)>,
    /// The current note. `None` while the notes are hidden.
    pub note: Option<Note>,
    /// True if the user has hidden the notes.
    pub hides_notes: bool,
    /// The selected server, with questions about it and their answers.
    pub selected: Option<(NodeId, Vec<(String, String)>)>,
    /// A short message for the user. The flag is true for errors.
    pub toast: Option<(String, bool)>,
    /// The rules of Raft that the user has broken, as in the command `break`.
    pub broken_rules: Vec<String>,
    /// The violated safety property, and the violation.
    pub violation: Option<(String, String)>,
    /// The latest requests of clients, oldest first.
    pub requests: Vec<Request>,
    /// The configuration in the model's log.
    pub members: Option<Members>,
    /// The variants of Raft that are switched on: `PreVote`, `CheckQuorum`, `leases`, `plain Figure 2`.
    pub extensions: Vec<&'static str>,
    /// The longest election timeout, in milliseconds.
    pub longest_timeout: u64,
    /// True if the user wants the fields of Figure 2 instead of the logs.
    pub shows_fields: bool,
    /// The purpose of Raft, while the page offers the course.
    pub welcome: Option<&'static str>,
    /// The current task.
    pub task: Option<Assignment>,
    /// The course. While it is open, the page shows only what the course has introduced.
    pub course: Option<Course>,
}

/// An open overlay.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Open {
    /// The explanation in [`Stage::why`].
    Why,
    /// A dialog.
    Dialog(Dialog),
    /// The list of keys.
    Help(Dialog),
    /// The dialog for a partition. [`Stage::partition`] contains the preview.
    Partition {
        /// The group that gets the next server, by index.
        target: usize,
    },
    /// The user chooses the other end of a link from this server, to cut or restore it.
    LinkFrom(NodeId),
    /// The dialog that changes a link.
    Link {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The description of the link.
        what: String,
    },
    /// The selected entry of the selected server. `None` selects the server itself.
    Entry(Option<u64>),
    /// The messages in flight, or all events that can happen next.
    Messages {
        /// The list.
        list: Dialog,
        /// The selected message.
        chosen: Option<MessageId>,
    },
    /// Two branches side by side.
    Compare(Box<Branches>),
}

impl Open {
    fn of(overlay: &Overlay, pane_input: &PaneInput<'_>) -> Self {
        let cluster = pane_input.snapshot;
        let names = pane_input.story.names();
        match overlay {
            Overlay::Why(_) | Overlay::Because(_) => Self::Why,
            Overlay::Help(_) => Self::Help(Dialog::help()),
            Overlay::Partition(draft) => Self::Partition { target: draft.target },
            Overlay::Link { from, .. } => Self::LinkFrom(*from),
            Overlay::Links(choice) => Self::Link {
                from: choice.from,
                to: choice.to,
                what: links::in_words(cluster, names, *choice),
            },
            Overlay::Sliders(slider) => Self::Help(Dialog::sliders(*slider, &cluster.settings)),
            Overlay::Point(entry) => Self::Entry(entry.map(LogIndex::number)),
            Overlay::Messages(hand) => Self::Messages {
                list: Dialog::messages(hand, cluster, names),
                chosen: hand.message(cluster).map(|message| message.id),
            },
            Overlay::Task(progress) => Self::Help(Dialog::task(progress)),
            Overlay::Compare(comparison) => Self::Compare(Box::new(Branches::of(comparison, names))),
            Overlay::Palette(palette) => {
                Self::Dialog(Dialog::palette(palette, pane_input.story.machine_vtable()))
            }
            Overlay::Open(open) => Self::Dialog(Dialog::open(open)),
            Overlay::Save(save) => Self::Dialog(Dialog::save(save)),
            Overlay::Propose(input) => Self::Dialog(Dialog::asks("Propose a value, for example x=7", input)),
            Overlay::Filter(input) => Self::Dialog(Dialog::asks("Show only events with these words", input)),
        }
    }
}

/// A note.
#[expect(clippy::struct_excessive_bools, reason = "independent facts for the page")]
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Note {
    /// The text of the note, or its answer.
    pub text: String,
    /// The number of the note, from 1.
    pub number: usize,
    /// The number of notes.
    pub of: usize,
    /// True if the note has an answer that is not shown yet.
    pub asks: bool,
    /// True if the picture must not say how many servers are a majority:
    /// [`Notes::ask`](crate::state::view::Notes::ask).
    pub hides_majority: bool,
    /// True if the picture must not show what is committed:
    /// [`Notes::hide_answer`](crate::state::view::Notes::hide_answer).
    pub hides_commits: bool,
    /// True if the note waits for an event.
    pub waits: bool,
    /// In a lecture: what `PgDn` does next.
    pub next_turn: Option<NextTurn>,
    /// True if it is one of the hints for a user's first cluster.
    pub is_first_step: bool,
    /// True in presenter mode, in which the audience must be able to read the note.
    pub is_large: bool,
}

impl<W: Playable> App<W> {
    /// Returns the [`stage`](Self::stage) and all other facts that the page draws, for its JSON.
    pub fn facts(&self, first: Option<u64>) -> impl Serialize + use<W> {
        let frame = self.frame();
        let input = frame.pane_input;
        let slide = frame.slide.map(|slide| PageSlide::of(slide, &frame));
        let stage = self.stage(first);
        let mut picture = PageClusterDiagram::of(&input, frame.faults(), stage.first);
        if slide.as_ref().is_some_and(|slide| slide.hides_counts) {
            picture.hide_counts(&input);
        }

        PageFrameData {
            stage,
            groups: input.groups(),
            doing: self.activity_info(),
            picture,
            outcomes: PageStory::of(&frame),
            verbs: verbs::of(&self.scene(), self.may_undo()),
            slide,
            search: frame
                .search
                .map(|search| dialog::PageSearch::of(search, self.lists_commands())),
        }
    }

    /// Returns the current screen as data. `first` is the first log column. By default, the newest
    /// entries are included.
    pub fn stage(&self, first: Option<u64>) -> Stage {
        let frame = self.frame();
        let mut stage = Stage::of(&frame.pane_input, frame.lost, self.runs(), first);
        if let Some((why, arrival)) = stage.why.as_mut().zip(frame.arrival) {
            let lines = arrival.lines(frame.pane_input.story.names());
            why.values = lines.into_iter().map(|(line, _)| line).collect();
            why.otherwise.clear();
        }
        if let Some(note) = &mut stage.note {
            note.is_first_step = self.has_first_steps();
            note.waits |= note.is_first_step;
            note.next_turn = self.next_turn();
        }
        if let (Some(Open::Help(dialog)), Mode::Help, Some(search)) =
            (&mut stage.open, self.mode(), frame.search)
        {
            dialog.title = format!("Help: {}", search.input.value());
            dialog.choices = if self.lists_commands() {
                let commands = self.help_rows(&[]).into_iter();
                commands.map(|hint| (hint.keys, hint.what)).collect()
            } else {
                let results = search.results.iter().cloned();
                results.map(|result| (result.title, result.text)).collect()
            };
        }
        course::simplify(&mut stage, &frame.pane_input);
        stage
    }
}

impl Stage {
    /// Converts the input of the panes. `lost` are the recently lost messages. `runs` is true if time runs. `first`
    /// is the first log column that the user wants to see.
    fn of(input: &PaneInput<'_>, lost: &[LostMessage], runs: bool, first: Option<u64>) -> Self {
        let cluster = input.snapshot;
        let newest = first_column(cluster);
        let first = first.map_or(newest, |first| first.clamp(1, newest));

        // The entries that decided are always among the columns.
        let marked = input
            .decision_annotations()
            .and_then(|decision_annotations| decision_annotations.marks.iter().map(|mark| mark.index).min());
        let first = marked.map_or(first, |marked| first.min(marked.number()));
        let model = cluster.reference();
        let here = input.journey.here(input.story.len());
        let (story, place) = sentence::around(input.story, here);
        let selected = input.view.selected(cluster).and_then(|id| cluster.node(id));
        Self {
            now: cluster.now.into(),
            end: input.journey.past.map_or(cluster.now, |past| past.end).into(),
            runs,
            speed: speed(input.view.speed),
            rate: input.view.speed_now(cluster).ratio(cluster),
            title: input.view.title.clone(),
            servers: cluster
                .nodes
                .iter()
                .map(|node| {
                    Server::of(
                        node,
                        cluster,
                        input.story.names(),
                        first,
                        input.view.shows_values(),
                    )
                })
                .collect(),
            model: model.map(|node| node.id),
            copies: model.map_or_else(Vec::new, |model| copies(model, cluster, first)),
            first,
            messages: cluster
                .messages
                .iter()
                .map(|message| Parcel::of(message, input.story.names(), runs))
                .collect(),
            lost: message::lost(lost, cluster),
            partition: match &input.view.overlay {
                Some(Overlay::Partition(draft)) => draft.groups.clone(),
                Some(_) | None => cluster.partition.clone(),
            },
            cut: cut(cluster),
            story,
            here: place,
            why: sentence::why(input, here),
            open: input
                .view
                .overlay
                .as_ref()
                .map(|overlay| Open::of(overlay, input)),
            keys: keys(input),
            other_branch: input.journey.other_branch().map(|branch| branch.to_string()),
            marks: sentence::marks(input.story),
            note: note(input),
            broken_rules: AnyRule::broken_in(cluster.settings.rules)
                .map(|rule| rule.word().to_owned())
                .collect(),
            hides_notes: input.view.notes.hidden && !input.view.notes.steps.is_empty(),
            selected: selected.map(|node| (node.id, answers(node, input, "“Answer” shows it"))),
            toast: input.view.toast.as_ref().map(|toast| {
                (
                    toast.for_buttons.as_ref().unwrap_or(&toast.text).clone(),
                    toast.is_error,
                )
            }),
            violation: input
                .violation()
                .map(|banner| (banner.property.clone(), input.detail_of(banner))),
            requests: input.view.shown_requests().iter().map(Request::of).collect(),
            members: cluster.configuration().map(Members::of),
            extensions: extensions(cluster),
            longest_timeout: u64::try_from(cluster.settings.election_timeout.max().as_millis())
                .unwrap_or(u64::MAX),
            shows_fields: input.view.shows_fields,
            welcome: input.view.welcomes.then_some(PURPOSE),
            task: input.view.assignment.as_deref().cloned(),
            course: None,
        }
    }
}

fn extensions(cluster: &ClusterView) -> Vec<&'static str> {
    let on = cluster.settings.protections;
    let all = [
        (on.pre_vote, "PreVote"),
        (on.check_quorum, "CheckQuorum"),
        (on.lease, "leases"),
        (is_plain_figure_2(cluster.settings.rules), "plain Figure 2"),
    ];
    all.into_iter()
        .filter_map(|(is_on, name)| is_on.then_some(name))
        .collect()
}

/// The keys for what is open. A dialog with a text field has buttons of its own.
fn keys(input: &PaneInput<'_>) -> Vec<(String, String)> {
    let is_typed = |overlay: &Overlay| overlay.input().is_some();
    if input.view.overlay.as_ref().is_none_or(is_typed) {
        return Vec::new();
    }
    let hints = keymap::bar(input, u16::MAX).into_iter();
    hints.map(|hint| (hint.keys, hint.what)).collect()
}

/// Returns the first of the newest log columns.
fn first_column(cluster: &ClusterView) -> u64 {
    let ends = cluster.nodes.iter().map(|node| node.log.last_index().number());
    ends.max().unwrap_or(0).saturating_sub(COLUMNS).saturating_add(1)
}

/// Returns the last log column that is included if `first` is the first one.
fn last_column(first: u64) -> u64 {
    first.saturating_add(COLUMNS - 1)
}

fn speed(speed: Speed) -> String {
    match speed {
        Speed::Auto => "auto".to_owned(),
        Speed::Max => "max".to_owned(),
        Speed::Times {
            numerator,
            denominator: 1,
        } => numerator.to_string(),
        Speed::Times {
            numerator,
            denominator,
        } => format!("{numerator}/{denominator}"),
    }
}

/// Returns the voters that have each entry on disk, for all entries from `first` on.
fn copies(model: &NodeView, cluster: &ClusterView, first: u64) -> Vec<(u64, Count)> {
    let last = last_column(first).min(model.log.last_index().number());
    let first = first.max(model.log.first_index().number());
    (first..=last)
        .map(|index| {
            let holders = cluster.holders(model, LogIndex::new(index));
            (index, Count::of(&holders, model, cluster))
        })
        .collect()
}

/// Returns the links that are cut individually. Links between the groups of a partition are left
/// out.
fn cut(cluster: &ClusterView) -> Vec<(NodeId, NodeId)> {
    let group = |id: NodeId| cluster.partition.iter().position(|group| group.contains(&id));
    let is_within = |link: &&(NodeId, NodeId)| group(link.0) == group(link.1);
    cluster.cut.iter().filter(is_within).copied().collect()
}

fn note(input: &PaneInput<'_>) -> Option<Note> {
    let notes = &input.view.notes;
    let step = notes.steps.get(notes.current).filter(|_| !notes.hidden)?;
    Some(Note {
        text: step.shown(notes.is_answered).to_owned(),
        number: notes.current + 1,
        of: notes.steps.len(),
        asks: step.asks() && !notes.is_answered,
        hides_majority: notes.ask(),
        hides_commits: notes.hide_answer(),
        waits: step.until.is_some(),
        next_turn: None,
        is_first_step: false,
        is_large: input.view.presents,
    })
}

#[cfg(test)]
mod tests;
