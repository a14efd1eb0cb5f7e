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
use crate::cluster::story::Step;
use crate::input::key::KeyCode;
use crate::input::keymap::KeyGroup;
use crate::state::action::{Action, Exit, Question, Verb};
use crate::state::course::Learn;
use crate::state::view::{Pace, PaneInput};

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
pub(super) fn everywhere() -> &'static [Binding] {
    static EVERYWHERE: LazyLock<Vec<Binding>> = LazyLock::new(|| {
        vec![
            does(&[Key::Ctrl('c')], Action::Leave(Exit::Interrupt), ""),
            does(&[Key::Ctrl('z')], Action::Suspend, ""),
            does(&[Key::Ctrl('l')], Action::Repaint, ""),
        ]
    });
    &EVERYWHERE
}

/// Returns all rows of the table.
pub(super) fn rows() -> &'static [Row] {
    static ROWS: LazyLock<Vec<Row>> = LazyLock::new(|| {
        let mut rows = Vec::new();
        rows.extend(time());
        rows.extend(pick());
        rows.extend(node());
        rows.extend(timers_and_network());
        rows.extend(look());
        rows.extend(rest());
        rows.extend(windows::rows());
        rows.extend(messages::rows());
        rows.extend(course::rows());
        rows.extend(logs::rows());
        rows.extend(windows::ways_out());
        rows
    });
    &ROWS
}

fn time() -> Vec<Row> {
    let key = |name, what, keys, action, words| row(KeyGroup::Time, name, what).key(keys, action, words);
    vec![
        key(
            "Space",
            "run or pause",
            &[Key::Char(' ')],
            Action::ToggleRun,
            "run",
        )
        .bar(0, "Space", "pause", runs)
        .bar(0, "Space", "run", stands),
        key(
            "↓ j",
            "next row of the Story",
            &[DOWN, Key::Char('j')],
            words_of("next-row"),
            "next-row",
        )
        .bar(5, "↑↓", "events", steps_by_events)
        .bar(5, "↑↓", "rows", steps_by_rows),
        key(
            "↑ k",
            "previous row",
            &[UP, Key::Char('k')],
            words_of("previous-row"),
            "previous-row",
        ),
        key(".", "next event", &[Key::Char('.')], Action::NextLine, "next"),
        key(
            ",",
            "previous event",
            &[Key::Char(',')],
            Action::PreviousLine,
            "previous",
        ),
        key(
            ">",
            "next mark on the timeline",
            &[Key::Char('>')],
            Action::ToMark(Step::Forward),
            "next-mark",
        ),
        key(
            "<",
            "previous mark",
            &[Key::Char('<')],
            Action::ToMark(Step::Back),
            "previous-mark",
        ),
        key("Home", "go to the beginning", &[HOME], Action::Home, "home"),
        key("End", "go to the end", &[END], Action::End, "end"),
        key(
            "u",
            "undo your last action",
            &[Key::Char('u')],
            Action::Undo,
            "undo",
        )
        .bar(3, "u", "undo", always),
        key(
            "U",
            "redo the undone action",
            &[Key::Char('U')],
            Action::Redo,
            "redo",
        ),
        key("-", "slower", &[Key::Char('-')], Action::Slower, "slower").bar(7, "-+", "speed", always),
        key(
            "+",
            "faster",
            &[Key::Char('+'), Key::Char('=')],
            Action::Faster,
            "faster",
        ),
        key(
            "a",
            "choose the speed automatically",
            &[Key::Char('a')],
            Action::SetSpeed(Speed::Auto),
            "speed auto",
        ),
    ]
}

fn pick() -> Vec<Row> {
    let key = |name, what, keys, action, words| row(KeyGroup::Look, name, what).key(keys, action, words);
    vec![
        row(KeyGroup::Look, "1-9", "select a server").node(Action::Pick),
        key(
            "→",
            "select the next server",
            &[RIGHT],
            Action::PickNeighbour(Step::Forward),
            "next-node",
        ),
        key(
            "←",
            "select the previous server",
            &[LEFT],
            Action::PickNeighbour(Step::Back),
            "previous-node",
        ),
        key(
            "0",
            "select the leader",
            &[Key::Char('0')],
            Action::PickLeader,
            "leader",
        )
        .bar(7, "0-9", "select", always),
        key("Esc", "hide notes, or deselect", &[ESC], Action::Back, "")
            .real("Esc", "follow the leader")
            .bar(0, "Esc", "all events", is_filtered)
            .bar(0, "Esc", "all views", is_zoomed),
    ]
}

