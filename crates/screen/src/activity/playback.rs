//! Plays a lecture or the course: `PgDn` goes through all notes of all scenes, and plays what each
//! note is about. Here, a *scene* is any [`LecturePart`], and a *note* is any of its slides.
//!
//! A lecture discards the user's detours. A scene that is opened alone keeps them, and accepts a step that the
//! user has done by hand, so it has its own player in [`notes`](super::notes).
//!
//! # Invariants
//!
//! - Each [`SlidePosition`] has one planned cluster: the latest start of its scene, followed by the
//!   commands and the time of the notes that were played since.
//! - The playback never undoes anything. To go back, it opens that start again, and replays the
//!   notes without animation. The simulation is deterministic, so the cluster is the same.
//! - `planned_point` has the time and the trace hash at which the playback left the cluster. If
//!   they have changed, the next `PgDn` or `PgUp` restores the plan, so the user can try anything. A
//!   scene without a script is the exception: it keeps the user's changes.
//! - While a note plays, `goal_deadline` is set, and `position` stays at that note. Another `PgDn`
//!   skips to its end.
//! - The end of a note is the start of the next one. Paging stops at a position with `is_played`
//!   only if the note has a text for afterwards, or is the last one of its scene, fillers aside.
//!
//! # Example
//!
//! ````text
//! ```raft
//! nodes 3
//! elect S1
//! ```
//! S1 leads.
//! ```raft
//! write x=1
//! ```
//! All servers have x=1.
//! ```raft
//! crash S1
//! ```
//! ````
//!
//! This lecture is one scene with two notes. Its first block is the setup, which the audience does
//! not watch. Each other block belongs to the note above it. Paging stops at three positions:
//!
//! | stop | `note` | `is_played` | text | planned cluster |
//! |---|---|---|---|---|
//! | A | 0 | false | S1 leads. | after the setup |
//! | B | 1 | false | All servers have x=1. | A, then `write x=1` |
//! | C | 1 | true | All servers have x=1. | B, then `crash S1` and the election of S2 |
//!
//! At B, the lecturer crashes S2, which changes the trace hash. `PgUp` now restores B, and only a
//! second `PgUp` goes to A. `PgDn` would also restore B, and then play `crash S1` with S2 running.

use std::iter;
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::language::WAIT_MAX;
use raft_play_files::lesson::LectureNote;
use raft_play_files::teaching::slides::{ClusterVisibility, LecturePart, LectureSlide};
use raft_simulator::playground::CommandError;
use serde::Serialize;

use crate::cluster::story::TimeDirection;
pub(super) use crate::state::slide::SlidePosition;
use crate::state::view::{Notes, Pace, View};
use crate::store::markdown::apply_view_command;
use crate::store::open::LectureClusterOpener;
use crate::store::open::lecture::open_cluster_of_lecture_part;
use crate::workspace::Workspace;

/// Scenes with their notes, and a position in them.
#[derive(Clone, Debug)]
pub(crate) struct ScenePlayback<S> {
    /// Opens the scenes.
    pub(super) source: S,
    pub(super) scenes: Vec<LecturePart>,
    pub(super) position: SlidePosition,
    /// Where the playback has left the cluster. `None` if the cluster is not the planned one, e.g.
    /// because another one was opened.
    planned_point: Option<RunPoint>,
    /// While a note is being played, the time at which the playback stops waiting for its goal.
    goal_deadline: Option<VirtualTime>,
}

/// Identifies a moment of a particular run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct RunPoint {
    now: VirtualTime,
    trace_hash: u128,
}

/// Effect of the next `PgDn` in a lecture.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum NextTurn {
    /// Goes to the end of the note that is being played.
    Skip,
    /// Plays the current note and shows its answer.
    Answer,
    /// Shows the next note. Plays the current one before, if there is anything to play.
    Note,
    /// Opens the next scene.
    Scene,
    /// Returns from another cluster to the slide at which the lecture was interrupted.
    Lecture,
    /// Nothing, because the lecture ends here.
    End,
}

fn current_run_point(cx: &Workspace) -> RunPoint {
    let cluster = cx.run.cluster();
    RunPoint {
        now: cluster.now,
        trace_hash: cluster.trace_hash,
    }
}

/// Returns the position that a link opens, given the indices of a scene and its note.
pub(super) fn position_of_linked_slide(
    scenes: &[LecturePart],
    (scene, note): (usize, usize),
) -> SlidePosition {
    SlidePosition {
        scene,
        note,
        is_played: scenes[scene].slides[note].opens_played,
    }
}

