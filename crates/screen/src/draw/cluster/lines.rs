//! The links of an island that are drawn as lines, and the styles of those lines.

use std::collections::BTreeMap;

use raft_consensus::types::{NodeId, Term};
use raft_simulator::playground::{NodeView, Place};
use ratatui::style::{Modifier, Style};

use super::seating::PartitionGroupLayout;
use crate::describe::election::{self, campaigns};
use crate::describe::server::ServerStatus;
use crate::draw::theme::Theme;
use crate::state::view::{Host, PaneInput};

/// So many cut links are still easy to tell apart.
const FEW_CUTS: usize = 4;

/// A link, with the lower ID first. Both directions share its cells.
pub(super) type UndirectedLink = (NodeId, NodeId);

impl PartitionGroupLayout {
    pub(super) fn has_link(&self, (one, other): UndirectedLink) -> bool {
        self.group.servers.contains(&one) && self.group.servers.contains(&other)
    }
}

/// Returns the links that work in at least one direction, if at least half of the links of an undivided
/// cluster are cut.
pub(super) fn few_working_links(input: &PaneInput<'_>) -> Option<Vec<UndirectedLink>> {
    let cluster = input.snapshot;
    let ids = || cluster.nodes.iter().map(|node| node.id);
    let links = ids().flat_map(|one| {
        ids()
            .filter(move |other| one < *other)
            .map(move |other| (one, other))
    });
    let (cut, working): (Vec<UndirectedLink>, Vec<UndirectedLink>) = links.partition(|&(one, other)| {
        cluster.cut.contains(&(one, other)) && cluster.cut.contains(&(other, one))
    });
    (cut.len() > FEW_CUTS && cut.len() >= working.len() && input.groups().len() < 2).then_some(working)
}

/// True if lines are single dots. The font of the page has no Braille patterns.
pub(super) fn is_plain(input: &PaneInput<'_>, theme: &Theme) -> bool {
    theme.is_ascii || input.view.host == Host::Page
}

/// Returns the style of an ordinary line. Single dots are faint enough.
pub(super) fn faint(term: Term, input: &PaneInput<'_>, theme: &Theme) -> Style {
    if is_plain(input, theme) {
        theme.term(term)
    } else {
        theme.term(term).add_modifier(Modifier::DIM)
    }
}

/// Returns the lines from each leader to its members, and from each candidate to its voters.
pub(super) fn lines_of_roles(
    input: &PaneInput<'_>,
    island: &PartitionGroupLayout,
    theme: &Theme,
) -> BTreeMap<UndirectedLink, Style> {
    let cluster = input.snapshot;
    let mut lines = BTreeMap::new();
    let focus = input.focused_server(&island.group.servers);
    let mut join = |one: NodeId, other: NodeId, style| {
        if island.has_link((one, other)) && focus.is_none_or(|server| server == one || server == other) {
            lines.insert((one.min(other), one.max(other)), style);
        }
    };

    let vote_style = |candidate: NodeId| {
        let term = cluster.node(candidate).map(|node| node.term);
        theme.term(term.unwrap_or_default()).add_modifier(Modifier::BOLD)
    };

    // These lines alone show which server has voted for two leaders.
    let rival_votes = input.votes_for_rivals();
    if !rival_votes.is_empty() {
        for vote in rival_votes {
            join(vote.voter, vote.candidate, vote_style(vote.candidate));
        }
        return lines;
    }

    // A beginner takes the lines for cables, so a candidate of the course has all of them.
    let joins_all = |node: &&NodeView| {
        ServerStatus::of(node, cluster).is_active() && (input.view.course.is_some() || !campaigns(node))
    };
    for node in cluster.nodes.iter().filter(joins_all) {
        let is_member = |id| cluster.place_in(id, node) != Place::Outsider;
        let others = cluster.nodes.iter();
        for other in others.filter(|other| other.id != node.id && other.is_up() && is_member(other.id)) {
            join(node.id, other.id, faint(node.term, input, theme));
        }
    }

    for vote in election::votes(cluster) {
        join(vote.voter, vote.candidate, vote_style(vote.candidate));
    }
    lines
}
