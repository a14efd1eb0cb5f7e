//! Moving through time within a session.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::explain::story::{NarratedLine, StoryHistory};
use raft_simulator::playground::{Branch, BranchId, Moment, ReturnPoint, Rewind as _, TimedCommand, Weight};

use super::RewindableCluster;
use crate::cluster::backend::BackendCheckpoint;
use crate::cluster::position::{BranchRow, HistoryPosition, Past};

/// The result of an undo.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Undone {
    /// There is no command to undo.
    Nothing,
    /// The moment before the command is no longer stored.
    Lost,
    /// The command was undone.
    Back(String),
}

/// A bookmark.
#[derive(Clone, Debug)]
pub(super) struct Bookmark {
    pub(super) name: String,
    pub(super) branch: BranchId,
    pub(super) moment: Moment,
}

/// The history of a session, except for the current branch.
#[derive(Debug, Default)]
pub(super) struct TimeTravelHistory {
    /// The number of story lines that the cluster had produced before the session began.
    pub(super) lines_before_session: u64,
    /// The line of the story that the user went to, by index.
    cursor: Option<usize>,
    /// The stories of the other branches, from the point where each one begins.
    branch_stories: BTreeMap<BranchId, BranchStory>,
    /// The moment that the last undo went to. Cleared when time continues.
    pub(super) undo_target: Option<Moment>,
    /// The positions that redo returns to, newest last.
    pub(super) redo_stack: Vec<(BranchId, Moment)>,
    pub(super) bookmarks: Vec<Bookmark>,
    /// The branch that the last command has left.
    left_branch: Option<BranchId>,
    /// The commands that were typed in one line with the one before: their branch, and their index.
    pub(super) joined_commands: BTreeSet<(BranchId, usize)>,
}

/// The position and the redo history, saved while the session shows something else.
pub(super) struct SavedTimelinePosition {
    cursor: Option<usize>,
    undo_target: Option<Moment>,
    redo_stack: Vec<(BranchId, Moment)>,
}

/// The story of a branch, from the point where it begins.
#[derive(Debug, Default)]
struct BranchStory {
    /// The number of lines before the first one, counted from the start of the run.
    first_line_number: u64,
    lines: Vec<NarratedLine>,
    /// All lines before `lines`, if the branch has shortened them itself.
    summary: Option<Arc<StoryHistory>>,
}

impl TimeTravelHistory {
    pub(super) fn new(lines_before_session: u64) -> Self {
        Self {
            lines_before_session,
            ..Self::default()
        }
    }

    /// Returns true if a command was undone, and time has not continued since then.
    pub(super) fn has_undone(&self) -> bool {
        self.undo_target.is_some()
    }

    /// Saves the cursor and the undo state for [`restore_position`](Self::restore_position). Leaves
    /// the redo stack empty.
    pub(super) fn save_position(&mut self) -> SavedTimelinePosition {
        SavedTimelinePosition {
            cursor: self.cursor,
            undo_target: self.undo_target,
            redo_stack: std::mem::take(&mut self.redo_stack),
        }
    }

    pub(super) fn restore_position(&mut self, saved: SavedTimelinePosition) {
        self.cursor = saved.cursor;
        self.undo_target = saved.undo_target;
        self.redo_stack = saved.redo_stack;
    }
}

impl RewindableCluster {
    /// Returns the current position in time.
    pub fn history_position(&self) -> &HistoryPosition {
        &self.history_position
    }

    /// Returns the current line of the story, by index.
    pub fn here(&self) -> Option<usize> {
        self.history_position.here(self.story.len())
    }

    /// Returns how many of the cluster's first `line_count` lines the story has. It lacks those
    /// from before the session, and those that shortening has dropped.
    fn count_stored_lines(&self, line_count: u64) -> usize {
        let lines_in_session = line_count.saturating_sub(self.time_travel.lines_before_session);
        self.story.history().count_retained_lines(lines_in_session)
    }