/// Executes the commands of a slide, and sets the goal that it waits for.
fn execute_slide_and_set_goal(cx: &mut Workspace, slide: &LectureSlide) -> Result<(), String> {
    let Some(run) = &slide.run else {
        return execute_note_and_set_goal(cx, &slide.note)
            .map_err(|error| format!("This note of the lecture can't be played: {error}"));
    };

    // A rehearsed run contains its commands and its goal.
    cx.run.go_on();
    cx.view.violation = None;
    cx.run.set_goal_from_run_segment(run);
    Ok(())
}

/// Executes the commands of a note, and sets the goal that it waits for.
pub(super) fn execute_note_and_set_goal(cx: &mut Workspace, note: &LectureNote) -> Result<(), CommandError> {
    cx.run.go_on();
    cx.view.violation = None;

    let min_duration = Duration::from_millis(u64::from(note.for_ms.unwrap_or_default()));
    cx.run.aim_at(note.until.clone(), min_duration);

    for command in &note.commands {
        cx.run.execute_scripted_command(command.clone())?;
    }

    // If the commands started a new branch, discard the record of the branch that they left.
    cx.run.take_left();
    Ok(())
}

impl<S: LectureClusterOpener> ScenePlayback<S> {
    /// Begins at a scene and a note, by index. The screen must show the start of that scene.
    pub(super) fn begin(
        cx: &mut Workspace,
        source: S,
        scenes: Vec<LecturePart>,
        indices: (usize, usize),
    ) -> Self {
        let start = position_of_linked_slide(&scenes, indices);
        let mut playback = Self {
            source,
            scenes,
            position: start,
            planned_point: None,
            goal_deadline: None,
        };

        playback.fast_forward_to(cx, start);
        playback
    }

    /// True while a note is being played.
    pub(super) const fn is_playing(&self) -> bool {
        self.goal_deadline.is_some()
    }

    /// Stops playing the current note, without moving to its end.
    pub(super) fn stop_playing(&mut self) {
        self.goal_deadline = None;
    }

    /// Makes the next `PgDn` or `PgUp` restore the planned cluster. Must be called if another cluster
    /// is shown.
    pub(super) fn forget_cluster(&mut self) {
        self.planned_point = None;
        self.goal_deadline = None;
    }

    pub(super) fn current_scene(&self) -> &LecturePart {
        &self.scenes[self.position.scene]
    }

    pub(super) fn current_note(&self) -> &LectureNote {
        &self.current_slide().note
    }

    pub(super) fn current_slide(&self) -> &LectureSlide {
        self.slide_at(self.position)
    }

    fn slide_at(&self, position: SlidePosition) -> &LectureSlide {
        &self.scenes[position.scene].slides[position.note]
    }

    /// True if the current note still has something to play, or an answer to show.
    pub(super) fn has_unplayed_note(&self) -> bool {
        !self.position.is_played && self.current_slide().has_something_to_play()
    }

    /// Returns the position of the note that the next `PgDn` plays: the current one, or a filler
    /// that repeats it. Returns `None` if `PgDn` only turns the page.
    fn find_position_to_play(&self) -> Option<SlidePosition> {
        if self.position.is_played {
            return None;
        }

        let later_slides = &self.current_scene().slides[self.position.note + 1..];
        let fillers = later_slides.iter().take_while(|slide| slide.is_filler);
        let offset = iter::once(self.current_slide())
            .chain(fillers)
            .position(LectureSlide::has_something_to_play)?;
        Some(SlidePosition {
            note: self.position.note + offset,
            ..self.position
        })
    }

    /// Returns the position after the current note has been played.
    pub(super) fn position_after_playing(&self) -> SlidePosition {
        self.position_after_playing_at(self.position)
    }

    /// Returns the position after the note at `position` has been played. If the note has no text for
    /// afterwards, that is the next note of the scene.
    fn position_after_playing_at(&self, position: SlidePosition) -> SlidePosition {
        let slides = &self.scenes[position.scene].slides;
        let next_note = (position.note + 1..slides.len()).find(|note| !slides[*note].is_filler);
        match next_note {
            Some(note) if slides[position.note].note.then.is_none() => SlidePosition { note, ..position },
            Some(_) | None => SlidePosition {
                is_played: true,
                ..position
            },
        }
    }

