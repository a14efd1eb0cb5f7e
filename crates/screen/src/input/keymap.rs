//! The key table. It defines the keyboard, the key bar and the help, and the palette shows its
//! keys.
//!
//! Digits select servers and letters act on them. Shift gives the stronger or the opposite form of
//! an action.

use unicode_width::UnicodeWidthStr;

mod table;
mod user;

use raft_consensus::types::NodeId;
use raft_simulator::playground::MachineVtable;

use self::table::rows;
pub use self::user::{UserKeys, UserLine, check_own, install, knows, parse_key, words_and_keys};
use super::key::{self, KeyCode, KeyPress, Modifiers};
use crate::state::action::Action;
use crate::state::frame::FrameInput;

pub use crate::state::overlay::Mode;
use crate::state::servers::Servers;
use crate::state::view::Host;

/// A key in the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    /// A key that types this character.
    Char(char),
    /// Ctrl and this letter.
    Ctrl(char),
    /// A key that types no character.
    Named(KeyCode),
    /// The digits 1 to 9.
    Digit,
}

/// The effect of a key.
#[derive(Clone, Debug)]
pub enum Effect {
    /// Executes this action.
    Does(Action),
    /// Executes the action that this function returns for the server with the typed digit.
    WithNode(fn(NodeId) -> Action),
}

/// Keys that have the same effect.
#[derive(Debug)]
pub struct Binding {
    /// The keys. The first one is shown to the user.
    pub keys: &'static [Key],
    /// The effect.
    pub effect: Effect,
    /// The palette command with the same effect. Empty if there is none.
    pub words: &'static str,
}

impl Binding {
    /// True if the action is possible with this kind of servers and this state machine.
    fn works_with(&self, servers: Servers, vtable: &MachineVtable) -> bool {
        match &self.effect {
            Effect::Does(action) => servers.find_refusal(action, vtable).is_none(),
            Effect::WithNode(_) => true,
        }
    }

    /// Returns the action, or `None` if it depends on the typed digit.
    fn fixed_action(&self) -> Option<Action> {
        match &self.effect {
            Effect::Does(action) => Some(action.clone()),
            Effect::WithNode(_) => None,
        }
    }

    /// True if one of the default keys has this label, e.g. `Space`.
    fn has_key_labelled(&self, label: &str) -> bool {
        self.keys.iter().any(|key| key.label() == label)
    }
}

/// Bindings that the help shows in one row.
#[derive(Debug)]
pub struct Row {
    /// The mode in which the keys work.
    pub mode: Mode,
    /// The group of the row in the help.
    pub group: KeyGroup,
    /// The bindings.
    pub bindings: Vec<Binding>,
    /// The keys, as the help shows them.
    pub keys: &'static str,
    /// The description in the help.
    pub what: &'static str,
    /// The keys and the description for real servers, if they differ.
    pub real: Option<(&'static str, &'static str)>,
    /// The hints for the key bar. The first one that applies is shown.
    pub bars: Vec<Bar>,
}

impl Row {
    /// True if the row's first binding works with this kind of servers and this state machine.
    fn works_with(&self, servers: Servers, vtable: &MachineVtable) -> bool {
        let first_binding = self.bindings.first();
        first_binding.is_none_or(|binding| binding.works_with(servers, vtable))
    }

    /// True if the row binds a key to this palette command.
    fn has_command(&self, command: &str) -> bool {
        self.bindings.iter().any(|binding| binding.words == command)
    }
}

