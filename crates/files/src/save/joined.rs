//! Tracks which commands of a past were typed as one line, such as `crash 2,3`. One press of `u`
//! undoes the whole line.

use std::collections::BTreeSet;

use super::past::Past;

/// The commands that belong to the same typed line as the command before them.
///
/// Each is a pair of its branch and its index. The index counts from the start of the run, not from
/// the start of the branch.
pub type JoinedCommandPositions = BTreeSet<(usize, usize)>;

/// True if a command can be joined to the one before it: both must have been given in this branch,
/// at the same time.
pub(super) fn can_join_previous_command((branch_index, index_in_run): (usize, usize), past: &Past) -> bool {
    let Some(branch) = past.branches.get(branch_index) else {
        return false;
    };

    // A branch stores only the commands after its fork.
    let inherited_count = branch.from.map_or(0, |fork| fork.moment.commands);
    if index_in_run <= inherited_count {
        return false;
    }

    let index = index_in_run - inherited_count;
    match (branch.commands.get(index - 1), branch.commands.get(index)) {
        (Some(previous), Some(command)) => previous.at == command.at,
        _ => false,
    }
}
