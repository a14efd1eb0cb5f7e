//! The current screen as data, for a web page that draws it: [`Stage`] is converted to JSON.
//!
//! It distinguishes what a server knows from what is on disk. All times are virtual. The same
//! moment of the same run produces the same JSON. The size is bounded, however long the run is.

mod branches;
mod client;
mod course;
mod dialog;
mod message;
mod outcomes;
mod picture;
mod sentence;
mod server;
mod slide;
mod verbs;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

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
use crate::app::windows::search;
use crate::app::{ActivityInfo, App, NextTurn};
use crate::cluster::speed::Speed;
use crate::describe::groups::PartitionGroup;
use crate::draw::inspector::node::answer_server_questions;
use crate::draw::links;
use crate::input::keymap;
use crate::state::assignment::Assignment;
use crate::state::first_steps::RAFT_PURPOSE;
use crate::state::frame::FrameInput;
use crate::state::overlay::Overlay;
use crate::state::search::SearchSession;
use crate::state::shown::Shown;

/// Maximum number of log indices that the page shows at a time, one per column.
const MAX_LOG_COLUMNS: u64 = 24;

/// A virtual time that is serialized in milliseconds with up to three decimals, e.g. `152.375`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Millis(VirtualTime);

impl Serialize for Millis {
    #[expect(
        clippy::cast_precision_loss,
        reason = "microseconds of a run fit into 52 bits"
    )]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let micros = self.0.nanos() / 1_000;
        serializer.serialize_f64(micros as f64 / 1_000.0)
    }
}

impl From<VirtualTime> for Millis {
    fn from(time: VirtualTime) -> Self {
        Self(time)
    }
}

/// Everything that a page needs to draw one moment.
#[derive(Serialize)]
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
    /// The title of the scene.
    pub title: Option<String>,
    /// All servers, by ID.
    pub servers: Vec<Server>,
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
    /// The violated safety property, and what the headline does not say about it.
    pub violation: Option<(String, Option<String>)>,
    /// The latest requests of clients, oldest first.
    pub requests: Vec<Request>,
    /// The configuration in the log of [`ClusterView::reference`].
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
    /// The groups of the partition. Without one, all servers are one group.
    groups: Vec<PartitionGroup>,
    #[serde(flatten)]
    doing: ActivityInfo,
    shown: Shown,
    picture: PageClusterDiagram,
    outcomes: PageStory,
    verbs: Vec<PageActionButton>,
    slide: Option<PageSlide>,
    search: Option<dialog::PageSearch>,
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
    fn from_overlay(overlay: &Overlay, input: &FrameInput<'_>) -> Self {
        let cluster = input.cluster;
        let names = input.story.names();

        match overlay {
            Overlay::Why(_) | Overlay::Because(_) => Self::Why,
            Overlay::Help(_) => Self::Help(Dialog::for_key_help()),
            Overlay::Partition(draft) => Self::Partition { target: draft.target },
            Overlay::Link { from, .. } => Self::LinkFrom(*from),
            Overlay::Links(link) => Self::Link {
                from: link.from,
                to: link.to,
                what: links::describe_link(cluster, names, *link),
            },
            Overlay::Sliders(slider) => Self::Help(Dialog::from_settings(*slider, &cluster.settings)),
            Overlay::Point(entry) => Self::Entry(entry.map(LogIndex::number)),
            Overlay::Messages(message_list) => Self::Messages {
                list: Dialog::from_message_list(message_list, cluster, names),
                chosen: message_list.message(cluster).map(|message| message.id),
            },
            Overlay::Task(progress) => Self::Help(Dialog::from_task_progress(progress)),
            Overlay::Compare(comparison) => Self::Compare(Box::new(Branches::from_comparison(comparison))),
            Overlay::Palette(palette) => {
                Self::Dialog(Dialog::from_palette(palette, input.story.machine_vtable()))
            }
            Overlay::Open(dialog) => Self::Dialog(Dialog::from_open_dialog(dialog)),
            Overlay::Save(dialog) => Self::Dialog(Dialog::from_save_dialog(dialog)),
            Overlay::Propose(field) => {
                Self::Dialog(Dialog::for_value(field, input.view.assignment.as_deref()))
            }
            Overlay::Filter(field) => Self::Dialog(Dialog::with_text_field(
                "Show only events with these words",
                field,
            )),
        }
    }
}

/// A note that explains the scene or asks the user a question.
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

