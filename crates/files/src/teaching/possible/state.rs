//! The state that a question is about, and the steps between two states.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Switch, node_names};

use super::log::{Entry, Log};
use crate::language::typed_logs::{LogNotationAmbiguity, LogTableLabels};
use crate::save::{self, Save, SaveError};

/// The title of a cluster with typed logs.
pub const TITLE: &str = "Your logs";

/// The voters of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct State {
    /// The voters. The search names them by their position.
    pub servers: Vec<Server>,
    /// True if crashed servers never restart.
    pub(super) stays_down: bool,
    pub(super) labels: LogTableLabels,
    /// True if the servers follow plain Figure 2.
    pub(super) is_figure_2: bool,
    /// The readings of typed logs that the user may not have meant.
    pub(super) ambiguities: Vec<LogNotationAmbiguity>,
}

/// A voter.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Server {
    /// Its ID.
    pub id: NodeId,
    /// Its log.
    pub log: Log,
    /// Its current term.
    pub term: u64,
    /// Its commit index.
    pub commit: u64,
    /// Its vote in this term. `None` leaves that open.
    pub(super) vote: Option<NodeId>,
    /// True if it is the leader of this term.
    pub(super) leads: bool,
    /// True if it is a candidate.
    pub(super) campaigns: bool,
    /// True if it has crashed.
    pub is_down: bool,
    /// The commands of its entries, as far as they are known. The many copies in a search share them.
    pub(super) commands: Arc<BTreeMap<Entry, String>>,
    /// The last term in the logs, if its term was not given, and only a later one makes the state possible.
    pub(super) usual_term: Option<u64>,
    pub(super) given: KnownServerDetail,
}

/// What the user has said about a server. It is `All` for each one unless some log is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KnownServerDetail {
    All,
    Log,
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
}

/// All that happens in one term. A message has an effect only in its own term, so any run can be sorted
/// into such rounds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TermTransition {
    pub(super) term: u64,
    pub(super) leader: usize,
    /// A majority that elects the leader. Empty if the leader is in office already.
    pub(super) voters: Vec<usize>,
    /// The leader's log with the entries that it appends.
    pub(super) log: Log,
    /// All logs afterwards. The leader's is shorter than `log` if a power failure takes entries.
    pub(super) after: Vec<Log>,
}

impl State {
    /// Returns followers with these logs, each in the term of its last entry.
    pub fn of_logs(logs: impl IntoIterator<Item = Log>) -> Self {
        let server = |(log, id)| Server::new(NodeId::new(id), log);
        Self {
            servers: logs.into_iter().zip(1..).map(server).collect(),
            ..Self::default()
        }
    }

    /// Returns the same logs, terms and commit indices, with running followers.
    #[must_use]
    pub fn without_roles(mut self) -> Self {
        for server in &mut self.servers {
            (server.leads, server.is_down) = (false, false);
        }
        self
    }

    /// Returns the state as exams mean it, in which no server is past the last term in the logs. Returns
    /// `None` if that is this state, or if its terms were given.
    pub fn usual(&self) -> Option<Self> {
        let mut usual = self.clone();
        for server in &mut usual.servers {
            server.term = server.usual_term.take().unwrap_or(server.term);
        }
        (usual != *self).then_some(usual)
    }

    /// Replaces `S1` and so on in a text with the names of the typed logs.
    pub fn named(&self, text: &str) -> String {
        self.labels.names.replace_usual_names(text)
    }

    /// Says which server has which name of the typed logs: `A is S1, B is S2`. `None` if there are no names.
    pub fn legend(&self) -> Option<String> {
        let pair = |server: &Server| match server.given {
            KnownServerDetail::Nothing => Some(format!("{} starts empty for `?`", server.id)),
            KnownServerDetail::All | KnownServerDetail::Log => Some(format!(
                "{} is {}",
                self.labels.names.custom_name(server.id)?,
                server.id
            )),
        };
        let pairs: Vec<String> = self.servers.iter().filter_map(pair).collect();
        (!pairs.is_empty()).then(|| pairs.join(", "))
    }

    /// Returns the number of entries before the first column. It is 0 if a log has changed there.
    pub(super) fn unwritten(&self) -> u64 {
        let last = Entry {
            term: 1,
            index: self.labels.unwritten,
        };
        let is_unchanged = self.servers.iter().all(|server| server.log.has(last));
        if is_unchanged { last.index } else { 0 }
    }

    /// Returns the commands in all logs.
    pub(super) fn commands(&self) -> BTreeMap<Entry, String> {
        self.servers
            .iter()
            .flat_map(|server| BTreeMap::clone(&server.commands))
            .collect()
    }

    pub(super) fn has_unknown_log(&self) -> bool {
        self.servers
            .iter()
            .any(|server| server.given == KnownServerDetail::Nothing)
    }

