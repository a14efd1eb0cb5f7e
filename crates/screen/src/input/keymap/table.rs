//! The contents of the key table.

mod course;
mod logs;
mod messages;
mod windows;

use std::sync::LazyLock;

use raft_consensus::types::NodeId;
use raft_play_files::lesson::CommandKind;
use raft_simulator::playground::{Command, Condition};

use super::{Bar, Binding, Effect, Key, Mode, Row};
use crate::cluster::speed::Speed;
use crate::cluster::story::TimeDirection;
use crate::input::key::KeyCode;
use crate::input::keymap::KeyGroup;
use crate::state::action::{Action, DialogKind, Exit, Verb};
use crate::state::frame::FrameInput;
use crate::state::opening::Opening;
use crate::state::view::Pace;

const ENTER: Key = Key::Named(KeyCode::Enter);
const ESC: Key = Key::Named(KeyCode::Esc);
const TAB: Key = Key::Named(KeyCode::Tab);
const UP: Key = Key::Named(KeyCode::Up);
const DOWN: Key = Key::Named(KeyCode::Down);
const HOME: Key = Key::Named(KeyCode::Home);
const END: Key = Key::Named(KeyCode::End);
const LEFT: Key = Key::Named(KeyCode::Left);
const RIGHT: Key = Key::Named(KeyCode::Right);
const F5: Key = Key::Named(KeyCode::F(5));
const PAGE_UP: Key = Key::Named(KeyCode::PageUp);
const PAGE_DOWN: Key = Key::Named(KeyCode::PageDown);

/// Returns the keys that work in every mode.
pub(super) fn global_bindings() -> &'static [Binding] {
    static BINDINGS: LazyLock<Vec<Binding>> = LazyLock::new(|| {
        vec![
            new_binding(&[Key::Ctrl('c')], Action::Leave(Exit::Interrupt), ""),
            new_binding(&[Key::Ctrl('z')], Action::Suspend, ""),
            new_binding(&[Key::Ctrl('l')], Action::Repaint, ""),
        ]
    });
    &BINDINGS
}

/// Returns all rows of the table.
pub(super) fn rows() -> &'static [Row] {
    static ROWS: LazyLock<Vec<Row>> = LazyLock::new(|| {
        let mut rows = Vec::new();
        rows.extend(time_rows());
        rows.extend(selection_rows());
        rows.extend(server_rows());
        rows.extend(timer_and_network_rows());
        rows.extend(view_rows());
        rows.extend(file_and_program_rows());
        rows.extend(windows::rows());
        rows.extend(messages::rows());
        rows.extend(course::rows());
        rows.extend(logs::rows());
        rows.extend(windows::palette_and_help_rows());
        rows
    });
    &ROWS
}

fn time_rows() -> Vec<Row> {
    let key_row = |label, description, keys, action, command| {
        main_row(KeyGroup::Time, label, description).bind(keys, action, command)
    };

    vec![
        key_row(
            "Space",
            "run or pause",
            &[Key::Char(' ')],
            Action::ToggleRun,
            "run",
        )
        .with_bar_hint(0, "Space", "pause", is_running)
        .with_bar_hint(0, "Space", "run", is_paused),
        key_row(
            "↓ j",
            "next row of the Story",
            &[DOWN, Key::Char('j')],
            Action::ToRow(TimeDirection::Forward),
            "next-row",
        )
        .with_bar_hint(9, "↑↓", "events", is_stepping_by_events)
        .with_bar_hint(9, "↑↓", "rows", is_stepping_by_rows),
        key_row(
            "↑ k",
            "previous row",
            &[UP, Key::Char('k')],
            Action::ToRow(TimeDirection::Back),
            "previous-row",
        ),
        key_row(".", "next event", &[Key::Char('.')], Action::NextLine, "next"),
        key_row(
            ",",
            "previous event",
            &[Key::Char(',')],
            Action::PreviousLine,
            "previous",
        ),
        key_row(
            ">",
            "next mark on the timeline",
            &[Key::Char('>')],
            Action::ToMark(TimeDirection::Forward),
            "next-mark",
        ),
        key_row(
            "<",
            "previous mark",
            &[Key::Char('<')],
            Action::ToMark(TimeDirection::Back),
            "previous-mark",
        ),
        key_row("Home", "go to the beginning", &[HOME], Action::Home, "home"),
        key_row("End", "go to the end", &[END], Action::End, "end"),
        key_row(
            "u",
            "undo your last action",
            &[Key::Char('u')],
            Action::Undo,
            "undo",
        )
        .with_bar_hint(3, "u", "undo", always_applies),
        key_row(
            "U",
            "redo the undone action",
            &[Key::Char('U')],
            Action::Redo,
            "redo",
        ),
        key_row("-", "slower", &[Key::Char('-')], Action::Slower, "slower").with_bar_hint(
            10,
            "-+",
            "speed",
            always_applies,
        ),
        key_row(
            "+",
            "faster",
            &[Key::Char('+'), Key::Char('=')],
            Action::Faster,
            "faster",
        ),
        key_row(
            "a",
            "choose the speed automatically",
            &[Key::Char('a')],
            Action::SetSpeed(Speed::Auto),
            "speed auto",
        ),
    ]
}

