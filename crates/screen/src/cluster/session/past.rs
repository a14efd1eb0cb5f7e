//! Turns a session into a [`Past`], and a past into a session.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::{joined_in, with_joined};
use raft_play_files::save::past::{PastBranch, Pose, Position};
use raft_play_files::save::{Fingerprint, Past};
use raft_simulator::playground::{Branch, BranchId, HostKind, Moment};

use super::run::WallTimeLimit;
use super::{DataFolderSyncTarget, Playable, Session};

/// Maximum number of events in a branch of a save. Repeating them takes some minutes.
const RECOVERED_MOST: u64 = 100_000_000;
const OTHER_RUN: &str = "here its commands lead to another state";

impl<W: Playable> Session<W> {
    /// Returns all branches and the current moment. The start and the note are left to the caller.
    pub(crate) fn past(&self) -> Past {
        let branches = self.timeline.branches();
        let position = |place| self.position_of(place);
        let here = (self.timeline.branch().id(), self.timeline.here(&self.world));
        let branch = |branch: &Branch<W::Checkpoint>| {
            let shared = branch.from().map_or(0, |(_, moment)| moment.commands);
            let reached = self
                .ends
                .get(&branch.id())
                .filter(|(moment, _)| *moment == branch.end() && (branch.id(), *moment) != here);
            PastBranch {
                from: branch.from().and_then(position),
                commands: branch.commands()[shared..].to_vec(),
                end: branch.end(),
                reached: reached.map(|(_, state)| *state),
            }
        };
        let bookmarks = self.travels.bookmarks.iter();
        Past {
            branches: branches.iter().map(branch).collect(),
            shown: position(here).expect("the current branch exists"),
            is_undone: self.travels.has_undone(),
            bookmarks: bookmarks
                .filter_map(|mark| Some((mark.name.clone(), position((mark.branch, mark.moment))?)))
                .collect(),
            ..Past::new(None)
        }
    }

    fn position_of(&self, (id, moment): (BranchId, Moment)) -> Option<Position> {
        let branch = self
            .timeline
            .branches()
            .iter()
            .position(|branch| branch.id() == id)?;
        Some(Position { branch, moment })
    }

    /// Returns what undo and redo need besides the past. Whether time runs is left to the caller.
    pub(crate) fn pose(&self) -> Pose {
        let branches = self.timeline.branches();
        let joined = self.travels.joined.iter().filter_map(|&(id, command)| {
            Some((branches.iter().position(|branch| branch.id() == id)?, command))
        });
        let undone = self.travels.undone.iter();

        let mut pose = with_joined(Pose::default(), joined.collect());
        pose.redo = undone.filter_map(|place| self.position_of(*place)).collect();
        pose
    }

    /// Returns the shown moment, and the end of its branch.
    pub(crate) fn extent(&self) -> (BranchId, Moment, Moment) {
        (
            self.timeline.branch().id(),
            self.timeline.here(&self.world),
            self.timeline.end(),
        )
    }

    /// Remembers the state at the end of a branch when the session leaves it. Must be called before the
    /// view of the cluster is renewed.
    pub(super) fn note_end(&mut self) {
        let here = (self.timeline.branch().id(), self.timeline.here(&self.world));
        let (id, moment) = std::mem::replace(&mut self.snapshot_at, here);
        let was_end = |branch: &Branch<W::Checkpoint>| (branch.id(), branch.end()) == (id, moment);
        if (id, moment) != here && self.timeline.branches().iter().any(was_end) {
            self.ends.insert(id, (moment, Fingerprint::of(&self.cluster)));
        }
    }

    /// Returns a function that is true for this much wall time, or always if work is not limited.
    pub(crate) fn time_limit(&self, longest: Duration) -> impl Fn() -> bool + use<W> {
        WallTimeLimit::start(
            self.wall_time_limit
                .map(|limit| WallTimeLimit { longest, ..limit }),
        )
    }

    fn go_to_position(&mut self, Position { branch, moment }: Position) -> Result<(), String> {
        let id = self.timeline.branches().get(branch).map(Branch::id);
        let is_there =
            id.is_some_and(|id| (id == self.timeline.branch().id() || self.show(id)) && self.go_to(moment));
        is_there.then_some(()).ok_or_else(|| OTHER_RUN.to_owned())
    }
}

/// A past that is being repeated, in parts, while the screen shows the stored state.
pub(crate) struct SessionHistoryRecovery<W: Playable> {
    session: Session<W>,
    past: Past,
    pose: Pose,
    /// The branch that is being repeated, and the number of its own commands that are done.
    branch: usize,
    done: usize,
}

