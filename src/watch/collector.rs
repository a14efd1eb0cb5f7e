//! Reads the journals of all servers, and puts their steps in order.
//!
//! One thread per server polls its journal. The merger thread waits until all reachable servers
//! have reported up to some time, and then forwards all observations up to that time to the screen.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::net::IpAddr;
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, unbounded};
use raft_consensus::types::{Incarnation, NodeId, Payload, VirtualTime};
use raft_play_files::recording::{Observation, Observed, Recorder, Report};
use raft_play_screen::cluster::observed::LiveCluster;
use raft_play_service::http_client::{agent, agent_with_secret, describe_request_error, parse_error_reason};
use raft_play_service::network::own_address_towards_peer;
use raft_play_service::serve::read_token;
use raft_server::{JournalPage, unix_time};
use raft_simulator::playground::Command;

use super::requests::RequestSender;
use crate::error::CliError;

/// Time between two polls of a server.
const POLL_INTERVAL: Duration = Duration::from_millis(80);

/// A server that does not answer for this long counts as unreachable.
const POLL_TIMEOUT: Duration = Duration::from_millis(800);

/// Time between two attempts to reach an unreachable server.
const RETRY_INTERVAL: Duration = Duration::from_millis(400);

/// Maximum number of servers that are watched.
const SERVERS_MAX: usize = 64;

/// Maximum number of addresses that are tried for one server.
const ADDRESSES_MAX: usize = 4;

/// Maximum size of a report, in bytes.
const REPORT_BYTES_MAX: u64 = 64 << 20;

/// Time after which a member without a known address counts as unreachable.
const MISSING_ADDRESS_TIMEOUT: Duration = Duration::from_secs(2);

/// A message to the thread that merges the observations.
pub(crate) enum ObservationMergerInput {
    /// A server has answered a poll, or could not be reached.
    PollResult(NodeId, Box<Result<PollResponse, String>>),
    /// At this Unix time, the user gave a command, or the cluster failed to execute one.
    UserCommand(u64, Observed),
    /// The server at this URL from the command line did not answer at startup, but has now.
    LateFirstReport(String, Box<Report>),
}

/// The answer of a server to a poll.
pub(crate) struct PollResponse {
    /// The address at which the server answered.
    url: String,
    report: Report,
    /// Unix time of the request in nanoseconds, by this computer's clock.
    sent_at: u64,
    /// Unix time of the response, by the same clock.
    received_at: u64,
}

/// The screen's connection with a running cluster.
pub(crate) struct WatchedClusterConnection {
    /// Batches of observations, each with the time up to which they are complete.
    observations: Receiver<(Vec<Observation>, VirtualTime)>,
    request_sender: RequestSender,
    user_messages: Receiver<String>,
}

impl WatchedClusterConnection {
    /// Starts the threads that watch a cluster. `first_reports` has the URL and the report of each
    /// server that has just answered. `unreachable_urls` are retried in the background.
    pub(crate) fn start(
        first_reports: &[(String, Report)],
        unreachable_urls: Vec<String>,
        token_file: Option<PathBuf>,
        recorder: Option<Recorder<File>>,
    ) -> Result<Self, CliError> {
        let (input_sender, input_receiver) = unbounded();
        let (observation_sender, observation_receiver) = unbounded();
        let (message_sender, message_receiver) = unbounded();
        let secret = token_file.as_deref().map(read_token).transpose()?;
        let request_sender = RequestSender::start(token_file, input_sender.clone(), message_sender.clone())?;

        for url in unreachable_urls {
            let merger = input_sender.clone();
            let secret = secret.clone();
            thread::Builder::new()
                .name("watch-silent".to_owned())
                .spawn(move || retry_until_first_report(&url, secret.as_deref(), &merger))?;
        }

        let user_urls = first_reports
            .iter()
            .map(|(url, report)| (report.journal.id, url.clone()));
        let mut merger = ObservationMerger {
            started_at: unix_time(),
            user_urls: user_urls.collect(),
            secret,
            servers: BTreeMap::new(),
            members: BTreeSet::new(),
            address_missing_since: BTreeMap::new(),
            local_observations: Vec::new(),
            forwarded_until: VirtualTime::default(),
            input_sender,
            observation_sender,
            recorder,
            user_messages: message_sender,
            request_sender: request_sender.clone(),
            has_reported_different_clocks: false,
        };
        for (_, report) in first_reports {
            merger.discover_and_poll_servers(&report.journal);
        }
        thread::Builder::new()
            .name("watch".to_owned())
            .spawn(move || merger.run(&input_receiver))?;

        Ok(Self {
            observations: observation_receiver,
            request_sender,
            user_messages: message_receiver,
        })
    }

