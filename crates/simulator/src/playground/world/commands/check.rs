//! Checks if a command is possible now, and describes the problem if not. The functions that
//! execute commands rely on these checks.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::NodeId;
use raft_server::storage::simulated::FileContent;
use raft_server::storage::wal::is_log_file;

use crate::playground::clock::Clock;
use crate::playground::cluster_view::{Condition, MessageId, Whereabouts};
use crate::playground::command::{Command, CommandError, milliseconds};
use crate::playground::machine_vtable::MachineVtable;
use crate::playground::network::MessageInFlight;
use crate::playground::settings::{LinkSettings, Span};
use crate::playground::world::Simulation;
use crate::playground::world::start::NODES_MAX;

/// Maximum length of a proposed command, in bytes.
const COMMAND_BYTES_LIMIT: usize = 1 << 16;

/// Upper bound of serial numbers, exclusive.
const SERIAL_LIMIT: u64 = 1 << 62;

impl Simulation {
    /// Checks that a resolved command can be executed now.
    #[expect(clippy::too_many_lines, reason = "one arm for each command")]
    pub(super) fn check(&self, command: &Command) -> Result<(), CommandError> {
        self.check_programs_support_command(command)?;
        match command {
            Command::Propose { to: None, command } => {
                check_command_text(self.machine_vtable, command)?;
                self.leader().map(|_| ()).ok_or(CommandError::NoLeader)
            }
            Command::Propose {
                to: Some(id),
                command,
            } => {
                check_command_text(self.machine_vtable, command)?;
                self.check_running(*id)
            }
            Command::OpenSession { to, timeout_ms } => {
                check_setting(
                    *timeout_ms > 0 && milliseconds(*timeout_ms) <= Span::LONGEST,
                    "a session can expire after 1 ms to an hour without use",
                )?;
                self.check_receiver_up(*to)
            }
            Command::CloseSession { to, .. } => self.check_receiver_up(*to),
            Command::ProposeIn {
                to, serial, command, ..
            } => {
                check_command_text(self.machine_vtable, command)?;
                check_setting(
                    serial.is_none_or(|serial| (1..SERIAL_LIMIT).contains(&serial.number())),
                    "serial numbers begin at 1",
                )?;
                self.check_receiver_up(*to)
            }
            Command::Retry { to } => {
                self.clients.last.as_ref().ok_or(CommandError::NothingToRetry)?;
                self.check_receiver_up(*to)
            }
            Command::Read { at: None, query, .. } => {
                check_length(query)?;
                self.check_leader().map(drop)
            }
            Command::Read {
                at: Some(id), query, ..
            } => {
                check_length(query)?;
                self.check_up(*id)
            }
            Command::Crash(id) => self.check_running(*id),
            Command::CutPower(id)
            | Command::Tear(id)
            | Command::Readdress(id)
            | Command::DiskFault { node: id, .. } => self.check_exists(*id),
            Command::ReplaceDisk { node, files } => {
                self.check_exists(*node)?;
                check_log_files(files)
            }
            Command::Restart(id) => match self.condition(*id)? {
                Condition::Down => Ok(()),
                Condition::Up | Condition::Frozen => Err(CommandError::Up(*id)),
            },
            Command::Freeze(id) | Command::FireTimer(id) | Command::Snapshot(id) => self.check_up(*id),
            Command::Compact { entries, bytes, .. } => check_setting(
                *entries != Some(0) && *bytes != Some(0),
                "there must be at least one entry between two snapshots",
            ),
            Command::Chunk { bytes } => {
                check_setting(*bytes > 0, "a chunk of a snapshot has at least one byte")
            }
            Command::Thaw(id) => match self.condition(*id)? {
                Condition::Frozen => Ok(()),
                Condition::Up => Err(CommandError::NotFrozen(*id)),
                Condition::Down => Err(CommandError::Down(*id)),
            },
            Command::Transfer(target) => {
                self.check_exists(*target)?;
                let leader = self.check_leader()?;
                ensure(leader != *target, CommandError::Leads(leader))
            }
            Command::LoseRoute { at, of } if at == of => Err(CommandError::OwnRoute(*at)),
            Command::LoseRoute { at, of } => self.check_exists(*at).and_then(|()| self.check_exists(*of)),
            Command::Join | Command::JoinVia(_) if self.nodes.len() as u64 >= NODES_MAX => {
                Err(CommandError::TooMany(NODES_MAX))
            }
            Command::Join => self.check_leader().map(drop),
            Command::JoinVia(seed) => self.check_up(*seed),
            Command::Promote(_)
            | Command::ForcePromote(_)
            | Command::Demote(_)
            | Command::Remove(_)
            | Command::Reconfigure { .. }
            | Command::ForceReconfigure { .. } => {
                self.check_named_nodes_exist(command)?;
                self.check_leader().map(drop)
            }
            Command::Via { node, command } => {
                self.check_named_nodes_exist(command)?;
                self.check_up(*node)
            }
            Command::TieTimers(ids) => {
                ids.iter().try_for_each(|id| self.check_exists(*id))?;
                self.check_timers(ids)
            }
            Command::SpreadTimers => self.check_timers(&[]),
            Command::Partition(groups) => self.check_groups(groups),
            Command::CutOnly(links) => links
                .iter()
                .try_for_each(|(from, to)| self.check_link(*from, *to)),
            Command::Cut { from, to }
            | Command::Mend { from, to }
            | Command::CutOneWay { from, to }
            | Command::MendOneWay { from, to } => self.check_link(*from, *to),
            Command::Link { from, to, settings } => self.check_link_settings(*from, *to, settings),
            Command::Disk { node, .. } => node.iter().try_for_each(|id| self.check_exists(*id)),
            Command::Drift { node, ppm } => {
                self.check_exists(*node)?;
                check_setting(
                    ppm.unsigned_abs() <= Clock::MOST_PPM.unsigned_abs(),
                    "a clock can be up to 90 % fast or slow",
                )
            }
            Command::ElectionTimeout { min_ms, max_ms } => check_election_timeout(*min_ms, *max_ms),
            Command::ServerTimeout { node, min_ms, max_ms } => {
                self.check_exists(*node)?;
                check_election_timeout(*min_ms, *max_ms)
            }
            Command::Heartbeat { every_ms } => {
                let is_valid = *every_ms > 0 && milliseconds(*every_ms) <= Span::LONGEST;
                check_setting(is_valid, "the heartbeat interval must be 1 ms to an hour")
            }
            Command::Batch { entries } => check_setting(*entries > 0, "a message carries at least one entry"),
            Command::Drop(message) | Command::Duplicate(message) => self.check_in_flight(*message).map(drop),
            Command::Hold(message) => self.check_not_arrived(*message, Err(CommandError::Held(*message))),
            Command::Deliver(message) => self.check_not_arrived(*message, Ok(())),
            Command::Release(message) => match self.check_in_flight(*message)?.held {
                Some(_) => Ok(()),
                None => Err(CommandError::NotHeld(*message)),
            },
            Command::FinishWrite(id) => {
                self.check_up(*id)?;
                ensure(!self.nodes[id].syncs.is_empty(), CommandError::NoWrite(*id))
            }
            Command::FinishSnapshot(id) => {
                self.check_up(*id)?;
                ensure(
                    self.nodes[id].pending_snapshot.is_some(),
                    CommandError::NoSnapshot(*id),
                )
            }
            Command::GossipNow(id) => {
                self.check_up(*id)?;
                ensure(self.nodes[id].next_gossip.is_some(), CommandError::NoGossip(*id))
            }
            Command::Load(Some(load)) => {
                load.check().map_err(CommandError::Setting)?;
                load.at.map_or(Ok(()), |node| self.check_exists(node))?;
                check_setting(
                    self.machine_vtable.has_samples(),
                    "this state machine has no commands and questions of its own to offer: its clients are people",
                )
            }
            Command::Heal
            | Command::Load(None)
            | Command::Manual(_)
            | Command::UncommittedLimit { .. }
            | Command::AutoPromote(_)
            | Command::Reroute(_)
            | Command::Gossip(_)
            | Command::PreVote(_)
            | Command::CheckQuorum(_)
            | Command::Lease(_) => Ok(()),
            Command::Break(rule) | Command::Keep(rule) => check_setting(
                rule.part_of().is_none(),
                "a part of a rule can be off only from the start of a run, and returns with its whole rule",
            ),
        }
    }

