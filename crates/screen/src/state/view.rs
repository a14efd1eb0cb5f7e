//! View state: everything on the screen that is not part of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{LogIndex, NodeId};
use raft_play_files::language::awaited_clock_time;
use raft_play_files::lesson::{self, CommandKind};
use raft_play_files::save::topic;
use raft_play_files::save::topic::About;
use raft_play_files::teaching::slides::{INCLUDED_MARKDOWN_LECTURES, find_included_lecture_title};
use raft_simulator::playground::{ClientBar, ClusterView};
use tui_input::Input;

use super::action::Action;
use super::assignment::Assignment;
use super::course::Panel;
use super::explanation::Cause;
use super::overlay::Mode;
pub use super::overlay::Overlay;
use super::servers::Servers;
use crate::cluster::backend::Banner;
use crate::cluster::speed::Speed;
use crate::cluster::story::TimeDirection;
use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::why::RowExplanation;
use crate::state::explanation::MessageArrivalPreview;
use crate::state::search::SearchSession;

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

    /// Returns the next tab that is available for these servers. The first tab follows the last.
    #[must_use]
    pub fn next(self, servers: Servers) -> Self {
        let current_index = Self::ALL.iter().position(|tab| *tab == self).unwrap_or(0);
        for offset in 1..=Self::ALL.len() {
            let tab = Self::ALL[(current_index + offset) % Self::ALL.len()];
            if servers.allow(&Action::ShowTab(tab)) {
                return tab;
            }
        }
        self
    }
}

impl View {
    /// Returns the speed at which time runs at this moment. That is the user's setting, unless the
    /// setting is automatic and the notes, the welcome screen or a presentation need another speed.
    pub fn speed_now(&self, cluster: &ClusterView) -> Speed {
        /// The ratio of the automatic speed while important messages are in flight.
        const BUSY_RATIO: (u32, u32) = (1, 40);

        if self.speed != Speed::Auto {
            return self.speed;
        }
        let slower_than_real_time = |factor| Speed::Times {
            numerator: 1,
            denominator: factor,
        };

        // Speed up if the current note waits for something that takes long.
        let awaited = self.notes.current_step().and_then(|step| step.until.as_ref());
        let wait_seconds = awaited.map_or(0, |condition| condition.expected_time(cluster).as_secs());
        if wait_seconds > 3 {
            return slower_than_real_time(1);
        }
        if wait_seconds > 0 {
            return slower_than_real_time(2);
        }

        // Give a newcomer time to read the screen before the first election.
        if self.welcomes && cluster.nodes.iter().all(|node| node.term.number() == 0) {
            return slower_than_real_time(25);
        }

        // An audience needs more time to find the important messages.
        if self.presents && self.speed.ratio(cluster) == Some(BUSY_RATIO) {
            return slower_than_real_time(100);
        }
        self.speed
    }

    /// Returns the search that is on the screen.
    pub(crate) fn search(&self) -> Option<&SearchSession> {
        self.overlay.as_ref()?.search()
    }

    /// Returns the chain of causes, if a row of the Story is being explained.
    pub(crate) const fn chain_of_causes(&self) -> Option<&RowExplanation> {
        match &self.overlay {
            Some(Overlay::Why(why)) => why.chain.as_ref(),
            _ => None,
        }
    }

