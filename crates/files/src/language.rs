//! The parser for commands that a user types after `:`. The screen and all file formats share it.
//!
//! The meaning of a line such as `isolate leader` depends on the state of the cluster. A file
//! therefore keeps the line as a [`StoredCommand`] until a [rehearsal](crate::rehearsal) reaches
//! the time at which it runs.

mod arguments;
mod client;
mod cluster;
pub(crate) mod command_kind;
pub(crate) mod condition;
mod faults;
mod message;
mod names;
mod network;
mod node;
mod normalize;
mod rule;
mod shape;
mod stored_command;
mod synonyms;
pub(crate) mod typed_logs;
mod unparse;
mod verbs;
mod vocabulary;
mod wait;

use raft_simulator::playground::Command;

pub(crate) use self::arguments::number_of_node;
pub use self::arguments::{LEADER, ParseContext, bare, count, optional, required, server_number};
pub use self::cluster::switch;
pub use self::condition::{ChangeLevel, ambiguities_in, condition_with_names, decider_of, time_of};
pub use self::faults::{DiskOverrides, remedies};
pub(crate) use self::message::empty_link;
pub use self::message::{message_kind, message_label};
pub use self::names::ServerNameResolver;
pub use self::rule::{any_rule_named, rule_named};
pub use self::stored_command::{
    StoredCommand, StoredCommandError, StoredCommands, TimedStoredCommand, locate_orders,
};
pub use self::synonyms::{CommandSynonym, means, unclear};
pub(crate) use self::unparse::run::RunCommandFormatter;
pub use self::unparse::run::verb_of;
pub use self::unparse::settings::spell_changed_settings;
pub use self::unparse::spell_request_at;
pub(crate) use self::unparse::spelling_of;
pub use self::verbs::{ClusterCommandSpec, ParsedCommands, verb_called, verb_in, verbs};
pub use self::vocabulary::{CanonicalLine, CommandLookupEntry, CommandLookupError, CommandVocabulary};
pub use self::wait::{WAIT_MAX, WaitCommand, seed};

/// Splits a line into its command word and its arguments, e.g. `crash 2` into `crash` and `2`.
///
/// A bare assignment such as `x=5` is the argument of `propose`. To resolve synonyms as well, use
/// [`CommandVocabulary::read`].
pub fn command_in(line: &str) -> (&str, &str) {
    let line = line.trim();
    let (first_word, arguments) = line.split_once(char::is_whitespace).unwrap_or((line, ""));

    let is_assignment = first_word.find('=').is_some_and(|index| index > 0);
    if is_assignment {
        ("propose", line)
    } else {
        (first_word, arguments)
    }
}

/// Parses a whole line, e.g. `crash 2,3`, into simulator commands.
pub(crate) fn commands_of(line: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    let (verb, arguments) = verb_in(line, context.machine_vtable).map_err(|error| error.to_string())?;
    verb.parse(&arguments, context).map_err(|error| {
        let requires_arguments = verb.usage != verb.name;
        if requires_arguments && arguments.is_empty() {
            format!(
                "`{}` needs an argument. Usage: {}. Example: {}",
                verb.name, verb.syntax, verb.example
            )
        } else {
            error
        }
    })
}
