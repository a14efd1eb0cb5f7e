//! The commands of the palette. Each has a name, an explanation, a parser for its arguments, and
//! completions.

mod complete;
mod form;
mod message;
mod screen;
mod table;
mod time;

use raft_play_files::language;
use raft_play_files::language::{ClusterCommandSpec, CommandLookupEntry, WIPE};
use raft_simulator::playground::{Command, Condition, MachineVtable};

pub(super) use self::complete::STORY_SUFFIX;
use self::complete::suggest_nothing;
pub(super) use self::table::{TOPICS, iter_commands};
use super::search::ALL_COMMANDS_QUERY;
use super::{CommandScope, command_name, usage_row};
use crate::input::keymap;
use crate::state::action::Action;
use crate::state::servers::Servers;
use crate::state::view::PaletteRow;

/// The command that writes a slide. It can't be abbreviated, because in users' scripts its
/// prefixes mean `notes`.
pub(super) const NOTE: &str = "note";

/// The command that shows the state of the cluster. Abbreviations of `status` resolve to `start`.
pub(super) const STATUS: &str = "status";

/// The screen's commands whose argument is free text, which is never reworded or lowercased.
const FREE_TEXT_COMMANDS: &[&str] = &[
    "answer", "bookmark", "branch", "compare", "export", "filter", "go", "help", "lamport", "learn",
    "lecture", "logs", "note", "open", "possible", "quiz", "record", "save", "script", "share", "student",
    "until",
];

