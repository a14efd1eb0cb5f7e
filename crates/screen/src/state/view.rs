//! View state: everything on the screen that is not part of the cluster.

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_play_files::__private::slides::{INCLUDED, lecture_title};
use raft_play_files::lesson::CommandKind;
use raft_play_files::save::topic;
use raft_play_files::save::topic::About;
use raft_simulator::playground::{ClientBar, ClientsView, ClusterView, DiskRecords};
use tui_input::Input;

use super::action::Action;
use super::assignment::Assignment;
use super::course::Panel;
use super::explanation::Cause;
use super::overlay::Mode;
pub use super::overlay::Overlay;
use super::servers::Servers;
use crate::cluster::position::Journey;
use crate::cluster::session::Banner;
use crate::cluster::speed::Speed;
use crate::cluster::story::{Step, Story};
use crate::describe::beginner::IntroducedVocabulary;
#[expect(deprecated, reason = "released names stay")]
pub use crate::released::renamed::Scene;

/// The cluster, its story and the view: the main part of a picture.
#[derive(Clone, Copy, Debug)]
pub struct PaneInput<'a> {
    /// The state of the cluster.
    pub snapshot: &'a ClusterView,
    /// The known story, oldest line first. It leaves out heartbeats.
    pub story: &'a Story,
    /// The position in time.
    pub journey: &'a Journey,
    /// The view settings.
    pub view: &'a View,
    /// The client history, if the clients tab is open.
    pub clients: Option<&'a ClientsView>,
    /// The records of the selected server's disk, if the disk tab is open.
    pub disk: Option<&'a DiskRecords>,
}

/// The view settings: what the user has chosen to see.
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
#[derive(Clone, Debug)]
pub struct View {
    /// The program that shows the screen.
    pub host: Host,
    /// The server that keys act on.
    pub selection: Selection,
    /// The leader that the selection follows. It stays selected after it loses its leadership,
    /// until there is another leader.
    pub last_leader: Option<NodeId>,
    /// The stopped server that `r` restarts or thaws.
    pub stopped_last: Option<NodeId>,
    /// Whether time runs.
    pub pace: Pace,
    /// The speed.
    pub speed: Speed,
    /// The open overlay.
    pub overlay: Option<Overlay>,
    /// The notes.
    pub notes: Notes,
    /// A short message. It disappears after a few seconds or at the next key press.
    pub toast: Option<Toast>,
    /// The violated safety property.
    pub violation: Option<Banner>,
    /// The first visible log index. `None` follows the end of the logs.
    pub log_scroll: Option<u64>,
    /// The last visible line of the story, by index. `None` follows the newest line.
    pub story_scroll: Option<usize>,
    /// The last visible disk record, counted from the start of the disk's log. `None` follows the
    /// newest record.
    pub disk_scroll: Option<u64>,
    /// The colour theme.
    pub theme: ThemeName,
    /// True if only ASCII characters can be drawn.
    pub ascii: bool,
    /// How messages are animated.
    pub motion: Motion,
    /// True in the layout for lecture halls, which has no story.
    pub presents: bool,
    /// True if the fields of Figure 2 are shown instead of the logs.
    pub shows_fields: bool,
    /// The name of the last pressed key. Presentations show it to the audience.
    pub last_key: Option<String>,
    /// The pane that fills the screen.
    pub zoom: Option<Pane>,
    /// The open tab of the inspector.
    pub tab: Tab,
    /// The title of the opened save.
    pub title: Option<String>,
    /// The servers on the screen.
    pub servers: Servers,
    /// The kinds of commands that the current task permits. `None` if all are permitted.
    pub permitted: Option<Vec<CommandKind>>,
    /// The latest requests of clients, oldest first.
    pub requests: Vec<ClientBar>,
    /// The current task.
    pub assignment: Option<Box<Assignment>>,
    /// The course. It replaces the main screen.
    pub course: Option<Box<Panel>>,
    /// True while the screen says what Raft is for, and offers the course.
    pub welcomes: bool,
}

/// The program that shows the user interface. Some features depend on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Host {
    /// A terminal.
    #[default]
    Terminal,
    /// A web page. It can't quit, and it shares links instead of codes.
    Page,
}

/// Which server is selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Selection {
    /// The current leader.
    Leader,
    /// The server that the user has chosen.
    Node(NodeId),
}