    /// Updates everything that is derived from the state of the cluster.
    pub(super) fn refresh_derived_state(&mut self) {
        // A live cluster is refreshed in each frame, so end a preview only if the session has
        // moved.
        if self.view_position != self.current_position() {
            self.moment_preview = None;
        }

        self.record_end_state_of_exited_branch();
        if self.is_mirrored_to_data_folder() || self.world.has_temporary_files() {
            self.world.resume_files();
        }

        self.cluster = if self.omits_contents {
            self.world.view_without_contents()
        } else {
            self.world.snapshot()
        };
        self.story.trace_facts = self.world.trace_facts();
        self.disk_overrides = self.world.disk_overrides();
        self.machine = self.world.machine_facts(&self.cluster);

        // Invalidate the caches. The client history is slow to compute, so keep it if it is
        // unchanged.
        self.disk = None;
        let clients_cache_key = Some((self.timeline.branch().id(), self.world.clients_heard()));
        if self.clients_cache_key != clients_cache_key {
            self.clients_cache_key = clients_cache_key;
            self.clients.take();
        }

        self.refresh_history_position();
    }

    /// Recomputes the position in time, with the lists of branches and bookmarks.
    fn refresh_history_position(&mut self) {
        let (is_past, end) = match self.live {
            Some(live) => (!live.shows_present, live.known_until),
            None => (self.timeline.is_past(&self.world), self.timeline.end().at),
        };
        let line_count = self.world.told();
        let past = is_past.then(|| Past {
            passed: self.count_stored_lines(line_count),
            end,
        });

        let branches = self.timeline.branches();
        let branch_rows = if branches.len() > 1 {
            branches.iter().map(to_branch_row).collect()
        } else {
            Vec::new()
        };
        let bookmarks = self
            .time_travel
            .bookmarks
            .iter()
            .map(|bookmark| (bookmark.name.clone(), bookmark.moment.at));

        self.history_position = HistoryPosition {
            cursor: self.time_travel.cursor,
            past,
            branch: self.timeline.branch().id(),
            branches: branch_rows,
            bookmarks: bookmarks.collect(),
        };
    }

    /// Forgets the line that the user went to, because time continues.
    pub(super) fn clear_cursor(&mut self) {
        self.time_travel.cursor = None;
        self.story.choose_row(None);
    }

    /// Goes to the moment after `line`, and puts the cursor on `row`. One line can decide several
    /// rows. Returns false if the moment is no longer stored.
    pub(crate) fn go_to_row(&mut self, row: usize, line: usize) -> bool {
        let has_arrived = self.go_to_line(line);
        self.story.choose_row(has_arrived.then_some(row));
        has_arrived
    }

    /// Puts the cursor on the most important line after the cluster's first `old_line_count` lines.
    ///
    /// One event can have several lines, such as a commit and the answer to its client. The cursor
    /// must not jump over a decision or a win among them.
    pub(super) fn move_cursor_to_new_line(&mut self, old_line_count: u64) {
        let new_line_count = self.world.told();
        let first = self.count_stored_lines(old_line_count);
        let end = self.count_stored_lines(new_line_count);
        let new_lines = || (first..end).filter(|line| self.story.is_shown(*line));

        let decision = new_lines().find(|line| self.story.line_facts(*line).decision.is_some());
        let turning_point = new_lines().find(|line| self.story[*line].weight == Weight::Turn);
        self.time_travel.cursor = decision.or(turning_point).or_else(|| new_lines().next_back());
    }

    /// Puts the cursor on the decision that a server has just answered, so that the logs mark its reason.
    pub(crate) fn move_cursor_to_decision_of(&mut self, server: Option<NodeId>) {
        if server.is_none() {
            return;
        }

        // A server saves before it answers. An earlier decision than that is about another request.
        let max_save_duration = self.cluster.settings.disk.latency.max() * 2;
        let past_lines = 0..self.history_position.passed(self.story.len());
        let is_recent = |line: &usize| self.cluster.now.since(self.story[*line].at) <= max_save_duration;
        let is_decision_of_server = |line: &usize| {
            self.story[*line].node == server && self.story.line_facts(*line).decision.is_some()
        };
        let latest_decision = past_lines.rev().take_while(is_recent).find(is_decision_of_server);

        if let Some(line) = latest_decision {
            self.time_travel.cursor = Some(line);
            self.story.choose_row(None);
            self.refresh_derived_state();
        }
    }

