//! The list of all commands for a cluster.

mod client;
mod cluster;
mod message;
mod network;
mod node;

use raft_play_syntax::__private::is_same_name;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::Command;

use super::arguments::ParseContext;
use super::normalize::{ArgumentForm, reworded};
use super::vocabulary::{CommandLookupEntry, CommandLookupError, CommandVocabulary};
use crate::language::command_kind::CommandKind;

type ParseFn<T> = fn(&str, &ParseContext<'_>) -> Result<T, String>;

/// Parses the arguments of a verb.
#[derive(Debug)]
enum VerbParser {
    One(ParseFn<Command>),
    Several(ParseFn<Vec<Command>>),
}

/// The first word of a command for a cluster.
#[derive(Debug)]
pub struct ClusterCommandSpec {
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
    pub(super) form: ArgumentForm,
    parser: VerbParser,
}

/// The meaning of a verb's arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParsedCommands {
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
    parse: ParseFn<Command>,
) -> ClusterCommandSpec {
    ClusterCommandSpec::new([name, usage, what], kind, VerbParser::One(parse))
}

/// Like [`verb`], for one that can mean several commands.
const fn several(
    name: &'static str,
    usage: &'static str,
    what: &'static str,
    kind: CommandKind,
    parse: ParseFn<Vec<Command>>,
) -> ClusterCommandSpec {
    ClusterCommandSpec::new([name, usage, what], kind, VerbParser::Several(parse))
}

impl ClusterCommandSpec {
    const fn new([name, usage, what]: [&'static str; 3], kind: CommandKind, parser: VerbParser) -> Self {
        Self {
            name,
            aliases: &[],
            usage,
            syntax: usage,
            what,
            kind,
            example: name,
            form: ArgumentForm::Words,
            parser,
        }
    }

    const fn or(self, aliases: &'static [&'static str]) -> Self {
        Self { aliases, ..self }
    }

    const fn in_full(self, syntax: &'static str) -> Self {
        Self { syntax, ..self }
    }

    const fn like(self, form: ArgumentForm, example: &'static str) -> Self {
        Self {
            example,
            form,
            ..self
        }
    }

    /// Returns what the lookup must know about it.
    pub fn lookup_entry(&self) -> CommandLookupEntry {
        CommandLookupEntry {
            name: self.name,
            aliases: self.aliases,
            takes_text: self.form == ArgumentForm::Text,
            has_prefixes: true,
        }
    }

    /// Returns the name, followed by the aliases.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        [self.name].into_iter().chain(self.aliases.iter().copied())
    }

    /// Returns the commands that these arguments mean in a cluster.
    pub fn parse(&self, text: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
        self.read(text, context).map(|parsed| parsed.commands)
    }

    /// Like [`parse`](Self::parse), and also tells our own words.
    pub fn read(&self, text: &str, context: &ParseContext<'_>) -> Result<ParsedCommands, String> {
        let error = match self.parse_exactly(text, context) {
            Ok(commands) => {
                let reworded = None;
                return Ok(ParsedCommands { commands, reworded });
            }
            Err(error) => error,
        };

        let (name, arguments) = reworded(self, text, context)?;
        let verb = verb_called(name).expect("arguments are reworded only for verbs that exist");
        match verb.parse_exactly(&arguments, context) {
            Ok(commands) => Ok(ParsedCommands {
                commands,
                reworded: Some(format!("{name} {arguments}").trim_end().to_owned()),
            }),
            // The first error quotes the user's own text.
            Err(_) if arguments.is_empty() || arguments.eq_ignore_ascii_case(text) => Err(error),
            Err(error) => Err(error),
        }
    }

    fn parse_exactly(&self, text: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
        match self.parser {
            VerbParser::One(parse) => parse(text, context).map(|command| vec![command]),
            VerbParser::Several(parse) => parse(text, context),
        }
    }
}

/// Returns all verbs.
pub fn verbs() -> impl Iterator<Item = &'static ClusterCommandSpec> {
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
pub fn verb_called(name: &str) -> Option<&'static ClusterCommandSpec> {
    verbs().find(|verb| verb.names().any(|own| is_same_name(own, name)))
}

/// Returns the verb and the arguments of a line, which can be a synonym.
pub fn verb_in(
    line: &str,
    vtable: &'static MachineVtable,
) -> Result<(&'static ClusterCommandSpec, String), CommandLookupError> {
    let line = CommandVocabulary::of_verbs(vtable).read(line)?;
    let verb = verb_called(line.name).expect("this vocabulary has only verbs");
    Ok((verb, line.arguments))
}
