//! The list of all commands for a cluster.

mod client;
mod cluster;
mod message;
mod network;
mod node;

use raft_play_syntax::__private::is_same_name;
use raft_simulator::__private::Played;
use raft_simulator::playground::Command;

use super::arguments::Cluster;
use super::vocabulary::{Headword, LookupError, Vocabulary};
use super::wording::{Form, reworded};
use crate::language::command_kind::CommandKind;

type Parse<T> = fn(&str, &Cluster<'_>) -> Result<T, String>;

/// Parses the arguments of a verb.
#[derive(Debug)]
enum Parser {
    One(Parse<Command>),
    Several(Parse<Vec<Command>>),
}

/// The first word of a command for a cluster.
#[derive(Debug)]
pub struct Verb {
    /// The name.
    pub name: &'static str,
    /// Other words for it.
    pub aliases: &'static [&'static str],
    /// The name with the arguments that it needs. Placeholders are in capitals.
    pub usage: &'static str,
    /// The same with alternatives, and with optional arguments in brackets.
    pub syntax: &'static str,
    /// Its effect, in one sentence.
    pub what: &'static str,
    /// The kind that a task must permit.
    pub kind: CommandKind,
    /// A whole line for five servers with a leader other than S2. Some need an earlier command or a message
    /// on its way, as `restart 2` and `drop leader>2` do.
    pub example: &'static str,
    pub(super) form: Form,
    parser: Parser,
}

/// The meaning of a verb's arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parsed {
    /// The commands.
    pub commands: Vec<Command>,
    /// The whole line in our own words, if the arguments were in others.
    pub reworded: Option<String>,
}

const fn verb(
    name: &'static str,
    usage: &'static str,
    what: &'static str,
    kind: CommandKind,
    parse: Parse<Command>,
) -> Verb {
    Verb::new([name, usage, what], kind, Parser::One(parse))
}

/// Like [`verb`], for one that can mean several commands.
const fn several(
    name: &'static str,
    usage: &'static str,
    what: &'static str,
    kind: CommandKind,
    parse: Parse<Vec<Command>>,
) -> Verb {
    Verb::new([name, usage, what], kind, Parser::Several(parse))
}

impl Verb {
    const fn new([name, usage, what]: [&'static str; 3], kind: CommandKind, parser: Parser) -> Self {
        Self {
            name,
            aliases: &[],
            usage,
            syntax: usage,
            what,
            kind,
            example: name,
            form: Form::Words,
            parser,
        }
    }

    const fn or(self, aliases: &'static [&'static str]) -> Self {
        Self { aliases, ..self }
    }

    const fn in_full(self, syntax: &'static str) -> Self {
        Self { syntax, ..self }
    }

    const fn like(self, form: Form, example: &'static str) -> Self {
        Self {
            example,
            form,
            ..self
        }
    }

    /// Returns what the lookup must know about it.
    pub fn headword(&self) -> Headword {
        Headword {
            name: self.name,
            aliases: self.aliases,
            takes_text: self.form == Form::Text,
            has_prefixes: true,
        }
    }

    /// Returns the name, followed by the aliases.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        [self.name].into_iter().chain(self.aliases.iter().copied())
    }

    /// Returns the commands that these arguments mean in a cluster.
    pub fn parse(&self, text: &str, cluster: &Cluster<'_>) -> Result<Vec<Command>, String> {
        self.read(text, cluster).map(|parsed| parsed.commands)
    }

    /// Like [`parse`](Self::parse), and also tells our own words.
    pub fn read(&self, text: &str, cluster: &Cluster<'_>) -> Result<Parsed, String> {
        let error = match self.parse_exactly(text, cluster) {
            Ok(commands) => {
                let reworded = None;
                return Ok(Parsed { commands, reworded });
            }
            Err(error) => error,
        };

        let (name, arguments) = reworded(self, text, cluster)?;
        let verb = verb_called(name).expect("arguments are reworded only for verbs that exist");
        match verb.parse_exactly(&arguments, cluster) {
            Ok(commands) => Ok(Parsed {
                commands,
                reworded: Some(format!("{name} {arguments}").trim_end().to_owned()),
            }),
            // The first error quotes the user's own text.
            Err(_) if arguments.is_empty() || arguments.eq_ignore_ascii_case(text) => Err(error),
            Err(error) => Err(error),
        }
    }

    fn parse_exactly(&self, text: &str, cluster: &Cluster<'_>) -> Result<Vec<Command>, String> {
        match self.parser {
            Parser::One(parse) => parse(text, cluster).map(|command| vec![command]),
            Parser::Several(parse) => parse(text, cluster),
        }
    }
}

/// Returns all verbs.
pub fn verbs() -> impl Iterator<Item = &'static Verb> {
    let topics = [
        node::VERBS,
        client::VERBS,
        network::VERBS,
        message::VERBS,
        cluster::VERBS,
    ];
    topics.into_iter().flatten()
}

/// Returns the verb with this name or alias.
pub fn verb_called(name: &str) -> Option<&'static Verb> {
    verbs().find(|verb| verb.names().any(|own| is_same_name(own, name)))
}

/// Returns the verb and the arguments of a line, which can be a synonym.
pub fn verb_in(line: &str, played: &'static Played) -> Result<(&'static Verb, String), LookupError> {
    let line = Vocabulary::of_verbs(played).read(line)?;
    let verb = verb_called(line.name).expect("this vocabulary has only verbs");
    Ok((verb, line.arguments))
}