    /// Returns a handle that sends the user's commands to the cluster.
    pub(crate) fn request_sender(&self) -> RequestSender {
        self.request_sender.clone()
    }
}

impl LiveCluster for WatchedClusterConnection {
    fn receive(&mut self) -> (Vec<Observation>, VirtualTime) {
        let mut observations = Vec::new();
        let mut complete_until = VirtualTime::default();
        for (batch, batch_end) in self.observations.try_iter() {
            observations.extend(batch);
            complete_until = batch_end;
        }
        (observations, complete_until)
    }

    fn request(&mut self, command: &Command) -> Result<(), String> {
        self.request_sender.send_command(command)
    }

    fn drain_answers(&mut self) -> Vec<String> {
        self.user_messages.try_iter().collect()
    }
}

/// The position at which a server's next report starts. The default asks for a full report.
#[derive(Clone, Copy, Default)]
struct ReportCursor {
    next_step: u64,
    next_call: u64,
}

/// Fetches a report from a server without continuing an earlier one.
pub(crate) fn fetch_full_report(agent: &ureq::Agent, url: &str) -> Result<Report, String> {
    fetch_report_since(agent, url, ReportCursor::default())
}

/// Fetches the steps and client calls of a server from `cursor` on.
fn fetch_report_since(agent: &ureq::Agent, url: &str, cursor: ReportCursor) -> Result<Report, String> {
    let request = agent.get(format!(
        "{url}/journal?after={}&calls={}",
        cursor.next_step, cursor.next_call
    ));
    let mut response = request.call().map_err(|error| describe_request_error(&error))?;
    let body = response
        .body_mut()
        .with_config()
        .limit(REPORT_BYTES_MAX)
        .read_to_string()
        .map_err(|error| describe_request_error(&error))?;

    // A body that is not a report is either an error message or a report in another format.
    ron::from_str(&body).map_err(|_| {
        parse_error_reason(&body).unwrap_or_else(|| "it runs another version of raft-play".to_owned())
    })
}

/// Retries an unreachable server until it answers, and sends its first report to the merger.
fn retry_until_first_report(url: &str, secret: Option<&str>, merger: &Sender<ObservationMergerInput>) {
    let agent = agent_with_secret(POLL_TIMEOUT, secret);
    loop {
        thread::sleep(RETRY_INTERVAL);
        if let Ok(report) = fetch_full_report(&agent, url) {
            drop(merger.send(ObservationMergerInput::LateFirstReport(
                url.to_owned(),
                Box::new(report),
            )));
            return;
        }
    }
}

/// Polls one server until the screen is closed, and sends each result to the merger. After a
/// failure, tries the server's next known address.
fn poll_server(
    id: NodeId,
    secret: Option<&str>,
    mut urls: Vec<String>,
    url_updates: &Receiver<Vec<String>>,
    merger: &Sender<ObservationMergerInput>,
) {
    let agent = agent_with_secret(POLL_TIMEOUT, secret);
    let mut url = urls[0].clone();
    let mut cursor = ReportCursor::default();
    let mut has_answered = false;
    loop {
        if let Some(latest_urls) = url_updates.try_iter().last() {
            urls = latest_urls;
        }

        // Servers report the addresses of their links. If those use TLS, the network is not trusted, and
        // must not see the secret in a plain request.
        let result = if secret.is_some() && !has_answered {
            check_answers_http(&url).and_then(|()| poll_once(&agent, id, &url, cursor))
        } else {
            poll_once(&agent, id, &url, cursor)
        };
        has_answered = result.is_ok();

        let pause = if let Ok(PollResponse { report, .. }) = &result {
            cursor = ReportCursor {
                next_step: report.journal.next,
                next_call: report.next_call,
            };
            POLL_INTERVAL
        } else {
            cursor = ReportCursor::default();
            let current_index = urls.iter().position(|candidate| *candidate == url);
            let next_index = current_index.map_or(0, |index| (index + 1) % urls.len());
            url.clone_from(&urls[next_index]);
            RETRY_INTERVAL
        };

        let send_result = merger.send(ObservationMergerInput::PollResult(id, Box::new(result)));
        if send_result.is_err() {
            return;
        }
        thread::sleep(pause);
    }
}

