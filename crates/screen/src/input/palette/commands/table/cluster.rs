//! Cluster commands: timers, limits, membership, options and rules.

use raft_play_files::language::{parse_rule, require_argument};

use super::super::complete::{
    STORY_SUFFIX, suggest_broken_rules, suggest_compaction_settings, suggest_known_routes,
    suggest_non_leader_servers, suggest_on_and_off, suggest_rule_stories, suggest_rules_to_break,
    suggest_servers,
};
use super::super::{PaletteCommand, action_command, cluster_command};
use crate::state::action::Action;
use crate::state::opening::Opening;

pub(super) fn commands() -> Vec<PaletteCommand> {
    vec![
        cluster_command("election-timeout"),
        cluster_command("heartbeat"),
        cluster_command("batch"),
        cluster_command("transfer").with_completions(suggest_non_leader_servers),
        cluster_command("lease").with_completions(suggest_on_and_off),
        cluster_command("uncommitted-limit"),
        cluster_command("snapshot").with_completions(suggest_servers),
        cluster_command("compact").with_completions(suggest_compaction_settings),
        cluster_command("chunk"),
        cluster_command("join"),
        cluster_command("promote").with_completions(suggest_servers),
        cluster_command("demote").with_completions(suggest_servers),
        cluster_command("remove").with_completions(suggest_servers),
        cluster_command("reconfigure"),
        cluster_command("autopromote").with_completions(suggest_on_and_off),
        cluster_command("reroute").with_completions(suggest_on_and_off),
        cluster_command("gossip").with_completions(suggest_on_and_off),
        cluster_command("lose-route").with_completions(suggest_known_routes),
        // Its alias `move` is refused as ambiguous, so the help doesn't offer it.
        cluster_command("readdress")
            .with_aliases(&[])
            .with_completions(suggest_servers),
        cluster_command("prevote").with_completions(suggest_on_and_off),
        cluster_command("checkquorum").with_completions(suggest_on_and_off),
        cluster_command("break")
            .with_screen_parser(|text| {
                // `break RULE ?` is the same as `without RULE`.
                let rule_name = text.strip_suffix(STORY_SUFFIX)?;
                Some(parse_rule_story(rule_name.trim_end()))
            })
            .with_completions(suggest_rules_to_break),
        action_command(
            "without",
            "without RULE",
            "see what goes wrong without a rule",
            |text, _| parse_rule_story(require_argument(text)?),
        )
        .with_example("without one-vote-per-term")
        .with_completions(suggest_rule_stories),
        cluster_command("keep").with_completions(suggest_broken_rules),
    ]
}

/// Parses the name of a rule, e.g. `one-vote-per-term`, into the action to open the rule's story.
fn parse_rule_story(rule_name: &str) -> Result<Action, String> {
    let rule = parse_rule(rule_name)?;
    Ok(Action::Open(Opening::Without(rule)))
}