fn selection_rows() -> Vec<Row> {
    let key_row = |label, description, keys, action, command| {
        main_row(KeyGroup::Look, label, description).bind(keys, action, command)
    };

    vec![
        main_row(KeyGroup::Look, "1-9", "select a server").bind_digits(Action::Pick),
        key_row(
            "→",
            "select the next server",
            &[RIGHT],
            Action::PickNeighbour(TimeDirection::Forward),
            "next-node",
        ),
        key_row(
            "←",
            "select the previous server",
            &[LEFT],
            Action::PickNeighbour(TimeDirection::Back),
            "previous-node",
        ),
        key_row(
            "0",
            "select the leader",
            &[Key::Char('0')],
            Action::PickLeader,
            "leader",
        )
        .with_bar_hint(10, "0-9", "select", always_applies),
        key_row("Esc", "hide notes, or deselect", &[ESC], Action::Back, "")
            .with_real_server_help("Esc", "follow the leader")
            .with_bar_hint(0, "Esc", "all events", is_story_filtered)
            .with_bar_hint(0, "Esc", "all views", is_zoomed_without_filter),
    ]
}

/// Returns the keys that act on the selected server.
fn server_rows() -> Vec<Row> {
    let key_row = |label, description, keys, action, command| {
        main_row(KeyGroup::Node, label, description).bind(keys, action, command)
    };

    vec![
        key_row(
            "n",
            "write the next value",
            &[Key::Char('n')],
            Action::ProposeNext,
            "propose",
        )
        .with_bar_hint(1, "n", "write", may_propose),
        key_row(
            "N",
            "type a value to write",
            &[Key::Char('N')],
            Action::Ask(DialogKind::Propose),
            "type-proposal",
        ),
        key_row(
            "w",
            "start or stop a workload",
            &[Key::Char('w')],
            Action::ToggleWorkload,
            "workload",
        ),
        key_row(
            "c",
            "crash it",
            &[Key::Char('c')],
            Action::OnSelected(Verb::Crash),
            "crash",
        )
        .with_bar_hint(1, "c", "crash", may_crash),
        key_row(
            "C",
            "cut its power",
            &[Key::Char('C')],
            Action::OnSelected(Verb::CutPower),
            "cut-power",
        ),
        key_row(
            "f",
            "freeze it",
            &[Key::Char('f')],
            Action::OnSelected(Verb::Freeze),
            "freeze",
        ),
        key_row(
            "r",
            "restart or thaw it",
            &[Key::Char('r')],
            Action::OnSelected(Verb::Restart),
            "restart",
        )
        .with_bar_hint(1, "r", "thaw", may_thaw)
        .with_bar_hint(1, "r", "restart", may_restart),
        key_row(
            "g",
            "make its timer expire now",
            &[Key::Char('g')],
            Action::OnSelected(Verb::FireTimer),
            "fire-timer",
        )
        .with_bar_hint(8, "g", "timer", may_fire_timer),
    ]
}

