//! Completions for command arguments, with explanations.

use raft_consensus::__private::AnyRule;
use raft_play_files::__private::language::LEADER;
use raft_play_files::__private::slides::{lecture_names, lecture_title};
use raft_play_files::__private::{all_stories, rule_of};
use raft_play_files::without::Story;
use raft_simulator::playground::{Condition, NodeView};

use crate::input::palette::CommandScope;
use crate::state::view::Tab;

pub(super) fn nothing(_: &CommandScope<'_>) -> Vec<(String, String)> {
    Vec::new()
}

pub(super) fn lectures(_: &CommandScope<'_>) -> Vec<(String, String)> {
    lecture_names()
        .map(|name| (name.to_owned(), lecture_title(name).unwrap_or_default()))
        .collect()
}

pub(super) fn any_node(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let state = |condition| match condition {
        Condition::Up => "up",
        Condition::Frozen => "frozen",
        Condition::Down => "down",
    };
    let nodes = scope.cluster.nodes.iter().map(|node| {
        (
            scope.argument(node.id),
            format!(
                "{}, {}, term {}",
                scope.names.of(node.id),
                state(node.condition),
                node.term
            ),
        )
    });
    nodes.chain(leader(scope)).collect()
}

fn leader(scope: &CommandScope<'_>) -> Option<(String, String)> {
    let leader = scope.cluster.leaders().first().copied()?;
    let what = format!(
        "{}, the leader of term {}",
        scope.names.of(leader.id),
        leader.term
    );
    Some((LEADER.to_owned(), what))
}

/// Returns the servers that are writing to their disks.
pub(super) fn writing(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let nodes = scope.cluster.nodes.iter();
    let writing = nodes.filter(|node| !node.writes.is_empty());
    let row = |node: &NodeView| {
        let under_way = format!(
            "{} has {} in progress",
            scope.names.of(node.id),
            node.writes.len()
        );
        (scope.argument(node.id), under_way)
    };
    writing.map(row).collect()
}

/// Returns all addresses that each server knows.
pub(super) fn known_routes(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let nodes = scope.cluster.nodes.iter();
    let routes = nodes.flat_map(|node| {
        let known = node.routes.known().iter();
        known.map(|(other, known)| {
            (
                format!("{} of {}", scope.argument(node.id), scope.argument(*other)),
                format!(
                    "{} knows {} at {}",
                    scope.names.of(node.id),
                    scope.names.of(*other),
                    known.route.address
                ),
            )
        })
    });
    routes.collect()
}

pub(super) fn followers(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let leader = scope.cluster.leaders().first().map(|leader| leader.id);
    let followers = scope.cluster.nodes.iter().filter(|node| Some(node.id) != leader);
    followers
        .map(|node| {
            (
                scope.argument(node.id),
                format!("{} becomes the leader", scope.names.of(node.id)),
            )
        })
        .collect()
}

pub(super) fn switches(_: &CommandScope<'_>) -> Vec<(String, String)> {
    ["on", "off"]
        .map(|word| (word.to_owned(), format!("switch it {word}")))
        .to_vec()
}

pub(super) fn motions(_: &CommandScope<'_>) -> Vec<(String, String)> {
    owned(&[
        ("smooth", "messages move along their links"),
        ("reduced", "messages do not move"),
    ])
}

pub(super) fn workloads(_: &CommandScope<'_>) -> Vec<(String, String)> {
    owned(&[
        ("5", "5 requests per second for x, y and z, 30 % of them reads"),
        ("5 keys 1", "all of them for x"),
        ("20 keys 10 skew 80", "80 % for x, the rest for ten keys"),
        ("5 reads 90", "mostly reads"),
        ("5 at 1", "all requests go to server 1"),
        ("off", "no automatic requests"),
    ])
}