    /// Returns the reason why a command can't be executed at any time: it names a server that does not
    /// exist, or a value is out of range. Everything else depends on the moment.
    pub fn never_possible(&self, command: &Command) -> Option<CommandError> {
        // Without a leader, only a command that names the leader fails to resolve. Check it with S1 as leader.
        let names_leader = command.clone().resolve_leader(None).is_err();
        let command = command.clone().resolve_leader(Some(NodeId::new(1))).ok()?;
        let error = self.check(&command).err()?;
        let is_always_invalid = matches!(error, CommandError::NoSuchNode(..) | CommandError::Setting(_));
        let repeats_node = matches!(
            error,
            CommandError::SelfLink(_) | CommandError::OwnRoute(_) | CommandError::TwoGroups(_)
        );

        // S1 only stands in for the leader here. With another leader, the command may not repeat a node.
        (is_always_invalid || (repeats_node && !names_leader)).then_some(error)
    }

    /// Checks that all nodes in a membership change or transfer exist.
    fn check_named_nodes_exist(&self, command: &Command) -> Result<(), CommandError> {
        if let Command::Promote(id)
        | Command::ForcePromote(id)
        | Command::Demote(id)
        | Command::Remove(id)
        | Command::Transfer(id) = command
        {
            self.check_exists(*id)
        } else if let Command::Reconfigure { voters, learners }
        | Command::ForceReconfigure { voters, learners } = command
        {
            let mut named = voters.iter().chain(learners);
            named.try_for_each(|id| self.check_exists(*id))
        } else {
            let sentence = "only configuration changes and transfers can be sent to a particular server";
            Err(CommandError::Setting(sentence))
        }
    }

