//! Finds the words for the moment at which a user has stopped.

use std::collections::BTreeSet;

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{ClusterView, NodeView, RoleView};

use crate::language::WaitCommand;
use crate::lesson::{Condition, Watch};
use crate::player::CommandPlayer;
use crate::rehearsal::{Rehearsal, RehearsalError};

/// Number of conditions that are tried for one moment. Each try repeats the run since the last command.
const TRIES: usize = 6;
/// Number of a log's last entries that a condition can be about.
const RECENT: usize = 4;

/// A line that lets time run, with its meaning.
type WaitLine = (String, WaitCommand);

/// Runs to a moment. Returns the lines that stop exactly there, and none if the run is there already.
pub(super) fn wait_until(
    rehearsal: &mut Rehearsal,
    at: VirtualTime,
    after: u32,
) -> Result<Vec<WaitLine>, RehearsalError> {
    let from = rehearsal.moment();
    let mark = rehearsal.mark();
    let before = rehearsal.snapshot();

    let mut events = 0;
    let mut at_its_time = 0;
    rehearsal.play_while(CommandPlayer::to(at, after), |rehearsal, _| {
        events += 1;
        at_its_time += u32::from(rehearsal.moment().0 == at);
        true
    })?;

    // Only the events of one instant are counted. All earlier ones would make the count depend on every
    // detail of the simulator.
    let reached = rehearsal.moment();
    let time = (reached.0 > from.0).then(|| WaitCommand::For(reached.0.since(from.0)));
    let count = (at_its_time > 0).then_some(WaitCommand::Events(at_its_time));
    let timed: Vec<WaitLine> = time
        .into_iter()
        .chain(count)
        .map(|wait| (wait.to_string(), wait))
        .collect();

    // The user has stopped at an event. A condition that it makes true survives an edit of the lesson.
    let Some((mark, end)) = mark.zip(rehearsal.mark()).filter(|_| at_its_time > 0) else {
        return Ok(timed);
    };
    let now = rehearsal.snapshot();
    let is_new = |it: &Condition| holds(it, &now) && !holds(it, &before);
    let mut conditions: Vec<Condition> = outcomes(&before, &now)
        .filter_map(|text| text.parse().ok())
        .collect();
    conditions.retain(is_new);

    // Only the last event's own results can stop there.
    rehearsal.return_to(&mark);
    rehearsal.wait(&WaitCommand::Events(events - 1))?;
    let last_but_one = rehearsal.snapshot();
    conditions.retain(|it| !holds(it, &last_but_one));

    let lines: Vec<WaitLine> = rehearsal.with_cluster(|cluster| {
        let tried = conditions.into_iter().take(TRIES).map(WaitCommand::Until);
        tried
            .filter_map(|wait| Some((wait.spelled(cluster)?, wait)))
            .collect()
    });
    let found = lines.into_iter().find(|(_, wait)| {
        rehearsal.return_to(&mark);
        rehearsal.wait(wait).is_ok() && rehearsal.moment() == reached
    });
    rehearsal.return_to(&end);
    Ok(found.map_or(timed, |line| vec![line]))
}

fn holds(condition: &Condition, cluster: &ClusterView) -> bool {
    Watch::new(condition.clone()).is_met(cluster, &[])
}

/// Returns conditions that may hold now, the most telling first.
fn outcomes(before: &ClusterView, now: &ClusterView) -> impl Iterator<Item = String> {
    let leaders = now.leaders();
    let mut commands: Vec<String> = now
        .nodes
        .iter()
        .chain(&before.nodes)
        .flat_map(recent_commands)
        .collect();
    commands.sort();
    commands.dedup();

    let mut all: Vec<String> = now
        .broken
        .iter()
        .map(|name| format!("violation {name}"))
        .collect();
    all.extend((leaders.len() > 1).then(|| format!("{} leaders", leaders.len())));
    all.extend(leaders.iter().map(|leader| format!("{} leads", leader.id)));
    all.extend(
        leaders
            .iter()
            .map(|leader| format!("{} leads term {}", leader.id, leader.term)),
    );
    for command in &commands {
        all.extend([
            format!("entry {command} committed"),
            format!("entry {command} nowhere"),
        ]);
    }
    all.push("no leader".to_owned());
    all.extend(
        before
            .leaders()
            .iter()
            .map(|leader| format!("not {} leads", leader.id)),
    );
    if let Some(configuration) = now.configuration() {
        let voters: Vec<String> = configuration
            .voters
            .iter()
            .map(|id| id.number().to_string())
            .collect();
        all.push(format!("voters {}", voters.join(",")));
    }

    for NodeView {
        id,
        term,
        commit,
        contents,
        ..
    } in &now.nodes
    {
        all.extend(commands.iter().map(|command| format!("entry {command} at {id}")));
        all.extend(
            contents
                .iter()
                .take(RECENT)
                .map(|(key, value)| format!("{key} is {value} at {id}")),
        );
        all.extend([
            format!("snapshot at {id}"),
            format!("commit {commit} at {id}"),
            format!("term {term} at {id}"),
        ]);
    }
    all.extend(steps(now));
    all.into_iter()
}

/// Returns conditions for the steps of an election, and for messages.
fn steps(now: &ClusterView) -> Vec<String> {
    let mut all = vec!["a candidate".to_owned()];
    for node in &now.nodes {
        if let RoleView::Candidate { .. } = node.role {
            all.extend(
                (2..=now.nodes.len())
                    .rev()
                    .map(|votes| format!("{} has {votes} votes", node.id)),
            );
        }
        all.push(format!("index {} at {}", node.log.last_index(), node.id));
    }

    let links = now
        .messages
        .iter()
        .map(|message| (message.envelope.from, message.envelope.to));
    let links: BTreeSet<_> = links.collect();
    all.extend(links.iter().map(|(from, to)| format!("{from} sends to {to}")));
    all
}

/// Returns the commands of a log's last entries, as far as a condition can name them.
fn recent_commands(node: &NodeView) -> Vec<String> {
    let is_plain = |text: &&str| text.chars().all(|it| it.is_alphanumeric() || "=+-_".contains(it));
    let skipped = node.log.iter().count().saturating_sub(RECENT);
    let commands = node
        .log
        .iter()
        .skip(skipped)
        .filter_map(|(_, entry)| entry.payload.command());
    let texts = commands.filter_map(|command| str::from_utf8(command).ok());
    texts.filter(is_plain).map(str::to_owned).collect()
}
