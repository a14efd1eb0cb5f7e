//! Handles the learner's actions in a level: moves, undo, hints, and switching the rule on.

use super::CourseActivity;
use crate::activity::playback::SlidePosition;
use crate::describe::request;
use crate::levels::attack::{AttemptState, LevelAttempt};
use crate::levels::game::{LevelMove, LevelSetup};
use crate::levels::hint::{self, HintReply, MoveHint};
use crate::state::course::{Learn, Tool};
use crate::state::view::{Pace, Selection};
use crate::workspace::Workspace;

/// Index of the step in which the learner attacks the cluster without its rule.
const ATTACK_STEP: usize = 0;
/// Index of the step that replays the attack with the rule switched on.
const REPLAY_STEP: usize = 1;

impl CourseActivity {
    /// Reopens the level's cluster, and starts to play `moves`. `None` plays the level's solution.
    pub(super) fn restart_attempt(
        &mut self,
        cx: &mut Workspace,
        moves: Option<&[LevelMove]>,
    ) -> Result<(), String> {
        let SlidePosition { scene, note, .. } = self.playback.position;
        self.playback.open_scene(cx, scene, note + 1)?;

        // A rule can act before the first move. The replay then has a text about that turn.
        let step = self.current_step();
        let has_rule = step.defends;
        let shows_initial_turn = has_rule && !step.text.is_empty();

        let setup = LevelSetup::from_chapter(self.current_chapter(), has_rule);
        self.attempt = setup.map(|setup| {
            let moves = moves.unwrap_or(&setup.solution).to_vec();
            LevelAttempt::start(&mut cx.run, setup, &moves, shows_initial_turn)
        });
        self.sync_view_and_record_win(cx);
        Ok(())
    }

    /// Starts a new attempt. With the rule on, replays the learner's winning moves, or the level's
    /// solution if the last win was not in this level.
    pub(super) fn start_level(&mut self, cx: &mut Workspace) -> Result<(), String> {
        self.is_solution_shown = false;
        if !self.current_step().defends {
            return self.restart_attempt(cx, Some(&[]));
        }

        let winning_moves = match &self.last_win {
            Some((chapter_index, moves)) if *chapter_index == self.playback.position.scene => {
                Some(moves.clone())
            }
            _ => None,
        };
        self.restart_attempt(cx, winning_moves.as_deref())
    }

    /// Handles an action that has a special meaning in a level. Returns `None` for any other
    /// action, and outside of levels.
    pub(super) fn handle_level_action(
        &mut self,
        cx: &mut Workspace,
        action: Learn,
    ) -> Option<Result<(), String>> {
        let attempt = self.attempt.as_ref()?;
        let is_replay = self.current_step().defends;

        let result = match (action, attempt.state) {
            (Learn::Next, AttemptState::Running) => {
                self.skip_running_turns(cx);
                Ok(())
            }

            // In the replay, the learner only watches.
            (Learn::Next, _) if is_replay => {
                self.open_map_at_suggested_row();
                Ok(())
            }
            (Learn::Show, _) if is_replay => self.start_level(cx),
            (Learn::Back, _) if is_replay => self.go_to_level_step(cx, ATTACK_STEP),
            (Learn::Use(_) | Learn::Hint, _) if is_replay => Ok(()),

            // In the attack, the learner makes moves.
            (Learn::Next, AttemptState::Won) => self.go_to_level_step(cx, REPLAY_STEP),
            (Learn::Next, AttemptState::Lost) => self.start_level(cx),
            (Learn::Next, AttemptState::AwaitingMove) => Ok(()),
            (Learn::Hint, _) => {
                self.give_level_hint(cx);
                Ok(())
            }
            (Learn::Back, _) => self.undo_last_move(cx),
            (Learn::Show, _) => {
                self.is_solution_shown = true;
                self.restart_attempt(cx, None)
            }
            (Learn::Use(tool), _) if attempt.setup.available_tools().contains(&tool) => {
                self.make_move_with_tool(cx, tool)
            }
            (Learn::Use(tool), _) => Err(format!("This level has no “{}”.", tool.button().label)),
            _ => return None,
        };
        Some(result)
    }

    fn go_to_level_step(&mut self, cx: &mut Workspace, step_index: usize) -> Result<(), String> {
        let step_start = SlidePosition {
            note: step_index,
            is_played: false,
            ..self.playback.position
        };
        self.playback.restore_position(cx, step_start)
    }