    /// Returns the positions at which `PgDn` and `PgUp` stop, in their order.
    fn list_stops(&self) -> Vec<SlidePosition> {
        let mut stops = Vec::new();
        for (scene, part) in self.scenes.iter().enumerate() {
            for (note, slide) in part.slides.iter().enumerate() {
                let start = SlidePosition {
                    scene,
                    note,
                    is_played: false,
                };
                if !slide.is_filler {
                    stops.push(start);
                }

                if slide.has_something_to_play() {
                    let end = self.position_after_playing_at(start);
                    if end.is_played {
                        stops.push(end);
                    }
                }
            }
        }
        stops
    }

    /// Returns the position after the current one, or `None` at the end of the lecture.
    pub(super) fn next_position(&self) -> Option<SlidePosition> {
        self.list_stops().into_iter().find(|stop| *stop > self.position)
    }

    /// Returns the position before the current one, or `None` at the start of the lecture.
    fn previous_position(&self) -> Option<SlidePosition> {
        self.list_stops().into_iter().rfind(|stop| *stop < self.position)
    }

    /// Returns the time at which the run that the next `PgDn` plays ends, if it is rehearsed.
    pub(super) fn end_of_next_run(&self) -> Option<VirtualTime> {
        let slide = self.slide_at(self.find_position_to_play()?);
        slide.run.as_ref().map(|run| run.until)
    }

    /// Returns what the next `PgDn` does.
    pub(super) fn next_page_down_action(&self) -> NextTurn {
        if self.is_playing() {
            return NextTurn::Skip;
        }

        match self.next_position() {
            None => NextTurn::End,
            Some(next) if next.scene != self.position.scene => NextTurn::Scene,
            Some(next) if next.is_played && self.slide_at(next).note.then.is_some() => NextTurn::Answer,
            Some(_) => NextTurn::Note,
        }
    }

    /// Goes to the next or the previous position. A failure is shown to the user.
    pub(super) fn go_to_adjacent_position(&mut self, cx: &mut Workspace, direction: TimeDirection) {
        if direction == TimeDirection::Forward && self.is_playing() {
            self.skip_to_end_of_note(cx);
            return;
        }

        let result = match direction {
            TimeDirection::Forward => self.go_forward(cx),
            TimeDirection::Back => self.go_back(cx),
        };
        if let Err(error) = result {
            cx.show_error(error);
        }
    }

    /// Plays the current note, or else shows the next one. If the user has changed the cluster, the
    /// planned state is restored.
    fn go_forward(&mut self, cx: &mut Workspace) -> Result<(), String> {
        let is_disturbed = self.needs_cluster_restore(cx);
        if let Some(position) = self.find_position_to_play() {
            if is_disturbed {
                self.restore_position(cx, position)?;
            } else if position != self.position {
                self.show_position(cx, position);
            }
            return self.play_current_note(cx);
        }

        match self.next_position() {
            Some(next) if next.scene != self.position.scene || is_disturbed => {
                self.restore_position(cx, next)?;
            }
            Some(next) => self.show_position(cx, next),
            // There is no next slide, but the last one is not on the screen.
            None if self.planned_point.is_none() => self.restore_position(cx, self.position)?,
            None => {
                let back_key = cx.toast_state.key_or_command_for("notes back");
                cx.show_notice_with_keys(
                    format!("The lecture ends here. {back_key} goes back"),
                    "The lecture ends here. ‹ goes back",
                );
            }
        }
        Ok(())
    }

    /// Restores the current position if the cluster has changed. Otherwise goes to the previous one.
    fn go_back(&mut self, cx: &mut Workspace) -> Result<(), String> {
        // A filler is played from the slide that it repeats, so return to that one.
        let is_playing_filler = self.is_playing() && self.current_slide().is_filler;
        if !is_playing_filler && (self.needs_cluster_restore(cx) || self.is_playing()) {
            return self.restore_position(cx, self.position);
        }
        if let Some(previous) = self.previous_position() {
            return self.restore_position(cx, previous);
        }

        cx.show_notice("This is the beginning of the lecture");
        Ok(())
    }

    /// True if the cluster must be restored before the playback can continue.
    pub(super) fn needs_cluster_restore(&self, cx: &Workspace) -> bool {
        if self.planned_point.is_none() {
            return true;
        }

        // In a scene without a script, the user is meant to change the cluster.
        let scene = self.current_scene();
        let is_scripted = scene.setup.is_some() || scene.slides.iter().any(LectureSlide::changes_cluster);
        is_scripted && self.has_cluster_changed(cx)
    }

    /// True if the cluster is not where the playback has left it, with or without a script.
    pub(super) fn has_cluster_changed(&self, cx: &Workspace) -> bool {
        self.planned_point != Some(current_run_point(cx))
    }