/// A hint for the key bar.
#[derive(Clone, Copy, Debug)]
pub struct Bar {
    /// The keys.
    pub keys: &'static str,
    /// The effect, in one or two words.
    pub what: &'static str,
    /// The priority if there is not enough room. 0 is the highest.
    pub rank: u8,
    /// Returns true if the hint is useful now.
    pub applies: fn(&FrameInput<'_>) -> bool,
}

/// Returns the action of a key in this mode, or `None` if it has none.
pub fn action(mode: Mode, key: KeyPress) -> Option<Action> {
    let table_key = to_table_key(key);
    if let Some(table_key) = table_key
        && let Some(action) = find_bound_action(user::installed_keys(), mode, table_key)
    {
        return Some(action);
    }

    // In a text input, all other keys edit the text.
    if mode.types() {
        return key::edit(key).map(Action::Edit);
    }

    // The digits share one binding per mode.
    let node = digit_to_node_id(table_key?)?;
    bindings_in(mode).find_map(|binding| match binding.effect {
        Effect::WithNode(action_for_node) => Some(action_for_node(node)),
        Effect::Does(_) => None,
    })
}

/// Returns the action that is bound to exactly this key, by the user or by the table.
fn find_bound_action(user_keys: &UserKeys, mode: Mode, key: Key) -> Option<Action> {
    // The user's keys apply only on the main screen, where they replace the default keys.
    let is_main_screen = mode == Mode::Main;
    if is_main_screen && let Some(action) = user_keys.find_action(key) {
        return Some(action);
    }

    let is_replaced = |binding: &Binding| is_main_screen && user_keys.is_rebound(binding.words);
    let binding = bindings_in(mode)
        .filter(|binding| !is_replaced(binding))
        .chain(table::global_bindings())
        .find(|binding| binding.keys.contains(&key))?;
    binding.fixed_action()
}

/// Converts a key press into a key of the table. Returns `None` if no binding can contain it.
fn to_table_key(press: KeyPress) -> Option<Key> {
    match (press.code, press.modifiers) {
        (KeyCode::Char(character), Modifiers::CONTROL) => Some(Key::Ctrl(character.to_ascii_lowercase())),
        (KeyCode::Char(character), Modifiers::NONE | Modifiers::ALT_GR) => Some(Key::Char(character)),
        (code, Modifiers::NONE) => Some(Key::Named(code)),
        _ => None,
    }
}

/// Returns the server that one of the keys 1 to 9 stands for, or `None` for any other key.
fn digit_to_node_id(key: Key) -> Option<NodeId> {
    let Key::Char(digit @ '1'..='9') = key else {
        return None;
    };
    let number = digit.to_digit(10)?;
    Some(NodeId::new(u64::from(number)))
}

/// Returns the keys of all modes, for the manual.
pub fn reference() -> &'static [Row] {
    rows()
}

/// Returns all keys of the main screen for simulated servers.
pub fn help() -> Vec<KeyHint> {
    help_for(Servers::Simulated)
}

/// Returns the keys of the main screen that work with these servers.
pub fn help_for(servers: Servers) -> Vec<KeyHint> {
    list_main_screen_keys(servers, MachineVtable::key_value())
}

/// Returns the keys of the main screen that work with these servers and their state machine.
pub(crate) fn list_main_screen_keys(servers: Servers, vtable: &MachineVtable) -> Vec<KeyHint> {
    let user_keys = user::installed_keys();
    let mut hints = Vec::new();

    for row in rows_in(Mode::Main).filter(|row| row.works_with(servers, vtable)) {
        let (default_label, description) = match row.real {
            Some(real_server_help) if servers != Servers::Simulated => real_server_help,
            Some(_) | None => (row.keys, row.what),
        };
        // The label is empty if the user has unbound the command.
        let label = format_help_label(user_keys, row, default_label);
        if !label.is_empty() {
            hints.push(new_hint(row.group, &label, description));
        }
    }

    for line in user_keys.extra_lines() {
        hints.push(new_hint(KeyGroup::Rest, &join_labels(&line.keys), &line.words));
    }
    hints
}

/// Returns the help for the keys of the course.
pub(crate) fn list_course_keys() -> Vec<KeyHint> {
    rows_in(Mode::Course)
        .map(|row| new_hint(row.group, row.keys, row.what))
        .collect()
}

/// Returns the help for navigating a lecture. It is empty if the frame shows no slide.
pub(crate) fn list_lecture_keys(frame: &FrameInput<'_>) -> Vec<KeyHint> {
    if frame.slide.is_none() {
        return Vec::new();
    }

    let hint = |label, description| new_hint(KeyGroup::Time, label, description);
    let mut hints = vec![
        hint("PgDn", "go on, or skip to the end of a run"),
        hint("PgUp", "go back"),
        hint(":notes 3.1", "go to slide 3.1"),
    ];

    let view = frame.view;
    if view.presents {
        hints.push(match view.host {
            Host::Terminal => hint("raft-play notes", "show your speaker notes, in a second terminal"),
            Host::Page => hint("More", "open your speaker notes in a second window"),
        });
    }
    hints
}

