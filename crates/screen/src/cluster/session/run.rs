//! How time runs: at a speed, or to the next line of the story.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::player::{CommandPlayer, PlayerStopReason};
use raft_simulator::playground::Timeline;

use super::{LiveClusterState, Playable, Session};
use crate::cluster::clock::Clock;
use crate::cluster::speed::{self, Rate, Speed};

/// Maximum virtual time of a search for the next line.
pub(super) const SEARCH_LIMIT: Duration = Duration::from_secs(2);
/// Virtual time of a tick at [`Speed::Max`] if wall time is unlimited.
const GREATEST_SPEED_TICK: Duration = Duration::from_secs(1);
/// Maximum wall time of [`Session::finish_line`].
const FINISH_LIMIT: Duration = Duration::from_secs(1);
/// Number of events between two checks of the wall clock.
const EVENTS_AT_ONCE: u32 = 100;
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
    pub(super) fn start(limit: Option<Self>) -> impl Fn() -> bool {
        let begun = limit.map(|limit| limit.clock.now());
        move || {
            let limit = limit.zip(begun);
            limit.is_none_or(|(Self { longest, clock }, begun)| clock.since(begun) < longest)
        }
    }
}

/// A search for the next line of the story.
#[derive(Clone, Copy, Debug)]
pub(super) struct NextStoryLineSearch {
    from: VirtualTime,
    wall: Duration,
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
    /// The condition of [`Session::aim_at`] is met.
    Goal,
    /// The time of [`Session::end_at`] is reached.
    End,
}

impl<W: Playable> Session<W> {
    /// Advances virtual time by what corresponds to `wall`.
    pub fn tick(&mut self, wall: Duration, speed: Speed) -> Ticked {
        self.search = None;
        if let Some(live) = self.live {
            return self.tick_live(wall, speed, live);
        }
        self.leave_undone();
        self.leave_cursor();
        let ticked = self.run_for(wall, speed);
        self.refresh_derived_state();
        ticked
    }

    /// Shows the present of a real cluster, or plays its past until that has reached the present.
    fn tick_live(&mut self, wall: Duration, speed: Speed, live: LiveClusterState) -> Ticked {
        self.leave_cursor();
        let rate = speed::rate(speed, &self.cluster).filter(|_| !live.follows);
        let target = rate.map_or(live.known_until, |rate| {
            self.world
                .now()
                .after(rate.virtual_in(wall))
                .min(live.known_until)
        });
        self.timeline.run_until(&mut self.world, target);
        let follows = target == live.known_until;
        self.live = Some(LiveClusterState { follows, ..live });
        self.collect_story_lines();
        if follows && self.world.forget_past() {
            self.timeline = Timeline::new(&mut self.world);
        }
        self.refresh_derived_state();
        if self.world.violation().is_some() {
            Ticked::Violation
        } else {
            Ticked::RunsOn
        }
    }

    /// Runs towards the next line of the story. The longer the search takes, the faster it runs.
    pub fn tick_to_line(&mut self, wall: Duration, speed: Speed) -> Ticked {
        let search = self.searching();
        search.wall += wall;
        let search = *search;
        let rate = speed::rate(speed, &self.cluster).unwrap_or(Rate::new(100, 1));
        let target = self
            .world
            .now()
            .after(rate.times(haste(search.wall)).virtual_in(wall));
        let ticked = self.search_until(target.min(search.from.after(SEARCH_LIMIT)), self.wall_time_limit);
        self.end_of_search(ticked)
    }

    /// Runs to the next line of the story without drawing frames in between.
    pub fn finish_line(&mut self) -> Ticked {
        let search = *self.searching();
        let limit = self.wall_time_limit.map(|limit| WallTimeLimit {
            longest: FINISH_LIMIT,
            ..limit
        });
        let ticked = self.search_until(search.from.after(SEARCH_LIMIT), limit);
        self.end_of_search(ticked)
    }

    /// Returns true while a search for the next line is running.
    pub fn is_searching(&self) -> bool {
        self.search.is_some()
    }

    /// Returns the current search, or starts one.
    fn searching(&mut self) -> &mut NextStoryLineSearch {
        let from = self.world.now();
        self.search.get_or_insert(NextStoryLineSearch {
            from,
            wall: Duration::ZERO,
        })
    }

    fn end_of_search(&mut self, ticked: Ticked) -> Ticked {
        let given_up = self
            .search
            .is_some_and(|search| self.world.now() >= search.from.after(SEARCH_LIMIT));
        let ticked = match ticked {
            Ticked::RunsOn if self.is_over() => Ticked::End,
            Ticked::RunsOn if given_up || !self.is_alive() => Ticked::NoLine,
            ticked => ticked,
        };
        if ticked != Ticked::RunsOn {
            self.search = None;
        }
        self.refresh_derived_state();
        ticked
    }

