//! The commands of the palette. Each has a name, an explanation, a parser for its arguments, and
//! completions.

mod complete;
mod form;
mod message;
mod screen;
mod table;
mod time;

use raft_play_files::__private::language;
use raft_play_files::__private::language::{Headword, Verb};
use raft_simulator::__private::Played;
use raft_simulator::playground::{Command, Condition};

pub(super) use self::complete::STORY;
use self::complete::nothing;
pub(super) use self::table::{TOPICS, words};
use super::Scope;
use crate::state::action::Action;
use crate::state::intent::Intent;
use crate::state::servers::Servers;
use crate::state::view::PaletteRow;

/// The command for a slide. Its beginnings mean `notes`, as they did before it existed.
pub(super) const NOTE: &str = "note";

/// The command for the state of the cluster. Its beginnings mean `start`.
pub(super) const STATUS: &str = "status";
/// The commands for the screen whose argument is the user's own text.
const WITH_TEXT: &str = "answer bookmark branch compare export filter go help lamport learn lecture \
                                    logs note open possible quiz record save script share student until";

type Parse<T> = fn(&str, &Scope<'_>) -> Result<T, String>;
type Exception = fn(&str) -> Option<Result<Intent, String>>;
type Complete = fn(&Scope<'_>) -> Vec<(String, String)>;

/// Parses the arguments of a command.
enum Parser {
    Action(Parse<Action>),
    Intent(Parse<Intent>),
    /// A command for the cluster, which files can contain, too.
    Verb(&'static Verb),
}

/// A command of the palette.
pub(super) struct Word {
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
    parser: Parser,
    /// Parses arguments that only the screen knows. Returns `None` for all others.
    exception: Exception,
    /// Returns possible arguments, with explanations.
    pub(super) complete: Complete,
}

const fn word(name: &'static str, usage: &'static str, what: &'static str, parse: Parse<Action>) -> Word {
    Word::new(name, usage, what, Parser::Action(parse))
}

/// Like [`word`], for a command that no [`Action`] can express.
const fn intent(name: &'static str, usage: &'static str, what: &'static str, parse: Parse<Intent>) -> Word {
    Word::new(name, usage, what, Parser::Intent(parse))
}

/// Returns the command for the cluster with this name.
fn verb(name: &str) -> Word {
    let verb = language::verbs().find(|verb| verb.name == name);
    let verb = verb.expect("the palette lists only verbs that exist");
    Word::new(verb.name, verb.usage, verb.what, Parser::Verb(verb))
        .or(verb.aliases)
        .in_full(verb.syntax)
        .like(verb.example)
}

fn intent_of(commands: Vec<Command>) -> Intent {
    match <[Command; 1]>::try_from(commands) {
        // The application chooses the receiver, and tells the user.
        Ok([Command::Propose { to, command }]) => Intent::Released(Action::Propose { to, command }),
        Ok([command]) => Intent::Released(Action::Do(command)),
        Err(commands) => Intent::Each(commands),
    }
}

impl Word {
    const fn new(name: &'static str, usage: &'static str, what: &'static str, parser: Parser) -> Self {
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
    pub(super) fn parse(&self, text: &str, scope: &Scope<'_>) -> Result<Intent, String> {
        if let Some(intent) = (self.exception)(text) {
            return intent;
        }

        let parse = |text: &str| match self.parser {
            Parser::Verb(verb) => {
                let parsed = verb.read(text, &scope.cluster())?;
                // `heal everything` is `heal all`.
                let ours = parsed
                    .reworded
                    .as_deref()
                    .and_then(|line| line.strip_prefix(self.name));
                let exception = ours.and_then(|text| (self.exception)(text.trim()));
                exception.unwrap_or_else(|| Ok(intent_of(parsed.commands)))
            }
            Parser::Action(parse) => parse(text, scope).map(Intent::Released),
            Parser::Intent(parse) => parse(text, scope),
        };
        parse(text).or_else(|error| match self.parser {
            Parser::Action(_) | Parser::Intent(_) if !self.headword().takes_text => {
                parse(&text.to_lowercase()).map_err(|_| error)
            }
            Parser::Action(_) | Parser::Intent(_) | Parser::Verb(_) => Err(error),
        })
    }

    /// Returns the whole line in our own words, if these arguments are in others.
    pub(super) fn reworded(&self, text: &str, scope: &Scope<'_>) -> Option<String> {
        match self.parser {
            Parser::Verb(verb) => verb.read(text, &scope.cluster()).ok()?.reworded,
            Parser::Action(_) | Parser::Intent(_) => None,
        }
    }

    /// Returns the example, unless it is only the name, or needs another state machine.
    pub(super) fn example_for(&self, played: &Played) -> Option<&'static str> {
        let needs_key_value = ["propose", "propose-in", "read", "until"].contains(&self.name);
        let fits = !(needs_key_value && played.is_own());
        (fits && self.example != self.name).then_some(self.example)
    }

    /// Says how to type it.
    pub(super) fn instructions(&self, played: &Played) -> String {
        match self.example_for(played) {
            Some(example) => format!("Usage: {}. Example: {example}", self.syntax),
            None => format!("Usage: {}", self.syntax),
        }
    }

    /// Returns what the lookup must know about it.
    pub(super) fn headword(&self) -> Headword {
        match self.parser {
            Parser::Verb(verb) => verb.headword(),
            Parser::Action(_) | Parser::Intent(_) => Headword {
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

    const fn except(self, exception: Exception) -> Self {
        Self { exception, ..self }
    }

    const fn with(self, complete: Complete) -> Self {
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
pub(super) fn common(scope: &Scope<'_>) -> Vec<PaletteRow> {
    let first = for_selected(scope).into_iter().next();
    let is_first = |name: &str| {
        first
            .as_ref()
            .is_some_and(|row| super::split(&row.words).0 == name)
    };
    let others = COMMON.iter().filter(|name| !is_first(name));
    let others = others.filter_map(|name| words().find(|word| word.name == *name));

    let mut rows = Vec::from_iter(first.clone());
    rows.extend(others.map(|word| super::usage(word, scope.played)));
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
        let word = words().find(|word| word.name == name)?;
        let usual = super::usage(word, Played::key_value());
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
pub(super) fn for_selected(scope: &Scope<'_>) -> Vec<PaletteRow> {
    let Some(node) = scope.selected.and_then(|id| scope.snapshot.node(id)) else {
        return Vec::new();
    };
    let verbs: &[&str] = match node.condition {
        Condition::Up => &["crash", "cut-power", "freeze", "fire-timer"],
        Condition::Frozen => &["thaw", "crash", "cut-power"],
        Condition::Down => &["restart"],
    };
    let row = |verb: &&str| {
        let word = words().find(|word| word.name == *verb)?;
        Some(PaletteRow {
            words: format!("{verb} {}", scope.argument(node.id)),
            explanation: word.what.to_owned(),
            key: crate::input::keymap::key_for(if *verb == "thaw" { "restart" } else { verb }),
        })
    };
    verbs.iter().filter_map(row).collect()
}
