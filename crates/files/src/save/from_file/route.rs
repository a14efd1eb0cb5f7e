//! Converts routes.

use raft_consensus::types::{NodeId, NodeMap, Route, RouteVersion, VirtualTime};
use raft_server::node::{KnownRoute, Routes};
use raft_simulator::playground::{Condition, WorldImage};

use super::{EventOrderCounter, MemberCount, SaveProblem, ensure, ensure_to_come};
use crate::save::format::NodeFile;

/// Returns the routes of a node. By default it knows all nodes.
pub(super) fn routes_of(id: NodeId, file: &NodeFile, image: &WorldImage) -> Result<Routes, SaveProblem> {
    let starts = file.counters.starts;
    let first = RouteVersion {
        incarnation: starts,
        change: 0,
    };
    ensure(first.is_possible(), "it has started more often than any node can")?;
    let usual = image.usual_routes(id, starts);
    let own = Route {
        address: usual.own().address.clone(),
        version: file.route_version.unwrap_or(usual.own().version),
    };
    let known = match &file.routes {
        None => usual.known().clone(),
        Some(routes) => known_of(routes)?,
    };
    Routes::of(id, own, known).ok_or_else(|| {
        SaveProblem::new("its `routes` lead to other nodes, and tell of no version or age that can't be")
    })
}

fn known_of(routes: &[(NodeId, KnownRoute)]) -> Result<NodeMap<KnownRoute>, SaveProblem> {
    let mut known = NodeMap::new();
    for (node, route) in routes {
        let node = MemberCount::possible(*node)?;
        let before = known.insert(node, route.clone());
        ensure(before.is_none(), format!("two of its routes lead to {node}"))?;
    }
    Ok(known)
}

/// Returns the time of a node's next round of gossip, if gossip is on.
pub(super) fn gossip_of(
    id: NodeId,
    file: &NodeFile,
    image: &WorldImage,
    orders: &mut EventOrderCounter,
) -> Result<Option<(VirtualTime, u64)>, SaveProblem> {
    let runs = file.state != Condition::Down;
    if !runs || !image.settings.gossip {
        return Ok(None);
    }
    let (at, order) = file.gossip.unwrap_or_else(|| {
        let pause = image.gossip_pause(id, file.counters.gossips);
        (image.now.after(pause), orders.place(None))
    });
    ensure_to_come("it gossips", at, image.now)?;
    Ok(Some((at, order)))
}
