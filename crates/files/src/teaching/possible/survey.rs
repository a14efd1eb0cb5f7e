//! Answers all questions about a moment: who can lead next, and what becomes of each entry.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use serde::Serialize;

use super::happens::QueriedClusterMoment;
use super::log::Entry;
use super::state::State;
use super::{Answer, Question, STEPS_MAX, SearchBudget, Verdict};

/// Search budget for each of the many questions.
const STEPS_PER_QUESTION: usize = STEPS_MAX / 20;

/// The answers as data, for JSON output.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct LogOutcomeReport {
    servers: Vec<ServerElectability>,
    entries: Vec<EntryRangeFate>,
}

/// Whether a server can win the next election.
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
    /// It can be neither committed nor lost, because too many servers stay down.
    Stuck,
    Unknown,
}

impl EntryCommitFate {
    /// Combines the verdicts on whether an entry can be lost, and whether it can be committed.
    pub(crate) fn from_verdicts(can_be_lost: Verdict, can_be_committed: Verdict) -> Self {
        match (can_be_lost, can_be_committed) {
            (Verdict::Never, Verdict::Never) => Self::Stuck,
            (Verdict::Never, _) => Self::Committed,
            (_, Verdict::Never) => Self::Doomed,
            (Verdict::Yes, Verdict::Yes) => Self::Open,
            _ => Self::Unknown,
        }
    }

    pub(crate) fn description(self) -> &'static str {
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
    /// Replaces `S1` and so on with the custom server names of `state`.
    pub(super) fn apply_custom_names(&mut self, state: &State) {
        for row in &mut self.servers {
            row.server = state.named(&row.server);
            for voter in &mut row.votes {
                *voter = state.named(voter);
            }
        }
    }

    fn has_unknown_verdict(&self) -> bool {
        self.servers.iter().any(|row| row.leads_next == Verdict::Unknown)
            || self
                .entries
                .iter()
                .any(|range| range.fate == EntryCommitFate::Unknown)
    }
}

/// Answers [`Question::All`], with a line for each server and for each range of entries. The
/// overall verdict is yes if every single question could be decided.
pub(super) fn answer_all_questions(
    moment: &QueriedClusterMoment<'_>,
    budget: &mut SearchBudget<'_>,
) -> Answer {
    let state = &moment.start.state;
    let mut lines = Vec::new();

    let mut servers = Vec::new();
    for (position, server) in state.servers.iter().enumerate() {
        let voters = list_voters_for_candidate(state, position);
        let leads_next = decide_with_small_budget(moment, Question::LeadsNext(server.id), budget);
        lines.push(describe_electability(state, server.id, &voters, leads_next));

        let voter_names = voters.iter().map(|voter| state.servers[*voter].id.to_string());
        servers.push(ServerElectability {
            server: server.id.to_string(),
            votes: voter_names.collect(),
            leads_next,
        });
    }

    let entries = group_entries_by_fate(state, &mut |entry| {
        let can_be_lost = decide_with_small_budget(moment, Question::Lost(entry), budget);
        let can_be_committed = decide_with_small_budget(moment, Question::Committed(entry), budget);
        EntryCommitFate::from_verdicts(can_be_lost, can_be_committed)
    });
    lines.extend(entries.iter().map(|range| describe_entry_range(state, range)));

    let report = LogOutcomeReport { servers, entries };
    let verdict = if report.has_unknown_verdict() {
        Verdict::Unknown
    } else {
        Verdict::Yes
    };
    Answer {
        survey: Some(report),
        ..Answer::without_run(verdict, lines.join("\n"))
    }
}

/// Returns the verdict for one question of the survey. The question gets a small budget, so that it
/// can't starve the others. What it uses is then charged to `total_budget`.
fn decide_with_small_budget(
    moment: &QueriedClusterMoment<'_>,
    question: Question,
    total_budget: &mut SearchBudget<'_>,
) -> Verdict {
    let mut should_continue = || total_budget.steps_left > 0 && (total_budget.should_continue)();
    let mut budget = SearchBudget::new(STEPS_PER_QUESTION, &mut should_continue);
    let answer = moment.answer_question(question, &mut budget);

    let steps_spent = STEPS_PER_QUESTION - budget.steps_left;
    total_budget.try_spend(steps_spent);
    answer.map_or(Verdict::Unknown, |answer| answer.answer)
}

