//! Builds a recording from the events of a log. Completes partial server states, and matches each
//! received message with the line that sent it.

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
const MICROS_PER_SECOND: f64 = 1e6;
const NANOS_PER_SECOND: f64 = 1e9;

/// An event of a log. Servers are identified by their numbers from [`LoggedServerNames`].
pub(super) struct LoggedEvent {
    /// Time in seconds, or in the units of the mapping.
    pub(super) time: Option<f64>,
    /// True if the line itself defines the unit of its time. Then `time` is in seconds.
    pub(super) is_time_in_seconds: bool,
    pub(super) server: u64,
    /// Empty if the line does not list the voters.
    pub(super) voters: Vec<u64>,
    /// The voters of the old configuration, in a joint configuration.
    pub(super) outgoing_voters: Vec<u64>,
    pub(super) kind: LoggedEventKind,
    pub(super) sent: Vec<LoggedMessage>,
    pub(super) state: PartialServerState,
    pub(super) description: Option<LogLineDescription>,
    /// The Raft group, if the program has several.
    pub(super) group: Option<String>,
    /// `None` unless the line is from the text log of a library.
    pub(super) provenance: Option<Box<LogLineProvenance>>,
}

/// What the Story says about a line, in addition to the changes of state.
pub(super) struct LogLineDescription {
    /// A sentence without its subject, e.g. `votes for @ in term 3`. `@` stands for `other_server`.
    pub(super) template: String,
    pub(super) other_server: Option<u64>,
}

/// What triggered an event.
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
    /// Equal for the sender's and the receiver's line.
    pub(super) content_hash: u128,
    pub(super) rpc: Rpc,
}

/// The part of a server's state that a line contains.
#[derive(Default)]
pub(super) struct PartialServerState {
    pub(super) role: Option<RoleName>,
    pub(super) term: Option<u64>,
    /// The inner option is `None` if there is no vote.
    #[expect(clippy::option_option, reason = "unknown, no vote, or a vote")]
    pub(super) vote: Option<Option<u64>>,
    /// `lastIncludedIndex`.
    pub(super) snapshot_index: Option<LogIndex>,
    /// `lastIncludedTerm`.
    pub(super) snapshot_term: Option<Term>,
    pub(super) log: Option<LoggedEntrySuffix>,
    pub(super) commit: Option<u64>,
    /// `nextIndex` and `matchIndex` of each follower.
    pub(super) progress: BTreeMap<u64, (u64, u64)>,
}

/// The end of a server's Raft log. The entries before it are unchanged.
pub(super) struct LoggedEntrySuffix {
    /// `None` means the beginning of the log.
    pub(super) first_index: Option<LogIndex>,
    pub(super) entries: Vec<Entry>,
}

/// An event with its location in a file, and its time.
pub(super) struct LocatedEvent {
    /// Index of the file among all files.
    pub(super) file: usize,
    /// Index of the part of the file. A file can contain the logs of several servers in sequence.
    pub(super) part: usize,
    pub(super) line: usize,
    pub(super) seconds: f64,
    pub(super) event: LoggedEvent,
}

/// A problem in a log file.
pub(super) struct LogLineError {
    /// The line number, from 1. It is 0 if the problem concerns the whole file.
    pub(super) line: usize,
    pub(super) problem: String,
}

/// The state of a server, as far as the lines so far reveal it.
struct ReconstructedServer {
    is_stopped: bool,
    configuration: Option<Arc<Configuration>>,
    unknown: Unknown,
    role: RoleName,
    term: Term,
    vote: Option<NodeId>,
    /// Last entry that the snapshot covers.
    base: LogPosition,
    /// The entries after `base`.
    log: Vec<Entry>,
    commit: LogIndex,
    progress: BTreeMap<NodeId, (LogIndex, LogIndex)>,
}

