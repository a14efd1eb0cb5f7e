//! Makes a recording from the events of a log: completes partial states, and finds the receipt of
//! each message.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use raft_consensus::RoleName;
use raft_consensus::types::{
    Configuration, Entries, Entry, LogIndex, LogPosition, NodeId, Term, VirtualTime,
};
use raft_simulator::playground::{
    Cause, RecordedMessage, RecordedPrint, RecordedStep, Recording, ReportedState, Rpc, Unknown,
};

use super::logs::LoggedRun;
use super::names::LoggedServerNames;
use super::suspicion::LogLineProvenance;

/// Later times are counted from 1970.
const FIRST_MAX: f64 = 1e6;
const NANOS: f64 = 1e9;

/// An event of a log, with the numbers of servers as in the log.
pub(super) struct LoggedEvent {
    /// Time in seconds, or in units of the mapping.
    pub(super) seconds: Option<f64>,
    /// True if the line itself names the unit of its time.
    pub(super) has_own_unit: bool,
    pub(super) server: u64,
    /// The voters. Empty if the line does not list them.
    pub(super) voters: Vec<u64>,
    /// The voters of the old configuration, in a joint configuration.
    pub(super) outgoing: Vec<u64>,
    pub(super) kind: LoggedEventKind,
    pub(super) sent: Vec<LoggedMessage>,
    pub(super) state: PartialServerState,
    pub(super) details: Option<LogLineDescription>,
    /// The Raft group, if the program has several.
    pub(super) group: Option<String>,
    /// `None` unless the line is from the text log of a library.
    pub(super) source: Option<Box<LogLineProvenance>>,
}

/// The news of a line besides the state.
pub(super) struct LogLineDescription {
    /// A sentence without its subject. `@` is replaced by the other server.
    pub(super) words: String,
    pub(super) other: Option<u64>,
}

/// The event.
pub(super) enum LoggedEventKind {
    Start,
    Stop,
    ElectionTimeout,
    HeartbeatTimeout,
    Propose(String),
    Snapshot,
    Receive(LoggedMessage),
    Unknown,
}

/// A message in a log.
pub(super) struct LoggedMessage {
    pub(super) from: u64,
    pub(super) to: u64,
    /// A hash that is equal for the sender's and the receiver's line.
    pub(super) key: u128,
    pub(super) rpc: Rpc,
}

/// The part of a state that a line contains.
#[derive(Default)]
pub(super) struct PartialServerState {
    pub(super) role: Option<RoleName>,
    pub(super) term: Option<u64>,
    /// The inner option is `None` if there is no vote.
    #[expect(clippy::option_option, reason = "unknown, no vote, or a vote")]
    pub(super) vote: Option<Option<u64>>,
    /// `lastIncludedIndex`.
    pub(super) snapshot: Option<LogIndex>,
    /// `lastIncludedTerm`.
    pub(super) snapshot_term: Option<Term>,
    pub(super) log: Option<LoggedEntrySuffix>,
    pub(super) commit: Option<u64>,
    /// `nextIndex` and `matchIndex`.
    pub(super) progress: BTreeMap<u64, (u64, u64)>,
}

/// The end of a log. The entries before it are the same as before.
pub(super) struct LoggedEntrySuffix {
    /// `None` means the beginning of the log.
    pub(super) from: Option<LogIndex>,
    pub(super) entries: Vec<Entry>,
}

/// An event with its place in a file, and its time.
pub(super) struct LocatedEvent {
    pub(super) file: usize,
    /// Number of the part of the file. Logs of several servers can follow each other.
    pub(super) part: usize,
    pub(super) line: usize,
    pub(super) seconds: f64,
    pub(super) event: LoggedEvent,
}

/// A wrong line: its number, and what is wrong.
pub(super) type LogLineError = (usize, String);

/// Known state of a server.
struct ReconstructedServer {
    is_stopped: bool,
    configuration: Option<Arc<Configuration>>,
    unknown: Unknown,
    role: RoleName,
    term: Term,
    vote: Option<NodeId>,
    /// Last entry that the snapshot covers.
    base: LogPosition,
    /// The entries after it.
    log: Vec<Entry>,
    commit: LogIndex,
    progress: BTreeMap<NodeId, (LogIndex, LogIndex)>,
}

