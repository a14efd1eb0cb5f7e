//! Addresses of nodes, gossip about them, and joining servers.
//!
//! An address is the name of a channel: `ch-3` for S3, and `ch-3.1` after its first move. A message
//! goes to the address that its sender knows. If the sender knows none, or an old one, the message
//! is lost. Addresses are never reused.

use std::time::Duration;

use raft_consensus::ChangeRefusal;
use raft_consensus::types::{
    Address, ClientRequest, Incarnation, JoinToken, LocalTime, MembershipChange, NodeId, NodeMap, ProposalId,
    Route, RouteNews, RouteVersion,
};
use raft_server::node::{ClientAnswer, KnownRoute, Routes};

use super::super::cluster_view::Condition;
use super::super::host::{HostInput, HostRequest, HostResponse};
use super::super::random::{RandomPurpose, RandomSource};
use super::super::record::{Loss, TraceEvent};
use super::super::settings::Span;
use super::{EventQueueSlot, ScheduledEvent, SimulatedServerState, Simulation};

/// Range of the pause between two rounds of gossip. It is random, so that nodes don't gossip at the
/// same time.
const GOSSIP_PAUSE: Span = Span::of_millis(150, 250);

/// Returns a node's address after this number of moves.
pub(super) fn address_of(id: NodeId, moves: u64) -> Address {
    let text = match moves {
        0 => format!("ch-{}", id.number()),
        moves => format!("ch-{}.{moves}", id.number()),
    };
    Address::new(&text).expect("two numbers make a short name")
}

/// Returns the routes of a node in a new cluster. It knows the addresses of all nodes, as from a
/// configuration file. `nodes` has each node with its number of address changes.
pub(super) fn build_initial_routes(
    owner: NodeId,
    incarnation: Incarnation,
    nodes: impl IntoIterator<Item = (NodeId, u64)>,
) -> Routes {
    let mut address = address_of(owner, 0);
    let mut peer_routes = NodeMap::new();
    for (id, moves) in nodes {
        if id == owner {
            address = address_of(owner, moves);
        } else {
            peer_routes.insert(id, configured_route(id, moves));
        }
    }

    let version = RouteVersion {
        incarnation,
        change: 0,
    };
    Routes::of(owner, Route { address, version }, peer_routes)
        .expect("there are few nodes, and each is listed once")
}

fn configured_route(id: NodeId, moves: u64) -> KnownRoute {
    KnownRoute {
        route: Route {
            address: address_of(id, moves),
            version: RouteVersion::default(),
        },
        age: Duration::ZERO,
        noted: LocalTime::default(),
    }
}

impl SimulatedServerState {
    /// Sets the number of moves, and the address that results from it.
    pub(super) fn set_moves(&mut self, moves: u64) {
        self.moves = moves;
        self.address = address_of(self.settings.raft.id, moves);
    }

    /// Checks if a message to this address reaches the node.
    pub(super) fn check_reachable_at(&self, address: Option<&Address>) -> Result<(), Loss> {
        match address {
            None => Err(Loss::NoRoute),
            Some(address) if *address != self.address => Err(Loss::NobodyThere),
            Some(_) => Ok(()),
        }
    }
}

/// Returns the pause before a node's next round of gossip.
pub(super) fn gossip_pause(random: RandomSource, id: NodeId, gossips: u64) -> Duration {
    random.duration(RandomPurpose::GossipPause, &[id.number(), gossips], GOSSIP_PAUSE)
}

impl Simulation {
    /// Executes a round of gossip, and schedules the next one. A frozen node skips it.
    pub(super) fn run_gossip_round(&mut self, id: NodeId) {
        let server = self.server(id);
        server.next_gossip = None;
        if server.condition == Condition::Up {
            let draw = self.random.word(
                RandomPurpose::GossipPeer,
                &[id.number(), self.nodes[&id].gossip_rounds],
            );
            self.deliver_input(id, HostInput::Gossip(draw));
        }
        self.begin_gossip(id);
    }

    /// Schedules a running node's next round of gossip if gossip is on.
    pub(super) fn begin_gossip(&mut self, id: NodeId) {
        let is_running = self.nodes[&id].condition != Condition::Down;
        if !is_running || !self.settings.gossip || self.nodes[&id].next_gossip.is_some() {
            return;
        }
        self.server(id).gossip_rounds += 1;
        let pause = gossip_pause(self.random, id, self.nodes[&id].gossip_rounds);
        self.schedule_gossip(id, pause);
    }

    fn schedule_gossip(&mut self, id: NodeId, pause: Duration) {
        self.cancel_gossip(id);
        let slot: EventQueueSlot = self.schedule(self.now.after(pause), ScheduledEvent::Gossip(id));
        self.server(id).next_gossip = Some(slot);
    }

    fn cancel_gossip(&mut self, id: NodeId) {
        if let Some(slot) = self.server(id).next_gossip.take() {
            self.queue.remove(&slot);
        }
    }

