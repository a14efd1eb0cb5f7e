//! The rules of a level, played on a cluster that is not on the screen.
//!
//! Each move is followed by one turn of the cluster. So the moves alone decide what happens, however fast
//! the learner is. The screen only repeats a finished turn, and the search for a hint tries many.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use raft_consensus::types::{NodeId, SerialNumber, SessionId, VirtualTime};
use raft_play_files::__private::language::RunSegment;
use raft_play_files::__private::player::{CommandPlayer, PlayerStopReason};
use raft_play_files::__private::{CourseLevel, RaftGuarantee, TurnEndTrigger};
use raft_play_files::course::Chapter;
use raft_server::machine::KeyValue;
use raft_simulator::check::Property;
use raft_simulator::playground::{
    BarEnd, Checkpoint, ClientBar, ClientsView, ClusterView, Command, HostKind, NodeView, Record, World,
    WorldImage,
};

use super::super::context::highest_proposed;
use super::harm::{self, BrokenGuarantee};
use super::turn_events::{ClusterWithRequests, LevelEventJournal};
use crate::state::course::Tool;

/// Enough for an election and its first entry.
const TURN_MS: u32 = 120;
/// The time that still passes after a harm, so that the messages of that moment get on their way.
const AFTER_HARM_MS: u32 = 5;
/// A try ends after this number of moves, because each move plays all earlier ones again.
pub(super) const MOVES_MAX: usize = 50;
/// Each write of a session appends the next of these to `x`. There is one for each move.
const LETTERS: &str = "bcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

/// A tool, and the server on which it is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LevelMove {
    pub(super) tool: Tool,
    /// The first server if the tool needs none.
    pub(super) id: NodeId,
}

/// A level, with or without its rule.
#[derive(Clone, Debug)]
pub(super) struct LevelSetup {
    pub(super) level: CourseLevel,
    /// One of the shortest solutions.
    pub(super) solution: Vec<LevelMove>,
    start: WorldImage,
    /// The commands before the first move.
    commands: Vec<Command>,
    turn_ms: u32,
    has_rule: bool,
}

/// A finished turn.
#[derive(Clone, Debug)]
pub(super) struct LevelTurn {
    /// `None` before the first move, and in the ending of a replay.
    pub(super) made: Option<LevelMove>,
    /// In a replay: the server for which the move was meant, if the move went to another one.
    pub(super) meant: Option<NodeId>,
    /// The commands at its beginning.
    pub(super) commands: Vec<Command>,
    /// Its last moment.
    pub(super) end: RunSegment,
    /// The cluster at that moment.
    pub(super) seen: ClusterView,
    /// All requests so far.
    pub(super) requests: Vec<ClientBar>,
    /// The news of all moves so far.
    pub(super) journal: LevelEventJournal,
    /// True if it has ended early.
    pub(super) is_paused: bool,
    pub(super) harm: Option<BrokenGuarantee>,
}

pub(super) struct LevelSimulation<'s> {
    setup: &'s LevelSetup,
    world: World<KeyValue>,
    /// The highest value of `x` at the start.
    highest: u64,
    /// The trace of the current turn.
    records: Vec<Record>,
}

impl LevelMove {
    pub(super) fn new(tool: Tool, id: NodeId) -> Self {
        let id = if tool.needs_server() { id } else { NodeId::new(1) };
        Self { tool, id }
    }

    /// Reads a key with its server, such as `p3` or `h`.
    pub(super) fn parse(word: &str) -> Option<Self> {
        let mut letters = word.chars();
        let tool = Tool::of_key(letters.next()?)?;
        Some(Self::new(
            tool,
            NodeId::new(letters.as_str().parse().unwrap_or(1)),
        ))
    }
}

impl fmt::Display for LevelMove {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "“{}”", self.tool.button().label)?;
        if self.tool.needs_server() {
            write!(formatter, " on {}", self.id)?;
        }
        Ok(())
    }
}

impl LevelSetup {
    /// Returns `None` if the chapter is no level.
    pub(super) fn of(chapter: &Chapter, has_rule: bool) -> Option<Self> {
        let [step, defence] = &chapter.steps[..] else {
            return None;
        };
        let puzzle = step.puzzle.as_ref()?;
        let rule = defence.commands.iter().filter(|_| has_rule);

        Some(Self {
            level: CourseLevel::of(chapter)?.clone(),
            solution: puzzle
                .solution
                .split_whitespace()
                .filter_map(LevelMove::parse)
                .collect(),
            start: chapter.start_after(1 + usize::from(has_rule)).ok()?.image,
            commands: rule.chain(&step.commands).cloned().collect(),
            turn_ms: puzzle.turn_ms.unwrap_or(TURN_MS),
            has_rule,
        })
    }

    /// Returns the tools of the core, and those that the solution needs.
    pub(super) fn tools(&self) -> BTreeSet<Tool> {
        let needed = self.solution.iter().map(|made| made.tool);
        needed.chain(Tool::OF_CORE).collect()
    }