type ParseActionFn = fn(&str, &CommandScope<'_>) -> Result<Action, String>;
type ParseScreenArgumentsFn = fn(&str) -> Option<Result<Action, String>>;
type ArgumentCompletionFn = fn(&CommandScope<'_>) -> Vec<Completion>;

/// A possible argument of a command.
pub(super) struct Completion {
    /// The text after the command's name, e.g. `3` for `crash`.
    pub(super) argument: String,
    /// The text that the palette shows beside it, e.g. `S3, up, term 2`.
    pub(super) explanation: String,
}

impl Completion {
    fn new(argument: impl Into<String>, explanation: impl Into<String>) -> Self {
        Self {
            argument: argument.into(),
            explanation: explanation.into(),
        }
    }
}

/// Parses the arguments of a command.
enum CommandParser {
    Action(ParseActionFn),
    /// A command for the cluster, which files can contain, too.
    Cluster(&'static ClusterCommandSpec),
}

/// A command of the palette.
pub(super) struct PaletteCommand {
    pub(super) name: &'static str,
    pub(super) aliases: &'static [&'static str],
    /// The name with placeholders for the required arguments, e.g. `go TIME`.
    pub(super) usage: &'static str,
    /// The usage with all alternatives and optional arguments, e.g. `go [back] TIME|BOOKMARK`.
    pub(super) syntax: &'static str,
    /// The command's effect, in one sentence.
    pub(super) description: &'static str,
    /// A complete line, e.g. `go back 2s`.
    pub(super) example: &'static str,
    parser: CommandParser,
    /// Parses arguments that only the screen supports, such as the `all` of `heal all`. Returns
    /// `None` for all others.
    screen_parser: ParseScreenArgumentsFn,
    /// Returns possible arguments, with explanations.
    pub(super) list_completions: ArgumentCompletionFn,
}

/// Defines a command whose arguments are parsed into an [`Action`].
const fn action_command(
    name: &'static str,
    usage: &'static str,
    description: &'static str,
    parse: ParseActionFn,
) -> PaletteCommand {
    PaletteCommand::new(name, usage, description, CommandParser::Action(parse))
}

/// Defines a palette command for the cluster command with this name, e.g. `crash`. Its texts and
/// its parser come from the command language that files use too.
fn cluster_command(name: &str) -> PaletteCommand {
    let spec = language::verbs()
        .find(|spec| spec.name == name)
        .expect("the palette lists only verbs that exist");

    PaletteCommand::new(
        spec.name,
        spec.usage,
        spec.description,
        CommandParser::Cluster(spec),
    )
    .with_aliases(spec.aliases)
    .with_syntax(spec.syntax)
    .with_example(spec.example)
}

/// Returns the action for the cluster commands that one line was parsed into.
fn commands_to_action(commands: Vec<Command>) -> Action {
    match <[Command; 1]>::try_from(commands) {
        // A proposal has a separate action: the application chooses its receiver, and tells the user.
        Ok([Command::Propose { to, command }]) => Action::Propose { to, command },
        Ok([command]) => Action::Do(command),
        Err(commands) => Action::DoAll(commands),
    }
}

impl PaletteCommand {
    const fn new(
        name: &'static str,
        usage: &'static str,
        description: &'static str,
        parser: CommandParser,
    ) -> Self {
        Self {
            name,
            aliases: &[],
            usage,
            syntax: usage,
            description,
            example: name,
            parser,
            screen_parser: |_| None,
            list_completions: suggest_nothing,
        }
    }

    /// Parses the text after the command's name, e.g. the `light` of `theme light`.
    pub(super) fn parse(&self, arguments: &str, scope: &CommandScope<'_>) -> Result<Action, String> {
        if let Some(result) = (self.screen_parser)(arguments) {
            return result;
        }

        let error = match self.run_parser(arguments, scope) {
            Ok(action) => return Ok(action),
            Err(error) => error,
        };

        // The screen's keywords are not case-sensitive, so retry in lower case: `theme DARK`.
        // Keep the first error, which quotes what was typed.
        let is_cluster_command = matches!(self.parser, CommandParser::Cluster(_));
        if is_cluster_command || self.takes_free_text() {
            return Err(error);
        }
        self.run_parser(&arguments.to_lowercase(), scope)
            .map_err(|_| error)
    }

    /// Passes the arguments to the command's parser as they are.
    fn run_parser(&self, arguments: &str, scope: &CommandScope<'_>) -> Result<Action, String> {
        match self.parser {
            CommandParser::Action(parse) => parse(arguments, scope),
            CommandParser::Cluster(spec) => {
                let parsed = spec.parse_and_normalize(arguments, &scope.parse_context())?;

                // Rewording can yield arguments for the screen: `heal everything` is `heal all`.
                if let Some(reworded_line) = &parsed.reworded
                    && let Some(reworded_arguments) = reworded_line.strip_prefix(self.name)
                    && let Some(result) = (self.screen_parser)(reworded_arguments.trim())
                {
                    return result;
                }

                Ok(commands_to_action(parsed.commands))
            }
        }
    }

    /// Returns the whole line in its canonical form, e.g. `crash 2,3` for the arguments
    /// `nodes 2 and 3`. Returns `None` if the arguments are canonical already, or invalid.
    pub(super) fn canonical_line_if_different(
        &self,
        arguments: &str,
        scope: &CommandScope<'_>,
    ) -> Option<String> {
        match self.parser {
            CommandParser::Cluster(spec) => {
                spec.parse_and_normalize(arguments, &scope.parse_context())
                    .ok()?
                    .reworded
            }
            CommandParser::Action(_) => None,
        }
    }

    /// Returns the example, unless it is only the name, or needs another state machine.
    pub(super) fn example_for(&self, vtable: &MachineVtable) -> Option<&'static str> {
        let needs_key_value_store = ["propose", "propose-in", "read", "until"].contains(&self.name);
        if needs_key_value_store && vtable.is_custom_machine() {
            return None;
        }

        let has_arguments = self.example != self.name;
        has_arguments.then_some(self.example)
    }

    /// Returns e.g. `Usage: save NAME. Example: save monday`.
    pub(super) fn format_usage(&self, vtable: &MachineVtable) -> String {
        match self.example_for(vtable) {
            Some(example) => format!("Usage: {}. Example: {example}", self.syntax),
            None => format!("Usage: {}", self.syntax),
        }
    }

    /// Returns e.g. `` `speed` needs an argument. Usage: … ``.
    pub(super) fn format_missing_argument_error(&self, vtable: &MachineVtable) -> String {
        format!("`{}` needs an argument. {}", self.name, self.format_usage(vtable))
    }

    /// Returns the entry by which a vocabulary finds this command.
    pub(super) fn to_lookup_entry(&self) -> CommandLookupEntry {
        match self.parser {
            CommandParser::Cluster(spec) => spec.lookup_entry(),
            CommandParser::Action(_) => CommandLookupEntry {
                name: self.name,
                aliases: self.aliases,
                takes_text: self.takes_free_text(),
                allows_abbreviation: ![NOTE, STATUS, WIPE].contains(&self.name),
            },
        }
    }

    /// True if this is one of the [`FREE_TEXT_COMMANDS`]. Not for cluster commands, whose
    /// specification has that information.
    fn takes_free_text(&self) -> bool {
        FREE_TEXT_COMMANDS.contains(&self.name)
    }

    /// True if the command is incomplete without arguments.
    pub(super) fn needs_arguments(&self) -> bool {
        self.usage != self.name
    }

    /// True if the command refuses words that it does not understand. Only then does a successful
    /// parse suggest that the words were meant for this command.
    pub(super) fn validates_arguments(&self) -> bool {
        // A condition is never reworded, but it has a grammar.
        !self.to_lookup_entry().takes_text || self.name == "until"
    }

    const fn with_aliases(self, aliases: &'static [&'static str]) -> Self {
        Self { aliases, ..self }
    }

    const fn with_syntax(self, syntax: &'static str) -> Self {
        Self { syntax, ..self }
    }

    const fn with_example(self, example: &'static str) -> Self {
        Self { example, ..self }
    }

    /// Adds a parser for arguments that only the screen supports. It runs before the main parser.
    const fn with_screen_parser(self, screen_parser: ParseScreenArgumentsFn) -> Self {
        Self {
            screen_parser,
            ..self
        }
    }

    const fn with_completions(self, list_completions: ArgumentCompletionFn) -> Self {
        Self {
            list_completions,
            ..self
        }
    }
}