/// Whether time runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// Time is paused.
    Paused,
    /// Time runs.
    Running,
    /// Time runs until the next line of the story.
    ToNextLine,
}

/// A pane of the main screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pane {
    /// The picture of the cluster.
    Cluster,
    /// The story.
    Story,
    /// The logs of all servers.
    Logs,
    /// The inspector, which shows details.
    Inspector,
}

/// A tab of the inspector.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tab {
    /// Details of the selected server.
    #[default]
    Node,
    /// The branches of the run.
    Branches,
    /// The disk of the selected server.
    Disk,
    /// Requests of the clients, and their responses.
    Clients,
}

impl Tab {
    /// All tabs, in order.
    pub const ALL: [Self; 4] = [Self::Node, Self::Branches, Self::Disk, Self::Clients];

    /// Returns the name of the tab.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Node => "node",
            Self::Branches => "branches",
            Self::Disk => "disk",
            Self::Clients => "clients",
        }
    }

    /// Returns the next tab for these servers. The last one is followed by the first.
    #[must_use]
    pub fn next(self, servers: Servers) -> Self {
        let at = Self::ALL.iter().position(|tab| *tab == self).unwrap_or(0);
        let mut later = Self::ALL.iter().cycle().skip(at + 1).take(Self::ALL.len());
        let next = later.find(|tab| servers.allow(&Action::ShowTab(**tab)));
        next.copied().unwrap_or(self)
    }
}

impl View {
    /// Returns the current speed. The automatic speed is higher if the current note waits for
    /// something that takes long. In presentations it is lower while important messages are in
    /// flight, because an audience needs more time to find them.
    pub fn speed_now(&self, cluster: &ClusterView) -> Speed {
        let note = self
            .notes
            .steps
            .get(self.notes.current)
            .filter(|_| self.speed == Speed::Auto);
        let awaited = note.and_then(|note| note.until.as_ref());
        let seconds = awaited.map_or(0, |condition| condition.expected_time(cluster).as_secs());
        let is_first_screen = self.welcomes && cluster.nodes.iter().all(|node| node.term.number() == 0);
        let denominator = match seconds {
            // A newcomer reads the screen before the first election.
            0 if is_first_screen && self.speed == Speed::Auto => 25,
            0 if self.presents && self.speed == Speed::Auto && self.speed.ratio(cluster) == Some((1, 40)) => {
                100
            }
            0 => return self.speed,
            1..=3 => 2,
            _ => 1,
        };
        Speed::Times {
            numerator: 1,
            denominator,
        }
    }
}

/// The palette: a typed line, and the commands that it could mean.
#[derive(Clone, Debug, Default)]
pub struct Palette {
    /// The typed line.
    pub input: Input,
    /// The commands that match it, best first.
    pub candidates: Vec<PaletteRow>,
    /// The candidate that the user has selected.
    pub selected: Option<usize>,
    /// True if the first candidate is what the line says. Enter runs it without a selection.
    pub is_exact: bool,
    /// Why Enter did not run anything.
    pub error: Option<String>,
}

impl Palette {
    /// Returns the candidate that Enter runs.
    pub fn highlighted(&self) -> Option<usize> {
        self.selected.or(self.is_exact.then_some(0))
    }
}

/// A row of the palette.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaletteRow {
    /// The command: `crash 3`.
    pub words: String,
    /// What the command does.
    pub explanation: String,
    /// The key with the same effect.
    pub key: Option<String>,
}

/// An unfinished partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionDraft {
    /// The groups, in the order shown. The first one initially contains the selected server.
    pub groups: Vec<BTreeSet<NodeId>>,
    /// The group that digits move servers into, by index.
    pub target: usize,
}

/// The dialog that opens a save.
#[derive(Clone, Debug, Default)]
pub struct OpenDialog {
    /// The typed filter.
    pub filter: Input,
    /// The saves that match the filter.
    pub rows: Vec<OpenRow>,
    /// The selected row.
    pub chosen: usize,
    /// A description of the selected save, in a few lines.
    pub preview: Vec<String>,
}

/// A save that can be opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenRow {
    /// The name or the path of the save.
    pub name: String,
    /// The title of the save, or an error if it is unreadable.
    pub title: String,
    /// The origin of the save: `included`, or its date.
    pub origin: String,
}

impl OpenRow {
    const LECTURE: &str = "lecture";