    /// Goes to the moment after this line of the story. Returns false if it is no longer stored.
    pub fn go_to_line(&mut self, line: usize) -> bool {
        // The timeline numbers lines from the start of the run, including those that the story
        // lacks.
        let line_number =
            self.time_travel.lines_before_session + self.story.history().line_number_in_run(line);
        let line_time = self.story.get(line).map(|line| line.at).unwrap_or_default();

        let has_arrived = self.run_with_progress("repeating the run", line_time, |session| {
            session.timeline.go_past(&mut session.world, line_number)
        });
        let cursor = has_arrived.then_some(line);
        self.refresh_after_jump(cursor);
        has_arrived
    }

    /// Goes to the beginning of the run.
    pub fn go_home(&mut self) -> bool {
        self.go_to_moment(self.timeline.beginning())
    }

    /// Goes to the end of the current branch.
    pub fn go_to_end(&mut self) -> bool {
        let has_arrived = self.go_to_moment(self.timeline.end());

        // A real cluster has kept running, so catch up with its present.
        if let Some(live) = &mut self.live {
            live.shows_present = true;
            self.timeline.run_until(&mut self.world, live.known_until);
            self.collect_story_lines();
            self.refresh_derived_state();
        }
        has_arrived
    }

    /// Goes to a time, after all events at that time.
    pub fn go_to_time(&mut self, time: VirtualTime) -> bool {
        if time >= self.timeline.end().at {
            return self.go_to_end();
        }

        // Jump to just before everything at this time, then execute those events and commands.
        let commands = self.timeline.branch().commands();
        let moment_before = Moment {
            at: time,
            after: 0,
            commands: commands.partition_point(|command| command.at < time),
        };
        let has_arrived = self.go_to_moment(moment_before);
        if has_arrived {
            self.timeline.run_until(&mut self.world, time);
            self.refresh_after_jump(None);
        }
        has_arrived
    }

    /// Goes to a moment of the current branch. Returns false if it is no longer stored, or if the
    /// user has stopped the replay.
    pub(super) fn go_to_moment(&mut self, goal: Moment) -> bool {
        let has_arrived = self.run_with_progress("repeating the run", goal.at, |session| {
            session.timeline.go_to(&mut session.world, goal)
        });
        self.refresh_after_jump(None);
        has_arrived
    }

    /// Goes to a moment of any branch. Returns false if that fails.
    pub(super) fn go_to_moment_in_branch(&mut self, branch: BranchId, moment: Moment) -> bool {
        if branch != self.timeline.branch().id() {
            let has_switched = self.go_to_end_of_branch(branch);
            if !has_switched {
                return false;
            }
        }
        self.go_to_moment(moment)
    }

    /// Updates the session after a jump in time, and puts the cursor on this line of the story.
    pub(super) fn refresh_after_jump(&mut self, cursor: Option<usize>) {
        // Drop the state that belongs to the previous position.
        self.time_travel.undo_target = None;
        self.search = None;
        self.unspent_wall_time = Duration::ZERO;
        if let Some(live) = &mut self.live {
            live.shows_present = false;
        }

        self.collect_story_lines();
        self.time_travel.cursor = cursor;
        self.story.choose_row(None);
        self.refresh_derived_state();
    }

    /// Makes all commands from the index `first` on one step for [`undo`](Self::undo).
    pub(crate) fn join_commands_for_undo(&mut self, first: usize) {
        let branch = self.timeline.branch().id();
        let later_indices = first + 1..self.timeline.commands().len();
        let joined_commands = later_indices.map(|index| (branch, index));
        self.time_travel.joined_commands.extend(joined_commands);
    }

    /// True if this command of the current branch is undone together with the command before it.
    fn is_joined_to_previous_command(&self, command_index: usize) -> bool {
        // A branch shares its first commands with its parent. Find the branch in which the user
        // gave this command.
        let mut branch = self.timeline.branch();
        while let Some((parent_id, fork)) = branch.from()
            && command_index < fork.commands
            && let Some(parent) = self.find_branch(parent_id)
        {
            branch = parent;
        }
        self.time_travel
            .joined_commands
            .contains(&(branch.id(), command_index))
    }

