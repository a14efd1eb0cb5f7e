//! The state that a question is about, and the steps between two states.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Switch, node_names};

use super::log::{Entry, Log};
use super::votes::find_implied_votes;
use crate::language::typed_logs::{LogNotationAmbiguity, LogTableLabels};
use crate::save::{self, Save, SaveError};

/// The title of a cluster with typed logs.
pub const TITLE: &str = "Your logs";

/// The voters of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// The voters. The search identifies each by its position in this list.
    pub servers: Vec<Server>,
    /// True if crashed servers never restart.
    pub(super) stays_down: bool,
    pub(super) labels: LogTableLabels,
    /// True if the servers follow plain Figure 2.
    pub(super) is_figure_2: bool,
    /// The places where the parser had to guess what the user meant.
    pub(super) ambiguities: Vec<LogNotationAmbiguity>,
    /// True if [`save`](Self::save) adds the votes that the logs imply.
    pub(super) saves_implied_votes: bool,
}

/// A voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Server {
    /// Its ID.
    pub id: NodeId,
    /// Its log.
    pub log: Log,
    /// Its current term.
    pub term: u64,
    /// Its commit index.
    pub commit: u64,
    /// Its vote in its current term. `None` allows any vote, or no vote.
    pub(super) vote: Option<NodeId>,
    /// True if it is the leader of its current term.
    pub(super) leads: bool,
    /// True if it is a candidate.
    pub(super) campaigns: bool,
    /// True if it has crashed.
    pub is_down: bool,
    /// The known commands of its entries. They are shared, because a search clones servers often.
    pub(super) commands: Arc<BTreeMap<Entry, String>>,
    /// The term that an exam would assume, which is the last term in the logs. Only set if the user
    /// gave no term, and the parser had to choose a later one to make the state possible.
    pub(super) usual_term: Option<u64>,
    /// How much of this server the user has typed.
    pub(super) given: KnownServerDetail,
}

/// What the user has typed about a server. It is `All` for each server unless some log is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KnownServerDetail {
    /// The log and the current term are known.
    All,
    /// The log is known, but the current term is not.
    Log,
    /// The log was typed as `?`.
    Nothing,
}

impl Server {
    /// Returns a follower in the term of its last entry.
    pub(super) fn new(id: NodeId, log: Log) -> Self {
        Self {
            id,
            term: log.last().term,
            log,
            commit: 0,
            vote: None,
            leads: false,
            campaigns: false,
            is_down: false,
            commands: Arc::default(),
            usual_term: None,
            given: KnownServerDetail::All,
        }
    }

    /// True if the server is known to have voted for another server than `candidate` in its term.
    pub(super) fn has_voted_against(&self, candidate: NodeId) -> bool {
        self.vote.is_some_and(|vote| vote != candidate)
    }
}

/// A *round*: everything that happens in one term. A message only has an effect in its own term, so
/// any run can be sorted into rounds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TermTransition {
    pub(super) term: u64,
    /// The leader's position.
    pub(super) leader: usize,
    /// The positions of a majority that elects the leader. Empty if it already leads.
    pub(super) voters: Vec<usize>,
    /// The leader's log with the entries that it appends.
    pub(super) leader_log: Log,
    /// All logs after the round. The leader's is shorter than `leader_log` after a power failure.
    pub(super) logs_after: Vec<Log>,
}

impl TermTransition {
    /// False for the round of a server that already leads when the search starts.
    pub(super) fn has_election(&self) -> bool {
        !self.voters.is_empty()
    }
}

impl State {
    /// Creates followers S1, S2, … with these logs, each in the term of its last entry.
    pub fn of_logs(logs: impl IntoIterator<Item = Log>) -> Self {
        let servers = logs
            .into_iter()
            .zip(1..)
            .map(|(log, number)| Server::new(NodeId::new(number), log));
        Self {
            servers: servers.collect(),
            ..Self::default()
        }
    }

    /// Returns the state as exams mean it: no server is past the last term in the logs.
    ///
    /// The parser chooses later terms if only those make typed logs possible, and this undoes that
    /// choice. Returns `None` if there is nothing to undo, e.g. because the user gave the terms.
    pub fn usual(&self) -> Option<Self> {
        let mut exam_state = self.clone();
        for server in &mut exam_state.servers {
            if let Some(usual_term) = server.usual_term.take() {
                server.term = usual_term;
            }
        }

        let has_changed = exam_state != *self;
        has_changed.then_some(exam_state)
    }

