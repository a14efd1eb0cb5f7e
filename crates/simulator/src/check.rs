//! Checks from outside whether a cluster keeps the guarantees of Raft.
//!
//! The caller runs the servers and passes each [`Fact`] to a [`Checker`], which reports at once if
//! a [`Property`] is violated. The properties are the five of the paper's Figure 3, and further
//! ones for disks that can be slow and memory that can be lost. The checker shares only
//! [`types`](raft_consensus::types) with the code that it verifies, so a mistake in the algorithm can't hide
//! in its check.
//!
//! The checker keeps its own copy of each server's memory and disk, and updates it with each fact.
//! So the cost of a fact does not depend on the length of the logs. The checker never reports a
//! false violation. If it does not know something, such as the time before a save, it assumes that
//! no property was violated.
//!
//! Two situations look like violations, but are allowed. A superseded leader can lack entries that
//! its successors committed. A follower can acknowledge entries that a later leader has already
//! overwritten.

mod archive;
mod beginning;
mod checks;
mod clients;
mod fact;
mod outline;
mod requests;
mod server;
mod sessions;
mod violation;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::archive::{CommittedEntries, SeenEntryDigests};
use self::beginning::CheckerStartPoint;
use self::requests::RequestEffectChecker;
use self::server::ObservedServer;
use self::sessions::SessionEffectChecker;

pub(crate) use self::beginning::UnobservedHistoryBounds;
pub use self::fact::{Ballot, Base, Effect, Fact, Found, Kept, WrongAnswer};
pub use self::outline::Outline;
pub use self::violation::{Property, Violation};

use raft_consensus::types::{
    Configuration, LogIndex, LogPosition, NodeId, NodeMap, Payload, ProposalId, Term,
};

/// A leader's change of the configuration.
#[derive(Clone, Copy, Debug)]
struct ConfigurationChange {
    leader: NodeId,
    term: Term,
    index: LogIndex,
    /// Position of the previous configuration, if it is in the log.
    previous: Option<LogPosition>,
}

/// The first snapshot that the checker saw with a given last index.
#[derive(Clone, Copy, Debug)]
struct FirstSnapshot {
    /// Hash of the state in the snapshot.
    digest: u64,
    /// The server that had the snapshot.
    node: NodeId,
}

/// Checks the events of a cluster.
///
/// It continues after a violation. Further violations can then be consequences of the first one.
#[derive(Clone, Debug)]
pub struct Checker {
    /// Configuration of servers whose logs contain none.
    genesis: Arc<Configuration>,
    /// All configurations that were ever in a log.
    configurations: BTreeMap<LogPosition, Arc<Configuration>>,
    /// Violations of other properties are not reported.
    watched: BTreeSet<Property>,
    servers: NodeMap<ObservedServer>,
    /// The leader of each term.
    leaders: BTreeMap<Term, NodeId>,
    /// The vote of each server in each term.
    votes: BTreeMap<(Term, NodeId), NodeId>,
    entry_digests: SeenEntryDigests,
    committed: CommittedEntries,
    /// The first snapshot with each last index. All later ones must contain the same state.
    first_snapshots: BTreeMap<LogIndex, FirstSnapshot>,
    /// Highest index that a client knows to be committed, from an acknowledgement or a read.
    acknowledged: LogIndex,
    /// Value of `acknowledged` when each pending read began.
    pending_reads: BTreeMap<ProposalId, LogIndex>,
    /// Value of `acknowledged` when each pending command was sent.
    pending_writes: BTreeMap<ProposalId, LogIndex>,
    /// Effects of the commands in sessions.
    sessions: SessionEffectChecker,
    /// Number of requests and effects of each command.
    requests: RequestEffectChecker,
    /// The last change of the configuration. It is checked after the step that made it, because
    /// that step can also commit entries.
    unchecked_change: Option<ConfigurationChange>,
    start_point: CheckerStartPoint,
    /// Servers that are programs of the user. They save in their own format, so the checker knows only
    /// what they report.
    programs: BTreeSet<NodeId>,
    /// Servers whose disks were replaced, each with the last committed entry at that time.
    replaced_disks: BTreeMap<NodeId, LogPosition>,
    /// True after the first violation. Later ones can follow from it.
    has_reported: bool,
    /// The first violation by the current fact.
    first_violation: Option<Violation>,
    /// A violation of the same fact that a client can notice, although `first_violation` is harmless.
    accompanying_harm: Option<Violation>,
}

