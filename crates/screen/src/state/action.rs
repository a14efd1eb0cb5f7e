//! User actions. Keys, the palette, the mouse and tests all produce them.

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::language::WaitCommand;
use raft_play_files::teaching::slides::SlideAddress;
use raft_simulator::playground::{Command, Condition, MessageId, NodeView};
use tui_input::InputRequest;

use super::course::Learn;
use super::explanation::Explainable;
use super::opening::Opening;
use super::view::{Motion, Pane, Tab, ThemeName};
use crate::cluster::speed::Speed;
use crate::cluster::story::TimeDirection;

/// A user action. A host passes it to [`App::update`](crate::app::App::update).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Pauses or resumes time.
    ToggleRun,
    /// Resumes time.
    Run,
    /// Pauses time.
    Pause,
    /// Runs until the next line of the story.
    NextLine,
    /// Goes back to the previous line of the story.
    PreviousLine,
    /// Goes to the next or the previous row of the Story.
    ToRow(TimeDirection),
    /// Lets time run for a while, or until a condition is met.
    Wait(WaitCommand),
    /// Goes to the next or the previous mark on the timeline.
    ToMark(TimeDirection),
    /// Goes to the beginning of the run.
    Home,
    /// Goes to the end of the known run.
    End,
    /// Goes to a time.
    GoTo(VirtualTime),
    /// Goes to the bookmark with this name.
    GoToBookmark(String),
    /// Bookmarks the current moment under this name.
    Bookmark(String),
    /// Undoes the last command.
    Undo,
    /// Redoes the last undone command.
    Redo,
    /// Returns from a search result, the run of an answer, or a cluster during a lecture.
    EndExcursion,
    /// Switches to another branch.
    Branch(String),
    /// Shows another branch next to the current one, at the same time.
    Compare(String),
    /// Selects the next slower speed.
    Slower,
    /// Selects the next faster speed.
    Faster,
    /// Sets the speed.
    SetSpeed(Speed),
    /// Selects a server.
    Pick(NodeId),
    /// Selects the next or the previous server.
    PickNeighbour(TimeDirection),
    /// Selects the leader. If it is selected already and there are several leaders, selects the
    /// next one.
    PickLeader,
    /// Selects the current leader, and each later leader when it takes over.
    FollowLeader,
    /// Closes the overlay. If none is open, undoes the last view change, see `App::handle_escape`.
    Back,
    /// Acts on the selected server.
    OnSelected(Verb),
    /// Executes a command.
    Do(Command),
    /// Executes commands at the same moment. A task allows all of them, or none.
    DoAll(Vec<Command>),
    /// Ends all faults, restores all links, and starts all servers.
    EndFaults,
    /// Proposes `x=1`, then `x=2`, and so on.
    ProposeNext,
    /// Starts or stops the simulated clients, at the default rate.
    ToggleWorkload,
    /// Proposes a command for the state machine.
    Propose {
        /// The server that gets the proposal. `None` means the selected server if it leads, else
        /// the leader.
        to: Option<NodeId>,
        /// The text of the command.
        command: String,
    },
    /// Parses and runs a line of the palette. It comes from a user's key binding, a search result or the page.
    Words(String),
    /// Opens a prompt or a dialog.
    Ask(DialogKind),
    /// Explains the newest line of the story.
    Why,
    /// Explains this line of the story.
    WhyLine(usize),
    /// Explains the state of something on the screen.
    WhyOf(Explainable),
    /// Explains the selected row of the message list, or the selected entry in the logs.
    WhyChosen,
    /// Opens the help, with the results of this search if there is one.
    Help(Option<String>),
    /// Shows the next or the previous note.
    TurnNotes(TimeDirection),
    /// Goes to this slide of a lecture.
    GoToSlide(SlideAddress),
    /// Adds a slide with this text at the current moment.
    AddSlide(String),
    /// Deletes the slide that was added last.
    DeleteSlide,
    /// Acts in the course, or begins a drill.
    Learn(Learn),
    /// Changes the logs at the cursor.
    EditLogs(LogEdit),
    /// Asks whether an outcome is still possible. The text can use the names that a lecturer gave the servers.
    Possible(String),
    /// Asks whether this outcome is possible for the entry or the server at the cursor.
    PossibleHere(Outcome),
    /// Shows or hides the notes.
    ShowNotes(bool),
    /// Scrolls the disk records if they are visible, else the logs.
    Scroll(TimeDirection),
    /// Zooms one pane after another, then shows all panes again.
    CycleZoom,
    /// Switches the large layout for lecture halls on or off.
    TogglePresenter,
    /// Switches between the logs and the servers' state with the paper's field names.
    ToggleFields,
    /// Zooms this pane. `None` shows all panes.
    Zoom(Option<Pane>),
    /// Filters the story. An empty text shows all lines.
    Filter(String),
    /// Acts on the selected row of the message list.
    OnMessage(MessageVerb),
    /// Limits the message list to this server. If it is limited already, shows all rows again.
    ListOnly(NodeId),
    /// Hides or shows heartbeats in the message list.
    FoldMessages,
    /// Switches manual mode on or off. In manual mode the user chooses each event.
    ToggleManual,
    /// Shows the next tab of the inspector. If the screen has no room for the inspector, zooms it.
    NextTab,
    /// Shows this tab of the inspector. If the screen has no room for the inspector, zooms it.
    ShowTab(Tab),
    /// Moves the selected slider to its next or previous position.
    MoveSlider(TimeDirection),
    /// Selects a neighbouring link in the table of links.
    MoveLink(Direction),
    /// Moves the cursor in the logs.
    MoveLogCursor(Reach),
    /// Acts on the selected link.
    OnLink(LinkVerb),
    /// Sets how messages are animated.
    SetMotion(Motion),
    /// Sets the colour theme.
    SetTheme(ThemeName),
    /// Saves the cluster under a name.
    Save(String),
    /// Replaces the cluster, e.g. with a save, a lecture or the course.
    Open(Opening),
    /// Begins the run again with this seed.
    Reseed(u64),
    /// Begins the run again. If the value is true, the servers follow plain Figure 2.
    Figure2(bool),
    /// Prints the cluster as JSON.
    Report,
    /// Writes all commands so far to a file.
    Script(String),
    /// Creates a share code for the run, in the clipboard or in a file.
    Share(Option<String>),
    /// Writes a space-time diagram to a file.
    Lamport {
        /// The name of the file.
        file: String,
        /// Start and end of the diagram. `None` means the most recent part of the run.
        stretch: Option<(VirtualTime, VirtualTime)>,
    },
    /// Records a part of the run as an animated image or a terminal recording.
    Record {
        /// The name of the file.
        file: String,
        /// Start and end of the recording.
        stretch: (VirtualTime, VirtualTime),
        /// True if only the lines of the Story are recorded, without waiting and heartbeats.
        steps: bool,
    },
    /// Shows the user's progress in the current task.
    Grade,
    /// Answers a question of the current task. Questions are numbered from 1.
    Answer(usize, String),
    /// Opens the prompt for the answer to a question of the current task, from 1.
    EditAnswer(usize),
    /// Sets the student's name. The current task begins again, in the variant for this name.
    Student(String),
    /// Writes the solution of the current task to its file.
    HandIn,
    /// Exports the screen to an image file.
    Export(String),
    /// Confirms the open overlay.
    Confirm,
    /// Moves the selection in the overlay to the next or the previous row.
    Choose(TimeDirection),
    /// Completes the typed line with the highlighted candidate.
    Complete,
    /// Edits the typed line.
    Edit(InputRequest),
    /// Pastes text into the typed line.
    Paste(String),
    /// Moves a server into the current group of the partition draft.
    MoveIntoGroup(NodeId),
    /// Adds a group to the partition draft.
    NewGroup,
    /// Selects the other end of the link.
    LinkTo(NodeId),
    /// Presses the mouse button.
    Press(Place),
    /// Releases the mouse button.
    Release(Place),
    /// Moves the mouse with the button down.
    Drag(Place),
    /// Turns the mouse wheel.
    Wheel(Place, TimeDirection),
    /// Reports a key that has no function.
    Unbound(String),
    /// Repaints the whole screen, because another program may have written to the terminal.
    Repaint,
    /// Changes the size of the screen.
    Resize(Size),
    /// Exits the program.
    Leave(Exit),
    /// Suspends the program until the shell resumes it.
    Suspend,
}

