//! Addresses of servers, spread by gossip.
//!
//! Every server keeps a table of routes. A route is the address of a server with a version. At
//! intervals a server sends its whole table to a random peer. The peer responds with the routes
//! that it knows better. So news reaches all n servers in about log n rounds (Demers et al.,
//! "Epidemic algorithms for replicated database maintenance", 1987).
//!
//! Of two routes to the same server, the higher version wins. Only that server itself increases its
//! version, so all tables converge, in whatever order news arrives. If a server hears a wrong route
//! to itself, it answers with a higher version. Routes are hints. A wrong route loses messages,
//! which Raft tolerates, and never affects safety.

use std::time::Duration;

use raft_consensus::types::{
    Address, ClusterId, Gossip, Incarnation, LocalTime, MessageKind, NodeId, NodeMap, Route, RouteNews,
    RouteVersion,
};
use serde::{Deserialize, Serialize};

/// Greatest stored age. Older routes count as this old, so that ages stay small.
const MAX_AGE: Duration = Duration::from_hours(24);

/// Maximum number of routes to others in a table.
pub const ROUTES_MOST: usize = 256;

/// The routes that a server knows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Routes {
    id: NodeId,
    own: Route,
    known: NodeMap<KnownRoute>,
}

/// A known route to another server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct KnownRoute {
    /// The route.
    pub route: Route,
    /// Time since the last news from that server, when this route was stored.
    pub age: Duration,
    /// When this route was stored, by this server's clock.
    pub noted: LocalTime,
}

impl KnownRoute {
    /// Returns the time since the last news from that server.
    pub fn age_at(&self, now: LocalTime) -> Duration {
        self.age.saturating_add(now.since(self.noted)).min(MAX_AGE)
    }

    /// True if `news` is better than this route. A higher version wins. For equal versions, the
    /// larger address wins, so that all servers decide alike. For equal addresses, the younger news
    /// wins.
    fn is_beaten_by(&self, news: &RouteNews, now: LocalTime) -> bool {
        let known_rank = (self.route.version, &self.route.address);
        let news_rank = (news.route.version, &news.route.address);
        news_rank > known_rank || (news_rank == known_rank && news.age.min(MAX_AGE) < self.age_at(now))
    }
}

/// A change of routes, or a message from another cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RouteEvent {
    /// The server learned a new address of another server.
    Learned {
        /// The new route.
        news: RouteNews,
        /// Sender of the news.
        from: NodeId,
        /// Address that was known before, if any.
        before: Option<Address>,
    },
    /// Another server had a wrong route to this one. This server increased the version of its own
    /// route.
    Defended {
        /// Sender of the wrong route.
        from: NodeId,
        /// The wrong address.
        wrong: Address,
        /// New version of its own route.
        version: RouteVersion,
    },
    /// The server rejected a gossip message.
    Refused {
        /// Sender of the message.
        from: NodeId,
        /// Why the message is invalid.
        reason: RouteRefusal,
    },
    /// The server ignored a message from another cluster.
    Foreign {
        /// ID of the sender, in its own cluster.
        from: NodeId,
        /// Cluster of the sender.
        cluster: ClusterId,
        /// Kind of the message.
        kind: MessageKind,
    },
}

/// Reason why a gossip message was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RouteRefusal {
    /// It has more than [`ROUTES_MOST`] servers.
    TooMany,
    /// It has a version that no server can reach.
    Version,
    /// It is for another server, or claims to come from this one.
    NotForUs,
}

impl Routes {
    /// Creates a table that holds only the server's own address.
    pub fn new(id: NodeId, address: Address) -> Self {
        let version = RouteVersion::default();
        Self {
            id,
            own: Route { address, version },
            known: NodeMap::new(),
        }
    }

    /// Creates a table from a saved state. Returns `None` if it has a route to the server itself
    /// among the others, too many routes, or invalid values.
    pub fn of(id: NodeId, own: Route, known: NodeMap<KnownRoute>) -> Option<Self> {
        let routes = known.values().map(|known| &known.route).chain([&own]);
        let are_versions_valid = routes.map(|route| route.version).all(RouteVersion::is_possible);
        let are_ages_valid = known.values().all(|known| known.age <= MAX_AGE);
        let is_valid =
            are_versions_valid && are_ages_valid && !known.contains_key(&id) && known.len() <= ROUTES_MOST;
        is_valid.then_some(Self { id, own, known })
    }

    /// Returns the server that owns the table.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the server's own route.
    pub fn own(&self) -> &Route {
        &self.own
    }

    /// Returns the routes to other servers.
    pub fn known(&self) -> &NodeMap<KnownRoute> {
        &self.known
    }

    /// Returns the address of another server, or `None` if it is unknown.
    pub fn address_of(&self, node: NodeId) -> Option<&Address> {
        self.known.get(&node).map(|known| &known.route.address)
    }

    /// Stores a route without comparing versions, for example from the configuration. Ignores it if
    /// the table is full.
    pub fn note(&mut self, now: LocalTime, news: RouteNews) {
        let RouteNews { node, route, age } = news;
        let age = age.min(MAX_AGE);
        let has_room = self.known.len() < ROUTES_MOST || self.known.contains_key(&node);
        if node != self.id && has_room {
            let noted = now;
            self.known.insert(node, KnownRoute { route, age, noted });
        }
    }

