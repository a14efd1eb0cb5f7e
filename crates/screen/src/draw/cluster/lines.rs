//! Chooses which links of an island are drawn as lines, and in which style.

use std::collections::BTreeMap;

use raft_consensus::types::{NodeId, Term};
use raft_simulator::playground::{NodeView, Place};
use ratatui::style::{Modifier, Style};

use super::seating::PartitionGroupLayout;
use crate::describe::election::{self, is_campaigning};
use crate::describe::server::ServerStatus;
use crate::draw::theme::Theme;
use crate::state::focus::is_crowded;
use crate::state::frame::FrameInput;
use crate::state::view::Host;

/// Up to this many cut links are easy to tell apart.
const MAX_DISTINGUISHABLE_CUTS: usize = 4;

/// A link, with the lower ID first. Both directions share its cells.
pub(super) type UndirectedLink = (NodeId, NodeId);

/// The links that are drawn as lines, each with its style.
pub(super) type LinkLines = BTreeMap<UndirectedLink, Style>;

pub(super) fn to_undirected_link(from: NodeId, to: NodeId) -> UndirectedLink {
    (from.min(to), from.max(to))
}

impl PartitionGroupLayout {
    /// True if both ends of the link are in this group.
    pub(super) fn contains_link(&self, (from, to): UndirectedLink) -> bool {
        self.group.servers.contains(&from) && self.group.servers.contains(&to)
    }

    /// Returns a function that tells if a working link may be drawn. In a crowded group, that is
    /// only true for the links of the focused server.
    pub(super) fn build_focus_filter(
        &self,
        input: &FrameInput<'_>,
    ) -> impl Fn(UndirectedLink) -> bool + use<> {
        let has_room_for_all = !is_crowded(&self.group.servers);
        let focused_server = input.focused_server_if_group_is_crowded(&self.group.servers);
        move |(from, to)| has_room_for_all || focused_server == Some(from) || focused_server == Some(to)
    }
}

/// Returns the links that work in at least one direction, if they are easier to show than the cut
/// ones. That is the case if the cluster isn't partitioned, but many links, and at least half, are
/// cut.
pub(super) fn working_links_if_mostly_cut(input: &FrameInput<'_>) -> Option<Vec<UndirectedLink>> {
    let cluster = input.cluster;
    let mut working_links = Vec::new();
    let mut cut_count = 0;
    for from in &cluster.nodes {
        for to in cluster.nodes.iter().filter(|to| from.id < to.id) {
            let is_cut_both_ways =
                cluster.cut.contains(&(from.id, to.id)) && cluster.cut.contains(&(to.id, from.id));
            if is_cut_both_ways {
                cut_count += 1;
            } else {
                working_links.push((from.id, to.id));
            }
        }
    }

    let is_mostly_cut = cut_count > MAX_DISTINGUISHABLE_CUTS && cut_count >= working_links.len();
    if is_mostly_cut && input.visible_or_drafted_partition_groups().len() < 2 {
        Some(working_links)
    } else {
        None
    }
}

/// True if lines are drawn with plain dots instead of Braille patterns, which the font of the web
/// page lacks.
pub(super) fn uses_plain_dots(input: &FrameInput<'_>, theme: &Theme) -> bool {
    theme.is_ascii || input.view.host == Host::Page
}

/// Returns the style of an ordinary line. Plain dots are faint enough without dimming.
pub(super) fn faint_line_style(term: Term, input: &FrameInput<'_>, theme: &Theme) -> Style {
    if uses_plain_dots(input, theme) {
        theme.term(term)
    } else {
        theme.term(term).add_modifier(Modifier::DIM)
    }
}

/// Returns the lines from each leader to the members of its cluster, and from each candidate to its
/// voters.
pub(super) fn collect_leader_and_vote_lines(
    input: &FrameInput<'_>,
    island: &PartitionGroupLayout,
    theme: &Theme,
) -> LinkLines {
    let cluster = input.cluster;
    let is_in_focus = island.build_focus_filter(input);

    let mut lines = LinkLines::new();
    let mut add_line = |from: NodeId, to: NodeId, style| {
        if island.contains_link((from, to)) && is_in_focus((from, to)) {
            lines.insert(to_undirected_link(from, to), style);
        }
    };
    let vote_style = |candidate: NodeId| {
        let term = cluster.node(candidate).map(|node| node.term);
        theme.term(term.unwrap_or_default()).add_modifier(Modifier::BOLD)
    };

    // With rival leaders, draw only their votes, which show which server has voted for both.
    let rival_votes = input.votes_for_rival_leaders();
    if !rival_votes.is_empty() {
        for vote in rival_votes {
            add_line(vote.voter, vote.candidate, vote_style(vote.candidate));
        }
        return lines;
    }

    let has_lines_to_all = |node: &&NodeView| {
        ServerStatus::from_node(node, cluster).is_leader_or_candidate()
            && (input.view.shown().candidate_links || !is_campaigning(node))
    };
    for node in cluster.nodes.iter().filter(has_lines_to_all) {
        let is_member = |id| cluster.place_in(id, node) != Place::Outsider;
        for peer in &cluster.nodes {
            if peer.id != node.id && peer.is_up() && is_member(peer.id) {
                add_line(node.id, peer.id, faint_line_style(node.term, input, theme));
            }
        }
    }

    for vote in election::collect_candidate_votes(cluster) {
        add_line(vote.voter, vote.candidate, vote_style(vote.candidate));
    }
    lines
}
