//! Moves the notes of a scene and its cluster together.
//!
//! A note describes the cluster before its step. Its answer, and the next note, describe the cluster
//! after that step. So `PgDn` plays the step before it turns the note, unless the user has done it.
//!
//! A scene keeps the user's own run, to which undo returns, whereas [a lecture](crate::activity::playback)
//! discards every detour at the next `PgDn`.

use raft_consensus::types::VirtualTime;
use raft_play_files::language::format_condition_with_names;
use raft_play_files::lesson::{Guide, LectureNote, SceneNote};
use raft_play_files::teaching::slides::step_of_note;

use super::plan::ScenePlan;
use super::step::{has_user_done_step, is_condition_met};
use super::{advance_note_if_condition_met, show_end_of_notes_notice, turn_note};
use crate::activity::pace::SlidePace;
use crate::cluster::session::TimelinePoint;
use crate::cluster::story::TimeDirection;
use crate::state::slide::SlidePosition;
use crate::state::view::{Notes, Pace};
use crate::workspace::Workspace;

/// Plays the notes of a scene, or those of an answer to "Can this happen?".
#[derive(Clone, Debug, Default)]
pub(crate) struct NotePlayback {
    guide: Guide,
    plan: ScenePlan,
    /// True if the run does not begin at the first note, as in a save to which notes were added.
    starts_within_run: bool,
    /// `None` until the user has acted, or time has run.
    shown_note: Option<ShownNote>,
    playing_step: Option<PlayingStep>,
    left_run: Option<LeftRun>,
    /// True if anything but the notes has moved the cluster.
    has_user_moved_cluster: bool,
}

/// The situation in which the current note has appeared.
#[derive(Clone, Copy, Debug)]
struct ShownNote {
    position: SlidePosition,
    point: TimelinePoint,
    /// True if the condition of its step held even then.
    was_condition_met: bool,
}

/// A step whose time is running.
#[derive(Clone, Debug)]
struct PlayingStep {
    /// The point to return to if the goal does not come.
    start: TimelinePoint,
    /// The end of the step, if it has been played before.
    known_end: Option<TimelinePoint>,
    deadline: VirtualTime,
    /// The point that the latest frame has reached.
    latest_point: TimelinePoint,
    pace: SlidePace,
}

/// A run of the user that the notes have left for the plan. Undo returns to it.
#[derive(Clone, Debug)]
struct LeftRun {
    shown_note: ShownNote,
    guide: Guide,
    point: TimelinePoint,
    /// After a further action of the user, undo applies to that action instead.
    user_action_count: u64,
}

const fn current_position(notes: &Notes) -> SlidePosition {
    SlidePosition::in_single_scene(notes.current, notes.is_answered)
}

/// Returns the step that must be done before the notes turn on. It can be empty.
fn pending_step(notes: &Notes) -> LectureNote {
    match notes.steps.get(notes.current) {
        Some(note) if !notes.is_answered => step_of_note(note),
        Some(_) | None => LectureNote::default(),
    }
}

/// True if `PgDn` can show another note or an answer, or play the step of the last note.
pub(crate) fn can_go_forward(notes: &Notes) -> bool {
    let has_hidden_answer = notes.steps.get(notes.current).is_some_and(SceneNote::asks) && !notes.is_answered;
    notes.current + 1 < notes.steps.len() || has_hidden_answer || pending_step(notes).plays()
}

/// Turns to the text that follows the current step. The last note stays, but counts as answered. So does
/// a note whose result the next question would hide.
pub(super) fn turn_past_step(notes: &mut Notes) {
    let shows_result = !notes.is_answered && notes.describe_result_before_question(notes.current).is_some();
    if shows_result || notes.current + 1 == notes.steps.len() {
        notes.is_answered = true;
    } else {
        notes.turn(TimeDirection::Forward);
    }
}

impl NotePlayback {
    /// Makes the notes start at the cluster on the screen, and not at the beginning of its run.
    pub(crate) const fn start_within_run(&mut self) {
        self.starts_within_run = true;
    }

