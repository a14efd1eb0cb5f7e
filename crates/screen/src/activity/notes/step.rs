//! Finds out whether the user has done the step of a note by hand.

use std::time::Duration;

use raft_play_files::lesson::{CommandKind, LectureNote, Watch};
use raft_simulator::playground::{ClusterView, Command, Moment, TimedCommand};

use crate::cluster::session::RewindableCluster;

/// True if `step` has a condition, and `cluster` meets it after the user has given `commands`.
pub(super) fn is_condition_met(step: &LectureNote, cluster: &ClusterView, commands: &[TimedCommand]) -> bool {
    let condition = step.until.clone();
    condition.is_some_and(|condition| Watch::new(condition).is_met(cluster, commands))
}

/// True if the user has done `step` by hand since its note appeared, at the moment `shown_at`.
/// `was_condition_met` is true if the step's condition held even then.
pub(super) fn has_user_done_step(
    step: &LectureNote,
    session: &RewindableCluster,
    shown_at: Moment,
    was_condition_met: bool,
) -> bool {
    let first_new_command = if step.again { 0 } else { shown_at.commands };
    let new_commands = session.commands().get(first_new_command..).unwrap_or_default();

    let cluster = session.cluster();
    if step.until.is_some() && !is_condition_met(step, cluster, new_commands) {
        return false;
    }

    // A condition that has become true proves the step, whichever commands have led to it.
    let is_proved_by_condition = step.until.is_some() && !was_condition_met;
    let mut given_commands = new_commands.iter().map(|timed| &timed.command);
    let has_given_commands = step
        .commands
        .iter()
        .all(|command| given_commands.any(|given| can_replace_command(given, command)));
    if !is_proved_by_condition && !has_given_commands {
        return false;
    }

    let wait_start = new_commands.last().map_or(shown_at.at, |timed| timed.at);
    let min_duration = Duration::from_millis(step.for_ms.unwrap_or_default().into());
    cluster.now >= wait_start.after(min_duration)
}

/// True if the user's command `given` does what the step's command `planned` is for. Another value
/// is as good as the planned one, but a fault at another server tells another story.
fn can_replace_command(given: &Command, planned: &Command) -> bool {
    let depends_on_server = matches!(
        planned,
        Command::Crash(_) | Command::CutPower(_) | Command::Restart(_) | Command::FireTimer(_)
    );

    if depends_on_server {
        given == planned
    } else {
        CommandKind::of(given).to_verb_kind() == CommandKind::of(planned).to_verb_kind()
    }
}