    /// Replaces `S1` and so on in `text` with the server names from the typed logs.
    pub fn named(&self, text: &str) -> String {
        self.labels.names.replace_usual_names(text)
    }

    /// Returns the number of entries before the first column of a typed table, e.g. 3 if it starts
    /// at index 4. They have term 1 in all logs. Returns 0 if that no longer holds for some log.
    pub(super) fn omitted_entry_count(&self) -> u64 {
        let last_omitted = Entry {
            term: 1,
            index: self.labels.unwritten,
        };
        let is_in_all_logs = self.servers.iter().all(|server| server.log.has(last_omitted));
        if is_in_all_logs { last_omitted.index } else { 0 }
    }

    /// Returns the known commands of all logs, by entry.
    pub(super) fn collect_commands(&self) -> BTreeMap<Entry, String> {
        self.servers
            .iter()
            .flat_map(|server| BTreeMap::clone(&server.commands))
            .collect()
    }

    /// True if some log was typed as `?`.
    pub fn has_unknown_log(&self) -> bool {
        self.servers
            .iter()
            .any(|server| server.given == KnownServerDetail::Nothing)
    }

    /// True if the server at `position` has crashed, and the question assumes that it stays down.
    pub(super) fn is_permanently_down(&self, position: usize) -> bool {
        self.stays_down && self.servers[position].is_down
    }

    /// Returns the positions of the servers that are running or may restart.
    pub(super) fn available_positions(&self) -> impl Iterator<Item = usize> {
        (0..self.servers.len()).filter(|position| !self.is_permanently_down(*position))
    }

    /// Returns the positions of the available servers that would vote for a candidate with
    /// `candidate_log`, if the servers had `logs`. Running servers come first.
    pub(super) fn find_willing_voters(&self, candidate_log: &Log, logs: &[Log]) -> Vec<usize> {
        let mut voters = find_supporters(candidate_log, logs);
        voters.retain(|position| !self.is_permanently_down(*position));
        voters.sort_by_key(|position| self.servers[*position].is_down);
        voters
    }

    /// Returns the number of servers in a majority.
    pub fn majority(&self) -> usize {
        self.servers.len() / 2 + 1
    }

    /// Returns the number of logs that have `entry`.
    pub fn copies(&self, entry: Entry) -> usize {
        self.servers.iter().filter(|server| server.log.has(entry)).count()
    }

    /// Returns a copy of each server's log.
    pub(crate) fn logs(&self) -> Vec<Log> {
        self.servers.iter().map(|server| server.log.clone()).collect()
    }

    /// Returns the highest current term of any server.
    pub(super) fn highest_term(&self) -> u64 {
        self.servers.iter().map(|server| server.term).max().unwrap_or(0)
    }

    /// Returns the highest term that a majority has reached. No later term can have had a leader.
    pub(super) fn highest_term_of_majority(&self) -> u64 {
        let mut terms: Vec<u64> = self.servers.iter().map(|server| server.term).collect();
        terms.sort_unstable();
        terms[terms.len() - self.majority()]
    }

    /// Returns the last term that is known to have had a leader, or 0 if there is none.
    pub(super) fn last_leader_term(&self) -> u64 {
        self.leader_logs_by_term().into_keys().next_back().unwrap_or(0)
    }

    /// Reconstructs the log of each leader that has left a trace: it still leads, or some log has
    /// an entry of its term. A past leader's log ends with its last entry that still exists.
    pub(super) fn leader_logs_by_term(&self) -> BTreeMap<u64, Log> {
        let mut leader_logs: BTreeMap<u64, Log> = BTreeMap::new();
        let mut keep_if_longest = |term: u64, log: &Log, length: u64| {
            if leader_logs
                .get(&term)
                .is_none_or(|longest| longest.last().index < length)
            {
                leader_logs.insert(term, log.prefix_up_to(length));
            }
        };

        for server in &self.servers {
            // Up to an entry, a log equals the log of the leader that created the entry (§5.3).
            for (_, last_of_term) in server.log.term_ranges() {
                keep_if_longest(last_of_term.term, &server.log, last_of_term.index);
            }
            if server.leads {
                keep_if_longest(server.term, &server.log, server.log.last().index);
            }
        }
        leader_logs
    }