    pub(crate) const fn is_playing(&self) -> bool {
        self.playing_step.is_some()
    }

    /// Stops playing the current step, without moving to its end.
    pub(crate) fn stop_playing(&mut self) {
        self.playing_step = None;
    }

    /// Returns the guide that waits for the user to do the current step, unless that is being played.
    pub(crate) const fn guide_mut(&mut self) -> Option<&mut Guide> {
        match self.playing_step {
            Some(_) => None,
            None => Some(&mut self.guide),
        }
    }

    /// Starts to watch the current note, if it is new. Must be called before the cluster can change.
    pub(crate) fn watch_current_note(&mut self, cx: &Workspace) {
        let notes = &cx.view.notes;
        let is_watched = self
            .shown_note
            .is_some_and(|shown| shown.position == current_position(notes));
        if !is_watched && !notes.steps.is_empty() {
            self.record_shown_note(cx);
        }
    }

    /// Remembers that the current note has appeared beside the current cluster.
    fn record_shown_note(&mut self, cx: &Workspace) {
        let notes = &cx.view.notes;
        let position = current_position(notes);
        let point = cx.run.current_point();
        let is_scripted = self.plan.is_scripted(&notes.steps);
        let is_first_call = self.shown_note.is_none();
        if is_first_call && is_scripted && !self.starts_within_run {
            self.plan.record_point(0, cx.run.first_point());
        } else if is_first_call || !is_scripted {
            self.plan.record_point(position.count_done_steps(), point);
        }

        self.shown_note = Some(ShownNote {
            position,
            point,
            was_condition_met: is_condition_met(&pending_step(notes), cx.run.cluster(), &[]),
        });
        self.guide.look(cx.run.cluster());
        self.guide
            .restart_step(&notes.steps, notes.current, point.moment.commands);
    }

    /// Ends the playback if the user has moved the cluster, and turns the note if they have met its
    /// condition. Must be called after each action of the user.
    pub(crate) fn follow_user_action(&mut self, cx: &mut Workspace) {
        if let Some(playing) = &self.playing_step
            && (playing.latest_point != cx.run.current_point() || cx.view.pace == Pace::ToNextLine)
        {
            self.stop_playing();
        }

        if !self.is_playing() {
            cx.run.forget_goal();
            self.turn_if_user_has_met_condition(cx, false);
        }
    }

    /// Turns the note if its step is over. Must be called after the cluster's time has advanced.
    pub(crate) fn follow_time(&mut self, cx: &mut Workspace, is_goal_met: bool) {
        let Some(playing) = &mut self.playing_step else {
            return self.turn_if_user_has_met_condition(cx, true);
        };

        playing.latest_point = cx.run.current_point();
        if is_goal_met || cx.run.cluster().now >= playing.deadline {
            self.finish_step(cx, is_goal_met);
        }
    }

    fn turn_if_user_has_met_condition(&mut self, cx: &mut Workspace, has_time_passed: bool) {
        let has_turned = advance_note_if_condition_met(&mut self.guide, cx, has_time_passed);
        if has_turned {
            self.has_user_moved_cluster |= self.has_left_note(cx);
            self.record_shown_note(cx);
        }
    }

    /// Returns the pace of the step that is being played.
    pub(in crate::activity) fn pace_mut(&mut self) -> Option<&mut SlidePace> {
        Some(&mut self.playing_step.as_mut()?.pace)
    }

    /// Handles `PgDn` or `PgUp`.
    pub(crate) fn go_to_adjacent_note(&mut self, cx: &mut Workspace, direction: TimeDirection) {
        if self.is_playing() {
            return match direction {
                TimeDirection::Forward => self.skip_to_end_of_step(cx),
                TimeDirection::Back => self.return_to_position(cx, current_position(&cx.view.notes)),
            };
        }

        let notes = &cx.view.notes;
        if notes.steps.is_empty() || notes.hidden || self.must_leave_cluster_alone(cx) {
            return turn_note(&self.guide, cx, direction);
        }

        match direction {
            TimeDirection::Forward if can_go_forward(&cx.view.notes) => self.go_forward(cx),
            TimeDirection::Forward => show_end_of_notes_notice(cx, direction),
            TimeDirection::Back => self.go_back(cx),
        }
    }