pub(super) fn compactions(_: &CommandScope<'_>) -> Vec<(String, String)> {
    owned(&[
        ("8", "a snapshot after every 8 entries"),
        ("8 keep 4", "and 4 entries stay behind, for slow followers"),
        ("1024 bytes", "after this many bytes of entries"),
        ("off", "no snapshots"),
    ])
}

/// After a rule in the list of `break`, it opens the story of that rule.
pub(in crate::input::palette) const STORY: &str = " ?";

/// Returns each rule once. One that can't be broken now comes last, and leads to its story.
pub(super) fn kept_rules(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let row = |story: Story| {
        let rule = rule_of(&story);
        if matches!(rule, AnyRule::Whole(rule) if scope.cluster.settings.rules.keeps(rule)) {
            (
                rule.to_string(),
                format!("{} ({})", rule.sentence(), rule.section()),
            )
        } else {
            (
                format!("{rule}{STORY}"),
                format!("see the harm: {}", story.harm.words()),
            )
        }
    };

    let mut rows: Vec<_> = all_stories().into_iter().map(row).collect();
    rows.sort_by_key(|(rule, _)| rule.ends_with(STORY));
    rows
}

pub(super) fn stories(_: &CommandScope<'_>) -> Vec<(String, String)> {
    let row = |story: Story| (rule_of(&story).to_string(), story.harm.words().to_owned());
    all_stories().into_iter().map(row).collect()
}

pub(super) fn broken_rules(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let broken = AnyRule::broken_in(scope.cluster.settings.rules);
    broken
        .map(|rule| (rule.to_string(), rule.sentence().to_owned()))
        .collect()
}

pub(super) fn speeds(_: &CommandScope<'_>) -> Vec<(String, String)> {
    let what = [
        ("auto", "slower while important messages are on their way"),
        ("1/100", "a hundredth of real time"),
        ("1/20", "a twentieth of real time"),
        ("1", "real time"),
        ("max", "as fast as possible"),
    ];
    owned(&what)
}

pub(super) fn views(_: &CommandScope<'_>) -> Vec<(String, String)> {
    owned(&[
        ("cluster", "only the ring"),
        ("story", "only the Story"),
        ("logs", "only the logs"),
        ("inspector", "only the inspector"),
        ("off", "all of them"),
    ])
}

pub(super) fn tabs(_: &CommandScope<'_>) -> Vec<(String, String)> {
    let what = |tab| match tab {
        Tab::Node => "the selected server",
        Tab::Branches => "the branches of this run",
        Tab::Disk => "the selected server's disk",
        Tab::Clients => "client requests, and if they are linearizable",
    };
    let tabs = Tab::ALL.iter();
    tabs.map(|tab| (tab.name().to_owned(), what(*tab).to_owned()))
        .collect()
}

pub(super) fn themes(_: &CommandScope<'_>) -> Vec<(String, String)> {
    owned(&[
        ("dark", "light on dark, safe for colour-blind people"),
        ("light", "dark on light"),
        ("high-contrast", "few colours, high contrast"),
        ("mono", "no colour"),
    ])
}

fn owned(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs
        .iter()
        .map(|(words, what)| ((*words).to_owned(), (*what).to_owned()))
        .collect()
}

pub(super) fn shapes(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let selected = scope.selected.map_or_else(String::new, |id| scope.argument(id));
    let about = |form: &str, what: &str| {
        (
            format!("{form} {selected}").trim_end().to_owned(),
            what.to_owned(),
        )
    };
    let count = scope.cluster.nodes.len();
    let mut shapes = vec![about("one-way", "it receives messages, but can't send any")];
    if count >= 3 {
        shapes.push(about("minority", "it is in a minority, cut off from the rest"));
        shapes.push(about("star", "all servers reach only this one"));
        shapes.push(about("bridge", "two halves that only this server connects"));
    }
    if count >= 4 {
        shapes.push(("ring".to_owned(), "each server reaches two neighbours".to_owned()));
    }
    shapes.push((
        "flaky".to_owned(),
        "slow, and one of five messages is lost".to_owned(),
    ));
    shapes
}