impl App {
    /// Returns the current screen as data, from the same frame that the terminal's panes draw.
    /// `requested_column` is the first log index to show. By default, the newest entries are shown.
    pub fn stage(&self, requested_column: Option<u64>) -> Stage {
        let frame = &self.frame_input();
        let is_time_running = self.runs();
        let cluster = frame.cluster;
        let view = frame.view;
        let names = frame.story.names();

        let first_column = choose_first_visible_log_index(frame, requested_column);
        let selected_server = view.selected(cluster).and_then(|id| cluster.node(id));
        let current_line = frame.history_position.here(frame.story.len());
        let (events, current_event) = sentence::collect_events_around_line(frame.story, current_line);
        let longest_timeout = cluster.longest_election_timeout();

        let slide = frame.slide.map(|slide| PageSlide::new(slide, frame));
        let lists_commands = search::is_help_listing_commands(&self.workspace);

        let messages = cluster
            .messages
            .iter()
            .map(|message| Parcel::from_message(message, names, is_time_running))
            .collect();

        // While the user edits a partition, the page previews the draft.
        let partition = match &view.overlay {
            Some(Overlay::Partition(draft)) => draft.groups.clone(),
            Some(_) | None => cluster.partition.clone(),
        };

        // The page has buttons instead of keys, so a toast can have another wording for it.
        let toast = view.toast.as_ref().map(|toast| {
            let text = toast.for_buttons.as_ref().unwrap_or(&toast.text);
            (text.clone(), toast.is_error)
        });

        let mut stage = Stage {
            now: cluster.now.into(),
            end: frame
                .history_position
                .past
                .map_or(cluster.now, |past| past.end)
                .into(),
            runs: is_time_running,
            speed: format_speed(view.speed),
            title: view.title.clone(),
            servers: build_page_servers(frame, first_column),
            first: first_column,
            messages,
            lost: message::collect_recently_lost_messages(frame.lost_messages, cluster),
            partition,
            cut: list_individually_cut_links(cluster),
            story: events,
            here: current_event,
            why: explain_event(frame, current_line),
            open: self.describe_overlay(frame),
            keys: list_overlay_keys(frame),
            other_branch: frame
                .history_position
                .other_branch()
                .map(|branch| branch.to_string()),
            marks: sentence::collect_timeline_marks(&frame.story[..frame.count_revealed_lines()]),
            note: self.build_current_note(frame),
            broken_rules: cluster
                .settings
                .rules
                .broken()
                .map(|rule| rule.word().to_owned())
                .collect(),
            hides_notes: view.notes.hidden && !view.notes.steps.is_empty(),
            selected: selected_server
                .map(|node| (node.id, answer_server_questions(node, frame, "“Answer” shows it"))),
            toast,
            violation: frame
                .visible_violation()
                .map(|banner| (banner.property.clone(), frame.describe_violation_further(banner))),
            requests: view
                .requests
                .iter()
                .map(|bar| Request::from_client_bar(bar, frame))
                .collect(),
            members: cluster
                .configuration()
                .map(|members| Members::from_configuration(members, cluster.threshold())),
            extensions: list_enabled_extensions(cluster),
            longest_timeout: u64::try_from(longest_timeout.as_millis()).unwrap_or(u64::MAX),
            shows_fields: view.shows_fields,
            welcome: view.welcomes.then_some(RAFT_PURPOSE),
            task: view.assignment.as_deref().cloned(),
            course: None,
            groups: frame.visible_or_drafted_partition_groups(),
            doing: ActivityInfo::from_app(self),
            shown: view.shown(),
            picture: build_diagram(frame, slide.as_ref()),
            outcomes: PageStory::from_frame(frame),
            verbs: self.build_buttons(),
            slide,
            search: frame
                .view
                .search()
                .map(|search| dialog::PageSearch::new(search, lists_commands)),
        };
        course::adapt_stage_to_course(&mut stage, frame);
        stage
    }

    /// Returns the buttons for the current moment, even if the frame shows an earlier one.
    fn build_buttons(&self) -> Vec<PageActionButton> {
        let frame = &self.workspace.current_frame();
        match &frame.view.course {
            Some(panel) => course::build_course_buttons(frame, panel),
            None => verbs::build_action_buttons(frame, self.navigator.can_undo(&self.workspace)),
        }
    }

    fn describe_overlay(&self, frame: &FrameInput<'_>) -> Option<Open> {
        let mut open = Open::from_overlay(frame.view.overlay.as_ref()?, frame);

        // A search in the help replaces the list of keys.
        if let Open::Help(dialog) = &mut open
            && let Some(search) = frame.view.search()
        {
            dialog.title = format!("Help: {}", search.input.value());
            dialog.choices = self.list_help_search_choices(search);
        }
        Some(open)
    }

    /// Returns the name and the description of each command or search result that the help lists.
    fn list_help_search_choices(&self, search: &SearchSession) -> Vec<(String, String)> {
        if search::is_help_listing_commands(&self.workspace) {
            let commands = search::help_rows(&self.workspace, &[]).into_iter();
            commands.map(|hint| (hint.keys, hint.what)).collect()
        } else {
            let results = search.results.iter().cloned();
            results.map(|result| (result.title, result.text)).collect()
        }
    }

    /// Returns `None` if there is no current note, or if the user has hidden the notes.
    fn build_current_note(&self, frame: &FrameInput<'_>) -> Option<Note> {
        let notes = &frame.view.notes;
        if notes.hidden {
            return None;
        }

        let step = notes.steps.get(notes.current)?;
        let is_first_step = self.has_first_steps();
        Some(Note {
            text: notes.format_text(notes.current, notes.is_answered)?,
            number: notes.current + 1,
            of: notes.steps.len(),
            asks: step.asks() && !notes.is_answered,
            hides_majority: !frame.view.shown().conclusions,
            hides_commits: !frame.view.shown().commits,
            waits: (step.until.is_some() && !notes.is_answered) || is_first_step,
            is_large: frame.view.presents,
            next_turn: self.next_turn(),
            is_first_step,
        })
    }
}

