//! Completions for command arguments, with explanations.

use raft_play_files::language::LEADER;
use raft_play_files::teaching::slides::{find_included_lecture_title, lecture_names};
use raft_play_files::teaching::without::Counterexample;
use raft_simulator::playground::Condition;

use super::Completion;
use crate::input::palette::CommandScope;
use crate::state::view::Tab;

pub(super) fn suggest_nothing(_: &CommandScope<'_>) -> Vec<Completion> {
    Vec::new()
}

pub(super) fn suggest_lectures(_: &CommandScope<'_>) -> Vec<Completion> {
    lecture_names()
        .map(|name| Completion::new(name, find_included_lecture_title(name).unwrap_or_default()))
        .collect()
}

/// Suggests each server, e.g. `3` as `S3, up, term 2`, and then `leader` if there is one.
pub(super) fn suggest_servers(scope: &CommandScope<'_>) -> Vec<Completion> {
    let mut completions = Vec::new();
    for node in &scope.cluster.nodes {
        let name = scope.names.of(node.id);
        let condition = match node.condition {
            Condition::Up => "up",
            Condition::Frozen => "frozen",
            Condition::Down => "down",
        };
        completions.push(Completion {
            argument: scope.format_server_argument(node.id),
            explanation: format!("{name}, {condition}, term {}", node.term),
        });
    }

    if let Some(leader) = scope.cluster.leaders().first() {
        let name = scope.names.of(leader.id);
        let explanation = format!("{name}, the leader of term {}", leader.term);
        completions.push(Completion::new(LEADER, explanation));
    }
    completions
}

/// Suggests the servers that have disk writes in progress.
pub(super) fn suggest_servers_with_pending_writes(scope: &CommandScope<'_>) -> Vec<Completion> {
    let nodes = scope.cluster.nodes.iter();
    nodes
        .filter(|node| !node.writes.is_empty())
        .map(|node| Completion {
            argument: scope.format_server_argument(node.id),
            explanation: format!(
                "{} has {} in progress",
                scope.names.of(node.id),
                node.writes.len()
            ),
        })
        .collect()
}

/// Suggests each address that a server knows for a peer, e.g. `1 of 2` for S1's route to S2.
pub(super) fn suggest_known_routes(scope: &CommandScope<'_>) -> Vec<Completion> {
    let mut completions = Vec::new();
    for node in &scope.cluster.nodes {
        let node_name = scope.names.of(node.id);
        let node_argument = scope.format_server_argument(node.id);

        for (peer, known_route) in node.routes.known().iter() {
            let peer_name = scope.names.of(*peer);
            let peer_argument = scope.format_server_argument(*peer);
            completions.push(Completion {
                argument: format!("{node_argument} of {peer_argument}"),
                explanation: format!("{node_name} knows {peer_name} at {}", known_route.route.address),
            });
        }
    }
    completions
}

/// Suggests all servers except the leader, for the commands that make one of them the leader.
pub(super) fn suggest_non_leader_servers(scope: &CommandScope<'_>) -> Vec<Completion> {
    let leader_id = scope.cluster.leaders().first().map(|leader| leader.id);
    let followers = scope
        .cluster
        .nodes
        .iter()
        .filter(|node| Some(node.id) != leader_id);

    followers
        .map(|node| Completion {
            argument: scope.format_server_argument(node.id),
            explanation: format!("{} becomes the leader", scope.names.of(node.id)),
        })
        .collect()
}

pub(super) fn suggest_on_and_off(_: &CommandScope<'_>) -> Vec<Completion> {
    vec![
        Completion::new("on", "switch it on"),
        Completion::new("off", "switch it off"),
    ]
}

/// Suggests the ways to animate messages.
pub(super) fn suggest_motion_settings(_: &CommandScope<'_>) -> Vec<Completion> {
    vec![
        Completion::new("smooth", "messages move along their links"),
        Completion::new("reduced", "messages do not move"),
    ]
}

pub(super) fn suggest_workloads(_: &CommandScope<'_>) -> Vec<Completion> {
    vec![
        Completion::new("5", "5 requests per second for x, y and z, 30 % of them reads"),
        Completion::new("5 keys 1", "all of them for x"),
        Completion::new("20 keys 10 skew 80", "80 % for x, the rest for ten keys"),
        Completion::new("5 reads 90", "mostly reads"),
        Completion::new("5 at 1", "all requests go to server 1"),
        Completion::new("off", "no automatic requests"),
    ]
}

