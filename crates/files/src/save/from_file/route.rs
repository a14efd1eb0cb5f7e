//! Converts a node's routing table and its gossip schedule.

use raft_consensus::types::{NodeId, NodeMap, Route, RouteVersion, VirtualTime};
use raft_server::node::{KnownRoute, Routes};
use raft_simulator::playground::{Condition, WorldImage};

use super::{EventOrderCounter, MemberCount, SaveProblem, ensure, ensure_not_in_past};
use crate::save::format::NodeFile;

/// Builds a node's routing table. By default, the node knows the addresses of all nodes.
pub(super) fn build_routes(id: NodeId, file: &NodeFile, image: &WorldImage) -> Result<Routes, SaveProblem> {
    // Route versions contain the incarnation, which limits how often a node can have started.
    let incarnation = file.counters.starts;
    let first_version = RouteVersion {
        incarnation,
        change: 0,
    };
    ensure(
        first_version.is_possible(),
        "it has started more often than any server can",
    )?;

    let default_routes = image.usual_routes(id, incarnation);
    let route_to_self = Route {
        address: default_routes.own().address.clone(),
        version: file.route_version.unwrap_or(default_routes.own().version),
    };
    let peer_routes = match &file.routes {
        None => default_routes.known().clone(),
        Some(routes) => index_routes_by_node(routes)?,
    };

    ensure(!peer_routes.contains_key(&id), "it lists itself in `routes`")?;
    Routes::of(id, route_to_self, peer_routes)
        .ok_or_else(|| SaveProblem::new("a number in its routes is too large"))
}

/// Collects routes into a map. Rejects impossible node IDs, and two routes to the same node.
fn index_routes_by_node(routes: &[(NodeId, KnownRoute)]) -> Result<NodeMap<KnownRoute>, SaveProblem> {
    let mut routes_by_node = NodeMap::new();
    for (node, route) in routes {
        let node = MemberCount::check_possible_id(*node)?;
        let duplicate = routes_by_node.insert(node, route.clone());
        ensure(duplicate.is_none(), format!("two of its routes lead to {node}"))?;
    }
    Ok(routes_by_node)
}

/// Returns the time and order of a node's next gossip round, by default after a random pause.
/// Returns `None` if the node is down or gossip is off.
pub(super) fn restore_or_schedule_next_gossip(
    id: NodeId,
    file: &NodeFile,
    image: &WorldImage,
    order_counter: &mut EventOrderCounter,
) -> Result<Option<(VirtualTime, u64)>, SaveProblem> {
    if file.state == Condition::Down || !image.settings.gossip {
        return Ok(None);
    }

    let (due, order) = file.gossip.unwrap_or_else(|| {
        let pause = image.gossip_pause(id, file.counters.gossips);
        (image.now.after(pause), order_counter.assign(None))
    });
    ensure_not_in_past("it gossips", due, image.now)?;
    Ok(Some((due, order)))
}
