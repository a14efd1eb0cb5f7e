//! The commands of a past that were typed in one line, such as `crash 2,3`. One `u` undoes them all.
//!
//! They do not change the run, and releases refuse a field that they do not know. So a save lists them in a
//! comment at its end, and keeps its version: `// joined: 0:1 0:2`.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::past::{Past, Pose};

const MARK: &str = "// joined:";

/// The commands that continue the line of the one before. Each is named by the branch in which it was given,
/// and by the number of commands before it since the start of the run.
pub type Joined = BTreeSet<(usize, usize)>;

/// Returns the commands that continue a line.
pub const fn joined_in(pose: &Pose) -> &Joined {
    &pose.joined
}

/// Returns a pose in which these commands continue a line.
#[must_use]
pub fn with_joined(pose: Pose, joined: Joined) -> Pose {
    Pose { joined, ..pose }
}

/// Returns the last line of a save, or an empty text if it needs none.
pub(super) fn comment(joined: &Joined, past: Option<&Past>) -> String {
    // A program can replace the past of a run, and keep its pose.
    let fitting = joined
        .iter()
        .filter(|place| past.is_some_and(|past| fits(**place, past)));

    let mut places = String::new();
    for (branch, command) in fitting {
        // Writing to a string can't fail.
        let _ = write!(places, " {branch}:{command}");
    }
    if places.is_empty() {
        places
    } else {
        format!("{MARK}{places}\n")
    }
}

/// Reads the comment at the end of a save. Returns `None` if it does not fit the past.
pub(super) fn read(text: &str, past: &Past) -> Option<Joined> {
    let lines = text.lines().rev().map(str::trim);
    let mut after_the_data = lines.take_while(|line| line.is_empty() || line.starts_with("//"));
    let places = after_the_data.find_map(|line| line.strip_prefix(MARK));

    let place = |word: &str| {
        let (branch, command) = word.split_once(':')?;
        Some((branch.parse().ok()?, command.parse().ok()?)).filter(|place| fits(*place, past))
    };
    places.unwrap_or_default().split_whitespace().map(place).collect()
}

/// True if a branch has this command and the one before it, at the same time.
fn fits((branch, command): (usize, usize), past: &Past) -> bool {
    let pair = past.branches.get(branch).and_then(|branch| {
        let own = command.checked_sub(branch.from.map_or(0, |from| from.moment.commands))?;
        branch
            .commands
            .get(own.checked_sub(1)?)
            .zip(branch.commands.get(own))
    });
    pair.is_some_and(|(first, second)| first.at == second.at)
}
