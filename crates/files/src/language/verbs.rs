//! The table of all commands for a cluster. A verb is the first word of a command, e.g. `crash`.

mod client;
mod cluster;
mod message;
mod network;
mod node;

use raft_play_syntax::spelling::is_same_name;
use raft_simulator::playground::{Command, MachineVtable};

use super::ambiguity::find_ambiguous_arguments;
use super::arguments::ParseContext;
use super::client::parse_serialized_request;
use super::normalize::{ArgumentForm, normalize_arguments};
use super::reading::LineReading;
use super::vocabulary::{CommandLookupEntry, CommandLookupError, CommandVocabulary};
use crate::language::command_kind::CommandKind;

type ParseFn<T> = fn(&str, &ParseContext<'_>) -> Result<T, String>;

/// Parses the arguments of a verb.
#[derive(Debug)]
enum VerbParser {
    SingleCommand(ParseFn<Command>),
    MultipleCommands(ParseFn<Vec<Command>>),
}

/// A verb for a cluster: its names, its help texts, and the parser for its arguments.
#[derive(Debug)]
pub struct ClusterCommandSpec {
    /// The main name, e.g. `crash`.
    pub name: &'static str,
    /// Other names, e.g. `stop` and `kill`.
    pub aliases: &'static [&'static str],
    /// The name and the required arguments, e.g. `crash N`. Placeholders are in capitals.
    pub usage: &'static str,
    /// The full syntax, with alternatives, and with optional arguments in brackets.
    pub syntax: &'static str,
    /// A one-sentence description of the effect.
    pub description: &'static str,
    /// The kind of command that a homework task must permit for this verb to be allowed.
    pub kind: CommandKind,
    /// An example line for five servers with a leader other than S2. Some examples need an earlier
    /// command or a message in flight, as `restart 2` and `drop leader>2` do.
    pub example: &'static str,
    /// Selects how arguments in another wording are normalized.
    pub(super) form: ArgumentForm,
    parser: VerbParser,
}

/// The result of parsing a verb's arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParsedCommands {
    /// The commands to execute.
    pub commands: Vec<Command>,
    /// The whole line in standard syntax, if the arguments had to be normalized.
    pub reworded: Option<String>,
}

/// The verb that erases a disk. It can't be abbreviated, because `wi` means `without`.
pub const WIPE: &str = "wipe";

/// Defines a verb whose arguments parse to a single command.
const fn verb(
    name: &'static str,
    usage: &'static str,
    description: &'static str,
    kind: CommandKind,
    parse: ParseFn<Command>,
) -> ClusterCommandSpec {
    ClusterCommandSpec::new(name, usage, description, kind, VerbParser::SingleCommand(parse))
}

/// Defines a verb whose arguments may parse to several commands, as in `crash 2,3`.
const fn multi_command_verb(
    name: &'static str,
    usage: &'static str,
    description: &'static str,
    kind: CommandKind,
    parse: ParseFn<Vec<Command>>,
) -> ClusterCommandSpec {
    ClusterCommandSpec::new(
        name,
        usage,
        description,
        kind,
        VerbParser::MultipleCommands(parse),
    )
}

impl ClusterCommandSpec {
    const fn new(
        name: &'static str,
        usage: &'static str,
        description: &'static str,
        kind: CommandKind,
        parser: VerbParser,
    ) -> Self {
        Self {
            name,
            aliases: &[],
            usage,
            syntax: usage,
            description,
            kind,
            example: name,
            form: ArgumentForm::Words,
            parser,
        }
    }

