//! The commands that a user types after `:`. The screen and all files read them with this parser.
//!
//! A line such as `isolate leader` means something only in a cluster. So a file keeps it as an [`Order`],
//! until a [rehearsal](crate::rehearsal) has reached its moment.

mod arguments;
pub(crate) mod board;
mod client;
mod cluster;
pub(crate) mod command_kind;
pub(crate) mod condition;
mod faults;
mod message;
mod names;
mod network;
mod node;
mod order;
mod rule;
mod shape;
mod spelling;
mod synonyms;
mod verbs;
mod vocabulary;
mod wait;
mod wording;

use raft_simulator::playground::Command;

pub(crate) use self::arguments::number_of_node;
pub use self::arguments::{Cluster, LEADER, bare, count, optional, required, server_number};
pub use self::cluster::switch;
pub use self::condition::{News, ambiguities_in, condition_with_names, decider_of, time_of};
pub use self::faults::{Disks, remedies};
pub(crate) use self::message::empty_link;
pub use self::message::{message_kind, message_label};
pub use self::names::Naming;
pub use self::order::{Order, OrderError, Orders, TimedOrder, locate_orders};
pub use self::rule::{any_rule_named, rule_named};
pub(crate) use self::spelling::recap::Recap;
pub use self::spelling::recap::verb_of;
pub(crate) use self::spelling::spelling_of;
pub use self::synonyms::{Synonym, means, unclear};
pub use self::verbs::{Parsed, Verb, verb_called, verb_in, verbs};
pub use self::vocabulary::{Headword, Line, LookupError, Vocabulary};
pub use self::wait::{WAIT_MAX, Wait, seed};

/// Splits a line into its first word and the rest. `x=5` alone is a proposal. [`Vocabulary::read`] also knows
/// synonyms.
pub fn command_in(line: &str) -> (&str, &str) {
    let line = line.trim();
    let (first, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    if first.find('=').is_some_and(|place| place > 0) {
        ("propose", line)
    } else {
        (first, rest)
    }
}

/// Returns the commands that a line means in a cluster.
pub(crate) fn commands_of(line: &str, cluster: &Cluster<'_>) -> Result<Vec<Command>, String> {
    let (verb, arguments) = verb_in(line, cluster.played).map_err(|error| error.to_string())?;
    verb.parse(&arguments, cluster).map_err(|error| {
        if arguments.is_empty() && verb.usage != verb.name {
            format!(
                "`{}` needs an argument. Usage: {}. Example: {}",
                verb.name, verb.syntax, verb.example
            )
        } else {
            error
        }
    })
}
