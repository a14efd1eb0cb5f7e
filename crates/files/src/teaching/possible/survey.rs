//! All answers about a moment: who can lead next, and what becomes of each entry.

use std::collections::BTreeMap;

use serde::Serialize;

use super::happens::QueriedClusterMoment;
use super::log::Entry;
use super::state::State;
use super::{Answer, Question, STEPS_MAX, SearchBudget, Verdict};

/// Work for each of the many questions.
const STEPS: usize = STEPS_MAX / 20;

/// The answers as data.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct LogOutcomeReport {
    servers: Vec<ServerElectability>,
    entries: Vec<EntryRangeFate>,
}

#[derive(Clone, Debug, Serialize)]
struct ServerElectability {
    server: String,
    /// The servers that would vote for it now.
    votes: Vec<String>,
    leads_next: Verdict,
}

/// Consecutive entries of one term that have the same fate.
#[derive(Clone, Debug, Serialize)]
struct EntryRangeFate {
    first: u64,
    last: u64,
    term: u64,
    fate: EntryCommitFate,
}

/// The future of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum EntryCommitFate {
    /// It can't be lost.
    Committed,
    /// It can be committed, and it can be lost.
    Open,
    /// It can't be committed.
    Doomed,
    /// It can be neither, because too many servers stay down.
    Stuck,
    Unknown,
}

impl EntryCommitFate {
    /// Returns the fate of an entry from the answers if it can be lost, and if it can be committed.
    pub(crate) fn of(lost: Verdict, committed: Verdict) -> Self {
        match (lost, committed) {
            (Verdict::Never, Verdict::Never) => Self::Stuck,
            (Verdict::Never, _) => Self::Committed,
            (_, Verdict::Never) => Self::Doomed,
            (Verdict::Yes, Verdict::Yes) => Self::Open,
            _ => Self::Unknown,
        }
    }

    pub(crate) fn words(self) -> &'static str {
        match self {
            Self::Committed => "committed for sure",
            Self::Open => "open: can be committed, or lost",
            Self::Doomed => "doomed: can never be committed",
            Self::Stuck => "stays, but can't be committed without the crashed servers",
            Self::Unknown => "unknown",
        }
    }
}

impl LogOutcomeReport {
    /// Uses the names of typed logs.
    pub(super) fn rename(&mut self, state: &State) {
        for ServerElectability { server, votes, .. } in &mut self.servers {
            for name in votes.iter_mut().chain([server]) {
                *name = state.named(name);
            }
        }
    }
}

pub(super) fn of(moment: &QueriedClusterMoment<'_>, budget: &mut SearchBudget<'_>) -> Answer {
    let state = &moment.present.state;
    let mut verdict = |question| {
        let mut goes_on = || budget.steps > 0 && (budget.goes_on)();
        let mut own = SearchBudget::new(STEPS, &mut goes_on);
        let answer = moment.answer(question, &mut own);
        let spent = STEPS - own.steps;
        budget.spend(spent);
        answer.map_or(Verdict::Unknown, |answer| answer.answer)
    };
    let (mut lines, mut servers) = (Vec::new(), Vec::new());
    for (place, server) in state.servers.iter().enumerate() {
        let mut voters = state.voters_for(&server.log, &state.logs());
        voters.retain(|_| !state.is_absent(place));
        voters.sort_unstable();
        let leads_next = verdict(Question::LeadsNext(server.id));
        let can = match leads_next {
            Verdict::Yes if voters.len() < state.majority() => {
                "can't win now, only after the logs have changed"
            }
            Verdict::Yes => "can lead next",
            Verdict::Never => "can't lead next",
            Verdict::Unknown | Verdict::No => "may or may not lead next",
        };
        lines.push(match &voters[..] {
            [] => format!("{} is down.", server.id),
            _ => format!(
                "{} {can}. Votes: {}.",
                server.id,
                state.names(voters.iter().copied())
            ),
        });
        let names = voters
            .iter()
            .map(|voter| state.servers[*voter].id.to_string())
            .collect();
        servers.push(ServerElectability {
            server: server.id.to_string(),
            votes: names,
            leads_next,
        });
    }
    let mut fate = |entry| {
        EntryCommitFate::of(
            verdict(Question::Lost(entry)),
            verdict(Question::Committed(entry)),
        )
    };
    let entries = stretches(state, &mut fate);
    for &EntryRangeFate {
        first,
        last,
        term,
        fate,
    } in &entries
    {
        // Crashed servers can hide a rival, so an entry that only survives is not called committed.
        let words = if state.stays_down && fate == EntryCommitFate::Committed {
            "can't be lost"
        } else {
            fate.words()
        };
        let which = if first == last {
            format!("Entry {first}")
        } else {
            format!("Entries {first} to {last}")
        };
        lines.push(format!("{which} of term {term}: {words}."));
    }
    let is_complete = servers.iter().all(|server| server.leads_next != Verdict::Unknown)
        && entries
            .iter()
            .all(|entry_range_fate| entry_range_fate.fate != EntryCommitFate::Unknown);
    Answer {
        survey: Some(LogOutcomeReport { servers, entries }),
        ..Answer::without_run(
            if is_complete {
                Verdict::Yes
            } else {
                Verdict::Unknown
            },
            lines.join("\n"),
        )
    }
}

/// Divides the entries of each term. A later entry is never safer than an earlier one, so bisection is enough.
fn stretches(state: &State, fate: &mut impl FnMut(Entry) -> EntryCommitFate) -> Vec<EntryRangeFate> {
    let mut terms: BTreeMap<u64, (u64, u64)> = BTreeMap::new();
    for (first, last) in state
        .servers
        .iter()
        .flat_map(|server| server.log.runs())
        .filter(|(_, last)| last.term > 0)
    {
        let known = terms.entry(last.term).or_insert((first, last.index));
        *known = (known.0.min(first), known.1.max(last.index));
    }
    let mut stretches = Vec::new();
    for (term, (mut first, end)) in terms {
        while first <= end {
            let own = fate(Entry { term, index: first });
            let (mut last, mut beyond) = (first, end + 1);
            while last + 1 < beyond {
                let index = if beyond > end { end } else { last.midpoint(beyond) };
                if fate(Entry { term, index }) == own {
                    last = index;
                } else {
                    beyond = index;
                }
            }
            stretches.push(EntryRangeFate {
                first,
                last,
                term,
                fate: own,
            });
            first = last + 1;
        }
    }
    stretches.sort_by_key(|entries| (entries.first, entries.term));
    stretches
}
