//! The commands of a past that were typed in one line, such as `crash 2,3`. One `u` undoes them all.

use std::collections::BTreeSet;

use super::past::{Past, Pose};

/// The commands that continue the line of the one before. Each is named by the branch in which it was given,
/// and by the number of commands before it since the start of the run.
pub type JoinedCommandPositions = BTreeSet<(usize, usize)>;

/// Returns the commands that continue a line.
pub const fn joined_in(pose: &Pose) -> &JoinedCommandPositions {
    &pose.joined
}

/// Returns a pose in which these commands continue a line.
#[must_use]
pub fn with_joined(pose: Pose, joined: JoinedCommandPositions) -> Pose {
    Pose { joined, ..pose }
}

/// True if a branch has this command and the one before it, at the same time.
pub(super) fn fits((branch, command): (usize, usize), past: &Past) -> bool {
    let pair = past.branches.get(branch).and_then(|branch| {
        let own = command.checked_sub(branch.from.map_or(0, |from| from.moment.commands))?;
        branch
            .commands
            .get(own.checked_sub(1)?)
            .zip(branch.commands.get(own))
    });
    pair.is_some_and(|(first, second)| first.at == second.at)
}