    /// Runs single events until one produces a line of the story, until `target`, or until the wall
    /// time is used up.
    fn search_until(&mut self, target: VirtualTime, limit: Option<WallTimeLimit>) -> Ticked {
        self.leave_undone();
        self.leave_cursor();
        let target = self.end.map_or(target, |end| target.min(end));
        let has_time = WallTimeLimit::start(limit);
        let told = self.world.told();

        let mut player = CommandPlayer::endless()
            .up_to(target)
            .stopping_at_violations(true);
        let mut has_line = false;
        let mut events: u32 = 0;
        let stop = self.play(&mut player, |session| {
            has_line = session.collect_story_lines();
            events += 1;
            let is_late = events.is_multiple_of(EVENTS_AT_ONCE) && !has_time();
            !has_line && !is_late && !session.is_note_over
        });

        if stop == PlayerStopReason::Limit && self.is_alive() {
            self.timeline.run_until(&mut self.world, target);
        }
        if has_line || self.collect_story_lines() {
            return self.stop_at_line(told);
        }
        Ticked::RunsOn
    }

    /// Returns the time of the next event or recorded command.
    pub(super) fn next_step_at(&self) -> Option<VirtualTime> {
        let command = self.timeline.next_command().map(|next| next.at);
        self.world.next_event_at().into_iter().chain(command).min()
    }

    /// Returns true if an event or a recorded command is scheduled up to `target`.
    pub(super) fn is_due_by(&self, target: VirtualTime) -> bool {
        self.next_step_at().is_some_and(|at| at <= target)
    }

    /// Ends a search that began after `told` lines.
    fn stop_at_line(&mut self, told: u64) -> Ticked {
        if self.world.violation().is_some() {
            return Ticked::Violation;
        }

        self.point_at_decision(told);
        Ticked::Line
    }

    fn run_for(&mut self, wall: Duration, speed: Speed) -> Ticked {
        let has_time = WallTimeLimit::start(self.wall_time_limit);
        let end = match (speed, self.wall_time_limit) {
            (Speed::Max, None) => Some(self.world.now().after(GREATEST_SPEED_TICK)),
            (Speed::Max, Some(_)) | (Speed::Auto | Speed::Times { .. }, _) => None,
        };
        let mut left = self.unspent + wall;
        self.unspent = Duration::ZERO;
        while !self.has_reached_goal()
            && !self.is_note_over
            && self.is_alive()
            && has_time()
            && end.is_none_or(|end| self.world.now() < end)
        {
            match self.rate_now(speed) {
                None => {
                    let target = self.world.now().after(SLICE);
                    self.run_while(target, &has_time);
                }
                Some(rate) if rate.virtual_in(left).is_zero() => {
                    self.unspent = left;
                    break;
                }
                Some(rate) => left = left.saturating_sub(self.run_slice(left, rate, speed, &has_time)),
            }
            self.collect_story_lines();
        }
        if self.has_reached_goal() {
            Ticked::Goal
        } else if self.world.violation().is_some() {
            Ticked::Violation
        } else if self.is_over() {
            Ticked::End
        } else {
            Ticked::RunsOn
        }
    }

    fn rate_now(&mut self, speed: Speed) -> Option<Rate> {
        if speed == Speed::Auto {
            self.cluster = self.world.snapshot();
        }
        speed::rate(speed, &self.cluster)
    }

    /// Runs until the rate can change. Returns the wall time that this corresponds to.
    fn run_slice(
        &mut self,
        left: Duration,
        rate: Rate,
        speed: Speed,
        has_time: &impl Fn() -> bool,
    ) -> Duration {
        let now = self.world.now();
        let target = now.after(rate.virtual_in(left));
        let stop = match (speed, self.world.next_event_at()) {
            (Speed::Auto, Some(event)) => event.max(now),
            (Speed::Auto, None) | (Speed::Times { .. } | Speed::Max, _) => now.after(SLICE),
        };
        self.run_while(target.min(stop), has_time);
        rate.wall_for(self.world.now().since(now))
    }

    /// Runs until `target`, or until the wall time is used up. A few virtual milliseconds can
    /// contain any number of events.
    pub(super) fn run_while(&mut self, target: VirtualTime, has_time: &impl Fn() -> bool) {
        let target = self.end.map_or(target, |end| end.min(target));
        // In manual mode, time stands still, and a lecture gives its remaining commands at once.
        let planned = self.goal_time().filter(|_| self.is_manual());
        let limit = target.max(planned.unwrap_or_default());

        let goal = self.goal.take();
        let has_goal = goal.is_some();
        let player = goal.unwrap_or_else(CommandPlayer::endless);
        let mut player = player.up_to(limit).stopping_at_violations(true);

        let mut events: u32 = 0;
        let stop = self.play(&mut player, |session| {
            events += 1;
            let is_late = events.is_multiple_of(EVENTS_AT_ONCE) && !has_time();
            !is_late && !session.is_note_over
        });
        if stop == PlayerStopReason::Limit {
            self.timeline.run_until(&mut self.world, target);
        }
        self.goal = has_goal.then_some(player);
    }
}

/// Returns the speed factor of a search. It starts at 1, so that the user can follow nearby events.
fn haste(wall: Duration) -> u32 {
    let twentieths = u32::try_from(wall.as_millis() / 50).unwrap_or(u32::MAX);
    twentieths.saturating_mul(twentieths).saturating_add(1)
}
