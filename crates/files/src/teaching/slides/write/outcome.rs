//! Finds the `until` or `wait` lines that reproduce the moment at which a user has stopped a run.

use std::collections::BTreeSet;

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use crate::language::WaitCommand;
use crate::lesson::{Condition, Watch};
use crate::player::CommandPlayer;
use crate::rehearsal::{Rehearsal, RehearsalCheckpoint, RehearsalError};

/// Number of conditions that are tried for one moment. Each try repeats the run since the last
/// command.
const CONDITIONS_TO_TRY: usize = 6;
/// Number of log entries, and of keys, that conditions are suggested for on each server.
const ITEMS_PER_SERVER: usize = 4;

/// An `until` or `wait` line.
pub(super) struct WaitLine {
    pub(super) text: String,
    pub(super) command: WaitCommand,
}

impl From<WaitCommand> for WaitLine {
    fn from(command: WaitCommand) -> Self {
        Self {
            text: command.to_string(),
            command,
        }
    }
}

/// Runs up to `time`, and executes the first `events_at_time` events there.
///
/// Returns the lines that make a lecture stop at exactly that moment, e.g. `until S2 leads`. Returns
/// no lines if the run is already there.
pub(super) fn run_and_describe_wait(
    rehearsal: &mut Rehearsal,
    time: VirtualTime,
    events_at_time: u32,
) -> Result<Vec<WaitLine>, RehearsalError> {
    let (start_time, _) = rehearsal.current_moment();
    let start_checkpoint = rehearsal.create_checkpoint();
    let start_cluster = rehearsal.snapshot();

    let mut total_events = 0;
    let mut final_instant_events = 0;
    rehearsal.play_while(
        CommandPlayer::until_moment(time, events_at_time),
        |rehearsal, _| {
            total_events += 1;
            let (now, _) = rehearsal.current_moment();
            if now == time {
                final_instant_events += 1;
            }
            true
        },
    )?;

    // The fallback is to wait for a time, and then for the events of the final instant. Counting
    // all earlier events would make the count depend on every detail of the simulator.
    let (end_time, _) = rehearsal.current_moment();
    let mut timed_lines = Vec::new();
    if end_time > start_time {
        timed_lines.push(WaitLine::from(WaitCommand::For(end_time.since(start_time))));
    }
    if final_instant_events > 0 {
        timed_lines.push(WaitLine::from(WaitCommand::Events(final_instant_events)));
    }

    // If the user has stopped at an event, prefer a condition that this event makes true. Unlike a
    // time, a condition survives an edit of the lecture.
    let end_checkpoint = rehearsal.create_checkpoint();
    if final_instant_events > 0
        && let Some(start_checkpoint) = start_checkpoint
        && let Some(end_checkpoint) = end_checkpoint
    {
        let until_line = find_until_line(rehearsal, &start_checkpoint, &start_cluster, total_events)?;
        rehearsal.restore_checkpoint(&end_checkpoint);
        if let Some(line) = until_line {
            return Ok(vec![line]);
        }
    }
    Ok(timed_lines)
}

/// Searches for an `until` line that runs from `start_checkpoint` to exactly the current moment,
/// which is `event_count` events later.
///
/// The search replays the run, so it leaves `rehearsal` at an arbitrary moment.
fn find_until_line(
    rehearsal: &mut Rehearsal,
    start_checkpoint: &RehearsalCheckpoint,
    start_cluster: &ClusterView,
    event_count: u32,
) -> Result<Option<WaitLine>, RehearsalError> {
    // Collect the conditions that have become true since the start.
    let target_moment = rehearsal.current_moment();
    let end_cluster = rehearsal.snapshot();
    let mut conditions: Vec<Condition> = suggest_conditions(start_cluster, &end_cluster)
        .into_iter()
        .filter_map(|text| text.parse().ok())
        .collect();
    conditions.retain(|condition| {
        is_condition_met(condition, &end_cluster) && !is_condition_met(condition, start_cluster)
    });

    // A condition that was already true before the last event would stop the run too early.
    rehearsal.restore_checkpoint(start_checkpoint);
    rehearsal.play_wait_command(&WaitCommand::Events(event_count - 1))?;
    let before_last_event = rehearsal.snapshot();
    conditions.retain(|condition| !is_condition_met(condition, &before_last_event));

    let candidates = rehearsal.with_parse_context(|context| {
        let mut candidates = Vec::new();
        for condition in conditions.into_iter().take(CONDITIONS_TO_TRY) {
            let command = WaitCommand::Until(condition);
            if let Some(text) = command.to_command_line(context) {
                candidates.push(WaitLine { text, command });
            }
        }
        candidates
    });

    // A condition may also have been true for a while in between, so replay each candidate.
    for candidate in candidates {
        rehearsal.restore_checkpoint(start_checkpoint);
        let result = rehearsal.play_wait_command(&candidate.command);
        if result.is_ok() && rehearsal.current_moment() == target_moment {
            return Ok(Some(candidate));
        }
    }
    Ok(None)
}

