//! The rules of a level, simulated on a cluster that is not on the screen.
//!
//! Each move is followed by one turn of the cluster. So the moves alone decide what happens,
//! however fast the learner is. The screen only replays finished turns, and the hint search tries
//! many.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use raft_consensus::types::{NodeId, SerialNumber, SessionId, VirtualTime};
use raft_play_files::player::{CommandPlayer, PlayerStopReason};
use raft_play_files::rehearsal::RunSegment;
use raft_play_files::teaching::course::Chapter;
use raft_play_files::teaching::course::level::{CourseLevel, RaftGuarantee, TurnEndTrigger};
use raft_simulator::check::Property;
use raft_simulator::playground::{
    BarEnd, Checkpoint, ClientBar, ClientsView, ClusterView, Command, HostKind, MachineVtable, Record,
    Settings, Simulation, WorldImage,
};

use super::harm::{self, BrokenGuarantee};
use super::turn_events::{ClusterWithRequests, LevelEventJournal};
use crate::cluster::values::highest_x_value_in_logs;
use crate::state::course::Tool;

/// The usual length of a turn. It is enough for an election and the new leader's first entry.
const DEFAULT_TURN_MS: u32 = 120;
/// The time that still passes after a harm, so that the messages of that moment are sent.
const AFTER_HARM_MS: u32 = 5;
/// A try ends after this number of moves, because each move plays all earlier ones again.
pub(crate) const MOVES_MAX: usize = 50;
/// Each write of a session appends the next of these letters to `x`. There is one for each move.
const APPENDED_LETTERS: &str = "bcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

/// A tool, and the server on which it is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct LevelMove {
    pub(crate) tool: Tool,
    /// Always S1 if the tool needs no server, so that such moves compare equal.
    pub(crate) server: NodeId,
}

/// A level, with its rule switched on or off.
#[derive(Clone, Debug)]
pub(crate) struct LevelSetup {
    pub(crate) level: CourseLevel,
    /// One of the shortest solutions.
    pub(crate) solution: Vec<LevelMove>,
    initial_world: WorldImage,
    /// The commands before the first move.
    initial_commands: Vec<Command>,
    turn_ms: u32,
    has_rule: bool,
}

/// A finished turn.
#[derive(Clone, Debug)]
pub(crate) struct LevelTurn {
    /// `None` before the first move, and in the final turn of a replay.
    pub(crate) played_move: Option<LevelMove>,
    /// The server that the learner chose, if a replay has redirected the move to another one.
    pub(super) intended_server: Option<NodeId>,
    /// The commands at the start of the turn.
    pub(crate) commands: Vec<Command>,
    /// The last moment of the turn.
    pub(super) end: RunSegment,
    /// The cluster at that moment.
    pub(crate) cluster: ClusterView,
    /// All client requests so far.
    pub(crate) requests: Vec<ClientBar>,
    /// The events of all moves so far.
    pub(super) journal: LevelEventJournal,
    /// True if the turn has ended early, at the level's pause.
    pub(super) is_paused: bool,
    /// How the level's guarantee is broken. `Some` means that the learner has won.
    pub(crate) harm: Option<BrokenGuarantee>,
}

pub(super) struct LevelSimulation<'s> {
    setup: &'s LevelSetup,
    world: Simulation,
    /// The highest value of `x` in any log at the start.
    highest_initial_value: u64,
    /// The trace of the current turn.
    turn_records: Vec<Record>,
}

impl LevelMove {
    pub(super) fn new(tool: Tool, server: NodeId) -> Self {
        let server = if tool.needs_server() {
            server
        } else {
            NodeId::new(1)
        };
        Self { tool, server }
    }

    /// Parses a tool's key and an optional server number, e.g. `p3` or `h`.
    pub(super) fn parse(word: &str) -> Option<Self> {
        let mut chars = word.chars();
        let tool = Tool::from_key(chars.next()?)?;
        let server_number = chars.as_str().parse().unwrap_or(1);
        Some(Self::new(tool, NodeId::new(server_number)))
    }
}