/// Fails unless `url` answers an HTTP request that has no secret.
fn check_answers_http(url: &str) -> Result<(), String> {
    let response = agent(POLL_TIMEOUT).get(format!("{url}/health")).call();
    response.map(drop).map_err(|error| describe_request_error(&error))
}

/// Fetches and timestamps one report. Fails if another server than `id` answers at `url`.
fn poll_once(
    agent: &ureq::Agent,
    id: NodeId,
    url: &str,
    cursor: ReportCursor,
) -> Result<PollResponse, String> {
    let sent_at = unix_time();
    let report = fetch_report_since(agent, url, cursor)?;
    let received_at = unix_time();

    if report.journal.id != id {
        return Err(format!("{} answers there", report.journal.id));
    }
    Ok(PollResponse {
        url: url.to_owned(),
        report,
        sent_at,
        received_at,
    })
}

/// What the merger knows about one server.
struct WatchedServer {
    /// Sends changes of `urls` to the thread that polls the server.
    url_updates: Sender<Vec<String>>,
    /// The server's possible addresses: first the one from the user, then those that servers have
    /// reported, oldest first.
    urls: Vec<String>,
    /// The address at which the server last answered.
    last_url: String,
    incarnation: Incarnation,
    /// Observations that have not been forwarded yet, in order of time.
    pending: Vec<Observation>,
    /// Everything that the server did up to this time is known. `None` while it is unreachable.
    complete_until: Option<VirtualTime>,
    /// True if the story already says that the server is unreachable.
    is_reported_unreachable: bool,
    /// The time of the server's last report.
    last_contact: VirtualTime,
    clock_offset: ClockOffset,
}

impl WatchedServer {
    /// Adds an address to try, unless it is already known. If the list is full, drops the oldest
    /// address that does not come from the user.
    fn add_url(&mut self, url: String, has_user_url: bool) {
        if self.urls.contains(&url) {
            return;
        }

        if self.urls.len() == ADDRESSES_MAX {
            // The user's address, if there is one, has index 0.
            let oldest_reported_index = usize::from(has_user_url);
            self.urls.remove(oldest_reported_index);
        }
        self.urls.push(url);
        drop(self.url_updates.send(self.urls.clone()));
    }
}

/// Merges the observations of all servers into one stream, in order of time.
struct ObservationMerger {
    /// Start of the recording, in nanoseconds since 1970.
    started_at: u64,
    /// The addresses from the command line. They are tried first.
    user_urls: BTreeMap<NodeId, String>,
    secret: Option<String>,
    servers: BTreeMap<NodeId, WatchedServer>,
    /// Members of the latest known configuration.
    members: BTreeSet<NodeId>,
    /// Members whose address no server knows, and since when. `None` once the story has said so.
    address_missing_since: BTreeMap<NodeId, Option<VirtualTime>>,
    /// Pending observations that come from this process instead of a server.
    local_observations: Vec<Observation>,
    /// Everything up to this time has been forwarded to the screen.
    forwarded_until: VirtualTime,
    /// Each new polling thread gets a clone of this sender.
    input_sender: Sender<ObservationMergerInput>,
    observation_sender: Sender<(Vec<Observation>, VirtualTime)>,
    recorder: Option<Recorder<File>>,
    user_messages: Sender<String>,
    request_sender: RequestSender,
    has_reported_different_clocks: bool,
}