impl Action {
    /// Returns a [`Save`](Self::Save) action.
    pub fn save(name: &str) -> Self {
        Self::Save(name.to_owned())
    }

    /// Returns the action that opens a save, a task or a lecture by its name.
    pub fn open(name: &str) -> Self {
        Self::Open(Opening::Name(name.to_owned()))
    }

    /// Returns a [`Script`](Self::Script) action.
    pub fn script(file: &str) -> Self {
        Self::Script(file.to_owned())
    }

    /// Returns an [`Export`](Self::Export) action.
    pub fn export(file: &str) -> Self {
        Self::Export(file.to_owned())
    }
}

/// A typed line and its meaning.
#[derive(Clone, Debug)]
pub(crate) struct TypedLine {
    pub(crate) text: String,
    /// The main name of its command, e.g. `crash` for `kill 2`. `None` if only a key has that name.
    pub(crate) verb: Option<&'static str>,
    pub(crate) action: Action,
}

/// A change at the cursor in the logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogEdit {
    /// Raises or lowers the term of the entry, or the current term of the server.
    Term(TimeDirection),
    /// Appends an entry.
    Append,
    /// Deletes the entry and all after it.
    Delete,
    /// Sets the commit index to the entry, or to 0 at the server.
    Commit,
}

/// An outcome for the entry or the server at the cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The server leads next.
    Leads,
    /// The entry is lost.
    Lost,
    /// The entry is committed.
    Committed,
}