    /// Returns the names of the servers at these positions, e.g. `S1 S3`.
    pub(super) fn format_names(&self, positions: impl IntoIterator<Item = usize>) -> String {
        node_names(positions.into_iter().map(|position| &self.servers[position].id))
    }

    /// Returns the position of the server with this ID, or `None` if it is not a voter.
    pub(super) fn position_of(&self, id: NodeId) -> Option<usize> {
        self.servers.iter().position(|server| server.id == id)
    }

    /// Returns the positions of the servers that satisfy `predicate`.
    pub(super) fn positions_where(&self, predicate: impl Fn(&Server) -> bool) -> Vec<usize> {
        (0..self.servers.len())
            .filter(|position| predicate(&self.servers[*position]))
            .collect()
    }

    /// Returns a saved cluster in this state. Entries without a command are no-ops.
    ///
    /// # Errors
    ///
    /// If a server's state is invalid in itself, e.g. its commit index is beyond its log.
    pub fn save(&self) -> Result<Save, SaveError> {
        self.to_save_with_seed(0)
    }

    /// Like [`save`](Self::save). The seed also decides the first timeouts.
    pub(crate) fn to_save_with_seed(&self, seed: u64) -> Result<Save, SaveError> {
        let commands = self.collect_commands();
        let votes = if self.saves_implied_votes {
            find_implied_votes(self)
        } else {
            None
        };

        let mut nodes = Vec::new();
        for (position, server) in self.servers.iter().enumerate() {
            let vote = votes.as_ref().and_then(|votes| votes.vote_at(position));
            nodes.push(format_server_as_ron(server, vote, &commands));
        }

        let text = format!(
            "(title: {TITLE:?}, seed: {seed}, settings: (figure_2: {:?}), nodes: [{}])",
            Switch::from(self.is_figure_2),
            nodes.join(", ")
        );
        save::parse(&text, "the logs")
    }
}

/// Returns `server` as a node of a save, e.g. `(term: 2, log: [1, (2, "x=1")], commit: 1)`.
/// If the server's copy of an entry has no command, it gets the one from `all_commands`.
fn format_server_as_ron(
    server: &Server,
    vote: Option<NodeId>,
    all_commands: &BTreeMap<Entry, String>,
) -> String {
    let mut entries = Vec::new();
    for (term, index) in server.log.terms().zip(1..) {
        let entry = Entry { term, index };
        entries.push(match server.commands.get(&entry).or(all_commands.get(&entry)) {
            Some(command) => format!("({term}, {command:?})"),
            None => term.to_string(),
        });
    }

    let other_fields = if server.is_down {
        "state: Down".to_owned()
    } else if server.leads {
        format!("commit: {}, role: Leader", server.commit)
    } else {
        format!("commit: {}", server.commit)
    };
    let vote_field = match vote {
        Some(candidate) => format!("vote: {}, ", candidate.number()),
        None => String::new(),
    };
    format!(
        "(term: {}, {vote_field}log: [{}], {other_fields})",
        server.term,
        entries.join(", ")
    )
}

/// Returns the positions in `logs` of the servers that would vote for a candidate with
/// `candidate_log`, because that is at least as up-to-date as theirs (§5.4.1).
pub(crate) fn find_supporters(candidate_log: &Log, logs: &[Log]) -> Vec<usize> {
    (0..logs.len())
        .filter(|position| logs[*position].last() <= candidate_log.last())
        .collect()
}

/// Returns the sorted positions of `candidate` and just enough of the first `supporters` to make a
/// majority of `server_count` servers. Returns `None` if there are too few supporters.
pub(super) fn choose_majority(
    candidate: usize,
    supporters: &[usize],
    server_count: usize,
) -> Option<Vec<usize>> {
    let majority = server_count / 2 + 1;
    let other_supporters = supporters.iter().copied().filter(|voter| *voter != candidate);
    let mut voters: Vec<usize> = other_supporters.take(majority - 1).chain([candidate]).collect();
    if voters.len() < majority {
        return None;
    }

    voters.sort_unstable();
    Some(voters)
}