    /// Goes back to the moment before the last command, and before those that were typed with it.
    pub fn undo(&mut self) -> Undone {
        let start = self.timeline.here(&self.world);

        // Find the first command of the last group.
        let mut commands = self.timeline.commands().iter().enumerate();
        let group_start = commands.rfind(|(index, _)| !self.is_joined_to_previous_command(*index));
        let Some((first_index, first_command)) = group_start else {
            return Undone::Nothing;
        };

        let target = Moment {
            at: first_command.at,
            after: first_command.after,
            commands: first_index,
        };
        let has_arrived = self.go_to_moment(target);
        if !has_arrived {
            return Undone::Lost;
        }
        self.time_travel
            .redo_stack
            .push((self.history_position.branch, start));
        self.time_travel.undo_target = Some(target);

        // The next line of the story describes the first undone command.
        let next_line = self
            .history_position
            .past
            .and_then(|past| self.story.get(past.passed));
        let description = next_line.map(|line| line.short.clone()).unwrap_or_default();
        let other_command_count = start.commands - first_index - 1;
        if other_command_count == 0 {
            Undone::Back(description)
        } else {
            Undone::Back(format!("{description}, and {other_command_count} more"))
        }
    }

    /// Must be called before time continues. If a command was undone, time continues without it, on
    /// a new branch.
    pub(super) fn fork_if_undone(&mut self) {
        if !self.time_travel.has_undone() {
            return;
        }

        let line_count = self.world.told();
        let left_branch = self.timeline.leave(&self.world);
        self.clear_redo_and_fork_story(left_branch, line_count);
        self.record_user_change();
    }

    /// Goes to the position before the last undo, and returns whether that worked. Returns `None`
    /// if there is nothing to redo.
    pub fn redo(&mut self) -> Option<bool> {
        let (branch, moment) = self.time_travel.redo_stack.pop()?;
        if branch != self.history_position.branch {
            let has_switched = self.go_to_end_of_branch(branch);
            if !has_switched {
                return Some(false);
            }
        }
        Some(self.go_to_moment(moment))
    }

    /// Returns true if there is a branch with this name.
    pub fn has_branch(&self, name: &str) -> bool {
        self.find_branch_id_by_name(name).is_some()
    }

    /// Switches to the end of another branch, and returns whether that worked. Returns `None` if
    /// there is no branch with this name.
    pub fn switch(&mut self, branch_name: &str) -> Option<bool> {
        let id = self.find_branch_id_by_name(branch_name)?;
        Some(self.go_to_end_of_branch(id))
    }

    /// Goes to the end of a branch. A switch to another branch clears the redo stack. Returns false
    /// if the branch can't be restored.
    pub(super) fn go_to_end_of_branch(&mut self, id: BranchId) -> bool {
        if id == self.timeline.branch().id() {
            return self.go_to_end();
        }

        let end_time = self
            .find_branch(id)
            .map(|branch| branch.end().at)
            .unwrap_or_default();
        let has_arrived = self.jump_and_swap_story(id, |session| {
            session.run_with_progress("repeating the run", end_time, |session| {
                session.timeline.switch(&mut session.world, id)
            })
        });
        if has_arrived {
            self.time_travel.redo_stack.clear();
        }
        has_arrived
    }

    /// Returns to a stored position, also on another branch. Returns false if that fails.
    pub(super) fn return_to_point(&mut self, point: &ReturnPoint<BackendCheckpoint>) -> bool {
        self.jump_and_swap_story(point.branch(), |session| {
            session.timeline.return_to_point(&mut session.world, point)
        })
    }

    /// Calls `jump`, which moves the timeline to `target_branch` and returns whether that worked.
    /// If the branch changes, replaces the story by that of the new branch.
    fn jump_and_swap_story(&mut self, target_branch: BranchId, jump: impl FnOnce(&mut Self) -> bool) -> bool {
        let current_branch = self.timeline.branch().id();
        if target_branch == current_branch {
            let has_arrived = jump(self);
            self.refresh_after_jump(None);
            return has_arrived;
        }

        self.store_branch_story(current_branch);
        let has_arrived = jump(self);
        let reached_branch = if has_arrived {
            target_branch
        } else {
            current_branch
        };
        self.load_branch_story(reached_branch);
        self.refresh_after_jump(None);
        has_arrived
    }

    /// Returns the branch that the last command has left, if it started a new one. Resets the
    /// value.
    pub fn take_left(&mut self) -> Option<BranchId> {
        self.time_travel.left_branch.take()
    }

