//! The commands of the palette. Each has a name, an explanation, a parser for its arguments, and
//! completions.

mod complete;
mod form;
mod message;
mod screen;
mod table;
mod time;

use raft_play_files::__private::language;
use raft_play_files::__private::language::{ClusterCommandSpec, CommandLookupEntry};
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{Command, Condition};

pub(super) use self::complete::STORY;
use self::complete::nothing;
pub(super) use self::table::{TOPICS, words};
use super::CommandScope;
use crate::state::action::Action;
use crate::state::intent::PaletteIntent;
use crate::state::servers::Servers;
use crate::state::view::PaletteRow;

/// The command for a slide. Its beginnings mean `notes`, as they did before it existed.
pub(super) const NOTE: &str = "note";

/// The command for the state of the cluster. Its beginnings mean `start`.
pub(super) const STATUS: &str = "status";
/// The commands for the screen whose argument is the user's own text.
const WITH_TEXT: &str = "answer bookmark branch compare export filter go help lamport learn lecture \
                                    logs note open possible quiz record save script share student until";

type ParseActionFn<T> = fn(&str, &CommandScope<'_>) -> Result<T, String>;
type ParseScreenArgumentsFn = fn(&str) -> Option<Result<PaletteIntent, String>>;
type ArgumentCompletionFn = fn(&CommandScope<'_>) -> Vec<(String, String)>;

/// Parses the arguments of a command.
enum CommandParser {
    Action(ParseActionFn<Action>),
    Intent(ParseActionFn<PaletteIntent>),
    /// A command for the cluster, which files can contain, too.
    Verb(&'static ClusterCommandSpec),
}

/// A command of the palette.
pub(super) struct PaletteCommand {
    /// The name.
    pub(super) name: &'static str,
    /// Other words for it.
    pub(super) aliases: &'static [&'static str],
    /// The name with the arguments that it needs. Placeholders are in capitals.
    pub(super) usage: &'static str,
    /// The same with alternatives, and with optional arguments in brackets.
    pub(super) syntax: &'static str,
    /// Its effect, in one sentence.
    pub(super) what: &'static str,
    /// A whole line.
    pub(super) example: &'static str,
    parser: CommandParser,
    /// Parses arguments that only the screen knows. Returns `None` for all others.
    exception: ParseScreenArgumentsFn,
    /// Returns possible arguments, with explanations.
    pub(super) complete: ArgumentCompletionFn,
}

const fn word(
    name: &'static str,
    usage: &'static str,
    what: &'static str,
    parse: ParseActionFn<Action>,
) -> PaletteCommand {
    PaletteCommand::new(name, usage, what, CommandParser::Action(parse))
}

/// Like [`word`], for a command that no [`Action`] can express.
const fn intent(
    name: &'static str,
    usage: &'static str,
    what: &'static str,
    parse: ParseActionFn<PaletteIntent>,
) -> PaletteCommand {
    PaletteCommand::new(name, usage, what, CommandParser::Intent(parse))
}

/// Returns the command for the cluster with this name.
fn verb(name: &str) -> PaletteCommand {
    let verb = language::verbs().find(|verb| verb.name == name);
    let verb = verb.expect("the palette lists only verbs that exist");
    PaletteCommand::new(verb.name, verb.usage, verb.what, CommandParser::Verb(verb))
        .or(verb.aliases)
        .in_full(verb.syntax)
        .like(verb.example)
}

fn intent_of(commands: Vec<Command>) -> PaletteIntent {
    match <[Command; 1]>::try_from(commands) {
        // The application chooses the receiver, and tells the user.
        Ok([Command::Propose { to, command }]) => PaletteIntent::Action(Action::Propose { to, command }),
        Ok([command]) => PaletteIntent::Action(Action::Do(command)),
        Err(commands) => PaletteIntent::Each(commands),
    }
}

impl PaletteCommand {
    const fn new(name: &'static str, usage: &'static str, what: &'static str, parser: CommandParser) -> Self {
        Self {
            name,
            aliases: &[],
            usage,
            syntax: usage,
            what,
            example: name,
            parser,
            exception: |_| None,
            complete: nothing,
        }
    }

    /// Parses the arguments.
    pub(super) fn parse(&self, text: &str, scope: &CommandScope<'_>) -> Result<PaletteIntent, String> {
        if let Some(intent) = (self.exception)(text) {
            return intent;
        }

        let parse = |text: &str| match self.parser {
            CommandParser::Verb(verb) => {
                let parsed = verb.read(text, &scope.context())?;
                // `heal everything` is `heal all`.
                let ours = parsed
                    .reworded
                    .as_deref()
                    .and_then(|line| line.strip_prefix(self.name));
                let exception = ours.and_then(|text| (self.exception)(text.trim()));
                exception.unwrap_or_else(|| Ok(intent_of(parsed.commands)))
            }
            CommandParser::Action(parse) => parse(text, scope).map(PaletteIntent::Action),
            CommandParser::Intent(parse) => parse(text, scope),
        };
        parse(text).or_else(|error| match self.parser {
            CommandParser::Action(_) | CommandParser::Intent(_) if !self.lookup_entry().takes_text => {
                parse(&text.to_lowercase()).map_err(|_| error)
            }
            CommandParser::Action(_) | CommandParser::Intent(_) | CommandParser::Verb(_) => Err(error),
        })
    }

    /// Returns the whole line in our own words, if these arguments are in others.
    pub(super) fn reworded(&self, text: &str, scope: &CommandScope<'_>) -> Option<String> {
        match self.parser {
            CommandParser::Verb(verb) => verb.read(text, &scope.context()).ok()?.reworded,
            CommandParser::Action(_) | CommandParser::Intent(_) => None,
        }
    }

    /// Returns the example, unless it is only the name, or needs another state machine.
    pub(super) fn example_for(&self, vtable: &MachineVtable) -> Option<&'static str> {
        let needs_key_value = ["propose", "propose-in", "read", "until"].contains(&self.name);
        let fits = !(needs_key_value && vtable.is_custom_machine());
        (fits && self.example != self.name).then_some(self.example)
    }

    /// Says how to type it.
    pub(super) fn instructions(&self, vtable: &MachineVtable) -> String {
        match self.example_for(vtable) {
            Some(example) => format!("Usage: {}. Example: {example}", self.syntax),
            None => format!("Usage: {}", self.syntax),
        }
    }

    /// Returns what the lookup must know about it.
    pub(super) fn lookup_entry(&self) -> CommandLookupEntry {
        match self.parser {
            CommandParser::Verb(verb) => verb.lookup_entry(),
            CommandParser::Action(_) | CommandParser::Intent(_) => CommandLookupEntry {
                name: self.name,
                aliases: self.aliases,
                takes_text: WITH_TEXT.split(' ').any(|name| name == self.name),
                has_prefixes: ![NOTE, STATUS].contains(&self.name),
            },
        }
    }

    const fn or(self, aliases: &'static [&'static str]) -> Self {
        Self { aliases, ..self }
    }

    const fn in_full(self, syntax: &'static str) -> Self {
        Self { syntax, ..self }
    }

    const fn like(self, example: &'static str) -> Self {
        Self { example, ..self }
    }

    const fn except(self, exception: ParseScreenArgumentsFn) -> Self {
        Self { exception, ..self }
    }

    const fn with(self, complete: ArgumentCompletionFn) -> Self {
        Self { complete, ..self }
    }
}