fn node() -> Vec<Row> {
    let key = |name, what, keys, action, words| row(KeyGroup::Node, name, what).key(keys, action, words);
    let on = Action::OnSelected;
    vec![
        key(
            "n",
            "write the next value",
            &[Key::Char('n')],
            Action::ProposeNext,
            "propose",
        )
        .bar(1, "n", "write", may_propose),
        key(
            "N",
            "type a value to write",
            &[Key::Char('N')],
            Action::Ask(Question::Propose),
            "type-proposal",
        ),
        key(
            "w",
            "start or stop a workload",
            &[Key::Char('w')],
            Action::ToggleWorkload,
            "workload",
        ),
        key("c", "crash it", &[Key::Char('c')], on(Verb::Crash), "crash").bar(1, "c", "crash", may_crash),
        key(
            "C",
            "cut its power",
            &[Key::Char('C')],
            on(Verb::CutPower),
            "cut-power",
        ),
        key("f", "freeze it", &[Key::Char('f')], on(Verb::Freeze), "freeze"),
        key(
            "r",
            "restart or thaw it",
            &[Key::Char('r')],
            on(Verb::Restart),
            "restart",
        )
        .bar(1, "r", "thaw", may_thaw)
        .bar(1, "r", "restart", may_restart),
        key(
            "g",
            "make its timer expire now",
            &[Key::Char('g')],
            on(Verb::FireTimer),
            "fire-timer",
        )
        .bar(4, "g", "timer", may_time_out),
    ]
}

fn timers_and_network() -> Vec<Row> {
    let timers = |name, what, keys, command, words| {
        row(KeyGroup::Timers, name, what).key(keys, Action::Do(command), words)
    };
    let key = |name, what, keys, action, words| row(KeyGroup::Network, name, what).key(keys, action, words);
    let link = |one_way| Action::Ask(Question::Link { one_way });
    vec![
        timers(
            "t",
            "expire all timers at once",
            &[Key::Char('t')],
            Command::TieTimers(Vec::new()),
            "tie-timers",
        ),
        timers(
            "T",
            "spread the timers evenly",
            &[Key::Char('T')],
            Command::SpreadTimers,
            "spread-timers",
        ),
        key(
            "p",
            "choose a partition",
            &[Key::Char('p')],
            Action::Ask(Question::Partition),
            "partition",
        )
        .bar(1, "p", "partition", may_part),
        key(
            "h",
            "heal the network",
            &[Key::Char('h')],
            Action::Do(Command::Heal),
            "heal",
        )
        .bar(1, "h", "heal", may_heal),
        key(
            "x",
            "cut or restore a link",
            &[Key::Char('x')],
            link(false),
            "cut",
        ),
        key(
            "X",
            "cut a link in one direction",
            &[Key::Char('X')],
            link(true),
            "cut-one-way",
        ),
        key(
            "l",
            "show a table of all links",
            &[Key::Char('l')],
            Action::Ask(Question::Links),
            "links",
        ),
        key(
            "L",
            "adjust delay and loss",
            &[Key::Char('L')],
            Action::Ask(Question::Sliders),
            "sliders",
        ),
        key(
            "m",
            "list the messages",
            &[Key::Char('m')],
            Action::Ask(Question::Messages),
            "messages",
        )
        .bar(0, "m", "choose event", is_manual),
        key(
            "M",
            "choose each event by hand",
            &[Key::Char('M')],
            Action::ToggleManual,
            "manual",
        )
        .bar(0, "M", "end manual mode", is_manual),
    ]
}