    /// Shows a note or its answer, with its cluster.
    pub(crate) fn go_to_note(&mut self, cx: &mut Workspace, target: SlidePosition) {
        if self.must_leave_cluster_alone(cx) {
            return self.show_position(cx, target);
        }
        self.stop_playing();

        // Without a script, the only way to a later note is to run through the steps before it.
        while self.plan.point_after(target.count_done_steps()).is_none()
            && current_position(&cx.view.notes).count_done_steps() < target.count_done_steps()
        {
            if self.plan.is_scripted(&cx.view.notes.steps) {
                self.return_to_plan(cx, target);
                if self.plan.is_scripted(&cx.view.notes.steps) {
                    break;
                }
            }

            let position = current_position(&cx.view.notes);
            self.go_forward(cx);
            self.skip_to_end_of_step(cx);
            if current_position(&cx.view.notes) == position {
                // The user has asked for this note, so a step that can't be played is skipped.
                cx.view.toast = None;
                turn_past_step(&mut cx.view.notes);
                self.record_shown_note(cx);
            }
        }
        self.return_to_position(cx, target);
    }

    /// True if a script has changed the cluster. Its later lines rely on that change.
    fn must_leave_cluster_alone(&mut self, cx: &Workspace) -> bool {
        self.has_user_moved_cluster |= self.has_left_note(cx);
        cx.toast_state.is_in_script && self.has_user_moved_cluster
    }

    /// True if the cluster has moved since the current note appeared.
    pub(crate) fn has_left_note(&self, cx: &Workspace) -> bool {
        self.shown_note
            .is_some_and(|shown| shown.point != cx.run.current_point())
    }

    /// Plays the current step, or only turns the note if nothing is left to play.
    fn go_forward(&mut self, cx: &mut Workspace) {
        let Some(shown) = self.shown_note else {
            return;
        };
        let step = pending_step(&cx.view.notes);
        if !step.plays() {
            return self.turn_without_step(cx, shown);
        }

        // After `PgUp`, the condition can hold at the note's own cluster. The step is played again then.
        if self.has_left_note(cx)
            && has_user_done_step(&step, &cx.run, shown.point.moment, shown.was_condition_met)
        {
            return self.show_next_text(cx);
        }

        if self.plan.is_scripted(&cx.view.notes.steps) {
            self.return_to_plan(cx, shown.position);
        }
        self.play_step(cx, &step);
    }

    /// Shows the next text with its cluster, if no step leads to it.
    fn turn_without_step(&mut self, cx: &mut Workspace, shown: ShownNote) {
        let point = cx.run.current_point();

        if self.plan.is_scripted(&cx.view.notes.steps) {
            // If only time has passed, the user's own run can stay.
            if shown.point.has_same_commands_as(point) {
                cx.run.go_to_point(shown.point);
            } else {
                self.return_to_plan(cx, shown.position);
            }
        } else if point == shown.point
            && let Some(next_point) = self.plan.point_after(shown.position.note + 1)
        {
            // The user has been at the next text before, and has turned back.
            cx.run.go_to_point(next_point);
        } else {
            // The notes only comment on the user's run, so time may keep running.
            cx.view.notes.turn(TimeDirection::Forward);
            return self.record_shown_note(cx);
        }
        self.show_next_text(cx);
    }

    /// Shows the previous note with its cluster. At the first note, only restores its cluster.
    fn go_back(&mut self, cx: &mut Workspace) {
        let mut position = current_position(&cx.view.notes);
        if position.is_played {
            position.is_played = false;
        } else if position.note > 0 {
            position.note -= 1;
        } else if self
            .plan
            .point_after(0)
            .is_none_or(|start| start == cx.run.current_point())
        {
            return show_end_of_notes_notice(cx, TimeDirection::Back);
        }
        self.return_to_position(cx, position);
    }