impl Checker {
    /// Creates a checker for a new cluster with this founding configuration.
    pub fn new(configuration: Configuration) -> Self {
        Self {
            genesis: Arc::new(configuration),
            configurations: BTreeMap::new(),
            watched: Property::ALL.iter().copied().collect(),
            servers: NodeMap::new(),
            leaders: BTreeMap::new(),
            votes: BTreeMap::new(),
            entry_digests: SeenEntryDigests::default(),
            committed: CommittedEntries::default(),
            first_snapshots: BTreeMap::new(),
            acknowledged: LogIndex::GENESIS,
            pending_reads: BTreeMap::new(),
            pending_writes: BTreeMap::new(),
            sessions: SessionEffectChecker::default(),
            requests: RequestEffectChecker::default(),
            unchecked_change: None,
            start_point: CheckerStartPoint::WithCluster,
            programs: BTreeSet::new(),
            replaced_disks: BTreeMap::new(),
            has_reported: false,
            first_violation: None,
            accompanying_harm: None,
        }
    }

    /// Reports only violations of these properties. Use it to see which later harm a broken rule
    /// causes, after its first violation.
    #[must_use]
    pub fn watching(mut self, properties: impl IntoIterator<Item = Property>) -> Self {
        self.watched = properties.into_iter().collect();
        self
    }

    /// Like [`watching`](Self::watching), but in place. Applies from the next fact on.
    pub(crate) fn set_watched(&mut self, is_watched: impl Fn(Property) -> bool) {
        let has_changed = Property::ALL
            .iter()
            .any(|property| is_watched(*property) != self.watched.contains(property));
        if has_changed {
            self.watched = Property::ALL
                .iter()
                .copied()
                .filter(|property| is_watched(*property))
                .collect();
        }
    }

    /// Records that a server is a program of the user.
    pub(crate) fn mark_as_program(&mut self, node: NodeId) {
        self.programs.insert(node);
    }

    /// Records that a server got another disk when `last_commit` was the last committed entry.
    pub(crate) fn record_replaced_disk(&mut self, node: NodeId, last_commit: LogPosition) {
        self.replaced_disks.insert(node, last_commit);
    }

    /// Returns the servers whose disks were replaced, each with the last committed entry at that time.
    pub(crate) const fn replaced_disks(&self) -> &BTreeMap<NodeId, LogPosition> {
        &self.replaced_disks
    }