/// True if the hint is for one of the keys that a newcomer needs. The README lists the same keys.
pub(crate) fn is_beginner_key(hint: &KeyHint) -> bool {
    const BEGINNER_KEYS: [&str; 15] = [
        "Space", "1-9", "n", "c", "r", "p", "h", "↓", "↑", "Enter", "u", "s", "o", "q", ":",
    ];

    // The user may have rebound the key. So find the hint's row by its description, and check the
    // row's default key.
    let has_same_description = |row: &Row| {
        let real_server_description = row.real.map(|(_, description)| description);
        row.what == hint.what || real_server_description == Some(hint.what.as_str())
    };
    let has_beginner_key = |row: &Row| {
        let first_key = row.keys.split(' ').next();
        first_key.is_some_and(|key| BEGINNER_KEYS.contains(&key))
    };
    rows_in(Mode::Main).any(|row| has_same_description(row) && has_beginner_key(row))
}

/// Returns the keys of a row as the help shows them, e.g. `↓ j`.
///
/// That is `default_label`, unless the user has rebound one of the row's commands.
fn format_help_label(user_keys: &UserKeys, row: &Row, default_label: &str) -> String {
    let is_rebound = |binding: &Binding| user_keys.is_rebound(binding.words);
    if row.mode != Mode::Main || !row.bindings.iter().any(is_rebound) {
        return default_label.to_owned();
    }

    let first_keys: Vec<Key> = row
        .bindings
        .iter()
        .filter_map(|binding| user_keys.effective_keys(binding).first().copied())
        .collect();
    join_labels(&first_keys)
}

/// Returns the key that a key bar hint shows: `default_label`, unless the user has rebound it.
///
/// The result is empty if the user has unbound the command.
fn format_bar_label(user_keys: &UserKeys, row: &Row, default_label: &str) -> String {
    if row.mode != Mode::Main {
        return default_label.to_owned();
    }

    let binding = row
        .bindings
        .iter()
        .find(|binding| binding.has_key_labelled(default_label));
    let custom_keys = binding.and_then(|binding| user_keys.custom_keys(binding.words));
    match custom_keys {
        None => default_label.to_owned(),
        Some([]) => String::new(),
        Some([first_key, ..]) => first_key.label(),
    }
}

/// Returns e.g. `Ctrl-P F5`.
fn join_labels(keys: &[Key]) -> String {
    let labels: Vec<String> = keys.iter().map(|key| key.label()).collect();
    labels.join(" ")
}

/// The best rank of a key that can do nothing for a moment, such as `n` during an election. It is
/// below `s` and `u`, but above `:`, so that the bar stays still.
const DIMMED_KEY_RANK: u8 = 4;
/// The rank of a dimmed `r` or `h`. Most of the time, they have no fault to end.
const DIMMED_REPAIR_KEY_RANK: u8 = 6;

/// The commands that the key bar of the main screen always shows, in this order, if they fit.
const FIXED_BAR_COMMANDS: [&str; 10] = [
    "run",
    "propose",
    "crash",
    "restart",
    "fire-timer",
    "partition",
    "heal",
    "undo",
    "save",
    "open",
];

/// Returns the hints for the key bar: the most important ones that fit into `width` columns.
pub fn bar(input: &FrameInput<'_>, width: u16) -> Vec<KeyHint> {
    fit_hints_to_width(collect_bar_candidates(input), usize::from(width))
}

/// Returns the labels of the key bar's keys that can do nothing at the moment.
pub(crate) fn list_inactive_bar_keys(input: &FrameInput<'_>) -> Vec<String> {
    collect_bar_candidates(input)
        .into_iter()
        .filter(|candidate| !candidate.is_active)
        .map(|candidate| candidate.hint.keys)
        .collect()
}