impl<W: Playable> SessionHistoryRecovery<W> {
    /// Begins with a cluster at the start of the past.
    pub(crate) fn new(mut start: W, past: Past, pose: Pose) -> Self {
        start.run_on(HostKind::Inline);
        Self {
            session: Session::new(start),
            past,
            pose,
            branch: 0,
            done: 0,
        }
    }

    pub(crate) fn past(&self) -> &Past {
        &self.past
    }

    pub(crate) fn pose(&self) -> Pose {
        self.pose.clone()
    }

    /// Returns the time that the current branch has reached, and its end.
    pub(crate) fn progress(&self) -> (VirtualTime, VirtualTime) {
        (self.session.world.now(), self.past.branches[self.branch].end.at)
    }

    /// Continues while there is time. Returns true when all branches are complete.
    ///
    /// # Errors
    ///
    /// Says why this is not the stored run.
    pub(crate) fn advance(&mut self, has_time: impl Fn() -> bool) -> Result<bool, String> {
        let session = &mut self.session;
        while has_time() {
            if session.world.happened().saturating_sub(session.begun) > RECOVERED_MOST {
                return Err(format!("it is longer than {RECOVERED_MOST} events"));
            }
            let branch = &self.past.branches[self.branch];
            if let Some(timed) = branch.commands.get(self.done) {
                if session.replay_portion(timed.at, timed.after) {
                    session.replay_command(timed).map_err(|_| OTHER_RUN)?;
                    self.done += 1;
                }
            } else if session.replay_portion(branch.end.at, branch.end.after) {
                session.refresh_derived_state();
                if branch
                    .reached
                    .is_some_and(|state| state != Fingerprint::of(&session.cluster))
                {
                    return Err(OTHER_RUN.to_owned());
                }
                let Some(from) = self.past.branches.get(self.branch + 1).and_then(|next| next.from) else {
                    return Ok(true);
                };
                session.go_to_position(from)?;
                let (told, left) = (session.world.told(), session.timeline.leave(&session.world));
                session.branched(Some(left.ok_or(OTHER_RUN)?), told);
                (self.branch, self.done) = (self.branch + 1, 0);
            }
        }
        Ok(false)
    }

    /// Replaces the session with the stored state by the complete one, if both show the same.
    ///
    /// # Errors
    ///
    /// Says how they differ. `stored` is then unchanged.
    pub(crate) fn finish(self, stored: &mut Session<W>) -> Result<Past, String> {
        let Self {
            mut session,
            past,
            pose,
            ..
        } = self;
        for (name, position) in &past.bookmarks {
            let branch = session
                .timeline
                .branches()
                .get(position.branch)
                .ok_or(OTHER_RUN)?
                .id();
            session.travels.bookmarks.push(super::travel::Bookmark {
                name: name.clone(),
                branch,
                moment: position.moment,
            });
        }
        session.go_to_position(past.shown)?;
        if !stored.world.is_halted() {
            session.go_on();
        }
        if stored.world.is_edit_of(&mut session.world) {
            return Err("the save was edited".to_owned());
        }
        if Fingerprint::of(&stored.cluster) != Fingerprint::of(&session.cluster) {
            return Err(OTHER_RUN.to_owned());
        }
        // A mistake of a user's state machine can depend on chance. The user opens this save to see it.
        if stored.story.machine_vtable().is_custom_machine()
            && stored.world.is_halted()
            && !session.world.is_halted()
        {
            return Err("the mistake of your state machine does not occur in every run".to_owned());
        }
        session.travels.undoing = past.is_undone.then_some(past.shown.moment);
        let branches = session.timeline.branches();
        let place = |Position { branch, moment }| Some((branches.get(branch)?.id(), moment));
        session.travels.undone = pose.redo.iter().copied().filter_map(place).collect();
        let joined = joined_in(&pose).iter();
        session.travels.joined = joined
            .filter_map(|&(branch, command)| Some((branches.get(branch)?.id(), command)))
            .collect();
        session.take_left();
        session.work = stored.work;
        let data_folder_sync_target = match stored.data_folder_sync_target {
            DataFolderSyncTarget::Branch(_) => DataFolderSyncTarget::Branch(session.timeline.branch().id()),
            other => other,
        };
        session.world.run_on(stored.world.host());
        (session.end, session.journal) = (stored.end, stored.journal.take());
        let before = std::mem::replace(stored, session);
        stored.take_over(before);
        stored.mirror(data_folder_sync_target);
        Ok(past)
    }
}
