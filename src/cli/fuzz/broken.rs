//! The values of `fuzz --break`.

use clap::{ArgMatches, Args, Command, FromArgMatches};
use raft_consensus::AnyRule;
use raft_play_files::language::parse_rule_or_part;

/// The rules to break. `FuzzArgs::rules` declares the option, but its type can't represent a part
/// of a rule. So this type declares no option, and parses the same values a second time.
#[derive(Clone, Debug)]
pub(crate) struct RulesToBreak(pub(crate) Vec<AnyRule>);

impl Args for RulesToBreak {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

impl FromArgMatches for RulesToBreak {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        // The option's value parser has already rejected unknown names, so nothing is dropped here.
        let names = matches.get_raw("rules").into_iter().flatten();
        let rules = names.filter_map(|name| parse_rule_or_part(name.to_str()?).ok());
        Ok(Self(rules.collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        if matches.contains_id("rules") {
            *self = Self::from_arg_matches(matches)?;
        }
        Ok(())
    }
}