/// Returns the command with exactly this main name. Aliases and abbreviations are not accepted.
fn find_by_main_name(name: &str) -> Option<&'static PaletteCommand> {
    iter_commands().find(|command| command.name == name)
}

/// The commands that a first lab needs.
pub(super) const COMMON_COMMANDS: [&str; 9] = [
    "propose",
    "read",
    "crash",
    "restart",
    "elect",
    "partition",
    "heal",
    "save",
    "open",
];

/// The commands that few users need. The list of all commands has only their names.
pub(super) const SPECIALIST_COMMANDS: &str = "tear fire-timer tie-timers spread-timers propose-in close-session straggling \
    finish-write finish-snapshot gossip-now batch uncommitted-limit chunk autopromote reroute gossip lose-route readdress";

/// Returns the rows to list while nothing is typed: one command for the selected server, the common
/// commands, and a row that leads to all others.
pub(super) fn rows_for_empty_palette(scope: &CommandScope<'_>) -> Vec<PaletteRow> {
    let mut rows = rows_for_selected_server(scope);
    rows.truncate(1);

    for name in COMMON_COMMANDS {
        // `crash 3` makes the general row for `crash` redundant.
        let is_listed = rows.iter().any(|row| command_name(&row.words) == name);
        if !is_listed && let Some(command) = find_by_main_name(name) {
            rows.push(usage_row(command, scope.machine_vtable));
        }
    }

    rows.push(PaletteRow {
        words: format!("help {ALL_COMMANDS_QUERY}"),
        explanation: "list all commands, or type any word to find one".to_owned(),
        key: None,
    });
    rows
}

/// The commands that change a real cluster.
pub(super) const LIVE_CLUSTER_COMMANDS: &[&str] = &[
    "propose", "read", "transfer", "join", "promote", "demote", "remove",
];

/// The other commands that work with real servers, each with the description to show there. An
/// empty description stands for the default one.
pub(super) const REAL_SERVER_VIEW_COMMANDS: &[(&str, &str)] = &[
    ("home", ""),
    ("end", ""),
    ("go", ""),
    ("next", ""),
    ("previous", ""),
    ("next-mark", ""),
    ("previous-mark", ""),
    ("run", ""),
    ("pause", ""),
    ("speed", "set the speed at which the past plays"),
    ("bookmark", ""),
    ("node", ""),
    ("leader", ""),
    ("follow", ""),
    ("why", ""),
    (STATUS, "show all logs"),
    ("point", ""),
    ("filter", ""),
    ("presenter", ""),
    ("fields", ""),
    ("zoom", ""),
    ("tab", "next tab of the inspector"),
    ("scroll", ""),
    ("theme", ""),
    ("save", "save the recording"),
    ("export", ""),
    ("help", ""),
    ("quit", "close the screen"),
];

/// Returns a row for each command that works with live servers, or with a recording of them.
pub(super) fn rows_for_real_servers(servers: Servers) -> Vec<PaletteRow> {
    let default_row = |name: &str| {
        let command = find_by_main_name(name)?;
        Some(usage_row(command, MachineVtable::key_value()))
    };

    // A recording can't be changed.
    let mut rows = Vec::new();
    if servers == Servers::Live {
        rows.extend(LIVE_CLUSTER_COMMANDS.iter().copied().filter_map(default_row));
    }

    for &(name, description) in REAL_SERVER_VIEW_COMMANDS {
        let Some(mut row) = default_row(name) else {
            continue;
        };
        if !description.is_empty() {
            description.clone_into(&mut row.explanation);
        }
        rows.push(row);
    }
    rows
}

/// Returns the commands that suit the selected server's condition, e.g. `restart 3` if S3 is down.
pub(super) fn rows_for_selected_server(scope: &CommandScope<'_>) -> Vec<PaletteRow> {
    let Some(node) = scope.selected.and_then(|id| scope.cluster.node(id)) else {
        return Vec::new();
    };
    let names: &[&str] = match node.condition {
        Condition::Up => &["crash", "cut-power", "freeze", "fire-timer"],
        Condition::Frozen => &["thaw", "crash", "cut-power"],
        Condition::Down => &["restart"],
    };

    let mut rows = Vec::new();
    for command in names.iter().copied().filter_map(find_by_main_name) {
        // The key for `restart` also thaws.
        let name_in_keymap = if command.name == "thaw" {
            "restart"
        } else {
            command.name
        };
        rows.push(PaletteRow {
            words: format!("{} {}", command.name, scope.format_server_argument(node.id)),
            explanation: command.description.to_owned(),
            key: keymap::key_for(name_in_keymap),
        });
    }
    rows
}