/// Builds the recording of one run. An error comes with the index of the file that caused it.
pub(super) fn build_run(
    run_name: &str,
    events: Vec<LocatedEvent>,
    names: &LoggedServerNames,
) -> Result<LoggedRun, (usize, LogLineError)> {
    let server_numbers = events
        .iter()
        .flat_map(|located| located.event.mentioned_servers())
        .collect();
    let (ids, display_names) = names
        .assign_node_ids(&server_numbers)
        .map_err(|problem| (0, LogLineError { line: 0, problem }))?;

    let has_one_clock = events
        .iter()
        .all(|located| located.file == events[0].file && located.part == events[0].part);
    let is_library_log = events.iter().any(|located| located.event.provenance.is_some());
    let first_seconds = events.first().map_or(0.0, |first| first.seconds);

    // Convert each event to a step, and to a line of the Story if it has a description.
    let mut builder = RecordingBuilder::new(ids, &events);
    let mut steps = Vec::with_capacity(events.len());
    let mut prints = Vec::new();
    let mut provenances = Vec::new();
    for located in events {
        let LocatedEvent {
            file,
            line,
            seconds,
            mut event,
            ..
        } = located;
        let time = to_virtual_time(seconds, first_seconds);
        if is_library_log {
            builder.forget_term_on_new_election(&event);
            provenances.push(builder.take_provenance(file, &mut event));
        }

        let description = event
            .description
            .take()
            .or_else(|| builder.describe_role_change(&event));
        if let Some(description) = description {
            let sentence = builder.format_story_line(event.server, &description, names);
            prints.push(RecordedPrint::new(time, steps.len(), None, sentence));
        }

        let step = builder
            .build_step(line, time, event)
            .map_err(|problem| (file, LogLineError { line, problem }))?;
        steps.push(step);
    }

    Ok(LoggedRun {
        title: None,
        is_library_log,
        dispute: None,
        undisputed_steps: steps.len(),
        provenances,
        prints,
        continues_after_violation: false,
        is_checked_against_figure_2: false,
        fails_at: None,
        recording: builder.into_recording(run_name, steps, has_one_clock),
        names: display_names,
    })
}

/// Converts the time of an event, in seconds. If the run's first event has a Unix time, the result
/// is relative to that event.
fn to_virtual_time(seconds: f64, first_event_seconds: f64) -> VirtualTime {
    let is_unix_time = first_event_seconds > FIRST_MAX;
    let elapsed_seconds = if is_unix_time {
        // A Unix time in an `f64` is exact only to a microsecond.
        ((seconds - first_event_seconds) * MICROS_PER_SECOND).round() / MICROS_PER_SECOND
    } else {
        seconds
    };

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a run takes less than 500 years"
    )]
    let rounded_nanos = (elapsed_seconds * NANOS_PER_SECOND + 0.5) as u64;
    VirtualTime::from_nanos(rounded_nanos)
}

impl LoggedEvent {
    /// Returns the numbers of all servers that occur in the event.
    fn mentioned_servers(&self) -> impl Iterator<Item = u64> {
        let sender = match &self.kind {
            LoggedEventKind::Receive(message) => Some(message.from),
            _ => None,
        };
        let receivers = self.sent.iter().map(|message| message.to);
        let voters = self.voters.iter().chain(&self.outgoing_voters).copied();
        // Some programs write 0 for no vote.
        let voted_for = self.state.vote.flatten().filter(|vote| *vote != 0);

        receivers
            .chain(voters)
            .chain(sender)
            .chain([self.server])
            .chain(voted_for)
    }

    /// Returns the cluster configuration, if the line lists the voters.
    fn to_configuration(&self, ids: &BTreeMap<u64, NodeId>) -> Option<Arc<Configuration>> {
        if self.voters.is_empty() {
            return None;
        }

        let to_ids =
            |numbers: &[u64]| -> BTreeSet<NodeId> { numbers.iter().map(|number| ids[number]).collect() };
        let is_joint = !self.outgoing_voters.is_empty();
        let configuration = Configuration {
            outgoing: is_joint.then(|| to_ids(&self.outgoing_voters)),
            ..Configuration::of_voters(to_ids(&self.voters))
        };
        Some(Arc::new(configuration))
    }
}

