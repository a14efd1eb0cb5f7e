//! Random actions that do not depend on events.

use raft_consensus::ReadWay;
use raft_consensus::types::{NodeId, SerialNumber};

use super::{FuzzCommandGenerator, REMEMBERED_SESSION_COMMANDS, SentSessionCommand};
use crate::fuzz::Workload;
use crate::fuzz::profile::FuzzActionKind;
use crate::playground::{Command, Condition, DiskFault, DiskSettings, LinkSettings, Span, Switch};

impl<M: Workload> FuzzCommandGenerator<'_, M> {
    pub(super) fn perform_action(&mut self, action: FuzzActionKind) {
        match action {
            FuzzActionKind::Propose => self.propose(),
            FuzzActionKind::Session => self.perform_random_session_action(),
            FuzzActionKind::Read => self.read_somewhere(),
            FuzzActionKind::Crash => self.stop_and_restart_node(Command::Crash),
            FuzzActionKind::PowerCut => {
                let stop = self.choose_power_cut();
                self.stop_and_restart_node(stop);
            }
            FuzzActionKind::Blackout => self.stop_and_restart_all_nodes(),
            FuzzActionKind::Freeze => self.freeze_node(),
            FuzzActionKind::Partition => self.partition_network(),
            FuzzActionKind::OneWay => self.cut_one_way(),
            FuzzActionKind::Bridge => self.partition_with_bridge(),
            FuzzActionKind::Hold => self.delay_messages(),
            FuzzActionKind::Network => self.randomize_links_temporarily(),
            FuzzActionKind::SlowDisk => self.slow_down_disk(),
            FuzzActionKind::BadDisk => self.break_disk(),
            FuzzActionKind::Drift => self.drift_clock(),
            FuzzActionKind::Change => drop(self.request_random_membership_change()),
            FuzzActionKind::Transfer => self.transfer_leadership(),
            FuzzActionKind::Snapshot => self.take_snapshot(),
            FuzzActionKind::Timers => self.tie_spread_or_fire_timers(),
            FuzzActionKind::Switches => self.set_random_feature_switch(),
            FuzzActionKind::Rival => self.start_rival_leader_scenario(),
            FuzzActionKind::Routes => self.lose_route_or_change_address(),
        }
    }

    /// Selects the receiver of a request. `None` means the leader.
    fn choose_receiver(&mut self) -> Option<NodeId> {
        if self.random.one_in(4) {
            let up = self.nodes_in(Condition::Up);
            self.random.any_of(&up)
        } else {
            None
        }
    }

    fn propose(&mut self) {
        let command_count = self.random.one_of(&[1, 1, 1, 2, 5]);
        for _ in 0..command_count {
            let to = self.choose_receiver();
            let command = M::command(&mut self.random);
            self.give(Command::Propose { to, command });
        }
    }

    /// Opens or closes a session, or sends or repeats a command in one.
    fn perform_random_session_action(&mut self) {
        let to = self.choose_receiver();
        if self.sessions.is_empty() || self.random.one_in(12) {
            let timeout_ms = self.random.one_of(&[500, 3_000, 60_000]);
            self.give(Command::OpenSession { to, timeout_ms });
        } else if self.random.one_in(3) && !self.sent_in_sessions.is_empty() {
            self.repeat_session_command(to);
        } else {
            match self.random.below(24) {
                0..3 => drop(self.give(Command::Retry { to })),
                3 => self.close_session(to),
                4.. => self.propose_in_session(to),
            }
        }
    }

    /// Sends one of the latest session commands again, with the same serial number.
    fn repeat_session_command(&mut self, to: Option<NodeId>) {
        let place = usize::try_from(self.random.below(self.sent_in_sessions.len() as u64))
            .expect("the value is below the length of a list");
        let sent = self.sent_in_sessions[place].clone();
        self.give(Command::ProposeIn {
            to,
            session: sent.session,
            serial: Some(sent.serial),
            command: sent.command,
        });
    }

    /// Closes a session. Its latest commands can still be repeated, and must then be refused.
    fn close_session(&mut self, to: Option<NodeId>) {
        let session = self.random.one_of(&self.sessions);
        if self.give(Command::CloseSession { to, session }) {
            self.sessions.retain(|open_session| *open_session != session);
        }
    }

    fn propose_in_session(&mut self, to: Option<NodeId>) {
        let session = self.random.one_of(&self.sessions);
        let next_serial = self.next_serials.entry(session).or_insert(SerialNumber::new(1));
        let serial = *next_serial;
        *next_serial = next_serial.next();

        let command = M::command(&mut self.random);
        self.sent_in_sessions.push_back(SentSessionCommand {
            session,
            serial,
            command: command.clone(),
        });
        if self.sent_in_sessions.len() > REMEMBERED_SESSION_COMMANDS {
            self.sent_in_sessions.pop_front();
        }

        self.give(Command::ProposeIn {
            to,
            session,
            serial: Some(serial),
            command,
        });
    }

    fn read_somewhere(&mut self) {
        let at = self.choose_receiver();
        self.read(at);
    }

    pub(super) fn read(&mut self, at: Option<NodeId>) {
        let way: ReadWay = self.random.one_of(&self.profile.read_ways);
        let query = M::question(&mut self.random);
        self.give(Command::Read { at, query, way });
    }

    /// Selects the command for a power failure: with or without a torn write.
    pub(super) fn choose_power_cut(&mut self) -> fn(NodeId) -> Command {
        if self.profile.tears_writes && self.random.one_in(2) {
            Command::Tear
        } else {
            Command::CutPower
        }
    }

    /// Stops a node with the command `stop`, and plans its restart. Proposes instead if no node may be
    /// stopped.
    fn stop_and_restart_node(&mut self, stop: fn(NodeId) -> Command) {
        let Some(victim) = self.choose_victim_within_limit() else {
            return self.propose();
        };
        self.give(stop(victim));
        if self.random.one_in(6) {
            // After a crash, a second failure can lose writes that were not synced.
            let second_stop = self.choose_power_cut();
            self.give(second_stop(victim));
        }
        self.plan_fault_end(Command::Restart(victim));
    }

    /// Stops all nodes at once, and plans their restarts.
    fn stop_and_restart_all_nodes(&mut self) {
        let power_cut = self.choose_power_cut();
        let stop = self
            .random
            .one_of(&[Command::Crash as fn(NodeId) -> Command, power_cut]);
        for id in self.all_nodes() {
            self.give(stop(id));
            self.plan_fault_end(Command::Restart(id));
        }
    }

    fn freeze_node(&mut self) {
        if let Some(victim) = self.choose_victim_within_limit() {
            self.give(Command::Freeze(victim));
            self.plan_fault_end(Command::Thaw(victim));
        }
    }

    /// Partitions the network in one of four ways, and plans to heal it.
    fn partition_network(&mut self) {
        let leader = self.world.leader();
        let groups = match (self.random.below(4), leader) {
            // The leader alone.
            (0, Some(leader)) => vec![vec![leader], self.nodes_except(leader)],
            // The leader with a quarter of the nodes.
            (1, Some(leader)) => {
                let others = self.nodes_except(leader);
                let mut others = self.random.shuffled(others);
                let companion_count = self.nodes.len() / 4;
                let companions = others.split_off(others.len().saturating_sub(companion_count));
                vec![companions.into_iter().chain([leader]).collect(), others]
            }
            // Without any group, every node is alone.
            (2, _) => Vec::new(),
            (0 | 1 | 3.., _) => self.split_nodes_at_random(),
        };
        self.give(Command::Partition(groups));
        self.plan_fault_end(Command::Heal);
    }

    /// Cuts all or some of the links of a node, either the incoming or the outgoing ones.
    fn cut_one_way(&mut self) {
        let Some(victim) = self.choose_victim() else {
            return;
        };
        let cuts_incoming = self.random.one_in(2);
        let all_peers = self.nodes_except(victim);
        let peers = if self.random.one_in(2) {
            all_peers
        } else {
            self.random.some_of(&all_peers)
        };

        for peer in peers {
            let (from, to) = if cuts_incoming {
                (peer, victim)
            } else {
                (victim, peer)
            };
            self.give(Command::CutOneWay { from, to });
            self.plan_fault_end(Command::MendOneWay { from, to });
        }
    }

    /// Cuts the links between two halves of the nodes, except for one node that still reaches both.
    fn partition_with_bridge(&mut self) {
        let all = self.all_nodes();
        let all = self.random.shuffled(all);
        let (first_half, second_half) = all.split_at(all.len() / 2);
        // The first node is the bridge, and keeps all its links.
        for &from in first_half.iter().skip(1) {
            for &to in second_half {
                self.give(Command::Cut { from, to });
            }
        }
        self.plan_fault_end(Command::Heal);
    }

    /// For a short time, delays all messages of a node or a link for several election timeouts.
    fn delay_messages(&mut self) {
        let all = self.all_nodes();
        let settings = LinkSettings {
            latency: self.random.one_of(&[
                Span::of_millis(50, 300),
                Span::of_millis(100, 1_000),
                Span::of_millis(300, 1_500),
            ]),
            reordering_ppm: LinkSettings::ALL_PPM,
            ..self.profile.link
        };

        // `None` at an end of the link means all nodes.
        let from = self.choose_victim();
        let to = if self.random.one_in(2) {
            self.random.any_of(&all)
        } else {
            None
        };
        let is_link_to_itself = from.is_some() && from == to;
        if is_link_to_itself {
            return;
        }
        self.give(Command::Link { from, to, settings });

        // Return to the usual settings later.
        let settings = self.profile.link;
        self.plan_after((1, 60), Command::Link { from, to, settings });
    }

    fn randomize_links_temporarily(&mut self) {
        let settings = LinkSettings {
            latency: self.random.one_of(&[
                self.profile.link.latency,
                Span::of_millis(1, 5),
                Span::of_millis(20, 200),
            ]),
            loss_ppm: self.random.one_of(&[0, 50_000, 400_000]),
            duplication_ppm: self.random.one_of(&[0, 50_000, 500_000]),
            reordering_ppm: self.random.one_of(&[0, 100_000, 700_000]),
            straggling_ppm: self.random.one_of(&[0, 20_000, 200_000]),
        };
        self.give(Command::Link {
            from: None,
            to: None,
            settings,
        });

        // Return to the usual settings later.
        let settings = self.profile.link;
        self.plan_fault_end(Command::Link {
            from: None,
            to: None,
            settings,
        });
    }

    fn slow_down_disk(&mut self) {
        let node = self.choose_victim();
        let settings = DiskSettings {
            latency: self.random.one_of(&[
                Span::of_millis(20, 100),
                Span::of_millis(100, 400),
                Span::of_millis(400, 1_200),
            ]),
        };
        self.give(Command::Disk { node, settings });

        // Return to the usual settings later.
        let settings = self.profile.disk;
        self.plan_fault_end(Command::Disk { node, settings });
    }

    /// Makes a disk fail or run full, so that its node stops. Repairs the disk and restarts the
    /// node later.
    fn break_disk(&mut self) {
        let Some(node) = self.choose_victim_within_limit() else {
            return;
        };
        let fault = match self.random.below(3) {
            0 => DiskFault::SyncsFail,
            1 => DiskFault::Full(0),
            2.. => DiskFault::Full(self.random.below(600)),
        };
        self.give(Command::DiskFault { node, fault });

        let longest_ms = self.profile.longest_fault_ms;
        let fault = DiskFault::Mended;
        self.plan_after((5, longest_ms), Command::DiskFault { node, fault });
        // The first restart can come before the repair, so a second one follows after it.
        self.plan_fault_end(Command::Restart(node));
        self.plan_after((longest_ms, longest_ms + 200), Command::Restart(node));
    }

    fn drift_clock(&mut self) {
        let all = self.all_nodes();
        let bound = self.profile.drift_ppm;
        // The drift is between `-bound` and `bound`.
        let shifted_drift = self.random.between((0, 2 * bound));
        let ppm = i32::try_from(shifted_drift).expect("a drift is below a million ppm")
            - i32::try_from(bound).expect("a drift is below a million ppm");
        if let Some(node) = self.random.any_of(&all) {
            self.give(Command::Drift { node, ppm });
        }
    }

    /// Changes the configuration. Returns false if that was impossible, for example without a
    /// leader.
    pub(super) fn request_random_membership_change(&mut self) -> bool {
        let all = self.all_nodes();
        let node = self.random.one_of(&all);
        let can_add_node = (all.len() as u64) < self.profile.max_nodes;
        let command = match self.random.below(10) {
            0 if can_add_node => Command::Join,
            1 if can_add_node && self.profile.has(FuzzActionKind::Routes) => Command::JoinVia(node),
            2 => Command::Promote(node),
            3 => Command::ForcePromote(node),
            4 => Command::Demote(node),
            5 => Command::Remove(node),
            // Otherwise, and if no node can join, assign all roles at random.
            0 | 1 | 6.. => {
                let voters = self.random.some_of(&all);
                let rest: Vec<NodeId> = all.iter().copied().filter(|id| !voters.contains(id)).collect();
                let learners = self.random.some_of(&rest);
                if self.random.one_in(2) {
                    Command::Reconfigure { voters, learners }
                } else {
                    Command::ForceReconfigure { voters, learners }
                }
            }
        };
        self.give(command)
    }

    fn transfer_leadership(&mut self) {
        let all = self.all_nodes();
        let target = self.random.one_of(&all);
        self.give(Command::Transfer(target));
    }

    fn take_snapshot(&mut self) {
        if let Some(id) = self.choose_victim() {
            self.give(Command::Snapshot(id));
        }
    }

    fn tie_spread_or_fire_timers(&mut self) {
        let up = self.nodes_in(Condition::Up);
        let command = match self.random.below(6) {
            0 => Command::TieTimers(Vec::new()),
            1 => Command::TieTimers(self.random.some_of(&up)),
            2 => Command::SpreadTimers,
            3.. => match self.random.any_of(&up) {
                Some(id) => Command::FireTimer(id),
                None => return,
            },
        };
        self.give(command);
    }

    fn set_random_feature_switch(&mut self) {
        let switch = self.random.one_of(&[Switch::Off, Switch::On]);
        let command = match self.random.below(5) {
            0 => Command::PreVote(switch),
            1 => Command::CheckQuorum(switch),
            2 if self.profile.reads_by_lease() => Command::Lease(switch),
            3 => Command::AutoPromote(switch),
            2 | 4.. => Command::Reroute(switch),
        };
        self.give(command);
    }

    /// Makes a node lose a route, or gives a node a new address.
    fn lose_route_or_change_address(&mut self) {
        let all = self.all_nodes();
        let at = self.random.one_of(&all);
        let of = self.random.one_of(&all);
        if self.random.one_in(2) {
            self.give(Command::LoseRoute { at, of });
        } else {
            self.give(Command::Readdress(of));
        }
    }
}
