//! Proves that something never happens.
//!
//! The proof collects all logs that each server could ever have, as if the servers were independent.
//! That is more than any run reaches. If even then no election reaches the goal, none does.
//!
//! It allows for what the search leaves out: leaders without a no-op, messages in flight, power failures,
//! and a crash between deleting entries and appending new ones.

use std::collections::BTreeSet;

use super::SearchBudget;
use super::future::ElectionSearchGoal;
use super::log::{Entry, Log};
use super::present::{PendingEntrySource, SearchStartState};
use super::state::State;

/// Stands for all terms that do not exist yet.
const LATER: u64 = u64::MAX;

/// Returns why the goal is never reached, or `None` if that is not proved.
pub(super) fn never(
    present: &SearchStartState,
    goal: ElectionSearchGoal,
    budget: &mut SearchBudget<'_>,
) -> Option<String> {
    let SearchStartState {
        state,
        disks,
        senders,
        late,
        unsettled,
        can_change_voters,
    } = present;
    let is_late_winner = |place: &usize| goal.is_met_by(*place, &state.servers[*place].log);
    // Without a majority, there is no election, but a leader in office can still replace entries.
    let is_replaceable = matches!(goal, ElectionSearchGoal::Lost(entry) if state.stays_down && senders.iter().any(|sender| !sender.log.has(entry)) && guard(state, entry).is_none());
    if unsettled.is_some()
        || *can_change_voters
        || is_replaceable
        || late.iter().any(is_late_winner)
        || may_commit_in_office(present, goal)
    {
        return None;
    }
    let known = state
        .servers
        .iter()
        .map(|server| &server.log)
        .chain(disks.iter().map(|(_, log)| log));
    let lengths = goal.lengths(known.chain(senders.iter().map(|sender| &sender.log)));
    let mut attainable: Vec<BTreeSet<Log>> = state
        .servers
        .iter()
        .zip(disks)
        .map(|(server, (_, disk))| {
            let shared = server.log.shared(disk);
            let torn = |log: &Log| {
                lengths
                    .range(shared..log.last().index)
                    .map(|length| log.up_to(*length))
                    .collect::<Vec<_>>()
            };
            [
                torn(&server.log),
                torn(disk),
                vec![server.log.clone(), disk.clone()],
            ]
            .concat()
            .into_iter()
            .collect()
        })
        .collect();
    let mut senders = senders.clone();
    let mut leaders = BTreeSet::new();
    loop {
        let before = senders.len() + attainable.iter().map(BTreeSet::len).sum::<usize>();
        for (place, logs) in attainable.iter_mut().enumerate() {
            let reaches = |sender: &&PendingEntrySource| {
                sender.term >= disks[place].0 && sender.to.is_none_or(|to| to == place)
            };
            for sender in senders.iter().filter(reaches) {
                budget.spend(logs.len()).then_some(())?;
                receive(logs, &sender.log, &lengths);
            }
        }
        let present = attainable
            .iter()
            .enumerate()
            .filter(|(place, _)| !state.is_absent(*place));
        let mut oldest: Vec<Entry> = present
            .clone()
            .filter_map(|(_, logs)| logs.iter().map(Log::last).min())
            .collect();
        oldest.sort();
        for (place, logs) in present {
            for log in logs.iter().filter(|log| {
                oldest
                    .get(state.majority() - 1)
                    .is_some_and(|bar| log.last() >= *bar)
            }) {
                if goal.is_met_by(place, log) {
                    return None;
                }
                if !matches!(goal, ElectionSearchGoal::Leads(_))
                    && log.last().term != LATER
                    && leaders.insert(log.clone())
                {
                    senders.push(PendingEntrySource {
                        term: LATER,
                        log: log.clone().with(LATER, 1),
                        to: None,
                    });
                }
            }
        }
        if before == senders.len() + attainable.iter().map(BTreeSet::len).sum::<usize>() {
            return Some(reason(state, goal));
        }
    }
}

/// Adds all logs that a follower can get from a sender.
fn receive(logs: &mut BTreeSet<Log>, sent: &Log, lengths: &BTreeSet<u64>) {
    // Two later terms differ, although both are written as `LATER`.
    let end = sent.last().index;
    let shared = |log: &Log| log.shared(sent).min(end - u64::from(sent.last().term == LATER));
    let Some(least) = logs.iter().map(shared).filter(|shared| *shared < end).min() else {
        return;
    };
    let lengths = lengths.range(least..end).copied().chain([end]);
    logs.extend(lengths.map(|length| sent.up_to(length)));
}