impl ObservationMerger {
    /// Handles inputs and forwards observations until the screen is closed.
    fn run(mut self, inputs: &Receiver<ObservationMergerInput>) {
        loop {
            match inputs.recv_timeout(POLL_INTERVAL) {
                Ok(input) => self.handle_input(input),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }

            let is_screen_open = self.forward_complete_observations();
            if !is_screen_open {
                return;
            }
        }
    }

    fn handle_input(&mut self, input: ObservationMergerInput) {
        match input {
            ObservationMergerInput::PollResult(id, result) => match *result {
                Ok(response) => self.on_poll_response(id, response),
                Err(reason) => self.on_poll_failure(id, &reason),
            },
            ObservationMergerInput::UserCommand(unix_nanos, event) => {
                let time = self.to_observation_time(unix_nanos, ClockOffset::ZERO);
                self.local_observations.push(Observation {
                    at: time,
                    what: event,
                });
            }
            ObservationMergerInput::LateFirstReport(url, report) => {
                self.user_urls.insert(report.journal.id, url);
                self.discover_and_poll_servers(&report.journal);
            }
        }
    }

    /// Learns the members and their addresses from a server's journal, and starts to poll new ones.
    fn discover_and_poll_servers(&mut self, page: &JournalPage) {
        self.update_members(page);

        for (id, address) in &page.addresses {
            // A server also knows the addresses of servers that were removed.
            if !self.members.contains(id) && *id != page.id {
                continue;
            }

            let url = format!("http://{address}");
            if let Some(server) = self.servers.get_mut(id) {
                server.add_url(url, self.user_urls.contains_key(id));
            } else if self.servers.len() < SERVERS_MAX {
                self.start_polling(*id, url);
            }
        }
    }

    /// Starts a thread that polls a server. If that fails, a later report causes another attempt.
    fn start_polling(&mut self, id: NodeId, reported_url: String) {
        let urls = match self.user_urls.get(&id) {
            Some(user_url) if *user_url != reported_url => vec![user_url.clone(), reported_url],
            _ => vec![reported_url],
        };
        if !is_on_this_computer(&urls[0]) {
            self.report_different_clocks_once();
        }

        let (url_updates, url_receiver) = unbounded();
        let initial_urls = urls.clone();
        let merger = self.input_sender.clone();
        let secret = self.secret.clone();
        let spawn_result = thread::Builder::new()
            .name(format!("watch-{}", id.number()))
            .spawn(move || poll_server(id, secret.as_deref(), initial_urls, &url_receiver, &merger));
        if spawn_result.is_err() {
            return;
        }

        let server = WatchedServer {
            url_updates,
            urls,
            last_url: String::new(),
            incarnation: Incarnation::default(),
            pending: Vec::new(),
            complete_until: None,
            is_reported_unreachable: false,
            last_contact: self.forwarded_until,
            clock_offset: ClockOffset::UNKNOWN,
        };
        self.servers.insert(id, server);
    }

    /// Takes the members from the latest configuration in a journal page, if it has one.
    fn update_members(&mut self, page: &JournalPage) {
        let mut latest_configuration = None;
        if let Some(state) = &page.state {
            latest_configuration = Some(&state.configuration);
        }

        // A configuration in the log, or in a later write, replaces the one before it.
        let log_entries = page.state.iter().flat_map(|state| &state.log);
        let writes = page.steps.iter().filter_map(|step| step.write.as_ref());
        let appended_entries = writes.flat_map(|write| &write.append);
        for entry in log_entries.chain(appended_entries) {
            if let Payload::Configuration(configuration) = &entry.payload {
                latest_configuration = Some(configuration);
            }
        }

        if let Some(configuration) = latest_configuration {
            self.members = configuration.members();
        }
    }

    /// Reports members that have never connected to the others, so that the user can remove them.
    fn report_members_without_address(&mut self) {
        let now = self.forwarded_until;
        let lacks_address = |id: &NodeId| self.members.contains(id) && !self.servers.contains_key(id);
        self.address_missing_since.retain(|id, _| lacks_address(id));

        for id in self.members.iter().copied().filter(lacks_address) {
            let missing_since = self.address_missing_since.entry(id).or_insert(Some(now));
            if missing_since.is_some_and(|start| now.since(start) > MISSING_ADDRESS_TIMEOUT) {
                // Report each member only once.
                *missing_since = None;
                let reason = "it has never connected, so no server knows its address";
                self.local_observations.push(Observation {
                    at: now,
                    what: Observed::Unreachable(id, reason.to_owned()),
                });
            }
        }
    }