    /// True if the server at this position can't take part in anything.
    pub(super) fn is_absent(&self, place: usize) -> bool {
        self.stays_down && self.servers[place].is_down
    }

    /// Returns the servers that would vote for a candidate if they had these logs. Running ones come first.
    pub(super) fn voters_for(&self, candidate: &Log, logs: &[Log]) -> Vec<usize> {
        let mut voters = supporters(candidate, logs);
        voters.retain(|place| !self.is_absent(*place));
        voters.sort_by_key(|place| self.servers[*place].is_down);
        voters
    }

    /// Returns the number of servers in a majority.
    pub fn majority(&self) -> usize {
        self.servers.len() / 2 + 1
    }

    /// Returns the number of logs that have an entry.
    pub fn copies(&self, entry: Entry) -> usize {
        self.servers.iter().filter(|server| server.log.has(entry)).count()
    }

    pub(crate) fn logs(&self) -> Vec<Log> {
        self.servers.iter().map(|server| server.log.clone()).collect()
    }

    /// Returns the highest current term.
    pub(super) fn term(&self) -> u64 {
        self.servers.iter().map(|server| server.term).max().unwrap_or(0)
    }

    /// Returns the highest term that a majority has reached. No later one can have had a leader.
    pub(super) fn term_of_majority(&self) -> u64 {
        let mut terms: Vec<u64> = self.servers.iter().map(|server| server.term).collect();
        terms.sort_unstable();
        terms[terms.len() - self.majority()]
    }

    /// Returns the log of each leader that has left a trace, up to its last entry that still exists.
    pub(super) fn leaders_logs(&self) -> BTreeMap<u64, Log> {
        let mut logs: BTreeMap<u64, Log> = BTreeMap::new();
        for server in &self.servers {
            let office = server.leads.then(|| (server.term, server.log.last().index));
            for (term, index) in server
                .log
                .runs()
                .map(|(_, last)| (last.term, last.index))
                .chain(office)
            {
                if logs.get(&term).is_none_or(|known| known.last().index < index) {
                    logs.insert(term, server.log.up_to(index));
                }
            }
        }
        logs
    }

    /// Names the servers at these positions: `S1 S3`.
    pub(super) fn names(&self, places: impl IntoIterator<Item = usize>) -> String {
        node_names(places.into_iter().map(|place| &self.servers[place].id))
    }

    /// Returns the positions of the servers that meet a condition.
    pub(super) fn those(&self, is_it: impl Fn(&Server) -> bool) -> Vec<usize> {
        (0..self.servers.len())
            .filter(|place| is_it(&self.servers[*place]))
            .collect()
    }

    /// Returns a cluster in this state. Entries without a command are no-ops.
    ///
    /// # Errors
    ///
    /// If no single server can be in such a state, for example with a commit index after its log.
    pub fn save(&self) -> Result<Save, SaveError> {
        self.save_with_seed(0)
    }

    /// Like [`save`](Self::save). The seed also decides the first timeouts.
    pub(crate) fn save_with_seed(&self, seed: u64) -> Result<Save, SaveError> {
        let commands = self.commands();
        let node = |server: &Server| {
            let entry = |(term, index)| {
                let place = Entry { term, index };
                match server.commands.get(&place).or(commands.get(&place)) {
                    Some(command) => format!("({term}, {command:?})"),
                    None => term.to_string(),
                }
            };
            let log: Vec<String> = server.log.terms().zip(1..).map(entry).collect();

            let rest = match (server.is_down, server.leads) {
                (true, _) => "state: Down".to_owned(),
                (false, true) => format!("commit: {}, role: Leader", server.commit),
                (false, false) => format!("commit: {}", server.commit),
            };
            format!("(term: {}, log: [{}], {rest})", server.term, log.join(", "))
        };

        let nodes: Vec<String> = self.servers.iter().map(node).collect();
        let text = format!(
            "(title: {TITLE:?}, seed: {seed}, settings: (figure_2: {:?}), nodes: [{}])",
            Switch::from(self.is_figure_2),
            nodes.join(", ")
        );
        save::parse(&text, "the logs")
    }
}

/// Returns the servers that would vote for a candidate with this log (§5.4.1).
pub(crate) fn supporters(candidate: &Log, logs: &[Log]) -> Vec<usize> {
    (0..logs.len())
        .filter(|place| logs[*place].last() <= candidate.last())
        .collect()
}

/// Returns the candidate and as few of its supporters as make a majority of `count` servers.
pub(super) fn majority_for(candidate: usize, supporters: &[usize], count: usize) -> Option<Vec<usize>> {
    let others = supporters.iter().copied().filter(|voter| *voter != candidate);
    let mut voters: Vec<usize> = others.take(count / 2).chain([candidate]).collect();
    voters.sort_unstable();
    (voters.len() > count / 2).then_some(voters)
}