    /// Executes the commands of the current note, and lets time run towards its goal. A note whose
    /// goal is met immediately also ends immediately.
    fn play_current_note(&mut self, cx: &mut Workspace) -> Result<(), String> {
        let restarts_scene = self.current_note().again;
        if restarts_scene {
            self.open_scene(cx, self.position.scene, self.position.note + 1)?;
            self.play_setup_run(cx, self.position.scene, self.position.note + 1);
        }
        self.apply_view_settings(cx, self.position_after_playing());

        // A note that fails also ends, so that the next `PgDn` does not repeat the error.
        let result = execute_slide_and_set_goal(cx, self.current_slide());
        if result.is_err() || cx.run.is_at_goal() {
            self.pause_after_note(cx);
            return result;
        }

        // A command itself can violate a guarantee. Show the violation, but don't stop for it.
        cx.view.violation = cx.run.violation();
        self.hide_violation_in_story(&mut cx.view, self.position_after_playing());
        cx.run.go_on();

        self.goal_deadline = Some(cx.run.goal_deadline());
        cx.view.pace = Pace::Running;
        Ok(())
    }

    /// Runs to the end of the current note without animation.
    pub(super) fn skip_to_end_of_note(&mut self, cx: &mut Workspace) {
        cx.autosave_before_blocking();
        let is_goal_met = cx.run.finish_goal(self.goal_deadline.unwrap_or_default());
        self.finish_note(cx, is_goal_met);
    }

    /// Pauses, and shows the position that follows the played note.
    fn pause_after_note(&mut self, cx: &mut Workspace) {
        cx.run.forget_goal();
        cx.pause();
        self.goal_deadline = None;

        let rehearsed_run = self.current_slide().run.as_ref();
        let has_diverged = rehearsed_run.is_some_and(|run| run.hash != cx.run.cluster().trace_hash);
        self.show_position(cx, self.position_after_playing());

        // If the lecturer has acted while the note was playing, the next `PgDn` must restore the plan.
        if has_diverged {
            self.planned_point = None;
        }
    }

    /// True if a later scene continues the cluster of `position`, and asks a question about it.
    fn has_question_in_later_scene(&self, position: SlidePosition) -> bool {
        let played_count = position.count_done_steps();
        let Some(setup) = self.scenes[position.scene].find_latest_cluster_setup(played_count) else {
            return false;
        };

        let continues_cluster = |scene: &&LecturePart| match &scene.setup {
            Some(later_setup) => Arc::ptr_eq(&later_setup.start, &setup.start),
            None => false,
        };
        let asks_about_cluster = |slide: &LectureSlide| {
            slide.visibility != ClusterVisibility::Hidden && slide.to_step().is_question()
        };

        let later_scenes = self.scenes[position.scene + 1..].iter();
        later_scenes
            .take_while(continues_cluster)
            .any(|scene| scene.slides.iter().any(asks_about_cluster))
    }

    /// Hides the checker's message about a violation in a story, whose slides describe it themselves.
    fn hide_violation_in_story(&self, view: &mut View, position: SlidePosition) {
        let setup = self.scenes[position.scene].find_latest_cluster_setup(position.count_done_steps());
        view.violation
            .take_if(|_| setup.is_some_and(|setup| setup.is_story));
    }

    /// Applies the view commands of the slide at `position`, such as `zoom` and `speed`. If no slide
    /// of the lecture has any, the lecturer's settings stay.
    fn apply_view_settings(&self, cx: &mut Workspace, position: SlidePosition) {
        let mut slides = self.scenes.iter().flat_map(|scene| &scene.slides);
        if slides.all(|slide| slide.view_commands.is_empty()) {
            return;
        }

        let mut slide_view = View::default();
        for command in &self.slide_at(position).view_commands {
            // Ignore errors: the command may name a server of an earlier cluster.
            let _ = apply_view_command(&mut slide_view, command, cx.run.cluster());
        }

        cx.view.shows_fields = slide_view.shows_fields;
        cx.view.zoom = slide_view.zoom;
        cx.view.selection = slide_view.selection;
        cx.view.speed = slide_view.speed;
    }

    /// Plays the run that leads from a newly opened cluster to its first slide, without animation.
    /// `played_count` selects the cluster, because a slide can restart its scene.
    fn play_setup_run(&self, cx: &mut Workspace, scene: usize, played_count: usize) {
        if let Some(setup) = self.scenes[scene].find_latest_cluster_setup(played_count) {
            cx.run.set_goal_from_run_segment(&setup.run);
            cx.run.finish_goal(setup.run.until);
        }
    }