    fn report_different_clocks_once(&mut self) {
        if self.has_reported_different_clocks {
            return;
        }
        self.has_reported_different_clocks = true;
        self.local_observations.push(Observation {
            at: self.forwarded_until,
            what: Observed::ClocksDiffer,
        });
    }

    /// Converts a Unix time on a server's clock to nanoseconds since the start of the recording.
    fn to_recording_nanos(&self, unix_nanos: u64, offset: ClockOffset) -> u64 {
        let local_unix_nanos = unix_nanos.saturating_add_signed(offset.nanos.saturating_neg());
        local_unix_nanos.saturating_sub(self.started_at)
    }

    /// Converts a Unix time on a server's clock to the time of a new observation. That is never
    /// earlier than what has been forwarded, so the stream stays in order.
    fn to_observation_time(&self, unix_nanos: u64, offset: ClockOffset) -> VirtualTime {
        VirtualTime::from_nanos(self.to_recording_nanos(unix_nanos, offset)).max(self.forwarded_until)
    }

    /// Queues the observations in a server's report, and updates what is known about the server.
    fn on_poll_response(&mut self, id: NodeId, response: PollResponse) {
        let PollResponse {
            url,
            report,
            sent_at,
            received_at,
        } = response;
        self.discover_and_poll_servers(&report.journal);
        self.report_members_without_address();
        let Some(server) = self.servers.get(&id) else {
            return;
        };

        let new_estimate = ClockOffset::estimate(report.journal.now, sent_at, received_at);
        let clock_offset = server.clock_offset.choose_more_precise(new_estimate);
        let report_time = self
            .to_observation_time(report.journal.now, clock_offset)
            .max(server.last_contact);
        let incarnation = report.journal.incarnation;
        let observations =
            self.convert_report_to_observations(id, report, server.last_contact, report_time, clock_offset);

        let Some(server) = self.servers.get_mut(&id) else {
            return;
        };
        // Without a secret, a server refuses changes from other computers.
        if server.last_url != url && (self.user_urls.contains_key(&id) || is_on_this_computer(&url)) {
            self.request_sender.register_server(id, url.clone());
        }
        server.last_url = url;
        server.pending.extend(observations);
        server.incarnation = incarnation;
        server.complete_until = Some(report_time);
        server.last_contact = report_time;
        server.clock_offset = clock_offset;
        server.is_reported_unreachable = false;
    }

    /// Converts a server's report to observations between `last_contact` and `report_time`.
    fn convert_report_to_observations(
        &self,
        id: NodeId,
        report: Report,
        last_contact: VirtualTime,
        report_time: VirtualTime,
        clock_offset: ClockOffset,
    ) -> Vec<Observation> {
        let Report { journal, calls, .. } = report;
        let mut observations = Vec::new();

        // A report has the whole state only if the steps since the last report are unknown.
        if let Some(state) = journal.state {
            observations.push(Observation {
                at: last_contact.max(self.forwarded_until),
                what: Observed::Gap(id),
            });
            observations.push(Observation {
                at: report_time,
                what: Observed::State(id, journal.incarnation, state),
            });
        }

        // Clamping keeps the steps in order, and within the period that the report covers.
        let mut step_time = last_contact;
        for step in journal.steps {
            step_time = self
                .to_observation_time(step.at, clock_offset)
                .clamp(step_time, report_time);
            observations.push(Observation {
                at: step_time,
                what: Observed::Step(id, Box::new(step)),
            });
        }

        for mut call in calls {
            call.called = self.to_recording_nanos(call.called, clock_offset);
            call.ended = self.to_recording_nanos(call.ended, clock_offset).max(call.called);
            observations.push(Observation {
                at: report_time,
                what: Observed::Called(id, call),
            });
        }
        observations
    }

