//! How time runs: at a speed, or to the next line of the story.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::player::{CommandPlayer, PlayerStopReason};
use raft_simulator::playground::{Rewind as _, StepTime as _, Timeline};

use super::{LiveClusterState, RewindableCluster, TimeRunner};
use crate::cluster::clock::Clock;
use crate::cluster::speed::{self, Rate, Speed};

/// Maximum virtual time of a search for the next line.
pub(super) const SEARCH_LIMIT: Duration = Duration::from_secs(2);
/// Virtual time of a tick at [`Speed::Max`] if wall time is unlimited.
const GREATEST_SPEED_TICK: Duration = Duration::from_secs(1);
/// Maximum wall time of [`TimeRunner::finish_line`].
const FINISH_LIMIT: Duration = Duration::from_secs(1);
/// The rate at which a search for the next line starts at [`Speed::Max`].
const MAX_SPEED_SEARCH_RATE: Rate = Rate::new(100, 1);
/// Number of events between two checks of the wall clock.
const EVENTS_PER_CLOCK_CHECK: u32 = 100;
/// Virtual time between two checks of the wall clock.
const SLICE: Duration = Duration::from_millis(20);

/// A limit of wall time.
#[derive(Clone, Copy, Debug)]
pub(super) struct WallTimeLimit {
    pub(super) longest: Duration,
    pub(super) clock: Clock,
}

impl WallTimeLimit {
    /// Starts the clock. Returns a function that returns true while there is time left.
    pub(super) fn start_timer(limit: Option<Self>) -> impl Fn() -> bool {
        let timer = limit.map(|limit| (limit, limit.clock.now()));
        move || match timer {
            Some((limit, started_at)) => limit.clock.since(started_at) < limit.longest,
            None => true,
        }
    }
}

/// A search for the next line of the story.
#[derive(Clone, Copy, Debug)]
pub(super) struct NextStoryLineSearch {
    /// The virtual time at which the search gives up.
    deadline: VirtualTime,
    /// The wall time that the search has taken so far.
    elapsed_wall_time: Duration,
}

/// The result of a tick.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ticked {
    /// Time continues.
    RunsOn,
    /// The next line of the story was found.
    Line,
    /// No line was found within the search limit.
    NoLine,
    /// A safety property was violated.
    Violation,
    /// The condition of [`RewindableCluster::aim_at`] is met.
    Goal,
    /// The end of the runner, such as that of a task, is reached.
    End,
}

impl RewindableCluster {
    /// Returns true while a search for the next line is running.
    pub fn is_searching(&self) -> bool {
        self.search.is_some()
    }

    /// Returns the time of the next event or recorded command.
    pub(super) fn next_step_at(&self) -> Option<VirtualTime> {
        let command_time = self.timeline.next_command().map(|command| command.at);
        let event_time = self.world.next_event_at();
        [event_time, command_time].into_iter().flatten().min()
    }

    /// Returns true if an event or a recorded command is scheduled up to `target`.
    pub(super) fn has_step_due_by(&self, target: VirtualTime) -> bool {
        self.next_step_at().is_some_and(|time| time <= target)
    }
}