    pub(super) fn set_gossip(&mut self, is_on: bool) {
        self.settings.gossip = is_on;
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        for id in ids {
            if is_on {
                self.begin_gossip(id);
            } else {
                self.cancel_gossip(id);
            }
        }
    }

    pub(super) fn lose_route(&mut self, at: NodeId, of: NodeId) {
        self.change_routes(at, HostRequest::ForgetRoute(of), |routes| routes.forget(of));
    }

    /// Gives a node a new address. Messages to the old one are lost. If gossip is on, the node
    /// sends its new address at once.
    pub(super) fn assign_new_address(&mut self, id: NodeId) {
        let server = self.server(id);
        server.set_moves(server.moves + 1);
        let address = server.address.clone();
        let request = HostRequest::Readdress(address.clone());
        self.change_routes(id, request, |routes| routes.readdress(address));

        let dropped = self.network.drop_to(id);
        self.record_dropped_messages(dropped, Loss::NobodyThere);
        if self.nodes[&id].next_gossip.is_some() {
            self.schedule_gossip(id, Duration::ZERO);
        }
    }

    /// Changes the routes of a node. A stopped node keeps them next to its disk.
    fn change_routes(&mut self, id: NodeId, request: HostRequest, change: impl FnOnce(&mut Routes)) {
        match &mut self.server(id).stopped {
            Some(stopped) => {
                change(&mut stopped.routes);
                self.server(id).stopped_view = None;
            }
            None => drop::<HostResponse>(self.host.call(id, request)),
        }
    }

    fn add_route(&mut self, at: NodeId, news: RouteNews) {
        let now = self.clock(at).at(self.now);
        let request = HostRequest::NoteRoute(now, news.clone());
        self.change_routes(at, request, |routes| routes.note(now, news));
    }
}

/// Joining servers.
impl Simulation {
    /// Makes a new server ask `seed` to join. Until the server has an ID, a token identifies it.
    pub(super) fn join_via(&mut self, seed: NodeId) {
        let id = self.new_proposal_id();
        let token = JoinToken::new(id.number());
        self.joining.insert(token, seed);
        self.deliver_input(
            seed,
            HostInput::Request(id, ClientRequest::Reconfigure(MembershipChange::Join(token))),
        );
    }

    /// Returns the leader to which `responder` has redirected a join request. Returns `None` if the answer
    /// is for another request, or if `responder` is not the seed: a request is redirected at most once.
    pub(super) fn join_redirect_target(
        &self,
        responder: NodeId,
        proposal: ProposalId,
        answer: &ClientAnswer,
    ) -> Option<NodeId> {
        let ClientAnswer::ChangeRefused(ChangeRefusal::NotLeader { leader }) = answer else {
            return None;
        };
        let seed = self.joining.get(&JoinToken::new(proposal.number()))?;
        let leader = (*leader)?;
        let is_first_redirect = *seed == responder;
        (is_first_redirect && leader != responder).then_some(leader)
    }

    /// Sends the join request to the leader. The same token ensures that the server gets only one
    /// ID.
    pub(super) fn forward_join_to_leader(&mut self, seed: NodeId, proposal: ProposalId, leader: NodeId) {
        if self.nodes.get(&leader).map(|server| server.condition) != Some(Condition::Up) {
            let leader = Some(leader);
            let refusal = ClientAnswer::ChangeRefused(ChangeRefusal::NotLeader { leader });
            return self.check_and_record_answer(seed, proposal, refusal);
        }

        self.record(TraceEvent::JoinSentOn { seed, leader });
        let token = JoinToken::new(proposal.number());
        self.deliver_input(
            leader,
            HostInput::Request(
                proposal,
                ClientRequest::Reconfigure(MembershipChange::Join(token)),
            ),
        );
    }

    /// Returns the routes of a new server, and adds its address to the routes of other nodes. A
    /// server that joined through a seed knows only the seed. It is known to the seed, and to the
    /// node that committed its ID. Otherwise all nodes know each other, as from a configuration
    /// file.
    pub(super) fn exchange_routes_with_new_server(
        &mut self,
        id: NodeId,
        seed: Option<NodeId>,
        committed_by: NodeId,
    ) -> Routes {
        let now = self.clock(id).at(self.now);
        let known_to_new_server: Vec<NodeId> = match seed {
            Some(seed) => vec![seed],
            None => self.nodes.keys().copied().collect(),
        };
        let mut aware_of_new_server = known_to_new_server.clone();
        if !aware_of_new_server.contains(&committed_by) {
            aware_of_new_server.push(committed_by);
        }

        let news_of = |node, moves| RouteNews {
            node,
            route: configured_route(node, moves).route,
            age: Duration::ZERO,
        };
        for node in aware_of_new_server {
            self.add_route(node, news_of(id, 0));
        }

        let mut routes = Routes::new(id, address_of(id, 0));
        for node in known_to_new_server {
            routes.note(now, news_of(node, self.nodes[&node].moves));
        }
        routes
    }
}
