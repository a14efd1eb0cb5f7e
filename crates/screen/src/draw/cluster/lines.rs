//! The links of an island that are drawn as lines, and the styles of those lines.

use std::collections::BTreeMap;

use raft_consensus::types::{NodeId, Term};
use raft_simulator::playground::{NodeView, Place};
use ratatui::style::{Modifier, Style};

use super::seating::Island;
use crate::describe::election::{self, campaigns};
use crate::describe::server::Standing;
use crate::draw::theme::Theme;
use crate::state::view::{Host, Scene};

/// So many cut links are still easy to tell apart.
const FEW_CUTS: usize = 4;

/// A link, with the lower ID first. Both directions share its cells.
pub(super) type Link = (NodeId, NodeId);

impl Island {
    pub(super) fn has_link(&self, (one, other): Link) -> bool {
        self.group.servers.contains(&one) && self.group.servers.contains(&other)
    }
}

/// Returns the links that work in at least one direction, if at least half of the links of an undivided
/// cluster are cut.
pub(super) fn few_working_links(scene: &Scene<'_>) -> Option<Vec<Link>> {
    let snapshot = scene.snapshot;
    let ids = || snapshot.nodes.iter().map(|node| node.id);
    let links = ids().flat_map(|one| {
        ids()
            .filter(move |other| one < *other)
            .map(move |other| (one, other))
    });
    let (cut, working): (Vec<Link>, Vec<Link>) = links.partition(|&(one, other)| {
        snapshot.cut.contains(&(one, other)) && snapshot.cut.contains(&(other, one))
    });
    (cut.len() > FEW_CUTS && cut.len() >= working.len() && scene.groups().len() < 2).then_some(working)
}

/// True if lines are single dots. The font of the page has no Braille patterns.
pub(super) fn is_plain(scene: &Scene<'_>, theme: &Theme) -> bool {
    theme.is_ascii || scene.view.host == Host::Page
}

/// Returns the style of an ordinary line. Single dots are faint enough.
pub(super) fn faint(term: Term, scene: &Scene<'_>, theme: &Theme) -> Style {
    if is_plain(scene, theme) {
        theme.term(term)
    } else {
        theme.term(term).add_modifier(Modifier::DIM)
    }
}

/// Returns the lines from each leader to its members, and from each candidate to its voters.
pub(super) fn lines_of_roles(scene: &Scene<'_>, island: &Island, theme: &Theme) -> BTreeMap<Link, Style> {
    let snapshot = scene.snapshot;
    let mut lines = BTreeMap::new();
    let mut join = |one: NodeId, other: NodeId, style| {
        if island.has_link((one, other)) {
            lines.insert((one.min(other), one.max(other)), style);
        }
    };

    // A beginner takes the lines for cables, so a candidate of the course has all of them.
    let joins_all = |node: &&NodeView| {
        Standing::of(node, snapshot).is_active() && (scene.view.course.is_some() || !campaigns(node))
    };
    for node in snapshot.nodes.iter().filter(joins_all) {
        let is_member = |id| snapshot.place_in(id, node) != Place::Outsider;
        let others = snapshot.nodes.iter();
        for other in others.filter(|other| other.id != node.id && other.is_up() && is_member(other.id)) {
            join(node.id, other.id, faint(node.term, scene, theme));
        }
    }

    for vote in election::votes(snapshot) {
        let term = snapshot.node(vote.candidate).map(|node| node.term);
        let style = theme.term(term.unwrap_or_default());
        join(vote.voter, vote.candidate, style.add_modifier(Modifier::BOLD));
    }
    lines
}