/// Makes the recording of a run. An error has the number
/// of its file.
pub(super) fn build(
    name: &str,
    events: Vec<LocatedEvent>,
    names: &LoggedServerNames,
) -> Result<LoggedRun, (usize, LogLineError)> {
    let numbers = events
        .iter()
        .flat_map(|located| located.event.numbers())
        .collect();
    let (ids, own_names) = names.ids(&numbers).map_err(|problem| (0, (0, problem)))?;
    let has_one_clock = events
        .iter()
        .all(|located| (located.file, located.part) == (events[0].file, events[0].part));
    let mut builder = RecordingBuilder::new(ids, &events);
    let begin = events
        .first()
        .map(|first| first.seconds)
        .filter(|first| *first > FIRST_MAX)
        .unwrap_or_default();
    // Seconds since 1970 are exact only to a microsecond.
    let since_begin = |seconds: f64| {
        if begin > 0.0 {
            ((seconds - begin) * 1e6).round() / 1e6
        } else {
            seconds
        }
    };
    let (mut steps, mut prints) = (Vec::with_capacity(events.len()), Vec::new());
    let is_text = events.iter().any(|located| located.event.source.is_some());
    let mut sources = Vec::new();
    for LocatedEvent {
        file,
        line,
        seconds,
        mut event,
        ..
    } in events
    {
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a run takes less than 500 years"
        )]
        let at = VirtualTime::from_nanos((since_begin(seconds) * NANOS + 0.5) as u64);
        if is_text {
            sources.push(builder.source(file, &mut event));
        }
        if let Some(LogLineDescription { words, other }) =
            event.details.take().or_else(|| builder.following(&event))
        {
            let other = other.map(|other| {
                builder
                    .ids
                    .get(&other)
                    .map_or_else(|| names.name(other), ToString::to_string)
            });
            let sentence = format!(
                "{} {}",
                builder.id(event.server),
                words.replace('@', &other.unwrap_or_default())
            );
            prints.push(RecordedPrint::new(at, steps.len(), None, sentence));
        }
        steps.push(
            builder
                .step(line, at, event)
                .map_err(|problem| (file, (line, problem)))?,
        );
    }
    for message in steps.iter_mut().flat_map(|step| &mut step.sent) {
        message.arrives = builder.arrivals[message.number];
    }
    if !builder.has_receipts {
        // The fate of all messages is unknown, so they can't be shown.
        for step in &mut steps {
            step.sent.clear();
        }
    }
    let is_complete = builder.is_complete && builder.has_receipts;
    // With several clocks, only messages show which entries the other servers had at a moment.
    builder.unknown.log |= !has_one_clock && !is_complete;
    let servers = builder.ids.len() as u64;
    Ok(LoggedRun {
        title: None,
        is_text,
        dispute: None,
        undisputed_steps: steps.len(),
        sources,
        prints,
        goes_on: false,
        is_compared: false,
        fails_at: None,
        recording: Recording {
            name: name.to_owned(),
            servers,
            steps,
            unknown: builder.unknown,
            is_complete,
        },
        names: own_names,
    })
}

impl LoggedEvent {
    /// Returns the numbers of all servers in the event.
    fn numbers(&self) -> impl Iterator<Item = u64> {
        let received = match &self.kind {
            LoggedEventKind::Receive(message) => Some(message.from),
            _ => None,
        };
        let to = self.sent.iter().map(|message| message.to);
        let voters = self.voters.iter().chain(&self.outgoing);
        let others = to.chain(voters.copied()).chain(received);
        // Some programs write 0 for no vote.
        let vote = self.state.vote.flatten().filter(|vote| *vote != 0);
        others.chain([self.server]).chain(vote)
    }

    /// Returns the configuration, if the line contains it.
    fn configuration(&self, known: &BTreeMap<u64, NodeId>) -> Option<Arc<Configuration>> {
        if self.voters.is_empty() {
            return None;
        }
        let ids =
            |numbers: &[u64]| -> BTreeSet<NodeId> { numbers.iter().map(|number| known[number]).collect() };
        let outgoing = Some(ids(&self.outgoing)).filter(|voters| !voters.is_empty());
        let configuration = Configuration {
            outgoing,
            ..Configuration::of_voters(ids(&self.voters))
        };
        Some(Arc::new(configuration))
    }
}