/// Identifies the messages that are indistinguishable in a log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct MessageKey {
    from: u64,
    to: u64,
    content_hash: u128,
}

impl MessageKey {
    fn from_message(message: &LoggedMessage) -> Self {
        Self {
            from: message.from,
            to: message.to,
            content_hash: message.content_hash,
        }
    }
}

/// Tracks the servers and the messages while events are converted to steps.
struct RecordingBuilder {
    /// The ID on the screen for each server number in the log.
    ids: BTreeMap<u64, NodeId>,
    servers: BTreeMap<u64, ReconstructedServer>,
    /// The configuration that any server has logged last. It is the default for the other servers.
    latest_configuration: Option<Arc<Configuration>>,
    /// The numbers of the messages that were sent but not received, oldest first. A key stays in
    /// the map when its queue becomes empty.
    in_flight: BTreeMap<MessageKey, VecDeque<usize>>,
    /// Indexed by message number.
    arrival_times: Vec<Option<VirtualTime>>,
    /// False once a step lacks its cause, a part of its state, or the sending of a message.
    is_complete: bool,
    /// True if any line logs that a message was received.
    has_receipts: bool,
    /// The parts of the state that are unknown in at least one step.
    unknown: Unknown,
}

impl RecordingBuilder {
    fn new(ids: BTreeMap<u64, NodeId>, events: &[LocatedEvent]) -> Self {
        let first_configuration = events
            .iter()
            .find_map(|located| located.event.to_configuration(&ids));
        Self {
            ids,
            servers: BTreeMap::new(),
            latest_configuration: first_configuration,
            in_flight: BTreeMap::new(),
            arrival_times: Vec::new(),
            is_complete: true,
            has_receipts: false,
            unknown: Unknown::default(),
        }
    }

    /// Returns the ID on the screen for a server number in the log.
    fn node_id(&self, server_number: u64) -> NodeId {
        self.ids
            .get(&server_number)
            .copied()
            .unwrap_or(NodeId::new(server_number))
    }

    /// Marks a server's term as unknown if the event implies a new term. If the line also states
    /// the term, `update_server_state` makes it known again.
    fn forget_term_on_new_election(&mut self, event: &LoggedEvent) {
        let Some(server) = self.servers.get_mut(&event.server) else {
            return;
        };

        let was_follower = server.role == RoleName::Follower && !server.unknown.role;
        let starts_election = event.state.role == Some(RoleName::Candidate);
        let won_unlogged_election = event.state.role == Some(RoleName::Leader) && was_follower;
        if starts_election || won_unlogged_election {
            server.unknown.term = true;
        }
    }

    /// Moves the provenance out of an event, and completes it with the event's data.
    fn take_provenance(&self, file: usize, event: &mut LoggedEvent) -> LogLineProvenance {
        let other_server = event
            .description
            .as_ref()
            .and_then(|description| description.other_server);
        let partial_provenance = event.provenance.take().unwrap_or_default();
        LogLineProvenance {
            file,
            seconds: event.time,
            has_state: event.state.role.is_some() || event.state.term.is_some(),
            other_server: other_server.map(|number| self.node_id(number)),
            ..*partial_provenance
        }
    }

    /// Describes a change of role that no message explains, or the role in which a server's log
    /// begins. Returns e.g. `steps down: follower in term 3`.
    fn describe_role_change(&self, event: &LoggedEvent) -> Option<LogLineDescription> {
        let new_role = event.state.role?;
        let new_term = event.state.term;

        let is_first_event = !self.servers.contains_key(&event.server);
        let old_state = self
            .servers
            .get(&event.server)
            .filter(|server| !server.unknown.role);
        let old_role = old_state.map(|server| server.role);
        let has_term_changed = match (old_state, new_term) {
            (Some(server), Some(term)) => server.term.number() != term,
            _ => false,
        };

        let action = match (&event.kind, new_role) {
            (LoggedEventKind::Unknown, RoleName::Follower) => match old_role {
                Some(RoleName::Leader) => "steps down: follower",
                Some(RoleName::Candidate) => "gives up its election: follower",
                Some(_) if !has_term_changed => return None,
                Some(_) | None => "is a follower",
            },
            (LoggedEventKind::Unknown, RoleName::Leader) if is_first_event => "is the leader",
            (LoggedEventKind::ElectionTimeout, RoleName::Candidate)
                if is_first_event || new_term.is_none() =>
            {
                "is a candidate"
            }
            // The Story would mistake a restart in term 0 for a first start.
            (LoggedEventKind::Start, _) if old_role.is_some() && new_term == Some(0) => "starts again",
            _ => return None,
        };

        let template = match new_term {
            Some(term) => format!("{action} in term {term}"),
            None => action.to_owned(),
        };
        Some(LogLineDescription {
            template,
            other_server: None,
        })
    }

