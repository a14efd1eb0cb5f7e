//! Why Raft can't reach a state. Each condition here holds in every run, so a state that breaks one is
//! impossible.

use std::collections::BTreeMap;

use super::log::{Entry, Log};
use super::state::{Server, State};

/// Maximum number of terms with entries for which the terms between them are examined, too.
const EXAMINED_TERMS: usize = 24;

/// The logs of the leaders, by term.
type LeaderLogs = BTreeMap<u64, Log>;

/// Returns why Raft can't reach the state, or `None` if no condition says so.
pub fn obstacle(state: &State) -> Option<String> {
    malformed(state).or_else(|| {
        let leaders = state.leaders_logs();
        in_office(state, &leaders)
            .or_else(|| unasked_vote(state))
            .or_else(|| too_few_in_term(state, &leaders))
            .or_else(|| {
                state
                    .servers
                    .iter()
                    .find_map(|server| not_committed(state, &leaders, server))
            })
            .or_else(|| ahead_of_its_leader(state, &leaders))
            .or_else(|| PastVoteCounter::of(state, &leaders).too_few_votes())
    })
}

/// Returns why the logs do not even fit together.
pub(crate) fn malformed(state: &State) -> Option<String> {
    state
        .servers
        .iter()
        .find_map(wrong_alone)
        .or_else(|| two_beginnings(state))
}

/// Returns why no single server can be in this state.
pub fn wrong_alone(
    Server {
        id,
        log,
        term,
        commit,
        ..
    }: &Server,
) -> Option<String> {
    let mut pairs = log.runs().zip(log.runs().skip(1));
    if let Some(((_, earlier), (index, later))) =
        pairs.find(|((_, earlier), (_, later))| later.term < earlier.term)
    {
        let (earlier, later) = (earlier.term, later.term);
        return Some(format!(
            "In the log of {id}, entry {index} has term {later}, but the entry before it has term {earlier}. Terms never decrease in a log (§5.3)."
        ));
    }
    let last = log.last();
    if last.term > *term {
        return Some(format!(
            "{id} is in term {term}, but has {last}. A server takes over the term of each message (§5.1)."
        ));
    }
    (*commit > last.index).then(|| {
        format!(
            "{id} has the commit index {commit}, but its log up to {}.",
            last.index
        )
    })
}

fn two_beginnings(state: &State) -> Option<String> {
    let mut beginnings: BTreeMap<u64, (&Server, u64)> = BTreeMap::new();
    for server in &state.servers {
        for (first, Entry { term, .. }) in server.log.runs() {
            let (other, theirs) = *beginnings.entry(term).or_insert((server, first));
            let (one, two) = (other.id, server.id);
            let both = Entry {
                term,
                index: first.max(theirs),
            };
            let differs = other.log.shared(&server.log) < first.min(theirs);
            if differs && other.log.has(both) && server.log.has(both) {
                return Some(format!(
                    "{one} and {two} both have {both}, but differ before it. That violates Log Matching (§5.3)."
                ));
            }
            if first != theirs {
                return Some(format!(
                    "Term {term} begins at index {theirs} in the log of {one}, and at {first} in that of {two}. A term has one leader, which only appends (§5.2, §5.3)."
                ));
            }
        }
    }
    None
}

fn in_office(state: &State, leaders: &LeaderLogs) -> Option<String> {
    state.servers.iter().filter(|server| server.leads).find_map(|Server { id, log, term, .. }| {
        let all = state.those(|other| other.leads && other.term == *term);
        if all.len() > 1 {
            return Some(format!("{} lead term {term}, but a term has at most one leader (§5.2).", state.names(all)));
        }
        let is_ahead = |other: &&Server| !log.begins_with(&other.log.before(term + 1)) && other.log.runs().any(|(_, last)| last.term == *term);
        let ahead = state.servers.iter().find(is_ahead).filter(|_| leaders.contains_key(term))?;
        Some(format!("{} has entries of term {term} that its leader {id} lacks. A leader never deletes entries (§5.3).", ahead.id))
    })
}