/// The state while the steps are made.
struct RecordingBuilder {
    /// The ID on the screen for each number in the log.
    ids: BTreeMap<u64, NodeId>,
    servers: BTreeMap<u64, ReconstructedServer>,
    /// The configuration of servers that have not named one. It is the latest that any server has.
    configuration: Option<Arc<Configuration>>,
    /// The messages without a receipt, for each sender, receiver and content so far.
    under_way: BTreeMap<(u64, u64, u128), VecDeque<usize>>,
    /// Time of arrival of each message.
    arrivals: Vec<Option<VirtualTime>>,
    is_complete: bool,
    has_receipts: bool,
    /// The parts of the states that some line does not contain.
    unknown: Unknown,
}

impl RecordingBuilder {
    fn new(ids: BTreeMap<u64, NodeId>, events: &[LocatedEvent]) -> Self {
        Self {
            configuration: events
                .iter()
                .find_map(|located| located.event.configuration(&ids)),
            ids,
            servers: BTreeMap::new(),
            under_way: BTreeMap::new(),
            arrivals: Vec::new(),
            is_complete: true,
            has_receipts: false,
            unknown: Unknown::default(),
        }
    }

    fn id(&self, number: u64) -> NodeId {
        self.ids.get(&number).copied().unwrap_or(NodeId::new(number))
    }

    /// Takes the source of an event. If its line begins a term without naming it, the term becomes unknown.
    fn source(&mut self, file: usize, event: &mut LoggedEvent) -> LogLineProvenance {
        let PartialServerState { role, term, .. } = event.state;
        if let Some(server) = self.servers.get_mut(&event.server) {
            let was_follower = server.role == RoleName::Follower && !server.unknown.role;
            server.unknown.term |=
                role == Some(RoleName::Candidate) || role == Some(RoleName::Leader) && was_follower;
        }

        let other = event.details.as_ref().and_then(|details| details.other);
        LogLineProvenance {
            file,
            seconds: event.seconds,
            has_state: role.is_some() || term.is_some(),
            other: other.map(|other| self.id(other)),
            ..*event.source.take().unwrap_or_default()
        }
    }

    /// Tells that a server becomes a follower, or that its log begins in a role. No message explains that.
    fn following(&self, event: &LoggedEvent) -> Option<LogLineDescription> {
        let before = self
            .servers
            .get(&event.server)
            .filter(|server| !server.unknown.role);
        let (role, term) = (event.state.role?, event.state.term);
        let is_new_term = before
            .zip(term)
            .is_some_and(|(before, term)| before.term.number() != term);
        let words = match (&event.kind, before.map(|before| before.role), role) {
            (LoggedEventKind::Unknown, Some(RoleName::Leader), RoleName::Follower) => "steps down: follower",
            (LoggedEventKind::Unknown, Some(RoleName::Candidate), RoleName::Follower) => {
                "gives up its election: follower"
            }
            (LoggedEventKind::Unknown, before, RoleName::Follower) if is_new_term || before.is_none() => {
                "is a follower"
            }
            (LoggedEventKind::Unknown, _, RoleName::Leader) if !self.servers.contains_key(&event.server) => {
                "is the leader"
            }
            (LoggedEventKind::ElectionTimeout, _, RoleName::Candidate)
                if !self.servers.contains_key(&event.server) =>
            {
                "is a candidate"
            }
            (LoggedEventKind::ElectionTimeout, _, RoleName::Candidate) if term.is_none() => "is a candidate",
            // The Story takes this for a first start.
            (LoggedEventKind::Start, Some(_), _) if term == Some(0) => "starts again",
            _ => return None,
        };
        let term = term.map(|term| format!(" in term {term}")).unwrap_or_default();
        Some(LogLineDescription {
            words: format!("{words}{term}"),
            other: None,
        })
    }