impl fmt::Display for LevelMove {
    /// Writes e.g. `“Crash” on S1` or `“Heal”`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "“{}”", self.tool.button().label)?;
        if self.tool.needs_server() {
            write!(formatter, " on {}", self.server)?;
        }
        Ok(())
    }
}

impl LevelSetup {
    /// Returns `None` if the chapter is not a level.
    ///
    /// A level has two steps. The first is the attack, and the second switches the rule on.
    pub(crate) fn from_chapter(chapter: &Chapter, has_rule: bool) -> Option<Self> {
        let [attack_step, defence_step] = &chapter.steps[..] else {
            return None;
        };
        let puzzle = attack_step.puzzle.as_ref()?;
        let level = CourseLevel::from_chapter(chapter)?.clone();
        let solution = puzzle
            .solution
            .split_whitespace()
            .filter_map(LevelMove::parse)
            .collect();

        let played_steps = if has_rule { 2 } else { 1 };
        let initial_world = chapter.start_after(played_steps).ok()?.image;

        let mut initial_commands = Vec::new();
        if has_rule {
            initial_commands.extend_from_slice(&defence_step.commands);
        }
        initial_commands.extend_from_slice(&attack_step.commands);

        Some(Self {
            level,
            solution,
            initial_world,
            initial_commands,
            turn_ms: puzzle.turn_ms.unwrap_or(DEFAULT_TURN_MS),
            has_rule,
        })
    }

    /// Returns the tools of the core lessons, and those that the solution needs.
    pub(crate) fn available_tools(&self) -> BTreeSet<Tool> {
        let solution_tools = self.solution.iter().map(|level_move| level_move.tool);
        solution_tools.chain(Tool::CORE_TOOLS).collect()
    }

    /// Returns why a move is impossible after `last_turn`, or `None` if the learner can make it.
    pub(super) fn refusal_reason(&self, level_move: LevelMove, last_turn: &LevelTurn) -> Option<String> {
        let LevelMove { tool, server } = level_move;
        if tool != Tool::Write {
            return tool.explain_refusal_with_advice(server, &last_turn.cluster);
        }

        let was_write = last_turn
            .played_move
            .is_some_and(|last_move| last_move.tool == Tool::Write);
        if self.level.promise == RaftGuarantee::Once && was_write && last_turn.is_paused {
            return Some("Your write has only just left, so it is too early to retry.".to_owned());
        }

        // Allow a write to a candidate that has failed, so that the learner can demonstrate that
        // every write fails without a leader.
        let leaderless_majority =
            harm::find_majority_with_failed_election(&last_turn.cluster, &last_turn.journal)
                .unwrap_or_default();
        match leaderless_majority.iter().find(|node| node.id == server) {
            Some(node) if harm::is_candidate(node) => None,
            Some(_) => Some(format!(
                "{server} is a follower, which never takes a write. Select a candidate."
            )),
            None => tool.explain_refusal_with_advice(server, &last_turn.cluster),
        }
    }

    pub(super) fn legal_moves_after(&self, last_turn: &LevelTurn) -> Vec<LevelMove> {
        let mut moves = Vec::new();
        for tool in self.available_tools() {
            for node in &last_turn.cluster.nodes {
                moves.push(LevelMove::new(tool, node.id));
            }
        }

        // A tool that needs no server gives the same move for every server.
        moves.dedup();
        moves.retain(|level_move| self.refusal_reason(*level_move, last_turn).is_none());
        moves
    }