    /// Reports a server as unreachable, once per outage. Its state is unknown from its last answer
    /// on, so the other servers' observations stop waiting for it.
    fn on_poll_failure(&mut self, id: NodeId, reason: &str) {
        let Some(server) = self.servers.get_mut(&id) else {
            return;
        };
        if server.is_reported_unreachable {
            return;
        }

        server.is_reported_unreachable = true;
        server.complete_until = None;
        server.pending.push(Observation {
            at: server.last_contact.max(self.forwarded_until),
            what: Observed::Unreachable(id, reason.to_owned()),
        });
    }

    /// Sends the screen and the recorder all observations up to the time that all reachable servers
    /// have reported. Returns false if the screen is closed.
    fn forward_complete_observations(&mut self) -> bool {
        // If no server is reachable, there is nothing to wait for.
        let slowest_report = self
            .servers
            .values()
            .filter_map(|server| server.complete_until)
            .min();
        let until =
            slowest_report.unwrap_or_else(|| self.to_observation_time(unix_time(), ClockOffset::ZERO));
        let has_forwarded_before = self.forwarded_until > VirtualTime::default();
        if has_forwarded_before && until <= self.forwarded_until {
            return true;
        }

        let is_ready = |observation: &mut Observation| observation.at <= until;
        let mut batch: Vec<Observation> = self.local_observations.extract_if(.., is_ready).collect();
        for server in self.servers.values_mut() {
            batch.extend(server.pending.extract_if(.., is_ready));
        }
        batch.sort_by_key(|observation| observation.at);
        self.forwarded_until = until;

        self.write_to_recording(&batch);
        self.observation_sender.send((batch, until)).is_ok()
    }

    /// Appends to the recording, if any. After an error, tells the user and stops recording.
    fn write_to_recording(&mut self, observations: &[Observation]) {
        let Some(recorder) = &mut self.recorder else {
            return;
        };
        if let Err(error) = recorder.write(observations) {
            drop(
                self.user_messages
                    .send(format!("The recording ends here: {error}")),
            );
            self.recorder = None;
        }
    }
}

/// An estimate of how far a server's clock is ahead of this computer's clock.
#[derive(Clone, Copy)]
struct ClockOffset {
    nanos: i64,
    /// The largest possible error of `nanos`.
    max_error: u64,
}

impl ClockOffset {
    /// The offset for times that come from this computer's clock.
    const ZERO: Self = Self {
        nanos: 0,
        max_error: 0,
    };

    /// The offset before the first answer. Any estimate is more precise.
    const UNKNOWN: Self = Self {
        nanos: 0,
        max_error: u64::MAX,
    };

    /// Estimates the offset from one poll. The server read `server_time` from its clock between
    /// `sent_at` and `received_at`, so the midpoint is off by at most half of the round trip.
    fn estimate(server_time: u64, sent_at: u64, received_at: u64) -> Self {
        let max_error = received_at.saturating_sub(sent_at) / 2;
        let midpoint = sent_at + max_error;
        let nanos = i64::try_from(i128::from(server_time) - i128::from(midpoint)).unwrap_or(i64::MAX);

        // If the difference is within the error, assume that both clocks are the same.
        if nanos.unsigned_abs() <= max_error + 1 {
            return Self { nanos: 0, max_error };
        }
        Self { nanos, max_error }
    }

    /// Returns the estimate with the smaller error, or `self` if the errors are equal.
    fn choose_more_precise(self, other: Self) -> Self {
        if other.max_error < self.max_error {
            other
        } else {
            self
        }
    }
}

/// True if a URL such as `http://127.0.0.1:8101` points to this computer. A server there has the
/// same clock as this process.
pub(crate) fn is_on_this_computer(url: &str) -> bool {
    // Strip the scheme, the port, and the brackets of an IPv6 address.
    let address = url.trim_start_matches("http://").trim_end_matches('/');
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    let host = host.trim_matches(['[', ']']);
    if host == "localhost" {
        return true;
    }

    let Ok(ip) = host.parse::<IpAddr>() else {
        return false;
    };
    // The address is ours if this computer would use it as the source of a packet to it. The port
    // does not matter.
    ip.is_loopback() || own_address_towards_peer((ip, 9).into()) == Some(ip)
}