    /// Ends the note that is playing if its goal is met or its deadline has passed, and returns true
    /// in that case. Must be called after the cluster's time has advanced.
    pub(super) fn finish_note_if_over(&mut self, cx: &mut Workspace, is_goal_met: bool) -> bool {
        let Some(deadline) = self.goal_deadline else {
            return false;
        };

        self.hide_violation_in_story(&mut cx.view, self.position_after_playing());
        let is_over = is_goal_met || cx.run.cluster().now >= deadline;
        if is_over {
            self.finish_note(cx, is_goal_met);
        }
        is_over
    }

    /// Ends the current note, and shows an error if its goal was not met.
    fn finish_note(&mut self, cx: &mut Workspace, is_goal_met: bool) {
        // Read the goal first, because ending the note can move on to the next one.
        let goal = match &self.current_note().until {
            Some(condition) => condition.to_string(),
            None => String::new(),
        };
        self.pause_after_note(cx);

        if !is_goal_met {
            let error = format!("Did not happen within {} s: {goal}.", WAIT_MAX.as_secs());
            let next_key = cx.toast_state.key_or_command_for("notes on");
            cx.show_error(format!("{error} {next_key} goes on"));
            cx.set_toast_text_for_buttons(format!("{error} “Next” goes on"));
        }
    }

    /// Saves the user's work, and opens the cluster of a scene. A slide can restart its scene, so this
    /// opens the latest start within the first `played_count` slides.
    pub(super) fn open_scene(
        &mut self,
        cx: &mut Workspace,
        scene: usize,
        played_count: usize,
    ) -> Result<(), String> {
        cx.save_before_opening()?;
        let closed_work = cx.capture_work_being_closed();
        let opened =
            open_cluster_of_lecture_part(&self.source, &mut cx.files, &self.scenes, (scene, played_count))?;

        // The audience keeps seeing the same note.
        let notes = std::mem::take(&mut cx.view.notes);
        cx.replace_cluster(opened, None);
        cx.view.notes = notes;

        if let Some(work) = closed_work {
            let result = cx.save_as_previous(&work);
            if let Err(error) = result {
                cx.show_error(error);
            }
        }
        Ok(())
    }

    /// Reopens the scene of `position`, and replays it up to that position.
    pub(super) fn restore_position(
        &mut self,
        cx: &mut Workspace,
        position: SlidePosition,
    ) -> Result<(), String> {
        self.open_scene(cx, position.scene, position.count_done_steps())?;
        self.fast_forward_to(cx, position);
        Ok(())
    }

    /// Plays the slides before `position` without animation, and pauses there. The cluster must be
    /// at the latest start of the scene.
    fn fast_forward_to(&mut self, cx: &mut Workspace, position: SlidePosition) {
        let played_slides = &self.scenes[position.scene].slides[..position.count_done_steps()];
        self.play_setup_run(cx, position.scene, played_slides.len());

        // The slides before the last restart belong to an earlier cluster.
        let last_restart = played_slides.iter().rposition(|slide| slide.note.again);
        for slide in &played_slides[last_restart.unwrap_or(0)..] {
            // If a slide can't be played, the user has already seen the error.
            let result = execute_slide_and_set_goal(cx, slide);
            if result.is_ok() {
                cx.run.finish_goal(cx.run.goal_deadline());
            }
        }

        cx.run.forget_goal();
        cx.view.pace = Pace::Paused;
        self.goal_deadline = None;
        self.show_position(cx, position);
    }

    /// Makes `position` the current one and shows its note. Doesn't run the cluster: its current state
    /// becomes the planned one.
    fn show_position(&mut self, cx: &mut Workspace, position: SlidePosition) {
        self.position = position;
        self.planned_point = Some(current_run_point(cx));
        cx.view.violation = cx.run.violation();
        self.hide_violation_in_story(&mut cx.view, position);
        self.apply_view_settings(cx, position);

        // Highlight the server's decision that the last played slide was about.
        let played_slides = &self.current_scene().slides[..position.count_done_steps()];
        let last_run = played_slides.last().and_then(|slide| slide.run.as_ref());
        cx.run
            .move_cursor_to_decision_of(last_run.and_then(|run| run.decider));

        // The screen must not give away the answer to a later question.
        cx.run.story_mut().is_asked_in_later_part = self.has_question_in_later_scene(position);

        cx.view.notes = Notes {
            steps: self
                .current_scene()
                .slides
                .iter()
                .map(LectureSlide::to_step)
                .collect(),
            current: position.note,
            is_answered: position.is_played,
            hidden: false,
        };
    }
}
