//! Running until a condition is met, exactly up to the event that makes it true.

use std::collections::VecDeque;
use std::time::Duration;

use super::run::WorkLimit;
use super::{Playable, Session, Ticked};
use crate::language::{Run, time_of};
use crate::lesson::{Condition, Watch};
use crate::playground::{HostKind, TimedCommand};
use crate::types::VirtualTime;

/// Maximum wall time of [`Session::finish_goal`].
const GOAL_LIMIT: Duration = Duration::from_secs(10);

/// Condition at which time stops.
#[derive(Clone, Debug)]
pub(super) struct Goal {
    watch: Option<Watch>,
    at: VirtualTime,
    /// If there is one, only its end meets the goal.
    script: Option<Script>,
    is_met: bool,
}

/// The rest of a rehearsed run.
#[derive(Clone, Debug)]
struct Script {
    commands: VecDeque<TimedCommand>,
    /// Number of events at the time of the goal.
    events: u32,
}

impl<W: Playable> Session<W> {
    /// Lets a tick end at the time that a note waits for, so that the next note comes before its events.
    pub(crate) fn tick_for_note(
        &mut self,
        until: Option<&Condition>,
        tick: impl FnOnce(&mut Self) -> Ticked,
    ) -> Ticked {
        let at = until
            .and_then(time_of)
            .filter(|at| self.goal.is_none() && *at > self.world.now());
        let Some(at) = at else { return tick(self) };
        self.goal = Some(Goal {
            watch: None,
            at,
            script: None,
            is_met: false,
        });
        let ticked = tick(self);
        self.goal = None;
        match ticked {
            Ticked::Goal if self.world.violation().is_some() => Ticked::Violation,
            Ticked::Goal => Ticked::RunsOn,
            other => other,
        }
    }

    /// Makes [`tick`](Self::tick) stop after the first event at which this condition is met and
    /// this time has passed. Must be called before the commands that lead to it, so that the current
    /// leader is known.
    pub fn aim_at(&mut self, condition: Option<Condition>, after: Duration) {
        let named = condition.as_ref().and_then(time_of);
        let watch = condition.map(|condition| {
            let mut watch = Watch::new(condition);
            watch.is_met(&self.snapshot, &[]);
            watch
        });
        self.goal = Some(Goal {
            watch,
            at: self.snapshot.now.after(after).max(named.unwrap_or_default()),
            script: None,
            is_met: false,
        });
    }

    /// Makes time follow a rehearsed run, and stop at its end. Gives the commands that are due now.
    pub(crate) fn aim_along(&mut self, run: &Run) {
        self.goal = Some(Goal {
            watch: None,
            at: run.until,
            script: Some(Script {
                commands: run.commands.iter().cloned().collect(),
                events: run.events,
            }),
            is_met: false,
        });
        self.follow_script(self.world.now(), &|| true);
        self.harvest();
        self.look();
    }

    /// Follows the goal's script up to `target`, a violation, or the end of the wall time. Returns false if
    /// there is no script.
    pub(super) fn follow_script(&mut self, target: VirtualTime, has_time: &impl Fn() -> bool) -> bool {
        let Some(mut goal) = self.goal.take_if(|goal| goal.script.is_some()) else {
            return false;
        };

        while let Some(script) = goal.script.as_mut().filter(|_| !goal.is_met) {
            let next = script.commands.front();
            let (at, after) = next.map_or((goal.at, script.events), |next| (next.at, next.after));
            if !self.approach(at, after, target, has_time) {
                break;
            }

            // A command fails only if the lecturer has acted meanwhile. The next `PgDn` restores the plan.
            match script.commands.pop_front() {
                Some(next) => {
                    self.world.go_on();
                    drop(self.scripted_command(next.command));
                }
                None => goal.is_met = true,
            }
        }

        self.goal = Some(goal);
        true
    }

    /// Runs towards a moment, but not beyond `target`. Returns true if it is reached.
    fn approach(
        &mut self,
        at: VirtualTime,
        after: u32,
        target: VirtualTime,
        has_time: &impl Fn() -> bool,
    ) -> bool {
        while self.world.is_due_before(at, after) && self.is_due_by(target) {
            if !has_time() || !self.timeline.step(&mut self.world) {
                return false;
            }
        }

        if at > target && !self.is_manual() {
            self.timeline.run_until(&mut self.world, target);
            return false;
        }
        self.timeline.run_into(&mut self.world, at, after);
        self.harvest();
        self.world.now() >= at || self.is_manual()
    }

    /// Removes the goal.
    pub fn forget_goal(&mut self) {
        self.goal = None;
    }

    /// Checks the goal. Returns true if it is met, or if no goal is set.
    pub fn is_at_goal(&mut self) -> bool {
        let Some(goal) = &mut self.goal else {
            return true;
        };
        if !goal.is_met && goal.script.is_none() && self.world.now() >= goal.at {
            let watch = goal.watch.as_mut();
            goal.is_met = watch.is_none_or(|watch| watch.is_met(&self.world.snapshot(), &[]));
        }
        goal.is_met
    }

    /// Returns true if there is a goal, and an event has met it. Does not check it again.
    pub(super) fn has_reached_goal(&self) -> bool {
        self.goal.as_ref().is_some_and(|goal| goal.is_met)
    }

    fn has_script(&self) -> bool {
        self.goal.as_ref().is_some_and(|goal| goal.script.is_some())
    }

    /// Checks the goal after an event. Returns false if no goal is set.
    pub(super) fn reaches_goal(&mut self) -> bool {
        self.goal.is_some() && self.is_at_goal()
    }

    /// Returns the time of the goal while it is in the future. Time stops there, even without an event.
    pub(super) fn goal_time(&self) -> Option<VirtualTime> {
        self.goal
            .as_ref()
            .map(|goal| goal.at)
            .filter(|at| *at > self.world.now())
    }

    /// Runs to the goal without drawing frames in between, up to the time `until`. Continues after
    /// violations. Returns false if the goal was not met.
    pub fn finish_goal(&mut self, until: VirtualTime) -> bool {
        self.leave_undone();
        self.leave_cursor();
        // Servers on their own threads spend most of the time waiting for each other.
        let host = self.world.host();
        self.world.run_on(HostKind::Inline);
        let has_time = WorkLimit::start(self.work_limit.map(|limit| WorkLimit {
            longest: GOAL_LIMIT,
            ..limit
        }));
        while !self.is_at_goal() && has_time() {
            self.world.go_on();

            let is_quiet_until = |at: &VirtualTime| *at <= until && !self.is_due_by(*at) && !self.is_manual();
            if self.has_script() {
                self.follow_script(until.max(self.goal_time().unwrap_or_default()), &has_time);
            } else if let Some(at) = self.goal_time().filter(is_quiet_until) {
                self.timeline.run_until(&mut self.world, at);
            } else if !self.is_due_by(until) || !self.timeline.step(&mut self.world) {
                break;
            }
            self.harvest();
        }
        self.world.run_on(host);
        self.look();
        self.is_at_goal()
    }
}
