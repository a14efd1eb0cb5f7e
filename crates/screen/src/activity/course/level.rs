//! The learner in a level: moves, undo, hints, and the switch of the rule.

use super::super::context::Context;
use super::super::playback::Position;
use super::Learning;
use super::attack::{Attack, Move, State};
use crate::cluster::session::Playable;
use crate::describe::request;
use crate::state::course::{Learn, Tool};
use crate::state::view::{Pace, Selection};

impl Learning {
    /// Opens the cluster of the level again, and begins to play these moves.
    fn restart<W: Playable>(
        &mut self,
        cx: &mut Context<'_, W>,
        moves: impl FnOnce(&Attack) -> Vec<Move>,
    ) -> Result<(), String> {
        let Position { scene, note, .. } = self.playback.at;
        self.playback.open_scene(cx, scene, note + 1)?;

        self.attack = Attack::begin(cx.session, self.chapter(), self.step().defends);
        if let Some(attack) = &mut self.attack {
            attack.play(cx.session, &moves(attack));
        }
        self.show_attack(cx);
        Ok(())
    }

    /// Begins the puzzle. With the rule, the learner's winning moves play at once.
    pub(super) fn begin_level<W: Playable>(&mut self, cx: &mut Context<'_, W>) -> Result<(), String> {
        self.is_shown = false;
        if !self.step().defends {
            return self.restart(cx, |_| Vec::new());
        }

        let own = self
            .solution
            .clone()
            .filter(|(chapter, _)| *chapter == self.playback.at.scene);
        self.restart(cx, |attack| {
            own.map_or_else(|| attack.solution(), |(_, moves)| moves)
        })
    }

    /// Returns `None` for an action that is the same as outside of levels.
    pub(super) fn do_in_level<W: Playable>(
        &mut self,
        cx: &mut Context<'_, W>,
        action: Learn,
    ) -> Option<Result<(), String>> {
        let has_rule = self.step().defends;
        let other_step = Position {
            note: usize::from(!has_rule),
            is_played: false,
            ..self.playback.at
        };
        let attack = self.attack.as_mut()?;

        Some(match (action, attack.state) {
            (Learn::Next, State::Running) => {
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
            (Learn::Next, State::Won) => self.playback.restore(cx, other_step),
            (Learn::Next, State::Lost) => self.begin_level(cx),
            (Learn::Next, State::Open) => Ok(()),
            (Learn::Hint, _) => {
                self.hints += 1;
                self.shows_hint = true;
                Ok(())
            }
            (Learn::Back, _) => self.undo(cx),
            (Learn::Show, _) => {
                self.is_shown = true;
                self.restart(cx, Attack::solution)
            }
            (Learn::Use(tool), _) if attack.tools().any(|own| own == tool) => self.use_tool(cx, tool),
            (Learn::Use(tool), _) => Err(format!("This level has no “{}”.", tool.button().label)),
            _ => return None,
        })
    }

    fn undo<W: Playable>(&mut self, cx: &mut Context<'_, W>) -> Result<(), String> {
        let mut moves = self
            .attack
            .as_ref()
            .map(|attack| attack.made.clone())
            .unwrap_or_default();
        let (_, id) = moves.pop().ok_or("There is nothing to undo.")?;
        self.is_shown &= !moves.is_empty();

        self.restart(cx, |_| moves)?;
        self.skip_turns(cx);
        cx.view.selection = Selection::Node(id);
        Ok(())
    }

    fn use_tool<W: Playable>(&mut self, cx: &mut Context<'_, W>, tool: Tool) -> Result<(), String> {
        let selected = cx.view.selected(cx.session.snapshot());
        self.skip_turns(cx);
        let attack = self.attack.as_mut().filter(|attack| attack.state == State::Open);
        let Some((attack, selected)) = attack.zip(selected) else {
            cx.tell("This try is over. You can undo your last move.");
            return Ok(());
        };

        let id = tool.target(selected, cx.session.snapshot());
        if let Some(refusal) = tool.refusal(id, cx.session.snapshot()) {
            return Err(refusal);
        }
        attack.make(cx.session, (tool, id));
        self.show_attack(cx);
        Ok(())
    }

    fn skip_turns<W: Playable>(&mut self, cx: &mut Context<'_, W>) {
        if let Some(attack) = &mut self.attack {
            attack.skip(cx.session);
        }
        self.show_attack(cx);
    }

    /// Lets time run during a turn, and records a win. Must be called after the attack has changed.
    pub(super) fn show_attack<W: Playable>(&mut self, cx: &mut Context<'_, W>) {
        let Some(attack) = &self.attack else { return };
        cx.view.requests = cx.session.requests(request::SHOWN);
        cx.view.requests.retain(request::is_of_learner);
        if attack.state == State::Running {
            if let Some(&(_, id)) = attack.made.last() {
                cx.view.selection = Selection::Node(id);
            }
            cx.view.pace = Pace::Running;
            return;
        }

        cx.pause();
        if attack.state != State::Won || self.step().defends {
            return;
        }
        let name = self.chapter().name.clone();
        if !self.is_shown && attack.made.len() <= attack.solution().len() {
            self.progress.solved.insert(name.clone());
        }
        self.progress.finished.insert(name);
        self.solution = Some((self.playback.at.scene, attack.made.clone()));
        self.store_progress(cx);
    }
}
