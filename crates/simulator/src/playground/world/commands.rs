//! Executes the commands of a person or a script.

mod check;
mod choice;
mod links;
mod messages;
mod power;
mod request;
mod timers;

use raft_consensus::types::{ClientRequest, JoinToken, MembershipChange, NodeId};
use raft_consensus::{Compaction, Limits, Protections, RoleName};

use self::power::PowerLossEffect;
use self::request::to_membership_change;
use super::super::cluster_view::Condition;
use super::super::command::{Command, CommandError, milliseconds};
use super::super::host::{HostInput, HostRequest};
use super::super::record::TraceEvent;
use super::super::settings::Span;
use super::Simulation;

impl Simulation {
    /// Executes a command now, before all other events of this time.
    ///
    /// # Errors
    ///
    /// Returns the reason if the command is rejected. The world is then unchanged.
    pub fn command(&mut self, command: Command) -> Result<(), CommandError> {
        let leader = self.leader();
        let mut command = command.resolve_leader(leader)?;
        self.check(&command)?;

        // Fill in the defaults first, so that the trace has the actual receiver and serial number.
        if let Command::Propose { to, .. }
        | Command::OpenSession { to, .. }
        | Command::CloseSession { to, .. }
        | Command::ProposeIn { to, .. }
        | Command::Retry { to }
        | Command::Read { at: to, .. } = &mut command
        {
            *to = to.or(leader);
        }
        if let Command::ProposeIn { session, serial, .. } = &mut command {
            *serial = serial.or_else(|| Some(self.clients.next_serial(*session)));
        }

        self.record(TraceEvent::Commanded(command.clone()));
        self.dispatch_command(command);
        self.halt_on_violation();
        Ok(())
    }

    /// Returns the running leader of the highest term.
    pub fn leader(&self) -> Option<NodeId> {
        self.leaders().max_by_key(|id| self.nodes[id].term)
    }