/// Explains the current event, or the thing that the user has asked about.
fn explain_event(frame: &FrameInput<'_>, current_line: Option<usize>) -> Option<Reason> {
    let mut reason = sentence::explain_requested_or_current_event(frame, current_line)?;

    // An explained message shows the steps of Figure 2 instead of the values of a rule.
    if let Some(arrival) = frame.view.arrival_preview() {
        let steps = arrival.format_lines(frame.story.names());
        reason.values = steps.into_iter().map(|(text, _)| text).collect();
        reason.otherwise.clear();
    }

    // A step of a chain of causes has its own rule, and only the values that are new.
    if let Some(step) = frame.explained_step() {
        reason.replace_details(&step.why);
    }
    Some(reason)
}

fn build_diagram(frame: &FrameInput<'_>, slide: Option<&PageSlide>) -> PageClusterDiagram {
    let mut diagram = PageClusterDiagram::new(frame, frame.active_fault_labels());
    if slide.is_some_and(|slide| slide.hides_counts) {
        diagram.hide_copy_counts(frame);
    }
    if let Some(headline) = frame.headline_of_explained_step() {
        diagram.replace_headline(headline);
    }
    diagram
}

/// Converts all servers of a cluster, with their logs from the index `first_column` on.
fn build_page_servers(frame: &FrameInput<'_>, first_column: u64) -> Vec<Server> {
    let nodes = frame.cluster.nodes.iter();
    nodes
        .map(|node| Server::from_node(node, frame, first_column))
        .collect()
}

fn list_enabled_extensions(cluster: &ClusterView) -> Vec<&'static str> {
    let protections = cluster.settings.protections;
    let extensions = [
        (protections.pre_vote, "PreVote"),
        (protections.check_quorum, "CheckQuorum"),
        (protections.lease, "leases"),
        (cluster.settings.rules.is_plain_figure_2(), "plain Figure 2"),
    ];
    extensions
        .into_iter()
        .filter_map(|(is_enabled, name)| is_enabled.then_some(name))
        .collect()
}

/// Lists the keys of the open overlay, each with its effect.
fn list_overlay_keys(input: &FrameInput<'_>) -> Vec<(String, String)> {
    let Some(overlay) = &input.view.overlay else {
        return Vec::new();
    };

    // The page gives a dialog with a text field its own buttons.
    let has_text_field = overlay.input().is_some();
    if has_text_field {
        return Vec::new();
    }

    let unlimited_width = u16::MAX;
    let hints = keymap::bar(input, unlimited_width);
    hints.into_iter().map(|hint| (hint.keys, hint.what)).collect()
}

/// Returns the first log index to show. That is the requested one if possible. Without a request,
/// the newest entries are shown.
fn choose_first_visible_log_index(input: &FrameInput<'_>, requested_column: Option<u64>) -> u64 {
    let newest_start = first_column_showing_newest_entries(input.cluster);
    let mut first_column = match requested_column {
        Some(column) => column.clamp(1, newest_start),
        None => newest_start,
    };

    // While time is stopped at a decision, scroll back to the entries that it depends on.
    if let Some(decision) = input.decision_annotations() {
        for mark in &decision.marks {
            first_column = first_column.min(mark.index.number());
        }
    }
    first_column
}

/// Returns the lowest log index from which the columns still reach the end of the longest log.
fn first_column_showing_newest_entries(cluster: &ClusterView) -> u64 {
    let last_indices = cluster.nodes.iter().map(|node| node.log.last_index().number());
    let highest_index = last_indices.max().unwrap_or(0);
    highest_index.saturating_sub(MAX_LOG_COLUMNS).saturating_add(1)
}

/// Returns the last log index that is shown if the columns start at `first_column`.
fn last_visible_column(first_column: u64) -> u64 {
    first_column.saturating_add(MAX_LOG_COLUMNS - 1)
}

/// Returns the indices of the entries in `node`'s log that are shown if the columns start at
/// `first_column`.
fn visible_log_indices(node: &NodeView, first_column: u64) -> RangeInclusive<u64> {
    let first_index = first_column.max(node.log.first_index().number());
    let last_index = last_visible_column(first_column).min(node.log.last_index().number());
    first_index..=last_index
}

/// Returns e.g. `auto`, `max`, `2` or `1/40`.
fn format_speed(speed: Speed) -> String {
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

/// Returns the cut links as sender and receiver, except those between the groups of a partition.
fn list_individually_cut_links(cluster: &ClusterView) -> Vec<(NodeId, NodeId)> {
    let group_index = |id: NodeId| cluster.partition.iter().position(|group| group.contains(&id));
    cluster
        .cut
        .iter()
        .copied()
        .filter(|&(from, to)| group_index(from) == group_index(to))
        .collect()
}

#[cfg(test)]
mod tests;