fn timer_and_network_rows() -> Vec<Row> {
    let timer_row = |label, description, keys, cluster_command, command| {
        main_row(KeyGroup::Timers, label, description).bind(keys, Action::Do(cluster_command), command)
    };
    let key_row = |label, description, keys, action, command| {
        main_row(KeyGroup::Network, label, description).bind(keys, action, command)
    };
    let ask_for_link = |one_way| Action::Ask(DialogKind::Link { one_way });

    vec![
        timer_row(
            "t",
            "expire all timers at once",
            &[Key::Char('t')],
            Command::TieTimers(Vec::new()),
            "tie-timers",
        ),
        timer_row(
            "T",
            "spread the timers evenly",
            &[Key::Char('T')],
            Command::SpreadTimers,
            "spread-timers",
        ),
        key_row(
            "p",
            "choose a partition",
            &[Key::Char('p')],
            Action::Ask(DialogKind::Partition),
            "partition",
        )
        .with_bar_hint(1, "p", "partition", may_partition),
        key_row(
            "h",
            "heal the network",
            &[Key::Char('h')],
            Action::Do(Command::Heal),
            "heal",
        )
        .with_bar_hint(1, "h", "heal", may_heal),
        key_row(
            "x",
            "cut or restore a link",
            &[Key::Char('x')],
            ask_for_link(false),
            "cut",
        ),
        key_row(
            "X",
            "cut a link in one direction",
            &[Key::Char('X')],
            ask_for_link(true),
            "cut-one-way",
        ),
        key_row(
            "l",
            "show a table of all links",
            &[Key::Char('l')],
            Action::Ask(DialogKind::Links),
            "links",
        ),
        key_row(
            "L",
            "adjust delay and loss",
            &[Key::Char('L')],
            Action::Ask(DialogKind::Sliders),
            "sliders",
        ),
        key_row(
            "m",
            "list the messages",
            &[Key::Char('m')],
            Action::Ask(DialogKind::Messages),
            "messages",
        )
        .with_bar_hint(0, "m", "choose event", is_in_manual_mode),
        key_row(
            "M",
            "choose each event by hand",
            &[Key::Char('M')],
            Action::ToggleManual,
            "manual",
        )
        .with_bar_hint(0, "M", "end manual mode", is_in_manual_mode),
    ]
}

fn view_rows() -> Vec<Row> {
    let key_row = |label, description, keys, action, command| {
        main_row(KeyGroup::Look, label, description).bind(keys, action, command)
    };

    vec![
        key_row("Enter", "why did this happen?", &[ENTER], Action::Why, "why"),
        key_row(
            "e",
            "explain or edit an entry",
            &[Key::Char('e')],
            Action::Ask(DialogKind::Point),
            "point",
        ),
        key_row(
            "Tab",
            "next tab: details, disk, …",
            &[TAB],
            Action::NextTab,
            "tab",
        )
        .with_real_server_help("Tab", "next tab"),
        key_row(
            "z",
            "enlarge one pane, or the next",
            &[Key::Char('z')],
            Action::CycleZoom,
            "zoom",
        ),
        key_row(
            "/",
            "filter the Story",
            &[Key::Char('/')],
            Action::Ask(DialogKind::Filter),
            "filter",
        ),
        key_row(
            "i",
            "show the fields of Figure 2",
            &[Key::Char('i')],
            Action::ToggleFields,
            "fields",
        )
        .with_bar_hint(0, "i", "logs", is_showing_figure_2_fields),
        key_row(
            "[",
            "unfold the logs, scroll back",
            &[Key::Char('[')],
            Action::Scroll(TimeDirection::Back),
            "scroll back",
        ),
        key_row(
            "]",
            "scroll forward",
            &[Key::Char(']')],
            Action::Scroll(TimeDirection::Forward),
            "scroll on",
        ),
        key_row(
            "PgDn",
            "next note",
            &[PAGE_DOWN],
            Action::TurnNotes(TimeDirection::Forward),
            "notes on",
        )
        .with_bar_hint(0, "PgDn", "next", is_presenting_notes),
        key_row(
            "PgUp",
            "previous note",
            &[PAGE_UP],
            Action::TurnNotes(TimeDirection::Back),
            "notes back",
        ),
        key_row(
            "F5",
            "presenter mode",
            &[F5],
            Action::TogglePresenter,
            "presenter",
        )
        .with_bar_hint(0, "F5", "exit", is_presenting),
    ]
}