    /// Shows a note with its cluster. If that cluster is unknown, the current one stays.
    fn return_to_position(&mut self, cx: &mut Workspace, position: SlidePosition) {
        self.return_to_plan(cx, position);
        self.show_position(cx, position);
    }

    /// Goes to the cluster of `position`. If that leaves commands of the user behind, undo returns to
    /// them.
    fn return_to_plan(&mut self, cx: &mut Workspace, position: SlidePosition) {
        let was_playing = self.playing_step.take().is_some();
        cx.run.forget_goal();

        let point = cx.run.current_point();
        let commands = cx.run.commands().to_vec();
        let is_on_plan = self.shown_note.is_some_and(|shown| {
            let planned_point = self.plan.point_after(shown.position.count_done_steps());
            was_playing || planned_point.is_some_and(|planned| planned.has_same_commands_as(point))
        });

        let has_arrived = self.plan.go_to_cluster(cx, position.count_done_steps());
        let has_left_commands = !cx.run.commands().starts_with(&commands) && !is_on_plan;
        if let Some(shown_note) = self.shown_note
            && has_arrived
            && has_left_commands
        {
            self.left_run = Some(LeftRun {
                shown_note,
                guide: self.guide.clone(),
                point,
                user_action_count: cx.run.user_action_count(),
            });

            let undo_key = cx.toast_state.key_or_command_for("undo");
            cx.show_notice_with_keys(
                format!("This is the note's cluster. {undo_key} returns to your own run"),
                "This is the note's cluster. “Undo” returns to your own run.",
            );
        }
    }

    /// True if undo returns to a run that the notes have left.
    pub(crate) fn has_left_run(&self, user_action_count: u64) -> bool {
        self.left_run
            .as_ref()
            .is_some_and(|run| run.user_action_count == user_action_count)
    }

    /// Returns to the run that the notes have left, and to the note that was shown then.
    pub(crate) fn return_to_left_run(&mut self, cx: &mut Workspace) {
        let Some(run) = self.left_run.take() else {
            return;
        };

        let has_arrived = cx.run.go_to_point(run.point);
        if !has_arrived {
            return cx.show_error("Your run is too long ago. It is no longer stored");
        }

        self.show_position(cx, run.shown_note.position);
        self.shown_note = Some(run.shown_note);
        self.guide = run.guide;
        cx.show_notice("This is your own run again");
    }

    /// Begins to play `step`. If its goal is met at once, or can't be met, also finishes it.
    fn play_step(&mut self, cx: &mut Workspace, step: &LectureNote) {
        let start = cx.run.current_point();
        let known_end = match self.set_goal_of_step(cx, step) {
            Ok(known_end) => known_end,
            Err(error) => return self.give_up_step(cx, start, &error),
        };

        self.playing_step = Some(PlayingStep {
            start,
            known_end,
            deadline: cx.run.goal_deadline(),
            latest_point: cx.run.current_point(),
            pace: SlidePace::new(known_end.map(|end| end.moment.at)),
        });
        if cx.run.is_at_goal() {
            return self.finish_step(cx, true);
        }
        if cx.run.would_goal_time_out() {
            return self.finish_step(cx, false);
        }

        // A command itself can violate a guarantee. Show the violation, but don't stop for it.
        cx.view.violation = cx.run.violation();
        cx.run.go_on();

        if cx.can_time_continue() {
            cx.view.pace = Pace::Running;
        } else {
            // No frame would advance a cluster whose servers are all down.
            self.skip_to_end_of_step(cx);
        }
    }

