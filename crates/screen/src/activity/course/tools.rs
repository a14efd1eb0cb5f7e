//! The learner's own actions on the cluster.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{ClusterView, Command, Settings};

use super::super::context::ActivityContext;
use crate::cluster::session::Playable;
use crate::state::course::Tool;
use crate::state::view::Pace;

/// Virtual time that runs after an action that the step did not ask for. It is enough for an election.
const TRY: Duration = Duration::from_millis(450);

/// Does something that the step did not ask for, and shows its effect.
pub(super) fn try_tool<W: Playable>(
    cx: &mut ActivityContext<'_, W>,
    tool: Tool,
    id: NodeId,
) -> Result<(), String> {
    let cluster = cx.session.snapshot();
    if let Some(refusal) = tool.refusal(id, cluster) {
        return Err(refusal);
    }

    let command = tool.command(id, cx.next_value(), cluster);
    if timers_stand_still(cx.session.snapshot()) {
        restore_timers(cx);
    }
    cx.session.go_on();
    cx.session.command(command).map_err(|error| error.to_string())?;
    cx.session.go_on();
    cx.session.take_left();
    cx.session.aim_at(None, TRY);
    cx.view.pace = Pace::Running;
    Ok(())
}

/// Makes the cluster ordinary Raft, for the playground.
pub(crate) fn make_ordinary<W: Playable>(cx: &mut ActivityContext<'_, W>) {
    let settings = cx.session.snapshot().settings.clone();
    give(cx, settings.rules.broken().map(Command::Keep));
    if settings.election_timeout != Settings::default().election_timeout {
        restore_timers(cx);
    }
}

/// A script can have long timers, so that nothing happens but what it tells.
pub(super) fn timers_stand_still(cluster: &ClusterView) -> bool {
    cluster.settings.election_timeout.max() > Settings::default().election_timeout.max()
}

/// A script can have rare heartbeats, so that its leader repairs no log by itself.
pub(super) fn has_rare_heartbeats(cluster: &ClusterView) -> bool {
    cluster.settings.heartbeat > Settings::default().heartbeat
}

fn restore_timers<W: Playable>(cx: &mut ActivityContext<'_, W>) {
    let (usual, cluster) = (Settings::default(), cx.session.snapshot());
    let milliseconds = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let heartbeat = (cluster.settings.heartbeat != usual.heartbeat).then(|| Command::Heartbeat {
        every_ms: milliseconds(usual.heartbeat),
    });
    let timeouts = [
        Command::ElectionTimeout {
            min_ms: milliseconds(usual.election_timeout.min()),
            max_ms: milliseconds(usual.election_timeout.max()),
        },
        Command::SpreadTimers,
    ];
    // The next heartbeat can be far away, too.
    let leaders = cluster
        .leaders()
        .into_iter()
        .filter(|_| has_rare_heartbeats(cluster));
    let heartbeats: Vec<_> = leaders.map(|leader| Command::FireTimer(leader.id)).collect();
    give(cx, heartbeat.into_iter().chain(timeouts).chain(heartbeats));
}

fn give<W: Playable>(cx: &mut ActivityContext<'_, W>, commands: impl Iterator<Item = Command>) {
    for command in commands {
        cx.session.go_on();
        // Without a running follower, there is no timer to spread.
        drop(cx.session.scripted_command(command));
    }
}