pub(super) fn suggest_compaction_settings(_: &CommandScope<'_>) -> Vec<Completion> {
    vec![
        Completion::new("8", "a snapshot after every 8 entries"),
        Completion::new("8 keep 4", "and 4 entries stay behind, for slow followers"),
        Completion::new("1024 bytes", "after this many bytes of entries"),
        Completion::new("off", "no snapshots"),
    ]
}

/// Makes `break RULE` open the rule's story, which shows what goes wrong without the rule.
pub(in crate::input::palette) const STORY_SUFFIX: &str = " ?";

/// Suggests each rule once. Rules that can't be broken now come last, and open their story instead.
pub(super) fn suggest_rules_to_break(scope: &CommandScope<'_>) -> Vec<Completion> {
    let mut breakable_rules = Vec::new();
    let mut story_links = Vec::new();

    for story in Counterexample::all() {
        let rule = story.rule;
        let can_break = rule.part_of().is_none() && scope.cluster.settings.rules.keeps(rule);
        if can_break {
            breakable_rules.push(Completion {
                argument: rule.to_string(),
                explanation: format!("{} ({})", rule.sentence(), rule.section()),
            });
        } else {
            story_links.push(Completion {
                argument: format!("{rule}{STORY_SUFFIX}"),
                explanation: format!("see the harm: {}", story.harm.words()),
            });
        }
    }

    breakable_rules.into_iter().chain(story_links).collect()
}

/// Suggests each rule that has a story, explained by what goes wrong without the rule.
pub(super) fn suggest_rule_stories(_: &CommandScope<'_>) -> Vec<Completion> {
    Counterexample::all()
        .into_iter()
        .map(|story| Completion::new(story.rule.to_string(), story.harm.words()))
        .collect()
}

pub(super) fn suggest_broken_rules(scope: &CommandScope<'_>) -> Vec<Completion> {
    scope
        .cluster
        .settings
        .rules
        .broken()
        .map(|rule| Completion::new(rule.to_string(), rule.sentence()))
        .collect()
}

pub(super) fn suggest_speeds(_: &CommandScope<'_>) -> Vec<Completion> {
    vec![
        Completion::new("auto", "slower while important messages are on their way"),
        Completion::new("1/100", "a hundredth of real time"),
        Completion::new("1/20", "a twentieth of real time"),
        Completion::new("1", "real time"),
        Completion::new("max", "as fast as possible"),
    ]
}

pub(super) fn suggest_panes_to_zoom(_: &CommandScope<'_>) -> Vec<Completion> {
    vec![
        Completion::new("cluster", "only the ring"),
        Completion::new("story", "only the Story"),
        Completion::new("logs", "only the logs"),
        Completion::new("inspector", "only the inspector"),
        Completion::new("off", "all of them"),
    ]
}

pub(super) fn suggest_inspector_tabs(_: &CommandScope<'_>) -> Vec<Completion> {
    let describe_tab = |tab| match tab {
        Tab::Node => "the selected server",
        Tab::Branches => "the branches of this run",
        Tab::Disk => "the selected server's disk",
        Tab::Clients => "client requests, and if they are linearizable",
    };

    Tab::ALL
        .iter()
        .map(|tab| Completion::new(tab.name(), describe_tab(*tab)))
        .collect()
}

pub(super) fn suggest_themes(_: &CommandScope<'_>) -> Vec<Completion> {
    vec![
        Completion::new("dark", "light on dark, safe for colour-blind people"),
        Completion::new("light", "dark on light"),
        Completion::new("high-contrast", "few colours, high contrast"),
        Completion::new("mono", "no colour"),
    ]
}

/// Suggests the network shapes that the cluster has enough servers for. Shapes that centre on one
/// server name the selected one, e.g. `star 3`.
pub(super) fn suggest_network_shapes(scope: &CommandScope<'_>) -> Vec<Completion> {
    let selected_server = scope
        .selected
        .map_or_else(String::new, |id| scope.format_server_argument(id));
    let around_selected = |shape: &str, explanation: &str| {
        let argument = format!("{shape} {selected_server}");
        Completion::new(argument.trim_end(), explanation)
    };

    let server_count = scope.cluster.nodes.len();
    let mut shapes = vec![around_selected(
        "one-way",
        "it receives messages, but can't send any",
    )];
    if server_count >= 3 {
        shapes.push(around_selected(
            "minority",
            "it is in a minority, cut off from the rest",
        ));
        shapes.push(around_selected("star", "all servers reach only this one"));
        shapes.push(around_selected(
            "bridge",
            "two halves that only this server connects",
        ));
    }
    if server_count >= 4 {
        shapes.push(Completion::new("ring", "each server reaches two neighbours"));
    }
    shapes.push(Completion::new("flaky", "slow, and one of five messages is lost"));
    shapes
}