    /// Returns why a move is impossible after a turn, or `None` if the learner can make it.
    pub(super) fn refusal(&self, LevelMove { tool, id }: LevelMove, last: &LevelTurn) -> Option<String> {
        let has_just_written = last.is_paused && last.made.is_some_and(|made| made.tool == Tool::Write);
        if tool == Tool::Write && self.level.promise == RaftGuarantee::Once && has_just_written {
            return Some("Your write has only just left, so it is too early to retry.".to_owned());
        }

        // Without a leader, each write is refused. The learner may show that at the failed candidate.
        let stalled = harm::failed_election(&last.seen, &last.journal).unwrap_or_default();
        if tool == Tool::Write
            && let Some(node) = stalled.iter().find(|node| node.id == id)
        {
            return (!harm::is_candidate(node))
                .then(|| format!("{id} is a follower, which never takes a write. Select a candidate."));
        }
        tool.refusal(id, &last.seen)
    }

    /// Returns all moves that are possible after a turn.
    pub(super) fn moves_after(&self, last: &LevelTurn) -> Vec<LevelMove> {
        let at_each_server = |tool| {
            last.seen
                .nodes
                .iter()
                .map(move |node| LevelMove::new(tool, node.id))
        };
        let mut moves: Vec<LevelMove> = self.tools().into_iter().flat_map(at_each_server).collect();
        moves.dedup();
        moves.retain(|made| self.refusal(*made, last).is_none());
        moves
    }

    /// Returns the turn before the first move, and that of each move. With the rule, one more turn follows, so
    /// that the learner sees that the harm does not come later either.
    pub(super) fn play(&self, moves: &[LevelMove]) -> Vec<LevelTurn> {
        let (mut game, first) = LevelSimulation::begin(self);
        let mut turns = vec![first];
        for (place, &meant) in moves.iter().enumerate() {
            let made = self.redirected(meant, &turns[place].seen);
            turns.push(LevelTurn {
                meant: (made != meant).then_some(meant.id),
                ..game.make(made, &turns[place])
            });
        }

        if self.has_rule {
            game.records.clear();
            game.run_for(self.turn_ms);
            turns.push(game.finish(None, Vec::new(), turns.last()));
        }
        turns
    }

    /// With the rule, another server can lead. A client would then send its write there.
    fn redirected(&self, meant: LevelMove, seen: &ClusterView) -> LevelMove {
        let is_refused =
            self.has_rule && meant.tool == Tool::Write && meant.tool.obstacle(meant.id, seen).is_some();
        match seen.current_leader().filter(|_| is_refused) {
            Some(&NodeView { id, .. }) => LevelMove { id, ..meant },
            None => meant,
        }
    }
}

impl<'s> LevelSimulation<'s> {
    /// Plays the turn before the first move, in which leaders find their followers.
    pub(super) fn begin(setup: &'s LevelSetup) -> (Self, LevelTurn) {
        let world = World::restore(setup.start.clone(), HostKind::Inline, None);
        let mut world = world.expect("a test plays all levels");
        world.keep_calls().expect("no level has a workload");

        let highest = highest_proposed(&world.snapshot());
        let mut game = Self {
            setup,
            world,
            highest,
            records: Vec::new(),
        };
        game.give(&setup.commands);
        game.run_for(setup.turn_ms);

        let first = game.finish(None, setup.commands.clone(), None);
        (game, first)
    }

    /// Makes a move, and plays its turn. The cluster must be at the end of `last`.
    pub(super) fn make(&mut self, made: LevelMove, last: &LevelTurn) -> LevelTurn {
        self.records.clear();
        let commands = vec![self.command(made, last)];
        self.give(&commands);

        let end = self.after(self.setup.turn_ms);
        let guarantee = self.setup.level.promise;
        // The checks halt time at each harm that a later event could hide, except at a term's second leader.
        let leaders = self.world.leaders().count();
        let is_harmed = |world: &mut World<KeyValue>| match guarantee {
            RaftGuarantee::OneLeader => {
                world.is_halted() && world.snapshot().broken.contains(&Property::ElectionSafety.name())
            }
            RaftGuarantee::CompleteLeader if world.leaders().count() > leaders => {
                shows_harm(guarantee, world)
            }
            _ => world.is_halted() && shows_harm(guarantee, world),
        };

        let mut paused = None;
        if let Some((pause, milliseconds)) = self.setup.level.pause {
            let before = occurrences(pause, &mut self.world);
            if self.run(end, |world| {
                is_harmed(world) || occurrences(pause, world) > before
            }) {
                self.run_for(milliseconds);
                let turn = LevelTurn {
                    is_paused: true,
                    ..self.finish(Some(made), commands.clone(), Some(last))
                };
                paused = Some(turn).zip(self.checkpoint());
            }
        }
        if let Some((turn, _)) = paused.take_if(|(turn, _)| turn.harm.is_some()) {
            return turn;
        }

        if self.run(end, is_harmed) {
            self.run_for(AFTER_HARM_MS);
        }
        let whole = self.finish(Some(made), commands, Some(last));

        // The learner can't let time pass without a move. So a turn that wins by itself has no pause.
        match paused.filter(|_| whole.harm.is_none()) {
            Some((turn, checkpoint)) => {
                self.return_to(&checkpoint);
                turn
            }
            None => whole,
        }
    }

