//! The picture of the cluster: cards for the servers, islands for the groups, and the messages between.

mod beside;
mod card;
mod client;
mod lines;
mod route;
mod seating;
mod wires;

use raft_simulator::playground::Snapshot;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use self::client::Corner;
pub(super) use self::seating::Seating;
use super::text::{Pen, longest};
use super::{Hit, pane};
use crate::describe::election;
use crate::describe::faults::{Fault, Site};
use crate::describe::groups::Group;
use crate::draw::theme::{Theme, glyph};
use crate::state::view::{Overlay, Pane, Scene};

/// Height from which the pane keeps its frame around islands.
const ROOMY_FROM: u16 = 16;

/// The parts of the pane.
struct Parts {
    has_frame: bool,
    inner: Rect,
    client: Option<Corner>,
    seating: Seating,
}

impl Parts {
    fn of(scene: &Scene<'_>, area: Rect) -> Option<Self> {
        let has_frame = !scene.view.presents && (area.height >= ROOMY_FROM || scene.groups().len() < 2);
        let inner = if has_frame { pane::inner(area) } else { area };

        // On a projector, the servers are centred until there is a client. A scene keeps the client's
        // place, because the leader's count is drawn there, and the notes can refer to it.
        let view = scene.view;
        let has_place = !view.presents || !view.requests.is_empty() || !view.notes.steps.is_empty();

        // Many servers need the client's place, too.
        let mut rest = inner;
        let client = has_place.then(|| Corner::take(&mut rest)).flatten();
        let beside_client = Seating::of(scene, rest);
        let (client, seating) = match beside_client {
            Some(seating) => (client, seating),
            None => (None, Seating::of(scene, inner)?),
        };
        Some(Self {
            has_frame,
            inner,
            client,
            seating,
        })
    }
}

/// True if a pane of this size has room for all servers.
pub(super) fn fits(scene: &Scene<'_>, area: Rect) -> bool {
    Parts::of(scene, area).is_some()
}

/// Draws the pane. Returns true if it has room for the client.
pub(super) fn draw(
    scene: &Scene<'_>,
    faults: &[Fault],
    shows_counts: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> bool {
    let Some(parts) = Parts::of(scene, area) else {
        return false;
    };
    if parts.has_frame {
        pane::draw("Cluster", &legend(scene), theme, area, buffer);
    }

    draw_seating(scene, &parts.seating, faults, theme, buffer);
    if let Some(client) = &parts.client {
        client.draw_texts(scene, shows_counts, theme, buffer);
        client.draw(scene, &parts.seating, parts.inner, theme, buffer);
    }
    parts.client.is_some()
}

/// Explains the signs that stay on the screen for a while. A message explains itself.
fn legend(scene: &Scene<'_>) -> String {
    let snapshot = scene.snapshot;
    if matches!(scene.view.overlay, Some(Overlay::Why(_))) {
        let is_ahead = scene.journey.cursor >= Some(scene.journey.passed(scene.story.len()));
        if is_ahead {
            "just before this step".to_owned()
        } else {
            format!("at {} s", snapshot.now)
        }
    } else if lines::few_working_links(scene).is_some() {
        "only these links work".to_owned()
    } else if !scene.cut_links().is_empty() {
        format!("{} cut link", glyph::DOWN)
    } else if has_verdict(scene) {
        "in parentheses: what only you know".to_owned()
    } else if is_tied(snapshot) {
        "line: a vote".to_owned()
    } else if snapshot.is_observed {
        String::new()
    } else if snapshot.leaders().is_empty() {
        format!("{} election timer", glyph::LINE)
    } else {
        format!("{} heartbeat", glyph::HEARTBEAT)
    }
}

/// True if a verdict on a role or a request is in the picture.
fn has_verdict(scene: &Scene<'_>) -> bool {
    let mut nodes = scene.snapshot.nodes.iter();
    let mut requests = scene.view.shown_requests().iter();
    nodes.any(|node| scene.verdict_on_role(node).is_some())
        || requests.any(|bar| scene.verdict_on_request(bar).is_some())
}

/// True if several candidates have votes of other servers.
fn is_tied(snapshot: &Snapshot) -> bool {
    let votes = election::votes(snapshot);
    votes.iter().any(|vote| vote.candidate != votes[0].candidate)
}

/// Draws the islands with their servers and messages.
pub(super) fn draw_seating(
    scene: &Scene<'_>,
    seating: &Seating,
    faults: &[Fault],
    theme: &Theme,
    buffer: &mut Buffer,
) {
    for island in &seating.islands {
        if let Some(frame) = island.frame {
            draw_island(&island.group, theme, frame, buffer);
        }
        for (id, area) in &island.seats {
            if let Some(node) = scene.snapshot.node(*id) {
                let fault = faults
                    .iter()
                    .filter(|fault| !fault.is_hidden)
                    .find(|fault| [Site::Server(*id), Site::AllDisks].contains(&fault.site));
                card::draw(scene, node, fault, theme, *area, buffer);
            }
        }
        wires::draw(scene, island, faults, theme, buffer);
    }
}

fn draw_island(group: &Group, theme: &Theme, area: Rect, buffer: &mut Buffer) {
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

pub(super) fn hit(scene: &Scene<'_>, area: Rect, place: Position) -> Hit {
    let node = Parts::of(scene, area).and_then(|parts| parts.seating.node_at(place));
    node.map_or(Hit::Pane(Pane::Cluster), Hit::Node)
}