    /// Fills in a description's servers. Returns e.g. `S2 votes for S1 in term 3`.
    fn format_story_line(
        &self,
        server: u64,
        description: &LogLineDescription,
        names: &LoggedServerNames,
    ) -> String {
        let subject = self.node_id(server);
        let Some(other_server) = description.other_server else {
            return format!("{subject} {}", description.template);
        };

        let other_name = match self.ids.get(&other_server) {
            Some(id) => id.to_string(),
            // This server is not part of the run, so it has no ID.
            None => names.display_name(other_server),
        };
        // Any later `@` belongs to text that is quoted from the log.
        format!("{subject} {}", description.template.replacen('@', &other_name, 1))
    }

    /// Applies an event to its server, and returns the resulting step of the recording.
    fn build_step(
        &mut self,
        line: usize,
        time: VirtualTime,
        event: LoggedEvent,
    ) -> Result<RecordedStep, String> {
        let node = self.node_id(event.server);
        let logged_configuration = event.to_configuration(&self.ids);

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
            LoggedEventKind::Receive(message) => {
                Cause::Receive(self.record_receipt(time, message, &mut sent))
            }
        };
        for message in event.sent {
            sent.push(self.record_sent_message(message));
        }

        let (state, unknown) = self.update_server_state(event.server, &cause, event.state)?;
        if !matches!(cause, Cause::Stop) {
            self.unknown = self.unknown.or(unknown);
            self.is_complete &= unknown == Unknown::default();
        }