    /// Plays the level from its start. Returns the turn before the first move, and a turn for each
    /// move.
    ///
    /// With the rule on, one more turn follows, so that the learner sees that the harm does not
    /// come later either.
    pub(super) fn simulate_moves(&self, moves: &[LevelMove]) -> Vec<LevelTurn> {
        let (mut simulation, initial_turn) = LevelSimulation::start(self);
        let mut turns = vec![initial_turn];

        for (index, &intended_move) in moves.iter().enumerate() {
            let previous_turn = &turns[index];
            let actual_move = self.redirect_write_to_leader(intended_move, &previous_turn.cluster);
            let mut turn = simulation.play_move(actual_move, previous_turn);
            if actual_move != intended_move {
                turn.intended_server = Some(intended_move.server);
            }
            turns.push(turn);
        }

        if self.has_rule {
            simulation.turn_records.clear();
            simulation.run_for(self.turn_ms);
            turns.push(simulation.finish_turn(None, Vec::new(), turns.last()));
        }
        turns
    }

    /// Moves a refused write of a replay to the current leader. Returns any other move unchanged.
    ///
    /// With the rule on, another server can lead than in the attack. A client would write there.
    fn redirect_write_to_leader(&self, intended_move: LevelMove, cluster: &ClusterView) -> LevelMove {
        let LevelMove { tool, server } = intended_move;
        let is_replayed_write = self.has_rule && tool == Tool::Write;
        let is_refused = is_replayed_write && tool.reason_unusable(server, cluster).is_some();

        if is_refused && let Some(leader) = cluster.current_leader() {
            return LevelMove {
                tool,
                server: leader.id,
            };
        }
        intended_move
    }
}

impl<'s> LevelSimulation<'s> {
    /// Creates the level's cluster, and plays the turn before the first move. In that turn, leaders
    /// find their followers.
    pub(crate) fn start(setup: &'s LevelSetup) -> (Self, LevelTurn) {
        let mut world = Simulation::restore(
            MachineVtable::key_value(),
            setup.initial_world.clone(),
            HostKind::Inline,
            None,
        )
        .expect("a test plays all levels");
        world.keep_calls().expect("no level has a workload");

        let highest_initial_value = highest_x_value_in_logs(&world.snapshot());
        let mut simulation = Self {
            setup,
            world,
            highest_initial_value,
            turn_records: Vec::new(),
        };
        simulation.execute_commands(&setup.initial_commands);
        simulation.run_for(setup.turn_ms);

        let initial_turn = simulation.finish_turn(None, setup.initial_commands.clone(), None);
        (simulation, initial_turn)
    }

    /// Makes a move, and plays its turn. The cluster must be at the end of `previous_turn`.
    ///
    /// The turn ends early at a harm, or at the level's pause.
    pub(super) fn play_move(&mut self, level_move: LevelMove, previous_turn: &LevelTurn) -> LevelTurn {
        self.turn_records.clear();
        let commands = vec![self.command_for_move(level_move, previous_turn)];
        self.execute_commands(&commands);

        let turn_end = self.time_from_now(self.setup.turn_ms);
        let guarantee = self.setup.level.promise;
        let initial_leader_count = self.world.leaders().count();
        let is_harmed =
            |world: &mut Simulation| has_last_event_broken_guarantee(guarantee, initial_leader_count, world);

        // Run up to the level's pause, and keep a checkpoint of that moment.
        let mut pause = None;
        if let Some((trigger, delay_ms)) = self.setup.level.pause {
            let initial_count = pause_trigger_counter(trigger, &mut self.world);
            let is_interrupted = self.run_until(turn_end, |world| {
                is_harmed(world) || pause_trigger_counter(trigger, world) > initial_count
            });
            if is_interrupted {
                self.run_for(delay_ms);
                let mut paused_turn =
                    self.finish_turn(Some(level_move), commands.clone(), Some(previous_turn));
                paused_turn.is_paused = true;

                match self.take_checkpoint() {
                    Some(_) if paused_turn.harm.is_some() => return paused_turn,
                    Some(checkpoint) => pause = Some((paused_turn, checkpoint)),
                    None => {}
                }
            }
        }

        // Run the rest of the turn, also after a pause, to see whether it wins.
        let is_interrupted = self.run_until(turn_end, is_harmed);
        if is_interrupted {
            self.run_for(AFTER_HARM_MS);
        }
        let full_turn = self.finish_turn(Some(level_move), commands, Some(previous_turn));

        // The learner can't let time pass without a move, so a turn that wins must not pause.
        if full_turn.harm.is_none()
            && let Some((paused_turn, checkpoint)) = pause
        {
            self.restore_checkpoint(&checkpoint);
            return paused_turn;
        }
        full_turn
    }