/// A hint that the key bar shows if it has room.
struct KeyHintCandidate {
    hint: KeyHint,
    /// The priority. 0 is the highest.
    rank: u8,
    /// False if the key can do nothing at the moment.
    is_active: bool,
    is_permanent: bool,
    /// True for the keys that restart a server or heal the network.
    ends_fault: bool,
}

impl KeyHintCandidate {
    /// Returns the row's key bar hint, or `None` if the row has nothing to show at the moment.
    fn from_row(row: &Row, input: &FrameInput<'_>) -> Option<Self> {
        let active_bar = row.bars.iter().find(|bar| (bar.applies)(input));
        let bar = match active_bar {
            Some(bar) => bar,
            // A fixed command keeps its place in the key bar even while it can do nothing.
            None if find_fixed_bar_position(row).is_some() => row.bars.last()?,
            None => return None,
        };

        // The label is empty if the user has unbound the command.
        let label = format_bar_label(user::installed_keys(), row, bar.keys);
        if label.is_empty() {
            return None;
        }

        // A dimmed key must not take the room of one that works.
        let ends_fault = row.has_command("restart") || row.has_command("heal");
        let rank = match (active_bar, ends_fault) {
            (Some(_), _) => bar.rank,
            (None, false) => bar.rank.max(DIMMED_KEY_RANK),
            (None, true) => bar.rank.max(DIMMED_REPAIR_KEY_RANK),
        };

        let hint = new_hint(row.group, &label, bar.what);
        Some(Self {
            rank,
            is_active: active_bar.is_some(),
            is_permanent: is_permanent_bar_hint(&hint),
            ends_fault,
            hint,
        })
    }
}

/// Returns all hints that the key bar would show with unlimited room, in display order.
fn collect_bar_candidates(input: &FrameInput<'_>) -> Vec<KeyHintCandidate> {
    let vtable = input.story.machine_vtable();
    let mut rows: Vec<&Row> = rows_in(input.view.mode())
        .filter(|row| row.works_with(input.view.servers, vtable))
        .collect();

    // The fixed commands come first. The sort is stable, so the others keep the table's order.
    rows.sort_by_key(|row| find_fixed_bar_position(row).unwrap_or(FIXED_BAR_COMMANDS.len()));

    rows.into_iter()
        .filter_map(|row| KeyHintCandidate::from_row(row, input))
        .collect()
}

/// Returns the index of the row's command in [`FIXED_BAR_COMMANDS`], if it is listed there.
fn find_fixed_bar_position(row: &Row) -> Option<usize> {
    FIXED_BAR_COMMANDS
        .iter()
        .position(|command| row.has_command(command))
}

fn new_hint(group: KeyGroup, label: &str, description: &str) -> KeyHint {
    KeyHint {
        keys: label.to_owned(),
        what: description.to_owned(),
        group,
    }
}

/// True if the key bar must keep this hint, because its key quits or lists all other keys.
pub(crate) fn is_permanent_bar_hint(hint: &KeyHint) -> bool {
    const PERMANENT_COMMANDS: [&str; 2] = ["quit", "help"];

    let mut permanent_keys = PERMANENT_COMMANDS.into_iter().filter_map(key_for);
    hint.group == KeyGroup::Rest && permanent_keys.any(|key| key == hint.keys)
}

/// Drops the least important hints until the others fit into `width` columns.
fn fit_hints_to_width(mut candidates: Vec<KeyHintCandidate>, width: usize) -> Vec<KeyHint> {
    // Each hint has two spaces before it, and one between its key and its description.
    const SPACES_PER_HINT: usize = 3;
    let hint_width = |candidate: &KeyHintCandidate| {
        candidate.hint.keys.width() + candidate.hint.what.width() + SPACES_PER_HINT
    };
    // The first hint has only one space before it, which saves a column.
    let available_width = width + 1;

    while candidates.iter().map(hint_width).sum::<usize>() > available_width {
        let Some(index) = find_least_important_hint(&candidates) else {
            break;
        };
        candidates.remove(index);
    }
    candidates.into_iter().map(|candidate| candidate.hint).collect()
}