fn unasked_vote(state: &State) -> Option<String> {
    state.servers.iter().find_map(|Server { id, term, vote, .. }| {
        let candidate = state.servers.iter().find(|server| Some(server.id) == *vote)?;
        let has_not_asked = candidate.term < *term
            || candidate.term == *term && candidate.vote.is_some_and(|vote| vote != candidate.id);
        has_not_asked.then(|| {
            format!(
                "{id} has voted for {} in term {term}, but that server was no candidate in this term (§5.2).",
                candidate.id
            )
        })
    })
}

/// A follower learns only from its leader what that leader has committed.
fn ahead_of_its_leader(state: &State, leaders: &LeaderLogs) -> Option<String> {
    state.servers.iter().filter(|server| server.leads).find_map(|leader| {
        let mut ahead = state.servers.iter().filter(|server| server.term == leader.term && server.commit > leader.commit);
        ahead.find_map(|server| {
            let entry = server.log.at(server.commit)?;
            committed_by(state, leaders, entry, leader.term.saturating_sub(1)).is_none().then(|| {
                format!(
                    "{} calls {entry} committed. Only its leader {} can have told it so, but that has the commit index {} (§5.3).",
                    server.id, leader.id, leader.commit
                )
            })
        })
    })
}

fn too_few_in_term(state: &State, leaders: &LeaderLogs) -> Option<String> {
    let term = leaders
        .keys()
        .next_back()
        .filter(|term| **term > state.term_of_majority())?;
    let (majority, all) = (state.majority(), state.servers.len());
    Some(format!(
        "Term {term} had a leader, so {majority} of {all} servers must be in term {term} or later (§5.2)."
    ))
}

/// Returns the latest entry whose copies can have committed `entry`, up to a term. Such an entry stays on
/// a majority for ever, and all later leaders have it (§5.4.2).
pub(super) fn committed_by(state: &State, leaders: &LeaderLogs, entry: Entry, latest: u64) -> Option<Entry> {
    let later = leaders.range(..=latest).rev().filter(|(_, log)| log.has(entry));
    let mut own =
        later.filter_map(|(term, log)| log.at((log.before(*term).last().index + 1).max(entry.index)));
    own.find(|own| {
        state.copies(*own) >= state.majority() && leaders.range(own.term..).all(|(_, log)| log.has(*own))
    })
}

fn not_committed(state: &State, leaders: &LeaderLogs, server: &Server) -> Option<String> {
    let entry = server.log.at(server.commit)?;
    if committed_by(state, leaders, entry, server.term).is_some() {
        return None;
    }
    let (copies, all) = (state.copies(entry), state.servers.len());
    let without = leaders.range(entry.term..).find(|(_, log)| !log.has(entry));
    let why = match without {
        _ if copies < state.majority() => format!("only {copies} of {all} servers have it (§5.3)"),
        _ if committed_by(state, leaders, entry, u64::MAX).is_some() => {
            format!("it was not committed up to its term {}", server.term)
        }
        Some((term, _)) => format!(
            "the leader of term {term} lacked it. After that, only an entry of a later term on a majority could commit it (§5.4.2)"
        ),
        None => "no leader had an entry of its own term on a majority (§5.4.2)".to_owned(),
    };
    Some(format!("{} calls {entry} committed, but {why}.", server.id))
}

/// Counts the votes that past candidates can have had.
struct PastVoteCounter<'a> {
    state: &'a State,
    leaders: &'a LeaderLogs,
    /// For each server, the terms without entries whose leader can have sent it its log. Of several such
    /// terms in a row, only the first one is listed.
    traceless: Vec<Vec<u64>>,
}