    /// Returns a copy of the cluster's state, or `None` if a disk has failed.
    pub(super) fn take_checkpoint(&mut self) -> Option<Checkpoint> {
        self.world.checkpoint().ok()
    }

    pub(super) fn restore_checkpoint(&mut self, checkpoint: &Checkpoint) {
        self.world
            .return_to(checkpoint)
            .expect("this cluster has made it");
    }

    fn command_for_move(&self, level_move: LevelMove, previous_turn: &LevelTurn) -> Command {
        let LevelMove { tool, server } = level_move;
        if tool == Tool::Write && self.setup.level.promise == RaftGuarantee::Once {
            return next_or_retried_session_write(server, &previous_turn.requests);
        }

        // Look at the requests, not the logs: a value that all logs have lost must not be reused.
        let written_values = previous_turn
            .requests
            .iter()
            .filter_map(harm::parse_written_value);
        let next_value = written_values.fold(self.highest_initial_value, u64::max) + 1;
        tool.to_command(server, next_value, &previous_turn.cluster)
    }

    fn execute_commands(&mut self, commands: &[Command]) {
        for command in commands {
            self.world.go_on();
            // Errors are expected: with the rule on, a move of the attack can be impossible.
            drop(self.world.command(command.clone()));
        }
    }

    /// Runs the cluster until `deadline`, even after a violation. `should_stop` is called after
    /// each event. Returns true if it has ended the run early.
    fn run_until(
        &mut self,
        deadline: VirtualTime,
        mut should_stop: impl FnMut(&mut Simulation) -> bool,
    ) -> bool {
        let stop_reason =
            CommandPlayer::through_time(deadline).play_while(&mut self.world, |world, _| !should_stop(world));
        stop_reason == PlayerStopReason::Interrupted
    }

    fn run_for(&mut self, milliseconds: u32) {
        self.run_until(self.time_from_now(milliseconds), |_| false);
    }

    fn time_from_now(&self, milliseconds: u32) -> VirtualTime {
        self.world.now().after(Duration::from_millis(milliseconds.into()))
    }

    /// Returns the turn that ends at the current moment, with its events and its harm.
    /// `previous_turn` is `None` for the turn before the first move.
    fn finish_turn(
        &mut self,
        played_move: Option<LevelMove>,
        commands: Vec<Command>,
        previous_turn: Option<&LevelTurn>,
    ) -> LevelTurn {
        let cluster = self.world.snapshot();
        let requests = all_client_requests(&self.world);

        // The records accumulate, because a turn is finished both at its pause and at its end.
        let mut new_records = Vec::new();
        self.world.drain_records_into(&mut new_records);
        self.turn_records.extend(new_records);

        let journal = match previous_turn {
            None => LevelEventJournal::new(&cluster),
            Some(previous_turn) => {
                let before = ClusterWithRequests {
                    cluster: &previous_turn.cluster,
                    requests: &previous_turn.requests,
                };
                let after = ClusterWithRequests {
                    cluster: &cluster,
                    requests: &requests,
                };
                let starts_with_move = played_move.is_some();
                previous_turn
                    .journal
                    .with_turn_appended(starts_with_move, &self.turn_records, before, after)
            }
        };

        LevelTurn {
            played_move,
            intended_server: None,
            commands,
            end: RunSegment {
                until: cluster.now,
                events: self.world.carried_out(),
                hash: cluster.trace_hash,
                ..RunSegment::default()
            },
            harm: harm::find_broken_guarantee(self.setup.level.promise, &cluster, &requests, &journal),
            cluster,
            requests,
            journal,
            is_paused: false,
        }
    }
}

