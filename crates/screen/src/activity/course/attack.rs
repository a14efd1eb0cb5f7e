//! The learner's try in a level. It shows the turns of the [game](super::game) on the screen.

#[cfg(test)]
pub(super) mod tests;

use std::collections::VecDeque;

use raft_consensus::types::NodeId;

use super::game::{LevelMove, LevelSetup, LevelTurn, MOVES_MAX};
use super::hint::HintReply;
use crate::cluster::session::{Playable, Session};
use crate::state::course::Tool;

#[derive(Clone, Debug)]
pub(super) struct LevelAttempt {
    pub(super) setup: LevelSetup,
    /// The turns that the screen has begun to show. The first one comes before the first move.
    turns: Vec<LevelTurn>,
    /// The turns that follow by themselves.
    planned: VecDeque<LevelTurn>,
    pub(super) state: AttemptState,
    /// The number of lines in the Story before the first move.
    pub(super) prepared: usize,
    /// The last answer to a request for a hint.
    pub(super) advice: Option<HintReply>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AttemptState {
    /// The learner must act.
    Open,
    /// A turn runs.
    Running,
    /// The promise is broken.
    Won,
    /// The try has too many moves.
    Lost,
}

impl LevelAttempt {
    /// Begins to play these moves. The session must have just opened the cluster of the level. The turn before
    /// the first move is skipped, unless `shows_first`.
    pub(super) fn begin<W: Playable>(
        session: &mut Session<W>,
        setup: LevelSetup,
        moves: &[LevelMove],
        shows_first: bool,
    ) -> Self {
        let mut attempt = Self {
            planned: setup.play(moves).into(),
            setup,
            turns: Vec::new(),
            state: AttemptState::Running,
            prepared: 0,
            advice: None,
        };
        attempt.end_turn(session);

        if !shows_first {
            session.finish_goal(attempt.last().end.until);
        }
        attempt.prepared = session.story().len();
        if !shows_first {
            attempt.end_turn(session);
        }
        attempt
    }

    /// Returns the turn that runs, or else the one that has ended last.
    pub(super) fn last(&self) -> &LevelTurn {
        self.turns.last().expect("a try begins with a turn")
    }

    pub(super) fn made(&self) -> Vec<LevelMove> {
        self.turns.iter().filter_map(|turn| turn.made).collect()
    }

    /// Returns the move for a tool and the selected server. During a turn, its end counts, so that it does not
    /// matter when the learner acts.
    ///
    /// # Errors
    ///
    /// Says why the move is impossible.
    pub(super) fn choose(&self, tool: Tool, selected: NodeId) -> Result<LevelMove, String> {
        let chosen = LevelMove::new(tool, selected);
        self.setup.refusal(chosen, self.last()).map_or(Ok(chosen), Err)
    }

    /// Makes a move, and begins its turn.
    pub(super) fn make<W: Playable>(&mut self, session: &mut Session<W>, next: LevelMove) {
        let moves = [self.made(), vec![next]].concat();
        self.planned.extend(self.setup.play(&moves).pop());
        self.end_turn(session);
    }

    /// Goes to the end of all moves that are made or planned.
    pub(super) fn skip<W: Playable>(&mut self, session: &mut Session<W>) {
        while self.state == AttemptState::Running {
            session.finish_goal(self.last().end.until);
            self.end_turn(session);
        }
    }

    /// Begins the next planned turn, or else waits for the learner. Must be called at the end of a turn.
    pub(super) fn end_turn<W: Playable>(&mut self, session: &mut Session<W>) {
        session.forget_goal();
        let Some(turn) = self.planned.pop_front() else {
            self.state = match self.last().harm {
                Some(_) => AttemptState::Won,
                None if self.made().len() >= MOVES_MAX => AttemptState::Lost,
                None => AttemptState::Open,
            };
            return;
        };

        for command in turn.commands.iter().cloned() {
            session.go_on();
            // With the rule, a move of the attack can be impossible.
            drop(match turn.made {
                Some(_) => session.execute_and_record(command),
                None => session.scripted_command(command),
            });
        }
        session.go_on();
        session.take_left();
        session.aim_along(&turn.end);

        self.turns.push(turn);
        self.state = AttemptState::Running;
    }

    /// For a replay: tells the moves that went to another server or had no effect, oldest first.
    pub(super) fn asides(&self) -> impl DoubleEndedIterator<Item = Option<String>> {
        let moves = self
            .turns
            .windows(2)
            .filter_map(|pair| Some((pair[1].made?, pair[1].meant, &pair[0].seen)));
        moves.map(|(LevelMove { tool, id }, meant, before)| match meant {
            Some(meant) => Some(format!("{meant} does not lead now, so your write goes to {id}.")),
            None => tool.obstacle(id, before),
        })
    }
}