    /// Records commands as a new branch that begins now, and stays at its beginning. Returns false if
    /// they can't be executed.
    pub(crate) fn add_branch_with_commands(&mut self, commands: &[TimedCommand]) -> bool {
        let (Some((first, rest)), Some(last)) = (commands.split_first(), commands.last()) else {
            return true;
        };
        let fork_moment = self.timeline.here(&self.world);

        // Only a command in the past begins a branch, so give the current branch a short future.
        if !self.timeline.is_past(&self.world) {
            self.timeline
                .run_until(&mut self.world, fork_moment.at.after(Duration::from_millis(1)));
            self.collect_story_lines();
            self.refresh_derived_state();
        }
        let has_returned = self.go_to_moment(fork_moment);
        if !has_returned {
            return false;
        }

        // The first command begins the branch. It is not the user's, so don't report the fork.
        let first_result = self.execute_scripted_command(first.command.clone());
        if first_result.is_err() {
            return false;
        }
        self.take_left();

        // Record the other commands, and go back.
        let branch_start = self.timeline.here(&self.world);
        let replay_result = self.run_as_script(|session| session.replay(rest, last.at, last.after));
        if replay_result.is_err() {
            return false;
        }
        self.go_to_moment(branch_start)
    }

    /// Must be called after a command or a fork. Clears the undo state. If a new branch has begun,
    /// stores the story of `left_branch`, and keeps only the lines that both branches share: the
    /// cluster's first `shared_line_count` lines.
    pub(super) fn clear_redo_and_fork_story(
        &mut self,
        left_branch: Option<BranchId>,
        shared_line_count: u64,
    ) {
        self.time_travel.undo_target = None;
        self.time_travel.redo_stack.clear();
        self.time_travel.left_branch = left_branch;
        let Some(left_branch) = left_branch else {
            return;
        };

        // The lines after the fork belong to the old branch.
        self.store_branch_story(left_branch);
        let lines_in_session = shared_line_count.saturating_sub(self.time_travel.lines_before_session);
        let first_line_number = lines_in_session.min(self.story.history().run_line_count());
        self.story
            .edit_history(|history| history.truncate(first_line_number));

        let new_story = BranchStory {
            first_line_number,
            ..BranchStory::default()
        };
        self.time_travel
            .branch_stories
            .insert(self.timeline.branch().id(), new_story);

        // The timeline removes an old branch if there are too many. Drop its story, too.
        let branches = self.timeline.branches();
        self.time_travel
            .branch_stories
            .retain(|id, _| branches.iter().any(|branch| branch.id() == *id));
    }

    /// Stores the current story as that of branch `id`, from the point where the branch begins.
    fn store_branch_story(&mut self, id: BranchId) {
        let history = self.story.history();
        let stored = self.time_travel.branch_stories.entry(id).or_default();

        // If shortening has reached this branch's lines, its summary replaces all earlier lines.
        if let Some(summary) = history.summary()
            && summary.run_line_count() > stored.first_line_number
        {
            stored.first_line_number = summary.run_line_count();
            stored.summary = Some(Arc::clone(summary));
        }

        let first_index = history.count_retained_lines(stored.first_line_number);
        stored.lines = self.story.narrated_lines_from(first_index);
    }

    /// Replaces the current story by that of branch `id`. It is assembled from the stored lines of
    /// the branch and its ancestors.
    fn load_branch_story(&mut self, id: BranchId) {
        // One segment for each branch, from the first run down to this one.
        let lineage = self.branch_lineage(id);
        let segments: Vec<&BranchStory> = lineage
            .iter()
            .rev()
            .filter_map(|id| self.time_travel.branch_stories.get(id))
            .collect();

        let mut assembled = StoryHistory::default();
        for (index, segment) in segments.iter().enumerate() {
            match &segment.summary {
                Some(summary) => assembled = StoryHistory::from_summary(Arc::clone(summary)),
                None => assembled.truncate(segment.first_line_number),
            }

            // Take the segment's lines up to the point where the next segment begins.
            let end_number = segments
                .get(index + 1)
                .map_or(u64::MAX, |next| next.first_line_number);
            let numbered_lines = (segment.first_line_number..end_number).zip(&segment.lines);
            assembled.extend(numbered_lines.map(|(_, line)| line.clone()));
        }
        self.story.edit_history(|history| *history = assembled);

        // The current story has the branch's lines, so free the stored copy.
        if let Some(stored) = self.time_travel.branch_stories.get_mut(&id) {
            stored.lines = Vec::new();
        }
    }