/// Returns the sorted positions of the servers that would vote for `candidate` with the current
/// logs. The list is empty if the candidate stays down.
fn list_voters_for_candidate(state: &State, candidate: usize) -> Vec<usize> {
    if state.is_permanently_down(candidate) {
        return Vec::new();
    }

    let mut voters = state.find_willing_voters(&state.servers[candidate].log, &state.logs());
    voters.sort_unstable();
    voters
}

/// Returns e.g. `S1 can lead next. Votes: S1 S2.`
fn describe_electability(state: &State, candidate: NodeId, voters: &[usize], leads_next: Verdict) -> String {
    // A server that is available always has its own vote.
    if voters.is_empty() {
        return format!("{candidate} is down.");
    }

    let prospect = match leads_next {
        Verdict::Yes if voters.len() < state.majority() => "can't win now, only after the logs have changed",
        Verdict::Yes => "can lead next",
        Verdict::Never => "can't lead next",
        Verdict::Unknown | Verdict::No => "may or may not lead next",
    };
    let voter_names = state.format_names(voters.iter().copied());
    format!("{candidate} {prospect}. Votes: {voter_names}.")
}

/// Returns e.g. `Entries 1 to 2 of term 1: committed for sure.`
fn describe_entry_range(state: &State, range: &EntryRangeFate) -> String {
    let subject = if range.first == range.last {
        format!("Entry {}", range.first)
    } else {
        format!("Entries {} to {}", range.first, range.last)
    };

    // Crashed servers can hide a rival, so an entry that merely survives is not called committed.
    let fate = if state.stays_down && range.fate == EntryCommitFate::Committed {
        "can't be lost"
    } else {
        range.fate.description()
    };
    format!("{subject} of term {}: {fate}.", range.term)
}

/// Splits the entries of each term into ranges with the same fate, sorted by their first index.
fn group_entries_by_fate(
    state: &State,
    fate_of: &mut impl FnMut(Entry) -> EntryCommitFate,
) -> Vec<EntryRangeFate> {
    let mut ranges = Vec::new();
    for (term, (term_start, term_end)) in index_bounds_by_term(state) {
        let mut first = term_start;
        while first <= term_end {
            let fate = fate_of(Entry { term, index: first });
            let last =
                find_last_matching_index(first, term_end, |index| fate_of(Entry { term, index }) == fate);
            ranges.push(EntryRangeFate {
                first,
                last,
                term,
                fate,
            });
            first = last + 1;
        }
    }

    ranges.sort_by_key(|range| (range.first, range.term));
    ranges
}

/// Returns the lowest and the highest index of each term in any log.
fn index_bounds_by_term(state: &State) -> BTreeMap<u64, (u64, u64)> {
    let mut bounds = BTreeMap::new();
    for server in &state.servers {
        // Term 0 is a placeholder for the entries in a snapshot.
        for (first_index, last) in server.log.term_ranges().filter(|(_, last)| last.term > 0) {
            let (lowest, highest) = bounds.entry(last.term).or_insert((first_index, last.index));
            *lowest = first_index.min(*lowest);
            *highest = last.index.max(*highest);
        }
    }
    bounds
}

/// Returns the last index in `first..=end` whose entry has the same fate as the one at `first`.
///
/// A later entry is never safer than an earlier one, so a binary search is enough.
fn find_last_matching_index(first: u64, end: u64, mut has_same_fate: impl FnMut(u64) -> bool) -> u64 {
    // Try the end first, which takes a single check if the whole range has one fate.
    if first == end || has_same_fate(end) {
        return end;
    }

    let mut last_match = first;
    let mut first_mismatch = end;
    while last_match + 1 < first_mismatch {
        let middle = last_match.midpoint(first_mismatch);
        if has_same_fate(middle) {
            last_match = middle;
        } else {
            first_mismatch = middle;
        }
    }
    last_match
}