/// The commands that a first lab needs.
const COMMON: [&str; 9] = [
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

/// Returns the rows of the empty palette. The last one leads to all other commands.
pub(super) fn common(scope: &CommandScope<'_>) -> Vec<PaletteRow> {
    let first = for_selected(scope).into_iter().next();
    let is_first = |name: &str| {
        first
            .as_ref()
            .is_some_and(|row| super::split(&row.words).0 == name)
    };
    let others = COMMON.iter().filter(|name| !is_first(name));
    let others = others.filter_map(|name| words().find(|command| command.name == *name));

    let mut rows = Vec::from_iter(first.clone());
    rows.extend(others.map(|command| super::usage(command, scope.machine_vtable)));
    rows.push(PaletteRow {
        words: format!("help {}", super::search::ALL_COMMANDS),
        explanation: "list all commands, or type any word to find one".to_owned(),
        key: None,
    });
    rows
}

/// The commands that change a real cluster.
pub(super) const REAL_CHANGES: &[&str] = &[
    "propose", "read", "transfer", "join", "promote", "demote", "remove",
];

/// The other commands that work with real servers, with an explanation if the usual one is wrong.
pub(super) const REAL_VIEWS: &[(&str, &str)] = &[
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

/// Returns the commands that work with real servers.
pub(super) fn for_real_servers(servers: Servers) -> Vec<PaletteRow> {
    let changes = REAL_CHANGES.iter().filter(|_| servers == Servers::Live);
    let names = changes.map(|name| (*name, "")).chain(REAL_VIEWS.iter().copied());
    let row = |(name, what): (&str, &str)| {
        let command = words().find(|command| command.name == name)?;
        let usual = super::usage(command, MachineVtable::key_value());
        Some(if what.is_empty() {
            usual
        } else {
            PaletteRow {
                explanation: what.to_owned(),
                ..usual
            }
        })
    };
    names.filter_map(row).collect()
}

/// Returns the commands that are possible for the selected server in its current state.
pub(super) fn for_selected(scope: &CommandScope<'_>) -> Vec<PaletteRow> {
    let Some(node) = scope.selected.and_then(|id| scope.cluster.node(id)) else {
        return Vec::new();
    };
    let verbs: &[&str] = match node.condition {
        Condition::Up => &["crash", "cut-power", "freeze", "fire-timer"],
        Condition::Frozen => &["thaw", "crash", "cut-power"],
        Condition::Down => &["restart"],
    };
    let row = |verb: &&str| {
        let command = words().find(|command| command.name == *verb)?;
        Some(PaletteRow {
            words: format!("{verb} {}", scope.argument(node.id)),
            explanation: command.what.to_owned(),
            key: crate::input::keymap::key_for(if *verb == "thaw" { "restart" } else { verb }),
        })
    };
    verbs.iter().filter_map(row).collect()
}