fn look() -> Vec<Row> {
    let key = |name, what, keys, action, words| row(KeyGroup::Look, name, what).key(keys, action, words);
    vec![
        key("Enter", "why did this happen?", &[ENTER], Action::Why, "why"),
        key(
            "e",
            "explain or edit an entry",
            &[Key::Char('e')],
            Action::Ask(Question::Point),
            "point",
        ),
        key(
            "Tab",
            "next tab: details, disk, …",
            &[TAB],
            Action::NextTab,
            "tab",
        )
        .real("Tab", "next tab"),
        key(
            "z",
            "enlarge one pane, or the next",
            &[Key::Char('z')],
            Action::CycleZoom,
            "zoom",
        ),
        key(
            "/",
            "filter the Story",
            &[Key::Char('/')],
            Action::Ask(Question::Filter),
            "filter",
        ),
        key(
            "i",
            "show the fields of Figure 2",
            &[Key::Char('i')],
            Action::ToggleFields,
            "fields",
        )
        .bar(0, "i", "logs", shows_fields),
        key(
            "[",
            "unfold the logs, scroll back",
            &[Key::Char('[')],
            Action::Scroll(Step::Back),
            "scroll back",
        ),
        key(
            "]",
            "scroll forward",
            &[Key::Char(']')],
            Action::Scroll(Step::Forward),
            "scroll on",
        ),
        key(
            "PgDn",
            "next note",
            &[PAGE_DOWN],
            Action::TurnNotes(Step::Forward),
            "notes on",
        )
        .bar(0, "PgDn", "next", presents_notes),
        key(
            "PgUp",
            "previous note",
            &[PAGE_UP],
            Action::TurnNotes(Step::Back),
            "notes back",
        ),
        key(
            "F5",
            "presenter mode",
            &[F5],
            Action::TogglePresenter,
            "presenter",
        )
        .bar(0, "F5", "exit", presents),
    ]
}

fn rest() -> Vec<Row> {
    let key = |name, what, keys, action, words| row(KeyGroup::Rest, name, what).key(keys, action, words);
    vec![
        key(
            "b",
            "break a rule",
            &[Key::Char('b')],
            Action::Ask(Question::Palette("break ")),
            "break",
        ),
        key(
            "s",
            "save",
            &[Key::Char('s')],
            Action::Ask(Question::Save),
            "save",
        )
        .real("s", "save the recording")
        .bar(2, "s", "save", always),
        key(
            "o",
            "open a scene or a save",
            &[Key::Char('o')],
            Action::Ask(Question::Open),
            "open",
        )
        .bar(3, "o", "open", always),
        key(
            "G",
            "show your homework task",
            &[Key::Char('G')],
            Action::Grade,
            "grade",
        ),
        key(
            "y",
            "copy a share code",
            &[Key::Char('y')],
            Action::Share(None),
            "share",
        ),
        key(
            "H",
            "open the course",
            &[Key::Char('H')],
            Action::Learn(Learn::Begin(None)),
            "learn",
        ),
        key(
            "q",
            "quit (saved as `last`)",
            &[Key::Char('q')],
            Action::Leave(Exit::Quit),
            "quit",
        )
        .real("q", "quit")
        .bar(0, "q", "quit", always),
        key(
            ":",
            "type a command",
            &[Key::Char(':')],
            Action::Ask(Question::Palette("")),
            "palette",
        )
        .bar(0, ":", "type", always),
        key("?", "list the keys", &[Key::Char('?')], Action::Help, "help").bar(0, "?", "help", always),
    ]
}

/// Returns the typed digit, in modes in which it does not mean a server.
fn number_of(digit: NodeId) -> usize {
    usize::try_from(digit.number()).unwrap_or(usize::MAX)
}

/// Returns the action for a typed command that no released action can name.
fn words_of(command: &str) -> Action {
    Action::Words(command.to_owned())
}

fn does(keys: &'static [Key], action: Action, words: &'static str) -> Binding {
    Binding {
        keys,
        effect: Effect::Does(action),
        words,
    }
}

fn row(group: KeyGroup, keys: &'static str, what: &'static str) -> Row {
    Row {
        mode: Mode::Main,
        group,
        bindings: Vec::new(),
        keys,
        what,
        real: None,
        bars: Vec::new(),
    }
}

fn over(mode: Mode, keys: &'static str, what: &'static str) -> Row {
    let row = Row {
        mode,
        ..row(KeyGroup::Rest, keys, what)
    };
    row.bar(0, keys, what, always)
}

/// Makes the key bar drop a row first.
fn rare(mut row: Row) -> Row {
    row.bars.iter_mut().for_each(|bar| bar.rank = 9);
    row
}