    fn step(&mut self, line: usize, at: VirtualTime, event: LoggedEvent) -> Result<RecordedStep, String> {
        let node = self.id(event.server);
        let named = event.configuration(&self.ids);
        let mut sent = Vec::new();
        let cause = match event.kind {
            LoggedEventKind::Start => Cause::Start,
            LoggedEventKind::Stop => Cause::Stop,
            LoggedEventKind::ElectionTimeout => Cause::ElectionTimeout,
            LoggedEventKind::HeartbeatTimeout => Cause::HeartbeatTimeout,
            LoggedEventKind::Propose(command) => Cause::Propose(command),
            LoggedEventKind::Snapshot => Cause::Snapshot,
            LoggedEventKind::Unknown => {
                self.is_complete = false;
                Cause::Unknown
            }
            LoggedEventKind::Receive(message) => Cause::Receive(self.receive(at, message, &mut sent)),
        };
        for message in event.sent {
            let message = self.send(message);
            sent.push(message);
        }
        let (state, unknown) = self.state(event.server, &cause, event.state)?;
        if !matches!(cause, Cause::Stop) {
            self.unknown = self.unknown.or(unknown);
            self.is_complete &= unknown == Unknown::default();
        }
        if named.is_some() {
            self.configuration.clone_from(&named);
        }
        let server = self.servers.get_mut(&event.server);
        let own = server.and_then(|server| {
            server.configuration = named.or_else(|| server.configuration.take());
            server.configuration.clone()
        });
        Ok(RecordedStep {
            at,
            line,
            node,
            cause,
            state,
            unknown,
            configuration: own.or_else(|| self.configuration.clone()),
            sent,
        })
    }

    fn send(&mut self, message: LoggedMessage) -> RecordedMessage {
        let number = self.arrivals.len();
        self.arrivals.push(None);
        let key = (message.from, message.to, message.key);
        self.under_way.entry(key).or_default().push_back(number);
        RecordedMessage {
            number,
            from: self.id(message.from),
            to: self.id(message.to),
            rpc: self.shifted(message.rpc),
            arrives: None,
        }
    }

    /// Returns the number of a received message. If no line says that it was sent, it is sent now.
    fn receive(&mut self, at: VirtualTime, message: LoggedMessage, sent: &mut Vec<RecordedMessage>) -> usize {
        self.has_receipts = true;
        let key = (message.from, message.to, message.key);
        let number = self.under_way.get_mut(&key).and_then(VecDeque::pop_front);
        let number = number.unwrap_or_else(|| {
            // The network can duplicate messages.
            self.is_complete &= self.under_way.contains_key(&key);
            let message = self.send(message);
            self.under_way.get_mut(&key).and_then(VecDeque::pop_back);
            let number = message.number;
            sent.push(message);
            number
        });
        self.arrivals[number] = Some(at);
        number
    }

    fn shifted(&self, mut rpc: Rpc) -> Rpc {
        if let Rpc::RequestVote {
            candidate: server, ..
        }
        | Rpc::AppendEntries { leader: server, .. }
        | Rpc::InstallSnapshot { leader: server, .. } = &mut rpc
        {
            *server = self.id(server.number());
        }
        rpc
    }

