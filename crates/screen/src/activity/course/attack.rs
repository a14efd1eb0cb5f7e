//! The moves of a level, and whether they reach its goal.
//!
//! Each move is followed by one turn of the cluster. So the moves alone decide what happens, however
//! fast the learner is, and they can be played again.

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::time::Duration;

use super::super::context::highest_proposed;
use super::remark;
use crate::cluster::session::{Playable, Session};
use crate::course::{Chapter, Puzzle};
use crate::lesson::{Condition, Watch};
use crate::playground::{BarEnd, Command, Snapshot};
use crate::state::course::Tool;
use crate::teaching::{Check, Level};
use crate::types::NodeId;

/// Enough for an election and its first entry.
const TURN_MS: u32 = 120;
/// The longest time that a replay waits for its ending.
const ENDING: Duration = Duration::from_millis(600);
/// A try ends after this number of moves, because undo plays all of them again.
const MOVES_MAX: usize = 50;
/// Longer than any timer, so that a turn without events also reaches its end.
const HORIZON: Duration = Duration::from_secs(100);

/// A tool, and the server on which it is used.
pub(super) type Move = (Tool, NodeId);

#[derive(Clone, Debug)]
pub(super) struct Attack {
    puzzle: Puzzle,
    pub(super) level: Level,
    parts: Vec<Part>,
    /// For each part of the goal, true if it holds.
    pub(super) reached: Vec<bool>,
    pub(super) made: Vec<Move>,
    /// The moves that follow by themselves.
    planned: VecDeque<Move>,
    /// After its last move, a replay runs until this holds.
    ending: Option<Condition>,
    pub(super) state: State,
    /// True if the current turn has come to one of the level's stops.
    has_stopped: bool,
    /// Why the last move has not had the effect that the learner may expect.
    pub(super) remark: Option<String>,
    /// For a replay: why that move was impossible, or what it has done instead of its harm.
    pub(super) aside: Option<String>,
    /// The cluster before that move.
    before: Snapshot,
    /// The number of lines in the Story before the first move.
    pub(super) prepared: usize,
}

#[derive(Clone, Debug)]
enum Part {
    Confirmed(String),
    Holds(Watch),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// The learner must act.
    Open,
    /// A turn runs.
    Running,
    /// The goal is reached.
    Won,
    /// The try is at a dead end.
    Lost,
}

impl Attack {
    /// Prepares the cluster of a level, which the session has just opened. `None` if the chapter is no
    /// level.
    pub(super) fn begin<W: Playable>(
        session: &mut Session<W>,
        chapter: &Chapter,
        has_rule: bool,
    ) -> Option<Self> {
        let level = Level::of(chapter)?.clone();
        let [step, defence] = &chapter.steps[..] else {
            return None;
        };
        let puzzle = step.puzzle.clone()?;

        let rule = defence.commands.iter().filter(|_| has_rule);
        for command in rule.chain(&step.commands) {
            // A test plays all levels.
            drop(session.scripted_command(command.clone()));
        }
        // Leaders find their followers.
        session.aim_at(None, turn_of(&puzzle));
        // A rule can act before the first move. The replay then has a text for that, and shows it.
        let state = if has_rule && !defence.text.is_empty() {
            State::Running
        } else {
            finish_turn(session);
            session.forget_goal();
            State::Open
        };

        let parts = level.parts.iter().map(|(_, check)| match check {
            Check::Confirmed(write) => Part::Confirmed(write.clone()),
            Check::Is(condition) => Part::Holds(Watch::new(condition.clone())),
            Check::Goal => Part::Holds(Watch::new(puzzle.goal.clone())),
        });
        Some(Self {
            parts: parts.collect(),
            puzzle,
            level,
            reached: Vec::new(),
            made: Vec::new(),
            planned: VecDeque::new(),
            ending: defence.until.clone().filter(|_| has_rule),
            state,
            has_stopped: false,
            remark: None,
            aside: None,
            before: session.snapshot().clone(),
            prepared: session.story().len(),
        })
    }

    pub(super) fn tools(&self) -> impl Iterator<Item = Tool> {
        self.puzzle
            .tools
            .iter()
            .flat_map(|keys| keys.chars())
            .filter_map(Tool::of_key)
    }

    /// Returns one of the shortest solutions.
    pub(super) fn solution(&self) -> Vec<Move> {
        let read = |word: &str| {
            let mut letters = word.chars();
            let tool = Tool::of_key(letters.next()?)?;
            Some((tool, NodeId::new(letters.as_str().parse().unwrap_or(1))))
        };
        self.puzzle.solution.split_whitespace().filter_map(read).collect()
    }

    /// Begins to play these moves.
    pub(super) fn play<W: Playable>(&mut self, session: &mut Session<W>, moves: &[Move]) {
        self.planned = moves.iter().copied().collect();
        if self.state == State::Running {
            self.follow(session);
        } else {
            self.end_turn(session);
        }
    }

