//! The cluster pane. Each server is drawn as a *card*, and each group of a network partition as an
//! *island* of cards. Messages travel along the links between the cards.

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
use super::text::{Pen, choose_longest_fitting};
use super::{Hit, pane};
use crate::describe::election;
use crate::describe::faults::{FaultLabel, FaultSite};
use crate::describe::groups::PartitionGroup;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::view::{Overlay, Pane};

/// Minimum height at which the pane keeps its frame during a partition, when islands have frames
/// too.
const MIN_HEIGHT_FOR_NESTED_FRAMES: u16 = 16;

/// The positions of everything in the cluster pane.
struct ClusterPaneLayout {
    has_frame: bool,
    inner: Rect,
    client: Option<ClientCardAreas>,
    servers: ServerLayout,
}

impl ClusterPaneLayout {
    /// Lays out the pane. Returns `None` if the servers don't fit into `area`.
    fn new(input: &FrameInput<'_>, area: Rect) -> Option<Self> {
        let view = input.view;
        let has_frame = !view.presents
            && (area.height >= MIN_HEIGHT_FOR_NESTED_FRAMES
                || input.visible_or_drafted_partition_groups().len() < 2);
        let inner = if has_frame {
            pane::area_inside_frame(area)
        } else {
            area
        };

        // In a presentation, the servers are centred until there is a request. A scene with notes
        // always reserves the client's area: the leader's replica count is drawn there, and the
        // notes can refer to it.
        let wants_client = !view.presents || !view.requests.is_empty() || !view.notes.steps.is_empty();
        let mut server_area = inner;
        let mut client = None;
        if wants_client {
            client = ClientCardAreas::split_from(&mut server_area);
        }

        // If the servers don't fit next to the client, they get the client's area too.
        let mut servers = ServerLayout::new(input, server_area);
        if servers.is_none() {
            client = None;
            servers = ServerLayout::new(input, inner);
        }

        Some(Self {
            has_frame,
            inner,
            client,
            servers: servers?,
        })
    }
}

/// True if a pane of this size has room for all servers.
pub(super) fn has_room_for_servers(input: &FrameInput<'_>, area: Rect) -> bool {
    ClusterPaneLayout::new(input, area).is_some()
}

/// The optional parts that the cluster pane had room for. The logs pane need not repeat them.
#[derive(Default)]
pub(super) struct DrawnClusterParts {
    pub(super) has_client: bool,
    /// The servers with a remark such as `(stale)` beside their card.
    pub(super) servers_with_remark: BTreeSet<NodeId>,
}

/// Draws the cluster pane: its frame, the servers and the client. Draws nothing if the servers
/// don't fit.
pub(super) fn draw_cluster_pane(
    input: &FrameInput<'_>,
    faults: &[FaultLabel],
    shows_counts: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> DrawnClusterParts {
    let Some(layout) = ClusterPaneLayout::new(input, area) else {
        return DrawnClusterParts::default();
    };
    if layout.has_frame {
        pane::draw_titled_frame("Cluster", &format_legend(input), theme, area, buffer);
    }

    let servers_with_remark = draw_partition_groups(input, &layout.servers, faults, theme, buffer);
    if let Some(client) = &layout.client {
        client.draw_verdicts_and_progress(input, shows_counts, theme, buffer);
        client.draw_card_and_link(input, &layout.servers, layout.inner, theme, buffer);
    }

    DrawnClusterParts {
        has_client: layout.client.is_some(),
        servers_with_remark,
    }
}

/// Returns the hint in the pane's frame, e.g. `only the links of S3` or `line: a vote`.
///
/// It explains only symbols that stay on the screen for a while. Messages carry their own labels.
fn format_legend(input: &FrameInput<'_>) -> String {
    let cluster = input.cluster;
    if matches!(input.view.overlay, Some(Overlay::Why(_))) {
        let past_line_count = input.history_position.passed(input.story.len());
        let is_cursor_in_future = input.history_position.cursor >= Some(past_line_count);
        if is_cursor_in_future {
            "just before this step".to_owned()
        } else {
            format!("at {} s", cluster.now)
        }
    } else if lines::working_links_if_mostly_cut(input).is_some() {
        "only these links work".to_owned()
    } else if !input.cut_links().is_empty() {
        format!("{} cut link", glyph::DOWN)
    } else if let Some(server) = input.focused_servers().first() {
        format!("only the links of {}", input.story.names().of(*server))
    } else if has_split_vote(cluster) || !input.votes_for_rival_leaders().is_empty() {
        "line: a vote".to_owned()
    } else if cluster.is_observed {
        String::new()
    } else if cluster.leaders().is_empty() {
        format!("{} election timer", glyph::LINE)
    } else {
        format!("{} heartbeat", glyph::HEARTBEAT)
    }
}

/// True if more than one candidate has a vote from another server.
fn has_split_vote(cluster: &ClusterView) -> bool {
    let votes = election::collect_candidate_votes(cluster);
    votes.iter().any(|vote| vote.candidate != votes[0].candidate)
}

/// Draws the islands with their cards, links and messages. Returns the servers that got a remark on
/// their role, such as `(stale)`.
pub(super) fn draw_partition_groups(
    input: &FrameInput<'_>,
    layout: &ServerLayout,
    faults: &[FaultLabel],
    theme: &Theme,
    buffer: &mut Buffer,
) -> BTreeSet<NodeId> {
    let mut servers_with_remark = BTreeSet::new();
    for island in &layout.islands {
        if let Some(frame) = island.frame {
            draw_partition_group_frame(&island.group, theme, frame, buffer);
        }

        for &(id, card_area) in &island.cards {
            if let Some(node) = input.cluster.node(id) {
                let fault = find_server_fault(faults, id);
                card::draw_server_card(input, node, fault, theme, card_area, buffer);
            }
        }

        let mut island_remarks = wires::draw_links_and_labels(input, island, faults, theme, buffer);
        servers_with_remark.append(&mut island_remarks);
    }
    servers_with_remark
}

/// Returns the first visible fault that affects this server or all disks.
fn find_server_fault(faults: &[FaultLabel], server: NodeId) -> Option<&FaultLabel> {
    let sites = [FaultSite::Server(server), FaultSite::AllDisks];
    faults
        .iter()
        .find(|fault| !fault.is_hidden && sites.contains(&fault.site))
}

/// Draws a dashed frame with the group's title. Its colour shows whether the group is a majority.
fn draw_partition_group_frame(group: &PartitionGroup, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let style = match group.is_enough {
        Some(true) => theme.good,
        Some(false) => theme.wall,
        None => theme.warn,
    };
    pane::draw_border(pane::DASHED, style.remove_modifier(Modifier::BOLD), area, buffer);

    // The title leaves room for a corner and a space on each side.
    let title = choose_longest_fitting(&group.format_title(), area.width.saturating_sub(4));
    if !title.is_empty() {
        Pen::new(buffer, area, 0)
            .skip(1)
            .write(&format!(" {title} "), style.add_modifier(Modifier::BOLD));
    }
}

/// Returns what a click at `position` hits: a server's card, or else the pane itself.
pub(super) fn hit_test(input: &FrameInput<'_>, area: Rect, position: Position) -> Hit {
    if let Some(layout) = ClusterPaneLayout::new(input, area)
        && let Some(server) = layout.servers.find_server_at(position)
    {
        return Hit::Node(server);
    }
    Hit::Pane(Pane::Cluster)
}