fn is_condition_met(condition: &Condition, cluster: &ClusterView) -> bool {
    Watch::new(condition.clone()).is_met(cluster, &[])
}

/// Returns the texts of conditions that may be true in the cluster `after`, e.g. `S2 leads` or
/// `entry x=1 committed`. The most informative ones come first.
fn suggest_conditions(before: &ClusterView, after: &ClusterView) -> Vec<String> {
    let all_nodes = after.nodes.iter().chain(&before.nodes);
    let commands: BTreeSet<String> = all_nodes.flat_map(collect_recent_commands).collect();
    let mut conditions = Vec::new();

    for property in &after.broken {
        conditions.push(format!("violation {property}"));
    }

    // New leaders.
    let leaders = after.leaders();
    if leaders.len() > 1 {
        conditions.push(format!("{} leaders", leaders.len()));
    }
    for leader in &leaders {
        conditions.push(format!("{} leads", leader.id));
    }
    for leader in &leaders {
        conditions.push(format!("{} leads term {}", leader.id, leader.term));
    }

    // Committed and lost entries.
    for command in &commands {
        conditions.push(format!("entry {command} committed"));
        conditions.push(format!("entry {command} nowhere"));
    }

    // Lost leaders.
    conditions.push("no leader".to_owned());
    for leader in before.leaders() {
        conditions.push(format!("not {} leads", leader.id));
    }

    if let Some(configuration) = after.configuration() {
        let voters: Vec<String> = configuration
            .voters
            .iter()
            .map(|id| id.number().to_string())
            .collect();
        conditions.push(format!("voters {}", voters.join(",")));
    }

    for node in &after.nodes {
        conditions.extend(suggest_server_conditions(node, &commands));
    }
    conditions.extend(suggest_protocol_step_conditions(after));
    conditions
}

/// Returns the texts of conditions about one server, e.g. `entry x=1 at S2` or `term 3 at S2`.
fn suggest_server_conditions(node: &NodeView, commands: &BTreeSet<String>) -> Vec<String> {
    let id = node.id;
    let mut conditions = Vec::new();

    for command in commands {
        conditions.push(format!("entry {command} at {id}"));
    }
    for (key, value) in node.contents.iter().take(ITEMS_PER_SERVER) {
        conditions.push(format!("{key} is {value} at {id}"));
    }
    conditions.push(format!("snapshot at {id}"));
    conditions.push(format!("commit {} at {id}", node.commit));
    conditions.push(format!("term {} at {id}", node.term));
    conditions
}

/// Returns the texts of conditions about single votes, appends and messages, e.g. `S2 has 3 votes`.
fn suggest_protocol_step_conditions(cluster: &ClusterView) -> Vec<String> {
    let mut conditions = vec!["a candidate".to_owned()];
    for node in &cluster.nodes {
        if matches!(node.role, RoleView::Candidate { .. }) {
            for votes in (2..=cluster.nodes.len()).rev() {
                conditions.push(format!("{} has {votes} votes", node.id));
            }
        }
        conditions.push(format!("index {} at {}", node.log.last_index(), node.id));
    }

    let busy_links: BTreeSet<_> = cluster
        .messages
        .iter()
        .map(|message| (message.envelope.from, message.envelope.to))
        .collect();
    for (sender, receiver) in busy_links {
        conditions.push(format!("{sender} sends to {receiver}"));
    }
    conditions
}

/// Returns the commands in the last entries of a server's log. Skips any command with a character
/// that a condition can't contain.
fn collect_recent_commands(node: &NodeView) -> Vec<String> {
    let is_allowed = |character: char| character.is_alphanumeric() || "=+-_".contains(character);
    let older_entry_count = node.log.iter().count().saturating_sub(ITEMS_PER_SERVER);

    let mut commands = Vec::new();
    for (_, entry) in node.log.iter().skip(older_entry_count) {
        if let Some(bytes) = entry.payload.command()
            && let Ok(command) = str::from_utf8(bytes)
            && command.chars().all(is_allowed)
        {
            commands.push(command.to_owned());
        }
    }
    commands
}