    /// Returns the rows of the included lectures in Markdown.
    pub(crate) fn lectures() -> [Self; INCLUDED.len()] {
        INCLUDED.map(|(name, _)| Self {
            name: name.to_owned(),
            title: lecture_title(name).unwrap_or_default(),
            origin: Self::LECTURE.to_owned(),
        })
    }

    pub(crate) fn is_lecture(&self) -> bool {
        self.origin == Self::LECTURE
    }

    /// Returns its origin for the user. Programs know that of a task as `exercise`.
    pub(crate) fn shown_origin(&self) -> &str {
        if self.origin == "exercise" {
            "task"
        } else {
            &self.origin
        }
    }

    /// True if it is the user's work, and no part of the program.
    pub(crate) fn is_own(&self) -> bool {
        !["included", "exercise", "upload", Self::LECTURE].contains(&self.origin.as_str())
    }

    /// Returns the description of an included scene.
    pub(crate) fn about(&self) -> Option<About> {
        topic::about(&self.name).filter(|_| self.origin == "included")
    }
}

/// A link in one direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkChoice {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
}

/// The prompt for the name of a save.
#[derive(Clone, Debug, Default)]
pub struct SaveDialog {
    /// The typed name.
    pub name: Input,
    /// The existing file that the next Enter overwrites.
    pub overwrite: Option<String>,
}

/// The notes: a list of steps, shown one at a time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Notes {
    /// The steps.
    pub steps: Vec<raft_play_files::lesson::Step>,
    /// The current step, by index.
    pub current: usize,
    /// True if the answer to the current step's question is shown.
    pub is_answered: bool,
    /// True if the notes are hidden.
    pub hidden: bool,
}

impl Notes {
    /// True if the current step asks a question, and its answer is not shown yet. The picture must not
    /// say then how many servers are a majority.
    pub fn ask(&self) -> bool {
        let step = self.steps.get(self.current);
        step.is_some_and(raft_play_files::lesson::Step::is_question) && !self.is_answered && !self.hidden
    }

    /// True if a question is open, or a later step has one.
    pub(crate) fn has_question_left(&self) -> bool {
        let mut later = self.steps.iter().skip(self.current + 1);
        self.ask() || (!self.hidden && later.any(raft_play_files::lesson::Step::is_question))
    }

    /// True if the picture must not show what is committed, because that can be the hidden answer.
    pub fn hide_answer(&self) -> bool {
        let step = self.steps.get(self.current);
        self.ask() && step.is_some_and(|step| step.asks() && !step.shows_commits)
    }

    /// Goes to the next or the previous step. If the step hides an answer, going forward shows the
    /// answer first.
    pub fn turn(&mut self, step: Step) {
        let asks = self
            .steps
            .get(self.current)
            .is_some_and(raft_play_files::lesson::Step::asks);
        match step {
            Step::Forward if asks && !self.is_answered => self.is_answered = true,
            Step::Back if self.is_answered => self.is_answered = false,
            Step::Forward | Step::Back => {
                let before = self.current;
                super::prompt::choose(&mut self.current, self.steps.len(), step);
                // After the last answer, there is nothing else to show.
                self.is_answered &= self.current == before;
            }
        }
    }
}

/// A short message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Toast {
    /// The text.
    pub text: String,
    /// The text for hosts that have buttons instead of keys, if it differs. It can be empty.
    pub for_buttons: Option<String>,
    /// True if the toast reports an error.
    pub is_error: bool,
}

/// How messages are animated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Motion {
    /// Messages move along their links.
    #[default]
    Smooth,
    /// Messages don't move. Each one is drawn in front of its receiver until it arrives. The screen
    /// is updated only a few times per second.
    Reduced,
}

/// The name of a colour theme.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ThemeName {
    /// Light text on a dark background. Safe for colour-blind people.
    #[default]
    Dark,
    /// Dark text on a light background.
    Light,
    /// Few colours with a high contrast.
    HighContrast,
    /// No colours, only bold, dim and reversed text.
    Mono,
}