    const fn with_aliases(self, aliases: &'static [&'static str]) -> Self {
        Self { aliases, ..self }
    }

    const fn with_syntax(self, syntax: &'static str) -> Self {
        Self { syntax, ..self }
    }

    /// Sets the form of the arguments, and an example line that has such arguments.
    const fn with_form_and_example(self, form: ArgumentForm, example: &'static str) -> Self {
        Self {
            example,
            form,
            ..self
        }
    }

    /// Returns the verb's entry for a [`CommandVocabulary`].
    pub fn lookup_entry(&self) -> CommandLookupEntry {
        CommandLookupEntry {
            name: self.name,
            aliases: self.aliases,
            takes_text: self.form == ArgumentForm::Text,
            allows_abbreviation: self.name != WIPE,
        }
    }

    /// Returns the name, followed by the aliases.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        [self.name].into_iter().chain(self.aliases.iter().copied())
    }

    /// Parses the verb's arguments into commands, e.g. `2,3` or `2 and 3` for `crash`.
    pub fn parse(&self, arguments: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
        self.parse_and_normalize(arguments, context)
            .map(|parsed| parsed.commands)
    }

    /// Like [`parse`](Self::parse), but also returns the normalized line if the arguments are not
    /// in standard syntax, e.g. `crash 2,3` for `2 and 3`.
    pub fn parse_and_normalize(
        &self,
        arguments: &str,
        context: &ParseContext<'_>,
    ) -> Result<ParsedCommands, String> {
        let parsed = self.parse_in_any_wording(arguments, context)?;
        match find_ambiguous_arguments(self, arguments, &parsed, context) {
            Some(ambiguous_line) => Err(ambiguous_line.refusal),
            None => Ok(parsed),
        }
    }

    /// Like [`parse_and_normalize`](Self::parse_and_normalize), but accepts ambiguous arguments.
    pub(super) fn parse_in_any_wording(
        &self,
        arguments: &str,
        context: &ParseContext<'_>,
    ) -> Result<ParsedCommands, String> {
        // Try the arguments as typed first, so that normalizing never changes a valid line.
        let original_error = match self.parse_standard_syntax(arguments, context) {
            Ok(commands) => {
                return Ok(ParsedCommands {
                    commands,
                    reworded: None,
                });
            }
            Err(error) => error,
        };

        // Normalize the arguments and try again. This may also select another verb.
        let (verb_name, new_arguments) = normalize_arguments(self, arguments, context)?;
        let verb = find_verb_by_name(verb_name).expect("arguments are reworded only for verbs that exist");
        match verb.parse_standard_syntax(&new_arguments, context) {
            Ok(commands) => Ok(ParsedCommands {
                commands,
                reworded: Some(format!("{verb_name} {new_arguments}").trim_end().to_owned()),
            }),
            // If normalizing did not help, prefer the original error, which quotes the user's text.
            Err(_) if new_arguments.is_empty() || new_arguments.eq_ignore_ascii_case(arguments) => {
                Err(original_error)
            }
            Err(error) => Err(error),
        }
    }

    /// Parses arguments without normalizing them: `2,3` is accepted, but `2 and 3` is not.
    fn parse_standard_syntax(
        &self,
        arguments: &str,
        context: &ParseContext<'_>,
    ) -> Result<Vec<Command>, String> {
        if context.reading() == LineReading::Current
            && let Some((verb_name, request)) = parse_serialized_request(arguments)
            && verb_name == self.name
        {
            return Ok(vec![request]);
        }

        match self.parser {
            VerbParser::SingleCommand(parse) => parse(arguments, context).map(|command| vec![command]),
            VerbParser::MultipleCommands(parse) => parse(arguments, context),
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
pub fn find_verb_by_name(name: &str) -> Option<&'static ClusterCommandSpec> {
    verbs().find(|verb| verb.names().any(|candidate| is_same_name(candidate, name)))
}

/// Splits a line into its verb and its arguments, and resolves aliases, prefixes and synonyms. For
/// example, `shut down 2` yields the verb `crash` and the arguments `2`.
pub fn parse_verb_and_arguments(
    line: &str,
    vtable: &'static MachineVtable,
    reading: LineReading,
) -> Result<(&'static ClusterCommandSpec, String), CommandLookupError> {
    let line = CommandVocabulary::for_cluster_commands(vtable, reading).resolve_line(line)?;
    let verb = find_verb_by_name(line.name).expect("this vocabulary has only verbs");
    Ok((verb, line.arguments))
}
