//! The picture of the cluster: cards for the servers, islands for the groups, and the messages between.

mod beside;
mod card;
mod client;
mod lines;
mod route;
mod seating;
mod wires;

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::ClusterView;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use self::client::ClientCardAreas;
pub(super) use self::seating::ServerLayout;
use super::text::{Pen, longest};
use super::{Hit, pane};
use crate::describe::election;
use crate::describe::faults::{FaultLabel, FaultSite};
use crate::describe::groups::PartitionGroup;
use crate::draw::theme::{Theme, glyph};
use crate::state::view::{Overlay, Pane, PaneInput};

/// Height from which the pane keeps its frame around islands.
const ROOMY_FROM: u16 = 16;

/// The parts of the pane.
struct ClusterPaneLayout {
    has_frame: bool,
    inner: Rect,
    client: Option<ClientCardAreas>,
    layout: ServerLayout,
}

impl ClusterPaneLayout {
    fn of(input: &PaneInput<'_>, area: Rect) -> Option<Self> {
        let has_frame = !input.view.presents && (area.height >= ROOMY_FROM || input.groups().len() < 2);
        let inner = if has_frame { pane::inner(area) } else { area };

        // On a projector, the servers are centred until there is a client. A scene keeps the client's
        // place, because the leader's count is drawn there, and the notes can refer to it.
        let view = input.view;
        let has_place = !view.presents || !view.requests.is_empty() || !view.notes.steps.is_empty();

        // Many servers need the client's place, too.
        let mut rest = inner;
        let client = has_place.then(|| ClientCardAreas::take(&mut rest)).flatten();
        let beside_client = ServerLayout::of(input, rest);
        let (client, layout) = match beside_client {
            Some(layout) => (client, layout),
            None => (None, ServerLayout::of(input, inner)?),
        };
        Some(Self {
            has_frame,
            inner,
            client,
            layout,
        })
    }
}

/// True if a pane of this size has room for all servers.
pub(super) fn fits(input: &PaneInput<'_>, area: Rect) -> bool {
    ClusterPaneLayout::of(input, area).is_some()
}

/// The facts that the pane has found room for. The logs need not repeat them.
#[derive(Default)]
pub(super) struct DrawnClusterParts {
    pub(super) has_client: bool,
    /// The servers with a remark such as `(stale)` beside their card.
    pub(super) remarked: BTreeSet<NodeId>,
}

pub(super) fn draw(
    input: &PaneInput<'_>,
    faults: &[FaultLabel],
    shows_counts: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> DrawnClusterParts {
    let Some(parts) = ClusterPaneLayout::of(input, area) else {
        return DrawnClusterParts::default();
    };
    if parts.has_frame {
        pane::draw("Cluster", &legend(input), theme, area, buffer);
    }

    let remarked = draw_seating(input, &parts.layout, faults, theme, buffer);
    if let Some(client) = &parts.client {
        client.draw_texts(input, shows_counts, theme, buffer);
        client.draw(input, &parts.layout, parts.inner, theme, buffer);
    }
    DrawnClusterParts {
        has_client: parts.client.is_some(),
        remarked,
    }
}

/// Explains the signs that stay on the screen for a while. A message explains itself.
fn legend(input: &PaneInput<'_>) -> String {
    let cluster = input.snapshot;
    if matches!(input.view.overlay, Some(Overlay::Why(_))) {
        let is_ahead = input.journey.cursor >= Some(input.journey.passed(input.story.len()));
        if is_ahead {
            "just before this step".to_owned()
        } else {
            format!("at {} s", cluster.now)
        }
    } else if lines::few_working_links(input).is_some() {
        "only these links work".to_owned()
    } else if !input.cut_links().is_empty() {
        format!("{} cut link", glyph::DOWN)
    } else if let Some(server) = input.focused_servers().first() {
        format!("only the links of {}", input.story.names().of(*server))
    } else if is_tied(cluster) || !input.votes_for_rivals().is_empty() {
        "line: a vote".to_owned()
    } else if cluster.is_observed {
        String::new()
    } else if cluster.leaders().is_empty() {
        format!("{} election timer", glyph::LINE)
    } else {
        format!("{} heartbeat", glyph::HEARTBEAT)
    }
}

/// True if several candidates have votes of other servers.
fn is_tied(cluster: &ClusterView) -> bool {
    let votes = election::votes(cluster);
    votes.iter().any(|vote| vote.candidate != votes[0].candidate)
}

/// Draws the islands with their servers and messages. Returns the servers that have got a remark on their role.
pub(super) fn draw_seating(
    input: &PaneInput<'_>,
    layout: &ServerLayout,
    faults: &[FaultLabel],
    theme: &Theme,
    buffer: &mut Buffer,
) -> BTreeSet<NodeId> {
    let mut remarked = BTreeSet::new();
    for island in &layout.islands {
        if let Some(frame) = island.frame {
            draw_island(&island.group, theme, frame, buffer);
        }
        for (id, area) in &island.seats {
            if let Some(node) = input.snapshot.node(*id) {
                let fault = faults
                    .iter()
                    .filter(|fault| !fault.is_hidden)
                    .find(|fault| [FaultSite::Server(*id), FaultSite::AllDisks].contains(&fault.site));
                card::draw(input, node, fault, theme, *area, buffer);
            }
        }
        remarked.extend(wires::draw(input, island, faults, theme, buffer));
    }
    remarked
}

fn draw_island(group: &PartitionGroup, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let style = match group.is_majority {
        Some(true) => theme.good,
        Some(false) => theme.wall,
        None => theme.warn,
    };
    pane::outline(pane::DASHED, style.remove_modifier(Modifier::BOLD), area, buffer);
    let title = longest(&group.titles(), area.width.saturating_sub(4));
    if !title.is_empty() {
        Pen::new(buffer, area, 0)
            .skip(1)
            .write(&format!(" {title} "), style.add_modifier(Modifier::BOLD));
    }
}

pub(super) fn hit(input: &PaneInput<'_>, area: Rect, place: Position) -> Hit {
    let node = ClusterPaneLayout::of(input, area).and_then(|parts| parts.layout.node_at(place));
    node.map_or(Hit::Pane(Pane::Cluster), Hit::Node)
}
