//! Cluster commands: timers, limits, membership, options and rules.

use raft_play_files::__private::language::{any_rule_named, required};

use super::super::complete::{
    STORY, any_node, broken_rules, compactions, followers, kept_rules, known_routes, stories, switches,
};
use super::super::{PaletteCommand, intent, verb};
use crate::state::intent::PaletteIntent;
use crate::state::opening::Opening;

pub(super) fn words() -> Vec<PaletteCommand> {
    vec![
        verb("election-timeout"),
        verb("heartbeat"),
        verb("batch"),
        verb("transfer").with(followers),
        verb("lease").with(switches),
        verb("uncommitted-limit"),
        verb("snapshot").with(any_node),
        verb("compact").with(compactions),
        verb("chunk"),
        verb("join"),
        verb("promote").with(any_node),
        verb("demote").with(any_node),
        verb("remove").with(any_node),
        verb("reconfigure"),
        verb("autopromote").with(switches),
        verb("reroute").with(switches),
        verb("gossip").with(switches),
        verb("lose-route").with(known_routes),
        verb("readdress").with(any_node),
        verb("prevote").with(switches),
        verb("checkquorum").with(switches),
        verb("break")
            .except(|text| Some(story(text.strip_suffix(STORY)?.trim_end())))
            .with(kept_rules),
        intent(
            "without",
            "without RULE",
            "see what goes wrong without a rule",
            |text, _| story(required(text)?),
        )
        .like("without one-vote-per-term")
        .with(stories),
        verb("keep").with(broken_rules),
    ]
}

fn story(rule: &str) -> Result<PaletteIntent, String> {
    Ok(PaletteIntent::Open(Opening::Story(
        any_rule_named(rule)?.to_string(),
    )))
}