    fn check_up(&self, id: NodeId) -> Result<(), CommandError> {
        match self.condition(id)? {
            Condition::Up => Ok(()),
            Condition::Frozen => Err(CommandError::Frozen(id)),
            Condition::Down => Err(CommandError::Down(id)),
        }
    }

    /// Checks that the receiver of a client request is up: the named node, or else the leader.
    fn check_receiver_up(&self, to: Option<NodeId>) -> Result<(), CommandError> {
        match to {
            Some(id) => self.check_up(id),
            None => self.check_leader().map(drop),
        }
    }

    /// Returns the leader if it is not frozen.
    fn check_leader(&self) -> Result<NodeId, CommandError> {
        let leader = self.leader().ok_or(CommandError::NoLeader)?;
        match self.condition(leader)? {
            Condition::Frozen => Err(CommandError::Frozen(leader)),
            Condition::Up | Condition::Down => Ok(leader),
        }
    }

    fn check_timers(&self, ids: &[NodeId]) -> Result<(), CommandError> {
        if self.election_timers(ids).is_empty() {
            Err(CommandError::NoTimer)
        } else {
            Ok(())
        }
    }

    fn check_exists(&self, id: NodeId) -> Result<(), CommandError> {
        self.condition(id).map(|_| ())
    }

    fn check_running(&self, id: NodeId) -> Result<(), CommandError> {
        match self.condition(id)? {
            Condition::Up | Condition::Frozen => Ok(()),
            Condition::Down => Err(CommandError::Down(id)),
        }
    }

    fn condition(&self, id: NodeId) -> Result<Condition, CommandError> {
        let server = self
            .nodes
            .get(&id)
            .ok_or(CommandError::NoSuchNode(id, self.nodes.len()))?;
        Ok(server.condition)
    }

    fn check_in_flight(&self, id: MessageId) -> Result<&MessageInFlight, CommandError> {
        let in_flight = self.network.in_flight.get(id);
        in_flight.ok_or(CommandError::NoSuchMessage(id))
    }

    /// Checks that a message has not arrived yet. Returns `result_if_held` if the message is held.
    fn check_not_arrived(
        &self,
        id: MessageId,
        result_if_held: Result<(), CommandError>,
    ) -> Result<(), CommandError> {
        let message = self.check_in_flight(id)?;
        match message.whereabouts() {
            Whereabouts::Held { .. } => result_if_held,
            Whereabouts::OnTheWire => Ok(()),
            Whereabouts::Arrived => Err(CommandError::Arrived(id, message.envelope.to)),
        }
    }

    fn check_link(&self, from: NodeId, to: NodeId) -> Result<(), CommandError> {
        self.check_exists(from)?;
        self.check_exists(to)?;
        ensure(from != to, CommandError::SelfLink(from))
    }

    fn check_link_settings(
        &self,
        from: Option<NodeId>,
        to: Option<NodeId>,
        settings: &LinkSettings,
    ) -> Result<(), CommandError> {
        match (from, to) {
            (Some(from), Some(to)) => self.check_link(from, to)?,
            (Some(end), None) | (None, Some(end)) => self.check_exists(end)?,
            (None, None) => {}
        }
        check_setting(
            settings.is_valid(),
            "a share of messages is at most 1000000 ppm, which means all messages",
        )
    }

    fn check_groups(&self, groups: &[Vec<NodeId>]) -> Result<(), CommandError> {
        let mut grouped = BTreeSet::new();
        for &id in groups.iter().flatten() {
            self.check_exists(id)?;
            let is_new = grouped.insert(id);
            ensure(is_new, CommandError::TwoGroups(id))?;
        }
        Ok(())
    }
}

fn check_election_timeout(min_ms: u64, max_ms: u64) -> Result<(), CommandError> {
    let span = Span::new(milliseconds(min_ms), milliseconds(max_ms));
    check_setting(
        min_ms > 0 && span.is_some(),
        "election timeouts must be 1 ms to an hour, with the shortest first",
    )
}

fn check_log_files(files: &BTreeMap<String, FileContent>) -> Result<(), CommandError> {
    check_setting(
        files.keys().all(|name| is_log_file(name)),
        "a disk has only the files of a log, such as wal-0000000001.log",
    )?;

    let total_bytes: u64 = files.values().map(|content| content.0.len() as u64).sum();
    check_setting(
        total_bytes <= Command::FILE_BYTES_MAX,
        "the files of a new disk can have up to 8 MiB",
    )
}

fn check_length(command: &str) -> Result<(), CommandError> {
    check_setting(
        command.len() <= COMMAND_BYTES_LIMIT,
        "a command can have up to 65536 bytes",
    )
}

fn check_command_text(vtable: &MachineVtable, command: &str) -> Result<(), CommandError> {
    check_length(command)?;
    check_setting(
        (vtable.parse_command)(command).is_ok(),
        "the state machine does not know this command",
    )
}

fn ensure(condition: bool, error: CommandError) -> Result<(), CommandError> {
    if condition { Ok(()) } else { Err(error) }
}

fn check_setting(is_valid: bool, problem: &'static str) -> Result<(), CommandError> {
    ensure(is_valid, CommandError::Setting(problem))
}