/// True if a leader in office has the entry, and can still get the acknowledgements of a majority.
fn may_commit_in_office(present: &SearchStartState, goal: ElectionSearchGoal) -> bool {
    let ElectionSearchGoal::Committed(entry) = goal else {
        return false;
    };
    present
        .senders
        .iter()
        .filter(|sender| sender.to.is_none() && sender.log.has(entry))
        .any(|leader| {
            let has_own = |log: &Log| log.has(entry) && log.runs().any(|(_, last)| last.term == leader.term);
            let servers = present.state.servers.iter().zip(&present.disks);
            servers
                .filter(|(server, (term, _))| {
                    *term <= leader.term && !(present.state.stays_down && server.is_down)
                        || has_own(&server.log)
                })
                .count()
                >= present.state.majority()
        })
}

/// Words the proof.
fn reason(state: &State, goal: ElectionSearchGoal) -> String {
    let (all, majority) = (state.servers.len(), state.majority());
    let votes = |place: usize| {
        let log = &state.servers[place].log;
        let ahead = state.those(|other| other.log.last() > log.last());
        let verb = if ahead.len() == 1 {
            "has a more up-to-date log"
        } else {
            "have more up-to-date logs"
        };
        (
            state.voters_for(log, &state.logs()).len(),
            format!("{} {verb}", state.names(ahead)),
        )
    };
    let absent = state.those(|server| state.stays_down && server.is_down);
    let (down, are) = (
        state.names(absent.iter().copied()),
        if absent.len() == 1 { "is" } else { "are" },
    );
    match goal {
        ElectionSearchGoal::Leads(place) if absent.contains(&place) => {
            format!("{} is down.", state.servers[place].id)
        }
        _ if all - absent.len() < majority => format!(
            "{down} {are} down. So only {} of {all} servers run, and an election or a commit needs {majority} (§5.2).",
            all - absent.len()
        ),
        ElectionSearchGoal::Committed(entry) if !absent.is_empty() => format!(
            "Only a leader that has {entry} can commit it. No running server that has it gets {majority} votes without {down} (§5.4.1)."
        ),
        ElectionSearchGoal::Leads(place) if !absent.is_empty() => {
            let willing = state.voters_for(&state.servers[place].log, &state.logs());
            format!(
                "Only {} would vote for {}, but it needs {majority} votes. {down} {are} down, and the others have more up-to-date logs (§5.4.1).",
                state.names(willing),
                state.servers[place].id
            )
        }
        ElectionSearchGoal::Leads(place) => {
            let (id, (count, ahead)) = (state.servers[place].id, votes(place));
            let is_calm = state.servers.iter().all(|server| !server.leads);
            let calm = if is_calm {
                " No leader is in office that could change the logs before."
            } else {
                ""
            };
            format!(
                "{ahead} than {id}. So it gets at most {count} of {all} votes, and needs {majority} (§5.4.1).{calm}"
            )
        }
        ElectionSearchGoal::Lost(entry) if state.copies(entry) == all => {
            format!("All servers have {entry}. So every leader has it, and never replaces it (§5.3).")
        }
        ElectionSearchGoal::Lost(entry) => match guard(state, entry) {
            Some(guard) => {
                let holders = state.names(state.those(|server| server.log.has(guard)));
                let which = if guard == entry {
                    String::new()
                } else {
                    format!(", which comes after entry {}", entry.index)
                };
                format!(
                    "{holders} are a majority and have {guard}{which}. Every log without it is less up-to-date, so only a server that has it can win (§5.4.1)."
                )
            }
            None => format!(
                "No server without {entry} gets a majority of the votes, whatever other leaders repair before. So every leader has it (§5.4.1)."
            ),
        },
        ElectionSearchGoal::Committed(entry) => {
            let holders = state.those(|server| server.log.has(entry));
            let best = holders
                .iter()
                .copied()
                .max_by_key(|place| state.servers[*place].log.last());
            let why = best
                .map(|best| format!(": {}", votes(best).1))
                .unwrap_or_default();
            format!(
                "Only a leader that has {entry} can commit it. {} can't win while having it{why} (§5.4.1).",
                state.names(holders)
            )
        }
    }
}

/// Returns an entry at or after this one that a majority has, and that is newer than all logs without it.
fn guard(state: &State, entry: Entry) -> Option<Entry> {
    let holders = state.servers.iter().filter(|server| server.log.has(entry));
    let firsts = holders
        .flat_map(|server| server.log.runs())
        .filter(|(_, last)| last.index >= entry.index);
    let later = firsts.map(|(first, last)| Entry {
        index: first.max(entry.index),
        ..last
    });
    let is_guard = |guard: &Entry| {
        state.copies(*guard) >= state.majority()
            && state
                .servers
                .iter()
                .all(|server| server.log.has(*guard) || server.log.last() < *guard)
    };
    later.filter(is_guard).min()
}
