//! The learner in a level: moves, undo, hints, and the switch of the rule.

use super::super::context::ActivityContext;
use super::super::playback::SlidePosition;
use super::CourseActivity;
use super::attack::{AttemptState, LevelAttempt};
use super::game::{LevelMove, LevelSetup};
use super::hint::{self, HintReply, MoveHint};
use crate::cluster::session::Playable;
use crate::describe::request;
use crate::state::course::{Learn, Tool};
use crate::state::view::{Pace, Selection};

impl CourseActivity {
    /// Opens the cluster of the level again, and begins to play these moves. `None` means its solution.
    fn restart<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        moves: Option<&[LevelMove]>,
    ) -> Result<(), String> {
        let SlidePosition { scene, note, .. } = self.playback.at;
        self.playback.open_scene(cx, scene, note + 1)?;

        // A rule can act before the first move. The replay then has a text for that, and shows it.
        let step = self.step();
        let shows_first = step.defends && !step.text.is_empty();
        self.attempt = LevelSetup::of(self.chapter(), step.defends).map(|setup| {
            let moves = moves.unwrap_or(&setup.solution).to_vec();
            LevelAttempt::begin(cx.session, setup, &moves, shows_first)
        });
        self.show_attack(cx);
        Ok(())
    }

    /// Begins the puzzle. With the rule, the learner's winning moves play at once.
    pub(super) fn begin_level<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) -> Result<(), String> {
        self.is_shown = false;
        if !self.step().defends {
            return self.restart(cx, Some(&[]));
        }

        let own = self
            .solution
            .clone()
            .filter(|(chapter, _)| *chapter == self.playback.at.scene);
        self.restart(cx, own.as_ref().map(|(_, moves)| &moves[..]))
    }

    /// Returns `None` for an action that is the same as outside of levels.
    pub(super) fn do_in_level<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        action: Learn,
    ) -> Option<Result<(), String>> {
        let has_rule = self.step().defends;
        let other_step = SlidePosition {
            note: usize::from(!has_rule),
            is_played: false,
            ..self.playback.at
        };
        let attempt = self.attempt.as_mut()?;

        Some(match (action, attempt.state) {
            (Learn::Next, AttemptState::Running) => {
                self.skip_turns(cx);
                Ok(())
            }
            (Learn::Next, _) if has_rule => {
                self.open_map_at_next();
                Ok(())
            }
            (Learn::Show, _) if has_rule => self.begin_level(cx),
            (Learn::Back, _) if has_rule => self.playback.restore(cx, other_step),
            (Learn::Use(_) | Learn::Hint, _) if has_rule => Ok(()),
            (Learn::Next, AttemptState::Won) => self.playback.restore(cx, other_step),
            (Learn::Next, AttemptState::Lost) => self.begin_level(cx),
            (Learn::Next, AttemptState::Open) => Ok(()),
            (Learn::Hint, _) => {
                self.give_hint(cx);
                Ok(())
            }
            (Learn::Back, _) => self.undo(cx),
            (Learn::Show, _) => {
                self.is_shown = true;
                self.restart(cx, None)
            }
            (Learn::Use(tool), _) if attempt.setup.tools().contains(&tool) => self.use_tool(cx, tool),
            (Learn::Use(tool), _) => Err(format!("This level has no “{}”.", tool.button().label)),
            _ => return None,
        })
    }

    /// Gives the idea of the level, or else finds a win and selects the server of its next move.
    fn give_hint<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) {
        self.skip_turns(cx);
        let shown = self.advice().cloned();
        let Some(attempt) = self
            .attempt
            .as_mut()
            .filter(|attempt| attempt.state != AttemptState::Won)
        else {
            return;
        };
        let made = attempt.made();
        self.shows_hint = true;

        // A learner who has been given a step has read the idea. Asking twice in a row shows it again.
        let knows_idea = self.advised.is_some();
        if !shown.map_or(knows_idea, |shown| shown == HintReply::Idea) {
            attempt.advice = Some(HintReply::Idea);
            return;
        }

        let known = self.advised.as_deref().unwrap_or(&attempt.setup.solution);
        let win = hint::win_after(&attempt.setup, &made, known);
        let advice = HintReply::towards(&attempt.setup, &win, &made);
        if let HintReply::Step(MoveHint::Make(LevelMove { tool, id }), _) = advice
            && tool.needs_server()
        {
            cx.view.selection = Selection::Node(id);
        }
        attempt.advice = Some(advice);
        self.advised = Some(win);
    }

    /// Returns the hint that is on the screen.
    pub(super) fn advice(&self) -> Option<&HintReply> {
        self.attempt.as_ref()?.advice.as_ref().filter(|_| self.shows_hint)
    }

    fn undo<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) -> Result<(), String> {
        let mut moves = self.attempt.as_ref().map(LevelAttempt::made).unwrap_or_default();
        let undone = moves.pop().ok_or("There is nothing to undo.")?;
        self.is_shown &= !moves.is_empty();

        self.restart(cx, Some(&moves))?;
        self.skip_turns(cx);
        cx.view.selection = Selection::Node(undone.id);
        Ok(())
    }

    fn use_tool<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, tool: Tool) -> Result<(), String> {
        let selected = cx.view.selected(cx.session.snapshot());
        self.skip_turns(cx);
        let attempt = self
            .attempt
            .as_mut()
            .filter(|attempt| attempt.state == AttemptState::Open);
        let Some((attempt, selected)) = attempt.zip(selected) else {
            cx.tell("This try is over. You can undo your last move.");
            return Ok(());
        };

        attempt.make(cx.session, attempt.choose(tool, selected)?);
        self.show_attack(cx);
        Ok(())
    }

    fn skip_turns<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) {
        if let Some(attempt) = &mut self.attempt {
            attempt.skip(cx.session);
        }
        self.show_attack(cx);
    }

    /// Must be called when a turn has begun or ended. Lets time run during a turn, and records a win.
    pub(super) fn show_attack<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>) {
        let Some(attempt) = &self.attempt else { return };
        cx.view.requests = cx.session.requests(request::SHOWN);
        if attempt.state == AttemptState::Running {
            if let Some(made) = attempt.last().made.filter(|made| made.tool.needs_server()) {
                cx.view.selection = Selection::Node(made.id);
            }
            cx.view.pace = Pace::Running;
            return;
        }

        cx.pause();
        if attempt.state != AttemptState::Won || self.step().defends {
            return;
        }
        let (name, made) = (self.chapter().name.clone(), attempt.made());
        if !self.is_shown && made.len() <= attempt.setup.solution.len() {
            self.progress.solved.insert(name.clone());
        }
        self.progress.finished.insert(name);
        self.solution = Some((self.playback.at.scene, made));
        self.store_progress(cx);
    }
}