/// A key's action on a server. Typed commands such as `:crash 2` don't use it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    /// Kills the process.
    Crash,
    /// Cuts the power: writes that are not synced are lost.
    CutPower,
    /// Freezes the process.
    Freeze,
    /// Restarts a stopped server, or resumes a frozen one.
    Restart,
    /// Fires the election or heartbeat timer now.
    FireTimer,
}

/// An action on a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageVerb {
    /// Drops the message.
    Drop,
    /// Holds the message back.
    Hold,
    /// Releases a held message.
    Release,
    /// Delivers the message now.
    Deliver,
    /// Sends a copy of the message.
    Duplicate,
}

impl MessageVerb {
    /// Returns the simulator command that applies this action to `message`.
    pub fn command(self, message: MessageId) -> Command {
        match self {
            Self::Drop => Command::Drop(message),
            Self::Hold => Command::Hold(message),
            Self::Release => Command::Release(message),
            Self::Deliver => Command::Deliver(message),
            Self::Duplicate => Command::Duplicate(message),
        }
    }
}

/// A direction in a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// One row up.
    Up,
    /// One row down.
    Down,
    /// One column to the left.
    Left,
    /// One column to the right.
    Right,
}

/// A movement of the cursor in the logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// To the next cell in this direction.
    Cell(Direction),
    /// To the server itself.
    Node,
    /// To the last entry of the server.
    Last,
}

/// An action on the selected link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkVerb {
    /// Cuts or restores the link in one direction.
    Cut,
    /// Cuts or restores the link in both directions.
    CutBothWays,
    /// Doubles the latency.
    Slower,
    /// Halves the latency.
    Quicker,
    /// Raises the loss rate by 10 percentage points.
    MoreLoss,
    /// Lowers the loss rate by 10 percentage points.
    LessLoss,
}

/// A prompt or a dialog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DialogKind {
    /// The palette, with this text typed already.
    Palette(&'static str),
    /// The prompt for a value to propose.
    Propose,
    /// The prompt for a story filter.
    Filter,
    /// The dialog for a partition that cuts the selected server off.
    Partition,
    /// The same dialog, with the current groups.
    Groups,
    /// The prompt for the other end of a link to cut or restore.
    Link {
        /// True if only one direction is affected.
        one_way: bool,
    },
    /// The list of messages in flight.
    Messages,
    /// The table of links.
    Links,
    /// The sliders for the network and the timers.
    Sliders,
    /// The cursor in the logs, which selects an entry or a server to explain.
    Point,
    /// The prompt for the name of a save.
    Save,
    /// The dialog that opens a save.
    Open,
}

/// A cell of the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    /// Column, from 0.
    pub column: u16,
    /// Row, from 0.
    pub row: u16,
}

/// Size of the screen, in cells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    /// Number of columns.
    pub width: u16,
    /// Number of rows.
    pub height: u16,
}

/// Why the program exits. In every case, it first saves the cluster as `last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// The user quit.
    Quit,
    /// Ctrl-C or SIGINT.
    Interrupt,
    /// SIGTERM.
    Terminate,
    /// SIGHUP: the terminal was closed.
    HangUp,
}

impl Exit {
    /// Returns the exit code: 0, or 128 plus the number of the signal, as in shells.
    pub const fn code(self) -> u8 {
        match self {
            Self::Quit => 0,
            Self::HangUp => 129,
            Self::Interrupt => 130,
            Self::Terminate => 143,
        }
    }
}

impl Verb {
    /// Returns the simulator command that applies this action to `node`. `Restart` thaws a server
    /// that is frozen.
    pub fn command(self, node: &NodeView) -> Command {
        match self {
            Self::Crash => Command::Crash(node.id),
            Self::CutPower => Command::CutPower(node.id),
            Self::Freeze => Command::Freeze(node.id),
            Self::Restart if node.condition == Condition::Frozen => Command::Thaw(node.id),
            Self::Restart => Command::Restart(node.id),
            Self::FireTimer => Command::FireTimer(node.id),
        }
    }
}