/// A script can set long election timeouts, so that only the elections that it starts happen.
pub(crate) fn has_long_election_timeouts(cluster: &ClusterView) -> bool {
    cluster.settings.election_timeout.max() > Settings::default().election_timeout.max()
}

/// A script can set rare heartbeats, so that its leader repairs no log by itself.
pub(crate) fn has_rare_heartbeats(cluster: &ClusterView) -> bool {
    cluster.settings.heartbeat > Settings::default().heartbeat
}

/// True if the network holds back a message, which “Deliver” can release.
pub(super) fn has_stuck_message(cluster: &ClusterView) -> bool {
    // “Deliver” acts on the network, so the server does not matter.
    let any_server = NodeId::new(1);
    Tool::Deliver.reason_unusable(any_server, cluster).is_none()
}

/// Returns the next write of the client's session, e.g. `append x b` with serial number 1. The
/// client repeats a write until it has an answer.
fn next_or_retried_session_write(server: NodeId, requests: &[ClientBar]) -> Command {
    let answered_serials = requests
        .iter()
        .filter(|request| matches!(request.end, BarEnd::Answered { .. }))
        .filter_map(|request| request.serial);
    let last_answered_serial = answered_serials.max().map_or(0, SerialNumber::number);

    let letter_index = usize::try_from(last_answered_serial).unwrap_or(usize::MAX);
    let letter = APPENDED_LETTERS.chars().nth(letter_index).unwrap_or('?');
    Command::ProposeIn {
        to: Some(server),
        session: SessionId::new(1),
        serial: Some(SerialNumber::new(last_answered_serial + 1)),
        command: format!("append x {letter}"),
    }
}

fn all_client_requests(world: &Simulation) -> Vec<ClientBar> {
    // Each move sends up to one request, and a level can start with one.
    ClientsView::latest(world, MOVES_MAX + 1)
}

/// True if the last event has broken the guarantee, so that the turn must end.
/// `initial_leader_count` is the number of leaders at the start of the turn.
fn has_last_event_broken_guarantee(
    guarantee: RaftGuarantee,
    initial_leader_count: usize,
    world: &mut Simulation,
) -> bool {
    // The simulator's checks halt time at each harm that a later event could hide. The exception is
    // an incomplete leader that is the second of its term, so each new leader is examined here.
    match guarantee {
        RaftGuarantee::OneLeader => {
            world.is_halted() && world.snapshot().broken.contains(&Property::ElectionSafety.name())
        }
        RaftGuarantee::CompleteLeader if world.leaders().count() > initial_leader_count => {
            is_harm_visible(guarantee, world)
        }
        _ => world.is_halted() && is_harm_visible(guarantee, world),
    }
}

/// True if the cluster alone shows that the guarantee is broken, without the events that led there.
fn is_harm_visible(guarantee: RaftGuarantee, world: &mut Simulation) -> bool {
    let cluster = world.snapshot();
    let requests = all_client_requests(world);
    let empty_journal = LevelEventJournal::default();
    harm::find_broken_guarantee(guarantee, &cluster, &requests, &empty_journal).is_some()
}

/// Returns a number that grows each time the trigger's event happens.
fn pause_trigger_counter(trigger: TurnEndTrigger, world: &mut Simulation) -> u64 {
    let cluster = world.snapshot();
    if trigger == TurnEndTrigger::Win {
        // The sum grows even if the winner displaces a leader, because the winner's term is higher.
        return cluster.leaders().iter().map(|leader| leader.term.number()).sum();
    }

    // Count the writes that have reached a second log.
    let mut servers_by_write: BTreeMap<&[u8], BTreeSet<NodeId>> = BTreeMap::new();
    for node in &cluster.nodes {
        for write in node.log.iter().filter_map(|(_, entry)| entry.payload.command()) {
            servers_by_write.entry(write).or_default().insert(node.id);
        }
    }
    servers_by_write
        .values()
        .filter(|servers| servers.len() > 1)
        .count() as u64
}