fn file_and_program_rows() -> Vec<Row> {
    let key_row = |label, description, keys, action, command| {
        main_row(KeyGroup::Rest, label, description).bind(keys, action, command)
    };

    vec![
        key_row(
            "b",
            "break a rule",
            &[Key::Char('b')],
            Action::Ask(DialogKind::Palette("break ")),
            "break",
        ),
        key_row(
            "s",
            "save",
            &[Key::Char('s')],
            Action::Ask(DialogKind::Save),
            "save",
        )
        .with_real_server_help("s", "save the recording")
        .with_bar_hint(2, "s", "save", always_applies),
        key_row(
            "o",
            "open a scene or a save",
            &[Key::Char('o')],
            Action::Ask(DialogKind::Open),
            "open",
        )
        .with_bar_hint(7, "o", "open", always_applies),
        key_row(
            "G",
            "show your homework task",
            &[Key::Char('G')],
            Action::Grade,
            "grade",
        ),
        key_row(
            "y",
            "copy a share code",
            &[Key::Char('y')],
            Action::Share(None),
            "share",
        ),
        key_row(
            "H",
            "open the course",
            &[Key::Char('H')],
            Action::Open(Opening::Course(None)),
            "learn",
        ),
        key_row(
            "q",
            "quit (saved as `last`)",
            &[Key::Char('q')],
            Action::Leave(Exit::Quit),
            "quit",
        )
        .with_real_server_help("q", "quit")
        .with_bar_hint(0, "q", "quit", always_applies),
        key_row(
            ":",
            "type a command",
            &[Key::Char(':')],
            Action::Ask(DialogKind::Palette("")),
            "palette",
        )
        .with_bar_hint(5, ":", "type", always_applies),
        key_row(
            "?",
            "list the keys",
            &[Key::Char('?')],
            Action::Help(None),
            "help",
        )
        .with_bar_hint(0, "?", "help", always_applies),
    ]
}

/// Converts a typed digit, which arrives as a server ID, to a number such as that of a question.
fn digit_to_number(digit: NodeId) -> usize {
    usize::try_from(digit.number()).unwrap_or(usize::MAX)
}

/// `command` is the palette command with the same effect, or empty if there is none.
fn new_binding(keys: &'static [Key], action: Action, command: &'static str) -> Binding {
    Binding {
        keys,
        effect: Effect::Does(action),
        words: command,
    }
}

/// Returns a row for the main screen, without bindings or key bar hints.
fn main_row(group: KeyGroup, label: &'static str, description: &'static str) -> Row {
    Row {
        mode: Mode::Main,
        group,
        bindings: Vec::new(),
        keys: label,
        what: description,
        real: None,
        bars: Vec::new(),
    }
}

/// Returns a row for `mode`, without bindings. Its key bar hint has the highest priority.
fn mode_row(mode: Mode, label: &'static str, description: &'static str) -> Row {
    let row = Row {
        mode,
        ..main_row(KeyGroup::Rest, label, description)
    };
    row.with_bar_hint(0, label, description, always_applies)
}

/// Makes the row's hints the first that the key bar drops when it runs out of room.
fn with_lowest_priority(mut row: Row) -> Row {
    const LOWEST_PRIORITY: u8 = 9;

    for bar in &mut row.bars {
        bar.rank = LOWEST_PRIORITY;
    }
    row
}

/// Returns a row with the keys that select the previous and the next line. They are the same as on
/// the main screen.
fn up_down_row(mode: Mode, description: &'static str) -> Row {
    mode_row(mode, "↑↓", description)
        .bind(
            &[UP, Key::Char('k'), Key::Char(',')],
            Action::Choose(TimeDirection::Back),
            "",
        )
        .bind(
            &[DOWN, Key::Char('j'), Key::Char('.')],
            Action::Choose(TimeDirection::Forward),
            "",
        )
}

impl Row {
    /// Binds `keys` to `action`. `command` is the palette command with the same effect, or empty.
    fn bind(mut self, keys: &'static [Key], action: Action, command: &'static str) -> Self {
        self.bindings.push(new_binding(keys, action, command));
        self
    }