    /// Goes to the end of all moves that are made or planned.
    pub(super) fn skip<W: Playable>(&mut self, session: &mut Session<W>) {
        while self.state == State::Running {
            finish_turn(session);
            self.end_turn(session);
        }
    }

    /// Judges the cluster, and makes the next planned move. Must be called at the end of a turn.
    pub(super) fn end_turn<W: Playable>(&mut self, session: &mut Session<W>) {
        let is_early = session.snapshot().now.since(self.before.now) < turn_of(&self.puzzle);
        if self.state == State::Running && is_early && !self.has_stopped {
            self.has_stopped = true;
            if self.level.after_stop_ms > 0 {
                session.go_on();
                session.aim_at(None, Duration::from_millis(self.level.after_stop_ms.into()));
                return;
            }
        }

        session.forget_goal();
        self.judge(session);
        if let Some(next) = self.planned.pop_front() {
            self.make(session, next);
        } else if let Some(ending) = self.ending.take()
            && !holds(&ending, session.snapshot())
        {
            session.go_on();
            session.aim_within(ENDING, &[ending]);
            self.state = State::Running;
        }
    }

    /// Makes a move, and begins its turn.
    pub(super) fn make<W: Playable>(&mut self, session: &mut Session<W>, made @ (tool, id): Move) {
        self.before = session.snapshot().clone();
        self.aside = tool.obstacle(id, &self.before);
        session.aim_within(turn_of(&self.puzzle), &self.level.stops);
        for command in self.commands(made) {
            session.go_on();
            // With the rule, a move of the attack can be impossible.
            drop(session.unsaved_command(command));
        }
        session.go_on();
        session.take_left();

        self.made.push(made);
        self.state = State::Running;
        self.has_stopped = false;
    }

    fn commands(&self, (tool, id): Move) -> Vec<Command> {
        if tool != Tool::Write || self.puzzle.write.is_empty() {
            return vec![tool.command(id, highest_proposed(&self.before) + 1, &self.before)];
        }

        let mut commands = self.puzzle.write.clone();
        for command in &mut commands {
            if let Command::Propose { to, .. } | Command::ProposeIn { to, .. } = command {
                *to = Some(id);
            }
        }
        commands
    }

    /// Keeps the ticks of the goal true during a turn.
    pub(super) fn follow<W: Playable>(&mut self, session: &Session<W>) {
        if self.state == State::Running {
            // A watch remembers what it has seen, and the verdict must not depend on the frames.
            let unseen = self.parts.clone();
            self.check_parts(session);
            self.parts = unseen;
        }
    }

    fn check_parts<W: Playable>(&mut self, session: &Session<W>) {
        let snapshot = session.snapshot();
        // A level can begin with one request.
        let requests = session.requests(self.made.len() + 1);
        let is_reached = |part: &mut Part| match part {
            Part::Confirmed(write) => requests
                .iter()
                .any(|bar| bar.words == *write && matches!(bar.end, BarEnd::Answered { .. })),
            Part::Holds(watch) => watch.is_met(snapshot, &[]),
        };
        self.reached = self.parts.iter_mut().map(is_reached).collect();
    }

    fn judge<W: Playable>(&mut self, session: &Session<W>) {
        self.check_parts(session);

        let snapshot = session.snapshot();
        if let (None, Some(made)) = (&self.aside, self.made.last()) {
            self.aside = remark::disturbance(*made, &self.before, snapshot);
        }

        let mut dead_ends = self.level.dead_ends.iter();
        let dead_end = dead_ends.find(|(condition, _)| holds(condition, snapshot));
        if self.reached.iter().all(|is_reached| *is_reached) {
            self.state = State::Won;
            self.remark = None;
        } else if let Some((_, reason)) = dead_end {
            self.state = State::Lost;
            self.remark = Some(reason.clone());
        } else if self.made.len() >= MOVES_MAX {
            self.state = State::Lost;
            self.remark = Some(format!("{} moves are enough. Try a hint.", self.solution().len()));
        } else {
            self.state = State::Open;
            self.remark = self
                .made
                .last()
                .and_then(|made| remark::on(*made, &self.before, snapshot, self.has_stopped));
        }
    }
}

fn holds(condition: &Condition, snapshot: &Snapshot) -> bool {
    Watch::new(condition.clone()).is_met(snapshot, &[])
}

fn turn_of(puzzle: &Puzzle) -> Duration {
    Duration::from_millis(puzzle.turn_ms.unwrap_or(TURN_MS).into())
}

fn finish_turn<W: Playable>(session: &mut Session<W>) {
    session.finish_goal(session.snapshot().now.after(HORIZON));
}