    /// Checks a fact, and updates the checker's copy of the cluster.
    ///
    /// # Errors
    ///
    /// The first property that the fact violates.
    pub fn observe(&mut self, fact: &Fact<'_>) -> Result<(), Violation> {
        // A configuration change is checked only once the step that made it is over.
        if self.unchecked_change.is_some() {
            self.check_change_preconditions(fact);
        }

        match *fact {
            Fact::Started {
                node,
                ballot,
                base,
                log,
            } => self.on_started(node, ballot, base, log),
            Fact::Found(found) => {
                self.start_point = CheckerStartPoint::Late;
                self.on_running_server_loaded(&found);
            }
            Fact::Stopped { node } => self.server(node).leader_term = None,
            Fact::Wrote {
                node,
                sequence,
                ballot,
                snapshot,
                compact,
                truncate,
                append,
            } => {
                let removals = self.check_write_removals(node, ballot, snapshot, compact, truncate);
                self.check_and_record_appended_entries(node, sequence, removals, append);
            }
            Fact::Durable { node, through } => self.server(node).make_durable(through),
            Fact::Sent(envelope) => self.on_sent(envelope),
            Fact::Led { node, term } => self.on_became_leader(node, term),
            Fact::Committed { node, through } => self.on_committed(node, through),
            Fact::Matched {
                node,
                follower,
                through,
            } => self.on_match_index_updated(node, follower, through),
            Fact::Applied {
                node,
                position,
                payload,
            } => {
                self.on_applied(node, position, payload);
                if let Payload::Command(command) = payload {
                    self.count_and_check_execution(node, position.index, command);
                }
            }
            Fact::Executed {
                node,
                index,
                guarded: session_command,
                effect,
                answer,
            } => {
                self.on_session_command_applied(node, index, session_command, effect, answer);
                if effect == Effect::First {
                    self.count_and_check_execution(node, index, &session_command.command);
                }
            }
            Fact::SessionClosed {
                node,
                index,
                session,
                effect,
            } => self.on_session_closed(node, index, session, effect),
            Fact::Acknowledged { index } => self.acknowledged = self.acknowledged.max(index),
            Fact::WriteBegan { write } => drop(self.pending_writes.insert(write, self.acknowledged)),
            Fact::CommandSent { request, command } => self.on_command_sent(request, command),
            Fact::CommandRefused { node, request } => self.on_command_refused(node, request),
            Fact::WriteDone { node, write, index } => self.on_write_done(node, write, index),
            Fact::Replayed { node, index, wrong } => self.report_if_replay_answer_differs(node, index, wrong),
            Fact::ReadBegan { read } => drop(self.pending_reads.insert(read, self.acknowledged)),
            Fact::ReadServed { node, read, applied } => self.on_read_served(node, read, applied),
        }

        // The checks above have stored their result with `report`.
        self.first_violation.take().map_or(Ok(()), Err)
    }

    /// Returns the committed entries, as the first server committed them. A server that has crashed
    /// since does not change them.
    pub fn committed(&self) -> &Outline {
        self.committed.log()
    }

    /// Forgets a server that the caller can't observe any more. The other servers are not compared
    /// with it until it is [found](Fact::Found) again.
    pub fn forget(&mut self, node: NodeId) {
        self.servers.remove(&node);
        self.unchecked_change = self.unchecked_change.filter(|change| change.leader != node);
    }

    /// Forgets the states of snapshots that end before `first`. If such snapshots are observed
    /// afterwards, they are compared only with each other.
    pub fn forget_states_before(&mut self, first: LogIndex) {
        while self
            .first_snapshots
            .first_key_value()
            .is_some_and(|(index, _)| *index < first)
        {
            self.first_snapshots.pop_first();
        }
    }

    /// Keeps a violation as the result of the current fact, if it is the first one of a watched property.
    fn report(&mut self, violation: Violation) {
        if !self.watched.contains(&violation.property) {
            return;
        }

        self.has_reported = true;
        match &self.first_violation {
            None => self.first_violation = Some(violation),
            Some(first) if !first.property.protects_clients() && violation.property.protects_clients() => {
                self.accompanying_harm.get_or_insert(violation);
            }
            Some(_) => {}
        }
    }

    /// Returns the harm of a fact whose first violation was harmless. For example, a leader without a
    /// majority can also lack a committed entry.
    pub(crate) const fn take_accompanying_harm(&mut self) -> Option<Violation> {
        self.accompanying_harm.take()
    }

    /// Records that a violation was found before the checker began.
    pub(crate) fn record_earlier_violation(&mut self) {
        self.has_reported = true;
    }

    /// Returns the checker's copy of a server. Creates an empty one if the server is unknown.
    #[inline]
    fn server(&mut self, node: NodeId) -> &mut ObservedServer {
        self.servers.get_or_insert_with(node, ObservedServer::default)
    }
}

#[cfg(test)]
mod tests;