impl Default for View {
    fn default() -> Self {
        Self {
            host: Host::Terminal,
            selection: Selection::Leader,
            last_leader: None,
            stopped_last: None,
            pace: Pace::Running,
            speed: Speed::Auto,
            overlay: None,
            notes: Notes::default(),
            toast: None,
            violation: None,
            log_scroll: None,
            story_scroll: None,
            disk_scroll: None,
            theme: ThemeName::default(),
            ascii: false,
            motion: Motion::Smooth,
            presents: false,
            shows_fields: false,
            last_key: None,
            zoom: None,
            tab: Tab::default(),
            title: None,
            servers: Servers::default(),
            permitted: None,
            requests: Vec::new(),
            assignment: None,
            course: None,
            welcomes: false,
        }
    }
}

impl View {
    /// Returns the active key bindings.
    pub(crate) fn mode(&self) -> Mode {
        match &self.overlay {
            None if self.course.is_some() => Mode::Course,
            overlay => Mode::of(overlay.as_ref()),
        }
    }

    /// Returns the words that the course has introduced. `None` outside of the course.
    pub(crate) fn vocabulary(&self) -> Option<&IntroducedVocabulary> {
        self.course.as_ref().map(|panel| &panel.knows)
    }

    /// Returns the requests in the picture. Their answers would give a hidden answer away.
    pub(crate) fn shown_requests(&self) -> &[ClientBar] {
        if self.shows_values() { &self.requests } else { &[] }
    }

    /// True if the picture shows the values of the servers. They tell what is committed.
    pub(crate) fn shows_values(&self) -> bool {
        self.course.is_some() || !self.notes.hide_answer()
    }

    /// Returns the default target of a proposal: the selected server if it leads, else the leader
    /// with the highest term.
    pub fn proposal_goal(&self, cluster: &ClusterView) -> Option<NodeId> {
        let leaders = cluster.leaders();
        let leads = |id: &NodeId| leaders.iter().any(|leader| leader.id == *id);
        let selected = self.selected(cluster).filter(leads);
        selected.or(leaders.first().map(|leader| leader.id))
    }

    /// Returns the selected server, or `None` if there are no servers.
    pub fn selected(&self, cluster: &ClusterView) -> Option<NodeId> {
        let leader = || self.followed_leader(cluster);
        let first = || cluster.nodes.first().map(|node| node.id);
        match self.selection {
            Selection::Node(id) if cluster.node(id).is_some() => Some(id),
            Selection::Node(_) | Selection::Leader => leader().or_else(first),
        }
    }

    /// Returns the leader that the selection follows. While two servers lead, this is the one that
    /// was followed before.
    pub fn followed_leader(&self, cluster: &ClusterView) -> Option<NodeId> {
        let leaders = cluster.leaders();
        let leads = |id: &NodeId| leaders.iter().any(|leader| leader.id == *id);
        let last = self.last_leader.filter(|id| cluster.node(*id).is_some());
        let newest = leaders.first().map(|leader| leader.id);
        last.filter(leads).or(newest).or(last)
    }

    /// Returns true if time stands still because of the overlay. Real servers run on, but an
    /// explanation stays at its moment.
    pub fn is_held(&self) -> bool {
        self.overlay.as_ref().is_some_and(|overlay| match self.servers {
            Servers::Live => overlay.explains(),
            Servers::Simulated | Servers::Recorded => overlay.pauses_time(),
        })
    }

    /// Returns true if the current task permits this kind of command.
    pub fn permits(&self, deed: CommandKind) -> bool {
        self.permitted
            .as_ref()
            .is_none_or(|permitted| permitted.contains(&deed))
    }

    /// Returns the line of the story that is being explained, by index.
    pub fn explained(&self) -> Option<usize> {
        match &self.overlay {
            Some(Overlay::Why(line)) => Some(*line),
            Some(Overlay::Because(because)) => match because.cause {
                Cause::Line(line) => Some(line),
                Cause::Untold(_) => None,
            },
            Some(_) | None => None,
        }
    }

    /// Returns the position of the cursor in the logs: an entry of the selected server, or
    /// `Some(None)` for the server itself. Returns `None` if there is no cursor.
    pub fn finger(&self) -> Option<Option<LogIndex>> {
        if let Some(Overlay::Point(entry)) = &self.overlay {
            Some(*entry)
        } else {
            None
        }
    }

    /// Returns the partition draft, if its dialog is open.
    pub fn draft(&self) -> Option<&PartitionDraft> {
        if let Some(Overlay::Partition(draft)) = &self.overlay {
            Some(draft)
        } else {
            None
        }
    }
}