    /// Shows the idea of the level, or else searches for a win and names its next move.
    fn give_level_hint(&mut self, cx: &mut Workspace) {
        self.skip_running_turns(cx);

        // Asking twice in a row switches between the idea and a move. Otherwise the idea comes
        // first, unless an earlier hint has named a move: that learner has read the idea.
        let should_show_idea = match self.visible_level_hint() {
            Some(visible_hint) => *visible_hint != HintReply::Idea,
            None => self.hinted_win.is_none(),
        };

        let Some(attempt) = &mut self.attempt else { return };
        if attempt.state == AttemptState::Won {
            return;
        }

        self.shows_hint = true;
        if should_show_idea {
            attempt.last_hint = Some(HintReply::Idea);
            return;
        }

        let played_moves = attempt.played_moves();
        let known_win = self.hinted_win.as_deref().unwrap_or(&attempt.setup.solution);
        let win = hint::find_nearest_win(&attempt.setup, &played_moves, known_win);
        let reply = HintReply::explain_next_step(&attempt.setup, &win, &played_moves);

        // Select the server of the suggested move, so that the learner only has to use the tool.
        if let HintReply::Step(MoveHint::Make(LevelMove { tool, server }), _) = reply
            && tool.needs_server()
        {
            cx.view.selection = Selection::Node(server);
        }
        attempt.last_hint = Some(reply);
        self.hinted_win = Some(win);
    }

    /// Returns the level's hint that is on the screen.
    pub(super) fn visible_level_hint(&self) -> Option<&HintReply> {
        if !self.shows_hint {
            return None;
        }
        self.attempt.as_ref()?.last_hint.as_ref()
    }

    /// Replays the attempt without its last move, and selects the server of that move.
    fn undo_last_move(&mut self, cx: &mut Workspace) -> Result<(), String> {
        let mut moves = self
            .attempt
            .as_ref()
            .map(LevelAttempt::played_moves)
            .unwrap_or_default();
        let undone_move = moves.pop().ok_or("There is nothing to undo.")?;

        // With no move of the shown solution left, a win counts as the learner's again.
        if moves.is_empty() {
            self.is_solution_shown = false;
        }

        self.restart_attempt(cx, Some(&moves))?;
        self.skip_running_turns(cx);
        cx.view.selection = Selection::Node(undone_move.server);
        Ok(())
    }

    /// Uses a tool on the selected server, as the next move of the attempt.
    fn make_move_with_tool(&mut self, cx: &mut Workspace, tool: Tool) -> Result<(), String> {
        // Read the selection first, because skipping turns can change it.
        let selected = cx.view.selected(cx.run.cluster());
        self.skip_running_turns(cx);

        if let Some(attempt) = &mut self.attempt
            && attempt.state == AttemptState::AwaitingMove
            && let Some(server) = selected
        {
            let level_move = attempt.validate_move(tool, server)?;
            attempt.make_move(&mut cx.run, level_move);
            self.sync_view_and_record_win(cx);
        } else {
            cx.show_notice("This try is over. You can undo your last move.");
        }
        Ok(())
    }

    pub(super) fn skip_running_turns(&mut self, cx: &mut Workspace) {
        if let Some(attempt) = &mut self.attempt {
            attempt.skip_remaining_turns(&mut cx.run);
        }
        self.sync_view_and_record_win(cx);
    }

    /// Updates the view and the progress from the attempt: time runs only during a turn, and a win
    /// is recorded. Must be called whenever a turn has started or ended.
    pub(super) fn sync_view_and_record_win(&mut self, cx: &mut Workspace) {
        let Some(attempt) = &self.attempt else { return };
        cx.view.requests = cx.run.latest_client_requests(request::SHOWN_REQUEST_COUNT);

        if attempt.state == AttemptState::Running {
            if let Some(LevelMove { tool, server }) = attempt.current_turn().played_move
                && tool.needs_server()
            {
                cx.view.selection = Selection::Node(server);
            }
            cx.view.pace = Pace::Running;
            return;
        }

        cx.pause();
        if attempt.state != AttemptState::Won || self.current_step().defends {
            return;
        }

        // A win that “Show me” has played is replayed with the rule on, but is no progress.
        let chapter_name = self.current_chapter().name.clone();
        let moves = attempt.played_moves();
        if !self.is_solution_shown {
            if moves.len() <= attempt.setup.solution.len() {
                self.progress.solved.insert(chapter_name.clone());
            }
            self.progress.finished.insert(chapter_name);
        }
        self.last_win = Some((self.playback.position.scene, moves));
        self.store_progress(cx);
    }
}