/// Returns a row with the keys that select the previous and the next line. They are the same as on
/// the main screen.
fn walked(mode: Mode, what: &'static str) -> Row {
    over(mode, "↑↓", what)
        .key(
            &[UP, Key::Char('k'), Key::Char(',')],
            Action::Choose(Step::Back),
            "",
        )
        .key(
            &[DOWN, Key::Char('j'), Key::Char('.')],
            Action::Choose(Step::Forward),
            "",
        )
}

impl Row {
    fn key(mut self, keys: &'static [Key], action: Action, words: &'static str) -> Self {
        self.bindings.push(does(keys, action, words));
        self
    }

    /// Sets the text for the manual, where there is more room than in the key bar.
    fn means(self, what: &'static str) -> Self {
        Self { what, ..self }
    }

    /// Sets the text for real servers, if some of the keys do not work with them.
    fn real(self, keys: &'static str, what: &'static str) -> Self {
        let real = Some((keys, what));
        Self { real, ..self }
    }

    fn node(mut self, action: fn(NodeId) -> Action) -> Self {
        self.bindings.push(Binding {
            keys: &[Key::Digit],
            effect: Effect::WithNode(action),
            words: "",
        });
        self
    }

    fn bar(
        mut self,
        rank: u8,
        keys: &'static str,
        what: &'static str,
        applies: fn(&PaneInput<'_>) -> bool,
    ) -> Self {
        self.bars.push(Bar {
            keys,
            what,
            rank,
            applies,
        });
        self
    }
}

fn is_filtered(input: &PaneInput<'_>) -> bool {
    input.story.filter().is_some()
}

fn steps_by_events(input: &PaneInput<'_>) -> bool {
    !input.steps_by_rows()
}

fn steps_by_rows(input: &PaneInput<'_>) -> bool {
    input.steps_by_rows()
}

fn is_zoomed(input: &PaneInput<'_>) -> bool {
    input.view.zoom.is_some() && !is_filtered(input)
}

fn presents_notes(input: &PaneInput<'_>) -> bool {
    input.view.presents && !input.view.notes.steps.is_empty()
}

fn presents(input: &PaneInput<'_>) -> bool {
    input.view.presents
}

fn shows_fields(input: &PaneInput<'_>) -> bool {
    input.view.shows_fields
}

fn is_manual(input: &PaneInput<'_>) -> bool {
    input.snapshot.settings.manual
}

fn always(_: &PaneInput<'_>) -> bool {
    true
}

fn stands(input: &PaneInput<'_>) -> bool {
    !runs(input) && !is_manual(input)
}

fn runs(input: &PaneInput<'_>) -> bool {
    input.view.pace == Pace::Running
}

fn selected_is(input: &PaneInput<'_>, condition: Condition) -> bool {
    let selected = input.view.selected(input.snapshot);
    selected
        .and_then(|id| input.snapshot.node(id))
        .is_some_and(|node| node.condition == condition)
}

fn may_crash(input: &PaneInput<'_>) -> bool {
    selected_is(input, Condition::Up) && input.view.permits(CommandKind::Crash)
}

fn may_time_out(input: &PaneInput<'_>) -> bool {
    selected_is(input, Condition::Up) && input.view.permits(CommandKind::Time)
}

fn may_restart(input: &PaneInput<'_>) -> bool {
    continues(input, Condition::Down) && input.view.permits(CommandKind::Restart)
}

fn may_thaw(input: &PaneInput<'_>) -> bool {
    continues(input, Condition::Frozen) && input.view.permits(CommandKind::Thaw)
}

/// Returns true if `r` lets a server in this condition continue.
fn continues(input: &PaneInput<'_>, condition: Condition) -> bool {
    let stopped = input.view.stopped_last.and_then(|id| input.snapshot.node(id));
    stopped.is_some_and(|node| node.condition == condition)
}

fn may_propose(input: &PaneInput<'_>) -> bool {
    !input.snapshot.leaders().is_empty() && input.view.permits(CommandKind::Propose)
}

fn may_part(input: &PaneInput<'_>) -> bool {
    input.view.permits(CommandKind::Partition)
}

fn may_heal(input: &PaneInput<'_>) -> bool {
    !input.snapshot.cut.is_empty() && input.view.permits(CommandKind::Heal)
}