impl<'a> PastVoteCounter<'a> {
    fn of(state: &'a State, leaders: &'a LeaderLogs) -> Self {
        let is_free = |term: &u64| !leaders.contains_key(term) && *term <= state.term_of_majority();
        let free: Vec<u64> = leaders.keys().map(|term| term + 1).filter(is_free).collect();
        let all = Self {
            state,
            leaders,
            traceless: vec![free.clone(); state.servers.len()],
        };
        if leaders.len() > EXAMINED_TERMS {
            return all;
        }
        // Such a leader had the log, perhaps with later entries, and it won an election.
        let can_send = |server: &Server| {
            let mut terms: Vec<u64> = Vec::new();
            for &term in free.iter().filter(|term| **term > server.log.last().term) {
                let known = leaders
                    .range(..term)
                    .rfind(|(_, log)| log.begins_with(&server.log));
                let newest = known
                    .map(|(term, _)| *term)
                    .max(terms.last().copied())
                    .unwrap_or(0);
                if all
                    .refusals(
                        term,
                        Entry {
                            term: newest,
                            index: u64::MAX,
                        },
                    )
                    .is_none()
                {
                    terms.push(term);
                }
            }
            terms
        };
        Self {
            state,
            leaders,
            traceless: state.servers.iter().map(can_send).collect(),
        }
    }

    fn too_few_votes(&self) -> Option<String> {
        self.leaders.iter().find_map(|(&term, log)| {
            let (before, majority) = (log.before(term), self.state.majority());
            let refusals = self.refusals(term, before.last())?;
            Some(format!("The leader of term {term} won with the log {before}, but can't have had {majority} votes: {refusals} (§5.4.1)."))
        })
    }

    /// True if a server had its present log already at the election of this term.
    fn had_its_log(&self, place: usize, term: u64) -> bool {
        let server = &self.state.servers[place];
        let mut senders = self
            .leaders
            .range(term..)
            .take_while(|(later, _)| **later <= server.term);
        let is_sent = senders.any(|(_, log)| log.begins_with(&server.log));
        !is_sent
            && !self.traceless[place]
                .iter()
                .any(|free| (term..=server.term).contains(free))
    }

    /// Says who refused a candidate with this last entry, if they are too many.
    fn refusals(&self, term: u64, last: Entry) -> Option<String> {
        let Self { state, leaders, .. } = self;
        let leader = state
            .servers
            .iter()
            .find(|server| server.leads && server.term == term);
        let behind = state.those(|server| server.term < term);
        let taken = state.those(|server| {
            server.term == term
                && leader.is_some_and(|leader| server.vote.is_some_and(|vote| vote != leader.id))
        });
        let settled: Vec<usize> = (0..state.servers.len())
            .filter(|place| self.had_its_log(*place, term))
            .collect();
        let is_ahead = |place: &usize| {
            state.servers[*place].log.last() > last && !behind.contains(place) && !taken.contains(place)
        };
        let ahead: Vec<usize> = settled.iter().copied().filter(is_ahead).collect();
        // Each newer branch of the logs that still exists was on some server, which then refused.
        let is_end = |log: &&Log| {
            !leaders
                .range(..term)
                .any(|(_, other)| other != *log && other.begins_with(log))
        };
        let is_counted = |log: &&Log| {
            settled
                .iter()
                .any(|place| state.servers[*place].log.begins_with(log))
        };
        let ends = leaders
            .range(..term)
            .map(|(_, log)| log)
            .filter(|log| log.last() > last);
        let ends: Vec<String> = ends
            .filter(|log| !is_counted(log))
            .filter(is_end)
            .map(Log::to_string)
            .collect();
        let more = ends
            .len()
            .saturating_sub(taken.iter().filter(|place| !settled.contains(place)).count());
        if behind.len() + taken.len() + ahead.len() + more <= state.servers.len() - state.majority() {
            return None;
        }
        let groups = [
            (behind, "never reached that term"),
            (taken, "voted for another server"),
            (ahead, "had a more up-to-date log"),
        ];
        let groups = groups.into_iter().filter(|(servers, _)| !servers.is_empty());
        let mut reasons: Vec<String> = groups
            .map(|(servers, why)| format!("{} {why}", state.names(servers)))
            .collect();
        reasons.extend((more > 0).then(|| match &ends[..] {
            [end] => format!("some other server had the more up-to-date {end}"),
            ends => format!("different servers had the more up-to-date {}", ends.join(" and ")),
        }));
        Some(reasons.join(", and "))
    }
}
