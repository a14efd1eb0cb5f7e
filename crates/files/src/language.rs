//! The parser for commands that a user types after `:`. The screen and all file formats share it.
//!
//! The meaning of a line such as `isolate leader` depends on the state of the cluster. A file
//! therefore keeps the line as a [`StoredCommand`] until a [rehearsal](crate::rehearsal) reaches
//! the time at which it runs.

mod ambiguity;
mod arguments;
mod client;
mod cluster;
pub(crate) mod command_kind;
pub(crate) mod condition;
mod doubts;
mod faults;
mod message;
mod names;
mod network;
mod node;
mod normalize;
mod reading;
mod rule;
mod shape;
mod stored_command;
mod synonyms;
pub mod typed_logs;
mod typed_request;
mod unparse;
pub mod verbs;
mod vocabulary;
mod wait;

use raft_simulator::playground::Command;

pub(crate) use self::ambiguity::translate_stored_command_word;
pub use self::ambiguity::translate_stored_line;
pub(crate) use self::arguments::parse_node_id;
pub use self::arguments::{
    LEADER, ParseContext, optional_argument, parse_count, parse_server_word, reject_arguments,
    require_argument,
};
pub use self::cluster::parse_switch;
pub use self::condition::{
    ChangeLevel, awaited_clock_time, describe_ambiguous_claims, find_awaited_responder,
    format_condition_with_names,
};
pub use self::faults::{DiskOverrides, build_heal_all_commands};
pub(crate) use self::message::parse_link_if_no_messages;
pub use self::message::{format_message_label, message_kind_name};
pub use self::names::ServerNameResolver;
pub use self::reading::LineReading;
pub use self::rule::{parse_rule, parse_whole_rule};
pub use self::stored_command::{
    CommandSyntaxError, StoredCommand, StoredCommandError, StoredCommands, TimedStoredCommand,
    locate_and_check_commands,
};
pub use self::synonyms::{CommandSynonym, means, unclear_phrase};
pub use self::typed_request::correct_typed_request;
pub use self::unparse::format_redirected_request;
pub(crate) use self::unparse::run::RunCommandFormatter;
pub use self::unparse::run::find_verb_for_command;
pub use self::unparse::settings::format_changed_settings;
pub(crate) use self::unparse::unparse_command;
pub use self::verbs::{
    ClusterCommandSpec, ParsedCommands, WIPE, find_verb_by_name, parse_verb_and_arguments, verbs,
};
pub use self::vocabulary::{CanonicalLine, CommandLookupEntry, CommandLookupError, CommandVocabulary};
pub use self::wait::{WAIT_MAX, WaitCommand, parse_seed};

/// Splits a line into its command word and its arguments, e.g. `crash 2` into `crash` and `2`.
///
/// A bare assignment such as `x=5` is the argument of `propose`. To resolve synonyms as well, use
/// [`CommandVocabulary::resolve_line`].
pub fn split_command_and_arguments(line: &str) -> (&str, &str) {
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
pub(crate) fn parse_cluster_commands(line: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    let (verb, arguments) = parse_verb_and_arguments(line, context.machine_vtable, context.reading())
        .map_err(|error| error.to_string())?;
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