impl TimeRunner<'_> {
    /// Advances virtual time by the amount that corresponds to the wall time `wall` at this speed.
    pub fn tick(&mut self, wall: Duration, speed: Speed) -> Ticked {
        self.session.search = None;
        if let Some(live) = self.session.live {
            return self.tick_live_cluster(wall, speed, live);
        }

        self.session.fork_if_undone();
        self.session.clear_cursor();
        let ticked = self.run_for_wall_time(wall, speed);
        self.session.refresh_derived_state();
        ticked
    }

    /// Shows the present of a real cluster, or plays its past until that has reached the present.
    fn tick_live_cluster(&mut self, wall: Duration, speed: Speed, live: LiveClusterState) -> Ticked {
        self.session.clear_cursor();

        // The speed applies only to the past.
        let target = match speed::rate(speed, &self.session.cluster) {
            Some(rate) if !live.shows_present => self
                .session
                .world
                .now()
                .after(rate.virtual_in(wall))
                .min(live.known_until),
            _ => live.known_until,
        };
        self.session.timeline.run_until(&mut self.session.world, target);

        let shows_present = target == live.known_until;
        self.session.live = Some(LiveClusterState {
            shows_present,
            ..live
        });
        self.session.collect_story_lines();

        // If the cluster drops its past to save memory, the timeline must start again from now.
        if shows_present {
            let has_forgotten = self.session.world.forget_past();
            if has_forgotten {
                self.session.timeline = Timeline::new(&mut self.session.world);
            }
        }

        self.session.refresh_derived_state();
        if self.session.world.violation().is_some() {
            Ticked::Violation
        } else {
            Ticked::RunsOn
        }
    }

    /// Runs towards the next line of the story. The longer the search takes, the faster it runs.
    pub fn tick_to_line(&mut self, wall: Duration, speed: Speed) -> Ticked {
        let search = self.start_or_resume_search();
        search.elapsed_wall_time += wall;
        let speedup = search_speedup(search.elapsed_wall_time);
        let deadline = search.deadline;

        let rate = speed::rate(speed, &self.session.cluster).unwrap_or(MAX_SPEED_SEARCH_RATE);
        let target = self
            .session
            .world
            .now()
            .after(rate.times(speedup).virtual_in(wall));
        let ticked = self.run_until_next_story_line(target.min(deadline), self.session.wall_time_limit);
        self.end_line_search_if_done(ticked)
    }

    /// Runs to the next line of the story without drawing frames in between.
    pub fn finish_line(&mut self) -> Ticked {
        let deadline = self.start_or_resume_search().deadline;
        let wall_time_limit = self.session.wall_time_limit.map(|limit| WallTimeLimit {
            longest: FINISH_LIMIT,
            ..limit
        });

        let ticked = self.run_until_next_story_line(deadline, wall_time_limit);
        self.end_line_search_if_done(ticked)
    }

    /// Returns the current search, or starts one.
    fn start_or_resume_search(&mut self) -> &mut NextStoryLineSearch {
        self.session.search.get_or_insert_with(|| NextStoryLineSearch {
            deadline: self.session.world.now().after(SEARCH_LIMIT),
            elapsed_wall_time: Duration::ZERO,
        })
    }

    /// Ends the search for the next line, unless it must continue in the next tick. Returns the
    /// final result of this tick.
    fn end_line_search_if_done(&mut self, ticked: Ticked) -> Ticked {
        let is_past_deadline = self
            .session
            .search
            .is_some_and(|search| self.session.world.now() >= search.deadline);
        let result = match ticked {
            Ticked::RunsOn if self.is_over() => Ticked::End,
            Ticked::RunsOn if is_past_deadline || !self.is_alive() => Ticked::NoLine,
            other => other,
        };

        if result != Ticked::RunsOn {
            self.session.search = None;
        }
        self.session.refresh_derived_state();
        result
    }

    /// Runs single events until one produces a line of the story, until `target`, or until the wall
    /// time is used up.
    fn run_until_next_story_line(&mut self, target: VirtualTime, limit: Option<WallTimeLimit>) -> Ticked {
        self.session.fork_if_undone();
        self.session.clear_cursor();
        let target = self.clamp_to_end(target);
        let has_time = WallTimeLimit::start_timer(limit);
        let initial_line_count = self.session.world.told();

        let mut player = CommandPlayer::endless()
            .with_time_limit(target)
            .stopping_at_violations(true);
        let mut has_line = false;
        let mut event_count: u32 = 0;
        let stop_reason = self.play_while(&mut player, |runner| {
            has_line = runner.session.collect_story_lines();
            event_count += 1;
            let is_out_of_time = event_count.is_multiple_of(EVENTS_PER_CLOCK_CHECK) && !has_time();
            !has_line && !is_out_of_time && !runner.is_note_over
        });

        // No event is left up to the target, so move time there.
        if stop_reason == PlayerStopReason::Limit && self.is_alive() {
            self.session.timeline.run_until(&mut self.session.world, target);
        }
        if !has_line {
            has_line = self.session.collect_story_lines();
        }

        if !has_line {
            return Ticked::RunsOn;
        }
        if self.session.world.violation().is_some() {
            return Ticked::Violation;
        }
        self.session.move_cursor_to_new_line(initial_line_count);
        Ticked::Line
    }

    /// Returns `time`, or the end of the task if that is earlier.
    pub(super) fn clamp_to_end(&self, time: VirtualTime) -> VirtualTime {
        self.end.map_or(time, |end| time.min(end))
    }

    /// Runs the simulation for as long as the wall time `wall` corresponds to at this speed. It
    /// runs in slices, because the automatic speed can change after each event.
    fn run_for_wall_time(&mut self, wall: Duration, speed: Speed) -> Ticked {
        let has_time = WallTimeLimit::start_timer(self.session.wall_time_limit);
        // At the greatest speed without a limit of wall time, only virtual time can end the tick.
        let is_unlimited = speed == Speed::Max && self.session.wall_time_limit.is_none();
        let tick_end = is_unlimited.then(|| self.session.world.now().after(GREATEST_SPEED_TICK));

        let mut remaining_wall_time = self.session.unspent_wall_time + wall;
        self.session.unspent_wall_time = Duration::ZERO;
        while !self.session.has_reached_goal()
            && !self.is_note_over
            && self.is_alive()
            && has_time()
            && tick_end.is_none_or(|end| self.session.world.now() < end)
        {
            match self.refresh_rate(speed) {
                // The speed has no limit.
                None => self.advance_to(self.session.world.now().after(SLICE), &has_time),
                // The rest is too short for a virtual nanosecond, so keep it for the next tick.
                Some(rate) if rate.virtual_in(remaining_wall_time).is_zero() => {
                    self.session.unspent_wall_time = remaining_wall_time;
                    break;
                }
                Some(rate) => {
                    let spent = self.run_until_rate_can_change(remaining_wall_time, rate, speed, &has_time);
                    remaining_wall_time = remaining_wall_time.saturating_sub(spent);
                }
            }
            self.session.collect_story_lines();
        }

        if self.session.has_reached_goal() {
            Ticked::Goal
        } else if self.session.world.violation().is_some() {
            Ticked::Violation
        } else if self.is_over() {
            Ticked::End
        } else {
            Ticked::RunsOn
        }
    }

    /// Returns the current rate for a speed, or `None` if the speed has no limit.
    fn refresh_rate(&mut self, speed: Speed) -> Option<Rate> {
        // The automatic speed depends on the messages in flight, so it needs a fresh view.
        if speed == Speed::Auto {
            self.session.cluster = self.session.world.snapshot();
        }
        speed::rate(speed, &self.session.cluster)
    }

    /// Runs until the rate can change. Returns the wall time that this corresponds to.
    fn run_until_rate_can_change(
        &mut self,
        remaining_wall_time: Duration,
        rate: Rate,
        speed: Speed,
        has_time: &impl Fn() -> bool,
    ) -> Duration {
        let start = self.session.world.now();
        let target = start.after(rate.virtual_in(remaining_wall_time));
        // The automatic speed can change at the next event.
        let slice_end = match (speed, self.session.world.next_event_at()) {
            (Speed::Auto, Some(event_time)) => event_time.max(start),
            (Speed::Auto, None) | (Speed::Times { .. } | Speed::Max, _) => start.after(SLICE),
        };

        self.advance_to(target.min(slice_end), has_time);
        rate.wall_for(self.session.world.now().since(start))
    }

    /// Runs until `target`. Stops early at the goal, at a violation, or when the wall time is used
    /// up, because a few virtual milliseconds can contain any number of events.
    pub(super) fn advance_to(&mut self, target: VirtualTime, has_time: &impl Fn() -> bool) {
        let target = self.clamp_to_end(target);
        // In manual mode, time stands still, and a lecture gives its remaining commands at once.
        let limit = match self.session.goal_time() {
            Some(goal_time) if self.session.is_manual() => target.max(goal_time),
            _ => target,
        };

        // The goal is a player. Without a goal, use a temporary player that never finishes.
        let has_goal = self.session.goal.is_some();
        let player = self.session.goal.take().unwrap_or_else(CommandPlayer::endless);
        let mut player = player.with_time_limit(limit).stopping_at_violations(true);

        let mut event_count: u32 = 0;
        let stop_reason = self.play_while(&mut player, |runner| {
            event_count += 1;
            let is_out_of_time = event_count.is_multiple_of(EVENTS_PER_CLOCK_CHECK) && !has_time();
            !is_out_of_time && !runner.is_note_over
        });

        // No event is left up to the target, so move time there.
        if stop_reason == PlayerStopReason::Limit {
            self.session.timeline.run_until(&mut self.session.world, target);
        }
        self.session.goal = has_goal.then_some(player);
    }
}

/// Returns the speed factor of a search for the next line. It starts at 1, so that the user can
/// follow nearby events, and grows with the square of the elapsed wall time.
fn search_speedup(elapsed: Duration) -> u32 {
    const INTERVAL_MILLIS: u128 = 50;

    let intervals = u32::try_from(elapsed.as_millis() / INTERVAL_MILLIS).unwrap_or(u32::MAX);
    intervals.saturating_mul(intervals).saturating_add(1)
}