    /// Returns a branch and its ancestors, ending with the first run.
    pub(crate) fn branch_lineage(&self, id: BranchId) -> Vec<BranchId> {
        let mut lineage = vec![id];
        let mut current = id;
        while let Some(branch) = self.find_branch(current)
            && let Some((parent, _)) = branch.from()
        {
            lineage.push(parent);
            current = parent;
        }
        lineage
    }

    /// Creates a bookmark at the current moment. Replaces a bookmark with the same name.
    pub fn bookmark(&mut self, name: &str) {
        self.time_travel
            .bookmarks
            .retain(|bookmark| bookmark.name != name);
        self.add_bookmark(name);
    }

    /// Like [`bookmark`](Self::bookmark), for the text of a slide. Two slides can have the same text.
    pub(crate) fn add_slide_bookmark(&mut self, text: &str, is_in_task: bool) {
        // Time must not pass the end of a task.
        if !is_in_task && let Some(round_time) = self.find_round_time_for_slide() {
            self.timeline.run_until(&mut self.world, round_time);
        }
        self.add_bookmark(text);
    }

    /// Returns a time from now on that is a round duration after the last bookmark or command, so
    /// that a lecture can say `wait 431ms`. Between two events, the exact time does not matter.
    /// Returns `None` if time can't move there without changing the run.
    fn find_round_time_for_slide(&self) -> Option<VirtualTime> {
        /// The units to round up to, in nanoseconds, best first.
        const ROUNDING_UNITS: [u64; 4] = [1_000_000, 100_000, 10_000, 1_000];

        let here = self.timeline.here(&self.world);
        let is_between_events = here.after == 0;
        if !is_between_events || self.timeline.is_past(&self.world) {
            return None;
        }

        // The lecture's wait begins at the last bookmark or command, or else with the run.
        let bookmark_times = self
            .time_travel
            .bookmarks
            .iter()
            .map(|bookmark| bookmark.moment.at);
        let last_command_time = self.commands().last().map(|command| command.at);
        let wait_start = bookmark_times
            .chain(last_command_time)
            .filter(|time| *time <= here.at)
            .fold(self.timeline.beginning().at, VirtualTime::max);
        let waited_nanos = here.at.nanos() - wait_start.nanos();

        ROUNDING_UNITS
            .into_iter()
            .map(|unit| wait_start.after(Duration::from_nanos(waited_nanos.next_multiple_of(unit))))
            .find(|time| !self.has_step_due_by(*time))
    }

    /// Deletes the newest bookmark up to this moment, and returns its name. Only bookmarks on the
    /// current branch and its ancestors count.
    pub(crate) fn delete_latest_bookmark(&mut self) -> Option<String> {
        let here = self.timeline.here(&self.world);
        let lineage = self.branch_lineage(self.history_position.branch);
        let is_passed = |bookmark: &Bookmark| bookmark.moment <= here && lineage.contains(&bookmark.branch);
        let index = self.time_travel.bookmarks.iter().rposition(is_passed)?;

        let deleted = self.time_travel.bookmarks.remove(index);
        self.count_user_action();
        self.refresh_derived_state();
        Some(deleted.name)
    }

    fn add_bookmark(&mut self, name: &str) {
        let bookmarks = &mut self.time_travel.bookmarks;
        bookmarks.push(Bookmark {
            name: name.to_owned(),
            branch: self.timeline.branch().id(),
            moment: self.timeline.here(&self.world),
        });
        bookmarks.sort_by_key(|bookmark| bookmark.moment);

        self.count_user_action();
        self.refresh_derived_state();
    }

    /// Goes to a bookmark, and returns whether that worked. Returns `None` if there is no bookmark
    /// with this name.
    pub fn go_to_bookmark(&mut self, name: &str) -> Option<bool> {
        let bookmark = self
            .time_travel
            .bookmarks
            .iter()
            .find(|bookmark| bookmark.name == name)?;
        Some(self.go_to_moment_in_branch(bookmark.branch, bookmark.moment))
    }
}

fn to_branch_row<C>(branch: &Branch<C>) -> BranchRow {
    BranchRow {
        id: branch.id(),
        from: branch.from().map(|(parent, fork)| (parent, fork.at)),
        end: branch.end().at,
    }
}