    /// Returns a copy of the cluster. `None` if a disk has failed.
    pub(super) fn checkpoint(&mut self) -> Option<Checkpoint> {
        self.world.checkpoint().ok()
    }

    pub(super) fn return_to(&mut self, checkpoint: &Checkpoint) {
        self.world
            .return_to(checkpoint)
            .expect("this cluster has made it");
    }

    fn command(&self, LevelMove { tool, id }: LevelMove, last: &LevelTurn) -> Command {
        if tool != Tool::Write || self.setup.level.promise != RaftGuarantee::Once {
            // A value that is lost from all logs must not be written again.
            let values = last.requests.iter().filter_map(harm::value_of);
            return tool.command(id, values.fold(self.highest, u64::max) + 1, &last.seen);
        }

        // The client repeats a write until it has an answer.
        let is_answered = |bar: &&ClientBar| matches!(bar.end, BarEnd::Answered { .. });
        let answered = last
            .requests
            .iter()
            .filter(is_answered)
            .filter_map(|bar| bar.serial);
        let done = answered.max().map_or(0, SerialNumber::number);
        let letter = (0..).zip(LETTERS.chars()).find(|(place, _)| *place == done);
        Command::ProposeIn {
            to: Some(id),
            session: SessionId::new(1),
            serial: Some(SerialNumber::new(done + 1)),
            command: format!("append x {}", letter.map_or('?', |(_, letter)| letter)),
        }
    }

    fn give(&mut self, commands: &[Command]) {
        for command in commands {
            self.world.go_on();
            // With the rule, a move of the attack can be impossible.
            drop(self.world.command(command.clone()));
        }
    }

    /// Lets time pass, also after a violation. Returns true if `stops` has ended it early, after an event.
    fn run(&mut self, until: VirtualTime, mut stops: impl FnMut(&mut World<KeyValue>) -> bool) -> bool {
        CommandPlayer::through(until).play_while(&mut self.world, |world, _| !stops(world))
            == PlayerStopReason::Interrupted
    }

    fn run_for(&mut self, milliseconds: u32) {
        self.run(self.after(milliseconds), |_| false);
    }

    fn after(&self, milliseconds: u32) -> VirtualTime {
        self.world.now().after(Duration::from_millis(milliseconds.into()))
    }

    /// Ends the turn that follows `last`.
    fn finish(
        &mut self,
        made: Option<LevelMove>,
        commands: Vec<Command>,
        last: Option<&LevelTurn>,
    ) -> LevelTurn {
        let seen = self.world.snapshot();
        let requests = requests_of(&self.world);
        let mut records = Vec::new();
        self.world.drain_records_into(&mut records);
        self.records.extend(records);

        let now = ClusterWithRequests {
            seen: &seen,
            requests: &requests,
        };
        let journal = last.map_or_else(
            || LevelEventJournal::of(&seen),
            |last| {
                let before = ClusterWithRequests {
                    seen: &last.seen,
                    requests: &last.requests,
                };
                last.journal.after(made.is_some(), &self.records, before, now)
            },
        );
        LevelTurn {
            made,
            meant: None,
            commands,
            end: RunSegment {
                until: seen.now,
                events: self.world.carried_out(),
                hash: seen.trace_hash,
                ..RunSegment::default()
            },
            harm: harm::find(self.setup.level.promise, &seen, &requests, &journal),
            seen,
            requests,
            journal,
            is_paused: false,
        }
    }
}

/// A level can begin with one request.
fn requests_of(world: &World<KeyValue>) -> Vec<ClientBar> {
    ClientsView::latest(world, MOVES_MAX + 1)
}

/// True if the cluster alone shows the harm, without the news that led to it.
fn shows_harm(guarantee: RaftGuarantee, world: &mut World<KeyValue>) -> bool {
    harm::find(
        guarantee,
        &world.snapshot(),
        &requests_of(world),
        &LevelEventJournal::default(),
    )
    .is_some()
}

/// Returns a number that grows with each such event.
fn occurrences(pause: TurnEndTrigger, world: &mut World<KeyValue>) -> u64 {
    let seen = world.snapshot();
    if pause == TurnEndTrigger::Win {
        // A winner's term is higher than that of a leader that it displaces.
        return seen.leaders().iter().map(|leader| leader.term.number()).sum();
    }

    let mut copies: BTreeMap<&[u8], BTreeSet<NodeId>> = BTreeMap::new();
    for node in &seen.nodes {
        for write in node.log.iter().filter_map(|(_, entry)| entry.payload.command()) {
            copies.entry(write).or_default().insert(node.id);
        }
    }
    copies.values().filter(|servers| servers.len() > 1).count() as u64
}