    /// Returns the steps of Figure 2, if a message is being explained.
    pub(crate) fn arrival_preview(&self) -> Option<&MessageArrivalPreview> {
        match &self.overlay {
            Some(Overlay::Because(because)) => because.arrival.as_ref(),
            _ => None,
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
    /// The window that the palette has replaced. `:export` shows it again.
    pub(crate) replaced_window: Option<Box<Overlay>>,
    /// True if the user has selected a question in the task panel, and now types its answer.
    pub(crate) returns_to_task_panel: bool,
}

impl Palette {
    /// Returns the index of the candidate that Enter runs: the selected one, or else the first one
    /// if it matches the line exactly.
    pub fn highlighted(&self) -> Option<usize> {
        if self.selected.is_none() && self.is_exact {
            return Some(0);
        }
        self.selected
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
    /// All saves, whether they match the filter or not.
    pub(crate) all_rows: Vec<OpenRow>,
    /// The previews that have been read, by the name of the save.
    pub(crate) previews: BTreeMap<String, Vec<String>>,
    /// The search for the filter's text. Its first results are `rows`.
    pub(crate) search: Option<SearchSession>,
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
    const LECTURE_ORIGIN: &str = "lecture";

    /// Returns a row for each Markdown lecture that is included in the program.
    pub(crate) fn included_lectures() -> [Self; INCLUDED_MARKDOWN_LECTURES.len()] {
        INCLUDED_MARKDOWN_LECTURES.map(|(name, _)| Self {
            name: name.to_owned(),
            title: find_included_lecture_title(name).unwrap_or_default(),
            origin: Self::LECTURE_ORIGIN.to_owned(),
        })
    }

    pub(crate) fn is_lecture(&self) -> bool {
        self.origin == Self::LECTURE_ORIGIN
    }

    /// Returns the origin as the user sees it. Programs know a task as `exercise`.
    pub(crate) fn origin_label(&self) -> &str {
        if self.origin == "exercise" {
            "task"
        } else {
            &self.origin
        }
    }

    /// True if the row is a save of the user, and not something that the program provides.
    pub(crate) fn is_user_save(&self) -> bool {
        let built_in_origins = ["included", "exercise", "upload", Self::LECTURE_ORIGIN];
        !built_in_origins.contains(&self.origin.as_str())
    }

    /// Returns the description of an included scene, or `None` for other rows.
    pub(crate) fn included_scene_description(&self) -> Option<About> {
        if self.origin != "included" {
            return None;
        }
        topic::about(&self.name)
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
    /// True while `name` is the earlier save's name, and the user hasn't edited it. Typing replaces it.
    pub(crate) is_name_offered: bool,
}

/// The notes: a list of steps, shown one at a time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Notes {
    /// The steps.
    pub steps: Vec<lesson::SceneNote>,
    /// The current step, by index.
    pub current: usize,
    /// True if the answer to the current step's question is shown.
    pub is_answered: bool,
    /// True if the notes are hidden.
    pub hidden: bool,
}

impl Notes {
    pub(super) fn current_step(&self) -> Option<&lesson::SceneNote> {
        self.steps.get(self.current)
    }

    /// Returns the sentence about the result that the step at `index` waits for, if a question follows.
    /// That question hides conclusions and commits, so the result is shown first.
    pub(crate) fn describe_result_before_question(&self, index: usize) -> Option<String> {
        let [step, next_step, ..] = self.steps.get(index..)? else {
            return None;
        };
        // A slide that waits for a time instead of a condition tells of a later moment.
        let slide = step.lecture.as_ref()?;
        if step.until.is_none() || slide.until.is_none() || !next_step.is_question() {
            return None;
        }

        // The answer to a slide's choices needs its question.
        let sentence = slide.then.as_deref()?;
        let answer = strip_choice_letter(sentence);
        match slide.show.lines().next() {
            Some(question) if answer != sentence => Some(format!("{question}\n{answer}")),
            Some(_) | None => Some(sentence.to_owned()),
        }
    }

    /// True if the notes show a result, and a question about it follows.
    pub(crate) fn show_result(&self) -> bool {
        self.is_answered && !self.hidden && self.describe_result_before_question(self.current).is_some()
    }

    /// Returns the text of the step at `index`, its answer or its result. If the previous step is a
    /// question that only a lecture answers in words, that answer comes first, in a line of its own.
    pub(crate) fn format_text(&self, index: usize, is_answered: bool) -> Option<String> {
        let text = self.steps.get(index)?.shown(is_answered);
        if is_answered && let Some(result) = self.describe_result_before_question(index) {
            return Some(result);
        }

        let done_steps = &self.steps[..index + usize::from(is_answered)];
        let question = done_steps
            .last()
            .filter(|step| step.is_question() && !step.asks());

        let answer = question.and_then(|step| step.lecture.as_ref()?.then.as_deref());
        let lines: Vec<&str> = answer
            .map(strip_choice_letter)
            .into_iter()
            .chain([text])
            .collect();
        Some(lines.join("\n"))
    }

    /// True if the notes show a question whose answer is not revealed yet. Meanwhile, the picture
    /// must not say how many servers are a majority.
    pub fn ask(&self) -> bool {
        let is_question = self.current_step().is_some_and(lesson::SceneNote::is_question);
        is_question && !self.is_answered && !self.hidden
    }

    /// True if the notes are visible, and a question is open or follows in a later step.
    pub(crate) fn has_question_left(&self) -> bool {
        let mut later_steps = self.steps.iter().skip(self.current + 1);
        self.ask() || (!self.hidden && later_steps.any(lesson::SceneNote::is_question))
    }

    /// True if the picture must not show what is committed, because that can be the hidden answer.
    pub fn hide_answer(&self) -> bool {
        let hides_commits = |step: &lesson::SceneNote| step.asks() && !step.shows_commits;
        self.ask() && self.current_step().is_some_and(hides_commits)
    }

    /// Goes to the next or the previous step. If the step hides an answer, going forward shows the
    /// answer first, and going back hides it again.
    pub fn turn(&mut self, direction: TimeDirection) {
        let has_answer = self.current_step().is_some_and(lesson::SceneNote::asks);
        match direction {
            TimeDirection::Forward if has_answer && !self.is_answered => self.is_answered = true,
            TimeDirection::Back if self.is_answered => self.is_answered = false,
            TimeDirection::Forward | TimeDirection::Back => {
                let previous_index = self.current;
                super::prompt::choose(&mut self.current, self.steps.len(), direction);

                // At the last step the position does not change, and its answer stays visible.
                if self.current != previous_index {
                    self.is_answered = false;
                }
            }
        }
    }

    /// Creates notes that show the step at which they were saved, or the first one.
    pub(crate) fn from_steps(steps: Vec<lesson::SceneNote>) -> Self {
        let saved_index = steps.iter().position(|step| step.is_current);
        Self {
            current: saved_index.unwrap_or(0),
            steps,
            ..Self::default()
        }
    }
}

/// Returns e.g. `Yes` for `B) Yes`.
fn strip_choice_letter(answer: &str) -> &str {
    match answer.as_bytes() {
        [b'A'..=b'Z', b')', b' ', ..] => &answer["A) ".len()..],
        _ => answer,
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
    pub(crate) fn course_vocabulary(&self) -> Option<&IntroducedVocabulary> {
        self.course.as_ref().map(|panel| &panel.knows)
    }

    /// Returns the default target of a proposal: the selected server if it leads, else the leader
    /// with the highest term.
    pub fn proposal_goal(&self, cluster: &ClusterView) -> Option<NodeId> {
        let leaders = cluster.leaders();
        if let Some(selected) = self.selected(cluster)
            && leaders.iter().any(|leader| leader.id == selected)
        {
            return Some(selected);
        }
        leaders.first().map(|leader| leader.id)
    }

    /// Returns the selected server: the user's choice if it exists, else the followed leader, else
    /// the first server. Returns `None` if there are no servers.
    pub fn selected(&self, cluster: &ClusterView) -> Option<NodeId> {
        if let Selection::Node(id) = self.selection
            && cluster.node(id).is_some()
        {
            return Some(id);
        }

        let first_server = cluster.nodes.first().map(|node| node.id);
        self.followed_leader(cluster).or(first_server)
    }

    /// Returns the leader that the selection follows.
    pub fn followed_leader(&self, cluster: &ClusterView) -> Option<NodeId> {
        let leaders = cluster.leaders();
        let previous_leader = self.last_leader.filter(|id| cluster.node(*id).is_some());

        // Stay with the previous leader while it leads, even if another server leads too.
        let is_still_leader = leaders.iter().any(|leader| Some(leader.id) == previous_leader);
        if is_still_leader {
            return previous_leader;
        }

        // Otherwise move to the newest leader. Until there is one, keep the previous leader.
        let newest_leader = leaders.first().map(|leader| leader.id);
        newest_leader.or(previous_leader)
    }

    /// True if `PgDn` is the way to see what the current note waits for. In a task it is not, and
    /// neither for an instruction whose commands are unknown.
    pub(crate) fn can_play_note(&self) -> bool {
        let is_playable = |note: &lesson::SceneNote| {
            let waits_for_time = note.until.as_ref().and_then(awaited_clock_time).is_some();
            note.lecture.is_some() || note.is_question() || waits_for_time
        };
        self.assignment.is_none() && self.notes.current_step().is_some_and(is_playable)
    }

    /// True if the current note offers `PgDn` to show its answer, or to play its step.
    pub(crate) fn offers_to_play_note(&self) -> bool {
        let has_offer =
            |note: &lesson::SceneNote| note.asks() || (note.until.is_some() && self.can_play_note());
        !self.notes.is_answered && self.notes.current_step().is_some_and(has_offer)
    }

    /// Returns true if the open overlay pauses time.
    pub fn is_held(&self) -> bool {
        let Some(overlay) = &self.overlay else {
            return false;
        };
        match self.servers {
            // Real servers keep running, but an explanation stays at its moment.
            Servers::Live => overlay.explains(),
            Servers::Simulated | Servers::Recorded => overlay.pauses_time(),
        }
    }

    /// Returns true if the current task permits this kind of command, or if there is no task.
    pub fn permits(&self, kind: CommandKind) -> bool {
        self.permitted
            .as_ref()
            .is_none_or(|permitted| permitted.contains(&kind))
    }

    /// Returns the line of the story that is being explained, by index.
    pub fn explained(&self) -> Option<usize> {
        match &self.overlay {
            Some(Overlay::Why(why)) => Some(why.line),
            Some(Overlay::Because(because)) => match because.cause {
                Cause::Line(line) => Some(line),
                Cause::Untold(_) => None,
            },
            Some(_) | None => None,
        }
    }

    /// Returns the position of the cursor in the logs: an entry of the selected server, or
    /// `Some(None)` for the server itself. Returns `None` if there is no cursor.
    pub fn log_cursor(&self) -> Option<Option<LogIndex>> {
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
