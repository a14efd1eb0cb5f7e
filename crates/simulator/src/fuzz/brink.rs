//! Finds the last good state: the last moment before a failure from which it still happens.

use raft_consensus::RuleSet;

use super::Workload;
use super::plan::{Moment, execute_timed_commands};
use super::run::Broken;
use super::shrink::Small;
use crate::playground::{HostKind, TimedCommand, World, WorldImage};

/// The last good state of a cluster before a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastGoodState {
    /// Complete state of the cluster.
    pub image: WorldImage,
    /// Commands that still lead to the failure. Usually there are none.
    pub then: Vec<TimedCommand>,
}

/// Returns the last state from which the failure of a shrunk run still happens.
///
/// That is usually the state before the event that violates a property. But a save does not contain the
/// memory of the checks, so it can be the state before an earlier command. For missing progress it is the
/// beginning of the recovery phase, with the commands of that phase.
pub fn brink<M: Workload>(small: &Small) -> Option<LastGoodState> {
    let rules = small.rules;
    let commands = &small.plan.commands;
    if let Some(calm_from) = small.calm_from {
        let image = run_and_save_world_at::<M>(small, rules, commands, calm_from)?;
        let then = small.recovery.clone();
        return Some(LastGoodState { image, then });
    }

    // Each candidate is a number of executed commands and a moment. Try the latest first.
    // First come two with all commands: one event before the failure, and the moment of the last command.
    // Then comes the moment of each command, without that command and the later ones.
    let just_before = Moment {
        after: small.end.after.saturating_sub(1),
        ..small.end
    };
    let last_command = commands.last().map(Moment::from).unwrap_or_default();
    let at_the_end = [just_before, last_command]
        .into_iter()
        .filter(|moment| *moment >= last_command)
        .map(|moment| (commands.len(), moment));
    let before_commands = (0..commands.len())
        .rev()
        .map(|place| (place, Moment::from(&commands[place])));

    at_the_end
        .chain(before_commands)
        .find_map(|(executed_count, moment)| {
            let image = run_and_save_world_at::<M>(small, rules, &commands[..executed_count], moment)?;
            let then = commands[executed_count..].to_vec();
            still_fails::<M>(&image, &then, small).then_some(LastGoodState { image, then })
        })
}

/// Executes commands and saves the world at `moment`. Returns `None` if a property is violated by then,
/// or if the world can't be saved.
fn run_and_save_world_at<M: Workload>(
    small: &Small,
    rules: RuleSet,
    commands: &[TimedCommand],
    moment: Moment,
) -> Option<WorldImage> {
    let mut world: World<M> = small.plan.begin_under(rules, HostKind::Inline);
    execute_timed_commands(&mut world, commands);
    world.run_into(moment.at, moment.after);
    if world.violation().is_some() {
        return None;
    }
    world.image().ok()
}

/// True if the failure also happens when the commands `then` run on a loaded image.
fn still_fails<M: Workload>(image: &WorldImage, then: &[TimedCommand], small: &Small) -> bool {
    let Ok(mut world) = World::<M>::restore(image.clone(), HostKind::Inline, None) else {
        return false;
    };
    execute_timed_commands(&mut world, then);
    world.run_until(small.end.at);
    match small.failure.broken {
        Broken::Property(property) => world
            .violation()
            .is_some_and(|violation| violation.property == property),
        // Other failures are assumed to recur. For example, a save does not contain the earlier history of
        // the clients.
        Broken::Clients
        | Broken::WrongStep(_)
        | Broken::NodeFailed
        | Broken::Panicked
        | Broken::Liveness(_)
        | Broken::Determinism(_) => true,
    }
}