        let configuration = self.update_configuration(event.server, logged_configuration);
        Ok(RecordedStep {
            at: time,
            line,
            node,
            cause,
            state,
            unknown,
            configuration,
            sent,
        })
    }

    /// Stores the configuration that a server has logged, if any. Returns the configuration that
    /// applies to the server.
    fn update_configuration(
        &mut self,
        server_number: u64,
        logged_configuration: Option<Arc<Configuration>>,
    ) -> Option<Arc<Configuration>> {
        if logged_configuration.is_some() {
            self.latest_configuration.clone_from(&logged_configuration);
            if let Some(server) = self.servers.get_mut(&server_number) {
                server.configuration = logged_configuration;
            }
        }

        let server_configuration = self
            .servers
            .get(&server_number)
            .and_then(|server| server.configuration.clone());
        server_configuration.or_else(|| self.latest_configuration.clone())
    }

    /// Gives a message the next number, and marks it as in flight.
    fn record_sent_message(&mut self, message: LoggedMessage) -> RecordedMessage {
        let number = self.arrival_times.len();
        self.arrival_times.push(None);
        let key = MessageKey::from_message(&message);
        self.in_flight.entry(key).or_default().push_back(number);

        RecordedMessage {
            number,
            from: self.node_id(message.from),
            to: self.node_id(message.to),
            rpc: self.translate_server_ids(message.rpc),
            arrives: None,
        }
    }

    /// Matches a received message with the oldest equal message in flight, and returns its number.
    ///
    /// If there is none, the message counts as sent in this step, and is added to `sent_in_step`.
    fn record_receipt(
        &mut self,
        time: VirtualTime,
        message: LoggedMessage,
        sent_in_step: &mut Vec<RecordedMessage>,
    ) -> usize {
        self.has_receipts = true;
        let key = MessageKey::from_message(&message);

        let oldest_in_flight = self.in_flight.get_mut(&key).and_then(VecDeque::pop_front);
        if let Some(number) = oldest_in_flight {
            self.arrival_times[number] = Some(time);
            return number;
        }

        // If an equal message was sent earlier, the network has duplicated it. Otherwise, the
        // sender's line is missing.
        let is_duplicate = self.in_flight.contains_key(&key);
        if !is_duplicate {
            self.is_complete = false;
        }

        // Send the message, and deliver it at once.
        let message = self.record_sent_message(message);
        let number = message.number;
        sent_in_step.push(message);
        if let Some(queue) = self.in_flight.get_mut(&key) {
            queue.pop_back();
        }
        self.arrival_times[number] = Some(time);
        number
    }

    /// Replaces the log's server number in a request with the ID on the screen.
    fn translate_server_ids(&self, mut rpc: Rpc) -> Rpc {
        if let Rpc::RequestVote {
            candidate: server, ..
        }
        | Rpc::AppendEntries { leader: server, .. }
        | Rpc::InstallSnapshot { leader: server, .. } = &mut rpc
        {
            *server = self.node_id(server.number());
        }
        rpc
    }

    /// Merges the state in a line with what earlier lines have revealed. Returns the server's full
    /// state, and the parts of it that are still unknown.
    fn update_server_state(
        &mut self,
        server_number: u64,
        cause: &Cause,
        logged: PartialServerState,
    ) -> Result<(ReportedState, Unknown), String> {
        let is_first_event = !self.servers.contains_key(&server_number);
        let server = self
            .servers
            .entry(server_number)
            .or_insert_with(ReconstructedServer::new);

        // Any event after a stop implies a restart.
        let is_start = matches!(cause, Cause::Start) || server.is_stopped;
        server.is_stopped = matches!(cause, Cause::Stop);
        if is_start && !is_first_event {
            server.reset_volatile_state();
        }

        server.apply_logged_fields(&logged, &self.ids);
        if let Some(index) = logged.snapshot_index {
            server.apply_snapshot(index, logged.snapshot_term)?;
        }

        // A step reports only the changed entries, except that a start reports the whole log.
        let mut log_end = Entries::empty(server.last_index().next());
        if let Some(suffix) = logged.log {
            server.unknown.log = false;
            log_end = server.replace_log_suffix(suffix)?;
        }
        if is_start {
            log_end = Entries::new(server.base.index.next(), server.log.clone());
        }

        // If a server first appears with a term or with entries, its earlier steps are missing.
        if is_first_event && (server.term != Term::default() || server.last_index() != LogIndex::GENESIS) {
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

    /// Fills in the arrival times of the messages, and returns the finished recording.
    fn into_recording(self, name: &str, mut steps: Vec<RecordedStep>, has_one_clock: bool) -> Recording {
        for step in &mut steps {
            // Without receipts, it is unknown what happened to any message, so none can be shown.
            if !self.has_receipts {
                step.sent.clear();
            }
            for message in &mut step.sent {
                message.arrives = self.arrival_times[message.number];
            }
        }

        // With several clocks, only messages show which entries the other servers had at a moment.
        let is_complete = self.is_complete && self.has_receipts;
        let mut unknown = self.unknown;
        if !has_one_clock && !is_complete {
            unknown.log = true;
        }

        Recording {
            name: name.to_owned(),
            servers: self.ids.len() as u64,
            steps,
            unknown,
            is_complete,
        }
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

    /// Resets the state that is lost in a restart.
    fn reset_volatile_state(&mut self) {
        self.role = RoleName::Follower;
        self.commit = LogIndex::GENESIS;
        self.progress.clear();
    }

    /// Copies the role, term, vote and commit index if the line has them. Replaces the progress.
    fn apply_logged_fields(&mut self, logged: &PartialServerState, ids: &BTreeMap<u64, NodeId>) {
        if let Some(role) = logged.role {
            self.role = role;
            self.unknown.role = false;
        }

        if let Some(term) = logged.term.map(Term::new) {
            // A vote is valid for only one term.
            if term != self.term && logged.vote.is_none() {
                self.vote = None;
                self.unknown.vote = true;
            }
            self.term = term;
            self.unknown.term = false;
        }

        if let Some(vote) = logged.vote {
            self.vote = vote.and_then(|number| ids.get(&number).copied());
            self.unknown.vote = false;
        }

        if let Some(commit) = logged.commit {
            self.commit = LogIndex::new(commit);
            self.unknown.commit = false;
        }

        self.progress.clear();
        for (follower, &(next_index, match_index)) in &logged.progress {
            if let Some(&id) = ids.get(follower) {
                self.progress
                    .insert(id, (LogIndex::new(next_index), LogIndex::new(match_index)));
            }
        }
    }

    /// Discards the entries that a snapshot up to `index` covers. If the log does not contain the
    /// snapshot's last entry, discards the whole log.
    fn apply_snapshot(&mut self, index: LogIndex, logged_term: Option<Term>) -> Result<(), String> {
        let is_unchanged = index == self.base.index && logged_term.is_none_or(|term| term == self.base.term);
        if is_unchanged {
            return Ok(());
        }

        let last_covered_offset = self.find_log_offset(index);
        let term_in_log = last_covered_offset.map(|offset| self.log[offset].term);
        let Some(term) = logged_term.or(term_in_log) else {
            return Err(format!(
                "`lastIncludedTerm` is missing, and no earlier line has the term of entry {index}"
            ));
        };

        if let Some(offset) = last_covered_offset
            && term_in_log == Some(term)
        {
            self.log.drain(..=offset);
        } else {
            self.log.clear();
        }
        self.base = LogPosition::new(index, term);
        Ok(())
    }

    /// Returns the offset of an entry in `self.log`, or `None` if the log does not contain it.
    fn find_log_offset(&self, index: LogIndex) -> Option<usize> {
        let distance_from_base = index.number().checked_sub(self.base.index.number())?;
        let offset = usize::try_from(distance_from_base).ok()?.checked_sub(1)?;
        (offset < self.log.len()).then_some(offset)
    }

    /// Replaces the end of the log. Returns the entries from the first one that has changed.
    fn replace_log_suffix(&mut self, suffix: LoggedEntrySuffix) -> Result<Entries, String> {
        // The suffix must start after the snapshot, and must not leave a gap.
        let log_start = self.base.index.next();
        let suffix_start = suffix.first_index.unwrap_or(log_start);
        let Some(suffix_offset) = suffix_start.number().checked_sub(log_start.number()) else {
            return Err(format!(
                "`log_from` is {suffix_start}, but the snapshot covers the entries up to {}",
                self.base.index
            ));
        };
        let suffix_offset = usize::try_from(suffix_offset).unwrap_or(usize::MAX);
        if suffix_offset > self.log.len() {
            return Err(format!(
                "the log begins at entry {suffix_start}, but the earlier lines have entries only up to {}",
                self.last_index()
            ));
        }

        // Skip the entries that the log already has.
        let mut new_entries = suffix.entries;
        let repeated_count = new_entries
            .iter()
            .zip(&self.log[suffix_offset..])
            .take_while(|(new, old)| new == old)
            .count();
        new_entries.drain(..repeated_count);
        let unchanged_count = suffix_offset + repeated_count;
        self.log.truncate(unchanged_count);

        let mut previous_term = self.log.last().map_or(self.base.term, |entry| entry.term);
        for entry in &new_entries {
            if entry.term < previous_term {
                return Err(format!(
                    "there is an entry of term {} after one of term {previous_term}. Terms never decrease in a log",
                    entry.term
                ));
            }
            previous_term = entry.term;
        }

        self.log.extend(new_entries.iter().cloned());
        let first_changed_index = LogIndex::new(log_start.number() + unchanged_count as u64);
        Ok(Entries::new(first_changed_index, new_entries))
    }
}