/// Returns the index of the hint that the key bar drops next, or `None` if no hint is left.
fn find_least_important_hint(candidates: &[KeyHintCandidate]) -> Option<usize> {
    // The greatest tuple is dropped, and earlier fields weigh more. So permanent hints go last.
    // Within a rank, inactive keys go first, and keys that end a fault go last.
    (0..candidates.len()).max_by_key(|&index| {
        let candidate = &candidates[index];
        (
            !candidate.is_permanent,
            candidate.rank,
            !candidate.is_active,
            !candidate.ends_fault,
            index,
        )
    })
}

/// Returns the action that the key table has for a palette command, e.g. `heal`.
pub fn action_for(command: &str) -> Option<Action> {
    find_default_binding(command)?.fixed_action()
}

fn rows_in(mode: Mode) -> impl Iterator<Item = &'static Row> {
    rows().iter().filter(move |row| row.mode == mode)
}

fn bindings_in(mode: Mode) -> impl Iterator<Item = &'static Binding> {
    rows_in(mode).flat_map(|row| &row.bindings)
}

/// Returns the bindings of the main screen that have a palette command with the same effect.
fn command_bindings() -> impl Iterator<Item = &'static Binding> {
    bindings_in(Mode::Main).filter(|binding| !binding.words.is_empty())
}

/// Returns the table's binding for a palette command, ignoring the user's keys.
fn find_default_binding(command: &str) -> Option<&'static Binding> {
    command_bindings().find(|binding| binding.words == command)
}

/// Returns the palette command of a key, e.g. `heal` for `h`.
///
/// Ignores the user's keys, because notes refer to the default keys.
pub(crate) fn find_command_for_key(key_label: &str) -> Option<&'static str> {
    let binding = command_bindings().find(|binding| binding.has_key_labelled(key_label))?;
    Some(binding.words)
}

/// Returns the label of the key for a palette command, e.g. `h` for `heal`, or `None` if it has no
/// key. The user's keys take precedence over the default keys.
pub fn key_for(command: &str) -> Option<String> {
    if let Some(custom_keys) = user::installed_keys().custom_keys(command) {
        return custom_keys.first().map(|key| key.label());
    }
    find_default_binding(command).map(|binding| binding.keys[0].label())
}

impl Key {
    /// Converts the key to a key press. Returns `None` for `Digit`, which stands for nine keys.
    pub fn press(self) -> Option<KeyPress> {
        Some(match self {
            Self::Char(character) => KeyPress::plain(KeyCode::Char(character)),
            Self::Ctrl(character) => KeyPress {
                code: KeyCode::Char(character),
                modifiers: Modifiers::CONTROL,
            },
            Self::Named(code) => KeyPress::plain(code),
            Self::Digit => return None,
        })
    }

    /// Returns the name of the key for the user, e.g. `c`, `Space` or `Ctrl-Z`.
    pub fn label(self) -> String {
        match self {
            Self::Char(character) => KeyCode::Char(character).to_string(),
            Self::Ctrl(character) => format!("Ctrl-{}", character.to_ascii_uppercase()),
            Self::Digit => "1-9".to_owned(),
            Self::Named(code) => code.to_string(),
        }
    }
}

/// Keys and their description, as the help or the key bar shows them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyHint {
    /// The keys as text: `Space`, `c/C`.
    pub keys: String,
    /// What the keys do.
    pub what: String,
    /// The group that the hint belongs to.
    pub group: KeyGroup,
}

/// A group of keys in the help.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum KeyGroup {
    /// Time and speed.
    Time,
    /// The selected server.
    Node,
    /// Election timers.
    Timers,
    /// Links and partitions.
    Network,
    /// The view.
    Look,
    /// Files, help and exit.
    Rest,
}

impl KeyGroup {
    /// All groups, in the order of the help.
    pub const ALL: [Self; 6] = [
        Self::Time,
        Self::Node,
        Self::Timers,
        Self::Network,
        Self::Look,
        Self::Rest,
    ];

    /// The heading of the group in the help.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Time => "Time",
            Self::Node => "The selected server",
            Self::Timers => "Timers",
            Self::Network => "Network",
            Self::Look => "Selection and view",
            Self::Rest => "Files and more",
        }
    }
}

#[cfg(test)]
mod tests;
