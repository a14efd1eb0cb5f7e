//! The learner's attempt at a level. It shows the turns of the [game](super::game) on the screen.

#[cfg(test)]
pub(super) mod tests;

use std::collections::VecDeque;

use raft_consensus::types::NodeId;

use super::game::{LevelMove, LevelSetup, LevelTurn, MOVES_MAX};
use super::hint::HintReply;
use crate::cluster::session::RewindableCluster;
use crate::state::course::Tool;

#[derive(Clone, Debug)]
pub(crate) struct LevelAttempt {
    pub(crate) setup: LevelSetup,
    /// The turns that the screen has started to show. The first turn comes before the first move.
    started_turns: Vec<LevelTurn>,
    /// The turns that follow without input from the learner.
    queued_turns: VecDeque<LevelTurn>,
    pub(crate) state: AttemptState,
    /// The number of lines in the Story before the first move.
    pub(crate) initial_story_len: usize,
    /// The last reply to a request for a hint.
    pub(crate) last_hint: Option<HintReply>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AttemptState {
    /// The learner must make a move.
    AwaitingMove,
    /// A turn is playing.
    Running,
    /// The level's guarantee is broken.
    Won,
    /// The attempt has used up its moves.
    Lost,
}

impl LevelAttempt {
    /// Starts to play `moves`. The session must have just opened the level's cluster. The turn
    /// before the first move is skipped, unless `shows_initial_turn` is true.
    pub(crate) fn start(
        session: &mut RewindableCluster,
        setup: LevelSetup,
        moves: &[LevelMove],
        shows_initial_turn: bool,
    ) -> Self {
        let mut attempt = Self {
            queued_turns: setup.simulate_moves(moves).into(),
            setup,
            started_turns: Vec::new(),
            state: AttemptState::Running,
            initial_story_len: 0,
            last_hint: None,
        };
        attempt.advance_to_next_turn(session);

        if shows_initial_turn {
            attempt.initial_story_len = session.story().len();
        } else {
            session.finish_goal(attempt.current_turn().end.until);
            attempt.initial_story_len = session.story().len();
            attempt.advance_to_next_turn(session);
        }
        attempt
    }

    /// Returns the turn that is playing, or else the one that ended last.
    pub(crate) fn current_turn(&self) -> &LevelTurn {
        self.started_turns.last().expect("a try begins with a turn")
    }

    /// Returns the moves of all turns that have started, oldest first.
    pub(crate) fn played_moves(&self) -> Vec<LevelMove> {
        self.started_turns
            .iter()
            .filter_map(|turn| turn.played_move)
            .collect()
    }

    /// Returns the move that uses `tool` on the selected server, if that move is legal.
    ///
    /// During a turn, the move is checked against the end of that turn. So it does not matter when
    /// the learner acts.
    ///
    /// # Errors
    ///
    /// Says why the move is impossible.
    pub(crate) fn validate_move(&self, tool: Tool, selected: NodeId) -> Result<LevelMove, String> {
        let level_move = LevelMove::new(tool, selected);
        match self.setup.refusal_reason(level_move, self.current_turn()) {
            Some(reason) => Err(reason),
            None => Ok(level_move),
        }
    }

    /// Makes a move, and starts its turn.
    pub(crate) fn make_move(&mut self, session: &mut RewindableCluster, next_move: LevelMove) {
        let mut moves = self.played_moves();
        moves.push(next_move);

        // The simulation starts from the beginning, but only its last turn is new.
        let new_turn = self.setup.simulate_moves(&moves).pop();
        if let Some(turn) = new_turn {
            self.queued_turns.push_back(turn);
        }
        self.advance_to_next_turn(session);
    }

    /// Skips to the end of the current turn and of all queued turns.
    pub(crate) fn skip_remaining_turns(&mut self, session: &mut RewindableCluster) {
        while self.state == AttemptState::Running {
            session.finish_goal(self.current_turn().end.until);
            self.advance_to_next_turn(session);
        }
    }

    /// Starts the next queued turn. If there is none, the attempt is won, is lost, or waits for the
    /// learner. Must be called at the end of a turn.
    pub(crate) fn advance_to_next_turn(&mut self, session: &mut RewindableCluster) {
        session.forget_goal();
        let Some(turn) = self.queued_turns.pop_front() else {
            self.state = match self.current_turn().harm {
                Some(_) => AttemptState::Won,
                None if self.played_moves().len() >= MOVES_MAX => AttemptState::Lost,
                None => AttemptState::AwaitingMove,
            };
            return;
        };

        for command in turn.commands.iter().cloned() {
            session.go_on();
            let result = match turn.played_move {
                Some(_) => session.execute_and_record(command),
                None => session.execute_scripted_command(command),
            };
            // Errors are expected: with the rule on, a move of the attack can be impossible.
            drop(result);
        }

        // Let the session run up to the moment at which the simulated turn ended.
        session.go_on();
        session.take_left();
        session.set_goal_from_run_segment(&turn.end);

        self.started_turns.push(turn);
        self.state = AttemptState::Running;
    }

    /// Returns an item for each move of a replay, oldest first. The item is a sentence if the move
    /// went to another server or had no effect, e.g. `S2 is down.`, and otherwise `None`.
    pub(crate) fn describe_deviation_per_move(&self) -> impl DoubleEndedIterator<Item = Option<String>> {
        self.started_turns.windows(2).filter_map(|pair| {
            let previous_turn = &pair[0];
            let turn = &pair[1];
            let LevelMove { tool, server } = turn.played_move?;

            let deviation = match turn.intended_server {
                Some(intended) => Some(format!(
                    "{intended} does not lead now, so your write goes to {server}."
                )),
                None => tool.reason_unusable(server, &previous_turn.cluster),
            };
            Some(deviation)
        })
    }
}