    /// Sets the goal of `step`, and gives its commands. Returns its end if that is known already.
    fn set_goal_of_step(
        &mut self,
        cx: &mut Workspace,
        step: &LectureNote,
    ) -> Result<Option<TimelinePoint>, String> {
        let is_scripted = self.plan.is_scripted(&cx.view.notes.steps);

        // Replay a known step on its branch. Giving its commands again would begin another one.
        let index = cx.view.notes.current;
        let known_start = self.plan.point_after(if step.again { 0 } else { index });
        if is_scripted
            && let Some(start) = known_start
            && let Some(end) = self.plan.point_after(index + 1)
            && cx.run.go_to_point(TimelinePoint {
                branch: end.branch,
                ..start
            })
        {
            cx.run.go_on();
            cx.run.aim_at_moment(end.moment);
            return Ok(Some(end));
        }

        // Continue the user's run. The guide knows which part of the condition they have met.
        if !is_scripted
            && step.commands.is_empty()
            && let Some(player) = self.guide.create_player_for_current_step(cx.run.cluster().now)
        {
            cx.run.go_on();
            cx.run.set_goal(player);
            return Ok(None);
        }

        self.plan.begin_step(cx, step).map(|()| None)
    }

    /// Runs to the end of the step that is being played, without animation.
    pub(crate) fn skip_to_end_of_step(&mut self, cx: &mut Workspace) {
        if let Some(playing) = &self.playing_step {
            cx.autosave_before_blocking();
            let is_goal_met = cx.run.finish_goal(playing.deadline);
            self.finish_step(cx, is_goal_met);
        }
    }

    /// Shows the text that follows the played step. If its goal was not met, the note stays.
    fn finish_step(&mut self, cx: &mut Workspace, is_goal_met: bool) {
        let Some(playing) = self.playing_step.take() else {
            return;
        };
        if !is_goal_met {
            let problem = describe_missing_goal(cx);
            return self.give_up_step(cx, playing.start, &problem);
        }

        // A goal only has a time, so a command at the very end of a replay may still be ahead.
        if let Some(end) = playing.known_end {
            cx.run.go_to_point(end);
        }

        self.plan
            .record_point(cx.view.notes.current + 1, cx.run.current_point());
        self.show_next_text(cx);
    }

    /// Returns to the start of a step that can't be played, and tells the user what to do.
    fn give_up_step(&mut self, cx: &mut Workspace, start: TimelinePoint, problem: &str) {
        self.plan.abandon_script();
        cx.run.forget_goal();
        cx.run.go_to_point(start);
        cx.pause();
        cx.view.violation = cx.run.violation();

        let notes = &cx.view.notes;
        let mut advice = "Do what the note says".to_owned();
        if notes.current + 1 < notes.steps.len() {
            let colon = cx.toast_state.command_prefix();
            advice = format!("{advice}, or skip it with {colon}notes {}", notes.current + 2);
        }

        // A script goes on, as it does after any other turn of the notes.
        let message = format!("{problem}. {advice}");
        if cx.toast_state.is_in_script {
            cx.show_notice(message);
        } else {
            cx.show_lasting_error(message);
        }
    }

    fn show_next_text(&mut self, cx: &mut Workspace) {
        turn_past_step(&mut cx.view.notes);
        self.show_position(cx, current_position(&cx.view.notes));
    }

    /// Shows a note beside the current cluster, and pauses.
    fn show_position(&mut self, cx: &mut Workspace, position: SlidePosition) {
        self.stop_playing();
        cx.run.forget_goal();
        cx.pause();
        cx.view.story_scroll = None;

        cx.view.notes.current = position.note;
        cx.view.notes.is_answered = position.is_played;
        cx.view.notes.hidden = false;

        // The banner of a violation could give away the answer to a question.
        cx.view.violation = if cx.view.notes.ask() {
            None
        } else {
            cx.run.violation()
        };
        self.record_shown_note(cx);
    }
}

/// Says that the current step's goal does not come, without giving away the answer to a question.
fn describe_missing_goal(cx: &Workspace) -> String {
    let notes = &cx.view.notes;
    match pending_step(notes).until {
        Some(condition) if !notes.ask() => {
            let description = format_condition_with_names(&condition, cx.run.story().names());
            format!("This does not happen by itself: {description}")
        }
        Some(_) | None => "The answer does not come by itself".to_owned(),
    }
}