    /// Increases the version of this server's route at a start, so that it wins over what other servers
    /// know.
    pub(super) fn raise_version_at_start(&mut self, incarnation: Incarnation) {
        let first_of_incarnation = RouteVersion {
            incarnation,
            change: 0,
        };
        self.own.version = first_of_incarnation.max(self.own.version.next());
    }

    /// Changes the server's own address.
    pub fn readdress(&mut self, address: Address) {
        self.own = Route {
            address,
            version: self.own.version.next(),
        };
    }

    /// Removes a route.
    pub fn forget(&mut self, node: NodeId) {
        self.known.remove(&node);
    }

    /// Returns the peer that the random number `draw` selects, or `None` if no peer is known.
    pub(super) fn choose_peer(&self, draw: u64) -> Option<NodeId> {
        let offset = draw.checked_rem(self.known.len() as u64)?;
        self.known.keys().nth(usize::try_from(offset).ok()?).copied()
    }

    /// Returns a push message with all known routes and the server's own.
    pub(super) fn push_message(&self, now: LocalTime) -> Gossip {
        let mut news = vec![self.own_news()];
        news.extend(self.known.iter().map(|known| to_route_news(known, now)));
        Gossip::Push(news)
    }

    /// Returns a reply with the routes that are newer than in `peer_news`. It always includes the
    /// server's own route, to refresh its age.
    pub(super) fn reply_message(&self, peer_news: &[RouteNews], now: LocalTime) -> Gossip {
        let is_newer_than_peers = |node: &NodeId, known: &KnownRoute| {
            // Also true if the peer has no route to that node.
            let mut news_of_node = peer_news.iter().filter(|news| news.node == *node);
            let known_rank = (known.route.version, &known.route.address);
            news_of_node.all(|news| (news.route.version, &news.route.address) < known_rank)
        };
        let newer = self
            .known
            .iter()
            .filter(|(node, known)| is_newer_than_peers(node, known));
        let mut news = vec![self.own_news()];
        news.extend(newer.map(|known| to_route_news(known, now)));
        Gossip::Reply(news)
    }

    fn own_news(&self) -> RouteNews {
        RouteNews {
            node: self.id,
            route: self.own.clone(),
            age: Duration::ZERO,
        }
    }

    /// Takes over routes that are better than the known ones. Returns an event for each new
    /// address.
    ///
    /// # Errors
    ///
    /// Returns an error if the message is invalid. Then the table is unchanged.
    pub(super) fn merge(
        &mut self,
        now: LocalTime,
        from: NodeId,
        news: &[RouteNews],
    ) -> Result<Vec<RouteEvent>, RouteRefusal> {
        self.validate_news(news)?;

        let mut events = Vec::new();
        for route_news in news {
            let event = if route_news.node == self.id {
                self.correct_own_route(from, &route_news.route)
            } else {
                self.adopt_if_better(now, from, route_news)
            };
            if let Some(event) = event {
                events.push(event);
            }
        }
        Ok(events)
    }

    /// Refuses news that would overflow the table, or that has an impossible version.
    fn validate_news(&self, news: &[RouteNews]) -> Result<(), RouteRefusal> {
        // One more than a table holds, because the news can include a route to this server.
        let max_routes = ROUTES_MOST + 1;
        let unknown = news.iter().filter(|news| !self.known.contains_key(&news.node));
        if news.len() > max_routes || self.known.len() + unknown.count() > max_routes {
            return Err(RouteRefusal::TooMany);
        }

        let mut versions = news.iter().map(|news| news.route.version);
        if versions.all(RouteVersion::is_possible) {
            Ok(())
        } else {
            Err(RouteRefusal::Version)
        }
    }

    /// Stores `news` if it beats the known route. Returns an event if the address has changed.
    fn adopt_if_better(&mut self, now: LocalTime, from: NodeId, news: &RouteNews) -> Option<RouteEvent> {
        let known = self.known.get(&news.node);
        if known.is_some_and(|known| !known.is_beaten_by(news, now)) {
            return None;
        }

        let old_address = known.map(|known| known.route.address.clone());
        self.note(now, news.clone());

        if old_address.as_ref() == Some(&news.route.address) {
            return None;
        }
        Some(RouteEvent::Learned {
            news: news.clone(),
            from,
            before: old_address,
        })
    }

    /// Overrules a peer's wrong route to this server, by raising the version of the real route above it.
    fn correct_own_route(&mut self, from: NodeId, claimed: &Route) -> Option<RouteEvent> {
        let is_newer = claimed.version > self.own.version;
        let is_disputed = claimed.version == self.own.version && claimed.address != self.own.address;
        if !is_newer && !is_disputed {
            return None;
        }

        self.own.version = claimed.version.next();
        Some(RouteEvent::Defended {
            from,
            wrong: claimed.address.clone(),
            version: self.own.version,
        })
    }
}

fn to_route_news((node, known): (&NodeId, &KnownRoute), now: LocalTime) -> RouteNews {
    RouteNews {
        node: *node,
        route: known.route.clone(),
        age: known.age_at(now),
    }
}

#[cfg(test)]
mod tests;