    /// Sets the text for the manual, where there is more room than in the key bar.
    fn with_description(mut self, description: &'static str) -> Self {
        self.what = description;
        self
    }

    /// Sets the text for real servers, if some of the keys do not work with them.
    fn with_real_server_help(mut self, label: &'static str, description: &'static str) -> Self {
        self.real = Some((label, description));
        self
    }

    /// Binds the digits 1 to 9. `action` receives the typed digit as a server ID.
    fn bind_digits(mut self, action: fn(NodeId) -> Action) -> Self {
        self.bindings.push(Binding {
            keys: &[Key::Digit],
            effect: Effect::WithNode(action),
            words: "",
        });
        self
    }

    /// Adds a key bar hint that is useful while `applies` is true. Rank 0 is the highest priority.
    fn with_bar_hint(
        mut self,
        rank: u8,
        label: &'static str,
        description: &'static str,
        applies: fn(&FrameInput<'_>) -> bool,
    ) -> Self {
        self.bars.push(Bar {
            keys: label,
            what: description,
            rank,
            applies,
        });
        self
    }
}

fn is_story_filtered(input: &FrameInput<'_>) -> bool {
    input.story.filter().is_some()
}

fn is_stepping_by_events(input: &FrameInput<'_>) -> bool {
    !input.steps_by_rows()
}

fn is_stepping_by_rows(input: &FrameInput<'_>) -> bool {
    input.steps_by_rows()
}

fn is_zoomed_without_filter(input: &FrameInput<'_>) -> bool {
    input.view.zoom.is_some() && !is_story_filtered(input)
}

fn is_presenting_notes(input: &FrameInput<'_>) -> bool {
    input.view.presents && !input.view.notes.steps.is_empty()
}

fn is_presenting(input: &FrameInput<'_>) -> bool {
    input.view.presents
}

fn is_showing_figure_2_fields(input: &FrameInput<'_>) -> bool {
    input.view.shows_fields
}

fn is_in_manual_mode(input: &FrameInput<'_>) -> bool {
    input.cluster.settings.manual
}

fn always_applies(_: &FrameInput<'_>) -> bool {
    true
}

/// True if time is stopped, other than by manual mode.
fn is_paused(input: &FrameInput<'_>) -> bool {
    !is_running(input) && !is_in_manual_mode(input)
}

fn is_running(input: &FrameInput<'_>) -> bool {
    input.view.pace == Pace::Running
}

fn is_selected_server_in(input: &FrameInput<'_>, condition: Condition) -> bool {
    let selected_id = input.view.selected(input.cluster);
    let selected_node = selected_id.and_then(|id| input.cluster.node(id));
    selected_node.is_some_and(|node| node.condition == condition)
}

fn may_crash(input: &FrameInput<'_>) -> bool {
    is_selected_server_in(input, Condition::Up) && input.view.permits(CommandKind::Crash)
}

fn may_fire_timer(input: &FrameInput<'_>) -> bool {
    is_selected_server_in(input, Condition::Up) && input.view.permits(CommandKind::Time)
}

fn may_restart(input: &FrameInput<'_>) -> bool {
    is_last_stopped_server_in(input, Condition::Down) && input.view.permits(CommandKind::Restart)
}

fn may_thaw(input: &FrameInput<'_>) -> bool {
    is_last_stopped_server_in(input, Condition::Frozen) && input.view.permits(CommandKind::Thaw)
}

/// True if the server that `r` would restart or thaw is in this condition.
fn is_last_stopped_server_in(input: &FrameInput<'_>, condition: Condition) -> bool {
    let stopped_node = input.view.stopped_last.and_then(|id| input.cluster.node(id));
    stopped_node.is_some_and(|node| node.condition == condition)
}

fn may_propose(input: &FrameInput<'_>) -> bool {
    let has_leader = !input.cluster.leaders().is_empty();
    has_leader && input.view.permits(CommandKind::Propose)
}

fn may_partition(input: &FrameInput<'_>) -> bool {
    input.view.permits(CommandKind::Partition)
}

fn may_heal(input: &FrameInput<'_>) -> bool {
    let has_cut_links = !input.cluster.cut.is_empty();
    has_cut_links && input.view.permits(CommandKind::Heal)
}