    /// Returns all running nodes that consider themselves leader.
    pub fn leaders(&self) -> impl Iterator<Item = NodeId> + '_ {
        let is_leader = |id: &NodeId| self.nodes[id].role == RoleName::Leader;
        self.running().filter(is_leader)
    }

    /// Calls the handler of a command that is resolved and valid.
    #[expect(clippy::too_many_lines, reason = "one arm for each command")]
    fn dispatch_command(&mut self, command: Command) {
        match command {
            Command::Propose { to, command } => {
                self.propose(
                    to.expect("the command is resolved"),
                    self.machine_vtable.encode_command(&command),
                    false,
                );
            }
            Command::OpenSession { to, timeout_ms } => {
                let id = self.new_proposal_id();
                let to = to.expect("the command is resolved");
                self.deliver_input(
                    to,
                    HostInput::Request(
                        id,
                        ClientRequest::OpenSession {
                            timeout: milliseconds(timeout_ms),
                        },
                    ),
                );
            }
            Command::CloseSession { to, session } => {
                let id = self.new_proposal_id();
                self.deliver_input(
                    to.expect("the command is resolved"),
                    HostInput::Request(id, ClientRequest::CloseSession(session)),
                );
            }
            Command::ProposeIn {
                to,
                session,
                serial,
                command,
            } => {
                let place = (session, serial.expect("the command is resolved"));
                self.propose_in_session(
                    to.expect("the command is resolved"),
                    place,
                    self.machine_vtable.encode_command(&command),
                );
            }
            Command::Retry { to } => self.retry_last_proposal(to.expect("the command is resolved")),
            Command::Read { at, query, way } => {
                self.send_read_request(at.expect("the command is resolved"), query, way);
            }
            Command::Crash(id) => self.crash(id),
            Command::CutPower(id) => self.cut_power(id, PowerLossEffect::LosingEverything),
            Command::Tear(id) => self.cut_power(id, PowerLossEffect::Torn),
            Command::Restart(id) => self.restart(id),
            Command::ReplaceDisk { node, files } => self.replace_disk(node, &files),
            Command::Freeze(id) => self.server(id).condition = Condition::Frozen,
            Command::Thaw(id) => self.thaw(id),
            Command::FireTimer(id) => self.fire_timer_now(id),
            Command::TieTimers(ids) => self.fire_election_timers_together(&ids),
            Command::SpreadTimers => self.spread_election_timeouts(),
            Command::Partition(groups) => self.partition_network(groups),
            Command::CutOnly(links) => {
                self.network.heal();
                self.set_cut(&links, true);
            }
            Command::Cut { from, to } => self.set_cut(&[(from, to), (to, from)], true),
            Command::Mend { from, to } => self.set_cut(&[(from, to), (to, from)], false),
            Command::CutOneWay { from, to } => self.set_cut(&[(from, to)], true),
            Command::MendOneWay { from, to } => self.set_cut(&[(from, to)], false),
            Command::Heal => self.network.heal(),
            Command::Link { from, to, settings } => self.set_link_settings(from, to, settings),
            Command::Disk {
                node: Some(id),
                settings,
            } => self.server(id).disk_settings = Some(settings),
            Command::Disk { node: None, settings } => {
                self.settings.disk = settings;
                self.nodes
                    .values_mut()
                    .for_each(|server| server.disk_settings = None);
            }
            Command::DiskFault { node, fault } => self.set_disk_fault(node, fault),
            Command::Drift { node, ppm } => {
                let now = self.now;
                self.change_timing_and_restart_new_timers(|world| {
                    let server = world.server(node);
                    server.clock = server.clock.drifting(now, ppm);
                });
            }
            Command::ElectionTimeout { min_ms, max_ms } => self.set_election_timeout(min_ms, max_ms),
            Command::ServerTimeout { node, min_ms, max_ms } => {
                self.change_timing_and_restart_new_timers(|world| {
                    world.server(node).election_timeout = Some(Span::of_millis(min_ms, max_ms));
                });
            }
            Command::Heartbeat { every_ms } => {
                self.change_timing_and_restart_new_timers(|world| {
                    world.settings.heartbeat = milliseconds(every_ms);
                });
            }
            Command::Batch { entries } => self.change_limits(|limits| {
                limits.entries_per_request = usize::try_from(entries).unwrap_or(usize::MAX);
            }),
            Command::UncommittedLimit { bytes } => {
                self.change_limits(|limits| limits.uncommitted_weight = bytes);
            }
            Command::Snapshot(id) => self.deliver_input(id, HostInput::TakeSnapshot),
            Command::Compact { entries, bytes, keep } => self.change_limits(|limits| {
                limits.compaction = Compaction::of(entries, bytes, keep);
            }),
            Command::Chunk { bytes } => self.change_limits(|limits| limits.chunk_bytes = bytes),
            Command::Transfer(target) => {
                let leader = self.leader().expect("`check` requires a leader");
                self.transfer(leader, target);
            }
            Command::Join => {
                let token = JoinToken::new(self.next_proposal.number());
                self.reconfigure(MembershipChange::Join(token));
                self.audit_repeated_join(token);
            }
            Command::JoinVia(seed) => self.join_via(seed),
            Command::Promote(_)
            | Command::ForcePromote(_)
            | Command::Demote(_)
            | Command::Remove(_)
            | Command::Reconfigure { .. }
            | Command::ForceReconfigure { .. } => {
                self.reconfigure(
                    to_membership_change(&command).expect("these commands change the membership"),
                );
            }
            Command::Via { node, command } => self.send_change_via(node, &command),
            Command::AutoPromote(switch) => {
                self.settings.auto_promote = switch.is_on();
                self.send_settings_to_nodes();
            }
            Command::Reroute(switch) => {
                self.settings.reroute = switch.is_on();
                self.send_settings_to_nodes();
            }
            Command::Gossip(switch) => self.set_gossip(switch.is_on()),
            Command::LoseRoute { at, of } => self.lose_route(at, of),
            Command::Readdress(id) => self.assign_new_address(id),
            Command::PreVote(switch) => {
                self.change_protections(|protections| protections.pre_vote = switch.is_on());
            }
            Command::Lease(switch) => self.change_protections(|protections| {
                protections.lease = switch.is_on();
                protections.check_quorum |= switch.is_on();
            }),
            Command::CheckQuorum(switch) => {
                self.change_protections(|protections| protections.check_quorum = switch.is_on());
            }
            Command::Break(rule) => {
                self.settings.rules = self.settings.rules.without(rule);
                self.send_settings_to_nodes();
            }
            Command::Keep(rule) => {
                self.settings.rules = self.settings.rules.with(rule);
                self.send_settings_to_nodes();
            }
            Command::Drop(message) => self.drop_message(message),
            Command::Hold(message) => self.hold(message),
            Command::Release(message) => self.release_held_message(message),
            Command::Deliver(message) => self.deliver_now(message),
            Command::Duplicate(message) => self.duplicate_message(message),
            Command::Manual(switch) => self.settings.manual = switch.is_on(),
            Command::FinishWrite(id) => self.finish_write_now(id),
            Command::FinishSnapshot(id) => self.finish_snapshot_now(id),
            Command::GossipNow(id) => self.gossip_now(id),
            Command::Load(load) => self.set_load(load),
        }
    }

    fn set_election_timeout(&mut self, min_ms: u64, max_ms: u64) {
        let span = Span::new(milliseconds(min_ms), milliseconds(max_ms));
        let span = span.expect("`check` validated the range");
        self.change_timing_and_restart_new_timers(|world| {
            world.settings.election_timeout = span;
            for server in world.nodes.values_mut() {
                server.election_timeout = None;
            }
        });
        self.send_settings_to_nodes();
    }

    fn change_limits(&mut self, change: impl FnOnce(&mut Limits)) {
        change(&mut self.settings.limits);
        self.send_settings_to_nodes();
    }

    fn change_protections(&mut self, change: impl FnOnce(&mut Protections)) {
        change(&mut self.settings.protections);
        self.send_settings_to_nodes();
    }

    /// Passes the settings to all nodes.
    fn send_settings_to_nodes(&mut self) {
        let settings = &self.settings;
        for server in self.nodes.values_mut() {
            let raft = &mut server.settings.raft;
            raft.rules = settings.rules;
            raft.limits = settings.limits;
            raft.protections = settings.protections;
            raft.auto_promote = settings.auto_promote;
            raft.reroute = settings.reroute;
            raft.election_timeout = settings.election_timeout.min();
        }

        let running: Vec<NodeId> = self.running().collect();
        for id in running {
            let settings = Box::new(self.server(id).settings.raft.clone());
            self.host.call(id, HostRequest::Settings(settings));
        }
    }
}