    /// Completes a state with what earlier lines say.
    fn state(
        &mut self,
        number: u64,
        cause: &Cause,
        known: PartialServerState,
    ) -> Result<(ReportedState, Unknown), String> {
        let id_of = |number: u64| self.ids.get(&number).copied();
        let is_new = !self.servers.contains_key(&number);
        let server = self
            .servers
            .entry(number)
            .or_insert_with(ReconstructedServer::new);
        let is_start = matches!(cause, Cause::Start) || server.is_stopped;
        server.is_stopped = matches!(cause, Cause::Stop);
        if is_start && !is_new {
            // A restart loses what was not saved. The log says what is left, or nothing does.
            (server.role, server.commit) = (RoleName::Follower, LogIndex::GENESIS);
            server.progress.clear();
        }
        let unknown = &mut server.unknown;
        if let Some(role) = known.role {
            (server.role, unknown.role) = (role, false);
        }
        if let Some(term) = known.term {
            let term = Term::new(term);
            if term != server.term && known.vote.is_none() {
                (server.vote, unknown.vote) = (None, true);
            }
            (server.term, unknown.term) = (term, false);
        }
        if let Some(vote) = known.vote {
            (server.vote, unknown.vote) = (vote.and_then(id_of), false);
        }
        if let Some(commit) = known.commit {
            (server.commit, unknown.commit) = (LogIndex::new(commit), false);
        }
        let progress = known.progress.into_iter();
        let progress = progress.filter_map(|(id, (next, matched))| {
            Some((id_of(id)?, (LogIndex::new(next), LogIndex::new(matched))))
        });
        server.progress = progress.collect();
        if let Some(index) = known.snapshot {
            server.begin_after(index, known.snapshot_term)?;
        }
        let mut log_end = Entries::empty(server.last_index().next());
        if let Some(end) = known.log {
            server.unknown.log = false;
            log_end = server.replace(end)?;
        }
        if is_start {
            log_end = Entries::new(server.base.index.next(), server.log.clone());
        }
        if is_new && (server.term != Term::default() || server.last_index() != LogIndex::GENESIS) {
            self.is_complete = false;
        }
        let state = ReportedState {
            role: server.role,
            term: server.term,
            vote: server.vote,
            base: server.base,
            log_end,
            commit: server.commit,
            progress: server.progress.clone(),
        };
        Ok((state, server.unknown))
    }
}

impl ReconstructedServer {
    fn new() -> Self {
        Self {
            is_stopped: false,
            configuration: None,
            unknown: Unknown::ALL,
            role: RoleName::Follower,
            term: Term::default(),
            vote: None,
            base: LogPosition::GENESIS,
            log: Vec::new(),
            commit: LogIndex::GENESIS,
            progress: BTreeMap::new(),
        }
    }

    fn last_index(&self) -> LogIndex {
        LogIndex::new(self.base.index.number() + self.log.len() as u64)
    }

    /// Discards the entries that a snapshot covers. If the log differs from it, discards all entries.
    fn begin_after(&mut self, index: LogIndex, term: Option<Term>) -> Result<(), String> {
        if index == self.base.index && term.is_none_or(|term| term == self.base.term) {
            return Ok(());
        }
        let covered = index.number().checked_sub(self.base.index.number());
        let covered = covered.and_then(|covered| usize::try_from(covered).ok());
        let last = covered.and_then(|covered| self.log.get(covered.checked_sub(1)?));
        let known = last.map(|entry| entry.term);
        let term = term.or(known).ok_or_else(|| {
            format!("`lastIncludedTerm` is missing, and no earlier line has the term of entry {index}")
        })?;
        match covered {
            Some(covered) if known == Some(term) => drop(self.log.drain(..covered)),
            _ => self.log.clear(),
        }
        self.base = LogPosition::new(index, term);
        Ok(())
    }

    /// Replaces the end of the log. Returns the part that has changed.
    fn replace(
        &mut self,
        LoggedEntrySuffix { from, mut entries }: LoggedEntrySuffix,
    ) -> Result<Entries, String> {
        let first = self.base.index.next();
        let from = from.unwrap_or(first);
        let known = from.number().checked_sub(first.number()).ok_or_else(|| {
            format!(
                "`log_from` is {from}, but the snapshot covers the entries up to {}",
                self.base.index
            )
        })?;
        let known = usize::try_from(known).unwrap_or(usize::MAX);
        if known > self.log.len() {
            return Err(format!(
                "the log begins at entry {from}, but the earlier lines have entries only up to {}",
                self.last_index()
            ));
        }
        let same = entries.iter().zip(&self.log[known..]);
        let same = same.take_while(|(new, old)| new == old).count();
        entries.drain(..same);
        self.log.truncate(known + same);
        let mut before = self.log.last().map_or(self.base.term, |entry| entry.term);
        for entry in &entries {
            if entry.term < before {
                return Err(format!(
                    "there is an entry of term {} after one of term {before}. Terms never decrease in a log",
                    entry.term
                ));
            }
            before = entry.term;
        }
        self.log.extend(entries.iter().cloned());
        let changed = LogIndex::new(first.number() + (known + same) as u64);
        Ok(Entries::new(changed, entries))
    }
}
